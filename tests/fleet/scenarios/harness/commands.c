/* Simulates the commands that baton starts, and records them in a journal. A command's `id` is its position in the
 * journal, counted from 1. */
#include <ctype.h>
#include <stdlib.h>

#include "harness.h"

enum { PROGRAMS_MAX = 64, EXECUTIONS_MAX = 4096, CHECK_MS = 20 };

struct program {
    const char *host;
    const char *name;
    enum { PROGRAM_WORKS, PROGRAM_MISSING, PROGRAM_BROKEN } state;
    int64_t duration_ms; /* unless the command has an argument */
    int exit_code;
    const char *output;
};

static struct program programs[PROGRAMS_MAX];
static int program_count;
static struct execution journal[EXECUTIONS_MAX];
static int journal_count;

/* ---- programs ---- */

static void program_add(struct program program)
{
    CHECK(program_count < PROGRAMS_MAX);
    programs[program_count++] = program;
}

void program_install(const char *host, const char *name, int64_t duration_ms, int exit_code)
{
    program_add((struct program){host, name, PROGRAM_WORKS, duration_ms, exit_code, nullptr});
}

void program_print(const char *host, const char *name, const char *output)
{
    program_add((struct program){host, name, PROGRAM_WORKS, CHECK_MS, 0, output});
}

void program_remove(const char *host, const char *name)
{
    program_add((struct program){.host = host, .name = name, .state = PROGRAM_MISSING});
}

void program_break(const char *host, const char *name)
{
    program_add((struct program){.host = host, .name = name, .state = PROGRAM_BROKEN});
}

static struct program program_find(const struct machine *machine, const char *name)
{
    for (const struct program *program = programs + program_count; program-- > programs;) {
        if (strcmp(program->name, name) == 0 &&
            (program->host == EVERY_HOST || strcmp(program->host, machine->name) == 0)) {
            return *program;
        }
    }
    return (struct program){.state = PROGRAM_MISSING};
}

/* ---- the hooks ---- */

static bool has_program(const struct machine *machine, const char *name)
{
    return program_find(machine, name).state != PROGRAM_MISSING;
}

static int64_t duration_parse(const char *text)
{
    char *unit;
    int64_t count = strtol(text, &unit, 10);
    CHECK(strlen(unit) == 1 && strchr("smh", *unit) != nullptr);
    return count * (*unit == 'h' ? HOUR_MS : *unit == 'm' ? MINUTE_MS : SECOND_MS);
}

static char **environment_copy(char *const *environment)
{
    size_t count = 0;
    while (environment[count] != nullptr) {
        count++;
    }
    char **copy = allocate((count + 1) * sizeof *copy);
    for (size_t i = 0; i < count; i++) {
        copy[i] = format("%s", environment[i]);
    }
    return copy;
}

static void execution_log(const struct execution *execution, const char *what)
{
    os_log(execution->host, slice_of(format("---- %s %s: %s %s", execution->program, what,
                                            execution_variable(execution, "BATON_SCHEDULE"),
                                            execution_variable(execution, "BATON_OCCURRENCE"))));
}

static bool command_begin(struct machine *machine, char *const *words, char *const *environment,
                          struct os_command *command)
{
    bool is_shell_line = strcmp(words[0], "/bin/sh") == 0;
    char *rest = format("%s", words[is_shell_line ? 2 : 0]);
    while (is_shell_line && rest[strcspn(rest, " =")] == '=' && strchr(rest, ' ') != nullptr) { /* NAME=value */
        rest = strchr(rest, ' ') + 1;
    }
    rest += strncmp(rest, OS_PROGRAMS, strlen(OS_PROGRAMS)) == 0 ? strlen(OS_PROGRAMS) : 0;
    const struct program program = program_find(machine, strsep(&rest, " "));
    const char *argument = is_shell_line ? rest : words[1];
    if (program.state != PROGRAM_WORKS) {
        return false;
    }
    CHECK(journal_count < EXECUTIONS_MAX);
    *command = (struct os_command){.duration_ms = (uint64_t)(argument != nullptr && isdigit((unsigned char)argument[0])
                                                                 ? duration_parse(argument)
                                                                 : program.duration_ms),
                                   .exit_code = program.exit_code,
                                   .output = program.output,
                                   .id = (uint64_t)journal_count + 1};
    journal[journal_count] = (struct execution){.host = machine->name,
                                                .program = program.name,
                                                .environment = environment_copy(environment),
                                                .started_ms = os_now_ms()};
    execution_log(&journal[journal_count++], "starts");
    return true;
}

static bool command_may_exit(struct os_command *command)
{
    (void)command;
    return true;
}

static void command_end(const struct os_command *command, enum os_command_end end)
{
    struct execution *execution = &journal[command->id - 1];
    execution->ended_ms = os_now_ms();
    execution_log(execution, end == OS_COMMAND_EXITED    ? "exits"
                             : end == OS_COMMAND_STOPPED ? "is stopped"
                                                         : "is killed");
}

void commands_fill_hooks(struct os_hooks *hooks)
{
    hooks->has_program = has_program;
    hooks->command_begin = command_begin;
    hooks->command_may_exit = command_may_exit;
    hooks->command_end = command_end;
    program_install(EVERY_HOST, "work", 0, 0);
    program_install(EVERY_HOST, "fail", 0, 3);
    program_install(EVERY_HOST, "true", CHECK_MS, 0);
    program_install(EVERY_HOST, "false", CHECK_MS, 1);
}

/* ---- the journal ---- */

static bool execution_is_of(const struct execution *execution, const char *program)
{
    const char *name = execution->program;
    bool is_check = strcmp(name, "true") == 0 || strcmp(name, "false") == 0 || strncmp(name, "is-", 3) == 0;
    return program != nullptr ? strcmp(name, program) == 0 : !is_check;
}

int execution_count(const char *program)
{
    int count = 0;
    for (int i = 0; i < journal_count; i++) {
        count += execution_is_of(&journal[i], program);
    }
    return count;
}

const struct execution *execution(const char *program, int index)
{
    for (int i = 0, seen = 0; i < journal_count; i++) {
        if (execution_is_of(&journal[i], program) && seen++ == index) {
            return &journal[i];
        }
    }
    scenario_abort("%s has not run %d times", program != nullptr ? program : "a command", index + 1);
}

const char *execution_variable(const struct execution *execution, const char *name)
{
    size_t len = strlen(name);
    for (char **variable = execution->environment; *variable != nullptr; variable++) {
        if (strncmp(*variable, name, len) == 0 && (*variable)[len] == '=') {
            return *variable + len + 1;
        }
    }
    return "";
}
