/* options: the configuration of `batond`, from its command line and environment.
 *
 * main() owns the one struct options: it calls options_parse at startup and passes the result to node_run. Each flag
 * --some-name can also be set as the variable BATON_SOME_NAME. The flag takes precedence, and an empty variable counts
 * as unset. An invalid value is rejected with a message that says what to write instead. A SPEC is a list of cluster
 * members (cluster_spec.h). */
#ifndef BATON_CONFIG_OPTIONS_H
#define BATON_CONFIG_OPTIONS_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "auth/tokens.h"
#include "base/error.h"
#include "base/limits.h"
#include "base/log.h"
#include "config/cluster_spec.h"
#include "storage/disk_uv.h"
#include "sys/log_writer.h"

/* batond's documented exit codes. EXIT_ASKED means success; EXIT_DATA means that the data directory is unusable. */
enum { EXIT_ASKED = 0, EXIT_RUNTIME = 1, EXIT_USAGE = 64, EXIT_DATA = 65 };

struct options {
    char node[LIMIT_NAME_BYTES + 1];
    bool has_node; /* false: `node` defaults to the host name */
    const char *data_dir;
    struct address http; /* where to listen, when has_http */
    bool has_http;
    struct address raft;
    bool has_raft;
    struct spec cluster; /* empty unless has_cluster */
    bool has_cluster;
    struct spec moved;           /* the current addresses of members that have moved; may be empty */
    const char *join;            /* comma-separated URLs of members of a running cluster; NULL: none */
    const char *rejoin;          /* like `join`, but used only if this node has lost its data; NULL: it then exits */
    char *const *arguments;      /* the command line, with which batond re-executes itself to rejoin */
    const char *join_ca;         /* the CA file for https URLs in `join` and `rejoin`; NULL: use `tls_ca` */
    const char *join_token_file; /* the file with the admin API token for joining; NULL: none */
    struct address advertise_http;
    bool has_advertise_http;
    uint8_t cluster_key[LIMIT_CLUSTER_KEY_BYTES];
    size_t cluster_key_len; /* 0: none */
    uint8_t cluster_key_also[LIMIT_CLUSTER_KEY_BYTES];
    size_t cluster_key_also_len;
    bool insecure;
    const char *tokens_file; /* NULL: API tokens are disabled */
    struct tokens *tokens;   /* parsed from `tokens_file`; node_run takes ownership */
    const char *tls_cert;    /* with tls_key: HTTPS for clients; NULL: plain HTTP */
    const char *tls_key;
    const char *tls_ca;       /* with `tls_cert` and `tls_key`: mutual TLS between nodes; NULL: none */
    bool fleetlock;           /* serve FleetLock, the protocol by which machines coordinate reboots */
    struct slice allow_hosts; /* further host names that browsers may use, comma-separated; absent: none */
    unsigned election_timeout_ms;
    unsigned heartbeat_ms;
    unsigned commit_timeout_ms;
    unsigned request_timeout_ms;
    bool http_compat; /* use only documented calls of libmicrohttpd, whatever its version */
    enum disk_uv_io disk_io;
    uint64_t state_hash_every; /* log a hash of the replicated state every so many entries; 0: never */
    enum log_level log_level;
    enum log_writer_format log_format;
    struct arena strings; /* trimmed copies of variables */
};

enum options_verdict {
    OPTIONS_RUN,
    OPTIONS_HELP, /* call options_print_help, then exit with 0 */
    OPTIONS_VERSION,
    OPTIONS_WRONG, /* print `error`, then exit with EXIT_USAGE */
};

/* Fills in `options`, which the caller must close whatever the result. The strings of `argv` and of the environment
 * must outlive it. `environment` is getenv, except in tests. */
enum options_verdict options_parse(struct options *options, int argc, char *const argv[],
                                   char *(*environment)(const char *name), struct error_text *error) MUST_CHECK;
void options_close(struct options *options);
void options_print_help(FILE *out);

/* The addresses on which this node listens, and the HTTP address that it advertises. */
struct endpoints {
    struct address http;
    struct address raft;
    struct address_text advertise_http;
};

/* Derives the endpoints from the options and from `spec`, the member list in effect: the one in the data directory,
 * else that of --cluster, else NULL for a single node. Returns ERROR_INVALID, with advice, if `spec` lacks this node,
 * both ports are equal, or a non-loopback address has no authentication and --insecure is not set. */
enum error options_resolve(const struct options *options, const struct spec *spec, struct endpoints *endpoints,
                           struct error_text *error) MUST_CHECK;

/* Checks the address of a joining node. Returns ERROR_INVALID, with advice, if `self` has a loopback address while a
 * URL in --join does not, because the other nodes could then not reach this one. */
enum error options_check_join(const struct options *options, const struct replica_member *self,
                              struct error_text *error) MUST_CHECK;

#endif
