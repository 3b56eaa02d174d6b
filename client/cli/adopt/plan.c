/* Prints the listing of `baton adopt`, which moves crontab lines from cron to the agent, baton's replacement for cron.
 * The agent has one file for each moved line. */
#include "cli/adopt/plan.h"

#include <string.h>
#include <unistd.h>

#include "agent/crontab/exit_code.h"
#include "shared/time/week_step.h"

/* Prints the first line of `text`, with "?" for anything but printable ASCII. Any user can write a crontab, and must
 * not be able to send control sequences to root's terminal. */
static void print_plain(const char *text)
{
    for (const char *at = text; *at != 0 && *at != '\n'; at++) {
        (void)putchar(*at == '\t' ? ' ' : *at >= ' ' && *at <= '~' ? *at : '?');
    }
}

/* Prints one row of the listing without its newline, so that the caller can append warnings. */
static void print_row(const char *state, const char *path, int number, const char *text, const char *remark)
{
    printf("%-5s  ", state);
    print_plain(path);
    printf(":%d  ", number);
    print_plain(text);
    if (remark != nullptr) {
        printf("  (%s)", remark);
    }
}

static void print_exit_code_warning(const struct source *source, const struct crontab_item *job)
{
    const char *warning = exit_code_find_warning(job->command);
    if (warning != nullptr && source_setting(source, job, "success_codes") == nullptr) {
        printf("  (warning: under baton, %s)", warning);
    }
}

/* Warns if the cron expression has a step, such as "every 14th day of the month", that was probably meant as a number
 * of weeks. The fix is @every, which cron does not understand, so the advice says to write it in the agent's file. */
static void print_week_step_warning(const struct source *source, const struct crontab_item *job)
{
    const struct week_step_job step = {.expression = job->timetable,
                                       .sets_either_day = source_setting(source, job, "either_day") != nullptr,
                                       .advice = "in the agent's file, write @every"};
    bool is_replaced =
        source_setting(source, job, "every") != nullptr || source_setting(source, job, "cron") != nullptr;
    char warning[WEEK_STEP_WARNING_BYTES];
    if (!is_replaced && week_step_find_warning(&step, warning)) {
        printf("  (warning: %s)", warning);
    }
}

static bool follows_mistyped_settings(const struct source *source, const struct crontab_item *job)
{
    for (const struct crontab_item *item = job;
         item != nullptr && item > source->crontab.items && item[-1].kind != CRONTAB_JOB; item--) {
        if (item[-1].kind == CRONTAB_MISTYPED) {
            return true;
        }
    }
    return false;
}

void plan_print_line(const struct source *source, const struct source_line *line, const char *state, const char *remark)
{
    if (remark == nullptr && follows_mistyped_settings(source, line->job)) {
        remark = "warning: a comment above it is ignored: settings must follow \"# baton:\" or \"# baton defaults:\"";
    }
    print_row(state, source->path, (int)(line - source->lines) + 1, line->text, remark);
    if (line->job != nullptr && remark == nullptr) {
        print_exit_code_warning(source, line->job);
    }
    if (line->job != nullptr) { /* warn even if the line stays with cron, where the step is just as wrong */
        print_week_step_warning(source, line->job);
    }
    (void)putchar('\n');
}

/* Prints a line that is marked as moved from cron to the agent, with any problem that it has. Only root can read the
 * agent's directory. So only root is told if the agent's file for the line is missing, or if no agent has confirmed
 * that it has loaded that file. */
static void print_moved(const struct moved_file *files, const struct source *source, const struct source_line *line)
{
    bool is_root = geteuid() == 0;
    if (line->file == nullptr && moved_is_edited(files, source, line)) {
        plan_print_line(source, line, "lost",
                        "runs nowhere: the agent still has an older line: run baton adopt --sync");
    } else if (is_root && line->file == nullptr) {
        plan_print_line(source, line, "lost",
                        "runs nowhere: the agent's file is missing; name it with --apply, or remove the mark");
    } else if (is_root && !receipt_has_file(line->file->path)) {
        plan_print_line(source, line, "lost", "runs nowhere: no agent has it; start the agent, or use --undo");
    } else if (line->file != nullptr && line->file->state == MOVED_OUTDATED) {
        plan_print_line(source, line, "stale",
                        "the agent still has the old variables or settings: run baton adopt --sync");
    } else {
        plan_print_line(source, line, "moved", rules_reason_to_stay(line, true));
    }
}

/* Whether `line` is a copy of a moved line above it. A moved line stays in cron's file, commented out with
 * `ADOPT_MARK`. A tool that manages the crontab may then fail to find its line, and append it again. */
static bool repeats_moved_line(const struct source *source, const struct source_line *line)
{
    for (const struct source_line *other = source->lines;
         line->job != nullptr && line->job->repeats > 0 && other < line; other++) {
        if (other->is_moved && other->file != nullptr && other->len == line->len &&
            memcmp(other->text, line->text, (size_t)line->len) == 0) {
            return true;
        }
    }
    return false;
}

static void print_entry(const struct source *source, const struct source_line *line, bool has_choice)
{
    const char *reason = rules_reason_to_stay(line, line->is_chosen);
    const char *remark = reason == nullptr && repeats_moved_line(source, line)
                             ? "runs twice: the agent has the same line above; delete one unless that is meant"
                             : reason;
    plan_print_line(source, line, reason != nullptr || (has_choice && !line->is_chosen) ? "stays" : "share",
                    line->file != nullptr ? "runs twice: the agent has it too; name it with --apply, or leave it to "
                                            "cron with baton adopt --sync"
                                          : remark);
}

static void print_orphan(const struct moved_file *file)
{
    const char *job = "";
    int job_number = 0;
    int number = 1;
    for (const char *at = file->text; *at != 0; at = strchrnul(at, '\n'), at += *at == '\n', number++) {
        if (strchr("#\n", at[strspn(at, " \t")]) == nullptr && !syntax_is_variable(at + strspn(at, " \t"))) {
            job = at;
            job_number = number;
        }
    }
    char remark[512];
    (void)snprintf(remark, sizeof remark,
                   "edited or deleted in %.300s, but the agent still has it: run baton adopt --sync", file->origin);
    print_row("stale", file->path, job_number, job, remark);
    (void)putchar('\n');
}

void plan_print(const struct inventory *inventory, bool has_choice)
{
    for (const struct source *source = inventory->sources; source != nullptr; source = source->next) {
        for (const struct source_line *line = source->lines; line < source->lines + source->line_count; line++) {
            if (line->is_entry && line->is_moved) {
                print_moved(inventory->files, source, line);
            } else if (line->is_entry) {
                print_entry(source, line, has_choice);
            }
        }
    }
    for (const struct moved_file *file = inventory->files; file != nullptr; file = file->next) {
        if (file->state == MOVED_ORPHANED) {
            print_orphan(file);
        }
    }
}
