"""What the Balance form asks for: the moves of a plan, or the one move of a recommendation."""

from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Tip, TipState
from hvgui.cluster.results.balance_plan import BalancePlan, PlannedMove
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.draft import CheckedRequest, Draft, solve_first
from hvgui.lab.forecasts.nodes.balancing import request_for_move
from hvgui.requests.balancing.load_balancing import ImplementTip
from hvgui.requests.core.problems import blockers

_ONLY_IN_LAB = "hvgui doesn't run a plan on a real cluster. Migrate its VMs yourself, or copy its PowerShell."


@dataclass(frozen=True, kw_only=True, eq=False)
class BalanceDraft(Draft):
    """What the Balance form asks for, with a request for each move."""

    moves: tuple[PlannedMove, ...] = ()
    plan: BalancePlan | None = None
    """While `is_checking`, this is still the plan for the previous options."""
    tip: Tip | None = None
    failure: str = ""
    """Why there is no plan."""

    @property
    def rounds(self) -> int:
        """The number of rounds."""
        return max((move.round for move in self.moves), default=0)


def draft_of_plan(plan: BalancePlan, cluster: Cluster) -> BalanceDraft:
    """Return the draft of a plan. Only its first round can be checked before the VMs have moved."""
    requests = tuple(map(request_for_move, plan.moves))
    first_round = map(request_for_move, plan.round_of(1))
    checks = tuple(CheckedRequest(request, request.check(cluster)) for request in first_round)
    obstacle = ""
    if not plan.moves:
        obstacle = tr("There are no virtual machines to migrate.")
    elif any(blockers(check.problems) for check in checks):
        obstacle = solve_first()
    return BalanceDraft(
        moves=plan.moves,
        plan=plan,
        requests=requests,
        checks=checks,
        obstacle=obstacle,
        why_only_in_lab=tr(_ONLY_IN_LAB),
    )


def draft_of_tip(tip: Tip, cluster: Cluster) -> BalanceDraft:
    """Return the draft of a recommendation."""
    if tip.vm is None or tip.target is None or tip.vm not in cluster.vms:
        return BalanceDraft(tip=tip, obstacle=tr("There is no virtual machine to migrate."))
    size_bytes = cluster.vms[tip.vm].memory_bytes
    moves = (PlannedMove(tip.vm, tip.node, tip.target, 1, tip.seconds, tip.blackout_seconds, size_bytes),)
    if tip.state is TipState.UNDER_WAY:
        return BalanceDraft(moves=moves, tip=tip, obstacle=tr("The migration is already in progress."))
    if tip.state is TipState.DISMISSED:
        return BalanceDraft(moves=moves, tip=tip, obstacle=tr("This recommendation was dismissed."))
    request = ImplementTip(tip.id)
    problems = request.check(cluster)
    return BalanceDraft(
        moves=moves,
        tip=tip,
        requests=(request,),
        checks=(CheckedRequest(request, problems),),
        obstacle=solve_first() if blockers(problems) else "",
        why_only_in_lab=tr(_ONLY_IN_LAB),
    )
