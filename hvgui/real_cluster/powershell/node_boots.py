"""When each node last booted. It's worked out from the uptime, so a node's clock needn't be right."""

from hvgui.real_cluster.powershell.protocol import Part
from hvgui.real_cluster.powershell.script_questions import TimedAnswer

_SAME_BOOT_MS = 30_000
"""Answers take different times. A boot that moved with each would fill the recording with changes."""


class NodeBoots:
    """Keeps each node's boot for as long as the node answers."""

    def __init__(self) -> None:
        self.booted_ms: dict[str, int] = {}
        self.outdated: set[str] = set()
        """The nodes that may have restarted since their clock was last read."""

    def on_answer(self, answer: TimedAnswer) -> None:
        """Take any answer of a node, also a failed one."""
        node = answer.computer
        if answer.part is Part.STATES and answer.failure is not None:
            self.booted_ms.pop(node, None)
            self.outdated.add(node)
        elif answer.part is Part.CLOCK:
            self.outdated.discard(node)
            self._note_clock(answer)

    def _note_clock(self, answer: TimedAnswer) -> None:
        earlier_ms = self.booted_ms.pop(answer.computer, None)
        for row in answer.rows.clocks or ():
            if row.booted_ms is not None:
                # Counting from the question makes a boot too early, so that an old one never passes for a restart.
                booted_ms = answer.asked_ms - (row.time_ms - row.booted_ms)
                if earlier_ms is not None and abs(booted_ms - earlier_ms) <= _SAME_BOOT_MS:
                    booted_ms = earlier_ms
                self.booted_ms[answer.computer] = booted_ms
