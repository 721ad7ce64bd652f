"""What is never sent to a real cluster, and which changes outdate a forecast."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.exchange.runbook.core.plan import RunbookStep
from hvgui.real_cluster.steps.confirmation.allowed import objections, objections_to_step, why_not_together
from hvgui.real_cluster.steps.stale_forecasts import ForecastBasis
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.migration.live_migration import CancelMigration
from hvgui.requests.nodes.pause_and_drain import PauseNode, ResumeNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.settings import SetNotes
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.real_cluster.carried_cluster import KINDS as KIND_NAMES
from tests.harness.real_cluster.carried_cluster import request_of, twin_record

RECORD = twin_record()
ASKED = {kind: request_of(kind, Cluster(RECORD)) for kind in KIND_NAMES} | {"cancel migration": CancelMigration(7)}
MIGRATE, CANCEL, DRAIN, IMPORT = (ASKED[kind] for kind in ("live migrate", "cancel migration", "drain", "import"))
DISK, GUID = ASKED["add disk"].disks[0], RECORD.vms[1].guid


def changed(part, number, record=RECORD, **changes):
    objects = getattr(record, part)
    return replace(record, **{part: tuple(replace(one, **changes) if one.id == number else one for one in objects)})


def with_task(vm=1, source=0, target=1, kind=TaskKind.LIVE_MIGRATION):
    task = Task(7, kind, vm, source, target, TaskState.RUNNING, Phase.COPYING, 0, 0)
    return changed("vms", vm, replace(RECORD, tasks=(task,)), task=7)


def with_gap(*gap, **objects):
    return replace(RECORD, gaps=replace(RECORD.gaps, gaps=(FactGap(*gap, **objects),)))


def with_checkpoint(name):
    world = new_world(RECORD, 1)
    run.apply(world, TakeSnapshot(1, name), Silent())
    run.advance_to(world, 60 * 10**9, Silent())
    return world.cluster.record()


def silent(node, record=RECORD):
    return changed("nodes", node, record, unanswered_since_ns=0)


PAUSED, CHECKPOINTED = changed("nodes", 2, state=NodeState.PAUSED), with_checkpoint("Before")
AZURE = changed("nodes", 0, installation=replace(RECORD.nodes[0].installation, system="Microsoft Azure Stack HCI"))


@pytest.mark.parametrize(
    ("asked", "record", "code"),
    [
        *((ASKED[kind], RECORD, "") for kind in KIND_NAMES if kind not in ("cancel migration", "resume")),
        (SetNotes(1, "A note"), RECORD, ""),
        (SetNotes(1, "A long note " * 400), RECORD, "runbook-only"),
        (SetFailoverPolicy(1, RECORD.vms[1].failover, ("Apart",), priority=Priority.LOW), RECORD, "runbook-only"),
        (PauseNode(1), RECORD, "runbook-only"),
        (ASKED["shut down"], replace(RECORD, profile=DEFAULT_PROFILE), "runbook-only"),
        (ASKED["resume"], RECORD, "not-paused"),
        (replace(MIGRATE, ignore_affinity_rules=True), RECORD, "runbook-only"),
        (replace(MIGRATE, network=0), RECORD, "runbook-only"),
        (CANCEL, with_task(), ""),
        (CANCEL, RECORD, "no-such-task"),
        # The command would go to the role that has its name, which is another VM's.
        (CANCEL, changed("vms", 1, with_task(), highly_available=False, role=""), "runbook-only"),
        (CANCEL, with_task(kind=TaskKind.QUICK_MIGRATION), "runbook-only"),
        (DRAIN, PAUSED, "paused"),
        (AddDisks(1, (DISK,), format=True), RECORD, "runbook-only"),
        (AddDisks(8, (DISK,), controllers=1), RECORD, "runbook-only"),
        (AddDisks(1, (DISK, replace(DISK, name="both", shared=True))), RECORD, "runbook-only"),
        (replace(IMPORT, copies=False), RECORD, "runbook-only"),
        (ImportVm(replace(IMPORT.machine, guest=RECORD.vms[1].guest)), RECORD, "runbook-only"),
        (TakeSnapshot(1, " BEFORE "), CHECKPOINTED, "name-taken"),
        (TakeSnapshot(1, "After"), CHECKPOINTED, ""),
        *((ASKED[kind], AZURE, "azure-arc") for kind in ("shut down", "add disk")),
        *((ASKED[kind], AZURE, "") for kind in ("memory", "checkpoint")),
        *((MIGRATE, silent(node), code) for node, code in enumerate(("no-answer", "no-answer", ""))),
        (IMPORT, silent(0), "no-answer"),
        (DRAIN, silent(0), "no-answer"),
        (DRAIN, changed("nodes", 0, state=NodeState.DOWN), ""),
        (ASKED["memory"], changed("nodes", 0, state=NodeState.JOINING), "no-answer"),
        (ResumeNode(2), silent(2, PAUSED), ""),
        (ResumeNode(2), silent(0, PAUSED), ""),
        (ResumeNode(2, failback=True), silent(0, PAUSED), "no-answer"),
        (MIGRATE, changed("vms", 1, guid="none"), "unread"),
        (MIGRATE, with_gap(Topic.VM_DISKS, GapCause.UNANSWERED, vms=(1,)), "unread"),
        (MIGRATE, with_gap(Topic.VM_DISKS, GapCause.UNANSWERED, vms=(0,)), ""),
        (MIGRATE, with_gap(Topic.CHECKPOINTS, GapCause.FAILED, vms=(1,)), ""),
        (ASKED["checkpoint"], with_gap(Topic.CHECKPOINTS, GapCause.FAILED, vms=(1,)), "unread"),
        (ASKED["checkpoint"], with_gap(Topic.NODE, GapCause.FAILED, nodes=(0,)), "unread"),
    ],
)
def test_a_request_is_refused_with_its_reason(asked, record, code):
    problems = objections(asked, Cluster(record))
    assert [problem.code for problem in problems] == [code] * bool(code)
    assert all(problem.message.endswith(".") and "None" not in str(problem) for problem in problems)
    assert all(problem.remedy for problem in problems if code not in ("not-paused", "no-such-task"))


@pytest.mark.parametrize(
    ("kind", "commands", "is_sent"),
    [
        ("shut down", [f"Get-VM -Id '{GUID}' | Confirm-One | Stop-VM", "Get-VM 'Remove-VM -Force'"], True),
        ("shut down", [f"Get-VM -Id '{GUID}' | Stop-VM -TurnOff"], False),
        ("shut down", [f"Get-VM -Id '{GUID}' | Stop-VM", "remove-vm"], False),
        ("shut down", ["Get-VM -Name 'SQL01' | Stop-VM"], False),
        ("memory", [f"Get-VM -Id '{GUID}' | Stop-VM"], False),
        ("add disk", [f"Get-VM -Id '{GUID}'", "Wait-ByHand"], False),
        ("drain", ["Suspend-ClusterNode -Name 'HV03' -ForceDrain"], False),
        ("resume", ["Stop-StorageMaintenance 'HV03' -IfOwn", "Resume-ClusterNode", "Clear-StorageMaintenance"], True),
    ],
)
def test_only_the_commands_of_its_kind_are_sent_and_only_by_id(kind, commands, is_sent):
    problems = objections_to_step(RunbookStep("", tuple(commands)), ASKED[kind], Cluster(RECORD))
    assert [(problem.code, bool(problem.message), bool(problem.remedy)) for problem in problems] == [
        ("runbook-only", True, True)
    ] * (not is_sent)


@pytest.mark.parametrize(
    ("requests", "reason"),
    [
        ((), "This takes 0 steps"),
        ((MIGRATE, ASKED["start"]), "Only live migrations"),
        ((DRAIN, replace(DRAIN, node=1)), "Only live migrations"),
        ((ASKED["start"], PauseNode(1)), "runbook"),
        ((MIGRATE,) * 21, "up to 20 steps"),
        ((MIGRATE, replace(MIGRATE, to=2)), "one step at a time"),
        ((MIGRATE, replace(MIGRATE, vm=0, ignore_affinity_rules=True)), "runbook"),
    ],
)
def test_only_sound_migrations_of_different_vms_share_a_confirmation(requests, reason):
    assert reason in why_not_together(requests, Cluster(RECORD))


def changes_between(asked, before, after):
    earlier, now = ForecastBasis(asked, Cluster(before)), ForecastBasis(asked, Cluster(after))
    return earlier.refusing_change(now), earlier.other_change(now)


FAULTS = [
    changed("nodes", 2, drain=DrainState.IN_PROGRESS),
    PAUSED,
    silent(2),
    changed("volumes", 1, state=VolumeState.REDIRECTED),
    changed("luns", 0, up=False),
    replace(RECORD, quorum=replace(RECORD.quorum, share_up=False)),
]


@pytest.mark.parametrize(
    "later", [changed("vms", 1, guid="another"), changed("vms", 1, disks=()), CHECKPOINTED, *FAULTS]
)
def test_a_change_of_its_own_vm_or_a_new_fault_refuses_a_step(later):
    assert changes_between(MIGRATE, RECORD, later)[0]


@pytest.mark.parametrize(
    ("before", "after", "is_forecast_again"),
    [
        (RECORD, changed("vms", 1, assigned_bytes=2**30), False),
        (RECORD, changed("vms", 2, state=VmState.OFF), False),
        (RECORD, changed("vms", 0, state=VmState.OFF), True),
        (RECORD, with_task(2, 2, 2), False),
        (RECORD, with_task(0, 0, 0, TaskKind.SNAPSHOT), False),
        *((fault, RECORD, True) for fault in FAULTS),
    ],
)
def test_neighbors_and_repairs_only_call_for_a_new_forecast(before, after, is_forecast_again):
    refusal, other = changes_between(MIGRATE, before, after)
    assert (refusal, bool(other)) == ("", is_forecast_again)


@pytest.mark.parametrize("later", [changed("vms", 2, owner=1), with_task(2, 2, 1)])
def test_another_vm_that_holds_up_a_step_is_named(later):
    records = [changed("vms", 2, record, name="{Other}") for record in (RECORD, later)]
    for before, after in (records, records[::-1]):
        _, change = changes_between(MIGRATE, before, after)
        assert "{Other}" in change
        assert RECORD.vms[1].name not in change


def test_a_drain_moves_no_vm_that_has_arrived_since_its_confirmation():
    arrived = changed("vms", 1, owner=2, name="New")
    assert changes_between(DRAIN, RECORD, arrived)[0] == "New began to run on the node"
    assert changes_between(DRAIN, arrived, RECORD)[0] == ""


def test_only_its_own_vm_holds_up_a_cancellation():
    assert changes_between(CANCEL, with_task(), silent(2, changed("vms", 0, with_task(), state=VmState.OFF))) == (
        "",
        "",
    )
    assert changes_between(CANCEL, with_task(), changed("vms", 1, with_task(), owner=1))[0]
