"""Reads the `[[vm]]` tables of a scenario, which change VMs or add new ones."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random

import msgspec

from hvgui.cluster.devices import DeviceKind, HostDevice, first_level_of
from hvgui.cluster.ids import LunId, SanId, VmId, VolumeId
from hvgui.cluster.mac_pools import mac_text
from hvgui.cluster.machines import NetworkAdapter, VirtualMachine, VmState
from hvgui.cluster.memory import GuestMemory
from hvgui.cluster.memory_files import memory_files
from hvgui.cluster.networks import NetworkRole
from hvgui.cluster.nodes import Node
from hvgui.cluster.profiles import Profile, capabilities
from hvgui.cluster.records import ClusterRecord
from hvgui.cluster.releases import runs_version
from hvgui.cluster.storage import DiskKind, Lun, LunUse, VirtualDisk, Volume
from hvgui.cluster.units import GIB, TIB
from hvgui.exchange.generated import guid_of
from hvgui.lab.scenarios.scenario_failover import read_policy
from hvgui.lab.scenarios.scenario_fields import with_written
from hvgui.lab.scenarios.scenario_guests import read_clients, read_load, read_memory
from hvgui.lab.scenarios.scenario_names import is_pattern, matching, shown, the_one
from hvgui.lab.scenarios.scenario_resources import read_scheduling
from hvgui.lab.scenarios.scenario_table import MOST_VMS, Table
from hvgui.requests.resiliency import period_problems

_PLAIN = (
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


def read_vms(root: Table, record: ClusterRecord, *, adding: bool, seed: int) -> ClusterRecord:
    """Return the cluster with the scenario's VMs. `adding`: every table adds a VM."""
    draft = _Draft(record, Random(f"new VMs {seed}"))
    tables = root.tables("vm")
    count = len(record.vms) + sum(bool(adding or table.flag("new")) for table in tables)
    most = max(len(record.vms), MOST_VMS)
    if count > most:
        raise root.error(
            f"the cluster has {count:,} VMs, and the maximum is {most:,}. Split it into several scenarios."
        )
    for table in tables:
        name = table.needed("name", table.text("name"))
        if table.flag("new") or adding:
            draft.add(table, name)
        else:
            draft.change(table, name)
        table.close()
    return draft.record()


class _Draft:
    """VMs, LUNs and volumes while the scenario is read."""

    def __init__(self, record: ClusterRecord, random: Random) -> None:
        self._record = record
        self._random = random
        self._nodes: Sequence[Node] = record.nodes
        self._before = {vm.id: vm for vm in record.vms}
        self._vms = self._before.copy()
        self._names = {vm.name.casefold() for vm in record.vms}
        self._luns = list(record.luns)
        self._volumes = list(record.volumes)

    def record(self) -> ClusterRecord:
        """Return the cluster with everything that was read.

        Running guests get their owner's current processor features.
        """
        vms = tuple(self._booted(vm) for vm in self._vms.values())
        files = memory_files(self._record.profile, vms)
        files.subtract(memory_files(self._record.profile, self._before.values()))
        volumes = tuple(self._with_memory_files(volume, files[volume.id]) for volume in self._volumes)
        return msgspec.structs.replace(self._record, vms=vms, luns=tuple(self._luns), volumes=volumes)

    @staticmethod
    def _with_memory_files(volume: Volume, more_bytes: int) -> Volume:
        """Return the volume with the scenario's changes to memory files, enlarged by that much if they wouldn't fit."""
        used = max(0, volume.used_bytes + more_bytes)
        size = volume.size_bytes + (more_bytes if used > volume.size_bytes else 0)
        return msgspec.structs.replace(volume, used_bytes=used, size_bytes=size)

    def change(self, table: Table, name: str) -> None:
        """Override every VM that the name or pattern matches."""
        for vm in matching(table, "name", name, "VM", tuple(self._vms.values())):
            self._vms[vm.id] = self._changed(table, vm)

    def add(self, table: Table, name: str) -> None:
        """Add a new VM with one disk."""
        if not name.strip() or is_pattern(name):
            raise table.error(f"'{shown(name)}' isn't a valid name for a new virtual machine.", "name")
        if name.casefold() in self._names:
            raise table.error(f"a virtual machine named '{shown(name)}' already exists.", "name")
        self._names.add(name.casefold())
        number = VmId(max(self._vms, default=-1) + 1)
        owner = the_one(table, "node", table.needed("node", table.text("node")), "node", self._nodes)
        memory = read_memory(table, None)
        blank = VirtualMachine(
            id=number,
            name=name,
            guid=guid_of(self._random),
            owner=owner.id,
            state=VmState.RUNNING,
            vcpus=1,
            memory=memory,
            disks=(self._disk(table, name, owner, memory.settings.most_bytes),),
            adapters=self._adapters(number),
        )
        self._vms[number] = self._changed(table, blank)

    def _changed(self, table: Table, vm: VirtualMachine) -> VirtualMachine:
        memory = read_memory(table, vm.memory)
        vm = with_written(table, vm, *_PLAIN, cluster=self._record)
        _check_version(table, vm, self._record.profile)
        for problem in period_problems(vm.resiliency_seconds, vm.storage_pause_seconds or 0.0):
            raise table.error(str(problem))
        return msgspec.structs.replace(
            vm,
            memory=memory,
            assigned_bytes=_assigned(vm, memory),
            load=read_load(table, vm.load),
            clients=read_clients(table, vm.clients),
            guest=with_written(
                table, vm.guest, "integration_components", system="guest", is_domain_controller="domain_controller"
            ),
            devices=_devices(table, vm, self._record.profile),
            scheduling=read_scheduling(table, vm.scheduling),
            failover=read_policy(table, vm.failover),
            automatic=with_written(table, vm.automatic, stop="stop_action")
            if table.has("stop_action")
            else vm.automatic,
            adapters=_adapters_as_written(table, vm),
        )

    def _booted(self, vm: VirtualMachine) -> VirtualMachine:
        """Treat a guest as booted on its current node if the scenario has moved it or changed that node."""
        before = self._before.get(vm.id)
        node = self._nodes[vm.owner]
        if not vm.state.holds_memory:
            return vm
        stayed = before is not None and before.state.holds_memory and before.owner == vm.owner
        if stayed and set(vm.seen_features) <= set(node.processor.features):
            return vm
        return msgspec.structs.replace(vm, seen_features=node.processor.features, booted_vendor=node.processor.vendor)

    def _adapters(self, number: int) -> tuple[NetworkAdapter, ...]:
        networks = self._record.networks
        open_to_clients = [network for network in networks if network.role is NetworkRole.CLUSTER_AND_CLIENT]
        first = next(iter(open_to_clients or networks), None)
        return (NetworkAdapter("Network Adapter", mac_text(_LOCAL_MACS + number), None if first is None else first.id),)

    def _disk(self, table: Table, name: str, owner: Node, memory_bytes: int) -> VirtualDisk:
        size = table.size("disk") or 40 * GIB
        storage = (
            table.choice("storage", {"shared volume": "volume", "lun": "lun", "local": "local", "share": "share"})
            or "volume"
        )
        disk = VirtualDisk(f"{name}.vhd", size, DiskKind.FIXED, size)
        if storage == "local":
            if table.has("san"):
                raise table.error("a local disk isn't on a SAN. Remove 'san', or use another 'storage'.", "san")
            return msgspec.structs.replace(disk, path=f"D:\\Hyper-V\\{name}\\{disk.name}", local_node=owner.id)
        if not self._record.sans:
            raise table.error("there is no SAN for its disk. Use 'storage = \"local\"', or add a [[san]].", "storage")
        san = self._san(table)
        if storage == "lun":
            lun = self._add_lun(f"LUN-{name}", size + memory_bytes, LunUse.VM, owner, san)
            return msgspec.structs.replace(disk, path=f"E:\\{name}\\{disk.name}", lun=lun)
        volume = self._volume(owner, san, is_share=storage == "share")
        self._volumes[volume] = self._filled(self._volumes[volume], size)
        path = f"{self._volumes[volume].path}\\{name}\\{disk.name}"
        return msgspec.structs.replace(disk, path=path, volume=volume)

    def _san(self, table: Table) -> SanId | None:
        """The SAN that the VM's disk is to be on; None: any."""
        name = table.text("san")
        return the_one(table, "san", name, "SAN", self._record.sans).id if name else None

    def _volume(self, owner: Node, san: SanId | None, *, is_share: bool) -> VolumeId:
        """Return the first Cluster Shared Volume or SMB 3 share of the SAN, creating one if there is none."""
        fitting = (volume for volume in self._volumes if bool(volume.share) == is_share)
        sans = {lun.id: lun.san for lun in self._luns}
        found = next((one for one in fitting if san in (None, sans[one.lun])), None)
        if found is not None:
            return found.id
        count = sum(bool(volume.share) == is_share for volume in self._volumes)
        if is_share:
            return self._add_volume(f"VMs{count + 1 if count else ''}", owner, san, f"\\\\SOFS{count + 1}\\VMs")
        return self._add_volume(f"Volume{count + 1}", owner, san)

    def _add_volume(self, name: str, owner: Node, san: SanId | None, share: str = "") -> VolumeId:
        lun = self._add_lun(f"LUN-{name}", 2 * TIB, LunUse.SHARED_VOLUME, owner, san)
        volume = VolumeId(len(self._volumes))
        self._volumes.append(Volume(volume, name, lun, owner.id, 2 * TIB, share=share))
        return volume

    @staticmethod
    def _filled(volume: Volume, size: int) -> Volume:
        """Return the volume with one more disk on it, enlarged if necessary."""
        used = volume.used_bytes + size
        return msgspec.structs.replace(volume, used_bytes=used, size_bytes=max(volume.size_bytes, used))

    def _add_lun(self, name: str, size: int, use: LunUse, owner: Node, san: SanId | None) -> LunId:
        lun = LunId(len(self._luns))
        self._luns.append(Lun(lun, name, self._record.sans[0].id if san is None else san, size, use, owner.id))
        return lun


def _adapters_as_written(table: Table, vm: VirtualMachine) -> tuple[NetworkAdapter, ...]:
    """The VM's adapters, each with the settings that the table gives for all of them."""
    written = {"protected": table.flag("protected_network"), "static_mac": table.flag("static_mac")}
    changes = {name: value for name, value in written.items() if value is not None}
    return tuple(msgspec.structs.replace(one, **changes) for one in vm.adapters) if changes else vm.adapters


def _check_version(table: Table, vm: VirtualMachine, profile: Profile) -> None:
    if table.has("version") and not runs_version(profile, vm.version):
        supported = f"{profile.oldest_vm_version:.1f} to {profile.vm_version:.1f}"
        sentence = f"Windows Server {profile.title} supports the configuration versions {supported}, not {vm.version}."
        raise table.error(sentence, "version")


def _devices(table: Table, vm: VirtualMachine, profile: Profile) -> tuple[HostDevice, ...]:
    """Read `gpu`, which gives the VM a GPU of its node, either whole or as a partition."""
    kind = table.choice("gpu", {one.value: one for one in DeviceKind})
    if kind is None:
        return vm.devices
    level = capabilities(profile).functional_level
    if level < first_level_of(kind, is_clustered=False):
        what, since = ("parts of a GPU", "2025") if kind is DeviceKind.PARTITION else ("a GPU of their node", "2016")
        sentence = (
            f"Windows Server {profile.title} can't give virtual machines {what}. Use 'profile = \"{since}\"' or later."
        )
        raise table.error(sentence, "gpu")
    if level < first_level_of(kind, is_clustered=vm.highly_available):
        sentence = f"Windows Server {profile.title} can't give clustered virtual machines a GPU of their node."
        raise table.error(f"{sentence} Use 'profile = \"2025\"', or 'clustered = false'.", "gpu")
    return (HostDevice(kind, "GPU"),)


def _assigned(vm: VirtualMachine, memory: GuestMemory) -> int:
    if not vm.state.holds_memory:
        return 0
    same = vm.assigned_bytes and memory.settings == vm.memory.settings
    return vm.assigned_bytes if same else memory.settings.startup_bytes
