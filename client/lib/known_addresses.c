/* Remembers the IP addresses of each endpoint (a URL of the service), for use when a DNS lookup is slow or fails. These
 * are the endpoint's known addresses. */
#include "lib/known_addresses.h"

#include <netdb.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    ENTRIES_MAX = CLIENT_ENDPOINTS_MAX,
    KEY_BYTES = 256 + sizeof ":65535", /* fits the longest name in DNS */
    REFRESH_MOST_S = 60,
};

struct entry {
    char key[KEY_BYTES]; /* the endpoint's host and port; "": unused */
    struct known_addresses known;
    bool is_refreshing;
};

/* The known addresses of the whole process. When the table is full, a new entry replaces the oldest. */
static struct {
    pthread_mutex_t mutex;
    struct entry entries[ENTRIES_MAX];
    size_t n_added;
} table = {.mutex = PTHREAD_MUTEX_INITIALIZER};

/* ---- the table ---- */

static void lock_for_fork(void)
{
    (void)pthread_mutex_lock(&table.mutex);
}

static void table_unlock(void)
{
    (void)pthread_mutex_unlock(&table.mutex);
}

/* A forked child doesn't inherit the threads that were refreshing entries, so their flags are cleared. */
static void unlock_in_child(void)
{
    for (size_t i = 0; i < ENTRIES_MAX; i++) {
        table.entries[i].is_refreshing = false;
    }
    table_unlock();
}

static void prepare_for_fork(void)
{
    (void)pthread_atfork(lock_for_fork, table_unlock, unlock_in_child);
}

static void table_lock(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, prepare_for_fork);
    (void)pthread_mutex_lock(&table.mutex);
}

static struct entry *table_find(const char *key)
{
    for (size_t i = 0; i < ENTRIES_MAX; i++) {
        if (strcmp(table.entries[i].key, key) == 0) {
            return &table.entries[i];
        }
    }
    return NULL;
}

static void table_put(const char *key, const char *text)
{
    if (strlen(key) >= KEY_BYTES) {
        return;
    }
    table_lock();
    struct entry *entry = table_find(key);
    if (entry == NULL) {
        entry = &table.entries[table.n_added++ % ENTRIES_MAX];
        *entry = (struct entry){0};
        memcpy(entry->key, key, strlen(key));
    }
    (void)snprintf(entry->known.text, sizeof entry->known.text, "%s", text);
    table_unlock();
}

/* Sets `is_refreshing` of the entry for `key`. Returns whether the entry exists and its flag has changed. */
static bool table_set_refreshing(const char *key, bool is_refreshing)
{
    table_lock();
    struct entry *entry = table_find(key);
    bool changes = entry != NULL && entry->is_refreshing != is_refreshing;
    if (changes) {
        entry->is_refreshing = is_refreshing;
    }
    table_unlock();
    return changes;
}

/* Appends an address to the list, unless it doesn't fit. */
static void add_address(struct known_addresses *known, const char *address, long port)
{
    char separator = ',';
    if (known->text[0] == 0) {
        (void)snprintf(known->text, sizeof known->text, "*:%ld", port);
        separator = ':';
    }
    size_t len = strlen(known->text);
    if (len + strlen(address) + sizeof ",[]" <= sizeof known->text) {
        (void)snprintf(known->text + len, sizeof known->text - len, strchr(address, ':') != NULL ? "%c[%s]" : "%c%s",
                       separator, address);
    }
}

void known_addresses_note(const struct endpoint *endpoint, const char *address, long port)
{
    const char *host = endpoint->address + strspn(endpoint->address, "[");
    size_t len = strlen(address);
    bool is_numeric = strncmp(host, address, len) == 0 && strchr(":]%", host[len]) != NULL;
    if (len > 0 && !is_numeric) {
        struct known_addresses known = {0};
        add_address(&known, address, port);
        table_put(endpoint->address, known.text);
    }
}

bool known_addresses_get(const struct endpoint *endpoint, struct known_addresses *known)
{
    table_lock();
    const struct entry *entry = table_find(endpoint->address);
    if (entry != NULL) {
        *known = entry->known;
    }
    table_unlock();
    return entry != NULL;
}

/* ---- lookups in the background ---- */

/* One background lookup. Its thread owns this struct, and may outlive the client. */
struct refresh {
    CURL *easy;
    char key[KEY_BYTES];
    struct known_addresses found;
};

/* libcurl's callback to open a socket. It records the address and returns no socket, so libcurl offers each address in
 * turn and never connects. The lookup goes through libcurl because only libcurl knows whether it would connect to the
 * endpoint or to a proxy. */
static curl_socket_t collect_address(void *context, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct refresh *refresh = context;
    char host[INET6_ADDRSTRLEN];
    char port[sizeof "65535"];
    (void)purpose;
    if (getnameinfo(&address->addr, address->addrlen, host, sizeof host, port, sizeof port,
                    NI_NUMERICHOST | NI_NUMERICSERV) == 0 &&
        strchr(host, '%') == NULL) { /* CURLOPT_RESOLVE has no syntax for an IPv6 zone */
        add_address(&refresh->found, host, strtol(port, NULL, 10));
    }
    return CURL_SOCKET_BAD;
}

static void refresh_close(struct refresh *refresh)
{
    (void)table_set_refreshing(refresh->key, false);
    curl_easy_cleanup(refresh->easy);
    free(refresh);
}

static void *refresh_run(void *context)
{
    struct refresh *refresh = context;
    (void)curl_easy_perform(refresh->easy);
    if (refresh->found.text[0] != 0) {
        table_put(refresh->key, refresh->found.text);
    }
    refresh_close(refresh);
    return NULL;
}

static bool refresh_init(struct refresh *refresh, const struct endpoint *endpoint)
{
    (void)snprintf(refresh->key, sizeof refresh->key, "%s", endpoint->address);
    CURL *easy = refresh->easy = curl_easy_init();
    return easy != NULL && curl_easy_setopt(easy, CURLOPT_URL, endpoint->url) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_TIMEOUT, (long)REFRESH_MOST_S) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, collect_address) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_OPENSOCKETDATA, refresh) == CURLE_OK &&
           (!endpoint->is_loopback || curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK);
}

void known_addresses_refresh(const struct endpoint *endpoint)
{
    struct refresh *refresh = calloc(1, sizeof *refresh);
    if (refresh == NULL || !table_set_refreshing(endpoint->address, true)) {
        free(refresh);
        return;
    }
    pthread_t thread;
    if (refresh_init(refresh, endpoint) && client_start_thread(&thread, refresh_run, refresh)) {
        (void)pthread_detach(thread);
    } else {
        refresh_close(refresh);
    }
}

/* ---- export to other processes ---- */

json_t *known_addresses_export(void)
{
    json_t *exported = json_object();
    table_lock();
    for (size_t i = 0; i < ENTRIES_MAX && table.entries[i].key[0] != 0; i++) {
        (void)json_object_set_new(exported, table.entries[i].key, json_string(table.entries[i].known.text));
    }
    table_unlock();
    return exported;
}

void known_addresses_import(const struct baton *client, const json_t *exported)
{
    for (size_t i = 0; i < client->n_endpoints; i++) {
        const char *text = json_string_value(json_object_get(exported, client->endpoints[i].address));
        if (text != NULL) {
            table_put(client->endpoints[i].address, text);
        }
    }
}
