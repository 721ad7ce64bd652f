"""Loads the cluster that a command names, and says where it differs from its file."""

import warnings

from hvgui.cli.terminal import print_error
from hvgui.simulation.errors import ScenarioWarning
from hvgui.simulation.lab import Lab


def load_lab(named: str) -> Lab:
    """Return what `Lab.load` does, and print its warnings as plain sentences. Raises LabError or InventoryError."""
    with warnings.catch_warnings(record=True, action="always", category=ScenarioWarning) as notes:
        lab = Lab.load(named)
    for note in notes:
        print_error(str(note.message))
    return lab
