/* lookup: reads jobs and hosts from the service. An error about an unknown name suggests similar names. */
#ifndef BATON_CLI_FLEET_LOOKUP_H
#define BATON_CLI_FLEET_LOOKUP_H

#include "cli/api/listing.h"
#include "cli/api/suggest.h"
#include "shared/time/timetable.h"
#include "shared/time/zone_cache.h"

/* Sends a request for the item that the command's argument names; `suffix` follows the name in the path. Returns the
 * response, or NULL after reporting the error. */
json_t *lookup_call(struct request *request, const struct collection *collection, const char *method,
                    const char *suffix, const json_t *body);

/* Like `lookup_call`, but sends a `call` that the caller has built. An unknown name is reported as "there is no NOUN
 * NAME". */
json_t *lookup_send(struct request *request, const struct collection *collection, const char *noun,
                    struct baton_call *call);

/* Reads the status of the job `id` for use in a hint. Returns NULL on any failure, without reporting it, and also if
 * `request` has already failed. */
json_t *lookup_peek_job(const struct request *request, const char *id);

/* Sleeps for `delay_ms`, and then GETs `path`, which it frees. While the service is unavailable, it retries for up to 5
 * minutes. Returns the response, or NULL for a 404 or after reporting an error. */
json_t *lookup_poll(struct request *request, char *path, long delay_ms);

/* Parses the timetable in a job's status into `timetable`, whose time zone stays owned by `zones`. Returns false, with
 * the reason in `why`, if that fails. */
bool lookup_timetable(const json_t *job, struct zone_cache *zones, int64_t now_s, struct timetable *timetable,
                      char *why, size_t why_size);

/* Prints `sentence` on standard error, followed by the names in `collection` that are most similar to the command's
 * argument. */
void lookup_suggest(struct request *request, const struct collection *collection, const char *sentence);

/* These two read a field of a response. A missing field gives 0 or false. */
int64_t field_number(const json_t *object, const char *key);
bool field_flag(const json_t *object, const char *key);

json_t *field_instant_new(int64_t at_s); /* a new JSON string, in the service's timestamp format */

#endif
