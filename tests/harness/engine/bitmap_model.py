"""A reference model of pre-copy with one bit per page, which sends and writes every single page.

It shares no code with the model that it checks. The sender cycles through the bitmap from its cursor. Written pages go
to a log, which is merged into the bitmap at each sync.
"""

import math
from dataclasses import dataclass, field

import numpy as np
from numpy.typing import NDArray

PAGE_WIRE_BYTES = 4104
PAGE_BYTES = 4096


@dataclass
class PageWriter:
    """A write pattern: a range of pages from `first`, written sequentially from `place` or at random."""

    first: int
    pages: int
    pages_per_second: float
    cyclic: bool
    place: float = 0.0

    def write(self, work_seconds: float, random: np.random.Generator) -> NDArray[np.int64]:
        """Return the pages that are written during this amount of work."""
        if self.cyclic:
            end = self.place + self.pages_per_second * work_seconds
            written = np.arange(math.ceil(self.place), math.ceil(end))[: self.pages] % self.pages
            self.place = end % self.pages
        else:
            count = int(random.poisson(self.pages_per_second * work_seconds))
            written = random.integers(0, self.pages, count)
        return written + self.first


@dataclass
class BitmapModel:
    """A guest of `pages` with its writers."""

    pages: int
    writers: list[PageWriter]
    random: np.random.Generator
    dirty: NDArray[np.bool_] = field(init=False)
    cursor: int = 0

    def __post_init__(self) -> None:
        self.dirty = np.ones(self.pages, dtype=np.bool_)

    def send(self, count: int) -> int:
        """Send the next `count` dirty pages, and return how many were sent."""
        ahead = np.flatnonzero(self.dirty[self.cursor :]) + self.cursor
        behind = np.flatnonzero(self.dirty[: self.cursor])
        sent = np.concatenate((ahead, behind))[:count]
        self.dirty[sent] = False
        if len(sent):
            self.cursor = int(sent[-1]) + 1
        return len(sent)

    def gather(self, work_seconds: float) -> None:
        """Merge the pages that the guest has written during this amount of work into the bitmap."""
        for writer in self.writers:
            self.dirty[writer.write(work_seconds, self.random)] = True

    def rest_pages(self) -> int:
        """The current number of dirty pages."""
        return int(np.count_nonzero(self.dirty))


@dataclass(frozen=True)
class BitmapOutcome:
    """The result of a migration in the bitmap model."""

    completed: bool
    seconds: float
    sent_bytes: int
    passes: int


def migrate_bitmap(
    twin: BitmapModel, bytes_per_second: float, target_seconds: float, look_seconds: float, limit_seconds: float
) -> BitmapOutcome:
    """Run QEMU's loop: send for one interval, sync when the rest fits, and stop if it still fits after the sync."""
    now = gathered = 0.0
    sent = passes = 0
    per_look = look_seconds * bytes_per_second / PAGE_WIRE_BYTES
    fits_below = bytes_per_second * target_seconds / PAGE_BYTES
    owed = 0.0
    while now < limit_seconds:
        owed += per_look
        count = twin.send(int(owed))
        now += count * PAGE_WIRE_BYTES / bytes_per_second
        sent += count
        owed -= int(owed)
        if twin.rest_pages() < fits_below:
            passes += 1
            twin.gather(now - gathered)
            gathered = now
            if twin.rest_pages() < fits_below:
                sent += twin.rest_pages()
                return BitmapOutcome(True, now, sent * PAGE_WIRE_BYTES, passes)
    return BitmapOutcome(False, now, sent * PAGE_WIRE_BYTES, passes)
