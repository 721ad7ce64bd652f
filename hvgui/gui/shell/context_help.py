"""Finds the page of the guide for what is on screen, and gives every dialog the key F1."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from PySide6.QtCore import QObject, Qt, Signal
from PySide6.QtGui import QKeySequence, QShortcut
from PySide6.QtWidgets import QApplication, QDialog, QWidget

from hvgui.gui.kit.page import Page
from hvgui.gui.model.objects import Kind

_WINDOW, _LAB, _MIGRATION, _STORAGE = "02-window-and-keys", "03-create-a-lab", "05-migration", "06-storage"
_MEMORY, _VMS, _FAILURES = "07-memory-and-processors", "09-import-export-clone", "10-failures"
_QUORUM, _NODES, _BALANCE = "11-quorum-and-failover", "12-nodes-and-maintenance", "13-load-balancing"
_NETWORKS, _TIMELINE = "21-networks", "20-timeline-and-labs"

TOPIC_OF_CODE = {
    "add_node": f"{_NODES}#Add and remove nodes",
    "arrange": f"{_WINDOW}#Find things",
    "balance_plan": _BALANCE,
    "chaos": f"{_FAILURES}#Random failures",
    "console": f"{_VMS}#Use and delete a virtual machine",
    "copies": f"{_VMS}#Import with a new ID",
    "copies.export_page": f"{_VMS}#Export",
    "copies.new_vm_page": _VMS,
    "disk_files": f"{_STORAGE}#Virtual hard disk files",
    "disks": _STORAGE,
    "events": _WINDOW,
    "failover": f"{_QUORUM}#Failover of a virtual machine",
    "load_watch": _BALANCE,
    "memory": _MEMORY,
    "migrate": _MIGRATION,
    "migrate.storage_comparison": f"{_MIGRATION}#Move the files of a running VM",
    "migrate.storage_page": f"{_MIGRATION}#Move the files of a running VM",
    "network": _NETWORKS,
    "new_lab": f"{_LAB}#Create your own",
    "nodes": _NODES,
    "nodes.gpu_page": "23-gpus",
    "overview": f"{_WINDOW}#The overview",
    "processors": f"{_MEMORY}#Processors",
    "quorum": _QUORUM,
    "read_cluster": "04-import-your-cluster",
    "report": f"{_WINDOW}#Lists",
    "resiliency": "24-isolated-nodes",
    "runbook": "16-runbook",
    "shell.about_dialog": "01-install",
    "shell.fault_dialog": "35-troubleshooting",
    "shell.welcome_page": "00-first-five-minutes",
    "snapshots": "08-checkpoints",
    "storage": f"{_STORAGE}#Cluster Shared Volumes",
    "switches": f"{_NETWORKS}#Virtual switches",
    "timeline": _TIMELINE,
    "validation": "19-validation",
    "vm_settings": _VMS,
    "vm_settings.adapters_page": f"{_NETWORKS}#Virtual switches",
    "vm_settings.disks_page": _STORAGE,
    "vm_settings.failover_page": f"{_QUORUM}#Failover of a virtual machine",
    "vm_settings.memory_page": _MEMORY,
    "vm_settings.processor_page": f"{_MEMORY}#Processors",
    "vm_settings.snapshots_page": "08-checkpoints",
    "vm_tables": "17-files",
    "vms": _VMS,
    "what_if": "18-what-if",
    "what_if.release_window": "15-releases",
}
"""`page#heading` for the widgets of a feature, or of one of its files."""
TOPIC_OF_FORM = {
    "fault domain": "22-sites",
    "san fault domain": "22-sites",
    "preferred site": "22-sites#Where virtual machines start",
}
"""Topics by form name, for forms whose topic differs from that of their file."""
TOPIC_OF_COMMAND = {
    "node.crash": _FAILURES,
    "node.hang": _FAILURES,
    "node.crash-service": _FAILURES,
    "node.force-quorum": _QUORUM,
    "lun.fail": _FAILURES,
    "san.fail": _FAILURES,
    "place": "22-sites",
    "node": _NODES,
    "vm": f"{_VMS}#Use and delete a virtual machine",
    **dict.fromkeys(("link", "network", "switch"), _NETWORKS),
    **dict.fromkeys(("volume", "lun", "san", "file"), _STORAGE),
}
"""Topics for confirmation dialogs, by command ID or its first word."""
TOPIC_OF_KIND = {
    Kind.PLACE: "22-sites",
    Kind.TASK: _MIGRATION,
    **dict.fromkeys((Kind.VM, Kind.SERVICES), _VMS),
    **dict.fromkeys((Kind.NODE, Kind.NODES), _NODES),
    **dict.fromkeys((Kind.STORAGE, Kind.VOLUMES, Kind.VOLUME, Kind.SAN, Kind.LUN, Kind.DISK, Kind.FILE), _STORAGE),
    **dict.fromkeys((Kind.NETWORKS, Kind.NETWORK, Kind.LINK, Kind.SWITCHES, Kind.SWITCH), _NETWORKS),
}
"""Topics for tabs that belong to no feature, by the kind of object shown."""


def topic_of_page(tab: QWidget | None, kind: Kind | None) -> str:
    """Return the topic for a page of the main window, or for a tab of an object."""
    own = "" if tab is None or kind is Kind.NODE else _topic_of(type(tab).__module__)
    return own or (_WINDOW if kind is None else TOPIC_OF_KIND.get(kind, _WINDOW))


def topic_of_dialog(dialog: QWidget) -> str:
    """Return a dialog's topic. The module of a visible part takes precedence over the dialog's feature."""
    command = str(dialog.property("command") or "")
    if command:
        return TOPIC_OF_COMMAND.get(command) or TOPIC_OF_COMMAND.get(command.partition(".")[0], _WINDOW)
    for page in dialog.findChildren(Page):
        if page.objectName() in TOPIC_OF_FORM and page.isVisibleTo(dialog):
            return TOPIC_OF_FORM[page.objectName()]
    modules = list(dict.fromkeys(_modules_in(dialog)))
    feature = next((_feature(one) for one in modules if _topic_of(one)), None)
    topics = [_topic_of(one) for one in modules if _feature(one) == feature and _topic_of(one)]
    general = TOPIC_OF_CODE.get(feature or "", _WINDOW)
    return next((one for one in topics if one != general), general)


def _modules_in(dialog: QWidget) -> Iterator[str]:
    """Yield the modules of a dialog and its visible parts. A declared form is known by its `requests` function."""
    for part in (dialog, *dialog.findChildren(QWidget)):
        if part.window() is dialog and (part is dialog or part.isVisibleTo(dialog)):
            yield type(part).__module__
            requests = getattr(part, "requests", None)
            if callable(requests):
                yield (requests.func if isinstance(requests, partial) else requests).__module__


def _feature(module: str) -> str:
    return module.removeprefix("hvgui.gui.").partition(".")[0]


def _topic_of(module: str) -> str:
    return TOPIC_OF_CODE.get(module.removeprefix("hvgui.gui.")) or TOPIC_OF_CODE.get(_feature(module), "")


class DialogHelp(QObject):
    """The main window's shortcuts don't reach dialogs, so each gets its own when it first has the focus."""

    wanted = Signal(object)
    """Emitted with the dialog in which F1 was pressed."""

    def __init__(self, window: QWidget) -> None:
        super().__init__(window)
        self._window = window
        application = QApplication.instance()
        if isinstance(application, QApplication):
            application.focusChanged.connect(self._equip)

    def _equip(self) -> None:
        dialog = QApplication.activeWindow()
        if not isinstance(dialog, QDialog) or dialog.objectName() == "guide" or dialog.property("has help"):
            return
        if dialog in self._window.findChildren(QDialog):
            dialog.setProperty("has help", True)
            QShortcut(QKeySequence(Qt.Key.Key_F1), dialog).activated.connect(self._tell)

    def _tell(self) -> None:
        self.wanted.emit(self.sender().parent())
