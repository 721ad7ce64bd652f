"""Lets the copies of a table share the columns of VM settings, which a forecast hardly ever changes.

Caches: nothing. A shared column is read-only, so a table has to call `own_columns` before it writes to one.
Compared with plain copies in: tests/engine/shortcuts/test_fast_world.py.
"""

from collections.abc import Collection
from copy import copy

from hvgui.engine.shortcuts import read_only
from hvgui.engine.state.vm_columns import VmColumns


def fork_sharing[Table: VmColumns](table: Table, shared: Collection[str]) -> Table:
    """Do what `VmColumns.fork` does, but share some columns instead of copying them."""
    fork = copy(table)
    for name in table.EMPTY_ROW:
        column = getattr(table, name)
        setattr(fork, name, read_only(column) if name in shared else column.copy())
    return fork


def own_columns(table: VmColumns, shared: Collection[str]) -> None:
    """Copy the columns that are still shared, so that they can be changed."""
    for name in shared:
        column = getattr(table, name)
        if not column.flags.writeable:
            setattr(table, name, column.copy())
