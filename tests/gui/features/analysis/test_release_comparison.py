"""The bars of a comparison of releases: their values are whole sentences, and none is cut off."""

from __future__ import annotations

import pytest
from PySide6.QtWidgets import QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.results.what_if import Interruptions, ReleaseCourse
from hvgui.gui.features.analysis.what_if import release_comparison
from hvgui.gui.features.analysis.what_if.release_comparison import ReleaseBars, in_words


@pytest.mark.parametrize(
    ("found", "words"),
    [
        (Interruptions(0, 0.0, ()), "no interruption"),
        (Interruptions(1, 52.0, ()), "52 s, one VM"),
        (Interruptions(1, 52.0, ("A",)), "52 s, one VM, which stays offline"),
        (Interruptions(18, 52.0, ("A",)), "52 s, 18 VMs, 1 stays offline"),
        (Interruptions(18, 52.0, ("A", "B")), "52 s, 18 VMs, 2 stay offline"),
    ],
)
def test_interruption_shows_its_number_of_vms(found: Interruptions, words: str) -> None:
    assert in_words(found) == words


def test_longest_bar_leaves_room_for_its_label(qtbot: QtBot, monkeypatch: pytest.MonkeyPatch) -> None:
    lengths: list[tuple[float, str]] = []
    monkeypatch.setattr(
        release_comparison,
        "paint_labelled_bar",
        lambda _, line, length, __, words: lengths.append((line.width() - length, words)),
    )
    home = QWidget()
    qtbot.addWidget(home)
    bars = ReleaseBars("2022", home)
    bars.resize(680, 240)
    bars.show_courses((ReleaseCourse("2022", Interruptions(7_812, 1_800.0, tuple(map(str, range(3_000))))),))
    bars.grab()
    room, words = lengths[0]
    assert room > bars.fontMetrics().horizontalAdvance(words)
