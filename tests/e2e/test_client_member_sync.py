"""`baton member sync` outside a pod, and with an API server that throttles. tests/deploy/kubernetes tests it in a real cluster."""

import http.server
import json
import pathlib
import ssl
import subprocess
import threading
import time

import harness
import marks
from certificates import Issuer
from client_setups import with_mount
from harness import check, equal, unique
from program import USAGE, Client


def test_member_sync_says_that_it_needs_a_pod():
    client = Client()
    check("--stopping POD" in client.done("member", "sync", "--help"), "its help")
    client.refused("member", "sync", code=USAGE)
    for options in ([], ["--check"], ["--stopping", "baton-0"]):
        said = client.refused("member", "sync", "baton", *options, code=USAGE)
        check("only in a Kubernetes pod" in said, said)


class Throttler(http.server.BaseHTTPRequestHandler):
    """The scale of a StatefulSet, after one 429."""

    def do_GET(self) -> None:
        self.server.times.append(time.monotonic())
        is_first = len(self.server.times) == 1
        body = json.dumps({"kind": "Status", "code": 429} if is_first else {"kind": "Scale", "spec": {"replicas": 3}}).encode()
        self.send_response_only(429 if is_first else 200)
        self.send_header("Retry-After", "1" if is_first else "0")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@marks.root
def test_a_stopping_pod_honours_retry_after() -> None:
    ca, run = Issuer("Kubernetes"), pathlib.Path(harness.ROOT, unique("run"))
    account = run / "secrets/kubernetes.io/serviceaccount"
    account.mkdir(parents=True)
    files = {"namespace": b"ns", "token": b"secret", "ca.crt": ca.certificate.read_bytes(), "server": b"".join(ca.issue("IP:127.0.0.1"))}
    for name, content in files.items():
        (account / name).write_bytes(content)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(account / "server")
    with http.server.HTTPServer(("127.0.0.1", 0), Throttler) as api:
        api.socket, api.times = context.wrap_socket(api.socket, server_side=True), []
        threading.Thread(target=api.serve_forever, args=(0.05,), daemon=True).start()
        client = Client(KUBERNETES_SERVICE_HOST="127.0.0.1", KUBERNETES_SERVICE_PORT=str(api.server_port))
        command = [*with_mount(str(run), "/var/run"), harness.BATON, "member", "sync", "b", "--stopping", "b-0"]
        done = subprocess.run(command, env=client.environment, capture_output=True, text=True, timeout=60, check=False)
        api.shutdown()
    equal(done.returncode, 0, f"the exit code: {done.stderr}")
    check(api.times[1] - api.times[0] >= 0.99, f"the times of the requests: {api.times}")
