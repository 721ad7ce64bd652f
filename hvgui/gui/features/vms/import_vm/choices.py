"""The entries of the form's lists of nodes and of virtual switches."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import VirtualSwitch
from hvgui.cluster.rules.network.switches import every_switch
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.imports.copy_plan import CopyPlan
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.host_rating import is_doubted
from hvgui.gui.widgets.rating_texts import stars_text


def node_choices(cluster: Cluster, plan: CopyPlan) -> list[Choice[NodeId | None]]:
    """Return "Best node", whose value is None, and then each node, with its stars if the plan has rated it."""
    choices: list[Choice[NodeId | None]] = [Choice(None, _best_node_text(cluster, plan))]
    for target in plan.targets:
        rating = tr("may not be suitable") if is_doubted(cluster, target) else stars_text(target.stars)
        title = f"{node_name(cluster, target.node)}: {rating}"
        why_disabled = "" if target.is_suitable else target.explanation
        choices.append(Choice(target.node, title, reason=why_disabled))
    if not plan.targets:
        choices += [Choice(node.id, node.name) for node in cluster.nodes.values()]
    return choices


def _best_node_text(cluster: Cluster, plan: CopyPlan) -> str:
    if len(plan.rows) > 1:
        return tr("Best nodes")
    if plan.targets and plan.targets[0].is_suitable:
        template = "{node} (not checked)" if is_doubted(cluster, plan.targets[0]) else "{node} (best)"
        return tr(template, node=node_name(cluster, plan.targets[0].node))
    return tr("Best node")


def switch_choices(cluster: Cluster, match: VirtualSwitch | None) -> dict[str | None, str]:
    """Return the nodes' switches, and "" for none. Without a `match` by name, the first entry asks, and is None."""
    choices: dict[str | None, str] = {None: tr("Select a switch")} if match is None else {match.name: match.name}
    choices.update((switch.name, switch.name) for switch in every_switch(cluster))
    choices[""] = tr("Not connected")
    return choices
