"""Checkpoints page: the checkpoint type of a VM, and its existing checkpoints."""

from collections.abc import Iterator
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting, Topic
from hvgui.cluster.records.snapshots import file_bytes, shown, taken_text
from hvgui.cluster.records.vm_settings import CheckpointType
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.versions import checkpoint_type
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.vms.checkpoints.commands import COMMANDS
from hvgui.gui.model.labels.releases import CHECKPOINT_TYPES
from hvgui.gui.settings.setting import Setting
from hvgui.gui.settings.vm_pages.vm_page import CommandButtons, VmPage, commands_named
from hvgui.gui.style.translate import counted, tr, translated
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import Field, check_box, choice
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.vms.settings import SetCheckpointType, SetDomainController

_MAX_NAMED = 12
_NOTES = {
    CheckpointType.PRODUCTION: "The guest prepares its disks. If it can't, a standard checkpoint is taken.",
    CheckpointType.PRODUCTION_ONLY: "The guest prepares its disks. If it can't, no checkpoint is taken.",
    CheckpointType.STANDARD: "A checkpoint of the running VM contains its memory.",
    CheckpointType.DISABLED: "No checkpoints can be taken.",
}
"""The consequences of each type."""


class SnapshotsPage(VmPage):
    """The checkpoint type, and the checkpoints of a single VM."""

    object_name = "vm snapshots"
    facts = (OptionalSetting.CHECKPOINT_TYPE,)
    topics = (Topic.NODE, Topic.CHECKPOINTS)

    @staticmethod
    def summary(_cluster: Cluster, vm: VirtualMachine) -> str:
        """Describe how many there are."""
        count = len(shown(vm.snapshots))
        if count:
            return counted(count, "{count} snapshot", "{count} snapshots")
        return tr("None")

    def build(self) -> None:
        self.kind: Setting[CheckpointType] = self.setting(
            choice(
                "checkpoint type",
                tr("Snapshot &type"),
                CheckpointType.PRODUCTION,
                translated(CHECKPOINT_TYPES),
                disabled_reason=self._no_choice,
            ),
            tr("snapshot type"),
            lambda vm: checkpoint_type(self.cluster, vm),
            note=lambda: self._no_choice() or tr(_NOTES[self.kind.field.value]),
            write=lambda value: tr(CHECKPOINT_TYPES[value]),
        )
        self.controller = self.setting(
            check_box("domain controller", tr("The guest is a &domain controller"), False),
            tr("domain controller"),
            lambda vm: vm.guest.is_domain_controller,
            note=tr("Only production checkpoints are supported for domain controllers."),
        )
        self.now(self.kind, self.controller, notes_below=True)
        if not self.subject.is_one:
            return
        if self.cluster.profile.has_automatic_checkpoints:
            automatic = Explanation(self._automatic_text, name="automatic checkpoints", role="")
            self.card(tr("Automatic checkpoints"), automatic)
        buttons = CommandButtons(self.subject, commands_named(COMMANDS, "vm.snapshot", "vm.revert"))
        self.card(tr("Oldest first"), Explanation(self._list, name="snapshot list", role=""), buttons)
        self.card("", Explanation(tr("A snapshot contains the saved settings, not your unsaved changes.")))

    def _no_choice(self) -> str:
        """Return why the type can't be changed, or an empty string if it can."""
        wanted = SetCheckpointType(self.first.id, CheckpointType.PRODUCTION)
        refusals = blockers(wanted.check(self.cluster))
        return next((str(problem) for problem in refusals if problem.code in ("no-production", "vm-version")), "")

    def _automatic_text(self) -> str:
        """Return whether a start of the VM takes a checkpoint."""
        if self.first.automatic_checkpoints:
            return tr("On. A start takes a checkpoint if the VM has none. Shutting down or turning off merges it.")
        if self.first.automatic_checkpoints is None and is_imported(self.cluster):
            return tr("Not read. In the lab, a start takes no checkpoint.")
        return tr("Off. A start takes no checkpoint.")

    def keys_of_fields(self) -> dict[Field[Any], str]:
        return {self.kind.field: "checkpoints"}

    def requests_for(self, vm: VirtualMachine) -> Iterator[Request]:
        if self.kind.is_changed:
            yield SetCheckpointType(vm.id, self.kind.of(vm))
        if self.controller.is_changed:
            yield SetDomainController(vm.id, self.controller.of(vm))

    def _list(self) -> str:
        snapshots = shown(self.first.snapshots)
        lines = [
            tr(
                "{name}, taken at {moment}, {size}",
                name=snapshot.name,
                moment=taken_text(snapshot),
                size=format_bytes(file_bytes(snapshot)),
            )
            for snapshot in snapshots[:_MAX_NAMED]
        ]
        if len(snapshots) > _MAX_NAMED:
            lines.append(tr("{count} more", count=len(snapshots) - _MAX_NAMED))
        return "\n".join(lines) or tr("This VM has no snapshots.")
