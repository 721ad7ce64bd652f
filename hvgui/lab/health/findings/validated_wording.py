"""What Health says about the causes that only Validate looks for, by test and by code.

Validate also sees what Health judges itself, such as nodes and links that are down, full volumes and missing votes.
Those codes have no words here.
"""

from __future__ import annotations

from typing import NamedTuple

from hvgui.requests.health.report import Urgency


class CauseWording(NamedTuple):
    """The words for one cause."""

    key: str
    """Follows the test's ID in the finding's key. Accepted risks are stored by key, so it must never change."""
    title: str
    """`{about}` stands for the name of the object."""
    consequence: str
    urgency: Urgency = Urgency.SOMEDAY
    """Anything sooner makes the finding a warning, even if the test doesn't fail."""


WORDING: dict[str, dict[str, CauseWording]] = {
    "network.configuration": {
        "no-cluster-network": CauseWording(
            "allow cluster communication",
            "No network allows cluster communication",
            "The nodes can't exchange heartbeats.",
        ),
        "single-network": CauseWording(
            "add a second",
            "{about} has only one network for cluster communication",
            "If it fails, the nodes can't communicate.",
            Urgency.ON_FAILURE,
        ),
        "no-client-network": CauseWording(
            "allow client access", "No network allows client access", "Clients can't connect to the cluster."
        ),
        "migration-network": CauseWording(
            "select the same",
            "{about} accepts live migrations on the wrong network",
            "They use the management network.",
        ),
        "missing-cable": CauseWording(
            "without a switch",
            "{about} aren't cabled to each other",
            "Their storage and migration traffic has no direct path.",
        ),
        "shared-iscsi": CauseWording(
            "use a dedicated",
            "{about} is used for both iSCSI and cluster communication",
            "Migrations and disk access slow each other down.",
        ),
        "unused-network": CauseWording(
            "connect the nodes", "No nodes are connected to {about}", "The cluster can't use it."
        ),
        "missing-adapter": CauseWording(
            "connect all nodes", "Some nodes have no adapter on {about}", "They can't communicate over it."
        ),
    },
    "network.ip": {
        "invalid-address": CauseWording(
            "enter a valid", "{about} has an invalid IP address", "The adapter can't be reached."
        ),
        "duplicate-address": CauseWording(
            "assign a unique", "Several adapters have the address {about}", "Their traffic can go to the wrong node."
        ),
    },
    "network.subnets": {
        "same-subnet": CauseWording(
            "use a separate", "{about} are in the same subnet", "The cluster treats them as one network."
        ),
        "outside-subnet": CauseWording(
            "assign an address",
            "The address of {about} is outside its subnet",
            "The node may not be reachable on that network.",
        ),
    },
    "network.communication": {
        "no-common-network": CauseWording(
            "restore their links", "{about} have no network in common", "They can't communicate."
        ),
        "single-path": CauseWording(
            "restore the other",
            "{about} can only communicate over one network",
            "One broken link or device interrupts them.",
            Urgency.ON_FAILURE,
        ),
        "heartbeat-loss": CauseWording(
            "check cables, ports", "Heartbeats between {about} are lost", "The cluster may remove a node that works."
        ),
    },
    "network.latency": {
        "round-trip-too-long": CauseWording(
            "use another network", "{about} is too slow to answer for a cluster", "Heartbeats may arrive too late."
        ),
        "round-trip-long": CauseWording(
            "find out what", "{about} is slow to answer", "That slows down live migration and redirected access."
        ),
    },
    "network.speed": {
        "slow-link": CauseWording(
            "use a faster", "The link of {about} is slow", "That slows down live migration and redirected access."
        ),
        "uneven-links": CauseWording(
            "use the same", "The links to {about} have different speeds", "The slower link limits each transfer."
        ),
    },
    "network.firewall": {
        "firewall-closed": CauseWording(
            "enable the firewall",
            "The firewall of {about} blocks cluster traffic",
            "The node can't communicate with the others.",
        ),
    },
    "storage.potential": {
        "lun-not-presented": CauseWording(
            "present the lun",
            "{about} isn't presented to all nodes",
            "The other nodes can't own it, and have no direct access.",
        ),
        "no-disks": CauseWording("create luns", "The storage system has no LUNs", "The cluster has no shared disks."),
    },
    "storage.paths": {
        "uneven-paths": CauseWording(
            "use the same", "The paths to {about} have different speeds", "Disks are slower on some nodes."
        ),
    },
    "storage.latency": {
        "storage-too-slow": CauseWording(
            "repair the storage", "{about} takes too long to answer", "The cluster treats its disks as failed."
        ),
        "storage-slow": CauseWording("use faster storage", "{about} is slow to answer", "That slows down the guests."),
    },
    "storage.reservation": {
        "no-reservations": CauseWording(
            "turn them on",
            "{about} doesn't support SCSI-3 persistent reservations",
            "The cluster can't decide which node owns a disk.",
        ),
    },
    "storage.sizes": {
        "lun-too-small": CauseWording(
            "extend the lun", "{about} is too small to use", "It can't hold a useful file system."
        ),
        "volume-too-large": CauseWording(
            "extend the lun", "{about} is larger than its LUN", "Some of its free space doesn't exist."
        ),
    },
    "storage.witness": {
        "witness-missing": CauseWording(
            "configure the quorum", "The disk witness is missing", "The cluster lacks its vote."
        ),
        "witness-disk-inaccessible": CauseWording(
            "present the lun", "Some nodes can't access the disk witness {about}", "They can't count on its vote."
        ),
        "witness-small": CauseWording(
            "use a larger", "The disk witness {about} is small", "At least 512 MB is recommended."
        ),
        "witness-down": CauseWording("restore the server", "The witness has failed", "The cluster lacks its vote."),
        "witness-inaccessible": CauseWording(
            "restore their links", "Some nodes can't access {about}", "They can't count on its vote."
        ),
    },
    "storage.csv-settings": {
        "volume-passed-through": CauseWording(
            "use another lun",
            "The LUN of {about} is also a pass-through disk",
            "The volume and the guest use the same disk.",
        ),
    },
    "storage.csv-networks": {
        "no-redirection-network": CauseWording(
            "allow cluster communication",
            "No network can be used for redirected access",
            "A node that loses its storage path loses its volumes.",
        ),
    },
    "storage.pool-drives": {
        "uneven-drives": CauseWording(
            "use the same",
            "{about} has different drives than the other nodes",
            "Some of the pool's capacity may be wasted.",
        ),
    },
    "storage.pool-reserve": {
        "pool-reserve": CauseWording(
            "leave one capacity",
            "The pool has less than the recommended reserve",
            "After drives fail, there may be no room to rebuild their data.",
        )
    },
    "storage.pool-networks": {
        "no-storage-network": CauseWording(
            "restore its links",
            "{about} has no network for storage traffic",
            "It can't access the drives of other nodes.",
        ),
        "single-storage-network": CauseWording(
            "connect every node",
            "{about} is the only storage network",
            "One broken link or device interrupts the storage traffic of a node.",
            Urgency.ON_FAILURE,
        ),
        "slow-storage-network": CauseWording(
            "use at least", "The storage network {about} is slow", "That slows down writes and repairs."
        ),
    },
    "storage.pool-witness": {
        "pool-disk-witness": CauseWording(
            "configure a file", "The cluster has a disk witness", "Storage Spaces Direct doesn't support that."
        ),
    },
    "system.active-directory": {
        "workgroup": CauseWording(
            "join all nodes",
            "No node is joined to a domain",
            "Virtual machines can't live migrate in such a cluster before Windows Server 2025.",
            Urgency.IN_MAINTENANCE,
        ),
        "no-domain": CauseWording(
            "join the node", "{about} isn't joined to a domain", "It can't join the cluster again."
        ),
        "other-domain": CauseWording(
            "join it to", "{about} is joined to another domain", "All nodes of a cluster must be in the same domain."
        ),
        "uneven-domains": CauseWording(
            "join all nodes",
            "The nodes are joined to different domains",
            "All nodes of a cluster must be in the same domain.",
        ),
    },
    "system.drivers": {
        "unsigned-drivers": CauseWording(
            "install signed drivers", "{about} has unsigned drivers", "Their origin can't be verified."
        ),
    },
    "system.cluster-service": {
        "service-not-automatic": CauseWording(
            "set its start",
            "The Cluster service of {about} doesn't start automatically",
            "The node stays out of the cluster after a restart.",
        ),
    },
    "system.memory-dump": {
        "no-memory-dump": CauseWording(
            "select a kernel",
            "{about} doesn't save a memory dump",
            "If Windows stops unexpectedly, the cause can't be analyzed.",
        ),
    },
    "system.installation-option": {
        "uneven-options": CauseWording(
            "use the same", "The nodes have different installation options", "The cluster fails validation."
        ),
    },
    "system.required-services": {
        "services-stopped": CauseWording(
            "start them, and", "Required services aren't running on {about}", "The cluster fails validation."
        ),
    },
    "system.architecture": {
        "uneven-architectures": CauseWording(
            "use x64 servers", "The nodes have different processor architectures", "The cluster fails validation."
        ),
    },
    "system.versions": {
        "mixed-releases": CauseWording(
            "upgrade the other",
            "A rolling upgrade is unfinished",
            "New VMs get the old configuration version, and volumes must not be created or resized.",
        ),
        "vm-version-too-old": CauseWording(
            "shut them down", "Some VMs are too old for the next release", "They can't run on the upgraded nodes."
        ),
        "uneven-releases": CauseWording(
            "install the same", "The nodes run different releases of Windows", "The cluster fails validation."
        ),
    },
    "system.service-packs": {
        "uneven-service-packs": CauseWording(
            "install the same", "The nodes have different service packs", "The cluster fails validation."
        ),
    },
    "system.updates": {
        "uneven-updates": CauseWording(
            "install the same", "The nodes have different software updates", "They may behave differently."
        ),
    },
    "system.system-drive": {
        "uneven-system-drives": CauseWording(
            "use the same",
            "The nodes have different system drive letters",
            "The path of ClusterStorage isn't the same on all of them.",
        ),
    },
    "system.manufacturers": {
        "uneven-vendors": CauseWording(
            "use processors from",
            "The nodes have processors of different manufacturers",
            "Virtual machines can't live migrate between Intel and AMD.",
        ),
    },
    "system.features": {
        "uneven-features": CauseWording(
            "turn on processor",
            "The processors of {about} lack features of other nodes",
            "Virtual machines that use them can't live migrate to it.",
        ),
        "no-slat": CauseWording(
            "replace the processors",
            "The processors of {about} lack Second Level Address Translation",
            "Hyper-V of this release requires it.",
        ),
        "uneven-slat": CauseWording(
            "use processors with",
            "Some nodes lack Second Level Address Translation",
            "Virtual machines need more memory and processor time there.",
        ),
    },
    "system.hardware": {
        "uneven-memory": CauseWording(
            "plan for the",
            "The nodes have different amounts of memory",
            "A small node may not be able to replace a large one.",
        ),
        "uneven-processors": CauseWording(
            "plan for the",
            "The nodes have different processors",
            "A small node may not be able to replace a large one.",
        ),
    },
    "system.virtualisation": {
        "no-virtualization": CauseWording(
            "enable intel vt", "{about} has no hardware virtualization", "Virtual machines can't start there."
        ),
    },
    "system.limits": {
        "beyond-limits": CauseWording(
            "stay within the", "The cluster exceeds the limits of its release", "Such a configuration isn't supported."
        ),
    },
    "cluster.quorum": {
        "disk-only-quorum": CauseWording(
            "use a node",
            "Only the disk witness has a vote",
            "If it fails, the cluster stops, regardless of the number of nodes.",
            Urgency.ON_FAILURE,
        ),
        "needless-witness": CauseWording(
            "use node majority", "The witness makes the number of votes even", "That doesn't improve availability."
        ),
    },
    "cluster.names": {
        "duplicate-name": CauseWording(
            "rename all but", "Several virtual machines have the name {about}", "People and scripts can confuse them."
        ),
    },
    "cluster.owners": {
        "preferred-not-possible": CauseWording(
            "add it to", "A preferred owner of {about} isn't a possible owner", "The preference has no effect."
        ),
        "on-impossible-owner": CauseWording(
            "migrate it, or",
            "{about} is on a node that isn't a possible owner",
            "It can't return there after it has moved.",
        ),
    },
    "cluster.vm-networks": {
        "vm-network-missing": CauseWording(
            "connect these nodes",
            "A network of {about} is missing on some nodes",
            "The virtual machine can't use it there.",
        ),
    },
    "cluster.integration": {
        "no-integration-services": CauseWording(
            "install the integration",
            "No integration services answer in {about}",
            "Without them, it can't be shut down.",
        ),
    },
}
