"""Plans the storage migrations of several VMs together."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.requests.core.lack_of_room import LackOfSpace
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request
from hvgui.requests.migration.moved_bytes import moved_bytes
from hvgui.requests.migration.moved_parts import VmPart, chosen_part
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.migration.volume_evacuation import stored_bytes, stored_bytes_by_place
from hvgui.requests.placing.volumes import (
    NewFiles,
    PlannedPlace,
    left_to_spare,
    other_place_for,
    plan_places,
    volumes_for_each,
)

_NO_PLACE = "no-home"


class _WantedMove(NamedTuple):
    for_each: dict[StoragePlace, int]
    """What the VM needs on each volume among which Best for each chooses."""
    files: NewFiles


class StorageMovesPlanning:
    """Gives each VM its target. A VM without room, or one that is refused, holds up no other."""

    def __init__(self) -> None:
        self.earlier: dict[VmId, StoragePlace] = {}
        """The targets of the last plan, which stay while they can."""
        self.requests: list[MoveStorage] = []
        """One for each VM, including those that are refused."""
        self.places: dict[VmId, PlannedPlace] = {}
        self.other_places: dict[VmId, StoragePlace | None] = {}
        """For each VM that lacks room, a volume that has some beside the other VMs."""
        self.is_best_for_each_better = False
        self.has_one_target = False
        self._refused: dict[VmId, tuple[Problem, ...]] = {}

    def plan(
        self,
        cluster: Cluster,
        parts: Mapping[VmId, tuple[VmPart, ...]],
        target: StoragePlace | None,
        pinned: Mapping[VmId, StoragePlace],
        source: StoragePlace | None = None,
    ) -> Iterator[None]:
        """Plan one VM per step. Without a `target`, each gets the best volume other than the `source`."""
        volumes = volumes_for_each(cluster, (cluster.vms[vm].owner for vm in parts))
        moves: dict[VmId, MoveStorage] = {}
        wanted: dict[VmId, _WantedMove] = {}
        refused: dict[VmId, tuple[Problem, ...]] = {}
        for vm_id, only in parts.items():
            vm = cluster.vms.get(vm_id)
            if vm is None or vm.owner not in volumes:
                continue  # It has changed between two steps, and another plan follows.
            for_each = _needed_bytes(cluster, vm, only, [place for place in volumes[vm.owner] if place != source])
            chosen = pinned.get(vm_id, target)
            place = chosen or next(iter(for_each), StoragePlace())
            moves[vm_id] = MoveStorage(vm_id, place.volume, place.lun, only=only)
            # A VM that is refused anyway must not take the room of another one.
            if refusals := _refusals_besides_space(cluster, moves[vm_id]):
                refused[vm_id] = refusals
            else:
                needed = for_each if chosen is None else _needed_bytes(cluster, vm, only, [chosen])
                files = NewFiles(vm.name, needed, is_pinned=vm_id in pinned, is_best_for_each=chosen is None)
                wanted[vm_id] = _WantedMove(for_each, files)
            yield
        self._refused = refused
        self.has_one_target = target is not None
        self._place(cluster, wanted)
        for vm_id, (place, *_) in self.places.items():
            moves[vm_id] = MoveStorage(vm_id, place.volume, place.lun, only=parts[vm_id])
        self.requests = list(moves.values())

    def _place(self, cluster: Cluster, wanted: Mapping[VmId, _WantedMove]) -> None:
        files = {vm: move.files for vm, move in wanted.items()}
        self.places = plan_places(cluster, files, self.earlier)
        self.earlier = {vm: one.place for vm, one in self.places.items() if one.lack is None}
        lacking = [vm for vm in self.places if vm not in self.earlier]
        spare = left_to_spare(cluster, files, self.places) if lacking else {}
        self.other_places = {vm: other_place_for(self.places[vm], wanted[vm].for_each, spare) for vm in lacking}
        self.is_best_for_each_better = False
        if lacking and self.has_one_target:
            spread = {
                vm: NewFiles(move.files.name, move.for_each, is_best_for_each=True) for vm, move in wanted.items()
            }
            placed = {vm for vm, one in plan_places(cluster, spread).items() if one.lack is None}
            self.is_best_for_each_better = len(placed) > len(self.earlier)

    def problems_of(self, cluster: Cluster, move: Request) -> tuple[Problem, ...]:
        """Return a move's problems. Each is checked alone, and they need their room together."""
        if not isinstance(move, MoveStorage):
            return move.check(cluster)
        planned = self.places.get(move.vm)
        if planned is not None and planned.lack is not None:
            return (planned.lack,)
        return self._refused.get(move.vm) or move.check(cluster)


def _refusals_besides_space(cluster: Cluster, move: MoveStorage) -> tuple[Problem, ...]:
    refusals = [refusal for refusal in move.refusals(cluster) if not isinstance(refusal, LackOfSpace)]
    if move.is_shared:
        return tuple(refusals)
    no_place = Problem(_NO_PLACE, "No other volume is known to have space.", "Add storage.")
    return (*(refusal for refusal in refusals if refusal.code != _NO_PLACE), no_place)


def _needed_bytes(
    cluster: Cluster, vm: VirtualMachine, only: tuple[VmPart, ...], places: list[StoragePlace]
) -> dict[StoragePlace, int]:
    """Return the room that a move takes in each of the places where it has something to do."""
    needed = dict.fromkeys(places, stored_bytes(cluster, vm, only))
    for place in needed.keys() & stored_bytes_by_place(cluster, chosen_part(vm, only)).keys():
        move = MoveStorage(vm.id, place.volume, place.lun, only=only)
        if move.is_in_place(cluster, vm):
            del needed[place]
        else:
            needed[place] = moved_bytes(cluster, [move]).arriving[place]
    return needed
