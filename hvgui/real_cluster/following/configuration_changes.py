"""Finds the settings that differ between two full readings. Changed states and owners are left to `seen_changes.py`."""

from collections import Counter
from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.past_readings import ClusterFacts
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.inventory.comparing.changes import InventoryChange, changes_in_facts
from hvgui.exchange.recording.events import Change, SeenChange

_FACTS_OF_LIGHT_READINGS = ("node", "vm state", "node state", "volume state", "used")


class ConfigurationWatch:
    """Compares each fact with its last value that was read, however many readings have lacked it since."""

    def __init__(self) -> None:
        self._facts: ClusterFacts | None = None
        self._disks: dict[str, tuple[VirtualDisk, ...]] = {}

    def changes(self, record: ClusterRecord, time_ms: int) -> list[SeenChange]:
        """Note the cluster of a full reading, and return what has changed."""
        if not record.readings.by_date or record.gaps.is_partial:
            return []
        before = self._facts
        facts = record.readings.by_date[-1].details().facts
        changes = list(self._disk_changes(record, facts, time_ms))
        self._facts = _with_earlier_facts(facts, before or ClusterFacts())
        if before is None:
            return changes
        with_other_disks = {change.vm_name for change in changes}
        name_counts = Counter(vm.name for vm in record.vms)
        guids = {vm.name: vm.guid.lower() for vm in record.vms if name_counts[vm.name] == 1}
        for change in changes_in_facts(before, facts):
            is_vm_added_or_removed = change.what == "VM" and not change.fact
            is_of_reported_disk = change.fact in ("disks", "stored on") and change.name in with_other_disks
            if not (is_vm_added_or_removed or is_of_reported_disk or change.fact in _FACTS_OF_LIGHT_READINGS):
                changes.append(_seen_change(change, guids, time_ms))
        return changes

    def _disk_changes(self, record: ClusterRecord, facts: ClusterFacts, time_ms: int) -> Iterator[SeenChange]:
        """Yield the disks that were added or removed. The facts only count disks, and an event should name them."""
        reported = {entry.key for entry in facts.objects if entry.what == "VM" and "name" in entry.facts}
        unread = {vm for gap in record.gaps.gaps if gap.topic is Topic.VM_DISKS for vm in gap.vms}
        before = self._disks
        self._disks = {}
        for vm in record.vms:
            guid = vm.guid.lower()
            if guid in reported and vm.id not in unread:
                self._disks[guid] = vm.disks
                for sentence in _disk_sentences(vm, before.get(guid, vm.disks)):
                    yield SeenChange(time_ms, Change.CONFIGURATION, guid, vm.name, sentence=sentence, fact="disks")
            elif guid in before:
                self._disks[guid] = before[guid]


def _with_earlier_facts(facts: ClusterFacts, before: ClusterFacts) -> ClusterFacts:
    earlier = {(entry.what, entry.key): entry.facts for entry in before.objects}
    objects = (replace(entry, facts=earlier.get((entry.what, entry.key), {}) | entry.facts) for entry in facts.objects)
    return replace(facts, objects=tuple(objects))


def _seen_change(change: InventoryChange, guids: dict[str, str], time_ms: int) -> SeenChange:
    seen = SeenChange(time_ms, Change.CONFIGURATION, sentence=str(change), fact=change.fact)
    if change.what == "VM":
        return replace(seen, vm=guids.get(change.name, ""), vm_name=change.name)
    if change.what == "node":
        return replace(seen, node=change.name)
    if change.what == "volume":
        return replace(seen, volume=change.name)
    return seen


def _disk_sentences(vm: VirtualMachine, before: tuple[VirtualDisk, ...]) -> Iterator[str]:
    for disk in before:
        if not any(_is_same_disk(disk, other) for other in vm.disks):
            yield f"The disk {disk.name} was removed from {vm.name}."
    for disk in vm.disks:
        if not any(_is_same_disk(disk, other) for other in before):
            yield f"The disk {disk.name} was added to {vm.name}."


def _is_same_disk(disk: VirtualDisk, other: VirtualDisk) -> bool:
    """Compare disks by slot and name. The name may differ if a checkpoint has put another file in the disk's place."""
    has_checkpoint = DiskKind.DIFFERENCING in (disk.kind, other.kind)
    return disk.slot == other.slot and (has_checkpoint or disk.name.casefold() == other.name.casefold())
