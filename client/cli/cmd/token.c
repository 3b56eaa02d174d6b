/* baton token: creates API tokens for a `batond` that runs with --tokens. It does not contact the service, so anybody
 * who may write the tokens file can create a token. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/format/output.h"
#include "base/options.h"
#include "cli/authority/prefixes.h"
#include "cli/cmd/command.h"
#include "lib/bom.h"
#include "lib/result.h"
#include "shared/bundle/crypto.h"

enum {
    LINE_BYTES = 8192,  /* room for 16 prefixes of the maximum length, and the line's other fields */
    TOKENS_MOST = 1000, /* the most tokens that `batond` accepts in one file */
    FILE_BYTES = 1024 * 1024,
};

struct wish {
    const char *name;
    const char *role;
    const char *prefixes;
    const char *holder;
    const char *file;
};

/* ---- validation of the options, by the rules of `batond` ---- */

static const char *holder_complaint(const char *holder)
{
    if (!name_is_printable(holder, BATON_NAME_MAX)) {
        return "--holder is 1 to 256 characters of printable ASCII without spaces";
    }
    if (holder[strlen(holder) - 1] == '*') {
        return "--holder is one exact name and can't end in *: create a token for each host, or omit --holder";
    }
    if (strncmp(holder, "expires=", strlen("expires=")) == 0) {
        return "--holder looks like an expiry: write expires= at the end of the token's line";
    }
    return strncmp(holder, "max_", strlen("max_")) == 0 && strchr(holder, '=') != nullptr
               ? "--holder looks like a quota: write quotas at the end of the token's line"
               : nullptr;
}

/* Returns the error message if the requested token is invalid, and otherwise NULL. */
static const char *wish_complaint(const struct wish *wish)
{
    bool is_lock = strcmp(wish->role, "lock") == 0;
    bool is_admin = strcmp(wish->role, "admin") == 0;
    if (!name_is_schedule(wish->name)) {
        return "NAME is 1 to 256 of A-Z a-z 0-9 . _ : @ ~ - and begins with a letter or digit";
    }
    if (!is_lock && !is_admin && strcmp(wish->role, "read") != 0) {
        return "--role is one of read, lock, admin";
    }
    const char *wrong = prefixes_complaint(wish->prefixes);
    if (wrong != nullptr) {
        return wrong;
    }
    if (is_admin && strcmp(wish->prefixes, "*") != 0) {
        return "an admin token can't be scoped: omit --prefixes";
    }
    if (wish->holder != nullptr && !is_lock) {
        return "--holder requires --role lock";
    }
    return wish->holder != nullptr ? holder_complaint(wish->holder) : nullptr;
}

/* ---- the secret, and its line in the tokens file ---- */

static bool line_render(const struct wish *wish, const char *hex, char line[LINE_BYTES])
{
    int len = snprintf(line, LINE_BYTES, "%s %s %s %s%s%s\n", wish->name, wish->role, wish->prefixes,
                       wish->holder == nullptr ? "" : wish->holder, wish->holder == nullptr ? "" : " ", hex);
    return len > 0 && len < LINE_BYTES;
}

/* Whether the last line lacks its line ending, and ends before its hash does. The nodes ignore such a file. With
 * another line after it, they would apply it, and drop all tokens that the failed write has lost. */
static bool is_cut_off(const char *text)
{
    enum { HASH_DIGITS = 64 };
    const char *end = strrchr(text, '\n');
    const char *line = end == nullptr ? text : end + 1;
    line += bom_length(line);
    line += strspn(line, " \t\r");
    for (const char *at = line; *at != 0; at++) {
        if (strspn(at, "0123456789abcdefABCDEF") >= HASH_DIGITS) {
            return false;
        }
    }
    return line[0] != 0 && line[0] != '#';
}

/* Checks some of the reasons for which `batond` would not start with the tokens file, whose content is `text`, once a
 * token `name` is added. The syntax of the existing lines is not checked. Returns the reason, or NULL if none
 * applies. */
static const char *file_complaint(const char *text, const struct stat *about, const char *name)
{
    if ((about->st_mode & S_IWOTH) != 0) {
        return "it is world-writable: chmod o-w it first";
    }
    const char *first_end = text + strcspn(text, "\r\n");
    if (strlen(text) != (size_t)about->st_size ||
        (*first_end != 0 && first_end[1] != 0 && strchr(text, '\n') == nullptr)) {
        return "it isn't UTF-8 text with LF or CRLF line endings: save it as such";
    }
    if (is_cut_off(text)) {
        return "its last line is cut off: restore the complete file first";
    }
    int n = 0;
    for (const char *line = text; *line != 0; line += strcspn(line, "\n"), line += *line == '\n') {
        line += bom_length(line);
        line += strspn(line, " \t\r");
        size_t len = strcspn(line, " \t\r\n");
        n += len > 0 && line[0] != '#';
        if (len == strlen(name) && memcmp(line, name, len) == 0) {
            return "it has a token of that name: choose another one, and remove the old line when no client uses it";
        }
    }
    return n >= TOKENS_MOST ? "it has 1000 tokens, the maximum" : nullptr;
}

/* Checks the tokens file and appends `line`. The file is locked throughout, so that a concurrent `baton token new`
 * can't add a line between the check and the write. On failure, returns false with the reason in `*why`, or in `errno`
 * if `*why` is NULL. */
static bool file_add(int file, const char *name, const char *line, const char **why)
{
    struct stat about;
    if (flock(file, LOCK_EX) != 0 || fstat(file, &about) != 0) {
        return false;
    }
    if (about.st_size + (off_t)strlen(line) >= FILE_BYTES) {
        *why = "it would exceed 1 MiB, the maximum";
        return false;
    }
    size_t len = (size_t)about.st_size;
    char *text = calloc(1, len + 1);
    bool is_read = text != nullptr && pread(file, text, len, 0) == about.st_size;
    *why = is_read ? file_complaint(text, &about, name) : "it can't be read";
    bool is_open = is_read && len > 0 && text[len - 1] != '\n'; /* the last line lacks its newline */
    free(text);
    if (*why == nullptr && (dprintf(file, "%s%s", is_open ? "\n" : "", line) < 0 || fsync(file) != 0)) {
        *why = strerror(errno);
        (void)!ftruncate(file, about.st_size); /* half a line, as on a full disk, would invalidate the file */
    }
    return *why == nullptr;
}

static bool line_append(const struct wish *wish, const char *line)
{
    const char *why = nullptr;
    int file = open(wish->file, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
    bool is_written = file >= 0 && file_add(file, wish->name, line, &why);
    if (!is_written) {
        command_complain("can't add to %s: %s", wish->file, why != nullptr ? why : strerror(errno));
    }
    if (file >= 0) {
        (void)close(file);
    }
    return is_written;
}

static int token_make(const struct wish *wish)
{
    struct output output;
    char line[LINE_BYTES];
    char secret[CRYPTO_SECRET_TEXT_BYTES];
    char digest[CRYPTO_DIGEST_TEXT_BYTES];
    crypto_secret(secret);
    crypto_sha256(secret, strlen(secret), digest);
    if (!line_render(wish, digest, line)) {
        command_complain("the token's line is too long");
        return EXIT_OUTPUT;
    }
    output_init(&output, stdout);
    if (wish->file == nullptr) {
        (void)fprintf(output.file, "secret\t%s\nline\t%s", secret, line);
    } else if (line_append(wish, line)) {
        (void)fprintf(output.file, "%s\n", secret);
    } else {
        output.error = EIO; /* `line_append` has printed the error */
    }
    explicit_bzero(secret, sizeof secret);
    bool is_told = output.error == 0 && output_finish(&output);
    return is_told ? EXIT_DONE : EXIT_OUTPUT;
}

static int token_new(int argc, char **argv)
{
    struct wish wish = {.role = "lock", .prefixes = "*"};
    const struct option_entry options[] = {
        {"role", 0, "ROLE", "read, lock or admin (default: lock)", .text = &wish.role},
        {"prefixes", 0, "LIST", "job id prefixes, as in web.*,cache.* (default: *)", .text = &wish.prefixes},
        {"holder", 0, "NAME", "bind the token to this host (an exact name)", .text = &wish.holder},
        {"file", 0, "FILE", "append the line to FILE, and print only the secret", .text = &wish.file},
        {0},
    };
    const struct usage usage = {
        .name = "token new",
        .arguments = "NAME",
        .about = "Creates an API token: a secret for a client, and a line for batond's --tokens file. The secret is\n"
                 "printed once and not stored. Each batond reloads its file within about 2 seconds of a change.",
        .example = "baton token new web-1 --prefixes 'web.*' --holder web-1 --file /etc/baton/tokens >web-1.secret",
        .exits = "74   FILE, or the output, can't be written",
        .options = options};
    struct arguments arguments;
    int code = options_parse(&usage, argc, argv, &arguments);
    if (code != OPTIONS_GO_ON) {
        return code;
    }
    wish.name = arguments.list[0];
    const char *wrong = wish_complaint(&wish);
    if (wrong != nullptr) {
        command_complain("%s", wrong);
        return EXIT_USAGE;
    }
    return token_make(&wish);
}

int command_token(int argc, char **argv)
{
    static const struct command commands[] = {
        {"new", "create a secret, and its line for the --tokens file", token_new},
        {nullptr, nullptr, nullptr},
    };
    return command_dispatch("baton token", commands, argc, argv);
}
