"""Findings on the files of VMs: damaged and long chains, missing discs, and local folders."""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.protection import CHECKPOINT_FILES, UnopenedFile
from hvgui.cluster.records.snapshots import checkpoints_below
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.written_images import changed_image, writers_of_images
from hvgui.cluster.rules.vms.protection import (
    MAX_CHAIN_LINKS,
    age_text,
    chain_links,
    disk_chains,
)
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.error_causes import UNKNOWN_CAUSE, describe_cause
from hvgui.cluster.values.error_rows import FileTrouble
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import count_of, list_names, plural
from hvgui.cluster.values.units import format_bytes
from hvgui.cluster.values.windows_errors import error_sentence, find_cause
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.requests.checks.migration.host_needs import binding_files
from hvgui.requests.findings.parts import (
    CRITICAL,
    INFO,
    WARNING,
    key_of,
    of_vms,
    on_vm,
    some_vms,
)
from hvgui.requests.findings.unmovable_vms import local_disk, local_file, path_in_renamed_storage
from hvgui.requests.health.report import HealthFinding, HealthFix

_COPY_FIRST = "Don't merge, move or restart it. Back it up from inside the guest"


def damaged_chain(vm: VirtualMachine, *, is_for_warning: bool = False) -> HealthFinding | None:
    """Return the finding on a checkpoint that failed halfway, or on a file of its chains that can't be opened."""
    if (age_seconds := vm.protection.failed_checkpoint_age_seconds) is not None:
        return on_vm(
            "checkpoint-failed",
            vm,
            CRITICAL,
            f"A checkpoint of {vm.name} failed halfway {age_text(age_seconds)} ago",
            "Its next migration or restart can fall back to the base disk, without the newer data.",
            f"{_COPY_FIRST}, and have the chain of its files checked.",
            Urgency.SOON,
        )
    if vm.protection.unopened_files:
        return _unopened_files_finding(vm, is_for_warning)
    for disk, chain in disk_chains(vm):
        if chain.missing_path:
            first = _COPY_FIRST if vm.state.holds_memory else "Don't merge or move it. Copy its files"
            return on_vm(
                "chain-broken",
                vm,
                CRITICAL,
                f"A parent disk of {vm.name} can't be opened",
                f"{disk.name} needs {chain.missing_path}. The VM won't start again, and backups fail.",
                f"{first}, restore the parent, and reconnect it with Set-VHD -ParentPath.",
                Urgency.SOON,
            )
    return None


def _unopened_files_finding(vm: VirtualMachine, is_for_warning: bool) -> HealthFinding:
    """Return the finding on a VM's unopened files."""
    files = sorted(vm.protection.unopened_files, key=lambda file: not file.is_broken)
    worst = files[0]
    cause, cure = _cause_and_cure(worst)
    if vm.state.holds_memory:
        cure = f"{_COPY_FIRST}. {cure}"
    lacks_parent = any(chain.missing_path for chain in vm.protection.chains)
    others = f" It couldn't open {list_names([file.path for file in files[1:]])} either." if files[1:] else ""
    finding = on_vm(
        "chain-broken",
        vm,
        CRITICAL if worst.is_broken or lacks_parent else WARNING,
        f"A disk file of {vm.name} can't be opened",
        f"Hyper-V couldn't open {worst.path}.{others} {cause} Starts, merges and backups can fail.",
        cure,
        Urgency.SOON,
    )
    details = [f"Windows reported: {file.words}" for file in files if file.words]
    # Warnings reach problem reports, where the names in Windows' words couldn't be replaced.
    if details and not is_for_warning:
        finding = replace(finding, consequence=f"{finding.consequence} {details.pop(0)}")
    details += [error_sentence(file.code) for file in files if file.code]
    return replace(finding, details=tuple(dict.fromkeys(details)))


def _cause_and_cure(file: UnopenedFile) -> tuple[str, str]:
    if file.exists is False:
        return "The file doesn't exist.", "Check that its volume is online, and put the file back or restore it."
    row = find_cause(file.code, None)
    if row is None or (file.exists and row.file is FileTrouble.ABSENT):
        return UNKNOWN_CAUSE, "Check that the file is there, and test it with Test-VHD."
    return describe_cause(row), row.cure


def leftover_files(cluster: Cluster, vm: VirtualMachine) -> HealthFinding | None:
    """Return the finding on a very long chain, or on checkpoint files without a checkpoint."""
    chains = disk_chains(vm)
    listed = len(checkpoints_below(vm.snapshots, vm.current_snapshot))
    links = chain_links(vm)
    if links > MAX_CHAIN_LINKS:
        title = f"{vm.name} runs on a chain of {links:,} differencing disks"
        consequence = "Such a chain is slow, and starts, merges and backups can fail."
        advice = "Delete its checkpoints, the oldest first." if links == listed else _advice_to_merge(vm)
        return on_vm("leftover-files", vm, WARNING, title, consequence, advice)
    if unlisted := [(disk, chain) for disk, chain in chains if chain.unlisted_files]:
        count = count_of(sum(chain.unlisted_files for _, chain in unlisted), "checkpoint file")
        if vm.protection.has_unread_chain:
            count = f"at least {count}"
        size_bytes = sum(disk.file_bytes - chain.hidden_bytes for disk, chain in unlisted)
        consequence = f"A backup has probably left {count}. They grow unseen, and its disks can't be expanded."
        if size_bytes > 0 and not vm.snapshots:
            consequence += f" The newest data takes {format_bytes(size_bytes)}."
        title = f"{vm.name} runs on checkpoint files that Hyper-V doesn't list"
        finding = on_vm("leftover-files", vm, WARNING, title, consequence, _advice_to_merge(vm))
        return replace(finding, endangers_instead=(RequestAction.CHECKPOINT, RequestAction.REWRITE))
    if vm.has_checkpoint_file and not source_of(cluster, RecordFact.CHECKPOINT_LIST, vm).is_known:
        consequence = "Its checkpoints weren't read, so the file may be old, or left by a backup."
        advice = "Look at its checkpoints with Get-VMSnapshot."
        finding = on_vm("leftover-files", vm, INFO, f"{vm.name} runs on a checkpoint file", consequence, advice)
        return replace(finding, endangers_instead=())
    return None


def _advice_to_merge(vm: VirtualMachine) -> str:
    """Return how to merge a VM's chains by hand. A merge into a base image would ruin all other disks on it."""
    own_disks: list[str] = []
    images: list[str] = []
    for disk, chain in disk_chains(vm):
        paths = (disk.path, *(file.path for file in vm.checkpoint_disks if file.slot == disk.slot), *chain.parents)
        names = [file_name_of(path) for path in paths if not path.lower().endswith(CHECKPOINT_FILES)]
        own_disks += names[:1]
        images += names[1:2]
    if not vm.has_checkpoint_file:
        return "Back it up, shut it down, and convert its disk into a new file with Convert-VHD. Leave its base images."
    advice = (
        "Back it up, shut it down, and merge each checkpoint file into its parent with Merge-VHD, the newest first."
    )
    last = list_names(own_disks) if own_disks else "the first file that isn't a checkpoint's"
    if images:
        return f"{advice} Stop at {last}, and never merge that into its base image {list_names(images)}."
    return f"{advice} Stop at {last}."


def changed_image_findings(cluster: Cluster, effect: Effect | None = None) -> Iterator[HealthFinding]:
    """Yield a finding for each base image that a VM has written to, with the VMs that can no longer start."""
    if not cluster.vms_by_parent_path:
        return
    by_image: dict[str, list[VmId]] = {}
    candidates = cluster.vms.values() if effect is None else effect.vms
    for vm in candidates:
        if vm.id in cluster.vms and not vm.state.holds_memory:
            being_written = (image.name for _, image in writers_of_images(cluster, vm))
            if name := changed_image(cluster, vm) or next(being_written, ""):
                by_image.setdefault(name, []).append(vm.id)
    for name, vms in by_image.items():
        its = plural(len(vms), "its", "their")
        yield HealthFinding(
            key_of("chain-broken", name),
            CRITICAL,
            f"{some_vms(cluster, vms)} can't start, because {its} base image was changed",
            f"A VM has written to {name}. Hyper-V doesn't open the disks that were created on it before.",
            of_vms(cluster, vms),
            HealthFix(f"Restore {name} from a backup. In the lab, undo the start of the VM that has it."),
            Urgency.NOW,
            len(vms),
        )


def file_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on the files of an effect's VMs."""
    for vm in effect.vms:
        protection = vm.protection
        has_chain = protection.chains or (vm.snapshots and is_imported(cluster))
        if has_chain or protection.is_fragile:
            finding = damaged_chain(vm, is_for_warning=True) or leftover_files(cluster, vm)
            if finding is not None:
                yield finding
        # A move has a refusal of its own.
        if effect.action is not RequestAction.MOVE_AWAY and path_in_renamed_storage(vm):
            find = local_disk if vm.has_local_disk else local_file
            yield find(cluster, vm, stays_offline=False)
    if with_discs := [vm for vm in effect.vms if vm.dvd is not None]:
        yield from missing_isos(cluster, with_discs).values()
    if effect.action is RequestAction.CHECKPOINT:
        yield from local_folders(cluster, [vm for vm in effect.vms if vm.highly_available])


def missing_isos(cluster: Cluster, vms: Iterable[VirtualMachine]) -> dict[str, HealthFinding]:
    """Return the finding on each ISO file of these VMs that is gone, by its name."""
    users: dict[str, dict[VmId, None]] = {}
    for vm in vms:
        if vm.can_run:
            for disc in vm.discs:
                if disc.is_missing:
                    users.setdefault(disc.file_name, {})[vm.id] = None
    return {name: _missing_iso(cluster, name, list(vm_ids)) for name, vm_ids in users.items()}


def _missing_iso(cluster: Cluster, name: str, vms: Sequence[VmId]) -> HealthFinding:
    consequence = "The next start or move can fail, also the start after a failover."
    if cluster.is_standalone:
        consequence = "The next start can fail."
    return HealthFinding(
        key_of("missing-iso", name),
        WARNING,
        f"{name} in the DVD drive of {some_vms(cluster, vms)} is gone",
        consequence,
        of_vms(cluster, vms),
        HealthFix(f"Eject {name}."),
        Urgency.ON_FAILURE,
        len(vms),
    )


def local_folders(cluster: Cluster, clustered: Sequence[VirtualMachine]) -> Iterator[HealthFinding]:
    """Yield the findings on local folders for checkpoints and for Smart Paging."""
    # A VM that is bound by its disks or its configuration has a finding whose fix moves these folders too.
    with_files = (vm for vm in clustered if vm.local_files and not binding_files(vm))
    movable = [vm for vm in with_files if not vm.has_local_disk]
    paging = [vm for vm in movable if vm.memory.settings.least_bytes < vm.memory.settings.startup_bytes]
    kinds = (
        (FileUse.CHECKPOINTS, movable, "local-checkpoint-folder", "With the next checkpoint, no other node can start"),
        (FileUse.SMART_PAGING, paging, "local-paging-folder", "A node with little memory may fail to restart"),
    )
    for use, vms, key, consequence in kinds:
        if affected := [vm.id for vm in vms if any(file.use is use for file in vm.local_files)]:
            yield HealthFinding(
                key,
                WARNING if use is FileUse.CHECKPOINTS else INFO,
                f"The {use.value} of {some_vms(cluster, affected)} is on a local disk",
                f"{consequence} {plural(len(affected), 'it', 'them')}.",
                of_vms(cluster, affected),
                HealthFix("Move the folder to a shared volume."),
                Urgency.SOMEDAY,
                len(affected),
                endangers_instead=None if use is FileUse.CHECKPOINTS else (),
            )
