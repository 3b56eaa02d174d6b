/* loop_uv: implements posted callbacks, timers, clocks, random numbers and thread pool work with libuv.
 *
 * A libuv iteration runs timers, then prepare handles, then sleeps in poll and handles I/O, then runs check handles.
 * Posted callbacks run at two points of an iteration: in check, after all I/O events, and in prepare, before the next
 * sleep. An idle handle keeps libuv from sleeping while any are queued.
 *
 * Each of these rounds runs only the callbacks that were queued before it began, so a callback that posts itself again
 * can't starve I/O. */
#include "sys/loop_uv.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <uv.h>

#include "base/check.h"

enum { RANDOM_BUFFER_BYTES = 256, SIGNALS = 3 }; /* getrandom gives up to 256 bytes without being interrupted */
enum { CPU_READ_NS = 250000 };

struct loop_uv {
    uv_loop_t loop;
    uv_check_t check;
    uv_prepare_t prepare;
    uv_idle_t idle;
    uv_signal_t signals[SIGNALS];
    void (*signal_received)(void *arg, int signal);
    void *signal_arg;
    void (*reload_asked)(void *arg);
    void *reload_arg;
    struct post *first; /* queued posts, oldest first */
    struct post *last;
    /* The current round's mark, which alternates between 1 and 2. A new post gets it in `queued`, so that posts_run can
     * leave the posts that arrive during a round for the next one. */
    int mark;
    void (*turn_ended)(void *arg, const struct loop_uv_turn *turn);
    void *turn_arg;
    uint64_t turn_wall_ns; /* when the last iteration ended */
    uint64_t turn_idle_ns; /* libuv's total sleep time at that moment */
    uint64_t read_cpu_ns;  /* the last reading of this thread's CPU time */
    uint64_t unread_ns;    /* the busy time of all iterations since that reading */
    uint8_t random[RANDOM_BUFFER_BYTES];
    size_t random_left; /* unused bytes at the end of `random` */
};

struct timer {
    uv_timer_t handle;
    void (*fired)(void *arg);
    void *arg;
};

/* ---- posted callbacks ---- */

static void keep_awake(uv_idle_t *idle)
{
    (void)idle;
}

static void posts_run(struct loop_uv *uv)
{
    int round = uv->mark;
    uv->mark = round == 1 ? 2 : 1;
    while (uv->first != nullptr && uv->first->queued == round) {
        struct post *post = uv->first;
        uv->first = post->next;
        if (uv->first == nullptr) {
            uv->last = nullptr;
        }
        post->next = nullptr;
        post->queued = 0;
        post->run(post);
    }
    if (uv->first == nullptr) {
        CHECK(uv_idle_stop(&uv->idle) == 0);
    }
}

static void check_ran(uv_check_t *check)
{
    posts_run(check->data);
}

static uint64_t cpu_ns(void)
{
    struct timespec used;
    CHECK(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used) == 0);
    return (uint64_t)used.tv_sec * 1000000000u + (uint64_t)used.tv_nsec;
}

/* Measures the loop iteration that is ending, and reports it to `turn_ended`. Its busy time is the time since the
 * previous iteration ended, minus the time that libuv slept. Reading the CPU clock takes a system call, and most
 * iterations last only microseconds, so that clock is read only once they add up to CPU_READ_NS. */
static void turn_measure(struct loop_uv *uv)
{
    uint64_t wall_ns = uv_hrtime();
    uint64_t idle_ns = uv_metrics_idle_time(&uv->loop);
    struct loop_uv_turn turn = {.wall_ns = wall_ns - uv->turn_wall_ns - (idle_ns - uv->turn_idle_ns)};
    turn.cpu_ns = turn.wall_ns;
    uv->unread_ns += turn.wall_ns;
    if (uv->unread_ns >= CPU_READ_NS) {
        uint64_t used_ns = cpu_ns() - uv->read_cpu_ns;
        turn.cpu_ns = used_ns < turn.wall_ns ? used_ns : turn.wall_ns;
        uv->read_cpu_ns += used_ns;
        uv->unread_ns = 0;
    }
    bool is_first = uv->turn_wall_ns == 0;
    uv->turn_wall_ns = wall_ns;
    uv->turn_idle_ns = idle_ns;
    if (!is_first) {
        uv->turn_ended(uv->turn_arg, &turn);
    }
}

static void prepare_ran(uv_prepare_t *prepare)
{
    struct loop_uv *uv = prepare->data;
    posts_run(uv);
    if (uv->turn_ended != nullptr) {
        turn_measure(uv);
    }
}

static void loop_uv_post(void *impl, struct post *post)
{
    struct loop_uv *uv = impl;
    if (post->queued != 0) {
        return;
    }
    post->queued = uv->mark;
    post->next = nullptr;
    if (uv->last == nullptr) {
        uv->first = post;
        CHECK(uv_idle_start(&uv->idle, keep_awake) == 0);
    } else {
        uv->last->next = post;
    }
    uv->last = post;
}

static void loop_uv_post_cancel(void *impl, struct post *post)
{
    struct loop_uv *uv = impl;
    if (post->queued == 0) {
        return;
    }
    struct post *previous = nullptr;
    for (struct post *at = uv->first; at != post; at = at->next) {
        CHECK(at != nullptr);
        previous = at;
    }
    if (previous == nullptr) {
        uv->first = post->next;
    } else {
        previous->next = post->next;
    }
    if (uv->last == post) {
        uv->last = previous;
    }
    post->next = nullptr;
    post->queued = 0; /* the idle handle is stopped at the end of the next round */
}

/* ---- clocks and random numbers ---- */

static uint64_t loop_uv_mono_ns(void *impl)
{
    (void)impl;
    return uv_hrtime();
}

static int64_t loop_uv_wall_ms(void *impl)
{
    (void)impl;
    struct timespec now;
    CHECK(clock_gettime(CLOCK_REALTIME, &now) == 0);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void random_draw(void *bytes, size_t len)
{
    uint8_t *at = bytes;
    while (len > 0) {
        ssize_t got = getrandom(at, len, 0);
        if (got < 0) {
            CHECK(errno == EINTR);
            continue;
        }
        at += got;
        len -= (size_t)got;
    }
}

static void loop_uv_random(void *impl, void *bytes, size_t len)
{
    struct loop_uv *uv = impl;
    if (len > RANDOM_BUFFER_BYTES) {
        random_draw(bytes, len);
        return;
    }
    if (len > uv->random_left) {
        random_draw(uv->random, sizeof uv->random);
        uv->random_left = sizeof uv->random;
    }
    uint8_t *from = uv->random + sizeof uv->random - uv->random_left;
    memcpy(bytes, from, len);
    memset(from, 0, len); /* the caller may use these bytes as a secret, so keep no copy */
    uv->random_left -= len;
}

/* ---- timers ---- */

static struct timer *loop_uv_timer_open(void *impl, void (*fired)(void *arg), void *arg)
{
    struct loop_uv *uv = impl;
    struct timer *timer = calloc(1, sizeof *timer);
    CHECK(timer != nullptr);
    timer->fired = fired;
    timer->arg = arg;
    CHECK(uv_timer_init(&uv->loop, &timer->handle) == 0);
    timer->handle.data = timer;
    return timer;
}

static void timer_fired(uv_timer_t *handle)
{
    struct timer *timer = handle->data;
    timer->fired(timer->arg);
}

static void loop_uv_timer_start(struct timer *timer, uint64_t delay_ms)
{
    /* libuv counts the delay from the time that it cached earlier in this iteration. Refresh that time, or a long
     * iteration would make the timer fire early. */
    uv_update_time(timer->handle.loop);
    CHECK(uv_timer_start(&timer->handle, timer_fired, delay_ms, 0) == 0);
}

static void loop_uv_timer_stop(struct timer *timer)
{
    CHECK(uv_timer_stop(&timer->handle) == 0);
}

static void timer_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static void loop_uv_timer_close(struct timer *timer)
{
    if (timer != nullptr) {
        uv_close((uv_handle_t *)&timer->handle, timer_closed);
    }
}

/* ---- thread pool work ---- */

static void work_run(uv_work_t *request)
{
    struct work *work = request->data;
    work->run(work);
}

static void work_done(uv_work_t *request, int status)
{
    CHECK(status == 0); /* work is never cancelled */
    struct work *work = request->data;
    free(request);
    work->impl = nullptr;
    work->done(work);
}

static void loop_uv_work(void *impl, struct work *work)
{
    struct loop_uv *uv = impl;
    uv_work_t *request = calloc(1, sizeof *request);
    CHECK(request != nullptr);
    request->data = work;
    work->impl = request;
    CHECK(uv_queue_work(&uv->loop, request, work_run, work_done) == 0);
}

/* ---- the loop ---- */

static void nothing_run(uv_work_t *request)
{
    (void)request;
}

/* Starts libuv's thread pool with SIGTERM and SIGINT blocked. libuv creates the threads for the first work request, and
 * they inherit the signal mask of that moment. The two signals then reach only the loop's thread, so blocking them
 * there blocks them for the whole process. */
static void pool_start(uv_loop_t *loop)
{
    sigset_t ours;
    sigset_t before;
    uv_work_t nothing;
    CHECK(sigemptyset(&ours) == 0 && sigaddset(&ours, SIGTERM) == 0 && sigaddset(&ours, SIGINT) == 0);
    CHECK(pthread_sigmask(SIG_BLOCK, &ours, &before) == 0);
    CHECK(uv_queue_work(loop, &nothing, nothing_run, nullptr) == 0);
    CHECK(pthread_sigmask(SIG_SETMASK, &before, nullptr) == 0);
    CHECK(uv_run(loop, UV_RUN_DEFAULT) == 0); /* returns when the empty work request is done */
}

struct loop_uv *loop_uv_open(struct loop *loop)
{
    struct loop_uv *uv = calloc(1, sizeof *uv);
    CHECK(uv != nullptr);
    uv->mark = 1;
    CHECK(uv_loop_init(&uv->loop) == 0);
    pool_start(&uv->loop);
    CHECK(uv_check_init(&uv->loop, &uv->check) == 0);
    CHECK(uv_prepare_init(&uv->loop, &uv->prepare) == 0);
    CHECK(uv_idle_init(&uv->loop, &uv->idle) == 0);
    uv->check.data = uv;
    uv->prepare.data = uv;
    CHECK(uv_check_start(&uv->check, check_ran) == 0);
    CHECK(uv_prepare_start(&uv->prepare, prepare_ran) == 0);
    for (int i = 0; i < SIGNALS; i++) {
        CHECK(uv_signal_init(&uv->loop, &uv->signals[i]) == 0);
        uv->signals[i].data = uv;
    }
    *loop = (struct loop){
        .impl = uv,
        .mono_ns = loop_uv_mono_ns,
        .wall_ms = loop_uv_wall_ms,
        .random = loop_uv_random,
        .timer_open = loop_uv_timer_open,
        .timer_start = loop_uv_timer_start,
        .timer_stop = loop_uv_timer_stop,
        .timer_close = loop_uv_timer_close,
        .post = loop_uv_post,
        .post_cancel = loop_uv_post_cancel,
        .work = loop_uv_work,
    };
    return uv;
}

struct uv_loop_s *loop_uv_handle(struct loop_uv *uv)
{
    return &uv->loop;
}

static void signal_arrived(uv_signal_t *handle, int number)
{
    struct loop_uv *uv = handle->data;
    uv->signal_received(uv->signal_arg, number);
}

void loop_uv_watch_signals(struct loop_uv *uv, void (*received)(void *arg, int signal), void *arg)
{
    CHECK(uv->signal_received == nullptr);
    uv->signal_received = received;
    uv->signal_arg = arg;
    CHECK(uv_signal_start(&uv->signals[0], signal_arrived, SIGTERM) == 0);
    CHECK(uv_signal_start(&uv->signals[1], signal_arrived, SIGINT) == 0);
}

static void reload_arrived(uv_signal_t *handle, int number)
{
    struct loop_uv *uv = handle->data;
    (void)number;
    uv->reload_asked(uv->reload_arg);
}

void loop_uv_watch_reload(struct loop_uv *uv, void (*asked)(void *arg), void *arg)
{
    CHECK(uv->reload_asked == nullptr);
    uv->reload_asked = asked;
    uv->reload_arg = arg;
    CHECK(uv_signal_start(&uv->signals[2], reload_arrived, SIGHUP) == 0);
}

void loop_uv_watch_turns(struct loop_uv *uv, void (*ended)(void *arg, const struct loop_uv_turn *turn), void *arg)
{
    CHECK(uv_loop_configure(&uv->loop, UV_METRICS_IDLE_TIME) == 0);
    uv->turn_ended = ended;
    uv->turn_arg = arg;
}

void loop_uv_run(struct loop_uv *uv)
{
    (void)uv_run(&uv->loop, UV_RUN_DEFAULT);
}

void loop_uv_stop(struct loop_uv *uv)
{
    uv_stop(&uv->loop);
}

void loop_uv_close(struct loop_uv *uv)
{
    CHECK(uv->first == nullptr);
    uv_close((uv_handle_t *)&uv->check, nullptr);
    uv_close((uv_handle_t *)&uv->prepare, nullptr);
    uv_close((uv_handle_t *)&uv->idle, nullptr);
    for (int i = 0; i < SIGNALS; i++) {
        uv_close((uv_handle_t *)&uv->signals[i], nullptr);
    }
    (void)uv_run(&uv->loop, UV_RUN_DEFAULT); /* completes the closes, and frees timers that were closed earlier */
    CHECK(uv_loop_close(&uv->loop) == 0);
    free(uv);
}
