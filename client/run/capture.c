/* Captures a command's output through a relay, when the command doesn't write directly to the inherited descriptors.
 * Also prepares the excerpt of the output that is reported with a failure. */
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/client.h"
#include "run/output/archive.h"
#include "run/output/excerpt.h"
#include "run/run.h"

/* Opens a relay that also mails the output. The mailer's path is copied, because it points into argv, which the relay
 * process overwrites when it renames itself. */
static bool open_with_mail(struct run *run, struct relay_options relay)
{
    char program[PATH_MAX];
    struct words environment = {0};
    char *const *line = run->options.spec.command;
    while (line[1] != nullptr) {
        line++;
    }
    (void)snprintf(program, sizeof program, "%s", run->options.mailer);
    run_environment(run, &environment);
    struct mail mail = {program, environment.list, .fd = -1, .is_for_failure = run->options.mails_only_failure};
    relay.mail = &mail;
    bool is_open = !environment.is_broken && mail_open(&mail, *line) && relay_open(&run->relay, &relay);
    if (mail.fd >= 0) {
        (void)close(mail.fd);
    }
    words_close(&environment);
    return is_open;
}

void run_archive_begin(struct run *run)
{
    char records[PATH_MAX];
    if (run->options.spec.keep_output == 0 || run->handover.records == nullptr) {
        return;
    }
    struct archive_run own = {.planned_s = run->firing.planned_ms / CLOCK_SECOND_MS,
                              .token = baton_lock_token(run->grant.lock)};
    (void)snprintf(own.schedule, sizeof own.schedule, "%s", run->options.schedule);
    (void)snprintf(records, sizeof records, "%s", run->handover.records);
    int fd = archive_begin(dirname(records), &own, run->options.spec.keep_output);
    if (fd < 0) {
        run_warn(run, "keep_output: the output is not kept, because STATE_DIRECTORY/output can't be written: %s",
                 strerror(errno));
    }
    run->archive = fd > 0 ? fd : 0;
}

void run_archive_end(struct run *run)
{
    if (run->archive > 0 && archive_is_incomplete(run->archive)) {
        run_warn(run,
                 "keep_output: the kept output is incomplete, because the disk of STATE_DIRECTORY was full or failed");
    }
    archive_end(run->archive > 0 ? run->archive : -1);
    run->archive = 0;
}

bool run_capture_open(struct run *run)
{
    const struct run_options *options = &run->options;
    const struct relay_options relay = {.is_labelled = options->spec.is_labelled,
                                        .is_json = run_options_log_json(options),
                                        .archive = run->archive,
                                        .schedule = options->schedule,
                                        .occurrence = run_occurrence(run),
                                        .user = run->user};
    if (options->mailer != nullptr) {
        return open_with_mail(run, relay);
    }
    return (!options->spec.is_labelled && !options->spec.reports_output && run->archive == 0) ||
           relay_open(&run->relay, &relay);
}

void run_capture_check(struct run *run, struct relay *relay)
{
    relay_finish(relay);
    struct relay_output *output = relay_copy_output(relay);
    if (output != nullptr) {
        free(run->check_output);
        run->check_output = output;
    }
    relay_flush(relay, CLOCK_SECOND_MS); /* reaps the relay process */
    relay_close(relay);
}

void run_capture_clear_check(struct run *run)
{
    free(run->check_output);
    run->check_output = nullptr;
}

/* Returns a copy of the output of the command, or of the latest step after it, which the caller frees. Returns NULL if
 * there is no output to report. */
static struct relay_output *copy_reported_output(const struct run *run)
{
    if (!run->options.spec.reports_output) {
        return nullptr;
    }
    if (run->report.step == nullptr) {
        return relay_copy_output(&run->relay);
    }
    struct relay_output *copy = run->check_output != nullptr ? malloc(sizeof *copy) : nullptr;
    if (copy != nullptr) {
        *copy = *run->check_output;
    }
    return copy;
}

/* Adds the API token to the values that are masked. If the token file is a pipe, it can't be read again, so the
 * client's copy is used. */
static void add_api_token(struct words *variables, const struct baton *client)
{
    char secret[SECRET_BYTES_MAX + 1];
    char why[256];
    struct stat file;
    if (client->piped_secret.has_delivered) {
        words_add(variables, "TOKEN=%s", client->piped_secret.text);
    } else if (client->token_file != nullptr && stat(client->token_file, &file) == 0 && S_ISREG(file.st_mode) &&
               secret_read(client->token_file, secret, why, sizeof why) == SECRET_OK) {
        words_add(variables, "TOKEN=%s", secret);
    }
    explicit_bzero(secret, sizeof secret);
}

/* Lists the variables from which the excerpt takes the secrets to mask. BATON_TOKEN is left out if it is a plain
 * number, because the fencing token is no secret. */
static void list_variables(const struct run *run, struct words *variables)
{
    run_environment(run, variables);
    for (size_t i = 0; i < variables->count; i++) {
        char *variable = variables->list[i];
        const char *value = strncmp(variable, "BATON_TOKEN=", 12) == 0 ? variable + 12 : nullptr;
        if (value != nullptr && value[strspn(value, "0123456789")] == 0) {
            variable[0] = 0;
        }
    }
    const struct words *secrets = &run->environment_file.variables;
    for (size_t i = 0; i < secrets->count; i++) {
        if (!excerpt_is_plain_setting(secrets->list[i])) {
            /* A name that contains SECRET makes the excerpt mask the value, whatever the variable's own name is. */
            words_add(variables, "SECRET%s", secrets->list[i]);
        }
    }
    add_api_token(variables, run->client);
}

void run_capture_quote(const struct run *run, char message[RUN_TEXT_BYTES])
{
    size_t len = strlen(message);
    size_t begin = len > 0 ? len + 1 : 0;
    struct relay_output *output = begin < RUN_TEXT_BYTES ? copy_reported_output(run) : nullptr;
    if (output == nullptr) {
        return;
    }
    struct words variables = {0};
    list_variables(run, &variables);
    if (!variables.is_broken) {
        excerpt_render_screen(&output->screen, variables.list, message + begin, RUN_TEXT_BYTES - begin);
        if (len > 0 && message[begin] != 0) {
            message[len] = '\n';
        }
    }
    words_close(&variables);
    free(output);
}

int run_capture_export(const struct run *run)
{
    struct relay_output *output = copy_reported_output(run);
    int fd = output != nullptr ? memfd_create("output", MFD_CLOEXEC) : -1;
    if (fd >= 0) {
        (void)!pwrite(fd, output->tail, output->len, 0);
    }
    free(output);
    return fd;
}
