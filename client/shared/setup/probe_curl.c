/* Sends one request to one specific node, with libcurl. libbaton is not suitable, because it would fail over to other
 * nodes and hide which node gave which response. */
#include <curl/curl.h>
#include <errno.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/trust.h"
#include "shared/setup/setup_private.h"

enum { CONNECT_MS = 3000, RESPONSE_MS = 8000, RESPONSE_BYTES = 4 << 20 };

static bool address_print(const struct sockaddr *address, char text[NI_MAXHOST])
{
    socklen_t len = address->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
    return getnameinfo(address, len, text, NI_MAXHOST, nullptr, 0, NI_NUMERICHOST) == 0;
}

/* Whether no interface of this host has `address`. Calling bind is not enough to find out: with ip_nonlocal_bind, which
 * load balancers set, bind accepts any address. */
static bool address_is_foreign(const struct sockaddr *address)
{
    char wanted[NI_MAXHOST];
    char own[NI_MAXHOST];
    struct ifaddrs *interfaces;
    if (!address_print(address, wanted) || strncmp(wanted, "127.", 4) == 0 || getifaddrs(&interfaces) != 0) {
        return false;
    }
    bool is_foreign = true;
    for (const struct ifaddrs *at = interfaces; is_foreign && at != nullptr; at = at->ifa_next) {
        is_foreign = at->ifa_addr == nullptr || !address_print(at->ifa_addr, own) || strcmp(own, wanted) != 0;
    }
    freeifaddrs(interfaces);
    return is_foreign;
}

int probe_bind(const char *host, unsigned port)
{
    char service[16];
    (void)snprintf(service, sizeof service, "%u", port);
    struct addrinfo *addresses;
    int error = EADDRNOTAVAIL;
    if (getaddrinfo(host, service, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &addresses) != 0) {
        return error;
    }
    for (const struct addrinfo *at = addresses; at != nullptr && error != 0 && error != EADDRINUSE; at = at->ai_next) {
        int handle = address_is_foreign(at->ai_addr) ? -1 : socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
        if (handle >= 0) {
            (void)setsockopt(handle, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
            error = bind(handle, at->ai_addr, at->ai_addrlen) == 0 ? 0 : errno;
            (void)close(handle);
        }
    }
    freeaddrinfo(addresses);
    return error;
}

/* Returns a value for CURLOPT_CONNECT_TO that routes a request to the address on which this host's node listens. Behind
 * NAT, the node's public address may not be reachable from the host itself. */
static const char *local_route(struct setup *setup)
{
    const char *host = probe_bind(setup->self->host, 0) == 0 ? "" : "localhost";
    const char *address = field_get(setup->settings, "BATON_HTTP");
    const char *port = address != nullptr ? strrchr(address, ':') : nullptr;
    if (port != nullptr && port != address && strncmp(address, "0.0.0.0:", 8) != 0 &&
        strncmp(address, "[::]:", 5) != 0) {
        return setup_format(setup, "::%s", address);
    }
    return setup_format(setup, "::%s%s", host, port != nullptr ? port : ":");
}

/* Whether the PEM text `b` begins with `a`, ignoring line ends. `b` may continue with a certificate chain. */
static bool pem_begins(const char *a, const char *b)
{
    do {
        a += strspn(a, "\r\n");
        b += strspn(b, "\r\n");
        if (*a == 0) {
            return true;
        }
    } while (*a++ == *b++);
    return false;
}

static bool serves_other_certificate(CURL *easy, const char *certificate)
{
    struct curl_certinfo *chain = nullptr;
    if (curl_easy_getinfo(easy, CURLINFO_CERTINFO, &chain) != CURLE_OK || chain == nullptr || chain->num_of_certs < 1) {
        return true;
    }
    for (const struct curl_slist *field = chain->certinfo[0]; field != nullptr; field = field->next) {
        if (strncmp(field->data, "Cert:", 5) == 0) {
            return !pem_begins(field->data + 5, certificate);
        }
    }
    return true;
}

bool probe_is_denied(const struct probe *probe)
{
    return probe->status == 401 || probe->status == 429;
}

static const char *response_cause(struct setup *setup, const struct probe *probe)
{
    if (probe_is_denied(probe)) {
        return "it does not accept the token (401)";
    }
    const char *detail = field_get(probe->body, "detail");
    const char *reason = json_string_value(json_array_get(json_object_get(probe->body, "reasons"), 0));
    return reason != nullptr ? reason
                             : setup_format(setup, "HTTP %ld %s", probe->status, detail != nullptr ? detail : "");
}

static const char *failure_cause(struct setup *setup, const struct trust_failure *failure)
{
    char text[512];
    long os_error = 0;
    if (trust_explain(failure, text, sizeof text)) {
        bool lags = setup->bundle.first_ca != nullptr && trust_lacks_issuer(failure);
        return lags ? "it does not use the bundle's CA yet" : setup_format(setup, "%s", text);
    }
    (void)curl_easy_getinfo(failure->easy, CURLINFO_OS_ERRNO, &os_error);
    return setup_format(setup, "unreachable: %s",
                        os_error != 0 ? strerror((int)os_error) : curl_easy_strerror(failure->code));
}

static struct probe probe_send(struct setup *setup, const char *ca_file, const struct bundle_node *node,
                               const char *path, const char *token)
{
    char detail[CURL_ERROR_SIZE] = "";
    char *body = system_require(calloc(RESPONSE_BYTES + 1, 1));
    FILE *stream = system_require(fmemopen(body, RESPONSE_BYTES, "w"));
    CURL *easy = system_require(curl_easy_init());
    struct curl_slist *route =
        node == setup->self ? system_require(curl_slist_append(nullptr, local_route(setup))) : nullptr;
    struct curl_slist *headers =
        token != nullptr
            ? system_require(curl_slist_append(nullptr, setup_format(setup, "Authorization: Bearer %s", token)))
            : nullptr;
    struct trust_failure failure = {.easy = easy, .detail = detail, .ca_file = ca_file};
    const char *url = setup_format(setup, "%s%s", setup_url(setup, node), path);
    bool is_set = trust_only(easy, failure.ca_file) && curl_easy_setopt(easy, CURLOPT_URL, url) == CURLE_OK &&
                  curl_easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK &&
                  curl_easy_setopt(easy, CURLOPT_CONNECT_TO, route) == CURLE_OK &&
                  curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers) == CURLE_OK &&
                  curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_MS) == CURLE_OK &&
                  curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)RESPONSE_MS) == CURLE_OK &&
                  curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, detail) == CURLE_OK &&
                  curl_easy_setopt(easy, CURLOPT_WRITEDATA, stream) == CURLE_OK &&
                  (route == nullptr || curl_easy_setopt(easy, CURLOPT_CERTINFO, 1L) == CURLE_OK);
    failure.code = is_set ? curl_easy_perform(easy) : CURLE_FAILED_INIT;
    (void)fclose(stream);
    struct probe probe = {.is_refused = failure.code == CURLE_COULDNT_CONNECT};
    if (failure.code == CURLE_OK) {
        (void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &probe.status);
        probe.body = setup_keep(setup, json_loads(body, 0, nullptr));
        probe.has_other_certificate = route != nullptr && serves_other_certificate(easy, setup->bundle.certificate);
    }
    probe.cause = failure.code == CURLE_OK ? response_cause(setup, &probe) : failure_cause(setup, &failure);
    curl_easy_cleanup(easy);
    curl_slist_free_all(route);
    curl_slist_free_all(headers);
    free(body);
    return probe;
}

struct probe probe_get(struct setup *setup, const struct bundle_node *node, const char *path, const char *token)
{
    return probe_send(setup, setup_path(setup, "ca.pem"), node, path, token);
}

struct probe probe_get_with_new_ca(struct setup *setup, const struct bundle_node *node, const char *path,
                                   const char *token)
{
    FILE *ca = system_require(fdopen(memfd_create("ca", MFD_CLOEXEC), "w"));
    (void)fputs(setup->bundle.ca, ca);
    (void)fflush(ca);
    struct probe probe = probe_send(setup, setup_format(setup, "/proc/self/fd/%d", fileno(ca)), node, path, token);
    (void)fclose(ca);
    return probe;
}

const char *probe_escape(struct setup *setup, const char *text)
{
    char *escaped = system_require(curl_easy_escape(nullptr, text, 0));
    const char *kept = setup_format(setup, "%s", escaped);
    curl_free(escaped);
    return kept;
}
