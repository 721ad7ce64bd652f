"""Makes incidents of what isn't a failure: drains, and changes of the configuration."""

from collections.abc import Iterator, Mapping, Sequence

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.incident import IncidentAccount, IncidentKind, IncidentPart, IncidentPartKind, WorkEnding
from hvgui.exchange.recording.events import Change, SeenChange
from hvgui.lab.incidents.from_readings.courses import read_at
from hvgui.lab.incidents.from_readings.vm_outages import vm_outages
from hvgui.lab.incidents.from_readings.watch import NS_PER_MS, ReadingsWatch

CHANGE_SENTENCES = {
    Change.CONFIGURATION: "The configuration of {name} was changed.",
    Change.VM_ADDED: "{name} was added.",
    Change.VM_REMOVED: "{name} was removed.",
}
_ONE_SITTING_MS = 30 * 60_000
_DRAIN_SENTENCES: dict[WorkEnding | None, str] = {
    WorkEnding.COMPLETED: "The drain of {node} was complete.",
    WorkEnding.FAILED: "The drain of {node} had failed.",
    WorkEnding.CANCELLED: "{node} was no longer being drained.",
    WorkEnding.INTERRUPTED: "{node} had left the cluster.",
}


def read_drains(watch: ReadingsWatch, vms: Mapping[str, VirtualMachine], now_ns: int) -> Iterator[IncidentAccount]:
    """Yield the drains, with the VMs that were saved or stopped to be moved."""
    for drain in watch.parts.drains:
        evidence = [read_at(drain.began_ns, f"{drain.node} was being drained after this.")]
        if drain.ended_ns is not None and drain.ending in _DRAIN_SENTENCES:
            evidence.append(read_at(drain.ended_ns, _DRAIN_SENTENCES[drain.ending].format(node=drain.node)))
        yield IncidentAccount(
            key=f"drain-{watch.zero_ms + drain.began_ns // NS_PER_MS}-{drain.node}",
            kind=IncidentKind.DRAIN,
            began_ns=drain.began_ns,
            ended_ns=drain.ended_ns,
            parts=(IncidentPart(kind=IncidentPartKind.NODE, name=drain.node, spans=drain.spans()),),
            vms=vm_outages(drain.interrupted, vms, now_ns),
            has_all_vms=not drain.began_earlier and drain.ending is not WorkEnding.UNKNOWN,
            evidence=tuple(evidence),
            ending=drain.ending,
            moved_vms=drain.moved_vms,
            began_earlier=drain.began_earlier,
        )


def read_changes(watch: ReadingsWatch, changes: Sequence[SeenChange]) -> Iterator[IncidentAccount]:
    """Yield one account for each run of changes with no more than half an hour between them."""
    sittings: list[list[SeenChange]] = []
    for change in changes:
        if not sittings or change.time_ms - sittings[-1][-1].time_ms > _ONE_SITTING_MS:
            sittings.append([])
        sittings[-1].append(change)
    for sitting in sittings:
        yield IncidentAccount(
            key=f"changes-{sitting[0].time_ms}",
            kind=IncidentKind.CHANGES,
            began_ns=watch.in_ns(sitting[0].time_ms),
            ended_ns=watch.in_ns(sitting[-1].time_ms),
            parts=tuple(dict.fromkeys(filter(None, map(_changed_object, sitting)))),
            evidence=tuple(read_at(watch.in_ns(change.time_ms), _sentence(change)) for change in sitting),
        )


def _changed_object(change: SeenChange) -> IncidentPart | None:
    if change.vm_name:
        return IncidentPart(kind=IncidentPartKind.VM, name=change.vm_name)
    if change.volume:
        return IncidentPart(kind=IncidentPartKind.VOLUME, name=change.volume)
    if change.node and not change.vm:
        return IncidentPart(kind=IncidentPartKind.NODE, name=change.node)
    return None


def _sentence(change: SeenChange) -> str:
    """Return the sentence of a change, or a general one, because an anonymized recording has none."""
    vm_name = change.vm_name or change.vm
    name = vm_name or change.volume or change.node or "the cluster"
    return change.sentence or CHANGE_SENTENCES[change.change].format(name=name)
