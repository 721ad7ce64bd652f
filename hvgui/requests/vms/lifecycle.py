"""Requests that start, shut down, turn off, save, pause, resume and reset a VM, or delete its saved state.

Which state allows which action follows Hyper-V's own table: Start from Off, Saved (and Critical, after a failure);
Turn off from Running, Paused, Paused-Critical, Saved; Shut down, Reset, Pause from Running; Save from Running, Paused;
Resume from Paused (and Paused-Critical without room); Delete saved state from Saved.
Turn off also ends a start or a shutdown.
"""

from collections.abc import Iterable
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.tasks import Phase, TaskKind
from hvgui.cluster.records.vm_settings import FileUse, IntegrationService
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.effects import (
    Effect,
    RequestAction,
    saving,
    shutting_down,
)
from hvgui.cluster.rules.storage.storage_access import disk_access, needed_disks
from hvgui.cluster.rules.vms.vm_wording import WAIT_FOR_ISOLATED_NODE, is_lost_unnoticed, vm_state_words
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_compared_bytes
from hvgui.requests.bases import JoinedRequest
from hvgui.requests.checks.assumptions import with_assumed_memory, with_assumed_state
from hvgui.requests.checks.memory.numa_checks import numa_problems
from hvgui.requests.checks.migration.host_rules import shrinking_problems
from hvgui.requests.checks.read_faults import FIND_CAUSE, unknown_cause_warnings
from hvgui.requests.checks.storage.lost_folders import lost_folder_problems, used_folder_problems
from hvgui.requests.checks.storage.storage_checks import (
    full_storage,
    remedy_for_lack_of_room,
    save_problems,
    slow_storage_problems,
    without_room,
)
from hvgui.requests.checks.vms.role_checks import role_start_warnings, started_with, starts_through_role
from hvgui.requests.checks.vms.start_checks import is_started_for_others, start_problems, starts_first
from hvgui.requests.checks.vms.vm_feature_warnings import (
    forced_shutdown_warning,
    resume_warnings,
    silence_warnings,
)
from hvgui.requests.core.azure_arc import ArcLimit
from hvgui.requests.core.needs import ROOM_FOR_VMS, STATES, Facts, Needs
from hvgui.requests.core.powershell import (
    get_vm,
    get_vm_resource,
    is_2012,
    on_role,
    shut_down_guest,
    steps,
    truth,
    vm_by_wmi,
)
from hvgui.requests.core.problems import UNSAVED_WORK, Problem, blockers, busy_problem, held_by, vm_names, warning
from hvgui.requests.core.request import no_such_vm, node_name, vm_name
from hvgui.requests.core.state_remedies import how_to_get_running
from hvgui.requests.core.traits import VmStop
lazy from hvgui.requests.checks.disks.needed_files import is_off, ruined_disk_warnings, written_parent_warnings
lazy from hvgui.requests.checks.memory.memory_files import start_room_problems
lazy from hvgui.requests.checks.nodes.witness_checks import witness_vm_problems
lazy from hvgui.requests.checks.storage.space_checks import (
    unread_memory_file_warnings,
)
lazy from hvgui.requests.checks.vms.automatic_checkpoints import (
    lost_checkpoint_warnings,
    stop_merge_warnings,
)

INTERRUPTS_SHUTDOWN = "interrupts-shutdown"
_TRANSITIONAL_STATES = (VmState.STARTING, VmState.RESTORING, VmState.SAVING, VmState.STOPPING)

_STOPPED_STATES = (VmState.OFF, VmState.SAVED, VmState.CRITICAL)


class VmRequest(JoinedRequest, frozen=True):
    """The base of requests that change the state of a VM: a verb, the states that allow it, and a cmdlet."""

    vm: VmId

    verb: ClassVar[str]
    of_vm: ClassVar[str] = ""
    """The part of the VM that the verb refers to, with `of`. Empty: the VM itself."""
    allowed: ClassVar[tuple[VmState, ...]]
    wmi_state: ClassVar[int] = 0
    """The state to request through WMI if there is no cmdlet."""
    actions: ClassVar[tuple[RequestAction, ...]] = (RequestAction.START,)
    """What the request does to the VM on its node."""
    from_states: ClassVar[tuple[VmState, ...]] = ()
    """States from which starting or resuming the VM leads to an allowed state."""

    def title(self, cluster: Cluster) -> str:
        return f"{self.verb} {vm_name(cluster, self.vm)}"

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        vm = cluster.vms.get(self.vm)
        if vm is None:
            return (no_such_vm(cluster, self.vm),)
        holder = held_by(cluster, vm)
        if holder is not None and vm.state is not VmState.STARTING:
            return (busy_problem(cluster, vm, holder),)
        if not self.fits(vm):
            refusal = self._wrong_state(cluster, vm)
            if VmState.RUNNING in self.allowed:
                refusal = with_assumed_state(cluster, vm, refusal)
            return (refusal,)
        return self.with_arc_warning(cluster, vm, self.further_problems(cluster, vm))

    def fits(self, vm: VirtualMachine) -> bool:
        """Whether the VM's state allows it."""
        return vm.state in self.allowed

    def _wrong_state(self, cluster: Cluster, vm: VirtualMachine) -> Problem:
        """Return the refusal, with what brings the VM into a suitable state."""
        text = f"Can't {self.verb.lower()} {self.of_vm}{vm.name} because"
        if vm.state is VmState.PAUSED_CRITICAL:
            if vm.lacks_room:
                remedy = remedy_for_lack_of_room(cluster, vm)
                return Problem("wrong-state", f"{text} {full_storage(cluster, vm)}.", remedy)
            if vm.has_unknown_fault:
                return Problem("wrong-state", f"{text} it was read as paused for an unknown cause.", FIND_CAUSE)
            if place := full_storage(cluster, vm):
                return Problem("wrong-state", f"{text} {place}.", "Free some space. It then continues automatically.")
            remedy = "Restore its storage. It then continues automatically."
            return Problem("wrong-state", f"{text} it can't access its disks.", remedy)
        remedy = ""
        if vm.state in _TRANSITIONAL_STATES:
            remedy = "Wait until the operation has finished."
        elif is_lost_unnoticed(cluster, vm):
            remedy = WAIT_FOR_ISOLATED_NODE
        elif vm.state in self.from_states:
            remedy = how_to_get_running(cluster, vm)
        return Problem("wrong-state", f"{text} it is {vm_state_words(cluster, vm)}.", remedy)

    def further_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Return the problems that only this request has, given a suitable state."""
        node = cluster.nodes[vm.owner]
        if vm.state.holds_memory and not node.is_up:
            text = f"{node.name}, the owner of {vm.name}, is {label(node.state)}."
            return (Problem("node-down", text, "Bring the node up first."),)
        return witness_vm_problems(cluster, vm)

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        vm = cluster.vms[self.vm]
        return [Effect(action, (vm,), (vm.owner,)) for action in self.actions]

    def needs(self, cluster: Cluster) -> Iterable[Needs]:
        yield Needs(STATES, (cluster.vms[self.vm],))

    def statements(self, cluster: Cluster) -> str:
        # WMI of 2008 R2 asks for a state by its number.
        if is_2012(cluster):
            return f"{get_vm(cluster, self.vm)} | {self.cmdlet}"
        vm = vm_by_wmi(cluster, self.vm, "Msvm_ComputerSystem", "Name")
        return f"{vm}.RequestStateChange({self.wmi_state})"


class StartVm(VmRequest, frozen=True, tag="start"):
    """Start a VM that is off, or restore one that is saved."""

    verb = "Start"
    leads_to = VmState.RUNNING
    allowed = (VmState.OFF, VmState.SAVED, VmState.CRITICAL)
    from_states = (VmState.PAUSED,)
    needs_only_role = True
    cmdlet = "Start-VM"
    wmi_state = 2

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        # The cluster may already be starting it, for a VM of a later set.
        vm = cluster.vms.get(self.vm)
        if vm is not None and is_started_for_others(cluster, vm):
            return (warning("starts-already", f"{vm.name} is already being started.", subject=vm.name),)
        return super().own_problems(cluster)

    def further_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Check that the VM's owner is up and has enough memory. VMs of sets before its own start first."""
        problems = (*shrinking_problems(vm, vm.memory.settings), *start_problems(cluster, vm))
        if not blockers(problems):
            problems += tuple(written_parent_warnings(cluster, vm))
            problems += tuple(numa_problems(cluster, vm, vm.owner, starts=True))
            problems += tuple(unread_memory_file_warnings(cluster, vm))
            if vm.state is VmState.SAVED:
                problems += tuple(resume_warnings(cluster, (vm,)))
            for mate in started_with(cluster, vm):
                problems += (*blockers(start_problems(cluster, mate)), *ruined_disk_warnings(cluster, mate))
            problems += tuple(role_start_warnings(cluster, vm))
        first = starts_first(cluster, vm)
        if not first:
            return problems
        for earlier in first:
            problems += tuple(ruined_disk_warnings(cluster, cluster.vms[earlier]))
        verb = "starts" if len(first) == 1 else "start"
        text = f"{vm_names(cluster, first)} {verb} first, because the start order puts {vm.name} into a later set."
        return (*problems, warning("starts-others", text, subject=vm.name))

    def started_from_off(self, cluster: Cluster) -> Iterable[VirtualMachine]:
        vm = self.vm_in(cluster)
        if vm is None:
            return ()
        earlier_vms = (cluster.vms[earlier] for earlier in starts_first(cluster, vm))
        return filter(is_off, (*earlier_vms, vm, *started_with(cluster, vm)))

    def needs(self, cluster: Cluster) -> Iterable[Needs]:
        vm = cluster.vms[self.vm]
        yield Needs(ROOM_FOR_VMS, (vm,))
        if not vm.is_running:
            yield Needs({Topic.REPLICATION: ("is-replica",)}, (vm,))

    def statements(self, cluster: Cluster) -> str:
        vm = cluster.vms.get(self.vm)
        needs_role = not is_2012(cluster) if vm is None else starts_through_role(cluster, vm)
        if needs_role:
            return on_role(cluster, self.vm, "Start-ClusterGroup")
        return super().statements(cluster)


class ShutDownVm(VmRequest, frozen=True, tag="shut-down"):
    """Shut down the guest operating system of a VM."""

    on_azure_local = ArcLimit.THROUGH_AZURE
    verb = "Shut down"
    vm_stop = VmStop.LASTING
    leads_to = VmState.OFF
    allowed = (VmState.RUNNING,)
    from_states = (VmState.PAUSED,)

    force: bool = False
    """Whether a locked guest shuts down too. That may turn the VM off, as it does if the guest doesn't answer."""

    def title(self, cluster: Cluster) -> str:
        if self.force:
            return f"Force {vm_name(cluster, self.vm)} to shut down"
        return super().title(cluster)

    def further_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Check that the integration components are installed, because the guest ignores the request without them."""
        if self.force:
            lost = (forced_shutdown_warning(vm.name), *lost_checkpoint_warnings(cluster, vm))
            return (*super().further_problems(cluster, vm), *lost, *stop_merge_warnings(cluster, (vm,)))
        if not vm.guest.integration_components:
            return (
                Problem(
                    "no-integration-components",
                    f"Can't shut down {vm.name} because integration services aren't installed in its guest.",
                    "Shut it down from within the guest, or turn it off.",
                ),
            )
        if IntegrationService.SHUTDOWN in vm.services_off:
            text = f"Can't shut down {vm.name} because its shutdown integration service is turned off."
            return (Problem("shutdown-service-off", text, "Turn on the service, or turn off the virtual machine."),)
        doubts = silence_warnings(vm, IntegrationService.SHUTDOWN, "it doesn't shut down")
        storage = (*slow_storage_problems(cluster, vm), *stop_merge_warnings(cluster, (vm,)))
        return (*super().further_problems(cluster, vm), *doubts, *storage)

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        yield from super().effects(cluster)
        if not self.force:
            yield from shutting_down((cluster.vms[self.vm],))

    def needs(self, cluster: Cluster) -> Iterable[Needs]:
        facts: Facts = {
            Topic.INTEGRATION_SERVICES: ("shutdown-service-off",),
            Topic.GUEST_HEARTBEATS: ("no-heartbeat",),
        }
        yield Needs(facts, (cluster.vms[self.vm],))

    def statements(self, cluster: Cluster) -> str:
        # The guest shuts itself down. Before 2012, its integration service is called.
        if is_2012(cluster):
            return shut_down_guest(cluster, self.vm, force=self.force)
        service = vm_by_wmi(cluster, self.vm, "Msvm_ShutdownComponent", "SystemName")
        return f"{service}.InitiateShutdown({truth(self.force)}, 'Planned')"


class TurnOffVm(VmRequest, frozen=True, tag="turn-off"):
    """Turn off a VM without shutting down its guest. Unsaved data is lost."""

    on_azure_local = ArcLimit.THROUGH_AZURE
    verb = "Turn off"
    vm_stop = VmStop.LASTING
    leads_to = VmState.OFF
    allowed = (VmState.RUNNING, VmState.PAUSED, VmState.PAUSED_CRITICAL, VmState.SAVED, VmState.STARTING)
    cmdlet = "Stop-VM -TurnOff"
    wmi_state = 3

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        # A VM that still waits to be started stays as it is.
        vm = cluster.vms.get(self.vm)
        if vm is not None and _waits_to_start(cluster, vm):
            return ()
        if vm is not None and is_shutting_down(cluster, vm):
            text = f"{vm.name} is shutting down, and may be installing updates."
            updates = warning(
                INTERRUPTS_SHUTDOWN, text, "Turning it off now can leave its guest unable to start.", subject=vm.name
            )
            return self.with_arc_warning(cluster, vm, (updates, *self.further_problems(cluster, vm)))
        return super().own_problems(cluster)

    def statements(self, cluster: Cluster) -> str:
        # It's the cluster that lets a VM wait.
        vm = cluster.vms.get(self.vm)
        if vm is not None and _waits_to_start(cluster, vm):
            return steps(
                on_role(cluster, self.vm, "Stop-ClusterGroup"),
                # That takes its configuration offline too, without which no node lists the VM.
                f"{get_vm_resource(cluster, self.vm, 'Virtual Machine Configuration')} | Start-ClusterResource",
            )
        return super().statements(cluster)

    def further_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Warn of the data that is lost."""
        lost = "its saved state" if vm.state is VmState.SAVED else "data that its guest hasn't written to disk"
        data_loss = warning(UNSAVED_WORK, f"{vm.name} will lose {lost}.", subject=vm.name)
        merge = (*lost_checkpoint_warnings(cluster, vm), *stop_merge_warnings(cluster, (vm,)))
        return (*super().further_problems(cluster, vm), data_loss, *merge)


def is_shutting_down(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM's guest is shutting down, and that isn't part of another task, such as a move."""
    task = cluster.task_of(vm)
    if task is None:
        return vm.state is VmState.STOPPING
    return task.kind is TaskKind.SHUT_DOWN and vm.state in (VmState.RUNNING, VmState.STOPPING)


def _waits_to_start(cluster: Cluster, vm: VirtualMachine) -> bool:
    task = cluster.task_of(vm)
    return task is not None and task.kind is TaskKind.START and task.phase is Phase.WAITING_TO_START


class SaveVm(VmRequest, frozen=True, tag="save"):
    """Save the state of a VM to its disk and stop it."""

    on_azure_local = ArcLimit.THROUGH_AZURE
    verb = "Save"
    vm_stop = VmStop.LASTING
    leads_to = VmState.SAVED
    allowed = (VmState.RUNNING, VmState.PAUSED)
    from_states = _STOPPED_STATES
    cmdlet = "Save-VM"
    wmi_state = 32769

    def further_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Check that the VM uses no device of its node, which couldn't be saved with it, and that there is room."""
        warnings = (*resume_warnings(cluster, (vm,)), *slow_storage_problems(cluster, vm))
        return (*super().further_problems(cluster, vm), *save_problems(cluster, vm), *warnings)

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        return (*super().effects(cluster), *saving(cluster, cluster.vms[self.vm]))


class PauseVm(VmRequest, frozen=True, tag="pause"):
    """Pause a VM. It keeps its memory."""

    on_azure_local = ArcLimit.THROUGH_AZURE
    verb = "Pause"
    vm_stop = VmStop.LASTING
    leads_to = VmState.PAUSED
    actions = (RequestAction.CONFIGURE,)
    allowed = (VmState.RUNNING,)
    from_states = _STOPPED_STATES
    cmdlet = "Suspend-VM"
    wmi_state = 32768


class ResumeVm(VmRequest, frozen=True, tag="resume"):
    """Resume a paused VM."""

    verb = "Resume"
    leads_to = VmState.RUNNING
    actions = (RequestAction.CONFIGURE,)
    allowed = (VmState.PAUSED,)
    from_states = _STOPPED_STATES
    facts: ClassVar[Facts] = {Topic.VM_CONDITIONS: ("wrong-state",)}
    cmdlet = "Resume-VM"
    wmi_state = 2

    def fits(self, vm: VirtualMachine) -> bool:
        """Return whether the VM can be resumed. That includes one that Hyper-V has paused, and doesn't resume."""
        return super().fits(vm) or vm.waits_to_be_resumed

    def further_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Check that there is free space again and that the disks are accessible."""
        if vm.waits_to_be_resumed:
            lost = any(not disk_access(cluster, vm.owner, disk).is_there for disk in needed_disks(cluster, vm))
            why = "it can't access its disks" if lost else without_room(cluster, vm)
            if why:
                remedy = "Restore its storage first." if lost else "Free some space first."
                return (Problem("no-room", f"Can't resume {vm.name} because {why}.", remedy),)
        return (*super().further_problems(cluster, vm), *unknown_cause_warnings(cluster, vm))


class ResetVm(VmRequest, frozen=True, tag="reset"):
    """Reset a VM without shutting down its guest: it restarts immediately."""

    on_azure_local = ArcLimit.THROUGH_AZURE
    verb = "Reset"
    vm_stop = VmStop.RESTART
    leads_to = VmState.RUNNING
    allowed = (VmState.RUNNING,)
    from_states = (*_STOPPED_STATES, VmState.PAUSED)
    cmdlet = "Restart-VM -Force"  # Turning it off and on would merge an automatic checkpoint.
    wmi_state = 10

    def further_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Warn of lost data, and check the memory and space of a start: Dynamic Memory may have given them away."""
        text = f"{vm.name} will lose data that its guest hasn't written to disk."
        lost = warning(UNSAVED_WORK, text, subject=vm.name)
        space = lost_folder_problems(cluster, vm) or start_room_problems(cluster, vm)
        space += tuple(unread_memory_file_warnings(cluster, vm))
        return (*super().further_problems(cluster, vm), lost, *self._memory_problems(cluster, vm), *space)

    def _memory_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        more_bytes = vm.memory.settings.startup_bytes - vm.assigned_bytes
        free = max(0, cluster.free_bytes_on(vm.owner))
        if more_bytes <= free:
            return ()
        name = node_name(cluster, vm.owner)
        needed_text, free_text = format_compared_bytes(more_bytes, free)
        text = f"{vm.name} needs another {needed_text} to start, and {name} has {free_text} available"
        if cluster.profile.features.smart_paging:
            paging = warning("smart-paging", f"{text}. Smart Paging uses the disk for the rest.", subject=vm.name)
            return used_folder_problems(cluster, vm, FileUse.SMART_PAGING) or (paging,)
        refusal = Problem("memory", f"{text}.", "Move or shut down another virtual machine on this node first.")
        return (with_assumed_memory(cluster, vm, vm.owner, more_bytes - cluster.free_bytes_on(vm.owner), refusal),)


class DeleteSavedState(VmRequest, frozen=True, tag="delete-saved-state"):
    """Delete the saved state of a VM, which then is off."""

    verb = "Delete"
    leads_to = VmState.OFF
    actions = (RequestAction.CONFIGURE,)
    of_vm = "the saved state of "
    allowed = (VmState.SAVED,)
    cmdlet = "Remove-VMSavedState"
    wmi_state = 3

    def title(self, cluster: Cluster) -> str:
        return f"Delete the saved state of {vm_name(cluster, self.vm)}"

    def further_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Warn of the data that is lost."""
        return (warning("data-loss", f"The saved state of {vm.name} will be permanently deleted.", subject=vm.name),)
