"""Reads the nodes' Windows event logs incrementally: keeps a bookmark for each log, and turns answers into excerpts.

Each reading opens a remote shell, so a node's logs are usually read every five minutes. For a while after a change
in the cluster, they are read more often, because they then have its cause.
"""

from collections.abc import Iterable

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.windows_events import LogExcerpt, WindowsLog
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.history.incident_logs import excerpt_in
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.real_cluster.powershell.protocol import Part
from hvgui.real_cluster.powershell.script_questions import TimedAnswer

AFTER_CHANGE_MS = 120_000
"""How long after a change the logs are read more often. Some events, such as a stop error's code, are logged late."""
EAGER_INTERVAL_MS = 30_000
"""The shortest interval between two readings of a node's logs."""
_PAUSE_FACTOR = 5
"""The interval is also at least this many times as long as the last reading took, to spare a slow node."""


class EventWatch:
    """The bookmarks in each node's event logs, and the answers that haven't been turned into excerpts yet."""

    def __init__(self) -> None:
        self.has_begun = False
        """No logs are read before `begin_after` has set the bookmarks."""
        self._bookmarks: dict[tuple[str, WindowsLog], str] = {}
        self._clock_answers: dict[str, TimedAnswer] = {}
        self._log_answers: list[TimedAnswer] = []
        self._last_states: dict[str, object] = {}
        """For each node, the states whose change it would log. They are only compared."""
        self._changed_ms: dict[str, int] = {}

    def begin_after(self, known: Iterable[LogExcerpt]) -> None:
        """Start reading each log after the newest of its known excerpts."""
        self.has_begun = True
        for excerpt in sorted(known, key=lambda excerpt: excerpt.until_ms - (excerpt.clock_ahead_ms or 0)):
            self._set_bookmark(excerpt)

    def bookmarks_of(self, node: str) -> str:
        """Return the bookmarks of a node for the script: `log,record ID,time` for each log, joined by semicolons."""
        bookmarks = (self._bookmarks.get((node.casefold(), log)) for log in WindowsLog)
        return ";".join(filter(None, bookmarks))

    def is_urgent(self, last_answer: TimedAnswer | None, now_ms: int) -> bool:
        """Return whether a node's logs are to be read now, ahead of their usual time, because of a recent change."""
        if last_answer is None:
            return False
        pause_ms = max(EAGER_INTERVAL_MS, _PAUSE_FACTOR * (last_answer.answered_ms - last_answer.asked_ms))
        if now_ms - last_answer.asked_ms < pause_ms:
            return False
        return last_answer.asked_ms < self._changed_ms.get(last_answer.computer, 0) + AFTER_CHANGE_MS

    def detect_changes(self, reading: LightReading) -> None:
        """Remember when something has changed that a node would log.

        A VM's change is only logged on its own node. That of a node, a volume or the witness can be in any node's log.
        """
        node_states = {(node.name, node.state, node.silence) for node in reading.nodes}
        volume_states = {(volume.name, volume.state) for volume in reading.volumes}
        vm_states_by_node: dict[str, list[object]] = {node.name: [] for node in reading.nodes}
        for vm in reading.vms:
            vm_states_by_node.setdefault(vm.node, []).append((vm.id, vm.state, vm.heartbeat))
        for node, vm_states in vm_states_by_node.items():
            states = (node_states, volume_states, reading.witness_is_online, vm_states)
            if self._last_states.get(node, states) != states:
                self._changed_ms[node] = reading.time_ms
            self._last_states[node] = states

    def on_answer(self, answer: TimedAnswer) -> None:
        """Keep an answer if it has a node's clock or its events."""
        if answer.part is Part.CLOCK and answer.rows.clocks:
            self._clock_answers[answer.computer] = answer
        elif answer.part is Part.EVENTS:
            self._log_answers.append(answer)

    def pop_excerpts(self) -> tuple[LogExcerpt, ...]:
        """Return the excerpts that were read since the last call, and move the bookmarks past them."""
        excerpts = []
        answers = self._log_answers
        self._log_answers = []
        for answer in answers:
            for row in answer.rows.logs or ():
                # A row has the form of an inventory's `incidentLogs`, so the same code reads it.
                entry = PsObject(msgspec.to_builtins(row), "", Findings())
                excerpt = excerpt_in(entry, answer.computer)
                if excerpt is not None:
                    self._set_bookmark(excerpt)
                    excerpts.append(replace(excerpt, clock_ahead_ms=self._clock_ahead_ms(answer, excerpt.until_ms)))
        return tuple(excerpts)

    def _set_bookmark(self, excerpt: LogExcerpt) -> None:
        self._bookmarks[excerpt.key] = f"{excerpt.log.value},{excerpt.last_record_id},{excerpt.until_ms}"

    def _clock_ahead_ms(self, log_answer: TimedAnswer, node_ms: int) -> int:
        """Return how far a node's clock is ahead of ours. `node_ms` is the node's time in `log_answer`.

        The query of the clock is quick, so it gives the better estimate. The slow answer with the logs only corrects
        that if the two contradict each other, which means that the clock has been set since.
        """
        ahead_ms = 0
        if clock_answer := self._clock_answers.get(log_answer.computer):
            for row in clock_answer.rows.clocks or ():
                ahead_ms = _clamp_offset_ms(0, row.time_ms, clock_answer)
        return _clamp_offset_ms(ahead_ms, node_ms, log_answer)


def _clamp_offset_ms(ahead_ms: int, node_ms: int, answer: TimedAnswer) -> int:
    """Return the clock offset nearest to `ahead_ms` that is consistent with an answer.

    The node's clock showed `node_ms` at some moment between the question and the answer, which bounds the offset.
    """
    return min(max(ahead_ms, node_ms - answer.answered_ms), node_ms - answer.asked_ms)
