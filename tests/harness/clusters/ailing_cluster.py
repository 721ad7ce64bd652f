"""A small cluster with one critical finding that the lab can fix, as a record and as an inventory."""

from datetime import UTC, datetime
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import DvdImage
from hvgui.simulation import Lab
from tests.harness.inventories.written_inventory import write_inventory

ISO_KEY = "local-iso:pinned"


def ailing_record(*, has_iso: bool = True) -> ClusterRecord:
    """Return three nodes with plenty of room. The VM PINNED has an ISO from a local disk of its node."""
    record = Lab.new(nodes=3, vms=2).world.cluster.record()
    first, second = record.vms
    dvd = DvdImage("C:\\ISO\\setup.iso", first.owner) if has_iso else None
    return replace(record, vms=(replace(first, name="PINNED", dvd=dvd), second))


def ailing_inventory(path: Path, month: int = 11, *, has_iso: bool = True) -> Path:
    """Write that cluster as it was read on the 25th of a month."""
    write_inventory(ailing_record(has_iso=has_iso), path, datetime(2026, month, 25, 8, tzinfo=UTC))
    return path
