"""Programs that the installed hvgui starts don't inherit its folder of DLLs."""

import ctypes
import subprocess
import sys
from types import SimpleNamespace

import pytest

from hvgui.exchange.inventory.collector import ScriptError, start_process


def test_folder_is_cleared_while_powershell_starts_and_set_again_after_a_failure(monkeypatch):
    folders = []

    def start(*_arguments, **_options):
        raise OSError(0, f"the folder is {folders[-1]}")

    windll = SimpleNamespace(kernel32=SimpleNamespace(SetDllDirectoryW=folders.append))
    monkeypatch.setattr(ctypes, "windll", windll, raising=False)
    monkeypatch.setattr(sys, "_MEIPASS", "C:\\hvgui\\_internal", raising=False)
    monkeypatch.setattr(subprocess, "Popen", start)
    with pytest.raises(ScriptError, match="the folder is None"):
        start_process(["powershell"], subprocess.DEVNULL, subprocess.DEVNULL, subprocess.DEVNULL)
    assert folders == [None, "C:\\hvgui\\_internal"]
