"""What the cluster learns of an exception: its type, or with `report_output` the end of its traceback, with secrets masked."""

from __future__ import annotations

import os
import re
import traceback

from . import _errors

MAX_MESSAGE_BYTES = 1024
MIN_SECRET_LENGTH = 4  # shorter values, such as "1" or "no", occur in any text
SECRET_NAME = re.compile(r"PASS|PWD|SECRET|TOKEN|KEY", re.IGNORECASE)
SHELL_NAMES = ("PWD", "OLDPWD")
LABEL = re.compile(r"""([\w-]{0,3}(?:PASS|PWD|SECRET|TOKEN|KEY)[\w-]{0,64})(=| = |::|[\\"']* *: *)|Bearer +""", re.IGNORECASE)
QUOTED = re.compile(r""""(?:\\.|[^"\\\n])*|'(?:\\.|[^'\\\n])*""")
SPACE = re.compile(r"\s")
# A password may hold an unescaped @ or /, unless what precedes the / is a port.
URL_PASSWORD = re.compile(r"(://[^\s/:]*:)(?:(?:\d*[^\s\d/@]|/)[^\s@]{0,256})?[^\s/]*@")
DSN_PASSWORD = re.compile(r"(?<!\S)([^\s:]*:)\S+(@(?:[\w-]*\(|(?:tcp)?/))")  # MySQL's user:password@tcp(host)/database
ESCAPE_SEQUENCE = re.compile(r"\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b\n]*(?:\x07|\x1b\\))")
CONTROL = re.compile(r"[\x00-\x09\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")


def _plain(text: str) -> str:
    return CONTROL.sub(" ", ESCAPE_SEQUENCE.sub("", re.sub(r"\r\n?", "\n", text))).strip()


def _is_harmless(label: re.Match[str]) -> bool:
    """PWD is the shell's directory, but also an ODBC password. Colons also follow the names of exceptions, as in KeyError: and PKey::Error."""
    name, separator = label.groups("")
    if name in SHELL_NAMES:
        return label.string.startswith(("/", '"/', "'/"), label.end())
    return separator == "::" or (":" in separator and name.endswith(("Error", "Exception")))


def _masked_values(text: str) -> str:
    """A value ends at white space outside its opening quotes. It may hold the next label, so values can overlap."""
    kept, end = "", 0
    for label in LABEL.finditer(text):
        start = label.end()
        quoted = QUOTED.match(text, start)
        rest = quoted.end() if quoted else start
        if rest < end or not text[start : start + 1].strip() or _is_harmless(label):
            continue
        if start > end:
            kept += text[end:start] + "***"
        space = SPACE.search(text, rest)
        end = space.start() if space else len(text)
    return kept + text[end:]


def _masked(text: str) -> str:
    secrets = [_plain(value) for name, value in os.environ.copy().items() if SECRET_NAME.search(name) and name not in SHELL_NAMES]
    secrets += [line for secret in secrets for line in secret.split("\n")]
    for secret in sorted(secrets, key=len, reverse=True):
        if len(secret) >= MIN_SECRET_LENGTH:
            text = text.replace(secret, "***")
    return _masked_values(DSN_PASSWORD.sub(r"\1***\2", URL_PASSWORD.sub(r"\1***@", text)))


def describe(error: BaseException) -> str:
    """The exception's type. Its text may hold secrets, so it is added only if baton wrote it, or if it is an exit code."""
    text = type(error).__name__
    if type(error).__module__ == _errors.__name__ or (isinstance(error, SystemExit) and isinstance(error.code, int)):
        text += f": {error}"
    return _plain(text).encode(errors="replace")[:MAX_MESSAGE_BYTES].decode(errors="ignore")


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
