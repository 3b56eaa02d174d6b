/* static_files: serves the embedded files: the dashboard, /docs, their assets, and the OpenAPI file.
 *
 * The Content-Security-Policy lets a page run only our own scripts and connect only to this node, and forbids showing
 * it in a frame. With `no-cache`, a browser requests each file again on every load, so that a page is never combined
 * with cached files of another version. */
#include "base/check.h"
#include "service/response.h"
#include "service/routes.h"
#include "service/service_private.h"
#include "web/web.h"

/* The hash of the inline script in web/index.html, by which the Content-Security-Policy allows that script. Update it
 * whenever the script changes. */
#define INLINE_SCRIPT_HASH "'sha256-ATGihXx+lD4/qb5fJYHvHND9TpKQC9kgHcMoKsDTytM='"
#define PAGE_POLICY                                                                                                    \
    "default-src 'none'; script-src 'self' " INLINE_SCRIPT_HASH                                                        \
    "; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; "                                        \
    "form-action 'none'; frame-ancestors 'none'"

enum {
    SHORT_HEADER_BYTES = 64,
    PERMANENT_REDIRECT = 308,
};
static_assert(LIMIT_NAME_BYTES + LEADER_TEXT_BYTES + sizeof PAGE_POLICY + ANSWER_HEADERS * SHORT_HEADER_BYTES <=
                  LIMIT_HTTP_ANSWER_BYTES - HTTP_OWN_HEADER_BYTES,
              "http keeps room for the longest headers");

/* Redirects "/docs/" to "/docs", because the page's relative URLs resolve correctly only without the trailing slash.
 * The Location is relative too, so that the path prefix of a reverse proxy is kept. */
static void request_redirect_to_docs(struct request *request)
{
    struct api_answer answer;
    struct answer_headers headers;
    api_answer_init(&answer);
    answer.status = PERMANENT_REDIRECT;
    answer_headers_fill(&headers, request->service, &answer);
    answer_headers_add(&headers, "Location", "../docs");
    request_count_answer(request, answer.status);
    exchange_answer(request->exchange, answer.status, headers.list, headers.n, slice_of(""));
    api_answer_close(&answer);
    request_release(request);
}

void request_hand_out(struct request *request)
{
    struct web_file file;
    struct slice path = exchange_path(request->exchange);
    if (slice_equal(path, slice_of("/docs/"))) {
        request_redirect_to_docs(request);
        return;
    }
    if (!web_find(path, &file)) {
        request_refuse(request, API_NOT_FOUND, "This version has no such file. Load the page again.");
        return;
    }
    struct api_answer answer;
    struct answer_headers headers;
    api_answer_init(&answer);
    answer.status = 200;
    answer.content_type = file.content_type;
    answer_headers_fill(&headers, request->service, &answer);
    answer_headers_add(&headers, "Content-Security-Policy", PAGE_POLICY);
    answer_headers_add(&headers, "X-Content-Type-Options", "nosniff");
    answer_headers_add(&headers, "Referrer-Policy", "no-referrer");
    answer_headers_add(&headers, "Cache-Control", "no-cache");
    request_count_answer(request, answer.status);
    exchange_answer(request->exchange, answer.status, headers.list, headers.n, file.bytes);
    api_answer_close(&answer);
    request_release(request);
}
