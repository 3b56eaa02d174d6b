"""Tokens: who may do what, through any node; what is shown of the rest; and what happens when the file changes."""

import hashlib
import os
import re
import secrets
import signal
import socket
import urllib.parse

import marks
import openapi
from clients import Reader
from harness import ROOT, Cluster, Node, check, equal, free_port, unique, wait_for
from program import DENIED, OUTPUT, USAGE, Client
from peerwire import OPERATIONS, field_bytes, field_fixed64, field_varint, hello_body, seal
from test_frames import ask_hello, disturb, replay, say_hello
from test_health import wait_reason

ROLES = ("read", "lock", "admin")


class TokenFile:
    """The file of --tokens, and the secrets behind its lines. It always has an admin."""

    def __init__(self):
        self.path = os.path.join(ROOT, unique("tokens"))
        self.lines, self.secrets = {}, {}
        self.add("root", "admin")

    def add(self, name, role, prefixes="*", holder=""):
        secret = self.secrets[name] = secrets.token_urlsafe(32)
        self.lines[name] = f"{name} {role} {prefixes} {holder} {hashlib.sha256(secret.encode()).hexdigest()}"
        self.write()
        return secret

    def write(self, text=None):
        with open(f"{self.path}.new", "w", encoding="utf-8") as file:
            file.write(text or "# who may do what\n\n" + "".join(f"{line}\n" for line in self.lines.values()))
        os.replace(f"{self.path}.new", self.path)


class Guarded(Cluster):
    """A cluster with tokens; requests bring the admin's unless they say otherwise."""

    def __init__(self, tokens, flags=(), **named):
        super().__init__(flags=["--tokens", tokens.path, *flags], **named)
        self.tokens = tokens
        for node in self.nodes:
            node.secret = tokens.secrets["root"]

    def __exit__(self, *failure):
        super().__exit__(*failure)
        for node in self.nodes:  # what was told to nobody else must not be told to the log
            for name, secret in self.tokens.secrets.items():
                check(secret not in node.log, f"the secret of {name} stands in the log of {node.name}")
        return False


def bearer(secret):
    return {"Authorization": f"Bearer {secret}"}


def sample(operation):
    """(path with query, body) of a request that is well formed, from the examples of the contract."""
    path = operation.path
    for parameter in operation.path_parameters:
        path = path.replace(f"{{{parameter['name']}}}", urllib.parse.quote(str(parameter["example"]), safe="*"))
    query = {name: parameter["example"] for name, parameter in operation.query.items() if parameter.get("required")}
    return path + ("?" + urllib.parse.urlencode(query) if query else ""), (operation.examples or [None])[0]


def operations():
    return [(operation, *sample(operation)) for operation in openapi.CONTRACT.operations]


@marks.quick
def test_every_role_on_every_route():
    tokens = TokenFile()
    roles = {role: tokens.add(f"a-{role}", role) for role in ROLES}
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        node.secret = None
        asked = 0
        for operation, path, body in operations():
            answer = node.request(operation.method, path, body)
            equal(answer.status == 401, operation.role is not None, f"{operation.name} without a token: {answer!r}")
            for role, secret in roles.items():
                is_allowed = operation.role is None or ROLES.index(role) >= ROLES.index(operation.role)
                if is_allowed and path.startswith("/cluster/") and operation.method != "GET":
                    continue  # it would change who is in the cluster
                answer = node.request(operation.method, path, body, bearer(secret))
                equal(answer.status in (401, 403), not is_allowed, f"{operation.name} as {role}: {answer!r}")
                if not is_allowed and operation.role == "admin":
                    check("admin.bundle" in answer.json["detail"], f"{operation.name} as {role}: {answer!r}")
                asked += 1
        told = [node.request("GET", "/cluster", None, bearer(secret)).json["token_role"] for secret in roles.values()]
        equal(told, list(roles), "the roles that GET /cluster names")
        return f"{asked} requests"


def test_what_isnt_a_token():
    tokens = TokenFile()
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        secret, node.secret = node.secret, None
        for value in ("", "Bearer", "Bearer ", f"Basic {secret}", secret, f"Bearer {secret}x", f"Bearer {secret[:-1]}"):
            equal(node.request("GET", "/locks", headers={"Authorization": value}).code, "unauthenticated", f"with {value[:7]!r}")
        for value in (f"bearer {secret}", f"BEARER   {secret} "):
            equal(node.request("GET", "/locks", headers={"Authorization": value}).status, 200, "another way to write it")


def test_unknown_tokens_are_limited_by_address():
    tokens = TokenFile()
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        wrong = bearer("wrong")
        codes = [node.request("GET", "/locks", headers=wrong).code for _ in range(12)]
        equal(codes, ["unauthenticated"] * 10 + ["too_many_failures"] * 2, "one after the other")
        for operation, path, body in operations():
            answer = node.request(operation.method, path, body, wrong)
            equal(answer.status == 429, operation.role is not None, f"{operation.name}: {answer!r}")
        check(1 <= int(node.request("GET", "/locks", headers=wrong).headers["retry-after"]) <= 60, "when to come again")
        equal(node.request("GET", "/locks", headers=wrong, source="127.0.0.2").code, "unauthenticated", "from another address")
        equal(node.request("GET", "/locks").status, 200, "a known token goes on working")


def names(answer, key, member):
    equal(answer.status, 200, f"a list: {answer!r}")
    return [item[member] for item in answer.json[key]], answer.json.get("total"), answer.json["next"]


def test_prefixes_cover_what_is_done_and_shown():
    tokens = TokenFile()
    app = tokens.add("app", "lock", "web.*,app.*")
    with Guarded(tokens) as cluster:
        cluster.start()
        for node in (cluster.leader(), cluster.followers()[0]):
            as_app = bearer(app)
            prefix = f"x{node.name}"
            node.request("PUT", "/groups/db", {"slots": 2})
            for schedule in (f"app.{prefix}", f"db.{prefix}", f"web.{prefix}"):
                equal(node.request("PUT", f"/schedules/{schedule}", {"group": "db"}).status, 200, "policy")
            equal(node.request("POST", f"/locks/db.{prefix}", {"holder": "h", "ttl_ms": 60000}, as_app).code, "forbidden", "db")
            locks = [node.request("POST", f"/locks/{name}.{prefix}", {"holder": "h", "ttl_ms": 60000}) for name in ("app", "db")]
            equal([lock.status for lock in locks], [201, 201], "as admin")
            full = node.request("POST", f"/locks/web.{prefix}", {"holder": "h", "ttl_ms": 60000}, as_app)
            equal((full.code, full.json["held"]), ("group_full", 2), "who fills the group")
            equal([holder["schedule_id"] for holder in full.json["holders"]], [f"app.{prefix}"], "of whom it is told")

            mine = [f"app.{prefix}"]
            equal(names(node.request("GET", "/locks", headers=as_app), "locks", "schedule_id"), (mine, 2, None), "locks")
            equal(names(node.request("GET", "/locks?prefix=db", headers=as_app), "locks", "schedule_id"), ([], 2, None), "of db")
            first = names(node.request("GET", "/schedules?limit=1", headers=as_app), "schedules", "schedule_id")
            equal(first, (mine, 3, mine[0]), "the first page of policies")
            second = names(node.request("GET", f"/schedules?after={mine[0]}", headers=as_app), "schedules", "schedule_id")
            equal(second, ([f"web.{prefix}"], 3, None), "the second page")
            equal(names(node.request("GET", "/groups", headers=as_app), "groups", "name"), ([], 1, None), "groups")
            for scope in ("*", "db.*", "app.x*", "we*"):
                node.request("PUT", f"/freezes/{scope}", {"reason": "r", "actor": "a", "ttl_ms": 60000})
            freezes = names(node.request("GET", "/freezes", headers=as_app), "freezes", "scope")
            equal(freezes, (["*", "app.x*", "we*"], 4, None), "freezes that may be in the way")
            for scope in ("db.*", "we*"):
                node.request("PUT", f"/freezes/{scope}", {"reason": "r", "actor": "a", "ttl_ms": 60000, "starts_at": "2099-12-24T00:00:00Z"})
            planned = node.request("GET", "/freezes?planned=true", headers=as_app).json["freezes"]
            equal([pause["scope"] for pause in planned], ["we*"], "planned pauses that may be in the way")
            for path in (f"/locks/db.{prefix}", f"/schedules/db.{prefix}", f"/schedules/db.{prefix}/runs", "/groups/db",
                         "/freezes/db.*", f"/events?schedule=db.{prefix}"):  # fmt: skip
                equal(node.request("GET", path, headers=as_app).code, "forbidden", path)
            metrics = cluster.leader().request("GET", "/metrics", headers=as_app).body.decode()
            equal(set(re.findall(r'scope="([^"]*)"', metrics)), {"*", "app.x*", "we*"}, "freezes in the metrics")
            equal(set(re.findall(r'schedule="([^"]*)"', metrics)), {f"app.{prefix}", f"web.{prefix}"}, "in the metrics")
            check("\nbaton_schedules_left_out 1\n" in metrics, "the others are counted")

            renewals = [{"schedule_id": lock.json["schedule_id"], "token": lock.json["token"]} for lock in locks]
            batch = node.request("POST", "/renew", {"locks": renewals[::-1]}, as_app)
            equal([result.get("code") for result in batch.json["results"]], ["forbidden", None], "each renewal by itself")
            equal(node.request("POST", "/renew", {"locks": renewals[1:]}, as_app).code, "forbidden", "none of them")
            for scope in ("*", "db.*", "app.x*", "we*"):
                equal(node.request("DELETE", f"/freezes/{scope}").status, 200, "lifted")
            for lock in locks:
                equal(node.release(lock.json["schedule_id"], lock.json["token"]).status, 200, "released")
            for name in ("app", "db", "web"):
                equal(node.request("DELETE", f"/schedules/{name}.{prefix}").status, 200, "policy deleted")


def test_a_bound_holder_has_to_do_with_its_own_locks_only():
    tokens = TokenFile()
    alice = bearer(tokens.add("alice", "lock", "*", "alice"))
    with Guarded(tokens, key=True) as cluster:
        cluster.start()
        for node in (cluster.leader(), cluster.followers()[0]):
            own, other = unique("own"), unique("other")
            theirs = node.acquire(other, holder="bob").json["token"]
            equal(node.request("POST", f"/locks/{own}", {"holder": "bob", "ttl_ms": 60000}, alice).code, "forbidden", "as bob")
            mine = node.request("POST", f"/locks/{own}", {"holder": "alice", "ttl_ms": 60000}, alice).json["token"]
            for schedule, token, renewed in ((other, theirs, "forbidden"), (own, mine, None), (own, theirs, "lock_lost")):
                answer = node.request("POST", f"/locks/{schedule}/renew", {"token": token}, alice)
                equal(answer.code, renewed, f"renewing {schedule}: {answer!r}")
            batch = node.request("POST", "/renew", {"locks": [{"schedule_id": other, "token": theirs},
                                                              {"schedule_id": own, "token": mine}]}, alice)  # fmt: skip
            equal([result.get("code") for result in batch.json["results"]], ["forbidden", None], "in a batch")
            equal(node.request("DELETE", f"/locks/{other}?token={theirs}", headers=alice).code, "forbidden", "releasing bob's")
            equal(node.status(other).json["holders"][0]["token"], theirs, "bob has it still")
            equal(node.request("DELETE", f"/locks/{own}?token={mine}", headers=alice).status, 200, "releasing one's own")
            equal(node.release(other, theirs).status, 200, "released")
            # 403 goes before lock_lost
            equal(node.request("POST", f"/locks/{other}/renew", {"token": theirs}, alice).code, "forbidden", "bob's, which is over")


def test_the_file_is_read_again():
    tokens = TokenFile()
    leaving, staying = tokens.add("leaving", "read"), tokens.add("staying", "read", "a*")
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        with Reader(node, secret=leaving) as gone, Reader(node, secret=staying) as kept:
            tokens.write("root admin\n")
            node.signal(signal.SIGHUP)
            wait_for(lambda: f"{tokens.path}: line 1: " in node.log, "the complaint about the line", nodes=[node])
            equal(node.request("GET", "/locks", headers=bearer(leaving)).status, 200, "the old ones stay in force")
            del tokens.lines["leaving"]
            tokens.lines["staying"] += " expires=2099-03-01"  # invalid, so the token stays as it was
            joining = tokens.add("joining", "read")
            node.signal(signal.SIGHUP)
            wait_for(lambda: "tokens reloaded" in node.log, "the new ones are in force", nodes=[node])
            equal(node.request("GET", "/locks", headers=bearer(leaving)).code, "unauthenticated", "who left")
            equal(node.request("GET", "/locks", headers=bearer(joining)).status, 200, "who joined")
            wait_for(lambda: gone.over, "the stream of who left has ended", nodes=[node])
            check("Only the valid lines" in wait_reason(node, "tokens_not_reloaded", 200, "degraded"), "/health has the typo")
            node.acquire("b-hidden")
            node.acquire("a-shown")
            equal([event.data["schedule_id"] for event in kept.wait_kind("granted")], ["a-shown"], "the other one goes on")


def test_what_admins_do_is_told():
    tokens = TokenFile()
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        with Reader(node) as reader:
            node.request("PUT", "/schedules/told", {"slots": 2})
            node.request("DELETE", "/groups/none")
            reader.wait_kind("admin", "admin", "policy")
            calls = [event.data for event in reader.events if event.kind == "admin"]
        seen = [(call["token_name"], call["method"], call["path"], call["status"]) for call in calls]
        equal(seen, [("root", "PUT", "/schedules/told", 200), ("root", "DELETE", "/groups/none", 404)], "events")
        check('msg="admin call" token_name=root method=PUT path=/schedules/told status=200' in node.log, "the log tells of it")


def test_a_browser_may_use_any_name_when_tokens_are_on():
    tokens = TokenFile()
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        browser = {"Host": "baton.example.org", "User-Agent": "Mozilla/5.0"}
        equal(node.request("GET", "/locks", headers=browser).status, 200, "by a name of its own")
        equal(node.request("GET", "/locks", headers={**browser, "Sec-Fetch-Site": "cross-site"}).code, "forbidden", "cross-site")
        equal(node.request("GET", "/locks", headers={**browser, "Origin": "http://evil.org"}).code, "forbidden", "another origin")


def test_the_command_makes_tokens():
    tokens = TokenFile()
    client = Client()
    printed = dict(line.split("\t") for line in client.done("token", "new", "a", "--role", "read").splitlines())
    equal(printed["line"], f"a read * {hashlib.sha256(printed['secret'].encode()).hexdigest()}", "the line for the file")
    with open(tokens.path, "rb+") as file:  # the last line has no end
        file.truncate(os.path.getsize(tokens.path) - 1)
    secret = client.done("token", "new", "web-1", "--prefixes", "web.*,a*", "--holder", "h1", "--file", tokens.path)
    with open(f"{tokens.path}.secret", "w", encoding="utf-8") as file:
        file.write(secret)
    tokens.secrets["web-1"] = secret.strip()
    with Guarded(tokens, size=1) as cluster:
        node = cluster.start().nodes[0]
        user = Client(node, BATON_HOLDER="h1")
        known = ["--token-file", f"{tokens.path}.secret"]
        user.done("acquire", "web.x", "--ttl", "1m", *known)
        user.refused("acquire", "db.x", "--ttl", "1m", *known, code=DENIED)
        user.refused("acquire", "web.y", "--ttl", "1m", "--holder", "h2", *known, code=DENIED)
        user.refused("list", code=DENIED)
    for name in ("root", "web-1"):
        said = client.refused("token", "new", name, "--file", tokens.path, code=OUTPUT)
        check("it has a token of that name" in said, f"the service would refuse the whole file: {said!r}")
    for wrong in (["a b"], ["a", "--role", "root"], ["a", "--prefixes", "web"], ["a", "--prefixes", "a*,"], ["a", "--holder", ""],
                  ["a", "--role", "admin", "--prefixes", "a*"], ["a", "--role", "read", "--holder", "h"],
                  ["a", "--holder", "web-*"], ["a", "--holder", "max_waiters=1"]):  # fmt: skip
        client.refused("token", "new", *wrong, code=USAGE)


def test_the_command_adds_to_no_file_that_a_node_would_refuse():
    line, path = f"a read * {'0' * 64}", os.path.join(ROOT, unique("tokens"))
    for content, mode, cause in (
        (f"\ufeffb{line[1:]}\n".encode(), 0o600, "a token of that name"),
        (f"{line}\n".encode("utf-16"), 0o600, "UTF-8"),
        (f"# comment\r{line}\r".encode(), 0o600, "line endings"),
        (b"#" * (1024 * 1024 - 10), 0o600, "1 MiB"),
        (f"{line}\n".encode(), 0o606, "world-writable"),
        (line[:-1].encode(), 0o600, "cut off"),
    ):
        with open(path, "wb") as file:
            file.write(content)
        os.chmod(path, mode)
        check(cause in Client().refused("token", "new", "b", "--file", path, code=OUTPUT), cause)
        equal(os.path.getsize(path), len(content), "the file's size")


def forged_acquire(number, schedule, permit):
    """An operation as a member passes it on; `permit`: (role, prefix) or None."""
    command = field_bytes(3, field_bytes(1, schedule.encode()) + field_bytes(2, b"forger") + field_bytes(3, b"key")
                          + field_varint(6, 600000))  # fmt: skip
    operation = field_fixed64(1, number) + field_bytes(2, command)
    if permit is not None:
        role, prefix = permit
        operation += field_bytes(4, field_bytes(1, b"forged") + field_varint(2, role) + field_bytes(3, prefix))
    return field_bytes(3, operation)


def test_the_leader_asks_again():
    """What a member passes on is looked at by its permit. (Without a cluster key or certificates, whoever reaches the port could
    write a permit as well: that is what the last one shows.)"""
    with Guarded(TokenFile()) as cluster:
        cluster.start()
        leader, follower = cluster.leader(), cluster.followers()[0]
        cluster_id, incarnation = (ask_hello(follower, leader.name)[field] for field in (7, 8))
        run_id = os.urandom(16)
        follower.kill()
        with socket.create_connection(("127.0.0.1", leader.raft_port), timeout=20) as connection:
            say_hello(connection, hello_body(follower.name, leader.name, cluster_id, incarnation, run_id))
            forged = [forged_acquire(1, "without", None), forged_acquire(2, "reading", (1, b"")),
                      forged_acquire(3, "elsewhere", (2, b"x")), forged_acquire(4, "allowed", (2, b"al"))]  # fmt: skip
            frame = seal(OPERATIONS, field_bytes(1, run_id) + field_fixed64(2, 1) + b"".join(forged) + field_fixed64(4, leader.health()["term"]))
            connection.sendall(frame + frame)  # the second one is a replay
            wait_for(lambda: leader.status("allowed").json["held"], "what is permitted was done", nodes=[leader])
            for schedule in ("without", "reading", "elsewhere"):
                equal(leader.status(schedule).json["held"], False, f"{schedule} was refused")
            equal(leader.status("allowed").json["last_run"], None, "it was granted once")
        equal(leader.log.count("a member forwarded a request that its client's API token doesn't allow"), 1, "lines about it")


def test_replayed_frames_with_tokens():
    tokens = TokenFile()
    return disturb(replay, keyed=True, flags=["--tokens", tokens.path], secret=tokens.secrets["root"])


def test_a_node_isnt_open_by_accident():
    tokens = TokenFile()
    key = os.path.join(ROOT, unique("key"))
    with open(os.open(key, os.O_CREAT | os.O_WRONLY, 0o600), "wb") as file:
        file.write(os.urandom(32))

    def start(*flags):
        http, raft = free_port(), free_port()
        node = Node("n1", os.path.join(ROOT, unique("open")), ["--http", f":{http}", "--raft", f":{raft}", *flags], http, raft)
        return node.start()

    for flags, wanted in (((), "--cluster-key-file"), (("--tokens", tokens.path), "--cluster-key-file"),
                          (("--cluster-key-file", key), "--tokens")):  # fmt: skip
        node = start(*flags)
        equal(node.wait_exit(), 64, f"exit code with {flags}")
        check(wanted in node.log, f"it says what is missing: {node.log}")
    tokens.write(f"root admin * {hashlib.sha256(b'x').hexdigest()}\nweb lock web {hashlib.sha256(b'y').hexdigest()}\n")
    node = start("--tokens", tokens.path, "--cluster-key-file", key)
    equal(node.wait_exit(), 64, "exit code with a wrong line")
    check(f"{tokens.path}: line 2: each prefix ends with a *" in node.log, f"it names the line: {node.log}")
    tokens.write()
    node = start("--tokens", tokens.path, "--cluster-key-file", key)
    node.wait_ready()
    equal(node.request("GET", "/locks").status, 401, "tokens are on")
    node.signal(signal.SIGTERM)
    equal(node.wait_exit(), 0, "it stops")
