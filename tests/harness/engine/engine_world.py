"""Labs for engine tests: a two-node lab whose timings can be calculated by hand, and ways to run it.

They are built on the public Python API, so that it's tested as well.
"""

from typing import Any

from msgspec.structs import replace

import hvgui
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.records.vm_settings import (
    Clients,
    GuestMemory,
    Load,
    LoadCurve,
    MemoryRegion,
    MemorySettings,
    NetworkAdapter,
)
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE, Profile
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS, nanoseconds
from hvgui.engine.run import Outcome, advance_to
from hvgui.engine.state.world import Silent, Sink, World
from hvgui.requests.core.request import Request
from hvgui.simulation import LabOperation, LabTask
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION, small_record, small_vm

NODE1, NODE2, NODE3 = NodeId(0), NodeId(1), NodeId(2)
VM = VmId(0)
LINK = 125e6 * 1448 / 1538
"""The TCP payload rate of a gigabit link, in bytes per second."""
STATE_BYTES = round(2 * GIB * (0.8 + 0.2 * 0.2)) + MIB
"""What saving the usual guest writes: the 60 % of its 2 GB that it demands, half of the rest as its file cache, a fifth
of what is unused, and its devices."""

__all__ = ["CLIENTS", "LINK", "MIGRATION", "NODE1", "NODE2", "NODE3", "STATE_BYTES", "VM", "Lab", "guest", "lab_record"]


def guest(
    number: int = 0,
    owner: int = 0,
    gigabytes: int = 2,
    regions: tuple[MemoryRegion, ...] = (),
    clients: Clients | None = None,
    state: VmState = VmState.RUNNING,
    cpu: LoadCurve | None = None,
) -> VirtualMachine:
    """Return a VM with a constant load, whose clients use the client network."""
    vm = small_vm(number, owner, state, gigabytes)
    return replace(
        vm,
        memory=GuestMemory(MemorySettings(gigabytes * GIB), regions),
        clients=clients or Clients(),
        load=Load(cpu=cpu or LoadCurve(level=0.2)),
        adapters=(NetworkAdapter("Network Adapter", f"00-15-5D-00-00-{number % 256:02X}", CLIENTS),),
    )


def lab_record(*vms: VirtualMachine, nodes: int = 2, profile: Profile = DEFAULT_PROFILE) -> ClusterRecord:
    """Nodes of 30 GB for VMs with two gigabit networks, a SAN of 125 MB/s and one shared volume."""
    return small_record(vms, nodes, profile)


def without_metrics(lab: hvgui.Lab) -> hvgui.Lab:
    """Let a lab skip the metrics for graphs, which take a quarter of the time of an idle cluster."""
    figures: Any = lab.recorder.figures
    figures.wants = lambda _: False
    return lab


class _OnlyEvents(Silent):
    """Passes on events and finished tasks. The engine doesn't stop for the samples that nobody takes."""

    def __init__(self, sink: Sink) -> None:
        self._sink = sink

    def event(self, event: Event) -> None:
        self._sink.event(event)

    def task_ended(self, task: Task) -> None:
        self._sink.task_ended(task)


class Lab:
    """A lab of the Python API, with shortcuts for tests."""

    def __init__(self, record: ClusterRecord, seed: int = 1) -> None:
        self.api = without_metrics(hvgui.Lab(record, seed))
        self.sink = self.api.recorder

    def fork(self) -> Lab:
        """Return an independent copy that continues from this moment."""
        copy = Lab.__new__(Lab)
        copy.api = without_metrics(self.api.fork())
        copy.sink = copy.api.recorder
        return copy

    @property
    def world(self) -> World:
        """The engine's world. A test may replace it."""
        return self.api.world

    @world.setter
    def world(self, world: World) -> None:
        self.api.world = world

    @property
    def vm(self) -> VirtualMachine:
        """The first VM as it is now."""
        return self.world.cluster.vms[VM]

    @property
    def codes(self) -> list[str]:
        """Codes of all events so far."""
        return [event.code for event in self.sink.events]

    def ask(self, request: Request) -> Outcome:
        """Make a request, which must be accepted."""
        asked = self.api.ask(request)
        task = asked.id if isinstance(asked, LabTask) else None
        operation = asked.id if isinstance(asked, LabOperation) else None
        return Outcome(True, self.api.warnings, task, operation)

    def until(self, seconds: float) -> None:
        """Run until this time on the lab's clock."""
        assert advance_to(self.world, nanoseconds(seconds), _OnlyEvents(self.sink))

    def until_quiet(self, max_seconds: float = 10_000.0) -> None:
        """Run until nothing is in progress, and then to the next whole second, when the loads are recalculated."""
        self.api.run_until_idle(at_most_hours=max_seconds / 3600.0)
        advance_to(self.world, self.world.next_tick_ns, self.sink)

    def until_free(self) -> None:
        """Run until no task is using the first VM. Heartbeats may still be missing then."""
        while self.vm.task is not None:
            self.api.step()

    def until_event(self, code: str, max_seconds: float = 1_000.0) -> Event:
        """Run until the next event with this code."""
        told = len(self.sink.events)
        last_ns = self.world.now_ns + nanoseconds(max_seconds)
        while self.world.now_ns < last_ns:
            self.api.step()
            for event in self.sink.events[told:]:
                if event.code == code:
                    return event
        raise AssertionError(f"no event '{code}' within {max_seconds} s: {self.codes[told:]}")

    @property
    def seconds(self) -> float:
        """The lab's clock."""
        return self.world.now_ns / NANOSECONDS

    def ended(self, number: int = -1) -> Task:
        """A task that has ended, the last by default."""
        return self.sink.tasks[number]
