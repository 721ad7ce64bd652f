"""Requests on compute resiliency: how long VMs stay with an isolated node, and nodes that are quarantined."""

from collections.abc import Iterator
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import UNTIL_CLEARED_SECONDS, ResiliencySettings
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_seconds
from hvgui.requests.bases import JoinedRequest, NodeRequest
from hvgui.requests.core.entered_values import (
    is_assumed,
    values_to_write,
)
from hvgui.requests.core.needs import NODE_STATE, Facts
from hvgui.requests.core.powershell import (
    NOTHING,
    assignments,
    comment,
    get_role,
    get_vm,
    on_node,
    steps,
)
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import no_such_vm, node_name

LONGEST_PERIOD_SECONDS = 7 * 86_400.0
MAX_ISOLATIONS = 1_000
MINUTE_SECONDS = 60.0
LONGEST_PAUSE_SECONDS = 86_400
"""AutomaticCriticalErrorActionTimeout is 1 to 1,440 minutes."""


def isolation_problems(cluster: Cluster) -> tuple[Problem, ...]:
    """Check that the release supports isolated nodes."""
    if cluster.profile.failures.isolates:
        return ()
    text = f"Windows Server {cluster.profile.title} doesn't support compute resiliency."
    return (Problem("no-resiliency", text, "Use Windows Server 2016 or later."),)


def _unsupported_comment(cluster: Cluster) -> str:
    return comment(f"Windows Server {cluster.profile.title} has no compute resiliency.")


class SetResiliency(JoinedRequest, frozen=True, tag="set-resiliency"):
    """Set how long VMs stay with an isolated node, and when a node is quarantined."""

    needs_cluster = True
    title_text = "Set compute resiliency"

    resiliency: ResiliencySettings
    entered: tuple[str, ...] = ()
    """The keys of the values that were given: see `core/entered_values.py`."""

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        return isolation_problems(cluster) or tuple(self._problems())

    def _problems(self) -> Iterator[Problem]:
        settings = self.resiliency
        for title, seconds in (
            ("time that VMs stay with an isolated node", settings.default_period_seconds),
            ("duration of a quarantine", settings.quarantine_seconds),
        ):
            is_endless = seconds == settings.quarantine_seconds == UNTIL_CLEARED_SECONDS
            if not 0.0 <= seconds <= LONGEST_PERIOD_SECONDS and not is_endless:
                yield Problem("range", f"The {title} is 0 s to 7 days, not {format_seconds(seconds)}.")
        if not 0 <= settings.quarantine_threshold <= MAX_ISOLATIONS:
            text = f"The failures before a quarantine must be 0 to {MAX_ISOLATIONS:,}."
            yield Problem("range", text, "Enter 0 to turn off quarantine.")

    def statements(self, cluster: Cluster) -> str:
        if not cluster.profile.failures.isolates:
            return _unsupported_comment(cluster)
        values = values_to_write(cluster, self, _properties(cluster.resiliency), _properties(self.resiliency))
        return steps(*assignments("(Get-Cluster)", values)) or NOTHING


def _properties(resiliency: ResiliencySettings) -> dict[str, int]:
    return {
        "ResiliencyLevel": resiliency.level_number,
        "ResiliencyDefaultPeriod": round(resiliency.default_period_seconds),
        "QuarantineThreshold": resiliency.quarantine_threshold,
        "QuarantineDuration": round(resiliency.quarantine_seconds),
    }


def period_problems(resiliency_seconds: float, storage_pause_seconds: float) -> Iterator[Problem]:
    """Yield what is wrong with the times for which a VM waits for its node and for its storage."""
    if not 0.0 <= resiliency_seconds <= LONGEST_PERIOD_SECONDS:
        yield Problem("range", "The time that a VM stays with an isolated node must be 0 s to 7 days.")
    if storage_pause_seconds and not MINUTE_SECONDS <= storage_pause_seconds <= LONGEST_PAUSE_SECONDS:
        text = "A virtual machine can stay paused without its storage for 1 to 1,440 minutes."
        yield Problem("range", text, "Enter 0 to turn off pausing.")


class SetVmResiliency(JoinedRequest, frozen=True, tag="set-vm-resiliency"):
    """Set how long a VM stays with an isolated node, and how long it stays paused without its storage."""

    needs_cluster = True
    title_text = "Set the resiliency of {vm}"

    vm: VmId
    resiliency_seconds: float | None = None
    """How long the VM stays on an isolated node. 0: the cluster's setting. None: unchanged."""
    storage_pause_seconds: float | None = None
    """How long the VM stays paused without its disks. 0: no pause, and its guest loses the disks. None: unchanged."""

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        vm = cluster.vms.get(self.vm)
        if vm is None:
            return (no_such_vm(cluster, self.vm),)
        problems = tuple(period_problems(self.resiliency_seconds or 0.0, self.storage_pause_seconds or 0.0))
        if problems:
            return problems
        if not vm.highly_available and self.resiliency_seconds:
            text = f"{vm.name} isn't clustered, so it always stays with its node."
            return (*isolation_problems(cluster), warning("not-clustered", text, subject=vm.name))
        return isolation_problems(cluster)

    def statements(self, cluster: Cluster) -> str:
        if not cluster.profile.failures.isolates:
            return _unsupported_comment(cluster)
        commands = []
        vm = cluster.vms.get(self.vm)
        is_period_known = vm is not None and not is_assumed(cluster, "resiliency", vm)
        known_seconds = cluster.vms[self.vm].resiliency_seconds if is_period_known else None
        if vm is not None and vm.highly_available and self.resiliency_seconds not in (None, known_seconds):
            commands.append(f"({get_role(cluster, self.vm)}).ResiliencyPeriod = {self.resiliency_seconds:.0f}")
        is_pause_unchanged = vm is not None and self.storage_pause_seconds == vm.storage_pause_seconds
        if self.storage_pause_seconds is not None and not is_pause_unchanged:
            minutes = round(self.storage_pause_seconds / MINUTE_SECONDS)
            action = f"Pause -AutomaticCriticalErrorActionTimeout {minutes}" if minutes else "None"
            commands.append(f"{get_vm(cluster, self.vm)} | Set-VM -AutomaticCriticalErrorAction {action}")
        return steps(*commands) or NOTHING


class ClearQuarantine(NodeRequest, frozen=True, tag="clear-quarantine"):
    """Let a quarantined node join before its time."""

    needs_cluster = True
    facts: ClassVar[Facts] = dict.fromkeys(NODE_STATE, ("not-quarantined",))
    title_text = "Clear the quarantine of {node}"

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        if cluster.nodes[self.node].quarantined_until_ns is not None:
            return ()
        return (Problem("not-quarantined", f"{node_name(cluster, self.node)} isn't quarantined."),)

    def statements(self, cluster: Cluster) -> str:
        if not cluster.profile.failures.isolates:
            return _unsupported_comment(cluster)
        return on_node(cluster, "Start-ClusterNode", self.node, "-ClearQuarantine")
