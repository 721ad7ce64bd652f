"""`.ci/run` with a stand-in for the test command: what it asks of that, and what it makes of failures."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

TOP = Path(__file__).resolve().parents[2]
TEST_COMMAND = """
import os, signal, sys

is_odd = "CI" not in os.environ
if os.environ["FAILING"] == "by Ctrl+C":
    os.killpg(0, signal.SIGINT)
print("asked:", *sys.argv[1:], "|", os.environ["TZ"] if is_odd else "", os.environ["PYTEST_ADDOPTS"].split()[-1])
if ("odd" if is_odd else "all") in os.environ["FAILING"].split():
    print("FAILED tests/test_odd.py::test_dotless_i" if is_odd else "FAILED: mypy\\nERROR tests/test_b.py::test_leak")
    sys.exit(1)
"""

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="the scripts of CI are for Linux")


def ci_run(folder: Path, *arguments: str, failing: str = "") -> subprocess.CompletedProcess[str]:
    checkout = folder / "checkout"
    (checkout / ".ci").mkdir(parents=True)
    (checkout / "packaging").mkdir()
    (checkout / "packaging" / "bootstrap.py").write_text(TEST_COMMAND)
    (checkout / ".ci" / "prepare").write_text("#!/bin/sh\n")
    (checkout / ".ci" / "prepare").chmod(0o700)
    shutil.copy(TOP / ".ci" / "run", checkout / ".ci")
    programs = f"{Path(sys.executable).parent}{os.pathsep}{os.defpath}"
    variables = {"HOME": str(folder), "PATH": programs, "FAILING": failing}
    # Like a terminal, it has its own group of processes, and doesn't ignore Ctrl+C even if this run does.
    command = ["env", "--default-signal=INT", checkout / ".ci" / "run", *arguments]
    return subprocess.run(command, env=variables, capture_output=True, text=True, check=False, process_group=0)


@pytest.mark.slow
@pytest.mark.parametrize(("arguments", "part"), [((), "1/1"), (("--part", "3/8"), "3/8"), (("--part=3/8",), "3/8")])
def test_all_tests_run_and_the_odd_locale_only_repeats_the_bare_command(
    tmp_path: Path, arguments: tuple[str, ...], part: str
) -> None:
    ended = ci_run(tmp_path, *arguments)
    everything, odd = (line for line in ended.stdout.splitlines() if line.startswith("asked:"))
    assert everything.startswith(f"asked: test --all --part {part} |")
    assert odd == f"asked: test | Pacific/Kiritimati {part}"
    assert list(tmp_path.glob(".cache/*")) == []
    assert ended.returncode == 0


@pytest.mark.slow
def test_run_goes_on_after_a_failure_and_ends_with_a_list_of_all(tmp_path: Path) -> None:
    ended = ci_run(tmp_path, failing="all odd")
    assert ended.stdout.splitlines()[-6:] == [
        "Part 1/1 has failed:",
        "The checks and all tests (exit code 1)",
        "  FAILED: mypy",
        "  ERROR tests/test_b.py::test_leak",
        "The README's command in an odd locale (exit code 1)",
        "  FAILED tests/test_odd.py::test_dotless_i",
    ]


@pytest.mark.slow
@pytest.mark.parametrize("failing", ["all", "odd"])
def test_failure_of_either_stage_fails_the_run(tmp_path: Path, failing: str) -> None:
    assert ci_run(tmp_path, failing=failing).returncode == 1


@pytest.mark.slow
def test_ctrl_c_ends_the_whole_run(tmp_path: Path) -> None:
    assert ci_run(tmp_path, failing="by Ctrl+C").returncode == 130


@pytest.mark.parametrize("arguments", ["--part", "--part 9/8", "--part 0/8", "--part 1/8 -x", "tests/cli"])
def test_anything_but_a_part_is_refused_before_the_run(tmp_path: Path, arguments: str) -> None:
    ended = ci_run(tmp_path, *arguments.split())
    assert (ended.returncode, ended.stdout) == (2, "")
    assert "--part 3/8" in ended.stderr


def test_release_tries_the_packages_and_no_test_of_the_source() -> None:
    lines = (TOP / ".ci" / "release").read_text(encoding="utf-8").splitlines()
    commands = "\n".join(line for line in lines if not line.startswith("#"))
    assert "packaging/build.py" in commands
    assert "check_windows.py --short " in commands
    assert "bootstrap.py test" not in commands
