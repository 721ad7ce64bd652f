"""Where each input of a cluster comes from now: from its import, or from a change in the lab.

An "input" is a value that results depend on, such as a VM's memory, and its "subject" is the object that has it. The
import stores each input's origin with a number that stands for its value (`_FIGURES`). If the present value gives
another number, the input was changed in the lab, and counts as entered. Begin with `origin_of`.
"""

from bisect import bisect_left
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple, cast

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input, InputSources, Origin, SharedOrigin, Source
from hvgui.cluster.records.storage import San, Volume
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES, Profile
from hvgui.cluster.rules.host_reserve import HOST_RESERVE_FORMULA, default_host_reserve_bytes
from hvgui.cluster.values.ids import VmId

Subject = VirtualMachine | Node | Link | Volume | San | Profile
"""What has inputs. The profile stands for the cluster."""

READ = Origin(Source.READ)
ENTERED = Origin(Source.ENTERED)
ASSUMED_HOST_RESERVE = Origin(Source.ASSUMED, HOST_RESERVE_FORMULA)
ASSUMED_MIGRATION_SPEED = Origin(Source.ASSUMED, "published measurements of other clusters")
SIZES = (Input.NODE_MEMORY, Input.NODE_PROCESSORS, Input.VM_MEMORY, Input.VM_PROCESSORS, Input.VOLUME_SIZE)
"""The inputs that a fix or a purchase changes too, so that only a correction says what they really are."""
_NETWORKS_PER_NODE = 2**16


class _Figure(NamedTuple):
    """The kind of record that has an input, and a function for a number that changes when the input does."""

    kind: type
    value: Callable[[Any], float]


def _usual_plus_busiest(curve: LoadCurve) -> float:
    if curve.kind is CurveKind.CONSTANT:
        return 2 * curve.level  # The same, but quicker. Most of thousands of imported loads are constant.
    return curve.usual + curve.busiest


def _migration_speed(profile: Profile) -> float:
    timings = profile.timings
    rates = timings.stream_bytes_per_second + timings.smb_bytes_per_second + timings.reserve_bytes_per_second
    return rates + 1e6 * (timings.setup_seconds + timings.least_zero_share)


_FIGURES = {
    Input.VM_MEMORY: _Figure(VirtualMachine, lambda vm: vm.memory.settings.startup_bytes),
    Input.VM_PROCESSORS: _Figure(VirtualMachine, lambda vm: vm.vcpus),
    Input.DISK_SIZES: _Figure(VirtualMachine, lambda vm: sum(disk.size_bytes for disk in vm.disks)),
    Input.CPU_LOAD: _Figure(VirtualMachine, lambda vm: _usual_plus_busiest(vm.load.cpu)),
    Input.MEMORY_DEMAND: _Figure(
        VirtualMachine, lambda vm: _usual_plus_busiest(vm.load.memory) * vm.memory.settings.startup_bytes
    ),
    Input.DISK_LOAD: _Figure(VirtualMachine, lambda vm: _usual_plus_busiest(vm.load.disk_iops)),
    Input.NETWORK_LOAD: _Figure(VirtualMachine, lambda vm: _usual_plus_busiest(vm.load.network_bytes_per_second)),
    Input.MEMORY_WRITES: _Figure(
        VirtualMachine, lambda vm: sum(region.write_bytes_per_second for region in vm.memory.regions)
    ),
    Input.CLIENTS: _Figure(VirtualMachine, lambda vm: vm.clients.connections),
    Input.NODE_MEMORY: _Figure(Node, lambda node: node.memory_bytes),
    Input.NODE_PROCESSORS: _Figure(Node, lambda node: node.processor.logical),
    Input.PROCESSOR_FEATURES: _Figure(Node, lambda node: sum("".join(node.processor.features).encode())),
    Input.HOST_RESERVE: _Figure(Node, lambda node: node.root_reserve_bytes),
    Input.LINK_SPEED: _Figure(Link, lambda link: link.bytes_per_second),
    Input.VOLUME_SIZE: _Figure(Volume, lambda volume: volume.size_bytes),
    # A pool's speed follows its drives and nodes, and can't be entered.
    Input.STORAGE_SPEED: _Figure(San, lambda san: 0.0 if san.is_pool else san.bytes_per_second + san.iops),
    Input.RELEASE: _Figure(Profile, lambda profile: profile.functional_level),
    Input.MIGRATION_SPEED: _Figure(Profile, _migration_speed),
}
_ROUNDING = 1e-9
"""Versions of Python add floats differently."""


def inputs_of(subject: Subject) -> tuple[Input, ...]:
    """Return the inputs that an object has."""
    return tuple(what for what, figure in _FIGURES.items() if isinstance(subject, figure.kind))


def has_input(subject: Subject, what: Input) -> bool:
    """Return whether an object has an input. Unlike `inputs_of`, it's quick enough to be asked of every VM."""
    return what in _FIGURES and isinstance(subject, _FIGURES[what].kind)


def subject_of(subject: Subject) -> int:
    """Return the number by which an object is known among those of its kind."""
    if isinstance(subject, Link):
        return subject.node * _NETWORKS_PER_NODE + subject.network
    return 0 if isinstance(subject, Profile) else subject.id


def origin_of(cluster: Cluster | ClusterRecord, what: Input, subject: Subject) -> Origin | None:
    """Return where an object's input comes from. None: the cluster wasn't imported, so its values are simply given."""
    origin, imported = imported_origin_and_value(cluster, what, subject_of(subject))
    if origin is not None and abs(_FIGURES[what].value(subject) - imported) <= _ROUNDING * abs(imported):
        if what is Input.MIGRATION_SPEED:
            return _on_this_release(cluster, origin)
        return origin
    if what is Input.DISK_SIZES and origin is not None and origin.source.is_guess and imported:
        # A change to another disk says nothing about the one that wasn't read.
        disks = subject.disks if isinstance(subject, VirtualMachine) else ()
        if any(disk.is_size_assumed for disk in disks):
            return origin
    if what is Input.HOST_RESERVE and isinstance(subject, Node) and has_assumed_reserve(subject):
        return ASSUMED_HOST_RESERVE
    if not cluster.sources.is_recorded:
        return None
    is_usual = what is Input.MIGRATION_SPEED and _is_as_released(cluster.profile)
    return ASSUMED_MIGRATION_SPEED if is_usual else ENTERED


def _is_as_released(profile: Profile) -> bool:
    """Return whether nobody has changed a platform. A stored profile may lack features, so those don't count."""
    released = PROFILES.get(profile.name)
    return released is not None and released == replace(profile, features=released.features)


def unchanged_vms(cluster: Cluster, what: Input, vms: Container[VmId]) -> Iterator[tuple[Source, list[VmId]]]:
    """Yield the given VMs whose input has exactly its imported value, by source. Clones are left out."""
    value_of = _FIGURES[what].value
    for shared in cluster.sources.origins:
        if shared.input is not what:
            continue
        records = map(cluster.vms.get, cast("tuple[VmId, ...]", shared.subjects))
        unchanged = [
            vm.id
            for vm, imported in zip(records, shared.values, strict=True)
            if vm is not None and vm.id in vms and vm.cloned_from is None and value_of(vm) == imported
        ]
        yield shared.origin.source, unchanged


def is_made_in_lab(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM was created after the import. A clone, or a VM that a later reading has found, wasn't."""
    origin, _ = imported_origin_and_value(cluster, Input.DISK_SIZES, subject_of(vm))
    if origin is not None or not cluster.sources.is_recorded or vm.guest.identity or vm.cloned_from is not None:
        return False
    return not any(vm.id in gap.vms for gap in cluster.gaps.gaps)


def imported_original(cluster: Cluster, vm: VirtualMachine) -> VmId | None:
    """Return the VM of the real cluster that a clone of this VM would go back to, if there is one."""
    if vm.cloned_from is not None:
        return vm.cloned_from
    if not cluster.sources.is_recorded or is_made_in_lab(cluster, vm):
        return None
    return vm.id


def is_tried(cluster: Cluster | ClusterRecord, what: Input, subject: Subject) -> bool:
    """Return whether an input was changed only to try something, so that it says nothing about the real cluster."""
    if origin_of(cluster, what, subject) != ENTERED:
        return False
    origin, value = imported_origin_and_value(cluster, what, subject_of(subject))
    if what in SIZES:
        return origin != ENTERED or value != _FIGURES[what].value(subject)
    return origin is None or origin.source is Source.READ


def note_correction(cluster: Cluster, what: Input, subject: Subject) -> None:
    """Note that the present value of an input is that of the real cluster, if it isn't what the import had."""
    if origin_of(cluster, what, subject) == ENTERED:
        note_entered(cluster, what, subject)


def note_entered(cluster: Cluster, what: Input, subject: Subject) -> None:
    """Note that the present value of an input was entered as the real one, even if the import had assumed the same."""
    cluster.put(with_origin(cluster.sources, what, (subject,), ENTERED))


def with_origin(sources: InputSources, what: Input, subjects: Iterable[Subject], origin: Origin) -> InputSources:
    """Return sources in which the present values of an input of some objects have this origin."""
    noted = {subject_of(subject): float(_FIGURES[what].value(subject)) for subject in subjects}
    origins = []
    for shared in sources.origins:
        if shared.input is not what:
            origins.append(shared)
            continue
        pairs = zip(shared.subjects, shared.values, strict=True)
        others = {number: value for number, value in pairs if number not in noted}
        if shared.origin == origin:
            noted |= others
        elif others:
            origins.append(SharedOrigin(what, shared.origin, tuple(others), tuple(others.values())))
    numbers = tuple(sorted(noted))
    values = tuple(noted[number] for number in numbers)
    return InputSources((*origins, SharedOrigin(what, origin, numbers, values)))


def note_new_assumption(cluster: Cluster, what: Input, subject: Subject) -> None:
    """Note that the present value of an input replaces the imported one, and is no better known."""
    if not cluster.sources.is_recorded:
        return
    number = subject_of(subject)
    origins = []
    for shared in cluster.sources.origins:
        if shared.input is not what or number not in shared.subjects:
            origins.append(shared)
            continue
        values = list(shared.values)
        values[shared.subjects.index(number)] = float(_FIGURES[what].value(subject))
        origins.append(SharedOrigin(shared.input, shared.origin, shared.subjects, tuple(values)))
    cluster.put(InputSources(tuple(origins)))


def imported_origin_and_value(
    cluster: Cluster | ClusterRecord, what: Input, number: int
) -> tuple[Origin | None, float]:
    """Return what the import has noted for the input of the object with this number, whatever has changed since."""
    for shared in cluster.sources.origins:
        if shared.input is not what:
            continue
        row = bisect_left(shared.subjects, number)
        if row < len(shared.subjects) and shared.subjects[row] == number:
            return shared.origin, shared.values[row]
    return None, 0.0


def _on_this_release(cluster: Cluster | ClusterRecord, origin: Origin) -> Origin:
    """Return the origin of migration times, which weren't measured on a release that the lab got afterward."""
    release = cluster.past_migrations.release
    is_other = origin.source is Source.MEASURED and release not in ("", cluster.profile.name)
    if is_other:
        return Origin(Source.ESTIMATED, f"{origin.how} on Windows Server {release}")
    return origin


def has_assumed_reserve(node: Node) -> bool:
    """Return whether the memory that a node keeps for itself is that of the formula."""
    return node.root_reserve_bytes == default_host_reserve_bytes(node.memory_bytes)


def subjects_with(record: ClusterRecord, what: Input) -> Sequence[Subject]:
    """Return the objects of a cluster that have an input."""
    kinds: dict[type, Sequence[Subject]] = {
        VirtualMachine: record.vms,
        Node: record.nodes,
        Link: record.links,
        Volume: record.volumes,
        San: record.sans,
        Profile: (record.profile,),
    }
    return kinds[_FIGURES[what].kind]


def sources_of(record: ClusterRecord, known: Callable[[Input, Subject], Origin]) -> InputSources:
    """Return the record of a cluster's sources, with the present values and the origin that `known` gives for each."""
    return InputSources(tuple(shared for what in Input for shared in _shared_origins(record, what, known)))


def sources_with(record: ClusterRecord, changed: Mapping[tuple[Input, int], Origin]) -> InputSources:
    """Return a cluster's sources with other origins for some inputs, each given with the number of its object."""
    return sources_of(
        record,
        lambda what, subject: changed.get((what, subject_of(subject))) or origin_of(record, what, subject) or READ,
    )


def _shared_origins(
    record: ClusterRecord, what: Input, known: Callable[[Input, Subject], Origin]
) -> Iterator[SharedOrigin]:
    values: dict[Origin, dict[int, float]] = {}
    for subject in sorted(subjects_with(record, what), key=subject_of):
        values.setdefault(known(what, subject), {})[subject_of(subject)] = float(_FIGURES[what].value(subject))
    for origin, by_subject in values.items():
        yield SharedOrigin(what, origin, tuple(by_subject), tuple(by_subject.values()))


def is_release_guessed(cluster: Cluster) -> bool:
    """Return whether the release of Windows is a guess. It's for the rules that `source_of` itself depends on."""
    origin = origin_of(cluster, Input.RELEASE, cluster.profile)
    return origin is not None and origin.source.is_guess
