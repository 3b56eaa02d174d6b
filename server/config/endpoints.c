/* endpoints: derives the addresses on which a node listens and the one that it advertises. Unless --insecure is set, it
 * checks that the addresses which other hosts can reach require authentication. */
#include "config/options.h"

#include <string.h>
#include <unistd.h>

#include "base/loopback.h"

static enum error check_protection(const struct options *options, const struct spec *spec,
                                   const struct endpoints *endpoints, struct error_text *error)
{
    if (options->insecure) {
        return ERROR_NONE;
    }
    struct address_text shown;
    bool peers_prove = options->cluster_key_len > 0 || options->tls_ca != nullptr;
    size_t n_first = spec != nullptr ? spec->n_members : 0;
    for (size_t i = 0; i < n_first + options->moved.n_members && !peers_prove; i++) {
        const struct replica_member *member = i < n_first ? &spec->members[i] : &options->moved.members[i - n_first];
        if (strcmp(member->name, options->node) != 0 && !host_is_loopback(member->host)) {
            return error_set(error, ERROR_INVALID,
                             "the connection to %s (%s) leaves this host and would be unauthenticated: give "
                             "--cluster-key-file FILE or --tls-ca FILE, or --insecure if the network is trusted",
                             member->name, member->host);
        }
    }
    if (!host_is_loopback(endpoints->raft.host) && !peers_prove) {
        spec_address_print(endpoints->raft.host, endpoints->raft.port, &shown);
        return error_set(
            error, ERROR_INVALID,
            "other hosts could reach the Raft port (%s): give --cluster-key-file FILE or --tls-ca FILE, or "
            "--insecure if the network is trusted",
            shown.text);
    }
    if (!host_is_loopback(endpoints->http.host) && options->tokens_file == nullptr) {
        spec_address_print(endpoints->http.host, endpoints->http.port, &shown);
        return error_set(error, ERROR_INVALID,
                         "other hosts could reach the HTTP port (%s): give --tokens FILE, or --insecure if the network "
                         "is trusted, or --http 127.0.0.1:%u",
                         shown.text, endpoints->http.port);
    }
    return ERROR_NONE;
}

/* Copies the host of the first URL in the comma-separated list `urls`. */
static void url_host(const char *urls, char host[LIMIT_ADDRESS_BYTES + 1])
{
    const char *begin = strstr(urls, "://") + 3;
    size_t len = *begin == '[' ? strcspn(++begin, "]") : strcspn(begin, ":/,");
    (void)snprintf(host, LIMIT_ADDRESS_BYTES + 1, "%.*s", (int)len, begin);
}

enum error options_check_join(const struct options *options, const struct replica_member *self,
                              struct error_text *error)
{
    if (!host_is_loopback(self->host)) {
        return ERROR_NONE;
    }
    for (const char *urls = options->join; urls != nullptr; urls = strchr(urls, ',')) {
        urls += *urls == ',';
        char host[LIMIT_ADDRESS_BYTES + 1];
        url_host(urls, host);
        if (!host_is_loopback(host)) {
            return error_set(error, ERROR_INVALID,
                             "%s would be given %s as this node's address, which only this host can reach: give "
                             "--cluster %s=HOST, with a name or address that the other nodes can reach",
                             host, self->host, self->name);
        }
    }
    return ERROR_NONE;
}

enum error options_resolve(const struct options *options, const struct spec *spec, struct endpoints *endpoints,
                           struct error_text *error)
{
    const struct replica_member *own = spec == nullptr ? nullptr : spec_find(spec, options->node);
    if (spec != nullptr && own == nullptr) {
        return error_set(error, ERROR_INVALID, "--cluster has no node named %s: give --node one of its names",
                         options->node);
    }
    const struct replica_member *moved = spec_find(&options->moved, options->node);
    own = moved != nullptr ? moved : own;
    const char *host = own == nullptr ? "127.0.0.1" : host_is_loopback(own->host) ? own->host : "";
    *endpoints = (struct endpoints){0};
    (void)snprintf(endpoints->http.host, sizeof endpoints->http.host, "%s", host);
    (void)snprintf(endpoints->raft.host, sizeof endpoints->raft.host, "%s", host);
    endpoints->http.port = own == nullptr ? SPEC_HTTP_PORT : own->http_port;
    endpoints->raft.port = own == nullptr ? SPEC_RAFT_PORT : own->raft_port;
    if (options->has_http) {
        endpoints->http = options->http;
    }
    if (options->has_raft) {
        endpoints->raft = options->raft;
    }
    if (options->has_advertise_http) {
        spec_address_print(options->advertise_http.host, options->advertise_http.port, &endpoints->advertise_http);
    } else if (own != nullptr) {
        spec_address_print(own->host, own->http_port, &endpoints->advertise_http);
    } else {
        char name[LIMIT_NAME_BYTES + 1] = "localhost";
        (void)gethostname(name, sizeof name - 1);
        spec_address_print(host_is_any(endpoints->http.host) ? name : endpoints->http.host, endpoints->http.port,
                           &endpoints->advertise_http);
    }
    if (endpoints->http.port == endpoints->raft.port) {
        return error_set(error, ERROR_INVALID, "HTTP and Raft can't both listen on port %u: change --http or --raft",
                         endpoints->http.port);
    }
    return check_protection(options, spec, endpoints, error);
}
