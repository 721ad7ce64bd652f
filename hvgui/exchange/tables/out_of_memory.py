"""Turns a lack of memory into a sentence.

The library that reads workbooks ends the whole process if it can't get memory. So the memory that a sheet will need is
estimated, and requested from the system for a moment, before the library sees the sheet.
"""

import mmap
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from hvgui.exchange.tables.table import TableError


def check_free_memory(size_bytes: int) -> None:
    """Raise MemoryError unless this process can get that much more memory."""
    if size_bytes > _available_bytes():
        raise MemoryError
    try:
        # The pages aren't touched, so this takes no time.
        mmap.mmap(-1, max(1, size_bytes), access=mmap.ACCESS_COPY).close()
    except OSError, OverflowError:
        raise MemoryError from None


def _available_bytes() -> int:
    """Return the memory that Linux really has. It promises more, and later ends the process that uses it."""
    with suppress(OSError):
        meminfo = Path("/proc/meminfo").read_text()
        if sizes := re.findall(r"^(?:MemAvailable|SwapFree): +(\d+) kB", meminfo, re.MULTILINE):
            return 1024 * sum(map(int, sizes))
    return sys.maxsize


@contextmanager
def out_of_memory_as_sentence(title: str) -> Iterator[None]:
    """Turn a MemoryError into a TableError."""
    try:
        yield
    except MemoryError:
        raise TableError(
            f"There isn't enough free memory for {title}. Close other programs, or export only the VMs of one cluster."
        ) from None
