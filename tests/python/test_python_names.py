"""The import name `baton` is an alias of `baton_client`, unless another distribution has it."""

import venv
import zipfile

import marks
from harness import equal
from python_setup import PACKAGE, PIP, PYTHON, directory, run

SAME_OBJECTS = """
import importlib, logging, pickle, pkgutil, sys
import baton.apscheduler
from baton._errors import Skip
import baton_client.apscheduler

assert baton is baton_client and Skip is baton_client.Skip
for module in pkgutil.iter_modules(baton_client.__path__):
    aliased = importlib.import_module(f"baton.{module.name}")
    assert aliased is sys.modules[aliased.__spec__.name] is sys.modules[f"baton_client.{module.name}"], module
assert pkgutil.resolve_name("baton.apscheduler:ThreadPoolExecutor") is baton_client.apscheduler.ThreadPoolExecutor
assert pickle.loads(b"cbaton._errors\\nLockLost\\n.") is baton_client.LockLost
assert baton_client._lease.log is logging.getLogger("baton")
try:
    import baton.missing
except ModuleNotFoundError as error:
    print(error.name)
"""
BOTH_WORK = "import baton.admin, baton_client; print(baton.NAME, baton.admin.NAME, baton_client.Client.__name__)"
THEME = {"baton/__init__.py": "NAME = 'theme'", "baton/admin.py": "from . import NAME"}


def test_the_alias_names_the_same_objects():
    home = directory()
    equal(run(home, *PYTHON, "-c", SAME_OBJECTS, PYTHONPATH=str(PACKAGE)), "baton.missing\n", "the missing module")
    run(home, *PYTHON, "-m", "baton.apscheduler", PYTHONPATH=str(PACKAGE))


def test_the_alias_gives_way_to_another_package_but_not_to_an_old_release():
    home = directory()
    (home / "site/baton").mkdir(parents=True)
    for path, text in THEME.items():
        (home / "site" / path).write_text(text)
    search_path = f"{PACKAGE}:{home / 'site'}"
    equal(run(home, *PYTHON, "-c", BOTH_WORK, PYTHONPATH=search_path), "theme theme Client\n", "both packages")
    (home / "site/baton/_lease.py").touch()
    equal(run(home, *PYTHON, "-c", "import baton; print(baton.__name__)", PYTHONPATH=search_path), "baton_client\n", "the package")


@marks.takes(4)
def test_another_distribution_keeps_its_files():
    """No path is shared, so the order of installation does not matter."""
    home = directory()
    theme = home / "theme-1-py3-none-any.whl"
    with zipfile.ZipFile(theme, "w") as wheel:
        for path, text in THEME.items():
            wheel.writestr(path, text)
        wheel.writestr("theme-1.dist-info/METADATA", "Metadata-Version: 2.1\nName: theme\nVersion: 1\n")
        wheel.writestr("theme-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
        wheel.writestr("theme-1.dist-info/RECORD", "".join(f"{path},,\n" for path in THEME))
    venv.create(home / "venv", symlinks=True)
    python = home / "venv/bin/python"
    run(home, *PIP, "--python", python, "install", "--no-index", theme, PACKAGE, PYTHONDONTWRITEBYTECODE="1")
    equal(run(home, python, "-c", BOTH_WORK), "theme theme Client\n", "both packages")
    run(home, *PIP, "--python", python, "uninstall", "--yes", "theme")
    equal(run(home, python, "-c", "import baton; print(baton.__name__)"), "baton_client\n", "the package")
