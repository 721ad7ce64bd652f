"""Compare, whose window collects the pages of several features."""

from __future__ import annotations

from hvgui.gui.commands.command import CLUSTER_MENU, Command, CommandPage
from hvgui.gui.commands.opens import OpenMode, opens
from hvgui.gui.commands.request_commands import no_lab

COMPARISONS = (
    CommandPage(
        "migration", "Live and quick migration", ("Compare live and quick migration", "Compare last migration")
    ),
    CommandPage("releases", "Releases", ("Compare releases",)),
    CommandPage("patch-night", "Last patch night", ("Compare with the last patch night",)),
    CommandPage("csv", "With and without CSV", ("Compare with and without CSV",), is_of_2008=True),
    CommandPage(
        "slat",
        "With and without SLAT",
        ("Compare with and without SLAT", "second level address translation", "EPT", "NPT", "shadow page tables"),
        is_of_2008=True,
    ),
    CommandPage(
        "enlightenment",
        "With and without enlightenment",
        ("Compare with and without enlightenment", "enlightened", "VMBus", "paravirtualization"),
        is_of_2008=True,
    ),
)

COMMANDS = (
    Command(
        "cluster.compare",
        "Compare...",
        CLUSTER_MENU,
        icon="columns-3",
        run=opens("shell.compare_window:compare_selected", place=OpenMode.BESIDE),
        pages=COMPARISONS,
        reason=no_lab,
        explanation="Shows alternatives side by side, such as live and quick migration. The lab isn't changed.",
    ),
)
