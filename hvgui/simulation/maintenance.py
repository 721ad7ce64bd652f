"""The result of `Lab.plan_maintenance`: `LabMaintenancePlan`, at the end of this module, and the records that it lists.

The first part converts between a program's *options*, which use names and minutes, and the planner's *choices*, which
use IDs and seconds. A *night* is one maintenance of all nodes, and a *way out* is a change of the plan that avoids a
problem.
"""

import enum
from collections.abc import Iterable, Sequence
from fnmatch import fnmatchcase
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple, TypedDict, cast

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.storage_pool import RepairSpeed
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.maintenance_plan import (
    Alternative,
    MaintenanceChoices,
    MaintenanceForecast,
    NightFinding,
    NodeNight,
    NodeResult,
    format_minutes,
)
from hvgui.cluster.results.night_comparison import NightComparison
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import Answer
from hvgui.cluster.rules.measurements.patch_times import MIN_RESTART_SECONDS
from hvgui.cluster.rules.vms.vm_lookup import vm_reference
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import in_seconds
from hvgui.engine.saving import saved_world
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.reports.maintenance_report import maintenance_report
from hvgui.exchange.runbook.core.plan import Runbook
from hvgui.exchange.runbook.transcript import RealNight, TranscriptError, read_night
from hvgui.lab.batch.runbook import runbook_of_plan
from hvgui.lab.health.check import first_look
from hvgui.lab.health.lab_caveat import lab_caveat
from hvgui.lab.health.plan_fixes import fixes_and_ways, may_have_fixes
from hvgui.lab.maintenance.choices import (
    USUAL_START,
    PlanError,
    filled_in,
    requests_of,
    usual_order,
)
from hvgui.lab.maintenance.last_night import compare_last_night
from hvgui.lab.maintenance.night_harm import judge_plan
from hvgui.lab.maintenance.planning import EstimateReader, FirstNightReader, PlanWatcher, plan_maintenance
from hvgui.lab.messages.errors import LabError
from hvgui.lab.workers.process_pool import open_executor
from hvgui.requests.health.report import HealthFinding
from hvgui.simulation.arguments import (
    as_clock,
    as_flag,
    as_list,
    as_names,
    as_number,
    as_optional_string,
    as_path,
    as_string,
    as_whole,
    wrong_argument,
)
from hvgui.simulation.errors import WrongArgumentError
from hvgui.simulation.health import LabHealthFinding, for_programs
from hvgui.simulation.records import Records, as_html, as_text
from hvgui.simulation.saving import OwnFiles, save_own_runbook

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

MAX_SEEDS = 1000

_REPORTS = OwnFiles()


class MaintenanceOptions(TypedDict, total=False):
    """What can be chosen for a plan. `Lab.plan_maintenance` describes each."""

    nodes: Sequence[str]
    upgrade: bool
    start: str
    end: str
    install_minutes: float
    restart_minutes: float
    at_once: int
    move_back: bool
    repair_first: bool
    protect: Sequence[str]
    protect_tags: Sequence[str]
    unmovable: str
    simultaneous_migrations: int
    transport: str
    smb_limit_percent: float
    repair_speed: str
    live_migrate_all: bool
    turn_off_balancing: bool
    eject_isos: bool
    stays_down: Sequence[str]
    also_fails: Sequence[str]


_PLAIN_OPTIONS = {
    "upgrade": "is_upgrade",
    "at_once": "nodes_at_once",
    "move_back": "moves_back",
    "repair_first": "waits_for_repair",
    "simultaneous_migrations": "simultaneous_migrations",
    "live_migrate_all": "live_migrates_all",
    "turn_off_balancing": "turns_off_balancing",
    "eject_isos": "ejects_isos",
}
"""Options that have the same value as a field of the choices."""
_COUNTS = ("at_once", "simultaneous_migrations")
"""The plain options that aren't flags."""
_LARGEST_COUNT = 2**31
_SCALED_OPTIONS = {
    "install_minutes": ("install_seconds", 60.0),
    "restart_minutes": ("restart_seconds", 60.0),
    "smb_limit_percent": ("smb_limit_share", 0.01),
}
"""Options in another unit than their field of the choices: that field, and the factor that converts to it."""
_NODE_LISTS = ("nodes", "stays_down", "also_fails")
NAMED_VALUES: dict[str, type[enum.Enum]] = {"unmovable": Unmovable, "transport": Transport, "repair_speed": RepairSpeed}
"""Options that take one of a few words."""


def word_of(value: enum.Enum) -> str:
    """Return a value as an option has it: `very-high`."""
    return str(value.value).replace(" ", "-")


def choices_of(cluster: Cluster, now_ns: int, options: MaintenanceOptions) -> MaintenanceChoices:
    """Return the choices for options by name. Raises PlanError, or WrongRequestError for a name that doesn't exist."""
    given: dict[str, Any] = {key: value for key, value in options.items() if value is not None}
    if unknown := sorted(options.keys() - MaintenanceOptions.__annotations__.keys()):
        known = ", ".join(MaintenanceOptions.__annotations__)
        raise WrongArgumentError(f"A plan has no option '{unknown[0]}'. Use {known}.")
    nodes = Records[Node]("node", cluster.nodes.values(), {})
    fields: dict[str, Any] = {}
    for key, field in _PLAIN_OPTIONS.items():
        if key in given:
            fields[field] = _plain_value(key, given[key])
    for key, (field, factor) in _SCALED_OPTIONS.items():
        if key in given:
            fields[field] = as_number(key, given[key]) * factor
    for key in _NODE_LISTS:
        if key in given:
            fields[key] = tuple(nodes[name].id for name in as_names(key, given[key]))
    for key, kind in NAMED_VALUES.items():
        if key in given:
            fields[key] = _enum_value(kind, key, given[key])
    vm_names = as_names("protect", given.get("protect", ()), cluster.vms.values())
    fields["protected_tags"] = as_names("protect_tags", given.get("protect_tags", ()))
    fields["protected_vms"] = tuple(dict.fromkeys(vm for name in vm_names for vm in _vms_named(cluster, name)))
    window = {key: as_clock(key, given[key]) for key in ("start", "end") if key in given}
    calendar = cluster.calendar
    try:
        start_ns = calendar.parse(window.get("start", USUAL_START), calendar.present_ns(now_ns))
        end_ns = calendar.parse(window["end"], start_ns + 1) if "end" in window else None
    except ValueError as error:
        raise PlanError(str(error)) from None
    return MaintenanceChoices(**fields, start_ns=start_ns, end_ns=end_ns)


def _plain_value(key: str, given: object) -> int | bool:
    # The range of a count is checked with the whole plan.
    if key in _COUNTS:
        return as_whole(key, given, -_LARGEST_COUNT, _LARGEST_COUNT)
    return as_flag(key, given)


def _enum_value[Choice: enum.Enum](kind: type[Choice], key: str, given: str | enum.Enum) -> Choice:
    members = {word_of(member): member for member in kind}
    choices = list_names(list(members), len(members), word="or")
    word = word_of(given) if isinstance(given, enum.Enum) else as_string(key, given, choices).lower().replace(" ", "-")
    if word not in members:
        raise PlanError(f"'{given}' isn't a valid choice for {key}. Use {choices}.")
    return members[word]


def _vms_named(cluster: Cluster, name: str) -> list[VmId]:
    """Return all VMs with a name, since it needn't be unique, or else those that match it as a pattern."""
    vms = cluster.vms.values()
    wanted = name.casefold()
    matching = [vm.id for vm in vms if vm.name.casefold() == wanted]
    matching = matching or [vm.id for vm in vms if fnmatchcase(vm.name.casefold(), wanted)]
    return matching or [Records[VirtualMachine]("VM", vms, {})[name].id]


def options_of(cluster: Cluster, now_ns: int, choices: MaintenanceChoices) -> MaintenanceOptions:
    """Return the options that give these choices, which are filled in. Those with their default are left out."""
    usual = filled_in(cluster, now_ns, MaintenanceChoices(is_upgrade=choices.is_upgrade, nodes=choices.nodes))
    usual = replace(usual, is_upgrade=False, nodes=usual_order(cluster, is_upgrade=choices.is_upgrade))
    changed = {field for field in choices.__struct_fields__ if getattr(choices, field) != getattr(usual, field)}
    values = {field: getattr(choices, field) for field in changed}
    options: dict[str, Any] = {key: values[field] for key, field in _PLAIN_OPTIONS.items() if field in values}
    options |= {
        key: round(values[field] / factor, 6) for key, (field, factor) in _SCALED_OPTIONS.items() if field in values
    }
    options |= {key: _node_names(cluster, values[key]) for key in _NODE_LISTS if key in values}
    options |= {key: word_of(values[key]) for key in NAMED_VALUES if key in values}
    if "start_ns" in values:
        options["start"] = cluster.calendar.date_and_time(values["start_ns"])
    if changed & {"start_ns", "end_ns"} and choices.end_ns is not None:
        options["end"] = cluster.calendar.date_and_time(choices.end_ns)
    if choices.protected_vms:
        options["protect"] = _vm_references(cluster, choices.protected_vms)
    if choices.protected_tags:
        options["protect_tags"] = choices.protected_tags
    return cast(MaintenanceOptions, {key: options[key] for key in MaintenanceOptions.__annotations__ if key in options})


def _node_names(cluster: Cluster, nodes: Iterable[NodeId]) -> tuple[str, ...]:
    return tuple(cluster.nodes[node].name for node in nodes)


def _vm_references(cluster: Cluster, vms: Iterable[VmId]) -> tuple[str, ...]:
    namesakes: dict[str, list[VirtualMachine]] = {}
    for machine in cluster.vms.values():
        namesakes.setdefault(machine.name.casefold(), []).append(machine)
    machines = (cluster.vms[vm] for vm in vms)
    return tuple(vm_reference(namesakes[machine.name.casefold()], machine) for machine in machines)


def _vm_names(cluster: Cluster, vms: Iterable[VmId]) -> tuple[str, ...]:
    return tuple(cluster.vms[vm].name for vm in vms)


def transcript_paths(transcript: object) -> list[Path]:
    """Return the files of the argument `transcript`: none, one or several."""
    if transcript is None or (isinstance(transcript, str) and not transcript):
        return []
    return [as_path("transcript", path) for path in as_list(transcript)]


def real_night(transcript: str | Path | Sequence[str | Path]) -> RealNight:
    """Return the night in one transcript or several. Raises PlanError."""
    try:
        return read_night(*transcript_paths(transcript))
    except TranscriptError as error:
        raise PlanError(str(error)) from None


def with_measured_times(choices: MaintenanceChoices, night: RealNight) -> MaintenanceChoices:
    """Return the choices with the times of a real night in place of the defaults. Raises PlanError."""
    if night.is_upgrade != choices.is_upgrade:
        kinds = ("an upgrade", "updates") if night.is_upgrade else ("updates", "an upgrade")
        raise PlanError(f"The transcript has the times of {kinds[0]}, not of {kinds[1]}. Select another one.")
    if choices.install_seconds is None:
        choices = replace(choices, install_seconds=night.install_seconds)
    if choices.restart_seconds is None and night.restart_seconds is not None:
        choices = replace(choices, restart_seconds=max(MIN_RESTART_SECONDS, night.restart_seconds))
    return choices


# Results


class LabWayOut(msgspec.Struct, frozen=True):
    """Another plan, which removes a finding or shortens the night. `LabMaintenancePlan.apply` makes it."""

    label: str
    effect: str
    options: MaintenanceOptions
    """All that `Lab.plan_maintenance` needs for it."""
    choices: MaintenanceChoices

    def __repr__(self) -> str:
        return f"{self.label}: {self.options}"


class LabFinding(msgspec.Struct, frozen=True):
    """Something to know about a plan."""

    kind: str
    rating: str
    """`bad` (the plan can't work), `warning`, `unknown`, `information` or `good`."""
    text: str
    nodes: tuple[str, ...]
    vms: tuple[str, ...]
    ways_out: tuple[LabWayOut, ...]
    """The best first."""
    fixes: tuple[LabHealthFinding, ...] = ()
    """Findings of Health that keep its VMs on their nodes. `Lab.fix` removes one; then plan again."""

    def __repr__(self) -> str:
        return f"<{self.rating}: {self.text}>"


class LabShortcut(msgspec.Struct, frozen=True):
    """A change that was tried, and makes the night shorter."""

    text: str
    saved_seconds: float
    way: LabWayOut


class LabStep(msgspec.Struct, frozen=True):
    """One step of a node."""

    step: str
    """`drain`, `install`, `restart`, `repair` or `move-back`."""
    start_seconds: float
    """After the start of the window."""
    seconds: float


class LabNodeNight(msgspec.Struct, frozen=True):
    """The maintenance of one node."""

    name: str
    result: str
    """`done`, `failed`, `canceled` or `not reached`."""
    seconds: float
    steps: tuple[LabStep, ...]
    vms_moved: int

    def seconds_of(self, step: str) -> float:
        """Return how long one kind of step takes."""
        return sum(own_step.seconds for own_step in self.steps if own_step.step == step)


class PlanWork(NamedTuple):
    """How a plan is calculated."""

    seeds: int
    processes: int | None
    scheduler: str
    watch: PlanWatcher | None
    on_estimate: EstimateReader | None = None
    on_first_night: FirstNightReader | None = None


def rating_word(rating: Rating) -> str:
    """Return a rating for programs."""
    if rating is Rating.IN_PROGRESS:
        return "information"
    return rating.name.lower()


def node_records(rows: Iterable[NodeNight], start_ns: int) -> Records[LabNodeNight]:
    """Return the nodes of a night, which print as a table."""

    def record(row: NodeNight) -> LabNodeNight:
        steps = tuple(
            LabStep(span.step.value, in_seconds(span.start_ns - start_ns), span.seconds) for span in row.steps
        )
        return LabNodeNight(row.name, row.result.value, row.seconds, steps, row.vms_moved)

    columns = {
        "name": lambda night: night.name,
        "result": lambda night: night.result,
        "duration": lambda night: format_minutes(night.seconds) if night.steps else "",
        "VMs moved": lambda night: night.vms_moved,
    }
    return Records("node", map(record, rows), columns)


class LabMaintenancePlan:
    """A maintenance plan with its forecast. It stays as it is when its lab moves on."""

    def __init__(self, world: World, choices: MaintenanceChoices, work: PlanWork, night: RealNight | None) -> None:
        """Calculate the forecast. `world` must not change afterward."""
        if not 1 <= work.seeds <= MAX_SEEDS:
            raise PlanError(f"Can't simulate {work.seeds:,} seeds. Enter 1 to {MAX_SEEDS:,}.")
        self._world = world
        self._work = work
        choices = filled_in(world.cluster, world.now_ns, choices)
        with open_executor(work.processes, work.scheduler) as executor:
            self.forecast: MaintenanceForecast = plan_maintenance(
                world,
                choices,
                executor,
                work.watch,
                runs=work.seeds,
                on_estimate=work.on_estimate,
                on_first_night=work.on_first_night,
            )
        """Everything that the window and the report show, with IDs instead of names."""
        self.real_night = night
        """The night of the transcript that supplied the times, beside its own forecast."""

    def __getstate__(self) -> dict[str, object]:
        # The function that watched belongs to this process, and often can't be pickled.
        return self.__dict__ | {"_work": self._work._replace(watch=None, on_estimate=None, on_first_night=None)}

    @property
    def cluster(self) -> Cluster:
        """The cluster that the plan was made for."""
        return self._world.cluster

    @cached_property
    def last_night(self) -> NightComparison:
        """The last patch night of the real cluster beside its forecast, as `Lab.compare_last_night` returns it."""
        return compare_last_night(self._world)

    @property
    def verdict(self) -> str:
        """When maintenance ends, and the worst that happens."""
        return self.forecast.verdict

    @property
    def answer(self) -> Answer:
        """Whether the plan works and fits with every seed: "yes", "no", or "unknown" if that rests on assumptions."""
        return self.forecast.answer

    @property
    def rating(self) -> str:
        """The plan's color in the window: "good", "warning", "bad" or "unknown"."""
        return rating_word(judge_plan(self.forecast, self.cluster).rating)

    @property
    def not_checked(self) -> tuple[str, ...]:
        """What could spoil the night on the real cluster, but wasn't asked for or can't be seen from here."""
        return self.forecast.not_checked

    @property
    def fits_window(self) -> bool:
        """Whether maintenance completes within the window with every seed, also at the slow end of guessed speeds."""
        return self.forecast.fits_window

    @property
    def can_work(self) -> bool:
        """Whether no finding prevents the plan."""
        return self.forecast.can_work

    @property
    def duration_seconds(self) -> float | None:
        """How long the night takes with the lab's own seed, and so in a rehearsal. None: it doesn't complete."""
        if self.forecast.night.is_completed:
            return self.forecast.night.seconds
        return None

    @property
    def range_seconds(self) -> tuple[float, float] | None:
        """The shortest and the longest duration of all seeds. None: fewer than two runs complete."""
        ends = self.forecast.end_range_ns
        start_ns = self.forecast.start_ns
        if ends is None:
            return None
        return (in_seconds(ends[0] - start_ns), in_seconds(ends[1] - start_ns))

    @property
    def speed_range_seconds(self) -> tuple[float, float] | None:
        """The shortest and the longest duration, widened where a real cluster's speed is a guess. None: no speed is."""
        ends = self.forecast.outer_range_ns
        start_ns = self.forecast.start_ns
        if ends is None or self.forecast.night.move_range is None:
            return None
        return in_seconds(ends[0] - start_ns), in_seconds(ends[1] - start_ns)

    @property
    def options(self) -> MaintenanceOptions:
        """The options that give this plan."""
        return options_of(self.cluster, self._world.now_ns, self.forecast.choices)

    @property
    def nodes(self) -> Records[LabNodeNight]:
        """The nodes in their order, each with its steps."""
        return node_records(self.forecast.night.nodes, self.forecast.start_ns)

    @property
    def final_nodes(self) -> dict[str, str]:
        """The node of each VM when maintenance ends."""
        return {vm.name: self.cluster.nodes[vm.last_node].name for vm in self.forecast.night.vms}

    @property
    def findings(self) -> Records[LabFinding]:
        """What to know, the worst first."""
        columns = {"rating": lambda finding: finding.rating, "finding": lambda finding: finding.text}
        return Records("finding", map(self._finding, self.forecast.findings), columns)

    @property
    def shortcuts(self) -> Records[LabShortcut]:
        """What makes it shorter, the best first."""
        shortcuts = (
            LabShortcut(shortcut.text, shortcut.saved_seconds, self._way(shortcut.way))
            for shortcut in self.forecast.shortcuts
        )
        return Records("shortcut", shortcuts, {"shortcut": lambda shortcut: shortcut.text})

    def _finding(self, finding: NightFinding) -> LabFinding:
        nodes = _node_names(self.cluster, finding.nodes)
        vms = _vm_names(self.cluster, finding.vms)
        fixes: tuple[LabHealthFinding, ...] = ()
        if may_have_fixes(finding):
            fixes = tuple(map(for_programs, fixes_and_ways(finding, self.forecast.choices, self._health).causes))
        ways = tuple(map(self._way, finding.ways_out))
        return LabFinding(finding.kind.value, rating_word(finding.rating), finding.text, nodes, vms, ways, fixes)

    @cached_property
    def _health(self) -> tuple[HealthFinding, ...]:
        return first_look(self.cluster, self._world.now_ns).findings

    def _way(self, way: Alternative) -> LabWayOut:
        return LabWayOut(way.label, way.effect, options_of(self.cluster, self._world.now_ns, way.choices), way.choices)

    def apply(self, way: LabWayOut | LabShortcut) -> LabMaintenancePlan:
        """Return the plan with a way out or a shortcut. Neither this plan nor the lab changes."""
        way_out = way.way if isinstance(way, LabShortcut) else way
        if not isinstance(way_out, LabWayOut | Alternative):
            raise wrong_argument("way", way, "one of the plan's `shortcuts`, or of a finding's `ways_out`")
        choices = way_out.choices
        return LabMaintenancePlan(self._world, choices, self._work, self.real_night)

    @cached_property
    def caveat(self) -> str:
        """Return a reminder if the real cluster has findings that are gone only in the lab."""
        return lab_caveat(self.cluster)

    def report(self, lab_name: str = "") -> str:
        """Return the report as HTML."""
        lab_name = as_optional_string("lab_name", lab_name)
        return maintenance_report(
            self.forecast,
            self.cluster,
            rating=judge_plan(self.forecast, self.cluster).rating,
            lab_name=lab_name,
            night=self.real_night,
            last_night=self.last_night,
            caveat=self.caveat,
        )

    def save_report(self, path: str | Path, lab_name: str = "", *, force: bool = False) -> None:
        """Write the report as one HTML file. Raises OSError.

        Without `force`, it only replaces such a report that this program has saved.
        """
        files = {as_path("path", path): self.report(lab_name).encode()}
        _REPORTS.save_files(files, privacy_of_cluster(self.cluster), force=force)

    def runbook(self, lab_name: str = "") -> Runbook:
        """Return the steps for the real cluster, without a simulated failure. Raises LabError if it can't work."""
        forecast = self.forecast
        lab_name = as_optional_string("lab_name", lab_name)
        if forecast.choices.has_failure:
            forecast = plan_maintenance(self._world, forecast.choices.without_failure, stages=())
        if not forecast.can_work:
            raise LabError(f"Can't save a runbook for a plan that can't work. {forecast.findings[0].text}")
        requests = requests_of(self.cluster, forecast.choices)
        state = saved_world.snapshot(self._world)
        return runbook_of_plan(state, forecast.start_ns, requests, lab=lab_name, end_ns=forecast.end_ns)

    def save_runbook(self, path: str | Path, lab_name: str = "", *, force: bool = False) -> tuple[Path, Path]:
        """Write the script (`.ps1`) and its list of steps (`.html`), and return both. Raises LabError or OSError.

        Without `force`, they only replace a runbook that this program has saved.
        """
        path = as_path("path", path)
        return save_own_runbook(self.runbook(lab_name), path, force=force)

    def table(self) -> tuple[tuple[str, ...], list[tuple[str, ...]]]:
        """Return the heads and the rows of the night by node, as text."""
        nodes = self.forecast.night.nodes
        clock = self.forecast.clock
        steps = [step for step in NightStep if any(node.seconds_of(step) for node in nodes)]
        rows = [
            (
                node.name,
                clock(node.steps[0].start_ns) if node.steps else "",
                *(format_minutes(seconds) if (seconds := node.seconds_of(step)) else "" for step in steps),
                format_minutes(node.seconds) if node.steps else "",
                "" if node.result is NodeResult.NOT_REACHED else str(node.vms_moved),
                node.result.value,
            )
            for node in nodes
        ]
        return ("Node", "Start", *(step.title for step in steps), "Total", "VMs moved", "Result"), rows

    def __repr__(self) -> str:
        heads, rows = self.table()
        return f"{as_text(heads, rows, len(rows))}\n{self.verdict}"

    def _repr_html_(self) -> str:
        heads, rows = self.table()
        return as_html(heads, rows, len(rows), self.verdict)
