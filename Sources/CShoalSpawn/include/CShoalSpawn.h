#ifndef SHOAL_SPAWN_H
#define SHOAL_SPAWN_H

#include <stdbool.h>

/// Starts a program, as `posix_spawnp` does. It has no signal blocked, SIGPIPE is not ignored, and its nice value is
/// that of the caller's main thread.
///
/// Unlike `posix_spawnp`, this lets the new process report its ID before the program runs. The report therefore
/// arrives even if the caller is killed during the call. No other thread may start a process meanwhile.
///
/// - Parameters:
///   - group: the process group to join; 0 for a new one.
///   - input: the program's standard input; -1 for that of the caller.
///   - is_silent: whether the program's output and errors are discarded.
///   - report: a file that gets the process ID as a line of text; -1 for none.
/// - Returns: the process ID, or the negated number of the error.
int shoal_spawn(char *const arguments[], char *const variables[], int group, int input, bool is_silent, int report);

#endif
