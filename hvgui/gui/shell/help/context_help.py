"""Finds the page of the guide for what is on screen, and gives every dialog the key F1."""

from collections.abc import Iterator
from functools import partial

from PySide6.QtCore import QObject, Qt, Signal
from PySide6.QtGui import QKeySequence, QShortcut
from PySide6.QtWidgets import QApplication, QDialog, QWidget

from hvgui.gui.model.objects import Kind
lazy from hvgui.gui.widgets.dialogs import Page

_WINDOW = "window"
_MIGRATION = "migration"
_STORAGE = "storage"
_MEMORY = "memory-and-processors"
_VMS = "create-and-copy"
_FAILURES = "simulate-failures"
_QUORUM = "quorum"
_NODES = "nodes"
_NETWORKS = "networks"
_POOL = "storage-spaces-direct"
_MAINTENANCE = "plan-maintenance"
_FOLLOW = "follow-a-cluster"
_STEPS = "carry-out-a-step"

TOPIC_OF_CODE = {
    "details.input_correction_dialogs": "measured-and-assumed#Correct a value",
    "features.analysis": "check-health",
    "features.analysis.health_report_dialog": "cluster-commands#Check a cluster's health",
    "features.analysis.release_comparison": "differences",
    "features.balancing": "load-balancing",
    "features.capacity": "capacity",
    "features.failover": "failover",
    "features.health": "check-health",
    "features.health.validation_panel": "check-health#Validate",
    "features.health.votes_panel": _QUORUM,
    "features.health.what_if": "what-if",
    "features.history": "timeline",
    "features.history.event_log": _WINDOW,
    "features.history.incidents": "what-happened",
    "features.history.task_details": _WINDOW,
    "features.history.task_list": _WINDOW,
    "features.migration": _MIGRATION,
    "features.storage.move_storage": f"{_MIGRATION}#Move the files of a running VM",
    "features.network": _NETWORKS,
    "features.network.switch_dialogs": f"{_NETWORKS}#Virtual switches",
    "features.failures": _FAILURES,
    "features.new_lab": "create-a-lab#Create your own",
    "features.new_lab.import_cluster": "import-your-cluster",
    "features.new_lab.readings_dialog": "import-your-cluster#Read it again later",
    "features.new_lab.import_table": "size-a-cluster",
    "features.new_lab.import_table_columns": "size-a-cluster",
    "features.nodes": _NODES,
    "features.nodes.add_node_form": f"{_NODES}#Add and remove nodes",
    "features.nodes.night_comparison": f"{_MAINTENANCE}#Compare with the last patch night",
    "features.nodes.maintenance": _MAINTENANCE,
    "features.nodes.patch_night": f"{_MAINTENANCE}#Watch the night as it happens",
    "features.overview": "overview",
    "features.storage": _STORAGE,
    "features.storage.disk_inspection": "disk-files",
    "features.storage.disks": "disks",
    "features.storage.disks.expand_disk": "disks#Expand a disk",
    "features.storage.extend_dialog": f"{_STORAGE}#Extend a volume or a pool",
    "features.storage.move_storage.move_off": f"{_STORAGE}#Relieve a full volume",
    "features.storage.pool": _POOL,
    "features.storage.vhd_dialogs": "disk-files",
    "features.vms": _VMS,
    "features.vms.checkpoints": "checkpoints",
    "features.vms.folder_dialogs": f"{_WINDOW}#Find things",
    "features.vms.import_vm": f"{_VMS}#Import with a new ID",
    "features.vms.import_export": f"{_VMS}#Export",
    "features.vms.import_export.new_vm_form": _VMS,
    "features.vms.memory": _MEMORY,
    "features.vms.processor_comparison": f"{_MEMORY}#Processors",
    "shell.following.allow_changes": _STEPS,
    "shell.following.confirm_step": _STEPS,
    "shell.following.daily_report_dialog": "daily-report",
    "shell.following.steps_window": _STEPS,
    "shell.following": _FOLLOW,
    "shell.help.about_dialog": "install",
    "shell.help.problem_report": "troubleshooting",
    "shell.own_cluster_dialog": "import-your-cluster",
    "shell.sample_copies": "create-a-lab",
    "shell.start_page": "first-five-minutes",
    "settings.cluster_pages": "failover",
    "settings.cluster_pages.balancing_page": "load-balancing",
    "settings.cluster_pages.migration_page": _MIGRATION,
    "settings.cluster_pages.quorum_pages": _QUORUM,
    "settings.cluster_pages.resiliency_pages": "isolated-nodes",
    "settings.network_pages": _NETWORKS,
    "settings.node_pages": _NODES,
    "settings.node_pages.load_page": "load-balancing",
    "settings.storage_pages": _STORAGE,
    "settings.vm_pages.resiliency_page": "isolated-nodes",
    "settings.vm_pages": _VMS,
    "settings.vm_pages.checkpoints_page": "checkpoints",
    "settings.vm_pages.disks_page": "disks",
    "settings.vm_pages.failover_page": "failover",
    "settings.vm_pages.memory_page": _MEMORY,
    "settings.vm_pages.network_page": f"{_NETWORKS}#Virtual switches",
    "settings.vm_pages.processor_page": f"{_MEMORY}#Processors",
    "widgets.runbook_dialog": "runbook",
}
"""`page#heading` for the widgets of a feature, or of one of its files."""
TOPIC_OF_FORM = {
    "fault domain": "sites",
    "functional level": f"{_NODES}#Upgrade to the next release",
    "past migrations": "measured-and-assumed#Past migrations",
    "preferred site": "sites#Where virtual machines start",
}
"""Topics by form name, for forms whose topic differs from that of their file."""
TOPIC_OF_COMMAND = {
    "node.force-quorum": _QUORUM,
    "node.storage-maintenance-on": _POOL,
    "drive": _POOL,
    "node": _NODES,
    "vm": f"{_VMS}#Create and delete",
    **dict.fromkeys(("link", "network", "switch"), _NETWORKS),
    **dict.fromkeys(("volume", "lun", "san", "file"), _STORAGE),
}
"""Topics for confirmation dialogs, by command ID or its first word."""
TOPIC_OF_KIND = {
    Kind.PLACE: "sites",
    Kind.POOL: _POOL,
    Kind.TASK: _MIGRATION,
    **dict.fromkeys((Kind.NODE, Kind.NODES), _NODES),
    **dict.fromkeys((Kind.STORAGE, Kind.VOLUMES, Kind.VOLUME, Kind.SAN, Kind.LUN), _STORAGE),
    **dict.fromkeys((Kind.DISK, Kind.FILE, Kind.LOCAL_DRIVE), "disks"),
    **dict.fromkeys((Kind.NETWORKS, Kind.NETWORK, Kind.LINK, Kind.SWITCHES, Kind.SWITCH), _NETWORKS),
}
"""Topics for tabs that belong to no feature, by the kind of object shown."""


def topic_of_page(tab: QWidget | None, kind: Kind | None) -> str:
    """Return the topic for a page of the main window, or for a tab of an object."""
    if tab is not None and kind is not Kind.NODE and (topic := _topic_of(type(tab).__module__)):
        return topic
    return _WINDOW if kind is None else TOPIC_OF_KIND.get(kind, _WINDOW)


def topic_of_dialog(dialog: QWidget) -> str:
    """Return a dialog's topic. The module of a visible part takes precedence over the dialog's feature."""
    command = str(dialog.property("command") or "")
    if command:
        return TOPIC_OF_COMMAND.get(command) or TOPIC_OF_COMMAND.get(command.partition(".")[0], _WINDOW)
    for page in dialog.findChildren(Page):
        if page.objectName() in TOPIC_OF_FORM and page.isVisibleTo(dialog):
            return TOPIC_OF_FORM[page.objectName()]
    modules = list(dict.fromkeys(_modules_in(dialog)))
    feature = next((_feature(module) for module in modules if _topic_of(module)), None)
    topics = [_topic_of(module) for module in modules if _feature(module) == feature and _topic_of(module)]
    general = _topic_of(feature or "") or _WINDOW
    return next((topic for topic in topics if topic != general), general)


def _modules_in(dialog: QWidget) -> Iterator[str]:
    """Yield the modules of a dialog and its visible parts. A declared form is known by its `requests` function."""
    for part in (dialog, *dialog.findChildren(QWidget)):
        if part.window() is dialog and (part is dialog or part.isVisibleTo(dialog)):
            yield type(part).__module__
            requests = getattr(part, "requests", None)
            if callable(requests):
                yield (requests.func if isinstance(requests, partial) else requests).__module__


def _feature(module: str) -> str:
    return module.rpartition(".")[0]


def _topic_of(module: str) -> str:
    """Return the topic of a module, or of the nearest folder above it that has one."""
    if not module:
        return ""
    return TOPIC_OF_CODE.get(module.removeprefix("hvgui.gui.")) or _topic_of(_feature(module))


class DialogHelp(QObject):
    """Gives each dialog the key F1 when it first has the focus. The main window's shortcuts don't reach dialogs."""

    wanted = Signal(object)
    """Emitted with the dialog in which F1 was pressed."""

    def __init__(self, window: QWidget) -> None:
        super().__init__(window)
        self._window = window
        application = QApplication.instance()
        if isinstance(application, QApplication):
            application.focusChanged.connect(self._add_shortcut)

    def _add_shortcut(self) -> None:
        dialog = QApplication.activeWindow()
        if not isinstance(dialog, QDialog) or dialog.objectName() == "guide" or dialog.property("has help"):
            return
        if dialog in self._window.findChildren(QDialog):
            dialog.setProperty("has help", True)
            QShortcut(QKeySequence(Qt.Key.Key_F1), dialog).activated.connect(self._emit_wanted)

    def _emit_wanted(self) -> None:
        self.wanted.emit(self.sender().parent())
