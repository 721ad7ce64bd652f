"""The tour leaves its sentence in view, and changes no more than it has to."""

from __future__ import annotations

import pytest
from PySide6.QtWidgets import QDialog
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.building.samples import sample
from hvgui.gui.shell.tour.restoring import needs_to_restore
from hvgui.gui.shell.tour.strip import place_below


@pytest.mark.parametrize(
    ("y", "height", "least", "expected"),
    [(200, 300, 100, (200, 300)), (20, 300, 100, (120, 300)), (20, 580, 100, (120, 480)), (20, 580, 520, (80, 520))],
    ids=["is below already", "is moved", "is made lower", "stands on the screen's edge"],
)
def test_dialog_is_kept_below_the_strip(
    qtbot: QtBot, y: int, height: int, least: int, expected: tuple[int, int]
) -> None:
    dialog = QDialog()
    qtbot.addWidget(dialog)
    dialog.setMinimumHeight(least)
    dialog.resize(400, height)
    dialog.move(0, y)
    place_below(dialog, 120, 600)
    assert (dialog.y(), dialog.height()) == expected


def test_nothing_is_restored_after_a_topic_that_changed_nothing() -> None:
    record = sample("article-lab")
    cluster = Cluster(record)
    assert not [obstacle for need in needs_to_restore(record) if (obstacle := need(cluster))]
