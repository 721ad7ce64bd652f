"""Follows a simulation through random failures, and compares what is shown with its truth at every reading.

Each fact must be true, or be marked as last known or unknown. A setting counts as true if it was at the last full
reading, and a last known one if it was at the time that it's marked with.
"""

import json
from collections.abc import Callable
from pathlib import Path
from random import Random

import numpy as np
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.gaps import doubts
from hvgui.cluster.rules.knowledge.last_known import last_known_of
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.live_readings import FullReading
from hvgui.lab.importing.inventory import import_inventory
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.measured_samples import measured_sample
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.cluster_networks import HealNetwork, PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from tests.harness.inventories.less_knowledge import FAILURES
from tests.harness.real_cluster.stepped_source import SteppedSource

_JUMPS_SECONDS = (-86_400, -3_600, -20, 3_600, 400 * 86_400)
_USUAL_FAILURES = ("Get-VMHardDiskDrive", "Get-VHD", ": VMs", ": node", "Get-VMNetworkAdapter", "WMI")


class FailingCluster(SimulatedCluster):
    """Four nodes of different sizes, and a VM that isn't clustered. A query can fail in its full readings."""

    def __init__(self, seed: int = 0) -> None:
        record = Lab.new(nodes=4, vms=10, memory="256 GB", platform="2022").world.cluster.record()
        nodes = (replace(node, memory_bytes=(256 + 64 * node.id) * GIB) for node in record.nodes)
        vms = (*record.vms[:-1], replace(record.vms[-1], highly_available=False))
        super().__init__(replace(record, nodes=tuple(nodes), vms=vms), seed)
        self.failing_query = ""
        self.settings_when_read: list[tuple[int, dict[str, object]]] = []
        """The second of each full reading, and the true settings then by the names of nodes and VMs."""

    def full_reading(self) -> FullReading:
        full, cluster = super().full_reading(), self.world.cluster
        subjects = (*cluster.nodes.values(), *cluster.vms.values())
        self.settings_when_read.append((self.now_ms // 1000, {each.name: settings_of(each) for each in subjects}))
        if not self.failing_query:
            return full
        inventory = json.loads(full.inventory)
        places = FAILURES[self.failing_query](inventory)
        inventory["problems"] = [{"where": where, "message": "Access is denied."} for where in places]
        return replace(full, inventory=json.dumps(inventory).encode())


def settings_of(subject: Node | VirtualMachine) -> object:
    if isinstance(subject, Node):
        return subject.memory_bytes, subject.processor.logical
    disks = sorted((disk.path, disk.size_bytes) for disk in subject.disks)
    return subject.vcpus, subject.memory.settings.startup_bytes, disks, len(subject.adapters), subject.highly_available


class FollowedSimulation:
    """A session without a window, with all its updates."""

    def __init__(self, simulated: FailingCluster, recording: Path) -> None:
        self.simulated, self.truth, self.source = simulated, simulated.world.cluster, SteppedSource(simulated)
        self.updates: list[Update] = []
        self.session = FollowedSession(self.source, recording, listener=self.updates.append)
        self.session.work()

    def read(self, times: int = 1, seconds: float = 5) -> Cluster:
        for _ in range(times):
            self.source.read(seconds)
            self.session.work()
        return Cluster(self.updates[-1].record)

    @property
    def messages(self) -> list[str]:
        return [event.message for update in self.updates for event in update.events]


def follow_failures(seed: int, readings: int, folder: Path) -> None:
    """Raise AssertionError at the first reading that shows something wrong."""
    chance, recording = Random(seed), folder / f"{seed}.hvrec"
    followed = FollowedSimulation(FailingCluster(seed), recording)
    try:
        shown = followed.read()
        assert (doubts(shown, Question.FAILOVER), shown.gaps.last_known, followed.messages) == ((), (), [])
        for _ in range(readings):
            if chance.random() < 0.45:
                _something_happens(followed, chance)
            before, shown = shown, followed.read(seconds=chance.choice((2, 5, 20, 90)))
            assert not followed.session.following.trouble, followed.session.following.trouble
            _check_settings(shown, followed.simulated)
            _check_states(shown, followed.truth, followed.updates[-1])
            _check_events(before, shown, followed.updates[-2:])
        recorded = import_inventory(recording).record
        kept = {each.name: settings_of(each) for each in (*recorded.nodes, *recorded.vms)}
        for subject in (*shown.nodes.values(), *shown.vms.values()):
            assert kept[subject.name] == settings_of(subject), f"The recording differs in {subject.name}."
        _repair(followed)
        followed.read(4, seconds=100)
        followed.source.read_fully()
        shown = followed.read(2)
        if all(node.is_up for node in followed.truth.nodes.values()):
            assert shown.gaps.last_known == (), shown.gaps.last_known
    finally:
        followed.session.close()


def _something_happens(followed: FollowedSimulation, chance: Random) -> None:
    simulated, truth = followed.simulated, followed.truth
    node, vm = chance.choice(list(truth.nodes.values())), chance.choice(list(truth.vms.values()))
    disk = NewDisk(DiskKind.DYNAMIC, f"more{len(vm.disks)}", 10 * GIB, vm.disks[0].volume)

    def fail_query() -> None:
        simulated.failing_query = chance.choice(chance.choice((list(FAILURES), _USUAL_FAILURES)))
        followed.source.read_fully()

    happenings: list[tuple[int, Callable[[], object]]] = [
        (2, lambda: simulated.apply(CrashNode(node.id))),
        (
            2,
            lambda: simulated.apply(PartitionNetwork((tuple(chance.sample(list(truth.nodes), chance.randint(1, 2))),))),
        ),
        (2, lambda: simulated.silence(node.name)),
        (1, lambda: setattr(simulated, "is_connected", False)),
        (3, simulated.reconnect),
        (3, fail_query),
        (1, lambda: simulated.set_clock(simulated.now_ms + 1000 * chance.choice(_JUMPS_SECONDS))),
        (2, lambda: simulated.apply(LiveMigrate(vm.id, node.id))),
        (2, lambda: simulated.apply(AddDisks(vm.id, (disk,)))),
        (1, lambda: simulated.apply(TurnOffVm(vm.id) if vm.is_running else StartVm(vm.id))),
        (2, followed.source.read_fully),
        (3, lambda: _repair(followed)),
    ]
    weights, actions = zip(*happenings, strict=True)
    chance.choices(actions, weights)[0]()


def _repair(followed: FollowedSimulation) -> None:
    simulated = followed.simulated
    simulated.failing_query = ""
    simulated.reconnect()
    simulated.apply(HealNetwork())
    for node in list(followed.truth.nodes.values()):
        simulated.answer_again(node.name)
        simulated.apply(PowerOnNode(node.id))


def _check_settings(shown: Cluster, simulated: FailingCluster) -> None:
    subjects, newest = (*shown.nodes.values(), *shown.vms.values()), simulated.settings_when_read[-1][1]
    assert sorted(subject.name for subject in subjects) == sorted(newest), "A node or a VM is missing, or there twice."
    unsized = {vm for gap in shown.gaps.gaps if gap.topic is Topic.DISK_SIZES for vm in gap.vms}
    for subject in subjects:
        if isinstance(subject, VirtualMachine) and subject.id in unsized and "more" in subject.disks[-1].name:
            continue  # The size of a new disk has never been read.
        marked_seconds = {part.date.timestamp() for part in last_known_of(shown, subject)}
        older = [settings for second, settings in simulated.settings_when_read if second in marked_seconds]
        true_settings = [settings[subject.name] for settings in (newest, *older)]
        assert settings_of(subject) in true_settings, (subject.name, settings_of(subject), true_settings)


def _check_states(shown: Cluster, truth: Cluster, update: Update) -> None:
    unknown = doubts(shown, Question.FAILOVER)
    has_states = not any(gap.topic is Topic.NODE_STATES for gap in unknown)
    true_nodes = {node.name: node for node in truth.nodes.values()}
    for node in shown.nodes.values():
        if node.unanswered_since_ns is not None:
            assert any(node.id in gap.nodes for gap in unknown), f"The silence of {node.name} leaves no doubt."
        elif has_states and not true_nodes[node.name].is_unnoticed:
            assert node.is_up == true_nodes[node.name].is_up, node
    sample = measured_sample(update.record, update.reading, 0)
    true_vms = {vm.name: vm for vm in truth.vms.values()}
    for vm in shown.vms.values():
        true_vm, owner = true_vms[vm.name], shown.nodes[vm.owner]
        if not truth.nodes[true_vm.owner].has_power:
            assert np.isnan(sample.vm_cpu_share[vm.id]), f"{vm.name} has a load that nobody has measured."
        if not has_states:
            continue
        assert owner.name == truth.nodes[true_vm.owner].name or not vm.highly_available, vm.name
        if owner.unanswered_since_ns is None and owner.has_power:
            assert vm.state is true_vm.state, (vm.name, vm.state, true_vm.state)
        elif owner.unanswered_since_ns is None:
            assert not vm.is_running, vm.name


def _check_events(before: Cluster, shown: Cluster, updates: list[Update]) -> None:
    events = updates[-1].events
    assert not any(event.number for event in events)
    for node in shown.nodes.values():
        if node.is_up != before.nodes[node.id].is_up:
            assert any(event.node == node.id for event in events), f"{node.name} has no event."
    for vm in shown.vms.values():
        was, is_told = before.vms[vm.id], any(event.vm == vm.id for event in events)
        assert is_told or len(vm.disks) == len(was.disks), f"The disks of {vm.name} have no event."
        if not vm.highly_available and not (shown.nodes[vm.owner].has_power and before.nodes[was.owner].has_power):
            continue  # Nobody has read its state, which is shown as assumed.
        # A job has its event when it ends, and so has a start or a failover.
        is_settled = vm.task is None and was.task is None and vm.state in (VmState.RUNNING, VmState.OFF)
        has_failed = was.is_running and vm.state is VmState.CRITICAL
        if (is_settled or has_failed) and (vm.state, vm.owner) != (was.state, was.owner):
            assert is_told, f"{vm.name} has no event: {was.state}, then {vm.state}."
