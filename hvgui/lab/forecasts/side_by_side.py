"""Runs the same minute twice: with and without SLAT, or with and without integration services."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.load import Load, LoadCurve
from hvgui.cluster.load_watch import LoadWatch
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.side_by_side import SideBySide, SideFigures, SideQuestion, SideSubject
from hvgui.cluster.units import nanoseconds
from hvgui.engine import run
from hvgui.engine.figures.observe import metrics_sample
from hvgui.engine.physics.guests import Use
from hvgui.engine.saving import checkpoint
from hvgui.engine.state import register
from hvgui.engine.state.sink import Recorder
from hvgui.engine.state.world import World
from hvgui.requests.guests import SetLoad

SECONDS = 30
BUSY_IOPS = 3_000.0
BUSY_BYTES_PER_SECOND = 40e6
"""The traffic of a guest whose drivers are compared. It exceeds what emulated devices can handle."""


def side_by_side_from(data: bytes, tell: Callable[[float], None], question: SideQuestion) -> SideBySide:
    """Return the comparison for a saved state. This runs in a separate process."""
    world = checkpoint.restore(data)
    tell(0.0)
    return side_by_side(world, question)


def side_by_side(world: World, question: SideQuestion) -> SideBySide:
    """Return the comparison, without changing the simulation."""
    return SideBySide(_course(world.fork(), question, has=True), _course(world.fork(), question, has=False))


class _Watcher(Recorder):
    """Records the performance data of each second."""

    def __init__(self, question: SideQuestion) -> None:
        super().__init__()
        self._question = question
        self._rows: list[tuple[float, ...]] = []

    def tick(self, world: World) -> None:
        node, vm = int(self._question.node), self._question.vm
        sample, guests = metrics_sample(world), world.guests
        owner, active, vcpus, _ = guests.assignment()
        here = (owner == node) * active * vcpus
        wanted = float((sample.vm_cpu_wanted_share * here).sum())
        given = float((sample.vm_cpu_share * here).sum())
        talk = guests.wanted_now(Use.NETWORK, world.cluster, world.seed)
        carried = np.minimum(talk, guests.most_network_bytes_per_second) * active
        self._rows.append(
            (
                float(sample.node_cpu_share[node]),
                float(sample.node_overhead_share[node]),
                given / wanted if wanted > 0.0 else 1.0,
                float(sample.node_shadow_bytes[node]),
                float(sample.vm_iops[vm]) if vm is not None else 0.0,
                float(carried[vm]) if vm is not None else 0.0,
            )
        )

    def figures(self) -> SideFigures:
        """Return the means of the recorded values."""
        means = np.array(self._rows).mean(axis=0).tolist()
        return SideFigures(*means)


def _course(fork: World, question: SideQuestion, *, has: bool) -> SideFigures:
    # No VM may leave the node during the comparison.
    fork.cluster.put(LoadWatch())
    told = _Watcher(question)
    if question.is_busy:
        for vm in _compared(fork, question):
            run.apply(fork, SetLoad(vm.id, _busy(vm, question.subject)), told)
    if question.subject is SideSubject.SLAT:
        node = fork.cluster.nodes[question.node]
        node = replace(node, processor=replace(node.processor, slat=has))
        fork.cluster.put(node)
        fork.guests.rebuild(node.id, node.processor, fork.cluster.profile.limits)
    else:
        for vm in _compared(fork, question):
            register.keep_vm(fork, replace(vm, guest=replace(vm.guest, integration_components=has)))
    run.advance_to(fork, fork.now_ns + nanoseconds(SECONDS), told)
    return told.figures()


def _compared(fork: World, question: SideQuestion) -> list[VirtualMachine]:
    """Return the guests whose load and drivers are set: all on the node, or the selected one."""
    vms = fork.cluster.vms
    if question.vm is not None:
        return [vms[question.vm]]
    return [vms[vm] for vm in fork.cluster.vms_on(question.node) if vms[vm].is_running]


def _busy(vm: VirtualMachine, subject: SideSubject) -> Load:
    if subject is SideSubject.SLAT:
        return replace(vm.load, cpu=LoadCurve(level=1.0))
    return replace(
        vm.load,
        disk_iops=LoadCurve(level=BUSY_IOPS),
        network_bytes_per_second=LoadCurve(level=BUSY_BYTES_PER_SECOND),
    )
