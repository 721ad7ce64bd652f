"""What a form asks for, as a value. It's all that a job knows of its form."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.results.brief import Brief, Detail, Remark
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import NodeId
from hvgui.lab.forecasts.answers.finding_remarks import faults_among
from hvgui.lab.forecasts.answers.left_out import RefusedPart
from hvgui.requests.checks.storage.joint_space import SPACE_CODES, is_on_space, warnings_on_space
from hvgui.requests.conditions.checked import check_conditions, checked_detail, fix_for, fix_of_health
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.lack_of_room import LackOfRoom
from hvgui.requests.core.problems import Problem, blockers, is_refused, is_unknown, warning, why_not_simulated
from hvgui.requests.core.request import Request, vm_name
from hvgui.requests.core.request_in_lab import Copyable, requests_in_lab
from hvgui.requests.findings.unknowns import (
    not_checked,
)
from hvgui.requests.health.report import HealthReport

ALREADY_SO_CODES = ("nothing-to-do", "nothing-to-merge", "same-place")
"""The refusals of a request whose goal is reached already."""
MAX_OTHER_NODES = 3
"""Each that is tried as a cure costs a forecast."""
_MAX_CHECKS_FOR_FIX = 20
_MAX_LISTED_CHECKS = 100
"""Going through the conditions of more requests would hold up the window."""


class CheckedRequest(NamedTuple):
    """A request with the result of its `check`."""

    request: Request
    problems: tuple[Problem, ...]


class Alternative(NamedTuple):
    """Another choice in a form: the remedy that makes it, and what the form then asks for."""

    fix: Fix
    requests: tuple[Request, ...]


ProblemsByItem = Mapping[int, tuple[Problem, ...]]
"""The problems of each selected VM by its ID, or of each copy by its number."""

Ladder = Sequence[Alternative]
"""Choices that give up more and more, such as fewer and fewer copies. The first one that is a cure is offered."""


@dataclass(frozen=True, kw_only=True)
class Draft:
    """What a form asks for. Each kind of job adds what its answer and its graphs need, with defaults."""

    requests: tuple[Request, ...] = ()
    """What the main button sends, in this order."""
    checks: tuple[CheckedRequest, ...] = ()
    """Everything that was checked, including what is refused and therefore isn't among the requests."""
    obstacle: str = ""
    """Why the main button is disabled."""
    input_error: str = ""
    """Why the fields give no request."""
    remarks: tuple[Remark, ...] = ()
    """The notes of the form on its requests."""
    on_files: tuple[Problem, ...] = ()
    """The warnings on files of this computer that it writes, which no trial can see."""
    details: tuple[Detail, ...] = ()
    is_checking: bool = False
    """Whether the form has changed, and its checks are yet to come."""
    why_only_in_lab: str = ""
    """Why a real cluster can't do this, if the requests alone don't tell."""
    confirmation_text: str = ""
    """What the confirmation of a real step proposes in its field."""
    cured_item: int | None = None
    """While the cures of one row are tried, its key in `check_again`. They only have to end that row's trouble."""

    @cached_property
    def problems(self) -> tuple[Problem, ...]:
        """The problems of all checks."""
        return (*self.on_files, *(problem for check in self.checks for problem in check.problems))

    @property
    def problem_keys(self) -> set[tuple[str, str]]:
        """The codes and the subjects of its problems. Unlike their sentences, these have no figures that drift."""
        return {(problem.code, problem.subject) for problem in self.problems}

    @property
    def can_be_sent(self) -> bool:
        """Whether the draft has requests, and nothing in the form stands in their way."""
        return bool(self.requests) and not self.obstacle and not self.input_error

    @cached_property
    def partial_refusals(self) -> list[RefusedPart]:
        """What was selected, and isn't among the requests. Where there is nothing to do, nothing is missed."""
        refused = ((request, refusals[0]) for request, problems in self.checks if (refusals := blockers(problems)))
        return [(request, refusal) for request, refusal in refused if refusal.code not in ALREADY_SO_CODES]

    @property
    def lacks_room(self) -> bool:
        """Whether something that was selected is refused for lack of memory or space."""
        return any(isinstance(refusal, LackOfRoom) for _, refusal in self.partial_refusals)

    @cached_property
    def warnings(self) -> tuple[Problem, ...]:
        """The problems of the checks that refuse nothing."""
        accepted = (check.problems for check in self.checks if not blockers(check.problems))
        return tuple(problem for problems in accepted for problem in problems)

    @cached_property
    def unknowns(self) -> tuple[Problem, ...]:
        """The warnings that leave the answer unknown. A draft that is refused has none."""
        if self.obstacle and not is_refused(self.problems):
            return blockers(self.problems)  # The lab can't simulate them.
        if self.obstacle or not self.requests:
            return ()
        return tuple(filter(is_unknown, self.warnings))

    def faults(self) -> tuple[Remark, ...]:
        """Return the known faults that endanger it."""
        return faults_among(self.problems)

    @property
    def wanted(self) -> list[Request]:
        """What the form asks for, even if it's refused."""
        return [check.request for check in self.checks]

    def obstacle_text(self, cluster: Cluster) -> str:
        """Return why the main button is disabled. What only wasn't read is no problem that the user has to fix."""
        if self.obstacle != solve_first() or self.input_error or is_refused(self.problems):
            return self.obstacle
        unread = next((check.request for check in self.checks if why_not_simulated(check.problems)), None)
        if unread is None:
            return self.obstacle
        if (vm := unread.named_vm) is not None:
            return f"The lab can't simulate this until {vm_name(cluster, vm)} is read."
        whole = "host" if cluster.is_standalone else "cluster"
        return f"The lab can't simulate this until the {whole} is read again."

    def for_all_requests(self, refusal: Problem) -> Problem:
        """Return the refusal of one request with the figures of the whole draft, if the form knows those."""
        return refusal

    def fix_for_target(self, place: NodeId | StoragePlace) -> Fix | None:
        """Return what gives the only row of a draft another target. None: the form doesn't choose such a one."""
        del place
        return None

    def commands(self, cluster: Cluster) -> Copyable:
        """Return what Copy PowerShell copies, also after the job has changed the cluster."""
        if self.obstacle:
            return ()
        return requests_in_lab(self.requests, cluster)

    def what_was_checked(self, cluster: Cluster, judged: Harm | None = None) -> Detail:
        """Return the link that lists the job's conditions, each with its worst state.

        `judged`: the harm of the job's trial, whose warnings on space count all rows.
        """
        troubled_first = sorted(self.checks, key=lambda check: not check.problems)
        of_all = _space_of_all(self.warnings, judged) if len(self.requests) > 1 else {}
        conditions = []
        for request, problems in troubled_first[:_MAX_LISTED_CHECKS]:
            own = [problem for problem in problems if not (of_all and is_on_space(problem))]
            conditions += check_conditions(cluster, request, (*own, *of_all.values()))
        detail = checked_detail(conditions)
        if len(self.checks) <= _MAX_LISTED_CHECKS:
            return detail
        limit = f"All VMs were checked, but this list only covers {_MAX_LISTED_CHECKS} of them."
        return replace(detail, lines=(limit, *detail.lines))

    def not_checked(self, cluster: Cluster) -> tuple[str, ...]:
        """Return what could spoil the requests on the real cluster, and has no warning."""
        if self.obstacle:
            return ()
        requests = [request for request in self.requests[:_MAX_LISTED_CHECKS] if _has_its_objects(cluster, request)]
        return not_checked(cluster, requests)

    def fix_for(self, cluster: Cluster, code: str) -> Fix | None:
        """Return the remedy for the first problem with this code."""
        for request, problems in self.checks:
            for problem in problems:
                if problem.code == code:
                    return fix_for(cluster, request, problem)
        return None

    def check_again(self, cluster: Cluster, fix: Fix | None) -> ProblemsByItem | None:
        """Return the problems of the whole selection in a cluster, once the form has taken over a remedy.

        None: that can't be worked out at once. A form that takes several VMs overrides this.
        """
        del cluster, fix
        return None

    def alternatives(self, cluster: Cluster) -> Iterator[Alternative | None]:
        """Yield other choices that may spare the disks of other VMs, the likeliest first. None is a pause."""
        del cluster
        yield from ()

    def cures(self, cluster: Cluster, question: StandingQuestion) -> Iterator[Ladder | None]:
        """Yield other choices that may end a warning of the row Afterward, the likeliest first. None is a pause."""
        del cluster, question
        yield from ()

    def ways_to_fit(self, cluster: Cluster, lack: LackOfRoom) -> Iterator[Fix]:
        """Yield other choices with which a refused draft may have room, beginning with those that give up least."""
        del cluster, lack
        yield from ()

    def ways_to_start(self, cluster: Cluster) -> Iterator[Ladder | None]:
        """Yield other choices with which no new VM may fail to start, the likeliest first. None is a pause."""
        del cluster
        yield from ()

    def fix_of_health(self, cluster: Cluster, brief: Brief, report: HealthReport | None) -> Fix | None:
        """Return Health's remedy for the finding that an answer leads with, because its button stands beside that."""
        for request, problems in self.checks[:_MAX_CHECKS_FOR_FIX]:
            for problem in problems:
                if problem.code == brief.code and (fix := fix_of_health(cluster, request, problem, report)):
                    return fix
        return None


def _space_of_all(warnings: Sequence[Problem], judged: Harm | None) -> dict[tuple[str, str], Problem]:
    """Return the warnings on space with the sums of the whole job, the gravest first."""
    if judged is None:
        return warnings_on_space(warnings)
    critical = {answer.subject for answer in judged.afterward if answer.is_critical_at_once}
    of_trial = [remark for remark in judged.caveats if remark.code in SPACE_CODES]
    of_trial.sort(key=lambda remark: (-remark.rating.rank, remark.subject not in critical))
    as_problems = [warning(remark.code, remark.text, subject=remark.subject) for remark in of_trial]
    return warnings_on_space(as_problems)


def _has_its_objects(cluster: Cluster, request: Request) -> bool:
    """An earlier request of the draft may only create them, or they were removed a moment ago."""
    vm = request.named_vm
    return (vm is None or vm in cluster.vms) and all(node in cluster.nodes for node in request.named_nodes)


def select_a_vm() -> str:
    """Return why the main button is disabled while all rows of several VMs are cleared."""
    return "Select at least one VM."


def solve_first() -> str:
    """Return the reason for disabling the main button when the answer already explains the problem."""
    return "Fix the problem above first."
