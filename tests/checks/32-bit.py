#!/usr/bin/python3 -B
"""Compiles the programs' sources for i386, without linking: finds overflowing constants, and formats or casts of the wrong width.

Takes the commands from build/release, and adds the flags that CMakeLists.txt adds on such a target.
"""

import json
import os
import platform
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Some libraries have their headers in the folder of the installed architecture.
FLAGS = ["-m32", "-fsyntax-only", "-idirafter", "/usr/include/x86_64-linux-gnu"]
FLAGS += ["-D_FILE_OFFSET_BITS=64", "-D_TIME_BITS=64", "-Wno-psabi"]


def errors(entry):
    words = shlex.split(entry["command"])
    output = words.index("-o")
    del words[output : output + 2]
    done = subprocess.run(words + FLAGS, cwd=entry["directory"], capture_output=True, text=True, check=False)
    return "" if done.returncode == 0 else done.stderr or f"{entry['file']}: exit code {done.returncode}\n"


def main():
    if platform.machine() != "x86_64":
        print("needs a compiler for i386")
        return 77
    entries = json.loads((ROOT / "build/release/compile_commands.json").read_text())
    entries = [entry for entry in entries if entry["file"].startswith((f"{ROOT}/server/", f"{ROOT}/client/"))]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        found = "".join(pool.map(errors, entries))
    print(f"{found}{len(entries)} files")
    return 1 if found or not entries else 0


sys.exit(main())
