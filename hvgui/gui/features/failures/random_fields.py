"""The fields for random failures: their types, their rate, the time until repair, and the seed."""

import secrets
from collections.abc import Callable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import Chaos
from hvgui.gui.features.failures.random_failures import HOUR_SECONDS, KINDS, gap_text
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import link_button
from hvgui.gui.widgets.forms.fields import decimal, number
from hvgui.gui.widgets.forms.lists import ListedRow, row_checks
from hvgui.requests.nodes.random_failures import MAX_AN_HOUR, StartChaos

_LARGEST_SEED = 2**31 - 1
_USUAL_FAULTS_PER_HOUR = 12.0
_MINUTE_SECONDS = 60.0
_WEEK_MINUTES = 7 * 24 * 60.0


class RandomFields:
    """The fields for random failures. They begin with the lab's present settings."""

    def __init__(self, cluster: Cluster, is_shown: Callable[[], bool]) -> None:
        chaos = cluster.chaos
        self._all_kinds = Chaos().kinds_with(has_pool=cluster.pool.exists)
        rows = {}
        for kind in self._all_kinds:
            title, description = KINDS[kind]
            rows[kind] = ListedRow((tr(title),), tip=tr(description))
        self.kinds = row_checks("chaos kinds", tr("Failures"), (tr("Failures"),), rows, chaos.kinds or self._all_kinds)
        self.rate = decimal(
            "chaos rate",
            tr("R&ate"),
            chaos.faults_per_hour or _USUAL_FAULTS_PER_HOUR,
            (0.1, MAX_AN_HOUR),
            unit=tr("per hour"),
        )
        self.repaired_after = decimal(
            "chaos mending",
            tr("Repa&ired after"),
            chaos.mended_after_seconds,
            (0.1, _WEEK_MINUTES),
            factor=_MINUTE_SECONDS,
            unit=tr("min"),
        )
        self.seed = number(
            "chaos seed",
            tr("S&eed"),
            min(chaos.seed, _LARGEST_SEED),
            (0, _LARGEST_SEED),
            least=tr("Lab's seed"),
            tip=tr("The same seed produces the same failures at the same times, so that you can repeat a test."),
        )
        self.seed.put_after(link_button(tr("New"), "another seed", self._draw_seed))
        self.fields = (self.rate, self.repaired_after, self.seed, self.kinds)
        for field in self.fields:
            field.details["shown"] = is_shown

    def _draw_seed(self) -> None:
        self.seed.value = 1 + secrets.randbelow(_LARGEST_SEED)

    def read_request(self) -> StartChaos:
        """Raises ValueError if no type is selected."""
        kinds = self.kinds.value
        if not kinds:
            raise ValueError(tr("Select at least one type of failure"))
        if kinds == self._all_kinds:
            kinds = ()
        return StartChaos(self.rate.value, kinds, self.seed.value, self.repaired_after.value)

    def show_request(self, request: StartChaos) -> None:
        """Fill in the fields."""
        self.kinds.value = request.kinds or self._all_kinds
        self.rate.value = request.faults_per_hour
        self.repaired_after.value = request.mended_after_seconds
        self.seed.value = request.chaos_seed

    def meaning(self) -> str:
        """Return what the rate and the time until repair amount to."""
        at_once = self.rate.value * self.repaired_after.value / HOUR_SECONDS
        words = "On average {gap}, and {count} active at the same time."
        return tr(words, gap=gap_text(self.rate.value), count=f"{at_once:.1f}")
