"""Any forecast says each of its warnings once, with a code and an object."""

from collections import Counter
from collections.abc import Iterator
from random import Random

import pytest

from hvgui import Lab
from hvgui.cluster.results.afterward import AfterwardAnswer, ObservedAnswer
from hvgui.cluster.results.afterward_answer import as_remark
from hvgui.cluster.results.brief import Brief, Remark
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.problems import UNNAMED
from hvgui.requests.core.traits import Purpose
from tests.harness.answers.drawn_requests import RequestDrawer
from tests.harness.answers.tight_cases import KINDS, random_case
from tests.harness.clusters.tight_labs import tight_lab
from tests.harness.long_form import short_or_long

_OFTEN_WARNED = ("add-disks", "clone-vm", "expand-disk", "live-migrate", "new-vm", "set-memory", "take-snapshot")
_OTHER_KINDS = [
    name
    for name, kind in REQUEST_TYPES.items()
    if kind.purpose is not Purpose.FAILURE and name not in (*_OFTEN_WARNED, "patch-nodes", "upgrade-nodes")
]
"""Without failures, which are no jobs, and without whole nights, which take too long."""


def _lines_of(brief: Brief) -> list[Remark]:
    return [brief.lead, *brief.remarks]


def _is_reason(line: Remark) -> bool:
    return line.rating not in (Rating.GOOD, NEUTRAL)


def _is_in(brief: Brief, warning: Remark) -> bool:
    """The warning has a line, or the warning on its own margin stands for it."""
    if warning.text in brief.text or warning.key in [line.key for line in _lines_of(brief)]:
        return True
    margins = [line.margin for line in _lines_of(brief) if line.rating.is_trouble and line.margin is not None]
    return warning.margin is not None and any(map(warning.margin.covers, margins))


def _is_foretold(brief: Brief, answer: AfterwardAnswer) -> bool:
    if not isinstance(answer, ObservedAnswer):
        return False
    troubles = [line for line in _lines_of(brief) if line.rating.is_trouble]
    if any(line.margin is not None and answer.concerns(line.margin) for line in troubles):
        return True
    return any(line.code in (answer.code, *answer.foretold_as) for line in troubles)


def _list_breaches(forecast: Forecast) -> Iterator[str]:
    brief = forecast.brief
    for line in filter(_is_reason, _lines_of(brief)):
        if not line.code or line.subject in ("", UNNAMED):
            yield f"without a code or a subject: {line}"
    counts = Counter(line.key for line in _lines_of(brief) if line.code and line.subject)
    yield from (f"said twice: {key}" for key, count in counts.items() if count > 1)
    harm = forecast.harm
    for warning in filter(_is_reason, (*harm.caveats, *harm.interruptions)):
        if not _is_in(brief, warning):
            yield f"hidden: {warning}"
    for answer in harm.afterward:
        if answer.warns and not _is_in(brief, as_remark(answer)) and not _is_foretold(brief, answer):
            yield f"hidden: {answer.forecast}"


def _list_breaches_in(lab: Lab, dice: Random, kinds: list[str]) -> list[str]:
    requests = (RequestDrawer(dice, lab.world.cluster).accepted(REQUEST_TYPES[kind]) for kind in kinds)
    return [
        f"{request.title(lab.world.cluster)}: {breach}"
        for request in filter(None, requests)
        for breach in _list_breaches(lab.forecast(request))
    ]


@pytest.mark.parametrize("kind", _OFTEN_WARNED)
@pytest.mark.parametrize("seed", [0, 8])
def test_frequent_job_in_a_tight_lab(kind: str, seed: int) -> None:
    lab = tight_lab(Random(seed), fullness=(0.75, 1.0))
    assert _list_breaches_in(lab, Random(f"{kind} {seed}"), [kind]) == []


@pytest.mark.parametrize("kind", KINDS)
def test_job_near_a_margin(kind: str) -> None:
    case = random_case(kind, 1)
    job = case.jobs[0]
    assert list(_list_breaches(case.lab.forecast(job.request, **job.values))) == []


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(short_or_long(4, 12)))
def test_any_job_in_a_tight_lab(seed: int) -> None:
    dice = Random(seed)
    lab = tight_lab(dice, fullness=(0.75, 1.0))
    assert _list_breaches_in(lab, dice, [*_OFTEN_WARNED, *_OTHER_KINDS[seed % 4 :: 4]]) == []


@pytest.mark.slow
@pytest.mark.parametrize("sample", ["article-lab-4", "small-business-2", "hyperconverged-2", "inherited-cluster"])
def test_any_job_on_a_sample(sample: str) -> None:
    dice = Random(sample)
    kinds = [*_OFTEN_WARNED, "drain-node", "shut-down-node", "stop-cluster-service", *dice.sample(_OTHER_KINDS, 15)]
    assert _list_breaches_in(Lab.load(sample), dice, kinds) == []
