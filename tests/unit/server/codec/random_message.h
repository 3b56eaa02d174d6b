/* random_message: protobuf-c messages with random fields, built from a layout. Most values keep the rule of their row, so that many
 * messages are valid. */
#ifndef BATON_TESTS_CODEC_RANDOM_MESSAGE_H
#define BATON_TESTS_CODEC_RANDOM_MESSAGE_H

#include "codec/layouts.h"
#include "sample.h"

struct message_source {
    struct sample_random random;
    struct arena arena;       /* holds the messages */
    unsigned present_percent; /* of the optional fields */
    unsigned fault_permille;  /* of the values ignore their rule; a tenth as many messages get an unknown field */
};

void *random_message(struct message_source *source, const struct layout *layout);

#endif
