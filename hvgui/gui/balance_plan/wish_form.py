"""The options of a plan: the important ones in one row, others below it."""

from __future__ import annotations

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QListWidget, QListWidgetItem, QToolButton, QVBoxLayout, QWidget

from hvgui.cluster.balance_plan import Policy
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.gui.balance_plan.asker import Question
from hvgui.gui.kit.boxes import called, hbox, vbox
from hvgui.gui.kit.fields import choice, decimal, number, tick
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.form_rows import Together, form_of
from hvgui.gui.kit.owner_list import node_ticks
from hvgui.gui.kit.wrapped_label import Label
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.inventory_order import name_key
from hvgui.lab.balancing.plans import LoadsOf, Wish
from hvgui.requests.request import vm_name

_VM = int(Qt.ItemDataRole.UserRole)
_MOST_MOVES = 100_000


class WishForm(FormPage):
    """`changed` is emitted when an option has changed."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        policies = {Policy.SPREAD: tr("Load balancing"), Policy.PACK: tr("Resource maximization")}
        tip = tr("Distributes the load evenly, or uses as few nodes as possible.")
        self.policy = choice("policy", tr("Goal"), Policy.SPREAD, policies, tip=tip)
        loads = {LoadsOf.USUAL: tr("Average load"), LoadsOf.NOW: tr("Current load")}
        tip = tr("Uses the average load of the guests, or their load at this moment.")
        self.loads = choice("loads", tr("Based on"), LoadsOf.USUAL, loads, tip=tip)
        self.more = called(QToolButton(), "more wishes")
        self.more.setText(tr("More options"))
        self.more.setCheckable(True)
        self.more.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonTextBesideIcon)
        self.more.setArrowType(Qt.ArrowType.RightArrow)
        self.said = Label(role="muted", name="wishes said")
        self.panel = self._build_panel()
        super().__init__(
            tr("Options"), "", "wish form", (Together(self.policy, self.loads, self.more, self.said), self.panel)
        )
        self.panel.hide()
        self.more.toggled.connect(self._show_more)
        self.stay.itemChanged.connect(self._drop_unticked)

    def _build_panel(self) -> QWidget:
        def not_spread() -> str:
            return "" if self.policy.value is Policy.SPREAD else tr("Only available for load balancing.")

        self.most = number(
            "most moves",
            tr("Maximum migrations"),
            0,
            (0, _MOST_MOVES),
            least=tr("No limit"),
            tip=tr("Uses the most effective migrations, and fewer if possible."),
            gray=not_spread,
        )
        self.worth = decimal(
            "worth of a second",
            tr("Minimum improvement per second"),
            0.0,
            (0.0, 1.0),
            decimals=4,
            tip=tr("How much a migration must improve the score for each second that it takes."),
            gray=not_spread,
        )
        most = max(1, len(self._cluster.nodes))
        self.least = number(
            "least nodes",
            tr("Minimum active nodes"),
            min(Wish().least_nodes, most),
            (1, most),
            gray=lambda: "" if self.policy.value is Policy.PACK else tr("Only available for resource maximization."),
        )
        tip = tr("If the other nodes can host all virtual machines of a failed node, this remains so.")
        self.covers = tick("keeps cover", tr("Keep N-1 capacity for all nodes"), True, tip=tip, gray=not_spread)
        self.emptied = node_ticks("emptied nodes", tr("Nodes to empty"), self._cluster, ())
        self.stay = called(QListWidget(), "staying VMs", tr("Virtual machines to keep on their nodes"))
        self.stay.setProperty("role", "ticks")
        self.stay.setToolTip(tr("Clear a check box to allow the virtual machine to move again."))
        panel = QWidget()
        panel.setLayout(
            hbox(
                form_of((self.most, self.worth, self.least, self.covers)),
                (_titled(tr("Nodes to empty"), self.emptied), 1),
                (_titled(tr("Keep on their nodes"), self.stay), 1),
                margins=0,
                spacing=16,
            )
        )
        panel.setMaximumHeight(190)
        return panel

    def question(self) -> Question:
        """Return the current options."""
        wish = Wish(
            policy=self.policy.value,
            score_per_second=self.worth.value,
            most_moves=self.most.value or None,
            keep_covered=self.covers.value,
            emptied=frozenset(self.emptied.value),
            least_nodes=self.least.value,
            stay=frozenset(self.staying()),
        )
        return Question(wish, self.loads.value)

    def staying(self) -> tuple[VmId, ...]:
        """The VMs that should stay on their nodes."""
        return tuple(VmId(int(self.stay.item(row).data(_VM))) for row in range(self.stay.count()))

    def leave(self, vms: tuple[VmId, ...]) -> None:
        """Add VMs that should stay on their nodes."""
        new = [vm for vm in dict.fromkeys(vms) if vm not in self.staying()]
        self.stay.blockSignals(True)
        for vm in sorted(new, key=lambda one: name_key(vm_name(self._cluster, one))):
            item = QListWidgetItem(vm_name(self._cluster, vm))
            item.setData(_VM, int(vm))
            item.setFlags(item.flags() | Qt.ItemFlag.ItemIsUserCheckable)
            item.setCheckState(Qt.CheckState.Checked)
            self.stay.addItem(item)
        self.stay.blockSignals(False)
        if new:
            self.tell()

    def toggle_emptied(self, node: NodeId) -> None:
        """Select or clear a node to empty."""
        emptied = set(self.emptied.value) ^ {node}
        self.emptied.value = tuple(emptied)

    def _drop_unticked(self, item: QListWidgetItem) -> None:
        if item.checkState() is Qt.CheckState.Unchecked:
            self.stay.takeItem(self.stay.row(item))
            self.tell()

    def _show_more(self, shown: bool) -> None:
        self.more.setArrowType(Qt.ArrowType.DownArrow if shown else Qt.ArrowType.RightArrow)
        self.panel.setVisible(shown)

    def refresh(self) -> None:
        """Refresh the form and summarize the selected options beside the first row."""
        super().refresh()
        packs, parts = self.policy.value is Policy.PACK, []
        if self.most.value and not packs:
            parts.append(counted(self.most.value, "maximum {count} migration", "maximum {count} migrations"))
        if self.emptied.value:
            parts.append(counted(len(self.emptied.value), "{count} node to empty", "{count} nodes to empty"))
        if self.stay.count():
            parts.append(
                counted(self.stay.count(), "{count} virtual machine not moved", "{count} virtual machines not moved")
            )
        if not self.covers.value and not packs:
            parts.append(tr("N-1 capacity not required"))
        self.said.setText(", ".join(parts))


def _titled(words: str, widget: QWidget) -> QVBoxLayout:
    return vbox(Label(words, role="section"), (widget, 1), spacing=4)
