/* declare: prepares a command before it is submitted: validates its timetable, and adapts it to the cluster's feature
 * version. */
#ifndef BATON_SERVICE_DECLARE_H
#define BATON_SERVICE_DECLARE_H

#include "service/request.h"

/* Validates and normalizes the request's timetable, if it has one, and adapts the command to the cluster's feature
 * version. While a member is too old for them, the timetable's daylight saving (DST) marker and optional fields such as
 * `start_within_ms` are dropped, so that jobs keep running. Non-empty constraints, such as a job's group or the jobs
 * that must run before it, are not dropped: the request is refused instead. Returns false if the error response was
 * sent and the request freed. */
bool request_prepare_declaration(struct request *request);
/* Adds the actor (who gave the order) and the reason to an admin's command. If the cluster's feature version is too old
 * for them, the replica drops them later. A request that sets or removes the acknowledgement of a job's problem is
 * refused in such a cluster: this function then sends the error response, frees the request and returns false. */
bool request_prepare_origin(struct request *request) MUST_CHECK;

#endif
