"""Requests on affinity and anti-affinity rules, which keep VMs together or apart."""

from collections.abc import Iterable, Iterator
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.rules.fault_domains import fault_domains
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.requests.bases import JoinedRequest
from hvgui.requests.core.needs import Facts
from hvgui.requests.core.powershell import comment, quoted, quoted_list, role_name, steps, where_name_is
from hvgui.requests.core.problems import Problem, lun_name, member_names, vm_names, volume_name, warning
from hvgui.requests.core.request import vm_name

RULE_TYPES = {
    AffinityKind.SAME_NODE: "SameNode",
    AffinityKind.DIFFERENT_NODE: "DifferentNode",
    AffinityKind.SAME_FAULT_DOMAIN: "SameFaultDomain",
    AffinityKind.DIFFERENT_FAULT_DOMAIN: "DifferentFaultDomain",
}
_TITLES = {
    AffinityKind.SAME_NODE: "Keep {members} on the same node",
    AffinityKind.DIFFERENT_NODE: "Keep {members} on different nodes",
    AffinityKind.SAME_FAULT_DOMAIN: "Keep {members} in the same fault domain",
    AffinityKind.DIFFERENT_FAULT_DOMAIN: "Keep {members} in different fault domains",
}


class AddAffinityRule(JoinedRequest, frozen=True, tag="add-affinity-rule"):
    """Keep VMs, and the coordinators of volumes, together or apart: on nodes, or in sites or racks."""

    needs_cluster = True
    facts: ClassVar[Facts] = {Topic.AFFINITY_RULES: ()}

    name: str
    kind: AffinityKind
    vms: tuple[VmId, ...]
    volumes: tuple[VolumeId, ...] = ()
    """Cluster Shared Volumes whose coordinator the rule also applies to."""

    def title(self, cluster: Cluster) -> str:
        return _TITLES[self.kind].format(members=_members_text(cluster, self.vms, self.volumes))

    def rule(self) -> AffinityRule:
        """Return the rule as it will be."""
        return AffinityRule(self.name, self.kind, tuple(dict.fromkeys(self.vms)), tuple(dict.fromkeys(self.volumes)))

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        return tuple(self._problems(cluster))

    def _problems(self, cluster: Cluster) -> Iterator[Problem]:
        yield from _release_problems(cluster)
        if not capabilities(cluster.profile).features.affinity_rules:
            return
        if not self.name.strip() or len(self.name) > 100 or not self.name.isprintable():
            yield Problem(
                "name", "An affinity rule's name must have 1 to 100 characters on one line.", "Enter another name."
            )
        elif cluster.affinity.named(self.name) is not None:
            yield Problem("name-taken", f"There is already an affinity rule named {self.name}.", "Enter another name.")
        yield from _rule_problems(cluster, self.rule())

    def statements(self, cluster: Cluster) -> str:
        """Return the commands that create the rule and turn it on. A new rule has no effect until then."""
        if not capabilities(cluster.profile).features.affinity_rules:
            return _no_rules_comment(cluster)
        return steps(
            f"New-ClusterAffinityRule -Name {quoted(self.name)} -RuleType {RULE_TYPES[self.kind]}",
            *_member_commands(cluster, self.name, "Add", "To", self.vms, self.volumes),
            f"{_get_rule(self.name)} | Set-ClusterAffinityRule -Enabled 1",
        )


class SetAffinityRule(JoinedRequest, frozen=True, tag="set-affinity-rule"):
    """Change an affinity rule, or turn it on or off. What isn't given stays as it is."""

    needs_cluster = True
    facts: ClassVar[Facts] = {Topic.AFFINITY_RULES: ("no-such-rule",)}

    name: str
    kind: AffinityKind | None = None
    vms: tuple[VmId, ...] | None = None
    volumes: tuple[VolumeId, ...] | None = None
    enabled: bool | None = None

    def title(self, cluster: Cluster) -> str:
        del cluster
        if self.enabled is None or (self.kind, self.vms, self.volumes) != (None, None, None):
            return f"Change the affinity rule {self.name[:100]}"
        return f"Turn {'on' if self.enabled else 'off'} the affinity rule {self.name[:100]}"

    def rule(self, before: AffinityRule) -> AffinityRule:
        """Return the rule as it will be."""
        kind = before.kind if self.kind is None else self.kind
        return AffinityRule(
            before.name,
            kind,
            before.vms if self.vms is None else tuple(dict.fromkeys(self.vms)),
            before.volumes if self.volumes is None else tuple(dict.fromkeys(self.volumes)),
            before.enabled if self.enabled is None else self.enabled,
            before.is_soft and kind.keeps_apart,
        )

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        before = cluster.affinity.named(self.name)
        if before is None:
            return (_no_such_rule(self.name),)
        is_switched_only = (self.kind, self.vms, self.volumes) == (None, None, None)
        if is_switched_only:
            return ()
        return tuple(_rule_problems(cluster, self.rule(before)))

    def statements(self, cluster: Cluster) -> str:
        if not capabilities(cluster.profile).features.affinity_rules:
            return _no_rules_comment(cluster)
        before = cluster.affinity.named(self.name) or AffinityRule(self.name, AffinityKind.SAME_NODE, ())
        rule = self.rule(before)
        kind = "" if self.kind is None else f" -RuleType {RULE_TYPES[self.kind]}"
        enabled = "" if self.enabled is None else f" -Enabled {int(self.enabled)}"
        set_command = ""
        if kind or enabled:
            set_command = f"{_get_rule(self.name)} | Set-ClusterAffinityRule{kind}{enabled}"
        return steps(
            set_command,
            *_member_commands(cluster, self.name, "Add", "To", *_extra_members(rule, before)),
            *_member_commands(cluster, self.name, "Remove", "From", *_extra_members(before, rule)),
        )


class RemoveAffinityRule(JoinedRequest, frozen=True, tag="remove-affinity-rule"):
    """Remove a rule; its VMs stay where they are."""

    needs_cluster = True
    facts: ClassVar[Facts] = {Topic.AFFINITY_RULES: ("no-such-rule",)}

    name: str

    def title(self, cluster: Cluster) -> str:
        del cluster
        return f"Remove the affinity rule {self.name[:100]}"

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        if cluster.affinity.named(self.name) is not None:
            return ()
        return (_no_such_rule(self.name),)

    def statements(self, cluster: Cluster) -> str:
        if not capabilities(cluster.profile).features.affinity_rules:
            return _no_rules_comment(cluster)
        return f"{_get_rule(self.name)} | Remove-ClusterAffinityRule"


class SetAntiAffinity(JoinedRequest, frozen=True, tag="set-anti-affinity"):
    """Set whether a VM is refused a node with a VM of its anti-affinity class, or only avoids it."""

    needs_cluster = True

    enforced: bool

    def title(self, cluster: Cluster) -> str:
        return f"{'Enforce' if self.enforced else 'Stop enforcing'} anti-affinity in {cluster.name}"

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        del cluster
        return ()

    def statements(self, cluster: Cluster) -> str:
        del cluster
        return f"(Get-Cluster).ClusterEnforcedAntiAffinity = {int(self.enforced)}"


def _members_text(cluster: Cluster, vms: Iterable[VmId], volumes: Iterable[VolumeId]) -> str:
    known_vms = [vm for vm in dict.fromkeys(vms) if vm in cluster.vms]
    known_volumes = [volume for volume in dict.fromkeys(volumes) if volume in cluster.volumes]
    if known_vms or known_volumes:
        return member_names(cluster, known_vms, known_volumes)
    return "virtual machines"


def _no_such_rule(name: str) -> Problem:
    return Problem("no-such-rule", f"There is no affinity rule named {name[:100]}.")


def _release_problems(cluster: Cluster) -> Iterator[Problem]:
    if not capabilities(cluster.profile).features.affinity_rules:
        text = f"Windows Server {cluster.profile.title} has no affinity rules."
        yield Problem("no-rules", text, "Use Windows Server 2022 or later.")


def _no_rules_comment(cluster: Cluster) -> str:
    return comment(f"Windows Server {cluster.profile.title} has no affinity rules.")


def _rule_problems(cluster: Cluster, rule: AffinityRule) -> Iterator[Problem]:
    """Check a rule's members, and whether they can satisfy it together."""
    unknown = next((vm for vm in rule.vms if vm not in cluster.vms), None)
    if unknown is not None:
        yield Problem("no-such-vm", f"There is no {vm_name(cluster, unknown)} in this cluster.")
        return
    yield from _volume_problems(cluster, rule)
    if not rule.vms or len(rule.vms) + len(rule.volumes) < 2:
        text = "An affinity rule needs two virtual machines, or one and a Cluster Shared Volume."
        yield Problem("too-few", text, "Select more members.")
    unclustered = next((cluster.vms[vm].name for vm in rule.vms if not cluster.vms[vm].highly_available), None)
    if unclustered is not None:
        text = f"{unclustered} can't be part of an affinity rule because it isn't clustered."
        yield Problem("not-clustered", text, "Leave it out.")
    if rule.is_soft:
        return  # It keeps no VM from starting.
    contradiction = _contradicting_rule(cluster, rule)
    if contradiction is not None:
        other, vms = contradiction
        verb = "separates" if other.kind.keeps_apart else "keeps together"
        text = f"{other.name} {verb} {vm_names(cluster, vms)}, and this rule does the opposite."
        yield warning(
            "contradiction",
            text,
            "Remove one of the rules: if they are shut down, some can't start again.",
            subject=other.name,
        )
    # No VM may run where one of the volumes is coordinated.
    needed = len(rule.vms) + bool(rule.volumes)
    for_volumes = "one of them for the coordinators of its volumes"
    if rule.kind is AffinityKind.DIFFERENT_NODE and needed > len(cluster.nodes):
        text = f"{len(rule.vms)} virtual machines can't all run on different nodes of {len(cluster.nodes)}."
        if rule.volumes:
            text = f"This rule needs {needed} nodes, {for_volumes}, and the cluster has only {len(cluster.nodes)}."
        yield warning("too-few-nodes", text, "If they are shut down, some can't start again.", subject=cluster.name)
    domains = len(set(fault_domains(cluster).values()))
    if rule.kind is AffinityKind.DIFFERENT_FAULT_DOMAIN and needed > domains:
        text = f"{len(rule.vms)} virtual machines can't all run in different fault domains of {domains}."
        if rule.volumes:
            text = f"This rule needs {needed} fault domains, {for_volumes}, and the cluster has only {domains}."
        yield warning("too-few-domains", text, "If they are shut down, some can't start again.", subject=cluster.name)


def _contradicting_rule(cluster: Cluster, rule: AffinityRule) -> tuple[AffinityRule, list[VmId]] | None:
    """Return a rule that contradicts this one, and the VMs that both name."""
    for other in cluster.affinity.rules:
        if not other.is_binding or other.name.casefold() == rule.name.casefold():
            continue
        shared = [vm for vm in rule.vms if vm in other.vms]
        kinds = {rule.kind, other.kind}
        # VMs on different nodes can still be in the same site.
        fits = kinds == {AffinityKind.SAME_FAULT_DOMAIN, AffinityKind.DIFFERENT_NODE}
        if len(shared) > 1 and rule.kind.keeps_apart is not other.kind.keeps_apart and not fits:
            return other, shared
    return None


def _volume_problems(cluster: Cluster, rule: AffinityRule) -> Iterator[Problem]:
    for volume in rule.volumes:
        record = cluster.volumes.get(volume)
        if record is None:
            text = f"{volume_name(cluster, volume)} wasn't found among the Cluster Shared Volumes."
            yield Problem("no-such-volume", text)
        elif record.share:
            text = f"{record.name} can't be part of an affinity rule because it is an SMB 3 share."
            yield Problem("is-share", text, "Select a Cluster Shared Volume.")


def _get_rule(name: str) -> str:
    return f"Get-ClusterAffinityRule | {where_name_is(name)}"


def _extra_members(rule: AffinityRule, than: AffinityRule) -> tuple[tuple[VmId, ...], tuple[VolumeId, ...]]:
    """Return the VMs and the volumes that are in `rule`, but not in `than`."""
    vms = tuple(vm for vm in rule.vms if vm not in than.vms)
    return vms, tuple(volume for volume in rule.volumes if volume not in than.volumes)


def _member_commands(
    cluster: Cluster, name: str, verb: str, where: str, vms: Iterable[VmId], volumes: Iterable[VolumeId]
) -> Iterator[str]:
    """Yield the commands that add members to a rule, or remove them. A volume is named by its disk in the cluster."""
    groups = quoted_list(role_name(cluster, vm) for vm in vms)
    disks = quoted_list(_disk_name(cluster, volume) for volume in volumes)
    if groups:
        yield f"{_get_rule(name)} | {verb}-ClusterGroup{where}AffinityRule -Groups {groups}"
    if disks:
        yield f"{_get_rule(name)} | {verb}-ClusterSharedVolume{where}AffinityRule -ClusterSharedVolumes {disks}"


def _disk_name(cluster: Cluster, volume: VolumeId) -> str:
    record = cluster.volumes.get(volume)
    if record is None:
        return volume_name(cluster, volume)
    return lun_name(cluster, record.lun)
