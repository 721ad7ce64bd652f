"""A made-up lab has no real cluster behind it, so its dialogs give no advice on one."""

from collections.abc import Callable

import pytest
from PySide6.QtWidgets import QDialog, QLabel
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from tests.harness.window.user_actions import run_command, select_object, visible_widget
from tests.harness.window.walked_labs import MadeUpLab

pytestmark = pytest.mark.slow


def test_dialogs_about_hardware_do_not_mention_a_real_cluster(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    app = furnished(MadeUpLab(vms=2, volumes=1).record())
    for ref, command in (
        (Ref(Kind.STORAGE), "lun.create"),
        (Ref(Kind.STORAGE), "csv.add"),
        (node_ref(0), "node.settings#memory"),
        (Ref(Kind.CLUSTER), "cluster.add-node"),
        (vm_ref(0), "vm.add-disk"),
        (vm_ref(0), "vm.memory"),
        (vm_ref(0), "vm.live-migrate-ask"),
    ):
        select_object(app, ref)
        run_command(app, command)
        qtbot.wait_for_answers()
        dialog = visible_widget(app, QDialog)
        texts = " ".join(label.text() for label in dialog.findChildren(QLabel) if label.isVisible())
        assert texts.strip()
        assert " real " not in texts.replace("real time", ""), command
        dialog.close()
