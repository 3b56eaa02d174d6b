#!/usr/bin/python3 -B
"""Runs one scenario through a generated client: scenario.py BATOND COMMAND...

`COMMAND... BASE_URL` runs twice, each time against a new node: directly, and behind a proxy that plays a later release. The proxy
adds a field to every object of a response that is not a map, and replaces every enum value with `from_the_future`. Constants,
such as a problem's `code`, stay. The node already has the job `monthly`, whose interval of 30 days exceeds 2^31 ms, and the job
`broken`, whose firing has failed.

The command makes these calls in order, and prints one line for each. A word in capitals is that field of the decoded response.
It needs no assertions and cannot tell the passes apart: this script checks the lines, the node's state and the proxy's counts.

    Call                                                               Line
    acquireLock  backup, holder a, ttl_ms 60000                        acquired HOLDER TOKEN
    acquireLock  backup, holder b, ttl_ms 60000; the response is 409   refused CODE HOLDER
    renewLock    backup, the token, ttl_ms 120000                      renewed TOKEN TTL_MS
    getLock      backup; the first of `holders`                        read HOLDER TOKEN
    releaseLock  backup, the token, exit_code 3                        released OUTCOME EXIT_CODE
    acquireLock  report, holder a, ttl_ms 600000, occurrence @firing,  firing OCCURRENCE TIMETABLE.STATUS
                 timetable {cron: "0 0 * * *"}; it stays held
    getHealth                                                          health STATUS ROLE NODE
    listJobs     a line for each of `jobs`,                            job ID STATE EVERY_MS      (0 for null)
                 and then one for each of `problems`                   problem KIND NAME CODE
    listLocks    a line for each of `locks`                            lock SCHEDULE_ID HOLDER TOKEN

It prints `ok` or `FAILED` for each pass, and last `N passed, N failed`.
"""

import difflib
import http.server
import json
import pathlib
import subprocess
import sys
import threading

import jsonschema

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "e2e"))

import harness
from harness import Failure, Node, check, equal
from openapi import CONTRACT

UNKNOWN_VALUE = "from_the_future"
UNKNOWN_FIELD = {"added_later": {"values": [1, "two", None]}}
CALLS = "acquireLock acquireLock renewLock getLock releaseLock acquireLock getHealth listJobs listLocks".split()


def from_later_release(value, schema):
    """The value with an unknown field in each object, and an unknown value for each enum."""
    for branch in schema.get("oneOf", []):
        if jsonschema.Draft202012Validator(branch).is_valid(value):
            value = from_later_release(value, branch)
            break
    if isinstance(value, str) and len(schema.get("enum", [])) > 1:
        return UNKNOWN_VALUE
    if isinstance(value, list):
        return [from_later_release(item, schema.get("items", {})) for item in value]
    if isinstance(value, dict) and "properties" in schema:
        return {name: from_later_release(field, schema["properties"].get(name, {})) for name, field in value.items()} | UNKNOWN_FIELD
    return value


class Proxy(http.server.ThreadingHTTPServer):
    """Forwards to the node. Node.request also holds each request against the OpenAPI file."""

    def __init__(self, node: Node) -> None:
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.node = node
        self.altered: list[str] = []  # the operations whose responses got the unknown field
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()


class Forwarder(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def forward(self) -> None:
        sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        response = self.server.node.request(self.command, self.path, sent or None, dict(self.headers))
        operation, _ = CONTRACT.find(self.command, self.path.partition("?")[0])
        schema = operation.responses[response.status].content[response.headers["content-type"]]
        altered = from_later_release(response.json, schema)
        if UNKNOWN_FIELD.keys() <= altered.keys():
            self.server.altered.append(operation.name)
        body = json.dumps(altered).encode()
        self.send_response_only(response.status)
        for name, value in (response.headers | {"content-length": str(len(body))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = do_DELETE = forward


def prepare(node: Node) -> None:
    equal(node.request("PUT", "/schedules/monthly/timetable", {"cron": "@every 30d"}).status, 200, "the timetable of monthly")
    token = node.acquire("broken", occurrence="@firing", timetable={"cron": "0 0 * * *"}).json["token"]
    equal(node.request("DELETE", f"/locks/broken?token={token}&exit_code=1").status, 200, "the release of broken")


def expected_lines(node: Node, is_altered: bool) -> list[str]:
    """Checks what the client has left on the node, and returns what it must have printed."""

    def enum(value: str) -> str:
        return UNKNOWN_VALUE if is_altered else value

    run = node.status("backup").json["last_run"]
    equal(run and (run["holder"], run["exit_code"]), ("a", 3), "holder and exit code of the last run of backup")
    firings = node.status("report").json["holders"]
    equal([firing["holder"] for firing in firings], ["a"], "the holders of report")
    token, firing = run["token"], firings[0]
    return [
        f"acquired a {token}",
        "refused lock_held a",
        f"renewed {token} 120000",
        f"read a {token}",
        f"released {enum('failed')} 3",
        f"firing {firing['occurrence']} {enum('declared')}",
        f"health {enum('ok')} {enum('leader')} {node.name}",
        f"job backup {enum('failing')} 0",
        f"job broken {enum('failing')} 0",
        f"job monthly {enum('new')} 2592000000",
        f"job report {enum('new')} 0",
        "problem job backup exit_code",
        "problem job broken exit_code",
        f"lock report a {firing['token']}",
    ]


def check_client(command: list[str], node: Node, port: int, is_altered: bool) -> None:
    client = subprocess.run([*command, f"http://127.0.0.1:{port}"], stdout=subprocess.PIPE, text=True, timeout=120, check=False)
    check(client.returncode == 0, f"the client exited with {client.returncode} after:\n{client.stdout}")
    lines = expected_lines(node, is_altered)
    difference = "\n".join(difflib.unified_diff(lines, client.stdout.splitlines(), "expected", "printed", lineterm=""))
    check(not difference, f"the client printed other lines:\n{difference}")


def directly(command: list[str], node: Node) -> None:
    check_client(command, node, node.http_port, is_altered=False)


def behind_the_proxy(command: list[str], node: Node) -> None:
    with Proxy(node) as proxy:
        check_client(command, node, proxy.server_port, is_altered=True)
    equal(proxy.altered, CALLS, "the responses that the proxy altered")


def main(batond: str, *command: str) -> int:
    harness.use_build_of(batond)
    passes = (directly, behind_the_proxy)
    failed = 0
    for one_pass in passes:
        name = one_pass.__name__.replace("_", " ")
        try:
            with harness.Cluster(size=1) as cluster:
                node = cluster.nodes[0].start().wait_ready()
                prepare(node)
                one_pass(list(command), node)
            print(f"ok      {name}", flush=True)
        except (Failure, subprocess.TimeoutExpired) as failure:
            failed += 1
            print(f"FAILED  {name}: {failure}", flush=True)
    print(f"{len(passes) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) > 2 else __doc__)
