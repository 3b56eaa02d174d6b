"""SIGUSR1, with which systemd stops a root agent. tests/deploy/packages has the units."""

import pathlib
import signal
import time

import harness
from fleet import Host
from harness import equal, shared_cluster, unique, wait_for
from test_crontab import write_crontab


def test_sigusr1_ends_a_waiting_agent_and_leaves_the_job_and_its_on_failure() -> None:
    name = unique("detached")
    home = pathlib.Path(harness.ROOT, name)
    home.mkdir()
    command = "touch started; timeout 90 sh -c 'until [ -e go ]; do sleep 0.05; done'; exit 3"
    path = write_crontab(f"HOME={home}\n# baton: listen=off schedule={name} on_failure='touch failed-$BATON_EXIT_CODE'\n0 3 * * * {command}\n")
    offset_s = 3 * 3600 + 1 - time.time() % 86400 + 86400
    with Host("host", ["--crontab", str(path)], shared_cluster().nodes, offset_s, {"TZ": "UTC"}) as host:
        wait_for((home / "started").exists, "the job starts")
        host.process.terminate()
        wait_for(lambda: "msg=stopping" in host.log, "the agent waits for the job")
        host.process.send_signal(signal.SIGUSR1)
        equal(host.process.wait(30), 0, "the agent's exit code")
        (home / "go").touch()
        wait_for((home / "failed-3").exists, "on_failure gets the job's own exit code")
