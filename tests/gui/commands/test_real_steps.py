"""Which steps a command on a followed cluster asks to have confirmed."""

import pytest
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.vms import VmState
from hvgui.gui.features.vms.commands import COMMANDS
from hvgui.gui.model.objects import vm_ref
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.migrate_dialog import bare_context


@pytest.fixture
def office():
    states = (VmState.RUNNING, VmState.OFF, VmState.RUNNING, VmState.OFF)
    return small_record(tuple(small_vm(number, state=state) for number, state in enumerate(states)))


@pytest.mark.parametrize(
    ("command_id", "selected", "stepped"),
    [
        ("vm.start", [0, 1, 2, 3], [1, 3]),
        ("vm.shut-down", [0, 1, 2, 3], [0, 2]),
        ("vm.start", [0, 2], [0]),  # Its refusal says why there is nothing to do.
    ],
)
def test_vms_that_are_in_the_state_already_get_no_step(qtbot, office_bridge, command_id, selected, stepped):
    parent = QWidget()
    qtbot.addWidget(parent)
    context = bare_context(parent, office_bridge).about(tuple(map(vm_ref, selected)))
    wanted = []
    office_bridge.step_wanted.connect(wanted.append)
    command = next(command for command in COMMANDS if command.id == command_id)
    command.followed.run(context)
    (step,) = wanted
    assert [request.vm for request in (step.request, *step.companions)] == stepped
