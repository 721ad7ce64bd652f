"""No dialog acts on a VM that wasn't selected."""

import pytest
from msgspec.structs import replace
from PySide6.QtGui import QDesktopServices
from PySide6.QtWidgets import QComboBox, QLabel

from hvgui.cluster.records.vms import VmState
from hvgui.gui.commands.command import HELP_MENU
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import Kind, vm_ref
from hvgui.gui.shell.compare_window import CompareWindow
from hvgui.gui.shell.menus.all_commands import BY_ID, COMMANDS
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.every_dialog import dialogs_of, wait_for_all_work

pytestmark = pytest.mark.slow

SELECTED = (vm_ref(2), vm_ref(3))


def _subjects(command, dialog, cluster):
    """Return the VMs of a dialog's requests, and those that it's about by its own words."""
    vms = set()
    if isinstance(dialog, JobDialog):
        vms = {*dialog.job.vms, *(getattr(request, "vm", None) for request in dialog.job.draft.requests)}
    texts = [dialog.windowTitle()]
    if Kind.VM in command.on or isinstance(dialog, CompareWindow):
        texts += [label.text() for label in dialog.findChildren(QLabel) if label.isVisible()]
        texts += [box.currentText() for box in dialog.findChildren(QComboBox) if box.isVisible()]
    return {vm.id for vm in cluster.vms.values() if vm.id in vms or vm.name in " ".join(texts)}


def test_no_command_opens_on_another_vm_than_the_selected_ones(qtbot, furnished, monkeypatch):
    monkeypatch.setattr(QDesktopServices, "openUrl", lambda _: True)
    # The others are the first and the last, and the smallest and the largest, so that any default picks one of them.
    others = (small_vm(0, 1, VmState.OFF, gigabytes=1), small_vm(1, 1, gigabytes=1), small_vm(4, 1, gigabytes=5))
    vms = sorted((*others, small_vm(2), small_vm(3, state=VmState.OFF)), key=lambda vm: vm.id)
    app = furnished(small_record(tuple(vms)))
    # A plan for the whole cluster finds its VMs itself.
    commands = [command for command in COMMANDS if command.menu != HELP_MENU and command.id != "cluster.balance"]
    subjects = {}
    for name, dialog in dialogs_of(app, commands, selection=SELECTED):
        if isinstance(dialog, JobDialog | CompareWindow):
            wait_for_all_work(qtbot, app, dialog)
        subjects[name] = _subjects(BY_ID[name], dialog, app.bridge.cluster)
    assert {name: found for name, found in subjects.items() if found - {2, 3}} == {}
    assert all(subjects[name] for name in ("vm.live-migrate-ask", "vm.memory", "cluster.compare"))


def test_new_vm_is_made_from_the_selected_template(furnished):
    templates = tuple(replace(small_vm(number, state=VmState.OFF), is_template=True) for number in range(2))
    app = furnished(small_record(templates))
    dialogs = dialogs_of(app, [BY_ID["new-vm.from-template"]], selection=(vm_ref(1),))
    assert [dialog.form.source.original for _, dialog in dialogs] == [1]
