"""Lists what people have changed in a followed cluster since a moment, for Health's Changes and the daily report.

Nothing is compared here. A recording has each difference between two readings as an event, and each step of hvgui.
"""

import enum
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from hvgui.cluster.values.names import count_of, list_names, plural
from hvgui.exchange.recording.events import Change, SeenChange
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.step_records import RealStepKind, RealStepState, SentStep, StepEnd, StepRecord
from hvgui.lab.incidents.from_readings.account import listed_changes

_MAX_NAMED = 3
_MAX_LISTED = 12
_MAX_SETTINGS = 10
_READ_AFTER_MS = 10 * 60_000
"""A step's result is read when it ends. A change that shows this much later is somebody else's."""
_CREATING_KINDS = (RealStepKind.NEW_VM, RealStepKind.IMPORT, RealStepKind.COPY)
_KINDS_OF_FACTS = {
    "name": (RealStepKind.RENAME,),
    "memory": (RealStepKind.MEMORY,),
    "dynamic memory": (RealStepKind.MEMORY,),
    "memory buffer": (RealStepKind.MEMORY,),
    "memory weight": (RealStepKind.MEMORY,),
    "processors": (RealStepKind.PROCESSORS,),
    "compatibility": (RealStepKind.PROCESSORS,),
    "processor weight": (RealStepKind.PROCESSORS,),
    "processor reserve": (RealStepKind.PROCESSORS,),
    "processor limit": (RealStepKind.PROCESSORS,),
    "nesting": (RealStepKind.PROCESSORS,),
    "disks": (RealStepKind.ADD_DISK, RealStepKind.EXPAND_DISK, RealStepKind.REMOVE_DISK),
    "scsi controllers": (RealStepKind.ADD_DISK,),
    "stored on": (RealStepKind.MOVE_STORAGE, RealStepKind.ADD_DISK, RealStepKind.REMOVE_DISK),
    "adapters": (RealStepKind.ADAPTER, RealStepKind.ADD_ADAPTER, RealStepKind.REMOVE_ADAPTER),
    "switches": (RealStepKind.ADAPTER, RealStepKind.ADD_ADAPTER, RealStepKind.REMOVE_ADAPTER),
    "iso": (RealStepKind.INSERT_ISO, RealStepKind.EJECT_ISO),
    "checkpoints": (RealStepKind.CHECKPOINT, RealStepKind.DELETE_CHECKPOINT),
    "start action": (RealStepKind.START_ACTION,),
    "start delay": (RealStepKind.START_ACTION,),
    "clustered": (RealStepKind.CONFIGURE_ROLE, RealStepKind.DELETE_VM),
    "priority": (RealStepKind.PRIORITY,),
    "boot order": (RealStepKind.BOOT_ORDER,),
}
"""The steps that are meant to change a fact of a VM."""
_KINDS_OF_ANY_FACT = (*_CREATING_KINDS, RealStepKind.REVERT, RealStepKind.APPLY_CHECKPOINT)


class ChangeTopic(enum.Enum):
    """What a change is about, the most important first."""

    DELETED_VM = enum.auto()
    NEW_VM = enum.auto()
    PATCHED_NODE = enum.auto()
    SETTING = enum.auto()


class RecordedChange(NamedTuple):
    """One change of a followed cluster."""

    time_ms: int
    """When a reading first showed it, by the recording's clock."""
    topic: ChangeTopic
    name: str
    """The VM, node or volume. Empty: something else of the cluster."""
    sentence: str
    user: str = ""
    """Who sent the step that made it. Empty: it was made outside hvgui."""
    vm: str = ""
    """The VM's ID in lower case."""


def recorded_changes(path: Path, since_ms: int) -> tuple[RecordedChange, ...]:
    """Return the changes after a moment, the oldest first. Raises RecordingError."""
    with Recording.open(path) as recording:
        return changes_in(recording, since_ms, recording.last_ms)


def changes_in(recording: Recording, since_ms: int, until_ms: int) -> tuple[RecordedChange, ...]:
    """Return the changes after one moment and up to another, the oldest first. Raises RecordingError."""
    seen = listed_changes(recording.happenings(since_ms + 1, until_ms))
    return described_changes(seen, recording.steps())


def described_changes(seen: Sequence[SeenChange], steps: Iterable[StepRecord]) -> tuple[RecordedChange, ...]:
    """Return the differences between readings as changes, each with the user of the step that made it."""
    authors = _Authors(steps)
    changes = []
    for change in _without_returns(seen):
        name = change.vm_name or change.node or change.volume
        if change.change is Change.VM_REMOVED:
            topic, sentence = ChangeTopic.DELETED_VM, f"{name} was deleted."
        elif change.change is Change.VM_ADDED:
            topic, sentence = ChangeTopic.NEW_VM, f"{name} is new on {change.node}."
        elif change.change is Change.CONFIGURATION:
            topic = ChangeTopic.PATCHED_NODE if change.fact == "updates" else ChangeTopic.SETTING
            # An anonymized recording has no sentences.
            sentence = change.sentence or f"A setting of {name or 'the cluster'} changed."
        else:
            continue
        changes.append(RecordedChange(change.time_ms, topic, name, sentence, authors.user_of(change), change.vm))
    return tuple(changes)


def shortened(changes: Sequence[RecordedChange]) -> list[tuple[ChangeTopic, str]]:
    """Return a few sentences that cover all changes, the most important first."""
    names: dict[ChangeTopic, list[str]] = defaultdict(list)
    replaced = replaced_vms(changes)
    for change in changes:
        if change.name not in replaced or change.topic not in (ChangeTopic.DELETED_VM, ChangeTopic.NEW_VM):
            names[change.topic].append(change.name)
    lines = []
    # Whoever misses a VM needs its name, however many there are.
    if deleted := names[ChangeTopic.DELETED_VM]:
        verb = plural(len(deleted), "was", "were")
        lines.append((ChangeTopic.DELETED_VM, f"{list_names(deleted, len(deleted))} {verb} deleted."))
    if replaced:
        lines.append((ChangeTopic.DELETED_VM, f"{replaced_text(replaced, len(replaced))}, as by a restore."))
    if new := names[ChangeTopic.NEW_VM]:
        verb = plural(len(new), "is", "are")
        lines.append((ChangeTopic.NEW_VM, f"{list_names(new, _MAX_LISTED)} {verb} new."))
    if patched := sorted(set(names[ChangeTopic.PATCHED_NODE])):
        verb = plural(len(patched), "was", "were")
        lines.append((ChangeTopic.PATCHED_NODE, f"{list_names(patched, _MAX_LISTED)} {verb} patched."))
    settings = [change for change in changes if change.topic is ChangeTopic.SETTING]
    lines += ((ChangeTopic.SETTING, change.sentence) for change in settings[:_MAX_SETTINGS])
    if further := settings[_MAX_SETTINGS:]:
        owners = list(dict.fromkeys(change.name or "the cluster" for change in further))
        sentence = f"{count_of(len(further), 'more setting')} of {list_names(owners, _MAX_LISTED)} changed."
        lines.append((ChangeTopic.SETTING, sentence))
    return lines


def replaced_vms(changes: Sequence[RecordedChange]) -> list[str]:
    """Return the names of the deleted VMs that a new VM has now."""
    deleted = {change.vm: change.name for change in changes if change.topic is ChangeTopic.DELETED_VM}
    new = {change.name for change in changes if change.topic is ChangeTopic.NEW_VM and change.vm not in deleted}
    return [name for name in dict.fromkeys(deleted.values()) if name in new]


def replaced_text(names: Sequence[str], most_named: int = _MAX_NAMED) -> str:
    """Return `SQL01 was replaced by a VM of the same name`."""
    rest = plural(len(names), "was replaced by a VM of the same name", "were replaced by VMs of the same names")
    return f"{list_names(names, most_named)} {rest}"


def _without_returns(seen: Sequence[SeenChange]) -> Iterator[SeenChange]:
    """Leave out a VM that was missing for a while, as when it's registered again. A restored one has a new ID."""
    missing: dict[str, int] = {}
    dropped = set()
    for row, change in enumerate(seen):
        if change.change is Change.VM_REMOVED:
            missing[change.vm] = row
        elif change.change is Change.VM_ADDED and change.vm in missing:
            dropped |= {missing.pop(change.vm), row}
    return (change for row, change in enumerate(seen) if row not in dropped)


class _Authors:
    """Finds the step of hvgui that explains a change of a VM."""

    def __init__(self, steps: Iterable[StepRecord]) -> None:
        self._sent: dict[str, list[SentStep]] = defaultdict(list)
        """By the VM's ID, or by the name of a VM that the step creates."""
        self._ends: dict[str, StepEnd] = {}
        for step in steps:
            if isinstance(step, SentStep):
                subject = step.goal.name if step.goal.kind in _CREATING_KINDS else step.goal.vm
                self._sent[subject.casefold()].append(step)
            elif isinstance(step, StepEnd):
                self._ends[step.id] = step

    def user_of(self, change: SeenChange) -> str:
        """Return who has sent the step, or an empty string."""
        if not change.vm_name:
            return ""
        kinds = (*_KINDS_OF_FACTS.get(change.fact, ()), *_KINDS_OF_ANY_FACT)
        if change.change is Change.VM_REMOVED:
            kinds = (RealStepKind.DELETE_VM,)
        steps = (*self._sent.get(change.vm, ()), *self._sent.get(change.vm_name.casefold(), ()))
        fitting = [step for step in steps if step.goal.kind in kinds and self._may_show_at(step, change.time_ms)]
        return max(fitting, key=lambda step: step.time_ms).user if fitting else ""

    def _may_show_at(self, step: SentStep, time_ms: int) -> bool:
        end = self._ends.get(step.id)
        if end is None:
            return step.time_ms <= time_ms <= step.time_ms + _READ_AFTER_MS + 1000 * step.forecast_seconds
        if end.cause.state is RealStepState.FAILED and not end.shows_result:
            return False
        return step.time_ms <= time_ms <= end.time_ms + _READ_AFTER_MS
