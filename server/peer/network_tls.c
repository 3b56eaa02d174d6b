/* network_tls: a "link" is a connection of the underlying network with a GnuTLS session on top. Incoming bytes are fed
 * to GnuTLS as they arrive, and the output of each GnuTLS call is sent in one piece. The caller may send at once: its
 * bytes are buffered until the TLS handshake ends, so the caller's own timeout covers that handshake too.
 *
 * Any TLS error ends the link as CONNECTION_UNTRUSTED, with a reason, and sends the other side an alert. A connection
 * that ends without close_notify counts as an ordinary end: a killed process sends none, and the peer module detects
 * truncated frames itself. */
#include "peer/network_tls.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "base/slice.h"

#define RECORD_BYTES 16384u /* the maximum plaintext in one TLS record */
#define PRIORITIES   "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

/* The loaded certificate, key and CAs. They are reference counted, so that a link keeps its own across a reload. */
struct identity {
    gnutls_certificate_credentials_t credentials;
    size_t uses;
};

struct network_tls {
    const struct network *below;
    struct identity *identity;
    uint8_t record[RECORD_BYTES]; /* decrypted input; shared by all links, because it is delivered at once */
};

/* A TLS connection. Callers see a pointer to it as an opaque `struct connection *`. */
struct link {
    struct network_tls *tls;
    struct identity *identity;
    struct connection *below; /* the underlying connection; NULL once it is closed */
    const struct connection_handlers *handlers;
    void *arg;
    gnutls_session_t session;
    struct slice input;   /* received bytes that GnuTLS hasn't read yet; empty between callbacks */
    struct buffer output; /* bytes from GnuTLS that link_flush has yet to send */
    struct buffer held;   /* plaintext that the caller sent before the TLS handshake was complete */
    size_t handed;        /* plaintext bytes sent since `below` last had no unsent data */
    bool has_begun;       /* the first received byte looked like TLS */
    bool is_open;         /* the TLS handshake is complete */
    bool is_busy;         /* inside a callback from `below`; freeing is left to link_leave */
    char reason[400];
};

struct guarded_listener { /* callers see this as an opaque `struct listener` */
    struct network_tls *tls;
    struct listener *below;
    void (*accepted)(void *arg, struct connection *connection, const char *remote);
    void *arg;
};

static struct link *link_of(const struct connection *connection)
{
    return (struct link *)(uintptr_t)connection;
}

static struct connection *connection_of(struct link *link)
{
    return (struct connection *)link;
}

/* ---- credentials ---- */

static void identity_let_go(struct identity *identity)
{
    if (identity != nullptr && --identity->uses == 0) {
        gnutls_certificate_free_credentials(identity->credentials);
        free(identity);
    }
}

static gnutls_datum_t datum_of(struct slice text)
{
    return (gnutls_datum_t){(unsigned char *)text.base, (unsigned)text.len};
}

static enum error identity_read(const struct network_tls_files *files, struct identity **read, struct error_text *text)
{
    struct identity *identity = calloc(1, sizeof *identity);
    CHECK(identity != nullptr && gnutls_certificate_allocate_credentials(&identity->credentials) == 0);
    identity->uses = 1;
    enum error failed = ERROR_NONE;
    const gnutls_datum_t authority = datum_of(files->authority_pem);
    const gnutls_datum_t chain = datum_of(files->certificate_pem);
    const gnutls_datum_t key = datum_of(files->key_pem);
    int got = gnutls_certificate_set_x509_trust_mem(identity->credentials, &authority, GNUTLS_X509_FMT_PEM);
    if (got <= 0) {
        failed = error_set(text, ERROR_INVALID, "%.200s contains no CA certificate: %s", files->authority,
                           got == 0 ? "it is empty" : gnutls_strerror(got));
    }
    if (failed == ERROR_NONE) {
        got = gnutls_certificate_set_x509_key_mem(identity->credentials, &chain, &key, GNUTLS_X509_FMT_PEM);
        if (got < 0) {
            failed = error_set(text, ERROR_INVALID, "%.150s and %.150s aren't a matching certificate and key: %s",
                               files->certificate, files->key, gnutls_strerror(got));
        }
    }
    if (failed != ERROR_NONE) {
        identity_let_go(identity);
        identity = nullptr;
    }
    *read = identity;
    return failed;
}

/* ---- messages about rejected certificates ---- */

/* Explains a chain whose issuer is unknown; `last` is its last certificate, or NULL. Unless that is a self-signed root,
 * an unknown CA can't be told from a missing intermediate certificate, so the message names both causes. */
static void explain_issuer(gnutls_x509_crt_t last, struct error_text *why)
{
    gnutls_datum_t issuer = {nullptr, 0};
    const char *name =
        last != nullptr && gnutls_x509_crt_get_issuer_dn3(last, &issuer, 0) == 0 ? (char *)issuer.data : "?";
    if (last != nullptr && gnutls_x509_crt_check_issuer(last, last) != 0) {
        (void)error_set(why, ERROR_INVALID,
                        "unknown CA: the issuer %.100s isn't in --tls-ca: give all nodes the same CA file", name);
    } else {
        (void)error_set(why, ERROR_INVALID,
                        "unknown CA or incomplete chain: the issuer %.100s isn't in --tls-ca: give all nodes the same "
                        "CA file, or add the missing intermediate to --tls-cert",
                        name);
    }
    gnutls_free(issuer.data);
}

/* Turns GnuTLS's verification `status` of a chain into a message. `last` is the chain's last certificate, or NULL if it
 * is unavailable. */
static void explain_status(unsigned status, gnutls_x509_crt_t last, struct error_text *why)
{
    gnutls_datum_t text = {nullptr, 0};
    if ((status & GNUTLS_CERT_SIGNER_NOT_FOUND) != 0) {
        explain_issuer(last, why);
    } else if ((status & GNUTLS_CERT_SIGNATURE_FAILURE) != 0) {
        (void)error_set(why, ERROR_INVALID,
                        "unknown CA: a different CA with the same name signed it: give all nodes the same CA file");
    } else if ((status & GNUTLS_CERT_EXPIRED) != 0) {
        (void)error_set(why, ERROR_INVALID,
                        "it or one of its issuers has expired: renew it, or correct this machine's clock");
    } else if ((status & GNUTLS_CERT_NOT_ACTIVATED) != 0) {
        (void)error_set(why, ERROR_INVALID,
                        "it or one of its issuers is not yet valid: check the clocks here and where it was issued");
    } else {
        (void)gnutls_certificate_verification_status_print(status, GNUTLS_CRT_X509, &text, 0);
        (void)error_set(why, ERROR_INVALID, "%s", text.data == nullptr ? "it isn't valid" : (const char *)text.data);
        gnutls_free(text.data);
    }
}

static void explain_peer(gnutls_session_t session, struct error_text *why)
{
    unsigned n = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &n);
    gnutls_x509_crt_t last;
    CHECK(gnutls_x509_crt_init(&last) == 0);
    bool has_last = chain != nullptr && n > 0 && gnutls_x509_crt_import(last, &chain[n - 1], GNUTLS_X509_FMT_DER) == 0;
    explain_status(gnutls_session_get_verify_cert_status(session), has_last ? last : nullptr, why);
    gnutls_x509_crt_deinit(last);
}

/* Verifies this node's own certificate against its CAs, as the other nodes will do if they have the same CA file. */
static enum error identity_check(const struct identity *identity, struct error_text *text)
{
    gnutls_x509_trust_list_t authority;
    gnutls_x509_crt_t *chain = nullptr;
    unsigned n = 0;
    unsigned status = GNUTLS_CERT_INVALID;
    struct error_text why = {"it isn't valid"};
    gnutls_certificate_get_trust_list(identity->credentials, &authority);
    if (gnutls_certificate_get_x509_crt(identity->credentials, 0, &chain, &n) == 0) {
        (void)gnutls_x509_trust_list_verify_crt(authority, chain, n, 0, &status, nullptr);
        if (status != 0) {
            explain_status(status, chain[n - 1], &why);
        }
        for (unsigned i = 0; i < n; i++) {
            gnutls_x509_crt_deinit(chain[i]);
        }
        gnutls_free(chain);
    }
    return status == 0 ? ERROR_NONE
                       : error_set(text, ERROR_INVALID, "the other nodes will reject this node's certificate: %.400s",
                                   why.text);
}

/* ---- GnuTLS's transport functions ---- */

static ssize_t pull(gnutls_transport_ptr_t arg, void *bytes, size_t len)
{
    struct link *link = arg;
    size_t taken = len < link->input.len ? len : link->input.len;
    if (taken == 0) {
        gnutls_transport_set_errno(link->session, EAGAIN);
        return -1;
    }
    memcpy(bytes, link->input.base, taken);
    link->input.base += taken;
    link->input.len -= taken;
    return (ssize_t)taken;
}

static int pull_timeout(gnutls_transport_ptr_t arg, unsigned int ms)
{
    (void)ms;
    const struct link *link = arg;
    return link->input.len > 0;
}

static ssize_t push(gnutls_transport_ptr_t arg, const void *bytes, size_t len)
{
    struct link *link = arg;
    buffer_append(&link->output, bytes, len);
    return (ssize_t)len;
}

static void link_flush(struct link *link)
{
    if (link->output.len > 0 && link->below != nullptr) {
        link->tls->below->send(link->below, link->output.base, link->output.len);
    }
    if (link->output.capacity > 4 * RECORD_BYTES) {
        buffer_close(&link->output);
    } else {
        buffer_clear(&link->output);
    }
}

/* ---- life cycle of a link ---- */

static struct link *link_new(struct network_tls *tls, unsigned side)
{
    struct link *link = calloc(1, sizeof *link);
    CHECK(link != nullptr);
    link->tls = tls;
    link->identity = tls->identity;
    link->identity->uses++;
    buffer_init(&link->output);
    buffer_init(&link->held);
    CHECK(gnutls_init(&link->session, side | GNUTLS_NONBLOCK | GNUTLS_NO_SIGNAL | GNUTLS_NO_TICKETS) == 0);
    CHECK(gnutls_priority_set_direct(link->session, PRIORITIES, nullptr) == 0);
    CHECK(gnutls_credentials_set(link->session, GNUTLS_CRD_CERTIFICATE, link->identity->credentials) == 0);
    gnutls_session_set_verify_cert(link->session, nullptr, 0);
    gnutls_transport_set_ptr(link->session, link);
    gnutls_transport_set_pull_function(link->session, pull);
    gnutls_transport_set_pull_timeout_function(link->session, pull_timeout);
    gnutls_transport_set_push_function(link->session, push);
    return link;
}

static void link_free(struct link *link)
{
    gnutls_deinit(link->session);
    identity_let_go(link->identity);
    buffer_close(&link->output);
    buffer_close(&link->held);
    free(link);
}

static void link_enter(struct link *link)
{
    CHECK(!link->is_busy);
    link->is_busy = true;
}

static void link_leave(struct link *link)
{
    link->is_busy = false;
    if (link->below == nullptr) {
        link_free(link);
    }
}

/* Closes the link, and reports CONNECTION_UNTRUSTED. The caller must have called link_enter, and filled in `reason`. */
static void link_refuse(struct link *link)
{
    link->tls->below->close(link->below);
    link->below = nullptr;
    link->handlers->closed(link->arg, CONNECTION_UNTRUSTED);
}

static void link_distrust(struct link *link, int error)
{
    if (error == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR) {
        struct error_text why;
        explain_peer(link->session, &why);
        (void)snprintf(link->reason, sizeof link->reason, "its certificate was rejected: %.360s", why.text);
    } else if (error == GNUTLS_E_FATAL_ALERT_RECEIVED) {
        (void)snprintf(link->reason, sizeof link->reason,
                       "it rejected this node's certificate or TLS settings: %s; see its log for the reason",
                       gnutls_alert_get_name(gnutls_alert_get(link->session)));
    } else {
        (void)snprintf(link->reason, sizeof link->reason, "the mutual TLS handshake failed: %s",
                       gnutls_strerror(error));
    }
    (void)gnutls_alert_send_appropriate(link->session, error);
    link_flush(link);
    link_refuse(link);
}

/* ---- sending ---- */

static void link_write(struct link *link, const uint8_t *bytes, size_t len)
{
    while (len > 0) {
        ssize_t taken = gnutls_record_send(link->session, bytes, len < RECORD_BYTES ? len : RECORD_BYTES);
        if (taken <= 0) {
            break; /* the session is broken, which the reading side will report */
        }
        bytes += taken;
        len -= (size_t)taken;
    }
    link_flush(link);
}

static void guarded_send(struct connection *connection, const void *bytes, size_t len)
{
    struct link *link = link_of(connection);
    CHECK(link->below != nullptr);
    if (!link->is_open) {
        buffer_append(&link->held, bytes, len);
        return;
    }
    link->handed = link->tls->below->unsent(link->below) == 0 ? len : link->handed + len;
    link_write(link, bytes, len);
}

/* Returns the unsent bytes, but never more than the plaintext that the caller has sent, because the caller subtracts
 * the result from that. The underlying connection counts encrypted bytes, which are more, so its count is capped at
 * `handed`. */
static size_t guarded_unsent(const struct connection *connection)
{
    const struct link *link = link_of(connection);
    size_t below = link->tls->below->unsent(link->below);
    return link->held.len + (below < link->handed ? below : link->handed);
}

/* ---- the TLS handshake, and receiving ---- */

/* Continues the TLS handshake, and sends the held plaintext once it is complete. Returns true if the handshake is
 * complete and the link is still open. */
static bool link_shake(struct link *link)
{
    int error = gnutls_handshake(link->session);
    if (error != GNUTLS_E_SUCCESS && gnutls_error_is_fatal(error)) {
        link_distrust(link, error);
        return false;
    }
    link_flush(link);
    if (error != GNUTLS_E_SUCCESS) {
        return false;
    }
    link->is_open = true;
    if (link->held.len > 0) {
        struct buffer held = link->held;
        buffer_init(&link->held);
        guarded_send(connection_of(link), held.base, held.len);
        buffer_close(&held);
        if (link->tls->below->unsent(link->below) == 0) {
            link->handlers->drained(link->arg);
        }
    }
    return link->below != nullptr;
}

static void link_opened(void *arg)
{
    struct link *link = arg;
    link_enter(link);
    link->handlers->opened(link->arg);
    if (link->below != nullptr) {
        (void)link_shake(link);
    }
    link_leave(link);
}

static void link_read(struct link *link)
{
    while (link->below != nullptr) {
        ssize_t len = gnutls_record_recv(link->session, link->tls->record, sizeof link->tls->record);
        if (len > 0) {
            link->handlers->received(link->arg, link->tls->record, (size_t)len);
        } else if (len == 0 || len == GNUTLS_E_AGAIN) {
            break; /* no more input, or close_notify (0), after which the underlying connection reports the end */
        } else if (gnutls_error_is_fatal((int)len) || len == GNUTLS_E_REHANDSHAKE) {
            link_distrust(link, (int)len);
        }
    }
}

/* Closes the link and returns false if its first received byte doesn't begin a TLS handshake or alert record. Without
 * this check, GnuTLS would mistake some plaintext for the start of a ClientHello in an old format, and wait for the
 * rest. */
static bool link_looks_like_tls(struct link *link, uint8_t first)
{
    enum { RECORD_ALERT = 21, RECORD_HANDSHAKE = 22 };
    if (!link->has_begun && first != RECORD_HANDSHAKE && first != RECORD_ALERT) {
        (void)snprintf(link->reason, sizeof link->reason,
                       "it doesn't use TLS, and this node does: give all nodes --tls-ca, or none");
        link_refuse(link);
        return false;
    }
    link->has_begun = true;
    return true;
}

static void link_received(void *arg, const uint8_t *bytes, size_t len)
{
    struct link *link = arg;
    link_enter(link);
    link->input = (struct slice){.base = bytes, .len = len};
    if (link_looks_like_tls(link, bytes[0]) && (link->is_open || link_shake(link))) {
        link_read(link);
    }
    if (link->below != nullptr) {
        link_flush(link); /* sends any replies that GnuTLS has generated itself */
    }
    link->input = (struct slice){0};
    link_leave(link);
}

static void link_drained(void *arg)
{
    struct link *link = arg;
    link_enter(link);
    link->handed = 0;
    if (link->held.len == 0) {
        link->handlers->drained(link->arg);
    }
    link_leave(link);
}

static void link_closed(void *arg, enum connection_end end)
{
    struct link *link = arg;
    link_enter(link);
    link->below = nullptr;
    link->handlers->closed(link->arg, end);
    link_leave(link);
}

static const struct connection_handlers link_handlers = {
    .opened = link_opened, .received = link_received, .drained = link_drained, .closed = link_closed};

/* ---- the network interface ---- */

static struct connection *guarded_dial(void *impl, const char *host, uint16_t port,
                                       const struct connection_handlers *handlers, void *arg)
{
    struct network_tls *tls = impl;
    struct link *link = link_new(tls, GNUTLS_CLIENT);
    link->handlers = handlers;
    link->arg = arg;
    link->below = tls->below->dial(tls->below->impl, host, port, &link_handlers, link);
    return connection_of(link);
}

static void listener_accepted(void *arg, struct connection *connection, const char *remote)
{
    const struct guarded_listener *listener = arg;
    struct link *link = link_new(listener->tls, GNUTLS_SERVER);
    gnutls_certificate_server_set_request(link->session, GNUTLS_CERT_REQUIRE);
    link->below = connection;
    listener->tls->below->set_handlers(connection, &link_handlers, link);
    listener->accepted(listener->arg, connection_of(link), remote);
}

static enum error guarded_listen(void *impl, const char *host, uint16_t port,
                                 void (*accepted)(void *arg, struct connection *connection, const char *remote),
                                 void *arg, struct listener **listener, struct error_text *text)
{
    struct network_tls *tls = impl;
    struct guarded_listener *opened = calloc(1, sizeof *opened);
    CHECK(opened != nullptr);
    *opened = (struct guarded_listener){.tls = tls, .accepted = accepted, .arg = arg};
    enum error failed =
        tls->below->listen(tls->below->impl, host, port, listener_accepted, opened, &opened->below, text);
    if (failed != ERROR_NONE) {
        free(opened);
        return failed;
    }
    *listener = (struct listener *)opened;
    return ERROR_NONE;
}

static uint16_t guarded_listener_port(const struct listener *listener)
{
    const struct guarded_listener *guarded = (const struct guarded_listener *)listener;
    return guarded->tls->below->listener_port(guarded->below);
}

static void guarded_listener_close(struct listener *listener)
{
    struct guarded_listener *guarded = (struct guarded_listener *)listener;
    guarded->tls->below->listener_close(guarded->below);
    free(guarded);
}

static void guarded_set_handlers(struct connection *connection, const struct connection_handlers *handlers, void *arg)
{
    struct link *link = link_of(connection);
    link->handlers = handlers;
    link->arg = arg;
}

static void guarded_close(struct connection *connection)
{
    struct link *link = link_of(connection);
    if (link->below != nullptr) {
        link->tls->below->close(link->below);
        link->below = nullptr;
    }
    if (!link->is_busy) {
        link_free(link);
    }
}

static bool guarded_proves(const struct connection *connection, const char *name)
{
    const struct link *link = link_of(connection);
    unsigned n = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(link->session, &n);
    gnutls_x509_crt_t certificate;
    if (chain == nullptr || n == 0 || gnutls_x509_crt_init(&certificate) != 0) {
        return false;
    }
    bool is_its = gnutls_x509_crt_import(certificate, &chain[0], GNUTLS_X509_FMT_DER) == 0 &&
                  gnutls_x509_crt_check_hostname2(certificate, name, GNUTLS_VERIFY_DO_NOT_ALLOW_WILDCARDS) != 0;
    gnutls_x509_crt_deinit(certificate);
    return is_its;
}

static const char *guarded_reason(const struct connection *connection)
{
    return link_of(connection)->reason;
}

enum error network_tls_open(const struct network *below, const struct network_tls_files *files, struct network *network,
                            struct network_tls **tls, struct error_text *text)
{
    struct identity *identity;
    enum error failed = identity_read(files, &identity, text);
    if (failed != ERROR_NONE) {
        return failed;
    }
    struct network_tls *opened = calloc(1, sizeof *opened);
    CHECK(opened != nullptr);
    opened->below = below;
    opened->identity = identity;
    *network = (struct network){
        .impl = opened,
        .listen = guarded_listen,
        .listener_port = guarded_listener_port,
        .listener_close = guarded_listener_close,
        .dial = guarded_dial,
        .set_handlers = guarded_set_handlers,
        .send = guarded_send,
        .unsent = guarded_unsent,
        .close = guarded_close,
        .proves = guarded_proves,
        .reason = guarded_reason,
    };
    *tls = opened;
    return ERROR_NONE;
}

enum error network_tls_reload(struct network_tls *tls, const struct network_tls_files *files, struct error_text *text)
{
    struct identity *newer;
    enum error failed = identity_read(files, &newer, text);
    if (failed == ERROR_NONE) {
        failed = identity_check(newer, text);
    }
    if (failed != ERROR_NONE) {
        identity_let_go(newer);
        return failed;
    }
    identity_let_go(tls->identity);
    tls->identity = newer;
    return ERROR_NONE;
}

enum error network_tls_check(const struct network_tls *tls, struct error_text *text)
{
    return identity_check(tls->identity, text);
}

void network_tls_close(struct network_tls *tls)
{
    if (tls != nullptr) {
        identity_let_go(tls->identity);
        free(tls);
    }
}
