"""Keeps the VMs that were turned off, shut down, saved or reset outside any failure. No event says who asked."""

from hvgui.cluster.results.incident import IncidentPartKind, SpanState, Symptom
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, LogEntry
from hvgui.lab.incidents.from_logs.failures import LoggedFailure, LoggedInterruption, LoggedState, LoggedVm

_SYMPTOMS = {
    18502: Symptom.TURNED_OFF,
    18504: Symptom.SHUT_DOWN,
    18508: Symptom.SHUT_DOWN,
    18510: Symptom.SAVED,
    18608: Symptom.SAVED,
    18512: Symptom.RESET,
}
_ROUTINE_SAVE_MS = 10 * MINUTE_MS
"""A quick migration or a backup also saves a VM, but soon restores it."""


class VmStops:
    """Collects stops of VMs. Whether one belongs to a failure is only certain when all entries have been seen."""

    def __init__(self) -> None:
        self._stops: dict[LogEntry, LoggedFailure] = {}
        self._latest: dict[LoggedVm, LoggedFailure] = {}
        self._interruptions: dict[LogEntry, LoggedInterruption] = {}

    def add(self, vm: LoggedVm, entry: LogEntry) -> None:
        """Note a stop or a reset."""
        symptom = _SYMPTOMS.get(entry.event.number)
        if symptom is None:
            return
        earlier = self._latest.get(vm)
        if earlier is not None and entry.time_ms - earlier.began_ms <= MINUTE_MS:
            # The host and the guest can both log one shutdown.
            earlier.evidence.append(entry)
            return
        stop = LoggedFailure(IncidentPartKind.VM, vm.name, entry.time_ms, [entry], symptom=symptom)
        self._stops[entry] = stop
        if symptom is Symptom.RESET:
            return
        stop.states = [LoggedState(entry.time_ms, SpanState.DOWN)]
        stop.vm = vm
        self._latest[vm] = stop

    def explain(self, entry: LogEntry, interruption: LoggedInterruption) -> None:
        """Note that a stop is part of an interruption, unless that turns out to be a wrong presumption."""
        self._interruptions[entry] = interruption

    def end(self, vm: LoggedVm, entry: LogEntry) -> None:
        """Note that a VM was started or restored."""
        stop = self._latest.pop(vm, None)
        if stop is not None:
            stop.evidence.append(entry)
            stop.ended_ms = entry.time_ms

    def lose_track(self, vm: LoggedVm) -> None:
        """Note that a VM was running again, although its start isn't in the logs."""
        self._latest.pop(vm, None)

    def unexplained(self) -> list[LoggedFailure]:
        """Return the stops that no failure explains."""
        stops = []
        for entry, stop in self._stops.items():
            interruption = self._interruptions.get(entry)
            if interruption is not None and not interruption.is_withdrawn:
                continue
            if stop.symptom is not Symptom.SAVED or stop.lasts_until(stop.began_ms + _ROUTINE_SAVE_MS):
                stops.append(stop)
        return stops
