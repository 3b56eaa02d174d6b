/* limits: every bound of the server, each under one name (law 10). Modules use these names instead of numbers of their
 * own. Each comment says what is bounded and, after "Past it:", what happens beyond the bound. tests/checks/limits.py
 * checks these comments, and that tests/limits.txt names a test that reaches each bound. */
#ifndef BATON_BASE_LIMITS_H
#define BATON_BASE_LIMITS_H

/* ---- What clients send ---- */

/* Bytes of a schedule id, node, holder or actor. Past it: 400 `invalid_name` or `invalid_field`; for a node exit 64. */
#define LIMIT_NAME_BYTES        256u
/* Bytes of an occurrence or an Idempotency-Key. Past it: 400 `invalid_field`. */
#define LIMIT_OCCURRENCE_BYTES  128u
/* Bytes of a reason or a description. Past it: 400 `invalid_field`. */
#define LIMIT_REASON_BYTES      1024u
/* Bytes of a lock's metadata, as compact JSON. Past it: 400 `invalid_field`. */
#define LIMIT_METADATA_BYTES    1024u
/* Numbers, 2^53 - 1: what every JSON parser keeps exactly. Past it: 400 `invalid_field`; fencing tokens: 507
 * `capacity`. */
#define LIMIT_NUMBER_MAX        9007199254740991ull
/* Arrays and objects inside each other in a lock's metadata. Past it: 400 `invalid_field`. */
#define LIMIT_JSON_DEPTH        32u
/* Values in one body, those of arrays and objects included. Past it: 400 `invalid_field`. */
#define LIMIT_JSON_VALUES       8192u
/* The same in a batch of acquires. Past it: 400 `invalid_field`. */
#define LIMIT_BATCH_JSON_VALUES 32768u
/* Items on one page of a list; also the default. Past it: 400 `invalid_field` for a limit asked for, `next` for the items. */
#define LIMIT_LIST              1000u

/* ---- HTTP ---- */

/* Bytes of a body. Past it: 413 `body_too_large`, and the connection closes. */
#define LIMIT_BODY_BYTES           (64u * 1024u)
/* Bytes of the body of a batch. Past it: 413 `body_too_large`, and the connection closes. */
#define LIMIT_BATCH_BODY_BYTES     (512u * 1024u)
/* Bytes of results in the response to a batch of acquires. Past it: further refusals list only their first holder. */
#define LIMIT_BATCH_RESPONSE_BYTES (4u * 1024u * 1024u)
/* Bytes of a body over its bound that are read and thrown away so that the client sees the 413. Past it: the connection is
 * cut. */
#define LIMIT_BODY_DISCARD_BYTES   (1024u * 1024u)
/* Bytes of memory for one connection's request line, headers and query parameters, each of which takes some more than its
 * text. Past it: 414 or 431, for too many query parameters no answer, and the connection closes. */
#define LIMIT_HTTP_HEADER_BYTES    (32u * 1024u)
/* Bytes of a response's status line and headers, which must fit into the same memory. Past it: a request that leaves
 * less room gets 431 before it is executed, and the connection closes. */
#define LIMIT_HTTP_ANSWER_BYTES    2048u
/* Connections of clients; fewer when the process may open fewer files. Past it: new ones wait in the kernel's queue until
 * another one closes, or stalls and is evicted. */
#define LIMIT_CONNECTIONS          11000u
/* Connections, of those, that waiting requests, event streams and backups can't take; at most a quarter of all. Past it: these
 * get 503 `overloaded`, and from half of the reserve on each response closes its connection. */
#define LIMIT_HTTP_RESERVE         500u
/* Milliseconds that a connection may be idle, or take to send a request or read a response, while all connections are in use and
 * another client waits. Past it: it may be closed to make room. */
#define LIMIT_HTTP_STALL_MS        250u
/* Seconds in which no byte moves on a connection that isn't waiting for its answer. Past it: the connection is closed. */
#define LIMIT_HTTP_IDLE_S          120u
/* Refused uploads that are read out at once; at most one for every eight connections. Past it: their connections are cut at once. */
#define LIMIT_HTTP_DRAINS          64u
/* Connections accepted in one turn of the loop. Past it: the rest is accepted in the next turn. */
#define LIMIT_HTTP_ACCEPTS         64u
/* Connections accepted in one turn of the loop if each begins a TLS handshake. Past it: the rest is accepted in the
 * next turn. */
#define LIMIT_HTTP_GREETINGS       2u
/* Suspended TLS handshakes that are continued in one turn of the loop. Past it: the rest is continued in the next turns. */
#define LIMIT_HTTP_HANDSHAKES      16u
/* HTTPS clients that have not sent a request yet, in libmicrohttpd compatibility mode. Past it: the next client is
 * accepted when one of them sends a request or closes, or replaces one that has been silent for a second. */
#define LIMIT_HTTP_SILENT          256u
/* Rounds of work that the HTTP library gets in one turn of the loop. Past it: the rest is done in the next turn. */
#define LIMIT_HTTP_ROUNDS          4u
/* Newly read requests that are executed in one turn of the loop, and as many deferred ones. Past it: they are deferred to the next
 * turns, FIFO. */
#define LIMIT_HTTP_REQUESTS        512u
/* Requests that wait for their answers without being suspended in the HTTP library. Past it: they are suspended, which costs four
 * system calls each. */
#define LIMIT_HTTP_HELD            512u
/* Checks of disconnected or silent connections, idle connections that leave the HTTP library, and callbacks for
 * disconnects and streams, each in one turn of the loop. Past it: the rest follows in the next turn. */
#define LIMIT_HTTP_CALLS           64u
/* Waiting requests that leave the HTTP library in one turn of the loop; and as many that are answered and come back. Past
 * it: the rest follows in the next turns. */
#define LIMIT_HTTP_MOVES           32u
/* Plain connections that the HTTP library keeps between requests, each with the memory of one. Past it: they stay open without
 * either, and their next request costs some system calls more. */
#define LIMIT_HTTP_KEPT            256u
/* Requests under way on one node: one of each connection, and the grants that are being given back. Past it: 503
 * `overloaded`. */
#define LIMIT_REQUESTS             12000u
/* Grants that are being given back because their client hung up. Past it: they stay until their TTL. */
#define LIMIT_GIVE_BACKS           1000u
/* Bytes of memory that one request may take once it is parsed, more than the bounds above let through. Past it: 400
 * `invalid_field` or 413 `body_too_large`. */
#define LIMIT_REQUEST_BYTES        (4u * 1024u * 1024u)

/* ---- Locks ---- */

/* Milliseconds of the longest TTL that a policy may allow, and of the longest without one. Past it: 422 `ttl_too_long`; in a
 * policy 400 `invalid_field`. */
#define LIMIT_TTL_MS                   (7ull * 24u * 3600u * 1000u)
/* Milliseconds of the safety margin of a schedule without a policy. Past it: nothing, it is a default. */
#define LIMIT_DEFAULT_MARGIN_MS        30000u
/* Slots of a schedule. Past it: 400 `invalid_field` in a policy, 409 `lock_held` for a grant. */
#define LIMIT_SLOTS                    256u
/* Attempts at one occurrence that a policy may allow. Past it: 400 `invalid_field` in a policy, 409 `attempts_exhausted`. */
#define LIMIT_ATTEMPTS                 1000000u
/* Schedules that are remembered. Past it: 507 `capacity` for a new one. */
#define LIMIT_SCHEDULES                1000000u
/* Further schedules, reserved for those with a policy. Past it: 507 `capacity` for a new one. */
#define LIMIT_SCHEDULES_RESERVE        10000u
/* Bytes of state, counted the same on every node. Past it: 507 `capacity` for what would grow; renew, release, revoke and
 * delete always work, but a revocation's actor and reason aren't kept. */
#define LIMIT_STATE_BYTES              (1024ull * 1024u * 1024u)
/* Bytes of these that only schedules with a policy may use. Past it: 507 `capacity` for the others. */
#define LIMIT_STATE_RESERVE_BYTES      (64ull * 1024u * 1024u)
/* Runs of a schedule that are kept; or one fewer, and all live ones. Past it: the one that ended first is forgotten. */
#define LIMIT_RUNS_PER_SCHEDULE        16u
/* Past instants, future instants and other occurrences that a schedule remembers, each; or one fewer, and all running ones. Past
 * it: the earliest past instant is forgotten and raises the floor; of the other two kinds, the oldest. */
#define LIMIT_OCCURRENCES_PER_SCHEDULE 64u
/* Milliseconds for which a schedule without policy, timetable and lock is remembered, 40 days. Past it: it is forgotten. */
#define LIMIT_FORGET_MS                (40ull * 24u * 3600u * 1000u)

/* Renewals in one batch. Past it: 400 `invalid_field`. */
#define LIMIT_RENEWALS      1000u
/* Acquires in one batch. Past it: 400 `invalid_field`. */
#define LIMIT_ACQUISITIONS  1000u
/* Cost of the items of one batch that are decided together, in bytes of the schedules that they touch. Past it: the rest follows
 * when these are decided. */
#define LIMIT_PORTION_COST  (32u * 1024u * 1024u)
/* Groups. Past it: 507 `capacity` for a new one. */
#define LIMIT_GROUPS        10000u
/* Slots of a group. Past it: 400 `invalid_field`. */
#define LIMIT_GROUP_SLOTS   10000u
/* Holders that a refusal by a full group shows. Past it: the oldest are shown, and `held` counts all. */
#define LIMIT_GROUP_HOLDERS 64u
/* Freezes. Past it: 507 `capacity` for a new one. */
#define LIMIT_FREEZES       1000u
/* Milliseconds of a freeze, a year. Past it: 400 `invalid_field`. */
#define LIMIT_FREEZE_MS     (365ull * 24u * 3600u * 1000u)

/* Planned pauses that have not ended. Each of their scopes also counts as one freeze. Past it: 507 `capacity` for a new one. */
#define LIMIT_PLANNED_PAUSES     10000u
/* Planned pauses in the status of one job. Past it: the earliest are shown. */
#define LIMIT_JOB_PLANNED_PAUSES 400u

/* ---- Timetables and firings ---- */

/* Timetables. Past it: 507 `capacity` for a new one. */
#define LIMIT_TIMETABLES       100000u
/* Bytes of a cron expression. Past it: 400 `invalid_field`. */
#define LIMIT_CRON_BYTES       512u
/* Bytes of the name of a time zone. Past it: 400 `invalid_field`. */
#define LIMIT_TIMEZONE_BYTES   128u
/* Milliseconds of a timetable's period, window or retry delay, ten years. Past it: 400 `invalid_field`. */
#define LIMIT_WINDOW_MS        (3660ull * 24u * 3600u * 1000u)
/* Timetables on one page of a list. Past it: the page ends early, and gives `next`. */
#define LIMIT_LIST_TIMETABLES  200u
/* Jobs with their detail on one page. Past it: the page ends early, and gives `next`. */
#define LIMIT_LIST_JOB_DETAILS 100u
/* Bytes of a page of jobs. Past it: the page ends early, and gives `next`. */
#define LIMIT_JOB_PAGE_BYTES   (2u * 1024u * 1024u)
/* Missed and failed firings and mismatches that a node logs in a minute, per prefix of the schedule id. Past it: one line counts
 * the rest. */
#define LIMIT_FIRING_WARNINGS  100u
/* Prefixes with such an allowance of their own in one minute. Past it: further ones share one. */
#define LIMIT_WARNING_PREFIXES 100u
/* Declarers that a timetable remembers. Past it: a new one replaces one that was not seen for a day, or is not listed. */
#define LIMIT_DECLARERS        16u
/* Declarers without heartbeats beyond those, of which it remembers a hash. Past it: the timetable stays until they are stale. */
#define LIMIT_UNLISTED         256u
/* Records in a ledger. Past it: the oldest closed one is dropped. */
#define LIMIT_FIRINGS          256u
/* Records that a ledger may grow to when the state has reached half its limit. Past it: the oldest closed one is dropped. */
#define LIMIT_FIRINGS_ASSURED  16u
/* Records in a ledger, beyond those, that were granted ahead of time. Past it: the one granted first is dropped. */
#define LIMIT_AHEAD_FIRINGS    64u
/* Milliseconds by which an occurrence may lie ahead of the service's clock. Past it: 409 `outside_window` under an enforced
 * timetable; otherwise it is granted, and marked `ahead`. */
#define LIMIT_AHEAD_MS         3600000u
/* Planned firings of a schedule that are open at once. Past it: the oldest is closed before its window ends. */
#define LIMIT_OPEN_FIRINGS     64u
/* Firings in a row that were missed for one reason and have a record each. Past it: they become one record with a count. */
#define LIMIT_SINGLE_MISSES    16u
/* Triggers of a schedule that are open or running. Past it: 507 `capacity`. */
#define LIMIT_TRIGGERS         8u
/* Firings that one tick opens. Past it: the rest goes into the next tick, or into a gap. */
#define LIMIT_TICK_INSTANTS    16u
/* Requests that stand by for one firing. Past it: another one is tried once, and refused with `"standby": false`. */
#define LIMIT_STANDBYS         8u
/* Milliseconds in which a provisional grant must be confirmed. Past it: it ends as `abandoned`. */
#define LIMIT_PROVISIONAL_MS   5000u
/* Outages that are remembered for cool-downs and `overdue`. Past it: the shortest is added to the one before it. */
#define LIMIT_OUTAGES          16u

/* ---- Hosts ---- */

/* Agents, of all hosts. Past it: 507 `capacity` for a new one. */
#define LIMIT_AGENTS              20000u
/* Agents of one host. Past it: 507 `capacity` for a new one. */
#define LIMIT_HOST_AGENTS         64u
/* Jobs in one heartbeat. Past it: 400 `invalid_field`. */
#define LIMIT_AGENT_JOBS          10000u
/* Bytes of their ids, and one more for each. Past it: 400 `invalid_field`. */
#define LIMIT_AGENT_JOBS_BYTES    (400u * 1024u)
/* Jobs in all job lists; agents with the same jobs share one. Past it: 507 `capacity` for a new list. */
#define LIMIT_LISTED_JOBS         1000000u
/* Bytes of an agent's version. Past it: 400 `invalid_field`. */
#define LIMIT_AGENT_VERSION_BYTES 64u
/* Jobs that one heartbeat reports as unable to start. Past it: 400 `invalid_field`. */
#define LIMIT_CANNOT_START        16u
/* Milliseconds of an agent's forget_after, a year. Past it: 400 `invalid_field`. */
#define LIMIT_AGENT_FORGET_MS     (365ull * 24u * 3600u * 1000u)
/* Milliseconds without a heartbeat. Past it: the agent is down. */
#define LIMIT_HEARTBEAT_MS        30000u
/* Drained hosts. Past it: 507 `capacity` for a new one. */
#define LIMIT_DRAINS              10000u
/* Recorded admin actions: so many operations, and as many changes of settings. Past it: the oldest of that class is dropped. */
#define LIMIT_ACTIONS             10000u
/* The same for one job, scope, host, group or member. Past it: its oldest of that class is dropped. */
#define LIMIT_SUBJECT_ACTIONS     64u
/* Acknowledged jobs. Past it: 507 `capacity` for a new one. */
#define LIMIT_ACKS                10000u
/* Pairs of a cause and a host that one acknowledgement covers. Past it: 400 `invalid_field`. */
#define LIMIT_ACK_CAUSES          1000u
/* Milliseconds of an acknowledgement that waits for a success, a week. Past it: it ends. */
#define LIMIT_ACK_MS              (7ull * 24u * 3600u * 1000u)
/* Remembered jobs that were removed from all hosts. Past it: the oldest is dropped. */
#define LIMIT_REMOVALS            10000u
/* Participants of one rolling job. Past it: 507 `capacity` for a new one. */
#define LIMIT_JOB_HOSTS           10000u
/* The highest stage of a participant. Past it: 400 `invalid_field`. */
#define LIMIT_STAGE               1000000u
/* How long a waiting participant leaves its turn to one that has an older last start and does not ask. It outlasts an agent's longest
 * delay between polls. Past it: the participant takes the turn. */
#define LIMIT_TURN_HOLD_MS        5000u
/* Parents of a job. Past it: 400 `invalid_field`. */
#define LIMIT_PARENTS             8u
/* TTL of a notifier's lock since rules 6, unless its policy needs more. Past it: the lock gets this TTL. */
#define LIMIT_NOTIFIER_TTL_MS     9000u
/* Bytes of a notifier's state. Past it: 400 `invalid_field`. */
#define LIMIT_NOTIFIER_BYTES      (128u * 1024u)
/* Jobs, and locks, that a list shows of each host. Past it: they are left out; GET /hosts/{host} shows more. */
#define LIMIT_LIST_HOST_JOBS      100u
/* Bytes of a page of hosts. Past it: the page ends early, with `next`. */
#define LIMIT_LIST_HOSTS_BYTES    (2u * 1024u * 1024u)
/* Steps to merge the job lists of one host. Past it: no more ids are shown, and a job of several agents counts for each. */
#define LIMIT_MERGE_STEPS         200000u
/* Changes of agents that the leader logs in a minute, per state. Past it: one line counts the rest. */
#define LIMIT_AGENT_LOG_LINES     100u

/* ---- Tokens ---- */

/* Tokens in one file. Past it: the file is refused, exit 64 at the start. */
#define LIMIT_TOKENS            1000u
/* Bytes of that file. Past it: it is refused in the same way. */
#define LIMIT_TOKENS_FILE_BYTES (1024u * 1024u)
/* Prefixes of one token. Past it: the file is refused in the same way. */
#define LIMIT_TOKEN_PREFIXES    16u
/* Unknown tokens from one address in a minute. Past it: 429 `too_many_failures` for more of them; known ones work. */
#define LIMIT_TOKEN_FAILURES    10u
/* Addresses with such failures that are remembered. Past it: the one whose minute ends first is forgotten.
 * Also the users of expiring tokens that are logged in an hour. Past it: the others are not logged. */
#define LIMIT_TOKEN_ADDRESSES   1024u

/* ---- Waiting ---- */

/* Milliseconds for which a request may wait for a lock. Past it: 400 `invalid_field`. */
#define LIMIT_WAIT_MS      3600000u
/* Requests that may wait for a lock at the leader, those of all nodes; and as many at any other node. Past it: 503
 * `overloaded`. */
#define LIMIT_WAITERS      100000u
/* Waiting requests that are looked at in one turn of the loop. Past it: the rest is looked at in the next turns. */
#define LIMIT_WAITER_LOOKS 512u

/* ---- Events ---- */

/* Events that a node keeps for readers that reconnect. Past it: the oldest is dropped, and a reader that asks for it
 * gets `reset`. */
#define LIMIT_EVENTS              65536u
/* Bytes of these. Past it: the oldest are dropped earlier. */
#define LIMIT_EVENT_BYTES         (64u * 1024u * 1024u)
/* Readers of events at one node. Past it: 503 `overloaded`. */
#define LIMIT_EVENT_READERS       1000u
/* Bytes of events that a reader gets at once, and one event more. Past it: the rest comes in the next turns of the loop, but
 * refusals, which aren't kept, are left out when they alone are half of it. */
#define LIMIT_EVENT_PORTION_BYTES (64u * 1024u)
/* Readers that are notified of new events in one turn of the loop. Past it: the others are notified in the next
 * turns. */
#define LIMIT_EVENT_TURN_READERS  64u
/* Unsent bytes of a streaming response. Past it: the connection is closed. */
#define LIMIT_STREAM_BYTES        (256u * 1024u)
/* Schedules with a policy that the metrics list by name. Past it: they are left out and counted. */
#define LIMIT_METRIC_SCHEDULES    10000u

/* ---- Replication ---- */

/* Bytes of one log entry. Past it: the rest of a turn's operations waits for the next entry. */
#define LIMIT_ENTRY_BYTES         (512u * 1024u)
/* Entries that are proposed and not applied. Past it: operations wait in their queue. */
#define LIMIT_ENTRIES_IN_FLIGHT   2u
/* Schedules whose locks expire, or that are forgotten, in one entry, rounded up to a whole millisecond. Past it: no-op
 * entries advance the time in portions first, and operations wait in their queue. */
#define LIMIT_ENTRY_ENDS          500u
/* Undecided operations on one node, including forwarded ones on the leader, but not those that may wait for a lock; and
 * as many reads, and items of unanswered batches of acquires. Past it: 503 `overloaded`. */
#define LIMIT_OPERATIONS_QUEUED   16384u
/* Read-index requests that the leader hasn't answered; each covers all reads that wait at one member. Past it: the
 * reads wait at the members, which ask again. */
#define LIMIT_READ_REQUESTS       1024u
/* Schedules whose waiters one read-index request counts. Past it: the rest goes into the next request. */
#define LIMIT_READ_COUNTS         1024u
/* Waiting operations that one frame cancels. Past it: the sender begins another frame. */
#define LIMIT_CANCELS             4096u
/* Time zones in use whose rules the members compare; tzdata has about 600. Past it: the others are not compared. */
#define LIMIT_COMPARED_ZONES      1024u
/* Entries in one message to a follower. Past it: the rest goes into the next message. */
#define LIMIT_APPEND_ENTRIES      32u
/* Members of a cluster. Past it: exit 64 at the start. */
#define LIMIT_MEMBERS             31u
/* Bytes of HOST:PORT, enough for the longest host. Past it: exit 64 at the start; a member that announces more is
 * rejected. */
#define LIMIT_ADDRESS_BYTES       272u
/* Bytes of a SPEC, enough for the longest names and hosts of all members. Past it: exit 64 at the start; a member that
 * announces more is rejected. */
#define LIMIT_SPEC_BYTES          (17u * 1024u)
/* Bytes of the members as libraft encodes them. Past it: a snapshot that has more is refused as damaged, and a message
 * closes its connection. */
#define LIMIT_CONFIGURATION_BYTES (64u * 1024u)
/* Bytes of a cluster key file. Past it: exit 64 at the start. */
#define LIMIT_CLUSTER_KEY_BYTES   4096u

/* ---- Snapshots ---- */

/* Bytes of one chunk. Past it: the next schedule begins another chunk. */
#define LIMIT_SNAPSHOT_CHUNK_TARGET_BYTES (256u * 1024u)
/* Bytes of a chunk that a single schedule fills: with every slot taken, and the longest names and texts, 1.1 MiB. Past it: a
 * chunk that claims more is refused as damaged, or closes its connection. */
#define LIMIT_SNAPSHOT_CHUNK_BYTES        (1280u * 1024u)
/* Entries that the log keeps behind a snapshot for slow followers, on disk and in memory. Past it: they are dropped, and
 * their segments recycled. */
#define LIMIT_SNAPSHOT_TRAILING           2048u
/* Bytes of log records that hold these entries; half a segment on a disk without its reserve. One entry always stays. Past
 * it: the same. */
#define LIMIT_SNAPSHOT_TRAILING_BYTES     (16u * 1024u * 1024u)
/* Milliseconds for which a leader proposes nothing because a snapshot is due, and its own disk is behind those of its followers.
 * Past it: it goes on without the snapshot, and tries again each minute. */
#define LIMIT_SNAPSHOT_HOLD_MS            1000u

/* Backups that are being read from one node. Past it: 503 `overloaded`. */
#define LIMIT_BACKUPS        1u
/* Milliseconds for which a snapshot that is due waits for a backup's reader. Past it: the backup is cut, and can't be restored. */
#define LIMIT_BACKUP_HOLD_MS 60000u

/* ---- Frames between members, their bodies ---- */

/* Bytes of a frame of a few numbers. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_SMALL_BYTES           1024u
/* Bytes of a handshake's frame. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_HANDSHAKE_BYTES       (32u * 1024u)
/* Bytes of a frame of log entries. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_RAFT_BYTES            (LIMIT_APPEND_ENTRIES * (LIMIT_ENTRY_BYTES + 1024u) + 65536u)
/* Bytes of a frame of operations. Past it: the sender begins another one; a connection that announces more is closed. */
#define LIMIT_FRAME_OPERATIONS_BYTES      (LIMIT_ENTRY_BYTES + 65536u)
/* Bytes of a frame of outcomes. Past it: the sender begins another one; a connection that announces more is closed. */
#define LIMIT_FRAME_OUTCOMES_BYTES        (4u * 1024u * 1024u)
/* Bytes of a read-index request or its result: LIMIT_READ_COUNTS of the longest ids. Past it: the connection is closed
 * before anything is allocated. */
#define LIMIT_FRAME_READ_INDEX_BYTES      (LIMIT_FRAME_SMALL_BYTES + LIMIT_READ_COUNTS * (LIMIT_NAME_BYTES + 4u))
/* Bytes of a frame that cancels waiting operations. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_CANCEL_BYTES          (LIMIT_FRAME_SMALL_BYTES + LIMIT_CANCELS * 8u)
/* Bytes of a frame with the digests of time zones. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_ZONES_BYTES           (LIMIT_FRAME_SMALL_BYTES + LIMIT_COMPARED_ZONES * 16u)
/* Bytes of a frame with the agents that the leader has heard. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_SEEN_BYTES            (LIMIT_FRAME_SMALL_BYTES + LIMIT_AGENTS * 8u)
/* Bytes of the code of a problem. Past it: a member's connection is closed. */
#define LIMIT_PROBLEM_CODE_BYTES          64u
/* Reasons in a node's health, which has at most four for each member. Past it: a member's connection is closed. */
#define LIMIT_HEALTH_REASONS              (4u * LIMIT_MEMBERS + 32u)
/* Bytes of the text of one of them. Past it: the text is cut; a member's connection that sends more is closed. */
#define LIMIT_HEALTH_TEXT_BYTES           (LIMIT_NAME_BYTES + 383u)
/* Bytes of a frame with a member's health. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_HEALTH_BYTES          (LIMIT_HEALTH_REASONS * 2304u)
/* Bytes of a frame with a chunk of a snapshot. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_CHUNK_BYTES           (LIMIT_SNAPSHOT_CHUNK_BYTES + 1024u)
/* Bytes of memory that one frame may take once it is decoded; nor more than 64 times its own, of outcomes 256 times. Past it:
 * the connection is closed. */
#define LIMIT_FRAME_DECODED_BYTES         (256u << 20)
/* Bytes of Raft's messages queued to one member. Past it: they are dropped, and libraft repeats them; after two election
 * time-outs in which no byte was taken the connection is closed, which empties all queues. */
#define LIMIT_PEER_RAFT_QUEUE_BYTES       (2u * LIMIT_FRAME_RAFT_BYTES)
/* Bytes of operations and outcomes queued to one member. Past it: operations wait where they are, in the end for a 503
 * `no_leader`; outcomes are dropped, which is a 504 `outcome_unknown`. */
#define LIMIT_PEER_OPERATIONS_QUEUE_BYTES (8u * 1024u * 1024u)
/* Bytes of chunks queued to one member, room for those of a transfer that are under way at once. Past it: the transfer is
 * offered again, and goes on where it was. */
#define LIMIT_PEER_CHUNK_QUEUE_BYTES      (5u * LIMIT_FRAME_CHUNK_BYTES)
/* Bytes given to the network ahead of the kernel. Past it: the rest stays in the queues, sorted by urgency. */
#define LIMIT_PEER_SEND_AHEAD_BYTES       (256u * 1024u)
/* Milliseconds for which entries wait for a follower that the quorum doesn't need. Past it: they are sent. */
#define LIMIT_PEER_DEFER_MS               4u
/* Peer connections that have not completed the handshake. Past it: the oldest is closed. */
#define LIMIT_PEER_HALF_OPEN              64u
/* Milliseconds for a handshake. Past it: the connection is closed. */
#define LIMIT_PEER_HANDSHAKE_MS           5000u
/* Bytes of unsent answers to questions about the founders. Past it: the asker is closed. */
#define LIMIT_PEER_ANSWERS_BYTES          (64u * 1024u)
/* Lines in the log about peers, of one cause in one second. Past it: the rest is counted. */
#define LIMIT_PEER_NOTES_PER_SECOND       3u

/* ---- Disk ---- */

/* Bytes that are written at once, and their alignment. Past it: more blocks. */
#define LIMIT_BLOCK_BYTES      4096u
/* Bytes of one file of the log. Past it: the next file; a snapshot is due after 128 MiB of files, or 16 MiB of entries and
 * half as many as the newest snapshot has. */
#define LIMIT_SEGMENT_BYTES    (16u * 1024u * 1024u)
/* Bytes of one record of the log. Past it: the rest goes into the next record. */
#define LIMIT_RECORD_BYTES     (2u * 1024u * 1024u)
/* Records that are being written. Past it: what comes meanwhile is merged into the next one. */
#define LIMIT_LOG_WRITES       2u
/* Files of the log that wait to be used again. Past it: they are removed. */
#define LIMIT_SPARE_SEGMENTS   8u
/* Idle milliseconds after the last record of the log. Past it: a marker record is written, which shows that the last
 * record was complete. */
#define LIMIT_MARKER_MS        1000u
/* Free bytes that the disk should have. Past it: `/health` is degraded by `disk_low`. */
#define LIMIT_DISK_LOW_BYTES   (64u * 1024u * 1024u)
/* Percent of the disk that should be free. Past it: the same. */
#define LIMIT_DISK_LOW_PERCENT 10u
/* Bytes of the identity file. Past it: it is refused as damaged, exit 65. */
#define LIMIT_IDENTITY_BYTES   (1024u * 1024u)

/* ---- Logging ---- */

/* Bytes of log lines that wait to be written. Past it: lines are dropped, and their number is logged later. */
#define LIMIT_JOURNAL_BYTES (256u * 1024u)

#endif
