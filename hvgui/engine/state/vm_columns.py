"""The base of the tables that let numpy calculate one second for thousands of VMs at once."""

from copy import copy
from typing import ClassVar, Self

import numpy as np

from hvgui.cluster.values.ids import VmId


class VmColumns:
    """Columns with a row for each VM ID. IDs aren't reused, so a deleted VM leaves an empty row."""

    EMPTY_ROW: ClassVar[dict[str, float | int | bool]] = {}
    """The name of each column, with its value in a row without a VM. The column has the type of that value."""

    def __init__(self, rows: int) -> None:
        for name, empty in self.EMPTY_ROW.items():
            setattr(self, name, np.full(rows, empty))

    def fork(self) -> Self:
        """Return an independent copy."""
        fork = copy(self)
        for name in self.EMPTY_ROW:
            setattr(fork, name, getattr(self, name).copy())
        return fork

    def grow(self, rows: int) -> None:
        """Add empty rows for new VMs, up to this number."""
        for name, empty in self.EMPTY_ROW.items():
            column = getattr(self, name)
            setattr(self, name, np.append(column, np.full(max(0, rows - len(column)), empty)))

    def narrow(self, rows: int) -> None:
        """Remove the rows after this number."""
        for name in self.EMPTY_ROW:
            setattr(self, name, getattr(self, name)[:rows])

    def forget(self, vm: VmId) -> None:
        """Empty the row of a deleted VM."""
        for name, empty in self.EMPTY_ROW.items():
            getattr(self, name)[vm] = empty
