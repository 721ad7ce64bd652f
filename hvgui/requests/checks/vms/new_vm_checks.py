"""Checks VMs that are created, imported or cloned, one or many at once, and finds duplicate guests.

`machine_problems` checks one new VM. `Arrivals` checks many, with the same results as one check after the other but
faster: it runs the checks that VMs of the same kind have in common only once, and tracks what each VM uses up (its
name, its ID, its files, MAC addresses and space).
"""

import uuid
from collections import Counter
from collections.abc import Collection, Iterable, Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage import DiskKey, DiskKind, LunUse, VirtualDisk
from hvgui.cluster.records.vms import (
    VirtualMachine,
    VmState,
    computer_name_of,
    first_memory_file_bytes,
    identity_of,
    reserves_memory_file,
)
from hvgui.cluster.releases.profiles import in_terms_of
from hvgui.cluster.rules.consistency import MAX_FIGURE, inconsistencies, is_valid_region, out_of_range, vm_beyond_limits
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.network.switches import free_macs, mac_text, macs_left, pool_of
from hvgui.cluster.rules.storage.storage_access import disk_access, is_working, reaches_lun
from hvgui.cluster.rules.storage.volume_space import (
    StoragePlace,
    growth_ahead,
    known_room,
    memory_file_place,
    room_limit,
)
from hvgui.cluster.rules.vms.domain_controllers import advice_for_twin, may_be_controller
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, VmId
from hvgui.cluster.values.units import format_compared_bytes, one_line
from hvgui.requests.checks.disks.disk_plan import (
    Home,
    home_name,
    overcommitted_text,
    overcommitted_warning,
)
from hvgui.requests.checks.storage.space_checks import (
    low_reserve_text,
    reserve_warnings,
    shortage,
    unread_space_warnings,
)
from hvgui.requests.checks.storage.volume_choice import volume_space_warnings
from hvgui.requests.checks.vms.start_checks import switch_problems
from hvgui.requests.core.problems import Problem, blockers, space_warning, warning

LONGEST_NAME = 100
"""Maximum length of a VM's name, as in Hyper-V Manager."""
_FORBIDDEN_CHARACTERS = '<>:"/\\|?*'
_NEW_VM_STATES = (VmState.OFF, VmState.SAVED)

_OWNER_CODES = frozenset({"no-such-node", "node-down"})
_TOO_MANY_VMS = "too-many-vms"
_PER_VM_CODES = _OWNER_CODES | {
    "name",
    "name-taken",
    "id-taken",
    "file-exists",
    "no-mac",
    "no-room",
    "overcommitted",
    _TOO_MANY_VMS,
    "lun-use",
    "no-way",
    "no-switch",
    "not-generalised",
    "not-read",
}
"""Codes of problems that are checked here for each VM. The others apply to all VMs of the same kind."""
_CORE_GROUPS = ("Cluster Group", "Available Storage")
"""Every cluster has these, and a role can't have their names."""


def machine_problems(cluster: Cluster, machine: VirtualMachine, *, will_start: bool = False) -> Iterator[Problem]:
    """Yield everything that prevents the VM from being added. Later checks rely on the basic ones having passed."""
    problems = [*name_problems(cluster, machine.name)] or [*_folder_name_problems(cluster, machine.name)]
    if not problems:
        problems += _role_problems(machine, taken_roles(cluster))
    problems += _shape_problems(cluster, machine)
    if problems:
        yield from problems
        return
    yield from _identity_problems(cluster, machine)
    yield from _mac_problems(cluster, machine)
    yield from _file_problems(cluster, machine)
    yield from _room_problems(cluster, machine, will_start=will_start)
    yield from _vm_limit_problems(cluster, len(cluster.vms))


def _vm_limit_problems(cluster: Cluster, vm_count: int) -> Iterator[Problem]:
    limit = cluster.profile.limits.vms
    if vm_count >= limit:
        text = (
            f"This cluster already has {vm_count:,} virtual machines. {cluster.profile.product} "
            f"supports up to {limit:,}."
        )
        yield Problem(_TOO_MANY_VMS, text, "Delete a virtual machine first.")


def name_problems(cluster: Cluster, name: str) -> Iterator[Problem]:
    """Check that a new VM can have this name."""
    problems = tuple(spelling_problems(name))
    yield from problems
    folded_name = name.casefold()
    if not problems and any(vm.name.casefold() == folded_name for vm in cluster.vms.values()):
        yield name_taken(name)


def taken_roles(cluster: Cluster, besides: VmId | None = None) -> set[str]:
    """Return the names of the cluster's roles, casefolded. On a real cluster, they needn't be the names of VMs."""
    vm_roles = (vm.role_name for vm in cluster.vms.values() if vm.highly_available and vm.id != besides)
    return {name.casefold() for name in (*vm_roles, *cluster.gaps.other_roles, *_CORE_GROUPS)}


def _role_problems(machine: VirtualMachine, roles: Collection[str]) -> Iterator[Problem]:
    if machine.highly_available and machine.role_name.casefold() in roles:
        yield Problem("name-taken", f"The cluster already has a role named {machine.role_name}.", "Enter another name.")


def _folder_name_problems(cluster: Cluster, name: str) -> Iterator[Problem]:
    """Check that the VM gets a folder of its own, although Windows drops periods and spaces from the end of a name."""
    folder_name = name.rstrip(". ")
    if folder_name == name:
        return
    if not folder_name or any(vm.name.casefold() == folder_name.casefold() for vm in cluster.vms.values()):
        text = f"Can't use '{name}' as the name of a virtual machine, because it wouldn't get a folder of its own."
        yield Problem("name", text, "Enter a name that doesn't end with a period or a space.")


def name_taken(name: str) -> Problem:
    """Return the problem reported when another VM has the same name."""
    return Problem(
        "name-taken",
        f"A virtual machine named {one_line(name)[:60]} already exists in this cluster.",
        "Enter another name.",
    )


def spelling_problems(name: str) -> Iterator[Problem]:
    """Check that a name is valid for a VM."""
    short_name = one_line(name)[:60]
    if not name.strip() or name != one_line(name) or len(name) > LONGEST_NAME:
        text = f"Can't use '{short_name}' as the name of a virtual machine."
        yield Problem("name", text, f"Enter 1 to {LONGEST_NAME} characters on one line.")
    elif any(letter in name for letter in _FORBIDDEN_CHARACTERS):
        forbidden = " ".join(dict.fromkeys(letter for letter in name if letter in _FORBIDDEN_CHARACTERS))
        text = f"Can't use '{short_name}' as the name of a virtual machine, because it contains {forbidden}."
        yield Problem("name", text, 'Enter a name without < > : " / \\ | ? *.')


def _shape_problems(cluster: Cluster, machine: VirtualMachine) -> Iterator[Problem]:
    """Check that the VM's record makes sense: values, references, limits of the platform."""
    yield from owner_problems(cluster, machine)
    if machine.owner not in cluster.nodes:
        return
    if machine.state not in _NEW_VM_STATES or machine.assigned_bytes or machine.task is not None:
        yield Problem(
            "wrong-state", f"Can't add {machine.name} because it is {label(machine.state)}.", "It must be off or saved."
        )
    if (machine.state is VmState.SAVED) != bool(machine.saved_bytes):
        yield Problem("saved-state", f"The saved state of {machine.name} doesn't match its memory.")
    newest = cluster.profile.vm_version
    if newest and machine.version > newest:
        text = f"Can't import {machine.name} because it has configuration version {machine.version:.1f}."
        text = f"{text} {cluster.profile.product} supports {cluster.profile.oldest_vm_version:.1f} to {newest:.1f}."
        yield Problem("vm-version", text, "Import it into a cluster of a later release.")
    figures = out_of_range(machine)
    if figures or not all(is_valid_region(region) for region in machine.memory.regions):
        text = f"{figures or 'The memory of ' + machine.name} isn't valid."
        yield Problem("figures", text[:1].upper() + text[1:], "The file that it was read from is damaged.")
    for disk in all_disks(machine):
        if not (0 <= disk.size_bytes < MAX_FIGURE and 0 <= disk.file_bytes < MAX_FIGURE):
            yield Problem("figures", f"The size of {disk.name} of {machine.name} isn't valid.")
    for sentence in (*_contradictions(cluster, machine), *vm_beyond_limits(machine, cluster.profile.limits)):
        yield Problem("impossible", sentence, f"{cluster.profile.product} doesn't support this virtual machine.")


def owner_problems(cluster: Cluster, machine: VirtualMachine) -> Iterator[Problem]:
    """Check that the VM's node exists and is up."""
    node = cluster.nodes.get(machine.owner)
    if node is None:
        yield Problem(
            "no-such-node", f"Node {machine.owner}, the owner of {machine.name}, wasn't found in this cluster."
        )
    elif not node.is_up:
        remedy = cluster.wording("Select another node, or bring it up first.", on_host="Bring it up first.")
        yield Problem("node-down", f"{node.name} is {node.state_text}.", remedy)


def _contradictions(cluster: Cluster, machine: VirtualMachine) -> tuple[str, ...]:
    """Return where the VM's record contradicts itself or the cluster's nodes, networks and storage."""
    record = ClusterRecord(
        nodes=tuple(cluster.nodes.values()),
        networks=tuple(cluster.networks.values()),
        sans=tuple(cluster.sans.values()),
        luns=tuple(cluster.luns.values()),
        volumes=tuple(cluster.volumes.values()),
        vms=(machine,),
    )
    homes = {(disk.volume, disk.lun) for snapshot in machine.snapshots for disk in snapshot.disks}
    contradictions = tuple(inconsistencies(record))
    if all(_location_exists(cluster, home) for home in homes):
        return contradictions
    term = in_terms_of(cluster.profile, "snapshot")
    return (*contradictions, f"A {term} of {machine.name} depends on something that is missing.")


def _location_exists(cluster: Cluster, home: Home) -> bool:
    volume, lun = home
    return (volume is None or volume in cluster.volumes) and (lun is None or lun in cluster.luns)


def all_disks(machine: VirtualMachine) -> Iterator[VirtualDisk]:
    """Return the VM's disks, after those of its snapshots."""
    for snapshot in machine.snapshots:
        yield from snapshot.disks
    yield from machine.disks


# Identity


def _identity_problems(cluster: Cluster, machine: VirtualMachine) -> Iterator[Problem]:
    try:
        uuid.UUID(machine.guid)
    except ValueError:
        yield Problem("guid", f"'{one_line(machine.guid)[:50]}' isn't a valid unique ID of a virtual machine.")
        return
    guid = machine.guid.lower()
    same = next((vm for vm in cluster.vms.values() if vm.guid.lower() == guid), None)
    if same is not None:
        text = f"{same.name} already has the unique ID {machine.guid}."
        yield Problem("id-taken", text, "Import a copy with a new unique ID, or delete that virtual machine first.")
    original = original_of(cluster, machine)
    if original:
        yield not_generalised(machine, original)


def not_generalised(machine: VirtualMachine, original: str) -> Problem:
    """Return the warning that the guest is a copy of the guest of another VM."""
    name = computer_name_of(machine)
    text = f"The guest of {machine.name} is a copy of {original} with the same computer name ({name}) and SID"
    remedy = advice_for_twin(may_be_controller=may_be_controller(replace(machine, name=original)))
    return warning("not-generalised", f"{text}, because it wasn't generalized.", remedy, subject=machine.name)


def original_of(cluster: Cluster, machine: VirtualMachine) -> str:
    """Return the name of a VM in this cluster that has the same installation of its guest. Empty: none."""
    identity = identity_of(machine)
    known = cluster.same_installation(identity)
    if known:
        return cluster.vms[known[0]].name
    return next((vm.name for vm in cluster.vms.values() if identity_of(vm) == identity), "")


def _mac_problems(cluster: Cluster, machine: VirtualMachine) -> Iterator[Problem]:
    needed_count = sum(not adapter.mac for adapter in machine.adapters)
    free = free_macs(cluster, machine.owner, needed_count)
    if len(free) < needed_count:
        yield no_mac(cluster, machine, needed_count)
    if not any(adapter.mac for adapter in machine.adapters):
        return
    holders = {adapter.mac.upper(): vm.name for vm in cluster.vms.values() for adapter in vm.adapters if adapter.mac}
    for adapter in machine.adapters:
        holder = holders.get(adapter.mac.upper()) if adapter.mac else None
        if holder is not None:
            text = f"{adapter.name} of {machine.name} has the MAC address {adapter.mac}, which {holder} already uses."
            yield Problem(
                "mac-taken", text, "Import a copy with new addresses, or change the address of the other adapter."
            )


def no_mac(cluster: Cluster, machine: VirtualMachine, wanted: int) -> Problem:
    """Return the problem reported when the owner has too few free MAC addresses for the VM."""
    node = cluster.nodes[machine.owner].name
    pool = pool_of(cluster, machine.owner)
    text = (
        f"All {len(pool)} MAC addresses of {node} ({mac_text(pool.start)} to {mac_text(pool.stop - 1)}) are in "
        f"use, and {machine.name} needs {wanted} (event 12565: Attempt to access invalid address)."
    )
    remedy = cluster.wording(
        "Select another node, or assign static addresses to the adapters.",
        on_host="Assign static addresses to the adapters.",
    )
    return Problem("no-mac", text, remedy)


# Storage


def _file_problems(cluster: Cluster, machine: VirtualMachine) -> Iterator[Problem]:
    attached = cluster.attached_files
    names = Counter(disk.path.lower() for disk in all_disks(machine))
    own_paths = {disk.path.lower() for disk in all_disks(machine)}
    for disk in all_disks(machine):
        if disk.kind is DiskKind.PHYSICAL:
            text = f"Can't import {disk.name} of {machine.name} because it is a pass-through disk without a file."
            yield Problem("pass-through", text, "Exclude the disk, and add a LUN after the import.")
        elif not disk.path:
            yield Problem("no-path", f"No location is selected for {disk.name} of {machine.name}.")
        elif disk.key in attached or disk.key in cluster.detached_disks or names[disk.path.lower()] > 1:
            yield file_exists(disk)
        elif disk.kind is DiskKind.DIFFERENCING and not _has_parent(cluster, disk, own_paths):
            text = f"{disk.name} of {machine.name} depends on {one_line(disk.parent) or 'a file'}, which is missing."
            yield Problem("no-parent", text, "Import the disk together with all of its parents.")
    yield from reach_problems(cluster, machine)


def file_exists(disk: VirtualDisk) -> Problem:
    """Return the problem reported when a file of the VM already exists."""
    text = f"The file {disk.path} already exists."
    return Problem("file-exists", text, "Select another folder or enter another name.")


def _has_parent(cluster: Cluster, disk: VirtualDisk, own_paths: Iterable[str]) -> bool:
    wanted = disk.parent.lower()
    return wanted in own_paths or any(path == wanted for _, path in cluster.detached_disks)


def files_of(cluster: Cluster) -> set[DiskKey]:
    """Return every virtual disk file in the cluster: of VMs, of their snapshots, and detached ones."""
    return {*cluster.detached_disks, *cluster.attached_files}


def reach_problems(cluster: Cluster, machine: VirtualMachine) -> Iterator[Problem]:
    """Check that the disks' locations are allowed, and that the node can access them and has the virtual switches."""
    node = cluster.nodes[machine.owner].name
    for volume, lun in homes_of(machine):
        name = home_name(cluster, volume, lun)
        if lun is not None and cluster.luns[lun].use in (LunUse.SHARED_VOLUME, LunUse.WITNESS):
            yield Problem(
                "lun-use",
                f"Can't store files on {name} because it is used as {label(cluster.luns[lun].use)}.",
                "Select another location.",
            )
        elif (volume is not None or lun is not None) and not _reaches(cluster, machine.owner, (volume, lun)):
            yield no_way(cluster, machine.owner, (volume, lun))
    on_other_nodes = [disk.name for disk in machine.disks if disk.local_node not in (None, machine.owner)]
    if on_other_nodes:
        text = f"{on_other_nodes[0]} can't be stored on a local disk of a node other than {node}."
        yield Problem("no-way", text, "Select a location that the node can access.")
    yield from switch_problems(cluster, machine, machine.owner)


def no_way(cluster: Cluster, node: NodeId, home: Home) -> Problem:
    """Return the problem reported when a node can't access a location."""
    text = f"{cluster.nodes[node].name} can't access {home_name(cluster, *home)}."
    remedy = cluster.wording("Select another node or another location.", on_host="Select another location.")
    return Problem("no-way", text, remedy)


def is_unused(cluster: Cluster, lun: LunId) -> bool:
    """Return whether no VM has a disk on a dedicated LUN, so that it can go to the node of a new VM."""
    record = cluster.luns[lun]
    return record.use in (LunUse.AVAILABLE, LunUse.VM) and record.moving_to is None and not cluster.vms_on_lun(lun)


def _reaches(cluster: Cluster, node: NodeId, home: Home) -> bool:
    volume, lun = home
    if volume is None and lun is not None and is_unused(cluster, lun):
        return is_working(cluster, node) and reaches_lun(cluster, node, cluster.luns[lun])
    return disk_access(cluster, node, VirtualDisk("", 0, volume=volume, lun=lun)).is_there


def files_with_sizes(machine: VirtualMachine) -> list[tuple[VirtualDisk, int]]:
    """Return every file of a VM with its size. The saved memory of a snapshot counts with its first disk."""
    sizes = [(disk, disk.file_bytes) for disk in all_disks(machine)]
    for snapshot in machine.snapshots:
        sizes += [(disk, snapshot.memory_bytes) for disk in snapshot.disks[:1]]
    return sizes


def files_bytes(machine: VirtualMachine) -> int:
    """Return the size of all files of a VM."""
    return sum(size_bytes for _, size_bytes in files_with_sizes(machine))


def homes_of(machine: VirtualMachine) -> list[Home]:
    """Return the volumes and LUNs that have files of a VM. (None, None) stands for local disks."""
    return list(dict.fromkeys((disk.volume, disk.lun) for disk in all_disks(machine)))


def needs_by_place(cluster: Cluster, machine: VirtualMachine) -> Counter[StoragePlace]:
    """Return how much space the VM's files need in each place. A detached disk that it takes has its space."""
    needs = Counter[StoragePlace]()
    for disk, size_bytes in files_with_sizes(machine):
        needs[StoragePlace.of(cluster, disk)] += 0 if disk.key in cluster.detached_disks else size_bytes
    return needs


def first_start_warnings(cluster: Cluster, machine: VirtualMachine) -> Iterator[Problem]:
    """Warn if the disks of a new VM leave no room for the memory file that it needs to start."""
    place = memory_file_place(cluster, machine)
    if place is None or not reserves_memory_file(cluster.profile, machine):
        return
    free_bytes = room_limit(cluster, place)
    if free_bytes is None:
        return
    files_there_bytes = needs_by_place(cluster, machine)[place]
    left_bytes = free_bytes - files_there_bytes
    if 0 <= left_bytes < machine.memory_bytes:
        left, needed = format_compared_bytes(left_bytes, machine.memory_bytes)
        name = place.name_in(cluster)
        text = f"{machine.name} won't start, because its memory file needs {needed}, and {name} will have {left} left."
        yield warning("will-not-start", text, "Select another location, or free some space.", subject=machine.name)
    elif text := low_reserve_text(cluster, place, files_there_bytes + machine.memory_bytes):
        yield space_warning(cluster, place, f"Once {machine.name} runs, {text}", "Free some space there first.")


def new_files_reserve_warnings(cluster: Cluster, machine: VirtualMachine) -> Iterator[Problem]:
    """Warn if the disks of a new VM take from the reserve of a system drive."""
    for place, needed_bytes in needs_by_place(cluster, machine).items():
        yield from reserve_warnings(cluster, place, needed_bytes)


def new_files_space_warnings(cluster: Cluster, machine: VirtualMachine, *, will_start: bool) -> Iterator[Problem]:
    """Warn of each volume that the disks and the memory file of a new VM leave short of space."""
    needs = {
        place: size_bytes + _memory_file_bytes_in(cluster, machine, place, will_start=will_start)
        for place, size_bytes in needs_by_place(cluster, machine).items()
    }
    return volume_space_warnings(cluster, needs)


def _room_problems(cluster: Cluster, machine: VirtualMachine, *, will_start: bool) -> Iterator[Problem]:
    for place in needs_by_place(cluster, machine):
        memory_bytes = _memory_file_bytes_in(cluster, machine, place, will_start=will_start)
        yield from fit_problems(cluster, machine, place, 0, growth_ahead(cluster, place), memory_bytes=memory_bytes)


def _memory_file_bytes_in(cluster: Cluster, machine: VirtualMachine, place: StoragePlace, *, will_start: bool) -> int:
    if place != memory_file_place(cluster, machine):
        return 0
    return first_memory_file_bytes(cluster.profile, machine, will_start=will_start)


def fit_problems(
    cluster: Cluster,
    machine: VirtualMachine,
    place: StoragePlace,
    taken_bytes: int,
    others_growth_bytes: int,
    *,
    memory_bytes: int = 0,
    earlier_growth_bytes: int = 0,
) -> Iterator[Problem]:
    """Check that the VM's files fit a place after `taken_bytes` of others. Warn if its disks could outgrow it.

    `memory_bytes`: the memory files that starts add there. `first_start_warnings` tells if its own doesn't fit.
    `earlier_growth_bytes`: how far the disks of the same job's earlier VMs can grow there.
    """
    needed_bytes = needs_by_place(cluster, machine)[place]
    if lack := shortage(cluster, place, needed_bytes, taken_bytes):
        text = f"{lack.name} has {lack.free} of free space, and the files of {machine.name} need {lack.needed}."
        yield lack.refusal(text, "Free some space, or select another location.")
        return
    yield from unread_space_warnings(cluster, place, taken_bytes + needed_bytes, "the files fit")
    free_bytes = known_room(cluster, place)
    if free_bytes is None:
        return
    own_growth_bytes = growth_in(cluster, machine, place) + earlier_growth_bytes
    growth_bytes = own_growth_bytes + others_growth_bytes
    left_bytes = free_bytes - taken_bytes - needed_bytes
    if 0 <= left_bytes < growth_bytes:
        name = place.name_in(cluster)
        text = overcommitted_text(name, growth_bytes, max(0, left_bytes - memory_bytes))
        if source_of(cluster, RecordFact.FILE_SIZES, machine).is_guess:
            # Both figures would count that file as empty.
            text = f"The disks on {name} may grow by more than will be free."
        yield overcommitted_warning(cluster, place, text, do_own_disks_fit=own_growth_bytes <= left_bytes)


def growth_in(cluster: Cluster, machine: VirtualMachine, place: StoragePlace) -> int:
    """Return by how many bytes the VM's own disks in a place could still grow."""
    return sum(max(0, disk.size_bytes - disk.file_bytes) for disk in machine.disks if place.holds(cluster, disk))


def next_id(cluster: Cluster) -> VmId:
    """Return the ID that the next VM gets."""
    return VmId(cluster.vm_rows)


# Several new VMs at once


class Arrivals:
    """Checks new VMs in order, and tracks the resources that the earlier ones use."""

    def __init__(self, cluster: Cluster, *, will_start: bool = False) -> None:
        self._cluster = cluster
        self._will_start = will_start
        self._names = {vm.name.casefold() for vm in cluster.vms.values()}
        self._roles = taken_roles(cluster)
        self._guids = {vm.guid.lower() for vm in cluster.vms.values()}
        self._files: set[DiskKey] = files_of(cluster)
        self._macs = macs_left(cluster)
        self._taken_bytes = Counter[StoragePlace]()
        self._memory_file_bytes = Counter[StoragePlace]()
        self._new_growth_bytes = Counter[StoragePlace]()
        self._growth_bytes: dict[StoragePlace, int] = {}
        self._problems_by_shape: dict[tuple[object, ...], tuple[Problem, ...]] = {}
        self._originals: dict[str, str] = {}
        self._lun_owners: dict[Home, NodeId] = {}
        """A dedicated LUN goes to the node of the first VM on it."""
        self.count = 0
        """How many VMs have been added."""

    def add(self, machine: VirtualMachine) -> tuple[Problem, ...]:
        """Return the problems of a VM. If nothing prevents it, the next ones are checked as if it existed."""
        problems = tuple(dict.fromkeys((*self._own_problems(machine), *self._common_problems(machine))))
        if not blockers(problems):
            self._reserve_for(machine)
        return problems

    def _common_problems(self, machine: VirtualMachine) -> tuple[Problem, ...]:
        shape = (
            tuple((adapter.mac, adapter.network) for adapter in machine.adapters),
            tuple((disk.volume, disk.lun, disk.size_bytes, disk.kind) for disk in machine.disks),
        )
        problems = self._problems_by_shape.get(shape)
        if problems is None:
            all_problems = tuple(machine_problems(self._cluster, machine))
            problems = tuple(problem for problem in all_problems if problem.code not in _PER_VM_CODES)
            # If the name or owner is invalid, the check has stopped there.
            if not any(problem.code in _OWNER_CODES | {"name", "name-taken"} for problem in all_problems):
                self._problems_by_shape[shape] = problems
        return problems

    def _own_problems(self, machine: VirtualMachine) -> Iterator[Problem]:
        cluster = self._cluster
        problems = tuple(spelling_problems(machine.name))
        if problems:
            yield from problems
            return
        if machine.name.casefold() in self._names:
            yield name_taken(machine.name)
            return
        refusals = tuple(_role_problems(machine, self._roles)) or tuple(owner_problems(cluster, machine))
        if refusals:
            yield from refusals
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
        for home in homes_of(machine):
            if self._lun_owners.get(home, machine.owner) != machine.owner:
                yield no_way(cluster, machine.owner, home)
        for place in needs_by_place(cluster, machine):
            if place.exists_in(cluster):
                yield from self._fit_problems(machine, place)
        yield from _vm_limit_problems(cluster, len(cluster.vms) + self.count)

    def _fit_problems(self, machine: VirtualMachine, place: StoragePlace) -> Iterator[Problem]:
        cluster = self._cluster
        own_bytes = _memory_file_bytes_in(cluster, machine, place, will_start=self._will_start)
        memory_bytes = self._memory_file_bytes[place] + own_bytes
        taken_bytes = self._taken_bytes[place]
        return fit_problems(
            cluster,
            machine,
            place,
            taken_bytes,
            self._growth_in(place),
            memory_bytes=memory_bytes,
            earlier_growth_bytes=self._new_growth_bytes[place],
        )

    def _original_of(self, machine: VirtualMachine) -> str:
        """Return the first VM with the same installation of its guest, an existing or a new one."""
        identity = identity_of(machine)
        if identity not in self._originals:
            self._originals[identity] = original_of(self._cluster, machine)
        return self._originals[identity]

    def _reserve_for(self, machine: VirtualMachine) -> None:
        self.count += 1
        self._originals[identity_of(machine)] = self._original_of(machine) or machine.name
        self._names.add(machine.name.casefold())
        self._guids.add(machine.guid.lower())
        self._files.update(disk.key for disk in all_disks(machine))
        self._macs[machine.owner] -= sum(not adapter.mac for adapter in machine.adapters)
        for volume, lun in homes_of(machine):
            if volume is None and lun is not None:
                self._lun_owners[volume, lun] = machine.owner
        for place, needed_bytes in needs_by_place(self._cluster, machine).items():
            self._taken_bytes[place] += needed_bytes
            memory_bytes = _memory_file_bytes_in(self._cluster, machine, place, will_start=self._will_start)
            self._memory_file_bytes[place] += memory_bytes
            self._new_growth_bytes[place] += growth_in(self._cluster, machine, place)

    def _growth_in(self, place: StoragePlace) -> int:
        """Return by how many bytes the disks that a place has already could still grow."""
        if place not in self._growth_bytes:
            self._growth_bytes[place] = growth_ahead(self._cluster, place)
        return self._growth_bytes[place]


# Copies of the same guest


def copies_of(cluster: Cluster, vm: VirtualMachine) -> tuple[VmId, ...]:
    """Return the other VMs whose guests have the same computer name and SID, in any state."""
    if not vm.guest.identity:
        return ()
    return tuple(other for other in cluster.same_installation(identity_of(vm)) if other != vm.id)


def duplicate_guests(cluster: Cluster, vm: VirtualMachine) -> tuple[VmId, ...]:
    """Return the VM's copies that run in one of its networks, and so conflict with it while it runs."""
    networks = _networks(vm)
    return tuple(copy for copy in copies_of(cluster, vm) if _runs_in(cluster.vms[copy], networks))


def is_in_conflict(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a running VM conflicts with a copy of its guest.

    Tables ask this for every visible row, so the search ends at the first one.
    """
    if vm.state is not VmState.RUNNING or not vm.guest.identity:
        return False
    networks = _networks(vm)
    known = cluster.same_installation(identity_of(vm))
    return any(other != vm.id and _runs_in(cluster.vms[other], networks) for other in known)


def _networks(vm: VirtualMachine) -> set[tuple[NetworkId | None, int]]:
    """Return the networks that a VM is connected to. Each VLAN is a separate one."""
    return {(adapter.network, adapter.vlan) for adapter in vm.adapters if adapter.network is not None}


def _runs_in(vm: VirtualMachine, networks: set[tuple[NetworkId | None, int]]) -> bool:
    return vm.state is VmState.RUNNING and any((adapter.network, adapter.vlan) in networks for adapter in vm.adapters)
