/* One request to a secret URL. It shares nothing with the service's client: no token, no CA file, no connection. */
#include <curl/curl.h>
#include <stdio.h>
#include <string.h>

#include "lib/trust.h"
#include "notify/receiver.h"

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

static size_t discard(const char *bytes, size_t size, size_t count, void *context)
{
    (void)bytes;
    (void)context;
    return size * count;
}

/* The status decides, even if the rest of the response never comes. libcurl's detailed errors would name the host. */
static void webhook_judge(CURL *easy, CURLcode code, struct attempt *attempt)
{
    long status = 0;
    curl_off_t retry_after_s = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    (void)curl_easy_getinfo(easy, CURLINFO_RETRY_AFTER, &retry_after_s);
    attempt->is_accepted = status / 100 == 2;
    attempt->is_too_large = status == 400 || status == 413;
    if (retry_after_s > 0) {
        attempt->retry_after_ms =
            retry_after_s < RETRY_AFTER_MAX_MS / 1000 ? (uint64_t)retry_after_s * 1000 : RETRY_AFTER_MAX_MS;
    }
    if (status == 0) {
        (void)snprintf(attempt->error, sizeof attempt->error, "%s", curl_easy_strerror(code));
    } else {
        (void)snprintf(attempt->error, sizeof attempt->error, "HTTP status %ld%s", status,
                       status / 100 == 3 ? ": redirects are not followed, so put the final URL into the file" : "");
    }
}

void webhook_send(struct receiver *receiver)
{
    char url[SECRET_BYTES_MAX + 1];
    if (webhook_read_url(receiver, url)) {
        CURL *easy = allocated(curl_easy_init());
        struct curl_slist *headers = allocated(curl_slist_append(NULL, "Content-Type: application/json"));
        headers = allocated(curl_slist_append(headers, "Expect:"));
        (void)curl_easy_setopt(easy, CURLOPT_URL, url);
        (void)curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
        (void)curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)receiver->timeout_ms);
        (void)curl_easy_setopt(easy, CURLOPT_USERAGENT, "baton/" BATON_VERSION);
        (void)curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, discard);
        if (receiver->message.body != NULL) {
            (void)curl_easy_setopt(easy, CURLOPT_HTTPHEADER, headers);
            (void)curl_easy_setopt(easy, CURLOPT_POSTFIELDS, receiver->message.body);
        }
        trust_system(easy);
        webhook_judge(easy, curl_easy_perform(easy), &receiver->attempt);
        curl_easy_cleanup(easy);
        curl_slist_free_all(headers);
    }
    explicit_bzero(url, sizeof url);
}
