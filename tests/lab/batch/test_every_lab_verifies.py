"""`verify` accepts every lab that hvgui wrote: random requests and failures, left at any point of any instant."""

from collections.abc import Callable
from concurrent.futures import Future
from functools import cache, partial
from pathlib import Path
from random import Random

import pytest

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import World
from hvgui.exchange.files.permissions import Privacy
from hvgui.lab.batch.verification import verify
from hvgui.lab.file.autosave import Autosave
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.reading import read_lab, restore_world
from hvgui.lab.messages.frames import Receipt
from hvgui.lab.running.engine_loop import EngineLoop
from hvgui.lab.running.outbox import Outbox
from hvgui.lab.workers.pacing import SLICE_SECONDS
from hvgui.requests.core.request import Request
from hvgui.requests.network.cluster_networks import CutLink, RestoreLink
from hvgui.requests.nodes.failures import CrashClusterService, CrashNode, HangClusterService, PowerOnNode
from hvgui.requests.storage.pool import FailDrive, RestoreDrive
from hvgui.requests.storage.sans import FailPath, FailSan, RestorePath, RestoreSan
from hvgui.requests.vms.lifecycle import PauseVm
from hvgui.simulation.named_requests import requests_named
from tests.harness.long_form import short_or_long
from tests.harness.request_cases.random_requests import random_request

ACTIONS = 40


@cache
def record_of(kind: str) -> ClusterRecord:
    lab = Lab.sample("hyperconverged") if kind == "pool" else Lab.new(nodes=3, vms=9)
    return lab.world.cluster.record()


class SlowLab:
    """An open lab on a computer so slow that a slice ends after an event or two, often in the middle of an instant."""

    def __init__(self, path: Path, record: ClusterRecord) -> None:
        self.path = path
        self._seconds = 0.0
        world = new_world(record, seed=2)
        autosave = Autosave(LabFile.create(path, name="Lab", seed=2, privacy=Privacy.USUAL), None, self._clock)
        assert autosave.save_state(world)
        self._begin(world, autosave)

    def _clock(self) -> float:
        self._seconds += SLICE_SECONDS / 3
        return self._seconds

    def _begin(self, world: World, autosave: Autosave) -> None:
        self._outbox = Outbox()
        # The work takes no time, so that states are only saved now and then.
        self.loop = EngineLoop(world, autosave, self._outbox, self._clock, work_clock=lambda: 0.0)
        self.loop.begin()

    @property
    def cluster(self) -> Cluster:
        return self.loop.world.cluster

    def _turn(self) -> None:
        self.loop.turn()
        self._outbox.drain()
        assert not self.loop.present.has_crashed

    def _answer[T](self, answer: Future[T]) -> T:
        while not answer.done():
            self._turn()
        return answer.result()

    def ask(self, request: Request) -> Receipt:
        answer: Future[Receipt] = Future()
        self.loop.submit(request, answer)
        return self._answer(answer)

    def travel[T](self, step: Callable[[Future[T]], None]) -> T:
        answer: Future[T] = Future()
        self.loop.past.ask(step, answer)
        return self._answer(answer)

    def run(self, seconds: float, *, stops_amid: bool = False) -> None:
        """Let time pass. With `stops_amid`, only until an unfinished instant has logged an event."""
        world = self.loop.world
        began_ns = world.now_ns
        until_ns = began_ns + round(seconds * NANOSECONDS)
        self.loop.skip_to(until_ns)
        while world.now_ns < until_ns:
            last_event = world.last_event
            self._turn()
            has_new_event = world.now_ns > began_ns and world.last_event > last_event
            if stops_amid and self.loop.present.is_mid_instant and has_new_event:
                break
        self.loop.pause()

    def branch_off(self, share: float) -> None:
        past = self.loop.past
        self.travel(partial(past.look_at, round(share * self.loop.world.now_ns), None))
        if past.viewed_world is not None:
            self.travel(partial(past.go_on_from_here, ""))

    def look_and_return(self) -> None:
        self.travel(partial(self.loop.past.look_at, 0, None))
        self.travel(self.loop.past.return_to_present)

    def reopen(self) -> None:
        self.loop.close()
        kept = read_lab(self.path)
        world = restore_world(kept, self.path)
        file = LabFile.attach(self.path, branch=kept.branch)
        self._begin(world, Autosave(file, None, self._clock, kept_ns=world.now_ns))

    def difference(self) -> str | None:
        """Close the lab, and verify it."""
        self.loop.close()
        return verify(self.path).difference


def add_drives(cluster: Cluster) -> list[Request]:
    return [requests_named(cluster, "add-drives", {"nodes": [node.name]})[0] for node in cluster.nodes.values()]


def random_failure(dice: Random, cluster: Cluster) -> Request:
    node, network, san = (dice.choice(list(ids)) for ids in (cluster.nodes, cluster.networks, cluster.sans))
    failures: list[Request] = [
        *(kind(node) for kind in (CrashNode, CrashNode, CrashClusterService, HangClusterService)),
        *(PowerOnNode(server.id) for server in cluster.nodes.values() if not server.has_power),
        CutLink(node, network),
        RestoreLink(node, network),
    ]
    if cluster.pool.exists:
        drive = dice.choice(cluster.pool.drives)
        failures += [FailDrive(*drive.key), RestoreDrive(*drive.key), dice.choice(add_drives(cluster))]
    else:
        failures += [FailSan(san), RestoreSan(san), FailPath(node, san), RestorePath(node, san)]
    return dice.choice(failures)


def act_at_random(lab: SlowLab, dice: Random) -> None:
    action = dice.choice(("request", "failure", "failure", "run", "run", "interrupt", "leave", "reopen"))
    if action == "request":
        lab.ask(random_request(dice, lab.cluster, dice.choice(list(lab.cluster.vms.values()))))
    elif action == "failure":
        lab.ask(random_failure(dice, lab.cluster))
    elif action == "run":
        lab.run(dice.choice((0.3, 12.0, 100.0, 400.0)))
    elif action == "reopen":
        lab.reopen()
    else:
        if action == "interrupt":
            lab.run(300.0, stops_amid=True)
        leave_the_present(lab, dice)


def leave_the_present(lab: SlowLab, dice: Random) -> None:
    past = lab.loop.past
    for way in dice.choice(("u", "u", "uu", "ur", "uur", "urr", "l", "b")):
        if way in "ur":
            lab.travel(past.undo if way == "u" else past.redo)
        elif way == "l":
            lab.look_and_return()
        else:
            lab.branch_off(dice.random())


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(short_or_long(3, 60)))
@pytest.mark.parametrize("kind", ["san", "pool"])
def test_random_lab_is_consistent(kind: str, seed: int, tmp_path: Path) -> None:
    lab, dice = SlowLab(tmp_path / "lab.hvlab", record_of(kind)), Random(seed)
    for _ in range(ACTIONS):
        act_at_random(lab, dice)
    assert lab.difference() is None


def test_undo_in_the_middle_of_a_failover_leaves_none_of_its_events(tmp_path: Path) -> None:
    lab = SlowLab(tmp_path / "lab.hvlab", record_of("san"))
    assert lab.ask(CrashNode(min(lab.cluster.nodes))).accepted
    lab.run(600.0, stops_amid=True)
    assert lab.loop.present.is_mid_instant
    assert lab.travel(lab.loop.past.undo).accepted
    assert lab.ask(PauseVm(min(lab.cluster.vms))).accepted
    assert lab.difference() is None


@pytest.mark.slow
def test_timer_of_the_pool_that_is_set_back_counts_once(tmp_path: Path) -> None:
    lab = SlowLab(tmp_path / "lab.hvlab", record_of("pool"))
    for request in add_drives(lab.cluster):
        assert lab.ask(request).accepted
    lab.run(10.0)
    assert lab.ask(CrashNode(list(lab.cluster.nodes)[1])).accepted
    lab.run(618.0)
    lab.reopen()
    lab.run(60.0)
    assert lab.difference() is None
