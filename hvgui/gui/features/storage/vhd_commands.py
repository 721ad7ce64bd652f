"""Commands for virtual hard disk files (VHD and VHDX), which work without a lab."""

from hvgui.gui.commands.command import FILE_MENU, Command
from hvgui.gui.commands.lazy_dialogs import OpenMode, opens
from hvgui.gui.model.objects import Kind
lazy from hvgui.gui.features.storage.vhd_dialogs import edit_disk_page, new_disk_page

COMMANDS = (
    Command(
        "disk-file.edit",
        "Inspect or edit disk...",
        FILE_MENU,
        icon=Kind.FILE.icon,
        run=opens(lambda: edit_disk_page, place=OpenMode.BESIDE),
        explanation="Checks a VHD or VHDX file, and compacts, converts, expands, merges or reconnects it.",
    ),
    Command(
        "disk-file.new",
        "New disk file...",
        FILE_MENU,
        icon="file-plus",
        run=opens(lambda: new_disk_page, place=OpenMode.BESIDE),
        explanation="Creates a VHD or VHDX file.",
    ),
)
