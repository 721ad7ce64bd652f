"""The causes that only Validate looks for, by test and by code. Health shows them in Validate's words.

Validate also shows findings that Health has anyway, such as nodes and links that are down. Those aren't listed here.
"""

from __future__ import annotations

from hvgui.requests.health.report import Urgency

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
"""What follows the test's ID in a finding's key. Accepted risks are stored by key, so it must never change."""
URGENT_CAUSES = {
    "single-network": Urgency.ON_FAILURE,
    "single-path": Urgency.ON_FAILURE,
    "single-storage-network": Urgency.ON_FAILURE,
    "workgroup": Urgency.IN_MAINTENANCE,
    "disk-only-quorum": Urgency.ON_FAILURE,
}
"""These are warnings in Health even if their test doesn't fail. The others are notes then."""
