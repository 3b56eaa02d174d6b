/* exchange: one request to one endpoint, and what came back, bounded in time and size. Private to libbaton.
 *
 * It goes on while client_turn is called. Redirects aren't followed, whatever they say. */
#ifndef BATON_LIB_EXCHANGE_H
#define BATON_LIB_EXCHANGE_H

#include <curl/curl.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/client.h"

enum {
    EXCHANGE_BODY_MAX = 16 << 20, /* a page of 1,000 locks with the longest metadata has a quarter of it */
    EXCHANGE_HEAD_MAX = 64 << 10,
    EXCHANGE_SILENCE_S = 25, /* of an answer without an end; the service says something each 15 s */
    EXCHANGE_WHY_BYTES = 384,
    EXCHANGE_LOOKUP_MS = 250,
};

/* What a failed exchange says about its endpoint. */
enum fault {
    FAULT_OUTAGE,
    FAULT_DROPPED,    /* a plain connection ended without a response: a TLS port, or a load balancer with a dead node */
    FAULT_UNRESOLVED, /* the name doesn't exist, or the resolver has failed */
    FAULT_CERTIFICATE, /* from here on, the endpoint is wrong without a probe */
    FAULT_NO_TLS,
    FAULT_NOT_BATON,
};

struct exchange {
    /* what is asked */
    const char *method;
    const char *path;
    const char *body;            /* JSON, or NULL */
    const char *idempotency_key; /* or NULL */
    const char *const *headers;  /* more of them, NULL-terminated, or NULL */
    uint64_t connect_ms;         /* 0: only `total_ms` counts */
    uint64_t total_ms;           /* 0: it may last, but not be silent */
    uint64_t head_ms;            /* exchange_run gives up when nothing has come by then; 0: no such bound */
    uint64_t continue_ms;        /* sends "Expect: 100-continue", and holds the body back at most so long; 0: no */
    uint64_t lookup_ms;          /* a slower lookup of the name counts as failed; 0: EXCHANGE_LOOKUP_MS */
    bool may_defer;              /* a failed lookup ends the exchange, since other endpoints come first */
    bool is_acquire;
    bool needs_new_connection;
    bool closes_connection;
    const struct exchange *yields_to; /* exchange_run gives up when that one has ended; may be NULL */
    bool (*take)(void *context, const char *bytes, size_t len); /* gets the body of a 2xx; else it is kept here */
    void *context;
    /* what became of it */
    CURLcode end; /* EXCHANGE_RUNS until it is over */
    int http_status;
    bool may_have_arrived;
    bool was_continued;      /* "100 Continue" came */
    uint64_t heard_ns;       /* when bytes came last; 0: never */
    bool has_failed_lookup;  /* then the exchange was deferred, or it went to the known addresses */
    bool was_stopped;        /* `take` said so */
    uint64_t retry_after_ms; /* 0: not said */
    bool has_other_type;     /* a Content-Type that isn't JSON */
    enum fault fault;        /* set by response_judge */
    bool may_be_restarting;  /* an acquire got a foreign 404, as from some proxies while the service restarts */
    char leader[CLIENT_URL_MAX];
    char *bytes; /* the body, with a zero behind it, or NULL */
    size_t len;
    char why[EXCHANGE_WHY_BYTES]; /* what is wrong, when `end` isn't CURLE_OK */
    bool awaits_upgrade;          /* `why` is that the cluster lacks a feature version */
    /* private */
    CURL *easy;
    struct curl_slist *list;
    CURLSH *own_names;           /* a DNS cache that holds only `resolved`; NULL until the known addresses are used */
    struct curl_slist *resolved; /* the known addresses */
    struct endpoint *endpoint;
    uint64_t lookup_until_ns; /* when to give up the lookup; 0: never, or it is over */
    size_t head_len;
    uint64_t began_ns;
    bool reports_sending; /* libcurl calls before it sends the request */
    bool avoids_suspects;
    bool has_skipped; /* an address, as a suspect */
    char detail[CURL_ERROR_SIZE];
};

#define EXCHANGE_RUNS CURL_LAST

/* Sends it to endpoint number `i`. False: it couldn't even begin, `why` says why; exchange_close it all the same. */
bool exchange_begin(struct baton *client, size_t i, struct exchange *exchange);

/* True while it runs. One without `total_ms` times out here after EXCHANGE_SILENCE_S.
 * When only suspect addresses are left to connect to, it starts over with those. When the lookup of the name is slow or
 * fails, it starts over with the endpoint's known addresses, unless it has `may_defer`. */
bool exchange_poll(struct baton *client, struct exchange *exchange);

/* When exchange_poll has work to do even if no transfer has news; UINT64_MAX: never. */
uint64_t exchange_due_ns(const struct exchange *exchange);

/* After exchange_poll returned false, or to break it off: fills in what became of it. */
void exchange_end(struct baton *client, struct exchange *exchange);

/* Begins, waits, ends. */
void exchange_run(struct baton *client, size_t i, struct exchange *exchange);

/* Frees the body. */
void exchange_close(struct exchange *exchange);

#endif
