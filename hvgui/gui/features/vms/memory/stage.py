"""The right side of Dynamic Memory for several VMs: their table, above their nodes or the selected VM's graph."""

from functools import partial

from PySide6.QtWidgets import QWidget

from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.vms.memory.claims import list_claims
from hvgui.gui.features.vms.memory.graphs import MemoryGraphs
from hvgui.gui.features.vms.memory.job import MemoryJob
from hvgui.gui.jobs.vm_table.room_view import RoomView
from hvgui.gui.jobs.vm_table.table import VmTable
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, spring, switch_button, vbox

_PLOT_HEIGHT = 70


class MemoryStage(QWidget):
    """The nodes come first whenever room is the trouble, until the user chooses a view."""

    def __init__(self, job: MemoryJob, table: VmTable[VmId], graphs: MemoryGraphs) -> None:
        super().__init__()
        self._job = job
        self._graphs = graphs
        self._wants_nodes: bool | None = None
        self.room = RoomView(job, table)
        self.room.hide()
        self.room.row_chosen.connect(self._on_block_chosen)
        self.nodes_button = switch_button(tr("Nodes"), "show nodes", partial(self._choose, wants_nodes=True), self)
        self.graph_button = switch_button("", "show graph", partial(self._choose, wants_nodes=False), self)
        graphs.chart.set_min_plot_height(_PLOT_HEIGHT)
        buttons = hbox(self.nodes_button, self.graph_button, spring(), spacing=6)
        self.column = vbox((table, 1), buttons, (self.room, 1), (graphs, 1), margins=0, spacing=4)
        self.setLayout(self.column)

    def _choose(self, *, wants_nodes: bool) -> None:
        self._wants_nodes = wants_nodes
        self.draw()

    def _on_block_chosen(self, vm: VmId) -> None:
        self._wants_nodes = True
        self._job.focus_on(vm)

    def draw(self) -> None:
        """Draw what is below the table."""
        job = self._job
        self.room.follow_draft()
        shows_nodes = self.room.is_due if self._wants_nodes is None else self._wants_nodes
        self.graph_button.setText(escape_mnemonic(vm_label(job.cluster, job.outlook.shown_vm)))
        self.nodes_button.setChecked(shows_nodes)
        self.graph_button.setChecked(not shows_nodes)
        shown, hidden = (self.room, self._graphs) if shows_nodes else (self._graphs, self.room)
        hidden.hide()  # Both at once would make the dialog grow.
        shown.show()
        if shows_nodes:
            vms = (job.cluster.vms[vm] for vm in job.vms if vm in job.cluster.vms)
            self.room.show_claims(list_claims(job.outlook, vms, job.draft))
        else:
            self._graphs.redraw()
