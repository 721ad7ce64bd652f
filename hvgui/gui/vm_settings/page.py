"""The base of all settings pages: declares values and returns the requests that change them."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from PySide6.QtWidgets import QWidget

from hvgui.cluster.machines import VirtualMachine
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.wrapped_label import Label, WrappedLabel
from hvgui.gui.look.translate import tr
from hvgui.gui.vm_settings.cards import Card, Locked, Row
from hvgui.gui.vm_settings.chosen_vms import ChosenVms
from hvgui.gui.vm_settings.command_buttons import CommandButtons
from hvgui.gui.vm_settings.setting import Setting
from hvgui.gui.vm_settings.wheel_guard import WheelGuard
from hvgui.requests.problems import Problem, Severity, blockers
from hvgui.requests.request import Request

_MARGINS = (24, 16, 24, 16)


class SettingsPage(FormPage):
    """Subclasses add cards with `now`, `off` and `card`, and return the requests for a VM from `asks`."""

    def __init__(self, subject: ChosenVms, title: str, name: str) -> None:
        super().__init__(title, "", name)
        self.subject = subject
        self.settings: tuple[Setting[Any], ...] = ()
        self.column.setContentsMargins(*_MARGINS)
        self.column.insertWidget(0, Label(title, role="title", name=f"{name} title"))
        self.advice = WrappedLabel(name="advice", tone="warning")
        self.column.addWidget(self.advice)
        self.column.addStretch(1)
        self._locked: tuple[Locked, ...] = ()
        self._problems: dict[str, str] = {}
        self._shape: object = None
        self._wheel_guard = WheelGuard(self)

    # Content

    def now(self, *rows: Row) -> None:
        """Add values that can be changed at any time."""
        self.card(tr("Can be changed now"), *rows)

    def off(self, *rows: Row) -> None:
        """Add values that can be changed only while the VM is off."""
        locked = Locked(self.subject)
        self._locked += (locked,)
        self.card(tr("Can be changed only while the VM is off"), *rows, aside=locked)

    def card(self, title: str, *rows: Row, aside: QWidget | None = None) -> None:
        """Add a card with its heading."""
        card = Card(rows, aside)
        self._wheel_guard.protect(card)
        self.settings += card.settings
        for one in card.settings:
            one.follow(self.subject.records)
        self.add_rows((*((Label(title, role="group"),) if title else ()), card))

    def refresh(self) -> None:
        super().refresh()
        if hasattr(self, "_locked"):
            for locked in self._locked:
                locked.refresh()
            for buttons in self.findChildren(CommandButtons):
                buttons.refresh()
            for one in self.settings:
                one.refresh(self._problems.get(one.field.control.objectName(), ""))

    def shape(self) -> object:
        """Return what determines the set of values on the page. The page is rebuilt when this changes."""
        return None

    def build(self) -> None:
        """Add the cards that depend on the shape."""

    def build_anew(self) -> None:
        """Replace the cards."""
        self._shape = self.shape()
        self.settings, self._locked = (), ()
        self.replace_rows(())
        self.build()

    # Changes

    def follow(self) -> None:
        """Update from the new state of the cluster."""
        records = self.subject.records
        if not records:
            return
        if self.shape() != self._shape and not self.changes():
            self.build_anew()
            return
        with self.filling():
            for one in self.settings:
                one.follow(records)
        self.refresh()

    def changes(self) -> tuple[str, ...]:
        """Return the names of the changed values."""
        return tuple(one.called for one in self.settings if one.is_changed)

    def unread(self) -> str:
        """Return a sentence about a value that can't be read, or an empty string."""
        return next((why for one in self.settings if one.is_changed and (why := one.field.why_unread())), "")

    def asks(self, vm: VirtualMachine) -> Iterable[Request]:
        """Return the requests that apply the page to a VM. Raises ValueError with the reason if that isn't possible."""
        del vm
        return ()

    def requests(self) -> tuple[Request, ...]:
        """Return the requests for all changes."""
        if not self.changes():
            return ()
        return tuple(request for vm in self.subject.records for request in self.asks(vm))

    def saved(self) -> None:
        """Reset the changes after they have been saved."""
        for one in self.settings:
            one.forget()
        self.follow()

    def judged(self, problems: Sequence[Problem]) -> None:
        """Show the problems that the requests found: errors beside their fields, warnings below."""
        self._problems = {}
        for one in self.settings:
            codes = one.field.details.get("codes", ())
            found = next((problem for problem in blockers(tuple(problems)) if problem.code in codes), None)
            if found is not None:
                self._problems[one.field.control.objectName()] = found.message
        warnings = dict.fromkeys(str(one) for one in problems if one.severity is Severity.WARNING)
        self.advice.setText("\n".join(list(warnings)[:4]))
        self.advice.setVisible(bool(warnings))
        for one in self.settings:
            one.refresh(self._problems.get(one.field.control.objectName(), ""))
