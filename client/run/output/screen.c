/* A minimal terminal emulator, which computes the text that a job's output would leave on a terminal (see screen.h). */
#include "run/output/screen.h"

#include <string.h>
#include <sys/param.h>

enum { ESCAPE = 0x1b, PARAMETER_MAX = 999 };

static char byte_at(const struct screen *screen, uint64_t position)
{
    return screen->ring[position % SCREEN_BYTES];
}

static bool is_at_line_start(const struct screen *screen)
{
    return screen->cursor == screen->begin || byte_at(screen, screen->cursor - 1) == '\n';
}

static void erase_from_cursor(struct screen *screen)
{
    if (screen->cursor < screen->end && !is_at_line_start(screen)) {
        screen->is_before_erasure[(screen->cursor - 1) % SCREEN_BYTES] = true;
    }
    screen->end = screen->cursor;
    screen->is_cut = screen->is_cut && screen->end > screen->begin;
}

static void put_text(struct screen *screen, const char *bytes, size_t len)
{
    erase_from_cursor(screen);
    screen->end += len;
    screen->cursor = screen->end;
    size_t kept = MIN(len, (size_t)SCREEN_BYTES);
    size_t start = (screen->end - kept) % SCREEN_BYTES;
    size_t before_wrap = MIN(kept, SCREEN_BYTES - start);
    memcpy(screen->ring + start, bytes + len - kept, before_wrap);
    memcpy(screen->ring, bytes + len - kept + before_wrap, kept - before_wrap);
    memset(screen->is_before_erasure + start, false, before_wrap);
    memset(screen->is_before_erasure, false, kept - before_wrap);
    if (screen->end - screen->begin > SCREEN_BYTES) {
        screen->begin = screen->end - SCREEN_BYTES;
        screen->is_cut = true;
    }
}

/* ---- the cursor ---- */

/* Moves the cursor back to `position`, but no further than the start of its line. */
static void move_back_to(struct screen *screen, uint64_t position)
{
    while (screen->cursor > position && !is_at_line_start(screen)) {
        screen->cursor--;
    }
}

static void move_to_line_start(struct screen *screen)
{
    move_back_to(screen, screen->begin);
}

static void move_left(struct screen *screen, unsigned characters)
{
    while (characters > 0 && !is_at_line_start(screen)) {
        screen->cursor--;
        bool is_utf8_continuation = ((unsigned char)byte_at(screen, screen->cursor) & 0xc0) == 0x80;
        characters -= is_utf8_continuation ? 0 : 1;
    }
}

static void move_up(struct screen *screen, unsigned lines)
{
    move_to_line_start(screen);
    for (; lines > 0 && screen->cursor > MAX(screen->begin, screen->top); lines--) {
        screen->cursor--;
        move_to_line_start(screen);
    }
}

static void move_down(struct screen *screen, unsigned lines)
{
    for (; lines > 0 && screen->cursor < screen->end; screen->cursor++) {
        lines -= byte_at(screen, screen->cursor) == '\n' ? 1 : 0;
    }
    for (; lines > 0; lines--) {
        put_text(screen, "\n", 1);
    }
}

/* ---- the parser ---- */

/* Applies the control sequence that ends with the byte `final`. Clearing the whole screen (2J) is ignored, since a
 * terminal keeps those lines in its scrollback. */
static void apply_sequence(struct screen *screen, char final)
{
    unsigned count = MAX(screen->parameter, 1U);
    if (final == 'A' || final == 'F') {
        move_up(screen, count);
    } else if (final == 'B' || final == 'E') {
        move_down(screen, count);
    } else if (final == 'D') {
        move_left(screen, count);
    } else if (final == 'G' && count == 1) {
        move_to_line_start(screen);
    } else if ((final == 'J' || final == 'K') && screen->parameter == 0) {
        erase_from_cursor(screen);
    } else if (final == 'K') {
        move_to_line_start(screen);
        erase_from_cursor(screen);
    } else if (final == 's') {
        screen->saved_cursor = screen->cursor;
    } else if (final == 'u') {
        move_back_to(screen, screen->saved_cursor);
    }
}

static void read_text(struct screen *screen, char byte)
{
    if (byte == ESCAPE) {
        screen->state = SCREEN_AFTER_ESCAPE;
    } else if (byte == '\r') {
        move_to_line_start(screen);
    } else if (byte == '\b') {
        move_left(screen, 1);
    } else if (byte == '\n') {
        move_down(screen, 1);
    } else {
        put_text(screen, &byte, 1);
    }
}

static void read_after_escape(struct screen *screen, char byte)
{
    screen->state = SCREEN_IN_TEXT;
    screen->parameter = 0;
    if (byte == '[') {
        screen->state = SCREEN_IN_SEQUENCE;
    } else if (byte == '7' || byte == '8') { /* the older codes to save and restore the cursor, which apt uses */
        apply_sequence(screen, byte == '7' ? 's' : 'u');
    } else {
        put_text(screen, "\x1b", 1);
        read_text(screen, byte);
    }
}

static void read_sequence(struct screen *screen, char byte)
{
    if (byte >= '0' && byte <= '9') {
        screen->parameter = MIN(screen->parameter * 10 + (unsigned)(byte - '0'), (unsigned)PARAMETER_MAX);
    } else if (byte >= '@' && byte <= '~') {
        screen->state = SCREEN_IN_TEXT;
        apply_sequence(screen, byte);
    } else if (byte < ' ' || byte > '~') {
        screen->state = SCREEN_IN_TEXT;
        read_text(screen, byte);
    }
}

/* Returns the offset of the first `byte` at or after `start`, or `len` if there is none. `found` is the result of the
 * previous search, which is reused if it is still beyond `start`. */
static size_t find_next(const char *bytes, size_t len, size_t start, char byte, size_t found)
{
    if (found > start) {
        return found;
    }
    const char *next = memchr(bytes + start, byte, len - start);
    return next != nullptr ? (size_t)(next - bytes) : len;
}

/* Plain text that is appended to the screen is copied in bulk rather than byte by byte, because a job may print
 * gigabytes. */
void screen_write(struct screen *screen, const char *bytes, size_t len)
{
    size_t escape = 0;
    size_t carriage_return = 0;
    size_t backspace = 0;
    for (size_t at = 0; at < len;) {
        escape = find_next(bytes, len, at, ESCAPE, escape);
        carriage_return = find_next(bytes, len, at, '\r', carriage_return);
        backspace = find_next(bytes, len, at, '\b', backspace);
        size_t control = MIN(escape, MIN(carriage_return, backspace));
        if (screen->state == SCREEN_AFTER_ESCAPE) {
            read_after_escape(screen, bytes[at++]);
        } else if (screen->state == SCREEN_IN_SEQUENCE) {
            read_sequence(screen, bytes[at++]);
        } else if (at == control || screen->cursor < screen->end) {
            read_text(screen, bytes[at++]);
        } else {
            put_text(screen, bytes + at, control - at);
            at = control;
        }
    }
}

void screen_change_writer(struct screen *screen)
{
    screen->state = SCREEN_IN_TEXT;
    screen->cursor = screen->end;
    if (!is_at_line_start(screen)) {
        put_text(screen, "\n", 1);
    }
    screen->top = screen->end;
}

/* The length is limited to SCREEN_BYTES because `end - begin` can be larger if the process that writes to the shared
 * screen (relay.h) was killed in the middle of `screen_write`. */
size_t screen_copy_text(const struct screen *screen, char text[SCREEN_BYTES])
{
    size_t len = (size_t)MIN(screen->end - screen->begin, (uint64_t)SCREEN_BYTES);
    for (size_t i = 0; i < len; i++) {
        text[i] = byte_at(screen, screen->begin + i);
    }
    return len;
}

bool screen_was_erased_after(const struct screen *screen, size_t offset)
{
    return screen->is_before_erasure[(screen->begin + offset) % SCREEN_BYTES];
}
