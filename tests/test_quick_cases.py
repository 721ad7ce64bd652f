"""Which tests run when: a bare `pytest` runs the quick ones, and `quick_cases` leaves the other cases to CI."""

import ast
import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.harness.left_to_ci import LEFT_TO_CI
from tests.harness.quick_cases import WHOLE_IN_CI

TOP = Path(__file__).resolve().parents[1]
SLOW = r"mark\.(thorough|extended)"
CASES = """
import pytest

@pytest.mark.quick_cases({names})
@pytest.mark.parametrize("release", ["2016", "2022", "2025", "2008 R2"])
def test_release(release): ...

def test_other(): ...
"""


def collected(folder: Path, names: str, *options: str) -> str:
    return printed_by_pytest(folder, names, "--collect-only", "--quiet", *options)


def printed_by_pytest(folder: Path, names: str, *options: str) -> str:
    (folder / "test_cases.py").write_text(CASES.format(names=names))
    (folder / "pytest.ini").write_text(f'[pytest]\npythonpath = "{TOP.as_posix()}"', encoding="utf-8")
    variables = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST")}
    variables["PYTEST_DISABLE_PLUGIN_AUTOLOAD"] = "1"
    command = [sys.executable, "-m", "pytest", "-p", "tests.harness.quick_cases", *options]
    return subprocess.run(command, cwd=folder, env=variables, capture_output=True, text=True, check=False).stdout


@pytest.mark.quick_cases("bare")
@pytest.mark.parametrize(
    ("arguments", "passed_count", "has_note"),
    [
        pytest.param("", 2, True, id="bare"),
        ("-k release", 1, True),
        ("-m thorough", 3, False),
        ("--all", 5, False),
        ("test_cases.py", 5, False),
        ("test_cases.py::test_release[2016]", 1, False),
        ("-p xdist.plugin -n 1", 2, True),
        ("-p xdist.plugin -n 1 -m thorough", 3, False),
        ("-p xdist.plugin -n 1 --all", 5, False),
        ("-p xdist.plugin -n 1 test_cases.py", 5, False),
    ],
)
def test_thorough_tests_run_only_if_a_path_or_a_mark_selects_them(
    tmp_path: Path, arguments: str, passed_count: int, has_note: bool
) -> None:
    printed = printed_by_pytest(tmp_path, "'2025'", *arguments.split())
    assert f" {passed_count} passed" in printed
    assert ("tests were left out" in printed) == has_note


def test_only_the_cases_that_are_not_named_are_thorough(tmp_path: Path) -> None:
    printed = collected(tmp_path, "'2025', '* R2'", "-m", "thorough")
    assert re.findall(r"::(.*)", printed) == ["test_release[2016]", "test_release[2022]"]


def test_quick_run_does_not_create_the_cases_of_a_thorough_test(tmp_path: Path) -> None:
    sweep = "import pytest\n@pytest.mark.thorough\n@pytest.mark.parametrize('n', range(50))\ndef test_seed(n): ..."
    (tmp_path / "test_seeds.py").write_text(sweep)
    assert "2/5 tests collected" in collected(tmp_path, "'2025'")


def test_name_of_no_case_is_an_error(tmp_path: Path) -> None:
    assert "test_release has no case '2019'." in collected(tmp_path, "'2025', '2019'")


def test_ci_keeps_a_part_of_each_sweep_and_all_cases_of_a_guard(tmp_path: Path) -> None:
    sweep = "import pytest\n@pytest.mark.thorough\n@pytest.mark.parametrize('n', range({}))\ndef test_{}(n): ..."
    guards = tmp_path / "tests" / "real_cluster" / "steps"
    guards.mkdir(parents=True)
    (guards / "test_gate.py").write_text(sweep.format(2, "guard"))
    (tmp_path / "test_seeds.py").write_text(sweep.format(12, "seed"))
    printed = collected(tmp_path, "'2025'", "-m", "thorough and not release")
    assert set(re.findall(r"::(.*)", printed)) == {"test_seed[0]", "test_seed[10]", "test_guard[0]", "test_guard[1]"}


def test_no_guard_has_moved_away_from_its_exception() -> None:
    assert [path for path in WHOLE_IN_CI if not (TOP / path).exists()] == []


SCENE = "import pytest\n@pytest.mark.quick_cases('0')\n@pytest.mark.parametrize('n', [0, 1])\ndef test_scene(n): ..."
NEW_FEATURE = """
import pytest

@pytest.fixture
def real(): ...

def test_rule(): ...

def test_script(real): ...

@pytest.mark.extended
@pytest.mark.quick_cases("0")
@pytest.mark.parametrize("n", [0, 1])
def test_slow(n): ...
"""
EXTENDED = {"test_scene[0]", "test_script", "test_slow[0]"}
THOROUGH = {"test_scene[1]", "test_slow[1]"}


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        pytest.param((), {"test_rule"}, id="bare"),
        pytest.param(("-m", "extended"), EXTENDED, id="extended"),
        pytest.param(("-m", "release"), THOROUGH, id="release"),
        pytest.param(("-m", "not thorough", "--all"), {"test_rule", *EXTENDED, *THOROUGH}, id="all"),
    ],
)
@pytest.mark.quick_cases("bare", "extended")
def test_new_test_is_in_the_command_unless_it_is_slow_and_never_waits_for_a_release(
    tmp_path: Path, options: tuple[str, ...], expected: set[str]
) -> None:
    for path, code in {"new_feature/test_rules.py": NEW_FEATURE, "stories/nodes/test_scenes.py": SCENE}.items():
        file = tmp_path / "tests" / path
        file.parent.mkdir(parents=True)
        file.write_text(code)
    assert set(re.findall(r"^tests/.*::(.*)", collected(tmp_path, "'2025'", *options), re.MULTILINE)) == expected


def test_scenes_that_are_left_to_ci_exist_and_are_no_whole_package() -> None:
    assert [path for path in LEFT_TO_CI if not (TOP / path).exists()] == [], "moved or deleted"
    packages = [path for path in LEFT_TO_CI if (TOP / "hvgui" / path.removeprefix("tests/")).is_dir()]
    assert packages == [], "The tests of its rules would be left out too. Name its scenes, or mark them."


def test_command_runs_tests_of_every_package_that_has_tests() -> None:
    has_quick_test: dict[Path, bool] = {}
    for path in (TOP / "tests").rglob("test_*.py"):
        package = path.parent.relative_to(TOP / "tests")
        if (TOP / "hvgui" / package).is_dir() and not has_quick_test.get(package):
            has_quick_test[package] = _has_test_of_command(path)
    untested = sorted(package.as_posix() for package, has_one in has_quick_test.items() if not has_one)
    assert untested == [], "Give a rule of each a table test that isn't slow."


def _has_test_of_command(path: Path) -> bool:
    source = path.read_text(encoding="utf-8")
    if path.relative_to(TOP).as_posix().startswith(LEFT_TO_CI) or re.search(rf"^pytestmark.*{SLOW}", source, re.M):
        return False
    tests = (node for node in ast.walk(ast.parse(source)) if getattr(node, "name", "").startswith("test_"))
    return any(not re.search(SLOW, " ".join(map(ast.unparse, test.decorator_list))) for test in tests)
