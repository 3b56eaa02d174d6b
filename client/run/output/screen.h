/* screen: a minimal terminal emulator. It computes the text that a job's output would leave on a terminal, so that only
 * the last update of a progress meter is kept.
 *
 * Unlike on a real terminal, new text erases everything after the cursor. Otherwise the remains of a longer, earlier
 * update could garble an error message, or show a secret without the name by which excerpt.h recognizes it. Colors and
 * other control sequences (CSI) are left out of the text. This module does no I/O and never allocates. */
#ifndef BATON_RUN_OUTPUT_SCREEN_H
#define BATON_RUN_OUTPUT_SCREEN_H

#include <stddef.h>
#include <stdint.h>

enum { SCREEN_BYTES = 64 << 10 };

/* The last SCREEN_BYTES of the text, in a ring buffer. A zeroed struct is an empty screen. Positions are byte offsets
 * from the start of the whole text, with begin <= cursor <= end <= begin + SCREEN_BYTES. */
struct screen {
    uint64_t begin;
    uint64_t cursor;
    uint64_t end;
    uint64_t saved_cursor;
    uint64_t top; /* where the current writer's text begins; the cursor can't move above it */
    bool is_cut;  /* the ring has overflowed, so the first line may have lost its start */
    enum { SCREEN_IN_TEXT, SCREEN_AFTER_ESCAPE, SCREEN_IN_SEQUENCE } state;
    unsigned parameter; /* the numeric parameter of the control sequence that is being parsed */
    char ring[SCREEN_BYTES];
    /* For each byte of `ring`: whether the text that followed it on its line was erased or overwritten. */
    bool is_before_erasure[SCREEN_BYTES];
};

/* Adds output to the screen. The output may be split between calls at any byte, even inside a control sequence. */
void screen_write(struct screen *screen, const char *bytes, size_t len);

/* Call this when the output switches to another writer, such as from stdout to stderr. It moves the cursor to an empty
 * line below the text, so that the new writer can neither continue nor overwrite the earlier text. */
void screen_change_writer(struct screen *screen);

/* Copies the screen's text to `text`, and returns its length. The text is not NUL-terminated, and may contain NUL
 * bytes. */
size_t screen_copy_text(const struct screen *screen, char text[SCREEN_BYTES]);

/* Returns whether text was erased or overwritten right after the byte at `offset` in the result of `screen_copy_text`.
 * If so, a word may have lost its end there. */
bool screen_was_erased_after(const struct screen *screen, size_t offset);

#endif
