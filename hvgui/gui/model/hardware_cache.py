"""Keeps what is worked out about nodes and storage, because every frame asks for it and it rarely changes."""

import operator
from collections.abc import Callable, Hashable
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.gui.model.terms import is_simulated


def cached[T](cluster: Cluster, key: Hashable, calculate: Callable[[], T], *records: object) -> T:
    """Return a result, which is kept until the hardware, what is known of it, or one of the given records changes."""
    made_from = (
        cluster.access_changes,
        cluster.gaps,
        cluster.sources,
        cluster.pool,
        cluster.quorum,
        cluster.tips,
        cluster.power,
        is_simulated(),
        *records,
    )
    entry: tuple[tuple[object, ...], Any] | None = cluster.remembered.get((cached, key))
    # Records are frozen, so that identity is enough. Equal ones would take long to compare.
    if (
        entry is None
        or len(entry[0]) != len(made_from)
        or not all(map(operator.is_, entry[0], made_from, strict=False))
    ):
        entry = cluster.remembered[cached, key] = (made_from, calculate())
    result: T = entry[1]
    return result
