/* Starts `baton` processes from command lines. */
#include <ctype.h>
#include <sys/wait.h>

#include "harness.h"

enum { WORDS_MAX = 64 };

struct word_list {
    const char *words[WORDS_MAX]; /* NULL-terminated */
    int count;
};

static void word_add(struct word_list *list, const char *word)
{
    CHECK(list->count < WORDS_MAX - 1);
    list->words[list->count++] = word;
}

/* Returns the next word, which may be in single quotes, or NULL at the end of the line. */
static const char *word_next(char **rest)
{
    if (*rest == nullptr || *(*rest += strspn(*rest, " ")) == 0) {
        return nullptr;
    }
    bool is_quoted = **rest == '\'';
    *rest += is_quoted;
    return strsep(rest, is_quoted ? "'" : " ");
}

static void process_exited(void *context, int status, const char *output)
{
    struct process *process = context;
    (void)output;
    process->has_exited = true;
    process->exit_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    process->exited_ms = os_now_ms();
}

/* The command line's NAME=value words come first in the environment, so that they override the defaults. */
static struct process *process_spawn(const char *host_name, char *line)
{
    static int runs;
    struct process *process = allocate(sizeof *process);
    struct word_list arguments = {{"baton"}, 1};
    struct word_list environment = {0};
    os_log(host_name, slice_of(format("---- $ %s", line)));
    for (const char *word; (word = word_next(&line)) != nullptr;) {
        word_add(arguments.count == 1 && isupper((unsigned char)word[0]) ? &environment : &arguments, word);
        if (arguments.count == 2 && strcmp(word, "run") == 0) {
            process->status_path = format("run-%d.json", ++runs);
            word_add(&arguments, "--status-file");
            word_add(&arguments, process->status_path);
        }
    }
    word_add(&environment, cluster_endpoints());
    word_add(&environment, "BATON_CLIENT_CONFIG=/dev/null");
    word_add(&environment, format("PATH=%.*s", (int)strlen(OS_PROGRAMS) - 1, OS_PROGRAMS));
    word_add(&environment, "TZ=UTC");
    process->machine = host(host_name);
    process->pid = machine_spawn(process->machine, &(struct os_program){.arguments = arguments.words,
                                                                        .environment = environment.words,
                                                                        .copies = {&process->output, &process->errors},
                                                                        .exited = process_exited,
                                                                        .context = process});
    return process;
}

struct process *baton_start(const char *host_name, const char *line, ...)
{
    va_list arguments;
    va_start(arguments, line);
    struct process *process = process_spawn(host_name, format_list(line, arguments));
    va_end(arguments);
    return process;
}

struct process *baton(const char *line, ...)
{
    va_list arguments;
    va_start(arguments, line);
    struct process *process = process_spawn(OPERATOR_HOST, format_list(line, arguments));
    va_end(arguments);
    return process_wait(process, MINUTE_MS);
}

const char *baton_ok(const char *line, ...)
{
    va_list arguments;
    va_start(arguments, line);
    const char *whole = format_list(line, arguments);
    va_end(arguments);
    struct process *process = baton("%s", whole);
    if (process->exit_code != 0) {
        scenario_abort("baton %s exited with %d: %s", whole, process->exit_code, errors_of(process));
    }
    return output_of(process);
}

static bool process_has_exited(const void *process)
{
    return ((const struct process *)process)->has_exited;
}

struct process *process_wait(struct process *process, int64_t most_ms)
{
    if (!advance_until(process_has_exited, process, most_ms)) {
        scenario_abort("a process on %s still runs after %d s", process->machine->name, (int)(most_ms / SECOND_MS));
    }
    return process;
}

void process_signal(const struct process *process, int number)
{
    os_log(process->machine->name, slice_of(format("---- $ kill -%d %d", number, process->pid)));
    machine_signal(process->machine, process->pid, number);
}

const char *output_of(const struct process *process)
{
    return text_of(&process->output);
}

const char *errors_of(const struct process *process)
{
    return text_of(&process->errors);
}

json_t *status_file_of(const struct process *run)
{
    return json_load_file(run->status_path, 0, nullptr);
}
