"""Opens the Migrate dialog without the menu, and in one go."""

from __future__ import annotations

from PySide6.QtWidgets import QDialog, QWidget

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.commands.opens import built
from hvgui.gui.features.migration.migrate.dialog import migrate_dialog
from hvgui.gui.model.bridge import Bridge


def open_migrate_dialog(
    parent: QWidget | None, bridge: Bridge, vms: tuple[VmId, ...], kind: TaskKind, target: NodeId | None
) -> QDialog:
    dialog: QDialog = built(migrate_dialog(parent, bridge, vms, kind, target))
    dialog.show()
    return dialog
