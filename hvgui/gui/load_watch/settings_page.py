"""Load Watch: who carries tips out, how soon they come, above which limits; and what that would say right now."""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace
from PySide6.QtWidgets import QWidget

from hvgui.cluster.balance_plan import Policy
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.load_watch import PATIENCE, LoadWatch, WatchedResource, WatchMode
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import Field, decimal, hour_of_day, number, options, slider, tick
from hvgui.gui.kit.form_rows import Together, on_tabs
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.kit.wrapped_label import Said, Words
from hvgui.gui.load_watch.figures_asker import FiguresAsker
from hvgui.gui.load_watch.outlook import outlook
from hvgui.gui.load_watch.power_labels import meaning
from hvgui.gui.look.translate import tr
from hvgui.gui.model.load_watch_labels import MODES, RESOURCES, level_words, patience_words
from hvgui.requests.load_watch import (
    LEAST_REST_SECONDS,
    LEAST_WINDOW_SECONDS,
    MOST_WATTS,
    MOST_WINDOW_SECONDS,
    SetLoadWatch,
    impossible,
)

_MINUTE = 60.0
_NIGHT = (22.0, 6.0)
"""The default hours."""
_POLICIES = {
    Policy.SPREAD: ("Load &balancing", "Nodes with the most available resources get the highest rating."),
    Policy.PACK: (
        "Resource &maximization",
        "Nodes with the fewest available resources get the highest rating, if at least 10 % remain available.",
    ),
}
_MOST_NODES = 10_000


def load_watch_settings(context: CommandContext) -> RequestPage:
    """Return the settings page. Each change is evaluated against the current loads."""
    form = WatchFields(context.cluster)
    asker = FiguresAsker(context.bridge, context.parent) if context.bridge is not None else None

    def preview() -> Said:
        watch = form.watch
        if asker is None or asker.figures is None or impossible(watch):
            return ""
        return outlook(context.cluster, asker.figures, watch)

    tabs = {tr("Recommendations"): form.tips, tr("Limits"): form.limits, tr("Placement and power"): form.power}
    about = tr("Monitors the load of all nodes, and recommends live migrations for overloaded nodes.")
    page = RequestPage(
        context,
        tr("Load balancing"),
        (on_tabs("load watch tabs", tabs), Words(preview, name="preview")),
        lambda: (SetLoadWatch(form.watch),),
        name="load watch",
        verb=tr("Save"),
        about=about,
        shows_commands=True,
    )
    if asker is not None and context.cluster_view is not None:
        asker.setParent(page)
        asker.arrived.connect(page.refresh)
        context.cluster_view.refreshed.connect(asker.follow)
        asker.ask()
    return page


class WatchFields:
    """The settings, grouped by tab. Settings that no tab shows keep their values."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, watch = cluster, cluster.load_watch
        self.tips = self._tips(watch)
        self.limits = self._limits(watch)
        self.power = self._power(watch)

    def _tips(self, watch: LoadWatch) -> tuple[QWidget, ...]:
        modes = [Choice(mode, tr(title), tr(explained)) for mode, (title, explained) in MODES.items()]
        self.mode = options("mode", "", watch.mode, modes)
        span = (LEAST_WINDOW_SECONDS / _MINUTE, MOST_WINDOW_SECONDS / _MINUTE)
        self.window = decimal("window", tr("A&verage over"), watch.window_seconds, span, factor=_MINUTE, unit=tr("min"))
        levels = (min(PATIENCE), max(PATIENCE))
        self.level = slider("aggressiveness", tr("A&ggressiveness"), watch.aggressiveness, levels)
        self.is_quiet = tick(
            "quiet hours",
            tr("&Only migrate VMs during these hours"),
            watch.quiet_from_hour is not None,
            gray=self._why_not_automatic,
        )
        hours = (watch.quiet_from_hour, watch.quiet_until_hour)
        self.quiet = _hours("quiet", hours, lambda: self._why_not_automatic() or _unless(self.is_quiet))
        return (
            self.mode,
            self.window,
            self.level,
            Words(lambda: f"{level_words(self.watch.aggressiveness)}. {patience_words(self.watch)}", name="patience"),
            self.is_quiet,
            Together(*self.quiet),
            Words(self._quiet_meaning),
        )

    def _limits(self, watch: LoadWatch) -> tuple[QWidget, ...]:
        # Wider than the valid range, so that the request can explain what is wrong with a value.
        self.shares = {
            one: decimal(
                f"limit {one.value}",
                tr(RESOURCES[one]),
                watch.limit(one),
                (0.0, 100.0),
                factor=0.01,
                unit="%",
                spoken=tr("Limit: {what}", what=tr(RESOURCES[one])),
            )
            for one in WatchedResource
        }
        hint = tr("Recommendations are withdrawn when the average load falls this far below its limit.")
        self.hysteresis = decimal("hysteresis", tr("Hysteresis"), watch.hysteresis, (0.0, 100.0), factor=0.01, unit="%")
        return *self.shares.values(), self.hysteresis, Words(hint)

    def _power(self, watch: LoadWatch) -> tuple[QWidget, ...]:
        power = watch.power
        policies = [Choice(one, tr(title), tr(explained)) for one, (title, explained) in _POLICIES.items()]
        self.placement = options("placement", "", watch.placement, policies)
        self.saves_power = tick(
            "power saving",
            tr("T&urn off nodes that aren't needed"),
            power.is_on,
            # A selected check box can always be cleared.
            gray=lambda: "" if self.saves_power.value else self._why_not_automatic(),
        )

        def is_off() -> str:
            return _unless(self.saves_power)

        all_day = power.from_hour is None or power.until_hour is None
        self.is_timed = tick("power hours", tr("Only during these &hours"), not all_day or not power.is_on, gray=is_off)
        hours = (power.from_hour, power.until_hour)
        self.power_hours = _hours("power", hours, lambda: is_off() or _unless(self.is_timed))
        self.least = number(
            "power least nodes",
            tr("Minimum &nodes that stay on"),
            power.least_nodes or 1,
            (1, _MOST_NODES),
            hint=tr("1 is the System Center default"),
            gray=is_off,
        )
        self.rest = decimal(
            "power rest",
            tr("&Delay after turning on"),
            power.rest_seconds,
            (LEAST_REST_SECONDS / _MINUTE, MOST_WINDOW_SECONDS / _MINUTE),
            factor=_MINUTE,
            unit=tr("min"),
            gray=is_off,
        )
        self.watts = decimal(
            "node watts",
            tr("Idle power &per node"),
            power.node_watts,
            (0.0, MOST_WATTS),
            decimals=0,
            unit=tr("W"),
            hint=tr("to estimate the energy saved"),
            gray=is_off,
        )
        return (
            Words(tr("Host rating"), role="section"),
            self.placement,
            Words(tr("Power optimization"), role="section"),
            self.saves_power,
            self.is_timed,
            Together(*self.power_hours),
            *(self.least, self.rest, self.watts),
            Words(self._power_meaning, name="power meaning"),
        )

    @property
    def watch(self) -> LoadWatch:
        """Return the settings as entered on the tabs."""
        before = self._cluster.load_watch
        quiet = tuple(one.value for one in self.quiet) if self.is_quiet.value else (None, None)
        hours = tuple(one.value for one in self.power_hours) if self.is_timed.value else (None, None)
        power = replace(
            before.power,
            is_on=self.saves_power.value,
            from_hour=hours[0],
            until_hour=hours[1],
            least_nodes=0 if self.least.value == 1 else self.least.value,
            rest_seconds=round(self.rest.value),
            node_watts=self.watts.value,
        )
        return replace(
            before,
            mode=self.mode.value,
            window_seconds=round(self.window.value),
            aggressiveness=self.level.value,
            quiet_from_hour=quiet[0],
            quiet_until_hour=quiet[1],
            processors_limit=self.shares[WatchedResource.PROCESSORS].value,
            memory_limit=self.shares[WatchedResource.MEMORY].value,
            disk_limit=self.shares[WatchedResource.DISK].value,
            network_limit=self.shares[WatchedResource.NETWORK].value,
            hysteresis=self.hysteresis.value,
            placement=self.placement.value,
            power=power if self.saves_power.value or before.power.is_on else before.power,
        )

    def _why_not_automatic(self) -> str:
        return "" if self.mode.value is WatchMode.AUTOMATIC else tr("Requires automatic mode.")

    def _quiet_meaning(self) -> str:
        begin, end = (one.value for one in self.quiet)
        if self.is_quiet.value and begin > end:
            return tr("Ends on the following day. At other times, recommendations aren't implemented.")
        return tr("Uses the lab's clock. At other times, recommendations aren't implemented.")

    def _power_meaning(self) -> str:
        return meaning(self._cluster, self.watch) if self.saves_power.value else self._why_not_automatic()


def _hours(
    name: str, hours: tuple[float | None, float | None], gray: Callable[[], str]
) -> tuple[Field[float], Field[float]]:
    begin, end = (night if hour is None else hour for hour, night in zip(hours, _NIGHT, strict=True))
    return (
        hour_of_day(f"{name} from", tr("From"), begin, gray=gray),
        hour_of_day(f"{name} until", tr("until"), end, gray=gray),
    )


def _unless(box: Field[bool]) -> str:
    return "" if box.value else tr("Select the check box above first.")
