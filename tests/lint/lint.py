"""Runs the linters over every Python, JavaScript and Go file that exempt.txt does not list. Start it with run.sh.

    Python      ruff on all files, mypy on those outside tests/
    JavaScript  ESLint on all files, tsc on those outside tests/ (types are JSDoc comments)
    Go          gofmt and go vet
"""

import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
REPOSITORY = HERE.parents[1]
TOOLS = REPOSITORY / "build" / "lint"


@dataclass(frozen=True)
class Linter:
    name: str
    suffixes: tuple[str, ...]
    includes_tests: bool
    install: str
    findings: Callable[[Path, list[str]], str]  # empty if the files are clean


def run(folder: Path, *command: str | Path) -> str:
    """Returns the output of a command that failed, or an empty string."""
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return "" if done.returncode == 0 else done.stdout or f"{command[0]} exited with {done.returncode}\n"


def by_folder(files: list[str]) -> dict[Path, list[str]]:
    folders: dict[Path, list[str]] = {}
    for file in files:
        folders.setdefault(Path(file).parent, []).append(file)
    return folders


def ruff(root: Path, files: list[str]) -> str:
    return run(root, "ruff", "check", "--no-cache", "--output-format=concise", "--config", REPOSITORY / "ruff.toml", *files)


def mypy(root: Path, files: list[str]) -> str:
    # One run per folder, because scripts in different folders may have the same module name.
    options = [f"--config-file={HERE / 'mypy.ini'}", f"--cache-dir={TOOLS / 'mypy'}"]
    return "".join(run(root, "mypy", *options, *group) for group in by_folder(files).values())


def eslint(root: Path, files: list[str]) -> str:
    return run(root, "eslint", "--max-warnings=0", "--config", HERE / "eslint.config.mjs", *files)


def tsc(root: Path, files: list[str]) -> str:
    """It sees a CommonJS module's class as a type only if that is exported as `exports.Name = Name`."""
    # Not es2026, which declares functions that Node.js 26 lacks.
    options = "--noEmit --pretty false --allowJs --checkJs --strict --skipLibCheck --target es2025 --module esnext"
    options += " --moduleResolution bundler --moduleDetection force --types node"
    output = run(root, "tsc", *options.split(), "--typeRoots", TOOLS / "node_modules" / "@types", *files)
    # tsc also reports on the exempt files that these import. An indented line continues the previous error.
    exempt = exempt_files()
    kept, keep = [], True
    for line in output.splitlines(keepends=True):
        if not line.startswith(" "):
            keep = line.partition("(")[0] not in exempt
        if keep:
            kept.append(line)
    return "".join(kept)


def gofmt(root: Path, files: list[str]) -> str:
    # gofmt -d exits with 0 even if it prints a difference.
    done = subprocess.run(["gofmt", "-d", *files], cwd=root, capture_output=True, text=True, check=False)
    return done.stdout + done.stderr


def go_vet(root: Path, files: list[str]) -> str:
    """Vets a folder of a module as a package, and any other file as a program of its own."""
    output = ""
    for folder, group in by_folder(files).items():
        if any((root / parent / "go.mod").exists() for parent in (folder, *folder.parents)):
            output += run(root / folder, "go", "vet", ".")
        else:
            output += "".join(run(root, "go", "vet", file) for file in group)
    return output


DEPS = "run tests/deps.sh lint"
LINTERS = (
    Linter("ruff", (".py",), True, "install ruff (pipx install ruff), or micromamba so that run.sh installs it", ruff),
    Linter("mypy", (".py",), False, DEPS, mypy),
    Linter("eslint", (".js", ".mjs", ".cjs"), True, DEPS, eslint),
    Linter("tsc", (".js", ".mjs", ".cjs", ".ts"), False, DEPS, tsc),
    Linter("gofmt", (".go",), True, DEPS, gofmt),
    Linter("go", (".go",), True, DEPS, go_vet),
)


def exempt_files() -> set[str]:
    return {line for line in (HERE / "exempt.txt").read_text().splitlines() if not line.startswith("#")}


def new_files(root: Path) -> list[str]:
    """Lists the files that are not exempt. Leaves out hidden folders, build trees and installed packages."""
    files = set()
    for folder, subfolders, names in os.walk(root):
        subfolders[:] = [
            name
            for name in subfolders
            if not name.startswith(".")
            and name != "node_modules"
            and Path(folder, name) != root / "build"
            and not Path(folder, name, "CMakeCache.txt").exists()
        ]
        files |= {str(Path(folder, name).relative_to(root)) for name in names}
    return sorted(files - exempt_files())


def files_for(linter: Linter, files: list[str]) -> list[str]:
    return [file for file in files if file.endswith(linter.suffixes) and (linter.includes_tests or not file.startswith("tests/"))]


def main(root: Path) -> int:
    files = new_files(root)
    passed = failed = skipped = 0
    for linter in LINTERS:
        mine = files_for(linter, files)
        if not mine:
            continue
        if shutil.which(linter.name) is None:
            skipped += 1
            print(f"skipped {linter.name}: not found; {linter.install}")
        elif findings := linter.findings(root, mine):
            failed += 1
            print(f"FAILED  {linter.name}\n{findings}")
        else:
            passed += 1
            print(f"ok      {linter.name}: {len(mine)} files")
    print(f"{passed} passed, {failed} failed" + (f", {skipped} skipped" if skipped else ""))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve() if len(sys.argv) > 1 else REPOSITORY))
