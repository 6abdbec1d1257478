"""The tests start real processes: the executable in WEIR_EXECUTABLE, which `make test-python` builds."""

import os
import pathlib
import subprocess
import sys
import textwrap

import pytest

PRELUDE = """
from pyflink.common import JobStatus
from pyflink.table import EnvironmentSettings, TableEnvironment
env = TableEnvironment.create(EnvironmentSettings.new_instance().build())
env.execute_sql("CREATE TABLE endless (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '50')")
env.execute_sql("CREATE TABLE shown (n INT) WITH ('connector' = 'print')")
"""


class Weir:
    def __init__(self, directory):
        self.executable, self.directory = os.environ["WEIR_EXECUTABLE"], pathlib.Path(directory)

    def start(self, *arguments, log=subprocess.PIPE, **options):
        path = os.pathsep.join([os.path.dirname(sys.executable), os.environ["PATH"]])  # a node needs the client's version of Python
        environment = os.environ | {"PYFLINK_CLIENT_EXECUTABLE": sys.executable, "PATH": path}
        return subprocess.Popen(
            [self.executable, *map(str, arguments)],
            cwd=self.directory, env=environment, stdout=log, stderr=log, encoding="utf-8", **options,
        )  # fmt: skip

    def call(self, *arguments):
        process = self.start(*arguments)
        try:
            out, err = process.communicate(timeout=300)
        finally:
            process.kill()
        return subprocess.CompletedProcess(arguments, process.returncode, out, err)

    def program(self, body):
        path = self.directory / "job.py"
        path.write_text(PRELUDE + textwrap.dedent(body))
        return path

    def run(self, body, *options):
        return self.call("run", *(options or ["--local"]), "-py", self.program(body))


@pytest.fixture
def weir(tmp_path):
    return Weir(tmp_path)


@pytest.fixture(scope="session")
def cluster(tmp_path_factory):
    yield from run_node(Weir(tmp_path_factory.mktemp("node")))


@pytest.fixture
def cluster_without_uploads(tmp_path_factory):
    yield from run_node(Weir(tmp_path_factory.mktemp("node")), "-Dweb.submit.enable=false")


def run_node(home, *settings):
    """Yields the options that address a node on loopback ports of its own."""
    ports = [f"-D{key}.port=0" for key in ("weir.gossip", "weir.control", "weir.raft", "taskmanager.data", "rest")]
    with open(home.directory / "log", "w") as log:
        node = home.start("start", "--data-dir", "data", "--slots", "8", *ports, *settings, log=log)
    options = ["--data-dir", home.directory / "data"]
    try:
        while home.call("list", *options).returncode != 0:
            assert node.poll() is None, (home.directory / "log").read_text()
        yield options
    finally:
        node.kill()
        node.communicate()
