/* legacy: keeps the notifier compatible with the nodes and stored records of 0.5.0 and 0.6.0. Don't add new kinds of
 * problem here. Pure. `problems` is a JSON array of entries in the format of GET /status. */
#ifndef BATON_NOTIFY_LEGACY_H
#define BATON_NOTIFY_LEGACY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* Returns `alert_after_ms` of a cluster problem. If the entry lacks that field, returns a default for its code. */
int64_t legacy_alert_after_ms(const json_t *problem);

/* Whether the notifier's stored record (record.h) identifies a cluster problem with this code by the code alone,
 * without the node's name. That key must stay the same, or else the problem would be reported again. */
bool legacy_key_lacks_node(const char *code);

/* A node of 0.5.0 has no list of problems, so these functions derive entries from other fields. legacy_add_restore adds
 * `restored` from the first page of GET /status. legacy_add_member adds `member_unreachable` from a member in GET
 * /cluster, and `certificate_expiring` from that member's GET /health. `health` may be NULL. */
void legacy_add_restore(json_t *problems, const json_t *page);
void legacy_add_member(json_t *problems, const json_t *member, const json_t *health, int64_t now_ms);

#endif
