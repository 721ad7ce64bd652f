"""Describes affinity rules and the start order by sets."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, GroupSet, StartupSetting
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.names import unique_name
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import member_names

KINDS = {
    AffinityKind.SAME_NODE: "On the same node",
    AffinityKind.DIFFERENT_NODE: "On different nodes",
    AffinityKind.SAME_FAULT_DOMAIN: "In the same fault domain",
    AffinityKind.DIFFERENT_FAULT_DOMAIN: "In different fault domains",
}
_MAX_ROWS = 10
_NEXT = {
    (StartupSetting.DELAY, True): "The next sets start {delay} after all its VMs are starting.",
    (StartupSetting.DELAY, False): "The next sets start {delay} after {count} of its VMs are starting.",
    (StartupSetting.ONLINE, True): "The next sets start {delay} after all its VMs are running.",
    (StartupSetting.ONLINE, False): "The next sets start {delay} after {count} of its VMs are running.",
}


def rule_text(cluster: Cluster, rule: AffinityRule) -> str:
    """Describe what a rule applies to."""
    vms = [vm for vm in rule.vms if vm in cluster.vms]
    volumes = [volume for volume in rule.volumes if volume in cluster.volumes]
    members = member_names(cluster, vms, volumes) if vms or volumes else tr("No virtual machines")
    words = tr("{kind}: {members}", kind=tr(KINDS[rule.kind]), members=members)
    return words if rule.enabled else tr("{rule} (turned off)", rule=words)


def set_text(cluster: Cluster, one: GroupSet) -> str:
    """Describe the VMs in a set, and when they start."""
    vms = [vm for vm in one.vms if vm in cluster.vms]
    members = member_names(cluster, vms, ()) if vms else tr("No virtual machines")
    if one.is_global:
        return tr("Before all other sets: {members}", members=members)
    return tr("After {sets}: {members}", sets=", ".join(one.after), members=members) if one.after else members


def next_text(one: GroupSet) -> str:
    """Describe when the sets that depend on this set start."""
    words = _NEXT[one.startup, not one.startup_count]
    return tr(words, delay=format_seconds(one.startup_delay_seconds), count=one.startup_count)


def rule_rows(cluster: Cluster) -> tuple[tuple[str, str], ...]:
    """Return the affinity rules of a cluster for its page."""
    rules = cluster.affinity.rules
    return _first([(rule.name, rule_text(cluster, rule)) for rule in rules[:_MAX_ROWS]], len(rules))


def volume_rule_rows(cluster: Cluster, volume: VolumeId) -> tuple[tuple[str, str], ...]:
    """Return the affinity rules about the coordinator of a volume."""
    rules = (rule for rule in cluster.affinity.rules if volume in rule.volumes)
    return tuple(
        (tr("Affinity rule"), tr("{name}. {rule}", name=rule.name, rule=rule_text(cluster, rule))) for rule in rules
    )


def set_rows(cluster: Cluster) -> tuple[tuple[str, str], ...]:
    """Return the table rows for the cluster's group sets."""
    sets = cluster.group_sets.sets
    return _first([(one.name, f"{set_text(cluster, one)}\n{next_text(one)}") for one in sets[:_MAX_ROWS]], len(sets))


def _first(rows: list[tuple[str, str]], count: int) -> tuple[tuple[str, str], ...]:
    more = count - len(rows)
    return (*rows, (tr("Others"), tr("{count} more", count=f"{more:,}"))) if more else tuple(rows)


def free_rule_name(cluster: Cluster) -> str:
    """Return the default name for a new affinity rule."""
    taken = {one.name.casefold() for one in cluster.affinity.rules}
    return unique_name(lambda number: f"Rule {number}", lambda name: name.casefold() in taken)


def free_set_name(cluster: Cluster) -> str:
    """Return the default name for a new set."""
    return unique_name(lambda number: f"Set {number}", lambda name: cluster.group_sets.named(name) is not None)
