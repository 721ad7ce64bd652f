"""A patch night's states, conditions, alarms and record, on three nodes with one VM each."""

from collections.abc import Callable, Iterator
from functools import cache

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import UpdateRun
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.watched_night import TurnPhase
from hvgui.cluster.results.watched_night_text import loose_ends, standing_sentence
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.step_records import RealStepState
from hvgui.exchange.reports.watched_night_report import watched_night_report
from hvgui.lab.attention.told import Told
from hvgui.lab.daily.morning import morning_of
from hvgui.lab.daily.news import telling_of
from hvgui.lab.maintenance.data_sources import usual_times
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.night.checklist import ItemState
from hvgui.real_cluster.following.night.repair_watch import RepairWatch
from hvgui.real_cluster.practice.played_restarts import UPDATES
from hvgui.requests.network.cluster_networks import CutLink
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.membership import StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode, drained_vms
from hvgui.requests.storage.pool import DisableStorageMaintenance, EnableStorageMaintenance
from hvgui.requests.storage.sans import FailPath
from hvgui.requests.vms.lifecycle import TurnOffVm
from tests.harness.real_cluster.patch_night import NightCluster

Begin = Callable[..., NightCluster]


@cache
def record_of(storage: str = "san", platform: str = "2022"):
    return Lab.new(nodes=3, vms=3, memory="256 GB", platform=platform, storage=storage).world.cluster.record()


@pytest.fixture
def begin(tmp_path) -> Iterator[Begin]:
    made = []

    def make(record=None, **plan) -> NightCluster:
        made.append(NightCluster(tmp_path / "night.hvrec", record or record_of(), **plan))
        return made[-1]

    yield make
    for cluster in made:
        cluster.close()


def states(listed) -> dict[str, ItemState]:
    return {condition.title: condition.state for condition in listed.conditions}


@pytest.mark.slow
def test_node_is_done_after_its_restart_and_two_confirmations(begin: Begin) -> None:
    cluster = begin()
    first, second, _ = cluster.names
    cluster.drain(0)
    assert standing_sentence(cluster.night) == f"Patch night: {first} is drained, and 0 of 3 nodes are done."
    assert states(cluster.guidance.of_present)["It hasn't restarted"] is ItemState.AWAITED
    assert states(cluster.guidance.of_present)["Whether a restart is pending"] is ItemState.LATER
    with pytest.raises(LabError, match="in the patch night"):
        cluster.prepare(DrainNode(1))
    assert not cluster.guidance.step.is_due
    early = cluster.prepare(cluster.guidance.step.request)
    assert f"{first} hasn't restarted." in [remark.text for remark in early.news]

    cluster.restarts.begin(first)
    cluster.until_it_says(f"Resume {first}")
    assert all(condition.is_met for condition in cluster.guidance.of_present.conditions)
    assert cluster.guidance.step.is_due
    assert not any(remark.rating.is_trouble for remark in cluster.confirm().news)
    cluster.until_it_says(f"Drain {second}")
    turn = cluster.turn(0)
    assert (turn.restarts, turn.new_updates, turn.stayed_behind, turn.doubts) == (1, UPDATES, (), ())
    assert [type(request) for request in cluster.applied] == [DrainNode, ResumeNode]
    assert not cluster.session.following.what_happened.outages, "The planned restart is no incident."
    assert not cluster.night.alarms
    assert all(event.level is not Level.ERROR for event in cluster.session.live.moment().opening.events)
    with Recording.open(cluster.recording) as recording:
        assert recording.nights() == [cluster.night]


@pytest.mark.slow
def test_stopped_service_is_no_restart_and_a_resume_without_one_is_not_done(begin: Begin) -> None:
    cluster = begin()
    cluster.simulated.apply(DrainNode(1))
    cluster.until_phase(1, TurnPhase.UPDATING)
    assert cluster.simulated.apply(StopClusterService(1)).accepted
    cluster.read(2, seconds=20)
    assert cluster.simulated.apply(StartClusterService(1)).accepted
    cluster.read(2, seconds=20)
    assert cluster.turn(1).restarts == 0
    cluster.simulated.apply(ResumeNode(1, failback=True))
    cluster.until_phase(1, TurnPhase.WAITING)
    assert [turn.node for turn in cluster.night.coming] == [cluster.names[number] for number in (0, 2, 1)]


@pytest.mark.slow
def test_pending_restart_holds_a_node_that_was_said_to_need_none(begin: Begin) -> None:
    cluster = begin()
    name = cluster.names[0]
    cluster.simulated.apply(DrainNode(0))
    cluster.until_phase(0, TurnPhase.UPDATING)
    cluster.simulated.pending_restarts.add(0)
    cluster.decide(lambda watch: watch.waive_restart(name, "ann"))
    assert states(cluster.guidance.of_present)["Whether a restart is pending"] is ItemState.AWAITED
    cluster.until_it_says(f"Restart {name}")
    assert not cluster.guidance.step.why_not, "Resume stays available."
    cluster.confirm()
    cluster.until_phase(0, TurnPhase.DONE)
    assert cluster.turn(0).doubts == cluster.night.decisions[-1].warnings == (f"A restart is pending on {name}.",)
    assert cluster.turn(0).new_updates == ()


@pytest.mark.slow
def test_node_without_the_updates_of_the_others_is_a_loose_end(begin: Begin) -> None:
    cluster = begin()
    name = cluster.names[1]
    cluster.patch(0)
    assert loose_ends(cluster.night) == []
    cluster.drain(1)
    cluster.decide(lambda watch: watch.waive_restart(name, "ann"))
    cluster.until_it_says(f"Resume {name}")
    assert loose_ends(cluster.night) == [f"{name} lacks KB9000001 and KB9000002, which another node got in this night."]


@pytest.mark.slow
def test_night_is_found_again_with_its_vms_after_an_unseen_restart(begin: Begin) -> None:
    cluster = begin()
    name = cluster.names[0]
    own = set(cluster.simulated.world.cluster.vms_on(0))
    cluster.confirm()
    # hvgui ends before any poll has shown the drain.
    cluster.reconnect(lambda: (cluster.pass_unwatched(120), cluster.restarts.begin(name), cluster.pass_unwatched(200)))
    cluster.until_it_says(f"Resume {name}")
    assert own
    assert set(drained_vms(cluster.cluster, 0)) == own
    assert (cluster.turn(0).is_rough, len(cluster.night.unwatched)) == (True, 1)


@pytest.mark.slow
def test_crash_of_a_waiting_node_is_not_its_turn(begin: Begin) -> None:
    cluster = begin()
    cluster.simulated.apply(CrashNode(2))
    cluster.read(2, seconds=15)
    assert cluster.names[2] in cluster.guidance.step.why_not
    cluster.simulated.apply(PowerOnNode(2))
    cluster.until(lambda: not cluster.guidance.step.why_not, seconds=55)
    cluster.simulated.apply(DrainNode(2))
    cluster.until_it_says(f"Update and restart {cluster.names[2]}")
    assert cluster.turn(2).restarts == 0


def test_no_drain_is_offered_while_cluster_aware_updating_runs(begin: Begin) -> None:
    record = record_of()
    cluster = begin(replace(record, gaps=replace(record.gaps, update_run=UpdateRun.RUNNING)))
    assert "Cluster-Aware Updating" in cluster.guidance.step.why_not


@pytest.mark.slow
def test_late_node_missed_window_and_stopped_vm_have_one_alarm_each(begin: Begin) -> None:
    # The plan takes 66 minutes. A drained node is late 17.5 minutes into its 10 for the updates.
    cluster = begin(window_minutes=70)
    cluster.simulated.apply(DrainNode(0))
    vm = next(vm for vm in cluster.simulated.world.cluster.vms.values() if vm.owner == 2)
    cluster.simulated.apply(TurnOffVm(vm.id))
    cluster.read(23, seconds=59)
    subjects = [f"{vm.name} is down", "The patch night will miss its window", f"{cluster.names[0]} is late"]
    assert [alarm.subject for alarm in cluster.session.live.night.alarms] == subjects
    assert cluster.guidance.instruction.rating is Rating.WARNING
    cluster.reconnect()
    assert not cluster.session.live.night.alarms


def test_pool_is_only_repaired_after_two_readings_a_minute_apart_without_a_gap() -> None:
    watch = RepairWatch()

    def repaired_after_reading_at(second: int, *, follows_gap: bool = False) -> int | None:
        watch.on_poll(record_of("direct"), 1000 * second, 1000 * second, follows_gap=follows_gap)
        return watch.repaired_ms

    assert [repaired_after_reading_at(second) for second in (10, 40, 70)] == [None, None, 10_000]
    assert repaired_after_reading_at(200, follows_gap=True) is None


@pytest.mark.slow
def test_next_drain_waits_for_two_healthy_readings_after_the_repair(begin: Begin) -> None:
    cluster = begin(record_of("direct"))
    cluster.patch(0)
    turn = cluster.turn(0)
    assert turn.resumed_ms <= turn.repaired_ms <= turn.done_ms - 60_000
    assert not any(volume.repairs for volume in cluster.simulated.world.cluster.pool.volumes)
    assert not cluster.guidance.step.why_not


@pytest.mark.slow
def test_2016_needs_a_command_before_the_restart_and_another_before_the_return(begin: Begin) -> None:
    cluster = begin(record_of("direct", "2016"))
    name = cluster.names[0]

    def commands() -> list:
        return [condition.command for condition in cluster.guidance.of_present.conditions if condition.command]

    cluster.simulated.apply(DrainNode(0))
    cluster.until(lambda: cluster.turn(0).drained_ms and commands())
    assert (cluster.says, commands()) == (f"Don't restart {name} yet", [EnableStorageMaintenance(0)])
    assert cluster.simulated.apply(EnableStorageMaintenance(0)).accepted
    cluster.until_it_says(f"Update and restart {name}")
    cluster.restarts.begin(name)
    cluster.until(commands)
    assert commands() == [DisableStorageMaintenance(0)]


@pytest.mark.slow
def test_night_that_ends_early_leaves_a_report_times_and_a_line_for_the_morning(begin: Begin) -> None:
    cluster = begin()
    first, second, _ = cluster.names
    cluster.patch(0)
    cluster.decide(lambda watch: watch.end_after(second, "<bob>"))
    cluster.decide(lambda watch: watch.end_after("", "<bob>"))
    cluster.drain(1)
    cluster.decide(lambda watch: watch.end_after(second, "<bob>"))
    cluster.restarts.begin(second)
    cluster.until_it_says(f"Restart {second} again")
    cluster.restarts.begin(second)
    cluster.until_it_says(f"Resume {second}")
    cluster.confirm()
    cluster.until(lambda: cluster.night.end is not None)
    night = cluster.night
    assert [turn.restarts for turn in night.turns] == [1, 2, 0]

    page = watched_night_report(night, cluster.simulated.now_ms, cluster.session.present.window_clock.moment)
    for text in ("2 of 3 nodes are done", "&lt;bob&gt;", ", ".join(UPDATES), f"Drain {first}", "Not begun"):
        assert text in page
    cluster.read(2)
    (past,) = cluster.cluster.readings.nights
    assert past.turns[0].seconds_of(NightStep.RESTART) == (night.turns[0].back_ms - night.turns[0].left_ms) / 1000
    assert all(usual.night for usual in usual_times(cluster.cluster))

    morning = morning_of(str(cluster.recording), lambda _: None)
    telling = telling_of(morning, Told(), cluster.simulated.now_ms)
    assert "2 of 3 nodes are done" in telling.report.patch_night.text
    assert telling_of(morning, telling.if_delivered, cluster.simulated.now_ms).report.patch_night is None


def texts_of(proposal) -> str:
    return " ".join(remark.text for remark in proposal.news)


@pytest.mark.slow
def test_path_that_another_node_loses_during_the_updates_is_found_unasked(begin: Begin) -> None:
    cluster = begin()
    cluster.drain(0)
    assert cluster.simulated.apply(FailPath(1, 0)).accepted
    cluster.read(3, seconds=50)
    instruction = cluster.guidance.instruction
    assert (instruction.sentence, instruction.rating) == (f"Don't restart {cluster.names[0]} yet", Rating.WARNING)


@pytest.mark.slow
@pytest.mark.parametrize("was_down_before", [False, True])
def test_node_without_a_network_is_resumed_without_its_vms(begin: Begin, *, was_down_before: bool) -> None:
    record = record_of()
    network = record.vms[0].adapters[0].network
    links = tuple(replace(link, up=not was_down_before or link.key != (0, network)) for link in record.links)
    vms = tuple(vm for vm in record.vms if vm.owner != 0 or not was_down_before)
    cluster = begin(replace(record, links=links, vms=vms))
    name = cluster.names[0]
    cluster.drain(0)
    cluster.restarts.begin(name)
    cluster.until_it_says(f"Wait until {name} is back")
    cluster.simulated.apply(CutLink(0, network))
    if was_down_before:
        cluster.until_it_says(f"Resume {name}")
        return
    cluster.until_it_says(f"Check {name} before you resume it")
    assert not cluster.guidance.step.is_due
    said = texts_of(cluster.confirm())
    assert f"without failback, because its VMs can't all return. {record.networks[network].name}" in said
    assert cluster.applied[-1] == ResumeNode(0)
    cluster.until_phase(0, TurnPhase.DONE)


@pytest.mark.slow
def test_node_whose_hyper_v_is_silent_is_not_due_but_can_be_resumed(begin: Begin) -> None:
    cluster = begin()
    name = cluster.names[0]
    cluster.drain(0)
    cluster.restarts.begin(name)
    cluster.until_it_says(f"Resume {name}")
    cluster.simulated.silence(name)
    cluster.until_it_says(f"Wait before you resume {name}")
    assert f"can't all return. {name} doesn't answer" in texts_of(cluster.confirm())
    assert cluster.applied[-1] == ResumeNode(0)
    assert cluster.settle().state is RealStepState.DONE


@pytest.mark.slow
def test_vm_that_was_stopped_for_a_restart_makes_the_next_drain_amber(begin: Begin) -> None:
    record = record_of()
    vm = next(vm for vm in record.vms if vm.owner == 0)
    cluster = begin(replace(record, vms=tuple(replace(one, highly_available=one is not vm) for one in record.vms)))
    cluster.simulated.apply(TurnOffVm(vm.id))
    cluster.read()
    assert not cluster.guidance.offered_starts, "Its node has yet to restart."
    cluster.patch(0)
    guidance = cluster.guidance
    assert (guidance.instruction.sentence, guidance.instruction.rating) == (f"Drain {cluster.names[1]}", Rating.WARNING)
    assert f"{vm.name} was stopped for a restart, and is still off." in texts_of(cluster.prepare(guidance.step.request))
    cluster.send(cluster.prepare(guidance.offered_starts))
    cluster.until(lambda: not cluster.guidance.offered_starts)
    assert cluster.guidance.instruction.rating is not Rating.WARNING
