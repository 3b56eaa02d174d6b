/* sample: values for the codec's tests. The fixed values are recorded in golden files, so add new ones instead of
 * editing them. The random values come from a seed, and are always valid. */
#ifndef BATON_TESTS_CODEC_SAMPLE_H
#define BATON_TESTS_CODEC_SAMPLE_H

#include "base/slice.h"
#include "codec/entry.h"
#include "codec/frame.h"
#include "core/model/command.h"
#include "core/model/image.h"

/* A pseudo-random generator that gives the same values for a seed on every machine. */
struct sample_random {
    uint64_t state;
};
uint64_t sample_next(struct sample_random *random);
uint64_t sample_below(struct sample_random *random, uint64_t bound);

void sample_command(struct sample_random *random, struct arena *arena, struct command *command);
void sample_outcome(struct sample_random *random, struct arena *arena, struct outcome *outcome);
/* Returns `len` copies of one letter, for tests of length limits. */
struct slice sample_long(struct arena *arena, size_t len);
/* Builds an acquire with every field at its maximum length. Only a batch of renewals can be longer. */
void sample_longest_command(struct arena *arena, struct command *command);
/* Builds a batch of `n` renewals with every field at its maximum length. */
void sample_longest_batch(struct arena *arena, size_t n, struct command *command);

/* ---- fixed values ---- */

#define SAMPLE_FRAMES 40
struct sample_frame {
    const char *name; /* the name of the sample's golden file */
    struct frame frame;
};
/* Fills `samples` with at least one frame of each kind, and returns their number. Their lists live in `arena`. */
size_t sample_frames(struct arena *arena, struct sample_frame samples[SAMPLE_FRAMES]);
/* An entry with each kind of command of feature version 1. Some optional fields are present, and some absent. */
void sample_entry(struct arena *arena, struct entry *entry);
/* An entry with the commands and fields that feature version 2 added. */
void sample_newer_entry(struct arena *arena, struct entry *entry);
/* Samples with timetables and firings, for each kind of message that encodes them. */
void sample_firings_entry(struct arena *arena, struct entry *entry);
void sample_firings_outcomes(struct arena *arena, struct frame_outcomes *outcomes);
struct timetable_view *sample_timetable_view(struct arena *arena);
struct schedule_image *sample_timetabled_schedule(struct arena *arena);
/* Helpers of sample_frames: the frames that protocol 2 added, appending a sample, and filling bytes with a counter. */
void sample_newer_frames(struct arena *arena, struct sample_frame *samples, size_t *count);
struct frame *sample_add(struct sample_frame *samples, size_t *count, const char *name, enum frame_kind kind);
void sample_fill(uint8_t *bytes, size_t len, uint8_t first);

/* ---- assertions ---- */

void assert_slice_equal(struct slice a, struct slice b);
void assert_policy_equal(const struct policy *a, const struct policy *b);
void assert_command_equal(const struct command *a, const struct command *b);
void assert_outcome_equal(const struct outcome *a, const struct outcome *b);
void assert_entry_equal(const struct entry *a, const struct entry *b);
void assert_frame_equal(const struct frame *a, const struct frame *b);
/* These compare only the fields about timetables and firings. */
void assert_report_equal(const struct run_report *a, const struct run_report *b);
void assert_acquire_firing_equal(const struct acquire_command *a, const struct acquire_command *b);
void assert_timetable_command_equal(const struct command *a, const struct command *b);
void assert_outcome_firings_equal(const struct outcome *a, const struct outcome *b);
void assert_ledger_equal(const struct schedule_image *a, const struct schedule_image *b);
/* Asserts that `bytes` equal tests/unit/server/codec/golden/NAME.hex. If GOLDEN_WRITE is set in the environment, a
 * missing file is created. An existing file is never overwritten. */
void assert_golden(const char *name, struct slice bytes);

/* Copies `bytes` into an allocation of exactly `len` bytes, so that a sanitizer detects any read past the end. */
uint8_t *exact_copy(const uint8_t *bytes, size_t len);
/* Calls `run` in a child process. Returns true if it ends in a failed CHECK. */
bool aborts(void (*run)(void *arg), void *arg);

#endif
