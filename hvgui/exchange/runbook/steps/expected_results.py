"""The guards of a result for copied PowerShell, which has no rehearsal that shows the cluster afterward.

Every step checks the states of its roles and nodes, and the properties that it sets to a constant. This adds the other
guards of a runbook wherever the request alone tells the result.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Record
from hvgui.cluster.records.failover import AffinityRule, GroupSets
from hvgui.cluster.records.network import VirtualSwitch
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.network.switches import switch_named
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.runbook.core.plan import RunbookStep
from hvgui.exchange.runbook.guards.expected_vms import vm_afterward
from hvgui.exchange.runbook.guards.import_guards import scripted_import
from hvgui.exchange.runbook.steps.request_steps import as_assumed, with_result_guards
from hvgui.requests.checks.vms.new_vm_checks import next_id
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import RequestInLab
from hvgui.requests.failover.affinity import AddAffinityRule, RemoveAffinityRule, SetAffinityRule
from hvgui.requests.failover.failover_policy import (
    RemoveGroupSet,
    SetGroupSet,
    with_set,
)
from hvgui.requests.failover.fault_domains import SetFaultDomain
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch
from hvgui.requests.storage.disks import AddDisks, DeleteDetachedDisk, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.extend_volume import ExtendLun, ExtendVolume
from hvgui.requests.storage.pool import CreateVolume, SetRepairSpeed
from hvgui.requests.storage.shared_volumes import AddSharedVolume, MoveLun, VolumeRequest
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm, new_machine
from hvgui.requests.vms.gpus import SetGpus
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.lifecycle import DeleteSavedState, PauseVm, ResumeVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.snapshots import RevertVm

_NAME_THEIR_RESULTS = (
    *(SetMigrationSettings, SetQuorum, SetFaultDomain, SetRepairSpeed),
    *(AddSharedVolume, MoveLun, VolumeRequest, CreateVolume, ExtendVolume, ExtendLun),
    *(ExpandDisk, DeleteDetachedDisk, RevertVm, SetGpus),
    *(StartVm, RestartVm, ShutDownVm, TurnOffVm, SaveVm, PauseVm, ResumeVm, DeleteSavedState),
)
"""The requests whose guards take nothing but names from the cluster afterward."""


class ExpectedResults:
    """Follows requests that are made together, so that the guards of each count what the earlier ones have changed."""

    def __init__(self) -> None:
        self._expected: Cluster | None = None
        self._with_new_disks: set[VmId] = set()

    def added_to(self, step: RunbookStep, made: RequestInLab) -> RunbookStep | None:
        """Return the next step as `with_result_guards` completes it. None: that would take a rehearsal."""
        request = made.request
        if isinstance(request, AddDisks):
            self._with_new_disks.add(request.vm)
        if step.is_by_hand or self._is_unknown(request, made.cluster):
            return None
        before = made.cluster if self._expected is None else as_assumed(self._expected, request)
        vm = request.vm_in(before)
        if isinstance(request, _NAME_THEIR_RESULTS):
            after: Cluster | None = before
        elif created := _new_vm(request, made.cluster):
            # The real VM gets another ID than the lab's.
            vm = replace(created, id=next_id(before), guid="")
            after = _with_records(before, vm)
        else:
            after = _cluster_afterward(made, before, vm)
        if after is None:
            return None
        if after is not before:
            self._expected = after
        return with_result_guards(step, request, before, after, None if vm is None else vm.id, written_for=made.cluster)

    def _is_unknown(self, request: Request, cluster: Cluster) -> bool:
        if isinstance(request, VolumeRequest):
            return request.volume not in cluster.volumes
        if isinstance(request, MoveLun):
            return request.lun not in cluster.luns
        if isinstance(request, SetQuorum):
            return request.quorum_model.needs_disk and request.lun is None  # The lab has yet to choose the disk.
        # Their guards count the disks, and added ones aren't followed.
        return isinstance(request, RemoveDisk | CloneVm) and request.vm in self._with_new_disks


def _new_vm(request: Request, cluster: Cluster) -> VirtualMachine | None:
    if isinstance(request, NewVm):
        return new_machine(cluster, request)
    if isinstance(request, ImportVm | CloneVm) and scripted_import(request, cluster):
        return request.incoming(cluster).vm
    return None


def _with_records(cluster: Cluster, *records: Record) -> Cluster:
    changed = cluster.fork()
    for record in records:
        changed.put(record)
    return changed


def _cluster_afterward(made: RequestInLab, before: Cluster, vm: VirtualMachine | None) -> Cluster | None:
    """Return a cluster with those of a request's changes that its guards compare. None: they aren't foreseen."""
    request = made.request
    match request:
        case AddSwitch() | SetSwitch() | RemoveSwitch():
            return _with_records(before, *_changed_switches(request, before))
        case AddAffinityRule() | SetAffinityRule() | RemoveAffinityRule():
            rules = tuple(_rules_afterward(request, before))
            return _with_records(before, replace(before.affinity, rules=rules))
        case SetGroupSet():
            return _with_records(before, with_set(before.group_sets, request.group_set()))
        case RemoveGroupSet():
            removed = before.group_sets.named(request.name)
            kept = tuple(group_set for group_set in before.group_sets.sets if group_set is not removed)
            return _with_records(before, GroupSets(kept))
        case DeleteVm() if vm is not None:
            after = before.fork()
            after.remove_vm(vm.id)
            return after
    changed = None if vm is None else vm_afterward(made, vm)
    return None if changed is None else _with_records(before, changed)


def _changed_switches(request: AddSwitch | SetSwitch | RemoveSwitch, cluster: Cluster) -> list[VirtualSwitch]:
    if isinstance(request, AddSwitch):
        return [request.made(cluster)]
    old = switch_named(cluster, request.switch)
    if old is None:
        return []
    if isinstance(request, SetSwitch):
        return [replace(old, nodes=()), request.made(old)]  # It may get another name.
    losing = request.nodes or tuple(cluster.nodes)
    keeping = tuple(node for node in cluster.nodes if old.is_on(node) and node not in losing)
    return [replace(old, nodes=keeping)]


def _rules_afterward(
    request: AddAffinityRule | SetAffinityRule | RemoveAffinityRule, cluster: Cluster
) -> Iterator[AffinityRule]:
    for rule in cluster.affinity.rules:
        if rule.name.casefold() != request.name.casefold():
            yield rule
        elif isinstance(request, SetAffinityRule):
            yield request.rule(rule)
    if isinstance(request, AddAffinityRule):
        yield request.rule()
