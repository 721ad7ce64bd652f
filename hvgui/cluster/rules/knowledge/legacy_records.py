"""What versions before 0.8 recorded about an import in other forms. This is the only place that reads those forms.

They listed the checks that had their facts from every node, in place of a gap for each node that lacked them. They
noted assumed disk sizes only for a whole VM. Their labs have `FactGaps.is_by_object` unset.
"""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.records.gaps import Check, FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.values.units import GIB

TOPIC_OF_CHECK = {
    Check.RESTARTS: Topic.RESTARTS,
    Check.SERVICES: Topic.SERVICES,
    Check.CLOCKS: Topic.CLOCKS,
    Check.SYSTEM_DRIVES: Topic.SYSTEM_SPACE,
    Check.FIRMWARE: Topic.FIRMWARE,
    Check.ADAPTERS: Topic.ADAPTER_STATES,
    Check.MIGRATION_PORTS: Topic.MIGRATION_PORTS,
    Check.MAC_RANGES: Topic.MAC_RANGES,
    Check.ERRORS: Topic.RECENT_ERRORS,
    Check.NETWORK_NAMES: Topic.CLUSTER_CONDITION,
    Check.VM_OPERATIONS: Topic.VM_OPERATIONS,
    Check.CHECKPOINTS: Topic.CHECKPOINTS,
    Check.SAN_PATHS: Topic.SAN_PATHS,
    Check.ISCSI: Topic.ISCSI_SESSIONS,
    Check.VOLUME_ACCESS: Topic.VOLUME_ACCESS,
    Check.HEALTH_SERVICE: Topic.HEALTH_FAULTS,
    Check.MIGRATION_ENABLED: Topic.MIGRATION_ENABLED,
}
PARTS_OF_NODE_CONDITION = (
    Topic.RESTARTS,
    Topic.CLOCKS,
    Topic.SYSTEM_SPACE,
    Topic.FIRMWARE,
    Topic.MIGRATION_PORTS,
    Topic.ISCSI_SESSIONS,
)
"""The topics that `Topic.NODE_CONDITION` stood for."""
_ASSUMED_DISK_BYTES = 60 * GIB
"""What those versions gave a disk without a size."""


def gaps_of_checks(recorded: FactGaps) -> Iterator[FactGap]:
    """Yield the gaps that the list of checks in an earlier lab stands for."""
    if recorded.is_by_object:
        return
    conditions = [gap for gap in recorded.gaps if gap.topic is Topic.NODE_CONDITION]
    for check, topic in TOPIC_OF_CHECK.items():
        if check in recorded.checks:
            continue
        if topic in PARTS_OF_NODE_CONDITION:
            yield from (replace(gap, topic=topic) for gap in conditions)
        yield FactGap(topic, GapCause.NOT_ASKED)


def may_have_assumed_size(recorded: FactGaps, disk: VirtualDisk) -> bool:
    """Return whether a disk's size is assumed, given that its VM has such a disk."""
    if recorded.is_by_object:
        return disk.is_size_assumed
    return disk.size_bytes == _ASSUMED_DISK_BYTES
