"""Says in a sentence what one of Windows' events tells, with the meaning of its error code."""

import re
from collections.abc import Iterable, Sequence

from hvgui.cluster.records.windows_events import MAX_MESSAGE_CHARACTERS, EventProvider
from hvgui.cluster.results.logged_events import LoggedEvent
from hvgui.cluster.values.windows_errors import best_code, code_in_text, error_meaning, error_sentence
from hvgui.lab.incidents.from_logs.event_schemas import (
    ERROR_TEXT_FIELD,
    POWER_BUTTON_FIELD,
    AnyEvent,
    EventMeaning,
    form_of,
    leading_number,
)

_MAX_FIELD_CHARACTERS = 120
_MAX_LISTED_FIELDS = 7
_WHOLE_CODE = re.compile(r"(?:%%)?(-?[0-9]{1,10})|0x([0-9a-f]{1,8})", re.IGNORECASE)
_STATUS = re.compile(r"\(([89c][0-9a-f]{7})\)|\(([0-9]{1,5})\)|^(c[0-9a-f]{7})$", re.IGNORECASE)
_FIRST_CODE_OF_RESOURCE = 3
_COMMENT_OF_STOP_REQUEST = 5
_GUEST_CRASHES_WITH_CODE = (18590, 18602, 18604)
_WITH_STOP_CODES = (EventMeaning.GUEST_CRASHED, EventMeaning.UNCLEAN_END, EventMeaning.STOP_ERROR)
_RANKS_AS_REASON = {EventMeaning.ERROR_TEXT: 3, EventMeaning.UNKNOWN_FORM: 2}


def event_sentence(event: LoggedEvent) -> str:
    """Return what a single event tells."""
    return sentence_of(event, event.node, first_field(event))


def sentence_of(event: AnyEvent, node: str, names: str) -> str:
    """Return the sentence for an event of a node. `names`: its subject, or a list of them for a group of events."""
    form = form_of(event)
    field_count = _MAX_LISTED_FIELDS
    if form.sign is EventMeaning.GUEST_CRASHED:
        field_count = form.min_fields  # These come in floods, and only their name is quoted.
    fields = [_shortened(field) for field in event.fields[:field_count]]
    if form.sign in (EventMeaning.UNCLEAN_END, EventMeaning.STOP_ERROR) and leading_number(fields[0]):
        return f"{node} started again after stop error 0x{leading_number(fields[0]):X}."
    if form.sign is EventMeaning.UNCLEAN_END and leading_number(fields[POWER_BUTTON_FIELD]):
        return f"{node} had been turned off with its power button."
    if form.sign is EventMeaning.ROLE_STATE and fields[2].casefold() == "orphaned":
        return f"The cluster had no owner for {names}."
    if form.sign is EventMeaning.ERROR_TEXT:
        sentence = form.sentence.format(names=names, text=own_words(event))
    elif form.sign is EventMeaning.UNKNOWN_FORM and event.message:
        sentence = own_words(event)
    elif form.sign is EventMeaning.UNKNOWN_FORM:
        content = " | ".join(fields) or "no fields"
        sentence = f"{_shortened(event.provider)}, version {event.version}: {content}"
    else:
        sentence = form.sentence.format(*fields, node=node, names=names)
    if addition := _addition(event, form.sign, fields):
        return f"{sentence.removesuffix('.')}. {addition}"
    return sentence


def _addition(event: AnyEvent, sign: EventMeaning, fields: list[str]) -> str:
    if sign is EventMeaning.STOP_REQUESTED and (comment := fields[_COMMENT_OF_STOP_REQUEST]):
        return f"Comment: {comment}"
    if sign in (EventMeaning.QUARANTINED, EventMeaning.KEPT_IN_QUARANTINE) and fields[-1]:
        return f"It was to last until {fields[-1]}."
    if code := guest_stop_code(event):
        return f"Its stop code was 0x{code:X}."
    code = error_code(event)
    if error_meaning(code) or (code and sign is EventMeaning.RESOURCE_FAILED):
        return error_sentence(code)
    return ""


def own_words(event: AnyEvent) -> str:
    """Return what Windows itself says in an event, in one line. Empty: that wasn't read."""
    return " ".join(_own_text(event).split())


def with_line_breaks(sentence: str, events: Sequence[AnyEvent]) -> str:
    """Return the sentence on some events with the lines that Windows wrote, if it quotes the first one."""
    if not events or not (words := own_words(events[0]).removesuffix(".")):
        return sentence
    lines = (" ".join(line.split()) for line in _own_text(events[0]).splitlines())
    return sentence.replace(words, "\n".join(filter(None, lines)).removesuffix("."), 1)


def _own_text(event: AnyEvent) -> str:
    if not event.message and form_of(event).sign is EventMeaning.ERROR_TEXT:
        return event.fields[ERROR_TEXT_FIELD][:MAX_MESSAGE_CHARACTERS]
    return event.message


def logged_reason(events: Iterable[AnyEvent]) -> str:
    """Return the words of Windows that best tell why something failed. Empty: it has none.

    The event of a failure mostly says only that it failed. Those beside it have the reason, the newest in full.
    """
    best = ""
    best_rank = 0
    for event in events:
        rank = _RANKS_AS_REASON.get(form_of(event).sign, 1)
        if rank >= best_rank and (words := own_words(event)):
            best = words
            best_rank = rank
    return best


def first_field(event: AnyEvent) -> str:
    """Return the name of what most events are about, fit for a sentence."""
    if not event.fields:
        return ""
    return _shortened(event.fields[0])


def guest_stop_code(event: AnyEvent) -> int:
    """Return the code that a crashed guest has reported, or 0."""
    has_code = event.provider == EventProvider.WORKER and event.number in _GUEST_CRASHES_WITH_CODE
    if has_code and len(event.fields) > 2:
        return leading_number(event.fields[2])
    return 0


def error_code(event: AnyEvent) -> int:
    """Return the error code in an event's fields, or 0. Of several, it's the most telling."""
    sign = form_of(event).sign
    if sign in _WITH_STOP_CODES or event.provider == EventProvider.USER32:
        return 0  # Their codes only look like errors.
    if sign in (EventMeaning.VOLUME_PAUSED, EventMeaning.VOLUME_LOST):
        return _status_in(event.fields[2])
    codes: list[int] = []
    if sign is EventMeaning.RESOURCE_FAILED:
        codes += map(_whole_code, event.fields[_FIRST_CODE_OF_RESOURCE:])
    return best_code([*codes, *map(code_in_text, event.fields)])


def _whole_code(field: str) -> int:
    match = _WHOLE_CODE.fullmatch(field)
    if match is None:
        return 0
    if match[1]:
        return int(match[1]) & 0xFFFF_FFFF
    return int(match[2], 16)


def _status_in(field: str) -> int:
    match = _STATUS.search(field)
    if match is None:
        return _whole_code(field)
    if match[2]:
        return int(match[2])
    return int(match[1] or match[3], 16)


def _shortened(field: str) -> str:
    line = " ".join(field.split())
    if len(line) > _MAX_FIELD_CHARACTERS:
        return f"{line[:_MAX_FIELD_CHARACTERS]}..."
    return line
