"""The base of all requests: a title for people, a check against a cluster, and PowerShell that does the same on a real
one."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, ClassVar

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.terms import in_terms_of
from hvgui.requests.powershell import comment, quoted
from hvgui.requests.problems import Problem, blockers
from hvgui.requests.storage_names import lun_name, name_or, san_name, volume_name


class Request(msgspec.Struct, frozen=True, tag_field="do"):
    """Something that a person asks of a cluster, as pure data. Its tag is its name in scenarios (`do`), journals and
    JSON."""

    title_text: ClassVar[str]
    """Its title. `{node}` stands for the name of the node in the field `node`, and so on; see `names`."""
    cmdlet: ClassVar[str]
    """Its PowerShell, in which names are quoted; or, after `# `, why there is none."""
    acts_over_time: ClassVar[bool] = False
    """Whether its effects unfold over time, although no task or operation carries it out."""

    def title(self, cluster: Cluster) -> str:
        """Return what the request does, for menus, tasks and undo: `Live migrate SQL01 to NODE2`."""
        return in_terms_of(cluster.profile, self.title_text).format_map(self.names(cluster))

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        """Return the problems with the request at the moment: blockers and warnings. The engine accepts a request
        without blockers."""
        raise NotImplementedError

    def refusals(self, cluster: Cluster) -> tuple[Problem, ...]:
        """Return only the blockers of `check`. Requests whose warnings take long to find have a quicker way."""
        return blockers(self.check(cluster))

    def powershell(self, cluster: Cluster) -> str:
        """Return the commands that do the same on a real cluster, or a comment that says why there are none."""
        names = self.names(cluster)
        if self.cmdlet.startswith("# "):
            return comment(self.cmdlet.removeprefix("# ").format_map(names))
        return self.cmdlet.format_map({key: quoted(name) for key, name in names.items()})

    def powershell_at(self, cluster: Cluster, now_ns: int) -> str:
        """Return the commands for a request that is made at this time of the lab. Some names contain it."""
        del now_ns
        return self.powershell(cluster)

    def names(self, cluster: Cluster) -> dict[str, str]:
        """Return the names of the objects in the request, by its fields, for its title."""
        return {key: name(cluster, getattr(self, key)) for key, name in _NAMES.items() if hasattr(self, key)}


def vm_name(cluster: Cluster, vm: VmId) -> str:
    """Return the VM's name, or other words if the VM doesn't exist."""
    return name_or(cluster.vms.get(vm), f"VM {vm}")


def node_name(cluster: Cluster, node: NodeId) -> str:
    """Return the node's name, or other words if the node doesn't exist."""
    return name_or(cluster.nodes.get(node), f"Node {node}")


_NAMES: dict[str, Callable[[Cluster, Any], str]] = {
    "vm": vm_name,
    "node": node_name,
    "to": node_name,
    "san": san_name,
    "lun": lun_name,
    "volume": volume_name,
}


def node_names(cluster: Cluster, nodes: Sequence[NodeId], most: int = 6) -> str:
    """Return the names of nodes. If there are many, only the first ones and the number of the others."""
    names = [node_name(cluster, node) for node in nodes]
    return ", ".join(names) if len(names) <= most else f"{', '.join(names[:most])} and {len(names) - most} more"
