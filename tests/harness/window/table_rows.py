"""Steers the table of a dialog for several VMs."""


def tick_only(dialog, *keys) -> None:
    """Select the check boxes of these rows, and clear all others."""
    dialog.redraw()
    model = dialog.table.model
    model.steering.replace(frozenset(model.keys) - set(keys), model.steering.pinned)
