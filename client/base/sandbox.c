#include "base/sandbox.h"

#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#define DROP_IN "/share/doc/baton/examples/allow-setuid.conf"
#define ADVICE(prefix)                                                                                                 \
    "the unit's sandbox blocks mail, sudo and other setuid programs: copy " prefix DROP_IN                             \
    " to /etc/systemd/system/baton-agent.service.d/, then run: systemctl daemon-reload && systemctl restart "          \
    "baton-agent"

#define BLANKS    " \t\"'"
#define OPERATORS ";&|(`\n"

bool sandbox_is_active(void)
{
    return getenv("INVOCATION_ID") != nullptr && prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 1;
}

const char *sandbox_advice(void)
{
    return access("/usr/local" DROP_IN, F_OK) == 0 ? ADVICE("/usr/local") : ADVICE("/usr");
}

/* Returns the entry of the NULL-terminated `names` that equals the base name of `word`, which has `len` bytes, or
 * NULL. */
static const char *find_name(const char *const *names, const char *word, size_t len)
{
    const char *slash = memrchr(word, '/', len);
    const char *base = slash != nullptr ? slash + 1 : word;
    len -= (size_t)(base - word);
    while (*names != nullptr && (strlen(*names) != len || memcmp(*names, base, len) != 0)) {
        names++;
    }
    return *names;
}

static const char *find_blocked(const char *word, size_t len)
{
    static const char *const programs[] = {"mail", "mailx",  "sendmail", "exim", "exim4",      "sudo",        "su",
                                           "doas", "pkexec", "crontab",  "at",   "fusermount", "fusermount3", nullptr};
    return find_name(programs, word, len);
}

/* Whether the program's name can still follow this word of a command. That is so if the word is an assignment, an
 * option, a number, a shell keyword, or a wrapper such as `nice`. */
static bool precedes_program(const char *word, size_t len)
{
    static const char *const words[] = {"!",    "{",   "if",   "then",   "elif",  "else",    "while", "until", "do",
                                        "exec", "env", "nice", "ionice", "nohup", "timeout", "time",  "xargs", nullptr};
    return memchr(word, '=', len) != nullptr || strchr("-0123456789", word[0]) != nullptr ||
           find_name(words, word, len) != nullptr;
}

/* Returns the first blocked program that a shell line starts, or NULL. Only words in the position of a program count,
 * because "mail" is also a common name of files and users. */
static const char *find_in_line(const char *line)
{
    const char *found = nullptr;
    while (found == nullptr && *(line += strspn(line, BLANKS OPERATORS)) != 0) {
        size_t len = strcspn(line, BLANKS OPERATORS ")<>");
        found = memchr(line, '=', len) == nullptr ? find_blocked(line, len) : nullptr;
        line += precedes_program(line, len) ? len : strcspn(line, OPERATORS);
    }
    return found;
}

const char *sandbox_blocked_program(char *const *words)
{
    static const char *const shells[] = {"sh", "ash", "bash", "dash", "ksh", "zsh", nullptr};
    for (; words != nullptr && words[0] != nullptr; words++) {
        size_t len = strlen(words[0]);
        if (find_name(shells, words[0], len) != nullptr && words[1] != nullptr && words[1][0] == '-' &&
            words[2] != nullptr) {
            return find_in_line(words[2]);
        }
        if (!precedes_program(words[0], len)) {
            return find_blocked(words[0], len);
        }
    }
    return nullptr;
}
