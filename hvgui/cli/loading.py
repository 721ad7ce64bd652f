"""Loads the cluster that a command names, and says where it differs from its file."""

import warnings
from pathlib import Path

from hvgui.cli.terminal import print_error
from hvgui.exchange.recognition import FileKind, kind_of
from hvgui.simulation.errors import ScenarioWarning
from hvgui.simulation.lab import Lab
lazy from hvgui.lab.importing.watched_past import with_watched_past


def load_lab(named: str) -> Lab:
    """Return what `Lab.load` does, and print its warnings as plain sentences. Raises LabError or InventoryError."""
    with warnings.catch_warnings(record=True, action="always", category=ScenarioWarning) as notes:
        lab = Lab.load(named)
    for note in notes:
        print_error(str(note.message))
    return lab


def load_with_past(named: str) -> Lab:
    """Return `load_lab` for a question that the report answers too: a recording adds its past and its risks."""
    lab = load_lab(named)
    if kind_of(Path(named)) is not FileKind.RECORDING:
        return lab
    return Lab(with_watched_past(lab.world.cluster.record(), Path(named)))
