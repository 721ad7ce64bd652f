"""The line in the form that says which changes need a restart."""

from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import TEST_LAB
from hvgui.cluster.results.tones import Ink
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, spring, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.requests.checks.memory.memory_checks import resizes_while_running


class RestartNote(QWidget):
    """A sentence beside a lock."""

    def __init__(self) -> None:
        super().__init__()
        self._lock = ToneIcon(self, "lock", pixels=16)
        self._label = WrappedLabel(tone=Ink.MUTED, name="needs the VM off")
        self.setLayout(hbox(vbox(self._lock, spring()), (vbox(self._label, spring()), 1), margins=0, spacing=6))
        self.setSizePolicy(QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Maximum)

    def show_note(self, cluster: Cluster, vm: VirtualMachine, *, applies_at_once: bool) -> None:
        """Show the note for a VM. One that is off has none. `applies_at_once`: the draft needs no restart."""
        note = _restart_note(cluster, vm)
        if note and applies_at_once:
            note = tr("This change applies at once, without a restart.")
        if note != self._label.text():
            # The controls below stay where they are while the user types.
            self.setMinimumHeight(self.height() if applies_at_once and self.isVisible() else 0)
            self._label.setText(note)
            self._lock.setVisible(not applies_at_once)
        self.setVisible(bool(note))


def _restart_note(cluster: Cluster, vm: VirtualMachine) -> str:
    """Say what this release allows only while the VM is off."""
    if vm.state in (VmState.OFF, VmState.CRITICAL):
        return ""
    if resizes_while_running(cluster, vm):
        return tr("Enabling Dynamic Memory, or a size below the memory in use, requires a restart.")
    if not vm.memory.settings.dynamic:
        return tr("Enabling Dynamic Memory or changing the size requires a restart.")
    if cluster.profile.features.minimum_memory:
        return tr("Changing startup memory or narrowing the limits requires a restart.")
    if cluster.profile.name == TEST_LAB:
        return tr("On 2008 R2 with Service Pack 1, only buffer and weight change without a restart.")
    return tr("On this release, only buffer and weight change without a restart.")
