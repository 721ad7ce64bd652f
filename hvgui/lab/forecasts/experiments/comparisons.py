"""Compares the same events on every release of Windows Server, or with and without SLAT or integration services."""

from collections.abc import Callable

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.balancing import LoadWatch
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.settings import Chaos
from hvgui.cluster.records.vm_settings import Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES, TEST_LAB, Profile
from hvgui.cluster.results.what_if import (
    Mishap,
    MishapQuestion,
    ReleaseCourse,
    SideBySide,
    SideFigures,
    SideQuestion,
    SideSubject,
)
from hvgui.cluster.rules.release_change import on_release
from hvgui.cluster.rules.storage.pool_capacity import POOL_FROM
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state import record_updates
from hvgui.engine.state.world import Recorder, World
from hvgui.lab.failures.steady_state import advance_past_boots
from hvgui.lab.forecasts.experiments.guest_throughput import (
    delivered_network_rate,
    why_no_disk_figure,
    why_no_network_figure,
)
from hvgui.lab.forecasts.trial.consequences import InterruptionWatch
from hvgui.lab.messages.errors import LabError
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.network.cluster_networks import HealNetwork, PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.sans import FailSan, RestoreSan
from hvgui.requests.vms.memory_and_processors import SetLoad

CUT_OFF_SECONDS = 60
"""How long the node is cut off from the others."""
WITHOUT_STORAGE_SECONDS = 90
"""How long the storage is gone."""
MAX_SECONDS = 1_800
"""Simulated time after which VMs that are still down are no longer waited for, unless guests are booting."""
_MIN_SECONDS = 30

SECONDS = 30
"""How long each side of a comparison with and without a feature is simulated."""
BUSY_IOPS = 1e12
BUSY_BYTES_PER_SECOND = 1e13
"""The demand of a guest whose drivers are compared. No device can meet it, so the results are the devices' limits."""


def compared_releases(record: ClusterRecord | None = None) -> tuple[Profile, ...]:
    """Return the releases that are compared. For a cluster with a pool, those that have Storage Spaces Direct."""
    min_level = POOL_FROM if record is not None and record.pool.exists else 0
    return tuple(
        profile for profile in PROFILES.values() if profile.name != TEST_LAB and profile.functional_level >= min_level
    )


def releases_from(
    data: bytes, on_progress: Callable[[float], None], question: MishapQuestion
) -> tuple[ReleaseCourse, ...]:
    """Return the comparison for a saved state.

    This runs in a separate process. Raises LabError if the failure can't happen to this cluster, because no release
    would show an interruption then.
    """
    world = saved_world.restore(data)
    why = _why_impossible(world, question)
    if why:
        raise LabError(why)
    record = world.cluster.record()
    releases = compared_releases(record)
    courses: list[ReleaseCourse] = []
    for profile in releases:
        on_progress(len(courses) / len(releases))
        courses.append(simulate_on_release(record, profile, question, world.seed))
    return tuple(courses)


def simulate_on_release(record: ClusterRecord, profile: Profile, question: MishapQuestion, seed: int) -> ReleaseCourse:
    """Return what the failure does to the cluster if it runs this release."""
    # Nothing else may move VMs during the comparison.
    record = replace(on_release(record, profile), load_watch=LoadWatch(), chaos=Chaos())
    world = new_world(record, seed)
    watch = InterruptionWatch(world.cluster.record())
    recorder = _InterruptionRecorder(watch)
    begin, end, end_seconds = _failure_requests(world, question)
    _apply_possible(world, begin, recorder)
    run.advance_to(world, end_seconds * NANOSECONDS, recorder)
    _apply_possible(world, end, recorder)
    earliest_end_ns = (end_seconds + _MIN_SECONDS) * NANOSECONDS
    advance_past_boots(
        world,
        MAX_SECONDS - end_seconds,
        recorder,
        lambda: world.now_ns >= earliest_end_ns and watch.all_run and not world.cluster.tasks,
    )
    return ReleaseCourse(profile.title, watch.found(world), len(watch.without_network))


class _InterruptionRecorder(Recorder):
    """Runs the interruption check every second."""

    def __init__(self, watch: InterruptionWatch) -> None:
        super().__init__()
        self._watch = watch

    def event(self, event: Event) -> None:
        self._watch.note(event)

    def tick(self, world: World) -> None:
        self._watch.look(world)


def _why_impossible(world: World, question: MishapQuestion) -> str:
    begin, _, _ = _failure_requests(world, question)
    if not begin:
        return "This cluster has no storage system that could fail."
    refusals = [blockers(request.check(world.cluster)) for request in begin]
    if all(refusals):
        return str(refusals[0][0])
    return ""


def _failure_requests(world: World, question: MishapQuestion) -> tuple[list[Request], list[Request], int]:
    """Return the requests that start and end the failure, and the seconds between them."""
    node = question.node
    sans = world.cluster.sans
    if question.mishap is Mishap.NODE_FAILS:
        return [CrashNode(node)], [], 0
    if question.mishap is Mishap.NODE_DRAINED:
        return [DrainNode(node)], [], 0
    if question.mishap is Mishap.NODE_CUT_OFF:
        return [PartitionNetwork(((node,),))], [HealNetwork()], CUT_OFF_SECONDS
    return [FailSan(san) for san in sans], [RestoreSan(san) for san in sans], WITHOUT_STORAGE_SECONDS


def _apply_possible(world: World, requests: list[Request], recorder: Recorder) -> None:
    for request in requests:
        if not blockers(request.check(world.cluster)):
            run.apply(world, request, recorder)


def side_by_side_from(data: bytes, on_progress: Callable[[float], None], question: SideQuestion) -> SideBySide:
    """Return the comparison for a saved state. This runs in a separate process."""
    world = saved_world.restore(data)
    on_progress(0.0)
    return side_by_side(world, question)


def side_by_side(world: World, question: SideQuestion) -> SideBySide:
    """Return the comparison, without changing the simulation."""
    with_feature = _simulate_side(world.fork(), question, has_feature=True)
    without_feature = _simulate_side(world.fork(), question, has_feature=False)
    if question.vm is None:
        return SideBySide(with_feature, without_feature)
    vm = world.cluster.vms[question.vm]
    why_no_network = why_no_network_figure(world.cluster, vm, is_busy=question.is_busy)
    why_no_disks = why_no_disk_figure(world.cluster, vm, is_busy=question.is_busy)
    sides = [with_feature, without_feature]
    # What is left there is only the guest's demand, or a stand-in.
    if why_no_network:
        sides = [replace(side, vm_network_bytes_per_second=0.0) for side in sides]
    if why_no_disks:
        sides = [replace(side, vm_iops=0.0) for side in sides]
    return SideBySide(sides[0], sides[1], why_no_network, why_no_disks)


class _FiguresRecorder(Recorder):
    """Records the performance data of each second."""

    def __init__(self, question: SideQuestion) -> None:
        super().__init__()
        self._question = question
        self._rows: list[tuple[float, ...]] = []

    def tick(self, world: World) -> None:
        node = int(self._question.node)
        vm = self._question.vm
        sample = metrics_sample(world)
        guests = world.guests
        vcpus_on_node = (guests.owner == node) * guests.running * guests.vcpus
        wanted_vcpus = float((sample.vm_cpu_wanted_share * vcpus_on_node).sum())
        given_vcpus = float((sample.vm_cpu_share * vcpus_on_node).sum())
        self._rows.append(
            (
                float(sample.node_cpu_share[node]),
                float(sample.node_overhead_share[node]),
                given_vcpus / wanted_vcpus if wanted_vcpus > 0.0 else 1.0,
                float(sample.node_shadow_bytes[node]),
                float(sample.vm_iops[vm]) if vm is not None else 0.0,
                delivered_network_rate(world, world.cluster.vms[vm]) if vm is not None else 0.0,
            )
        )

    def figures(self) -> SideFigures:
        """Return the means of the recorded values."""
        means = np.array(self._rows).mean(axis=0).tolist()
        return SideFigures(*means)


def _simulate_side(fork: World, question: SideQuestion, *, has_feature: bool) -> SideFigures:
    # No VM may leave the node during the comparison.
    fork.cluster.put(LoadWatch())
    recorder = _FiguresRecorder(question)
    if question.is_busy:
        for vm in _compared_vms(fork, question):
            run.apply(fork, SetLoad(vm.id, _busy_load(vm, question.subject)), recorder)
    if question.subject is SideSubject.SLAT:
        node = fork.cluster.nodes[question.node]
        node = replace(node, processor=replace(node.processor, slat=has_feature))
        fork.cluster.put(node)
        fork.guests.update_nodes(fork.cluster)
    else:
        for vm in _compared_vms(fork, question):
            record_updates.keep_vm(fork, replace(vm, guest=replace(vm.guest, integration_components=has_feature)))
    run.advance_to(fork, fork.now_ns + nanoseconds(SECONDS), recorder)
    return recorder.figures()


def _compared_vms(fork: World, question: SideQuestion) -> list[VirtualMachine]:
    """Return the guests whose load and drivers are set: all on the node, or the selected one."""
    vms = fork.cluster.vms
    if question.vm is not None:
        return [vms[question.vm]]
    return [vms[vm] for vm in fork.cluster.vms_on(question.node) if vms[vm].is_running]


def _busy_load(vm: VirtualMachine, subject: SideSubject) -> Load:
    if subject is SideSubject.SLAT:
        return replace(vm.load, cpu=LoadCurve(level=1.0))
    return replace(
        vm.load,
        disk_iops=LoadCurve(level=BUSY_IOPS),
        network_bytes_per_second=LoadCurve(level=BUSY_BYTES_PER_SECOND),
    )
