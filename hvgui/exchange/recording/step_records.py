"""What a recording keeps of the steps that were carried out on its cluster: who sent what, and how it ended."""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.records.storage import TimedJob
from hvgui.cluster.records.vm_settings import MemorySettings


class RealStepKind(enum.Enum):
    """The kinds of real steps. None of them deletes data, turns a VM off, or stops a node or the cluster."""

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


class StepGoal(msgspec.Struct, frozen=True, omit_defaults=True):
    """What a reading has to show for a step to be done. It uses names and GUIDs, which survive a restart of hvgui."""

    kind: RealStepKind
    node: str
    """The node of the VM, or the one that is drained or resumed."""
    vm: str = ""
    target: str = ""
    name: str = ""
    """The name of the checkpoint or the imported VM."""
    paths: tuple[str, ...] = ()
    """The paths of the added disks, or the folders for the disks of the imported VM."""
    memory: tuple[MemorySettings, MemorySettings] | None = None
    """The settings before and after."""
    settings: str = ""
    """What the later commands of an import give its VM. The text is only compared."""
    ends_storage_maintenance: bool = False

    @property
    def is_of_node(self) -> bool:
        """Return whether it's about a whole node, and not about one VM."""
        return not self.vm and not self.name

    @property
    def nodes(self) -> frozenset[str]:
        """Return the nodes that have to answer for it."""
        return frozenset(filter(None, (self.node, self.target)))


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


class ScriptEnd(enum.Enum):
    """How far the script of a step has got."""

    REFUSED = "refused"
    """It has sent nothing."""
    ERROR = "error"
    UNVERIFIED = "unverified"
    """Its commands have run, and a check after them has failed."""
    FINISHED = "finished"
    LOST = "lost"
    """It has ended without saying so, and may have sent anything."""


class StepAnswer(msgspec.Struct, frozen=True, omit_defaults=True, tag="answer"):
    """What a step's script has reported at its end. The step stays open until a reading confirms that."""

    time_ms: int
    id: str
    end: ScriptEnd
    error: str = ""
    output: str = ""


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

    @property
    def is_final(self) -> bool:
        """Return whether no later reading changes it."""
        return self not in (StepCause.POWERSHELL_ENDED, StepCause.HVGUI_ENDED, StepCause.NO_ANSWER)

    @property
    def state(self) -> RealStepState:
        """Return the state that it stands for."""
        if not self.is_final or self in (StepCause.STOPPED_WAITING, StepCause.READ_TOO_LATE):
            return RealStepState.UNKNOWN
        if self is StepCause.CONFIRMED:
            return RealStepState.DONE
        return RealStepState.FAILED


class StepEnd(msgspec.Struct, frozen=True, omit_defaults=True, tag="end"):
    """How a step has ended. Another one follows an unknown end, when a reading has settled it."""

    time_ms: int
    id: str
    cause: StepCause
    error: str = ""
    """The message of Windows or of the step's checks."""
    output: str = ""
    timed_job: TimedJob | None = None
    """How long it has written its disks, if it ran alone and was watched all the time."""


StepRecord = SentStep | StepAnswer | StepEnd
