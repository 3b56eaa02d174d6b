/* problems: renders the problems, notes and advice of GET /status as JSON. A problem is something wrong with a job, a
 * host, a node or the cluster. A note only informs or warns. Advice is the list of commands that the operator should
 * run next. */
#ifndef BATON_API_STATUS_PROBLEMS_H
#define BATON_API_STATUS_PROBLEMS_H

#include "api/json.h"
#include "problems/problem.h"

/* Writes the fields `problems` and `notes`. First calls problem_list_merge, which modifies `list`: a problem that
 * another listed problem has caused is normally merged into that one. */
void render_problem_list(struct json_writer *json, struct problem_list *list);

/* Writes the field `member_health`, which names the nodes whose health is included in `list`, and those whose health is
 * missing. */
void render_member_health(struct json_writer *json, const struct problem_list *list);

/* Writes the advised command lines as the array `key`. If the advice has an alternative, also writes the field
 * `alternative`. */
void render_advice(struct json_writer *json, const char *key, const struct advice *advice);

#endif
