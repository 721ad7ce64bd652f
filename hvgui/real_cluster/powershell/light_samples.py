"""Takes the sample of the load from light readings, so that the collector needn't stop to measure it again."""

from collections import defaultdict, deque
from math import isnan
from statistics import median

from hvgui.exchange.inventory.merging.entries import JsonObject, entries_in, node_key
from hvgui.exchange.inventory.sections.nodes_and_hosts import short_name
from hvgui.exchange.recording.live_readings import LightReading

_KEPT_READINGS = 25


class LightSamples:
    """Keeps the nodes' memory from every light reading, and adds samples of the load to inventories that lack them."""

    def __init__(self) -> None:
        self._assigned_bytes: defaultdict[str, float] = defaultdict(float)
        self._usable_bytes: defaultdict[str, deque[float]] = defaultdict(lambda: deque(maxlen=_KEPT_READINGS))
        """Each node's assigned plus free memory in recent readings. The two are read apart, so the median is used."""

    def on_reading(self, reading: LightReading) -> None:
        """Note the memory of each node that answers."""
        self._assigned_bytes.clear()
        for vm, assigned_bytes in zip(reading.vms, reading.loads.vm_assigned_bytes.tolist(), strict=True):
            self._assigned_bytes[vm.node] += assigned_bytes
        for node, free_bytes in zip(reading.nodes, reading.loads.node_free_bytes.tolist(), strict=True):
            usable_bytes = free_bytes + self._assigned_bytes[node.name]
            if node.silence is not None:
                self._usable_bytes.pop(node.name, None)  # It may come back with other memory.
            elif not isnan(usable_bytes):
                self._usable_bytes[node.name].append(usable_bytes)

    def added_to(self, inventory: JsonObject, reading: LightReading) -> JsonObject:
        """Return an inventory with a sample for each of its hosts, from the reading that was taken last."""
        hosts = set(map(node_key, entries_in(inventory, "hosts")))
        if not hosts or "samples" in inventory:
            return inventory
        problems = entries_in(inventory, "problems")
        vms = _vm_samples(reading)
        samples: list[JsonObject] = []
        for node, cpu_share in zip(reading.nodes, reading.loads.node_cpu_share.tolist(), strict=True):
            if short_name(node.name) not in hosts:
                continue
            memory = self._memory(node.name)
            if not memory:
                problems.append({"where": f"{node.name}: host counters", "message": "Its counters haven't answered."})
            cpu = _measured(CpuPercent=100 * cpu_share)
            samples.append({"ComputerName": node.name, **cpu, **memory, "VMs": [*vms[node.name]]})
        return {**inventory, "samples": [*samples], "problems": [*problems]}

    def _memory(self, node: str) -> JsonObject:
        if not self._usable_bytes[node]:
            return {}
        usable_bytes = median(self._usable_bytes[node])
        assigned_bytes = self._assigned_bytes[node]
        if isnan(assigned_bytes) or assigned_bytes > usable_bytes:
            assigned_bytes = usable_bytes  # The host's reserve only depends on the sum.
        return {"AvailableMemory": round(usable_bytes - assigned_bytes), "AssignedMemory": round(assigned_bytes)}


def _vm_samples(reading: LightReading) -> defaultdict[str, list[JsonObject]]:
    by_node: defaultdict[str, list[JsonObject]] = defaultdict(list)
    loads = reading.loads
    for row, vm in enumerate(reading.vms):
        values = _measured(
            CpuPercent=100 * float(loads.vm_cpu_share[row]),
            TotalIops=float(loads.vm_iops[row]),
            TotalBytesPerSecond=float(loads.vm_disk_bytes_per_second[row]),
        )
        if values and vm.state is not None and vm.state.holds_memory:
            by_node[vm.node].append({"Id": vm.id, **values})
    return by_node


def _measured(**values: float) -> JsonObject:
    return {name: round(value, 1) for name, value in values.items() if not isnan(value)}
