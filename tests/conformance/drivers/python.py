"""Drives the Python package: python.py sync|asyncio. The protocol is in ../README.md."""

import json
import logging
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "client" / "python"))
import baton_client

RESULTS = {
    baton_client.LockLost: "lost",
    baton_client.InvalidArgument: "invalid",
    baton_client.UntrustedCertificate: "invalid",
    baton_client.AccessDenied: "denied",
    baton_client.Unavailable: "unavailable",
}


class JobError(Exception):
    pass


def emit(event, **fields):
    sys.stdout.write(json.dumps({"event": event, **fields}) + "\n")
    sys.stdout.flush()


class Handler(logging.Handler):
    def emit(self, record):
        emit("log", level=record.levelname.lower(), line=record.getMessage())


def arguments(call, names, durations):
    given = {name: call[name] for name in names if name in call}
    return given | {name: call[f"{name}_ms"] / 1000 for name in durations if f"{name}_ms" in call}


def obey(line):
    order = json.loads(line)
    if order["do"] == "fail":
        raise JobError(order["message"])


def job():
    lock = baton_client.current()
    emit("started", token=lock.token, occurrence=lock.occurrence)
    lock.on_lost(lambda: emit("cancelled"))
    obey(sys.stdin.readline())


async def async_job():
    import asyncio

    lock = baton_client.current()
    emit("started", token=lock.token, occurrence=lock.occurrence)
    line = asyncio.get_running_loop().run_in_executor(None, sys.stdin.readline)
    try:
        await asyncio.shield(line)
    except asyncio.CancelledError:
        emit("cancelled")
    obey(await line)


def run_batch(client, name, count):
    import concurrent.futures

    with concurrent.futures.ThreadPoolExecutor(count) as pool:
        jobs = [pool.submit(client.lock(f"{name}.{number}")(lambda: True)) for number in range(count)]
    emit("batch", ran=sum(not job.exception() and job.result() is True for job in jobs))
    sys.stdin.readline()


def main():
    logging.basicConfig(level=logging.ERROR, handlers=[Handler()])
    logging.getLogger("baton").setLevel(logging.DEBUG)
    call = json.loads(sys.stdin.readline())
    try:
        client = baton_client.Client(**arguments(call, ("endpoints", "holder", "token_file", "ca_file"), ("timeout",)))
        if "batch" in call:
            run_batch(client, call["name"], call["batch"])
        options = arguments(call, ("occurrence", "cron", "timezone", "attempts", "standby", "report_output"), ("ttl", "wait", "window"))
        if (each := call.get("each_host")) is not None:
            options["each_host"] = baton_client.EachHost(**arguments(each, ("parallel", "on_error", "group"), ("pause",))) if each else True
        guard = client.lock(call["name"], **options)
        if sys.argv[1] == "asyncio":
            import asyncio  # half of the driver's start-up time

            result = asyncio.run(guard(async_job)())
        else:
            result = guard(job)()
    except JobError as error:
        emit("result", result="failed", message=str(error))
    except tuple(RESULTS) as error:
        name = ",".join(name for kind, name in RESULTS.items() if isinstance(error, kind))
        emit("result", result="endpoint" if name == "invalid,unavailable" else name, message=str(error), endpoint_error=error.endpoint_error)
    else:
        if isinstance(result, baton_client.Skip):
            emit("result", result="skipped", code=result.code, holder=result.holder, blocked_by=result.blocked_by)
        else:
            emit("result", result="ran")


main()
