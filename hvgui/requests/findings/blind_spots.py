"""What can spoil an action on a real cluster although no inventory shows it, such as rights on a share.

`_BLIND_SPOTS` at the end is the one table. A request has no list of its own: it only says what it does.
"""

from collections.abc import Callable, Iterable, Iterator
from functools import partial

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.gaps import BadState, OptionalSetting, RecordFact, ReportedFault
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import CheckpointType
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.rules.health.error_keys import is_dismissed
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.live_migration import LIVE_WORKGROUPS_FROM
from hvgui.cluster.rules.reported_faults import faults_of
from hvgui.cluster.rules.versions import release_of
from hvgui.cluster.rules.vms.automatic_checkpoints import may_take_unread_checkpoint
from hvgui.cluster.rules.vms.guests import is_linux
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.requests.checks.vms.vm_feature_warnings import MAY_NOT_RESUME, MAY_NOT_SHUT_DOWN, RESUMING_VERSION
from hvgui.requests.core.needs import JobBlindSpot
from hvgui.requests.core.problems import san_name
from hvgui.requests.findings import unseen_changes

SHARE_RIGHTS = "rights on file shares"
LOGGED_ERROR = "logged-error"
"""The code of an error in Windows' logs that names an object of a job, and whose meaning for it isn't known."""

_OF_TARGET = "planned VMs, group policies, drivers and microcode"
"""What else a target may refuse a VM for. It's one entry, because a long list isn't read."""
_OF_FILES = "rights on the files and their folder, and programs that lock them"
_OF_SWITCHES = "physical switches"
_MAX_SUBJECTS = 3
"""With what the inventory lacks, that makes four entries. In a longer list, related ones are joined."""
_MICROCODE = JobBlindSpot(("firmware",), _OF_TARGET, "Microcode and processor mitigations aren't read.")
_FIREWALLS = JobBlindSpot(("no-migration-listener",), "firewalls", "Only a try shows whether a firewall blocks it.")
_TARGET_REFUSES = JobBlindSpot(("target-refuses",), _OF_TARGET, "Only a try shows that.")
_PARTITION = JobBlindSpot(
    ("unused-in-guest",), "whether the guest extends its partition", "The new space is unallocated until it does."
)
_RESERVE_ERROR = 0.1
"""The share of its memory that a host may keep beyond the assumed reserve. An estimate."""

_Object = tuple[VmId | None, str, str]
"""A VM, the name of a volume, or that of a node."""
_Finder = Callable[[Cluster, Effect], Iterator[JobBlindSpot]]
_unread_spot = partial(JobBlindSpot, is_unread=True)


def blind_spots_of(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    """Yield the blind spots of an effect. A made-up lab only has those that it couldn't simulate either."""
    is_real = is_imported(cluster)
    for entry in _BLIND_SPOTS[effect.action]:
        if not is_real and entry not in _ALSO_IN_MADE_UP_LABS:
            continue
        if isinstance(entry, JobBlindSpot):
            yield entry
        else:
            yield from entry(cluster, effect)
    yield from logged_errors_of(cluster, effect)


def subjects_of(spots: Iterable[JobBlindSpot]) -> list[str]:
    """Return the phrases of the spots that no reading could tell, each once."""
    subjects = dict.fromkeys(spot.subject for spot in spots if not spot.is_unread)
    if SHARE_RIGHTS in subjects:
        subjects.pop(_OF_FILES, None)  # It's the same question, asked more exactly.
    if len(subjects) > _MAX_SUBJECTS and _OF_SWITCHES in subjects and _FIREWALLS.subject in subjects:
        del subjects[_FIREWALLS.subject]
        return [f"{subject} and firewalls" if subject == _OF_SWITCHES else subject for subject in subjects]
    return list(subjects)


def logged_errors_of(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    """Yield the errors that name the VMs, the volumes or the nodes of an effect."""
    errors = _errors_by_object(cluster)
    if not errors:
        return
    objects: list[_Object] = [(vm.id, "", "") for vm in effect.vms]
    objects += (
        (None, volume.name, "") for volume in cluster.volumes.values() if effect.uses_volume(volume.id, cluster)
    )
    objects += ((None, "", node.name) for node in _nodes(cluster, effect))
    for key in objects:
        for fault in errors.get(key, ()):
            if _is_quoted(cluster, fault):
                yield JobBlindSpot((LOGGED_ERROR,), "errors in Windows' logs", fault.state)
                break


def _is_quoted(cluster: Cluster, fault: ReportedFault) -> bool:
    if fault.kind is BadState.VM_REMARKS:
        return not is_dismissed(cluster, fault)
    return fault.vm is not None or cluster.accepted_risks.of(fault.kind.finding_kind) is None


@remembered
def _errors_by_object(cluster: Cluster) -> dict[_Object, list[ReportedFault]]:
    """Return the errors of each object, in the order in which they are worth quoting."""
    errors = {(fault.vm, fault.part, fault.name): [fault] for fault in faults_of(cluster, BadState.NAMED_ERROR)}
    newest_first = sorted(faults_of(cluster, BadState.VM_REMARKS), key=lambda fault: fault.part, reverse=True)
    for fault in newest_first:
        errors.setdefault((fault.vm, "", ""), []).append(fault)
    return errors


def _nodes(cluster: Cluster, effect: Effect) -> list[Node]:
    return [cluster.nodes[node] for node in effect.nodes]


def _targets_text(cluster: Cluster, effect: Effect) -> str:
    return list_names([node.name for node in _nodes(cluster, effect)])


# Storage


def _file_rights(cluster: Cluster, _effect: Effect) -> Iterator[JobBlindSpot]:
    accounts = "the host's account needs" if cluster.is_standalone else "the accounts of all nodes need"
    yield JobBlindSpot(("file-rights",), _OF_FILES, f"Only trying shows that. On a share, {accounts} full control.")


def _san_space(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    for lun in effect.luns:
        if cluster.pool.volume(lun) is not None:
            continue
        subject = f"the free space of {san_name(cluster, cluster.luns[lun].san)}"
        yield JobBlindSpot(("san-space",), subject, "Only its management tool shows that.")


def _share_rights(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    for volume in cluster.volumes.values():
        if volume.share and effect.uses_volume(volume.id, cluster):
            why = f"Only a try shows whether {_targets_text(cluster, effect)} may open files on {volume.share}."
            yield JobBlindSpot(("no-path",), SHARE_RIGHTS, why)
            return


def _iso_share_rights(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    node = _targets_text(cluster, effect)
    why = f"The account of {node} needs to read it. From another computer, that can take constrained delegation."
    yield JobBlindSpot(("missing-iso",), f"the rights of {node} on the ISO file's share", why)


def _discs(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    disc = next((vm.dvd for vm in effect.vms if vm.dvd is not None), None)
    if disc is not None:
        why = f"Only a try shows whether {_targets_text(cluster, effect)} can open {disc.file_name}."
        yield JobBlindSpot(("missing-iso",), "rights on ISO files", why)


def _fabric(_cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    vm = next((vm for vm in effect.vms if vm.virtual_sans), None)
    if vm is not None:
        why = f"hvgui can't see the Fibre Channel fabric, whose zoning must allow both address sets of {vm.name}."
        yield JobBlindSpot(("no-virtual-san",), "the Fibre Channel fabric and its zoning", why)


# Networks


def _physical_switches(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    why = "Windows doesn't know the physical switches"
    if len(effect.vms) == len(effect.nodes) == 1 and (vlans := _unproven_vlans(cluster, effect)):
        why += f", and no running VM on {_targets_text(cluster, effect)} uses VLAN {min(vlans)}"
    yield JobBlindSpot(("uplink",), _OF_SWITCHES, f"{why}.")


def _unproven_vlans(cluster: Cluster, effect: Effect) -> set[int]:
    """Return the VLANs of the one VM that no running VM on the one target uses."""
    (vm,) = effect.vms
    (target,) = effect.nodes
    vlans = {adapter.vlan for adapter in vm.adapters if adapter.vlan}
    for other in cluster.vms_on(target):
        if not vlans:
            break
        if cluster.vms[other].is_running:
            vlans -= {adapter.vlan for adapter in cluster.vms[other].adapters}
    return vlans


def _workgroup(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    if cluster.profile.functional_level >= LIVE_WORKGROUPS_FROM:
        return
    for node in _nodes(cluster, effect):
        if not source_of(cluster, RecordFact.WORKGROUP, node).is_known:
            why = f"The inventory doesn't say whether {node.name} is in a workgroup."
            yield _unread_spot(("workgroup",), "whether the nodes are in a domain", why)


# Nodes


def _azure_local_version(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    if any(node.installation.system.startswith("Azure") for node in _nodes(cluster, effect)):
        why = "Its version isn't read. On 24H2 before 12.2605, VMs that a local account made can fail."
        yield _unread_spot(("azure-local-faults",), "the version of Azure Local", why)


def _narrow_fit(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    needed_bytes = max((vm.memory_bytes for vm in effect.vms if vm.state.holds_memory), default=0)
    for node in _nodes(cluster, effect):
        left_bytes = cluster.free_bytes_on(node.id) - needed_bytes
        is_narrow = needed_bytes > 0 and 0 <= left_bytes < _RESERVE_ERROR * node.memory_bytes
        if is_narrow and source_of(cluster, Input.HOST_RESERVE, node).is_guess:
            why = f"It only just fits, and the memory that {node.name} keeps for itself wasn't measured."
            yield _unread_spot(("memory",), f"the host reserve of {node.name}", why)


def _numa(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    for node in _nodes(cluster, effect):
        if not source_of(cluster, RecordFact.NUMA_SPANNING, node).is_known:
            why = f"The inventory doesn't say whether {node.name} allows NUMA spanning."
            yield _unread_spot(("numa",), "NUMA spanning", why)
        elif node.numa_spanning is False and len(node.numa_nodes) != 1:
            unknown = "the free memory of each NUMA node isn't known"
            if not source_of(cluster, RecordFact.NUMA_SIZES, node).is_known:
                unknown = "its NUMA nodes weren't read"
            why = f"NUMA spanning is off on {node.name}, and {unknown}."
            yield _unread_spot(("numa",), "the free memory of NUMA nodes", why)


# Guests


def _start_of_stopped_vm(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    # A VM that runs has shown all this.
    if any(not vm.state.holds_memory and vm.id in cluster.vms for vm in effect.vms):
        yield from _file_rights(cluster, effect)
        why = "Only a start shows that."
        yield JobBlindSpot(("no-boot",), "whether the hypervisor runs and the guest boots", why)


def _locked_guest(_cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    if not all(is_linux(vm.guest) for vm in effect.vms):
        why = "Windows refuses to shut down while its screen is locked. Sign out first, or force the shutdown."
        yield JobBlindSpot((MAY_NOT_SHUT_DOWN,), "whether a guest's screen is locked, which fails a shutdown", why)
    else:
        why = "A program in the guest can delay or cancel it."
        yield JobBlindSpot((MAY_NOT_SHUT_DOWN,), "whether the guest's programs let it shut down", why)


def _checkpoint_at_next_start(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    stopped = (vm for vm in effect.vms if not vm.state.holds_memory and vm.state is not VmState.SAVED)
    return _unread_automatic_checkpoint(cluster, (vm for vm in stopped if vm.id in cluster.vms))


def _checkpoint_of_last_start(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    # The VM may only have been started in the lab.
    return _unread_automatic_checkpoint(cluster, (vm for vm in effect.vms if vm.state.holds_memory))


def _unread_automatic_checkpoint(cluster: Cluster, vms: Iterable[VirtualMachine]) -> Iterator[JobBlindSpot]:
    """Yield that a real VM may get a checkpoint at its start, which the lab doesn't make up."""
    for vm in vms:
        if may_take_unread_checkpoint(cluster.profile, vm):
            why = f"The inventory doesn't say whether {vm.name} takes an automatic checkpoint when it starts."
            yield JobBlindSpot(("has-snapshots",), "automatic checkpoints", why, is_unread=True)
            return


def _backup_writers(_cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    production = (CheckpointType.PRODUCTION, CheckpointType.PRODUCTION_ONLY)
    if any(vm.is_running and vm.checkpoints in production for vm in effect.vms):
        why = "The node can't see the guest's VSS writers, which have to prepare its disks."
        yield JobBlindSpot(("guest-writers",), "whether the guest can prepare a production checkpoint", why)


def _configuration_version(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    releases = [release_of(cluster, node) for node in effect.nodes]
    owners = {vm.owner: release_of(cluster, vm.owner) for vm in effect.vms}
    with_other_release = {owner for owner, own in owners.items() if any(release != own for release in releases)}
    for vm in effect.vms:
        if vm.owner in with_other_release and not source_of(cluster, OptionalSetting.VERSION, vm).is_known:
            why = f"The configuration version of {vm.name} is taken to be that of the cluster."
            yield _unread_spot(("vm-version",), "configuration versions", why)
            return


def _version_of_stopped_vm(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    # A VM that runs has shown that its release supports it.
    stopped = (vm for vm in effect.vms if not vm.state.holds_memory and vm.id in cluster.vms)
    if not all(source_of(cluster, OptionalSetting.VERSION, vm).is_known for vm in stopped):
        why = "The configuration version wasn't read."
        yield _unread_spot(("vm-version",), "configuration versions", why)


def _version_of_saved_vm(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    for vm in effect.vms:
        may_be_old = 0 < release_of(cluster, vm.owner).oldest_vm_version < RESUMING_VERSION
        if may_be_old and not source_of(cluster, OptionalSetting.VERSION, vm).is_known:
            why = f"The configuration version of {vm.name} wasn't read. Below 8.0, it may not resume."
            yield _unread_spot((MAY_NOT_RESUME,), "configuration versions", why)
            return


def _processor_reserve(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    for vm in effect.vms:
        if not source_of(cluster, OptionalSetting.RESOURCE_CONTROL, vm).is_known:
            why = f"The processor reserve of {vm.name} wasn't read."
            yield _unread_spot(("reserves",), "processor reserves", why)
            return


def _guest_system(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    for vm in effect.vms:
        has_dynamic_mac = not all(adapter.static_mac for adapter in vm.adapters)
        if has_dynamic_mac and not source_of(cluster, RecordFact.GUEST_SYSTEM, vm).is_known:
            why = f"The operating system of {vm.name} wasn't read."
            yield _unread_spot(("dynamic-mac",), "the operating systems of guests", why)
            return


_BLIND_SPOTS: dict[RequestAction, tuple[JobBlindSpot | _Finder, ...]] = {
    RequestAction.START: (_start_of_stopped_vm, _checkpoint_at_next_start, _version_of_stopped_vm, _processor_reserve),
    RequestAction.SHUT_DOWN: (_locked_guest,),
    RequestAction.SAVE: (_version_of_saved_vm,),
    RequestAction.MOVE_AWAY: (),
    RequestAction.MOVE_TO: (
        _physical_switches,
        _share_rights,
        _discs,
        _fabric,
        _narrow_fit,
        _numa,
        _configuration_version,
        _processor_reserve,
        _guest_system,
    ),
    RequestAction.LIVE_MIGRATE: (_MICROCODE, _workgroup),
    RequestAction.LIVE_MIGRATE_TO: (_FIREWALLS, _TARGET_REFUSES, _azure_local_version),
    RequestAction.CHECKPOINT: (_backup_writers,),
    RequestAction.REWRITE: (_file_rights,),
    RequestAction.COPY: (_file_rights,),
    RequestAction.WRITE: (_file_rights, _share_rights),
    RequestAction.CREATE: (unseen_changes.copied_ids, unseen_changes.import_spots),
    RequestAction.ATTACH: (_file_rights, unseen_changes.new_disk_in_guest, unseen_changes.unread_facts_of_disks),
    RequestAction.ATTACH_FILES: (unseen_changes.unlisted_files,),
    RequestAction.EXPAND: (_PARTITION, _checkpoint_of_last_start),
    RequestAction.CHANGE_MEMORY: (unseen_changes.memory_spots,),
    RequestAction.EXTEND_LUN: (_san_space,),
    RequestAction.OPEN_ISO_ON_SHARE: (_iso_share_rights,),
    RequestAction.CONFIGURE: (),
    RequestAction.DRAIN: (),
    RequestAction.TAKE_OUT: (),
    RequestAction.RESTART_NODE: (),
}
"""What can't be seen, for every action."""
_ALSO_IN_MADE_UP_LABS = frozenset(
    {_file_rights, unseen_changes.new_disk_in_guest, unseen_changes.memory_spots, unseen_changes.copied_ids}
)
"""A made-up lab counts nothing as not checked, but its list of conditions explains these."""
