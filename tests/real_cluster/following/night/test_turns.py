"""The table of a turn's states: random polls only take its rows, and each row leads where it says."""

from datetime import UTC, datetime
from random import Random
from types import SimpleNamespace

from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.results.watched_night import Turn, TurnPhase, WatchedNight
from hvgui.exchange.recording.live_readings import LightReading, NodeReading
from hvgui.real_cluster.following.night import turns
from hvgui.real_cluster.following.night.alarms import why_late
from hvgui.real_cluster.following.night.look import NightLook
from tests.harness.clusters.small_cluster import small_record
from tests.harness.real_cluster.patch_night import made_up_plan

MINUTE_MS = 60_000
RECORD = replace(small_record(nodes=2), vms=())
UP, PAUSED, DOWN = NodeState.UP, NodeState.PAUSED, NodeState.DOWN


class PolledTurn:
    """The turn of NODE1, which has no VMs. The plan has 8 minutes for its restart, which is late after 15."""

    def __init__(self) -> None:
        self.now_ms = 10 * MINUTE_MS
        self.booted_ms = 1
        self.night = WatchedNight.of(made_up_plan(["NODE1"], self.now_ms))
        self.watch = turns.TurnWatch(SimpleNamespace(by_node={}))

    def poll(self, state: NodeState, minutes: float = 2, *, has_booted: bool = False) -> Turn:
        self.now_ms += round(minutes * MINUTE_MS)
        if has_booted:
            self.booted_ms = self.now_ms - 1
        node = NodeReading("NODE1", state, booted_ms=None if state is DOWN else self.booted_ms)
        reading = LightReading(self.now_ms, (node, NodeReading("NODE2", UP)), vms=(), loads=None)
        self.look = NightLook(self.night, RECORD, reading, self.now_ms, None, lambda _: datetime.now(UTC))
        turn = self.watch.advanced(self.night.turns[0], self.look, follows_gap=False)
        self.night = self.night.after(replace(turn, time_ms=self.now_ms))
        self.watch.note_nodes(reading)
        return turn


def test_each_transition_leads_to_one_of_its_targets(monkeypatch):
    taken = set()

    def watched(row):
        def event(turn, look, watch):
            after = row.event(turn, look, watch)
            if after is not None:
                assert after.phase in row.targets, (row.event.__name__, turn)
                taken.add(after.phase)
            return after

        return row._replace(event=event)

    monkeypatch.setattr(turns, "TRANSITIONS", tuple(map(watched, turns.TRANSITIONS)))
    for seed in range(40):
        random = Random(seed)
        polled = PolledTurn()
        for _ in range(12):
            state = random.choice((UP, UP, PAUSED, PAUSED, DOWN, NodeState.JOINING))
            polled.poll(state, random.choice((0.1, 2, 20)), has_booted=random.random() < 0.2)
    assert taken == set(TurnPhase)


def test_second_restart_is_timed_from_its_own_beginning():
    polled = PolledTurn()
    phases = [polled.poll(state).phase for state in (UP, PAUSED, DOWN)]
    phases.append(polled.poll(PAUSED, 11, has_booted=True).phase)
    phases.append(polled.poll(DOWN, 4).phase)
    assert [phase.name for phase in phases] == ["WAITING", "UPDATING", "RESTARTING", "CHECKING", "RESTARTING"]
    turn = polled.poll(DOWN, 14)
    assert why_late(polled.look, turn) == ""
    turn = polled.poll(DOWN, 2)
    assert why_late(polled.look, turn) == "NODE1 has been down for 16 min, and the plan has 8 min for that."
