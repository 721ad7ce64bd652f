"""`hvgui --smoke`, which tests an installation."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import hvgui
from hvgui import cli, shipped
from hvgui.gui.shell.smoke_test import check_self_test_is_installed
from tests.harness.lazy_imports import needs_lazy_imports

ROOT = Path(hvgui.__file__).parents[1]


def smoke(home: Path, code: str, folder: Path | None = None) -> subprocess.CompletedProcess[str]:
    """Run some code and then the smoke test in a new process, with the given home folder."""
    names = ("HOME", "XDG_DATA_HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_CACHE_HOME")
    run = (
        f"import sys\n{code}\nfrom hvgui.cli import main\nif __name__ == '__main__':\n    sys.exit(main(['--smoke']))\n"
    )
    script = home / "smoke.py"
    script.write_text(run, encoding="utf-8")
    return subprocess.run(
        [sys.executable, str(script)],
        env={**os.environ, "PYTHONPATH": str(ROOT), **{name: str(home / name) for name in names}},
        cwd=folder,
        capture_output=True,
        text=True,
        timeout=300,
        check=False,
    )


@pytest.mark.slow
def test_smoke_test_migrates_a_vm_and_leaves_no_files(tmp_path: Path) -> None:
    ended = smoke(tmp_path, "", folder=Path("/") if os.name == "posix" else None)
    assert (ended.returncode, ended.stderr) == (0, "")
    painted, opened, forecast, arrived, self_test = ended.stdout.splitlines()
    assert painted == "The window was painted."
    assert opened == "The sample article-lab was opened."
    assert forecast == "The forecast for FS01 came from a separate process."
    assert arrived.startswith("FS01 was migrated to NODE2 in ")
    assert self_test == "Help > Test this computer is installed. It wasn't run."
    assert [path.name for path in tmp_path.rglob("*") if path.suffix in {".hvlab", ".conf", ".ini"}] == []


NEVER_OPENS = (
    "from hvgui.gui.shell import smoke_test as smoke\nfrom hvgui.gui.shell.application import Application\n"
    "Application.open_first = lambda *_: setattr(smoke, '_TIMEOUT_SECONDS', 0.05)"
)
LACKS_SAMPLES = (
    "from hvgui import shipped\nfrom pathlib import Path\n"
    "shipped.shipped_folder = lambda: Path(__file__).parent / 'nowhere'\n"
)
IS_REFUSED = (
    "from hvgui.lab.running.session import Session\nfrom concurrent.futures import Future\n"
    "def submit(*_):\n    answer = Future()\n    answer.set_exception(RuntimeError('not today'))\n    return answer\n"
    "Session.submit = submit"
)
NO_PROCESS = (
    "from hvgui.lab.workers import process_pool\n"
    "def none(*_, **__):\n    raise OSError('no more processes')\n"
    "process_pool.ProcessPoolExecutor = type('Pool', (), {'__init__': none})"
)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("code", "sentence"),
    [
        (NEVER_OPENS, "Waited 50 ms for the sample article-lab to open"),
        (LACKS_SAMPLES, "This installation of hvgui lacks its file"),
        (IS_REFUSED, "The live migration of FS01 failed: not today"),
        (NO_PROCESS, "Forecasts don't run in a separate process"),
        pytest.param("sys.modules['pyqtgraph'] = None", "pyqtgraph", marks=needs_lazy_imports),
    ],
)
def test_failure_gives_a_clear_error(tmp_path: Path, code: str, sentence: str) -> None:
    ended = smoke(tmp_path, code)
    assert ended.returncode == 1
    assert ended.stderr.splitlines()[-1].startswith("hvgui: the smoke test failed: ")
    assert sentence in ended.stderr.splitlines()[-1]


@pytest.mark.slow
def test_smoke_test_misses_each_script_of_the_self_test(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    check_self_test_is_installed()
    for name in ("self_test", "collector"):
        shutil.copytree(shipped.shipped_file(name), tmp_path / name)
    monkeypatch.setattr(shipped, "shipped_folder", lambda: tmp_path)
    for script in [*tmp_path.glob("self_test/*"), *tmp_path.glob("collector/*.ps1")]:
        script.unlink()
        with pytest.raises(FileNotFoundError, match=script.name):
            check_self_test_is_installed()
        script.touch()


def test_smoke_test_takes_no_file(capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit) as end:
        cli.main(["--smoke", "small-business"])
    assert end.value.code == 2
    assert "--smoke uses its own sample" in capsys.readouterr().err
