/* client: the contents of `struct baton`, its endpoints, and the polling of its transfers. Private to libbaton.
 *
 * call.h defines endpoints, calls and attempts. An attempt is also called an exchange. */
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
    CLIENT_URL_MAX = 1024, /* the maximum length of an endpoint's URL, in bytes */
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
    char *address;      /* "10.0.0.1:7420", the form in which the service names its leader */
    bool is_loopback;   /* requests to it bypass any proxy */
    uint64_t failed_ns; /* when an attempt at it last failed; 0: never, or it has responded since */
    /* The IP addresses of its host that were tried and have not sent a response below status 500 since. New connections
     * prefer the other addresses. */
    struct address_set suspects;
    bool was_untrusted; /* its certificate was rejected in the last exchange */
};

/* Only one thread at a time may use a client. The exception is `stopping`, which other threads may set. */
struct baton {
    struct endpoint endpoints[CLIENT_ENDPOINTS_MAX];
    size_t n_endpoints;
    size_t current;           /* the index of the endpoint that the next call tries first */
    bool ignores_leader;      /* don't move `current` to the leader; it stays while its endpoint responds */
    bool has_reached_service; /* a response has decided a call, or baton_call_trust_endpoints was called */
    char holder[BATON_NAME_MAX + 1];
    char *token_file;
    struct secret_pipe piped_secret;
    char *ca_file;
    /* `ca_file` comes from baton's client file (base/client_file.h), and applies only to that file's endpoints. */
    bool is_ca_scoped;
    char credentials_hint[512]; /* appended to an error that a missing API token or CA file explains; "": none */
    bool is_patient;            /* see client_open_patient */
    uint64_t timeout_ms;
    const char *const *headers; /* extra header lines for baton_call, borrowed and NULL-terminated; or NULL */
    baton_log *log;
    void *log_context;
    CURLM *multi;                                 /* runs the transfers, and caches their connections */
    struct curl_waitfd wake_fds[CLIENT_WAKE_FDS]; /* other descriptors that end the wait in client_turn */
    unsigned n_wake_fds;
    atomic_bool stopping;                /* once set, every call and wait ends at once */
    bool (*is_cancelled)(void *context); /* sets `stopping`; see baton_call_cancel_when */
    void *cancel_context;
    pid_t process;                       /* the pid that opened the client; a forked child must not use it */
    struct baton_lock *locks;            /* the list of locks that are granted and not yet freed */
    struct deadline_page *deadline_page; /* shared memory for the next lock's deadline; NULL before the first lock */
};

/* Like baton_open, for a long-running program whose token file or CA file may be missing for a while. The files are not
 * checked here, and a call that can't use them returns BATON_UNAVAILABLE, as in an outage. */
enum baton_status client_open_patient(const struct baton_options *options, struct baton **client,
                                      struct baton_result *result);

/* Checks that the token file and the CA file are readable, and that the API token is well-formed. Returns SECRET_EMPTY
 * if one of the files doesn't exist, or the token file is empty. Unless it returns SECRET_OK, `result` is set to
 * BATON_INVALID with the reason. */
enum secret_status client_check_files(const struct baton_options *options, struct baton_result *result);

/* Returns a new client with the same options and no locks, for use on another thread. Returns NULL if out of memory. */
struct baton *client_copy(const struct baton *client);

/* Returns BATON_OK, except in a forked child of the process that opened the client. There it fills `result` and returns
 * BATON_INVALID. */
enum baton_status client_check(const struct baton *client, struct baton_result *result);

/* Waits up to `ms`, but at most a second, for activity on the client's transfers or `wake_fds`. Then lets libcurl
 * advance the transfers, and records the result of each that has ended. */
void client_turn(struct baton *client, uint64_t ms);

/* Sleeps until `until_ns` on CLOCK_BOOTTIME, or until `stopping` is set. Transfers continue meanwhile. */
void client_sleep_until(struct baton *client, uint64_t until_ns);

/* Starts a thread with all signals blocked, so that signals go to the program's own threads. */
bool client_start_thread(pthread_t *thread, void *(*run)(void *context), void *context);

void client_say(const struct baton *client, enum baton_level level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Parses a comma-separated list into the client's endpoints. With `has_ca`, an entry without a scheme uses https. If it
 * returns false, `result` says what is wrong. */
bool endpoints_parse(struct baton *client, const char *list, bool has_ca, struct baton_result *result);
void endpoints_close(struct baton *client);

/* Whether the client has an endpoint with the same scheme, host, port and path as `endpoint`. The case of the host name
 * doesn't matter, and names are not resolved. */
bool endpoints_contain(const struct baton *client, const struct endpoint *endpoint);

/* Makes the next call begin at `leader` ("HOST:PORT"), if that is one of the endpoints and hasn't failed recently. Does
 * nothing with `ignores_leader`. */
void endpoints_follow(struct baton *client, const char *leader);

bool address_set_has(const struct address_set *set, const char *address);
/* Adds the address unless it is present. A full set drops its oldest address. */
void address_set_add(struct address_set *set, const char *address);
void address_set_remove(struct address_set *set, const char *address);

enum probe { PROBE_UNKNOWN, PROBE_YES, PROBE_NO };

/* Probes whether the endpoint's port completes a TLS handshake. No request is sent over the connection. */
enum probe endpoint_speaks_tls(const struct endpoint *endpoint, uint64_t timeout_ms);

/* Probes whether the resolver says that the endpoint's host name doesn't exist. libcurl's error doesn't distinguish
 * that from a temporary DNS failure. */
enum probe endpoint_is_unknown(const struct endpoint *endpoint, uint64_t timeout_ms);

#endif
