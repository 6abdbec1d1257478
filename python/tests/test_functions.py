"""Functions and streams: each program in functions/ must print what PyFlink 2.3 printed, which the .out file beside it holds."""

import os
import pathlib
import subprocess

import pytest

HOME = pathlib.Path(__file__).parent
PROGRAMS = sorted((HOME / "functions").glob("*.py"))


def check(program, done):
    assert done.returncode == 0, done.stderr
    assert done.stdout == program.with_suffix(".out").read_text(encoding="utf-8")


@pytest.mark.parametrize("program", PROGRAMS, ids=lambda path: path.stem)
def test_local(weir, program, tmp_path):
    check(program, weir.call("run", "--local", "-py", program, "--output", tmp_path / "out"))


def test_a_primary_key_leaves_the_watermark_of_a_stream(weir, tmp_path):
    program, keyed = HOME / "functions" / "stream_tables.py", tmp_path / "keyed.py"
    text = program.read_text(encoding="utf-8")
    assert text.count("    .build()") == 1
    keyed.write_text(text.replace("    .build()", '    .primary_key("who").build()'), encoding="utf-8")
    check(program, weir.call("run", "--local", "-py", keyed))


@pytest.mark.parametrize("name", ["udf_module", "stream_word_count"])  # the others run on the client, or print on the node
def test_on_a_cluster(weir, cluster, name, tmp_path):
    program = HOME / "functions" / f"{name}.py"
    check(program, weir.call("run", *cluster, "-py", program, "--output", tmp_path / "out"))


@pytest.mark.skipif("WEIR_TEST_PYFLINK" not in os.environ, reason="make test-pyflink compares with the real PyFlink")
def test_real_pyflink():
    python = pathlib.Path(os.environ["WEIR_TEST_PYFLINK"])
    environment = os.environ | {"PATH": f"{python.parent}{os.pathsep}{os.environ['PATH']}"}
    subprocess.run([python, HOME / "record_functions.py"], env=environment, check=True)
