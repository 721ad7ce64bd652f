"""Converts between events and the rows of the table `event`.

The column `details` holds JSON. It's empty for an event without details, and NULL if they were never given. The
checksum only includes details if there are any.
"""

from collections.abc import Sequence
from typing import Any

import msgspec
from msgspec.structs import astuple

from hvgui.cluster.records.events import NO_DETAILS, Event, EventDetails
from hvgui.lab.file.schema import Cell, checksum
from hvgui.lab.messages.errors import LabError

FIRST_VERSION_WITH_DETAILS = 6
SELECT_EVENTS = "SELECT branch, serial, time_ns, level, code, message, vm, node, task, details, checksum FROM event"
INSERT_EVENT = "INSERT OR REPLACE INTO event VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)"
_PLAIN_FIELDS = Event.__struct_fields__[:-1]
_DETAILS = msgspec.json.Decoder(EventDetails)


def row_of(branch: int, event: Event) -> tuple[Cell, ...]:
    """Return the row of an event."""
    serial, time_ns, level, code, message, vm, node, task, details = astuple(event)
    cells = (branch, serial, time_ns, int(level), code, message, vm, node, task)
    if details is NO_DETAILS:  # A shortcut for the most frequent case.
        return (*cells, "", checksum(cells))
    details_json = None if details is None else msgspec.json.encode(details).decode()
    return with_checksum((*cells, details_json))


def with_checksum(cells: Sequence[Cell]) -> tuple[Cell, ...]:
    """Return the cells of an event with their checksum."""
    has_details = bool(cells[-1])
    return (*cells, checksum(cells if has_details else cells[:-1]))


def event_of(row: tuple[Any, ...]) -> Event:
    """Return an event from its row. Raises LabError, msgspec.MsgspecError."""
    if with_checksum(row[:-1])[-1] != row[-1]:
        raise LabError(f"event {row[1]} doesn't match its checksum.")
    event = msgspec.convert(dict(zip(_PLAIN_FIELDS, row[1:-2], strict=True)), Event)
    details_json = row[-2]
    if details_json is None:
        return event
    details = _DETAILS.decode(str(details_json)) if details_json else NO_DETAILS
    return msgspec.structs.replace(event, details=details)


def row_from_version_5(row: tuple[Any, ...]) -> tuple[Any, ...]:
    """Return a row of the file versions 2 to 5, which have no details, in today's layout."""
    return (*row[:-1], None, row[-1])
