"""The public Python API: labs are made, asked, looked at, forked and saved."""

import math
import re
import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest
from msgspec.structs import replace

import hvgui
from hvgui import Lab, RefusedError, WrongRequestError
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.lab.batch.verification import verify
from hvgui.lab.messages.errors import LabError
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.simulation.figures import MetricsRecorder
from tests.harness.lazy_imports import needs_lazy_imports

pytestmark = pytest.mark.usefixtures("first_sample")


@pytest.fixture
def lab() -> Lab:
    return Lab.sample("article-lab", seed=7)


@needs_lazy_imports
def test_import_loads_neither_numpy_nor_qt() -> None:
    code = "import sys, hvgui; print([name for name in ('numpy', 'PySide6', 'msgspec') if name in sys.modules])"
    assert subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout == "[]\n"


def test_unknown_name_of_the_package_is_an_attribute_error() -> None:
    with pytest.raises(AttributeError, match="nonsense"):
        hvgui.nonsense  # noqa: B018


def test_nothing_moves_until_time_passes(lab: Lab) -> None:
    move = lab.live_migrate("WEB01", to=lab.nodes["NODE1"])
    assert move.state == "running"
    assert lab.node_of("WEB01").name == "NODE2"
    lab.run_until_idle()
    assert (move.state, move.has_ended, move.has_succeeded) == ("succeeded", True, True)
    assert lab.node_of("WEB01").name == "NODE1"
    assert move.blackout_seconds > 0 and move.sent_bytes > 0 and move.duration_seconds > move.blackout_seconds


def test_fork_leaves_the_lab_as_it_is(lab: Lab) -> None:
    move = lab.live_migrate("WEB01", to="NODE1")
    trial = lab.fork()
    trial.run_until_idle()
    assert trial.tasks[0].state == "succeeded"
    assert move.state == "running"
    assert lab.now_seconds == 0.0


def test_same_seed_has_the_same_events() -> None:
    courses = []
    for _ in range(2):
        lab = Lab.sample("small-business", seed=5)
        lab.crash("HV01")
        lab.run(minutes=5)
        courses.append([(event.time_ns, event.message) for event in lab.events])
    assert courses[0] == courses[1] != []


def test_refusal_carries_problems_and_changes_nothing(lab: Lab) -> None:
    with pytest.raises(RefusedError, match="NODE2") as caught:
        lab.live_migrate("WEB01", to="NODE2")
    assert caught.value.problems[0].remedy
    assert len(lab.tasks) == 0


@pytest.mark.parametrize(
    ("ask", "said"),
    [
        (lambda lab: lab.start("WEB1"), "did you mean 'WEB01'"),
        (lambda lab: lab.vms["WEB1"], "did you mean 'WEB01'"),
        (lambda lab: lab.ask("live-migrat", vm="WEB01"), "live-migrate"),
        (lambda lab: lab.ask("live-migrate", vm="WEB01", to="NODE1", too="NODE2"), "too"),
        (lambda lab: lab.ask("live-migrate", vm="*", to="NODE2"), "ask_each"),
        (lambda lab: lab.ask("cancel-migration", vm="WEB01"), "migrating"),
    ],
)
def test_wrong_names_suggest_the_closest_match(lab: Lab, ask, said: str) -> None:
    with pytest.raises(WrongRequestError, match=said):
        ask(lab)


def test_pattern_asks_for_each_vm() -> None:
    lab = Lab.sample("small-business")
    tasks = lab.ask_each("live-migrate", vm="RDS*", to="HV02", queue=True)
    lab.run_until_idle()
    assert len(tasks) > 1
    assert {task.state for task in tasks if task} == {"succeeded"}


def test_requests_can_be_given_as_records(lab: Lab) -> None:
    vm = lab.vms["WEB01"]
    task = lab.ask(LiveMigrate(vm=VmId(vm.id), to=NodeId(0)))
    assert task is not None and task.record.vm == vm.id
    with pytest.raises(TypeError):
        lab.ask(LiveMigrate(vm=VmId(vm.id), to=NodeId(0)), queue=True)


def test_every_method_names_a_request_that_exists() -> None:
    source = Path(sys.modules["hvgui.simulation.verbs"].__file__ or "").read_text(encoding="utf-8")
    named = re.findall(r'self\.(?:ask|_task|_operation)\("([^"]+)"', source)
    assert len(named) > 20
    assert set(named) <= REQUEST_TYPES.keys()


def test_time_of_day() -> None:
    lab = Lab.new(nodes=2, vms=0)  # a day without guests takes no time
    lab.recorder.figures.wants = lambda _: False  # but figures of it would
    lab.run_until("00:10")
    assert lab.now_seconds == 600
    lab.run(minutes=1)
    lab.run_until("00:10:30")
    assert lab.now_seconds == 86_400 + 630
    with pytest.raises(ValueError, match="25:00"):
        lab.run_until("25:00")


def test_run_until_idle_gives_up(lab: Lab) -> None:
    lab.live_migrate("FS01", to="NODE2")
    with pytest.raises(TimeoutError, match="FS01"):
        lab.run_until_idle(at_most_hours=0.0001)


def test_metrics_are_columns_by_time(lab: Lab) -> None:
    lab.run(minutes=1)
    figures = lab.figures
    assert figures.times_seconds.tolist() == [10, 20, 30, 40, 50, 60]
    assert (figures.node("NODE1")["memory_bytes"] > 0).all()
    assert figures.vm("FS01")["cpu_share"].shape == (6,)


def test_metrics_stay_within_a_size_limit(monkeypatch: pytest.MonkeyPatch, lab: Lab) -> None:
    monkeypatch.setattr("hvgui.simulation.figures.MAX_VALUES", 2_000)
    lab.run(hours=1)
    times = lab.figures.times_seconds
    assert 5 < len(times) < 40
    assert len(set(np.diff(times))) == 1


def test_metrics_of_a_later_vm_begin_with_gaps(lab: Lab) -> None:
    lab.run(seconds=10)
    lab.clone("TEST01", "TEST02")
    lab.run_until_idle()
    lab.run(seconds=10)
    assert math.isnan(lab.figures.vm("TEST02")["cpu_share"][0])
    assert not math.isnan(lab.figures.vm("TEST02")["cpu_share"][-1])
    assert MetricsRecorder().fork().samples == []


def test_lists_print_as_short_tables_with_escaped_names() -> None:
    lab = Lab.new(nodes=2, vms=30)
    printed = repr(lab.vms)
    assert printed.splitlines()[0].split() == ["name", "state", "node", "memory"]
    assert printed.endswith("more")
    record = lab.world.cluster.record()
    lab = Lab(replace(record, vms=(replace(record.vms[0], name="<b>R&D</b>"), *record.vms[1:])))
    assert "<td>&lt;b&gt;R&amp;D&lt;/b&gt;</td>" in lab.vms._repr_html_()
    lab.save_state("<b>R&D</b>")
    assert "save  <b>R&D</b>" in repr(lab.tasks)
    assert "<td>&lt;b&gt;R&amp;D&lt;/b&gt;</td>" in lab.tasks[0]._repr_html_()
    assert repr(lab.vms[:0]) == "(none)"


def test_saved_lab_opens_as_it_was(lab: Lab, tmp_path: Path) -> None:
    lab.live_migrate("WEB01", to="NODE1")
    lab.run(seconds=3)
    lab.save(tmp_path / "night.hvlab")
    again = Lab.open(tmp_path / "night.hvlab")
    assert again.now_seconds == 3.0
    again.run_until_idle()
    lab.run_until_idle()
    assert again.tasks[0].record == lab.tasks[0].record


def test_questions_leave_the_lab_as_it_is(lab: Lab) -> None:
    before = lab.world.cluster.record()
    assert lab.forecast("live-migrate", vm="WEB01", to="NODE1").result == "succeeded"
    assert lab.what_if().outcomes
    assert lab.balance_plan().nodes
    assert lab.validate("network").results
    assert lab.world.cluster.record() == before


@pytest.mark.slow
def test_answers_print_as_short_tables_with_names() -> None:
    lab = Lab.sample("small-business", seed=7)
    assert repr(lab.forecast("live-migrate", vm="DC01", to="HV02")).startswith("Will take about ")
    told = repr(lab.what_if(crashes_only=True)).splitlines()
    assert told[0].split()[0] == "Scenario"
    assert [line.split("  ")[0] for line in told[1:4]] == ["HV01 fails", "HV02 fails", "HV03 fails"]
    assert told[4].startswith(lab.what_if(crashes_only=True).conclusion)
    assert "DC01 and DC02 run together" in told[4]
    plan = lab.balance_plan()
    move = plan.moves[0]
    assert lab.world.cluster.vms[move.vm].name in repr(plan)
    assert "<td>HV01</td>" in plan._repr_html_()
    assert "Validate Network Speed" in lab.validate("network")._repr_html_()


def test_names_in_answers_are_escaped_in_a_notebook() -> None:
    lab = Lab.sample("small-business", seed=7)
    moved = lab.world.cluster.vms[lab.balance_plan().moves[0].vm]
    lab.ask("rename-vm", vm=moved, name="R&D")
    assert "<td>R&amp;D</td>" in lab.balance_plan()._repr_html_()


@pytest.mark.slow
def test_balance_carries_out_its_plan() -> None:
    lab = Lab.sample("small-business", seed=7)
    plan = lab.balance_plan()
    moves = lab.balance()
    assert [(task.record.vm, task.record.target) for task in moves] == [(move.vm, move.target) for move in plan.moves]
    assert all(task.has_succeeded for task in moves)
    assert not lab.balance_plan().moves
    assert repr(lab.balance_plan()).startswith("No migrations needed")


def test_drain_reports_its_outcome_and_the_vms_that_could_not_leave() -> None:
    lab = Lab.sample("small-business", seed=7)
    vm = lab.vms_on("HV01")[0]
    lab.ask("set-owners", vm=vm, possible_owners=["HV01"])
    drain = lab.drain("HV01")
    assert (drain.state, drain.has_ended) == ("running", False)
    lab.run_until_idle()
    assert (drain.state, drain.has_succeeded) == ("failed", False)
    assert f"{vm.name} can't leave HV01 because HV01 is its only possible owner." in drain.message
    assert drain.duration_seconds > 10.0
    assert "drain-node" in repr(drain)


def test_numpy_numbers_are_accepted(lab: Lab) -> None:
    vm = lab.vms[0].name
    for connections in np.arange(3, 5):
        lab.ask("set-clients", vm=vm, connections=connections)
    assert lab.vms[vm].clients.connections == 4


def test_wrong_policy_and_endless_time_are_explained(lab: Lab) -> None:
    with pytest.raises(ValueError, match=r"no policy 'even'\. Available: spread, pack"):
        lab.balance_plan("even")
    with pytest.raises(ValueError, match="Can't let nan seconds pass"):
        lab.run(minutes=float("nan"))


@pytest.mark.filterwarnings("error")
def test_negative_seeds_are_valid(lab: Lab) -> None:
    lab.fork(seed=-3).run(seconds=2)


def test_states_equal_their_strings_and_records_give_their_node(lab: Lab) -> None:
    vm, node, volume = lab.vms["WEB01"], lab.nodes["NODE2"], lab.volumes[0]
    assert (vm.state, node.state, volume.state) == ("running", "up", "direct")  # type: ignore[comparison-overlap]
    assert vm.state is VmState.RUNNING
    assert len({VmState.PAUSED, NodeState.PAUSED}) == 2
    assert vm.node == node == "NODE2"
    assert vm.node != lab.nodes["NODE1"]
    assert vm == lab.world.cluster.vms[vm.id]
    assert vm in lab.vms.where(lambda one: one.node.name == "NODE2")
    coordinator = lab.world.cluster.volumes[volume.id].coordinator
    assert volume.coordinator.name == lab.nodes[coordinator].name
    assert volume.coordinator == coordinator, "a node also stands for its ID"


def test_load_takes_a_scenario_whose_processor_has_the_cores_of_its_model(tmp_path: Path) -> None:
    path = tmp_path / "one.toml"
    path.write_text('seed = 5\n[[node]]\nname = "A"\nprocessor = {model = "xeon-gold-6326", sockets = 1}\n')
    lab = Lab.load(path)
    processor = lab.nodes["A"].processor
    assert (processor.model, processor.sockets, processor.cores_per_socket) == ("Intel Xeon Gold 6326", 1, 16)
    assert lab.world.seed == 5
    path.write_text("nonsense = 1")
    with pytest.raises(LabError, match=r"one\.toml"):
        Lab.load(path)


@pytest.mark.slow(but=["cut-link"])
@pytest.mark.parametrize("do", ["cut-link", "fail-san", "save", "crash-node", "drain-node"])
def test_lab_saved_right_after_a_request_passes_verify(lab: Lab, do: str, tmp_path: Path) -> None:
    keys = {"cut-link": {"node": "NODE1", "network": lab.networks[0]}, "fail-san": {"san": lab.sans[0]}}
    lab.ask(do, **keys.get(do, {"vm": "WEB01"} if do == "save" else {"node": "NODE1"}))
    lab.save(tmp_path / "a.hvlab")
    assert verify(tmp_path / "a.hvlab").difference is None
