"""Draws the lab that would be created as its overview will."""

from PySide6.QtGui import QColor, QPainter
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.storage import Volume
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import faded
from hvgui.gui.cards.layout import CardsLayout
from hvgui.gui.cards.picture import CardGroup, ClusterPicture, NodeCard, VmTile, VolumeCard, used_percent
from hvgui.gui.cards.shading import fullness_tone, ramp_shades
from hvgui.gui.cards.view import CardsView
from hvgui.gui.model.labels.nodes import grouped_nodes
from hvgui.gui.model.labels.states import part_of
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    with_name,
)
from hvgui.lab.health.planned_lab import LabPreview, PreviewNode

_VEIL_OPACITY = 0.65


class PreviewCards(CardsView):
    """The cards of the planned lab. They are pale while they show an earlier plan."""

    def __init__(self, parent: QWidget) -> None:
        self.is_outdated = False
        super().__init__(parent)
        with_name(self, "lab preview", tr("Preview of the lab"))

    def show_preview(self, preview: LabPreview) -> None:
        """Show another lab."""
        self.is_outdated = False
        self.clear_selection()
        # The same ID is another VM now, so no tile keeps its place.
        self.show_picture(ClusterPicture())
        self.show_picture(_picture_of(preview), CardsLayout())

    def fade(self) -> None:
        """Show that the picture is no longer that of the plan."""
        self.is_outdated = True
        self.update()

    def ground(self) -> QColor:
        return QColor(self.inks.scheme.base)

    def paint_notes(self, painter: QPainter) -> None:
        super().paint_notes(painter)
        if self.is_outdated:
            painter.fillRect(self.rect(), faded(self.ground(), _VEIL_OPACITY))


def _picture_of(preview: LabPreview) -> ClusterPicture:
    cards = {planned.node.id: _node_card(planned, preview.sample) for planned in preview.nodes}
    groups = []
    for title, _, nodes in grouped_nodes([planned.node for planned in preview.nodes]):
        groups.append(CardGroup(title, tuple(cards[node.id] for node in nodes)))
    return ClusterPicture(tuple(groups), tuple(map(_volume_card, preview.volumes)))


def _node_card(planned: PreviewNode, sample: MetricsSample) -> NodeCard:
    node = planned.node
    tiles = tuple(VmTile(*vm) for vm in planned.vms)
    cpu_shares = sample.vm_cpu_share[[tile.vm for tile in tiles]]
    return NodeCard(
        node.id,
        node.name,
        node.memory_for_vms_bytes,
        tiles,
        ramp_shades(cpu_shares).tobytes(),
        count=counted(len(tiles), "{count} VM", "{count} VMs"),
        footer=tr("{size} free", size=format_bytes(max(0, planned.free_bytes))),
        memory_percent=used_percent(node, planned.free_bytes),
        cpu_percent=round(100 * float(sample.node_cpu_share[node.id])),
    )


def _volume_card(volume: Volume) -> VolumeCard:
    used_share = volume.used_bytes / volume.size_bytes
    use = part_of(volume.used_bytes, volume.size_bytes)
    return VolumeCard(volume.id, volume.name, used_share, use, use_tone=fullness_tone(volume))
