"""Which tests run: a bare `pytest` runs the quick ones, and the parts of `--all` are together the whole suite."""

import ast
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.harness.selection import Part, has_only_slow_tests, parse_part

TOP = Path(__file__).resolve().parents[1]
CASES = """
import pytest

@pytest.fixture
def real(): ...

@pytest.mark.slow(but=["2025", "* R2"])
@pytest.mark.parametrize("release", ["2016", "2022", "2025", "2008 R2"])
def test_release(release): ...

@pytest.mark.slow
@pytest.mark.parametrize("seed", range(50))
def test_seed(seed): ...

def test_script(real): ...

def test_rule(): ...
"""
SCENE = "import pytest\npytestmark = pytest.mark.slow\ndef test_scene(): ..."
QUICK = {"test_release[2025]", "test_release[2008 R2]", "test_rule"}
SLOW = {
    "test_release[2016]",
    "test_release[2022]",
    "test_script",
    "test_scene",
    *(f"test_seed[{n}]" for n in range(50)),
}


def printed_by_pytest(folder: Path, *options: str, **files: str) -> str:
    return ended_pytest(folder, *options, **files).stdout


def ended_pytest(folder: Path, *options: str, **files: str) -> subprocess.CompletedProcess[str]:
    for name, code in ({"test_cases": CASES, "test_scene": SCENE} | files).items():
        (folder / f"{name}.py").write_text(code)
    (folder / "pytest.ini").write_text(f'[pytest]\npythonpath = "{TOP.as_posix()}"', encoding="utf-8")
    variables = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST")}
    variables["PYTEST_DISABLE_PLUGIN_AUTOLOAD"] = "1"
    command = [sys.executable, "-m", "pytest", "-p", "tests.harness.selection", "-rpf", *options]
    return subprocess.run(command, cwd=folder, env=variables, capture_output=True, text=True, check=False)


def passed(printed: str) -> list[str]:
    return re.findall(r"^PASSED .*::(.*)", printed, re.MULTILINE)


@pytest.mark.slow(but=["bare"])
@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        pytest.param("", QUICK, id="bare"),
        ("--all", QUICK | SLOW),
        ("-m slow", SLOW),
        ("-k scene", {"test_scene"}),
        ("test_scene.py", {"test_scene"}),
        ("test_cases.py::test_release[2016]", {"test_release[2016]"}),
        ("-p xdist.plugin -n 1", QUICK),
        ("-p xdist.plugin -n 1 --all", QUICK | SLOW),
        ("-p xdist.plugin -n 1 test_scene.py", {"test_scene"}),
    ],
)
def test_slow_tests_only_run_if_the_command_line_selects_them(
    tmp_path: Path, arguments: str, expected: set[str]
) -> None:
    printed = printed_by_pytest(tmp_path, *arguments.split())
    assert set(passed(printed)) == expected
    assert ("slow tests were left out" in printed) == (expected == QUICK)


def test_quick_run_neither_imports_a_slow_file_nor_creates_the_cases_of_a_slow_test(tmp_path: Path) -> None:
    printed = printed_by_pytest(tmp_path, "--collect-only", test_scene=f"{SCENE}\nraise ImportError")
    assert "3/6 tests collected (3 deselected) in" in printed


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "complaint"),
    [
        (CASES.replace('"* R2"', '"2019"'), "test_release has no case '2019'."),
        (SCENE.replace("slow", "slow(but=['0'])"), "put that mark on test_cases.py::test_scene itself."),
    ],
    ids=["mistyped", "on a file"],
)
def test_exception_that_names_no_case_is_an_error(tmp_path: Path, code: str, complaint: str) -> None:
    assert complaint in printed_by_pytest(tmp_path, test_cases=code)


@pytest.mark.parametrize(
    ("line", "is_slow"),
    [
        ("pytestmark = pytest.mark.slow", True),
        ("pytestmark = [needs_powershell, pytest.mark.slow]", True),
        ("pytestmark = [\n    pytest.mark.slow,\n    needs_powershell,\n]", True),
        ("pytestmark = needs_powershell\n\n\n@pytest.mark.slow\ndef test_one(): ...", False),
        ("pytestmark = [needs_powershell]\nCASES = [\n    one,\n    pytest.mark.slow,\n]", False),
        ("pytestmark = pytest.mark.parametrize('n', [0, pytest.param(1, marks=pytest.mark.slow)])", False),
    ],
)
def test_file_is_only_left_out_if_all_its_tests_are_slow(tmp_path: Path, line: str, is_slow: bool) -> None:
    path = tmp_path / "test_file.py"
    path.write_text(f"import pytest\n\n{line}\n")
    assert has_only_slow_tests(path) == is_slow


@pytest.mark.slow
def test_parts_together_run_each_test_once(tmp_path: Path) -> None:
    more = {f"test_file_{n}": f"def test_of_file_{n}(): ..." for n in range(12)}
    options = ("-p", "xdist.plugin", "-n", "1", "--all", "--part")
    parts = [passed(printed_by_pytest(tmp_path, *options, f"{number}/3", **more)) for number in (1, 2, 3)]
    assert all(parts)
    whole = QUICK | SLOW | {f"test_of_file_{n}" for n in range(12)}
    assert sorted(name for part in parts for name in part) == sorted(whole)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("part", "code"), [("1/9999", pytest.ExitCode.OK), ("1/1", pytest.ExitCode.NO_TESTS_COLLECTED)]
)
def test_only_one_of_several_parts_may_be_empty(tmp_path: Path, part: str, code: int) -> None:
    assert ended_pytest(tmp_path, "-p", "xdist.plugin", "-n", "1", "-k", "nothing", "--part", part).returncode == code


@pytest.mark.slow
def test_run_goes_on_after_tests_that_end_their_process(tmp_path: Path) -> None:
    crashing = "import os\ndef test_first(): os._exit(7)\ndef test_between(): ...\ndef test_last(): os._exit(7)"
    options = ("-p", "xdist.plugin", "-p", "tests.harness.crashes", "-n", "1", "--dist", "loadfile")
    printed = printed_by_pytest(tmp_path, *options, test_also_crashing=crashing)
    assert re.findall(r"^FAILED \S*::(\w+)", printed, re.MULTILINE) == ["test_first", "test_last"]
    assert sorted(passed(printed)) == sorted({*QUICK, "test_between"})


def test_part_of_a_file_is_the_same_in_every_run() -> None:
    assert [number for number in range(1, 9) if Part(number, 8).has("tests/test_house.py")] == [2]


@pytest.mark.parametrize("text", ["", "3", "0/8", "9/8", "1/0", "-1/8", "1/8/2", "one/two"])
def test_part_that_does_not_exist_is_refused(text: str) -> None:
    with pytest.raises(pytest.UsageError, match="Write 3/8"):
        parse_part(text)


def test_command_runs_tests_of_every_package_that_has_tests() -> None:
    has_quick_test: dict[Path, bool] = {}
    for path in (TOP / "tests").rglob("test_*.py"):
        package = path.parent.relative_to(TOP / "tests")
        if (TOP / "hvgui" / package).is_dir() and not has_quick_test.get(package):
            has_quick_test[package] = _has_test_of_command(path)
    untested = sorted(package.as_posix() for package, has_one in has_quick_test.items() if not has_one)
    assert untested == [], "Give a rule of each a table test that isn't slow."


def _has_test_of_command(path: Path) -> bool:
    if has_only_slow_tests(path):
        return False
    tree = ast.parse(path.read_text(encoding="utf-8"))
    tests = (node for node in ast.walk(tree) if getattr(node, "name", "").startswith("test_"))
    return any("pytest.mark.slow" not in map(ast.unparse, test.decorator_list) for test in tests)
