"""Compares a cluster with an earlier inventory or a lab that a person names, as `hvgui health --since` does."""

from pathlib import Path

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.cluster.records.past_readings import Reading, Readings
from hvgui.exchange.recognition import FileKind, kind_of
from hvgui.lab.file.first_state import readings_of_lab
from hvgui.lab.file.opening import last_saved_world
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.messages.errors import LabError
lazy from hvgui.lab.health.risk_objects import risks_with_objects


def add_earlier(cluster: Cluster, path: Path) -> Reading:
    """Give a cluster the readings and the accepted risks of a file, and return the reading to compare with.

    A lab's other settings stay behind: a fix that was only tried there mustn't hide a finding of the real cluster.
    Raises LabError or InventoryError.
    """
    refusal = f"Can't compare {cluster.name} with {path.name} because"
    current = cluster.readings.own
    readings, risks = _readings_and_risks(path)
    if current is None:
        raise LabError(f"{refusal} {cluster.name} wasn't read from a real cluster. Check an inventory or its lab.")
    if not readings.by_date:
        raise LabError(f"{refusal} that lab wasn't read from a real cluster. Use an earlier inventory or its lab.")
    if not cluster.readings.is_of(readings.cluster, readings.domain):
        other = ".".join(filter(None, (readings.cluster, readings.domain)))
        raise LabError(f"{refusal} that file describes another cluster, {other}.")
    first = readings.by_date[0]
    if current.collected and first.order > current.order:
        raise LabError(f"{refusal} that file is newer: it was read at {first.name}. Swap the two files.")
    since = next((reading for reading in reversed(readings.by_date) if reading.order < current.order), first)
    try:
        since.details()
    except ValueError as error:
        raise LabError(f"{refusal} {error}.") from None
    if current.collected and first.collected:
        cluster.put(cluster.readings.plus(readings))
    known = cluster.accepted_risks
    cluster.put(AcceptedRisks((*known.risks, *(risk for risk in risks.risks if known.of(risk.key) is None))))
    return since


def _readings_and_risks(path: Path) -> tuple[Readings, AcceptedRisks]:
    if kind_of(path) is not FileKind.LAB:
        return import_inventory(path).record.readings, AcceptedRisks()
    cluster = last_saved_world(path).cluster
    readings = cluster.readings
    if cluster.collected:
        readings = readings_of_lab(readings, path)
    return readings, risks_with_objects(cluster)
