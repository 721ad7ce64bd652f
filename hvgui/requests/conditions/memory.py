"""The conditions of Dynamic Memory. `checks/memory_checks.py` and `memory_warnings.py` decide on them."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.guests import is_linux
from hvgui.cluster.values.units import MEMORY_STEP_BYTES, format_bytes
from hvgui.requests.checks.memory.memory_checks import is_resized_while_running, lowers_minimum, takes_more_memory
from hvgui.requests.checks.memory.memory_shortage import (
    DEMAND_ABOVE_LIMIT,
    UNMET_DEMAND,
    MemoryShortage,
    find_shortage,
)
from hvgui.requests.checks.memory.memory_warnings import LINUX_MINIMUM_BYTES, LINUX_STEP_BYTES
from hvgui.requests.checks.memory.surplus_warnings import WAITING_SURPLUS
from hvgui.requests.conditions.condition import Condition, Fix, Handling, JobConditions
from hvgui.requests.core.problems import Problem
from hvgui.requests.vms.memory_and_processors import SetMemory

# When a condition applies


def _is_dynamic(_cluster: Cluster, request: SetMemory) -> bool:
    return request.settings.dynamic


def _is_resized(cluster: Cluster, request: SetMemory) -> bool:
    return is_resized_while_running(cluster.vms[request.vm], request.settings)


def _changes_running_memory(cluster: Cluster, request: SetMemory) -> bool:
    return request.settings.dynamic or _is_resized(cluster, request)


def _may_be_dynamic_linux(cluster: Cluster, request: SetMemory) -> bool:
    vm = cluster.vms[request.vm]
    may_be_linux = is_linux(vm.guest) or not source_of(cluster, RecordFact.GUEST_SYSTEM, vm).is_known
    return request.settings.dynamic and may_be_linux


def _takes_more(cluster: Cluster, request: SetMemory) -> bool:
    return takes_more_memory(cluster.vms[request.vm].memory.settings, request.settings)


def _lowers_minimum(cluster: Cluster, request: SetMemory) -> bool:
    return lowers_minimum(cluster.vms[request.vm].memory.settings, request.settings)


# Fixes


def _with_settings(label: str, request: SetMemory, settings: MemorySettings) -> Fix:
    return Fix(label, instead=SetMemory(request.vm, settings))


def _rounded_up(settings: MemorySettings, step_bytes: int) -> MemorySettings:
    def rounded(size_bytes: int) -> int:
        return size_bytes + -size_bytes % step_bytes

    return replace(
        settings,
        startup_bytes=rounded(settings.startup_bytes),
        minimum_bytes=rounded(settings.minimum_bytes),
        maximum_bytes=rounded(settings.maximum_bytes),
    )


def _fix_sizes(_cluster: Cluster, request: SetMemory, problem: Problem) -> Fix | None:
    settings = request.settings
    if problem.code == "memory-step":
        return _with_settings("Round up", request, _rounded_up(settings, MEMORY_STEP_BYTES))
    if problem.code != "memory-order":
        return None
    if settings.least_bytes > settings.startup_bytes:
        return _with_settings("Lower the minimum", request, replace(settings, minimum_bytes=settings.startup_bytes))
    return _with_settings("Raise the maximum", request, replace(settings, maximum_bytes=settings.startup_bytes))


def _use_static_memory(_cluster: Cluster, request: SetMemory, problem: Problem) -> Fix | None:
    # Static memory may not fit a NUMA node either.
    if not request.settings.dynamic or problem.code == "numa":
        return None
    return _with_settings("Use static memory", request, replace(request.settings, dynamic=False))


def _fix_for_linux(_cluster: Cluster, request: SetMemory, problem: Problem) -> Fix | None:
    settings = request.settings
    if problem.code == "linux-memory-step":
        return _with_settings("Round up", request, _rounded_up(settings, LINUX_STEP_BYTES))
    if settings.startup_bytes < LINUX_MINIMUM_BYTES:
        return None
    label = f"Keep {format_bytes(LINUX_MINIMUM_BYTES)}"
    return _with_settings(label, request, replace(settings, minimum_bytes=LINUX_MINIMUM_BYTES))


def offer_cure(shortage: MemoryShortage | None) -> Fix | None:
    """Return the fix that raises a VM's limit above its peak demand."""
    if shortage is None or shortage.cure is None:
        return None
    return Fix(shortage.cure_label, instead=SetMemory(shortage.vm.id, shortage.cure))


def _raise_limit(cluster: Cluster, request: SetMemory, _problem: Problem) -> Fix | None:
    return offer_cure(find_shortage(cluster, cluster.vms[request.vm], request.settings))


_CONDITIONS: tuple[Condition[SetMemory], ...] = (
    Condition(
        "Y1",
        "The VM is off, or the change is allowed while it runs",
        Handling.REFUSES,
        "Shut it down, or let the dialog restart it.",
        codes=("vm-not-off",),
    ),
    Condition(
        "Y2",
        "The minimum, startup and maximum are valid, and multiples of 2 MB",
        Handling.REFUSES,
        "Correct them. Odd sizes are rounded up.",
        codes=("memory-range", "memory-order", "memory-step", "weight-step"),
        fix=_fix_sizes,
    ),
    Condition(
        "Y3",
        "No assigned device or GPU partition needs static memory",
        Handling.REFUSES,
        "Use static memory.",
        codes=("assigned-device", "gpu-minimum-memory"),
        applies=_is_dynamic,
        fix=_use_static_memory,
    ),
    Condition(
        "Y4",
        "Hyper-V doesn't run in the guest",
        Handling.WARNS,
        "Use static memory, and change it while the VM is off.",
        codes=("nested-memory", "nested-resize"),
        applies=_changes_running_memory,
        fix=_use_static_memory,
    ),
    Condition(
        "Y5",
        "The guest's Dynamic Memory driver responds",
        Handling.WARNS,
        "Give the VM enough startup memory, or update the guest.",
        codes=("no-integration-components", "silent-memory-driver", "stuck-memory", "no-heartbeat", "silent-service"),
        applies=_is_dynamic,
    ),
    Condition(
        "Y6",
        "A Linux guest has multiples of 128 MB, and its minimum isn't lowered too far",
        Handling.WARNS,
        "Round the sizes, and keep the minimum of its distribution.",
        codes=("linux-memory-step", "linux-memory-minimum"),
        applies=_may_be_dynamic_linux,
        fix=_fix_for_linux,
    ),
    Condition(
        "Y7",
        "The guest's applications support Dynamic Memory",
        Handling.CANNOT_KNOW,
        "Use static memory for Exchange and Kubernetes. Give SQL Server a limit, and a buffer of 5 %.",
        codes=("applications",),
        applies=_changes_running_memory,
    ),
    Condition(
        "Y8",
        "The VM fits into one NUMA node",
        Handling.WARNS,
        "Use static memory.",
        codes=("no-virtual-numa", "held-to-numa-node", "numa"),
        applies=_is_dynamic,
        fix=_use_static_memory,
    ),
    Condition(
        "Y9",
        "The node can meet the demands of all its VMs",
        Handling.FORECASTS,
        "Lower maximums, or move VMs to other nodes.",
        codes=(UNMET_DEMAND,),
        applies=_is_dynamic,
        on_host="The host can meet the demands of all its VMs",
    ),
    Condition(
        "Y10",
        "The new sizes leave room for a failover",
        Handling.FORECASTS,
        "Enter smaller sizes, or add memory to the nodes.",
        codes=("vm-too-large",),
        applies=_takes_more,
        needs_cluster=True,
    ),
    Condition(
        "Y11",
        "The VM's memory file has room for what the change adds",
        Handling.REFUSES,
        "Free some space on its volume.",
        codes=("no-room", "memory-file-room"),
        applies=_takes_more,
    ),
    Condition(
        "Y12",
        "The guest and its node can take the new size of static memory",
        Handling.REFUSES,
        "Shut the VM down first, or make room on its node.",
        codes=("memory", "memory-in-use", "memory-use-not-read", WAITING_SURPLUS),
        applies=_is_resized,
    ),
    Condition(
        "Y13",
        "The maximum or the static memory covers the guest's peak demand",
        Handling.WARNS,
        "Raise it, with room for the buffer.",
        codes=(DEMAND_ABOVE_LIMIT,),
        fix=_raise_limit,
    ),
    Condition(
        "Y14",
        "A lower minimum leaves the guest enough for its file cache",
        Handling.CANNOT_KNOW,
        "Keep the minimum of a file server well above its demand.",
        codes=("file-cache",),
        applies=_lowers_minimum,
    ),
)

DYNAMIC_MEMORY: JobConditions[SetMemory] = JobConditions("Dynamic Memory", (SetMemory,), _CONDITIONS)
