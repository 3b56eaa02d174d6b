"""Drives the program: baton_run.py BATON. It has the part of the protocol in ../README.md that name_scenarios.py needs."""

import json
import os
import subprocess
import sys

JOB = """echo '{"event": "started"}' && read -r line"""


def emit(event: str, **fields: object) -> None:
    print(json.dumps({"event": event, **fields}), flush=True)


def main() -> None:
    with open(0, "rb", buffering=0, closefd=False) as lines:  # unbuffered, because the job reads the last line
        call = json.loads(lines.readline())
        variables = {"BATON_ENDPOINT": call["endpoints"], "BATON_HOLDER": call["holder"], "BATON_TIMEOUT": f"{call['timeout_ms']}ms"}
        os.environ.update(variables, BATON_CLIENT_CONFIG=os.devnull)

        def command(name: str, *job: str) -> list[str]:
            return [sys.argv[1], "run", name, "--ttl", f"{call['ttl_ms']}ms", "-E", "1", "--", *job]

        if "batch" in call:
            batch = [subprocess.Popen(command(f"{call['name']}.{number}", "true"), stdin=subprocess.DEVNULL) for number in range(call["batch"])]
            emit("batch", ran=[process.wait() for process in batch].count(0))
            lines.readline()
    code = subprocess.call(command(call["name"], "sh", "-c", JOB))
    emit("result", result="ran" if code == 0 else f"exit code {code}")


main()
