"""Compares a cluster with an earlier inventory or a lab that a person names, as `hvgui health --since` does."""

from __future__ import annotations

from pathlib import Path

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.cluster.records.readings import Reading, Readings
from hvgui.exchange.recognition import FileKind, kind_of
from hvgui.lab.file.first_state import readings_of_lab
from hvgui.lab.file.opening import last_saved_world
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.messages.errors import LabError


def add_earlier(cluster: Cluster, path: Path) -> Reading:
    """Give a cluster the readings and the accepted risks of a file, and return the reading to compare with.

    A lab's other settings stay behind: a fix that was only tried there mustn't hide a finding of the real cluster.
    Raises LabError or InventoryError.
    """
    cannot, own = f"Can't compare {cluster.name} with {path.name} because", cluster.readings.own
    readings, risks = _read(path)
    if own is None:
        raise LabError(f"{cannot} {cluster.name} wasn't read from a real cluster. Check an inventory or its lab.")
    if not readings.by_date:
        raise LabError(f"{cannot} that lab wasn't read from a real cluster. Use an earlier inventory or its lab.")
    if not cluster.readings.is_of(readings.cluster, readings.domain):
        other = ".".join(filter(None, (readings.cluster, readings.domain)))
        raise LabError(f"{cannot} that file describes another cluster, {other}.")
    first = readings.by_date[0]
    if own.collected and first.order > own.order:
        raise LabError(f"{cannot} that file is newer: it was read at {first.name}. Swap the two files.")
    since = next((one for one in reversed(readings.by_date) if one.order < own.order), first)
    try:
        since.details()
    except ValueError as error:
        raise LabError(f"{cannot} {error}.") from None
    if own.collected and first.collected:
        cluster.put(cluster.readings.plus(readings))
    known = cluster.accepted_risks
    cluster.put(AcceptedRisks((*known.risks, *(risk for risk in risks.risks if known.of(risk.key) is None))))
    return since


def _read(path: Path) -> tuple[Readings, AcceptedRisks]:
    if kind_of(path) is not FileKind.LAB:
        return import_inventory(path).record.readings, AcceptedRisks()
    cluster = last_saved_world(path).cluster
    return readings_of_lab(cluster.readings, path) if cluster.collected else cluster.readings, cluster.accepted_risks
