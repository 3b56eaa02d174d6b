/* Lists the jobs that were removed from all hosts as notes. */
#include "problems/removal.h"

#define ALERT_AFTER_MS 20000u /* gives a job that is being moved time to appear on its new host */

/* If more than BATCH_NOTES jobs are removed within one interval of BATCH_MS, they share one note. The interval is short
 * enough to be over before a notifier reports any of its removals. */
#define BATCH_MS    (ALERT_AFTER_MS / 2)
#define BATCH_NOTES 50u

/* Adds one note for `n` removals. The note is named after the last removed job, and lists the others as affected. */
static void add_note(const struct removal_image *removals, size_t n, struct problem_list *list)
{
    const struct removal_image *last = &removals[n - 1];
    struct problem *note = problem_list_add_note(list, PROBLEM_OF_JOB, last->job, "job_removed");
    note->since_wall_ms = last->wall_ms;
    note->alert_after_ms = ALERT_AFTER_MS;
    problem_set_host(note, last->host);
    buffer_printf(&note->text, "No host has this job any more. The last one was %.*s.", SLICE_PRINT(last->host));
    if (n > 1) {
        buffer_printf(&note->text, " %zu other jobs were removed with it.", n - 1);
    }
    buffer_printf(&note->text, " Check the hosts' files.");
    for (const struct removal_image *other = removals; other < last; other++) {
        buffer_printf(&note->jobs, "%.*s\n", SLICE_PRINT(other->job));
    }
    advice_set_alternative(&note->advice, "If that was intended",
                           (struct advised_action){ADVISE_SCHEDULE_RM, .job = last->job});
}

/* Counts the removals at the end of the array that fall into the same interval of BATCH_MS as the last one. */
static size_t count_last_batch(const struct removal_image *removals, size_t n)
{
    size_t first = n - 1;
    while (first > 0 && removals[first - 1].wall_ms / BATCH_MS == removals[n - 1].wall_ms / BATCH_MS) {
        first--;
    }
    return n - first;
}

void removals_add_notes(const struct removal_image *removals, size_t n, struct problem_list *list)
{
    for (size_t n_notes = 0; n > 0 && n_notes < LIMIT_LIST; n_notes++) {
        size_t n_batch = count_last_batch(removals, n);
        size_t n_jobs = n_batch > BATCH_NOTES ? n_batch : 1;
        n -= n_jobs;
        add_note(&removals[n], n_jobs, list);
    }
}
