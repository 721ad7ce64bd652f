"""The plan of a runbook names every interruption, all work by hand, and the steps that depend on others."""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.vm_settings import Clients, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.reports.runbook_report import runbook_html
from hvgui.exchange.runbook.core.plan import BY_HAND, Runbook
from hvgui.exchange.runbook.plan_text import by_hand_sentences, interruption_cell, interruption_sentences
from hvgui.exchange.runbook.script import runbook_script
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.network.switches import AddSwitch, SwitchKind
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import EvictNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.lifecycle import ResetVm, ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetProcessors
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.settings import SetNotes
from hvgui.requests.vms.snapshots import DeleteSnapshot, TakeSnapshot
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES, NEW_ID, NODE1, NODE2, NODE3, Case, with_vm
from tests.harness.runbooks.runbook_labs import ALONE, OFF, RUNS, lab_after, record_of, rehearsed

_WITH_UNCLUSTERED_VM = (Case(PatchNodes((NODE3,), offline_seconds=1.0)), Case(ShutDownNode(NODE3)))
_STEP_SECONDS = 0.5


def _name(case: Case) -> str:
    return f"{case.request.__struct_config__.tag}-{case.profile}"


def _is_reachable(vm: VirtualMachine, as_before: VirtualMachine) -> bool:
    networks = {adapter.network for adapter in vm.adapters}
    return vm.is_running and all(adapter.network in (None, *networks) for adapter in as_before.adapters)


def watched_interruptions(case: Case) -> set[str]:
    """Return the VMs that clients lose sight of, by looking at each of them again and again."""
    lab = lab_after(case.record(), case.given)
    cluster = lab.world.cluster
    running = [vm for vm in cluster.vms.values() if vm.is_running]
    lab.ask(case.request)
    names: set[str] = set()
    began_seconds = lab.seconds
    while True:
        names |= {vm.name for vm in running if not _is_reachable(cluster.vms[vm.id], vm)}
        if not (cluster.tasks or cluster.operations.running or cluster.maintenance.batch):
            return names
        lab.until(lab.seconds + max(_STEP_SECONDS, (lab.seconds - began_seconds) / 50))


@pytest.mark.slow(but=["restart-with-memory-2025", "turn-off-2025"])
@pytest.mark.parametrize("case", [*CASES, *MANUAL_CASES, *_WITH_UNCLUSTERED_VM], ids=_name)
def test_plan_names_each_vm_that_a_request_interrupts_and_all_its_work_by_hand(case: Case) -> None:
    runbook = rehearsed(case.record(), case.request, given=case.given).runbook
    named = {interruption.name for step in runbook.steps for interruption in step.interruptions}
    moves = [move for step in runbook.steps for move in step.forecast.moves if "blackout" in move]
    watched = watched_interruptions(case)
    assert {name for name in watched - named if not any(move.startswith(name) for move in moves)} == set()
    # A guest reboots in a VM that keeps running, and the lab leaves out the restart of a resize.
    assert named <= watched or isinstance(case.request, ResetVm | RestartVm | ResizeVm | SetAdapter)
    waiting = [step.number for step in runbook.steps if any(line.startswith(BY_HAND) for line in step.run)]
    assert set(waiting) <= {step.number for step in runbook.steps if step.instructions}


def with_clients(*requests: Request) -> Runbook:
    return rehearsed(record_of(**with_vm(RUNS, name="APP", clients=Clients(connections=10))), *requests).runbook


@pytest.mark.parametrize(
    "restart",
    [RestartWithMemory(RUNS, MemorySettings(2 * GIB)), ResizeVm(RUNS, 2 * GIB), ResetVm(RUNS), RestartVm(RUNS)],
)
def test_restart_has_its_downtime_and_its_lost_connections(restart: Request) -> None:
    runbook = with_clients(restart)
    (step,) = runbook.steps
    assert step.forecast.interruption_seconds == step.forecast.seconds > 10.0
    assert step.forecast.connections_lost == 10
    page = "".join(runbook_html(runbook))
    assert "Step 1: APP is down for a restart of about" in page
    assert "clients lose connections." in page
    assert "10 connections" not in page, "the lab stands for a real cluster, whose clients nobody has counted"


def test_stopped_vm_is_down_until_the_step_that_starts_it() -> None:
    runbook = with_clients(ShutDownVm(RUNS), SetProcessors(RUNS, 4), StartVm(RUNS))
    assert interruption_sentences(runbook, runbook.steps[0]) == ["Step 1: APP is down until step 3."]
    assert [interruption_cell(runbook, step) for step in runbook.steps] == ["until step 3", "", ""]
    without_start = runbook.only({1, 2})
    assert "APP is down, and no later step ends that" in runbook_script(without_start)


def test_step_with_commands_names_its_part_by_hand() -> None:
    runbook = rehearsed(record_of(), CloneVm(OFF, "COPY", NEW_ID, generalised=True)).runbook
    (sentence,) = by_hand_sentences(runbook)
    assert sentence.startswith("Step 1: Sign in to COPY") and "sysprep" in sentence
    assert runbook.steps[0].duration.endswith(", and work by hand")
    assert "1 partly manual" in "".join(runbook_html(runbook))


_COPY = VmId(4)
SEQUENCES: dict[str, tuple[tuple[Request, ...], list[list[int]]]] = {
    "unrelated": ((SetNotes(RUNS, "a"), SetNotes(OFF, "b"), SetNotes(RUNS, "c")), [[], [], []]),
    "off for a change": ((ShutDownVm(RUNS), SetProcessors(RUNS, 4), StartVm(RUNS)), [[], [1], [1]]),
    "back and forth": ((ShutDownVm(RUNS), StartVm(RUNS), LiveMigrate(RUNS, NODE2)), [[], [1], [2]]),
    "new VM": ((CloneVm(OFF, "COPY", NEW_ID), SetNotes(ALONE, "a"), StartVm(_COPY)), [[], [], [1]]),
    "new switch": (
        (AddSwitch("Lab", SwitchKind.PRIVATE), SetNotes(RUNS, "a"), SetAdapter(OFF, 0, "Lab")),
        [[], [], [1]],
    ),
    "older checkpoint": ((TakeSnapshot(OFF, "a"), TakeSnapshot(OFF, "b"), DeleteSnapshot(OFF, 1)), [[], [], [1]]),
    "merged first": (
        (TakeSnapshot(OFF), DeleteSnapshot(OFF, 1), ExpandDisk(OFF, (Controller.SCSI, 0, 0), 2 * GIB)),
        [[], [1], [2]],
    ),
    "empty node": ((DrainNode(NODE1), EvictNode(NODE1)), [[], [1]]),
}


@pytest.mark.slow(but=["off for a change"])
@pytest.mark.parametrize("name", SEQUENCES)
def test_step_names_the_steps_without_which_it_would_fail(name: str) -> None:
    requests, expected = SEQUENCES[name]
    runbook = rehearsed(record_of(), *requests).runbook
    assert [[needed.number for needed in step.depends_on] for step in runbook.steps] == expected
    assert runbook.missing_steps == ()
    assert bool(runbook.only({len(requests)}).missing_steps) == bool(expected[-1])


@pytest.mark.slow
def test_merge_depends_on_the_move_that_makes_room_for_it() -> None:
    cluster = lab_after(record_of(), (TakeSnapshot(OFF),)).world.cluster
    for vm in (cluster.vms[OFF], cluster.vms[RUNS]):
        size_bytes = 100 * MIB if vm.id == OFF else 900 * MIB
        cluster.put(replace(vm, disks=tuple(replace(disk, file_bytes=size_bytes) for disk in vm.disks)))
    volume = cluster.volumes[VOLUME1]
    cluster.put(replace(volume, used_bytes=volume.size_bytes - 10 * MIB))
    cluster.put(replace(cluster.vms[RUNS], state=cluster.vms[OFF].state, assigned_bytes=0))
    requests = (SetNotes(ALONE, "a"), MoveStorage(RUNS, VOLUME2), SetNotes(ALONE, "b"), DeleteSnapshot(OFF, 1))
    runbook = rehearsed(cluster.record(), *requests).runbook
    (warning,) = runbook.only({4}).missing_steps
    assert warning.startswith("Step 4 depends on step 2 (Move")
    assert "which is left out. Without it: Merging the files of DB01 needs" in warning
    assert warning in runbook.only({4}).notes


@pytest.mark.slow
def test_restart_of_a_node_depends_on_its_drain() -> None:
    runbook = rehearsed(record_of(), PatchNodes((NODE1,), offline_seconds=1.0)).runbook
    (warning,) = runbook.only(range(2, 100)).missing_steps
    assert warning == "Step 2 depends on step 1 (Drain NODE1), which is left out."


@pytest.mark.slow
@pytest.mark.parametrize("way", ["-From", "not saved", "whole"])
def test_script_warns_if_it_runs_without_a_step_that_is_needed(way: str, real: MockCluster) -> None:
    rehearsal = rehearsed(record_of(), ShutDownVm(RUNS), SetProcessors(RUNS, 4))
    runbook = rehearsal.runbook.only({2} if way == "not saved" else {1, 2})
    real.begin(rehearsal.before, runbook_script(runbook), rehearsal.profile)
    run = real.run(From=2) if way == "-From" else real.run()
    assert ("(Step 2): It depends on step 1, which this run leaves out" in run.said) == (way != "whole")


@pytest.mark.slow
def test_command_warns_of_a_step_that_is_left_out(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    lab = Lab.new(nodes=2, vms=2)
    for request in (ShutDownVm(VmId(0)), SetProcessors(VmId(0), 3)):
        lab.ask(request)
        lab.run_until_idle()
    lab.save(tmp_path / "lab.hvlab")
    assert main(["runbook", str(tmp_path / "lab.hvlab"), "--steps", "2", "--json"]) == 0
    printed = capsys.readouterr()
    assert json.loads(printed.out)["steps"][0]["depends_on"] == [1]
    assert "Step 2 depends on step 1" in printed.err
