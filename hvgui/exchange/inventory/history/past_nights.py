"""Groups the turns of nodes into patch nights, and describes what is unusual or missing in each.

Turns without a long break form an *evening*. Evenings on nearby days that patch different nodes form a *round*, which
counts as one night. A night needs an update that required a restart, so crashes and other restarts don't count.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import pairwise

from hvgui.cluster.records.past_nights import (
    MAX_NIGHTS,
    NOT_COLLECTED,
    NightStep,
    PastNight,
    PastStep,
    PastTurn,
    whole_nights,
)
from hvgui.cluster.values.calendar import format_day
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.history.maintenance_events import MaintenanceEventKind, MaintenanceEvents
from hvgui.exchange.inventory.history.measurements import Measurements
from hvgui.exchange.inventory.history.node_maintenance_times import LoggedNodeMaintenance, crashes_of, turns_of
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes

_BREAK_SECONDS = 3 * 3600.0
"""After a longer pause, it is another evening."""
_NEXT_EVENING_SECONDS = 3 * 86_400.0
"""Other nodes that follow within this time belong to the same round of updates."""
_JUST_NOW_SECONDS = 1800.0
_MAX_NAMES = 4
_MISSING_STEP_NOTES = {
    NightStep.DRAIN: "The logs have no drain of {}: they were overwritten, or there were no VMs to move.",
    NightStep.INSTALL: "The logs don't show how long {} took to install.",
    NightStep.RESTART: "The logs have no restart of {}.",
    NightStep.REPAIR: "The performance history doesn't show the storage repair of {}. It only does from Windows "
    "Server 2019 on, and for eight days.",
}

Evening = list[LoggedNodeMaintenance]


def past_nights_of(
    root: PsObject, nodes: InventoryNodes, measured: Measurements, findings: Findings, *, has_pool: bool
) -> tuple[tuple[PastNight, ...], str]:
    """Return the nights, the oldest first, and sentences on why there is none, or on the restarts since the last."""
    if not root.has("maintenanceEvents"):
        return (), NOT_COLLECTED
    logs = MaintenanceEvents(root, nodes, measured.collected)
    evenings = _evenings(turns_of(logs, measured.series, has_pool=has_pool))
    for evening in evenings:
        _trust_doubtful_updates(evening, logs)
    crashes = crashes_of(logs)
    patched = _rounds([evening for evening in evenings if any(turn.has_updates for turn in evening)])
    rounds = {_night(parts, logs, crashes): parts for parts in patched}
    nights = whole_nights(rounds)[-MAX_NIGHTS:]
    since = max(turn.end for turn in rounds[nights[-1]][-1]) if nights else 0.0
    others = [evening for evening in evenings if evening[0].start > since]
    later_crashes = [(moment, node) for moment, node in crashes if moment > since]
    remarks = [] if nights else [_why_no_night(logs)]
    remarks += _why_no_later_night(logs, others, later_crashes)
    summary = [_last_night_sentence(nights[-1])] if nights else []
    findings.note("patch nights", " ".join((*summary, *remarks)))
    return nights, " ".join(remarks)


def _last_night_sentence(night: PastNight) -> str:
    nodes = list_names([turn.node for turn in night.turns], _MAX_NAMES)
    sentence = f"The last patch night was on {night.name}, with {nodes}."
    return sentence if night.is_complete else f"{sentence} The logs have only part of it."


def _trust_doubtful_updates(evening: Evening, logs: MaintenanceEvents) -> None:
    """Count updates that may have needed the restart if that happened to several nodes, or to the only one."""
    if len({turn.node for turn in evening if turn.has_updates or turn.may_have_updates}) >= min(2, len(logs.nodes)):
        for turn in evening:
            turn.has_updates |= turn.may_have_updates


def _why_no_night(logs: MaintenanceEvents) -> str:
    unread = [node for node in logs.nodes if not logs.has_restarts_since(node, logs.read - 1)]
    if len(unread) == len(logs.nodes):
        return "No patch night is known, because the System log of no node was read. See the findings of the import."
    starts = [start for node in logs.nodes if (start := logs.begins(node, "System")) is not None]
    reach = ""
    if starts:
        reach = f", which go back to {format_day(logs.local(max(starts)).date())},"
    sentence = f"The event logs{reach} have no patch night."
    if unread:
        sentence += f" The System log of {list_names(unread, _MAX_NAMES)} wasn't read."
    return sentence


def _why_no_later_night(
    logs: MaintenanceEvents, evenings: Sequence[Evening], crashes: Sequence[tuple[float, str]]
) -> Iterator[str]:
    """Yield why the latest restart and the latest crash don't count, since users might mistake them for a night."""
    for evening in evenings[-1:]:
        names = _names(evening)
        day = format_day(logs.local(evening[0].start).date())
        if any(turn.has_updates for turn in evening):
            yield f"Only {names} was patched on {day}, so that doesn't replace a night of several nodes."
        else:
            yield f"{names} restarted on {day} without a sign of updates, so that doesn't count as a patch night."
    for moment, node in crashes[-1:]:
        day = format_day(logs.local(moment).date())
        yield f"{node} started on {day} without having been shut down. That was a crash, not a patch night."


def _names(turns: Sequence[LoggedNodeMaintenance]) -> str:
    return list_names(list(dict.fromkeys(turn.node for turn in turns)), _MAX_NAMES)


def _evenings(turns: Sequence[LoggedNodeMaintenance]) -> list[Evening]:
    evenings: list[Evening] = []
    for turn in sorted(turns, key=lambda turn: turn.start):
        if not evenings or turn.start > max(other.end for other in evenings[-1]) + _BREAK_SECONDS:
            evenings.append([])
        evenings[-1].append(turn)
    return evenings


def _rounds(evenings: Sequence[Evening]) -> list[list[Evening]]:
    rounds: list[list[Evening]] = []
    for evening in evenings:
        done = {turn.node for part in rounds[-1] for turn in part} if rounds else set()
        is_soon = bool(rounds) and evening[0].start - rounds[-1][-1][-1].end <= _NEXT_EVENING_SECONDS
        if not is_soon or all(turn.node in done for turn in evening):
            rounds.append([])
        rounds[-1].append(evening)
    return rounds


def _night(evenings: Sequence[Evening], logs: MaintenanceEvents, crashes: Sequence[tuple[float, str]]) -> PastNight:
    """Return the night of a round. Its steps are timed from its start, without the breaks between evenings."""
    turns = [turn for evening in evenings for turn in evening]
    steps: dict[str, list[PastStep]] = {}
    elapsed = 0.0
    for part in evenings:
        origin = part[0].start - elapsed
        for turn in part:
            spans = (PastStep(step, round(start - origin, 1), round(end - start, 1)) for step, start, end in turn.steps)
            steps.setdefault(turn.node, []).extend(spans)
        elapsed = max(turn.end for turn in part) - origin
    start = turns[0].start
    end = max(turn.end for turn in turns)
    others = [node for node in logs.nodes if node not in steps]
    unseen = [node for node in others if not logs.has_restarts_since(node, start - _BREAK_SECONDS)]
    is_running = bool(others) and logs.read - end < _JUST_NOW_SECONDS
    notes = [*_missing_step_notes(turns), *_unusual_notes(evenings, logs)]
    if unseen:
        notes.insert(0, f"The logs of {list_names(unseen, _MAX_NAMES)} weren't read, or don't go back to that night.")
    if skipped := [node for node in others if node not in unseen]:
        verb = "wasn't" if len(skipped) == 1 else "weren't"
        yet = " yet when the cluster was read" if is_running else " that night"
        notes.append(f"{list_names(skipped, _MAX_NAMES)} {verb} restarted{yet}.")
    notes += (f"{node} crashed during the night." for moment, node in crashes if start <= moment <= end)
    drained = [turn for turn in turns if turn.drained]
    returned = [turn for turn in drained if turn.returned]
    return PastNight(
        logs.local(start).isoformat(),
        tuple(_turn([turn for turn in turns if turn.node == node], spans) for node, spans in steps.items()),
        tuple(dict.fromkeys(notes)),
        lacks_nodes=bool(unseen),
        at_once=max(sum(other.down <= turn.down < other.up for other in turns) or 1 for turn in turns),
        moved_back=2 * len(returned) >= len(drained),
        repaired_first=2 * sum(turn.repaired_first for turn in returned) >= len(returned),
        last_evening=logs.local(evenings[-1][0].start).isoformat() if len(evenings) > 1 else "",
    )


def _turn(node_turns: Sequence[LoggedNodeMaintenance], steps: Sequence[PastStep]) -> PastTurn:
    unknown = tuple(step for step in NightStep if any(step in turn.unknown for turn in node_turns))
    is_typical = all(turn.has_updates and turn.restarts and not turn.was_staged for turn in node_turns)
    return PastTurn(node_turns[0].node, tuple(steps), unknown, node_turns[0].resync, is_typical)


def _missing_step_notes(turns: Sequence[LoggedNodeMaintenance]) -> Iterator[str]:
    for step, sentence in _MISSING_STEP_NOTES.items():
        if lacking := [turn for turn in turns if step in turn.unknown]:
            yield sentence.format(_names(lacking))


def _unusual_notes(evenings: Sequence[Evening], logs: MaintenanceEvents) -> Iterator[str]:
    turns = [turn for evening in evenings for turn in evening]
    if len(evenings) > 1:
        pause = sum(later[0].start - max(turn.end for turn in part) for part, later in pairwise(evenings))
        length = format_seconds(round(pause / 3600) * 3600)
        yield f"The nodes were patched in {len(evenings)} parts. The time in between, {length}, doesn't count."
    restarts = Counter(turn.node for turn in turns for _ in turn.restarts)
    for count in sorted(set(restarts.values()) - {1}):
        names = _names([turn for turn in turns if restarts[turn.node] == count])
        times = "twice" if count == 2 else f"{count} times"
        yield f"{names} restarted {times}. hvgui plans one restart per node."
    if staged := [turn for turn in turns if turn.was_staged]:
        yield f"The updates of {_names(staged)} were installed before the drain. hvgui installs them after it."
    if empty := [turn for turn in turns if not turn.drained and NightStep.DRAIN not in turn.unknown]:
        yield f"No VMs left {_names(empty)} before the restart."
    if idle := [turn for turn in turns if not turn.has_updates]:
        yield f"{_names(idle)} restarted without a sign of updates."
    for kind, opening in (
        (MaintenanceEventKind.UPDATE_FAILED, "An update failed on"),
        (MaintenanceEventKind.DRAIN_FAILED, "A drain failed on"),
    ):
        if affected := [turn for turn in turns if logs.times(turn.node, kind, start=turn.start, end=turn.end)]:
            yield f"{opening} {_names(affected)}."
    if logs.times("", MaintenanceEventKind.RUN_STOPPED, start=turns[0].start, end=turns[-1].end + _BREAK_SECONDS):
        yield "Cluster-Aware Updating failed or was canceled."
