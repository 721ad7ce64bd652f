"""Keeps track of how far each node's event logs have been read, and decides when to read on."""

from __future__ import annotations

from collections.abc import Iterable

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.windows_events import LogExcerpt, WindowsLog
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.history.incident_logs import excerpt_in
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.real_cluster.powershell.lines import Part
from hvgui.real_cluster.powershell.script_questions import Heard

AFTER_CHANGE_MS = 120_000
"""Windows logs some events, such as a stop error's code, a while after the node answers again."""
EAGER_INTERVAL_MS = 30_000
_SLOWDOWN = 5


class EventWatch:
    """Tracks how far each node's event logs have been read.

    Each reading opens a remote shell, so a node is only read often while something happens to it.
    """

    def __init__(self) -> None:
        self.has_begun = False
        self._marks: dict[tuple[str, WindowsLog], str] = {}
        self._clocks: dict[str, Heard] = {}
        self._undelivered: list[Heard] = []
        self._states: dict[str, object] = {}
        self._changed_ms: dict[str, int] = {}

    def begin_after(self, known: Iterable[LogExcerpt]) -> None:
        """Go on from the newest excerpt of each log."""
        self.has_begun = True
        for excerpt in sorted(known, key=lambda excerpt: excerpt.until_ms - (excerpt.clock_ahead_ms or 0)):
            self._mark(excerpt)

    def marks_of(self, node: str) -> str:
        """Return where a node's logs were read last, as the script expects it."""
        marks = (self._marks.get((node.casefold(), log)) for log in WindowsLog)
        return ";".join(filter(None, marks))

    def is_urgent(self, last: Heard | None, now_ms: int) -> bool:
        """Return whether the node that gave this answer is to be read before its usual time."""
        if last is None or (last.failure is not None and last.failure.is_denied):
            return False
        pause_ms = max(EAGER_INTERVAL_MS, _SLOWDOWN * (last.answered_ms - last.asked_ms))
        if now_ms - last.asked_ms < pause_ms:
            return False
        return last.asked_ms < self._changed_ms.get(last.computer, 0) + AFTER_CHANGE_MS

    def notice_changes(self, reading: LightReading) -> None:
        """Note which nodes have new events: a VM's change affects its own node, and any other change all nodes."""
        nodes = {(node.name, node.state, node.silence) for node in reading.nodes}
        volumes = {(volume.name, volume.state) for volume in reading.volumes}
        vms: dict[str, list[object]] = {node.name: [] for node in reading.nodes}
        for vm in reading.vms:
            vms.setdefault(vm.node, []).append((vm.id, vm.state, vm.heartbeat))
        for node, vm_states in vms.items():
            states = (nodes, volumes, reading.witness_is_online, vm_states)
            if self._states.get(node, states) != states:
                self._changed_ms[node] = reading.time_ms
            self._states[node] = states

    def take(self, heard: Heard) -> None:
        """Keep an answer if it's about a node's clock or its event logs."""
        if heard.part is Part.CLOCK and heard.rows.clocks:
            self._clocks[heard.computer] = heard
        elif heard.part is Part.EVENTS:
            self._undelivered.append(heard)

    def take_excerpts(self) -> tuple[LogExcerpt, ...]:
        """Return what was read since the last call."""
        excerpts = []
        answers = self._undelivered
        self._undelivered = []
        for heard in answers:
            for row in heard.rows.logs or ():
                excerpt = excerpt_in(PsObject(msgspec.to_builtins(row), "", Findings()), heard.computer)
                if excerpt is not None:
                    self._mark(excerpt)
                    excerpts.append(replace(excerpt, clock_ahead_ms=self._clock_ahead_ms(heard, excerpt.until_ms)))
        return tuple(excerpts)

    def _mark(self, excerpt: LogExcerpt) -> None:
        self._marks[excerpt.key] = f"{excerpt.log.value},{excerpt.last_record_id},{excerpt.until_ms}"

    def _clock_ahead_ms(self, heard: Heard, node_ms: int) -> int:
        """Return how far a node's clock is ahead of the reader's.

        The quick query of the clock is more exact, unless the clock has been set since.
        """
        ahead_ms = 0
        if clock := self._clocks.get(heard.computer):
            for row in clock.rows.clocks or ():
                ahead_ms = _nearest_possible_ms(0, row.time_ms, clock)
        return _nearest_possible_ms(ahead_ms, node_ms, heard)


def _nearest_possible_ms(ahead_ms: int, node_ms: int, heard: Heard) -> int:
    """Return the clock offset nearest to `ahead_ms` that the answer allows.

    A node has looked at its clock between the question and the answer.
    """
    return min(max(ahead_ms, node_ms - heard.answered_ms), node_ms - heard.asked_ms)
