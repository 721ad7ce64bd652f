"""Dialogs for affinity rules, anti-affinity classes, and the sets of VMs that define the start order."""

from __future__ import annotations

from collections.abc import Sequence

from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, GroupSet, StartupSetting
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.affinity_rules import KINDS, free_rule_name, free_set_name, set_text
from hvgui.gui.model.labels.failover import priority_of
from hvgui.gui.model.tree import name_key
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label
from hvgui.gui.widgets.dialogs import PageDialog
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, check_box, choice, number, options, quantity, text
from hvgui.gui.widgets.forms.form_page import FieldRow
from hvgui.gui.widgets.forms.lists import ListedRow, row_checks
from hvgui.gui.widgets.forms.quantity_field import DURATION
from hvgui.gui.widgets.forms.request_page import RequestPage, Requests, UnchangedError
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import AddAffinityRule, RemoveAffinityRule, SetAffinityRule, SetAntiAffinity
from hvgui.requests.failover.failover_policy import RemoveGroupSet, SetGroupSet

_VOLUMES_HEIGHT = 110

_SETS_HEIGHT = 96
_STARTUPS = {StartupSetting.DELAY: "are starting", StartupSetting.ONLINE: "are running"}

_HEIGHT = 150


def new_affinity_rule(vms: tuple[VmId, ...], context: CommandContext) -> DeletablePage:
    """Return the dialog for a new rule on the selected VMs."""
    return _rule_page(AffinityRule(free_rule_name(context.cluster), AffinityKind.SAME_NODE, vms), context, is_new=True)


def affinity_rule(name: str, context: CommandContext) -> DeletablePage:
    """Return the dialog for an existing rule."""
    return _rule_page(_named(context, name) or AffinityRule(name, AffinityKind.SAME_NODE, ()), context, is_new=False)


def _named(context: CommandContext, name: str) -> AffinityRule | None:
    return next((one for one in context.cluster.affinity.rules if one.name == name), None)


def _rule_page(rule: AffinityRule, context: CommandContext, *, is_new: bool) -> DeletablePage:
    cluster = context.cluster
    name = text(
        "rule name",
        tr("&Name"),
        rule.name,
        most=100,
        codes=("name", "name-taken"),
        disabled_reason=lambda: "" if is_new else tr("The name of a rule can't be changed."),
    )
    kind = choice("rule type", tr("&Keep them"), rule.kind, {one: tr(words) for one, words in KINDS.items()})
    enabled = check_box("rule enabled", tr("&Turned on"), rule.enabled, shown=lambda: not is_new)
    vms = vm_check_list("rule vms", cluster, rule.vms)
    volumes = _volume_ticks(cluster, rule.volumes)

    def requests() -> tuple[Request, ...]:
        members = remaining_vms(context.cluster, vms.value)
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
    field = row_checks("rule volumes", tr("Volumes"), (tr("Volume"), tr("Coordinator")), rows, ticked)
    field.control.setFixedHeight(_VOLUMES_HEIGHT)
    return field


def anti_affinity(context: CommandContext) -> RequestPage:
    """Return the page that sets what happens when the only remaining node hosts a VM of the same class."""
    enforced = options(
        "enforced",
        "",
        context.cluster.affinity.enforces_classes,
        (
            Choice(
                False, tr("Keep VMs apart if &possible"), tr("If no other node is available, they run on the same one.")
            ),
            Choice(
                True, tr("&Always keep VMs apart"), tr("If no other node is available, the second VM stays offline.")
            ),
        ),
    )
    return RequestPage(
        context,
        tr("Anti-affinity"),
        (enforced,),
        lambda: (SetAntiAffinity(enforced.value),),
        name="anti-affinity",
        verb=tr("Save"),
        shows_commands=True,
        about=tr("VMs with the same anti-affinity class run on different nodes. Set a VM's classes in its properties."),
    )


def new_group_set(vms: tuple[VmId, ...], context: CommandContext) -> DeletablePage:
    """Return the dialog for a new set of the selected VMs."""
    return _group_set_page(GroupSet(free_set_name(context.cluster), vms), context, is_new=True)


def group_set(name: str, context: CommandContext) -> DeletablePage:
    """Return the dialog for an existing set."""
    return _group_set_page(context.cluster.group_sets.named(name) or GroupSet(name, ()), context, is_new=False)


def _group_set_page(one: GroupSet, context: CommandContext, *, is_new: bool) -> DeletablePage:
    cluster = context.cluster
    name = text(
        "set name",
        tr("&Name"),
        one.name,
        most=100,
        codes=("name",),
        disabled_reason=lambda: "" if is_new else tr("The name of a set can't be changed."),
    )
    is_global = check_box("set global", tr("Start &before all other sets"), one.is_global)
    vms = vm_check_list("set vms", cluster, one.vms)
    others = {
        other.name: ListedRow((other.name, set_text(cluster, other)), drawing="stairs-down")
        for other in cluster.group_sets.sets
        if other.name != one.name
    }
    before = tuple(other.name for other in cluster.group_sets.before_set(one) if other.name in others)
    named = tuple(other for other in before if other.casefold() in {each.casefold() for each in one.after})
    after = row_checks("sets before", tr("Start after these sets"), (tr("Set"), tr("Virtual machines")), others, named)
    after.control.setFixedHeight(_SETS_HEIGHT)
    count = number("set count", tr("Next sets &wait until"), one.startup_count, (0, 8_000), least=tr("all VMs"))
    startups = {each: tr(words) for each, words in _STARTUPS.items()}
    startup = choice("set startup", "", one.startup, startups, spoken=tr("State that the VMs must reach"))
    spoken = tr("Delay before the next sets start")
    delay = quantity("set delay", tr("and then"), one.startup_delay_seconds, DURATION, unit=tr("more"), spoken=spoken)

    def requests() -> tuple[Request, ...]:
        members, now = remaining_vms(context.cluster, vms.value), context.cluster.group_sets.named(name.value)
        wanted = SetGroupSet(name.value, members, after.value, startup.value, count.value, delay.value, is_global.value)
        if is_new:
            if now is not None:
                raise ValueError(tr("there is already a set named {name}", name=name.value))
        elif now is None:
            raise ValueError(tr("there is no set named {name}", name=name.value))
        elif _same(wanted.group_set(), now):
            raise UnchangedError
        return (wanted,)

    sections = (Label(tr("Start after these sets"), role="section"), after) if others else ()
    return DeletablePage(
        context,
        tr("New start order set") if is_new else tr("Start order: {name}", name=one.name),
        (
            name,
            is_global,
            Label(tr("Virtual machines"), role="section"),
            vms,
            *sections,
            FieldRow(count, startup, delay),
        ),
        requests,
        None if is_new else RemoveGroupSet(one.name),
        name="group set",
        verb=tr("&Create") if is_new else tr("&Save"),
        about=tr("After a failure, the VMs in a set start in order of priority. Later sets wait for them."),
    )


def _same(wanted: GroupSet, before: GroupSet) -> bool:
    """Return whether two sets are equal apart from the order of their members."""
    rest = (wanted.startup, wanted.startup_count, wanted.startup_delay_seconds, wanted.is_global)
    members = set(wanted.vms) == set(before.vms) and {one.casefold() for one in wanted.after} == {
        one.casefold() for one in before.after
    }
    return members and rest == (before.startup, before.startup_count, before.startup_delay_seconds, before.is_global)


class DeletablePage(RequestPage):
    """A page with a Delete button. `removal` is the request that deletes the object, or None if it is new."""

    def __init__(
        self,
        context: CommandContext,
        title: str,
        rows: Sequence[QWidget],
        requests: Requests,
        removal: Request | None,
        *,
        name: str,
        verb: str,
        about: str = "",
    ) -> None:
        self._removal = removal
        super().__init__(context, title, rows, requests, name=name, verb=verb, about=about, shows_commands=True)

    def in_dialog(self, parent: QWidget | None = None) -> PageDialog:
        dialog = super().in_dialog(parent)
        if self._removal is not None:
            dialog.buttons.add(tr("&Delete"), "delete", self.delete, left=True)
        return dialog

    def delete(self) -> None:
        """Send the removal request and close the dialog."""
        if self._removal is not None:
            self.context.submit((self._removal,))
        self.window().close()


def remaining_vms(cluster: Cluster, vms: tuple[VmId, ...]) -> tuple[VmId, ...]:
    """Return the selected virtual machines without those that were deleted while the dialog was open."""
    return tuple(vm for vm in vms if vm in cluster.vms)


def vm_check_list(name: str, cluster: Cluster, ticked: tuple[VmId, ...]) -> Field[tuple[VmId, ...]]:
    """Create a field for selecting virtual machines. Those that are selected already come first."""
    clustered = [vm for vm in cluster.vms.values() if vm.highly_available]
    first = frozenset(ticked)
    clustered.sort(key=lambda vm: (vm.id not in first, name_key(vm.name)))
    rows = {
        vm.id: ListedRow((vm.name, cluster.nodes[vm.owner].name, priority_of(vm)), drawing="device-desktop")
        for vm in clustered
    }
    titles = (tr("Name"), tr("Owner node"), tr("Priority"))
    field = row_checks(name, tr("Virtual machines"), titles, rows, ticked)
    field.control.setMinimumHeight(_HEIGHT)
    return field
