/* One HTTP request to one endpoint, with libcurl. The server is not trusted: everything that is stored from its
 * response has a size limit. */
#include "lib/exchange.h"

#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <sys/socket.h>

#include "lib/curl_options.h"
#include "lib/deadline.h"
#include "lib/known_addresses.h"
#include "lib/secret.h"
#include "lib/trust.h"

enum {
    RETRY_DNS_CACHE_S = 5,    /* the maximum age of cached DNS results in a retry, since the node may have moved */
    RETRY_AFTER_MOST_S = 600, /* caps Retry-After, so that a proxy's mistake can't stop an agent for days */
};

/* If `line` is the header `name`, returns its value, and otherwise NULL. `name` includes the colon. */
static const char *header_value(const char *line, const char *name)
{
    size_t len = strlen(name);
    return strncasecmp(line, name, len) == 0 ? line + len + strspn(line + len, " \t") : NULL;
}

/* Handles the end of a response's headers. After a 5xx the connection is not reused, because behind a load balancer a
 * new connection can reach another node. */
static void take_status(struct exchange *exchange)
{
    long status = 0;
    char *address = NULL;
    long port = 0;
    curl_off_t after_s = 0;
    (void)curl_easy_getinfo(exchange->easy, CURLINFO_RESPONSE_CODE, &status);
    (void)curl_easy_getinfo(exchange->easy, CURLINFO_PRIMARY_IP, &address);
    (void)curl_easy_getinfo(exchange->easy, CURLINFO_PRIMARY_PORT, &port);
    (void)curl_easy_getinfo(exchange->easy, CURLINFO_RETRY_AFTER, &after_s); /* libcurl converts a date to seconds */
    exchange->retry_after_ms = after_s > 0 ? (uint64_t)MIN(after_s, RETRY_AFTER_MOST_S) * 1000 : 0;
    exchange->http_status = status >= 200 ? (int)status : 0;
    if (status == 100) {
        exchange->was_continued = exchange->continue_ms != 0;
    } else if (status >= 500) {
        (void)curl_easy_setopt(exchange->easy, CURLOPT_FORBID_REUSE, 1L);
    } else if (status >= 200 && address != NULL) {
        address_set_remove(&exchange->endpoint->suspects, address);
        known_addresses_note(exchange->endpoint, address, port);
    }
}

static void take_header(struct exchange *exchange, const char *line)
{
    const char *leader = header_value(line, "Baton-Leader:");
    const char *type = header_value(line, "Content-Type:");
    if (leader != NULL) {
        (void)snprintf(exchange->leader, sizeof exchange->leader, "%.*s", (int)strcspn(leader, " \t"), leader);
    } else if (type != NULL) {
        exchange->has_other_type = strcasestr(type, "json") == NULL;
    } else if (line[0] == 0) {
        take_status(exchange);
    }
}

static size_t on_head(char *bytes, size_t size, size_t n, void *context)
{
    struct exchange *exchange = context;
    char line[CLIENT_URL_MAX];
    size_t len = size * n;
    (void)snprintf(line, sizeof line, "%.*s", (int)(len < sizeof line ? len : sizeof line - 1), bytes);
    line[strcspn(line, "\r\n")] = 0;
    take_header(exchange, line);
    exchange->heard_ns = deadline_now_ns();
    exchange->head_len += len;
    return exchange->head_len <= EXCHANGE_HEAD_MAX ? len : 0; /* a server could send 1xx responses forever */
}

static size_t on_body(char *bytes, size_t size, size_t n, void *context)
{
    struct exchange *exchange = context;
    size_t len = size * n;
    long status = 0;
    exchange->heard_ns = deadline_now_ns();
    (void)curl_easy_getinfo(exchange->easy, CURLINFO_RESPONSE_CODE, &status);
    if (exchange->take != NULL && status / 100 == 2) {
        exchange->was_stopped = !exchange->take(exchange->context, bytes, len);
        exchange->heard_ns = deadline_now_ns(); /* time spent in `take` doesn't count as the server's silence */
        return exchange->was_stopped ? 0 : len;
    }
    if (len > EXCHANGE_BODY_MAX - exchange->len) {
        return 0;
    }
    char *grown = realloc(exchange->bytes, exchange->len + len + 1);
    if (grown == NULL) {
        return 0;
    }
    memcpy(grown + exchange->len, bytes, len);
    exchange->bytes = grown;
    exchange->len += len;
    grown[exchange->len] = 0;
    return len;
}

/* libcurl's callback to open a socket, which skips suspect addresses. libcurl always begins with the first address of a
 * name, and stays with any that accepts the connection, which a frozen node still does. If this callback returns no
 * socket, libcurl goes on to the next address. Each address that is tried is a suspect until it responds with a status
 * below 500. */
static curl_socket_t on_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct exchange *exchange = context;
    struct address_set *suspects = &exchange->endpoint->suspects;
    char text[INET6_ADDRSTRLEN];
    (void)purpose;
    exchange->lookup_until_ns = 0;
    if (getnameinfo(&address->addr, address->addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST) == 0) {
        text[strcspn(text, "%")] = 0; /* drop the IPv6 zone, which libcurl omits when it reports an address */
        if (exchange->avoids_suspects && address_set_has(suspects, text)) {
            exchange->has_skipped = true;
            return CURL_SOCKET_BAD;
        }
        address_set_add(suspects, text);
    }
    /* SOCK_CLOEXEC: a job that the caller starts must not inherit the connection, or the service would think that the
     * client is still alive. */
    return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

/* libcurl calls this when it has a connection, new or reused, and is about to send the request. */
// NOLINTNEXTLINE(readability-non-const-parameter,bugprone-easily-swappable-parameters): libcurl's signature
static int on_sending(void *context, char *address, char *local_address, int port, int local_port)
{
    struct exchange *exchange = context;
    (void)local_address;
    (void)port;
    (void)local_port;
    exchange->may_have_arrived = true;
    address_set_add(&exchange->endpoint->suspects, address);
    return CURL_PREREQFUNC_OK;
}

static bool add_header(struct exchange *exchange, const char *line)
{
    struct curl_slist *list = curl_slist_append(exchange->list, line);
    exchange->list = list != NULL ? list : exchange->list;
    return list != NULL;
}

/* Adds the Authorization header. The token file is read for each request, because API tokens are rotated while programs
 * run. */
static bool add_secret(struct baton *client, struct exchange *exchange)
{
    char line[sizeof "Authorization: Bearer " + SECRET_BYTES_MAX] = "Authorization: Bearer ";
    bool added = secret_take(client->token_file, &client->piped_secret, line + strlen(line), exchange->why,
                             sizeof exchange->why) == SECRET_OK &&
                 add_header(exchange, line);
    explicit_bzero(line, sizeof line);
    return added;
}

static bool add_headers(struct baton *client, struct exchange *exchange)
{
    char key[sizeof "Idempotency-Key: " + BATON_NAME_MAX];
    (void)snprintf(key, sizeof key, "Idempotency-Key: %s",
                   exchange->idempotency_key != NULL ? exchange->idempotency_key : "");
    bool added = add_header(exchange, "Accept: application/json, */*") &&
                 add_header(exchange, exchange->continue_ms != 0 ? "Expect: 100-continue" : "Expect:") &&
                 (exchange->body == NULL || add_header(exchange, "Content-Type: application/json")) &&
                 (exchange->idempotency_key == NULL || add_header(exchange, key)) &&
                 (client->token_file == NULL || add_secret(client, exchange));
    for (const char *const *line = exchange->headers; added && line != NULL && *line != NULL; line++) {
        added = add_header(exchange, *line);
    }
    return added;
}

static void set_what_is_sent(struct exchange *exchange)
{
    const struct endpoint *endpoint = exchange->endpoint;
    CURL *easy = exchange->easy;
    char *url = NULL;
    if (asprintf(&url, "%s%s", endpoint->url, exchange->path) >= 0) {
        /* libcurl copies the URL. If `asprintf` failed, there is no URL and the transfer fails at once. */
        (void)curl_easy_setopt(easy, CURLOPT_URL, url);
        free(url);
    }
    (void)curl_easy_setopt(easy, CURLOPT_PATH_AS_IS, 1L);
    if (exchange->body != NULL || strcmp(exchange->method, "POST") == 0) {
        const char *body = exchange->body != NULL ? exchange->body : "";
        (void)curl_easy_setopt(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)strlen(body));
        (void)curl_easy_setopt(easy, CURLOPT_COPYPOSTFIELDS, body);
    }
    (void)curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, exchange->method);
    (void)curl_easy_setopt(easy, CURLOPT_HTTPHEADER, exchange->list);
    (void)curl_easy_setopt(easy, CURLOPT_USERAGENT, "libbaton/" BATON_VERSION);
    (void)curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    if (endpoint->is_loopback) { /* other hosts use the environment's proxy settings, as in any program */
        (void)curl_easy_setopt(easy, CURLOPT_PROXY, "");
    }
}

static void set_bounds(struct exchange *exchange)
{
    CURL *easy = exchange->easy;
    (void)curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L); /* don't wait for a DNS lookup beyond the timeout */
    (void)curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)exchange->connect_ms);
    (void)curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)exchange->total_ms);
    /* An acquire can wait silently for an hour. TCP keep-alive notices a dead machine within about a minute. */
    (void)curl_easy_setopt(easy, CURLOPT_TCP_KEEPALIVE, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_TCP_KEEPIDLE, 15L);
    (void)curl_easy_setopt(easy, CURLOPT_TCP_KEEPINTVL, 5L);
    (void)curl_easy_setopt(easy, CURLOPT_EXPECT_100_TIMEOUT_MS, (long)exchange->continue_ms);
    (void)curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, exchange->closes_connection ? 1L : 0L);
    if (exchange->needs_new_connection) {
        (void)curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L);
        (void)curl_easy_setopt(easy, CURLOPT_DNS_CACHE_TIMEOUT, (long)RETRY_DNS_CACHE_S);
    }
}

static void set_callbacks(struct exchange *exchange)
{
    CURL *easy = exchange->easy;
    exchange->reports_sending = curl_easy_setopt(easy, CURLOPT_PREREQFUNCTION, on_sending) == CURLE_OK &&
                                curl_easy_setopt(easy, CURLOPT_PREREQDATA, exchange) == CURLE_OK;
    (void)curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, exchange->detail);
    /* Collect the certificates only after a rejection, so that the next error message can name the issuer. It is off
     * otherwise, because libcurl then fails the handshake over any certificate that it can't print. */
    (void)curl_easy_setopt(easy, CURLOPT_CERTINFO, exchange->endpoint->was_untrusted ? 1L : 0L);
    (void)curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, exchange);
    (void)curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, on_socket);
    (void)curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_head);
    (void)curl_easy_setopt(easy, CURLOPT_HEADERDATA, exchange);
    (void)curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
    (void)curl_easy_setopt(easy, CURLOPT_WRITEDATA, exchange);
    (void)curl_easy_setopt(easy, CURLOPT_PRIVATE, &exchange->end);
}

/* Returns how long the DNS lookup may take. 0 means no limit, because the host is an IP address, or because there is
 * neither another endpoint nor a known address to fall back on. */
static uint64_t lookup_limit_ms(const struct exchange *exchange)
{
    const char *host = exchange->endpoint->address;
    bool is_numeric = host[0] == '[' || host[strspn(host, "0123456789.")] == ':';
    if ((!exchange->may_defer || is_numeric) &&
        !known_addresses_get(exchange->endpoint, &(struct known_addresses){0})) {
        return 0;
    }
    return exchange->lookup_ms != 0 ? exchange->lookup_ms : EXCHANGE_LOOKUP_MS;
}

bool exchange_begin(struct baton *client, size_t i, struct exchange *exchange)
{
    exchange->end = CURLE_FAILED_INIT;
    exchange->began_ns = deadline_now_ns();
    exchange->endpoint = &client->endpoints[i];
    exchange->avoids_suspects = true;
    exchange->easy = curl_easy_init();
    if (exchange->easy == NULL || !add_headers(client, exchange)) {
        if (exchange->why[0] == 0) {
            (void)snprintf(exchange->why, sizeof exchange->why, "no memory");
        }
        return false;
    }
    trust_system(exchange->easy);
    if (client->ca_file != NULL && !trust_only(exchange->easy, client->ca_file)) {
        (void)snprintf(exchange->why, sizeof exchange->why, "this libcurl can't use a CA file");
        return false;
    }
    set_what_is_sent(exchange);
    set_bounds(exchange);
    set_callbacks(exchange);
    if (curl_multi_add_handle(client->multi, exchange->easy) != CURLM_OK) {
        (void)snprintf(exchange->why, sizeof exchange->why, "no memory");
        return false;
    }
    uint64_t lookup_ms = lookup_limit_ms(exchange);
    exchange->lookup_until_ns = lookup_ms != 0 ? exchange->began_ns + lookup_ms * NS_PER_MS : 0;
    exchange->end = EXCHANGE_RUNS;
    return true;
}

/* Returns the time at which a stream has been silent for too long. libcurl's low-speed limit can't detect that, because
 * keep-alive comments average less than its minimum of one byte a second. */
static uint64_t silence_limit_ns(const struct exchange *exchange)
{
    return (exchange->heard_ns != 0 ? exchange->heard_ns : exchange->began_ns) + NS_PER_MS * 1000 * EXCHANGE_SILENCE_S;
}

/* Whether the request may have been sent. Before 7.80, libcurl doesn't call `on_sending`, but it sets the pre-transfer
 * time at that moment. From 8.21 on, it also sets that time after a failed connection, so the time is used only where
 * the callback is unavailable. */
static bool was_sent(const struct exchange *exchange)
{
    curl_off_t ready_us = 0;
    if (!exchange->reports_sending) {
        (void)curl_easy_getinfo(exchange->easy, CURLINFO_PRETRANSFER_TIME_T, &ready_us);
    }
    return exchange->may_have_arrived || ready_us > 0;
}

uint64_t exchange_due_ns(const struct exchange *exchange)
{
    bool is_looking_up = exchange->end == EXCHANGE_RUNS && exchange->lookup_until_ns != 0 && !was_sent(exchange);
    return is_looking_up ? exchange->lookup_until_ns : UINT64_MAX;
}

/* Restarts the transfer with the endpoint's known addresses in place of a DNS lookup. Returns false if there are none,
 * or on an error. The addresses go into a private DNS cache and the connection is not reused, so the next exchange
 * looks the name up again. */
static bool use_known_addresses(struct baton *client, struct exchange *exchange)
{
    struct known_addresses known;
    if (!known_addresses_get(exchange->endpoint, &known)) {
        return false;
    }
    exchange->own_names = curl_share_init();
    exchange->resolved = curl_slist_append(NULL, known.text);
    exchange->detail[0] = 0;
    return exchange->own_names != NULL && exchange->resolved != NULL &&
           curl_share_setopt(exchange->own_names, CURLSHOPT_SHARE, CURL_LOCK_DATA_DNS) == CURLSHE_OK &&
           curl_multi_remove_handle(client->multi, exchange->easy) == CURLM_OK &&
           curl_easy_setopt(exchange->easy, CURLOPT_SHARE, exchange->own_names) == CURLE_OK &&
           curl_easy_setopt(exchange->easy, CURLOPT_FORBID_REUSE, 1L) == CURLE_OK &&
           curl_easy_setopt(exchange->easy, CURLOPT_RESOLVE, exchange->resolved) == CURLE_OK &&
           curl_multi_add_handle(client->multi, exchange->easy) == CURLM_OK;
}

static void tend_lookup(struct baton *client, struct exchange *exchange)
{
    bool is_slow = deadline_now_ns() >= exchange_due_ns(exchange);
    bool has_failed = exchange->end == CURLE_COULDNT_RESOLVE_HOST || exchange->end == CURLE_COULDNT_RESOLVE_PROXY;
    if (exchange->lookup_until_ns == 0 || !(is_slow || has_failed)) {
        return;
    }
    exchange->lookup_until_ns = 0;
    exchange->has_failed_lookup = true;
    if (is_slow) {
        known_addresses_refresh(exchange->endpoint);
    }
    bool goes_on = !exchange->may_defer && use_known_addresses(client, exchange);
    exchange->end = goes_on ? EXCHANGE_RUNS : CURLE_COULDNT_RESOLVE_HOST;
}

bool exchange_poll(struct baton *client, struct exchange *exchange)
{
    if (exchange->end == EXCHANGE_RUNS && exchange->total_ms == 0 && deadline_now_ns() >= silence_limit_ns(exchange)) {
        exchange->end = CURLE_OPERATION_TIMEDOUT;
    }
    tend_lookup(client, exchange);
    if (exchange->end == CURLE_COULDNT_CONNECT && exchange->has_skipped) {
        exchange->endpoint->suspects = (struct address_set){0};
        exchange->avoids_suspects = false;
        exchange->has_skipped = false;
        if (curl_multi_remove_handle(client->multi, exchange->easy) == CURLM_OK &&
            curl_multi_add_handle(client->multi, exchange->easy) == CURLM_OK) {
            exchange->end = EXCHANGE_RUNS;
        }
    }
    return exchange->end == EXCHANGE_RUNS;
}

static void explain(const struct baton *client, struct exchange *exchange)
{
    const struct trust_failure failure = {
        .easy = exchange->easy, .code = exchange->end, .detail = exchange->detail, .ca_file = client->ca_file};
    if (trust_explain(&failure, exchange->why, sizeof exchange->why)) {
        return;
    }
    const char *why = curl_easy_strerror(exchange->end);
    long system_error = 0;
    (void)curl_easy_getinfo(exchange->easy, CURLINFO_OS_ERRNO, &system_error);
    if (exchange->end == EXCHANGE_RUNS && atomic_load(&client->stopping)) {
        why = "the request was aborted";
    } else if (exchange->end == EXCHANGE_RUNS || exchange->end == CURLE_OPERATION_TIMEDOUT) {
        why = exchange->may_have_arrived ? "no response in time" : "no connection in time";
    } else if (exchange->end == CURLE_WRITE_ERROR) {
        why = "the response is too large";
    } else if (exchange->end == CURLE_COULDNT_RESOLVE_HOST) {
        why = "the lookup of the host name failed";
    } else if (exchange->end == CURLE_COULDNT_CONNECT && system_error != 0) {
        why = strerror((int)system_error);
    }
    (void)snprintf(exchange->why, sizeof exchange->why, "%s", why);
}

void exchange_end(struct baton *client, struct exchange *exchange)
{
    if (exchange->easy == NULL) {
        return;
    }
    long status = 0;
    (void)curl_easy_getinfo(exchange->easy, CURLINFO_RESPONSE_CODE, &status);
    exchange->http_status = status >= 200 ? (int)status : 0; /* a 1xx status counts as no response */
    exchange->may_have_arrived = was_sent(exchange);
    if (!exchange->may_have_arrived && (exchange->end == CURLE_SEND_ERROR || exchange->end == CURLE_RECV_ERROR)) {
        /* The connection broke while TLS was being set up. Newer versions of libcurl with GnuTLS report that as a
         * plain socket error. */
        exchange->end = CURLE_SSL_CONNECT_ERROR;
    }
    exchange->endpoint->was_untrusted =
        exchange->end == CURLE_PEER_FAILED_VERIFICATION || exchange->end == CURLE_SSL_CACERT_BADFILE;
    if (exchange->end != CURLE_OK && exchange->why[0] == 0) {
        explain(client, exchange);
    }
    (void)curl_multi_remove_handle(client->multi, exchange->easy);
    curl_easy_cleanup(exchange->easy);
    curl_slist_free_all(exchange->list);
    (void)curl_share_cleanup(exchange->own_names);
    curl_slist_free_all(exchange->resolved);
    exchange->easy = NULL;
    exchange->list = NULL;
    exchange->own_names = NULL;
    exchange->resolved = NULL;
}

/* Returns how long after its start exchange_run gives the exchange up. This backs up libcurl's own timeout, which
 * doesn't advance while the machine is suspended. */
static uint64_t limit_ms(const struct exchange *exchange)
{
    if (exchange->heard_ns == 0 && exchange->head_ms != 0) {
        return exchange->head_ms;
    }
    return exchange->total_ms != 0 ? exchange->total_ms + 1000
                                   : (silence_limit_ns(exchange) - exchange->began_ns) / NS_PER_MS;
}

void exchange_run(struct baton *client, size_t i, struct exchange *exchange)
{
    (void)exchange_begin(client, i, exchange);
    while (exchange_poll(client, exchange) && !atomic_load(&client->stopping) &&
           (exchange->yields_to == NULL || exchange->yields_to->end == EXCHANGE_RUNS)) {
        uint64_t spent_ms = (deadline_now_ns() - exchange->began_ns) / 1000000u;
        if (spent_ms >= limit_ms(exchange)) {
            break;
        }
        uint64_t due_in_ms = deadline_left_ms(exchange_due_ns(exchange), deadline_now_ns()) + 1;
        client_turn(client, MIN(limit_ms(exchange) - spent_ms, due_in_ms));
    }
    exchange_end(client, exchange);
}

void exchange_close(struct exchange *exchange)
{
    free(exchange->bytes);
    exchange->bytes = NULL;
}
