"""Tells from the readings whether a VM is up.

A real VM is Running as soon as it has power, and Linux answers the heartbeat from its kernel. So a VM is only up if it
runs, has run for as long as a guest needs, and has a heartbeat if any poll has shown one.
"""

import math
from collections.abc import Iterable
from typing import NamedTuple

from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.live_readings import LightReading, VmReading

MAX_DOWNTIME_MS = 900_000
"""If a VM isn't up this soon, the same may happen to the next one."""
_FORGOTTEN_MS = 86_400_000
"""A VM that has run this long without a heartbeat has probably lost only that service."""


class GuestTime(NamedTuple):
    """How long a guest needs from its start until the next one may stop."""

    seconds: float = 0.0
    """What the user has entered. 0: nothing, so the release's boot is assumed."""

    @property
    def limit_ms(self) -> int:
        """How long a VM is waited for."""
        return MAX_DOWNTIME_MS + round(1000 * self.seconds)

    @property
    def limit_text(self) -> str:
        """That limit in words."""
        return f"{math.ceil(self.limit_ms / 60_000):,} minutes"


ASSUMED_GUEST_TIME = GuestTime()


def has_heartbeat(vm: VmReading) -> bool:
    """Return whether a VM's guest answers its host."""
    return vm.heartbeat in (GuestHeartbeat.OK, GuestHeartbeat.APPLICATION_CRITICAL)


def _has_answered(vm: VmReading) -> bool:
    # Hyper-V only reports these two of a guest that has answered since its start.
    return has_heartbeat(vm) or vm.heartbeat in (GuestHeartbeat.LOST, GuestHeartbeat.ERROR)


class BootWatch:
    """Knows how long each VM has run, and which ones have had a heartbeat. It belongs to the session's thread."""

    def __init__(self) -> None:
        self._first_seen_ms: dict[str, int] = {}
        """The first poll that has seen each running VM run, by its ID. It stands in for an uptime that isn't read."""
        self._heard_ms: dict[str, int] = {}
        """The last poll that has shown that each guest has a heartbeat service."""

    def on_reading(self, reading: LightReading) -> None:
        """Note which VMs run. One on a silent node may be restarted unseen, so its time begins anew."""
        silent_nodes = {node.name for node in reading.nodes if node.silence}
        answered = (vm for vm in reading.vms if not vm.is_last_known and vm.node not in silent_nodes)
        running_ids = (vm.id for vm in answered if vm.state is VmState.RUNNING)
        self._first_seen_ms = {vm_id: self._first_seen_ms.get(vm_id, reading.time_ms) for vm_id in running_ids}
        self.note_heartbeats(reading)

    def note_heartbeats(self, reading: LightReading) -> None:
        """Remember the guests that have answered in a reading."""
        self._heard_ms.update((vm.id, reading.time_ms) for vm in reading.vms if _has_answered(vm))

    def note_earlier_heartbeat(self, vm_id: str, time_ms: int) -> None:
        """Remember a heartbeat that an earlier run of hvgui has seen."""
        self._heard_ms.setdefault(vm_id, time_ms)

    def forget_heartbeats(self, vm_ids: Iterable[str]) -> None:
        """Stop expecting these heartbeats until a poll shows them again."""
        for vm_id in vm_ids:
            self._heard_ms.pop(vm_id, None)

    def heard_ms(self, vm_id: str) -> int | None:
        """Return when a poll has last shown a VM's heartbeat. None: none has."""
        return self._heard_ms.get(vm_id)

    def uptime_ms(self, vm: VmReading, now_ms: int) -> int:
        """Return how long a VM has run. That is 0 if it doesn't run."""
        if vm.started_ms is not None:
            return now_ms - vm.started_ms
        return now_ms - self._first_seen_ms.get(vm.id, now_ms)

    def expects_heartbeat(self, vm: VmReading, now_ms: int) -> bool:
        """Return whether a VM only counts as up with a heartbeat."""
        return _has_answered(vm) or (vm.id in self._heard_ms and self.uptime_ms(vm, now_ms) < _FORGOTTEN_MS)
