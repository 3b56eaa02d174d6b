/* text: the phrases that the texts of several problems share. */
#ifndef BATON_PROBLEMS_TEXT_H
#define BATON_PROBLEMS_TEXT_H

#include "base/duration_text.h"
#include "core/model/outcome.h"

/* Appends a sentence that says that an expired certificate kept hosts from connecting, unless `expired_s` is 0. */
void append_certificate_lapse(struct buffer *text, int64_t expired_s);

/* Appends why a running agent may count as down: the certificate lapse, or a hint if `expired_s` is 0. */
void append_cause_of_silence(struct buffer *text, int64_t expired_s);

/* Appends who set a pause or drain, and why: "by ann: change freeze", or "by ann." if no reason was given. */
void append_actor_and_reason(struct buffer *text, const struct freeze_view *freeze);

#endif
