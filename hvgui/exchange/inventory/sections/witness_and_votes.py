"""Reads the quorum of an inventory: its model and witness, and the votes of the nodes.

With dynamic quorum, the cluster takes the vote from one node if their number is even, so that there can be no tie.
`witness_health.py` finds out whether the witness works.
"""

from msgspec.structs import replace

from hvgui.cluster.labels import label
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings, dynamic_votes
from hvgui.cluster.records.storage import Lun, LunUse
from hvgui.cluster.releases.profiles import Profile
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.enumerations import QUORUM_TYPES, QUORUM_TYPES_2016
from hvgui.exchange.inventory.format.powershell_json import PsObject

_WITNESS_TYPES = {
    "physicaldisk": QuorumModel.NODE_AND_DISK,
    "filesharewitness": QuorumModel.NODE_AND_SHARE,
    "cloudwitness": QuorumModel.NODE_AND_CLOUD,
}
_BEFORE_2016 = frozenset(("R2 (article)", "2008 R2", "2008 R2 SP1", "2012 R2"))
"""Profiles with the older numbers of Get-ClusterQuorum's QuorumType."""
_TYPES_WITHOUT_MODEL = ("", "majority", "5")
"""The values of QuorumType that don't say which kind of witness there is."""


def quorum_of(root: PsObject, luns: list[Lun], profile: Profile, findings: Findings) -> QuorumSettings:
    """Return the cluster's quorum model and witness. If the inventory omits them, the recommended model is used."""
    quorum = root.child("quorum")
    witness_name = quorum.text("QuorumResource")
    witness_lun = next((lun.id for lun in luns if lun.use is LunUse.WITNESS), None)
    model = _quorum_model(quorum, witness_name, witness_lun is not None, profile, findings)
    if model is None:
        findings.note("quorum", "The quorum model isn't specified. The recommended model and witness were assumed.")
        return QuorumSettings()
    share = quorum.text("SharePath", longest=1_000)
    if model.needs_disk and witness_lun is None:
        findings.unsure(
            Topic.WITNESS_STATE,
            quorum.where,
            f"Its witness '{witness_name}' isn't a cluster disk. {label(model)} was assumed without a witness.",
        )
    if model is QuorumModel.NODE_AND_SHARE and not share:
        findings.note(quorum.where, f"The path of the witness '{witness_name}' isn't specified.")
    if model.needs_disk:
        return QuorumSettings(model, witness_lun, "")
    account = quorum.text("AccountName", longest=100) if model is QuorumModel.NODE_AND_CLOUD else ""
    return QuorumSettings(model, None, share, cloud_account=account)


def with_preferred_site(settings: QuorumSettings, about: PsObject) -> QuorumSettings:
    """Add the preferred site, which keeps running when the cluster is split. `about` is the section `cluster`."""
    site = about.text("PreferredSite", longest=100)
    return replace(settings, preferred_site=site) if site else settings


def _quorum_model(
    quorum: PsObject, witness_name: str, has_witness_disk: bool, profile: Profile, findings: Findings
) -> QuorumModel | None:
    """Return the model that Get-ClusterQuorum describes, or None if it can't be determined.

    Up to 2012 R2, QuorumType names the model. From 2016 on, it has other numbers and is only Majority or DiskOnly, so
    the kind of witness determines the model.
    """
    if not quorum.property_names():
        return None
    quorum_type = quorum.text("QuorumType")
    has_2016_number = quorum_type.isdigit() and profile.name not in _BEFORE_2016
    if has_2016_number:
        is_disk_only = quorum.one_of(QUORUM_TYPES_2016, "QuorumType")
        if is_disk_only:
            return QuorumModel.DISK_ONLY
    elif quorum_type.replace(" ", "").lower() not in _TYPES_WITHOUT_MODEL:
        return quorum.one_of(QUORUM_TYPES, "QuorumType")
    if not witness_name and not quorum.text("ResourceType"):
        return QuorumModel.NODE_MAJORITY if quorum.has("QuorumType") else None
    return _model_of_witness(quorum, witness_name, has_witness_disk, findings)


def _model_of_witness(quorum: PsObject, witness_name: str, has_witness_disk: bool, findings: Findings) -> QuorumModel:
    """Return the model for a witness by its resource type, or else by the best other sign.

    Its name counts last, because anybody can rename it.
    """
    resource_type = quorum.text("ResourceType").replace(" ", "").lower()
    if resource_type in _WITNESS_TYPES:
        return _WITNESS_TYPES[resource_type]
    signs = (
        (quorum.text("SharePath"), QuorumModel.NODE_AND_SHARE),
        (quorum.text("AccountName"), QuorumModel.NODE_AND_CLOUD),
        (has_witness_disk, QuorumModel.NODE_AND_DISK),
        ("cloud" in f"{resource_type} {witness_name}".lower(), QuorumModel.NODE_AND_CLOUD),
        ("file share" in witness_name.lower(), QuorumModel.NODE_AND_SHARE),
    )
    model = next((model for sign, model in signs if sign), None)
    if model is None and resource_type:
        findings.unsure(
            Topic.WITNESS_STATE,
            quorum.where,
            f"The type of the witness '{witness_name}' is unknown. A disk witness was assumed.",
        )
    return model or QuorumModel.NODE_AND_DISK


def with_dynamic_quorum(profile: Profile, about: PsObject, findings: Findings) -> Profile:
    """Return the profile without dynamic quorum if the section `cluster`, which is `about`, turns it off."""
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


def report_missing_votes(record: ClusterRecord, findings: Findings) -> None:
    """Report nodes that are up but have no vote, unless dynamic quorum explains that. The lab gives them one."""
    if not record.profile.features.dynamic_quorum or record.quorum.model is QuorumModel.DISK_ONLY:
        return
    voters = [node for node in record.nodes if node.is_up and node.may_vote]
    voteless = [node for node in voters if not node.has_vote]
    if len(voteless) == 1 and len(voters) % 2 == 0:
        return
    for node in voteless:
        findings.unsure(Topic.VOTES, node.name, "It's up but has no vote. It was assumed to get one.")


def with_yielded_vote(record: ClusterRecord) -> ClusterRecord:
    """Return the cluster with the node noted that has lost its vote to dynamic quorum, if the lab would pick another.

    This matters with two nodes and no witness: the cluster only survives the failure of the node without a vote.
    """
    voters = [node for node in record.nodes if node.is_up and node.may_vote]
    voteless = [node.id for node in voters if not node.has_vote]
    if len(voteless) != 1 or len(voters) % 2 or not record.profile.features.dynamic_quorum:
        return record
    site = record.quorum.preferred_site
    preferred = [node.id for node in voters if site and node.site == site]
    simulated_voters, _ = dynamic_votes((node.id for node in voters), has_witness=False, preferred=preferred)
    if voteless[0] in simulated_voters:
        return replace(record, quorum=replace(record.quorum, yields_vote=voteless[0]))
    return record


def _with_vote(node: Node, entry: PsObject | None, profile: Profile) -> Node:
    if entry is None:
        return node
    # An administrator sets NodeWeight, and the cluster sets DynamicWeight.
    assigned_weight = entry.count("NodeWeight", most=1)
    dynamic_weight = entry.count("DynamicWeight", most=1)
    if not profile.features.dynamic_quorum:
        return replace(node, has_vote=False) if assigned_weight == 0 else node
    if assigned_weight == 0:
        return replace(node, has_vote=False, may_vote=False)
    return replace(node, has_vote=False) if dynamic_weight == 0 else node
