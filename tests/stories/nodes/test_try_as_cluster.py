"""Try it as a cluster, from a standalone host in a lab and from a followed one."""

from collections.abc import Callable
from pathlib import Path

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell import new_instance
from hvgui.gui.shell.application import Application
from hvgui.gui.style.settings import recent_files
from hvgui.lab.running.session import Session
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.inventories.one_host import desktop, half_read, host_record, server
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.window.live_dialogs import right_click
from tests.harness.window.screens import LAPTOP, assert_on_screen, use_screen
from tests.harness.window.user_actions import (
    cluster_of,
    press_main,
    run_command,
    visible_question,
    visible_widget,
)

pytestmark = pytest.mark.slow
Furnish = Callable[[ClusterRecord], Application]
TRY = "host.try-as-cluster"


def _saved(path: Path) -> ClusterRecord:
    session = Session.open(path)
    try:
        return session.opening().record
    finally:
        session.close()


@pytest.mark.usefixtures("forecasts_in_this_process")
def test_live_migrate_on_a_host_ends_in_a_migration_in_a_new_lab(
    qtbot: QtBot, furnished: Furnish, monkeypatch: pytest.MonkeyPatch
) -> None:
    use_screen(monkeypatch, LAPTOP)
    app = furnished(host_record(half_read(desktop())))
    host_lab = app.session.path
    _, web, stopped = cluster_of(app).vms.values()
    app.window.context.submit((StartVm(vm=stopped.id),), starts_clock=True)
    qtbot.waitUntil(lambda: cluster_of(app).vms[stopped.id].is_running)

    right_click(qtbot, app, vm_ref(web.id), "Live migrate...")
    question = visible_question(app, "try as cluster")
    assert_on_screen(question, LAPTOP)
    assert question.height() < 400
    question.buttons.main.click()
    qtbot.waitUntil(lambda: app.bridge is not None and not cluster_of(app).is_standalone)
    assert app.bridge.name == "DESK1 as a cluster"

    dialog = visible_widget(app, MigrateDialog)
    before = cluster_of(app).vms[dialog.job.shown_vm]
    assert (before.name, before.memory.settings) == ("WEB1", web.memory.settings)
    assert before.memory.settings.dynamic
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    after = cluster_of(app).vms[before.id]
    assert after.is_running
    assert after.owner != before.owner

    assert str(host_lab) in recent_files()
    kept = _saved(host_lab)
    assert kept.is_standalone
    assert all(vm.is_running for vm in kept.vms)


def test_followed_host_keeps_its_window_and_gets_no_step(
    qtbot: QtBot, follow: Callable[..., FollowedWindow], monkeypatch: pytest.MonkeyPatch
) -> None:
    started: list[str] = []
    monkeypatch.setattr(new_instance, "start_window", lambda what, _speed: not started.append(what))
    followed = follow(host_record(server()))
    assert followed.cluster.is_standalone
    assert followed.window.registry.actions[TRY].text() == "Try it as a cluster..."
    run_command(followed.app, TRY)
    visible_question(followed.app, "try as cluster").buttons.main.click()
    visible_question(followed.app, "leaving cluster").buttons.main.click()
    qtbot.waitUntil(lambda: len(started) == 1)

    lab = _saved(Path(started[0]))
    assert len(lab.nodes) == 2
    memory = {vm.name: vm.memory.settings for vm in followed.cluster.vms.values()}
    assert {vm.name: vm.memory.settings for vm in lab.vms} == memory
    assert followed.bridge.session is followed.session
    assert followed.applied == []


def test_host_without_vms_has_nothing_to_try(furnished: Furnish) -> None:
    app = furnished(host_record(server() | {"vms": []}))
    app.window.registry.refresh()
    assert not app.window.registry.actions[TRY].isEnabled()


@pytest.mark.usefixtures("forecasts_in_this_process")
def test_vm_that_is_off_stays_off_in_the_new_lab(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(host_record(desktop()))
    *_, stopped = cluster_of(app).vms.values()
    right_click(qtbot, app, vm_ref(stopped.id), "Live migrate...")
    visible_question(app, "try as cluster").buttons.main.click()
    qtbot.waitUntil(lambda: app.bridge is not None and not cluster_of(app).is_standalone)
    dialog = visible_widget(app, MigrateDialog)
    assert not cluster_of(app).vms[dialog.job.shown_vm].is_running
    assert not app.window.registry.actions[TRY].isEnabled()
    assert app.window.registry.actions["cluster.add-node"].isEnabled()
