"""Lets a check's warning on a margin outlast its job, where neither a margin nor Health would say the same."""

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import MarginKey, ObservedAnswer, StandingQuestion
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace, growth_ahead, known_room
from hvgui.cluster.values.units import format_compared_bytes
from hvgui.requests.checks.memory.memory_shortage import DEMAND_ABOVE_LIMIT, find_shortage
from hvgui.requests.core.problems import CAN_FILL

_OVERCOMMITTED = "overcommitted"


def find_kept_warnings(
    after: Cluster, warnings: Iterable[Remark], own_vms: Iterable[VirtualMachine]
) -> Iterator[ObservedAnswer]:
    """Yield those of a job's warnings that have come true."""
    codes = set()
    places: dict[StoragePlace, None] = {}
    for warning in warnings:
        codes.add(warning.code)
        if warning.code in (_OVERCOMMITTED, CAN_FILL) and warning.margin and warning.margin.place:
            places[StoragePlace(*warning.margin.place)] = None
    yield from filter(None, (_warning_on_place(after, place) for place in places))
    if DEMAND_ABOVE_LIMIT in codes:
        yield from filter(None, (_warning_on_guest(after, vm) for vm in own_vms))


def kept_warning_again(answer: ObservedAnswer, cluster: Cluster) -> ObservedAnswer | None:
    """Return the warning with its present figures. None: it's cured."""
    if answer.place is not None:
        return _warning_on_place(cluster, StoragePlace(*answer.place))
    vm = cluster.vms.get(answer.vms[0])
    return None if vm is None else _warning_on_guest(cluster, vm)


def _warning_on_place(cluster: Cluster, place: StoragePlace) -> ObservedAnswer | None:
    room_bytes = known_room(cluster, place) if place.exists_in(cluster) else None
    if room_bytes is None or growth_ahead(cluster, place) <= room_bytes:
        return None
    name = place.name_in(cluster)
    growth, free = format_compared_bytes(growth_ahead(cluster, place), room_bytes)
    text = f"{name} can fill up. Its disks can grow by {growth}, and {free} is free."
    return ObservedAnswer(
        StandingQuestion.OTHER,
        Rating.WARNING,
        f"{name} can fill up",
        text,
        text,
        place=place,
        subject=name,
        observed_code=_OVERCOMMITTED,
        margins=(MarginKey(StandingQuestion.SPACE, place=place),),
        foretold_as=(CAN_FILL, "little-room", "fills-volume"),
    )


def _warning_on_guest(cluster: Cluster, vm: VirtualMachine) -> ObservedAnswer | None:
    shortage = find_shortage(cluster, vm, vm.memory.settings)
    if shortage is None:
        return None
    text = shortage.as_warning().message
    return ObservedAnswer(
        StandingQuestion.OTHER,
        Rating.WARNING,
        f"{vm.name} lacks memory",
        text,
        text,
        vms=(vm.id,),
        subject=vm.name,
        observed_code=DEMAND_ABOVE_LIMIT,
        margins=(shortage.margin,),
    )
