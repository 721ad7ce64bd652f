"""A PowerShellSource on a simulation: what its readings say, its pace, and what it survives."""

import queue
import sys
import threading
from collections import Counter
from contextlib import closing
from itertools import pairwise
from math import inf

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.inventory.collector import CollectorStep, ReadingObstacle, obstacle_error
from hvgui.exchange.recording.live_readings import FullReading, LightReading, MeasuredLoads, NoAnswerCause
from hvgui.exchange.recording.source import Connecting, ConnectionTrouble, SourceMessage, TroubleKind
from hvgui.real_cluster.powershell.full_reading_plan import FullReadingPlan
from hvgui.real_cluster.powershell.protocol import Part
from hvgui.real_cluster.powershell.script_process import ScriptProcess
from hvgui.real_cluster.powershell.source import PowerShellSource
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.lifecycle import ShutDownVm
from tests.harness.real_cluster.scripted_cluster import ScriptedCluster, small_record
from tests.harness.real_cluster.simulated_wmi import DENIED, RAW, UNREACHABLE

HV01, HV02, HV03 = map(NodeId, range(3))
RECORD = small_record()


@pytest.fixture
def cluster() -> ScriptedCluster:
    return ScriptedCluster(SimulatedCluster(RECORD))


def vm_on(node: NodeId):
    return next(vm for vm in RECORD.vms if vm.owner == node and vm.is_running)


def assert_true(cluster: ScriptedCluster, reading: LightReading) -> None:
    truth = cluster.wmi.truth
    assert (reading.nodes, len(reading.vms)) == (truth.nodes, len(truth.vms))
    # Addresses are only read once a minute.
    # The simulation shows a boot as Starting, with an uptime. A real VM is Running by then.
    true_vms = (replace(vm, started_ms=None) if vm.state is VmState.STARTING else vm for vm in truth.vms)
    assert {replace(vm, addresses=None) for vm in reading.vms} == {replace(vm, addresses=None) for vm in true_vms}


def pauses_ms(cluster: ScriptedCluster, computer: str, part: Part) -> list[int]:
    times = [time_ms for time_ms, one in cluster.asked if (one.computer, one.part) == (computer, part)]
    return [later - earlier for earlier, later in pairwise(times)]


def silences(reading: LightReading) -> list[NoAnswerCause | None]:
    return [node.silence for node in reading.nodes]


# Readings


def test_collector_that_ends_before_the_first_light_reading_needs_no_outline(cluster: ScriptedCluster) -> None:
    assert cluster.source.origin.cluster == "practice"
    reading = cluster.start()
    assert [type(message) for message in cluster.messages] == [Connecting, FullReading, Connecting, LightReading]
    assert cluster.messages[2] == Connecting("")
    assert cluster.source.origin.cluster == "PRACTICE"
    assert_true(cluster, reading)
    assert (reading.volumes, reading.witness_is_online) == (cluster.wmi.truth.volumes, True)
    assert np.isnan(reading.loads.node_cpu_share).all(), "A rate takes two readings."


def test_loads_are_those_of_the_simulation_although_counters_wrap(cluster: ScriptedCluster) -> None:
    cluster.start()
    truths = [(cluster.read(), cluster.wmi.truth)[1] for _ in range(4)][-2:]
    reading = cluster.readings[-1]
    rows = [[vm.id for vm in truths[-1].vms].index(vm.id) for vm in reading.vms]
    for name in MeasuredLoads.__struct_fields__:
        is_rate = name.endswith(("per_second", "iops", "cpu_share"))
        expected = np.mean([getattr(truth.loads, name) for truth in truths[0 if is_rate else 1 :]], axis=0)
        expected = expected[rows] if name.startswith("vm_") else expected
        if name == "vm_demand_bytes":
            expected[reading.loads.vm_assigned_bytes == 0] = 0
        tolerance = {"vm_cpu_share": 0.006, "vm_iops": 0.11}.get(name, 0)
        np.testing.assert_allclose(getattr(reading.loads, name), expected, 0.02, tolerance, err_msg=name)


@pytest.mark.slow
def test_drain_is_never_an_outage_and_each_job_has_its_true_times_and_one_blackout(cluster: ScriptedCluster) -> None:
    cluster.start()
    cluster.simulated.apply(DrainNode(HV02))
    cluster.pass_seconds(120)
    states = {vm.id: vm.state for vm in cluster.readings[0].vms}
    for reading in cluster.readings:
        assert ({vm.id: vm.state for vm in reading.vms}, len(reading.vms)) == (states, len(states))
    reading, truth = cluster.read(), cluster.wmi.truth
    assert_true(cluster, reading)
    assert reading.nodes[HV02].drain is DrainState.COMPLETED
    assert len(truth.jobs) > 1
    assert [replace(job, key="") for job in reading.jobs] == [replace(job, key="") for job in truth.jobs]
    logged = sorted((one.vm, one.time_ms) for reading in cluster.readings for one in reading.logged)
    assert logged == sorted((job.vm, job.started_ms + job.elapsed_ms) for job in truth.jobs)
    assert {job.vm for reading in cluster.readings for job in reading.jobs if job.counters} == {vm for vm, _ in logged}


def test_lingering_job_keeps_its_start_and_gives_no_blackout_to_the_next_move(cluster: ScriptedCluster) -> None:
    vm = vm_on(HV02)
    for target in (HV03, HV02):
        cluster.simulated.apply(LiveMigrate(vm.id, target))
        for _ in range(12):
            cluster.simulated.advance(5)
            cluster.wmi.refresh()
    reading = cluster.start()
    assert {job.started_ms for job in reading.jobs} == {job.started_ms for job in cluster.wmi.truth.jobs}
    assert len(reading.jobs) == 2
    cluster.wmi.failures["HV02", "Log"] = UNREACHABLE
    cluster.simulated.apply(LiveMigrate(vm.id, HV03))
    cluster.pass_seconds(60)
    assert any(question.part is Part.LOG for _, question in cluster.asked)
    assert [reading.logged for reading in cluster.readings if reading.logged] == []


def test_job_other_than_a_migration_gets_its_vm(cluster: ScriptedCluster) -> None:
    cluster.start()
    cluster.pass_seconds(4)
    vm = vm_on(HV01)
    cluster.simulated.apply(ShutDownVm(vm.id))
    cluster.pass_seconds(90)
    (job,) = cluster.read().jobs
    assert (job.kind, job.vm, job.state) == (TaskKind.SHUT_DOWN, vm.guid.lower(), TaskState.SUCCEEDED)


@pytest.mark.slow
def test_crash_of_the_node_with_the_clusters_name_leaves_no_gap(cluster: ScriptedCluster) -> None:
    cluster.start()
    cluster.simulated.apply(CrashNode(HV01))
    for _ in range(70):
        assert_true(cluster, cluster.read())
    assert cluster.troubles == []
    assert all(vm.node != "HV01" for vm in cluster.readings[-1].vms if vm.state is VmState.RUNNING)


def test_account_that_only_sees_roles_gets_them_and_is_refused_once(cluster: ScriptedCluster) -> None:
    cluster.wmi.failures = {(node.name, start): DENIED for node in RECORD.nodes for start in ("Msvm", "Win32")}
    cluster.start()
    cluster.pass_seconds(130)
    reading = cluster.read()
    assert silences(reading) == [NoAnswerCause.DENIED] * 3
    assert set(reading.vms) == {
        replace(vm, name="", heartbeat=None, started_ms=None, addresses=None) for vm in cluster.wmi.truth.vms
    }
    assert np.isnan(reading.loads.vm_cpu_share).all()
    assert pauses_ms(cluster, "HV01", Part.STATES) == []


def test_failed_query_only_costs_its_own_values(cluster: ScriptedCluster) -> None:
    cluster.start()
    cluster.simulated.apply(LiveMigrate(vm_on(HV01).id, HV02))
    (job,) = cluster.read().jobs
    cluster.wmi.failures = {("HV01", start): UNREACHABLE for start in ("Msvm_MigrationJob", RAW + "Counters")}
    cluster.pass_seconds(20)
    reading = cluster.read()
    assert silences(reading) == [None] * 3
    assert [one.key for one in reading.jobs] == [job.key], "A job that is missing would count as lost."
    assert reading.loads.node_cpu_share[HV01] > 0
    rows = [row for row, vm in enumerate(reading.vms) if vm.node == "HV01" and vm.state is VmState.RUNNING]
    assert rows
    assert np.isnan(reading.loads.vm_iops[rows]).all()


# Pace


def test_nodes_of_a_move_are_read_every_second_and_the_others_as_usual(cluster: ScriptedCluster) -> None:
    cluster.start()
    cluster.simulated.apply(LiveMigrate(vm_on(HV01).id, HV02))
    cluster.pass_seconds(90)
    for node in ("HV01", "HV02"):
        assert (min(pauses_ms(cluster, node, Part.STATES)), pauses_ms(cluster, node, Part.STATES)[-1]) == (1_000, 5_000)
    assert min(pauses_ms(cluster, "HV03", Part.STATES)) == 5_000
    assert min(pauses_ms(cluster, "HV01", Part.LOADS)) == 10_000
    assert all(silences(reading) == [None] * 3 for reading in cluster.readings)


def test_slow_node_is_asked_less_often_and_is_not_silent(cluster: ScriptedCluster) -> None:
    cluster.delay_ms = lambda question: 6_000 * (question.computer == "HV02")
    cluster.start()
    cluster.pass_seconds(120)
    assert pauses_ms(cluster, "HV02", Part.STATES)[-2:] == [30_000, 30_000]
    assert pauses_ms(cluster, "HV01", Part.STATES)[-2:] == [5_000, 5_000]
    assert all(silences(reading) == [None] * 3 for reading in cluster.readings)


def test_stalled_counters_do_not_hold_up_states(cluster: ScriptedCluster) -> None:
    cluster.start()
    cluster.pass_seconds(12)
    cluster.delay_ms = lambda question: 100_000 * (question.part is Part.LOADS)
    cluster.pass_seconds(40)
    reading = cluster.read()
    assert set(pauses_ms(cluster, "HV01", Part.STATES)) == {5_000}
    assert len(pauses_ms(cluster, "HV01", Part.LOADS)) == 2, "An open question isn't repeated."
    assert np.isnan(reading.loads.node_cpu_share).all()
    assert_true(cluster, reading)


def test_node_is_silent_while_its_answer_is_overdue_and_another_answers_for_the_cluster(
    cluster: ScriptedCluster,
) -> None:
    cluster.start()
    cluster.delay_ms = lambda question: 30_000 * (question.computer in ("HV01", "practice"))
    cluster.pass_seconds(15)
    late = cluster.readings[-1]
    assert silences(late) == [NoAnswerCause.NO_ANSWER, None, None]
    assert {vm.name for vm in late.vms if vm.node == "HV01"} == {""}
    assert all(reading.cluster_answers for reading in cluster.readings)
    cluster.delay_ms = lambda _: 0
    cluster.pass_seconds(25)
    assert_true(cluster, cluster.read())


@pytest.mark.slow
def test_full_readings_are_hourly_or_on_request_with_history_once_a_day(cluster: ScriptedCluster) -> None:
    cluster.start()
    for _ in range(45):
        cluster.source.read_fully()
        cluster.pass_seconds(1)
    cluster.pass_seconds(60)
    for _ in range(50):
        cluster.jump_clock(1_800_000)
        cluster.read()
    times = [time_ms for time_ms, _, _ in cluster.collected]
    assert [(later - earlier) // 30_000 for earlier, later in pairwise(times)] == [1, 1, 121] + [120] * 24
    assert [row for row, (_, _, options) in enumerate(cluster.collected) if options.reads_history] == [0, 26]


@pytest.mark.parametrize(
    ("is_urgent", "has_succeeded", "rest_seconds"), [(False, True, 1_500), (True, True, 30), (True, False, 1_500)]
)
def test_only_a_waiting_step_shortens_the_rest_after_a_full_reading(is_urgent, has_succeeded, rest_seconds) -> None:
    plan, ended_ms = FullReadingPlan(), 500_000
    plan.begin(0)
    plan.request(is_urgent=is_urgent)
    plan.request()
    plan.end(ended_ms, has_succeeded=has_succeeded)
    due_ms = ended_ms + 1_000 * rest_seconds
    assert (plan.begin(due_ms - 1), plan.begin(due_ms) is not None) == (None, True)
    plan.end(due_ms + 500_000, has_succeeded=True)
    plan.request()
    assert plan.begin(due_ms + 600_000) is None


def test_new_role_without_a_vm_leads_to_one_full_reading(cluster: ScriptedCluster) -> None:
    cluster.start()
    cluster.garble = lambda _, line: line.replace(b'"Roles":[', b'"Roles":[{"Name":"New","State":0},')
    cluster.pass_seconds(120)
    assert len(cluster.collected) == 2


# Survival


def test_lost_cluster_is_reported_and_comes_back(cluster: ScriptedCluster) -> None:
    cluster.start()
    cluster.wmi.failures = {(node.name, ""): UNREACHABLE for node in RECORD.nodes}
    cluster.source.read_fully()
    cluster.pass_seconds(60)
    lost = cluster.readings[-1]
    assert (lost.cluster_answers, lost.vms, silences(lost)) == (False, (), [NoAnswerCause.NO_ANSWER] * 3)
    assert {(trouble.kind, trouble.is_final) for trouble in cluster.troubles} == {(TroubleKind.LOST, False)}
    assert len(cluster.collected) == 1
    del cluster.wmi.failures["HV03", ""]
    assert [cluster.read().cluster_answers for _ in range(2)][-1]
    assert cluster.collected[-1][1] == "HV03"


def test_dead_powershell_is_restarted_ever_more_slowly(cluster: ScriptedCluster) -> None:
    cluster.start()
    for _ in range(8):
        cluster.output(1)
        assert_true(cluster, cluster.read())
    assert [(later - earlier) // 1000 - 1 for earlier, later in pairwise(cluster.started_ms)] == [
        1,
        2,
        4,
        8,
        16,
        32,
        60,
        60,
    ]
    assert set(cluster.troubles) == {
        ConnectionTrouble(
            TroubleKind.POWERSHELL_ENDED,
            "The PowerShell that reads PRACTICE has exited with code 1. hvgui is restarting it.",
        )
    }


def test_hanging_powershell_is_replaced(cluster: ScriptedCluster) -> None:
    cluster.start()
    cluster.delay_ms = lambda _: inf if len(cluster.started_ms) == 1 else 0
    cluster.pass_seconds(135)
    assert (
        max(
            Counter(
                (one.computer, one.part)
                for time_ms, one in cluster.asked
                if cluster.started_ms[0] < time_ms < cluster.started_ms[1]
            ).values()
        )
        == 1
    )
    assert "has stopped responding" in cluster.troubles[-1].sentence
    assert_true(cluster, cluster.read())


@pytest.mark.parametrize("jump_ms", [8 * 3_600_000, -3_600_000])
def test_answers_from_before_sleep_or_a_new_clock_do_not_count(cluster: ScriptedCluster, jump_ms: int) -> None:
    cluster.start()
    cluster.delay_ms = lambda _: 2_000
    cluster.pass_seconds(5)
    cluster.delay_ms = lambda _: 0
    cluster.simulated.apply(LiveMigrate(vm_on(HV01).id, HV02))
    cluster.simulated.advance(60)
    cluster.jump_clock(jump_ms)
    reading = cluster.read()
    assert_true(cluster, reading)
    assert np.isnan(reading.loads.vm_iops[reading.loads.vm_assigned_bytes > 0]).all() or jump_ms < 0
    assert (cluster.troubles, len(cluster.started_ms)) == ([], 1)


def test_bad_line_is_skipped_and_its_question_is_asked_again(cluster: ScriptedCluster) -> None:
    cluster.start()
    cluster.garble = lambda one, line: line[:40] + b"\n" if (one.computer, one.part) == ("HV02", Part.STATES) else line
    assert silences(cluster.read()) == [None, NoAnswerCause.NO_ANSWER, None]
    sentence = "An answer from PowerShell was skipped because it isn't valid JSON."
    assert cluster.troubles == [ConnectionTrouble(TroubleKind.BAD_LINE, sentence)]
    cluster.garble = lambda _, line: line
    cluster.read()
    assert_true(cluster, cluster.read())


def fail_to_collect(*_: object) -> bytes:
    raise obstacle_error("practice", ReadingObstacle.NO_TOOLS)


@pytest.mark.slow
def test_light_readings_go_on_when_a_later_full_one_fails(cluster: ScriptedCluster, monkeypatch) -> None:
    cluster.start()
    monkeypatch.setattr(cluster, "collect", fail_to_collect)
    cluster.source.read_fully()
    cluster.pass_seconds(100)
    assert [(trouble.kind, trouble.is_final) for trouble in cluster.troubles] == [(TroubleKind.FULL_READING, False)]
    assert_true(cluster, cluster.read())


# Failures to connect


def final_trouble(cluster: ScriptedCluster) -> ConnectionTrouble:
    cluster.source.start(lambda _: None)
    cluster.pass_seconds(125)
    (trouble,) = cluster.troubles
    assert (trouble.is_final, cluster.messages[-1], len(cluster.started_ms)) == (True, trouble, 1)
    assert " practice" in trouble.sentence
    return trouble


@pytest.mark.parametrize(
    ("number", "kind", "remedy"),
    [
        ("80070005", TroubleKind.DENIED, "Run as administrator"),
        ("803381b9", TroubleKind.NOT_FOUND, "Check the name"),
        ("8004100e", TroubleKind.NOT_FOUND, "Enter the name"),
        ("80338126", TroubleKind.NO_REMOTING, "Enable-PSRemoting"),
        ("803381bb", TroubleKind.NO_REMOTING, "instead of an IP address"),
        ("80041017", TroubleKind.TOO_OLD, "Import the cluster"),
        ("800706d9", TroubleKind.OTHER, "Check that the Cluster service"),
        ("80338111", TroubleKind.OTHER, "MaxEnvelopeSizekb"),
    ],
)
def test_refused_first_question_names_cause_and_remedy(cluster: ScriptedCluster, number, kind, remedy) -> None:
    cluster.wmi.failures["HV01", ""] = {"id": f"HRESULT 0x{number},GetCimInstanceCommand", "message": "Ошибка.\r\n"}
    trouble = final_trouble(cluster)
    assert (trouble.kind, remedy in trouble.sentence) == (kind, True)
    assert trouble.sentence.endswith(f"Windows reported: Ошибка (0x{number.upper()}).")


def test_old_release_missing_tools_and_no_answer_end_connecting(monkeypatch) -> None:
    old, without_tools, mute = (ScriptedCluster(SimulatedCluster(RECORD)) for _ in range(3))
    old.garble = lambda _, line: line.replace(b'"MajorVersion":10', b'"MajorVersion":6')
    monkeypatch.setattr(without_tools, "collect", fail_to_collect)
    mute.delay_ms = lambda _: inf
    kinds = [final_trouble(cluster).kind for cluster in (old, without_tools, mute)]
    assert kinds == [TroubleKind.TOO_OLD, TroubleKind.NO_TOOLS, TroubleKind.NO_REMOTING]


def threaded(
    program: str, name: str = "OFFICE", **replaced
) -> tuple[PowerShellSource, queue.SimpleQueue[SourceMessage]]:
    """Start a source with its threads, and with a Python program in the place of PowerShell."""
    command = [sys.executable, "-S", "-c", f"import sys\n{program}"]
    source = PowerShellSource(name, start_script=lambda output: ScriptProcess(command, output), **replaced)
    messages: queue.SimpleQueue[SourceMessage] = queue.SimpleQueue()
    source.start(messages.put)
    return source, messages


@pytest.mark.parametrize(
    ("name", "program", "kind"),
    [
        ("OFFICE", "sys.exit(7)", TroubleKind.CONSTRAINED),
        ("OFFICE", "sys.exit('See about_Execution_\\nPolicies')", TroubleKind.SCRIPTS_BLOCKED),
        ("OFFICE", "sys.exit(99)", TroubleKind.POWERSHELL_ENDED),
        ("a; Stop-VM", "", TroubleKind.NOT_FOUND),
    ],
)
def test_powershell_that_does_not_start_is_explained(name: str, program: str, kind: TroubleKind) -> None:
    source, messages = threaded(program, name)
    with closing(source):
        while not isinstance(trouble := messages.get(timeout=60), ConnectionTrouble):
            pass
    assert (trouble.kind, trouble.is_final) == (kind, True)


def test_closing_ends_the_script_and_a_running_collector() -> None:
    has_begun = threading.Event()

    def endless_collector(_host, _options, told) -> bytes:
        has_begun.set()
        while True:
            told(CollectorStep(1, 2, "HV1"))

    answer = '{"ask":1,"rows":{"Nodes":[{"Name":"HV1"}],"Roles":[]}}'
    source, _ = threaded(f"input(); print({answer!r}, flush=True); sys.stdin.read()", collector=endless_collector)
    with closing(source):
        assert has_begun.wait(60)
    assert [thread.name for thread in threading.enumerate() if thread.name.startswith("hvgui-")] == []


@pytest.mark.parametrize(("managers", "silence"), [([{"Name": "vmms"}], None), ([], NoAnswerCause.NO_ANSWER)])
def test_node_without_vms_only_answers_if_hyper_v_lists_its_service(
    cluster: ScriptedCluster, managers, silence
) -> None:
    cluster.start()
    cluster.wmi.failures = {("HV02", "Msvm_VirtualSystemManagementService"): managers, ("HV02", "Msvm_"): []}
    reading = cluster.read()
    assert silences(reading) == [None, silence, None]
    assert any("Start the service Hyper-V" in query.sentence for query in reading.unanswered) == (silence is not None)
