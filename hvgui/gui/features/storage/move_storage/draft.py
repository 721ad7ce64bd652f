"""The moves of Move storage, which need their room together, and the ways on if they lack it."""

import dataclasses
from collections.abc import Iterator, Mapping, Sequence
from itertools import islice

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.gui.jobs.draft import Alternative, CheckedRequest, Draft, Ladder
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.checks.storage.volume_choice import VolumeOption, other_volumes
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.lack_of_room import LackOfRoom, LackOfSpace
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.migration.storage_migration import MoveStorage


@dataclasses.dataclass(frozen=True, kw_only=True)
class FittingVmsFix(Fix):
    """The remedy that moves only the VMs for which the target has room."""


@dataclasses.dataclass(frozen=True, kw_only=True)
class MoveStorageDraft(Draft):
    """The moves, with all places that the form offers for them."""

    options: tuple[VolumeOption, ...] = ()
    """Best first."""
    target: StoragePlace | None = None

    @property
    def _moves(self) -> list[MoveStorage]:
        return [request for request in self.wanted if isinstance(request, MoveStorage)]

    def _use(self, option: VolumeOption) -> Alternative:
        others = tuple(replace(move, volume=option.place.volume, lun=None, folder="") for move in self._moves)
        return Alternative(Fix(tr("Use {volume}", volume=option.name), instead=others[0]), others)

    def cures(self, cluster: Cluster, question: StandingQuestion) -> Iterator[Ladder | None]:
        del cluster, question  # Only the place of the files changes any of the answers.
        if not self.partial_refusals:
            yield from ([self._use(option)] for option in other_volumes(self.options, self.target))

    def for_all_requests(self, refusal: Problem) -> Problem:
        option = next((option for option in self.options if option.place == self.target), None)
        if not isinstance(refusal, LackOfSpace) or option is None or option.room_bytes is None or len(self.checks) == 1:
            return refusal
        return refusal.as_part_of(option.needed_bytes, option.room_bytes - option.reserved_bytes)

    def needed_bytes_in(self, place: StoragePlace, lack: LackOfSpace) -> int:
        """What is there already takes no more space. 0: the files can't go there."""
        del lack
        return next((option.needed_bytes for option in self.options if option.place == place), 0)

    def fix_for(self, cluster: Cluster, code: str) -> Fix | None:
        """The remedy of one move knows nothing of the space that the others need."""
        lacks_space = any(problem.code == code and isinstance(problem, LackOfSpace) for problem in self.problems)
        return None if lacks_space and len(self.checks) > 1 else super().fix_for(cluster, code)

    def ways_to_fit(self, cluster: Cluster, lack: LackOfRoom) -> Iterator[Fix]:
        del lack
        roomy = (option for option in self.options if option.place.volume is not None and not option.obstacle)
        for option in islice((option for option in roomy if option.is_known and option.place != self.target), 1):
            fix, moves = self._use(option)
            due = (move for move in moves if isinstance(move, MoveStorage))
            if not any(move.refusals(cluster) for move in due if not move.is_in_place(cluster, cluster.vms[move.vm])):
                yield fix
        fitting = [check for check in self.checks if not blockers(check.problems)]
        if fitting and lacks_only_space(self.checks):
            vm = fitting[0].request.object_name(cluster)
            yield FittingVmsFix(
                counted(len(fitting), "Move only {vm}, which fits", "Move the {count} VMs that fit", vm=vm)
            )


def lacks_only_space(checks: Sequence[CheckedRequest]) -> bool:
    """Return whether nothing but space refuses any of the moves."""
    return all(isinstance(problem, LackOfSpace) for check in checks for problem in blockers(check.problems))


def find_lacks(needed_bytes: Mapping[VmId, int], target: VolumeOption) -> dict[VmId, LackOfSpace]:
    """Return a refusal for each VM to which the ones before it leave no room."""
    if target.room_bytes is None or not target.missing_bytes:
        return {}
    free_bytes = target.room_bytes - target.reserved_bytes
    text = tr("{place} has no room for all of them.", place=target.name)
    lacks = {}
    for vm, size_bytes in needed_bytes.items():
        if size_bytes <= max(0, free_bytes):
            free_bytes -= size_bytes
        else:
            lacks[vm] = LackOfSpace("no-room", text, needed_bytes=size_bytes, free_bytes=free_bytes, place=target.place)
    return lacks
