"""Certificates that are wrong in one way each, and chains with an intermediate CA."""

import os
import pathlib
import subprocess

from fake_clock import fake_clock
from harness import ROOT, unique


class Issuer:
    """A root CA, or an intermediate of `parent`. It is valid from last year on."""

    def __init__(self, name: str, parent: "Issuer | None" = None) -> None:
        self.certificate, self.key = _issue(name, parent, "basicConstraints=critical,CA:TRUE", -365, 3650)

    def issue(self, names: str = "DNS:n1,IP:127.0.0.1", starts_in_days: float = -1, days: int = 30) -> tuple[bytes, bytes]:
        """A server's certificate and key."""
        certificate, key = _issue("server", self, f"subjectAltName={names}", starts_in_days, days)
        return certificate.read_bytes(), key.read_bytes()


def _issue(name: str, issuer: Issuer | None, extension: str, starts_in_days: float, days: int) -> tuple[pathlib.Path, pathlib.Path]:
    base = pathlib.Path(ROOT, unique("certificate"))
    certificate, key = base.with_suffix(".pem"), base.with_suffix(".key")
    signing = [] if issuer is None else ["-CA", str(issuer.certificate), "-CAkey", str(issuer.key)]
    command = ["openssl", "req", "-x509", "-config", os.devnull,
               "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}", "-days", str(days),
               "-addext", extension, *signing, "-keyout", str(key), "-out", str(certificate)]  # fmt: skip
    clock = fake_clock(FAKETIME=f"{round(starts_in_days * 86400):+d}")
    subprocess.run(command, env={**os.environ, **clock}, check=True, capture_output=True)
    return certificate, key
