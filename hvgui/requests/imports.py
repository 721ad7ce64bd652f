"""Requests that import a VM from a folder, cancel an import, and record an export."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import NetworkAdapter, VirtualMachine
from hvgui.cluster.one_line import one_line
from hvgui.cluster.switch_lookup import switch_name
from hvgui.cluster.tasks import TaskKind
from hvgui.requests.cancelling import CancelRequest
from hvgui.requests.failover_policy import SetFailoverPolicy, SetOwners
from hvgui.requests.machine_checks import machine_problems
from hvgui.requests.powershell import (
    HAS_FILE,
    asked,
    comment,
    get_drive,
    get_vm,
    in_hyper_v_manager,
    is_2012,
    on_host,
    quoted,
    steps,
    stop_if,
    where_name_is,
    with_path,
)
from hvgui.requests.problems import Problem
from hvgui.requests.request import Request, node_name, vm_name

START_NEW = "Get-VM -Id $new.Id -ComputerName $new.ComputerName | Start-VM"
"""Starts the VM that was imported."""


_SWITCH_NOT_FOUND = 33012
"""The message of Compare-VM for an adapter whose switch the host lacks. Import-VM refuses such a VM."""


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
        return tuple(dict.fromkeys(machine_problems(cluster, self.machine)))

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
    """Return the commands that give a new role the owners and the failover policy that its VM has in the lab."""
    vm = VmId(cluster.last_vm_id + 1)
    policy = SetFailoverPolicy(vm, machine.failover, machine.anti_affinity, priority=machine.priority)
    owners = SetOwners(vm, machine.preferred_owners, machine.possible_owners)
    wishes = [one for one in (policy, owners) if one != type(one)(vm)]
    if not wishes:
        return ()
    later = cluster.fork()
    later.put(replace(machine, id=vm, role="", preferred_owners=()))
    return tuple(one.powershell(later) for one in wishes)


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
