"""What light readings tell of a guest: its heartbeat, its IP addresses, and since when its VM has been running."""

from msgspec.structs import replace

from hvgui.cluster.records.guest_report import GuestHeartbeat, guest_addresses
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.live_readings import VmReading
from hvgui.real_cluster.powershell.protocol import SummaryRow
from hvgui.real_cluster.powershell.script_questions import TimedAnswer

_HEARTBEATS = {2: GuestHeartbeat.OK, 6: GuestHeartbeat.ERROR, 12: GuestHeartbeat.NO_CONTACT, 13: GuestHeartbeat.LOST}
_SAME_START_MS = 30_000
"""A start time within this of the known one is ignored. Otherwise each reading's jitter would be recorded and drawn."""
_ADDRESSES_HOLD_MS = 180_000


class GuestWatch:
    """Keeps the start time and the IP addresses of each VM, also when it moves to another node."""

    def __init__(self) -> None:
        self._started_ms: dict[str, int] = {}
        self._addresses: dict[str, tuple[int, tuple[str, ...]]] = {}
        """The addresses of each VM, with the time of the answer that listed them."""

    def on_addresses(self, answer: TimedAnswer) -> None:
        """Note a node's answer about addresses."""
        texts_by_vm: dict[str, list[str]] = {}
        for adapter in answer.rows.addresses or ():
            vm = adapter.id.partition("\\")[2].partition("\\")[0].lower()
            texts_by_vm.setdefault(vm, []).extend(adapter.addresses.split())
        for vm, texts in texts_by_vm.items():
            self._addresses[vm] = (answer.answered_ms, guest_addresses(texts))

    def with_guest_facts(self, vm: VmReading, summary: SummaryRow, asked_ms: int) -> VmReading:
        """Return a VM with what is known of its guest. Its summary was asked for at `asked_ms`."""
        if vm.state is not VmState.RUNNING:
            return vm
        started_ms = self._stable_start_ms(vm.id, summary, asked_ms)
        vm = replace(vm, heartbeat=_HEARTBEATS.get(summary.heartbeat), started_ms=started_ms)
        answered_ms, addresses = self._addresses.get(vm.id, (0, ()))
        if asked_ms - answered_ms > _ADDRESSES_HOLD_MS:
            return vm
        return replace(vm, addresses=addresses)

    def _stable_start_ms(self, vm: str, summary: SummaryRow, asked_ms: int) -> int | None:
        if summary.uptime_ms is None or not 0 <= summary.uptime_ms < asked_ms:
            return None
        started_ms = asked_ms - summary.uptime_ms
        if abs(started_ms - self._started_ms.get(vm, 0)) > _SAME_START_MS:
            self._started_ms[vm] = started_ms
        return self._started_ms.get(vm)
