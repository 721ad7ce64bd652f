"""Progress where standard error isn't a terminal."""

import pytest

from hvgui.cli import terminal


def test_no_line_is_repeated(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setattr(terminal, "_PROGRESS_INTERVAL_SECONDS", 0)
    with terminal.progress("Counting") as bar:
        for done in (1, 1, 1, 2, 2):
            bar.reached(done, 4, "VMs")
    assert capsys.readouterr().err.splitlines() == ["Counting: 25 % (VMs)", "Counting: 50 % (VMs)"]
