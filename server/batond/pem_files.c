#include "batond/pem_files.h"

#include <string.h>

#include "base/file.h"
#include "base/limits.h"

enum error pem_files_read(const struct options *options, struct buffer files[TLS_FILES], struct error_text *error)
{
    const char *const paths[TLS_FILES] = {options->tls_cert, options->tls_key, options->tls_ca};
    enum error failed = ERROR_NONE;
    for (size_t i = 0; i < TLS_FILES; i++) {
        buffer_init(&files[i]);
        if (paths[i] != nullptr && failed == ERROR_NONE) {
            failed = file_read(paths[i], (size_t)LIMIT_PEM_FILE_BYTES, &files[i], nullptr, error);
        }
    }
    return failed;
}

void pem_files_close(struct buffer files[TLS_FILES])
{
    for (size_t i = 0; i < TLS_FILES; i++) {
        if (files[i].len > 0) {
            explicit_bzero(files[i].base, files[i].len);
        }
        buffer_close(&files[i]);
    }
}
