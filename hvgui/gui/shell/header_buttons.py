"""Defines the command buttons beside an object's name for each kind of object."""

from __future__ import annotations

from typing import NamedTuple

from hvgui.gui.model.objects import Kind


class HeaderButton(NamedTuple):
    """A button for one command, or for two opposite commands of which it shows the available one."""

    commands: tuple[str, ...]
    titles: tuple[str, ...]
    """Short titles, since the object's name is shown next to them."""
    goes_last: bool = False
    """Whether it is hidden last in a narrow window."""


def _button(command: str, title: str, *, goes_last: bool = False) -> HeaderButton:
    return HeaderButton((command,), (title,), goes_last)


def _either(first: tuple[str, str], second: tuple[str, str]) -> HeaderButton:
    return HeaderButton((first[0], second[0]), (first[1], second[1]))


BUTTONS: dict[Kind, tuple[HeaderButton, ...]] = {
    Kind.VM: (
        _button("vm.connect", "Connect", goes_last=True),
        _button("vm.live-migrate-ask", "Live migrate"),
        _either(("vm.shut-down", "Shut down"), ("vm.start", "Start")),
        _button("vm.snapshot", "Snapshot"),
        _button("vm.settings", "Settings", goes_last=True),
    ),
    Kind.CLUSTER: (
        _button("new-vm.create", "New VM"),
        _button("cluster.what-if", "What if"),
        _button("cluster.maintenance", "Plan maintenance"),
    ),
    Kind.NODE: (
        _either(("node.drain", "Drain"), ("node.resume", "Resume")),
        _button("node.what-if", "What if it fails"),
        _button("new-vm.create", "New VM"),
        _button("node.settings", "Settings", goes_last=True),
    ),
    Kind.SERVICES: (
        _button("new-vm.create", "New VM"),
        _button("file.import-vm", "Import"),
        _button("view.export-list", "Export list"),
    ),
    Kind.FOLDER: (
        _button("folder.new", "New folder"),
        _button("folder.change", "Rename"),
        _button("folder.delete", "Delete"),
        _button("view.export-list", "Export list"),
    ),
    Kind.SEARCH: (
        _button("search.change", "Change"),
        _button("search.delete", "Delete"),
        _button("view.export-list", "Export list"),
    ),
    Kind.NODES: (
        _button("cluster.add-node", "Add node"),
        _button("cluster.maintenance", "Plan maintenance"),
        _button("view.export-list", "Export list"),
    ),
    Kind.PLACE: (
        _either(("place.fail", "Simulate failure"), ("place.restore", "Restore")),
        _button("place.what-if", "What if it fails"),
        _button("view.export-list", "Export list"),
    ),
    Kind.EVENTS: (_button("view.export-list", "Export list"),),
    Kind.STORAGE: (_button("csv.add", "Add storage"), _button("lun.create", "New LUN")),
    Kind.VOLUMES: (_button("csv.add", "Add storage"),),
    Kind.SAN: (_button("lun.create", "New LUN"), _either(("san.fail", "Simulate failure"), ("san.restore", "Restore"))),
    Kind.LUN: (
        _button("lun.add-csv", "Add to Cluster Shared Volumes"),
        _either(("lun.fail", "Simulate failure"), ("lun.restore", "Restore")),
    ),
    Kind.VOLUME: (
        _either(("volume.maintenance-on", "Maintenance"), ("volume.maintenance-off", "End maintenance")),
        _button("volume.settings", "Settings", goes_last=True),
    ),
    Kind.NETWORKS: (
        _button("network.partition", "Partition"),
        _button("network.heal-all", "End partitions"),
    ),
    Kind.NETWORK: (
        _either(("network.partition", "Partition"), ("network.heal", "End partition")),
        _button("network.lose-heartbeats", "Lose heartbeats"),
    ),
    Kind.SWITCHES: (_button("switch.new", "New virtual switch"),),
    Kind.SWITCH: (
        _button("switch.connect", "Connect VMs"),
        _button("switch.settings", "Settings"),
        _button("switch.delete", "Delete"),
    ),
    Kind.LINK: (
        _either(("link.cut", "Simulate failure"), ("link.restore", "Restore")),
        _button("link.address", "Set address"),
    ),
}
"""The buttons from left to right. The More menu has all of the object's commands."""

SEVERAL_VMS = (
    _button("vm.live-migrate-ask", "Live migrate"),
    _button("vm.shut-down", "Shut down"),
    _button("vm.start", "Start"),
    _button("vm.snapshot", "Snapshot"),
    _button("view.export-list", "Export list"),
)
"""Buttons for several selected VMs."""
