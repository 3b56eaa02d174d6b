/* batond health: sends GET /health to the local node, and exits with 0 if the node can serve. It finds the node from
 * the same flags and environment that the node was given. It is meant for health checks of containers, whose images
 * have no other program that finds the port and speaks TLS. */
#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "tools/common.h"
#include "tools/tools.h"

enum { HEALTH_ANSWER_MS = 4000 };

static void url_print(const struct options *options, const struct endpoints *endpoints, char *url, size_t size)
{
    struct address_text address;
    const char *host = host_is_any(endpoints->http.host) ? "127.0.0.1" : endpoints->http.host;
    spec_address_print(host, endpoints->http.port, &address);
    (void)snprintf(url, size, "%s://%s/health", options->tls_cert == nullptr ? "http" : "https", address.text);
}

/* Requests `url`, and prints the response body, which explains the node's status. Returns the exit code.
 *
 * The certificate isn't verified, because it may list only the names that remote clients use. That is safe: no secret
 * is sent, and anyone who could impersonate the node here could also stop it. The CA paths are cleared because libcurl
 * would otherwise still parse the system's CAs, which takes most of this command's CPU time. */
static int ask(const char *url)
{
    CHECK(curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK);
    CURL *curl = curl_easy_init();
    long status = 0;
    CHECK(curl != nullptr && curl_easy_setopt(curl, CURLOPT_URL, url) == CURLE_OK &&
          curl_easy_setopt(curl, CURLOPT_PROXY, "") == CURLE_OK &&
          curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)HEALTH_ANSWER_MS) == CURLE_OK &&
          curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L) == CURLE_OK &&
          curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L) == CURLE_OK);
    (void)curl_easy_setopt(curl, CURLOPT_CAINFO, (char *)nullptr);
    (void)curl_easy_setopt(curl, CURLOPT_CAPATH, (char *)nullptr);
    CURLcode code = curl_easy_perform(curl);
    if (code != CURLE_OK) {
        (void)fprintf(stderr, "batond: no response from %s: %s\n", url, curl_easy_strerror(code));
    } else {
        CHECK(curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status) == CURLE_OK);
    }
    curl_easy_cleanup(curl);
    curl_global_cleanup();
    return status == 200 ? EXIT_ASKED : EXIT_RUNTIME;
}

/* ---- the node's address ---- */

/* The only settings of the node that this command reads, as variables or as flags. The others may name files that are
 * being changed. That doesn't affect a running node, so it must not fail the check. */
static const char *const asked[] = {"BATON_HTTP", "BATON_CLUSTER", "BATON_NODE", "BATON_TLS_CERT", "BATON_TLS_KEY"};

static char *environment(const char *name)
{
    for (size_t i = 0; i < _Countof(asked); i++) {
        if (slice_equal(text_skip_bom(slice_of(name)), slice_of(asked[i]))) {
            return getenv(name);
        }
    }
    return nullptr;
}

static enum error where(int argc, char *argv[], struct options *options, struct endpoints *endpoints,
                        struct error_text *text)
{
    const char *values[] = {nullptr, nullptr, nullptr, nullptr, nullptr};
    const struct tool_flag flags[] = {
        {.name = "--http", .value = &values[0]},    {.name = "--cluster", .value = &values[1]},
        {.name = "--node", .value = &values[2]},    {.name = "--tls-cert", .value = &values[3]},
        {.name = "--tls-key", .value = &values[4]},
    };
    enum { FLAGS = _Countof(flags) };
    char insecure[] = "--insecure";
    char names[FLAGS][16];
    char *few[2 * FLAGS + 3] = {argv[0], insecure};
    int n = 2;
    enum error error = tool_take_flags(&argc, argv, flags, FLAGS, text);
    for (size_t i = 0; error == ERROR_NONE && i < FLAGS; i++) {
        if (values[i] != nullptr) {
            (void)snprintf(names[i], sizeof names[i], "%s", flags[i].name);
            few[n++] = names[i];
            few[n++] = (char *)values[i];
        }
    }
    if (error == ERROR_NONE && options_parse(options, n, few, environment, text) != OPTIONS_RUN) {
        error = ERROR_INVALID;
    }
    return error != ERROR_NONE
               ? error
               : options_resolve(options, options->has_cluster ? &options->cluster : nullptr, endpoints, text);
}

int tool_health(int argc, char *argv[])
{
    struct options options = {.has_cluster = false};
    struct endpoints endpoints;
    struct error_text text = {{0}};
    int code = EXIT_USAGE;
    if (argc == 3 && strcmp(argv[2], "--help") == 0) {
        options_print_help(stdout);
        return EXIT_ASKED;
    }
    if (where(argc, argv, &options, &endpoints, &text) != ERROR_NONE) {
        (void)tool_fail(ERROR_INVALID, "health", &text);
    } else {
        char url[LIMIT_ADDRESS_BYTES + 32];
        url_print(&options, &endpoints, url, sizeof url);
        code = ask(url);
    }
    options_close(&options);
    return code;
}
