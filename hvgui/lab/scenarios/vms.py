"""Reads the VMs of a scenario: their memory, processors, load, clients and failover settings.

Begin with `read_vms`. Requests that change such settings write them in the same way, so their readers are at the end of
this module (`RESOURCE_READERS`, `FAILOVER_READERS`).
"""

from collections.abc import Callable, Sequence
from random import Random

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import ResiliencySettings
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import HeartbeatSettings
from hvgui.cluster.records.storage import DetachedDisk, DiskKind, LunUse, VirtualDisk, Volume
from hvgui.cluster.records.vm_settings import (
    Clients,
    CurveKind,
    DeviceKind,
    FileUse,
    GuestMemory,
    HostDevice,
    Load,
    LoadCurve,
    LocalFile,
    MemoryRegion,
    MemorySettings,
    NetworkAdapter,
    Scheduling,
    VideoStream,
    WritePattern,
    first_level_of,
)
from hvgui.cluster.records.vms import FailoverPolicy, VirtualMachine, VmState, memory_files
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.releases.profiles import Profile, capabilities, runs_version
from hvgui.cluster.rules.network.switches import mac_text
from hvgui.cluster.rules.vms.guests import usual_guest
from hvgui.cluster.values.ids import NodeId, SanId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, PAGE_BYTES, TIB, format_bytes, format_compared_bytes
from hvgui.exchange.building.cluster_builder import ClusterBuilder, random_guid
from hvgui.lab.scenarios.fields import with_given_fields
from hvgui.lab.scenarios.generations import fit_to_generation
from hvgui.lab.scenarios.toml_tables import MAX_VMS, Table, find_matching, find_one, is_pattern, printable_name
from hvgui.requests.checks.disks.starting_disk import on_image
from hvgui.requests.failover.resiliency import period_problems
lazy from hvgui.cluster.rules.storage.new_files import MADE_UP_ROOT
lazy from hvgui.lab.scenarios.images import find_image, read_image

_PLAIN_FIELDS = (
    "owner",
    "state",
    "vcpus",
    "processor_compatibility",
    "minimum_features",
    "priority",
    "highly_available",
    "preferred_owners",
    "possible_owners",
    "anti_affinity",
    "start_delay_seconds",
    "resiliency_seconds",
    "storage_pause_seconds",
    "preferred_site",
    "generation",
    "version",
    "checkpoints",
    "move_type",
)
"""Fields of a VM that are read by their type."""
_LOCAL_MACS = 0x02155D000000
"""Locally administered, so that a new VM's address isn't in any host's pool."""

_VM_STORAGE = {"shared volume": "volume", "lun": "lun", "local": "local", "share": "share"}
_IMAGE_STORAGE = {written: kind for written, kind in _VM_STORAGE.items() if kind != "lun"}
_IMAGE_FOLDER = "Images"

_PATTERNS = {pattern.value: pattern for pattern in WritePattern}

Reader = Callable[[Table, ClusterRecord, VirtualMachine | None], object]
"""Reads a field of a request from its table, given the cluster and the request's VM. Returns None if it's omitted."""

_HOUR_SECONDS = 3600.0


def read_vms(root: Table, record: ClusterRecord, *, adding: bool, seed: int) -> ClusterRecord:
    """Return the cluster with the scenario's images and VMs. `adding`: every table adds a VM."""
    builder = _VmBuilder(record, Random(f"new VMs {seed}"))
    for table in root.tables("image"):
        builder.add_image(table)
        table.close()
    tables = root.tables("vm")
    count = len(record.vms) + sum(bool(adding or table.flag("new")) for table in tables)
    most = max(len(record.vms), MAX_VMS)
    if count > most:
        raise root.error(
            f"the cluster has {count:,} VMs, and the maximum is {most:,}. Split it into several scenarios."
        )
    for table in tables:
        name = table.needed("name", table.text("name"))
        if table.flag("new") or adding:
            builder.add(table, name)
        else:
            builder.change(table, name)
        table.close()
    return builder.record()


class _VmBuilder:
    """VMs, LUNs and volumes while the scenario is read."""

    def __init__(self, record: ClusterRecord, random: Random) -> None:
        self._record = record
        self._random = random
        self._nodes: Sequence[Node] = record.nodes
        self._before = {vm.id: vm for vm in record.vms}
        self._cluster = ClusterBuilder(record)
        self._names = {vm.name.casefold() for vm in record.vms}
        self._detached = list(record.detached_disks)

    def record(self) -> ClusterRecord:
        """Return the cluster with everything that was read.

        Running guests get their owner's current processor features.
        """
        vms = tuple(self._as_booted(vm) for vm in self._cluster.vms.values())
        files = memory_files(self._record.profile, vms)
        files.subtract(memory_files(self._record.profile, self._before.values()))
        volumes = tuple(self._with_memory_files(volume, files[volume.id]) for volume in self._cluster.volumes)
        return replace(self._cluster.record(), vms=vms, volumes=volumes, detached_disks=tuple(self._detached))

    @staticmethod
    def _with_memory_files(volume: Volume, more_bytes: int) -> Volume:
        """Return the volume with the scenario's changes to memory files, enlarged by that much if they wouldn't fit."""
        used = max(0, volume.used_bytes + more_bytes)
        size = volume.size_bytes + (more_bytes if used > volume.size_bytes else 0)
        return msgspec.structs.replace(volume, used_bytes=used, size_bytes=size)

    def change(self, table: Table, name: str) -> None:
        """Override every VM that the name or pattern matches."""
        for vm in find_matching(table, "name", name, "VM", tuple(self._cluster.vms.values())):
            self._cluster.vms[vm.id] = self._with_settings(table, vm)

    def add_image(self, table: Table) -> None:
        """Add a base image, as a file that no VM has."""
        image = read_image(table, self._record.profile)
        storage = table.choice("storage", _IMAGE_STORAGE) or "volume"
        if storage == "local":
            owner = find_one(table, "node", table.needed("node", table.text("node")), "node", self._nodes)
        elif self._nodes:
            owner = self._nodes[0]
        else:
            raise table.error("the cluster has no nodes. Add a [[node]].")
        image = self._stored(table, image, _IMAGE_FOLDER, owner, storage)
        if any(other.key == image.key for other in self._detached):
            raise table.error(f"the file {image.path} already exists. Use another name.", "name")
        self._detached.append(DetachedDisk(image))

    def add(self, table: Table, name: str) -> None:
        """Add a new VM with one disk."""
        if not name.strip() or is_pattern(name):
            raise table.error(f"'{printable_name(name)}' isn't a valid name for a new virtual machine.", "name")
        if name.casefold() in self._names:
            raise table.error(f"a virtual machine named '{printable_name(name)}' already exists.", "name")
        self._names.add(name.casefold())
        number = VmId(max(self._cluster.vms, default=-1) + 1)
        owner = find_one(table, "node", table.needed("node", table.text("node")), "node", self._nodes)
        memory = read_memory(table, None)
        image = find_image(table, owner, self._detached, self._cluster.vms.values())
        local_files = []
        if image is not None and image.local_node is not None:
            local_files.append(LocalFile(FileUse.PARENT_DISK, image.path, owner.id))
        blank = VirtualMachine(
            id=number,
            name=name,
            guid=random_guid(self._random),
            owner=owner.id,
            state=VmState.RUNNING,
            vcpus=1,
            memory=memory,
            disks=(self._new_disk(table, name, owner, memory.settings.most_bytes, image),),
            local_files=tuple(local_files),
            adapters=self._new_adapters(number),
            guest=usual_guest(self._record.profile),
        )
        self._cluster.vms[number] = self._with_settings(table, blank)

    def _with_settings(self, table: Table, vm: VirtualMachine) -> VirtualMachine:
        memory = read_memory(table, vm.memory)
        old_generation = vm.generation
        vm = with_given_fields(table, vm, *_PLAIN_FIELDS, cluster=self._record)
        if vm.generation != old_generation:
            parents = (disk.parent for other in self._cluster.vms.values() for disk in other.disks)
            vm = fit_to_generation(table, vm, self._record.profile, parents)
        _check_version(table, vm, self._record.profile)
        for problem in period_problems(vm.resiliency_seconds, vm.storage_pause_seconds or 0.0):
            raise table.error(str(problem))
        return msgspec.structs.replace(
            vm,
            memory=memory,
            assigned_bytes=_assigned_bytes(vm, memory),
            load=read_load(table, vm.load),
            clients=read_clients(table, vm.clients),
            guest=with_given_fields(
                table, vm.guest, "integration_components", system="guest", is_domain_controller="domain_controller"
            ),
            devices=_read_devices(table, vm, self._record.profile),
            scheduling=read_scheduling(table, vm.scheduling),
            failover=read_policy(table, vm.failover),
            automatic=with_given_fields(table, vm.automatic, stop="stop_action"),
            adapters=_adapters_as_written(table, vm),
        )

    def _as_booted(self, vm: VirtualMachine) -> VirtualMachine:
        """Treat a guest as booted on its current node if the scenario has moved it or changed that node."""
        before = self._before.get(vm.id)
        node = self._nodes[vm.owner]
        if not vm.state.holds_memory:
            return vm
        stayed = before is not None and before.state.holds_memory and before.owner == vm.owner
        # The features that a guest saw with processor compatibility are too few once that is turned off.
        sees_more = before is not None and before.processor_compatibility and not vm.processor_compatibility
        if stayed and not sees_more and set(vm.seen_features) <= set(node.processor.features):
            return vm
        return msgspec.structs.replace(vm, seen_features=node.processor.features, booted_vendor=node.processor.vendor)

    def _new_adapters(self, number: int) -> tuple[NetworkAdapter, ...]:
        networks = self._record.networks
        open_to_clients = [network for network in networks if network.role is NetworkRole.CLUSTER_AND_CLIENT]
        first = next(iter(open_to_clients or networks), None)
        network_id = None if first is None else first.id
        return (NetworkAdapter("Network Adapter", mac_text(_LOCAL_MACS + number), network_id),)

    def _new_disk(
        self, table: Table, name: str, owner: Node, memory_bytes: int, image: VirtualDisk | None
    ) -> VirtualDisk:
        size = table.size("disk") or 40 * GIB
        storage = table.choice("storage", _VM_STORAGE) or "volume"
        disk = VirtualDisk(f"{name}.vhd", size, DiskKind.FIXED, size)
        if image is not None:
            disk = on_image(disk, image)
        return self._stored(table, disk, name, owner, storage, memory_bytes)

    def _stored(
        self, table: Table, disk: VirtualDisk, name: str, owner: Node, storage: str, memory_bytes: int = 0
    ) -> VirtualDisk:
        """Return the disk in a folder of this name, on the storage that the table asks for."""
        if storage == "local":
            if table.has("san"):
                raise table.error("a local disk isn't on a SAN. Remove 'san', or use another 'storage'.", "san")
            return msgspec.structs.replace(disk, path=f"{MADE_UP_ROOT}\\{name}\\{disk.name}", local_node=owner.id)
        if not self._record.sans:
            raise table.error("there is no SAN for its disk. Use 'storage = \"local\"', or add a [[san]].", "storage")
        san = self._read_san(table)
        if storage == "lun":
            lun = self._cluster.add_lun(
                f"LUN-{name}", disk.size_bytes + memory_bytes, LunUse.VM, owner.id, self._san_or_first(san)
            )
            return msgspec.structs.replace(disk, path=f"E:\\{name}\\{disk.name}", lun=lun)
        if storage == "volume" and (named := table.text("volume")) is not None:
            volume = find_one(table, "volume", named, "Cluster Shared Volume", self._cluster.volumes).id
        else:
            volume = self._find_or_add_volume(owner, san, is_share=storage == "share")
        self._cluster.volumes[volume] = self._with_disk(self._cluster.volumes[volume], disk.file_bytes)
        path = f"{self._cluster.volumes[volume].path}\\{name}\\{disk.name}"
        return msgspec.structs.replace(disk, path=path, volume=volume)

    def _read_san(self, table: Table) -> SanId | None:
        """Return the SAN for the VM's disk. None: any will do."""
        name = table.text("san")
        if name:
            return find_one(table, "san", name, "SAN", self._record.sans).id
        return None

    def _find_or_add_volume(self, owner: Node, san: SanId | None, *, is_share: bool) -> VolumeId:
        """Return the first Cluster Shared Volume or SMB 3 share of the SAN, creating one if there is none."""
        fitting = (volume for volume in self._cluster.volumes if bool(volume.share) == is_share)
        sans = {lun.id: lun.san for lun in self._cluster.luns}
        existing = next((volume for volume in fitting if san in (None, sans[volume.lun])), None)
        if existing is not None:
            return existing.id
        count = sum(bool(volume.share) == is_share for volume in self._cluster.volumes)
        name, share = f"Volume{count + 1}", ""
        if is_share:
            name = f"VMs{count + 1 if count else ''}"
            share = f"\\\\SOFS{count + 1}\\VMs"
        return self._cluster.add_volume(
            name, f"LUN-{name}", 2 * TIB, owner.id, san=self._san_or_first(san), share=share
        )

    def _san_or_first(self, san: SanId | None) -> SanId:
        return self._record.sans[0].id if san is None else san

    @staticmethod
    def _with_disk(volume: Volume, size: int) -> Volume:
        """Return the volume with one more disk on it, enlarged if necessary."""
        used = volume.used_bytes + size
        return msgspec.structs.replace(volume, used_bytes=used, size_bytes=max(volume.size_bytes, used))


def _adapters_as_written(table: Table, vm: VirtualMachine) -> tuple[NetworkAdapter, ...]:
    """Return the VM's adapters, each with the settings that the table gives for all of them."""
    written = {"protected": table.flag("protected_network"), "static_mac": table.flag("static_mac")}
    changes = {name: value for name, value in written.items() if value is not None}
    if changes:
        return tuple(msgspec.structs.replace(adapter, **changes) for adapter in vm.adapters)
    return vm.adapters


def _check_version(table: Table, vm: VirtualMachine, profile: Profile) -> None:
    if table.has("version") and not runs_version(profile, vm.version):
        supported = f"{profile.oldest_vm_version:.1f} to {profile.vm_version:.1f}"
        sentence = f"Windows Server {profile.title} supports the configuration versions {supported}, not {vm.version}."
        raise table.error(sentence, "version")


def _read_devices(table: Table, vm: VirtualMachine, profile: Profile) -> tuple[HostDevice, ...]:
    """Read `gpu`, which gives the VM a GPU of its node, either whole or as a partition."""
    kind = table.choice("gpu", {member.value: member for member in DeviceKind})
    if kind is None:
        return vm.devices
    level = capabilities(profile).functional_level
    if level < first_level_of(kind, is_clustered=False):
        device, since = "a GPU of their node", "2016"
        if kind is DeviceKind.PARTITION:
            device, since = "parts of a GPU", "2025"
        sentence = f"Windows Server {profile.title} can't give virtual machines {device}."
        raise table.error(f"{sentence} Use 'profile = \"{since}\"' or later.", "gpu")
    if level < first_level_of(kind, is_clustered=vm.highly_available):
        sentence = f"Windows Server {profile.title} can't give clustered virtual machines a GPU of their node."
        raise table.error(f"{sentence} Use 'profile = \"2025\"', or 'clustered = false'.", "gpu")
    return (HostDevice(kind, "GPU"),)


def _assigned_bytes(vm: VirtualMachine, memory: GuestMemory) -> int:
    if not vm.state.holds_memory:
        return 0
    is_unchanged = vm.assigned_bytes and memory.settings == vm.memory.settings
    return vm.assigned_bytes if is_unchanged else memory.settings.startup_bytes


# Memory, load and clients


def read_memory(table: Table, before: GuestMemory | None) -> GuestMemory:
    """Return the memory from `memory`, `regions` and `zero_share` of a `[[vm]]`.

    Values that aren't given stay as they are.
    """
    settings = _read_vm_memory(table, None if before is None else before.settings)
    zero_share = table.number("zero_share", 0.0, 1.0)
    written = table.tables("regions")
    if table.has("regions"):
        regions = tuple(_read_region(inner) for inner in written)
        _check_regions_fit(table, regions, settings.startup_bytes)
    else:
        regions = () if before is None else _resized_regions(before, settings.startup_bytes)
    if zero_share is None:
        zero_share = 0.0 if before is None else before.cold_zero_share
    return GuestMemory(settings, regions, zero_share)


def read_load(table: Table, before: Load) -> Load:
    """Return the load from a `load` table: `cpu` and `memory` as shares, `disk_iops`, and `network` as a rate.

    Each is a number or a curve.
    """
    inner = table.table("load")
    if inner is None:
        return before
    load = replace(
        before,
        cpu=_read_curve(inner, "cpu", before.cpu),
        memory=_read_curve(inner, "memory", before.memory),
        disk_iops=_read_curve(inner, "disk_iops", before.disk_iops),
        network_bytes_per_second=_read_curve(inner, "network", before.network_bytes_per_second),
        disk_growth_bytes_per_second=_read_curve(inner, "disk_growth", before.disk_growth_bytes_per_second),
    )
    inner.close()
    return load


def read_clients(table: Table, before: Clients) -> Clients:
    """Return the clients from `connections`, `guest_cluster` and `video`."""
    clients = with_given_fields(table, before, "connections", "guest_cluster")
    return msgspec.structs.replace(clients, video=_read_video(table, before.video))


def _read_vm_memory(table: Table, before: MemorySettings | None) -> MemorySettings:
    if not table.is_table("memory"):
        size = table.size("memory")
        if size is None:
            return table.needed("memory", before)
        static = MemorySettings(_checked_memory_bytes(table, "memory", size))
        return static if before is None else replace(static, buffer_percent=before.buffer_percent, weight=before.weight)
    inner = table.needed("memory", table.table("memory"))
    startup = inner.size("startup")
    if startup is None:
        startup = inner.needed("startup", None if before is None else before.startup_bytes)
    usual = replace(before or MemorySettings(startup), startup_bytes=_checked_memory_bytes(inner, "startup", startup))
    settings = with_given_fields(inner, usual, *MemorySettings.__struct_fields__[1:])
    # A new startup memory takes along the limits that it passes, unless the table has those too.
    if settings.maximum_bytes and not inner.has("maximum"):
        settings = replace(settings, maximum_bytes=max(settings.maximum_bytes, settings.startup_bytes))
    if not inner.has("minimum"):
        settings = replace(settings, minimum_bytes=min(settings.minimum_bytes, settings.startup_bytes))
    inner.close()
    return settings


def _checked_memory_bytes(table: Table, key: str, size: int) -> int:
    """Read a memory size, in whole pages and at least 1 MB."""
    if size < 1024 * 1024:
        raise table.error(f"'{key}' is {format_bytes(size)}, but a virtual machine needs at least 1 MB.", key)
    return size // PAGE_BYTES * PAGE_BYTES


def _read_region(table: Table) -> MemoryRegion:
    region = MemoryRegion(
        name=table.needed("name", table.text("name")),
        size_bytes=table.needed("size", table.size("size")) // PAGE_BYTES * PAGE_BYTES,
        write_bytes_per_second=table.rate("write_rate") or 0.0,
        pattern=table.choice("pattern", _PATTERNS) or WritePattern.RANDOM,
        zero_share=table.number("zero_share", 0.0, 1.0) or 0.0,
    )
    table.close()
    return region


def _check_regions_fit(table: Table, regions: tuple[MemoryRegion, ...], memory_bytes: int) -> None:
    total = sum(region.size_bytes for region in regions)
    if total > memory_bytes:
        total_text, memory_text = format_compared_bytes(total, memory_bytes)
        sizes = f"{total_text} in total, but the virtual machine has {memory_text}"
        raise table.error(f"the regions have {sizes}. Increase 'memory', or use smaller regions.", "regions")


def _resized_regions(before: GuestMemory, memory_bytes: int) -> tuple[MemoryRegion, ...]:
    """Resize the regions to keep their share of the memory. Their write rates don't change."""
    ratio = memory_bytes / before.settings.startup_bytes
    if ratio == 1.0:
        return before.regions
    return tuple(
        msgspec.structs.replace(region, size_bytes=int(region.size_bytes * ratio) // PAGE_BYTES * PAGE_BYTES)
        for region in before.regions
    )


def _read_video(table: Table, before: VideoStream | None) -> VideoStream | None:
    if not table.has("video"):
        return before
    if not table.is_table("video"):
        return VideoStream() if table.flag("video") else None
    inner = table.needed("video", table.table("video"))
    video = with_given_fields(inner, before or VideoStream(), bytes_per_second="rate", buffer_seconds="buffer")
    inner.close()
    if not (1.0 <= video.bytes_per_second <= 1e9 and 0.01 <= video.buffer_seconds <= 3600):
        raise table.error(
            "a video needs a 'rate' above 0 and up to 8 Gbit/s, and a 'buffer' between 10 ms and 1 h.", "video"
        )
    return video


def _read_curve(table: Table, key: str, before: LoadCurve) -> LoadCurve:
    if not table.is_table(key):
        level = _read_level(table, key, key)
        return before if level is None else LoadCurve(level=level)
    inner = table.needed(key, table.table(key))
    level = _read_level(inner, "level", key) or 0.0
    swing = _read_level(inner, "swing", key) or 0.0
    usual = LoadCurve(level=level, swing=swing, peak_seconds=0.0)
    curve = with_given_fields(
        inner, usual, "kind", "period_seconds", "peak_seconds", "burst_share", "noise", "recorded"
    )
    if curve.period_seconds < 1.0:
        raise inner.error("'period' must be at least 1 s, because loads are updated once per second.", "period")
    if curve.kind is CurveKind.RECORDED and not curve.recorded:
        raise inner.error("a recorded pattern needs its values in 'recorded'.", "kind")
    inner.close()
    return curve


def _read_level(table: Table, key: str, quantity: str) -> float | None:
    if quantity in ("network", "disk_growth"):
        return table.rate(key)
    return table.number(key, 0.0, {"cpu": 1.0, "memory": 64.0}.get(quantity, 1e9))


# Readers of the fields of requests


def _read_memory_settings(table: Table, _record: ClusterRecord, vm: VirtualMachine | None) -> MemorySettings | None:
    if vm is not None and table.has("memory") and not table.is_table("memory"):
        size = table.size("memory")
        if size is None:
            return None
        return replace(vm.memory.settings, startup_bytes=size)
    inner = table.table("memory")
    if inner is None or vm is None:
        return None
    settings = with_given_fields(inner, vm.memory.settings, *MemorySettings.__struct_fields__)
    inner.close()
    return settings


def read_scheduling(table: Table, before: Scheduling) -> Scheduling:
    """Return `processor_weight`, `processor_reserve` and `processor_limit` (percent)."""
    return with_given_fields(
        table,
        before,
        weight="processor_weight",
        reserve_percent="processor_reserve",
        limit_percent="processor_limit",
    )


def _read_switch(table: Table, record: ClusterRecord, _vm: VirtualMachine | None) -> str | None:
    """Read the name of a virtual switch.

    Unknown names are allowed, because the switch may be added before the request.
    """
    text = table.text("switch")
    names = [*(switch.name for switch in record.switches), *(network.name for network in record.networks)]
    if not text:
        return text
    return next((name for name in names if name.casefold() == text.casefold()), text)


RESOURCE_READERS: dict[str, Reader] = {
    "settings": _read_memory_settings,
    "switch": _read_switch,
    "scheduling": lambda table, _record, vm: read_scheduling(table, Scheduling() if vm is None else vm.scheduling),
    "model": lambda table, _record, _vm: table.choice("model", {key: key for key in PROCESSOR_MODELS}),
}


def _read_groups(
    table: Table, record: ClusterRecord, vm: VirtualMachine | None
) -> tuple[tuple[NodeId, ...], ...] | None:
    groups = table.text_lists("groups")
    if groups is None:
        return None
    return tuple(tuple(find_one(table, "groups", name, "node", record.nodes).id for name in group) for group in groups)


def _read_heartbeat(table: Table, record: ClusterRecord, vm: VirtualMachine | None) -> HeartbeatSettings:
    before = record.heartbeat
    delays = {
        "same_subnet_delay_ms": table.duration("delay"),
        "cross_subnet_delay_ms": table.duration("cross_delay"),
        "cross_site_delay_ms": table.duration("site_delay"),
    }
    thresholds = {
        "same_subnet_threshold": table.whole("threshold", 1, 1000),
        "cross_subnet_threshold": table.whole("cross_threshold", 1, 1000),
        "cross_site_threshold": table.whole("site_threshold", 1, 1000),
    }
    changes = {name: round(seconds * 1000) for name, seconds in delays.items() if seconds is not None}
    changes |= {name: threshold for name, threshold in thresholds.items() if threshold is not None}
    return replace(before, **changes)


def read_policy(table: Table, before: FailoverPolicy) -> FailoverPolicy:
    """Return the failover policy of a VM. Settings that aren't given stay as they are."""
    inner = table.table("failover")
    if inner is None:
        return before
    period = inner.duration("period")
    policy = with_given_fields(inner, before, "most_failures", "failback", "from_hour", "to_hour")
    inner.close()
    if period is None:
        return policy
    return replace(policy, period_hours=period / _HOUR_SECONDS)


def _read_resiliency(table: Table, record: ClusterRecord, vm: VirtualMachine | None) -> ResiliencySettings:
    return with_given_fields(table, record.resiliency, *ResiliencySettings.__struct_fields__)


FAILOVER_READERS: dict[str, Reader] = {
    "resiliency": _read_resiliency,
    "groups": _read_groups,
    "heartbeat": _read_heartbeat,
    "policy": lambda table, _record, vm: read_policy(table, FailoverPolicy() if vm is None else vm.failover),
}
