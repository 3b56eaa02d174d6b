openapi: 3.1.0
info:
  title: baton
  version: 1.3.0
  summary: A small, durable, replicated lock service for scheduled jobs.
  license:
    name: Apache-2.0
    identifier: Apache-2.0
  description: |
    ## Take a lock

    To generate a client, use `openapi/baton-client.yaml` in baton's source tree.

    Several hosts may have a timer for the same job. Each asks for the job's lock first, here for 15 minutes:

    ```sh
    curl 'http://127.0.0.1:7420/locks/report' \
      -d '{"holder": "host-a", "ttl_ms": 900000}'
    ```

    The response is 201, so host-a runs the job:

    ```json
    {
      "schedule_id": "report",
      "holder": "host-a",
      "token": 1,
      "ttl_ms": 900000,
      "remaining_ms": 900000,
      "acquired_at": "2026-03-01T02:00:00.312Z",
      "expires_at": "2026-03-01T02:15:00.312Z",
      "occurrence": null,
      "attempt": null,
      "metadata": null
    }
    ```

    Any other host now gets 409 with the code `lock_held`, and skips the job. Start a job only on 201, and report any status
    but these two as an error. Don't decide by curl's exit code, which is 0 after a proxy's redirect, even with `-f`.

    The field `token` is the **fencing token**, which identifies this grant of the lock. Send it to [renew the lock](#renewLock)
    after about a third of its TTL, and to [release the lock](#releaseLock) with the job's exit code:

    ```sh
    curl 'http://127.0.0.1:7420/locks/report/renew' -d '{"token": 1}'
    curl -X DELETE 'http://127.0.0.1:7420/locks/report?token=1&exit_code=0'
    ```

    Stop the job if a renewal returns `lock_lost`, or if none succeeds before the TTL runs out. Count the TTL from when you sent
    the request.

    If the node requires an [API token](#authentication), write `Authorization: Bearer SECRET` into a private file, and add
    `-H @FILE` to each command. Other users of the host could read the API token in curl's arguments. If the node serves HTTPS with
    a private CA, add `--cacert FILE`.

    ## Terms

    | Term | Meaning |
    |---|---|
    | Schedule | A job and its lock. Its name is the schedule id. |
    | Holder | The name of a client, usually its host name. |
    | Grant, run | A grant is one holder's possession of a lock. A run is the record of a grant and its outcome. |
    | Slot | Room for one holder. A lock has one slot unless its policy gives it more. |
    | Policy | The rules that an admin has set for a schedule. |
    | Timetable, firing | A timetable says when a job is due, for example as a cron expression. Each such time is a firing. |
    | Occurrence | The name of a firing, usually its planned time. |
    | Window | The time in which a firing may start. |
    | Ledger | The list of a schedule's firings with their results. |
    | Trigger | An extra firing that an admin has requested. |
    | Freeze, drain | A freeze pauses jobs, and a drain pauses a host. Both block new grants. |
    | Rolling job | A job that runs on every host in turn. Each host's schedule, `JOB@HOST`, is a member of the job. One pass over all members is a round. |
    | Agent | `baton agent`, which runs jobs on a host and sends heartbeats. |

    ## Requests and responses

    - **Any node accepts any request**, and no API call is redirected. The header `Baton-Node` names the node that responded.
      `Baton-Leader` has the leader's address, if that is known.
    - **A request body is JSON** in UTF-8, whatever its `Content-Type` says. Acquire and renew also accept a [form](#forms). An
      unknown field or query parameter gets 400, but the health checks ignore the query. `null` in an optional field is the same
      as omitting the field.
    - **Durations** end in `_ms` and are whole milliseconds. Remaining times are rounded down.
    - **Timestamps** end in `_at` and are RFC 3339 in UTC, with milliseconds. They are for information only, because no lock
      depends on a wall clock. Firings follow the wall clock that a majority of the voting nodes agree on.
    - **A write** returns 2xx once a majority of the nodes has it on disk.
    - **A read** is linearizable: it sees every write that was acknowledged before it. With `consistency=stale`, the node responds
      at once from its own copy, which may be out of date.

    ## Errors and retries

    An error is `application/problem+json` (RFC 9457). Match on its [`code`](#errors), which is stable. Its `detail` tells a
    person what to do. An error means that nothing was changed, except for 504.

    | Status | When | What to do |
    |---|---|---|
    | 503 | The node is not ready or is overloaded, or it has waited 0.6 s for a leader (twice `--election-timeout`). An acquire that is a [form](#forms) without an `Idempotency-Key` waits for a leader for 5 s (`--commit-timeout`). | Try another node, or wait for `Retry-After`. |
    | 504 | A write was not committed within 5 s (`--commit-timeout`), or the leader was lost. It may still take effect. | Retry, as after a lost response. |

    Every request is safe to retry unchanged, except for these:

    - **Acquire and trigger:** send an `Idempotency-Key`, and use the same key in each retry.
    - **Revoke:** send `token`. Without it, a retry revokes whichever client holds the lock by then.
    - **Stop a job, end a halt:** check the job's status first, because a retry also affects what has begun since.

    Keep the connection open until the response arrives. If a write had to wait in a stalled or leaderless node and its client has
    disconnected, the node may drop it with 503.

    ## Authentication

    A node that runs with `--tokens` requires an API token, sent as `Authorization: Bearer SECRET`. Each operation names the role
    that it needs. Health checks and this description need none.

    | Role | Allows |
    |---|---|
    | `read` | Reading, except for the backup and a notifier's state |
    | `lock` | What `read` allows, and the operations of a client that runs jobs |
    | `admin` | Everything |

    An API token with the role `read` or `lock` covers only names with certain prefixes. A request for another name gets 403
    `forbidden`. Lists, events, metrics and the `holders` of a full group omit such names, but a list's `total` counts them. An
    API token with the role `lock` may also be bound to one holder, and can then act only on that holder's locks.

    ---

    ## Forms

    Acquire and renew also accept a form, as `curl -d ttl=1h` sends it. A body is a form if its `Content-Type` is
    `application/x-www-form-urlencoded` and it begins with a name and `=`. A space may be sent as it is, as `+` or as `%20`. Write
    a plus sign as `%2B`.

    The response has the same status and headers as for JSON, but is one line of plain text: the fencing token, or the reason for
    the refusal. To get JSON, send `Accept: application/json`. An error in the method, path, query or headers is always JSON, and
    so is the error for a body that is too large.

    ## Order of checks

    An acquire can be refused for several reasons at once, for example when a job is paused and its lock is held. The response
    names the first one in this table. Words in parentheses are values of `blocked_by`.

    | Situation | Error |
    |---|---|
    | The request is invalid | 400 |
    | A limit keeps its `constraints` from being stored | `capacity` |
    | The idempotency key was used with another body, or its grant has ended | `idempotency_conflict`, `grant_ended` |
    | The job doesn't allow `"release": false` | `invalid_field` |
    | The TTL is out of range | `ttl_too_short`, `ttl_too_long` |
    | The firing is not due, or the job runs at another time | `no_timetable`, `outside_window`, `timetable_outdated` |
    | The occurrence has succeeded, is running, has used all attempts, or may have run before a restore | `occurrence_done`, `lock_held`, `attempts_exhausted` |
    | The firing is a rerun, and the request lacks `reruns` | `frozen` (`rerun`) |
    | `start_within_ms` rules out a start now | `outside_window` |
    | A freeze covers the job, or the holder is drained | `frozen` |
    | The request has `"decline": "skipped"` | `frozen` (`declined`) |
    | The host must report its stage again | `frozen` (`stage_report`) |
    | The lock is taken, and the request has `skip_overlap` | `lock_held` |
    | The host is rebooting, or the rolling job is halted | `frozen` (`reboot`, `halt`, `host_down`) |
    | A job in `after` has not succeeded | `frozen` (`dependency`, `parent_skipped`, `parent_frozen`) |
    | The request has any other `decline` | `frozen` (`declined`) |
    | The lock is taken | `lock_held` |
    | It is too soon after the schedule's last run | `cooling_down` |
    | An earlier stage has not finished | `group_full` (`stage`) |
    | The rolling job, or else the group, has no free slot or is in the gap between turns | `group_full`, `cooling_down` |
    | Another host goes first | `group_full` (`order`) |
    | A limit or quota is reached | `capacity` |

    ## HTTP details

    - **Validation.** A request is validated first, then authorized, then executed. A wrong type, trailing bytes, and a field or
      query parameter that is given twice get 400. A leading byte order mark is skipped. An integer in a body may be written as
      `600000.0` or `6e5`, if it is exactly whole.
    - **Size.** A body has at most 64 KiB, or 512 KiB for batches, heartbeats and notifiers. Headers and query parameters may take
      32 KiB of memory, so 100 of them with 16 KiB of text always fit.
    - **Broken requests.** Larger headers, a broken request line and a malformed length are rejected with a short text or none,
      and without `Baton-Node`. If a request is not complete after 10 s (`--request-timeout`), the connection is closed without a
      response.
    - **Methods.** HEAD works wherever GET does, and returns the same response without the body. On the three health checks,
      OPTIONS works like GET, for haproxy's default check. Any other method that is not described gets 405 `method_not_allowed`
      with `Allow`.
    - **Paths.** `/docs/` redirects to `/docs` (308). Any other path that is not described gets 404 `not_found`.
    - **Browsers.** A cross-site request gets 403 `forbidden`. So does a browser that reaches the node under a name that is not
      the node's own; `--allow-host` adds names. A page behind a proxy that replaces `Host` sends its own origin in
      `Baton-Origin`. Its `Origin` must then be the same, and have an allowed name. A browser is recognized by `Origin` or
      `Sec-Fetch-*`. On reads other than the health checks, a `User-Agent` that begins with `Mozilla/` and lacks `PowerShell/`
      also counts.
    - **A busy node** reserves some connections for short requests. Waiting acquires, event streams and backups that would need
      those get 503 `overloaded`. Idle or slow connections are closed to make room for new ones.
    - **Admin writes** are recorded in [`GET /actions`](#listActions). If the body has no `actor` or `reason`, send them
      percent-encoded in the headers `Baton-Actor` and `Baton-Reason`. The limits of those fields apply.

    ## Limits

    Each field's schema has its own limit. These limits apply as well:

    | What | Limit | Beyond it |
    |---|---|---|
    | JSON values in a body | 8,192, or 32,768 in a batch of acquires or a heartbeat | 400 |
    | Memory for a parsed request | 4 MiB, which is enough within the other limits | 400 or 413 |
    | Memory for the request line and headers | 32 KiB, less 2 KiB for the response: about 26 KiB of text, or about 220 headers, cookies and query parameters | 414 or 431. With no memory left for that response, as with 900 cookies, the connection is closed. |
    | Causes that one acknowledgement covers, counted per host | 1,000 | 400 |
    | Waiting requests | 100,000 | 503 |
    | Requests in progress on a node | 12,000 | 503 |
    | Undecided writes on a node, and likewise reads | 16,384 | 503 |
    | Writes and their results on the way to one other node | 8 MiB | 503 or 504 |
    | Connections that a node reserves for short requests, such as renewals | 500 | Long requests get 503. The reserve does not replace a firewall. |
    | Time for which a connection may be idle | 120 seconds, or less on a full node | The connection is closed. |
    | Time to renew a `provisional` grant | 5 s | The grant ends. |
    | Time by which a host may ask early under an enforced timetable | 1 hour | 409 |
    | Silence of an agent | 30 s | The agent is down. |
    | Acknowledgement without `ttl_ms` | 7 days | It ends. |
    | Backups that a node sends at once | 1 | 503 |
    | Time for which a backup's download can delay a node's snapshot | 60 s | The download is aborted. |
    | Page of hosts | 2 MiB | Continue at `next`. |
    | Page of jobs with their details | 100 jobs | Continue at `next`. |

    The manual's page "Limits" says how much a cluster can store.

    ## Quotas and removed API tokens

    In the `--tokens` file, quotas follow the hash on an API token's line. There are none by default.

    | Quota | What it counts | Beyond it |
    |---|---|---|
    | `max_schedules` | All retained schedules under the prefixes, whoever created them | A new schedule gets 507. |
    | `max_agents` | Agents with a job under the prefixes, and separately all agents without jobs | A heartbeat that raises the count gets 507. |
    | `max_host_agents` | The same agents on one host | A heartbeat that raises the count gets 507. |
    | `max_listed_jobs` | Jobs under the prefixes, in all distinct job lists of agents | A heartbeat that raises the count gets 507. |
    | `max_waiters`, `max_streams` | Waiting acquires and event streams on one node | The request gets 503. |

    Two quotas imply others. With `max_agents`, `max_host_agents` defaults to 16. With either `max_schedules` or `max_agents`,
    `max_listed_jobs` defaults to 500,000. With both, it defaults to their product, kept between 10,000 and 500,000.

    When an API token is removed or reaches its `expires=` time, its event streams and backups are closed. Its waiting acquires
    get 401, or 403 if its rights were only narrowed. A lock that is granted at that moment is released, unless the request had an
    idempotency key.
servers:
  - url: http://{host}:{port}
    description: Any node of the cluster.
    variables:
      host:
        default: 127.0.0.1
        description: Name or address of the node.
      port:
        default: "7420"
        description: The node's client port (`--http`).
security: []
tags:
  - name: locks
    description: >-
      You can lock any valid schedule id without creating it first. A lock is a lease: it expires unless it is renewed or
      released. Each grant has a fencing token that is higher than all earlier ones, of any schedule. A resource that the job
      writes to can therefore reject the writes of an earlier holder.
  - name: schedules
    description: A schedule's policy, which applies to new grants, and its run history.
  - name: firings
    description: >-
      A timetable tells the cluster when a job is due. The cluster then records every firing in the job's ledger, with its success
      or the reason why it failed or was missed.
  - name: status
    description: The state of every job, derived from its firings, runs, locks, hosts and freezes.
  - name: groups
    description: >-
      A group is a concurrency limit shared by all schedules whose policies or constraints name it, for example jobs that
      load the same database.
  - name: freezes
    description: >-
      A freeze blocks new grants in its scope, for example during maintenance. Locks that are already held stay valid and may be
      renewed. A freeze expires automatically.
  - name: hosts
    description: >-
      Agents send heartbeats, so that the cluster knows which hosts are alive and which jobs they have. A heartbeat, or the lack
      of one, never grants or ends a lock.
  - name: notifiers
    description: >-
      Several instances of `baton notify` use an ordinary lock to elect the active one, which stores its progress with that lock.
      The lock does not count as a job, and no freeze or drain blocks it.
  - name: events
    description: A live stream of state changes (server-sent events).
  - name: cluster
    description: >-
      Cluster membership and leadership. The leader makes one change at a time. These requests are asynchronous: they request a
      change and return immediately.
  - name: monitoring
    description: Health checks and metrics of one node. These endpoints also work without a leader.
  - name: fleetlock
    description: >-
      The FleetLock protocol, used by agents that update and reboot machines. It needs no API token, and uses its own error
      format.
  - name: pages
    description: Static files built into the server. They need no API token and no leader, and other sites may link to them.

paths:
  /locks:
    get:
      operationId: listLocks
      tags: [locks]
      security: [{token: [read]}, {}]
      summary: List the locks that are held
      description: >-
        All active grants, ordered by schedule id (bytewise), then by fencing token. If there are more results, the response has
        `next`; pass it as `after`.
      parameters:
        - $ref: "#/components/parameters/Prefix"
        - name: holder
          in: query
          description: Only the locks of this holder.
          schema: {$ref: "#/components/schemas/Holder"}
          example: host-a
        - $ref: "#/components/parameters/Limit"
        - name: after
          in: query
          description: >-
            Pagination cursor: `next` of the previous page, or any schedule id, in which case the page starts with the following
            schedule. `ID!TOKEN` is the position after that fencing token of that schedule.
          schema: {$ref: "#/components/schemas/LockPlace"}
          example: nightly-backup
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: A page of locks.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LockList"}
              examples:
                page:
                  summary: The only page
                  value:
                    locks:
                      - schedule_id: nightly-backup
                        holder: host-a
                        token: 7
                        ttl_ms: 900000
                        remaining_ms: 812345
                        acquired_at: "2026-03-01T02:00:00.312Z"
                        expires_at: "2026-03-01T02:15:00.312Z"
                        occurrence: "2026-03-01T02:00:00Z"
                        attempt: 1
                        metadata: {pid: 4711}
                    next: null
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /locks/{schedule_id}:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    post:
      operationId: acquireLock
      tags: [locks]
      security: [{token: [lock]}, {}]
      summary: Acquire a lock
      description: |
        Grants the lock if it is free. **Run the job only on 201.** If the lock is taken, the response is 409 `lock_held`: at
        once, or when `wait_ms` has elapsed. A second request of the same holder gets `lock_held` too, even if the lock has a free
        slot.

        Send `holder` and either `ttl_ms` or `estimated_duration_ms`. By default, the TTL must be at least 30 s plus that
        estimate. These are useful too:

        - The header `Idempotency-Key`, so that a retry after a lost response returns the same grant.
        - `occurrence`, so that a late host does not repeat a firing that has already succeeded.
        - `wait_ms`, to wait for the lock instead of skipping the job.

        If several errors apply, the [order of checks](#order-of-checks) decides which one you get.
      parameters:
        - name: Idempotency-Key
          in: header
          description: |
            Makes the request safe to retry. Use a new key for each acquire, and the same key and body for its retries. Keys are
            scoped to the schedule, and the header may appear only once.

            - While the grant is active, a retry returns it with the same fencing token, from any node and after a change of
              leader. Afterwards, a retry gets `grant_ended`.
            - A retry must have the same `holder`, `ttl_ms`, `estimated_duration_ms`, `occurrence`, `metadata` and `release`.
              Other fields may differ.
            - The key of a rejected request is not stored.
            - Without this header, the node generates a key and returns it. If the client then disconnects before it has the
              response, the grant is released.
            - If the outcome of an acquire without this header and without `wait_ms` is unknown, as after a change of leader, the
              node repeats the acquire until `--commit-timeout` is over.
          schema: {$ref: "#/components/schemas/IdempotencyKey"}
          example: host-a.nightly-backup.2026-03-01
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AcquireRequest"}
            examples:
              occurrence:
                summary: One firing of a job that takes about ten minutes
                value:
                  holder: host-a
                  estimated_duration_ms: 600000
                  occurrence: "2026-03-01T02:00:00Z"
              plain:
                summary: A plain lock for 15 minutes
                value: {holder: host-a, ttl_ms: 900000}
          application/x-www-form-urlencoded:
            schema: {$ref: "#/components/schemas/AcquireForm"}
            examples:
              nightly:
                summary: The current firing of a nightly job
                value: {ttl: 1h, cron: 0 3 * * *, timezone: Europe/Berlin}
      responses:
        "201":
          description: >-
            The lock is granted. Run the job, and renew or release the lock before it expires. A retry returns the same grant with
            its remaining time.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Grant"}
              examples:
                granted:
                  summary: Granted
                  value: &lock
                    schedule_id: nightly-backup
                    holder: host-a
                    token: 7
                    ttl_ms: 630000
                    remaining_ms: 630000
                    acquired_at: "2026-03-01T02:00:00.312Z"
                    expires_at: "2026-03-01T02:10:30.312Z"
                    occurrence: "2026-03-01T02:00:00Z"
                    attempt: 1
                    metadata: null
            text/plain; charset=utf-8:
              schema: {$ref: "#/components/schemas/TokenLine"}
              examples:
                granted:
                  summary: The fencing token, in response to a form
                  value: "7\n"
        "400": {$ref: "#/components/responses/BadRequestOrText"}
        "401": {$ref: "#/components/responses/UnauthenticatedOrText"}
        "403": {$ref: "#/components/responses/ForbiddenOrText"}
        "409":
          description: >-
            Rejected: don't run the job now. The codes are listed in the order in which they are checked.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
            Retry-After: {$ref: "#/components/headers/Retry-After-Later"}
          content:
            application/problem+json:
              schema:
                oneOf:
                  - $ref: "#/components/schemas/IdempotencyConflict"
                  - $ref: "#/components/schemas/GrantEnded"
                  - $ref: "#/components/schemas/OutsideWindow"
                  - $ref: "#/components/schemas/OccurrenceDone"
                  - $ref: "#/components/schemas/AttemptsExhausted"
                  - $ref: "#/components/schemas/Frozen"
                  - $ref: "#/components/schemas/LockHeld"
                  - $ref: "#/components/schemas/CoolingDown"
                  - $ref: "#/components/schemas/GroupFull"
              examples:
                idempotency_conflict: {$ref: "#/components/examples/idempotency_conflict"}
                grant_ended: {$ref: "#/components/examples/grant_ended"}
                outside_window: {$ref: "#/components/examples/outside_window"}
                occurrence_done: {$ref: "#/components/examples/occurrence_done"}
                attempts_exhausted: {$ref: "#/components/examples/attempts_exhausted"}
                frozen: {$ref: "#/components/examples/frozen"}
                lock_held: {$ref: "#/components/examples/lock_held"}
                cooling_down: {$ref: "#/components/examples/cooling_down"}
                group_full: {$ref: "#/components/examples/group_full"}
            text/plain; charset=utf-8:
              schema: {$ref: "#/components/schemas/ErrorLine"}
              examples:
                lock_held:
                  summary: Another host has the lock
                  value: "schedule nightly-backup skipped — lock held by peer host-b\n"
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "422":
          description: >-
            The TTL is too short or too long, `@firing` was sent and the schedule has no timetable, or the job runs at another time
            than the request declares. No lock was granted.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/problem+json:
              schema:
                oneOf:
                  - $ref: "#/components/schemas/TtlTooShort"
                  - $ref: "#/components/schemas/TtlTooLong"
                  - $ref: "#/components/schemas/NoTimetable"
                  - $ref: "#/components/schemas/TimetableOutdated"
              examples:
                ttl_too_short: {$ref: "#/components/examples/ttl_too_short"}
                ttl_too_long: {$ref: "#/components/examples/ttl_too_long"}
                no_timetable: {$ref: "#/components/examples/no_timetable"}
                timetable_outdated: {$ref: "#/components/examples/timetable_outdated"}
            text/plain; charset=utf-8:
              schema: {$ref: "#/components/schemas/ErrorLine"}
              examples:
                ttl_too_short:
                  summary: The TTL is too short
                  value: "The TTL must cover the job's estimate and a safety margin of 30s. Send ttl=10m30s or more.\n"
        "429": {$ref: "#/components/responses/TooManyFailuresOrText"}
        "503": {$ref: "#/components/responses/UnavailableOrText"}
        "504":
          description: >-
            The outcome is unknown: the lock may have been granted, or may still be. Retry with the `Idempotency-Key` of this
            response, which returns the grant if there is one. A form with `release=no` and no key is an exception if the response is
            plain text: the node releases any grant as `abandoned`, and the response has a new key.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/problem+json:
              schema: {$ref: "#/components/schemas/OutcomeUnknownWithKey"}
              examples:
                outcome_unknown_with_key: {$ref: "#/components/examples/outcome_unknown_with_key"}
            text/plain; charset=utf-8:
              schema: {$ref: "#/components/schemas/ErrorLine"}
        "507": {$ref: "#/components/responses/CapacityOrText"}
    get:
      operationId: getLock
      tags: [locks]
      security: [{token: [read]}, {}]
      summary: Get a lock's holders and last run
      description: Also works for a schedule that has never been locked, which has no holders and no last run.
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The state of the lock.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LockStatus"}
              examples:
                released:
                  summary: Free, and the last run succeeded
                  value:
                    schedule_id: nightly-backup
                    held: false
                    holders: []
                    waiting: 0
                    frozen: false
                    last_run: &run
                      token: 7
                      holder: host-a
                      occurrence: "2026-03-01T02:00:00Z"
                      attempt: 1
                      outcome: succeeded
                      late_outcome: null
                      acquired_at: "2026-03-01T02:00:00.312Z"
                      ended_at: "2026-03-01T02:07:41.020Z"
                      duration_ms: 460708
                      actor: null
                      reason: null
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: releaseLock
      tags: [locks]
      security: [{token: [lock]}, {}]
      summary: Release a lock and report how the job ended
      description: |
        Frees the lock and records the job's outcome. A retry returns 200 with the run of the first release.

        Release the lock even if it has expired or was revoked with `force`. The response is then 409 `lock_lost`, but the outcome
        is recorded as the run's `late_outcome`. After a late `succeeded` or `ended`, the occurrence is not granted again, and any
        unconfirmed `provisional` grant of it ends. A late `abandoned` gives the attempt back.

        Releasing a lock that is being revoked frees its slot and returns 200. The run stays `revoked`, and the reported outcome
        becomes its `late_outcome`.
      parameters:
        - name: token
          in: query
          required: true
          description: The fencing token that the acquire returned.
          schema: {$ref: "#/components/schemas/Token"}
          example: 7
        - name: outcome
          in: query
          description: |
            How the job ended. The default follows from `exit_code`. With neither, the outcome is `ended`.

            - `abandoned`: the job never started. This uses no attempt and starts no cool-down.
            - `ended`: the job ran, but its result is unknown. The occurrence is not granted again, and `last_success_at` does not
              change.
          schema:
            type: string
            enum: [succeeded, failed, abandoned, ended]
          example: succeeded
        - name: exit_code
          in: query
          description: >-
            The job's exit code, shown with the run and the firing. Without `outcome`, 0 means `succeeded` and any other code `failed`.
          schema:
            type: integer
            minimum: -2147483648
            maximum: 2147483647
          example: 0
        - name: message
          in: query
          description: Up to 1024 bytes of UTF-8 without NUL, shown with the run and the firing.
          schema:
            type: string
            maxLength: 1024
          example: done
        - name: reason
          in: query
          description: |
            Why the job failed or did not start, for the ledger.

            - With `outcome=failed`: `exit_code` (the default), `interrupted`, `max_runtime`, `unverified` or `holder_lost`.
            - With `outcome=abandoned`: `declined`, `skipped`, `hosts_busy` or `returned`. If the grant is still active,
              `returned` withdraws the request and leaves the firing's reason as it was. Without a reason, an abandoned grant may
              count as a failed start (`could_not_start`).
          schema:
            type: string
            enum: [exit_code, interrupted, max_runtime, unverified, holder_lost, declined, skipped, hosts_busy, returned]
          example: max_runtime
      responses:
        "200":
          description: Released. The body is the run record.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Run"}
              examples:
                succeeded:
                  summary: The job succeeded
                  value: *run
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/LockLost"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /locks/{schedule_id}/renew:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    post:
      operationId: renewLock
      tags: [locks]
      security: [{token: [lock]}, {}]
      summary: Renew a lock
      description: |
        Extends the lock to `ttl_ms` from now. Renew after about a third of the TTL, which leaves time for retries.

        **On 409 `lock_lost`, stop the job.** A lock is lost at its deadline, even if no other client has acquired it. A lock that
        is being revoked cannot be renewed either.

        A renewal without `sequence` never shortens the lock. If the lock already expires later, the renewal succeeds and returns
        that deadline.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RenewRequest"}
            examples:
              same:
                summary: The same TTL again
                value: {token: 7}
              longer:
                summary: Half an hour from now
                value: {token: 7, ttl_ms: 1800000}
          application/x-www-form-urlencoded:
            schema: {$ref: "#/components/schemas/RenewForm"}
            examples:
              longer:
                summary: Half an hour from now
                value: {token: 7, ttl: 30m}
      responses:
        "200":
          description: Renewed.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Lock"}
              examples:
                renewed:
                  summary: Renewed
                  value: *lock
            text/plain; charset=utf-8:
              schema: {$ref: "#/components/schemas/TokenLine"}
              examples:
                renewed:
                  summary: The fencing token, in response to a form
                  value: "7\n"
        "400": {$ref: "#/components/responses/BadRequestOrText"}
        "401": {$ref: "#/components/responses/UnauthenticatedOrText"}
        "403": {$ref: "#/components/responses/ForbiddenOrText"}
        "409":
          description: >-
            `lock_lost`: no active grant has this fencing token. Stop the job, or acquire the lock again before it continues.
            `group_full`: the host may not reboot yet. The lock is still held, but was not renewed.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/problem+json:
              schema:
                oneOf:
                  - $ref: "#/components/schemas/LockLost"
                  - $ref: "#/components/schemas/GroupFull"
              examples:
                lock_lost: {$ref: "#/components/examples/lock_lost"}
                group_full: {$ref: "#/components/examples/reboot_refused"}
            text/plain; charset=utf-8:
              schema: {$ref: "#/components/schemas/ErrorLine"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "422": {$ref: "#/components/responses/TtlRefused"}
        "429": {$ref: "#/components/responses/TooManyFailuresOrText"}
        "503": {$ref: "#/components/responses/UnavailableOrText"}
        "504": {$ref: "#/components/responses/OutcomeUnknownOrText"}

  /locks/{schedule_id}/revoke:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    post:
      operationId: revokeLock
      tags: [locks]
      security: [{token: [admin]}, {}]
      summary: Revoke a lock
      description: |
        Takes a lock away from its holder. The run ends at once and counts as an attempt, and renewals fail. The service can't
        stop the job itself. Because the job may still be running, the slot stays occupied (`revoking`) until the holder releases it
        or its deadline passes. If you know that the job has stopped, `"force": true` frees the slot at once.

        Revoking the same grant again changes nothing and returns its run. With `force`, it frees the slot and replaces the run's
        `actor` and `reason`.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RevokeRequest"}
            examples:
              all:
                summary: Every grant of the schedule
                value: {actor: alice, reason: the database is being moved}
              forced:
                summary: One grant, whose host is down
                value: {actor: alice, reason: host-a burnt down, token: 7, force: true}
      responses:
        "200":
          description: The revoked runs, ordered by fencing token; empty if the lock was not held.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Revoked"}
              examples:
                revoked:
                  summary: One grant was held
                  value:
                    revoked:
                      - token: 7
                        holder: host-a
                        occurrence: "2026-03-01T02:00:00Z"
                        attempt: 1
                        outcome: revoked
                        late_outcome: null
                        acquired_at: "2026-03-01T02:00:00.312Z"
                        ended_at: "2026-03-01T02:03:10.200Z"
                        duration_ms: 189888
                        actor: alice
                        reason: host-a burnt down
        "400": {$ref: "#/components/responses/BadRequestWithBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/LockLost"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /schedules:
    get:
      operationId: listSchedules
      tags: [schedules]
      security: [{token: [read]}, {}]
      summary: List the policies
      description: >-
        The schedules that have a policy, ordered by id (bytewise). If there are more results, the response has `next`; pass it
        as `after`. A page holds at most 200 policies that have a timetable.
      parameters:
        - $ref: "#/components/parameters/Prefix"
        - name: overdue
          in: query
          description: >-
            `true` returns only overdue schedules. The filter is applied after `limit`, so a page may be short or empty and
            still have `next`.
          schema:
            type: boolean
            default: false
          example: true
        - $ref: "#/components/parameters/Limit"
        - name: after
          in: query
          description: The page starts after this schedule id.
          schema: {$ref: "#/components/schemas/ScheduleId"}
          example: nightly-backup
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: A page of policies.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ScheduleList"}
              examples:
                page:
                  summary: The first of several pages
                  value:
                    schedules:
                      - &schedule
                        schedule_id: nightly-backup
                        estimated_duration_ms: 600000
                        safety_margin_ms: 60000
                        max_ttl_ms: 7200000
                        min_hold_ms: 0
                        slots: 1
                        group: db
                        max_attempts: 3
                        expected_every_ms: 86400000
                        description: dumps every database to the vault
                    next: nightly-backup
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /schedules/{schedule_id}:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    put:
      operationId: putSchedule
      tags: [schedules]
      security: [{token: [admin]}, {}]
      summary: Set the policy of a schedule
      description: >-
        Replaces the entire policy: omitted fields are reset to their defaults. Existing grants keep the terms under which they
        were granted; a lowered limit affects only new grants.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ScheduleRequest"}
            examples:
              backup:
                summary: Ten minutes of work, three attempts
                value:
                  estimated_duration_ms: 600000
                  safety_margin_ms: 60000
                  max_ttl_ms: 7200000
                  max_attempts: 3
                  expected_every_ms: 86400000
                  description: dumps every database to the vault
              defaults:
                summary: Every field has its default
                value: {}
      responses:
        "200":
          description: The updated policy.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Schedule"}
              examples:
                backup:
                  summary: Set
                  value: *schedule
        "400": {$ref: "#/components/responses/BadRequestWithBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "422":
          description: The policy names a group that doesn't exist. Nothing was changed.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/problem+json:
              schema: {$ref: "#/components/schemas/UnknownGroup"}
              examples:
                unknown_group: {$ref: "#/components/examples/unknown_group"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}
        "507": {$ref: "#/components/responses/Capacity"}
    get:
      operationId: getSchedule
      tags: [schedules]
      security: [{token: [read]}, {}]
      summary: Get a schedule's policy and latest results
      description: Returns 404 for a schedule without a policy, even while its lock is held.
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The policy.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ScheduleDetails"}
              examples:
                never_run:
                  summary: Nothing has run yet
                  value:
                    schedule_id: nightly-backup
                    estimated_duration_ms: 600000
                    safety_margin_ms: 60000
                    max_ttl_ms: 7200000
                    min_hold_ms: 0
                    slots: 1
                    group: null
                    max_attempts: 3
                    expected_every_ms: 86400000
                    description: null
                    last_run: null
                    last_success_at: null
                    overdue: true
                    duration_p50_ms: null
                    duration_p95_ms: null
                    duration_p99_ms: null
                    estimate_risky: false
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoPolicy"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: deleteSchedule
      tags: [schedules]
      security: [{token: [admin]}, {}]
      summary: Delete a schedule's policy, or purge the schedule
      description: >-
        Deletes only the policy: locks, runs, occurrences and the timetable are kept, and new grants use the defaults. A schedule
        with no policy, timetable or lock is evicted, with its occurrences, 40 days after its last run. The request also removes
        the status note `job_removed`. If such a removed job has no policy, the response shows the defaults.
      parameters:
        - name: purge
          in: query
          description: >-
            Deletes the policy, timetable, ledger, runs and occurrences. For a rolling job, it also deletes those of its present
            and former hosts. All these locks must be free. A freeze of the job stays.
          schema:
            type: boolean
            default: false
          example: true
      responses:
        "200":
          description: The deleted policy, or the confirmation of a purge.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema:
                oneOf:
                  - $ref: "#/components/schemas/Schedule"
                  - $ref: "#/components/schemas/Purged"
              examples:
                backup:
                  summary: Deleted
                  value: *schedule
                purged:
                  summary: Purged
                  value: {schedule_id: nightly-backup, purged: true}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoPolicy"}
        "409":
          description: The lock is held, so nothing was purged.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/problem+json:
              schema: {$ref: "#/components/schemas/ScheduleHeld"}
              examples:
                schedule_held: {$ref: "#/components/examples/schedule_held"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /schedules/{schedule_id}/runs:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    get:
      operationId: listRuns
      tags: [schedules]
      security: [{token: [read]}, {}]
      summary: List a schedule's recent runs
      description: >-
        Newest first. The last 16 runs of a schedule are retained, plus all that are still running. The list is empty for a
        schedule that has never been locked.
      parameters:
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The runs.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RunList"}
              examples:
                one:
                  summary: One run is retained
                  value:
                    runs:
                      - *run
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /schedules/{schedule_id}/timetable:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    put:
      operationId: putTimetable
      tags: [firings]
      security: [{token: [lock]}, {}]
      summary: Declare or enforce a timetable
      description: |
        Tells the cluster when the job is due, so that it can record every firing. Omitted fields get their defaults.

        - Each host may **declare** the timetable, and is then one of its declarers. The newest change wins, and an unchanged
          declaration writes nothing.
        - If hosts keep declaring different times with their acquires, the job runs at all of them, and its status becomes
          `failing`.
        - An admin may **enforce** the timetable. Every acquire without an `occurrence` then gets the current firing, and one that
          names a firing of other times gets `timetable_outdated`. Anyone else who sets `enforced` or changes an enforced timetable
          gets 403. A move or rollback that the admin doesn't declare can then lose a run.
        - With `batond --fleetlock`, a request without `holder` for a FleetLock group (`reboot.GROUP`) gets 400 `invalid_name`.

        A request with `holder` and without `enforced` counts as a host's declaration, even if an admin sends it. It succeeds if
        it matches the enforced timetable.

        After the first declaration, the current firing can still run, and no earlier one is recorded as missed. After a change of
        expression or time zone, no instant more than 60 s before the change is due. An acquire that makes the change may be up to an
        hour late, or as late as `window_ms` allows, unless a later firing has been granted. If no host has asked for a firing for
        40 days, the timetable is deleted, unless it is enforced or the schedule has a policy.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TimetableRequest"}
            examples:
              nightly:
                summary: At 03:00 in Berlin, with three attempts within two hours
                value: {cron: "0 3 * * *", timezone: Europe/Berlin, window_ms: 7200000, max_attempts: 3, retry_delay_ms: 60000}
              enforced:
                summary: Once an hour, whatever the clients send
                value: {every_ms: 3600000, enforced: true}
      responses:
        "200":
          description: The timetable in effect.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Timetable"}
              examples:
                nightly:
                  summary: Declared by one host
                  value: &timetable
                    schedule_id: nightly-backup
                    cron: "0 3 * * *"
                    every_ms: null
                    timezone: Europe/Berlin
                    window_ms: 7200000
                    max_attempts: 3
                    retry_delay_ms: 60000
                    enforced: false
                    next_at: "2026-03-02T02:00:00.000Z"
                    changed_age_ms: null
                    declarers: [host-a]
                    conflicts: []
                    last_unplanned: null
                    last_firing: null
                    last_problem: null
                    triggers: []
        "400": {$ref: "#/components/responses/BadRequestWithBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}
        "507": {$ref: "#/components/responses/Capacity"}
    get:
      operationId: getTimetable
      tags: [firings]
      security: [{token: [read]}, {}]
      summary: Get a schedule's timetable
      description: Includes its declarers, its newest firing and its open triggers.
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The timetable.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Timetable"}
              examples:
                nightly:
                  summary: Nothing has fired yet
                  value: *timetable
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoTimetableFound"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: deleteTimetable
      tags: [firings]
      security: [{token: [lock]}, {}]
      summary: Withdraw or delete a timetable
      description: |
        With `holder`, withdraws that declarer, and deletes the timetable if it was the last declarer and the timetable is not
        enforced. Without it, deletes the timetable; only an admin may delete an enforced one (403). The ledger is kept.

        A timetable is kept only for its active declarers. An agent is active while it is up and lists the job, and any other
        client until it has been silent for two days of firings. If no active declarer has the definition in force, the remaining
        agents declare theirs again.
      parameters:
        - name: holder
          in: query
          description: The declarer to withdraw. An API token that is bound to a holder always withdraws that holder.
          schema: {$ref: "#/components/schemas/Holder"}
          example: host-a
        - name: agent
          in: query
          description: >-
            The agent of `holder` that withdraws. The declaration stays while another agent of that host is up and has the job.
          schema: {$ref: "#/components/schemas/AgentName"}
          example: main
      responses:
        "200":
          description: The current timetable, or its last state if it was deleted.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/WithdrawnTimetable"}
              examples:
                deleted:
                  summary: The last declarer withdrew
                  value:
                    schedule_id: nightly-backup
                    cron: "0 3 * * *"
                    every_ms: null
                    timezone: Europe/Berlin
                    window_ms: 7200000
                    max_attempts: 3
                    retry_delay_ms: 60000
                    enforced: false
                    next_at: "2026-03-02T02:00:00.000Z"
                    changed_age_ms: null
                    declarers: [host-a]
                    conflicts: []
                    last_unplanned: null
                    last_firing: null
                    last_problem: null
                    triggers: []
                    deleted: true
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoTimetableFound"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /timetables:
    get:
      operationId: listTimetables
      tags: [firings]
      security: [{token: [read]}, {}]
      summary: List the timetables
      description: Ordered by schedule id (bytewise), at most 200 per page. Pass `next` as `after` for the next page.
      parameters:
        - $ref: "#/components/parameters/Prefix"
        - name: triggered
          in: query
          description: Only timetables with an open or running trigger.
          schema:
            type: boolean
            default: false
          example: true
        - $ref: "#/components/parameters/Limit"
        - name: after
          in: query
          description: The page starts after this schedule id.
          schema: {$ref: "#/components/schemas/ScheduleId"}
          example: nightly-backup
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: A page of timetables.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/TimetableList"}
              examples:
                page:
                  summary: The only page
                  value:
                    timetables:
                      - *timetable
                    next: null
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /schedules/{schedule_id}/firings:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    get:
      operationId: listFirings
      tags: [firings]
      security: [{token: [read]}, {}]
      summary: List a schedule's firings (ledger)
      description: |
        The outcome of each firing, newest first. Only a schedule with a timetable gets records, and the list is empty for an
        unknown schedule. The last 256 are retained, plus 64 that are `ahead`. More than 16 consecutive misses with the same
        reason are merged into one record with a `count`. A late grant or result corrects a record.

        A firing is `missed` if it has not started 2 s after its window. Its reason begins as `nobody_asked`, and can change until
        the window ends:

        | Event | Replaces |
        |---|---|
        | A refused acquire | Any reason, but `frozen` replaces `could_not_start` only in a rolling job |
        | A grant that is abandoned with `exit_code` or `message` (`could_not_start`) | Any reason |
        | A grant that lapses or is abandoned without them (`could_not_start`) | A reason that shows no problem yet |
        | `declined`, `hosts_busy`, `rebooting` | Any reason but `could_not_start` |
        | A stop | Any reason but `skipped` |
        | A skip in a release | Any reason but `could_not_start`, `declined` and `service_down` |
        | A skip in an acquire, a drained host's request, an outage, a freeze at the planned time | Only `nobody_asked` |
        | An acquire that gets `ttl_too_short` or `ttl_too_long` | Only `nobody_asked`, and only when the firing is missed |

        A declined or skipped firing stays open until its window ends, so another host may still run it. The exception is a
        trigger that a member of a rolling job skips.
      parameters:
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The records.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FiringList"}
              examples:
                two:
                  summary: A failure and a miss
                  value:
                    firings:
                      - planned_at: "2026-03-01T02:00:00.000Z"
                        occurrence: "2026-03-01T02:00:00Z"
                        state: failed
                        reason: exit_code
                        attempts: 3
                        holder: host-a
                        token: 7
                        started_at: "2026-03-01T02:20:00.312Z"
                        ended_at: "2026-03-01T02:27:41.020Z"
                        exit_code: 1
                        message: no space left on device
                        count: 1
                      - planned_at: "2026-02-28T02:00:00.000Z"
                        occurrence: "2026-02-28T02:00:00Z"
                        state: missed
                        reason: nobody_asked
                        attempts: 0
                        holder: null
                        token: null
                        started_at: null
                        ended_at: null
                        exit_code: null
                        message: null
                        count: 1
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /schedules/{schedule_id}/trigger:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    post:
      operationId: triggerFiring
      tags: [firings]
      security: [{token: [admin]}, {}]
      summary: Trigger an extra firing
      description: |
        Runs the job now, as a firing named `trigger-N`. Its window is the timetable's `window_ms`, or an hour if that is not set.
        One of the schedule's agents runs it. An acquire with `@firing`, or without an occurrence under an enforced timetable,
        also gets it if the planned firing is done or outside its window. A schedule can have at most 8 open or running triggers
        (507). For a rolling job, the same firing opens on every member.

        A drained member runs the trigger if its drain ends within the window. A trigger of one member, `JOB@HOST`, ignores
        stages.
      parameters:
        - name: Idempotency-Key
          in: header
          description: A retry with the same key returns the same firing while its record is retained.
          schema: {$ref: "#/components/schemas/IdempotencyKey"}
          example: ticket-4711
      requestBody:
        description: May be omitted.
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TriggerRequest"}
            examples:
              rerun:
                summary: With an explanation
                value: {actor: alice, reason: the disk has been enlarged}
      responses:
        "200":
          description: With `seen_token`, no trigger was needed. The body is the firing that is the reason, with `not_needed`.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Firing"}
              examples:
                waiting:
                  summary: Somebody else was first
                  value:
                    {planned_at: "2026-03-01T09:12:45.000Z", occurrence: trigger-8, state: open, reason: null, attempts: 0,
                     holder: null, token: null, started_at: null, ended_at: null, exit_code: null, message: null, count: 1,
                     pending_reason: nobody_asked, trigger: true, not_needed: waiting}
        "201":
          description: The new firing.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Firing"}
              examples:
                open:
                  summary: Waiting for a host
                  value:
                    planned_at: "2026-03-01T09:12:45.000Z"
                    occurrence: trigger-8
                    state: open
                    reason: null
                    attempts: 0
                    holder: null
                    token: null
                    started_at: null
                    ended_at: null
                    exit_code: null
                    message: null
                    count: 1
                    pending_reason: nobody_asked
                    trigger: true
        "400": {$ref: "#/components/responses/BadRequestWithBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409":
          description: The firing that `rerun_of` names has not ended, or `remaining` finds no host.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/problem+json:
              schema:
                oneOf:
                  - $ref: "#/components/schemas/FiringOpen"
                  - $ref: "#/components/schemas/NoneRemaining"
              examples:
                firing_open: {$ref: "#/components/examples/firing_open"}
                none_remaining: {$ref: "#/components/examples/none_remaining"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "422":
          description: The schedule has no timetable.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/problem+json:
              schema: {$ref: "#/components/schemas/NoTimetable"}
              examples:
                no_timetable: {$ref: "#/components/examples/no_timetable"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504":
          description: The firing may have been opened. Retry with the `Idempotency-Key` of this response.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
            Idempotency-Key: {$ref: "#/components/headers/Idempotency-Key"}
          content:
            application/problem+json:
              schema: {$ref: "#/components/schemas/OutcomeUnknownWithKey"}
              examples:
                outcome_unknown_with_key: {$ref: "#/components/examples/outcome_unknown_with_key"}
        "507": {$ref: "#/components/responses/Capacity"}

  /schedules/{schedule_id}/stop:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    post:
      operationId: stopJob
      tags: [firings]
      security: [{token: [admin]}, {}]
      summary: Stop a job's current firing
      description: >-
        Revokes the job's grants, and no host can start their firings again (`attempts_exhausted`). If nothing runs, it ends the
        open firings instead. The ledger records `stopped`, or `cancelled` if there was no attempt. The id of a rolling job covers
        all its members. A repeated request also stops whatever has started since.
      requestBody:
        description: May be omitted.
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/StopRequest"}
            examples:
              explained:
                summary: With an explanation
                value: {actor: alice, reason: it slows down the database}
      responses:
        "200":
          description: Stopped. Each holder finds out at its next renewal, so a script that never renews keeps running.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Stopped"}
              examples:
                cancelled:
                  summary: The firing had not started yet
                  value: {runs: [], stopped: 1}
        "400": {$ref: "#/components/responses/BadRequestWithBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoStatus"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /schedules/{schedule_id}/halt:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    delete:
      operationId: deleteHalt
      tags: [firings]
      security: [{token: [admin]}, {}]
      summary: Resume a halted rolling job
      description: >-
        When a host fails, a rolling job halts, and no other host starts. This request ends the halts that this job, or the member
        `JOB@HOST`, has caused, and lets later stages start after a stage that failed. It does not end the halts of other jobs in
        its group, nor the halt that an absent host causes; drain that host instead. A repeated request also ends halts that have
        begun since.
      parameters:
        - name: holder
          in: query
          description: >-
            Ends only this host's halt. If the host holds a lock of the job, the end of that lock causes no halt either. The host
            is not drained.
          schema: {$ref: "#/components/schemas/Holder"}
          example: host-a
      responses:
        "200":
          description: The job, or with `holder` that host, has no halts of its own now.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Resumed"}
              examples:
                resumed:
                  summary: One host had failed
                  value: {resumed: 1}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoStatus"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /schedules/{schedule_id}/ack:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    put:
      operationId: putAck
      tags: [status]
      security: [{token: [admin]}, {}]
      summary: Acknowledge a job's problem
      description: >-
        Marks the job's current problem as known, so that it raises no alert. This covers the causes and hosts that the problem
        has now; another cause or host is a new problem. The job keeps its state, and no halt ends. An earlier acknowledgement of
        the job is replaced.
      requestBody:
        description: Why, and for how long.
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AckRequest"}
            examples:
              known:
                summary: Until the next success
                value: {actor: alice, reason: the disk is being replaced}
      responses:
        "200":
          description: The problem is acknowledged.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AckResult"}
              examples:
                acknowledged:
                  summary: For a week at most
                  value: {schedule_id: backup, acknowledged: true, expires_at: "2026-03-08T02:30:00.312Z"}
        "400": {$ref: "#/components/responses/BadRequestWithBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoAck"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}
        "507": {$ref: "#/components/responses/Capacity"}
    delete:
      operationId: deleteAck
      tags: [status]
      security: [{token: [admin]}, {}]
      summary: End an acknowledgement
      description: The job's problem counts again.
      responses:
        "200":
          description: The acknowledgement has ended.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AckResult"}
              examples:
                ended:
                  summary: It has ended
                  value: {schedule_id: backup, acknowledged: false, expires_at: null}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoAck"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /actions:
    get:
      operationId: listActions
      tags: [status]
      security: [{token: [read]}, {}]
      summary: List what admins did
      description: >-
        Oldest first. An API token that is restricted to prefixes sees only the actions on names that it covers, and none on hosts
        or cluster members.
      parameters:
        - name: schedule
          in: query
          description: Only actions on this job, on its hosts' schedules, and on the scopes that cover it.
          schema: {$ref: "#/components/schemas/ScheduleId"}
          example: backup
        - $ref: "#/components/parameters/Limit"
        - name: after
          in: query
          description: The previous page's `next`.
          schema: {type: string, pattern: "^[1-9][0-9]{0,14}$"}
          example: "17"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: A page of actions.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ActionList"}
              examples:
                page:
                  summary: The only page
                  value:
                    actions:
                      - action: paused
                        subject: backup
                        host: null
                        at: "2026-03-01T01:30:00.312Z"
                        actor: alice
                        reason: the database is being moved
                        token_name: ops
                        expires_at: "2026-03-01T02:30:00.312Z"
                    next: null
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /schedules/{schedule_id}/occurrences:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    delete:
      operationId: clearOccurrences
      tags: [firings]
      security: [{token: [admin]}, {}]
      summary: Clear a schedule's occurrence history
      description: >-
        Forgets which occurrences have run, so that they can be granted again. That includes old instants that were refused with
        `below_floor`, but not the occurrences that are running. Runs and the ledger are kept.
      responses:
        "200":
          description: Cleared.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Cleared"}
              examples:
                cleared:
                  summary: Cleared
                  value: {schedule_id: nightly-backup, cleared: true}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404":
          description: Nothing is stored about this schedule.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/problem+json:
              schema: {$ref: "#/components/schemas/NotFound"}
              examples:
                no_schedule: {$ref: "#/components/examples/no_schedule"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /acquisitions:
    post:
      operationId: acquireLocks
      tags: [locks]
      security: [{token: [lock]}, {}]
      summary: Acquire many locks at once
      description: |
        Processes each item as `POST /locks/{schedule_id}` would, without waiting. The response is 200 with one result per item,
        in order: the grant (201 on the single-lock route), or the problem, with the `status` of the single-lock route.

        Items are independent. One that is invalid, forbidden or rejected does not affect the others, and the batch is not atomic.
        Items of the same schedule may be processed in any order. After a 503 or 504 result, or without a response, retry the item
        with the same `idempotency_key`, here or on the single-lock route.

        The whole request fails only if its JSON cannot be parsed (bad syntax, a duplicate key, a number beyond 64 bits, U+0000),
        exceeds 512 KiB or 32,768 values, or has no valid `locks` array; if the API token is unknown or may not acquire locks; or
        with 503. Once the results exceed 4 MiB, further rejections list only their first holder.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AcquireBatchRequest"}
            examples:
              two:
                summary: Two jobs that are due
                value:
                  locks:
                    - {schedule_id: hourly-report, idempotency_key: host-a.report.1, holder: host-a, ttl_ms: 630000}
                    - {schedule_id: hourly-export, idempotency_key: host-a.export.1, holder: host-a, ttl_ms: 630000}
      responses:
        "200":
          description: One result per item.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/AcquireBatch"}
              examples:
                one_forbidden:
                  summary: One was granted, and the API token does not cover the other
                  value:
                    results:
                      - schedule_id: hourly-report
                        holder: host-a
                        token: 7
                        ttl_ms: 630000
                        remaining_ms: 630000
                        acquired_at: "2026-03-01T02:00:00.312Z"
                        expires_at: "2026-03-01T02:10:30.312Z"
                        occurrence: null
                        attempt: 1
                        metadata: null
                      - type: urn:baton:problem:forbidden
                        title: Permission denied
                        status: 403
                        code: forbidden
                        detail: The token's prefixes don't cover this name. Use a token that covers it.
        "400": {$ref: "#/components/responses/BadBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503":
          description: This node is starting, stopping or overloaded. No item was processed; send the batch to another node.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
            Retry-After: {$ref: "#/components/headers/Retry-After"}
          content:
            application/problem+json:
              schema:
                oneOf:
                  - $ref: "#/components/schemas/NotReady"
                  - $ref: "#/components/schemas/Overloaded"
              examples:
                not_ready: {$ref: "#/components/examples/not_ready"}
                overloaded: {$ref: "#/components/examples/overloaded"}
  /renew:
    post:
      operationId: renewLocks
      tags: [locks]
      security: [{token: [lock]}, {}]
      summary: Renew many locks at once
      description: >-
        Renews each lock as `POST /locks/{schedule_id}/renew` does. Items succeed or fail independently: the response is 200
        whatever their results, with one result per item, in order. Listing the same grant (schedule and fencing token) twice
        returns 400.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RenewBatchRequest"}
            examples:
              two:
                summary: Two locks, one with a different TTL
                value:
                  locks:
                    - {schedule_id: nightly-backup, token: 7}
                    - {schedule_id: nightly-vacuum, token: 6, ttl_ms: 900000}
      responses:
        "200":
          description: One result per item.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RenewBatch"}
              examples:
                one_lost:
                  summary: One was renewed, one is lost
                  value:
                    results:
                      - schedule_id: nightly-backup
                        holder: host-a
                        token: 7
                        ttl_ms: 630000
                        remaining_ms: 630000
                        acquired_at: "2026-03-01T02:00:00.312Z"
                        expires_at: "2026-03-01T02:15:30.312Z"
                        occurrence: "2026-03-01T02:00:00Z"
                        attempt: 1
                      - type: urn:baton:problem:lock_lost
                        title: The lock is no longer held with this token
                        status: 409
                        code: lock_lost
                        detail: >-
                          The lock is no longer held with this token. Stop the job, or acquire the lock again before it goes
                          on.
                        run: null
                        holder: null
        "400": {$ref: "#/components/responses/BadBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /groups:
    get:
      operationId: listGroups
      tags: [groups]
      security: [{token: [read]}, {}]
      summary: List the groups
      description: Ordered by name (bytewise). If there are more results, the response has `next`; pass it as `after`.
      parameters:
        - $ref: "#/components/parameters/Prefix"
        - $ref: "#/components/parameters/Limit"
        - name: after
          in: query
          description: The page starts after this name.
          schema: {$ref: "#/components/schemas/GroupName"}
          example: db
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: A page of groups.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/GroupList"}
              examples:
                page:
                  summary: The only page
                  value:
                    groups:
                      - &group
                        name: db
                        slots: 2
                        held: 1
                        schedules: 3
                    next: null
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /groups/{name}:
    parameters:
      - $ref: "#/components/parameters/GroupName"
    put:
      operationId: putGroup
      tags: [groups]
      security: [{token: [admin]}, {}]
      summary: Create or resize a group
      description: >-
        A grant occupies a slot of the group that its schedule's policy names at the time of the grant, until the grant ends.
        Lowering the limit below the slots in use blocks only new grants; 0 blocks all new grants.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/GroupRequest"}
            examples:
              two:
                summary: Two concurrent locks
                value: {slots: 2}
      responses:
        "200":
          description: The updated group.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Group"}
              examples:
                two:
                  summary: Set
                  value: *group
        "400": {$ref: "#/components/responses/BadRequestWithBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}
        "507": {$ref: "#/components/responses/Capacity"}
    get:
      operationId: getGroup
      tags: [groups]
      security: [{token: [read]}, {}]
      summary: Get a group
      description: Returns the number of slots, how many are in use, and how many policies reference the group.
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The group.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Group"}
              examples:
                one:
                  summary: One of two slots is in use
                  value: *group
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoGroup"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: deleteGroup
      tags: [groups]
      security: [{token: [admin]}, {}]
      summary: Delete a group
      description: Rejected while a policy references the group or a grant occupies one of its slots.
      responses:
        "200":
          description: The deleted group.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Group"}
              examples:
                unused:
                  summary: Deleted
                  value: {name: db, slots: 2, held: 0, schedules: 0}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoGroup"}
        "409": {$ref: "#/components/responses/GroupInUse"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /freezes:
    get:
      operationId: listFreezes
      tags: [freezes]
      security: [{token: [read]}, {}]
      summary: List the active freezes, or the planned pauses
      description: >-
        Ordered by scope (bytewise), `*` first. If there are more results, the response has `next`; pass it as `after`.
      parameters:
        - $ref: "#/components/parameters/Prefix"
        - name: planned
          in: query
          description: Lists the planned pauses that have not begun instead, earliest first. Each has `starts_at`.
          schema:
            type: boolean
            default: false
          example: false
        - $ref: "#/components/parameters/Limit"
        - name: after
          in: query
          description: The previous page's `next`. For active freezes, that is the scope after which the page starts.
          schema:
            type: string
            minLength: 1
            maxLength: 273
            pattern: &freeze_cursor "^(\\*|[A-Za-z0-9][A-Za-z0-9._:@~-]*\\*?)(![1-9][0-9]*)?$"
          example: nightly-*
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: A page of freezes.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/FreezeList"}
              examples:
                page:
                  summary: The only page
                  value:
                    freezes:
                      - &freeze
                        scope: nightly-*
                        reason: the database is being moved
                        actor: alice
                        ttl_ms: 3600000
                        remaining_ms: 1800000
                        created_at: "2026-03-01T01:30:00.312Z"
                        expires_at: "2026-03-01T02:30:00.312Z"
                    next: null
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /freezes/{scope}:
    parameters:
      - $ref: "#/components/parameters/FreezeScope"
    put:
      operationId: putFreeze
      tags: [freezes]
      security: [{token: [admin]}, {}]
      summary: Create or replace a freeze
      description: |
        Pauses the jobs in the scope: their acquires get `frozen` until the freeze expires or is deleted. It replaces a freeze
        with the same scope, and leaves those with other scopes alone. A freeze that `batond restore` or `recover` created (its
        actor is `batond`) is replaced only by one that lasts longer; otherwise it is kept and returned. The replacement keeps
        that actor, and so still blocks forced triggers.

        With `starts_at`, the request plans a pause, which a job's status lists in `planned_pauses`. It becomes a freeze at that
        time, by the cluster's wall clock. If the scope already has a freeze then, the later end wins.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/FreezeRequest"}
            examples:
              hour:
                summary: For an hour
                value: {actor: alice, reason: the database is being moved, ttl_ms: 3600000}
      responses:
        "200":
          description: The freeze.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Freeze"}
              examples:
                hour:
                  summary: Active
                  value:
                    scope: nightly-*
                    reason: the database is being moved
                    actor: alice
                    ttl_ms: 3600000
                    remaining_ms: 3600000
                    created_at: "2026-03-01T01:30:00.312Z"
                    expires_at: "2026-03-01T02:30:00.312Z"
        "400": {$ref: "#/components/responses/BadRequestWithBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}
        "507": {$ref: "#/components/responses/Capacity"}
    get:
      operationId: getFreeze
      tags: [freezes]
      security: [{token: [read]}, {}]
      summary: Get a freeze
      description: Returns the active freeze with exactly this scope, and the scope's planned pauses that have begun.
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The freeze.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Freeze"}
              examples:
                hour:
                  summary: Half an hour is left
                  value: *freeze
                merged:
                  summary: A planned pause has begun during the freeze
                  value:
                    {scope: nightly-*, reason: the database is being moved, actor: alice, ttl_ms: 3600000, remaining_ms: 1800000,
                     created_at: "2026-03-01T01:30:00.312Z", expires_at: "2026-03-01T02:30:00.312Z",
                     begun_plans: [{scope: nightly-*, actor: bob, reason: audit, starts_at: "2026-03-01T01:45:00.000Z",
                                    expires_at: "2026-03-01T02:15:00.000Z"}]}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoFreeze"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: deleteFreeze
      tags: [freezes]
      security: [{token: [admin]}, {}]
      summary: Lift a freeze
      description: >-
        Deletes the freeze with exactly this scope. Other freezes that cover the same schedules stay active. If it is the freeze
        of a restore, a planned pause of `*` that has begun takes its place.
      parameters:
        - name: starts_at
          in: query
          description: Cancels the planned pause with this start instead. If that pause has begun, the response is 404.
          schema: {type: string, format: date-time, minLength: 1, maxLength: 128}
          example: "2099-12-24T00:00:00Z"
      responses:
        "200":
          description: The deleted freeze.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Freeze"}
              examples:
                hour:
                  summary: Lifted
                  value: *freeze
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoFreeze"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /heartbeats:
    post:
      operationId: sendHeartbeat
      tags: [hosts]
      security: [{token: [lock]}, {}]
      summary: Report that an agent is alive
      description: |
        An agent sends a heartbeat every `interval_ms`. After 30 s without one it is `down`. A heartbeat that changes nothing
        writes nothing to the log.

        The **full form** has `jobs`. The **short form** has the `revision` of the last response instead, and says that nothing
        has changed. After 409 `unknown_revision`, send the full form.

        Send a heartbeat with a new job list before declaring its timetables. When `declare_epoch` changes, declare all of them
        again with `replace: false`.

        An API token that is bound to a holder may report only that host. Jobs outside the API token's prefixes are left out. The
        request is 403 if the agent exists and has only such jobs.

        A heartbeat that arrives late can bring back an older job list or state, until the agent's next one.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/HeartbeatRequest"}
            examples:
              full:
                summary: The full form
                value: {host: host-a, agent: main, version: 1.3.0, jobs: [nightly-backup]}
              short:
                summary: Nothing has changed
                value: {host: host-a, agent: main, revision: 5f3a9c0e7b1d2468}
      responses:
        "200":
          description: The heartbeat was accepted.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Heartbeat"}
              examples:
                idle:
                  summary: No trigger is open
                  value: {revision: 5f3a9c0e7b1d2468, interval_ms: 10000, declare_epoch: 1042, drained: false, ignored: 0, triggers: []}
        "400": {$ref: "#/components/responses/BadBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/UnknownRevision"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}
        "507": {$ref: "#/components/responses/Capacity"}

  /hosts:
    get:
      operationId: listHosts
      tags: [hosts]
      security: [{token: [read]}, {}]
      summary: List the hosts
      description: >-
        Hosts with an agent, and drained holders, ordered by name (bytewise). An API token with prefixes sees only the agents that
        have a job within them, and only those jobs. A page may have fewer than `limit` hosts although `next` is set.
      parameters:
        - name: state
          in: query
          description: >-
            Only hosts in one of these states, separated by commas. `drained` selects drained hosts, and `agent_down` those with
            an agent that is down, whatever their state.
          schema:
            type: string
            pattern: "^(up|stopped|down|unknown|drained|agent_down)(,(up|stopped|down|unknown|drained|agent_down))*$"
          example: down,drained
        - name: prefix
          in: query
          description: Only agents with a job whose id starts with this prefix, and only those jobs; empty for all.
          schema:
            type: string
            maxLength: 256
            pattern: "^[A-Za-z0-9._:@~-]*$"
          example: nightly-
        - name: changed_since
          in: query
          description: Only hosts whose `last_down_at` is later than this instant.
          schema: {$ref: "#/components/schemas/QueryInstant"}
          example: "2026-03-01T02:00:00Z"
        - $ref: "#/components/parameters/Limit"
        - name: after
          in: query
          description: "Pagination cursor: `next` of the previous page."
          schema: {$ref: "#/components/schemas/Holder"}
          example: host-a
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: A page of hosts.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/HostList"}
              examples:
                page:
                  summary: The only page
                  value:
                    counts: {up: 1, stopped: 0, down: 0, drained: 0}
                    hosts:
                      - &host
                        name: host-a
                        state: up
                        since: "2026-02-27T09:12:00.312Z"
                        last_seen_at: "2026-03-01T02:00:10.020Z"
                        last_down_at: null
                        version: 1.3.0
                        drained: false
                        drain: null
                        job_count: 1
                        jobs: [nightly-backup]
                        running: [{schedule_id: nightly-backup, token: 7, acquired_at: "2026-03-01T02:00:00.312Z"}]
                        cannot_start: []
                        agents:
                          - name: main
                            state: up
                            since: "2026-02-27T09:12:00.312Z"
                            last_seen_at: "2026-03-01T02:00:10.020Z"
                            last_down_at: null
                            version: 1.3.0
                            job_count: 1
                    next: null
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /hosts/{host}:
    parameters:
      - $ref: "#/components/parameters/Host"
    get:
      operationId: getHost
      tags: [hosts]
      security: [{token: [read]}, {}]
      summary: Get a host
      description: Returns the host as in the list of hosts, but with up to 10,000 jobs and 1,000 running ones.
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The host.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Host"}
              examples:
                up:
                  summary: It runs a job
                  value: *host
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoHost"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
    delete:
      operationId: deleteHost
      tags: [hosts]
      security: [{token: [admin]}, {}]
      summary: Forget a host
      description: >-
        Forgets the host's agents that are not up, with their declarations, and its drain if no agent remains. It ends no grant and
        deletes no timetable.
      responses:
        "200":
          description: The agents were forgotten.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/ForgottenHost"}
              examples:
                one:
                  summary: It had one agent
                  value: {host: host-a, forgotten: 1}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoHost"}
        "409": {$ref: "#/components/responses/HostIsUp"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /hosts/{host}/drain:
    parameters:
      - $ref: "#/components/parameters/Host"
    put:
      operationId: putDrain
      tags: [hosts]
      security: [{token: [admin]}, {}]
      summary: Drain a host
      description: >-
        Rejects new grants to this holder with `frozen`, whether or not it has an agent. Locks that it holds stay valid and may be
        renewed. It replaces an earlier drain of the host.
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DrainRequest"}
            examples:
              hour:
                summary: For an hour
                value: {actor: ops, reason: kernel upgrade, ttl_ms: 3600000}
      responses:
        "200":
          description: The drain.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/HostDrain"}
              examples:
                hour:
                  summary: For an hour
                  value:
                    host: host-a
                    drained: true
                    drain: &drain
                      actor: ops
                      reason: kernel upgrade
                      created_at: "2026-03-01T01:30:00.312Z"
                      expires_at: "2026-03-01T02:30:00.312Z"
        "400": {$ref: "#/components/responses/BadRequestWithBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}
        "507": {$ref: "#/components/responses/Capacity"}
    delete:
      operationId: deleteDrain
      tags: [hosts]
      security: [{token: [admin]}, {}]
      summary: End a drain
      description: The holder may be granted locks again.
      responses:
        "200":
          description: The drain that was ended.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/HostDrain"}
              examples:
                ended:
                  summary: Ended
                  value: {host: host-a, drained: false, drain: *drain}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoHost"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /notifiers/{schedule_id}:
    parameters:
      - $ref: "#/components/parameters/NotifierId"
    put:
      operationId: putNotifier
      tags: [notifiers]
      security: [{token: [lock]}, {}]
      summary: Register a notifier, or store its state
      description: |
        Without fields, registers the schedule as a notifier's lock. That counts against `max_schedules`, and may be repeated.
        With `token` and `state`, stores the state if the fencing token belongs to an active grant of the lock. Purging the
        schedule deletes both. The lock gets a TTL of at most 9 s, unless its policy needs more. An acquire's own estimate is
        ignored, so it cannot replace `ttl_ms`. A schedule with a policy counts as a notifier only if it has stored a state before.
        If that policy has `expected_every_ms`, the schedule keeps its state, but the status, freezes and drains treat it as a job.

        A schedule that has a policy or a timetable, belongs to a rolling job or has run cannot be registered (`name_in_use`). A
        registered one becomes a job again when it gets a timetable or joins a rolling job. The status watches a notifier whose
        state ends with the line `report 6 UNIX_MS UNDELIVERED_MS ERROR`.
      requestBody:
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NotifierRequest"}
            examples:
              register:
                summary: Register
                value: {}
              store:
                summary: Store a state
                value: {token: 7, state: "2026-03-01T02:00:00.312Z"}
      responses:
        "200":
          description: The notifier is registered, or its state is stored.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/NotifierId"}
              examples:
                done:
                  summary: Done
                  value: {schedule_id: baton.notify}
        "400": {$ref: "#/components/responses/BadRequestWithBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/NotifierConflict"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}
        "507": {$ref: "#/components/responses/Capacity"}
    get:
      operationId: getNotifier
      tags: [notifiers]
      security: [{token: [lock]}, {}]
      summary: Get a notifier's state
      description: Returns the state that was stored last.
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The notifier.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Notifier"}
              examples:
                new:
                  summary: Nothing is stored yet
                  value: {schedule_id: baton.notify, state: null}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoNotifier"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /status:
    get:
      operationId: listJobs
      tags: [status]
      security: [{token: [read]}, {}]
      summary: List the jobs with their states
      description: |
        Ordered by id (bytewise). Pass `next` as `after` for the next page; a page ends early at 2 MiB. A job is a schedule with a
        timetable, a policy, a lock or runs. A rolling job is listed once, without its members.

        The manual's page "States and reasons" explains the states and codes. A list is not a snapshot: a job that changes
        meanwhile is counted once, in its old or its new state. The pages of `state=no_host,stuck,failing` have each problem once.

        A rolling job has the `cause` and `last_problem` of its worst host, the timetable of the majority, and the highest
        `consecutive_problems`, `last_success_at` and `usual_duration_ms` among its hosts. `GET /status/JOB@HOST` shows one
        member.
      parameters:
        - name: state
          in: query
          description: Only jobs in one of these states, separated by commas.
          schema:
            type: string
            pattern: "^(paused|no_host|stuck|failing|new|ok)(,(paused|no_host|stuck|failing|new|ok))*$"
          example: no_host,stuck,failing
        - $ref: "#/components/parameters/Prefix"
        - name: search
          in: query
          description: Only jobs whose id contains this text, in any letter case.
          schema: {type: string, maxLength: 256}
          example: backup
        - name: timetabled
          in: query
          description: Only jobs that have a timetable. The request then takes no longer if there are many other lock ids.
          schema: {type: boolean, default: false}
          example: false
        - name: changed_since
          in: query
          description: Only jobs whose `last_problem.at` is later.
          schema: {$ref: "#/components/schemas/QueryInstant"}
          example: "2026-03-01T00:00:00Z"
        - name: detail
          in: query
          description: Adds `recent`, `upcoming`, `hosts`, `problems` and `notes` to each job. A page then has at most 100.
          schema: {type: boolean, default: false}
          example: false
        - $ref: "#/components/parameters/Limit"
        - name: after
          in: query
          description: The page starts after this schedule id.
          schema: {$ref: "#/components/schemas/ScheduleId"}
          example: archive
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The counts, and a page of jobs.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/JobList"}
              examples:
                page:
                  summary: One job has a problem
                  value:
                    jobs:
                      - &failing_job
                        id: nightly-backup
                        state: failing
                        since: "2026-03-01T02:04:10.000Z"
                        cause: {code: exit_code, holder: db-1, text: The last firing failed on db-1 with exit code 1.}
                        running: false
                        holders: []
                        consecutive_problems: 1
                        last_success_at: "2026-02-28T02:20:00.000Z"
                        last_problem:
                          at: "2026-03-01T02:04:10.000Z"
                          state: failed
                          reason: exit_code
                          occurrence: "2026-03-01T02:00:00Z"
                          planned_at: "2026-03-01T02:00:00.000Z"
                          holder: db-1
                          exit_code: 1
                          message: No space left on device
                          round: null
                        next_at: "2026-03-02T02:00:00.000Z"
                        cron: 0 2 * * *
                        every_ms: null
                        timezone: UTC
                        conflicts: 0
                        group: null
                        estimated_duration_ms: 1800000
                        usual_duration_ms: 1200000
                        description: null
                        source: /etc/baton/agent.yaml:12
                        freeze: null
                        constraints: null
                        halt: null
                        round: null
                    next: null
                    counts: {paused: 0, no_host: 0, stuck: 0, failing: 1, new: 0, ok: 24}
                    problems:
                      - kind: job
                        name: nightly-backup
                        code: exit_code
                        text: The last firing failed on db-1 with exit code 1.
                        since: "2026-03-01T02:04:10.000Z"
                        jobs: [nightly-backup]
                        hosts: [db-1]
                        next: ["baton trigger nightly-backup --firing 2026-03-01T02:00:00Z --seen 41"]
                        acknowledged: false
                        host: db-1
                        alert_after_ms: 0
                        actions: [{verb: trigger, job: nightly-backup, options: [{name: firing, value: "2026-03-01T02:00:00Z"}, {name: seen, value: "41"}]}]
                    notes: []
                    member_health: {listed: [n1, n2, n3], missing: []}
                    quiet_since: {jobs: "2026-03-01T02:04:11.000Z", hosts: null}
                    restored: false
                    now: "2026-03-01T07:30:00.000Z"
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /status/{schedule_id}:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    get:
      operationId: getJob
      tags: [status]
      security: [{token: [read]}, {}]
      summary: Show the state of one job
      description: Returns the job as in the list of jobs, with `recent`, `upcoming` and `hosts`.
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The job.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Job"}
              examples:
                failing:
                  summary: A failing job, without its detail
                  value: *failing_job
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoStatus"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /schedules/{schedule_id}/rounds:
    parameters:
      - $ref: "#/components/parameters/ScheduleId"
    get:
      operationId: listRounds
      tags: [status]
      security: [{token: [read]}, {}]
      summary: List the rounds of a rolling job
      description: |
        Each firing with its result on every host, newest first. The list ends early after the round that takes it beyond 1 MiB.
        It is empty for a job that is not rolling. A removed job keeps its rounds until they are purged or evicted.

        The list also ends once rounds times members reach 40,000. Where every host's misses are merged into a range, only the
        newest of those rounds is listed, and `occurrence` finds the others.
      parameters:
        - name: occurrence
          in: query
          description: Only the round of this planned instant, or of `trigger-N`.
          schema: {type: string, minLength: 1, maxLength: 128, pattern: "^[!-~]+$"}
          example: "2026-03-01T01:00:00Z"
        - name: before
          in: query
          description: |
            For the next page, the `occurrence` of the previous page's last round. The list is empty if that round is not
            retained. It has no effect together with `occurrence`.
          schema: {type: string, minLength: 1, maxLength: 128, pattern: "^[!-~]+$"}
          example: trigger-7
        - name: retries
          in: query
          description: |
            Show a host's newest retry in place of its turn, as a job's status does. A retry is a trigger for one host or for the
            remaining ones, and belongs to the last round for all hosts before it. It is still listed as a round of its own.
            In place of a turn, its `rebooted` also covers that turn and the earlier retries.
          schema: {type: boolean, default: false}
          example: true
        - $ref: "#/components/parameters/Limit"
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The rounds.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/RoundList"}
              examples:
                missed:
                  summary: The only host did not get its turn
                  value:
                    rounds:
                      - occurrence: "2026-03-01T01:00:00Z"
                        planned_at: "2026-03-01T01:00:00.000Z"
                        rerun_of: null
                        state: missed
                        total: 1
                        succeeded: 0
                        skipped: 0
                        waiting: 0
                        running: 0
                        missed: 1
                        failed: 0
                        text: "0 of 1; db-1 missed: window closed"
                        hosts:
                          - host: db-1
                            planned_at: "2026-03-01T01:00:00.000Z"
                            occurrence: "2026-03-01T01:00:00Z"
                            state: missed
                            reason: group_full
                            attempts: 0
                            holder: null
                            token: null
                            started_at: null
                            ended_at: null
                            exit_code: null
                            message: null
                            count: 1
                    more: false
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /report:
    get:
      operationId: getReport
      tags: [status]
      security: [{token: [read]}, {}]
      summary: List each host's last success, result and reboot
      description: >-
        One row for each host of each rolling job that the API token covers, ordered by `JOB@HOST` (bytewise). A host that was
        removed from a job is listed only while it halts it.
      parameters:
        - name: schedule
          in: query
          description: Only this job. One that is unknown or not rolling has no rows.
          schema: {$ref: "#/components/schemas/ScheduleId"}
          example: patch
        - $ref: "#/components/parameters/Limit"
        - name: after
          in: query
          description: The previous page's `next`.
          schema: {$ref: "#/components/schemas/ScheduleId"}
          example: patch@db-0
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: A page of rows.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Report"}
              examples:
                patched:
                  summary: The only host was patched and rebooted
                  value:
                    now: "2026-03-01T07:30:00.000Z"
                    rows:
                      - job: patch
                        host: db-1
                        last_success_at: "2026-03-01T01:06:10.000Z"
                        last_result: {state: succeeded, at: "2026-03-01T01:06:10.000Z", reason: null, exit_code: 0, rebooted: true}
                        last_reboot_at: "2026-03-01T01:06:00.000Z"
                        agent: up
                        rebooting: false
                        drained: false
                        paused: false
                        halts: false
                        stage: null
                        rank: 86400001
                    next: null
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /cluster/backup:
    get:
      operationId: getBackup
      tags: [cluster]
      security: [{token: [admin]}, {}]
      summary: Download a backup
      description: |
        A point-in-time copy of the entire state, as a file for `batond restore`. Any node can provide it, and keeps serving
        requests meanwhile. The file has checksums and an end marker, so a restore rejects a truncated download, and
        `batond inspect baton.backup` detects one beforehand.

        A node serves one backup at a time. A download that would delay a log snapshot by more than a minute is aborted. With
        `consistency=stale` a node returns its local state, even if no leader can be elected. A node that has not replayed its log
        since it started responds with 503 `not_ready` instead. To save its data, stop it and copy its data directory.
      parameters:
        - $ref: "#/components/parameters/Consistency"
      responses:
        "200":
          description: The file.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
            Cache-Control:
              required: true
              description: The response must not be cached.
              schema:
                type: string
                const: no-store
              example: no-store
            X-Accel-Buffering: {$ref: "#/components/headers/X-Accel-Buffering"}
          content:
            application/octet-stream:
              schema:
                description: >-
                  Binary data. The format may change with each version; newer versions read the backups of older ones.
                type: string
                pattern: "^BATONBAK"
                contentMediaType: application/octet-stream
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}

  /events:
    get:
      operationId: getEvents
      tags: [events]
      security: [{token: [read]}, {}]
      summary: Stream events (server-sent events)
      description: |
        An unbounded stream of server-sent events (SSE, `text/event-stream`), available from any node. Each event is a few lines
        followed by an empty one: `event:` with its type, `data:` with one line of JSON, and before them, for events from the
        replicated log, `id:`. A line that starts with a colon is a comment; one is sent at least every 15 s.

        **Event types**: `granted`, `renewed` (only with `renewals=true`), `released`, `expired`, `revoked`, `policy`, `group`,
        `freeze`, `member`, `missed`, `failed`, `triggered`, `timetable`, `mismatch`, `host`, `drain` and `halt` have an id and
        are identical on every node. The others have no id: `refused` is sent by the node that rejected an acquire, `admin` by the
        node that handled an admin request (when API tokens are enabled), and `leader` by each node that observes a leader change.
        The response schema describes the data of each type.

        **Resuming**: an id has the form `GENERATION-INDEX-N` and is valid on every node. Send the last id received as
        `Last-Event-ID` to get the events after it, from any node. A node retains the last 65,536 events, or fewer if they are
        large. If the id has been evicted, or belongs to another generation (the cluster was restored), the stream starts with a
        `reset` event: read the state again.

        **Slow readers**: a stream with 256 KiB of unread data is closed. During a burst, or while it resumes, it is served at its
        own pace instead, and closed only when its next event is evicted. A node serves at most 1,000 streams, fewer when waiters
        use its connections. Further requests, and those beyond the API token's `max_streams` quota, get 503 `overloaded`.
      parameters:
        - name: schedule
          in: query
          description: Only events that name this schedule or its members, which excludes freezes of `*` or of a prefix.
          schema: {$ref: "#/components/schemas/ScheduleId"}
          example: nightly-backup
        - name: prefix
          in: query
          description: >-
            Only events of schedules, groups and freezes whose names start with this prefix (bytewise); empty for all. Here and
            for an API token's prefixes, a `host` or `drain` event has the name of the agent's first job.
          schema:
            type: string
            maxLength: 256
            pattern: "^[A-Za-z0-9._:@~-]*$"
          example: nightly-
        - name: renewals
          in: query
          description: Whether to include renewals.
          schema:
            type: boolean
            default: false
          example: true
        - name: recent
          in: query
          description: >-
            Starts by replaying this many recent events, as far as they are retained. The count is taken before filtering and
            includes renewals. `Last-Event-ID` takes precedence. If omitted, the stream has only new events.
          schema:
            type: integer
            minimum: 1
            maximum: 65536
          example: 100
        - name: types
          in: query
          description: >-
            Only events of these types, separated by commas. Listing `renewed` does not require `renewals`. `reset` is always
            sent.
          schema:
            type: string
            pattern: "^(granted|renewed|released|expired|revoked|policy|group|freeze|member|missed|failed|triggered|timetable|mismatch|host|drain|halt|refused|admin|leader)(,(granted|renewed|released|expired|revoked|policy|group|freeze|member|missed|failed|triggered|timetable|mismatch|host|drain|halt|refused|admin|leader))*$"
          example: missed,failed
        - name: background
          in: query
          description: >-
            Marks a low-priority reader that can work without events, such as one of a fleet of agents. The request returns 503
            `overloaded` once a quarter of the node's reader slots is in use.
          schema:
            type: boolean
            default: false
          example: true
        - name: Last-Event-ID
          in: header
          description: >-
            The id of the last event received; the stream resumes after it. A malformed id is treated as an evicted one.
          schema:
            type: string
            maxLength: 1024
          example: 2868837418-1042-0
      responses:
        "200":
          description: The stream.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
            Cache-Control:
              required: true
              description: The response must not be cached.
              schema:
                type: string
                const: no-store
              example: no-store
            X-Accel-Buffering: {$ref: "#/components/headers/X-Accel-Buffering"}
          content:
            text/event-stream:
              schema:
                description: A sequence of events.
                type: string
                pattern: "^(id: |event: |:|$)"
                contentMediaType: text/event-stream
                contentSchema:
                  description: The data of each event type.
                  type: object
                  additionalProperties: false
                  properties:
                    granted: {$ref: "#/components/schemas/GrantEvent"}
                    renewed: {$ref: "#/components/schemas/GrantEvent"}
                    released: {$ref: "#/components/schemas/RunEvent"}
                    expired: {$ref: "#/components/schemas/RunEvent"}
                    revoked: {$ref: "#/components/schemas/RevokedEvent"}
                    policy: {$ref: "#/components/schemas/PolicyEvent"}
                    group: {$ref: "#/components/schemas/GroupEvent"}
                    freeze: {$ref: "#/components/schemas/FreezeEvent"}
                    member: {$ref: "#/components/schemas/MemberEvent"}
                    missed: {$ref: "#/components/schemas/FiringEvent"}
                    failed: {$ref: "#/components/schemas/FiringEvent"}
                    triggered: {$ref: "#/components/schemas/TriggeredEvent"}
                    timetable: {$ref: "#/components/schemas/TimetableEvent"}
                    mismatch: {$ref: "#/components/schemas/MismatchEvent"}
                    host: {$ref: "#/components/schemas/HostEvent"}
                    drain: {$ref: "#/components/schemas/DrainEvent"}
                    halt: {$ref: "#/components/schemas/HaltEvent"}
                    refused: {$ref: "#/components/schemas/RefusedEvent"}
                    admin: {$ref: "#/components/schemas/AdminEvent"}
                    leader: {$ref: "#/components/schemas/LeaderEvent"}
                    reset: {$ref: "#/components/schemas/ResetEvent"}
              examples:
                granted:
                  summary: A lock is granted, and a job succeeds
                  value: |+
                    id: 2868837418-1042-0
                    event: granted
                    data: {"at":"2026-03-01T02:00:00.312Z","schedule_id":"nightly-backup","holder":"host-a","token":7,"ttl_ms":630000,"remaining_ms":630000,"acquired_at":"2026-03-01T02:00:00.312Z","expires_at":"2026-03-01T02:10:30.312Z","occurrence":"2026-03-01T02:00:00Z","attempt":1,"group":null}

                    id: 2868837418-1043-0
                    event: released
                    data: {"at":"2026-03-01T02:07:41.020Z","schedule_id":"nightly-backup","token":7,"holder":"host-a","occurrence":"2026-03-01T02:00:00Z","attempt":1,"outcome":"succeeded","late_outcome":null,"acquired_at":"2026-03-01T02:00:00.312Z","ended_at":"2026-03-01T02:07:41.020Z","duration_ms":460708,"actor":null,"reason":null,"group":null}

        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503":
          description: This node is starting or stopping, or has reached its limit of event streams.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
            Retry-After: {$ref: "#/components/headers/Retry-After"}
          content:
            application/problem+json:
              schema:
                oneOf:
                  - $ref: "#/components/schemas/NotReady"
                  - $ref: "#/components/schemas/Overloaded"
              examples:
                not_ready: {$ref: "#/components/examples/not_ready"}
                overloaded: {$ref: "#/components/examples/overloaded"}

  /cluster:
    get:
      operationId: getCluster
      tags: [cluster]
      security: [{token: [read]}, {}]
      summary: List the cluster's members
      description: >-
        This node's view of the membership, available even without a leader. A node that was wiped and has rejoined is listed
        twice until its old entry is removed.
      responses:
        "200":
          description: The members.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Cluster"}
              examples:
                joining:
                  summary: A fourth node catches up
                  value:
                    leader: n1
                    term: 3
                    commit_index: 4711
                    nodes:
                      - name: n1
                        role: voter
                        http: "n1.example.org:7420"
                        raft: "n1.example.org:7421"
                        reachable: true
                        match_index: 4711
                        version: 1.3.0
                      - name: n4
                        role: standby
                        http: "n4.example.org:7420"
                        raft: "n4.example.org:7421"
                        reachable: true
                        match_index: 2048
                        version: 1.3.0
                    change: {name: n4, state: joining}
                    token_role: read
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Overloaded"}

  /cluster/members:
    post:
      operationId: addMember
      tags: [cluster]
      security: [{token: [admin]}, {}]
      summary: Add a node
      description: >-
        Sent by `batond --join`; there is no need to call it manually. The node is added as a non-voter, receives the state, and
        becomes a voter once it has caught up. `GET /cluster` and `member` events show the progress. A node that has the name of
        an unreachable member but a different data directory replaces that member, which is removed last. A retry with the same
        name and incarnation gets the same response.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/MemberRequest"}
            examples:
              n4:
                summary: A fourth node
                value:
                  name: n4
                  incarnation: 5f0c3b8e92d14c6fa4b7d1e2c3f40516
                  http: "n4.example.org:7420"
                  raft: "n4.example.org:7421"
      responses:
        "202":
          description: The join is accepted, and the node may start.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Joining"}
              examples:
                n4:
                  summary: The fourth node
                  value:
                    id: 4
                    cluster_id: aaff0fba0d5d4a0f8b8bd53fbe5a0c11
                    members:
                      - {name: n1, http: "n1.example.org:7420", raft: "n1.example.org:7421"}
        "400": {$ref: "#/components/responses/BadBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/CannotJoin"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}
        "507": {$ref: "#/components/responses/Capacity"}

  /cluster/members/{member}:
    parameters:
      - name: member
        in: path
        required: true
        description: The member's name. May be percent-encoded.
        schema: {$ref: "#/components/schemas/NodeName"}
        example: n4
    delete:
      operationId: removeMember
      tags: [cluster]
      security: [{token: [admin]}, {}]
      summary: Remove a node
      description: >-
        The node may be running or down; it stops automatically when it learns of its removal. A leader transfers leadership
        first. For a node that is still being added, this cancels the join.
      responses:
        "202":
          description: The removal is accepted.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Leaving"}
              examples:
                n4:
                  summary: The fourth node
                  value: {id: 4, name: n4}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoMember"}
        "409": {$ref: "#/components/responses/CannotLeave"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /cluster/transfer:
    post:
      operationId: transferLeadership
      tags: [cluster]
      security: [{token: [admin]}, {}]
      summary: Transfer leadership
      description: >-
        Use it, for example, before maintenance on the leader's host. The transfer takes a few milliseconds, during which
        requests wait. If it doesn't complete within an election timeout, the old leader continues. `GET /cluster` shows the
        current leader.
      requestBody:
        description: An omitted body is equivalent to an empty object.
        required: false
        content:
          application/json:
            schema: {$ref: "#/components/schemas/TransferRequest"}
            examples:
              any:
                summary: To any eligible voter
                value: {}
      responses:
        "202":
          description: The transfer is in progress or already complete.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Transfer"}
              examples:
                any:
                  summary: To any eligible voter
                  value: {to: null}
        "400": {$ref: "#/components/responses/BadBody"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NoMember"}
        "409": {$ref: "#/components/responses/NobodyElse"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Unavailable"}
        "504": {$ref: "#/components/responses/OutcomeUnknown"}

  /v1/pre-reboot:
    post:
      operationId: fleetlockLock
      tags: [fleetlock]
      summary: Acquire a reboot lock (FleetLock)
      description: >-
        FleetLock protocol; requires `batond --fleetlock`. Returns 200 if the machine may reboot: it then holds a slot of the
        schedule `reboot.GROUP` until it reports that it is back, without a time limit. A machine that already holds a slot gets
        200 again.
      parameters:
        - $ref: "#/components/parameters/FleetlockProtocol"
      requestBody: {$ref: "#/components/requestBodies/Fleetlock"}
      responses:
        "200": {$ref: "#/components/responses/FleetlockDone"}
        "400": {$ref: "#/components/responses/FleetlockError"}
        "403": {$ref: "#/components/responses/FleetlockError"}
        "404": {$ref: "#/components/responses/FleetlockError"}
        "409": {$ref: "#/components/responses/FleetlockError"}
        "413": {$ref: "#/components/responses/FleetlockError"}
        "503": {$ref: "#/components/responses/FleetlockUnavailable"}
        "504": {$ref: "#/components/responses/FleetlockError"}
        "507": {$ref: "#/components/responses/FleetlockError"}
  /v1/steady-state:
    post:
      operationId: fleetlockUnlock
      tags: [fleetlock]
      summary: Release a reboot lock (FleetLock)
      description: Requires `batond --fleetlock`. Returns 200 once the machine holds no slot, even if it held none before.
      parameters:
        - $ref: "#/components/parameters/FleetlockProtocol"
      requestBody: {$ref: "#/components/requestBodies/Fleetlock"}
      responses:
        "200": {$ref: "#/components/responses/FleetlockDone"}
        "400": {$ref: "#/components/responses/FleetlockError"}
        "403": {$ref: "#/components/responses/FleetlockError"}
        "404": {$ref: "#/components/responses/FleetlockError"}
        "413": {$ref: "#/components/responses/FleetlockError"}
        "503": {$ref: "#/components/responses/FleetlockUnavailable"}
        "504": {$ref: "#/components/responses/FleetlockError"}

  /health:
    get:
      operationId: getHealth
      tags: [monitoring]
      summary: Check the node's health
      description: >-
        Returns 200 if the node knows a leader and has applied everything that was committed when it started, otherwise 503.
        It is also 503 once the node has had no connection to that leader for two election timeouts. `reasons` lists why it is
        unavailable, and any other problems. Query parameters are ignored, here and in the other two health checks.
      responses:
        "200": {$ref: "#/components/responses/HealthServing"}
        "400": {$ref: "#/components/responses/UnwantedBody"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "503": {$ref: "#/components/responses/HealthUnavailable"}

  /health/live:
    get:
      operationId: getLive
      tags: [monitoring]
      summary: Check liveness
      description: Returns 200 while the process is responsive. A supervisor can restart the node if no response arrives.
      responses:
        "200":
          description: The process is alive.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Live"}
              examples:
                ok:
                  summary: Alive
                  value: {status: ok}
        "400": {$ref: "#/components/responses/UnwantedBody"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "503": {$ref: "#/components/responses/Overloaded"}

  /health/ready:
    get:
      operationId: getReady
      tags: [monitoring]
      summary: Check readiness (same as /health)
      description: An alias for load balancers and orchestrators that expect a readiness endpoint at this path.
      responses:
        "200": {$ref: "#/components/responses/HealthServing"}
        "400": {$ref: "#/components/responses/UnwantedBody"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "503": {$ref: "#/components/responses/HealthUnavailable"}

  /metrics:
    get:
      operationId: getMetrics
      tags: [monitoring]
      security: [{token: [read]}, {}]
      summary: Metrics for Prometheus
      description: >-
        Prometheus text format. Metric names start with `baton_` or `process_`, and are documented by their `HELP` lines. The only
        client-defined values are the ids of schedules that have a policy or a timetable, in the label `schedule`: the first
        10,000 of each that the API token covers. `baton_schedules_left_out` and `baton_timetables_left_out` count the rest.
        Acquisitions, renewals, releases and revocations are counted on the node that responded; expirations and missed and failed
        firings on the leader at the time. Sum over all nodes for cluster totals.
      responses:
        "200":
          description: The metrics of this node.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            text/plain; version=0.0.4; charset=utf-8:
              schema:
                description: Metrics in the Prometheus text format.
                type: string
                minLength: 1
                pattern: "^# HELP "
              examples:
                overdue:
                  summary: One of the metrics
                  value: |
                    # HELP baton_schedule_overdue Whether nothing succeeded for longer than the policy expects.
                    # TYPE baton_schedule_overdue gauge
                    baton_schedule_overdue{schedule="nightly-backup"} 0
        "400": {$ref: "#/components/responses/BadQuery"}
        "401": {$ref: "#/components/responses/Unauthenticated"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "429": {$ref: "#/components/responses/TooManyFailures"}
        "503": {$ref: "#/components/responses/Overloaded"}

  /:
    get:
      operationId: getDashboard
      tags: [pages]
      summary: The dashboard
      description: A web page that shows the data of this API. It prompts for an API token if the node requires one.
      responses:
        "200":
          description: The page.
          headers: &page
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
            Content-Security-Policy: {$ref: "#/components/headers/Content-Security-Policy"}
            X-Content-Type-Options: {$ref: "#/components/headers/X-Content-Type-Options"}
            Referrer-Policy: {$ref: "#/components/headers/Referrer-Policy"}
            Cache-Control: {$ref: "#/components/headers/Cache-Control"}
          content:
            text/html; charset=utf-8:
              schema:
                description: HTML.
                type: string
                minLength: 1
                pattern: "^<!doctype html>"
        "400": {$ref: "#/components/responses/BadQuery"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "503": {$ref: "#/components/responses/Overloaded"}
  /docs:
    get:
      operationId: getDocs
      tags: [pages]
      summary: The API reference as HTML
      description: This document, rendered as a web page.
      responses:
        "200":
          description: The page.
          headers: *page
          content:
            text/html; charset=utf-8:
              schema:
                description: HTML.
                type: string
                minLength: 1
                pattern: "^<!doctype html>"
        "400": {$ref: "#/components/responses/BadQuery"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "503": {$ref: "#/components/responses/Overloaded"}
  /assets/{asset}:
    parameters:
      - name: asset
        in: path
        required: true
        description: The file name, as referenced by the pages.
        schema:
          type: string
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
        example: style.css
    get:
      operationId: getAsset
      tags: [pages]
      summary: Get a static asset
      description: Stylesheets, scripts and images. Their names may change with any version.
      responses:
        "200":
          description: The file.
          headers: *page
          content:
            text/css; charset=utf-8:
              schema:
                description: A stylesheet.
                type: string
                minLength: 1
                pattern: "\\S"
            text/javascript; charset=utf-8:
              schema:
                description: A script.
                type: string
                minLength: 1
                pattern: "\\S"
            image/svg+xml:
              schema:
                description: An image.
                type: string
                minLength: 1
                pattern: "\\S"
        "400": {$ref: "#/components/responses/BadRequest"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404":
          description: This version has no such file.
          headers:
            Baton-Node: {$ref: "#/components/headers/Baton-Node"}
            Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
          content:
            application/problem+json:
              schema: {$ref: "#/components/schemas/NotFound"}
              examples:
                no_file: {$ref: "#/components/examples/no_file"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "503": {$ref: "#/components/responses/Overloaded"}
  /openapi.yaml:
    get:
      operationId: getOpenapi
      tags: [pages]
      summary: Get this OpenAPI document
      description: The document that was built into this node's binary.
      responses:
        "200":
          description: OpenAPI 3.1 in YAML.
          headers: *page
          content:
            application/yaml:
              schema:
                description: The file.
                type: string
                minLength: 1
                pattern: "^openapi: 3\\.1\\."
        "400": {$ref: "#/components/responses/BadQuery"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "413": {$ref: "#/components/responses/BodyTooLarge"}
        "503": {$ref: "#/components/responses/Overloaded"}

# What requests are answered that no operation above is for: an unknown path, another method.
x-outside:
  "404":
    description: The path is unknown.
    headers:
      Baton-Node: {$ref: "#/components/headers/Baton-Node"}
      Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
    content:
      application/problem+json:
        schema: {$ref: "#/components/schemas/NotFound"}
        examples:
          no_path:
            summary: An unknown path
            value:
              type: urn:baton:problem:not_found
              title: Not found
              status: 404
              code: not_found
              detail: There is no endpoint at this path. See /openapi.yaml for the API.
  "405":
    description: This path doesn't support this method.
    headers:
      Baton-Node: {$ref: "#/components/headers/Baton-Node"}
      Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      Allow:
        required: true
        description: The methods that this path supports.
        schema:
          type: string
          pattern: "^(DELETE|GET, HEAD|POST|PUT)(, (DELETE|GET, HEAD|OPTIONS|POST|PUT))*$"
        example: POST, GET, HEAD, DELETE
    content:
      application/problem+json:
        schema:
          description: This path supports only other methods.
          type: object
          additionalProperties: false
          required: [type, title, status, code, detail]
          properties:
            type: {const: "urn:baton:problem:method_not_allowed"}
            title: {$ref: "#/components/schemas/ProblemTitle"}
            status: {const: 405}
            code: {const: method_not_allowed}
            detail: {$ref: "#/components/schemas/ProblemDetail"}
        examples:
          method_not_allowed:
            summary: PUT on a path that doesn't support it
            value:
              type: urn:baton:problem:method_not_allowed
              title: Method not allowed
              status: 405
              code: method_not_allowed
              detail: 'Use one of the methods that this path allows: POST, GET, HEAD, DELETE.'
      application/json: # from the paths of the FleetLock protocol
        schema: {$ref: "#/components/schemas/FleetlockError"}
  "413": {$ref: "#/components/responses/BodyTooLarge"}
  "503": {$ref: "#/components/responses/Overloaded"}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: >-
        An API token: a secret whose SHA-256 is listed in the node's `--tokens` file. Each operation lists the role that it needs.
  parameters:
    FleetlockProtocol:
      name: fleet-lock-protocol
      in: header
      required: true
      description: Confirms that this is an intentional FleetLock request.
      schema: {type: string, const: "true"}
      example: "true"
    ScheduleId:
      name: schedule_id
      in: path
      required: true
      description: >-
        The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.
      schema: {$ref: "#/components/schemas/ScheduleId"}
      example: nightly-backup
    NotifierId:
      name: schedule_id
      in: path
      required: true
      description: The schedule id of the notifier's lock. May be percent-encoded.
      schema: {$ref: "#/components/schemas/ScheduleId"}
      example: baton.notify
    GroupName:
      name: name
      in: path
      required: true
      description: The group name. May be percent-encoded.
      schema: {$ref: "#/components/schemas/GroupName"}
      example: db
    FreezeScope:
      name: scope
      in: path
      required: true
      description: The scope of the freeze. May be percent-encoded.
      schema: {$ref: "#/components/schemas/FreezeScope"}
      example: nightly-*
    Host:
      name: host
      in: path
      required: true
      description: The holder name, percent-encoded.
      schema: {$ref: "#/components/schemas/Holder"}
      example: host-a
    Prefix:
      name: prefix
      in: query
      description: Only items whose names start with this prefix (bytewise); empty for all.
      schema:
        type: string
        maxLength: 256
        pattern: "^[A-Za-z0-9._:@~-]*$"
      example: nightly-
    Limit:
      name: limit
      in: query
      description: The maximum number of items in the response.
      schema:
        type: integer
        minimum: 1
        maximum: 1000
        default: 1000
      example: 100
    Consistency:
      name: consistency
      in: query
      description: >-
        `stale` responds immediately from this node's local state, which may be out of date, even when there is no leader. If
        omitted, the read is linearizable.
      schema:
        type: string
        const: stale
      example: stale
  requestBodies:
    Fleetlock:
      required: true
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FleetlockRequest"}
          examples:
            machine:
              summary: A machine in the group "default"
              value: {client_params: {group: default, id: c988d2509fdf4cdcbed39037c56406fb}}
  headers:
    Baton-Node:
      required: true
      description: The name of the node that sent this response.
      schema: {$ref: "#/components/schemas/NodeName"}
      example: n1
    Baton-Leader:
      description: >-
        The leader's client address as `HOST:PORT`, not its name; absent while no leader is known. It is only a hint: every node
        accepts every request.
      schema:
        type: string
        pattern: "^[!-~]+:[0-9]+$"
        maxLength: 272
      example: 10.0.0.1:7420
    Idempotency-Key:
      required: true
      description: The client's key, or the one that the node generated.
      schema: {$ref: "#/components/schemas/IdempotencyKey"}
      example: 7ae6a3604332c9b5ee5c3c45d6e588e0
    Content-Security-Policy:
      required: true
      description: Restricts a page to scripts from this node and to requests to this node.
      schema:
        type: string
        pattern: "^default-src 'none'; "
        maxLength: 512
      example: default-src 'none'; script-src 'self'
    X-Accel-Buffering:
      description: Disables response buffering in nginx. nginx removes the header.
      schema: {type: string, const: "no"}
      example: "no"
    X-Content-Type-Options:
      required: true
      description: Disables MIME sniffing, so browsers use the `Content-Type` as sent.
      schema: {type: string, const: nosniff}
      example: nosniff
    Referrer-Policy:
      required: true
      description: Links to other sites send no referrer.
      schema: {type: string, const: no-referrer}
      example: no-referrer
    Cache-Control:
      required: true
      description: Cached files must be revalidated, because they differ between versions.
      schema: {type: string, const: no-cache}
      example: no-cache
    Retry-After:
      required: true
      description: The number of seconds to wait before retrying.
      schema: {$ref: "#/components/schemas/Seconds"}
      example: 1
    Retry-After-Later:
      description: >-
        Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.
      x-only-with-code: [frozen, cooling_down]
      schema: {$ref: "#/components/schemas/Seconds"}
      example: 30

  responses:
    FleetlockDone:
      description: The slot was granted or released.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/json:
          schema:
            description: An empty object.
            type: object
            additionalProperties: false
            properties: {}
          examples:
            done:
              summary: The machine may reboot, or is back
              value: {}
    FleetlockError:
      description: >-
        The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`; the machine
        retries later.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
        Retry-After: {$ref: "#/components/headers/Retry-After-Later"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FleetlockError"}
          examples:
            lock_held:
              summary: Another machine of the group is rebooting
              value:
                kind: lock_held
                value: schedule reboot.default skipped — lock held by peer c988d2509fdf4cdcbed39037c56406fb
    FleetlockUnavailable:
      description: This node is temporarily unavailable. Nothing was changed.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
        Retry-After: {$ref: "#/components/headers/Retry-After"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/FleetlockError"}
          examples:
            no_leader:
              summary: There is no quorum
              value:
                kind: no_leader
                value: No leader is known, so nothing was changed. Send the request again, here or to another node. If this lasts,
                  check that a majority of the nodes is running and connected.
    HealthServing:
      description: The node is serving; `status` is `ok` or `degraded`.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/HealthServing"}
          examples:
            degraded:
              summary: One member is unreachable
              value:
                status: degraded
                node: n1
                role: leader
                leader: n1
                term: 3
                commit_index: 1042
                applied_index: 1042
                members: [n1, n2, n3]
                version: 1.3.0
                uptime_ms: 86400000
                reasons: ["member_unreachable: n3 can't be reached from this node: check that it is running."]
                details:
                  - code: member_unreachable
                    text: "n3 can't be reached from this node: check that it is running."
                    name: n3
                    note: false
    HealthUnavailable:
      description: >-
        The node can't serve (`application/json`), or is too overloaded to report its health (`application/problem+json`).
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
        Retry-After: {$ref: "#/components/headers/Retry-After"}
      content:
        application/json:
          schema: {$ref: "#/components/schemas/HealthUnavailable"}
          examples:
            no_leader:
              summary: There is no quorum
              value:
                status: unavailable
                node: n1
                role: candidate
                leader: null
                term: 4
                commit_index: 1042
                applied_index: 1042
                members: [n1, n2, n3]
                version: 1.3.0
                uptime_ms: 86400000
                reasons: ["no_leader: No leader is known. Start the other nodes, or look why they can't be reached."]
                details:
                  - code: no_leader
                    text: No leader is known. Start the other nodes, or look why they can't be reached.
                    name: null
                    note: false
        application/problem+json:
          schema: {$ref: "#/components/schemas/Overloaded"}
          examples:
            overloaded: {$ref: "#/components/examples/overloaded"}
    BadRequestWithBody:
      description: &bad_request_with_body_description The request is invalid; `field` identifies the invalid part. Nothing was changed.
      headers: &bad_request_with_body_headers
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json: &bad_request_with_body_problem
          schema:
            oneOf:
              - $ref: "#/components/schemas/MalformedJson"
              - $ref: "#/components/schemas/InvalidField"
              - $ref: "#/components/schemas/UnknownField"
              - $ref: "#/components/schemas/InvalidName"
          examples:
            malformed_json: {$ref: "#/components/examples/malformed_json"}
            invalid_field: {$ref: "#/components/examples/invalid_field"}
            unknown_field: {$ref: "#/components/examples/unknown_field"}
            invalid_name: {$ref: "#/components/examples/invalid_name"}
    BadBody:
      description: The request is invalid; `field` identifies the invalid part, such as `locks[3].token`. Nothing was changed.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: "#/components/schemas/MalformedJson"
              - $ref: "#/components/schemas/InvalidField"
              - $ref: "#/components/schemas/UnknownField"
          examples:
            malformed_json: {$ref: "#/components/examples/malformed_json"}
            invalid_field: {$ref: "#/components/examples/invalid_field"}
            unknown_field: {$ref: "#/components/examples/unknown_field"}
    BadRequest:
      description: The request is invalid; `field` identifies the invalid part. Nothing was changed.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: "#/components/schemas/InvalidField"
              - $ref: "#/components/schemas/UnknownField"
              - $ref: "#/components/schemas/InvalidName"
          examples:
            unwanted_body: {$ref: "#/components/examples/unwanted_body"}
            unknown_parameter: {$ref: "#/components/examples/unknown_parameter"}
            invalid_name: {$ref: "#/components/examples/invalid_name"}
    BadQuery:
      description: The request is invalid; `field` identifies the invalid part. This operation accepts no body.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: "#/components/schemas/InvalidField"
              - $ref: "#/components/schemas/UnknownField"
          examples:
            unwanted_body: {$ref: "#/components/examples/unwanted_body"}
            unknown_parameter: {$ref: "#/components/examples/unknown_parameter"}
    UnwantedBody:
      description: The request has a body, which this operation doesn't accept.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/InvalidField"}
          examples:
            unwanted_body: {$ref: "#/components/examples/unwanted_body"}
    Unauthenticated:
      description: &unauthenticated_description The node requires an API token, and it is missing or unknown.
      headers: &unauthenticated_headers
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
        WWW-Authenticate:
          required: true
          description: The authentication scheme to use.
          schema:
            type: string
            const: Bearer
          example: Bearer
      content:
        application/problem+json: &unauthenticated_problem
          schema: {$ref: "#/components/schemas/Unauthenticated"}
          examples:
            unauthenticated: {$ref: "#/components/examples/unauthenticated"}
    TooManyFailures:
      description: &too_many_failures_description >-
        This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still
        accepted.
      headers: &too_many_failures_headers
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
        Retry-After: {$ref: "#/components/headers/Retry-After"}
      content:
        application/problem+json: &too_many_failures_problem
          schema: {$ref: "#/components/schemas/TooManyFailures"}
          examples:
            too_many_failures: {$ref: "#/components/examples/too_many_failures"}
    Forbidden:
      description: &forbidden_description >-
        The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a
        browser that reached this node by a host name that isn't allowed.
      headers: &forbidden_headers
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json: &forbidden_problem
          schema: {$ref: "#/components/schemas/Forbidden"}
          examples:
            forbidden: {$ref: "#/components/examples/forbidden"}
    NoPolicy:
      description: The schedule has no policy.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/NotFound"}
          examples:
            no_policy: {$ref: "#/components/examples/no_policy"}
    NoTimetableFound:
      description: The schedule has no timetable.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/NotFound"}
          examples:
            no_timetable_found: {$ref: "#/components/examples/no_timetable_found"}
    NoGroup:
      description: There is no such group.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/NotFound"}
          examples:
            no_group: {$ref: "#/components/examples/no_group"}
    NoFreeze:
      description: There is no freeze with exactly this scope, or it has expired.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/NotFound"}
          examples:
            no_freeze: {$ref: "#/components/examples/no_freeze"}
    NoStatus:
      description: There is no such job.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/NotFound"}
          examples:
            not_found:
              summary: An unknown job
              value:
                type: "urn:baton:problem:not_found"
                title: Not found
                status: 404
                code: not_found
                detail: There is no job with this id. GET /status lists the jobs.
    NoAck:
      description: There is no such job, or it has no problem or no acknowledgement.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/NotFound"}
          examples:
            not_found:
              summary: The job is fine
              value:
                type: "urn:baton:problem:not_found"
                title: Not found
                status: 404
                code: not_found
                detail: The job has no problem to acknowledge.
    NoHost:
      description: There is no such host or drain.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/NotFound"}
          examples:
            no_host: {$ref: "#/components/examples/no_host"}
    NoNotifier:
      description: There is no such notifier.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/NotFound"}
          examples:
            no_notifier: {$ref: "#/components/examples/no_notifier"}
    UnknownRevision:
      description: The cluster does not have this revision of the agent. Send the full form.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/UnknownRevision"}
          examples:
            unknown_revision: {$ref: "#/components/examples/unknown_revision"}
    HostIsUp:
      description: All agents of the host are up. Nothing was changed.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/HostIsUp"}
          examples:
            host_is_up: {$ref: "#/components/examples/host_is_up"}
    NotifierConflict:
      description: The schedule is a job, or the fencing token belongs to no active grant. Nothing was changed.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: "#/components/schemas/NameInUse"
              - $ref: "#/components/schemas/LockLost"
          examples:
            notifier_name_in_use: {$ref: "#/components/examples/notifier_name_in_use"}
            lock_lost: {$ref: "#/components/examples/lock_lost"}
    GroupInUse:
      description: A policy references the group, or a grant occupies one of its slots. Nothing was changed.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/GroupInUse"}
          examples:
            group_in_use: {$ref: "#/components/examples/group_in_use"}
    NoMember:
      description: There is no member with this name.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/NotFound"}
          examples:
            no_member: {$ref: "#/components/examples/no_member"}
    CannotJoin:
      description: Another change is in progress, or the name is in use. Nothing was changed.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: "#/components/schemas/ChangeInProgress"
              - $ref: "#/components/schemas/NameInUse"
          examples:
            change_in_progress: {$ref: "#/components/examples/change_in_progress"}
            name_in_use: {$ref: "#/components/examples/name_in_use"}
    CannotLeave:
      description: Another change is in progress, or too few voters would be left. Nothing was changed.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: "#/components/schemas/ChangeInProgress"
              - $ref: "#/components/schemas/LastVoter"
              - $ref: "#/components/schemas/WouldLoseQuorum"
          examples:
            change_in_progress: {$ref: "#/components/examples/change_in_progress"}
            last_voter: {$ref: "#/components/examples/last_voter"}
            would_lose_quorum: {$ref: "#/components/examples/would_lose_quorum"}
    NobodyElse:
      description: >-
        The requested voter, or every other voter if none was named, is unreachable or short of disk space. Nothing was changed.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: "#/components/schemas/LastVoter"
              - $ref: "#/components/schemas/WouldLoseQuorum"
          examples:
            last_voter: {$ref: "#/components/examples/no_other_voter"}
            would_lose_quorum: {$ref: "#/components/examples/no_successor"}
    LockLost:
      description: No active grant has this fencing token. Stop the job, or acquire the lock again before it continues.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/LockLost"}
          examples:
            lock_lost: {$ref: "#/components/examples/lock_lost"}
    BodyTooLarge:
      description: >-
        The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/BodyTooLarge"}
          examples:
            body_too_large: {$ref: "#/components/examples/body_too_large"}
    TtlRefused:
      description: The TTL is too short or too long. Nothing was changed.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json:
          schema:
            oneOf:
              - $ref: "#/components/schemas/TtlTooShort"
              - $ref: "#/components/schemas/TtlTooLong"
          examples:
            ttl_too_short: {$ref: "#/components/examples/ttl_too_short"}
            ttl_too_long: {$ref: "#/components/examples/ttl_too_long"}
        text/plain; charset=utf-8:
          schema: {$ref: "#/components/schemas/ErrorLine"}
    Unavailable:
      description: &unavailable_description This node is temporarily unavailable. Nothing was changed; retry on this or another node.
      headers: &unavailable_headers
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
        Retry-After: {$ref: "#/components/headers/Retry-After"}
      content:
        application/problem+json: &unavailable_problem
          schema:
            oneOf:
              - $ref: "#/components/schemas/NoLeader"
              - $ref: "#/components/schemas/NotReady"
              - $ref: "#/components/schemas/Overloaded"
          examples:
            no_leader: {$ref: "#/components/examples/no_leader"}
            not_ready: {$ref: "#/components/examples/not_ready"}
            overloaded: {$ref: "#/components/examples/overloaded"}
    Overloaded:
      description: This node is overloaded.
      headers:
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
        Retry-After: {$ref: "#/components/headers/Retry-After"}
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Overloaded"}
          examples:
            overloaded: {$ref: "#/components/examples/overloaded"}
    OutcomeUnknown:
      description: &outcome_unknown_description >-
        The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation
        without a fencing token: check the runs first.
      headers: &outcome_unknown_headers
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json: &outcome_unknown_problem
          schema: {$ref: "#/components/schemas/OutcomeUnknown"}
          examples:
            outcome_unknown: {$ref: "#/components/examples/outcome_unknown"}
    Capacity:
      description: &capacity_description >-
        A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000
        freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or
        `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached,
        or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem
        `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits.
        Releasing, renewing, revoking and deleting always work.
      headers: &capacity_headers
        Baton-Node: {$ref: "#/components/headers/Baton-Node"}
        Baton-Leader: {$ref: "#/components/headers/Baton-Leader"}
      content:
        application/problem+json: &capacity_problem
          schema: {$ref: "#/components/schemas/Capacity"}
          examples:
            capacity: {$ref: "#/components/examples/capacity"}
    # The errors of acquire and renew: the same, but a form gets them as a line of text.
    BadRequestOrText:
      description: *bad_request_with_body_description
      headers: *bad_request_with_body_headers
      content:
        application/problem+json: *bad_request_with_body_problem
        text/plain; charset=utf-8:
          schema: {$ref: "#/components/schemas/ErrorLine"}
    UnauthenticatedOrText:
      description: *unauthenticated_description
      headers: *unauthenticated_headers
      content:
        application/problem+json: *unauthenticated_problem
        text/plain; charset=utf-8:
          schema: {$ref: "#/components/schemas/ErrorLine"}
    ForbiddenOrText:
      description: *forbidden_description
      headers: *forbidden_headers
      content:
        application/problem+json: *forbidden_problem
        text/plain; charset=utf-8:
          schema: {$ref: "#/components/schemas/ErrorLine"}
    TooManyFailuresOrText:
      description: *too_many_failures_description
      headers: *too_many_failures_headers
      content:
        application/problem+json: *too_many_failures_problem
        text/plain; charset=utf-8:
          schema: {$ref: "#/components/schemas/ErrorLine"}
    UnavailableOrText:
      description: *unavailable_description
      headers: *unavailable_headers
      content:
        application/problem+json: *unavailable_problem
        text/plain; charset=utf-8:
          schema: {$ref: "#/components/schemas/ErrorLine"}
    OutcomeUnknownOrText:
      description: *outcome_unknown_description
      headers: *outcome_unknown_headers
      content:
        application/problem+json: *outcome_unknown_problem
        text/plain; charset=utf-8:
          schema: {$ref: "#/components/schemas/ErrorLine"}
    CapacityOrText:
      description: *capacity_description
      headers: *capacity_headers
      content:
        application/problem+json: *capacity_problem
        text/plain; charset=utf-8:
          schema: {$ref: "#/components/schemas/ErrorLine"}

  # One for each code, in the server's own words.
  examples:
    malformed_json:
      summary: The body is truncated
      value:
        type: urn:baton:problem:malformed_json
        title: The body is not valid JSON
        status: 400
        code: malformed_json
        detail: 'Send a JSON object: at line 1, column 1, the body is not valid JSON (string or ''}'' expected near end
          of file).'
        field: body
    invalid_field:
      summary: A value is out of range
      value:
        type: urn:baton:problem:invalid_field
        title: A field has an invalid value
        status: 400
        code: invalid_field
        detail: The field ttl_ms must be an integer from 1 to 9007199254740991.
        field: ttl_ms
    no_host:
      summary: An unknown host
      value:
        type: urn:baton:problem:not_found
        title: Not found
        status: 404
        code: not_found
        detail: >-
          There is no host host-a. GET /hosts lists the hosts.
    no_notifier:
      summary: An unknown notifier
      value:
        type: urn:baton:problem:not_found
        title: Not found
        status: 404
        code: not_found
        detail: >-
          There is no notifier baton.notify. Register it with PUT /notifiers/baton.notify.
    unknown_revision:
      summary: The host was forgotten
      value:
        type: urn:baton:problem:unknown_revision
        title: The revision is unknown
        status: 409
        code: unknown_revision
        detail: >-
          The service does not have this revision of the agent. Send the heartbeat again, with jobs instead of revision.
    firing_open:
      summary: The firing can still run
      value:
        type: urn:baton:problem:firing_open
        title: The firing is still open
        status: 409
        code: firing_open
        detail: This firing, or a rerun of it, is still open or running, so nothing was changed.
    none_remaining:
      summary: The round is complete
      value:
        type: urn:baton:problem:none_remaining
        title: No host remains
        status: 409
        code: none_remaining
        detail: Every host has succeeded since the newest round began, or is still going to run in it. Nothing was changed.
    reboot_refused:
      summary: Another member of the job is rebooting
      value:
        type: urn:baton:problem:group_full
        title: The group is full
        status: 409
        code: group_full
        detail: "The reboot was not granted: a host is rebooting. Try again when it has been verified."
        group: patch
        held: 1
        holders: []
        blocked_by: reboot
    host_is_up:
      summary: The agent still runs
      value:
        type: urn:baton:problem:host_is_up
        title: The host is up
        status: 409
        code: host_is_up
        detail: >-
          All agents of this host are up, so it would be listed again at once. Stop them first.
    notifier_name_in_use:
      summary: The name is that of a job
      value:
        type: urn:baton:problem:name_in_use
        title: The name is in use
        status: 409
        code: name_in_use
        detail: >-
          This schedule is a job: it has a timetable or has run. Give the notifier another name.
    unwanted_body:
      summary: An unexpected body
      value:
        type: urn:baton:problem:invalid_field
        title: A field has an invalid value
        status: 400
        code: invalid_field
        detail: 'Send this request without a body: its parameters go in the path and query.'
        field: body
    unknown_field:
      summary: A typo in the body
      value:
        type: urn:baton:problem:unknown_field
        title: A field is unknown
        status: 400
        code: unknown_field
        detail: The field is unknown. Did you mean ttl_ms, in milliseconds?
        field: tttl_ms
    unknown_parameter:
      summary: A typo in the query
      value:
        type: urn:baton:problem:unknown_field
        title: A field is unknown
        status: 400
        code: unknown_field
        detail: 'The query parameter is unknown. Remove it: this request accepts consistency.'
        field: stale
    invalid_name:
      summary: A name that begins with a dash
      value:
        type: urn:baton:problem:invalid_name
        title: A name is invalid
        status: 400
        code: invalid_name
        detail: 'A job id is 1 to 256 bytes of A-Z a-z 0-9 . _ : @ ~ -, and begins with a letter or a digit.'
        field: schedule_id
    unauthenticated:
      summary: No API token was sent
      value:
        type: urn:baton:problem:unauthenticated
        title: An API token is required
        status: 401
        code: unauthenticated
        detail: 'Send a token: Authorization: Bearer SECRET.'
    forbidden:
      summary: The API token's role is insufficient
      value:
        type: urn:baton:problem:forbidden
        title: Permission denied
        status: 403
        code: forbidden
        detail: The token's role doesn't allow this. Use a token with a more privileged role.
    no_policy:
      summary: The schedule has no policy
      value:
        type: urn:baton:problem:not_found
        title: Not found
        status: 404
        code: not_found
        detail: Schedule nightly-backup has no policy, so the defaults apply. Set one with PUT /schedules/nightly-backup.
    no_group:
      summary: There is no such group
      value:
        type: urn:baton:problem:not_found
        title: Not found
        status: 404
        code: not_found
        detail: There is no group db. Create it with PUT /groups/db, or list the groups with GET /groups.
    no_freeze:
      summary: There is no such freeze
      value:
        type: urn:baton:problem:not_found
        title: Not found
        status: 404
        code: not_found
        detail: There is no pause with exactly the scope nightly-*, or it has expired. GET /freezes lists the active ones.
    no_member:
      summary: There is no such member
      value:
        type: urn:baton:problem:not_found
        title: Not found
        status: 404
        code: not_found
        detail: There is no member with this name. GET /cluster lists the members.
    no_file:
      summary: An asset of a different version
      value:
        type: urn:baton:problem:not_found
        title: Not found
        status: 404
        code: not_found
        detail: This version has no such file. Load the page again.
    idempotency_conflict:
      summary: The key was used for a different request
      value:
        type: urn:baton:problem:idempotency_conflict
        title: The Idempotency-Key was used for a different request
        status: 409
        code: idempotency_conflict
        detail: The Idempotency-Key was used with another holder, TTL, estimate, occurrence, metadata or release. Use a new key
          for a new request, and send a repeat unchanged.
    grant_ended:
      summary: The grant of this key expired
      value:
        type: urn:baton:problem:grant_ended
        title: The grant for this Idempotency-Key has ended
        status: 409
        code: grant_ended
        detail: The grant for this Idempotency-Key has ended. Use a new key to acquire the lock again.
        run:
          token: 7
          holder: host-a
          occurrence: '2026-03-01T02:00:00Z'
          attempt: 1
          outcome: expired
          late_outcome: null
          acquired_at: '2026-03-01T02:00:00.312Z'
          ended_at: '2026-03-01T02:10:30.312Z'
          duration_ms: 630000
          actor: null
          reason: null
    occurrence_done:
      summary: Another peer has already run it successfully
      value:
        type: urn:baton:problem:occurrence_done
        title: This occurrence has run
        status: 409
        code: occurrence_done
        detail: This occurrence has already succeeded. No action is needed.
        run:
          token: 7
          holder: host-a
          occurrence: '2026-03-01T02:00:00Z'
          attempt: 1
          outcome: succeeded
          late_outcome: null
          acquired_at: '2026-03-01T02:00:00.312Z'
          ended_at: '2026-03-01T02:07:41.020Z'
          duration_ms: 460708
          actor: null
          reason: null
    attempts_exhausted:
      summary: The third of three attempts failed
      value:
        type: urn:baton:problem:attempts_exhausted
        title: This occurrence has no attempts left
        status: 409
        code: attempts_exhausted
        detail: This occurrence has no attempts left. Check the run to see why it didn't succeed; to allow another attempt, raise
          the schedule's max_attempts.
        run:
          token: 7
          holder: host-a
          occurrence: '2026-03-01T02:00:00Z'
          attempt: 3
          outcome: failed
          late_outcome: null
          acquired_at: '2026-03-01T02:00:00.312Z'
          ended_at: '2026-03-01T02:07:41.020Z'
          duration_ms: 460708
          actor: null
          reason: null
    frozen:
      summary: A freeze is active
      value:
        type: urn:baton:problem:frozen
        title: A freeze is active
        status: 409
        code: frozen
        detail: 'A pause is active, and no lock in its scope is granted. Try again after remaining_ms, or lift it:
          DELETE /freezes/nightly-*.'
        scope: nightly-*
        reason: the database is being moved
        actor: alice
        remaining_ms: 1800000
        created_at: "2026-03-01T01:30:00.312Z"
    lock_held:
      summary: Another peer holds the lock
      value:
        type: urn:baton:problem:lock_held
        title: The lock is held
        status: 409
        code: lock_held
        detail: schedule nightly-backup skipped — lock held by peer host-a
        holder: host-a
        remaining_ms: 612000
        acquired_at: '2026-03-01T02:00:00.312Z'
        holders: &holders
          - schedule_id: nightly-backup
            holder: host-a
            token: 7
            ttl_ms: 630000
            remaining_ms: 612000
            acquired_at: '2026-03-01T02:00:00.312Z'
            expires_at: '2026-03-01T02:10:30.312Z'
            occurrence: '2026-03-01T02:00:00Z'
            attempt: 1
    no_timetable_found:
      summary: The schedule has no timetable
      value:
        type: urn:baton:problem:not_found
        title: Not found
        status: 404
        code: not_found
        detail: >-
          Schedule nightly-backup has no timetable. Set one with PUT /schedules/nightly-backup/timetable.
    no_schedule:
      summary: The schedule is unknown
      value:
        type: urn:baton:problem:not_found
        title: Not found
        status: 404
        code: not_found
        detail: >-
          Nothing is stored about schedule nightly-backup, so there is nothing to delete. Check the id.
    no_timetable:
      summary: No timetable is declared
      value:
        type: urn:baton:problem:no_timetable
        title: The schedule has no timetable
        status: 422
        code: no_timetable
        detail: >-
          The schedule has no timetable, so it has no firings. Set one with PUT /schedules/ID/timetable, or start the agent that
          runs the job.
    timetable_outdated:
      summary: The host has another time than the enforced one
      value:
        type: urn:baton:problem:timetable_outdated
        title: The job runs at another time
        status: 422
        code: timetable_outdated
        detail: >-
          The enforced timetable is '0 3 * * *' in UTC, but this host has '0 5 * * *' in UTC. Correct the job wherever its time is
          wrong. Under an enforced timetable, a move or rollback that is not declared can lose a run. If this host is right,
          declare its time: baton schedule set nightly --enforced --cron '0 5 * * *' --timezone UTC
    outside_window:
      summary: The firing's window has closed
      value:
        type: urn:baton:problem:outside_window
        title: No firing is due
        status: 409
        code: outside_window
        detail: >-
          The window of the last firing is over, or the timetable changed after it. Try again at next_at, or have an admin
          trigger a firing.
        next_at: '2026-03-02T02:00:00.000Z'
    schedule_held:
      summary: The job is running
      value:
        type: urn:baton:problem:lock_held
        title: The lock is held
        status: 409
        code: lock_held
        detail: >-
          The lock is held, so the job was not purged. Wait for its release. If its holder is certainly dead, free it with
          baton revoke JOB --force --reason TEXT.
        holder: host-a
        remaining_ms: 612000
        acquired_at: '2026-03-01T02:00:00.312Z'
        holders: *holders
    cooling_down:
      summary: The job ran too recently
      value:
        type: urn:baton:problem:cooling_down
        title: The schedule is cooling down
        status: 409
        code: cooling_down
        detail: The minimum interval between grants has not elapsed. Try again after remaining_ms.
        remaining_ms: 540000
    group_full:
      summary: Other schedules occupy the group's slots
      value:
        type: urn:baton:problem:group_full
        title: The group is full
        status: 409
        code: group_full
        detail: The group of this job has no free slot. Try again when one of holders releases its lock, or send wait_ms.
        group: db
        held: 1
        holders:
          - schedule_id: nightly-vacuum
            holder: host-b
            token: 6
            ttl_ms: 630000
            remaining_ms: 511000
            acquired_at: '2026-03-01T01:58:00.100Z'
            expires_at: '2026-03-01T02:08:30.100Z'
            occurrence: null
            attempt: null
    group_in_use:
      summary: A policy references the group
      value:
        type: urn:baton:problem:group_in_use
        title: The group is in use
        status: 409
        code: group_in_use
        detail: 'Group db is in use: remove it from the policies that name it (1), then delete it.'
        group: db
        held: 0
        schedules: 1
    change_in_progress:
      summary: A node is being added
      value:
        type: urn:baton:problem:change_in_progress
        title: Another membership change is in progress
        status: 409
        code: change_in_progress
        detail: 'Another membership change is in progress: GET /cluster shows it. Wait until it finishes, or cancel a stalled join
          with DELETE /cluster/members/NAME.'
        member: n4
    name_in_use:
      summary: The name is in use
      value:
        type: urn:baton:problem:name_in_use
        title: The name is in use
        status: 409
        code: name_in_use
        detail: A reachable member with a different data directory has this name. Give the new node another name, or stop the old
          one first.
    last_voter:
      summary: The only node
      value:
        type: urn:baton:problem:last_voter
        title: This is the last voter
        status: 409
        code: last_voter
        detail: The only voter cannot be removed. Add another node first.
    would_lose_quorum:
      summary: One of three nodes is unreachable
      value:
        type: urn:baton:problem:would_lose_quorum
        title: Too few voters would be left
        status: 409
        code: would_lose_quorum
        detail: 'Too few reachable voters would be left, or fewer than three where there were three: add a node, or bring the
          unreachable ones back, and try again.'
    no_other_voter:
      summary: The cluster has one node
      value:
        type: urn:baton:problem:last_voter
        title: This is the last voter
        status: 409
        code: last_voter
        detail: Leadership can only be transferred to another voter that is reachable and has disk space. `baton cluster` shows the nodes.
    no_successor:
      summary: The requested voter is unreachable
      value:
        type: urn:baton:problem:would_lose_quorum
        title: Too few voters would be left
        status: 409
        code: would_lose_quorum
        detail: Leadership can only be transferred to another voter that is reachable and has disk space. `baton cluster` shows the nodes.
    lock_lost:
      summary: The lock has expired, and another peer holds it
      value:
        type: urn:baton:problem:lock_lost
        title: The lock is no longer held with this token
        status: 409
        code: lock_lost
        detail: The lock is no longer held with this token. Stop the job, or acquire the lock again before it continues.
        run:
          token: 7
          holder: host-a
          occurrence: '2026-03-01T02:00:00Z'
          attempt: 1
          outcome: expired
          late_outcome: null
          acquired_at: '2026-03-01T02:00:00.312Z'
          ended_at: '2026-03-01T02:10:30.312Z'
          duration_ms: 630000
          actor: null
          reason: null
        holder: host-b
    body_too_large:
      summary: More than 64 KiB
      value:
        type: urn:baton:problem:body_too_large
        title: The body is too large
        status: 413
        code: body_too_large
        detail: 'The body exceeds the limit of 65536 bytes: send a smaller request.'
    ttl_too_short:
      summary: The job may outlast the TTL
      value:
        type: urn:baton:problem:ttl_too_short
        title: The TTL is too short for the job
        status: 422
        code: ttl_too_short
        detail: The TTL must cover the estimated duration and the safety margin. Send ttl_ms of at least minimum_ms.
        minimum_ms: 630000
        estimated_duration_ms: 600000
        safety_margin_ms: 30000
    ttl_too_long:
      summary: More than 7 days
      value:
        type: urn:baton:problem:ttl_too_long
        title: The TTL is too long
        status: 422
        code: ttl_too_long
        detail: The TTL is longer than allowed. Send ttl_ms of at most maximum_ms.
        maximum_ms: 604800000
    unknown_group:
      summary: The group doesn't exist
      value:
        type: urn:baton:problem:unknown_group
        title: The group doesn't exist
        status: 422
        code: unknown_group
        detail: There is no group db. Create it first with PUT /groups/db, or omit group.
        group: db
    too_many_failures:
      summary: A script with an old API token
      value:
        type: urn:baton:problem:too_many_failures
        title: Too many unknown API tokens from this address
        status: 429
        code: too_many_failures
        detail: Too many unknown tokens came from this address. Send a valid one, or wait.
    no_leader:
      summary: There is no quorum
      value:
        type: urn:baton:problem:no_leader
        title: The cluster has no leader
        status: 503
        code: no_leader
        detail: No leader is known, so nothing was changed. Send the request again, here or to another node. If this lasts,
          check that a majority of the nodes is running and connected.
    not_ready:
      summary: The node is starting
      value:
        type: urn:baton:problem:not_ready
        title: This node is not ready
        status: 503
        code: not_ready
        detail: This node can't serve yet, so nothing was changed. Send the request to another node, or see GET /health for the
          reason.
    overloaded:
      summary: The node is overloaded
      value:
        type: urn:baton:problem:overloaded
        title: This node is overloaded
        status: 503
        code: overloaded
        detail: A disk in the cluster is slow or hung, or too many requests are pending. Nothing was changed. Send the request again later.
    outcome_unknown:
      summary: The leader failed during the request
      value:
        type: urn:baton:problem:outcome_unknown
        title: The outcome of the request is unknown
        status: 504
        code: outcome_unknown
        detail: The request may or may not take effect. Sending it again is safe.
    outcome_unknown_with_key:
      summary: The leader failed during the request
      value:
        type: urn:baton:problem:outcome_unknown
        title: The outcome of the request is unknown
        status: 504
        code: outcome_unknown
        detail: The request may or may not take effect. Send it again with the same Idempotency-Key.
        idempotency_key: 7ae6a3604332c9b5ee5c3c45d6e588e0
    capacity:
      summary: A limit is reached
      value:
        type: urn:baton:problem:capacity
        title: A cluster limit is reached
        status: 507
        code: capacity
        detail: 'A documented limit is reached, or the leader''s disk reserve is exhausted: nothing was changed. Release or delete
          what isn''t needed, or free disk space.'

  schemas:
    # ---- values ----
    ScheduleId:
      description: >-
        The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.
      type: string
      minLength: 1
      maxLength: 256
      pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
      examples: [nightly-backup]
    GroupName:
      description: The name of a group, with the same syntax as a schedule id.
      type: string
      minLength: 1
      maxLength: 256
      pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
      examples: [db]
    FreezeScope:
      description: >-
        The schedules that a freeze covers: `*` for all, a schedule id, or an id prefix followed by `*`. At most 256 bytes.
      type: string
      minLength: 1
      maxLength: 256
      pattern: "^(\\*|[A-Za-z0-9][A-Za-z0-9._:@~-]*\\*?)$"
      examples: [nightly-*]
    NodeName:
      description: The name of a node, with the same syntax as a schedule id.
      type: string
      minLength: 1
      maxLength: 256
      pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
      examples: [n1]
    MemberId:
      description: The numeric id of a member, which is never reused.
      type: integer
      format: int64
      minimum: 1
    ClusterId:
      description: The id of the cluster, in hexadecimal.
      type: string
      pattern: "^[0-9a-f]{32}$"
    Address:
      description: >-
        `HOST:PORT`, with an IPv6 address in brackets.
      type: string
      minLength: 3
      maxLength: 264
      pattern: "^[!-~]+:[1-9][0-9]*$"
      examples: ["n4.example.org:7420"]
    LockPlace:
      description: >-
        A cursor in the list of locks: `ID` or `ID!TOKEN`, with a fencing token below 2^53.
      type: string
      minLength: 1
      maxLength: 273
      pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]{0,255}(!([1-9][0-9]{0,14}|[1-8][0-9]{15}|900[0-6][0-9]{12}))?$"
      examples: [nightly-backup, "nightly-backup!7"]
    Holder:
      description: >-
        The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use the host
        name, or a name that is unique to the host.
      type: string
      minLength: 1
      maxLength: 256
      pattern: "^[!-~]+$"
      examples: [host-a]
    Occurrence:
      description: |
        The firing that this run is for. Once an occurrence has succeeded, every later request for it gets `occurrence_done`.

        - **An instant**, preferably the planned time: an ISO 8601 date and time with an offset. Instants are compared by value,
          whatever their notation. A space may replace the `T` or precede the offset; such spaces are not stored.
        - **`@minute`, `@hour` or `@day`**: the start of the current period in UTC, by the cluster's wall clock.
        - **`@firing`**: the newest planned instant of the schedule's timetable. A request may be early by a quarter of the
          preceding interval, up to 60 s. After the firing's window it gets `outside_window`. A waiting request keeps the firing
          that it got on arrival. `@firing` is the default for a request with a timetable, and under an enforced timetable.
        - **Any other string** of 1 to 128 bytes of printable ASCII without spaces, compared byte by byte. It must not begin
          with `@`.

        A string that was meant to change would let the job run only once, so these get 400:

        - The words `minute`, `minutely`, `hour`, `hourly`, `day`, `daily`, `today`, `date`, `night`, `nightly`, `midnight`,
          `week`, `weekly`, `month`, `monthly`, `year`, `yearly`, `firing` and `now`, in upper or lower case.
        - A string with `$`, a backtick, `{{`, or `%` before a letter.

        The cluster remembers a schedule's last 64 occurrences. A forgotten string can run again, but an instant cannot: every
        instant up to the newest forgotten one counts as done (`below_floor`). Instants over 60 s in the future are kept
        separately, and never make an earlier one count as done.

        An enforced timetable refuses an instant that is more than an hour ahead with `outside_window`, or with 503 `not_ready`
        while the nodes don't agree on the time. If new time zone rules have moved a firing that was already granted, the request
        counts as one for that grant's occurrence.
      type: [string, "null"]
      minLength: 1
      maxLength: 128
      pattern: "^([!-~]+|[0-9+][0-9Ww-]+[ Tt][0-9:.,]+ ?[Zz+-][!-~]*)$"
      examples: ["2026-03-01T02:00:00Z"]
    IdempotencyKey:
      description: 1 to 128 bytes of printable ASCII without spaces.
      type: string
      minLength: 1
      maxLength: 128
      pattern: "^[!-~]+$"
      examples: [7ae6a3604332c9b5ee5c3c45d6e588e0]
    Token:
      description: >-
        The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure. It is
        below 2^53.
      type: integer
      format: int64
      minimum: 1
      maximum: 9007199254740991
      examples: [7]
    Milliseconds:
      description: A duration in milliseconds.
      type: integer
      format: int64
      minimum: 0
      maximum: 9007199254740991
      examples: [600000]
    Seconds:
      description: A duration in whole seconds; the longest freeze lasts 365 days.
      type: integer
      minimum: 1
      maximum: 31536000
    Instant:
      description: An informational timestamp in UTC, from the wall clock of the leader at the time.
      type: string
      format: date-time
      pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
      examples: ["2026-03-01T02:00:00.312Z"]
    QueryInstant:
      description: An RFC 3339 timestamp. Write a `+` as `%2B`.
      type: string
      format: date-time
      maxLength: 64
      examples: ["2026-03-01T02:00:00Z"]
    AgentName:
      description: Identifies an agent on its host, also after a restart. It has the form of a schedule id.
      type: string
      minLength: 1
      maxLength: 256
      pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
      examples: [main]
    Index:
      description: An index in the replicated log.
      type: integer
      format: int64
      minimum: 0

    # ---- requests ----
    TimetableRequest:
      description: A timetable. Exactly one of `cron` and `every_ms` is required.
      type: object
      additionalProperties: false
      properties:
        cron: &timetable_request_cron
          description: |
            A cron expression of five fields, or six with seconds first. It must fire at some time.

            - Macros such as `@daily` and `@every 5m` work too. `@manual` never fires, and `@at 2027-01-08 02:00` fires once.
            - A weekday may have an offset (`tue#2+2`), and a period may have a start (`@every 2w from 2027-01-03 01:00`).
            - A list of up to 8 expressions, as in `0 12 * * *; 30 17 * * *`, fires once at each time that any of them matches.
              Each has five fields or is a macro such as `@daily`, but not `@every`, `@at` or `@manual`, and must fire at some
              time. The list is stored with one space after each `;`, and must fit in 512 bytes in that form. A list needs
              all nodes to support it. Until they do, a PUT gets 503, and an acquire treats the timetable as invalid.
            - The text may begin with `CRON_TZ=ZONE`, and then with `DST=cron` to handle clock changes as Debian's cron
              does. The timetable has that marker while any host declares it, and hosts that differ only in the marker are not in
              conflict.
          type: [string, "null"]
          minLength: 1
          maxLength: 512
          examples: ["0 3 * * *"]
        every_ms: &timetable_request_every_ms
          description: A period of whole seconds, at most 366 days, aligned to 1970-01-01T00:00:00Z.
          type: [integer, "null"]
          format: int64
          minimum: 1000
          maximum: 316224000000
          examples: [3600000]
        timezone: &timetable_request_timezone
          description: >-
            An IANA time zone that the nodes know. It is `UTC` if omitted, and always with `every_ms`. A name that differs from
            the stored one only in letter case counts as the same.
          type: [string, "null"]
          minLength: 1
          maxLength: 128
          pattern: "^[!-~]+$"
          examples: [Europe/Berlin]
        window_ms: &timetable_request_window_ms
          description: "How long after its planned instant a firing may start. Null means until the next firing. Default: null."
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 316224000000
          examples: [7200000]
        max_attempts: &timetable_request_max_attempts
          description: >-
            The maximum number of attempts per firing. The policy's `max_attempts` applies if it is larger, unless the timetable
            is enforced. Default: 1.
          type: [integer, "null"]
          minimum: 1
          maximum: 1000000
        retry_delay_ms: &timetable_request_retry_delay_ms
          description: >-
            The minimum time from the end of one attempt to the start of the next. Default: 0.
          type: [integer, "null"]
          format: int64
          minimum: 0
          maximum: 316224000000
        estimated_duration_ms: &timetable_request_estimate
          description: >-
            How long the job is expected to run, for its status. 0 clears it. Like `description` and `source`, it is kept if
            omitted, and hosts that differ in it are not in conflict.
          examples: [600000]
          type: [integer, "null"]
          format: int64
          minimum: 0
          maximum: 604800000
        expected_every_ms:
          description: >-
            The longest acceptable time without a success. After that, the job is `failing` with the cause `overdue`, even while
            it is paused or skipped. It is kept if omitted, and 0 clears it.
          examples: [93600000]
          type: [integer, "null"]
          format: int64
          minimum: 0
          maximum: 9007199254740991
        first_request_within_ms:
          description: >-
            How long after a firing's planned time its hosts may still send their first acquire. After that, the firing counts as
            lost. 0 means until its window ends. This field, `last_request_within_ms` and `expected_every_ms` are set together: if
            one is given, the others default to 0.
          examples: [60000]
          type: [integer, "null"]
          format: int64
          minimum: 0
          maximum: 9007199254740991
        last_request_within_ms:
          description: |
            How long after a firing's planned time its hosts may still ask again after a refusal. After that, the firing counts as
            lost. 0 means until its window ends. It is set together with `first_request_within_ms` and `expected_every_ms`.

            In a rolling job, a host's firing that came due during a freeze is missed if the freeze still holds 60 s before this
            limit. The same applies to a drain, but after at least an hour. A request with `start_within_ms` then gets
            `outside_window`.
          examples: [60000]
          type: [integer, "null"]
          format: int64
          minimum: 0
          maximum: 9007199254740991
        description: &timetable_request_description
          description: What the job does, in at most 1024 bytes of UTF-8. An empty string clears it.
          examples: [Dumps the database]
          type: [string, "null"]
          maxLength: 1024
        source: &timetable_request_source
          description: Where the job is defined, as `FILE:LINE`, in at most 256 bytes of UTF-8. An empty string clears it.
          examples: ["/etc/baton/agent.yaml:12"]
          type: [string, "null"]
          maxLength: 256
        calendar: &timetable_request_calendar
          description: >-
            Has no effect. A client may send it if `cron` has a weekday offset or a period with a start.
          type: [boolean, "null"]
          examples: [true]
        replace: &timetable_request_replace
          description: >-
            With false, an existing timetable stays, and the host is only recorded as a declarer. If no remaining declarer has the
            existing timetable, an agent replaces it even with false. So does an acquire that declares other times, unless it is for
            a trigger, a rolling job or a firing that was already granted. Default: true.
          type: [boolean, "null"]
        enforced:
          description: >-
            The cluster assigns the current firing to every acquire without an occurrence. Admins only. Default: false.
          type: [boolean, "null"]
        holder:
          description: The declarer. If omitted, it is the API token's bound holder, or anonymous.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[!-~]+$"
          examples: [host-a]
        constraints: &request_constraints
          description: |
            Makes the job wait for other jobs or hosts. A refusal that a constraint causes has `blocked_by`. The API token must
            cover the ids in `job`, `group` and `after`.

            - Constraints are stored with the schedule and apply to every later acquire. If the field is omitted, the stored ones
              stay.
            - `{}` clears `group` and `after`, once no other active declarer has them.
            - While a running agent has the job, only agents change the stored constraints. The `group` and `after` of an acquire
              then apply only to that acquire.
          type: [object, "null"]
          additionalProperties: false
          properties: &constraints_properties
            job:
              description: |
                Makes the schedule a member of this rolling job, which runs once on each host. The schedule id must be
                `JOB@HOLDER`, and any other holder gets 400.

                - The policy, enforced timetable and freezes of `JOB` apply to all members. A grant of plain `JOB` takes one of
                  the job's slots.
                - If members declare different constraints, the most restrictive ones apply. A member with its own `group` or
                  `after` keeps it, and a member without one gets that of the others.
                - The member whose last start is oldest goes first. A free slot is kept for it for up to 5 s, or half of
                  `wait_ms`.
                - An occurrence that is neither an instant nor a trigger belongs to no round, so it ignores this order and the
                  stages.
                - A member leaves the job when its timetable is deleted or its host is forgotten.
              type: [string, "null"]
              minLength: 1
              maxLength: 256
              pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
            parallel:
              description: >-
                Requires `job`. How many hosts may run at a time: a number, `all`, or a percentage of the undrained members such as
                `25%`, which is rounded down to at least 1. 1 if omitted.
              type: [integer, string, "null"]
              minimum: 1
              maximum: 10000
              pattern: "^(all|([1-9][0-9]?|100)%)$"
            pause_ms:
              description: >-
                Requires `job`. The gap between turns: how long a slot stays unused after a run. Default: 0.
              type: [integer, "null"]
              minimum: 0
              maximum: 604800000
            on_error:
              description: |
                Requires `job`. With `stop`, the other hosts of the job and of its group are halted when an attempt doesn't
                succeed or a host is absent. A host is absent if its agent is down or stopped, and the host is not drained.

                The default is `stop`. It is `continue` if `parallel` is `all` and there is no `max_failures`, `stage` or
                `reboots`.
              type: [string, "null"]
              enum: [stop, continue, null]
            max_failures:
              description: >-
                Requires `job`, and `on_error: stop` if it is above 0. How many hosts may have failed or be absent without a halt: a
                number, or a percentage of the undrained members such as `10%`, rounded down. 0 if omitted.
              type: [integer, string, "null"]
              minimum: 0
              maximum: 10000
              pattern: "^([1-9]?[0-9]|100)%$"
            stage:
              description: |
                Orders the hosts of a round: a member starts only when all members with a lower stage have finished. A member
                without a stage goes last. Requires `job`, a timetable, and one of its firings as the occurrence.

                - With `reported`, each acquire gives the number in its own field `stage`. No member starts until all have
                  reported for the round.
                - A member counts as finished if it is drained, paused or skipped, or if its failure is tolerated. But if a stage
                  has a failed or absent member and no success, the later stages wait.
                - If a member gives up a firing during a freeze or drain, it should send one more acquire with
                  `"decline": "skipped"`. It then still counts as finished afterwards.
                - A new job with stages waits for its hosts, for 10 s after its first member has joined. While a host that is up
                  lacks the job, a `provisional` acquire of a member with an agent is refused with `blocked_by: pause`. Such a
                  member that declares its timetable in those 10 s gets the job's earlier triggers.
              type: [integer, string, "null"]
              minimum: 0
              maximum: 1000000
              pattern: "^reported$"
            reboots:
              description: >-
                Requires `job`. The job may reboot its host (see `phase` of a renewal), so a cluster that cannot coordinate reboots
                refuses it. Default: false.
              type: [boolean, "null"]
            group:
              description: >-
                Jobs of one group share its slots and the gap between turns (`pause_ms`), and a halt stops them all. A missing
                group is created with one slot, and is deleted when unused. If the policy names another group, acquires return
                400.
              type: [string, "null"]
              minLength: 1
              maxLength: 256
              pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
            after:
              description: |
                The distinct ids of the jobs that must succeed first, called parents. For each parent, its last planned firing up
                to this firing's time must have succeeded, and no run of it may still hold a lock.

                - A later trigger or rerun of the parent's firing can supply the success. If that firing's record is no longer
                  retained, any later success counts.
                - If this firing is a trigger, an earlier trigger of the parent counts as the parent's last firing.
                - If the parent is a rolling job, hosts that joined it after that round are not waited for.
                - A freeze of the parent excuses only those firings of this job that came due during the freeze.
              type: [array, "null"]
              minItems: 0
              maxItems: 8
              items: {$ref: "#/components/schemas/ScheduleId"}
          examples: [{after: [nightly-dump]}]
    AcquireRequest:
      type: object
      additionalProperties: false
      properties:
        holder: &acquire_holder
          description: >-
            The name under which others see this client, usually its host name: printable ASCII without spaces. It defaults to the
            holder that the API token is bound to. Without one, it is the node's name for a client on loopback, and otherwise the
            client's IP address. Behind a proxy, that is the proxy's address.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[!-~]+$"
          examples: [host-a]
        ttl_ms: &acquire_ttl_ms
          description: |
            How long the lock lasts unless it is renewed. Required unless the request or the policy has an `estimated_duration_ms`
            above 0; it then defaults to the minimum.

            The minimum is that estimate plus the policy's `safety_margin_ms` (30 s by default), so that a normal run never
            outlives its lock. A shorter TTL is lengthened to the minimum if it covers the request's own estimate plus 30 s, or plus
            the policy's margin if that is less. The response has the granted `ttl_ms`. The maximum is the policy's `max_ttl_ms`
            (7 days by default).
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 9007199254740991
          examples: [900000]
        estimated_duration_ms: &acquire_estimated_duration_ms
          description: How long the job is expected to run. If the policy has an estimate too, the larger one applies.
          type: [integer, "null"]
          format: int64
          minimum: 0
          maximum: 9007199254740991
          examples: [600000]
        occurrence: {$ref: "#/components/schemas/Occurrence"}
        wait_ms:
          description: |
            How long to wait, at most an hour, instead of getting `lock_held`, `group_full` or `cooling_down`. Any other error is
            returned at once, also during the wait. Closing the connection cancels the wait. So does a minute in which
            the client's host doesn't respond to TCP keep-alive.

            - **After a wait, renew at once**, and count the TTL from before that renewal. You cannot tell when during the wait
              the TTL began.
            - Waiters are served FIFO, with two exceptions. A planned firing goes before later firings of the same job. The
              members of a round go by stage, and then by their last start, oldest first.
            - If the leader is lost, the response is 503, or 504 if the request may already be in the log.
            - If the node has no connection left for waiters, or the API token's `max_waiters` is reached, the request is tried
              once. It gets 503 `overloaded` if it would have had to wait.

            Default: 0.
          type: [integer, "null"]
          minimum: 0
          maximum: 3600000
          examples: [60000]
        metadata: &acquire_metadata
          description: >-
            Arbitrary data to show with the lock: an object of at most 1024 bytes as compact JSON, nested at most 32 levels
            deep. Numbers must fit in 64 bits, and strings must not contain NUL.
          type: [object, "null"]
          additionalProperties: true
          examples: [{pid: 4711}]
        timetable: &acquire_timetable
          description: >-
            The job's timetable. With this field, `occurrence` defaults to `@firing`. The node declares the timetable for `holder`
            before it processes the acquire, as [`PUT /schedules/{schedule_id}/timetable`](#putTimetable) does. If the timetable
            is not accepted, the acquire proceeds without it and the response gives the reason.
          type: [object, "null"]
          additionalProperties: false
          properties:
            cron: *timetable_request_cron
            every_ms: *timetable_request_every_ms
            timezone: *timetable_request_timezone
            window_ms: *timetable_request_window_ms
            max_attempts: *timetable_request_max_attempts
            retry_delay_ms: *timetable_request_retry_delay_ms
            estimated_duration_ms: *timetable_request_estimate
            description: *timetable_request_description
            source: *timetable_request_source
            calendar: *timetable_request_calendar
            replace: *timetable_request_replace
          examples: [{cron: "0 3 * * *", timezone: Europe/Berlin}]
        provisional: &acquire_provisional
          description: >-
            With true, a lost response costs no attempt. Confirm the grant with a renewal, and start the job only after that. An
            unconfirmed grant ends as `abandoned` after 5 s, or after its TTL if that is shorter. Default: false.
          type: [boolean, "null"]
        standby:
          description: |
            With true and `wait_ms`, the client waits to take over in case the running host fails. At most 8 standbys wait for one
            firing, and a further request is tried once.

            - With `provisional`, the wait may end with 503 `not_ready` when the leader checks which standbys are still reachable.
              Send the request again; it joins the end of the queue.
            - Without `wait_ms`, true means that a member of a rolling job will wait if it is refused. It then leaves a free slot
              to members whose last start is older.

            Default: false.
          type: [boolean, "null"]
        constraints: *request_constraints
        stage: &acquire_stage
          description: >-
            The host's current stage. Requires `constraints` with `"stage": "reported"`. Determine it again before each request.
          type: [integer, "null"]
          minimum: 0
          maximum: 1000000
          examples: [1]
        decline: &acquire_decline
          description: |
            Records why this host will not run the firing, instead of asking for the lock. The request never waits, and returns
            `frozen` with `blocked_by: declined` unless an earlier check rejects it.

            `stage_failed` is recorded as `declined`. With a `message`, it also makes the status show that the host cannot
            determine its stage. So does `declined` with a message that begins with `stage` and a space.
          type: [string, "null"]
          enum: [declined, skipped, hosts_busy, stage_failed, null]
          examples: [declined]
        message: &acquire_message
          description: Requires `decline`. Up to 1024 bytes of UTF-8, shown with the firing.
          type: [string, "null"]
          maxLength: 1024
          examples: [this host is the primary]
        overlap: &acquire_overlap
          description: >-
            With true, the lock can be granted while other grants with `overlap` are active, also to the same holder. The limit is
            256 grants, or `slots` if the schedule has a policy. Default: false.
          type: [boolean, "null"]
        skip_overlap: &acquire_skip_overlap
          description: >-
            Send true if it is normal for this job to skip a firing while an earlier run holds the lock. The response is still
            `lock_held`, but the firing gets the reason `skipped` instead of `previous_running`, and is no problem. The field has
            no effect on a trigger or a further attempt. Default: false.
          type: [boolean, "null"]
        release: &acquire_release
          description: |
            Send false if the client will let the lock expire instead of releasing it. The expiry then counts as a success for the
            occurrence, the job's state, `expected_every_ms` and `after`.

            - The expiry ends the run with the outcome `ended` and `unreported`, and sends a `released` event. The lock never
              makes the job `stuck`, and is no sample of the job's duration.
            - A release is still accepted, and a late one replaces the presumed success with its outcome.
            - False is an `invalid_field` with `constraints` or `provisional`, in a rolling job, and if the policy or timetable
              allows several attempts. If the job becomes a rolling job after the grant, the expiry is a failure.

            Default: true.
          type: [boolean, "null"]
        reruns: &acquire_reruns
          description: >-
            Send true if the client can repeat a past firing, which the grant then names in `rerun_of`. Only such a client is
            granted a rerun. Default: false.
          type: [boolean, "null"]
        start_within_ms: &acquire_start_within
          description: >-
            Guards against a host's wrong clock. The lock is granted only from 60 s before the firing's planned time until this
            long after it, by the cluster's clock. At other times the response is `outside_window`. A trigger's time is the second
            in which it was made. While the nodes don't agree on the time, only triggers are checked. A planned firing is also
            refused if the job was triggered after the firing's window. Default: at any time.
          examples: [3570999]
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 9007199254740991
    AcquireForm:
      description: An acquire as a form. It has the same effect and the same limits as its equivalent in JSON.
      type: object
      additionalProperties: false
      properties:
        holder:
          description: The client's name, with the same default as in JSON.
          type: string
          minLength: 1
          maxLength: 256
          examples: [host-a]
        ttl:
          description: >-
            How long the lock lasts unless it is renewed. At least the estimate plus the safety margin, by default 30 s. Required
            unless the form or the policy has an estimate.
          type: string
          pattern: &duration "^(0|([0-9]+(w|d|h|min|m|s|ms))+)$"
          examples: [1h]
        estimate:
          description: How long the job is expected to run.
          type: string
          pattern: *duration
          examples: [10m]
        wait:
          description: How long to wait for a held lock, at most an hour.
          type: string
          pattern: *duration
          examples: [30s]
        occurrence:
          description: >-
            The firing, as in JSON. `@minute`, `@hour` and `@day` can't be combined with a timetable.
          type: string
          minLength: 1
          maxLength: 128
          examples: ["2026-03-01T02:00:00Z"]
        release:
          description: '`no` says that the holder will let the lock expire, like `"release": false` in JSON. The words are `yes`, `no`, `true` and `false`, in any letter case.'
          type: string
          pattern: "^([Yy][Ee][Ss]|[Nn][Oo]|[Tt][Rr][Uu][Ee]|[Ff][Aa][Ll][Ss][Ee])$"
          examples: ["no"]
        cron:
          description: >-
            Declares the job's timetable as a cron expression, and asks for the current firing unless `occurrence` is given.
            It may be a list such as `0 12 * * *; 30 17 * * *`, in which `;` needs no escape. An invalid timetable is refused with
            400, and so is a list while a node does not support lists.
          type: string
          minLength: 1
          maxLength: 512
          examples: [0 3 * * *]
        every:
          description: The same as `cron` for a period, such as `15m` or `2w from 2027-01-03 01:00`.
          type: string
          minLength: 1
          maxLength: 505
          examples: [15m]
        timezone:
          description: Requires `cron` or `every`. The timetable's IANA time zone, by default UTC.
          type: string
          minLength: 1
          maxLength: 128
          examples: [Europe/Berlin]
        window:
          description: Requires `cron` or `every`. How long after its planned time a firing may start, by default until the next firing.
          type: string
          pattern: *duration
          examples: [2h]
        attempts:
          description: Requires `cron` or `every`. How often one firing may be granted until it succeeds, by default once.
          type: integer
          minimum: 1
          maximum: 1000000
          examples: [3]
    RenewForm:
      description: A renewal as a form.
      type: object
      additionalProperties: false
      required: [token]
      properties:
        token: {$ref: "#/components/schemas/Token"}
        ttl:
          description: The TTL from now, such as `30m`. By default, the lock's current TTL.
          type: string
          pattern: *duration
          examples: [30m]
    TokenLine:
      description: The response to a form that succeeded. It is the fencing token and a newline.
      type: string
      pattern: "^[1-9][0-9]*\\n$"
    ErrorLine:
      description: The response to a form that was refused. It is one line for people, and its wording may change.
      type: string
      pattern: "^[^\\n]+\\n$"
    AcquireBatchRequest:
      type: object
      additionalProperties: false
      required: [locks]
      properties:
        locks:
          description: The acquires. Each has the fields of `AcquireRequest` except `wait_ms` and `standby`.
          type: array
          minItems: 1
          maxItems: 1000
          items:
            type: object
            additionalProperties: false
            required: [schedule_id, idempotency_key]
            properties:
              schedule_id: {$ref: "#/components/schemas/ScheduleId"}
              idempotency_key: {$ref: "#/components/schemas/IdempotencyKey"}
              holder: *acquire_holder
              occurrence: {$ref: "#/components/schemas/Occurrence"}
              ttl_ms: *acquire_ttl_ms
              estimated_duration_ms: *acquire_estimated_duration_ms
              metadata: *acquire_metadata
              timetable: *acquire_timetable
              provisional: *acquire_provisional
              constraints: *request_constraints
              stage: *acquire_stage
              decline: *acquire_decline
              message: *acquire_message
              overlap: *acquire_overlap
              skip_overlap: *acquire_skip_overlap
              release: *acquire_release
              reruns: *acquire_reruns
              start_within_ms: *acquire_start_within
    RenewRequest:
      type: object
      additionalProperties: false
      required: [token]
      properties:
        token: {$ref: "#/components/schemas/Token"}
        ttl_ms: &renew_ttl
          description: >-
            How long the lock lasts from now, by default the grant's current TTL. The minimum is what remains of the grant's
            estimate, plus its safety margin. A TTL that is too short only because of the policy is lengthened to that minimum, as in
            an acquire. The maximum is the one that applied when the lock was granted.
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 9007199254740991
          examples: [900000]
        phase:
          description: |
            What the holder is doing now. If omitted, the phase stays. `verifying` is only shown to others. With `rebooting`, a
            member of a rolling job asks for permission to reboot: repeat the request until the response has no `awaits_locks`,
            then reboot.

            - The lock's phase is `waiting_to_reboot` during a freeze of the job, and while the cluster needs this host's node for
              its majority.
            - In the phase `rebooting`, the host gets no new locks, and its other rolling jobs wait for it. If the grant expires,
              the run fails as `unverified`.
            - Without `sequence`, the first request gets `group_full` while `parallel` other members are rebooting, for any job.
          type: [string, "null"]
          enum: [verifying, rebooting, null]
          examples: [verifying]
        sequence:
          description: >-
            Numbers the requests for a reboot: a request changes nothing unless its number is higher than the last. Requires
            `"phase": "rebooting"` and `reboot_ttl_ms`. With it, the lock also stays in `waiting_to_reboot` for the jobs that were
            running at the first request, and can return to that phase. From the phase `rebooting` on, only a request with
            `sequence` moves the deadline.
          type: [integer, "null"]
          minimum: 1
          maximum: 9007199254740991
          examples: [1]
        reboot_ttl_ms:
          description: >-
            Requires `sequence`. In phase `rebooting`, the lock expires after at most this time, even if that shortens it.
          type: [integer, "null"]
          minimum: 1
          maximum: 9007199254740991
          examples: [930000]
        inhibitor:
          description: Requires `sequence`. What blocks a shutdown on the host, in at most 256 bytes. The reboot waits for it.
          type: [string, "null"]
          maxLength: 256
          examples: [restore (copying)]
    RenewBatchRequest:
      type: object
      additionalProperties: false
      required: [locks]
      properties:
        locks:
          description: The locks to renew. Each pair of schedule and fencing token may appear only once.
          type: array
          minItems: 1
          maxItems: 1000
          items:
            type: object
            additionalProperties: false
            required: [schedule_id, token]
            properties:
              schedule_id: {$ref: "#/components/schemas/ScheduleId"}
              token: {$ref: "#/components/schemas/Token"}
              ttl_ms: *renew_ttl
    GroupRequest:
      type: object
      additionalProperties: false
      required: [slots]
      properties:
        slots: &group_slots
          description: How many locks of the group's schedules may be held at once.
          type: integer
          minimum: 0
          maximum: 10000
          examples: [2]
    FreezeRequest:
      type: object
      additionalProperties: false
      required: [actor, reason, ttl_ms]
      properties:
        actor: &freeze_actor
          description: >-
            Who requests the freeze: 1 to 256 bytes of printable ASCII without spaces. Shown to rejected clients.
          type: string
          minLength: 1
          maxLength: 256
          pattern: "^[!-~]+$"
          examples: [alice]
        reason: &freeze_reason
          description: >-
            The reason for the freeze: 1 to 1024 bytes of UTF-8. Shown to rejected clients.
          type: string
          minLength: 1
          maxLength: 1024
          examples: [the database is being moved]
        ttl_ms: &freeze_ttl
          description: The duration from now, in milliseconds; at most 365 days.
          type: integer
          format: int64
          minimum: 1
          maximum: 31536000000
          examples: [3600000]
        starts_at:
          description: >-
            Plans a pause from this instant, in whole seconds; `ttl_ms` counts from it. It replaces the plan with the same scope
            and start. If the start is in the past, the rest of the pause begins at once.
          type: [string, "null"]
          format: date-time
          minLength: 1
          maxLength: 128
          examples: ["2099-12-24T00:00:00Z"]
    HeartbeatRequest:
      description: >-
        A heartbeat. It has either `jobs` and optionally the other fields of a report, or `revision`. An agent that cannot start
        sends `rejected` and `stopping` without either, and keeps its jobs.
      type: object
      additionalProperties: false
      required: [host, agent]
      properties:
        host: {$ref: "#/components/schemas/Holder"}
        agent: {$ref: "#/components/schemas/AgentName"}
        jobs:
          description: The ids of the agent's jobs, in any order. At most 400 KiB, counting one more byte for each id.
          type: [array, "null"]
          minItems: 0
          maxItems: 10000
          items: {$ref: "#/components/schemas/ScheduleId"}
        cannot_start:
          description: Those of `jobs` that cannot start on this host.
          type: [array, "null"]
          minItems: 0
          maxItems: 16
          items: {$ref: "#/components/schemas/CannotStart"}
          examples: [[{id: nightly-backup, message: "/usr/local/bin/backup: No such file or directory"}]]
        version:
          description: The agent's version.
          type: [string, "null"]
          minLength: 1
          maxLength: 64
          pattern: "^[!-~]+$"
        forget_after_ms:
          description: How long the agent is remembered once it is not up; 7 days if omitted.
          examples: [600000]
          type: [integer, "null"]
          format: int64
          minimum: 1000
          maximum: 31536000000
        revision:
          description: The `revision` of the last response.
          examples: [5f3a9c0e7b1d2468]
          type: [string, "null"]
          minLength: 16
          maxLength: 16
          pattern: "^[0-9a-f]{16}$"
        stopping:
          description: "The agent exits cleanly, and becomes `stopped`. Default: false."
          type: [boolean, "null"]
        definitions:
          description: Four hexadecimal digits for each distinct id of `jobs`, in ascending order of the ids. They are a hash of the job's definition.
          examples: [9c0e]
          type: [string, "null"]
          minLength: 4
          maxLength: 40000
          pattern: "^[0-9a-f]+$"
        rejected:
          description: >-
            Why the agent has rejected its file, in at most 1024 bytes of UTF-8. It is a problem of the host. `rejected_kind` can give
            it another subject.
          examples: ["/etc/baton/agent.yaml:12: unknown key"]
          type: [string, "null"]
          minLength: 1
          maxLength: 1024
        rejected_kind:
          description: |
            What `rejected` is about. Ignored without `rejected`.

            - `file`: the agent has rejected its file.
            - `over_limit`: the agent can't list all of its jobs. A heartbeat without `jobs` then keeps the stored list.
            - `cron_changed`: cron's files differ from the adopted lines.

            If the field is omitted, the text of `rejected` decides. A text that begins with `over limit:` and a space means
            `over_limit`, and that prefix is removed. A text with the command `baton adopt` in backticks means `cron_changed`. Any
            other text means `file`.
          type: [string, "null"]
          enum: [file, over_limit, cron_changed, null]
          examples: [file]
        rejected_prefix:
          description: >-
            What the ids of the rejected file's jobs begin with; ignored unless `rejected` is about a file. Lists and the status
            then show the agent under this prefix, as far as the API token covers it, even if `jobs` has no such id. Default: the
            API token's prefixes if the request has no jobs, and otherwise none.
          examples: [shop.]
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
        clock_error_ms:
          description: >-
            By how much the host's clock is wrong, if that keeps firings from starting. Status shows it as the note `host_clock`.
            It is a part of the report, so it excludes `revision`. Default: 0.
          examples: [33000]
          type: [integer, "null"]
          format: int64
          minimum: 0
          maximum: 9007199254740991
        boot_id:
          description: >-
            The content of `/proc/sys/kernel/random/boot_id`, by which the cluster finds the host of each node. Neither this field
            nor `warnings` can be sent with `revision`.
          examples: [3f2b8c1e-7a54-4d09-b6e3-91c0d5a7f482]
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[!-~]+$"
        warnings:
          description: What is likely to fail in those of `jobs` that can start. Status shows each message as the note `agent_warning`.
          type: [array, "null"]
          minItems: 0
          maxItems: 16
          items: {$ref: "#/components/schemas/CannotStart"}
          examples: [[{id: nightly-backup, message: "verify: its program is missing"}]]
        instance:
          description: Identifies the agent's process, and is higher for one that started later, such as its start in microseconds.
          examples: [1772330400000123]
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 9007199254740991
        displaced:
          description: >-
            Send true if the agent's last heartbeat was refused as `unknown_revision`. If an agent with the same name and a higher
            `instance` is up, the cluster treats the two as clones. Default: false.
          type: [boolean, "null"]
    DrainRequest:
      type: object
      additionalProperties: false
      properties:
        actor:
          description: Who drains the host. If omitted, the name of the API token, or `anonymous`.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[!-~]+$"
        reason:
          description: Why, in at most 1024 bytes of UTF-8. Shown to rejected clients.
          type: [string, "null"]
          maxLength: 1024
        ttl_ms:
          description: "The duration from now, at most 365 days. Null means until the drain is deleted. Default: null."
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 31536000000
    NotifierRequest:
      description: Both fields, or neither.
      type: object
      additionalProperties: false
      properties:
        token:
          description: The fencing token of the notifier's lock.
          examples: [7]
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 9007199254740991
        state:
          description: >-
            At most 128 KiB of UTF-8. The cluster reads only the last line, if that begins with `report`, to see whether the
            notifier works.
          examples: ["2026-03-01T02:00:00.312Z"]
          type: [string, "null"]
          maxLength: 131072
    RevokeRequest:
      type: object
      additionalProperties: false
      required: [actor, reason]
      properties:
        actor:
          description: >-
            Who requests the revocation: 1 to 256 bytes of printable ASCII without spaces. Shown in the run.
          type: string
          minLength: 1
          maxLength: 256
          pattern: "^[!-~]+$"
          examples: [alice]
        reason:
          description: >-
            The reason for the revocation: 1 to 1024 bytes of UTF-8. Shown in the run.
          type: string
          minLength: 1
          maxLength: 1024
          examples: [the database is being moved]
        token:
          description: The fencing token of the grant to revoke. If omitted, all grants of the schedule.
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 9007199254740991
          examples: [7]
        force:
          description: >-
            Frees the slot immediately. Use it only if the job has definitely stopped. Default: false.
          type: [boolean, "null"]
    ScheduleRequest:
      type: object
      additionalProperties: false
      properties:
        estimated_duration_ms:
          description: >-
            The job's expected duration, in milliseconds. This plus `safety_margin_ms` must not exceed `max_ttl_ms`. Default: 0.
          type: [integer, "null"]
          minimum: 0
          maximum: 604800000
          examples: [600000]
        safety_margin_ms:
          description: >-
            The amount by which a TTL must exceed the estimate, in milliseconds. Default: 30000.
          type: [integer, "null"]
          minimum: 0
          maximum: 604800000
        max_ttl_ms:
          description: >-
            The maximum TTL of a grant, in milliseconds; at most 7 days. Default: 604800000.
          type: [integer, "null"]
          minimum: 1
          maximum: 604800000
        min_hold_ms:
          description: >-
            The minimum time between two grants, in milliseconds, unless the first was abandoned. An earlier acquire gets
            `cooling_down`. Default: 0.
          type: [integer, "null"]
          format: int64
          minimum: 0
          maximum: 9007199254740991
        slots:
          description: >-
            The maximum number of concurrent holders. Default: 1.
          type: [integer, "null"]
          minimum: 1
          maximum: 256
        group:
          description: >-
            The name of an existing group. Each grant occupies one of its slots in addition to one of the schedule's. Null means
            none. Default: null.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
          examples: [db]
        max_attempts:
          description: >-
            The maximum number of attempts per occurrence, after which an acquire gets `attempts_exhausted`. Failed, expired and
            revoked attempts count; abandoned ones don't. Default: 1.
          type: [integer, "null"]
          minimum: 1
          maximum: 1000000
        expected_every_ms:
          description: >-
            The expected interval between successful runs, in milliseconds. The schedule is `overdue` after this long without a
            success, counted at the earliest from the policy's creation. Null means never. Default: null.
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 9007199254740991
          examples: [86400000]
        description:
          description: >-
            Free text: up to 1024 bytes of UTF-8. Null and the empty string mean none. Default: null.
          type: [string, "null"]
          maxLength: 1024
          examples: [dumps every database to the vault]
    TriggerRequest:
      description: Who triggers a firing and why, for the event and the log.
      type: object
      additionalProperties: false
      properties:
        actor: &trigger_actor
          description: Printable ASCII without spaces. If omitted, it is the name of the API token.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[!-~]+$"
          examples: [alice]
        reason: &trigger_reason
          description: Up to 1024 bytes of UTF-8.
          type: [string, "null"]
          maxLength: 1024
          examples: [the disk has been enlarged]
        force:
          description: >-
            With true, the firing runs despite a freeze. It still obeys halts, drains, slot limits and the freeze after a restore.
            Default: false.
          type: [boolean, "null"]
        rerun_of:
          description: >-
            The planned instant of a past firing to run again, in whole seconds. That firing's record stays. Any past instant is
            accepted, even one at which the schedule never fired. A future one is 400.
          type: [string, "null"]
          format: date-time
          minLength: 1
          maxLength: 128
          examples: ["2026-03-01T02:00:00Z"]
        remaining:
          description: >-
            Opens the firing only on the hosts that have not succeeded since the newest round began, and whose firing is no longer
            open. Not together with `rerun_of`. Default: false.
          type: [boolean, "null"]
        seen_token:
          description: >-
            The highest fencing token of a success, or number of a trigger, that you have seen of the job; 0 if none. A host then
            gets no trigger if a firing is running there, has succeeded with a higher token, or is an open trigger with a higher
            number. With `rerun_of`, only that firing and its reruns count. Without it, reruns count only for the newest planned
            firing, and the trigger shares one run with the newest open firing: they never run at once, and the success of either
            is recorded for both.
          type: [integer, "null"]
          format: int64
          minimum: 0
          maximum: 9007199254740991
          examples: [0]
    AckRequest:
      type: object
      additionalProperties: false
      required: [reason]
      properties:
        reason:
          description: Why, in 1 to 1024 bytes of UTF-8.
          type: string
          minLength: 1
          maxLength: 1024
        actor: *trigger_actor
        ttl_ms:
          description: >-
            How long the acknowledgement lasts, even if the job succeeds. By default it ends at the job's next success, or after a
            week.
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 31536000000
          examples: [86400000]
    StopRequest:
      description: Who stops a job and why, for its runs and the log.
      type: object
      additionalProperties: false
      properties:
        actor: *trigger_actor
        reason: *trigger_reason

    # ---- answers ----
    Lock:
      description: A granted lock.
      type: object
      additionalProperties: false
      required:
        [schedule_id, holder, token, ttl_ms, remaining_ms, acquired_at, expires_at, occurrence, attempt, metadata]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        holder: {$ref: "#/components/schemas/Holder"}
        token: {$ref: "#/components/schemas/Token"}
        ttl_ms:
          description: >-
            The TTL of the grant, or of the renewal that set its deadline, in milliseconds; null for a non-expiring lock.
          type: [integer, "null"]
          minimum: 1
          maximum: 604800000
          examples: [900000]
        remaining_ms:
          description: >-
            The time until the deadline, in milliseconds. Measure it from before the request was sent. Null for a non-expiring
            lock.
          type: [integer, "null"]
          minimum: 0
          maximum: 604800000
          examples: [812345]
        acquired_at:
          description: When the lock was granted.
          $ref: "#/components/schemas/Instant"
        expires_at:
          description: When the lock expires unless it is renewed; null for a non-expiring lock.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
          examples: ["2026-03-01T02:15:00.312Z"]
        occurrence:
          description: The occurrence that identifies the firing, as it was written; null if none was given.
          type: [string, "null"]
          minLength: 1
          maxLength: 128
          pattern: "^[!-~]+$"
          examples: ["2026-03-01T02:00:00Z"]
        attempt:
          description: The attempt number for this occurrence, starting at 1; null without an occurrence.
          type: [integer, "null"]
          minimum: 1
          examples: [1]
        metadata:
          description: The holder's metadata, with its keys sorted; null if none was given.
          type: [object, "null"]
          additionalProperties: true
          examples: [{pid: 4711}]
        release: {$ref: "#/components/schemas/Grant/properties/release"}
        phase: &lock_phase
          description: Only after a renewal with `phase`.
          type: string
          enum: [verifying, rebooting, waiting_to_reboot]
        phase_since: &lock_phase_since
          description: Only with `phase`. When that phase began.
          $ref: "#/components/schemas/Instant"
        awaits_locks:
          description: >-
            Only in the response to `"phase": "rebooting"`, while the host must not reboot yet for any reason.
          type: boolean
          const: true
        waits_for: &reboot_waits_for
          description: Only while a reboot has to wait. One of the things that it waits for.
          type: object
          additionalProperties: false
          required: [kind, name, text]
          properties:
            kind:
              type: string
              enum: [job, pause, inhibitor, missing_node, rebooting_node, rebooting_host]
            name:
              description: >-
                The schedule, the pause's scope, the inhibitor, the node or the host. Null if the API token doesn't cover it.
              type: [string, "null"]
              maxLength: 256
            text:
              description: The reason as a sentence for people.
              type: string
              maxLength: 512
    Grant:
      description: >-
        The response to a successful acquire. Most optional fields appear only if the request had `timetable`, `constraints`,
        `provisional` or `standby`. The exceptions are `release`, `planned_at`, `rerun_of`, `start_left_ms` and the phase.
      type: object
      additionalProperties: false
      required: [schedule_id, holder, token, ttl_ms, remaining_ms, acquired_at, expires_at, occurrence, attempt, metadata]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        holder: {$ref: "#/components/schemas/Holder"}
        token: {$ref: "#/components/schemas/Token"}
        ttl_ms: {$ref: "#/components/schemas/Lock/properties/ttl_ms"}
        remaining_ms: {$ref: "#/components/schemas/Lock/properties/remaining_ms"}
        acquired_at: {$ref: "#/components/schemas/Lock/properties/acquired_at"}
        expires_at: {$ref: "#/components/schemas/Lock/properties/expires_at"}
        occurrence: {$ref: "#/components/schemas/Lock/properties/occurrence"}
        attempt: {$ref: "#/components/schemas/Lock/properties/attempt"}
        metadata: {$ref: "#/components/schemas/Lock/properties/metadata"}
        provisional:
          description: Only until a renewal confirms the grant. `remaining_ms` is then the time left to confirm it.
          type: boolean
          const: true
        release:
          description: >-
            Only if the lock was acquired with `"release": false`, so that its holder will let it expire.
          type: boolean
          const: false
        phase: *lock_phase
        phase_since: *lock_phase_since
        attempts_left:
          description: Only with an occurrence. The number of attempts that remain if the current one fails.
          type: integer
          minimum: 0
        start_left_ms:
          description: >-
            Only if the request had `start_within_ms` and it was checked, which a retry skips. The time that is left to start the
            job.
          type: integer
          format: int64
          minimum: 1
        ahead: &grant_ahead
          description: Only if the occurrence is more than an hour ahead of the cluster's clock.
          type: boolean
          const: true
        unplanned: &grant_unplanned
          description: Only if the occurrence is an instant that is not in the timetable.
          type: boolean
          const: true
        timetable: &grant_timetable
          description: Only if the request had a timetable, and the cluster supports timetables.
          $ref: "#/components/schemas/Declaration"
        planned_at:
          description: Only for a trigger. The time of the firing that it repeats (`rerun_of`), or else when it was triggered.
          $ref: "#/components/schemas/Instant"
        rerun_of: {$ref: "#/components/schemas/Firing/properties/rerun_of"}
    ListedLock:
      description: A grant as shown to other clients.
      type: object
      additionalProperties: false
      required:
        [schedule_id, holder, token, ttl_ms, remaining_ms, acquired_at, expires_at, occurrence, attempt, metadata]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        holder: {$ref: "#/components/schemas/Holder"}
        token: {$ref: "#/components/schemas/Token"}
        ttl_ms: {$ref: "#/components/schemas/Lock/properties/ttl_ms"}
        remaining_ms: {$ref: "#/components/schemas/Lock/properties/remaining_ms"}
        acquired_at: {$ref: "#/components/schemas/Lock/properties/acquired_at"}
        expires_at: {$ref: "#/components/schemas/Lock/properties/expires_at"}
        occurrence: {$ref: "#/components/schemas/Lock/properties/occurrence"}
        attempt: {$ref: "#/components/schemas/Lock/properties/attempt"}
        metadata: {$ref: "#/components/schemas/Lock/properties/metadata"}
        revoking:
          description: >-
            True while the lock is being revoked: it can't be renewed, and its slot is freed when the holder releases it or the
            deadline passes. Absent otherwise.
          type: boolean
          const: true
        provisional: {$ref: "#/components/schemas/Grant/properties/provisional"}
        release: {$ref: "#/components/schemas/Grant/properties/release"}
        phase: *lock_phase
        phase_since: *lock_phase_since
    HeldLock:
      description: A grant without its metadata.
      type: object
      additionalProperties: false
      required: [schedule_id, holder, token, ttl_ms, remaining_ms, acquired_at, expires_at, occurrence, attempt]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        holder: {$ref: "#/components/schemas/Holder"}
        token: {$ref: "#/components/schemas/Token"}
        ttl_ms: {$ref: "#/components/schemas/Lock/properties/ttl_ms"}
        remaining_ms: {$ref: "#/components/schemas/Lock/properties/remaining_ms"}
        acquired_at: {$ref: "#/components/schemas/Lock/properties/acquired_at"}
        expires_at: {$ref: "#/components/schemas/Lock/properties/expires_at"}
        occurrence: {$ref: "#/components/schemas/Lock/properties/occurrence"}
        attempt: {$ref: "#/components/schemas/Lock/properties/attempt"}
        revoking: {$ref: "#/components/schemas/ListedLock/properties/revoking"}
        provisional: {$ref: "#/components/schemas/Grant/properties/provisional"}
        release: {$ref: "#/components/schemas/Grant/properties/release"}
        phase: *lock_phase
        phase_since: *lock_phase_since
    LockList:
      type: object
      additionalProperties: false
      required: [locks, next]
      properties:
        locks:
          description: At most `limit` locks.
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/ListedLock"}
        total:
          description: The unfiltered number of held locks. Present only for an API token that is restricted to prefixes.
          type: integer
          minimum: 0
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: [string, "null"]
          minLength: 1
          maxLength: 273
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]{0,255}(![1-9][0-9]{0,15})?$"
          examples: ["nightly-backup!7"]
    LockStatus:
      type: object
      additionalProperties: false
      required: [schedule_id, held, holders, waiting, frozen, last_run]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        held:
          description: Whether anybody holds the lock.
          type: boolean
        holders:
          description: All active grants, earliest deadline first.
          type: array
          maxItems: 256
          items: {$ref: "#/components/schemas/ListedLock"}
        waiting:
          description: The number of waiters (`wait_ms`) across the cluster; with `consistency=stale`, those known to this node.
          type: integer
          minimum: 0
          maximum: 100000
        frozen:
          description: Whether a freeze blocks new grants of the lock.
          type: boolean
        last_run:
          description: The newest retained run that has ended; null if there is none.
          oneOf:
            - $ref: "#/components/schemas/Run"
            - type: "null"
    Run:
      description: The record of a grant and its outcome.
      type: object
      additionalProperties: false
      required: [token, holder, occurrence, attempt, outcome, late_outcome, acquired_at, ended_at, duration_ms, actor, reason]
      properties:
        token: {$ref: "#/components/schemas/Token"}
        holder: {$ref: "#/components/schemas/Holder"}
        occurrence: {$ref: "#/components/schemas/Lock/properties/occurrence"}
        attempt: {$ref: "#/components/schemas/Lock/properties/attempt"}
        outcome:
          description: >-
            The outcome: reported by the holder (`succeeded`, `failed`, `abandoned`, `ended`), set at the deadline (`expired`)
            or by a revocation (`revoked`), or not yet known (`running`). The deadline of a lock with `"release": false` sets `ended`.
          type: string
          enum: [running, succeeded, failed, abandoned, ended, expired, revoked]
        late_outcome:
          description: The outcome that the holder reported after the run had already ended another way; null if there is none.
          type: [string, "null"]
          enum: [succeeded, failed, abandoned, ended, null]
        unreported:
          description: >-
            Only if the lock was acquired with `"release": false` and has expired, and the holder has reported nothing. The run
            counts as a success, and its length is that of the lock, not of the job.
          type: boolean
          const: true
        outlived_lock:
          description: >-
            Only if a script reported its result after its lock had expired or was taken away. `ended_at` is then the end of the
            lock, and `duration_ms` the time until the report: the job took at most that long. A holder counts as a script unless
            its acquire was `provisional`, as those of agents, `baton run` and the libraries are.
          type: boolean
          const: true
        acquired_at:
          description: When the lock was granted.
          $ref: "#/components/schemas/Instant"
        ended_at:
          description: When the run ended; null while it is running.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
        duration_ms:
          description: >-
            The time from the grant to the end of the run, in milliseconds of cluster time; null while it is running. See also
            `outlived_lock`.
          type: [integer, "null"]
          minimum: 0
        actor: &run_actor
          description: Who revoked the run; null if it wasn't revoked.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[!-~]+$"
        reason: &run_reason
          description: Why the run was revoked; null if it wasn't.
          type: [string, "null"]
          minLength: 1
          maxLength: 1024
        exit_code: &run_exit_code
          description: Only if the release reported one.
          type: integer
          minimum: -2147483648
          maximum: 2147483647
        message: &run_message
          description: Only if the release reported one.
          type: string
          minLength: 1
          maxLength: 1024
    RunList:
      type: object
      additionalProperties: false
      required: [runs]
      properties:
        runs:
          description: Newest first.
          type: array
          maxItems: 272
          items: {$ref: "#/components/schemas/Run"}
    Revoked:
      type: object
      additionalProperties: false
      required: [revoked]
      properties:
        revoked:
          description: Ordered by fencing token.
          type: array
          maxItems: 256
          items: {$ref: "#/components/schemas/Run"}
    Stopped:
      type: object
      additionalProperties: false
      required: [runs, stopped]
      properties:
        runs:
          description: The runs that were revoked, or the first 256 of them.
          type: array
          maxItems: 256
          items: {$ref: "#/components/schemas/Run"}
        stopped:
          description: The number of firings that were stopped or cancelled, counted per host.
          type: integer
          minimum: 0
    AckResult:
      type: object
      additionalProperties: false
      required: [schedule_id, acknowledged, expires_at]
      properties:
        schedule_id:
          description: The job.
          $ref: "#/components/schemas/ScheduleId"
        acknowledged:
          description: Whether it is acknowledged now.
          type: boolean
        expires_at:
          description: When that ends at the latest; null after a deletion.
          $ref: "#/components/schemas/Job/properties/since"
    ActionList:
      type: object
      additionalProperties: false
      required: [actions, next]
      properties:
        actions:
          description: At most `limit` actions.
          type: array
          maxItems: 1000
          items:
            type: object
            additionalProperties: false
            required: [action, subject, host, at, actor, reason, token_name, expires_at]
            properties:
              action:
                description: >-
                  `triggered`, `stopped`, `revoked`, `paused`, `resumed`, `halt_ended`, `acknowledged`, `unacknowledged`,
                  `pause_planned`, `pause_cancelled`,
                  `occurrences_cleared`, `purged`, `drained`, `undrained`, `host_removed`, `member_added`, `member_removed`,
                  `leadership_transferred`, or `policy`, `timetable` or `group` with `_set` or `_deleted`. More may be added.
                type: string
                maxLength: 64
              subject:
                description: The schedule, scope, host, group or member; empty for a transfer to any member.
                type: string
                maxLength: 256
              host:
                description: The host whose halt was ended; otherwise null.
                type: [string, "null"]
                maxLength: 256
              at:
                description: When it was done.
                $ref: "#/components/schemas/Instant"
              actor:
                description: Who did it, as the client states it; otherwise the API token's name, or `anonymous`.
                type: string
                maxLength: 256
              reason:
                description: Why; null if none was given.
                type: [string, "null"]
                maxLength: 1024
              token_name:
                description: The name of the API token; null if the node requires none.
                type: [string, "null"]
                maxLength: 256
              starts_at:
                description: Only for a pause that was planned or cancelled. Its start.
                $ref: "#/components/schemas/Instant"
              expires_at:
                description: The end that was given to a pause, a drain or an acknowledgement; otherwise null.
                $ref: "#/components/schemas/Job/properties/since"
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: [string, "null"]
          maxLength: 20
    Resumed:
      type: object
      additionalProperties: false
      required: [resumed]
      properties:
        resumed:
          description: The number of hosts whose halt has ended or was waived.
          type: integer
          minimum: 0
    Schedule:
      description: A policy.
      type: object
      additionalProperties: false
      required:
        [schedule_id, estimated_duration_ms, safety_margin_ms, max_ttl_ms, min_hold_ms, slots, group, max_attempts,
         expected_every_ms, description]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        estimated_duration_ms:
          description: The job's expected duration, in milliseconds. This plus `safety_margin_ms` is at most `max_ttl_ms`.
          type: integer
          minimum: 0
          maximum: 604800000
        safety_margin_ms:
          description: The amount by which a TTL must exceed the estimate, in milliseconds.
          type: integer
          minimum: 0
          maximum: 604800000
        max_ttl_ms:
          description: The maximum TTL of a grant, in milliseconds; at most 7 days.
          type: integer
          minimum: 1
          maximum: 604800000
        min_hold_ms:
          description: >-
            The minimum time between two grants, in milliseconds, unless the first was abandoned. An earlier acquire gets
            `cooling_down`.
          type: integer
          format: int64
          minimum: 0
          maximum: 9007199254740991
        slots:
          description: The maximum number of concurrent holders.
          type: integer
          minimum: 1
          maximum: 256
        group:
          description: >-
            The name of an existing group. Each grant occupies one of its slots in addition to one of the schedule's. Null means
            none.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
        max_attempts:
          description: >-
            The maximum number of attempts per occurrence, after which an acquire gets `attempts_exhausted`. Failed, expired and
            revoked attempts count; abandoned ones don't.
          type: integer
          minimum: 1
          maximum: 1000000
        expected_every_ms:
          description: >-
            The expected interval between successful runs, in milliseconds. The schedule is `overdue` after this long without a
            success, counted at the earliest from the policy's creation. Null means never.
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 9007199254740991
        description:
          description: Free text; null if none was given.
          type: [string, "null"]
          minLength: 1
          maxLength: 1024
          examples: [dumps every database to the vault]
        timetable: &schedule_timetable
          description: Only in `GET` responses, if the schedule has one.
          $ref: "#/components/schemas/Timetable"
    ScheduleDetails:
      description: A policy and the schedule's latest results.
      type: object
      additionalProperties: false
      required:
        [schedule_id, estimated_duration_ms, safety_margin_ms, max_ttl_ms, min_hold_ms, slots, group, max_attempts,
         expected_every_ms, description, last_run, last_success_at, overdue, duration_p50_ms, duration_p95_ms,
         duration_p99_ms, estimate_risky]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        estimated_duration_ms: {$ref: "#/components/schemas/Schedule/properties/estimated_duration_ms"}
        safety_margin_ms: {$ref: "#/components/schemas/Schedule/properties/safety_margin_ms"}
        max_ttl_ms: {$ref: "#/components/schemas/Schedule/properties/max_ttl_ms"}
        min_hold_ms: {$ref: "#/components/schemas/Schedule/properties/min_hold_ms"}
        slots: {$ref: "#/components/schemas/Schedule/properties/slots"}
        group: {$ref: "#/components/schemas/Schedule/properties/group"}
        max_attempts: {$ref: "#/components/schemas/Schedule/properties/max_attempts"}
        expected_every_ms: {$ref: "#/components/schemas/Schedule/properties/expected_every_ms"}
        description: {$ref: "#/components/schemas/Schedule/properties/description"}
        last_run:
          description: The newest retained run that has ended; null if there is none.
          oneOf:
            - $ref: "#/components/schemas/Run"
            - type: "null"
        last_success_at:
          description: When the last successful run ended, even if that run is no longer retained; null if none has succeeded.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
        overdue:
          description: >-
            Whether no run has succeeded for `expected_every_ms`, downtime included, counted at the earliest from the policy's
            creation; false if that field is not set.
          type: boolean
        duration_p50_ms:
          description: >-
            The median duration of the retained runs that succeeded, failed or expired, in milliseconds; null if there are none.
          type: [integer, "null"]
          minimum: 0
        duration_p95_ms:
          description: The 95th percentile of the same durations, in milliseconds; null if there are none.
          type: [integer, "null"]
          minimum: 0
        duration_p99_ms:
          description: The 99th percentile of the same durations, in milliseconds; null if there are none.
          type: [integer, "null"]
          minimum: 0
        estimate_risky:
          description: >-
            Whether the 99th percentile duration plus the margin exceeds the TTL derived from the estimate. If so, raise
            `estimated_duration_ms`. False without an estimate or without runs.
          type: boolean
        timetable: *schedule_timetable
    ScheduleList:
      type: object
      additionalProperties: false
      required: [schedules, next]
      properties:
        schedules:
          description: At most `limit` policies.
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/Schedule"}
        total:
          description: >-
            The unfiltered number of schedules that have a policy. Present only for an API token that is restricted to prefixes.
          type: integer
          minimum: 0
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
    AcquireBatch:
      description: The results of a batch of acquires.
      type: object
      additionalProperties: false
      required: [results]
      properties:
        results:
          description: One per item, in the same order.
          type: array
          minItems: 1
          maxItems: 1000
          items:
            description: The body that the single-lock route would return. Only a problem has `status` and `code`.
            oneOf:
              - $ref: "#/components/schemas/Grant"
              - $ref: "#/components/schemas/InvalidField"
              - $ref: "#/components/schemas/UnknownField"
              - $ref: "#/components/schemas/Forbidden"
              - $ref: "#/components/schemas/IdempotencyConflict"
              - $ref: "#/components/schemas/GrantEnded"
              - $ref: "#/components/schemas/OutsideWindow"
              - $ref: "#/components/schemas/OccurrenceDone"
              - $ref: "#/components/schemas/AttemptsExhausted"
              - $ref: "#/components/schemas/Frozen"
              - $ref: "#/components/schemas/LockHeld"
              - $ref: "#/components/schemas/CoolingDown"
              - $ref: "#/components/schemas/GroupFull"
              - $ref: "#/components/schemas/TtlTooShort"
              - $ref: "#/components/schemas/TtlTooLong"
              - $ref: "#/components/schemas/NoTimetable"
              - $ref: "#/components/schemas/TimetableOutdated"
              - $ref: "#/components/schemas/NoLeader"
              - $ref: "#/components/schemas/NotReady"
              - $ref: "#/components/schemas/Overloaded"
              - $ref: "#/components/schemas/OutcomeUnknownWithKey"
              - $ref: "#/components/schemas/Capacity"
    RenewBatch:
      description: The results of a batch of renewals.
      type: object
      additionalProperties: false
      required: [results]
      properties:
        results:
          description: One per item, in the same order.
          type: array
          minItems: 1
          maxItems: 1000
          items:
            description: The lock if it was renewed, otherwise the problem that a single renewal would return.
            oneOf:
              - $ref: "#/components/schemas/HeldLock"
              - $ref: "#/components/schemas/Forbidden"
              - $ref: "#/components/schemas/LockLost"
              - $ref: "#/components/schemas/TtlTooShort"
              - $ref: "#/components/schemas/TtlTooLong"
    Group:
      description: A group.
      type: object
      additionalProperties: false
      required: [name, slots, held, schedules]
      properties:
        name: {$ref: "#/components/schemas/GroupName"}
        slots: *group_slots
        held:
          description: The number of slots in use. It can exceed `slots` after the limit was lowered.
          type: integer
          minimum: 0
        schedules:
          description: The number of policies that reference the group.
          type: integer
          minimum: 0
    GroupList:
      type: object
      additionalProperties: false
      required: [groups, next]
      properties:
        groups:
          description: At most `limit` groups.
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/Group"}
        total:
          description: The unfiltered number of groups. Present only for an API token that is restricted to prefixes.
          type: integer
          minimum: 0
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
    Freeze:
      description: A freeze.
      type: object
      additionalProperties: false
      required: [scope, reason, actor, ttl_ms, remaining_ms, created_at, expires_at]
      properties:
        scope: {$ref: "#/components/schemas/FreezeScope"}
        reason: *freeze_reason
        actor: *freeze_actor
        ttl_ms: *freeze_ttl
        remaining_ms: &freeze_remaining
          description: The remaining time of the freeze, in milliseconds.
          type: integer
          format: int64
          minimum: 0
          maximum: 31536000000
        created_at:
          description: When the freeze was created. For a planned pause, that is 1 ms before its start.
          $ref: "#/components/schemas/Instant"
        expires_at:
          description: >-
            When the freeze expires unless it is lifted. Time without a leader postpones that only for the freeze of a restore or
            its replacement, and for a freeze that was set while the nodes did not agree on the time.
          $ref: "#/components/schemas/Instant"
        starts_at:
          description: Only for a planned pause. When it begins.
          $ref: "#/components/schemas/Instant"
        changed:
          description: Only with `starts_at`. False if the pause is over, or was already planned with this duration and reason.
          type: boolean
        begun_plans:
          description: >-
            Only from `GET /freezes/{scope}`, and only if there are any. The scope's planned pauses that have begun and whose end
            has not come, earliest first. Deleting the freeze ends them too, unless it is the freeze of a restore.
          type: array
          maxItems: 400
          items:
            type: object
            additionalProperties: false
            required: [scope, actor, reason, starts_at, expires_at]
            properties:
              scope: {$ref: "#/components/schemas/FreezeScope"}
              actor: *freeze_actor
              reason: *freeze_reason
              starts_at:
                description: When it began.
                $ref: "#/components/schemas/Instant"
              expires_at:
                description: When it ends.
                $ref: "#/components/schemas/Instant"
    FreezeList:
      type: object
      additionalProperties: false
      required: [freezes, next]
      properties:
        freezes:
          description: At most `limit` freezes.
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/Freeze"}
        total:
          description: The unfiltered number of freezes. Present only for an API token that is restricted to prefixes, and not with `planned`.
          type: integer
          minimum: 0
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: [string, "null"]
          minLength: 1
          maxLength: 273
          pattern: *freeze_cursor
    Declarer:
      description: A holder that declared a timetable. The empty string stands for all anonymous declarations.
      type: string
      maxLength: 256
      pattern: "^[!-~]*$"
    Timetable:
      description: When a schedule fires.
      type: object
      additionalProperties: false
      required:
        [schedule_id, cron, every_ms, timezone, window_ms, max_attempts, retry_delay_ms, enforced, next_at,
         changed_age_ms, declarers, conflicts, last_unplanned, last_firing, last_problem, triggers]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        cron: &timetable_cron
          description: The normalized expression, without a time zone; null with `every_ms`.
          type: [string, "null"]
          minLength: 1
          maxLength: 512
        every_ms: &timetable_every_ms
          description: The period; null with `cron`.
          type: [integer, "null"]
          format: int64
          minimum: 1000
          maximum: 316224000000
        timezone: &timetable_timezone
          description: The time zone of `cron`.
          type: string
          minLength: 1
          maxLength: 128
          pattern: "^[!-~]+$"
        window_ms: &timetable_window_ms
          description: How long after its planned instant a firing may start; null means until the next firing.
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 316224000000
        max_attempts: &timetable_max_attempts
          description: The maximum number of attempts per firing.
          type: integer
          minimum: 1
          maximum: 1000000
        retry_delay_ms: &timetable_retry_delay_ms
          description: The minimum time between two attempts.
          type: integer
          format: int64
          minimum: 0
          maximum: 316224000000
        enforced:
          description: Whether the cluster assigns the current firing to every acquire without an occurrence.
          type: boolean
        fleetlock:
          description: >-
            Only if the schedule id begins with `reboot.`. Whether this node serves the schedule as a FleetLock group.
            FleetLock requests ignore the timetable, even if it is `enforced`.
          type: boolean
        next_at:
          description: The next firing; null if there is none, or if the nodes have not agreed on the time yet.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
        changed_age_ms:
          description: >-
            The time since the expression or the time zone last changed; null if they never did. It is an age, because clocks
            differ.
          type: [integer, "null"]
          format: int64
          minimum: 0
        declarers:
          description: The hosts that declared it, except those that have been silent for two days of firings.
          type: array
          maxItems: 16
          items: {$ref: "#/components/schemas/Declarer"}
        conflicts:
          description: >-
            The declarers whose last declaration differs from this timetable. An agent counts only while it is up, and any other
            declarer only if it has declared since a host last changed its definition.
          type: array
          maxItems: 16
          items: {$ref: "#/components/schemas/Declarer"}
        last_unplanned:
          description: The last request for an instant that is not in this timetable; null if there was none.
          oneOf:
            - $ref: "#/components/schemas/Unplanned"
            - type: "null"
        last_firing:
          description: The newest record that is not `ahead`; null if there is none.
          oneOf:
            - $ref: "#/components/schemas/Firing"
            - type: "null"
        last_problem:
          description: The newest missed or failed firing in the ledger; null if there is none.
          oneOf:
            - $ref: "#/components/schemas/Firing"
            - type: "null"
        triggers:
          description: The triggered firings that are open or running, newest first.
          type: array
          maxItems: 8
          items: {$ref: "#/components/schemas/Firing"}
        estimated_duration_ms:
          description: Only if it was declared. How long the job is expected to run.
          $ref: "#/components/schemas/Milliseconds"
        expected_every_ms:
          description: Only if it was declared. The longest time without a success.
          $ref: "#/components/schemas/Milliseconds"
        last_request_within_ms:
          description: Only if it was declared, and is not 0. For how long after a firing's instant its hosts ask again after a refusal.
          $ref: "#/components/schemas/Milliseconds"
        description: &timetable_description
          description: Only if it was declared. What the job does.
          type: string
          maxLength: 1024
        source:
          description: Only if it was declared. Where the job is defined.
          type: string
          maxLength: 256
        constraints:
          description: Only if the schedule has any. As it declared them, with defaults filled in.
          $ref: "#/components/schemas/Constraints"
    Constraints:
      description: The restrictions that are stored with a schedule.
      type: object
      additionalProperties: false
      required: [group, after]
      properties: *constraints_properties
    Unplanned:
      description: A request for an instant that is not in the timetable.
      type: object
      additionalProperties: false
      required: [occurrence, holder]
      properties:
        occurrence:
          description: The instant.
          type: string
          minLength: 1
          maxLength: 128
          pattern: "^[!-~]+$"
        holder: {$ref: "#/components/schemas/Holder"}
    WithdrawnTimetable:
      description: A timetable after a withdrawal.
      type: object
      additionalProperties: false
      required:
        [schedule_id, cron, every_ms, timezone, window_ms, max_attempts, retry_delay_ms, enforced, next_at,
         changed_age_ms, declarers, conflicts, last_unplanned, last_firing, last_problem, triggers, deleted]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        cron: *timetable_cron
        every_ms: *timetable_every_ms
        timezone: *timetable_timezone
        window_ms: *timetable_window_ms
        max_attempts: *timetable_max_attempts
        retry_delay_ms: *timetable_retry_delay_ms
        enforced: {$ref: "#/components/schemas/Timetable/properties/enforced"}
        fleetlock: {$ref: "#/components/schemas/Timetable/properties/fleetlock"}
        next_at: {$ref: "#/components/schemas/Timetable/properties/next_at"}
        changed_age_ms: {$ref: "#/components/schemas/Timetable/properties/changed_age_ms"}
        declarers: {$ref: "#/components/schemas/Timetable/properties/declarers"}
        conflicts: {$ref: "#/components/schemas/Timetable/properties/conflicts"}
        last_unplanned: {$ref: "#/components/schemas/Timetable/properties/last_unplanned"}
        last_firing: {$ref: "#/components/schemas/Timetable/properties/last_firing"}
        last_problem: {$ref: "#/components/schemas/Timetable/properties/last_problem"}
        triggers: {$ref: "#/components/schemas/Timetable/properties/triggers"}
        estimated_duration_ms: {$ref: "#/components/schemas/Timetable/properties/estimated_duration_ms"}
        expected_every_ms: {$ref: "#/components/schemas/Timetable/properties/expected_every_ms"}
        last_request_within_ms: {$ref: "#/components/schemas/Timetable/properties/last_request_within_ms"}
        description: *timetable_description
        source: {$ref: "#/components/schemas/Timetable/properties/source"}
        deleted:
          description: Whether the timetable was deleted. The other fields then show its last state.
          type: boolean
        constraints:
          description: Only if the schedule has any. As it declared them, with defaults filled in.
          $ref: "#/components/schemas/Constraints"
    TimetableList:
      description: A page of timetables.
      type: object
      additionalProperties: false
      required: [timetables, next]
      properties:
        timetables:
          description: At most `limit` timetables.
          type: array
          maxItems: 200
          items: {$ref: "#/components/schemas/Timetable"}
        total:
          description: Only for an API token that is restricted to prefixes. The unfiltered number of timetables.
          type: integer
          minimum: 0
        next: {$ref: "#/components/schemas/ScheduleList/properties/next"}
    Firing:
      description: >-
        A record of the ledger. Its holder, fencing token, times and result are those of the run that decided its state.
      type: object
      additionalProperties: false
      required:
        [planned_at, occurrence, state, reason, attempts, holder, token, started_at, ended_at, exit_code, message, count]
      properties:
        planned_at:
          description: When the firing was due.
          $ref: "#/components/schemas/Instant"
        occurrence: &firing_occurrence
          description: >-
            The occurrence to use in an acquire: the planned instant or `trigger-N`.
          type: string
          minLength: 1
          maxLength: 31
          pattern: "^[!-~]+$"
        state:
          description: >-
            `open` can still start. `failed` has started and will not be tried again. `missed` never started, unless `message`
            says that a restore has lost the result. A firing whose run has the outcome `ended` is `succeeded` with `unreported`.
          type: string
          enum: [open, running, succeeded, failed, missed]
        reason:
          description: Why it failed (the first seven values) or was missed (the others); otherwise null.
          type: [string, "null"]
          enum:
            [exit_code, holder_lost, revoked, interrupted, max_runtime, stopped, unverified,
             nobody_asked, previous_running, frozen, group_full, cooling_down, could_not_start, service_down, drained,
             halted, declined, skipped, hosts_busy, dependency, cancelled, stage, rebooting, ttl_too_short, ttl_too_long, null]
        attempts:
          description: The number of attempts started.
          type: integer
          minimum: 0
        holder: &firing_holder
          description: The holder that ran it; null without a run.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[!-~]+$"
        token: &firing_token
          description: The fencing token; null without a run.
          type: [integer, "null"]
          format: int64
          minimum: 1
          maximum: 9007199254740991
        started_at:
          description: When the lock was granted; null without a run.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
        ended_at: &firing_ended_at
          description: When the run ended; null until then.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
        exit_code: &firing_exit_code
          description: The exit code that the release reported, or null.
          type: [integer, "null"]
          minimum: -2147483648
          maximum: 2147483647
        message: &firing_message
          description: >-
            The message that the release reported, while the run is retained, or that of the newest refusal; or null. If the firing
            may have run in the cluster from before a restore, the message says that its result is unknown.
          type: [string, "null"]
          minLength: 1
          maxLength: 1024
        count:
          description: The number of firings that the record represents.
          type: integer
          format: int64
          minimum: 1
        first_planned_at:
          description: Only if `count` is above 1. The oldest of these firings; `planned_at` is the newest.
          $ref: "#/components/schemas/Instant"
        pending_reason:
          description: >-
            Only while the firing is open. The `reason` that it gets if its window ends now. Without an attempt, it starts as
            `nobody_asked`, and [later events replace it](#listFirings).
          type: string
          enum:
            [exit_code, holder_lost, revoked, interrupted, max_runtime, stopped, unverified,
             nobody_asked, previous_running, frozen, group_full, cooling_down, could_not_start, service_down, drained,
             halted, declined, skipped, hosts_busy, dependency, cancelled, stage, rebooting]
        unreported: &firing_unreported
          description: >-
            Only if the state is `succeeded` although the holder reported no result. Without `released`, the lock was left to expire
            with `"release": false`: the run counts as a success, and its length is that of the lock, not of the job.
          type: boolean
          const: true
        released:
          description: Only with `unreported`, if the lock was released with the outcome `ended`. The run is not a success.
          type: boolean
          const: true
        outlived_lock: {$ref: "#/components/schemas/Run/properties/outlived_lock"}
        duration_ms: &firing_duration_ms
          description: Only with `outlived_lock`. The time from the grant to the script's report, in milliseconds.
          type: integer
          minimum: 1
        rebooted:
          description: >-
            Only if an attempt included a reboot: after asking for the phase `rebooting`, its holder sent `verifying` or
            succeeded, or got the permission and never released the lock.
          type: boolean
          const: true
        awaits_reboot:
          description: >-
            Only in a list of firings, for an open firing that a host could not ask for because of a planned reboot. The mark
            stays for a minute after the reboot. An agent that starts in that time runs the firing.
          type: boolean
          const: true
        trigger:
          description: Only for a firing that an admin triggered.
          type: boolean
          const: true
        ahead: &firing_ahead
          description: >-
            Only if it ran more than an hour before its time: the holder's clock was ahead, or the cluster's clock was set back
            since. A firing that is still open or running when it comes due normally loses the mark.
          type: boolean
          const: true
        unplanned: &firing_unplanned
          description: >-
            Only if its instant is not in the timetable. A run that lay over 60 s in the future when the timetable changed may also
            have the mark.
          type: boolean
          const: true
        forced:
          description: Only for a trigger that passes freezes.
          type: boolean
          const: true
        rerun_of:
          description: Only for a trigger that runs an earlier firing again. That firing's planned instant.
          $ref: "#/components/schemas/Instant"
        shares_run_with:
          description: Only for a trigger with `seen_token` that found a firing open. That firing's occurrence.
          type: string
          minLength: 1
          maxLength: 31
          pattern: "^[!-~]+$"
        hosts:
          description: >-
            Only in the response to a trigger of a rolling job. The number of hosts on which it was opened, or with `not_needed`,
            that did not need it.
          type: integer
          minimum: 1
        not_needed:
          description: Only in the response to a trigger with `seen_token` that opened nothing. What this firing is doing instead.
          type: string
          enum: [running, waiting, succeeded]
    FiringList:
      description: A ledger.
      type: object
      additionalProperties: false
      required: [firings]
      properties:
        firings:
          description: Newest first.
          type: array
          maxItems: 320
          items: {$ref: "#/components/schemas/Firing"}
    Job:
      description: The state of one job. In a list, `recent`, `upcoming` and `hosts` need `detail=true`.
      type: object
      additionalProperties: false
      required:
        [id, state, since, cause, running, holders, consecutive_problems, last_success_at, last_problem, next_at, cron,
         every_ms, timezone, conflicts, group, estimated_duration_ms, usual_duration_ms, description, source, freeze,
         constraints, halt, round]
      properties:
        id:
          description: The schedule id.
          $ref: "#/components/schemas/ScheduleId"
        state:
          description: |
            The first of these states that applies. A job without agents and without a window is also `failing` if no host has
            asked for a planned firing 15 minutes after its hosts usually do. That firing stays open, and its success ends the state.
          type: string
          enum: [paused, no_host, stuck, failing, new, ok]
        since:
          description: When the state began, as far as the retained history shows; null if unknown.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
        cause:
          description: Why the job has its state. Null for `new` and `ok`, unless no available agent can start the job.
          type: [object, "null"]
          additionalProperties: false
          required: [code, holder, text]
          properties:
            code:
              description: >-
                A reason of the ledger, or `no_host`, `host_down`, `overrun`, `overdue`, `timetable_outdated`, `runs_twice` or
                `expired`.
              type: string
              maxLength: 32
            holder:
              description: The host concerned, if there is one.
              type: [string, "null"]
              maxLength: 256
            text:
              description: An explanation for people, without job output.
              type: string
              maxLength: 1024
            agent: &job_agent
              description: Only for a rolling job, if that host's agent is not up and the host is not rebooting.
              type: string
              enum: [stopped, down]
            parent:
              description: >-
                Only with `dependency`, while a parent has not succeeded. That parent, which is one of the jobs in
                `after`. It may be running already, so follow `next_commands` instead of triggering it.
              type: object
              additionalProperties: false
              required: [id, rolling]
              properties:
                id:
                  description: That job.
                  $ref: "#/components/schemas/ScheduleId"
                rolling:
                  description: Whether it is a rolling job.
                  type: boolean
        running:
          description: Whether a confirmed lock is held.
          type: boolean
        holders:
          description: The confirmed locks.
          type: array
          maxItems: 256
          items:
            type: object
            additionalProperties: false
            required: [holder, token, occurrence, started_at]
            properties:
              holder:
                description: The holder of the lock.
                $ref: "#/components/schemas/Holder"
              token:
                description: The fencing token.
                $ref: "#/components/schemas/Token"
              occurrence:
                description: The occurrence, if it has one.
                type: [string, "null"]
                maxLength: 128
              started_at:
                description: When it was granted.
                $ref: "#/components/schemas/Instant"
              phase: *lock_phase
              phase_since: *lock_phase_since
        consecutive_problems:
          description: Retained firings, or runs, that failed or were missed since the last success. A rolling job that is `ok` can have some, on a host that it ignores.
          type: integer
          minimum: 0
        last_success_at:
          description: When the last successful run ended.
          $ref: "#/components/schemas/Job/properties/since"
        unreported:
          description: Only with `released`, or if that success is presumed because its lock was left to expire without a report.
          type: boolean
          const: true
        released:
          description: Only if the last finished run was released with the outcome `ended`, which does not change `last_success_at`.
          type: boolean
          const: true
        last_problem:
          description: |
            The newest retained problem, also after a recovery. While a rolling job has another problem, such as a host that is
            down, a repaired one is left out.
          type: [object, "null"]
          additionalProperties: false
          required: [at, state, reason, occurrence, planned_at, holder, exit_code, message, round]
          properties:
            at:
              description: When it became a problem.
              $ref: "#/components/schemas/Instant"
            state:
              description: "`open` is a firing that could not start anywhere so far."
              type: string
              enum: [failed, missed, open]
            reason:
              description: A reason of the ledger, or `expired` for a run.
              type: string
              maxLength: 1024
            occurrence:
              description: The occurrence, if it has one.
              type: [string, "null"]
              maxLength: 128
            planned_at:
              description: When the firing was due; null for a run.
              $ref: "#/components/schemas/Job/properties/since"
            holder:
              description: The host that ran it or tried to.
              type: [string, "null"]
              maxLength: 256
            exit_code:
              description: The reported exit code.
              type: [integer, "null"]
              minimum: -2147483648
            message:
              description: The reported output.
              type: [string, "null"]
              maxLength: 1024
            round:
              description: The `text` of its round; null unless the job is rolling.
              type: [string, "null"]
              maxLength: 2048
        next_at:
          description: The next planned firing.
          $ref: "#/components/schemas/Job/properties/since"
        cron:
          description: The timetable's expression.
          type: [string, "null"]
          maxLength: 512
        every_ms:
          description: The timetable's period.
          type: [integer, "null"]
          minimum: 0
        timezone:
          description: The timetable's time zone.
          type: [string, "null"]
          maxLength: 128
        conflicts:
          description: How many hosts declare another timetable or other constraints than those in force.
          type: integer
          minimum: 0
        group:
          description: The group of the policy, or else of the constraints.
          type: [string, "null"]
          maxLength: 256
        estimated_duration_ms:
          description: The estimate of the lock, else of the timetable, else of the policy.
          type: [integer, "null"]
          minimum: 0
        usual_duration_ms:
          description: The median of the retained successful runs.
          type: [integer, "null"]
          minimum: 0
        description:
          description: From the timetable, else from the policy.
          type: [string, "null"]
          maxLength: 1024
        source:
          description: The file and line that declare the job.
          type: [string, "null"]
          maxLength: 256
        agentless:
          description: Only if no agent has the job, so that the keys of an agent's file don't apply to it.
          type: boolean
          const: true
        host_failed:
          description: >-
            Only for `JOB@HOST`, while a failure of that host counts towards `max_failures`. A trigger for the host then
            waits neither for the job's halt nor for its parents.
          type: boolean
          const: true
        scripted:
          description: >-
            Only if no agent has the job, and its last acquire let the service name the firing, as a form with `cron` does.
            Such a script gets a trigger when it next runs, but no rerun unless it sends `reruns`.
          type: boolean
          const: true
        failed_hosts:
          description: Only if there are any, and not for a rolling job. Up to 20 hosts on which it has failed since its last success, for the reason of `last_problem`.
          type: array
          maxItems: 20
          items: {type: string, maxLength: 256}
        acknowledgement:
          description: Present while an acknowledgement covers all causes and hosts of the job's problem.
          type: object
          additionalProperties: false
          required: [at, actor, reason, token_name, expires_at, until_success]
          properties:
            at:
              description: When it was done.
              $ref: "#/components/schemas/Instant"
            actor:
              description: Who did it, as the client states it; otherwise the API token's name, or `anonymous`.
              type: string
              maxLength: 256
            reason:
              description: Why.
              type: string
              maxLength: 1024
            token_name:
              description: The name of the API token; null if the node requires none.
              type: [string, "null"]
              maxLength: 256
            expires_at:
              description: When it ends at the latest.
              $ref: "#/components/schemas/Instant"
            until_success:
              description: Whether the job's next success ends it.
              type: boolean
        planned_pauses:
          description: Only if there are any. The pauses of the job or its hosts that have not begun, earliest first.
          type: array
          maxItems: 400
          items:
            type: object
            additionalProperties: false
            required: [scope, actor, reason, starts_at, expires_at]
            properties:
              scope: {$ref: "#/components/schemas/FreezeScope"}
              actor: *freeze_actor
              reason: *freeze_reason
              starts_at:
                description: When it begins.
                $ref: "#/components/schemas/Instant"
              expires_at:
                description: When it ends.
                $ref: "#/components/schemas/Instant"
              partial:
                description: Only if true. Its scope names hosts of a rolling job.
                type: boolean
        freeze:
          description: The freeze that pauses the job, also if it is `failing` as `overdue`; of several, the one that ends last.
          type: [object, "null"]
          additionalProperties: false
          required: [scope, actor, reason, expires_at]
          properties:
            scope:
              description: What it covers.
              $ref: "#/components/schemas/FreezeScope"
            actor:
              description: Who set it.
              type: string
              maxLength: 256
            reason:
              description: Why.
              type: string
              maxLength: 1024
            expires_at:
              description: When it ends.
              $ref: "#/components/schemas/Instant"
        constraints:
          description: The constraints in force; null if there are none.
          type: [object, "null"]
          additionalProperties: false
          required: [hosts, parallel, pause_ms, on_error, group, after]
          properties:
            hosts:
              description: >-
                `each` for a rolling job. For any other job, `parallel`, `pause_ms` and `on_error` are null.
              type: string
              enum: [one, each]
            parallel:
              description: Hosts at a time, a percentage such as `25%`, or `all`.
              type: [integer, string, "null"]
              minimum: 1
              maxLength: 4
            pause_ms:
              description: The time before a slot goes to the next host.
              type: [integer, "null"]
              minimum: 0
            on_error:
              description: With `stop`, a failure halts the other hosts.
              type: [string, "null"]
              enum: [stop, continue, null]
            group:
              description: The group that the hosts declare.
              type: [string, "null"]
              maxLength: 256
            after:
              description: The jobs that must have succeeded first.
              type: array
              maxItems: 8
              items: {$ref: "#/components/schemas/ScheduleId"}
            max_failures:
              description: Only if it is not 0. How many hosts, or what percentage, may have failed or be absent without a halt.
              type: [integer, string]
              minimum: 1
              maxLength: 4
            stage:
              description: Only if there is one. `reported`, or for one member its number. The rounds have the stage of each host.
              type: [integer, string]
              minimum: 0
              maxLength: 8
            reboots:
              description: Only if the job may reboot its hosts.
              type: boolean
              const: true
        halt:
          description: The halt that keeps this job's hosts out; null if there is none, also while `max_failures` is not exceeded.
          type: [object, "null"]
          additionalProperties: false
          required: [host, job, group, reason, since]
          properties:
            host:
              description: The host that caused it; `another-host` if the API token does not cover its job.
              $ref: "#/components/schemas/Holder"
            job:
              description: This job or another of its group; `*` if the API token does not cover it.
              type: string
              maxLength: 256
            group:
              description: The group that it halts too.
              type: [string, "null"]
              maxLength: 256
            reason:
              description: Why the run failed, as in the ledger, or `host_down` for an absent host.
              type: string
              maxLength: 32
            since:
              description: When it began.
              $ref: "#/components/schemas/Instant"
            agent: *job_agent
        round:
          description: |
            The newest round for all hosts that is running, or else the newest, with each host's newest retry in place of its turn.
            If the job has had only retries, the newest of those. Null if there is no round.
          oneOf: [{$ref: "#/components/schemas/Round"}, {type: "null"}]
        next_commands:
          description: >-
            The next step for its problem or halt, as in `next` of a problem. For a single job, also the step for its wait for a parent.
            Absent if there is no advice, and empty if there is only an `alternative`.
          type: array
          maxItems: 64
          items: {type: string, maxLength: 4096}
        alternative: {$ref: "#/components/schemas/StatusEntry/properties/alternative"}
        problems:
          description: Only with `detail=true`, or for a single job. The job's problem, if it has one.
          type: array
          maxItems: 16
          items: {$ref: "#/components/schemas/StatusEntry"}
        notes:
          description: Only with `detail=true`, or for a single job. The job's notes.
          type: array
          maxItems: 16
          items: {$ref: "#/components/schemas/StatusEntry"}
        recent:
          description: The newest 20 firings, or the runs if the job has no ledger. Of a rolling job, up to 100 of its `hosts`.
          type: array
          maxItems: 100
          items: {$ref: "#/components/schemas/RecentFiring"}
        upcoming:
          description: The next planned firings.
          type: array
          maxItems: 20
          items: {$ref: "#/components/schemas/Instant"}
        hosts:
          description: The first hosts, by name, whose agents list the job. Of a rolling job, preferably those with a problem.
          type: array
          maxItems: 20
          items:
            type: object
            additionalProperties: false
            required: [name, state, drained, cannot_start]
            properties:
              name:
                description: The host.
                $ref: "#/components/schemas/Holder"
              state:
                description: The state of its agents that list the job; null for a member without an agent.
                type: [string, "null"]
                enum: [up, stopped, down, null]
              drained:
                description: Whether it is drained.
                type: boolean
              rebooting:
                description: Only while it reboots for a rolling job, this one or another.
                type: boolean
                const: true
              cannot_start:
                description: Why it cannot start the job; null if it can.
                type: [string, "null"]
                maxLength: 256
    RecentFiring:
      description: A record of the ledger, or a run in the same shape.
      type: object
      additionalProperties: false
      required:
        [planned_at, occurrence, state, reason, attempts, holder, token, started_at, ended_at, exit_code, message, count]
      properties:
        planned_at:
          description: When the firing was due; of a run, the same as `started_at`.
          $ref: "#/components/schemas/Instant"
        occurrence:
          description: The occurrence, if it has one.
          type: [string, "null"]
          maxLength: 128
        state: {$ref: "#/components/schemas/Firing/properties/state"}
        reason: {$ref: "#/components/schemas/Firing/properties/reason"}
        attempts: {$ref: "#/components/schemas/Firing/properties/attempts"}
        holder: {$ref: "#/components/schemas/Firing/properties/holder"}
        token: {$ref: "#/components/schemas/Firing/properties/token"}
        started_at: {$ref: "#/components/schemas/Firing/properties/started_at"}
        ended_at: *firing_ended_at
        exit_code: {$ref: "#/components/schemas/Firing/properties/exit_code"}
        message: {$ref: "#/components/schemas/Firing/properties/message"}
        count: {$ref: "#/components/schemas/Firing/properties/count"}
        first_planned_at: {$ref: "#/components/schemas/Firing/properties/first_planned_at"}
        pending_reason: {$ref: "#/components/schemas/Firing/properties/pending_reason"}
        unreported: *firing_unreported
        released: {$ref: "#/components/schemas/Firing/properties/released"}
        outlived_lock: {$ref: "#/components/schemas/Run/properties/outlived_lock"}
        duration_ms: *firing_duration_ms
        rebooted: {$ref: "#/components/schemas/Firing/properties/rebooted"}
        awaits_reboot: {$ref: "#/components/schemas/Firing/properties/awaits_reboot"}
        trigger: {$ref: "#/components/schemas/Firing/properties/trigger"}
        ahead: {$ref: "#/components/schemas/Firing/properties/ahead"}
        unplanned: {$ref: "#/components/schemas/Firing/properties/unplanned"}
        forced: {$ref: "#/components/schemas/Firing/properties/forced"}
        rerun_of: {$ref: "#/components/schemas/Firing/properties/rerun_of"}
        shares_run_with: {$ref: "#/components/schemas/Firing/properties/shares_run_with"}
        host:
          description: Only for a rolling job. The host whose record it is.
          $ref: "#/components/schemas/Holder"
        stage:
          description: Only in a round, if the host has a stage. The stage that the host has now.
          type: integer
          minimum: 0
        progress:
          description: Only in a round, if there is more to say than the state. A text for people, such as `waits for stage 1`.
          type: string
          maxLength: 512
        waits_for: *reboot_waits_for
    Round:
      description: One firing of a rolling job on all of its hosts.
      type: object
      additionalProperties: false
      required: [occurrence, planned_at, rerun_of, state, total, succeeded, skipped, waiting, running, missed, failed, text]
      properties:
        occurrence: *firing_occurrence
        planned_at:
          description: When the firing was due.
          $ref: "#/components/schemas/Instant"
        rerun_of:
          description: The firing that this trigger repeats, or null.
          $ref: "#/components/schemas/Job/properties/since"
        state:
          description: >-
            The first of `running`, `open`, `failed`, `missed` and `succeeded` that applies to any host; `missed` if all hosts
            skipped the round.
          type: string
          enum: [open, running, succeeded, failed, missed]
        total:
          description: >-
            The number of its hosts: the sum of `succeeded`, `skipped`, `waiting`, `running`, `missed` and `failed`.
          type: integer
          minimum: 0
        late:
          description: Only if there are any. Hosts that got the job after the round had begun. They are not in `total`; `text` names them.
          type: integer
          minimum: 1
        rebooted:
          description: Only if there are any. Hosts whose turn included a reboot.
          type: integer
          minimum: 1
        unreported: *firing_unreported
        released: {$ref: "#/components/schemas/Firing/properties/released"}
        retried:
          description: Only if there are any. Hosts that are counted by a retry instead of their turn.
          type: integer
          minimum: 1
        succeeded:
          description: Hosts that have succeeded, or have reported the outcome `ended`.
          type: integer
          minimum: 0
        skipped:
          description: Hosts that skipped it, or were drained or paused.
          type: integer
          minimum: 0
        waiting:
          description: Hosts that can still start.
          type: integer
          minimum: 0
        running:
          description: Hosts that are running.
          type: integer
          minimum: 0
        missed:
          description: Hosts that never started, for any other reason.
          type: integer
          minimum: 0
        failed:
          description: Hosts that failed and will not try again.
          type: integer
          minimum: 0
        paused:
          description: Only if true. A host that `text` names is waiting because a pause refused its last request.
          type: boolean
        text:
          description: A summary for people, which names up to 3 hosts.
          type: string
          maxLength: 2048
        hosts:
          description: Only in the list of rounds. Each host's record. Those beyond 2 MiB of the response have no `message`.
          type: array
          maxItems: 1010000 # one for each schedule at most, since former members count
          items: {$ref: "#/components/schemas/RecentFiring"}
    RoundList:
      description: The rounds of a job.
      type: object
      additionalProperties: false
      required: [rounds, more]
      properties:
        rounds:
          description: Newest first.
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/Round"}
        more:
          description: Whether older rounds were left out. `before` lists them.
          type: boolean
    Report:
      description: A page of the report.
      type: object
      additionalProperties: false
      required: [now, rows, next]
      properties:
        now:
          description: The cluster's time, from which ages are counted.
          $ref: "#/components/schemas/Instant"
        rows:
          description: At most `limit` rows.
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/ReportRow"}
        next:
          description: The `after` of the next page; null on the last one.
          type: [string, "null"]
          maxLength: 256
    ReportRow:
      description: One host of one rolling job. Its last success and last reboot outlive its runs and firings.
      type: object
      additionalProperties: false
      required: [job, host, last_success_at, last_result, last_reboot_at, agent, rebooting, drained, paused, halts, stage, rank]
      properties:
        job: {$ref: "#/components/schemas/ScheduleId"}
        host: {$ref: "#/components/schemas/Holder"}
        last_success_at:
          description: When its last successful run ended, or null.
          $ref: "#/components/schemas/Job/properties/since"
        last_result:
          description: Its running turn, or else its newest one; null before the first.
          type: [object, "null"]
          additionalProperties: false
          required: [state, at, reason]
          properties:
            state:
              description: As a round counts it, but `failed` also between two attempts.
              type: string
              enum: [succeeded, skipped, waiting, running, missed, failed]
            at:
              description: When it ended, or else started, or else was due.
              $ref: "#/components/schemas/Instant"
            reason: {$ref: "#/components/schemas/Firing/properties/reason"}
            exit_code: {$ref: "#/components/schemas/Firing/properties/exit_code"}
            outlived_lock: {$ref: "#/components/schemas/Run/properties/outlived_lock"}
            duration_ms: *firing_duration_ms
            rebooted: {$ref: "#/components/schemas/Firing/properties/rebooted"}
            unreported: *firing_unreported
            released: {$ref: "#/components/schemas/Firing/properties/released"}
            progress: {$ref: "#/components/schemas/RecentFiring/properties/progress"}
        last_reboot_at:
          description: When it last returned from a reboot in a turn of this job, or began one that it did not return from; or null.
          $ref: "#/components/schemas/Job/properties/since"
        agent:
          description: >-
            The state of the host's agent that has the job; null without one, as under `baton run`. `forgotten`: it was gone for its
            `forget_after_ms`. Unless that is below a day, the row stays for 40 more days, or until the host is deleted.
          type: [string, "null"]
          enum: [up, stopped, down, forgotten, null]
        rebooting:
          description: Whether the host is rebooting now, for any job.
          type: boolean
        drained:
          description: Whether the host is drained.
          type: boolean
        paused:
          description: Whether a pause covers the job on this host.
          type: boolean
        halts:
          description: Whether the job is halted, and this host's failure or absence counts towards that.
          type: boolean
        stage:
          description: Its fixed or last reported stage. Hosts without one go last.
          type: [integer, "null"]
          minimum: 0
          maximum: 9007199254740991
        rank:
          description: Within a stage, lower ranks go first in the next round. Hosts that have never started have 0.
          type: integer
          minimum: 0
          maximum: 9007199254740991
    StatusEntry:
      description: A problem or a note.
      type: object
      additionalProperties: false
      required: [kind, name, code, text, since, jobs, hosts, next, acknowledged]
      properties:
        kind:
          description: "What it is about: `job`, `host` or `cluster`. Later versions may add kinds."
          type: string
          maxLength: 64
        name:
          description: The job, host or node; null for the whole cluster.
          type: [string, "null"]
          maxLength: 256
        code:
          description: The cause, such as `exit_code`, `down` or `slow_run`. The manual's page "States and reasons" lists the codes.
          type: string
          maxLength: 64
        text:
          description: The cause in words, without job output.
          type: string
          maxLength: 16384
        since:
          description: When it began; null if that is unknown.
          type: [string, "null"]
          format: date-time
          maxLength: 24
        jobs:
          description: The jobs that it affects.
          type: array
          maxItems: 10000
          items: {type: string, maxLength: 256}
        hosts:
          description: The hosts that it affects.
          type: array
          maxItems: 2048
          items: {type: string, maxLength: 256}
        next:
          description: >-
            At most one command, quoted for a shell, which is safe to run once the fault is repaired. It takes one step towards the
            end of the problem, or shows what to wait for or decide. Read the status again for the step after it. The command ends
            a pause or a drain only if that is itself the problem.
          type: array
          maxItems: 8192
          items: {type: string, maxLength: 4096}
        alternative:
          description: Only if there is one. Another command that you could run instead, preceded by its purpose and its effects.
          type: string
          maxLength: 4096
        acknowledged:
          description: Whether an admin has acknowledged it. It then raises no alert.
          type: boolean
        host:
          description: The host that has the fault; null if no particular one has.
          type: [string, "null"]
          maxLength: 256
        alert_after_ms:
          description: How long the problem must last before a notifier reports it.
          type: integer
          minimum: 0
        actions:
          description: The commands of `next` as data, in the same order.
          type: array
          maxItems: 8192
          items: {$ref: "#/components/schemas/AdvisedAction"}
        alternative_action:
          description: Only with `alternative`. Its command as data.
          $ref: "#/components/schemas/AdvisedAction"
    AdvisedAction:
      description: >-
        A subcommand of `baton` with its arguments and options. Only the members that apply are present. Later versions may add
        verbs and options, so take no action that has one which you don't know.
      type: object
      additionalProperties: false
      required: [verb, options]
      properties:
        verb:
          description: The subcommand, such as `trigger`, `resume` or `host rm`. `start node` stands for starting `batond`.
          type: string
          maxLength: 256
        job:
          description: The job that it acts on, or the scope of a freeze. For `freezes`, a prefix of scopes.
          type: string
          maxLength: 256
        host:
          description: The host that it acts on. With `job`, that host's part of the rolling job, `JOB@HOST`.
          type: string
          maxLength: 256
        options:
          description: >-
            The subcommand's options, such as `remaining` or `firing`, and its other arguments: `token` of `revoke`, `group` of
            `group get`, and `node` of `member rm` and `start node`. Send a trigger's `seen` as `seen_token`.
          type: array
          maxItems: 32
          items:
            type: object
            additionalProperties: false
            required: [name, value]
            properties:
              name:
                description: Without dashes.
                type: string
                maxLength: 64
              value:
                description: Null for a flag.
                type: [string, "null"]
                maxLength: 256
        purpose:
          description: Only in `alternative_action`. When to prefer it and what it will cause, in words.
          type: string
          maxLength: 256
    JobList:
      description: A page of jobs.
      type: object
      additionalProperties: false
      required: [jobs, next, counts, problems, notes, restored, now]
      properties:
        jobs:
          description: The jobs, ordered by id.
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/Job"}
        next:
          description: Pass it as `after` for the next page; null on the last one.
          type: [string, "null"]
          maxLength: 256
        counts:
          description: >-
            Jobs by state, within the API token's prefixes, `prefix`, `search` and `timetabled`. The other parameters do not affect it.
          type: object
          additionalProperties: false
          required: [paused, no_host, stuck, failing, new, ok]
          properties:
            paused:
              description: Jobs in the state `paused`.
              type: integer
              minimum: 0
            no_host:
              description: Jobs in the state `no_host`.
              type: integer
              minimum: 0
            stuck:
              description: Jobs in the state `stuck`.
              type: integer
              minimum: 0
            failing:
              description: Jobs in the state `failing`.
              type: integer
              minimum: 0
            new:
              description: Jobs in the state `new`.
              type: integer
              minimum: 0
            ok:
              description: Jobs in the state `ok`.
              type: integer
              minimum: 0
        problems:
          description: >-
            What is wrong, within the API token's prefixes and `prefix`, regardless of `state`. It covers the first `limit` jobs
            with a problem that follow `after`, and on the first page also hosts and the cluster. One cause is listed once.
          type: array
          maxItems: 65536
          items: {$ref: "#/components/schemas/StatusEntry"}
        notes:
          description: >-
            What deserves a look but is no problem, for up to `limit` jobs. Only the first page has notes. They include the jobs
            that were removed from all hosts in the last week, in up to 1,000 entries `job_removed`, newest first. More than 50
            jobs within 10 s may share one.
          type: array
          maxItems: 8192
          items: {$ref: "#/components/schemas/StatusEntry"}
        truncated:
          description: Only if true. There may be more problems or notes than are listed.
          type: boolean
        member_health:
          description: >-
            Only on the first page. The members whose health is among `problems` and `notes`, where a change can take a second to
            appear.
          type: object
          additionalProperties: false
          required: [listed, missing]
          properties:
            listed:
              description: Their names.
              type: array
              maxItems: 31
              items: {type: string, maxLength: 256}
            missing:
              description: >-
                The other members, which are not connected to this node, have been silent for 5 s, reboot for a job, or have yet
                to report the end of an election. Read `/health` of each.
              type: array
              maxItems: 31
              items: {type: string, maxLength: 256}
        quiet_since:
          description: >-
            Only on the first page. The earliest values of `changed_since` that would select nothing. They may be rounded up.
          type: object
          additionalProperties: false
          required: [jobs, hosts]
          properties:
            jobs:
              description: No counted job has a later `last_problem.at`; null if none has one.
              $ref: "#/components/schemas/Job/properties/since"
            hosts:
              description: No host has a later `last_down_at`; null if none has one.
              $ref: "#/components/schemas/Job/properties/since"
        restored:
          description: Whether the freeze after a restore is in force.
          type: boolean
        now:
          description: The cluster's time when the list was begun.
          $ref: "#/components/schemas/Instant"
    Declaration:
      description: The result of declaring the `timetable` of an acquire.
      type: object
      additionalProperties: false
      required: [status, conflicts]
      properties:
        status:
          description: >-
            `unchanged` and `declared`: the timetable is in effect. `differs`: a different one is in effect, and `replace` was
            false or the acquire got `timetable_outdated`. `enforced`: a different one is enforced. `capacity`: a limit is reached.
            `invalid`: the cluster cannot evaluate it.
          type: string
          enum: [unchanged, declared, differs, enforced, capacity, invalid]
        detail:
          description: Only if the timetable is not in effect. A warning to show to the user.
          type: string
          minLength: 1
          maxLength: 1024
        conflicts: {$ref: "#/components/schemas/Timetable/properties/conflicts"}
    Heartbeat:
      description: The response to a heartbeat.
      type: object
      additionalProperties: false
      required: [revision, interval_ms, declare_epoch, drained, ignored, triggers]
      properties:
        revision:
          description: Identifies the agent's current report. Send it in the short form of the next heartbeat.
          type: string
          pattern: "^[0-9a-f]{16}$"
        interval_ms:
          description: The time until the next heartbeat.
          $ref: "#/components/schemas/Milliseconds"
        declare_epoch:
          description: When it changes, declare the timetables again with `replace` set to false.
          $ref: "#/components/schemas/Index"
        drained: &host_drained
          description: Whether the host is drained.
          type: boolean
        cluster_time_ms:
          description: Only if the nodes agree on the time. That time, in milliseconds since 1970.
          type: integer
          format: int64
          minimum: 1
        ignored:
          description: The number of this request's `jobs` that are outside the API token's prefixes.
          type: integer
          minimum: 0
        triggers:
          description: The open and running triggers of up to 200 of the agent's jobs.
          type: array
          maxItems: 1600
          items: {$ref: "#/components/schemas/JobTrigger"}
        more_triggers:
          description: Only if more jobs have triggers. `GET /timetables?triggered=true` lists them all.
          type: boolean
          const: true
    JobTrigger:
      description: A triggered firing, with its schedule.
      type: object
      additionalProperties: false
      required:
        [schedule_id, planned_at, occurrence, state, reason, attempts, holder, token, started_at, ended_at, exit_code, message,
         count, trigger]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        planned_at: {$ref: "#/components/schemas/Firing/properties/planned_at"}
        occurrence: *firing_occurrence
        state: {$ref: "#/components/schemas/Firing/properties/state"}
        reason: {type: "null"}
        attempts: {$ref: "#/components/schemas/Firing/properties/attempts"}
        holder: {$ref: "#/components/schemas/Firing/properties/holder"}
        token: {$ref: "#/components/schemas/Firing/properties/token"}
        started_at: {$ref: "#/components/schemas/Firing/properties/started_at"}
        ended_at: *firing_ended_at
        exit_code: {$ref: "#/components/schemas/Firing/properties/exit_code"}
        message: {$ref: "#/components/schemas/Firing/properties/message"}
        count: {$ref: "#/components/schemas/Firing/properties/count"}
        pending_reason: {$ref: "#/components/schemas/Firing/properties/pending_reason"}
        trigger: {$ref: "#/components/schemas/Firing/properties/trigger"}
        forced: {$ref: "#/components/schemas/Firing/properties/forced"}
        rerun_of: {$ref: "#/components/schemas/Firing/properties/rerun_of"}
        shares_run_with: {$ref: "#/components/schemas/Firing/properties/shares_run_with"}
    CannotStart:
      description: A job that cannot start on a host.
      type: object
      additionalProperties: false
      required: [id, message]
      properties:
        id: {$ref: "#/components/schemas/ScheduleId"}
        message:
          description: Why, in at most 256 bytes of UTF-8. Control characters become spaces.
          type: string
          minLength: 1
          maxLength: 256
    Host:
      description: A holder name with its agents and its drain.
      type: object
      additionalProperties: false
      required:
        [name, state, since, last_seen_at, last_down_at, version, drained, drain, job_count, jobs, running, cannot_start, agents]
      properties:
        name: {$ref: "#/components/schemas/Holder"}
        state:
          description: >-
            `up` if an agent is up, otherwise the state of the agent that left last. `unknown` for a drained holder without an
            agent.
          type: string
          enum: [up, stopped, down, unknown]
        since:
          description: When it entered this state; null without an agent.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
        last_seen_at:
          description: The last heartbeat that this node knows of; null without an agent.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
        last_down_at: &host_last_down_at
          description: When an agent was last marked down, other than during a reboot; null if none ever was.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
        version: &host_version
          description: The version of the agent that decides the state; null if it is not known.
          type: [string, "null"]
          maxLength: 64
        phase:
          description: Only while the host reboots for a rolling job, until it is verified or late. It is then no problem in any state.
          type: string
          enum: [verifying, rebooting]
        phase_since: *lock_phase_since
        idle:
          description: >-
            Present, and true, only if the host has no job, node or lock, takes no part in a rolling job, and has no agent with
            `rejected` or `over_limit`. It is then no problem when it is down.
          type: boolean
        drained: *host_drained
        drain:
          description: Null unless the host is drained.
          oneOf:
            - $ref: "#/components/schemas/Drain"
            - type: "null"
        job_count:
          description: The number of jobs of its agents.
          type: integer
          minimum: 0
        jobs:
          description: Their ids in ascending order. A list shows the first 100.
          type: array
          maxItems: 10000
          items: {$ref: "#/components/schemas/ScheduleId"}
        running:
          description: The locks that this holder has, except those of notifiers. A list shows the first 100.
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/HostLock"}
        cannot_start:
          description: The jobs that its agents report as unable to start.
          type: array
          maxItems: 1024
          items: {$ref: "#/components/schemas/CannotStart"}
        agents:
          description: Ordered by name.
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/Agent"}
    HostLock:
      description: A lock that a host holds.
      type: object
      additionalProperties: false
      required: [schedule_id, token, acquired_at]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        token: {$ref: "#/components/schemas/Token"}
        acquired_at: {$ref: "#/components/schemas/Instant"}
        phase: *lock_phase
        phase_since: *lock_phase_since
    Agent:
      description: One agent of a host.
      type: object
      additionalProperties: false
      required: [name, state, since, last_seen_at, last_down_at, version, job_count]
      properties:
        name: {$ref: "#/components/schemas/AgentName"}
        state:
          description: "`stopped` after a clean exit, and `down` after 30 s without a heartbeat."
          type: string
          enum: [up, stopped, down]
        since:
          description: When it entered this state.
          $ref: "#/components/schemas/Instant"
        last_seen_at:
          description: The last heartbeat that this node knows of.
          $ref: "#/components/schemas/Instant"
        last_down_at: *host_last_down_at
        version: *host_version
        rejected:
          description: >-
            Only if it has rejected its file. The file, the line and the cause, if the API token covers all of its jobs.
          type: string
          maxLength: 1024
        over_limit:
          description: Only if it can't list all of its jobs. The limit, if the API token covers all of its listed jobs.
          type: string
          maxLength: 1024
        job_count:
          description: The number of its jobs.
          type: integer
          minimum: 0
    HostList:
      description: A page of hosts.
      type: object
      additionalProperties: false
      required: [counts, hosts, next]
      properties:
        counts: {$ref: "#/components/schemas/HostCounts"}
        hosts:
          description: At most `limit` hosts.
          type: array
          maxItems: 1000
          items: {$ref: "#/components/schemas/Host"}
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: [string, "null"]
          maxLength: 256
    HostCounts:
      description: All hosts that the API token and `prefix` select, whatever the other parameters say.
      type: object
      additionalProperties: false
      required: [up, stopped, down, drained]
      properties:
        up:
          description: Hosts that are up.
          type: integer
          minimum: 0
        stopped:
          description: Hosts that have stopped.
          type: integer
          minimum: 0
        down:
          description: Hosts that are down.
          type: integer
          minimum: 0
        drained:
          description: Hosts that are drained, in any state.
          type: integer
          minimum: 0
    Drain:
      description: A drain.
      type: object
      additionalProperties: false
      required: [actor, reason, created_at, expires_at]
      properties:
        actor: *freeze_actor
        reason: *freeze_reason
        created_at:
          description: When the host was drained.
          $ref: "#/components/schemas/Instant"
        expires_at: &drain_expires_at
          description: When the drain ends; null if it lasts until it is deleted.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
    HostDrain:
      description: A drain that was set or ended.
      type: object
      additionalProperties: false
      required: [host, drained, drain]
      properties:
        host: {$ref: "#/components/schemas/Holder"}
        drained: *host_drained
        drain: {$ref: "#/components/schemas/Drain"}
    ForgottenHost:
      description: A host whose agents were forgotten.
      type: object
      additionalProperties: false
      required: [host, forgotten]
      properties:
        host: {$ref: "#/components/schemas/Holder"}
        forgotten:
          description: The number of these agents.
          type: integer
          minimum: 0
    NotifierId:
      description: The name of a notifier.
      type: object
      additionalProperties: false
      required: [schedule_id]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
    Notifier:
      description: A notifier with its state.
      type: object
      additionalProperties: false
      required: [schedule_id, state]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        state:
          description: Null if none was stored.
          type: [string, "null"]
          maxLength: 131072
    Cleared:
      description: The occurrence history was cleared.
      type: object
      additionalProperties: false
      required: [schedule_id, cleared]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        cleared: {const: true}
    Purged:
      description: All data of the schedule was deleted.
      type: object
      additionalProperties: false
      required: [schedule_id, purged]
      properties:
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        purged: {const: true}
        hosts:
          description: How many hosts of a rolling job were purged with it. Absent if none.
          type: integer
          minimum: 1

    # ---- events ----
    GrantEvent:
      description: A lock was granted or renewed.
      type: object
      additionalProperties: false
      required:
        [at, schedule_id, holder, token, ttl_ms, remaining_ms, acquired_at, expires_at, occurrence, attempt, group]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        schedule_id: {$ref: "#/components/schemas/HeldLock/properties/schedule_id"}
        holder: {$ref: "#/components/schemas/HeldLock/properties/holder"}
        token: {$ref: "#/components/schemas/HeldLock/properties/token"}
        ttl_ms: {$ref: "#/components/schemas/HeldLock/properties/ttl_ms"}
        remaining_ms: {$ref: "#/components/schemas/HeldLock/properties/remaining_ms"}
        acquired_at: {$ref: "#/components/schemas/HeldLock/properties/acquired_at"}
        expires_at: {$ref: "#/components/schemas/HeldLock/properties/expires_at"}
        occurrence: {$ref: "#/components/schemas/HeldLock/properties/occurrence"}
        attempt: {$ref: "#/components/schemas/HeldLock/properties/attempt"}
        group:
          description: The group in which the grant occupies or occupied a slot; null if there is none.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
        provisional: {$ref: "#/components/schemas/Grant/properties/provisional"}
        release: {$ref: "#/components/schemas/Grant/properties/release"}
        phase: *lock_phase
        phase_since: *lock_phase_since
        job: &event_job
          description: Only if the schedule belongs to a rolling job. That job's id.
          $ref: "#/components/schemas/ScheduleId"
    RunEvent:
      description: A lock was released or has expired. Also sent when a holder reports its job's outcome late (`late_outcome`).
      type: object
      additionalProperties: false
      required:
        [at, schedule_id, token, holder, occurrence, attempt, outcome, late_outcome, acquired_at, ended_at, duration_ms,
         actor, reason, group]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        token: {$ref: "#/components/schemas/Run/properties/token"}
        holder: {$ref: "#/components/schemas/Run/properties/holder"}
        occurrence: {$ref: "#/components/schemas/Run/properties/occurrence"}
        attempt: {$ref: "#/components/schemas/Run/properties/attempt"}
        outcome: {$ref: "#/components/schemas/Run/properties/outcome"}
        late_outcome: {$ref: "#/components/schemas/Run/properties/late_outcome"}
        unreported: {$ref: "#/components/schemas/Run/properties/unreported"}
        outlived_lock: {$ref: "#/components/schemas/Run/properties/outlived_lock"}
        acquired_at: {$ref: "#/components/schemas/Run/properties/acquired_at"}
        ended_at: {$ref: "#/components/schemas/Run/properties/ended_at"}
        duration_ms: {$ref: "#/components/schemas/Run/properties/duration_ms"}
        actor: *run_actor
        reason: *run_reason
        group:
          description: The group in which the grant occupies or occupied a slot; null if there is none.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
        exit_code: *run_exit_code
        message: *run_message
        job: *event_job
    RevokedEvent:
      description: A lock was revoked.
      type: object
      additionalProperties: false
      required:
        [at, schedule_id, token, holder, occurrence, attempt, outcome, late_outcome, acquired_at, ended_at, duration_ms,
         actor, reason, group, freed]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        token: {$ref: "#/components/schemas/Run/properties/token"}
        holder: {$ref: "#/components/schemas/Run/properties/holder"}
        occurrence: {$ref: "#/components/schemas/Run/properties/occurrence"}
        attempt: {$ref: "#/components/schemas/Run/properties/attempt"}
        outcome: {$ref: "#/components/schemas/Run/properties/outcome"}
        late_outcome:
          description: Always null, because the holder has not reported an outcome yet. Included for consistency with a run.
          type: "null"
        acquired_at: {$ref: "#/components/schemas/Run/properties/acquired_at"}
        ended_at: {$ref: "#/components/schemas/Run/properties/ended_at"}
        duration_ms: {$ref: "#/components/schemas/Run/properties/duration_ms"}
        actor: *run_actor
        reason: *run_reason
        group:
          description: The group in which the grant occupies or occupied a slot; null if there is none.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
        freed:
          description: >-
            Whether the slot was freed. Otherwise it stays occupied until its holder releases it or its deadline passes.
          type: boolean
        job: *event_job
    PolicyEvent:
      description: A policy was set or deleted.
      type: object
      additionalProperties: false
      required:
        [at, schedule_id, estimated_duration_ms, safety_margin_ms, max_ttl_ms, min_hold_ms, slots, group, max_attempts,
         expected_every_ms, description, deleted]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        schedule_id: {$ref: "#/components/schemas/Schedule/properties/schedule_id"}
        estimated_duration_ms: {$ref: "#/components/schemas/Schedule/properties/estimated_duration_ms"}
        safety_margin_ms: {$ref: "#/components/schemas/Schedule/properties/safety_margin_ms"}
        max_ttl_ms: {$ref: "#/components/schemas/Schedule/properties/max_ttl_ms"}
        min_hold_ms: {$ref: "#/components/schemas/Schedule/properties/min_hold_ms"}
        slots: {$ref: "#/components/schemas/Schedule/properties/slots"}
        group: {$ref: "#/components/schemas/Schedule/properties/group"}
        max_attempts: {$ref: "#/components/schemas/Schedule/properties/max_attempts"}
        expected_every_ms: {$ref: "#/components/schemas/Schedule/properties/expected_every_ms"}
        description: {$ref: "#/components/schemas/Schedule/properties/description"}
        deleted:
          description: Whether the policy was deleted. The other fields then show its last state.
          type: boolean
    GroupEvent:
      description: A group was set or deleted.
      type: object
      additionalProperties: false
      required:
        [at, name, slots, held, schedules, deleted]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        name: {$ref: "#/components/schemas/Group/properties/name"}
        slots: *group_slots
        held: {$ref: "#/components/schemas/Group/properties/held"}
        schedules: {$ref: "#/components/schemas/Group/properties/schedules"}
        deleted:
          description: Whether the group was deleted. The other fields then show its last state.
          type: boolean
    FreezeEvent:
      description: A freeze was set or has ended.
      type: object
      additionalProperties: false
      required:
        [at, scope, reason, actor, ttl_ms, remaining_ms, created_at, expires_at, ended]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        scope: {$ref: "#/components/schemas/Freeze/properties/scope"}
        reason: *freeze_reason
        actor: *freeze_actor
        ttl_ms: *freeze_ttl
        remaining_ms: *freeze_remaining
        created_at: {$ref: "#/components/schemas/Freeze/properties/created_at"}
        expires_at: {$ref: "#/components/schemas/Freeze/properties/expires_at"}
        ended:
          description: Whether the freeze has ended, because it was lifted or has expired.
          type: boolean
    MemberEvent:
      description: The membership changed.
      type: object
      additionalProperties: false
      required:
        [at, name, id, state]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        name:
          description: The node that is joining or leaving.
          $ref: "#/components/schemas/NodeName"
        id:
          description: Its member id, which is never reused.
          $ref: "#/components/schemas/MemberId"
        state:
          description: Its new state. `joined` means that it is a voter, `removed` that it is no longer a member.
          type: string
          enum: [joining, joined, leaving, removed]
    FiringEvent:
      description: A firing was missed or has failed. A gap is one event with a `count`.
      type: object
      additionalProperties: false
      required:
        [at, schedule_id, planned_at, occurrence, state, reason, attempts, holder, token, started_at, ended_at, exit_code,
         message, count]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        planned_at: {$ref: "#/components/schemas/Firing/properties/planned_at"}
        occurrence: *firing_occurrence
        state: {$ref: "#/components/schemas/Firing/properties/state"}
        reason: {$ref: "#/components/schemas/Firing/properties/reason"}
        attempts: {$ref: "#/components/schemas/Firing/properties/attempts"}
        holder: *firing_holder
        token: *firing_token
        started_at: {$ref: "#/components/schemas/Firing/properties/started_at"}
        ended_at: *firing_ended_at
        exit_code: *firing_exit_code
        message: *firing_message
        count: {$ref: "#/components/schemas/Firing/properties/count"}
        first_planned_at: {$ref: "#/components/schemas/Firing/properties/first_planned_at"}
        trigger: {$ref: "#/components/schemas/Firing/properties/trigger"}
        ahead: *firing_ahead
        unplanned: *firing_unplanned
        outlived_lock: {$ref: "#/components/schemas/Run/properties/outlived_lock"}
        duration_ms: *firing_duration_ms
        rebooted: {$ref: "#/components/schemas/Firing/properties/rebooted"}
        forced: {$ref: "#/components/schemas/Firing/properties/forced"}
        rerun_of: {$ref: "#/components/schemas/Firing/properties/rerun_of"}
        shares_run_with: {$ref: "#/components/schemas/Firing/properties/shares_run_with"}
        job: *event_job
    TriggeredEvent:
      description: An admin triggered an extra firing. The fields are those of an open record that has not run yet.
      type: object
      additionalProperties: false
      required:
        [at, schedule_id, planned_at, occurrence, state, reason, attempts, holder, token, started_at, ended_at, exit_code,
         message, count, actor, trigger_reason]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        planned_at: {$ref: "#/components/schemas/Firing/properties/planned_at"}
        occurrence: *firing_occurrence
        state: {$ref: "#/components/schemas/Firing/properties/state"}
        attempts: {$ref: "#/components/schemas/Firing/properties/attempts"}
        count: {$ref: "#/components/schemas/Firing/properties/count"}
        pending_reason: {$ref: "#/components/schemas/Firing/properties/pending_reason"}
        trigger: {$ref: "#/components/schemas/Firing/properties/trigger"}
        reason: {type: "null"}
        holder: {type: "null"}
        token: {type: "null"}
        started_at: {type: "null"}
        ended_at: {type: "null"}
        exit_code: {type: "null"}
        message: {type: "null"}
        actor:
          description: Who triggered the firing, or null.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[!-~]+$"
        trigger_reason:
          description: The `reason` of the request, or null.
          type: [string, "null"]
          minLength: 1
          maxLength: 1024
        forced: {$ref: "#/components/schemas/Firing/properties/forced"}
        rerun_of: {$ref: "#/components/schemas/Firing/properties/rerun_of"}
        shares_run_with: {$ref: "#/components/schemas/Firing/properties/shares_run_with"}
        job: *event_job
    TimetableEvent:
      description: A timetable was set, changed or deleted.
      type: object
      additionalProperties: false
      required:
        [at, schedule_id, cron, every_ms, timezone, window_ms, max_attempts, retry_delay_ms, enforced, next_at, deleted]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        cron: *timetable_cron
        every_ms: *timetable_every_ms
        timezone: *timetable_timezone
        window_ms: *timetable_window_ms
        max_attempts: *timetable_max_attempts
        retry_delay_ms: *timetable_retry_delay_ms
        enforced: {$ref: "#/components/schemas/Timetable/properties/enforced"}
        next_at: {$ref: "#/components/schemas/Timetable/properties/next_at"}
        deleted: {$ref: "#/components/schemas/WithdrawnTimetable/properties/deleted"}
        unused:
          description: Only if the cluster deleted it, because no host had asked for a firing for 40 days.
          type: boolean
          const: true
        job: *event_job
    MismatchEvent:
      description: A host disagrees with a timetable. It is sent once per change, not per request.
      type: object
      additionalProperties: false
      required: [at, schedule_id, kind, holder, occurrence]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        kind:
          description: >-
            `conflict`: after this declaration, declarers disagree. `unplanned`: the holder requested an instant that is not in
            the timetable.
          type: string
          enum: [conflict, unplanned]
        holder: {$ref: "#/components/schemas/Declarer"}
        occurrence:
          description: The unplanned instant; null for a conflict.
          type: [string, "null"]
          minLength: 1
          maxLength: 128
          pattern: "^[!-~]+$"
    HostEvent:
      description: An agent is new, has changed its state, or was forgotten.
      type: object
      additionalProperties: false
      required: [at, host, agent, state]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        host: {$ref: "#/components/schemas/Holder"}
        agent: {$ref: "#/components/schemas/AgentName"}
        state:
          description: The agent's new state.
          type: string
          enum: [up, stopped, down, forgotten]
    DrainEvent:
      description: A drain was set or has ended.
      type: object
      additionalProperties: false
      required: [at, host, drained, actor, reason, created_at, expires_at]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        host: {$ref: "#/components/schemas/Holder"}
        drained: *host_drained
        actor: *freeze_actor
        reason: *freeze_reason
        created_at: {$ref: "#/components/schemas/Drain/properties/created_at"}
        expires_at: *drain_expires_at
    HaltEvent:
      description: >-
        An attempt that didn't succeed has halted a rolling job and its group, or that host's part in the halt has ended. A failure
        within `max_failures` has no such event.
      type: object
      additionalProperties: false
      required: [at, schedule_id, job, holder, group, reason, ended]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        job:
          description: The rolling job.
          $ref: "#/components/schemas/ScheduleId"
        holder: {$ref: "#/components/schemas/Holder"}
        group:
          description: The group that is halted too; null if there is none.
          type: [string, "null"]
          maxLength: 256
        reason:
          description: Why the attempt didn't succeed.
          type: string
          enum: [exit_code, holder_lost, revoked, interrupted, max_runtime, stopped, unverified]
        ended:
          description: Whether the halt has ended.
          type: boolean
    RefusedEvent:
      description: This node rejected an acquire.
      type: object
      additionalProperties: false
      required:
        [at, schedule_id, holder, occurrence, code, detail]
      properties:
        at:
          description: The time of the event.
          $ref: "#/components/schemas/Instant"
        schedule_id: {$ref: "#/components/schemas/ScheduleId"}
        holder: {$ref: "#/components/schemas/Holder"}
        occurrence: {$ref: "#/components/schemas/Lock/properties/occurrence"}
        code:
          description: The error code of the response.
          type: string
          maxLength: 64
          pattern: "^[a-z_]+$"
        detail:
          description: A log line of the form `schedule ID skipped — WHY`.
          type: string
          maxLength: 1024
        blocked_by:
          description: Only if the response has it.
          type: string
          enum:
            [parallel, pause, halt, host_down, dependency, parent_skipped, parent_frozen, declined, rerun,
             stage_report, reboot, stage, order]
    AdminEvent:
      description: An admin's API token was used for an admin-only operation.
      type: object
      additionalProperties: false
      required:
        [at, token_name, method, path, status]
      properties:
        at:
          description: When this node responded, by its own clock.
          $ref: "#/components/schemas/Instant"
        token_name:
          description: The name of the API token in the tokens file.
          type: string
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
        method:
          description: The request method.
          enum: [DELETE, POST, PUT]
        path:
          description: The request path, as it was sent.
          type: string
          maxLength: 32768
        status:
          description: The response status.
          type: integer
          minimum: 200
    LeaderEvent:
      description: This node observed a new leader, or the loss of the leader.
      type: object
      additionalProperties: false
      required:
        [at, leader, term]
      properties:
        at:
          description: When this node observed the change, by its own clock.
          $ref: "#/components/schemas/Instant"
        leader: {$ref: "#/components/schemas/HealthServing/properties/leader"}
        term: {$ref: "#/components/schemas/HealthServing/properties/term"}
    ResetEvent:
      description: The events after the requested id are not retained. Some may have been missed, so read the state again.
      type: object
      additionalProperties: false
      required:
        [generation, index]
      properties:
        generation:
          description: The generation of subsequent event ids.
          type: integer
          format: int64
          minimum: 0
        index:
          description: Events up to this log index will not be sent.
          $ref: "#/components/schemas/Index"

    # ---- cluster ----
    Cluster:
      description: One node's view of the membership.
      type: object
      additionalProperties: false
      required: [leader, term, commit_index, nodes, change]
      properties:
        leader: {$ref: "#/components/schemas/HealthServing/properties/leader"}
        term: {$ref: "#/components/schemas/HealthServing/properties/term"}
        commit_index: {$ref: "#/components/schemas/HealthServing/properties/commit_index"}
        nodes:
          description: All members of the cluster.
          type: array
          maxItems: 31
          items: {$ref: "#/components/schemas/ClusterNode"}
        change:
          description: The change that is in progress; null when there is none.
          oneOf:
            - $ref: "#/components/schemas/MemberChange"
            - type: "null"
        token_role:
          description: The role of the request's API token. Only on a node that requires API tokens.
          type: string
          enum: [read, lock, admin]
    ClusterNode:
      description: One member.
      type: object
      additionalProperties: false
      required: [name, role, http, raft, reachable, match_index, version]
      properties:
        name: {$ref: "#/components/schemas/NodeName"}
        role:
          description: >-
            `spare`: just added. `standby`: receives the log but doesn't vote. `voter`: a voting member.
          type: string
          enum: [voter, standby, spare]
        http:
          description: The node's client address.
          $ref: "#/components/schemas/Address"
        raft:
          description: The node's Raft address, used by the other members.
          $ref: "#/components/schemas/Address"
        reachable:
          description: Whether this node is connected to the member in both directions, and has heard from it in the last seconds.
          type: boolean
        rolled_back:
          description: >-
            Present if this node knows that the member restarted with less data than it had stored, for example from an old copy
            of its data directory. Restore its current directory, or replace the member.
          type: boolean
          enum: [true]
        match_index:
          description: The highest log index known to be replicated on the member; null unless this node is the leader.
          type: [integer, "null"]
          format: int64
          minimum: 0
        version:
          description: The member's software version; null if this node has had no contact with it since starting.
          type: [string, "null"]
          pattern: "^[0-9]+\\.[0-9]+\\.[0-9]+$"
        host:
          description: >-
            The host that this baton node runs on: the host with the node's name, or else the only host whose agent reports the
            same boot id. Absent if there is none, and for an API token with prefixes.
          type: string
          maxLength: 256
        rebooting:
          description: Present while the member's host reboots for a job, so that its absence is no problem.
          type: boolean
          enum: [true]
    MemberChange:
      description: A node that is joining or leaving.
      type: object
      additionalProperties: false
      required: [name, state]
      properties:
        name: {$ref: "#/components/schemas/NodeName"}
        state:
          description: The type of change.
          type: string
          enum: [joining, leaving]
    MemberRequest:
      description: A request to join the cluster.
      type: object
      additionalProperties: false
      required: [name, incarnation, http, raft]
      properties:
        name:
          description: The node's name.
          $ref: "#/components/schemas/NodeName"
        incarnation:
          description: A random id generated when its data directory was created, in hexadecimal.
          type: string
          minLength: 32
          maxLength: 32
          pattern: "^[0-9a-f]{32}$"
          examples: [5f0c3b8e92d14c6fa4b7d1e2c3f40516]
        http:
          description: The node's client address.
          $ref: "#/components/schemas/Address"
        raft:
          description: The node's Raft address, used by the other members.
          $ref: "#/components/schemas/Address"
    Joining:
      description: The information that a node needs to join.
      type: object
      additionalProperties: false
      required: [id, cluster_id, members]
      properties:
        id: {$ref: "#/components/schemas/MemberId"}
        cluster_id: {$ref: "#/components/schemas/ClusterId"}
        members:
          description: The existing members.
          type: array
          maxItems: 31
          items: {$ref: "#/components/schemas/MemberAddress"}
    MemberAddress:
      description: The addresses of a member.
      type: object
      additionalProperties: false
      required: [name, http, raft]
      properties:
        name: {$ref: "#/components/schemas/NodeName"}
        http: {$ref: "#/components/schemas/ClusterNode/properties/http"}
        raft: {$ref: "#/components/schemas/ClusterNode/properties/raft"}
    Leaving:
      description: The member being removed.
      type: object
      additionalProperties: false
      required: [id, name]
      properties:
        id: {$ref: "#/components/schemas/MemberId"}
        name: {$ref: "#/components/schemas/NodeName"}
    TransferRequest:
      description: The target of a leadership transfer.
      type: object
      additionalProperties: false
      properties:
        to:
          description: >-
            The name of the new leader; null for any eligible voter. Default: null.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
          examples: [n2]
    Transfer:
      description: The target of a leadership transfer.
      type: object
      additionalProperties: false
      required: [to]
      properties:
        to:
          description: The requested name; null for any eligible voter.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"

    # ---- health ----
    HealthServing:
      description: The health of a node that is serving.
      type: object
      additionalProperties: false
      required:
        [status, node, role, leader, term, commit_index, applied_index, members, version, uptime_ms, reasons]
      properties:
        status:
          description: >-
            `ok`, or `degraded`: the node is serving, but `reasons` lists problems that need attention.
          type: string
          enum: [ok, degraded]
        node:
          description: The name of this node.
          $ref: "#/components/schemas/NodeName"
        role:
          description: >-
            The node's current role. `starting` and `founding` (bootstrapping) occur before it is a member of its cluster.
          type: string
          enum: [starting, founding, follower, candidate, leader]
        leader:
          description: The name of the leader; null when none is known.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[A-Za-z0-9][A-Za-z0-9._:@~-]*$"
        term:
          description: The node's current Raft term.
          type: integer
          format: int64
          minimum: 0
        commit_index:
          description: The highest log index that the node knows to be committed.
          $ref: "#/components/schemas/Index"
        applied_index:
          description: The highest log index applied to the node's state.
          $ref: "#/components/schemas/Index"
        members:
          description: The names of the members known to this node.
          type: array
          maxItems: 31
          items: {$ref: "#/components/schemas/NodeName"}
        version:
          description: The node's software version.
          type: string
          pattern: "^[0-9]+\\.[0-9]+\\.[0-9]+$"
        uptime_ms:
          description: The uptime of the process, in milliseconds.
          $ref: "#/components/schemas/Milliseconds"
        certificate_expires_at:
          description: When the node's TLS certificate expires; null without TLS.
          $ref: "#/components/schemas/Job/properties/since"
        reasons:
          description: |
            Why the node is unavailable, and any other problems, each as `CODE: SENTENCE`. Reasons that make it unavailable:
            - `starting`, `stopping`: the process is starting or shutting down;
            - `waiting`: the cluster is bootstrapping, or this node has not joined it yet;
            - `no_leader`: no leader is known, or the node hasn't reached it for two election timeouts;
            - `catching_up`: the node hasn't yet applied everything that was committed when it started.

            Reasons that make it `degraded`:
            - `disk_low`: free disk space is low and may soon run out;
            - `leader_disk`: the leader has too little free space and no other voter could take over yet, so new locks are
              rejected on every node;
            - `disk_reserve`: this node has too little free space, so it would reject new locks if it were leader;
            - `disk_slow`: writes to this node's disk have taken more than 100 ms each for at least 2 s;
            - `snapshot_busy`: a snapshot is long overdue and couldn't be taken;
            - `certificate_expiring`, `certificate_expired`: of the node, an issuer or the CA, from 14 days before the expiry. With a
              quarter of the lifetime left it is in `notes` instead;
            - `stalled_loop`: the event loop stalled for too long;
            - `tokens_not_reloaded`, `certificates_not_reloaded`: the tokens file or a TLS file has changed and can't be used, so
              the previous one stays in use. If only some lines of the tokens file are invalid, the others apply;
            - `member_rolled_back`: a member restarted with less data than it had stored, for example from an old copy of its
              directory;
            - `member_unreachable`: another member is unreachable from this node;
            - `member_clock`: a member's wall clock is more than 2 s off the time that a majority of the voters agree on;
            - `member_timezone`: a member has other rules than this node for a time zone that a timetable uses;
            - `clock_disagreement`: no majority of the voters agrees on the time of day;
            - `timezone_missing`: this node is the leader, and lacks a time zone that a timetable uses.
          type: array
          maxItems: 128
          items:
            type: string
            pattern: "^(starting|stopping|waiting|no_leader|catching_up|leader_disk|disk_low|disk_reserve|disk_slow|snapshot_busy|stalled_loop|tokens_not_reloaded|certificates_not_reloaded|member_rolled_back|member_unreachable|member_clock|member_timezone|clock_disagreement|timezone_missing|certificate_expiring|certificate_expired): ."
        notes:
          description: Only if there are any. What does not degrade the node yet, in the form of `reasons`.
          type: array
          maxItems: 128
          items: {type: string, maxLength: 4096}
        details:
          description: Each of `reasons` and then each of `notes`, as fields.
          type: array
          maxItems: 256
          items:
            type: object
            additionalProperties: false
            required: [code, text, name, note]
            properties:
              code:
                description: One of the codes that `reasons` lists.
                type: string
                maxLength: 64
              text:
                description: The sentence, for people. Its wording may change.
                type: string
                maxLength: 4096
              name:
                description: The node that it is about; null for the whole cluster.
                $ref: "#/components/schemas/HealthServing/properties/leader"
              note:
                description: Whether it is one of `notes`, which do not degrade the node.
                type: boolean
    HealthUnavailable:
      description: The health of a node that can't serve.
      type: object
      additionalProperties: false
      required:
        [status, node, role, leader, term, commit_index, applied_index, members, version, uptime_ms, reasons]
      properties:
        status:
          description: The node can't serve; `reasons` lists why.
          type: string
          const: unavailable
        node: {$ref: "#/components/schemas/HealthServing/properties/node"}
        role: {$ref: "#/components/schemas/HealthServing/properties/role"}
        leader: {$ref: "#/components/schemas/HealthServing/properties/leader"}
        term: {$ref: "#/components/schemas/HealthServing/properties/term"}
        commit_index: {$ref: "#/components/schemas/HealthServing/properties/commit_index"}
        applied_index: {$ref: "#/components/schemas/HealthServing/properties/applied_index"}
        members: {$ref: "#/components/schemas/HealthServing/properties/members"}
        version: {$ref: "#/components/schemas/HealthServing/properties/version"}
        uptime_ms: {$ref: "#/components/schemas/HealthServing/properties/uptime_ms"}
        certificate_expires_at: {$ref: "#/components/schemas/HealthServing/properties/certificate_expires_at"}
        reasons: {$ref: "#/components/schemas/HealthServing/properties/reasons"}
        details: {$ref: "#/components/schemas/HealthServing/properties/details"}
    Live:
      type: object
      additionalProperties: false
      required: [status]
      properties:
        status:
          description: The process is alive.
          type: string
          const: ok

    # ---- problems, in the order of their statuses ----
    ProblemTitle:
      description: A short summary of the code, identical in every response with this code.
      type: string
      minLength: 1
      maxLength: 80
    ProblemDetail:
      description: A human-readable sentence that says what to do.
      type: string
      minLength: 1
      maxLength: 1024
    ProblemField:
      description: >-
        The invalid part of the request: a body field (in a batch, `locks[3].token`), `body` itself, a query parameter, a path
        parameter (`schedule_id`, `name`, `scope`) or a header. Truncated to 64 bytes.
      type: string
      maxLength: 64
    MalformedJson:
      description: The body isn't a JSON object. `detail` gives the line and column of the error.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, field]
      properties:
        type: {const: "urn:baton:problem:malformed_json"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 400}
        code: {const: malformed_json}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        field: {$ref: "#/components/schemas/ProblemField"}
    InvalidField:
      description: >-
        A field, query parameter or header is missing, duplicated or has an invalid value. `field` names it, and `detail`
        describes the valid values.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, field]
      properties:
        type: {const: "urn:baton:problem:invalid_field"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 400}
        code: {const: invalid_field}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        field: {$ref: "#/components/schemas/ProblemField"}
    UnknownField:
      description: This operation has no such field or query parameter. Correct or remove the one named in `field`.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, field]
      properties:
        type: {const: "urn:baton:problem:unknown_field"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 400}
        code: {const: unknown_field}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        field: {$ref: "#/components/schemas/ProblemField"}
    InvalidName:
      description: A schedule id, group name or freeze scope is malformed. `detail` gives the syntax.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, field]
      properties:
        type: {const: "urn:baton:problem:invalid_name"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 400}
        code: {const: invalid_name}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        field: {$ref: "#/components/schemas/ProblemField"}
    Unauthenticated:
      description: >-
        An API token is required. Send `Authorization: Bearer SECRET` with one that is listed in this node's `--tokens` file.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:unauthenticated"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 401}
        code: {const: unauthenticated}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    TooManyFailures:
      description: >-
        Too many unknown API tokens came from this address. Send a valid one, which is accepted immediately, or wait for
        `Retry-After`.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:too_many_failures"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 429}
        code: {const: too_many_failures}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    Forbidden:
      description: >-
        The API token's role, prefixes or holder don't cover this request, or the request came from a web page that is not
        allowed.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:forbidden"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 403}
        code: {const: forbidden}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    NotFound:
      description: The resource or path doesn't exist. `detail` says where to find the existing ones.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:not_found"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 404}
        code: {const: not_found}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    IdempotencyConflict:
      description: >-
        The key was already used with a different holder, TTL, estimate, occurrence, metadata or `release`. Generate a new key for each new
        request, and send retries unchanged.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:idempotency_conflict"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: idempotency_conflict}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        timetable: *grant_timetable
    GrantEnded:
      description: The key belongs to a grant that has ended; `run` has its outcome. Use a new key to request another grant.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, run]
      properties:
        type: {const: "urn:baton:problem:grant_ended"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: grant_ended}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        run:
          description: The run of that grant.
          $ref: "#/components/schemas/Run"
        timetable: *grant_timetable
    OccurrenceDone:
      description: This occurrence has already succeeded, or has run without reporting a result. Don't run the job.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, run]
      properties:
        type: {const: "urn:baton:problem:occurrence_done"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: occurrence_done}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        run: &problem_run
          description: The run; null if it is no longer retained.
          oneOf:
            - $ref: "#/components/schemas/Run"
            - type: "null"
        below_floor:
          description: >-
            Only if the occurrence is no newer than an instant evicted from the schedule's history. It is then unknown whether
            it ran.
          type: boolean
          const: true
        ahead: *grant_ahead
        unplanned: *grant_unplanned
        timetable: *grant_timetable
    AttemptsExhausted:
      description: >-
        This occurrence has used all the attempts that the policy allows. `run` has the outcome. To allow another attempt, raise
        `max_attempts`.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, run]
      properties:
        type: {const: "urn:baton:problem:attempts_exhausted"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: attempts_exhausted}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        run: *problem_run
        ahead: *grant_ahead
        unplanned: *grant_unplanned
        timetable: *grant_timetable
    Frozen:
      description: >-
        The job is paused or held back. Don't run it. If a freeze is the cause, retry after `remaining_ms` or have the freeze
        lifted; of several freezes, the response describes the one that expires last. A drain of the holder is reported as a
        freeze of `*`. For any other cause, see `blocked_by`.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, scope, reason, actor, remaining_ms]
      properties:
        type: {const: "urn:baton:problem:frozen"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: frozen}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        scope: {$ref: "#/components/schemas/Freeze/properties/scope"}
        reason: *freeze_reason
        actor: *freeze_actor
        remaining_ms: *freeze_remaining
        created_at:
          description: Only without `blocked_by`. When the freeze or drain was set.
          $ref: "#/components/schemas/Freeze/properties/created_at"
        drained:
          description: Only if the holder is drained. A drain without an end has a `remaining_ms` of 365 days.
          type: boolean
          const: true
        ahead: *grant_ahead
        unplanned: *grant_unplanned
        timetable: *grant_timetable
        blocked_by:
          description: |
            Only if the cause is neither a freeze nor a drain. Ignore `remaining_ms` then, and ask again until the window ends.

            - `halt`, `host_down`: a failed or absent host has halted the rolling job. `actor` is that host and `scope` its job,
              or `another-host` and `*` if the API token doesn't cover that job.
            - `dependency`, `parent_skipped`, `parent_frozen`: a job in `after` has not succeeded. `scope` is that job.
            - `declined`: the request had `decline`.
            - `rerun`: the firing is a rerun, and the request lacks `reruns`.
            - `stage_report`: determine the host's `stage` again, and retry at once.
            - `reboot`: the holder's own host is rebooting.
          type: string
          enum: [halt, host_down, dependency, parent_skipped, parent_frozen, declined, rerun, stage_report, reboot]
    LockHeld:
      description: >-
        The lock is taken: every slot is occupied, or this holder or occurrence already has one. Don't run the job. To wait for
        the lock, send `wait_ms`.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, holder, remaining_ms, acquired_at, holders]
      properties:
        type: {const: "urn:baton:problem:lock_held"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: lock_held}
        detail:
          description: Always in exactly this format.
          type: string
          pattern: "^schedule [A-Za-z0-9][A-Za-z0-9._:@~-]* skipped — lock held by peer [!-~]+$"
          maxLength: 1024
        holder: &lock_held_holder
          description: The holder of the grant that expires first.
          $ref: "#/components/schemas/Holder"
        remaining_ms: &lock_held_remaining_ms
          description: The remaining time of the grant that expires first, in milliseconds; null if all grants are non-expiring.
          type: [integer, "null"]
          minimum: 0
          maximum: 604800000
        acquired_at: &lock_held_acquired_at
          description: When the grant that expires first was acquired.
          $ref: "#/components/schemas/Instant"
        holders:
          description: All active grants, earliest deadline first.
          type: array
          minItems: 1
          maxItems: 256
          items: {$ref: "#/components/schemas/HeldLock"}
        same_occurrence:
          description: >-
            Only for a request with `timetable`, `provisional` or `standby`. Whether the requested occurrence is the one that is
            running.
          type: boolean
        standby:
          description: Only for a standby that was not allowed to wait.
          type: boolean
          const: false
        attempts_left: {$ref: "#/components/schemas/Grant/properties/attempts_left"}
        ahead: *grant_ahead
        unplanned: *grant_unplanned
        timetable: *grant_timetable
    CoolingDown:
      description: >-
        It is too soon after the last run, by the policy's `min_hold_ms` or the timetable's `retry_delay_ms`. Don't run the job:
        retry after `remaining_ms`, or send `wait_ms`.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, remaining_ms]
      properties:
        type: {const: "urn:baton:problem:cooling_down"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: cooling_down}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        remaining_ms:
          description: The remaining cool-down time, in milliseconds.
          $ref: "#/components/schemas/Milliseconds"
        retry_delay:
          description: >-
            Only if the cause is the timetable's `retry_delay_ms`, and the request has `timetable`, `provisional` or `standby`.
          type: boolean
          const: true
        standby: {$ref: "#/components/schemas/LockHeld/properties/standby"}
        attempts_left: {$ref: "#/components/schemas/Grant/properties/attempts_left"}
        ahead: *grant_ahead
        unplanned: *grant_unplanned
        timetable: *grant_timetable
        blocked_by:
          description: Only if the cause is the `pause_ms` of the job or its group.
          type: string
          enum: [pause]
    GroupFull:
      description: >-
        The schedule's group has no free slot. Don't run the job: retry when one of `holders` has finished, or send `wait_ms`.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, group, held, holders]
      properties:
        type: {const: "urn:baton:problem:group_full"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: group_full}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        group:
          description: The group's name.
          $ref: "#/components/schemas/GroupName"
        held: {$ref: "#/components/schemas/Group/properties/held"}
        holders:
          description: The grants that occupy its slots, oldest first; `held` also counts those that aren't listed.
          type: array
          maxItems: 64
          items: {$ref: "#/components/schemas/HeldLock"}
        standby: {$ref: "#/components/schemas/LockHeld/properties/standby"}
        ahead: *grant_ahead
        unplanned: *grant_unplanned
        timetable: *grant_timetable
        blocked_by:
          description: |
            Only if the cause is the rolling job, whose id is then in `group`.

            - `parallel`: its slots are taken.
            - `stage`: a member with a lower stage has not finished, or a member has yet to report its stage.
            - `order`: the free slots are kept, for a few seconds, for members whose last start is older.
            - `reboot`: a member is rebooting.
          type: string
          enum: [parallel, stage, order, reboot]
    OutsideWindow:
      description: >-
        The firing may not start now. Don't run the job. Either the request asked for the current firing and none is due, or its
        occurrence is over an hour ahead under an enforced timetable, or `start_within_ms` rules it out.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, next_at]
      properties:
        type: {const: "urn:baton:problem:outside_window"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: outside_window}
        cluster_time_ms:
          description: Only if `start_within_ms` is the cause. The cluster's time, in milliseconds since 1970.
          type: integer
          format: int64
          minimum: 1
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        next_at:
          description: The next firing; null if there is none.
          type: [string, "null"]
          format: date-time
          pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}\\.[0-9]{3}Z$"
        ahead: *grant_ahead
        unplanned: *grant_unplanned
        timetable: *grant_timetable
    ScheduleHeld:
      description: A schedule cannot be purged while its lock is held.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, holder, remaining_ms, acquired_at, holders]
      properties:
        type: {const: "urn:baton:problem:lock_held"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: lock_held}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        holder: *lock_held_holder
        remaining_ms: *lock_held_remaining_ms
        acquired_at: *lock_held_acquired_at
        holders: {$ref: "#/components/schemas/LockHeld/properties/holders"}
    NoTimetable:
      description: The request needs a timetable, and the schedule has none.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:no_timetable"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 422}
        code: {const: no_timetable}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    TimetableOutdated:
      description: >-
        The request asks for a firing that only its own timetable has, and an admin has enforced another timetable.
        Report the error, and don't retry. Give all hosts the same times.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:timetable_outdated"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 422}
        code: {const: timetable_outdated}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    GroupInUse:
      description: >-
        A policy references the group, or a grant occupies one of its slots. Remove the group from those policies, and delete it
        once those grants have ended.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, group, held, schedules]
      properties:
        type: {const: "urn:baton:problem:group_in_use"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: group_in_use}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        group:
          description: The group's name.
          $ref: "#/components/schemas/GroupName"
        held: {$ref: "#/components/schemas/Group/properties/held"}
        schedules: {$ref: "#/components/schemas/Group/properties/schedules"}
    ChangeInProgress:
      description: >-
        Another membership change is in progress. Wait until `GET /cluster` shows none, or cancel the join of `member` by
        removing it.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, member]
      properties:
        type: {const: "urn:baton:problem:change_in_progress"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: change_in_progress}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        member:
          description: The member that is joining or leaving.
          $ref: "#/components/schemas/NodeName"
    NameInUse:
      description: >-
        A reachable member already has this name, with a different data directory. Give the new node another name, or stop the
        old one first. For a notifier: the schedule is a job.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:name_in_use"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: name_in_use}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    UnknownRevision:
      description: The agent was forgotten, has stopped, or has another revision. Send the full form.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:unknown_revision"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: unknown_revision}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    HostIsUp:
      description: All agents of the host are up. Stop them first.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:host_is_up"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: host_is_up}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    FiringOpen:
      description: The firing, or a rerun of it, is open or running. Wait until it has ended, or stop it.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:firing_open"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: firing_open}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    NoneRemaining:
      description: Every host has succeeded in the newest round, or its firing is still open. There is nothing to trigger.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:none_remaining"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: none_remaining}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    LastVoter:
      description: >-
        There is no other voter. Add another node first.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:last_voter"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: last_voter}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    WouldLoseQuorum:
      description: Too few voters, or too few reachable voters, would remain. Add a node, or bring the unreachable ones back.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:would_lose_quorum"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: would_lose_quorum}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    LockLost:
      description: No active grant has this fencing token. Stop the job, or acquire the lock again before it continues.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, run, holder]
      properties:
        type: {const: "urn:baton:problem:lock_lost"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 409}
        code: {const: lock_lost}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        run: *problem_run
        holder:
          description: The current holder; null if the lock is free.
          type: [string, "null"]
          minLength: 1
          maxLength: 256
          pattern: "^[!-~]+$"
    BodyTooLarge:
      description: The body exceeds the size limit. Send a smaller one; renewals can be split across several requests.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:body_too_large"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 413}
        code: {const: body_too_large}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    TtlTooShort:
      description: >-
        The TTL doesn't cover the estimate plus the margin. Send `ttl_ms` of at least `minimum_ms`, or omit it if there is an
        estimate.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, minimum_ms, estimated_duration_ms, safety_margin_ms]
      properties:
        type: {const: "urn:baton:problem:ttl_too_short"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 422}
        code: {const: ttl_too_short}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        minimum_ms:
          description: The minimum allowed TTL, in milliseconds.
          $ref: "#/components/schemas/Milliseconds"
        estimated_duration_ms:
          description: The effective estimate, in milliseconds.
          $ref: "#/components/schemas/Milliseconds"
        safety_margin_ms:
          description: The effective margin, in milliseconds.
          $ref: "#/components/schemas/Milliseconds"
    TtlTooLong:
      description: >-
        The TTL is longer than allowed. Send `ttl_ms` of at most `maximum_ms`, and renew while the job runs.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, maximum_ms]
      properties:
        type: {const: "urn:baton:problem:ttl_too_long"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 422}
        code: {const: ttl_too_long}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        maximum_ms:
          description: The maximum allowed TTL, in milliseconds.
          $ref: "#/components/schemas/Milliseconds"
    UnknownGroup:
      description: The policy names a group that doesn't exist. Create it first with `PUT /groups/{name}`.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, group]
      properties:
        type: {const: "urn:baton:problem:unknown_group"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 422}
        code: {const: unknown_group}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        group:
          description: The group's name.
          $ref: "#/components/schemas/GroupName"
    NoLeader:
      description: No leader is known, so nothing was changed. Retry after `Retry-After`, on this or another node.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:no_leader"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 503}
        code: {const: no_leader}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    NotReady:
      description: >-
        This node is starting, stopping or catching up, so nothing was changed. Send the request to another node; `GET /health`
        gives the reason. A provisional standby also gets this when the leader checks whether it is still reachable.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:not_ready"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 503}
        code: {const: not_ready}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        feature_version:
          description: >-
            Only during an upgrade, if the request needs this version of the cluster's replicated behaviour, and a node does not
            support it yet. The cluster refuses the request until that node is upgraded.
          type: integer
          minimum: 5
    Overloaded:
      description: >-
        A disk in the cluster is slow or hung, or too many requests are pending on this node. Nothing was changed. Retry after
        `Retry-After`, or on another node.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:overloaded"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 503}
        code: {const: overloaded}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    OutcomeUnknown:
      description: The request may or may not take effect. Retry it, unless `detail` says that a retry isn't safe.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:outcome_unknown"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 504}
        code: {const: outcome_unknown}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
    OutcomeUnknownWithKey:
      description: The request may or may not take effect. Retry with this key, which returns the grant if there is one.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail, idempotency_key]
      properties:
        type: {const: "urn:baton:problem:outcome_unknown"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 504}
        code: {const: outcome_unknown}
        detail: {$ref: "#/components/schemas/ProblemDetail"}
        idempotency_key:
          description: The same as in the header.
          $ref: "#/components/schemas/IdempotencyKey"
    Capacity:
      description: A documented limit is reached, and nothing was changed. Release unneeded locks or delete unneeded objects.
      type: object
      additionalProperties: false
      required: [type, title, status, code, detail]
      properties:
        type: {const: "urn:baton:problem:capacity"}
        title: {$ref: "#/components/schemas/ProblemTitle"}
        status: {const: 507}
        code: {const: capacity}
        detail: {$ref: "#/components/schemas/ProblemDetail"}

    # ---- the FleetLock protocol ----
    FleetlockRequest:
      description: A FleetLock request, which identifies the machine. Unknown fields and query parameters are ignored.
      type: object
      additionalProperties: true
      required: [client_params]
      properties:
        client_params:
          description: The machine.
          type: object
          additionalProperties: true
          required: [group, id]
          properties:
            group:
              description: The group of machines; its schedule is `reboot.GROUP`.
              type: string
              minLength: 1
              maxLength: 249
              pattern: "^[a-zA-Z0-9.-]+$"
              examples: [default]
            id:
              description: >-
                The machine's id. It becomes the lock's holder, with spaces, `%` and bytes outside printable ASCII encoded as
                `%XX`.
              type: string
              minLength: 1
              maxLength: 256
              examples: [c988d2509fdf4cdcbed39037c56406fb]
    FleetlockError:
      description: An error of the FleetLock protocol.
      type: object
      additionalProperties: false
      required: [kind, value]
      properties:
        kind:
          description: The error code, like `code` in other errors.
          type: string
          enum:
            - malformed_json
            - invalid_field
            - forbidden
            - not_found
            - method_not_allowed
            - body_too_large
            - frozen
            - lock_held
            - cooling_down
            - group_full
            - capacity
            - no_leader
            - not_ready
            - overloaded
            - outcome_unknown
        value:
          description: A human-readable sentence.
          type: string
          minLength: 1
          maxLength: 4096
          examples: [schedule reboot.default skipped — lock held by peer c988d2509fdf4cdcbed39037c56406fb]
