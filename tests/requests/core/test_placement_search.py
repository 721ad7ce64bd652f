"""The search for targets, against a search of all assignments."""

from collections import Counter
from itertools import product
from random import Random

import pytest

from hvgui.requests.core.placement_search import most_that_fit, place_together


def _anywhere(sizes, room):
    return {vm: dict.fromkeys(room, size) for vm, size in enumerate(sizes)}


def _fits(needs, room, placed):
    used = Counter()
    for vm, target in placed.items():
        used[target] += needs[vm][target]
    return all(used[target] <= room[target] for target in used)


def _best_worth(needs, room, worth):
    assignments = product(*([None, *sizes] for sizes in needs.values()))
    placements = ({vm: to for vm, to in zip(needs, targets, strict=True) if to} for targets in assignments)
    return max(sum(worth[vm] for vm in placed) for placed in placements if _fits(needs, room, placed))


@pytest.mark.parametrize(
    ("sizes", "rooms", "count"),
    [
        ((4, 4, 8), (8, 8), 3),
        ((8, 4, 4), (8,), 2),
        ((5, 5, 4, 4, 3, 3, 3, 3), (10, 10, 10), 8),  # No largest-first order finds 5+5, 4+3+3, 4+3+3.
        ((7, 6, 5, 5, 4, 4, 3, 3, 3, 3, 3, 2), (12, 12, 12, 12), 12),
        ((9,), (8, 8), 0),
        ((0, 1), (-3,), 1),  # A VM that is off needs nothing, even of a node that is overbooked.
        ((*[2] * 20, *[8] * 5), [8] * 10, 25),
        ((*[8] * 10, *[2] * 20), [8] * 6, 21),  # The small ones fill five targets, and a large one the sixth.
    ],
)
def test_number_of_vms_that_get_a_place(sizes, rooms, count):
    room = dict(enumerate(rooms))
    assert len(place_together(_anywhere(sizes, room), room)) == count


def test_wishes_are_kept_unless_they_leave_a_vm_out():
    room = {"A": 8, "B": 12}
    assert place_together(_anywhere((4, 4), room), room, {0: "A", 1: "A"}) == {0: "A", 1: "A"}
    assert place_together(_anywhere((4, 4, 12), room), room, {0: "A", 1: "B"}) == {0: "A", 1: "A", 2: "B"}


@pytest.mark.parametrize("seed", [*range(10), *(pytest.param(n, marks=pytest.mark.slow) for n in range(10, 300))])
def test_no_assignment_of_up_to_seven_vms_is_better(seed):
    dice = Random(seed)
    room = {target: dice.randint(4, 16) for target in "ABC"[: dice.randint(1, 3)]}
    needs = {}
    for vm in range(dice.randint(2, 7)):
        size = dice.randint(1, 9)
        needs[vm] = {target: size + dice.choice((0, 0, 1)) for target in room if dice.random() < 0.8}
    worth = {vm: dice.choice((1, 1, 1, 2)) for vm in needs}
    wished = {vm: dice.choice(list(room)) for vm in needs if dice.random() < 0.5}

    placed = place_together(needs, room, wished, worth)

    assert _fits(needs, room, placed)
    assert sum(worth[vm] for vm in placed) == _best_worth(needs, room, worth)
    assert len(placed) <= most_that_fit((min(sizes.values()) for sizes in needs.values() if sizes), room.values())
    assert place_together(needs, room, placed, worth) == placed, "A result that is planned again stays."
