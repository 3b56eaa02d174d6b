/* csrf: defends against two attacks. In a cross-site request, Origin differs from Host, or Sec-Fetch-Site says
 * "cross-site". In DNS rebinding, the attacker's host name resolves to this node, so Origin and Host agree. While API
 * tokens are disabled, a browser may therefore use only host names that this node knows.
 *
 * Browsers send Sec-Fetch-Site, -Mode and -Dest together, so Sec-Fetch-Mode alone never indicates a browser. They send
 * them only to secure origins (HTTPS or loopback). Elsewhere, a browser is recognized by Origin, which it sends with
 * every write. That leaves only User-Agent for a read. It is a weak sign, because PowerShell and many uptime monitors
 * also call themselves Mozilla, so it counts only where a rebound page could otherwise read something of value. */
#include "auth/csrf.h"

#include <string.h>
#include <strings.h>

#include "base/limits.h"
#include "base/names.h"

static bool slice_equal_nocase(struct slice a, struct slice b)
{
    return a.len == b.len && (a.len == 0 || strncasecmp((const char *)a.base, (const char *)b.base, a.len) == 0);
}

static bool slice_begins_nocase(struct slice text, const char *prefix)
{
    size_t len = strlen(prefix);
    return text.len >= len && strncasecmp((const char *)text.base, prefix, len) == 0;
}

static struct slice slice_skip(struct slice text, size_t len)
{
    return (struct slice){.base = text.base + len, .len = text.len - len};
}

/* Splits HOST[:PORT]. Returns HOST, without the brackets of an IPv6 address. `port` receives ":PORT", or is empty if
 * there is no port. */
static struct slice authority_cut(struct slice authority, struct slice *port)
{
    struct slice host = authority;
    *port = (struct slice){.base = authority.base + authority.len, .len = 0};
    if (authority.len > 0 && authority.base[0] == '[') {
        const uint8_t *end = memchr(authority.base, ']', authority.len);
        if (end == nullptr) {
            return host;
        }
        host = (struct slice){.base = authority.base + 1, .len = (size_t)(end - authority.base - 1)};
        *port = slice_skip(authority, host.len + 2);
        return host;
    }
    const uint8_t *colon = authority.len == 0 ? nullptr : memchr(authority.base, ':', authority.len);
    if (colon != nullptr) {
        host.len = (size_t)(colon - authority.base);
        *port = slice_skip(authority, host.len);
    }
    return host;
}

static bool is_default_port(struct slice port, bool https)
{
    return port.len == 0 || slice_equal(port, slice_of(https ? ":443" : ":80"));
}

/* Returns the HOST[:PORT] of an http or https origin. Returns an empty slice for any other origin, such as "null", a
 * browser extension or a file. */
static struct slice origin_authority(struct slice origin)
{
    if (slice_begins_nocase(origin, "https://")) {
        return slice_skip(origin, strlen("https://"));
    }
    return slice_begins_nocase(origin, "http://") ? slice_skip(origin, strlen("http://")) : slice_of("");
}

static bool origin_is_own(struct slice origin, struct slice host)
{
    bool https = slice_begins_nocase(origin, "https://");
    struct slice authority = origin_authority(origin);
    if (authority.len == 0) {
        return false;
    }
    struct slice origin_port;
    struct slice host_port;
    struct slice origin_name = authority_cut(authority, &origin_port);
    struct slice host_name = authority_cut(host, &host_port);
    bool same_port = slice_equal(origin_port, host_port) ||
                     (is_default_port(origin_port, https) && is_default_port(host_port, https));
    return slice_equal_nocase(origin_name, host_name) && same_port;
}

static bool host_is_known(struct slice host, const struct slice *hosts, size_t n_hosts)
{
    struct slice port;
    struct slice name = authority_cut(host, &port);
    char text[LIMIT_NAME_BYTES + 1];
    if (name.len == 0 || name.len > LIMIT_NAME_BYTES || memchr(name.base, 0, name.len) != nullptr) {
        return false;
    }
    memcpy(text, name.base, name.len);
    text[name.len] = 0;
    if (host_is_ip(text) || strcasecmp(text, "localhost") == 0) {
        return true;
    }
    for (size_t i = 0; i < n_hosts; i++) {
        if (slice_equal_nocase(name, hosts[i])) {
            return true;
        }
    }
    return false;
}

static bool is_same_origin(const struct csrf_headers *headers, struct slice host)
{
    return origin_is_own(headers->origin, host) ||
           (origin_authority(headers->origin).len > 0 && slice_equal(headers->origin, headers->page_origin));
}

static bool user_agent_is_browser(struct slice agent)
{
    static const char powershell[] = "PowerShell/";
    return slice_begins_nocase(agent, "Mozilla/") &&
           memmem(agent.base, agent.len, powershell, strlen(powershell)) == nullptr;
}

const char *csrf_refuse(const struct csrf_headers *headers, const struct slice *hosts, size_t n_hosts)
{
    bool has_origin = slice_is_present(headers->origin);
    struct slice host = slice_is_present(headers->host) ? headers->host : slice_of("");
    bool from_browser = has_origin || headers->has_sec_fetch ||
                        (!headers->is_write_or_health && user_agent_is_browser(headers->user_agent));
    if (!from_browser) {
        return nullptr;
    }
    if (headers->ambiguous) {
        return "A web browser sends Host, Origin and Sec-Fetch-Site once each. Send the request from a program "
               "instead.";
    }
    if (slice_equal(headers->sec_fetch_site, slice_of("cross-site")) && !headers->opens_page) {
        return "The request comes from a web page of another site, which may not use this lock service. Send it from a "
               "program, or from a page of this node.";
    }
    if (has_origin && !headers->loads_asset && !is_same_origin(headers, host)) {
        return "Origin does not match Host, so the request may come from a web page of another site. Behind a proxy, "
               "pass on the browser's Host header (nginx: proxy_set_header Host $http_host).";
    }
    if (hosts != nullptr && !host_is_known(host, hosts, n_hosts)) {
        return "A web browser may reach this node only by an IP address, as localhost, or by a node's name. Start "
               "batond with --allow-host NAME to add this name.";
    }
    if (hosts != nullptr && slice_is_present(headers->page_origin) &&
        !host_is_known(origin_authority(headers->page_origin), hosts, n_hosts)) {
        return "The page's host name does not match the Host header that the proxy sends, and is not an allowed name. "
               "Start batond with --allow-host and the page's host name, or with --tokens.";
    }
    return nullptr;
}
