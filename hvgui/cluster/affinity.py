"""Rules that keep VMs together or apart: hard ones of the cluster, beside the classes that VMs have themselves.

A rule can also name Cluster Shared Volumes, in which case it applies to their coordinator nodes.
"""

from __future__ import annotations

import enum

import msgspec
from msgspec.structs import replace

from hvgui.cluster.ids import VmId, VolumeId


class AffinityKind(enum.Enum):
    """`RuleType` of `New-ClusterAffinityRule`."""

    SAME_NODE = "same node"
    """They move together."""
    DIFFERENT_NODE = "different node"
    """A VM that finds no other node stays off."""
    SAME_FAULT_DOMAIN = "same fault domain"
    """They stay in one site, or in one rack: see `fault_domains`."""
    DIFFERENT_FAULT_DOMAIN = "different fault domain"

    @property
    def keeps_apart(self) -> bool:
        """Return whether the rule separates its VMs rather than keeping them together."""
        return self in (AffinityKind.DIFFERENT_NODE, AffinityKind.DIFFERENT_FAULT_DOMAIN)

    @property
    def is_by_domain(self) -> bool:
        """Return whether the rule is about sites or racks rather than single nodes."""
        return self in (AffinityKind.SAME_FAULT_DOMAIN, AffinityKind.DIFFERENT_FAULT_DOMAIN)


class AffinityRule(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One rule."""

    name: str
    kind: AffinityKind
    vms: tuple[VmId, ...]
    volumes: tuple[VolumeId, ...] = ()
    """Cluster Shared Volumes whose coordinator belongs on the node of the VMs, or away from it."""
    enabled: bool = True
    """A rule that is turned off is kept and has no effect."""


class AffinityRules(msgspec.Struct, frozen=True, omit_defaults=True):
    """All affinity rules of a cluster, in the order in which they were created."""

    rules: tuple[AffinityRule, ...] = ()
    enforces_classes: bool = False
    """`ClusterEnforcedAntiAffinity`: a VM stays offline rather than share a node with a VM of the same anti-affinity
    class.
    """

    @property
    def in_force(self) -> tuple[AffinityRule, ...]:
        """Return the rules that are turned on."""
        return tuple(rule for rule in self.rules if rule.enabled)

    def without(self, *, vm: VmId | None = None, volume: VolumeId | None = None) -> AffinityRules:
        """Return the rules after a VM was deleted, or a volume removed. A rule is kept even with a single member."""
        left = (
            replace(
                rule,
                vms=tuple(one for one in rule.vms if one != vm),
                volumes=tuple(one for one in rule.volumes if one != volume),
            )
            for rule in self.rules
        )
        return replace(self, rules=tuple(left))

    def naming(self, vm: VmId) -> tuple[AffinityRule, ...]:
        """Return the rules that a VM has to keep: those that name it, and those of the volumes that go with it."""
        if not self.rules:
            return ()  # called for thousands of VMs at a time
        named = tuple(rule for rule in self.rules if rule.enabled and vm in rule.vms)
        volumes = _volumes_with(named)
        if not volumes:
            return named
        return (*named, *(one for one in self.in_force if one not in named and not volumes.isdisjoint(one.volumes)))

    def volumes_with(self, vm: VmId) -> frozenset[VolumeId]:
        """Return the volumes whose coordinator goes where the VM goes."""
        return _volumes_with(tuple(rule for rule in self.rules if rule.enabled and vm in rule.vms))

    def of_volume(self, volume: VolumeId) -> tuple[AffinityRule, ...]:
        """Return the rules that the coordinator of a volume has to keep."""
        return tuple(rule for rule in self.rules if rule.enabled and volume in rule.volumes)

    def of(self, vm: VmId, kind: AffinityKind) -> tuple[VmId, ...]:
        """Return the other VMs that rules of a kind name together with this one."""
        if not self.rules:
            return ()
        found = (other for rule in self.naming(vm) if rule.kind is kind for other in rule.vms)
        return tuple(dict.fromkeys(other for other in found if other != vm))

    def classes_apart(self) -> dict[VmId, tuple[str, ...]]:
        """Return the rules that keep VMs apart, by VM, under names that can't collide with a VM's classes."""
        found: dict[VmId, tuple[str, ...]] = {}
        for rule in self.in_force:
            for vm in rule.vms if rule.kind.keeps_apart else ():
                found[vm] = (*found.get(vm, ()), f"rule\n{rule.name}")
        return found


def _volumes_with(rules: tuple[AffinityRule, ...]) -> frozenset[VolumeId]:
    return frozenset(volume for rule in rules if rule.kind is AffinityKind.SAME_NODE for volume in rule.volumes)
