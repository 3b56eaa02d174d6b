/* parallel: sends the requests for many objects from several threads. A linearizable read waits for a write to the
 * cluster's log, and reads that arrive together share that write. */
#ifndef BATON_CLI_API_PARALLEL_H
#define BATON_CLI_API_PARALLEL_H

#include "cli/api/request.h"

/* Makes the requests for `item` through `request`, and returns a new reference to its result, never NULL. It must print
 * nothing, and may fail only in a request: `request_fail` would not reach the caller of `parallel_map`. */
typedef json_t *parallel_work(struct request *request, const json_t *item, const void *context);

/* Returns a new array with the result of `work` for each of `items`, in their order. If requests fail, only the first
 * failure is reported, `request->code` is set, and the array is incomplete. */
json_t *parallel_map(struct request *request, const json_t *items, parallel_work *work, const void *context);

#endif
