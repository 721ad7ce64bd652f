"""A finding about a virtual hard disk."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec
import numpy as np
from numpy.typing import NDArray


class Damage(msgspec.Struct, frozen=True):
    """One error in the structure of a virtual hard disk."""

    where: str
    """`footer`, `footer copy`, `header`, `log`, `region table`, `metadata`, `block table`, `bitmap`, `locator` or
    `parent`."""
    what: str
    """A sentence fragment that describes the error."""

    def __str__(self) -> str:
        return f"{self.where}: {self.what}"


def each_block(where: str, blocks: NDArray[np.int64], what: str) -> Iterator[Damage]:
    """Return an error for the first of several blocks, with the number of the others."""
    if len(blocks):
        more = f" and {len(blocks) - 1:,} more" if len(blocks) > 1 else ""
        yield Damage(where, f"{what} {int(blocks[0]):,}{more}")
