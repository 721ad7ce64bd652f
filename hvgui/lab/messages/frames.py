"""The records that an open lab sends to the window.

The main one is `Frame`: everything that has changed since the last frame. `Opening` is the state that the frames start
from, and `Receipt` the answer to a request. The other records answer questions on the history and on forecasts.
"""

from pathlib import Path

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.records.changes import Changes, ClusterRecord
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import EndedTask, Task
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.results.incident import WhatHappened
from hvgui.cluster.results.metrics import MetricsSample, MigrationProgress, StreamProgress
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.results.verdict import StatedVerdict
from hvgui.cluster.results.watched_night import WatchedNight
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.lab.messages.local_time import LocalTime
from hvgui.requests.core.problems import Problem

AS_FAST_AS_POSSIBLE = float("inf")
"""Unlimited speed: as many simulated seconds per second as the engine's share of the processor allows."""


class Pace(msgspec.Struct, frozen=True):
    """The speed at which time passes."""

    playing: bool = False
    wanted_speed: float = 1.0
    """Simulated seconds per second. 1 is real time, and `AS_FAST_AS_POSSIBLE` is unlimited."""
    effective_speed: float = 0.0
    """The speed that was reached over the last second."""


class FollowingStatus(msgspec.Struct, frozen=True):
    """How following a cluster is going."""

    cluster: str
    is_practice: bool = False
    is_replay: bool = False
    """Whether a recording was opened, so that no readings come."""
    read_ns: int | None = None
    """When the cluster last answered a light reading."""
    is_connected: bool = False
    trouble: str = ""
    """Why readings don't come or are incomplete, and the remedy."""
    progress_text: str = ""
    """What the first readings are doing."""
    progress_fraction: float | None = None
    recording: Path | None = None
    recorded_from_ns: int | None = None
    why_not_recording: str = ""
    local_time: LocalTime = LocalTime()
    about_clock: str = ""
    """Sentences for a while after this computer's clock was set."""
    why_settings_unread: str = ""
    """Why the last full reading has failed, and the remedy."""
    what_happened: WhatHappened | None = None
    """The incidents up to the present, also while the past is shown. It's the same object until they change."""
    refusal: str = ""
    """Which computers have denied access, and the remedy. They aren't asked again until the user says so."""
    is_this_computer: bool = False
    """Whether hvgui runs on the host that it follows, or on the node through which it follows a cluster."""
    night: WatchedNight | None = None
    """The patch night in progress, or else the last one. It's the same object until it changes."""


class RecordedSpan(msgspec.Struct, frozen=True):
    """What a followed cluster's timeline shows between two moments."""

    gaps_ns: tuple[tuple[int, int], ...] = ()
    """From when to when there are no readings."""
    events: tuple[Event, ...] = ()


class Opening(msgspec.Struct, frozen=True):
    """The state when the window is opened: the cluster, the time and the last events."""

    record: ClusterRecord
    time_ns: int
    events: tuple[Event, ...]
    name: str
    """The lab's name, for the window's title."""
    ended: tuple[EndedTask, ...] = ()
    """The last tasks that had finished by then, in the order in which they finished."""
    earlier: tuple[Event, ...] = ()
    """The events before `events` that are needed to describe outages and maintenance from their start."""
    random_key: int = 0
    """What decides a lab's random values, such as when a load has its bursts."""


# The history


class CommandMark(msgspec.Struct, frozen=True, gc=False):
    """A request on the timeline."""

    number: int
    """The request's number in the journal, which increases along every line of history."""
    branch: int
    """The branch whose journal contains it."""
    time_ns: int
    title: str
    """What the request does, with the names at the time of the request: `Live migrate SQL01 to NODE2`."""
    undone: bool = False
    """Whether the request is on the current line but after the present, so that redo restores it."""
    on_line: bool = True
    """Whether the request belongs to the current (or displayed) line, including the parents' part."""
    do: str = ""
    """The name of the request's request (`live-migrate`, `crash-node` ...); empty where that can't be read."""


class BranchMark(msgspec.Struct, frozen=True):
    """A branch on the timeline."""

    id: int
    name: str
    parent: int | None
    parted_ns: int
    """The time at which it forks from its parent, or the start of the lab if it has no parent."""
    last_ns: int
    """The branch's last saved moment."""
    commands: int
    """The branch's own commands, including undone ones but not its parents'."""


class Timeline(msgspec.Struct, frozen=True):
    """The history of the lab: requests, branches, the present, and the moment that is shown."""

    branch: int
    """The current branch."""
    branch_name: str
    present_ns: int
    """The present time when this record was made. While time passes, `Frame.time_ns` is newer."""
    looking_at_ns: int | None = None
    """The past moment that is shown, or None if the present is.

    While it is set, requests are refused (problem code `in-the-past`) and time doesn't pass.
    """
    looking_at_branch: int | None = None
    """The branch to whose line that moment belongs."""
    commands: tuple[CommandMark, ...] = ()
    """The commands of all branches, by ascending number. A long lab has only the newest `MAX_COMMANDS`."""
    commands_left_out: int = 0
    """Older commands that aren't in `commands`."""
    branches: tuple[BranchMark, ...] = ()
    """By ascending ID."""
    undo_title: str | None = None
    """What `undo` would undo. None if there is nothing to undo, or while the past is shown."""
    redo_title: str | None = None
    """What `redo` would restore. None if there is nothing to redo."""
    older_until_ns: int = -1
    """Up to this time, another version of hvgui simulated the displayed line. -1 if there is no such part."""
    calculated_anew: str = ""
    """The mark of a past moment that another version of hvgui simulated and didn't store. Empty: it has none."""


MAX_COMMANDS = 5_000
"""Maximum commands in a `Timeline`."""


class Difference(msgspec.Struct, frozen=True):
    """One difference between two branches."""

    kind: str
    """`vm`, `node`, `volume`, `network`, `link`, `cluster`, `drive` ..."""
    id: int
    """0 for objects without one."""
    name: str
    what: str
    """Which property, in words: `owner node`, `state`, `memory` ..."""
    first: str
    """The value in the first branch, as text. Empty if the object doesn't exist there."""
    second: str
    sentence: str
    """The difference as a sentence: `VM SQL01, owner node: NODE1 in main, NODE2 in What if.`"""


class BranchComparison(msgspec.Struct, frozen=True):
    """The differences between two branches, each at a given time."""

    first: BranchMark
    second: BranchMark
    first_ns: int
    second_ns: int
    """The moments compared."""
    parted_ns: int
    """The branches share their history up to this time."""
    differences: tuple[Difference, ...]
    only_in_first: tuple[CommandMark, ...]
    """Commands that aren't on the other branch's line."""
    only_in_second: tuple[CommandMark, ...]
    sentences: tuple[str, ...]
    """The comparison as text: where the branches fork, each difference, and the commands that only one has."""
    calculated_anew: tuple[str, ...] = ()
    """The sentences that say that a side was calculated anew."""
    node_failures: tuple[StatedVerdict, ...] = ()
    """Whether a node can fail, for the first and the second branch."""


# Performance data of the past


class FigureHistory(msgspec.Struct, frozen=True, eq=False):
    """Performance data of a time span for graphs. All arrays have a row for each time."""

    time_ns: NDArray[np.int64]
    """(rows,) ascending.

    Rows are a few seconds apart in the last hour, a minute apart for a day, and further apart the older they are. Those
    older rows are means over the time since the previous row.
    """
    node_cpu_share: NDArray[np.float32]
    """(rows, nodes) 0..1; NaN while the server didn't exist, as in the next three fields"""
    node_memory_bytes: NDArray[np.float32]
    node_sent_bytes_per_second: NDArray[np.float32]
    node_received_bytes_per_second: NDArray[np.float32]
    vms_cpu_share: NDArray[np.float32]
    """(rows,) mean over the cluster's VMs of the delivered processor share, 0..1"""
    vms_memory_bytes: NDArray[np.float32]
    """(rows,) assigned to all VMs together"""
    vms_memory_demand_bytes: NDArray[np.float32]
    """(rows,) total demand of all VMs"""
    more: dict[str, NDArray[np.float32]] = {}
    """(rows, objects) of hypervisors, LUNs and volumes, by the name of the column in a `MetricsSample`; NaN where it
    wasn't saved
    """


def _no_values() -> NDArray[np.float64]:
    return np.zeros(0)


class VmFigures(msgspec.Struct, frozen=True, eq=False):
    """Performance data of one VM for a time span. All arrays have an entry for each time, which is NaN if unknown."""

    time_ns: NDArray[np.int64]
    """Ascending, with the same spacing as in `FigureHistory`."""
    cpu_share: NDArray[np.float64]
    """0..1, to a thousandth"""
    cpu_wanted_share: NDArray[np.float64]
    memory_bytes: NDArray[np.float64]
    """To the nearest mebibyte."""
    memory_demand_bytes: NDArray[np.float64]
    owner_node: NDArray[np.float64] = msgspec.field(default_factory=_no_values)
    memory_target_bytes: NDArray[np.float64] = msgspec.field(default_factory=_no_values)
    memory_balloon_bytes: NDArray[np.float64] = msgspec.field(default_factory=_no_values)
    iops: NDArray[np.float64] = msgspec.field(default_factory=_no_values)
    iops_wanted: NDArray[np.float64] = msgspec.field(default_factory=_no_values)
    sent_bytes_per_second: NDArray[np.float64] = msgspec.field(default_factory=_no_values)


class MemoryByVm(msgspec.Struct, frozen=True, eq=False):
    """The memory that each VM had on one node over time. It includes the VMs that have left the node since."""

    times_seconds: NDArray[np.float64]
    """The lab's clock, ascending."""
    vms: tuple[VmId, ...]
    """By ID. A VM may have been deleted since."""
    assigned_bytes: NDArray[np.float64]
    """(times, VMs); 0 while a VM is on another node or off."""


class Salvage(msgspec.Struct, frozen=True):
    """What was recovered from a damaged lab file, and what was lost."""

    path: Path
    """The damaged file, which is unchanged."""
    to: Path
    """The new lab file that holds what could be read."""
    reached_ns: int
    """The last moment of the current branch in the new file."""
    commands_read: int
    commands_lost: int
    """A lower bound."""
    events_read: int
    events_lost: int
    checkpoints_read: int
    checkpoints_lost: int
    sentences: tuple[str, ...]
    """What was lost, as sentences for the user. Empty if everything could be read."""


# Frames and receipts


class Frame(msgspec.Struct, frozen=True, eq=False):
    """Everything that has happened since the last frame."""

    time_ns: int
    pace: Pace
    changes: Changes = Changes()
    events: tuple[Event, ...] = ()
    ended_tasks: tuple[Task, ...] = ()
    """Tasks that ended, with their results."""
    samples: tuple[MetricsSample, ...] = ()
    """The simulated seconds since the previous frame, thinned (see `SAMPLES_A_FRAME`), oldest first."""
    migrations: tuple[MigrationProgress, ...] = ()
    """Migrations in progress at `time_ns`."""
    streams: tuple[StreamProgress, ...] = ()
    """Video streams of the cluster, at `time_ns`."""
    opening: Opening | None = None
    """Set if the world was replaced (undo, viewing the past, another branch): rebuild every mirror from it.

    The frame's changes, events, ended tasks and samples are then those that came after it.
    """
    timeline: Timeline | None = None
    """The timeline, if it has changed since the previous frame."""


SAMPLES_A_FRAME = 60
"""The most samples of performance data in one frame."""
SAMPLES_AFTER_SKIP = 360
"""The limit at the end of a skip instead, where thinning would leave gaps in the graphs."""
GRAPHED_SECONDS = 241 * 60
"""How far back the graphs of the window reach."""


class Receipt(msgspec.Struct, frozen=True):
    """The answer to a request, after it was saved to the lab file or refused."""

    accepted: bool
    problems: tuple[Problem, ...] = ()
    task: int | None = None
    """TaskId of the procedure begun, if the request began one."""
    command: int | None = None
    """Number of the command in the journal."""
    needs_time: bool = False
    """Whether what was requested only happens as time passes."""
    operation: int | None = None
    """TaskId of the operation that it began on a node, a volume or the cluster, if it began one."""


# Forecasts


class Milestones(msgspec.Struct, frozen=True):
    """The predicted end times of work in progress. Anything beyond the forecast's horizon is omitted."""

    nodes: dict[tuple[str, NodeId], int]
    """The time of the next event with this code about this node."""
    drained_ns: dict[NodeId, int]
    recovered_ns: int | None = None
    """When the last failover succeeds."""
    all_run_ns: int | None = None
    """When the last of the VMs that are down runs again. None also if one of them stays down."""


class JobEnds(msgspec.Struct, frozen=True):
    """When tasks and operations will end. An import ends with the start of its VM."""

    ends_ns: dict[TaskId, int]
    reached_ns: int
    """How far the forecast has looked. What ends later is omitted."""


class Span(msgspec.Struct, frozen=True):
    """A forecast value: the expected one, the lowest and the highest."""

    middle: float
    low: float
    high: float


class MemoryCourse(msgspec.Struct, frozen=True, eq=False):
    """The forecast memory of a node's VMs for each second of the next minute.

    Columns as `vms`, rows as `times_seconds`.
    """

    node: NodeId
    times_seconds: NDArray[np.float64]
    """The lab's clock."""
    vms: tuple[VmId, ...]
    assigned_bytes: NDArray[np.float64]
    demand_bytes: NDArray[np.float64]
    """The demand of the VM that the request refers to."""


class SnapshotForecast(msgspec.Struct, frozen=True):
    """How much a request on snapshots writes and frees, and the merging afterwards."""

    written_bytes: int = 0
    """Memory that is written to disk."""
    freed_bytes: int = 0
    """Space that is freed immediately."""
    place: str = ""
    """Where the memory is saved. Empty if it goes to a node's local disk or isn't saved."""
    free_bytes: int = 0
    """The free space there afterwards."""
    merge_waits: str = ""
    """What the merging waits for, as a sentence; empty: nothing."""
    merge_bytes: int = 0
    """The bytes that the merge moves."""
    merge_freed_bytes: int = 0
    merge_seconds: float | None = None
    """None if nothing is merged, or if the merge doesn't finish within a day."""
    rests: str = ""
    """A sentence on the VM's state after a snapshot is applied. Empty if none is applied."""
    interrupts: str = ""
    """A sentence on what its clients notice. Empty if they notice nothing."""
    merge_range: TimeRange | None = None
    """The range of `merge_seconds`, where a real cluster's speed is a guess."""
    restores: str = ""
    """A sentence on the settings that an applied snapshot brings back. Empty if none differs."""


class NodeAfterward(msgspec.Struct, frozen=True, gc=False):
    """A node at the end of a forecast."""

    is_up: bool
    cpu_share: float
    is_overloaded: bool


class Aftermath(msgspec.Struct, frozen=True):
    """Where the VMs that are running now will be after a node has failed or left."""

    targets: dict[VmId, NodeId] = {}
    """The VMs that run on another node."""
    offline: tuple[VmId, ...] = ()
    made_room: tuple[VmId, ...] = ()
    """The VMs of `offline` that were stopped for VMs of higher priority."""
    nodes: dict[NodeId, NodeAfterward] = {}
    has_quorum: bool = True


class RestartSummary(msgspec.Struct, frozen=True):
    """How many VMs the cluster restarts after a failure, and when the last one runs."""

    count: int
    seconds: float
    phases: tuple[str, ...] = ()
    """What makes up that time."""
    displaced: frozenset[VmId] = frozenset()
    """The VMs that were saved on a node that works, to make room there."""
    note: str = ""
    """A sentence on a node that returns by itself."""
    down_seconds: float = 0.0
    """The longest downtime. It's less than `seconds` if the VMs keep running at first. 0: it isn't known."""


class Forecast(msgspec.Struct, frozen=True):
    """What a request will do."""

    result: str
    """`succeeded`, `failed`, `refused`, or `unfinished` where the horizon came first."""
    message: str
    problems: tuple[Problem, ...] = ()
    duration_seconds: Span | None = None
    passes: Span | None = None
    blackout_seconds: Span | None = None
    sent_bytes: Span | None = None
    converges: bool = True
    streams_stalled: int = 0
    stall_seconds: float = 0.0
    connections_lost: int = 0
    tasks: tuple[Task, ...] = ()
    """Ended tasks of the middle run, with their passes, to be drawn as the predicted course."""
    seconds_of_work: float = 0.0
    """Processor time that the forecast took."""
    memory: MemoryCourse | None = None
    """Which VMs release and receive memory, if the request changes that."""
    snapshots: SnapshotForecast | None = None
    """What happens to the files, for a request on snapshots."""
    looked_ahead_seconds: float = 0.0
    """How much simulated time the forecast covered. For an unfinished request, this is its minimum duration."""
    stay_offline: int = 0
    """VMs that don't run again after a failure."""
    consequences: Assessment = Assessment()
    """What the request makes worse, what was assumed and what wasn't checked. `message` ends with its warning."""
    is_of_cluster: bool = False
    """Whether the forecast is about a drain, maintenance or a failure rather than individual VMs."""
    brief: Brief | None = None
    """`message` as one sentence with findings. A refusal may have none."""
    aftermath: Aftermath | None = None
    """For a failure, a drain or a shutdown."""
    time_range: TimeRange | None = None
    """Only set if a real cluster's speed is a guess. The ends of `duration_seconds` include it."""
    not_checked: tuple[str, ...] = ()
    """What could spoil the request on the real cluster, and has no warning. Only `Lab.forecast` sets it."""
    harm: Harm = Harm(is_complete=False)
    """Whose clients notice its migrations, and what endangers it. That of a failure is incomplete: see `aftermath`."""
