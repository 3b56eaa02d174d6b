"""A real Prometheus of Debian's package, as a process of the test's own."""

import json
import os
import shutil
import subprocess
import urllib.parse
import urllib.request

import marks
from harness import PROCESSES, ROOT, check, free_port, unique


def tool(name):
    marks.refuse_if_ordinary("other_programs")
    path = shutil.which(name)
    check(path, f"{name} is needed: tests/deps.sh installs it")
    return path


class Prometheus:
    """`config` is what would stand in its file; files that it names lie in `home`, or have whole paths."""

    def __init__(self, config, home=None):
        self.home = home or os.path.join(ROOT, unique("prometheus"))
        os.makedirs(self.home, exist_ok=True)
        self.port = free_port()
        path = os.path.join(self.home, "prometheus.yml")
        with open(path, "w", encoding="utf-8") as file:
            json.dump(config, file)  # JSON is YAML
        with open(os.path.join(self.home, "log"), "wb") as log:
            self.process = subprocess.Popen(
                [tool("prometheus"), f"--config.file={path}", f"--storage.tsdb.path={self.home}/data",
                 f"--web.listen-address=127.0.0.1:{self.port}"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True,
            )  # fmt: skip
        PROCESSES.append(self.process)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait(20)

    def ask(self, path, **query):
        """The data of an answer; None while it gives none."""
        url = f"http://127.0.0.1:{self.port}/api/v1/{path}?{urllib.parse.urlencode(query)}"
        try:
            with urllib.request.urlopen(url, timeout=5) as answer:
                return json.load(answer)["data"]
        except OSError:
            return None

    def query(self, expression):
        """[(labels, value)], empty while it doesn't answer."""
        data = self.ask("query", query=expression) or {"result": []}
        return [(item["metric"], float(item["value"][1])) for item in data["result"]]

    def by_instance(self, expression):
        return {labels.get("instance", ""): value for labels, value in self.query(expression)}
