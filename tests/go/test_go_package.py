"""client/go as its users get it: installed outside the checkout, and driven by a real scheduler."""

import pathlib
import re
import shutil
import zipfile

import harness
import ledger
import marks
import suite
from contention import contend
from fixtures import outcomes, runs, shared_node, url
from go_tools import build, shell
from harness import check, equal, unique

PACKAGE = suite.REPOSITORY / "client/go"
MODULE = "baton.example/baton"
PROGRAM = """package main

import (
	"context"
	"fmt"
	"os"

	"baton.example/baton"
)

func main() {
	client, err := baton.New(baton.Config{})
	if err != nil {
		panic(err)
	}
	result, err := client.Run(context.Background(), baton.Job{Name: os.Args[1], Cron: "@yearly"}, func(context.Context, *baton.Lock) error { return nil })
	fmt.Println(result.Ran, err)
}
"""


def contend_with(adapter, plain_outcome):
    command = [build(pathlib.Path(__file__).resolve().parent / "app", "app"), adapter]
    prefix, hosts = contend(command, {"fast": "succeeded", "failing": "failed", "guide": "succeeded"}, {"DELAY": "400ms"})
    node = shared_node()
    equal({run["message"] for run in runs(node, f"{prefix}failing")}, {"the function returned an error"}, "messages")
    equal(set(outcomes(node, f"{prefix}plain")), {plain_outcome}, "outcomes of a job that knows nothing of baton")
    succeeded = [firing for firing in ledger.firings(node, f"{prefix}plain") if firing["state"] == "succeeded"]
    equal(sum(len(host.seen("plain")) for host in hosts), len(succeeded), "runs of that job")


@marks.takes(6)
def test_robfig_cron():
    contend_with("robfig", "succeeded")


@marks.takes(6)
def test_a_locker_of_gocrons_shape():
    contend_with("gocron", "ended")


def go_test(flags):
    with suite.exclusive("go"):
        output = shell(PACKAGE, f"go test -v -count=1 -vet=off -timeout=2m {flags} .", BATON_TEST_ENDPOINT=url(shared_node()))
    check("--- PASS" in output and "--- SKIP" not in output, output)


@marks.takes(6)
def test_the_api():
    go_test("")


@marks.long
def test_the_api_with_the_race_detector():
    """Long, because the standard library is compiled for it."""
    go_test("-race")


def install_and_run(home, commands, **env):
    """Also checks the default time zone, which a process reads only once."""
    project, node, name = home / "project", shared_node(), unique("job")
    project.mkdir()
    (project / "main.go").write_text(PROGRAM)
    with suite.exclusive("go"):
        try:
            output = shell(project, f"go mod init app\n{commands}\nTZ=Asia/Tokyo go run . {name}", BATON_ENDPOINT=url(node),
                           BATON_TIMEOUT="100s", GOMODCACHE=str(home / "modules"), **env)  # fmt: skip
        finally:
            shell(home, "chmod -R u+w .")
    equal((output, outcomes(node, name)), ("true <nil>\n", ["succeeded"]), "the output and the runs")
    equal(ledger.timetable(node, name).json["timezone"], "Asia/Tokyo", "the time zone")


@marks.takes(4)
def test_install_from_a_module_zip():
    home = pathlib.Path(harness.ROOT, unique("go"))
    escaped = re.sub("[A-Z]", lambda capital: "!" + capital[0].lower(), MODULE)
    versions = home / "proxy" / escaped / "@v"
    versions.mkdir(parents=True)
    (versions / "list").write_text("v0.5.0\n")
    (versions / "v0.5.0.info").write_text('{"Version": "v0.5.0"}')
    shutil.copy(PACKAGE / "go.mod", versions / "v0.5.0.mod")
    with zipfile.ZipFile(versions / "v0.5.0.zip", "w") as archive:
        for file in PACKAGE.iterdir():
            archive.write(file, f"{MODULE}@v0.5.0/{file.name}")
    install_and_run(home, f"go get {MODULE}@v0.5.0", GOPROXY=(home / "proxy").as_uri())


@marks.takes(4)
def test_install_from_a_git_url():
    """A module path needs a host name, which git maps to the local repository."""
    home = pathlib.Path(harness.ROOT, unique("go"))
    shutil.copytree(PACKAGE, home / "baton/client/go")
    shell(home / "baton", "git init -q -b main && git add . && git -c user.name=test -c user.email=test@example.org commit -qm baton")
    commands = """
        git config --global url."$URL".insteadOf https://git.example/baton
        export GOPRIVATE=git.example
        go mod edit -replace baton.example/baton=git.example/baton.git/client/go@HEAD
        go mod tidy
    """
    # Go chooses among the allowed protocols before git rewrites the URL.
    git = {"GIT_CONFIG_GLOBAL": str(home / "gitconfig"), "GIT_ALLOW_PROTOCOL": "file:https"}
    install_and_run(home, commands, URL=(home / "baton").as_uri(), **git)
