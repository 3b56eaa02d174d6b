"""Assembles build/compat: a source and build tree with the tests of a release and today's product.

The tests find everything by its path in the tree, so they need almost no change. The programs in the release's README, guides and examples
count as tests, and so do the tests in the Go package.
"""

import re
import shutil
import subprocess
import sys
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
TREE = REPOSITORY / "build/compat"
BATOND = TREE / "build/release/bin/batond"

FROM_TODAY = ("client", "deploy", "openapi", "server")
FROM_RELEASE = ("tests", "docs", "README.md", "openapi/examples", "client/go/*_test.go")
LINKED = (
    "build/release/bin",
    "build/release/client/lib",
    "build/release/tests/faults",
    "build/tools",
    "build/release/tests/client/baton_carried",
)
# A pattern for the source, which moves between releases, and the program.
# C is compiled with the release's header, which tests the ABI. The C++ headers are code, so they are today's.
PROGRAMS = {
    "tests/**/hold.c": "tests/client/lib/hold",
    "tests/**/contend.cpp": "tests/client/lib/contend",
    "tests/conformance/drivers/libbaton.c": "tests/conformance/libbaton_driver",
    "tests/themisdb/node.cpp": "tests/themisdb/themisdb_node",
}
# A file of the release, a text in it, and its replacement. Without these edits, whole suites would fail before they test anything.
EDITS: tuple[tuple[str, str, str], ...] = ()


def last_release() -> tuple[str, str]:
    """Its version and its commit."""
    version, commit = (REPOSITORY / "tests/upgrade/releases").read_text().splitlines()[-1].split()
    return version, commit


def remove(path: Path) -> None:
    if path.is_dir() and not path.is_symlink():
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


def extract(commit: str, paths: tuple[str, ...], folder: Path) -> None:
    archive = subprocess.run(["git", "archive", commit, *paths], cwd=REPOSITORY, stdout=subprocess.PIPE, check=False)
    if archive.returncode != 0:
        sys.exit(f"run.sh: this repository lacks {commit}: fetch its whole history (git fetch --unshallow)")
    folder.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-x", "--no-same-owner", "-C", folder], input=archive.stdout, check=True)


def set_feature_version() -> None:
    """The harness waits until a new cluster has the feature version of the program under test, which it has as a constant."""
    line = re.compile(r"^RULES = \d+", re.MULTILINE)
    (today,) = line.findall((REPOSITORY / "tests/e2e/harness.py").read_text())
    harness = TREE / "tests/e2e/harness.py"
    harness.write_text(line.sub(today, harness.read_text()))


def set_go_module(commit: str) -> None:
    """deploy/set-address.sh may have renamed the module since the release."""
    old = subprocess.check_output(["git", "show", f"{commit}:client/go/go.mod"], cwd=REPOSITORY, text=True).split()[1]
    today = (REPOSITORY / "client/go/go.mod").read_text().split()[1]
    escaped = re.sub("[A-Z]", lambda capital: "!" + capital[0].lower(), today)  # as in the folders of a module proxy
    for pattern in ("tests/**/*.go", "tests/**/go.mod", "tests/go/*.py", "docs/guides/go.md"):
        for path in TREE.glob(pattern):
            path.write_text(path.read_text().replace(old, today).replace('"proxy" / MODULE', f'"proxy" / "{escaped}"'))


def apply_edits() -> None:
    for name, old, new in EDITS:
        path = TREE / name
        if old not in path.read_text():
            sys.exit(f"run.sh: {name} of the release lacks {old!r}: remove the entry from EDITS in tree.py")
        path.write_text(path.read_text().replace(old, new))


def compile_programs(commit: str) -> None:
    old, library = TREE / "build/release/old", REPOSITORY / "build/release/client/lib"
    extract(commit, ("client/baton.h",), old)
    for pattern, name in PROGRAMS.items():
        (source,) = TREE.glob(pattern)
        program = TREE / "build/release" / name
        program.parent.mkdir(parents=True, exist_ok=True)
        compiler = ["cc", "-std=c11", f"-I{old}/client"] if source.suffix == ".c" else ["c++", "-std=c++17", f"-I{TREE}/client", f"-I{TREE}/client/lib/cpp"]
        libraries = [f"-L{library}", f"-Wl,-rpath,{library}", "-lbaton", "-ljansson"]
        if subprocess.run([*compiler, "-D_GNU_SOURCE", "-pthread", "-o", program, source, *libraries], check=False).returncode != 0:
            sys.exit(f"run.sh: {source.relative_to(TREE)} of the release no longer builds with today's libbaton")


def assemble(commit: str) -> None:
    """Keeps only what the tests have installed or built themselves, such as npm packages."""
    for name in (*FROM_TODAY, "tests", "docs", "build/release"):
        remove(TREE / name)
    for name in FROM_TODAY:
        shutil.copytree(REPOSITORY / name, TREE / name, symlinks=True)
    for path in [path for pattern in FROM_RELEASE for path in TREE.glob(pattern)]:
        remove(path)
    extract(commit, FROM_RELEASE, TREE)
    for name in LINKED:
        remove(TREE / name)
        (TREE / name).parent.mkdir(parents=True, exist_ok=True)
        (TREE / name).symlink_to(REPOSITORY / name)
    set_feature_version()
    set_go_module(commit)
    apply_edits()
    compile_programs(commit)
