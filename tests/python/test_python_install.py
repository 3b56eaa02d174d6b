"""The package is installed offline into a virtual environment outside the checkout, and runs a job."""

import shutil
import sys
import venv

import marks
from fixtures import outcomes, shared_node, url
from harness import check, equal, unique
from python_setup import PACKAGE, PIP, directory, recipe, run


def install_and_run(home, requirement):
    venv.create(home / "venv", symlinks=True)
    python = home / "venv/bin/python"
    run(home, *PIP, "--python", python, "install", "--no-index", requirement)
    (site,) = home.glob("venv/lib/*/site-packages")
    files = "baton_client/*.*"
    equal({path.name for path in site.glob(files)}, {path.name for path in PACKAGE.glob(files)}, "installed files")
    node, name = shared_node(), unique("installed")
    output = run(home, python, "-c", recipe("backup.py").replace("nightly backup", name), BATON_ENDPOINT=url(node))
    check(output.startswith("backed up with token"), output)
    equal(outcomes(node, name), ["succeeded"], "runs")


@marks.takes(4)
def test_a_wheel_built_from_the_sdist():
    home = directory()
    sdist = run(PACKAGE, sys.executable, "-B", "-c", f"import build_backend; print(build_backend.build_sdist({str(home)!r}))").strip()
    run(home, *PIP, "wheel", "--no-index", f"./{sdist}")
    (wheel,) = home.glob("*.whl")
    install_and_run(home, wheel)


@marks.takes(3)
def test_a_git_url():
    """The repository is a copy of the working tree, so that uncommitted changes are tested too."""
    home = directory()
    repository = home / "repository"
    shutil.copytree(PACKAGE, repository / "client/python")
    git = ["git", "-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"]
    for arguments in (["init"], ["add", "."], ["commit", "-m", "package"]):
        run(repository, *git, *arguments)
    install_and_run(home, f"git+file://{repository}#subdirectory=client/python")
