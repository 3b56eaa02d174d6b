/* work_limit: how long `baton run` waits for a successful command's background work, if the job has no `max_runtime`.
 *
 * The limit keeps a forgotten server from blocking other runs. It is an hour if another run may need the lock at any
 * time: a further attempt, the next host of a round, or another job of the group. If only the job's next firing needs
 * the lock, the work may go on until shortly before that firing. */
#ifndef BATON_RUN_WORK_LIMIT_H
#define BATON_RUN_WORK_LIMIT_H

#include "run/run.h"

constexpr uint64_t WORK_LIMIT_MS = CLOCK_HOUR_MS; /* counts from the command's exit */

/* Returns the time, on CLOCK_BOOTTIME, until which background work under `run->grant` may outlast WORK_LIMIT_MS, or 0
 * if it may not. May ask the service about the job, and a stop signal can arrive meanwhile. */
uint64_t work_limit_until_ms(struct run *run);

#endif
