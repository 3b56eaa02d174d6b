/* pem_files: reads the files of --tls-cert, --tls-key and --tls-ca. It blocks, and may be called on any thread. */
#ifndef BATON_BATOND_PEM_FILES_H
#define BATON_BATOND_PEM_FILES_H

#include "base/error.h"
#include "base/slice.h"
#include "config/options.h"

enum { TLS_CERTIFICATE, TLS_KEY, TLS_AUTHORITY, TLS_FILES };

/* Initializes `files`, and reads those that `options` names. Fails with ERROR_INVALID if one is unreadable, is not a
 * regular file, or exceeds LIMIT_PEM_FILE_BYTES. Call pem_files_close even after a failure. */
enum error pem_files_read(const struct options *options, struct buffer files[TLS_FILES], struct error_text *error)
    MUST_CHECK;
void pem_files_close(struct buffer files[TLS_FILES]); /* erases the contents, and frees them */

#endif
