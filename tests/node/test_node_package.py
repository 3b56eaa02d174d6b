"""client/node as its users get it: installed outside the checkout, and driven by real schedulers."""

import os
import pathlib
import shutil
import subprocess

import harness
import ledger
import marks
import suite
from certificates import Issuer
from client_setups import Balancer
from contention import contend
from fixtures import outcomes, runs, shared_node, url, without_margin
from fleet import skewed_clock
from harness import check, equal, unique
from test_client_tls import https_node

APPS = pathlib.Path(__file__).resolve().parent / "apps"
PACKAGE = suite.REPOSITORY / "client/node"
LATE = -0.4


def shell(directory, script, **env):
    """Runs offline, with an npm cache and a git identity of its own."""
    settings = {
        "PATH": os.environ["PATH"], "HOME": str(directory), "npm_config_offline": "true", "npm_config_audit": "false",
        "npm_config_update_notifier": "false", "GIT_ALLOW_PROTOCOL": "file", "EMAIL": "test@example.org",
        "GIT_AUTHOR_NAME": "test", "GIT_COMMITTER_NAME": "test", "BATON_TIMEOUT": "100s",
    }  # fmt: skip
    done = subprocess.run(["sh", "-ec", script], cwd=directory, env={**settings, **env}, capture_output=True, text=True, timeout=300)
    equal(done.returncode, 0, f"the exit code of {script}: {done.stdout[-4000:]} {done.stderr[-2000:]}")
    return done.stdout


def new_project():
    project = pathlib.Path(harness.ROOT, unique("node"), "project")
    project.mkdir(parents=True)
    (project / "package.json").write_text("{}")
    return project


def with_frameworks(project):
    """Puts the applications into `project`, and their frameworks where Node.js looks next."""
    installed = suite.REPOSITORY / "build/node-apps"
    with suite.exclusive("node-apps"):
        online = {**os.environ, **harness.USER_PROXY}
        subprocess.run([suite.REPOSITORY / "tests/npm.sh", APPS, installed], env=online, check=True, capture_output=True)
    (project.parent / "node_modules").symlink_to(installed / "node_modules")
    shutil.copytree(APPS, project, dirs_exist_ok=True, ignore=shutil.ignore_patterns("package*.json"))


def run_a_job(project, module_type, header):
    """Also checks the default time zone, for which Intl has an obsolete name."""
    node, name = shared_node(), unique("job")
    script = f"{header}; new Baton().withLock('{name}', {{ cron: '@yearly' }}, () => 42).then((result) => console.log(result.value + '!'))"
    output = shell(project, f'node --input-type={module_type} -e "$SCRIPT"', SCRIPT=script, BATON_ENDPOINT=url(node), TZ="Asia/Kolkata")
    equal((output, outcomes(node, name)), ("42!\n", ["succeeded"]), "the output and the runs")
    equal(ledger.timetable(node, name).json["timezone"], "Asia/Kolkata", "the time zone")


@marks.takes(15)
def test_the_packed_package_with_node_cron_and_nestjs():
    """One test, so that npm and tsc run once. tsc also checks the examples of the guide."""
    project = new_project()
    shell(project, 'npm install "./$(npm pack --silent "$SOURCE/client/node")"', SOURCE=str(suite.REPOSITORY))
    run_a_job(project, "commonjs", "const { Baton } = require('baton-lock')")
    with_frameworks(project)
    guide = (suite.REPOSITORY / "docs/guides/node.md").read_text()
    for name, copy in (("scheduler.mjs", "guide-node-cron.mts"), ("reports.service.ts", "guide-nest.cts")):
        (project / copy).write_text(guide.split(f"saved as {name} -->\n```")[1].split("```")[0].split("\n", 1)[1])
    shell(project, "../node_modules/.bin/tsc")
    check_node_cron(project)
    check_nestjs(project)


def check_node_cron(project):
    prefix, hosts = contend(["node", project / "out/node-cron.mjs"], {"fast:~20job": "succeeded", "failing": "failed"}, skewed_clock(LATE))
    node = shared_node()
    equal({run["message"] for run in runs(node, f"{prefix}failing")}, {"Error"}, "messages")
    timetable = ledger.timetable(node, f"{prefix}failing").json
    equal((timetable["cron"], timetable["timezone"]), ("* * * * * *", "Asia/Tokyo"), "the timetable")
    equal({line for host in hosts for line in host.logged("error")}, {"Error: disk full"}, "errors")


def check_nestjs(project):
    jobs = {"cron-first": "succeeded", "locked-first": "failed", "interval": "succeeded"}
    prefix, hosts = contend(["node", project / "out/nest.cjs"], jobs, skewed_clock(LATE))
    zones = [ledger.timetable(shared_node(), prefix + job).json["timezone"] for job in ("cron-first", "locked-first")]
    equal(zones, ["Asia/Tokyo", "Etc/GMT-2"], "time zones")
    equal({line for host in hosts for line in host.logged("error")}, {"Error: disk full"}, "errors")


@marks.takes(4)
def test_install_from_a_git_url():
    """npm cannot install a subdirectory of a repository, so the package is packed from a clone."""
    repository = pathlib.Path(harness.ROOT, unique("baton"))
    shutil.copytree(PACKAGE, repository / "client/node")
    shell(repository, "git init -q && git add . && git commit -qm baton")
    packed = """
        CLONE=$(mktemp -d); git clone --depth 1 "$URL" "$CLONE"
        npm install "./$(npm pack --silent "$CLONE/client/node")"; rm -rf "$CLONE"
    """
    project = new_project()
    shell(project, packed, URL=repository.as_uri())
    run_a_job(project, "module", "import { Baton } from 'baton-lock'")


@marks.takes(8)
def test_the_api():
    project, issuer = new_project(), Issuer("cluster CA")
    shutil.copytree(PACKAGE, project / "node_modules/baton-lock")
    with_frameworks(project)
    secure = https_node(issuer.issue("DNS:baton.test")).start().wait_ready()
    output = shell(project, "timeout 200 node api.test.cjs", BATON_ENDPOINT=url(shared_node()), JOB_PREFIX=unique("job") + "-",
                   DAILY=ledger.daily()[0], TLS_PORT=str(secure.http_port), TLS_CA=str(issuer.certificate))  # fmt: skip
    secure.kill()
    check("fail 0" in output, output)


@marks.takes(3)
def test_dialects_and_removal_of_jobs():
    project = new_project()
    shutil.copytree(PACKAGE, project / "node_modules/baton-lock")
    with_frameworks(project)
    output = shell(project, "timeout 200 node schedulers.test.cjs", BATON_ENDPOINT=url(shared_node()), JOB_PREFIX=unique("job") + "-")
    check("fail 0" in output, output)


@marks.takes(5)
def test_exits_bundles_and_permissions():
    project = new_project()
    shutil.copytree(PACKAGE, project / "node_modules/baton-lock")
    with_frameworks(project)
    output = shell(project, "timeout 200 node process.test.cjs", BATON_ENDPOINT=url(shared_node()), JOB_PREFIX=unique("job") + "-")
    check("fail 0" in output, output)


OUTLASTS_ITS_TTL = """
const baton = new (require(process.env.PACKAGE).Baton)();
(async () => {
    if (process.env.LATER_CA) {
        await new baton.constructor({ endpoints: process.env.PLAIN }).withLock(process.env.JOB, () => {}); // starts the thread
        require("node:tls").setDefaultCACertificates([require("node:fs").readFileSync(process.env.LATER_CA, "utf8")]);
    }
    await baton.withLock(process.env.JOB, { ttlMs: 9000 }, () => require("node:child_process").execSync("sleep 9.5"));
})();
"""


@marks.takes(30)
def test_renewals_trust_the_programs_default_cas():
    issuer = Issuer("company CA")
    secure, ca = https_node(issuer.issue("IP:127.0.0.1")).start().wait_ready(), str(issuer.certificate)
    ways = {"--use-system-ca": {"SSL_CERT_FILE": ca}, "--use-openssl-ca": {"SSL_CERT_FILE": ca}, "": {"LATER_CA": ca, "PLAIN": url(shared_node())}}
    for flag, env in ways.items():
        name = without_margin(secure, "job")
        shell(new_project(), f'node {flag} -e "$SCRIPT"', SCRIPT=OUTLASTS_ITS_TTL, PACKAGE=str(PACKAGE), JOB=name,
              BATON_ENDPOINT=secure.url, **env)  # fmt: skip
        equal(outcomes(secure, name), ["succeeded"], f"the runs with {flag or 'setDefaultCACertificates'}")
    secure.kill()


SKIPS_TEN_SECONDS = """
const baton = new (require(process.env.PACKAGE).Baton)();
const read = process.hrtime.bigint;
baton.withdraw("unknown").then(() => {
    process.hrtime.bigint = () => read() + 10_000_000_000n;
    return baton.withdraw("unknown");
});
"""


def test_a_new_call_does_not_use_an_old_connection():
    with Balancer([shared_node().http_port]) as proxy:
        shell(new_project(), 'node -e "$SCRIPT"', SCRIPT=SKIPS_TEN_SECONDS, PACKAGE=str(PACKAGE), BATON_ENDPOINT=proxy.url)
    check(proxy.connections >= 2, "both calls used one connection")


def test_the_worker_has_the_current_sources():
    shell(new_project(), 'node "$PACKAGE/embed-worker.js" --check', PACKAGE=str(PACKAGE))
