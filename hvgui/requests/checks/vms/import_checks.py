"""Checks an import or a copy, beyond what `new_vm_checks.py` asks of every new VM."""

from collections.abc import Iterable, Iterator, Mapping

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.vms import VirtualMachine, VmState, computer_name_of, growth_at_start, has_sid
from hvgui.cluster.releases.profiles import in_terms_of
from hvgui.cluster.results.harm import NO_ROOM_MEANWHILE
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.storage.new_files import has_placeholder, new_root
from hvgui.cluster.rules.storage.volume_space import SpaceLedger, StoragePlace, memory_file_place, put_used_bytes
from hvgui.cluster.rules.vms.domain_controllers import advice_for_twin
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_compared_bytes
from hvgui.requests.checks.assumptions import with_assumed_disk_size
from hvgui.requests.checks.disks.image_checks import has_parent_of_unread_size
from hvgui.requests.checks.memory.numa_checks import numa_problems
from hvgui.requests.checks.migration.host_needs import TPM_STORE, can_unlock_tpm
from hvgui.requests.checks.migration.host_rules import release_problems, size_problems
from hvgui.requests.checks.migration.processor_checks import processor_problems
from hvgui.requests.checks.storage.folder_checks import FOLDER_NOT_KNOWN, unknown_folder_warnings
from hvgui.requests.checks.storage.space_checks import (
    FILES_NOT_READ,
    shortage,
    unread_disks_warnings,
    unread_file_size_warnings,
)
from hvgui.requests.checks.storage.volume_choice import space_problems
from hvgui.requests.checks.vms.incoming_vm import USUAL_DISK_FOLDER, IncomingVm, file_in_folder, folder_of
from hvgui.requests.checks.vms.new_vm_checks import (
    all_disks,
    files_bytes,
    first_start_warnings,
    homes_of,
    needs_by_place,
    next_id,
)
from hvgui.requests.checks.vms.start_checks import start_problems
from hvgui.requests.checks.vms.vm_feature_warnings import FIBRE_CHANNEL, resume_warnings
from hvgui.requests.core.powershell import is_2012
from hvgui.requests.core.problems import Problem, StopsScript, blockers, vm_names, warning
from hvgui.requests.core.request import node_names

_NEW_VM_INSTEAD = "Create a new VM with copies of its disks there."


def import_problems(cluster: Cluster, incoming: IncomingVm, new_vm_problems: Iterable[Problem]) -> tuple[Problem, ...]:
    """Return all problems of an import or a copy. `new_vm_problems` are those that it has as any new VM."""
    problems = tuple(dict.fromkeys(new_vm_problems))
    if incoming.is_copy:
        # `_twin_warning` replaces this warning, because it also knows whether the copy is connected.
        problems = tuple(problem for problem in problems if problem.code != "not-generalised")
    if incoming.processors is not None and incoming.processors < 1:
        text = f"Can't give {incoming.vm.name} {incoming.processors} virtual processors."
        return (Problem("figures", text, "Enter at least 1."),)
    if blockers(problems):
        return tuple(_unless_size_is_assumed(cluster, incoming, problem) for problem in problems)
    if incoming.original is not None:
        problems += tuple(unread_copy_warnings(cluster, incoming.original))
    return (
        *node_problems(cluster, incoming.vm, incoming.vm.owner),
        *_folder_problems(cluster, incoming),
        *_real_cluster_problems(cluster, incoming),
        *space_problems(cluster, _needs_once_started(cluster, incoming)),
        *_start_problems(cluster, incoming),
        *_tpm_problems(cluster, incoming.vm),
        *_saved_memory_problems(cluster, incoming),
        *_identity_problems(incoming),
        *_left_out_problems(incoming),
        *_removed_hardware_warnings(incoming),
        *mobility_problems(cluster, incoming.vm),
        *problems,
    )


def node_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check that a node supports the VM's version and is large enough for it, also as it is in its checkpoints."""
    node = cluster.nodes[to]
    yield from (problem for problem in release_problems(cluster, vm, to) if problem.code == "vm-version")
    yield from size_problems(cluster, vm, to)
    is_memory_read = not source_of(cluster, Input.NODE_MEMORY, node).is_guess
    are_processors_read = not source_of(cluster, Input.NODE_PROCESSORS, node).is_guess
    if vm.memory.settings.startup_bytes > node.memory_bytes and not is_memory_read:
        text = f"The memory of {node.name} wasn't read, so it isn't known whether it can have {vm.name}."
        remedy = cluster.wording("Look that up first, or select another node.", on_host="Look that up first.")
        yield warning("node-too-small", text, remedy, subject=vm.name)
    elif vm.memory.settings.startup_bytes > node.memory_bytes:
        installed, needed = format_compared_bytes(node.memory_bytes, vm.memory.settings.startup_bytes)
        text = f"Can't import {vm.name} because it has {needed} of memory, and {node.name} has {installed} in all."
        remedy = cluster.wording(
            "Select a larger node, or give the original less memory first.",
            on_host="Give the original less memory first.",
        )
        yield Problem("node-too-small", text, remedy)
    for checkpoint in shown(vm.snapshots):
        has_more_processors = checkpoint.vcpus > cluster.logical_processors_of(to)
        has_more_memory = checkpoint.memory.settings.startup_bytes > node.memory_bytes
        if (has_more_processors and are_processors_read) or (has_more_memory and is_memory_read):
            term = in_terms_of(cluster.profile, "snapshot")
            text = (
                f"Can't import {vm.name} because its {term} '{checkpoint.name}' has more processors or memory than "
                f"{node.name}."
            )
            remedy = cluster.wording(
                f"Select a larger node, or export it without this {term}.", on_host=f"Export it without this {term}."
            )
            yield Problem("node-too-small", text, remedy)


def _folder_problems(cluster: Cluster, incoming: IncomingVm) -> Iterator[Problem]:
    if not incoming.copies_files:
        return
    yield from _no_room_beside_original(cluster, incoming) or unknown_folder_warnings(cluster, incoming.vm.disks)
    if not incoming.is_copy:
        return
    disks_by_folder = {folder_of(disk): disk for disk in all_disks(incoming.vm)}
    for folder, disk in disks_by_folder.items():
        if other_file := file_in_folder(cluster, folder, disk):
            text = f"Can't store {incoming.vm.name} in {folder}, because that folder already contains {other_file}."
            yield Problem("folder-in-use", text, "Enter another name, so that the copy has a folder of its own.")


def _no_room_beside_original(cluster: Cluster, incoming: IncomingVm) -> tuple[Problem, ...]:
    """Return the warning that a copy has no folder although its original has one on that node."""
    vm = incoming.vm
    original = incoming.original
    if original is None or not any(disk.local_node is not None and has_placeholder(disk.path) for disk in vm.disks):
        return ()
    if has_placeholder(new_root(cluster, StoragePlace(local_node=vm.owner), beside=original)):
        return ()
    text = f"There isn't enough free space for {vm.name} beside {original.name}, so it needs another folder."
    return (warning(FOLDER_NOT_KNOWN, text, "Enter a folder on another drive.", subject=vm.name),)


def why_hyper_v_cannot(incoming: IncomingVm) -> Problem | None:
    """Return a warning if only a lab can import the VM in this way. Its script is then a step by hand."""
    export = incoming.export
    name = incoming.planned.name
    if export.is_foreign:
        text = f"A real cluster can't import {name}, because its files aren't an export of Hyper-V."
        remedy = f"Convert its disks, and create a new VM of generation {incoming.planned.generation} with them there."
        return warning("foreign-format", text, remedy, subject=name)
    if export.unsupported_version:
        text = f"A real cluster can't import {name}, because its version, {export.unsupported_version:.1f}, is too old."
        return warning("old-vm-version", text, _NEW_VM_INSTEAD, subject=name)
    if export.has_equal_file_names:
        text = f"A real cluster can't import {name}, because two of its files have the same name."
        return warning("same-file-name", text, _NEW_VM_INSTEAD, subject=name)
    return _why_not_with_its_files(incoming)


def needs_new_vm(incoming: IncomingVm) -> bool:
    """Return whether a person has to create a VM around the disks, because Hyper-V can't take its configuration."""
    export = incoming.export
    return export.is_foreign or bool(export.unsupported_version) or export.has_equal_file_names


def _why_not_with_its_files(incoming: IncomingVm) -> Problem | None:
    name = incoming.planned.name
    if incoming.is_copy and not incoming.copies_files:
        text = f"A real cluster can't give {name} a new ID without copying its files."
        return warning("new-id-in-place", text, "Import it as a copy there.", subject=name)
    # The script takes the disks from one folder, and only for a copy.
    folders = incoming.export.disk_folders
    if len(folders) > 1 or (folders and not incoming.copies_files):
        text = f"A real cluster can't import {name} by itself, because its disks aren't in {USUAL_DISK_FOLDER}."
        return warning("disks-elsewhere", text, "Move them to that folder of the export first.", subject=name)
    return None


def is_by_hand(cluster: Cluster, incoming: IncomingVm) -> bool:
    """Return whether a person has to do all of it."""
    disks = incoming.vm.disks
    if not is_2012(cluster) or why_hyper_v_cannot(incoming) is not None:
        return True
    # The lab doesn't know the drive letter of a LUN.
    if any(disk.lun is not None for disk in disks):
        return True
    if incoming.original is None:
        return False
    # Two nodes can't pass an export on a local disk.
    return any(disk.local_node not in (None, incoming.original.owner) for disk in disks)


def _real_cluster_problems(cluster: Cluster, incoming: IncomingVm) -> Iterator[Problem]:
    is_real = is_imported(cluster)
    # No server of the lab's release takes such a version, so that also matters in a made-up lab.
    if (is_real or incoming.export.unsupported_version) and (problem := why_hyper_v_cannot(incoming)):
        yield problem
    if not is_real:
        return
    vm = incoming.vm
    if incoming.stand_in_disks and not incoming.export.is_foreign:
        names = list_names(incoming.stand_in_disks)
        text = f"hvgui hasn't seen {names}, so it isn't known how much space and time {vm.name} needs."
        yield warning(
            "disks-not-seen",
            text,
            f"The script needs an export with all disks in {USUAL_DISK_FOLDER}.",
            subject=vm.name,
        )
    if not incoming.copies_files or not vm.disks or vm.disks[0].lun is not None:
        return
    if lack := shortage(cluster, StoragePlace.of(cluster, vm.disks[0]), peak_bytes(incoming)):
        text = (
            f"The real cluster needs {lack.needed} on {lack.name} while it copies {vm.name}, and {lack.free} is free."
        )
        text = lack.with_reserve(text)
        remedy = "Select another location, or free some space."
        if is_by_hand(cluster, incoming.on_real_cluster):
            yield warning(
                NO_ROOM_MEANWHILE, text, remedy, subject=lack.place.name_in(cluster)
            )  # A person can put the export elsewhere.
        elif _is_lack_guessed(cluster, incoming, lack.place):
            yield warning(
                NO_ROOM_MEANWHILE,
                f"{text} The script may stop before it copies.",
                remedy,
                subject=lack.place.name_in(cluster),
            )
        else:
            text = f"{text} The script will stop before it copies."
            yield StopsScript(NO_ROOM_MEANWHILE, text, remedy, subject=lack.place.name_in(cluster))


def _is_lack_guessed(cluster: Cluster, incoming: IncomingVm, place: StoragePlace) -> bool:
    """Return whether the real copy may be smaller than the lab's, or its place emptier."""
    volume = cluster.volumes.get(place.volume) if place.volume is not None else None
    if volume is not None and source_of(cluster, RecordFact.USED_SPACE, volume) is Source.ESTIMATED:
        return True
    original = incoming.original
    if original is None:
        return bool(incoming.stand_in_disks)
    has_guessed_memory = source_of(cluster, Input.VM_MEMORY, original).is_guess
    return has_guessed_memory or source_of(cluster, RecordFact.FILE_SIZES, original).is_guess


def unread_copy_warnings(cluster: Cluster, original: VirtualMachine) -> Iterator[Problem]:
    """Warn if the real VM has files that the lab doesn't count for its copy."""
    if source_of(cluster, RecordFact.DISK_LIST, original).is_guess:
        question = "how much space and time its copy takes"
        yield from unread_disks_warnings(cluster, (original,), question, doubted_code="", code=FILES_NOT_READ)
    elif cluster.gaps.is_recorded and has_parent_of_unread_size(cluster, original):
        text = f"{original.name} has a parent disk whose size wasn't read, so its copy takes more space and time."
        yield warning(
            FILES_NOT_READ, text, "Check that the volume also has room for the parent.", subject=original.name
        )
    else:
        yield from unread_file_size_warnings(cluster, original, "its copy")


def _unless_size_is_assumed(cluster: Cluster, incoming: IncomingVm, problem: Problem) -> Problem:
    if problem.code != "no-room" or incoming.original is None:
        return problem
    lacks = (shortage(cluster, *need) for need in needs_by_place(cluster, incoming.vm).items())
    missing_bytes = max(lack.missing_bytes for lack in lacks if lack)
    return with_assumed_disk_size(cluster, incoming.original, missing_bytes, problem)


def _needs_once_started(cluster: Cluster, incoming: IncomingVm) -> Mapping[StoragePlace, int]:
    """Return the space of a new VM's files, with the memory file of its first start, as the list of volumes counts."""
    needs = needs_by_place(cluster, incoming.vm)
    place = memory_file_place(cluster, incoming.vm)
    # `first_start_warnings` speaks for a node's drive, and for a memory file that doesn't fit.
    if not incoming.then_start or place is None or place.volume is None:
        return needs
    with_file_bytes = needs[place] + growth_at_start(cluster.profile, incoming.vm)
    if shortage(cluster, place, with_file_bytes) is None:
        needs[place] = with_file_bytes
    return needs


def places_with_counted_export(cluster: Cluster, incoming: IncomingVm) -> frozenset[StoragePlace]:
    """Return the places whose used space, as it was read, already has the files that a VM uses in place.

    If less than their size belongs to no VM, the export has arrived after the reading.
    """
    if incoming.copies_files or not is_imported(cluster):
        return frozenset()
    needs = needs_by_place(cluster, incoming.vm).items()
    return frozenset(place for place, size_bytes in needs if 0 < size_bytes <= _foreign_bytes(cluster, place))


def _foreign_bytes(cluster: Cluster, place: StoragePlace) -> int:
    """Return how much of a place's used space is taken by files that the lab doesn't know."""
    use = SpaceLedger(place).use_in(cluster)
    if use.size is None or not place.is_booked:
        return 0
    arriving_bytes = sum(size_bytes for _, size_bytes in use.arriving)
    return use.size.used_bytes - sum(vm.total_bytes for vm in use.vms) - use.detached_bytes - arriving_bytes


def without_counted_export(cluster: Cluster, incoming: IncomingVm) -> Cluster:
    """Return the cluster on which a VM's files are checked as new ones, so that they don't count twice."""
    places = places_with_counted_export(cluster, incoming)
    if not places:
        return cluster
    needs = needs_by_place(cluster, incoming.vm)
    copy = cluster.fork()
    for place in places:
        put_used_bytes(copy, place, -needs[place])
    return copy


def peak_bytes(incoming: IncomingVm) -> int:
    """Return the most space that the script uses in the first disk's place, where it puts all files and the export."""
    own_bytes = files_bytes(incoming.vm) + incoming.vm.saved_bytes
    if incoming.original is None:
        return own_bytes
    memory_bytes = incoming.original.assigned_bytes + incoming.original.saved_bytes
    return 2 * own_bytes + memory_bytes


def _start_problems(cluster: Cluster, incoming: IncomingVm) -> Iterator[Problem]:
    if not incoming.then_start:
        return
    vm = replace(incoming.vm, id=next_id(cluster))
    if vm.memory_bytes > cluster.free_bytes_on(vm.owner) and doubt_on_free_memory(cluster, vm.owner) is None:
        for problem in start_problems(cluster, vm):
            if problem.code == "memory":
                remedy = cluster.wording("Select another node, or start it later.", on_host="Start it later.")
                yield warning("will-not-start", problem.message, remedy, subject=vm.name)
    for problem in numa_problems(cluster, vm, vm.owner, starts=True):
        yield warning("will-not-start", problem.message, problem.remedy, subject=vm.name)
    yield from first_start_warnings(cluster, vm)


def _tpm_problems(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    if not vm.tpm_guardians:
        return
    hosts = [cluster.nodes[vm.owner]]
    if vm.highly_available:
        hosts = cluster.member_nodes
    locked = [node.id for node in hosts if not can_unlock_tpm(node, vm)]
    if locked:
        text = f"{vm.name} can't start on {node_names(cluster, locked, 3)} without the certificates of its virtual TPM."
        yield warning(
            "no-tpm-certificates",
            text,
            f"Import them with their private keys into '{TPM_STORE}' there.",
            subject=vm.name,
        )


def _saved_memory_problems(cluster: Cluster, incoming: IncomingVm) -> Iterator[Problem]:
    vm = incoming.vm
    if vm.state is not VmState.SAVED:
        return
    yield from resume_warnings(cluster, (vm,))
    if processor_problems(cluster, vm, vm.owner):
        node = cluster.nodes[vm.owner]
        text = f"{node.name} may refuse the saved memory of {vm.name}, which was saved on other processors."
        yield warning("saved-memory", text, "Discard the saved memory.", subject=vm.name)
    elif incoming.is_copy:
        text = f"{vm.name} will resume as the original, with its open programs and its addresses."
        yield warning("saved-memory", text, "Discard the saved memory.", subject=vm.name)


def _identity_problems(incoming: IncomingVm) -> Iterator[Problem]:
    vm = incoming.vm
    if not incoming.is_copy:
        return
    if vm.guest.is_domain_controller:
        text = f"{vm.name} is a copy of a domain controller, and those have a cloning procedure of their own."
        yield warning(
            "copied-controller", text, "Keep it disconnected, or promote a new server instead.", subject=vm.name
        )
    elif incoming.may_be_controller:
        name = incoming.export.name or vm.name
        text = f"By its name, {name} may be a domain controller, and those have a cloning procedure of their own."
        yield warning("copied-controller", text, "If it is one, promote a new server instead.", subject=name)
    if incoming.is_twin:
        yield _twin_warning(incoming)
    if vm.tpm_guardians:
        text = f"{vm.name} keeps the virtual TPM of the original, with the keys in it."
        yield warning(
            "copied-tpm", text, "Have the guest's recovery key ready before you replace the TPM.", subject=vm.name
        )


def _twin_warning(incoming: IncomingVm) -> Problem:
    vm = incoming.vm
    identity = f"the original's host name ({computer_name_of(vm)})"
    remedy = "Give the guest a new host name and new keys first."
    if has_sid(vm):
        identity = f"the original's computer name ({computer_name_of(vm)}) and SID"
        remedy = advice_for_twin(may_be_controller=False)
    if incoming.may_be_controller:
        remedy = advice_for_twin(may_be_controller=True)
    if incoming.stays_disconnected:
        text = f"{vm.name} stays off the network, because it has {identity}."
        if shown(vm.snapshots):
            text += " Applying one of its checkpoints can connect it."
        return warning("not-generalised", text, remedy, subject=vm.name)
    text = f"{vm.name} will be on the network with {identity}."
    if all(adapter.network is None and not adapter.switch for adapter in vm.adapters):
        text = f"{vm.name} has {identity}, which conflicts once it's connected."
    return warning("not-generalised", text, remedy, subject=vm.name)


def _left_out_problems(incoming: IncomingVm) -> Iterator[Problem]:
    name = incoming.vm.name
    for found in incoming.export.warnings:
        yield warning(found.code, found.message, found.remedy, subject=found.subject)
    if not incoming.stays_disconnected:
        for switch in dict.fromkeys(incoming.export.missing_switches):
            text = f"An adapter of {name} will be disconnected, because this cluster has no switch named {switch}."
            yield warning("missing-switch", text, "Select another switch for it.", subject=name)
    if incoming.export.has_pass_through_disks:
        text = f"{name} will lack the original's pass-through disks, because an export doesn't contain them."
        yield warning("pass-through", text, "Add a LUN after the import.", subject=name)


def _removed_hardware_warnings(incoming: IncomingVm) -> Iterator[Problem]:
    """Warn of the hardware that a copy doesn't get from its original."""
    export = incoming.export
    if export.devices:
        text = f"The copy doesn't get the device that {export.name} has from its node: {export.devices[0].name}."
        yield warning("without-device", text, "Assign one to the copy afterward, if it needs one.", subject=export.name)
    if export.virtual_sans:
        text = f"The copy gets neither the virtual Fibre Channel adapters of {export.name} nor their LUNs."
        if incoming.original is not None and incoming.original.state.holds_memory:
            text += " Hyper-V may refuse to export the VM while it runs."
        if shown(incoming.vm.snapshots):
            text += " Applying one of its checkpoints can bring them back."
        yield warning(
            FIBRE_CHANNEL,
            text,
            "Give the copy adapters with addresses of their own, and its own LUNs.",
            subject=export.name,
        )


def mobility_problems(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn if the location of a new VM's files keeps it, or other VMs, from moving."""
    for volume, lun in homes_of(vm):
        if volume is None and lun is not None and cluster.vms_on_lun(lun):
            others = vm_names(cluster, cluster.vms_on_lun(lun))
            text = f"{vm.name} will share {cluster.luns[lun].name} with {others}, so none of them can be live migrated."
            yield warning("shared-lun", text, "Use a Cluster Shared Volume, or a LUN for each.", subject=vm.name)
    if vm.highly_available and vm.has_local_disk:
        text = f"{vm.name} will be stored on its node's local disk, so it can't fail over."
        yield warning("local-disk", text, "Select a Cluster Shared Volume.", subject=vm.name)
