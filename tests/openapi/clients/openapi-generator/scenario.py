"""The scenario of ../scenario.py through OpenAPI Generator's Python client: scenario.py BASE_URL"""

import sys

from openapi_client import ApiClient, ApiException, Configuration, LocksApi, MonitoringApi, StatusApi
from openapi_client.models import AcquireRequest, AcquireTimetable, Problem, RenewRequest


def hold_lock(client: ApiClient) -> None:
    locks = LocksApi(client)
    grant = locks.acquire_lock("backup", AcquireRequest(holder="a", ttl_ms=60_000))
    print("acquired", grant.holder, grant.token)

    try:
        locks.acquire_lock("backup", AcquireRequest(holder="b", ttl_ms=60_000))
    except ApiException as refusal:
        if refusal.status != 409:
            raise
        problem = Problem.from_json(refusal.body)
        print("refused", problem.code, problem.holder)

    renewed = locks.renew_lock("backup", RenewRequest(token=grant.token, ttl_ms=120_000))
    print("renewed", renewed.token, renewed.ttl_ms)

    held = locks.get_lock("backup").holders[0]
    print("read", held.holder, held.token)

    run = locks.release_lock("backup", grant.token, exit_code=3)
    print("released", run.outcome, run.exit_code)


def acquire_firing(client: ApiClient) -> None:
    request = AcquireRequest(holder="a", ttl_ms=600_000, occurrence="@firing", timetable=AcquireTimetable(cron="0 0 * * *"))
    firing = LocksApi(client).acquire_lock("report", request)
    print("firing", firing.occurrence, firing.timetable.status)


def read_state(client: ApiClient) -> None:
    health = MonitoringApi(client).get_health()
    print("health", health.status, health.role, health.node)

    status = StatusApi(client).list_jobs()
    for job in status.jobs:
        print("job", job.id, job.state, job.every_ms or 0)
    for problem in status.problems:
        print("problem", problem.kind, problem.name, problem.code)

    for lock in LocksApi(client).list_locks().locks:
        print("lock", lock.schedule_id, lock.holder, lock.token)


if __name__ == "__main__":
    with ApiClient(Configuration(host=sys.argv[1])) as api_client:
        hold_lock(api_client)
        acquire_firing(api_client)
        read_state(api_client)
