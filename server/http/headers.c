/* headers: reads the headers and query parameters of a request. It also checks that the request line is intact, that
 * the length of the body is unambiguous, and that the request leaves enough of the connection's memory in libmicrohttpd
 * (MHD) for the headers of the response. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/limits.h"
#include "http/server.h"

/* How MHD uses a connection's memory: half is the initial read buffer, which grows when less than 1 KiB is free. Each
 * header, cookie, trailer or query parameter also takes a list node of VALUE_BYTES. */
#define FIRST_READ_BYTES  ((size_t)LIMIT_HTTP_HEADER_BYTES / 2)
#define READ_AHEAD_BYTES  ((size_t)3 * 1024)
#define VALUE_BYTES       ((size_t)64)
#define VALUE_EXTRA_BYTES ((size_t)8) /* a value's separators and alignment */

/* ---- headers ---- */

struct header_search {
    const char *name; /* a whole name, or a prefix for search_header_prefix */
    struct slice first;
    size_t count;
};

static enum MHD_Result search_header(void *cls, enum MHD_ValueKind kind, const char *key, size_t key_size,
                                     const char *value, size_t value_size)
{
    (void)kind;
    struct header_search *search = cls;
    if (key_size == strlen(search->name) && strncasecmp(key, search->name, key_size) == 0) {
        if (search->count == 0) {
            search->first =
                value == nullptr ? slice_of("") : (struct slice){.base = (const uint8_t *)value, .len = value_size};
        }
        search->count++;
    }
    return MHD_YES;
}

static uint64_t length_bit(size_t len)
{
    return UINT64_C(1) << len % 64;
}

static enum MHD_Result note_header(void *cls, enum MHD_ValueKind kind, const char *key, size_t key_size,
                                   const char *value, size_t value_size)
{
    (void)kind;
    (void)key;
    (void)value;
    (void)value_size;
    struct exchange *exchange = cls;
    exchange->absent_lengths &= ~length_bit(key_size);
    return MHD_YES;
}

void exchange_read_headers(struct exchange *exchange)
{
    exchange->absent_lengths = UINT64_MAX;
    (void)MHD_get_connection_values_n(exchange->mhd, MHD_HEADER_KIND, note_header, exchange);
}

struct slice exchange_raw_header(const struct exchange *exchange, const char *name, size_t *count)
{
    struct header_search search = {.name = name}; /* nothing is found once `mhd` is NULL */
    if ((exchange->absent_lengths & length_bit(strlen(name))) == 0) {
        (void)MHD_get_connection_values_n(exchange->mhd, MHD_HEADER_KIND, search_header, &search);
    }
    if (count != nullptr) {
        *count = search.count;
    }
    return search.first;
}

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t';
}

struct slice exchange_header(const struct exchange *exchange, const char *name, size_t *count)
{
    struct slice value = exchange_raw_header(exchange, name, count);
    while (value.len > 0 && is_blank(value.base[value.len - 1])) {
        value.len--;
    }
    while (value.len > 0 && is_blank(value.base[0])) {
        value.base++;
        value.len--;
    }
    return value;
}

struct token_search {
    const char *token;
    bool is_found;
};

/* A request may have several Connection headers, and each is a list of options such as "close". */
static enum MHD_Result search_connection_token(void *cls, enum MHD_ValueKind kind, const char *key, size_t key_size,
                                               const char *value, size_t value_size)
{
    (void)kind;
    (void)value_size;
    struct token_search *search = cls;
    if (key_size != strlen(MHD_HTTP_HEADER_CONNECTION) || strcasecmp(key, MHD_HTTP_HEADER_CONNECTION) != 0) {
        return MHD_YES;
    }
    for (const char *at = value; at != nullptr && *at != 0; at += strcspn(at, ", \t")) {
        at += strspn(at, ", \t");
        search->is_found = search->is_found || (strcspn(at, ", \t") == strlen(search->token) &&
                                                strncasecmp(at, search->token, strlen(search->token)) == 0);
    }
    return MHD_YES;
}

static bool exchange_asks(const struct exchange *exchange, const char *token)
{
    struct token_search search = {.token = token};
    (void)MHD_get_connection_values_n(exchange->mhd, MHD_HEADER_KIND, search_connection_token, &search);
    return search.is_found;
}

enum answer_end exchange_answer_end(const struct exchange *exchange)
{
    if (exchange_asks(exchange, "close")) {
        return ANSWER_CLOSES;
    }
    if (exchange->knows_chunks) {
        return ANSWER_KEEPS;
    }
    return exchange_asks(exchange, "keep-alive") ? ANSWER_KEEPS_SAID : ANSWER_CLOSES;
}

static enum MHD_Result search_header_prefix(void *cls, enum MHD_ValueKind kind, const char *key, size_t key_size,
                                            const char *value, size_t value_size)
{
    (void)kind;
    (void)value;
    (void)value_size;
    struct header_search *search = cls;
    size_t len = strlen(search->name);
    search->count += key_size >= len && strncasecmp(key, search->name, len) == 0;
    return MHD_YES;
}

size_t exchange_count_headers(const struct exchange *exchange, const char *prefix)
{
    struct header_search search = {.name = prefix};
    (void)MHD_get_connection_values_n(exchange->mhd, MHD_HEADER_KIND, search_header_prefix, &search);
    return search.count;
}

void exchange_client_address(const struct exchange *exchange, uint8_t address[HTTP_ADDRESS_BYTES])
{
    memset(address, 0, HTTP_ADDRESS_BYTES);
    if (exchange->connection != nullptr) {
        socket_peer_address(exchange->connection->fd, address);
    }
}

/* ---- the request line ---- */

static enum MHD_Result keep_query_pair(void *cls, enum MHD_ValueKind kind, const char *key, size_t key_size,
                                       const char *value, size_t value_size)
{
    (void)kind;
    struct exchange *exchange = cls;
    exchange->query[exchange->n_query++] = (struct http_pair){
        .name = {.base = (const uint8_t *)key, .len = key_size},
        .value = {.base = (const uint8_t *)value, .len = value == nullptr ? 0 : value_size},
    };
    return MHD_YES;
}

void exchange_read_query(struct exchange *exchange)
{
    int n = MHD_get_connection_values_n(exchange->mhd, MHD_GET_ARGUMENT_KIND, nullptr, nullptr);
    if (n > 0) {
        exchange->query = calloc((size_t)n, sizeof *exchange->query);
        CHECK(exchange->query != nullptr);
        (void)MHD_get_connection_values_n(exchange->mhd, MHD_GET_ARGUMENT_KIND, keep_query_pair, exchange);
    }
}

/* MHD before 1.0 ends the target at a zero byte. Those versions keep the target and the HTTP version in one buffer, one
 * byte apart, so a larger distance between the two reveals the cut. */
bool exchange_line_is_whole(const struct exchange *exchange, const char *url, const char *version)
{
    uintptr_t from = (uintptr_t)url;
    uintptr_t to = (uintptr_t)version;
    return !exchange->server->is_before_1_0 || to <= from || to - from == strlen(exchange->target) + 1;
}

/* Any Transfer-Encoding header means chunked, because exchange_read_length has rejected all other encodings. */
bool exchange_is_chunked(const struct exchange *exchange)
{
    return slice_is_present(exchange_raw_header(exchange, MHD_HTTP_HEADER_TRANSFER_ENCODING, nullptr));
}

bool exchange_read_length(const struct exchange *exchange, uint64_t *length)
{
    size_t n_lengths;
    size_t n_encodings;
    struct slice stated = exchange_raw_header(exchange, MHD_HTTP_HEADER_CONTENT_LENGTH, &n_lengths);
    struct slice encoding = exchange_raw_header(exchange, MHD_HTTP_HEADER_TRANSFER_ENCODING, &n_encodings);
    if (n_lengths + n_encodings > 1) {
        return false;
    }
    *length = 0;
    if (n_encodings == 1) {
        return encoding.len == 7 && strncasecmp((const char *)encoding.base, "chunked", 7) == 0;
    }
    for (size_t i = 0; i < stated.len; i++) { /* MHD has already rejected non-digits and overflow */
        *length = *length * 10 + (uint64_t)(stated.base[i] - '0');
    }
    return true;
}

/* ---- room for the response ----
 * MHD writes a response's headers into the same memory as the request, and closes the connection if they don't fit. The
 * request would then be executed but get no response. */

struct memory_use {
    size_t read;   /* bytes in the read buffer */
    size_t beside; /* list nodes, and copies of cookies */
};

/* Adds the memory that MHD uses for one header, cookie, query parameter or trailer. The text of headers and query
 * parameters is already counted in MHD's header size. A cookie's text is an extra copy, and a trailer's text follows
 * the body in the read buffer. */
static enum MHD_Result add_value(void *cls, enum MHD_ValueKind kind, const char *key, size_t key_size,
                                 const char *value, size_t value_size)
{
    (void)key;
    (void)value;
    struct memory_use *use = cls;
    size_t text = key_size + value_size + VALUE_EXTRA_BYTES;
    use->read += kind == MHD_FOOTER_KIND ? text : 0;
    use->beside += VALUE_BYTES + (kind == MHD_COOKIE_KIND ? text : 0);
    return MHD_YES;
}

static bool memory_leaves_room(struct memory_use use)
{
    /* A client that pipelines its next request may have filled the read buffer. */
    size_t read = use.read + READ_AHEAD_BYTES > FIRST_READ_BYTES ? use.read + READ_AHEAD_BYTES : FIRST_READ_BYTES;
    return read + use.beside + LIMIT_HTTP_ANSWER_BYTES <= LIMIT_HTTP_HEADER_BYTES;
}

bool target_leaves_room(const char *target)
{
    struct memory_use use = {.read = strlen(target)};
    for (const char *at = strchr(target, '?'); at != nullptr && at[1] != 0; at = strchr(at + 1, '&')) {
        use.beside += VALUE_BYTES;
    }
    return memory_leaves_room(use);
}

bool exchange_leaves_room(const struct exchange *exchange)
{
    const enum MHD_ValueKind kinds = MHD_HEADER_KIND | MHD_COOKIE_KIND | MHD_GET_ARGUMENT_KIND | MHD_FOOTER_KIND;
    const union MHD_ConnectionInfo *head =
        MHD_get_connection_info(exchange->mhd, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
    struct memory_use use = {.read = head == nullptr ? LIMIT_HTTP_HEADER_BYTES : head->header_size};
    (void)MHD_get_connection_values_n(exchange->mhd, kinds, add_value, &use);
    return memory_leaves_room(use);
}
