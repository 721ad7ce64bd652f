"""How far a plan of rolling maintenance is: a row a node, and Cancel."""

from __future__ import annotations

from PySide6.QtWidgets import (
    QHeaderView,
    QProgressBar,
    QTreeWidget,
    QTreeWidgetItem,
)

from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.bottom_row import BottomRow
from hvgui.gui.kit.boxes import called, vbox
from hvgui.gui.kit.own_window import OwnWindow
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.icons import icon
from hvgui.gui.look.tone import set_tone
from hvgui.gui.look.translate import tr
from hvgui.gui.model.wording import node_name
from hvgui.gui.nodes.maintenance_labels import heading, rows
from hvgui.requests.maintenance import CancelMaintenance
from hvgui.requests.problems import blockers


class MaintenanceProgress(OwnWindow):
    """A modeless window that follows the plan. Closing it doesn't stop the plan."""

    def __init__(self, context: CommandContext) -> None:
        super().__init__(context.parent, "maintenance progress")
        self._context = context
        self.setWindowTitle(tr("Rolling maintenance"))
        self.setMinimumSize(460, 300)
        self.words = WrappedLabel(parent=self, name="plan words")
        self.bar = QProgressBar(self)
        self.bar.setAccessibleName(tr("Completed nodes"))
        self.list = called(QTreeWidget(self), "plan nodes", tr("Nodes in maintenance"))
        self.list.setRootIsDecorated(False)
        self.list.setHeaderLabels([tr("Node"), tr("Status")])
        self.list.header().setSectionResizeMode(QHeaderView.ResizeMode.ResizeToContents)
        buttons = BottomRow(self, only_close=True)
        self.cancel = buttons.add(tr("Cancel maintenance"), "cancel maintenance", self._cancel, left=True)
        column = vbox(self.words, self.bar, (self.list, 1), margins=(20, 16, 20, 4), spacing=12)
        self.setLayout(vbox((column, 1), buttons, margins=0, spacing=0))
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self.follow)
        self.follow()

    def follow(self) -> None:
        """Update everything, or close if there is no lab."""
        if not self._context.has_lab or self._context.cluster_view is None:
            self.close()
            return
        cluster, now_ns = self._context.cluster, self._context.cluster_view.time_ns
        words, tone = heading(cluster, now_ns)
        self.words.setText(words)
        set_tone(self.words, tone)
        plan = cluster.maintenance
        self.bar.setRange(0, max(1, len(plan.done) + len(plan.nodes)))
        self.bar.setValue(len(plan.done))
        found = rows(cluster, now_ns)
        while self.list.topLevelItemCount() > len(found):
            self.list.takeTopLevelItem(self.list.topLevelItemCount() - 1)
        for number, (node, said, drawing, tint) in enumerate(found):
            item = self.list.topLevelItem(number)
            if item is None:
                item = QTreeWidgetItem()
                self.list.addTopLevelItem(item)
            item.setText(0, node_name(cluster, node))
            item.setText(1, said)
            item.setIcon(0, icon(drawing, tint))
        hindered = blockers(CancelMaintenance().check(cluster))
        self.cancel.setEnabled(not hindered)
        self.cancel.setToolTip(str(hindered[0]) if hindered else "")

    def _cancel(self) -> None:
        self._context.submit((CancelMaintenance(),))
