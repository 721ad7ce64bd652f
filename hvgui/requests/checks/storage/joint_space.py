"""Judges the space of a job with several rows. The check of one row takes the disks of the others for anybody's."""

from collections import Counter
from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, growth_ahead, known_room
from hvgui.requests.checks.disks.disk_plan import overcommitted_text, overcommitted_warning
from hvgui.requests.checks.storage.storage_checks import GROWING
from hvgui.requests.core.problems import FILLS_VOLUME, LITTLE_ROOM, Problem, Severity

SPACE_CODES = (LITTLE_ROOM, FILLS_VOLUME, "overcommitted")


def outgrown_together(before: Cluster, after: Cluster) -> Iterator[Problem]:
    """Warn of each place whose new disks can grow by more than it has left, as the check of one such disk would."""
    for place, own_growth_bytes in _growth_of_new_disks(before, after).items():
        left_bytes = known_room(after, place)
        if left_bytes is not None and own_growth_bytes > left_bytes:
            text = overcommitted_text(place.name_in(after), growth_ahead(after, place), left_bytes)
            yield overcommitted_warning(after, place, text, do_own_disks_fit=False)


def _growth_of_new_disks(before: Cluster, after: Cluster) -> Counter[StoragePlace]:
    """A disk that has moved is new where it arrives."""
    growth_bytes = Counter[StoragePlace]()
    for vm in after.vms.values():
        earlier = before.vms.get(vm.id)
        earlier_disks = () if earlier is None else earlier.disks
        if vm.disks is earlier_disks or source_of(after, RecordFact.FILE_SIZES, vm).is_guess:
            continue
        known = {(disk.slot, StoragePlace.of(before, disk)) for disk in earlier_disks}
        for disk in vm.disks:
            place = StoragePlace.of(after, disk)
            if disk.kind in GROWING and (disk.slot, place) not in known:
                growth_bytes[place] += max(0, disk.size_bytes - disk.file_bytes)
    return growth_bytes


def warnings_on_space(problems: Sequence[Problem]) -> dict[tuple[str, str], Problem]:
    """Return the last warning of each `space_topic`. Rows are checked in turn, so it counts all of them."""
    return {space_topic(problem): problem for problem in problems if is_on_space(problem)}


def is_on_space(problem: Problem) -> bool:
    """Return whether a problem warns that a place is nearly full, or that its disks can outgrow it."""
    return problem.code in SPACE_CODES and problem.severity is Severity.WARNING


def space_topic(problem: Problem) -> tuple[str, str]:
    """Return what a warning is about. The code of a place that is nearly full changes with its share."""
    return LITTLE_ROOM if problem.code == FILLS_VOLUME else problem.code, problem.subject
