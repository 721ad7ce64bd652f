"""The main dialogs as users get them: built in steps while the lab plays. Other stories turn that off."""

from __future__ import annotations

import pytest
from PySide6.QtWidgets import QDialog
from pytestqt.qtbot import QtBot

from hvgui.gui.model.objects import vm_ref
from hvgui.gui.model.scheduling import Pacing
from hvgui.gui.shell.application import Application
from live_dialogs import LONG_MS
from user_actions import cluster_of, main_button, press, run_command, select_object, visible_widget

SAMPLE = "article-lab"


def test_dialogs_open_in_steps_and_do_their_work(
    qtbot: QtBot, app: Application, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(Pacing, "is_on", True)
    vm = next(one for one in cluster_of(app).vms.values() if one.is_running)
    app.bridge.session.play()

    def opened(command: str) -> QDialog:
        select_object(app, vm_ref(vm.id))
        run_command(app, command)
        assert not any(one.isVisible() for one in app.window.findChildren(QDialog))
        qtbot.waitUntil(lambda: any(one.isVisible() for one in app.window.findChildren(QDialog)), timeout=LONG_MS)
        return visible_widget(app, QDialog)

    for command in ("file.import-vm", "vm.memory", "vm.properties", "vm.add-disk"):
        dialog = opened(command)
        assert dialog.focusWidget().isVisible()
        dialog.reject()
    dialog = opened("vm.live-migrate-ask")
    qtbot.waitUntil(main_button(dialog).isEnabled, timeout=LONG_MS)
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: cluster_of(app).vms[vm.id].task is not None, timeout=LONG_MS)
    assert cluster_of(app).tasks[cluster_of(app).vms[vm.id].task].target == dialog.page.form.draft.target
