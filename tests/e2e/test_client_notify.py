"""`baton notify` with a real cluster, webhook and mail system. tests/unit/client/notify and tests/fleet/scenarios have the timing rules."""

import json
import pathlib
import re
import shutil
import urllib.parse

import harness
import marks
from certificates import Issuer
from harness import Node, check, equal, shared_cluster, unique, wait_for
from program import DENIED, REFUSED, USAGE, Client
from receivers import HANG, Mail, Notifier, Recorder, Webhook
from test_client_tls import https_node
from test_status import join, run_member
from test_tokens import TokenFile

OUTPUT = "disk <full> & more\n<!channel> @channel ```\n~!touch x\n.\nBcc: other@example.org\nthe end"


def run(node: Node, job: str, outcome: str = "failed", message: str = "broken") -> None:
    token = node.acquire(job, holder="web-1").json["token"]
    details = f"&exit_code=3&message={urllib.parse.quote(message)}" if outcome == "failed" else ""
    equal(node.release(job, token, outcome + details).status, 200, "the release")


def test_the_sample_and_receivers_that_refuse_it() -> None:
    client = Client(no_proxy="127.0.0.1")
    with Webhook() as webhook:
        out = client.done("notify", "--test", "--webhook-file", webhook.url_file, "--heartbeat-file", webhook.url_file,
                          "--command", 'echo "$BATON_SUBJECT"')  # fmt: skip
        check("[baton] Test message" in out.splitlines(), f"the command gets the subject: {out}")
        equal((webhook.changes, webhook.pings), ([("example", "failing")], 1), "what arrived")
        for webhook.status, why in ((500, "HTTP status 500: Cannot POST ***: refused"), (307, "redirects are not followed"), (HANG, "Timeout")):
            timeout = "300ms" if webhook.status == HANG else "30s"
            code, _, error = client.run("notify", "--test", "--webhook-file", webhook.url_file, "--send-timeout", timeout)
            check(code == REFUSED and why in error and webhook.secret not in error, f"{code}: {error}")
    for line, timeout, why in (("exit 3", "30s", "exit code 3"), ("sleep 600 | cat", "100ms", "killed after 100ms")):
        code, _, error = client.run("notify", "--test", "--command", line, "--send-timeout", timeout)
        check(code == REFUSED and why in error, f"{code}: {error}")


def test_a_heartbeat_that_was_not_recorded_fails() -> None:
    client = Client(no_proxy="127.0.0.1")
    with Webhook() as switch:
        command = ("notify", "--test", "--command", "cat", "--heartbeat-file", switch.url_file)
        for switch.ping_response in (b"OK (not found)", b"OK (rate limited)\n"):
            code, out, error = client.run(*command)
            check(code == REFUSED and switch.ping_response.decode().strip() in error, f"{code}: {error}")
            check("heartbeat: sent" not in out, out)
        for switch.ping_response in (b"", b"Created", b'{"ok":true,"previous":"not found"}'):
            check("heartbeat: sent" in client.done(*command), f"{switch.ping_response!r} is a success")


def test_the_format_decides_the_body() -> None:
    with Recorder() as recorder:
        path = pathlib.Path(harness.ROOT, unique("url"))
        path.write_text(f"http://{recorder.address}/hook\n")
        for name in ("discord", "google-chat", "teams", "text"):
            Client(no_proxy="127.0.0.1").done("notify", "--test", "--webhook-file", path, "--format", name)
    *documents, text = recorder.requests
    equal({kind for kind, _ in documents}, {"application/json"}, "the content types")
    equal([list(json.loads(body)) for _, body in documents], [["content", "allowed_mentions"], ["text"], ["type", "attachments"]], "the fields")
    check(text[0].startswith("text/plain") and text[1].startswith(b"[baton] Test message\n"), f"the plain text: {text}")


@marks.other_programs
def test_the_guides_command_sends_through_apprise() -> None:
    if shutil.which("apprise") is None:
        raise marks.Skip("needs apprise")
    guide = pathlib.Path(__file__).parents[2] / "docs/guides/notifications.md"
    (command,) = re.findall(r"--command '(apprise .*)'", guide.read_text(encoding="utf-8"))
    path = pathlib.Path(harness.ROOT, unique("apprise"))
    arguments = ("notify", "--test", "--command", command.replace("/etc/baton/apprise", str(path)))
    with Recorder() as recorder:
        path.write_text(f"json://{recorder.address}/hook\n")
        Client(no_proxy="127.0.0.1").done(*arguments)
    ((_, body),) = recorder.requests
    message = json.loads(body)
    check(message["title"] == "[baton] Test message" and "Job example is failing" in message["message"], f"the message: {message}")
    path.write_text("")
    equal(Client().run(*arguments)[0], REFUSED, "the exit code if nothing is sent")


def test_a_text_that_is_refused_as_too_long_is_shortened() -> None:
    nodes, job = shared_cluster().nodes, unique("team") + ".backup"
    run(nodes[0], job, message="a line of output\n" * 55)
    with Webhook() as webhook:
        webhook.longest_text = 1000
        with Notifier(nodes, "--prefix", job, "--webhook-file", webhook.url_file) as notifier:
            check(f"Job {job} is failing" in webhook.wait(job, "failing")["text"], f"the job is named: {webhook.messages}")
            notifier.stop()
    check(len(webhook.attempts) > 1, "the first text was refused")


def test_wrong_arguments() -> None:
    path = pathlib.Path(harness.ROOT, unique("url"))
    path.write_text("hooks.example.org/hidden\n")
    for arguments, why in (
        ([], "there is no receiver"),
        (["--webhook-file", "https://hooks.example.org/hidden"], "write it into a file"),
        (["--webhook-file", str(path)], "must hold a URL"),
        (["--webhook-file", f"{path}.absent"], "can't read"),
        (["--command", "cat", "--format", "irc"], "slack, discord, teams, google-chat or text"),
        (["--command", "cat", "--after", "0"], "at least 1"),
        (["--command", "cat", "--prefix", "db.*"], "without *"),
        (["--command", "cat", "--dashboard-url", "https://me:hidden@example.org"], "without credentials"),
    ):
        code, _, error = Client(*shared_cluster().nodes).run("notify", *arguments)
        check(code == USAGE and why in error and "hidden" not in error, f"{arguments}: {code}: {error}")


@marks.takes(10)
@marks.other_programs
def test_mail_arrives_once_while_the_webhook_is_rate_limited() -> None:
    nodes, prefix = shared_cluster().nodes, unique("team") + "."
    run(nodes[0], prefix + "backup", message=OUTPUT)
    run(nodes[0], unique("other"))
    with Webhook() as webhook, Mail() as mail:
        webhook.status, webhook.retry_after = 429, 5
        command = f'{mail.mail} -s "$BATON_SUBJECT" ops@example.org'
        with Notifier(nodes, "--prefix", prefix, "--webhook-file", webhook.url_file, "--command", command) as notifier:
            wait_for(lambda: webhook.attempts and mail.inbox, "the mail arrives")
            webhook.status = 200
            message = webhook.wait(prefix + "backup", "failing")
            notifier.stop()
        check(webhook.attempts[1] - webhook.attempts[0] >= 4.9, f"Retry-After is honored: {webhook.attempts}")
        equal([change["name"] for change in message["changes"] if change["type"] == "job"], [prefix + "backup"], "the jobs")
        for part in ("host web-1", "exit code 3", "> disk &lt;full&gt; &amp; more", f":{nodes[0].http_port}/#/jobs/{prefix}backup"):
            check(part in message["text"], f"{part} in {message}")
        check(webhook.secret not in notifier.log, "the URL is not logged")
        (letter,) = [letter for letter in mail.inbox if prefix in letter.get_content()]
        equal((letter["Envelope-to"], letter["Bcc"]), ("ops@example.org", None), "the recipients")
        check(letter["Subject"].startswith("[baton] ") and "> the end" in letter.get_content(), letter.get_content())


def test_a_rolling_job_makes_one_change_with_its_round() -> None:
    nodes, job = shared_cluster().nodes, unique("team") + ".compact"
    for host in ("h1", "h2"):
        join(nodes[0], job, host)
    occurrence = nodes[0].request("POST", f"/schedules/{job}/trigger").json["occurrence"]
    run_member(nodes[0], job, "h2", occurrence, "outcome=failed&exit_code=3&message=broken")
    equal(nodes[0].request("POST", f"/schedules/{job}/stop").status, 200, "the stop")
    with Webhook() as webhook, Notifier(nodes, "--prefix", job, "--webhook-file", webhook.url_file) as notifier:
        message = webhook.wait(job, "failing")
        notifier.stop()
    equal([(change["host"], change["output"]) for change in message["changes"] if change["type"] == "job"], [("h2", "broken")], "changes")
    check("Round: 0 of 2; h2 failed: exit code 3; h1 missed: cancelled\n" in message["text"], message["text"])


def test_a_team_with_its_token_is_told_of_an_expiring_certificate() -> None:
    issuer, tokens = Issuer("cluster CA"), TokenFile()
    token_file = pathlib.Path(harness.ROOT, unique("token"))
    token_file.write_text(tokens.add("team", "lock", "team.*"))
    node = https_node(issuer.issue(starts_in_days=-20, days=25), "--tokens", tokens.path)
    node.secret = tokens.secrets["root"]
    node.start().wait_ready()
    with Webhook() as webhook:
        arguments = ("--endpoint", node.url, "--ca-file", issuer.certificate, "--token-file", token_file, "--webhook-file", webhook.url_file)
        code, _, error = Client().run("notify", *arguments)
        check(code == DENIED and "--prefix" in error, f"{code}: {error}")
        with Notifier([], *arguments, "--prefix", "team."):
            message = webhook.wait("n1/certificate_expiring", "degraded")
        check("renew it" in message["text"], message["text"])
    equal(node.stop(), 0, "the node's exit code")
