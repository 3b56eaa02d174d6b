/* notifier: the main loop of `baton notify`. A notifier stands by until it gets the lock that elects the active
 * notifier. While it holds the lock, it reads GET /status, sends messages about problems and recoveries, and records
 * what it has sent. */
#ifndef BATON_NOTIFY_NOTIFIER_H
#define BATON_NOTIFY_NOTIFIER_H

#include "base/log/log.h"
#include "baton.h"
#include "notify/receiver.h"

struct notifier_setup {
    struct baton *client;
    bool has_dashboard_url;
    const char *name;
    const char *prefix; /* NULL: all jobs */
    struct rules rules;
    struct receiver receivers[RECEIVERS];
    struct receiver heartbeat;
    struct log log;
};

/* Runs the notifier until SIGTERM or SIGINT, and returns the exit code. It also returns if it can't start, or if the
 * service rejects the API token or the name without ever having accepted them. */
int notifier_run(struct notifier_setup *setup);

#endif
