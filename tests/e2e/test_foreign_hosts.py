"""Users, groups, hosts, CAs and time zones, as the static baton and the archive's batond find them."""

import json
import os
import pathlib
import shutil
import signal
import subprocess

import foreign_host
import harness
import marks
from foreign_host import Host, carried
from harness import Cluster, Node, check, equal, free_port, unique, wait_for
from test_crontab_processes import await_expiry
from test_tls import Authority, single

MARKS = (marks.root, marks.unsanitized)

DIRECTORY = """case "$*" in
'passwd alice' | 'passwd 5000') echo alice:*:5000:5000:Alice:/:/bin/sh ;;
'initgroups alice') echo "alice   $(seq -s ' ' 5000 5300)" ;;
'initgroups local') echo 'local   4001 5001' ;;
'ahosts locks.test') printf '%s STREAM locks.test\\n%s DGRAM\\n' 127.0.0.1 127.0.0.1 ;;
*) exit 2 ;;
esac"""
LDAP_ENTRIES = """dn: uid=alice,dc=test
objectClass: account
objectClass: posixAccount
uid: alice
cn: Alice
uidNumber: 5000
gidNumber: 5000
homeDirectory: /

dn: cn=operators,dc=test
objectClass: posixGroup
cn: operators
gidNumber: 5001
memberUid: alice
memberUid: local

dn: cn=locks.test,dc=test
objectClass: device
objectClass: ipHost
cn: locks.test
ipHostNumber: 127.0.0.1
"""


def shared_url() -> str:
    return f"http://127.0.0.1:{harness.shared_cluster().leader().http_port}"


def groups_of(host: Host, user: str, node: Node, name: str = "127.0.0.1") -> str:
    """What `id -G` prints as a job of `user`, or else baton's error."""
    done = host.baton("run", unique("job"), "--endpoint", f"http://{name}:{node.http_port}", "--ttl", "1m", f"--user={user}", "--", "id", "-G")
    equal(bool(done.stdout), done.returncode == 0, f"whether the job ran: {done}")
    return (done.stdout or done.stderr).strip()


def start_batond(host: Host, node: Node, *flags: str, **variables: str) -> Node:
    *wrapper, node.binary = host.command(*carried("batond"))
    node.start(extra=flags, wrapper=wrapper, env={"SSL_CERT_FILE": "", "SSL_CERT_DIR": "", **variables})
    return node


def check_nodes_meet_by_name(host: Host) -> None:
    with Cluster(size=2, flags=["--insecure"]) as cluster:
        for node in cluster.nodes:
            node.flags[node.flags.index(cluster.spec)] = cluster.spec.replace("127.0.0.1", "locks.test")
            start_batond(host, node, "--http", f"locks.test:{node.http_port}", "--raft", f"locks.test:{node.raft_port}")
        cluster.wait_ready()


def test_getent_is_asked_for_what_the_files_lack() -> None:
    node = harness.shared_cluster().leader()
    with foreign_host.host() as host:
        host.set_getent(DIRECTORY)
        equal((groups_of(host, "root", node, "localhost"), host.asked()), ("0", []), "where the files answer")
        equal((groups_of(host, "local", node), host.asked()), ("4000 4001 5001", ["initgroups local"]), "a local user in the directory's group")
        for user in ("alice", "5000"):
            equal(groups_of(host, user, node, "locks.test").split(), [str(gid) for gid in range(5000, 5301)], "the groups of a directory's user")
        check("there is no user" in groups_of(host, "bob", node), "nobody knows bob")
        host.asked()
        check("there is no user" in groups_of(host, "-s", node), "nor a name that looks like an option")
        equal(host.asked(), [], "questions about it")
        check_nodes_meet_by_name(host)

        host.write("etc/nsswitch.conf", "group: files # sss\nhosts: files dns\n")
        host.asked()
        equal((groups_of(host, "local", node), host.asked()), ("4000 4001", []), "without a directory")


def test_the_expired_account_of_a_directory_user_is_reported() -> None:
    job = unique("line")
    with foreign_host.host() as host:
        host.set_getent(DIRECTORY.replace("\n*)", "\n'shadow alice') echo 'alice:*:1:::::2:' ;;\n*)"))
        crontab = host.write("crontab", f"# baton: job={job}\n@manual alice true\n")
        agent = host.start("env", f"BATON_ENDPOINT={shared_url()}", *carried("baton"), "agent", "--crontab", crontab, "--system")
        await_expiry(job, "account", "alice")
        agent.terminate()
        equal(agent.wait(60), 0, "the agent's exit code")


def test_getent_inherits_nothing() -> None:
    with foreign_host.host() as host:
        host.set_getent(f"{{ env; ls -l /proc/$$/fd; }} >{host.home}/inherited; exit 2")
        host.write("bin/getent", "#!/bin/sh\necho alice:*:0:0::/:/bin/sh\n").chmod(0o755)
        with open(host.write("secret", ""), "rb") as secret:
            command = host.command(*carried("baton"), "run", "job", "--ttl", "1m", "--user", "alice", "--", "true")
            variables = {"PATH": f"{host.home}/bin:{foreign_host.PATH}", "WORD": "secret", "BATON_ENDPOINT": shared_url()}
            done = subprocess.run(command, env=variables, pass_fds=[secret.fileno()], capture_output=True, text=True, timeout=60, check=False)
        check("there is no user" in done.stderr, f"the getent on the PATH is ignored: {done}")
        check("secret" not in (host.home / "inherited").read_text(encoding="utf-8"), "no variable and no descriptor")


def test_a_job_never_starts_with_some_of_its_groups() -> None:
    node = harness.shared_cluster().leader()
    with foreign_host.host() as host:
        for script, mode, expected in (
            ("exit 0", 0o644, "4000 4001"),  # no getent
            ("exit 1", 0o755, "4000 4001"),  # musl's has no initgroups
            ("printf 'local 4001 50'", 0o755, "can't be loaded"),
            ("kill -KILL $$", 0o755, "can't be loaded"),
            ("sleep 1000", 0o755, "getent does not answer"),
        ):
            host.set_getent(script, mode)
            said = groups_of(host, "local", node)
            check(expected in said, f"after `{script}`: {said}")


def test_the_cas_of_each_distribution_are_found() -> None:
    authority = Authority()
    authority.make("n1,127.0.0.1")
    node = single(authority).start()
    node.wait_ready()
    url, ca = f"https://127.0.0.1:{node.http_port}", pathlib.Path(authority.file("ca.pem")).read_text(encoding="ascii")
    with foreign_host.host() as host:
        webhook = host.write("webhook", f"{url}/hook")

        def check_clients(is_trusted: bool, **variables: str) -> None:
            """The node refuses the message and the join, but only after a handshake."""
            done = host.baton("health", "--endpoint", url, **variables)
            check(done.returncode == 0 if is_trusted else "no CA bundle" in done.stderr, f"health: {done}")
            done = host.baton("notify", "--webhook-file", webhook, "--test", **variables)
            check(("HTTP status 404" if is_trusted else "no CA bundle") in done.stdout + done.stderr, f"the webhook: {done}")
            http, raft = free_port(), free_port()
            joiner = Node("n1", str(host.home / unique("data")), ["--http", f"127.0.0.1:{http}", "--raft", f"127.0.0.1:{raft}"], http, raft)
            start_batond(host, joiner, "--join", url, **variables)
            wait_for(lambda: "not joined yet" in joiner.log or not joiner.running, "it has asked", nodes=[joiner])
            joiner.kill()
            check("n1" in joiner.log and "TLS:" not in joiner.log if is_trusted else "no CA bundle" in joiner.log, f"the join: {joiner.log}")

        check_clients(False)
        for name in ("ssl/certs/ca-certificates.crt", "pki/tls/certs/ca-bundle.crt", "ssl/ca-bundle.pem", "ssl/cert.pem"):
            bundle = host.write(f"etc/{name}", ca)
            check_clients(True)
            bundle.unlink()
        bundle = host.write("certs/own.pem", ca)
        subprocess.run(["openssl", "rehash", bundle.parent], check=True, capture_output=True)
        check_clients(True, SSL_CERT_FILE=str(bundle))
        check_clients(True, SSL_CERT_DIR=f"{bundle.parent}:/etc/ssl/certs")
    node.stop()


def test_the_time_zones_of_nixos_are_found() -> None:
    with foreign_host.host() as host:
        host.mounts["/usr/share"] = host.write("share/empty", "").parent
        job = {"schedule": "a", "cron": "0 3 * * *", "timezone": "Asia/Tokyo", "command": ["true"]}
        config = host.write("agent.yaml", json.dumps({"endpoints": [shared_url()], "jobs": [job]}))
        done = host.baton("agent", "--config", config, "--check")
        check("install the package tzdata, or set TZDIR" in done.stderr, f"without zones: {done}")
        shutil.copytree("/usr/share/zoneinfo/Asia", host.home / "etc/zoneinfo/Asia")
        done = host.baton("agent", "--config", config, "--check")
        equal(done.returncode, 0, f"with /etc/zoneinfo: {done}")


@marks.long
def test_a_real_ldap_directory() -> None:
    packages = os.environ.get("BATON_LDAP_PACKAGES")
    if not packages or not foreign_host.ARCHIVE:
        raise marks.Skip("run by tests/e2e/ldap.sh")
    node = harness.shared_cluster().leader()
    with foreign_host.host("ldap") as host:
        slapd = host.start_ldap(pathlib.Path(packages), LDAP_ENTRIES)
        equal(groups_of(host, "alice", node, "locks.test"), "5000 5001", "a user of the directory")
        equal(groups_of(host, "local", node), "4000 4001 5001", "a local user")
        check_nodes_meet_by_name(host)

        os.kill(slapd.pid, signal.SIGSTOP)
        for user in ("alice", "local"):
            check("getent does not answer" in groups_of(host, user, node), f"{user} runs nothing while the directory hangs")
        jobs = [{"schedule": unique(user), "every": "1s", "user": user, "only_if": "true", "shell": 'echo "groups $(id -G)."'} for user in ("alice", "root")]
        config = host.write("agent.yaml", json.dumps({"endpoints": [shared_url()], "jobs": jobs}))
        agent = host.start(*carried("baton"), "agent", "--config", config)
        wait_for(lambda: host.log().count("groups 0.") >= 3, "the agent starts all the same, and runs root's job")
        os.kill(slapd.pid, signal.SIGCONT)
        wait_for(lambda: "groups 5000 5001." in host.log(), "and alice's when the directory is back")
        check("groups 5000." not in host.log(), "never without her group")
        agent.terminate()
        equal(agent.wait(60), 0, "the agent's exit code")

        slapd.terminate()
        slapd.wait(60)
        check(groups_of(host, "alice", node).startswith("baton"), "alice runs nothing while the directory is down")
