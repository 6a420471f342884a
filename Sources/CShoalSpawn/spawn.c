#include "CShoalSpawn.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

// The static functions run between fork and exec, where a process that had threads must not allocate or take a lock.

static void report_own_id(int file) {
  char line[16], *end = line + sizeof line, *first = end;
  *--first = '\n';
  for (pid_t rest = getpid(); rest > 0; rest /= 10) *--first = (char)('0' + rest % 10);
  (void)!write(file, first, (size_t)(end - first));
}

/// Unblocks all signals. Those that are pending were sent to the caller's group, and are discarded: SIGTSTP would stop
/// this process before exec, while the caller waits for it.
static void reset_signals(void) {
  for (int number = 1; number < NSIG; number++) {
    if (signal(number, SIG_IGN) != SIG_IGN || number == SIGPIPE) signal(number, SIG_DFL);
  }
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, 0);
}

/// Makes a file one of the standard streams. It may have that number already, if the stream was closed.
static bool redirect(int file, int stream) { return dup2(file, stream) >= 0 && fcntl(stream, F_SETFD, 0) == 0; }

/// Lets exec close all files but the standard streams.
static void close_other_files(void) {
#if defined(__linux__) && defined(SYS_close_range)
  // The flag is CLOSE_RANGE_CLOEXEC, which needs Linux 5.11.
  if (syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 4) == 0) return;
#endif
  // Containers may allow a billion files. An agent raises its own limit to 65,536.
  int limit = getdtablesize();
  for (int file = STDERR_FILENO + 1; file < limit && file < 65536; file++) fcntl(file, F_SETFD, FD_CLOEXEC);
}

/// Searches the folders of a PATH. Unlike `execvp`, it does not pass a file of unknown format to `sh`, which would read
/// a binary for another CPU as a script.
///
/// - Returns: the number of the error, if the program cannot be run.
static int execute(char *const arguments[], char *const variables[], const char *folders) {
  const char *name = arguments[0];
  if (!*name || strchr(name, '/')) {
    execve(name, arguments, variables);
    return errno;
  }
  if (strlen(name) > NAME_MAX) return ENAMETOOLONG;
  int failure = ENOENT;
  for (size_t length;; folders += length + 1) {
    length = strcspn(folders, ":");
    char file[PATH_MAX + NAME_MAX + 2];
    if (length <= PATH_MAX) {
      memcpy(file, folders, length);
      file[length] = '/';
      // An empty entry means the working directory.
      strcpy(length > 0 ? file + length + 1 : file, name);
      execve(file, arguments, variables);
      bool is_unreachable = errno == ESTALE || errno == ENODEV || errno == ETIMEDOUT;
      if (errno != EACCES && errno != ENOENT && errno != ENOTDIR && !is_unreachable) return errno;
      if (failure != EACCES) failure = errno;
    }
    if (!folders[length]) return failure;
  }
}

/// Turns the new process into the program, or writes the number of the error to `errors`.
__attribute__((noreturn, noinline)) static void become(
  char *const arguments[], char *const variables[], struct shoal_setup setup, const char *path, int niceness, int errors
) {
  bool is_ready = setup.group < 0 ? setsid() >= 0 : setpgid(0, setup.group) == 0;
  if (setup.report >= 0) report_own_id(setup.report);
  setpriority(PRIO_PROCESS, 0, niceness);
  if (is_ready && setup.input >= 0) is_ready = redirect(setup.input, STDIN_FILENO);
  if (is_ready && setup.output >= 0) {
    is_ready = redirect(setup.output, STDOUT_FILENO) && redirect(setup.output, STDERR_FILENO);
  }
  if (is_ready && !setup.keeps_files) close_other_files();
  if (is_ready) reset_signals();
  int failure = is_ready ? execute(arguments, variables, path ? path : "/bin:/usr/bin") : errno;
  (void)!write(errors, &failure, sizeof failure);
  _exit(127);
}

int shoal_spawn(char *const arguments[], char *const variables[], struct shoal_setup setup) {
  // The new process writes an error to this pipe. A successful exec closes it instead.
  int ends[2];
  if (pipe(ends) != 0) return -errno;
  // The writing end must not have the number of a standard stream, which a redirection would close.
  int errors = fcntl(ends[1], F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
  int failure = errors < 0 ? errno : 0;
  close(ends[1]);
  fcntl(ends[0], F_SETFD, FD_CLOEXEC);
  const char *path = getenv("PATH");
  // On Linux each thread has its own nice value, and Dispatch changes those of its threads. This is the main thread's.
  int niceness = getpriority(PRIO_PROCESS, (id_t)getpid());
  // The caller's signal handlers must not run in the new process.
  sigset_t all, former;
  sigfillset(&all);
  pthread_sigmask(SIG_SETMASK, &all, &former);
#if defined(__linux__)
  // fork copies the page tables, which stops all threads of a large agent. But vfork blocks the caller until exec, so it
  // could not continue a process that is stopped with an existing group.
  bool shares_memory = setup.group <= 0 && !setup.keeps_files;
  pid_t process = failure ? -1 : shares_memory ? vfork() : fork();
#else
  pid_t process = failure ? -1 : fork();
#endif
  if (process == 0) become(arguments, variables, setup, path, niceness, errors);
  if (process < 0 && !failure) failure = errno;
  close(errors);
  // A signal to an existing group, as when one of its programs reads the terminal, can stop the process before exec.
  struct pollfd outcome = {.fd = ends[0], .events = POLLIN};
  while (process > 0 && setup.group > 0 && poll(&outcome, 1, 10) == 0) kill(process, SIGCONT);
  while (process > 0 && read(ends[0], &failure, sizeof failure) < 0 && errno == EINTR) {}
  close(ends[0]);
  if (process > 0 && failure) waitpid(process, 0, 0);
  pthread_sigmask(SIG_SETMASK, &former, 0);
  return failure ? -failure : process;
}
