"""Tells from one reading whether a VM is up.

A real VM is Running as soon as it has power, and Linux answers the heartbeat from its kernel. So a VM is only up if it
runs, has run for the assumed boot, and has a heartbeat if it had one before hvgui stopped it.
"""

from __future__ import annotations

from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.live_readings import LightReading, VmReading

MAX_DOWNTIME_MS = 900_000
"""If a VM isn't up this soon, the same may happen to the next one."""
_FORGOTTEN_MS = 86_400_000
"""A VM that has run this long without a heartbeat has probably lost only that service."""


def has_heartbeat(vm: VmReading) -> bool:
    """Return whether a VM's guest answers its host."""
    return vm.heartbeat in (GuestHeartbeat.OK, GuestHeartbeat.APPLICATION_CRITICAL)


class BootWatch:
    """Knows how long each VM has run. It belongs to the session's thread."""

    def __init__(self) -> None:
        self._first_seen_ms: dict[str, int] = {}
        """The first poll that has seen each running VM run, by its ID. It stands in for an uptime that isn't read."""

    def on_reading(self, reading: LightReading) -> None:
        """Note which VMs run. One on a silent node may be restarted unseen, so its time begins anew."""
        silent_nodes = {node.name for node in reading.nodes if node.silence}
        answered = (vm for vm in reading.vms if not vm.is_last_known and vm.node not in silent_nodes)
        running_ids = (vm.id for vm in answered if vm.state is VmState.RUNNING)
        self._first_seen_ms = {vm_id: self._first_seen_ms.get(vm_id, reading.time_ms) for vm_id in running_ids}

    def uptime_ms(self, vm: VmReading, now_ms: int) -> int:
        """Return how long a VM has run. That is 0 if it doesn't run."""
        if vm.started_ms is not None:
            return now_ms - vm.started_ms
        return now_ms - self._first_seen_ms.get(vm.id, now_ms)

    def expects_heartbeat(self, vm: VmReading, now_ms: int, *, had_heartbeat: bool) -> bool:
        """Return whether a VM has a heartbeat, or still lacks the one that it had before hvgui stopped it."""
        return has_heartbeat(vm) or (had_heartbeat and self.uptime_ms(vm, now_ms) < _FORGOTTEN_MS)

    def why_not_up(self, vm: VmReading, now_ms: int, boot_seconds: float, *, had_heartbeat: bool) -> str:
        """Return the words that complete "The VM is ..." for a running VM that isn't up, or else an empty text."""
        # Hyper-V only reports these of a guest that has answered since its start.
        has_lost_heartbeat = vm.heartbeat in (GuestHeartbeat.LOST, GuestHeartbeat.ERROR)
        is_expected = self.expects_heartbeat(vm, now_ms, had_heartbeat=had_heartbeat)
        if has_lost_heartbeat or (is_expected and not has_heartbeat(vm)):
            return "running without a heartbeat"
        if self.uptime_ms(vm, now_ms) < 1000 * boot_seconds:
            return "still within its assumed boot"
        return ""
