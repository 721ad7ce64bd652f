"""A maintenance plan: what the user chooses, and the forecast of how it goes.

Begin with `MaintenanceChoices` and `MaintenanceForecast`. A "night" is one simulated run of the plan, from the first
drain until the last node is back. An "alternative" is a changed set of choices that avoids a finding, and a "shortcut"
is one that saves time.

`hvgui.lab.maintenance` makes the forecast. The window, the report and the command line all show these records, and
have no limits or sentences of their own. Moments are nanoseconds on the lab's clock.
"""

import enum
from collections.abc import Sequence

import msgspec

from hvgui.cluster.records.gaps import FactGap
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.storage_pool import RepairSpeed
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import TimeRange, blackout_text, format_time_range
from hvgui.cluster.results.verdict import Answer
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.calendar import MINUTE_NS, Calendar
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_seconds, in_seconds, nanoseconds

RUNS = 20
"""How many seeds give the range of the end."""

_NO_DATES = Calendar()


# Clock times


def format_minutes(duration_seconds: float) -> str:
    """Format a duration to the minute: `47 min`, `1 h 46 min`. Less than a minute is given in seconds."""
    return format_seconds(round(duration_seconds / 60) * 60 if duration_seconds >= 60 else duration_seconds)


# Choices


CLOCK_CHANGE = "clock change"
"""The subject of the finding that daylight saving time decides whether a night fits."""
WEAK_DRIVES = "drives with a warning"
"""The subject of the finding on such drives. The plan works in the lab, but its preflight check stops the real run."""


class MaintenanceChoices(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """What the user chooses. In a forecast, the nodes, the window and the times are filled in."""

    is_upgrade: bool = False
    """Whether each node gets the next release of Windows Server instead of updates."""
    nodes: tuple[NodeId, ...] = ()
    """In this order. Empty: all that are up, those with the fewest roles first, as in Cluster-Aware Updating."""
    start_ns: int | None = None
    """None: the next time that the lab's clock shows 22:00."""
    end_ns: int | None = None
    """None: five hours after the start."""
    install_seconds: float | None = None
    """None: the usual time for updates, or for an upgrade."""
    restart_seconds: float | None = None
    """From the shutdown of a node until it has joined the cluster again. None: the usual time."""
    nodes_at_once: int = 1
    moves_back: bool = True
    """Whether VMs return to their node before the next one is drained. They never do in an upgrade."""
    waits_for_repair: bool = True
    """Whether storage is repaired before VMs move back, instead of meanwhile. The next drain waits in any case."""
    protected_vms: tuple[VmId, ...] = ()
    """VMs that must not be interrupted."""
    protected_tags: tuple[str, ...] = ()
    """VMs with one of these tags must not be interrupted either."""
    unmovable: Unmovable = Unmovable.SHUT_DOWN
    """What happens to clustered VMs that can't leave their node."""
    simultaneous_migrations: int | None = None
    """This and the following settings are changed when the window starts, and stay. None: as the cluster has it."""
    transport: Transport | None = None
    smb_limit_share: float | None = None
    repair_speed: RepairSpeed | None = None
    live_migrates_all: bool = False
    """Whether drains also live-migrate the VMs that they would save because of their priority or move type."""
    turns_off_balancing: bool = False
    """Whether the cluster's own VM load balancing is turned off, so that only maintenance moves VMs."""
    ejects_isos: bool = False
    """Whether ISO files on the disk of a node are ejected, because they keep their VMs from leaving it."""
    stays_down: tuple[NodeId, ...] = ()
    """A simulated failure: these nodes don't come back from their restart."""
    also_fails: tuple[NodeId, ...] = ()
    """A simulated failure, as two nodes: when the first has shut down for its turn, the second crashes."""

    @property
    def has_failure(self) -> bool:
        """Return whether a failure is simulated as part of the night."""
        return bool(self.stays_down or self.also_fails)

    @property
    def without_failure(self) -> MaintenanceChoices:
        """Return the choices without their simulated failures."""
        return msgspec.structs.replace(self, stays_down=(), also_fails=())


class Alternative(msgspec.Struct, frozen=True):
    """Other choices to plan with, which remove a finding or shorten the night. The API lists them as `ways_out`."""

    label: str
    """For a button: `Leave out HCI03`."""
    choices: MaintenanceChoices
    effect: str = ""
    """A sentence on what changes."""

    def keeps_all_nodes_of(self, plan: MaintenanceChoices) -> bool:
        """Return whether the alternative leaves out no node of a plan."""
        return len(self.choices.nodes) == len(plan.nodes)


# The night


class StepSpan(msgspec.Struct, frozen=True, gc=False):
    """When a step of a node begins and ends."""

    step: NightStep
    start_ns: int
    end_ns: int

    @property
    def seconds(self) -> float:
        """Return how long the step takes."""
        return in_seconds(self.end_ns - self.start_ns)


class NodeResult(enum.Enum):
    """How far maintenance gets with a node."""

    DONE = "done"
    IN_PROGRESS = "in progress"
    FAILED = "failed"
    CANCELED = "canceled"
    NOT_REACHED = "not reached"

    @property
    def title(self) -> str:
        """Return the word for charts and tables."""
        return self.value.capitalize()


class NodeNight(msgspec.Struct, frozen=True):
    """The maintenance of one node."""

    node: NodeId
    name: str
    result: NodeResult
    steps: tuple[StepSpan, ...] = ()
    """In the order of time. Steps that take no time are left out."""
    vms_moved: int = 0
    """How many VMs its drain moves."""
    vms_interrupted: int = 0
    """How many VMs are unavailable, or have clients that notice, during its steps."""
    longest_blackout_seconds: float = 0.0

    @property
    def seconds(self) -> float:
        """Return the time from its first step until the end of its last."""
        if self.steps:
            return in_seconds(max(step.end_ns for step in self.steps) - self.steps[0].start_ns)
        return 0.0

    def seconds_of(self, step: NightStep) -> float:
        """Return how long one kind of step takes."""
        return sum(entry.seconds for entry in self.steps if entry.step is step)


class Downtime(msgspec.Struct, frozen=True, gc=False):
    """A time in which a VM is off, saved or paused. The blackout of a live migration isn't one."""

    start_ns: int
    end_ns: int | None
    """None: it is still unavailable when the night is over."""
    node: NodeId
    """The node on which the VM stops running."""
    is_rough: bool = False
    """Whether the downtime is the time of a move on a real cluster, which isn't known to the second."""
    time_range: TimeRange | None = None
    """The time range of the move, where its speed is a guess."""

    @property
    def seconds(self) -> float:
        """Return the downtime's simulated length, or 0 if it has no end."""
        return 0.0 if self.end_ns is None else in_seconds(self.end_ns - self.start_ns)

    @property
    def ends_seconds(self) -> tuple[float, float]:
        """Return the fast and the slow end of its length."""
        if self.time_range is None:
            return self.seconds, self.seconds
        return self.time_range.stretched(self.seconds)

    @property
    def text(self) -> str:
        """Return the downtime's length, as the forecast of the same move gives it."""
        return blackout_text(self.seconds, self.time_range, is_real=self.is_rough)


def format_total_downtime(downtimes: Sequence[Downtime]) -> str:
    """Format the sum of downtimes that end, as a range if one of them has a range."""
    ranges = [downtime.time_range for downtime in downtimes if downtime.time_range is not None]
    if not ranges:
        is_rough = all(downtime.is_rough for downtime in downtimes)
        return blackout_text(sum(downtime.seconds for downtime in downtimes), is_real=is_rough)
    fast_ends, slow_ends = zip(*(downtime.ends_seconds for downtime in downtimes), strict=True)
    is_assumed = any(time_range.is_assumed for time_range in ranges)
    return marked(format_time_range(sum(fast_ends), sum(slow_ends)), is_assumed)


class VmNight(msgspec.Struct, frozen=True, gc=False):
    """What happens to one VM."""

    vm: VmId
    name: str
    first_node: NodeId
    last_node: NodeId
    """The VM's owner when maintenance ends."""
    moves: int = 0
    longest_blackout_seconds: float = 0.0
    """The longest blackout of its live migrations."""
    downtimes: tuple[Downtime, ...] = ()
    clients_notice: bool = False
    """Whether the VM has downtime, runs on a node that lacks its network, or has a blackout that clients feel."""
    migration_range: TimeRange | None = None
    """The time range of the live migration with the longest blackout, where a real cluster's speed is a guess."""
    only_waits: bool = False
    """Whether the VM's clients notice nothing but a long blackout, in which they keep their connections."""
    is_uncertain: bool = False
    """Whether clients only notice at the slow end of `migration_range`."""

    @property
    def is_interrupted(self) -> bool:
        """Return whether the VM is unavailable at some time, or its clients notice a migration."""
        return bool(self.downtimes) or self.clients_notice


class FullestNode(msgspec.Struct, frozen=True, gc=False):
    """The node whose memory is fullest, from a moment until the next such record."""

    time_ns: int
    share: float
    """The used share of its memory for VMs, 0..1."""
    node: NodeId


class SimulatedNight(msgspec.Struct, frozen=True):
    """One run of a plan, with one seed."""

    seed: int
    start_ns: int
    end_ns: int
    """When maintenance is done, or stops."""
    stopped: str = ""
    """Why the plan is refused or doesn't complete, in whole sentences. Empty: it completes."""
    nodes: tuple[NodeNight, ...] = ()
    """All chosen nodes, in their order."""
    vms: tuple[VmNight, ...] = ()
    """All VMs of the cluster, by ID."""
    fullest: tuple[FullestNode, ...] = ()
    """From the start. The last one holds until the window ends."""
    offline_volumes: tuple[str, ...] = ()
    """The names of the volumes that go offline at some time."""
    move_range: TimeRange | None = None
    """How long VMs are moved in all, where a real cluster's speed is a guess."""

    @property
    def sooner_ns(self) -> int:
        """Return how much earlier it ends at the fast end of the guessed speeds."""
        if self.move_range is None:
            return 0
        return nanoseconds(self.move_range.seconds - self.move_range.low_seconds)

    @property
    def later_ns(self) -> int:
        """Return how much later it ends at their slow end."""
        if self.move_range is None:
            return 0
        return nanoseconds(self.move_range.high_seconds - self.move_range.seconds)

    @property
    def cut_vms(self) -> set[VmId]:
        """Return the VMs whose clients do more than wait, which is all that other runs record."""
        return {vm.vm for vm in self.vms if vm.is_interrupted and not vm.only_waits}

    @property
    def is_completed(self) -> bool:
        """Return whether every node is done."""
        return not self.stopped

    @property
    def seconds(self) -> float:
        """Return how long the night takes."""
        return in_seconds(self.end_ns - self.start_ns)

    @property
    def fullest_share(self) -> float:
        """Return the highest share of a node's memory that is used at any time."""
        return max((peak.share for peak in self.fullest), default=0.0)


class NightSoFar(msgspec.Struct, frozen=True):
    """How far the first run has come. It says nothing about how the night ends."""

    time_ns: int
    nodes: tuple[NodeNight, ...] = ()
    """The nodes whose turn is over."""


class OtherRun(msgspec.Struct, frozen=True, gc=False):
    """A run of the plan with another seed, and so with other loads."""

    seed: int
    end_ns: int
    stopped: str = ""
    interrupted: tuple[VmId, ...] = ()


class CanLose(msgspec.Struct, frozen=True, gc=False):
    """How many more nodes may fail at once during a time without a clustered VM staying offline."""

    start_ns: int
    end_ns: int
    nodes: int | None
    """None: unknown."""
    label: str
    """For the chart: `1 node`."""
    rating: Rating
    why: str = ""
    """A sentence on what one more would do."""


# Findings and risks


class FindingKind(enum.Enum):
    """What a finding is about. Of equally serious findings, the earlier kind comes first."""

    STOPS = "stops"
    NO_QUORUM = "quorum-lost"
    VOLUME_OFFLINE = "volume-offline"
    PROTECTED = "must-not-be-interrupted"
    TOO_LONG = "exceeds-window"
    DOWNTIME = "downtime"
    LAST_PARTNER = "last-partner"
    CLIENTS = "clients-notice"
    RULE = "rule-broken"
    OVERLOAD = "overload"
    LONG_BLACKOUT = "long-blackout"
    SIDE_EFFECT = "side-effect"
    ONLY_IN_LAB = "only-in-lab"
    NODE_STAYS_DOWN = "node-stays-down"
    OTHER_NODE_FAILS = "other-node-fails"
    OTHER_RUNS = "other-runs"
    ASSUMED = "assumed"
    NOTE = "note"
    UNNOTICED = "unnoticed"


class NightFinding(msgspec.Struct, frozen=True):
    """One thing that the user should know about a plan, with the ways to avoid it."""

    kind: FindingKind
    rating: Rating
    """BAD: the plan can't work. IN_PROGRESS: only information."""
    text: str
    """Whole sentences, as plain text."""
    ways_out: tuple[Alternative, ...] = ()
    """The best first."""
    nodes: tuple[NodeId, ...] = ()
    vms: tuple[VmId, ...] = ()
    """All VMs that the finding is about, also those that the text only counts."""
    start_ns: int | None = None
    end_ns: int | None = None
    subject: str = ""
    """With the kind, it identifies the finding in another forecast."""
    advice: str = ""
    """A sentence on what would help outside the plan. It isn't simulated."""
    gap: FactGap | None = None
    """The fact that wasn't read, if it's about one."""

    def offering(self, ways_out: Sequence[Alternative], plan: MaintenanceChoices) -> NightFinding:
        """Return the finding with these alternatives. Those that skip a node come last, since the cause remains."""
        ways = sorted(ways_out, key=lambda way: not way.keeps_all_nodes_of(plan))
        return msgspec.structs.replace(self, ways_out=tuple(ways))

    def advised(self) -> NightFinding:
        """Return the finding with its advice appended to the text, for a cause that no alternative removes."""
        return msgspec.structs.replace(self, text=f"{self.text} {self.advice}".rstrip(), advice="")


class Shortcut(msgspec.Struct, frozen=True):
    """Other choices that were tried, and make the night shorter."""

    text: str
    way: Alternative
    saved_seconds: float
    """In whole minutes: the difference between the two ends as a clock shows them."""


class Risk(msgspec.Struct, frozen=True):
    """What one failure during the maintenance of a node does."""

    text: str
    """Whole sentences."""
    rating: Rating
    """IN_PROGRESS: all clustered VMs keep running, or restart on other nodes."""
    vms: tuple[VmId, ...] = ()
    """The VMs that stay unavailable."""
    has_quorum: bool = True
    has_offline_volumes: bool = False
    other: NodeId | None = None
    """The other node whose failure was simulated."""
    stops_ns: int | None = None
    """When maintenance gives up on a node that doesn't come back."""
    advice: str = ""
    """A sentence on what would prevent it."""
    has_reserve: bool = True
    """False: all VMs run without the node that doesn't come back, but they wouldn't without another one."""


class NodeRisk(msgspec.Struct, frozen=True):
    """What happens if a node doesn't come back from its restart, and if another one fails while it is down."""

    node: NodeId
    name: str
    stays_down: Risk
    another_fails: Risk


class Stage(enum.Enum):
    """The parts of a forecast, in the order in which they are calculated."""

    FIRST_RUN = "first run"
    WAYS_OUT = "ways out"
    RANGE = "range"
    RISKS = "risks"
    SHORTCUTS = "shortcuts"

    @property
    def activity(self) -> str:
        """Return the text for a progress bar."""
        return _ACTIVITIES[self]


_ACTIVITIES = {
    Stage.FIRST_RUN: "Simulating the night",
    Stage.WAYS_OUT: "Trying ways out",
    Stage.RANGE: "Simulating other loads",
    Stage.RISKS: "Simulating failures",
    Stage.SHORTCUTS: "Looking for a shorter night",
}


class MaintenanceForecast(msgspec.Struct, frozen=True, kw_only=True):
    """The forecast of a plan. It is filled in stage by stage, so it may be incomplete: see `stages`."""

    cluster: str
    title: str
    """`Patch 4 nodes of HCI01`."""
    time_ns: int
    """The moment from which the forecast was made."""
    choices: MaintenanceChoices
    start_ns: int
    end_ns: int
    """The end of the maintenance window. `night.end_ns` is when the work ends."""
    night: SimulatedNight
    """With the lab's own seed, so this is what a rehearsal does."""
    findings: tuple[NightFinding, ...] = ()
    """The worst first."""
    headline: str = ""
    """A short sentence on the worst finding, for the verdict."""
    other_runs: tuple[OtherRun, ...] = ()
    can_lose: tuple[CanLose, ...] = ()
    risks: tuple[NodeRisk, ...] = ()
    """For each node that the night shuts down. Empty if the choices already have a simulated failure."""
    shortcuts: tuple[Shortcut, ...] = ()
    """The one that saves most first."""
    tried_in_vain: tuple[str, ...] = ()
    """Sentences on the other choices that were tried, and why they aren't shortcuts."""
    stages: tuple[Stage, ...] = (Stage.FIRST_RUN,)
    """The stages that are complete. Empty: the forecast only serves to draw a first run that is still in progress."""
    basis: str = ""
    """What was assumed and what wasn't checked, as sentences."""
    calendar: Calendar = _NO_DATES
    not_checked: tuple[str, ...] = ()
    """What could spoil the night on the real cluster, and has no finding. `basis` names it too."""

    @property
    def window(self) -> str:
        """Return `Sat 28 Nov, 22:00 to Sun 29 Nov, 03:00`."""
        return f"{self.calendar.date_and_time(self.start_ns)} to {self.calendar.date_and_time(self.end_ns)}"

    @property
    def is_complete(self) -> bool:
        """Return whether all stages have been calculated."""
        return len(self.stages) == len(Stage)

    @property
    def runs(self) -> int:
        """Return how many seeds have been tried."""
        return 1 + len(self.other_runs)

    @property
    def end_range_ns(self) -> tuple[int, int] | None:
        """Return the earliest and the latest end of the runs that complete. None: fewer than two do."""
        runs: tuple[SimulatedNight | OtherRun, ...] = (self.night, *self.other_runs)
        ends = [run.end_ns for run in runs if not run.stopped]
        return (min(ends), max(ends)) if len(ends) > 1 else None

    @property
    def outer_range_ns(self) -> tuple[int, int] | None:
        """Return `end_range_ns`, widened by the speeds that are guesses."""
        night = self.night
        if night.move_range is None or night.stopped:
            return self.end_range_ns
        first_ns, last_ns = self.end_range_ns or (night.end_ns, night.end_ns)
        return first_ns - night.sooner_ns, last_ns + night.later_ns

    @property
    def depends_on_speed(self) -> bool:
        """Return whether guessed speeds move the end by as much as a clock shows."""
        return self.night.sooner_ns + self.night.later_ns >= MINUTE_NS

    @property
    def runs_that_fit(self) -> int:
        """Return how many runs complete within the window."""
        runs: tuple[SimulatedNight | OtherRun, ...] = (self.night, *self.other_runs)
        return sum(not run.stopped and run.end_ns <= self.end_ns for run in runs)

    @property
    def fits_window(self) -> bool:
        """Return whether every run so far completes within the window, also at the slow end of guessed speeds."""
        _, last_ns = self.outer_range_ns or (0, 0)
        return self.runs_that_fit == self.runs and last_ns <= self.end_ns

    @property
    def can_work(self) -> bool:
        """Return whether nothing is known that prevents the plan."""
        return not any(finding.rating is Rating.BAD for finding in self.findings)

    @property
    def answer(self) -> Answer:
        """Return whether the plan works and fits with every seed."""
        is_length_known = all(finding.subject != CLOCK_CHANGE for finding in self.findings)
        if not self.can_work or (self.runs_that_fit < self.runs and is_length_known):
            return "no"
        if not self.fits_window:
            return "unknown"  # A guess refuses nothing.
        is_in_doubt = any(
            finding.kind is FindingKind.ASSUMED or finding.subject == WEAK_DRIVES for finding in self.findings
        )
        if Stage.RANGE in self.stages and not is_in_doubt:
            return "yes"
        return "unknown"

    @property
    def verdict(self) -> str:
        """Return when maintenance ends, and the worst that happens."""
        night = self.night
        has_failure = self.choices.has_failure
        if night.stopped:
            stops = f"stops at {self.clock(night.end_ns)}" if night.end_ns > night.start_ns else "can't start"
            lead = "With the simulated failure," if has_failure else "This plan can't work:"
            return f"{lead} maintenance {stops}. {self.headline}".rstrip()
        ending = self._ending_text()
        besides_duration = (finding for finding in self.findings if finding.kind is not FindingKind.TOO_LONG)
        if any(finding.rating is Rating.BAD for finding in besides_duration):
            lead = "With the simulated failure, this" if has_failure else "This"
            return f"{lead} plan can't work. {self.headline} It would be done {ending}."
        lead = "With the simulated failure: done" if has_failure else "Done"
        ends_ns = [night.end_ns, *(run.end_ns for run in self.other_runs)]
        if night.end_ns <= self.end_ns < max(ends_ns) + night.later_ns:
            lead = f"It may not fit. {lead}"
        return f"{lead} {ending}. {self.headline}".rstrip()

    def _ending_text(self) -> str:
        """Return `at 01:40, 1 h 20 min before the window ends`, with the range of the other runs or speeds."""
        done_ns = self.night.end_ns
        spare_minutes = self.end_ns // MINUTE_NS - done_ns // MINUTE_NS
        side = "before" if done_ns <= self.end_ns else "after"
        margin = f"{format_minutes(60 * abs(spare_minutes))} {side}" if spare_minutes else f"just {side}"
        text = f"at {self.clock(done_ns)}, {margin} the window ends"
        if self.depends_on_speed and self.outer_range_ns is not None:
            first, last = map(self.clock, self.outer_range_ns)
            text += f" ({first} to {last}, depending on the speed)"
        elif self.end_range_ns is not None:
            first, last = map(self.clock, self.end_range_ns)
            if first != last:
                text += f" ({first} to {last} over {self.runs} runs)"
            elif not any(run.stopped for run in self.other_runs):
                text += f" (the same in {self.runs} runs)"
        return text

    @property
    def not_known(self) -> str:
        """Return a sentence on what hasn't been calculated. Empty: everything has."""
        missing = [phrase for stage, phrase in _MISSING.items() if stage not in self.stages]
        return f"Not known yet: {'; '.join(missing)}." if missing else ""

    def clock(self, time_ns: int) -> str:
        """Format a moment of this night, with its weekday if it's 12 hours or more after the start."""
        return self.calendar.night_time(time_ns, self.start_ns)


_MISSING = {
    Stage.WAYS_OUT: "ways out",
    Stage.RANGE: "the range of the end",
    Stage.RISKS: "what happens if a node fails",
    Stage.SHORTCUTS: "what would make it shorter",
}


def worst_first(findings: tuple[NightFinding, ...]) -> tuple[NightFinding, ...]:
    """Return findings by rating, and then in the order of the kinds."""
    kinds = list(FindingKind)
    return tuple(sorted(findings, key=lambda finding: (-finding.rating.rank, kinds.index(finding.kind))))
