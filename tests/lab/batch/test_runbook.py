"""A rehearsal is exported as a script, which runs in real PowerShell against a mock cluster."""

import json
from collections.abc import Iterator
from itertools import product
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cli import main
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.storage_pool import RepairSpeed
from hvgui.cluster.records.vm_settings import Clients, Load
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.exchange.building.samples import sample
from hvgui.exchange.reports.runbook_report import runbook_files, runbook_html
from hvgui.exchange.runbook.core.plan import Runbook, StepForecast
from hvgui.exchange.runbook.script import MARK, runbook_script
from hvgui.exchange.runbook.steps.maintenance_steps import maintenance_steps
from hvgui.exchange.runbook.steps.request_steps import step_of, with_forecast
from hvgui.exchange.runbook.steps.temporary_settings import SET_BACK_TITLE
from hvgui.exchange.runbook.transcript import compare_transcript
from hvgui.lab.batch.rehearsal import Rehearsal, rehearse
from hvgui.lab.batch.runbook import replay_as_runbook, runbook_of, runbook_of_plan
from hvgui.lab.file.reading import LoggedRequest
from hvgui.lab.maintenance.choices import requests_of
from hvgui.lab.maintenance.planning import plan_maintenance
from hvgui.lab.messages.errors import LabError
from hvgui.lab.scenarios.requests import TimedRequest
from hvgui.lab.scenarios.scenario import End, Scenario
from hvgui.requests.core.request import Request
from hvgui.requests.failover.resiliency import ClearQuarantine
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.maintenance import PatchNodes, UpdateFunctionalLevel, UpgradeNodes
from hvgui.requests.nodes.membership import EvictNode, StopClusterService
from hvgui.requests.nodes.pause_and_drain import PauseNode
from hvgui.requests.vms.lifecycle import SaveVm
from hvgui.requests.vms.memory_and_processors import SetLoad
from hvgui.requests.vms.settings import RenameVm, SetNotes
from tests.harness.engine.engine_world import NODE1, NODE2, VM, guest, lab_record
from tests.harness.files.html_page import HtmlPage
from tests.harness.powershell.checker import check_powershell
from tests.harness.runbooks.runbook_labs import record_of

NAME = "Anna\u2019s [1]"
"""Of the VM that moves."""


def kept(folder: Path, *requests: Request) -> tuple[Path, Rehearsal]:
    """Create a lab with these requests, two minutes apart."""
    vm = replace(guest(clients=Clients(connections=3)), name=NAME)
    record = replace(lab_record(vm, guest(1, 1), profile=PROFILES["2019"]), collected="2026-12-20T10:00+00:00")
    timed = tuple(
        TimedRequest((1 + 120 * number) * NANOSECONDS, type(one).__struct_config__.tag or "", one)  # type: ignore[arg-type]
        for number, one in enumerate(requests)
    )
    path = folder / "night.hvlab"
    return path, rehearse(Scenario("Night", 1, record, timed, End.REQUESTS, 7_200 * NANOSECONDS), lab=path)


@pytest.fixture(scope="module")
def night(tmp_path_factory: pytest.TempPathFactory) -> tuple[Path, Rehearsal]:
    """A migration, more load, then both nodes restarted one after the other."""
    asked = (LiveMigrate(VM, NODE2), SetLoad(VM, Load()), PatchNodes((NODE2, NODE1), offline_seconds=60.0))
    return kept(tmp_path_factory.mktemp("runbook"), *asked)


@pytest.fixture(scope="module")
def found(night: tuple[Path, Rehearsal]) -> Runbook:
    """Return the runbook of that lab."""
    return runbook_of(night[0])


def test_maintenance_becomes_steps_for_each_node(found: Runbook, night: tuple[Path, Rehearsal]) -> None:
    assert [(step.number, step.title) for step in found.steps] == [
        (1, f"Live migrate {NAME} to NODE2"),
        (2, "Drain NODE2"),
        (3, "Restart NODE2 for its updates"),
        (4, "Resume NODE2 and fail roles back"),
        (5, "Drain NODE1"),
        (6, "Restart NODE1 for its updates"),
        (7, "Resume NODE1 and fail roles back"),
    ]
    migration, _, maintenance = night[1].requests
    assert found.steps[0].forecast.seconds == pytest.approx(migration.duration_seconds, abs=0.01)
    assert found.steps[0].forecast.clients == 3
    assert sum(step.forecast.seconds for step in found.steps[1:]) == pytest.approx(
        maintenance.duration_seconds, abs=0.01
    )
    assert found.steps[1].forecast.moves
    assert ["Load" in sentence or "load" in sentence for sentence in found.left_out] == [True]
    assert (found.inventory, found.lab) == ("2026-12-20", "night.hvlab")


def test_selected_steps_keep_their_numbers(
    night: tuple[Path, Rehearsal], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    script = tmp_path / "some.ps1"
    assert main(["runbook", str(night[0]), "--steps", "2,5-5", "-o", str(script), "--json"]) == 0
    assert [step["number"] for step in json.loads(capsys.readouterr().out)["steps"]] == [2, 5]
    text = script.read_text("utf-8-sig")
    assert "Invoke-Step 5 'Drain NODE1'" in text and "Invoke-Step 3" not in text
    assert script.with_suffix(".html").exists()
    assert main(["runbook", str(night[0]), "--steps", "99"]) == 2
    assert "doesn't contain this step" in capsys.readouterr().err


def test_lab_without_changes_has_no_runbook(tmp_path: Path) -> None:
    path, _ = kept(tmp_path, SetLoad(VM, Load()))
    with pytest.raises(LabError, match="has no steps"):
        runbook_of(path)


def test_step_that_failed_in_the_rehearsal_is_left_out(tmp_path: Path) -> None:
    path, _ = kept(tmp_path, SaveVm(VM), LiveMigrate(VM, NODE2))
    assert [step.title for step in runbook_of(path).steps] == [f"Save {NAME}"]


def test_vm_is_looked_up_where_the_cluster_placed_it(tmp_path: Path) -> None:
    path, _ = kept(tmp_path, RenameVm(VM, "before"), PatchNodes((NODE1,), restarts=False), RenameVm(VM, "after"))
    steps = runbook_of(path).steps
    assert (steps[0].before[0][-11:], steps[-1].before[0][-6:]) == ("-On 'NODE1'", "Online")
    assert "-ComputerName 'NODE1' | Confirm-One | Rename-VM" in steps[0].run[0]
    assert ").OwnerNode | Confirm-One | Rename-VM" in steps[-1].run[0]


def test_report_shows_plan_clients_and_final_state(found: Runbook) -> None:
    page = "".join(runbook_html(found))
    assert all(f"<h2>{title}</h2>" in page for title in ("Plan", "Not in the runbook", "Final state"))
    assert "Drain NODE1" in page and "2026-12-20" in page


def test_report_shows_names_as_text(found: Runbook) -> None:
    page = HtmlPage("".join(runbook_html(replace(found, title="<b>x</b>", left_out=("<b>y</b>",)))))
    assert "b" not in page.tags
    assert "Runbook: <b>x</b>" in page.text and "<b>y</b>" in page.text


@pytest.fixture
def script(found: Runbook, tmp_path: Path) -> Iterator[Path]:
    """Write the script to a file."""
    path = tmp_path / "night.ps1"
    path.write_bytes((MARK + runbook_script(found, path.name)).encode())
    yield path


@pytest.mark.slow
def test_script_parameters_bind(script: Path) -> None:
    text = script.read_text("utf-8-sig")
    check_powershell(text, "2019")
    assert "Anna\u2019\u2019s [1]" in text
    assert "'*-Cluster*:CimSession' = $Cluster" in text, "or sets and rules of this computer's cluster would change"


def test_transcript_is_compared_with_the_forecast(
    night: tuple[Path, Rehearsal], tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    transcript = tmp_path / "transcript.txt"
    transcript.write_text("2026-12-24T22:00:00  Step 1 done after 31 s: Migrate\n", encoding="utf-8")
    assert main(["runbook", str(night[0]), "--compare", str(transcript)]) == 0
    assert "They took 31" in capsys.readouterr().out


def test_no_node_is_evicted_with_vms_on_it() -> None:
    cluster = Cluster(lab_record(guest(), profile=PROFILES["2019"]))
    installs = [step for *_, step in maintenance_steps(UpgradeNodes(), cluster) if step.title.startswith("Install")]
    assert [f"Assert-Drained 'NODE{row}'" in step.before[0] for row, step in enumerate(installs, 1)] == [True, True]
    assert "Assert-Drained 'NODE2'" in step_of(EvictNode(NODE2), cluster).before


def test_script_expects_no_state_for_a_quarantined_node() -> None:
    """Sources disagree about the state shown, so checking for one could stop the script by mistake."""
    step = step_of(ClearQuarantine(NODE2), Cluster(lab_record(profile=PROFILES["2019"])))
    assert step.before == ()
    assert "-ClearQuarantine" in step.run[0]
    assert "Up" in step.after[0]


def test_an_upgrade_installs_the_next_release_instead_of_restarting_nodes(tmp_path: Path) -> None:
    waits = (SetNotes(VM, f"{number}") for number in range(4))
    path, _ = kept(tmp_path, UpgradeNodes(offline_seconds=1.0), *waits, UpdateFunctionalLevel())
    found = runbook_of(path)
    assert [step.title for step in found.steps[:4]] == [
        "Drain NODE1",
        "Install Windows Server 2022 on NODE1",
        "Drain NODE2",
        "Install Windows Server 2022 on NODE2",
    ]
    evict, _, what, by_hand, add = found.steps[1].run
    assert "Remove-ClusterNode -Name 'NODE1' -Force" in evict
    assert "Add-ClusterNode -Name 'NODE1' -NoStorage" in add
    assert what.startswith("# Install Windows Server 2022 on NODE1, with the domain")
    assert by_hand == "Wait-ByHand"
    assert (found.steps[-1].title, found.platform) == ("Update the cluster functional level", "2019")


def test_transcript_keeps_its_own_steps_when_the_lab_has_moved_on(found: Runbook) -> None:
    entry = "2026-12-24T22:00:00  Step 2 begins: Drain {} (forecast: 9 s)"
    assert len(compare_transcript(found, entry.format("NODE2"))) == found.last_number
    (step,) = compare_transcript(found, entry.format("NODE7"))
    assert (step.title, step.forecast_seconds) == ("Drain NODE7", 9.0)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "values"),
    [
        ("hyperconverged", {"nodes": (3, 0), "repair_speed": RepairSpeed.HIGH}),
        ("hyperconverged", {"nodes": (1,), "waits_for_repair": False}),
        ("todays-business", {"nodes": (0,), "live_migrates_all": True, "simultaneous_migrations": 4}),
        ("small-business", {"nodes": (0,), "turns_off_balancing": True}),
    ],
)
def test_runbook_of_a_plan_has_its_times_and_is_that_of_its_rehearsal(name: str, values: dict[str, Any]) -> None:
    world = new_world(sample(name), 3)
    forecast = plan_maintenance(world, MaintenanceChoices(start_ns=10 * MINUTE_NS, **values), stages=())
    requests = requests_of(world.cluster, forecast.choices)
    planned = runbook_of_plan(saved_world.snapshot(world), forecast.start_ns, requests)

    assert [step.title for step in planned.steps[: len(requests) - 1]] == [
        one.title(world.cluster) for one in requests[:-1]
    ]
    assert planned.seconds == pytest.approx(forecast.night.seconds)
    for node, phase in product(forecast.night.nodes, NightStep):
        steps = (step for step in planned.steps if step.phase is phase and node.name in step.nodes)
        assert sum(step.forecast.seconds for step in steps) == pytest.approx(node.seconds_of(phase))
    commands = [LoggedRequest(number, forecast.start_ns, one) for number, one in enumerate(requests)]
    # Only the plan knows that its settings are for one night.
    assert (planned.steps[-1].title == SET_BACK_TITLE) == (len(requests) > 1)
    steps_of_lab = tuple(
        replace(step, run=tuple(line for line in step.run if not line.startswith("Save-Setting")))
        for step in planned.steps
        if step.title != SET_BACK_TITLE
    )
    rehearsal = replay_as_runbook(world, commands, forecast.night.end_ns)
    assert rehearsal == replace(planned, rehearsed="", steps=steps_of_lab)


def test_forecast_of_a_step_leaves_out_its_time_in_the_queue() -> None:
    world = new_world(lab_record(*(guest(number) for number in range(3))), 1)
    commands = [LoggedRequest(vm, 0, LiveMigrate(vm, NODE2, queue=True)) for vm in world.cluster.vms]
    seconds = [step.forecast.seconds for step in replay_as_runbook(world, commands, 60 * MINUTE_NS).steps]
    assert seconds == pytest.approx([seconds[0]] * 3, rel=0.2)


def test_runbook_of_a_plan_names_its_window_and_when_a_drain_has_to_begin() -> None:
    state = saved_world.snapshot(new_world(lab_record(guest(), profile=PROFILES["2019"]), 1))
    request = PatchNodes((NODE1,), install_seconds=600.0, restart_seconds=300.0, protected=(VM,))
    planned = runbook_of_plan(state, 0, [request], end_ns=60 * MINUTE_NS)
    latest = f"00:{int(60 - planned.seconds / 60):02d}"
    assert [step.begin_by for step in planned.steps if step.begin_by] == [latest]
    for text in runbook_files(planned, Path("night.ps1")).values():
        for words in ("Sat 00:00 to Sat 01:00", f"begin by {latest}", "must not be interrupted", "Without -Work"):
            assert words.encode() in text
        assert b"as rehearsed" not in text


def test_simulated_failure_of_a_plan_never_gets_into_a_runbook(tmp_path: Path) -> None:
    usual = PatchNodes((NODE1,), restart_seconds=60.0, restart_timeout_seconds=120.0)
    failing = replace(usual, stays_down=(NODE1,))
    state = saved_world.snapshot(new_world(lab_record(guest(), profile=PROFILES["2019"]), 1))
    assert runbook_of_plan(state, 0, [failing]) == runbook_of_plan(state, 0, [usual])
    rehearsed = runbook_of(kept(tmp_path, SetNotes(VM, "first"), failing)[0])
    assert (len(rehearsed.steps), rehearsed.final_checks[0]) == (1, "Assert-Node 'NODE1', 'NODE2' Up")
    assert "rehearsed with a simulated failure" in rehearsed.left_out[0]
    with pytest.raises(LabError, match=r"maintenance doesn't complete\. NODE1 wasn't back"):
        runbook_of_plan(state, 0, [replace(usual, restart_timeout_seconds=30.0)])


@pytest.mark.parametrize(
    ("requests", "expected"),
    [
        ((CrashNode(NODE2),), ["'NODE1', 'NODE2', 'NODE3' Up"]),
        ((CrashNode(NODE2), CrashNode(NODE1), CrashNode(NodeId(2))), ["'NODE1', 'NODE2', 'NODE3' Up"]),
        ((PauseNode(NODE2), CrashNode(NODE2)), ["'NODE1', 'NODE3' Up", "'NODE2' Paused"]),
        ((StopClusterService(NODE2), CrashNode(NODE1)), ["'NODE1', 'NODE3' Up", "'NODE2' Down"]),
    ],
)
def test_final_check_expects_no_simulated_failure(requests: tuple[Request, ...], expected: list[str]) -> None:
    commands = [LoggedRequest(number, number * MINUTE_NS, one) for number, one in enumerate(requests)]
    found = replay_as_runbook(new_world(record_of(), 1), commands, 10 * MINUTE_NS)
    checks = [one.removeprefix("Assert-Node ") for one in found.final_checks if one.startswith("Assert-Node")]
    assert checks == expected
    assert "in the lab, after a simulated failure" in "".join(runbook_html(found))


def test_script_waits_longer_for_vms_that_take_hours_to_move_back(found: Runbook) -> None:
    step = next(step for step in found.steps if step.phase is NightStep.MOVE_BACK)
    assert (step.patience_minutes, with_forecast(step, StepForecast(7_200.0)).patience_minutes) == (60, 360)
