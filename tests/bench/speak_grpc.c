/* etcd's native protocol: gRPC over HTTP/2 (nghttp2). The two request messages follow etcd's rpc.proto and are
 * encoded by hand. They are so short that each length and each number fits in one byte. */
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "load.h"

enum {
    PREFIX_BYTES = 5, /* of a gRPC message: whether it is compressed, and its length */
    TXN_COMPARE = 1,
    TXN_SUCCESS = 2,
    COMPARE_TARGET = 2,
    COMPARE_KEY = 3,
    COMPARE_CREATE_REVISION = 5,
    TARGET_CREATE = 1,
    OPERATION_PUT = 2,
    PUT_KEY = 1,
    PUT_VALUE = 2,
    PUT_LEASE = 3,
    DELETE_KEY = 1,
    ANSWER_COUNT = 2, /* the field after the header: `succeeded` of a transaction, `deleted` of a deletion */
};

struct channel {
    nghttp2_session *http2;
    struct buffer acquire, release, answer;
    bool is_answered;
};

static void put_number(struct buffer *message, uint8_t field, uint8_t number)
{
    buffer_append(message, (uint8_t[]){field << 3, number}, 2);
}

/* Begins a length-delimited field. Returns the offset to pass to end_part. */
static size_t begin_part(struct buffer *message, uint8_t field)
{
    buffer_append(message, (uint8_t[]){field << 3 | 2, 0}, 2);
    return message->len;
}

static void end_part(struct buffer *message, size_t begin)
{
    CHECK(message->len - begin < 128);
    message->base[begin - 1] = (uint8_t)(message->len - begin);
}

static void put_text(struct buffer *message, uint8_t field, const char *text)
{
    size_t begin = begin_part(message, field);
    buffer_append_slice(message, slice_of(text));
    end_part(message, begin);
}

static void encode_acquire(struct buffer *message, const char *name)
{
    buffer_append(message, (uint8_t[PREFIX_BYTES]){0}, PREFIX_BYTES);
    size_t compare = begin_part(message, TXN_COMPARE);
    put_number(message, COMPARE_TARGET, TARGET_CREATE);
    put_text(message, COMPARE_KEY, name);
    put_number(message, COMPARE_CREATE_REVISION, 0);
    end_part(message, compare);
    size_t success = begin_part(message, TXN_SUCCESS);
    size_t put = begin_part(message, OPERATION_PUT);
    put_text(message, PUT_KEY, name);
    put_text(message, PUT_VALUE, name);
    put_number(message, PUT_LEASE, ETCD_LEASE);
    end_part(message, put);
    end_part(message, success);
    end_part(message, PREFIX_BYTES);
}

static void encode_release(struct buffer *message, const char *name)
{
    buffer_append(message, (uint8_t[PREFIX_BYTES]){0}, PREFIX_BYTES);
    put_text(message, DELETE_KEY, name);
    end_part(message, PREFIX_BYTES);
}

static bool is_success(const struct buffer *answer)
{
    if (answer->len < PREFIX_BYTES + 2) {
        return false;
    }
    size_t at = PREFIX_BYTES + 2u + answer->base[PREFIX_BYTES + 1];
    return answer->len >= at + 2 && answer->base[at] == ANSWER_COUNT << 3 && answer->base[at + 1] == 1;
}

static ssize_t give_message(nghttp2_session *http2, int32_t stream, uint8_t *bytes, size_t room, uint32_t *flags,
                            nghttp2_data_source *source, void *arg)
{
    (void)http2, (void)stream, (void)arg;
    const struct buffer *message = source->ptr;
    CHECK(message->len <= room);
    memcpy(bytes, message->base, message->len);
    *flags = NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)message->len;
}

static int take_answer(nghttp2_session *http2, uint8_t flags, int32_t stream, const uint8_t *bytes, size_t len,
                       void *arg)
{
    (void)http2, (void)flags, (void)stream;
    buffer_append(&((struct channel *)arg)->answer, bytes, len);
    return 0;
}

static int stream_closed(nghttp2_session *http2, int32_t stream, uint32_t error, void *arg)
{
    (void)http2, (void)stream, (void)error;
    ((struct channel *)arg)->is_answered = true;
    return 0;
}

static void collect_frames(struct client *client)
{
    const struct channel *channel = client->session;
    const uint8_t *bytes;
    ssize_t n;
    while ((n = nghttp2_session_mem_send(channel->http2, &bytes)) > 0) {
        buffer_append(&client->out, bytes, (size_t)n);
    }
    CHECK(n == 0);
}

static void grpc_open(struct client *client)
{
    struct channel *channel = calloc(1, sizeof *channel);
    nghttp2_session_callbacks *callbacks;
    CHECK(channel != nullptr && nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, take_answer);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, stream_closed);
    CHECK(nghttp2_session_client_new(&channel->http2, callbacks, channel) == 0);
    nghttp2_session_callbacks_del(callbacks);
    CHECK(nghttp2_submit_settings(channel->http2, NGHTTP2_FLAG_NONE, nullptr, 0) == 0);
    encode_acquire(&channel->acquire, client->name);
    encode_release(&channel->release, client->name);
    client->session = channel;
}

static nghttp2_nv header(const char *name, const char *value)
{
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value), NGHTTP2_NV_FLAG_NONE};
}

static void grpc_ask(struct client *client)
{
    struct channel *channel = client->session;
    const nghttp2_nv headers[] = {
        header(":method", "POST"),
        header(":scheme", "http"),
        header(":path", client->holds ? "/etcdserverpb.KV/DeleteRange" : "/etcdserverpb.KV/Txn"),
        header(":authority", "127.0.0.1"),
        header("content-type", "application/grpc"),
        header("te", "trailers"),
    };
    const nghttp2_data_provider body = {.source.ptr = client->holds ? &channel->release : &channel->acquire,
                                        .read_callback = give_message};
    CHECK(nghttp2_submit_request(channel->http2, nullptr, headers, _Countof(headers), &body, nullptr) > 0);
    collect_frames(client);
}

/* Replies to etcd's pings are not sent here but with the next request, which saves a packet. */
static bool grpc_hear(struct client *client)
{
    struct channel *channel = client->session;
    CHECK(nghttp2_session_mem_recv(channel->http2, client->in.base, client->in.len) == (ssize_t)client->in.len);
    buffer_clear(&client->in);
    if (!channel->is_answered) {
        return false;
    }
    client_expect(client, is_success(&channel->answer));
    channel->is_answered = false;
    buffer_clear(&channel->answer);
    return true;
}

const struct protocol speak_etcd_grpc = {.name = "etcd-grpc", .open = grpc_open, .ask = grpc_ask, .hear = grpc_hear};
