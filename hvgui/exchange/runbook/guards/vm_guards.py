"""The PowerShell guards on a VM before and after a runbook step.

Settings are compared whatever the request is. Other guards are registered for a type of request in `guard_tables`.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.protection import guess_base_path
from hvgui.cluster.records.snapshots import Snapshot, files, shown, shown_base
from hvgui.cluster.records.storage import DiskKind, VirtualDisk, base_disk
from hvgui.cluster.records.vm_settings import (
    DeviceKind,
    IntegrationService,
    MoveType,
    start_order_of,
)
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.rules.versions import checkpoint_type
from hvgui.cluster.rules.vms.automatic_checkpoints import (
    checkpoint_merged_by_stop,
    has_made_up_name,
    may_have_automatic_checkpoint,
)
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.windows_paths import parent_folder
from hvgui.exchange.runbook.core.guard import AsRead, BareLine, Checked, Declared, Guard, Lookup, Unseen, as_guard
from hvgui.exchange.runbook.core.guard_tables import VM_NEEDS, VM_RESULTS, VM_STATE_NEEDS
from hvgui.exchange.runbook.core.plan import ONE
from hvgui.exchange.runbook.guards.common_guards import (
    Expected,
    count_is,
    each_of,
    file_is_gone,
    is_listed,
    merge_obstacles,
    new_lines,
    parameter_of,
    value_is,
)
from hvgui.requests.checks.vms.automatic_checkpoints import IS_AUTOMATIC
from hvgui.requests.core.entered_values import (
    confirmed_keys,
    service_key,
)
from hvgui.requests.core.powershell import (
    get_drive,
    get_role,
    get_vm,
    get_vm_resource,
    has_id,
    is_2012,
    is_2016,
    quoted,
    quoted_list,
    vm_by_wmi,
    where_name_is,
    wherever_it_is,
    whole_megabytes,
)
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.failover.failover_policy import MOVE_TYPE_BY_NUMBER
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import RemoveAdapter, SetAdapter
from hvgui.requests.storage.disks import AddController, AddDisks, HardwareRequest, RemoveController, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms import lifecycle
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm, RecordExport
from hvgui.requests.vms.import_script import home_folder
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.new_vm_settings import general_values, gets_tpm, processor_values
from hvgui.requests.vms.settings import (
    CHECKPOINTS_IN_POWERSHELL,
    IN_BIOS,
    START_IN_POWERSHELL,
    STOP_IN_POWERSHELL,
    SYSTEM_CENTER_MARK,
    RenameVm,
    SetNotes,
    boot_devices,
    get_service,
)
from hvgui.requests.vms.snapshots import (
    ApplySnapshot,
    DeleteSnapshot,
    OneSnapshot,
    RenameSnapshot,
    RevertVm,
    TakeSnapshot,
)

_STATES = {
    VmState.RUNNING: ("Running", 2),
    VmState.OFF: ("Off", 3),
    VmState.PAUSED: ("Paused", 32768),
    VmState.SAVED: ("Saved", 32769),
}
"""VM states as the Hyper-V module and as WMI on 2008 R2 report them."""
_NEED_THE_FILES = (
    *(LiveMigrate, QuickMigrate, MoveVm, MoveStorage, HardwareRequest, CloneVm, RecordExport),
    *(TakeSnapshot, ApplySnapshot, RevertVm, DeleteSnapshot),
)
"""Requests whose steps wait while Hyper-V merges the files of their VM, as it does after a backup."""
_DISK_FILES = "@($vm | Get-VMHardDiskDrive | ForEach-Object { $_.Path })"
_BASE = "@('base', $vm.ParentSnapshotId)"
"""The base of a VM, as a value that isn't empty even if it has none."""


def vm_preconditions(request: Request, cluster: Cluster) -> list[Declared]:
    """Return the `preconditions` that concern the VM of a request, if it has one."""
    vm = request.vm_in(cluster)
    if vm is None:
        return []
    early = (as_guard(guard)._replace(is_early=True) for guard in VM_NEEDS.of(request, cluster, vm))
    guards = [*VM_STATE_NEEDS.of(request, cluster, vm), *early]
    if not guards:
        return []
    return [vm_into_variable(cluster, vm), *guards]


def keeps_mark_of_system_center(request: Request, cluster: Cluster) -> Iterator[BareLine]:
    """Yield the guard that new notes drop no ID of System Center. The lab lacks it unless all notes were read."""
    vm = request.vm_in(cluster)
    if not isinstance(request, SetNotes) or vm is None or not is_2012(cluster):
        return
    yield vm_into_variable(cluster, vm)
    marks = f'[regex]::Matches("$($vm.Notes)", {quoted(SYSTEM_CENTER_MARK)})'
    omitted = f"{marks} | Where-Object {{ -not {quoted(request.notes_after(vm.notes))}.Contains($_.Value) }}"
    yield Unseen(count_is(f"texts of System Center that the notes of {vm.name} would lose", omitted, 0))


@VM_STATE_NEEDS.register(*_NEED_THE_FILES)
def _is_not_merging(_request: Request, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    if cluster.nodes[vm.owner].is_up:
        yield Guard("Wait-Merge $vm", merge_obstacles(cluster, vm))


@VM_STATE_NEEDS.register(lifecycle.StartVm)
def _is_not_merging_after_stop(request: Request, cluster: Cluster, vm: VirtualMachine) -> Iterator[Declared]:
    # A start during the merge of an automatic checkpoint can fail.
    if vm.state is VmState.OFF and may_have_automatic_checkpoint(cluster.profile, vm):
        yield from _is_not_merging(request, cluster, vm)


@VM_STATE_NEEDS.register(DeleteVm)
def _is_not_running(_request: DeleteVm, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Checked]:
    # A saved state is only lost where the rehearsal has said so.
    states = ["Off", "OffCritical"] if vm.state is VmState.OFF else ["Off", "Saved", "OffCritical"]
    yield Checked(value_is(f"The state of {vm.name}", "$vm.State", states, "-OneOf"))


@VM_NEEDS.register(DeleteVm, RemoveDisk)
def _has_as_many_disks(_request: Request, _cluster: Cluster, vm: VirtualMachine) -> Iterator[AsRead]:
    if vm.disks:
        yield AsRead(count_is(f"disks of {vm.name}", "$vm | Get-VMHardDiskDrive", len(vm.disks)))


@VM_NEEDS.register(AddController, RemoveController)
def _has_as_many_controllers(_request: Request, _cluster: Cluster, vm: VirtualMachine) -> Iterator[AsRead]:
    # An inventory can lack their number, so the lab may be wrong.
    yield AsRead(count_is(f"SCSI controllers of {vm.name}", "$vm | Get-VMScsiController", vm.scsi_controller_count))


@VM_NEEDS.register(RemoveController)
def _controller_is_empty(_request: Request, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Checked]:
    last = vm.scsi_controller_count - 1
    drives = f"($vm | Get-VMScsiController -ControllerNumber {last}{ONE}).Drives | Where-Object {{ $_ }}"
    yield Checked(count_is(f"drives on SCSI controller {last} of {vm.name}", drives, 0))


@VM_NEEDS.register(SetAdapter, RemoveAdapter)
def _has_as_many_adapters(_request: Request, _cluster: Cluster, vm: VirtualMachine) -> Iterator[AsRead]:
    if len(vm.adapters) > 1:  # they are found by their positions
        yield AsRead(count_is(f"network adapters of {vm.name}", "$vm | Get-VMNetworkAdapter", len(vm.adapters)))


def merged_file(vm: VirtualMachine, disk: VirtualDisk) -> VirtualDisk:
    """Return the file that is left of a disk once all checkpoints of its VM are merged."""
    base = base_disk(files(vm.snapshots, ()), disk)
    # An inventory may lack the files of checkpoints.
    return replace(base, path=guess_base_path(base.path))


@VM_NEEDS.register(OneSnapshot)
def _has_checkpoint(request: OneSnapshot, cluster: Cluster, vm: VirtualMachine) -> Iterator[AsRead]:
    checkpoint = request.found(cluster)
    if checkpoint is not None and has_made_up_name(checkpoint):
        yield AsRead(_automatic_checkpoints_guard(vm))
    elif checkpoint is not None:
        yield from map(AsRead, _guardpoint_guards(vm, [checkpoint.name]))


@VM_NEEDS.register(RevertVm)
def _has_same_base(_request: RevertVm, _cluster: Cluster, vm: VirtualMachine) -> Iterator[AsRead]:
    yield AsRead(_parent_guardpoint_guard(vm))


@VM_STATE_NEEDS.register(ApplySnapshot, RevertVm)
def _save_disk_files(_request: Request, _cluster: Cluster, _vm: VirtualMachine) -> Iterator[Lookup]:
    yield Lookup(f"Save-Value {_DISK_FILES}")


@VM_STATE_NEEDS.register(TakeSnapshot)
def _save_base(_request: Request, _cluster: Cluster, _vm: VirtualMachine) -> Iterator[Lookup]:
    yield Lookup(f"Save-Value {_BASE}")


def vm_result_guards(
    request: Request, old: VirtualMachine | None, before: Cluster, vm: VmId, after: Cluster
) -> list[str]:
    """Return the guards of a VM that a request has changed, created or deleted. `old` is its earlier state."""
    new = after.vms.get(vm)
    if new is None:
        return [] if old is None else list(_is_gone(request, before, old))
    lines = list(_state_guards(request, after, old, new))
    role_lines: list[str] = []
    if old is not None:
        role_lines = new_lines(_role_guards(before, old, (old, new)), _role_guards(after, new, (old, new)))
        if is_2012(after):
            lines += _changed_setting_guards(request, before, old, after, new)
    elif is_2012(after):
        role_lines = list(_role_guards(after, new, (new,)))
        lines += _new_vm_guards(request, after, new)
    lines += VM_RESULTS.of(request, before, new)
    if lines:
        lines.insert(0, vm_into_variable(after, new))
    return lines + role_lines


def _changed_setting_guards(
    request: Request, before: Cluster, old: VirtualMachine, after: Cluster, new: VirtualMachine
) -> list[str]:
    names = _compared_checkpoint_names(request, (*shown(old.snapshots), *shown(new.snapshots)))
    if isinstance(request, ApplySnapshot | RevertVm):
        # The lab doesn't know the settings in a checkpoint from an inventory.
        return new_lines(_guardpoint_guards(old, names), _guardpoint_guards(new, names))
    if isinstance(request, AddDisks):
        return []  # It may use another slot than the lab, and has its own guards.
    confirmed = confirmed_keys(before, request)
    if old.highly_available:  # The cluster starts it, so these aren't written.
        confirmed = tuple(key for key in confirmed if key not in ("start", "delay"))
    change = request.change if isinstance(request, RestartWithMemory) else request
    left_alone = change.keys_left_alone(before) if isinstance(change, SetMemory) else []
    known = setting_guards(before, old) | disc_guards(old, (old, new))
    expected = setting_guards(after, new) | disc_guards(new, (old, new))
    changed = [key for key, line in expected.items() if key in confirmed or known.get(key) != line]
    checkpoints = new_lines(_guardpoint_guards(old, names), _guardpoint_guards(new, names))
    return [*(expected[key] for key in changed if key not in left_alone), *checkpoints]


def _compared_checkpoint_names(request: Request, checkpoints: Iterable[Snapshot]) -> list[str]:
    """Automatic checkpoints come and go with any start and stop, so they only count if the request is about one."""
    if isinstance(request, RenameSnapshot):
        compared = list(checkpoints)
    elif isinstance(request, OneSnapshot):
        compared = [checkpoint for checkpoint in checkpoints if not has_made_up_name(checkpoint)]
    else:
        compared = [checkpoint for checkpoint in checkpoints if not checkpoint.is_automatic]
    return list(dict.fromkeys(checkpoint.name for checkpoint in compared))


@VM_RESULTS.register(TakeSnapshot)
def _has_new_base(_request: Request, before: Cluster, vm: VirtualMachine) -> Iterator[str]:
    # The module remembers the old base for some seconds, in which the next step could delete it, or revert to it.
    if is_2012(before):
        subject = quoted(f"the checkpoint that {vm.name} is based on")
        yield f"Assert-Changed {subject} {_BASE}"


@VM_RESULTS.register(DeleteSnapshot)
def _is_merged(request: DeleteSnapshot, before: Cluster, vm: VirtualMachine) -> Iterator[str]:
    if is_2012(before):
        if (checkpoint := request.found(before)) is not None and has_made_up_name(checkpoint):
            yield _automatic_checkpoints_guard(vm)
        yield "Wait-Merge $vm -JustAsked"
        if not any(".avhd" in disk.path.lower() for disk in vm.disks):
            yield "Assert-Merged $vm"


@VM_RESULTS.register(lifecycle.ShutDownVm, lifecycle.TurnOffVm)
def _automatic_checkpoint_is_merged(_request: Request, before: Cluster, vm: VirtualMachine) -> Iterator[str]:
    # Stop-VM doesn't report it if that fails.
    old = before.vms.get(vm.id)
    if old is None or old.state is VmState.OFF or not may_have_automatic_checkpoint(before.profile, old):
        return
    yield _automatic_base_guard(vm, 0)
    yield "Wait-Merge $vm"
    if checkpoint_merged_by_stop(before, old) is not None or not old.has_checkpoint_file:
        yield "Assert-Merged $vm"


@VM_RESULTS.register(ApplySnapshot, RevertVm)
def _has_new_disk_files(_request: Request, before: Cluster, vm: VirtualMachine) -> Iterator[str]:
    if is_2012(before):
        yield _parent_guardpoint_guard(vm)
        base = shown_base(vm.snapshots, vm.current_snapshot)
        # The module may still show the old base, which can have the same name.
        if base is not None and base.guid and has_id(before, vm):
            yield base_id_guard(vm)
        subject = quoted(f"the disk files of {vm.name}")
        yield f"Assert-Changed {subject} {_DISK_FILES}"


@VM_RESULTS.register(RemoveDisk)
def _disk_file_is_gone(request: RemoveDisk, before: Cluster, _vm: VirtualMachine) -> Iterator[str]:
    if is_2012(before) and request.delete_file and (disk := request.disk(before)) is not None:
        yield from file_is_gone(before, disk.local_node, disk.path)


@VM_RESULTS.register(ExpandDisk)
def _disk_is_larger(request: ExpandDisk, before: Cluster, _vm: VirtualMachine) -> Iterator[str]:
    if is_2012(before) and (disk := request.disk(before)) is not None:
        file = f"Open-DiskFile $vm.ComputerName ({get_drive('$vm', disk.slot)}).Path"
        new_bytes = whole_megabytes(request.new_bytes)
        yield value_is(f"The new size of {disk.name}", f"(({file}).Size -ge {new_bytes})", True)


@VM_RESULTS.register(lifecycle.ResetVm)
def _has_restarted(_request: Request, before: Cluster, vm: VirtualMachine) -> Iterator[str]:
    seconds = "$vm.Uptime.TotalSeconds" if is_2012(before) else "($vm.OnTimeInMilliseconds / 1000)"
    yield f"Assert-Started {quoted(vm.name)} {seconds}"


@VM_RESULTS.register(RenameVm)
def _has_new_name(_request: Request, before: Cluster, vm: VirtualMachine) -> Iterator[str]:
    if not is_2012(before):  # later releases compare all settings
        yield value_is("The name of the VM", "$vm.ElementName", vm.name, "-Exact")


def _lookup(cluster: Cluster, vm: VirtualMachine) -> str:
    if is_2012(cluster):
        return get_vm(cluster, vm.id)
    return vm_by_wmi(cluster, vm.id, "Msvm_ComputerSystem", "Name")


def vm_lookup(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return the command that gets exactly this VM. A clustered one is searched on all nodes."""
    lookup = _lookup(cluster, vm)
    if vm.highly_available:
        lookup = wherever_it_is(cluster, vm.id, lookup)
    return f"{lookup}{ONE}"


def vm_into_variable(cluster: Cluster, vm: VirtualMachine) -> Lookup:
    """Return the command that puts a VM into `$vm`."""
    return Lookup(f"$vm = {vm_lookup(cluster, vm)}")


def _state_guards(request: Request, cluster: Cluster, old: VirtualMachine | None, new: VirtualMachine) -> Iterator[str]:
    if isinstance(request, LiveMigrate | QuickMigrate | MoveVm) and new.highly_available:
        return  # The guard of its role covers that.
    if old is None and getattr(request, "then_start", False):
        yield from state_is(cluster, new.name, VmState.RUNNING)
    elif request.leads_to is not None:
        yield from state_is(cluster, new.name, request.leads_to)
    elif old is None or old.state is not new.state:
        yield from state_is(cluster, new.name, new.state)


def state_is(cluster: Cluster, vm_name: str, state: VmState) -> Iterator[str]:
    """Yield the guard of the state of the VM in `$vm`, unless that state only lasts a moment."""
    if state in _STATES:
        name, number = _STATES[state]
        subject = f"The state of {vm_name}"
        if is_2012(cluster):
            yield value_is(subject, "$vm.State", name)
        else:
            yield value_is(subject, "$vm.EnabledState", number)


def _is_gone(request: Request, cluster: Cluster, vm: VirtualMachine) -> Iterator[str]:
    """Yield the guards that a deleted VM, its role and, if requested, its files no longer exist."""
    if vm.highly_available:
        yield count_is(f"roles named {vm.role_name}", f"Get-ClusterGroup | {where_name_is(vm.role_name)}", 0)
    if is_2012(cluster) and has_id(cluster, vm):
        count = f"(Get-VMCount {quoted(vm.name)} -On {quoted(node_name(cluster, vm.owner))} -Id {quoted(vm.guid)})"
        yield value_is(f"The number of VMs with the ID of {vm.name}", count, 0)
    elif is_2012(cluster):
        others = sum(other.name.casefold() == vm.name.casefold() for other in cluster.vms.values()) - 1
        yield value_is(f"The number of VMs named {vm.name}", f"(Get-VMCount {quoted(vm.name)})", others)
    if isinstance(request, DeleteVm) and request.delete_files:
        for disk in (merged_file(vm, disk) for disk in vm.disks if not disk.shared and disk.lun is None):
            yield from file_is_gone(cluster, disk.local_node, disk.path)


def _new_vm_guards(request: Request, cluster: Cluster, vm: VirtualMachine) -> Iterator[str]:
    """Yield the guards of a new VM. Settings that came from an export aren't checked."""
    yield value_is(f"The node of {vm.name}", "$vm.ComputerName", node_name(cluster, vm.owner))
    if isinstance(request, NewVm):
        yield from _stated_setting_guards(cluster, vm)
        yield from disc_guards(vm, (vm,)).values()
        yield _vlan_guard(vm)
    yield value_is(
        f"The switches of {vm.name}", _of_connected_adapters("$_.SwitchName"), _switch_names(cluster, vm), "-AnyOrder"
    )
    if isinstance(request, ImportVm | CloneVm):
        # Whether an export has static addresses is only known for those that the copy mustn't keep.
        adapters = request.machine.adapters if isinstance(request, ImportVm) else vm.adapters
        for number, adapter in enumerate(adapters):
            if isinstance(request, CloneVm) or (adapter.static_mac and not adapter.mac):
                is_dynamic = f"@($vm | Get-VMNetworkAdapter)[{number}].DynamicMacAddressEnabled"
                yield value_is(f"The dynamic MAC address of adapter {number + 1}", is_dynamic, True)
    # The cluster takes over the start of a VM that gets a role.
    if isinstance(request, CloneVm) and request.start_action is not None and not vm.highly_available:
        start_action = START_IN_POWERSHELL[request.start_action]
        yield value_is(f"The automatic start action of {vm.name}", "$vm.AutomaticStartAction", start_action)
    if getattr(request, "copies", True) and not any(disk.lun is not None for disk in vm.disks):
        yield from _disk_guards(vm).values()
        if vm.disks and vm.highly_available:
            root = parent_folder(home_folder(cluster, vm))
            yield f"Assert-Below {quoted(f'The configuration of {vm.name}')} $vm.ConfigurationLocation {quoted(root)}"


def _stated_setting_guards(cluster: Cluster, vm: VirtualMachine) -> Iterator[str]:
    """Yield a guard for each setting that the script of a new VM states."""
    for name, value in processor_values(cluster, vm).items():
        yield value_is(f"Processor: {name}", f"($vm | Get-VMProcessor).{name}", value)
    yield from _memory_guards(vm).values()
    for name, value in general_values(cluster, vm).items():
        yield value_is(name, f"$vm.{name}", value)
    yield _start_order_guard(vm) if vm.generation == 1 else _boot_devices_guard(vm)
    yield from _service_guards(vm).values()
    if gets_tpm(cluster, vm):
        yield value_is(f"The virtual TPM of {vm.name}", "(Get-VMSecurity -VM $vm).TpmEnabled", True)


def _service_guards(vm: VirtualMachine) -> dict[str, str]:
    return {
        service_key(service): value_is(
            f"{service.value} enabled", f"({get_service(service)}).Enabled", service not in vm.services_off
        )
        for service in IntegrationService
    }


def _start_order_guard(vm: VirtualMachine) -> str:
    order = start_order_of(vm.generation, vm.start_order)
    if vm.generation == 1:
        return value_is("The startup order", "($vm | Get-VMBios).StartupOrder", [IN_BIOS[device] for device in order])
    return f"Assert-BootOrder $vm {quoted_list(IN_BIOS[device] for device in order)}"


def _boot_devices_guard(vm: VirtualMachine) -> str:
    """A new VM of generation 2 gets an entry for each of its devices."""
    order = start_order_of(vm.generation, vm.start_order)
    devices = each_of("($vm | Get-VMFirmware).BootOrder", "$_.Device.Id")
    return f"Assert-Value 'The boot order' {devices} {each_of(boot_devices(order), '$_.Id')}"


def _vlan_guard(vm: VirtualMachine) -> str:
    vlans = each_of("$vm | Get-VMNetworkAdapter", "$_.VlanSetting.AccessVlanId | Where-Object { $_ }")
    expected_vlans = [str(adapter.vlan) for adapter in vm.adapters if adapter.vlan]
    return value_is("The list of VLANs", vlans, expected_vlans, "-AnyOrder")


def _of_connected_adapters(value: str) -> str:
    return each_of("$vm | Get-VMNetworkAdapter | Where-Object { $_.SwitchName }", value)


def _switch_names(cluster: Cluster, vm: VirtualMachine) -> list[str]:
    return [name for adapter in vm.adapters if (name := switch_name(cluster, adapter))]


def _adapter_guards(cluster: Cluster, vm: VirtualMachine) -> dict[str, str]:
    adapters = "$vm | Get-VMNetworkAdapter"
    switches = _of_connected_adapters("$_.SwitchName")
    unprotected = f"{adapters} | Where-Object {{ -not $_.ClusterMonitored }}"
    static = f"{adapters} | Where-Object {{ -not $_.DynamicMacAddressEnabled }}"
    return {
        "adapters": count_is("network adapters", adapters, len(vm.adapters)),
        "switches": value_is("The list of switches", switches, _switch_names(cluster, vm), "-AnyOrder"),
        "vlans": _vlan_guard(vm),
        "protected": count_is("unprotected adapters", unprotected, sum(not one.protected for one in vm.adapters)),
        "static_macs": count_is("static MAC addresses", static, sum(one.static_mac for one in vm.adapters)),
    }


def _property_is(name: str, expected: Expected, how: str = "") -> str:
    return value_is(name, f"$vm.{name}", expected, how)


def setting_guards(cluster: Cluster, vm: VirtualMachine) -> dict[str, str]:
    """Return a guard for every VM setting that Hyper-V reports. One that can be entered has its key of `ENTERABLE`."""
    guards = {"name": _property_is("Name", vm.name, "-Exact"), "notes": _property_is("Notes", vm.notes, "-Exact")}
    if not vm.highly_available:
        guards["node"] = _property_is("ComputerName", node_name(cluster, vm.owner))
    guards |= _processor_guards(vm) | _memory_guards(vm) | _disk_guards(vm)
    if cluster.profile.features.rescales_dynamic_processors and vm.processor_compatibility:
        mode = "MinimumFeatureSet" if vm.minimum_features else "CommonClusterFeatureSet"
        name = "CompatibilityForMigrationMode"
        guards["compatibility_mode"] = value_is(name, f"($vm | Get-VMProcessor).{name}", mode)
    guards["controllers"] = count_is("SCSI controllers", "$vm | Get-VMScsiController", vm.scsi_controller_count)
    guards |= _adapter_guards(cluster, vm) | _service_guards(vm)
    guards["start"] = _property_is("AutomaticStartAction", START_IN_POWERSHELL[vm.automatic.start])
    guards["delay"] = _property_is("AutomaticStartDelay", round(vm.automatic.delay_seconds))
    guards["stop"] = _property_is("AutomaticStopAction", STOP_IN_POWERSHELL[vm.automatic.stop])
    guards["start_order"] = _start_order_guard(vm)
    if is_2016(cluster):
        guards |= _guards_since_2016(cluster, vm)
    return guards


def _guards_since_2016(cluster: Cluster, vm: VirtualMachine) -> dict[str, str]:
    guards = {
        "checkpoints": _property_is("CheckpointType", CHECKPOINTS_IN_POWERSHELL[checkpoint_type(cluster, vm)]),
        "version": _property_is("Version", f"{vm.version or cluster.profile.vm_version:.1f}"),
    }
    if vm.storage_pause_seconds is not None:
        minutes = round(vm.storage_pause_seconds / 60.0)
        guards["storage_action"] = _property_is("AutomaticCriticalErrorAction", "Pause" if minutes else "None")
        if minutes:
            guards["storage_pause"] = _property_is("AutomaticCriticalErrorActionTimeout", minutes)
    kinds = Counter(device.kind for device in vm.devices)
    guards["devices"] = count_is("assigned devices", "Get-VMAssignableDevice -VM $vm", kinds[DeviceKind.ASSIGNED])
    guards["partitions"] = count_is("GPU partitions", "Get-VMGpuPartitionAdapter -VM $vm", kinds[DeviceKind.PARTITION])
    return guards


def _processor_guards(vm: VirtualMachine) -> dict[str, str]:
    def is_set(name: str, value: Expected) -> str:
        return value_is(f"Processor: {name}", f"($vm | Get-VMProcessor).{name}", value)

    return {
        "vcpus": is_set("Count", vm.vcpus),
        "processor_weight": is_set("RelativeWeight", vm.scheduling.weight),
        "processor_reserve": is_set("Reserve", vm.scheduling.reserve_percent),
        "processor_limit": is_set("Maximum", vm.scheduling.limit_percent),
        "processor_compatibility": is_set("CompatibilityForMigrationEnabled", vm.processor_compatibility),
    }


def _memory_guards(vm: VirtualMachine) -> dict[str, str]:
    def is_set(name: str, value: Expected) -> str:
        return value_is(f"Memory: {name}", f"($vm | Get-VMMemory).{name}", value)

    memory = vm.memory.settings
    guards = {
        "memory.startup": is_set("Startup", memory.startup_bytes),
        "memory.dynamic": is_set("DynamicMemoryEnabled", memory.dynamic),
    }
    if memory.dynamic:
        guards["memory.minimum"] = is_set("Minimum", memory.least_bytes)
        guards["memory.maximum"] = is_set("Maximum", memory.most_bytes)
        guards["memory.buffer_percent"] = is_set("Buffer", memory.buffer_percent)
    guards["memory.weight"] = is_set("Priority", memory.weight // 100)
    return guards


def _disk_guards(vm: VirtualMachine) -> dict[str, str]:
    """Check only the parent folder, because Hyper-V names checkpoint files itself and may add a subfolder."""
    guards = {"disks": count_is(f"disks of {vm.name}", "$vm | Get-VMHardDiskDrive", len(vm.disks))}
    for disk in vm.disks:
        folder = parent_folder(disk.path)
        if folder and disk.kind is not DiskKind.PHYSICAL and disk.lun is None:
            subject = f"The disk at {disk.controller.value} {disk.controller_number}:{disk.controller_location}"
            guards[subject] = f"Assert-Below {quoted(subject)} ({get_drive('$vm', disk.slot)}).Path {quoted(folder)}"
    return guards


def disc_guards(vm: VirtualMachine, versions: Sequence[VirtualMachine]) -> dict[str, str]:
    """Return a guard for the path of each disc in `versions` (the VM before and after): is it inserted or not?"""
    real_paths = each_of("$vm | Get-VMDvdDrive", "$_.Path")
    inserted = {disc.path for disc in vm.discs}
    paths = (disc.path for state in versions for disc in state.discs)
    return {path: is_listed(f"The disc {path}", real_paths, path, path in inserted) for path in paths}


def _guardpoint_guards(vm: VirtualMachine, names: Iterable[str]) -> list[str]:
    count = Counter(checkpoint.name.casefold() for checkpoint in shown(vm.snapshots))
    return [
        count_is(f"checkpoints '{name}'", f"Get-VMSnapshot -VM $vm | {where_name_is(name)}", count[name.casefold()])
        for name in names
    ]


def _parent_guardpoint_guard(vm: VirtualMachine) -> str:
    base = shown_base(vm.snapshots, vm.current_snapshot)
    if base is not None and has_made_up_name(base):
        return _automatic_base_guard(vm, 1)
    return value_is(f"The checkpoint that {vm.name} is based on", "$vm.ParentSnapshotName", base.name if base else "")


def base_id_guard(vm: VirtualMachine) -> str:
    """Return the guard that the VM in `$vm` has the same base as this one, whose ID was read, or also none."""
    base = shown_base(vm.snapshots, vm.current_snapshot)
    subject = f"The ID of the checkpoint that {vm.name} is based on"
    return value_is(subject, "([string] $vm.ParentSnapshotId)", "" if base is None else base.guid)


def _automatic_base_guard(vm: VirtualMachine, count: int) -> str:
    return count_is(f"automatic checkpoints that {vm.name} is based on", "Get-AutomaticCheckpoint $vm", count)


def _automatic_checkpoints_guard(vm: VirtualMachine) -> str:
    count = sum(checkpoint.is_automatic for checkpoint in shown(vm.snapshots))
    return count_is(f"automatic checkpoints of {vm.name}", f"Get-VMSnapshot -VM $vm | {IS_AUTOMATIC}", count)


def _role_guards(cluster: Cluster, vm: VirtualMachine, versions: Sequence[VirtualMachine]) -> Iterator[str]:
    """Yield the guards of a VM's role that `cluster_property_guards` can't make.

    `versions` is the VM before and after the step. In lists such as the preferred owners, only the entries of these
    versions are checked, because the real lists may have more.
    """
    if not vm.highly_available:
        return
    role = get_role(cluster, vm.id)
    yield value_is("The name of the role", f"({role}).Name", vm.role_name)
    for name in dict.fromkeys(name for state in versions for name in state.anti_affinity):
        yield is_listed(f"The class {name}", f"({role}).AntiAffinityClassNames", name, name in vm.anti_affinity)
    if any(device.kind is DeviceKind.ASSIGNED for device in vm.devices):
        yield value_is("OfflineAction", parameter_of(get_vm_resource(cluster, vm.id), "OfflineAction"), 3)
    if is_2012(cluster):
        move_type = parameter_of(get_vm_resource(cluster, vm.id), "DefaultMoveType")
        yield value_is("DefaultMoveType", move_type, _move_type_values(vm.move_type), "-OneOf")
    known = quoted_list(
        dict.fromkeys(node_name(cluster, node) for state in versions for node in state.preferred_owners)
    )
    preferred = f'@(({role} | Get-ClusterOwnerNode).OwnerNodes | Where-Object {{ @({known}) -contains "$_" }})'
    if known:
        yield value_is(
            "The list of preferred owners", preferred, [node_name(cluster, node) for node in vm.preferred_owners]
        )
    if not any(state.possible_owners for state in versions):
        return
    owners = f"({get_vm_resource(cluster, vm.id)} | Get-ClusterOwnerNode).OwnerNodes"
    for node in cluster.nodes.values():
        if node.is_member:
            is_possible = node.id in (vm.possible_owners or cluster.nodes)
            yield is_listed(f"The possible owner {node.name}", owners, node.name, is_possible)


def _move_type_values(move_type: MoveType) -> list[str]:
    return [str(number) for number, meaning in MOVE_TYPE_BY_NUMBER.items() if meaning is move_type]
