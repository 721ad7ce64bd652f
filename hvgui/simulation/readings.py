"""The result of `Lab.readings`. A *reading* is the state of the real cluster in one inventory."""

from collections.abc import Iterable
from datetime import date
from os import PathLike

from msgspec.structs import astuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_readings import Reading, Readings
from hvgui.exchange.findings import Finding
from hvgui.exchange.inventory.comparing.changes import InventoryChange, changes_since
from hvgui.exchange.inventory.comparing.summary import TOTALS_COLUMNS, YEAR_SERIES, findings_of
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.lab.importing.further_readings import FoundReadings, read_more, readings_to_extend
from hvgui.simulation.arguments import as_list, as_name, as_path, as_string, wrong_argument
from hvgui.simulation.records import Records

Files = str | PathLike[str] | Iterable[str | PathLike[str]]


class LabReading(Reading, frozen=True, gc=True, dict=True):
    """The real cluster at one `date`, with its `totals` and the sizes of its `nodes`, `volumes` and `vms`."""

    @property
    def changes(self) -> tuple[InventoryChange, ...]:
        """What has changed since the reading before. The first one has no changes."""
        before: Reading | None = self.__dict__.get("before")
        return () if before is None else changes_since(before, self)

    @property
    def findings(self) -> tuple[Finding, ...]:
        """What the reading's import couldn't read or had to assume."""
        return findings_of(self)

    def __repr__(self) -> str:
        return f"Reading({self.name}: {self.totals.nodes:,} nodes, {self.totals.vms:,} VMs)"


def reading_records(readings: Readings) -> Records[LabReading]:
    """Return the readings in the form that a `Lab` returns, the oldest first."""
    linked = [LabReading(*astuple(reading)) for reading in readings.by_date]
    for reading, before in zip(linked[1:], readings.by_date, strict=False):
        reading.__dict__["before"] = before
    return Records("reading", linked, TOTALS_COLUMNS)


def read_files(cluster: Cluster, files: Files) -> FoundReadings:
    """Read more inventories of a cluster. Raises InventoryError if one of them can't be a reading of it."""
    paths = [as_path("files", file) for file in as_list(files)]
    new_readings = read_more(readings_to_extend(cluster), paths)
    if new_readings.refused:
        raise InventoryError(" ".join(new_readings.refused))
    return new_readings


def year_series(readings: Readings, series: str, subject: object) -> dict[date, float]:
    """Return a series by day, after checking the arguments. `subject` is a node, a volume or a name."""
    if as_string("series", series).lower() not in map(str.lower, YEAR_SERIES):
        raise wrong_argument("series", series, f"one of {', '.join(YEAR_SERIES)}")
    return readings.series(series, as_name("subject", subject))
