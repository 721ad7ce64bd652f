"""Random failures in the window: selecting them, watching them occur, and stopping them."""

from collections.abc import Callable

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QPushButton
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.settings import Chaos, FaultKind
from hvgui.gui.features.failures.random_failures import band_text
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.application import Application
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.failure_dialog import forecast_text, open_failure
from tests.harness.window.user_actions import main_button, press, reveal

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def test_random_failures_are_shown_in_a_band_and_stopped(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record(vms=tuple(small_vm(number, owner=number) for number in range(3)), nodes=3))
    assert app.bridge is not None
    cluster, actions, band = app.bridge.cluster, app.window.registry.actions, app.window.band.chaos
    assert app.window.panes is not None
    reveal(app.window.panes, Ref(Kind.CLUSTER))
    assert not actions["cluster.chaos-stop"].isEnabled()
    assert "Random failures are already off" in actions["cluster.chaos-stop"].toolTip()
    dialog = open_failure(app, "random")
    page = dialog.form
    page["chaos kinds"].value = ()
    assert not main_button(page).isEnabled(), "without any kind"
    page["chaos kinds"].value = (FaultKind.LINK,)
    page["chaos rate"].value = 360.0
    page["chaos mending"].value = 60.0
    press(qtbot, page, "another seed")
    page["chaos seed"].value = 7
    assert "On average one every 10 s, and 6.0 active at the same time." in forecast_text(qtbot, dialog)
    press(qtbot, page)
    qtbot.waitUntil(lambda: "link failures, seed 7" in band.text)
    assert cluster.chaos == Chaos(360.0, (FaultKind.LINK,), 7, 60.0, since_ns=cluster.chaos.since_ns)
    app.bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
    qtbot.waitUntil(lambda: cluster.chaos.last_fault >= 5)
    shown = app.window.panes.events.model
    qtbot.waitUntil(lambda: any(one.message.startswith("Random failure: ") for one in shown.rows))
    assert dialog.job.phase is JobPhase.RUNNING
    assert dialog.buttons.stop.text() == "S&top random failures"
    stop = band.findChild(QPushButton, "band cluster.chaos-stop")
    assert stop is not None
    qtbot.mouseClick(stop, Qt.MouseButton.LeftButton)
    qtbot.waitUntil(lambda: not band.text)
    assert cluster.chaos.faults_per_hour == 0.0
    assert not app.window.band.isVisible()
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)


def test_band_names_a_few_kinds_and_counts_many() -> None:
    cluster = Cluster(small_record())
    assert band_text(cluster) == ""
    cluster.put(Chaos(12.0, (), 3, last_fault=2))
    assert "one every 5 min on average (all types, seed 3). 2 so far." in band_text(cluster)
    cluster.put(Chaos(12.0, tuple(FaultKind)[:4], 3))
    assert "(4 types, seed 3)" in band_text(cluster)
    cluster.put(Chaos(12.0))
    assert "(all types, the lab's seed)" in band_text(cluster)
