"""Takes the names of a real cluster out of the problem report.

A message can contain any name, also of a VM that is gone, so messages are left out as in the connection check. What
remains is hvgui's own: the places in its code, the types of errors, the codes of events, and the log's fixed wording.
"""

import re
from collections.abc import Iterator

from hvgui.cluster.records.events import Event
from hvgui.cluster.values.units import format_clock

_FRAME = re.compile(r' *File "(?:[^"]*[\\/])?(?P<file>\w+\.py)", (?P<place>line \d+,? in [\w<>.]+)')
_ERROR_TYPE = re.compile(r"(?:[a-z_][\w]*\.)*[A-Z]\w*(?:Error|Exception|Warning|Interrupt)(?=:|$)")
_HEADING = re.compile(r"Traceback \(most recent call last\):|Fatal Python error: [A-Za-z ]+|hvgui [\d.]+")
_CODE_FOR_REAL_DATA = re.compile(r"hvgui[\\/](?:real_cluster|exchange[\\/](?:inventory|tables|imports|recording))[\\/]")


def is_about_real_data(trace: str) -> bool:
    """Return whether an error has happened while a real cluster's data was read, perhaps before it became a lab."""
    return _CODE_FOR_REAL_DATA.search(trace) is not None


def nameless_event(event: Event) -> str:
    """Return an event's line, with numbers for its VM and its node."""
    words = [f"{format_clock(event.time_ns)} {event.code}"]
    if event.vm is not None:
        words.append(f"vm{event.vm + 1:03}")
    if event.node is not None:
        words.append(f"node{event.node + 1:03}")
    return " ".join(words)


def nameless_trace(trace: str) -> str:
    """Return the places and the types of errors in a trace."""
    return "\n".join(_own_lines(trace)) or "An error without a trace. Its message is in the log."


def _own_lines(trace: str) -> Iterator[str]:
    for line in trace.splitlines():
        if frame := _FRAME.fullmatch(line):
            yield f"  {frame['file']}, {frame['place']}"
        elif own := _HEADING.fullmatch(line) or _ERROR_TYPE.match(line):
            yield own[0]
