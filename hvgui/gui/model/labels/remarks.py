"""The remarks below the answer of a dialog: what the checks and the forecast say, each thing once."""

from collections.abc import Sequence

from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import CautionDetail, Detail, Remark, said_once
from hvgui.cluster.results.harm_answer import remarks_on_job
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of
from hvgui.requests.core.problems import (
    Problem,
    capitalized,
)


def remarks_of(problems: Sequence[Problem], worse: Assessment) -> tuple[Remark, ...]:
    """Return the problems of requests, and what their forecast shows that they make worse."""
    return said_once((*caveats_of(problems), *remarks_on_job(worse)))


def not_checked_detail(phrases: Sequence[str]) -> Detail:
    """Return the link that counts what wasn't checked, and lists it."""
    lines = tuple(f"{capitalized(phrase)}." for phrase in phrases)
    return CautionDetail(tr("{count} not checked", count=len(phrases)), lines)
