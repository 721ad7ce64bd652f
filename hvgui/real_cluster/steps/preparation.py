"""A proposal that has been asked for, and waits until what decides it has been read again.

Only states are polled. The settings that a confirmation would otherwise compare with can be an hour old.
A drain depends on the pool, on Cluster-Aware Updating and on all VMs of its node, so it waits for a full reading.
"""

from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import Future
from dataclasses import dataclass, field

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed, last_known_of
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.real_cluster.following.live_cluster import LiveCluster
from hvgui.real_cluster.steps.confirmation.allowed import MAX_STEPS_AT_ONCE, restarted_vms
from hvgui.real_cluster.steps.confirmation.permission import loses_something
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.confirmation.stale_requests import takes_change_back
from hvgui.real_cluster.steps.confirmation.without_failback import if_failback_is_refused
from hvgui.real_cluster.steps.kinds.catalogue import has_row, is_sent_in_turn, kind_for
from hvgui.real_cluster.steps.partners.selected_vms import SelectedVms, why_not_start
from hvgui.real_cluster.steps.readings.boot_watch import GuestTime
from hvgui.requests.core.request import Request
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import StartVm

_NAMED_VMS = 3


@dataclass(eq=False)
class Preparation:
    """A pending call of `prepare` or `preview`, with the future for its proposal."""

    requests: tuple[Request, ...]
    values: Mapping[str, str]
    selected_vms: frozenset[VmId]
    seen_vms: dict[VmId, VirtualMachine]
    """The VMs of the requests, as the user has seen them."""
    is_preview: bool
    guest_time: GuestTime
    accepted_keys: frozenset[str]
    answer: Future[StepProposal] = field(default_factory=Future)
    asked_ms: int = 0
    awaited: str = ""
    """A sentence on what it waited for at the last reading."""
    _unread_vms: set[VmId] = field(default_factory=set)
    _is_cluster_unread: bool = False
    _why_no_failback: Remark | None = None

    @property
    def concerned_vms(self) -> set[VmId | None]:
        """The VMs that were selected, or that a request names."""
        return {*self.selected_vms, *(request.named_vm for request in self.requests)}

    def drop_refused_failback(self, record: ClusterRecord) -> None:
        """Go on with a plain resume if only its failback would be refused."""
        if (plain := if_failback_is_refused(self.requests, record)) is not None:
            self.requests = (plain.request,)
            self._why_no_failback = plain.remark

    def begin_reading(self, live: LiveCluster, cluster: Cluster) -> None:
        """Ask for the settings of the VMs, or for those of the whole cluster."""
        self.asked_ms = live.recording_clock.now_ms()
        self._is_cluster_unread = _needs_cluster(self.requests)
        if self._is_cluster_unread:
            live.source.read_fully(is_urgent=True)
        for request in filter(_needs_settings, self.requests):
            vm = kind_for(request).vm_of(request, cluster)
            if vm is not None and vm.id not in self._unread_vms:
                self._unread_vms.add(vm.id)
                self.seen_vms.setdefault(vm.id, vm)
                live.read_vm(cluster.nodes[vm.owner].name, vm.guid.lower())

    def check_reading(self, live: LiveCluster, cluster: Cluster) -> str:
        """Note which VMs have been read again, and return a sentence on the others, or an empty text."""

        def is_unread(vm: VirtualMachine) -> bool:
            return live.follower.read_vm_ms(cluster.nodes[vm.owner].name, vm.guid.lower()) < self.asked_ms

        self._is_cluster_unread &= live.follower.read_fully_ms < self.asked_ms
        if self._is_cluster_unread:
            return f"hvgui is reading the storage and the VMs of {cluster.name} again."
        unread = list(filter(is_unread, _list_vms(self._unread_vms, cluster)))
        self._unread_vms = {vm.id for vm in unread}
        return f"hvgui is reading the settings of {_names(unread)} again." if unread else ""

    def list_remarks(self, proposal: StepProposal, cluster: Cluster) -> Iterator[Remark]:
        """Yield what the requests didn't know of, and what the new reading lacks."""
        if self._why_no_failback is not None:
            yield self._why_no_failback
        if self._is_cluster_unread:
            text = f"{cluster.name} wasn't read again. A repair, a backup or an update may have begun since."
            yield Remark(Rating.WARNING, text, "not-read-again", THE_CLUSTER)
        added = (part.request for part in proposal.every_step if part.request not in self.requests)
        if started := {request.vm for request in added if isinstance(request, StartVm)}:
            verb = "first starts" if restarted_vms([part.request for part in proposal.every_step]) else "also starts"
            text = f"hvgui {verb} {_names(_list_vms(started, cluster))}, which earlier steps have left off."
            yield Remark.note(text)
        parts = [part for part in proposal.every_step if _needs_settings(part.request)]
        vms = [kind_for(part.request).vm_of(part.request, cluster) for part in parts]
        stale = {vm.id for vm in vms if vm is not None and (vm.id in self._unread_vms or _was_missed(vm, cluster))}
        if stale:
            text = f"The settings of {_names(_list_vms(stale, cluster))} weren't all read again."
            if loses_something(proposal):
                yield Remark(
                    Rating.WARNING,
                    f"{text} What has changed since may be lost without a row in the table.",
                    "not-read-again",
                    _names(_list_vms(stale, cluster)),
                )
            else:
                yield Remark.note(text)
        changed = {vm.id for part, vm in zip(parts, vms, strict=True) if vm and self._has_changed(part, vm, cluster)}
        if changed:
            text = f"These settings of {_names(_list_vms(changed, cluster))} were changed meanwhile."
            yield Remark(
                Rating.WARNING,
                f"{text} Check in the table whether this takes that back.",
                "changed-meanwhile",
                _names(_list_vms(changed, cluster)),
            )

    def _has_changed(self, step: StepProposal, vm: VirtualMachine, cluster: Cluster) -> bool:
        return vm.id in self.seen_vms and takes_change_back(step.goal, self.seen_vms[vm.id], vm, cluster)


def describe_states_afterward(proposal: StepProposal, selection: SelectedVms, cluster: Cluster) -> Iterator[Remark]:
    """Yield whether each selected VM runs afterward, if one is shut down for a change, or was left off by that."""
    requests = [part.request for part in proposal.every_step]
    is_plain_start = all(isinstance(request, StartVm) for request in requests) and len(selection.by_guid) == 1
    is_about_left_vm = bool(selection.left_off) and has_row(requests[0]) and not is_plain_start
    if not restarted_vms(requests) and not is_about_left_vm:
        return
    vms = {vm.id: vm for vm in selection.by_guid.values()}
    vms |= {part.rehearsed_vm.id: part.rehearsed_vm for part in proposal.every_step if part.rehearsed_vm is not None}
    names_by_state: dict[VmState, list[str]] = {}
    for vm in vms.values():
        names_by_state.setdefault(VmState.RUNNING if vm.state is VmState.STARTING else vm.state, []).append(vm.name)
    clauses = (
        f"{list_names(names, MAX_STEPS_AT_ONCE)} will be {label(state)}" for state, names in names_by_state.items()
    )
    yield Remark.note(f"When this is done, {', and '.join(clauses)}.")
    for vm_id in selection.left_off:
        if StartVm(vm_id) not in requests and (why_not := why_not_start(cluster.vms[vm_id], cluster)):
            yield Remark(
                Rating.WARNING,
                f"hvgui doesn't start {cluster.vms[vm_id].name}. {why_not}",
                "not-started",
                cluster.vms[vm_id].name,
            )


def may_change_with_reading(requests: Sequence[Request], cluster: Cluster) -> bool:
    """Return whether the reading that a preparation waits for may take away an objection to these requests."""
    if any(node.unanswered_since_ns is not None for node in cluster.up_nodes):
        return False  # That reading may never come.
    vms = (request.vm_in(cluster) for request in requests if _needs_settings(request))
    return _needs_cluster(requests) or any(vm is not None and vm.protection.is_backing_up for vm in vms)


def _needs_cluster(requests: Sequence[Request]) -> bool:
    return len(requests) == 1 and isinstance(requests[0], DrainNode)


def _needs_settings(request: Request) -> bool:
    """Starts and migrations overwrite no setting, and may be urgent."""
    return (is_sent_in_turn(request) and not isinstance(request, StartVm)) or isinstance(request, DeleteVm)


def _was_missed(vm: VirtualMachine, cluster: Cluster) -> bool:
    """A reading that fails for a VM leaves the values of an earlier one."""
    return bool(last_known_of(cluster, vm)) or has_reading_missed(cluster, (Topic.NODE, Topic.VMS), vm.owner, vm.id)


def _list_vms(vms: set[VmId], cluster: Cluster) -> list[VirtualMachine]:
    return [cluster.vms[vm] for vm in sorted(vms) if vm in cluster.vms]


def _names(vms: list[VirtualMachine]) -> str:
    return list_names([vm.name for vm in vms], _NAMED_VMS)
