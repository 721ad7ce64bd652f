"""A night together with the newest readings of its cluster, and the questions that all its rules ask of them."""

from dataclasses import dataclass
from functools import cached_property

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import BadState, ReportedFault, Topic
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.watched_night import VmDowntime, WatchedNight
from hvgui.cluster.results.watched_night_times import MomentOf
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.exchange.recording.live_readings import LightReading, NodeReading


@dataclass(frozen=True)
class NightLook:
    """A night at one poll. Its `cluster` fills caches, so another thread works on a copy of the look."""

    night: WatchedNight
    record: ClusterRecord
    reading: LightReading
    read_fully_ms: int
    """When the newest reading of all settings began."""
    repaired_ms: int | None
    """Since when the pool is known to be healthy. None: it isn't, or there is none."""
    moment: MomentOf

    @cached_property
    def cluster(self) -> Cluster:
        """Return the cluster of the poll."""
        return Cluster(self.record)

    @property
    def now_ms(self) -> int:
        """Return the moment of the poll."""
        return self.reading.time_ms

    @property
    def awaits_repair(self) -> bool:
        """Return whether there is a pool that may lack copies."""
        return self.record.pool.exists and self.repaired_ms is None

    def node(self, name: str) -> Node | None:
        """Return a node. None: it has left the cluster."""
        return next((node for node in self.record.nodes if node.name.casefold() == name.casefold()), None)

    def polled(self, name: str) -> NodeReading:
        """Return what this very poll says of a node. It has no state if the cluster hasn't answered."""
        nodes = self.reading.nodes if self.reading.cluster_answers else ()
        return next((node for node in nodes if node.name.casefold() == name.casefold()), NodeReading(name))

    def answers(self, name: str) -> bool:
        """Return whether a node is in the cluster, and its Hyper-V answers."""
        polled = self.polled(name)
        return polled.state in (NodeState.UP, NodeState.PAUSED) and polled.silence is None

    def has_read(self, topic: Topic, node: Node) -> bool:
        """Return whether the newest reading of settings has got a fact of a node, and not only kept an earlier one."""
        kept = (part for part in self.record.gaps.last_known if node.id in part.nodes or not (part.nodes or part.vms))
        is_old = any(part.topic in (topic, Topic.NODE) for part in kept)
        return not is_old and source_of(self.cluster, topic, node).is_known

    def updates_of(self, name: str) -> tuple[str, ...] | None:
        """Return the updates that a node has. None: the newest reading lacks them."""
        node = self.node(name)
        if node is None or not self.has_read(Topic.UPDATES, node):
            return None
        return node.installation.updates

    def faults_of(self, name: str, *kinds: BadState) -> list[ReportedFault]:
        """Return the faults of these kinds that the newest reading of settings has found on a node."""
        faults = (fault for fault in self.record.gaps.faults if fault.kind in kinds)
        return [fault for fault in faults if fault.name.casefold() == name.casefold()]

    def has_fault(self, name: str, *kinds: BadState) -> bool:
        """Return whether the newest reading of settings has found one of these faults on a node."""
        return bool(self.faults_of(name, *kinds))

    def links_down(self, name: str) -> tuple[str, ...]:
        """Return the cluster networks that a node has lost, and the adapters of its switches that have no link."""
        node = self.node(name)
        lost = (link for link in self.record.links if node is not None and link.node == node.id and not link.up)
        networks = (self.cluster.networks[link.network].name for link in lost)
        return (*networks, *(fault.part for fault in self.faults_of(name, BadState.ADAPTER_DOWN)))

    def stopped_in_night(self) -> list[tuple[VirtualMachine, VmDowntime]]:
        """Return the VMs that have run in this night and don't now, each with its downtime."""
        lasting = {downtime.vm: downtime for downtime in self.night.downtimes if downtime.ended_ms is None}
        return [(vm, lasting[vm.guid.lower()]) for vm in self.record.vms if vm.guid.lower() in lasting]
