"""Lists the buttons in the header of each kind of object. `buttons_of` selects them for what is shown."""

from typing import TYPE_CHECKING, NamedTuple

from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import LunId
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.menus.all_commands import BY_ID

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView


class HeaderButton(NamedTuple):
    """A button for one command, or for two opposite commands of which it shows the available one."""

    commands: tuple[str, ...]
    titles: tuple[str, ...]
    """Short titles, since the object's name is shown next to them."""
    goes_last: bool = False
    """Whether the button is hidden last in a narrow window."""


def _button(command: str, title: str, *, goes_last: bool = False) -> HeaderButton:
    return HeaderButton((command,), (title,), goes_last)


def _either(first: tuple[str, str], second: tuple[str, str]) -> HeaderButton:
    return HeaderButton((first[0], second[0]), (first[1], second[1]))


_EXPORT_LIST = _button("view.export-list", "Export list")
_READ_AGAIN = _button("file.read-again", "Read again", goes_last=True)
_FAIL_OR_RESTORE = _either(("failure.simulate", "Simulate failure"), ("failure.restore", "Restore"))
_ADD_AS_VOLUME = _button("csv.add", "Add to Cluster Shared Volumes")
BUTTONS: dict[Kind, tuple[HeaderButton, ...]] = {
    Kind.VM: (
        _button("vm.live-migrate-ask", "Live migrate"),
        _either(("vm.shut-down", "Shut down"), ("vm.start", "Start")),
        _button("vm.snapshot", "Snapshot"),
        _button("vm.settings", "Settings", goes_last=True),
    ),
    Kind.CLUSTER: (
        _button("cluster.what-if", "What if"),
        _button("cluster.balance", "Balance"),
        _button("cluster.maintenance", "Plan maintenance"),
    ),
    Kind.NODE: (
        _either(("node.drain", "Drain"), ("node.resume", "Resume")),
        _button("cluster.what-if", "What if it fails"),
        _button("node.settings", "Settings", goes_last=True),
    ),
    Kind.SERVICES: (
        _button("file.import-vm", "Import"),
        _EXPORT_LIST,
    ),
    Kind.FOLDER: (
        _button("folder.new", "New folder"),
        _button("folder.change", "Rename"),
        _button("folder.delete", "Delete"),
        _EXPORT_LIST,
    ),
    Kind.SEARCH: (
        _button("folder.change", "Change"),
        _button("folder.delete", "Delete"),
        _EXPORT_LIST,
    ),
    Kind.NODES: (
        _button("cluster.add-node", "Add node"),
        _button("cluster.balance", "Balance now"),
        _button("cluster.maintenance", "Plan maintenance"),
        _EXPORT_LIST,
    ),
    Kind.PLACE: (
        _FAIL_OR_RESTORE,
        _button("cluster.what-if", "What if it fails"),
        _EXPORT_LIST,
    ),
    Kind.EVENTS: (_button("cluster.incident-report", "Report...", goes_last=True),),
    Kind.STORAGE: (_button("csv.add", "Add storage"), _button("lun.create", "New LUN"), _EXPORT_LIST),
    Kind.VOLUMES: (_button("csv.add", "Add storage"), _EXPORT_LIST),
    Kind.SAN: (
        _button("lun.create", "New LUN"),
        _FAIL_OR_RESTORE,
        _button("san.settings", "Settings", goes_last=True),
    ),
    Kind.POOL: (
        _button("pool.new-volume", "New volume"),
        _button("pool.add-drives", "Add drives"),
        _button("cluster.what-if", "What if"),
        _button("pool.settings", "Settings", goes_last=True),
    ),
    Kind.LUN: (
        _ADD_AS_VOLUME,
        _FAIL_OR_RESTORE,
        _button("lun.settings", "Settings", goes_last=True),
    ),
    Kind.VOLUME: (
        _button("volume.extend", "Extend"),
        _button("volume.move-off", "Move VMs off"),
        _button("volume.settings", "Settings", goes_last=True),
    ),
    Kind.LOCAL_DRIVE: (_EXPORT_LIST,),
    Kind.NETWORKS: (_FAIL_OR_RESTORE,),
    Kind.NETWORK: (
        _FAIL_OR_RESTORE,
        _button("network.settings", "Settings", goes_last=True),
    ),
    Kind.SWITCHES: (_button("switch.new", "New virtual switch"), _EXPORT_LIST),
    Kind.SWITCH: (
        _button("switch.connect", "Connect VMs"),
        _button("switch.settings", "Settings"),
        _button("switch.delete", "Delete"),
    ),
    Kind.LINK: (
        _FAIL_OR_RESTORE,
        _button("network.settings", "Settings", goes_last=True),
    ),
}
"""The buttons from left to right. The More menu has all of the object's commands."""
_WITH_POOL = {
    Kind.STORAGE: (_button("pool.new-volume", "New volume"), _EXPORT_LIST),
    Kind.VOLUMES: (_button("pool.new-volume", "New volume"), _EXPORT_LIST),
    Kind.LUN: (_ADD_AS_VOLUME,),
}
"""The buttons that differ on a cluster with Storage Spaces Direct."""
_READ_CLUSTER = (
    _READ_AGAIN,
    _button("cluster.what-if", "What if"),
    _button("cluster.maintenance", "Plan maintenance", goes_last=True),
)
"""The buttons of a cluster that was read."""
_REHEARSE = _button("time.go-on", "Rehearse from here", goes_last=True)
_FOLLOWED = {
    Kind.CLUSTER: (_button("cluster.what-if", "What if"), _button("cluster.maintenance", "Plan maintenance")),
    Kind.VM: (
        _button("vm.live-migrate-ask", "Live migrate"),
        _button("vm.add-disk", "Add disk"),
        _button("vm.memory", "Dynamic Memory"),
        _button("vm.settings", "Settings"),
    ),
}
"""The buttons on a followed cluster. Other objects keep those of theirs that apply to it."""
_OF_HOST = {
    Kind.CLUSTER: (
        _READ_AGAIN,
        _button("file.import-vm", "Import"),
        _button("node.settings", "Settings", goes_last=True),
    ),
    Kind.VM: (
        _either(("vm.shut-down", "Shut down"), ("vm.start", "Start")),
        _button("vm.add-disk", "Add disk"),
        _button("vm.memory", "Dynamic Memory"),
        _button("vm.settings", "Settings", goes_last=True),
    ),
}
"""The buttons that differ on a standalone host, in a lab and followed."""


def buttons_of(cluster_view: ClusterView, ref: Ref, *, are_several_vms: bool = False) -> tuple[HeaderButton, ...]:
    """Return the buttons for an object of a lab or of a followed cluster."""
    bridge = cluster_view.bridge
    buttons = SEVERAL_VMS if are_several_vms else _buttons_of_one(cluster_view, ref.kind)
    offered = [] if bridge.following is None else [_REHEARSE]
    for button in buttons:
        command = BY_ID[button.commands[0]]
        lacks_cluster = command.needs_cluster and cluster_view.cluster.is_standalone
        is_never_read = button is _READ_AGAIN and bridge.following is None and not is_imported(cluster_view.cluster)
        is_in_use = (
            button is _ADD_AS_VOLUME and cluster_view.cluster.luns[LunId(ref.number)].use is not LunUse.AVAILABLE
        )
        if not (lacks_cluster or is_never_read or is_in_use or command.why_withheld(bridge)):
            offered.append(button)
    return tuple(offered)


def _buttons_of_one(cluster_view: ClusterView, kind: Kind) -> tuple[HeaderButton, ...]:
    if cluster_view.cluster.is_standalone and kind in _OF_HOST:
        return _OF_HOST[kind]
    if cluster_view.bridge.following is not None and kind in _FOLLOWED:
        return _FOLLOWED[kind]
    if kind is Kind.CLUSTER and cluster_view.cluster.readings.by_date:
        return _READ_CLUSTER
    if kind in _WITH_POOL and cluster_view.cluster.pool.exists:
        return _WITH_POOL[kind]
    return BUTTONS.get(kind, ())


SEVERAL_VMS = (
    _button("vm.live-migrate-ask", "Live migrate"),
    _button("vm.shut-down", "Shut down"),
    _button("vm.start", "Start"),
    _button("vm.snapshot", "Snapshot"),
    _EXPORT_LIST,
)
"""Buttons for several selected VMs."""
