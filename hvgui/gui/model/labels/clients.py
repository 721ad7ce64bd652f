"""Says that connections are lost: with their number, unless that is made up (see `knowledge.clients`)."""

from hvgui.gui.style.translate import counted, tr


def connections_lost_text(count: int, *, is_counted: bool, is_certain: bool = True) -> str:
    """Return a phrase for a cell or a list."""
    if not is_certain:
        return tr("connections may be lost")
    if not is_counted:
        return tr("connections lost")
    return counted(count, "{count} connection lost", "{count} connections lost")


def were_lost_text(count: int, *, is_counted: bool) -> str:
    """Return a sentence for a result."""
    if not is_counted:
        return tr("Clients lost their connections.")
    return counted(count, "{count} connection was lost.", "{count} connections were lost.")
