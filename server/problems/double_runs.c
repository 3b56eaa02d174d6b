/* The texts about a job whose hosts don't share its firings, from what core/status/double_runs.c has found. */
#include "problems/job.h"

/* Whether the times can be a part of a list of expressions, which has no periods, seconds or other lists. */
static bool fits_in_list(const struct timetable_definition *definition)
{
    const struct slice cron = timetable_without_marker(definition).cron;
    size_t n_fields = 1;
    for (size_t i = 0; i < cron.len; i++) {
        n_fields += cron.base[i] == ' ';
    }
    return definition->every_ms == 0 && !timetable_has_list(definition) && !slice_begins(cron, slice_of("@every ")) &&
           n_fields <= 5;
}

/* Appends the list of the sides' times as an example. Appends nothing unless the list has every time, because a
 * line whose time is missing from its list would no longer run. The example names the zone, because it replaces a
 * --cron that may begin with CRON_TZ=. */
static void append_list(const struct double_runs *found, struct buffer *text)
{
    if (found->may_lack_sides) {
        return;
    }
    bool has_marker = false;
    for (size_t i = 0; i < found->n_sides; i++) {
        const struct timetable_definition *definition = &found->sides[i].definition;
        if (!fits_in_list(definition) || !slice_equal(definition->timezone, found->sides[0].definition.timezone)) {
            return;
        }
        has_marker = has_marker || timetable_has_marker(definition);
    }
    buffer_printf(text, ", as in --cron '%s", has_marker ? TIMETABLE_DST_MARKER : "");
    for (size_t i = 0; i < found->n_sides; i++) {
        const struct slice cron = timetable_without_marker(&found->sides[i].definition).cron;
        buffer_printf(text, "%s%.*s", i > 0 ? "; " : "", SLICE_PRINT(cron));
    }
    buffer_printf(text, "' --timezone %.*s", SLICE_PRINT(found->sides[0].definition.timezone));
}

void job_describe_sides(const struct job_status *job, struct buffer *text)
{
    const struct double_runs *found = &job->double_runs;
    buffer_printf(text, "Its hosts disagree about the time: ");
    for (size_t i = 0; i < found->n_sides; i++) {
        if (i > 0) {
            buffer_printf(text, i + 1 < found->n_sides ? ", " : ", and ");
        }
        buffer_printf(text, "%.*s has ", SLICE_PRINT(found->sides[i].holder));
        timetable_append_times(text, &found->sides[i].definition);
    }
    buffer_printf(text, ". Give all hosts the same --cron and time zone. If the job should run at all of its times, "
                        "pass them everywhere as one list");
    append_list(found, text);
    if (job->definition.is_enforced) {
        buffer_printf(text, ". An admin has enforced ");
        timetable_append_times(text, &job->definition);
        buffer_printf(text, ".");
    } else {
        buffer_printf(text, ". Or declare the right time with baton schedule set --enforced. That stops the job at the "
                            "other times, and a later move or rollback can lose a run unless you declare it too.");
    }
}

void job_describe_two_lines(const struct job_status *job, struct buffer *text)
{
    buffer_printf(text, "Its hosts start it from two lines with different times. Both run, but only the line that ran "
                        "last is watched for a missed firing. To have both watched, pass both times in each line, as "
                        "one list");
    append_list(&job->double_runs, text);
    buffer_printf(text, ".");
}

void job_describe_second_runs(const struct job_status *job, struct buffer *text)
{
    buffer_printf(text,
                  "It ran twice in two periods in a row, because %.*s doesn't name its firings by the timetable, ",
                  SLICE_PRINT(job->cause.holder));
    timetable_append_times(text, &job->definition);
    buffer_printf(text, ". On that host, replace the occurrence with the job's cron expression.");
}
