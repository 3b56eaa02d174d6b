/* legacy: what the notifier does to stay compatible with the nodes and stored records of 0.5.0 and 0.6.0. No new kind of problem belongs here.
 * Pure. `problems` has entries as in GET /status. */
#ifndef BATON_NOTIFY_LEGACY_H
#define BATON_NOTIFY_LEGACY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* `alert_after_ms` of a problem of the cluster, also if the entry lacks it. */
int64_t legacy_alert_after_ms(const json_t *problem);

/* Whether records have this code of the cluster without a node's name. Under another key it would be reported again. */
bool legacy_key_lacks_node(const char *code);

/* A node of 0.5.0 lists no problems. These add what the first page of GET /status shows, and what a member of GET /cluster and its
 * health show beside the reasons. `health` may be NULL. */
void legacy_add_restore(json_t *problems, const json_t *page);
void legacy_add_member(json_t *problems, const json_t *member, const json_t *health, int64_t now_ms);

#endif
