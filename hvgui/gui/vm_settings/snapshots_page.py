"""Checkpoints page: what a VM's checkpoints hold, and which there are. Their tree is on the VM's own tab."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.snapshots import file_bytes, shown
from hvgui.cluster.units import format_bytes, format_clock
from hvgui.cluster.vm_settings import CheckpointType
from hvgui.gui.kit.fields import choice, tick
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.release_labels import CHECKPOINT_TYPES
from hvgui.gui.snapshots.commands import COMMANDS
from hvgui.gui.vm_settings.chosen_vms import ChosenVms
from hvgui.gui.vm_settings.command_buttons import CommandButtons, by_id
from hvgui.gui.vm_settings.page import SettingsPage
from hvgui.gui.vm_settings.setting import Setting
from hvgui.requests.problems import blockers
from hvgui.requests.request import Request
from hvgui.requests.vm_versions import SetCheckpointType, SetDomainController, checkpoint_type

_MOST_NAMED = 12
_NOTES = {
    CheckpointType.PRODUCTION: "The guest prepares its disks. If it can't, a standard checkpoint is taken.",
    CheckpointType.PRODUCTION_ONLY: "The guest prepares its disks. If it can't, no checkpoint is taken.",
    CheckpointType.STANDARD: "A checkpoint of the running VM contains its memory.",
    CheckpointType.DISABLED: "No checkpoints can be taken.",
}
"""The consequences of each type."""


def _types() -> dict[CheckpointType, str]:
    return {kind: tr(words) for kind, words in CHECKPOINT_TYPES.items()}


def snapshots_line(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe how many there are."""
    del cluster
    count = len(shown(vm.snapshots))
    return counted(count, "{count} snapshot", "{count} snapshots") if count else tr("None")


class SnapshotsPage(SettingsPage):
    """The checkpoints of one VM. A new one contains the saved settings, not the changes in this window."""

    def __init__(self, subject: ChosenVms) -> None:
        super().__init__(subject, tr("Snapshots"), "vm snapshots")
        self.kind = Setting(
            choice("checkpoint type", tr("Snapshot &type"), CheckpointType.PRODUCTION, _types(), gray=self._no_choice),
            tr("snapshot type"),
            lambda vm: checkpoint_type(subject.cluster, vm),
            note=lambda: self._no_choice() or tr(_NOTES[self.kind.field.value]),
            write=lambda value: tr(CHECKPOINT_TYPES[value]),
        )
        self.controller = Setting(
            tick("domain controller", tr("The guest is a &domain controller"), False),
            tr("domain controller"),
            lambda vm: vm.guest.is_domain_controller,
            note=tr("Only production checkpoints are supported for domain controllers."),
        )
        self.now(self.kind, self.controller)
        buttons = CommandButtons(subject, by_id(COMMANDS, "vm.snapshot", "vm.revert"))
        self.card(tr("Oldest first"), Words(self._list, name="snapshot list", role=""), buttons)
        words = tr("A snapshot contains the saved settings, not your unsaved changes.")
        self.card("", Words(words))

    def _no_choice(self) -> str:
        """Return why the type can't be changed, or an empty string if it can."""
        wanted = SetCheckpointType(self.subject.first.id, CheckpointType.PRODUCTION)
        found = blockers(wanted.check(self.subject.cluster))
        return next((str(one) for one in found if one.code in ("no-production", "vm-version")), "")

    def asks(self, vm: VirtualMachine) -> Iterator[Request]:
        if self.kind.is_changed:
            yield SetCheckpointType(vm.id, self.kind.of(vm))
        if self.controller.is_changed:
            yield SetDomainController(vm.id, self.controller.of(vm))

    def _list(self) -> str:
        found = shown(self.subject.first.snapshots)
        lines = [
            tr(
                "{name}, taken at {moment}, {size}",
                name=one.name,
                moment=format_clock(one.taken_ns),
                size=format_bytes(file_bytes(one)),
            )
            for one in found[:_MOST_NAMED]
        ]
        if len(found) > _MOST_NAMED:
            lines.append(tr("{count} more", count=len(found) - _MOST_NAMED))
        return "\n".join(lines) or tr("This VM has no snapshots.")
