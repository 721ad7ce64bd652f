"""How fast a differencing disk grows when its guest replaces data of the parent.

The guest's writes go anywhere into the hot part of that data (`cluster.differencing`), a write touches one block, and
the first one into a block takes the whole block of the file. Of N blocks n writes leave N exp(-n / N) untouched: the
chance that one stays so is (1 - 1/N)^n (the saturation of `dirtying.unique_random`, in blocks). So the file grows fast
at first and then ever more slowly, and rewriting never makes it larger than the hot part.
"""

from __future__ import annotations

from hvgui.cluster.differencing import BLOCK_BYTES
from hvgui.cluster.portable_math import expm1


def more_bytes(rewritten_bytes: float, hot_bytes: float, writes: float) -> float:
    """Return how much writing adds to a file that already contains `rewritten_bytes` of the frequently written data."""
    left = hot_bytes - rewritten_bytes
    if left <= 0.0 or writes <= 0.0:
        return 0.0
    return -left * expm1(-writes * BLOCK_BYTES / hot_bytes)
