"""Collects what the errors around one failure say about its cause. The failure's own event mostly names none."""

import re
from collections.abc import Iterable, Sequence

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.cluster.rules.storage.foreign_paths import find_path_kind_of
from hvgui.cluster.values.error_causes import ErrorClues, choose_cause
from hvgui.cluster.values.error_rows import FailedOperation, PathKind
from hvgui.cluster.values.error_table import VAGUE_CODES
from hvgui.cluster.values.windows_errors import codes_in_text, normalize_code, path_kind_in, rank_codes
from hvgui.lab.incidents.from_logs.event_schemas import AnyEvent, EventMeaning, form_of
from hvgui.lab.incidents.from_logs.wording import error_code, logged_reason, own_words

SAME_SECOND_MS = 1_000
_OPERATION_OF_SIGN = {
    EventMeaning.MIGRATION_FAILED: FailedOperation.MIGRATE,
    EventMeaning.MERGE_FAILED: FailedOperation.MERGE,
}
_VM_ID = re.compile(r"\{?[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\}?", re.IGNORECASE)


def find_clues(events: Sequence[AnyEvent], vm: VirtualMachine | None = None) -> ErrorClues:
    """Return the codes and the words of some errors. Of equally telling codes, that of the later event comes first."""
    codes = rank_codes(code for event in reversed(events) for code in codes_of(event))
    telling_events = [event for event in events if codes and codes[0] in codes_of(event)] or events
    return ErrorClues(
        codes=tuple(codes),
        events=tuple(dict.fromkeys(event.number for event in events)),
        path=_find_path_kind(telling_events, vm),
        words=logged_reason(telling_events) or logged_reason(events),
    )


def _find_path_kind(events: Sequence[AnyEvent], vm: VirtualMachine | None) -> PathKind | None:
    path = path_kind_in(" ".join(map(whole_text, events)))
    if path is not PathKind.NONE:
        return path
    if vm is not None and any(form_of(event).sign is EventMeaning.MERGE_FAILED for event in events):
        return find_path_kind_of(vm)  # A merge opens nothing but its VM's disks.
    # Without Windows' words, an error may have had a path all the same.
    return path if any(map(own_words, events)) else None


def select_explaining[Event: AnyEvent](
    failure: AnyEvent, own_errors: Sequence[AnyEvent], same_second: Iterable[Event]
) -> list[Event]:
    """Return the errors of a failure's node and second that name no VM, and have the cause that its own errors lack."""
    operation = _OPERATION_OF_SIGN.get(form_of(failure).sign)
    if operation is None:
        return []
    if any(normalize_code(code) not in VAGUE_CODES for code in find_clues(own_errors).codes):
        return []
    of_hyper_v = (event for event in same_second if event.provider == EventProvider.VMMS)
    of_no_vm = (event for event in of_hyper_v if not any(map(_VM_ID.fullmatch, event.fields)))
    return [event for event in of_no_vm if choose_cause(find_clues([event]), operation).row is not None]


def whole_text(event: AnyEvent) -> str:
    """Return the fields and the message of an event."""
    return " ".join((*event.fields, event.message))


def codes_of(event: AnyEvent) -> list[int]:
    """Return the error codes in the fields and the words of an event. 0 stands for none."""
    return [error_code(event), *codes_in_text(own_words(event))]
