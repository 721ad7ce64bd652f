"""bootstrap.py: what the first start installs, what the second one skips, and its error messages."""

import ast
import os
import re
import runpy
import subprocess
import sys
import tomllib
from importlib import metadata
from importlib.util import find_spec
from pathlib import Path
from types import SimpleNamespace

import pytest
from dev_setup import commands, environment, libraries, static_checks, system_packages
from dev_setup.console import ROOT, SetupError, run_with_progress
from dev_setup.environment import Environment
from dev_setup.libraries import FOR_QT, FOR_X, Library
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

ABSENT = Library("libof-no-system.so.9", "libabsent9", "absent-libs", "absent")


class Installer:
    """Replaces apt and pip. It records the commands and returns prepared results."""

    def __init__(self, *answers: str | None) -> None:
        self.commands: list[list[str]] = []
        self._answers = list(answers)

    def __call__(self, command: list[str], _stages: object, _log: Path, _env: dict[str, str]) -> str | None:
        self.commands.append(command)
        return self._answers.pop(0) if self._answers else None


@pytest.fixture
def apt(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Installer:
    """A Debian with package lists, on which the library loads after an installation."""
    installer = Installer()
    (tmp_path / "mirror_Packages").touch()
    monkeypatch.setattr(system_packages, "run_with_progress", installer)
    monkeypatch.setattr(system_packages, "_APT_LISTS", tmp_path)
    monkeypatch.setattr(system_packages, "missing", lambda wanted: [] if installer.commands else list(wanted))
    monkeypatch.setattr(system_packages, "_has_venv", lambda: True)
    return installer


def on_system_with(monkeypatch: pytest.MonkeyPatch, *programs: str, root: bool) -> None:
    monkeypatch.setattr("shutil.which", lambda name: f"/usr/bin/{name}" if name in programs else None)
    monkeypatch.setattr(os, "geteuid", lambda: 0 if root else 1000, raising=False)


def test_missing_libraries_are_detected() -> None:
    assert libraries.missing((ABSENT,)) == [ABSENT]
    assert libraries.missing(()) == []


def test_x_display_needs_its_own_libraries(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "platform", "linux")
    monkeypatch.delenv("WAYLAND_DISPLAY", raising=False)
    monkeypatch.setenv("DISPLAY", ":7")
    assert libraries.needed_for_window() == (*FOR_QT, *FOR_X)
    assert libraries.needed_for_tests() == FOR_QT


@pytest.mark.parametrize("platform", ["win32", "darwin"])
def test_windows_and_macos_need_no_libraries_and_have_a_display(monkeypatch: pytest.MonkeyPatch, platform: str) -> None:
    monkeypatch.setattr(sys, "platform", platform)
    for name in ("DISPLAY", "WAYLAND_DISPLAY", "QT_QPA_PLATFORM"):
        monkeypatch.delenv(name, raising=False)
    assert libraries.needed_for_window() == libraries.needed_for_tests() == ()
    assert libraries.has_display()


@pytest.mark.skipif(os.name != "posix", reason="apt and sudo are of Unix")
class TestSystemPackages:
    def test_root_installs_with_apt(self, monkeypatch: pytest.MonkeyPatch, apt: Installer, tmp_path: Path) -> None:
        on_system_with(monkeypatch, "apt-get", root=True)
        system_packages.install_missing((ABSENT,), tmp_path, venv=True)
        assert apt.commands == [["apt-get", "install", "-y", "--no-install-recommends", "libabsent9"]]

    def test_regular_user_installs_with_noninteractive_sudo(
        self, monkeypatch: pytest.MonkeyPatch, apt: Installer, tmp_path: Path
    ) -> None:
        on_system_with(monkeypatch, "apt-get", "sudo", root=False)
        monkeypatch.setattr(system_packages, "is_interactive", lambda: False)
        system_packages.install_missing((ABSENT,), tmp_path, venv=True)
        assert apt.commands[0][:3] == ["sudo", "-n", "apt-get"]

    def test_without_sudo_the_command_for_root_is_named(
        self, monkeypatch: pytest.MonkeyPatch, apt: Installer, tmp_path: Path
    ) -> None:
        on_system_with(monkeypatch, "apt-get", root=False)
        with pytest.raises(SetupError, match=r"requires root: 'apt-get install .* libabsent9'"):
            system_packages.install_missing((ABSENT,), tmp_path, venv=True)
        assert apt.commands == []

    def test_no_privileges_are_needed_when_nothing_is_missing(
        self, monkeypatch: pytest.MonkeyPatch, apt: Installer, tmp_path: Path
    ) -> None:
        on_system_with(monkeypatch, root=False)
        system_packages.install_missing((), tmp_path, venv=True)
        assert apt.commands == []

    def test_debians_missing_ensurepip_comes_with_its_venv_package(
        self, monkeypatch: pytest.MonkeyPatch, apt: Installer, tmp_path: Path
    ) -> None:
        on_system_with(monkeypatch, "apt-get", root=True)
        monkeypatch.setattr(system_packages, "_has_venv", lambda: False)
        system_packages.install_missing((), tmp_path, venv=True)
        assert apt.commands[0][-1] == f"python3.{sys.version_info.minor}-venv"

    def test_venv_package_is_not_needed_once_the_environment_exists(
        self, monkeypatch: pytest.MonkeyPatch, apt: Installer, tmp_path: Path
    ) -> None:
        on_system_with(monkeypatch, "apt-get", root=True)
        monkeypatch.setattr(system_packages, "_has_venv", lambda: False)
        system_packages.install_missing((), tmp_path, venv=False)
        assert apt.commands == []

    def test_missing_package_lists_are_fetched_first(
        self, monkeypatch: pytest.MonkeyPatch, apt: Installer, tmp_path: Path
    ) -> None:
        on_system_with(monkeypatch, "apt-get", root=True)
        (tmp_path / "mirror_Packages").unlink()
        system_packages.install_missing((ABSENT,), tmp_path, venv=True)
        assert [command[1] for command in apt.commands] == ["update", "install"]

    def test_stale_package_lists_are_refreshed_and_failure_gives_a_clear_error(
        self, monkeypatch: pytest.MonkeyPatch, apt: Installer, tmp_path: Path
    ) -> None:
        on_system_with(monkeypatch, "apt-get", root=True)
        apt._answers = ["E: gone", None, "E: Unable to locate package libabsent9"]
        with pytest.raises(SetupError, match=r"apt couldn't install libabsent9 \(E: Unable to locate") as caught:
            system_packages.install_missing((ABSENT,), tmp_path, venv=True)
        assert [command[1] for command in apt.commands] == ["install", "update", "install"]
        assert "\n" not in str(caught.value)

    @pytest.mark.parametrize(
        ("program", "output"),
        [
            ("dnf", "sudo dnf install absent-libs"),
            ("pacman", "sudo pacman -S absent"),
            ("zypper", "Install the packages of your system that contain them"),
        ],
    )
    def test_other_systems_are_told_what_to_install(
        self, monkeypatch: pytest.MonkeyPatch, apt: Installer, tmp_path: Path, program: str, output: str
    ) -> None:
        on_system_with(monkeypatch, program, root=True)
        with pytest.raises(SetupError, match=re.escape(output)) as caught:
            system_packages.install_missing((ABSENT,), tmp_path, venv=True)
        assert ABSENT.file in str(caught.value)
        assert apt.commands == []


@pytest.fixture
def pip(monkeypatch: pytest.MonkeyPatch) -> Installer:
    installer = Installer()
    monkeypatch.setattr(environment, "run_with_progress", installer)
    return installer


@pytest.fixture
def empty_venv(tmp_path: Path) -> Environment:
    """An empty virtual environment, as the venv module creates it."""
    made = Environment(tmp_path / "venv")
    made.programs.mkdir(parents=True)
    made.python.touch()
    version = ".".join(str(part) for part in sys.version_info[:3])
    home = Path(getattr(sys, "_base_executable", sys.executable)).parent
    (made.folder / "pyvenv.cfg").write_text(f"home = {home}\nversion = {version}\n")
    return made


def test_what_was_installed_is_not_installed_again(pip: Installer, empty_venv: Environment) -> None:
    assert not empty_venv.has("")
    empty_venv.install("test")
    assert empty_venv.has("")
    assert empty_venv.has("test")
    assert pip.commands[0][-4:] == ["-c", str(environment.CONSTRAINTS), "-e", ".[test]"]


def test_run_does_not_install_the_test_tools(pip: Installer, empty_venv: Environment) -> None:
    empty_venv.install("")
    assert empty_venv.has("")
    assert not empty_venv.has("test")


def test_new_pins_are_installed(
    monkeypatch: pytest.MonkeyPatch, pip: Installer, empty_venv: Environment, tmp_path: Path
) -> None:
    empty_venv.install("")
    other = tmp_path / "constraints.txt"
    other.write_text("numpy==2.4.6\n")
    monkeypatch.setattr(environment, "CONSTRAINTS", other)
    assert not empty_venv.has("")


@pytest.mark.parametrize("content", ["", "[1]", "{not json", '{"state": 3}'])
def test_damaged_stamp_causes_a_reinstall(pip: Installer, empty_venv: Environment, content: str) -> None:
    empty_venv.install("")
    (empty_venv.folder / "hvgui-set-up.json").write_text(content)
    assert not empty_venv.has("")


def test_environment_is_recreated_after_a_python_upgrade(
    monkeypatch: pytest.MonkeyPatch, pip: Installer, empty_venv: Environment
) -> None:
    empty_venv.install("")
    config = empty_venv.folder / "pyvenv.cfg"
    config.write_text(re.sub(r"version = .*", "version = 3.1.4", config.read_text()))
    assert not empty_venv.has("")


def test_unreachable_index_gives_a_clear_error_and_leaves_no_stamp(
    monkeypatch: pytest.MonkeyPatch, empty_venv: Environment
) -> None:
    refusal = "ERROR: Could not find a version that satisfies the requirement hatchling"
    monkeypatch.setattr(environment, "run_with_progress", Installer(refusal))
    with pytest.raises(SetupError, match=r"Could not find a version.*pip config list.*run this again") as caught:
        empty_venv.install("")
    assert "\n" not in str(caught.value)
    assert not empty_venv.has("")


def test_unwritable_folder_gives_a_clear_error(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    with pytest.raises(SetupError, match=r"couldn't create a virtual environment.*HVGUI_VENV"):
        Environment(tmp_path / "file" / "venv").install("")


def test_variable_selects_the_environment_folder(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("HVGUI_VENV", str(tmp_path / "elsewhere"))
    assert environment.current().folder == tmp_path / "elsewhere"
    monkeypatch.delenv("HVGUI_VENV")
    assert environment.current().folder == ROOT / ".venv"


@pytest.fixture
def started(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> list[list[str]]:
    """The commands that `run` would execute, with everything installed and no terminal."""
    begun: list[list[str]] = []

    def fake_exec(command: list[str], folder: Path | None = None) -> int:
        begun.append(command[1:])
        return 0

    monkeypatch.setattr(commands, "_exec", fake_exec)
    monkeypatch.setattr(commands, "prepare", lambda *_args, **_named: Environment(tmp_path))
    monkeypatch.setattr(commands, "is_interactive", lambda: False)
    monkeypatch.setattr(static_checks, "system_dependent_files", lambda _: ["hvgui/cli/terminal.py"])
    monkeypatch.setattr(sys, "platform", "linux")
    for name in ("DISPLAY", "WAYLAND_DISPLAY", "QT_QPA_PLATFORM"):
        monkeypatch.delenv(name, raising=False)
    return begun


REHEARSED = ["-m", "hvgui", "rehearse", "resources/scenarios/article-experiment.toml"]


def test_run_opens_the_window(monkeypatch: pytest.MonkeyPatch, started: list[list[str]]) -> None:
    monkeypatch.setenv("DISPLAY", ":0")
    assert commands.main(["run"], "") == 0
    assert started == [["-m", "hvgui"]]


def test_run_passes_its_arguments_to_hvgui(started: list[list[str]]) -> None:
    assert commands.main(["run", "--version"], "") == 0
    assert started == [["-m", "hvgui", "--version"]]


def test_without_a_display_run_says_so_and_rehearses(
    started: list[list[str]], capsys: pytest.CaptureFixture[str]
) -> None:
    assert commands.main(["run"], "") == 0
    assert "there is no display" in capsys.readouterr().out
    assert started == [REHEARSED]


@pytest.mark.parametrize(("answer", "begun"), [("", [REHEARSED]), ("y", [REHEARSED]), ("No", [])])
def test_at_a_terminal_run_asks_first(
    monkeypatch: pytest.MonkeyPatch, started: list[list[str]], answer: str, begun: list[list[str]]
) -> None:
    monkeypatch.setattr(commands, "is_interactive", lambda: True)
    monkeypatch.setattr("builtins.input", lambda _question: answer)
    assert commands.main(["run"], "") == 0
    assert started == begun


@pytest.mark.parametrize("failing", ["ruff", "linux", "win32", "darwin", "lint-imports", "pytest", ""])
def test_every_check_runs_even_if_one_fails_and_pytest_comes_last(
    monkeypatch: pytest.MonkeyPatch, started: list[list[str]], capsys: pytest.CaptureFixture[str], failing: str
) -> None:
    checked: list[str] = []

    def finish(command: list[str], **_named: object) -> subprocess.CompletedProcess[str]:
        words = " ".join(command[1:] if command[1] == "-m" else [Path(command[0]).name])
        checked.append(words)
        return subprocess.CompletedProcess(command, 1 if failing and failing in words else 0, f"{words} said this")

    monkeypatch.setattr(subprocess, "run", finish)
    monkeypatch.setattr(os, "cpu_count", lambda: 2)
    monkeypatch.setattr(static_checks, "sys", SimpleNamespace(platform="linux"))
    monkeypatch.setenv("CI", "true")
    assert commands.main(["test", "-x"], "") == (1 if failing else 0)
    checked.remove("-m pytest --collect-only --quiet -x")
    *before, last = checked
    mypy = [f"-m mypy --platform {one} --cache-dir .mypy_cache/{one}" for one in ("linux", "win32", "darwin")]
    mypy[1:] = [f"{words} --follow-imports silent hvgui/cli/terminal.py" for words in mypy[1:]]
    assert sorted(before) == sorted(["-m ruff check", "-m ruff format --check", "lint-imports", *mypy])
    assert last == "-m pytest -n 3 --dist loadfile --no-loadscope-reorder -x"
    printed = capsys.readouterr().out
    for words in before:
        assert (f"{words} said this" in printed) == bool(failing and failing in words)
    assert printed.count(": passed") + printed.count(" said this") == len(before)
    checked.clear()
    monkeypatch.delenv("CI")
    assert commands.main(["test"], "") == (0 if failing in ("linux", "win32", "darwin", "") else 1)
    assert checked[-1] == last.replace("-x", "--assert=plain --showlocals")
    assert [words for words in checked if "mypy" in words] == []
    assert commands.main(["test", "--all"], "") == (1 if failing else 0)
    assert sorted(words for words in checked if "mypy" in words) == sorted(mypy)


@pytest.mark.parametrize(
    ("part", "has_mypy"),
    [("--part 8/8", True), ("--part=2/2", True), ("--part 1/8", False), ("--part=1/11", False)],
)
def test_only_the_last_part_runs_mypy(
    monkeypatch: pytest.MonkeyPatch, started: list[list[str]], part: str, has_mypy: bool
) -> None:
    asked: list[list[str]] = []

    def finish(command: list[str], **_named: object) -> subprocess.CompletedProcess[str]:
        asked.append(command)
        return subprocess.CompletedProcess(command, 0, "")

    monkeypatch.setattr(subprocess, "run", finish)
    assert commands.main(["test", "--all", *part.split()], "") == 0
    assert any("mypy" in command for command in asked) == has_mypy
    assert " ".join(asked[-1]).endswith(f"--all {part}")


def test_warning_of_a_check_that_passes_is_shown(
    monkeypatch: pytest.MonkeyPatch, started: list[list[str]], capsys: pytest.CaptureFixture[str]
) -> None:
    said = "Warning: an option is deprecated."
    monkeypatch.setattr(subprocess, "run", lambda command, **_: subprocess.CompletedProcess(command, 0, said))
    assert commands.main(["test"], "") == 0
    assert said in capsys.readouterr().out


@pytest.mark.parametrize(("cores", "processes"), [(None, "0"), (1, "0"), (2, "3"), (64, "4")])
def test_tests_run_in_parallel_on_several_cores(
    monkeypatch: pytest.MonkeyPatch, started: list[list[str]], cores: int | None, processes: str
) -> None:
    asked: list[list[str]] = []

    def finish(command: list[str], **_named: object) -> subprocess.CompletedProcess[str]:
        asked.append(command)
        return subprocess.CompletedProcess(command, 0, "")

    monkeypatch.setattr(subprocess, "run", finish)
    monkeypatch.setattr(os, "cpu_count", lambda: cores)
    assert commands.main(["test"], "") == 0
    assert [command[command.index("-n") + 1] for command in asked if "-n" in command] == [processes]


@pytest.mark.parametrize("code", [0, 1])
def test_coverage_runs_only_pytest_with_its_reports(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, code: int) -> None:
    extras, ran = [], []
    monkeypatch.setattr(commands, "prepare", lambda extra: extras.append(extra) or Environment(tmp_path))
    monkeypatch.setattr(
        subprocess, "run", lambda line, **_: ran.append(line) or subprocess.CompletedProcess(line, code)
    )
    assert commands.main(["coverage", "tests/cli"], "") == code
    assert extras == ["test,coverage"]
    (line,) = ran
    assert line[-5:] == ["--all", "--cov", "--cov-report=term", "--cov-report=html", "tests/cli"]


@pytest.mark.skipif(not (ROOT / ".pre-commit-config.yaml").exists(), reason="this isn't a complete checkout")
def test_pre_commit_uses_the_pinned_ruff() -> None:
    pin = re.findall(r"^ruff==\S+", environment.CONSTRAINTS.read_text(encoding="utf-8"), re.MULTILINE)
    assert re.findall(r"ruff==[\d.]+", (ROOT / ".pre-commit-config.yaml").read_text(encoding="utf-8")) == pin * 2


def test_unknown_command_lists_the_known_ones(capsys: pytest.CaptureFixture[str]) -> None:
    assert commands.main(["instal"], "") == 2
    assert capsys.readouterr().err == "Unknown command 'instal'. Available: run, test, coverage, prepare.\n"


def test_setup_failure_is_reported_without_a_traceback(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def refuse(_arguments: list[str]) -> int:
        raise SetupError("No network.")

    monkeypatch.setattr(commands, "test", refuse)
    assert commands.main(["test"], "") == 2
    assert capsys.readouterr().err == "No network.\n"


@pytest.mark.parametrize("script", ["bootstrap.py", "build.py"])
@pytest.mark.parametrize("minor", [11, 16])
def test_another_python_is_told_which_version_to_use(monkeypatch, capsys, script: str, minor: int) -> None:
    monkeypatch.setattr(sys, "version_info", (3, minor, 2))
    with pytest.raises(SystemExit, match="2"):
        runpy.run_path(str(ROOT / "packaging" / script), run_name="__main__")
    assert capsys.readouterr().err.startswith(f"hvgui needs Python 3.15; this is Python 3.{minor}. Install Python 3.15")


def test_old_python_can_parse_the_bootstrap_script() -> None:
    source = (ROOT / "packaging" / "bootstrap.py").read_text(encoding="utf-8")
    ast.parse(source, feature_version=(3, 4))
    assert not re.search(r"\bf['\"]", source)


def test_setup_uses_only_the_standard_library() -> None:
    imported = set()
    for path in (ROOT / "packaging" / "dev_setup").glob("*.py"):
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Import):
                imported |= {alias.name.partition(".")[0] for alias in node.names}
            elif isinstance(node, ast.ImportFrom) and node.module:
                imported.add(node.module.partition(".")[0])
    assert imported - sys.stdlib_module_names == {"dev_setup"}


def test_each_stage_gets_one_line_and_the_log_gets_all(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    said = ["noise", "Collecting numpy", "  Downloading numpy", "Collecting rich", "ERROR: no index", "ERROR: later"]
    talk = f"print(*{said}, sep=chr(10)); raise SystemExit(1)"
    log = tmp_path / "logs" / "pip.log"
    problem = run_with_progress([sys.executable, "-c", talk], environment._PIP_STAGES, log, dict(os.environ))
    assert problem == "ERROR: no index"
    assert capsys.readouterr().out == "  Downloading the packages\n"
    assert log.read_text().splitlines() == said


def _pins() -> list[Requirement]:
    lines = environment.CONSTRAINTS.read_text(encoding="utf-8").splitlines()
    return [Requirement(line) for line in lines if "==" in line and not line.startswith("#")]


def test_each_package_has_exactly_one_pin() -> None:
    names = [canonicalize_name(pin.name) for pin in _pins()]
    assert sorted(names) == sorted(set(names))


@pytest.mark.slow
@pytest.mark.skipif(find_spec("importlinter") is None, reason="the linters aren't installed, as under Wine")
def test_everything_that_gets_installed_is_pinned() -> None:
    pinned = {canonicalize_name(pin.name) for pin in _pins()}
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    waiting = [Requirement(text) for text in project["dependencies"] + project["optional-dependencies"]["test"]]
    needed: set[str] = set()
    while waiting:
        requirement = waiting.pop()
        name = canonicalize_name(requirement.name)
        if name in needed or (requirement.marker and not requirement.marker.evaluate({"extra": ""})):
            continue
        needed.add(name)
        waiting += [Requirement(text) for text in metadata.requires(requirement.name) or ()]
    assert needed - pinned == set()
