/* exchange: one HTTP request to one endpoint and its response, with limits on time and size. Private to libbaton.
 *
 * An exchange makes progress only while client_turn is called. Redirects are never followed.
 *
 * An endpoint's *suspects* are the IP addresses that were tried and have not sent a response below status 500 since.
 * Its *known addresses* are remembered from an earlier response or lookup, for use when DNS fails
 * (known_addresses.h). */
#ifndef BATON_LIB_EXCHANGE_H
#define BATON_LIB_EXCHANGE_H

#include <curl/curl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/client.h"

enum {
    EXCHANGE_BODY_MAX = 16 << 20, /* four times the size of a page of 1,000 locks with the longest metadata */
    EXCHANGE_HEAD_MAX = 64 << 10,
    EXCHANGE_SILENCE_S = 25, /* the longest silence in a stream; the service sends a comment every 15 s */
    EXCHANGE_WHY_BYTES = 384,
    EXCHANGE_LOOKUP_MS = 250,
};

/* What a failed exchange reveals about its endpoint. */
enum fault {
    FAULT_OUTAGE,
    /* An http:// connection ended without a response. Either the port expects TLS, or it is a load balancer whose node
     * is dead. */
    FAULT_DROPPED,
    FAULT_UNRESOLVED,  /* the host name doesn't exist, or the resolver has failed */
    FAULT_CERTIFICATE, /* this and the following faults show that the endpoint is wrong, without a probe */
    FAULT_NO_TLS,
    FAULT_NOT_BATON,
};

struct exchange {
    /* The request, set by the caller: */
    const char *method;
    const char *path;
    const char *body;            /* JSON, or NULL */
    const char *idempotency_key; /* or NULL */
    const char *const *headers;  /* extra header lines, NULL-terminated; or NULL */
    uint64_t connect_ms;         /* the time limit for connecting; 0: only `total_ms` applies */
    uint64_t total_ms;           /* the overall time limit; 0: none, but see EXCHANGE_SILENCE_S */
    uint64_t head_ms;            /* exchange_run gives up if nothing has been received by then; 0: no limit */
    /* If not 0, sends "Expect: 100-continue", and waits at most this long for the interim response before it sends the
     * body. */
    uint64_t continue_ms;
    /* A DNS lookup that takes longer counts as failed; 0: EXCHANGE_LOOKUP_MS. The limit applies only with `may_defer`,
     * or if the endpoint has known addresses. */
    uint64_t lookup_ms;
    bool may_defer; /* a failed DNS lookup ends the exchange, so that the caller tries other endpoints first */
    bool is_acquire;
    bool needs_new_connection;
    bool closes_connection;
    const struct exchange *yields_to; /* exchange_run gives up once that other exchange has ended; may be NULL */
    /* If set, receives the body of a 2xx as it arrives, and returns false to stop. Any other body is stored in
     * `bytes`. */
    bool (*take)(void *context, const char *bytes, size_t len);
    void *context;
    /* The result: */
    CURLcode end; /* libcurl's result; EXCHANGE_RUNS while the transfer is running */
    int http_status;
    bool may_have_arrived;
    bool was_continued;      /* a "100 Continue" was received */
    uint64_t heard_ns;       /* when bytes were last received; 0: never */
    bool has_failed_lookup;  /* the DNS lookup failed or was slow; see exchange_poll for what follows */
    bool was_stopped;        /* `take` returned false */
    uint64_t retry_after_ms; /* from the Retry-After header; 0: none */
    bool has_other_type;     /* the response has a Content-Type other than JSON */
    enum fault fault;        /* set by response_judge */
    bool may_be_restarting;  /* an acquire got a non-baton 404, which some proxies send during a restart */
    char leader[CLIENT_URL_MAX];
    char *bytes; /* the NUL-terminated body, or NULL */
    size_t len;
    char why[EXCHANGE_WHY_BYTES]; /* the reason for a failure, for error messages */
    bool awaits_upgrade;          /* the request failed because the cluster needs an upgrade */
    /* Private to exchange.c: */
    CURL *easy;
    struct curl_slist *list;
    CURLSH *own_names;           /* a DNS cache that holds only `resolved`; NULL until the known addresses are used */
    struct curl_slist *resolved; /* the known addresses, for CURLOPT_RESOLVE */
    struct endpoint *endpoint;
    uint64_t lookup_until_ns; /* when to give up the DNS lookup; 0: no limit, or the lookup is over */
    size_t head_len;
    uint64_t began_ns;
    bool reports_sending; /* this libcurl supports CURLOPT_PREREQFUNCTION, so `on_sending` is called */
    bool avoids_suspects;
    bool has_skipped; /* an address was skipped because it is a suspect */
    char detail[CURL_ERROR_SIZE];
};

#define EXCHANGE_RUNS CURL_LAST

/* Starts sending the request to the client's endpoint `i`. Returns false if the transfer could not be started; `why`
 * has the reason. The caller must end and close the exchange in either case. */
bool exchange_begin(struct baton *client, size_t i, struct exchange *exchange);

/* Returns true while the exchange is running. It also handles these cases:
 * - An exchange without `total_ms` times out after EXCHANGE_SILENCE_S of silence.
 * - If no connection was made and suspect addresses were skipped, the exchange starts over and tries them too.
 * - If the DNS lookup is slow or fails, the exchange starts over with the endpoint's known addresses, if it has any.
 *   With `may_defer`, it ends instead. */
bool exchange_poll(struct baton *client, struct exchange *exchange);

/* Returns when exchange_poll must be called even without network activity, or UINT64_MAX if there is no such time. */
uint64_t exchange_due_ns(const struct exchange *exchange);

/* Fills in the result fields and frees the libcurl handles. Call it after exchange_poll has returned false, or earlier
 * to abort the exchange. */
void exchange_end(struct baton *client, struct exchange *exchange);

/* Runs a whole exchange and blocks meanwhile: exchange_begin, the polling, and exchange_end. */
void exchange_run(struct baton *client, size_t i, struct exchange *exchange);

/* Frees the response body. */
void exchange_close(struct exchange *exchange);

#endif
