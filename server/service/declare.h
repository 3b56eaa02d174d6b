/* declare: prepares a command before it is submitted: validates its timetable, and adapts it to the cluster's feature
 * version. */
#ifndef BATON_SERVICE_DECLARE_H
#define BATON_SERVICE_DECLARE_H

#include "service/request.h"

/* Validates and normalizes the request's timetable, if it has one. While a member is too old for them, drops the DST
 * marker and the optional fields, so that jobs keep running. A restriction is never dropped: the request is refused
 * instead. Returns false if the error response was sent and the request freed. */
bool request_prepare_declaration(struct request *request);
/* Adds the actor and the reason to an admin's command; in an older cluster, the replica drops them. Returns false if it
 * has refused an acknowledgement because the cluster is too old for it. */
bool request_prepare_origin(struct request *request) MUST_CHECK;

#endif
