"""Saves states of one simulation in small parts, so that those which haven't changed needn't be stored again.

Joined, the parts are what `saved_world.snapshot` returns. Each VM, node, task and so on begins a part of its own.
"""

from collections.abc import Generator, Iterator

import msgspec

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.engine.saving.saved_world import world_record
from hvgui.engine.state.world import World

MAX_PART_BYTES = 8 * 1024
_ENCODED_PER_STEP = 256

_ENCODER = msgspec.msgpack.Encoder()
_MAP = (0x80, b"\xde", b"\xdf")
_ARRAY = (0x90, b"\xdc", b"\xdd")
"""How MessagePack begins a map and an array whose length has 4, 16 and 32 bits."""


class PartsEncoder:
    """Remembers the parts of the last state. Records never change, so the same object isn't encoded again."""

    def __init__(self) -> None:
        self._known: dict[tuple[bytes, int], tuple[object, list[bytes]]] = {}
        """By the bytes before a value and its `id`. The value is kept so that no other object gets that `id`."""

    def parts_of(self, world: World) -> Generator[None, None, list[bytes]]:
        """Return the parts of a world that nothing changes anymore, such as a fork. Yields between steps of work."""
        known: dict[tuple[bytes, int], tuple[object, list[bytes]]] = {}
        parts: list[bytes] = []
        encoded = 0
        for before, value in _values(world_record(world), b""):
            key = (before, id(value))
            entry = self._known.get(key)
            if entry is None:
                data = before + _ENCODER.encode(value)
                entry = value, [data[start : start + MAX_PART_BYTES] for start in range(0, len(data), MAX_PART_BYTES)]
                encoded += 1
                if encoded % _ENCODED_PER_STEP == 0:
                    yield
            known[key] = entry
            parts += entry[1]
        self._known = known
        return parts


def _values(record: msgspec.Struct, before: bytes) -> Iterator[tuple[bytes, object]]:
    """Return the values that are encoded separately, each with the bytes that come before it."""
    before += _head(_MAP, len(record.__struct_fields__))
    for name in record.__struct_fields__:
        value = getattr(record, name)
        before += _ENCODER.encode(name)
        if isinstance(value, ClusterRecord):
            yield from _values(value, before)
        elif isinstance(value, list | tuple) and value and isinstance(value[0], msgspec.Struct | tuple):
            yield before + _head(_ARRAY, len(value)), msgspec.Raw()
            yield from ((b"", item) for item in value)
        else:
            yield before, value
        before = b""


def _head(markers: tuple[int, bytes, bytes], length: int) -> bytes:
    short, medium, long = markers
    if length < 2**4:
        return bytes([short + length])
    if length < 2**16:
        return medium + length.to_bytes(2, "big")
    return long + length.to_bytes(4, "big")
