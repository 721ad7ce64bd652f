"""What is said about a VM, a volume or a link that was down when its real cluster was read, for no known reason."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.vms import ReadFault, VirtualMachine
from hvgui.cluster.rules.reported_faults import vms_with
from hvgui.requests.checks.storage.storage_checks import without_room
from hvgui.requests.core.problems import Problem, warning

FAILED_WHEN_READ = "failed-when-read"
FIND_CAUSE = "Find the cause in the real cluster's events first."

_STATES = {ReadFault.ROLE_FAILED: "in the failed state", ReadFault.CRITICAL: "in a critical state"}


def unknown_cause(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return a sentence if a VM was read as down, and the lab doesn't know why."""
    if vm.read_fault not in _STATES:
        return ""
    if vm.id in vms_with(cluster, BadState.START_FAILED):
        return f"{vm.name} was {_STATES[vm.read_fault]} when the cluster was read, and Windows logged an error."
    return _sentence(vm.name, _STATES[vm.read_fault])


def unknown_cause_warnings(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Warn before such a VM starts or resumes."""
    if vm.read_fault not in _STATES:
        return ()
    return (_retry_warning(vm.name, unknown_cause(cluster, vm)),)


def retry_warning(subject: str, state: str) -> Problem:
    """Return the warning that trying again only works because the lab lacks the cause."""
    return _retry_warning(subject, _sentence(subject, state))


def _retry_warning(subject: str, what_was_read: str) -> Problem:
    text = f"{what_was_read} This works in the lab, but can fail again on the real cluster."
    return warning(FAILED_WHEN_READ, text, FIND_CAUSE, subject=subject)


def stays_down(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM was read as down, and a failover wouldn't start it."""
    if vm.read_fault is ReadFault.NO_ROOM:
        return bool(without_room(cluster, vm))
    return vm.has_unknown_fault


def _sentence(subject: str, state: str) -> str:
    return f"{subject} was {state} when the cluster was read, and the cause isn't known."
