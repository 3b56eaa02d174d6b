#include "config/flag_hint.h"
#include "base/edit_cost.h"
#include "config/flags.h"

#include <stdio.h>
#include <string.h>

/* The flags of etcd, Consul and other daemons. */
static const struct {
    const char *words; /* each has a space before and after it */
    const char *advice;
} synonyms[] = {
    {" p port http-port https-port listen-http client-port listen listen-addr listen-address listen-client-urls ",
     "did you mean --http?"},
    {" host addr address http-addr bind bind-addr bind-address client ", "did you mean --http?"},
    {" peer-port raft-port raft-addr server-port listen-peer-urls ", "did you mean --raft?"},
    {" advertise-addr advertise-client-urls ", "did you mean --advertise-http?"},
    {" n name id node-id node-name hostname ", "did you mean --node?"},
    {" db dbpath path store storage wal-dir state-dir ", "did you mean --data-dir?"},
    {" peer peers members servers initial-cluster initial-advertise-peer-urls bootstrap-expect ",
     "did you mean --cluster?"},
    {" retry-join ", "did you mean --join?"},
    {" encrypt secret initial-cluster-token ", "did you mean --cluster-key-file?"},
    {" auth acl token token-file auth-token ", "did you mean --tokens?"},
    {" tls ssl https cert cert-file tls-cert-file peer-cert-file ", "did you mean --tls-cert?"},
    {" key key-file tls-key-file peer-key-file ", "did you mean --tls-key?"},
    {" ca cacert ca-file trusted-ca-file peer-trusted-ca-file ", "did you mean --tls-ca?"},
    {" heartbeat-interval ", "did you mean --heartbeat?"},
    {" debug verbose quiet q ", "did you mean --log-level?"},
    {" json log-json ", "did you mean --log-format?"},
    {" h ? ", "did you mean --help?"},
    {" v V ", "did you mean --version?"},
    {" force-new-cluster ", "did you mean batond recover?"},
    {" c conf config config-file config-dir ", "batond reads only flags and BATON_ variables."},
    {" d D daemon daemonize detach background foreground pid-file pidfile ", "batond always runs in the foreground."},
    {" log logfile log-file log-dir log-outputs syslog ", "batond logs to standard error."},
    {" dev server bootstrap standalone ", "without flags, batond runs as a single node."},
};

static const char *synonym_advice(const char *typed)
{
    char spaced[FLAG_NAME_BYTES + 2];
    (void)snprintf(spaced, sizeof spaced, " %s ", typed);
    for (size_t i = 0; i < _Countof(synonyms); i++) {
        if (strstr(synonyms[i].words, spaced) != nullptr) {
            return synonyms[i].advice;
        }
    }
    return nullptr;
}

/* Whether `typed` is a part of `name` that starts at one of its words, or is `name` with a typing error. */
static bool is_similar(const char *typed, const char *name)
{
    size_t len = strlen(typed);
    const char *part = strstr(name, typed);
    if (len >= 3 && part != nullptr && (part == name || part[-1] == '-')) {
        return true;
    }
    /* One wrong letter costs 2. Two swapped letters cost 3, and keep the length. */
    size_t most = (len == strlen(name) ? 3 : 2) + len / 8;
    return edit_cost(slice_of(typed), name) <= (len < 4 ? 1 : most);
}

static const char *flag_nearest(const char *typed)
{
    const char *nearest = is_similar(typed, "help") ? "help" : nullptr;
    for (int i = -1; i < flag_count; i++) {
        const char *name = i < 0 ? "version" : flag_table[i].name;
        if (is_similar(typed, name) &&
            (nearest == nullptr || edit_cost(slice_of(typed), name) < edit_cost(slice_of(typed), nearest))) {
            nearest = name;
        }
    }
    return nearest;
}

void flag_hint(struct slice typed, char hint[FLAG_HINT_BYTES])
{
    char text[FLAG_NAME_BYTES];
    (void)snprintf(text, sizeof text, "%.*s", (int)typed.len, (const char *)typed.base);
    const char *advice = synonym_advice(text);
    const char *nearest = flag_nearest(text);
    if (advice != nullptr) {
        (void)snprintf(hint, FLAG_HINT_BYTES, ": %s", advice);
    } else if (nearest != nullptr) {
        (void)snprintf(hint, FLAG_HINT_BYTES, ": did you mean --%s?", nearest);
    } else {
        (void)snprintf(hint, FLAG_HINT_BYTES, ".");
    }
}
