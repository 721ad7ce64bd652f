"""Requests on one Cluster Shared Volume: its coordinator, redirected access, maintenance mode, offline and online."""

from __future__ import annotations

from typing import ClassVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId, VolumeId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VmState
from hvgui.cluster.storage import Volume, VolumeState
from hvgui.cluster.storage_access import is_working, reaches_lun, redirection_networks
from hvgui.requests.affinity_checks import coordinator_problems
from hvgui.requests.powershell import is_2012, on, on_role, on_vm, quoted, steps, stop_if, wherever_it_is
from hvgui.requests.problems import Problem, warning
from hvgui.requests.request import Request, node_name
from hvgui.requests.storage_losses import loss_warnings
from hvgui.requests.storage_names import lun_name, vm_names, volume_name


class VolumeRequest(Request, frozen=True):
    """The base of requests on one volume."""

    needs_csv: ClassVar[bool] = True
    """Whether it doesn't apply to an SMB 3 share."""

    volume: VolumeId

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        volume = cluster.volumes.get(self.volume)
        if volume is None:
            text = f"{volume_name(cluster, self.volume)} wasn't found among the Cluster Shared Volumes."
            return (Problem("no-such-volume", text),)
        if volume.share and self.needs_csv:
            text = f"{volume.name} is an SMB 3 share, not a Cluster Shared Volume."
            return (Problem("is-share", text, "Manage it on its file server."),)
        if volume.moving_to is not None or volume.going is not None:
            text = f"Another operation on {volume.name} is in progress."
            return (Problem("volume-busy", text, "Wait until it has finished."),)
        return self.volume_problems(cluster, volume)

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        """Return the problems that only this request has."""
        raise NotImplementedError

    def names(self, cluster: Cluster) -> dict[str, str]:
        """Return the names for the title, including that of the cluster resource, which is named like its LUN."""
        volume = cluster.volumes.get(self.volume)
        resource = volume_name(cluster, self.volume) if volume is None else lun_name(cluster, volume.lun)
        return {**super().names(cluster), "resource": resource}

    def resource(self, cluster: Cluster) -> str:
        """Return the name of the cluster resource as a PowerShell literal."""
        return quoted(self.names(cluster)["resource"])

    def powershell(self, cluster: Cluster) -> str:
        command, _, more = self.cmdlet.partition(" ")
        return on(command, "Get-ClusterSharedVolume", self.names(cluster)["resource"], more)


def users_of(cluster: Cluster, volume: VolumeId) -> tuple[VmId, ...]:
    """Return the VMs in memory with disks on the volume, by ID. They must be saved before it becomes unavailable."""
    return tuple(vm for vm in cluster.vms_on_volume(volume) if cluster.vms[vm].state.holds_memory)


class MoveCoordinator(VolumeRequest, frozen=True, tag="move-coordinator"):
    """Move the coordinator of a volume to another node. Reads and writes wait for a moment."""

    title_text = "Move the coordinator of {volume} to {to}"

    to: NodeId

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        node = cluster.nodes.get(self.to)
        if node is None:
            return (Problem("no-such-node", f"{node_name(cluster, self.to)} wasn't found in this cluster."),)
        if node.id == volume.coordinator:
            text = f"{node.name} is already the coordinator of {volume.name}."
            return (Problem("same-node", text, "Select another node."),)
        if volume.state is VolumeState.OFFLINE:
            return (Problem("volume-away", f"{volume.name} is offline.", "Bring it online first."),)
        return (*_coordinator_problems(cluster, volume, node.id), *coordinator_problems(cluster, volume.id, node.id))

    def powershell(self, cluster: Cluster) -> str:
        node = f"-Node {quoted(node_name(cluster, self.to))}"
        return on("Move-ClusterSharedVolume", "Get-ClusterSharedVolume", self.names(cluster)["resource"], node)


def _coordinator_problems(cluster: Cluster, volume: Volume, to: NodeId) -> tuple[Problem, ...]:
    node = cluster.nodes[to]
    if not is_working(cluster, to):
        return (Problem("node-down", f"{node.name} is {label(node.state)}.", "Bring the node up first."),)
    if not reaches_lun(cluster, to, cluster.luns[volume.lun]):
        text = f"{node.name} can't access {lun_name(cluster, volume.lun)}, which contains {volume.name}."
        return (Problem("no-path", text, "Restore the path, or select another node."),)
    return ()


class TurnOnRedirectedAccess(VolumeRequest, frozen=True, tag="turn-on-redirected-access"):
    """Turn on redirected access: all nodes access the volume through its coordinator, as backups and defragmentation
    require."""

    title_text = "Turn on redirected access for {volume}"
    cmdlet = "Suspend-ClusterResource -RedirectedAccess -Force"

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        if volume.state is VolumeState.REDIRECTED:
            return (Problem("on-already", f"Redirected access is already on for {volume.name}."),)
        if volume.state is not VolumeState.DIRECT:
            text = f"{volume.name} is {label(volume.state)}."
            return (Problem("volume-away", text, "Bring the volume online first."),)
        if not redirection_networks(cluster):
            text = f"Can't redirect {volume.name} because no network allows cluster communication."
            return (Problem("no-network", text, "Allow cluster communication on a network."),)
        users = users_of(cluster, volume.id)
        return loss_warnings(cluster, users, replace(volume, state=VolumeState.REDIRECTED))


class TurnOffRedirectedAccess(VolumeRequest, frozen=True, tag="turn-off-redirected-access"):
    """Turn off redirected access, so that nodes access the volume directly again."""

    title_text = "Turn off redirected access for {volume}"
    cmdlet = "Resume-ClusterResource"

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        if volume.state is VolumeState.REDIRECTED:
            return ()
        text = f"Redirected access is already off for {volume.name}."
        return (Problem("off-already", text, "Nodes without their own path still use redirected access."),)


class LeaveRequest(VolumeRequest, frozen=True):
    """The base of requests that make a volume unavailable. Its VMs are saved first."""

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        if volume.state in (VolumeState.MAINTENANCE, VolumeState.OFFLINE):
            return (Problem("volume-away", f"{volume.name} is already {label(volume.state)}."),)
        busy = [vm for vm in cluster.vms_on_volume(volume.id) if cluster.vms[vm].task is not None]
        if busy:
            text = (
                f"Can't do this while operations on {vm_names(cluster, busy)} are in progress, because their disks "
                f"are on {volume.name}."
            )
            return (Problem("vms-busy", text, "Wait until they have finished, or cancel them."),)
        stuck = [vm for vm in users_of(cluster, volume.id) if cluster.vms[vm].state not in _SAVABLE]
        if stuck:
            text = f"Can't save {vm_names(cluster, stuck)} in the current state."
            return (Problem("vms-stuck", text, "Turn off the virtual machine, or restore its storage first."),)
        users = users_of(cluster, volume.id)
        if not users:
            return ()
        text = f"{vm_names(cluster, users)} will be saved first, and stay saved until you start them again."
        return (warning("vms-saved", text),)

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. The volume stays if a VM that the lab doesn't know still runs on it."""
        volume = cluster.volumes.get(self.volume)
        if volume is None:
            return super().powershell(cluster)
        nodes = "Get-ClusterNode | Where-Object { $_.State -ne 'Down' }"
        busy = "ForEach-Object { Get-VM -ComputerName $_.Name } | Where-Object { $_.State -notin 'Off', 'Saved' }"
        folder = quoted(f"{volume.path}\\")
        on_it = f"Where-Object {{ ([string] $_.Path).StartsWith({folder}, 'OrdinalIgnoreCase') }}"
        in_use = f"{nodes} | {busy} | Get-VMHardDiskDrive | {on_it}"
        return steps(
            *(_saved(cluster, vm) for vm in users_of(cluster, volume.id)),
            stop_if(in_use, f"A VM on {volume.name} is still running. Save it first.") if is_2012(cluster) else "",
            super().powershell(cluster),
        )


def _saved(cluster: Cluster, vm: VmId) -> str:
    """Return the command that saves a VM. The cluster of 2008 R2 saves those that it takes offline."""
    save = on_vm(cluster, vm, "Save-VM", "Select Save.")
    if not cluster.vms[vm].highly_available:
        return save
    return wherever_it_is(cluster, vm, save) if is_2012(cluster) else on_role(cluster, vm, "Stop-ClusterGroup")


_SAVABLE = (VmState.RUNNING, VmState.PAUSED)


class TurnOnMaintenance(LeaveRequest, frozen=True, tag="turn-on-maintenance"):
    """Turn on maintenance mode for a volume, for tools that need exclusive access such as `chkdsk /f`."""

    title_text = "Turn on maintenance mode for {volume}"
    cmdlet = "Suspend-ClusterResource -Force"


class TurnOffMaintenance(VolumeRequest, frozen=True, tag="turn-off-maintenance"):
    """Turn off maintenance mode for a volume. VMs stay saved until you start them."""

    title_text = "Turn off maintenance mode for {volume}"
    cmdlet = "Resume-ClusterResource"

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        if volume.state is VolumeState.MAINTENANCE:
            return ()
        return (Problem("not-in-maintenance", f"Maintenance mode is already off for {volume.name}."),)


class TakeVolumeOffline(LeaveRequest, frozen=True, tag="take-volume-offline"):
    """Take a volume offline."""

    title_text = "Take {volume} offline"
    cmdlet = "Stop-ClusterResource"


class BringVolumeOnline(VolumeRequest, frozen=True, tag="bring-volume-online"):
    """Bring a volume online."""

    title_text = "Bring {volume} online"
    cmdlet = "Start-ClusterResource"

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        if volume.state is not VolumeState.OFFLINE:
            return (Problem("online-already", f"{volume.name} isn't offline."),)
        lun = cluster.luns[volume.lun]
        if any(is_working(cluster, node) and reaches_lun(cluster, node, lun) for node in cluster.nodes):
            return ()
        text = f"No node that is up can access {lun.name}, which contains {volume.name}."
        return (Problem("no-path", text, "Restore a path, the LUN or the SAN first."),)
