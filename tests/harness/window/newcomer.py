"""A user who clicks through a whole story. `tests/stories/test_four_dialogs.py` shows how."""

from collections.abc import Callable

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QAbstractButton, QApplication, QCheckBox, QLineEdit, QMenu, QTreeWidget, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.graphs.live_chart import LiveChart
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.widgets.graph_dialog import GraphDialog
from hvgui.lab.forecasts.preview import Preview
from tests.harness.window.live_dialogs import assert_moves, right_click
from tests.harness.window.user_actions import wait_for_color

CREEPING = 1e-9
"""The speed of the clock. Dialogs start it, but nothing happens until the story skips ahead."""
_MAX_SKIPS = 400


class Newcomer:
    """Starts on the start page or in a lab. After `opens`, simulated time only passes when the story skips ahead."""

    def __init__(self, qtbot: QtBot, app: Application) -> None:
        self.qtbot, self.app = qtbot, app

    @property
    def bridge(self) -> Bridge:
        assert self.app.bridge is not None
        return self.app.bridge

    @property
    def cluster(self) -> Cluster:
        return self.bridge.cluster

    def vm(self, name: str) -> VirtualMachine:
        return next(vm for vm in self.cluster.vms.values() if vm.name == name)

    def vm_names(self) -> set[str]:
        return {vm.name for vm in self.cluster.vms.values()}

    def node(self, name: str) -> Node:
        return next(node for node in self.cluster.nodes.values() if node.name == name)

    def until(self, condition: Callable[[], object]) -> None:
        """Wait for the window, while the clock stands."""
        self.qtbot.waitUntil(lambda: bool(condition()))

    def sees[W: QWidget](self, kind: type[W], name: str = "") -> W:
        """Wait for a visible widget, and return the newest."""

        def found() -> list[W]:
            widgets = self.app.window.findChildren(kind, name) if name else self.app.window.findChildren(kind)
            return [widget for widget in widgets if widget.isVisible()]

        self.until(found)
        return found()[-1]

    def reads(self, text: Callable[[], str], *words: str) -> None:
        """Wait until a text has all these words."""

        def check() -> None:
            assert all(word in text() for word in words), text()

        self.qtbot.waitUntil(check)

    def clicks(self, name: str, holder: QWidget | None = None) -> None:
        """Wait until a button is visible and enabled, and click it."""

        def found() -> list[QAbstractButton]:
            buttons = (holder or self.app.window).findChildren(QAbstractButton, name)
            return [button for button in buttons if button.isVisible() and button.isEnabled()]

        # No event is handled between the last look and the click, so the button can't be disabled meanwhile.
        self.until(found)
        self.qtbot.mouseClick(found()[-1], Qt.MouseButton.LeftButton)

    def takes_selected_entry(self) -> None:
        """Wait for a menu that has an entry selected, and press Enter."""
        self.until(lambda: isinstance(QApplication.activePopupWidget(), QMenu))
        self.qtbot.keyClick(QApplication.activePopupWidget(), Qt.Key.Key_Return)

    def right_clicks(self, vm: str, entry: str) -> None:
        """Right-click a VM in the tree, and click an entry of its menu."""
        right_click(self.qtbot, self.app, vm_ref(self.vm(vm).id), entry)

    def picks_from_menu(self, ref: Ref, *entries: str) -> None:
        """Right-click any object in the tree, and click an entry, or a submenu and one of its entries."""
        right_click(self.qtbot, self.app, ref, *entries)

    def types(self, label: str, text: str) -> None:
        """Replace the text in the field with this label."""
        field = self._labeled(QLineEdit, label)
        field.setFocus()
        field.selectAll()
        self.qtbot.keyClicks(field, text)

    def turns_on(self, label: str) -> None:
        """Select the check box with this label, unless it's selected already."""
        box = self._labeled(QCheckBox, label)
        if not box.isChecked():
            self.qtbot.keyClick(box, Qt.Key.Key_Space)

    def selects(self, label: str, entry: str) -> None:
        """Click an entry of the list with this label."""
        listing = self._labeled(QTreeWidget, label)
        (item,) = listing.findItems(entry, Qt.MatchFlag.MatchExactly)
        listing.scrollToItem(item)
        place = listing.visualItemRect(item).center()
        self.qtbot.mouseClick(listing.viewport(), Qt.MouseButton.LeftButton, pos=place)

    def chooses(self, label: str, beginning: str) -> None:
        """Go down the list or the drop-down list with this label, to the entry that begins with these words."""
        control = self._labeled(QWidget, label)
        model = control.model()
        texts = [model.index(row, 0).data() for row in range(model.rowCount())]
        (wanted_row,) = (row for row, text in enumerate(texts) if text.startswith(beginning))
        self.qtbot.keyClick(control, Qt.Key.Key_Home)
        for _ in range(wanted_row):
            self.qtbot.keyClick(control, Qt.Key.Key_Down)

    def presses(self, label: str) -> None:
        """Read the answer, and click the button with this label."""
        wait_for_color(self.sees(GraphDialog))
        self.qtbot.mouseClick(self._labeled(QAbstractButton, label), Qt.MouseButton.LeftButton)

    def _labeled[W: QWidget](self, kind: type[W], label: str) -> W:
        """Wait until the open dialog has a visible and enabled control with this label."""
        dialog = self.sees(GraphDialog)

        def controls() -> dict[str, W]:
            usable = (control for control in dialog.findChildren(kind) if control.isVisible() and control.isEnabled())
            return {_label_of(control): control for control in usable}

        def check() -> None:
            assert label in controls(), list(controls())

        self.qtbot.waitUntil(check)
        return controls()[label]

    def reads_forecast(self, dialog: JobDialog) -> Preview:
        """Wait until the dialog shows the forecast for what is in its form, and return that."""
        self.until(lambda: dialog.job.forecast.is_current and not dialog.job.forecast.is_coming)
        dialog.redraw()
        return dialog.job.forecast.preview

    def sees_moving(self, chart: LiveChart) -> None:
        """Wait until a graph is visible, and has drawn new values."""
        self.until(lambda: chart.canvas is not None and chart.canvas.isVisible())
        assert_moves(self.qtbot, chart)

    def skips_to_end_of(self, dialog: JobDialog) -> None:
        """Let the clock run fast until the dialog's job has ended."""
        self.skips_until(lambda: dialog.job.phase.is_over)

    def opens(self, button: str, lab: str) -> None:
        """Click a button that opens a new lab, and take over its clock."""
        before = self.app.bridge
        self.clicks(button)
        self.until(lambda: self.app.bridge not in (None, before) and self.bridge.name == lab)
        self.until(lambda: self.bridge.pace.playing)
        self.holds_clock()

    def holds_clock(self) -> None:
        self.bridge.session.set_speed(CREEPING)
        self.until(lambda: self.bridge.pace.wanted_speed == CREEPING)

    def skips_to(self, time_ns: int) -> None:
        def has_arrived() -> bool:
            if self.bridge.time_ns < time_ns:
                self.bridge.session.skip_to(time_ns)  # Again and again, because a late request ends a skip early.
            return self.bridge.time_ns >= time_ns

        self.until(has_arrived)

    def skips_to_next(self, minutes: int) -> None:
        """Skip to a round time, so that the rest of the story doesn't depend on how long the clock has run freely."""
        span_ns = minutes * 60 * NANOSECONDS
        self.skips_to((self.bridge.time_ns // span_ns + 1) * span_ns)

    def skips_until(self, condition: Callable[[], object], seconds: int = 10) -> None:
        """Skip in steps until something is true of the cluster."""
        for _ in range(_MAX_SKIPS):
            if condition():
                return
            self.skips_to(self.bridge.time_ns + seconds * NANOSECONDS)
        raise AssertionError("it never happened")


def _label_of(control: QWidget) -> str:
    """Return a button's text, or the caption that a screen reader gives another control."""
    if isinstance(control, QAbstractButton):
        return without_mnemonic(control.text())
    return control.accessibleName()
