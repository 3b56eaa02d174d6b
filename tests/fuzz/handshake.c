/* Fuzzes the peer handshake: the input is what a stranger sends to a member. The first byte selects which side
 * dials, whether the member has a cluster key, and whether it is bootstrapping. Frames follow, each with a kind, a
 * two-byte length and a body. Kind 0 sends the body as raw bytes.
 *
 * A peer without the cluster key must never be accepted as a member, and a connection without a handshake must be
 * closed. */
#include <string.h>

#include "base/limits.h"
#include "fuzz.h"
#include "member.h"
#include "peer/peer_framing.h"

enum { KEYED = 1, IS_DIALLED = 2, IS_FOUNDING = 4 };

static void say(struct raw *raw, uint8_t kind, struct slice body)
{
    struct buffer bytes;
    struct framing_seal seal = {0};
    buffer_init(&bytes);
    if (kind != 0) {
        uint8_t *header = buffer_extend(&bytes, FRAMING_HEADER_BYTES + FRAMING_CHECKSUM_BYTES);
        framing_put_header(header, (uint32_t)body.len, kind);
    }
    buffer_append(&bytes, body.base, body.len);
    if (kind != 0) {
        framing_seal_next(bytes.base, &seal);
    }
    raw_send(raw, bytes.base, bytes.len);
    buffer_close(&bytes);
    world_run(raw->world);
}

static void say_all(struct raw *raw, struct slice input)
{
    while (input.len >= 3 && raw->connection != nullptr) {
        size_t wanted = bytes_get_u16(input.base + 1);
        size_t len = wanted < input.len - 3 ? wanted : input.len - 3;
        say(raw, input.base[0], (struct slice){input.base + 3, len});
        input = (struct slice){input.base + 3 + len, input.len - 3 - len};
    }
}

static bool was_told(const struct member *member, const char *event)
{
    return member->events.len > 0 && memmem(member->events.base, member->events.len, event, strlen(event)) != nullptr;
}

static void begin(struct member *member, unsigned how)
{
    member_add(member, 2);
    if ((how & IS_FOUNDING) == 0) {
        member_join(member);
    } else if ((how & IS_DIALLED) != 0) {
        const struct frame_founding_question question = {.spec = slice_of("n1=localhost,n2=localhost"),
                                                         .name = slice_of("n1")};
        peer_ask_founding(member->peers[2], &question);
    }
    world_run(member->world);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    unsigned how = len > 0 ? bytes[0] : 0;
    struct world world;
    struct raw raw = {.world = &world};
    struct member member;
    struct listener *listener = nullptr;
    const struct member_options options = {
        .world = &world, .number = 1, .key = (how & KEYED) != 0 ? TEST_KEY : nullptr, .introduces = true};
    world_open(&world);
    if ((how & IS_DIALLED) != 0) {
        listener = raw_listen(&raw, &world, 7002);
    }
    member_open(&member, &options);
    begin(&member, how);
    if ((how & IS_DIALLED) == 0) {
        raw_dial(&raw, &world, 7001);
        world_run(&world);
    }
    if (len > 0) {
        say_all(&raw, (struct slice){bytes + 1, len - 1});
    }
    world_advance(&world, LIMIT_PEER_HANDSHAKE_MS + 1);
    bool is_up = was_told(&member, "bound up, "); /* "n2 inbound up", "n2 outbound up" */
    if ((how & KEYED) != 0) {
        CHECK(raw.closed && !is_up && member.terms_seen == 0 && !was_told(&member, " asks\n"));
    } else {
        /* A completed bootstrap handshake emits no event. The only sign is the hello that the member sends back. */
        bool was_answered = (how & IS_DIALLED) == 0 && raw.received.len > 0;
        CHECK(is_up || raw.closed || was_answered || (how & IS_FOUNDING) != 0);
    }
    raw_close(&raw);
    if (listener != nullptr) {
        world.network.listener_close(listener);
    }
    members_close(&member, 1);
    return 0;
}
