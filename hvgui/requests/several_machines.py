"""Checks many VMs that are created together, such as 200 clones for a class. Each one is checked as if the earlier ones
existed.

Checks that VMs of the same kind have in common are run once. The resources that each VM uses up (its name, its ID, its
files, addresses from its owner's pool, space) are tracked. The results are the same as if the requests' own checks ran
one after the other.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.guest_identity import identity_of
from hvgui.cluster.ids import NodeId
from hvgui.cluster.mac_pools import macs_left
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.storage import DiskKey
from hvgui.requests.disk_plan import free_bytes, growth_ahead_bytes
from hvgui.requests.machine_checks import (
    Home,
    all_disks,
    file_exists,
    files_of,
    growth_of,
    machine_problems,
    name_taken,
    needs_of,
    no_mac,
    no_way,
    not_generalised,
    original_of,
    owner_problems,
    reach_problems,
    room_problems,
    spelling_problems,
)
from hvgui.requests.problems import Problem, blockers

_OF_OWNER = frozenset({"no-such-node", "node-down"})
_MANY = "too-many-vms"
_OF_ONE = _OF_OWNER | {"name", "name-taken", "id-taken", "file-exists", "no-mac", "no-room", "overcommitted", _MANY}
_OF_ONE |= {"lun-use", "no-way", "no-switch", "not-generalised"}
"""Codes of problems that are checked here for each VM. The others apply to all VMs of the same kind."""


class Arrivals:
    """Checks new VMs in their order, and remembers what the earlier ones use."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._names = {vm.name.casefold() for vm in cluster.vms.values()}
        self._guids = {vm.guid.lower() for vm in cluster.vms.values()}
        self._files: set[DiskKey] = files_of(cluster)
        self._macs = macs_left(cluster)
        self._room: dict[Home, list[int]] = {}
        self._common: dict[tuple[object, ...], tuple[Problem, ...]] = {}
        self._originals: dict[str, str] = {}
        self._lun_owners: dict[Home, NodeId] = {}
        """A dedicated LUN goes to the node of the first VM on it."""
        self.count = 0
        """How many VMs have been added."""

    def add(self, machine: VirtualMachine) -> tuple[Problem, ...]:
        """Return the problems of a VM. If nothing prevents it, the next ones are checked as if it existed."""
        found = tuple(dict.fromkeys((*self._own(machine), *self._common_of(machine))))
        if not blockers(found):
            self._take(machine)
        return found

    def _common_of(self, machine: VirtualMachine) -> tuple[Problem, ...]:
        make = (
            tuple((one.mac, one.network) for one in machine.adapters),
            tuple((disk.volume, disk.lun, disk.size_bytes, disk.kind) for disk in machine.disks),
        )
        found = self._common.get(make)
        if found is None:
            whole = tuple(machine_problems(self._cluster, machine))
            found = tuple(one for one in whole if one.code not in _OF_ONE)
            # If the name or owner is invalid, the check has stopped there.
            if not any(one.code in _OF_OWNER | {"name", "name-taken"} for one in whole):
                self._common[make] = found
        return found

    def _own(self, machine: VirtualMachine) -> Iterator[Problem]:
        cluster = self._cluster
        found = tuple(spelling_problems(machine.name))
        if found:
            yield from found
            return
        if machine.name.casefold() in self._names:
            yield name_taken(machine.name)
            return
        away = tuple(owner_problems(cluster, machine))
        if away:
            yield from away
            return
        if machine.guid.lower() in self._guids:
            text = f"A virtual machine with the unique ID {machine.guid} already exists."
            yield Problem("id-taken", text, "Import a copy with a new unique ID, or delete that virtual machine first.")
        wanted = sum(not adapter.mac for adapter in machine.adapters)
        if self._macs[machine.owner] < wanted:
            yield no_mac(cluster, machine, wanted)
        original = self._original_of(machine)
        if original:
            yield not_generalised(machine, original)
        yield from (file_exists(disk) for disk in all_disks(machine) if disk.path and disk.key in self._files)
        yield from reach_problems(cluster, machine)
        for home in needs_of(machine):
            if self._lun_owners.get(home, machine.owner) != machine.owner:
                yield no_way(cluster, machine.owner, home)
            if self._is_counted(home):
                yield from room_problems(cluster, machine, home, *self._room_of(home))
        limit = cluster.profile.limits.vms
        there = len(cluster.vms) + self.count
        if there >= limit:
            text = (
                f"This cluster already has {there:,} virtual machines. Windows Server {cluster.profile.title} supports "
                f"up to {limit:,}."
            )
            yield Problem(_MANY, text, "Delete a virtual machine first.")

    def _original_of(self, machine: VirtualMachine) -> str:
        """Return the first VM with the same installation of its guest, an existing or a new one."""
        identity = identity_of(machine)
        if identity not in self._originals:
            self._originals[identity] = original_of(self._cluster, machine)
        return self._originals[identity]

    def _take(self, machine: VirtualMachine) -> None:
        self.count += 1
        self._originals[identity_of(machine)] = self._original_of(machine) or machine.name
        self._names.add(machine.name.casefold())
        self._guids.add(machine.guid.lower())
        self._files.update(disk.key for disk in all_disks(machine))
        self._macs[machine.owner] -= sum(not one.mac for one in machine.adapters)
        for home, need in needs_of(machine).items():
            if home[0] is None and home[1] is not None:
                self._lun_owners[home] = machine.owner
            if self._is_counted(home):
                room = self._room_of(home)
                room[0] -= need
                room[1] += growth_of(machine, home)

    def _is_counted(self, home: Home) -> bool:
        volume, lun = home
        known = volume in self._cluster.volumes if volume is not None else lun in self._cluster.luns
        return home != (None, None) and known

    def _room_of(self, home: Home) -> list[int]:
        """Return how much space is free in a location, and how much its disks could still grow."""
        if home not in self._room:
            self._room[home] = [free_bytes(self._cluster, *home), growth_ahead_bytes(self._cluster, *home)]
        return self._room[home]


def problems_of_all(cluster: Cluster, machines: Iterable[VirtualMachine]) -> tuple[tuple[Problem, ...], ...]:
    """Return the problems of several VMs that are created one after the other."""
    arrivals = Arrivals(cluster)
    return tuple(arrivals.add(machine) for machine in machines)
