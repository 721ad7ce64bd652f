"""The rating of a target node in words: a table for its tooltip, sentences for screen readers, and a menu entry."""

from html import escape

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.commands.command import MenuEntry
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.request_commands import sends
from hvgui.gui.model.labels.states import metric_value
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.requests.balancing.host_rating import HostRatings, Left, Resource, Target
from hvgui.requests.core.problems import Problem, Severity, blockers
from hvgui.requests.migration.quick_migration import start_request

_RESOURCES = {
    Resource.MEMORY: "Memory",
    Resource.PROCESSORS: "Processors",
    Resource.VIRTUAL_PROCESSORS: "Virtual processors",
    Resource.NETWORK: "Network",
    Resource.DISK: "Disk",
}
POLICIES = {Policy.SPREAD: "for load balancing", Policy.PACK: "for resource maximization"}
_SIGNS = {Rating.GOOD: "&#10003;", Rating.UNKNOWN: "?"}
_BAR = 70
"""The width of a full bar."""
_SCARCE, _LOW = 0.1, 0.25


def stars_text(stars: float) -> str:
    """Return the rating as text."""
    if stars > 0:
        return tr("{stars} of 5 stars", stars=f"{stars:g}")
    return tr("not suitable")


def why_text(cluster: Cluster, target: Target) -> str:
    """Return the explanation with one sentence per line."""
    name = node_name(cluster, target.node)
    if not target.is_suitable:
        refusals = blockers(target.problems)
        return "\n".join((tr("{node}: not suitable", node=name), *(str(refusal) for refusal in refusals)))
    head = tr("{node}: {stars}, {policy}", node=name, stars=stars_text(target.stars), policy=_policy(target))
    lines = [_sentence(left, decides=number == 0) for number, left in enumerate(target.lefts)]
    return "\n".join((head, *lines, _failure_verdict(target), *(str(problem) for problem in target.problems)))


def why_html(cluster: Cluster, target: Target) -> str:
    """Return the explanation as HTML: a table with bars, and the rules below."""
    scheme = colors()
    name = escape(node_name(cluster, target.node))
    if not target.is_suitable:
        head = tr("not suitable")
        rules = "".join(_problem_html(problem) for problem in blockers(target.problems))
        return f"<p><b>{name}</b> &nbsp; <span style='color:{scheme.bad}'>{escape(head)}</span></p>{rules}"
    head = f"{escape(stars_text(target.stars))}, {escape(_policy(target))}"
    rows = "".join(_resource_html(left, decides=number == 0) for number, left in enumerate(target.lefts))
    cover = ""
    if target.node_failure is not None:
        rating = target.node_failure.rating
        sign = _SIGNS.get(rating, "&#9888;")
        cover = f"<p><span style='color:{scheme.of(rating)}'>{sign}</span> {escape(_failure_verdict(target))}</p>"
    rules = "".join(_problem_html(problem) for problem in target.problems)
    return f"<p><b>{name}</b> &nbsp; {head}</p><table cellspacing='0' cellpadding='2'>{rows}</table>{cover}{rules}"


def _policy(target: Target) -> str:
    return tr(POLICIES[target.policy])


def _sentence(left: Left, *, decides: bool) -> str:
    free, total = left.amounts
    resource = tr(_RESOURCES[left.resource])
    text = tr(
        "{what}: {free} of {whole} would be available ({share})",
        what=resource,
        free=free,
        whole=total,
        share=_share(left),
    )
    text = marked(text, left.is_assumed)
    return f"{text}, {tr('the scarcest resource')}" if decides else text


def _share(left: Left) -> str:
    return f"{max(0.0, left.share):.0%}"


def _resource_html(left: Left, *, decides: bool) -> str:
    scheme = colors()
    free, total = left.amounts
    resource = escape(tr(_RESOURCES[left.resource]))
    full = round(_BAR * min(1.0, max(0.0, left.share)))
    tint = scheme.good
    if left.is_assumed:
        tint = scheme.muted
    elif left.share < _SCARCE:
        tint = scheme.bad
    elif left.share < _LOW:
        tint = scheme.warning
    bar = f"<td width='{full}' bgcolor='{tint}'></td>" if full else ""
    rest = f"<td width='{_BAR - full}' bgcolor='{scheme.border}'></td>" if full < _BAR else ""
    figures = escape(marked(tr("{free} of {whole} available", free=free, whole=total), left.is_assumed))
    share = "" if left.is_assumed else _share(left)
    cells = (
        f"<b>{resource}</b>" if decides else resource,
        f"<table cellspacing='0' cellpadding='0' style='margin-top:5px'><tr>{bar}{rest}</tr></table>",
        f"<b>{share}</b>" if decides else share,
        figures,
        f"<i>{escape(tr('decides'))}</i>" if decides else "",
    )
    row = "".join(f"<td valign='middle' style='white-space:nowrap'>{cell} &nbsp;</td>" for cell in cells)
    return f"<tr>{row}</tr>"


def _failure_verdict(target: Target) -> str:
    """Return the verdict on the failure of a node with the VM there."""
    if target.node_failure is None:
        return ""
    sentence = tr("Afterward: {verdict}", verdict=target.node_failure.sentence)
    if target.uncovered:
        return f"{sentence} {tr('The rating is one star lower.')}"
    return sentence


def _problem_html(problem: Problem) -> str:
    scheme = colors()
    blocks = problem.severity is Severity.BLOCKER
    tint, sign = (scheme.bad, "&#10007;") if blocks else (scheme.warning, "&#9888;")
    return f"<p><span style='color:{tint}'>{sign}</span> {escape(str(problem))}</p>"


def _star_symbols(number: float) -> str:
    """Return a rating as five stars. A half star is `½`."""
    full_stars = int(number)
    half = "½" if number - full_stars >= 0.5 else ""
    return "★" * full_stars + half + "☆" * (5 - full_stars - len(half))


def start_choices(context: CommandContext) -> tuple[MenuEntry, ...]:
    """Return the menu of the nodes where the selected VM can start, the best first."""
    if context.one_vm is None:
        return ()
    vm = context.cluster.vms[context.one_vm]
    ratings = HostRatings(context.cluster, _node_loads(context))
    return tuple(_start_choice(context, vm, target) for target in ratings.for_start(vm))


def _start_choice(context: CommandContext, vm: VirtualMachine, target: Target) -> MenuEntry:
    node = context.cluster.nodes[target.node].name
    here = tr("{node} (current node)", node=node) if target.node == vm.owner else node
    title = tr("{node}    {stars}", node=here, stars=_star_symbols(target.stars))
    reason = "" if target.is_suitable else target.explanation
    return MenuEntry(title, sends(start_request(vm, target.node)), reason, why_text(context.cluster, target))


def _node_loads(context: CommandContext) -> dict[NodeId, float] | None:
    sample = context.cluster_view.sample if context.cluster_view is not None else None
    if sample is None:
        return None
    return {node: max(0.0, metric_value(sample.node_cpu_share, node)) for node in context.cluster.nodes}
