"""What Azure Local doesn't allow local tools to do with the VMs that Azure Arc manages, and with their migrations.

Source: "Supported operations for Azure Local VMs" (azure-stack-docs, October 2025). Nothing on a VM shows that Azure
manages it, so this is a warning for every VM of such a cluster.
"""

import enum

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.requests.core.problems import Problem, warning

ARC_CODE = "azure-arc"
_SYSTEMS = ("azure stack hci", "azure local")
"""Not "Azure Edition", which is Windows Server."""


class ArcLimit(enum.Enum):
    """How an action is limited."""

    THROUGH_AZURE = enum.auto()
    UNSUPPORTED = enum.auto()


def _runs_azure_local(node: Node) -> bool:
    return any(name in node.installation.system.casefold() for name in _SYSTEMS)


def network_atc_problems(cluster: Cluster) -> tuple[Problem, ...]:
    """Return the warning for a change of the number or the networks of migrations, if a node runs Azure Local."""
    if not any(_runs_azure_local(node) for node in cluster.member_nodes):
        return ()
    text = "Azure Local supports changing the number and the networks of migrations only through Network ATC."
    return (warning("network-atc", text, "Change them there on the real cluster.", subject=cluster.name),)


def arc_problems(cluster: Cluster, vm: VirtualMachine, limit: ArcLimit | None) -> tuple[Problem, ...]:
    """Return the warning for an action with this limit, if the VM's node runs Azure Local."""
    if limit is None or not _runs_azure_local(cluster.nodes[vm.owner]):
        return ()
    if limit is ArcLimit.THROUGH_AZURE:
        text = f"If Azure Arc manages {vm.name}, Azure Local supports this only through Azure."
        return (warning(ARC_CODE, text, "Use the Azure portal for such a VM.", subject=vm.name),)
    text = f"If Azure Arc manages {vm.name}, Azure Local doesn't support this, and Azure may lose control of the VM."
    return (warning(ARC_CODE, text, "Check in the Azure portal first.", subject=vm.name),)
