"""Reads that a host has no cluster. For the engine, such a host is a cluster of one node with the host's name."""

from collections.abc import Sequence

from hvgui.cluster.records.gaps import Topic
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject

STANDALONE = "standalone"
WINDOWS_VERSION, WINDOWS_CAPTION = "windowsVersion", "windowsCaption"
"""What the first poll of a followed host knows of its Windows, before `hosts` is read."""
CLUSTER_SECTIONS = (
    *("cluster", "quorum", "groups", "resources", "sharedVolumes", "disks", "networks", "networkInterfaces"),
    *("faultDomains", "storageSystems", "affinityRules", "groupSets"),
)
"""What a host's inventory doesn't have. It may have `nodes`, with the host as its only entry."""


def reads_as_standalone(root: PsObject, vms: Sequence[PsObject], node_count: int, findings: Findings) -> bool:
    """Return whether the inventory says that there is no cluster, and nothing in it contradicts that."""
    if not root.flag(STANDALONE):
        return False
    contradiction = _sign_of_cluster(root, vms, node_count)
    if contradiction:
        text = f"The file describes a standalone host, but {contradiction}. It was imported as a cluster."
        findings.unsure(Topic.NODES, STANDALONE, text)
    return not contradiction


def _sign_of_cluster(root: PsObject, vms: Sequence[PsObject], node_count: int) -> str:
    if node_count > 1:
        return f"has {node_count:,} computers"
    if any(vm.quietly().flag("IsClustered") for vm in vms):
        return "has clustered VMs"
    for section in ("quorum", "groups", "resources", "sharedVolumes", "disks"):
        if root.raw(section):
            return f"has the section '{section}'"
    return ""
