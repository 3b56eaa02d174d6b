/* Fuzzes the frame decoder. The first byte is the frame's kind, and the rest is its body. The body is rejected with
 * a reason, or decoded within its memory limit, and must then survive a round trip. */
#include "codec/frame.h"
#include "fuzz.h"

static enum error decode(enum frame_kind kind, struct slice body, struct arena *arena, struct frame *frame,
                         struct error_text *text)
{
    arena_init(arena, frame_memory_factor(kind) * body.len + 1);
    return frame_decode(kind, body, arena, frame, text);
}

static void check_comes_back(const struct frame *frame)
{
    struct arena arena;
    struct buffer first, second;
    struct frame again;
    buffer_init(&first);
    buffer_init(&second);
    frame_encode(frame, &first);
    CHECK(decode(frame->kind, buffer_slice(&first), &arena, &again, nullptr) == ERROR_NONE);
    frame_encode(&again, &second);
    CHECK(slice_equal(buffer_slice(&first), buffer_slice(&second)));
    buffer_close(&first);
    buffer_close(&second);
    arena_close(&arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    struct arena arena;
    struct frame frame;
    struct error_text text = {{0}};
    if (len == 0 || frame_limit(bytes[0]) == 0 ||
        len - 1 > frame_limit(bytes[0])) { /* the peer module rejects these before decoding */
        return 0;
    }
    enum error error = decode((enum frame_kind)bytes[0], (struct slice){bytes + 1, len - 1}, &arena, &frame, &text);
    CHECK((error == ERROR_NONE) == (text.text[0] == 0));
    if (error == ERROR_NONE) {
        check_comes_back(&frame);
    }
    arena_close(&arena);
    return 0;
}
