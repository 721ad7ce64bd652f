"""Labels that say where a figure comes from, and the table of what a cluster rests on."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple
from weakref import WeakKeyDictionary

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.storage import San, Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import RESTS_ON, Brief, Detail
from hvgui.cluster.rules.knowledge.facts import copied_origin, explained_source
from hvgui.cluster.rules.knowledge.source_table import SourceGroup, source_groups, source_table
from hvgui.cluster.rules.knowledge.sources import Subject
from hvgui.cluster.rules.measurements.calibration import accuracy_line
from hvgui.gui.model.labels.states import first_names
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.objects import Kind, Ref, link_ref, node_ref, san_ref, vm_ref
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import tr

ONLY_THE_LAB = "This corrects the lab, and isn't a step for the real cluster."

_MEANINGS = {
    Source.READ: "Read from the cluster",
    Source.MEASURED: "Measured",
    Source.ESTIMATED: "Estimated",
    Source.ASSUMED: "Assumed",
    Source.ENTERED: "Entered in this lab",
}
_ONLY_BY_READING = (Input.DISK_SIZES, Input.RELEASE)
_ONE_AT_A_TIME = (Input.NODE_PROCESSORS, Input.PROCESSOR_FEATURES, Input.VOLUME_SIZE, Input.STORAGE_SPEED)
_MAX_HOWS = 3


class SourceMark(NamedTuple):
    """The source of one input of some objects."""

    what: Input
    source: Source
    refs: tuple[Ref, ...]
    text: str
    explanation: str
    drive: str = ""
    """The root of a drive, if it's about the space of that drive of a node."""

    @property
    def opens(self) -> bool:
        """Return whether the mark leads to a dialog. Only a lab's values can be corrected."""
        if not is_simulated() and self.what is not Input.MIGRATION_SPEED:
            return False
        is_pool = any(ref.kind is Kind.POOL for ref in self.refs[:1])
        if is_pool or self.what in _ONLY_BY_READING:
            return False
        return self.what not in _ONE_AT_A_TIME or len(self.refs) <= 1


class SourcedText(str):
    """The value of a property, with the marks to show beside it."""

    __slots__ = ("is_only_marks", "marks")
    marks: tuple[SourceMark, ...]
    is_only_marks: bool
    """Whether the marks say all that the text does."""

    @classmethod
    def of(cls, text: str, marks: tuple[SourceMark, ...], *, is_only_marks: bool = False) -> SourcedText:
        """Return the text with its marks."""
        sourced_text = cls(text)
        sourced_text.marks = marks
        sourced_text.is_only_marks = is_only_marks
        return sourced_text


def marks_of(value: str) -> tuple[SourceMark, ...]:
    """Return the marks of a property's value."""
    return value.marks if isinstance(value, SourcedText) else ()


def mark_of(cluster: Cluster, what: Input, subject: Subject) -> SourceMark | None:
    """Return the mark of an object's input. None: its value is simply given, as in a sample."""
    origin = explained_source(cluster, what, subject)
    if origin.source is Source.ENTERED:
        copied = copied_origin(cluster, what, subject)
        if not cluster.sources.is_recorded or (copied is not None and copied.source is not Source.ENTERED):
            return None  # Nobody has entered it. In a clone, it was only read of the original.
    explanation = explanation_of(origin.source, (origin.how,) if origin.how else ())
    return SourceMark(what, origin.source, (_ref_of(cluster, subject),), tr(origin.source.value), explanation)


def sourced(text: str, cluster: Cluster, what: Input, subject: Subject) -> str:
    """Return the value of a property with its mark, if it has one."""
    mark = mark_of(cluster, what, subject)
    return text if mark is None else SourcedText.of(text, (mark,))


def explanation_of(source: Source, hows: Sequence[str] = ()) -> str:
    """Return `Measured: a week of history.`"""
    how = "; ".join(hows[:_MAX_HOWS])
    if len(hows) > _MAX_HOWS:
        how += "; ..."
    if how:
        return f"{tr(_MEANINGS[source])}: {how.removesuffix('.')}."
    return f"{tr(_MEANINGS[source])}."


_MAX_VMS_COUNTED = 1_000
"""Counting the sources of more VMs would hold up the window."""
_Rows = tuple[tuple[str, str], ...]
_tables: WeakKeyDictionary[object, tuple[object, _Rows]] = WeakKeyDictionary()


def _matters(cluster: Cluster, what: Input) -> bool:
    """Return whether any answer rests on an input. Some only decide how VMs move between nodes."""
    is_for_moves = what in (Input.MIGRATION_SPEED, Input.MEMORY_WRITES, Input.PROCESSOR_FEATURES, Input.LINK_SPEED)
    return not (is_for_moves and cluster.is_standalone)


def source_rows(cluster: Cluster, owner: object) -> _Rows:
    """Return what a cluster rests on, as properties. They are kept for `owner` until an input changes."""
    if not cluster.sources.is_recorded:
        return ()
    inputs = (
        [(vm.name, vm.load, vm.memory, vm.vcpus, vm.clients, len(vm.disks)) for vm in cluster.vms.values()],
        [(node.memory_bytes, node.root_reserve_bytes, node.processor) for node in cluster.nodes.values()],
        [volume.size_bytes for volume in cluster.volumes.values()],
        (
            list(cluster.links.values()),
            list(cluster.sans.values()),
            cluster.profile,
            cluster.migration,
            cluster.sources,
        ),
    )
    if owner not in _tables or _tables[owner][0] != inputs:
        rows = []
        for what, groups in source_table(cluster.record()).items():
            if not _matters(cluster, what):
                continue
            marks = tuple(_mark_of_group(cluster, what, group) for group in groups)
            text = ", ".join(mark.text for mark in marks)
            accuracy = accuracy_line(cluster) if what is Input.MIGRATION_SPEED else ""
            rows.append((tr(what.title), SourcedText.of(accuracy or text, marks, is_only_marks=not accuracy)))
        _tables[owner] = inputs, tuple(rows)
    return _tables[owner][1]


def source_marks(cluster: Cluster) -> Iterator[tuple[SourceMark, ...]]:
    """Yield the marks of one input after the other, since each takes a while in a large cluster."""
    if cluster.sources.is_recorded:
        record = cluster.record()
        for what in Input:
            if _matters(cluster, what):
                yield tuple(_mark_of_group(cluster, what, group) for group in source_groups(record, what))


def with_guesses(brief: Brief, cluster: Cluster) -> Brief:
    """Return an answer whose link to what it rests on also lists the inputs that weren't read or measured."""
    guesses = _guessed_inputs(cluster)
    details = []
    for detail in brief.details:
        if detail.link == RESTS_ON:
            details.append(Detail(RESTS_ON, (*detail.lines, *guesses)))
        else:
            details.append(detail)
    return replace(brief, details=tuple(details))


def _guessed_inputs(cluster: Cluster) -> list[str]:
    if not cluster.sources.is_recorded:
        return []
    if len(cluster.vms) > _MAX_VMS_COUNTED:
        return [tr("The cluster's Health tab says which inputs are estimated or assumed.")]
    return [
        f"{tr(what.title)}: {', '.join(group.text for group in groups)}."
        for what, groups in source_table(cluster.record()).items()
        if _matters(cluster, what) and any(group.source.is_guess for group in groups)
    ]


def _mark_of_group(cluster: Cluster, what: Input, group: SourceGroup) -> SourceMark:
    refs = tuple(_ref_of(cluster, subject) for subject in group.subjects)
    explanation = explanation_of(group.source, group.hows)
    if refs[0].kind is Kind.CLUSTER:
        return SourceMark(what, group.source, refs, tr(group.source.value), explanation)
    names = first_names([ref_name(cluster, ref) for ref in refs])
    return SourceMark(what, group.source, refs, group.text, f"{names}\n{explanation}")


def _ref_of(cluster: Cluster, subject: Subject) -> Ref:
    match subject:
        case VirtualMachine():
            return vm_ref(subject.id)
        case Node():
            return node_ref(subject.id)
        case Link():
            return link_ref(subject.node, subject.network)
        case Volume():
            return Ref(Kind.VOLUME, subject.id)
        case San():
            return san_ref(cluster, subject.id)
        case _:
            return Ref(Kind.CLUSTER)
