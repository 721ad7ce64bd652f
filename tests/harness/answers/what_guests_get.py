"""Finds out how a lab fares without asking any rule: nodes and sites fail on copies, and the clock runs."""

import math
from collections import defaultdict
from typing import NamedTuple

from hvgui import Lab
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.values.units import MIB
from hvgui.engine.metrics import metrics_sample
from hvgui.lab.what_if.trial import run_trial

_STEPS = 48
_MAX_STEP_HOURS = 1.0

Figures = dict[str, float]
"""By the name of a node, site, SAN or guest. More is worse."""


class Course(NamedTuple):
    """What has happened in a lab from one moment on."""

    figures: dict[StandingQuestion, Figures]
    """The VMs that a failure leaves down, the share of its memory that a guest lacks, and loads as shares."""
    lacks: dict[StandingQuestion, Figures]
    """The largest share of its processors and of its I/O that each guest has wanted and not got."""
    hours_until_pause: float
    """Infinite: no VM has paused for lack of space."""
    hours: float
    step_hours: float
    node_by_guest: dict[str, str]
    has_balanced: bool


def _vms_left_down(lab: Lab, case: WhatIfCase) -> float:
    """A guest that fills its dedicated LUN pauses within the trial, whatever fails, so only those on volumes count."""
    vms = lab.world.cluster.vms
    return sum(vms[fate.vm].disks[0].volume is not None for fate in run_trial(lab.world, case).clustered_down)


def _failure_figures(lab: Lab) -> dict[StandingQuestion, Figures]:
    nodes = [node for node in lab.world.cluster.nodes.values() if node.is_up]
    of_sites = {}
    for site in {node.site for node in nodes} - {""}:
        members = tuple(node.id for node in nodes if node.site == site)
        of_sites[site] = _vms_left_down(lab, WhatIfCase(WhatIfKind.SITE, members, place=site))
    of_nodes = {node.name: _vms_left_down(lab, WhatIfCase(WhatIfKind.CRASH, (node.id,))) for node in nodes}
    return {StandingQuestion.FAILOVER: of_nodes, StandingQuestion.SITE: of_sites}


def _node_by_guest(lab: Lab) -> dict[str, str]:
    cluster = lab.world.cluster
    return {vm.name: cluster.nodes[vm.owner].name for vm in cluster.vms.values()}


class _Peaks:
    """Keeps the worst of each figure."""

    def __init__(self) -> None:
        self.figures: dict[StandingQuestion, Figures] = defaultdict(dict)
        self.lacks: dict[StandingQuestion, Figures] = defaultdict(dict)

    def look_at(self, lab: Lab) -> None:
        cluster = lab.world.cluster
        sample = metrics_sample(lab.world)
        node_loads: Figures = defaultdict(float)
        san_loads: Figures = defaultdict(float)
        for vm in cluster.vms.values():
            if not vm.is_running:
                continue
            if vm.memory.settings.dynamic:
                needed_bytes = min(sample.vm_memory_demand_bytes[vm.id], vm.memory.settings.most_bytes)
                lack = _lacking_share(needed_bytes, vm.assigned_bytes + MIB)
                _keep_worst(self.figures[StandingQuestion.MEMORY], {vm.name: lack})
            node = cluster.nodes[vm.owner]
            wanted_share = sample.vm_cpu_wanted_share[vm.id]
            node_loads[node.name] += wanted_share * vm.vcpus / node.processor.logical
            lack = _lacking_share(wanted_share, sample.vm_cpu_share[vm.id])
            _keep_worst(self.lacks[StandingQuestion.PROCESSORS], {vm.name: lack})
            if (volume := vm.disks[0].volume) is not None:
                san = cluster.sans[cluster.luns[cluster.volumes[volume].lun].san]
                san_loads[san.name] += sample.vm_iops_wanted[vm.id] / san.iops
                lack = _lacking_share(sample.vm_iops_wanted[vm.id], sample.vm_iops[vm.id])
                _keep_worst(self.lacks[StandingQuestion.STORAGE], {vm.name: lack})
        for node in cluster.nodes.values():
            # The host itself works for its guests too.
            busy_share = sample.node_cpu_share[node.id]
            node_loads[node.name] = max(node_loads[node.name], busy_share)
        _keep_worst(self.figures[StandingQuestion.PROCESSORS], node_loads)
        _keep_worst(self.figures[StandingQuestion.STORAGE], san_loads)


def _lacking_share(wanted: float, got: float) -> float:
    return max(0.0, 1.0 - got / wanted) if wanted > 0.0 else 0.0


def _keep_worst(worst: Figures, figures: Figures) -> None:
    for name, figure in figures.items():
        worst[name] = max(worst.get(name, 0.0), float(figure))


def run_course(lab: Lab, hours: float) -> Course:
    """Try each failure, and then let so many hours pass on a copy, or fewer if a VM pauses for lack of space."""
    peaks = _Peaks()
    peaks.figures.update(_failure_figures(lab))
    lab = lab.fork()
    node_by_guest = _node_by_guest(lab)
    # A dedicated LUN is only as large as its disk was at first.
    running = [vm.name for vm in lab.vms if vm.is_running and vm.disks[0].volume is not None]
    step_hours = min(hours / _STEPS, _MAX_STEP_HOURS)
    hours_until_pause = math.inf
    for step in range(round(hours / step_hours) if hours else 0):
        lab.run(hours=step_hours)
        if any(not lab.vms[name].is_running and lab.vms[name].task is None for name in running):
            hours_until_pause = (step + 0.5) * step_hours
            break
        peaks.look_at(lab)
    has_balanced = _node_by_guest(lab) != node_by_guest
    return Course(peaks.figures, peaks.lacks, hours_until_pause, hours, step_hours, node_by_guest, has_balanced)
