"""The Balance dialog and the load balancing settings, with their effect on the current loads."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from msgspec.structs import replace
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import (
    PATIENCE,
    BalancerLevel,
    BalancerMode,
    LoadWatch,
    Policy,
    WatchedResource,
    WatchMode,
)
from hvgui.cluster.results.metrics import BalancingMetrics
from hvgui.cluster.values.names import list_names
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import import_named
from hvgui.gui.features.balancing.node_loads import LoadRequester
from hvgui.gui.features.balancing.properties import meaning
from hvgui.gui.model.labels.balancing import (
    BALANCER_LEVELS,
    BALANCER_MODES,
    MODES,
    RESOURCES,
    badge_text,
    level_text,
    patience_text,
    share_text,
    span_text,
)
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.tree import name_key
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation, Said, hbox, push_button, spring
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, check_box, decimal, hour_of_day, number, options, slider
from hvgui.gui.widgets.forms.form_page import FieldRow, FormPage, ReadingPage, on_tabs
from hvgui.gui.widgets.forms.paged_form import ListedForm, PagedForm
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.requests.balancing.load_balancing import (
    MAX_WATTS,
    MAX_WINDOW_SECONDS,
    MIN_REST_SECONDS,
    MIN_WINDOW_SECONDS,
    SetAutoBalancer,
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
_MAX_NODES = 10_000


def balance(context: CommandContext) -> PagedForm:
    """Return the dialog. It opens on the kind of balancing that is on."""
    cluster = context.cluster
    watch, plan = load_balancing_settings(context), _plan_page()
    forms = [
        ListedForm(tr("Recommendations"), "flame", partial(_watch_line, cluster), watch),
        ListedForm(tr("Plan for the whole cluster"), "list-check", partial(_plan_line, context), plan),
    ]
    if cluster.profile.features.auto_balancing:
        own = ListedForm(tr("The cluster's own balancing"), "scale", partial(_own_line, cluster), _own_page(context))
        forms.insert(0, own)
    paged = PagedForm(context, tr("Balance {name}", name=cluster.name), "balance", forms, partial(what_is_on, context))
    show_tips = partial(context.window.show_tab, Ref(Kind.CLUSTER), "tips")
    open_plan = partial(import_named("features.balancing.optimize.window:open_plan"), context)
    _add_way_on(paged, watch, (tr("Show recommendations"), "show tips"), show_tips)
    _add_way_on(paged, plan, (tr("Open the &plan"), "open plan"), open_plan)
    if cluster.load_watch.mode is not WatchMode.OFF:
        paged.rows.choose(watch.objectName())
    return paged


def what_is_on(context: CommandContext) -> str:
    """Describe which kind of balancing is currently active."""
    cluster = context.cluster
    if cluster.load_watch.mode is WatchMode.AUTOMATIC:
        words = tr("Recommendations are on, and are implemented automatically.")
    elif cluster.load_watch.mode is WatchMode.MANUAL:
        words = tr("Recommendations are on. A VM moves when you implement one.")
    elif _has_own(cluster) and cluster.auto_balancer.mode is BalancerMode.ALWAYS:
        words = tr("The cluster's own balancing is on. It moves VMs when a node joins, and every 30 minutes.")
    elif _has_own(cluster):
        words = tr("The cluster's own balancing is on. It moves VMs only when a node joins.")
    else:
        words = tr("Automatic balancing is off.")
    return f"{words} {tr('A plan is running.')}" if _is_plan_running(context) else words


def _has_own(cluster: Cluster) -> bool:
    return cluster.profile.features.auto_balancing and cluster.auto_balancer.mode is not BalancerMode.OFF


def _own_line(cluster: Cluster) -> str:
    if not _has_own(cluster):
        return tr("Off")
    return tr("On") if cluster.load_watch.mode is WatchMode.OFF else tr("Replaced by recommendations")


def _watch_line(cluster: Cluster) -> str:
    return ", ".join(filter(None, (tr(MODES[cluster.load_watch.mode][0]), badge_text(cluster))))


def _is_plan_running(context: CommandContext) -> bool:
    run = (
        import_named("features.balancing.optimize.plan_run:run_of")(context.bridge)
        if context.bridge is not None
        else None
    )
    return run is not None and bool(run.is_under_way)


def _plan_line(context: CommandContext) -> str:
    return tr("Running") if _is_plan_running(context) else tr("Once, when you run it")


def _own_page(context: CommandContext) -> RequestPage:
    now = context.cluster.auto_balancer
    mode = options("balancer mode", "", now.mode, [Choice(one, tr(BALANCER_MODES[one])) for one in BalancerMode])
    level = options(
        "balancer level",
        "",
        now.level,
        [Choice(one, tr(BALANCER_LEVELS[one])) for one in BalancerLevel],
        disabled_reason=lambda: tr("The cluster's own balancing is off.") if mode.value is BalancerMode.OFF else "",
    )
    return RequestPage(
        context,
        tr("VM load balancing"),
        (Explanation(tr("When"), role="section"), mode, Explanation(tr("Aggressiveness"), role="section"), level),
        lambda: (SetAutoBalancer(mode.value, level.value),),
        name="auto balancer",
        verb=tr("Save"),
        about=tr(
            "VM load balancing of Windows Server: the cluster live migrates VMs away from nodes that use too much of "
            "their memory or processors."
        ),
        shows_commands=True,
    )


def _plan_page() -> FormPage:
    about = tr(
        "Plans live migrations that distribute the load evenly, or that move all VMs to as few nodes as possible. "
        "You see each node before and after, and nothing moves until you run the plan."
    )
    page = ReadingPage(tr("Plan for the whole cluster"), "", "balance plan", (Explanation(about),))
    page.column.addStretch(1)
    return page


def _add_way_on(paged: PagedForm, page: FormPage, named_as: tuple[str, str], run: Callable[[], object]) -> None:
    """Add a button that closes the dialog and opens something else. It is disabled while changes would be lost."""

    def go() -> None:
        paged.window().close()
        run()

    def update_button() -> None:
        button.setEnabled(not paged.has_changes)
        button.setToolTip(tr("Save or cancel your changes first.") if paged.has_changes else "")

    button = push_button(*named_as, go)
    row = QWidget()
    row.setLayout(hbox(button, spring(), margins=0))
    page.add_rows((row,))
    paged.changed.connect(update_button)


def load_balancing_settings(context: CommandContext) -> RequestPage:
    """Return the settings page. Each change is evaluated against the current loads."""
    form = LoadBalancingFields(context.cluster)
    asker = LoadRequester(context.bridge, context.parent) if context.bridge is not None else None

    def preview() -> Said:
        watch = form.watch
        if asker is None or asker.figures is None or impossible(watch):
            return ""
        return settings_forecast(context.cluster, asker.figures, watch)

    tabs = {tr("Recommendations"): form.tips, tr("Limits"): form.limits, tr("Placement and power"): form.power}
    about = tr("Monitors the load of all nodes, and recommends live migrations for overloaded nodes.")
    page = RequestPage(
        context,
        tr("Load balancing"),
        (on_tabs("load watch tabs", tabs), Explanation(preview, name="preview")),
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


class LoadBalancingFields:
    """The settings, grouped by tab. Settings that no tab shows keep their values."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster, watch = cluster, cluster.load_watch
        self.tips = self._tips(watch)
        self.limits = self._limits(watch)
        self.power = self._power(watch)

    def _tips(self, watch: LoadWatch) -> tuple[QWidget, ...]:
        modes = [Choice(mode, tr(title), tr(explained)) for mode, (title, explained) in MODES.items()]
        self.mode = options("mode", "", watch.mode, modes)
        span = (MIN_WINDOW_SECONDS / _MINUTE, MAX_WINDOW_SECONDS / _MINUTE)
        self.window = decimal("window", tr("A&verage over"), watch.window_seconds, span, factor=_MINUTE, unit=tr("min"))
        levels = (min(PATIENCE), max(PATIENCE))
        self.level = slider("aggressiveness", tr("A&ggressiveness"), watch.aggressiveness, levels)
        self.is_quiet = check_box(
            "quiet hours",
            tr("&Only migrate VMs during these hours"),
            watch.quiet_from_hour is not None,
            disabled_reason=self._why_not_automatic,
        )
        hours = (watch.quiet_from_hour, watch.quiet_until_hour)
        self.quiet = _hours("quiet", hours, lambda: self._why_not_automatic() or _unless(self.is_quiet))
        return (
            self.mode,
            self.window,
            self.level,
            Explanation(
                lambda: f"{level_text(self.watch.aggressiveness)}. {patience_text(self.watch)}", name="patience"
            ),
            self.is_quiet,
            FieldRow(*self.quiet),
            Explanation(self._quiet_meaning),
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
        return *self.shares.values(), self.hysteresis, Explanation(hint)

    def _power(self, watch: LoadWatch) -> tuple[QWidget, ...]:
        power = watch.power
        policies = [Choice(one, tr(title), tr(explained)) for one, (title, explained) in _POLICIES.items()]
        self.placement = options("placement", "", watch.placement, policies)
        self.saves_power = check_box(
            "power saving",
            tr("T&urn off nodes that aren't needed"),
            power.is_on,
            # A selected check box can always be cleared.
            disabled_reason=lambda: "" if self.saves_power.value else self._why_not_automatic(),
        )

        def is_off() -> str:
            return _unless(self.saves_power)

        all_day = power.from_hour is None or power.until_hour is None
        self.is_timed = check_box(
            "power hours", tr("Only during these &hours"), not all_day or not power.is_on, disabled_reason=is_off
        )
        hours = (power.from_hour, power.until_hour)
        self.power_hours = _hours("power", hours, lambda: is_off() or _unless(self.is_timed))
        self.least = number(
            "power least nodes",
            tr("Minimum &nodes that stay on"),
            power.least_nodes or 1,
            (1, _MAX_NODES),
            hint=tr("1 is the System Center default"),
            disabled_reason=is_off,
        )
        self.rest = decimal(
            "power rest",
            tr("&Delay after turning on"),
            power.rest_seconds,
            (MIN_REST_SECONDS / _MINUTE, MAX_WINDOW_SECONDS / _MINUTE),
            factor=_MINUTE,
            unit=tr("min"),
            disabled_reason=is_off,
        )
        self.watts = decimal(
            "node watts",
            tr("Idle power &per node"),
            power.node_watts,
            (0.0, MAX_WATTS),
            decimals=0,
            unit=tr("W"),
            hint=tr("to estimate the energy saved"),
            disabled_reason=is_off,
        )
        return (
            Explanation(tr("Host rating"), role="section"),
            self.placement,
            Explanation(tr("Power optimization"), role="section"),
            self.saves_power,
            self.is_timed,
            FieldRow(*self.power_hours),
            *(self.least, self.rest, self.watts),
            Explanation(self._power_meaning, name="power meaning"),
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
    name: str, hours: tuple[float | None, float | None], disabled_reason: Callable[[], str]
) -> tuple[Field[float], Field[float]]:
    begin, end = (night if hour is None else hour for hour, night in zip(hours, _NIGHT, strict=True))
    return (
        hour_of_day(f"{name} from", tr("From"), begin, disabled_reason=disabled_reason),
        hour_of_day(f"{name} until", tr("until"), end, disabled_reason=disabled_reason),
    )


def _unless(box: Field[bool]) -> str:
    return "" if box.value else tr("Select the check box above first.")


def settings_forecast(cluster: Cluster, figures: BalancingMetrics, watch: LoadWatch) -> tuple[str, str]:
    """Return a sentence and tone naming the nodes above these limits or, if there are none, the closest one."""
    found = _pressures(cluster, figures, watch)
    when = _when(cluster, figures)
    if not found:
        return (tr("No node is up."), "")
    above = [what for pressure, what, _ in found if pressure > 1.0]
    if not above:
        _, nearest, limit = found[0]
        words = tr("No node exceeds these limits {when}. Highest load: {what}, limit {limit}.")
        return (words.format(when=when, what=nearest, limit=limit), "")
    named = list_names(above, commas_only=True)
    return (tr("These limits are exceeded {when} by {named}.", when=when, named=named), "warning")


def _pressures(cluster: Cluster, figures: BalancingMetrics, watch: LoadWatch) -> list[tuple[float, str, str]]:
    """Return each node's and resource's mean as a share of its limit, with both as text, the highest first."""
    found: list[tuple[float, str, str]] = []
    for node in sorted(cluster.nodes.values(), key=lambda one: name_key(one.name)):
        for resource in WatchedResource if node.is_up else ():
            share, bound = figures.share(resource, node.id), watch.limit(resource)
            words = tr("{node} ({what}: {share})")
            what = tr(RESOURCES[resource]).lower()
            words = words.format(node=node.name, share=share_text(share), what=what)
            found.append((share / bound, words, share_text(bound)))
    return sorted(found, key=lambda one: -one[0])


def _when(cluster: Cluster, figures: BalancingMetrics) -> str:
    """Describe the period that the values cover: the filled part of the current averaging window."""
    most = int(figures.filled.max()) if len(figures.filled) else 0
    if not most:
        return tr("at the moment")
    return tr("over the last {span}", span=span_text(most * cluster.load_watch.sample_seconds))
