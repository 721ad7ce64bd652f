"""A cluster of the maximum size, and checks that titles and messages about it are capitalized and not too long."""

import re

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetOwners
from hvgui.requests.network.cluster_networks import PartitionNetwork
from hvgui.requests.nodes.maintenance import PatchNodes
from tests.harness.clusters.small_cluster import MIGRATION, small_record, small_vm

MAX_LETTERS = 200
NODES = 64
ALL = tuple(NodeId(number) for number in range(NODES))
WIDE: tuple[Request, ...] = (
    PartitionNetwork((ALL[:12],)),
    PartitionNetwork((ALL[:12], ALL[12:]), MIGRATION),
    PartitionNetwork(tuple((node,) for node in ALL)),
    PatchNodes(ALL),
    SetOwners(VmId(0), ALL, ALL),
)
"""Requests that name as many objects as possible."""


def largest() -> ClusterRecord:
    """Sixty-four nodes, a hundred and twenty-eight VMs."""
    vms = tuple(small_vm(number, owner=number % NODES) for number in range(2 * NODES))
    return small_record(vms, NODES, PROFILES["2022"])


def title_problems(title: str) -> str:
    """Return the title if it isn't capitalized or doesn't fit on a line, and otherwise nothing."""
    return title if not title[0].isupper() or len(title) > MAX_LETTERS else ""


def message_problems(events: list[Event], cluster: Cluster) -> list[str]:
    """Return the event messages that are too long, or that start in lowercase but not with a name.

    The message about a partition may be long, because nothing else lists the nodes on each side.
    """
    names = {vm.name for vm in cluster.vms.values()} | {network.name for network in cluster.networks.values()}
    found = []
    for event in events:
        first = re.split(r"[\s,']", event.message)[0]
        is_long = len(event.message) > MAX_LETTERS and event.code != "network-partitioned"
        if is_long or (first[:1].islower() and first not in names):
            found.append(event.message)
    return found
