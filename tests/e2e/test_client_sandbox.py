"""What --check says of setuid programs. tests/deploy/packages/mail.sh has the real unit and real mail servers."""

import json
import pathlib
import re
import subprocess

import harness
from harness import ROOT, equal, free_port, unique
from program import Client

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
