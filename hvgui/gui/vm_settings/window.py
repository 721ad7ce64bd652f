"""The settings window of a VM: lists the pages, keeps their changes until Save, and applies them together."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from dataclasses import dataclass

from PySide6.QtCore import QEvent, QObject, QSize, Qt
from PySide6.QtGui import QGuiApplication, QPalette
from PySide6.QtWidgets import QCheckBox, QFrame, QScrollArea, QStackedWidget, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import Assembly, Steps, finish_assemblies
from hvgui.gui.model.bridge import why_refused
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.scheduling import Slices
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.icons import icon
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.vm_settings.boot_pages import BootOrderPage, DvdPage, boot_order_line, dvd_line
from hvgui.gui.vm_settings.checkpoints_page import SnapshotsPage, snapshots_line
from hvgui.gui.vm_settings.disks_page import AttachedDisksPage, disks_line
from hvgui.gui.vm_settings.failover_page import FailoverPage, failover_line
from hvgui.gui.vm_settings.management_pages import (
    AutomaticPage,
    ClientsPage,
    IntegrationPage,
    NamePage,
    automatic_line,
    clients_line,
    integration_line,
    name_line,
)
from hvgui.gui.vm_settings.memory_page import MemoryPage, memory_line
from hvgui.gui.vm_settings.network_page import AdaptersPage, adapters_line
from hvgui.gui.vm_settings.page import SettingsPage
from hvgui.gui.vm_settings.processor_page import ProcessorPage, processor_line
from hvgui.gui.vm_settings.setting import SelectedVms
from hvgui.gui.widgets.controls import WrappedLabel, hbox, vbox, with_name
from hvgui.gui.widgets.dialogs import BottomRow, SecondaryWindow
from hvgui.gui.widgets.forms.fields import sentence
from hvgui.gui.widgets.forms.form_page import fit_scrolled, scrolled
from hvgui.gui.widgets.forms.paged_form import RowList
from hvgui.gui.widgets.vm_watch import VmWatch
from hvgui.lab.messages.frames import Receipt
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import StartVm

_SIZE = QSize(944, 612)

GROUPS = {"hardware": "Hardware", "management": "Management"}
"""The headings of the list."""

_WIDTH = 400
_LINES_PER_STEP, _STEPS_PER_SLICE = 50, 8


class SettingsWindow(SecondaryWindow):
    """Settings of one VM or several. Pages are built when they are first opened."""

    def __init__(self, vms: tuple[VmId, ...], context: CommandContext, page: str | None = "") -> None:
        """With `page` None, no page is built yet."""
        super().__init__(context.parent, "vm settings dialog", can_maximize=True)
        self.subject, self._context = SelectedVms(vms, context), context
        self.kinds = {kind.id: kind for kind in PAGES if kind.for_several or len(vms) == 1}
        self.pages: dict[str, SettingsPage] = {}
        self._shown = ""
        self._frames: dict[str, QScrollArea] = {}
        self._answers: dict[Future[Receipt], str] = {}
        self._refusals: list[str] = []
        self.rows, self.stack = RowList(self), QStackedWidget(self)
        self.buttons = BottomRow(self)
        self.buttons.main.clicked.connect(self.accept)
        self.starts_again = with_name(QCheckBox(tr("Start the VM again when this window closes"), self), "start again")
        self.starts_again.setChecked(True)
        self.buttons.put_left(self.starts_again)
        self._lay_out()
        self._checking = Slices("check settings", self)
        self._comparing = Slices("compare settings", self, steps=_STEPS_PER_SLICE)
        self._lines: dict[str, str] = {}
        """The summary of each page."""
        self._are_lines_old = True
        self.rows.chosen.connect(self._show_page)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._follow)
        if context.bridge is not None:
            context.bridge.destroyed.connect(self.close_for_good)
        VmWatch(self, context, vms)
        context.parent.installEventFilter(self)
        if page is not None:
            self.show_page(page or "memory")
        self.resize(_SIZE)
        fit_on_screen(self)

    def _lay_out(self) -> None:
        for group, title in GROUPS.items():
            kinds = [kind for kind in self.kinds.values() if kind.group == group]
            if kinds:
                self.rows.add_group(tr(title))
            for kind in kinds:
                self.rows.add_page(kind.id, tr(kind.title), kind.icon)
        lines = [QFrame(self), QFrame(self)]
        for line, shape in zip(lines, (QFrame.Shape.VLine, QFrame.Shape.HLine), strict=True):
            line.setFrameShape(shape)
            line.setFrameShadow(QFrame.Shadow.Plain)
            line.setForegroundRole(QPalette.ColorRole.Mid)
        sides = hbox(self.rows, lines[0], (self.stack, 1), margins=0, spacing=0)
        self.setLayout(vbox((sides, 1), lines[1], self.buttons, margins=0, spacing=0))

    # Pages

    def show_page(self, name: str) -> SettingsPage | None:
        """Open a page and focus its first field. If these VMs don't have that page, open the first one."""
        name = name if name in self.kinds else next(iter(self.kinds))
        self.rows.choose(name)
        finish_assemblies()
        page = self.pages.get(name)
        if page is not None:
            (page.first_field() or self.rows).setFocus(Qt.FocusReason.TabFocusReason)
        return page

    def build_page(self, name: str) -> Steps:
        """Build a page out of sight."""
        page = self.pages[name] = self.kinds[name].make(self.subject)
        page.changed.connect(self._take_change)
        yield None
        frame = self._frames[name] = scrolled(page, self.stack)
        self.stack.addWidget(frame)
        for _ in page.add_cards():
            yield None
        fit_scrolled(frame)

    def _show_page(self, name: str) -> None:
        finish_assemblies()
        if name in self.pages:
            self._turn_to(name)
        else:
            Assembly(self._context, self).begin(self._build_and_turn_to(name))

    def _build_and_turn_to(self, name: str) -> Steps:
        yield from self.build_page(name)
        self._turn_to(name)

    def _turn_to(self, name: str) -> None:
        self._shown = name
        self.stack.setCurrentWidget(self._frames[name])
        self.pages[name].refresh()
        self.recheck()

    def _update_summaries(self) -> None:
        records = self.subject.records
        if not records:
            return
        self._are_lines_old = True
        if not self._comparing.is_busy:  # in a constantly changing cluster, comparing would never finish
            self._comparing.begin(self._compare_lines())
        if self._comparing.is_busy:
            self._show_lines()
        name = self.subject.first.name
        many = counted(len(records), "{count} virtual machine", "{count} virtual machines")
        self.setWindowTitle(tr("Settings - {name}", name=name if self.subject.is_one else many))

    def _compare_lines(self) -> Iterator[None]:
        """Find the line that all VMs have in common for each page. A few VMs take a single step."""
        while self._are_lines_old:
            self._are_lines_old = False
            for kind in self.kinds.values():
                found: set[str] = set()
                for start in range(0, len(self.subject.vms), _LINES_PER_STEP):
                    if start:
                        yield
                    if not self._context.has_lab:
                        return
                    cluster = self.subject.cluster
                    records = filter(None, map(cluster.vms.get, self.subject.vms[start : start + _LINES_PER_STEP]))
                    found.update(kind.line(cluster, vm) for vm in records)
                    if len(found) > 1:
                        break
                self._lines[kind.id] = (found.pop() if len(found) == 1 else "") or tr("Different values")
            self._show_lines()

    def _show_lines(self) -> None:
        for name in self.kinds:
            page = self.pages.get(name)
            self.rows.show_message(
                name, self._lines.get(name, ""), is_changed=page is not None and bool(page.changes())
            )

    def _follow(self, refresh: Refresh) -> None:
        """Update all values that the user hasn't changed."""
        if not self.subject.records:
            return
        if refresh.replaced or refresh.things or refresh.nodes or refresh.vms.intersection(self.subject.vms):
            for page in self.pages.values():
                page.follow()
            self.recheck()
        elif refresh.metrics and self._shown:
            # Some lines show what the VM is doing.
            self.pages[self._shown].refresh()

    # Changes and problems

    @property
    def changes(self) -> tuple[str, ...]:
        """Return the names of the changes on all pages."""
        return tuple(name for page in self.pages.values() for name in page.changes())

    @property
    def is_saving(self) -> bool:
        """Whether the window is saving and about to close."""
        return bool(self._answers)

    def _take_change(self) -> None:
        """React to a change. An error stays visible until something is changed."""
        self._refusals = []
        self.recheck()

    def recheck(self) -> None:
        """Check whether the changes can be applied, and show the result."""
        self._update_summaries()
        self._checking.begin(self._check(), at_once=True)

    def _check(self) -> Iterator[None]:
        reason = ""
        for page in tuple(self.pages.values()):
            unread = page.unread()
            try:
                requests = () if unread else page.requests()
            except ValueError as error:
                unread, requests = sentence(error), ()
            problems: list[Problem] = []
            for request in requests:
                problems += request.check(self.subject.cluster)
                yield
            page.show_request_problems(problems)
            found = blockers(tuple(problems))
            why = unread or (str(found[0]) if found else "")
            if why and not reason:
                reason = _of_page(page, why)
        self._update_buttons(reason)

    def _update_buttons(self, reason: str) -> None:
        changes, busy = self.changes, bool(self._answers)
        reason = reason or (self._context.past_reason if changes else "")
        said = reason or ("" if busy else " ".join(self._refusals))
        self.buttons.set_main_button(tr("Save"), said)
        self.buttons.main.setEnabled(bool(changes) and not reason and not busy)
        if not said and changes:
            words = counted(len(changes), "{count} change", "{count} changes")
            self.buttons.reason.setText(tr("{changes}: {names}", changes=words, names=", ".join(changes)))
            set_tone(self.buttons.reason, "")
        self.starts_again.setVisible(bool(self._to_start()))

    def _to_start(self) -> list[VmId]:
        """Return the VMs that were shut down from this window."""
        return [vm.id for vm in self.subject.records if vm.id in self.subject.shut_down and vm.state is VmState.OFF]

    # Saving and closing

    def accept(self) -> None:
        """Apply all changes. The window closes if none was refused."""
        bridge = self._context.bridge
        if bridge is None or not self.buttons.main.isEnabled():
            return
        asked: list[tuple[SettingsPage, Request]] = []
        for page in self.pages.values():
            asked += ((page, request) for request in page.requests())
        if not asked:
            # The entry equals the saved value.
            self._close()
            return
        self._refusals = []
        undo_step = object()
        self._answers = {bridge.ask(request, undo_step): page.title for page, request in asked}
        self.buttons.main.setEnabled(False)
        for future in tuple(self._answers):
            bridge.follow(future, self._answered)

    def _answered(self, future: Future[Receipt]) -> None:
        title = self._answers.pop(future, "")
        why = why_refused(future)
        if why:
            self._refusals.append(tr("{page}: {reason}", page=title, reason=" ".join(why)))
        if self._answers:
            return
        if not self._refusals:
            self._close()
            return
        for page in self.pages.values():
            if not any(one.startswith(_of_page(page, "")) for one in self._refusals):
                page.saved()
        self.recheck()

    def reject(self) -> None:
        """Close the window, and ask first if changes would be lost."""
        if self.changes and not _is_ending(self.parent()):
            self._ask_to_save()
        else:
            self._close()

    def _ask_to_save(self) -> None:
        if not any(one.isVisible() for one in self.findChildren(UnsavedSettings)):
            UnsavedSettings(self, self.changes, save=self.accept, discard=self._close).open()

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Ask about changes before the main window closes, unless the system is ending the program."""
        is_closing = event.type() == QEvent.Type.Close and watched is self.parent()
        if is_closing and self.isVisible() and self.changes and not _is_ending(watched):
            event.ignore()
            self.raise_()
            self.reject()
            return True
        return super().eventFilter(watched, event)

    def _close(self) -> None:
        if self.starts_again.isChecked() and self._to_start():
            self._context.submit(tuple(StartVm(vm) for vm in self._to_start()), starts_clock=True)
        self.close_for_good()

    def close_for_good(self) -> None:
        """Close without saving."""
        super().reject()

    def done(self, result: int) -> None:
        """Stop all background work when the window closes."""
        for assembly in self.findChildren(Assembly):
            assembly.stop()
        self._checking.stop()
        for page in self.pages.values():
            page.rest()
        super().done(result)


def _is_ending(main_window: QObject | None) -> bool:
    """Return whether the system is ending the program, in which case the user can't be asked."""
    application = QGuiApplication.instance()
    is_log_off = isinstance(application, QGuiApplication) and application.isSavingSession()
    return is_log_off or (main_window is not None and bool(main_window.property("is ending")))


def _of_page(page: SettingsPage, why: str) -> str:
    return tr("{page}: {reason}", page=page.title, reason=why)


@dataclass(frozen=True)
class PageKind:
    """Describes a page before it is built."""

    id: str
    title: str
    icon: str
    group: str
    make: Callable[[SelectedVms], SettingsPage]
    line: Callable[[Cluster, VirtualMachine], str]
    """Returns the current values in one line."""
    for_several: bool = True
    """Whether the page is available for several VMs."""


PAGES = (
    PageKind("start", "Start order", "list-check", "hardware", BootOrderPage, boot_order_line, for_several=False),
    PageKind("memory", "Memory", "device-sd-card", "hardware", MemoryPage, memory_line),
    PageKind("processor", "Processor", "cpu", "hardware", ProcessorPage, processor_line),
    PageKind(
        "disks", "Controllers and disks", "database", "hardware", AttachedDisksPage, disks_line, for_several=False
    ),
    PageKind("dvd", "DVD drive", "disc", "hardware", DvdPage, dvd_line),
    PageKind("adapters", "Network adapters", "network", "hardware", AdaptersPage, adapters_line, for_several=False),
    PageKind("name", "Name and notes", "tag", "management", NamePage, name_line),
    PageKind("integration", "Integration services", "tool", "management", IntegrationPage, integration_line),
    PageKind("snapshots", "Snapshots", "history", "management", SnapshotsPage, snapshots_line),
    PageKind("automatic", "Automatic start and stop", "power", "management", AutomaticPage, automatic_line),
    PageKind("failover", "Failover", "heartbeat", "management", FailoverPage, failover_line),
    PageKind("clients", "Video stream and clients", "video", "management", ClientsPage, clients_line),
)


def _settings(vms: tuple[VmId, ...], context: CommandContext, page: str) -> Steps:
    windows = context.parent.findChildren(SettingsWindow)
    there = (one for one in windows if one.isVisible() and not one.is_saving and one.subject.vms == vms)
    window = next(there, None)
    if window is None:
        window = SettingsWindow(vms, context, None)
        page = page or "memory"
        yield window
        for kind in window.kinds.values():
            icon(kind.icon, "muted")  # It stays in the cache for the first paint.
        yield None
        if page in window.kinds:
            yield from window.build_page(page)
    if page:
        window.show_page(page)
    return window


def at_wanted_page(vms: tuple[VmId, ...], context: CommandContext) -> Steps:
    """Open the settings at the page that was asked for, if any."""
    return _settings(vms, context, context.page)


def at_clients(vms: tuple[VmId, ...], context: CommandContext) -> Steps:
    """Open the settings at the page of the simulated clients."""
    return _settings(vms, context, "clients")


class UnsavedSettings(SecondaryWindow):
    """Asks whether to save the changes."""

    def __init__(
        self, window: QWidget, changes: Sequence[str], *, save: Callable[[], object], discard: Callable[[], object]
    ) -> None:
        super().__init__(window, "unsaved settings")
        self.setWindowTitle(tr("Save changes"))
        words = "Do you want to save {count} change before the window closes?"
        many = "Do you want to save {count} changes before the window closes?"
        self.question = WrappedLabel(counted(len(changes), words, many), role="section", name="question")
        named = WrappedLabel(", ".join(changes), role="muted")
        buttons = BottomRow(self)
        buttons.set_main_button(tr("Save"), "")
        buttons.main.clicked.connect(self.accept)
        buttons.add(tr("Don't save"), "discard settings", self._discard, left=True)
        self._do_discard = discard
        self.accepted.connect(save)
        self.setLayout(vbox(vbox(self.question, named, margins=(24, 16, 24, 8), spacing=8), buttons, margins=0))
        self.setMinimumWidth(_WIDTH)

    def _discard(self) -> None:
        self.reject()
        self._do_discard()
