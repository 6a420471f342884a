#ifndef SHOAL_CRESOLVER_H
#define SHOAL_CRESOLVER_H

/// Asks the system's name servers who offers a service (SRV, RFC 2782), and writes a line "HOST:PORT" for each server.
///
/// Returns how many bytes were written; -1 when there is no answer. Blocks.
int shoal_resolve_service(const char *name, char *text, int capacity);

/// Starts a shell that runs a script, and inherits neither sockets nor files but standard input and standard error.
///
/// Returns the process, to be waited for, and where to read its output, to be closed; -1 when it cannot be started.
int shoal_start_shell(const char *script, int *output);

#endif
