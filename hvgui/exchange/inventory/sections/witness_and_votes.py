"""The quorum of an inventory: its model, the kind and state of the witness, and the votes of the nodes."""

from __future__ import annotations

import enum
from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings, dynamic_votes
from hvgui.cluster.records.storage import Lun, LunUse
from hvgui.cluster.releases.profiles import Profile
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.enumerations import QUORUM_TYPES, QUORUM_TYPES_2016, RESOURCE_ONLINE
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.format.properties import bad_states

_WITNESS_TYPES = {
    "physicaldisk": QuorumModel.NODE_AND_DISK,
    "filesharewitness": QuorumModel.NODE_AND_SHARE,
    "cloudwitness": QuorumModel.NODE_AND_CLOUD,
}
_BEFORE_2016 = frozenset(("R2 (article)", "2008 R2", "2008 R2 SP1", "2012 R2"))
"""Profiles with the older numbers of Get-ClusterQuorum's QuorumType."""


class WitnessState(enum.Enum):
    """What an inventory tells of its witness."""

    ONLINE = enum.auto()
    FAILED = enum.auto()
    DOUBTFUL = enum.auto()
    """There are signs of trouble, which may have another cause."""
    NOT_TOLD = enum.auto()


def cluster_group(groups: Iterable[PsObject]) -> PsObject | None:
    """Return the group with the cluster's name and its witness. Windows translates its name, but not its type."""
    for group in groups:
        if group.text("GroupType").lower() in ("cluster", "1") or group.text("Name").lower() == "cluster group":
            return group
    return None


def quorum_of(root: PsObject, luns: list[Lun], profile: Profile, findings: Findings) -> QuorumSettings:
    """Return the cluster's quorum model and witness. If the inventory omits them, the recommended model is used."""
    about = root.child("quorum")
    witness = about.text("QuorumResource")
    disk = next((lun.id for lun in luns if lun.use is LunUse.WITNESS), None)
    model = _model(about, witness, disk is not None, profile, findings)
    if model is None:
        findings.note("quorum", "The quorum model isn't specified. The recommended model and witness were assumed.")
        return QuorumSettings()
    share = about.text("SharePath", longest=1_000)
    if model.needs_disk and disk is None:
        findings.unsure(
            Topic.WITNESS_STATE,
            about.where,
            f"Its witness '{witness}' isn't a cluster disk. {label(model)} was assumed without a witness.",
        )
    if model is QuorumModel.NODE_AND_SHARE and not share:
        findings.note(about.where, f"The path of the witness '{witness}' isn't specified.")
    if model.needs_disk:
        return QuorumSettings(model, disk, "")
    account = about.text("AccountName", longest=100) if model is QuorumModel.NODE_AND_CLOUD else ""
    return QuorumSettings(model, None, share, cloud_account=account)


def with_preferred_site(settings: QuorumSettings, about: PsObject) -> QuorumSettings:
    """Add the preferred site, which keeps running when the cluster is split in half."""
    site = about.text("PreferredSite", longest=100)
    return replace(settings, preferred_site=site) if site else settings


def _model(
    about: PsObject, witness: str, is_cluster_disk: bool, profile: Profile, findings: Findings
) -> QuorumModel | None:
    """Derive the model from Get-ClusterQuorum's type. From 2016 on that is Majority, and the witness decides."""
    if not about.property_names():
        return None
    is_number = about.text("QuorumType").isdigit() and profile.name not in _BEFORE_2016
    if is_number and about.one_of(QUORUM_TYPES_2016, "QuorumType"):
        return QuorumModel.DISK_ONLY
    if not is_number and about.text("QuorumType").replace(" ", "").lower() not in ("", "majority", "5"):
        return about.one_of(QUORUM_TYPES, "QuorumType")
    if not witness and not about.text("ResourceType"):
        return QuorumModel.NODE_MAJORITY if about.has("QuorumType") else None
    return _by_witness(about, witness, is_cluster_disk, findings)


def _by_witness(about: PsObject, witness: str, is_cluster_disk: bool, findings: Findings) -> QuorumModel:
    """Return the model for a witness. Anybody can rename it, so its name is the last thing to go by."""
    kind = about.text("ResourceType").replace(" ", "").lower()
    if kind in _WITNESS_TYPES:
        return _WITNESS_TYPES[kind]
    signs = (
        (about.text("SharePath"), QuorumModel.NODE_AND_SHARE),
        (about.text("AccountName"), QuorumModel.NODE_AND_CLOUD),
        (is_cluster_disk, QuorumModel.NODE_AND_DISK),
        ("cloud" in f"{kind} {witness}".lower(), QuorumModel.NODE_AND_CLOUD),
        ("file share" in witness.lower(), QuorumModel.NODE_AND_SHARE),
    )
    model = next((model for sign, model in signs if sign), None)
    if model is None and kind:
        findings.unsure(
            Topic.WITNESS_STATE,
            about.where,
            f"The type of the witness '{witness}' is unknown. A disk witness was assumed.",
        )
    return model or QuorumModel.NODE_AND_DISK


def witness_state(record: ClusterRecord, root: PsObject) -> WitnessState:
    """Return what an inventory tells of its witness. Collectors before 3.1 only wrote the state of a disk."""
    about = root.child("quorum")
    disks = root.quiet_objects("disks")
    name = next((lun.name for lun in record.luns if lun.id == record.quorum.witness_lun), None)
    stated = [entry for entry in (about, *(disk for disk in disks if disk.text("Name") == name)) if entry.text("State")]
    if any(bad_states(entry, "quorum.State") for entry in stated):
        return WitnessState.FAILED
    if stated:
        is_online = all(entry.one_of(RESOURCE_ONLINE, "State") for entry in stated)
        return WitnessState.ONLINE if is_online else WitnessState.DOUBTFUL
    return _state_from_signs(record, root)


def _state_from_signs(record: ClusterRecord, root: PsObject) -> WitnessState:
    """The witness belongs to the cluster's own group, and a dynamic one that works votes beside an even number of
    nodes."""
    group = cluster_group(root.quiet_objects("groups"))
    states = [] if group is None else bad_states(group, "groups.State")
    is_group_online = group is not None and group.has("State") and not states
    is_dynamic = record.profile.failures.dynamic_witness and record.profile.features.dynamic_quorum
    weight = root.child("cluster").number("WitnessDynamicWeight") if is_dynamic else None
    voters = sum(node.is_up and node.may_vote for node in record.nodes)
    if "Offline" in states:
        return WitnessState.FAILED
    if weight == 0 and voters % 2 == 0:
        return WitnessState.DOUBTFUL if is_group_online else WitnessState.FAILED
    if states:
        return WitnessState.DOUBTFUL
    return WitnessState.ONLINE if is_group_online else WitnessState.NOT_TOLD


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


def with_dynamic_quorum(profile: Profile, about: PsObject, findings: Findings) -> Profile:
    """Return the profile without dynamic quorum if the cluster has turned it off."""
    if profile.features.dynamic_quorum and about.flag("DynamicQuorum") is False:
        findings.note(about.where, "Dynamic quorum is turned off. Each node keeps its vote.")
        return replace(profile, features=replace(profile.features, dynamic_quorum=False))
    return profile


def with_votes(nodes: list[Node], root: PsObject, profile: Profile) -> list[Node]:
    """Return the nodes with their votes. Dynamic quorum or an administrator may have removed some."""
    listed = {
        entry.text("Name", "NodeName").split(".", maxsplit=1)[0].lower(): entry for entry in root.objects("nodes")
    }
    return [_with_vote(node, listed.get(node.name.lower()), profile) for node in nodes]


def doubt_missing_votes(record: ClusterRecord, findings: Findings) -> None:
    """Note votes that the lab would give back. Dynamic quorum only takes one, from an even number of nodes."""
    if not record.profile.features.dynamic_quorum or record.quorum.model is QuorumModel.DISK_ONLY:
        return
    able = [node for node in record.nodes if node.is_up and node.may_vote]
    without = [node for node in able if not node.has_vote]
    if len(without) == 1 and len(able) % 2 == 0:
        return
    for node in without:
        findings.unsure(Topic.VOTES, node.name, "It's up but has no vote. It was assumed to get one.")


def with_yielded_vote(record: ClusterRecord) -> ClusterRecord:
    """Return the cluster with the node that dynamic quorum has really taken the vote from, if the lab would choose
    another. Of two nodes without a witness, only that one can fail."""
    able = [node for node in record.nodes if node.is_up and node.may_vote]
    without = [node.id for node in able if not node.has_vote]
    if len(without) != 1 or len(able) % 2 or not record.profile.features.dynamic_quorum:
        return record
    site = record.quorum.preferred_site
    preferred = [node.id for node in able if site and node.site == site]
    voting, _ = dynamic_votes((node.id for node in able), has_witness=False, preferred=preferred)
    if without[0] in voting:
        return replace(record, quorum=replace(record.quorum, yields_vote=without[0]))
    return record


def _with_vote(node: Node, entry: PsObject | None, profile: Profile) -> Node:
    if entry is None:
        return node
    weight = entry.count("NodeWeight", most=1)
    dynamic = entry.count("DynamicWeight", most=1)
    if not profile.features.dynamic_quorum:
        return replace(node, has_vote=False) if weight == 0 else node
    if weight == 0:
        return replace(node, has_vote=False, may_vote=False)
    return replace(node, has_vote=False) if dynamic == 0 else node
