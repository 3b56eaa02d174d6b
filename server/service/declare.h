/* declare: prepares a command before it is submitted: validates its timetable, and adapts it to the cluster's feature
 * version. */
#ifndef BATON_SERVICE_DECLARE_H
#define BATON_SERVICE_DECLARE_H

#include "service/request.h"

/* Validates and normalizes the request's timetable, if it has one. While a member is too old for them, it drops the DST marker and
 * the optional fields of a declaration, a withdrawal, an acquire or a release, so that jobs keep running. It never drops a
 * restriction, but refuses the request. False: the request was answered and freed. */
bool request_prepare_declaration(struct request *request);
/* Puts an admin's origin into the command; the replica drops it in an older cluster. False: the request needs it, and was refused. */
bool request_prepare_origin(struct request *request) MUST_CHECK;

#endif
