"""The Switch tab of the networks: the answer, the picture, and the switch's table of addresses."""

from PySide6.QtCore import Qt
from PySide6.QtGui import QFontMetrics, QShowEvent
from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.rules.network.switches import switch_table
from hvgui.gui.cards.panels import PageBackground, Panel
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.network.switch_learning.answer import switch_answer
from hvgui.gui.features.network.switch_learning.picture import SwitchPicture
from hvgui.gui.features.network.switch_learning.story import SwitchStage, SwitchStory, tell_switch_story
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.painting import semibold
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, ScrollArea, hbox, vbox
from hvgui.gui.widgets.forms.lists import listing
from hvgui.gui.widgets.message_banner import MessageBanner

_MAX_NAME_CHARACTERS = 20
_MAC_TEXT = "00-15-5D-D0-DD-D0"
_PORT_TEXT = "00 → 00"
"""The column always has room for this, so that the picture keeps its size when a port changes."""
_CELL_PADDING = 18
_PANEL_EDGE = 4
_PORT_COLUMN = 2


class SwitchTab(PageBackground):
    """Follows the VM that is migrating, or has moved last."""

    def __init__(self, context: CommandContext, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("switch page")
        self.setAccessibleName(tr("Physical switch"))
        self._context = context
        self._cluster_view = cluster_view
        self._shown_rows: list[tuple[str, ...]] = []
        self.banner = MessageBanner(self, "switch answer")
        self.banner.keep_steady(3)
        self._picture_panel = Panel(self)
        area = ScrollArea(self._picture_panel)
        self.picture = SwitchPicture(cluster_view, area)
        area.set_content(self.picture)
        self._picture_panel.setLayout(vbox(area, margins=_PANEL_EDGE))
        self._table_panel = Panel(self)
        title = Label(tr("The switch's table"), parent=self._table_panel, role="section", name="switch title")
        title.setContentsMargins(12, 4, 12, 4)
        titles = (tr("MAC address"), tr("VM"), tr("Port"))
        self.table = listing("switch table", tr("MAC address table"), titles, self._table_panel, widths=None)
        self.table.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.table.setStyleSheet("QTreeView::item { padding: 4px 5px; }")
        self._table_panel.setLayout(vbox(title, (self.table, 1), margins=_PANEL_EDGE, spacing=0))
        panels = hbox((self._picture_panel, 1), self._table_panel, spacing=12)
        self.setLayout(vbox(self.banner, (panels, 1), margins=(16, 4, 16, 12), spacing=12))
        cluster_view.refreshed.connect(self._refresh_if_visible)

    def showEvent(self, event: QShowEvent) -> None:
        super().showEvent(event)
        self._refresh()

    def _refresh_if_visible(self) -> None:
        if self.isVisible():
            self._refresh()

    def _refresh(self) -> None:
        cluster = self._cluster_view.cluster
        story = tell_switch_story(cluster, self._cluster_view.bridge.task_log.last_move)
        self.banner.show_brief(switch_answer(cluster, story))
        self.picture.show_story(story)
        self._picture_panel.setVisible(story is not None)
        self._show_table(story)
        self._fit_table()
        can_move = story is not None and story.other is not None and not self._context.past_reason
        if story is not None and can_move and story.stage is SwitchStage.RESTING:
            self.banner.offer_remedy(tr("Migrate {vm}...", vm=story.vm.name), self._ask_migration)
        else:
            self.banner.withdraw_remedy()

    def _ask_migration(self) -> None:
        if story := self.picture.story:
            self._context.window.ask_migration((story.vm.id,), TaskKind.LIVE_MIGRATION, None)

    def _fit_table(self) -> None:
        """Make the table as wide as its columns. Only a very long name is shortened."""
        metrics = QFontMetrics(semibold(self.table.font()))
        names = [name[:_MAX_NAME_CHARACTERS] for _, name, _, _ in self._shown_rows]
        widest = (_MAC_TEXT, max(names, key=metrics.horizontalAdvance, default=tr("VM")), _PORT_TEXT)
        widths = [metrics.horizontalAdvance(text) + _CELL_PADDING for text in widest]
        for column, width in enumerate(widths):
            self.table.setColumnWidth(column, width)
        self._table_panel.setFixedWidth(sum(widths) + 2 * _PANEL_EDGE)

    def _show_table(self, story: SwitchStory | None) -> None:
        """List what the switch has learned, with the entry of the story's VM first."""
        cluster = self._cluster_view.cluster
        rows: list[tuple[str, ...]] = []
        for entry in switch_table(cluster):
            vm = self._cluster_view.vm_label(cluster.vms[entry.vm])
            tooltip = tr("Port {port}: {node}", port=entry.port, node=node_name(cluster, entry.node))
            if story is not None and (entry.vm, entry.mac) == (story.vm.id, story.mac):
                port = str(entry.port) if story.old_port is None else f"{story.old_port} → {entry.port}"
                rows.insert(0, (entry.mac, vm, port, tooltip))
            else:
                rows.append((entry.mac, vm, str(entry.port), tooltip))
        if rows == self._shown_rows:
            return
        self._shown_rows = rows
        self.table.clear()
        for *texts, tooltip in rows:
            QTreeWidgetItem(self.table, texts).setToolTip(_PORT_COLUMN, tooltip)
        if (first := self.table.topLevelItem(0)) is not None:
            for column in range(self.table.columnCount()):
                first.setFont(column, semibold(self.table.font()))
            self.table.setCurrentItem(first)
