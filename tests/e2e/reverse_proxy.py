"""Debian's nginx and haproxy in front of a node, on loopback and without root."""

import http.client
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess

import harness
import marks
from harness import Answer, check, unique, wait_for

BARE = "location / { proxy_pass UPSTREAM; }"
BUFFERING = "location / { proxy_pass UPSTREAM; proxy_ignore_headers X-Accel-Buffering; }"

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "deploy/proxies"
NGINX_EXAMPLE = (EXAMPLES / "nginx.conf").read_text(encoding="utf-8")
HAPROXY_EXAMPLE = (EXAMPLES / "haproxy.cfg").read_text(encoding="utf-8")
DOCUMENTED = re.findall(r"^    location / \{.*?^    \}", NGINX_EXAMPLE, re.DOTALL | re.MULTILINE)[0].replace("http://baton;", "UPSTREAM;")
NGINX_SUB_PATH = DOCUMENTED.replace("location / ", "location /baton/ ").replace("UPSTREAM;", "UPSTREAM/;")
HAPROXY_SUB_PATH = "http-request deny unless { path_reg ^/baton(/|$) }\n  " + re.findall(r"http-request .*", HAPROXY_EXAMPLE)[0]


class ReverseProxy:
    """Has `http_port`, so that it can stand in for a node as a client's endpoint."""

    def __init__(self):
        self.http_port = harness.free_port()
        self.home = os.path.join(harness.ROOT, unique("proxy"))
        os.makedirs(self.home)
        self.process = None

    def _start(self, program, arguments, configuration):
        marks.refuse_if_ordinary("other_programs")
        path = shutil.which(program, path=f"{os.environ['PATH']}:/usr/sbin")
        check(path, f"{program} is not installed: run tests/deps.sh")
        with open(f"{self.home}/config", "w", encoding="utf-8") as file:
            file.write(configuration)
        with open(f"{self.home}/log", "wb") as log:
            self.process = subprocess.Popen(
                [path, *arguments, f"{self.home}/config"], stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True
            )
        harness.PROCESSES.append(self.process)
        wait_for(self._listens, f"{program} listens")

    def _listens(self):
        check(self.process.poll() is None, f"the proxy exited: {self.log}")
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.http_port)) == 0

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait(20)

    @property
    def log(self):
        with open(f"{self.home}/log", encoding="utf-8", errors="replace") as file:
            return file.read()

    def open(self, method, path, body=None, headers=None):
        """The response, with its body unread."""
        connection = http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=30)
        connection.request(method, path, None if body is None else json.dumps(body), {"Connection": "close", **(headers or {})})
        return connection.getresponse()

    def request(self, *arguments, **named):
        with self.open(*arguments, **named) as response:
            return Answer(response.status, response.getheaders(), response.read())


class Nginx(ReverseProxy):
    """`server` is the body of the server block. Everything else is nginx's default, apart from the paths.
    With `tls`, a certificate and its key, it serves HTTPS."""

    def __init__(self, node, server=BARE, tls: tuple[bytes, bytes] | None = None):
        super().__init__()
        listen = f"listen 127.0.0.1:{self.http_port}"
        if tls is not None:
            pem = pathlib.Path(self.home, "tls.pem")
            pem.write_bytes(b"".join(tls))
            listen += f" ssl; ssl_certificate {pem}; ssl_certificate_key {pem}"
        paths = " ".join(f"{kind}_temp_path {self.home}/{kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        self._start("nginx", ["-e", "stderr", "-c"], f"""
daemon off; master_process off; pid {self.home}/pid; error_log stderr;
events {{}}
http {{
  access_log {self.home}/access; {paths}
  server {{ {listen}; {server.replace("UPSTREAM", f"http://127.0.0.1:{node.http_port}")} }}
}}
""")  # fmt: skip

    def count(self, request):
        """How many finished requests start with this method and path."""
        with open(f"{self.home}/access", encoding="utf-8") as file:
            return file.read().count(f'"{request}')


class Haproxy(ReverseProxy):
    """The example's section, with other addresses and without TLS."""

    def __init__(self, node, rules=""):
        super().__init__()
        section = re.sub(r"^ *(bind|server) .*\n", "", HAPROXY_EXAMPLE, flags=re.MULTILINE)
        self._start("haproxy", ["-db", "-f"], f"""
global
  maxconn 100
{section}
  bind 127.0.0.1:{self.http_port}
  option log-health-checks
  {rules}
  server n1 127.0.0.1:{node.http_port} check
""")  # fmt: skip
