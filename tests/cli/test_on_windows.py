"""How the commands differ on Windows. Tests simulate Windows where possible."""

import errno
import subprocess
import sys
from types import SimpleNamespace

import pytest

from hvgui.cli import main, terminal
from hvgui.exchange.inventory.collector import find_powershell
from tests.harness.lazy_imports import needs_lazy_imports


@pytest.mark.parametrize(("arguments", "code"), [([], 2), (["--smoke"], 1)])
def test_windows_server_2016_shows_a_message_instead_of_the_window(monkeypatch, capsys, arguments, code):
    monkeypatch.setattr(sys, "getwindowsversion", lambda: SimpleNamespace(build=14393), raising=False)
    assert main(arguments) == code
    assert "Windows Server 2019 or later. Install hvgui on a newer computer" in capsys.readouterr().err


def test_powershell_comes_from_system32_and_never_from_the_current_folder(tmp_path, monkeypatch):
    (tmp_path / "powershell.exe").touch(0o755)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(tmp_path))
    variables = {"SYSTEMROOT": str(tmp_path / "Windows")}
    assert find_powershell(variables, "win32") is None
    real = tmp_path / "Windows" / "System32" / "WindowsPowerShell" / "v1.0" / "powershell.exe"
    real.parent.mkdir(parents=True)
    real.touch()
    assert find_powershell(variables, "win32") == str(real)


def test_invalid_argument_on_output_is_a_closed_pipe_on_windows(monkeypatch):
    def write(_text):
        raise OSError(errno.EINVAL, "Invalid argument")

    monkeypatch.setattr(terminal, "sys", SimpleNamespace(platform="win32", stdout=SimpleNamespace(write=write)))
    with pytest.raises(BrokenPipeError):
        terminal.print_line("a line")


def test_invalid_file_name_is_not_reported_as_in_use(tmp_path, capsys):
    name = "a?b.hvlab" if sys.platform == "win32" else f"{'a' * 248}.hvlab"
    assert main(["new", str(tmp_path / name)]) == 2
    assert "doesn't allow its name" in capsys.readouterr().err


@pytest.mark.slow
@needs_lazy_imports
def test_smoke_test_names_a_missing_part():
    code = "import sys; sys.modules['sqlite3'] = None; from hvgui.cli import main; sys.exit(main(['--smoke']))"
    ended = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, timeout=120, check=False)
    assert ended.returncode == 1
    assert "sqlite3" in ended.stderr.splitlines()[-1]
