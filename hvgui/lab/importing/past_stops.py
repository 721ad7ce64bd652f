"""Tells from polls and from Windows' logs since when a VM hasn't run, and how long its stops usually last.

Both give marks: at this moment the VM ran, or didn't. A stop lasts from its first mark to the next one of a run.
Logs have the exact moments. Polls cover the time that logs don't, but one a day only says "at some time before".
"""

from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.records.watched_past import OpenStop
from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt
from hvgui.exchange.recording.samples import DAY_MS
from hvgui.exchange.recording.state_changes import LONGEST_PAUSE_MS, StateChanges, VmSighting
from hvgui.exchange.recording.step_records import (
    RealStepKind,
    RealStepState,
    SentStep,
    StepEnd,
    StepRecord,
)

_STOPPED_STATES = (VmState.OFF, VmState.SAVED, VmState.PAUSED)
_RUNS_AFTER_EVENT = {
    **dict.fromkeys((18500, 18518, 18596), True),
    **dict.fromkeys((18502, 18504, 18508, 18510, 18516), False),
}
"""Hyper-V has started, resumed or restored a VM; or turned it off, shut it down, saved or paused it."""
_ID_FIELD = 1
_LONGEST_RESTORE_MS = DAY_MS
"""A VM that gets the name of a deleted one later than this is another machine."""


class _Mark(NamedTuple):
    time_ms: int
    runs: bool
    is_poll: bool = False
    is_exact: bool = True


class PastStops:
    """Collects the evidence on all VMs. Polls have to come in the order of time, and the rest in any order."""

    def __init__(self) -> None:
        self._marks: dict[str, set[_Mark]] = defaultdict(set)
        self._states: dict[str, VmState | None] = {}
        """Of the last poll. None: nobody has answered for the VM."""
        self._stopping_steps: dict[str, dict[str, int]] = defaultdict(dict)
        """For each VM: when the steps were sent that were meant to leave it stopped, by their IDs."""
        self._failed_steps: set[str] = set()
        self._names: dict[str, str] = {}
        """Of the VMs in the last poll."""
        self._deleted: dict[str, tuple[str, int]] = {}
        """For each name: the VM that had it, and when a poll first missed that."""

    def add_poll(self, changes: StateChanges) -> None:
        """Note the VMs that have changed in a poll."""
        gone = set(changes.gone_vms)
        if changes.previous_ms is None:
            gone = self._names.keys() - {sighting.vm for sighting in changes.vms}
        for vm in sorted(gone & self._names.keys()):
            self._deleted[self._names.pop(vm)] = vm, changes.time_ms
        for sighting in changes.vms:
            if sighting.vm not in self._states:
                self._inherit(sighting, changes.before_ms)
            self._names[sighting.vm] = sighting.vm_name.casefold()
            self._add_sighting(sighting, changes)

    def _inherit(self, sighting: VmSighting, absent_ms: int) -> None:
        """A restored VM has a new ID, and should run if the one that it replaces should."""
        replaced, deleted_ms = self._deleted.pop(sighting.vm_name.casefold(), ("", 0))
        if replaced and absent_ms - deleted_ms <= _LONGEST_RESTORE_MS:
            self._marks[sighting.vm] |= self._marks[replaced]
            self._stopping_steps[sighting.vm] |= self._stopping_steps[replaced]

    def _add_sighting(self, sighting: VmSighting, changes: StateChanges) -> None:
        state = None if sighting.is_last_known else sighting.state
        earlier = self._states.get(sighting.vm)
        self._states[sighting.vm] = state
        marks = self._marks[sighting.vm]
        if state is VmState.RUNNING and earlier is not VmState.RUNNING:
            started_ms = sighting.started_ms or 0
            has_just_started = changes.before_ms < started_ms < changes.time_ms
            marks.add(_Mark(started_ms if has_just_started else changes.time_ms, runs=True))
        elif state is not VmState.RUNNING and earlier is VmState.RUNNING:
            marks.add(_Mark(changes.before_ms, runs=True))
        if state in _STOPPED_STATES:
            was_watched = earlier is not None and changes.time_ms - changes.before_ms <= LONGEST_PAUSE_MS
            marks.add(_Mark(changes.time_ms, runs=False, is_poll=True, is_exact=was_watched))

    def add_logs(self, excerpts: Iterable[LogExcerpt]) -> None:
        """Note the starts and stops in Hyper-V's logs. An event may be added again."""
        for excerpt in excerpts:
            for event in excerpt.events:
                runs = _RUNS_AFTER_EVENT.get(event.number)
                if runs is None or event.provider != EventProvider.WORKER or len(event.fields) <= _ID_FIELD:
                    continue
                vm = event.fields[_ID_FIELD].strip("{}").lower()
                time_ms = event.time_ms - (excerpt.clock_ahead_ms or 0)
                if time_ms > 0:  # A node's clock can be set to any date.
                    self._marks[vm].add(_Mark(time_ms, runs))

    def add_step(self, step: StepRecord) -> None:
        """Note a step that hvgui has sent, or its end."""
        if isinstance(step, StepEnd):
            if step.cause.state is RealStepState.FAILED and not step.shows_result:
                self._failed_steps.add(step.id)
        elif isinstance(step, SentStep) and _is_meant_to_stop(step):
            self._stopping_steps[step.goal.vm][step.id] = step.time_ms

    def open_stop(self, vm: str) -> OpenStop | None:
        """Return the present stop of a VM. None: it runs, it's never known to have run, or a step has stopped it."""
        sent_ms = [time_ms for step, time_ms in self._stopping_steps[vm].items() if step not in self._failed_steps]
        lengths_ms = []
        run_began_ms: int | None = None
        stop: list[_Mark] = []
        for mark in sorted(self._marks[vm]):
            if not mark.runs:
                if run_began_ms is None and not mark.is_poll and not stop:
                    run_began_ms = 0  # Only a VM that runs logs its stop.
                stop.append(mark)
            elif stop or run_began_ms is None:
                if run_began_ms is not None and not any(run_began_ms <= sent <= mark.time_ms for sent in sent_ms):
                    lengths_ms.append(mark.time_ms - stop[0].time_ms)
                run_began_ms = mark.time_ms
                stop = []
        if not stop or run_began_ms is None or any(sent >= run_began_ms for sent in sent_ms):
            return None
        usual_ms = sorted(lengths_ms)[-2] if len(lengths_ms) > 1 else 0
        seen_ms = next((mark.time_ms for mark in stop if mark.is_poll), 0)
        return OpenStop(stop[0].time_ms, stop[0].is_exact, usual_ms, seen_ms)


def _is_meant_to_stop(step: SentStep) -> bool:
    if step.place is not None and step.place.restarts_vm:
        return False
    return step.interrupts_vm and step.goal.kind is not RealStepKind.RESET
