#!/usr/bin/env python3
"""Checks the source tree against the module table in ARCHITECTURE.md.

    tests/checks/modules.py [BUILD]

Every product folder has a row, the table has no cycle, includes follow it, and folders and private headers stay small.
Every `FILE:FUNCTION` that the page names is defined in that file below server/, and those of docs/internals/client.md below client/.
With BUILD, a directory in which batond and baton are built, the calls between object files must follow the table too.
"""

import collections
import graphlib
import json
import posixpath
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

SIDES = ("server/", "client/")
ACYCLIC = "client/agent/"
MAX_SOURCES = 25
MAX_PRIVATE_HEADER_LINES = 250

ROW = re.compile(r"^\| `((?:server|client)/[a-z_/]+)` \|.*\|(.*)\|$", re.MULTILINE)
NAME = re.compile(r"`([a-z_/]+)`")
LOCATION = re.compile(r"`([\w/]+\.c):(\w+)`")
INCLUDE = re.compile(r'^\s*#\s*include\s*"([^"]+)"', re.MULTILINE)
PRIVATE_NAME = re.compile(r"_(private|internal)\w*\.h$")

Table = dict[str, set[str]]  # folder -> the folders that it may use
Files = dict[str, str]  # path -> text


def folder_of(path: str) -> str:
    return posixpath.dirname(path)


def module_of(folder: str) -> str:
    """server/core/store -> server/core"""
    return "/".join(folder.split("/")[:2])


def is_server(path: str) -> bool:
    """The folders of a server module implement one interface. Those of the client each have their own."""
    return path.startswith("server/")


def read_table(text: str) -> Table:
    """Adds what the server's rows leave implicit: base, and a module's outside dependencies for its folders."""
    table: Table = {}
    for folder, cell in ROW.findall(text):
        side, module = folder.split("/")[0], module_of(folder)
        table[folder] = {name if name.startswith(SIDES) else f"{side}/{name}" for name in NAME.findall(cell)}
        if is_server(folder) and folder != "server/base":
            table[folder] |= {"server/base", *(used for used in table.get(module, ()) if module_of(used) != module)}
    return table


def includes(files: Files) -> Iterator[tuple[str, str]]:
    """(file, header) for the headers that belong to a module. client/baton.h belongs to none."""
    for path, text in files.items():
        for name in INCLUDE.findall(text):
            if "/" in name:
                candidates = [f"{path.split('/')[0]}/{name}", *(side + name for side in SIDES)]
                yield path, next((header for header in candidates if header in files), candidates[0])


def public_headers(files: Files) -> set[str]:
    """A header is public when another module includes it, or when it is installed."""
    installed = {path for path in files if folder_of(path) == "client"}
    return installed | {header for path, header in includes(files) if module_of(path) != module_of(header)}


def check_table(table: Table, files: Files) -> Iterator[str]:
    folders = {folder_of(path) for path in files} - {"client"}
    for folder in sorted(folders - set(table)):
        yield f"{folder}: add a row to the module table in ARCHITECTURE.md"
    for folder in sorted(set(table).union(*table.values()) - folders):
        yield f"ARCHITECTURE.md names {folder}, which has no source files"
    modules: Table = collections.defaultdict(set)
    for folder, used in table.items():
        modules[module_of(folder)] |= {module_of(other) for other in used} - {module_of(folder)}
    for graph in (table, modules):
        try:
            graphlib.TopologicalSorter(graph).prepare()
        except graphlib.CycleError as error:
            yield f"ARCHITECTURE.md has a cycle: {' <- '.join(error.args[1])}"
            break


def check_locations(page: str, side: str, files: Files) -> Iterator[str]:
    """A definition starts in the first column and has a body, unlike a call or a declaration."""
    for name, function in LOCATION.findall(page):
        definition = rf"^(?:\[\[\w+\]\] )?(?:\w[\w *]*[ *])?{function}\([^;{{]*\)\n\{{"
        if not re.search(definition, files.get(f"{side}/{name}", ""), re.MULTILINE):
            yield f"the docs name {function}, which {side}/{name} does not define"


def check_includes(table: Table, files: Files) -> Iterator[str]:
    public = public_headers(files)
    for path, header in includes(files):
        folder, target = folder_of(path), folder_of(header)
        is_own_interface = is_server(path) and target == module_of(folder) and header in public
        if target != folder and target not in table.get(folder, ()) and not is_own_interface:
            yield f"{path}: includes {header}, but {folder} may not use {target}"
        elif module_of(path) != module_of(header) and PRIVATE_NAME.search(header):
            yield f"{path}: includes {header}, which is private"


def check_sizes(files: Files) -> Iterator[str]:
    sources = collections.Counter(folder_of(path) for path in files if path.endswith(".c"))
    for folder, count in sources.items():
        if count > MAX_SOURCES:
            yield f"{folder}: {count} .c files, at most {MAX_SOURCES} are allowed"
    public = public_headers(files)
    for path, text in files.items():
        lines = text.count("\n")
        if path.endswith(".h") and path not in public and lines > MAX_PRIVATE_HEADER_LINES:
            yield f"{path}: {lines} lines, a private header may have {MAX_PRIVATE_HEADER_LINES}"


def check_calls(table: Table, defined: dict[str, set[str]], undefined: dict[str, set[str]]) -> Iterator[str]:
    """A server module's interface may be implemented in any of its folders, so calls from outside count for the whole module."""
    homes = {(path.split("/")[0], symbol): path for path, symbols in defined.items() for symbol in symbols}
    for path, symbols in undefined.items():
        folder = folder_of(path)
        allowed = table.get(folder, set()) | {folder}
        other_modules = {module_of(used) for used in allowed if is_server(used)} - {module_of(folder)}
        for symbol in sorted(symbols):
            home = homes.get((path.split("/")[0], symbol))
            if home and folder_of(home) not in allowed and module_of(home) not in other_modules:
                yield f"{path}: uses {symbol} of {home}, but {folder} may not use {folder_of(home)}"


def check_file_cycles(defined: dict[str, set[str]], undefined: dict[str, set[str]]) -> Iterator[str]:
    """The files of the agent call each other in one direction."""
    homes = {symbol: path for path, symbols in defined.items() if path.startswith(ACYCLIC) for symbol in symbols}
    graph = {path: {homes[symbol] for symbol in symbols & homes.keys()} for path, symbols in undefined.items()}
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        yield f"files call each other in a cycle: {' <- '.join(error.args[1])}"


def read_symbols(root: Path, build: Path, files: Files, which: str) -> dict[str, set[str]]:
    """Source path -> the global symbols that `nm WHICH` lists for its object file."""
    sources = {}
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        source = posixpath.relpath(Path(entry["file"]).resolve(), root)
        words = shlex.split(entry["command"])
        output = Path(entry["directory"], words[words.index("-o") + 1])
        if source in files and not output.resolve().is_relative_to(build.resolve() / "tests"):
            if not output.exists():
                sys.exit(f"{output} is missing: build batond and baton first")
            sources[str(output)] = source
    command = ["nm", "--portability", "--print-file-name", "--extern-only", which, *sources]
    symbols = collections.defaultdict(set)
    for line in subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines():
        output_name, rest = line.rsplit(": ", 1)
        symbols[sources[output_name]].add(rest.split()[0])
    return symbols


def check_sources(table: Table, files: Files) -> list[str]:
    return [*check_table(table, files), *check_includes(table, files), *check_sizes(files)]


def self_test() -> None:
    """Each rule must reject a tree that breaks it."""
    rows = "| `server/base` | | |\n| `server/a` | | `a/b` |\n| `server/a/b` | | |\n| `server/c` | | `a` |\n"
    table = read_table(rows)
    tree = {"server/base/x.h": "", "server/a/x.h": "", "server/a/b/x.h": "", "server/c/x.c": '#include "a/x.h"'}
    assert not check_sources(table, tree | {"server/a/b/x.c": '#include "a/x.h"\n#include "base/x.h"'})
    for change, expected in (
        ({"server/d/x.c": ""}, "add a row"),
        ({"server/a/x.c": '#include "c/x.h"'}, "may not use server/c"),
        ({"server/a/b/x.c": '#include "a/y.h"'}, "may not use server/a"),
        ({"server/c/y.c": '#include "a/b/x.h"'}, "may not use server/a/b"),
        ({"server/c/y.c": '#include "a/a_private.h"'}, "is private"),
        ({f"server/c/{n}.c": "" for n in range(MAX_SOURCES)}, ".c files"),
        ({"server/c/x.h": "\n" * (MAX_PRIVATE_HEADER_LINES + 1)}, "a private header"),
    ):
        assert expected in "".join(check_sources(table, tree | change)), expected
    assert "cycle" in "".join(check_table(table | {"server/a/b": {"server/c"}}, tree))
    assert "no source files" in "".join(check_table(table | {"server/c": {"server/d"}}, tree))
    source = {"server/a/x.c": "void g(void);\n[[nodiscard]] static int *do_f(int a,\n    int b)\n{\n    h();\n}\n"}
    assert not list(check_locations("`a/x.c:do_f`", "server", source))
    for location in ("`a/x.c:f`", "`a/x.c:g`", "`a/x.c:h`", "`a/y.c:do_f`"):
        assert list(check_locations(location, "server", source)), location
    assert not list(check_calls(table, {"server/a/b/x.c": {"f"}}, {"server/c/x.c": {"f"}}))
    assert list(check_calls(table, {"server/a/x.c": {"f"}}, {"server/a/b/x.c": {"f"}}))
    client = read_table("| `client/a` | | `c` |\n| `client/a/b` | | |\n| `client/c` | | |\n| `client/c/d` | | |\n")
    assert list(check_includes(client, {"client/a/b/x.c": '#include "c/x.h"'}))
    assert list(check_calls(client, {"client/c/d/x.c": {"f"}}, {"client/a/x.c": {"f"}}))
    one, other = f"{ACYCLIC}a.c", f"{ACYCLIC}b.c"
    assert not list(check_file_cycles({one: {"f"}, other: {"g"}}, {one: {"g"}}))
    assert list(check_file_cycles({one: {"f"}, other: {"g"}}, {one: {"g"}, other: {"f"}}))


def main() -> int:
    if len(sys.argv) > 2 or sys.argv[-1].startswith("-"):
        sys.exit(__doc__)
    self_test()
    root = Path(__file__).resolve().parents[2]
    page = (root / "ARCHITECTURE.md").read_text(encoding="utf-8")
    table = read_table(page)
    paths = sorted(path for side in SIDES for path in (root / side).rglob("*.[ch]"))
    files = {path.relative_to(root).as_posix(): path.read_text(encoding="utf-8") for path in paths}
    client_page = (root / "docs/internals/client.md").read_text(encoding="utf-8")
    problems = [*check_sources(table, files), *check_locations(page, "server", files)]
    problems += check_locations(client_page, "client", files)
    checked = f"{len(LOCATION.findall(page + client_page))} functions and the includes"
    if len(sys.argv) == 2:
        build = Path(sys.argv[1])
        defined = read_symbols(root, build, files, "--defined-only")
        undefined = read_symbols(root, build, files, "--undefined-only")
        problems += [*check_calls(table, defined, undefined), *check_file_cycles(defined, undefined)]
        checked += f" and calls of {len(defined)} objects"
    print(*problems, f"{len(table)} folders, {checked} checked, {len(problems)} problems", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
