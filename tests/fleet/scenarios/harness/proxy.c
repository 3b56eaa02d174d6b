/* A proxy between the `baton` processes and the nodes. It records their requests, and can refuse or delay chosen
 * ones. */
#include "harness.h"
#include "service/service.h"

enum { HELD_MAX = 4096 };

static struct {
    struct buffer log;
    const char *refused_part;
    unsigned status;
    const char *body;
    const char *held_part;
    struct {
        void *service;
        struct exchange *exchange;
    } held[HELD_MAX];
    int held_count;
} proxy;

static void request_log(const struct exchange *exchange)
{
    size_t count;
    const struct http_pair *query = exchange_query(exchange, &count);
    buffer_printf(&proxy.log, "%.*s %.*s", SLICE_PRINT(exchange_method(exchange)),
                  SLICE_PRINT(exchange_path(exchange)));
    for (size_t i = 0; i < count; i++) {
        buffer_printf(&proxy.log, "%c%.*s=", i == 0 ? '?' : '&', SLICE_PRINT(query[i].name));
        buffer_append_slice(&proxy.log, query[i].value);
    }
    buffer_printf(&proxy.log, " %.*s\n", SLICE_PRINT(exchange_body(exchange)));
}

static bool log_contains(size_t from, const char *part)
{
    return part != nullptr && memmem(proxy.log.base + from, proxy.log.len - from, part, strlen(part)) != nullptr;
}

void proxy_receive(void *service, struct exchange *exchange)
{
    size_t line = proxy.log.len;
    if (slice_is_present(exchange_header(exchange, DIRECT_HEADER, nullptr))) {
        service_request(service, exchange);
        return;
    }
    request_log(exchange);
    if (log_contains(line, proxy.refused_part)) {
        exchange_answer(exchange, proxy.status, nullptr, 0, slice_of(proxy.body));
    } else if (log_contains(line, proxy.held_part)) {
        CHECK(proxy.held_count < HELD_MAX);
        proxy.held[proxy.held_count].service = service;
        proxy.held[proxy.held_count++].exchange = exchange;
    } else {
        service_request(service, exchange);
    }
}

const char *proxy_log(void)
{
    return text_of(&proxy.log);
}

void proxy_clear_log(void)
{
    buffer_clear(&proxy.log);
}

void proxy_refuse(const char *part, unsigned status, const char *body)
{
    proxy.refused_part = part;
    proxy.status = status;
    proxy.body = with_double_quotes(body);
}

void proxy_hold(const char *part)
{
    proxy.held_part = part;
}

void proxy_pass(void)
{
    proxy.refused_part = nullptr;
    proxy.held_part = nullptr;
    for (int i = 0; i < proxy.held_count; i++) {
        service_request(proxy.held[i].service, proxy.held[i].exchange);
    }
    proxy.held_count = 0;
}
