"""Works out which processor features a running VM can have, from the nodes that it was live migrated from.

A guest keeps the features that it was started with. Windows doesn't report them, so an import assumes those of the VM's
present node. But a VM that has run on an older processor since its last start can't be using more than that one has.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import datetime
from functools import cached_property

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.past_migrations import PastMigration
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsLog
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.values.ids import NodeId, VmId

_VM_STARTED = 18500
_READING_SECONDS = 120.0
"""The uptime and the logs aren't read at the moment that the inventory has as its date."""


def with_earlier_processors(record: ClusterRecord) -> ClusterRecord:
    """Return the cluster with each running VM limited to the features of all its nodes since its start."""
    reading = record.readings.own
    are_nodes_alike = len({node.processor.features for node in record.nodes}) < 2
    if are_nodes_alike or not record.past_migrations.migrations or reading is None or reading.date is None:
        return record
    history = _RunHistory(Cluster(record), reading.date.timestamp())
    return replace(record, vms=tuple(map(history.limit_features, record.vms)))


class _RunHistory:
    """Tells on which nodes the VMs of a cluster have run without a restart."""

    def __init__(self, cluster: Cluster, read_seconds: float) -> None:
        self._cluster = cluster
        self._read_seconds = read_seconds
        self._moves: dict[VmId, list[PastMigration]] = defaultdict(list)
        for past in cluster.past_migrations.migrations:
            self._moves[past.vm].append(past)

    def limit_features(self, vm: VirtualMachine) -> VirtualMachine:
        """Return a VM without the features that one of its earlier nodes lacks."""
        if not vm.state.holds_memory:
            return vm
        features = vm.seen_features
        for node_id in self._earlier_nodes(vm):
            node = self._cluster.nodes[node_id]
            is_read = not source_of(self._cluster, Topic.PROCESSOR_MODELS, node).is_stand_in
            if is_read and node.processor.vendor == vm.booted_vendor:
                features = tuple(feature for feature in features if feature in node.processor.features)
        return vm if features == vm.seen_features else replace(vm, seen_features=features)

    def _earlier_nodes(self, vm: VirtualMachine) -> Iterator[NodeId]:
        """Yield the sources of a VM's last migrations, the latest first, for as long as it is known to have run."""
        node = vm.owner
        until_seconds = self._read_seconds
        for past in reversed(self._moves.get(vm.id, ())):
            if past.source is None or past.source == node or past.target not in (None, node):
                return  # It got there in another way, such as a failover.
            began_seconds = datetime.fromisoformat(past.began).timestamp()
            if not self._has_kept_running(vm, node, began_seconds + past.seconds, until_seconds):
                return
            yield past.source
            node = past.source
            until_seconds = began_seconds

    def _has_kept_running(self, vm: VirtualMachine, node: NodeId, from_seconds: float, until_seconds: float) -> bool:
        """Return whether a VM is known not to have been started during one of its stays on a node."""
        if self._last_starts_seconds.get(vm.guid.lower(), 0.0) > from_seconds:
            return False
        uptime_seconds = vm.reported.uptime_seconds
        if uptime_seconds is not None:
            if self._read_seconds - uptime_seconds <= from_seconds + _READING_SECONDS:
                return True
            if until_seconds == self._read_seconds:
                return False
        # A migration can reset the uptime, so only the log tells of earlier stays.
        return any(
            excerpt.from_ms <= 1000 * from_seconds and excerpt.until_ms >= 1000 * (until_seconds - _READING_SECONDS)
            for excerpt in self._logs_of(node)
        )

    def _logs_of(self, node: NodeId) -> Iterator[LogExcerpt]:
        name = self._cluster.nodes[node].name.casefold()
        return (excerpt for excerpt in self._worker_logs if excerpt.node.casefold() == name)

    @cached_property
    def _worker_logs(self) -> Sequence[LogExcerpt]:
        return [excerpt for excerpt in self._cluster.readings.logs() if excerpt.log is WindowsLog.WORKER]

    @cached_property
    def _last_starts_seconds(self) -> dict[str, float]:
        """Return when Hyper-V last started each VM, by the VM's ID."""
        starts: dict[str, float] = {}
        for excerpt in self._worker_logs:
            for event in excerpt.events:
                if (event.provider, event.number) == (EventProvider.WORKER, _VM_STARTED) and len(event.fields) > 1:
                    guid = event.fields[1].strip("{}").lower()
                    starts[guid] = max(starts.get(guid, 0.0), event.time_ms / 1000)
        return starts
