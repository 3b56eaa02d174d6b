/* limits: every bound of the server, each under one name (law 10 in ARCHITECTURE.md). Modules use these names instead
 * of numbers of their own.
 *
 * Each comment says what is bounded and, after "Past it:", what happens beyond the bound. There, "400 `invalid_field`"
 * is the HTTP status and error code of the response, and "exit 64" is batond's exit code. tests/checks/limits.py checks
 * these comments, and that tests/limits.txt names a test that reaches each bound. */
#ifndef BATON_BASE_LIMITS_H
#define BATON_BASE_LIMITS_H

/* ---- Input from clients ---- */

/* Bytes of a schedule id, or of the name of a node, holder or actor. Past it: 400 `invalid_name` or `invalid_field`;
 * exit 64 for a node's name in batond's options. */
#define LIMIT_NAME_BYTES        256u
/* Bytes of an occurrence or an Idempotency-Key. Past it: 400 `invalid_field`. */
#define LIMIT_OCCURRENCE_BYTES  128u
/* Bytes of a reason or a description. Past it: 400 `invalid_field`. */
#define LIMIT_REASON_BYTES      1024u
/* Bytes of a lock's metadata, as compact JSON. Past it: 400 `invalid_field`. */
#define LIMIT_METADATA_BYTES    1024u
/* The largest number in the API, 2^53 - 1, up to which every JSON parser keeps integers exact. Past it: 400
 * `invalid_field`; when the fencing tokens reach it, an acquire gets 507 `capacity`. */
#define LIMIT_NUMBER_MAX        9007199254740991ull
/* Nesting depth of arrays and objects in a lock's metadata. Past it: 400 `invalid_field`. */
#define LIMIT_JSON_DEPTH        32u
/* JSON values in one request body, including those inside arrays and objects. Past it: 400 `invalid_field`. */
#define LIMIT_JSON_VALUES       8192u
/* JSON values in the body of a batch of acquires, or of a heartbeat. Past it: 400 `invalid_field`. */
#define LIMIT_BATCH_JSON_VALUES 32768u
/* Items on one page of a list; also the default page size. Past it: a larger `limit` parameter gets 400
 * `invalid_field`, and a longer list continues at the cursor `next`. */
#define LIMIT_LIST              1000u

/* ---- HTTP ---- */

/* Bytes of a request body. Past it: 413 `body_too_large`, and the connection closes. */
#define LIMIT_BODY_BYTES           (64u * 1024u)
/* Bytes of the body of a batch, a heartbeat or a notifier's state. Past it: 413 `body_too_large`, and the connection
 * closes. */
#define LIMIT_BATCH_BODY_BYTES     (512u * 1024u)
/* Bytes of results in the response to a batch of acquires. Past it: further refusals list only their first holder. */
#define LIMIT_BATCH_RESPONSE_BYTES (4u * 1024u * 1024u)
/* Bytes of an oversized body that are read and discarded, so that the client sees the 413 instead of a reset. Past it:
 * the connection is closed. */
#define LIMIT_BODY_DISCARD_BYTES   (1024u * 1024u)
/* Bytes of memory for one connection's request line, headers and query parameters. Each of them takes a little more
 * memory than its text. Past it: 414 or 431, and the connection closes. */
#define LIMIT_HTTP_HEADER_BYTES    (32u * 1024u)
/* Bytes of a response's status line and headers, which share LIMIT_HTTP_HEADER_BYTES with those of the request. Past
 * it: a request that leaves less room than this gets 431 before it is executed, and the connection closes. */
#define LIMIT_HTTP_ANSWER_BYTES    2048u
/* Open client connections; fewer if the process has a low limit of open files. Past it: new connections wait in the
 * kernel's accept queue until another one closes, or stalls and is evicted. */
#define LIMIT_CONNECTIONS          11000u
/* Connections that are reserved for short requests, and at most a quarter of all. Waiting requests, event streams and
 * backups can't use them. Past it: such long requests get 503 `overloaded`. Once half of the reserve is in use, each
 * response also closes its connection. */
#define LIMIT_HTTP_RESERVE         500u
/* Milliseconds that a connection may be idle, or take to send a request or read a response, while all connections are
 * in use and another client waits. Past it: the connection may be closed to make room. */
#define LIMIT_HTTP_STALL_MS        250u
/* Seconds without any traffic on a connection that isn't waiting for a response. Past it: the connection is closed. */
#define LIMIT_HTTP_IDLE_S          120u
/* Rejected uploads whose remaining body is being read and discarded at the same time; at most one for every eight
 * connections. Past it: the connection of a further one is closed immediately. */
#define LIMIT_HTTP_DRAINS          64u
/* Connections accepted in one iteration of the event loop. Past it: the rest is accepted in the next iteration. */
#define LIMIT_HTTP_ACCEPTS         64u
/* TLS connections accepted in one iteration of the event loop; each begins a handshake. Past it: the rest is accepted
 * in the next iteration. */
#define LIMIT_HTTP_GREETINGS       2u
/* Suspended TLS handshakes that are resumed in one iteration of the event loop. Past it: the rest is resumed in later
 * iterations. */
#define LIMIT_HTTP_HANDSHAKES      16u
/* HTTPS clients that have not sent a request yet, in libmicrohttpd compatibility mode. Past it: a new client is
 * accepted only when one of these clients sends a request, closes, or is evicted after a second of silence. */
#define LIMIT_HTTP_SILENT          256u
/* Runs of libmicrohttpd in one iteration of the event loop. Past it: its remaining work is done in the next
 * iteration. */
#define LIMIT_HTTP_ROUNDS          4u
/* Newly read requests that are executed in one iteration of the event loop. Past it: further requests are deferred to
 * later iterations, in order of arrival. An iteration executes up to the same number of deferred requests in addition
 * to the new ones. */
#define LIMIT_HTTP_REQUESTS        512u
/* Requests that wait for their responses without being suspended in libmicrohttpd. Past it: further ones are suspended,
 * which costs four system calls each. */
#define LIMIT_HTTP_HELD            512u
/* Work of each of these kinds in one iteration of the event loop: checks of disconnected or silent connections, idle
 * connections that are detached from libmicrohttpd, and callbacks for disconnects and streams. Past it: the rest
 * follows in the next iteration. */
#define LIMIT_HTTP_CALLS           64u
/* Waiting requests that are detached from libmicrohttpd in one iteration of the event loop (http/detached.c). As many
 * detached connections can be handed back after their responses. Past it: the rest follows in later iterations. */
#define LIMIT_HTTP_MOVES           32u
/* Idle connections without TLS that stay in libmicrohttpd between requests, where each keeps a buffer. Past it: further
 * ones stay open, but are detached from the library. That frees the buffer, and costs their next request a few more
 * system calls. The same limit applies to waiting requests that have yet to be detached (http/detached.c). */
#define LIMIT_HTTP_KEPT            256u
/* Requests in progress on one node: one for each connection, plus the node's own releases (LIMIT_GIVE_BACKS). Past it:
 * 503 `overloaded`. */
#define LIMIT_REQUESTS             12000u
/* Grants that the node is releasing by itself because no client can claim them, for example after a disconnect. Past
 * it: further ones stay until their TTL ends. */
#define LIMIT_GIVE_BACKS           1000u
/* Bytes of memory for one parsed request. This is more than a request within the limits above can need. Past it: 400
 * `invalid_field` or 413 `body_too_large`. */
#define LIMIT_REQUEST_BYTES        (4u * 1024u * 1024u)

/* ---- Locks ---- */

/* The longest TTL in milliseconds, both for a policy's maximum and for a schedule without a policy. Past it: 422
 * `ttl_too_long`, or 400 `invalid_field` in a policy. */
#define LIMIT_TTL_MS                   (7ull * 24u * 3600u * 1000u)
/* Milliseconds of the safety margin, unless a policy sets another. A TTL must normally cover the job's estimated
 * duration plus this margin. Past it: nothing, it is a default. */
#define LIMIT_DEFAULT_MARGIN_MS        30000u
/* Slots of a schedule. Past it: 400 `invalid_field` in a policy, 409 `lock_held` for a grant. */
#define LIMIT_SLOTS                    256u
/* Attempts at one occurrence that a policy may allow. Past it: 400 `invalid_field` in a policy, 409
 * `attempts_exhausted`. */
#define LIMIT_ATTEMPTS                 1000000u
/* Schedules in the lock table. Past it: 507 `capacity` for a new one. */
#define LIMIT_SCHEDULES                1000000u
/* Schedules beyond LIMIT_SCHEDULES, reserved for those with a policy. Past it: 507 `capacity` for a new one. */
#define LIMIT_SCHEDULES_RESERVE        10000u
/* Bytes of replicated state, counted in the same way on every node. Past it: 507 `capacity` for a command that would
 * enlarge the state. Renew, release, revoke and delete always work, but a revocation's actor and reason aren't kept. */
#define LIMIT_STATE_BYTES              (1024ull * 1024u * 1024u)
/* The part of LIMIT_STATE_BYTES that only schedules with a policy may use. Past it: 507 `capacity` for the other
 * schedules. */
#define LIMIT_STATE_RESERVE_BYTES      (64ull * 1024u * 1024u)
/* Runs that a schedule keeps. While some runs are live, it keeps all of those, plus up to LIMIT_RUNS_PER_SCHEDULE - 1
 * ended runs. Past it: the run that ended first is forgotten. */
#define LIMIT_RUNS_PER_SCHEDULE        16u
/* Occurrences of each kind that a schedule remembers: past instants, future instants and other names. Running
 * occurrences are never forgotten, and may exceed the limit. Past it: the earliest past instant is forgotten, and from
 * then on no instant up to that time can run. Of the other two kinds, the oldest record is forgotten. */
#define LIMIT_OCCURRENCES_PER_SCHEDULE 64u
/* Milliseconds for which a schedule that has no policy, timetable, lock or halt is remembered, 40 days. Past it: the
 * schedule is forgotten. */
#define LIMIT_FORGET_MS                (40ull * 24u * 3600u * 1000u)

/* Renewals in one batch. Past it: 400 `invalid_field`. */
#define LIMIT_RENEWALS      1000u
/* Acquires in one batch. Past it: 400 `invalid_field`. */
#define LIMIT_ACQUISITIONS  1000u
/* Cost of one portion of a batch. A batch's items are submitted in portions, and an item costs about the bytes of the
 * schedule that it touches (service/portion.h). Past it: the remaining items wait until this portion has been
 * decided. */
#define LIMIT_PORTION_COST  (32u * 1024u * 1024u)
/* Groups, whose slots several schedules share. Past it: 507 `capacity` for a new one. */
#define LIMIT_GROUPS        10000u
/* Slots of a group. Past it: 400 `invalid_field`. */
#define LIMIT_GROUP_SLOTS   10000u
/* Holders that are listed when a full group refuses an acquire. Past it: the oldest are listed, and the response's
 * field `held` has the total number. */
#define LIMIT_GROUP_HOLDERS 64u
/* Freezes. A freeze, or pause, blocks new grants for the schedules in its scope. Past it: 507 `capacity` for a new
 * one. */
#define LIMIT_FREEZES       1000u
/* Milliseconds of a freeze, a drain or an acknowledgement, a year. Past it: 400 `invalid_field`. */
#define LIMIT_FREEZE_MS     (365ull * 24u * 3600u * 1000u)

/* Planned pauses that have not ended. Each of their scopes also counts as one freeze. Past it: 507 `capacity` for a new
 * one. */
#define LIMIT_PLANNED_PAUSES     10000u
/* Planned pauses in the status of one job, or shown with one freeze. Past it: the earliest are shown. */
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
/* Warnings about missed and failed firings, halts and mismatches that a node logs in a minute, per prefix of the
 * schedule id. Past it: further warnings are suppressed, and one log line gives their number. */
#define LIMIT_FIRING_WARNINGS  100u
/* Prefixes of schedule ids whose warnings are counted separately against LIMIT_FIRING_WARNINGS in one minute. Past it:
 * the warnings of all further prefixes are counted together. */
#define LIMIT_WARNING_PREFIXES 100u
/* Declarers that a timetable lists by name. Past it: a new declarer replaces the declarer that was seen longest ago,
 * provided that this was at least a day ago or the newcomer has changed the timetable's definition. Otherwise the
 * newcomer is not listed. The last listed declarer that agrees with the stored definition is never replaced by a
 * newcomer that disagrees. */
#define LIMIT_DECLARERS        16u
/* Declarers that don't fit into a timetable's list (LIMIT_DECLARERS) and are not agents. The timetable keeps a hash of
 * each declarer's name, so that the timetable is not deleted while they use it. Past it: further declarers share one
 * entry that none of them can withdraw, so the timetable stays until that entry is stale. */
#define LIMIT_UNLISTED         256u
/* Timetables of one job whose hosts' requests are remembered, to detect that the hosts disagree. Past it: one is
 * forgotten, preferably one that has missed a firing (see `find_room`). */
#define LIMIT_SIDES            6u
/* Records of firings in a schedule's ledger. Past it: the oldest closed one is dropped. */
#define LIMIT_FIRINGS          256u
/* Records that a ledger may grow to once the replicated state has reached half of LIMIT_STATE_BYTES. A ledger that is
 * already longer keeps its length. Past it: the oldest closed record is dropped. */
#define LIMIT_FIRINGS_ASSURED  16u
/* Records in a ledger, in addition to LIMIT_FIRINGS, of firings that were granted more than LIMIT_AHEAD_MS early. Past
 * it: the one granted first is dropped. */
#define LIMIT_AHEAD_FIRINGS    64u
/* Milliseconds by which an occurrence may lie ahead of the service's clock. Past it: 409 `outside_window` under an
 * enforced timetable; otherwise it is granted, and marked `ahead`. */
#define LIMIT_AHEAD_MS         3600000u
/* Planned firings of a schedule that are open at once. Past it: the oldest one that is waiting for a run is closed
 * before its window ends. */
#define LIMIT_OPEN_FIRINGS     64u
/* Consecutive firings that were missed for the same reason and have a record each. Past it: they become one record with
 * a count. */
#define LIMIT_SINGLE_MISSES    16u
/* Triggers of a schedule that are open or running. Past it: 507 `capacity`. */
#define LIMIT_TRIGGERS         8u
/* Firings that one tick opens. Past it: the rest goes into the next tick, or is recorded as one gap of missed
 * firings. */
#define LIMIT_TICK_INSTANTS    16u
/* Acquires that wait as standbys for one firing. Past it: if a standby has waited long, standbys are dismissed to make
 * room (`standby_admit`). If there is still no room, the new acquire is tried once without waiting, and its refusal has
 * `"standby": false`. */
#define LIMIT_STANDBYS         8u
/* Milliseconds in which the holder of a provisional grant must confirm it with a renewal; less if the TTL is shorter.
 * Past it: the grant ends as `abandoned`. */
#define LIMIT_PROVISIONAL_MS   5000u
/* Outages of the cluster that are remembered, to correct cool-downs and `overdue` for the lost time. Past it: the
 * shortest outage is merged into the one before it. */
#define LIMIT_OUTAGES          16u

/* ---- Hosts ---- */

/* Agents, of all hosts. Past it: 507 `capacity` for a new one. */
#define LIMIT_AGENTS              20000u
/* Agents of one host. Past it: 507 `capacity` for a new one. */
#define LIMIT_HOST_AGENTS         64u
/* Jobs in one heartbeat. Past it: 400 `invalid_field`. */
#define LIMIT_AGENT_JOBS          10000u
/* Bytes of the job ids in one heartbeat, plus one for each id. Past it: 400 `invalid_field`. */
#define LIMIT_AGENT_JOBS_BYTES    (400u * 1024u)
/* Jobs in the job lists of all agents. Agents with the same jobs share one list. Past it: 507 `capacity` for a new
 * list. */
#define LIMIT_LISTED_JOBS         1000000u
/* Bytes of an agent's version. Past it: 400 `invalid_field`. */
#define LIMIT_AGENT_VERSION_BYTES 64u
/* Jobs that one heartbeat reports as unable to start; also the warnings in one heartbeat. Past it: 400
 * `invalid_field`. */
#define LIMIT_CANNOT_START        16u
/* Milliseconds of an agent's forget_after, a year. Past it: 400 `invalid_field`. */
#define LIMIT_AGENT_FORGET_MS     (365ull * 24u * 3600u * 1000u)
/* Milliseconds without a heartbeat from an agent that is up. A new leader counts them from when it began to serve. Past
 * it: the agent is down. */
#define LIMIT_HEARTBEAT_MS        30000u
/* Drained hosts, which an admin has told to start no new runs. Past it: 507 `capacity` for a new one. */
#define LIMIT_DRAINS              10000u
/* Recorded admin actions of each of two classes: changes of settings, and all other operations. Past it: the oldest
 * action of that class is dropped. */
#define LIMIT_ACTIONS             10000u
/* Recorded admin actions of each class for one job, scope, host, group or member. Past it: that subject's oldest action
 * of the class is dropped. */
#define LIMIT_SUBJECT_ACTIONS     64u
/* Acknowledged jobs, whose problems an admin has marked as known. Past it: 507 `capacity` for a new one. */
#define LIMIT_ACKS                10000u
/* Pairs of a cause and a host that one acknowledgement covers. Past it: 400 `invalid_field`. */
#define LIMIT_ACK_CAUSES          1000u
/* Milliseconds for which an acknowledgement without a TTL waits for the job's next success, a week. Past it: the
 * acknowledgement ends. */
#define LIMIT_ACK_MS              (7ull * 24u * 3600u * 1000u)
/* Remembered jobs that were removed from all hosts. Past it: the oldest is dropped. */
#define LIMIT_REMOVALS            10000u
/* Participants of one rolling job. Past it: 507 `capacity` for a new one. */
#define LIMIT_JOB_HOSTS           10000u
/* The highest stage of a participant. Hosts with a lower stage go first. Past it: 400 `invalid_field`. */
#define LIMIT_STAGE               1000000u
/* Milliseconds for which a free slot of a rolling job is kept for the participant whose last start is older, if that
 * participant has not requested the lock yet; at most half of the waiting request's wait. This is longer than an
 * agent's longest delay between polls. Past it: the participant that is already waiting takes the turn. */
#define LIMIT_TURN_HOLD_MS        5000u
/* Parents of a job, the jobs in its `after` key. Past it: 400 `invalid_field`. */
#define LIMIT_PARENTS             8u
/* Milliseconds of the TTL of a notifier's lock since feature version 6, unless the policy's minimum is higher. Past it:
 * the TTL is cut to this value. */
#define LIMIT_NOTIFIER_TTL_MS     9000u
/* Bytes of a notifier's state. Past it: 400 `invalid_field`. */
#define LIMIT_NOTIFIER_BYTES      (128u * 1024u)
/* Jobs, and likewise locks, that the list of hosts shows for each host. Past it: the rest is left out; GET
 * /hosts/{host} shows more. */
#define LIMIT_LIST_HOST_JOBS      100u
/* Bytes of a page of hosts. Past it: the page ends early, with `next`. */
#define LIMIT_LIST_HOSTS_BYTES    (2u * 1024u * 1024u)
/* Steps to merge the job lists of one host's agents. Past it: no more ids are shown, and each job that has not been
 * merged yet is counted once for every distinct list that contains it. */
#define LIMIT_MERGE_STEPS         200000u
/* State changes of agents that the leader logs in a minute, per new state. Past it: further changes are not logged, and
 * one log line gives their number. */
#define LIMIT_AGENT_LOG_LINES     100u

/* ---- API tokens ---- */

/* API tokens in the tokens file. Past it: the file is rejected, at startup with exit 64. */
#define LIMIT_TOKENS            1000u
/* Bytes of the tokens file. Past it: the file is rejected, at startup with exit 64. */
#define LIMIT_TOKENS_FILE_BYTES (1024u * 1024u)
/* Prefixes of one API token. Past it: the tokens file is rejected, at startup with exit 64. */
#define LIMIT_TOKEN_PREFIXES    16u
/* Requests with an unknown API token from one address in a minute. Past it: further ones get 429 `too_many_failures`;
 * known tokens still work. */
#define LIMIT_TOKEN_FAILURES    10u
/* Client addresses whose requests with unknown API tokens are counted. Past it: the address whose minute ends first is
 * forgotten.
 * Also the pairs of an expiring token and an address that are logged in an hour. Past it: further pairs are not
 * logged. */
#define LIMIT_TOKEN_ADDRESSES   1024u

/* ---- Waiting ---- */

/* Milliseconds for which a request may wait for a lock. Past it: 400 `invalid_field`. */
#define LIMIT_WAIT_MS      3600000u
/* Requests that may wait for a lock at one node. The leader counts those of all nodes. Past it: 503 `overloaded`. */
#define LIMIT_WAITERS      100000u
/* Waiting requests that are examined in one iteration of the event loop. Past it: the rest is examined in later
 * iterations. */
#define LIMIT_WAITER_LOOKS 512u

/* ---- Events ---- */

/* Events that a node keeps for readers that reconnect. Past it: the oldest is dropped, and a reader that asks for it
 * gets `reset`. */
#define LIMIT_EVENTS              65536u
/* Bytes of the events that a node keeps. Past it: the oldest are dropped before LIMIT_EVENTS is reached. */
#define LIMIT_EVENT_BYTES         (64u * 1024u * 1024u)
/* Readers of events at one node. Past it: 503 `overloaded`. */
#define LIMIT_EVENT_READERS       1000u
/* Bytes of events that a reader gets at once; the last event may exceed this. Past it: the rest follows in later
 * portions. Events about refused acquires and admin requests can't wait for a later portion, so further ones are
 * dropped once they fill half of this size. */
#define LIMIT_EVENT_PORTION_BYTES (64u * 1024u)
/* Up-to-date readers that are sent new events in one call of fanout_turn, which can run twice between two polls for
 * I/O. Past it: the others follow in later calls. */
#define LIMIT_EVENT_TURN_READERS  64u
/* Unsent bytes of a streaming response. Past it: the connection is closed. */
#define LIMIT_STREAM_BYTES        (256u * 1024u)
/* Schedules with a policy that the metrics list by name; the same limit applies to timetables, job states, down agents
 * and rebooting hosts. Past it: the rest is only counted. */
#define LIMIT_METRIC_SCHEDULES    10000u

/* ---- Replication ---- */

/* Bytes of one log entry. Past it: the remaining operations wait for the next entry. */
#define LIMIT_ENTRY_BYTES         (512u * 1024u)
/* Entries that are proposed and not applied. Past it: operations wait in their queue. */
#define LIMIT_ENTRIES_IN_FLIGHT   2u
/* Schedules whose locks expire, or that are forgotten, when one entry is applied. Schedules that are due in the same
 * millisecond stay together, and may exceed this. Past it: the leader first proposes empty entries that each advance
 * the time only part of the way, and operations wait in their queue meanwhile. */
#define LIMIT_ENTRY_ENDS          500u
/* Undecided operations on one node. This includes forwarded ones on the leader, but not those that may wait for a lock.
 * The same limit applies to pending reads, and to the items of pending batches of acquires. Past it: 503
 * `overloaded`. */
#define LIMIT_OPERATIONS_QUEUED   16384u
/* Read-index requests that are pending at the leader. A member sends one such request for all of its waiting reads.
 * Past it: the leader rejects the request, and the reads wait until the member has sent it again. */
#define LIMIT_READ_REQUESTS       1024u
/* Schedules for which one read-index request asks the leader to count the waiters. Past it: the rest goes into the next
 * request. */
#define LIMIT_READ_COUNTS         1024u
/* Waiting operations that one frame cancels. Past it: the sender begins another frame. */
#define LIMIT_CANCELS             4096u
/* Time zones in use whose rules the members compare; tzdata has about 600. Past it: the others are not compared. */
#define LIMIT_COMPARED_ZONES      1024u
/* Entries in one message to a follower. Past it: the rest goes into the next message. */
#define LIMIT_APPEND_ENTRIES      32u
/* Members of a cluster. Past it: exit 64 at the start. */
#define LIMIT_MEMBERS             31u
/* Bytes of an address as HOST:PORT, enough for the longest host. Past it: exit 64 at startup; a member that announces a
 * longer one is rejected. */
#define LIMIT_ADDRESS_BYTES       272u
/* Bytes of a SPEC, the member list of --cluster, enough for the longest names and hosts of all members. Past it: exit
 * 64 at startup; a member that announces a longer one is rejected. */
#define LIMIT_SPEC_BYTES          (17u * 1024u)
/* Bytes of the Raft configuration as libraft encodes it. Past it: a snapshot with a larger one is rejected as damaged,
 * and a message with a larger one closes its connection. */
#define LIMIT_CONFIGURATION_BYTES (64u * 1024u)
/* Bytes of a file with certificates or their key. Past it: the file is rejected, at startup with exit 64. */
#define LIMIT_PEM_FILE_BYTES      (8u * 1024u * 1024u)
/* Bytes of a cluster key file. Past it: exit 64 at the start. */
#define LIMIT_CLUSTER_KEY_BYTES   4096u

/* ---- Snapshots ---- */

/* Bytes up to which a chunk of a snapshot is filled. Past it: the next schedule begins another chunk. */
#define LIMIT_SNAPSHOT_CHUNK_TARGET_BYTES (256u * 1024u)
/* Bytes of any chunk. This has room for the largest schedule, which takes 1.1 MiB with every slot in use and the
 * longest names and texts. Past it: a chunk that claims more is rejected as damaged, or closes its connection. */
#define LIMIT_SNAPSHOT_CHUNK_BYTES        (1280u * 1024u)
/* Entries from before a snapshot that the log keeps for slow followers, on disk and in memory. Past it: older entries
 * are dropped, and their segments recycled. */
#define LIMIT_SNAPSHOT_TRAILING           2048u
/* Bytes of the log records that hold the entries of LIMIT_SNAPSHOT_TRAILING. The limit is only half a segment if the
 * disk's reserve of free space is gone. One entry always stays. Past it: older entries are dropped, and their segments
 * recycled. */
#define LIMIT_SNAPSHOT_TRAILING_BYTES     (16u * 1024u * 1024u)
/* Milliseconds for which a leader stops proposing, so that its own disk can catch up with its followers' before a
 * snapshot that is due. Past it: the leader continues without the snapshot, and tries again each minute. */
#define LIMIT_SNAPSHOT_HOLD_MS            1000u

/* Backups that are being read from one node. Past it: 503 `overloaded`. */
#define LIMIT_BACKUPS        1u
/* Milliseconds for which a snapshot that is due waits for a client that is reading a backup. On a full disk it doesn't
 * wait. Past it: the download is aborted, and the partial backup can't be restored. */
#define LIMIT_BACKUP_HOLD_MS 60000u

/* ---- Bodies of frames between members ---- */

/* Bytes of a frame that holds only a few numbers, such as a vote. Past it: the connection is closed before anything is
 * allocated. */
#define LIMIT_FRAME_SMALL_BYTES           1024u
/* Bytes of a handshake's frame. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_HANDSHAKE_BYTES       (32u * 1024u)
/* Bytes of a frame of log entries. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_RAFT_BYTES            (LIMIT_APPEND_ENTRIES * (LIMIT_ENTRY_BYTES + 1024u) + 65536u)
/* Bytes of a frame of operations. Past it: the sender begins another frame, and the receiver of a larger one closes the
 * connection. */
#define LIMIT_FRAME_OPERATIONS_BYTES      (LIMIT_ENTRY_BYTES + 65536u)
/* Bytes of a frame of outcomes. Past it: the sender begins another frame, and the receiver of a larger one closes the
 * connection. */
#define LIMIT_FRAME_OUTCOMES_BYTES        (4u * 1024u * 1024u)
/* Bytes of a read-index request or its result: LIMIT_READ_COUNTS of the longest ids. Past it: the connection is closed
 * before anything is allocated. */
#define LIMIT_FRAME_READ_INDEX_BYTES      (LIMIT_FRAME_SMALL_BYTES + LIMIT_READ_COUNTS * (LIMIT_NAME_BYTES + 4u))
/* Bytes of a frame that cancels waiting operations. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_CANCEL_BYTES          (LIMIT_FRAME_SMALL_BYTES + LIMIT_CANCELS * 8u)
/* Bytes of a frame with the digests of time zones. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_ZONES_BYTES           (LIMIT_FRAME_SMALL_BYTES + LIMIT_COMPARED_ZONES * 16u)
/* Bytes of a frame that lists the agents whose heartbeats the leader has received. Past it: the connection is closed
 * before anything is allocated. */
#define LIMIT_FRAME_SEEN_BYTES            (LIMIT_FRAME_SMALL_BYTES + LIMIT_AGENTS * 8u)
/* Bytes of a problem's code in a member's health report. Past it: the connection to that member is closed. */
#define LIMIT_PROBLEM_CODE_BYTES          64u
/* Reasons in a node's health report, which has at most four for each member. Past it: the connection to the member that
 * sends more is closed. */
#define LIMIT_HEALTH_REASONS              (4u * LIMIT_MEMBERS + 32u)
/* Bytes of the text of one reason in a health report. Past it: the text is truncated, and the connection to a member
 * that sends more is closed. */
#define LIMIT_HEALTH_TEXT_BYTES           (LIMIT_NAME_BYTES + 383u)
/* Bytes of a frame with a member's health. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_HEALTH_BYTES          (LIMIT_HEALTH_REASONS * 2304u)
/* Bytes of a frame with a chunk of a snapshot. Past it: the connection is closed before anything is allocated. */
#define LIMIT_FRAME_CHUNK_BYTES           (LIMIT_SNAPSHOT_CHUNK_BYTES + 1024u)
/* Bytes of memory for one decoded frame. A frame is also limited to 64 times its encoded size, or 256 times if it holds
 * outcomes. Past it: the connection is closed. */
#define LIMIT_FRAME_DECODED_BYTES         (256u << 20)
/* Bytes of Raft messages queued for one member. Past it: further messages are dropped, and libraft repeats them. If the
 * kernel accepts no byte for two election timeouts, the connection is closed, which empties all its queues. */
#define LIMIT_PEER_RAFT_QUEUE_BYTES       (2u * LIMIT_FRAME_RAFT_BYTES)
/* Bytes of operations and outcomes queued for one member. Past it: operations wait in the replica's queue, and finally
 * get 503 `no_leader`; outcomes are dropped, so their requests get 504 `outcome_unknown`. */
#define LIMIT_PEER_OPERATIONS_QUEUE_BYTES (8u * 1024u * 1024u)
/* Bytes of snapshot chunks queued for one member, enough for all chunks that a transfer has in flight. Past it: the
 * snapshot is offered again, and the transfer resumes where it stopped. */
#define LIMIT_PEER_CHUNK_QUEUE_BYTES      (5u * LIMIT_FRAME_CHUNK_BYTES)
/* Bytes that a connection's send buffer may hold beyond what the kernel has accepted. Past it: the rest stays in the
 * queues, where urgent frames can overtake others. */
#define LIMIT_PEER_SEND_AHEAD_BYTES       (256u * 1024u)
/* Milliseconds for which a busy leader delays entries to a follower that the quorum doesn't need, so that the follower
 * can store several entries with one disk write. Past it: the entries are sent. */
#define LIMIT_PEER_DEFER_MS               4u
/* Peer connections that have not completed the handshake. Past it: the oldest is closed. */
#define LIMIT_PEER_HALF_OPEN              64u
/* Milliseconds for a handshake. Past it: the connection is closed. */
#define LIMIT_PEER_HANDSHAKE_MS           5000u
/* Bytes of unsent responses to a peer that asks which nodes founded the cluster. Past it: the connection is closed. */
#define LIMIT_PEER_ANSWERS_BYTES          (64u * 1024u)
/* Log lines about peers, per cause and second. Past it: further lines are only counted. */
#define LIMIT_PEER_NOTES_PER_SECOND       3u

/* ---- Disk ---- */

/* Bytes of a block, the unit and alignment of writes to the log. Past it: the write takes several blocks. */
#define LIMIT_BLOCK_BYTES      4096u
/* Bytes of a segment, which is one file of the log. Past it: the log continues in the next segment. A snapshot is due
 * after 128 MiB of segments, or when the entries since the last snapshot exceed both 16 MiB and half of that snapshot's
 * size. */
#define LIMIT_SEGMENT_BYTES    (16u * 1024u * 1024u)
/* Bytes of one record of the log. Past it: the rest goes into the next record. */
#define LIMIT_RECORD_BYTES     (2u * 1024u * 1024u)
/* Records of the log that are being written at the same time. Past it: entries that arrive meanwhile are merged into
 * the next record. */
#define LIMIT_LOG_WRITES       2u
/* Old segments that are kept for reuse. Past it: further ones are deleted. */
#define LIMIT_SPARE_SEGMENTS   8u
/* Idle milliseconds after the last record of the log. Past it: a marker record is written, which shows that the last
 * record was complete. */
#define LIMIT_MARKER_MS        1000u
/* Free bytes that the disk should have at least. Past it: with less free space, `/health` reports the node as degraded,
 * with the reason `disk_low`. */
#define LIMIT_DISK_LOW_BYTES   (64u * 1024u * 1024u)
/* Percent of the disk that should be free at least. Past it: with less free space, `/health` reports the node as
 * degraded, with the reason `disk_low`. */
#define LIMIT_DISK_LOW_PERCENT 10u
/* Bytes of the identity file. Past it: it is refused as damaged, exit 65. */
#define LIMIT_IDENTITY_BYTES   (1024u * 1024u)

/* ---- Logging ---- */

/* Bytes of log lines that wait to be written. Past it: lines are dropped, and their number is logged later. */
#define LIMIT_JOURNAL_BYTES (256u * 1024u)

#endif
