"""Sizes for a planned lab that nobody has chosen: enough memory, processors and space for its VMs."""

from collections.abc import Collection

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.storage.volume_space import StoragePlace, growth_ahead
from hvgui.cluster.rules.vms.workloads import WORKLOADS
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.lab_plan import LabPlan
from hvgui.exchange.building.new_lab import (
    can_disks_outgrow_volumes,
    layout_of,
    max_vcpus_per_node,
    plan_problems,
    roomy_volume_bytes,
)
from hvgui.requests.checks.disks.disk_plan import overcommitted_text

_MEMORY_SIZES_GIB = (16, 32, 48, 64, 96, 128, 192, 256, 384, 512, 768, 1024, 1536, 2048, 3072, 4096, 6144, 8192)
_FULLEST_SHARE = 0.85
"""Leaves room for the host's reserve, and for the gaps between large VMs."""
_SOCKETS = (2, 4, 8)
_DRIVE_SIZES_BYTES = (7_680 * 10**9, 15_360 * 10**9, 30_720 * 10**9)


def with_sizes_that_fit(plan: LabPlan, given: Collection[str]) -> LabPlan:
    """Return the plan with larger sizes where those that weren't `given` would have it refused or warned of.

    `given` are names of the plan's fields. A plan without either stays as it is.
    """
    if not _has_only_problems_of_size(plan):
        return plan
    if "memory_bytes" not in given and layout_of(plan).homeless:
        plan = _with_more_memory(plan)
    if "sockets" not in given and not _has_enough_processors(plan):
        plan = _with_more_sockets(plan)
    if "volume_bytes" not in given and _lacks_space(plan):
        plan = replace(plan, volume_bytes=roomy_volume_bytes(plan))
    if "drive_bytes" not in given and _has_problem(plan, "drives"):
        larger = (replace(plan, drive_bytes=size) for size in _DRIVE_SIZES_BYTES)
        plan = next((other for other in larger if not plan_problems(other)), plan)
    return plan


def _has_only_problems_of_size(plan: LabPlan) -> bool:
    """The VMs of a plan with other mistakes can't even be placed."""
    fields = {problem.field for problem in plan_problems(plan)}
    if not fields:
        return can_disks_outgrow_volumes(plan)
    if not fields <= {"machines", "volume_bytes", "drives"}:
        return False
    has_known_kinds = all(group.kind in WORKLOADS for group in plan.machines)
    return has_known_kinds and _vm_count(plan) <= PROFILES[plan.profile].limits.vms


def _lacks_space(plan: LabPlan) -> bool:
    if _has_problem(plan, "volume_bytes"):
        return True
    return not _has_problem(plan, "machines") and can_disks_outgrow_volumes(plan)


def _has_problem(plan: LabPlan, field: str) -> bool:
    return any(problem.field == field for problem in plan_problems(plan))


def _vm_count(plan: LabPlan) -> int:
    return sum(group.count for group in plan.machines)


def _with_more_memory(plan: LabPlan) -> LabPlan:
    """Let the VMs fit if a node fails or, where the platform doesn't allow that much, on all nodes."""
    allowed = [
        replace(plan, memory_bytes=size_gib * GIB)
        for size_gib in _MEMORY_SIZES_GIB
        if plan.memory_bytes < size_gib * GIB <= PROFILES[plan.profile].limits.host_memory_bytes
    ]
    return next((larger for larger in allowed if _can_lose_a_node(larger)), allowed[-1] if allowed else plan)


def _can_lose_a_node(plan: LabPlan) -> bool:
    needed_bytes = sum(WORKLOADS[group.kind].memory_gib[0] * GIB * group.count for group in plan.machines)
    return needed_bytes <= _FULLEST_SHARE * plan.memory_bytes * max(1, plan.nodes - 1)


def _has_enough_processors(plan: LabPlan) -> bool:
    return max(layout_of(plan).vcpus) <= max_vcpus_per_node(plan)


def _with_more_sockets(plan: LabPlan) -> LabPlan:
    larger = (replace(plan, sockets=sockets) for sockets in _SOCKETS if sockets > plan.sockets)
    fitting = (other for other in larger if _has_enough_processors(other) and not _has_problem(other, "processor"))
    return next(fitting, plan)


def proposed_memory_bytes(plan: LabPlan) -> int | None:
    """Return a usual size of memory with which the VMs fit if a node fails. None: more memory isn't the cure."""
    if _vm_count(plan) > PROFILES[plan.profile].limits.vms:
        return None
    if not layout_of(replace(plan, nodes=max(1, plan.nodes - 1))).homeless:
        return None
    larger = _with_more_memory(plan)
    if larger == plan or not _can_lose_a_node(larger) or _has_problem(larger, "machines"):
        return None
    return larger.memory_bytes


def with_roomy_volumes(plan: LabPlan) -> LabPlan:
    """Return the plan with a size for volumes that have none, which leaves room for more disks and checkpoints."""
    if plan.volume_bytes or not plan.shared_volumes or plan_problems(plan):
        return plan
    return replace(plan, volume_bytes=roomy_volume_bytes(plan))


def growth_warning(plan: LabPlan, cluster: Cluster) -> str:
    """Return the warning that the disks of a planned lab can outgrow a volume, or an empty string."""
    if not can_disks_outgrow_volumes(plan):
        return ""
    figures = [
        (volume.name, growth_ahead(cluster, StoragePlace(volume.id)), volume.size_bytes - volume.used_bytes)
        for volume in cluster.volumes.values()
    ]
    name, growth_bytes, free_bytes = max(figures, key=lambda figure: figure[1] - figure[2])
    return overcommitted_text(name, growth_bytes, free_bytes)
