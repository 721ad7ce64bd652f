"""An inventory's quorum and heartbeats: Get-ClusterQuorum, the cluster's own properties, the votes of its nodes."""

from __future__ import annotations

import msgspec
from msgspec.structs import replace

from hvgui.cluster.heartbeat import HeartbeatSettings, ranges_of, usual_heartbeat
from hvgui.cluster.labels import label
from hvgui.cluster.nodes import Node
from hvgui.cluster.profiles import Profile
from hvgui.cluster.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.storage import Lun, LunUse
from hvgui.exchange.enumerations import QUORUM_TYPES, QUORUM_TYPES_2016
from hvgui.exchange.findings import Findings
from hvgui.exchange.powershell_json import PsObject

_CLOUD = "cloud"
_SHARE = "file share"
_BEFORE_2016 = frozenset(("R2 (article)", "2008 R2", "2008 R2 SP1", "2012 R2"))
"""Profiles with the older numbers of Get-ClusterQuorum's QuorumType."""


def quorum_of(root: PsObject, luns: list[Lun], profile: Profile, findings: Findings) -> QuorumSettings:
    """Return the cluster's quorum model and witness. If the inventory omits them, the recommended model is used."""
    about = root.child("quorum")
    witness = about.text("QuorumResource")
    model = _model(about, witness, profile, findings)
    if model is None:
        return QuorumSettings()
    disk = next((lun.id for lun in luns if lun.use is LunUse.WITNESS), None)
    share = about.text("SharePath", longest=1_000)
    if model.needs_disk and disk is None:
        findings.doubt(
            about.where, f"Its witness '{witness}' isn't a cluster disk. {label(model)} was assumed without a witness."
        )
    if model is QuorumModel.NODE_AND_SHARE and not share:
        findings.note(about.where, f"The path of the witness '{witness}' isn't given.")
    account = about.text("AccountName", longest=100) if model is QuorumModel.NODE_AND_CLOUD else ""
    return QuorumSettings(
        model, disk if model.needs_disk else None, share if not model.needs_disk else "", cloud_account=account
    )


def with_preferred_site(settings: QuorumSettings, about: PsObject) -> QuorumSettings:
    """Add the preferred site, which keeps running when the cluster is split in half."""
    site = about.text("PreferredSite", longest=100)
    return replace(settings, preferred_site=site) if site else settings


def _model(about: PsObject, witness: str, profile: Profile, findings: Findings) -> QuorumModel | None:
    """Derive the model from Get-ClusterQuorum's type. From 2016 on that is Majority, and the witness decides."""
    if not about.property_names():
        return None
    is_number = about.text("QuorumType").isdigit() and profile.name not in _BEFORE_2016
    if is_number and about.one_of(QUORUM_TYPES_2016, "QuorumType"):
        return QuorumModel.DISK_ONLY
    if not is_number and about.text("QuorumType").replace(" ", "").lower() not in ("", "majority", "5"):
        return about.one_of(QUORUM_TYPES, "QuorumType")
    if not witness:
        return QuorumModel.NODE_MAJORITY if about.has("QuorumType") else None
    return _by_witness(about, witness, findings)


def _by_witness(about: PsObject, witness: str, findings: Findings) -> QuorumModel:
    if _is_cloud(about, witness):
        return QuorumModel.NODE_AND_CLOUD
    if _SHARE in witness.lower() or about.has("SharePath"):
        return QuorumModel.NODE_AND_SHARE
    if about.text("ResourceType") not in ("", "Physical Disk"):
        findings.doubt(about.where, f"The type of the witness '{witness}' is unknown. A disk witness was assumed.")
    return QuorumModel.NODE_AND_DISK


def _is_cloud(about: PsObject, witness: str) -> bool:
    return _CLOUD in witness.lower() or _CLOUD in about.text("ResourceType").lower()


def heartbeat_of(about: PsObject, profile: Profile, findings: Findings) -> HeartbeatSettings:
    """Return the cluster's heartbeat settings. Missing or invalid values get their defaults."""
    usual, ranges = usual_heartbeat(profile), ranges_of(profile)
    found: dict[str, int] = {}
    for field, name, accepted in (
        ("same_subnet_delay_ms", "SameSubnetDelay", ranges.delay_ms),
        ("same_subnet_threshold", "SameSubnetThreshold", ranges.threshold),
        ("cross_subnet_delay_ms", "CrossSubnetDelay", ranges.cross_delay_ms),
        ("cross_subnet_threshold", "CrossSubnetThreshold", ranges.threshold),
        ("cross_site_delay_ms", "CrossSiteDelay", ranges.cross_delay_ms),
        ("cross_site_threshold", "CrossSiteThreshold", ranges.threshold),
    ):
        value = about.count(name, most=100_000)
        if value is None:
            continue
        least, most = accepted
        if not least <= value <= most:
            assumed = getattr(usual, field)
            findings.doubt(
                about.where,
                f"{name} is {value}, but Windows Server {profile.title} supports {least} to {most}. "
                f"{assumed} was assumed.",
            )
            continue
        found[field] = value
    return replace(usual, **found)


def with_dynamic_quorum(profile: Profile, about: PsObject, findings: Findings) -> Profile:
    """Return the profile without dynamic quorum if the cluster has turned it off."""
    if profile.features.dynamic_quorum and about.flag("DynamicQuorum") is False:
        findings.note(about.where, "Dynamic quorum is turned off. Each node keeps its vote.")
        return msgspec.structs.replace(profile, features=replace(profile.features, dynamic_quorum=False))
    return profile


def with_votes(nodes: list[Node], root: PsObject, profile: Profile) -> list[Node]:
    """Return the nodes with their votes. Dynamic quorum or an administrator may have removed some."""
    listed = {one.text("Name", "NodeName").split(".", maxsplit=1)[0].lower(): one for one in root.objects("nodes")}
    return [_with_vote(node, listed.get(node.name.lower()), profile) for node in nodes]


def _with_vote(node: Node, one: PsObject | None, profile: Profile) -> Node:
    if one is None:
        return node
    weight, dynamic = one.count("NodeWeight", most=1), one.count("DynamicWeight", most=1)
    if not profile.features.dynamic_quorum:
        return replace(node, has_vote=False) if weight == 0 else node
    if weight == 0:
        return replace(node, has_vote=False, may_vote=False)
    return replace(node, has_vote=False) if dynamic == 0 else node
