/* loop_uv: batond's event loop. It implements struct loop (base/loop.h) with libuv, and handles signals. A process has
 * one instance, which node_run or a subcommand owns. The simulator has its own implementation of struct loop.
 *
 * Open the loop before anything else adds handles to its uv_loop_t. libuv runs the newest prepare handle first, so the
 * loop's own handle, which runs the posted callbacks, then comes last. A callback that is posted while the HTTP server
 * handles requests thus runs in the same iteration, before the loop sleeps. Timers have a resolution of one
 * millisecond. */
#ifndef BATON_SYS_LOOP_UV_H
#define BATON_SYS_LOOP_UV_H

#include "base/loop.h"

struct loop_uv;
struct uv_loop_s; /* uv_loop_t */

/* Creates the event loop, and fills in `loop` with its functions. Never returns NULL. */
struct loop_uv *loop_uv_open(struct loop *loop);
struct uv_loop_s *loop_uv_handle(struct loop_uv *uv);

/* Calls `received` from the event loop for each SIGTERM or SIGINT. The thread pool has both signals blocked, and
 * loop_uv_close restores their default action. Call this at most once. */
void loop_uv_watch_signals(struct loop_uv *uv, void (*received)(void *arg, int signal), void *arg);

/* Calls `asked` for each SIGHUP, which requests a reload. Call this at most once, after loop_uv_watch_signals. */
void loop_uv_watch_reload(struct loop_uv *uv, void (*asked)(void *arg), void *arg);

/* How long one iteration of the event loop (a "turn") was busy, not counting its sleep. */
struct loop_uv_turn {
    uint64_t wall_ns;
    /* This thread's CPU time; the rest of `wall_ns` was spent preempted or blocked. It is approximate: it may include
     * up to 0.25 ms of earlier, short iterations. */
    uint64_t cpu_ns;
};

/* Calls `ended` at the end of each iteration. Its duration is how long timers and clients may have been delayed. Call
 * this at most once, before loop_uv_run. */
void loop_uv_watch_turns(struct loop_uv *uv, void (*ended)(void *arg, const struct loop_uv_turn *turn), void *arg);

/* Runs until loop_uv_stop is called. */
void loop_uv_run(struct loop_uv *uv);
void loop_uv_stop(struct loop_uv *uv);

/* Frees the loop. All timers and other handles must be closed, and no posted callback or thread pool work may be
 * pending. */
void loop_uv_close(struct loop_uv *uv);

#endif
