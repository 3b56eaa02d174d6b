/* access: the role that each route requires of an API token. The switch has no default case, so the compiler reports a
 * route that is missing from it. */
#include "api/api.h"

enum api_access api_route_access(enum api_route route)
{
    switch (route) {
    case API_HEALTH:
    case API_HEALTH_LIVE:
    case API_HEALTH_READY:
    case API_DASHBOARD:
    case API_DOCS:
    case API_ASSET:
    case API_OPENAPI:
    case API_FLEETLOCK_LOCK: /* the FleetLock protocol has no API tokens */
    case API_FLEETLOCK_UNLOCK:
        return API_ACCESS_OPEN;
    case API_LOCK_STATUS:
    case API_LOCK_LIST:
    case API_SCHEDULE_GET:
    case API_SCHEDULE_LIST:
    case API_SCHEDULE_RUNS:
    case API_TIMETABLE_GET:
    case API_TIMETABLE_LIST:
    case API_FIRINGS:
    case API_GROUP_GET:
    case API_GROUP_LIST:
    case API_FREEZE_GET:
    case API_FREEZE_LIST:
    case API_HOST_LIST:
    case API_HOST_GET:
    case API_JOB_LIST:
    case API_JOB_GET:
    case API_ROUNDS:
    case API_REPORT:
    case API_ACTION_LIST:
    case API_EVENTS:
    case API_METRICS:
    case API_CLUSTER:
        return API_ACCESS_READ;
    case API_ACQUIRE:
    case API_ACQUIRE_BATCH:
    case API_RENEW:
    case API_RELEASE:
    case API_RENEW_BATCH:
    case API_TIMETABLE_PUT: /* the state machine restricts a timetable marked `enforced` to admins */
    case API_TIMETABLE_DELETE:
    case API_HEARTBEAT:
    case API_NOTIFIER_PUT:
    case API_NOTIFIER_GET:
        return API_ACCESS_LOCK;
    case API_REVOKE:
    case API_SCHEDULE_PUT:
    case API_SCHEDULE_DELETE:
    case API_TRIGGER:
    case API_STOP:
    case API_HALT_DELETE:
    case API_ACK_PUT:
    case API_ACK_DELETE:
    case API_OCCURRENCES_CLEAR:
    case API_GROUP_PUT:
    case API_GROUP_DELETE:
    case API_FREEZE_PUT:
    case API_FREEZE_DELETE:
    case API_HOST_DELETE:
    case API_DRAIN_PUT:
    case API_DRAIN_DELETE:
    case API_MEMBER_ADD:
    case API_MEMBER_REMOVE:
    case API_TRANSFER:
    case API_BACKUP:
    case API_ROUTE_NONE:
    case API_ROUTES:
        break;
    }
    return API_ACCESS_ADMIN;
}
