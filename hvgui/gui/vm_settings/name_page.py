"""Name and notes page: a VM's name, notes and tags."""

from __future__ import annotations

from collections.abc import Iterator

from PySide6.QtWidgets import QPlainTextEdit

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine
from hvgui.gui.kit.fields import Field, text
from hvgui.gui.look.translate import tr
from hvgui.gui.vm_settings.chosen_vms import ChosenVms
from hvgui.gui.vm_settings.page import SettingsPage
from hvgui.gui.vm_settings.setting import Setting
from hvgui.requests.machine_checks import LONGEST_NAME
from hvgui.requests.notes import SetNotes
from hvgui.requests.request import Request
from hvgui.requests.tags import ChangeTags
from hvgui.requests.templates import RenameVm

_NOTES_HEIGHT = 120


def name_line(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return the tags, or the beginning of the notes."""
    del cluster
    if vm.tags:
        return tr("Tags: {tags}", tags=", ".join(vm.tags))
    return vm.notes.strip().partition("\n")[0] or tr("No tags or notes")


class NamePage(SettingsPage):
    """Several VMs can share tags and notes."""

    def __init__(self, subject: ChosenVms) -> None:
        super().__init__(subject, tr("Name and notes"), "vm name and notes")
        self.name = Setting(
            text("vm name", tr("&Name"), "", most=LONGEST_NAME, codes=("name", "name-taken")),
            tr("name"),
            lambda vm: vm.name,
            note=tr("Renaming changes neither the files nor the guest's computer name."),
            write=str,
        )
        self.tags = Setting(
            text("vm tags", tr("&Tags"), "", example=tr("database, payroll"), codes=("tag", "tags")),
            tr("tags"),
            lambda vm: ", ".join(vm.tags),
            note=tr("Separate tags with commas. You can filter the tree by tag."),
        )
        notes = QPlainTextEdit()
        notes.setTabChangesFocus(True)
        notes.setFixedHeight(_NOTES_HEIGHT)
        notes.setProperty("role", "field")
        self.notes = Setting(
            Field(
                "vm notes",
                tr("N&otes"),
                notes,
                (notes.toPlainText, notes.setPlainText),
                (notes.textChanged,),
                codes=("notes",),
            ),
            tr("notes"),
            lambda vm: vm.notes,
        )
        self.now(*((self.name,) if subject.is_one else ()), self.tags, self.notes)

    def asks(self, vm: VirtualMachine) -> Iterator[Request]:
        if self.name.is_changed:
            yield RenameVm(vm.id, self.name.field.value)
        if self.notes.is_changed and self.notes.field.value != vm.notes:
            yield SetNotes(vm.id, self.notes.field.value)
        if self.tags.is_changed:
            yield from self._tags(vm)

    def _tags(self, vm: VirtualMachine) -> Iterator[ChangeTags]:
        """Return the tags to add and to remove. VMs that already have a tag are skipped."""
        wanted = dict.fromkeys(part.strip() for part in self.tags.field.value.split(",") if part.strip())
        request = ChangeTags(vm.id, tuple(wanted), tuple(tag for tag in vm.tags if tag not in wanted))
        if request.tags_after(vm.tags) != vm.tags:
            yield request
