"""Rates volumes as the place for new files, by the limits of Health, and puts the best one first."""

import math
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import LunUse, Volume, VolumeState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.neighbors import lun_of, san_of
from hvgui.cluster.rules.storage.new_files import folder_on_drive, new_root
from hvgui.cluster.rules.storage.node_drives import drives_of
from hvgui.cluster.rules.storage.space_runway import is_clearly_shorter, runway_text, space_runway
from hvgui.cluster.rules.storage.storage_access import Access, has_failed, lun_access, lun_is_online, volume_access
from hvgui.cluster.rules.storage.volume_space import (
    WARNING_DAYS,
    PlaceSize,
    StoragePlace,
    is_space_unread,
    known_room,
    place_size,
    rating_of_share,
    rating_of_space,
    reserved_bytes,
)
from hvgui.cluster.values.ids import NodeId, SanId
from hvgui.cluster.values.units import format_bytes, format_compared_bytes, format_percent
from hvgui.requests.checks.storage.space_checks import low_reserve_text
from hvgui.requests.core.problems import FILLS_VOLUME, LITTLE_ROOM, Problem, WarningProblem
lazy from hvgui.cluster.rules.peak_loads import storage_load_with, storage_loads

PlannedVms = Callable[[StoragePlace], Sequence[VirtualMachine]]
_MAX_OTHER_STORAGES = 3
"""Each that is tried as a cure costs a forecast."""


class VolumeOption(msgspec.Struct, frozen=True):
    """A place for new files, with its space before and after."""

    place: StoragePlace
    name: str
    size: PlaceSize | None
    """None: it isn't known. A drive may still have known free space."""
    needed_bytes: int
    days_left: float | None = None
    """How long the rest would last. None: its growth isn't known, or it doesn't grow."""
    no_access: str = ""
    """A sentence on why nothing can be written there now."""
    is_redirected: bool = False
    home_of: str = ""
    """The name of the VM that the files are for, if its other disks are here."""
    may_need_more: bool = False
    """Whether the size of one of the files wasn't read, so that `needed_bytes` is a minimum."""
    room_bytes: int | None = None
    """What can still be written. None: it isn't known."""
    drive: str = ""
    """The root of the node's drive that gets the files, in lowercase."""
    folder: str = ""
    """The folder that a request needs to get there. Empty: it gets there without one."""
    reserved_bytes: int = 0
    """The part of that room which has to stay free."""
    is_unread: bool = False
    """Whether the real place has free space that nobody has read."""
    is_need_assumed: bool = False
    """Whether `needed_bytes` includes a stand-in."""
    low_reserve: str = ""
    """The sentence that the files take from the reserve of a system drive. Empty: they don't."""
    fat_name: str = ""
    """The file system of a drive that isn't suited to virtual disks, such as `exFAT`."""
    is_short_by_history: bool = False
    """Whether the place's history says that it runs out soon. A check warns of that, with or without the files."""
    shortens_runway: bool = False
    """Whether the files make the place run out soon, and clearly sooner. The row Afterward warns of that."""
    overloaded_storage: str = ""
    """The name of its SAN or pool, if the VMs that come would overload that at its peak. The row warns of that too."""

    @property
    def is_known(self) -> bool:
        """Whether the place's free space is known."""
        return self.room_bytes is not None

    @property
    def left_bytes(self) -> int:
        """What could still be written afterward. Negative if the files don't fit, and 0 if it isn't known."""
        if self.room_bytes is None:
            return 0
        return self.room_bytes - self.needed_bytes

    @property
    def missing_bytes(self) -> int:
        """How much more room the files need. 0 if they fit, or if it isn't known."""
        if self.room_bytes is None:
            return 0
        return max(0, self.needed_bytes - self._usable_bytes)

    @property
    def _usable_bytes(self) -> int:
        return max(0, (self.room_bytes or 0) - self.reserved_bytes)

    @property
    def share_after(self) -> float:
        """The share that would be in use, or 0 if it isn't known."""
        if self.size is None:
            return 0.0
        return (self.size.used_bytes + self.needed_bytes) / max(1, self.size.size_bytes)

    @property
    def obstacle(self) -> str:
        """A sentence on why the files can't go there, or an empty string."""
        if self.no_access:
            return self.no_access
        if not self.missing_bytes:
            return ""
        free, needed = format_compared_bytes(self._usable_bytes, self.needed_bytes)
        text = f"{self.name} has room for {free}, and the files need {needed}."
        if self.reserved_bytes:
            text += f" A system drive has to keep {format_bytes(self.reserved_bytes)} free."
        return text

    @property
    def concern(self) -> str:
        """A sentence on why the space would be short although the files fit, or an empty string."""
        if self.missing_bytes:
            return ""
        if self.low_reserve or self.size is None:
            return self.low_reserve
        if self.is_short_by_history or rating_of_share(self.share_after).is_trouble:
            return self.outlook
        return ""

    @property
    def outlook(self) -> str:
        """A sentence on how full the place would be, and how long the rest lasts if that is short."""
        if self.size is None:
            return ""
        how_full = f"{self.name} would be {format_percent(self.share_after)} full"
        if self.days_left and self.runs_out_soon:
            return f"{how_full}, and last about {runway_text(self.days_left)}."
        return f"{how_full}, with {format_bytes(self.left_bytes)} left."

    @property
    def runs_out_soon(self) -> bool:
        """Whether the rest would last no longer than the time of which Health warns."""
        return self.days_left is not None and self.days_left <= WARNING_DAYS

    def concern_as_warning(self, remedy: str) -> Problem:
        """Return the concern as a problem that doesn't refuse the request, even if it's shown in red."""
        code = FILLS_VOLUME if self.rating is Rating.BAD else LITTLE_ROOM
        # A node stands for all its drives here, so only the row can tell which one it is.
        place = None if self.place.is_local else self.place
        margin = MarginKey(StandingQuestion.SPACE, place=place)
        return SpaceConcern(code, self.concern, remedy, subject=self.name, margin=margin, option=self)

    def concern_as_remark(self, text: str) -> Remark:
        """Return the concern in a dialog's own words."""
        problem = self.concern_as_warning("")
        return Remark(self.rating, text, problem.code, problem.subject, problem.margin)

    @property
    def rating(self) -> Rating:
        """Bad with an obstacle, as in Health with a concern, and unknown if its space wasn't read."""
        if self.obstacle:
            return Rating.BAD
        if self.low_reserve:
            return Rating.WARNING  # A desktop's drive is often nearly full, and that only warns.
        if self.concern:
            return rating_of_space(self.share_after, self.days_left)
        if self.shortens_runway or self.overloaded_storage:
            return Rating.WARNING
        if self.is_unread:
            return Rating.UNKNOWN
        return Rating.GOOD


class SpaceConcern(WarningProblem, frozen=True, kw_only=True):
    """The warning that a place would be short of space, with the figures of its sentence."""

    option: VolumeOption

    def with_days(self, days_left: float) -> SpaceConcern:
        """Return the warning with a better figure for how long the place lasts."""
        option = msgspec.structs.replace(self.option, days_left=days_left)
        return msgspec.structs.replace(self, message=option.concern, option=option)


def volume_option(
    cluster: Cluster,
    place: StoragePlace,
    needed_bytes: int,
    node: NodeId | None = None,
    planned: Sequence[VirtualMachine] = (),
) -> VolumeOption:
    """Return what more files would do to a place. `node` writes them. `planned` is as in `space_runway`."""
    size = place_size(cluster, place)
    runway = space_runway(cluster, place, needed_bytes, planned)
    days_left = None if runway is None or runway.days == math.inf else runway.days
    shortens_runway = False
    if runway is not None and runway.is_short and (earlier := space_runway(cluster, place)):
        shortens_runway = is_clearly_shorter(runway.days, earlier.days)
    is_redirected = False
    if place.volume in cluster.volumes:
        volume = cluster.volumes[place.volume]
        is_node_redirected = node is not None and volume_access(cluster, node, volume) is Access.REDIRECTED
        # The coordinator itself has direct access, but the VM loses that with its next migration.
        is_redirected = is_node_redirected or volume.state is VolumeState.REDIRECTED
    no_access = _why_no_access(cluster, place, node)
    drive = place.drive_in(cluster)
    return VolumeOption(
        place,
        place.name_in(cluster),
        size,
        needed_bytes,
        days_left,
        no_access,
        is_redirected,
        room_bytes=known_room(cluster, place),
        drive=place.drive,
        reserved_bytes=reserved_bytes(cluster, place),
        is_unread=is_space_unread(cluster, place),
        low_reserve=low_reserve_text(cluster, place, needed_bytes),
        fat_name="" if drive is None else drive.fat_name,
        is_short_by_history=runway is not None and runway.history_days <= WARNING_DAYS,
        shortens_runway=shortens_runway,
    )


def space_problems(cluster: Cluster, needs: Mapping[StoragePlace, int]) -> Iterator[Problem]:
    """Warn of each volume or drive that Health would rate as short of space after it gets the bytes in `needs`."""
    for place, needed_bytes in needs.items():
        if place.lun is not None:
            continue
        option = volume_option(cluster, place, needed_bytes)
        if option.concern:
            yield option.concern_as_warning("Select another volume, or extend this one.")


def volume_space_warnings(cluster: Cluster, needs: Mapping[StoragePlace, int]) -> Iterator[Problem]:
    """Return `space_problems` for a check that warns of the reserves of drives itself."""
    return space_problems(cluster, {place: size for place, size in needs.items() if place.volume is not None and size})


def local_destination(
    cluster: Cluster, node: NodeId | None, beside: VirtualMachine | None = None, entered: str = ""
) -> StoragePlace:
    """Return the drive that gets the new files if a node's own storage is chosen."""
    if node not in cluster.nodes:
        return StoragePlace()
    root = new_root(cluster, StoragePlace(local_node=node), beside=beside, entered=entered)
    return StoragePlace.at(cluster, node, root)


def volume_options(
    cluster: Cluster,
    needed_bytes: int,
    node: NodeId | None = None,
    beside: VirtualMachine | None = None,
    places: Iterable[StoragePlace] | None = None,
    present_bytes: Mapping[StoragePlace, int] | None = None,
    local: StoragePlace | None = None,
    planned_in: PlannedVms = lambda _place: (),
) -> list[VolumeOption]:
    """Return all volumes, or the given places, best first. The files are for the VM `beside`.

    `present_bytes`: the part of the files that is in each place already, and takes no more space afterward.
    `local`: the `local_destination`, whose name and space the option of a node's own storage gets. Each other
    drive of that node gets an option too.
    `planned_in`: returns the job's VMs as they would be with their files in a place, because their guests write there.
    """
    present_bytes = present_bytes or {}
    if places is None:
        places = map(StoragePlace, cluster.volumes)
    options = []
    for place, destination in _with_destinations(cluster, places, local):
        more_bytes = needed_bytes - present_bytes.get(place, 0)
        option = volume_option(cluster, destination, more_bytes, node, planned_in(destination))
        option = msgspec.structs.replace(option, place=place)
        if place.drive and (drive := destination.drive_in(cluster)):
            option = msgspec.structs.replace(option, folder=folder_on_drive(cluster, drive, beside))
        if beside is not None and destination.holds_any(cluster, beside.disks):
            option = msgspec.structs.replace(option, home_of=beside.name)
        options.append(option)
    options.sort(key=_rank)
    if cluster.is_standalone:  # No drive binds a VM more than another, so room comes first.
        options.sort(key=lambda option: (bool(option.obstacle), bool(option.fat_name), option.rating.is_trouble))
    return options


def with_storage_loads(cluster: Cluster, options: Sequence[VolumeOption], planned_in: PlannedVms) -> list[VolumeOption]:
    """Return options for the disks of running VMs, sorted again: storage that can't carry them comes later."""
    if len(cluster.sans) < 2:
        return list(options)  # All places would be alike, and adding up thousands of guests takes a while.
    loads = storage_loads(cluster, cluster.vms.values())
    places = {san_of(cluster, option.place): option.place for option in options}
    overloaded: dict[SanId | None, str] = {}
    for san, load in loads.items():
        if san not in places:
            continue
        with_vms = storage_load_with(load, san, planned_in(places[san]))
        if with_vms.is_beyond and load.scale.is_worse(load.peak, with_vms.peak):
            overloaded[san] = cluster.sans[san].name
    if not overloaded:
        return list(options)
    names = (overloaded.get(san_of(cluster, option.place), "") for option in options)
    marked = (msgspec.structs.replace(one, overloaded_storage=name) for one, name in zip(options, names, strict=True))
    return sorted(marked, key=_rank)


def _with_destinations(
    cluster: Cluster, places: Iterable[StoragePlace], local: StoragePlace | None
) -> Iterator[tuple[StoragePlace, StoragePlace]]:
    """Yield each place to choose from, with where its files end up."""
    for place in places:
        if not place.is_local or local is None or local.local_node is None:
            yield place, place
            continue
        yield place, local
        for other in map(StoragePlace.on_drive, drives_of(cluster, local.local_node)):
            if other != local:
                yield place._replace(drive=other.drive), other


def keep_real_step_options(cluster: Cluster, options: list[VolumeOption]) -> list[VolumeOption]:
    """Leave out the dedicated LUNs, to which no real step writes. Without any volume, they stay for a rehearsal."""
    if not cluster.volumes:
        return options
    return [option for option in options if option.place.lun is None]


def better_option(options: Sequence[VolumeOption], place: StoragePlace) -> VolumeOption | None:
    """Return the best volume among sorted options, if it is known to have a better rating than a place."""
    current = next((option for option in options if option.place == place), None)
    for option in options:
        if option.place.volume is None or not option.is_known or option.obstacle:
            continue
        if current is None or current.obstacle or option.rating.rank < current.rating.rank:
            return option
    return None


def options_on_other_storage(
    cluster: Cluster, options: Sequence[VolumeOption], place: StoragePlace | None
) -> list[VolumeOption]:
    """Return the best volume without trouble of each other SAN or pool, from sorted options."""
    own_lun = lun_of(cluster, place)
    by_san: dict[SanId, VolumeOption] = {}
    for option in options:
        lun = lun_of(cluster, option.place)
        if lun is None or option.place.volume is None or option.rating is not Rating.GOOD:
            continue
        if own_lun is None or lun.san != own_lun.san:
            by_san.setdefault(lun.san, option)
    return list(by_san.values())[:_MAX_OTHER_STORAGES]


def other_volumes(options: Sequence[VolumeOption], place: StoragePlace | None) -> list[VolumeOption]:
    """Return the best other volumes that are known to have the room, from sorted options."""
    others = (option for option in options if option.place != place and option.place.volume is not None)
    return [option for option in others if option.rating is Rating.GOOD][:_MAX_OTHER_STORAGES]


def _rank(option: VolumeOption) -> tuple[int, ...]:
    """Return the key that sorts the best place first."""
    rating = option.rating
    if rating is Rating.UNKNOWN and option.place.is_local and option.home_of:
        rating = Rating.GOOD  # Unread space is no reason to put a local VM's disk onto shared storage.
    # A VM whose disks are together depends on one volume only.
    keeps_together = bool(option.home_of) and rating is Rating.GOOD
    # A LUN or a local disk limits where the VM can run, which is worse than little space.
    binds_vm = option.place.volume is None and not option.home_of
    # A node's default folder comes before its other drives, unless its space wasn't read.
    is_second_choice = bool(option.folder) or (option.place.is_local and rating is Rating.UNKNOWN)
    return (
        bool(option.obstacle),
        bool(option.fat_name),
        binds_vm,
        binds_vm and option.place.is_local,
        is_second_choice,
        rating.rank,
        option.runs_out_soon,
        not keeps_together,
        option.is_redirected,
        not option.is_known and not option.home_of,
        -option.left_bytes,
    )


def _why_no_access(cluster: Cluster, place: StoragePlace, node: NodeId | None) -> str:
    if not place.exists_in(cluster):
        return "The volume wasn't found in this cluster."
    if place.volume is not None:
        return _why_no_volume_access(cluster, cluster.volumes[place.volume], node)
    if place.lun is None:
        return ""
    lun = cluster.luns[place.lun]
    if not lun_is_online(cluster, lun.id):
        return f"{lun.name} is offline."
    if node in cluster.nodes and lun.use is LunUse.VM and not lun_access(cluster, node, lun).is_there:
        return f"{cluster.nodes[node].name} can't access {lun.name}."
    return ""


def _why_no_volume_access(cluster: Cluster, volume: Volume, node: NodeId | None) -> str:
    if volume.state is VolumeState.MAINTENANCE:
        return f"{volume.name} is in maintenance mode."
    if volume.state is VolumeState.OFFLINE or has_failed(cluster, volume):
        return f"{volume.name} is offline."
    if node in cluster.nodes and not volume_access(cluster, node, volume).is_there:
        return f"{cluster.nodes[node].name} can't access {volume.name}."
    return ""
