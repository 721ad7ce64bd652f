"""Reads requests on snapshots from a scenario. Snapshots have names there, because their numbers aren't known in
advance."""

from __future__ import annotations

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.cluster.snapshots import shown
from hvgui.cluster.terms import in_terms_of
from hvgui.lab.scenarios.scenario_table import Table
from hvgui.requests.request import Request, vm_name
from hvgui.requests.snapshots import ApplySnapshot, DeleteSnapshot, RenameSnapshot

OnSnapshot = ApplySnapshot | DeleteSnapshot | RenameSnapshot
_OF_NONE = 0


class NamedSnapshot(msgspec.Struct, frozen=True):
    """A request on the newest snapshot with a name."""

    vm: VmId
    name: str
    request: OnSnapshot
    """The request, still without a snapshot number."""

    def resolved(self, cluster: Cluster) -> OnSnapshot | None:
        """Return the request with the number of the snapshot. None: the VM has no snapshot with this name.

        A number that was typed on the command line is text as well.
        """
        vm = cluster.vms.get(self.vm)
        wanted, there = self.name.casefold(), shown(vm.snapshots if vm is not None else ())
        found = [one.id for one in there if one.name.casefold() == wanted]
        found = found or [one.id for one in there if str(one.id) == wanted]
        return msgspec.structs.replace(self.request, snapshot=found[-1]) if found else None

    def why_not(self, cluster: Cluster) -> str:
        """Return a message that there is no such snapshot, listing the existing ones."""
        vm = cluster.vms.get(self.vm)
        names = [f"'{one.name}'" for one in shown(vm.snapshots if vm is not None else ())]
        there = f"it has {', '.join(names[-5:])}" if names else "it has none"
        what = in_terms_of(cluster.profile, "snapshot")
        return f"{vm_name(cluster, self.vm)} has no {what} '{self.name}' at this moment: {there}."


def snapshot_number(table: Table) -> int | None:
    """Return `snapshot` if it's a number, or else a placeholder for its name."""
    return _OF_NONE if table.is_a_text("snapshot") else table.whole("snapshot", 1, 1_000_000)


def by_name(request: Request, table: Table) -> Request | NamedSnapshot:
    """Return the request, or one that finds its snapshot by name."""
    if not isinstance(request, OnSnapshot) or request.snapshot != _OF_NONE:
        return request
    name = table.needed("snapshot", table.text("snapshot")).strip()
    if not name:
        raise table.error("the name of a snapshot is empty.", "snapshot")
    return NamedSnapshot(request.vm, name, request)
