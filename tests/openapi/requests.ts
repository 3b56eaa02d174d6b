// Minimal requests, checked against the types that openapi-typescript generates (types.sh).
import type { components, operations } from "./baton";

type Schemas = components["schemas"];

// The mapped type makes a new request schema an error until it is listed here.
export const minimal: { [Name in Extract<keyof Schemas, `${string}Request`>]: Schemas[Name] } = {
    AcquireRequest: {},
    AcquireBatchRequest: { locks: [{ schedule_id: "backup", idempotency_key: "k", holder: "a" }] },
    RenewRequest: { token: 1 },
    RenewBatchRequest: { locks: [{ schedule_id: "backup", token: 1 }] },
    RevokeRequest: { actor: "alice", reason: "maintenance" },
    ScheduleRequest: {},
    TimetableRequest: { cron: "0 3 * * *" },
    TriggerRequest: {},
    StopRequest: {},
    AckRequest: { reason: "known" },
    GroupRequest: { slots: 1 },
    FreezeRequest: { actor: "alice", reason: "release", ttl_ms: 60000 },
    HeartbeatRequest: { host: "web-1", agent: "agent", jobs: [] },
    DrainRequest: {},
    NotifierRequest: {},
    MemberRequest: { name: "n4", incarnation: "0123456789abcdef", http: "n4:7420", raft: "n4:7421" },
    TransferRequest: {},
    FleetlockRequest: { client_params: { group: "default", id: "host-a" } },
};

export const listQuery: operations["listLocks"]["parameters"]["query"] = {};
export const eventsQuery: operations["getEvents"]["parameters"]["query"] = {};

// Fields that are optional in a request are still always present in responses.
export const slots = (schedule: Schemas["Schedule"]): number => schedule.slots;

// @ts-expect-error: a required field stays required
export const withoutToken: Schemas["RenewRequest"] = { ttl_ms: 60000 };
// @ts-expect-error: an optional field keeps its type
export const wrongWait: Schemas["AcquireRequest"] = { holder: "a", wait_ms: "1m" };
