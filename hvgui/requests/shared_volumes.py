"""Requests that add and remove Cluster Shared Volumes and SMB shares, create LUNs and move them to another owner."""

from __future__ import annotations

import re

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId, NodeId, SanId, VmId, VolumeId
from hvgui.cluster.labels import label
from hvgui.cluster.one_line import one_line
from hvgui.cluster.releases import is_in_upgrade
from hvgui.cluster.storage import Lun, LunUse, Volume
from hvgui.cluster.storage_access import is_working, reaches_lun
from hvgui.cluster.units import GIB, TIB, format_bytes
from hvgui.requests.powershell import comment, get, is_2012, on, quoted
from hvgui.requests.problems import Problem, warning
from hvgui.requests.request import Request, node_name
from hvgui.requests.storage_faults import LunRequest
from hvgui.requests.storage_names import lun_name, san_name, vm_names
from hvgui.requests.volume_requests import VolumeRequest

LUN_MOST_BYTES = 256 * TIB
"""The largest NTFS volume of Windows Server 2008 R2 with 64 KiB clusters."""


class EnableSharedVolumes(Request, frozen=True, tag="enable-csv"):
    """Enable Cluster Shared Volumes on a cluster of Windows Server 2008 R2. This can't be undone."""

    title_text = "Enable Cluster Shared Volumes"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        if cluster.has_shared_volumes:
            return (Problem("enabled-already", f"Cluster Shared Volumes are already enabled in {cluster.name}."),)
        return ()

    def powershell(self, cluster: Cluster) -> str:
        if is_2012(cluster):
            return comment("Cluster Shared Volumes are always enabled from Windows Server 2012 on.")
        return "(Get-Cluster).EnableSharedVolumes = 'Enabled/NoticeRead'"


class AddSharedVolume(LunRequest, frozen=True, tag="add-csv"):
    """Add a LUN of the available storage to Cluster Shared Volumes."""

    title_text = "Add {lun} to Cluster Shared Volumes"

    def lun_problems(self, cluster: Cluster, lun: Lun) -> tuple[Problem, ...]:
        if not cluster.has_shared_volumes:
            text = f"Cluster Shared Volumes aren't enabled in {cluster.name}."
            return (Problem("not-enabled", text, "Enable them first. Right-click the cluster for this command."),)
        return (*available_problems(cluster, lun), *_presented(cluster, lun), *_upgrade_warnings(cluster))

    def powershell(self, cluster: Cluster) -> str:
        return on("Add-ClusterSharedVolume", "Get-ClusterResource", lun_name(cluster, self.lun))


def _upgrade_warnings(cluster: Cluster) -> tuple[Problem, ...]:
    if not is_in_upgrade(cluster):
        return ()
    text = f"{cluster.name} is being upgraded. Volumes shouldn't be created or resized during a rolling upgrade."
    return (warning("mixed-mode", text, "Update the functional level first."),)


def available_problems(cluster: Cluster, lun: Lun) -> tuple[Problem, ...]:
    """Check that a LUN isn't in use and that a node can access it."""
    if lun.use is LunUse.SHARED_VOLUME:
        return (Problem("shared-already", f"{lun.name} is already a Cluster Shared Volume."),)
    if lun.use is LunUse.WITNESS:
        text = f"Can't use {lun.name} because it is the disk witness."
        return (Problem("witness", text, "Configure another quorum witness first."),)
    users = cluster.vms_on_lun(lun.id) or _with_frozen_files(cluster, lun=lun.id)
    if users:
        text = f"Can't use {lun.name} because it contains disks of {vm_names(cluster, users)}."
        return (Problem("in-use", text, "Remove these disks from their virtual machines first."),)
    if lun.moving_to is not None:
        return (
            Problem(
                "lun-busy", f"The ownership of {lun.name} is being moved.", "Wait until the operation has finished."
            ),
        )
    if not any(is_working(cluster, node) and reaches_lun(cluster, node, lun) for node in cluster.nodes):
        text = f"No node that is up can access {lun.name}."
        return (Problem("no-path", text, "Restore a path, the LUN or the SAN first."),)
    return ()


def _with_frozen_files(
    cluster: Cluster, *, volume: VolumeId | None = None, lun: LunId | None = None
) -> tuple[VmId, ...]:
    """Return the VMs that only have disks of snapshots there."""
    return tuple(
        vm.id
        for vm in cluster.vms.values()
        if any(
            disk.volume == volume if volume is not None else disk.lun == lun
            for one in vm.snapshots
            for disk in one.disks
        )
    )


def _presented(cluster: Cluster, lun: Lun) -> tuple[Problem, ...]:
    """Warn of nodes that will use redirected access from the beginning."""
    without = [node.name for node in cluster.nodes.values() if lun.paths is not None and node.id not in lun.paths]
    if not without:
        return ()
    text = (
        f"{lun.name} isn't presented to {', '.join(without)}. They will use redirected access through the coordinator."
    )
    return (warning("redirected", text, "Present the LUN to all nodes."),)


class AddFileShare(LunRequest, frozen=True, tag="add-file-share"):
    """Share a LUN of the available storage as an SMB 3 share of a Scale-Out File Server, so that VMs can be stored on
    it."""

    server: str = "SOFS1"
    share: str = ""
    """Its name on the server; empty: that of the LUN."""

    def title(self, cluster: Cluster) -> str:
        return f"Share {lun_name(cluster, self.lun)} as {self.path(cluster)}"

    def path(self, cluster: Cluster) -> str:
        r"""Return the path of the share: `\\server\share`."""
        return f"\\\\{self.server}\\{self.share or lun_name(cluster, self.lun).replace(' ', '')}"

    def lun_problems(self, cluster: Cluster, lun: Lun) -> tuple[Problem, ...]:
        if not cluster.profile.failures.file_shares:
            text = f"Windows Server {cluster.profile.title} can't store VMs on file shares."
            return (Problem("no-file-shares", text, "Use a cluster of Windows Server 2012 R2 or later."),)
        path = self.path(cluster)
        if _SHARE.fullmatch(path) is None:
            text = f"{path[:90]} isn't the path of a file share."
            return (Problem("share-name", text, "Enter the names of a server and of a share, without spaces."),)
        if any(volume.path.lower() == path.lower() for volume in cluster.volumes.values()):
            return (Problem("name-taken", f"{path} is already used by another share.", "Enter another name."),)
        return available_problems(cluster, lun)

    def powershell(self, cluster: Cluster) -> str:
        return comment(f"On the file server {self.server}, share a folder of {lun_name(cluster, self.lun)} with SMB.")


_SHARE = re.compile(r"\\\\[A-Za-z0-9.-]{1,63}\\[A-Za-z0-9._$-]{1,80}")


class RemoveSharedVolume(VolumeRequest, frozen=True, tag="remove-csv"):
    """Remove a Cluster Shared Volume or an SMB 3 share. Its LUN becomes available storage again."""

    needs_csv = False
    cmdlet = "Remove-ClusterSharedVolume"

    def title(self, cluster: Cluster) -> str:
        volume = cluster.volumes.get(self.volume)
        name = f"Volume {self.volume}" if volume is None else volume.name
        if volume is not None and volume.share:
            return f"Stop sharing {volume.share}"
        return f"Remove {name} from Cluster Shared Volumes"

    def powershell(self, cluster: Cluster) -> str:
        volume = cluster.volumes.get(self.volume)
        if volume is not None and volume.share:
            return comment(f"On the file server, stop sharing {volume.share}.")
        return super().powershell(cluster)

    def volume_problems(self, cluster: Cluster, volume: Volume) -> tuple[Problem, ...]:
        users = cluster.vms_on_volume(volume.id) or _with_frozen_files(cluster, volume=volume.id)
        if not users:
            return ()
        text = f"Can't remove {volume.name} because it contains disks of {vm_names(cluster, users)}."
        return (Problem("in-use", text, "Remove these disks from their virtual machines first."),)


class MoveLun(LunRequest, frozen=True, tag="move-lun"):
    """Move a LUN that isn't a Cluster Shared Volume to another owner. Available storage moves as a whole."""

    title_text = "Move {lun} to {to}"

    to: NodeId

    def lun_problems(self, cluster: Cluster, lun: Lun) -> tuple[Problem, ...]:
        node = cluster.nodes.get(self.to)
        if node is None:
            return (Problem("no-such-node", f"{node_name(cluster, self.to)} wasn't found in this cluster."),)
        if lun.use is LunUse.SHARED_VOLUME:
            text = f"{lun.name} is a Cluster Shared Volume, so all nodes can access it."
            return (Problem("shared", text, "Move the coordinator of the volume instead."),)
        if lun.owner == node.id:
            return (Problem("same-node", f"{node.name} already owns {lun.name}.", "Select another node."),)
        found = (*_group_problems(cluster, lun), *_new_owner_problems(cluster, lun, node.id))
        others = ", ".join(one.name for one in self.moved(cluster)[1:])
        if found or not others:
            return found
        return (warning("moves-along", f"Available storage moves as a whole, so {node.name} will also own {others}."),)

    def moved(self, cluster: Cluster) -> list[Lun]:
        """Return the LUN and those that move with it: the cluster keeps all available disks in one group."""
        lun = cluster.luns[self.lun]
        group = (one for one in cluster.luns.values() if one.use is LunUse.AVAILABLE and lun.use is not LunUse.WITNESS)
        others = (one for one in group if one.id != lun.id and one.owner != self.to and one.moving_to is None)
        return [lun, *(one for one in others if reaches_lun(cluster, self.to, one) and not cluster.vms_on_lun(one.id))]

    def powershell(self, cluster: Cluster) -> str:
        """See Request.powershell. Windows translates the names of its own groups, and 2008 R2 has no types of them."""
        lun = cluster.luns.get(self.lun)
        kind = "Cluster" if lun is not None and lun.use is LunUse.WITNESS else "AvailableStorage"
        group = f"Get-ClusterGroup | Where-Object {{ $_.GroupType -eq {quoted(kind)} }}"
        if not is_2012(cluster):
            group = f"({get('Get-ClusterResource', lun_name(cluster, self.lun))}).OwnerGroup"
        return f"{group} | Move-ClusterGroup -Node {quoted(node_name(cluster, self.to))}"


def _group_problems(cluster: Cluster, lun: Lun) -> tuple[Problem, ...]:
    """Return the problem that the LUN has VMs, so that it moves with them."""
    users = cluster.vms_on_lun(lun.id)
    if users:
        text = f"Can't move {lun.name} separately because it contains disks of {vm_names(cluster, users)}."
        return (
            Problem(
                "in-use",
                text,
                "Move the virtual machine instead. The LUN and all virtual machines on it move together.",
            ),
        )
    if lun.moving_to is not None:
        return (
            Problem(
                "lun-busy",
                f"The ownership of {lun.name} is already being moved.",
                "Wait until the operation has finished.",
            ),
        )
    return ()


def _new_owner_problems(cluster: Cluster, lun: Lun, to: NodeId) -> tuple[Problem, ...]:
    node = cluster.nodes[to]
    if not is_working(cluster, to):
        return (Problem("node-down", f"{node.name} is {label(node.state)}.", "Bring the node up first."),)
    if not reaches_lun(cluster, to, lun):
        text = f"{node.name} can't access {lun.name}."
        return (Problem("no-path", text, "Restore the path, or select another node."),)
    return ()


class CreateLun(Request, frozen=True, tag="create-lun"):
    """Create a LUN on a SAN and present it to every node as available storage. On a real cluster, the SAN's own tools
    do this."""

    cmdlet = "# Create the LUN in the management of {san}. Then run: Get-ClusterAvailableDisk | Add-ClusterDisk"

    san: SanId
    name: str
    size_bytes: int

    def title(self, cluster: Cluster) -> str:
        return f"Create {self.name or 'a LUN'} on {san_name(cluster, self.san)}"

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        san = cluster.sans.get(self.san)
        if san is None:
            return (Problem("no-such-san", f"{san_name(cluster, self.san)} wasn't found in this cluster."),)
        found = list(_name_problems(cluster, self.name))
        if not GIB <= self.size_bytes <= LUN_MOST_BYTES:
            text = (
                f"The size of a LUN must be between 1 GB and {format_bytes(LUN_MOST_BYTES)}, not "
                f"{format_bytes(self.size_bytes)}."
            )
            found.append(Problem("size", text))
        if not san.up:
            found.append(Problem("san-down", f"{san.name} has failed.", "Restore it first."))
        return (*found, *_upgrade_warnings(cluster))


def _name_problems(cluster: Cluster, name: str) -> tuple[Problem, ...]:
    if not name.strip() or name != one_line(name) or len(name) > 80:
        return (Problem("name", "The name of a LUN must have 1 to 80 characters on one line."),)
    if any(lun.name.lower() == name.strip().lower() for lun in cluster.luns.values()):
        return (Problem("name-taken", f"A LUN named {name} already exists.", "Enter another name."),)
    return ()
