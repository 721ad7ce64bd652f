"""Records a seeded night, and compares what the recording tells with the simulation's truth."""

from collections.abc import Iterator
from pathlib import Path

from hvgui.cluster.results.incident import IncidentCause, IncidentPartKind, VmOutage, WhatHappened
from hvgui.exchange.recording.recorder import RecordingWriter
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.source import ReadingOrigin
from hvgui.lab.incidents.from_readings.account import account_of_recording
from hvgui.real_cluster.following.last_known_values import completed
from tests.harness.answers.seeded_nights import SeededNight, TrueOutage

READING_SECONDS = 5


def recorded_night(seed: int, folder: Path) -> tuple[SeededNight, WhatHappened, WhatHappened]:
    """Return a night, what its readings tell alone, and what they tell with the logs."""
    night, path = SeededNight(seed), folder / f"{seed}.hvrec"
    readings = [completed(night.light_reading(), None)]
    while not night.is_over:
        night.advance(READING_SECONDS)
        readings.append(completed(night.light_reading(), readings[-1]))
    logs = [night.log_reading()]
    accounts = []
    with RecordingWriter.open(path, ReadingOrigin("NIGHT")) as recorder:
        for recorded in (readings, logs):
            recorder.add_all(recorded)
            with Recording.open(path) as recording:
                accounts.append(account_of_recording(recording, zero_ms=night.start_ms, cluster=night.world.cluster))
    path.unlink()
    return night, accounts[0], accounts[1]


def recording_mistakes(seed: int, folder: Path) -> list[str]:
    """Return a line for everything that the recording of a night tells wrongly."""
    night, without_logs, with_logs = recorded_night(seed, folder)
    mistakes = [f"without logs, {mistake}" for mistake in _mistakes(night, without_logs)]
    mistakes += _mistakes(night, with_logs)
    return [f"Night {seed} ({night.kind}): {mistake}" for mistake in mistakes]


def _mistakes(night: SeededNight, happened: WhatHappened) -> Iterator[str]:
    if night.kind == "patch night" and happened.outages:
        yield "it's told as an outage"
    if night.kind != "two at once" and len(happened.outages) > 1:
        yield f"one failure is told as {len(happened.outages)} outages"
    told: dict[str, list[VmOutage]] = {}
    for incident in happened.incidents:
        for vm in incident.vms:
            told.setdefault(vm.name, []).append(vm)
        for part in incident.parts:
            allowed = [IncidentCause.UNKNOWN, night.causes.get(part.name)]
            if night.was_cut_off(part.name):
                allowed.append(IncidentCause.CUT_OFF)
            if part.kind is IncidentPartKind.NODE and part.cause not in allowed:
                yield f"{part.name} is told with {part.cause.value}"
    if told.keys() != night.outages.keys():
        yield f"{sorted(told)} are told, but {sorted(night.outages)} were down"
    for name in sorted(told.keys() & night.outages.keys()):
        if not _has_right_time(told[name], night.outages[name]):
            yield f"{name} is told with {[vm.down_seconds for vm in told[name]]} s, but had {night.outages[name]}"


def _has_right_time(told: list[VmOutage], truth: list[TrueOutage]) -> bool:
    if truth[-1].running_ms is None:
        return told[-1].down_seconds is None
    if any(vm.down_seconds is None for vm in told) or told[-1].came_back_on != truth[-1].came_back_on:
        return False
    true_seconds = [((outage.running_ms or 0) - outage.stopped_ms) / 1000 for outage in truth]
    told_seconds = [vm.down_seconds or 0 for vm in told]
    if len(told) == len(truth):
        pairs = zip(told_seconds, true_seconds, strict=True)
        return all(abs(seconds - true) <= 2 * READING_SECONDS for seconds, true in pairs)
    # An incident has the sum for a VM that was down twice, and each stop and each start falls between two readings.
    return abs(sum(told_seconds) - sum(true_seconds)) <= 2 * READING_SECONDS * len(truth)
