"""What a newer inventory has changed, and the offer to go on with it in a new lab."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtWidgets import QTreeWidgetItem

from hvgui.cluster.records import ClusterRecord
from hvgui.exchange.inventory_changes import ChangeKind, InventoryChange
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.listing import listing
from hvgui.gui.kit.page_dialog import PageDialog
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.read_cluster.reading import ClusterReading

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext

_KINDS = {
    ChangeKind.ADDED: "Added",
    ChangeKind.REMOVED: "Removed",
    ChangeKind.MOVED: "Moved",
    ChangeKind.CHANGED: "Changed",
}
_WIDTHS = (84, 156, 164, 164)


class ChangesPage(FormPage):
    """Shows one row per difference. Its main button creates the new lab."""

    def __init__(self, cluster: str, changes: tuple[InventoryChange, ...]) -> None:
        title = tr("Changes in {cluster}", cluster=cluster)
        found = counted(
            len(changes), "{count} change since the lab was created.", "{count} changes since the lab was created."
        )
        offer = tr("A new lab contains the cluster as it is today, with the policies and notes from this lab.")
        super().__init__(title, "", "cluster changes", (Words(f"{found} {offer}"),))
        self.next_text, self.cancel_text = tr("Create new lab"), tr("Keep this lab")
        self.list = listing(
            "changes list", tr("Changes"), (tr("Change"), tr("Object"), tr("In the lab"), tr("In the cluster")), self,
            widths=_WIDTHS,
        )  # fmt: skip
        self.list.addTopLevelItems([QTreeWidgetItem(_cells(change)) for change in changes])
        self.list.setVisible(bool(changes))
        self.column.addWidget(self.list, 1)


def _cells(change: InventoryChange) -> list[str]:
    return [tr(_KINDS[change.kind]), f"{change.what} {change.name}", change.before, change.now]


def open_changes(reading: ClusterReading, lab: ClusterRecord, context: CommandContext) -> PageDialog:
    """Open the dialog over the window."""
    dialog = PageDialog(ChangesPage(lab.name, reading.changes), context.parent)
    dialog.accepted.connect(lambda: context.window.open_newer(str(reading.path), lab))
    dialog.open()
    return dialog
