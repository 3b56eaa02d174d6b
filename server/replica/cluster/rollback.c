/* rollback: Raft assumes that a member keeps what it has stored, but a node can't tell that its data directory is an
 * old copy. So the other members keep a "watermark" for it in memory: its stored term, and the highest committed entry
 * that it has stored. No crash or log truncation lowers either. A process that starts below the watermark of an earlier
 * process of the same member was therefore rolled back.
 *
 * Each member sends every other member a frame with its own watermark, and the one that it keeps for the recipient.
 * That frame is the first on the stream (the connection to the member), so a rolled-back node learns of the rollback
 * before it gets any Raft message from a member that knows. It then stops taking part in Raft, and exits once the
 * others have had time to receive its own frame. They report it as rolled back until it is replaced or has its data
 * again.
 *
 * The leader also notices when a member rejects entries that it has acknowledged in this term. That covers uncommitted
 * entries. */
#include "replica/cluster/rollback.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define REPORT_MS     250u /* the least time between two reports, unless the term has risen */
#define EXIT_DELAY_MS 1000u

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static bool is_below(struct frame_position position, struct frame_position watermark)
{
    return position.term < watermark.term || position.index < watermark.index;
}

void rollback_open(struct replica *replica)
{
    const struct storage *storage = replica->options.storage;
    if (storage_identity(storage)->initialised) {
        struct storage_loaded loaded;
        storage_loaded(storage, &loaded);
        replica->rollback->start = (struct frame_position){
            .term = loaded.term,
            .index = larger(loaded.snapshot.index, loaded.first_index + loaded.n_entries - 1),
        };
    }
}

bool rollback_is_fenced(const struct replica *replica)
{
    return replica->rollback->exit_ns != 0;
}

bool rollback_is_known(const struct replica *replica, const struct member *member)
{
    const struct raft *raft = &replica->raft;
    bool leads = replica_running(replica) && raft->state == RAFT_LEADER;
    return member->is_self
               ? rollback_is_fenced(replica)
               : member->watermark.is_violated || (leads && member->watermark.lost_term == raft->current_term);
}

/* ---- reporting ---- */

static struct frame_position own_watermark(const struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    if (!replica_running(replica)) {
        return (struct frame_position){.term = replica->rollback->start.term};
    }
    return (struct frame_position){.term = raft->current_term, .index = smaller(raft->commit_index, raft->last_stored)};
}

static void report_to(struct replica *replica, struct member *member)
{
    if (member->peer == nullptr) {
        return;
    }
    struct frame frame = {
        .kind = FRAME_WATERMARK,
        .watermark = {.start = replica->rollback->start,
                      .own = own_watermark(replica),
                      .yours = member->watermark.position},
    };
    memcpy(frame.watermark.your_run_id, member->watermark.run_id, sizeof frame.watermark.your_run_id);
    if (!peer_send(member->peer, &frame)) {
        return; /* the watermark is sent again with the next report, or on the next stream */
    }
}

void rollback_report(struct replica *replica)
{
    for (size_t i = 0; i < replica->members.n; i++) {
        report_to(replica, replica->members.list[i]);
    }
}

void rollback_stream_up(struct replica *replica, struct member *member)
{
    report_to(replica, member);
}

/* ---- the other members ---- */

static void log_member(const struct replica *replica, const struct member *member, uint64_t had, uint64_t has)
{
    log_error(replica->options.log, "member rolled back: it has less than it had stored; " REPLICA_ROLLED_BACK_ADVICE,
              LOG_TEXT("peer", member->address.name), LOG_U64("had_index", had), LOG_U64("has_index", has));
}

static bool is_same_run(const struct member *member)
{
    return memcmp(member->watermark.run_id, member->run_id, sizeof member->run_id) == 0;
}

/* Checks whether the member's current process started below its watermark, and raises the watermark if not. A violated
 * watermark keeps the values of the earlier process, so that every later process is checked against them too. */
static void judge_member(const struct replica *replica, struct member *member, const struct frame_watermark *frame)
{
    struct member_watermark *watermark = &member->watermark;
    bool is_violated = !is_same_run(member) && is_below(frame->start, watermark->position);
    if (is_violated && !watermark->is_violated) {
        log_member(replica, member, watermark->position.index, frame->start.index);
    }
    watermark->is_violated = is_violated;
    if (!is_violated) {
        memcpy(watermark->run_id, member->run_id, sizeof watermark->run_id);
        watermark->position.term = larger(watermark->position.term, frame->own.term);
        watermark->position.index = larger(watermark->position.index, frame->own.index);
    }
}

/* A rejection that reports a log shorter than the member's match index is not passed to libraft. Otherwise libraft
 * would probe below the match index and never send the member an entry again, even after the member has its data
 * back. */
bool rollback_admits_result(struct replica *replica, struct member *member,
                            const struct frame_append_entries_result *result)
{
    const struct raft *raft = &replica->raft;
    struct member_watermark *watermark = &member->watermark;
    raft_index match;
    if (raft->state != RAFT_LEADER || result->term != raft->current_term ||
        raft_match_index(raft, member->id, &match) != 0) {
        return true;
    }
    if (result->rejected > 0 && result->last_log_index < match) {
        if (!rollback_is_known(replica, member)) {
            log_member(replica, member, match, result->last_log_index);
        }
        watermark->lost_term = raft->current_term;
        return false;
    }
    if (result->rejected == 0 && result->last_log_index >= match) {
        watermark->lost_term = 0;
    }
    return true;
}

/* On the leader, raises the members' watermarks from their match indexes. The leader knows earlier than a follower
 * which of the follower's stored entries are committed. */
static void note_matches(struct replica *replica)
{
    const struct raft *raft = &replica->raft;
    for (size_t i = 0; i < replica->members.n; i++) {
        struct member *member = replica->members.list[i];
        struct frame_position *position = &member->watermark.position;
        raft_index match;
        if (member->peer != nullptr && is_same_run(member) && raft_match_index(raft, member->id, &match) == 0) {
            position->index = larger(position->index, smaller(match, raft->commit_index));
        }
    }
}

/* ---- this node ---- */

static void judge_self(struct replica *replica, const struct member *witness, const struct frame_watermark *frame)
{
    struct rollback *rollback = replica->rollback;
    bool is_of_earlier_run = memcmp(frame->your_run_id, replica->run_id, sizeof replica->run_id) != 0;
    if (is_of_earlier_run && is_below(rollback->start, frame->yours) && !rollback_is_fenced(replica)) {
        rollback->exit_ns = replica_now_ns(replica) + EXIT_DELAY_MS * NS_PER_MS;
        rollback->expected = frame->yours;
        (void)snprintf(rollback->witness, sizeof rollback->witness, "%s", witness->address.name);
    }
}

void rollback_take_watermark(struct replica *replica, struct member *member, const struct frame_watermark *frame)
{
    judge_member(replica, member, frame);
    judge_self(replica, member, frame);
}

static void exit_rolled_back(struct replica *replica)
{
    const struct rollback *rollback = replica->rollback;
    replica_fatal(replica, REPLICA_EXIT_DATA,
                  "data directory rolled back: it has term %" PRIu64 " and a log up to index %" PRIu64
                  ", but %s knows that this node had stored term %" PRIu64 " and index %" PRIu64
                  "; " REPLICA_ROLLED_BACK_ADVICE,
                  rollback->start.term, rollback->start.index, rollback->witness, rollback->expected.term,
                  rollback->expected.index);
}

void rollback_tick(struct replica *replica)
{
    struct rollback *rollback = replica->rollback;
    uint64_t now_ns = replica_now_ns(replica);
    if (rollback_is_fenced(replica) && now_ns >= rollback->exit_ns) {
        exit_rolled_back(replica);
    }
    if (!replica_running(replica)) {
        return;
    }
    if (replica->raft.state == RAFT_LEADER) {
        note_matches(replica);
    }
    struct frame_position own = own_watermark(replica);
    bool is_due = now_ns - rollback->reported_ns >= REPORT_MS * NS_PER_MS;
    if (own.term > rollback->reported.term || (own.index > rollback->reported.index && is_due)) {
        rollback->reported = own;
        rollback->reported_ns = now_ns;
        rollback_report(replica);
    }
}
