/* notifier: the loop of `baton notify`. It stands by for the lock, and while it holds it observes, sends and records. */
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

/* Until SIGTERM or SIGINT, or until the service rejects the token or the name before it has ever accepted them. Returns the
 * exit code. */
int notifier_run(struct notifier_setup *setup);

#endif
