/* loop: the event loop as an interface: clocks, timers, randomness, deferred calls and worker threads.
 *
 * Together with storage/disk.h and peer/network.h, it separates the replicated code from the operating system. batond
 * implements it with libuv (sys/loop_uv.c), and the simulator from a seed. A module that gets time and randomness only
 * from here can be replayed exactly.
 *
 * Everything except `struct work.run` happens on one thread. No function here invokes a callback before it returns. */
#ifndef BATON_BASE_LOOP_H
#define BATON_BASE_LOOP_H

#include <stddef.h>
#include <stdint.h>

#define NS_PER_MS 1000000ull

struct timer; /* owned by the implementation */

/* A deferred callback. The loop runs posted callbacks in rounds: in batond, after it has handled the I/O events, and
 * again before it polls for more. A posted callback runs once, in the next round that begins. replica uses a post to
 * batch an iteration's commands into one log entry. The caller owns the struct, which must stay valid until `run` is
 * called or the post is cancelled. Posting it while it is queued has no effect. `run` may post it again for the
 * following round, which can't starve I/O. Zero-initialize it, then set `run` and `data`. */
struct post {
    void (*run)(struct post *post);
    void *data;
    struct post *next; /* private */
    int queued;        /* private */
};

/* Work that would block the loop. `run` is called on a worker thread, and its input must not change meanwhile. `done`
 * is then called on the loop. The caller owns the struct, which must stay valid until `done`. Work cannot be
 * cancelled. */
struct work {
    void (*run)(struct work *work);
    void (*done)(struct work *work);
    void *data;
    void *impl; /* private */
};

struct loop {
    void *impl;
    uint64_t (*mono_ns)(void *impl); /* monotonic nanoseconds, from an arbitrary origin */
    int64_t (*wall_ms)(void *impl);  /* Unix milliseconds; no lock expires by it */
    void (*random)(void *impl, void *bytes, size_t len);
    struct timer *(*timer_open)(void *impl, void (*fired)(void *arg), void *arg); /* never NULL */
    void (*timer_start)(struct timer *timer, uint64_t delay_ms); /* one-shot; a restart replaces the delay */
    void (*timer_stop)(struct timer *timer);                     /* allowed on a timer that isn't running */
    void (*timer_close)(struct timer *timer);                    /* stops and frees the timer; NULL is allowed */
    void (*post)(void *impl, struct post *post);
    void (*post_cancel)(void *impl, struct post *post);
    void (*work)(void *impl, struct work *work);
};

static inline uint64_t loop_mono_ns(const struct loop *loop)
{
    return loop->mono_ns(loop->impl);
}
static inline uint64_t loop_mono_ms(const struct loop *loop)
{
    return loop->mono_ns(loop->impl) / 1000000u;
}
static inline int64_t loop_wall_ms(const struct loop *loop)
{
    return loop->wall_ms(loop->impl);
}
static inline void loop_random(const struct loop *loop, void *bytes, size_t len)
{
    loop->random(loop->impl, bytes, len);
}
uint64_t loop_random_below(const struct loop *loop, uint64_t bound); /* 0 … bound − 1; bound > 0 */
static inline struct timer *loop_timer_open(const struct loop *loop, void (*fired)(void *arg), void *arg)
{
    return loop->timer_open(loop->impl, fired, arg);
}
static inline void loop_timer_start(const struct loop *loop, struct timer *timer, uint64_t delay_ms)
{
    loop->timer_start(timer, delay_ms);
}
static inline void loop_timer_stop(const struct loop *loop, struct timer *timer)
{
    loop->timer_stop(timer);
}
static inline void loop_timer_close(const struct loop *loop, struct timer *timer)
{
    loop->timer_close(timer);
}
static inline void loop_post(const struct loop *loop, struct post *post)
{
    loop->post(loop->impl, post);
}
static inline void loop_post_cancel(const struct loop *loop, struct post *post)
{
    loop->post_cancel(loop->impl, post);
}
static inline void loop_work(const struct loop *loop, struct work *work)
{
    loop->work(loop->impl, work);
}

#endif
