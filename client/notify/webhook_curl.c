/* Sends one request to a webhook or heartbeat URL, which is a secret. The request shares nothing with the client for
 * the service: no API token, no CA file and no connection. */
#include <curl/curl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "lib/trust.h"
#include "notify/receiver.h"
#include "run/output/excerpt.h"

enum { RESPONSE_BYTES = 4096, QUOTE_BYTES = 200, URL_SECRET_BYTES_MIN = 12 };

/* The beginning of a response's body. */
struct response {
    char bytes[RESPONSE_BYTES + 1];
    size_t len;
};

bool webhook_read_url(struct receiver *receiver, char url[SECRET_BYTES_MAX + 1])
{
    char why[256];
    struct attempt *attempt = &receiver->attempt;
    if (secret_take(receiver->url_file, &receiver->piped_url, url, why, sizeof why) != SECRET_OK) {
        const char *fault = strncmp(why, "token ", 6) == 0 ? why + 6 : why;
        (void)snprintf(attempt->error, sizeof attempt->error, "%s %s", receiver->name, fault);
        return false;
    }
    CURLU *parts = allocated(curl_url());
    bool is_url = (strncasecmp(url, "http://", 7) == 0 || strncasecmp(url, "https://", 8) == 0) &&
                  curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK;
    curl_url_cleanup(parts);
    if (!is_url) {
        (void)snprintf(attempt->error, sizeof attempt->error,
                       "%s file %.150s must hold a URL that begins with https:// or http://", receiver->name,
                       receiver->url_file);
    }
    return is_url;
}

static size_t response_append(const char *bytes, size_t size, size_t count, void *context)
{
    struct response *response = context;
    size_t len = MIN(size * count, RESPONSE_BYTES - response->len);
    memcpy(response->bytes + response->len, bytes, len);
    response->len += len;
    return size * count;
}

/* Writes the beginning of the response's body to `quote` as one line, for an error message. A server may echo the
 * secret URL, so the URL's path and each long part of the URL are masked. */
static void response_quote(const struct response *response, const char *url, char quote[QUOTE_BYTES + 1])
{
    char secrets[2 * SECRET_BYTES_MAX + 16];
    const char *path = strchr(strstr(url, "://") + 3, '/');
    char *end = secrets + sprintf(secrets, "SECRET=%s", path != nullptr ? path : "");
    for (size_t len; *url != 0; url += len + (url[len] != 0 ? 1 : 0)) {
        len = strcspn(url, "/?&=:@#");
        end += len >= URL_SECRET_BYTES_MIN ? sprintf(end, "\n%.*s", (int)len, url) : 0;
    }
    char text[4 * RESPONSE_BYTES + 1];
    excerpt_render(response->bytes, response->len, (char *[]){secrets, nullptr}, text, sizeof text);
    explicit_bzero(secrets, sizeof secrets);
    size_t len = 0;
    const char *at = text;
    for (; *at != 0 && len < QUOTE_BYTES; at++) {
        if (*at != ' ' && *at != '\n') {
            quote[len++] = *at;
        } else if (len > 0 && quote[len - 1] != ' ') {
            quote[len++] = ' ';
        }
    }
    for (; ((unsigned char)*at & 0xc0) == 0x80; at--) {
        len--;
    }
    quote[len] = 0;
}

static bool response_says_too_long(const struct response *response)
{
    static const char *const words[] = {"too long", "too_long", "too large", "too_large", "too big"};
    for (size_t i = 0; i < _Countof(words); i++) {
        if (strcasestr(response->bytes, words[i]) != nullptr) {
            return true;
        }
    }
    return false;
}

/* healthchecks.io responds with status 200 even if it hasn't recorded a ping, and says so only in the body. Returns the
 * explanation for such a response, and NULL for any other. */
static const char *response_explain_ignored(const struct response *response)
{
    if (strstr(response->bytes, "OK (not found)") == response->bytes) {
        return "OK (not found): the service has no check with this URL";
    }
    if (strstr(response->bytes, "OK (rate limited)") == response->bytes) {
        return "OK (rate limited): the service has ignored the request, because the check gets too many";
    }
    return nullptr;
}

/* Fills `receiver->attempt` from the result of the request. A 2xx status normally means that the message was accepted,
 * even if the rest of the response never arrives. Only libcurl's generic error texts are used, because its detailed
 * ones would reveal the URL's host. */
static void webhook_judge(CURL *easy, CURLcode code, const char *url, const struct response *response,
                          struct receiver *receiver)
{
    struct attempt *attempt = &receiver->attempt;
    long status = 0;
    curl_off_t retry_after = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    (void)curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &retry_after);
    const char *ignored = response_explain_ignored(response);
    if (ignored != nullptr) {
        (void)snprintf(attempt->error, sizeof attempt->error, "HTTP status %ld: %s", status, ignored);
        attempt->retry_after_ms = HEARTBEAT_MS; /* quick retries would exceed the limit of 5 pings a minute */
        return;
    }
    attempt->is_accepted = status / 100 == 2;
    attempt->is_too_large = status == 400 || status == 413 || status == 422 || response_says_too_long(response);
    if (retry_after > 0) {
        uint64_t unit_ms = body_retry_after_is_ms(url, receiver->format.body, response->bytes) ? 1 : 1000;
        attempt->retry_after_ms = MIN((uint64_t)retry_after, RETRY_AFTER_MAX_MS / unit_ms) * unit_ms;
    }
    if (trust_lacks_cas(&(struct trust_failure){.easy = easy, .code = code})) {
        (void)snprintf(attempt->error, sizeof attempt->error,
                       "TLS: this system has no CA bundle; install ca-certificates, or set SSL_CERT_FILE");
    } else if (status == 0) {
        (void)snprintf(attempt->error, sizeof attempt->error, "%s", curl_easy_strerror(code));
    } else {
        char quote[QUOTE_BYTES + 1];
        response_quote(response, url, quote);
        const char *reason =
            status / 100 == 3 ? "redirects are not followed, so put the final URL into the file" : quote;
        (void)snprintf(attempt->error, sizeof attempt->error, "HTTP status %ld%s%s", status, reason[0] != 0 ? ": " : "",
                       reason);
    }
}

void webhook_send(struct receiver *receiver)
{
    char url[SECRET_BYTES_MAX + 1];
    if (webhook_read_url(receiver, url)) {
        CURL *easy = allocated(curl_easy_init());
        struct response response = {0};
        char type[64];
        (void)snprintf(type, sizeof type, "Content-Type: %s", body_content_type(receiver->format.body));
        struct curl_slist *headers = allocated(curl_slist_append(nullptr, type));
        headers = allocated(curl_slist_append(headers, "Expect:"));
        (void)curl_easy_setopt(easy, CURLOPT_URL, url);
        (void)curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
        (void)curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)receiver->timeout_ms);
        (void)curl_easy_setopt(easy, CURLOPT_USERAGENT, "baton/" BATON_VERSION);
        (void)curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, response_append);
        (void)curl_easy_setopt(easy, CURLOPT_WRITEDATA, &response);
        if (receiver->message.body != nullptr) {
            (void)curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
            (void)curl_easy_setopt(easy, CURLOPT_POSTFIELDS, receiver->message.body);
        }
        trust_system(easy);
        webhook_judge(easy, curl_easy_perform(easy), url, &response, receiver);
        curl_easy_cleanup(easy);
        curl_slist_free_all(headers);
    }
    explicit_bzero(url, sizeof url);
}
