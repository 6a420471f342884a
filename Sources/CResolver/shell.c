#if defined(__linux__)
#define _GNU_SOURCE
#endif
#include "CResolver.h"

#include <dirent.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

// A test sets this to 0, to run the code for older systems.
#if !defined(SHOAL_HAS_CLOSEFROM) && defined(__GLIBC__)
#define SHOAL_HAS_CLOSEFROM (__GLIBC__ > 2 || __GLIBC_MINOR__ >= 34)
#endif

/// Keeps the child from inheriting any file but standard input, output and error.
static void close_other_files(posix_spawn_file_actions_t *actions, posix_spawnattr_t *attributes) {
#if defined(__APPLE__)
  posix_spawn_file_actions_addinherit_np(actions, STDIN_FILENO);
  posix_spawn_file_actions_addinherit_np(actions, STDERR_FILENO);
  posix_spawnattr_setflags(attributes, POSIX_SPAWN_CLOEXEC_DEFAULT);
#elif SHOAL_HAS_CLOSEFROM
  posix_spawn_file_actions_addclosefrom_np(actions, STDERR_FILENO + 1);
#else
  // Before glibc 2.34, each file must be named. This misses a file that another thread opens meanwhile without
  // O_CLOEXEC, and all such files where /proc is not mounted.
  DIR *files = opendir("/proc/self/fd");
  if (!files) return;
  for (struct dirent *file; (file = readdir(files));) {
    int descriptor = atoi(file->d_name);
    if (descriptor > STDERR_FILENO) posix_spawn_file_actions_addclose(actions, descriptor);
  }
  closedir(files);
#endif
}

int shoal_start_shell(const char *script, int *output) {
  int ends[2];
  if (pipe(ends) != 0) return -1;
  fcntl(ends[0], F_SETFD, FD_CLOEXEC);
  fcntl(ends[1], F_SETFD, FD_CLOEXEC);
  posix_spawn_file_actions_t actions;
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_init(&actions);
  posix_spawnattr_init(&attributes);
  posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
  close_other_files(&actions, &attributes);
  char *const arguments[] = {"sh", "-c", (char *)script, 0};
  pid_t process;
  int failure = posix_spawn(&process, "/bin/sh", &actions, &attributes, arguments, environ);
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  close(ends[1]);
  if (failure != 0) {
    close(ends[0]);
    return -1;
  }
  *output = ends[0];
  return process;
}
