#include "shared/system/text.h"

#include <ctype.h>
#include <locale.h>
#include <pthread.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

int32_t text_decode(const char *at, size_t *len)
{
    const unsigned char *byte = (const unsigned char *)at;
    static const int32_t least[] = {0, 0x80, 0x800, 0x10000};
    int more = byte[0] < 0x80 ? 0 : byte[0] >= 0xf0 ? 3 : byte[0] >= 0xe0 ? 2 : 1;
    *len = 1;
    if (more == 0) {
        return byte[0];
    }
    if (byte[0] < 0xc2 || byte[0] > 0xf4) {
        return -1;
    }
    int32_t value = byte[0] & (0x3f >> more);
    for (int i = 1; i <= more; i++) {
        if ((byte[i] & 0xc0) != 0x80) { /* also stops at the terminating zero, so nothing after it is read */
            return -1;
        }
        value = value << 6 | (byte[i] & 0x3f);
    }
    if (value < least[more] || value > 0x10ffff || (value >= 0xd800 && value <= 0xdfff)) {
        return -1;
    }
    *len = (size_t)more + 1;
    return value;
}

struct range {
    int32_t first;
    int32_t last;
};

/* Characters that are invisible but affect the display: control characters, changes of the writing direction,
 * zero-width marks, tags, and Unicode's line and paragraph separators. */
static const struct range unseen[] = {
    {0, 0x1f},        {0x7f, 0x9f},     {0xad, 0xad},     {0x61c, 0x61c},   {0x180e, 0x180e},   {0x200b, 0x200f},
    {0x2028, 0x202e}, {0x2060, 0x206f}, {0xfeff, 0xfeff}, {0xfff9, 0xfffb}, {0xe0000, 0xe0fff},
};

static bool is_shown(int32_t value)
{
    for (size_t i = 0; i < _Countof(unseen); i++) {
        if (value >= unseen[i].first && value <= unseen[i].last) {
            return false;
        }
    }
    return value >= 0;
}

bool text_is_plain(const char *text)
{
    size_t len;
    for (; *text != 0; text += len) {
        if (!is_shown(text_decode(text, &len))) {
            return false;
        }
    }
    return true;
}

size_t text_escape_character(const char *at, size_t *len, char escaped[TEXT_CHARACTER_BYTES])
{
    int32_t value = text_decode(at, len);
    if ((value >= ' ' && value <= '~') || is_shown(value)) {
        memcpy(escaped, at, *len);
        return *len;
    }
    const char *form = value > 0xffff ? "\\U%08x" : value > 0xff ? "\\u%04x" : "\\x%02x";
    unsigned number = value < 0 ? (unsigned char)*at : (unsigned)value;
    return (size_t)(value == '\n'   ? sprintf(escaped, "\\n")
                    : value == '\t' ? sprintf(escaped, "\\t")
                                    : sprintf(escaped, form, number));
}

char *text_escape(const char *text)
{
    /* One byte grows to at most four, as in "\x1b". */
    char *escaped = malloc(strlen(text) * 4 + TEXT_CHARACTER_BYTES);
    if (escaped == nullptr) {
        abort();
    }
    char *to = escaped;
    for (size_t len; *text != 0; text += len) {
        to += text_escape_character(text, &len, to);
    }
    *to = 0;
    return escaped;
}

static locale_t utf8; /* zero if this system has no C.UTF-8 locale */

static void load_utf8(void)
{
    utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
}

/* Returns `wcwidth` in the C.UTF-8 locale, because baton's texts are UTF-8 whatever the user's locale is. Most texts
 * are ASCII, so the locale is loaded only on first use. */
static int unicode_width(int32_t value)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, load_utf8);
    locale_t before = uselocale(utf8);
    int width = wcwidth((wchar_t)value);
    (void)uselocale(before);
    return width;
}

/* The number of terminal columns that a character takes. A character that the locale doesn't know counts as one. */
static size_t character_width(int32_t value)
{
    int width = value < 0x80 ? 1 : unicode_width(value);
    return width < 0 ? 1 : (size_t)width;
}

size_t text_width(const char *text)
{
    size_t width;
    (void)text_fit(text, SIZE_MAX, &width);
    return width;
}

size_t text_fit(const char *text, size_t width, size_t *used)
{
    size_t at = 0;
    size_t len;
    *used = 0;
    for (; text[at] != 0; at += len) {
        size_t own = character_width(text_decode(text + at, &len));
        if (*used + own > width) {
            break;
        }
        *used += own;
    }
    return at;
}

bool text_is_same(const char *a, const char *b)
{
    return a == nullptr || b == nullptr ? a == b : strcmp(a, b) == 0;
}

/* ---- wrapping ---- */

/* Guesses whether a shell command begins at `word`. Commands in messages have no markup, and the messages may come from
 * nodes or from jobs, so the first word has to decide: a known program, a word followed by a short option, a crontab
 * comment or a variable assignment. A false match only makes a line longer. */
static bool begins_command(const char *word)
{
    static const char *const programs[] = {
        "apt",  "apt-get",    "baton",   "batond", "chmod", "chown", "cp",  "curl", "dnf",  "dpkg",      "export",
        "helm", "journalctl", "kubectl", "mkdir",  "mv",    "rm",    "scp", "ssh",  "sudo", "systemctl", "usermod"};
    word += strspn(word, "(`'\"");
    size_t variable = strspn(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ_");
    const char *end = word + strcspn(word, " ");
    const char *slash = memrchr(word, '/', (size_t)(end - word));
    const char *name = slash != nullptr ? slash + 1 : word;
    for (size_t i = 0; i < _Countof(programs); i++) {
        if (strlen(programs[i]) == (size_t)(end - name) && strncmp(name, programs[i], strlen(programs[i])) == 0) {
            return true;
        }
    }
    bool has_option = end[0] == ' ' && end[1] == '-' && isalpha((unsigned char)end[2]);
    return has_option || word[0] == '#' || (variable > 0 && word[variable] == '=');
}

static size_t measure_word(const char *text)
{
    return strcspn(text, " ");
}

/* Returns the length in bytes of the word or shell command at the start of `text`. A command extends to the end of its
 * clause, which is the first word outside quotes that ends in a comma, period or semicolon. */
static size_t measure_word_or_command(const char *text)
{
    if (!begins_command(text)) {
        return measure_word(text);
    }
    size_t len = 0;
    for (char quote = 0; text[len] != 0; len++) {
        if (text[len] == '\\' && quote != '\'' && text[len + 1] != 0) {
            len++;
        } else if (text[len] == quote) {
            quote = 0;
        } else if (quote == 0 && strchr("`'\"", text[len]) != nullptr) {
            quote = text[len];
        } else if (quote == 0 && len >= 2 && text[len] == ' ' && strchr(",.;", text[len - 1]) != nullptr &&
                   text[len - 2] != ' ') {
            break;
        }
    }
    return len;
}

/* Returns the number of bytes at the start of `text` that must stay on one line. */
typedef size_t measure_unit(const char *text);

static size_t fit_units(const char *text, size_t width, measure_unit *measure)
{
    size_t used;
    size_t fitting = text_fit(text, width, &used);
    size_t len = 0;
    while (text[len] != 0) {
        size_t start = len + strspn(text + len, " ");
        size_t end = start + measure(text + start);
        if (end > fitting && len > 0) {
            break;
        }
        len = end;
    }
    return len;
}

static void print_units(FILE *file, const char *text, struct text_margins margins, measure_unit *measure)
{
    for (size_t column = margins.column; *text != 0; column = margins.indent) {
        size_t len = fit_units(text, margins.width > column ? margins.width - column : 0, measure);
        (void)fprintf(file, "%.*s", (int)len, text);
        text += len + strspn(text + len, " ");
        if (*text != 0) {
            (void)fprintf(file, "\n%*s", (int)margins.indent, "");
        }
    }
}

size_t text_fit_line(const char *text, size_t width)
{
    return fit_units(text, width, measure_word_or_command);
}

void text_print_wrapped(FILE *file, const char *text, struct text_margins margins)
{
    print_units(file, text, margins, measure_word_or_command);
}

void text_print_prose(FILE *file, const char *text, struct text_margins margins)
{
    print_units(file, text, margins, measure_word);
}

size_t text_terminal_width(FILE *file)
{
    enum { WIDTH_DEFAULT = 80, WIDTH_LEAST = 20 };
    struct winsize size;
    if (isatty(fileno(file)) == 0) {
        return 0;
    }
    if (ioctl(fileno(file), TIOCGWINSZ, &size) != 0 || size.ws_col == 0) {
        return WIDTH_DEFAULT;
    }
    return size.ws_col < WIDTH_LEAST ? WIDTH_LEAST : size.ws_col;
}
