"""A setting that differs between the selected VMs stays blank until the user enters one value for all."""

from dataclasses import dataclass

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QCheckBox, QSpinBox
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.vm_settings import Scheduling
from hvgui.cluster.records.vms import Priority, VirtualMachine
from hvgui.gui.settings.setting import Setting
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, check_box, choice, decimal, number, options, text
from tests.harness.clusters.small_cluster import small_vm

FIRST = replace(small_vm(0), scheduling=Scheduling(100), notes="one", start_delay_seconds=1.0)
SECOND = replace(
    small_vm(1),
    scheduling=Scheduling(200),
    notes="two",
    start_delay_seconds=2.0,
    processor_compatibility=True,
    priority=Priority.HIGH,
)


@dataclass(frozen=True)
class Kind:
    """A type of field, and the VM property that it edits."""

    field: Field  # type: ignore[type-arg]  # of any value
    part: str
    other: object


def _kinds() -> tuple[Kind, ...]:
    return (
        Kind(text("notes", "Notes", ""), "notes", "three"),
        Kind(decimal("delay", "Delay", 0.0, (0.0, 100.0)), "start_delay_seconds", 5.0),
        Kind(check_box("compatibility", "Compatibility", False), "processor_compatibility", True),
        Kind(
            choice("priority", "Priority", Priority.LOW, {one: one.name for one in Priority}), "priority", Priority.LOW
        ),
        Kind(
            options("order", "", Priority.LOW, [Choice(one, one.name) for one in Priority]), "priority", Priority.MEDIUM
        ),
    )


@pytest.mark.parametrize("place", range(5))
def test_entered_value_applies_to_all_vms(qtbot: QtBot, place: int) -> None:
    kind = _kinds()[place]
    qtbot.addWidget(kind.field)
    setting = Setting(kind.field, "it", lambda vm: getattr(vm, kind.part))
    setting.follow((FIRST, SECOND))
    assert not setting.is_changed
    assert [setting.of(vm) for vm in (FIRST, SECOND)] == [getattr(vm, kind.part) for vm in (FIRST, SECOND)]
    if isinstance(kind.field.control, QCheckBox):
        kind.field.control.setCheckState(Qt.CheckState.Checked)
    else:
        kind.field.value = kind.other
    assert setting.is_changed
    assert {setting.of(vm) for vm in (FIRST, SECOND)} == {kind.other}


def _weight(vm: VirtualMachine) -> int:
    return vm.scheduling.weight


def test_number_regains_its_range_once_values_agree(qtbot: QtBot) -> None:
    field = number("weight", "Weight", 1, (1, 10_000))
    qtbot.addWidget(field)
    setting, spin = Setting(field, "weight", _weight), field.control
    assert isinstance(spin, QSpinBox)
    setting.follow((FIRST, SECOND))
    assert (spin.text(), spin.minimum()) == ("–", 0)
    setting.follow((FIRST, replace(SECOND, scheduling=Scheduling(100))))
    assert (spin.text(), spin.minimum(), setting.is_changed) == ("100", 1, False)


def test_changed_value_stays_while_the_vms_change(qtbot: QtBot) -> None:
    field = number("weight", "Weight", 1, (1, 10_000))
    qtbot.addWidget(field)
    setting = Setting(field, "weight", _weight, write=str)
    setting.follow((FIRST,))
    field.value = 300
    setting.follow((replace(FIRST, scheduling=Scheduling(250)),))
    setting.refresh()
    assert (field.value, setting.note.text()) == (300, "Previously 250.")
    setting.follow((replace(FIRST, scheduling=Scheduling(300)),))
    assert not setting.is_changed
