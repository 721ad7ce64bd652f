"""The Summary tab of a volume or LUN. It arranges the pictures, and keeps them up to date while it is visible."""

from PySide6.QtCore import QPoint, Signal
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QFrame, QScrollArea, QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Lun, Volume
from hvgui.cluster.rules.knowledge.assumed_figures import (
    with_mark,
)
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.units import format_percent
from hvgui.gui.cards.dot_clock import DotClock
from hvgui.gui.cards.panels import PageBackground, Panel
from hvgui.gui.features.storage.volume.busy_list import BusyList
from hvgui.gui.features.storage.volume.graphs import VolumeGraphs
from hvgui.gui.features.storage.volume.traffic import StorageTraffic, TrafficMeter
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.figures import is_latency_assumed
from hvgui.gui.model.labels.states import used_part_of
from hvgui.gui.model.objects import Kind, Ref, exists
from hvgui.gui.space.space_bar import SpaceBar
from hvgui.gui.space.storage_paths import lun_reach, volume_reach
from hvgui.gui.space.storage_paths_picture import StoragePathsPicture
from hvgui.gui.space.stored_vms import find_stored_vms
from hvgui.gui.style.seen import is_seen
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.stored_files import storage_place_at
from hvgui.gui.widgets.controls import Label, Part, WrappedLabel, hbox, spring, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon

_GAP = 10
_MIN_GRAPHS_SIZE = (170, 220)


class VolumeTab(QScrollArea):
    """The Summary tab of a volume or a LUN. For a LUN that has a volume on it, it shows that volume."""

    chosen = Signal(object)
    """Emitted with the objects that the next menu is about."""
    opened = Signal(object)
    menu_wanted = Signal(object)

    def __init__(self, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("volume")
        self.setAccessibleName(tr("Summary"))
        self.setWidgetResizable(True)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self._view = cluster_view
        self._ref = Ref(Kind.CLUSTER)
        self._place = StoragePlace()
        self._meter = TrafficMeter(self._place, LunId(0))
        self._lay_out()
        self._dot_clock = DotClock(self.reach_picture, cluster_view.bridge)
        for picture in (self.space_bar, self.reach_picture, self.busy_list):
            picture.setMouseTracking(True)
            picture.opened.connect(self.opened)
            picture.menu_wanted.connect(self._open_menu)
            picture.item_left.connect(self._choose_volume_again)
        cluster_view.refreshed.connect(self.refresh)
        cluster_view.measured.connect(self.refresh)
        history_of(cluster_view.bridge).past_came.connect(self.refresh)

    def _lay_out(self) -> None:
        page = PageBackground(self.viewport())
        self.space_bar = SpaceBar(page, bar_lines=2.6)
        self.used = Label(role="strong", name="used space")
        self._space_panel = _panel(page, tr("Space in use"), self.used, self.space_bar)

        self.reach_picture = StoragePathsPicture(page)
        self._reach_sign = ToneIcon(page, pixels=16)
        self._reach_sentence = WrappedLabel(name="reach sentence")
        sentence = hbox(self._reach_sign, (self._reach_sentence, 1), spacing=6)
        self.move_sentence = WrappedLabel(role="strong", name="move sentence")
        parts = (sentence, self.move_sentence, (self.reach_picture, 1))
        reach_panel = _panel(page, tr("Access by node"), spring(), *parts)

        self.busy_list = BusyList(page)
        self._unmeasured = Label(role="small", name="unmeasured vms")
        self._busy_panel = _panel(page, tr("Busiest VMs"), self._unmeasured, (self.busy_list, 1))

        self.graphs = VolumeGraphs(self._view.bridge, page)
        self.graphs.setMinimumSize(*_MIN_GRAPHS_SIZE)
        below = hbox((reach_panel, 9), (self._busy_panel, 8), (self.graphs, 4), spacing=_GAP)
        page.setLayout(vbox(self._space_panel, (below, 1), margins=(16, 0, 16, _GAP), spacing=_GAP))
        self.setWidget(page)

    def show_ref(self, ref: Ref) -> None:
        """Show a volume or a LUN."""
        if ref != self._ref:
            self._ref = ref
            self.enlarge_paths(is_enlarged=False)
        else:
            self.refresh()

    def enlarge_paths(self, *, is_enlarged: bool) -> None:
        """Let Access by node fill the page, until another volume is shown."""
        self.reach_picture.is_enlarged = is_enlarged
        self._busy_panel.setHidden(is_enlarged)
        self.graphs.setHidden(is_enlarged)
        self.refresh()

    def showEvent(self, event: QShowEvent) -> None:
        super().showEvent(event)
        self.refresh()

    def refresh(self, *_: object) -> None:
        """Show the cluster as it is now."""
        cluster = self._view.cluster
        if not is_seen(self) or self._ref.kind is Kind.CLUSTER or not exists(cluster, self._ref):
            return
        place = storage_place_at(cluster, self._ref)
        volume = None
        if place.volume is None:
            lun = cluster.luns[LunId(self._ref.number)]
        else:
            volume = cluster.volumes[place.volume]
            lun = cluster.luns[volume.lun]
        if place != self._place:
            self._place = place
            self._meter = TrafficMeter(place, lun.id)
        traffic = self._meter.traffic_in(cluster, self._view.sample)
        self._show_space()
        self._show_reach(volume, lun, traffic)
        self._show_busy_vms(traffic)
        if not self.reach_picture.is_enlarged:
            self.graphs.show_storage(volume, lun.id, traffic)

    def _show_space(self) -> None:
        self.space_bar.show_place(self._view.cluster, self._place)
        picture = self.space_bar.picture
        # What is on a witness, a pass-through disk or an unassigned LUN isn't known.
        is_known = self._place.volume is not None or picture.taken_bytes > 0
        self._space_panel.setVisible(is_known and not self.reach_picture.is_enlarged)
        if picture.size is None:
            self.used.clear()
            return
        amount = used_part_of(picture.size.used_bytes, picture.size.size_bytes)
        text = tr("{amount}, {share} used", amount=amount, share=format_percent(picture.size.used_share))
        if self._place.volume is not None:
            cluster = self._view.cluster
            text = with_mark(text, cluster, cluster.volumes[self._place.volume], Input.VOLUME_SIZE)
        self.used.setText(text)

    def _show_reach(self, volume: Volume | None, lun: Lun, traffic: StorageTraffic) -> None:
        if volume is None:
            reach = lun_reach(self._view.cluster, lun, traffic.node_bytes_per_second)
        else:
            reach = volume_reach(self._view.cluster, volume, traffic.node_bytes_per_second)
        stored = find_stored_vms(self._view.bridge, self._view.cluster, self._place)
        self.reach_picture.show_reach(reach, stored.vms)
        self.move_sentence.setText(stored.sentence)
        self.move_sentence.setVisible(bool(stored.sentence))
        self._reach_sign.show_tone(reach.rating)
        self._reach_sentence.setText(reach.sentence)

    def _show_busy_vms(self, traffic: StorageTraffic) -> None:
        count = traffic.unmeasured_count
        when_empty = tr("No running VM is stored here.")
        if count:
            when_empty = tr("The disk load of its VMs wasn't measured.")
        self.busy_list.show_rows(traffic.rows, when_empty, is_latency_assumed=is_latency_assumed(self._view.cluster))
        self._unmeasured.setText(counted(count, "{count} VM wasn't measured", "{count} VMs weren't measured"))
        self._unmeasured.setVisible(bool(count and traffic.rows))

    def _open_menu(self, position: QPoint, ref: Ref) -> None:
        self.chosen.emit((ref,))
        self.menu_wanted.emit(position)

    def _choose_volume_again(self) -> None:
        self.chosen.emit(())


def _panel(parent: QWidget, title: str, beside_title: Part, *contents: Part) -> Panel:
    panel = Panel(parent)
    heading = hbox(Label(title, role="section"), spring(), beside_title)
    panel.setLayout(vbox(heading, *contents, margins=(12, 8, 12, 8), spacing=6))
    return panel
