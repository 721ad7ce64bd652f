"""The settings that the script of a new VM states, because the defaults of New-VM differ from one Windows to the next.

On Windows 10 and 11, a new VM has Dynamic Memory and automatic checkpoints, and on a server it doesn't.
"""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import IntegrationService, start_order_of
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.versions import checkpoint_type
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.requests.checks.storage.storage_checks import storage_pause_seconds
from hvgui.requests.core.powershell import changes, is_2016, quoted, quoted_list, setting
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.vms.settings import (
    CHECKPOINTS_IN_POWERSHELL,
    IN_BIOS,
    START_IN_POWERSHELL,
    STOP_IN_POWERSHELL,
    boot_devices,
)

StatedValues = dict[str, str | int | bool]
"""Values by the name that is both the parameter which sets them and the property which reports them."""

NEEDS_TPM = "needs-tpm"
TOO_SMALL_FOR_GUEST = "too-small-for-guest"


def setting_commands(cluster: Cluster, vm: VirtualMachine, lookup: str) -> Iterator[str]:
    """Yield the commands that give a new VM the settings that the lab shows. `lookup` gets the real VM."""
    yield f"$vm = {lookup}"
    yield _set("Set-VMProcessor", processor_values(cluster, vm))
    yield _set("Set-VMMemory", _memory_values(vm))
    yield _set("Set-VM", general_values(cluster, vm))
    order = start_order_of(vm.generation, vm.start_order)
    if vm.generation == 1:
        yield f"$vm | Set-VMBios -StartupOrder {quoted_list(IN_BIOS[device] for device in order)}"
    else:
        yield f"$vm | Set-VMFirmware -BootOrder {boot_devices(order)}"
    ids = quoted("|".join(service.guid for service in IntegrationService))
    services = f"$vm | Get-VMIntegrationService | Where-Object {{ $_.Id -match {ids} }}"
    yield f"{services} | ForEach-Object {{ $_ | Enable-VMIntegrationService }}"
    if gets_tpm(cluster, vm):
        yield "Set-VMKeyProtector -VM $vm -NewLocalKeyProtector"
        yield "Enable-VMTPM -VM $vm"


def _set(cmdlet: str, values: Mapping[str, object]) -> str:
    return setting(f"$vm | {cmdlet}", changes({}, values))


def processor_values(cluster: Cluster, vm: VirtualMachine) -> StatedValues:
    """Return the values for Set-VMProcessor. The scheduler of a desktop has no weights, reserves or limits."""
    values: StatedValues = {"Count": vm.vcpus, "CompatibilityForMigrationEnabled": vm.processor_compatibility}
    if not cluster.profile.is_desktop:
        values["RelativeWeight"] = vm.scheduling.weight
        values["Reserve"] = vm.scheduling.reserve_percent
        values["Maximum"] = vm.scheduling.limit_percent
    return values


def _memory_values(vm: VirtualMachine) -> StatedValues:
    memory = vm.memory.settings
    values: StatedValues = {"DynamicMemoryEnabled": memory.dynamic}
    if memory.dynamic:  # Otherwise, Set-VMMemory refuses these.
        values["MinimumBytes"] = memory.least_bytes
        values["MaximumBytes"] = memory.most_bytes
        values["Buffer"] = memory.buffer_percent
    values["Priority"] = memory.weight // 100
    return values


def general_values(cluster: Cluster, vm: VirtualMachine) -> StatedValues:
    """Return the values for Set-VM that the release has."""
    values: StatedValues = {"AutomaticStopAction": STOP_IN_POWERSHELL[vm.automatic.stop]}
    if not vm.highly_available:  # Otherwise, the cluster starts it.
        values["AutomaticStartAction"] = START_IN_POWERSHELL[vm.automatic.start]
        values["AutomaticStartDelay"] = round(vm.automatic.delay_seconds)
    if is_2016(cluster):
        values["CheckpointType"] = CHECKPOINTS_IN_POWERSHELL[checkpoint_type(cluster, vm)]
        values["AutomaticCriticalErrorAction"] = "Pause"
        values["AutomaticCriticalErrorActionTimeout"] = round(storage_pause_seconds(cluster, vm) / 60.0)
    if vm.automatic_checkpoints is not None:
        values["AutomaticCheckpointsEnabled"] = vm.automatic_checkpoints
    return values


# What a guest requires


class GuestMinimum(NamedTuple):
    """The smallest VM that an operating system supports."""

    memory_bytes: int = 0
    disk_bytes: int = 0
    vcpus: int = 0


def _is_windows_11(system: str) -> bool:
    return system.casefold().startswith("windows 11")


def minimum_of(system: str) -> GuestMinimum:
    """Return the sizes from Microsoft's "Windows 11 requirements", and zeros for other systems."""
    if _is_windows_11(system):
        return GuestMinimum(memory_bytes=4 * GIB, disk_bytes=64 * GIB, vcpus=2)
    return GuestMinimum()


def guest_size_warnings(vm: VirtualMachine) -> Iterator[Problem]:
    """Warn if a new VM is smaller than its guest requires. One without a disk may get an existing one later."""
    minimum = minimum_of(vm.guest.system)
    needs = []
    if vm.memory.settings.startup_bytes < minimum.memory_bytes:
        needs.append(f"{format_bytes(minimum.memory_bytes)} of memory")
    if any(disk.size_bytes < minimum.disk_bytes for disk in vm.disks):
        needs.append(f"a disk of {format_bytes(minimum.disk_bytes)}")
    if vm.vcpus < minimum.vcpus:
        needs.append(f"{minimum.vcpus} processors")
    if needs:
        text = f"{vm.name} is too small for {vm.guest.system}, whose Setup may refuse it."
        yield warning(TOO_SMALL_FOR_GUEST, text, f"Give it at least {list_names(needs)}.", subject=vm.name)


def _needs_tpm(vm: VirtualMachine) -> bool:
    return _is_windows_11(vm.guest.system)


def _can_have_tpm(cluster: Cluster, vm: VirtualMachine) -> bool:
    return vm.generation == 2 and is_2016(cluster)


def gets_tpm(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether the script adds a virtual TPM. On a cluster, its local key would tie the VM to one node."""
    return _needs_tpm(vm) and _can_have_tpm(cluster, vm) and cluster.is_standalone


def tpm_warnings(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn if the guest of a new VM needs a virtual TPM that the script doesn't add."""
    if not _needs_tpm(vm) or gets_tpm(cluster, vm):
        return
    need = f"Setup of Windows 11 needs a virtual TPM, which {vm.name}"
    if not is_2016(cluster):
        yield warning(
            NEEDS_TPM, f"{need} can't have before Windows Server 2016.", "Select another guest.", subject=vm.name
        )
    elif vm.generation == 1:
        yield warning(NEEDS_TPM, f"{need} can't have in generation 1.", "Select generation 2.", subject=vm.name)
    else:
        text = f"{need} doesn't get, because a node's local key would keep it from migrating."
        yield warning(NEEDS_TPM, text, "Add one with a key whose certificates are on every node.", subject=vm.name)
