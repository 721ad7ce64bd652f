"""Checks for memory settings that Hyper-V refuses, either always or while the VM isn't off.

`setting_problems` and `state_problems` are the entry points. `memory_warnings.py` has the warnings.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import memory_file_place
from hvgui.cluster.rules.versions import LARGE_VM_VERSION, RESIZED_MEMORY_VERSION, has_version, version_of
from hvgui.cluster.rules.vms.memory_surplus import (
    room_bytes_on,
)
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.units import MEMORY_STEP_BYTES, MIB, format_bytes, format_compared_bytes
from hvgui.requests.checks.assumptions import heartbeat_warnings, with_assumed_memory
from hvgui.requests.checks.memory.surplus_warnings import surplus_warning
from hvgui.requests.checks.migration.host_rules import older_version, restarts_to_move, shrinking_problems
from hvgui.requests.checks.storage.storage_checks import memory_file_room
from hvgui.requests.core.lack_of_room import LackOfMemory, LackOfSpace
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.state_remedies import how_to_turn_off

MIN_BYTES = 32 * MIB
BUFFER_PERCENT = (5, 2000)
WEIGHT = (0, 10_000)
"""Ranges of buffer and memory weight, both ends included (Set-VMMemory; WMI)."""
_SYSTEMS_BEFORE_2016 = (
    *(f"Windows Server {release}" for release in ("2003", "2008", "2012")),
    *(f"Windows {name}" for name in ("2000", "NT", "XP", "Vista", "7", "8")),
)
"""Guests that can't have memory added or removed while they run."""
_SHUT_DOWN = "Shut it down first."


def sizes_by_name(settings: MemorySettings) -> dict[str, int]:
    """Return the sizes that count, by the word that a sentence uses for each."""
    if not settings.dynamic:
        return {"startup": settings.startup_bytes}
    return {"startup": settings.startup_bytes, "minimum": settings.least_bytes, "maximum": settings.most_bytes}


def setting_problems(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Check that the VM can have these settings at all."""
    yield from _size_problems(cluster, vm, settings)
    yield from _order_problems(vm, settings)
    yield from _range_problems(vm, "buffer", settings.buffer_percent, BUFFER_PERCENT)
    yield from _range_problems(vm, "weight", settings.weight, WEIGHT)
    if settings.dynamic:
        yield from _dynamic_memory_problems(cluster, vm, settings)


def _size_problems(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    limits = cluster.profile.limits
    limit_bytes = limits.memory_bytes_of(vm.generation)
    for name, size_bytes in sizes_by_name(settings).items():
        if not MIN_BYTES <= size_bytes <= limit_bytes:
            size, limit = format_compared_bytes(size_bytes, limit_bytes)
            supported = f"{cluster.profile.product} supports {format_bytes(MIN_BYTES)} to {limit}"
            if limit_bytes < limits.memory_per_vm_bytes:
                supported += " in generation 1"
            yield Problem("memory-range", f"The {name} memory of {vm.name} can't be {size}. {supported}.")
    older_limit_bytes = limits.memory_bytes_of(1)
    if older_limit_bytes < settings.most_bytes <= limit_bytes and not has_version(cluster, vm, LARGE_VM_VERSION):
        yield older_version(cluster, vm, f"more than {format_bytes(older_limit_bytes)} of memory", LARGE_VM_VERSION)


def rounded_up(size_bytes: int) -> int:
    """Return the next size of memory that Hyper-V takes."""
    return size_bytes + -size_bytes % MEMORY_STEP_BYTES


def _changed_sizes(vm: VirtualMachine, settings: MemorySettings) -> dict[str, int]:
    old_sizes = sizes_by_name(vm.memory.settings)
    return {name: size for name, size in sizes_by_name(settings).items() if size != old_sizes.get(name)}


def rounded_settings(vm: VirtualMachine, settings: MemorySettings) -> MemorySettings:
    """Return the settings that a VM gets. Sizes that it keeps aren't sent to Hyper-V, so they stay as they are."""
    changed = _changed_sizes(vm, settings).values()

    def rounded(size_bytes: int) -> int:
        # By value, so that equal sizes stay equal and in order.
        return rounded_up(size_bytes) if size_bytes in changed else size_bytes

    return replace(
        settings,
        startup_bytes=rounded(settings.startup_bytes),
        minimum_bytes=rounded(settings.minimum_bytes),
        maximum_bytes=rounded(settings.maximum_bytes),
    )


def rounding_warnings(vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Warn of each size that `rounded_settings` changes."""
    for name, size_bytes in _changed_sizes(vm, settings).items():
        yield from odd_size_warnings(vm.name, name, size_bytes)


def odd_size_warnings(vm_name: str, name: str, size_bytes: int) -> Iterator[Problem]:
    """Warn if one of the `sizes_by_name` is rounded up."""
    if size_bytes % MEMORY_STEP_BYTES:
        size = f"{rounded_up(size_bytes) // MIB:,} MB"
        text = f"The {name} memory of {vm_name} is rounded up to {size}, because Hyper-V only takes multiples of 2 MB."
        yield warning("memory-step", text, f"Enter {size}.", subject=name)


def _order_problems(vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    if settings.least_bytes > settings.startup_bytes:
        minimum, startup = format_compared_bytes(settings.least_bytes, settings.startup_bytes)
        text = f"The minimum memory of {vm.name} can't be {minimum} because its startup memory is {startup}."
        yield Problem("memory-order", text, "Increase the startup memory, or decrease the minimum.")
    if settings.most_bytes < settings.startup_bytes:
        maximum, startup = format_compared_bytes(settings.most_bytes, settings.startup_bytes)
        text = f"The maximum memory of {vm.name} can't be {maximum} because its startup memory is {startup}."
        yield Problem("memory-order", text, "Decrease the startup memory, or increase the maximum.")


def _range_problems(vm: VirtualMachine, name: str, value: int, allowed: tuple[int, int]) -> Iterator[Problem]:
    least, most = allowed
    if not least <= value <= most:
        yield Problem("memory-range", f"The {name} of {vm.name} must be between {least:,} and {most:,}, not {value:,}.")


def _dynamic_memory_problems(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    refusal = f"{vm.name} can't use Dynamic Memory because"
    if restarts_to_move(vm):
        text = f"{refusal} it has {vm.devices[0].name} of its node for its exclusive use."
        yield Problem("assigned-device", text, "Remove the device first.")
    yield from shrinking_problems(vm, settings)
    if not cluster.profile.features.dynamic_memory:
        text = f"{refusal} {cluster.profile.product} doesn't support it."
        remedy = "Use static memory, or a lab with Windows Server 2008 R2 SP1 or later."
        yield Problem("no-dynamic-memory", text, remedy)


# What can change while the VM isn't off


def state_problems(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Check that the change is possible in the VM's present state."""
    if vm.state in (VmState.OFF, VmState.CRITICAL):
        return
    if is_resized_while_running(vm, settings) and cluster.profile.features.resizes_running_memory:
        yield from _resizing_problems(cluster, vm, settings.startup_bytes)
        return
    reason = _why_off_is_needed(cluster, vm, settings)
    if reason and vm.state is VmState.SAVED:
        yield Problem("vm-not-off", reason, f"{how_to_turn_off(cluster, vm)} Saving isn't enough.")
    elif reason:
        yield Problem("vm-not-off", reason, how_to_turn_off(cluster, vm))


def _why_off_is_needed(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> str:
    before = vm.memory.settings
    because = f"of {vm.name} because it is {vm_state_words(cluster, vm)}."
    fixed_parts = []
    if settings.dynamic != before.dynamic:
        fixed_parts.append("the memory type")
    if settings.startup_bytes != before.startup_bytes:
        fixed_parts.append("the startup memory")
    if fixed_parts:
        return f"Can't change {' and '.join(fixed_parts)} {because}"
    if sizes_by_name(settings) == sizes_by_name(before):
        return ""
    if vm.state is VmState.SAVED:
        return f"Can't change the memory limits {because}"
    if not cluster.profile.features.minimum_memory:
        return f"Can't change the memory limits {because} {cluster.profile.product} doesn't support this."
    if settings.least_bytes > before.least_bytes or settings.most_bytes < before.most_bytes:
        allowed = "its minimum memory can only be decreased and its maximum only increased"
        return f"While {vm.name} is {vm_state_words(cluster, vm)}, {allowed}."
    return ""


def is_resized_while_running(vm: VirtualMachine, settings: MemorySettings) -> bool:
    """Return whether the settings give a running VM another amount of static memory."""
    before = vm.memory.settings
    stays_static = not before.dynamic and not settings.dynamic
    return vm.is_running and stays_static and settings.startup_bytes != before.startup_bytes


def resizes_while_running(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a running VM's memory can be changed: static memory, from 2016 on, if its guest supports it."""
    can_at_all = cluster.profile.features.resizes_running_memory and vm.is_running and not vm.memory.settings.dynamic
    return can_at_all and why_not_resized(cluster, vm) is None


def why_not_resized(cluster: Cluster, vm: VirtualMachine) -> Problem | None:
    """Return what prevents resizing a running VM's static memory. None: nothing, apart from the release."""
    if not cluster.profile.features.resizes_running_memory:
        return None
    refusal = f"Can't change the memory of {vm.name} while it's running because"
    if not has_version(cluster, vm, RESIZED_MEMORY_VERSION):
        needed = f"{RESIZED_MEMORY_VERSION:.1f} or later"
        text = f"{refusal} that needs configuration version {needed}, and it has {version_of(cluster, vm):.1f}."
        return Problem("vm-not-off", text, f"{_SHUT_DOWN} Then you can update its configuration version, too.")
    if not vm.guest.integration_components:
        return Problem("vm-not-off", f"{refusal} integration services aren't installed in its guest.", _SHUT_DOWN)
    if vm.guest.system.startswith(_SYSTEMS_BEFORE_2016):
        text = f"{refusal} {vm.guest.system} doesn't support that. Windows 10, Windows Server 2016 and later do."
        return Problem("vm-not-off", text, _SHUT_DOWN)
    return None


def _resizing_problems(cluster: Cluster, vm: VirtualMachine, size_bytes: int) -> Iterator[Problem]:
    refusal = why_not_resized(cluster, vm)
    if refusal is not None:
        yield refusal
        return
    more_bytes = size_bytes - vm.assigned_bytes
    free_bytes = max(0, cluster.free_bytes_on(vm.owner))
    more, free = format_compared_bytes(more_bytes, free_bytes)
    if free_bytes < more_bytes <= room_bytes_on(cluster, vm.owner):
        yield surplus_warning(f"{vm.name} only gets {more} more memory", subject=vm.name)
    elif more_bytes > free_bytes:
        text = f"Can't give {vm.name} {more} more memory: {cluster.nodes[vm.owner].name} has {free} free."
        remedy = "Enter a smaller size, or move another virtual machine off the node first."
        refusal = LackOfMemory("memory", text, remedy, node=vm.owner, needed_bytes=more_bytes, free_bytes=free_bytes)
        yield with_assumed_memory(cluster, vm, vm.owner, more_bytes - cluster.free_bytes_on(vm.owner), refusal)
    place = memory_file_place(cluster, vm)
    if place is not None and (file_room := memory_file_room(cluster, vm)):
        name, room_bytes = file_room
        if more_bytes > room_bytes:
            text = f"Can't give {vm.name} {more} more memory: {name} has no room for its memory file."
            remedy = "Free some space, or enter a smaller size."
            yield LackOfSpace("no-room", text, remedy, place=place, needed_bytes=more_bytes, free_bytes=room_bytes)
    yield from heartbeat_warnings(vm, "its memory can't be changed while it runs")
    if more_bytes < 0:
        yield from _removal_problems(cluster, vm, size_bytes)


def _removal_problems(cluster: Cluster, vm: VirtualMachine, size_bytes: int) -> Iterator[Problem]:
    used_bytes = round(min(1.0, vm.load.memory.usual) * vm.memory.settings.startup_bytes)
    if source_of(cluster, Input.MEMORY_DEMAND, vm).is_guess:
        text = f"It isn't known how much memory {vm.name} has in use, and Hyper-V only removes what is free."
        yield warning("memory-use-not-read", text, "Look that up in the guest first.", subject=vm.name)
    elif size_bytes < used_bytes:
        used = format_bytes(used_bytes)
        text = f"Can't remove that much memory from {vm.name} while it's running: its guest uses {used}."
        yield Problem("memory-in-use", text, "Enter a larger size, or shut it down first.")


def lowers_minimum(before: MemorySettings, after: MemorySettings) -> bool:
    """Return whether new settings let the balloon take a guest further down than before."""
    return after.dynamic and after.least_bytes < before.least_bytes


def takes_more_memory(before: MemorySettings, after: MemorySettings) -> bool:
    """Return whether new settings can leave the cluster less memory in reserve."""
    return (
        after.startup_bytes > before.startup_bytes
        or after.least_bytes > before.least_bytes
        or after.most_bytes > before.most_bytes
        or after.buffer_percent > before.buffer_percent
    )
