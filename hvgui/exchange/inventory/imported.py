"""The result of importing a cluster. It stands apart from `reading`, because opening a sample needs no reader."""

from datetime import datetime

import msgspec

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.findings import Finding


class ImportedInventory(msgspec.Struct, frozen=True):
    """A cluster that was read from an inventory, with all findings, the most serious first."""

    record: ClusterRecord
    findings: tuple[Finding, ...]
    collected: datetime | None = None
    """When the collector ran, if the file says so."""
    recorded_migrations: int = 0
    """How many of the cluster's past migrations come from a recording, and not from Windows' event logs."""
