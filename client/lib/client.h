/* client: what one `struct baton` is made of, and the turns of its transfers. Private to libbaton. */
#ifndef BATON_LIB_CLIENT_H
#define BATON_LIB_CLIENT_H

#include <curl/curl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "baton.h"
#include "lib/secret.h"

enum {
    CLIENT_ENDPOINTS_MAX = 32,
    CLIENT_URL_MAX = 1024, /* bytes of an endpoint */
    CLIENT_TIMEOUT_MS = 10000,
    CLIENT_WAKE_FDS = 2,
    ADDRESS_SET_MAX = 16,
};

/* IP addresses in text form. Zero-initialised, it is empty. */
struct address_set {
    char addresses[ADDRESS_SET_MAX][INET6_ADDRSTRLEN]; /* oldest first */
    size_t n;
};

struct endpoint {
    char *url;          /* "http://10.0.0.1:7420", no slash at the end */
    char *address;      /* "10.0.0.1:7420", as the service names its leader */
    bool is_loopback;   /* no proxy is asked for it */
    uint64_t failed_ns; /* when it last gave no good answer; 0: never */
    /* Addresses of its host that were tried and haven't responded well since. New connections prefer the others. */
    struct address_set suspects;
    bool was_untrusted; /* its last certificate was rejected */
};

/* Everything here belongs to one thread, but for `stopping`. */
struct baton {
    struct endpoint endpoints[CLIENT_ENDPOINTS_MAX];
    size_t n_endpoints;
    size_t current;           /* the one that is asked first */
    bool ignores_leader;      /* `current` stays with an endpoint for as long as it responds */
    bool has_reached_service; /* some endpoint has decided a call */
    char holder[BATON_NAME_MAX + 1];
    char *token_file;
    struct secret_pipe piped_secret;
    char *ca_file;
    bool is_ca_scoped; /* `ca_file` comes from the program's client file, and is only for that file's endpoints */
    char credentials_hint[512]; /* added to an error that the lack of a token or CA explains; "": none */
    bool is_patient;            /* see client_open_patient */
    uint64_t timeout_ms;
    const char *const *headers; /* borrowed lines for every call, NULL-terminated; NULL: none */
    baton_log *log;
    void *log_context;
    CURLM *multi;                                 /* keeps the connections */
    struct curl_waitfd wake_fds[CLIENT_WAKE_FDS]; /* what else ends a turn (keepalive.c) */
    unsigned n_wake_fds;
    atomic_bool stopping;                /* every wait ends at once (keepalive.c) */
    bool (*is_cancelled)(void *context); /* sets `stopping`; see baton_call_cancel_when */
    void *cancel_context;
    uint64_t is_legacy_until_ns;         /* until then the service is taken to be 0.3.0, which refuses newer fields */
    pid_t process;                       /* a child of fork has the memory, but not the connections */
    struct baton_lock *locks;            /* granted and not released */
    struct deadline_page *deadline_page; /* for the next lock; NULL before the first */
};

/* As baton_open, for a program that outlasts its token file and CA file: they are not looked at, and a call that cannot use them
 * is an outage. */
enum baton_status client_open_patient(const struct baton_options *options, struct baton **client,
                                      struct baton_result *result);

/* SECRET_EMPTY: one of the two files is absent, or the token file is empty. Unless it is SECRET_OK, `result` is BATON_INVALID. */
enum secret_status client_check_files(const struct baton_options *options, struct baton_result *result);

/* Another client with the same options and no locks, for another thread. NULL: no memory. */
struct baton *client_copy(const struct baton *client);

/* Fills `result` and returns BATON_INVALID when this process may not use the client. */
enum baton_status client_check(const struct baton *client, struct baton_result *result);

/* Waits for something to happen with transfers, at most `ms`, and handles it. */
void client_turn(struct baton *client, uint64_t ms);

/* Until CLOCK_BOOTTIME is `until_ns`, or `stopping`; transfers go on. */
void client_sleep_until(struct baton *client, uint64_t until_ns);

/* Starts a thread with all signals blocked, since they belong to the program. */
bool client_start_thread(pthread_t *thread, void *(*run)(void *context), void *context);

void client_say(const struct baton *client, enum baton_level level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Reads the endpoints of a comma-separated list. False: `result` says what is wrong. */
bool endpoints_parse(struct baton *client, const char *list, struct baton_result *result);
void endpoints_close(struct baton *client);

/* Compares scheme, host, port and path, however they are spelled. Names are not resolved. */
bool endpoints_contain(const struct baton *client, const struct endpoint *endpoint);

/* The next call begins at the leader, when it is one of the endpoints and hasn't failed lately. */
void endpoints_follow(struct baton *client, const char *leader);

bool address_set_has(const struct address_set *set, const char *address);
/* A full set drops its oldest address. */
void address_set_add(struct address_set *set, const char *address);
void address_set_remove(struct address_set *set, const char *address);

enum probe { PROBE_UNKNOWN, PROBE_YES, PROBE_NO };

/* Whether the endpoint's port completes a TLS handshake. Nothing is sent over the connection. */
enum probe endpoint_speaks_tls(const struct endpoint *endpoint, uint64_t timeout_ms);

/* Whether the resolver says that the endpoint's host doesn't exist. libcurl doesn't tell that from a temporary failure. */
enum probe endpoint_is_unknown(const struct endpoint *endpoint, uint64_t timeout_ms);

#endif
