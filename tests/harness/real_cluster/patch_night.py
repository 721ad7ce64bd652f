"""A patch night on a followed simulation, stepped by hand, with an administrator who only does what hvgui offers."""

from pathlib import Path

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_nights import NightStep, PastStep
from hvgui.cluster.results.watched_night import NightPlan, PlannedTurn, Turn, TurnPhase, WatchedNight
from hvgui.real_cluster.practice.played_restarts import PlayedRestarts
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.real_cluster.steps.confirmation.accepted_obstacles import UnacceptedObstaclesError
from hvgui.real_cluster.steps.night.night_guidance import Guidance, guidance_of
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.stepped_source import SteppedSource

PLANNED_SECONDS = {NightStep.DRAIN: 120, NightStep.INSTALL: 600, NightStep.RESTART: 480, NightStep.MOVE_BACK: 120}
TURN_SECONDS = sum(PLANNED_SECONDS.values())


def made_up_plan(nodes, now_ms: int, window_minutes: int = 300, **fields) -> NightPlan:
    """Return a plan in which each node takes 22 minutes."""
    turns = []
    start = 0
    for node in nodes:
        steps = []
        for step, seconds in PLANNED_SECONDS.items():
            steps.append(PastStep(step, start, seconds))
            start += seconds
        turns.append(PlannedTurn(node, tuple(steps)))
    end_ms = now_ms + 60_000 * window_minutes
    return NightPlan(time_ms=now_ms, user="ann", title="Patch", window_end_ms=end_ms, turns=tuple(turns), **fields)


class NightCluster(CarriedCluster):
    """The night has begun with all nodes, and changes are allowed."""

    def __init__(self, recording: Path, record: ClusterRecord, **plan) -> None:
        self.recording = recording
        self.restarts = PlayedRestarts(SimulatedCluster(record))
        self._connect(self.restarts.simulated)
        self.names = [node.name for node in record.nodes]
        begun = made_up_plan(self.names, self.simulated.now_ms, has_pool=record.pool.exists, **plan)
        self.decide(lambda watch: watch.begin(begun))
        self.read()

    def _connect(self, simulated: SimulatedCluster) -> None:
        source = SteppedSource(simulated)
        source.before_reading = self.restarts.go_on
        super().__init__(self.recording, source)
        self.gate.allow(self.session.name)

    def close(self) -> None:
        self.session.close()

    def pass_unwatched(self, seconds: float) -> None:
        for _ in range(round(seconds / 10)):
            self.simulated.advance(10)
            self.restarts.go_on()

    def reconnect(self, meanwhile=lambda: None) -> None:
        """End hvgui, let something happen, and start it again."""
        applied = self.applied
        self.close()
        meanwhile()
        self._connect(self.simulated)
        self.applied[:0] = applied

    def decide(self, change) -> None:
        answer = self.session.change_night(change)
        self.session.work()
        answer.result(0)

    @property
    def night(self) -> WatchedNight:
        return self.session.following.night

    @property
    def guidance(self) -> Guidance:
        return guidance_of(self.session.live.night.look)

    @property
    def says(self) -> str:
        return self.guidance.instruction.sentence

    def turn(self, number: int) -> Turn:
        return self.night.turns[number]

    def until(self, is_reached, seconds: float = 15, most_readings: int = 120) -> None:
        for _ in range(most_readings):
            if is_reached():
                return
            self.read(seconds=seconds)
        raise AssertionError(f"the night still says: {self.night.end or self.guidance.instruction}")

    def until_phase(self, number: int, phase: TurnPhase) -> None:
        self.until(lambda: self.turn(number).phase is phase)

    def until_it_says(self, sentence: str) -> None:
        self.until(lambda: self.says == sentence)

    def confirm(self):
        """Confirm the step that is offered, with its check boxes, and return its proposal."""
        step = self.guidance.step
        assert not step.why_not
        try:
            proposal = self.prepare(step.request)
        except UnacceptedObstaclesError as error:
            proposal = self.prepare(step.request, accepted_keys=[obstacle.key for obstacle in error.obstacles])
        self.send(proposal)
        return proposal

    def drain(self, number: int) -> None:
        """Take a node as far as the request for its restart."""
        self.until_it_says(f"Drain {self.names[number]}")
        self.confirm()
        self.until_it_says(f"Update and restart {self.names[number]}")

    def patch(self, number: int) -> None:
        """Take a node through its whole turn."""
        name = self.names[number]
        self.drain(number)
        while self.says != f"Resume {name}":
            self.restarts.begin(name)
            self.until_it_says(f"Wait until {name} is back")
            self.until(lambda: self.says in (f"Resume {name}", f"Restart {name} again"))
        self.confirm()
        self.until_phase(number, TurnPhase.DONE)
