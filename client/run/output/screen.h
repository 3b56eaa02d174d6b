/* screen: the text that a job's output leaves on a terminal, so that a progress meter counts only with its last step.
 *
 * Unlike on a terminal, text replaces all that follows the cursor: the rest of a longer step would garble an error message, or
 * show a secret without its name. Colors and other control sequences (CSI) are dropped. Pure, and never allocates. */
#ifndef BATON_RUN_OUTPUT_SCREEN_H
#define BATON_RUN_OUTPUT_SCREEN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SCREEN_BYTES = 64 << 10 };

/* All zeros is an empty screen. Positions count from the start of the text: begin <= cursor <= end <= begin + SCREEN_BYTES. */
struct screen {
    uint64_t begin;
    uint64_t cursor;
    uint64_t end;
    uint64_t saved_cursor;
    uint64_t top; /* where the current writer began; the cursor can't move above it */
    bool is_cut;  /* the first line may have lost its start */
    enum { SCREEN_IN_TEXT, SCREEN_AFTER_ESCAPE, SCREEN_IN_SEQUENCE } state;
    unsigned parameter; /* of that sequence */
    char ring[SCREEN_BYTES];
    bool is_before_erasure
        [SCREEN_BYTES]; /* for each byte of the ring: what followed it on its line was erased or overwritten */
};

/* The output may be split anywhere. */
void screen_write(struct screen *screen, const char *bytes, size_t len);

/* Moves to an empty line below the text, which the next writer can neither continue nor overwrite. */
void screen_change_writer(struct screen *screen);

/* Returns the number of bytes, any of which may be zero. */
size_t screen_copy_text(const struct screen *screen, char text[SCREEN_BYTES]);

/* Whether text was erased or overwritten right after this byte of the copied text, so that a word may have lost its end there. */
bool screen_was_erased_after(const struct screen *screen, size_t offset);

#endif
