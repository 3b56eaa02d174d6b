/* lookup: reads jobs and hosts, and explains a 404, which means either an older cluster or an unknown name. */
#ifndef BATON_CLI_FLEET_LOOKUP_H
#define BATON_CLI_FLEET_LOOKUP_H

#include "cli/api/listing.h"
#include "cli/api/suggest.h"
#include "shared/time/timetable.h"
#include "shared/time/zone_cache.h"

/* Sends a request for the item that the command's argument names; `suffix` follows the name in the path. Returns the response, or
 * NULL after reporting the error. */
json_t *lookup_call(struct request *request, const struct collection *collection, const char *method,
                    const char *suffix, const json_t *body);

/* The same for any request about that item. A 404 is reported as "there is no NOUN NAME". */
json_t *lookup_send(struct request *request, const struct collection *collection, const char *noun,
                    struct baton_call *call);

/* A job's status, as request_peek reads it. NULL also if the request has failed already. */
json_t *lookup_peek_job(const struct request *request, const char *id);

/* Sleeps and then reads `path`, which it frees, through an outage of up to 5 minutes. NULL: a 404, or an error was reported. */
json_t *lookup_poll(struct request *request, char *path, long delay_ms);

/* The timetable in a job's status. Its zone belongs to `zones`. False: `why` says what is wrong. */
bool lookup_timetable(const json_t *job, struct zone_cache *zones, int64_t now_s, struct timetable *timetable,
                      char *why, size_t why_size);

/* Prints `sentence` on standard error, with the names that are closest to the command's argument. */
void lookup_suggest(struct request *request, const struct collection *collection, const char *sentence);

/* Fields of a response. A missing one is 0 or false. */
int64_t field_number(const json_t *object, const char *key);
bool field_flag(const json_t *object, const char *key);

json_t *field_instant_new(int64_t at_s); /* as the service writes it */

#endif
