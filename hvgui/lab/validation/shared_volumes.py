"""Tests of Cluster Shared Volumes: settings, networks and free space."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.storage import DiskKind, Volume, VolumeState
from hvgui.cluster.storage_access import is_working, redirection_network, redirection_networks
from hvgui.cluster.terms import in_terms_of
from hvgui.cluster.units import GIB, format_bytes
from hvgui.cluster.validation import Category, Listing, ValidationFinding
from hvgui.lab.validation.subject import Subject, failed, named, warned
from hvgui.lab.validation.table import ValidationTest, shared_volumes

LOW_SHARE = 0.1
"""Our own limit. A volume with less than a tenth free is low on space, unless that is still a lot."""
ENOUGH_BYTES = 200 * GIB
FULL_BYTES = GIB
"""Below this its VMs are about to be paused."""


def _volumes(subject: Subject) -> Listing:
    cluster = subject.cluster
    rows = tuple(
        (
            volume.name,
            cluster.luns[volume.lun].name,
            subject.name(volume.coordinator),
            format_bytes(volume.size_bytes),
            format_bytes(volume.size_bytes - volume.used_bytes),
            label(volume.state),
        )
        for volume in subject.each(cluster.volumes.values())
    )
    return Listing(("Volume", "LUN", "Coordinator", "Size", "Free", "State"), rows)


def _shared(cluster: Cluster) -> list[Volume]:
    """Return the volumes that aren't file shares."""
    return [volume for volume in cluster.volumes.values() if not volume.share]


def _settings(subject: Subject) -> Iterator[ValidationFinding]:
    """Check the requirements of Cluster Shared Volumes for nodes and disks."""
    drives = {node.system_drive.upper() for node in subject.nodes}
    if len(drives) > 1:
        yield failed(
            subject.cluster.name,
            f"The nodes have different system drives ({', '.join(sorted(drives))}), so the path of ClusterStorage "
            "isn't the same.",
            "Use the same system drive letter on all nodes.",
        )
    for volume in subject.each(_shared(subject.cluster)):
        yield from _volume_settings(subject, volume)


def _volume_settings(subject: Subject, volume: Volume) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    lun = cluster.luns[volume.lun]
    blind = [] if lun.paths is None else [node.name for node in subject.nodes if node.id not in lun.paths]
    if blind:
        text = (
            f"{volume.name} is on {lun.name}, which isn't presented to {named(blind)}. These nodes use redirected "
            "access."
        )
        yield failed(volume.name, text, "Present the LUN to all nodes.")
    if not is_working(cluster, volume.coordinator):
        text = f"The coordinator of {volume.name}, {subject.name(volume.coordinator)}, is down."
        yield failed(volume.name, text, "Move the volume to another node, or bring the coordinator up.")
    if volume.state is VolumeState.REDIRECTED:
        text = f"Redirected access is turned on for {volume.name}, so all nodes use its coordinator."
        yield warned(volume.name, text, "Turn it off when it is no longer needed.")
    elif volume.state in (VolumeState.MAINTENANCE, VolumeState.OFFLINE):
        text = f"{volume.name} is {'in maintenance mode' if volume.state is VolumeState.MAINTENANCE else 'offline'}."
        yield warned(volume.name, text, "Bring it online when this is no longer needed.")
    raw = [
        cluster.vms[vm].name
        for vm in cluster.vms_on_lun(lun.id)
        if any(disk.lun == lun.id and disk.kind is DiskKind.PHYSICAL for disk in cluster.vms[vm].disks)
    ]
    if raw:
        text = f"{lun.name}, which contains {volume.name}, is also a pass-through disk of {named(raw)}."
        yield failed(volume.name, text, "Use another LUN for the pass-through disk.")


def _networks(subject: Subject) -> Iterator[ValidationFinding]:
    """Check that every node has a network to every coordinator, which redirected I/O needs."""
    name = subject.cluster.name
    if not redirection_networks(subject.cluster):
        text = "No network that allows cluster communication can be used for redirected access."
        yield failed(name, text, "Allow cluster communication on a network.")
        return
    coordinators = dict.fromkeys(volume.coordinator for volume in _shared(subject.cluster))
    for coordinator in subject.each(coordinators):
        apart = [
            node.name
            for node in subject.nodes
            if node.id != coordinator and redirection_network(subject.cluster, node.id, coordinator) is None
        ]
        if apart:
            there = subject.name(coordinator)
            text = (
                f"{named(apart)} can't communicate with {there}, which coordinates volumes, over any cluster network."
            )
            yield failed(there, text, "Restore their links.")


def _space(subject: Subject) -> Iterator[ValidationFinding]:
    for volume in subject.each(subject.cluster.volumes.values()):
        free = volume.size_bytes - volume.used_bytes
        text = f"{volume.name} has {format_bytes(free)} of {format_bytes(volume.size_bytes)} free"
        remedy = "Move virtual disks to another volume, or delete files that you no longer need."
        if free < FULL_BYTES:
            yield failed(volume.name, f"{text}. Its virtual machines are about to be paused.", remedy)
        elif free < min(LOW_SHARE * volume.size_bytes, ENOUGH_BYTES):
            grows = "Dynamically expanding disks and snapshots will use up this space."
            yield warned(volume.name, f"{text}. {in_terms_of(subject.cluster.profile, grows)}", remedy)


TESTS = (
    ValidationTest(
        "storage.csv-settings",
        Category.STORAGE,
        "Validate CSV Settings",
        "Checks that nodes, disks and volumes are configured correctly for Cluster Shared Volumes.",
        _settings,
        shared_volumes,
        _volumes,
    ),
    ValidationTest(
        "storage.csv-networks",
        Category.STORAGE,
        "Validate CSV Network Bindings",
        "Checks that all nodes can communicate with all coordinators over a cluster network.",
        _networks,
        shared_volumes,
    ),
    ValidationTest(
        "storage.csv-space",
        Category.STORAGE,
        "Validate Volume Space",
        "Checks that volumes have enough free space.",
        _space,
        shared_volumes,
    ),
)
"""In the order of the wizard."""
