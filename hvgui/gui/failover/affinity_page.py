"""The dialogs that make an affinity rule and change it."""

from __future__ import annotations

from hvgui.cluster.affinity import AffinityKind, AffinityRule
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId, VolumeId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.failover.deletable_page import DeletablePage
from hvgui.gui.failover.vm_ticks import those_left, vm_ticks
from hvgui.gui.kit.fields import Field, choice, text, tick
from hvgui.gui.kit.listing import ListedRow, row_ticks
from hvgui.gui.kit.request_page import UnchangedError
from hvgui.gui.kit.wrapped_label import Label
from hvgui.gui.look.translate import tr
from hvgui.gui.model.inventory_order import name_key
from hvgui.gui.model.rule_labels import KINDS, free_rule_name
from hvgui.requests.affinity import AddAffinityRule, RemoveAffinityRule, SetAffinityRule
from hvgui.requests.request import Request

_VOLUMES_HEIGHT = 110


def new_affinity_rule(vms: tuple[VmId, ...], context: CommandContext) -> DeletablePage:
    """Return the dialog for a new rule on the selected VMs."""
    return _page(AffinityRule(free_rule_name(context.cluster), AffinityKind.SAME_NODE, vms), context, is_new=True)


def affinity_rule(name: str, context: CommandContext) -> DeletablePage:
    """Return the dialog for an existing rule."""
    return _page(_named(context, name) or AffinityRule(name, AffinityKind.SAME_NODE, ()), context, is_new=False)


def _named(context: CommandContext, name: str) -> AffinityRule | None:
    return next((one for one in context.cluster.affinity.rules if one.name == name), None)


def _page(rule: AffinityRule, context: CommandContext, *, is_new: bool) -> DeletablePage:
    cluster = context.cluster
    name = text(
        "rule name",
        tr("&Name"),
        rule.name,
        most=100,
        codes=("name", "name-taken"),
        gray=lambda: "" if is_new else tr("The name of a rule can't be changed."),
    )
    kind = choice("rule type", tr("&Keep them"), rule.kind, {one: tr(words) for one, words in KINDS.items()})
    enabled = tick("rule enabled", tr("&Turned on"), rule.enabled, shown=lambda: not is_new)
    vms = vm_ticks("rule vms", cluster, rule.vms)
    volumes = _volume_ticks(cluster, rule.volumes)

    def requests() -> tuple[Request, ...]:
        members = those_left(context.cluster, vms.value)
        if is_new:
            return (AddAffinityRule(name.value, kind.value, members, volumes.value),)
        now = _named(context, rule.name)
        if now is None:
            raise ValueError(tr("there is no affinity rule named {rule}", rule=rule.name))
        wanted = AffinityRule(rule.name, kind.value, members, volumes.value, enabled.value)
        changed = SetAffinityRule(
            rule.name,
            kind=None if wanted.kind is now.kind else wanted.kind,
            vms=None if set(wanted.vms) == set(now.vms) else wanted.vms,
            volumes=None if set(wanted.volumes) == set(now.volumes) else wanted.volumes,
            enabled=None if wanted.enabled is now.enabled else wanted.enabled,
        )
        if changed == SetAffinityRule(rule.name):
            raise UnchangedError
        return (changed,)

    with_volumes = (Label(tr("Coordinators of Cluster Shared Volumes"), role="section"), volumes)
    return DeletablePage(
        context,
        tr("New affinity rule") if is_new else tr("Affinity rule {rule}", rule=rule.name),
        (
            name,
            kind,
            enabled,
            Label(tr("Virtual machines"), role="section"),
            vms,
            *(with_volumes if cluster.volumes else ()),
        ),
        requests,
        None if is_new else RemoveAffinityRule(rule.name),
        name="affinity rule",
        verb=tr("&Create") if is_new else tr("&Save"),
    )


def _volume_ticks(cluster: Cluster, ticked: tuple[VolumeId, ...]) -> Field[tuple[VolumeId, ...]]:
    volumes = sorted((one for one in cluster.volumes.values() if not one.share), key=lambda one: name_key(one.name))
    rows = {one.id: ListedRow((one.name, cluster.nodes[one.coordinator].name), drawing="database") for one in volumes}
    field = row_ticks("rule volumes", tr("Volumes"), (tr("Volume"), tr("Coordinator")), rows, ticked)
    field.control.setFixedHeight(_VOLUMES_HEIGHT)
    return field
