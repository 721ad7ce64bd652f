"""Finds targets for several VMs that compete for room: memory on nodes, or space on volumes.

Two targets have 8 GB each, and the VMs need 4, 4 and 8 GB. Placed in turn on the roomiest, the small ones take a target
each, and the large one is left out. This search puts the small ones together.

It knows nothing but sizes. Which targets a VM may use is for the checks to say.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

EXACT_UP_TO = 12
"""For so many VMs, the result is the best of all assignments. Each one more doubles the work."""

type NeededBytes[Key, Target] = Mapping[Key, Mapping[Target, int]]
"""For each VM, the targets that it may use, with the room that it takes there."""

_RULES_OF_THUMB: tuple[Callable[[int], int], ...] = (lambda left: -left, lambda left: left, lambda _left: 0)
"""Sort keys of what a target would have left: the roomiest first, the tightest first, and simply the first."""


def place_together[Key, Target](
    needs: NeededBytes[Key, Target],
    room: Mapping[Target, int],
    wished: Mapping[Key, Target] | None = None,
    worth: Mapping[Key, int] | None = None,
) -> dict[Key, Target]:
    """Return a target for as many VMs as possible.

    `wished`: targets that are kept as far as that leaves out no VM.
    `worth`: what it counts to place a VM, if that isn't 1.
    """
    return _Search(needs, room, wished or {}, worth or {}).best()


def most_that_fit(sizes: Iterable[int], room: Iterable[int]) -> int:
    """Return a number of VMs that no assignment exceeds. It tells cheaply that a search is in vain."""
    rooms = [max(0, room_bytes) for room_bytes in room]
    left_bytes = sum(rooms)
    largest_bytes = max(rooms, default=0)
    count = 0
    for size_bytes in sorted(sizes):
        if size_bytes > min(left_bytes, largest_bytes):
            break
        left_bytes -= size_bytes
        count += 1
    return count


class _Search[Key, Target]:
    def __init__(
        self,
        needs: NeededBytes[Key, Target],
        room: Mapping[Target, int],
        wished: Mapping[Key, Target],
        worth: Mapping[Key, int],
    ) -> None:
        self._room = {target: max(0, room_bytes) for target, room_bytes in room.items()}
        self._needs: dict[Key, dict[Target, int]] = {}
        for vm, sizes in needs.items():
            fitting = {target: size for target, size in sizes.items() if size <= self._room[target]}
            if fitting:
                self._needs[vm] = fitting
        self._wished = {vm: target for vm, target in wished.items() if target in self._needs.get(vm, ())}
        self._worth = {vm: worth.get(vm, 1) for vm in self._needs}
        self._largest_first = sorted(self._needs, key=lambda vm: -max(self._needs[vm].values()))

    def best(self) -> dict[Key, Target]:
        """Return the first of the best assignments."""
        best: dict[Key, Target] = {}
        for placed in self._assignments():
            if self._worth_of(placed) > self._worth_of(best):
                best = placed
            if len(best) == len(self._needs):
                break
        return self._spread(best)

    def _worth_of(self, vms: Iterable[Key]) -> int:
        return sum(self._worth[vm] for vm in vms)

    def _assignments(self) -> Iterator[dict[Key, Target]]:
        """Yield assignments, beginning with those that are quick to find."""
        roomiest = _RULES_OF_THUMB[0]
        others = [vm for vm in self._largest_first if vm not in self._wished]
        yield self._in_turn([*self._wished, *others], roomiest, self._wished)
        for rule in _RULES_OF_THUMB:
            yield self._in_turn(self._largest_first, rule, {})
        if len(self._needs) <= EXACT_UP_TO:
            yield self._best_of_all()
            return
        for rule in _RULES_OF_THUMB:
            yield self._without_the_largest(rule)
            yield self._in_turn(self._largest_first[::-1], rule, {})

    def _in_turn(
        self, vms: Sequence[Key], rule: Callable[[int], int], wished: Mapping[Key, Target]
    ) -> dict[Key, Target]:
        """Place one VM after the other by a rule of thumb."""
        left = dict(self._room)
        placed: dict[Key, Target] = {}
        for vm in vms:
            ranks = {to: rule(left[to] - size) for to, size in self._needs[vm].items() if size <= left[to]}
            if not ranks:
                continue
            is_wish_free = vm in wished and wished[vm] in ranks
            placed[vm] = wished[vm] if is_wish_free else min(ranks, key=ranks.__getitem__)
            left[placed[vm]] -= self._needs[vm][placed[vm]]
        return placed

    def _without_the_largest(self, rule: Callable[[int], int]) -> dict[Key, Target]:
        """Put back just so many of the largest VMs that all others fit, and then try them in what is left."""
        vms = self._largest_first

        def do_others_fit(count: int) -> bool:
            return len(self._in_turn(vms[count:], rule, {})) == len(vms) - count

        count = bisect_left(range(len(vms)), True, key=do_others_fit)
        return self._in_turn([*vms[count:], *reversed(vms[:count])], rule, {})

    def _best_of_all(self) -> dict[Key, Target]:
        """Fill the targets one after the other, and find for each set of VMs the earliest point at which it can end.

        A point is a target's number with the bytes that are used there. An earlier point leaves all choices that a
        later one does, so one for each set is enough. A set is a number with a bit for each VM.
        """
        vms = list(self._needs)
        targets = sorted(self._room, key=lambda target: -self._room[target])
        rooms = [self._room[target] for target in targets]
        sizes = [[self._needs[vm].get(target) for target in targets] for vm in vms]
        later_points = [_next_points(own_sizes) for own_sizes in sizes]
        ends = {0: (0, 0)}
        last_added: dict[int, int] = {}
        worths = {0: 0}
        for members in range(1 << len(vms)):
            if members not in ends:
                continue
            target, used_bytes = ends[members]
            for number, vm in enumerate(vms):
                with_vm = members | 1 << number
                if with_vm == members:
                    continue
                size = sizes[number][target]
                fits_here = size is not None and used_bytes + size <= rooms[target]
                end = (target, used_bytes + (size or 0)) if fits_here else later_points[number][target]
                if end is not None and (with_vm not in ends or end < ends[with_vm]):
                    ends[with_vm] = end
                    last_added[with_vm] = number
                    worths[with_vm] = worths[members] + self._worth[vm]

        members = max(worths, key=lambda members: (worths[members], -members))
        placed = {}
        while members:
            number = last_added[members]
            placed[vms[number]] = targets[ends[members][0]]
            members ^= 1 << number
        return placed

    def _spread(self, placed: dict[Key, Target]) -> dict[Key, Target]:
        """Move each VM to the target that it wishes, or else to the roomiest. The search packs tighter than needed."""
        left = dict(self._room)
        for vm, target in placed.items():
            left[target] -= self._needs[vm][target]
        for vm in (vm for vm in self._largest_first if vm in placed):
            sizes = self._needs[vm]
            left[placed[vm]] += sizes[placed[vm]]
            after = {target: left[target] - size for target, size in sizes.items()}
            is_wish_free = vm in self._wished and after[self._wished[vm]] >= 0
            placed[vm] = self._wished[vm] if is_wish_free else max(after, key=after.__getitem__)
            left[placed[vm]] = after[placed[vm]]
        return {vm: placed[vm] for vm in self._needs if vm in placed}


def _next_points(sizes: Sequence[int | None]) -> list[tuple[int, int] | None]:
    """Return for each target the point at which a VM ends if it begins the next one that it may use."""
    points: list[tuple[int, int] | None] = []
    following = None
    for target, size in reversed(list(enumerate(sizes))):
        points.append(following)
        if size is not None:
            following = (target, size)
    return points[::-1]
