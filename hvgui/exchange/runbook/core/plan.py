"""A runbook as data: its steps and parameters. Also the functions that rewrite commands so they can run unattended.

Those functions work on the text of a command. `_change_code` first replaces its string literals and comments with
numbered placeholders (`\\0N\\0`), so that the patterns here can only match code, never a name.
"""

import enum
import math
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.storage import TimedJob
from hvgui.cluster.results.time_range import format_time_range
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.runbook.core.guard import Obstacle
from hvgui.requests.core.powershell import LITERAL_OR_COMMENT, commands_of

FINAL_TITLE = "Check the final state"
"""The title of the last step of every runbook."""

BY_HAND = "Wait-ByHand"
"""Pauses the script until the operator has done what the preceding comments say."""
WORK = "Invoke-Work"
"""Runs the administrator's own script for a drained node, or waits for the administrator if there is none."""
IF_GIVEN = "-IfGiven  # without -Work, the restart only installs pending updates"
"""Makes `WORK` continue instead of waiting."""

ONE = " | Confirm-One"
"""Stops the script unless exactly one object comes down the pipeline."""

_MAX_PROTECTED = 30
_TEXT = LITERAL_OR_COMMENT
_PLACEHOLDER = re.compile("\0(\\d+)\0")
_LINE_BREAK = re.compile(r"(?<=\|) | (?=-[A-Za-z])")
_CHANGE = re.compile(r" \| (?!(?:Get|Where|Sort|Select|ForEach|Measure|Out|Confirm)-)(?=[A-Z]\w+-[A-Z])")
_BY_NAME = re.compile("Where-Object { \\$_\\.\\w*Name -eq \0\\d+\0 }(?! \\| (?:Sort-Object|Confirm-One))")
_KEPT_LOOKUP = re.compile(r"\s*(\$\w+) = ((?:\$\w+ \| )?Get-.*)")
_VARIABLE_ALONE = re.compile(r"(?:^|[{(])\s*\$\w+$")
_QUESTION = re.compile("\\$(\\w+) = Read-Host -Prompt \0(\\d+)\0")
_ROLE_BY_NAME = re.compile(
    "Get-ClusterGroup \\| Where-Object { \\$_\\.Name -eq \0(?P<filtered>\\d+)\0 }"
    "|(?P<command>\\w+-Cluster(?:Group|VirtualMachineRole)(?= -Name)|Assert-Role|Start-Role)"
    "(?: -Name)? \0(?P<name>\\d+)\0"
)
_ASSIGNMENT = re.compile(r"(\(Get-.*\)|\$\w+)\.(\w+) = ([^$]+)")


class Parameter(msgspec.Struct, frozen=True):
    """Something that a lab can't know, such as an access key. The script doesn't start without it."""

    name: str
    prompt: str
    """The parameter's description, as a PowerShell literal."""


class StepForecast(msgspec.Struct, frozen=True):
    """How a step went in the rehearsal."""

    seconds: float = 0.0
    interruption_seconds: float = 0.0
    """The longest time that one VM was unavailable."""
    connections_lost: int = 0
    """TCP connections of clients that broke."""
    clients: int = 0
    """TCP connections into VMs that were interrupted, however briefly."""
    moves: tuple[str, ...] = ()
    """VMs that changed their node, each as `SQL01 to HV02`, with the interruption if it lasted a second or more."""
    range_seconds: tuple[float, float] | None = None
    """The fast and the slow end of the duration, where a real cluster's speed is a guess."""
    doubt: str = ""
    """The sentence that tells the user about that guess."""
    is_real: bool = False
    """Whether the forecast is for a real cluster, whose blackouts aren't known to the millisecond."""
    slow_interruption_seconds: float = 0.0
    """The longest blackout at the slow end of its migration's range."""
    has_unread_size: bool = False
    """Whether the step copies a file whose size has no known limit, so that its duration has none either."""
    is_assumed: bool = False
    """Whether the step's times rest on a stand-in for the size of a VM."""
    has_made_up_clients: bool = False
    """Whether `connections_lost` and `clients` rest on stand-ins, so that no text gives them."""
    job_to_time: TimedJob | None = None
    """What the step writes, if its real time would teach a speed."""

    @property
    def lost_cell(self) -> str:
        """Return what a column of lost connections says."""
        if not self.connections_lost:
            return ""
        return marked("Yes" if self.has_made_up_clients else f"{self.connections_lost:,}", self.is_assumed)

    @property
    def lost_connections(self) -> str:
        """Return the lost connections as a noun: `4 connections`, or only `connections`."""
        text = "connections" if self.has_made_up_clients else f"{self.connections_lost:,} connections"
        return marked(text, self.is_assumed)

    @property
    def max_interruption_seconds(self) -> float:
        """The longest interruption, whatever the guessed speed turns out to be."""
        return max(self.interruption_seconds, self.slow_interruption_seconds)

    @property
    def interruption(self) -> str:
        """The longest interruption in words, as an upper limit. Empty: there is none."""
        if not self.interruption_seconds:
            return ""
        if self.is_real:
            text = format_seconds(math.ceil(self.max_interruption_seconds)).replace(".0 s", " s")
            return marked(text, self.is_assumed)
        return format_seconds(self.interruption_seconds)

    @property
    def fast_seconds(self) -> float:
        """The fast end of the duration."""
        if self.range_seconds is None:
            return self.seconds
        return self.range_seconds[0]

    @property
    def slow_seconds(self) -> float:
        """The slow end of the duration, from which deadlines are calculated."""
        if self.range_seconds is None:
            return self.seconds
        return max(self.seconds, self.range_seconds[1])

    @property
    def duration(self) -> str:
        """How long the step took, in words."""
        if self.has_unread_size:
            return "unknown time"
        if self.range_seconds is not None:
            return marked(format_time_range(self.fast_seconds, self.slow_seconds), self.is_assumed)
        return format_seconds(self.seconds) if self.seconds >= 1.0 else "under 1 s"


class InterruptionKind(enum.Enum):
    """How a step makes a VM unavailable, other than by migrating it."""

    RESTARTED = "restarted"
    STOPPED = "stopped"
    """Shut down, turned off, saved or paused."""
    DISCONNECTED = "disconnected"


class Interruption(msgspec.Struct, frozen=True):
    """A running VM that a step makes unavailable."""

    vm: VmId
    name: str
    kind: InterruptionKind
    connections: int
    """The TCP connections of its clients."""


class Dependency(msgspec.Struct, frozen=True):
    """An earlier step that a step needs."""

    number: int
    title: str
    reason: str = ""
    """The problem that the later step has without it. Empty: both are parts of one maintenance."""


class StepCode(enum.Enum):
    """Marks a step that matters to the reader of a transcript, whatever its title is."""

    FINAL = "final"
    UPGRADE = "upgrade"
    """The step installs the next release of Windows."""


class RunbookStep(msgspec.Struct, frozen=True):
    """One step of a runbook. Its guards and commands are lines of PowerShell."""

    title: str
    run: tuple[str, ...]
    before: tuple[str, ...] = ()
    """The guards that must pass before it runs."""
    after: tuple[str, ...] = ()
    """The guards to wait for after it has run."""
    patience_minutes: int = 5
    """How long to wait for them."""
    number: int = 0
    """The step's position in the rehearsal, from 1. Steps keep their numbers in a selection."""
    forecast: StepForecast = StepForecast()
    remarks: tuple[str, ...] = ()
    """Whole sentences on what can't move and what is at risk."""
    parameters: tuple[Parameter, ...] = ()
    hosts: tuple[str, ...] = ()
    """The nodes that the step names. They must belong to the cluster before the first step runs."""
    outside: tuple[str, ...] = ()
    """Servers that the step names that aren't members when it runs, or don't stay members throughout."""
    takes_down: tuple[str, ...] = ()
    """The nodes that the step restarts or reinstalls. The script must run on another computer."""
    phase: NightStep | None = None
    """The bar in the chart of a maintenance plan that it belongs to."""
    nodes: tuple[str, ...] = ()
    """The nodes in whose rows of the chart that bar is drawn."""
    begin_by: str = ""
    """For a drain in a maintenance plan: the latest clock time to begin, so that its nodes finish within the window."""
    takes_node_out: bool = False
    """Whether the step takes a node out of service. Only then does a difference from the lab fail the preflight."""
    warnings: tuple[str, ...] = ()
    """The remarks that the preflight repeats, such as that the step may not be allowed on this cluster."""
    drains: tuple[str, ...] = ()
    """The nodes that the step's VMs have to leave. The preflight looks for VMs that can't."""
    left_behind: tuple[str, ...] = ()
    """PowerShell lines that report what the step leaves behind if it fails."""
    stops_vms: bool = False
    """Whether those lines also apply when a later step fails."""
    early: tuple[str, ...] = ()
    """The step's guards that the preflight already checks."""
    depends_on: tuple[Dependency, ...] = ()
    interruptions: tuple[Interruption, ...] = ()
    restores: tuple[VmId, ...] = ()
    """The VMs that the step starts, resumes or connects, which ends their interruptions."""
    code: StepCode | None = None
    obstacles: tuple[Obstacle, ...] = ()
    """Why the step's guards would stop it on the cluster that it was written for."""
    partner_guards: tuple[str, ...] = ()
    """Those of `before` that check partners. A followed cluster knows better which are up, and replaces them."""
    undo_attempt: tuple[str, ...] = ()
    """The commands that undo a failed attempt before `run`. Only a runbook repeats a step, so only that has them."""

    @property
    def instructions(self) -> tuple[str, ...]:
        """Return what a person has to do in it, whether or not it also has commands."""
        instructions: list[str] = []
        comments: list[str] = []
        for line in self.run:
            if line.startswith("#"):
                comments.append(line.lstrip("# "))
                continue
            if line.startswith(BY_HAND):
                instructions += comments or [f"{self.title}."]
            elif line.startswith(WORK) and not line.endswith(IF_GIVEN):
                instructions += comments or [f"{self.title}, unless -Work does that."]
            comments = []
        return tuple(instructions)

    @property
    def has_untimed_work(self) -> bool:
        """Return whether the step includes manual work that the forecast doesn't cover.

        An installation's forecast does.
        """
        return bool(self.instructions) and not self.is_by_hand and self.phase is not NightStep.INSTALL

    @property
    def has_forecast(self) -> bool:
        """Return whether the step has a duration.

        Of manual steps, only an installation whose time was chosen has one.
        """
        return not self.is_by_hand or (self.phase is NightStep.INSTALL and self.forecast.seconds > 0.0)

    @property
    def duration(self) -> str:
        """Return the forecast duration in words."""
        if not self.has_forecast:
            return "by hand"
        if self.has_untimed_work:
            return f"{self.forecast.duration}, and work by hand"
        return self.forecast.duration

    @property
    def is_by_hand(self) -> bool:
        """Return whether the step is work for a person, or for their own script."""
        return all(line.startswith(("#", BY_HAND, WORK)) and not line.endswith(IF_GIVEN) for line in self.run)


class FinalNode(msgspec.Struct, frozen=True):
    """A node as the rehearsal left it."""

    name: str
    state: str
    vms: tuple[str, ...]
    real_state: str = ""
    """What the script expects instead, if a simulated failure has caused `state`."""


class Runbook(msgspec.Struct, frozen=True):
    """The content of the script and the report."""

    title: str
    """The name of the lab."""
    cluster: str
    platform: str
    has_modules: bool
    """Whether that release has the Hyper-V module and PowerShell 3: Windows Server 2012 or later."""
    needs_old_module: bool
    """Whether the release needs version 1.1 of the Hyper-V module, which later ones include: Windows Server 2012 R2."""
    lab: str
    """The name of the lab's file."""
    rehearsed: str
    """The day of the rehearsal: `2026-12-24`."""
    inventory: str
    """When the inventory was collected. Empty if the lab wasn't created from one."""
    steps: tuple[RunbookStep, ...]
    left_out: tuple[str, ...]
    """Requests from the rehearsal that aren't in the runbook, each with the reason."""
    final_checks: tuple[str, ...]
    """The guards that must pass at the end, as PowerShell."""
    final_nodes: tuple[FinalNode, ...]
    window: str = ""
    """The window of the maintenance plan: `Sat 22:00 to Sun 03:00`. Empty: the runbook comes from a rehearsal."""
    protected: tuple[str, ...] = ()
    """The VMs that the plan must not interrupt."""
    window_minutes: int = 0
    start_by: str = ""
    """The last clock time at which all steps still fit into the window. Empty: they don't fit."""
    weak_drives: tuple[str, ...] = ()
    """A clause for each drive with a health warning, which stops the preflight."""
    preflight: tuple[str, ...] = ()
    """The guards before the first step, as PowerShell."""
    unfinished: tuple[str, ...] = ()
    """The titles of the requests that are only left out because they are still in progress."""
    host_product: str = ""
    """The Windows of one host without a cluster, whose name is then in `cluster`. Empty: it's for a cluster."""
    is_desktop: bool = False
    """Whether that host has Windows 10 or 11."""
    early_end: str = ""
    """The entry of `left_out` that says why steps of an older lab are missing. Empty: there is none."""
    privacy: Privacy = Privacy.PRIVATE
    """Who may read its files."""

    @property
    def is_standalone(self) -> bool:
        """Whether the runbook is for one host without a cluster."""
        return bool(self.host_product)

    @property
    def target(self) -> tuple[str, str]:
        """Return what the runbook runs on, as a label and a text."""
        if self.is_standalone:
            return "Host", f"{self.cluster}, {self.host_product}"
        return "Cluster", f"{self.cluster}, Windows Server {self.platform}"

    @property
    def origin(self) -> str:
        """Return `Plan` or `Rehearsal`, depending on what the runbook was made from."""
        return "Plan" if self.window else "Rehearsal"

    @property
    def notes(self) -> tuple[str, ...]:
        """Return what the operator has to know before starting."""
        notes = list(self.missing_steps)
        if self.weak_drives and any(step.takes_node_out for step in self.steps):
            drives = list_names(self.weak_drives, len(self.weak_drives))
            notes.append(f"The preflight stops because {drives}. Replace such drives first, or see -Ignore.")
        if any(line.endswith(IF_GIVEN) for step in self.steps for line in step.run):
            notes.append("Without -Work, the script installs nothing. Restarts then only finish pending updates.")
        elif any(line.startswith(WORK) for step in self.steps for line in step.run):
            notes.append("Without -Work, the script waits at each drained node until you have installed its updates.")
        if self.window:
            start = f" To finish all steps, start by {self.start_by}." if self.start_by else ""
            notes.append(f"The window is {self.window}.{start}")
            notes.append("The time beside a drain is the latest that lets its own nodes finish, not the later ones.")
            notes.append(
                f"Before a drain, the script asks you if the rest no longer fits into {self.window_minutes} minutes "
                "from its start. If you start late, give the minutes that are left as -WindowMinutes."
            )
        if doubts := dict.fromkeys(step.forecast.doubt for step in self.steps if step.forecast.doubt):
            notes.append(f"{' '.join(doubts)} So some times are ranges. Plan for their slow end.")
        if self.protected:
            notes.append(f"{list_names(self.protected, _MAX_PROTECTED)} must not be interrupted.")
        if any(step.forecast.moves for step in self.steps if step.phase in (NightStep.INSTALL, NightStep.REPAIR)):
            notes.append(
                "VMs that move during installation or repair are moved by the cluster's load balancing or failback."
            )
        return tuple(notes)

    @property
    def missing_steps(self) -> tuple[str, ...]:
        """Return a warning for each step that is left out although another one depends on it."""
        numbers = {step.number for step in self.steps}
        warnings = []
        for step in self.steps:
            for needed in step.depends_on:
                if needed.number in numbers:
                    continue
                warning = f"Step {step.number} depends on step {needed.number} ({needed.title}), which is left out."
                if needed.reason:
                    warning += f" Without it: {needed.reason}"
                warnings.append(warning)
        return tuple(warnings)

    @property
    def length(self) -> str:
        """Return the length as text: `1 step`, `9 steps`."""
        return "1 step" if len(self.steps) == 1 else f"{len(self.steps)} steps"

    def seconds_from(self, number: int) -> float:
        """Return the slow end of the duration of a step and all later ones."""
        return sum(step.forecast.slow_seconds for step in self.steps if step.number >= number)

    def only(self, numbers: Collection[int]) -> Runbook:
        """Return the runbook with only these steps, which may be none."""
        return msgspec.structs.replace(self, steps=tuple(step for step in self.steps if step.number in numbers))

    @property
    def last_number(self) -> int:
        """The number of the last step, which checks the final state."""
        return max((step.number for step in self.steps), default=0) + 1

    @property
    def seconds(self) -> float:
        """Return the total duration of its steps."""
        return sum(step.forecast.seconds for step in self.steps)

    @property
    def range_seconds(self) -> tuple[float, float] | None:
        """Return the fast and the slow end of the total duration. None: no step has a range."""
        forecasts = [step.forecast for step in self.steps]
        if all(forecast.range_seconds is None for forecast in forecasts):
            return None
        fast_seconds = sum(forecast.fast_seconds for forecast in forecasts)
        return fast_seconds, sum(forecast.slow_seconds for forecast in forecasts)

    @property
    def duration(self) -> str:
        """Return the total duration in words."""
        text = format_seconds(self.seconds)
        if self.range_seconds is not None:
            is_assumed = any(step.forecast.is_assumed for step in self.steps)
            text = marked(format_time_range(*self.range_seconds), is_assumed)
        if any(step.forecast.has_unread_size for step in self.steps):
            return f"{text} plus an unknown time"
        return text


# Rewriting commands


def _change_code(command: str, change: Callable[[str, list[str]], str]) -> str:
    """Apply `change` to the code of a command only. It gets the code with numbered placeholders, and their texts."""
    texts: list[str] = []

    def placeholder(text: re.Match[str]) -> str:
        texts.append(text[0])
        return f"\0{len(texts) - 1}\0"

    code = _TEXT.sub(placeholder, command)
    return _restore_texts(change(code, texts), texts)


def _restore_texts(code: str, texts: list[str]) -> str:
    return _PLACEHOLDER.sub(lambda number: texts[int(number[1])], code)


def _with_single_objects(code: str, _: list[str]) -> str:
    """Make the script stop unless each lookup finds exactly one object."""

    def checked_pipe(pipe: re.Match[str]) -> str:
        if _VARIABLE_ALONE.search(pipe.string[: pipe.start()]):
            return pipe[0]  # A variable was checked when it was set.
        return f"{ONE} | "

    code = _CHANGE.sub(checked_pipe, code)
    code = _BY_NAME.sub(rf"\g<0>{ONE}", code)
    if _KEPT_LOOKUP.fullmatch(code) and not code.endswith(ONE):
        return f"{code}{ONE}"
    return code


def code_of(command: str) -> str:
    """Return a command without its string literals and comments."""
    return _TEXT.sub("''", command)


def wrapped(command: str, columns: int) -> str:
    """Return a command in several lines if it's too long. They break after a pipe or before a parameter."""

    def in_lines(code: str, texts: list[str]) -> str:
        first, *parts = _LINE_BREAK.split(code)
        lines = [first]
        for part in parts:
            is_piped = lines[-1].endswith("|")
            begins_stage = is_piped and not part.startswith("Confirm-One")
            if begins_stage or len(_restore_texts(f"{lines[-1]} {part} `", texts)) > columns:
                lines[-1] += "" if is_piped else " `"
                lines.append(f"    {part}")
            else:
                lines[-1] += f" {part}"
        return "\n".join(lines)

    return command if len(command) <= columns else _change_code(command, in_lines)


def literals_and_comments(commands: Iterable[str]) -> set[str]:
    """Return the string literals and comments of commands, as they are written."""
    return {text for command in commands for text in _TEXT.findall(command)}


def _question(command: str) -> Parameter | None:
    """Return the parameter that a `Read-Host` command asks for, or None for any other command."""
    match = _QUESTION.fullmatch(_TEXT.sub("\x000\0", command))
    if match is None:
        return None
    return Parameter(match[1], _TEXT.findall(command)[0])


def prompts_of(text: str) -> tuple[Parameter, ...]:
    """Return a parameter for each question (`Read-Host`) in the commands of a request."""
    return tuple(dict.fromkeys(filter(None, map(_question, commands_of(text)))))


def unattended_commands(text: str) -> tuple[str, ...]:
    """Return the commands of a request without its questions.

    Each lookup must find exactly one object. After each comment, the script waits until a person has done what it says.
    """
    commands = [command for command in commands_of(text) if _question(command) is None]
    lines = []
    for command, following in zip(commands, (*commands[1:], ""), strict=True):
        lines.append(_change_code(command, _with_single_objects))
        if command.startswith("#") and not following.startswith("#"):
            lines.append(BY_HAND)
    return tuple(lines)


def constant_assignments(commands: Iterable[str]) -> Iterator[tuple[str, str, str]]:
    """Yield the properties that commands set to a constant: the lookup in brackets, the property and the value."""
    lookups: dict[str, str] = {}
    for command in commands:
        parts: list[str] = []

        def split(code: str, texts: list[str], parts: list[str] = parts) -> str:
            if match := _KEPT_LOOKUP.fullmatch(code) or _ASSIGNMENT.fullmatch(code):
                parts.extend(_restore_texts(part, texts) for part in match.groups())
            return code

        _change_code(command, split)
        if len(parts) == 2:  # A variable and its lookup.
            lookups[parts[0]] = f"({parts[1]})"
        elif parts:
            yield lookups.get(parts[0], parts[0]), parts[1], parts[2]


def with_roles_by_id(step: RunbookStep, vm_ids: Mapping[str, str]) -> RunbookStep:
    """Return the step with roles found by the IDs of their VMs, since a role can be renamed and another get its name.

    `vm_ids` has the IDs by the names of the roles. Both are PowerShell literals.
    """

    def by_id(code: str, texts: list[str]) -> str:
        def lookup(match: re.Match[str]) -> str:
            number = match["filtered"] or match["name"]
            command = match["command"]
            vm_id = vm_ids.get(texts[int(number)])
            if vm_id is None or command == "Add-ClusterVirtualMachineRole":
                return match[0]
            if command in ("Assert-Role", "Start-Role"):
                return f"{match[0]} -VMId {vm_id}"
            role = f"Get-VMRole \0{number}\0 -VMId {vm_id}"
            if command in (None, "Get-ClusterGroup"):
                return role
            return f"{role}{ONE} | {command}"

        return _ROLE_BY_NAME.sub(lookup, code)

    return _change_step_code(step, by_id)


def _change_step_code(step: RunbookStep, change: Callable[[str, list[str]], str]) -> RunbookStep:
    """Apply `change` to every line of a step; see `_change_code`."""

    def changed(lines: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(_change_code(line, change) for line in lines)

    return replace(
        step,
        before=changed(step.before),
        run=changed(step.run),
        after=changed(step.after),
        early=changed(step.early),
        left_behind=changed(step.left_behind),
    )


def with_unique_parameters(steps: Sequence[RunbookStep]) -> Iterator[RunbookStep]:
    """Yield the steps with a parameter for each different question: `ExportFolder`, `ExportFolder2`."""
    prompts: dict[str, list[str]] = {}
    for step in steps:
        renamed = step
        parameters = []
        for parameter in step.parameters:
            known = prompts.setdefault(parameter.name, [])
            if parameter.prompt not in known:
                known.append(parameter.prompt)
            number = known.index(parameter.prompt) + 1
            name = parameter.name if number == 1 else f"{parameter.name}{number}"
            parameters.append(replace(parameter, name=name))
            renamed = _renamed(renamed, parameter.name, name)
        yield replace(renamed, parameters=tuple(parameters))


def _renamed(step: RunbookStep, old: str, new: str) -> RunbookStep:
    """Return the step with the variable `$old` renamed to `$new`."""
    return _change_step_code(step, lambda code, _: re.sub(rf"\${old}\b", f"${new}", code))
