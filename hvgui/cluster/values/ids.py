"""How records are identified: their IDs, state names and class tags.

IDs are small integers that are never used twice. They start at 0 and are handed out in order, so that a VM's or node's
id is also its row in the engine's columns.
"""

import enum
from collections.abc import Iterator
from functools import reduce
from operator import or_
from typing import Any, NewType

import msgspec

NodeId = NewType("NodeId", int)
VmId = NewType("VmId", int)
NetworkId = NewType("NetworkId", int)
SanId = NewType("SanId", int)
LunId = NewType("LunId", int)
VolumeId = NewType("VolumeId", int)
TaskId = NewType("TaskId", int)


class WordedState(enum.Enum):
    """A state that is equal to its value.

    It isn't a `StrEnum`: a paused VM and a paused node would then have the same state, and Qt would turn it into text.
    """

    def __eq__(self, other: object) -> bool:
        return self is other or (other.__class__ is str and other == self._value_)

    def __hash__(self) -> int:
        return hash(self._value_)


def every_kind[R: msgspec.Struct](of: type[R]) -> dict[str, type[R]]:
    """Return all subclasses that have been imported, by tag. Classes without a tag are only bases."""
    tags = {subclass: subclass.__struct_config__.tag for subclass in _all_subclasses(of)}
    return {
        str(tag): subclass
        for subclass, tag in sorted(tags.items(), key=lambda pair: str(pair[1]))
        if tag not in (None, subclass.__name__)
    }


def any_of[R: msgspec.Struct](kinds: dict[str, type[R]]) -> Any:
    """Return the type that decodes a record of any of these classes."""
    return reduce(or_, kinds.values())


def _all_subclasses[R: msgspec.Struct](kind: type[R]) -> Iterator[type[R]]:
    for subclass in kind.__subclasses__():
        yield subclass
        yield from _all_subclasses(subclass)
