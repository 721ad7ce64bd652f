"""The storage of an inventory: Cluster Shared Volumes, other cluster disks, and where a VM's files are stored."""

import re

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input, Origin, Source
from hvgui.cluster.records.storage import FileSystem, Lun, LunUse, San, Volume, VolumeState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VolumeId
from hvgui.cluster.values.units import format_bytes
from hvgui.cluster.values.windows_paths import (
    file_name_of,
    is_on_share,
    parent_folder,
    path_parts,
    plain_path,
    share_of,
    shared_volume_folder,
    volume_id_of,
)
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.enumerations import FILE_SYSTEM_TYPES, RESOURCE_ONLINE, VOLUME_FAULTS
from hvgui.exchange.inventory.format.powershell_json import InventoryError, PsObject
from hvgui.exchange.inventory.format.properties import bad_states
from hvgui.exchange.inventory.sections.node_drives import ReadSpace, file_system_named, shares_of, space_of
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes, with_storage_systems
from hvgui.exchange.inventory.sections.roles_and_rules import core_groups
from hvgui.exchange.inventory.sections.san_paths import volume_accesses

MAX_VOLUMES = 10_000
_NUMBER = re.compile(r"[1-9][0-9]*")
_HEADROOM = 2.0
"""A SAN is assumed to be this many times as fast as its busiest hour needs."""
_UNSIZED = Origin(Source.ASSUMED, "the inventory doesn't specify it")
_DEEPEST_FOLDER = 64
"""How many folder levels of a path are tried as mount points."""


class FileLocation(msgspec.Struct, frozen=True):
    """The location of a file. It is unknown if all values are None."""

    volume: VolumeId | None = None
    lun: LunId | None = None
    local_node: NodeId | None = None


class InventoryStorage:
    """The SAN, LUNs and volumes of an inventory. A file in an unlisted location creates a new one, with a finding."""

    def __init__(self, root: PsObject, nodes: InventoryNodes, findings: Findings) -> None:
        self._nodes = nodes
        self._findings = findings
        self.luns: list[Lun] = []
        self.volumes: list[Volume] = []
        self.listed: dict[VolumeId, PsObject] = {}
        """What the inventory has for each volume that it lists."""
        self.without_space: list[VolumeId] = []
        """The volumes whose size or use is missing."""
        self.unlisted_shares: list[VolumeId] = []
        """The shares for which the collector didn't ask, as earlier ones never did."""
        self._free_bytes_of_luns: dict[LunId, int] = {}
        self._shares = shares_of(root, findings)
        self._witness = root.child("quorum").text("QuorumResource").lower()
        groups = root.quiet_objects("groups") if root.raw("disks") else ()
        self._offline_roles = {
            group.text("Name").lower() for group in groups if "Offline" in bad_states(group, "groups.State")
        }
        self._volume_names: set[str] = set()
        self._volume_at: dict[str, VolumeId] = {}
        """Volumes by their folder's name in lower case, and by the start of their volume path."""
        self._offline_without_folder: list[VolumeId] = []
        self._lun_at: dict[str, LunId] = {}
        """LUNs without a shared volume by the start of a path on them."""
        self._core_groups = core_groups(root)
        resources = (entry for entry in root.objects("resources") if entry.text("ResourceType") == "Physical Disk")
        self.roles_with_disks = {entry.text("OwnerGroup").lower() for entry in (*root.objects("disks"), *resources)}
        """The names of the roles that have a cluster disk, in lower case."""
        for entry in root.objects("sharedVolumes"):
            self._add_shared_volume(entry)
        self._note_redirected_refs(root)
        for entry in root.objects("disks"):
            self._add_cluster_disk(entry)

    def placed(self, root: PsObject) -> tuple[tuple[San, ...], tuple[Lun, ...]]:
        """Return the SANs and LUNs.

        All LUNs are on one SAN unless storage systems were added to the inventory, and no inventory says how fast they
        are. `with_inventory_pool` later moves those of a pool.
        """
        if not self.luns:
            return (), ()
        rate = StandIns.san_bytes_per_second_per_node * max(2, len(self._nodes.records))
        san = San(SanId(0), "SAN", rate, StandIns.san_iops)
        return with_storage_systems(san, self.luns, root, self._findings)

    def with_used_space(self, record: ClusterRecord) -> ClusterRecord:
        """Return the cluster in which each cluster disk has the free space that was read, whatever files take it."""
        if not self._free_bytes_of_luns:
            return record
        cluster = Cluster(record)
        luns = dict(cluster.luns)
        for lun, free_bytes in self._free_bytes_of_luns.items():
            used_bytes = luns[lun].size_bytes - free_bytes
            luns[lun] = replace(luns[lun], other_bytes=used_bytes - cluster.lun_used_bytes(lun))
        return replace(record, luns=tuple(luns.values()))

    def place_of(self, path: str, owner: NodeId, where: str, *, clustered: bool) -> FileLocation:
        """Return the location of a file, as seen from the node that owns its VM."""
        if folder := _shared_folder_of_file(path):
            volume = self._volume_in_folder(folder, where)
            if volume not in self.listed or self.volumes[volume].is_path_assumed:
                self._note_path(volume, path)
            return FileLocation(volume=volume)
        if volume_id := volume_id_of(path):
            return self._by_volume_path(volume_id, owner, where, clustered)
        if is_on_share(path) and file_name_of(path):
            server, share = share_of(path).lower().split("\\")[-2:]
            return FileLocation(volume=self._file_share_volume(server, share, where))
        lun = self._mounted_lun(path)
        if lun is None:
            return self._local_location(path, owner, where, clustered)
        return FileLocation(lun=lun)

    def place_of_folder(self, path: str, vm: VirtualMachine, *, adds_share: bool) -> FileLocation | None:
        """Return the location of a VM's folder. None: the inventory doesn't list that, or contradicts itself."""
        file = f"{path}\\file"
        if self.is_local(file):
            return FileLocation(local_node=vm.owner)
        folder = shared_volume_folder(file).lower()
        if folder and folder not in self._volume_at:
            return None
        start = "" if folder else share_of(file).lower() or volume_id_of(file)
        is_new_share = bool(start) and start not in self._volume_at and start not in self._lun_at
        if is_new_share and not adds_share:
            return None
        place = self.place_of(file, vm.owner, vm.name, clustered=False)
        if place.lun is not None and self.luns[place.lun].owner != vm.owner:
            return None
        # A spelling that isn't understood is taken for a local disk.
        return None if place.local_node is not None else place

    def is_local(self, path: str) -> bool:
        """Return whether a file is on a node's own disk. Unlike `place_of`, this adds no volume and no finding."""
        if volume_id := volume_id_of(path):
            return volume_id not in self._volume_at and volume_id not in self._lun_at
        return not is_on_share(path) and not _shared_folder_of_file(path) and self._mounted_lun(path) is None

    def doubt_if_unavailable(self, path: str, vm: VirtualMachine, topic: Topic) -> None:
        """Report a file of a VM on a shared volume that is unlisted or offline, although the VM runs."""
        folder = shared_volume_folder(path)
        if not folder:
            return
        volume = self._volume_at.get(folder.lower())
        if volume is not None:
            is_online = self.volumes[volume].state in (VolumeState.DIRECT, VolumeState.REDIRECTED)
            if is_online or any(disk.volume == volume for disk in vm.disks):
                return
        self._findings.unsure(topic, vm.name, f"It needs {path}, whose volume isn't listed or isn't online.")

    def _mounted_lun(self, path: str) -> LunId | None:
        parts = path_parts(path.lower())
        starts = ("\\".join(parts[:length]) for length in range(min(len(parts) - 1, _DEEPEST_FOLDER), 0, -1))
        return next((self._lun_at[start] for start in starts if start in self._lun_at), None)

    def own_lun(self, name: str, size_bytes: int, owner: NodeId) -> LunId:
        """Return a new LUN for a pass-through disk."""
        return self._add_lun(name, size_bytes, LunUse.VM, owner)

    def note_assumed_size(self, lun: LunId) -> None:
        """Note that the size of a LUN wasn't read."""
        self.luns[lun] = replace(self.luns[lun], is_size_assumed=True)

    def in_use(self, lun: LunId) -> None:
        """Mark a LUN as used by VMs."""
        if self.luns[lun].use is LunUse.AVAILABLE:
            self.luns[lun] = replace(self.luns[lun], use=LunUse.VM)

    def _add_shared_volume(self, entry: PsObject) -> None:
        owner = self._owner(entry)
        online = entry.one_of(RESOURCE_ONLINE, "State") if entry.has("State") else True
        parts = list(entry.objects("SharedVolumeInfo")) or [entry]
        for part in parts:
            self._add_partition(entry, part, owner, online is not False)

    def _add_partition(self, entry: PsObject, part: PsObject, owner: NodeId, online: bool) -> None:
        folder = volume_folder(part)
        name = folder or entry.text("Name") or f"Volume{len(self.volumes) + 1}"
        if not folder:
            self._findings.note(entry.where, f"The folder of this volume isn't specified. '{name}' was assumed.")
        partition = part.child("Partition")
        size = partition.size("Size")
        free = partition.size("FreeSpace")
        used = partition.size("UsedSpace")
        if not size or (used is None and (free is None or free > size)):
            self.without_space.append(VolumeId(len(self.volumes)))
        if not size:
            size = StandIns.volume_bytes
            self._findings.missing(name, f"The size of this volume isn't specified. {format_bytes(size)} was assumed.")
            self._findings.came_from(Input.VOLUME_SIZE, len(self.volumes), _UNSIZED)
        if used is None:
            used = StandIns.volume_used_bytes if free is None else size - free
        volume = self._add_volume(name, size, used, owner, _volume_state(part, online), entry.text("Name"))
        self.listed[volume] = entry
        if not folder and self.volumes[volume].state is VolumeState.OFFLINE:
            self._offline_without_folder.append(volume)
        if folder and self.volumes[volume].name == folder:
            self._note_path(volume, part.text("FriendlyVolumeName"))
        else:
            self.volumes[volume] = replace(self.volumes[volume], is_path_assumed=True)
        self.volumes[volume] = replace(self.volumes[volume], file_system=_file_system(partition))
        for path in (partition.text("Name"), part.text("VolumeName")):
            if volume_id := volume_id_of(path):
                self._volume_at.setdefault(volume_id, volume)

    def _note_redirected_refs(self, root: PsObject) -> None:
        """Note the file system of the volumes that ReFS keeps redirected. Without that reason, it may be either."""
        for access in volume_accesses(root, self._nodes, self.listed):
            volume = self.volumes[access.volume]
            # The reason names a disk, and not one of several volumes on it.
            is_alone = len(list(self.listed[volume.id].quiet_objects("SharedVolumeInfo"))) <= 1
            if access.is_refs and is_alone and volume.file_system is None:
                self.volumes[volume.id] = replace(volume, file_system=FileSystem.REFS)

    def _note_path(self, volume: VolumeId, path: str) -> None:
        """Note that the folder of a volume was read, as the start of this path."""
        letter = path_parts(path)[0].upper()
        drive = letter if letter.endswith(":") else self.volumes[volume].system_drive
        self.volumes[volume] = replace(self.volumes[volume], system_drive=drive, is_path_assumed=False)

    def _add_cluster_disk(self, entry: PsObject) -> None:
        """Add a cluster disk that isn't a shared volume: a witness, available storage or a VM's dedicated LUN."""
        name = entry.text("Name") or f"Disk {len(self.luns) + 1}"
        group = entry.text("OwnerGroup")
        size = entry.size("Size") or 0
        is_size_assumed = not size
        if is_size_assumed:
            size = StandIns.cluster_disk_bytes
            text = f"The size of this cluster disk isn't specified. {format_bytes(size)} was assumed."
            self._findings.missing(name, text, Topic.DISK_SIZES)
        use = LunUse.AVAILABLE
        if entry.flag("IsWitness") or name.lower() == self._witness:
            use = LunUse.WITNESS
        elif group and group.lower() not in self._core_groups:
            use = LunUse.VM
        lun = self._add_lun(name, size, use, self._owner(entry))
        if is_size_assumed:
            self.note_assumed_size(lun)
        elif use is not LunUse.WITNESS:
            self._note_free_space(lun, entry)
        if entry.one_of(RESOURCE_ONLINE, "State") is False:
            is_unused = use is LunUse.AVAILABLE or (use is LunUse.VM and group.lower() in self._offline_roles)
            if not is_unused or bad_states(entry, "disks.State") != ["Offline"]:
                self.luns[lun] = replace(self.luns[lun], up=False)
        for start in dict.fromkeys(plain_path(path).lower().rstrip("\\") for path in entry.names("Paths")):
            if start in self._lun_at:
                self._findings.unsure(
                    Topic.CLUSTER_DISKS, name, f"{start} is on two cluster disks. The first one is used."
                )
            elif len(start) >= 2:
                self._lun_at[start] = lun

    def _note_free_space(self, lun: LunId, entry: PsObject) -> None:
        free_bytes = space_of(entry, self._findings).free_bytes
        if free_bytes is not None:
            self._free_bytes_of_luns[lun] = free_bytes
        # A file has to fit one partition, so the sum of several is only a limit.
        if free_bytes is None or _count_partitions(entry) > 1:
            self.luns[lun] = replace(self.luns[lun], is_use_assumed=True)

    def _owner(self, entry: PsObject) -> NodeId:
        name = entry.text("OwnerNode")
        owner = self._nodes.find(name)
        if owner is None:
            first = self._nodes.records[0].name
            where = entry.text("Name") or entry.where
            if name:
                self._findings.unsure(Topic.NODES, where, f"Its owner node '{name}' isn't listed. {first} was assumed.")
            else:
                self._findings.note(where, f"Its owner node isn't specified. {first} was assumed.")
            return NodeId(0)
        return owner

    def _volume_in_folder(self, folder: str, where: str) -> VolumeId:
        volume = self._volume_at.get(folder.lower())
        if volume in self._offline_without_folder:
            self._offline_without_folder.remove(volume)  # Its resource has the folder's name.
        if volume is None:
            volume = self._assign_to_offline_volume(folder)
        if volume is None:
            size_bytes = StandIns.volume_bytes
            used_bytes = StandIns.volume_used_bytes
            self._findings.missing(
                where,
                f"It has a file on C:\\ClusterStorage\\{folder}, which isn't listed. "
                f"A volume of {format_bytes(size_bytes)} was assumed.",
            )
            volume = self._add_volume(folder or "Volume", size_bytes, used_bytes, NodeId(0), VolumeState.DIRECT)
            self._findings.came_from(Input.VOLUME_SIZE, volume, _UNSIZED)
            self.without_space.append(volume)
            self._volume_at.setdefault(folder.lower(), volume)
        return volume

    def _assign_to_offline_volume(self, folder: str) -> VolumeId | None:
        """Give a folder that no volume has to an offline one, of which a cluster may report no mount path."""
        pathless = [self.volumes[volume] for volume in self._offline_without_folder]
        if not folder or not pathless:
            return None
        # Both names often end in the same number, as Cluster Disk 3 and Volume3 do.
        alike = (volume for volume in pathless if _NUMBER.findall(volume.name) == _NUMBER.findall(folder))
        volume = next(alike, pathless[0])
        self._offline_without_folder.remove(volume.id)
        self._findings.note(volume.name, f"This offline volume was assumed to have the folder {folder}.")
        self.volumes[volume.id] = replace(volume, name=folder)
        self._volume_names.add(folder.lower())
        self._volume_at[folder.lower()] = volume.id
        return volume.id

    def _file_share_volume(self, server: str, share: str, where: str) -> VolumeId:
        key = f"\\\\{server}\\{share}"
        if key in self._volume_at:
            return self._volume_at[key]
        space = self._shares.get(key, ReadSpace())
        size_bytes = space.size_bytes or StandIns.volume_bytes
        used_bytes = StandIns.volume_used_bytes
        if space.size_bytes is not None and space.free_bytes is not None:
            used_bytes = space.size_bytes - space.free_bytes
        volume = self._add_volume(f"{server}-{share}", size_bytes, used_bytes, NodeId(0), VolumeState.DIRECT)
        self.volumes[volume] = replace(self.volumes[volume], share=key, file_system=space.file_system)
        self._volume_at[key] = volume
        if space.size_bytes is None:
            self._findings.missing(
                where,
                f"It has a file on the file share {key}, whose size isn't specified. "
                f"{format_bytes(size_bytes)} was assumed.",
            )
            self._findings.came_from(Input.VOLUME_SIZE, volume, _UNSIZED)
        if key not in self._shares:
            self.unlisted_shares.append(volume)
        elif space.size_bytes is None or space.free_bytes is None:
            self.without_space.append(volume)
        return volume

    def _by_volume_path(self, start: str, owner: NodeId, where: str, clustered: bool) -> FileLocation:
        if start in self._volume_at:
            return FileLocation(volume=self._volume_at[start])
        if start in self._lun_at:
            return FileLocation(lun=self._lun_at[start])
        return self._local_location(start, owner, where, clustered)

    def _local_location(self, path: str, owner: NodeId, where: str, clustered: bool) -> FileLocation:
        if clustered:
            self._findings.fault(
                where,
                f"Its file {path or '(path not specified)'} isn't on a volume or disk of the cluster. A local disk "
                "of the node was assumed, so other nodes can't run this VM.",
            )
        return FileLocation(local_node=owner)

    def _add_volume(
        self, name: str, size: int, used: int, owner: NodeId, state: VolumeState, resource: str = ""
    ) -> VolumeId:
        """Add a volume with its LUN. `resource` is the name of its cluster disk, by which cmdlets find it."""
        unique = name
        while unique.lower() in self._volume_names:
            unique = f"{name} ({len(self.volumes) + 1})" if unique == name else f"{unique}'"
        self._volume_names.add(unique.lower())
        if unique != name:
            self._findings.unsure(
                Topic.VOLUME_STATES, name, f"Two volumes have this name. The second one was renamed to '{unique}'."
            )
        lun = self._add_lun(resource or f"LUN of {unique}", size, LunUse.SHARED_VOLUME, owner)
        volume = VolumeId(len(self.volumes))
        self.volumes.append(Volume(volume, unique, lun, owner, size, max(0, min(used, size)), state))
        self._volume_at.setdefault(name.lower(), volume)
        return volume

    def _add_lun(self, name: str, size: int, use: LunUse, owner: NodeId) -> LunId:
        if len(self.luns) >= MAX_VOLUMES:
            raise InventoryError(
                f"The inventory wasn't read because it contains more than {MAX_VOLUMES:,} disks and volumes."
            )
        lun = LunId(len(self.luns))
        self.luns.append(Lun(lun, name, SanId(0), size, use, owner))
        return lun


def with_storage_speed(record: ClusterRecord, findings: Findings) -> ClusterRecord:
    """Return the cluster with SANs that are fast enough for what its VMs were measured to do."""
    loads = [vm.load for vm in record.vms if vm.is_running]
    iops = _HEADROOM * sum(load.disk_iops.busiest for load in loads)
    rate = _HEADROOM * sum(load.disk_iops.busiest * load.disk_bytes_per_io for load in loads)
    sans = list(record.sans)
    for san in record.sans:
        if san.is_pool:
            origin = Origin(Source.ESTIMATED, "from the kind and number of its drives")
        elif rate > san.bytes_per_second or iops > san.iops:
            origin = Origin(Source.ESTIMATED, "twice the measured peak of the VMs")
            sans[san.id] = replace(
                san,
                bytes_per_second=float(round(max(rate, san.bytes_per_second))),
                iops=float(round(max(iops, san.iops))),
            )
        else:
            origin = Origin(Source.ASSUMED, "Windows doesn't report it")
        findings.came_from(Input.STORAGE_SPEED, san.id, origin)
    speeds = [san.bytes_per_second for san in sans if not san.is_pool]
    if speeds and not record.pool.exists:
        text = f"Inventories don't include storage speed. One SAN with {speeds[0] / 1e6:,.0f} MB/s was assumed."
        findings.note("storage", text)
    return replace(record, sans=tuple(sans))


def volume_folder(part: PsObject) -> str:
    """Return the folder of a shared volume in `C:\\ClusterStorage`, which is its name, or nothing."""
    return file_name_of(part.text("FriendlyVolumeName"))


def _count_partitions(disk: PsObject) -> int:
    """Return how many partitions a cluster disk has at least. Each has up to one letter and one volume path."""
    paths = {path.lower().rstrip("\\") for path in disk.names("Paths")}
    letter_count = sum(path.endswith(":") for path in paths)
    volume_count = sum(bool(volume_id_of(path)) for path in paths)
    return max(letter_count, volume_count)


def _file_system(partition: PsObject) -> FileSystem | None:
    kind = partition.quietly().one_of(FILE_SYSTEM_TYPES, "FileSystemType")
    return kind or file_system_named(partition.text("FileSystem"))


def _volume_state(part: PsObject, online: bool) -> VolumeState:
    if not online:
        return VolumeState.OFFLINE
    if part.flag("MaintenanceMode"):
        return VolumeState.MAINTENANCE
    state = part.one_of(VOLUME_FAULTS, "FaultState") or VolumeState.DIRECT
    if state is VolumeState.DIRECT and part.flag("RedirectedAccess"):
        return VolumeState.REDIRECTED
    return state


def _shared_folder_of_file(path: str) -> str:
    """Return the folder of the Cluster Shared Volume that a file is on, or nothing."""
    return shared_volume_folder(parent_folder(path))
