"""The causes that only Validate looks for, by test and by code, and how serious they are. Health shows them too.

Validate also shows findings that Health has anyway, such as nodes and links that are down. Those aren't listed here.
"""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import Link
from hvgui.cluster.results.severity import HealthSeverity, Urgency
from hvgui.cluster.results.validation import ValidationFinding, Verdict
from hvgui.cluster.rules.storage.storage_access import storage_networks
from hvgui.requests.checks.migration.migration_networks import migration_network

KEYS_OF_CAUSES: dict[str, dict[str, str]] = {
    "network.configuration": {
        "no-cluster-network": "allow cluster communication",
        "single-network": "add a second",
        "no-client-network": "allow client access",
        "migration-network": "select the same",
        "missing-cable": "without a switch",
        "shared-iscsi": "use a dedicated",
        "unused-network": "connect the nodes",
        "missing-adapter": "connect all nodes",
    },
    "network.ip": {"invalid-address": "enter a valid", "duplicate-address": "assign a unique"},
    "network.subnets": {"same-subnet": "use a separate", "outside-subnet": "assign an address"},
    "network.communication": {
        "no-common-network": "restore their links",
        "single-path": "restore the other",
        "heartbeat-loss": "check cables, ports",
    },
    "network.latency": {"round-trip-too-long": "use another network", "round-trip-long": "find out what"},
    "network.speed": {"slow-link": "use a faster", "uneven-links": "use the same"},
    "network.firewall": {"firewall-closed": "enable the firewall"},
    "storage.potential": {"lun-not-presented": "present the lun", "no-disks": "create luns"},
    "storage.paths": {"uneven-paths": "use the same"},
    "storage.latency": {"storage-too-slow": "repair the storage", "storage-slow": "use faster storage"},
    "storage.reservation": {"no-reservations": "turn them on"},
    "storage.sizes": {"lun-too-small": "extend the lun", "volume-too-large": "extend the lun"},
    "storage.witness": {
        "witness-missing": "configure the quorum",
        "witness-disk-inaccessible": "present the lun",
        "witness-small": "use a larger",
        "witness-down": "restore the server",
        "witness-inaccessible": "restore their links",
    },
    "storage.csv-settings": {"volume-passed-through": "use another lun"},
    "storage.csv-networks": {"no-redirection-network": "allow cluster communication"},
    "storage.pool-drives": {"uneven-drives": "use the same"},
    "storage.pool-reserve": {"pool-reserve": "leave one capacity"},
    "storage.pool-networks": {
        "no-storage-network": "restore its links",
        "single-storage-network": "connect every node",
        "slow-storage-network": "use at least",
    },
    "storage.pool-witness": {"pool-disk-witness": "configure a file"},
    "system.active-directory": {
        "workgroup": "join all nodes",
        "no-domain": "join the node",
        "other-domain": "join it to",
        "uneven-domains": "join all nodes",
    },
    "system.drivers": {"unsigned-drivers": "install signed drivers"},
    "system.cluster-service": {"service-not-automatic": "set its start"},
    "system.memory-dump": {"no-memory-dump": "select a kernel"},
    "system.installation-option": {"uneven-options": "use the same"},
    "system.required-services": {"services-stopped": "start them, and"},
    "system.architecture": {"uneven-architectures": "use x64 servers"},
    "system.versions": {
        "mixed-releases": "upgrade the other",
        "vm-version-too-old": "shut them down",
        "uneven-releases": "install the same",
    },
    "system.service-packs": {"uneven-service-packs": "install the same"},
    "system.updates": {"uneven-updates": "install the same"},
    "system.system-drive": {"uneven-system-drives": "use the same"},
    "system.manufacturers": {"uneven-vendors": "use processors from"},
    "system.features": {
        "uneven-features": "turn on processor",
        "no-slat": "replace the processors",
        "uneven-slat": "use processors with",
    },
    "system.hardware": {"uneven-memory": "plan for the", "uneven-processors": "plan for the"},
    "system.virtualisation": {"no-virtualization": "enable intel vt"},
    "system.limits": {"beyond-limits": "stay within the"},
    "cluster.quorum": {"disk-only-quorum": "use a node", "needless-witness": "use node majority"},
    "cluster.names": {"duplicate-name": "rename all but"},
    "cluster.owners": {"preferred-not-possible": "add it to", "on-impossible-owner": "migrate it, or"},
    "cluster.vm-networks": {"vm-network-missing": "connect these nodes"},
    "cluster.integration": {"no-integration-services": "install the integration"},
}
"""The end of a finding's key, by test ID and by the finding's code.

The phrases are identifiers, and not texts for the user. Accepted risks are stored by key, so they must never change.
"""
URGENT_CAUSES = {
    "single-network": Urgency.ON_FAILURE,
    "single-path": Urgency.ON_FAILURE,
    "single-storage-network": Urgency.ON_FAILURE,
    "workgroup": Urgency.IN_MAINTENANCE,
    "disk-only-quorum": Urgency.ON_FAILURE,
}
"""Causes that Health shows as warnings even if their test doesn't fail. The others are only information then."""
SLOW_LINK_CODES = ("slow-link", "uneven-links")
_OWN_CODES = {code for keys in KEYS_OF_CAUSES.values() for code in keys} | {
    "lun-inaccessible",
    "coordinator-inaccessible",
}
"""The codes that are never critical: the setup is against Windows' rules or advice, but no VM is about to stop."""


def with_severity(cluster: Cluster, finding: ValidationFinding) -> ValidationFinding:
    """Return a finding with its severity. Those that come from Health or the overview already have one."""
    if finding.severity or finding.verdict not in (Verdict.FAILED, Verdict.WARNING):
        return finding
    return replace(finding, severity=_severity(cluster, finding).value)


def _severity(cluster: Cluster, finding: ValidationFinding) -> HealthSeverity:
    is_failure = finding.verdict is Verdict.FAILED
    if finding.code not in _OWN_CODES:
        return HealthSeverity.CRITICAL if is_failure else HealthSeverity.WARNING
    if is_failure or finding.code in URGENT_CAUSES:
        return HealthSeverity.WARNING
    if finding.code in SLOW_LINK_CODES:
        for link in links_of(cluster, finding):
            if carries_migrations(cluster, link) or carries_pool_traffic(cluster, link):
                return HealthSeverity.WARNING
    return HealthSeverity.INFO


def links_of(cluster: Cluster, finding: ValidationFinding) -> list[Link]:
    """Return the links between the nodes and the networks of a finding."""
    ends = {(thing.kind, thing.id) for thing in finding.objects}
    return [link for link in cluster.links.values() if {("node", link.node), ("network", link.network)} <= ends]


def carries_migrations(cluster: Cluster, link: Link) -> bool:
    """Return whether a drain of a link's node uses that link."""
    vms = cluster.vms_owned_by(link.node)
    vm = next((vm for vm in vms if vm.is_running), None)
    if vm is None:
        return False
    targets = (node.id for node in cluster.member_nodes if node.id != link.node)
    networks = (migration_network(cluster, vm, target) for target in targets)
    return any(network is not None and network.id == link.network for network in networks)


def carries_pool_traffic(cluster: Cluster, link: Link) -> bool:
    """Return whether Storage Spaces Direct uses a link."""
    return cluster.pool.exists and link.network in storage_networks(cluster, link.node)
