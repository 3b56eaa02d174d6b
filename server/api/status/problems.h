/* problems: problems, notes and advice as JSON. */
#ifndef BATON_API_STATUS_PROBLEMS_H
#define BATON_API_STATUS_PROBLEMS_H

#include "api/json.h"
#include "problems/problem.h"

/* The fields `problems` and `notes`. Merges the list first. */
void render_problem_list(struct json_writer *json, struct problem_list *list);

/* The field `member_health`. */
void render_member_health(struct json_writer *json, const struct problem_list *list);

/* The command lines as the array `key`, and the field `alternative`. */
void render_advice(struct json_writer *json, const char *key, const struct advice *advice);

#endif
