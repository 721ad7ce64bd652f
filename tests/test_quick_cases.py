"""Which tests run when: a bare `pytest` runs the quick ones, and `quick_cases` leaves the other cases to CI."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.harness.center_tests import CENTER, LEFT_TO_CI, is_extended
from tests.harness.quick_cases import WHOLE_IN_CI

TOP = Path(__file__).resolve().parents[1]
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


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        pytest.param((), {"test_law"}, id="bare"),
        pytest.param(("-m", "extended"), {"test_page[0]"}, id="extended"),
        pytest.param(("-m", "release"), {"test_page[1]"}, id="release"),
        pytest.param(("-m", "not thorough", "--all"), {"test_law", "test_page[0]", "test_page[1]"}, id="all"),
    ],
)
@pytest.mark.quick_cases("bare", "extended")
def test_quick_tests_outside_the_center_are_extended_and_never_wait_for_a_release(
    tmp_path: Path, options: tuple[str, ...], expected: set[str]
) -> None:
    page = "import pytest\n@pytest.mark.quick_cases('0')\n@pytest.mark.parametrize('n', [0, 1])\ndef test_page(n): ..."
    for path, code in {"engine/test_laws.py": "def test_law(): ...", "stories/test_pages.py": page}.items():
        file = tmp_path / "tests" / path
        file.parent.mkdir(parents=True)
        file.write_text(code)
    assert set(re.findall(r"^tests/.*::(.*)", collected(tmp_path, "'2025'", *options), re.MULTILINE)) == expected


def test_command_runs_tests_of_every_package() -> None:
    files = [path.relative_to(TOP).as_posix() for path in (TOP / "tests").rglob("test_*.py")]
    assert [start for start in CENTER if not any(file.startswith(start) for file in files)] == [], "moved or deleted"
    assert {test.partition("::")[0] for test in LEFT_TO_CI} <= set(files), "moved or deleted"
    folders = {"/".join(file.split("/")[1:-1][:2]) for file in files}
    packages = {folder for folder in folders if folder and (TOP / "hvgui" / folder).is_dir()}
    center = [file for file in files if not is_extended(file)]
    untested = {package for package in packages if not any(file.startswith(f"tests/{package}/") for file in center)}
    assert not untested, "Add a quick file of each to tests/harness/center_tests.py."
