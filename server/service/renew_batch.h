/* renew_batch: splits the renewals of POST /renew into portions (portion.h). Each portion is submitted as one command,
 * and `request->parsed.command` always holds the current portion. */
#ifndef BATON_SERVICE_RENEW_BATCH_H
#define BATON_SERVICE_RENEW_BATCH_H

#include "service/request.h"

/* Narrows the request's command to its first portion. */
void renew_batch_begin(struct request *request);

/* Call this when the current portion's results have been rendered into `answer`. If renewals remain, moves the results
 * into the request, sets the command to the next portion and returns true. After the last portion, puts the results of
 * all portions into `answer` and returns false. */
bool renew_batch_advance(struct request *request, struct api_answer *answer) MUST_CHECK;

#endif
