"""Tells when a VM is back that Shut down and change has stopped, whoever starts it.

A real VM is Running as soon as it has power. It's back when its heartbeat is, or else after the assumed boot.
"""

from __future__ import annotations

from collections.abc import Iterable

from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.live_readings import VmReading
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.steps.step_list import ExecutedStep

MAX_DOWNTIME_MS = 900_000
"""If a VM isn't back this soon, the same may happen to the next one."""
_FORGOTTEN_MS = 86_400_000
"""A VM that has run this long without a heartbeat has probably lost only that service."""
_POWERED_STATES = (VmState.RUNNING, VmState.STARTING, VmState.RESTORING)


def has_heartbeat(vm: VmReading) -> bool:
    """Return whether a VM's guest answers its host."""
    return vm.heartbeat in (GuestHeartbeat.OK, GuestHeartbeat.APPLICATION_CRITICAL)


class BootWatch:
    """Follows the VMs that Shut down and change has ever stopped, by their IDs. It belongs to the session's thread."""

    def __init__(self) -> None:
        self.booting_since_ms: dict[str, int] = {}
        """Since when each VM has power that isn't back yet."""
        self._had_heartbeat: dict[str, bool] = {}
        self._back_vms: set[str] = set()
        self._running_since_ms: dict[str, int] = {}

    def is_watched(self, vm_id: str) -> bool:
        """Return whether Shut down and change has ever stopped a VM."""
        return vm_id in self._had_heartbeat

    def expects_heartbeat(self, vm: VmReading) -> bool:
        """Return whether a VM has a heartbeat, or had one before it was stopped."""
        if vm.id in self._back_vms:
            return has_heartbeat(vm)
        return has_heartbeat(vm) or self._had_heartbeat.get(vm.id, False)

    def describe_wait(self, vm_id: str, name: str) -> str:
        """Return a sentence on what is missing until a VM is back."""
        if self._had_heartbeat.get(vm_id):
            return f"hvgui waits until {name} has a heartbeat again."
        return f"hvgui waits for the assumed boot of {name}."

    def on_update(self, update: Update, steps: Iterable[ExecutedStep]) -> None:
        """Note which VMs have stopped, got power, or come back."""
        places = ((step.sent.goal.vm, step.sent.place) for step in steps)
        self._had_heartbeat = {vm: place.awaits_heartbeat for vm, place in places if place and place.restarts_vm}
        if not self._had_heartbeat:
            return
        watched = {vm.id: vm for vm in update.reading.vms if vm.id in self._had_heartbeat}
        for vm_id in self.booting_since_ms.keys() - watched.keys():
            del self.booting_since_ms[vm_id]
        silent_nodes = {node.name for node in update.reading.nodes if node.silence}
        for vm in watched.values():
            if not vm.is_last_known:
                self._follow(vm, update, is_silent=vm.node in silent_nodes)

    def _follow(self, vm: VmReading, update: Update, *, is_silent: bool) -> None:
        now_ms = update.reading.time_ms
        if vm.state is not VmState.RUNNING:
            self._back_vms.discard(vm.id)
            self._running_since_ms.pop(vm.id, None)
        elif vm.id not in self._back_vms:
            running_ms = now_ms - self._running_since_ms.setdefault(vm.id, vm.started_ms or now_ms)
            needed_ms = _FORGOTTEN_MS
            if not self._had_heartbeat[vm.id]:
                needed_ms = round(1000 * update.record.profile.timings.boot_seconds)
            if not is_silent and (has_heartbeat(vm) or running_ms >= needed_ms):
                self._back_vms.add(vm.id)
        if vm.state in _POWERED_STATES and vm.id not in self._back_vms:
            self.booting_since_ms.setdefault(vm.id, vm.started_ms or now_ms)
        else:
            self.booting_since_ms.pop(vm.id, None)
