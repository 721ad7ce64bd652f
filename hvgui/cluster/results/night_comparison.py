"""The last patch night of a real cluster beside what hvgui would have forecast for it."""

import msgspec

from hvgui.cluster.records.past_nights import NightStep, PastStep
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.maintenance_plan import format_minutes


class ComparedNode(msgspec.Struct, frozen=True):
    """One node. Both kinds of steps count from the start of the night."""

    name: str
    real: tuple[PastStep, ...]
    forecast: tuple[PastStep, ...] = ()
    unknown: tuple[NightStep, ...] = ()
    """The steps whose real times the logs don't have."""

    def seconds_of(self, step: NightStep) -> tuple[float | None, float | None]:
        """Return how long a step took, and its forecast. None: it isn't known."""
        real = sum(entry.seconds for entry in self.real if entry.step is step)
        forecast = sum(entry.seconds for entry in self.forecast if entry.step is step)
        return (None if step in self.unknown else real), (forecast if self.forecast else None)


class NightComparison(msgspec.Struct, frozen=True):
    """A real night beside its forecast. Without a night in the logs, it only has a sentence that says why."""

    brief: Brief
    began: str = ""
    """In ISO 8601, in the cluster's time zone."""
    given: str = ""
    """Sentences on what the forecast knew of the night."""
    nodes: tuple[ComparedNode, ...] = ()
    real_seconds: float | None = None
    forecast_seconds: float | None = None
    """None: there is no night, or it can't be rehearsed."""
    is_complete: bool = False
    """False: the logs have only some steps, and both times are the sums of those."""

    @property
    def sentence(self) -> str:
        """Return `12 November took 3 h 10 min; hvgui would have said 2 h 52 min.`"""
        return self.brief.sentence

    def table(self) -> tuple[tuple[str, ...], list[tuple[str, ...]]]:
        """Return the heads, and two rows for each node, as text."""
        steps = [step for step in NightStep if any(any(node.seconds_of(step)) for node in self.nodes)]
        rows: list[tuple[str, ...]] = []
        for node in self.nodes:
            times = [node.seconds_of(step) for step in steps]
            rows.append((node.name, "real", *(_cell(real) for real, _ in times)))
            if node.forecast:
                rows.append(("", "hvgui", *(_cell(forecast) for _, forecast in times)))
        return ("Node", "Times", *(step.title for step in steps)), rows

    def __repr__(self) -> str:
        return self.brief.text


def _cell(seconds: float | None) -> str:
    if seconds is None:
        return "unknown"
    return format_minutes(seconds) if seconds else ""
