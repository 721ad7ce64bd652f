"""What the benchmarks share: their size and their output.

With `BENCH_TINY=1` in the environment, every benchmark does as little work as it can. Its figures then mean nothing:
the suite uses this to see that it still runs.
"""

import os
import sys

IS_TINY = bool(os.environ.get("BENCH_TINY"))


def sized[Size](full: Size, tiny: Size) -> Size:
    """Return the size to measure with."""
    return tiny if IS_TINY else full


def say(line: str) -> None:
    """Print a line at once."""
    sys.stdout.write(f"{line}\n")
    sys.stdout.flush()
