"""The one way from an inventory file to the cluster of a lab, for the window, the commands, scenarios and programs."""

from pathlib import Path

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.recognition import FileKind, kind_of
from hvgui.lab.importing.ongoing_failure import NodeFate, fate_findings, nodes_of_unknown_fate, with_ongoing_failure
from hvgui.lab.importing.post_import import finished, with_sorted_findings
lazy from hvgui.lab.importing.earlier_inventory import with_parts_of_lab
lazy from hvgui.lab.importing.recorded import read_recording


def import_inventory(
    path: Path, since: ClusterRecord | None = None, fate: NodeFate = NodeFate.FAILED
) -> ImportedInventory:
    """Return the cluster in an inventory file, calibrated on its past, with its health in its reading.

    A recording gives the cluster at its last moment. Raises InventoryError with one sentence if the file is neither.
    `since`: an earlier lab, which gives the parts that weren't read. `fate`: of isolated nodes that didn't answer.
    """
    if kind_of(path) is FileKind.RECORDING:
        return finished(_with_fate(read_recording(path), fate))
    imported = read_inventory(path)
    if since is not None:
        imported = with_parts_of_lab(imported, path, since)
    if nodes_of_unknown_fate(imported.record):
        imported = _with_fate(imported, fate)
    return finished(imported)


def _with_fate(imported: ImportedInventory, fate: NodeFate) -> ImportedInventory:
    fates = {node.id: fate for node in nodes_of_unknown_fate(imported.record)}
    findings = (*imported.findings, *fate_findings(imported.record, fate))
    return with_sorted_findings(imported, with_ongoing_failure(imported.record, fates), findings)
