"""The events that patch nights leave in the logs of the clusters of `measured_inventories`."""

from datetime import UTC, datetime, timedelta
from typing import Any

from tests.harness.inventories.measured_inventories import guid, inventory, vm

NIGHT = datetime(2026, 11, 21, 21, tzinfo=UTC)
"""A Saturday, four days before the cluster is read."""
DAY = 24 * 60
KERNEL, UPDATES, CLUSTER = "Kernel-General", "WindowsUpdateClient", "FailoverClustering"
CAU = "ClusterAwareUpdating-Management"


class Logs:
    """Three nodes with two VMs each. Moments are minutes after `NIGHT`."""

    def __init__(self, offset_minutes: int = 60) -> None:
        self.events: list[dict[str, Any]] = []
        self.migrations: list[dict[str, Any]] = []
        self.oldest = {f"N{node}": -90.0 * DAY for node in (1, 2, 3)}
        self._offset_minutes = offset_minutes

    def tell(self, node: int, provider: str, number: int, minute: float, *properties: str) -> Logs:
        about = {"ProviderName": f"Microsoft-Windows-{provider}", "UtcOffsetMinutes": self._offset_minutes}
        self.events.append(_event(node, number, minute, properties) | about)
        return self

    def move(self, number: int, source: int, target: int, minute: float) -> Logs:
        """A live migration of one minute."""
        about = (f"VM{number}", guid(number).upper())
        self.migrations += (
            _event(source, 20413, minute, (*about, f"N{target}")),
            _event(source, 20415, minute + 1, (*about, "0,5")),
        )
        return self

    def drain(self, node: int, minute: float, *, back: bool = False) -> Logs:
        """Two minutes in which a node's VMs leave for the next node, or come back."""
        for place in (0, 1):
            way = (node, node % 3 + 1)
            self.move(2 * node - 1 + place, *(way[::-1] if back else way), minute + place)
        return self

    def restart(self, node: int, minute: float, minutes: float = 6) -> Logs:
        return self.tell(node, KERNEL, 13, minute).tell(node, KERNEL, 12, minute + minutes)

    def turn(self, node: int, minute: float, install: float = 30, *, back: bool = True) -> Logs:
        """Drain 2 minutes, install, restart 6 + 2, move back 2."""
        self.drain(node, minute).tell(node, UPDATES, 43, minute + 3).restart(node, minute + 2 + install)
        return self.drain(node, minute + install + 10, back=True) if back else self

    def night(self, minute: float = 0, install: float = 30) -> Logs:
        """All nodes, with three minutes between their turns."""
        for node in (1, 2, 3):
            self.turn(node, minute + (node - 1) * (install + 15), install)
        return self

    def inventory(self, **sections: Any) -> dict[str, Any]:
        logs = [{"MachineName": node, "LogName": "System", "Oldest": _text(at)} for node, at in self.oldest.items()]
        vms = (vm(number, f"N{(number + 1) // 2}") for number in range(1, 7))
        events = {"maintenanceEvents": self.events, "migrationEvents": self.migrations, "eventLogs": logs}
        return inventory(*vms, nodes=3, utcOffsetMinutes=60, **(events | sections))


def _event(node: int, number: int, minute: float, properties: tuple[str, ...]) -> dict[str, Any]:
    return {"Id": number, "TimeCreated": _text(minute), "MachineName": f"N{node}.corp", "Properties": list(properties)}


def _text(minute: float) -> str:
    return (NIGHT + timedelta(minutes=minute)).isoformat()
