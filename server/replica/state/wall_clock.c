/* wall_clock: samples the members' wall clocks, and derives the agreed time from them.
 *
 * Each member requests the time of the others once a second, and when a stream opens. The remote clock was read at some
 * point during the round trip, so a sample is an interval of that width, which then advances with this node's monotonic
 * clock. A slow response is dropped. So are all samples if the local wall clock jumps relative to the monotonic clock,
 * as it does after a suspend.
 *
 * The agreed time is the median of the voters' clocks, provided that a majority is within REPLICA_CLOCK_TOLERANCE_MS of
 * it. Each interval contributes its point nearest to the local clock. So if all clocks are right, the agreed time is
 * exactly the local time, without network jitter.
 *
 * Without such a majority, the last agreed time advances with the monotonic clock ("hold-over"). It still counts as
 * agreed while at least one voter's clock confirms it. That bounds the drift, and detects a monotonic clock that stood
 * still during a suspend. */
#include "replica/state/wall_clock.h"

#include <stdlib.h>

#include "replica/state/state.h"

#define SAMPLE_EVERY_NS      (1000u * NS_PER_MS)
#define SAMPLE_ROUND_TRIP_NS (1000u * NS_PER_MS) /* a slower response is dropped */
#define SAMPLE_LIFE_NS       (5000u * NS_PER_MS)
/* The lack of a majority is reported only after this long. Clocks that were stepped together agree again by then. */
#define REPORT_AFTER_NS      (3000u * NS_PER_MS)

/* One reading of this node's monotonic clock and wall clock. */
struct reading {
    uint64_t mono_ns;
    int64_t mono_ms;
    int64_t wall_ms;
};

static struct reading read_clocks(const struct replica *replica)
{
    struct reading now = {.mono_ns = replica_now_ns(replica)};
    now.mono_ms = (int64_t)(now.mono_ns / NS_PER_MS);
    now.wall_ms = loop_wall_ms(replica->options.loop);
    return now;
}

/* True if the difference between the local wall clock and the monotonic clock has moved away from `origin_ms` by more
 * than the tolerance. Then the wall clock was stepped, or the monotonic clock stood still. */
static bool has_jumped(const struct reading *now, int64_t origin_ms)
{
    return llabs(now->wall_ms - now->mono_ms - origin_ms) > REPLICA_CLOCK_TOLERANCE_MS;
}

/* ---- samples ---- */

static void send_frame(const struct member *member, const struct frame_clock *clock)
{
    if (member->peer == nullptr) {
        return;
    }
    const struct frame frame = {.kind = FRAME_CLOCK, .clock = *clock};
    if (!peer_send(member->peer, &frame)) {
        return; /* the request is repeated in the next second, or when the next stream opens */
    }
}

/* Records a new request to the member, and returns its id. The id is the monotonic time, made odd so that it is never
 * 0, which means "no request". */
static uint64_t new_request(const struct replica *replica, struct member *member)
{
    struct reading now = read_clocks(replica);
    member->clock.request = now.mono_ns | 1u;
    member->clock.request_origin_ms = now.wall_ms - now.mono_ms;
    return member->clock.request;
}

static void ask(const struct replica *replica, struct member *member)
{
    send_frame(member, &(struct frame_clock){.request = new_request(replica, member)});
}

void wall_clock_stream_up(struct replica *replica, struct member *member)
{
    member->clock.is_answered = false;
    ask(replica, member);
}

static void take_sample(const struct replica *replica, struct member_clock *clock, int64_t wall_ms)
{
    uint64_t now_ns = replica_now_ns(replica) | 1u;
    if (now_ns - clock->request > SAMPLE_ROUND_TRIP_NS) {
        return;
    }
    /* One more millisecond on each side covers the rounding of both clocks. */
    clock->earliest_origin_ms = wall_ms - (int64_t)(now_ns / NS_PER_MS) - 1;
    clock->latest_origin_ms = wall_ms - (int64_t)(clock->request / NS_PER_MS) + 1;
    clock->local_origin_ms = clock->request_origin_ms;
    clock->expires_ns = now_ns + SAMPLE_LIFE_NS;
    clock->is_answered = true;
}

/* Handles a FRAME_CLOCK, which carries a response, a request or both.
 *
 * The response to this node's first request is lost if the member's stream to this node was not up yet. A request from
 * the member shows that the stream is up. So until there is a sample, the response to such a request carries a new
 * request. */
void wall_clock_take(struct replica *replica, struct member *member, const struct frame_clock *frame)
{
    struct member_clock *clock = &member->clock;
    if (frame->response != 0 && frame->response == clock->request) {
        take_sample(replica, clock, frame->wall_ms);
        (void)replica_wall_time(replica); /* called for its side effect: it records an agreement for hold-over */
    }
    if (frame->request != 0) {
        struct frame_clock response = {.response = frame->request, .wall_ms = loop_wall_ms(replica->options.loop)};
        if (!clock->is_answered && frame->response == 0) {
            response.request = new_request(replica, member);
        }
        if (frame_clock_is_valid(&response)) {
            send_frame(member, &response);
        }
    }
}

/* Estimates the member's wall clock at `now`, as the point of its sampled interval that is nearest to the local clock.
 * Returns false if there is no usable sample. */
static bool estimate(const struct member *member, const struct reading *now, int64_t *wall_ms)
{
    if (member->is_self) {
        *wall_ms = now->wall_ms;
        return true;
    }
    int64_t earliest_ms = member->clock.earliest_origin_ms + now->mono_ms;
    int64_t latest_ms = member->clock.latest_origin_ms + now->mono_ms;
    *wall_ms = now->wall_ms < earliest_ms ? earliest_ms : now->wall_ms > latest_ms ? latest_ms : now->wall_ms;
    return now->mono_ns < member->clock.expires_ns && !has_jumped(now, member->clock.local_origin_ms);
}

/* ---- agreement ---- */

struct poll {
    size_t voters;
    size_t n;
    int64_t wall_ms[MEMBERS_ROOM]; /* the clocks of the voters that have a recent sample, in ascending order */
};

static void poll_insert(struct poll *poll, int64_t wall_ms)
{
    size_t i = poll->n++;
    for (; i > 0 && poll->wall_ms[i - 1] > wall_ms; i--) {
        poll->wall_ms[i] = poll->wall_ms[i - 1];
    }
    poll->wall_ms[i] = wall_ms;
}

static void poll_voters(struct replica *replica, const struct reading *now, struct poll *poll)
{
    const struct raft_configuration *configuration = &replica->raft.configuration;
    poll->voters = poll->n = 0;
    for (unsigned i = 0; replica_running(replica) && i < configuration->n; i++) {
        if (configuration->servers[i].role == RAFT_VOTER) {
            const struct member *member = member_by_id(replica, configuration->servers[i].id);
            int64_t wall_ms;
            poll->voters++;
            if (member != nullptr && estimate(member, now, &wall_ms)) {
                poll_insert(poll, wall_ms);
            }
        }
    }
}

static size_t count_near(const struct poll *poll, int64_t wall_ms)
{
    size_t n = 0;
    for (size_t i = 0; i < poll->n; i++) {
        n += llabs(poll->wall_ms[i] - wall_ms) <= REPLICA_CLOCK_TOLERANCE_MS;
    }
    return n;
}

/* Returns the median of the polled clocks. If there are two middle values, returns the one nearer to the local
 * clock. */
static int64_t median(const struct poll *poll, int64_t local_ms)
{
    int64_t lower_ms = poll->wall_ms[(poll->n - 1) / 2];
    int64_t upper_ms = poll->wall_ms[poll->n / 2];
    return llabs(lower_ms - local_ms) <= llabs(upper_ms - local_ms) ? lower_ms : upper_ms;
}

static enum replica_clock_agreement agree(struct replica *replica, const struct reading *now, int64_t *wall_ms)
{
    struct wall_clock *clock = &replica->wall_clock;
    struct poll poll;
    poll_voters(replica, now, &poll);
    *wall_ms = poll.n > 0 ? median(&poll, now->wall_ms) : now->wall_ms;
    if (count_near(&poll, *wall_ms) > poll.voters / 2) {
        clock->has_agreed = true;
        clock->origin_ms = *wall_ms - now->mono_ms;
        clock->majority_ns = now->mono_ns;
        return REPLICA_CLOCK_MAJORITY;
    }
    *wall_ms = clock->has_agreed ? clock->origin_ms + now->mono_ms : now->wall_ms;
    return clock->has_agreed && count_near(&poll, *wall_ms) > 0 ? REPLICA_CLOCK_HOLD_OVER : REPLICA_CLOCK_NONE;
}

struct replica_wall_time replica_wall_time(struct replica *replica)
{
    struct reading now = read_clocks(replica);
    struct replica_wall_time time;
    time.is_agreed = agree(replica, &now, &time.ms) != REPLICA_CLOCK_NONE;
    return time;
}

/* ---- reporting ---- */

int64_t wall_clock_offset_ms(struct replica *replica, const struct member *member)
{
    struct reading now = read_clocks(replica);
    int64_t agreed_ms;
    int64_t wall_ms;
    bool is_known = agree(replica, &now, &agreed_ms) != REPLICA_CLOCK_NONE && estimate(member, &now, &wall_ms);
    return is_known ? wall_ms - agreed_ms : 0;
}

/* Returns the state of agreement for the status and the log. The lack of a majority is reported only once it has lasted
 * for REPORT_AFTER_NS, while the cluster has a leader. */
static enum replica_clock_agreement reported_agreement(struct replica *replica)
{
    struct reading now = read_clocks(replica);
    int64_t wall_ms;
    enum replica_clock_agreement agreement = agree(replica, &now, &wall_ms);
    if (!replica_running(replica) || replica->seen_leader == 0) {
        replica->wall_clock.majority_ns = now.mono_ns;
    }
    return now.mono_ns - replica->wall_clock.majority_ns >= REPORT_AFTER_NS ? agreement : REPLICA_CLOCK_MAJORITY;
}

void wall_clock_status(struct replica *replica, struct replica_status *status)
{
    status->clock_is_agreed = replica_wall_time(replica).is_agreed;
    status->clock_agreement = reported_agreement(replica);
}

static void log_agreement(struct replica *replica)
{
    const struct log *log = replica->options.log;
    enum replica_clock_agreement agreement = reported_agreement(replica);
    if (agreement == replica->wall_clock.logged || replica->seen_leader == 0) {
        return;
    }
    replica->wall_clock.logged = agreement;
    if (agreement == REPLICA_CLOCK_MAJORITY) {
        log_info(log, "wall clocks agree again", LOG_TEXT("node", replica->options.name));
    } else {
        log_warning(log, "no majority of voters agrees on the time: synchronize their clocks",
                    LOG_TEXT("hold_over", agreement == REPLICA_CLOCK_HOLD_OVER ? "yes" : "no"));
    }
}

void wall_clock_tick(struct replica *replica)
{
    struct wall_clock *clock = &replica->wall_clock;
    struct reading now = read_clocks(replica);
    uint64_t now_ns = now.mono_ns;
    if (now_ns - clock->sampled_ns < SAMPLE_EVERY_NS && !has_jumped(&now, clock->sampled_origin_ms)) {
        return;
    }
    if (now_ns - clock->sampled_ns >= REPORT_AFTER_NS) {
        clock->majority_ns = now_ns; /* this process was stalled, so restart the delay before reporting */
    }
    clock->sampled_ns = now_ns;
    clock->sampled_origin_ms = now.wall_ms - now.mono_ms;
    for (size_t i = 0; i < replica->members.n; i++) {
        ask(replica, replica->members.list[i]);
    }
    log_agreement(replica);
}
