"""Connect on a real cluster: starts Windows' Virtual Machine Connection, whose menu can also turn the VM off."""

import os
import shutil
import sys
import uuid
from pathlib import Path
from typing import TYPE_CHECKING

from PySide6.QtCore import QProcess

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.files.dll_folder import without_own_dlls
from hvgui.exchange.inventory.collector import checked_name
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.source import VmSource
from hvgui.gui.style.translate import tr
from hvgui.real_cluster.following.session import FollowedSession

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext


def find_vmconnect(system: str = sys.platform) -> str | None:
    """Return the path of the program, or None on a computer without it."""
    if system != "win32":
        return shutil.which("vmconnect")
    # A search would begin in the current folder, where anyone may have put such a file.
    program = Path(os.environ.get("SYSTEMROOT", "C:\\Windows")) / "System32" / "vmconnect.exe"
    return str(program) if program.is_file() else None


def why_no_connection(context: CommandContext) -> str:
    """Return why the selected VM's console can't be opened, or an empty string."""
    bridge = context.bridge
    if bridge is None or bridge.following is None or bridge.following.is_replay:
        return tr("A recording has no consoles. Connect to the cluster first.")
    if bridge.following.is_practice:
        return tr("The practice cluster has no consoles. Connect to a real cluster first.")
    if not bridge.takes_changes and not bridge.is_own_host:
        return tr("The cluster is read only, and a console can turn its VM off. Select Allow changes first.")
    if len(context.vms()) > 1:
        return tr("Select one virtual machine.")
    if find_vmconnect() is None:
        return tr("Virtual Machine Connection isn't installed on this computer. Install Hyper-V Manager, which has it.")
    return context.past_reason


def start_vmconnect(context: CommandContext) -> None:
    """Open the selected VM's console on its present owner. That window outlives hvgui."""
    program = find_vmconnect()
    session = context.bridge and context.bridge.session
    if program is None or not isinstance(session, FollowedSession) or why_no_connection(context):
        return
    vm = context.cluster.vms[context.vms()[0]]
    node = context.cluster.nodes[vm.owner]
    address = session.source.address_of(node.name) if isinstance(session.source, VmSource) else node.name
    try:
        arguments = [checked_name(address), "-G", str(uuid.UUID(vm.guid))]
    except InventoryError, ValueError:
        template = "Can't connect to {vm} because its ID or its node's name isn't valid. Use Hyper-V Manager."
        context.window.show_message(tr(template, vm=vm.name), Rating.BAD)
        return
    with without_own_dlls():
        has_started, _ = QProcess.startDetached(program, arguments)
    if has_started:
        context.window.show_message(tr("Opening the console of {vm} on {node}.", vm=vm.name, node=node.name))
    else:
        template = "Can't start {program}. Check that your account may run it."
        context.window.show_message(tr(template, program=program), Rating.BAD)
