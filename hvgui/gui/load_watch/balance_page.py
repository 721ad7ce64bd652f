"""Balance: the one place for the cluster's own balancing, recommendations, and the plan for the whole cluster."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from PySide6.QtWidgets import QWidget

from hvgui.cluster.auto_balancer import BalancerLevel, BalancerMode
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.load_watch import WatchMode
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import named
from hvgui.gui.kit.boxes import hbox, spring
from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import options
from hvgui.gui.kit.form_page import FormPage, ReadingPage
from hvgui.gui.kit.paged_form import ListedForm, PagedForm
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.load_watch.settings_page import load_watch_settings
from hvgui.gui.look.translate import tr
from hvgui.gui.model.load_watch_labels import BALANCER_LEVELS, BALANCER_MODES, MODES, badge_words
from hvgui.gui.model.objects import Kind, Ref
from hvgui.requests.auto_balancer import SetAutoBalancer


def balance(context: CommandContext) -> PagedForm:
    """Return the dialog. It opens on the kind of balancing that is on."""
    cluster = context.cluster
    watch, plan = load_watch_settings(context), _plan_page()
    forms = [
        ListedForm(tr("Recommendations"), "flame", partial(_watch_line, cluster), watch),
        ListedForm(tr("Plan for the whole cluster"), "list-check", partial(_plan_line, context), plan),
    ]
    if cluster.profile.features.auto_balancing:
        own = ListedForm(tr("The cluster's own balancing"), "scale", partial(_own_line, cluster), _own_page(context))
        forms.insert(0, own)
    paged = PagedForm(context, tr("Balance {name}", name=cluster.name), "balance", forms, partial(what_is_on, context))
    show_tips = partial(context.window.show_tab, Ref(Kind.CLUSTER), "tips")
    open_plan = partial(named("balance_plan.window:open_plan"), context)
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
        words = tr("No automatic balancing is on.")
    return f"{words} {tr('A plan is running.')}" if _is_plan_running(context) else words


def _has_own(cluster: Cluster) -> bool:
    return cluster.profile.features.auto_balancing and cluster.auto_balancer.mode is not BalancerMode.OFF


def _own_line(cluster: Cluster) -> str:
    if not _has_own(cluster):
        return tr("Off")
    return tr("On") if cluster.load_watch.mode is WatchMode.OFF else tr("Replaced by recommendations")


def _watch_line(cluster: Cluster) -> str:
    return ", ".join(filter(None, (tr(MODES[cluster.load_watch.mode][0]), badge_words(cluster))))


def _is_plan_running(context: CommandContext) -> bool:
    run = named("balance_plan.run:run_of")(context.bridge) if context.bridge is not None else None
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
        gray=lambda: tr("The cluster's own balancing is off.") if mode.value is BalancerMode.OFF else "",
    )
    return RequestPage(
        context,
        tr("VM load balancing"),
        (Words(tr("When"), role="section"), mode, Words(tr("Aggressiveness"), role="section"), level),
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
    page = ReadingPage(tr("Plan for the whole cluster"), "", "balance plan", (Words(about),))
    page.column.addStretch(1)
    return page


def _add_way_on(paged: PagedForm, page: FormPage, named_as: tuple[str, str], run: Callable[[], object]) -> None:
    """Add a button that closes the dialog and opens something else. It is disabled while changes would be lost."""

    def go() -> None:
        paged.window().close()
        run()

    def judge() -> None:
        button.setEnabled(not paged.has_changes)
        button.setToolTip(tr("Save or cancel your changes first.") if paged.has_changes else "")

    button = push_button(*named_as, go)
    row = QWidget()
    row.setLayout(hbox(button, spring(), margins=0))
    page.add_rows((row,))
    paged.changed.connect(judge)
