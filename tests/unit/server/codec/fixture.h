/* fixture: the buffers, arenas and helpers with which tests encode and decode frames. The sample values are in
 * sample.h. */
#ifndef BATON_TESTS_CODEC_FIXTURE_H
#define BATON_TESTS_CODEC_FIXTURE_H

#include "sample.h"

struct fixture {
    struct arena sample_arena;                  /* holds the test's own data, and the samples' lists */
    struct arena arena;                         /* holds the last decoded frame */
    struct buffer body;                         /* for the test's use; starts empty */
    struct sample_frame samples[SAMPLE_FRAMES]; /* filled only by fixture_setup_samples */
    size_t n_samples;
    struct frame frame; /* the last decoded frame, valid until the next decoding */
};

/* For cmocka: each test has a fixture of its own as its state. */
int fixture_setup(void **state);
int fixture_setup_samples(void **state); /* also fills `samples`; don't clear sample_arena */
int fixture_teardown(void **state);

/* Decodes `body` into fixture->frame, with a memory limit in proportion to its length. Returns false if it is refused,
 * and then asserts that the error is ERROR_INVALID and has a message. */
bool fixture_decode(struct fixture *fixture, enum frame_kind kind, struct slice body);
/* Like fixture_decode, but asks for no error message, and returns any error. */
enum error fixture_decode_untold(struct fixture *fixture, enum frame_kind kind, struct slice body);
/* Encodes the frame into fixture->body, replacing its contents, and decodes it. Returns true if it is accepted. */
bool fixture_round_trip(struct fixture *fixture, const struct frame *frame);

/* ---- one operation, one result ---- */

/* Returns true if the encoder accepts the command, and then asserts that it decodes unchanged. */
bool fixture_command_is_taken(struct fixture *fixture, struct command command);
bool fixture_result_is_sent(struct frame_operation_result *result);
bool fixture_outcome_is_sent(const struct outcome *outcome);
/* Wraps the hand-written bytes of one outcome (at most 100) in a frame, and decodes that. */
bool fixture_decode_outcome(struct fixture *fixture, const char *outcome, size_t len);

#endif
