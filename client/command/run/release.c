/* Giving the lock back. An outage delays that, but a signal doesn't have to wait for the outage to end. */
#include "command/run/run.h"

enum {
    LAST_CHANCE_MS = 1000,     /* for a report that is under way when the signal comes */
    AFTER_STOPPING_MS = 10000, /* for the report of what the signal has stopped */
};

enum baton_status run_release(struct run *run, const struct baton_ending *ending, struct baton_result *result)
{
    uint64_t first_ms = run->common.timeout_ms != 0 ? run->common.timeout_ms : AFTER_STOPPING_MS;
    control_cancel_report(&run->control, run->client, run->control.stop_signal != 0 ? first_ms : LAST_CHANCE_MS);
    enum baton_status status = baton_report(run->grant.lock, ending, result);
    run->grant.lock = NULL;
    return status;
}

/* A caller that repeats its --key gets this very lock again, and a delayed release would free it under the job. */
bool run_may_give_back(const struct run *run)
{
    return run->options.key == NULL || run->options.standby || control_is_stopping(&run->control);
}

void run_abandon(struct run *run, const char *message)
{
    /* A confirmation that got no response may have extended the lock to its full TTL. */
    uint64_t left_ms = baton_lock_left_ms(run->grant.lock);
    uint64_t unseen_ms = run->grant.ttl_ms > left_ms ? run->grant.ttl_ms - left_ms : 0;
    (void)run_release(
        run, &(struct baton_ending){.outcome = BATON_ABANDONED, .message = message, .overtime_ms = unseen_ms}, NULL);
}
