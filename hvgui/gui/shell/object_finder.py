"""Finds objects, folders and saved searches by name for the command palette."""

from __future__ import annotations

from typing import TYPE_CHECKING

from hvgui.cluster.fault_domains import places
from hvgui.cluster.switch_lookup import every_switch
from hvgui.gui.model.objects import Kind, Ref, node_ref, place_ref, switch_ref, vm_ref

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster
    from hvgui.gui.model.folders import Folders

MOST_FOUND = 20
_MOST_LISTED = 200


class ObjectFinder:
    """Stores all names, so that thousands of them can be searched on every keystroke."""

    def __init__(self, cluster: Cluster, folders: Folders) -> None:
        tables = (
            (cluster.vms, vm_ref),
            (cluster.nodes, node_ref),
            (cluster.volumes, lambda number: Ref(Kind.VOLUME, number)),
            (cluster.luns, lambda number: Ref(Kind.LUN, number)),
            (cluster.sans, lambda number: Ref(Kind.SAN, number)),
            (cluster.networks, lambda number: Ref(Kind.NETWORK, number)),
        )
        arranged = [
            (Ref(kind, one.number), one.name)
            for kind, table in ((Kind.FOLDER, folders.folders), (Kind.SEARCH, folders.searches))
            for one in table.values()
        ]
        self._names = [
            (one.name.casefold(), one.name, make(one.id)) for table, make in tables for one in table.values()
        ]
        self._names += [(one.name.casefold(), one.name, switch_ref(one.name)) for one in every_switch(cluster)]
        self._names += [(name.casefold(), name, ref) for ref, name in arranged]
        self._names += [(place.name.casefold(), place.name, place_ref(place)) for place in places(cluster)]
        self.kinds = frozenset(ref.kind for _, _, ref in self._names)
        """The kinds that have at least one object."""

    def find(self, wanted: str) -> list[tuple[str, Ref]]:
        """Return objects whose name contains the text: exact matches first, then those that begin with it."""
        return self.of_kinds(self.kinds, wanted)[:MOST_FOUND] if wanted.strip() else []

    def of_kinds(self, kinds: frozenset[Kind], wanted: str = "") -> list[tuple[str, Ref]]:
        """Return the first objects of these kinds whose name contains the text, in the order of `find`."""
        wanted = wanted.strip().casefold()
        found = [one for one in self._names if one[2].kind in kinds and wanted in one[0]]
        found.sort(key=lambda one: (one[0] != wanted, not one[0].startswith(wanted), one[0]))
        return [(name, ref) for _, name, ref in found[:_MOST_LISTED]]
