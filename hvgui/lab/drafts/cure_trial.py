"""The rule for every remedy of a refusal or a warning: it's tried on the whole selection before it's offered."""

from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.knowledge.corrected_records import with_node_memory
from hvgui.lab.drafts.draft import Draft, ProblemsByItem
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import Problem, blockers, is_unknown
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.servicing import AddNodeMemory
from hvgui.requests.placing.migration_bookings import MigrationBookings
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.vms.lifecycle import ShutDownVm


class CureTrial:
    """Tries remedies for the problems with one code, by checking all that a draft asks for again."""

    def __init__(self, cluster: Cluster, draft: Draft, code: str) -> None:
        self._cluster = cluster
        self._draft = draft
        self._code = code

    @cached_property
    def _before(self) -> ProblemsByItem | None:
        return self._draft.check_again(self._cluster, None)

    def best_of(self, fixes: Iterable[Fix]) -> Fix | None:
        """Return the first remedy that cures."""
        return next(filter(self.is_cured_by, fixes), None)

    def is_cured_by(self, fix: Fix) -> bool:
        """Return whether the whole draft works after a remedy. One that can't be tried here has only its own checks."""
        after = self._check_after(fix)
        if after is None or self._before is None:
            return True
        causes_refusal = bool(_refusal_codes(after) - _refusal_codes(self._before))
        is_one_of_several = len(after) > 1 or self._draft.cured_item is not None
        causes_warning = is_one_of_several and _has_new_warning(self._before, after)
        return not (causes_refusal or causes_warning or any(self._troubles_in(after)))

    def ends_problem(self, fix: Fix) -> bool:
        """Return whether no VM has the problem after a remedy, whatever else that causes."""
        return not any(self._troubles_in(self._check_after(fix) or {}))

    def _check_after(self, fix: Fix) -> ProblemsByItem | None:
        cluster = _after_steps(self._cluster, fix.steps)
        return None if cluster is None else self._draft.check_again(cluster, fix)

    def _troubles_in(self, checks: ProblemsByItem) -> Iterator[Problem]:
        for item, problems in checks.items():
            if self._draft.cured_item in (None, item):
                yield from (problem for problem in problems if problem.code == self._code)


def best_fix(cluster: Cluster, draft: Draft, code: str) -> Fix | None:
    """Return the draft's own remedy for a problem, if it works for the whole selection."""
    fix = draft.fix_for(cluster, code)
    return None if fix is None else CureTrial(cluster, draft, code).best_of([fix])


def _refusal_codes(checks: ProblemsByItem) -> set[tuple[int, str]]:
    return {(item, problem.code) for item, problems in checks.items() for problem in blockers(problems)}


def _has_new_warning(before: ProblemsByItem, after: ProblemsByItem) -> bool:
    """For a VM that was left out, going ahead with a warning is still better."""
    for item, earlier in before.items():
        codes = {problem.code for problem in after.get(item, ()) if not is_unknown(problem)}
        if not blockers(earlier) and codes - {problem.code for problem in earlier}:
            return True
    return False


def _after_steps(cluster: Cluster, steps: Sequence[Request]) -> Cluster | None:
    """Return the cluster after steps that make room, which a selection competes for. None: they are other steps."""
    for step in steps:
        if isinstance(step, LiveMigrate):
            bookings = MigrationBookings(cluster)
            bookings.book(step)
            cluster = bookings.arrived
        elif isinstance(step, ShutDownVm):
            cluster = cluster.fork()
            cluster.put(replace(cluster.vms[step.vm], state=VmState.OFF, assigned_bytes=0, surplus=None))
        elif isinstance(step, ExtendVolume):
            cluster = cluster.fork()
            cluster.put(replace(cluster.volumes[step.volume], size_bytes=step.size_bytes))
        elif isinstance(step, AddNodeMemory):
            cluster = cluster.fork()
            cluster.put(with_node_memory(cluster.nodes[step.node], step.memory_bytes))
        else:
            return None
    return cluster
