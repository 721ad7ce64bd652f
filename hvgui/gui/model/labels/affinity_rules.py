"""Describes affinity rules and the start order by sets."""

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
    text = tr("{kind}: {members}", kind=tr(KINDS[rule.kind]), members=members)
    if rule.is_soft:
        text = tr("{rule} (if possible)", rule=text)
    return text if rule.enabled else tr("{rule} (turned off)", rule=text)


def set_text(cluster: Cluster, group_set: GroupSet) -> str:
    """Describe the VMs in a set, and when they start."""
    vms = [vm for vm in group_set.vms if vm in cluster.vms]
    members = member_names(cluster, vms, ()) if vms else tr("No virtual machines")
    if group_set.is_global:
        return tr("Before all other sets: {members}", members=members)
    if group_set.after:
        return tr("After {sets}: {members}", sets=", ".join(group_set.after), members=members)
    return members


def next_text(group_set: GroupSet) -> str:
    """Describe when the sets that depend on this set start."""
    words = _NEXT[group_set.startup, not group_set.startup_count]
    return tr(words, delay=format_seconds(group_set.startup_delay_seconds), count=group_set.startup_count)


def rule_rows(cluster: Cluster) -> tuple[tuple[str, str], ...]:
    """Return the affinity rules of a cluster for its page."""
    rules = cluster.affinity.rules
    return _with_row_for_others([(rule.name, rule_text(cluster, rule)) for rule in rules[:_MAX_ROWS]], len(rules))


def volume_rule_rows(cluster: Cluster, volume: VolumeId) -> tuple[tuple[str, str], ...]:
    """Return the affinity rules about the coordinator of a volume."""
    rules = (rule for rule in cluster.affinity.rules if volume in rule.volumes)
    return tuple(
        (tr("Affinity rule"), tr("{name}. {rule}", name=rule.name, rule=rule_text(cluster, rule))) for rule in rules
    )


def set_rows(cluster: Cluster) -> tuple[tuple[str, str], ...]:
    """Return the table rows for the cluster's group sets."""
    sets = cluster.group_sets.sets
    rows = [
        (group_set.name, f"{set_text(cluster, group_set)}\n{next_text(group_set)}") for group_set in sets[:_MAX_ROWS]
    ]
    return _with_row_for_others(rows, len(sets))


def _with_row_for_others(rows: list[tuple[str, str]], count: int) -> tuple[tuple[str, str], ...]:
    more = count - len(rows)
    if more:
        return (*rows, (tr("Others"), tr("{count} more", count=f"{more:,}")))
    return tuple(rows)


def free_rule_name(cluster: Cluster) -> str:
    """Return the default name for a new affinity rule."""
    taken = {rule.name.casefold() for rule in cluster.affinity.rules}
    return unique_name(lambda number: f"Rule {number}", lambda name: name.casefold() in taken)


def free_set_name(cluster: Cluster) -> str:
    """Return the default name for a new set."""
    return unique_name(lambda number: f"Set {number}", lambda name: cluster.group_sets.named(name) is not None)
