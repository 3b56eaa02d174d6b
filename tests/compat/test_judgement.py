"""The step fails for a wrong list, and for each report that contradicts the list."""

import contextlib
import io
import unittest

import expectations
import main

CHANGELOG = "## Unreleased\n\n- A [job](a.md) runs\n  once.\n\n## 1.0.0\n\n- An old entry.\n"
TEST = "test_run.test_a_job"
TOTAL = "1 passed, 0 failed\n"


def problems(kind: str, **entry: object) -> list[str]:
    return expectations.problems({kind: [{"tests": [TEST], **entry}]}, [TEST], expectations.changes_since(CHANGELOG, "1.0.0"))


def verdicts(output: list[str], listed: dict[str, bool]) -> list[str]:
    with contextlib.redirect_stdout(io.StringIO()):
        return list(main.judge(output, [TEST], listed))


class Judgement(unittest.TestCase):
    def test_the_list(self) -> None:
        self.assertEqual(problems("corrected", changelog="A job runs once."), [])
        self.assertEqual(problems("internal", reason="It reads memory."), [])
        for found, text in (
            (problems("reworded", changelog="An old entry."), "CHANGELOG.md lacks"),
            (problems("corrected", changelog=""), "needs exactly"),
            (problems("corrected", reason="It reads memory."), "needs exactly"),
            (problems("changed", changelog="A job runs once."), "is none of"),
            (problems("corrected", changelog="A job runs once.", tests=["test_run.test_gone"]), "not a selected test"),
        ):
            self.assertIn(text, "".join(found))

    def test_the_reports(self) -> None:
        passed, failed = "ok     run: a job (0.1 s, 0.1 s CPU)\n", "FAILED run: a job (0.1 s, 0.1 s CPU): 1 instead of 2\n"
        for output, listed, expected in (
            ([passed, TOTAL], {}, ["ok"]),
            ([failed, TOTAL], {}, ["FAILED"]),
            ([failed, TOTAL], {TEST: False}, ["ok"]),
            ([passed, TOTAL], {TEST: False}, ["FAILED"]),
            ([passed, TOTAL], {TEST: True}, ["ok"]),
            (["skip   run: a job: needs root\n", TOTAL], {TEST: False}, ["skip"]),
            ([passed, "FAILED end: every node stopped with 0, and no process was left behind\n", TOTAL], {}, ["ok", "FAILED"]),
            ([TOTAL], {}, ["FAILED"]),
            ([passed], {}, ["ok", "FAILED"]),
        ):
            self.assertEqual(verdicts(output, listed), expected, output)


if __name__ == "__main__":
    unittest.main()
