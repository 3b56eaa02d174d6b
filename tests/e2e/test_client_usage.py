"""The `baton` program when something is wrong: the command line, the service, or who answers."""

import http.server
import json
import re
import subprocess
import threading

import harness
from harness import check, equal, leader_and_follower
from program import DENIED, OK, UNAVAILABLE, USAGE, Client, at_once, columns_of


# Each subcommand with arguments that are right.
COMMANDS = {
    "acquire": ["x", "--ttl", "1m"],
    "renew": ["x", "1"],
    "release": ["x", "1"],
    "revoke": ["x", "--reason", "r"],
    "show": ["x"],
    "list": [],
    "runs": ["x"],
    "firings": ["x"],
    "logs": ["x"],
    "trigger": ["x"],
    "stop": ["x"],
    "pause": ["x", "--for", "1m"],
    "resume": ["x"],
    "ack": ["x", "--reason", "r"],
    "unack": ["x"],
    "history": ["x"],
    "report": [],
    "watch": [],
    "schedule set": ["x", "--slots", "1"],
    "schedule get": ["x"],
    "schedule list": [],
    "schedule rm": ["x"],
    "group set": ["x", "--slots", "1"],
    "group get": ["x"],
    "group list": [],
    "group rm": ["x"],
    "freeze": ["x", "--for", "1m", "--reason", "r"],
    "unfreeze": ["x"],
    "freezes": [],
    "status": [],
    "next": [],
    "hosts": [],
    "host rm": ["x"],
    "drain": ["x"],
    "undrain": ["x"],
    "cluster": [],
    "member rm": ["n9"],
    "health": [],
    "token new": ["web-1"],
    "fence-check": ["/nowhere/fence", "1"],
}


def test_every_help_fits_80_columns():
    client = Client()

    def fits(words):
        text = client.done(*words, "--help")
        equal([line for line in text.splitlines() if len(line) > 80], [], f"long lines of {words} --help")
        sections = re.findall(r"commands:\n((?:  .*\n)+)", text)
        return [[*words, line.split()[0]] for section in sections for line in section.splitlines()]

    for words in ([], ["setup"], ["service"]):
        text = subprocess.run([harness.BATOND, *words, "--help"], capture_output=True, text=True, check=True).stdout
        equal([line for line in text.splitlines() if len(line) > 80], [], f"long lines of batond {words} --help")
    commands = fits([])
    equal(commands[0], ["status"], "the first command")
    at_once(lambda words: list(map(fits, fits(words))), commands)


def test_help_and_usage():
    client = Client()
    equal(client.done("--version").split()[0], "baton", "--version")
    overview = client.done("--help")
    equal(client.done("help"), overview, "baton help")

    def command_has_help(item):
        command, arguments = item
        words = command.split()
        check(f"  {words[0]} " in overview, f"{command} in {overview}")
        text = client.done(*words, "--help")
        for part in (f"usage: baton {command} ", "example:\n  ", f"baton {command}", "exit codes:\n  0 ", "\n  64 "):
            check(part in text, f"{part!r} in the help of {command}")
        check(f"baton {command} --help" in client.refused(*words, *arguments, "--nonsense", code=USAGE), command)
        client.refused(*words, *arguments, *["more"] * (200 if command in ("pause", "report") else 3), code=USAGE)
        client.refused(*words, *arguments, "--timeout", "10", code=USAGE)
        if arguments:
            client.refused(*words, code=USAGE)

    at_once(command_has_help, COMMANDS.items())
    said = 'there is no command "lst": did you mean baton list? (see baton --help)'
    equal(client.refused("lst", code=USAGE), said, "a typing error")
    check("baton schedule set" in client.refused("schedule", "sett", code=USAGE), "a typing error")
    check("--ttl" in client.refused("acquire", "x", "--tttl", "1m", code=USAGE), "a typing error")
    client.refused(code=USAGE)
    client.refused("schedule", code=USAGE)
    wrong = [
        ["renew", "x", "y"], ["revoke", "x", "--reason", "r", "0"], ["revoke", "x"], ["freeze", "x", "--for", "1m"],
        ["acquire", "x", "--metadata", "[1]"], ["acquire", "x", "--metadata", "{"], ["fence-check", "x", "-1"],
        ["list", "--endpoint", "ftp://x"], ["list", "--log-level", "x"], ["list", "--timeout", "0"], ["--json"],
        ["watch", "--only", "granted,expire"], ["watch", "--since", "a\r\nb"], ["cluster", "--endpoint", ","],
        ["list", "--token-file", ""], ["next", "--for", "0"], ["drain", "x", "--until", "soon"], ["drain", "x", "--until", "2020-01-01"],
        ["drain", "x", "--until", "06:00", "--for", "1h"],
    ]  # fmt: skip
    at_once(lambda arguments: client.refused(*arguments, code=USAGE), wrong)


def test_a_usage_error_says_what_was_meant() -> None:
    client = Client()
    hints = {
        "jobs": "did you mean baton status?",
        "unlock x": "did you mean baton release, or baton revoke",
        "member list": "did you mean baton cluster?",
        "sotp x": "did you mean baton stop?",
        "unpick": '"unpick" (see',
        "list --cacert x": "did you mean --ca-file?",
        "agent jobs.yaml": "did you mean --config FILE?",
        "agent /etc/crontab": "did you mean --crontab FILE?",
        "agent --config a.yaml b.yaml": "baton agent takes only options",
        "acquire x 1h": "did you mean --ttl DUR?",
        "drain x 2h": "did you mean --for DUR?",
        "schedule set x @daily": "did you mean --cron ",
        "health http://127.0.0.1:1": "did you mean --endpoint ",
    }
    for line, hint in hints.items():
        said = client.refused(*line.split(), code=USAGE)
        check(hint in said, f"baton {line}: {said}")


def test_common_options_may_stand_in_front():
    leader, _ = leader_and_follower()
    endpoint = f"http://127.0.0.1:{leader.http_port}"
    equal(json.loads(Client().done("--endpoint", endpoint, "--json", "health"))["node"], leader.name, "health")
    check(json.loads(Client().done("--json", "--endpoint", endpoint, "schedule", "list")), "schedule list")


def test_no_service():
    client = Client(BATON_ENDPOINT="http://127.0.0.1:1", BATON_TIMEOUT="100ms")

    def command_says_so(item):
        command, arguments = item
        said = client.refused(*command.split(), *arguments, code=UNAVAILABLE)
        check("unavailable: http://127.0.0.1:1: " in said, f"{command}: {said}")

    at_once(command_says_so, [item for item in COMMANDS.items() if item[0] not in ("fence-check", "token new", "cluster")])
    code, out, error = client.run("cluster")
    equal((code, columns_of(out)[0][2], error.count("\n")), (UNAVAILABLE, "unreachable", 1), "cluster")


class Stranger(http.server.BaseHTTPRequestHandler):
    """What isn't baton, or an older or newer one. The path that it is found at says how it answers."""

    answers = {
        "denied": (401, {"code": "unauthenticated", "status": 401, "detail": "Send a token."}),
        "weak": (403, {"code": "forbidden", "status": 403, "detail": "This token is too weak."}),
        "shapes": (200, {"locks": [1, None, {"token": "x\x1b", "remaining_ms": -1}, {"schedule_id": "\x1b[2J"}]}),
        "endless": (200, {"locks": [{"schedule_id": "a"}], "next": "a"}),
        "empty": (200, {}),
        "list": (200, []),
    }

    def answer(self):
        status, body = self.answers[self.server.how]
        body = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        try:
            self.wfile.write(body)
        except OSError:  # it has heard enough
            pass

    do_GET = do_POST = do_PUT = do_DELETE = answer

    def log_message(self, *_):
        pass


def test_strange_answers():
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Stranger)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    client = Client(BATON_ENDPOINT=f"http://127.0.0.1:{server.server_port}")

    def command_survives(item):
        command, arguments = item
        code, out, error = client.run(*command.split(), *arguments)
        check(code in (OK, UNAVAILABLE) and "\x1b" not in out, f"{command}, {server.how}: {code} {out!r} {error!r}")

    try:
        for how, detail in (("denied", "Send a token."), ("weak", "This token is too weak.")):
            server.how = how
            for command in ("list", "watch"):
                equal(client.refused(command, code=DENIED), detail, f"{command}, {how}")
        server.how = "shapes"
        equal(client.done("list"), "-\t-\t-\t-\t-\t-\t-\n" * 3 + "\\x1b[2J\t-\t-\t-\t-\t-\t-\n", "wrong types")
        server.how = "endless"
        code, out, error = client.run("list")
        equal((code, out.count("a\t"), error.count("\n")), (UNAVAILABLE, 2, 1), f"a list without an end: {error}")
        check(client.run("list", "--json")[0] == UNAVAILABLE, "the same as JSON")
        server.how = "empty"
        equal(client.run("acquire", "x", "--ttl", "1m")[:2], (UNAVAILABLE, ""), "acquire, empty")
        client.environment["BATON_TIMEOUT"] = "50ms"  # what makes no sense is asked for again
        for how in ("empty", "list"):
            server.how = how
            at_once(command_survives, [item for item in COMMANDS.items() if item[0] not in ("acquire", "fence-check", "token new", "watch")])
        equal(client.run("acquire", "x", "--ttl", "1m")[:2], (UNAVAILABLE, ""), "acquire, list")
    finally:
        server.shutdown()
        server.server_close()
