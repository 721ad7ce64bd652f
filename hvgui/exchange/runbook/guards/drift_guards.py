"""The guards that nobody has changed what a step is about to overwrite or lose. They find its VM in `$vm`.

They compare the values that were read, or that an earlier step has written. A value that the lab assumes has none.
A continued runbook makes them again, except those whose value the first attempt of the same step can have changed.
"""

import re
from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting, RecordFact, Topic
from hvgui.cluster.records.snapshots import shown, shown_base
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.facts import Fact, source_of
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.rules.vms.automatic_checkpoints import has_made_up_name
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE
from hvgui.exchange.runbook.core.guard import Guard
from hvgui.exchange.runbook.core.plan import ONE
from hvgui.exchange.runbook.core.request_registry import RequestRegistry
from hvgui.exchange.runbook.guards.common_guards import Expected, each_of, on_first_attempt, value_is
from hvgui.exchange.runbook.guards.expected_vms import vm_afterward
from hvgui.exchange.runbook.guards.vm_guards import base_id_guard, disc_guards, setting_guards, vm_into_variable
from hvgui.requests.core.entered_values import ENTERABLE, is_assumed
from hvgui.requests.core.powershell import (
    get_drive,
    get_role,
    has_id,
    is_2012,
    quoted,
    quoted_list,
    stop_if,
    where_id_is,
)
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import RequestInLab
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms import settings
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import ResetVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot

JUST_STARTED_SECONDS = 30
"""A start and a reset that are this close can't be told apart by the uptime that polls read."""
_BETWEEN_WORDS = r"[\s\x00-\x1f\x7f]+"
"""Python and PowerShell both use this pattern."""
_CHECKPOINTS = "Get-VMSnapshot -VM $vm"
_COMPARISONS = RequestRegistry[[Cluster, VirtualMachine], Guard]()


def drift_guards(request: Request, cluster: Cluster) -> list[Guard]:
    """Return the comparisons for a request. A VM that the lab has made was never read."""
    vm = request.vm_in(cluster)
    if vm is None or not cluster.collected or not is_2012(cluster):
        return []
    if not has_id(cluster, vm) or not cluster.nodes[vm.owner].is_up:
        return []
    guards = list(_COMPARISONS.of(request, cluster, vm))
    return [Guard(vm_into_variable(cluster, vm)), *guards] if guards else []


def _own(guard: Guard, *, instead: str = "") -> Guard:
    """Return the comparison of a value that its own step changes. A repeated step skips it, or checks `instead`."""
    line = on_first_attempt(guard.line)
    return guard._replace(line=f"{line} else {{ {instead} }}" if instead else line)


def _same(subject: str, reading: str, expected: Expected, how: str = "") -> Guard:
    return Guard(value_is(subject, reading, expected, how), compared=subject)


def _are_known(cluster: Cluster, vm: VirtualMachine, *facts: Fact) -> bool:
    return all(source_of(cluster, fact, vm).is_known for fact in facts)


@_COMPARISONS.register(DeleteVm)
def _is_clustered_as_read(_request: Request, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    """Remove-VM doesn't touch the cluster, so a role that the VM has been given since would stay without it."""
    guard = _same(f"The clustering of {vm.name}", "$vm.IsClustered", vm.highly_available)
    yield _own(guard) if vm.highly_available else guard


# Settings


@_COMPARISONS.register(SetMemory, RestartWithMemory, ResizeVm, SetProcessors, settings.RenameVm)
@_COMPARISONS.register(settings.SetAutomaticActions, settings.SetIntegrationServices)
@_COMPARISONS.register(settings.SetStartOrder, settings.SetCheckpointType)
def _has_old_settings(request: Request, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    new = setting_guards(cluster, vm_afterward(RequestInLab(request, cluster), vm) or vm)
    for key, line in setting_guards(cluster, vm).items():
        is_read = key == "name" or (key in ENTERABLE and not is_assumed(cluster, key, vm))
        if is_read and new.get(key) != line:
            yield _own(Guard(line, compared=f"The setting {key} of {vm.name}"))


@_COMPARISONS.register(settings.SetDvdDrive)
def _has_old_discs(request: Request, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    if _are_known(cluster, vm, OptionalSetting.DVD_DRIVES, Topic.DVD_DRIVES):
        new = vm_afterward(RequestInLab(request, cluster), vm) or vm
        new_lines = disc_guards(new, (vm, new))
        for path, line in disc_guards(vm, (vm, new)).items():
            if new_lines[path] != line:
                yield _own(Guard(line, compared=f"The disc {path}"))


def words_of_notes(notes: str) -> str:
    """Return notes without the white space and the control characters in which a reading can differ from Hyper-V."""
    return re.sub(_BETWEEN_WORDS, " ", notes).strip(" ")


@_COMPARISONS.register(settings.SetNotes)
def _has_old_notes(_request: Request, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    # Nothing marks notes as unread, but every reading that has the checkpoints has them too.
    if (vm.notes or vm.reported.are_checkpoints_read) and len(vm.notes) < LONGEST_NOTE:
        real = f"""(("$($vm.Notes)" -replace {quoted(_BETWEEN_WORDS)}, ' ').Trim())"""
        yield _own(_same(f"The text of the notes of {vm.name}", real, words_of_notes(vm.notes), "-Exact"))


@_COMPARISONS.register(SetFailoverPolicy)
def _has_old_priority(request: SetFailoverPolicy, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    if vm.highly_available and request.priority not in (None, vm.priority) and not is_assumed(cluster, "priority", vm):
        yield _own(_same(f"The priority of {vm.name}", f"({get_role(cluster, vm.id)}).Priority", int(vm.priority)))


@_COMPARISONS.register(ExpandDisk)
def _has_old_size(request: ExpandDisk, cluster: Cluster, _vm: VirtualMachine) -> Iterator[Guard]:
    disk = request.disk(cluster)
    if disk is not None and disk.path and source_of(cluster, Input.DISK_SIZES, disk).is_known:
        file = f"(Open-DiskFile $vm.ComputerName ({get_drive('$vm', disk.slot)}).Path)"
        yield _own(_same(f"The size of {disk.name}", f"{file}.Size", disk.size_bytes))


# Network adapters


@_COMPARISONS.register(AddAdapter, RemoveAdapter)
def _has_old_adapter_count(_request: Request, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    if _are_known(cluster, vm, Topic.VM_ADAPTERS):
        subject = f"The number of network adapters of {vm.name}"
        yield _own(_same(subject, "@($vm | Get-VMNetworkAdapter).Count", len(vm.adapters)))


def _adapter_with_id(request: SetAdapter | RemoveAdapter, vm: VirtualMachine) -> NetworkAdapter | None:
    if 0 <= request.adapter < len(vm.adapters) and vm.adapters[request.adapter].real_id:
        return vm.adapters[request.adapter]
    return None


def _real_adapter(adapter: NetworkAdapter) -> str:
    return f"($vm | Get-VMNetworkAdapter | {where_id_is(adapter.real_id)}{ONE})"


@_COMPARISONS.register(SetAdapter, RemoveAdapter)
def _has_old_switch(request: SetAdapter | RemoveAdapter, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    if adapter := _adapter_with_id(request, vm):
        real = f"{_real_adapter(adapter)}.SwitchName"
        same = _same(f"The switch of {adapter.name}", real, switch_name(cluster, adapter))
        yield _own(same) if isinstance(request, SetAdapter) and request.switch is not None else same


@_COMPARISONS.register(SetAdapter)
def _has_old_vlan(request: SetAdapter, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    """Setting a VLAN would replace a trunk without asking."""
    adapter = _adapter_with_id(request, vm)
    reported = vm.reported
    if adapter is None or not reported.are_vlans_read:
        return
    # A reading has trunks for the whole VM, so only an adapter with a VLAN of its own is known not to be one.
    if adapter.vlan or not (reported.trunk_vlans or reported.private_vlans):
        setting = f"{_real_adapter(adapter)}.VlanSetting"
        yield _same(f"The VLAN mode of {adapter.name}", f"{setting}.OperationMode", ["Untagged", "Access"], "-OneOf")
        same = _same(f"The VLAN of {adapter.name}", f"([int] {setting}.AccessVlanId)", adapter.vlan)
        yield same if request.vlan is None else _own(same)


# Checkpoints and resets


@_COMPARISONS.register(TakeSnapshot)
def _has_no_new_namesake(request: TakeSnapshot, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    name = request.name.strip()
    if name and not source_of(cluster, Topic.CHECKPOINTS, vm).has_failed:
        count = sum(checkpoint.name.casefold() == name.casefold() for checkpoint in shown(vm.snapshots))
        namesakes = f"@({_CHECKPOINTS} | Where-Object {{ $_.Name -eq {quoted(name)} }}).Count"
        yield _own(_same(f"The number of checkpoints '{name}'", namesakes, count))


@_COMPARISONS.register(DeleteSnapshot, ApplySnapshot, RevertVm)
def _has_old_checkpoints(request: Request, cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    """Whoever takes, deletes or applies a checkpoint changes what is lost."""
    if not _are_known(cluster, vm, Topic.CHECKPOINTS) or source_of(cluster, RecordFact.CHECKPOINT_LIST, vm).is_guess:
        return
    checkpoints = list(shown(vm.snapshots))
    may_go = _may_be_removed(request, vm)
    takes_one = isinstance(request, ApplySnapshot) and request.takes_first
    count = _same(f"The number of checkpoints of {vm.name}", f"@({_CHECKPOINTS}).Count", len(checkpoints))
    ids = [checkpoint.guid for checkpoint in checkpoints if checkpoint.guid]
    # Only the real cluster knows the ID of a checkpoint that an earlier step has taken.
    names = [checkpoint.name for checkpoint in checkpoints if not checkpoint.guid]
    identity = "[string] $_.Id"
    if names:
        identity = f"if (@({quoted_list(ids)}) -contains $_.Id) {{ {identity} }} else {{ $_.Name }}"
    listed = each_of(_CHECKPOINTS, identity)
    same_list = _same(f"The list of the checkpoints of {vm.name}", listed, [*ids, *names], "-AnyOrder")
    has_list = not any(map(has_made_up_name, checkpoints))
    if may_go or takes_one:
        yield _own(count, instead=_has_no_other_checkpoints(vm, listed, may_go, takes_one=takes_one))
    else:
        yield count
    if has_list:
        yield _own(same_list) if may_go or takes_one else same_list
    base = shown_base(vm.snapshots, vm.current_snapshot)
    if base is None or base.guid:
        same_base = Guard(base_id_guard(vm), compared=f"The checkpoint that {vm.name} is based on")
        changes_base = isinstance(request, ApplySnapshot) or (base is not None and base.id in may_go)
        yield _own(same_base) if changes_base else same_base


def _may_be_removed(request: Request, vm: VirtualMachine) -> frozenset[int]:
    """Return the checkpoints that a step may remove. One that stops its VM can end an automatic checkpoint."""
    if isinstance(request, DeleteSnapshot):
        is_there = any(checkpoint.id == request.snapshot for checkpoint in vm.snapshots)
        return request.deleted_ids(vm) if is_there else frozenset()
    return frozenset(checkpoint.id for checkpoint in shown(vm.snapshots) if checkpoint.is_automatic)


def _has_no_other_checkpoints(vm: VirtualMachine, listed: str, may_go: frozenset[int], *, takes_one: bool) -> str:
    """Return the guard that the checkpoints only differ by what an attempt of the step may have done."""
    checkpoints = list(shown(vm.snapshots))
    named = [checkpoint for checkpoint in checkpoints if not has_made_up_name(checkpoint)]
    known = quoted_list(checkpoint.guid or checkpoint.name for checkpoint in named)
    kept = quoted_list(checkpoint.guid or checkpoint.name for checkpoint in named if checkpoint.id not in may_go)
    new_count = len(checkpoints) - len(named) + takes_one
    return f"Assert-Checkpoints {quoted(vm.name)} {listed} -Known @({known}) -Kept @({kept}) -MostOthers {new_count}"


@_COMPARISONS.register(StartVm)
def _is_still_saved(_request: Request, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    """A start from off has risks of its own, such as that for the disks that build on the VM's."""
    if vm.state is VmState.SAVED:
        subject = f"The state of {vm.name}"
        on_its_way = value_is(subject, "$vm.State", ["Saved", "Starting", "Running"], "-OneOf")
        yield _own(_same(subject, "$vm.State", "Saved"), instead=on_its_way)


@_COMPARISONS.register(ResetVm)
def _was_not_just_reset(_request: Request, _cluster: Cluster, vm: VirtualMachine) -> Iterator[Guard]:
    """A colleague may have reset the same hanging VM, which no reading has shown yet."""
    if not vm.is_booting:
        is_young = f"-not $isRepeated -and $vm.Uptime.TotalSeconds -lt {JUST_STARTED_SECONDS}"
        yield Guard(stop_if(is_young, f"{vm.name} has just been restarted."))
