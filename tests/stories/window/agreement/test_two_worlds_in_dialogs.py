"""No dialog draws a stand-in as a fact: see `two_worlds`."""

import itertools
import re
import uuid
from collections.abc import Iterator, Sequence
from copy import deepcopy
from pathlib import Path
from unittest import mock

import pytest
from PySide6.QtGui import QDesktopServices
from PySide6.QtWidgets import QApplication, QDialog, QFileDialog, QLabel
from shiboken6 import isValid

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import SanId
from hvgui.gui.commands.command import Command
from hvgui.gui.features.storage.pool import commands as pool
from hvgui.gui.features.vms.import_export import export_form
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.shell.help.guide import GuideWindow
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.requests.core.request import Request
from hvgui.requests.storage.correct_speed_and_space import EnterCopyTime
from tests.harness.inventories.read_in_full import vm_in
from tests.harness.inventories.two_worlds import (
    ENTERED_SPEED,
    IN_EVERY_IMPORT,
    Json,
    Shown,
    in_both_worlds,
    measured_loads,
    under_note,
    unmarked_differences,
    unread_figures,
    unread_node,
    unread_pool,
    unread_vm_sizes,
)
from tests.harness.window.every_dialog import dialogs_of, wait_for_all_work
from tests.harness.window.lockstep import LockstepBot
from tests.harness.window.shown_things import shown_in, window_on

pytestmark = pytest.mark.slow

_SHARES = 4
_EXPECTED_DIALOGS = {
    "vm.live-migrate-ask": "vm.live-migrate-ask",
    "vm.settings": "vm.settings#disks",
    "node.drain": "node.drain",
    "volume.extend": "volume.extend",
}
"""What the sweep must have opened, by command."""


@pytest.fixture(autouse=True)
def _same_surroundings(forecasts_in_this_process: None) -> Iterator[None]:
    """Only this process has the other stand-ins."""
    with (
        mock.patch.object(QDesktopServices, "openUrl", lambda _: True),
        mock.patch.object(export_form, "free_bytes", lambda _: 10**14),  # That of this computer keeps changing.
    ):
        yield


def _least_known(cluster: Cluster) -> list[Ref]:
    """Return the objects of which the partial inventories lack something."""
    vms = [vm for name in ("WEB", "IDLE") for vm in cluster.vms.values() if vm.name == name]
    refs = [vm_ref(vm.id) for vm in vms]
    refs += [Ref(Kind.NODE, vm.owner) for vm in vms]
    return refs + [Ref(Kind.VOLUME, volume.id) for volume in cluster.volumes.values() if volume.is_size_assumed]


def _shown_in(dialog: QDialog, name: str) -> list[Shown]:
    """A field has no room for a mark, so the note at the top of its form marks it."""
    notes = [note for note in dialog.findChildren(QLabel, "not read") if note.isVisible() and note.text()]
    if not notes:
        return under_note(shown_in(dialog, name))
    form = notes[0].parentWidget()
    in_form = [shown._replace(beside=notes[0].text()) for shown in shown_in(form, name)]
    return in_form + shown_in(dialog, name, without=form)


def _worlds(
    qtbot: LockstepBot,
    application: QApplication,
    inventory: Json,
    commands: Sequence[Command],
    folder: Path,
    entered: Request | None = None,
) -> tuple[list[Shown], list[Shown]]:
    def look(path: Path) -> list[Shown]:
        shown = []
        new_ids = (uuid.UUID(int=number, version=4) for number in itertools.count(1))
        with (
            mock.patch.object(uuid, "uuid4", lambda: next(new_ids)),
            window_on(qtbot, application, path, entered) as app,
        ):
            preferred = _least_known(app.window.context.cluster)
            for name, dialog in dialogs_of(app, commands, with_pages=True, preferred=preferred):
                wait_for_all_work(qtbot, app, dialog)
                if isValid(dialog) and not isinstance(dialog, QFileDialog | GuideWindow):
                    shown += _shown_in(dialog, name)
        return shown

    # What the user has entered of the storage must replace its stand-ins.
    return in_both_worlds(inventory, folder, look, keeping=IN_EVERY_IMPORT if entered is None else ("demand_share",))


def _dialog_names(world: list[Shown]) -> set[str]:
    return {shown.place.partition(" ")[0] for shown in world}


def test_expand_disk_draws_no_size_that_was_not_read(
    qtbot: LockstepBot, styled_application: QApplication, tmp_path: Path
) -> None:
    commands = [command for command in COMMANDS if command.id == "vm.expand-disk"]
    first, second = _worlds(qtbot, styled_application, unread_figures(), commands, tmp_path)
    assert not unmarked_differences(first, second)
    assert any("Check in the guest which volume" in shown.text for shown in first)
    assert not any("volume will have" in shown.text for shown in first)


def test_import_marks_the_hardware_of_an_original_whose_disks_were_read(
    qtbot: LockstepBot, styled_application: QApplication, tmp_path: Path
) -> None:
    """In the sweep of all dialogs, disks "of unknown size" excuse the rest of their line."""
    commands = [command for command in COMMANDS if command.id == "file.import-vm"]
    first, second = _worlds(qtbot, styled_application, unread_vm_sizes(), commands, tmp_path)
    assert not unmarked_differences(first, second)
    assert any("1 processor (assumed)" in shown.text for shown in first)


def test_import_of_unread_files_gives_no_copy_time(
    qtbot: LockstepBot, styled_application: QApplication, tmp_path: Path
) -> None:
    """The lab copies nothing of them in either world, so the time doesn't differ."""
    commands = [command for command in COMMANDS if command.id == "file.import-vm"]
    inventory = unread_vm_sizes()
    disk = vm_in(inventory, "WEB")["HardDrives"][0]
    del disk["Size"], disk["FileSize"]
    first, _ = _worlds(qtbot, styled_application, inventory, commands, tmp_path)
    assert any("Not known copy time" in shown.text for shown in first)


def test_import_claims_nothing_of_a_vm_whose_node_did_not_answer(
    qtbot: LockstepBot, styled_application: QApplication, tmp_path: Path
) -> None:
    commands = [command for command in COMMANDS if command.id == "file.import-vm"]
    first, second = _worlds(qtbot, styled_application, unread_node(), commands, tmp_path)
    assert not unmarked_differences(first, second)
    assert not [shown.text for shown in first if "no disk" in shown.text or shown.text == "ELM (best)"]


@pytest.mark.parametrize("share", range(_SHARES))
def test_every_dialog_marks_what_rests_on_a_stand_in(
    qtbot: LockstepBot, styled_application: QApplication, tmp_path: Path, share: int
) -> None:
    # These show nothing of the open cluster, and the clock must stand in both worlds.
    commands = [command for command in COMMANDS if not command.id.startswith(("file.create-lab", "time."))]
    assert {command.id for command in commands} >= set(_EXPECTED_DIALOGS)
    commands = commands[share::_SHARES]
    first, second = _worlds(qtbot, styled_application, unread_figures(), commands, tmp_path)
    faults = unmarked_differences(first, second)
    assert not faults, "\n".join(faults)
    expected = {_EXPECTED_DIALOGS[command.id] for command in commands if command.id in _EXPECTED_DIALOGS}
    assert _dialog_names(first) >= expected


def test_dialogs_of_a_pool_mark_what_rests_on_a_stand_in(
    qtbot: LockstepBot, styled_application: QApplication, tmp_path: Path
) -> None:
    first, second = _worlds(qtbot, styled_application, unread_pool(), pool.COMMANDS, tmp_path)
    faults = unmarked_differences(first, second)
    assert not faults, "\n".join(faults)
    assert "pool.new-volume" in _dialog_names(first)


@pytest.mark.parametrize(
    "entered", [EnterCopyTime(SanId(0), 100 * 10**9, 2400.0), ENTERED_SPEED], ids=["copy", "speed"]
)
def test_jobs_on_storage_claim_no_more_than_was_entered(
    qtbot: LockstepBot, styled_application: QApplication, tmp_path: Path, entered: Request
) -> None:
    """A copy this slow only crowds the SAN of the second world. Neither may take that to clear the other VMs."""
    commands = [command for command in COMMANDS if command.id in ("vm.move-storage", "vm.add-disk", "file.import-vm")]
    inventory = measured_loads()
    volume = deepcopy(inventory["sharedVolumes"][0]) | {"Name": "Cluster Disk 2"}
    volume["SharedVolumeInfo"][0]["FriendlyVolumeName"] = r"C:\ClusterStorage\Volume2"
    inventory["sharedVolumes"].append(volume)
    first, second = _worlds(qtbot, styled_application, inventory, commands, tmp_path, entered)
    faults = unmarked_differences(first, second)
    assert not faults, "\n".join(faults)
    assert len(_dialog_names(first)) == 3
    for world in (first, second):
        warned = _dialog_names([shown for shown in world if re.search("slow down|an estimated .* per I/O", shown.text)])
        assert warned == {"vm.move-storage", "file.import-vm"}
