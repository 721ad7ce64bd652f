"""The commands on the load watch and its tips."""

from __future__ import annotations

from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.load_watch import Tip, TipState, WatchMode
from hvgui.gui.commands.command import Command, MenuEntry
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.menus import CLUSTER_MENU, NODE, NODE_MENU
from hvgui.gui.commands.opens import opens
from hvgui.gui.commands.request_commands import entry, no_lab
from hvgui.gui.load_watch.overload import guests_of
from hvgui.gui.look.translate import tr
from hvgui.gui.model.load_watch_labels import BALANCER_LEVELS, BALANCER_MODES, MODES, badge_words
from hvgui.gui.model.objects import Kind, Ref
from hvgui.requests.auto_balancer import SetAutoBalancer
from hvgui.requests.load_watch import DismissTip, ImplementTip, SetLoadWatch
from hvgui.requests.request import Request

# Load balancing


def _modes(context: CommandContext) -> tuple[MenuEntry, ...]:
    now = context.cluster.load_watch.mode
    return tuple(
        MenuEntry(tr(title), partial(_set_mode, mode=mode), explanation=tr(explanation), checked=mode is now)
        for mode, (title, explanation) in MODES.items()
    )


def _set_mode(context: CommandContext, mode: WatchMode) -> None:
    if mode is not context.cluster.load_watch.mode:
        context.submit((SetLoadWatch(replace(context.cluster.load_watch, mode=mode)),))


def _show_tips(context: CommandContext) -> None:
    context.window.show_tab(Ref(Kind.CLUSTER), "tips")


def _tips_title(context: CommandContext) -> str:
    words = badge_words(context.cluster) if context.has_lab else ""
    return tr("Show {words}", words=words) if words else tr("Show recommendations")


# A node's recommendation


def _tip(cluster: Cluster, ref: Ref) -> Tip | None:
    tip = cluster.tips.of(ref.node)
    return tip if tip is not None and tip.state is TipState.OPEN else None


def _implement(cluster: Cluster, ref: Ref) -> Request | None:
    tip = _tip(cluster, ref)
    return ImplementTip(tip=tip.id) if tip is not None else None


def _dismiss(cluster: Cluster, ref: Ref) -> Request | None:
    tip = _tip(cluster, ref)
    return DismissTip(tip=tip.id) if tip is not None else None


def _no_tip(context: CommandContext) -> str:
    """Return why none of the selected nodes has a recommendation to act on."""
    refs = context.chosen(NODE)
    if not context.has_lab or not refs or any(_tip(context.cluster, ref) is not None for ref in refs):
        return ""
    name = context.cluster.nodes[refs[0].node].name
    if context.cluster.load_watch.mode is WatchMode.OFF:
        return tr("Load balancing is off, so {node} has no recommendation.", node=name)
    return tr("{node} has no open recommendation.", node=name)


def _not_to_overload(context: CommandContext) -> str:
    refs = context.chosen(NODE)
    if not context.has_lab or not refs:
        return tr("Select a node first.")
    node = context.cluster.nodes[refs[0].node]
    return "" if guests_of(context.cluster, node.id) else tr("No VMs are running on {node}.", node=node.name)


def _balancer(context: CommandContext) -> tuple[MenuEntry, ...]:
    """Return the menu entries for when the balancer runs and at what threshold."""
    now = context.cluster.auto_balancer
    return (
        *(
            entry(context, tr(words), (SetAutoBalancer(mode),), checked=now.mode is mode)
            for mode, words in BALANCER_MODES.items()
        ),
        *(
            entry(context, tr(words), (SetAutoBalancer(level=level),), checked=now.level is level)
            for level, words in BALANCER_LEVELS.items()
        ),
    )


COMMANDS = (
    Command(
        "cluster.balance",
        "Balance...",
        CLUSTER_MENU,
        icon="scale",
        run=opens("load_watch.balance_page:balance"),
        reason=no_lab,
        changes=False,
        explanation="Says which kind of load balancing is on, sets it up, or plans the whole cluster anew.",
    ),
    Command(
        "cluster.tips",
        "Show recommendations",
        CLUSTER_MENU,
        icon="flame",
        shortcut="Ctrl+Shift+P",
        run=_show_tips,
        reason=no_lab,
        naming=_tips_title,
        changes=False,
        explanation="Shows recommended migrations and the load of all nodes.",
    ),
    Command(
        "cluster.auto-balancer",
        "VM load balancing",
        CLUSTER_MENU,
        icon="scale",
        choices=_balancer,
        needs=lambda release: release.features.auto_balancing,
        reason=no_lab,
        changes=True,
        explanation="Sets when the cluster moves VMs from overloaded nodes.",
    ),
    Command(
        "cluster.watch-mode",
        "Recommendations",
        CLUSTER_MENU,
        icon="activity",
        choices=_modes,
        reason=no_lab,
        changes=True,
        explanation="Turns load balancing off, or sets it to manual or automatic.",
    ),
    Command(
        "cluster.load-watch",
        "Settings of recommendations...",
        CLUSTER_MENU,
        icon="adjustments",
        run=opens("load_watch.settings_page:load_watch_settings"),
        reason=no_lab,
        changes=True,
        explanation="Configures aggressiveness, limits, migration hours and power optimization.",
    ),
)
"""Menus show only the first. The others are shortcuts to its parts, for the command palette."""

NODE_COMMANDS = (
    Command(
        "node.implement-tip",
        "Implement recommendation",
        NODE_MENU,
        NODE,
        "flame",
        request=_implement,
        reason=_no_tip,
        explanation="Starts the recommended live migration.",
    ),
    Command(
        "node.dismiss-tip",
        "Dismiss recommendation",
        NODE_MENU,
        NODE,
        "x",
        request=_dismiss,
        reason=_no_tip,
        explanation="Hides the recommendation until the load has decreased.",
    ),
    Command(
        "node.overload",
        "Increase load...",
        NODE_MENU,
        NODE,
        "activity",
        run=opens("load_watch.overload_page:overload", lambda context: context.chosen(NODE)[0].node),
        reason=_not_to_overload,
        explanation="Increases the load of all VMs on the node, to test load balancing.",
    ),
)
