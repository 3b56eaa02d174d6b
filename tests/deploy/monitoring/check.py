#!/usr/bin/env python3
"""The files of deploy/prometheus and deploy/grafana: what Prometheus' own tool says of them, and what it can't know.

    check.py ENGINE    ENGINE: the folder with node_modules (run.sh)

Ends with `N passed, N failed`. That alerts and dashboard use only metrics of a real node is for tests/e2e/test_metrics.py, and that each query
of the dashboard finds something is for tests/e2e/test_monitoring.py."""

import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import yaml

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[2]
RULES = TOP / "deploy/prometheus/alerts.yaml"
TESTS = [RULES.with_name("alerts_test.yaml"), RULES.with_name("alerts_days_test.yaml")]
BOARD = TOP / "deploy/grafana/baton.json"
PAGE = (TOP / "docs/operations/monitoring.md").read_text(encoding="utf-8")
COLUMNS = 24  # of a dashboard


def run(*command, cwd=None):
    result = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
    assert result.returncode == 0, f"{' '.join(map(str, command))}:\n{result.stdout}{result.stderr}"


def alerts():
    groups = yaml.safe_load(RULES.read_text(encoding="utf-8"))["groups"]
    return {rule["alert"]: rule for group in groups for rule in group["rules"]}


def panels():
    return json.loads(BOARD.read_text(encoding="utf-8"))["panels"]


def queries():
    """{name: expression}, with values for Grafana's variables."""
    return {
        f"panel_{panel['id']}_{target['refId']}": target["expr"].replace("$cluster", "baton").replace("$__rate_interval", "1m")
        for panel in panels() for target in panel["targets"]
    }  # fmt: skip


def configuration_is_valid():
    config = TOP / "deploy/prometheus/prometheus.yaml"
    run("promtool", "check", "config", config)
    for path in re.findall(r"_file: (\S+)", config.read_text(encoding="utf-8")):
        assert path in PAGE, f"docs/operations/monitoring.md puts nothing at {path}"


def alerts_do_what_their_tests_say():
    run("promtool", "test", "rules", *TESTS)


def alerts_pass_with_the_ranges_of_prometheus_3() -> None:
    """Prometheus 3 leaves out a sample at the very start of a range. Ranges that are 1 ms shorter make Prometheus 2 do the same."""
    unit_ms = {"s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000}
    rules = re.sub(r"\[(\d+)([smhd])\]", lambda match: f"[{int(match[1]) * unit_ms[match[2]] - 1}ms]", RULES.read_text(encoding="utf-8"))
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, RULES.name).write_text(rules, encoding="utf-8")
        run("promtool", "test", "rules", *(shutil.copy(path, folder) for path in TESTS))


def each_alert_is_tested_and_explained():
    tests = [test for path in TESTS for test in yaml.safe_load(path.read_text(encoding="utf-8"))["tests"]]
    tested = {(case["alertname"], bool(case["exp_alerts"])) for test in tests for case in test.get("alert_rule_test", [])}
    assert tested == {(name, fires) for name in alerts() for fires in (True, False)}, "each fires in a test, and is quiet in one"
    explained = {name: (anchor, cells) for anchor, name, cells in re.findall(r'^\| <a id="(\w+)"></a>(Baton\w+) \|(.*)\|$', PAGE, re.MULTILINE)}
    assert set(explained) == set(alerts()), f"the runbook lacks or has too many: {set(explained) ^ set(alerts())}"
    for name, rule in alerts().items():
        anchor, cells = explained[name]
        assert anchor == name.lower(), f"the anchor of {name}"
        assert [bool(cell.strip()) for cell in cells.split("|")] == [True] * 3, f"{name} needs a cause, a check and a fix"
        assert rule["labels"]["severity"] in ("critical", "warning"), name
        assert rule["annotations"]["runbook_url"] == f"docs/operations/monitoring.md#{name.lower()}", name
        summary = rule["annotations"]["summary"]
        assert "$labels." in summary or name == "BatonNotWatched", f"{name} doesn't say of whom it speaks"


def queries_of_the_dashboard_are_valid():
    rules = [{"record": name, "expr": expression} for name, expression in queries().items()]
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        json.dump({"groups": [{"name": "dashboard", "rules": rules}]}, file)
        file.flush()
        run("promtool", "check", "rules", file.name)


def the_dashboard_is_one_for_grafana():
    """tsc reads it as a value of Grafana's own types (board.ts)."""
    engine = pathlib.Path(sys.argv[1])
    shutil.copy(HERE / "board.ts", engine)
    text = f"import type {{ Board }} from './board';\nexport const board: Board = {BOARD.read_text(encoding='utf-8')};\n"
    (engine / "baton.ts").write_text(text, encoding="utf-8")
    run("node_modules/.bin/tsc", "--noEmit", "--strict", "--skipLibCheck", "--types", "", "--target", "es2025", "--module", "esnext",
        "--moduleResolution", "bundler", "baton.ts", cwd=engine)  # fmt: skip


def panels_lie_side_by_side():
    taken = {}
    for panel in panels():
        at = panel["gridPos"]
        assert at["x"] + at["w"] <= COLUMNS, f"{panel['title']} is too wide"
        for place in ((x, y) for x in range(at["x"], at["x"] + at["w"]) for y in range(at["y"], at["y"] + at["h"])):
            assert taken.setdefault(place, panel["title"]) == panel["title"], f"{panel['title']} lies on {taken[place]}"
    bottom = 1 + max(y for _, y in taken)
    assert len(taken) == COLUMNS * bottom, "there is a gap"
    assert len({panel["id"] for panel in panels()}) == len(panels()), "ids"


def main():
    failed = 0
    checks = (configuration_is_valid, alerts_do_what_their_tests_say, alerts_pass_with_the_ranges_of_prometheus_3,
              each_alert_is_tested_and_explained, queries_of_the_dashboard_are_valid,
              the_dashboard_is_one_for_grafana, panels_lie_side_by_side)  # fmt: skip
    for check in checks:
        name = check.__name__.replace("_", " ")
        try:
            check()
            print(f"ok     {name}")
        except AssertionError as error:
            failed += 1
            print(f"FAILED {name}: {error}")
    print(f"{len(checks) - failed} passed, {failed} failed")
    sys.exit(failed > 0)


main()
