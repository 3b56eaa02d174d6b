/* declare: completes and checks a request's command before it is submitted. */
#ifndef BATON_SERVICE_DECLARE_H
#define BATON_SERVICE_DECLARE_H

#include "service/request.h"

/* Validates and normalizes the request's timetable, if it has one. Adds the actor (who gave the order) and the reason
 * to an admin's command. Refuses a command that needs a newer feature version than the cluster's. Returns false if the
 * error response was sent and the request freed. */
bool request_prepare_command(struct request *request) MUST_CHECK;

#endif
