"""What a recording keeps of the steps that were carried out on its cluster: who sent what, and how it ended."""

import enum
from collections.abc import Iterator, Mapping

import msgspec

from hvgui.cluster.records.storage import TimedJob
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.error_causes import ErrorClues
from hvgui.cluster.values.units import MIB


class RealStepKind(enum.Enum):
    """The kinds of real steps. Recordings store the values, so these must never change."""

    MIGRATE = "live migrate"
    CANCEL_MIGRATION = "cancel migration"
    START = "start"
    SHUT_DOWN = "shut down"
    DRAIN = "drain"
    RESUME = "resume"
    MEMORY = "memory"
    CHECKPOINT = "checkpoint"
    ADD_DISK = "add disk"
    IMPORT = "import"
    COPY = "copy"
    SAVE = "save"
    PAUSE = "pause"
    RESUME_VM = "resume vm"
    PROCESSORS = "processors"
    EXPAND_DISK = "expand disk"
    INSERT_ISO = "insert iso"
    EJECT_ISO = "eject iso"
    ADAPTER = "adapter"
    START_ACTION = "start action"
    RENAME = "rename"
    DELETE_CHECKPOINT = "delete checkpoint"
    REVERT = "revert"
    APPLY_CHECKPOINT = "apply checkpoint"
    TURN_OFF = "turn off"
    RESET = "reset"
    FORCE_SHUT_DOWN = "force shut down"
    NEW_VM = "new vm"
    CONFIGURE_ROLE = "configure role"
    ADD_ADAPTER = "add adapter"
    MOVE_STORAGE = "move storage"
    CANCEL_STORAGE_MOVE = "cancel storage move"
    REFRESH_ROLE = "refresh role"
    BOOT_ORDER = "boot order"
    CHECKPOINT_TYPE = "checkpoint type"
    NOTES = "notes"
    PRIORITY = "priority"
    REMOVE_ADAPTER = "remove adapter"
    REMOVE_DISK = "remove disk"
    DELETE_VM = "delete vm"


SHUTDOWN_KINDS = (RealStepKind.SHUT_DOWN, RealStepKind.FORCE_SHUT_DOWN)
REVERTING_KINDS = (RealStepKind.REVERT, RealStepKind.APPLY_CHECKPOINT)
STOPPING_KINDS = (*SHUTDOWN_KINDS, *REVERTING_KINDS, RealStepKind.TURN_OFF, RealStepKind.SAVE)
"""The kinds of steps that stop a VM if it's running."""
INTERRUPTING_KINDS = (*STOPPING_KINDS, RealStepKind.PAUSE, RealStepKind.RESET)
"""The kinds of steps after which a running VM isn't up."""


class FactSubject(enum.Enum):
    """What a fact of a VM is about. Each docstring names the `part` that tells several such facts apart."""

    STATE = "state"
    START_TIME = "start time"
    NAME = "name"
    ROLE_NAME = "role name"
    MEMORY = "memory"
    """The setting."""
    PROCESSORS = "processors"
    """The setting."""
    START_ACTION = "start action"
    """The action or its delay."""
    DISK = "disk"
    """The path of a file that is attached."""
    DISK_SIZE = "disk size"
    """The path of the disk's file."""
    DISC = "disc"
    """The path of an ISO file that is inserted."""
    SWITCH = "switch"
    """The adapter's ID."""
    VLAN = "vlan"
    """The adapter's ID."""
    CHECKPOINT = "checkpoint"
    """The checkpoint's ID."""
    CHECKPOINT_NAME = "checkpoint name"
    """The name. A new checkpoint has no ID until Hyper-V has taken it."""
    CHECKPOINT_COUNT = "checkpoint count"
    CHECKPOINT_FILE = "checkpoint file"
    """The path of a differencing file, which a merge removes."""
    WRITTEN_FILE = "written file"
    """The path of a file that the VM writes to. After a revert, it writes to other files."""
    BASE_CHECKPOINT = "base checkpoint"
    ADAPTER_COUNT = "adapter count"
    """The VLAN and the switch. A new adapter has no ID until Hyper-V has added it."""
    ADAPTER = "adapter"
    """The adapter's ID."""
    BOOT_ORDER = "boot order"
    CHECKPOINT_TYPE = "checkpoint type"
    NOTES = "notes"
    PRIORITY = "priority"
    DISK_PLACE = "disk place"
    """The controller location of a disk whose files move into a folder. Empty: all disks."""
    FOLDER_PLACE = "folder place"
    """The use of a folder of the VM that moves."""


class StepFact(msgspec.Struct, frozen=True):
    """A fact of a VM that a step changes. An empty value means that the VM has no such part."""

    subject: FactSubject
    part: str
    old: str
    new: str


class NewVmSettings(msgspec.Struct, frozen=True, omit_defaults=True):
    """What the commands of New VM give a VM, as far as readings show it."""

    disk_path: str
    memory: MemorySettings
    vcpus: int
    processor_compatibility: bool = False
    vlan: int = 0
    iso: str = ""
    has_role: bool = False


class StepGoal(msgspec.Struct, frozen=True, omit_defaults=True):
    """What a reading has to show for a step to be done. It uses names and GUIDs, which survive a restart of hvgui."""

    kind: RealStepKind
    node: str
    """The node of the VM, or the one that is drained or resumed."""
    vm: str = ""
    target: str = ""
    name: str = ""
    """The name of the new or imported VM."""
    paths: tuple[str, ...] = ()
    """The paths of the disks that it creates or leaves behind, or the folders for what it imports or moves."""
    memory: tuple[MemorySettings, MemorySettings] | None = None
    """Only read by the migration in `legacy_step_goals.py`."""
    settings: str = ""
    """What the later commands of an import give its VM. The text is only compared."""
    ends_storage_maintenance: bool = False
    original: str = ""
    """The ID of the VM that is copied, whose node is `target`. Hyper-V chooses the ID of the copy."""
    facts: tuple[StepFact, ...] = ()
    """What the rehearsal has changed of its VM, as far as the step intends that."""
    new_vm: NewVmSettings | None = None
    has_role: bool = False
    """Whether the VM whose files move has a role, which has to know their new places."""
    removed_role: str = ""
    """A sentence on the priority, owners and rules of the role that it removes."""

    @property
    def is_of_node(self) -> bool:
        """Return whether the goal is about a whole node, and not about one VM."""
        return not self.vm and not self.name

    @property
    def vm_ids(self) -> frozenset[str]:
        """Return the IDs of the existing VMs that it works on."""
        return frozenset(filter(None, (self.vm, self.original)))

    @property
    def nodes(self) -> frozenset[str]:
        """Return the nodes that have to answer for it."""
        return frozenset(filter(None, (self.node, self.target)))


class FreedSpace(msgspec.Struct, frozen=True):
    """The size of the files that leave a volume or drive, as they were last read."""

    place: str
    size_bytes: int


class SkippedTurn(msgspec.Struct, frozen=True):
    """The steps of a VM that a sequence has left out, because somebody else has changed that VM."""

    reason: str
    """A sentence that names the VM."""
    step_ids: tuple[str, ...]
    goals: tuple[StepGoal, ...]


class SequencePlace(msgspec.Struct, frozen=True, omit_defaults=True):
    """Where a step stands among several that were confirmed together, and are sent one after the other."""

    previous_id: str = ""
    later_titles: tuple[str, ...] = ()
    restarts_vm: bool = False
    """Whether the sequence has stopped the step's VM, or does so now, and is meant to start it again."""
    earlier_titles: tuple[str, ...] = ()
    later_goals: tuple[StepGoal, ...] = ()
    awaits_heartbeat: bool = False
    """Only read by the migration in `legacy_step_goals.py`."""
    started_vm: str = ""
    """The last VM that the sequence has started, with this step or before. It only ends when that VM is up."""
    guest_seconds: float = 0.0
    """How long a guest needs after its start, as entered in the confirmation. 0: its boot is assumed."""
    freed: tuple[FreedSpace, ...] = ()
    """What the steps before it have freed."""
    skipped: tuple[SkippedTurn, ...] = ()


class SentStep(msgspec.Struct, frozen=True, omit_defaults=True, tag="sent"):
    """A step that is about to be sent. Without a later end, nobody knows whether it has run."""

    time_ms: int
    id: str
    title: str
    user: str
    goal: StepGoal
    commands: str
    forecast_seconds: float = 0.0
    pasted: str = ""
    """The commands for a PowerShell that lacks hvgui's own functions."""
    job_to_time: TimedJob | None = None
    place: SequencePlace | None = None
    """None: it was confirmed by itself, or sent at the same time as the others."""
    stops_vm: bool = False
    """Whether the VM was running, and the step stops it."""
    keeps_failure: bool = False
    """Whether a failure stays open until a `FailureClosed`."""
    range_seconds: tuple[float, float] | None = None
    """The fast and the slow end of the forecast, where the cluster's speed is a guess."""
    had_heartbeat: bool = False
    """Whether a poll had shown a heartbeat of the step's VM."""
    path_warnings: tuple[str, ...] = ()
    """What the confirmation has doubted about a path, with the remedies. A failure repeats them."""
    frees: tuple[FreedSpace, ...] = ()

    @property
    def interrupts_vm(self) -> bool:
        """Return whether the step stops, pauses or resets a VM."""
        return self.stops_vm or self.goal.kind in (RealStepKind.PAUSE, RealStepKind.RESET)


class ScriptEnd(enum.Enum):
    """How far the script of a step has got."""

    REFUSED = "refused"
    """The script has sent nothing."""
    ERROR = "error"
    UNVERIFIED = "unverified"
    """The script's commands have run, and a check after them has failed."""
    FINISHED = "finished"
    LOST = "lost"
    """The script has ended without saying so, and may have sent anything."""


class StepAnswer(msgspec.Struct, frozen=True, omit_defaults=True, tag="answer"):
    """What a step's script has reported at its end. The step stays open until a reading confirms that."""

    time_ms: int
    id: str
    end: ScriptEnd
    error: str = ""
    output: str = ""
    error_id: str = ""
    category: str = ""
    codes: tuple[int, ...] = ()
    """The numbers of the error's inner exceptions, which its message may lack."""


class RealStepState(enum.Enum):
    """How far a step has got."""

    RUNNING = "running"
    DONE = "done"
    FAILED = "failed"
    UNKNOWN = "unknown"


class StepCause(enum.Enum):
    """Why a step has ended as it has."""

    CONFIRMED = "confirmed"
    NOT_SENT = "not sent"
    """PowerShell didn't start, or a check before the command has failed."""
    ERROR = "error"
    WRONG_RESULT = "wrong result"
    """A check after the command has failed."""
    NO_EFFECT = "no effect"
    CANCELED = "canceled"
    LOST_RACE = "lost race"
    """The migration had completed before its cancellation arrived."""
    VM_FAILED = "vm failed"
    POWERSHELL_ENDED = "powershell ended"
    HVGUI_ENDED = "hvgui ended"
    NO_ANSWER = "no answer"
    STOPPED_WAITING = "stopped waiting"
    READ_TOO_LATE = "read too late"
    SETTINGS_UNREAD = "settings unread"
    """The node answers, but its readings keep lacking the settings that would show the result."""
    ROLE_UNCHECKED = "role unchecked"
    """The files of a clustered VM have moved, but the script didn't get as far as its role."""

    @property
    def is_final(self) -> bool:
        """Return whether no later reading changes it."""
        return self not in (StepCause.POWERSHELL_ENDED, StepCause.HVGUI_ENDED, StepCause.NO_ANSWER)

    @property
    def state(self) -> RealStepState:
        """Return the state that it stands for."""
        is_unknown_for_good = self in (
            StepCause.STOPPED_WAITING,
            StepCause.READ_TOO_LATE,
            StepCause.SETTINGS_UNREAD,
            StepCause.ROLE_UNCHECKED,
        )
        if not self.is_final or is_unknown_for_good:
            return RealStepState.UNKNOWN
        if self is StepCause.CONFIRMED:
            return RealStepState.DONE
        return RealStepState.FAILED


class NewVmPart(enum.Enum):
    """What the commands after New-VM give a VM, and a reading shows."""

    VLAN = "vlan"
    ISO = "iso"
    PROCESSORS = "processors"
    MEMORY = "memory"
    ROLE = "role"


class LeftVm(msgspec.Struct, frozen=True, omit_defaults=True):
    """The VM that a failed New VM has left."""

    id: str = ""
    """Empty: it has left none."""
    undone: tuple[tuple[NewVmPart, str], ...] = ()
    """The parts that are still as the failure has left them, each with that value."""
    was_worked_on: bool = False
    """Whether a part has been completed or changed since."""


class FilePlace(msgspec.Struct, frozen=True, omit_defaults=True):
    """Where a reading has shown a file or folder that was to move."""

    path: str
    is_moved: bool
    folder_use: str = ""
    """What the VM keeps in the folder. Empty: it's a disk file."""


class StepEnd(msgspec.Struct, frozen=True, omit_defaults=True, tag="end"):
    """How a step has ended. Another one follows an unknown end, when a reading has settled it."""

    time_ms: int
    id: str
    cause: StepCause
    error: str = ""
    """The message of Windows or of the step's checks."""
    output: str = ""
    timed_job: TimedJob | None = None
    """How long the step took to write its disks, if it was watched all the time."""
    shows_result: bool = False
    """Whether a reading shows its result, although it counts as failed because of its script's error."""
    silent_nodes: tuple[str, ...] = ()
    """The nodes whose silence makes the end unknown."""
    left_vm: LeftVm | None = None
    """None: no reading has shown that, or the step creates no VM. The end is recorded again when this changes."""
    files: tuple[FilePlace, ...] = ()
    """Where a move that isn't done has left its files. Empty: no reading since its end has shown that."""
    has_stalled: bool = False
    """Whether hvgui has stopped waiting by itself, because the work showed no progress."""


class SequenceBreak(msgspec.Struct, frozen=True, omit_defaults=True, tag="break"):
    """The early end of a sequence. `id` is that of its last step that was sent."""

    time_ms: int
    id: str
    reason: str = ""
    """Sentences on why the next step wasn't sent. Empty: this step wasn't done."""
    vm_name: str = ""
    vm_state: VmState | None = None
    """The state in which the step's VM was left. None: no reading could tell."""
    is_wanted: bool = False
    """Whether the user has asked for the end between two VMs, so that nothing has gone wrong."""
    skipped: tuple[SkippedTurn, ...] = ()
    """All turns that the sequence has left out. They are recorded in a break even if every other step is done."""


class SequenceFinished(msgspec.Struct, frozen=True, tag="finished"):
    """The last VM that a sequence has started is up. `id` is that of its last step."""

    time_ms: int
    id: str


class FailureClosed(msgspec.Struct, frozen=True, omit_defaults=True, tag="closed"):
    """The failure of a step or of its sequence has been fixed, or the user has dismissed it."""

    time_ms: int
    id: str
    is_dismissed: bool = False


class RecheckState(enum.Enum):
    """How far the checks of a failed step have been repeated."""

    READING = "reading"
    """This one isn't recorded, because no later run of hvgui has the request to check."""
    COMPLETE = "complete"
    UNREAD = "unread"
    SKIPPED = "skipped"
    """The checks would only find what the step itself, or a later one, has done."""


class FoundProblem(msgspec.Struct, frozen=True, omit_defaults=True):
    """What a poll has seen during a failed step, or a check has found afterward."""

    codes: tuple[str, ...]
    message: str
    remedy: str = ""
    is_outage: bool = False
    """Whether the problem struck the step's nodes or storage while it ran."""
    is_decisive: bool = False
    """Whether the step can't work with this problem."""


class FailureChecked(msgspec.Struct, frozen=True, omit_defaults=True, tag="checked"):
    """What a new reading has shown after a step's failure."""

    time_ms: int
    id: str
    state: RecheckState
    problems: tuple[FoundProblem, ...] = ()
    logged: ErrorClues = ErrorClues()
    """The errors that its nodes have logged about its VMs while it ran."""


LaterRecord = StepAnswer | StepEnd | SequenceBreak | SequenceFinished | FailureClosed | FailureChecked
StepRecord = SentStep | LaterRecord


def memory_values(memory: MemorySettings) -> dict[str, str]:
    """Return the parts of the subject `MEMORY`, as exactly as Set-VMMemory gets them."""
    values = {
        "dynamic": memory.dynamic,
        "startup": memory.startup_bytes // MIB,
        "weight": memory.weight // 100,
    }
    if memory.dynamic:
        values["minimum"] = memory.least_bytes // MIB
        values["maximum"] = memory.most_bytes // MIB
        values["buffer"] = memory.buffer_percent
    return {part: str(value) for part, value in values.items()}


def changed_facts(subject: FactSubject, old: Mapping[str, str], new: Mapping[str, str]) -> Iterator[StepFact]:
    """Yield a fact for each part whose value differs."""
    for part in sorted({*old, *new}):
        if old.get(part, "") != new.get(part, ""):
            yield StepFact(subject, part, old.get(part, ""), new.get(part, ""))
