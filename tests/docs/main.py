"""Tests pages: main.py [--update] [PAGE…]. See run.sh."""

import concurrent.futures
import dataclasses
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time

import compare
import inline
import links
import pages

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
PAGES = ["README.md", "CONTRIBUTING.md", "SECURITY.md", "docs/**/*.md", "openapi/examples/README.md", "deploy/recipes/ansible/README.md"]
PASTED = [ROOT / "docs/tutorial.md", ROOT / "docs/guides/curl.md"]  # these pages must do their own waiting
SECURED = [ROOT / "docs/guides/cron.md", ROOT / "docs/guides/curl.md"]  # these start on a job host of a cluster with TLS and API tokens
AT_ONCE = 8  # most of them wait for something
PAGE_SECONDS = 180  # a page takes half a minute; the rest is for a busy machine
FIRING_HOURS = range(4)  # the examples fire on the hour, from midnight to 03:00, by UTC or by local time
FIRING_LEAD_SECONDS = 150  # a firing is named a minute early; the rest is for the page


@dataclasses.dataclass
class Failure:
    line: int
    why: str


def squeezed(text):
    """Without comments, and in one line."""
    text = re.sub(r"(^|\s)# .*", "", text.replace("\\\n", " "))
    return re.sub(r"\s+", " ", text).strip()


def look_up(block):
    """The first of the block's commands (or all of it, when it has none) that isn't in a test it names."""
    tests = [ROOT / name for name in block.tested_by.split(",")]
    if not all(test.is_file() for test in tests):
        return f"there is no {block.tested_by}"
    known = squeezed("\n".join(test.read_text() for test in tests))
    texts = [command.text for command in block.commands()] if block.language in ("console", "sh") else ["\n".join(block.lines)]
    for text in texts:
        if squeezed(text) not in known:
            return f"isn't in {block.tested_by}: {text}"
    return None


def save(block):
    """As a command, for the sandbox."""
    text = "\n".join(block.lines)
    return f"mkdir -p $(dirname {block.saved_as}) && cat >{block.saved_as} <<'END OF FILE'\n{text}\nEND OF FILE"


def judge(block, command, result):
    printed = "\n".join(command.printed)
    if result is None:
        return f"no end, or not reached, within {PAGE_SECONDS} s: $ {command.text}"
    if block.language != "console":
        return None if result["status"] == 0 else f"exit {result['status']}: {command.text}\n{result['printed']}"
    if compare.agrees(result["printed"], printed):
        return None
    return f"$ {command.text}\n--- page\n{printed}\n--- printed\n" + "\n".join(compare.as_written(result["printed"]))


def is_firing_near(now):
    hour = (now + FIRING_LEAD_SECONDS) // 900 * 900  # a local hour may begin at any quarter
    return now < hour + 1 and any(at.tm_hour in FIRING_HOURS and at.tm_min == 0 for at in (time.gmtime(hour), time.localtime(hour)))


def run(steps, is_pasted):
    """Results of the commands that came to an end, in order. Commands with a timetable must all get the same firing."""
    while any("cron" in command.text.lower() for _, command in steps) and is_firing_near(time.time()):
        time.sleep(1)
    asked = "".join(json.dumps({"text": command.text, "printed": "\n".join(command.printed)}) + "\n" for _, command in steps)
    process = subprocess.Popen(
        [HERE / "sandbox.sh", "/usr/bin/python3", "-B", HERE / "session.py", *(["--pasted"] if is_pasted else [])],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
    )  # fmt: skip
    try:
        out, complaints = process.communicate(asked, timeout=PAGE_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()  # and with it everything in the sandbox
        out, complaints = process.communicate()
    if complaints:
        print(complaints, file=sys.stderr)
    return [json.loads(line) for line in out.splitlines()]


def test(page, update):
    """Failures, and the number of blocks."""
    blocks, unfenced = pages.blocks_of(page)
    failures = [Failure(number, "code outside of a fence") for number in unfenced]
    failures += [Failure(number, f"a link that leads nowhere: {link}") for number, link in links.dead_links(page)]
    failures += [Failure(number, why) for number, why in inline.wrong_commands(page)]
    steps = [(pages.Block(0, "sh", []), pages.Command(str(HERE / "secured.sh"), [], 0))] if page in SECURED else []
    for block in blocks:
        if block.tested_by:
            if why := look_up(block):
                failures.append(Failure(block.line, why))
        elif block.saved_as:
            steps.append((dataclasses.replace(block, language="sh"), pages.Command(save(block), [], block.line)))
        elif block.language in ("console", "sh"):
            steps += [(block, command) for command in block.commands()]
        elif block.language != "text":
            failures.append(Failure(block.line, "neither run nor tested: it needs a note above (tests/docs/pages.py)"))
    results = run(steps, page in PASTED) if steps else []
    results += [None] * (len(steps) - len(results))
    changes = []
    for (block, command), result in zip(steps, results):
        if why := judge(block, command, result):
            failures.append(Failure(block.line, why))
            if result is None:
                break
            if block.language == "console":
                changes.append((command, compare.as_written(result["printed"])))
    if update and changes:
        rewrite(page, changes)
    return failures, len(blocks)


def rewrite(page, changes):
    lines = page.read_text().split("\n")
    for command, printed in reversed(changes):
        lines[command.first : command.first + len(command.printed)] = printed
    page.write_text("\n".join(lines))


def finds_faults():
    """Whether each block or line of faulty.md that calls itself wrong is found."""
    page = HERE / "faulty.md"
    failures, _ = test(page, update=False)
    wrong = [line for line in page.read_text().splitlines()[2:] if line.endswith("wrong")]
    return len({failure.line for failure in failures}) == len(wrong)


def finds_node_and_localhost() -> bool:
    """Whether the sandbox resolves localhost, and runs a Node.js that is laid out like nvm's in a folder that the sandbox hides."""
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        prefix = pathlib.Path(folder)
        for name, text in (("bin/node", '#!/bin/sh\necho "mock node"\n'), ("lib/npm/bin/npm-cli.js", "#!/usr/bin/env node\n")):
            (prefix / name).parent.mkdir(parents=True)
            (prefix / name).write_text(text)
            (prefix / name).chmod(0o755)
        (prefix / "bin/npm").symlink_to("../lib/npm/bin/npm-cli.js")
        result = subprocess.run(
            [HERE / "sandbox.sh", "sh", "-c", "getent hosts localhost >/dev/null && npm"],
            env={**os.environ, "PATH": f"{prefix}/bin:{os.environ['PATH']}"}, stdout=subprocess.PIPE, text=True, check=False,
        )  # fmt: skip
    return result.stdout == "mock node\n"


def main():
    update = "--update" in sys.argv
    names = [name for name in sys.argv[1:] if name != "--update"]
    found = [pathlib.Path(name).resolve() for name in names] or [page for names in PAGES for page in sorted(ROOT.glob(names))]

    def timed(page):
        began = time.monotonic()
        return *test(page, update), time.monotonic() - began

    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        self_tests = {
            "not every fault of tests/docs/faulty.md was found": pool.submit(finds_faults),
            "the sandbox lacks localhost or the caller's Node.js": pool.submit(finds_node_and_localhost),
        }
        by_size = sorted(found, key=lambda page: page.stat().st_size, reverse=True)  # the longest first
        tests = {page: pool.submit(timed, page) for page in by_size}
        passed = failed = 0
        for page in found:
            failures, blocks, seconds = tests[page].result()
            name = page.relative_to(ROOT)
            for failure in failures:
                print(f"FAILED  {name}:{failure.line}: {failure.why}\n")
            print(f"{'FAILED' if failures else 'ok    '}  {name} ({blocks} blocks, {seconds:.1f} s)", flush=True)
            bad = len({failure.line for failure in failures})
            failed += bad
            passed += max(blocks - bad, 0)
        for complaint, self_test in self_tests.items():
            if self_test.result():
                passed += 1
            else:
                print(f"FAILED  {complaint}")
                failed += 1
    print(f"\n{passed} passed, {failed} failed")
    return failed != 0


sys.exit(main())
