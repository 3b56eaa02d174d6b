#!/usr/bin/env python3
"""Fails when an include takes a third-party or system header out of its module, or mixes server and client.

The direction of includes between modules is checked by modules.py.

Looks at the includes that a file writes itself: what a header of an allowed module brings along is that module's business.
Begins with a test of itself, so that a rule that lets everything pass is noticed.
"""

import pathlib
import re
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
MODULES = {folder.name for folder in (TOP / "server").iterdir() if folder.is_dir()}
CLIENT_MODULES = {folder.name for folder in (TOP / "client").iterdir() if folder.is_dir()}

# Headers of the client that the server uses, and where: each exists once for the whole project.
SHARED = {
    "shared/backup/framing.h": r"server/codec/backup\.c$|tests/",
    "lib/trust.h": r"server/batond/[a-z0-9_]*_curl\.c$",
    "shared/system/own_program.h": r"server/batond/daemon\.c$",
    "shared/setup/setup.h": r"server/tools/",
    "shared/time/cron.h": r"server/cron/",
    "shared/time/zone.h": r"server/cron/",
    "shared/time/timetable.h": r"server/(cron|replica/timetables)/|server/api/form\.c$",
    "shared/time/duration.h": r"server/api/",
}

# Each foreign library has one module: a pattern of its headers, and the paths below server/ (or client/) that may have it.
FOREIGN = [
    (r"xxhash\.h", r"server/base/|client/shared/backup/"),
    (r"sys/queue\.h", r"server/"),  # a container: a header without a library, and without effects
    (r"protobuf-c/.*|.*\.pb-c\.h", r"server/codec/"),
    (r"libaio\.h", r"server/storage/"),
    (r"raft(/.*)?\.h", r"server/replica/"),
    (r"microhttpd\.h", r"server/http/|client/agent/"),
    (r"jansson\.h", r"server/api/|client/(lib|shared/(bundle|setup)|base/format|run/(firing|occurrence|record)|notify|cli(?!/adopt)|agent(?!/(adopt|crontab)))/|client/base/status_entries\.[ch]$|client/run/[a-z_]*\.[ch]$"),
    (r"gnutls/.*", r".*_tls\.[ch]$"),
    (r"openssl/.*", r"client/shared/bundle/[a-z_]*_tls\.c$"),
    (r"uv\.h", r"server/(storage|peer|sys)/[a-z0-9_]*_uv\.[ch]$|server/(http|tools|batond)/"),
    (r"curl/.*", r"client/lib/[a-z_]*\.[ch]$|(client/(notify|shared/setup)|server/(tools|batond))/[a-z0-9_]*_curl\.[ch]$"),
    (r"yaml\.h", r"client/agent/reader/"),
    (r"cxxabi\.h", r"client/lib/cpp/baton/themisdb_handler\.hpp$"),  # the C++ runtime names the type of an exception
    (r"cmocka\.h", r"tests/"),
    (r"sanitizer/asan_interface\.h", r"server/replica/libraft/deferred_free\.c$"),  # only in builds with the sanitizer
]

# The C library's and the kernel's headers that the server may use; a new one is added here, a new library above.
LIBC = set(
    """
    assert ctype dirent dlfcn elf endian errno execinfo fcntl ftw fenv float fnmatch getopt glob grp ifaddrs inttypes libgen limits locale malloc math
    netdb nss poll pthread pwd regex sched search setjmp shadow signal spawn stdalign stdarg stdatomic stdbool stddef stdint stdio stdlib string
    strings syslog termios time unistd wchar
    """.split()
)
LIBC_FOLDERS = ("arpa/", "linux/", "net/", "netinet/", "sys/")

# What these modules may not have though it is the C library's: they know no clock, file, socket or thread.
PURE = {"core", "codec", "api", "web"}
IMPURE = re.compile(
    r"(dirent|fcntl|netdb|poll|pthread|sched|signal|spawn|syslog|termios|time|unistd)\.h|(arpa|linux|net|netinet|sys)/.*"
)

# The model of the contract is made from the contract alone: of what isn't the C library's it may have its own files only.
MODEL = re.compile(r"tests/contract/contract_model[a-z_]*\.[ch]")
MODEL_HEADER = re.compile(r"contract_model[a-z_]*\.h")

ENDINGS = ("*.[ch]", "*.[ch]pp")

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]', re.MULTILINE)


def foreign_complaint(path, header):
    """None: not a foreign library's header. Else "" when `path` may include it, or what is wrong."""
    for pattern, allowed in FOREIGN:
        if re.fullmatch(pattern, header):
            return "" if re.match(allowed, path) or path.startswith("tests/") else f"{header} has no place here"
    return None


def is_libc(header):
    return header.removesuffix(".h") in LIBC or header.startswith(LIBC_FOLDERS)


def client_complaint(path, quote, header):
    """The same as `complain`, for what isn't a foreign library's header."""
    module = path.split("/")[1]
    target = header.split("/")[0]
    if quote == '"' and (TOP / "server" / header).exists():
        return "the client shares nothing with the server"
    if quote == "<":
        is_cpp = path.endswith(".hpp") and re.fullmatch(r"[a-z_]+", header)
        return "" if is_cpp or is_libc(header) else f"{header} is unknown: name its one place in tests/checks/includes.py"
    if path.endswith(".hpp"):  # all of them are installed
        return "" if header == "baton.h" or header.endswith(".hpp") else "an installed header may not include a private one"
    if header == "baton.h":
        return "job knows nothing of locks" if path.startswith("client/run/job/") else ""
    if target in CLIENT_MODULES and "/" in header:
        return "" if module in CLIENT_MODULES else "an installed header may not include a private one"
    return f'write "{header}" as "module/file.h"'


def complain(path, quote, header):
    """What is wrong with this include, "" when nothing is. `path` is relative to the repository."""
    if MODEL.fullmatch(path):
        allowed = MODEL_HEADER.fullmatch(header) if quote == '"' else is_libc(header)
        return "" if allowed else f"the model of the contract is to know nothing of {header}"
    complaint = foreign_complaint(path, header)
    if complaint is not None:
        return complaint
    if header in SHARED and re.match(SHARED[header], path):
        return ""
    if path.startswith("client/"):
        return client_complaint(path, quote, header)
    target = header.split("/")[0]
    if target in MODULES and quote == '"':
        is_clients = (TOP / "client" / header).exists()  # both sides have a folder named base
        return f"{header} is the client's" if is_clients and path.startswith("server/") else ""
    if quote == '"':
        return "" if path.startswith("tests/") else f'write "{header}" as "module/file.h"'
    if path.startswith("tests/"):
        return ""
    if not is_libc(header):
        return f"{header} is unknown: name its one place in tests/checks/includes.py"
    if path.startswith("server/") and path.split("/")[1] in PURE and IMPURE.fullmatch(header):
        return f"{path.split('/')[1]} is pure: no {header}"
    return ""


def self_test():
    right = [
        ("server/core/a.c", '"', "base/check.h"),
        ("server/core/a.c", "<", "sys/queue.h"),
        ("server/core/a.c", "<", "string.h"),
        ("server/codec/a.c", '"', "codec/frame.pb-c.h"),
        ("server/peer/a_uv.c", "<", "uv.h"),
        ("server/peer/a_tls.c", "<", "gnutls/gnutls.h"),
        ("server/batond/main.c", "<", "uv.h"),
        ("server/batond/main.c", '"', "replica/replica.h"),
        ("server/batond/a_curl.c", "<", "curl/curl.h"),
        ("server/replica/a.c", "<", "raft.h"),
        ("client/lib/cpp/baton.hpp", "<", "functional"),
        ("client/lib/cpp/baton.hpp", '"', "baton.h"),
        ("client/lib/a.c", "<", "curl/curl.h"),
        ("client/lib/a.c", "<", "jansson.h"),
        ("client/run/job/a.c", '"', "run/job/job.h"),
        ("client/run/job/a.c", "<", "sys/wait.h"),
        ("client/cli/a.c", '"', "lib/call.h"),
        ("client/cli/a.c", '"', "run/job/job.h"),
        ("client/cli/a.c", '"', "baton.h"),
        ("client/agent/a.c", '"', "shared/time/duration.h"),
        ("client/agent/reader/a.c", "<", "yaml.h"),
        ("client/agent/a.c", "<", "microhttpd.h"),
        ("tests/unit/server/core/a.c", "<", "cmocka.h"),
        ("tests/unit/server/core/a.c", '"', "fixture.h"),
        ("tests/contract/contract_model_acquire.c", '"', "contract_model_private.h"),
        ("tests/contract/contract_model_acquire.c", "<", "string.h"),
        ("tests/contract/contract_core.c", '"', "core/lock_table.h"),
    ]
    wrong = [
        ("server/core/a.c", "<", "time.h"),
        ("server/core/a.c", "<", "sys/socket.h"),
        ("server/storage/a.c", "<", "uv.h"),
        ("server/storage/a_uv.c", "<", "raft.h"),
        ("server/peer/a.c", "<", "gnutls/gnutls.h"),
        ("server/replica/a.c", "<", "uv.h"),
        ("server/http/a.c", "<", "jansson.h"),
        ("server/batond/a.c", "<", "jansson.h"),
        ("server/batond/a.c", "<", "curl/curl.h"),
        ("server/batond/a.c", "<", "cmocka.h"),
        ("server/batond/a.c", '"', "other.h"),
        ("server/batond/a.c", "<", "openssl/ssl.h"),
        ("client/lib/a.c", '"', "base/check.h"),
        ("client/lib/a.c", '"', "call.h"),
        ("client/lib/a.c", "<", "functional"),
        ("client/lib/a.c", "<", "gnutls/gnutls.h"),
        ("client/run/job/a.c", '"', "baton.h"),
        ("client/run/job/a.c", "<", "jansson.h"),
        ("client/cli/a.c", "<", "curl/curl.h"),
        ("client/baton.h", '"', "lib/call.h"),
        ("client/lib/cpp/baton.hpp", "<", "curl/curl.h"),
        ("server/batond/a.c", '"', "lib/call.h"),
        ("server/batond/a.c", '"', "base/options.h"),
        ("server/core/a.c", '"', "shared/time/timetable.h"),
        ("tests/contract/contract_model.c", '"', "core/model/command.h"),
        ("tests/contract/contract_model.h", '"', "base/check.h"),
        ("tests/contract/contract_model.c", '"', "contract_core.h"),
        ("tests/contract/contract_model.c", "<", "xxhash.h"),
    ]
    for case in right:
        assert complain(*case) == "", f"{case}: {complain(*case)}"
    for case in wrong:
        assert complain(*case) != "", f"{case} passed"


def main():
    self_test()
    count = wrong = 0
    for folder in ("server", "client", "tests"):
        for file in sorted(file for ending in ENDINGS for file in (TOP / folder).rglob(ending)):
            path = file.relative_to(TOP).as_posix()
            text = file.read_text(encoding="utf-8")
            for match in INCLUDE.finditer(text):
                count += 1
                complaint = complain(path, match[1], match[2])
                if complaint:
                    wrong += 1
                    print(f"{path}:{text.count(chr(10), 0, match.start(2)) + 1}: {complaint}")
    print(f"{count} includes, {wrong} across a line")
    return 1 if wrong or not count else 0


if __name__ == "__main__":
    sys.exit(main())
