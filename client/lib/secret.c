#include "lib/secret.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "lib/bom.h"
#include "lib/result.h"

/* Room for the longest secret, and for plenty of whitespace around it. */
enum { FILE_BYTES_MAX = 2 * SECRET_BYTES_MAX + 256 };

/* Reads up to `size` bytes of the file. Returns their number, or -1 with errno set. */
static ssize_t file_read(const char *path, char *bytes, size_t size)
{
    int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0) {
        return -1;
    }
    ssize_t len = read(file, bytes, size);
    int error = errno;
    (void)close(file);
    errno = error;
    return len;
}

static bool is_blank(char byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

/* Returns why `word` can't be a secret, or NULL if it can. */
static const char *word_fault(const char *word, size_t len)
{
    bool has_blank = false;
    for (size_t i = 0; i < len; i++) {
        if (is_blank(word[i])) {
            has_blank = true;
        } else if (word[i] < ' ' || word[i] > '~') {
            return "has a byte that isn't printable ASCII: copy the secret again, and save the file as UTF-8";
        }
    }
    if (len > SECRET_BYTES_MAX) {
        return "is too long: a secret has at most 4096 characters";
    }
    if (memchr(word, '\n', len) != NULL) {
        return "has several lines: it must hold one line with only the secret";
    }
    if (has_blank) {
        return "has a blank between two words: it must hold only the secret";
    }
    return len == 0 ? "is empty: write the secret into it" : NULL;
}

enum secret_status secret_read(const char *path, char secret[SECRET_BYTES_MAX + 1], char *why, size_t why_size)
{
    char bytes[FILE_BYTES_MAX + 1];
    ssize_t got = file_read(path, bytes, sizeof bytes);
    if (got < 0) {
        int error = errno;
        (void)snprintf(why, why_size, "token file: can't read %.150s: %s", path, strerror(error));
        return error == EAGAIN ? SECRET_EMPTY : SECRET_INVALID;
    }
    size_t begin = 0;
    size_t end = (size_t)got;
    if (end <= FILE_BYTES_MAX) {
        bytes[end] = 0;
        begin = bom_length(bytes);
        while (begin < end && is_blank(bytes[begin])) {
            begin++;
        }
        while (end > begin && is_blank(bytes[end - 1])) {
            end--;
        }
    }
    const char *fault = word_fault(bytes + begin, end - begin);
    if (fault == NULL) {
        memcpy(secret, bytes + begin, end - begin);
        secret[end - begin] = 0;
    } else {
        (void)snprintf(why, why_size, "token file %.150s %s", path, fault);
    }
    explicit_bzero(bytes, sizeof bytes);
    return fault == NULL ? SECRET_OK : begin == end ? SECRET_EMPTY : SECRET_INVALID;
}

static bool is_pipe(const char *path)
{
    struct stat file;
    return path != NULL && stat(path, &file) == 0 && S_ISFIFO(file.st_mode);
}

enum secret_status secret_take(const char *path, struct secret_pipe *kept, char secret[SECRET_BYTES_MAX + 1], char *why,
                               size_t why_size)
{
    enum secret_status status = secret_read(path, secret, why, why_size);
    if (!is_pipe(path)) {
        return status;
    }
    if (status != SECRET_EMPTY) {
        *kept = (struct secret_pipe){.has_delivered = true, .status = status};
        (void)snprintf(kept->text, sizeof kept->text, "%s", status == SECRET_OK ? secret : why);
    } else if (kept->has_delivered && kept->status == SECRET_OK) {
        memcpy(secret, kept->text, sizeof kept->text);
    } else if (kept->has_delivered) {
        (void)snprintf(why, why_size, "%s", kept->text);
    }
    return kept->has_delivered ? kept->status : status;
}

enum secret_status secret_check(const char *path, struct secret_pipe *kept, struct baton_result *result)
{
    bool is_piped = is_pipe(path);
    if (path == NULL || (is_piped && kept == NULL)) {
        return SECRET_OK;
    }
    char secret[SECRET_BYTES_MAX + 1];
    char why[256];
    enum secret_status status =
        is_piped ? secret_take(path, kept, secret, why, sizeof why) : secret_read(path, secret, why, sizeof why);
    explicit_bzero(secret, sizeof secret);
    if (status == SECRET_OK || (is_piped && status == SECRET_EMPTY)) {
        return SECRET_OK;
    }
    (void)result_set(result, BATON_INVALID, "%s", why);
    result_add_fact(result, RESULT_BAD_TOKEN_FILE);
    return status;
}

bool secret_require(const char *path, struct secret_pipe *kept, struct baton_result *result)
{
    enum { RETRIES = 5, RETRY_DELAY_NS = 50000000 };
    enum secret_status status = secret_check(path, kept, result);
    for (int i = 0; status == SECRET_EMPTY && i < RETRIES; i++) {
        (void)nanosleep(&(struct timespec){.tv_nsec = RETRY_DELAY_NS}, NULL);
        status = secret_check(path, kept, result);
    }
    return status == SECRET_OK;
}
