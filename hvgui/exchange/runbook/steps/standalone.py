"""The steps of requests that are copied.

They come from `step_of`, like the steps of a runbook, and so have the same guards.
"""

from collections.abc import Collection, Iterable, Iterator
from itertools import groupby

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.settings import MaintenancePlan, NodeTurn, Unmovable
from hvgui.cluster.rules.knowledge.sources import is_made_in_lab
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.runbook.core.plan import RunbookStep, with_roles_by_id
from hvgui.exchange.runbook.core.step_parts import role_ids, vms_in
from hvgui.exchange.runbook.guards.failure_leftovers import leaves_vms_stopped, stopped_by
from hvgui.exchange.runbook.guards.partner_guards import with_boot_waits
from hvgui.exchange.runbook.steps.expected_results import ExpectedResults
from hvgui.exchange.runbook.steps.maintenance_steps import DRAIN, maintenance_steps
from hvgui.exchange.runbook.steps.request_steps import (
    CHOSEN_BY_CLUSTER,
    as_assumed,
    step_of,
    with_tip_resolved,
)
from hvgui.requests.bases import NodeRequest
from hvgui.requests.checks.migration.host_rules import restarts_to_move
from hvgui.requests.checks.nodes.drain_checks import bound_vms
from hvgui.requests.checks.nodes.maintenance_checks import interruption_text, interruptions
from hvgui.requests.core.console import statement_count
from hvgui.requests.core.powershell import NOTHING, commands_of, comment, quoted
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import RequestInLab
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm, RecordExport
from hvgui.requests.vms.lifecycle import ResumeVm, StartVm

_TAKE_NODE_OUT = (DrainNode, PauseNode, ShutDownNode, StopClusterService)
_CHECKED_IN_TURN = (NodeRequest, PatchNodes, NewVm, CloneVm, ImportVm, RecordExport)
"""Requests whose guards must see what earlier requests have left: the other nodes, and the free space."""


class StandaloneSteps:
    """Makes the steps of requests one after the other, and remembers what the earlier ones do to the real cluster."""

    def __init__(self, first: Cluster) -> None:
        self._last_vm_id = first.last_vm_id
        self._is_placed = True
        self._stopped: list[VmId] = []
        self._down: set[VmId] = set()
        """The VMs that steps have stopped, although they run in the cluster of the requests that are made together."""
        self._results = ExpectedResults()

    def of(self, requests: Iterable[RequestInLab]) -> Iterator[RunbookStep]:
        """Yield the steps of requests, in their order."""
        for _, together in groupby(requests, key=lambda made: id(made.cluster)):
            yield from self._made_together(list(together))

    def _made_together(self, requests: list[RequestInLab]) -> list[RunbookStep]:
        """Return the steps of requests whose guards all describe the cluster before the first of them.

        So if several change one VM, or the cluster itself, the first of these steps gets the guards of all.
        """
        cluster = self._with_real_ids(requests)
        self._results = ExpectedResults()
        self._down = set()
        steps: list[RunbookStep] = []
        request_of_steps: list[Request] = []
        first_step_on: dict[VmId | None, int] = {}
        for made in requests:
            request = with_tip_resolved(made.request, cluster)
            own_steps = self._steps_of(RequestInLab(request, cluster, made.now_ns), first_step_on)
            steps += own_steps
            request_of_steps += [request] * len(own_steps)
            if isinstance(request, _TAKE_NODE_OUT) and cluster.nodes[request.node].takes_vms:
                # The next drain can't count on this node.
                cluster.put(replace(cluster.nodes[request.node], state=NodeState.PAUSED))
            if isinstance(request, _CHECKED_IN_TURN):
                continue
            first = first_step_on.setdefault(request.named_vm, len(steps) - 1)
            guards = tuple(dict.fromkeys((*steps[first].before, *steps[-1].before)))
            steps[-1] = replace(steps[-1], before=())
            steps[first] = replace(steps[first], before=guards)
        return with_boot_waits(list(zip(request_of_steps, steps, strict=True)), cluster)

    def _with_real_ids(self, requests: list[RequestInLab]) -> Cluster:
        """Return the cluster of some requests, in which their VMs have no IDs that the lab has made up."""
        cluster = requests[0].cluster.fork()
        resolved = (with_tip_resolved(made.request, cluster) for made in requests)
        for vm_id in {vm for request in resolved for vm in vms_in(request, cluster)}:
            vm = cluster.vms[vm_id]
            if not cluster.collected or vm.id > self._last_vm_id or is_made_in_lab(cluster, vm):
                cluster.put(replace(vm, guid=""))
        return cluster

    def _steps_of(self, made: RequestInLab, changed_vms: Collection[VmId | None]) -> list[RunbookStep]:
        request = made.request
        if isinstance(request, PatchNodes):
            steps = list(self._maintenance(request, made.cluster, changed_vms))
        else:
            steps = [self._single_step(made)]
        if isinstance(request, CHOSEN_BY_CLUSTER):
            self._is_placed = False
        if leaves_vms_stopped(request):
            self._stopped += (vm.id for vm in stopped_by(request, made.cluster) if vm.highly_available)
            self._down.update(vm.id for vm in stopped_by(request, made.cluster))
        if isinstance(request, StartVm | ResumeVm):
            self._down.discard(request.vm)
        return steps

    def _single_step(self, made: RequestInLab) -> RunbookStep:
        request = made.request
        if unknown := request.why_not_simulated(made.cluster):
            title = request.title(made.cluster)
            return RunbookStep(title, commands_of(comment(f"{title}: {unknown}")))
        text = made.statements()
        is_only_in_lab = not request.purpose.is_step and not statement_count(text)
        if text == NOTHING or is_only_in_lab:
            return RunbookStep(request.title(made.cluster), commands_of(text))
        cluster = as_assumed(made.cluster, request)
        step = step_of(
            request,
            cluster,
            is_placed=self._is_placed,
            now_ns=made.now_ns,
            stopped=self._stopped,
            also_stopped=self._down,
        )
        checked = self._results.added_to(step, RequestInLab(request, cluster, made.now_ns))
        return checked or with_roles_by_id(step, role_ids(cluster, vms_in(request, cluster)))

    def _maintenance(
        self, request: PatchNodes, cluster: Cluster, changed_vms: Collection[VmId | None]
    ) -> Iterator[RunbookStep]:
        """Yield the steps of a maintenance, up to the first drain that would interrupt a protected VM."""
        # A VM whose settings were changed for the plan may be able to move by now, so it isn't stopped.
        turns = []
        for node in request.meant(cluster):
            bound = () if request.unmovable is Unmovable.STOP_PLAN else bound_vms(cluster, node)
            turns.append(NodeTurn(node, stopped=tuple(vm for vm in bound if vm not in changed_vms)))
        stopped = [vm for turn in turns for vm in turn.stopped]
        saved = [vm for vm in stopped if request.unmovable is Unmovable.SAVE and not restarts_to_move(cluster.vms[vm])]
        protected = tuple(vm for vm in request.protected if vm not in changed_vms)
        batches = {batch[0]: batch for batch in request.batches(cluster)}
        plan = MaintenancePlan(turns=tuple(turns))
        for node, part, step in maintenance_steps(request, cluster, tuple(self._stopped), plan, saved):
            if part == DRAIN and protected:
                interrupted = interruptions(cluster, batches[node], protected, restarts=request.restarts)
                if interrupted:
                    yield RunbookStep(step.title, (f"throw {quoted(interruption_text(cluster, interrupted))}",))
                    return
            yield step
