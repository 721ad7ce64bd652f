"""Lists Windows' events, of the whole cluster or of one VM, node or volume."""

from collections.abc import Iterator

from PySide6.QtCore import QPoint, Signal
from PySide6.QtGui import QHideEvent, QShowEvent
from PySide6.QtWidgets import QComboBox, QWidget

from hvgui.cluster.results.logged_events import LoggedEvent, WindowsLevel
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.gui.cards.panels import PageBackground, Panel
from hvgui.gui.features.history.incidents.evidence import selectable_label
from hvgui.gui.features.history.incidents.moments import reading_remark
from hvgui.gui.features.history.incidents.windows_event_model import (
    EXPORTED_FIELDS,
    WindowsEventFilter,
    WindowsEventModel,
    fields_text,
    message_text,
)
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref, exists, node_ref, vm_ref
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.newest_first import ListTools
from hvgui.gui.tables.panel_list import PanelList
from hvgui.gui.widgets.controls import ElidedLabel, hbox, popup_menu, vbox, with_name
from hvgui.gui.widgets.file_dialogs import ask_new_file, save_at, writing
from hvgui.gui.widgets.icon_widgets import tool_button
from hvgui.lab.incidents.from_logs.wording import event_sentence

_MAX_DETAIL_CHARACTERS = 700
"""One field can list all VMs of a node. Export has the whole of it."""
_LEVELS = {
    WindowsLevel.INFORMATION: "All levels",
    WindowsLevel.UNKNOWN: "Warnings and errors",
    WindowsLevel.ERROR: "Errors",
}


class WindowsEventList(PageBackground):
    """Filters above the table, and the selected event in full below it. Does nothing while it's hidden."""

    opened = Signal(object)
    """Emitted with the object of an event that the user wants to see."""
    message_wanted = Signal(str, object)
    """Emitted with a message for the window and its tone."""

    def __init__(self, view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self._view = view
        self._subject: Ref | None = None
        self._listed: tuple[tuple[LoggedEvent, ...], WindowsEventFilter] | None = None
        self._filtering = Slices("filter Windows' events", self)
        self.model = WindowsEventModel(view, self)
        panel = Panel(self)
        self.table = PanelList(self.model, panel)
        self.tools = ListTools(self.table, self.model, tr("Filter events"), "windows events")
        self.tools.search.setToolTip(tr("An event ID, or a part of a node, an event, its fields or its message"))
        self.level = with_name(QComboBox(self), "windows event level", tr("Event level"))
        for level, title in _LEVELS.items():
            self.level.addItem(tr(title), int(level))
        self._export = tool_button("download", tr("Export as CSV..."), "export windows events", self._ask_export)
        keep_space(self.level, self._export)
        self.tools.row.insertWidget(1, self.level)
        self.tools.row.addWidget(self._export)
        self._count = with_name(ElidedLabel(self), "windows event count")
        self._detail = selectable_label(self, "windows event")
        self._detail.setContentsMargins(16, 8, 16, 8)
        self._detail.hide()
        bar = hbox((self._count, 1), self.tools, margins=(8, 0, 4, 4))
        panel.setLayout(vbox(bar, (self.table, 1), self._detail, margins=4, spacing=0))
        self.setLayout(vbox(panel, margins=(16, 0, 16, 12)))
        self.setFocusProxy(self.table)
        self.level.currentIndexChanged.connect(self._refresh)
        self.tools.search.textChanged.connect(self._refresh)
        self.table.chosen.connect(self._show_detail)
        self.table.opened.connect(self._open)
        self.table.menu_wanted.connect(self._show_menu)
        view.happened_changed.connect(self._refresh)

    def show_ref(self, ref: Ref) -> None:
        """List only the events of a VM, a node or a volume."""
        self._subject = ref
        self._refresh()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.model.forget_cells()

    def export_to(self, path: str) -> None:
        """Write the listed events, oldest first, and report the result."""
        self._filtering.finish()
        events = list(self.model.newest())[::-1]
        write = writing(EXPORTED_FIELDS, self.model.world, events, privacy_of_cluster(self._view.cluster))
        save_at(path, write, self.message_wanted.emit)

    def showEvent(self, event: QShowEvent) -> None:
        super().showEvent(event)
        self._refresh()

    def hideEvent(self, event: QHideEvent) -> None:
        super().hideEvent(event)
        if self._filtering.is_busy:
            self._filtering.stop()
            self._listed = None

    def _refresh(self) -> None:
        if not self.isVisible():
            return
        events = self._view.what_happened().events
        text = self.tools.search.text().strip().casefold()
        wanted = WindowsEventFilter(WindowsLevel(self.level.currentData()), text, self._subject)
        if self._listed is None or events is not self._listed[0] or wanted != self._listed[1]:
            self._listed = (events, wanted)
            self._filtering.begin(self._filter(events, wanted))

    def _filter(self, events: tuple[LoggedEvent, ...], wanted: WindowsEventFilter) -> Iterator[None]:
        matches: list[LoggedEvent] = []
        yield from wanted.matching(events, matches)
        self.model.show_matches(matches, wanted)
        sentences = [counted(len(matches), "{count} event.", "{count} events."), reading_remark(self._view)]
        if not self._view.bridge.account.has_windows_logs():
            sentences = [tr("Windows' logs haven't been read.")]
        elif self._view.what_happened().blind_spots:
            sentences.append(tr("The logs are incomplete."))
        self._count.show_message(" ".join(filter(None, sentences)))

    def _show_detail(self, events: tuple[LoggedEvent, ...]) -> None:
        self._detail.setVisible(len(events) == 1)
        if len(events) != 1:
            return
        (event,) = events
        fields = fields_text(event) or tr("None")
        if len(fields) > _MAX_DETAIL_CHARACTERS:
            fields = f"{fields[:_MAX_DETAIL_CHARACTERS]}..."
        source = tr("Event {id} of {provider} in {log}", id=event.number, provider=event.provider, log=event.log.value)
        lines = [event_sentence(event)]
        message = message_text(event)
        if message.removesuffix(".") not in lines[0]:
            lines.append(tr("Message: {message}", message=message))
        lines += (tr("Fields: {fields}", fields=fields), source)
        self._detail.setText("\n".join(lines))

    def _open(self, event: LoggedEvent) -> None:
        subjects = event.subjects
        volumes = (Ref(Kind.VOLUME, volume) for volume in subjects.volumes)
        # The node that has logged it comes first among the nodes, and says the least.
        for ref in (*map(vm_ref, subjects.vms), *volumes, *map(node_ref, reversed(subjects.nodes))):
            if exists(self._view.cluster, ref):
                self.opened.emit(ref)
                return

    def _show_menu(self, position: QPoint) -> None:
        menu = popup_menu(self, "windows event menu")
        menu.addAction(self.table.copy_action)
        menu.addAction(tr("Export as CSV..."), self._ask_export)
        menu.popup(position)

    def _ask_export(self) -> None:
        kinds = (tr("Tables (*.csv)"),)
        ask_new_file(self, tr("Export events"), kinds, self.export_to, proposed=tr("windows-events.csv"))
