"""Follows and records a small simulation, for tests of what is told of it afterward."""

from pathlib import Path

from hvgui import Lab
from hvgui.cluster.results.incident import IncidentAccount, WhatHappened
from hvgui.cluster.values.ids import NodeId
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from tests.harness.real_cluster.stepped_source import SteppedSource

READING_SECONDS = 10
VICTIM = NodeId(1)


class FollowedNight:
    """Three nodes with two VMs each."""

    def __init__(self, path: Path, *, has_logs: bool) -> None:
        self.path, self.has_logs = path, has_logs
        record = Lab.new(nodes=3, vms=6, memory="256 GB", platform="2022").world.cluster.record()
        self.simulated = SimulatedCluster(record)
        self.victim = record.nodes[VICTIM].name
        self.victim_vms = sorted(vm.name for vm in record.vms if vm.owner == VICTIM)
        self.connect()
        self.read(2 * READING_SECONDS)

    def connect(self) -> None:
        self.source = SteppedSource(self.simulated)
        self.session = FollowedSession(self.source, self.path)
        self.session.work()

    def read(self, seconds: int) -> None:
        for _ in range(seconds // READING_SECONDS):
            self.source.read(READING_SECONDS)
            if self.has_logs:
                self.source.deliver(self.simulated.log_reading())
            self.session.work()

    @property
    def happened(self) -> WhatHappened:
        happened = self.session.following.what_happened
        assert happened is not None
        return happened

    @property
    def outage(self) -> IncidentAccount:
        (outage,) = self.happened.outages
        return outage
