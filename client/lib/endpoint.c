/* Endpoints: parses the URLs that the user gave, chooses which endpoint and IP address to try first, and probes
 * endpoints that have failed. */
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/client.h"
#include "lib/curl_options.h"
#include "lib/deadline.h"
#include "lib/result.h"

#define DEFAULT_PORT      "7420"
/* For this long after an endpoint has failed, the client doesn't switch to it even if it is named as the leader. */
#define FORGIVEN_AFTER_NS 30000000000ull

static bool host_is_loopback(const char *host)
{
    bool is_ipv4_loopback = strncmp(host, "127.", 4) == 0 && host[strspn(host, "0123456789.")] == 0;
    return is_ipv4_loopback || strcasecmp(host, "localhost") == 0 || strcmp(host, "[::1]") == 0;
}

/* The parts of a URL such as "http://HOST:PORT/PATH". A part that is absent is NULL. */
struct url_parts {
    char *scheme;
    char *user;
    char *host;
    char *port;
    char *path;
    char *query;
    char *fragment;
};

static void parts_get(CURLU *url, struct url_parts *parts)
{
    *parts = (struct url_parts){0};
    (void)curl_url_get(url, CURLUPART_SCHEME, &parts->scheme, 0);
    (void)curl_url_get(url, CURLUPART_USER, &parts->user, 0);
    (void)curl_url_get(url, CURLUPART_HOST, &parts->host, 0);
    (void)curl_url_get(url, CURLUPART_PORT, &parts->port, CURLU_DEFAULT_PORT);
    (void)curl_url_get(url, CURLUPART_PATH, &parts->path, 0);
    (void)curl_url_get(url, CURLUPART_QUERY, &parts->query, 0);
    (void)curl_url_get(url, CURLUPART_FRAGMENT, &parts->fragment, 0);
}

static void parts_free(struct url_parts *parts)
{
    char *all[] = {parts->scheme, parts->user, parts->host, parts->port, parts->path, parts->query, parts->fragment};
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        curl_free(all[i]);
    }
}

/* Returns why the URL can't be an endpoint, or NULL if it can. */
static const char *parts_complaint(const struct url_parts *parts)
{
    if (parts->scheme == NULL || parts->host == NULL || parts->port == NULL || parts->path == NULL) {
        return "it isn't a URL such as http://10.0.0.1:" DEFAULT_PORT;
    }
    if (strcmp(parts->scheme, "http") != 0 && strcmp(parts->scheme, "https") != 0) {
        return "only http and https are supported";
    }
    if (strtol(parts->port, NULL, 10) == 0 || strpbrk(parts->host, " ;") != NULL || strchr(parts->path, ' ') != NULL) {
        return "it has port 0, a space or a semicolon; separate endpoints with commas";
    }
    if (parts->user != NULL) {
        return "a URL must not contain a secret: put it into a token file";
    }
    return parts->query != NULL || parts->fragment != NULL ? "it must end with its host, port or path" : NULL;
}

static bool endpoint_fill(struct endpoint *endpoint, const struct url_parts *parts)
{
    size_t path_len = strlen(parts->path);
    while (path_len > 0 && parts->path[path_len - 1] == '/') {
        path_len--;
    }
    endpoint->is_loopback = host_is_loopback(parts->host);
    if (asprintf(&endpoint->address, "%s:%s", parts->host, parts->port) < 0) {
        endpoint->address = NULL;
        return false;
    }
    if (asprintf(&endpoint->url, "%s://%s%.*s", parts->scheme, endpoint->address, (int)path_len, parts->path) < 0) {
        endpoint->url = NULL;
        free(endpoint->address);
        return false;
    }
    return true;
}

/* Parses one endpoint. A URL with a scheme has the usual default port, 80 or 443. Without a scheme, the endpoint uses
 * https if there is a CA file and otherwise http, and baton's port by default. */
static bool endpoint_parse(struct endpoint *endpoint, const char *text, bool has_ca, struct baton_result *result)
{
    bool has_scheme = strstr(text, "://") != NULL;
    char whole[CLIENT_URL_MAX + sizeof "https://"];
    (void)snprintf(whole, sizeof whole, "%s%s", has_scheme ? "" : has_ca ? "https://" : "http://", text);
    CURLU *url = curl_url();
    if (url == NULL) {
        (void)result_set(result, BATON_INVALID, "no memory for the endpoints");
        return false;
    }
    struct url_parts parts = {0};
    /* With a scheme prepended, the typos "http:/host" and "http//host" would be parsed as a host named "http". */
    bool is_mistyped =
        !has_scheme && (strstr(text, ":/") != NULL || strncasecmp(text, "http//", strlen("http//")) == 0 ||
                        strncasecmp(text, "https//", strlen("https//")) == 0);
    if (!is_mistyped && curl_url_set(url, CURLUPART_URL, whole, CURLU_NON_SUPPORT_SCHEME) == CURLUE_OK) {
        char *port = NULL;
        if (!has_scheme && curl_url_get(url, CURLUPART_PORT, &port, 0) == CURLUE_NO_PORT) {
            (void)curl_url_set(url, CURLUPART_PORT, DEFAULT_PORT, 0);
        }
        curl_free(port);
        parts_get(url, &parts);
    }
    const char *complaint = parts_complaint(&parts);
    if (complaint == NULL && !endpoint_fill(endpoint, &parts)) {
        complaint = "no memory for it";
    }
    /* The URL's userinfo may contain a password, and error messages are likely to be logged, so they leave it out. */
    const char *shown = strrchr(text, '@') != NULL ? strrchr(text, '@') + 1 : text;
    if (complaint != NULL) {
        (void)result_set(result, BATON_INVALID, "endpoint \"%.200s\": %s", shown, complaint);
    }
    parts_free(&parts);
    curl_url_cleanup(url);
    return complaint == NULL;
}

bool endpoints_parse(struct baton *client, const char *list, bool has_ca, struct baton_result *result)
{
    static const char blanks[] = " \t\r\n";
    for (const char *next = list;; next++) {
        next += strspn(next, blanks);
        size_t len = strcspn(next, ",");
        char text[CLIENT_URL_MAX + 1];
        if (client->n_endpoints == CLIENT_ENDPOINTS_MAX || len >= sizeof text) {
            (void)result_set(result, BATON_INVALID, "endpoints: at most %d, each of at most %d bytes",
                             CLIENT_ENDPOINTS_MAX, CLIENT_URL_MAX);
            return false;
        }
        memcpy(text, next, len);
        while (len > 0 && strchr(blanks, text[len - 1]) != NULL) {
            len--;
        }
        text[len] = 0;
        if (!endpoint_parse(&client->endpoints[client->n_endpoints], text, has_ca, result)) {
            return false;
        }
        client->n_endpoints++;
        next += strcspn(next, ",");
        if (*next == 0) {
            return true;
        }
    }
}

void endpoints_close(struct baton *client)
{
    for (size_t i = 0; i < client->n_endpoints; i++) {
        free(client->endpoints[i].url);
        free(client->endpoints[i].address);
    }
    client->n_endpoints = 0;
}

bool endpoints_contain(const struct baton *client, const struct endpoint *endpoint)
{
    size_t path_at = strcspn(endpoint->url, ":") + strlen("://") + strlen(endpoint->address);
    for (size_t i = 0; i < client->n_endpoints; i++) {
        const char *url = client->endpoints[i].url;
        if (strncasecmp(url, endpoint->url, path_at) == 0 && strcmp(url + path_at, endpoint->url + path_at) == 0) {
            return true;
        }
    }
    return false;
}

void endpoints_follow(struct baton *client, const char *leader)
{
    for (size_t i = 0; !client->ignores_leader && i < client->n_endpoints; i++) {
        const struct endpoint *endpoint = &client->endpoints[i];
        if (strcasecmp(endpoint->address, leader) == 0 &&
            (endpoint->failed_ns == 0 || deadline_now_ns() - endpoint->failed_ns > FORGIVEN_AFTER_NS)) {
            client->current = i;
            return;
        }
    }
}

/* ---- suspect addresses ---- */

/* Returns the index of `address`, or `set->n` if it is not in the set. */
static size_t address_set_find(const struct address_set *set, const char *address)
{
    size_t i = 0;
    while (i < set->n && strcmp(set->addresses[i], address) != 0) {
        i++;
    }
    return i;
}

static void address_set_remove_at(struct address_set *set, size_t i)
{
    set->n--;
    memmove(set->addresses + i, set->addresses + i + 1, (set->n - i) * sizeof set->addresses[0]);
}

bool address_set_has(const struct address_set *set, const char *address)
{
    return address_set_find(set, address) < set->n;
}

void address_set_add(struct address_set *set, const char *address)
{
    if (address_set_has(set, address)) {
        return;
    }
    if (set->n == ADDRESS_SET_MAX) {
        address_set_remove_at(set, 0);
    }
    (void)snprintf(set->addresses[set->n++], sizeof set->addresses[0], "%s", address);
}

void address_set_remove(struct address_set *set, const char *address)
{
    size_t i = address_set_find(set, address);
    if (i < set->n) {
        address_set_remove_at(set, i);
    }
}

/* ---- probes ---- */

enum probe endpoint_speaks_tls(const struct endpoint *endpoint, uint64_t timeout_ms)
{
    char url[CLIENT_URL_MAX + sizeof "https://:65535"];
    (void)snprintf(url, sizeof url, "https://%s", endpoint->address);
    CURL *easy = curl_easy_init();
    if (easy == NULL) {
        return PROBE_UNKNOWN;
    }
    (void)curl_easy_setopt(easy, CURLOPT_URL, url);
    (void)curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L);
    (void)curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L);
    /* Without these two options, libcurl with GnuTLS would parse the system's CA store although nothing is verified,
     * and the timeout does not interrupt that. */
    (void)curl_easy_setopt(easy, CURLOPT_CAINFO, (char *)NULL);
    (void)curl_easy_setopt(easy, CURLOPT_CAPATH, (char *)NULL);
    (void)curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
    (void)curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)timeout_ms);
    if (endpoint->is_loopback) {
        (void)curl_easy_setopt(easy, CURLOPT_PROXY, "");
    }
    CURLcode end = curl_easy_perform(easy);
    curl_easy_cleanup(easy);
    return end == CURLE_OK ? PROBE_YES : end == CURLE_OPERATION_TIMEDOUT ? PROBE_UNKNOWN : PROBE_NO;
}

/* One DNS lookup. getaddrinfo has no timeout, so it runs on its own thread, which owns this struct and may outlive the
 * probe. */
struct lookup {
    int reply; /* the socket on which the thread sends its result, an `enum probe` in one byte */
    char host[CLIENT_URL_MAX];
};

static void *lookup_run(void *context)
{
    struct lookup *lookup = context;
    struct addrinfo *addresses = NULL;
    int error = getaddrinfo(lookup->host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &addresses);
    if (error == 0) {
        freeaddrinfo(addresses);
    }
    unsigned char probe = error == EAI_NONAME ? PROBE_YES : PROBE_NO;
#ifdef EAI_NODATA
    probe = error == EAI_NODATA ? PROBE_YES : probe;
#endif
    (void)send(lookup->reply, &probe, 1, MSG_NOSIGNAL);
    (void)close(lookup->reply);
    free(lookup);
    return NULL;
}

/* Starts the lookup's thread. If this returns true, the thread closes `reply`; otherwise the caller must. */
static bool lookup_start(const struct endpoint *endpoint, int reply)
{
    struct lookup *lookup = malloc(sizeof *lookup);
    if (lookup == NULL) {
        return false;
    }
    lookup->reply = reply;
    (void)snprintf(lookup->host, sizeof lookup->host, "%.*s", (int)strcspn(endpoint->address, ":"), endpoint->address);
    pthread_t thread;
    if (!client_start_thread(&thread, lookup_run, lookup)) {
        free(lookup);
        return false;
    }
    (void)pthread_detach(thread);
    return true;
}

enum probe endpoint_is_unknown(const struct endpoint *endpoint, uint64_t timeout_ms)
{
    int ends[2];
    unsigned char probe = PROBE_UNKNOWN;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return PROBE_UNKNOWN;
    }
    if (!lookup_start(endpoint, ends[1])) {
        (void)close(ends[1]);
    } else if (poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, (int)timeout_ms) == 1) {
        (void)recv(ends[0], &probe, 1, 0);
    }
    (void)close(ends[0]);
    return (enum probe)probe;
}
