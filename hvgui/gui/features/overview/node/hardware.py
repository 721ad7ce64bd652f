"""The panels of a node's processors and storage."""

import numpy as np
from PySide6.QtCore import Signal
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.assumed_figures import CPU_USAGE, rests_on_stand_in
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.gui.cards.card_style import NO_SHADE
from hvgui.gui.cards.panels import Panel
from hvgui.gui.cards.processor_picture import ProcessorPicture, ShownProcessors, shown_processors
from hvgui.gui.cards.shading import ramp_shades
from hvgui.gui.features.overview.node.storage import StorageBars
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.nodes import is_load_unknown
from hvgui.gui.model.labels.processors import is_count_known, is_layout_known, slat_name, why_always_slat
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, ScrollArea, hbox, link_button, spring, vbox

_GAP = 8
_MIN_STORAGE_ROWS = 2
_TITLE_ROWS = 2
_STORAGE_SHARE = 0.26
"""More rows of storage than fit in this share of the height scroll."""


class NodeHardware(ScrollArea):
    """The storage, below the processors if there is anything to say of those. It only scrolls in a very low window."""

    command_wanted = Signal(str)
    """Emitted with a command, or `command#page`, to run on the node."""
    correction_wanted = Signal()
    """Emitted to enter processors that weren't read."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent, scrolls_sideways=False)
        content = QWidget(self.viewport())
        self.processor_panel = self._processor_panel(content)
        storage = self._storage_panel(content)
        content.setLayout(vbox((self.processor_panel, 1), storage, margins=0, spacing=_GAP))
        self.set_content(content)

    def _processor_panel(self, parent: QWidget) -> Panel:
        panel = Panel(parent)
        self.processors = ProcessorPicture(panel)
        self.slat_link = link_button("", "compare slat", self._compare_slat)
        self.slat_link.setToolTip(tr("Shows what Second Level Address Translation saves."))
        self.change_link = link_button("", "change processors", self._change_processors)
        links = hbox(self.slat_link, self.change_link, spring(), spacing=20)
        panel.setLayout(vbox((self.processors, 1), links, margins=(12, 9, 12, 6), spacing=2))
        return panel

    def _storage_panel(self, parent: QWidget) -> Panel:
        panel = Panel(parent)
        title = Label(tr("Storage"), panel, role="strong")
        title.setIndent(3)
        self._storage_area = ScrollArea(panel, scrolls_sideways=False)
        self.storage = StorageBars(self._storage_area)
        self._storage_area.set_content(self.storage)
        panel.setLayout(vbox(title, self._storage_area, spring(), margins=(9, 9, 9, 6), spacing=2))
        return panel

    def _compare_slat(self) -> None:
        self.command_wanted.emit("cluster.compare#slat")

    def _change_processors(self) -> None:
        if self.processors.shown.layout is None:
            self.correction_wanted.emit()
        else:
            self.command_wanted.emit("node.settings#processors")

    def show_node(self, cluster: Cluster, node: Node, cpu_share: float) -> None:
        """Show the node as it is now. `cpu_share` is negative if it wasn't measured."""
        shown = shown_processors(cluster, node.processor, node)
        self.processor_panel.setVisible(_are_processors_notable(cluster, node, shown))
        note = f"{shown.note} {_virtual_processors_text(cluster, node)}".strip()
        self.processors.show_processors(shown._replace(note=note, shade=_shade_of_load(cluster, node, cpu_share)))
        self._show_slat(cluster, node)
        self.change_link.setText(tr("Enter the processors..." if shown.layout is None else "Change the processors..."))
        self.change_link.setVisible(is_simulated())
        self.storage.show_node(cluster, node)
        self._fit_storage()

    def _show_slat(self, cluster: Cluster, node: Node) -> None:
        name = tr("no")
        if node.processor.slat:
            name = slat_name(node.processor) or tr("yes")
        self.slat_link.setText(tr("SLAT: {name}", name=name))
        self.slat_link.setVisible(is_layout_known(cluster, node) and not why_always_slat(cluster))

    def _fit_storage(self) -> None:
        row_height = self.storage.row_height
        room = self.height() - _TITLE_ROWS * row_height
        if not self.processor_panel.isHidden():
            room = int(_STORAGE_SHARE * self.height())
        max_rows = max(_MIN_STORAGE_ROWS, room // row_height)
        self._storage_area.setFixedHeight(min(max_rows, len(self.storage.rows)) * row_height)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._fit_storage()


def _are_processors_notable(cluster: Cluster, node: Node, shown: ShownProcessors) -> bool:
    """From 2016 on, every node has SLAT, and hardly any reaches the limit. One that wasn't read might."""
    if not why_always_slat(cluster) or not is_count_known(cluster, node):
        return True
    return shown.used_count < node.processor.logical


def _shade_of_load(cluster: Cluster, node: Node, cpu_share: float) -> int:
    """A load that is only assumed has no color."""
    is_unknown = cpu_share < 0 or is_load_unknown(cluster, node.id) or is_sample_assumed(cluster, node, *CPU_USAGE)
    if is_unknown or not node.is_up:
        return NO_SHADE
    return int(ramp_shades(np.array(cpu_share)))


def _virtual_processors_text(cluster: Cluster, node: Node) -> str:
    """Count those of the running VMs, if all of them are known."""
    if node.unanswered_since_ns is not None or source_of(cluster, Topic.VMS, node).is_stand_in:
        return ""
    vms = cluster.vms_owned_by(node.id)
    count = sum(vm.vcpus for vm in vms if vm.state.holds_memory)
    if not count or rests_on_stand_in(cluster, node, Input.VM_PROCESSORS):
        return ""
    return counted(count, "Its VM has {count} virtual processor.", "The VMs have {count} virtual processors.")
