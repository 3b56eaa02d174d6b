#include "base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PORTION_BYTES = 16384 };

static enum error read_open_file(int file, const char *path, size_t limit, struct buffer *text, unsigned *mode,
                                 struct error_text *error)
{
    struct stat about;
    if (fstat(file, &about) != 0) {
        return error_set(error, ERROR_INVALID, "%.200s: can't access it: %s", path, strerror(errno));
    }
    if (!S_ISREG(about.st_mode)) {
        return error_set(error, ERROR_INVALID, "%.200s: it is not a file", path);
    }
    if (mode != nullptr) {
        *mode = about.st_mode;
    }
    for (ssize_t got = 1; got > 0;) {
        got = read(file, buffer_extend(text, PORTION_BYTES), PORTION_BYTES);
        text->len -= PORTION_BYTES - (size_t)(got < 0 ? 0 : got);
        if (got < 0) {
            return error_set(error, ERROR_INVALID, "%.200s: can't read it: %s", path, strerror(errno));
        }
        if (text->len > limit) {
            return error_set(error, ERROR_INVALID, "%.200s: it is longer than %zu bytes", path, limit);
        }
    }
    return ERROR_NONE;
}

enum error file_read(const char *path, size_t limit, struct buffer *text, unsigned *mode, struct error_text *error)
{
    int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0) {
        return error_set(error, ERROR_INVALID, "can't open %.200s: %s", path, strerror(errno));
    }
    enum error failed = read_open_file(file, path, limit, text, mode, error);
    (void)close(file);
    return failed;
}
