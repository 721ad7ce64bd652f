"""The PowerShell of an import, and of a copy, which is an export followed by an import.

1. It finds the export by its ID, and stops if a file would be overwritten.
2. Compare-VM creates a planned VM, which gets its own name and addresses and is disconnected. So a failure during the
   long copy never leaves a twin of the original.
   From a user's export, the script has copied the disks before: see `export_copies.py`.
3. Import-VM copies the rest. Saved memory that isn't wanted is discarded, and the VM gets its role.
4. It's connected last, after a person has generalized it if that was asked for.

Runbooks and real steps check more before they begin: see `exchange/runbook/guards/import_guards.py`.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import DeviceKind, MoveType
from hvgui.cluster.records.vms import (
    FailoverPolicy,
    Priority,
    VirtualMachine,
    VmState,
    has_sid,
)
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.rules.storage.new_files import clustered_folder, new_folder
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.guests import is_linux
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.windows_paths import parent_folder
from hvgui.requests.checks.vms.import_checks import is_by_hand, needs_new_vm, why_hyper_v_cannot
from hvgui.requests.checks.vms.incoming_vm import USUAL_DISK_FOLDER, IncomingVm
from hvgui.requests.checks.vms.new_vm_checks import all_disks
from hvgui.requests.core.asked_folders import with_folders_asked
from hvgui.requests.core.powershell import (
    HAS_FILE,
    NOTHING,
    REMOVE_FILE,
    asked,
    comment,
    get_drive,
    get_vm,
    has_id,
    is_2016,
    on_file,
    on_host,
    quoted,
    quoted_list,
    quoted_pattern,
    steps,
    stop_if,
    timed,
    with_path,
    without_checkpoints,
)
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetMoveType, SetOwners
from hvgui.requests.failover.fault_domains import SetPreferredSite
from hvgui.requests.failover.resiliency import SetVmResiliency
from hvgui.requests.vms.create_and_delete import has_generation_2
from hvgui.requests.vms.export_copies import copy_disks, discard_copies
from hvgui.requests.vms.settings import START_IN_POWERSHELL

_GET_NEW = "Get-VM -Id $new.Id -ComputerName $new.ComputerName"
START_NEW = f"{_GET_NEW} | Start-VM"
"""Starts the VM that was imported."""
REMOVE_PLANNED_VM = "if (@($plannedVMs).Name -contains $planned.Id) { Remove-VM -VM $planned -Force }"
"""Removes the script's own planned VM after a failure. A VM that was imported after all is no longer in that list."""
SYSPREP = "C:\\Windows\\System32\\Sysprep\\sysprep.exe /generalize /oobe /shutdown"

_LIST_FILES = "Get-ChildItem -LiteralPath $args[0] | ForEach-Object { $_.FullName }"
_LAST_XML_VERSION = 5.0
"""VMs of later configuration versions have a .vmcx file."""
_SYSPREP_MINUTES = 60
_DEVICE_NOUNS = {DeviceKind.ASSIGNED: "VMAssignableDevice", DeviceKind.PARTITION: "VMGpuPartitionAdapter"}


def import_script(cluster: Cluster, incoming: IncomingVm) -> str:
    """Return the commands, or the instructions for a person where no commands can do it."""
    incoming = incoming.on_real_cluster
    if is_by_hand(cluster, incoming):
        return with_folders_asked(cluster, steps(*map(comment, _instructions(cluster, incoming))))
    if incoming.original is None:
        arrival = _from_export(cluster, incoming)
    else:
        arrival = _from_original(cluster, incoming, incoming.original)
    commands = steps(
        *arrival,
        *_discard_memory(incoming.vm),
        settled(cluster, incoming.vm, moves_disks=incoming.copies_files),
        *_put_into_service(cluster, incoming),
    )
    return with_folders_asked(cluster, commands)


def _instructions(cluster: Cluster, incoming: IncomingVm) -> Iterator[str]:
    vm = incoming.vm
    yield from _instructions_for_arrival(cluster, incoming)
    yield from _instructions_for_files(cluster, incoming)
    yield f"Name it {vm.name}."
    if vm.state is VmState.OFF:
        yield "Delete its saved state, if it has one."
    if incoming.processors is not None:
        yield f"Set its number of virtual processors to {vm.vcpus}."
    if incoming.start_action is not None:
        yield f"Set its automatic start action to {START_IN_POWERSHELL[incoming.start_action]}."
    yield from _instructions_for_hardware(incoming)
    if incoming.is_copy:
        yield "Disconnect its network adapters, and give them dynamic MAC addresses."
    if vm.highly_available:
        yield "Add it to the cluster."
    if incoming.is_generalized:
        yield f"Start it. {_how_to_generalize(vm)}"
    for number, switch in _switches(cluster, vm):
        yield f"Connect its network adapter {number + 1} to {switch}."
    if incoming.then_start:
        yield "Start it."


def _instructions_for_arrival(cluster: Cluster, incoming: IncomingVm) -> Iterator[str]:
    vm = incoming.vm
    node = node_name(cluster, vm.owner)
    exported = incoming.export.name or vm.name
    if incoming.original is not None:
        yield f"In Hyper-V Manager on {node_name(cluster, incoming.original.owner)}, export {exported}."
    if obstacle := why_hyper_v_cannot(incoming):
        yield f"{obstacle} Use {node}."
    elif incoming.is_copy:
        yield f"In Hyper-V Manager on {node}, import the folder of {exported} and select 'Copy the virtual machine'."
    else:
        yield f"In Hyper-V Manager on {node}, import the folder of {exported} with its own ID."
    if needs_new_vm(incoming) and has_generation_2(cluster.profile):
        yield _instruction_for_firmware(cluster, vm)


def _instruction_for_firmware(cluster: Cluster, vm: VirtualMachine) -> str:
    """The generation can't be changed later, and the guest doesn't boot with the wrong one."""
    if vm.generation == 1:
        return "Choose generation 1, which has no Secure Boot."
    if not is_linux(vm.guest):
        return "Choose generation 2. Its Secure Boot only starts Windows, so turn that off for another guest."
    if is_2016(cluster):
        return "Choose generation 2, and for Secure Boot the template Microsoft UEFI Certificate Authority."
    return "Choose generation 2, and turn Secure Boot off, because it doesn't start Linux."


def _instructions_for_files(cluster: Cluster, incoming: IncomingVm) -> Iterator[str]:
    if incoming.unseen_disks and not incoming.export.is_foreign:
        yield f"Give it the real {list_names(incoming.unseen_disks)}, which hvgui hasn't seen."
    if incoming.copies_files:
        yield f"Put its files into {home_folder(cluster, incoming.vm)}."


def _instructions_for_hardware(incoming: IncomingVm) -> Iterator[str]:
    if incoming.export.devices:
        yield "Remove the devices that it has from its node."
    if incoming.export.virtual_sans:
        yield "Remove its Fibre Channel adapters."
    if incoming.original is not None:
        yield from (f"Eject {disc.file_name}." for disc in incoming.original.discs if disc not in incoming.vm.discs)


def _block(*lines: str) -> Iterator[str]:
    """Like `indented`, which would search each line for line breaks. That's slow for hundreds of copies."""
    return (f"    {line}" for line in lines)


# Where the VM comes from


def _from_export(cluster: Cluster, incoming: IncomingVm) -> Iterator[str]:
    """Yield the commands that import an existing export. The lab doesn't know its folder there, so they ask."""
    vm = incoming.vm
    node = node_name(cluster, vm.owner)
    exported = incoming.export.name or vm.name
    yield asked("ExportFolder", f"The folder with the export of {exported}, as {node} reaches it")
    if vm.highly_available and not incoming.copies_files:
        is_local = "$ExportFolder -notlike '?:\\ClusterStorage\\*' -and $ExportFolder -notlike '\\\\*'"
        yield stop_if(is_local, "A clustered VM can only be registered on a Cluster Shared Volume or a file share.")
    yield from in_export_folder(quoted(node), "$files", _LIST_FILES, "($ExportFolder + '\\Virtual Machines')")
    yield "$files = @($files | Where-Object { $_ -match '\\.(vmcx|xml)$' })"
    yield stop_if("$files.Count -ne 1", "The folder Virtual Machines of the export must contain exactly one VM.")
    yield "$file = $files[0]"
    yield "$id = $file -replace '.*\\\\|\\.\\w+$', ''"
    if incoming.export.guid:
        yield stop_if(f"{export_ids(cluster, incoming)} -notcontains $id", f"This isn't the export of {exported}.")
    if not incoming.is_copy:
        yield from _check_id_is_free(cluster, vm)
    # Hyper-V would look for a missing disk at its original path, where a VM may still use it.
    # The files of checkpoints aren't checked, because it names them itself.
    for name in (name for name in incoming.unseen_disks if name.lower().endswith((".vhd", ".vhdx"))):
        yield from in_export_folder(quoted(node), "$isThere", HAS_FILE, _in_export(USUAL_DISK_FOLDER, name))
        yield stop_if("-not $isThere", f"The export lacks {name} in its folder {USUAL_DISK_FOLDER}.")
    yield from _check_files_are_new(cluster, incoming)
    if incoming.copies_files:
        yield from _import_with_own_copies(cluster, incoming)
    else:
        yield from _import(cluster, incoming)


def _import_with_own_copies(cluster: Cluster, incoming: IncomingVm) -> Iterator[str]:
    node = node_name(cluster, incoming.vm.owner)
    folder = home_folder(cluster, incoming.vm)
    yield "$disks, $copies = @(), @()"
    if incoming.vm.disks or incoming.unseen_disks:
        disk_folder = next(iter(incoming.export.disk_folders), USUAL_DISK_FOLDER)
        yield from in_export_folder(quoted(node), "$disks", _LIST_FILES, _in_export(disk_folder))
        yield "$disks = @($disks | Where-Object { $_ -match '\\.a?vhd[xs]?$' })"
    yield "try {"
    yield from _block(*copy_disks(node, folder), *_import(cluster, incoming))
    yield "}"
    yield "catch {"
    yield from _block(discard_copies(node, folder), "throw")
    yield "}"


def _in_export(*names: str) -> str:
    """Return the expression for a path in the export."""
    path = "\\" + "\\".join(name for name in names if name != ".")
    return f"($ExportFolder.TrimEnd('\\') + {quoted(path)})"


def export_ids(cluster: Cluster, incoming: IncomingVm) -> str:
    """Return the expression for the IDs that the right export can have."""
    ids = [quoted(incoming.export.guid)]
    # If the lab has made the exported VM, only the real cluster knows its ID.
    namesakes = [vm for vm in cluster.vms.values() if vm.name == incoming.export.name]
    ids += [f"[string] ({get_vm(cluster, vm.id)}).Id" for vm in namesakes if not has_id(cluster, vm)]
    return f"@({', '.join(ids)})"


def in_export_folder(host: str, variable: str, command: str, path: str) -> tuple[str, ...]:
    """Return the lines that keep the output of a command on a path in `$ExportFolder`, which may be a file share."""
    return (
        f"if ($ExportFolder -like '\\\\*') {{ {variable} = {with_path('', command, path, is_share=True)} }}",
        f"else {{ {variable} = {with_path(host, command, path)} }}",
    )


def _check_id_is_free(cluster: Cluster, vm: VirtualMachine) -> Iterator[str]:
    """Yield the commands that stop if any node has the ID. Hyper-V itself only checks the same node."""
    if cluster.is_standalone:
        on_this_host = f"Get-VM {on_host(cluster, vm.owner)} | Where-Object {{ $_.Id -eq $id }}"
        yield stop_if(on_this_host, "The host already has a VM with the ID of the export. Import it as a copy.")
        return
    yield "$nodes = @(Get-ClusterNode | Where-Object { $_.State -ne 'Down' })"
    has_the_id = "$nodes | ForEach-Object { Get-VM -ComputerName $_.Name } | Where-Object { $_.Id -eq $id }"
    yield stop_if(has_the_id, "The cluster already has a VM with the ID of the export. Import it as a copy.")


def _check_files_are_new(cluster: Cluster, incoming: IncomingVm) -> Iterator[str]:
    if not incoming.copies_files:
        return
    for disk in all_disks(incoming.vm):
        exists = on_file(cluster, incoming.vm.owner, HAS_FILE, disk.path)
        yield stop_if(exists, f"The file {disk.path} already exists.")


def _from_original(cluster: Cluster, incoming: IncomingVm, original: VirtualMachine) -> Iterator[str]:
    node = incoming.vm.owner
    export = temporary_export(cluster, incoming.vm)
    has_export = on_file(cluster, node, HAS_FILE, export)
    remove_export = on_file(cluster, node, f"if ({HAS_FILE}) {{ {REMOVE_FILE} -Recurse }}", export)
    ending = "xml"
    if is_2016(cluster) and not 0.0 < original.version <= _LAST_XML_VERSION:
        ending = "vmcx"
    export_command = f"$vm | Export-VM -Path {quoted(export)}"
    if is_2016(cluster) and original.state.holds_memory:
        # By default the export has the memory too, with which the planned VM may refuse changes to its hardware.
        export_command += " -CaptureLiveState CaptureCrashConsistentState"
    yield f"$vm = {get_vm(cluster, original.id)}"
    yield from _check_files_are_new(cluster, incoming)
    yield stop_if(has_export, f"The folder {export} already exists.")
    yield "try {"
    yield from _block(
        timed(export_command),
        f"$file = '{{0}}\\{{1}}\\Virtual Machines\\{{2}}.{ending}' -f {quoted(export)}, $vm.Name, $vm.Id",
        *_import(cluster, incoming),
        *_set_start_action(incoming),
    )
    yield "}"
    yield f"finally {{ {remove_export} }}"
    yield stop_if(has_export, "The export wasn't deleted.")
    yield without_checkpoints("$new")


def _set_start_action(incoming: IncomingVm) -> Iterator[str]:
    if incoming.start_action is not None:
        yield f"$new | Set-VM -AutomaticStartAction {START_IN_POWERSHELL[incoming.start_action]}"


def temporary_export(cluster: Cluster, copy: VirtualMachine) -> str:
    """Return the folder into which the original of a copy is exported."""
    return f"{home_folder(cluster, copy)} export {copy.guid[:8]}"


# The import


def _import(cluster: Cluster, incoming: IncomingVm) -> Iterator[str]:
    """Import the configuration in `$file` as the VM `$new`."""
    host = on_host(cluster, incoming.vm.owner)
    compare = "Compare-VM -Path $file"
    if incoming.copies_files:
        compare += f" -Copy {copied_to(home_folder(cluster, incoming.vm))}"
    if incoming.copies_from_own_export:
        compare += f" -VhdSourcePath {quoted(home_folder(cluster, incoming.vm))}"
    if incoming.is_copy:
        compare += " -GenerateNewId"
    yield f"$report = {compare} {host}"
    yield "$planned = $report.VM"
    import_command = "$new = Import-VM -CompatibilityReport $report"
    commands = (
        *_adjust_hardware(incoming),
        *_adjust_identity(incoming),
        *_discard_memory_of_checkpoints(incoming),
        "if ($report.Incompatibilities) { $report = Compare-VM -CompatibilityReport $report }",
        "$unsolved = $report.Incompatibilities",
        "if ($unsolved) { throw (($unsolved.Message -join ' ') + ' (MessageId ' + $unsolved.MessageId + ')') }",
        # From here on, a VM may have the copies, even if the command fails.
        *(("$copies = @()",) if incoming.copies_from_own_export else ()),
        timed(import_command) if incoming.copies_files else import_command,
    )
    if not incoming.is_copy:
        # With the export's own ID and perhaps its files, the planned VM isn't the script's alone to remove.
        yield from commands
        return
    list_planned = f"Get-CimInstance -Namespace 'root\\virtualization\\v2' -ClassName Msvm_PlannedComputerSystem {host}"
    yield "try {"
    yield from _block(*commands)
    yield "}"
    yield "catch {"
    yield from _block(f"$plannedVMs = @({list_planned})", REMOVE_PLANNED_VM, "throw")
    yield "}"


def _adjust_hardware(incoming: IncomingVm) -> Iterator[str]:
    vm = incoming.vm
    if vm.state is VmState.OFF:
        # A saved VM can't be changed. Hyper-V may ignore this for a planned VM, so see `_discard_memory`.
        yield "if ($planned.State -eq 'Saved') { $planned | Remove-VMSavedState }"
    if incoming.export.has_pass_through_disks:
        without_file = "$planned | Get-VMHardDiskDrive | Where-Object { $_.Path -notmatch '\\.a?vhd[xs]?$' }"
        yield f"{without_file} | ForEach-Object {{ $_ | Remove-VMHardDiskDrive }}"
    has_other_disks = f"@($planned | Get-VMHardDiskDrive).Count -ne {len(vm.disks)}"
    yield stop_if(has_other_disks, "The export has another number of disks than in the forecast.")
    kept_discs = quoted_list(disc.path for disc in vm.discs)
    other_discs = f"$planned | Get-VMDvdDrive | Where-Object {{ $_.Path -and @({kept_discs}) -notcontains $_.Path }}"
    yield f"{other_discs} | ForEach-Object {{ Set-VMDvdDrive -VMDvdDrive $_ -Path $null }}"
    if incoming.processors is not None:
        yield f"$planned | Set-VMProcessor -Count {vm.vcpus}"
    for noun in dict.fromkeys(_DEVICE_NOUNS[device.kind] for device in incoming.export.devices):
        yield f"Get-{noun} -VM $planned | ForEach-Object {{ $_ | Remove-{noun} }}"
    if incoming.export.virtual_sans:
        # With the original's addresses, the copy would reach the original's LUNs.
        yield "Get-VMFibreChannelHba -VM $planned | ForEach-Object { $_ | Remove-VMFibreChannelHba }"


def _adjust_identity(incoming: IncomingVm) -> Iterator[str]:
    vm = incoming.vm
    adapters = "$planned | Get-VMNetworkAdapter"
    yield f"$planned | Rename-VM -NewName {quoted(vm.name)}"
    yield f"{adapters} | ForEach-Object {{ $_ | Disconnect-VMNetworkAdapter }}"
    # Import-VM keeps a static address, which the original still has.
    if incoming.is_copy:
        static = f"{adapters} | Where-Object {{ -not $_.DynamicMacAddressEnabled }}"
        yield f"{static} | ForEach-Object {{ $_ | Set-VMNetworkAdapter -DynamicMacAddress }}"
        return
    for number, adapter in enumerate(vm.adapters):
        if adapter.static_mac and not adapter.mac:
            yield f"{adapters} | Select-Object -Index {number} | Set-VMNetworkAdapter -DynamicMacAddress"


def _discard_memory_of_checkpoints(incoming: IncomingVm) -> Iterator[str]:
    """Yield the commands that let an older processor import the checkpoints of a copy, which it then loses anyway.

    A planned VM still uses the files of its export, so this is only done where the script has made that export.
    """
    if incoming.original is None:
        return
    with_memory = "Get-VMSnapshot -VM $planned | Where-Object { $_.VMId -eq $planned.Id -and $_.State -ne 'Off' }"
    yield "if ($report.Incompatibilities) {"
    yield from _block(f"{with_memory} | ForEach-Object {{ Remove-VMSavedState -VMSnapshot $_ }}")
    yield "}"


def _discard_memory(vm: VirtualMachine) -> Iterator[str]:
    """Yield the commands that delete exported memory, with which a copy would resume as the original."""
    if vm.state is not VmState.OFF:
        return
    is_saved = f"({_GET_NEW}).State -eq 'Saved'"
    yield f"if ({is_saved}) {{ {_GET_NEW} | Remove-VMSavedState }}"
    yield stop_if(is_saved, f"{vm.name} still has saved memory. Delete its saved state before you start it.")


def home_folder(cluster: Cluster, machine: VirtualMachine) -> str:
    """Return the folder for the files of a new VM: that of its first disk, or else one that every node can access."""
    first = next((disk.path for disk in machine.disks if "\\" in disk.path), "")
    if first:
        return parent_folder(first)
    if machine.highly_available:
        return clustered_folder(cluster, machine.name)
    return new_folder(cluster, StoragePlace(local_node=machine.owner), machine.name)


def copied_to(folder: str) -> str:
    """Return the parameters of Import-VM that put all files into one folder. By default they go to a local disk."""
    kinds = ("VirtualMachinePath", "SnapshotFilePath", "SmartPagingFilePath", "VhdDestinationPath")
    return " ".join(f"-{kind} {quoted(folder)}" for kind in kinds)


def settled(cluster: Cluster, machine: VirtualMachine, *, moves_disks: bool = True) -> str:
    """Return the commands that finish the imported VM in `$new`: move disks that belong elsewhere, and add its role."""
    folder = home_folder(cluster, machine).lower()
    commands = []
    if moves_disks:
        for disk in machine.disks:
            disk_folder = parent_folder(disk.path)
            if disk_folder and disk_folder.lower() != folder:
                target = quoted(f"{disk_folder}\\") + " + ($file -replace '.*\\\\', '')"
                commands += [
                    f"$drive = {get_drive('$new', disk.slot)}",
                    "$file = [string] $drive.Path",
                    f"$new | Move-VMStorage -Vhds @{{ SourceFilePath = $file; DestinationFilePath = {target} }}",
                ]
    if machine.highly_available:
        commands += [
            f"Add-ClusterVirtualMachineRole -VMId $new.Id -Name {quoted(machine.name)}",
            *_policy_commands(cluster, machine),
        ]
    return steps(*commands)


def _policy_commands(cluster: Cluster, machine: VirtualMachine) -> tuple[str, ...]:
    """Return the commands that give a new role the owners, the policy and the other settings that it has in the lab."""
    vm = VmId(cluster.last_vm_id + 1)
    policy = SetFailoverPolicy(vm, machine.failover, machine.anti_affinity, priority=machine.priority)
    owners = SetOwners(vm, machine.preferred_owners, machine.possible_owners)
    differs: dict[Request, bool] = {
        policy: policy != SetFailoverPolicy(vm),
        owners: owners != SetOwners(vm),
        SetMoveType(vm, machine.move_type): machine.move_type is not MoveType.LIVE,
        SetVmResiliency(vm, machine.resiliency_seconds): bool(machine.resiliency_seconds),
        SetPreferredSite(machine.preferred_site, vm): bool(machine.preferred_site),
    }
    requests = [request for request, is_needed in differs.items() if is_needed]
    if not requests:
        return ()
    # Requests only write what differs, so they are given a cluster in which the new role has the defaults.
    with_defaults = cluster.fork()
    usual = replace(
        machine, id=vm, role="", preferred_owners=(), possible_owners=None, anti_affinity=(), preferred_site=""
    )
    with_defaults.put(replace(usual, failover=FailoverPolicy(), priority=Priority.MEDIUM, resiliency_seconds=0.0))
    commands = (request.statements(with_defaults) for request in requests)
    return tuple(command for command in commands if command != NOTHING)


# The network and the first start


def _put_into_service(cluster: Cluster, incoming: IncomingVm) -> Iterator[str]:
    if incoming.is_generalized or incoming.stays_disconnected:
        is_connected = f"{_GET_NEW} | Get-VMNetworkAdapter | Where-Object {{ $_.SwitchName }}"
        yield stop_if(is_connected, f"{incoming.vm.name} is still connected. Disconnect it before you start it.")
    if not incoming.is_generalized:
        yield from _connect_and_start(cluster, incoming)
        return
    is_off = f"({_GET_NEW}).State -eq 'Off'"
    yield START_NEW
    yield stop_if(is_off, f"{incoming.vm.name} didn't start, so it can't be generalized.")
    yield comment(_how_to_generalize(incoming.vm))
    yield f"$end = (Get-Date).AddMinutes({_SYSPREP_MINUTES})"
    yield f"while (-not ({is_off}) -and (Get-Date) -lt $end) {{ Start-Sleep -Seconds 5 }}"
    yield stop_if(f"-not ({is_off})", f"{incoming.vm.name} hasn't shut down, so it stays disconnected.")
    yield from _connect_and_start(cluster, incoming)


def _how_to_generalize(vm: VirtualMachine) -> str:
    if has_sid(vm):
        return f"Sign in to {vm.name} on its console as an administrator, and run {SYSPREP}"
    return f"Sign in to {vm.name} on its console, give it a new host name, new keys and addresses, and shut it down."


def _connect_and_start(cluster: Cluster, incoming: IncomingVm) -> Iterator[str]:
    for number, switch in _switches(cluster, incoming.vm):
        adapter = f"$new | Get-VMNetworkAdapter | Select-Object -Index {number}"
        yield f"{adapter} | Connect-VMNetworkAdapter -SwitchName {quoted_pattern(switch)}"
    if incoming.then_start:
        yield START_NEW


def _switches(cluster: Cluster, vm: VirtualMachine) -> Iterator[tuple[int, str]]:
    """Yield the index and the switch of each adapter that is connected."""
    for number, adapter in enumerate(vm.adapters):
        if switch := switch_name(cluster, adapter):
            yield number, switch
