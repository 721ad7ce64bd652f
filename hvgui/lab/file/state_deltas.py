"""Patches: a state as its difference from the one before. Both are lists of parts (see `state_parts`).

A part that the earlier state has too is only referred to. Other parts are compressed with their counterparts as zlib's
dictionary, so a VM in which one number has changed takes a few bytes. Applying a patch needs no knowledge of what the
parts mean, which keeps it readable whatever happens to the records.
"""

import zlib
from collections.abc import Generator, Sequence

import msgspec

from hvgui.lab.file.schema import MAX_WORLD_BYTES

_BLOCK_BYTES = 20 * 1024
"""zlib looks back 32 KiB, and that must reach from the last part of a block to its counterpart."""
_MAX_BLOCK_BYTES = 1024 * 1024
_MAX_PARTS = 2**20


class _PatchBlock(msgspec.Struct, array_like=True):
    steps: list[tuple[int, int]]
    """Pairs of a move and a count. The move shifts a cursor in the earlier state's parts. A positive count then copies
    so many parts from there. A negative one replaces one part with so many bytes from `data`."""
    data: bytes = b""


_DECODER = msgspec.msgpack.Decoder(list[_PatchBlock])


def make_patch(before: Sequence[bytes], after: Sequence[bytes]) -> Generator[None, None, tuple[bytes, int]]:
    """Return the patch and how many bytes of new parts it contains. Yields between steps of work."""
    places = {part: place for place, part in enumerate(before)}
    blocks = [_PatchBlock([])]
    # The new parts of the current block, and their counterparts in the earlier state.
    old = bytearray()
    new = bytearray()
    cursor = new_bytes = 0
    for part in after:
        steps = blocks[-1].steps
        is_unchanged = cursor < len(before) and before[cursor] == part
        place = cursor if is_unchanged else places.get(part)
        last_move, last_count = steps[-1] if steps else (0, 0)
        if place == cursor and last_count > 0:
            steps[-1] = (last_move, last_count + 1)  # The run of copied parts goes on.
        elif place is not None:
            steps.append((place - cursor, 1))
            cursor = place
        else:
            steps.append((0, -len(part)))
            if cursor < len(before):
                old += before[cursor]
            new += part
            new_bytes += len(part)
            if max(len(old), len(new)) >= _BLOCK_BYTES:
                blocks[-1].data = _compressed(new, old)
                blocks.append(_PatchBlock([]))
                old = bytearray()
                new = bytearray()
                yield
        cursor += 1
    blocks[-1].data = _compressed(new, old)
    return msgspec.msgpack.encode(blocks), new_bytes


def _compressed(new: bytearray, old: bytearray) -> bytes:
    compressor = zlib.compressobj(zdict=bytes(old))
    return compressor.compress(new) + compressor.flush()


def apply_patch(before: Sequence[bytes], patch: bytes) -> tuple[list[bytes], int]:
    """Return the later state and how many bytes of it are new.

    Raises ValueError, zlib.error or msgspec.DecodeError for a patch that is damaged or belongs to another state.
    """
    after: list[bytes] = []
    cursor = new_bytes = 0
    for block in _DECODER.decode(patch):
        old = bytearray()
        gaps: list[tuple[int, int]] = []  # The position and length of each part that comes from the block's data.
        for move, count in block.steps:
            cursor += move
            if cursor < 0 or (count > 0 and cursor + count > len(before)) or len(after) > _MAX_PARTS:
                raise ValueError("a state refers to parts that are missing")
            if count > 0:
                after += before[cursor : cursor + count]
            else:
                if cursor < len(before) and len(old) < _MAX_BLOCK_BYTES:
                    old += before[cursor]
                gaps.append((len(after), -count))
                after.append(b"")
            cursor += max(count, 1)
        size_bytes = sum(length for _, length in gaps)
        new_bytes += size_bytes
        if size_bytes > _MAX_BLOCK_BYTES or new_bytes > MAX_WORLD_BYTES:
            raise ValueError("a state is too large")
        new = zlib.decompressobj(zdict=bytes(old)).decompress(block.data, size_bytes + 1)
        if len(new) != size_bytes:
            raise ValueError("a state doesn't have the recorded size")
        start = 0
        for place, length in gaps:
            after[place] = new[start : start + length]
            start += length
    return after, new_bytes
