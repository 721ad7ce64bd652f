"""Commands for virtual hard disk files (VHD and VHDX), which work without a lab."""

from __future__ import annotations

from hvgui.gui.commands.command import FILE_MENU, Command
from hvgui.gui.commands.opens import calls

COMMANDS = (
    Command(
        "disk-file.inspect",
        "Inspect disk...",
        FILE_MENU,
        icon="search",
        run=calls("features.storage.vhd_dialogs:open_inspect_disk"),
        explanation="Shows the properties and parents of a VHD or VHDX file, and checks it for errors.",
    ),
    Command(
        "disk-file.edit",
        "Edit disk...",
        FILE_MENU,
        icon="database",
        run=calls("features.storage.vhd_dialogs:open_edit_disk"),
        explanation="Compacts, converts, expands, merges or reconnects a VHD or VHDX file.",
    ),
    Command(
        "disk-file.new",
        "New disk file...",
        FILE_MENU,
        icon="file-plus",
        run=calls("features.storage.vhd_dialogs:open_new_disk"),
        explanation="Creates a VHD or VHDX file.",
    ),
)
