"""Carries out a step while the connection is cut, PowerShell is killed or hvgui is killed, and says what went wrong.

The simulation is the truth. No step may run twice, hit another VM, be called done when it isn't or failed when it's
done, stay unsettled, or be missing from the recording.
"""

import contextlib
import random
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.step_records import RealStepState, RecheckState, SentStep, StepCause
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.outcome.step_list import carried_steps
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.real_cluster.carried_cluster import (
    CHECKPOINT_NAME,
    COPY_NAME,
    DISK_NAME,
    KINDS,
    CarriedCluster,
    chosen_vm,
    request_of,
    twin_record,
)
from tests.harness.real_cluster.scripted_steps import Break, ScriptedSender, StepScript
from tests.harness.real_cluster.stepped_source import SteppedSource

CUT, POWERSHELL, HVGUI = FAULTS = ("cut", "powershell", "hvgui")
SEVERAL = "several migrations"
FAULTY_KINDS = (*KINDS, SEVERAL)
_MOVES = tuple(LiveMigrate(vm, 1, queue=True) for vm in (1, 0, 2))
"""More than a node takes at a time, so one is queued."""
_READING_SECONDS, _MAX_READINGS = 3, 150
_TIMED_POINTS = 8
"""Readings after the sending. The shorter steps are settled by then, and the longer ones are at work."""


class Fault(NamedTuple):
    """Something that happens to a step."""

    kind: str
    point: int
    """From 0 on, so many readings after the sending. Below that it's in the script, after `-1 - point` changing
    commands. For hvgui, it's then between the recording and the sending."""
    seconds: int = 40
    """How long the connection or hvgui is gone."""


class FaultyStep(NamedTuple):
    """One case."""

    kind: str
    faults: tuple[Fault, ...]
    delay_seconds: int = 4
    finds_output: bool = True
    spared: int = 0
    """So many of several steps go out before a fault in the sending or in a script strikes."""


def every_point(kind: str) -> Iterator[FaultyStep]:
    """Yield a case for each fault at each point of a kind of step."""
    changes = {"import": 8, "add disk": 2}.get(kind, 1)
    for fault in FAULTS:
        for point in range(-1 if fault == HVGUI else -1 - changes, _TIMED_POINTS):
            yield FaultyStep(kind, (Fault(fault, point),))
            if kind == SEVERAL and point < 0:
                yield from (FaultyStep(kind, (Fault(fault, point),), spared=count) for count in range(1, len(_MOVES)))


def drawn(seed: int) -> FaultyStep:
    """Return a case with up to three faults. Eleven seeds in a row have all kinds of steps."""
    chance, kind = random.Random(seed), FAULTY_KINDS[seed % len(FAULTY_KINDS)]
    cases = list(every_point(kind))
    faults = (
        chance.choice([case.faults[0] for case in cases if case.faults[0].kind == fault])
        for fault in chance.sample(FAULTS, chance.randint(1, 3))
    )
    timed = tuple(fault._replace(seconds=chance.choice((1, 10, 40, 400))) for fault in faults)
    spared = chance.choice(cases[: 2 * len(_MOVES)]).spared
    return FaultyStep(kind, timed, chance.choice((0, 4, 10, 110)), chance.random() < 0.6, spared)


def is_done(kind: str, cluster: Cluster) -> bool:
    """Return whether the simulation has the whole result of a step."""
    vm = chosen_vm("", cluster)
    copies = [each for each in cluster.vms.values() if each.name == COPY_NAME and each.highly_available]
    return {
        "live migrate": vm.owner == 1 and vm.is_running,
        "cancel migration": vm.owner == 0 and vm.task is None,
        "start": all(each.is_running for each in cluster.vms.values()),
        "shut down": vm.state is VmState.OFF,
        "drain": cluster.nodes[2].state is NodeState.PAUSED
        and not any(cluster.vms[each].is_running for each in cluster.vms_on(2)),
        "resume": cluster.nodes[2].state is NodeState.UP and not cluster.tasks,
        "memory": vm.memory.settings.maximum_bytes == 2**35,
        "checkpoint": [checkpoint.name for checkpoint in vm.snapshots] == [CHECKPOINT_NAME],
        "add disk": [disk.name for disk in vm.disks[1:]] == [f"{DISK_NAME}.vhdx"],
        "import": [(copy.is_running, copy.priority) for copy in copies] == [(True, Priority.LOW)],
    }[kind]


def others_of(kind: str, cluster: Cluster) -> dict[str, object]:
    """Return what a step must leave as it is, by the IDs of the VMs."""
    is_of_vm, moves = kind not in ("drain", "resume", "import"), kind in ("drain", "resume")
    own = chosen_vm(kind, cluster) if is_of_vm else None
    return {
        vm.guid: (moves or vm.owner, vm.state, vm.memory.settings, [disk.path for disk in vm.disks], vm.snapshots)
        for vm in cluster.vms.values()
        if vm is not own and not (kind == SEVERAL and any(move.vm == vm.id for move in _MOVES))
    }


class _Killed(BaseException):
    """Nothing in hvgui catches this."""


class _WatchfulSender(ScriptedSender):
    """Looks at the disk when a step is sent."""

    recording: Path
    kills_hvgui = False
    was_recorded = True
    spared = 0

    def send(self, proposal, record, on_result) -> None:
        with Recording.open(self.recording) as recording:
            self.was_recorded &= any(
                isinstance(step, SentStep) and step.id == proposal.id for step in recording.steps()
            )
        is_spared = len(self.scripts) < self.spared
        if self.kills_hvgui and not is_spared:
            raise _Killed
        super().send(proposal, record, on_result)
        if is_spared:
            self.scripts[-1].stop = None


class _Trial:
    def __init__(self, case: FaultyStep, script: StepScript, recording: Path) -> None:
        self._case, self._recording = case, recording
        self._simulated = SimulatedCluster(twin_record())
        source = SteppedSource(self._simulated)
        self._sender = _WatchfulSender(source, script)
        self._sender.recording, self._sender.finds_output = recording, case.finds_output
        self._sender.spared = case.spared
        self._sender.delay_seconds = case.delay_seconds
        self.carried = CarriedCluster(recording, source, self._sender)
        self._reconnect_ms = 0
        self.wrongs: list[str] = []

    def _require(self, holds: bool, wrong: str) -> None:
        self.wrongs += [] if holds else [wrong]

    def run(self) -> StepCause | None:
        kind, sender = self._case.kind, self._sender
        self.carried.gate.allow(self.carried.session.name)
        proposal = self.carried.prepare(_MOVES if kind == SEVERAL else self.carried.ready_for(kind))
        others = others_of(kind, self._simulated.world.cluster)
        self._send(proposal)
        self._require(sender.was_recorded, "it was sent before it was recorded")
        for reading in range(_MAX_READINGS):
            for fault in self._case.faults:
                if fault.point == reading:
                    self._strike(fault)
            for step, has_result in zip(self.carried.gate.steps, self._results(), strict=True):
                self._require(has_result or step.state is not RealStepState.DONE, "it's called done, and isn't")
            if not self._is_open():
                break
            self._pass(_READING_SECONDS if reading < _TIMED_POINTS else 15)
            self.carried.read(seconds=0)
        steps = self.carried.gate.steps
        self._require(not self._is_open(), "it isn't settled")
        self._pass(600)
        cluster = self._simulated.world.cluster
        for step, has_result in zip(steps, self._results(), strict=True):
            is_denied = step.state is RealStepState.FAILED and not step.end.shows_result
            self._require(not is_denied or not has_result, "it's done, and called failed")
            self._require(step.state is not RealStepState.UNKNOWN, "it stays unknown")
            scripts = [script for script in sender.scripts if script.proposal.goal == step.sent.goal]
            self._require(len(scripts) <= 1 and all(len(script.requests) <= 1 for script in scripts), "it ran twice")
        now = others_of("import", cluster) if kind == "start" else others_of(kind, cluster)
        self._require(others.items() <= now.items(), "another VM has changed")
        # The checks of a failed step are only recorded once they have been repeated on a new reading.
        for _ in range(3):
            if any(step.check and step.check.state is RecheckState.READING for step in self.carried.gate.steps):
                self._pass(300)
                self.carried.read(seconds=0)
        checked = list(self.carried.gate.steps)
        self._require([step.end for step in checked] == [step.end for step in steps], "its end has changed")
        with Recording.open(self._recording) as recording:
            self._require(list(carried_steps(recording.steps()).values()) == checked, "the recording differs")
        return None if steps[-1].end is None else steps[-1].end.cause

    def _is_open(self) -> bool:
        return any(step.is_open for step in self.carried.gate.steps)

    def _results(self) -> list[bool]:
        """Return for each step whether the simulation has its result."""
        cluster = self._simulated.world.cluster
        if self._case.kind == SEVERAL:
            return [cluster.vms[move.vm].owner == move.to and cluster.vms[move.vm].is_running for move in _MOVES]
        return [is_done(self._case.kind, cluster)]

    def _send(self, proposal) -> None:
        early = {fault.kind: fault for fault in self._case.faults if fault.point < 0}
        in_script = early.get(CUT) or early.get(POWERSHELL)
        if in_script is not None:
            self._sender.stop = Break(-1 - in_script.point, in_script.kind == POWERSHELL)
        self._sender.kills_hvgui = HVGUI in early
        try:
            self.carried.send(proposal)
        except _Killed:
            self._sender.kills_hvgui = False
            self._strike(early[HVGUI])

    def _strike(self, fault: Fault) -> None:
        if fault.kind == CUT:
            self._simulated.is_connected = False
            self._reconnect_ms = self._simulated.now_ms + 1000 * fault.seconds
        elif fault.kind == POWERSHELL:
            self._sender.kill()
        else:
            self._restart_after(fault.seconds)

    def _pass(self, seconds: int) -> None:
        """Let the cluster and the scripts go on."""
        for part in (*[_READING_SECONDS] * min(5, seconds // _READING_SECONDS), max(0, seconds - 15)):
            self._simulated.advance(part)
            self._sender.work()
            if self._simulated.now_ms >= self._reconnect_ms:
                self._simulated.reconnect()
            stop = self._sender.stop
            if stop is not None and not stop.is_killed and any(script.has_ended for script in self._sender.scripts):
                self._sender.stop = None
                self._strike(next(fault for fault in self._case.faults if fault.kind == CUT))

    def _restart_after(self, seconds: int) -> None:
        # Each record is on the disk at once, so closing adds nothing that a killed hvgui would have lost.
        self.carried.session.close()
        self._pass(seconds)
        self._simulated.advance(1)
        self._simulated.reconnect()
        source = SteppedSource(self._simulated)
        self._sender.work_with(source)
        self.carried = carried = CarriedCluster(self._recording, source, self._sender)
        self._require(not carried.gate.is_allowed, "changes are still allowed")
        carried.session.work()
        if self._is_open() and self._case.kind != "start":
            # The user tries again, which must wait until the first try is settled.
            carried.gate.allow(carried.session.name)
            with contextlib.suppress(LabError):
                carried.prepare(_MOVES if self._case.kind == SEVERAL else request_of(self._case.kind, carried.cluster))
                self._require(not self._is_open(), "it can be sent again while it's unknown")


def outcome_of(case: FaultyStep, script: StepScript, recording: Path) -> tuple[StepCause | None, list[str]]:
    """Return how the step of a case has ended, and what went wrong."""
    trial = _Trial(case, script, recording)
    try:
        return trial.run(), trial.wrongs
    finally:
        trial.carried.session.close()
