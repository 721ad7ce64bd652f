"""One setting of one or several VMs, as a field that tracks changes and can show "Different values"."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import repeat
from operator import ne
from typing import Generic, TypeVar

from PySide6.QtCore import Qt
from PySide6.QtWidgets import (
    QAbstractSpinBox,
    QCheckBox,
    QComboBox,
    QDoubleSpinBox,
    QLineEdit,
    QPlainTextEdit,
    QSpinBox,
)

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.theme import set_role, set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel
from hvgui.gui.widgets.forms.choices import ChoiceButtons
from hvgui.gui.widgets.forms.fields import Field
from hvgui.gui.widgets.forms.request_page import why_fixed

T = TypeVar("T")
_AROUND = 16

_LEAST = "least before"


class Setting(Generic[T]):
    """Follows the cluster until the user changes it. If several VMs differ, it shows that and leaves their values
    alone."""

    def __init__(
        self,
        field: Field[T],
        called: str,
        read: Callable[[VirtualMachine], T],
        *,
        note: str | Callable[[], str] = "",
        write: Callable[[T], str] | None = None,
        heading: str = "",
    ) -> None:
        """`called`: the name of the change; `read`: reads the value from a VM's record; `note`: the explanation beside
        the field; `write`: the value in words; `heading`: the caption of a check box."""
        self.heading = heading
        self.field, self.called, self.read = field, called, read
        self._note, self._write = note, write
        self.note = WrappedLabel(role="muted", name=f"{field.control.objectName()} note")
        self._was: T | None = None
        self._differs = self._is_shown = self._is_touched = self._is_showing = False
        if isinstance(field.control, QAbstractSpinBox):
            _make_plain(field.control)
        if isinstance(field.control, QCheckBox):
            field.control.checkStateChanged.connect(self._decide)
        field.changed.connect(self._touch)

    def _decide(self) -> None:
        """Notice a change from "different values" to selected, which Qt doesn't report."""
        if self._differs and not self._is_showing:
            self.field.changed.emit()

    def _touch(self) -> None:
        if not self._is_showing:
            self._is_touched = True
            if self._differs:
                settle(self.field)

    @property
    def is_changed(self) -> bool:
        """Whether the user has entered another value."""
        if not self._is_touched:
            return False
        if self._differs:
            return not is_left_open(self.field)
        try:
            return self.field.value != self._was
        except ValueError:
            # Half-typed text in a field that has since been disabled can't be corrected, so it is ignored.
            return bool(self.field.why_unread())

    def of(self, vm: VirtualMachine) -> T:
        """Return the value for a VM. Raises ValueError with a sentence if the entry can't be read."""
        return self.field.value if self.is_changed else self.read(vm)

    def follow(self, vms: Sequence[VirtualMachine]) -> None:
        """Update from the new state of the cluster, unless the user has changed the value."""
        first = self.read(vms[0])
        differs = any(map(ne, map(self.read, vms), repeat(first)))
        if self._is_shown and (first, differs) == (self._was, self._differs):
            return
        is_changed = self.is_changed
        self._was, self._differs, self._is_shown = first, differs, True
        if is_changed:
            return
        self._is_showing, self._is_touched = True, False
        try:
            self.field.value = first
            settle(self.field)
            if differs:
                leave_open(self.field)
        finally:
            self._is_showing = False

    def forget(self) -> None:
        """Discard the change and show the VM's value."""
        self._is_shown = self._is_touched = False

    def refresh(self, problem: str = "") -> None:
        """Show the error, the previous value or the explanation beside the field."""
        note = self._note if isinstance(self._note, str) else self._note()
        problem = problem or (self.field.why_unread() if self.is_changed else "")
        before = ""
        if self._differs and not self.is_changed:
            before = tr("Different values.")
        elif self.is_changed and not self._differs and self._write is not None and self._was is not None:
            before = tr("Previously {value}.", value=self._write(self._was))
        self.note.setText(problem or f"{before} {note}".strip())
        set_role(self.note, "" if problem else "muted")
        set_tone(self.note, "bad" if problem else "")


def _make_plain(control: QAbstractSpinBox) -> None:
    """Hide the arrows of a number field. The arrow keys still work."""
    control.setProperty("role", "plain")
    control.setFixedHeight(control.fontMetrics().height() + _AROUND)


class SelectedVms:
    """The VMs of one window."""

    def __init__(self, vms: tuple[VmId, ...], context: CommandContext) -> None:
        self.vms, self.context = vms, context
        self.shut_down: set[VmId] = set()
        """VMs that were shut down from this window to change settings that are fixed while they run."""
        self._records: tuple[VirtualMachine, ...] = ()
        self._read_at: object = None

    @property
    def cluster(self) -> Cluster:
        """The current state of the cluster."""
        return self.context.cluster

    @property
    def records(self) -> tuple[VirtualMachine, ...]:
        """The current records of the VMs. Empty after the lab is closed."""
        bridge = self.context.bridge
        if bridge is None:
            return ()
        # There can be 8,000 VMs, and every field of a page asks.
        if self._read_at != (bridge, bridge.revision):
            self._read_at = (bridge, bridge.revision)
            self._records = tuple(filter(None, map(bridge.cluster.vms.get, self.vms)))
        return self._records

    @property
    def first(self) -> VirtualMachine:
        """The VM, or the first of several."""
        return self.cluster.vms[self.vms[0]]

    @property
    def is_one(self) -> bool:
        """Whether there is only one VM."""
        return len(self.vms) == 1

    def fixed(self) -> str:
        """Return why hardware settings can't be changed now, or an empty string if they can."""
        return next((reason for vm in self.records if (reason := why_fixed(self.context, vm.id))), "")


def leave_open(field: Field) -> None:  # type: ignore[type-arg]  # of any value
    """Show that the values differ."""
    control = field.control
    match control:
        case QSpinBox() | QDoubleSpinBox():
            # Qt shows a special text in place of the minimum.
            control.setProperty(_LEAST, control.minimum())
            below = int(control.minimum()) - 1
            control.setMinimum(below)
            control.setSpecialValueText("–")
            control.setValue(below)
        case QCheckBox():
            control.setTristate(True)
            control.setCheckState(Qt.CheckState.PartiallyChecked)
        case QComboBox():
            control.setPlaceholderText(tr("Different values"))
            control.setCurrentIndex(-1)
        case QLineEdit() | QPlainTextEdit():
            control.setPlaceholderText(tr("Different values"))
            control.clear()
        case ChoiceButtons():
            control.leave_open()
        case _:
            pass


def is_left_open(field: Field) -> bool:  # type: ignore[type-arg]  # of any value
    """Return whether the field still shows that the values differ."""
    control = field.control
    is_open = False
    match control:
        case QSpinBox() | QDoubleSpinBox():
            is_open = control.property(_LEAST) is not None
        case QCheckBox():
            is_open = control.checkState() is Qt.CheckState.PartiallyChecked
        case QComboBox():
            is_open = control.currentIndex() < 0
        case QLineEdit():
            is_open = not control.text()
        case QPlainTextEdit():
            is_open = not control.toPlainText()
        case ChoiceButtons():
            is_open = control.is_left_open
        case _:
            pass
    return is_open


def settle(field: Field) -> None:  # type: ignore[type-arg]  # of any value
    """Give the field a value, and stop offering "Different values"."""
    control = field.control
    match control:
        case QSpinBox() | QDoubleSpinBox():
            least = control.property(_LEAST)
            if least is not None and control.value() != control.minimum():
                control.setProperty(_LEAST, None)
                control.setSpecialValueText("")
                control.setMinimum(least)
        case QCheckBox() if control.checkState() is not Qt.CheckState.PartiallyChecked:
            control.setTristate(False)
        case _:
            pass
