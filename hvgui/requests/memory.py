"""The request that changes a VM's memory: startup, minimum, maximum, buffer and weight, static or dynamic."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.dynamic_memory import why_it_stands
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.memory import MemorySettings
from hvgui.cluster.releases import LARGE_VM_VERSION, RESIZED_MEMORY_VERSION, has_version, version_of
from hvgui.cluster.units import MIB, format_bytes
from hvgui.requests.free_vm import FreeVmRequest
from hvgui.requests.host_rules import restarts_to_move
from hvgui.requests.powershell import on_vm, truth
from hvgui.requests.problems import Problem, warning
from hvgui.requests.vm_versions import older_version

LEAST_BYTES = 32 * MIB
BUFFER_PERCENT = (5, 2000)
WEIGHT = (0, 10_000)
"""Ranges of buffer and memory weight, both ends included (Set-VMMemory; WMI)."""
_AT_REST = (VmState.OFF, VmState.CRITICAL)
_SYSTEMS_BEFORE_2016 = (
    *(f"Windows Server {release}" for release in ("2003", "2008", "2012")),
    *(f"Windows {name}" for name in ("2000", "NT", "XP", "Vista", "7", "8")),
)
"""Guests that can't have memory added or removed while they run."""


class SetMemory(FreeVmRequest, frozen=True, tag="set-memory"):
    """Change the memory settings of a VM. Buffer and weight can always be changed, and the limits of a running VM from
    2012 on."""

    title_text = "Change the memory of {vm}"

    settings: MemorySettings

    leaves_files: ClassVar[bool] = True

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        found = (*_figures(cluster, vm, self.settings), *_platform(cluster, vm, self.settings))
        return found or (*_while_it_runs(cluster, vm, self.settings), *_notes(cluster, vm, self.settings))

    def powershell(self, cluster: Cluster) -> str:
        settings = self.settings
        startup, least, most = (
            size // MIB for size in (settings.startup_bytes, settings.least_bytes, settings.most_bytes)
        )
        command = f"Set-VMMemory -StartupBytes {startup}MB -DynamicMemoryEnabled {truth(settings.dynamic)}"
        by_hand = f"In its settings under Memory, set the startup RAM to {startup} MB"
        if settings.dynamic:
            command += f" -MinimumBytes {least}MB -MaximumBytes {most}MB -Buffer {settings.buffer_percent}"
            command += f" -Priority {settings.weight // 100}"
            by_hand += f", the maximum RAM to {most} MB and the memory buffer to {settings.buffer_percent} %"
        if _needs_wmi(cluster, settings):
            by_hand += f". Then set the Reservation of its memory to {least} MB through WMI"
        return on_vm(cluster, self.vm, command, f"{by_hand}.")


def _figures(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Check that each value is valid, and that the startup memory is between minimum and maximum."""
    limit = cluster.profile.limits.memory_bytes_of(vm.generation)
    sizes = (("startup", settings.startup_bytes), ("minimum", settings.least_bytes), ("maximum", settings.most_bytes))
    for name, size in sizes:
        if not LEAST_BYTES <= size <= limit:
            text = (
                f"The {name} memory of {vm.name} can't be {format_bytes(size)}. Windows Server {cluster.profile.title} "
                "supports"
            )
            text = f"{text} {format_bytes(LEAST_BYTES)} to {format_bytes(limit)}"
            is_less = limit < cluster.profile.limits.memory_per_vm_bytes
            yield Problem("memory-range", f"{text} in generation 1." if is_less else f"{text}.")
    older = cluster.profile.limits.memory_bytes_of(1)
    if older < max(size for _, size in sizes) <= limit and not has_version(cluster, vm, LARGE_VM_VERSION):
        yield older_version(cluster, vm, f"more than {format_bytes(older)} of memory", LARGE_VM_VERSION)
    because = f"because its startup memory is {format_bytes(settings.startup_bytes)}."
    if settings.least_bytes > settings.startup_bytes:
        text = f"The minimum memory of {vm.name} can't be {format_bytes(settings.least_bytes)} {because}"
        yield Problem("memory-order", text, "Increase the startup memory, or decrease the minimum.")
    if settings.most_bytes < settings.startup_bytes:
        text = f"The maximum memory of {vm.name} can't be {format_bytes(settings.most_bytes)} {because}"
        yield Problem("memory-order", text, "Decrease the startup memory, or increase the maximum.")
    for name, value, (least, most) in (
        ("buffer", settings.buffer_percent, BUFFER_PERCENT),
        ("weight", settings.weight, WEIGHT),
    ):
        if not least <= value <= most:
            yield Problem(
                "memory-range", f"The {name} of {vm.name} must be between {least:,} and {most:,}, not {value:,}."
            )


def _platform(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Check that the platform has these settings."""
    name, features = cluster.profile.title, cluster.profile.features
    if not settings.dynamic:
        return
    if restarts_to_move(vm):
        text = f"{vm.name} can't use Dynamic Memory because it has {vm.devices[0].name} of its node alone."
        yield Problem("assigned-device", text, "Remove the device first.")
    if not features.dynamic_memory:
        text = f"{vm.name} can't use Dynamic Memory because Windows Server {name} doesn't support it."
        yield Problem(
            "no-dynamic-memory", text, "Use static memory, or a lab with Windows Server 2008 R2 SP1 or later."
        )


def _while_it_runs(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Return what can't be changed while the VM isn't off."""
    before = vm.memory.settings
    if vm.state in _AT_REST:
        return
    if resizes_while_running(cluster, vm) and not settings.dynamic:
        yield from _more_while_it_runs(cluster, vm, settings)
        return
    off = "Shut it down first. Saving isn't enough." if vm.state is VmState.SAVED else "Shut it down first."
    fixed = [
        what
        for what, changes in (
            ("the memory type", settings.dynamic != before.dynamic),
            ("the startup memory", settings.startup_bytes != before.startup_bytes),
        )
        if changes
    ]
    if fixed:
        why = why_not_resized(cluster, vm) if vm.is_running and not settings.dynamic and not before.dynamic else None
        text = f"Can't change {' and '.join(fixed)} of {vm.name} because it is {label(vm.state)}."
        yield why or Problem("vm-not-off", text, off)
        return
    moved = (settings.least_bytes, settings.most_bytes) != (before.least_bytes, before.most_bytes)
    if not settings.dynamic or not moved:
        return
    if not cluster.profile.features.minimum_memory:
        text = (
            f"Can't change the memory limits of {vm.name} because it is {label(vm.state)}. Windows Server "
            f"{cluster.profile.title} doesn't support this."
        )
        yield Problem("vm-not-off", text, off)
    elif settings.least_bytes > before.least_bytes or settings.most_bytes < before.most_bytes:
        text = (
            f"While {vm.name} is {label(vm.state)}, its minimum memory can only be decreased and its maximum only "
            "increased."
        )
        yield Problem("vm-not-off", text, off)


def resizes_while_running(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a running VM's memory can be changed: fixed memory, from 2016 on, if its guest supports it."""
    can_at_all = cluster.profile.features.resizes_running_memory and vm.is_running and not vm.memory.settings.dynamic
    return can_at_all and why_not_resized(cluster, vm) is None


def why_not_resized(cluster: Cluster, vm: VirtualMachine) -> Problem | None:
    """Return what prevents resizing a running VM's fixed memory. None: nothing, apart from the release."""
    if not cluster.profile.features.resizes_running_memory:
        return None
    text = f"Can't change the memory of {vm.name} while it's running because"
    if not has_version(cluster, vm, RESIZED_MEMORY_VERSION):
        needed = f"{RESIZED_MEMORY_VERSION:.1f} or later"
        text = f"{text} that needs configuration version {needed}, and it has {version_of(cluster, vm):.1f}."
        return Problem("vm-not-off", text, "Shut it down first. Then you can update its configuration version, too.")
    if not vm.guest.integration_components:
        text = f"{text} integration services aren't installed in its guest."
        return Problem("vm-not-off", text, "Shut it down first.")
    if any(vm.guest.system.startswith(old) for old in _SYSTEMS_BEFORE_2016):
        text = f"{text} {vm.guest.system} doesn't support that. Windows 10, Windows Server 2016 and later do."
        return Problem("vm-not-off", text, "Shut it down first.")
    return None


def _more_while_it_runs(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Check that the node has enough free memory if a running VM is to get more."""
    more, free = settings.startup_bytes - vm.assigned_bytes, max(0, cluster.free_bytes_on(vm.owner))
    if more > free:
        node = cluster.nodes[vm.owner].name
        text = f"Can't give {vm.name} {format_bytes(more)} more memory: {node} has {format_bytes(free)} free."
        yield Problem("memory", text, "Enter less, or move another virtual machine away first.")
    used = round(vm.load.memory.usual * vm.memory.settings.startup_bytes)
    if more < 0 and settings.startup_bytes < used:
        text = f"Can't take so much memory from {vm.name} while it's running: its guest uses {format_bytes(used)}."
        yield Problem("memory-in-use", text, "Enter more, or shut it down first.")


def _needs_wmi(cluster: Cluster, settings: MemorySettings) -> bool:
    """Return whether the settings have a minimum that Hyper-V Manager of 2008 R2 SP1 has no field for."""
    return not cluster.profile.features.minimum_memory and settings.least_bytes < settings.startup_bytes


def _notes(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    if _needs_wmi(cluster, settings) and settings.least_bytes != vm.memory.settings.least_bytes:
        text = (
            f"On Windows Server {cluster.profile.title}, a minimum below the startup memory can be set only through "
            f"WMI, and {vm.name} can't restart while its node lacks the difference."
        )
        yield warning("no-minimum", text)
    if settings.dynamic and not vm.guest.integration_components:
        text = f"The memory of {vm.name} won't be adjusted because integration services aren't installed in its guest."
        yield warning("no-integration-components", text, "Install the integration services first.")
    elif settings.dynamic and vm.state is VmState.PAUSED:
        yield warning("stands", why_it_stands(cluster, vm))
