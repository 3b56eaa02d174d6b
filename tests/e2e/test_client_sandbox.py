"""What --check and the status say of setuid programs. tests/deploy/packages/mail.sh has the real unit and real mail servers."""

import json
import pathlib
import re
import subprocess

import harness
import marks
from harness import ROOT, equal, free_port, unique, wait_for
from program import Client
from test_client_agent import Agent, fresh, job
from test_client_agent_firings import new_path, stop

COMMANDS = {
    'shell: df | /usr/bin/mailx -s "disk space" ops': "mailx",
    "shell: cd /srv && LC_ALL=C timeout 5m sudo -n backup": "sudo",
    "shell: if true; then su -c true app; fi": "su",
    "command: [env, A=b, sendmail, -t]": "sendmail",
    "command: [grep, -c, mail, /etc/passwd]": None,
    "shell: tar -cf /srv/mail /var/mail >mail; DIR=/var/mail du": None,
}


def test_check_names_the_programs_that_a_sandbox_blocks() -> None:
    path = pathlib.Path(ROOT, unique("jobs") + ".yaml")
    jobs = "".join(f"  - job: j{i}\n    cron: '@daily'\n    {command}\n" for i, command in enumerate(COMMANDS))
    endpoints = json.dumps([f"http://127.0.0.1:{free_port()}"])
    path.write_text(f"endpoints: {endpoints}\ndefaults: {{on_failure: mail ops}}\njobs:\n{jobs}", encoding="ascii")

    def warnings(*options: str, **variables: str) -> list[str]:
        command = ["setpriv", "--no-new-privs", harness.BATON, "agent", "--config", str(path), "--check", *options]
        done = subprocess.run(command, env=Client(**variables).environment, capture_output=True, text=True, check=True)
        return sorted(re.findall(r": (\w+) is likely to fail, .*allow-setuid.conf", done.stderr))

    equal(warnings(INVOCATION_ID="1"), sorted(["mail", *filter(None, COMMANDS.values())]), "in a unit")
    equal(warnings("--portable", INVOCATION_ID="1"), [], "for another host")


@marks.root
def test_the_sandbox_and_a_missing_right_to_reboot_are_notes() -> None:
    program, state, patch = new_path("baton"), new_path("state"), fresh()
    program.write_text(f'#!/bin/sh\nexec setpriv --no-new-privs "{harness.BATON}" "$@"\n')
    program.chmod(0o755)
    state.mkdir()
    jobs = [job(patch, "sudo true", cron="@manual", hosts="each", user="nobody", reboot_if="false")]
    agent = Agent(jobs, holder=unique("host"), binary=str(program), env={"INVOCATION_ID": "1", "STATE_DIRECTORY": str(state)})

    def has_both_notes() -> bool:
        command = [harness.BATON, "status", "--prefix", patch, "--endpoint", agent.endpoints[0]]
        status = subprocess.run(command, env=Client().environment, capture_output=True, text=True, check=False).stdout
        return "sudo is likely to fail" in status and "may not run systemctl reboot" in status

    wait_for(has_both_notes, "both notes")
    stop(agent)
