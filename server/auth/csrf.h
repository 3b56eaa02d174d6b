/* csrf: keeps a foreign web site from using a visitor's browser to reach this node (docs/internals/http.md, "Browser
 * requests"). The service calls csrf_refuse for every parsed request, before it checks the API token. The function is
 * pure, and passes any request whose headers show no sign of a browser. */
#ifndef BATON_AUTH_CSRF_H
#define BATON_AUTH_CSRF_H

#include <stddef.h>

#include "base/slice.h"

/* The relevant headers of one request. A missing header is an absent slice. */
struct csrf_headers {
    struct slice host;
    struct slice origin;
    /* Baton-Origin: the dashboard's own origin, for proxies that replace Host. A page of another origin cannot send
     * this header, because that takes a CORS preflight, which is never granted. */
    struct slice page_origin;
    struct slice sec_fetch_site;
    struct slice user_agent;
    bool has_sec_fetch; /* any Sec-Fetch-* header except Sec-Fetch-Mode, which fetch in Node.js also sends */
    bool ambiguous;     /* Host, Origin or Sec-Fetch-Site was sent more than once */
    /* The browser navigates to one of this node's pages, perhaps by a link on another site. That is harmless: the
     * request changes nothing, and the other site can't read the response. */
    bool opens_page;
    bool loads_asset; /* the request is for a public script, style sheet or image, so Origin need not match Host */
    bool is_write_or_health; /* the request is a write or a health check, so User-Agent is ignored */
};

/* Returns NULL if the request is allowed, and otherwise the error message. `hosts` lists the names, besides IP
 * addresses and localhost, that a browser may send as Host; the port is ignored. NULL allows any name, which is safe if
 * API tokens are enabled. */
const char *csrf_refuse(const struct csrf_headers *headers, const struct slice *hosts, size_t n_hosts);

#endif
