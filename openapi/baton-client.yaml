# Generated from baton.yaml by client_spec.py. Do not edit: change baton.yaml, and run openapi/client_spec.py.
openapi: 3.0.3
info:
  title: baton
  version: 1.3.0
  description: |
    baton is a lock service that makes each firing of a scheduled job run on one host. This file is for code generators.
    The reference is baton.yaml, which every node shows at `/docs`. Only that file has the forms that some descriptions mention.
  license:
    name: Apache-2.0
    url: https://www.apache.org/licenses/LICENSE-2.0
servers:
- url: http://127.0.0.1:7420
  description: Any node of the cluster.
security:
- token: []
- {}
tags:
- description: 'You can lock any valid schedule id without creating it first. A lock is a lease: it expires unless it is renewed or
    released. Each grant has a fencing token that is higher than all earlier ones, of any schedule. A resource that the job writes to
    can therefore reject the writes of an earlier holder.'
  name: locks
- description: A schedule's policy, which applies to new grants, and its run history.
  name: schedules
- description: A timetable tells the cluster when a job is due. The cluster then records every firing in the job's ledger, with its
    success or the reason why it failed or was missed.
  name: firings
- description: The state of every job, derived from its firings, runs, locks, hosts and freezes.
  name: status
- description: A group is a concurrency limit shared by all schedules whose policies or constraints name it, for example jobs that load
    the same database.
  name: groups
- description: A freeze blocks new grants in its scope, for example during maintenance. Locks that are already held stay valid and may
    be renewed. A freeze expires automatically.
  name: freezes
- description: Agents send heartbeats, so that the cluster knows which hosts are alive and which jobs they have. A heartbeat, or the
    lack of one, never grants or ends a lock.
  name: hosts
- description: Several instances of `baton notify` use an ordinary lock to elect the active one, which stores its progress with that
    lock. The lock does not count as a job, and no freeze or drain blocks it.
  name: notifiers
- description: A live stream of state changes (server-sent events).
  name: events
- description: 'Cluster membership and leadership. The leader makes one change at a time. These requests are asynchronous: they request
    a change and return immediately.'
  name: cluster
- description: Health checks and metrics of one node. These endpoints also work without a leader.
  name: monitoring
- description: The FleetLock protocol, used by agents that update and reboot machines. It needs no API token, and uses its own error
    format.
  name: fleetlock
- description: Static files built into the server. They need no API token and no leader, and other sites may link to them.
  name: pages
paths:
  /locks:
    get:
      operationId: listLocks
      tags:
      - locks
      summary: List the locks that are held
      description: |-
        All active grants, ordered by schedule id (bytewise), then by fencing token. If there are more results, the response has `next`; pass it as `after`.

        An API token needs the role `read`.
      parameters:
      - name: prefix
        in: query
        description: Only items whose names start with this prefix (bytewise); empty for all.
        schema:
          type: string
      - name: holder
        in: query
        description: Only the locks of this holder.
        schema:
          type: string
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: after
        in: query
        description: 'Pagination cursor: `next` of the previous page, or any schedule id, in which case the page starts with the following
          schedule. `ID!TOKEN` is the position after that fencing token of that schedule.'
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: A page of locks.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LockList'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /locks/{schedule_id}:
    post:
      operationId: acquireLock
      tags:
      - locks
      summary: Acquire a lock
      description: |-
        Grants the lock if it is free. **Run the job only on 201.** If the lock is taken, the response is 409 `lock_held`: at
        once, or when `wait_ms` has elapsed. A second request of the same holder gets `lock_held` too, even if the lock has a free
        slot.

        Send `holder` and either `ttl_ms` or `estimated_duration_ms`. By default, the TTL must be at least 30 s plus that
        estimate. These are useful too:

        - The header `Idempotency-Key`, so that a retry after a lost response returns the same grant.
        - `occurrence`, so that a late host does not repeat a firing that has already succeeded.
        - `wait_ms`, to wait for the lock instead of skipping the job.

        If several errors apply, the order of checks (see `/docs`) decides which one you get.

        An API token needs the role `lock`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: |-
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
        schema:
          type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/AcquireRequest'
      responses:
        '201':
          description: The lock is granted. Run the job, and renew or release the lock before it expires. A retry returns the same grant
            with its remaining time.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Idempotency-Key:
              $ref: '#/components/headers/Idempotency-Key'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Grant'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            Rejected: don't run the job now. The codes are listed in the order in which they are checked.

            Codes: `idempotency_conflict`, `grant_ended`, `outside_window`, `occurrence_done`, `attempts_exhausted`, `frozen`, `lock_held`, `cooling_down`, `group_full`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '422':
          description: |-
            The TTL is too short or too long, `@firing` was sent and the schedule has no timetable, or the job runs at another time than the request declares. No lock was granted.

            Codes: `ttl_too_short`, `ttl_too_long`, `no_timetable`, `timetable_outdated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the lock may have been granted, or may still be. Retry with the `Idempotency-Key` of this response, which returns the grant if there is one. A form with `release=no` and no key is an exception if the response is plain text: the node releases any grant as `abandoned`, and the response has a new key.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Idempotency-Key:
              $ref: '#/components/headers/Idempotency-Key'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '507':
          description: |-
            A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000 freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached, or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits. Releasing, renewing, revoking and deleting always work.

            Codes: `capacity`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    get:
      operationId: getLock
      tags:
      - locks
      summary: Get a lock's holders and last run
      description: |-
        Also works for a schedule that has never been locked, which has no holders and no last run.

        An API token needs the role `read`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The state of the lock.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/LockStatus'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    delete:
      operationId: releaseLock
      tags:
      - locks
      summary: Release a lock and report how the job ended
      description: |-
        Frees the lock and records the job's outcome. A retry returns 200 with the run of the first release.

        Release the lock even if it has expired or was revoked with `force`. The response is then 409 `lock_lost`, but the outcome
        is recorded as the run's `late_outcome`. After a late `succeeded` or `ended`, the occurrence is not granted again, and any
        unconfirmed `provisional` grant of it ends. A late `abandoned` gives the attempt back.

        Releasing a lock that is being revoked frees its slot and returns 200. The run stays `revoked`, and the reported outcome
        becomes its `late_outcome`.

        An API token needs the role `lock`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: token
        in: query
        required: true
        description: |-
          The fencing token that the acquire returned.

          Range: 1 to 9007199254740991.
        schema:
          type: integer
          format: int64
      - name: outcome
        in: query
        description: |-
          How the job ended. The default follows from `exit_code`. With neither, the outcome is `ended`.

          - `abandoned`: the job never started. This uses no attempt and starts no cool-down.
          - `ended`: the job ran, but its result is unknown. The occurrence is not granted again, and `last_success_at` does not
            change.
        schema:
          type: string
          enum:
          - succeeded
          - failed
          - abandoned
          - ended
      - name: exit_code
        in: query
        description: |-
          The job's exit code, shown with the run and the firing. Without `outcome`, 0 means `succeeded` and any other code `failed`.

          Range: -2147483648 to 2147483647.
        schema:
          type: integer
          format: int64
      - name: message
        in: query
        description: Up to 1024 bytes of UTF-8 without NUL, shown with the run and the firing.
        schema:
          type: string
      - name: reason
        in: query
        description: |-
          Why the job failed or did not start, for the ledger.

          - With `outcome=failed`: `exit_code` (the default), `interrupted`, `max_runtime`, `unverified` or `holder_lost`.
          - With `outcome=abandoned`: `declined`, `skipped`, `hosts_busy` or `returned`. If the grant is still active,
            `returned` withdraws the request and leaves the firing's reason as it was. Without a reason, an abandoned grant may
            count as a failed start (`could_not_start`).
        schema:
          type: string
          enum:
          - exit_code
          - interrupted
          - max_runtime
          - unverified
          - holder_lost
          - declined
          - skipped
          - hosts_busy
          - returned
      responses:
        '200':
          description: Released. The body is the run record.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Run'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            No active grant has this fencing token. Stop the job, or acquire the lock again before it continues.

            Codes: `lock_lost`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /locks/{schedule_id}/renew:
    post:
      operationId: renewLock
      tags:
      - locks
      summary: Renew a lock
      description: |-
        Extends the lock to `ttl_ms` from now. Renew after about a third of the TTL, which leaves time for retries.

        **On 409 `lock_lost`, stop the job.** A lock is lost at its deadline, even if no other client has acquired it. A lock that
        is being revoked cannot be renewed either.

        A renewal without `sequence` never shortens the lock. If the lock already expires later, the renewal succeeds and returns
        that deadline.

        An API token needs the role `lock`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RenewRequest'
      responses:
        '200':
          description: Renewed.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Lock'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            `lock_lost`: no active grant has this fencing token. Stop the job, or acquire the lock again before it continues. `group_full`: the host may not reboot yet. The lock is still held, but was not renewed.

            Codes: `lock_lost`, `group_full`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '422':
          description: |-
            The TTL is too short or too long. Nothing was changed.

            Codes: `ttl_too_short`, `ttl_too_long`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /locks/{schedule_id}/revoke:
    post:
      operationId: revokeLock
      tags:
      - locks
      summary: Revoke a lock
      description: |-
        Takes a lock away from its holder. The run ends at once and counts as an attempt, and renewals fail. The service can't
        stop the job itself. Because the job may still be running, the slot stays occupied (`revoking`) until the holder releases it
        or its deadline passes. If you know that the job has stopped, `"force": true` frees the slot at once.

        Revoking the same grant again changes nothing and returns its run. With `force`, it frees the slot and replaces the run's
        `actor` and `reason`.

        An API token needs the role `admin`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RevokeRequest'
      responses:
        '200':
          description: The revoked runs, ordered by fencing token; empty if the lock was not held.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Revocation'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            No active grant has this fencing token. Stop the job, or acquire the lock again before it continues.

            Codes: `lock_lost`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /schedules:
    get:
      operationId: listSchedules
      tags:
      - schedules
      summary: List the policies
      description: |-
        The schedules that have a policy, ordered by id (bytewise). If there are more results, the response has `next`; pass it as `after`. A page holds at most 200 policies that have a timetable.

        An API token needs the role `read`.
      parameters:
      - name: prefix
        in: query
        description: Only items whose names start with this prefix (bytewise); empty for all.
        schema:
          type: string
      - name: overdue
        in: query
        description: |-
          `true` returns only overdue schedules. The filter is applied after `limit`, so a page may be short or empty and still have `next`.

          Default: `false`.
        schema:
          type: boolean
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: after
        in: query
        description: The page starts after this schedule id.
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: A page of policies.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ScheduleList'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /schedules/{schedule_id}:
    put:
      operationId: putSchedule
      tags:
      - schedules
      summary: Set the policy of a schedule
      description: |-
        Replaces the entire policy: omitted fields are reset to their defaults. Existing grants keep the terms under which they were granted; a lowered limit affects only new grants.

        An API token needs the role `admin`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/ScheduleRequest'
      responses:
        '200':
          description: The updated policy.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Schedule'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '422':
          description: |-
            The policy names a group that doesn't exist. Nothing was changed.

            Codes: `unknown_group`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '507':
          description: |-
            A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000 freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached, or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits. Releasing, renewing, revoking and deleting always work.

            Codes: `capacity`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    get:
      operationId: getSchedule
      tags:
      - schedules
      summary: Get a schedule's policy and latest results
      description: |-
        Returns 404 for a schedule without a policy, even while its lock is held.

        An API token needs the role `read`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The policy.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ScheduleDetails'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            The schedule has no policy.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    delete:
      operationId: deleteSchedule
      tags:
      - schedules
      summary: Delete a schedule's policy, or purge the schedule
      description: |-
        Deletes only the policy: locks, runs, occurrences and the timetable are kept, and new grants use the defaults. A schedule with no policy, timetable or lock is evicted, with its occurrences, 40 days after its last run. The request also removes the status note `job_removed`. If such a removed job has no policy, the response shows the defaults.

        An API token needs the role `admin`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: purge
        in: query
        description: |-
          Deletes the policy, timetable, ledger, runs and occurrences. For a rolling job, it also deletes those of its present and former hosts. All these locks must be free. A freeze of the job stays.

          Default: `false`.
        schema:
          type: boolean
      responses:
        '200':
          description: The deleted policy, or the confirmation of a purge.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/DeletedSchedule'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            The schedule has no policy.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            The lock is held, so nothing was purged.

            Codes: `lock_held`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /schedules/{schedule_id}/runs:
    get:
      operationId: listRuns
      tags:
      - schedules
      summary: List a schedule's recent runs
      description: |-
        Newest first. The last 16 runs of a schedule are retained, plus all that are still running. The list is empty for a schedule that has never been locked.

        An API token needs the role `read`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The runs.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RunList'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /schedules/{schedule_id}/timetable:
    put:
      operationId: putTimetable
      tags:
      - firings
      summary: Declare or enforce a timetable
      description: |-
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

        An API token needs the role `lock`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/TimetableRequest'
      responses:
        '200':
          description: The timetable in effect.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Timetable'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '507':
          description: |-
            A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000 freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached, or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits. Releasing, renewing, revoking and deleting always work.

            Codes: `capacity`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    get:
      operationId: getTimetable
      tags:
      - firings
      summary: Get a schedule's timetable
      description: |-
        Includes its declarers, its newest firing and its open triggers.

        An API token needs the role `read`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The timetable.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Timetable'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            The schedule has no timetable.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    delete:
      operationId: deleteTimetable
      tags:
      - firings
      summary: Withdraw or delete a timetable
      description: |-
        With `holder`, withdraws that declarer, and deletes the timetable if it was the last declarer and the timetable is not
        enforced. Without it, deletes the timetable; only an admin may delete an enforced one (403). The ledger is kept.

        A timetable is kept only for its active declarers. An agent is active while it is up and lists the job, and any other
        client until it has been silent for two days of firings. If no active declarer has the definition in force, the remaining
        agents declare theirs again.

        An API token needs the role `lock`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: holder
        in: query
        description: The declarer to withdraw. An API token that is bound to a holder always withdraws that holder.
        schema:
          type: string
      - name: agent
        in: query
        description: The agent of `holder` that withdraws. The declaration stays while another agent of that host is up and has the
          job.
        schema:
          type: string
      responses:
        '200':
          description: The current timetable, or its last state if it was deleted.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/WithdrawnTimetable'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            The schedule has no timetable.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /timetables:
    get:
      operationId: listTimetables
      tags:
      - firings
      summary: List the timetables
      description: |-
        Ordered by schedule id (bytewise), at most 200 per page. Pass `next` as `after` for the next page.

        An API token needs the role `read`.
      parameters:
      - name: prefix
        in: query
        description: Only items whose names start with this prefix (bytewise); empty for all.
        schema:
          type: string
      - name: triggered
        in: query
        description: |-
          Only timetables with an open or running trigger.

          Default: `false`.
        schema:
          type: boolean
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: after
        in: query
        description: The page starts after this schedule id.
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: A page of timetables.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/TimetableList'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /schedules/{schedule_id}/firings:
    get:
      operationId: listFirings
      tags:
      - firings
      summary: List a schedule's firings (ledger)
      description: |-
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

        An API token needs the role `read`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The records.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FiringList'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /schedules/{schedule_id}/trigger:
    post:
      operationId: triggerFiring
      tags:
      - firings
      summary: Trigger an extra firing
      description: |-
        Runs the job now, as a firing named `trigger-N`. Its window is the timetable's `window_ms`, or an hour if that is not set.
        One of the schedule's agents runs it. An acquire with `@firing`, or without an occurrence under an enforced timetable,
        also gets it if the planned firing is done or outside its window. A schedule can have at most 8 open or running triggers
        (507). For a rolling job, the same firing opens on every member.

        A drained member runs the trigger if its drain ends within the window. A trigger of one member, `JOB@HOST`, ignores
        stages.

        An API token needs the role `admin`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: Idempotency-Key
        in: header
        description: A retry with the same key returns the same firing while its record is retained.
        schema:
          type: string
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/TriggerRequest'
      responses:
        '200':
          description: With `seen_token`, no trigger was needed. The body is the firing that is the reason, with `not_needed`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Idempotency-Key:
              $ref: '#/components/headers/Idempotency-Key'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Firing'
        '201':
          description: The new firing.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Idempotency-Key:
              $ref: '#/components/headers/Idempotency-Key'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Firing'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            The firing that `rerun_of` names has not ended, or `remaining` finds no host.

            Codes: `firing_open`, `none_remaining`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '422':
          description: |-
            The schedule has no timetable.

            Codes: `no_timetable`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The firing may have been opened. Retry with the `Idempotency-Key` of this response.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Idempotency-Key:
              $ref: '#/components/headers/Idempotency-Key'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '507':
          description: |-
            A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000 freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached, or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits. Releasing, renewing, revoking and deleting always work.

            Codes: `capacity`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /schedules/{schedule_id}/stop:
    post:
      operationId: stopJob
      tags:
      - firings
      summary: Stop a job's current firing
      description: |-
        Revokes the job's grants, and no host can start their firings again (`attempts_exhausted`). If nothing runs, it ends the open firings instead. The ledger records `stopped`, or `cancelled` if there was no attempt. The id of a rolling job covers all its members. A repeated request also stops whatever has started since.

        An API token needs the role `admin`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/StopRequest'
      responses:
        '200':
          description: Stopped. Each holder finds out at its next renewal, so a script that never renews keeps running.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Stopped'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no such job.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /schedules/{schedule_id}/halt:
    delete:
      operationId: deleteHalt
      tags:
      - firings
      summary: Resume a halted rolling job
      description: |-
        When a host fails, a rolling job halts, and no other host starts. This request ends the halts that this job, or the member `JOB@HOST`, has caused, and lets later stages start after a stage that failed. It does not end the halts of other jobs in its group, nor the halt that an absent host causes; drain that host instead. A repeated request also ends halts that have begun since.

        An API token needs the role `admin`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: holder
        in: query
        description: Ends only this host's halt. If the host holds a lock of the job, the end of that lock causes no halt either. The
          host is not drained.
        schema:
          type: string
      responses:
        '200':
          description: The job, or with `holder` that host, has no halts of its own now.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Resumed'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no such job.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /schedules/{schedule_id}/ack:
    put:
      operationId: putAck
      tags:
      - status
      summary: Acknowledge a job's problem
      description: |-
        Marks the job's current problem as known, so that it raises no alert. This covers the causes and hosts that the problem has now; another cause or host is a new problem. The job keeps its state, and no halt ends. An earlier acknowledgement of the job is replaced.

        An API token needs the role `admin`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/AckRequest'
      responses:
        '200':
          description: The problem is acknowledged.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AckResult'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no such job, or it has no problem or no acknowledgement.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '507':
          description: |-
            A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000 freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached, or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits. Releasing, renewing, revoking and deleting always work.

            Codes: `capacity`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    delete:
      operationId: deleteAck
      tags:
      - status
      summary: End an acknowledgement
      description: |-
        The job's problem counts again.

        An API token needs the role `admin`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      responses:
        '200':
          description: The acknowledgement has ended.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AckResult'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no such job, or it has no problem or no acknowledgement.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /actions:
    get:
      operationId: listActions
      tags:
      - status
      summary: List what admins did
      description: |-
        Oldest first. An API token that is restricted to prefixes sees only the actions on names that it covers, and none on hosts or cluster members.

        An API token needs the role `read`.
      parameters:
      - name: schedule
        in: query
        description: Only actions on this job, on its hosts' schedules, and on the scopes that cover it.
        schema:
          type: string
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: after
        in: query
        description: The previous page's `next`.
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: A page of actions.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ActionList'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /schedules/{schedule_id}/occurrences:
    delete:
      operationId: clearOccurrences
      tags:
      - firings
      summary: Clear a schedule's occurrence history
      description: |-
        Forgets which occurrences have run, so that they can be granted again. That includes old instants that were refused with `below_floor`, but not the occurrences that are running. Runs and the ledger are kept.

        An API token needs the role `admin`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      responses:
        '200':
          description: Cleared.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Cleared'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            Nothing is stored about this schedule.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /acquisitions:
    post:
      operationId: acquireLocks
      tags:
      - locks
      summary: Acquire many locks at once
      description: |-
        Processes each item as `POST /locks/{schedule_id}` would, without waiting. The response is 200 with one result per item,
        in order: the grant (201 on the single-lock route), or the problem, with the `status` of the single-lock route.

        Items are independent. One that is invalid, forbidden or rejected does not affect the others, and the batch is not atomic.
        Items of the same schedule may be processed in any order. After a 503 or 504 result, or without a response, retry the item
        with the same `idempotency_key`, here or on the single-lock route.

        The whole request fails only if its JSON cannot be parsed (bad syntax, a duplicate key, a number beyond 64 bits, U+0000),
        exceeds 512 KiB or 32,768 values, or has no valid `locks` array; if the API token is unknown or may not acquire locks; or
        with 503. Once the results exceed 4 MiB, further rejections list only their first holder.

        An API token needs the role `lock`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/AcquireBatchRequest'
      responses:
        '200':
          description: One result per item.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/AcquireBatch'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part, such as `locks[3].token`. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is starting, stopping or overloaded. No item was processed; send the batch to another node.

            Codes: `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /renew:
    post:
      operationId: renewLocks
      tags:
      - locks
      summary: Renew many locks at once
      description: |-
        Renews each lock as `POST /locks/{schedule_id}/renew` does. Items succeed or fail independently: the response is 200 whatever their results, with one result per item, in order. Listing the same grant (schedule and fencing token) twice returns 400.

        An API token needs the role `lock`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/RenewBatchRequest'
      responses:
        '200':
          description: One result per item.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RenewBatch'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part, such as `locks[3].token`. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /groups:
    get:
      operationId: listGroups
      tags:
      - groups
      summary: List the groups
      description: |-
        Ordered by name (bytewise). If there are more results, the response has `next`; pass it as `after`.

        An API token needs the role `read`.
      parameters:
      - name: prefix
        in: query
        description: Only items whose names start with this prefix (bytewise); empty for all.
        schema:
          type: string
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: after
        in: query
        description: The page starts after this name.
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: A page of groups.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/GroupList'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /groups/{name}:
    put:
      operationId: putGroup
      tags:
      - groups
      summary: Create or resize a group
      description: |-
        A grant occupies a slot of the group that its schedule's policy names at the time of the grant, until the grant ends. Lowering the limit below the slots in use blocks only new grants; 0 blocks all new grants.

        An API token needs the role `admin`.
      parameters:
      - name: name
        in: path
        required: true
        description: The group name. May be percent-encoded.
        schema:
          type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/GroupRequest'
      responses:
        '200':
          description: The updated group.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Group'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '507':
          description: |-
            A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000 freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached, or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits. Releasing, renewing, revoking and deleting always work.

            Codes: `capacity`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    get:
      operationId: getGroup
      tags:
      - groups
      summary: Get a group
      description: |-
        Returns the number of slots, how many are in use, and how many policies reference the group.

        An API token needs the role `read`.
      parameters:
      - name: name
        in: path
        required: true
        description: The group name. May be percent-encoded.
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The group.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Group'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no such group.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    delete:
      operationId: deleteGroup
      tags:
      - groups
      summary: Delete a group
      description: |-
        Rejected while a policy references the group or a grant occupies one of its slots.

        An API token needs the role `admin`.
      parameters:
      - name: name
        in: path
        required: true
        description: The group name. May be percent-encoded.
        schema:
          type: string
      responses:
        '200':
          description: The deleted group.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Group'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no such group.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            A policy references the group, or a grant occupies one of its slots. Nothing was changed.

            Codes: `group_in_use`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /freezes:
    get:
      operationId: listFreezes
      tags:
      - freezes
      summary: List the active freezes, or the planned pauses
      description: |-
        Ordered by scope (bytewise), `*` first. If there are more results, the response has `next`; pass it as `after`.

        An API token needs the role `read`.
      parameters:
      - name: prefix
        in: query
        description: Only items whose names start with this prefix (bytewise); empty for all.
        schema:
          type: string
      - name: planned
        in: query
        description: |-
          Lists the planned pauses that have not begun instead, earliest first. Each has `starts_at`.

          Default: `false`.
        schema:
          type: boolean
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: after
        in: query
        description: The previous page's `next`. For active freezes, that is the scope after which the page starts.
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: A page of freezes.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FreezeList'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /freezes/{scope}:
    put:
      operationId: putFreeze
      tags:
      - freezes
      summary: Create or replace a freeze
      description: |-
        Pauses the jobs in the scope: their acquires get `frozen` until the freeze expires or is deleted. It replaces a freeze
        with the same scope, and leaves those with other scopes alone. A freeze that `batond restore` or `recover` created (its
        actor is `batond`) is replaced only by one that lasts longer; otherwise it is kept and returned. The replacement keeps
        that actor, and so still blocks forced triggers.

        With `starts_at`, the request plans a pause, which a job's status lists in `planned_pauses`. It becomes a freeze at that
        time, by the cluster's wall clock. If the scope already has a freeze then, the later end wins.

        An API token needs the role `admin`.
      parameters:
      - name: scope
        in: path
        required: true
        description: The scope of the freeze. May be percent-encoded.
        schema:
          type: string
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/FreezeRequest'
      responses:
        '200':
          description: The freeze.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Freeze'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '507':
          description: |-
            A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000 freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached, or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits. Releasing, renewing, revoking and deleting always work.

            Codes: `capacity`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    get:
      operationId: getFreeze
      tags:
      - freezes
      summary: Get a freeze
      description: |-
        Returns the active freeze with exactly this scope, and the scope's planned pauses that have begun.

        An API token needs the role `read`.
      parameters:
      - name: scope
        in: path
        required: true
        description: The scope of the freeze. May be percent-encoded.
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The freeze.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Freeze'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no freeze with exactly this scope, or it has expired.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    delete:
      operationId: deleteFreeze
      tags:
      - freezes
      summary: Lift a freeze
      description: |-
        Deletes the freeze with exactly this scope. Other freezes that cover the same schedules stay active. If it is the freeze of a restore, a planned pause of `*` that has begun takes its place.

        An API token needs the role `admin`.
      parameters:
      - name: scope
        in: path
        required: true
        description: The scope of the freeze. May be percent-encoded.
        schema:
          type: string
      - name: starts_at
        in: query
        description: Cancels the planned pause with this start instead. If that pause has begun, the response is 404.
        schema:
          type: string
      responses:
        '200':
          description: The deleted freeze.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Freeze'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no freeze with exactly this scope, or it has expired.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /heartbeats:
    post:
      operationId: sendHeartbeat
      tags:
      - hosts
      summary: Report that an agent is alive
      description: |-
        An agent sends a heartbeat every `interval_ms`. After 30 s without one it is `down`. A heartbeat that changes nothing
        writes nothing to the log.

        The **full form** has `jobs`. The **short form** has the `revision` of the last response instead, and says that nothing
        has changed. After 409 `unknown_revision`, send the full form.

        Send a heartbeat with a new job list before declaring its timetables. When `declare_epoch` changes, declare all of them
        again with `replace: false`.

        An API token that is bound to a holder may report only that host. Jobs outside the API token's prefixes are left out. The
        request is 403 if the agent exists and has only such jobs.

        A heartbeat that arrives late can bring back an older job list or state, until the agent's next one.

        An API token needs the role `lock`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/HeartbeatRequest'
      responses:
        '200':
          description: The heartbeat was accepted.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Heartbeat'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part, such as `locks[3].token`. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            The cluster does not have this revision of the agent. Send the full form.

            Codes: `unknown_revision`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '507':
          description: |-
            A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000 freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached, or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits. Releasing, renewing, revoking and deleting always work.

            Codes: `capacity`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /hosts:
    get:
      operationId: listHosts
      tags:
      - hosts
      summary: List the hosts
      description: |-
        Hosts with an agent, and drained holders, ordered by name (bytewise). An API token with prefixes sees only the agents that have a job within them, and only those jobs. A page may have fewer than `limit` hosts although `next` is set.

        An API token needs the role `read`.
      parameters:
      - name: state
        in: query
        description: Only hosts in one of these states, separated by commas. `drained` selects drained hosts, and `agent_down` those
          with an agent that is down, whatever their state.
        schema:
          type: string
      - name: prefix
        in: query
        description: Only agents with a job whose id starts with this prefix, and only those jobs; empty for all.
        schema:
          type: string
      - name: changed_since
        in: query
        description: Only hosts whose `last_down_at` is later than this instant.
        schema:
          type: string
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: after
        in: query
        description: 'Pagination cursor: `next` of the previous page.'
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: A page of hosts.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HostList'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /hosts/{host}:
    get:
      operationId: getHost
      tags:
      - hosts
      summary: Get a host
      description: |-
        Returns the host as in the list of hosts, but with up to 10,000 jobs and 1,000 running ones.

        An API token needs the role `read`.
      parameters:
      - name: host
        in: path
        required: true
        description: The holder name, percent-encoded.
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The host.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Host'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no such host or drain.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    delete:
      operationId: deleteHost
      tags:
      - hosts
      summary: Forget a host
      description: |-
        Forgets the host's agents that are not up, with their declarations, and its drain if no agent remains. It ends no grant and deletes no timetable.

        An API token needs the role `admin`.
      parameters:
      - name: host
        in: path
        required: true
        description: The holder name, percent-encoded.
        schema:
          type: string
      responses:
        '200':
          description: The agents were forgotten.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/ForgottenHost'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no such host or drain.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            All agents of the host are up. Nothing was changed.

            Codes: `host_is_up`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /hosts/{host}/drain:
    put:
      operationId: putDrain
      tags:
      - hosts
      summary: Drain a host
      description: |-
        Rejects new grants to this holder with `frozen`, whether or not it has an agent. Locks that it holds stay valid and may be renewed. It replaces an earlier drain of the host.

        An API token needs the role `admin`.
      parameters:
      - name: host
        in: path
        required: true
        description: The holder name, percent-encoded.
        schema:
          type: string
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/DrainRequest'
      responses:
        '200':
          description: The drain.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HostDrain'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '507':
          description: |-
            A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000 freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached, or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits. Releasing, renewing, revoking and deleting always work.

            Codes: `capacity`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    delete:
      operationId: deleteDrain
      tags:
      - hosts
      summary: End a drain
      description: |-
        The holder may be granted locks again.

        An API token needs the role `admin`.
      parameters:
      - name: host
        in: path
        required: true
        description: The holder name, percent-encoded.
        schema:
          type: string
      responses:
        '200':
          description: The drain that was ended.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HostDrain'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no such host or drain.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /notifiers/{schedule_id}:
    put:
      operationId: putNotifier
      tags:
      - notifiers
      summary: Register a notifier, or store its state
      description: |-
        Without fields, registers the schedule as a notifier's lock. That counts against `max_schedules`, and may be repeated.
        With `token` and `state`, stores the state if the fencing token belongs to an active grant of the lock. Purging the
        schedule deletes both. The lock gets a TTL of at most 9 s, unless its policy needs more. An acquire's own estimate is
        ignored, so it cannot replace `ttl_ms`. A schedule with a policy counts as a notifier only if it has stored a state before.
        If that policy has `expected_every_ms`, the schedule keeps its state, but the status, freezes and drains treat it as a job.

        A schedule that has a policy or a timetable, belongs to a rolling job or has run cannot be registered (`name_in_use`). A
        registered one becomes a job again when it gets a timetable or joins a rolling job. The status watches a notifier whose
        state ends with the line `report 6 UNIX_MS UNDELIVERED_MS ERROR`.

        An API token needs the role `lock`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: The schedule id of the notifier's lock. May be percent-encoded.
        schema:
          type: string
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/NotifierRequest'
      responses:
        '200':
          description: The notifier is registered, or its state is stored.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/NotifierId'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            The schedule is a job, or the fencing token belongs to no active grant. Nothing was changed.

            Codes: `name_in_use`, `lock_lost`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '507':
          description: |-
            A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000 freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached, or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits. Releasing, renewing, revoking and deleting always work.

            Codes: `capacity`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
    get:
      operationId: getNotifier
      tags:
      - notifiers
      summary: Get a notifier's state
      description: |-
        Returns the state that was stored last.

        An API token needs the role `lock`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: The schedule id of the notifier's lock. May be percent-encoded.
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The notifier.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Notifier'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no such notifier.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /status:
    get:
      operationId: listJobs
      tags:
      - status
      summary: List the jobs with their states
      description: |-
        Ordered by id (bytewise). Pass `next` as `after` for the next page; a page ends early at 2 MiB. A job is a schedule with a
        timetable, a policy, a lock or runs. A rolling job is listed once, without its members.

        The manual's page "States and reasons" explains the states and codes. A list is not a snapshot: a job that changes
        meanwhile is counted once, in its old or its new state. The pages of `state=no_host,stuck,failing` have each problem once.

        A rolling job has the `cause` and `last_problem` of its worst host, the timetable of the majority, and the highest
        `consecutive_problems`, `last_success_at` and `usual_duration_ms` among its hosts. `GET /status/JOB@HOST` shows one
        member.

        An API token needs the role `read`.
      parameters:
      - name: state
        in: query
        description: Only jobs in one of these states, separated by commas.
        schema:
          type: string
      - name: prefix
        in: query
        description: Only items whose names start with this prefix (bytewise); empty for all.
        schema:
          type: string
      - name: search
        in: query
        description: Only jobs whose id contains this text, in any letter case.
        schema:
          type: string
      - name: timetabled
        in: query
        description: |-
          Only jobs that have a timetable. The request then takes no longer if there are many other lock ids.

          Default: `false`.
        schema:
          type: boolean
      - name: changed_since
        in: query
        description: Only jobs whose `last_problem.at` is later.
        schema:
          type: string
      - name: detail
        in: query
        description: |-
          Adds `recent`, `upcoming`, `hosts`, `problems` and `notes` to each job. A page then has at most 100.

          Default: `false`.
        schema:
          type: boolean
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: after
        in: query
        description: The page starts after this schedule id.
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The counts, and a page of jobs.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/JobList'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /status/{schedule_id}:
    get:
      operationId: getJob
      tags:
      - status
      summary: Show the state of one job
      description: |-
        Returns the job as in the list of jobs, with `recent`, `upcoming` and `hosts`.

        An API token needs the role `read`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The job.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Job'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no such job.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /schedules/{schedule_id}/rounds:
    get:
      operationId: listRounds
      tags:
      - status
      summary: List the rounds of a rolling job
      description: |-
        Each firing with its result on every host, newest first. The list ends early after the round that takes it beyond 1 MiB.
        It is empty for a job that is not rolling. A removed job keeps its rounds until they are purged or evicted.

        The list also ends once rounds times members reach 40,000. Where every host's misses are merged into a range, only the
        newest of those rounds is listed, and `occurrence` finds the others.

        An API token needs the role `read`.
      parameters:
      - name: schedule_id
        in: path
        required: true
        description: 'The name of the job and its lock: `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit. May be percent-encoded.'
        schema:
          type: string
      - name: occurrence
        in: query
        description: Only the round of this planned instant, or of `trigger-N`.
        schema:
          type: string
      - name: before
        in: query
        description: |-
          For the next page, the `occurrence` of the previous page's last round. The list is empty if that round is not
          retained. It has no effect together with `occurrence`.
        schema:
          type: string
      - name: retries
        in: query
        description: |-
          Show a host's newest retry in place of its turn, as a job's status does. A retry is a trigger for one host or for the
          remaining ones, and belongs to the last round for all hosts before it. It is still listed as a round of its own.
          In place of a turn, its `rebooted` also covers that turn and the earlier retries.

          Default: `false`.
        schema:
          type: boolean
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The rounds.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/RoundList'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /report:
    get:
      operationId: getReport
      tags:
      - status
      summary: List each host's last success, result and reboot
      description: |-
        One row for each host of each rolling job that the API token covers, ordered by `JOB@HOST` (bytewise). A host that was removed from a job is listed only while it halts it.

        An API token needs the role `read`.
      parameters:
      - name: schedule
        in: query
        description: Only this job. One that is unknown or not rolling has no rows.
        schema:
          type: string
      - name: limit
        in: query
        description: |-
          The maximum number of items in the response.

          Range: 1 to 1000.

          Default: `1000`.
        schema:
          type: integer
          format: int64
      - name: after
        in: query
        description: The previous page's `next`.
        schema:
          type: string
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: A page of rows.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Report'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /cluster/backup:
    get:
      operationId: getBackup
      tags:
      - cluster
      summary: Download a backup
      description: |-
        A point-in-time copy of the entire state, as a file for `batond restore`. Any node can provide it, and keeps serving
        requests meanwhile. The file has checksums and an end marker, so a restore rejects a truncated download, and
        `batond inspect baton.backup` detects one beforehand.

        A node serves one backup at a time. A download that would delay a log snapshot by more than a minute is aborted. With
        `consistency=stale` a node returns its local state, even if no leader can be elected. A node that has not replayed its log
        since it started responds with 503 `not_ready` instead. To save its data, stop it and copy its data directory.

        An API token needs the role `admin`.
      parameters:
      - name: consistency
        in: query
        description: '`stale` responds immediately from this node''s local state, which may be out of date, even when there is no leader.
          If omitted, the read is linearizable.'
        schema:
          type: string
          enum:
          - stale
      responses:
        '200':
          description: The file.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Cache-Control:
              $ref: '#/components/headers/Cache-Control'
            X-Accel-Buffering:
              $ref: '#/components/headers/X-Accel-Buffering'
          content:
            application/octet-stream:
              schema:
                type: string
                format: binary
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /events:
    get:
      operationId: getEvents
      tags:
      - events
      summary: Stream events (server-sent events)
      description: |-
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

        An API token needs the role `read`.
      parameters:
      - name: schedule
        in: query
        description: Only events that name this schedule or its members, which excludes freezes of `*` or of a prefix.
        schema:
          type: string
      - name: prefix
        in: query
        description: Only events of schedules, groups and freezes whose names start with this prefix (bytewise); empty for all. Here
          and for an API token's prefixes, a `host` or `drain` event has the name of the agent's first job.
        schema:
          type: string
      - name: renewals
        in: query
        description: |-
          Whether to include renewals.

          Default: `false`.
        schema:
          type: boolean
      - name: recent
        in: query
        description: |-
          Starts by replaying this many recent events, as far as they are retained. The count is taken before filtering and includes renewals. `Last-Event-ID` takes precedence. If omitted, the stream has only new events.

          Range: 1 to 65536.
        schema:
          type: integer
          format: int64
      - name: types
        in: query
        description: Only events of these types, separated by commas. Listing `renewed` does not require `renewals`. `reset` is always
          sent.
        schema:
          type: string
      - name: background
        in: query
        description: |-
          Marks a low-priority reader that can work without events, such as one of a fleet of agents. The request returns 503 `overloaded` once a quarter of the node's reader slots is in use.

          Default: `false`.
        schema:
          type: boolean
      - name: Last-Event-ID
        in: header
        description: The id of the last event received; the stream resumes after it. A malformed id is treated as an evicted one.
        schema:
          type: string
      responses:
        '200':
          description: |-
            The stream.

            - The data of `granted` is a `GrantEvent`.
            - The data of `renewed` is a `GrantEvent`.
            - The data of `released` is a `RunEvent`.
            - The data of `expired` is a `RunEvent`.
            - The data of `revoked` is a `RevokedEvent`.
            - The data of `policy` is a `PolicyEvent`.
            - The data of `group` is a `GroupEvent`.
            - The data of `freeze` is a `FreezeEvent`.
            - The data of `member` is a `MemberEvent`.
            - The data of `missed` is a `FiringEvent`.
            - The data of `failed` is a `FiringEvent`.
            - The data of `triggered` is a `TriggeredEvent`.
            - The data of `timetable` is a `TimetableEvent`.
            - The data of `mismatch` is a `MismatchEvent`.
            - The data of `host` is a `HostEvent`.
            - The data of `drain` is a `DrainEvent`.
            - The data of `halt` is a `HaltEvent`.
            - The data of `refused` is a `RefusedEvent`.
            - The data of `admin` is a `AdminEvent`.
            - The data of `leader` is a `LeaderEvent`.
            - The data of `reset` is a `ResetEvent`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Cache-Control:
              $ref: '#/components/headers/Cache-Control'
            X-Accel-Buffering:
              $ref: '#/components/headers/X-Accel-Buffering'
          content:
            text/event-stream:
              schema:
                description: A sequence of events.
                type: string
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is starting or stopping, or has reached its limit of event streams.

            Codes: `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /cluster:
    get:
      operationId: getCluster
      tags:
      - cluster
      summary: List the cluster's members
      description: |-
        This node's view of the membership, available even without a leader. A node that was wiped and has rejoined is listed twice until its old entry is removed.

        An API token needs the role `read`.
      responses:
        '200':
          description: The members.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Cluster'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is overloaded.

            Codes: `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /cluster/members:
    post:
      operationId: addMember
      tags:
      - cluster
      summary: Add a node
      description: |-
        Sent by `batond --join`; there is no need to call it manually. The node is added as a non-voter, receives the state, and becomes a voter once it has caught up. `GET /cluster` and `member` events show the progress. A node that has the name of an unreachable member but a different data directory replaces that member, which is removed last. A retry with the same name and incarnation gets the same response.

        An API token needs the role `admin`.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/MemberRequest'
      responses:
        '202':
          description: The join is accepted, and the node may start.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Joining'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part, such as `locks[3].token`. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            Another change is in progress, or the name is in use. Nothing was changed.

            Codes: `change_in_progress`, `name_in_use`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '507':
          description: |-
            A cluster limit is reached (1,000,000 schedules, 100,000 timetables, 8 open triggers of a schedule, 10,000 groups, 1,000 freezes, 20,000 agents, 64 agents of a host, 10,000 drains, 1 GiB of state), the API token's `max_schedules` or `max_agents`, `max_host_agents` or `max_listed_jobs` quota is reached, or the disk reserve is exhausted. Nothing was changed, and `detail` names the limit. `GET /status` has the problem `names_full`, `timetables_full` or `state_full` while the cluster is at one of those limits. Releasing, renewing, revoking and deleting always work.

            Codes: `capacity`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /cluster/members/{member}:
    delete:
      operationId: removeMember
      tags:
      - cluster
      summary: Remove a node
      description: |-
        The node may be running or down; it stops automatically when it learns of its removal. A leader transfers leadership first. For a node that is still being added, this cancels the join.

        An API token needs the role `admin`.
      parameters:
      - name: member
        in: path
        required: true
        description: The member's name. May be percent-encoded.
        schema:
          type: string
      responses:
        '202':
          description: The removal is accepted.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Leaving'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no member with this name.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            Another change is in progress, or too few voters would be left. Nothing was changed.

            Codes: `change_in_progress`, `last_voter`, `would_lose_quorum`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /cluster/transfer:
    post:
      operationId: transferLeadership
      tags:
      - cluster
      summary: Transfer leadership
      description: |-
        Use it, for example, before maintenance on the leader's host. The transfer takes a few milliseconds, during which requests wait. If it doesn't complete within an election timeout, the old leader continues. `GET /cluster` shows the current leader.

        An API token needs the role `admin`.
      requestBody:
        required: false
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/TransferRequest'
      responses:
        '202':
          description: The transfer is in progress or already complete.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Transfer'
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part, such as `locks[3].token`. Nothing was changed.

            Codes: `malformed_json`, `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            There is no member with this name.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '409':
          description: |-
            The requested voter, or every other voter if none was named, is unreachable or short of disk space. Nothing was changed.

            Codes: `last_voter`, `would_lose_quorum`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is temporarily unavailable. Nothing was changed; retry on this or another node.

            Codes: `no_leader`, `not_ready`, `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '504':
          description: |-
            The outcome is unknown: the request may have taken effect, or may still do so. Retrying is safe, except for a revocation without a fencing token: check the runs first.

            Codes: `outcome_unknown`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /v1/pre-reboot:
    post:
      operationId: fleetlockLock
      tags:
      - fleetlock
      summary: Acquire a reboot lock (FleetLock)
      description: 'FleetLock protocol; requires `batond --fleetlock`. Returns 200 if the machine may reboot: it then holds a slot of
        the schedule `reboot.GROUP` until it reports that it is back, without a time limit. A machine that already holds a slot gets
        200 again.'
      security: []
      parameters:
      - name: fleet-lock-protocol
        in: header
        required: true
        description: Confirms that this is an intentional FleetLock request.
        schema:
          type: string
          enum:
          - 'true'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/FleetlockRequest'
      responses:
        '200':
          description: The slot was granted or released.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockDone'
        '400':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '403':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '404':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '409':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '413':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '503':
          description: This node is temporarily unavailable. Nothing was changed.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '504':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '507':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
  /v1/steady-state:
    post:
      operationId: fleetlockUnlock
      tags:
      - fleetlock
      summary: Release a reboot lock (FleetLock)
      description: Requires `batond --fleetlock`. Returns 200 once the machine holds no slot, even if it held none before.
      security: []
      parameters:
      - name: fleet-lock-protocol
        in: header
        required: true
        description: Confirms that this is an intentional FleetLock request.
        schema:
          type: string
          enum:
          - 'true'
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: '#/components/schemas/FleetlockRequest'
      responses:
        '200':
          description: The slot was granted or released.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockDone'
        '400':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '403':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '404':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '413':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '503':
          description: This node is temporarily unavailable. Nothing was changed.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
        '504':
          description: The request is invalid or can't be granted now. Nothing was changed, except possibly with `outcome_unknown`;
            the machine retries later.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              description: 'Only with `frozen` and `cooling_down`, which always have it: `remaining_ms` in seconds, rounded up.'
              schema:
                type: integer
                format: int64
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/FleetlockError'
  /health:
    get:
      operationId: getHealth
      tags:
      - monitoring
      summary: Check the node's health
      description: Returns 200 if the node knows a leader and has applied everything that was committed when it started, otherwise 503.
        It is also 503 once the node has had no connection to that leader for two election timeouts. `reasons` lists why it is unavailable,
        and any other problems. Query parameters are ignored, here and in the other two health checks.
      security: []
      responses:
        '200':
          description: The node is serving; `status` is `ok` or `degraded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HealthServing'
        '400':
          description: |-
            The request has a body, which this operation doesn't accept.

            Codes: `invalid_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            The node can't serve (`application/json`), or is too overloaded to report its health (`application/problem+json`).

            Codes: `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HealthUnavailable'
            application/problem+json:
              schema:
                $ref: '#/components/schemas/HealthUnavailable'
  /health/live:
    get:
      operationId: getLive
      tags:
      - monitoring
      summary: Check liveness
      description: Returns 200 while the process is responsive. A supervisor can restart the node if no response arrives.
      security: []
      responses:
        '200':
          description: The process is alive.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/Live'
        '400':
          description: |-
            The request has a body, which this operation doesn't accept.

            Codes: `invalid_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is overloaded.

            Codes: `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /health/ready:
    get:
      operationId: getReady
      tags:
      - monitoring
      summary: Check readiness (same as /health)
      description: An alias for load balancers and orchestrators that expect a readiness endpoint at this path.
      security: []
      responses:
        '200':
          description: The node is serving; `status` is `ok` or `degraded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HealthServing'
        '400':
          description: |-
            The request has a body, which this operation doesn't accept.

            Codes: `invalid_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            The node can't serve (`application/json`), or is too overloaded to report its health (`application/problem+json`).

            Codes: `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/json:
              schema:
                $ref: '#/components/schemas/HealthUnavailable'
            application/problem+json:
              schema:
                $ref: '#/components/schemas/HealthUnavailable'
  /metrics:
    get:
      operationId: getMetrics
      tags:
      - monitoring
      summary: Metrics for Prometheus
      description: |-
        Prometheus text format. Metric names start with `baton_` or `process_`, and are documented by their `HELP` lines. The only client-defined values are the ids of schedules that have a policy or a timetable, in the label `schedule`: the first 10,000 of each that the API token covers. `baton_schedules_left_out` and `baton_timetables_left_out` count the rest. Acquisitions, renewals, releases and revocations are counted on the node that responded; expirations and missed and failed firings on the leader at the time. Sum over all nodes for cluster totals.

        An API token needs the role `read`.
      responses:
        '200':
          description: The metrics of this node.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            text/plain; version=0.0.4; charset=utf-8:
              schema:
                description: Metrics in the Prometheus text format.
                type: string
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '401':
          description: |-
            The node requires an API token, and it is missing or unknown.

            Codes: `unauthenticated`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            WWW-Authenticate:
              $ref: '#/components/headers/WWW-Authenticate'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '429':
          description: |-
            This API token is unknown, and more than 10 unknown ones came from this address in a minute. Valid API tokens are still accepted.

            Codes: `too_many_failures`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is overloaded.

            Codes: `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /:
    get:
      operationId: getDashboard
      tags:
      - pages
      summary: The dashboard
      description: A web page that shows the data of this API. It prompts for an API token if the node requires one.
      security: []
      responses:
        '200':
          description: The page.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Content-Security-Policy:
              $ref: '#/components/headers/Content-Security-Policy'
            X-Content-Type-Options:
              $ref: '#/components/headers/X-Content-Type-Options'
            Referrer-Policy:
              $ref: '#/components/headers/Referrer-Policy'
            Cache-Control:
              description: Cached files must be revalidated, because they differ between versions.
              schema:
                type: string
          content:
            text/html; charset=utf-8:
              schema:
                description: HTML.
                type: string
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is overloaded.

            Codes: `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /docs:
    get:
      operationId: getDocs
      tags:
      - pages
      summary: The API reference as HTML
      description: This document, rendered as a web page.
      security: []
      responses:
        '200':
          description: The page.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Content-Security-Policy:
              $ref: '#/components/headers/Content-Security-Policy'
            X-Content-Type-Options:
              $ref: '#/components/headers/X-Content-Type-Options'
            Referrer-Policy:
              $ref: '#/components/headers/Referrer-Policy'
            Cache-Control:
              description: Cached files must be revalidated, because they differ between versions.
              schema:
                type: string
          content:
            text/html; charset=utf-8:
              schema:
                description: HTML.
                type: string
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is overloaded.

            Codes: `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /assets/{asset}:
    get:
      operationId: getAsset
      tags:
      - pages
      summary: Get a static asset
      description: Stylesheets, scripts and images. Their names may change with any version.
      security: []
      parameters:
      - name: asset
        in: path
        required: true
        description: The file name, as referenced by the pages.
        schema:
          type: string
      responses:
        '200':
          description: The file.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Content-Security-Policy:
              $ref: '#/components/headers/Content-Security-Policy'
            X-Content-Type-Options:
              $ref: '#/components/headers/X-Content-Type-Options'
            Referrer-Policy:
              $ref: '#/components/headers/Referrer-Policy'
            Cache-Control:
              description: Cached files must be revalidated, because they differ between versions.
              schema:
                type: string
          content:
            text/css; charset=utf-8:
              schema:
                description: A stylesheet.
                type: string
            text/javascript; charset=utf-8:
              schema:
                description: A script.
                type: string
            image/svg+xml:
              schema:
                description: An image.
                type: string
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. Nothing was changed.

            Codes: `invalid_field`, `unknown_field`, `invalid_name`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '404':
          description: |-
            This version has no such file.

            Codes: `not_found`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is overloaded.

            Codes: `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
  /openapi.yaml:
    get:
      operationId: getOpenapi
      tags:
      - pages
      summary: Get this OpenAPI document
      description: The document that was built into this node's binary.
      security: []
      responses:
        '200':
          description: OpenAPI 3.1 in YAML.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Content-Security-Policy:
              $ref: '#/components/headers/Content-Security-Policy'
            X-Content-Type-Options:
              $ref: '#/components/headers/X-Content-Type-Options'
            Referrer-Policy:
              $ref: '#/components/headers/Referrer-Policy'
            Cache-Control:
              description: Cached files must be revalidated, because they differ between versions.
              schema:
                type: string
          content:
            application/yaml:
              schema:
                description: The file.
                type: string
        '400':
          description: |-
            The request is invalid; `field` identifies the invalid part. This operation accepts no body.

            Codes: `invalid_field`, `unknown_field`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '403':
          description: |-
            The API token's role, prefixes or bound holder don't allow this request. Also returned for a cross-site request, and for a browser that reached this node by a host name that isn't allowed.

            Codes: `forbidden`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '413':
          description: |-
            The body is larger than 64 KiB (batches, heartbeats and notifiers: 512 KiB). The connection is closed.

            Codes: `body_too_large`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
        '503':
          description: |-
            This node is overloaded.

            Codes: `overloaded`.
          headers:
            Baton-Node:
              $ref: '#/components/headers/Baton-Node'
            Baton-Leader:
              $ref: '#/components/headers/Baton-Leader'
            Retry-After:
              $ref: '#/components/headers/Retry-After'
          content:
            application/problem+json:
              schema:
                $ref: '#/components/schemas/Problem'
components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
      description: 'An API token: a secret whose SHA-256 is listed in the node''s `--tokens` file. Each operation lists the role that
        it needs.'
  headers:
    Baton-Node:
      description: The name of the node that sent this response.
      schema:
        type: string
    Baton-Leader:
      description: 'The leader''s client address as `HOST:PORT`, not its name; absent while no leader is known. It is only a hint: every
        node accepts every request.'
      schema:
        type: string
    WWW-Authenticate:
      description: The authentication scheme to use.
      schema:
        type: string
    Retry-After:
      description: The number of seconds to wait before retrying.
      schema:
        type: integer
        format: int64
    Idempotency-Key:
      description: The client's key, or the one that the node generated.
      schema:
        type: string
    Cache-Control:
      description: The response must not be cached.
      schema:
        type: string
    X-Accel-Buffering:
      description: Disables response buffering in nginx. nginx removes the header.
      schema:
        type: string
    Content-Security-Policy:
      description: Restricts a page to scripts from this node and to requests to this node.
      schema:
        type: string
    X-Content-Type-Options:
      description: Disables MIME sniffing, so browsers use the `Content-Type` as sent.
      schema:
        type: string
    Referrer-Policy:
      description: Links to other sites send no referrer.
      schema:
        type: string
  schemas:
    AckRequest:
      title: AckRequest
      type: object
      required:
      - reason
      properties:
        reason:
          description: Why, in 1 to 1024 bytes of UTF-8.
          type: string
        actor:
          description: Printable ASCII without spaces. If omitted, it is the name of the API token.
          type: string
          nullable: true
        ttl_ms:
          description: |-
            How long the acknowledgement lasts, even if the job succeeds. By default it ends at the job's next success, or after a week.

            Range: 1 to 31536000000.
          type: integer
          format: int64
          nullable: true
    AckResult:
      title: AckResult
      type: object
      required:
      - schedule_id
      - acknowledged
      - expires_at
      properties:
        schedule_id:
          description: The job.
          type: string
        acknowledged:
          description: Whether it is acknowledged now.
          type: boolean
        expires_at:
          description: When that ends at the latest; null after a deletion.
          type: string
          format: date-time
          nullable: true
    AcquireBatch:
      description: The results of a batch of acquires.
      title: AcquireBatch
      type: object
      required:
      - results
      properties:
        results:
          description: One per item, in the same order.
          type: array
          items:
            $ref: '#/components/schemas/AcquireResult'
    AcquireBatchItem:
      description: |-
        `metadata`: Arbitrary data to show with the lock: an object of at most 1024 bytes as compact JSON, nested at most 32 levels deep. Numbers must fit in 64 bits, and strings must not contain NUL.

        `timetable`: The job's timetable. With this field, `occurrence` defaults to `@firing`. The node declares the timetable for `holder` before it processes the acquire, as `PUT /schedules/{schedule_id}/timetable` (see `/docs`) does. If the timetable is not accepted, the acquire proceeds without it and the response gives the reason.

        `constraints`: Makes the job wait for other jobs or hosts. A refusal that a constraint causes has `blocked_by`. The API token must
        cover the ids in `job`, `group` and `after`.

        - Constraints are stored with the schedule and apply to every later acquire. If the field is omitted, the stored ones
          stay.
        - `{}` clears `group` and `after`, once no other active declarer has them.
        - While a running agent has the job, only agents change the stored constraints. The `group` and `after` of an acquire
          then apply only to that acquire.
      title: AcquireBatchItem
      type: object
      required:
      - schedule_id
      - idempotency_key
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        idempotency_key:
          description: 1 to 128 bytes of printable ASCII without spaces.
          type: string
        holder:
          description: 'The name under which others see this client, usually its host name: printable ASCII without spaces. It defaults
            to the holder that the API token is bound to. Without one, it is the node''s name for a client on loopback, and otherwise
            the client''s IP address. Behind a proxy, that is the proxy''s address.'
          type: string
          nullable: true
        occurrence:
          description: |-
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
          type: string
          nullable: true
        ttl_ms:
          description: |-
            How long the lock lasts unless it is renewed. Required unless the request or the policy has an `estimated_duration_ms`
            above 0; it then defaults to the minimum.

            The minimum is that estimate plus the policy's `safety_margin_ms` (30 s by default), so that a normal run never
            outlives its lock. A shorter TTL is lengthened to the minimum if it covers the request's own estimate plus 30 s, or plus
            the policy's margin if that is less. The response has the granted `ttl_ms`. The maximum is the policy's `max_ttl_ms`
            (7 days by default).

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        estimated_duration_ms:
          description: |-
            How long the job is expected to run. If the policy has an estimate too, the larger one applies.

            Range: 0 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        metadata:
          $ref: '#/components/schemas/Metadata'
        timetable:
          $ref: '#/components/schemas/AcquireTimetable'
        provisional:
          description: 'With true, a lost response costs no attempt. Confirm the grant with a renewal, and start the job only after
            that. An unconfirmed grant ends as `abandoned` after 5 s, or after its TTL if that is shorter. Default: false.'
          type: boolean
          nullable: true
        constraints:
          $ref: '#/components/schemas/ConstraintsRequest'
        stage:
          description: |-
            The host's current stage. Requires `constraints` with `"stage": "reported"`. Determine it again before each request.

            Range: 0 to 1000000.
          type: integer
          format: int64
          nullable: true
        decline:
          description: |-
            Records why this host will not run the firing, instead of asking for the lock. The request never waits, and returns
            `frozen` with `blocked_by: declined` unless an earlier check rejects it.

            `stage_failed` is recorded as `declined`. With a `message`, it also makes the status show that the host cannot
            determine its stage. So does `declined` with a message that begins with `stage` and a space.
          type: string
          enum:
          - declined
          - skipped
          - hosts_busy
          - stage_failed
        message:
          description: Requires `decline`. Up to 1024 bytes of UTF-8, shown with the firing.
          type: string
          nullable: true
        overlap:
          description: 'With true, the lock can be granted while other grants with `overlap` are active, also to the same holder. The
            limit is 256 grants, or `slots` if the schedule has a policy. Default: false.'
          type: boolean
          nullable: true
        skip_overlap:
          description: 'Send true if it is normal for this job to skip a firing while an earlier run holds the lock. The response is
            still `lock_held`, but the firing gets the reason `skipped` instead of `previous_running`, and is no problem. The field
            has no effect on a trigger or a further attempt. Default: false.'
          type: boolean
          nullable: true
        release:
          description: |-
            Send false if the client will let the lock expire instead of releasing it. The expiry then counts as a success for the
            occurrence, the job's state, `expected_every_ms` and `after`.

            - The expiry ends the run with the outcome `ended` and `unreported`, and sends a `released` event. The lock never
              makes the job `stuck`, and is no sample of the job's duration.
            - A release is still accepted, and a late one replaces the presumed success with its outcome.
            - False is an `invalid_field` with `constraints` or `provisional`, in a rolling job, and if the policy or timetable
              allows several attempts. If the job becomes a rolling job after the grant, the expiry is a failure.

            Default: true.
          type: boolean
          nullable: true
        reruns:
          description: 'Send true if the client can repeat a past firing, which the grant then names in `rerun_of`. Only such a client
            is granted a rerun. Default: false.'
          type: boolean
          nullable: true
        start_within_ms:
          description: |-
            Guards against a host's wrong clock. The lock is granted only from 60 s before the firing's planned time until this long after it, by the cluster's clock. At other times the response is `outside_window`. A trigger's time is the second in which it was made. While the nodes don't agree on the time, only triggers are checked. A planned firing is also refused if the job was triggered after the firing's window. Default: at any time.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
    AcquireBatchRequest:
      title: AcquireBatchRequest
      type: object
      required:
      - locks
      properties:
        locks:
          description: The acquires. Each has the fields of `AcquireRequest` except `wait_ms` and `standby`.
          type: array
          items:
            $ref: '#/components/schemas/AcquireBatchItem'
    AcquireRequest:
      description: |-
        `metadata`: Arbitrary data to show with the lock: an object of at most 1024 bytes as compact JSON, nested at most 32 levels deep. Numbers must fit in 64 bits, and strings must not contain NUL.

        `timetable`: The job's timetable. With this field, `occurrence` defaults to `@firing`. The node declares the timetable for `holder` before it processes the acquire, as `PUT /schedules/{schedule_id}/timetable` (see `/docs`) does. If the timetable is not accepted, the acquire proceeds without it and the response gives the reason.

        `constraints`: Makes the job wait for other jobs or hosts. A refusal that a constraint causes has `blocked_by`. The API token must
        cover the ids in `job`, `group` and `after`.

        - Constraints are stored with the schedule and apply to every later acquire. If the field is omitted, the stored ones
          stay.
        - `{}` clears `group` and `after`, once no other active declarer has them.
        - While a running agent has the job, only agents change the stored constraints. The `group` and `after` of an acquire
          then apply only to that acquire.
      title: AcquireRequest
      type: object
      properties:
        holder:
          description: 'The name under which others see this client, usually its host name: printable ASCII without spaces. It defaults
            to the holder that the API token is bound to. Without one, it is the node''s name for a client on loopback, and otherwise
            the client''s IP address. Behind a proxy, that is the proxy''s address.'
          type: string
          nullable: true
        ttl_ms:
          description: |-
            How long the lock lasts unless it is renewed. Required unless the request or the policy has an `estimated_duration_ms`
            above 0; it then defaults to the minimum.

            The minimum is that estimate plus the policy's `safety_margin_ms` (30 s by default), so that a normal run never
            outlives its lock. A shorter TTL is lengthened to the minimum if it covers the request's own estimate plus 30 s, or plus
            the policy's margin if that is less. The response has the granted `ttl_ms`. The maximum is the policy's `max_ttl_ms`
            (7 days by default).

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        estimated_duration_ms:
          description: |-
            How long the job is expected to run. If the policy has an estimate too, the larger one applies.

            Range: 0 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        occurrence:
          description: |-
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
          type: string
          nullable: true
        wait_ms:
          description: |-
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

            Range: 0 to 3600000.
          type: integer
          format: int64
          nullable: true
        metadata:
          $ref: '#/components/schemas/Metadata'
        timetable:
          $ref: '#/components/schemas/AcquireTimetable'
        provisional:
          description: 'With true, a lost response costs no attempt. Confirm the grant with a renewal, and start the job only after
            that. An unconfirmed grant ends as `abandoned` after 5 s, or after its TTL if that is shorter. Default: false.'
          type: boolean
          nullable: true
        standby:
          description: |-
            With true and `wait_ms`, the client waits to take over in case the running host fails. At most 8 standbys wait for one
            firing, and a further request is tried once.

            - With `provisional`, the wait may end with 503 `not_ready` when the leader checks which standbys are still reachable.
              Send the request again; it joins the end of the queue.
            - Without `wait_ms`, true means that a member of a rolling job will wait if it is refused. It then leaves a free slot
              to members whose last start is older.

            Default: false.
          type: boolean
          nullable: true
        constraints:
          $ref: '#/components/schemas/ConstraintsRequest'
        stage:
          description: |-
            The host's current stage. Requires `constraints` with `"stage": "reported"`. Determine it again before each request.

            Range: 0 to 1000000.
          type: integer
          format: int64
          nullable: true
        decline:
          description: |-
            Records why this host will not run the firing, instead of asking for the lock. The request never waits, and returns
            `frozen` with `blocked_by: declined` unless an earlier check rejects it.

            `stage_failed` is recorded as `declined`. With a `message`, it also makes the status show that the host cannot
            determine its stage. So does `declined` with a message that begins with `stage` and a space.
          type: string
          enum:
          - declined
          - skipped
          - hosts_busy
          - stage_failed
        message:
          description: Requires `decline`. Up to 1024 bytes of UTF-8, shown with the firing.
          type: string
          nullable: true
        overlap:
          description: 'With true, the lock can be granted while other grants with `overlap` are active, also to the same holder. The
            limit is 256 grants, or `slots` if the schedule has a policy. Default: false.'
          type: boolean
          nullable: true
        skip_overlap:
          description: 'Send true if it is normal for this job to skip a firing while an earlier run holds the lock. The response is
            still `lock_held`, but the firing gets the reason `skipped` instead of `previous_running`, and is no problem. The field
            has no effect on a trigger or a further attempt. Default: false.'
          type: boolean
          nullable: true
        release:
          description: |-
            Send false if the client will let the lock expire instead of releasing it. The expiry then counts as a success for the
            occurrence, the job's state, `expected_every_ms` and `after`.

            - The expiry ends the run with the outcome `ended` and `unreported`, and sends a `released` event. The lock never
              makes the job `stuck`, and is no sample of the job's duration.
            - A release is still accepted, and a late one replaces the presumed success with its outcome.
            - False is an `invalid_field` with `constraints` or `provisional`, in a rolling job, and if the policy or timetable
              allows several attempts. If the job becomes a rolling job after the grant, the expiry is a failure.

            Default: true.
          type: boolean
          nullable: true
        reruns:
          description: 'Send true if the client can repeat a past firing, which the grant then names in `rerun_of`. Only such a client
            is granted a rerun. Default: false.'
          type: boolean
          nullable: true
        start_within_ms:
          description: |-
            Guards against a host's wrong clock. The lock is granted only from 60 s before the firing's planned time until this long after it, by the cluster's clock. At other times the response is `outside_window`. A trigger's time is the second in which it was made. While the nodes don't agree on the time, only triggers are checked. A planned firing is also refused if the job was triggered after the firing's window. Default: at any time.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
    AcquireResult:
      description: |-
        The body that the single-lock route would return. Only a problem has `status` and `code`.

        `metadata`: In a grant: The holder's metadata, with its keys sorted; null if none was given.

        `timetable`: In a grant, `idempotency_conflict`, `grant_ended`, `outside_window`, `occurrence_done`, `attempts_exhausted`, `frozen`, `lock_held`, `cooling_down`, `group_full`: Only if the request had a timetable, and the cluster supports timetables.

        `run`: In `grant_ended`: The run of that grant.

        In `occurrence_done`, `attempts_exhausted`: The run; null if it is no longer retained.
      title: AcquireResult
      type: object
      properties:
        schedule_id:
          description: 'In a grant: The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter
            or a digit.'
          type: string
        holder:
          description: |-
            In a grant: The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use the host name, or a name that is unique to the host.

            In `lock_held`: The holder of the grant that expires first.
          type: string
        token:
          description: 'In a grant: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and
            after any failure. It is below 2^53.'
          type: integer
          format: int64
        ttl_ms:
          description: 'In a grant: The TTL of the grant, or of the renewal that set its deadline, in milliseconds; null for a non-expiring
            lock.'
          type: integer
          format: int64
          nullable: true
        remaining_ms:
          description: |-
            In a grant: The time until the deadline, in milliseconds. Measure it from before the request was sent. Null for a non-expiring lock.

            In `frozen`: The remaining time of the freeze, in milliseconds.

            In `lock_held`: The remaining time of the grant that expires first, in milliseconds; null if all grants are non-expiring.

            In `cooling_down`: The remaining cool-down time, in milliseconds.
          type: integer
          format: int64
          nullable: true
        acquired_at:
          description: |-
            In a grant: When the lock was granted.

            In `lock_held`: When the grant that expires first was acquired.
          type: string
          format: date-time
        expires_at:
          description: 'In a grant: When the lock expires unless it is renewed; null for a non-expiring lock.'
          type: string
          format: date-time
          nullable: true
        occurrence:
          description: 'In a grant: The occurrence that identifies the firing, as it was written; null if none was given.'
          type: string
          nullable: true
        attempt:
          description: 'In a grant: The attempt number for this occurrence, starting at 1; null without an occurrence.'
          type: integer
          format: int64
          nullable: true
        metadata:
          $ref: '#/components/schemas/Metadata'
        provisional:
          description: 'In a grant: Only until a renewal confirms the grant. `remaining_ms` is then the time left to confirm it.'
          type: boolean
        release:
          description: 'In a grant: Only if the lock was acquired with `"release": false`, so that its holder will let it expire.'
          type: boolean
        phase:
          description: |-
            In a grant: Only after a renewal with `phase`.

            Known values: `verifying`, `rebooting`, `waiting_to_reboot`. A later release may add others.
          type: string
        phase_since:
          description: 'In a grant: Only with `phase`. When that phase began.'
          type: string
          format: date-time
        attempts_left:
          description: 'In a grant, `lock_held`, `cooling_down`: Only with an occurrence. The number of attempts that remain if the
            current one fails.'
          type: integer
          format: int64
        start_left_ms:
          description: 'In a grant: Only if the request had `start_within_ms` and it was checked, which a retry skips. The time that
            is left to start the job.'
          type: integer
          format: int64
        ahead:
          description: 'In a grant, `outside_window`, `occurrence_done`, `attempts_exhausted`, `frozen`, `lock_held`, `cooling_down`,
            `group_full`: Only if the occurrence is more than an hour ahead of the cluster''s clock.'
          type: boolean
        unplanned:
          description: 'In a grant, `outside_window`, `occurrence_done`, `attempts_exhausted`, `frozen`, `lock_held`, `cooling_down`,
            `group_full`: Only if the occurrence is an instant that is not in the timetable.'
          type: boolean
        timetable:
          $ref: '#/components/schemas/Declaration'
        planned_at:
          description: 'In a grant: Only for a trigger. The time of the firing that it repeats (`rerun_of`), or else when it was triggered.'
          type: string
          format: date-time
        rerun_of:
          description: 'In a grant: Only for a trigger that runs an earlier firing again. That firing''s planned instant.'
          type: string
          format: date-time
        type:
          description: 'In an error: `urn:baton:problem:`, followed by the code.'
          type: string
        title:
          description: 'In an error: A short summary of the code.'
          type: string
        status:
          description: 'In an error: The HTTP status.'
          type: integer
          format: int64
        code:
          description: |-
            In an error: Identifies the error.

            Known values: `invalid_field`, `unknown_field`, `forbidden`, `idempotency_conflict`, `grant_ended`, `outside_window`, `occurrence_done`, `attempts_exhausted`, `frozen`, `lock_held`, `cooling_down`, `group_full`, `ttl_too_short`, `ttl_too_long`, `no_timetable`, `timetable_outdated`, `no_leader`, `not_ready`, `overloaded`, `outcome_unknown`, `capacity`. A later release may add others.
          type: string
        detail:
          description: 'In an error: A sentence for people, which says what to do.'
          type: string
        field:
          description: 'In `invalid_field`, `unknown_field`: The invalid part of the request: a body field (in a batch, `locks[3].token`),
            `body` itself, a query parameter, a path parameter (`schedule_id`, `name`, `scope`) or a header. Truncated to 64 bytes.'
          type: string
        run:
          $ref: '#/components/schemas/RunOrNull'
        cluster_time_ms:
          description: 'In `outside_window`: Only if `start_within_ms` is the cause. The cluster''s time, in milliseconds since 1970.'
          type: integer
          format: int64
        next_at:
          description: 'In `outside_window`: The next firing; null if there is none.'
          type: string
          format: date-time
          nullable: true
        below_floor:
          description: 'In `occurrence_done`: Only if the occurrence is no newer than an instant evicted from the schedule''s history.
            It is then unknown whether it ran.'
          type: boolean
        scope:
          description: 'In `frozen`: The schedules that a freeze covers: `*` for all, a schedule id, or an id prefix followed by `*`.
            At most 256 bytes.'
          type: string
        reason:
          description: 'In `frozen`: The reason for the freeze: 1 to 1024 bytes of UTF-8. Shown to rejected clients.'
          type: string
        actor:
          description: 'In `frozen`: Who requests the freeze: 1 to 256 bytes of printable ASCII without spaces. Shown to rejected clients.'
          type: string
        created_at:
          description: 'In `frozen`: Only without `blocked_by`. When the freeze or drain was set.'
          type: string
          format: date-time
        drained:
          description: 'In `frozen`: Only if the holder is drained. A drain without an end has a `remaining_ms` of 365 days.'
          type: boolean
        blocked_by:
          description: |-
            In `frozen`: Only if the cause is neither a freeze nor a drain. Ignore `remaining_ms` then, and ask again until the window ends.

            - `halt`, `host_down`: a failed or absent host has halted the rolling job. `actor` is that host and `scope` its job,
              or `another-host` and `*` if the API token doesn't cover that job.
            - `dependency`, `parent_skipped`, `parent_frozen`: a job in `after` has not succeeded. `scope` is that job.
            - `declined`: the request had `decline`.
            - `rerun`: the firing is a rerun, and the request lacks `reruns`.
            - `stage_report`: determine the host's `stage` again, and retry at once.
            - `reboot`: the holder's own host is rebooting.

            In `cooling_down`: Only if the cause is the `pause_ms` of the job or its group.

            In `group_full`: Only if the cause is the rolling job, whose id is then in `group`.

            - `parallel`: its slots are taken.
            - `stage`: a member with a lower stage has not finished, or a member has yet to report its stage.
            - `order`: the free slots are kept, for a few seconds, for members whose last start is older.
            - `reboot`: a member is rebooting.

            Known values: `halt`, `host_down`, `dependency`, `parent_skipped`, `parent_frozen`, `declined`, `rerun`, `stage_report`, `reboot`, `pause`, `parallel`, `stage`, `order`. A later release may add others.
          type: string
        holders:
          description: |-
            In `lock_held`: All active grants, earliest deadline first.

            In `group_full`: The grants that occupy its slots, oldest first; `held` also counts those that aren't listed.
          type: array
          items:
            $ref: '#/components/schemas/HeldLock'
        same_occurrence:
          description: 'In `lock_held`: Only for a request with `timetable`, `provisional` or `standby`. Whether the requested occurrence
            is the one that is running.'
          type: boolean
        standby:
          description: 'In `lock_held`, `cooling_down`, `group_full`: Only for a standby that was not allowed to wait.'
          type: boolean
        retry_delay:
          description: 'In `cooling_down`: Only if the cause is the timetable''s `retry_delay_ms`, and the request has `timetable`,
            `provisional` or `standby`.'
          type: boolean
        group:
          description: 'In `group_full`: The group''s name.'
          type: string
        held:
          description: 'In `group_full`: The number of slots in use. It can exceed `slots` after the limit was lowered.'
          type: integer
          format: int64
        minimum_ms:
          description: 'In `ttl_too_short`: The minimum allowed TTL, in milliseconds.'
          type: integer
          format: int64
        estimated_duration_ms:
          description: 'In `ttl_too_short`: The effective estimate, in milliseconds.'
          type: integer
          format: int64
        safety_margin_ms:
          description: 'In `ttl_too_short`: The effective margin, in milliseconds.'
          type: integer
          format: int64
        maximum_ms:
          description: 'In `ttl_too_long`: The maximum allowed TTL, in milliseconds.'
          type: integer
          format: int64
        feature_version:
          description: 'In `not_ready`: Only during an upgrade, if the request needs this version of the cluster''s replicated behaviour,
            and a node does not support it yet. The cluster refuses the request until that node is upgraded.'
          type: integer
          format: int64
        idempotency_key:
          description: 'In `outcome_unknown`: The same as in the header.'
          type: string
    AcquireTimetable:
      description: The job's timetable. With this field, `occurrence` defaults to `@firing`. The node declares the timetable for `holder`
        before it processes the acquire, as `PUT /schedules/{schedule_id}/timetable` (see `/docs`) does. If the timetable is not accepted,
        the acquire proceeds without it and the response gives the reason.
      title: AcquireTimetable
      type: object
      nullable: true
      properties:
        cron:
          description: |-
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
          type: string
          nullable: true
        every_ms:
          description: |-
            A period of whole seconds, at most 366 days, aligned to 1970-01-01T00:00:00Z.

            Range: 1000 to 316224000000.
          type: integer
          format: int64
          nullable: true
        timezone:
          description: An IANA time zone that the nodes know. It is `UTC` if omitted, and always with `every_ms`. A name that differs
            from the stored one only in letter case counts as the same.
          type: string
          nullable: true
        window_ms:
          description: |-
            How long after its planned instant a firing may start. Null means until the next firing. Default: null.

            Range: 1 to 316224000000.
          type: integer
          format: int64
          nullable: true
        max_attempts:
          description: |-
            The maximum number of attempts per firing. The policy's `max_attempts` applies if it is larger, unless the timetable is enforced. Default: 1.

            Range: 1 to 1000000.
          type: integer
          format: int64
          nullable: true
        retry_delay_ms:
          description: |-
            The minimum time from the end of one attempt to the start of the next. Default: 0.

            Range: 0 to 316224000000.
          type: integer
          format: int64
          nullable: true
        estimated_duration_ms:
          description: |-
            How long the job is expected to run, for its status. 0 clears it. Like `description` and `source`, it is kept if omitted, and hosts that differ in it are not in conflict.

            Range: 0 to 604800000.
          type: integer
          format: int64
          nullable: true
        description:
          description: What the job does, in at most 1024 bytes of UTF-8. An empty string clears it.
          type: string
          nullable: true
        source:
          description: Where the job is defined, as `FILE:LINE`, in at most 256 bytes of UTF-8. An empty string clears it.
          type: string
          nullable: true
        calendar:
          description: Has no effect. A client may send it if `cron` has a weekday offset or a period with a start.
          type: boolean
          nullable: true
        replace:
          description: 'With false, an existing timetable stays, and the host is only recorded as a declarer. If no remaining declarer
            has the existing timetable, an agent replaces it even with false. So does an acquire that declares other times, unless it
            is for a trigger, a rolling job or a firing that was already granted. Default: true.'
          type: boolean
          nullable: true
    ActionList:
      title: ActionList
      type: object
      required:
      - actions
      - next
      properties:
        actions:
          description: At most `limit` actions.
          type: array
          items:
            $ref: '#/components/schemas/AdminAction'
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: string
          nullable: true
    AdminAction:
      title: AdminAction
      type: object
      required:
      - action
      - subject
      - host
      - at
      - actor
      - reason
      - token_name
      - expires_at
      properties:
        action:
          description: '`triggered`, `stopped`, `revoked`, `paused`, `resumed`, `halt_ended`, `acknowledged`, `unacknowledged`, `pause_planned`,
            `pause_cancelled`, `occurrences_cleared`, `purged`, `drained`, `undrained`, `host_removed`, `member_added`, `member_removed`,
            `leadership_transferred`, or `policy`, `timetable` or `group` with `_set` or `_deleted`. More may be added.'
          type: string
        subject:
          description: The schedule, scope, host, group or member; empty for a transfer to any member.
          type: string
        host:
          description: The host whose halt was ended; otherwise null.
          type: string
          nullable: true
        at:
          description: When it was done.
          type: string
          format: date-time
        actor:
          description: Who did it, as the client states it; otherwise the API token's name, or `anonymous`.
          type: string
        reason:
          description: Why; null if none was given.
          type: string
          nullable: true
        token_name:
          description: The name of the API token; null if the node requires none.
          type: string
          nullable: true
        starts_at:
          description: Only for a pause that was planned or cancelled. Its start.
          type: string
          format: date-time
        expires_at:
          description: The end that was given to a pause, a drain or an acknowledgement; otherwise null.
          type: string
          format: date-time
          nullable: true
    AdminEvent:
      description: An admin's API token was used for an admin-only operation.
      title: AdminEvent
      type: object
      required:
      - at
      - token_name
      - method
      - path
      - status
      properties:
        at:
          description: When this node responded, by its own clock.
          type: string
          format: date-time
        token_name:
          description: The name of the API token in the tokens file.
          type: string
        method:
          description: |-
            The request method.

            Known values: `DELETE`, `POST`, `PUT`. A later release may add others.
          type: string
        path:
          description: The request path, as it was sent.
          type: string
        status:
          description: The response status.
          type: integer
          format: int64
    AdvisedAction:
      description: A subcommand of `baton` with its arguments and options. Only the members that apply are present. Later versions may
        add verbs and options, so take no action that has one which you don't know.
      title: AdvisedAction
      type: object
      required:
      - verb
      - options
      properties:
        verb:
          description: The subcommand, such as `trigger`, `resume` or `host rm`. `start node` stands for starting `batond`.
          type: string
        job:
          description: The job that it acts on, or the scope of a freeze. For `freezes`, a prefix of scopes.
          type: string
        host:
          description: The host that it acts on. With `job`, that host's part of the rolling job, `JOB@HOST`.
          type: string
        options:
          description: 'The subcommand''s options, such as `remaining` or `firing`, and its other arguments: `token` of `revoke`, `group`
            of `group get`, and `node` of `member rm` and `start node`. Send a trigger''s `seen` as `seen_token`.'
          type: array
          items:
            $ref: '#/components/schemas/AdvisedOption'
        purpose:
          description: Only in `alternative_action`. When to prefer it and what it will cause, in words.
          type: string
    AdvisedOption:
      title: AdvisedOption
      type: object
      required:
      - name
      - value
      properties:
        name:
          description: Without dashes.
          type: string
        value:
          description: Null for a flag.
          type: string
          nullable: true
    Agent:
      description: One agent of a host.
      title: Agent
      type: object
      required:
      - name
      - state
      - since
      - last_seen_at
      - last_down_at
      - version
      - job_count
      properties:
        name:
          description: Identifies an agent on its host, also after a restart. It has the form of a schedule id.
          type: string
        state:
          description: |-
            `stopped` after a clean exit, and `down` after 30 s without a heartbeat.

            Known values: `up`, `stopped`, `down`. A later release may add others.
          type: string
        since:
          description: When it entered this state.
          type: string
          format: date-time
        last_seen_at:
          description: The last heartbeat that this node knows of.
          type: string
          format: date-time
        last_down_at:
          description: When an agent was last marked down, other than during a reboot; null if none ever was.
          type: string
          format: date-time
          nullable: true
        version:
          description: The version of the agent that decides the state; null if it is not known.
          type: string
          nullable: true
        rejected:
          description: Only if it has rejected its file. The file, the line and the cause, if the API token covers all of its jobs.
          type: string
        over_limit:
          description: Only if it can't list all of its jobs. The limit, if the API token covers all of its listed jobs.
          type: string
        job_count:
          description: The number of its jobs.
          type: integer
          format: int64
    CannotStart:
      description: A job that cannot start on a host.
      title: CannotStart
      type: object
      required:
      - id
      - message
      properties:
        id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        message:
          description: Why, in at most 256 bytes of UTF-8. Control characters become spaces.
          type: string
    Cleared:
      description: The occurrence history was cleared.
      title: Cleared
      type: object
      required:
      - schedule_id
      - cleared
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        cleared:
          type: boolean
    Cluster:
      description: |-
        One node's view of the membership.

        `change`: The change that is in progress; null when there is none.
      title: Cluster
      type: object
      required:
      - leader
      - term
      - commit_index
      - nodes
      - change
      properties:
        leader:
          description: The name of the leader; null when none is known.
          type: string
          nullable: true
        term:
          description: The node's current Raft term.
          type: integer
          format: int64
        commit_index:
          description: The highest log index that the node knows to be committed.
          type: integer
          format: int64
        nodes:
          description: All members of the cluster.
          type: array
          items:
            $ref: '#/components/schemas/ClusterNode'
        change:
          $ref: '#/components/schemas/MemberChangeOrNull'
        token_role:
          description: |-
            The role of the request's API token. Only on a node that requires API tokens.

            Known values: `read`, `lock`, `admin`. A later release may add others.
          type: string
    ClusterNode:
      description: One member.
      title: ClusterNode
      type: object
      required:
      - name
      - role
      - http
      - raft
      - reachable
      - match_index
      - version
      properties:
        name:
          description: The name of a node, with the same syntax as a schedule id.
          type: string
        role:
          description: |-
            `spare`: just added. `standby`: receives the log but doesn't vote. `voter`: a voting member.

            Known values: `voter`, `standby`, `spare`. A later release may add others.
          type: string
        http:
          description: The node's client address.
          type: string
        raft:
          description: The node's Raft address, used by the other members.
          type: string
        reachable:
          description: Whether this node is connected to the member in both directions, and has heard from it in the last seconds.
          type: boolean
        rolled_back:
          description: Present if this node knows that the member restarted with less data than it had stored, for example from an old
            copy of its data directory. Restore its current directory, or replace the member.
          type: boolean
        match_index:
          description: The highest log index known to be replicated on the member; null unless this node is the leader.
          type: integer
          format: int64
          nullable: true
        version:
          description: The member's software version; null if this node has had no contact with it since starting.
          type: string
          nullable: true
        host:
          description: 'The host that this baton node runs on: the host with the node''s name, or else the only host whose agent reports
            the same boot id. Absent if there is none, and for an API token with prefixes.'
          type: string
        rebooting:
          description: Present while the member's host reboots for a job, so that its absence is no problem.
          type: boolean
    Constraints:
      description: The restrictions that are stored with a schedule.
      title: Constraints
      type: object
      required:
      - group
      - after
      properties:
        job:
          description: |-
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
          type: string
          nullable: true
        parallel:
          description: |-
            Requires `job`. How many hosts may run at a time: a number, `all`, or a percentage of the undrained members such as `25%`, which is rounded down to at least 1. 1 if omitted.

            Its type is integer or string.
        pause_ms:
          description: 'Requires `job`. The gap between turns: how long a slot stays unused after a run. Default: 0.'
          type: integer
          format: int64
          nullable: true
        on_error:
          description: |-
            Requires `job`. With `stop`, the other hosts of the job and of its group are halted when an attempt doesn't
            succeed or a host is absent. A host is absent if its agent is down or stopped, and the host is not drained.

            The default is `stop`. It is `continue` if `parallel` is `all` and there is no `max_failures`, `stage` or
            `reboots`.

            Known values: `stop`, `continue`. A later release may add others.
          type: string
          nullable: true
        max_failures:
          description: |-
            Requires `job`, and `on_error: stop` if it is above 0. How many hosts may have failed or be absent without a halt: a number, or a percentage of the undrained members such as `10%`, rounded down. 0 if omitted.

            Its type is integer or string.
        stage:
          description: |-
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

            Its type is integer or string.
        reboots:
          description: 'Requires `job`. The job may reboot its host (see `phase` of a renewal), so a cluster that cannot coordinate
            reboots refuses it. Default: false.'
          type: boolean
          nullable: true
        group:
          description: Jobs of one group share its slots and the gap between turns (`pause_ms`), and a halt stops them all. A missing
            group is created with one slot, and is deleted when unused. If the policy names another group, acquires return 400.
          type: string
          nullable: true
        after:
          description: |-
            The distinct ids of the jobs that must succeed first, called parents. For each parent, its last planned firing up
            to this firing's time must have succeeded, and no run of it may still hold a lock.

            - A later trigger or rerun of the parent's firing can supply the success. If that firing's record is no longer
              retained, any later success counts.
            - If this firing is a trigger, an earlier trigger of the parent counts as the parent's last firing.
            - If the parent is a rolling job, hosts that joined it after that round are not waited for.
            - A freeze of the parent excuses only those firings of this job that came due during the freeze.
          type: array
          nullable: true
          items:
            description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
            type: string
    ConstraintsRequest:
      description: |-
        Makes the job wait for other jobs or hosts. A refusal that a constraint causes has `blocked_by`. The API token must
        cover the ids in `job`, `group` and `after`.

        - Constraints are stored with the schedule and apply to every later acquire. If the field is omitted, the stored ones
          stay.
        - `{}` clears `group` and `after`, once no other active declarer has them.
        - While a running agent has the job, only agents change the stored constraints. The `group` and `after` of an acquire
          then apply only to that acquire.
      title: ConstraintsRequest
      type: object
      nullable: true
      properties:
        job:
          description: |-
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
          type: string
          nullable: true
        parallel:
          description: |-
            Requires `job`. How many hosts may run at a time: a number, `all`, or a percentage of the undrained members such as `25%`, which is rounded down to at least 1. 1 if omitted.

            Its type is integer or string.
        pause_ms:
          description: |-
            Requires `job`. The gap between turns: how long a slot stays unused after a run. Default: 0.

            Range: 0 to 604800000.
          type: integer
          format: int64
          nullable: true
        on_error:
          description: |-
            Requires `job`. With `stop`, the other hosts of the job and of its group are halted when an attempt doesn't
            succeed or a host is absent. A host is absent if its agent is down or stopped, and the host is not drained.

            The default is `stop`. It is `continue` if `parallel` is `all` and there is no `max_failures`, `stage` or
            `reboots`.
          type: string
          enum:
          - stop
          - continue
        max_failures:
          description: |-
            Requires `job`, and `on_error: stop` if it is above 0. How many hosts may have failed or be absent without a halt: a number, or a percentage of the undrained members such as `10%`, rounded down. 0 if omitted.

            Its type is integer or string.
        stage:
          description: |-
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

            Its type is integer or string.
        reboots:
          description: 'Requires `job`. The job may reboot its host (see `phase` of a renewal), so a cluster that cannot coordinate
            reboots refuses it. Default: false.'
          type: boolean
          nullable: true
        group:
          description: Jobs of one group share its slots and the gap between turns (`pause_ms`), and a halt stops them all. A missing
            group is created with one slot, and is deleted when unused. If the policy names another group, acquires return 400.
          type: string
          nullable: true
        after:
          description: |-
            The distinct ids of the jobs that must succeed first, called parents. For each parent, its last planned firing up
            to this firing's time must have succeeded, and no run of it may still hold a lock.

            - A later trigger or rerun of the parent's firing can supply the success. If that firing's record is no longer
              retained, any later success counts.
            - If this firing is a trigger, an earlier trigger of the parent counts as the parent's last firing.
            - If the parent is a rolling job, hosts that joined it after that round are not waited for.
            - A freeze of the parent excuses only those firings of this job that came due during the freeze.
          type: array
          nullable: true
          items:
            description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
            type: string
    Declaration:
      description: The result of declaring the `timetable` of an acquire.
      title: Declaration
      type: object
      required:
      - status
      - conflicts
      properties:
        status:
          description: |-
            `unchanged` and `declared`: the timetable is in effect. `differs`: a different one is in effect, and `replace` was false or the acquire got `timetable_outdated`. `enforced`: a different one is enforced. `capacity`: a limit is reached. `invalid`: the cluster cannot evaluate it.

            Known values: `unchanged`, `declared`, `differs`, `enforced`, `capacity`, `invalid`. A later release may add others.
          type: string
        detail:
          description: Only if the timetable is not in effect. A warning to show to the user.
          type: string
        conflicts:
          description: The declarers whose last declaration differs from this timetable. An agent counts only while it is up, and any
            other declarer only if it has declared since a host last changed its definition.
          type: array
          items:
            description: A holder that declared a timetable. The empty string stands for all anonymous declarations.
            type: string
    DeletedSchedule:
      description: '`timetable`: In the response without `purge`: Only in `GET` responses, if the schedule has one.'
      title: DeletedSchedule
      type: object
      required:
      - schedule_id
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        estimated_duration_ms:
          description: 'In the response without `purge`: The job''s expected duration, in milliseconds. This plus `safety_margin_ms`
            is at most `max_ttl_ms`.'
          type: integer
          format: int64
        safety_margin_ms:
          description: 'In the response without `purge`: The amount by which a TTL must exceed the estimate, in milliseconds.'
          type: integer
          format: int64
        max_ttl_ms:
          description: 'In the response without `purge`: The maximum TTL of a grant, in milliseconds; at most 7 days.'
          type: integer
          format: int64
        min_hold_ms:
          description: 'In the response without `purge`: The minimum time between two grants, in milliseconds, unless the first was
            abandoned. An earlier acquire gets `cooling_down`.'
          type: integer
          format: int64
        slots:
          description: 'In the response without `purge`: The maximum number of concurrent holders.'
          type: integer
          format: int64
        group:
          description: 'In the response without `purge`: The name of an existing group. Each grant occupies one of its slots in addition
            to one of the schedule''s. Null means none.'
          type: string
          nullable: true
        max_attempts:
          description: 'In the response without `purge`: The maximum number of attempts per occurrence, after which an acquire gets
            `attempts_exhausted`. Failed, expired and revoked attempts count; abandoned ones don''t.'
          type: integer
          format: int64
        expected_every_ms:
          description: 'In the response without `purge`: The expected interval between successful runs, in milliseconds. The schedule
            is `overdue` after this long without a success, counted at the earliest from the policy''s creation. Null means never.'
          type: integer
          format: int64
          nullable: true
        description:
          description: 'In the response without `purge`: Free text; null if none was given.'
          type: string
          nullable: true
        timetable:
          $ref: '#/components/schemas/Timetable'
        purged:
          description: In the response with `purge`.
          type: boolean
        hosts:
          description: 'In the response with `purge`: How many hosts of a rolling job were purged with it. Absent if none.'
          type: integer
          format: int64
    Drain:
      description: A drain.
      title: Drain
      type: object
      required:
      - actor
      - reason
      - created_at
      - expires_at
      properties:
        actor:
          description: 'Who requests the freeze: 1 to 256 bytes of printable ASCII without spaces. Shown to rejected clients.'
          type: string
        reason:
          description: 'The reason for the freeze: 1 to 1024 bytes of UTF-8. Shown to rejected clients.'
          type: string
        created_at:
          description: When the host was drained.
          type: string
          format: date-time
        expires_at:
          description: When the drain ends; null if it lasts until it is deleted.
          type: string
          format: date-time
          nullable: true
    DrainEvent:
      description: A drain was set or has ended.
      title: DrainEvent
      type: object
      required:
      - at
      - host
      - drained
      - actor
      - reason
      - created_at
      - expires_at
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        host:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        drained:
          description: Whether the host is drained.
          type: boolean
        actor:
          description: 'Who requests the freeze: 1 to 256 bytes of printable ASCII without spaces. Shown to rejected clients.'
          type: string
        reason:
          description: 'The reason for the freeze: 1 to 1024 bytes of UTF-8. Shown to rejected clients.'
          type: string
        created_at:
          description: When the host was drained.
          type: string
          format: date-time
        expires_at:
          description: When the drain ends; null if it lasts until it is deleted.
          type: string
          format: date-time
          nullable: true
    DrainOrNull:
      description: A drain.
      title: DrainOrNull
      type: object
      nullable: true
      required:
      - actor
      - reason
      - created_at
      - expires_at
      properties:
        actor:
          description: 'Who requests the freeze: 1 to 256 bytes of printable ASCII without spaces. Shown to rejected clients.'
          type: string
        reason:
          description: 'The reason for the freeze: 1 to 1024 bytes of UTF-8. Shown to rejected clients.'
          type: string
        created_at:
          description: When the host was drained.
          type: string
          format: date-time
        expires_at:
          description: When the drain ends; null if it lasts until it is deleted.
          type: string
          format: date-time
          nullable: true
    DrainRequest:
      title: DrainRequest
      type: object
      properties:
        actor:
          description: Who drains the host. If omitted, the name of the API token, or `anonymous`.
          type: string
          nullable: true
        reason:
          description: Why, in at most 1024 bytes of UTF-8. Shown to rejected clients.
          type: string
          nullable: true
        ttl_ms:
          description: |-
            The duration from now, at most 365 days. Null means until the drain is deleted. Default: null.

            Range: 1 to 31536000000.
          type: integer
          format: int64
          nullable: true
    Firing:
      description: A record of the ledger. Its holder, fencing token, times and result are those of the run that decided its state.
      title: Firing
      type: object
      required:
      - planned_at
      - occurrence
      - state
      - reason
      - attempts
      - holder
      - token
      - started_at
      - ended_at
      - exit_code
      - message
      - count
      properties:
        planned_at:
          description: When the firing was due.
          type: string
          format: date-time
        occurrence:
          description: 'The occurrence to use in an acquire: the planned instant or `trigger-N`.'
          type: string
        state:
          description: |-
            `open` can still start. `failed` has started and will not be tried again. `missed` never started, unless `message` says that a restore has lost the result. A firing whose run has the outcome `ended` is `succeeded` with `unreported`.

            Known values: `open`, `running`, `succeeded`, `failed`, `missed`. A later release may add others.
          type: string
        reason:
          description: |-
            Why it failed (the first seven values) or was missed (the others); otherwise null.

            Known values: `exit_code`, `holder_lost`, `revoked`, `interrupted`, `max_runtime`, `stopped`, `unverified`, `nobody_asked`, `previous_running`, `frozen`, `group_full`, `cooling_down`, `could_not_start`, `service_down`, `drained`, `halted`, `declined`, `skipped`, `hosts_busy`, `dependency`, `cancelled`, `stage`, `rebooting`, `ttl_too_short`, `ttl_too_long`. A later release may add others.
          type: string
          nullable: true
        attempts:
          description: The number of attempts started.
          type: integer
          format: int64
        holder:
          description: The holder that ran it; null without a run.
          type: string
          nullable: true
        token:
          description: The fencing token; null without a run.
          type: integer
          format: int64
          nullable: true
        started_at:
          description: When the lock was granted; null without a run.
          type: string
          format: date-time
          nullable: true
        ended_at:
          description: When the run ended; null until then.
          type: string
          format: date-time
          nullable: true
        exit_code:
          description: The exit code that the release reported, or null.
          type: integer
          format: int64
          nullable: true
        message:
          description: The message that the release reported, while the run is retained, or that of the newest refusal; or null. If
            the firing may have run in the cluster from before a restore, the message says that its result is unknown.
          type: string
          nullable: true
        count:
          description: The number of firings that the record represents.
          type: integer
          format: int64
        first_planned_at:
          description: Only if `count` is above 1. The oldest of these firings; `planned_at` is the newest.
          type: string
          format: date-time
        pending_reason:
          description: |-
            Only while the firing is open. The `reason` that it gets if its window ends now. Without an attempt, it starts as `nobody_asked`, and later events replace it (see `/docs`).

            Known values: `exit_code`, `holder_lost`, `revoked`, `interrupted`, `max_runtime`, `stopped`, `unverified`, `nobody_asked`, `previous_running`, `frozen`, `group_full`, `cooling_down`, `could_not_start`, `service_down`, `drained`, `halted`, `declined`, `skipped`, `hosts_busy`, `dependency`, `cancelled`, `stage`, `rebooting`. A later release may add others.
          type: string
        unreported:
          description: 'Only if the state is `succeeded` although the holder reported no result. Without `released`, the lock was left
            to expire with `"release": false`: the run counts as a success, and its length is that of the lock, not of the job.'
          type: boolean
        released:
          description: Only with `unreported`, if the lock was released with the outcome `ended`. The run is not a success.
          type: boolean
        outlived_lock:
          description: 'Only if a script reported its result after its lock had expired or was taken away. `ended_at` is then the end
            of the lock, and `duration_ms` the time until the report: the job took at most that long. A holder counts as a script unless
            its acquire was `provisional`, as those of agents, `baton run` and the libraries are.'
          type: boolean
        duration_ms:
          description: Only with `outlived_lock`. The time from the grant to the script's report, in milliseconds.
          type: integer
          format: int64
        rebooted:
          description: 'Only if an attempt included a reboot: after asking for the phase `rebooting`, its holder sent `verifying` or
            succeeded, or got the permission and never released the lock.'
          type: boolean
        awaits_reboot:
          description: Only in a list of firings, for an open firing that a host could not ask for because of a planned reboot. The
            mark stays for a minute after the reboot. An agent that starts in that time runs the firing.
          type: boolean
        trigger:
          description: Only for a firing that an admin triggered.
          type: boolean
        ahead:
          description: 'Only if it ran more than an hour before its time: the holder''s clock was ahead, or the cluster''s clock was
            set back since. A firing that is still open or running when it comes due normally loses the mark.'
          type: boolean
        unplanned:
          description: Only if its instant is not in the timetable. A run that lay over 60 s in the future when the timetable changed
            may also have the mark.
          type: boolean
        forced:
          description: Only for a trigger that passes freezes.
          type: boolean
        rerun_of:
          description: Only for a trigger that runs an earlier firing again. That firing's planned instant.
          type: string
          format: date-time
        shares_run_with:
          description: Only for a trigger with `seen_token` that found a firing open. That firing's occurrence.
          type: string
        hosts:
          description: Only in the response to a trigger of a rolling job. The number of hosts on which it was opened, or with `not_needed`,
            that did not need it.
          type: integer
          format: int64
        not_needed:
          description: |-
            Only in the response to a trigger with `seen_token` that opened nothing. What this firing is doing instead.

            Known values: `running`, `waiting`, `succeeded`. A later release may add others.
          type: string
    FiringEvent:
      description: A firing was missed or has failed. A gap is one event with a `count`.
      title: FiringEvent
      type: object
      required:
      - at
      - schedule_id
      - planned_at
      - occurrence
      - state
      - reason
      - attempts
      - holder
      - token
      - started_at
      - ended_at
      - exit_code
      - message
      - count
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        planned_at:
          description: When the firing was due.
          type: string
          format: date-time
        occurrence:
          description: 'The occurrence to use in an acquire: the planned instant or `trigger-N`.'
          type: string
        state:
          description: |-
            `open` can still start. `failed` has started and will not be tried again. `missed` never started, unless `message` says that a restore has lost the result. A firing whose run has the outcome `ended` is `succeeded` with `unreported`.

            Known values: `open`, `running`, `succeeded`, `failed`, `missed`. A later release may add others.
          type: string
        reason:
          description: |-
            Why it failed (the first seven values) or was missed (the others); otherwise null.

            Known values: `exit_code`, `holder_lost`, `revoked`, `interrupted`, `max_runtime`, `stopped`, `unverified`, `nobody_asked`, `previous_running`, `frozen`, `group_full`, `cooling_down`, `could_not_start`, `service_down`, `drained`, `halted`, `declined`, `skipped`, `hosts_busy`, `dependency`, `cancelled`, `stage`, `rebooting`, `ttl_too_short`, `ttl_too_long`. A later release may add others.
          type: string
          nullable: true
        attempts:
          description: The number of attempts started.
          type: integer
          format: int64
        holder:
          description: The holder that ran it; null without a run.
          type: string
          nullable: true
        token:
          description: The fencing token; null without a run.
          type: integer
          format: int64
          nullable: true
        started_at:
          description: When the lock was granted; null without a run.
          type: string
          format: date-time
          nullable: true
        ended_at:
          description: When the run ended; null until then.
          type: string
          format: date-time
          nullable: true
        exit_code:
          description: The exit code that the release reported, or null.
          type: integer
          format: int64
          nullable: true
        message:
          description: The message that the release reported, while the run is retained, or that of the newest refusal; or null. If
            the firing may have run in the cluster from before a restore, the message says that its result is unknown.
          type: string
          nullable: true
        count:
          description: The number of firings that the record represents.
          type: integer
          format: int64
        first_planned_at:
          description: Only if `count` is above 1. The oldest of these firings; `planned_at` is the newest.
          type: string
          format: date-time
        trigger:
          description: Only for a firing that an admin triggered.
          type: boolean
        ahead:
          description: 'Only if it ran more than an hour before its time: the holder''s clock was ahead, or the cluster''s clock was
            set back since. A firing that is still open or running when it comes due normally loses the mark.'
          type: boolean
        unplanned:
          description: Only if its instant is not in the timetable. A run that lay over 60 s in the future when the timetable changed
            may also have the mark.
          type: boolean
        outlived_lock:
          description: 'Only if a script reported its result after its lock had expired or was taken away. `ended_at` is then the end
            of the lock, and `duration_ms` the time until the report: the job took at most that long. A holder counts as a script unless
            its acquire was `provisional`, as those of agents, `baton run` and the libraries are.'
          type: boolean
        duration_ms:
          description: Only with `outlived_lock`. The time from the grant to the script's report, in milliseconds.
          type: integer
          format: int64
        rebooted:
          description: 'Only if an attempt included a reboot: after asking for the phase `rebooting`, its holder sent `verifying` or
            succeeded, or got the permission and never released the lock.'
          type: boolean
        forced:
          description: Only for a trigger that passes freezes.
          type: boolean
        rerun_of:
          description: Only for a trigger that runs an earlier firing again. That firing's planned instant.
          type: string
          format: date-time
        shares_run_with:
          description: Only for a trigger with `seen_token` that found a firing open. That firing's occurrence.
          type: string
        job:
          description: Only if the schedule belongs to a rolling job. That job's id.
          type: string
    FiringList:
      description: A ledger.
      title: FiringList
      type: object
      required:
      - firings
      properties:
        firings:
          description: Newest first.
          type: array
          items:
            $ref: '#/components/schemas/Firing'
    FiringOrNull:
      description: A record of the ledger. Its holder, fencing token, times and result are those of the run that decided its state.
      title: FiringOrNull
      type: object
      nullable: true
      required:
      - planned_at
      - occurrence
      - state
      - reason
      - attempts
      - holder
      - token
      - started_at
      - ended_at
      - exit_code
      - message
      - count
      properties:
        planned_at:
          description: When the firing was due.
          type: string
          format: date-time
        occurrence:
          description: 'The occurrence to use in an acquire: the planned instant or `trigger-N`.'
          type: string
        state:
          description: |-
            `open` can still start. `failed` has started and will not be tried again. `missed` never started, unless `message` says that a restore has lost the result. A firing whose run has the outcome `ended` is `succeeded` with `unreported`.

            Known values: `open`, `running`, `succeeded`, `failed`, `missed`. A later release may add others.
          type: string
        reason:
          description: |-
            Why it failed (the first seven values) or was missed (the others); otherwise null.

            Known values: `exit_code`, `holder_lost`, `revoked`, `interrupted`, `max_runtime`, `stopped`, `unverified`, `nobody_asked`, `previous_running`, `frozen`, `group_full`, `cooling_down`, `could_not_start`, `service_down`, `drained`, `halted`, `declined`, `skipped`, `hosts_busy`, `dependency`, `cancelled`, `stage`, `rebooting`, `ttl_too_short`, `ttl_too_long`. A later release may add others.
          type: string
          nullable: true
        attempts:
          description: The number of attempts started.
          type: integer
          format: int64
        holder:
          description: The holder that ran it; null without a run.
          type: string
          nullable: true
        token:
          description: The fencing token; null without a run.
          type: integer
          format: int64
          nullable: true
        started_at:
          description: When the lock was granted; null without a run.
          type: string
          format: date-time
          nullable: true
        ended_at:
          description: When the run ended; null until then.
          type: string
          format: date-time
          nullable: true
        exit_code:
          description: The exit code that the release reported, or null.
          type: integer
          format: int64
          nullable: true
        message:
          description: The message that the release reported, while the run is retained, or that of the newest refusal; or null. If
            the firing may have run in the cluster from before a restore, the message says that its result is unknown.
          type: string
          nullable: true
        count:
          description: The number of firings that the record represents.
          type: integer
          format: int64
        first_planned_at:
          description: Only if `count` is above 1. The oldest of these firings; `planned_at` is the newest.
          type: string
          format: date-time
        pending_reason:
          description: |-
            Only while the firing is open. The `reason` that it gets if its window ends now. Without an attempt, it starts as `nobody_asked`, and later events replace it (see `/docs`).

            Known values: `exit_code`, `holder_lost`, `revoked`, `interrupted`, `max_runtime`, `stopped`, `unverified`, `nobody_asked`, `previous_running`, `frozen`, `group_full`, `cooling_down`, `could_not_start`, `service_down`, `drained`, `halted`, `declined`, `skipped`, `hosts_busy`, `dependency`, `cancelled`, `stage`, `rebooting`. A later release may add others.
          type: string
        unreported:
          description: 'Only if the state is `succeeded` although the holder reported no result. Without `released`, the lock was left
            to expire with `"release": false`: the run counts as a success, and its length is that of the lock, not of the job.'
          type: boolean
        released:
          description: Only with `unreported`, if the lock was released with the outcome `ended`. The run is not a success.
          type: boolean
        outlived_lock:
          description: 'Only if a script reported its result after its lock had expired or was taken away. `ended_at` is then the end
            of the lock, and `duration_ms` the time until the report: the job took at most that long. A holder counts as a script unless
            its acquire was `provisional`, as those of agents, `baton run` and the libraries are.'
          type: boolean
        duration_ms:
          description: Only with `outlived_lock`. The time from the grant to the script's report, in milliseconds.
          type: integer
          format: int64
        rebooted:
          description: 'Only if an attempt included a reboot: after asking for the phase `rebooting`, its holder sent `verifying` or
            succeeded, or got the permission and never released the lock.'
          type: boolean
        awaits_reboot:
          description: Only in a list of firings, for an open firing that a host could not ask for because of a planned reboot. The
            mark stays for a minute after the reboot. An agent that starts in that time runs the firing.
          type: boolean
        trigger:
          description: Only for a firing that an admin triggered.
          type: boolean
        ahead:
          description: 'Only if it ran more than an hour before its time: the holder''s clock was ahead, or the cluster''s clock was
            set back since. A firing that is still open or running when it comes due normally loses the mark.'
          type: boolean
        unplanned:
          description: Only if its instant is not in the timetable. A run that lay over 60 s in the future when the timetable changed
            may also have the mark.
          type: boolean
        forced:
          description: Only for a trigger that passes freezes.
          type: boolean
        rerun_of:
          description: Only for a trigger that runs an earlier firing again. That firing's planned instant.
          type: string
          format: date-time
        shares_run_with:
          description: Only for a trigger with `seen_token` that found a firing open. That firing's occurrence.
          type: string
        hosts:
          description: Only in the response to a trigger of a rolling job. The number of hosts on which it was opened, or with `not_needed`,
            that did not need it.
          type: integer
          format: int64
        not_needed:
          description: |-
            Only in the response to a trigger with `seen_token` that opened nothing. What this firing is doing instead.

            Known values: `running`, `waiting`, `succeeded`. A later release may add others.
          type: string
    FleetlockClientParams:
      description: The machine.
      title: FleetlockClientParams
      type: object
      required:
      - group
      - id
      properties:
        group:
          description: The group of machines; its schedule is `reboot.GROUP`.
          type: string
        id:
          description: The machine's id. It becomes the lock's holder, with spaces, `%` and bytes outside printable ASCII encoded as
            `%XX`.
          type: string
    FleetlockDone:
      description: An empty object.
      title: FleetlockDone
      type: object
      properties: {}
    FleetlockError:
      description: An error of the FleetLock protocol.
      title: FleetlockError
      type: object
      required:
      - kind
      - value
      properties:
        kind:
          description: |-
            The error code, like `code` in other errors.

            Known values: `malformed_json`, `invalid_field`, `forbidden`, `not_found`, `method_not_allowed`, `body_too_large`, `frozen`, `lock_held`, `cooling_down`, `group_full`, `capacity`, `no_leader`, `not_ready`, `overloaded`, `outcome_unknown`. A later release may add others.
          type: string
        value:
          description: A human-readable sentence.
          type: string
    FleetlockRequest:
      description: |-
        A FleetLock request, which identifies the machine. Unknown fields and query parameters are ignored.

        `client_params`: The machine.
      title: FleetlockRequest
      type: object
      required:
      - client_params
      properties:
        client_params:
          $ref: '#/components/schemas/FleetlockClientParams'
    ForgottenHost:
      description: A host whose agents were forgotten.
      title: ForgottenHost
      type: object
      required:
      - host
      - forgotten
      properties:
        host:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        forgotten:
          description: The number of these agents.
          type: integer
          format: int64
    Freeze:
      description: A freeze.
      title: Freeze
      type: object
      required:
      - scope
      - reason
      - actor
      - ttl_ms
      - remaining_ms
      - created_at
      - expires_at
      properties:
        scope:
          description: 'The schedules that a freeze covers: `*` for all, a schedule id, or an id prefix followed by `*`. At most 256
            bytes.'
          type: string
        reason:
          description: 'The reason for the freeze: 1 to 1024 bytes of UTF-8. Shown to rejected clients.'
          type: string
        actor:
          description: 'Who requests the freeze: 1 to 256 bytes of printable ASCII without spaces. Shown to rejected clients.'
          type: string
        ttl_ms:
          description: The duration from now, in milliseconds; at most 365 days.
          type: integer
          format: int64
        remaining_ms:
          description: The remaining time of the freeze, in milliseconds.
          type: integer
          format: int64
        created_at:
          description: When the freeze was created. For a planned pause, that is 1 ms before its start.
          type: string
          format: date-time
        expires_at:
          description: When the freeze expires unless it is lifted. Time without a leader postpones that only for the freeze of a restore
            or its replacement, and for a freeze that was set while the nodes did not agree on the time.
          type: string
          format: date-time
        starts_at:
          description: Only for a planned pause. When it begins.
          type: string
          format: date-time
        changed:
          description: Only with `starts_at`. False if the pause is over, or was already planned with this duration and reason.
          type: boolean
        begun_plans:
          description: Only from `GET /freezes/{scope}`, and only if there are any. The scope's planned pauses that have begun and whose
            end has not come, earliest first. Deleting the freeze ends them too, unless it is the freeze of a restore.
          type: array
          items:
            $ref: '#/components/schemas/FreezeBegunPlans'
    FreezeBegunPlans:
      title: FreezeBegunPlans
      type: object
      required:
      - scope
      - actor
      - reason
      - starts_at
      - expires_at
      properties:
        scope:
          description: 'The schedules that a freeze covers: `*` for all, a schedule id, or an id prefix followed by `*`. At most 256
            bytes.'
          type: string
        actor:
          description: 'Who requests the freeze: 1 to 256 bytes of printable ASCII without spaces. Shown to rejected clients.'
          type: string
        reason:
          description: 'The reason for the freeze: 1 to 1024 bytes of UTF-8. Shown to rejected clients.'
          type: string
        starts_at:
          description: When it began.
          type: string
          format: date-time
        expires_at:
          description: When it ends.
          type: string
          format: date-time
    FreezeEvent:
      description: A freeze was set or has ended.
      title: FreezeEvent
      type: object
      required:
      - at
      - scope
      - reason
      - actor
      - ttl_ms
      - remaining_ms
      - created_at
      - expires_at
      - ended
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        scope:
          description: 'The schedules that a freeze covers: `*` for all, a schedule id, or an id prefix followed by `*`. At most 256
            bytes.'
          type: string
        reason:
          description: 'The reason for the freeze: 1 to 1024 bytes of UTF-8. Shown to rejected clients.'
          type: string
        actor:
          description: 'Who requests the freeze: 1 to 256 bytes of printable ASCII without spaces. Shown to rejected clients.'
          type: string
        ttl_ms:
          description: The duration from now, in milliseconds; at most 365 days.
          type: integer
          format: int64
        remaining_ms:
          description: The remaining time of the freeze, in milliseconds.
          type: integer
          format: int64
        created_at:
          description: When the freeze was created. For a planned pause, that is 1 ms before its start.
          type: string
          format: date-time
        expires_at:
          description: When the freeze expires unless it is lifted. Time without a leader postpones that only for the freeze of a restore
            or its replacement, and for a freeze that was set while the nodes did not agree on the time.
          type: string
          format: date-time
        ended:
          description: Whether the freeze has ended, because it was lifted or has expired.
          type: boolean
    FreezeList:
      title: FreezeList
      type: object
      required:
      - freezes
      - next
      properties:
        freezes:
          description: At most `limit` freezes.
          type: array
          items:
            $ref: '#/components/schemas/Freeze'
        total:
          description: The unfiltered number of freezes. Present only for an API token that is restricted to prefixes, and not with
            `planned`.
          type: integer
          format: int64
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: string
          nullable: true
    FreezeRequest:
      title: FreezeRequest
      type: object
      required:
      - actor
      - reason
      - ttl_ms
      properties:
        actor:
          description: 'Who requests the freeze: 1 to 256 bytes of printable ASCII without spaces. Shown to rejected clients.'
          type: string
        reason:
          description: 'The reason for the freeze: 1 to 1024 bytes of UTF-8. Shown to rejected clients.'
          type: string
        ttl_ms:
          description: |-
            The duration from now, in milliseconds; at most 365 days.

            Range: 1 to 31536000000.
          type: integer
          format: int64
        starts_at:
          description: Plans a pause from this instant, in whole seconds; `ttl_ms` counts from it. It replaces the plan with the same
            scope and start. If the start is in the past, the rest of the pause begins at once.
          type: string
          format: date-time
          nullable: true
    Grant:
      description: |-
        The response to a successful acquire. Most optional fields appear only if the request had `timetable`, `constraints`, `provisional` or `standby`. The exceptions are `release`, `planned_at`, `rerun_of`, `start_left_ms` and the phase.

        `metadata`: The holder's metadata, with its keys sorted; null if none was given.

        `timetable`: Only if the request had a timetable, and the cluster supports timetables.
      title: Grant
      type: object
      required:
      - schedule_id
      - holder
      - token
      - ttl_ms
      - remaining_ms
      - acquired_at
      - expires_at
      - occurrence
      - attempt
      - metadata
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        token:
          description: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure.
            It is below 2^53.
          type: integer
          format: int64
        ttl_ms:
          description: The TTL of the grant, or of the renewal that set its deadline, in milliseconds; null for a non-expiring lock.
          type: integer
          format: int64
          nullable: true
        remaining_ms:
          description: The time until the deadline, in milliseconds. Measure it from before the request was sent. Null for a non-expiring
            lock.
          type: integer
          format: int64
          nullable: true
        acquired_at:
          description: When the lock was granted.
          type: string
          format: date-time
        expires_at:
          description: When the lock expires unless it is renewed; null for a non-expiring lock.
          type: string
          format: date-time
          nullable: true
        occurrence:
          description: The occurrence that identifies the firing, as it was written; null if none was given.
          type: string
          nullable: true
        attempt:
          description: The attempt number for this occurrence, starting at 1; null without an occurrence.
          type: integer
          format: int64
          nullable: true
        metadata:
          $ref: '#/components/schemas/Metadata'
        provisional:
          description: Only until a renewal confirms the grant. `remaining_ms` is then the time left to confirm it.
          type: boolean
        release:
          description: 'Only if the lock was acquired with `"release": false`, so that its holder will let it expire.'
          type: boolean
        phase:
          description: |-
            Only after a renewal with `phase`.

            Known values: `verifying`, `rebooting`, `waiting_to_reboot`. A later release may add others.
          type: string
        phase_since:
          description: Only with `phase`. When that phase began.
          type: string
          format: date-time
        attempts_left:
          description: Only with an occurrence. The number of attempts that remain if the current one fails.
          type: integer
          format: int64
        start_left_ms:
          description: Only if the request had `start_within_ms` and it was checked, which a retry skips. The time that is left to start
            the job.
          type: integer
          format: int64
        ahead:
          description: Only if the occurrence is more than an hour ahead of the cluster's clock.
          type: boolean
        unplanned:
          description: Only if the occurrence is an instant that is not in the timetable.
          type: boolean
        timetable:
          $ref: '#/components/schemas/Declaration'
        planned_at:
          description: Only for a trigger. The time of the firing that it repeats (`rerun_of`), or else when it was triggered.
          type: string
          format: date-time
        rerun_of:
          description: Only for a trigger that runs an earlier firing again. That firing's planned instant.
          type: string
          format: date-time
    GrantEvent:
      description: A lock was granted or renewed.
      title: GrantEvent
      type: object
      required:
      - at
      - schedule_id
      - holder
      - token
      - ttl_ms
      - remaining_ms
      - acquired_at
      - expires_at
      - occurrence
      - attempt
      - group
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        token:
          description: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure.
            It is below 2^53.
          type: integer
          format: int64
        ttl_ms:
          description: The TTL of the grant, or of the renewal that set its deadline, in milliseconds; null for a non-expiring lock.
          type: integer
          format: int64
          nullable: true
        remaining_ms:
          description: The time until the deadline, in milliseconds. Measure it from before the request was sent. Null for a non-expiring
            lock.
          type: integer
          format: int64
          nullable: true
        acquired_at:
          description: When the lock was granted.
          type: string
          format: date-time
        expires_at:
          description: When the lock expires unless it is renewed; null for a non-expiring lock.
          type: string
          format: date-time
          nullable: true
        occurrence:
          description: The occurrence that identifies the firing, as it was written; null if none was given.
          type: string
          nullable: true
        attempt:
          description: The attempt number for this occurrence, starting at 1; null without an occurrence.
          type: integer
          format: int64
          nullable: true
        group:
          description: The group in which the grant occupies or occupied a slot; null if there is none.
          type: string
          nullable: true
        provisional:
          description: Only until a renewal confirms the grant. `remaining_ms` is then the time left to confirm it.
          type: boolean
        release:
          description: 'Only if the lock was acquired with `"release": false`, so that its holder will let it expire.'
          type: boolean
        phase:
          description: |-
            Only after a renewal with `phase`.

            Known values: `verifying`, `rebooting`, `waiting_to_reboot`. A later release may add others.
          type: string
        phase_since:
          description: Only with `phase`. When that phase began.
          type: string
          format: date-time
        job:
          description: Only if the schedule belongs to a rolling job. That job's id.
          type: string
    Group:
      description: A group.
      title: Group
      type: object
      required:
      - name
      - slots
      - held
      - schedules
      properties:
        name:
          description: The name of a group, with the same syntax as a schedule id.
          type: string
        slots:
          description: How many locks of the group's schedules may be held at once.
          type: integer
          format: int64
        held:
          description: The number of slots in use. It can exceed `slots` after the limit was lowered.
          type: integer
          format: int64
        schedules:
          description: The number of policies that reference the group.
          type: integer
          format: int64
    GroupEvent:
      description: A group was set or deleted.
      title: GroupEvent
      type: object
      required:
      - at
      - name
      - slots
      - held
      - schedules
      - deleted
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        name:
          description: The name of a group, with the same syntax as a schedule id.
          type: string
        slots:
          description: How many locks of the group's schedules may be held at once.
          type: integer
          format: int64
        held:
          description: The number of slots in use. It can exceed `slots` after the limit was lowered.
          type: integer
          format: int64
        schedules:
          description: The number of policies that reference the group.
          type: integer
          format: int64
        deleted:
          description: Whether the group was deleted. The other fields then show its last state.
          type: boolean
    GroupList:
      title: GroupList
      type: object
      required:
      - groups
      - next
      properties:
        groups:
          description: At most `limit` groups.
          type: array
          items:
            $ref: '#/components/schemas/Group'
        total:
          description: The unfiltered number of groups. Present only for an API token that is restricted to prefixes.
          type: integer
          format: int64
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: string
          nullable: true
    GroupRequest:
      title: GroupRequest
      type: object
      required:
      - slots
      properties:
        slots:
          description: |-
            How many locks of the group's schedules may be held at once.

            Range: 0 to 10000.
          type: integer
          format: int64
    HaltEvent:
      description: An attempt that didn't succeed has halted a rolling job and its group, or that host's part in the halt has ended.
        A failure within `max_failures` has no such event.
      title: HaltEvent
      type: object
      required:
      - at
      - schedule_id
      - job
      - holder
      - group
      - reason
      - ended
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        job:
          description: The rolling job.
          type: string
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        group:
          description: The group that is halted too; null if there is none.
          type: string
          nullable: true
        reason:
          description: |-
            Why the attempt didn't succeed.

            Known values: `exit_code`, `holder_lost`, `revoked`, `interrupted`, `max_runtime`, `stopped`, `unverified`. A later release may add others.
          type: string
        ended:
          description: Whether the halt has ended.
          type: boolean
    HealthDetail:
      title: HealthDetail
      type: object
      required:
      - code
      - text
      - name
      - note
      properties:
        code:
          description: One of the codes that `reasons` lists.
          type: string
        text:
          description: The sentence, for people. Its wording may change.
          type: string
        name:
          description: The node that it is about; null for the whole cluster.
          type: string
          nullable: true
        note:
          description: Whether it is one of `notes`, which do not degrade the node.
          type: boolean
    HealthServing:
      description: The health of a node that is serving.
      title: HealthServing
      type: object
      required:
      - status
      - node
      - role
      - leader
      - term
      - commit_index
      - applied_index
      - members
      - version
      - uptime_ms
      - reasons
      properties:
        status:
          description: |-
            `ok`, or `degraded`: the node is serving, but `reasons` lists problems that need attention.

            Known values: `ok`, `degraded`. A later release may add others.
          type: string
        node:
          description: The name of this node.
          type: string
        role:
          description: |-
            The node's current role. `starting` and `founding` (bootstrapping) occur before it is a member of its cluster.

            Known values: `starting`, `founding`, `follower`, `candidate`, `leader`. A later release may add others.
          type: string
        leader:
          description: The name of the leader; null when none is known.
          type: string
          nullable: true
        term:
          description: The node's current Raft term.
          type: integer
          format: int64
        commit_index:
          description: The highest log index that the node knows to be committed.
          type: integer
          format: int64
        applied_index:
          description: The highest log index applied to the node's state.
          type: integer
          format: int64
        members:
          description: The names of the members known to this node.
          type: array
          items:
            description: The name of a node, with the same syntax as a schedule id.
            type: string
        version:
          description: The node's software version.
          type: string
        uptime_ms:
          description: The uptime of the process, in milliseconds.
          type: integer
          format: int64
        certificate_expires_at:
          description: When the node's TLS certificate expires; null without TLS.
          type: string
          format: date-time
          nullable: true
        reasons:
          description: |-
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
          items:
            type: string
        notes:
          description: Only if there are any. What does not degrade the node yet, in the form of `reasons`.
          type: array
          items:
            type: string
        details:
          description: Each of `reasons` and then each of `notes`, as fields.
          type: array
          items:
            $ref: '#/components/schemas/HealthDetail'
    HealthUnavailable:
      description: The node can't serve (`application/json`), or is too overloaded to report its health (`application/problem+json`).
      title: HealthUnavailable
      type: object
      required:
      - status
      properties:
        status:
          description: |-
            In a health report: The node can't serve; `reasons` lists why.

            In an error: The HTTP status.

            Its type is integer or string.

            Known values: `unavailable`, `503`. A later release may add others.
        node:
          description: 'In a health report: The name of this node.'
          type: string
        role:
          description: |-
            In a health report: The node's current role. `starting` and `founding` (bootstrapping) occur before it is a member of its cluster.

            Known values: `starting`, `founding`, `follower`, `candidate`, `leader`. A later release may add others.
          type: string
        leader:
          description: 'In a health report: The name of the leader; null when none is known.'
          type: string
          nullable: true
        term:
          description: 'In a health report: The node''s current Raft term.'
          type: integer
          format: int64
        commit_index:
          description: 'In a health report: The highest log index that the node knows to be committed.'
          type: integer
          format: int64
        applied_index:
          description: 'In a health report: The highest log index applied to the node''s state.'
          type: integer
          format: int64
        members:
          description: 'In a health report: The names of the members known to this node.'
          type: array
          items:
            description: The name of a node, with the same syntax as a schedule id.
            type: string
        version:
          description: 'In a health report: The node''s software version.'
          type: string
        uptime_ms:
          description: 'In a health report: The uptime of the process, in milliseconds.'
          type: integer
          format: int64
        certificate_expires_at:
          description: 'In a health report: When the node''s TLS certificate expires; null without TLS.'
          type: string
          format: date-time
          nullable: true
        reasons:
          description: |-
            In a health report: Why the node is unavailable, and any other problems, each as `CODE: SENTENCE`. Reasons that make it unavailable:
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
          items:
            type: string
        details:
          description: 'In a health report: Each of `reasons` and then each of `notes`, as fields.'
          type: array
          items:
            $ref: '#/components/schemas/HealthDetail'
        type:
          description: 'In an error: `urn:baton:problem:`, followed by the code.'
          type: string
        title:
          description: 'In an error: A short summary of the code.'
          type: string
        code:
          description: |-
            In an error: Identifies the error.

            Known values: `overloaded`. A later release may add others.
          type: string
        detail:
          description: 'In an error: A sentence for people, which says what to do.'
          type: string
    Heartbeat:
      description: The response to a heartbeat.
      title: Heartbeat
      type: object
      required:
      - revision
      - interval_ms
      - declare_epoch
      - drained
      - ignored
      - triggers
      properties:
        revision:
          description: Identifies the agent's current report. Send it in the short form of the next heartbeat.
          type: string
        interval_ms:
          description: The time until the next heartbeat.
          type: integer
          format: int64
        declare_epoch:
          description: When it changes, declare the timetables again with `replace` set to false.
          type: integer
          format: int64
        drained:
          description: Whether the host is drained.
          type: boolean
        cluster_time_ms:
          description: Only if the nodes agree on the time. That time, in milliseconds since 1970.
          type: integer
          format: int64
        ignored:
          description: The number of this request's `jobs` that are outside the API token's prefixes.
          type: integer
          format: int64
        triggers:
          description: The open and running triggers of up to 200 of the agent's jobs.
          type: array
          items:
            $ref: '#/components/schemas/JobTrigger'
        more_triggers:
          description: Only if more jobs have triggers. `GET /timetables?triggered=true` lists them all.
          type: boolean
    HeartbeatRequest:
      description: A heartbeat. It has either `jobs` and optionally the other fields of a report, or `revision`. An agent that cannot
        start sends `rejected` and `stopping` without either, and keeps its jobs.
      title: HeartbeatRequest
      type: object
      required:
      - host
      - agent
      properties:
        host:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        agent:
          description: Identifies an agent on its host, also after a restart. It has the form of a schedule id.
          type: string
        jobs:
          description: The ids of the agent's jobs, in any order. At most 400 KiB, counting one more byte for each id.
          type: array
          nullable: true
          items:
            description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
            type: string
        cannot_start:
          description: Those of `jobs` that cannot start on this host.
          type: array
          nullable: true
          items:
            $ref: '#/components/schemas/CannotStart'
        version:
          description: The agent's version.
          type: string
          nullable: true
        forget_after_ms:
          description: |-
            How long the agent is remembered once it is not up; 7 days if omitted.

            Range: 1000 to 31536000000.
          type: integer
          format: int64
          nullable: true
        revision:
          description: The `revision` of the last response.
          type: string
          nullable: true
        stopping:
          description: 'The agent exits cleanly, and becomes `stopped`. Default: false.'
          type: boolean
          nullable: true
        definitions:
          description: Four hexadecimal digits for each distinct id of `jobs`, in ascending order of the ids. They are a hash of the
            job's definition.
          type: string
          nullable: true
        rejected:
          description: Why the agent has rejected its file, in at most 1024 bytes of UTF-8. It is a problem of the host. `rejected_kind`
            can give it another subject.
          type: string
          nullable: true
        rejected_kind:
          description: |-
            What `rejected` is about. Ignored without `rejected`.

            - `file`: the agent has rejected its file.
            - `over_limit`: the agent can't list all of its jobs. A heartbeat without `jobs` then keeps the stored list.
            - `cron_changed`: cron's files differ from the adopted lines.

            If the field is omitted, the text of `rejected` decides. A text that begins with `over limit:` and a space means
            `over_limit`, and that prefix is removed. A text with the command `baton adopt` in backticks means `cron_changed`. Any
            other text means `file`.
          type: string
          enum:
          - file
          - over_limit
          - cron_changed
        rejected_prefix:
          description: 'What the ids of the rejected file''s jobs begin with; ignored unless `rejected` is about a file. Lists and the
            status then show the agent under this prefix, as far as the API token covers it, even if `jobs` has no such id. Default:
            the API token''s prefixes if the request has no jobs, and otherwise none.'
          type: string
          nullable: true
        clock_error_ms:
          description: |-
            By how much the host's clock is wrong, if that keeps firings from starting. Status shows it as the note `host_clock`. It is a part of the report, so it excludes `revision`. Default: 0.

            Range: 0 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        boot_id:
          description: The content of `/proc/sys/kernel/random/boot_id`, by which the cluster finds the host of each node. Neither this
            field nor `warnings` can be sent with `revision`.
          type: string
          nullable: true
        warnings:
          description: What is likely to fail in those of `jobs` that can start. Status shows each message as the note `agent_warning`.
          type: array
          nullable: true
          items:
            $ref: '#/components/schemas/CannotStart'
        instance:
          description: |-
            Identifies the agent's process, and is higher for one that started later, such as its start in microseconds.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        displaced:
          description: 'Send true if the agent''s last heartbeat was refused as `unknown_revision`. If an agent with the same name and
            a higher `instance` is up, the cluster treats the two as clones. Default: false.'
          type: boolean
          nullable: true
    HeldLock:
      description: A grant without its metadata.
      title: HeldLock
      type: object
      required:
      - schedule_id
      - holder
      - token
      - ttl_ms
      - remaining_ms
      - acquired_at
      - expires_at
      - occurrence
      - attempt
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        token:
          description: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure.
            It is below 2^53.
          type: integer
          format: int64
        ttl_ms:
          description: The TTL of the grant, or of the renewal that set its deadline, in milliseconds; null for a non-expiring lock.
          type: integer
          format: int64
          nullable: true
        remaining_ms:
          description: The time until the deadline, in milliseconds. Measure it from before the request was sent. Null for a non-expiring
            lock.
          type: integer
          format: int64
          nullable: true
        acquired_at:
          description: When the lock was granted.
          type: string
          format: date-time
        expires_at:
          description: When the lock expires unless it is renewed; null for a non-expiring lock.
          type: string
          format: date-time
          nullable: true
        occurrence:
          description: The occurrence that identifies the firing, as it was written; null if none was given.
          type: string
          nullable: true
        attempt:
          description: The attempt number for this occurrence, starting at 1; null without an occurrence.
          type: integer
          format: int64
          nullable: true
        revoking:
          description: 'True while the lock is being revoked: it can''t be renewed, and its slot is freed when the holder releases it
            or the deadline passes. Absent otherwise.'
          type: boolean
        provisional:
          description: Only until a renewal confirms the grant. `remaining_ms` is then the time left to confirm it.
          type: boolean
        release:
          description: 'Only if the lock was acquired with `"release": false`, so that its holder will let it expire.'
          type: boolean
        phase:
          description: |-
            Only after a renewal with `phase`.

            Known values: `verifying`, `rebooting`, `waiting_to_reboot`. A later release may add others.
          type: string
        phase_since:
          description: Only with `phase`. When that phase began.
          type: string
          format: date-time
    Host:
      description: |-
        A holder name with its agents and its drain.

        `drain`: Null unless the host is drained.
      title: Host
      type: object
      required:
      - name
      - state
      - since
      - last_seen_at
      - last_down_at
      - version
      - drained
      - drain
      - job_count
      - jobs
      - running
      - cannot_start
      - agents
      properties:
        name:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        state:
          description: |-
            `up` if an agent is up, otherwise the state of the agent that left last. `unknown` for a drained holder without an agent.

            Known values: `up`, `stopped`, `down`, `unknown`. A later release may add others.
          type: string
        since:
          description: When it entered this state; null without an agent.
          type: string
          format: date-time
          nullable: true
        last_seen_at:
          description: The last heartbeat that this node knows of; null without an agent.
          type: string
          format: date-time
          nullable: true
        last_down_at:
          description: When an agent was last marked down, other than during a reboot; null if none ever was.
          type: string
          format: date-time
          nullable: true
        version:
          description: The version of the agent that decides the state; null if it is not known.
          type: string
          nullable: true
        phase:
          description: |-
            Only while the host reboots for a rolling job, until it is verified or late. It is then no problem in any state.

            Known values: `verifying`, `rebooting`. A later release may add others.
          type: string
        phase_since:
          description: Only with `phase`. When that phase began.
          type: string
          format: date-time
        idle:
          description: Present, and true, only if the host has no job, node or lock, takes no part in a rolling job, and has no agent
            with `rejected` or `over_limit`. It is then no problem when it is down.
          type: boolean
        drained:
          description: Whether the host is drained.
          type: boolean
        drain:
          $ref: '#/components/schemas/DrainOrNull'
        job_count:
          description: The number of jobs of its agents.
          type: integer
          format: int64
        jobs:
          description: Their ids in ascending order. A list shows the first 100.
          type: array
          items:
            description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
            type: string
        running:
          description: The locks that this holder has, except those of notifiers. A list shows the first 100.
          type: array
          items:
            $ref: '#/components/schemas/HostLock'
        cannot_start:
          description: The jobs that its agents report as unable to start.
          type: array
          items:
            $ref: '#/components/schemas/CannotStart'
        agents:
          description: Ordered by name.
          type: array
          items:
            $ref: '#/components/schemas/Agent'
    HostCounts:
      description: All hosts that the API token and `prefix` select, whatever the other parameters say.
      title: HostCounts
      type: object
      required:
      - up
      - stopped
      - down
      - drained
      properties:
        up:
          description: Hosts that are up.
          type: integer
          format: int64
        stopped:
          description: Hosts that have stopped.
          type: integer
          format: int64
        down:
          description: Hosts that are down.
          type: integer
          format: int64
        drained:
          description: Hosts that are drained, in any state.
          type: integer
          format: int64
    HostDrain:
      description: |-
        A drain that was set or ended.

        `drain`: A drain.
      title: HostDrain
      type: object
      required:
      - host
      - drained
      - drain
      properties:
        host:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        drained:
          description: Whether the host is drained.
          type: boolean
        drain:
          $ref: '#/components/schemas/Drain'
    HostEvent:
      description: An agent is new, has changed its state, or was forgotten.
      title: HostEvent
      type: object
      required:
      - at
      - host
      - agent
      - state
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        host:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        agent:
          description: Identifies an agent on its host, also after a restart. It has the form of a schedule id.
          type: string
        state:
          description: |-
            The agent's new state.

            Known values: `up`, `stopped`, `down`, `forgotten`. A later release may add others.
          type: string
    HostList:
      description: |-
        A page of hosts.

        `counts`: All hosts that the API token and `prefix` select, whatever the other parameters say.
      title: HostList
      type: object
      required:
      - counts
      - hosts
      - next
      properties:
        counts:
          $ref: '#/components/schemas/HostCounts'
        hosts:
          description: At most `limit` hosts.
          type: array
          items:
            $ref: '#/components/schemas/Host'
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: string
          nullable: true
    HostLock:
      description: A lock that a host holds.
      title: HostLock
      type: object
      required:
      - schedule_id
      - token
      - acquired_at
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        token:
          description: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure.
            It is below 2^53.
          type: integer
          format: int64
        acquired_at:
          description: An informational timestamp in UTC, from the wall clock of the leader at the time.
          type: string
          format: date-time
        phase:
          description: |-
            Only after a renewal with `phase`.

            Known values: `verifying`, `rebooting`, `waiting_to_reboot`. A later release may add others.
          type: string
        phase_since:
          description: Only with `phase`. When that phase began.
          type: string
          format: date-time
    Job:
      description: |-
        The state of one job. In a list, `recent`, `upcoming` and `hosts` need `detail=true`.

        `cause`: Why the job has its state. Null for `new` and `ok`, unless no available agent can start the job.

        `last_problem`: The newest retained problem, also after a recovery. While a rolling job has another problem, such as a host that is
        down, a repaired one is left out.

        `acknowledgement`: Present while an acknowledgement covers all causes and hosts of the job's problem.

        `freeze`: The freeze that pauses the job, also if it is `failing` as `overdue`; of several, the one that ends last.

        `constraints`: The constraints in force; null if there are none.

        `halt`: The halt that keeps this job's hosts out; null if there is none, also while `max_failures` is not exceeded.

        `round`: The newest round for all hosts that is running, or else the newest, with each host's newest retry in place of its turn.
        If the job has had only retries, the newest of those. Null if there is no round.
      title: Job
      type: object
      required:
      - id
      - state
      - since
      - cause
      - running
      - holders
      - consecutive_problems
      - last_success_at
      - last_problem
      - next_at
      - cron
      - every_ms
      - timezone
      - conflicts
      - group
      - estimated_duration_ms
      - usual_duration_ms
      - description
      - source
      - freeze
      - constraints
      - halt
      - round
      properties:
        id:
          description: The schedule id.
          type: string
        state:
          description: |-
            The first of these states that applies. A job without agents and without a window is also `failing` if no host has
            asked for a planned firing 15 minutes after its hosts usually do. That firing stays open, and its success ends the state.

            Known values: `paused`, `no_host`, `stuck`, `failing`, `new`, `ok`. A later release may add others.
          type: string
        since:
          description: When the state began, as far as the retained history shows; null if unknown.
          type: string
          format: date-time
          nullable: true
        cause:
          $ref: '#/components/schemas/JobCause'
        running:
          description: Whether a confirmed lock is held.
          type: boolean
        holders:
          description: The confirmed locks.
          type: array
          items:
            $ref: '#/components/schemas/JobHolder'
        consecutive_problems:
          description: Retained firings, or runs, that failed or were missed since the last success. A rolling job that is `ok` can
            have some, on a host that it ignores.
          type: integer
          format: int64
        last_success_at:
          description: When the last successful run ended.
          type: string
          format: date-time
          nullable: true
        unreported:
          description: Only with `released`, or if that success is presumed because its lock was left to expire without a report.
          type: boolean
        released:
          description: Only if the last finished run was released with the outcome `ended`, which does not change `last_success_at`.
          type: boolean
        last_problem:
          $ref: '#/components/schemas/JobLastProblem'
        next_at:
          description: The next planned firing.
          type: string
          format: date-time
          nullable: true
        cron:
          description: The timetable's expression.
          type: string
          nullable: true
        every_ms:
          description: The timetable's period.
          type: integer
          format: int64
          nullable: true
        timezone:
          description: The timetable's time zone.
          type: string
          nullable: true
        conflicts:
          description: How many hosts declare another timetable or other constraints than those in force.
          type: integer
          format: int64
        group:
          description: The group of the policy, or else of the constraints.
          type: string
          nullable: true
        estimated_duration_ms:
          description: The estimate of the lock, else of the timetable, else of the policy.
          type: integer
          format: int64
          nullable: true
        usual_duration_ms:
          description: The median of the retained successful runs.
          type: integer
          format: int64
          nullable: true
        description:
          description: From the timetable, else from the policy.
          type: string
          nullable: true
        source:
          description: The file and line that declare the job.
          type: string
          nullable: true
        agentless:
          description: Only if no agent has the job, so that the keys of an agent's file don't apply to it.
          type: boolean
        host_failed:
          description: Only for `JOB@HOST`, while a failure of that host counts towards `max_failures`. A trigger for the host then
            waits neither for the job's halt nor for its parents.
          type: boolean
        scripted:
          description: Only if no agent has the job, and its last acquire let the service name the firing, as a form with `cron` does.
            Such a script gets a trigger when it next runs, but no rerun unless it sends `reruns`.
          type: boolean
        failed_hosts:
          description: Only if there are any, and not for a rolling job. Up to 20 hosts on which it has failed since its last success,
            for the reason of `last_problem`.
          type: array
          items:
            type: string
        acknowledgement:
          $ref: '#/components/schemas/JobAcknowledgement'
        planned_pauses:
          description: Only if there are any. The pauses of the job or its hosts that have not begun, earliest first.
          type: array
          items:
            $ref: '#/components/schemas/PlannedPause'
        freeze:
          $ref: '#/components/schemas/JobFreeze'
        constraints:
          $ref: '#/components/schemas/JobConstraints'
        halt:
          $ref: '#/components/schemas/JobHalt'
        round:
          $ref: '#/components/schemas/RoundOrNull'
        next_commands:
          description: The next step for its problem or halt, as in `next` of a problem. For a single job, also the step for its wait
            for a parent. Absent if there is no advice, and empty if there is only an `alternative`.
          type: array
          items:
            type: string
        alternative:
          description: Only if there is one. Another command that you could run instead, preceded by its purpose and its effects.
          type: string
        problems:
          description: Only with `detail=true`, or for a single job. The job's problem, if it has one.
          type: array
          items:
            $ref: '#/components/schemas/StatusEntry'
        notes:
          description: Only with `detail=true`, or for a single job. The job's notes.
          type: array
          items:
            $ref: '#/components/schemas/StatusEntry'
        recent:
          description: The newest 20 firings, or the runs if the job has no ledger. Of a rolling job, up to 100 of its `hosts`.
          type: array
          items:
            $ref: '#/components/schemas/RecentFiring'
        upcoming:
          description: The next planned firings.
          type: array
          items:
            description: An informational timestamp in UTC, from the wall clock of the leader at the time.
            type: string
            format: date-time
        hosts:
          description: The first hosts, by name, whose agents list the job. Of a rolling job, preferably those with a problem.
          type: array
          items:
            $ref: '#/components/schemas/JobHost'
    JobAcknowledgement:
      description: Present while an acknowledgement covers all causes and hosts of the job's problem.
      title: JobAcknowledgement
      type: object
      required:
      - at
      - actor
      - reason
      - token_name
      - expires_at
      - until_success
      properties:
        at:
          description: When it was done.
          type: string
          format: date-time
        actor:
          description: Who did it, as the client states it; otherwise the API token's name, or `anonymous`.
          type: string
        reason:
          description: Why.
          type: string
        token_name:
          description: The name of the API token; null if the node requires none.
          type: string
          nullable: true
        expires_at:
          description: When it ends at the latest.
          type: string
          format: date-time
        until_success:
          description: Whether the job's next success ends it.
          type: boolean
    JobCause:
      description: |-
        Why the job has its state. Null for `new` and `ok`, unless no available agent can start the job.

        `parent`: Only with `dependency`, while a parent has not succeeded. That parent, which is one of the jobs in `after`. It may be running already, so follow `next_commands` instead of triggering it.
      title: JobCause
      type: object
      nullable: true
      required:
      - code
      - holder
      - text
      properties:
        code:
          description: A reason of the ledger, or `no_host`, `host_down`, `overrun`, `overdue`, `timetable_outdated`, `runs_twice` or
            `expired`.
          type: string
        holder:
          description: The host concerned, if there is one.
          type: string
          nullable: true
        text:
          description: An explanation for people, without job output.
          type: string
        agent:
          description: |-
            Only for a rolling job, if that host's agent is not up and the host is not rebooting.

            Known values: `stopped`, `down`. A later release may add others.
          type: string
        parent:
          $ref: '#/components/schemas/JobCauseParent'
    JobCauseParent:
      description: Only with `dependency`, while a parent has not succeeded. That parent, which is one of the jobs in `after`. It may
        be running already, so follow `next_commands` instead of triggering it.
      title: JobCauseParent
      type: object
      required:
      - id
      - rolling
      properties:
        id:
          description: That job.
          type: string
        rolling:
          description: Whether it is a rolling job.
          type: boolean
    JobConstraints:
      description: The constraints in force; null if there are none.
      title: JobConstraints
      type: object
      nullable: true
      required:
      - hosts
      - parallel
      - pause_ms
      - on_error
      - group
      - after
      properties:
        hosts:
          description: |-
            `each` for a rolling job. For any other job, `parallel`, `pause_ms` and `on_error` are null.

            Known values: `one`, `each`. A later release may add others.
          type: string
        parallel:
          description: |-
            Hosts at a time, a percentage such as `25%`, or `all`.

            Its type is integer or string.
        pause_ms:
          description: The time before a slot goes to the next host.
          type: integer
          format: int64
          nullable: true
        on_error:
          description: |-
            With `stop`, a failure halts the other hosts.

            Known values: `stop`, `continue`. A later release may add others.
          type: string
          nullable: true
        group:
          description: The group that the hosts declare.
          type: string
          nullable: true
        after:
          description: The jobs that must have succeeded first.
          type: array
          items:
            description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
            type: string
        max_failures:
          description: |-
            Only if it is not 0. How many hosts, or what percentage, may have failed or be absent without a halt.

            Its type is integer or string.
        stage:
          description: |-
            Only if there is one. `reported`, or for one member its number. The rounds have the stage of each host.

            Its type is integer or string.
        reboots:
          description: Only if the job may reboot its hosts.
          type: boolean
    JobCounts:
      description: Jobs by state, within the API token's prefixes, `prefix`, `search` and `timetabled`. The other parameters do not
        affect it.
      title: JobCounts
      type: object
      required:
      - paused
      - no_host
      - stuck
      - failing
      - new
      - ok
      properties:
        paused:
          description: Jobs in the state `paused`.
          type: integer
          format: int64
        no_host:
          description: Jobs in the state `no_host`.
          type: integer
          format: int64
        stuck:
          description: Jobs in the state `stuck`.
          type: integer
          format: int64
        failing:
          description: Jobs in the state `failing`.
          type: integer
          format: int64
        new:
          description: Jobs in the state `new`.
          type: integer
          format: int64
        ok:
          description: Jobs in the state `ok`.
          type: integer
          format: int64
    JobFreeze:
      description: The freeze that pauses the job, also if it is `failing` as `overdue`; of several, the one that ends last.
      title: JobFreeze
      type: object
      nullable: true
      required:
      - scope
      - actor
      - reason
      - expires_at
      properties:
        scope:
          description: What it covers.
          type: string
        actor:
          description: Who set it.
          type: string
        reason:
          description: Why.
          type: string
        expires_at:
          description: When it ends.
          type: string
          format: date-time
    JobHalt:
      description: The halt that keeps this job's hosts out; null if there is none, also while `max_failures` is not exceeded.
      title: JobHalt
      type: object
      nullable: true
      required:
      - host
      - job
      - group
      - reason
      - since
      properties:
        host:
          description: The host that caused it; `another-host` if the API token does not cover its job.
          type: string
        job:
          description: This job or another of its group; `*` if the API token does not cover it.
          type: string
        group:
          description: The group that it halts too.
          type: string
          nullable: true
        reason:
          description: Why the run failed, as in the ledger, or `host_down` for an absent host.
          type: string
        since:
          description: When it began.
          type: string
          format: date-time
        agent:
          description: |-
            Only for a rolling job, if that host's agent is not up and the host is not rebooting.

            Known values: `stopped`, `down`. A later release may add others.
          type: string
    JobHolder:
      title: JobHolder
      type: object
      required:
      - holder
      - token
      - occurrence
      - started_at
      properties:
        holder:
          description: The holder of the lock.
          type: string
        token:
          description: The fencing token.
          type: integer
          format: int64
        occurrence:
          description: The occurrence, if it has one.
          type: string
          nullable: true
        started_at:
          description: When it was granted.
          type: string
          format: date-time
        phase:
          description: |-
            Only after a renewal with `phase`.

            Known values: `verifying`, `rebooting`, `waiting_to_reboot`. A later release may add others.
          type: string
        phase_since:
          description: Only with `phase`. When that phase began.
          type: string
          format: date-time
    JobHost:
      title: JobHost
      type: object
      required:
      - name
      - state
      - drained
      - cannot_start
      properties:
        name:
          description: The host.
          type: string
        state:
          description: |-
            The state of its agents that list the job; null for a member without an agent.

            Known values: `up`, `stopped`, `down`. A later release may add others.
          type: string
          nullable: true
        drained:
          description: Whether it is drained.
          type: boolean
        rebooting:
          description: Only while it reboots for a rolling job, this one or another.
          type: boolean
        cannot_start:
          description: Why it cannot start the job; null if it can.
          type: string
          nullable: true
    JobLastProblem:
      description: |-
        The newest retained problem, also after a recovery. While a rolling job has another problem, such as a host that is
        down, a repaired one is left out.
      title: JobLastProblem
      type: object
      nullable: true
      required:
      - at
      - state
      - reason
      - occurrence
      - planned_at
      - holder
      - exit_code
      - message
      - round
      properties:
        at:
          description: When it became a problem.
          type: string
          format: date-time
        state:
          description: |-
            `open` is a firing that could not start anywhere so far.

            Known values: `failed`, `missed`, `open`. A later release may add others.
          type: string
        reason:
          description: A reason of the ledger, or `expired` for a run.
          type: string
        occurrence:
          description: The occurrence, if it has one.
          type: string
          nullable: true
        planned_at:
          description: When the firing was due; null for a run.
          type: string
          format: date-time
          nullable: true
        holder:
          description: The host that ran it or tried to.
          type: string
          nullable: true
        exit_code:
          description: The reported exit code.
          type: integer
          format: int64
          nullable: true
        message:
          description: The reported output.
          type: string
          nullable: true
        round:
          description: The `text` of its round; null unless the job is rolling.
          type: string
          nullable: true
    JobList:
      description: |-
        A page of jobs.

        `counts`: Jobs by state, within the API token's prefixes, `prefix`, `search` and `timetabled`. The other parameters do not affect it.

        `member_health`: Only on the first page. The members whose health is among `problems` and `notes`, where a change can take a second to appear.

        `quiet_since`: Only on the first page. The earliest values of `changed_since` that would select nothing. They may be rounded up.
      title: JobList
      type: object
      required:
      - jobs
      - next
      - counts
      - problems
      - notes
      - restored
      - now
      properties:
        jobs:
          description: The jobs, ordered by id.
          type: array
          items:
            $ref: '#/components/schemas/Job'
        next:
          description: Pass it as `after` for the next page; null on the last one.
          type: string
          nullable: true
        counts:
          $ref: '#/components/schemas/JobCounts'
        problems:
          description: What is wrong, within the API token's prefixes and `prefix`, regardless of `state`. It covers the first `limit`
            jobs with a problem that follow `after`, and on the first page also hosts and the cluster. One cause is listed once.
          type: array
          items:
            $ref: '#/components/schemas/StatusEntry'
        notes:
          description: What deserves a look but is no problem, for up to `limit` jobs. Only the first page has notes. They include the
            jobs that were removed from all hosts in the last week, in up to 1,000 entries `job_removed`, newest first. More than 50
            jobs within 10 s may share one.
          type: array
          items:
            $ref: '#/components/schemas/StatusEntry'
        truncated:
          description: Only if true. There may be more problems or notes than are listed.
          type: boolean
        member_health:
          $ref: '#/components/schemas/MemberHealth'
        quiet_since:
          $ref: '#/components/schemas/QuietSince'
        restored:
          description: Whether the freeze after a restore is in force.
          type: boolean
        now:
          description: The cluster's time when the list was begun.
          type: string
          format: date-time
    JobTrigger:
      description: A triggered firing, with its schedule.
      title: JobTrigger
      type: object
      required:
      - schedule_id
      - planned_at
      - occurrence
      - state
      - reason
      - attempts
      - holder
      - token
      - started_at
      - ended_at
      - exit_code
      - message
      - count
      - trigger
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        planned_at:
          description: When the firing was due.
          type: string
          format: date-time
        occurrence:
          description: 'The occurrence to use in an acquire: the planned instant or `trigger-N`.'
          type: string
        state:
          description: |-
            `open` can still start. `failed` has started and will not be tried again. `missed` never started, unless `message` says that a restore has lost the result. A firing whose run has the outcome `ended` is `succeeded` with `unreported`.

            Known values: `open`, `running`, `succeeded`, `failed`, `missed`. A later release may add others.
          type: string
        reason:
          type: string
          nullable: true
        attempts:
          description: The number of attempts started.
          type: integer
          format: int64
        holder:
          description: The holder that ran it; null without a run.
          type: string
          nullable: true
        token:
          description: The fencing token; null without a run.
          type: integer
          format: int64
          nullable: true
        started_at:
          description: When the lock was granted; null without a run.
          type: string
          format: date-time
          nullable: true
        ended_at:
          description: When the run ended; null until then.
          type: string
          format: date-time
          nullable: true
        exit_code:
          description: The exit code that the release reported, or null.
          type: integer
          format: int64
          nullable: true
        message:
          description: The message that the release reported, while the run is retained, or that of the newest refusal; or null. If
            the firing may have run in the cluster from before a restore, the message says that its result is unknown.
          type: string
          nullable: true
        count:
          description: The number of firings that the record represents.
          type: integer
          format: int64
        pending_reason:
          description: |-
            Only while the firing is open. The `reason` that it gets if its window ends now. Without an attempt, it starts as `nobody_asked`, and later events replace it (see `/docs`).

            Known values: `exit_code`, `holder_lost`, `revoked`, `interrupted`, `max_runtime`, `stopped`, `unverified`, `nobody_asked`, `previous_running`, `frozen`, `group_full`, `cooling_down`, `could_not_start`, `service_down`, `drained`, `halted`, `declined`, `skipped`, `hosts_busy`, `dependency`, `cancelled`, `stage`, `rebooting`. A later release may add others.
          type: string
        trigger:
          description: Only for a firing that an admin triggered.
          type: boolean
        forced:
          description: Only for a trigger that passes freezes.
          type: boolean
        rerun_of:
          description: Only for a trigger that runs an earlier firing again. That firing's planned instant.
          type: string
          format: date-time
        shares_run_with:
          description: Only for a trigger with `seen_token` that found a firing open. That firing's occurrence.
          type: string
    Joining:
      description: The information that a node needs to join.
      title: Joining
      type: object
      required:
      - id
      - cluster_id
      - members
      properties:
        id:
          description: The numeric id of a member, which is never reused.
          type: integer
          format: int64
        cluster_id:
          description: The id of the cluster, in hexadecimal.
          type: string
        members:
          description: The existing members.
          type: array
          items:
            $ref: '#/components/schemas/MemberAddress'
    LeaderEvent:
      description: This node observed a new leader, or the loss of the leader.
      title: LeaderEvent
      type: object
      required:
      - at
      - leader
      - term
      properties:
        at:
          description: When this node observed the change, by its own clock.
          type: string
          format: date-time
        leader:
          description: The name of the leader; null when none is known.
          type: string
          nullable: true
        term:
          description: The node's current Raft term.
          type: integer
          format: int64
    Leaving:
      description: The member being removed.
      title: Leaving
      type: object
      required:
      - id
      - name
      properties:
        id:
          description: The numeric id of a member, which is never reused.
          type: integer
          format: int64
        name:
          description: The name of a node, with the same syntax as a schedule id.
          type: string
    ListedLock:
      description: |-
        A grant as shown to other clients.

        `metadata`: The holder's metadata, with its keys sorted; null if none was given.
      title: ListedLock
      type: object
      required:
      - schedule_id
      - holder
      - token
      - ttl_ms
      - remaining_ms
      - acquired_at
      - expires_at
      - occurrence
      - attempt
      - metadata
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        token:
          description: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure.
            It is below 2^53.
          type: integer
          format: int64
        ttl_ms:
          description: The TTL of the grant, or of the renewal that set its deadline, in milliseconds; null for a non-expiring lock.
          type: integer
          format: int64
          nullable: true
        remaining_ms:
          description: The time until the deadline, in milliseconds. Measure it from before the request was sent. Null for a non-expiring
            lock.
          type: integer
          format: int64
          nullable: true
        acquired_at:
          description: When the lock was granted.
          type: string
          format: date-time
        expires_at:
          description: When the lock expires unless it is renewed; null for a non-expiring lock.
          type: string
          format: date-time
          nullable: true
        occurrence:
          description: The occurrence that identifies the firing, as it was written; null if none was given.
          type: string
          nullable: true
        attempt:
          description: The attempt number for this occurrence, starting at 1; null without an occurrence.
          type: integer
          format: int64
          nullable: true
        metadata:
          $ref: '#/components/schemas/Metadata'
        revoking:
          description: 'True while the lock is being revoked: it can''t be renewed, and its slot is freed when the holder releases it
            or the deadline passes. Absent otherwise.'
          type: boolean
        provisional:
          description: Only until a renewal confirms the grant. `remaining_ms` is then the time left to confirm it.
          type: boolean
        release:
          description: 'Only if the lock was acquired with `"release": false`, so that its holder will let it expire.'
          type: boolean
        phase:
          description: |-
            Only after a renewal with `phase`.

            Known values: `verifying`, `rebooting`, `waiting_to_reboot`. A later release may add others.
          type: string
        phase_since:
          description: Only with `phase`. When that phase began.
          type: string
          format: date-time
    Live:
      title: Live
      type: object
      required:
      - status
      properties:
        status:
          description: |-
            The process is alive.

            Known values: `ok`. A later release may add others.
          type: string
    Lock:
      description: |-
        A granted lock.

        `metadata`: The holder's metadata, with its keys sorted; null if none was given.

        `waits_for`: Only while a reboot has to wait. One of the things that it waits for.
      title: Lock
      type: object
      required:
      - schedule_id
      - holder
      - token
      - ttl_ms
      - remaining_ms
      - acquired_at
      - expires_at
      - occurrence
      - attempt
      - metadata
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        token:
          description: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure.
            It is below 2^53.
          type: integer
          format: int64
        ttl_ms:
          description: The TTL of the grant, or of the renewal that set its deadline, in milliseconds; null for a non-expiring lock.
          type: integer
          format: int64
          nullable: true
        remaining_ms:
          description: The time until the deadline, in milliseconds. Measure it from before the request was sent. Null for a non-expiring
            lock.
          type: integer
          format: int64
          nullable: true
        acquired_at:
          description: When the lock was granted.
          type: string
          format: date-time
        expires_at:
          description: When the lock expires unless it is renewed; null for a non-expiring lock.
          type: string
          format: date-time
          nullable: true
        occurrence:
          description: The occurrence that identifies the firing, as it was written; null if none was given.
          type: string
          nullable: true
        attempt:
          description: The attempt number for this occurrence, starting at 1; null without an occurrence.
          type: integer
          format: int64
          nullable: true
        metadata:
          $ref: '#/components/schemas/Metadata'
        release:
          description: 'Only if the lock was acquired with `"release": false`, so that its holder will let it expire.'
          type: boolean
        phase:
          description: |-
            Only after a renewal with `phase`.

            Known values: `verifying`, `rebooting`, `waiting_to_reboot`. A later release may add others.
          type: string
        phase_since:
          description: Only with `phase`. When that phase began.
          type: string
          format: date-time
        awaits_locks:
          description: 'Only in the response to `"phase": "rebooting"`, while the host must not reboot yet for any reason.'
          type: boolean
        waits_for:
          $ref: '#/components/schemas/LockWaitsFor'
    LockList:
      title: LockList
      type: object
      required:
      - locks
      - next
      properties:
        locks:
          description: At most `limit` locks.
          type: array
          items:
            $ref: '#/components/schemas/ListedLock'
        total:
          description: The unfiltered number of held locks. Present only for an API token that is restricted to prefixes.
          type: integer
          format: int64
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: string
          nullable: true
    LockStatus:
      description: '`last_run`: The newest retained run that has ended; null if there is none.'
      title: LockStatus
      type: object
      required:
      - schedule_id
      - held
      - holders
      - waiting
      - frozen
      - last_run
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        held:
          description: Whether anybody holds the lock.
          type: boolean
        holders:
          description: All active grants, earliest deadline first.
          type: array
          items:
            $ref: '#/components/schemas/ListedLock'
        waiting:
          description: The number of waiters (`wait_ms`) across the cluster; with `consistency=stale`, those known to this node.
          type: integer
          format: int64
        frozen:
          description: Whether a freeze blocks new grants of the lock.
          type: boolean
        last_run:
          $ref: '#/components/schemas/RunOrNull'
    LockWaitsFor:
      description: Only while a reboot has to wait. One of the things that it waits for.
      title: LockWaitsFor
      type: object
      required:
      - kind
      - name
      - text
      properties:
        kind:
          description: 'Known values: `job`, `pause`, `inhibitor`, `missing_node`, `rebooting_node`, `rebooting_host`. A later release
            may add others.'
          type: string
        name:
          description: The schedule, the pause's scope, the inhibitor, the node or the host. Null if the API token doesn't cover it.
          type: string
          nullable: true
        text:
          description: The reason as a sentence for people.
          type: string
    MemberAddress:
      description: The addresses of a member.
      title: MemberAddress
      type: object
      required:
      - name
      - http
      - raft
      properties:
        name:
          description: The name of a node, with the same syntax as a schedule id.
          type: string
        http:
          description: The node's client address.
          type: string
        raft:
          description: The node's Raft address, used by the other members.
          type: string
    MemberChangeOrNull:
      description: A node that is joining or leaving.
      title: MemberChangeOrNull
      type: object
      nullable: true
      required:
      - name
      - state
      properties:
        name:
          description: The name of a node, with the same syntax as a schedule id.
          type: string
        state:
          description: |-
            The type of change.

            Known values: `joining`, `leaving`. A later release may add others.
          type: string
    MemberEvent:
      description: The membership changed.
      title: MemberEvent
      type: object
      required:
      - at
      - name
      - id
      - state
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        name:
          description: The node that is joining or leaving.
          type: string
        id:
          description: Its member id, which is never reused.
          type: integer
          format: int64
        state:
          description: |-
            Its new state. `joined` means that it is a voter, `removed` that it is no longer a member.

            Known values: `joining`, `joined`, `leaving`, `removed`. A later release may add others.
          type: string
    MemberHealth:
      description: Only on the first page. The members whose health is among `problems` and `notes`, where a change can take a second
        to appear.
      title: MemberHealth
      type: object
      required:
      - listed
      - missing
      properties:
        listed:
          description: Their names.
          type: array
          items:
            type: string
        missing:
          description: The other members, which are not connected to this node, have been silent for 5 s, reboot for a job, or have
            yet to report the end of an election. Read `/health` of each.
          type: array
          items:
            type: string
    MemberRequest:
      description: A request to join the cluster.
      title: MemberRequest
      type: object
      required:
      - name
      - incarnation
      - http
      - raft
      properties:
        name:
          description: The node's name.
          type: string
        incarnation:
          description: A random id generated when its data directory was created, in hexadecimal.
          type: string
        http:
          description: The node's client address.
          type: string
        raft:
          description: The node's Raft address, used by the other members.
          type: string
    Metadata:
      description: The holder's metadata, with its keys sorted; null if none was given.
      title: Metadata
      type: object
      nullable: true
      additionalProperties: true
    MismatchEvent:
      description: A host disagrees with a timetable. It is sent once per change, not per request.
      title: MismatchEvent
      type: object
      required:
      - at
      - schedule_id
      - kind
      - holder
      - occurrence
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        kind:
          description: |-
            `conflict`: after this declaration, declarers disagree. `unplanned`: the holder requested an instant that is not in the timetable.

            Known values: `conflict`, `unplanned`. A later release may add others.
          type: string
        holder:
          description: A holder that declared a timetable. The empty string stands for all anonymous declarations.
          type: string
        occurrence:
          description: The unplanned instant; null for a conflict.
          type: string
          nullable: true
    Notifier:
      description: A notifier with its state.
      title: Notifier
      type: object
      required:
      - schedule_id
      - state
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        state:
          description: Null if none was stored.
          type: string
          nullable: true
    NotifierId:
      description: The name of a notifier.
      title: NotifierId
      type: object
      required:
      - schedule_id
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
    NotifierRequest:
      description: Both fields, or neither.
      title: NotifierRequest
      type: object
      properties:
        token:
          description: |-
            The fencing token of the notifier's lock.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        state:
          description: At most 128 KiB of UTF-8. The cluster reads only the last line, if that begins with `report`, to see whether
            the notifier works.
          type: string
          nullable: true
    PlannedPause:
      title: PlannedPause
      type: object
      required:
      - scope
      - actor
      - reason
      - starts_at
      - expires_at
      properties:
        scope:
          description: 'The schedules that a freeze covers: `*` for all, a schedule id, or an id prefix followed by `*`. At most 256
            bytes.'
          type: string
        actor:
          description: 'Who requests the freeze: 1 to 256 bytes of printable ASCII without spaces. Shown to rejected clients.'
          type: string
        reason:
          description: 'The reason for the freeze: 1 to 1024 bytes of UTF-8. Shown to rejected clients.'
          type: string
        starts_at:
          description: When it begins.
          type: string
          format: date-time
        expires_at:
          description: When it ends.
          type: string
          format: date-time
        partial:
          description: Only if true. Its scope names hosts of a rolling job.
          type: boolean
    PolicyEvent:
      description: A policy was set or deleted.
      title: PolicyEvent
      type: object
      required:
      - at
      - schedule_id
      - estimated_duration_ms
      - safety_margin_ms
      - max_ttl_ms
      - min_hold_ms
      - slots
      - group
      - max_attempts
      - expected_every_ms
      - description
      - deleted
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        estimated_duration_ms:
          description: The job's expected duration, in milliseconds. This plus `safety_margin_ms` is at most `max_ttl_ms`.
          type: integer
          format: int64
        safety_margin_ms:
          description: The amount by which a TTL must exceed the estimate, in milliseconds.
          type: integer
          format: int64
        max_ttl_ms:
          description: The maximum TTL of a grant, in milliseconds; at most 7 days.
          type: integer
          format: int64
        min_hold_ms:
          description: The minimum time between two grants, in milliseconds, unless the first was abandoned. An earlier acquire gets
            `cooling_down`.
          type: integer
          format: int64
        slots:
          description: The maximum number of concurrent holders.
          type: integer
          format: int64
        group:
          description: The name of an existing group. Each grant occupies one of its slots in addition to one of the schedule's. Null
            means none.
          type: string
          nullable: true
        max_attempts:
          description: The maximum number of attempts per occurrence, after which an acquire gets `attempts_exhausted`. Failed, expired
            and revoked attempts count; abandoned ones don't.
          type: integer
          format: int64
        expected_every_ms:
          description: The expected interval between successful runs, in milliseconds. The schedule is `overdue` after this long without
            a success, counted at the earliest from the policy's creation. Null means never.
          type: integer
          format: int64
          nullable: true
        description:
          description: Free text; null if none was given.
          type: string
          nullable: true
        deleted:
          description: Whether the policy was deleted. The other fields then show its last state.
          type: boolean
    Problem:
      description: |-
        An error (RFC 9457). Decide by `code`, which also determines the optional fields that are present.

        `timetable`: In `idempotency_conflict`, `grant_ended`, `outside_window`, `occurrence_done`, `attempts_exhausted`, `frozen`, `lock_held`, `cooling_down`, `group_full`: Only if the request had a timetable, and the cluster supports timetables.

        `run`: In `grant_ended`: The run of that grant.

        In `occurrence_done`, `attempts_exhausted`, `lock_lost`: The run; null if it is no longer retained.
      title: Problem
      type: object
      required:
      - type
      - title
      - status
      - code
      - detail
      properties:
        type:
          description: '`urn:baton:problem:`, followed by the code.'
          type: string
        title:
          description: A short summary of the code.
          type: string
        status:
          description: The HTTP status.
          type: integer
          format: int64
        code:
          description: |-
            Identifies the error.

            Known values: `invalid_field`, `unknown_field`, `unauthenticated`, `forbidden`, `body_too_large`, `too_many_failures`, `no_leader`, `not_ready`, `overloaded`, `malformed_json`, `invalid_name`, `idempotency_conflict`, `grant_ended`, `outside_window`, `occurrence_done`, `attempts_exhausted`, `frozen`, `lock_held`, `cooling_down`, `group_full`, `ttl_too_short`, `ttl_too_long`, `no_timetable`, `timetable_outdated`, `outcome_unknown`, `capacity`, `lock_lost`, `unknown_group`, `not_found`, `firing_open`, `none_remaining`, `group_in_use`, `unknown_revision`, `host_is_up`, `name_in_use`, `change_in_progress`, `last_voter`, `would_lose_quorum`. A later release may add others.
          type: string
        detail:
          description: A sentence for people, which says what to do.
          type: string
        field:
          description: 'In `invalid_field`, `unknown_field`, `malformed_json`, `invalid_name`: The invalid part of the request: a body
            field (in a batch, `locks[3].token`), `body` itself, a query parameter, a path parameter (`schedule_id`, `name`, `scope`)
            or a header. Truncated to 64 bytes.'
          type: string
        feature_version:
          description: 'In `not_ready`: Only during an upgrade, if the request needs this version of the cluster''s replicated behaviour,
            and a node does not support it yet. The cluster refuses the request until that node is upgraded.'
          type: integer
          format: int64
        timetable:
          $ref: '#/components/schemas/Declaration'
        run:
          $ref: '#/components/schemas/RunOrNull'
        cluster_time_ms:
          description: 'In `outside_window`: Only if `start_within_ms` is the cause. The cluster''s time, in milliseconds since 1970.'
          type: integer
          format: int64
        next_at:
          description: 'In `outside_window`: The next firing; null if there is none.'
          type: string
          format: date-time
          nullable: true
        ahead:
          description: 'In `outside_window`, `occurrence_done`, `attempts_exhausted`, `frozen`, `lock_held`, `cooling_down`, `group_full`:
            Only if the occurrence is more than an hour ahead of the cluster''s clock.'
          type: boolean
        unplanned:
          description: 'In `outside_window`, `occurrence_done`, `attempts_exhausted`, `frozen`, `lock_held`, `cooling_down`, `group_full`:
            Only if the occurrence is an instant that is not in the timetable.'
          type: boolean
        below_floor:
          description: 'In `occurrence_done`: Only if the occurrence is no newer than an instant evicted from the schedule''s history.
            It is then unknown whether it ran.'
          type: boolean
        scope:
          description: 'In `frozen`: The schedules that a freeze covers: `*` for all, a schedule id, or an id prefix followed by `*`.
            At most 256 bytes.'
          type: string
        reason:
          description: 'In `frozen`: The reason for the freeze: 1 to 1024 bytes of UTF-8. Shown to rejected clients.'
          type: string
        actor:
          description: 'In `frozen`: Who requests the freeze: 1 to 256 bytes of printable ASCII without spaces. Shown to rejected clients.'
          type: string
        remaining_ms:
          description: |-
            In `frozen`: The remaining time of the freeze, in milliseconds.

            In `lock_held`: The remaining time of the grant that expires first, in milliseconds; null if all grants are non-expiring.

            In `cooling_down`: The remaining cool-down time, in milliseconds.
          type: integer
          format: int64
          nullable: true
        created_at:
          description: 'In `frozen`: Only without `blocked_by`. When the freeze or drain was set.'
          type: string
          format: date-time
        drained:
          description: 'In `frozen`: Only if the holder is drained. A drain without an end has a `remaining_ms` of 365 days.'
          type: boolean
        blocked_by:
          description: |-
            In `frozen`: Only if the cause is neither a freeze nor a drain. Ignore `remaining_ms` then, and ask again until the window ends.

            - `halt`, `host_down`: a failed or absent host has halted the rolling job. `actor` is that host and `scope` its job,
              or `another-host` and `*` if the API token doesn't cover that job.
            - `dependency`, `parent_skipped`, `parent_frozen`: a job in `after` has not succeeded. `scope` is that job.
            - `declined`: the request had `decline`.
            - `rerun`: the firing is a rerun, and the request lacks `reruns`.
            - `stage_report`: determine the host's `stage` again, and retry at once.
            - `reboot`: the holder's own host is rebooting.

            In `cooling_down`: Only if the cause is the `pause_ms` of the job or its group.

            In `group_full`: Only if the cause is the rolling job, whose id is then in `group`.

            - `parallel`: its slots are taken.
            - `stage`: a member with a lower stage has not finished, or a member has yet to report its stage.
            - `order`: the free slots are kept, for a few seconds, for members whose last start is older.
            - `reboot`: a member is rebooting.

            Known values: `halt`, `host_down`, `dependency`, `parent_skipped`, `parent_frozen`, `declined`, `rerun`, `stage_report`, `reboot`, `pause`, `parallel`, `stage`, `order`. A later release may add others.
          type: string
        holder:
          description: |-
            In `lock_held`: The holder of the grant that expires first.

            In `lock_lost`: The current holder; null if the lock is free.
          type: string
          nullable: true
        acquired_at:
          description: 'In `lock_held`: When the grant that expires first was acquired.'
          type: string
          format: date-time
        holders:
          description: |-
            In `lock_held`: All active grants, earliest deadline first.

            In `group_full`: The grants that occupy its slots, oldest first; `held` also counts those that aren't listed.
          type: array
          items:
            $ref: '#/components/schemas/HeldLock'
        same_occurrence:
          description: 'In `lock_held`: Only for a request with `timetable`, `provisional` or `standby`. Whether the requested occurrence
            is the one that is running.'
          type: boolean
        standby:
          description: 'In `lock_held`, `cooling_down`, `group_full`: Only for a standby that was not allowed to wait.'
          type: boolean
        attempts_left:
          description: 'In `lock_held`, `cooling_down`: Only with an occurrence. The number of attempts that remain if the current one
            fails.'
          type: integer
          format: int64
        retry_delay:
          description: 'In `cooling_down`: Only if the cause is the timetable''s `retry_delay_ms`, and the request has `timetable`,
            `provisional` or `standby`.'
          type: boolean
        group:
          description: 'In `group_full`, `unknown_group`, `group_in_use`: The group''s name.'
          type: string
        held:
          description: 'In `group_full`, `group_in_use`: The number of slots in use. It can exceed `slots` after the limit was lowered.'
          type: integer
          format: int64
        minimum_ms:
          description: 'In `ttl_too_short`: The minimum allowed TTL, in milliseconds.'
          type: integer
          format: int64
        estimated_duration_ms:
          description: 'In `ttl_too_short`: The effective estimate, in milliseconds.'
          type: integer
          format: int64
        safety_margin_ms:
          description: 'In `ttl_too_short`: The effective margin, in milliseconds.'
          type: integer
          format: int64
        maximum_ms:
          description: 'In `ttl_too_long`: The maximum allowed TTL, in milliseconds.'
          type: integer
          format: int64
        idempotency_key:
          description: 'In `outcome_unknown`: The same as in the header.'
          type: string
        schedules:
          description: 'In `group_in_use`: The number of policies that reference the group.'
          type: integer
          format: int64
        member:
          description: 'In `change_in_progress`: The member that is joining or leaving.'
          type: string
    QuietSince:
      description: Only on the first page. The earliest values of `changed_since` that would select nothing. They may be rounded up.
      title: QuietSince
      type: object
      required:
      - jobs
      - hosts
      properties:
        jobs:
          description: No counted job has a later `last_problem.at`; null if none has one.
          type: string
          format: date-time
          nullable: true
        hosts:
          description: No host has a later `last_down_at`; null if none has one.
          type: string
          format: date-time
          nullable: true
    RecentFiring:
      description: |-
        A record of the ledger, or a run in the same shape.

        `waits_for`: Only while a reboot has to wait. One of the things that it waits for.
      title: RecentFiring
      type: object
      required:
      - planned_at
      - occurrence
      - state
      - reason
      - attempts
      - holder
      - token
      - started_at
      - ended_at
      - exit_code
      - message
      - count
      properties:
        planned_at:
          description: When the firing was due; of a run, the same as `started_at`.
          type: string
          format: date-time
        occurrence:
          description: The occurrence, if it has one.
          type: string
          nullable: true
        state:
          description: |-
            `open` can still start. `failed` has started and will not be tried again. `missed` never started, unless `message` says that a restore has lost the result. A firing whose run has the outcome `ended` is `succeeded` with `unreported`.

            Known values: `open`, `running`, `succeeded`, `failed`, `missed`. A later release may add others.
          type: string
        reason:
          description: |-
            Why it failed (the first seven values) or was missed (the others); otherwise null.

            Known values: `exit_code`, `holder_lost`, `revoked`, `interrupted`, `max_runtime`, `stopped`, `unverified`, `nobody_asked`, `previous_running`, `frozen`, `group_full`, `cooling_down`, `could_not_start`, `service_down`, `drained`, `halted`, `declined`, `skipped`, `hosts_busy`, `dependency`, `cancelled`, `stage`, `rebooting`, `ttl_too_short`, `ttl_too_long`. A later release may add others.
          type: string
          nullable: true
        attempts:
          description: The number of attempts started.
          type: integer
          format: int64
        holder:
          description: The holder that ran it; null without a run.
          type: string
          nullable: true
        token:
          description: The fencing token; null without a run.
          type: integer
          format: int64
          nullable: true
        started_at:
          description: When the lock was granted; null without a run.
          type: string
          format: date-time
          nullable: true
        ended_at:
          description: When the run ended; null until then.
          type: string
          format: date-time
          nullable: true
        exit_code:
          description: The exit code that the release reported, or null.
          type: integer
          format: int64
          nullable: true
        message:
          description: The message that the release reported, while the run is retained, or that of the newest refusal; or null. If
            the firing may have run in the cluster from before a restore, the message says that its result is unknown.
          type: string
          nullable: true
        count:
          description: The number of firings that the record represents.
          type: integer
          format: int64
        first_planned_at:
          description: Only if `count` is above 1. The oldest of these firings; `planned_at` is the newest.
          type: string
          format: date-time
        pending_reason:
          description: |-
            Only while the firing is open. The `reason` that it gets if its window ends now. Without an attempt, it starts as `nobody_asked`, and later events replace it (see `/docs`).

            Known values: `exit_code`, `holder_lost`, `revoked`, `interrupted`, `max_runtime`, `stopped`, `unverified`, `nobody_asked`, `previous_running`, `frozen`, `group_full`, `cooling_down`, `could_not_start`, `service_down`, `drained`, `halted`, `declined`, `skipped`, `hosts_busy`, `dependency`, `cancelled`, `stage`, `rebooting`. A later release may add others.
          type: string
        unreported:
          description: 'Only if the state is `succeeded` although the holder reported no result. Without `released`, the lock was left
            to expire with `"release": false`: the run counts as a success, and its length is that of the lock, not of the job.'
          type: boolean
        released:
          description: Only with `unreported`, if the lock was released with the outcome `ended`. The run is not a success.
          type: boolean
        outlived_lock:
          description: 'Only if a script reported its result after its lock had expired or was taken away. `ended_at` is then the end
            of the lock, and `duration_ms` the time until the report: the job took at most that long. A holder counts as a script unless
            its acquire was `provisional`, as those of agents, `baton run` and the libraries are.'
          type: boolean
        duration_ms:
          description: Only with `outlived_lock`. The time from the grant to the script's report, in milliseconds.
          type: integer
          format: int64
        rebooted:
          description: 'Only if an attempt included a reboot: after asking for the phase `rebooting`, its holder sent `verifying` or
            succeeded, or got the permission and never released the lock.'
          type: boolean
        awaits_reboot:
          description: Only in a list of firings, for an open firing that a host could not ask for because of a planned reboot. The
            mark stays for a minute after the reboot. An agent that starts in that time runs the firing.
          type: boolean
        trigger:
          description: Only for a firing that an admin triggered.
          type: boolean
        ahead:
          description: 'Only if it ran more than an hour before its time: the holder''s clock was ahead, or the cluster''s clock was
            set back since. A firing that is still open or running when it comes due normally loses the mark.'
          type: boolean
        unplanned:
          description: Only if its instant is not in the timetable. A run that lay over 60 s in the future when the timetable changed
            may also have the mark.
          type: boolean
        forced:
          description: Only for a trigger that passes freezes.
          type: boolean
        rerun_of:
          description: Only for a trigger that runs an earlier firing again. That firing's planned instant.
          type: string
          format: date-time
        shares_run_with:
          description: Only for a trigger with `seen_token` that found a firing open. That firing's occurrence.
          type: string
        host:
          description: Only for a rolling job. The host whose record it is.
          type: string
        stage:
          description: Only in a round, if the host has a stage. The stage that the host has now.
          type: integer
          format: int64
        progress:
          description: Only in a round, if there is more to say than the state. A text for people, such as `waits for stage 1`.
          type: string
        waits_for:
          $ref: '#/components/schemas/RecentFiringWaitsFor'
    RecentFiringWaitsFor:
      description: Only while a reboot has to wait. One of the things that it waits for.
      title: RecentFiringWaitsFor
      type: object
      required:
      - kind
      - name
      - text
      properties:
        kind:
          description: 'Known values: `job`, `pause`, `inhibitor`, `missing_node`, `rebooting_node`, `rebooting_host`. A later release
            may add others.'
          type: string
        name:
          description: The schedule, the pause's scope, the inhibitor, the node or the host. Null if the API token doesn't cover it.
          type: string
          nullable: true
        text:
          description: The reason as a sentence for people.
          type: string
    RefusedEvent:
      description: This node rejected an acquire.
      title: RefusedEvent
      type: object
      required:
      - at
      - schedule_id
      - holder
      - occurrence
      - code
      - detail
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        occurrence:
          description: The occurrence that identifies the firing, as it was written; null if none was given.
          type: string
          nullable: true
        code:
          description: The error code of the response.
          type: string
        detail:
          description: A log line of the form `schedule ID skipped — WHY`.
          type: string
        blocked_by:
          description: |-
            Only if the response has it.

            Known values: `parallel`, `pause`, `halt`, `host_down`, `dependency`, `parent_skipped`, `parent_frozen`, `declined`, `rerun`, `stage_report`, `reboot`, `stage`, `order`. A later release may add others.
          type: string
    RenewBatch:
      description: The results of a batch of renewals.
      title: RenewBatch
      type: object
      required:
      - results
      properties:
        results:
          description: One per item, in the same order.
          type: array
          items:
            $ref: '#/components/schemas/RenewResult'
    RenewBatchItem:
      title: RenewBatchItem
      type: object
      required:
      - schedule_id
      - token
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        token:
          description: |-
            The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure. It is below 2^53.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
        ttl_ms:
          description: |-
            How long the lock lasts from now, by default the grant's current TTL. The minimum is what remains of the grant's estimate, plus its safety margin. A TTL that is too short only because of the policy is lengthened to that minimum, as in an acquire. The maximum is the one that applied when the lock was granted.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
    RenewBatchRequest:
      title: RenewBatchRequest
      type: object
      required:
      - locks
      properties:
        locks:
          description: The locks to renew. Each pair of schedule and fencing token may appear only once.
          type: array
          items:
            $ref: '#/components/schemas/RenewBatchItem'
    RenewRequest:
      title: RenewRequest
      type: object
      required:
      - token
      properties:
        token:
          description: |-
            The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure. It is below 2^53.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
        ttl_ms:
          description: |-
            How long the lock lasts from now, by default the grant's current TTL. The minimum is what remains of the grant's estimate, plus its safety margin. A TTL that is too short only because of the policy is lengthened to that minimum, as in an acquire. The maximum is the one that applied when the lock was granted.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        phase:
          description: |-
            What the holder is doing now. If omitted, the phase stays. `verifying` is only shown to others. With `rebooting`, a
            member of a rolling job asks for permission to reboot: repeat the request until the response has no `awaits_locks`,
            then reboot.

            - The lock's phase is `waiting_to_reboot` during a freeze of the job, and while the cluster needs this host's node for
              its majority.
            - In the phase `rebooting`, the host gets no new locks, and its other rolling jobs wait for it. If the grant expires,
              the run fails as `unverified`.
            - Without `sequence`, the first request gets `group_full` while `parallel` other members are rebooting, for any job.
          type: string
          enum:
          - verifying
          - rebooting
        sequence:
          description: |-
            Numbers the requests for a reboot: a request changes nothing unless its number is higher than the last. Requires `"phase": "rebooting"` and `reboot_ttl_ms`. With it, the lock also stays in `waiting_to_reboot` for the jobs that were running at the first request, and can return to that phase. From the phase `rebooting` on, only a request with `sequence` moves the deadline.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        reboot_ttl_ms:
          description: |-
            Requires `sequence`. In phase `rebooting`, the lock expires after at most this time, even if that shortens it.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        inhibitor:
          description: Requires `sequence`. What blocks a shutdown on the host, in at most 256 bytes. The reboot waits for it.
          type: string
          nullable: true
    RenewResult:
      description: |-
        The lock if it was renewed, otherwise the problem that a single renewal would return.

        `run`: In `lock_lost`: The run; null if it is no longer retained.
      title: RenewResult
      type: object
      properties:
        schedule_id:
          description: 'In a renewed lock: The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a
            letter or a digit.'
          type: string
        holder:
          description: |-
            In a renewed lock: The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use the host name, or a name that is unique to the host.

            In `lock_lost`: The current holder; null if the lock is free.
          type: string
          nullable: true
        token:
          description: 'In a renewed lock: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules
            and after any failure. It is below 2^53.'
          type: integer
          format: int64
        ttl_ms:
          description: 'In a renewed lock: The TTL of the grant, or of the renewal that set its deadline, in milliseconds; null for
            a non-expiring lock.'
          type: integer
          format: int64
          nullable: true
        remaining_ms:
          description: 'In a renewed lock: The time until the deadline, in milliseconds. Measure it from before the request was sent.
            Null for a non-expiring lock.'
          type: integer
          format: int64
          nullable: true
        acquired_at:
          description: 'In a renewed lock: When the lock was granted.'
          type: string
          format: date-time
        expires_at:
          description: 'In a renewed lock: When the lock expires unless it is renewed; null for a non-expiring lock.'
          type: string
          format: date-time
          nullable: true
        occurrence:
          description: 'In a renewed lock: The occurrence that identifies the firing, as it was written; null if none was given.'
          type: string
          nullable: true
        attempt:
          description: 'In a renewed lock: The attempt number for this occurrence, starting at 1; null without an occurrence.'
          type: integer
          format: int64
          nullable: true
        revoking:
          description: 'In a renewed lock: True while the lock is being revoked: it can''t be renewed, and its slot is freed when the
            holder releases it or the deadline passes. Absent otherwise.'
          type: boolean
        provisional:
          description: 'In a renewed lock: Only until a renewal confirms the grant. `remaining_ms` is then the time left to confirm
            it.'
          type: boolean
        release:
          description: 'In a renewed lock: Only if the lock was acquired with `"release": false`, so that its holder will let it expire.'
          type: boolean
        phase:
          description: |-
            In a renewed lock: Only after a renewal with `phase`.

            Known values: `verifying`, `rebooting`, `waiting_to_reboot`. A later release may add others.
          type: string
        phase_since:
          description: 'In a renewed lock: Only with `phase`. When that phase began.'
          type: string
          format: date-time
        type:
          description: 'In an error: `urn:baton:problem:`, followed by the code.'
          type: string
        title:
          description: 'In an error: A short summary of the code.'
          type: string
        status:
          description: 'In an error: The HTTP status.'
          type: integer
          format: int64
        code:
          description: |-
            In an error: Identifies the error.

            Known values: `forbidden`, `lock_lost`, `ttl_too_short`, `ttl_too_long`. A later release may add others.
          type: string
        detail:
          description: 'In an error: A sentence for people, which says what to do.'
          type: string
        run:
          $ref: '#/components/schemas/RunOrNull'
        minimum_ms:
          description: 'In `ttl_too_short`: The minimum allowed TTL, in milliseconds.'
          type: integer
          format: int64
        estimated_duration_ms:
          description: 'In `ttl_too_short`: The effective estimate, in milliseconds.'
          type: integer
          format: int64
        safety_margin_ms:
          description: 'In `ttl_too_short`: The effective margin, in milliseconds.'
          type: integer
          format: int64
        maximum_ms:
          description: 'In `ttl_too_long`: The maximum allowed TTL, in milliseconds.'
          type: integer
          format: int64
    Report:
      description: A page of the report.
      title: Report
      type: object
      required:
      - now
      - rows
      - next
      properties:
        now:
          description: The cluster's time, from which ages are counted.
          type: string
          format: date-time
        rows:
          description: At most `limit` rows.
          type: array
          items:
            $ref: '#/components/schemas/ReportRow'
        next:
          description: The `after` of the next page; null on the last one.
          type: string
          nullable: true
    ReportRow:
      description: |-
        One host of one rolling job. Its last success and last reboot outlive its runs and firings.

        `last_result`: Its running turn, or else its newest one; null before the first.
      title: ReportRow
      type: object
      required:
      - job
      - host
      - last_success_at
      - last_result
      - last_reboot_at
      - agent
      - rebooting
      - drained
      - paused
      - halts
      - stage
      - rank
      properties:
        job:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        host:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        last_success_at:
          description: When its last successful run ended, or null.
          type: string
          format: date-time
          nullable: true
        last_result:
          $ref: '#/components/schemas/ReportRowLastResult'
        last_reboot_at:
          description: When it last returned from a reboot in a turn of this job, or began one that it did not return from; or null.
          type: string
          format: date-time
          nullable: true
        agent:
          description: |-
            The state of the host's agent that has the job; null without one, as under `baton run`. `forgotten`: it was gone for its `forget_after_ms`. Unless that is below a day, the row stays for 40 more days, or until the host is deleted.

            Known values: `up`, `stopped`, `down`, `forgotten`. A later release may add others.
          type: string
          nullable: true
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
          type: integer
          format: int64
          nullable: true
        rank:
          description: Within a stage, lower ranks go first in the next round. Hosts that have never started have 0.
          type: integer
          format: int64
    ReportRowLastResult:
      description: Its running turn, or else its newest one; null before the first.
      title: ReportRowLastResult
      type: object
      nullable: true
      required:
      - state
      - at
      - reason
      properties:
        state:
          description: |-
            As a round counts it, but `failed` also between two attempts.

            Known values: `succeeded`, `skipped`, `waiting`, `running`, `missed`, `failed`. A later release may add others.
          type: string
        at:
          description: When it ended, or else started, or else was due.
          type: string
          format: date-time
        reason:
          description: |-
            Why it failed (the first seven values) or was missed (the others); otherwise null.

            Known values: `exit_code`, `holder_lost`, `revoked`, `interrupted`, `max_runtime`, `stopped`, `unverified`, `nobody_asked`, `previous_running`, `frozen`, `group_full`, `cooling_down`, `could_not_start`, `service_down`, `drained`, `halted`, `declined`, `skipped`, `hosts_busy`, `dependency`, `cancelled`, `stage`, `rebooting`, `ttl_too_short`, `ttl_too_long`. A later release may add others.
          type: string
          nullable: true
        exit_code:
          description: The exit code that the release reported, or null.
          type: integer
          format: int64
          nullable: true
        outlived_lock:
          description: 'Only if a script reported its result after its lock had expired or was taken away. `ended_at` is then the end
            of the lock, and `duration_ms` the time until the report: the job took at most that long. A holder counts as a script unless
            its acquire was `provisional`, as those of agents, `baton run` and the libraries are.'
          type: boolean
        duration_ms:
          description: Only with `outlived_lock`. The time from the grant to the script's report, in milliseconds.
          type: integer
          format: int64
        rebooted:
          description: 'Only if an attempt included a reboot: after asking for the phase `rebooting`, its holder sent `verifying` or
            succeeded, or got the permission and never released the lock.'
          type: boolean
        unreported:
          description: 'Only if the state is `succeeded` although the holder reported no result. Without `released`, the lock was left
            to expire with `"release": false`: the run counts as a success, and its length is that of the lock, not of the job.'
          type: boolean
        released:
          description: Only with `unreported`, if the lock was released with the outcome `ended`. The run is not a success.
          type: boolean
        progress:
          description: Only in a round, if there is more to say than the state. A text for people, such as `waits for stage 1`.
          type: string
    ResetEvent:
      description: The events after the requested id are not retained. Some may have been missed, so read the state again.
      title: ResetEvent
      type: object
      required:
      - generation
      - index
      properties:
        generation:
          description: The generation of subsequent event ids.
          type: integer
          format: int64
        index:
          description: Events up to this log index will not be sent.
          type: integer
          format: int64
    Resumed:
      title: Resumed
      type: object
      required:
      - resumed
      properties:
        resumed:
          description: The number of hosts whose halt has ended or was waived.
          type: integer
          format: int64
    Revocation:
      title: Revocation
      type: object
      required:
      - revoked
      properties:
        revoked:
          description: Ordered by fencing token.
          type: array
          items:
            $ref: '#/components/schemas/Run'
    RevokeRequest:
      title: RevokeRequest
      type: object
      required:
      - actor
      - reason
      properties:
        actor:
          description: 'Who requests the revocation: 1 to 256 bytes of printable ASCII without spaces. Shown in the run.'
          type: string
        reason:
          description: 'The reason for the revocation: 1 to 1024 bytes of UTF-8. Shown in the run.'
          type: string
        token:
          description: |-
            The fencing token of the grant to revoke. If omitted, all grants of the schedule.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        force:
          description: 'Frees the slot immediately. Use it only if the job has definitely stopped. Default: false.'
          type: boolean
          nullable: true
    RevokedEvent:
      description: A lock was revoked.
      title: RevokedEvent
      type: object
      required:
      - at
      - schedule_id
      - token
      - holder
      - occurrence
      - attempt
      - outcome
      - late_outcome
      - acquired_at
      - ended_at
      - duration_ms
      - actor
      - reason
      - group
      - freed
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        token:
          description: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure.
            It is below 2^53.
          type: integer
          format: int64
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        occurrence:
          description: The occurrence that identifies the firing, as it was written; null if none was given.
          type: string
          nullable: true
        attempt:
          description: The attempt number for this occurrence, starting at 1; null without an occurrence.
          type: integer
          format: int64
          nullable: true
        outcome:
          description: |-
            The outcome: reported by the holder (`succeeded`, `failed`, `abandoned`, `ended`), set at the deadline (`expired`) or by a revocation (`revoked`), or not yet known (`running`). The deadline of a lock with `"release": false` sets `ended`.

            Known values: `running`, `succeeded`, `failed`, `abandoned`, `ended`, `expired`, `revoked`. A later release may add others.
          type: string
        late_outcome:
          description: Always null, because the holder has not reported an outcome yet. Included for consistency with a run.
          type: string
          nullable: true
        acquired_at:
          description: When the lock was granted.
          type: string
          format: date-time
        ended_at:
          description: When the run ended; null while it is running.
          type: string
          format: date-time
          nullable: true
        duration_ms:
          description: The time from the grant to the end of the run, in milliseconds of cluster time; null while it is running. See
            also `outlived_lock`.
          type: integer
          format: int64
          nullable: true
        actor:
          description: Who revoked the run; null if it wasn't revoked.
          type: string
          nullable: true
        reason:
          description: Why the run was revoked; null if it wasn't.
          type: string
          nullable: true
        group:
          description: The group in which the grant occupies or occupied a slot; null if there is none.
          type: string
          nullable: true
        freed:
          description: Whether the slot was freed. Otherwise it stays occupied until its holder releases it or its deadline passes.
          type: boolean
        job:
          description: Only if the schedule belongs to a rolling job. That job's id.
          type: string
    Round:
      description: One firing of a rolling job on all of its hosts.
      title: Round
      type: object
      required:
      - occurrence
      - planned_at
      - rerun_of
      - state
      - total
      - succeeded
      - skipped
      - waiting
      - running
      - missed
      - failed
      - text
      properties:
        occurrence:
          description: 'The occurrence to use in an acquire: the planned instant or `trigger-N`.'
          type: string
        planned_at:
          description: When the firing was due.
          type: string
          format: date-time
        rerun_of:
          description: The firing that this trigger repeats, or null.
          type: string
          format: date-time
          nullable: true
        state:
          description: |-
            The first of `running`, `open`, `failed`, `missed` and `succeeded` that applies to any host; `missed` if all hosts skipped the round.

            Known values: `open`, `running`, `succeeded`, `failed`, `missed`. A later release may add others.
          type: string
        total:
          description: 'The number of its hosts: the sum of `succeeded`, `skipped`, `waiting`, `running`, `missed` and `failed`.'
          type: integer
          format: int64
        late:
          description: Only if there are any. Hosts that got the job after the round had begun. They are not in `total`; `text` names
            them.
          type: integer
          format: int64
        rebooted:
          description: Only if there are any. Hosts whose turn included a reboot.
          type: integer
          format: int64
        unreported:
          description: 'Only if the state is `succeeded` although the holder reported no result. Without `released`, the lock was left
            to expire with `"release": false`: the run counts as a success, and its length is that of the lock, not of the job.'
          type: boolean
        released:
          description: Only with `unreported`, if the lock was released with the outcome `ended`. The run is not a success.
          type: boolean
        retried:
          description: Only if there are any. Hosts that are counted by a retry instead of their turn.
          type: integer
          format: int64
        succeeded:
          description: Hosts that have succeeded, or have reported the outcome `ended`.
          type: integer
          format: int64
        skipped:
          description: Hosts that skipped it, or were drained or paused.
          type: integer
          format: int64
        waiting:
          description: Hosts that can still start.
          type: integer
          format: int64
        running:
          description: Hosts that are running.
          type: integer
          format: int64
        missed:
          description: Hosts that never started, for any other reason.
          type: integer
          format: int64
        failed:
          description: Hosts that failed and will not try again.
          type: integer
          format: int64
        paused:
          description: Only if true. A host that `text` names is waiting because a pause refused its last request.
          type: boolean
        text:
          description: A summary for people, which names up to 3 hosts.
          type: string
        hosts:
          description: Only in the list of rounds. Each host's record. Those beyond 2 MiB of the response have no `message`.
          type: array
          items:
            $ref: '#/components/schemas/RecentFiring'
    RoundList:
      description: The rounds of a job.
      title: RoundList
      type: object
      required:
      - rounds
      - more
      properties:
        rounds:
          description: Newest first.
          type: array
          items:
            $ref: '#/components/schemas/Round'
        more:
          description: Whether older rounds were left out. `before` lists them.
          type: boolean
    RoundOrNull:
      description: One firing of a rolling job on all of its hosts.
      title: RoundOrNull
      type: object
      nullable: true
      required:
      - occurrence
      - planned_at
      - rerun_of
      - state
      - total
      - succeeded
      - skipped
      - waiting
      - running
      - missed
      - failed
      - text
      properties:
        occurrence:
          description: 'The occurrence to use in an acquire: the planned instant or `trigger-N`.'
          type: string
        planned_at:
          description: When the firing was due.
          type: string
          format: date-time
        rerun_of:
          description: The firing that this trigger repeats, or null.
          type: string
          format: date-time
          nullable: true
        state:
          description: |-
            The first of `running`, `open`, `failed`, `missed` and `succeeded` that applies to any host; `missed` if all hosts skipped the round.

            Known values: `open`, `running`, `succeeded`, `failed`, `missed`. A later release may add others.
          type: string
        total:
          description: 'The number of its hosts: the sum of `succeeded`, `skipped`, `waiting`, `running`, `missed` and `failed`.'
          type: integer
          format: int64
        late:
          description: Only if there are any. Hosts that got the job after the round had begun. They are not in `total`; `text` names
            them.
          type: integer
          format: int64
        rebooted:
          description: Only if there are any. Hosts whose turn included a reboot.
          type: integer
          format: int64
        unreported:
          description: 'Only if the state is `succeeded` although the holder reported no result. Without `released`, the lock was left
            to expire with `"release": false`: the run counts as a success, and its length is that of the lock, not of the job.'
          type: boolean
        released:
          description: Only with `unreported`, if the lock was released with the outcome `ended`. The run is not a success.
          type: boolean
        retried:
          description: Only if there are any. Hosts that are counted by a retry instead of their turn.
          type: integer
          format: int64
        succeeded:
          description: Hosts that have succeeded, or have reported the outcome `ended`.
          type: integer
          format: int64
        skipped:
          description: Hosts that skipped it, or were drained or paused.
          type: integer
          format: int64
        waiting:
          description: Hosts that can still start.
          type: integer
          format: int64
        running:
          description: Hosts that are running.
          type: integer
          format: int64
        missed:
          description: Hosts that never started, for any other reason.
          type: integer
          format: int64
        failed:
          description: Hosts that failed and will not try again.
          type: integer
          format: int64
        paused:
          description: Only if true. A host that `text` names is waiting because a pause refused its last request.
          type: boolean
        text:
          description: A summary for people, which names up to 3 hosts.
          type: string
        hosts:
          description: Only in the list of rounds. Each host's record. Those beyond 2 MiB of the response have no `message`.
          type: array
          items:
            $ref: '#/components/schemas/RecentFiring'
    Run:
      description: The record of a grant and its outcome.
      title: Run
      type: object
      required:
      - token
      - holder
      - occurrence
      - attempt
      - outcome
      - late_outcome
      - acquired_at
      - ended_at
      - duration_ms
      - actor
      - reason
      properties:
        token:
          description: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure.
            It is below 2^53.
          type: integer
          format: int64
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        occurrence:
          description: The occurrence that identifies the firing, as it was written; null if none was given.
          type: string
          nullable: true
        attempt:
          description: The attempt number for this occurrence, starting at 1; null without an occurrence.
          type: integer
          format: int64
          nullable: true
        outcome:
          description: |-
            The outcome: reported by the holder (`succeeded`, `failed`, `abandoned`, `ended`), set at the deadline (`expired`) or by a revocation (`revoked`), or not yet known (`running`). The deadline of a lock with `"release": false` sets `ended`.

            Known values: `running`, `succeeded`, `failed`, `abandoned`, `ended`, `expired`, `revoked`. A later release may add others.
          type: string
        late_outcome:
          description: |-
            The outcome that the holder reported after the run had already ended another way; null if there is none.

            Known values: `succeeded`, `failed`, `abandoned`, `ended`. A later release may add others.
          type: string
          nullable: true
        unreported:
          description: 'Only if the lock was acquired with `"release": false` and has expired, and the holder has reported nothing.
            The run counts as a success, and its length is that of the lock, not of the job.'
          type: boolean
        outlived_lock:
          description: 'Only if a script reported its result after its lock had expired or was taken away. `ended_at` is then the end
            of the lock, and `duration_ms` the time until the report: the job took at most that long. A holder counts as a script unless
            its acquire was `provisional`, as those of agents, `baton run` and the libraries are.'
          type: boolean
        acquired_at:
          description: When the lock was granted.
          type: string
          format: date-time
        ended_at:
          description: When the run ended; null while it is running.
          type: string
          format: date-time
          nullable: true
        duration_ms:
          description: The time from the grant to the end of the run, in milliseconds of cluster time; null while it is running. See
            also `outlived_lock`.
          type: integer
          format: int64
          nullable: true
        actor:
          description: Who revoked the run; null if it wasn't revoked.
          type: string
          nullable: true
        reason:
          description: Why the run was revoked; null if it wasn't.
          type: string
          nullable: true
        exit_code:
          description: Only if the release reported one.
          type: integer
          format: int64
        message:
          description: Only if the release reported one.
          type: string
    RunEvent:
      description: A lock was released or has expired. Also sent when a holder reports its job's outcome late (`late_outcome`).
      title: RunEvent
      type: object
      required:
      - at
      - schedule_id
      - token
      - holder
      - occurrence
      - attempt
      - outcome
      - late_outcome
      - acquired_at
      - ended_at
      - duration_ms
      - actor
      - reason
      - group
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        token:
          description: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure.
            It is below 2^53.
          type: integer
          format: int64
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        occurrence:
          description: The occurrence that identifies the firing, as it was written; null if none was given.
          type: string
          nullable: true
        attempt:
          description: The attempt number for this occurrence, starting at 1; null without an occurrence.
          type: integer
          format: int64
          nullable: true
        outcome:
          description: |-
            The outcome: reported by the holder (`succeeded`, `failed`, `abandoned`, `ended`), set at the deadline (`expired`) or by a revocation (`revoked`), or not yet known (`running`). The deadline of a lock with `"release": false` sets `ended`.

            Known values: `running`, `succeeded`, `failed`, `abandoned`, `ended`, `expired`, `revoked`. A later release may add others.
          type: string
        late_outcome:
          description: |-
            The outcome that the holder reported after the run had already ended another way; null if there is none.

            Known values: `succeeded`, `failed`, `abandoned`, `ended`. A later release may add others.
          type: string
          nullable: true
        unreported:
          description: 'Only if the lock was acquired with `"release": false` and has expired, and the holder has reported nothing.
            The run counts as a success, and its length is that of the lock, not of the job.'
          type: boolean
        outlived_lock:
          description: 'Only if a script reported its result after its lock had expired or was taken away. `ended_at` is then the end
            of the lock, and `duration_ms` the time until the report: the job took at most that long. A holder counts as a script unless
            its acquire was `provisional`, as those of agents, `baton run` and the libraries are.'
          type: boolean
        acquired_at:
          description: When the lock was granted.
          type: string
          format: date-time
        ended_at:
          description: When the run ended; null while it is running.
          type: string
          format: date-time
          nullable: true
        duration_ms:
          description: The time from the grant to the end of the run, in milliseconds of cluster time; null while it is running. See
            also `outlived_lock`.
          type: integer
          format: int64
          nullable: true
        actor:
          description: Who revoked the run; null if it wasn't revoked.
          type: string
          nullable: true
        reason:
          description: Why the run was revoked; null if it wasn't.
          type: string
          nullable: true
        group:
          description: The group in which the grant occupies or occupied a slot; null if there is none.
          type: string
          nullable: true
        exit_code:
          description: Only if the release reported one.
          type: integer
          format: int64
        message:
          description: Only if the release reported one.
          type: string
        job:
          description: Only if the schedule belongs to a rolling job. That job's id.
          type: string
    RunList:
      title: RunList
      type: object
      required:
      - runs
      properties:
        runs:
          description: Newest first.
          type: array
          items:
            $ref: '#/components/schemas/Run'
    RunOrNull:
      description: The record of a grant and its outcome.
      title: RunOrNull
      type: object
      nullable: true
      required:
      - token
      - holder
      - occurrence
      - attempt
      - outcome
      - late_outcome
      - acquired_at
      - ended_at
      - duration_ms
      - actor
      - reason
      properties:
        token:
          description: The fencing token that identifies a grant. Each grant gets a higher one, across all schedules and after any failure.
            It is below 2^53.
          type: integer
          format: int64
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
        occurrence:
          description: The occurrence that identifies the firing, as it was written; null if none was given.
          type: string
          nullable: true
        attempt:
          description: The attempt number for this occurrence, starting at 1; null without an occurrence.
          type: integer
          format: int64
          nullable: true
        outcome:
          description: |-
            The outcome: reported by the holder (`succeeded`, `failed`, `abandoned`, `ended`), set at the deadline (`expired`) or by a revocation (`revoked`), or not yet known (`running`). The deadline of a lock with `"release": false` sets `ended`.

            Known values: `running`, `succeeded`, `failed`, `abandoned`, `ended`, `expired`, `revoked`. A later release may add others.
          type: string
        late_outcome:
          description: |-
            The outcome that the holder reported after the run had already ended another way; null if there is none.

            Known values: `succeeded`, `failed`, `abandoned`, `ended`. A later release may add others.
          type: string
          nullable: true
        unreported:
          description: 'Only if the lock was acquired with `"release": false` and has expired, and the holder has reported nothing.
            The run counts as a success, and its length is that of the lock, not of the job.'
          type: boolean
        outlived_lock:
          description: 'Only if a script reported its result after its lock had expired or was taken away. `ended_at` is then the end
            of the lock, and `duration_ms` the time until the report: the job took at most that long. A holder counts as a script unless
            its acquire was `provisional`, as those of agents, `baton run` and the libraries are.'
          type: boolean
        acquired_at:
          description: When the lock was granted.
          type: string
          format: date-time
        ended_at:
          description: When the run ended; null while it is running.
          type: string
          format: date-time
          nullable: true
        duration_ms:
          description: The time from the grant to the end of the run, in milliseconds of cluster time; null while it is running. See
            also `outlived_lock`.
          type: integer
          format: int64
          nullable: true
        actor:
          description: Who revoked the run; null if it wasn't revoked.
          type: string
          nullable: true
        reason:
          description: Why the run was revoked; null if it wasn't.
          type: string
          nullable: true
        exit_code:
          description: Only if the release reported one.
          type: integer
          format: int64
        message:
          description: Only if the release reported one.
          type: string
    Schedule:
      description: |-
        A policy.

        `timetable`: Only in `GET` responses, if the schedule has one.
      title: Schedule
      type: object
      required:
      - schedule_id
      - estimated_duration_ms
      - safety_margin_ms
      - max_ttl_ms
      - min_hold_ms
      - slots
      - group
      - max_attempts
      - expected_every_ms
      - description
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        estimated_duration_ms:
          description: The job's expected duration, in milliseconds. This plus `safety_margin_ms` is at most `max_ttl_ms`.
          type: integer
          format: int64
        safety_margin_ms:
          description: The amount by which a TTL must exceed the estimate, in milliseconds.
          type: integer
          format: int64
        max_ttl_ms:
          description: The maximum TTL of a grant, in milliseconds; at most 7 days.
          type: integer
          format: int64
        min_hold_ms:
          description: The minimum time between two grants, in milliseconds, unless the first was abandoned. An earlier acquire gets
            `cooling_down`.
          type: integer
          format: int64
        slots:
          description: The maximum number of concurrent holders.
          type: integer
          format: int64
        group:
          description: The name of an existing group. Each grant occupies one of its slots in addition to one of the schedule's. Null
            means none.
          type: string
          nullable: true
        max_attempts:
          description: The maximum number of attempts per occurrence, after which an acquire gets `attempts_exhausted`. Failed, expired
            and revoked attempts count; abandoned ones don't.
          type: integer
          format: int64
        expected_every_ms:
          description: The expected interval between successful runs, in milliseconds. The schedule is `overdue` after this long without
            a success, counted at the earliest from the policy's creation. Null means never.
          type: integer
          format: int64
          nullable: true
        description:
          description: Free text; null if none was given.
          type: string
          nullable: true
        timetable:
          $ref: '#/components/schemas/Timetable'
    ScheduleDetails:
      description: |-
        A policy and the schedule's latest results.

        `last_run`: The newest retained run that has ended; null if there is none.

        `timetable`: Only in `GET` responses, if the schedule has one.
      title: ScheduleDetails
      type: object
      required:
      - schedule_id
      - estimated_duration_ms
      - safety_margin_ms
      - max_ttl_ms
      - min_hold_ms
      - slots
      - group
      - max_attempts
      - expected_every_ms
      - description
      - last_run
      - last_success_at
      - overdue
      - duration_p50_ms
      - duration_p95_ms
      - duration_p99_ms
      - estimate_risky
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        estimated_duration_ms:
          description: The job's expected duration, in milliseconds. This plus `safety_margin_ms` is at most `max_ttl_ms`.
          type: integer
          format: int64
        safety_margin_ms:
          description: The amount by which a TTL must exceed the estimate, in milliseconds.
          type: integer
          format: int64
        max_ttl_ms:
          description: The maximum TTL of a grant, in milliseconds; at most 7 days.
          type: integer
          format: int64
        min_hold_ms:
          description: The minimum time between two grants, in milliseconds, unless the first was abandoned. An earlier acquire gets
            `cooling_down`.
          type: integer
          format: int64
        slots:
          description: The maximum number of concurrent holders.
          type: integer
          format: int64
        group:
          description: The name of an existing group. Each grant occupies one of its slots in addition to one of the schedule's. Null
            means none.
          type: string
          nullable: true
        max_attempts:
          description: The maximum number of attempts per occurrence, after which an acquire gets `attempts_exhausted`. Failed, expired
            and revoked attempts count; abandoned ones don't.
          type: integer
          format: int64
        expected_every_ms:
          description: The expected interval between successful runs, in milliseconds. The schedule is `overdue` after this long without
            a success, counted at the earliest from the policy's creation. Null means never.
          type: integer
          format: int64
          nullable: true
        description:
          description: Free text; null if none was given.
          type: string
          nullable: true
        last_run:
          $ref: '#/components/schemas/RunOrNull'
        last_success_at:
          description: When the last successful run ended, even if that run is no longer retained; null if none has succeeded.
          type: string
          format: date-time
          nullable: true
        overdue:
          description: Whether no run has succeeded for `expected_every_ms`, downtime included, counted at the earliest from the policy's
            creation; false if that field is not set.
          type: boolean
        duration_p50_ms:
          description: The median duration of the retained runs that succeeded, failed or expired, in milliseconds; null if there are
            none.
          type: integer
          format: int64
          nullable: true
        duration_p95_ms:
          description: The 95th percentile of the same durations, in milliseconds; null if there are none.
          type: integer
          format: int64
          nullable: true
        duration_p99_ms:
          description: The 99th percentile of the same durations, in milliseconds; null if there are none.
          type: integer
          format: int64
          nullable: true
        estimate_risky:
          description: Whether the 99th percentile duration plus the margin exceeds the TTL derived from the estimate. If so, raise
            `estimated_duration_ms`. False without an estimate or without runs.
          type: boolean
        timetable:
          $ref: '#/components/schemas/Timetable'
    ScheduleList:
      title: ScheduleList
      type: object
      required:
      - schedules
      - next
      properties:
        schedules:
          description: At most `limit` policies.
          type: array
          items:
            $ref: '#/components/schemas/Schedule'
        total:
          description: The unfiltered number of schedules that have a policy. Present only for an API token that is restricted to prefixes.
          type: integer
          format: int64
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: string
          nullable: true
    ScheduleRequest:
      title: ScheduleRequest
      type: object
      properties:
        estimated_duration_ms:
          description: |-
            The job's expected duration, in milliseconds. This plus `safety_margin_ms` must not exceed `max_ttl_ms`. Default: 0.

            Range: 0 to 604800000.
          type: integer
          format: int64
          nullable: true
        safety_margin_ms:
          description: |-
            The amount by which a TTL must exceed the estimate, in milliseconds. Default: 30000.

            Range: 0 to 604800000.
          type: integer
          format: int64
          nullable: true
        max_ttl_ms:
          description: |-
            The maximum TTL of a grant, in milliseconds; at most 7 days. Default: 604800000.

            Range: 1 to 604800000.
          type: integer
          format: int64
          nullable: true
        min_hold_ms:
          description: |-
            The minimum time between two grants, in milliseconds, unless the first was abandoned. An earlier acquire gets `cooling_down`. Default: 0.

            Range: 0 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        slots:
          description: |-
            The maximum number of concurrent holders. Default: 1.

            Range: 1 to 256.
          type: integer
          format: int64
          nullable: true
        group:
          description: 'The name of an existing group. Each grant occupies one of its slots in addition to one of the schedule''s. Null
            means none. Default: null.'
          type: string
          nullable: true
        max_attempts:
          description: |-
            The maximum number of attempts per occurrence, after which an acquire gets `attempts_exhausted`. Failed, expired and revoked attempts count; abandoned ones don't. Default: 1.

            Range: 1 to 1000000.
          type: integer
          format: int64
          nullable: true
        expected_every_ms:
          description: |-
            The expected interval between successful runs, in milliseconds. The schedule is `overdue` after this long without a success, counted at the earliest from the policy's creation. Null means never. Default: null.

            Range: 1 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        description:
          description: 'Free text: up to 1024 bytes of UTF-8. Null and the empty string mean none. Default: null.'
          type: string
          nullable: true
    StatusEntry:
      description: |-
        A problem or a note.

        `alternative_action`: Only with `alternative`. Its command as data.
      title: StatusEntry
      type: object
      required:
      - kind
      - name
      - code
      - text
      - since
      - jobs
      - hosts
      - next
      - acknowledged
      properties:
        kind:
          description: 'What it is about: `job`, `host` or `cluster`. Later versions may add kinds.'
          type: string
        name:
          description: The job, host or node; null for the whole cluster.
          type: string
          nullable: true
        code:
          description: The cause, such as `exit_code`, `down` or `slow_run`. The manual's page "States and reasons" lists the codes.
          type: string
        text:
          description: The cause in words, without job output.
          type: string
        since:
          description: When it began; null if that is unknown.
          type: string
          format: date-time
          nullable: true
        jobs:
          description: The jobs that it affects.
          type: array
          items:
            type: string
        hosts:
          description: The hosts that it affects.
          type: array
          items:
            type: string
        next:
          description: At most one command, quoted for a shell, which is safe to run once the fault is repaired. It takes one step towards
            the end of the problem, or shows what to wait for or decide. Read the status again for the step after it. The command ends
            a pause or a drain only if that is itself the problem.
          type: array
          items:
            type: string
        alternative:
          description: Only if there is one. Another command that you could run instead, preceded by its purpose and its effects.
          type: string
        acknowledged:
          description: Whether an admin has acknowledged it. It then raises no alert.
          type: boolean
        host:
          description: The host that has the fault; null if no particular one has.
          type: string
          nullable: true
        alert_after_ms:
          description: How long the problem must last before a notifier reports it.
          type: integer
          format: int64
        actions:
          description: The commands of `next` as data, in the same order.
          type: array
          items:
            $ref: '#/components/schemas/AdvisedAction'
        alternative_action:
          $ref: '#/components/schemas/AdvisedAction'
    StopRequest:
      description: Who stops a job and why, for its runs and the log.
      title: StopRequest
      type: object
      properties:
        actor:
          description: Printable ASCII without spaces. If omitted, it is the name of the API token.
          type: string
          nullable: true
        reason:
          description: Up to 1024 bytes of UTF-8.
          type: string
          nullable: true
    Stopped:
      title: Stopped
      type: object
      required:
      - runs
      - stopped
      properties:
        runs:
          description: The runs that were revoked, or the first 256 of them.
          type: array
          items:
            $ref: '#/components/schemas/Run'
        stopped:
          description: The number of firings that were stopped or cancelled, counted per host.
          type: integer
          format: int64
    Timetable:
      description: |-
        When a schedule fires.

        `last_unplanned`: The last request for an instant that is not in this timetable; null if there was none.

        `last_firing`: The newest record that is not `ahead`; null if there is none.

        `last_problem`: The newest missed or failed firing in the ledger; null if there is none.

        `constraints`: Only if the schedule has any. As it declared them, with defaults filled in.
      title: Timetable
      type: object
      required:
      - schedule_id
      - cron
      - every_ms
      - timezone
      - window_ms
      - max_attempts
      - retry_delay_ms
      - enforced
      - next_at
      - changed_age_ms
      - declarers
      - conflicts
      - last_unplanned
      - last_firing
      - last_problem
      - triggers
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        cron:
          description: The normalized expression, without a time zone; null with `every_ms`.
          type: string
          nullable: true
        every_ms:
          description: The period; null with `cron`.
          type: integer
          format: int64
          nullable: true
        timezone:
          description: The time zone of `cron`.
          type: string
        window_ms:
          description: How long after its planned instant a firing may start; null means until the next firing.
          type: integer
          format: int64
          nullable: true
        max_attempts:
          description: The maximum number of attempts per firing.
          type: integer
          format: int64
        retry_delay_ms:
          description: The minimum time between two attempts.
          type: integer
          format: int64
        enforced:
          description: Whether the cluster assigns the current firing to every acquire without an occurrence.
          type: boolean
        fleetlock:
          description: Only if the schedule id begins with `reboot.`. Whether this node serves the schedule as a FleetLock group. FleetLock
            requests ignore the timetable, even if it is `enforced`.
          type: boolean
        next_at:
          description: The next firing; null if there is none, or if the nodes have not agreed on the time yet.
          type: string
          format: date-time
          nullable: true
        changed_age_ms:
          description: The time since the expression or the time zone last changed; null if they never did. It is an age, because clocks
            differ.
          type: integer
          format: int64
          nullable: true
        declarers:
          description: The hosts that declared it, except those that have been silent for two days of firings.
          type: array
          items:
            description: A holder that declared a timetable. The empty string stands for all anonymous declarations.
            type: string
        conflicts:
          description: The declarers whose last declaration differs from this timetable. An agent counts only while it is up, and any
            other declarer only if it has declared since a host last changed its definition.
          type: array
          items:
            description: A holder that declared a timetable. The empty string stands for all anonymous declarations.
            type: string
        last_unplanned:
          $ref: '#/components/schemas/UnplannedOrNull'
        last_firing:
          $ref: '#/components/schemas/FiringOrNull'
        last_problem:
          $ref: '#/components/schemas/FiringOrNull'
        triggers:
          description: The triggered firings that are open or running, newest first.
          type: array
          items:
            $ref: '#/components/schemas/Firing'
        estimated_duration_ms:
          description: Only if it was declared. How long the job is expected to run.
          type: integer
          format: int64
        expected_every_ms:
          description: Only if it was declared. The longest time without a success.
          type: integer
          format: int64
        last_request_within_ms:
          description: Only if it was declared, and is not 0. For how long after a firing's instant its hosts ask again after a refusal.
          type: integer
          format: int64
        description:
          description: Only if it was declared. What the job does.
          type: string
        source:
          description: Only if it was declared. Where the job is defined.
          type: string
        constraints:
          $ref: '#/components/schemas/Constraints'
    TimetableEvent:
      description: A timetable was set, changed or deleted.
      title: TimetableEvent
      type: object
      required:
      - at
      - schedule_id
      - cron
      - every_ms
      - timezone
      - window_ms
      - max_attempts
      - retry_delay_ms
      - enforced
      - next_at
      - deleted
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        cron:
          description: The normalized expression, without a time zone; null with `every_ms`.
          type: string
          nullable: true
        every_ms:
          description: The period; null with `cron`.
          type: integer
          format: int64
          nullable: true
        timezone:
          description: The time zone of `cron`.
          type: string
        window_ms:
          description: How long after its planned instant a firing may start; null means until the next firing.
          type: integer
          format: int64
          nullable: true
        max_attempts:
          description: The maximum number of attempts per firing.
          type: integer
          format: int64
        retry_delay_ms:
          description: The minimum time between two attempts.
          type: integer
          format: int64
        enforced:
          description: Whether the cluster assigns the current firing to every acquire without an occurrence.
          type: boolean
        next_at:
          description: The next firing; null if there is none, or if the nodes have not agreed on the time yet.
          type: string
          format: date-time
          nullable: true
        deleted:
          description: Whether the timetable was deleted. The other fields then show its last state.
          type: boolean
        unused:
          description: Only if the cluster deleted it, because no host had asked for a firing for 40 days.
          type: boolean
        job:
          description: Only if the schedule belongs to a rolling job. That job's id.
          type: string
    TimetableList:
      description: A page of timetables.
      title: TimetableList
      type: object
      required:
      - timetables
      - next
      properties:
        timetables:
          description: At most `limit` timetables.
          type: array
          items:
            $ref: '#/components/schemas/Timetable'
        total:
          description: Only for an API token that is restricted to prefixes. The unfiltered number of timetables.
          type: integer
          format: int64
        next:
          description: The cursor to pass as `after` for the next page; null on the last page.
          type: string
          nullable: true
    TimetableRequest:
      description: |-
        A timetable. Exactly one of `cron` and `every_ms` is required.

        `constraints`: Makes the job wait for other jobs or hosts. A refusal that a constraint causes has `blocked_by`. The API token must
        cover the ids in `job`, `group` and `after`.

        - Constraints are stored with the schedule and apply to every later acquire. If the field is omitted, the stored ones
          stay.
        - `{}` clears `group` and `after`, once no other active declarer has them.
        - While a running agent has the job, only agents change the stored constraints. The `group` and `after` of an acquire
          then apply only to that acquire.
      title: TimetableRequest
      type: object
      properties:
        cron:
          description: |-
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
          type: string
          nullable: true
        every_ms:
          description: |-
            A period of whole seconds, at most 366 days, aligned to 1970-01-01T00:00:00Z.

            Range: 1000 to 316224000000.
          type: integer
          format: int64
          nullable: true
        timezone:
          description: An IANA time zone that the nodes know. It is `UTC` if omitted, and always with `every_ms`. A name that differs
            from the stored one only in letter case counts as the same.
          type: string
          nullable: true
        window_ms:
          description: |-
            How long after its planned instant a firing may start. Null means until the next firing. Default: null.

            Range: 1 to 316224000000.
          type: integer
          format: int64
          nullable: true
        max_attempts:
          description: |-
            The maximum number of attempts per firing. The policy's `max_attempts` applies if it is larger, unless the timetable is enforced. Default: 1.

            Range: 1 to 1000000.
          type: integer
          format: int64
          nullable: true
        retry_delay_ms:
          description: |-
            The minimum time from the end of one attempt to the start of the next. Default: 0.

            Range: 0 to 316224000000.
          type: integer
          format: int64
          nullable: true
        estimated_duration_ms:
          description: |-
            How long the job is expected to run, for its status. 0 clears it. Like `description` and `source`, it is kept if omitted, and hosts that differ in it are not in conflict.

            Range: 0 to 604800000.
          type: integer
          format: int64
          nullable: true
        expected_every_ms:
          description: |-
            The longest acceptable time without a success. After that, the job is `failing` with the cause `overdue`, even while it is paused or skipped. It is kept if omitted, and 0 clears it.

            Range: 0 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        first_request_within_ms:
          description: |-
            How long after a firing's planned time its hosts may still send their first acquire. After that, the firing counts as lost. 0 means until its window ends. This field, `last_request_within_ms` and `expected_every_ms` are set together: if one is given, the others default to 0.

            Range: 0 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        last_request_within_ms:
          description: |-
            How long after a firing's planned time its hosts may still ask again after a refusal. After that, the firing counts as
            lost. 0 means until its window ends. It is set together with `first_request_within_ms` and `expected_every_ms`.

            In a rolling job, a host's firing that came due during a freeze is missed if the freeze still holds 60 s before this
            limit. The same applies to a drain, but after at least an hour. A request with `start_within_ms` then gets
            `outside_window`.

            Range: 0 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
        description:
          description: What the job does, in at most 1024 bytes of UTF-8. An empty string clears it.
          type: string
          nullable: true
        source:
          description: Where the job is defined, as `FILE:LINE`, in at most 256 bytes of UTF-8. An empty string clears it.
          type: string
          nullable: true
        calendar:
          description: Has no effect. A client may send it if `cron` has a weekday offset or a period with a start.
          type: boolean
          nullable: true
        replace:
          description: 'With false, an existing timetable stays, and the host is only recorded as a declarer. If no remaining declarer
            has the existing timetable, an agent replaces it even with false. So does an acquire that declares other times, unless it
            is for a trigger, a rolling job or a firing that was already granted. Default: true.'
          type: boolean
          nullable: true
        enforced:
          description: 'The cluster assigns the current firing to every acquire without an occurrence. Admins only. Default: false.'
          type: boolean
          nullable: true
        holder:
          description: The declarer. If omitted, it is the API token's bound holder, or anonymous.
          type: string
          nullable: true
        constraints:
          $ref: '#/components/schemas/ConstraintsRequest'
    Transfer:
      description: The target of a leadership transfer.
      title: Transfer
      type: object
      required:
      - to
      properties:
        to:
          description: The requested name; null for any eligible voter.
          type: string
          nullable: true
    TransferRequest:
      description: The target of a leadership transfer.
      title: TransferRequest
      type: object
      properties:
        to:
          description: 'The name of the new leader; null for any eligible voter. Default: null.'
          type: string
          nullable: true
    TriggerRequest:
      description: Who triggers a firing and why, for the event and the log.
      title: TriggerRequest
      type: object
      properties:
        actor:
          description: Printable ASCII without spaces. If omitted, it is the name of the API token.
          type: string
          nullable: true
        reason:
          description: Up to 1024 bytes of UTF-8.
          type: string
          nullable: true
        force:
          description: 'With true, the firing runs despite a freeze. It still obeys halts, drains, slot limits and the freeze after
            a restore. Default: false.'
          type: boolean
          nullable: true
        rerun_of:
          description: The planned instant of a past firing to run again, in whole seconds. That firing's record stays. Any past instant
            is accepted, even one at which the schedule never fired. A future one is 400.
          type: string
          format: date-time
          nullable: true
        remaining:
          description: 'Opens the firing only on the hosts that have not succeeded since the newest round began, and whose firing is
            no longer open. Not together with `rerun_of`. Default: false.'
          type: boolean
          nullable: true
        seen_token:
          description: |-
            The highest fencing token of a success, or number of a trigger, that you have seen of the job; 0 if none. A host then gets no trigger if a firing is running there, has succeeded with a higher token, or is an open trigger with a higher number. With `rerun_of`, only that firing and its reruns count. Without it, reruns count only for the newest planned firing, and the trigger shares one run with the newest open firing: they never run at once, and the success of either is recorded for both.

            Range: 0 to 9007199254740991.
          type: integer
          format: int64
          nullable: true
    TriggeredEvent:
      description: An admin triggered an extra firing. The fields are those of an open record that has not run yet.
      title: TriggeredEvent
      type: object
      required:
      - at
      - schedule_id
      - planned_at
      - occurrence
      - state
      - reason
      - attempts
      - holder
      - token
      - started_at
      - ended_at
      - exit_code
      - message
      - count
      - actor
      - trigger_reason
      properties:
        at:
          description: The time of the event.
          type: string
          format: date-time
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        planned_at:
          description: When the firing was due.
          type: string
          format: date-time
        occurrence:
          description: 'The occurrence to use in an acquire: the planned instant or `trigger-N`.'
          type: string
        state:
          description: |-
            `open` can still start. `failed` has started and will not be tried again. `missed` never started, unless `message` says that a restore has lost the result. A firing whose run has the outcome `ended` is `succeeded` with `unreported`.

            Known values: `open`, `running`, `succeeded`, `failed`, `missed`. A later release may add others.
          type: string
        attempts:
          description: The number of attempts started.
          type: integer
          format: int64
        count:
          description: The number of firings that the record represents.
          type: integer
          format: int64
        pending_reason:
          description: |-
            Only while the firing is open. The `reason` that it gets if its window ends now. Without an attempt, it starts as `nobody_asked`, and later events replace it (see `/docs`).

            Known values: `exit_code`, `holder_lost`, `revoked`, `interrupted`, `max_runtime`, `stopped`, `unverified`, `nobody_asked`, `previous_running`, `frozen`, `group_full`, `cooling_down`, `could_not_start`, `service_down`, `drained`, `halted`, `declined`, `skipped`, `hosts_busy`, `dependency`, `cancelled`, `stage`, `rebooting`. A later release may add others.
          type: string
        trigger:
          description: Only for a firing that an admin triggered.
          type: boolean
        reason:
          type: string
          nullable: true
        holder:
          type: string
          nullable: true
        token:
          type: string
          nullable: true
        started_at:
          type: string
          nullable: true
        ended_at:
          type: string
          nullable: true
        exit_code:
          type: string
          nullable: true
        message:
          type: string
          nullable: true
        actor:
          description: Who triggered the firing, or null.
          type: string
          nullable: true
        trigger_reason:
          description: The `reason` of the request, or null.
          type: string
          nullable: true
        forced:
          description: Only for a trigger that passes freezes.
          type: boolean
        rerun_of:
          description: Only for a trigger that runs an earlier firing again. That firing's planned instant.
          type: string
          format: date-time
        shares_run_with:
          description: Only for a trigger with `seen_token` that found a firing open. That firing's occurrence.
          type: string
        job:
          description: Only if the schedule belongs to a rolling job. That job's id.
          type: string
    UnplannedOrNull:
      description: A request for an instant that is not in the timetable.
      title: UnplannedOrNull
      type: object
      nullable: true
      required:
      - occurrence
      - holder
      properties:
        occurrence:
          description: The instant.
          type: string
        holder:
          description: 'The client that acquires the lock, as shown to others: 1 to 256 bytes of printable ASCII without spaces. Use
            the host name, or a name that is unique to the host.'
          type: string
    WithdrawnTimetable:
      description: |-
        A timetable after a withdrawal.

        `last_unplanned`: The last request for an instant that is not in this timetable; null if there was none.

        `last_firing`: The newest record that is not `ahead`; null if there is none.

        `last_problem`: The newest missed or failed firing in the ledger; null if there is none.

        `constraints`: Only if the schedule has any. As it declared them, with defaults filled in.
      title: WithdrawnTimetable
      type: object
      required:
      - schedule_id
      - cron
      - every_ms
      - timezone
      - window_ms
      - max_attempts
      - retry_delay_ms
      - enforced
      - next_at
      - changed_age_ms
      - declarers
      - conflicts
      - last_unplanned
      - last_firing
      - last_problem
      - triggers
      - deleted
      properties:
        schedule_id:
          description: 'The name of a schedule: 1 to 256 characters of `A-Z a-z 0-9 . _ : @ ~ -`, starting with a letter or a digit.'
          type: string
        cron:
          description: The normalized expression, without a time zone; null with `every_ms`.
          type: string
          nullable: true
        every_ms:
          description: The period; null with `cron`.
          type: integer
          format: int64
          nullable: true
        timezone:
          description: The time zone of `cron`.
          type: string
        window_ms:
          description: How long after its planned instant a firing may start; null means until the next firing.
          type: integer
          format: int64
          nullable: true
        max_attempts:
          description: The maximum number of attempts per firing.
          type: integer
          format: int64
        retry_delay_ms:
          description: The minimum time between two attempts.
          type: integer
          format: int64
        enforced:
          description: Whether the cluster assigns the current firing to every acquire without an occurrence.
          type: boolean
        fleetlock:
          description: Only if the schedule id begins with `reboot.`. Whether this node serves the schedule as a FleetLock group. FleetLock
            requests ignore the timetable, even if it is `enforced`.
          type: boolean
        next_at:
          description: The next firing; null if there is none, or if the nodes have not agreed on the time yet.
          type: string
          format: date-time
          nullable: true
        changed_age_ms:
          description: The time since the expression or the time zone last changed; null if they never did. It is an age, because clocks
            differ.
          type: integer
          format: int64
          nullable: true
        declarers:
          description: The hosts that declared it, except those that have been silent for two days of firings.
          type: array
          items:
            description: A holder that declared a timetable. The empty string stands for all anonymous declarations.
            type: string
        conflicts:
          description: The declarers whose last declaration differs from this timetable. An agent counts only while it is up, and any
            other declarer only if it has declared since a host last changed its definition.
          type: array
          items:
            description: A holder that declared a timetable. The empty string stands for all anonymous declarations.
            type: string
        last_unplanned:
          $ref: '#/components/schemas/UnplannedOrNull'
        last_firing:
          $ref: '#/components/schemas/FiringOrNull'
        last_problem:
          $ref: '#/components/schemas/FiringOrNull'
        triggers:
          description: The triggered firings that are open or running, newest first.
          type: array
          items:
            $ref: '#/components/schemas/Firing'
        estimated_duration_ms:
          description: Only if it was declared. How long the job is expected to run.
          type: integer
          format: int64
        expected_every_ms:
          description: Only if it was declared. The longest time without a success.
          type: integer
          format: int64
        last_request_within_ms:
          description: Only if it was declared, and is not 0. For how long after a firing's instant its hosts ask again after a refusal.
          type: integer
          format: int64
        description:
          description: Only if it was declared. What the job does.
          type: string
        source:
          description: Only if it was declared. Where the job is defined.
          type: string
        deleted:
          description: Whether the timetable was deleted. The other fields then show its last state.
          type: boolean
        constraints:
          $ref: '#/components/schemas/Constraints'
