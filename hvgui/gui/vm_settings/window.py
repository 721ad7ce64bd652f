"""The settings window of a VM. It keeps the changes of all pages until Save, and then applies them together."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import Future

from PySide6.QtCore import QEvent, QObject, QSize, Qt
from PySide6.QtGui import QGuiApplication, QPalette
from PySide6.QtWidgets import QCheckBox, QFrame, QScrollArea, QStackedWidget

from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VmState
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.bottom_row import BottomRow
from hvgui.gui.kit.boxes import called, hbox, vbox
from hvgui.gui.kit.fields import sentence
from hvgui.gui.kit.form_rows import scrolled
from hvgui.gui.kit.own_window import OwnWindow
from hvgui.gui.kit.row_list import RowList
from hvgui.gui.kit.vm_watch import VmWatch
from hvgui.gui.look.screen_room import fit_on_screen
from hvgui.gui.look.tone import set_tone
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.bridge import why_refused
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.slices import Slices
from hvgui.gui.vm_settings.chosen_vms import ChosenVms
from hvgui.gui.vm_settings.closing import UnsavedSettings
from hvgui.gui.vm_settings.page import SettingsPage
from hvgui.gui.vm_settings.pages import GROUPS, PAGES
from hvgui.lab.messages.frames import Receipt
from hvgui.requests.lifecycle import StartVm
from hvgui.requests.problems import Problem, blockers
from hvgui.requests.request import Request

_SIZE = QSize(944, 612)


class SettingsWindow(OwnWindow):
    """Settings of one VM or several. Pages are built when they are first opened."""

    def __init__(self, vms: tuple[VmId, ...], context: CommandContext, page: str = "") -> None:
        super().__init__(context.parent, "vm settings dialog", can_maximize=True)
        self.subject, self._context = ChosenVms(vms, context), context
        self.kinds = {kind.id: kind for kind in PAGES if kind.for_several or len(vms) == 1}
        self.pages: dict[str, SettingsPage] = {}
        self._shown = ""
        self._frames: dict[str, QScrollArea] = {}
        self._answers: dict[Future[Receipt], str] = {}
        self._refusals: list[str] = []
        self.rows, self.stack = RowList(self), QStackedWidget(self)
        self.buttons = BottomRow(self)
        self.buttons.main.clicked.connect(self.accept)
        self.starts_again = called(QCheckBox(tr("Start the VM again when this window closes"), self), "start again")
        self.starts_again.setChecked(True)
        self.buttons.put_left(self.starts_again)
        self._lay_out()
        self._checking = Slices("check settings", self)
        self.rows.chosen.connect(self._show_page)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._follow)
        if context.bridge is not None:
            context.bridge.destroyed.connect(self.close_for_good)
        VmWatch(self, context, vms)
        context.parent.installEventFilter(self)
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
        page = self.pages.get(name)
        if page is not None:
            (page.first_field() or self.rows).setFocus(Qt.FocusReason.TabFocusReason)
        return page

    def _show_page(self, name: str) -> None:
        if name not in self.pages:
            page = self.pages[name] = self.kinds[name].make(self.subject)
            page.changed.connect(self._take_change)
            self._frames[name] = scrolled(page)
            self.stack.addWidget(self._frames[name])
        self._shown = name
        self.stack.setCurrentWidget(self._frames[name])
        self.pages[name].refresh()
        self.recheck()

    def _say_lines(self) -> None:
        records = self.subject.records
        if not records:
            return
        cluster = self.subject.cluster
        for kind in self.kinds.values():
            page = self.pages.get(kind.id)
            line = self.subject.common(lambda vm, kind=kind: kind.line(cluster, vm))  # type: ignore[misc]
            is_changed = page is not None and bool(page.changes())
            self.rows.say(kind.id, line or tr("Different values"), is_changed=is_changed)
        name = self.subject.first.name
        many = counted(len(records), "{count} virtual machine", "{count} virtual machines")
        self.setWindowTitle(tr("Settings - {name}", name=name if self.subject.is_one else many))

    def _follow(self, refresh: Refresh) -> None:
        """Update all values that the user hasn't changed."""
        if not self.subject.records:
            return
        if refresh.replaced or refresh.things or refresh.nodes or refresh.vms.intersection(self.subject.vms):
            for page in self.pages.values():
                page.follow()
            self.recheck()
        elif refresh.metrics:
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
        self._say_lines()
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
            page.judged(problems)
            found = blockers(tuple(problems))
            why = unread or (str(found[0]) if found else "")
            if why and not reason:
                reason = _of_page(page, why)
        self._judge(reason)

    def _judge(self, reason: str) -> None:
        changes, busy = self.changes, bool(self._answers)
        reason = reason or (self._context.past_reason if changes else "")
        said = reason or ("" if busy else " ".join(self._refusals))
        self.buttons.judge(tr("Save"), said)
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
