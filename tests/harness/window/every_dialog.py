"""Opens the dialog of every command, and finds the controls that the keyboard can't reach."""

from collections.abc import Iterable, Iterator, Sequence

from PySide6.QtCore import QEvent, Qt
from PySide6.QtTest import QTest
from PySide6.QtWidgets import (
    QAbstractButton,
    QAbstractItemView,
    QAbstractSpinBox,
    QApplication,
    QComboBox,
    QDateTimeEdit,
    QDialog,
    QHeaderView,
    QLineEdit,
    QPlainTextEdit,
    QSlider,
    QTabBar,
    QWidget,
)
from shiboken6 import isValid

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.fault_domains import places
from hvgui.cluster.rules.network.switches import every_switch
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.commands.availability import availability_of
from hvgui.gui.commands.command import Command
from hvgui.gui.model import objects
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.shell.application import Application
from tests.harness.window.lockstep import LockstepBot, finish_deferred_work

_WITH_A_DIALOG_BESIDE_PAGES = ("vm.live-migrate-ask", "cluster.balance")
_LEAVE_THE_LAB = ("file.quit", "file.close", "file.sample", "file.recent", "view.", "time.play", "edit.")
_FOLLOW_THE_SELECTED_VM = ("file.import-vm",)
"""They need no object, but open with the VM that is selected."""
_CONTROLS = (
    QAbstractButton,
    QAbstractItemView,
    QAbstractSpinBox,
    QComboBox,
    QLineEdit,
    QPlainTextEdit,
    QSlider,
    QTabBar,
    PaintedChart,
)
_MAX_TAB_STOPS = 200


def every_object(cluster: Cluster) -> list[Ref]:
    """Return all that can be selected."""
    refs = [Ref(kind) for kind in Kind if objects.is_branch(kind)]
    refs += [vm_ref(vm) for vm in cluster.vms]
    refs += [objects.disk_ref(vm.id, disk.slot) for vm in cluster.vms.values() for disk in vm.disks]
    for kind, records in (
        (Kind.NODE, cluster.nodes),
        (Kind.LUN, cluster.luns),
        (Kind.VOLUME, cluster.volumes),
        (Kind.NETWORK, cluster.networks),
        (Kind.TASK, cluster.tasks),
    ):
        refs += [Ref(kind, number) for number in records]
    refs += [objects.san_ref(cluster, san) for san in cluster.sans]
    refs += [objects.link_ref(*link) for link in cluster.links]
    refs += [objects.switch_ref(switch.name) for switch in every_switch(cluster)]
    refs += [objects.place_ref(place) for place in places(cluster)]
    refs += [objects.drive_ref(drive.key) for drive in cluster.pool.drives]
    refs += [objects.file_ref(key) for key in cluster.detached_disks]
    return refs


def open_dialogs() -> list[QDialog]:
    """Return the dialogs that are on screen."""
    return [top for top in QApplication.topLevelWidgets() if isinstance(top, QDialog) and top.isVisible()]


def subject_for(app: Application, command: Command, preferred: Sequence[Ref] = ()) -> Ref | None:
    """Return an object that allows the command: if possible, one of the preferred."""
    context = app.window.context
    refs = [ref for ref in (*preferred, *every_object(context.cluster)) if ref.kind in command.on] or [
        Ref(Kind.CLUSTER)
    ]
    if command.id in _FOLLOW_THE_SELECTED_VM:
        refs[:0] = [ref for ref in preferred if ref.kind is Kind.VM]
    for ref in refs:
        if objects.exists(context.cluster, ref) and availability_of(command, context.about((ref,))).enabled:
            return ref
    return None


def dialogs_of(
    app: Application,
    commands: Iterable[Command],
    *,
    with_pages: bool = False,
    preferred: Sequence[Ref] = (),
    selection: tuple[Ref, ...] = (),
) -> Iterator[tuple[str, QDialog]]:
    """Run each command that may open a dialog, and yield its ID with that dialog. What stays open is closed.

    Without a `selection`, each command gets an object that allows it.
    """
    context = app.window.context
    for command in commands:
        acts_at_once = command.request is not None and not command.asks and not context.is_following
        if command.id.startswith(_LEAVE_THE_LAB) or acts_at_once:
            continue
        refs = selection or (subject_for(app, command, preferred),)
        if None in refs or not availability_of(command, context.about(refs)).enabled:
            continue
        pages = [page.id for page in command.pages if with_pages and not page.why_missing(context.cluster)]
        if pages and command.id in _WITH_A_DIALOG_BESIDE_PAGES:
            pages.insert(0, "")
        for page in pages or [""]:
            context.refs = refs
            _run(app, command.as_offered(context), page)
            finish_deferred_work()
            for dialog in open_dialogs():
                yield f"{command.id}#{page}".rstrip("#"), dialog
                if isValid(dialog):
                    dialog.done(QDialog.DialogCode.Rejected)
            QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)


def _run(app: Application, command: Command, page: str) -> None:
    context = app.window.context
    if command.choices is None:
        app.window.registry.give(command, page)
        return
    for entry in command.choices(context):
        if not entry.reason and entry.title.endswith("..."):
            entry.run(context)
            return


def wait_for_all_work(qtbot: LockstepBot, app: Application, dialog: QDialog) -> None:
    """Some work only begins after a delay. A job's questions belong to the bridge, and not to its dialog."""

    def is_at_rest() -> bool:
        if not isValid(dialog):
            return True
        works = (*dialog.findChildren(Slices), *dialog.findChildren(LiveQuery), *app.bridge.findChildren(LiveQuery))
        return not any(work.is_busy for work in works)

    qtbot.wait_for_answers()
    qtbot.waitUntil(is_at_rest)
    qtbot.wait_for_answers()


def missed_by_tab(dialog: QDialog) -> list[str]:
    """Press Tab all the way round, and return the names of the usable controls that never got the focus."""
    dialog.activateWindow()
    QApplication.processEvents()
    reached: list[QWidget] = []
    for _ in range(_MAX_TAB_STOPS):
        QTest.keyClick(dialog.focusWidget() or dialog, Qt.Key.Key_Tab)
        if isinstance(dialog.focusWidget(), QDateTimeEdit) and reached[-1:] == [dialog.focusWidget()]:
            continue  # Tab has gone from its hours to its minutes.
        if dialog.focusWidget() in reached:
            break
        reached.append(dialog.focusWidget())
    missed = [control for control in _controls(dialog) if not _is_among(control, reached)]
    return [control.objectName() or control.accessibleName() or type(control).__name__ for control in missed]


def _controls(dialog: QDialog) -> Iterator[QWidget]:
    controls = [widget for widget in dialog.findChildren(QWidget) if isinstance(widget, _CONTROLS)]
    for control in controls:
        is_part = isinstance(control, QHeaderView) or any(
            other.isAncestorOf(control.parentWidget()) for other in controls
        )
        if isinstance(control, PaintedChart) and control.focusPolicy() is Qt.FocusPolicy.NoFocus:
            continue  # It only illustrates a field.
        if control.isVisible() and control.isEnabled() and control.window() is dialog and not is_part:
            yield control


def _is_among(control: QWidget, reached: list[QWidget]) -> bool:
    """Tab stops at only one of several options. The arrow keys lead to the others."""
    options = [control]
    if isinstance(control, QAbstractButton) and control.group() is not None:
        options = control.group().buttons()
    elif isinstance(control, QAbstractButton) and control.autoExclusive():
        options = control.parentWidget().findChildren(type(control))
    return any(option.isAncestorOf(widget) for option in options for widget in reached if widget is not None)
