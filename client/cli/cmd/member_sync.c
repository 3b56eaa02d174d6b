/* baton member sync: keeps the cluster's membership in line with the replica count of a Kubernetes StatefulSet. New
 * pods join by themselves, so this adds no members. It removes "surplus" members: those whose ordinal, the N in the pod
 * name NAME-N, is at or above the count. If that would shrink the cluster below `LEAST_VOTERS`, it scales the
 * StatefulSet back up instead. Each pass reads the current state from the cluster and from Kubernetes, so any number of
 * instances may run at once. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "cli/api/request.h"
#include "cli/api/statefulset.h"
#include "cli/cmd/command.h"
#include "lib/result.h"

enum {
    LEAST_VOTERS = 3, /* a cluster that has reached this many voters refuses to shrink below it */
    TIMEOUT_MS = 3000,
    IDLE_MS = 1000,
    BUSY_MS = 250,
    READ_ATTEMPTS = 3,
    /* The total time for which `stop_pod` obeys Kubernetes' Retry-After: half of a pod's termination grace period. */
    THROTTLED_MOST_MS = 30000,
};

enum sync_state { SYNC_DONE, SYNC_SURPLUS, SYNC_UNKNOWN };

struct sync {
    struct request request;
    struct statefulset set;
    int voters;
    int highest;             /* the highest ordinal among the members and a joining node; -1 if there is none */
    uint64_t retry_after_ms; /* the Retry-After of the service's last response; 0 if it had none */
    char said[1024];
};

/* Prints `text` unless it equals the previous message, so that repeated passes don't repeat their messages. */
static void say(struct sync *sync, const char *text)
{
    if (strcmp(text, sync->said) != 0) {
        command_complain("%s", text);
        (void)snprintf(sync->said, sizeof sync->said, "%s", text);
    }
}

/* Sleeps for `ms`, or longer if the service or Kubernetes has sent a longer Retry-After since the last sleep. */
static void sleep_ms(struct sync *sync, uint64_t ms)
{
    ms = MAX(ms, MAX(sync->retry_after_ms, sync->set.retry_after_ms));
    sync->retry_after_ms = sync->set.retry_after_ms = 0;
    const struct timespec span = {.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000};
    (void)nanosleep(&span, nullptr);
}

static int ordinal_of(const struct sync *sync, const json_t *member)
{
    return statefulset_ordinal(&sync->set, json_string_value(json_object_get(member, "name")));
}

static bool read_members(struct sync *sync)
{
    struct baton_result result;
    json_t *cluster = nullptr;
    struct baton_call call = {.method = "GET", .path = "/cluster"};
    enum baton_status status = baton_call(sync->request.client, &call, &cluster, &result);
    const json_t *nodes = json_object_get(cluster, "nodes");
    size_t n_nodes = json_array_size(nodes);
    sync->voters = 0;
    sync->highest = ordinal_of(sync, json_object_get(cluster, "change"));
    for (size_t i = 0; i < n_nodes; i++) {
        const json_t *node = json_array_get(nodes, i);
        int ordinal = ordinal_of(sync, node);
        sync->voters += result_has_string(node, "role", "voter");
        sync->highest = ordinal > sync->highest ? ordinal : sync->highest;
    }
    json_decref(cluster);
    sync->retry_after_ms = result.remaining_ms;
    if (status != BATON_OK) {
        say(sync, result.text);
    }
    return n_nodes > 0; /* a node that is starting or stopping lists no members */
}

/* Checks whether any member is surplus. The members are read before the replica count, so that the count includes every
 * pod that had joined by then. A count of 0 stops the whole cluster, and makes no member surplus. */
static enum sync_state compare(struct sync *sync)
{
    if (!read_members(sync)) {
        return SYNC_UNKNOWN;
    }
    if (!statefulset_read(&sync->set)) {
        say(sync, sync->set.why);
        return SYNC_UNKNOWN;
    }
    return sync->set.replicas > 0 && sync->highest >= sync->set.replicas ? SYNC_SURPLUS : SYNC_DONE;
}

static void undo_scaling(struct sync *sync)
{
    char text[256];
    (void)snprintf(text, sizeof text,
                   "a cluster cannot shrink below %d voters: scaled StatefulSet %s back from %d to %d", LEAST_VOTERS,
                   sync->set.name, sync->set.replicas, LEAST_VOTERS);
    say(sync, statefulset_scale(&sync->set, LEAST_VOTERS) ? text : sync->set.why);
}

/* Removes one surplus member. A join in progress blocks every membership change except the removal of the joining pod,
 * which need not have the highest ordinal. So this tries each surplus ordinal, from the highest down. */
static void remove_surplus(struct sync *sync)
{
    for (int ordinal = sync->highest; ordinal >= sync->set.replicas; ordinal--) {
        char name[300];
        char text[sizeof sync->said];
        struct baton_result result;
        (void)snprintf(name, sizeof name, "%s-%d", sync->set.name, ordinal);
        char *path = request_path("/cluster/members/", name, "");
        struct baton_call call = {.method = "DELETE", .path = path, .may_repeat = true};
        enum baton_status status = baton_call(sync->request.client, &call, nullptr, &result);
        free(path);
        sync->retry_after_ms = result.remaining_ms;
        if (request_is_not_found(&result) || strcmp(result.code, "change_in_progress") == 0) {
            continue;
        }
        (void)snprintf(text, sizeof text, "removing %s: %.600s", name,
                       status == BATON_OK ? "it has no pod" : result.text);
        say(sync, text);
        if (status == BATON_OK || status == BATON_UNAVAILABLE || sync->retry_after_ms > 0) {
            return;
        }
    }
}

static enum sync_state sync_once(struct sync *sync)
{
    enum sync_state state = compare(sync);
    if (state == SYNC_DONE) {
        sync->said[0] = 0;
    } else if (state == SYNC_SURPLUS && sync->set.replicas < LEAST_VOTERS && sync->voters >= LEAST_VOTERS) {
        undo_scaling(sync);
    } else if (state == SYNC_SURPLUS) {
        remove_surplus(sync);
    }
    return state;
}

static int check(struct sync *sync)
{
    enum sync_state state = compare(sync);
    if (state == SYNC_SURPLUS) {
        command_complain("%s-%d is a member, but the StatefulSet has %d replicas", sync->set.name, sync->highest,
                         sync->set.replicas);
    }
    return state == SYNC_DONE ? EXIT_DONE : state == SYNC_SURPLUS ? EXIT_REFUSED : EXIT_UNAVAILABLE;
}

/* The preStop hook (--stopping). If the pod is only being restarted, or the replica count is 0, returns immediately. If
 * the pod is surplus, returns only when no member is surplus any more, so that its node can still vote on the removals.
 * Gives up with `EXIT_UNAVAILABLE` if the replica count can't be read at the start. */
static int stop_pod(struct sync *sync, int ordinal)
{
    uint64_t throttled_ms = 0;
    for (int failures = 0; !statefulset_read(&sync->set);) {
        say(sync, sync->set.why);
        throttled_ms += sync->set.retry_after_ms;
        failures += sync->set.retry_after_ms == 0;
        if (sync->set.is_denied || failures == READ_ATTEMPTS || throttled_ms > THROTTLED_MOST_MS) {
            return EXIT_UNAVAILABLE;
        }
        sleep_ms(sync, BUSY_MS);
    }
    if (sync->set.replicas == 0 || ordinal < sync->set.replicas) {
        return EXIT_DONE;
    }
    while (sync_once(sync) != SYNC_DONE) {
        sleep_ms(sync, BUSY_MS);
    }
    return EXIT_DONE;
}

static void exit_at_once(int number)
{
    (void)number;
    _exit(EXIT_DONE);
}

[[noreturn]] static void follow(struct sync *sync)
{
    (void)signal(SIGTERM, exit_at_once); /* as PID 1 of a container, the process would otherwise ignore SIGTERM */
    for (;;) {
        sleep_ms(sync, sync_once(sync) == SYNC_SURPLUS ? BUSY_MS : IDLE_MS);
    }
}

static int run_sync(struct sync *sync, const char *name, bool is_check, const char *stopping)
{
    if (!statefulset_open(&sync->set, name)) {
        command_complain("%s", sync->set.why);
        return EXIT_USAGE;
    }
    if (stopping != nullptr && (is_check || statefulset_ordinal(&sync->set, stopping) < 0)) {
        command_complain("--stopping takes the name of a pod, such as %.60s-0, and excludes --check", name);
        return EXIT_USAGE;
    }
    struct common *common = &sync->request.common;
    common->timeout_ms = common->timeout_ms != 0 ? common->timeout_ms : TIMEOUT_MS;
    if (!request_connect(&sync->request)) {
        return sync->request.code;
    }
    if (!is_check && stopping == nullptr) {
        follow(sync);
    }
    return is_check ? check(sync) : stop_pod(sync, statefulset_ordinal(&sync->set, stopping));
}

int command_member_sync(int argc, char **argv)
{
    struct sync sync = {.highest = -1};
    bool is_check = false;
    const char *stopping = nullptr;
    const struct option_entry options[] = {
        {"check", 0, nullptr, "only compare, for a readiness probe", .flag = &is_check},
        {"stopping", 0, "POD",
         "for the preStop hook of POD: if it is being scaled away,\nreturn once the members match", .text = &stopping},
        {0},
    };
    const struct usage usage = {
        .name = "member sync",
        .records_actor = true,
        .arguments = "STATEFULSET",
        .about =
            "Runs in a Kubernetes pod, and removes each member STATEFULSET-N whose N is beyond the replica count.\n"
            "A cluster cannot shrink below three voters, so a count of 1 or 2 is then set back to 3.\n"
            "The pod's service account must be allowed to get and update statefulsets/scale.",
        .example = "baton member sync baton",
        .exits = "1    --check: a member is beyond the replica count",
        .options = options,
    };
    if (!request_parse(&sync.request, &usage, argc, argv)) {
        return request_close(&sync.request);
    }
    request_fail(&sync.request, run_sync(&sync, sync.request.arguments.list[0], is_check, stopping));
    statefulset_close(&sync.set);
    return request_close(&sync.request);
}
