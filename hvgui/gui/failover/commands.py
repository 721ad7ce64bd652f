"""The commands on what the cluster does for a VM when something fails."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.gui.commands.command import Command, MenuEntry
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.menus import CLUSTER_MENU, VM, VM_MENU
from hvgui.gui.commands.opens import Opens, Place, opens
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Ref
from hvgui.gui.model.rule_labels import rule_words, set_words
from hvgui.requests.failover_policy import SetFailoverPolicy
from hvgui.requests.problems import blockers


def _clustered(context: CommandContext) -> tuple[VmId, ...]:
    return tuple(vm for vm in context.vms() if context.cluster.vms[vm].highly_available)


def _not_clustered(cluster: Cluster, ref: Ref) -> Iterator[str]:
    """See Objections."""
    if cluster.vms[ref.vm].highly_available:
        yield ""
    else:
        yield str(blockers(SetFailoverPolicy(vm=ref.vm).check(cluster))[0])


def _rules(context: CommandContext) -> tuple[MenuEntry, ...]:
    """Return an entry for a new rule, and one for each existing rule."""
    cluster, page = context.cluster, "failover.affinity_page:affinity_rule"
    return (
        MenuEntry(tr("New rule..."), opens("failover.affinity_page:new_affinity_rule", lambda _: ())),
        *(
            MenuEntry(tr("{name}...", name=one.name), _on(page, one.name), explanation=rule_words(cluster, one))
            for one in cluster.affinity.rules
        ),
    )


def _sets(context: CommandContext) -> tuple[MenuEntry, ...]:
    """Return an entry for a new set, and one for each existing set."""
    cluster, page = context.cluster, "failover.start_order_page:group_set"
    return (
        MenuEntry(tr("New set..."), opens("failover.start_order_page:new_group_set", lambda _: ())),
        *(
            MenuEntry(tr("{name}...", name=one.name), _on(page, one.name), explanation=set_words(cluster, one))
            for one in cluster.group_sets.sets
        ),
    )


def _on(page: str, name: str) -> Opens:
    return opens(page, lambda _: name)


CLUSTER_COMMANDS = (
    Command(
        "cluster.affinity-rules",
        "Affinity rules",
        CLUSTER_MENU,
        icon="arrows-split-2",
        choices=_rules,
        needs=lambda release: release.features.affinity_rules,
        reason=no_lab,
        changes=True,
        explanation="Keeps virtual machines, and the coordinators of volumes, together or apart.",
    ),
    Command(
        "cluster.start-order",
        "Start order",
        CLUSTER_MENU,
        icon="stairs-down",
        choices=_sets,
        needs=lambda release: release.features.group_sets,
        reason=no_lab,
        changes=True,
        explanation="Defines sets of virtual machines that start one after the other after a failure.",
    ),
)
COMMANDS = (
    Command(
        "vm.properties",
        "Properties...",
        VM_MENU,
        VM,
        "adjustments",
        run=opens("vm_settings.opening:at_failover", _clustered, place=Place.BESIDE),
        objections=_not_clustered,
        explanation="Configures owners, priority, failover, failback, anti-affinity and start delay.",
    ),
)
