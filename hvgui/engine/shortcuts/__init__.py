"""What makes the engine fast. Nothing in here changes a result, so you can learn the model without reading it.

The rules outside this folder calculate every second from the records. `fast_world.with_shortcuts` gives a world
subclasses of its tables that remember, look ahead and postpone. `new_world(..., shortcuts=False)` leaves it as it is,
and the tests compare the two bit for bit. Two things that save time are elsewhere, because checks use them without an
engine: the indexes of `Cluster`, which stay on in both, and `requests.failover_rules.rooms.Rooms`, which doesn't.

No rule resets these caches. Each notices by itself that it is stale, in one of two ways: it compares a revision counter
of `Cluster`, such as `load_changes`, or it overrides the methods that change its table. Caches are never saved.

Begin with `fast_world.py`, which lists the caches, and `quiet_seconds.py`, which jumps over seconds. Each other module
speeds up one rule, and its first lines say what it caches and which test compares it with the rule.
"""

from typing import Any

from numpy.typing import NDArray


def read_only[Array: NDArray[Any]](array: Array) -> Array:
    """Protect a cached array, which all callers and all copies of a world share."""
    array.flags.writeable = False
    return array
