"""The details pane, which shows the tabs of the selected object. `object_tabs.py` says which tabs those are."""

from collections.abc import Iterable, Iterator
from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Qt, Signal
from PySide6.QtWidgets import QStackedWidget, QTabBar, QTabWidget, QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.values.ids import VmId
from hvgui.gui.cards.panels import PageBackground
from hvgui.gui.details.graphs_tab import GraphsTab, GraphTopic
from hvgui.gui.details.lazy_tab import LazyTab
from hvgui.gui.details.object_tabs import tabs_of
from hvgui.gui.features.capacity.tab import CapacityTab
from hvgui.gui.features.health.parts import HealthPart
from hvgui.gui.features.health.tab import BadgeLook, HealthBadge, HealthTab, badge_of
from hvgui.gui.features.history.event_model import EventModel
from hvgui.gui.features.storage.disks.tab import DisksTab
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.health import Depth
from hvgui.gui.model.objects import (
    Kind,
    Ref,
    existing_refs,
    machine_of,
)
from hvgui.gui.model.scheduling.stepwise_import import importing
from hvgui.gui.style.seen import is_seen
from hvgui.gui.style.settings import remember, remembered_text
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.object_list import ObjectList
from hvgui.gui.tables.record_table import RecordTable
from hvgui.gui.tables.storage_columns import (
    DISK_TABLE,
    DRIVE_TABLE,
)
from hvgui.gui.tables.stored_files import StoredFileTable, table_for
from hvgui.gui.tables.table_model import TableKind
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.widgets.controls import discard, push_button, vbox, with_name
from hvgui.gui.widgets.error_overlay import ErrorOverlay, is_part_of
lazy from hvgui.gui.details.summary_tab import SummaryTab
lazy from hvgui.gui.details.vm.page import VmPage
lazy from hvgui.gui.features.balancing.automatic.page import AutomaticBalancingPage
lazy from hvgui.gui.features.history.all_events import AllEventsPage
lazy from hvgui.gui.features.history.incidents.page import WhatHappenedPage
lazy from hvgui.gui.features.history.incidents.windows_events import WindowsEventList
lazy from hvgui.gui.features.network.map_tab import NetworkMapTab
lazy from hvgui.gui.features.network.switch_learning.tab import SwitchTab
lazy from hvgui.gui.features.overview.tab import OverviewTab
lazy from hvgui.gui.features.storage.pool.tab import PoolTab
lazy from hvgui.gui.features.storage.volume.tab import VolumeTab
lazy from hvgui.gui.features.vms.checkpoints.dialogs import open_snapshot_dialog
lazy from hvgui.gui.features.vms.checkpoints.tab import SnapshotsTab

if TYPE_CHECKING:
    from hvgui.gui.cards.painted_chart import PaintedChart
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.details.object_tabs import ObjectTabs
    from hvgui.gui.details.status_line import StatusLine
    from hvgui.gui.features.overview.status_items import StatusItem

_WITH_OWN_EVENTS = (Kind.VM, Kind.NODE, Kind.VOLUME)
_LINE_EDGE = 16
_LINE_GAP = 8


class DetailsPane(QWidget):
    """Shows one object of a lab at a time. Tables, and tabs that the cluster lacks, are built when first needed."""

    chosen = Signal(object)
    """Emitted with the rows that are selected in a table."""
    opened = Signal(object)
    """Emitted when a row is opened."""
    menu_wanted = Signal(object)
    """Emitted with the position on the screen."""
    command_wanted = Signal(str)
    """Emitted with the ID of a command to run on the object."""
    time_wanted = Signal(object)
    """Emitted with a moment to show, in ns."""
    event_area_built = Signal(object)
    """Emitted with the EventArea when the page of the events is first shown."""
    table_built = Signal(object)
    """Emitted with a table of objects when it's first needed."""

    def __init__(self, context: CommandContext, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("details")
        self._context = context
        self._cluster_view = cluster_view
        self._ref = Ref(Kind.CLUSTER)
        self.listed_vms: tuple[Ref, ...] = ()
        """The VMs that the page lists because they are selected together. Empty for the page of one object."""
        self._kind: Kind | None = None
        self._error_cover: ErrorOverlay | None = None
        """Takes the place of the current tab while an error has stopped it."""
        self.tabs = with_name(QTabWidget(self), "details tabs", tr("Details"))
        self.tabs.setTabBarAutoHide(True)
        self.setLayout(vbox((self.tabs, 1), margins=0, spacing=0))
        # Tabs are created in their final parent, because Qt would style everything in them again after a move.
        tab_parent = self._tab_parent = self.tabs.findChild(QStackedWidget) or self
        self._above_page = PageBackground(tab_parent)
        self._status_line: StatusLine | None = None
        self._models: dict[str, RecordTable] = {}
        self.tables: dict[str, TableView] = {}
        self.overview = OverviewTab(cluster_view, tab_parent)
        self.overview.hide()
        self._place_color_chooser()
        self.health = HealthTab(context, cluster_view, tab_parent)
        self.health.hide()
        self._forward_selection(self.health)
        self.health.command_wanted.connect(self.command_wanted)
        self.capacity = CapacityTab(context, cluster_view, tab_parent)
        self.capacity.hide()
        cluster_view.health.changed.connect(self._show_badge)
        # A lab opens on the overview, whichever tab of the cluster was used last.
        remember(f"details/tab/{Kind.CLUSTER.name}", self.overview.objectName())
        self.pool: PoolTab | None = None
        """Built when a pool is first shown."""
        self.volume: VolumeTab | None = None
        """Built when a volume or a LUN is first shown."""
        self._summary = LazyTab("summary", self._new_summary_tab, tab_parent)
        self._vm_page = LazyTab("summary", self._new_vm_page, tab_parent)
        self._vm_page.hide()
        self._graphs: dict[GraphTopic, GraphsTab] = {}
        self._snapshots: SnapshotsTab | None = None
        self._map: NetworkMapTab | None = None
        self._disks: DisksTab | None = None
        self._connect_overview()
        # Created now, and not with its tab, so that it misses no events.
        self._event_model = EventModel(cluster_view.bridge, self)
        self._events = LazyTab("events", self._new_events_page, tab_parent)
        self._own_events = LazyTab("own events", self._new_own_events, tab_parent)
        self.happened = LazyTab("what happened", self._new_happened_page, tab_parent)
        self.balancing = LazyTab("balancing", self._new_balancing_page, tab_parent)
        self._switch = LazyTab("switch", self._new_switch_tab, tab_parent)
        for widget in (self._summary, self._events, self._own_events, self.happened, self.balancing, self._switch):
            widget.hide()
        self._connect()

    def _connect(self) -> None:
        self.tabs.currentChanged.connect(self._on_tab_changed)
        self._cluster_view.refreshed.connect(self.follow)
        self._cluster_view.measured.connect(self._show_trends)
        self._cluster_view.incident_wanted.connect(self.show_incident)

    @property
    def ref(self) -> Ref:
        """The object that is shown."""
        return self._ref

    @property
    def refs(self) -> tuple[Ref, ...]:
        """The object that is shown, or the VMs that are listed together."""
        return self.listed_vms or (self._ref,)

    @property
    def _page(self) -> ObjectTabs:
        return tabs_of(self._cluster_view.cluster, self._ref.kind)

    @property
    def _machine(self) -> Ref:
        return machine_of(self._cluster_view.cluster, self._ref)

    @property
    def summary(self) -> SummaryTab:
        """The tab with an object's key values and properties."""
        return self._summary.contents

    @property
    def vm_page(self) -> VmPage:
        """The Summary of a VM."""
        return self._vm_page.contents

    @property
    def shown_tab(self) -> QWidget | None:
        """What the current tab shows."""
        tab = self.tabs.currentWidget()
        return tab.contents if isinstance(tab, LazyTab) else tab

    @property
    def shows_events(self) -> bool:
        """Whether the current tab is a list of events."""
        return self.tabs.currentWidget() in (self._events, self._own_events)

    def show_ref(self, ref: Ref) -> None:
        """Show another object."""
        self.listed_vms = ()
        self._show_page(ref)

    def show_vms(self, vms: tuple[Ref, ...]) -> None:
        """Show the list of Virtual machines with only these."""
        self.listed_vms = vms
        self._show_page(Ref(Kind.SERVICES))

    def _list_selected_vms(self, cluster_view: ClusterView) -> tuple[Ref, ...]:
        return existing_refs(cluster_view.cluster, self.listed_vms)

    def _show_page(self, ref: Ref) -> None:
        if ref != self._ref:
            self._remove_error_cover()
        self._ref = ref
        page = self._page
        is_other_kind = ref.kind is not self._kind
        self._kind = ref.kind
        if is_other_kind:
            self._remove_tabs()
        if is_other_kind and page.events:
            self._cluster_view.last_look.begin_visit()
        if page.overview:
            self.overview.show_ref(self._machine)
        if page.volume:
            self._volume_tab().show_ref(ref)
        if is_other_kind:
            self._build_tabs()
        for kind, rows in (*page.tables, *page.own_tables):
            model = self._models[kind.id]
            if isinstance(model, StoredFileTable):
                model.storage = ref
            model.show_scope(self._list_selected_vms if self.listed_vms else partial(rows, ref))
        for tab in self._graphs.values():
            tab.show_ref(self._machine)
        if page.snapshots:
            self._snapshots_tab().show_ref(ref)
            self._show_checkpoint_count()
        if ref.kind in _WITH_OWN_EVENTS and self._own_events.is_built:
            self._own_events.contents.show_ref(ref)
        self.refresh()

    def update_buttons(self) -> None:
        """Check the commands above a VM's disks again."""
        if self._disks is not None:
            self._disks.update_buttons(self._context, self._ref)

    def open_tab(self, name: str) -> None:
        """Open a tab of the current object by the name that the settings use for it."""
        for number in range(self.tabs.count()):
            tab = self.tabs.widget(number)
            if tab is not None and tab.objectName() == name:
                self.tabs.setCurrentIndex(number)

    def show_finding(self, key: str) -> None:
        """Open the cluster's Health tab at a finding."""
        self._context.window.show_tab(Ref(Kind.CLUSTER), self.health.objectName())
        self.health.page.select(key)

    def follow_item(self, item: StatusItem) -> None:
        """Open the place that explains an item of the cluster's status line."""
        if item.finding:
            self.show_finding(item.finding)
        elif item.tab == "what if":
            self.command_wanted.emit("cluster.what-if")
        elif item.tab == "quorum":
            self._context.window.show_tab(Ref(Kind.CLUSTER), self.health.objectName())
            self.health.page.show_part(HealthPart.VOTES)
        else:
            self._context.window.show_tab(item.ref, item.tab)

    def put_below_tabs(self, line: StatusLine) -> None:
        """Show the status line between the titles of the tabs and whichever tab is open."""
        self._status_line = line
        holder = self._above_page
        holder.setLayout(vbox(line, margins=(_LINE_EDGE, _LINE_GAP, _LINE_EDGE, _LINE_GAP)))
        line.need_changed.connect(self._show_status_line)
        stack = self._tab_parent.layout()
        if stack is not None:
            stack.setMenuBar(holder)  # Unlike a widget of the stack, it's always shown.

    def _show_status_line(self) -> None:
        line = self._status_line
        layout = self._above_page.layout()
        if line is None or layout is None or line.isHidden() != line.is_needed:
            return
        line.setVisible(line.is_needed)
        layout.setContentsMargins(_LINE_EDGE, _LINE_GAP, _LINE_EDGE, _LINE_GAP if line.is_needed else 0)
        # Otherwise the page is first drawn where it was, and jumps when Qt gets to the layout.
        layout.activate()
        if (stack := self._tab_parent.layout()) is not None:
            stack.invalidate()
            stack.activate()

    def show_incident(self, key: str) -> None:
        """Open What happened at an incident."""
        self._context.window.show_tab(Ref(Kind.EVENTS), self.happened.objectName())
        self.happened.contents.select(key)

    def follow(self, refresh: Refresh) -> None:
        """Update the properties. Tables update themselves."""
        if not existing_refs(self._cluster_view.cluster, self.refs):
            self.show_ref(Ref(Kind.CLUSTER))
            return
        if is_seen(self._summary) and refresh:
            self.summary.show_ref(self._cluster_view, self._machine)
        if is_seen(self._vm_page) and refresh:
            self.vm_page.show_ref(self._ref)
        if self._map is not None and is_seen(self._map) and refresh:
            self._map.refresh()
        if self.pool is not None and self.pool.isVisible() and (refresh.things or refresh.nodes):
            self.pool.refresh()
        self._show_checkpoint_count()
        if self._snapshots is not None and self._snapshots.isVisible() and self._ref.kind is Kind.VM and refresh:
            self._snapshots.refresh()

    def _show_trends(self) -> None:
        if is_seen(self._summary) and existing_refs(self._cluster_view.cluster, self.refs):
            self.summary.show_tiles(self._cluster_view, self._machine)

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.overview.redraw()
        self.health.redraw()
        self.capacity.redraw()
        if self.happened.is_built:
            self.happened.contents.detail.redraw()
        for events in (self._events, self._own_events):
            if events.is_built:
                events.contents.redraw()
        for tab in (self._snapshots, self.pool):
            if tab is not None:
                tab.redraw()

    def keep_settings(self) -> None:
        """Save the columns of the tables."""
        for view in self.tables.values():
            view.keep_settings()

    def building_vm_tabs(self) -> Iterator[None]:
        """Build one tab of a VM's page per step. All together would hold the window at the first click on a VM."""
        yield from importing(lambda: SummaryTab, lambda: VmPage)
        self.vm_page.ensurePolished()
        yield
        vm_table, _ = tabs_of(self._cluster_view.cluster, Kind.SERVICES).tables[0]
        self._hide_unless_listed(self._table(vm_table))  # A node has it too.
        yield
        yield from importing(lambda: SnapshotsTab)
        for build in (self._snapshots_tab, self._disks_tab):
            self._hide_unless_listed(build())
            yield

    def _hide_unless_listed(self, tab: QWidget) -> None:
        if self.tabs.indexOf(tab) < 0:
            tab.hide()

    def building_cluster_tabs(self) -> Iterator[None]:
        """Build and style the pages of Health and Capacity in steps. They calculate nothing until they are shown."""
        for tab in (self.health, self.capacity):
            page = tab.page
            yield
            page.ensurePolished()
            yield

    def _remove_tabs(self) -> None:
        if self.tabs.isAncestorOf(self.window().focusWidget()):
            self.setFocus()  # Qt would pass the focus on to More, which Space would then open.
        self.tabs.blockSignals(True)
        # Hiding the bar above the last tab would resize that tab, which may lay out thousands of tiles for nothing.
        self.tabs.setTabBarAutoHide(self.tabs.count() == 1)
        # The current tab goes last. Otherwise Qt would show each of the others in its place.
        current = self.tabs.currentIndex()
        for number in reversed(range(self.tabs.count())):
            if number != current:
                self.tabs.removeTab(number)
        self.tabs.removeTab(0)
        self.tabs.blockSignals(False)

    def _build_tabs(self) -> None:
        self.tabs.blockSignals(True)
        for model in self._models.values():
            model.set_shown(False)
        # Settings and links find a tab by its name, and a VM has a Summary of its own.
        self._summary.setObjectName("properties" if self._page.vm else "summary")
        for tab, title in self._tabs_of(self._page):
            self.tabs.addTab(tab, title)
        self.tabs.setTabBarAutoHide(True)
        # A single tab has no titles. Tab would stop at them all the same, and never get past.
        self.tabs.setFocusPolicy(Qt.FocusPolicy.TabFocus if self.tabs.count() > 1 else Qt.FocusPolicy.NoFocus)
        wanted_tab = remembered_text(f"details/tab/{self._ref.kind.name}")
        if self._page.events:
            wanted_tab = self.happened.objectName()
        self.tabs.setCurrentIndex(0)
        self.open_tab(wanted_tab)
        self.tabs.blockSignals(False)
        self._show_badge()

    def _tabs_of(self, page: ObjectTabs) -> Iterator[tuple[QWidget, str]]:
        """Yield the tabs of a kind of object in their order, with their titles."""
        if page.overview:
            yield self.overview, tr("Overview")
        if page.health:
            yield self.health, tr("Health")
        if page.capacity:
            yield self.capacity, tr("Capacity")
        if page.pool:
            yield self._pool_tab(), tr("Overview")
        if page.volume:
            yield self._volume_tab(), tr("Summary")
        if page.vm or page.summary:
            yield (self._vm_page if page.vm else self._summary), tr("Summary")
        if page.opens_on_map:
            yield self._map_tab(), tr("Map")
        if page.switch and self._cluster_view.cluster.surroundings.switch:
            yield self._switch, tr("Switch")
        for kind, _ in page.tables:
            yield self._table(kind), tr(kind.rows)
        yield from self._topic_tabs_of(page)
        for kind, _ in page.own_tables:
            tab = self._disks_tab() if kind is DISK_TABLE else self._table(kind)
            yield tab, tr(kind.rows)
        bridge = self._cluster_view.bridge
        if self._ref.kind in _WITH_OWN_EVENTS and (bridge.following is not None or bridge.account.has_windows_logs()):
            yield self._own_events, tr("Events")
        if page.properties:
            yield self._summary, tr("Properties")

    def _topic_tabs_of(self, page: ObjectTabs) -> Iterator[tuple[QWidget, str]]:
        if page.graphs:
            yield self._graphs_tab(GraphTopic.FIGURES), tr("Graphs")
        if page.memory:
            yield self._graphs_tab(GraphTopic.MEMORY), tr("Memory")
        if page.snapshots:
            yield self._snapshots_tab(), tr("Snapshots")
        if page.map and not page.opens_on_map:
            yield self._map_tab(), tr("Map")
        if page.balancing:
            yield self.balancing, tr("Balancing")
        if page.events:
            yield self.happened, tr("What happened")
            yield self._events, tr("All events")

    def _show_badge(self) -> None:
        """Show the number of the most serious findings beside the title of the Health tab."""
        bar = self.tabs.tabBar()
        index = self.tabs.indexOf(self.health)
        side = QTabBar.ButtonPosition.RightSide
        report = self._cluster_view.health.report
        if index < 0 or report is None:
            return
        # The tab bar deletes the badge with its tab, and only measures it when it gets a new one.
        badge = bar.tabButton(index, side)
        wanted = badge_of(report)
        if wanted != (badge.look if isinstance(badge, HealthBadge) else BadgeLook()):
            bar.setTabButton(index, side, HealthBadge(wanted, bar) if wanted.number else None)
            if badge is not None:
                badge.deleteLater()
        bar.setTabToolTip(index, report.verdict if wanted.number or report.only_in_lab else "")
        accessible_name = tr("Health")
        if wanted.number:
            accessible_name += f". {bar.tabToolTip(index)}"
        bar.setAccessibleTabName(index, accessible_name)

    def _show_checkpoint_count(self) -> None:
        """Show the number of a VM's checkpoints in the title of their tab."""
        if self._ref.kind is not Kind.VM:
            return
        vm = self._cluster_view.cluster.vms.get(self._ref.vm)
        index = self.tabs.indexOf(self._snapshots_tab())
        if vm is not None and index >= 0:
            count = sum(not checkpoint.is_deleted for checkpoint in vm.snapshots)
            title = tr("Snapshots ({count})", count=count) if count else tr("Snapshots")
            if self.tabs.tabText(index) != title:
                self.tabs.setTabText(index, title)

    def _table(self, kind: TableKind) -> TableView:
        if kind.id not in self.tables:
            model = self._models[kind.id] = table_for(kind, self._cluster_view, self)
            view = self.tables[kind.id] = ObjectList(model, self._tab_parent)
            self._forward_selection(view)
            self.table_built.emit(view)
        return self.tables[kind.id]

    def _forward_selection(
        self, tab: TableView | OverviewTab | NetworkMapTab | HealthTab | VolumeTab | PaintedChart
    ) -> None:
        tab.chosen.connect(self.chosen)
        tab.opened.connect(self.opened)
        tab.menu_wanted.connect(self.menu_wanted)

    def _graphs_tab(self, topic: GraphTopic) -> GraphsTab:
        if topic not in self._graphs:
            self._graphs[topic] = GraphsTab(self._cluster_view.bridge, topic, self._tab_parent)
        return self._graphs[topic]

    def _new_summary_tab(self, parent: QWidget) -> SummaryTab:
        tab = SummaryTab(parent)
        tab.source_chosen.connect(self._context.window.correct_input)
        return tab

    def _new_vm_page(self, parent: QWidget) -> VmPage:
        page = VmPage(self._context, self._cluster_view, parent)
        page.finding_wanted.connect(self.show_finding)
        page.opened.connect(self.opened)
        return page

    def _new_balancing_page(self, parent: QWidget) -> AutomaticBalancingPage:
        return AutomaticBalancingPage(self._context, parent)

    def _new_happened_page(self, parent: QWidget) -> WhatHappenedPage:
        page = WhatHappenedPage(self._context, self._cluster_view, parent)
        page.detail.chart.opened.connect(self.opened)
        page.detail.time_wanted.connect(self.time_wanted)
        return page

    def _new_events_page(self, parent: QWidget) -> AllEventsPage:
        page = AllEventsPage(self._cluster_view, self._event_model, parent)
        page.area.pane.opened.connect(self.opened)
        self._connect_windows_events(page.windows_events)
        self.event_area_built.emit(page.area)
        return page

    def _new_own_events(self, parent: QWidget) -> WindowsEventList:
        events = WindowsEventList(self._cluster_view, parent)
        events.show_ref(self._ref)
        self._connect_windows_events(events)
        return events

    def _connect_windows_events(self, events: WindowsEventList) -> None:
        events.opened.connect(self.opened)
        events.message_wanted.connect(self._context.window.show_message)

    def _snapshots_tab(self) -> SnapshotsTab:
        if self._snapshots is None:
            self._snapshots = SnapshotsTab(self._cluster_view, self._tab_parent)
            self._snapshots.wanted.connect(self._open_snapshot_dialog)
        return self._snapshots

    def _open_snapshot_dialog(self, arguments: tuple[str, VmId, int]) -> None:
        open_snapshot_dialog(*arguments, self._context)

    def _map_tab(self) -> NetworkMapTab:
        if self._map is None:
            self._map = NetworkMapTab(self._cluster_view, self._tab_parent)
            self._forward_selection(self._map)
        return self._map

    def _new_switch_tab(self, parent: QWidget) -> SwitchTab:
        tab = SwitchTab(self._context, self._cluster_view, parent)
        self._forward_selection(tab.picture)
        return tab

    def _disks_tab(self) -> DisksTab:
        if self._disks is None:
            self._disks = DisksTab(self._table(DISK_TABLE), self._tab_parent)
            self.update_buttons()
        return self._disks

    def _pool_tab(self) -> PoolTab:
        if self.pool is None:
            self.pool = PoolTab(self._cluster_view, self)
            self.pool.cards.chosen.connect(self.chosen)
            self.pool.cards.opened.connect(self._open_card)
            self.pool.cards.menu_wanted.connect(self.menu_wanted)
        return self.pool

    def _volume_tab(self) -> VolumeTab:
        if self.volume is None:
            self.volume = VolumeTab(self._cluster_view, self._tab_parent)
            self._forward_selection(self.volume)
            self.volume.graphs.clicked.connect(self._open_graphs)
        return self.volume

    def _place_color_chooser(self) -> None:
        self.tabs.setCornerWidget(self.overview.color_chooser)
        self.overview.color_chooser.hide()

    def _connect_overview(self) -> None:
        self._forward_selection(self.overview)
        self.overview.command_wanted.connect(self._run_on_object)
        self.overview.correction_wanted.connect(self._correct_processors)
        self.overview.graphs_wanted.connect(self._open_graphs)

    def _run_on_object(self, name: str) -> None:
        command_id, _, page = name.partition("#")
        self._context.window.run_command(command_id, page, (self._machine,))

    def _correct_processors(self) -> None:
        self._context.window.open_settings((self._machine,), "processors", Input.NODE_PROCESSORS)

    def _open_graphs(self) -> None:
        self.open_tab(GraphTopic.FIGURES.value)

    def _open_card(self, ref: Ref) -> None:
        """Open a node of the pool, or show a drive in its table."""
        if ref.kind is not Kind.DRIVE:
            self.opened.emit(ref)
            return
        table = self._table(DRIVE_TABLE)
        self.tabs.setCurrentWidget(table)
        table.choose((ref,))
        table.setFocus()

    def stop_tab_with(self, sources: Iterable[QObject]) -> None:
        """Stop the current tab if one of the objects that have raised an error belongs to it.

        It starts again when the user returns to it, or tries again.
        """
        if not self.tabs.count() or self._error_cover is not None:
            return
        tab = self.tabs.currentWidget()
        parts: list[QObject] = [tab]
        parts += [self._models[kind] for kind, view in self.tables.items() if is_part_of(view, tab)]
        if not any(is_part_of(source, part) for source in sources for part in parts):
            return
        # A tab only refreshes while it is visible.
        tab.hide()
        for model in self._models.values():
            model.set_shown(False)
        again = push_button(tr("Try again"), "try page again", self._try_again)
        report = push_button(tr("Problem report..."), "problem report", self._context.window.show_report)
        sentence = tr("This page has stopped because of an error in hvgui. The other pages still work.")
        self._error_cover = ErrorOverlay(sentence, (again, report), self._tab_parent)
        self._error_cover.lower()  # The status line goes on.

    def _try_again(self) -> None:
        self._remove_error_cover()
        self._show_page(self._ref)

    def _remove_error_cover(self) -> None:
        cover = self._error_cover
        self._error_cover = None
        if cover is None:
            return
        discard(cover)
        if (tab := self.tabs.currentWidget()) is not None:
            tab.show()

    def _on_tab_changed(self) -> None:
        self._remove_error_cover()
        current = self.tabs.currentWidget()
        if current is not None:
            remember(f"details/tab/{self._ref.kind.name}", current.objectName())
        self._show_checkpoint_count()
        self.refresh()

    def refresh(self) -> None:
        """Update the visible tab."""
        if self._error_cover is not None:
            return
        current = self.tabs.currentWidget()
        if self._status_line is not None:
            is_memory = isinstance(current, GraphsTab) and current.objectName() == GraphTopic.MEMORY.value
            has_answer = is_memory or current in (self.health, self.capacity)
            # The line is about all VMs, so a list of some only needs it for a failure.
            self._status_line.stand_above_answer(has_answer or bool(self.listed_vms))
        self._cluster_view.health.watch(self._health_depth())
        current_table = current.table if isinstance(current, DisksTab) else current
        for table_id, view in self.tables.items():
            self._models[table_id].set_shown(view is current_table)
        if current is self._summary:
            self.summary.show_ref(self._cluster_view, self._machine)
        elif current is self._vm_page:
            self.vm_page.show_ref(self._ref)
        elif self.pool is not None and current is self.pool:
            self.pool.refresh()
        elif self._map is not None and current is self._map:
            self._map.show_ref(self._ref)
        elif self._snapshots is not None and current is self._snapshots:
            self._snapshots.show_ref(self._ref)

    def _health_depth(self) -> Depth:
        """Return how much of the health report the current page needs."""
        if self.tabs.currentWidget() is self.health:
            return Depth.COMPLETE
        page = self._page
        # On the pages of an imported cluster, a forecast has to say if a fix is only in the lab.
        is_imported = bool(self._cluster_view.cluster.readings.by_date)
        if page.health or page.volume or is_imported:
            return Depth.FIRST_LOOK
        return Depth.NONE
