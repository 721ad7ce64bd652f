"""The request that sets what happens to a VM when its node starts or shuts down."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.memory_files import reserves_memory_file
from hvgui.cluster.vm_settings import AS_USUAL, IntegrationService, StartAction, StopAction
from hvgui.requests.host_rules import restarts_to_move
from hvgui.requests.powershell import on_vm
from hvgui.requests.problems import Problem, warning
from hvgui.requests.request import Request, vm_name
from hvgui.requests.storage_room import save_room_problems

LONGEST_DELAY_SECONDS = 86_400.0
START_IN_POWERSHELL = {
    StartAction.NOTHING: "Nothing",
    StartAction.IF_RUNNING: "StartIfRunning",
    StartAction.ALWAYS: "Start",
}
STOP_IN_POWERSHELL = {StopAction.SAVE: "Save", StopAction.TURN_OFF: "TurnOff", StopAction.SHUT_DOWN: "ShutDown"}


def _starts_kept(vm: VirtualMachine) -> tuple[tuple[StartAction, float], ...]:
    """Return the values with which a request leaves the start of a clustered VM alone: its own, and the defaults."""
    return (vm.automatic.start, vm.automatic.delay_seconds), (AS_USUAL.start, AS_USUAL.delay_seconds)


class SetAutomaticActions(Request, frozen=True, tag="set-automatic-actions"):
    """Set what happens to a VM when its node starts or shuts down. For a clustered VM, only the stop action can be set,
    which decides whether it reserves a memory file.
    """

    title_text = "Set the automatic start and stop of {vm}"

    vm: VmId
    start: StartAction = StartAction.IF_RUNNING
    delay_seconds: float = 0.0
    """How long the node waits before it starts the VM."""
    stop: StopAction = StopAction.SAVE

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        vm = cluster.vms.get(self.vm)
        if vm is None:
            return (Problem("no-such-vm", f"{vm_name(cluster, self.vm)} wasn't found in this cluster."),)
        if vm.highly_available and (self.start, self.delay_seconds) not in _starts_kept(vm):
            text = f"Can't set the automatic start of {vm.name} because it's clustered."
            return (Problem("clustered", text, "The cluster decides when it starts. Set its failover policy instead."),)
        changed = replace(vm, automatic=replace(vm.automatic, stop=self.stop))
        if vm.state.holds_memory and reserves_memory_file(cluster.profile, changed):
            return (*self._problems(vm), *save_room_problems(cluster, vm))
        return tuple(self._problems(vm))

    def _problems(self, vm: VirtualMachine) -> Iterator[Problem]:
        if not 0.0 <= self.delay_seconds <= LONGEST_DELAY_SECONDS:
            yield Problem("delay", "The delay of an automatic start must be between 0 seconds and one day.")
        if self.stop is StopAction.SAVE and restarts_to_move(vm):
            text = f"{vm.name} can't be saved because it has {vm.devices[0].name} of its node alone."
            yield Problem("assigned-device", text, "Select to shut it down, or to turn it off.")
        deaf = not vm.guest.integration_components or IntegrationService.SHUTDOWN in vm.services_off
        if self.stop is StopAction.SHUT_DOWN and deaf:
            text = (
                f"The guest of {vm.name} can't shut down because the integration service is turned off. It will be "
                "saved instead."
            )
            yield warning("no-shutdown-service", text, "Turn on the shutdown integration service.")

    def powershell(self, cluster: Cluster) -> str:
        start, stop = START_IN_POWERSHELL[self.start], STOP_IN_POWERSHELL[self.stop]
        vm = cluster.vms.get(self.vm)
        if vm is not None and vm.highly_available:
            by_hand = f"In its settings, set the automatic stop action to {label(self.stop)}."
            return on_vm(cluster, self.vm, f"Set-VM -AutomaticStopAction {stop}", by_hand)
        command = f"Set-VM -AutomaticStartAction {start} -AutomaticStartDelay {self.delay_seconds:.0f}"
        by_hand = f"In its settings, set the automatic start action to {label(self.start)}, after "
        by_hand += f"{self.delay_seconds:.0f} seconds, and the automatic stop action to {label(self.stop)}."
        return on_vm(cluster, self.vm, f"{command} -AutomaticStopAction {stop}", by_hand)
