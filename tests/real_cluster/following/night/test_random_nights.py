"""Nights on the harsh practice cluster with every kind of trouble. The simulation is the independent truth."""

from functools import cache
from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import UpdateRun
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.watched_night import TurnPhase
from hvgui.exchange.recording.recording import Recording
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.imperfect import imperfect_record
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from tests.harness.long_form import short_or_long
from tests.harness.real_cluster.patch_night import NightCluster

pytestmark = pytest.mark.slow
POLL_SECONDS = 45
MOST_POLLS = 400
NEVER_SECONDS = 1e6
UNREAD_RUN_MS = 180_000
"""No poll shows Cluster-Aware Updating. A waiting night reads it every two minutes, with the poll after that."""


@cache
def harsh_record(vm_count: int):
    record = imperfect_record()
    return replace(record, vms=record.vms[:vm_count])


class RandomNight:
    """An administrator does what hvgui asks, and chance does the rest."""

    def __init__(self, cluster: NightCluster, seed: int) -> None:
        self.cluster = cluster
        self.random = Random(seed)
        self.truth = cluster.simulated.world.cluster
        self.confirmed = []
        self.boots = {name: {cluster.simulated.booted_ms(name)} for name in cluster.names}
        self.lost_node = self.random.choice(cluster.names) if seed % 3 == 2 else ""
        self.stopped: set[str] = set()
        self.run_began_ms = 0
        self.ends: list[tuple[int, object]] = []
        self.troubles = [self.lose_connection, self.restart_hvgui, self.back_up, self.colleague_drains] * 2
        self.troubles += [self.run_updates, self.stop_vm]
        self.random.shuffle(self.troubles)

    def play(self) -> None:
        cluster = self.cluster
        for _ in range(MOST_POLLS):
            if cluster.night.end is not None or self.has_given_up():
                return
            self.check_offer()
            self.follow_instruction()
            if self.troubles and self.random.random() < 0.25:
                self.troubles.pop()()
            for due in [end for end in self.ends if end[0] <= cluster.simulated.now_ms]:
                self.ends.remove(due)
                due[1]()
            cluster.read(seconds=POLL_SECONDS)
            self.check_record()
        raise AssertionError(f"the night hangs: {cluster.guidance.instruction}")

    def has_given_up(self) -> bool:
        late = (alarm for alarm in self.cluster.night.alarms if "has been down" in alarm.text)
        return any(alarm.subject == f"{self.lost_node} is late" for alarm in late)

    def follow_instruction(self) -> None:
        cluster = self.cluster
        guidance = cluster.guidance
        step = guidance.step
        if guidance.instruction.asks_for_restart:
            cluster.restarts.begin(step.node, NEVER_SECONDS if step.node == self.lost_node else 0.0)
        elif step is not None and not step.why_not and cluster.says.startswith(("Drain", "Resume", "Check")):
            try:
                self.confirmed.append(type(cluster.confirm().request))
            except LabError:
                return  # The gate's fresh reading has found an obstacle.

    # Troubles

    def later(self, seconds: int, action) -> None:
        self.ends.append((self.cluster.simulated.now_ms + 1000 * seconds, action))

    def lose_connection(self) -> None:
        self.cluster.simulated.is_connected = False
        self.later(self.random.choice((40, 200)), self.cluster.simulated.reconnect)

    def restart_hvgui(self) -> None:
        self.cluster.simulated.reconnect()
        self.cluster.reconnect(lambda: self.cluster.pass_unwatched(self.random.choice((10, 150))))

    def back_up(self) -> None:
        vm = self.random.choice([vm for vm in self.truth.vms.values() if vm.is_running])
        self.cluster.simulated.backed_up_vms.add(vm.id)
        self.later(200, lambda: self.cluster.simulated.backed_up_vms.discard(vm.id))

    def colleague_drains(self) -> None:
        node = self.random.choice(list(self.truth.nodes.values()))
        if node.state is not NodeState.UP or not self.cluster.simulated.apply(DrainNode(node.id)).accepted:
            self.troubles.insert(0, self.colleague_drains)
        elif self.cluster.night.turn_of(node.name).resumed_ms is not None:
            self.later(300, lambda: self.cluster.simulated.apply(ResumeNode(node.id, failback=True)))

    def run_updates(self) -> None:
        self.run_began_ms = self.cluster.simulated.now_ms
        self.truth.put(replace(self.truth.gaps, update_run=UpdateRun.RUNNING))
        self.later(400, lambda: self.truth.put(replace(self.truth.gaps, update_run=UpdateRun.NONE)))

    def stop_vm(self) -> None:
        vm = self.random.choice([vm for vm in self.truth.vms.values() if vm.is_running and vm.task is None])
        assert self.cluster.simulated.apply(TurnOffVm(vm.id)).accepted
        self.stopped.add(vm.name)
        self.later(400, lambda: self.cluster.simulated.apply(StartVm(vm.id)))

    # Laws

    def check_offer(self) -> None:
        guidance = self.cluster.guidance
        step = guidance.step
        if guidance.instruction.asks_for_restart:
            node = next(node for node in self.truth.nodes.values() if node.name == step.node)
            assert not any(vm.state.holds_memory for vm in self.truth.vms_owned_by(node.id))
            assert node.id in self.truth.pool.in_maintenance
        if step is None or step.why_not or not isinstance(step.request, DrainNode):
            return
        assert all(node.state is NodeState.UP for node in self.truth.nodes.values())
        assert not any(volume.repairs for volume in self.truth.pool.volumes)
        if self.truth.gaps.update_run is UpdateRun.RUNNING:
            assert self.cluster.simulated.now_ms - self.run_began_ms <= UNREAD_RUN_MS

    def check_record(self) -> None:
        cluster = self.cluster
        assert [type(request) for request in cluster.applied] == self.confirmed, "Nothing is sent unconfirmed."
        if self.truth.gaps.update_run is UpdateRun.RUNNING:
            assert not any(step.sent.time_ms > self.run_began_ms for step in self.sent_drains())
        for turn, node in zip(cluster.night.turns, self.truth.nodes.values(), strict=True):
            self.boots[node.name].add(cluster.simulated.booted_ms(node.name))
            assert turn.restarts < len(self.boots[node.name])
            assert turn.booted_ms is None or turn.booted_ms in self.boots[node.name]
            assert set(turn.new_updates or ()) <= set(node.installation.updates)
            if turn.done_ms is not None:
                assert turn.booted_ms == cluster.simulated.booted_ms(node.name)
                assert turn.new_updates == node.installation.updates != ()
                assert node.id not in cluster.simulated.pending_restarts
        assert {downtime.name for downtime in cluster.night.downtimes} <= self.stopped
        if cluster.simulated.is_connected and not cluster.night.unwatched:
            down = {vm.name for vm in self.truth.vms.values() if vm.name in self.stopped and vm.state is VmState.OFF}
            assert down <= {downtime.name for downtime in cluster.night.downtimes}

    def sent_drains(self) -> list:
        return [step for step in self.cluster.gate.steps if step.sent.title.startswith("Drain")]


@pytest.mark.parametrize(("seed", "vm_count"), [(0, 52), (2, 400), *short_or_long([], [(1, 52), (2, 52), (3, 400)])])
def test_night_offers_only_safe_steps_and_records_the_truth(tmp_path, seed: int, vm_count: int) -> None:
    cluster = NightCluster(tmp_path / "night.hvrec", harsh_record(vm_count))
    played = RandomNight(cluster, seed)
    try:
        played.play()
    finally:
        cluster.close()
    night = cluster.night
    if played.lost_node:
        assert night.end is None
        assert night.turn_of(played.lost_node).phase is TurnPhase.RESTARTING
    else:
        assert len(night.done) == 4
        assert sorted(len(boots) - 1 for boots in played.boots.values()) == [1, 1, 1, 2]
    titles = [step.sent.title for step in cluster.gate.steps]
    assert [decision.title for decision in night.decisions] == ["Begin the night", *titles]
    with Recording.open(cluster.recording) as recording:
        assert recording.nights() == [night]
