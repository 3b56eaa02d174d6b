/* random_message: protobuf-c messages with random fields, built from a layout. Most values satisfy their field's rule
 * in the layout, so that many messages are valid. */
#ifndef BATON_TESTS_CODEC_RANDOM_MESSAGE_H
#define BATON_TESTS_CODEC_RANDOM_MESSAGE_H

#include "codec/layouts.h"
#include "sample.h"

struct message_source {
    struct sample_random random;
    struct arena arena;       /* holds the messages */
    unsigned present_percent; /* the chance that an optional field is present */
    /* The chance that a value ignores its rule. A message gets an unknown field with a tenth of this chance. */
    unsigned fault_permille;
};

void *random_message(struct message_source *source, const struct layout *layout);

#endif
