"""The base class of settings pages, with their cards and command buttons."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from typing import Any

from PySide6.QtCore import QEvent, QObject, Qt
from PySide6.QtWidgets import QAbstractSpinBox, QCheckBox, QComboBox, QFrame, QGridLayout, QLabel, QSlider, QWidget

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.gui.commands.command import Command, verdict
from hvgui.gui.model.labels.vms import vm_status
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.style.icons import icon, pixmap
from hvgui.gui.style.layout_items import add_layout_to_grid
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.vm_settings.setting import SelectedVms, Setting
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, push_button, spring, vbox
from hvgui.gui.widgets.forms.choices import ChoiceButtons
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.request_page import why_fixed
from hvgui.requests.core.problems import Problem, Severity, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import ShutDownVm

_MARGINS = (24, 16, 24, 16)

_CAPTION, _ASIDE, _GAP, _ROW = 136, 232, 12, 30

Row = Setting[Any] | QWidget

_MOVED_BY_WHEEL = (QAbstractSpinBox, QComboBox, QSlider)


class SettingsPage(FormPage):
    """Subclasses add cards with `now`, `off` and `card`, and return the requests for a VM from `asks`."""

    def __init__(self, subject: SelectedVms, title: str, name: str) -> None:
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

    def add_cards(self) -> Iterator[None]:
        """Add one card per step. For pages that have too many fields to build them all in `__init__`."""
        return iter(())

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
        card = Card(rows, aside, self)
        self._wheel_guard.protect(card)
        self.settings += card.settings
        with self.filling():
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

    def show_request_problems(self, problems: Sequence[Problem]) -> None:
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


class Card(QFrame):
    """Rows with a caption, a field and an explanation.

    `aside` is shown at the right, after a divider. It leaves no room beside the fields, so explanations then go below
    them.
    """

    def __init__(self, rows: Sequence[Row], aside: QWidget | None = None, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setProperty("role", "card")
        self.settings = tuple(row for row in rows if isinstance(row, Setting))
        grid = QGridLayout()
        grid.setHorizontalSpacing(_GAP)
        grid.setVerticalSpacing(8)
        grid.setColumnStretch(2, 1)
        for number, row in enumerate(rows):
            if isinstance(row, Setting):
                self._place(grid, number, row, is_narrow=aside is not None)
            else:
                grid.addWidget(row, number, 0, 1, 3)
        grid.setRowStretch(len(rows), 1)
        if aside is None:
            self.setLayout(hbox((grid, 1), margins=_GAP))
        else:
            self.setLayout(hbox((grid, 1), aside, margins=_GAP, spacing=_GAP))

    @staticmethod
    def _place(grid: QGridLayout, number: int, setting: Setting[Any], *, is_narrow: bool) -> None:
        field = setting.field
        caption = escape_mnemonic(setting.heading) or (
            "" if isinstance(field.control, QCheckBox | ChoiceButtons) else field.caption
        )
        if caption:
            label = QLabel(caption)
            label.setWordWrap(bool(setting.heading))
            label.setBuddy(field.control)
            label.setFixedWidth(_CAPTION)
            label.setMinimumHeight(min(_ROW, field.control.minimumHeight() or field.control.sizeHint().height()))
            grid.addWidget(label, number, 0, Qt.AlignmentFlag.AlignTop)
        first = int(bool(caption))
        if is_narrow:
            add_layout_to_grid(grid, vbox(field, setting.note, margins=0, spacing=2), number, first, columns=3 - first)
            return
        if caption:
            grid.addWidget(field, number, 1, Qt.AlignmentFlag.AlignTop)
        else:
            grid.addWidget(field, number, 0, 1, 2, Qt.AlignmentFlag.AlignTop)
        grid.addWidget(setting.note, number, 2, Qt.AlignmentFlag.AlignVCenter)


class Locked(QFrame):
    """Explains why values can't be changed now, and offers to shut down the VM."""

    def __init__(self, subject: SelectedVms) -> None:
        super().__init__()
        self._subject = subject
        self.setProperty("role", "aside")
        self.setFixedWidth(_ASIDE)
        self.reason = WrappedLabel(name="fixed because")
        self.price = WrappedLabel(role="muted", name="price of shutting down")
        self.button = push_button(tr("Shut down and change"), "shut down and change", self._shut_down)
        self.button.setIcon(icon("power"))
        sign = Label()
        sign.setPixmap(pixmap("lock", "muted", 16))
        sign.setAlignment(Qt.AlignmentFlag.AlignTop)
        words = vbox(self.reason, self.button, self.price, spring(), margins=0, spacing=8)
        self.setLayout(hbox(sign, (words, 1), margins=(_GAP, 0, 0, 0), spacing=8))

    def refresh(self) -> None:
        """Update the reason, and hide the card once all VMs are off."""
        is_fixed = bool(self._subject.fixed())
        self.setVisible(is_fixed)
        if not is_fixed:
            return
        vm = next(one for one in self._subject.records if why_fixed(self._subject.context, one.id))
        name = tr("the virtual machine") if self._subject.is_one else vm.name
        state = vm_status(self._subject.cluster, vm).lower()
        self.reason.setText(tr("These settings can't be changed while {vm} is {state}.", vm=name, state=state))
        requests = self._requests()
        going = [one for one in requests if not blockers(one.check(self._subject.cluster))]
        self.button.setEnabled(bool(going))
        if going or not requests:
            self.price.setText(self._price(going))
        else:
            self.price.setText(str(blockers(requests[0].check(self._subject.cluster))[0]))

    def _requests(self) -> list[ShutDownVm]:
        return [ShutDownVm(vm.id) for vm in self._subject.records if vm.state.holds_memory]

    def _price(self, going: Sequence[ShutDownVm]) -> str:
        if not going:
            return ""
        cluster = self._subject.cluster
        clients = sum(cluster.vms[one.vm].clients.connections for one in going)
        minutes = max(1, round(cluster.profile.timings.shutdown_seconds / 60))
        lost = counted(
            clients, "{count} client will lose its connection.", "{count} clients will lose their connections."
        )
        return f"{tr('This will take about {minutes} min.', minutes=minutes)} {lost if clients else ''}".strip()

    def _shut_down(self) -> None:
        requests = self._requests()
        self._subject.shut_down.update(one.vm for one in requests)
        self._subject.context.submit(tuple(requests), starts_clock=True)


class CommandButtons(QWidget):
    """A row of command buttons. An unavailable button shows the reason as a tooltip."""

    def __init__(self, chosen: SelectedVms, commands: Iterable[Command]) -> None:
        super().__init__()
        self._chosen = chosen
        self._buttons = {
            command: push_button(tr(command.title), command.id, partial(self._give, command)) for command in commands
        }
        self.setLayout(hbox(*self._buttons.values(), spring(), margins=0, spacing=8))

    def refresh(self) -> None:
        """Update which commands are available."""
        context = self._chosen.context.about(tuple(vm_ref(vm) for vm in self._chosen.vms))
        for command, button in self._buttons.items():
            said = verdict(command, context)
            button.setEnabled(said.enabled)
            button.setToolTip(said.reason or tr(command.explanation))

    def _give(self, command: Command) -> None:
        context = self._chosen.context.about(tuple(vm_ref(vm) for vm in self._chosen.vms))
        if command.run is not None:
            command.run(context)
        elif command.request is not None:
            made = (command.request(context.cluster, ref) for ref in context.refs)
            context.submit(tuple(one for one in made if one is not None))


def by_id(commands: Iterable[Command], *ids: str) -> tuple[Command, ...]:
    """Return some of a feature's commands, in the order of the IDs."""
    found = {command.id: command for command in commands}
    return tuple(found[one] for one in ids)


class WheelGuard(QObject):
    """Belongs to a page."""

    def protect(self, widget: QWidget) -> None:
        """Protect every control that the wheel would change."""
        for kind in _MOVED_BY_WHEEL:
            for control in widget.findChildren(kind):
                control.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Pass wheel events on to the page."""
        if event.type() == QEvent.Type.Wheel:
            event.ignore()
            return True
        return super().eventFilter(watched, event)
