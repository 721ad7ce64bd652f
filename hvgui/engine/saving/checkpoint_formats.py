"""Converts data of older versions of hvgui to the present format, step by step.

A field with a default can be added without any of this, because older checkpoints simply get the default. Any other
change to a checkpoint's contents (a field's name, type or meaning, or a new field without a default) needs a step, or
existing labs would no longer open:

1. Raise `FORMAT` by one.
2. Write what turns a checkpoint of the format before into one of the new. It gets the whole checkpoint as plain data:
   dictionaries by the fields' names, lists, numbers, text and bytes, just as `checkpoint.py` and the records of
   `hvgui/cluster` were written then. It changes that in place, and uses none of today's types: they will change again.
3. Enter it in `STEPS` under the format that it begins with. Steps that are there already stay as they are.
4. `tests/lab/test_released_labs.py` opens labs of the formats before. Put one of the format that you leave behind to
   them.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import msgspec

FORMAT = 1
"""The checkpoint format that this hvgui writes."""

Plain = dict[str, Any]
"""A checkpoint as plain data."""

STEPS: dict[int, Callable[[Plain], None]] = {}
"""The conversion from each older format to the next."""


class _Headed(msgspec.Struct):
    """Only the format number of saved data."""

    format: int


_HEADS = msgspec.msgpack.Decoder(_Headed)


def in_our_format(data: bytes) -> bytes:
    """Convert data of any older format. Raises ValueError with a sentence, msgspec.DecodeError."""
    number = _HEADS.decode(data).format
    if number == FORMAT:
        return data
    if number > FORMAT:
        raise ValueError(
            f"The checkpoint has format {number}, and this version of hvgui supports formats up to {FORMAT}. "
            "Update hvgui to open it."
        )
    if any(older not in STEPS for older in range(number, FORMAT)):
        raise ValueError(f"The checkpoint is damaged: format {number} doesn't exist.")
    plain: Plain = msgspec.msgpack.decode(data)
    for older in range(number, FORMAT):
        try:
            STEPS[older](plain)
        except (LookupError, TypeError, ValueError, AttributeError, ArithmeticError) as error:
            raise ValueError(f"The checkpoint is damaged: it doesn't match format {older} ({error!r}).") from error
        plain["format"] = older + 1
    return msgspec.msgpack.encode(plain)
