/* renew_batch: POST /renew in portions (portion.h). Each portion is one command, and the request's own holds the current one. */
#ifndef BATON_SERVICE_RENEW_BATCH_H
#define BATON_SERVICE_RENEW_BATCH_H

#include "service/request.h"

/* Narrows the request's command to its first portion. */
void renew_batch_begin(struct request *request);

/* `answer` has the results of the current portion. True: it took them, and the command is now the next portion. False: that was
 * the last, and `answer` has the results of all. */
bool renew_batch_advance(struct request *request, struct api_answer *answer) MUST_CHECK;

#endif
