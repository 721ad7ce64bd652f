"""Fills a job's form with values that are drawn from a seed, as a user could enter them."""

from random import Random
from typing import Any

from PySide6.QtWidgets import QAbstractButton, QAbstractSpinBox, QCheckBox

from hvgui.cluster.values.units import GIB
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.space.volume_chooser import VolumeChooser
from hvgui.gui.widgets.forms.choices import ChoiceBox
from hvgui.gui.widgets.forms.fields import Field
from hvgui.gui.widgets.forms.section import Section
from hvgui.gui.widgets.host_rating import TargetList
from tests.harness.window.form_inputs import FormInput, inputs_of
from tests.harness.window.lockstep import finish_deferred_work

_SIZES_GB = {
    "disk size": (4, 10, 30, 150),
    "new vm disk": (20, 30, 150),
    "new vm memory": (2, 4, 8, 24),
    "startup": (2, 4, 8, 12),
    "minimum": (1, 2),
    "maximum": (12, 16, 24),
}
_ODDS = {
    # Another value would mostly be refused, so that the job would seldom be sent.
    **dict.fromkeys(("disk source", "disk slot", "shared disk", "new vm source", "new vm generation"), 0.1),
    **dict.fromkeys(("migration kind", "queue", "dynamic", "new vm system"), 0.3),
}
_NOT_OF_THE_JOB = ("demand pattern",)
"""These only choose what is shown, or change the lab at once."""


def fill_at_random(dialog: JobDialog, dice: Random, usual_odds: float) -> dict[str, Any]:
    """Give each usable input another value, with these odds. Return those values by the names of their inputs."""
    for section in dialog.findChildren(Section):
        section.set_open(True)
    entered = _fill_inputs(dialog, dice, usual_odds)
    another_disk = dialog.findChild(QAbstractButton, "another disk")
    for _ in range(0 if another_disk is None else dice.choice((0, 1, 2, 2))):
        another_disk.click()
        entered |= _fill_inputs(dialog, dice, usual_odds)
    return entered


def shown_values(dialog: JobDialog) -> dict[str, Any]:
    """Return what the usable inputs show, by their names. A list of nodes is called `node`."""
    usable = (found for found in inputs_of(dialog) if found.is_usable and _can_be_drawn(found))
    return {_name_of(found): found.read() for found in usable}


def _name_of(found: FormInput) -> str:
    return "node" if isinstance(found.widget, TargetList) else found.name


def _can_be_drawn(found: FormInput) -> bool:
    if isinstance(found.widget, TargetList):
        return found.widget.currentItem() is not None
    control = found.widget.control
    is_known_kind = isinstance(control, QCheckBox | ChoiceBox | VolumeChooser | QAbstractSpinBox)
    is_known_kind |= found.name in _SIZES_GB or isinstance(getattr(control, "buttons", None), dict)
    return is_known_kind and found.name not in _NOT_OF_THE_JOB


def _fill_inputs(dialog: JobDialog, dice: Random, usual_odds: float) -> dict[str, Any]:
    # Each input has dice of its own, so that a new field in a form leaves the cases of the others as they are.
    seed = dice.random()
    entered = {}
    for found in inputs_of(dialog):
        own_dice = Random(f"{seed} {found.name}")
        if found.is_usable and _can_be_drawn(found) and own_dice.random() < _ODDS.get(found.name, usual_odds):
            _enter(found, own_dice)
            finish_deferred_work()
            entered[_name_of(found)] = found.read()
    return entered


def _enter(found: FormInput, dice: Random) -> None:
    widget = found.widget
    if isinstance(widget, TargetList):
        rows = [row for number, row in enumerate(widget.rows) if not widget.topLevelItem(number).isDisabled()]
        found.enter(dice.choice(rows or widget.rows).node)
    elif found.name in _SIZES_GB:
        sizes = [size_gb * GIB for size_gb in _SIZES_GB[found.name]]
        found.enter(dice.choice([size for size in sizes if size != widget.value]))
    elif isinstance(widget.control, QCheckBox):
        widget.control.click()
    elif isinstance(widget.control, QAbstractSpinBox):
        widget.control.stepBy(dice.choice((1, 2, 3)))
    elif others := [value for value in _offered_values(widget) if value != widget.value]:
        found.enter(dice.choice(others))


def _offered_values(field: Field[Any]) -> list[Any]:
    control = field.control
    if isinstance(control, ChoiceBox):
        return [choice.value for choice in control.choices if not choice.reason]
    if isinstance(control, VolumeChooser):
        return [option.place for option in control.options]
    return [value for value, button in control.buttons.items() if button.isEnabled()]
