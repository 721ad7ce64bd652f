"""Where the test may run: in a plain folder, on a computer that has no cluster, and has rights and room to spare."""

import re
import tempfile
from pathlib import Path

from hvgui.cluster.rules.storage.node_drives import SYSTEM_DRIVE_RESERVE_BYTES
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.real_cluster.steps.self_test.own_vms import Computer, OwnVms, SelfTestError

NO_RIGHTS = "no-rights"
NO_HYPER_V = "Hyper-V isn't installed on this computer."
NEEDED_MEMORY_BYTES = 2 * GIB
"""The VM takes at most 512 MB. The rest is for hvgui's PowerShell processes, and for the computer's own work."""
NEEDED_SPACE_BYTES = 2 * GIB
"""Mostly for the VM's memory, which is in its checkpoint and in its saved state."""
_PLAIN_FOLDER = re.compile(r"[A-Za-z]:\\[^\[\]*?`]*")
"""Hyper-V's cmdlets take some characters for wildcards."""


def usual_folder() -> str:
    """Return the folder in which the test creates its own, unless the user chooses another."""
    return resolved_folder(tempfile.gettempdir())


def resolved_folder(folder: str) -> str:
    """Return a folder as Hyper-V will spell it. Windows may give it with short names, or through a link."""
    path = Path(folder)
    return str(path.resolve()) if path.is_dir() else folder


def why_not_in_folder(own: OwnVms) -> str:
    """Return why the test's folder can't be used, as far as its path tells, or an empty text."""
    if _PLAIN_FOLDER.fullmatch(own.folder) and own.contains(own.folder):
        return ""
    return "The test needs a folder on a drive of Windows, such as D:\\Temp, without brackets or wildcards."


def inspect_computer(own: OwnVms) -> Computer:
    """Look at this computer without changing it. Raises SelfTestError or InventoryError if the test can't run."""
    if why_not := why_not_in_folder(own):
        raise SelfTestError("folder", why_not)
    computer = own.inspect()
    if computer.has_cluster_service:
        text = "This computer has the Cluster service, so it may be a node. Use a computer without a cluster."
        raise SelfTestError("node", text)
    if not computer.has_hyper_v:
        raise SelfTestError("no-hyper-v", NO_HYPER_V)
    if not computer.has_rights:
        text = "Hyper-V's cmdlets don't answer. Join the group Hyper-V Administrators, or run hvgui as administrator."
        raise SelfTestError(NO_RIGHTS, text)
    if why_not := _why_no_room(computer):
        raise SelfTestError("no-room", why_not)
    return computer


def _why_no_room(computer: Computer) -> str:
    needed_bytes = NEEDED_SPACE_BYTES
    if computer.is_system_drive:
        needed_bytes += SYSTEM_DRIVE_RESERVE_BYTES
    if not computer.has_parent_folder:
        return "That folder doesn't exist. Enter one that does."
    if computer.free_memory_bytes < NEEDED_MEMORY_BYTES:
        return f"The test needs {format_bytes(NEEDED_MEMORY_BYTES)} of free memory. Close some programs."
    if computer.free_space_bytes < needed_bytes:
        return f"The test needs {format_bytes(needed_bytes)} of free space on that drive. Use another folder."
    return ""
