"""The remarks below the answer of a dialog: what the checks and the forecast say, each thing once."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import CautionDetail, Detail, Remark
from hvgui.cluster.results.harm_answer import remarks_on_job
from hvgui.cluster.results.rating import NEUTRAL
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.finding_remarks import caveats_of
from hvgui.requests.checks.import_checks import second_copy_advice
from hvgui.requests.core.problems import (
    Problem,
    capitalized,
)
from hvgui.requests.core.request import Request
from hvgui.requests.vms.import_and_clone import ImportVm

_OF_CLASSES = ("anti-affinity", "kept-apart")
"""The request's check and the rating of its node both warn about an anti-affinity class, and say what to do."""


def second_copy_remarks(requests: Iterable[Request], cluster: Cluster) -> list[Remark]:
    """Return the note that an import can take files from its export. It colors no answer."""
    imports = (request for request in requests if isinstance(request, ImportVm))
    texts = {second_copy_advice(cluster, request.incoming(cluster)) for request in imports}
    return [Remark(NEUTRAL, text) for text in texts if text]


def remarks_of(problems: Sequence[Problem], worse: Assessment) -> Iterator[Remark]:
    """Yield the problems of requests, and what their forecast shows that they make worse."""
    codes = {problem.code for problem in problems}
    if "anti-affinity" in codes:
        problems = [problem for problem in problems if problem.code != "kept-apart"]
    yield from caveats_of(problems)
    statements = worse.statements
    if not codes.isdisjoint(_OF_CLASSES):
        statements = tuple(statement for statement in statements if statement.code != "class-broken")
    yield from remarks_on_job(Assessment(tuple(statements)))


def not_checked_detail(phrases: Sequence[str]) -> Detail:
    """Return the link that counts what wasn't checked, and lists it."""
    lines = tuple(f"{capitalized(phrase)}." for phrase in phrases)
    return CautionDetail(tr("{count} not checked", count=len(phrases)), lines)
