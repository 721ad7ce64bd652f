"""The dialogs on a set of virtual machines that the cluster starts before or after others."""

from __future__ import annotations

from hvgui.cluster.group_sets import GroupSet, StartupSetting
from hvgui.cluster.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.failover.deletable_page import DeletablePage
from hvgui.gui.failover.vm_ticks import those_left, vm_ticks
from hvgui.gui.kit.fields import choice, number, quantity, text, tick
from hvgui.gui.kit.form_rows import Together
from hvgui.gui.kit.listing import ListedRow, row_ticks
from hvgui.gui.kit.quantity_field import DURATION
from hvgui.gui.kit.request_page import UnchangedError
from hvgui.gui.kit.wrapped_label import Label
from hvgui.gui.look.translate import tr
from hvgui.gui.model.rule_labels import free_set_name, set_words
from hvgui.requests.group_sets import RemoveGroupSet, SetGroupSet
from hvgui.requests.request import Request

_SETS_HEIGHT = 96
_STARTUPS = {StartupSetting.DELAY: "have begun to start", StartupSetting.ONLINE: "are running"}


def new_group_set(vms: tuple[VmId, ...], context: CommandContext) -> DeletablePage:
    """Return the dialog for a new set of the selected VMs."""
    return _page(GroupSet(free_set_name(context.cluster), vms), context, is_new=True)


def group_set(name: str, context: CommandContext) -> DeletablePage:
    """Return the dialog for an existing set."""
    return _page(context.cluster.group_sets.named(name) or GroupSet(name, ()), context, is_new=False)


def _page(one: GroupSet, context: CommandContext, *, is_new: bool) -> DeletablePage:
    cluster = context.cluster
    name = text(
        "set name",
        tr("&Name"),
        one.name,
        most=100,
        codes=("name",),
        gray=lambda: "" if is_new else tr("The name of a set can't be changed."),
    )
    is_global = tick("set global", tr("Start &before all other sets"), one.is_global)
    vms = vm_ticks("set vms", cluster, one.vms)
    others = {
        other.name: ListedRow((other.name, set_words(cluster, other)), drawing="stairs-down")
        for other in cluster.group_sets.sets
        if other.name != one.name
    }
    before = tuple(other.name for other in cluster.group_sets.before_set(one) if other.name in others)
    named = tuple(other for other in before if other.casefold() in {each.casefold() for each in one.after})
    after = row_ticks("sets before", tr("Start after these sets"), (tr("Set"), tr("Virtual machines")), others, named)
    after.control.setFixedHeight(_SETS_HEIGHT)
    count = number("set count", tr("Next sets &wait until"), one.startup_count, (0, 8_000), least=tr("all VMs"))
    startups = {each: tr(words) for each, words in _STARTUPS.items()}
    startup = choice("set startup", "", one.startup, startups, spoken=tr("How far they must be"))
    spoken = tr("Delay of the next sets")
    delay = quantity("set delay", tr("and then"), one.startup_delay_seconds, DURATION, unit=tr("more"), spoken=spoken)

    def requests() -> tuple[Request, ...]:
        members, now = those_left(context.cluster, vms.value), context.cluster.group_sets.named(name.value)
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
        tr("New set for the start order") if is_new else tr("Start order: {name}", name=one.name),
        (
            name,
            is_global,
            Label(tr("Virtual machines"), role="section"),
            vms,
            *sections,
            Together(count, startup, delay),
        ),
        requests,
        None if is_new else RemoveGroupSet(one.name),
        name="group set",
        verb=tr("&Create") if is_new else tr("&Save"),
        about=tr("After a failure, the VMs of a set start by their priority, and those of later sets wait for them."),
    )


def _same(wanted: GroupSet, before: GroupSet) -> bool:
    """Return whether two sets are equal apart from the order of their members."""
    rest = (wanted.startup, wanted.startup_count, wanted.startup_delay_seconds, wanted.is_global)
    members = set(wanted.vms) == set(before.vms) and {one.casefold() for one in wanted.after} == {
        one.casefold() for one in before.after
    }
    return members and rest == (before.startup, before.startup_count, before.startup_delay_seconds, before.is_global)
