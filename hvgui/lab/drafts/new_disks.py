"""What Add disk asks for one VM, and the other ways to add its disks."""

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import NO_ADDED_DISKS, AddedDisks
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import plural
from hvgui.lab.drafts.draft import Alternative, CheckedRequest, Draft, Ladder, solve_first
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.checks.storage.volume_choice import options_on_other_storage, other_volumes, volume_options
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.lack_of_room import LackOfRoom
from hvgui.requests.core.problems import blockers
from hvgui.requests.storage.disks import AddDisks


@dataclass(frozen=True, kw_only=True)
class AddDiskDraft(Draft):
    """What the form asks for."""

    added: AddedDisks = NO_ADDED_DISKS
    """The disks to add, as far as they can be worked out, even if the request is refused."""
    place: StoragePlace | None = None
    """The one that is selected in the form."""

    def alternatives(self, cluster: Cluster) -> Iterator[Alternative | None]:
        for request in self.requests:
            if isinstance(request, AddDisks) and request.vm in cluster.vms:
                yield from _other_ways_to_add(cluster, request, self.added)

    def fix_for_target(self, place: NodeId | StoragePlace) -> Fix | None:
        request = next(iter(self.wanted), None)
        if not isinstance(place, StoragePlace) or not isinstance(request, AddDisks):
            return None
        return Fix("", instead=_on_volume(request, place))

    def ways_to_fit(self, cluster: Cluster, lack: LackOfRoom) -> Iterator[Fix]:
        del lack
        for request in self.wanted:
            if isinstance(request, AddDisks) and request.vm in cluster.vms:
                others = islice(_other_volumes(cluster, request, self.added), 1)
                yield from (fix for fix, (other,) in others if not other.refusals(cluster))

    def cures(self, cluster: Cluster, question: StandingQuestion) -> Iterator[Ladder | None]:
        del question  # Only the place of a disk changes any of the answers.
        for request in self.requests:
            if isinstance(request, AddDisks) and request.vm in cluster.vms:
                yield from ([alternative] for alternative in _other_volumes(cluster, request, self.added))


def _on_volume(request: AddDisks, place: StoragePlace) -> AddDisks:
    changes = {"volume": place.volume, "lun": None, "local_node": None, "folder": ""}
    disks = tuple(replace(disk, **changes) if isinstance(disk, NewDisk) else disk for disk in request.disks)
    return replace(request, disks=disks)


def _other_volumes(cluster: Cluster, request: AddDisks, added: AddedDisks) -> Iterator[Alternative]:
    """Yield the request with all its new disks on another volume."""
    new_disks = [disk for disk in request.disks if isinstance(disk, NewDisk)]
    if not new_disks or not added.created:
        return
    vm = cluster.vms[request.vm]
    options = volume_options(cluster, added.writing_bytes, vm.owner, vm)
    for option in other_volumes(options, StoragePlace.chosen_for(added.created[0])):
        other = _on_volume(request, option.place)
        yield Alternative(Fix(f"Use {option.name}", instead=other), (other,))


def _other_ways_to_add(cluster: Cluster, request: AddDisks, added: AddedDisks) -> Iterator[Alternative]:
    """Yield dynamically expanding disks in place of the fixed ones, and then volumes on other storage."""
    fixed = [disk for disk in request.disks if isinstance(disk, NewDisk) and disk.kind is DiskKind.FIXED]
    if not fixed:
        return

    def with_fixed_disks_changed(label: str, **changes: object) -> Alternative:
        disks = tuple(replace(disk, **changes) if disk in fixed else disk for disk in request.disks)
        other = replace(request, disks=disks)
        return Alternative(Fix(label, instead=other), (other,))

    label = plural(len(fixed), "Use a dynamically expanding disk", "Use dynamically expanding disks")
    yield with_fixed_disks_changed(label, kind=DiskKind.DYNAMIC)
    vm = cluster.vms[request.vm]
    options = volume_options(cluster, added.writing_bytes, vm.owner, vm)
    for option in options_on_other_storage(cluster, options, fixed[0].place):
        label = f"Use {option.name}"
        yield with_fixed_disks_changed(label, volume=option.place.volume, lun=None, local_node=None, folder="")


def draft_of(cluster: Cluster, request: AddDisks, place: StoragePlace | None = None) -> AddDiskDraft:
    """Check a request, and work out its disks."""
    problems = request.check(cluster)
    checks = (CheckedRequest(request, problems),)
    added = request.plan(cluster).summary(formats=request.format)
    if blockers(problems):
        return AddDiskDraft(checks=checks, added=added, place=place, obstacle=solve_first())
    return AddDiskDraft(checks=checks, added=added, place=place, requests=(request,))
