"""A ScriptedCluster whose collector hands over each part only when the test says so."""

import json
from typing import Any

from hvgui.exchange.inventory.collector import CollectorOptions, CollectorStep, OnCollectorStep, PartKind
from hvgui.real_cluster.powershell.configuration_reader import _ClosedError
from hvgui.real_cluster.practice.practice import SimulatedCluster
from tests.harness.real_cluster.scripted_cluster import ScriptedCluster


class SlowlyCollected(ScriptedCluster):
    """A slow run describes the moment at which it began, and never ends. Single VMs are read at once."""

    def __init__(self, simulated: SimulatedCluster) -> None:
        super().__init__(simulated)
        self.is_slow = True
        self._whole: dict[str, Any] = {}
        self._told: OnCollectorStep = lambda _: None

    def collect(self, host: str, options: CollectorOptions, told: OnCollectorStep) -> bytes:
        inventory = super().collect(host, options, told)
        if options.only_vms or not self.is_slow:
            return inventory
        self._whole, self._told = json.loads(inventory), told
        del self._whole["samples"]
        for host_entry in self._whole["hosts"]:
            del host_entry["HostReserve"]
        raise _ClosedError  # The source then hears of no end.

    def hand_over_cluster(self) -> None:
        self._hand_over(PartKind.CLUSTER, self._whole | {"hosts": [], "vms": []})

    def hand_over_node(self, node: str) -> None:
        part = {name: self._whole[name] for name in ("format", "version", "collected")}
        for section in ("hosts", "vms"):
            part[section] = [entry for entry in self._whole[section] if entry["ComputerName"] == node]
        self._hand_over(PartKind.NODE, part)

    def hand_over_all(self) -> None:
        self._hand_over(PartKind.CONFIGURATION, self._whole)

    def _hand_over(self, kind: PartKind, inventory: dict[str, Any]) -> None:
        self._told(CollectorStep(0, 0, "", ((kind, json.dumps(inventory).encode()),)))
