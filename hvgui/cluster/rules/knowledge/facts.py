"""The one question about what is known: `source_of(cluster, fact, record)`.

A fact is a `Topic` (a part of an inventory), an `Input` (a figure that results depend on), an `OptionalSetting`, or a
`RecordFact` (what a record says about itself). The answer is a `Source`, and callers decide on its properties:

- `is_known`: read, measured or entered.
- `is_guess`: anything that the lab has worked out or made up.
- `is_stand_in`: a guess that isn't even an estimate, so that it says nothing about the real cluster.
- `has_failed`: it should have been read.

For the wording of an answer, `gap_of` gives the gap behind it, and `explained_source` how a figure was found.
`vms_by_source` asks for thousands of VMs at once. Everything in a made-up lab counts as entered.
"""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, OptionalSetting, RecordFact, Topic
from hvgui.cluster.records.sources import SIZED_FOR_TABLE, Input, Origin, Source
from hvgui.cluster.records.storage import Lun, VirtualDisk, Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.gap_index import open_gap_of, topic_source
from hvgui.cluster.rules.knowledge.gap_topics import TOPICS
from hvgui.cluster.rules.knowledge.record_fact_sources import detail_source, disk_size_source
from hvgui.cluster.rules.knowledge.sources import (
    Subject,
    has_input,
    imported_origin_and_value,
    origin_of,
    unchanged_vms,
)
from hvgui.cluster.rules.knowledge.unread_settings import TOPIC_OF_SETTING, setting_source
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import VmId

Fact = Topic | Input | OptionalSetting | RecordFact
_COPIED_BY_CLONES = (
    *(Input.VM_MEMORY, Input.VM_PROCESSORS),
    *(Input.CPU_LOAD, Input.MEMORY_DEMAND, Input.DISK_LOAD, Input.NETWORK_LOAD, Input.MEMORY_WRITES),
)
_CARRIED_BY_VMS = (Input.VM_MEMORY, Input.DISK_SIZES)
"""A flag on the VM or its disks comes before the origin of these inputs."""


def source_of(cluster: Cluster, fact: Fact, record: object = None) -> Source:
    """Return where the lab has a fact of an object from.

    `record` is a node, a VM, a disk, a volume, a link, a LUN or a storage system. A fact of nodes that is asked of a
    VM is that of its node, and a fact of volumes is that of the volumes with its disks. Without a record, the
    answer is for the whole cluster: a topic is only known if it's known for every object.

    A failed query that hvgui can't place (`Topic.UNKNOWN_QUERY`) is a fact of its own, and changes no other answer.
    """
    if isinstance(fact, Input):
        return _input_source(cluster, fact, record)
    if isinstance(fact, RecordFact):
        return detail_source(cluster, fact, record)
    if isinstance(fact, OptionalSetting):
        return setting_source(cluster, fact, record)
    return topic_source(cluster, fact, record)


def explained_source(cluster: Cluster, what: Input, subject: Subject) -> Origin:
    """Return `source_of` an input, together with how its value was found, if that is known."""
    if isinstance(subject, Volume) and subject.is_size_assumed:
        return SIZED_FOR_TABLE
    source = source_of(cluster, what, subject)
    for origin in (origin_of(cluster, what, subject), copied_origin(cluster, what, subject)):
        if origin is not None and origin.source is source:
            return origin
    return Origin(source)


def vms_by_source(cluster: Cluster, what: Input, vms: Iterable[VmId]) -> dict[Source, list[VmId]]:
    """Return some VMs, grouped by `source_of` one of their inputs. It's several times as quick as asking for each."""
    groups: dict[Source, list[VmId]] = {source: [] for source in Source}
    remaining = set(vms)
    if what not in _CARRIED_BY_VMS:
        for source, unchanged in unchanged_vms(cluster, what, remaining):
            groups[source] += unchanged
            remaining.difference_update(unchanged)
    for vm in sorted(remaining):
        groups[source_of(cluster, what, cluster.vms[vm])].append(vm)
    return groups


def gap_of(cluster: Cluster, fact: Fact, record: object = None) -> FactGap | None:
    """Return the gap that leaves a fact of an object unknown. None: it's known, or no gap is the reason.

    The gap names only that object, or none if the whole inventory lacks the fact. It can be of a wider topic, such as
    that of a node which couldn't be read. One whose query has failed comes before one that wasn't asked for.
    """
    topic = _topic_of(fact)
    if topic is None or source_of(cluster, fact, record).is_known:
        return None
    return open_gap_of(cluster, topic, record)


def fact_name(fact: Fact) -> str:
    """Return a fact as a phrase that `of NODE1` can follow, such as `the memory`."""
    if isinstance(fact, Input):
        return f"the {fact.title.replace(fact.value.capitalize(), fact.value)}"
    if isinstance(fact, Topic):
        return TOPICS[fact].fact
    return f"the {fact.value}"


def unread_names(cluster: Cluster, facts: Iterable[Fact | str], record: object) -> list[str]:
    """Return the names of those facts that weren't read of an object. A text names a value that hvgui never reads."""
    if not cluster.gaps.is_recorded:
        return []
    names = []
    for fact in facts:
        if isinstance(fact, str):
            names.append(fact)
        elif not source_of(cluster, fact, record).is_known:
            names.append(fact_name(fact))
    return names


def copied_origin(cluster: Cluster, what: Input, record: object) -> Origin | None:
    """Return the origin that a clone's input has in its original. None: it's no clone, or clones don't copy that."""
    if not isinstance(record, VirtualMachine) or record.cloned_from is None or what not in _COPIED_BY_CLONES:
        return None
    return origin_of(cluster, what, replace(record, id=record.cloned_from))


def _topic_of(fact: Fact) -> Topic | None:
    if isinstance(fact, Topic):
        return fact
    if isinstance(fact, OptionalSetting):
        return TOPIC_OF_SETTING.get(fact)
    return None


def _input_source(cluster: Cluster, what: Input, record: object) -> Source:
    if isinstance(record, VirtualDisk) and what is Input.DISK_SIZES:
        return disk_size_source(cluster, record)
    if isinstance(record, Lun) and what is Input.VOLUME_SIZE and record.is_size_assumed:
        return Source.ASSUMED
    if record is None:
        record = cluster.profile
    elif isinstance(record, Lun):
        record = cluster.sans[record.san]
    if not isinstance(record, Subject) or not has_input(record, what):
        return Source.READ if is_imported(cluster) else Source.ENTERED  # The object has no such value.
    if isinstance(record, Volume) and record.is_size_assumed:
        return Source.ASSUMED
    if isinstance(record, VirtualMachine) and (source := _carried_source(cluster, what, record)):
        return source
    origin = origin_of(cluster, what, record)
    return Source.ENTERED if origin is None else origin.source


def _carried_source(cluster: Cluster, what: Input, vm: VirtualMachine) -> Source | None:
    """Return the source of a guess that a VM carries itself, or has from the VM that it was cloned from."""
    if what is Input.VM_MEMORY and vm.unread_memory:
        return Source.ASSUMED
    if what is Input.DISK_SIZES and any(disk.is_size_assumed for disk in vm.disks):
        return Source.ASSUMED
    if what is Input.CLIENTS and is_imported(cluster):
        origin, _ = imported_origin_and_value(cluster, what, vm.id)
        if origin is None:
            return Source.ASSUMED  # A clone, a new VM or one from a file has only got a default.
    origin = copied_origin(cluster, what, vm)
    if origin is not None and origin.source.is_guess:
        return origin.source
    return None
