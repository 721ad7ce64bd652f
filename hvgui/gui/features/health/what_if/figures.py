"""The large figures of What if: two on the case that is shown, and one on all cases.

A failure's count of harm is left out if it's zero, because a trial doesn't see all that the verdict knows.
"""

from collections import Counter
from collections.abc import Iterator
from itertools import islice

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import VerdictValue
from hvgui.cluster.results.what_if import WhatIfKind, WhatIfOutcome
from hvgui.cluster.values.assumed_marker import marked, with_boot_mark
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.reports.what_if_report import has_assumed_figures
from hvgui.gui.jobs.answers.figures import whole_time
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.checks.storage.pool_checks import rounded

_FIGURES_OF_A_CASE = 2
_MIN_ESTIMATE_SECONDS = 10.0
"""A shorter wait isn't worth an estimate."""


def case_figures(outcome: WhatIfOutcome, cluster: Cluster, rating: Rating) -> tuple[Figure, ...]:
    """Return the figures of a case, with harm first. `rating` is that of its answer."""
    if outcome.refused:
        return ()
    figures = islice((*_harm(outcome, rating), *_course(outcome)), _FIGURES_OF_A_CASE)
    is_assumed = has_assumed_figures(outcome, cluster)
    if outcome.value is VerdictValue.UNKNOWN:
        return tuple(Figure(marked(figure.value, is_assumed), figure.label) for figure in figures)
    return tuple(replace(figure, value=marked(figure.value, is_assumed)) for figure in figures)


def tally_figure(values: Counter[VerdictValue]) -> Figure:
    """Return how all cases have ended."""
    if values[VerdictValue.UNKNOWN] and not values[VerdictValue.YES]:
        return Figure(_share(values[VerdictValue.UNKNOWN], values.total()), tr("cases unknown"))
    return Figure(_share(values[VerdictValue.YES], values.total()), tr("cases end well"))


def progress_figure(done_count: int, case_count: int, seconds_left: float | None) -> Figure:
    """Return how many cases have been simulated, and how long the rest takes if that is long."""
    label = tr("cases simulated")
    if seconds_left is not None and seconds_left >= _MIN_ESTIMATE_SECONDS:
        step = 10 if seconds_left < 60 else 60
        label = tr("cases, about {span} left", span=format_seconds(round(seconds_left / step) * step))
    return Figure(_share(done_count, case_count), label)


def _share(count: int, whole: int) -> str:
    return tr("{count} of {whole}", count=f"{count:,}", whole=f"{whole:,}")


def _count(count: int, singular: str, plural: str, rating: Rating | None = None) -> Iterator[Figure]:
    if count:
        yield Figure(f"{count:,}", counted(count, singular, plural), rating)


def _harm(outcome: WhatIfOutcome, rating: Rating) -> Iterator[Figure]:
    yield from _count(len(outcome.offline), "VM stays offline", "VMs stay offline", rating)
    yield from _count(len(outcome.cut_off), "VM loses its network", "VMs lose their network", rating)
    yield from _count(len(outcome.offline_volumes), "volume offline", "volumes offline", rating)
    left_count = len(outcome.left_behind)
    if outcome.case.kind is WhatIfKind.LOAD and rating is Rating.GOOD:
        yield Figure("0", tr("VMs short of CPU"))
    elif outcome.case.kind is WhatIfKind.LOAD:
        yield from _count(left_count, "VM short of CPU", "VMs short of CPU", Rating.WARNING)
        yield from _count(len(outcome.overloaded), "node overloaded", "nodes overloaded", Rating.WARNING)
    elif outcome.case.kind is WhatIfKind.DRAIN:
        yield from _count(left_count, "VM can't move", "VMs can't move", rating if outcome.harm.fails else None)
        yield from _count(outcome.clients, "VM interrupted", "VMs interrupted", Rating.WARNING)


def _course(outcome: WhatIfOutcome) -> Iterator[Figure]:
    """Yield how long the case takes, and how many VMs end up elsewhere."""
    back_count = outcome.back_count
    if back_count and outcome.case.kind is WhatIfKind.DRAIN:
        yield whole_time(outcome.seconds, outcome.time_range)
        yield from _count(back_count, "VM moves", "VMs move")
    elif back_count:
        downtime = outcome.longest_downtime_text
        if outcome.offline:
            label = counted(back_count, "until {count} VM is back", "until {count} VMs are back")
            yield Figure(downtime, with_boot_mark(label))
        else:
            yield Figure(downtime, with_boot_mark(tr("longest downtime")))
            yield from _count(back_count, "VM restarts", "VMs restart")
    if outcome.repair_seconds is not None and outcome.is_survived:
        repair_time = f"≈ {format_seconds(rounded(outcome.repair_seconds))}"
        yield Figure(marked(repair_time, outcome.is_repair_speed_assumed), tr("to rebuild"))
