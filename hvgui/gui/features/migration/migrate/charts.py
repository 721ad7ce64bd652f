"""The charts of a migration and their layout: the passes, and graphs of the remaining memory, network and video."""

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from PySide6.QtCore import QRect, QSize
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QPushButton, QSizePolicy, QWidget

from hvgui.cluster.results.time_range import TimeRange, blackout_text
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.chart import share_time_axis
from hvgui.gui.graphs.live_chart import Curve, LiveChart, with_mark_in_legend
from hvgui.gui.graphs.painted.pass_chart import PLOT_HEIGHT, PassBar, PassChart
from hvgui.gui.graphs.painted.route_picture import RoutePicture
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, switch_button

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

ABOUT_MEMORY_LEFT = "The memory that the target still lacks. During the set-up, nothing has been copied yet."
_SPACING = 14
_PASSES_SHARE = 0.52
_PASSES_SHARE_ABOVE_ALL = 0.38
_NETWORK_SHARE = 0.58
_MIN_PASSES_HEIGHT = 95
_GRAPH_HEIGHT = 180
_MIN_GRAPH_HEIGHT = 110
"""With less room below them, only the passes are shown."""
_HEIGHT_FOR_ALL = 640


class MigrationCharts(QWidget):
    """The passes above one graph of three, or above all of them if there is room. A subclass draws in them."""

    def __init__(self, bridge: Bridge, chart_type: type[LiveChart] = LiveChart, *, has_readings: bool = False) -> None:
        super().__init__()
        self._bridge = bridge
        self._is_live = True
        self._has_video = False
        self._is_only_network = False
        self._is_assumed = False
        self._title_room: QSize | None = None
        self.passes = PassChart(self)
        self.route = RoutePicture(tr("Migration path"), self)
        self.memory = chart_type(tr("Memory left"), Quantity.BYTES, self, min_plot_height=0, has_readings=has_readings)
        self.network = chart_type(tr("Network"), Quantity.RATE, self, min_plot_height=0, has_readings=has_readings)
        self.buffer = chart_type(tr("Client's buffer"), Quantity.SECONDS, self, min_plot_height=0)
        self.buffer.setToolTip(tr("How much video the client has left to play."))
        share_time_axis(self.memory, self.network, self.buffer)
        self._switch = QWidget(self)
        self.buttons = {
            self.memory: self._switch_button(self.memory, "show memory"),
            self.network: self._switch_button(self.network, "show network"),
            self.buffer: self._switch_button(self.buffer, "show buffer"),
        }
        self._switch.setLayout(hbox(*self.buttons.values(), margins=(0, 0, 8, 6), spacing=6))
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.buttons[self.memory].setChecked(True)

    def _switch_button(self, chart: LiveChart, name: str) -> QPushButton:
        button = switch_button(chart.accessibleName(), name, parent=self._switch)
        button.setAutoExclusive(True)
        button.toggled.connect(self._arrange)
        return button

    # Their texts

    def _mark_as_assumed(self, *, is_assumed: bool) -> None:
        self._is_assumed = is_assumed
        self.passes.mark_as_assumed(is_assumed)
        for chart in (self.memory, self.network):
            chart.mark_as_assumed(is_assumed)

    def _with_marks(self, chart: LiveChart, lines: Sequence[Curve]) -> Sequence[Curve]:
        """Where buttons replace the title, the legend says that the lines rest on a stand-in."""
        if self._is_assumed and chart is not self.buffer and self.height() < _HEIGHT_FOR_ALL:
            return with_mark_in_legend(lines)
        return lines

    def _describe_network(self, source: NodeId, *, is_own_traffic: bool = False) -> None:
        words = "Data that {node} sends on all its networks: the migration, and the traffic of its VMs."
        if is_own_traffic:
            words = "Data that the migration sends from {node}, without the traffic of VMs."
        self.network.setToolTip(tr(words, node=node_name(self._bridge.cluster, source)))

    # The layout

    def _fit_to(self, *, is_live: bool, has_video: bool, is_only_network: bool = False) -> None:
        """Offer the charts that this kind of migration and this VM have."""
        if (is_live, has_video, is_only_network) == (self._is_live, self._has_video, self._is_only_network):
            return
        self._is_live = is_live
        self._has_video = has_video
        self._is_only_network = is_only_network
        if not has_video and self.buttons[self.buffer].isChecked():
            self.buttons[self.memory].setChecked(True)
        self._arrange()

    def show_one_graph(self, title_room: QSize | None) -> None:
        """Show only the main graph, with room for somebody else's buttons as its title. With None, show all again."""
        if title_room != self._title_room:
            self._title_room = title_room
            self.updateGeometry()
            self._arrange()

    def height_for_two(self) -> int:
        """Return the height in which neither the passes nor the graph below them is squeezed."""
        return self.passes.height_for(_MIN_PASSES_HEIGHT) + _SPACING + _GRAPH_HEIGHT

    def minimumSizeHint(self) -> QSize:
        return self.passes.minimumSize() if self._title_room is None else QSize(0, _MIN_GRAPH_HEIGHT)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._arrange()

    def _arrange(self, *_: object) -> None:
        self.buttons[self.buffer].setVisible(self._has_video)
        places = self._places()
        switch_place = places.get(self._switch, QRect())
        for chart in self.buttons:
            chart.replace_title(self._title_room or switch_place.size())
        for widget in (self.passes, self.route, *self.buttons, self._switch):
            if widget in places:
                widget.setGeometry(places[widget])
            widget.setVisible(widget in places)
        self._draw_revealed()

    def _draw_revealed(self) -> None:
        """Draw the charts that may just have become visible, if a subclass leaves hidden ones empty."""

    def _places(self) -> dict[QWidget, QRect]:
        """Give the passes their height first, and the rest to the chosen graph, or to all if there is room."""
        if self._is_only_network:
            return {self.network: self.rect()}
        if self._title_room is not None:
            return {self.memory: self.rect()}
        has_room_for_all = self.height() >= _HEIGHT_FOR_ALL
        upper, upper_height = self._upper_picture(has_room_for_all=has_room_for_all)
        rest = self.rect().adjusted(0, upper_height + _SPACING, 0, 0)
        if rest.height() < _MIN_GRAPH_HEIGHT:
            return {upper: self.rect()}
        places = {upper: QRect(0, 0, self.width(), upper_height)}
        if has_room_for_all:
            return places | self._places_of_all_graphs(rest)
        chosen = next((chart for chart, button in self.buttons.items() if button.isChecked()), self.memory)
        places[chosen] = rest
        places[self._switch] = QRect(rest.topLeft(), self._switch.sizeHint())
        return places

    def _upper_picture(self, *, has_room_for_all: bool) -> tuple[QWidget, int]:
        if not self._is_live:
            return self.route, self.route.minimumHeight() + _SPACING
        share = _PASSES_SHARE
        if has_room_for_all:
            share = _PASSES_SHARE_ABOVE_ALL
        height = max(self.passes.height_for(PLOT_HEIGHT), round(share * self.height()))
        if not is_imported(self._bridge.cluster):
            return self.passes, height
        # There, the passes are rough, and the graph needs room for the band of its range.
        height = min(height, self.height() - _SPACING - _GRAPH_HEIGHT)
        return self.passes, max(height, self.passes.height_for(_MIN_PASSES_HEIGHT))

    def _places_of_all_graphs(self, area: QRect) -> dict[QWidget, QRect]:
        height = (area.height() - _SPACING) // 2
        above = QRect(0, area.top(), area.width(), height)
        below = above.translated(0, height + _SPACING)
        if not self._has_video:
            return {self.memory: above, self.network: below}
        network_width = round(_NETWORK_SHARE * area.width())
        return {
            self.memory: above,
            self.network: QRect(0, below.top(), network_width, height),
            self.buffer: below.adjusted(network_width + _SPACING, 0, 0, 0),
        }


def with_rough_blackout(bar: PassBar, time_range: TimeRange | None) -> PassBar:
    """Return a bar of a real cluster, whose blackout isn't promised to the millisecond."""
    if not bar.is_pause:
        return bar
    return replace(bar, rough_text=blackout_text(bar.seconds, time_range, is_real=True).removeprefix("about "))
