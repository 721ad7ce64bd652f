"""The objects that a Settings window is about."""

from collections.abc import Collection, Sequence
from functools import partial
from operator import attrgetter
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.gaps import open_gaps
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.objects import Kind, Ref, record_of


class Subject:
    """One or several objects of one kind. Their records follow the cluster."""

    def __init__(self, context: CommandContext, refs: tuple[Ref, ...], correcting: Input | None = None) -> None:
        self.context = context
        self.refs = refs
        self.correcting = correcting
        """The input that the user wants to correct, if the window was opened from its source tag."""
        self.shut_down: set[VmId] = set()
        """VMs that were shut down from this window, to change settings that are fixed while they run."""
        self.shut_down_later: set[VmId] = set()
        """VMs of a followed cluster that will be shut down once the changes are confirmed."""
        self._records: tuple[Any, ...] = ()
        self._gaps: tuple[FactGap, ...] = ()
        self._read_at: object = None

    @property
    def cluster(self) -> Cluster:
        """The current state of the cluster."""
        return self.context.cluster

    @property
    def is_one(self) -> bool:
        """Whether there is only one object."""
        return len(self.refs) == 1

    @property
    def records(self) -> tuple[Any, ...]:
        """The records of the objects that still exist. The cluster is its own record."""
        self._update()
        return self._records

    def _update(self) -> None:
        bridge = self.context.bridge
        if bridge is None:
            self._records = ()
            return
        # There can be 8,000 VMs, and every field of a page asks.
        if self._read_at == (bridge, bridge.revision):
            return
        self._read_at = (bridge, bridge.revision)
        if self.refs[0].kind is Kind.CLUSTER:
            self._records = (bridge.cluster,)
        elif self.refs[0].kind is Kind.VM:
            vms = map(attrgetter("number"), self.refs)
            self._records = tuple(filter(None, map(bridge.cluster.vms.get, vms)))
        else:
            self._records = tuple(filter(None, map(partial(record_of, bridge.cluster), self.refs)))
        if self.context.is_following:
            self._gaps = tuple(filter(self._is_concerned_by, open_gaps(bridge.cluster)))

    def _is_concerned_by(self, gap: FactGap) -> bool:
        kind = self.refs[0].kind
        if kind is Kind.VM and not gap.vms and gap.nodes:
            return any(vm.owner in gap.nodes for vm in self._records)
        named_by_kind: dict[Kind, Sequence[int]] = {Kind.VM: gap.vms, Kind.NODE: gap.nodes, Kind.VOLUME: gap.volumes}
        named = frozenset(named_by_kind.get(kind, ()))
        return not named or any(ref.number in named for ref in self.refs)

    def is_unread(self, topics: Collection[Topic]) -> bool:
        """Return whether a followed cluster only has assumed values for one of these topics."""
        if not self.context.is_following:
            return False
        self._update()
        return self.cluster.gaps.is_partial or any(gap.topic in topics for gap in self._gaps)
