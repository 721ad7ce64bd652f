"""Checks the arguments of programs where they enter, and converts them to the plain types that a lab can save.

Each function takes the name of the argument for its message, and raises WrongArgumentError.
"""

import contextlib
import datetime
import decimal
import fractions
import math
import os
import reprlib
from collections.abc import Callable, Collection, Iterable, Mapping
from pathlib import Path
from typing import Any

import msgspec
import numpy as np

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.vm_lookup import vm_reference
from hvgui.cluster.values.units import one_line, parse_bytes
from hvgui.simulation.errors import WrongArgumentError

_LARGEST = 2**63 - 1
_LONGEST_FILE_NAME = 255


def wrong_argument(name: str, value: object, expected: str) -> WrongArgumentError:
    """Return the error for an argument that isn't what is expected."""
    try:
        value_text = one_line(reprlib.repr(value))
    except ValueError:
        value_text = "a number with thousands of digits"
    return WrongArgumentError(f"Can't use {value_text} for '{name}'. Use {expected}.")


def python_value(value: object) -> object:
    """Return a value of numpy, a decimal or a fraction as Python's own, and anything else as it is."""
    if isinstance(value, np.timedelta64 | np.datetime64):
        return value  # `item` may give a bare number of nanoseconds
    if isinstance(value, np.generic) or (isinstance(value, np.ndarray) and not value.ndim):
        value = value.item()
    if isinstance(value, decimal.Decimal | fractions.Fraction):
        with contextlib.suppress(ValueError, OverflowError):
            return float(value)
    return value


def as_whole(name: str, value: object, least: float = 0, most: float = _LARGEST) -> int:
    """Return a whole number. 4.0 is one, and True isn't."""
    number = python_value(value)
    if isinstance(number, float) and number.is_integer():
        number = int(number)
    if isinstance(number, bool) or not isinstance(number, int):
        raise wrong_argument(name, value, "a whole number")
    if number < least:
        raise wrong_argument(name, value, f"{least:,} or more")
    if number > most:
        raise wrong_argument(name, value, f"{most:,} or less")
    return int(number)


def as_seed(value: object) -> int:
    """Return a seed: any whole number, such as the result of `hash`."""
    return as_whole("seed", value, -math.inf, math.inf)


def as_number(name: str, value: object) -> float:
    """Return a number. It may be infinite or NaN, which the check of its range has to refuse."""
    number = python_value(value)
    if isinstance(number, bool) or not isinstance(number, int | float):
        raise wrong_argument(name, value, "a number")
    try:
        return float(number)
    except OverflowError:
        raise wrong_argument(name, value, "a smaller number") from None


def as_flag(name: str, value: object) -> bool:
    """Return True or False. 0, 1 and None count too, but no text does: "no" would be true."""
    flag = python_value(value)
    if flag is None or (isinstance(flag, int | float) and flag in (0, 1)):
        return bool(flag)
    raise wrong_argument(name, value, "True or False")


def as_string(name: str, value: object, expected: str = "text") -> str:
    """Return a text that can be written to a file."""
    if not isinstance(value, str):
        raise wrong_argument(name, value, expected)
    try:
        return value.encode().decode()
    except UnicodeEncodeError:
        raise wrong_argument(name, value, "text without surrogate characters") from None


def as_optional_string(name: str, value: object) -> str:
    """Return a text, or an empty one for None."""
    return "" if value is None else as_string(name, value)


def as_clock(name: str, value: object) -> str:
    """Return a time of day, or a date and time, as text. Its format isn't checked here."""
    if isinstance(value, datetime.datetime) and value.tzinfo is None and not value.second:
        return value.isoformat(" ", "minutes")
    if isinstance(value, datetime.time) and value.tzinfo is None:
        return value.isoformat("seconds" if value.second else "minutes")
    return as_string(name, value, 'a time of day as text, such as "22:00"')


def as_size(name: str, value: object) -> int:
    """Return the bytes of a number, or of a text such as "4 GB"."""
    size = value if isinstance(value, str) else python_value(value)
    try:
        return parse_bytes(size if isinstance(size, str) else as_number(name, size))
    except ValueError, OverflowError:
        raise wrong_argument(name, value, 'a size such as "256 GB", or a number of bytes') from None


def as_name(name: str, value: object) -> str:
    """Return a name, or the name of a record."""
    return as_string(name, value.name if is_named_record(value) else value, "a name")  # type: ignore[attr-defined]


def as_vm_reference(name: str, value: object, vms: Collection[VirtualMachine]) -> str:
    """Return a name or a unique ID. For the record of a VM, it's one that means none of the other `vms`."""
    if isinstance(value, VirtualMachine):
        return vm_reference(vms, value)
    return as_name(name, value)


def is_named_record(value: object) -> bool:
    """Return whether a value is a VM, a node or another record with a name."""
    return isinstance(value, Node) or (isinstance(value, msgspec.Struct) and hasattr(value, "name"))


def is_list(value: object) -> bool:
    """Return whether a value holds several: a list, a set, an array, a column, a generator."""
    return isinstance(python_value(value), Iterable) and not isinstance(value, str | bytes | Mapping)


def as_list(value: Any) -> list[object]:
    """Return the values of a list, or a list with a single value. Sets are sorted, so that every run is the same."""
    if isinstance(value, set | frozenset):
        return sorted(value, key=lambda member: str(getattr(member, "name", member)))
    return list(value) if is_list(value) else [value]


def as_names(name: str, value: object, vms: Collection[VirtualMachine] = ()) -> tuple[str, ...]:
    """Return one name or record, or several, as names. For `vms`, see `as_vm_reference`."""
    if isinstance(value, Mapping):
        value = list(value)
    return tuple(as_vm_reference(name, member, vms) for member in as_list(value))


def as_path(name: str, value: object) -> Path:
    """Return the path of a file."""
    text = os.fsdecode(value) if isinstance(value, str | bytes | os.PathLike) else ""
    try:
        is_valid = b"\0" not in os.fsencode(text) and 0 < len(Path(text).name) <= _LONGEST_FILE_NAME
    except UnicodeEncodeError:
        is_valid = False
    if not is_valid:
        raise wrong_argument(name, value, "the path of a file")
    return Path(text)


def as_function[Function: Callable[..., object]](name: str, value: Function | None) -> Function | None:
    """Return a function or None."""
    if value is not None and not callable(value):
        raise wrong_argument(name, value, "a function")
    return value


def as_instance[Kind](name: str, value: object, kind: type[Kind], expected: str) -> Kind:
    """Return an object of a class."""
    if not isinstance(value, kind):
        raise wrong_argument(name, value, expected)
    return value


def as_stored[Record: msgspec.Struct](name: str, record: Record, kind: type[Record]) -> Record:
    """Return a record as a lab file would give it back: with the types that its fields declare, however deep."""
    try:
        return msgspec.msgpack.decode(msgspec.msgpack.encode(record, enc_hook=_storable), type=kind, strict=False)
    except (msgspec.MsgspecError, TypeError, ValueError, OverflowError) as error:
        raise WrongArgumentError(f"Can't use this {kind.__name__} for '{name}': {error}.") from None


def _storable(value: object) -> object:
    plain = as_list(value) if is_list(value) else python_value(value)
    if plain is not value:
        return plain
    for kind in (int, float, str):
        if isinstance(value, kind):
            return kind(value)
    raise TypeError(f"a value of type {type(value).__name__} can't be stored")
