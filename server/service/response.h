/* response: sends responses and counts them in the metrics. An item of POST /acquisitions uses the same functions, but
 * its body is stored in the batch instead of being sent. */
#ifndef BATON_SERVICE_RESPONSE_H
#define BATON_SERVICE_RESPONSE_H

#include "service/request.h"

#define ANSWER_HEADERS 8u
struct answer_headers {
    struct http_header list[ANSWER_HEADERS];
    size_t n;
    char key[LIMIT_OCCURRENCE_BYTES + 1];
    char retry_after[16];
};
/* Fills in the common headers and those that `answer` asks for. The values point into `answer`, the service, and
 * `headers` itself. */
void answer_headers_fill(struct answer_headers *headers, struct service *service, const struct api_answer *answer);
void answer_headers_add(struct answer_headers *headers, const char *name, const char *value);
void request_count_answer(const struct request *request, unsigned status);

/* Prepares a response in the format that the request's client reads: JSON, FleetLock's JSON, or plain text. */
void request_init_answer(const struct request *request, struct api_answer *answer);

/* Each of these sends the response and frees the request. */
void request_answer(struct request *request, struct api_answer *answer); /* closes `answer` */
void request_refuse(struct request *request, enum api_code code, const char *detail);
void request_refuse_status(struct request *request, enum operation_status status); /* any but OPERATION_APPLIED */

/* These send the response, but don't free the request. */
void request_send_problem(struct request *request, enum api_code code, const char *detail);
void request_send_given_back(struct request *request, struct slice new_key); /* see api_render_given_back */
/* Sends an error response for an exchange that has no request object. */
void service_refuse(struct service *service, struct exchange *exchange, enum api_code code, const char *detail);

/* Logs a call of an admin route with an admin token, and publishes it as an event. */
void request_note_admin(const struct request *request, unsigned status);
/* Whether the request acts with admin rights. The result is valid only after request_authorize. */
bool is_admin_call(const struct api_request *request);

#endif
