"""Runs api_cases.py, which needs a main thread and a process of its own for signals and forks."""

import pathlib
import shutil

import marks
from call import Process
from fixtures import shared_node, url
from python_setup import PACKAGE, PYTHON, directory

CLASS_S = 300  # one process runs dozens of cases, but the default timeout is meant for a single call


def run_cases(name):
    script = str(pathlib.Path(__file__).with_name("api_cases.py"))
    Process([*PYTHON, script, name], {"PYTHONPATH": str(PACKAGE), "BATON_ENDPOINT": url(shared_node())}).wait_exit(CLASS_S)


def test_the_synchronous_api():
    run_cases("Sync")


def test_the_asyncio_api():
    run_cases("Async")


def test_the_apscheduler_executor():
    run_cases("Scheduler")


@marks.takes(30)
def test_celery_retries_and_schedules():
    run_cases("Celery")


def test_a_link_to_utc_with_other_rules_is_not_utc():
    """As after `cp ZONE /etc/localtime` or a bind mount, which both follow the link."""
    root = directory()
    (root / "zoneinfo").mkdir()
    shutil.copy("/usr/share/zoneinfo/Pacific/Chatham", root / "zoneinfo/UTC")
    (root / "localtime").symlink_to("zoneinfo/UTC")
    script = """
import baton_client, unittest
with unittest.TestCase().assertRaisesRegex(baton_client.InvalidArgument, "pass timezone="):
    baton_client.Client().lock("job", cron="0 3 * * *")
"""
    env = {"PYTHONPATH": str(PACKAGE), "BATON_ENDPOINT": url(shared_node()), "TZ": str(root / "localtime")}
    Process([*PYTHON, "-c", script], env).wait_exit()
