"""Automatic start and stop page: what a node does with its own VMs. For clustered VMs, the cluster decides."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.vm_settings import StartAction, StopAction
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import decimal, options
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr
from hvgui.gui.vm_settings.chosen_vms import ChosenVms
from hvgui.gui.vm_settings.page import SettingsPage
from hvgui.gui.vm_settings.setting import Setting
from hvgui.requests.automatic_actions import LONGEST_DELAY_SECONDS, SetAutomaticActions

_STARTS = {
    StartAction.NOTHING: "Nothing",
    StartAction.IF_RUNNING: "Automatically start if it was running when the service stopped",
    StartAction.ALWAYS: "Always start this virtual machine automatically",
}
_STOPS = {
    StopAction.SAVE: "Save the virtual machine state",
    StopAction.TURN_OFF: "Turn off the virtual machine",
    StopAction.SHUT_DOWN: "Shut down the guest operating system",
}
"""The options as in Hyper-V Manager."""
_LINES = {
    StartAction.NOTHING: "Doesn't start with its node",
    StartAction.IF_RUNNING: "Starts again if it was running",
    StartAction.ALWAYS: "Starts with its node",
}


def automatic_line(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe what happens to the VM when its node starts."""
    del cluster
    return tr("The cluster decides") if vm.highly_available else tr(_LINES[vm.automatic.start])


class AutomaticPage(SettingsPage):
    """All of these settings apply from the node's next start or stop."""

    def __init__(self, subject: ChosenVms) -> None:
        super().__init__(subject, tr("Automatic start and stop"), "vm automatic actions")
        clustered = self._clustered
        self.start = Setting(
            options(
                "start action",
                "",
                StartAction.IF_RUNNING,
                [Choice(one, tr(words)) for one, words in _STARTS.items()],
                gray=clustered,
            ),
            tr("automatic start"),
            lambda vm: vm.automatic.start,
        )
        self.delay = Setting(
            decimal(
                "automatic delay",
                tr("&Delay"),
                0.0,
                (0.0, LONGEST_DELAY_SECONDS),
                decimals=0,
                unit=tr("s"),
                gray=clustered,
                codes=("delay",),
            ),
            tr("delay of the automatic start"),
            lambda vm: vm.automatic.delay_seconds,
            note=tr("Staggers the start of virtual machines to reduce the load on the node."),
            write=lambda value: f"{value:g} s",
        )
        self.stop = Setting(
            options(
                "stop action",
                "",
                StopAction.SAVE,
                [Choice(one, tr(words)) for one, words in _STOPS.items()],
            ),
            tr("automatic stop"),
            lambda vm: vm.automatic.stop,
            note=tr("To save its state, a running VM reserves a file as large as its memory on its volume.")
            if subject.cluster.profile.features.drain
            else tr("Before 2012, a running VM always reserves a file as large as its memory on its volume."),
        )
        if clustered():
            self.card(tr("Controlled by"), Words(clustered, name="cluster decides", role=""))
        self.card(tr("When the node starts"), self.start, self.delay)
        self.card(tr("When the node shuts down"), self.stop)

    def _clustered(self) -> str:
        vm = next((one for one in self.subject.records if one.highly_available), None)
        if vm is None:
            return ""
        words = (
            "{vm} is clustered, so the cluster controls when it starts and stops: it moves the VM when its node "
            "is drained, and restarts it after a failure. See Failover."
        )
        return tr(words, vm=vm.name)

    def asks(self, vm: VirtualMachine) -> Iterator[SetAutomaticActions]:
        yield SetAutomaticActions(vm.id, self.start.of(vm), self.delay.of(vm), self.stop.of(vm))
