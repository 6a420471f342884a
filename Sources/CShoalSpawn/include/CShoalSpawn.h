#ifndef SHOAL_SPAWN_H
#define SHOAL_SPAWN_H

#include <stdbool.h>

/// What a new process gets from its caller.
struct shoal_setup {
  /// The process group to join; 0 for a new one, and -1 for a new session.
  int group;
  /// The standard input; -1 for that of the caller.
  int input;
  /// The file for output and errors; -1 for those of the caller.
  int output;
  /// A file that gets the process ID as a line of text; -1 for none.
  int report;
  /// Whether the process also inherits the caller's other open files.
  bool keeps_files;
};

/// Starts a program, as `posix_spawnp` does. It has no signal blocked, SIGPIPE is not ignored, and its nice value is
/// that of the caller's main thread.
///
/// Unlike `posix_spawnp`, this lets the new process report its ID before the program runs. The report therefore
/// arrives even if the caller is killed during the call. No other thread may start a process that keeps files meanwhile.
///
/// - Returns: the process ID, or the negated number of the error.
int shoal_spawn(char *const arguments[], char *const variables[], struct shoal_setup setup);

#endif
