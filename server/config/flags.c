/* flags: a setter for each of batond's flags, and the table of all flags. */
#include "config/flags.h"
#include "base/names.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CLUSTER_KEY_MINIMUM_BYTES = 32 };

/* ---- setters ---- */

static enum error set_node(struct options *options, const char *value, const char *from, struct error_text *error)
{
    if (!node_name_is_valid(slice_of(value))) {
        return error_set(error, ERROR_INVALID,
                         "%s: a node's name is 1 to 256 of A-Z a-z 0-9 . _ : @ ~ - and begins with a letter or digit",
                         from);
    }
    memcpy(options->node, value, strlen(value) + 1);
    options->has_node = true;
    return ERROR_NONE;
}

static enum error set_data_dir(struct options *options, const char *value, const char *from, struct error_text *error)
{
    if (value[0] == 0) {
        return error_set(error, ERROR_INVALID, "%s: give the path of a directory", from);
    }
    options->data_dir = value;
    return ERROR_NONE;
}

static enum error set_path(const char **path, const char *value, const char *from, struct error_text *error)
{
    if (value[0] == 0) {
        return error_set(error, ERROR_INVALID, "%s: give the path of a file", from);
    }
    *path = value;
    return ERROR_NONE;
}

static enum error set_address(const char *value, const char *from, struct address *address, struct error_text *error)
{
    struct error_text why;
    enum error failed = spec_address_parse(value, address, &why);
    return failed == ERROR_NONE ? failed : error_set(error, failed, "%s: %s", from, why.text);
}

static enum error set_http(struct options *options, const char *value, const char *from, struct error_text *error)
{
    options->has_http = true;
    return set_address(value, from, &options->http, error);
}

static enum error set_raft(struct options *options, const char *value, const char *from, struct error_text *error)
{
    options->has_raft = true;
    return set_address(value, from, &options->raft, error);
}

static enum error set_cluster(struct options *options, const char *value, const char *from, struct error_text *error)
{
    struct error_text why;
    spec_close(&options->cluster); /* if the flag is repeated, the last value applies */
    enum error failed = spec_parse(slice_of(value), &options->cluster, &why);
    options->has_cluster = true;
    return failed == ERROR_NONE ? failed : error_set(error, failed, "%s: %s", from, why.text);
}

static enum error set_moved(struct options *options, const char *value, const char *from, struct error_text *error)
{
    struct error_text why;
    spec_close(&options->moved);
    enum error failed = spec_parse(slice_of(value), &options->moved, &why);
    return failed == ERROR_NONE ? failed : error_set(error, failed, "%s: %s", from, why.text);
}

/* Validates and stores a comma-separated list of members' URLs. */
static enum error set_urls(const char **urls, const char *value, const char *from, struct error_text *error)
{
    for (const char *url = value; url != nullptr; url = strchr(url, ',')) {
        url += *url == ',';
        size_t scheme = strncmp(url, "https://", 8) == 0 ? 8 : strncmp(url, "http://", 7) == 0 ? 7 : 0;
        if (memchr(url, '@', strcspn(url, ",")) != nullptr) {
            return error_set(error, ERROR_INVALID, "%s: URLs are logged: pass the secret with --join-token-file", from);
        }
        if (scheme == 0 || url[scheme] == 0 || url[scheme] == ',' || strcspn(url, ",") > LIMIT_ADDRESS_BYTES) {
            return error_set(error, ERROR_INVALID, "%s: give the address of a member, as in http://n1.example.org:7420",
                             from);
        }
    }
    *urls = value;
    return ERROR_NONE;
}

static enum error set_join(struct options *options, const char *value, const char *from, struct error_text *error)
{
    return set_urls(&options->join, value, from, error);
}

static enum error set_rejoin(struct options *options, const char *value, const char *from, struct error_text *error)
{
    return set_urls(&options->rejoin, value, from, error);
}

static enum error set_join_token_file(struct options *options, const char *value, const char *from,
                                      struct error_text *error)
{
    return set_path(&options->join_token_file, value, from, error);
}

static enum error set_join_ca(struct options *options, const char *value, const char *from, struct error_text *error)
{
    return set_path(&options->join_ca, value, from, error);
}

static enum error set_advertise_http(struct options *options, const char *value, const char *from,
                                     struct error_text *error)
{
    options->has_advertise_http = true;
    enum error failed = set_address(value, from, &options->advertise_http, error);
    if (failed == ERROR_NONE && options->advertise_http.host[0] == 0) {
        return error_set(error, ERROR_INVALID, "%s: other nodes need a host before the port", from);
    }
    return failed;
}

/* The fields of struct options that receive a cluster key. */
struct key_place {
    uint8_t *bytes; /* room for LIMIT_CLUSTER_KEY_BYTES */
    size_t *len;
};

static enum error key_read(struct key_place key, int file, const char *value, const char *from,
                           struct error_text *error)
{
    struct stat about;
    if (fstat(file, &about) != 0) {
        return error_set(error, ERROR_INVALID, "%s: can't access %s: %s", from, value, strerror(errno));
    }
    if (!S_ISREG(about.st_mode)) {
        return error_set(error, ERROR_INVALID, "%s: %s is not a file", from, value);
    }
    if ((about.st_mode & S_IRWXO) != 0) {
        return error_set(error, ERROR_INVALID, "%s: %s is accessible to all users: chmod o= it first", from, value);
    }
    if (about.st_size < CLUSTER_KEY_MINIMUM_BYTES || about.st_size > (off_t)LIMIT_CLUSTER_KEY_BYTES) {
        return error_set(
            error, ERROR_INVALID,
            "%s: %s must hold %d to %u random bytes: head -c 32 /dev/urandom >%s on one node, then copy it", from,
            value, CLUSTER_KEY_MINIMUM_BYTES, LIMIT_CLUSTER_KEY_BYTES, value);
    }
    ssize_t got = read(file, key.bytes, (size_t)about.st_size);
    if (got != about.st_size) {
        return error_set(error, ERROR_INVALID, "%s: can't read %s: %s", from, value,
                         got < 0 ? strerror(errno) : "it is shorter than its reported size");
    }
    *key.len = (size_t)got;
    return ERROR_NONE;
}

static enum error set_key(struct key_place key, const char *value, const char *from, struct error_text *error)
{
    int file = open(value, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0) {
        return error_set(error, ERROR_INVALID, "%s: can't open %s: %s", from, value, strerror(errno));
    }
    enum error failed = key_read(key, file, value, from, error);
    (void)close(file);
    return failed;
}

static enum error set_cluster_key_file(struct options *options, const char *value, const char *from,
                                       struct error_text *error)
{
    return set_key((struct key_place){options->cluster_key, &options->cluster_key_len}, value, from, error);
}

static enum error set_cluster_key_also(struct options *options, const char *value, const char *from,
                                       struct error_text *error)
{
    return set_key((struct key_place){options->cluster_key_also, &options->cluster_key_also_len}, value, from, error);
}

static enum error set_tokens(struct options *options, const char *value, const char *from, struct error_text *error)
{
    struct error_text why;
    tokens_close(options->tokens); /* if the flag is repeated, the last value applies */
    options->tokens_file = value;
    enum error failed = tokens_read(value, &options->tokens, &why);
    return failed == ERROR_NONE ? failed : error_set(error, failed, "%s: %s", from, why.text);
}

static enum error set_tls_cert(struct options *options, const char *value, const char *from, struct error_text *error)
{
    return set_path(&options->tls_cert, value, from, error);
}

static enum error set_tls_key(struct options *options, const char *value, const char *from, struct error_text *error)
{
    return set_path(&options->tls_key, value, from, error);
}

static enum error set_tls_ca(struct options *options, const char *value, const char *from, struct error_text *error)
{
    return set_path(&options->tls_ca, value, from, error);
}

static enum error set_switch(bool *is_on, const char *value, const char *from, struct error_text *error)
{
    static const char *const words[] = {"0", "1", "false", "true", "no", "yes", "off", "on"};
    for (size_t i = 0; i < _Countof(words); i++) {
        if (strcasecmp(value, words[i]) == 0) {
            *is_on = i % 2 == 1;
            return ERROR_NONE;
        }
    }
    return error_set(error, ERROR_INVALID, "%s: \"%.100s\" is neither 1 nor 0", from, value);
}

static enum error set_insecure(struct options *options, const char *value, const char *from, struct error_text *error)
{
    return set_switch(&options->insecure, value, from, error);
}

static enum error set_fleetlock(struct options *options, const char *value, const char *from, struct error_text *error)
{
    return set_switch(&options->fleetlock, value, from, error);
}

static enum error set_http_compat(struct options *options, const char *value, const char *from,
                                  struct error_text *error)
{
    return set_switch(&options->http_compat, value, from, error);
}

static enum error set_allow_host(struct options *options, const char *value, const char *from, struct error_text *error)
{
    (void)from;
    (void)error;
    options->allow_hosts = slice_of(value);
    return ERROR_NONE;
}

struct milliseconds_range {
    unsigned least;
    unsigned most;
};

static enum error set_milliseconds(const char *value, const char *from, struct milliseconds_range range,
                                   unsigned *number, struct error_text *error)
{
    char *end = nullptr;
    errno = 0;
    unsigned long parsed = isdigit((unsigned char)value[0]) ? strtoul(value, &end, 10) : 0;
    if (end == nullptr || *end != 0 || errno != 0 || parsed < range.least || parsed > range.most) {
        return error_set(error, ERROR_INVALID, "%s: \"%.100s\" is not a number of milliseconds from %u to %u", from,
                         value, range.least, range.most);
    }
    *number = (unsigned)parsed;
    return ERROR_NONE;
}

static enum error set_election_timeout(struct options *options, const char *value, const char *from,
                                       struct error_text *error)
{
    return set_milliseconds(value, from, (struct milliseconds_range){50, 60000}, &options->election_timeout_ms, error);
}

static enum error set_heartbeat(struct options *options, const char *value, const char *from, struct error_text *error)
{
    return set_milliseconds(value, from, (struct milliseconds_range){10, 10000}, &options->heartbeat_ms, error);
}

static enum error set_commit_timeout(struct options *options, const char *value, const char *from,
                                     struct error_text *error)
{
    return set_milliseconds(value, from, (struct milliseconds_range){100, 600000}, &options->commit_timeout_ms, error);
}

static enum error set_request_timeout(struct options *options, const char *value, const char *from,
                                      struct error_text *error)
{
    return set_milliseconds(value, from, (struct milliseconds_range){100, 600000}, &options->request_timeout_ms, error);
}

static enum error set_disk_io(struct options *options, const char *value, const char *from, struct error_text *error)
{
    if (strcasecmp(value, "auto") == 0) {
        options->disk_io = DISK_UV_AUTO;
    } else if (strcasecmp(value, "aio") == 0) {
        options->disk_io = DISK_UV_AIO;
    } else if (strcasecmp(value, "pool") == 0) {
        options->disk_io = DISK_UV_POOL;
    } else {
        return error_set(error, ERROR_INVALID, "%s: \"%.100s\" is not one of auto, aio, pool", from, value);
    }
    return ERROR_NONE;
}

static enum error set_log_level(struct options *options, const char *value, const char *from, struct error_text *error)
{
    char lower[16] = {0};
    for (size_t i = 0; i < sizeof lower - 1 && value[i] != 0; i++) {
        lower[i] = (char)tolower((unsigned char)value[i]);
    }
    if (!log_level_parse(lower, &options->log_level)) {
        return error_set(error, ERROR_INVALID, "%s: \"%.100s\" is not one of error, warning, info, debug", from, value);
    }
    return ERROR_NONE;
}

static enum error set_log_format(struct options *options, const char *value, const char *from, struct error_text *error)
{
    if (strcasecmp(value, "text") == 0) {
        options->log_format = LOG_WRITER_TEXT;
    } else if (strcasecmp(value, "json") == 0) {
        options->log_format = LOG_WRITER_JSON;
    } else {
        return error_set(error, ERROR_INVALID, "%s: \"%.100s\" is neither text nor json", from, value);
    }
    return ERROR_NONE;
}

static enum error set_state_hash_every(struct options *options, const char *value, const char *from,
                                       struct error_text *error)
{
    char *end = nullptr;
    errno = 0;
    unsigned long long parsed = isdigit((unsigned char)value[0]) ? strtoull(value, &end, 10) : 0;
    if (end == nullptr || *end != 0 || errno != 0 || parsed > LIMIT_NUMBER_MAX) {
        return error_set(error, ERROR_INVALID, "%s: \"%.100s\" is not a number of log entries (0: never)", from, value);
    }
    options->state_hash_every = parsed;
    return ERROR_NONE;
}

/* ---- the table ---- */

const struct flag flag_table[] = {
    {"node", "NAME", "the host name", "name of this node", set_node},
    {"data-dir", "DIR", "./baton-data", "data directory; only one process can use it at a time", set_data_dir},
    {"cluster", "SPEC", "a single node",
     "all nodes, identical on each: NAME=HOST[:HTTP_PORT[:RAFT_PORT]],…\n"
     "(IPv6 in brackets; HTTP_PORT is 7420, RAFT_PORT is HTTP_PORT + 1)",
     set_cluster},
    {"moved", "SPEC", "none", "the current addresses of nodes that have moved since their first start", set_moved},
    {"join", "URL,URL", "none",
     "if the data directory is empty, join the cluster at these URLs; only this node's\n"
     "own entry in --cluster is then used, as its advertised address",
     set_join},
    {"rejoin", "URL,URL", "none",
     "bootstrap the cluster with the other nodes in --cluster, but join it as --join does\n"
     "if they know this node with a different data directory (its own was lost)",
     set_rejoin},
    {"join-token-file", "FILE", "none", "file that contains an admin API token, for --join and --rejoin",
     set_join_token_file},
    {"join-ca", "FILE", "--tls-ca, otherwise the system's CAs",
     "the only CAs trusted for https:// addresses in --join and --rejoin", set_join_ca},
    {"http", "HOST:PORT", "from --cluster, otherwise 127.0.0.1:7420",
     "listen address for clients (:PORT means all interfaces)", set_http},
    {"raft", "HOST:PORT", "from --cluster, otherwise 127.0.0.1:7421", "listen address for the other nodes", set_raft},
    {"advertise-http", "HOST:PORT", "from --cluster, otherwise --http",
     "HTTP address advertised to clients and other nodes", set_advertise_http},
    {"cluster-key-file", "FILE", "none",
     "shared secret that authenticates nodes to each other: at least 32 random bytes", set_cluster_key_file},
    {"cluster-key-also", "FILE", "none",
     "a second cluster key to accept from other nodes during a rolling key rotation\n"
     "(docs/operations/security.md)",
     set_cluster_key_also},
    {"tokens", "FILE", "none, any client has full access",
     "API tokens and their permissions, one per line (docs/operations/security.md);\nreloaded on change", set_tokens},
    {"tls-cert", "FILE", "none, plain HTTP",
     "this node's certificate and intermediate CAs (PEM); enables HTTPS for clients;\n"
     "reloaded on change, together with --tls-key",
     set_tls_cert},
    {"tls-key", "FILE", "none", "private key for --tls-cert (PEM)", set_tls_key},
    {"tls-ca", "FILE", "none, no TLS between nodes",
     "CA of all node certificates (PEM); enables mutual TLS (mTLS) between nodes;\n"
     "each certificate must list its node's name or host; reloaded on change",
     set_tls_ca},
    {"insecure", nullptr, "off", "allow non-loopback addresses without authentication", set_insecure},
    {"allow-host", "NAME,NAME", "none",
     "host names that browsers may use for this node, in addition to IP addresses\nand node names", set_allow_host},
    {"fleetlock", nullptr, "off",
     "coordinate reboots with the FleetLock protocol, which has no authentication:\n"
     "any client can acquire or release any reboot lock (docs/reference/http.md)",
     set_fleetlock},
    {"election-timeout", "MS", "300", "start an election after this long without a message from the leader",
     set_election_timeout},
    {"heartbeat", "MS", "50", "interval between the leader's heartbeats", set_heartbeat},
    {"commit-timeout", "MS", "5000", "respond with 504 if a request is not committed within this time",
     set_commit_timeout},
    {"request-timeout", "MS", "10000", "drop a request that is not fully received within this time",
     set_request_timeout},
    {"http-compat", nullptr, "off", "use only documented calls of libmicrohttpd, as with an untested version",
     set_http_compat},
    {"disk-io", "auto|aio|pool", "auto", "how the write-ahead log is written: kernel AIO or a thread pool",
     set_disk_io},
    {"state-hash-every", "N", "0, never",
     "log a checksum of the state every N log entries, to compare nodes; blocks\n"
     "the event loop for about a second at a million schedules",
     set_state_hash_every},
    {"log-level", "LEVEL", "info", "error, warning, info or debug; logs go to standard error", set_log_level},
    {"log-format", "text|json", "text", "format of log lines", set_log_format},
};
const int flag_count = _Countof(flag_table);

/* ---- names ---- */

void flag_variable(const char *flag, char name[FLAG_NAME_BYTES])
{
    (void)snprintf(name, FLAG_NAME_BYTES, "BATON_%s", flag);
    for (char *at = name; *at != 0; at++) {
        *at = *at == '-' ? '_' : (char)toupper((unsigned char)*at);
    }
}
