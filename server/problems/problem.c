#include "problems/problem.h"

#include "core/model/fleet.h"

/* The default `alert_after_ms` of a cluster problem. It is longer than an election or a node's restart takes, so that
 * these cause no alert. */
#define CLUSTER_ALERT_AFTER_MS 30000u

const char *const problem_kind_names[PROBLEM_KINDS] = {"job", "host", "cluster"};

struct slice problem_name(const struct problem *problem)
{
    return problem->name.len > 0 ? buffer_slice(&problem->name) : slice_of(nullptr);
}

void problem_add_affected_host(struct problem *problem, struct slice host)
{
    struct slice hosts = buffer_slice(&problem->hosts);
    for (struct slice other; lines_next(&hosts, &other);) {
        if (slice_equal(other, host)) {
            return;
        }
    }
    if (host.len > 0) {
        buffer_printf(&problem->hosts, "%.*s\n", SLICE_PRINT(host));
    }
}

void problem_set_host(struct problem *problem, struct slice host)
{
    buffer_append_slice(&problem->host, host);
    problem_add_affected_host(problem, host);
}

size_t problem_list_size(const struct problem_list *list)
{
    return list->entries.len / sizeof(struct problem);
}

struct problem *problem_list_at(const struct problem_list *list, size_t position)
{
    return (struct problem *)(void *)list->entries.base + position;
}

struct problem *problem_list_add(struct problem_list *list, enum problem_kind kind, struct slice name, const char *code)
{
    struct problem *problem = (struct problem *)(void *)buffer_extend(&list->entries, sizeof *problem);
    *problem = (struct problem){.kind = kind};
    CHECK(strlen(code) < sizeof problem->code);
    memcpy(problem->code, code, strlen(code) + 1);
    buffer_append_slice(&problem->name, name);
    switch (kind) {
    case PROBLEM_OF_JOB:
        buffer_printf(&problem->jobs, "%.*s\n", SLICE_PRINT(name));
        break;
    case PROBLEM_OF_HOST:
        problem_set_host(problem, name);
        break;
    case PROBLEM_OF_CLUSTER:
        problem->alert_after_ms = CLUSTER_ALERT_AFTER_MS;
        break;
    }
    return problem;
}

struct problem *problem_list_add_note(struct problem_list *list, enum problem_kind kind, struct slice name,
                                      const char *code)
{
    struct problem *note = problem_list_add(list, kind, name, code);
    note->is_note = true;
    return note;
}

void problem_list_move(struct problem_list *list, struct problem *problem)
{
    buffer_append(&list->entries, problem, sizeof *problem);
    *problem = (struct problem){0};
}

void problem_list_close(struct problem_list *list)
{
    for (size_t i = 0; i < problem_list_size(list); i++) {
        struct problem *problem = problem_list_at(list, i);
        buffer_close(&problem->name);
        buffer_close(&problem->host);
        buffer_close(&problem->text);
        buffer_close(&problem->jobs);
        buffer_close(&problem->hosts);
        buffer_close(&problem->root_name);
        buffer_close(&problem->ack_causes);
        advice_close(&problem->advice);
    }
    buffer_close(&list->entries);
    buffer_close(&list->listed_members);
    buffer_close(&list->missing_members);
}
