"""The preflight of a runbook: what the real cluster must have in common with the lab before the first step.

Each line calls `Test-Ready` of `resources/runbook/preflight.ps1`, which explains its switches.
"""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.settings import SETS_HOSTS
from hvgui.cluster.records.sources import Input
from hvgui.cluster.releases.profiles import PROFILES, Profile, capabilities
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.live_migration import live_migration_default, move_type_threshold
from hvgui.cluster.rules.versions import release_of
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import MIB
from hvgui.exchange.inventory.sections.nodes_and_hosts import first_build
from hvgui.exchange.runbook.guards import common_guards
from hvgui.requests.balancing.load_balancing import BALANCER_MODES
from hvgui.requests.checks.nodes.drain_checks import bound_vms, not_clustered
from hvgui.requests.checks.storage.pool_checks import unhealthy_problems
from hvgui.requests.core.powershell import indented, is_2012, is_2016, quoted, quoted_list
from hvgui.requests.core.request import node_name

_ANY_LATER_BUILD = 99_999
_STATES = {NodeState.UP: "Up", NodeState.PAUSED: "Paused"}


def preflight_guards(cluster: Cluster, at_end: Cluster) -> Iterator[str]:
    """Yield the lines of the preflight for a lab's cluster, as it is before the first step and after the last."""
    if cluster.is_standalone:
        yield _guard("Host", "-Always", "Assert-Host")
        return
    yield from _with_list("Nodes", "-AtStart", "Test-Nodes", list(_nodes(cluster)))
    is_restored = not cluster.quorum.share_up and at_end.quorum.share_up  # by a step
    yield _guard("Witness", "-Advice" if is_restored else "-AtStart", common_guards.has_witness(cluster))
    if is_2012(cluster):
        yield from _settings(cluster)
        yield _guard("WinRM", "-Always", "Test-WinRM")
    yield _guard("DCOM", "-Always", "Test-Dcom")
    yield from (_guard("Volumes", "-AtStart", guard) for guard in common_guards.has_storage(cluster, is_direct=True))
    if cluster.pool.exists:
        yield from _pool(cluster)
    if is_2012(cluster):
        yield _guard("Updater", "", "Test-Updater")
        yield _drains(cluster, at_end)
    megabytes = 0
    if is_2012(cluster) and not rests_on_stand_in(cluster, None, Input.VM_MEMORY):
        megabytes = sum(vm.assigned_bytes for vm in cluster.vms.values()) // MIB
    yield from _with_list("VMs", "-Advice", f"Test-Roles -Megabytes {megabytes}", list(_roles(cluster)))


def _drains(cluster: Cluster, at_end: Cluster) -> str:
    known = quoted_list(dict.fromkeys((*_unmovable_vms(cluster, cluster), *_unmovable_vms(at_end, cluster))))
    return _guard("Drains", "", f"Test-Drains {known}".rstrip())


def _call_start(subject: str, switch: str) -> str:
    return f"Test-Ready {quoted(subject)} {switch}".rstrip()


def _guard(subject: str, switch: str, command: str) -> str:
    return f"{_call_start(subject, switch)} {{ {command} }}"


def _with_list(subject: str, switch: str, command: str, rows: list[str]) -> tuple[str, ...]:
    if not rows:
        return (_guard(subject, switch, command),)
    return (f"{_call_start(subject, switch)} {{", *indented(f"{command} -Planned @(", *indented(*rows), ")"), "}")


def _nodes(cluster: Cluster) -> Iterator[str]:
    members = cluster.member_nodes
    for node in members:
        first, last = _builds(release_of(cluster, node.id))
        state = _STATES.get(node.state, "Down")
        yield f"@{{ Name = {quoted(node.name)}; State = '{state}'; Builds = {first}, {last} }}"


def _builds(release: Profile) -> tuple[int, int]:
    """Return the first and the last build number of Windows that count as a release."""
    level = capabilities(release).functional_level
    later_builds = (first_build(profile) for profile in PROFILES.values() if profile.functional_level > level)
    # Labs of 2012 R2 also stand for 2012, and those of 2008 R2 for any service pack.
    first = first_build(capabilities(release)) if capabilities(release).features.auto_balancing else 0
    return first, min(later_builds, default=_ANY_LATER_BUILD + 1) - 1


def _settings(cluster: Cluster) -> Iterator[str]:
    """Yield the settings that the forecast rests on. One that the lab only assumes gets a warning."""

    def setting(name: str, reading: str, value: int, *, is_known: bool = True) -> str:
        command = f"Test-Setting {quoted(name)} {reading} {value}"
        return _guard("Settings", "-AtStart" if is_known else "-Advice", command)

    migration = cluster.migration
    if is_2016(cluster):
        yield setting("S2DEnabled", "(Get-Cluster).S2DEnabled", int(cluster.has_pool or cluster.pool.exists))
        mode = BALANCER_MODES[cluster.auto_balancer.mode]
        yield setting("AutoBalancerMode", "(Get-Cluster).AutoBalancerMode", mode)
    if capabilities(cluster.profile).functional_level >= SETS_HOSTS:
        name = "MaximumParallelMigrations"
        at_once = live_migration_default(cluster)
        yield setting(name, f"(Get-Cluster).{name}", at_once, is_known=migration.simultaneous is not None)
    threshold = common_guards.parameter_of(common_guards.VM_TYPE, "MoveTypeThreshold")
    is_known = migration.move_type_threshold is not None
    yield setting("MoveTypeThreshold", threshold, move_type_threshold(cluster), is_known=is_known)


def _pool(cluster: Cluster) -> Iterator[str]:
    # If the lab knows that the pool isn't healthy, its steps repair it or wait for that.
    switch = "-Advice" if unhealthy_problems(cluster) else "-AtStart"
    yield _guard("Pool", switch, f"Test-Pool{common_guards.offline_disks(cluster)}")
    nodes = quoted_list(node_name(cluster, node) for node in cluster.pool.nodes)
    yield _guard("Pool", switch, f"Test-FaultDomains {nodes}")
    if common_guards.lists_pool_faults(cluster):
        yield _guard("Faults", switch, "Test-HealthFaults")


def _unmovable_vms(cluster: Cluster, first: Cluster) -> Iterator[str]:
    """Yield the VMs that the lab knows can't leave their nodes, so that the preflight doesn't report them.

    A VM is given by its ID if it comes from the inventory of `first`, and otherwise by its name, because the lab made
    up the ID.
    """

    def known(vm: VmId) -> str:
        if first.collected and vm in first.vms:
            return cluster.vms[vm].guid
        return cluster.vms[vm].name

    for node in cluster.nodes.values():
        yield from (f"{node.name}|{known(vm)}" for vm in not_clustered(cluster, node.id))
        yield from map(known, bound_vms(cluster, node.id))
    # Disks with drive letters: local ones, which a step may move first, and those on cluster disks.
    clustered = (vm for vm in cluster.vms.values() if vm.highly_available)
    yield from (known(vm.id) for vm in clustered if any(disk.volume is None for disk in vm.disks))


def _roles(cluster: Cluster) -> Iterator[str]:
    clustered = [vm for vm in cluster.vms.values() if vm.highly_available]
    for vm in clustered:
        priority = f"; Priority = {int(vm.priority)}" if is_2012(cluster) else ""
        yield f"@{{ Role = {quoted(vm.role_name)}; Node = {quoted(node_name(cluster, vm.owner))}{priority} }}"
