"""Finds out from an inventory whether the cluster's witness works, and applies its failure to the cluster."""

import enum
from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.inventory.format.enumerations import RESOURCE_ONLINE
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.format.properties import bad_states


class WitnessState(enum.Enum):
    """Whether the witness works, as far as the inventory shows."""

    ONLINE = enum.auto()
    FAILED = enum.auto()
    DOUBTFUL = enum.auto()
    """There are signs of trouble, which may have another cause."""
    UNKNOWN = enum.auto()


def cluster_group(groups: Iterable[PsObject]) -> PsObject | None:
    """Return the group with the cluster's name and its witness. Windows translates its name, but not its type."""
    for group in groups:
        if group.text("GroupType").lower() in ("cluster", "1") or group.text("Name").lower() == "cluster group":
            return group
    return None


def witness_state(record: ClusterRecord, root: PsObject) -> WitnessState:
    """Return the state of the witness. Collectors before 3.1 only wrote it for a disk, so it may be inferred."""
    quorum = root.child("quorum")
    disk_name = next((lun.name for lun in record.luns if lun.id == record.quorum.witness_lun), None)
    witness_disks = [disk for disk in root.quiet_objects("disks") if disk.text("Name") == disk_name]
    entries_with_state = [entry for entry in (quorum, *witness_disks) if entry.text("State")]
    if not entries_with_state:
        return _inferred_state(record, root)
    if any(bad_states(entry, "quorum.State") for entry in entries_with_state):
        return WitnessState.FAILED
    is_online = all(entry.one_of(RESOURCE_ONLINE, "State") for entry in entries_with_state)
    return WitnessState.ONLINE if is_online else WitnessState.DOUBTFUL


def _inferred_state(record: ClusterRecord, root: PsObject) -> WitnessState:
    """Infer the state of the witness from the cluster's core group, which contains it, and from its vote."""
    group = cluster_group(root.quiet_objects("groups"))
    bad_group_states = [] if group is None else bad_states(group, "groups.State")
    is_group_online = group is not None and group.has("State") and not bad_group_states
    is_dynamic = record.profile.failures.dynamic_witness and record.profile.features.dynamic_quorum
    witness_weight = root.child("cluster").number("WitnessDynamicWeight") if is_dynamic else None
    voter_count = sum(node.is_up and node.may_vote for node in record.nodes)
    if "Offline" in bad_group_states:
        return WitnessState.FAILED
    # A dynamic witness that works has a vote whenever the number of voting nodes is even.
    if witness_weight == 0 and voter_count % 2 == 0:
        return WitnessState.DOUBTFUL if is_group_online else WitnessState.FAILED
    if bad_group_states:
        return WitnessState.DOUBTFUL
    return WitnessState.ONLINE if is_group_online else WitnessState.UNKNOWN


def with_failed_witness(record: ClusterRecord, root: PsObject) -> ClusterRecord:
    """Return the cluster with a witness that no node can access, and without its vote if that was taken away."""
    quorum = record.quorum
    luns = record.luns
    if quorum.model is not None and quorum.model.needs_disk:
        luns = tuple(replace(lun, up=False) if lun.id == quorum.witness_lun else lun for lun in luns)
    else:
        quorum = replace(quorum, share_up=False)
    if record.profile.features.dynamic_quorum and root.child("cluster").number("WitnessDynamicWeight") == 0:
        quorum = replace(quorum, witness_votes=not record.profile.failures.dynamic_witness)
    return replace(record, quorum=quorum, luns=luns)
