"""Marks the properties whose value is the lab's own, because it wasn't read from the real cluster."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.facts import Fact, unread_names
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.model.objects import Kind, Ref, record_of
from hvgui.gui.style.translate import tr

Rows = tuple[tuple[str, str], ...]

_NEVER_READ = "a value that hvgui doesn't read"
FACTS_OF_ROWS: dict[Kind, dict[str, Fact | str]] = {
    Kind.CLUSTER: {
        "Heartbeats": OptionalSetting.HEARTBEATS,
        "Unresponsive nodes": OptionalSetting.RESILIENCY,
        "Resiliency period": OptionalSetting.RESILIENCY,
        "Quarantine": OptionalSetting.RESILIENCY,
        "Preferred site": Topic.FAULT_DOMAINS,
        "Quorum model": Topic.QUORUM,
    },
    Kind.NODE: {
        "Site and rack": Topic.FAULT_DOMAINS,
        "Domain": Topic.DOMAINS,
        "Operating system": Topic.SYSTEM_NAMES,
        "System drive": Topic.SYSTEM_DRIVES,
        "GPUs for VMs": OptionalSetting.GPUS,
        "Failure detected after": OptionalSetting.HEARTBEATS,
    },
    Kind.VM: {
        "Priority": OptionalSetting.PRIORITY,
        "Preferred owners": OptionalSetting.PREFERRED_OWNERS,
        "Maximum failures": OptionalSetting.MAXIMUM_FAILURES,
        "Failback": OptionalSetting.FAILBACK,
        "Anti-affinity": OptionalSetting.ANTI_AFFINITY_CLASSES,
        "Waits for an isolated node": OptionalSetting.ISOLATION_WAIT,
        "Waits for storage": OptionalSetting.STORAGE_WAIT,
        "Resource control": OptionalSetting.RESOURCE_CONTROL,
        "Processor compatibility": OptionalSetting.COMPATIBILITY,
        "Devices": OptionalSetting.INTEGRATION_SERVICES,
        "Configuration version": OptionalSetting.VERSION,
        "Checkpoint type": OptionalSetting.CHECKPOINT_TYPE,
    },
    Kind.SAN: {
        "Latency when idle": _NEVER_READ,
        "Connected over": _NEVER_READ,
        "Persistent reservations": _NEVER_READ,
        "Site and rack": Topic.FAULT_DOMAINS,
    },
    Kind.LINK: {"TCP throughput": Input.LINK_SPEED},
}
"""By caption. Rows with a source tag, and those that say it themselves, aren't listed."""


def with_unread_marked(cluster: Cluster, ref: Ref, rows: Rows) -> Rows:
    """Return the rows of an object, with the mark after each value that wasn't read."""
    facts = {tr(caption): fact for caption, fact in FACTS_OF_ROWS.get(ref.kind, {}).items()}
    if not facts or not cluster.gaps.is_recorded:
        return rows
    record = cluster if ref.kind is Kind.CLUSTER else record_of(cluster, ref)
    unread = {caption for caption, _ in rows if caption in facts and unread_names(cluster, (facts[caption],), record)}
    return tuple((caption, marked(value, caption in unread)) for caption, value in rows)
