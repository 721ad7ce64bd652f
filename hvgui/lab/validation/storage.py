"""Tests of disks: access from all nodes, failover and free space.

As in the real wizard, tests that work on a disk itself skip those that are online and in use, unless the user has
chosen to take them offline. Nothing is really taken offline: the tests work on a copy of the cluster.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from hvgui.cluster.labels import label
from hvgui.cluster.membership import model_of, reaches_witness, witness_lun
from hvgui.cluster.quorum import QuorumModel
from hvgui.cluster.storage import POOL_NOT_SIMULATED, Lun, San
from hvgui.cluster.storage_access import lun_is_online, path_is_up, reaches_lun
from hvgui.cluster.units import MIB, format_bytes, format_rate, format_seconds
from hvgui.cluster.validation import Category, Listing, ValidationFinding
from hvgui.lab.validation.subject import Subject, failed, named, noted, warned
from hvgui.lab.validation.table import (
    Check,
    ValidationTest,
    a_storage_system,
    a_witness,
    disks_to_test,
    everybody_answers,
)

ADVISED_LATENCY_SECONDS = 0.02
"""Our own limit: the highest disk latency that a guest's database tolerates."""
MOST_LATENCY_SECONDS = 1.0
LEAST_WITNESS_BYTES = 512 * MIB
"""Microsoft's advice for a disk witness."""
LEAST_DISK_BYTES = 64 * MIB
"""Our own limit. A smaller disk can't hold a useful file system."""


def _disks(subject: Subject) -> Listing:
    cluster = subject.cluster
    rows = tuple(
        (
            lun.name,
            cluster.sans[lun.san].name,
            format_bytes(lun.size_bytes),
            label(lun.use),
            subject.name(lun.owner) if lun.owner is not None else "none",
            "online" if lun_is_online(cluster, lun.id) else "offline",
        )
        for lun in subject.each(cluster.luns.values())
    )
    return Listing(("Disk", "Storage system", "Size", "Use", "Owner", "State"), rows)


def _potential(subject: Subject) -> Listing:
    rows = tuple(
        (lun.name, format_bytes(lun.size_bytes), _sees(subject, lun))
        for lun in subject.each(subject.cluster.luns.values())
    )
    return Listing(("Disk", "Size", "Available on"), rows)


def _sees(subject: Subject, lun: Lun) -> str:
    without = _blind(subject, lun)
    return "all nodes" if not without else f"all nodes except {named(without)}"


def _blind(subject: Subject, lun: Lun) -> list[str]:
    """Nodes that the disk is not presented to."""
    if lun.paths is None:
        return []
    return [node.name for node in subject.nodes if node.id not in lun.paths]


def _all_listed(subject: Subject) -> Iterator[ValidationFinding]:
    yield from everybody_answers(subject)
    for san in subject.cluster.sans.values():
        if not san.up:
            yield _silent(san)
        if san.is_pool:
            yield warned(san.name, POOL_NOT_SIMULATED, "Run Test-Cluster on the real cluster.")


def _silent(san: San) -> ValidationFinding:
    return failed(
        san.name, f"{san.name} isn't responding, so its disks can't be accessed.", "Restore the storage system."
    )


def _seen_by_all(subject: Subject) -> Iterator[ValidationFinding]:
    for lun in subject.each(subject.cluster.luns.values()):
        without = _blind(subject, lun)
        if without:
            yield failed(
                lun.name,
                f"{lun.name} isn't presented to {named(without)}, so it can't be used as a cluster disk there.",
                "Present the LUN to all nodes.",
            )
    if not subject.cluster.luns:
        yield warned(subject.cluster.name, "There are no disks that could be used as cluster disks.", "Create LUNs.")


def _paths(subject: Subject) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    for san in cluster.sans.values():
        if not san.up:
            yield _silent(san)
            continue
        for node in subject.nodes:
            if not path_is_up(cluster, node.id, san.id):
                text = f"The path from {node.name} to {san.name} is down. The node uses redirected access, or none."
                yield failed(f"{node.name} – {san.name}", text, "Restore the path.")
        yield from _uneven(subject, san)
    for lun in subject.each(cluster.luns.values()):
        if not lun.up:
            yield failed(lun.name, f"{lun.name} has failed and can't be accessed.", "Restore the LUN.")


def _uneven(subject: Subject, san: San) -> Iterator[ValidationFinding]:
    paths = [path for (_, one), path in subject.cluster.paths.items() if one == san.id and path.up]
    speeds = {path.bytes_per_second for path in paths}
    if len(speeds) > 1:
        slowest = min(paths, key=lambda path: path.bytes_per_second)
        text = f"The paths to {san.name} have different speeds, and {subject.name(slowest.node)} has the slowest"
        yield warned(
            san.name, f"{text} ({format_rate(slowest.bytes_per_second)}).", "Use the same speed for all nodes."
        )


# Tests of the disks themselves


def _skipped(subject: Subject) -> Iterator[ValidationFinding]:
    for lun in subject.each(subject.cluster.luns.values()):
        if lun.id in subject.in_use and lun.id not in subject.take_offline:
            yield noted(lun.name, f"{lun.name} is online and in use ({label(lun.use)}), so it was skipped.")


def _latency(subject: Subject) -> Iterator[ValidationFinding]:
    yield from _skipped(subject)
    for san in subject.cluster.sans.values():
        if not any(lun.san == san.id for lun in subject.tested_disks):
            continue
        text = f"A disk operation on {san.name} takes {format_seconds(san.latency_seconds)}"
        if san.latency_seconds > MOST_LATENCY_SECONDS:
            yield failed(san.name, f"{text}, so the cluster treats the disks as failed.", "Repair the storage system.")
        elif san.latency_seconds > ADVISED_LATENCY_SECONDS:
            yield warned(san.name, f"{text}, which slows down the guests.", "Use faster storage, or reduce the load.")


def _arbitration(subject: Subject) -> Iterator[ValidationFinding]:
    """Check that each node can defend the disk and take it over."""
    yield from _skipped(subject)
    for lun in subject.each(subject.tested_disks):
        without = [node.name for node in subject.nodes if not reaches_lun(subject.cluster, node.id, lun)]
        if without:
            yield failed(
                lun.name,
                f"{named(without)} can't take ownership of {lun.name} because it can't access the LUN."
                if len(without) == 1
                else f"{named(without)} can't take ownership of {lun.name} because they can't access the LUN.",
                "Restore the path, the LUN or the storage system, and present the LUN to all nodes.",
            )


def _failover(subject: Subject) -> Iterator[ValidationFinding]:
    """Check whether a disk can fail over from its owner, and to how many nodes."""
    yield from _skipped(subject)
    for lun in subject.each(subject.tested_disks):
        heirs = [
            node.name for node in subject.nodes if node.id != lun.owner and reaches_lun(subject.cluster, node.id, lun)
        ]
        if not heirs:
            yield failed(
                lun.name,
                f"{lun.name} can't fail over because no other node can access it.",
                "Present the LUN to a second node, and make sure that its path is up.",
            )


def _simultaneous(subject: Subject) -> Iterator[ValidationFinding]:
    """Check that all disks of one owner can move to another node at once, as they do when the owner fails."""
    yield from _skipped(subject)
    owned: defaultdict[int, list[Lun]] = defaultdict(list)
    for lun in subject.tested_disks:
        if lun.owner is not None:
            owned[lun.owner].append(lun)
    for owner, luns in owned.items():
        others = [node for node in subject.nodes if node.id != owner]
        if any(all(reaches_lun(subject.cluster, node.id, lun) for lun in luns) for node in others):
            continue
        name = subject.cluster.nodes[luns[0].owner].name if luns[0].owner is not None else ""
        disks = named(lun.name for lun in luns)
        yield failed(
            name,
            f"No other node can take ownership of {disks} from {name} at the same time.",
            "Present the same disks to all nodes.",
        )


def _reservation(subject: Subject) -> Iterator[ValidationFinding]:
    yield from _skipped(subject)
    for san in subject.cluster.sans.values():
        disks = [lun.name for lun in subject.tested_disks if lun.san == san.id]
        if disks and not san.persistent_reservations:
            yield failed(
                san.name,
                f"{san.name} doesn't support SCSI-3 persistent reservations, which {named(disks)} need.",
                "Turn them on in the storage system, or use one that supports them.",
            )


def _sizes(subject: Subject) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    for lun in subject.each(cluster.luns.values()):
        if lun.size_bytes < LEAST_DISK_BYTES:
            yield failed(
                lun.name, f"{lun.name} is too small to use ({format_bytes(lun.size_bytes)}).", "Extend the LUN."
            )
    for volume in subject.each(cluster.volumes.values()):
        lun = cluster.luns[volume.lun]
        if volume.size_bytes > lun.size_bytes:
            sizes = f"{format_bytes(volume.size_bytes)} on {lun.name} of {format_bytes(lun.size_bytes)}"
            yield failed(
                volume.name,
                f"The size of {volume.name} is invalid: {sizes}.",
                "Extend the LUN, or create the volume again.",
            )


def _witness(subject: Subject) -> Iterator[ValidationFinding]:
    cluster = subject.cluster
    if not model_of(cluster).needs_disk:
        yield from _outside(subject)
        return
    chosen = witness_lun(cluster)
    if chosen is None:
        yield failed(cluster.name, "The disk witness is missing.", "Configure the quorum again.")
        return
    lun = cluster.luns[chosen]
    without = [node.name for node in subject.nodes if not reaches_witness(cluster, node.id)]
    if without:
        text = f"{named(without)} can't access the disk witness {lun.name}."
        yield failed(lun.name, text, "Present the LUN to all nodes, and restore its path and storage system.")
    if lun.size_bytes < LEAST_WITNESS_BYTES:
        text = f"The disk witness {lun.name} has {format_bytes(lun.size_bytes)}. At least 512 MB is recommended."
        yield warned(lun.name, text, "Use a larger disk.")


def _outside(subject: Subject) -> Iterator[ValidationFinding]:
    """Check a witness outside the cluster's storage: a file share or a cloud blob."""
    settings = subject.cluster.quorum
    name = settings.witness_share or "the file share witness"
    if model_of(subject.cluster) is QuorumModel.NODE_AND_CLOUD:
        name = f"the cloud witness {settings.cloud_account}".strip()
    if not settings.share_up:
        yield failed(
            name,
            f"The server of {name} is down, so its vote is missing.",
            "Restore the server, or select another share.",
        )
        return
    without = [node.name for node in subject.nodes if not reaches_witness(subject.cluster, node.id)]
    if without:
        text = f"{named(without)} can't access {name}."
        yield failed(name, text, "Restore their links to the client network.")


def _of_disks(name: str, title: str, about: str, check: Check) -> ValidationTest:
    return ValidationTest(f"storage.{name}", Category.STORAGE, title, about, check, disks_to_test)


TESTS = (
    ValidationTest(
        "storage.disks",
        Category.STORAGE,
        "List All Disks",
        "Lists the LUNs of all storage systems.",
        _all_listed,
        a_storage_system,
        _disks,
    ),
    ValidationTest(
        "storage.potential",
        Category.STORAGE,
        "List Potential Cluster Disks",
        "Lists the LUNs that all nodes can access, which is required for cluster disks.",
        _seen_by_all,
        a_storage_system,
        _potential,
    ),
    ValidationTest(
        "storage.paths",
        Category.STORAGE,
        "Validate Storage Paths",
        "Checks that storage systems and LUNs are available, and that all nodes have a path to them.",
        _paths,
        a_storage_system,
    ),
    _of_disks("latency", "Validate Disk Access Latency", "Checks that disks respond quickly enough.", _latency),
    _of_disks(
        "arbitration",
        "Validate Disk Arbitration",
        "Checks that all nodes can take ownership of each disk.",
        _arbitration,
    ),
    _of_disks("failover", "Validate Disk Failover", "Checks that each disk can fail over to another node.", _failover),
    _of_disks(
        "simultaneous",
        "Validate Simultaneous Failover",
        "Checks that all disks of a node can fail over to another node at the same time.",
        _simultaneous,
    ),
    _of_disks(
        "reservation",
        "Validate SCSI-3 Persistent Reservation",
        "Checks that the storage systems support SCSI-3 persistent reservations.",
        _reservation,
    ),
    ValidationTest(
        "storage.sizes",
        Category.STORAGE,
        "Validate Disk Sizes",
        "Checks that disks are large enough, and that volumes fit on their LUNs.",
        _sizes,
        a_storage_system,
    ),
    ValidationTest(
        "storage.witness",
        Category.STORAGE,
        "Validate Witness",
        "Checks that the witness is available to all nodes, and that a disk witness is large enough.",
        _witness,
        a_witness,
    ),
)
"""In the order of the wizard; those on Cluster Shared Volumes follow in `shared_volumes`."""
