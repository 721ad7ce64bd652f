"""The request that clones a VM, and the record of the VM that results."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.clients import Clients
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.guest_identity import computer_name_of, identity_of
from hvgui.cluster.ids import LunId, NodeId, VolumeId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.releases import exports_running_vms
from hvgui.cluster.storage import DiskKind, VirtualDisk, content_mark
from hvgui.requests.free_vm import FreeVmRequest
from hvgui.requests.imports import START_NEW, copied_to, home_folder, settled
from hvgui.requests.machine_checks import machine_problems
from hvgui.requests.new_disks import extension, lun_root
from hvgui.requests.powershell import (
    HAS_FILE,
    REMOVE_FILE,
    comment,
    get_vm,
    in_hyper_v_manager,
    indented,
    is_2012,
    is_2016,
    is_on_share,
    quoted,
    steps,
    stop_if,
    with_path,
    without_checkpoints,
)
from hvgui.requests.problems import Problem, warning
from hvgui.requests.request import node_name, vm_name

_LAST_XML_VERSION = 5.0
"""VMs of later configuration versions have a .vmcx file."""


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
        return (*dict.fromkeys(machine_problems(cluster, cloned(cluster, self))), *memory_warnings(vm))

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
            "$new | Get-VMNetworkAdapter"
            " | ForEach-Object { Set-VMNetworkAdapter -VMNetworkAdapter $_ -DynamicMacAddress }",
            "$new | Get-VMDvdDrive | ForEach-Object { Set-VMDvdDrive -VMDvdDrive $_ -Path $null }" if vm.dvd else "",
            settled(cluster, copy),
            comment(f"Start {self.name}, run sysprep in it and let it shut down.") if self.generalised else "",
            START_NEW if self.then_start else "",
        )


def export_problem(cluster: Cluster, vm: VirtualMachine) -> Problem | None:
    """Return why the state of a VM prevents its export. None: it doesn't."""
    return _state_problem(vm, "export", exports_running_vms(cluster.profile))


def copy_problem(cluster: Cluster, vm: VirtualMachine) -> Problem | None:
    """Return why this VM can't be copied under any name or to any location. None: it can be copied."""
    found, node = original_problem(vm, may_run=exports_running_vms(cluster.profile)), cluster.nodes[vm.owner]
    if found is None and vm.state.holds_memory and not node.is_up:
        text = f"Can't copy {vm.name} because its owner, {node.name}, is {node.state_words}."
        return Problem("node-down", text, "Wait until the virtual machine runs on a node that is up.")
    return found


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


def memory_warnings(vm: VirtualMachine) -> tuple[Problem, ...]:
    """Return the warning that a copy of a VM that isn't off lacks what its guest has in memory."""
    if vm.state is VmState.OFF:
        return ()
    text = f"{vm.name} stays {label(vm.state)}. Its memory isn't copied, so the copy starts as after a power failure."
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
        adapters=tuple(replace(adapter, mac="") for adapter in vm.adapters),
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
    path, number = f"{root}\\{folder}\\{stem or ending}.{ending}", 1
    while path.lower() in taken:
        number += 1
        path = f"{root}\\{folder}\\{stem}-{number}.{ending}"
    return path
