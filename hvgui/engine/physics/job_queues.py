"""How long a guest's disk operation waits behind those that jobs have in progress on a device.

A job is a closed loop: it sends its next operation when an earlier one is done. So a full device holds all operations
of its jobs, and one with bandwidth to spare holds few. With one queue that is served in order, Schweitzer's
approximation for closed queueing networks gives:

    room   = bandwidth - guests' traffic
    busy   = jobs' traffic / room
    queued = busy / (1 - busy + busy / operations in progress)
    wait   = queued * size of an operation / room

We found no published queue depth of Hyper-V. `tests/engine/storage/test_latency.py` compares the formula with
measurements under Linux, of which it only gets the order of magnitude.
"""

from collections.abc import Collection

from hvgui.cluster.rules.storage.storage_access import COPIED_BYTES

JOB_OPERATIONS = 8
"""What a job keeps in progress. An estimate, after Windows' own file copy.

`storage_access.OUTSTANDING`, which limits a job's speed on slow storage, is the upper end of this estimate's range.
"""


def count_operations(rates: Collection[float]) -> float:
    """Return how many operations jobs with these speeds can have at one device.

    All operations wait there equally long, so by Little's law a job has fewer of them the slower it is. A throttled
    repair counts as a part of a job, and one that only changes metadata as next to none.
    """
    return JOB_OPERATIONS * sum(rates) / max(rates)


def count_queued(operations: float, busy_share: float) -> float:
    """Return how many of the jobs' operations are at a device, if they take this share of its room."""
    return busy_share / (1.0 - busy_share + busy_share / operations)


def wait_seconds(queued: float, room_bytes_per_second: float) -> float:
    """Return how long a guest waits behind this many operations of jobs."""
    return queued * COPIED_BYTES / room_bytes_per_second
