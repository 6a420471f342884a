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

int shoal_spawn(char *const arguments[], char *const variables[], int group, int input, bool is_silent, int report) {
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
  pid_t process = failure ? -1 : fork();
  if (process == 0) {
    bool is_ready = setpgid(0, group) == 0;
    if (report >= 0) report_own_id(report);
    setpriority(PRIO_PROCESS, 0, niceness);
    if (input >= 0) is_ready = is_ready && redirect(input, STDIN_FILENO);
    if (is_silent && is_ready) {
      int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
      is_ready = null >= 0 && redirect(null, STDOUT_FILENO) && redirect(null, STDERR_FILENO);
    }
    if (is_ready) reset_signals();
    failure = is_ready ? execute(arguments, variables, path ? path : "/bin:/usr/bin") : errno;
    (void)!write(errors, &failure, sizeof failure);
    _exit(127);
  }
  if (process < 0 && !failure) failure = errno;
  close(errors);
  // A signal to an existing group, as when one of its programs reads the terminal, can stop the process before exec.
  struct pollfd outcome = {.fd = ends[0], .events = POLLIN};
  while (process > 0 && group != 0 && poll(&outcome, 1, 10) == 0) kill(process, SIGCONT);
  while (process > 0 && read(ends[0], &failure, sizeof failure) < 0 && errno == EINTR) {}
  close(ends[0]);
  if (process > 0 && failure) waitpid(process, 0, 0);
  pthread_sigmask(SIG_SETMASK, &former, 0);
  return failure ? -failure : process;
}
