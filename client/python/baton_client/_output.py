"""The end of a traceback, as `report_output` sends it: masked, harmless as text, and within the limit of a message."""

from __future__ import annotations

import os
import re
import traceback

from ._lease import MAX_MESSAGE_BYTES, describe

MIN_SECRET_LENGTH = 4  # shorter values, such as "1" or "no", occur in any text
SECRET_NAME = re.compile(r"PASS|PWD|SECRET|TOKEN|KEY", re.IGNORECASE)
SHELL_NAMES = ("PWD", "OLDPWD")
VALUE = r"""(?:"(?:\\.|[^"\\\n])*\S*|'(?:\\.|[^'\\\n])*\S*|\S+)"""
ASSIGNMENT = re.compile(r"""([\w-]{0,3}(?:PASS|PWD|SECRET|TOKEN|KEY)[\w-]{0,64})((?:=| = |[\\"']+ *: *| *: +))""" + VALUE, re.IGNORECASE)
BEARER = re.compile(r"(Bearer +)" + VALUE, re.IGNORECASE)
# A password may hold an unescaped @ or /, unless what precedes the / is a port.
URL_PASSWORD = re.compile(r"(://[^\s/:]*:)(?:(?:\d*[^\s\d/@]|/)[^\s@]{0,256})?[^\s/]*@")
ESCAPE_SEQUENCE = re.compile(r"\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b\n]*(?:\x07|\x1b\\))")
CONTROL = re.compile(r"[\x00-\x09\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")


def _plain(text: str) -> str:
    return CONTROL.sub(" ", ESCAPE_SEQUENCE.sub("", re.sub(r"\r\n?", "\n", text))).strip()


def _masked_assignment(match: re.Match[str]) -> str:
    """A colon also follows the name of an exception, such as KeyError."""
    name, separator = match.groups()
    is_harmless = name in SHELL_NAMES or (":" in separator and name.endswith(("Error", "Exception")))
    kept = name + separator
    return kept + (ASSIGNMENT.sub(_masked_assignment, match[0][len(kept) :]) if is_harmless else "***")


def _masked(text: str) -> str:
    secrets = [_plain(value) for name, value in os.environ.copy().items() if SECRET_NAME.search(name) and name not in SHELL_NAMES]
    secrets += [line for secret in secrets for line in secret.split("\n")]
    for secret in sorted(secrets, key=len, reverse=True):
        if len(secret) >= MIN_SECRET_LENGTH:
            text = text.replace(secret, "***")
    return ASSIGNMENT.sub(_masked_assignment, BEARER.sub(r"\1***", URL_PASSWORD.sub(r"\1***@", text)))


def last_lines(error: BaseException) -> str:
    """The last lines that fit; only a long one is cut. Masking comes first, because a cut could split a secret."""
    try:
        text = "".join(traceback.format_exception(type(error), error, error.__traceback__))
    except Exception:  # an exception that cannot be printed must not prevent the release
        text = describe(error)
    data = _masked(_plain(text)).encode(errors="replace")
    if len(data) > MAX_MESSAGE_BYTES:
        lines = data[-MAX_MESSAGE_BYTES - 1 :].partition(b"\n")[2]
        data = lines if len(lines) >= MAX_MESSAGE_BYTES // 2 else data[-MAX_MESSAGE_BYTES:]
    return data.decode(errors="ignore")
