"""The moves of Move storage, and the ways on if they lack room."""

import dataclasses
from collections.abc import Iterator, Mapping
from itertools import islice
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.rules.knowledge.assumed_figures import made_up_bytes
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, places_of
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes
from hvgui.lab.drafts.draft import (
    Alternative,
    Draft,
    Ladder,
)
from hvgui.requests.checks.storage.volume_choice import VolumeOption, other_volumes
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.lack_of_room import LackOfRoom, LackOfSpace
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.moved_parts import VmPart
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.migration.volume_evacuation import stored_bytes


class MoveRow(NamedTuple):
    """What the table says of one of several VMs."""

    name: str
    size: str
    target: str = ""
    reason: str = ""
    """Why the VM stays."""
    is_refused: bool = False
    """Whether the VM stays although it's selected."""
    note: str = ""
    only: tuple[VmPart, ...] = ()
    full_place: StoragePlace | None = None
    """Where the VM lacks room."""
    other_place: StoragePlace | None = None
    """Where the VM would fit beside the other rows."""


@dataclasses.dataclass(frozen=True, kw_only=True)
class BestForEachFix(Fix):
    """The remedy that spreads the VMs over the volumes."""


@dataclasses.dataclass(frozen=True, kw_only=True)
class MoveStorageDraft(Draft):
    """The moves, with all places that the form offers for them."""

    options: tuple[VolumeOption, ...] = ()
    """Best first."""
    target: StoragePlace | None = None
    rows: Mapping[VmId, MoveRow] = dataclasses.field(default_factory=dict)
    """Empty for one VM."""
    is_best_for_each_better: bool = False
    """Whether fewer VMs would be left out than with the one target."""

    @property
    def _moves(self) -> list[MoveStorage]:
        return [request for request in self.wanted if isinstance(request, MoveStorage)]

    def _use(self, option: VolumeOption) -> Alternative:
        others = tuple(replace(move, volume=option.place.volume, lun=None, folder="") for move in self._moves)
        return Alternative(Fix(f"Use {option.name}", instead=others[0]), others)

    def cures(self, cluster: Cluster, question: StandingQuestion) -> Iterator[Ladder | None]:
        del cluster, question  # Only the place of the files changes any of the answers.
        if not self.partial_refusals:
            yield from ([self._use(option)] for option in other_volumes(self.options, self.target))

    def fix_for_target(self, place: NodeId | StoragePlace) -> Fix | None:
        option = next((option for option in self.options if option.place == place), None)
        return self._use(option).fix if option is not None and self._moves else None

    def fix_for(self, cluster: Cluster, code: str) -> Fix | None:
        """Of several VMs, each has its own cure in its row. Only that for their common target is left."""
        if not self.rows or not any(problem.code == code for problem in blockers(self.problems)):
            return super().fix_for(cluster, code)
        lacks_space = any(problem.code == code and isinstance(problem, LackOfSpace) for problem in self.problems)
        if lacks_space and self.is_best_for_each_better:
            return BestForEachFix("Use the best volume for each")
        return None

    def ways_to_fit(self, cluster: Cluster, lack: LackOfRoom) -> Iterator[Fix]:
        del lack
        roomy = (option for option in self.options if option.place.volume is not None and not option.obstacle)
        for option in islice((option for option in roomy if option.is_known and option.place != self.target), 1):
            fix, moves = self._use(option)
            due = (move for move in moves if isinstance(move, MoveStorage))
            if not any(move.refusals(cluster) for move in due if not move.is_in_place(cluster, cluster.vms[move.vm])):
                yield fix


_MAX_PLACES = 2


def size_text(cluster: Cluster, vm: VirtualMachine, size_bytes: int) -> str:
    """Return the size of a VM's files for its row."""
    if not size_bytes and source_of(cluster, RecordFact.FILE_SIZES, vm).is_guess:
        return "Not read"
    return marked(format_bytes(size_bytes), made_up_bytes(cluster, vm) > 0)


def row_of_whole_vm(cluster: Cluster, vm: VirtualMachine) -> MoveRow:
    """Return the row of a VM that moves with all its files, as it is while it stays."""
    places = list_names([place.name_in_sentence(cluster) for place in places_of(cluster, vm.disks)], _MAX_PLACES)
    reason = f"Stays on {places}" if places else "Stays where it is"
    return MoveRow(vm_label(cluster, vm), size_text(cluster, vm, stored_bytes(cluster, vm)), reason=reason)
