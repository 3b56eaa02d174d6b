/* Fuzzes the handling of a job's output. The screen must be the same however the output is split into writes. The
 * excerpt must be printable, fit its buffer and never show a secret, even if the secret's end is overwritten.
 *
 * The input's first byte is the size of the excerpt's buffer. The second says how much of the secret is overwritten.
 * If it is 0xff, the screen also starts nearly full, so that a short input makes the ring wrap; that is slow, and
 * therefore rare. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "fuzz.h"
#include "run/output/excerpt.h"
#include "shared/system/text.h"

#define SECRET "ZqJwKuVyTm" /* no escape such as \x1b can form a part of it */

enum { HEADER_BYTES = 2, FREE_BYTES = 16, LINE_BYTES = 80 };

static char *const variables[] = {(char[]){"PASSWORD=" SECRET}, nullptr};

static struct screen *make_screen(bool is_nearly_full)
{
    static char lines[SCREEN_BYTES - FREE_BYTES];
    struct screen *screen = calloc(1, sizeof *screen);
    CHECK(screen != nullptr);
    for (size_t i = 0; lines[sizeof lines - 1] == 0; i++) {
        lines[i] = i % LINE_BYTES == 0 ? '\n' : '.';
    }
    screen_write(screen, lines, is_nearly_full ? sizeof lines : 0);
    return screen;
}

static void check_same(const struct screen *whole, const struct screen *split)
{
    static char texts[2][SCREEN_BYTES];
    CHECK(whole->begin == split->begin && whole->cursor == split->cursor && whole->end == split->end);
    CHECK(whole->is_cut == split->is_cut && whole->state == split->state);
    size_t len = screen_copy_text(whole, texts[0]);
    CHECK(screen_copy_text(split, texts[1]) == len && memcmp(texts[0], texts[1], len) == 0);
    CHECK(memchr(texts[0], '\r', len) == nullptr && memchr(texts[0], '\b', len) == nullptr);
    for (size_t i = 0; i < len; i++) {
        CHECK(screen_was_erased_after(whole, i) == screen_was_erased_after(split, i));
    }
}

/* Escaping changes nothing in valid UTF-8 without control characters. */
static void check_printable(const char *text)
{
    for (size_t step = 1; *text != 0; text += step) {
        char escaped[TEXT_CHARACTER_BYTES];
        size_t len = text_escape_character(text, &step, escaped);
        CHECK(*text == '\n' || (len == step && memcmp(escaped, text, len) == 0));
    }
}

static void check_excerpt(const struct screen *screen, size_t size)
{
    char *text = malloc(size);
    CHECK(text != nullptr);
    excerpt_render_screen(screen, variables, text, size);
    CHECK(strnlen(text, size) < size && strstr(text, SECRET) == nullptr);
    check_printable(text);
    free(text);
}

/* Checks that a secret from the next writer is masked, whatever output came before it. */
static void check_overwritten_secret(struct screen *screen, size_t backspaces)
{
    char text[sizeof "***|"];
    screen_change_writer(screen);
    screen_write(screen, SECRET, strlen(SECRET));
    for (size_t i = 0; i < backspaces; i++) {
        screen_write(screen, "\b", 1);
    }
    screen_write(screen, "|", 1);
    excerpt_render_screen(screen, variables, text, sizeof text);
    CHECK(strcmp(text, "***|") == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    if (len < HEADER_BYTES) {
        return 0;
    }
    struct screen *whole = make_screen(bytes[1] == 0xff);
    struct screen *split = make_screen(bytes[1] == 0xff);
    screen_write(whole, (const char *)bytes + HEADER_BYTES, len - HEADER_BYTES);
    for (size_t i = HEADER_BYTES; i < len; i++) {
        screen_write(split, (const char *)bytes + i, 1);
        CHECK(split->begin <= split->cursor && split->cursor <= split->end &&
              split->end <= split->begin + SCREEN_BYTES);
    }
    check_same(whole, split);
    check_excerpt(whole, (size_t)bytes[0] + 1);
    check_overwritten_secret(whole, bytes[1] % (strlen(SECRET) - EXCERPT_SECRET_BYTES_MIN + 1));
    free(whole);
    free(split);
    return 0;
}
