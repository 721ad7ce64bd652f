"""A VM is renamed in the window, and undo restores its old name."""

from collections.abc import Callable

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.application import Application
from tests.harness.clusters.first_lab import first_lab
from tests.harness.window.user_actions import (
    answer_text,
    main_button,
    press,
    reveal,
    trigger,
    visible_question,
)

pytestmark = pytest.mark.slow

VM = VmId(0)


def test_vm_is_renamed_and_the_name_comes_back_with_an_undo(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    app = furnished(first_lab())
    bridge = app.bridge
    assert bridge is not None
    assert app.window.panes is not None
    cluster = bridge.cluster
    before, other = cluster.vms[VM].name, cluster.vms[VmId(1)].name
    reveal(app.window.panes, vm_ref(VM))
    trigger(app.window.registry.actions["vm.rename"])
    page = visible_question(app, "rename vm")
    button = main_button(page)
    assert not button.isEnabled()
    page.field.value = other
    qtbot.waitUntil(lambda: other in answer_text(page))
    assert not button.isEnabled()
    page.field.value = "Mail"
    qtbot.waitUntil(button.isEnabled)
    press(qtbot, page)
    qtbot.waitUntil(lambda: bridge.cluster.vms[VM].name == "Mail")
    undo = app.window.registry.actions["edit.undo"]
    qtbot.waitUntil(lambda: f"Rename {before} to Mail" in undo.text())
    trigger(undo)
    qtbot.waitUntil(lambda: bridge.cluster.vms[VM].name == before)
