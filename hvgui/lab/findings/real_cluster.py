"""The real cluster of an imported lab, without the changes that were only tried there."""

from functools import lru_cache

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.rules.knowledge.sources import SIZES
from hvgui.exchange.inventory.comparing.entered_values import with_entered_values
from hvgui.lab.messages.cluster_as_read import record_as_read


@lru_cache(maxsize=1)
def real_cluster(lab: Cluster) -> ClusterRecord | None:
    """Return the cluster as it was read, with the values that the user has entered since. None: it isn't stored."""
    as_read = record_as_read(lab.readings.as_read)
    if as_read is None:
        return None
    return replace(with_entered_values(as_read, lab.record(), SIZES), readings=lab.readings)
