"""Warnings about what a real VM's services, version and devices do to the jobs that rely on them.

Each function stands for one thing that a job does to VMs, such as saving them, so that it serves a request on one VM,
a drain and a patch night alike. `tests/requests/checks/vms/test_vm_feature_warnings.py` has the table of all devices
and requests.
"""

from collections.abc import Iterable, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.vm_settings import IntegrationService, StopAction
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.record_fact_sources import may_lack_components
from hvgui.cluster.rules.versions import has_version, release_of
from hvgui.cluster.values.names import plural
from hvgui.requests.checks.assumptions import heartbeat_warnings
from hvgui.requests.checks.migration.host_rules import restarts_to_move
from hvgui.requests.checks.storage.storage_checks import save_room_warnings
from hvgui.requests.core.needs import Facts
from hvgui.requests.core.problems import FORCED_SHUTDOWN, Problem, vm_names, warning

RESUMING_VERSION = 8.0
"""Below this configuration version, saved memory doesn't resume on updated hosts with current processors.

A registry value can allow it (Microsoft's support blog for Windows in Japan, April 2023).
"""
MAY_NOT_RESUME = "may-not-resume"
MAY_NOT_SHUT_DOWN = "may-not-shut-down"
FIBRE_CHANNEL = "fibre-channel"
SHUTDOWN_FACTS: Facts = {
    Topic.INTEGRATION_SERVICES: (MAY_NOT_SHUT_DOWN,),
    Topic.GUEST_HEARTBEATS: (MAY_NOT_SHUT_DOWN,),
}
"""What `shutdown_warnings` rests on."""

_SHUTDOWN = IntegrationService.SHUTDOWN


# Saved memory


def resume_warnings(cluster: Cluster, vms: Iterable[VirtualMachine]) -> Iterator[Problem]:
    """Warn of the VMs that may not resume from the memory that a job saves or restores."""
    if not cluster.gaps.is_recorded:
        return
    old = [vm for vm in vms if not has_version(cluster, vm, RESUMING_VERSION)]
    if not old or all(release_of(cluster, node).vm_version < RESUMING_VERSION for node in cluster.nodes):
        return
    names = old[0].name if len(old) == 1 else vm_names(cluster, [vm.id for vm in old])
    its = plural(len(old), "its", "their")
    text = f"{names} may not resume from saved memory, because {its} configuration version is below 8.0."
    remedy = "That fails on updated nodes with current processors. Update the version while the VM is off."
    yield warning(MAY_NOT_RESUME, text, remedy, subject=names)


# Guests that have to answer


def silence_warnings(vm: VirtualMachine, service: IntegrationService, consequence: str) -> Iterator[Problem]:
    """Warn if a guest doesn't answer at all, or not on this service. `consequence`: a clause on what that does."""
    if doubts := tuple(heartbeat_warnings(vm, consequence)):
        yield from doubts
    elif vm.is_running and service in vm.reported.silent_services:
        text = f"The integration service {service.value} of {vm.name} didn't answer. If that lasts, {consequence}."
        yield warning("silent-service", text, "Start the service in the guest first.", subject=vm.name)


def shutdown_warnings(cluster: Cluster, vms: Iterable[VirtualMachine]) -> Iterator[Problem]:
    """Warn of the running guests that a job tells to shut down, and that may not hear it."""
    if not cluster.gaps.is_recorded:
        return
    deaf = [vm.id for vm in vms if vm.is_running and _may_ignore_shutdown(vm)]
    if deaf:
        text = f"{vm_names(cluster, deaf)} may not shut down, because the Shutdown service is off or didn't answer."
        yield warning(
            MAY_NOT_SHUT_DOWN,
            text,
            "Check that integration service, or shut down from within the guest.",
            subject=vm_names(cluster, deaf),
        )


def hears_shutdown(vm: VirtualMachine) -> bool:
    """Return whether a guest has the service through which it's told to shut down."""
    return vm.guest.integration_components and _SHUTDOWN not in vm.services_off


def _may_ignore_shutdown(vm: VirtualMachine) -> bool:
    if not hears_shutdown(vm) or _SHUTDOWN in vm.reported.silent_services:
        return True
    return may_lack_components(vm) or _has_stopped_answering(vm)


def forced_shutdown_warning(subject: str) -> Problem:
    """Return what forcing a shutdown can cost. `subject` names the VMs."""
    text = f"Forcing the shutdown may turn {subject} off, and unsaved data is lost."
    why = "A guest gets five minutes to save its data, and none if it's locked or doesn't answer."
    return warning(FORCED_SHUTDOWN, f"{text} {why}", subject=subject)


def _has_stopped_answering(vm: VirtualMachine) -> bool:
    return vm.heartbeat is GuestHeartbeat.LOST


def stop_warnings(cluster: Cluster, stops: Sequence[tuple[VirtualMachine, StopAction]]) -> Iterator[Problem]:
    """Yield the warnings of stopping VMs, each in its way. One with a device of its node can't be saved."""
    saved = []
    shut_down = []
    for vm, action in stops:
        if action is StopAction.SAVE and not restarts_to_move(vm):
            saved.append(vm)
        elif action is not StopAction.TURN_OFF:
            shut_down.append(vm)
    yield from save_room_warnings(cluster, saved)
    if cluster.gaps.is_recorded:
        yield from resume_warnings(cluster, saved)
        yield from shutdown_warnings(cluster, shut_down)


# Virtual Fibre Channel and other devices


def fibre_checkpoint_warnings(vm: VirtualMachine) -> Iterator[Problem]:
    """Warn of a checkpoint of a VM with virtual Fibre Channel, for which Hyper-V has the error 3438."""
    if vm.virtual_sans:
        text = f"Hyper-V may refuse a checkpoint of {vm.name}, which has a virtual Fibre Channel adapter."
        yield warning(
            FIBRE_CHANNEL, text, "No checkpoint includes its LUNs. Back them up inside the guest.", subject=vm.name
        )


def fibre_rollback_warnings(vm: VirtualMachine) -> Iterator[Problem]:
    """Warn that applying a checkpoint leaves the LUNs that a guest reaches by itself as they are."""
    if vm.virtual_sans:
        text = f"The LUNs that {vm.name} reaches by virtual Fibre Channel don't go back with its disks."
        yield warning(FIBRE_CHANNEL, text, "Check that its applications can cope with that.", subject=vm.name)


def export_warnings(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn of what an export lacks, or may fail on."""
    if not cluster.gaps.is_recorded:
        return
    if vm.state.holds_memory and restarts_to_move(vm):
        text = f"Hyper-V may refuse to export {vm.name} while it runs, because it can't be saved with its device."
        yield warning("assigned-device", text, "Shut it down first.", subject=vm.name)
    if vm.state.holds_memory and any(disk.shared for disk in vm.disks):
        text = f"Hyper-V may refuse to export {vm.name} while it runs, because it has a shared disk."
        yield warning("shared-disk", text, "Shut it down first.", subject=vm.name)
    if vm.virtual_sans:
        text = f"The export lacks the LUNs that {vm.name} reaches by virtual Fibre Channel."
        if vm.state.holds_memory:
            text += " Hyper-V may refuse it while the VM runs."
        yield warning(FIBRE_CHANNEL, text, "Back up the LUNs separately.", subject=vm.name)
