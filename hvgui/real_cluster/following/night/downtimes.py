"""Finds the VMs that stop running during a night, for whatever reason, and when they run again."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.watched_night import VmDowntime
from hvgui.exchange.recording.events import Change, RecordedEvent, SeenChange
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.real_cluster.following.night.look import NightLook

_FAILED_STATES = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)


def changed_downtimes(
    look: NightLook, before: LightReading | None, happenings: Sequence[RecordedEvent]
) -> Iterator[VmDowntime]:
    """Yield the downtimes that have begun or ended since the poll `before`."""
    now_ms = look.now_ms
    ran_on = {vm.id: vm.node for vm in (before.vms if before else ()) if vm.state is VmState.RUNNING}
    changes = (happening for happening in happenings if isinstance(happening, SeenChange))
    failed = {seen.vm for seen in changes if seen.change is Change.VM_FAILED}
    lasting = {downtime.vm: downtime for downtime in look.night.downtimes if downtime.ended_ms is None}
    for vm in look.record.vms:
        guid = vm.guid.lower()
        is_running = vm.state is VmState.RUNNING
        if (downtime := lasting.pop(guid, None)) is not None:
            if is_running:
                yield replace(downtime, time_ms=now_ms, ended_ms=now_ms)
        elif guid in ran_on and (not is_running or guid in failed):
            # A failover can begin and end between two polls.
            has_failed = guid in failed or vm.state in _FAILED_STATES
            yield VmDowntime(now_ms, guid, vm.name, ran_on[guid], now_ms, now_ms if is_running else None, has_failed)
    # These were deleted.
    yield from (replace(downtime, time_ms=now_ms, ended_ms=now_ms) for downtime in lasting.values())
