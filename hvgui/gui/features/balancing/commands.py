"""Commands for load balancing and its tips, and the calculation of a simulated overload."""

from __future__ import annotations

from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Tip, TipState, WatchedResource, WatchMode
from hvgui.cluster.records.vm_settings import Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.guests import MAX_EMULATED_IOPS, MAX_EMULATED_NETWORK_BYTES_PER_SECOND
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.commands.command import CLUSTER_MENU, NODE, NODE_MENU, Command, MenuEntry
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import opens
from hvgui.gui.commands.request_commands import entry, no_lab
from hvgui.gui.model.labels.balancing import BALANCER_LEVELS, BALANCER_MODES, MODES, badge_text
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr
from hvgui.requests.balancing.load_balancing import DismissTip, ImplementTip, SetAutoBalancer, SetLoadWatch
from hvgui.requests.core.request import Request
from hvgui.requests.vms.memory_and_processors import SetLoad

RAISED = (WatchedResource.PROCESSORS, WatchedResource.DISK, WatchedResource.NETWORK)
"""Resources whose load can be raised. Memory isn't one, because most guests can't change their demand."""
_RUNS = (VmState.RUNNING, VmState.STARTING, VmState.STOPPING)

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
    words = badge_text(context.cluster) if context.has_lab else ""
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
        run=opens("features.balancing.settings_dialog:balance"),
        reason=no_lab,
        changes=False,
        explanation="Shows and configures load balancing, or creates a plan for the whole cluster.",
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
        run=opens("features.balancing.settings_dialog:load_balancing_settings"),
        reason=no_lab,
        changes=True,
        explanation="Configures aggressiveness, limits, migration hours and power optimization.",
    ),
)
"""Menus show only the first. The others are shortcuts to its parts, for the command palette."""


def guests_of(cluster: Cluster, node: NodeId) -> tuple[VirtualMachine, ...]:
    """Return the VMs that are running on a node."""
    vms = (cluster.vms[vm] for vm in cluster.vms_on(node))
    return tuple(vm for vm in vms if vm.state in _RUNS)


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
        run=opens("features.balancing.overload_dialog:overload", lambda context: context.chosen(NODE)[0].node),
        reason=_not_to_overload,
        explanation="Increases the load of all VMs on the node, to test load balancing.",
    ),
)


def capacity(cluster: Cluster, node: NodeId, resource: WatchedResource) -> float:
    """Return a node's capacity: logical processors, or bytes per second of its storage paths or links."""
    if resource is WatchedResource.PROCESSORS:
        return float(cluster.logical_processors_of(node))
    if resource is WatchedResource.NETWORK:
        return sum(link.goodput_bytes_per_second for link in cluster.links.values() if link.node == node)
    rates = 0.0
    for san in cluster.sans.values():
        path = cluster.paths.get((node, san.id))
        if san.up and (path is None or path.up):
            rates += san.bytes_per_second if path is None else path.bytes_per_second
    return rates


def max_share(cluster: Cluster, node: NodeId, resource: WatchedResource) -> float:
    """Return the largest share of the node's capacity that its guests can demand."""
    whole = capacity(cluster, node, resource)
    return sum(_most(vm, resource) for vm in guests_of(cluster, node)) / whole if whole else 0.0


def raised(cluster: Cluster, node: NodeId, resource: WatchedResource, share: float) -> tuple[SetLoad, ...]:
    """Return the requests that make the guests demand this share of the node, or as much of it as they can."""
    guests = guests_of(cluster, node)
    wanted, most = share * capacity(cluster, node, resource), [_most(vm, resource) for vm in guests]
    if resource is WatchedResource.PROCESSORS:
        parts = [one * min(1.0, wanted / sum(most)) for one in most]
    else:
        parts = _evenly(wanted, most)
    return tuple(SetLoad(vm.id, _with(vm, resource, part)) for vm, part in zip(guests, parts, strict=True))


def _evenly(wanted: float, most: list[float]) -> list[float]:
    """Split the demand evenly. Whatever exceeds one guest's maximum goes to the others."""
    parts, left = [0.0] * len(most), wanted
    for place, number in enumerate(sorted(range(len(most)), key=lambda one: most[one])):
        parts[number] = min(most[number], left / (len(most) - place))
        left -= parts[number]
    return parts


def _most(vm: VirtualMachine, resource: WatchedResource) -> float:
    """Return a guest's maximum demand, in the unit of `capacity`."""
    if resource is WatchedResource.PROCESSORS:
        return float(vm.vcpus)
    if vm.guest.integration_components:
        return float("inf")
    if resource is WatchedResource.NETWORK:
        return MAX_EMULATED_NETWORK_BYTES_PER_SECOND
    return MAX_EMULATED_IOPS * vm.load.disk_bytes_per_io


def _with(vm: VirtualMachine, resource: WatchedResource, part: float) -> Load:
    if resource is WatchedResource.PROCESSORS:
        return replace(vm.load, cpu=LoadCurve(level=part / vm.vcpus))
    if resource is WatchedResource.NETWORK:
        return replace(vm.load, network_bytes_per_second=LoadCurve(level=part))
    return replace(vm.load, disk_iops=LoadCurve(level=part / vm.load.disk_bytes_per_io))
