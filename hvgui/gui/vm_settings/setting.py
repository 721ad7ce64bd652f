"""One value of a VM, or of several VMs, as a field that knows whether it was changed."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Generic, TypeVar

from PySide6.QtWidgets import QAbstractSpinBox, QCheckBox

from hvgui.cluster.machines import VirtualMachine
from hvgui.gui.kit.fields import Field
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.tone import set_role, set_tone
from hvgui.gui.look.translate import tr
from hvgui.gui.vm_settings.different_values import is_left_open, leave_open, settle

T = TypeVar("T")
_AROUND = 16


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
        differs = any(self.read(vm) != first for vm in vms[1:])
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
