"""Requests that import, export and clone a VM, make it a template, or generalize its guest."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.storage import DiskKind, VirtualDisk, content_mark
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import Clients, MoveType, NetworkAdapter
from hvgui.cluster.records.vms import FailoverPolicy, Priority, VirtualMachine, VmState, computer_name_of, identity_of
from hvgui.cluster.rules.guests import system_of
from hvgui.cluster.rules.switches import switch_name
from hvgui.cluster.rules.versions import exports_running_vms
from hvgui.cluster.values.ids import LunId, NodeId, VmId, VolumeId
from hvgui.cluster.values.names import unique_name
from hvgui.cluster.values.units import one_line
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.checks.disk_plan import extension, lun_root, shared_file_name
from hvgui.requests.checks.new_vm_checks import machine_problems
from hvgui.requests.checks.real_faults import real_room_problems
from hvgui.requests.core.powershell import (
    HAS_FILE,
    NOTHING,
    REMOVE_FILE,
    asked,
    comment,
    get_drive,
    get_vm,
    in_hyper_v_manager,
    indented,
    is_2012,
    is_2016,
    is_on_share,
    on_host,
    quoted,
    steps,
    stop_if,
    where_name_is,
    with_path,
    without_checkpoints,
)
from hvgui.requests.core.problems import Problem, blockers, warning
from hvgui.requests.core.request import FreeVmRequest, Request, node_name, vm_name
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetMoveType, SetOwners
from hvgui.requests.failover.fault_domains import SetPreferredSite
from hvgui.requests.failover.resiliency import SetVmResiliency

START_NEW = "Get-VM -Id $new.Id -ComputerName $new.ComputerName | Start-VM"
"""Starts the VM that was imported."""


_SWITCH_NOT_FOUND = 33012
"""The message of Compare-VM for an adapter whose switch the host lacks. Import-VM refuses such a VM."""

_MAKE_DYNAMIC = (
    "Where-Object { -not $_.DynamicMacAddressEnabled }"
    " | ForEach-Object { $_ | Set-VMNetworkAdapter -DynamicMacAddress }"
)
_LAST_XML_VERSION = 5.0
"""VMs of later configuration versions have a .vmcx file."""


class ImportVm(Request, frozen=True, tag="import-vm"):
    """Import an exported VM, as a copy with a new unique ID or with its own one."""

    machine: VirtualMachine
    """The VM as it will be: name, guid, owner, and disks (its snapshots' as well) at their locations. Its `id` means
    nothing: the cluster gives it one. Adapters without a MAC address get one from the owner's pool.
    """
    copies: bool = True
    """Whether the files are copied to their locations, which takes time. False: they are already there."""
    then_start: bool = False
    """The VM is started once its files are complete."""

    def title(self, cluster: Cluster) -> str:
        del cluster
        return f"Import {one_line(self.machine.name)[:100]}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        return _arrival_problems(cluster, self.machine, then_start=self.then_start)

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. The lab doesn't know where the real cluster finds the export."""
        machine = self.machine
        folder, node = home_folder(cluster, machine), node_name(cluster, machine.owner)
        if not is_2012(cluster) or any(disk.lun is not None for disk in machine.disks):
            step = "Copy the virtual machine" if self.copies else "Move or restore the virtual machine"
            text = f"In Hyper-V Manager on {node}, import the folder of {machine.name} and select '{step}'."
            return comment(f"{text} Then add it to the cluster." if machine.highly_available else text)
        known = any(vm.guid.lower() == machine.guid.lower() for vm in cluster.vms.values())
        how = f" -Copy {copied_to(folder)}" if self.copies else ""
        # Hyper-V refuses an ID only if the same node has it.
        every = (
            "Get-ClusterNode | Where-Object { $_.State -ne 'Down' } | ForEach-Object { Get-VM -ComputerName $_.Name }"
        )
        own_id = steps(
            "$id = $files[0] -replace '.*\\\\|\\.\\w+$', ''",
            f"$isTaken = [bool] ({every} | Where-Object {{ $_.Id -eq $id }})",
            "" if self.copies else stop_if("$isTaken", "The cluster already has a VM with the ID of the export."),
        )
        is_new = self.copies and bool(machine.guest.identity or known)
        how += " -GenerateNewId" if is_new else " -GenerateNewId:$isTaken" if self.copies else ""
        no_switch = f"$report.Incompatibilities | Where-Object {{ $_.MessageId -eq {_SWITCH_NOT_FOUND} }}"
        files = "Get-ChildItem -LiteralPath $args[0] | ForEach-Object { $_.FullName }"
        inside = "($ExportFolder + '\\Virtual Machines')"
        is_local = "$ExportFolder -notlike '?:\\ClusterStorage\\*' -and $ExportFolder -notlike '\\\\*'"
        return steps(
            asked("ExportFolder", f"The folder with the export of {machine.name}, as {node} reaches it"),
            stop_if(is_local, "A clustered VM can only be registered on a Cluster Shared Volume or a file share.")
            if machine.highly_available and not self.copies
            else "",
            *_in_export_folder(quoted(node), "$files", files, inside),
            "$files = @($files | Where-Object { $_ -match '\\.(vmcx|xml)$' })",
            stop_if("$files.Count -ne 1", "The folder Virtual Machines of the export must contain exactly one VM."),
            "" if is_new else own_id,
            f"$report = Compare-VM -Path $files[0]{how} {on_host(cluster, machine.owner)}",
            f"{no_switch} | ForEach-Object {{ Disconnect-VMNetworkAdapter -VMNetworkAdapter $_.Source }}",
            "$new = Import-VM -CompatibilityReport $report",
            f"$new | Rename-VM -NewName {quoted(machine.name)}",
            *(
                f"$new | Get-VMNetworkAdapter | Select-Object -Index {number} | {_connection(cluster, adapter)}"
                for number, adapter in enumerate(machine.adapters)
            ),
            # Import-VM keeps a static address, which the original still has.
            *(
                f"$new | Get-VMNetworkAdapter | Select-Object -Index {number} | {_MAKE_DYNAMIC}"
                for number, adapter in enumerate(machine.adapters)
                if not adapter.mac and (is_new or adapter.static_mac)
            ),
            settled(cluster, machine, moves_disks=self.copies),
            START_NEW if self.then_start else "",
        )


def _in_export_folder(host: str, variable: str, command: str, path: str) -> tuple[str, ...]:
    """Return the lines that keep the output of a command on a path in `$ExportFolder`, which may be a file share."""
    return (
        f"if ($ExportFolder -like '\\\\*') {{ {variable} = {with_path('', command, path, is_share=True)} }}",
        f"else {{ {variable} = {with_path(host, command, path)} }}",
    )


def _connection(cluster: Cluster, adapter: NetworkAdapter) -> str:
    switch = switch_name(cluster, adapter)
    return f"Connect-VMNetworkAdapter -SwitchName {quoted(switch)}" if switch else "Disconnect-VMNetworkAdapter"


def home_folder(cluster: Cluster, machine: VirtualMachine) -> str:
    """Return the folder for the files of a new VM: that of its first disk, or else one that every node can access."""
    first = next((disk.path for disk in machine.disks if "\\" in disk.path), "")
    root = next((volume.path for volume in cluster.volumes.values() if machine.highly_available), "D:\\Hyper-V")
    return first.rpartition("\\")[0] or f"{root}\\{machine.name}"


def copied_to(folder: str) -> str:
    """Return the parameters of Import-VM that put all files into one folder. By default they go to a local disk."""
    kinds = ("VirtualMachinePath", "SnapshotFilePath", "SmartPagingFilePath", "VhdDestinationPath")
    return " ".join(f"-{kind} {quoted(folder)}" for kind in kinds)


def settled(cluster: Cluster, machine: VirtualMachine, *, moves_disks: bool = True) -> str:
    """Return the commands that finish the imported VM in `$new`. They move disks that belong outside its folder, and
    create its role.
    """
    folder = home_folder(cluster, machine).lower()
    found = []
    for disk in machine.disks if moves_disks else ():
        there = disk.path.rpartition("\\")[0]
        if there and there.lower() != folder:
            target = quoted(f"{there}\\") + " + ($file -replace '.*\\\\', '')"
            found += [
                f"$drive = {get_drive('$new', disk.slot)}",
                "$file = [string] $drive.Path",
                f"$new | Move-VMStorage -Vhds @{{ SourceFilePath = $file; DestinationFilePath = {target} }}",
            ]
    if machine.highly_available:
        found += [
            f"Add-ClusterVirtualMachineRole -VMId $new.Id -Name {quoted(machine.name)}",
            *_policy(cluster, machine),
        ]
    return steps(*found)


def _policy(cluster: Cluster, machine: VirtualMachine) -> tuple[str, ...]:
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
    wishes = [wish for wish, is_needed in differs.items() if is_needed]
    if not wishes:
        return ()
    later = cluster.fork()
    usual = replace(
        machine, id=vm, role="", preferred_owners=(), possible_owners=None, anti_affinity=(), preferred_site=""
    )
    later.put(replace(usual, failover=FailoverPolicy(), priority=Priority.MEDIUM, resiliency_seconds=0.0))
    return tuple(text for one in wishes if (text := one.powershell(later)) != NOTHING)


class CancelImport(CancelRequest, frozen=True, tag="cancel-import"):
    """Cancel an import or a clone. Its files are deleted, and no VM is created."""

    cancels = frozenset({TaskKind.IMPORT, TaskKind.CLONE, TaskKind.CREATE})
    over = "This operation is no longer in progress."

    def title(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        return f"Cancel the creation of {vm_name(cluster, task.vm)}" if task is not None else "Cancel an import"

    def powershell(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        name = "that VM" if task is None else vm_name(cluster, task.vm)
        return comment(f"Stop the job that makes {name}, with Ctrl+C or Stop-Job.")


class RecordExport(Request, frozen=True, tag="record-export"):
    """Record in the tasks and events that a VM was exported. It writes no files: the window or `hvgui export` does."""

    vm: VmId
    folder: str
    """The folder in which the export created the VM's folder."""
    snapshot_name: str = ""
    """The name of the snapshot that was exported; empty: the VM as it is."""

    title_text = "Export {vm}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        if self.vm not in cluster.vms:
            return (Problem("no-such-vm", f"{vm_name(cluster, self.vm)} wasn't found in this cluster."),)
        return ()

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. The lab's folder is on this computer, and Hyper-V needs one that the node reaches."""
        if not is_2012(cluster):
            what = f"its snapshot {self.snapshot_name}" if self.snapshot_name else "it"
            return in_hyper_v_manager(cluster, self.vm, f"Export {what}.")
        export = f"Get-VMSnapshot -VM $vm | {where_name_is(self.snapshot_name)} | Export-VMSnapshot"
        made = "($ExportFolder + '\\' + $vm.Name + '\\Virtual Machines')"
        return steps(
            asked("ExportFolder", f"The folder to export {vm_name(cluster, self.vm)} to, as its node reaches it"),
            f"$vm = {get_vm(cluster, self.vm)}",
            f"{export if self.snapshot_name else '$vm | Export-VM'} -Path $ExportFolder",
            *_in_export_folder("$vm.ComputerName", "$isThere", HAS_FILE, made),
            stop_if("-not $isThere", "The export isn't in its folder."),
        )


class CloneVm(FreeVmRequest, frozen=True, tag="clone-vm"):
    """Create a copy of a VM with a new unique ID, with its settings and disks but not its memory. Each disk is merged
    with its snapshots into one file. From 2012 R2 on, the VM may be running."""

    name: str
    guid: str
    """The unique ID of the new VM. The caller generates it, so that a replay creates the same VM."""
    to: NodeId | None = None
    """The new VM's node; None: the owner of the original."""
    volume: VolumeId | None = None
    lun: LunId | None = None
    """Where the disks go. If neither is given, they go where the original's disks are."""
    generalised: bool = False
    """The guest gets a computer name and a SID of its own (sysprep); else it has those of the original."""
    then_start: bool = False
    """The copy is started once its files are complete."""

    def title(self, cluster: Cluster) -> str:
        return f"Copy {vm_name(cluster, self.vm)} as {self.name[:100]}"

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        why_not = self._why_not(cluster, vm)
        if why_not is not None:
            return (why_not,)
        return (*_arrival_problems(cluster, cloned(cluster, self), then_start=self.then_start), *memory_warnings(vm))

    def _why_not(self, cluster: Cluster, vm: VirtualMachine) -> Problem | None:
        """Return what prevents the clone: the original, the node or the location."""
        found = copy_problem(cluster, vm)
        if found is not None:
            return found
        if self.to is not None and self.to not in cluster.nodes:
            return Problem("no-such-node", f"{node_name(cluster, self.to)} wasn't found in this cluster.")
        missing = self._missing_home(cluster)
        return Problem("no-home", missing) if missing else None

    def _missing_home(self, cluster: Cluster) -> str:
        if self.volume is not None and self.volume not in cluster.volumes:
            return "The volume wasn't found in this cluster."
        if self.lun is not None and self.lun not in cluster.luns:
            return f"LUN {self.lun} wasn't found in this cluster."
        if self.volume is not None and self.lun is not None:
            return f"The disks of {self.name[:100]} can be stored on a volume or on a LUN, but not on both."
        return ""

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. No cmdlet clones a VM: an export and an import with a new ID do."""
        vm = cluster.vms.get(self.vm)
        copy = None if vm is None or self._missing_home(cluster) else cloned(cluster, self)
        # Two nodes can't pass an export on a local disk, and the lab doesn't know the drive letter of a LUN.
        if (
            vm is None
            or copy is None
            or not is_2012(cluster)
            or any(disk.lun is not None or disk.local_node not in (None, vm.owner) for disk in copy.disks)
        ):
            there = "" if self.to is None else f" on {node_name(cluster, self.to)}"
            step = f"Export it. Then import the export{there} as a copy with a new ID, and rename it to {self.name}."
            return in_hyper_v_manager(cluster, self.vm, step)
        folder = home_folder(cluster, copy)
        ending = "vmcx" if is_2016(cluster) and not 0.0 < vm.version <= _LAST_XML_VERSION else "xml"
        remove = f"if ({HAS_FILE}) {{ {REMOVE_FILE} -Recurse }}"
        is_share = is_on_share(folder)
        return steps(
            f"$vm = {get_vm(cluster, vm.id)}",
            f"$node = {quoted(node_name(cluster, copy.owner))}",
            f"$export = {quoted(f'{folder} export ')} + [guid]::NewGuid()",
            "try {",
            *indented(
                "$vm | Export-VM -Path $export",
                f"$file = '{{0}}\\{{1}}\\Virtual Machines\\{{2}}.{ending}' -f $export, $vm.Name, $vm.Id",
                f"$new = Import-VM -Path $file -Copy -GenerateNewId {copied_to(folder)} -ComputerName $node",
                f"$new | Rename-VM -NewName {quoted(self.name)}",
            ),
            "}",
            f"finally {{ {with_path('$node', remove, '$export', is_share=is_share)} }}",
            stop_if(with_path("$node", HAS_FILE, "$export", is_share=is_share), "The export wasn't deleted."),
            "if ($new.State -eq 'Saved') { $new | Remove-VMSavedState }  # the export of a running VM has its memory",
            without_checkpoints("$new"),
            f"$new | Get-VMNetworkAdapter | {_MAKE_DYNAMIC}",
            "$new | Get-VMDvdDrive | ForEach-Object { Set-VMDvdDrive -VMDvdDrive $_ -Path $null }" if vm.dvd else "",
            settled(cluster, copy),
            comment(f"Start {self.name}, run sysprep in it and let it shut down.") if self.generalised else "",
            START_NEW if self.then_start else "",
        )


def export_problem(cluster: Cluster, vm: VirtualMachine) -> Problem | None:
    """Return why the state or the files of a VM prevent its export. None: it doesn't."""
    return _state_problem(vm, "export", exports_running_vms(cluster.profile)) or _name_problem(cluster, vm, "export")


def _name_problem(cluster: Cluster, vm: VirtualMachine, verb: str) -> Problem | None:
    name = shared_file_name(cluster, vm)
    text = f"Can't {verb} {vm.name} because it has two files named {name}, and an export puts them into one folder."
    return Problem("same-file-name", text, "Replace one of them with a disk of another name.") if name else None


def copy_problem(cluster: Cluster, vm: VirtualMachine) -> Problem | None:
    """Return why this VM can't be copied under any name or to any location. None: it can be copied."""
    found, node = original_problem(vm, may_run=exports_running_vms(cluster.profile)), cluster.nodes[vm.owner]
    if found is None and vm.state.holds_memory and not node.is_up:
        text = f"Can't copy {vm.name} because its owner, {node.name}, is {node.state_text}."
        return Problem("node-down", text, "Wait until the virtual machine runs on a node that is up.")
    return found or _name_problem(cluster, vm, "copy")


def original_problem(vm: VirtualMachine, *, may_run: bool = False) -> Problem | None:
    """Return why the disks or the state of a VM prevent a copy. `may_run`: the platform copies running VMs."""
    raw = next((disk.name for disk in vm.disks if disk.kind is DiskKind.PHYSICAL), None)
    if raw is not None:
        text = f"Can't copy {vm.name} because {raw} is a pass-through disk."
        return Problem("pass-through", text, "Remove the disk from the virtual machine first.")
    return _state_problem(vm, "copy", may_run)


def _state_problem(vm: VirtualMachine, verb: str, may_run: bool) -> Problem | None:
    is_live = vm.state in (VmState.RUNNING, VmState.PAUSED)
    if vm.state in (VmState.OFF, VmState.SAVED) or (is_live and may_run):
        return None
    text = f"Can't {verb} {vm.name} because it is {label(vm.state)}."
    if is_live:
        return Problem("wrong-state", text, "Shut it down or save it first, as Hyper-V requires before 2012 R2.")
    return Problem("wrong-state", text, "Turn it off first.")


def _arrival_problems(cluster: Cluster, machine: VirtualMachine, *, then_start: bool) -> tuple[Problem, ...]:
    found = tuple(dict.fromkeys(machine_problems(cluster, machine)))
    return (*found, *real_room_problems(cluster, machine.owner)) if then_start and not blockers(found) else found


def memory_warnings(vm: VirtualMachine) -> tuple[Problem, ...]:
    """Return the warning that a copy of a VM that isn't off lacks what its guest has in memory."""
    if vm.state is VmState.OFF:
        return ()
    text = f"{vm.name} stays {label(vm.state)}. Its memory isn't copied, so the copy starts as if it had lost power."
    return (warning("without-memory", text),)


def cloned(cluster: Cluster, wish: CloneVm) -> VirtualMachine:
    """Return the VM that a clone request creates. The original, the node and the location must exist."""
    vm = cluster.vms[wish.vm]
    owner = vm.owner if wish.to is None else wish.to
    guest = replace(vm.guest, identity="", computer_name="")
    if not wish.generalised:
        guest = replace(vm.guest, identity=identity_of(vm), computer_name=computer_name_of(vm))
    return VirtualMachine(
        id=vm.id,
        name=wish.name,
        guid=wish.guid,
        owner=owner,
        state=VmState.OFF,
        vcpus=vm.vcpus,
        memory=vm.memory,
        load=vm.load,
        disks=_copied_disks(cluster, vm, wish, owner),
        adapters=tuple(replace(adapter, mac="", static_mac=False) for adapter in vm.adapters),
        guest=guest,
        clients=Clients(guest_cluster=vm.clients.guest_cluster),
        processor_compatibility=vm.processor_compatibility,
        preferred_owners=vm.preferred_owners,
        possible_owners=vm.possible_owners,
        priority=vm.priority,
        migration_networks=vm.migration_networks,
        highly_available=vm.highly_available,
        generation=vm.generation,
        notes=vm.notes,
        tags=vm.tags,
        scsi_controllers=vm.scsi_controllers,
        scheduling=vm.scheduling,
        failover=vm.failover,
        anti_affinity=vm.anti_affinity,
        start_delay_seconds=vm.start_delay_seconds,
        services_off=vm.services_off,
        automatic=vm.automatic,
        start_order=vm.start_order,
        version=vm.version,
        checkpoints=vm.checkpoints,
        minimum_features=vm.minimum_features,
        without_adapters=vm.without_adapters,
        resiliency_seconds=vm.resiliency_seconds,
        storage_pause_seconds=vm.storage_pause_seconds,
        preferred_site=vm.preferred_site,
        move_type=vm.move_type,
        dvd_slots=vm.dvd_slots,
        are_controllers_read=vm.are_controllers_read,
        allows_nesting=vm.allows_nesting,
    )


def _copied_disks(cluster: Cluster, vm: VirtualMachine, wish: CloneVm, owner: NodeId) -> tuple[VirtualDisk, ...]:
    below = {disk.path.lower(): disk for one in vm.snapshots for disk in one.disks}
    below |= {key[1]: one.disk for key, one in cluster.detached_disks.items()}
    made: list[VirtualDisk] = []
    for disk in vm.disks:
        one = _whole(disk, below)
        home = _home(disk, wish, owner)
        path = _free_path(cluster, one, home, wish.name, {other.path.lower() for other in made})
        name = path.rpartition("\\")[2]
        mark = content_mark(disk, vm.guid)
        made.append(replace(one, **home, name=name, path=path, parent="", origin=mark, shared=False, away=False))
    return tuple(made)


def _whole(disk: VirtualDisk, below: dict[str, VirtualDisk]) -> VirtualDisk:
    """Return a disk and all of its parents merged into one file."""
    if disk.kind is not DiskKind.DIFFERENCING:
        return disk
    size, path, seen = disk.file_bytes, disk.parent.lower(), set()
    named = disk.path
    while path in below and path not in seen:
        seen.add(path)
        # Hyper-V merges the file of a checkpoint into the one below it.
        named = below[path].path if named.lower().endswith((".avhd", ".avhdx")) else named
        size += below[path].file_bytes
        path = below[path].parent.lower()
    return replace(disk, kind=DiskKind.DYNAMIC, path=named, file_bytes=min(size, disk.size_bytes))


def _home(disk: VirtualDisk, wish: CloneVm, owner: NodeId) -> dict[str, VolumeId | LunId | NodeId | None]:
    if wish.volume is None and wish.lun is None:
        local = owner if disk.local_node is not None else None
        return {"volume": disk.volume, "lun": disk.lun, "local_node": local}
    return {"volume": wish.volume, "lun": wish.lun, "local_node": None}


def _free_path(
    cluster: Cluster,
    disk: VirtualDisk,
    home: dict[str, VolumeId | LunId | NodeId | None],
    folder: str,
    taken: set[str],
) -> str:
    volume, lun = home["volume"], home["lun"]
    root = "D:\\Hyper-V"
    if volume is not None:
        root = cluster.volumes[VolumeId(volume)].path
    elif lun is not None:
        root = lun_root(LunId(lun))
    stem, _, ending = (disk.path or disk.name).rpartition("\\")[2].rpartition(".")
    ending = extension(cluster) if ending.lower() not in ("vhd", "vhdx") else ending
    return unique_name(
        lambda number: f"{root}\\{folder}\\{stem}-{number}.{ending}",
        lambda path: path.lower() in taken,
        first=f"{root}\\{folder}\\{stem or ending}.{ending}",
    )


class SetTemplate(FreeVmRequest, frozen=True, tag="set-template"):
    """Make a VM a template, which can be cloned but not started, or make a template a VM again."""

    is_template: bool = True

    def title(self, cluster: Cluster) -> str:
        name = vm_name(cluster, self.vm)
        return f"Convert {name} to a template" if self.is_template else f"Convert {name} to a virtual machine"

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        del cluster
        if vm.is_template == self.is_template:
            what = "a template" if vm.is_template else "a virtual machine"
            yield Problem("nothing-to-do", f"{vm.name} is already {what}.")
        elif self.is_template and vm.state is not VmState.OFF:
            text = f"Can't convert {vm.name} to a template because it is {label(vm.state)}."
            yield Problem("wrong-state", text, "Shut it down first.")

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. Only Virtual Machine Manager has templates."""
        name = vm_name(cluster, self.vm)
        if self.is_template:
            return comment(f"In Virtual Machine Manager, create a template from {name}.")
        return comment(f"In Virtual Machine Manager, create a virtual machine from the template {name}.")


class Generalise(FreeVmRequest, frozen=True, tag="generalise"):
    """Run Sysprep in a guest. It shuts down, and gets a new computer name and SID at its next start."""

    title_text = "Generalize the guest of {vm}"

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        del cluster
        if not system_of(vm.guest).name.startswith("Windows"):
            text = f"Sysprep requires Windows, and the guest operating system of {vm.name} is {vm.guest.system}."
            yield Problem("not-windows", text, "Change its host name and keys in the guest.")
        elif vm.state is not VmState.RUNNING:
            yield Problem(
                "wrong-state",
                f"Can't generalize {vm.name} because it is {label(vm.state)}.",
                "Start it first, because Sysprep runs in the guest.",
            )
        elif not vm.guest.integration_components:
            text = f"Can't generalize {vm.name} because integration services aren't installed in its guest."
            yield Problem("no-integration-components", text, "Install them first.")
        else:
            text = (
                f"{vm.name} will shut down. Its guest gets a computer name other than {computer_name_of(vm)} when it "
                "starts again."
            )
            yield warning("shuts-down", text)

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. No cmdlet works in a guest without an account of that guest."""
        tool = "C:\\Windows\\System32\\Sysprep\\sysprep.exe /generalize /oobe /shutdown"
        return comment(f"Sign in to {vm_name(cluster, self.vm)} as an administrator and run {tool}")
