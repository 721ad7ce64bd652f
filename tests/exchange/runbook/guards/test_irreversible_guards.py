"""Before a step that can't be undone, the script notices whatever the lab would have noticed."""

from collections.abc import Callable, Iterator
from functools import cache

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.protection import DiskChain, VmProtection
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.vm_settings import AutomaticActions, CheckpointType, MemorySettings, StopAction
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.runbook.plan_text import remark_sentences
from hvgui.exchange.runbook.script import runbook_script
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.quorum import ForceQuorum
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.vms.lifecycle import ResetVm, SaveVm, ShutDownVm, TurnOffVm
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.settings import SetCheckpointType
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, TakeSnapshot
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import state_of
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES, NODE2, OLD, Case, with_vm
from tests.harness.runbooks.runbook_labs import (
    ALONE_OFF,
    OFF,
    RUNS,
    Rehearsed,
    lab_after,
    machine,
    record_of,
    rehearsed,
)

CAN_BE_UNDONE = """
add-adapter add-affinity-rule add-controller add-csv add-disks add-file-share add-node add-node-memory add-switch
assign-device bring-volume-online change-drive-letter change-tags clear-quarantine clone-vm create-lun
create-partition create-volume disable-storage-maintenance enable-csv enable-storage-maintenance implement-tip
import-vm initialise-disk install-integration-services install-updates live-migrate make-highly-available
move-coordinator move-lun move-storage new-server new-vm pause-node present-lun record-export release-devices
remove-adapter remove-affinity-rule remove-controller remove-group-set remove-server remove-switch rename-snapshot
rename-vm replace-processors resume resume-node set-adapter set-address set-affinity-rule set-anti-affinity
set-auto-balancer set-automatic-actions set-checkpoint-type set-disk-online set-dvd-drive set-failover-policy
set-fault-domain set-gpus set-group-set set-heartbeat set-integration-services set-load-watch set-memory set-migration
set-move-type set-network-role set-node-memory set-node-vote set-notes set-owners set-preferred-site set-processors
set-quorum set-repair-speed set-reservations set-resiliency set-san-network set-start-order set-switch set-template
set-vm-resiliency start start-cluster start-cluster-service turn-off-maintenance turn-off-redirected-access
turn-on-redirected-access
"""
"""Another step takes each of these back. Every other kind, also a new one, is tried below."""

_UNRESERVED = with_vm(RUNS, automatic=AutomaticActions(stop=StopAction.SHUT_DOWN))
_STANDARD = SetCheckpointType(RUNS, CheckpointType.STANDARD)
_RUNNING = record_of().vms[RUNS]
_BALLOONED = with_vm(
    RUNS,
    memory=replace(_RUNNING.memory, settings=MemorySettings(4 * GIB, 512 * MIB, 4 * GIB, dynamic=True)),
)
MORE_CASES = (
    Case(SaveVm(RUNS), changes=_UNRESERVED),
    Case(QuickMigrate(RUNS, NODE2), changes=_UNRESERVED),
    Case(TakeSnapshot(RUNS), (_STANDARD,)),
    Case(ApplySnapshot(ALONE_OFF, 1), (TakeSnapshot(ALONE_OFF),)),
    Case(ResizeVm(RUNS, 4 * GIB)),
    Case(ResetVm(RUNS), changes=_BALLOONED),
)
GUARDED_CASES = [
    case
    for case in (*CASES, *MANUAL_CASES, *MORE_CASES)
    if case.request.__struct_config__.tag not in CAN_BE_UNDONE.split()
    and case.profile != OLD
    and not isinstance(case.request, ForceQuorum)
]
"""2008 R2 has no Hyper-V module to look with, and a cluster without quorum doesn't answer."""


def _vm_of(request: Request, cluster: Cluster) -> VirtualMachine | None:
    return cluster.vms.get(getattr(request, "vm", VmId(-1)))


def _fill_volumes(cluster: Cluster, _request: Request) -> None:
    for volume in list(cluster.volumes.values()):
        cluster.put(replace(volume, used_bytes=volume.size_bytes))


def _take_volumes_offline(cluster: Cluster, _request: Request) -> None:
    for volume in list(cluster.volumes.values()):
        cluster.put(replace(volume, state=VolumeState.OFFLINE))


def _fill_nodes(cluster: Cluster, _request: Request) -> None:
    for node in list(cluster.nodes.values()):
        cluster.put(replace(node, memory_bytes=node.memory_bytes - cluster.free_bytes_on(node.id)))


def _set_nodes(state: NodeState) -> Callable[[Cluster, Request], None]:
    def change(cluster: Cluster, request: Request) -> None:
        vm = _vm_of(request, cluster)
        own = getattr(request, "node", None) if vm is None else vm.owner
        for node in [node for node in cluster.nodes.values() if node.id != own][-2:]:
            cluster.put(replace(node, state=state))

    return change


def _set_vm(state: VmState) -> Callable[[Cluster, Request], None]:
    def change(cluster: Cluster, request: Request) -> None:
        if vm := _vm_of(request, cluster):
            cluster.put(replace(vm, state=state, assigned_bytes=GIB if state.holds_memory else 0))

    return change


def _add_checkpoint(cluster: Cluster, request: Request) -> None:
    vm = _vm_of(request, cluster)
    if vm is not None and not vm.snapshots:
        checkpoint = replace(checkpoint_with_memory(), disks=vm.disks)
        cluster.put(replace(vm, snapshots=(checkpoint,), current_snapshot=checkpoint.id))


@cache
def checkpoint_with_memory() -> Snapshot:
    lab = Lab.new(nodes=2, vms=1)
    (vm,) = lab.world.cluster.vms
    lab.ask(SetCheckpointType(vm, CheckpointType.STANDARD))
    lab.ask(TakeSnapshot(vm, "of somebody else"))
    lab.run_until_idle()
    return lab.world.cluster.vms[vm].snapshots[0]


def _add_running_vm(cluster: Cluster, request: Request) -> None:
    if len(cluster.volumes) > 1 and not cluster.pool.exists:
        owner = getattr(request, "node", 0)
        cluster.put(machine(len(cluster.vms), "NEWCOMER", owner, VmState.RUNNING))


DIFFERENCES: dict[str, Callable[[Cluster, Request], None]] = {
    "volumes are full": _fill_volumes,
    "volumes are offline": _take_volumes_offline,
    "nodes are full": _fill_nodes,
    "other nodes are down": _set_nodes(NodeState.DOWN),
    "other nodes are paused": _set_nodes(NodeState.PAUSED),
    **{f"the VM is {state.value}": _set_vm(state) for state in (VmState.OFF, VmState.SAVED, VmState.RUNNING)},
    "the VM has a checkpoint": _add_checkpoint,
    "there is another VM": _add_running_vm,
}
"""How the cluster on the day may differ from the lab."""


def noticed_by_lab(request: Request, rehearsal: Rehearsed) -> Iterator[tuple[str, Cluster]]:
    """Yield the differences in which the lab wouldn't have accepted the request as it did."""
    for name, change in DIFFERENCES.items():
        cluster = rehearsal.cluster.fork()
        change(cluster, request)
        problems = request.check(cluster)
        # A merge waits for space in the lab, so that is only a warning.
        if blockers(problems) or any(problem.code == "merge-needs-room" for problem in problems):
            yield name, cluster


@pytest.mark.checklist
def test_every_kind_of_step_is_known_to_have_a_way_back_or_not() -> None:
    steps = {name for name, kind in REQUEST_TYPES.items() if kind.purpose.is_step}
    tried = {case.request.__struct_config__.tag for case in GUARDED_CASES}
    assert steps - tried == {*CAN_BE_UNDONE.split(), "force-quorum"}, (
        "Decide whether the step can be undone: list it in CAN_BE_UNDONE in this file, or add it to GUARDED_CASES."
    )


@pytest.mark.slow
@pytest.mark.parametrize("case", GUARDED_CASES, ids=lambda case: case.request.__struct_config__.tag)
def test_script_changes_nothing_where_the_lab_would_have_refused(case: Case, real: MockCluster) -> None:
    rehearsal = rehearsed(case.record(), case.request, given=case.given)
    unnoticed = {}
    for name, cluster in noticed_by_lab(case.request, rehearsal):
        free_megabytes = 0 if name == "nodes are full" else 24_576
        assigned_bytes = {vm.name: vm.assigned_bytes for vm in cluster.vms.values()}
        quirks = {"skipsPreflight": True, "freeMegabytes": free_megabytes, "assignedBytes": assigned_bytes}
        real.begin(state_of(cluster), rehearsal.script, rehearsal.profile, **quirks)
        run = real.run(**rehearsal.answers)
        if run.commands or run.code == 0:
            unnoticed[name] = [problem.message for problem in case.request.check(cluster)]
    assert unnoticed == {}


@pytest.mark.slow
@pytest.mark.parametrize("case", MORE_CASES, ids=lambda case: case.request.__struct_config__.tag)
def test_guards_pass_on_the_cluster_of_the_lab(case: Case, real: MockCluster) -> None:
    rehearsal = rehearsed(case.record(), case.request, given=case.given)
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, skipsPreflight=True)
    run = real.run()
    assert run.code == 0, run.said


@pytest.mark.slow
def test_merge_that_does_not_fit_in_the_lab_stops_the_script_and_says_so(real: MockCluster) -> None:
    cluster = lab_after(record_of(), (TakeSnapshot(OFF),)).world.cluster
    vm, request = cluster.vms[OFF], DeleteSnapshot(OFF, 1)
    cluster.put(replace(vm, disks=tuple(replace(disk, file_bytes=500 * MIB) for disk in vm.disks)))
    _fill_volumes(cluster, request)
    # The lab's merge waits for these, but the script's steps run in their order.
    more_space = [ExtendVolume(volume.id, volume.size_bytes + 10 * GIB) for volume in cluster.volumes.values()]
    runbook = rehearsed(cluster.record(), request, *more_space, waits=False).runbook
    assert any(remark.startswith("The script stops unless Volume1 has ") for remark in runbook.steps[0].remarks)
    real.begin(state_of(cluster), runbook_script(runbook), cluster.profile.name)
    run = real.run()
    assert (run.code, run.commands) == (1, [])
    assert "MB for the merge of DB01. Free some space there first." in run.said


@pytest.mark.slow
@pytest.mark.parametrize("stop", [ShutDownVm(RUNS), TurnOffVm(RUNS), SaveVm(RUNS), ResetVm(RUNS)])
@pytest.mark.parametrize("is_repaired", [False, True])
def test_vm_is_not_stopped_while_a_parent_disk_is_missing(stop: Request, is_repaired: bool, real: MockCluster) -> None:
    cluster = Cluster(record_of())
    disk, parent = _RUNNING.disks[0], "C:\\ClusterStorage\\Volume1\\gone.vhdx"
    cluster.put(replace(_RUNNING, protection=VmProtection(chains=(DiskChain(disk.slot, missing_path=parent),))))
    rehearsal = rehearsed(cluster.record(), stop)
    obstacle = f"Step 1: The script stops unless all parents of {disk.name} can be opened."
    assert obstacle in remark_sentences(rehearsal.runbook)
    state = rehearsal.before | {"parents": {disk.path: parent}}
    if not is_repaired:
        state["missingFiles"] = [parent]
    real.begin(state, rehearsal.script, rehearsal.profile, skipsPreflight=True)
    run = real.run()
    assert (run.code == 0, bool(run.commands)) == (is_repaired, is_repaired), run.said
