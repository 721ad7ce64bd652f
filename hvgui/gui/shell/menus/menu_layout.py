"""Lists the entries of every menu: the right-click menu of each kind of object, and the menus of the menu bar.

No menu but File has more than `MAX_ENTRIES`, and there is one level of submenus. In a submenu, the choices of a
command open as a list in the palette. For a pair of opposite commands, only the first is listed (see `command_menus`).
"""

from collections.abc import Callable

import msgspec

from hvgui.gui.commands import command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.objects import Kind
from hvgui.gui.shell.menus.paged_commands import has_both_kinds_of_devices

MAX_ENTRIES = 14
LINE = "-"
"""A separator."""


class Submenu(msgspec.Struct, frozen=True):
    """Entries under one title."""

    title: str
    icon: str
    entries: Layout


class FirstOf(msgspec.Struct, frozen=True):
    """One entry for several commands. It shows the first available one, or else the first."""

    commands: tuple[str, ...]


class OnlyFor(msgspec.Struct, frozen=True):
    """An entry that only appears for the few objects that need it."""

    command: str
    suits_selection: Callable[[CommandContext], bool]


class DuringJob(msgspec.Struct, frozen=True):
    """Entries that only appear while a selected VM has a running job."""

    commands: tuple[str, ...]


class PageEntry(msgspec.Struct, frozen=True):
    """Opens a command's dialog at one of its pages. It only appears where that page has something to show."""

    command: str
    page: str
    icon: str
    suits_selection: Callable[[CommandContext], bool] | None = None
    title: str = ""
    """Replaces the page's title, if that says too little outside its dialog."""
    explanation: str = ""
    """Replaces the command's."""
    needs_lab: bool = False
    """Whether the entry is disabled on a followed cluster."""


LayoutEntry = str | Submenu | FirstOf | OnlyFor | DuringJob | PageEntry
Layout = tuple[LayoutEntry, ...]
"""IDs of commands, separators and submenus, from the top."""


def _submenu(title: str, icon: str, *entries: str | FirstOf) -> Submenu:
    return Submenu(title, icon, entries)


def _simulate(*entries: str | PageEntry) -> Submenu:
    """Return the submenu of what changes the lab. Comparisons never do, so they don't belong here."""
    return Submenu("Simulate", "bolt", entries)


def _manage(*entries: str | OnlyFor | PageEntry) -> Submenu:
    return Submenu("Manage", "tool", entries)


def _is_one_node(context: CommandContext) -> bool:
    return len(context.chosen(frozenset({Kind.NODE}))) == 1


def _has_unclustered_vm(context: CommandContext) -> bool:
    if not context.has_lab:
        return False
    records = (context.cluster.vms.get(vm) for vm in context.vms())
    return any(vm is not None and not vm.highly_available for vm in records)


_OVERLOAD = PageEntry(
    "node.settings",
    "load",
    "activity",
    _is_one_node,
    title="Overload...",
    explanation="Raises the load of the node's VMs, to show how balancing responds.",
    needs_lab=True,
)
_FAILURE = ("failure.simulate", "failure.restore")
_SLAT = PageEntry("cluster.compare", "slat", "cpu")
_ENLIGHTENMENT = PageEntry("cluster.compare", "enlightenment", "plug-connected", has_both_kinds_of_devices)
_NEW_VMS = ("new-vm.create", "file.import-vm")
_NEW_STORAGE = ("pool.new-volume", "csv.enable", "csv.add")
_VOLUME_ACCESS = ("volume.move-coordinator", "volume.take-offline", "volume.redirect-on", "volume.maintenance-on")

_VM: Layout = (
    *("vm.connect", LINE),
    *("vm.live-migrate-ask", "vm.add-disk", "file.import-vm", "vm.memory", LINE),
    *(DuringJob(("vm.show-job", "task.cancel")), LINE),
    _submenu(
        "Power",
        "power",
        *("vm.shut-down", "vm.restart", "vm.start-on", "vm.save", "vm.pause", LINE),
        *("vm.force-shut-down", "vm.turn-off", "vm.reset", "vm.delete-saved-state"),
    ),
    "vm.snapshot",
    _submenu(
        "Storage",
        Kind.STORAGE.icon,
        *("vm.move-storage", "vm.expand-disk", "vm.disk-management", LINE),
        *("vm.revert", "vm.merge-snapshots", LINE, "vm.export"),
    ),
    _submenu("Move", "arrow-move-right", "vm.live-migrate-ask", "vm.quick-migrate", "vm.move-storage", "vm.move"),
    _manage(
        *("vm.rename", "vm.folder", OnlyFor("vm.configure-role", _has_unclustered_vm), LINE),
        *("vm.more-like", "cluster.compare", _ENLIGHTENMENT, LINE),
        *("vm.update-version", "vm.generalise", LINE, "vm.delete"),
    ),
    *(LINE, "vm.settings"),
)
_NODE: Layout = (
    *("node.drain", "node.fail-back", "cluster.what-if", LINE, *_NEW_VMS, LINE),
    _simulate(*_FAILURE, _OVERLOAD),
    _submenu(
        "Cluster service",
        Kind.NODE.icon,
        *("node.stop-service", FirstOf(("node.pause", "node.drain")), "node.shut-down", LINE),
        *("node.force-quorum", "node.clear-quarantine"),
    ),
    _manage(
        *("new-vm.from-template", "switch.new", LINE),
        *("cluster.compare", _SLAT, LINE),
        *("node.storage-maintenance-on", "cluster.maintenance", LINE, "node.evict", "node.remove"),
    ),
    *(LINE, "node.settings"),
)
_CLUSTER: Layout = (
    *(*_NEW_VMS, "cluster.add-node", LINE),
    *("cluster.health", "cluster.what-if", "cluster.maintenance", "cluster.maintenance-cancel", "cluster.balance"),
    *("cluster.validate", LINE),
    _simulate(*_FAILURE, "cluster.chaos-stop"),
    _submenu(
        "Reports",
        "file-plus",
        *("cluster.status-report", "cluster.capacity", "cluster.report", "cluster.maintenance-result"),
        "cluster.incident-report",
    ),
    _manage(
        *("new-vm.from-template", *_NEW_STORAGE, "switch.new", LINE),
        *("cluster.compare", LINE),
        *("cluster.functional-level", "cluster.start", "cluster.shut-down"),
    ),
    *(LINE, "cluster.settings"),
)
HOST_MENU: Layout = (
    *(*_NEW_VMS, "new-vm.from-template", "switch.new", LINE),
    *("cluster.health", "cluster.capacity"),
    _submenu("Reports", "file-plus", "cluster.status-report", "cluster.incident-report"),
    *(LINE, "host.try-as-cluster", LINE, "node.settings"),
)
"""The menu of a standalone host, which is its cluster and its node in one."""
_PLACE = (*_FAILURE, "cluster.what-if")
_LUN = ("csv.add", "lun.add-share", "volume.extend", LINE, *_FAILURE, LINE, "lun.settings")
_SAN = (*_FAILURE, LINE, "san.settings")
_DRIVE = (*_FAILURE, "drive.replace")
_SWITCH = ("switch.new", "switch.connect", "switch.delete", "switch.settings")
_FOLDERS = ("folder.new", "search.save", LINE, "folder.change", "folder.delete")
_EXPORT = (LINE, "view.export-list")

CONTEXT_MENUS: dict[Kind, Layout] = {
    Kind.VM: _VM,
    Kind.NODE: _NODE,
    Kind.CLUSTER: _CLUSTER,
    Kind.VOLUME: (
        *("volume.extend", "volume.move-off", "file.import-vm", LINE),
        *(*_VOLUME_ACCESS, LINE),
        *(*_FAILURE, "volume.remove", LINE, "volume.settings"),
    ),
    Kind.SERVICES: (*_NEW_VMS, "new-vm.from-template", LINE, "folder.new", "search.save", *_EXPORT),
    Kind.FOLDER: (*_FOLDERS, *_EXPORT),
    Kind.SEARCH: (*_FOLDERS, *_EXPORT),
    Kind.NODES: (
        *("cluster.add-node", LINE, "cluster.maintenance", "cluster.maintenance-cancel"),
        *("cluster.maintenance-result", "cluster.balance", *_EXPORT),
    ),
    Kind.PLACE: (*_PLACE, *_EXPORT),
    Kind.STORAGE: (*_NEW_STORAGE, "lun.create"),
    Kind.VOLUMES: ("pool.new-volume", "csv.add"),
    Kind.POOL: (
        *("pool.new-volume", "pool.add-drives", LINE),
        *("cluster.what-if", "cluster.maintenance", LINE, *_FAILURE, LINE, "pool.settings"),
    ),
    Kind.DRIVE: _DRIVE,
    Kind.LOCAL_DRIVE: (*_NEW_VMS, *_EXPORT),
    Kind.SAN: ("lun.create", LINE, *_SAN),
    Kind.LUN: _LUN,
    Kind.FILE: ("file.delete",),
    Kind.DISK: ("vm.expand-disk", "vm.move-storage", "disk.remove"),
    Kind.NETWORKS: _FAILURE,
    Kind.NETWORK: (*_FAILURE, LINE, "network.settings"),
    Kind.LINK: (*_FAILURE, LINE, "network.settings"),
    Kind.SWITCHES: ("switch.new",),
    Kind.SWITCH: _SWITCH,
    Kind.EVENTS: ("cluster.incident-report", "view.export-list"),
    Kind.TASK: ("task.cancel", "task.show-vm"),
}
"""The context menus, which the More button in the header also opens."""


def _drop_import(layout: Layout) -> Layout:
    """Return a right-click menu for the menu bar, where only the menu of VMs has Import with new ID."""
    return tuple(entry for entry in layout if entry != "file.import-vm")


MENU_BAR: dict[str, Layout] = {
    command.FILE_MENU: (
        *("file.open", "file.recent", "file.sample", "file.create-lab", LINE),
        *(
            "file.connect",
            "file.allow-changes",
            "file.steps",
            "file.daily-report",
            "file.read-cluster",
            "file.read-again",
            "file.readings",
            "file.table",
            LINE,
        ),
        *("file.save-as", "file.save-runbook", LINE),
        _submenu("Virtual disk files", Kind.FILE.icon, "disk-file.edit", "disk-file.new"),
        *(LINE, "file.close", "file.quit"),
    ),
    command.EDIT_MENU: (
        *("edit.undo", "edit.redo", "file.start-over", LINE, "edit.find", "edit.palette", LINE),
        *("edit.copy-powershell", "edit.copy-all-powershell"),
    ),
    command.VIEW_MENU: (
        *("view.back", "view.forward", LINE, "view.theme"),
        _submenu("Text size", "closer", "view.larger-text", "view.smaller-text", "view.normal-text"),
        *("view.panes", "view.tasks", "view.next-pane", "view.previous-pane", "view.reset", LINE),
        *("view.sort", "view.export-list", LINE, "view.expand", "view.collapse"),
        _submenu("Folders and searches", Kind.FOLDER.icon, *_FOLDERS),
    ),
    command.VM_MENU: (*_VM, LINE, "new-vm.create"),
    command.CLUSTER_MENU: _drop_import(_CLUSTER),
    command.NODE_MENU: (*_drop_import(_NODE), LINE, _submenu("Site or rack", Kind.PLACE.icon, *_PLACE)),
    command.STORAGE_MENU: (
        *(*_NEW_STORAGE, "lun.create", LINE, "volume.move-off", "volume.remove", "volume.settings", LINE),
        _submenu("Volume access", Kind.VOLUME.icon, *_VOLUME_ACCESS),
        _submenu("Pool", Kind.POOL.icon, "pool.add-drives", *_DRIVE, LINE, "pool.settings"),
        _submenu("LUN", Kind.LUN.icon, *_LUN[1:]),
        _submenu("Storage system", Kind.SAN.icon, *_SAN),
    ),
    command.NETWORK_MENU: (
        *(*_FAILURE, LINE),
        *(_submenu("Virtual switch", Kind.SWITCH.icon, *_SWITCH), LINE, "network.settings"),
    ),
    command.TIME_MENU: (
        *("time.play", "time.step", "time.skip", LINE, "time.faster", "time.slower", LINE),
        *("time.previous-mark", "time.next-mark", "time.present", "time.go-on", LINE, "time.branches"),
    ),
    command.HELP_MENU: (
        *("help.guide", "help.tour", "help.shortcuts", LINE),
        *("help.test-computer", "file.recover", "help.report", "help.about"),
    ),
}
"""From left to right."""
MENUS_OF_CLUSTER = frozenset({command.NODE_MENU, command.STORAGE_MENU})
"""The menus of the menu bar that a standalone host goes without."""


def as_shown(layout: Layout, context: CommandContext) -> Layout:
    """Return a menu for what is open. A standalone host has one menu in place of those of a cluster and its nodes."""
    if not context.is_standalone:
        return layout
    if layout == CONTEXT_MENUS[Kind.STORAGE]:
        return CONTEXT_MENUS[Kind.LOCAL_DRIVE]
    if layout == MENU_BAR[command.CLUSTER_MENU]:
        return _drop_import(HOST_MENU)
    return HOST_MENU if layout in (_CLUSTER, _NODE) else layout
