"""Says what has become of the VMs of an outage that isn't over: that all run again, or which are down, and why."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.incident import IncidentAccount, VmRecovery
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.names import list_names, plural
from hvgui.exchange.delivery.message import Message
from hvgui.lab.attention.absent_nodes import is_present
from hvgui.lab.attention.told import MINUTE_MS, ToldIncident
from hvgui.requests.failover_rules.placement import place

_PATIENCE_MS = 10 * MINUTE_MS
"""By default, the cluster waits four minutes for an isolated node before it restarts its VMs."""
_MAX_NAMED = 20
_MAX_REASONS = 5


class Outage(NamedTuple):
    """An outage that was told, and whose end wasn't."""

    told: ToldIncident
    account: IncidentAccount | None
    """None: a restart without a recording has lost it."""
    away: Sequence[str]
    """The nodes that aren't back."""
    failed_ms: int
    """When the last of the nodes or VMs failed."""


def is_outcome_outdated(outage: Outage, nodes: Collection[Node], vms: Collection[VirtualMachine]) -> bool:
    """Return whether a further failure has taken down VMs since the outcome was told."""
    if outage.told.still_down is None or outage.account is None:
        return False
    waiting = {vm.name for vm in outage.account.vms if vm.recovery is VmRecovery.WAITING}
    waiting.difference_update(outage.told.still_down)
    present = {node.id for node in nodes if is_present(node)}
    return any(vm.name in waiting and not (vm.is_running and vm.owner in present) for vm in vms)


def vms_saved_for(outage: Outage, vms: Collection[VirtualMachine], saved_ms: Mapping[str, int]) -> tuple[str, ...]:
    """Return the VMs of other nodes that were saved during the failover, and still are. `saved_ms` says when."""
    told = outage.told
    during = {name for name, time_ms in saved_ms.items() if told.began_ms <= time_ms <= outage.failed_ms + _PATIENCE_MS}
    names = during.union(told.still_down or ()).difference(told.vms)
    return tuple(vm.name for vm in vms if vm.name in names and vm.state is VmState.SAVED)


def vms_still_down(outage: Outage, nodes: Collection[Node], vms: Collection[VirtualMachine]) -> tuple[str, ...]:
    """Return an outage's VMs that don't run yet. One that has run again only counts if it has failed anew."""
    told = outage.told
    recoveries = {vm.name: vm.recovery for vm in outage.account.vms} if outage.account else {}
    present = {node.id for node in nodes if is_present(node)}
    of_outage = set(told.vms)
    down = []
    for vm in vms:
        if vm.name not in of_outage:
            continue
        recovery = recoveries.get(vm.name)
        was_told_back = told.still_down is not None and vm.name not in told.still_down
        if was_told_back or recovery in (VmRecovery.RESTARTED, VmRecovery.RESUMED):
            is_down = vm.is_failed
        else:
            is_down = recovery is VmRecovery.WAITING or not (vm.is_running and vm.owner in present)
        if is_down:
            down.append(vm.name)
    return tuple(down)


def is_outcome_due(outage: Outage, down: Collection[str], now_ms: int) -> bool:
    """Return whether the reader lacks the outcome. If the nodes and VMs are all back, the outage's end tells it."""
    told = outage.told
    if not told.nodes or not told.vms:
        return False
    if not down:
        return bool(outage.away) and told.still_down != ()
    return now_ms - outage.failed_ms >= _PATIENCE_MS and not set(down) <= set(told.still_down or ())


def outcome_message(outage: Outage, down: Sequence[str], summary: str, cluster: Cluster | None) -> Message:
    """Return the alert. `summary` is the outage's sentence, and `cluster` is recent enough to tell the reasons."""
    away = outage.away
    about_nodes = f"{list_names(away)} {plural(len(away), 'is', 'are')} still out of the cluster." if away else ""
    if down:
        verb = plural(len(down), "is", "are")
        subject = f"{list_names(down)} {verb} still down"
        names = f"Still down: {list_names(down, _MAX_NAMED)}." if down[-1] not in subject else ""
        reasons = [*_reasons(cluster, [name for name in down if name in outage.told.vms])]
        if saved := [name for name in down if name not in outage.told.vms]:
            reasons.append(
                f"{list_names(saved, _MAX_NAMED)} {plural(len(saved), 'was', 'were')} saved during the failover. "
                "The cluster does that to make room for VMs of a higher priority."
            )
        return Message(subject, tuple(filter(None, (names, *reasons, summary, about_nodes))), Rating.BAD)
    vms = outage.told.vms
    subject = plural(len(vms), f"{vms[0]} runs again", f"All {len(vms):,} VMs run again")
    names = f"VMs: {list_names(vms, _MAX_NAMED)}." if len(vms) > 1 else ""
    return Message(subject, tuple(filter(None, (summary, names, about_nodes))), Rating.WARNING)


def _reasons(cluster: Cluster | None, names: Sequence[str]) -> Iterator[str]:
    """Ask the rules of failovers, which What if uses too. Where they find a node, only Windows' logs can tell."""
    vms = {} if cluster is None else {vm.name: vm for vm in cluster.vms.values()}
    unexplained = []
    for name in names[:_MAX_REASONS]:
        vm = vms.get(name)
        why = ""
        if cluster is not None and vm is not None and not vm.state.holds_memory:
            why = place(cluster, (vm,)).why
        if why:
            yield why
        else:
            unexplained.append(name)
    if unexplained:
        yield f"For {list_names(unexplained, _MAX_REASONS)}, hvgui finds no reason. See hvgui incidents."
