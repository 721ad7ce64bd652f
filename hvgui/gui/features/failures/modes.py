"""What can fail: the failure modes that the dialog offers, the objects of each, and the requests that cause it."""

import enum
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import product

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.rules.fault_domains import nodes_in, places
from hvgui.cluster.rules.quorum import model_of, witness_lun
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VolumeId
from hvgui.cluster.values.names import list_names, name_key
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.objects import Kind, Ref, drive_ref, link_ref, node_ref, place_at, place_ref
from hvgui.gui.style.translate import tr
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import FailPlace
from hvgui.requests.failover.quorum import FailWitnessShare
from hvgui.requests.network.cluster_networks import CutLink, networks_meant
from hvgui.requests.nodes.failures import CrashClusterService, CrashNode, HangClusterService
from hvgui.requests.storage.pool import FailDrive
from hvgui.requests.storage.sans import FailLun, FailPath, FailSan

Subject = tuple[Ref, ...]
"""The objects that fail together. A path is a node and a SAN."""


class FailureGroup(enum.Enum):
    """A button of the form, with its text and its icon."""

    NODE = ("A node", "server-off")
    PLACE = ("A site or rack", Kind.PLACE.icon)
    NETWORK = ("Network: a link or a partition", Kind.NETWORK.icon)
    STORAGE = ("Storage: a path, a LUN or a drive", Kind.STORAGE.icon)
    WITNESS = ("The witness", "scale")
    RANDOM = ("Anything, at random", "dice-5")


@dataclass(frozen=True)
class FailureMode:
    """One way in which something fails."""

    id: str
    """The ID of the mode's page in `commands.MODE_PAGES`."""
    group: FailureGroup
    title: str
    caption: str
    """The caption of the field that selects what fails. Empty: there is nothing to select."""
    kinds: tuple[Kind, ...]
    """The selected objects that it takes as its subject."""
    subjects: Callable[[Cluster], list[Subject]]
    why_missing: str = ""
    """What to say if the cluster has no subject."""


def _nodes(cluster: Cluster) -> list[Subject]:
    nodes = sorted(cluster.nodes.values(), key=lambda node: name_key(node.name))
    return [(node_ref(node.id),) for node in nodes]


def _places(cluster: Cluster) -> list[Subject]:
    return [(place_ref(place),) for place in places(cluster)]


def _networks(cluster: Cluster) -> list[Subject]:
    return [(Ref(Kind.NETWORK, network),) for network in cluster.networks]


def _links(cluster: Cluster) -> list[Subject]:
    return [(link_ref(node, network),) for node, network in sorted(cluster.links)]


def _links_and_networks(cluster: Cluster) -> list[Subject]:
    return [*_links(cluster), *_networks(cluster)]


def _networks_and_links(cluster: Cluster) -> list[Subject]:
    return [*_networks(cluster), *_links(cluster)]


def _networks_to_split(cluster: Cluster) -> list[Subject]:
    cluster_networks = networks_meant(cluster, None)
    if len(cluster.nodes) < 2 or not cluster_networks:
        return []
    if len(cluster_networks) == 1:
        return _networks(cluster)
    return [(Ref(Kind.NETWORKS),), *_networks(cluster)]


def _sans(cluster: Cluster) -> list[Subject]:
    return [(Ref(Kind.SAN, san),) for san in cluster.sans if not cluster.pool.is_san(san)]


def _paths(cluster: Cluster) -> list[Subject]:
    return [(*node, *san) for node, san in product(_nodes(cluster), _sans(cluster))]


def _luns(cluster: Cluster) -> list[Subject]:
    return [(Ref(Kind.LUN, lun.id),) for lun in cluster.luns.values() if not cluster.pool.is_san(lun.san)]


def _drives(cluster: Cluster) -> list[Subject]:
    return [(drive_ref(drive.key),) for drive in cluster.pool.drives]


def _witness(cluster: Cluster) -> list[Subject]:
    model = model_of(cluster)
    lun = witness_lun(cluster)
    if model.needs_disk and lun is not None:
        return [(Ref(Kind.LUN, lun),)]
    if model.has_witness and not model.needs_disk:
        return _whole_cluster(cluster)
    return []


def _whole_cluster(_cluster: Cluster) -> list[Subject]:
    return [(Ref(Kind.CLUSTER),)]


_NO_SAN = "This cluster has no SAN."
_NO_NETWORK = "This cluster has no network."
_ON_NETWORK = (Kind.LINK, Kind.NETWORK)

POWER = FailureMode("node", FailureGroup.NODE, "Loses power", "&Node", (Kind.NODE,), _nodes)
HANG = FailureMode("hang", FailureGroup.NODE, "Service hangs", "&Node", (Kind.NODE,), _nodes)
SERVICE = FailureMode("service", FailureGroup.NODE, "Service crashes", "&Node", (Kind.NODE,), _nodes)
PLACE = FailureMode(
    "place", FailureGroup.PLACE, "Loses power", "Site or r&ack", (Kind.PLACE,), _places, "No node has a site or a rack."
)
LINK = FailureMode(
    "link", FailureGroup.NETWORK, "Is disconnected", "&Link", _ON_NETWORK, _links_and_networks, _NO_NETWORK
)
PARTITION = FailureMode(
    "partition",
    FailureGroup.NETWORK,
    "Is partitioned",
    "&Network",
    (Kind.NETWORKS, Kind.NETWORK),
    _networks_to_split,
    "A partition needs two nodes, and a network that allows cluster communication.",
)
HEARTBEATS = FailureMode(
    "heartbeats", FailureGroup.NETWORK, "Loses heartbeats", "&Network", _ON_NETWORK, _networks_and_links, _NO_NETWORK
)
LUN = FailureMode("lun", FailureGroup.STORAGE, "A LUN fails", "&LUN", (Kind.LUN,), _luns, "No LUN is on a SAN.")
SAN = FailureMode("san", FailureGroup.STORAGE, "A whole SAN fails", "S&AN", (Kind.SAN,), _sans, _NO_SAN)
PATH = FailureMode("path", FailureGroup.STORAGE, "A node's path fails", "P&ath", (), _paths, _NO_SAN)
DRIVE = FailureMode(
    "drive",
    FailureGroup.STORAGE,
    "A drive fails",
    "&Drive",
    (Kind.DRIVE, Kind.NODE),
    _drives,
    "This cluster doesn't use Storage Spaces Direct.",
)
WITNESS = FailureMode(
    "witness", FailureGroup.WITNESS, "", "", (), _witness, "The quorum of this cluster has no witness."
)
RANDOM = FailureMode("random", FailureGroup.RANDOM, "", "", (), _whole_cluster)
MODES = (POWER, HANG, SERVICE, PLACE, LINK, PARTITION, HEARTBEATS, LUN, SAN, PATH, DRIVE, WITNESS, RANDOM)

_MODE_OF_KIND = {
    Kind.PLACE: PLACE,
    Kind.LINK: LINK,
    Kind.NETWORK: LINK,
    Kind.NETWORKS: PARTITION,
    Kind.LUN: LUN,
    Kind.SAN: SAN,
    Kind.POOL: DRIVE,
    Kind.DRIVE: DRIVE,
}


# From the selection to a mode


def preselected(cluster: Cluster, refs: Sequence[Ref], page: str) -> tuple[FailureMode, Subject]:
    """Return the mode of a page, or else the one that suits the selection. The subject may be empty."""
    objects = tuple(dict.fromkeys(_what_fails_for(cluster, ref) for ref in refs))
    suitable = [_MODE_OF_KIND[ref.kind] for ref in objects if ref.kind in _MODE_OF_KIND]
    asked_for = [mode for mode in MODES if mode.id == page]
    mode = next(iter(asked_for or suitable), POWER)
    subject = tuple(ref for ref in objects if ref.kind in mode.kinds)
    if mode is DRIVE and all(ref.kind is Kind.NODE for ref in subject):
        subject = ()  # A node only fails together with a drive, as in What if.
    if mode is PARTITION:
        subject = subject[:1]
    return mode, subject or nearest_subject(cluster, mode.subjects(cluster), objects)


def _what_fails_for(cluster: Cluster, ref: Ref) -> Ref:
    if ref.kind is Kind.VM:
        return node_ref(cluster.vms[ref.vm].owner)
    if ref.kind is Kind.VOLUME:
        ref = Ref(Kind.LUN, cluster.volumes[VolumeId(ref.number)].lun)
    if ref.kind is Kind.LUN and cluster.pool.is_san(cluster.luns[LunId(ref.number)].san):
        return Ref(Kind.POOL, cluster.pool.san)
    if ref.kind in (Kind.STORAGE, Kind.VOLUMES) and cluster.pool.exists:
        return Ref(Kind.POOL, cluster.pool.san)
    if ref.kind in (Kind.STORAGE, Kind.VOLUMES) and cluster.sans:
        return Ref(Kind.SAN, min(cluster.sans))
    return ref


def nearest_subject(cluster: Cluster, subjects: Sequence[Subject], refs: Sequence[Ref]) -> Subject:
    """Return the subject that has most in common with these objects, such as a link of a selected node."""
    wanted = _related(cluster, refs)

    def likeness(subject: Subject) -> tuple[bool, int]:
        return subject == tuple(refs), len(wanted & _related(cluster, subject))

    return max(subjects, key=likeness, default=())


def _related(cluster: Cluster, refs: Sequence[Ref]) -> set[Ref]:
    nodes = {node_ref(node) for node in nodes_of(cluster, refs)}
    networks = {Ref(Kind.NETWORK, ref.network) for ref in refs if ref.kind is Kind.LINK}
    return {*refs, *nodes, *networks}


def nodes_of(cluster: Cluster, subject: Sequence[Ref]) -> Iterator[NodeId]:
    """Yield the nodes that the objects are, contain or belong to."""
    for ref in subject:
        if ref.kind in (Kind.NODE, Kind.LINK):
            yield ref.node
        elif ref.kind is Kind.DRIVE:
            yield ref.drive[0]
        elif ref.kind is Kind.PLACE and (place := place_at(cluster, ref)) is not None:
            yield from nodes_in(cluster, place)


# Names


def subject_name(cluster: Cluster, mode: FailureMode, subject: Subject) -> str:
    """Return the text of a subject in its list."""
    names = [_object_name(cluster, mode, ref) for ref in subject]
    if mode is PATH:
        return " – ".join(names)
    if mode is WITNESS:
        return tr("Witness")
    return list_names(names)


def _object_name(cluster: Cluster, mode: FailureMode, ref: Ref) -> str:
    name = ref_name(cluster, ref)
    if ref.kind is Kind.NETWORKS:
        return tr("All cluster networks")
    if ref.kind is Kind.NETWORK and mode is LINK:
        return tr("All links to {network}", network=name)
    if ref.kind is Kind.NETWORK and cluster.networks[ref.network].role is NetworkRole.NONE:
        return tr("{network} (no cluster communication)", network=name)
    if ref.kind is Kind.PLACE and (place := place_at(cluster, ref)) is not None:
        return ", ".join(filter(None, (place.site, place.rack, place.chassis)))
    if ref.kind is Kind.LUN:
        volumes = [volume.name for volume in cluster.volumes.values() if volume.lun == ref.number]
        if volumes and volumes[0] != name:
            return f"{volumes[0]} ({name})"
    return name


# Requests


def failures_of(cluster: Cluster, mode: FailureMode, subject: Subject) -> Iterator[Request]:
    """Yield the requests of a mode that needs nothing but its subject."""
    if mode is PATH:
        node, san = subject
        yield FailPath(node.node, SanId(san.number))
    elif mode is HANG:
        yield from (HangClusterService(ref.node) for ref in subject)
    elif mode is SERVICE:
        yield from (CrashClusterService(ref.node) for ref in subject)
    else:
        for ref in subject:
            yield from _failures_of_object(cluster, ref)


def _failures_of_object(cluster: Cluster, ref: Ref) -> Iterator[Request]:
    if ref.kind is Kind.NODE:
        yield CrashNode(ref.node)
    elif ref.kind is Kind.PLACE and (place := place_at(cluster, ref)) is not None:
        yield FailPlace(place.site, place.rack, place.chassis)
    elif ref.kind is Kind.LINK:
        yield CutLink(*ref.link)
    elif ref.kind is Kind.NETWORK:
        yield from (CutLink(node, network) for node, network in cluster.links if network == ref.network)
    elif ref.kind is Kind.LUN:
        yield FailLun(LunId(ref.number))
    elif ref.kind is Kind.SAN:
        yield FailSan(SanId(ref.number))
    elif ref.kind is Kind.DRIVE:
        yield FailDrive(*ref.drive)
    elif ref.kind is Kind.CLUSTER:
        yield FailWitnessShare()
