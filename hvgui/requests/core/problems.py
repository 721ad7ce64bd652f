"""Problems: why a request is refused or what to consider first, and how their messages name objects."""

import enum
from collections.abc import Iterable, Sequence
from operator import attrgetter
from typing import ClassVar

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Lun, San, Volume
from hvgui.cluster.records.tasks import Phase, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import in_terms_of
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import LunId, SanId, TaskId, VmId, VolumeId
from hvgui.cluster.values.names import list_names

TEMPORARY_CODES = frozenset({"node-busy", "busy"})
"""The problems of a node or VM that is only busy with other tasks."""

NEEDS_CLUSTER = "needs-cluster"
NOT_READ = "not-read"
NOT_KNOWN = "not-known"
NODE_SILENT = "node-silent"
MEMORY_ASSUMED = "memory-assumed"
NOT_SIMULATED = "not-simulated"
"""The warning that the lab lacks what a request works on, because that wasn't read. It's accepted, and does nothing."""
UNKNOWN_CODES = frozenset(
    {
        NOT_READ,
        NOT_KNOWN,
        NODE_SILENT,
        MEMORY_ASSUMED,
        NOT_SIMULATED,
        "files-not-read",
        "switch-not-read",
        "memory-use-not-read",
        "processor-unknown",
        "pool-space-unknown",
        "san-space-unknown",
        "role-locked",
    }
)

LITTLE_ROOM = "little-room"
FILLS_VOLUME = "fills-volume"
"""The code of a warning after which Health would call a volume critical."""
CAN_FILL = "can-fill"
"""The code of a warning that a new checkpoint can fill its place, or finds it nearly full."""
UNSAVED_WORK = "unsaved-work"
FORCED_SHUTDOWN = "forced-shutdown"
"""The codes of two warnings about lost data that only concern what a guest hasn't stored."""
MAXIMUM_ABOVE_NODE = "maximum-above-node"
REDIRECTED_BY_REFS = "redirected-by-refs"
REDIRECTED_SHARED_DISK = "redirected-shared-disk"
"""Only a note, because that is the usual way of such a volume. The trial tells whether the guest then starves."""
PEAK_ABOVE_MEANS = "peak-above-means"
CHECKPOINT_MEMORY = "checkpoint-memory"
MOUNT_BY_UUID = "mount-by-uuid"
"""The codes of four warnings that are only information, and color no answer."""

UNNAMED = "(no name)"
"""The subject of a warning about a new object, whose form is checked before a name was entered."""


class Severity(enum.Enum):
    """Whether a problem refuses the request (a blocker) or is only a warning."""

    BLOCKER = "blocker"
    WARNING = "warning"


class Problem(msgspec.Struct, frozen=True):
    """One problem. `message` says what is wrong with which object and why, and `remedy` what to do.

    It refuses the request, unless it's a `WarningProblem`.
    """

    code: str
    message: str
    remedy: str = ""
    subject: str = ""
    """The name of the object that it's about. Only a refusal may have none: it's about the request as a whole."""
    margin: MarginKey | None = None
    """The resource and the object that it warns of, if the row Afterward can speak of the same."""
    severity: ClassVar[Severity] = Severity.BLOCKER

    def __str__(self) -> str:
        return f"{self.message} {self.remedy}".rstrip()

    @property
    def condition_code(self) -> str:
        """The code by which a job's conditions know the problem. An unknown has that of the problem it leaves open."""
        return self.code


class WarningProblem(Problem, frozen=True, kw_only=True):
    """A problem that doesn't refuse the request. Its code and its subject tell it from every other warning."""

    subject: str
    """The name of the VM, node, volume, disk or network that it's about, or else that of the cluster."""
    severity: ClassVar[Severity] = Severity.WARNING

    def __post_init__(self) -> None:
        if not self.code or not self.subject:
            raise ValueError(f"A warning needs a code and a subject: {self.message}")


class KnownFault(WarningProblem, frozen=True):
    """A finding of Health endangers the request. The code is the finding's kind, and the subject its first object."""


class GrowthOfOthers(WarningProblem, frozen=True):
    """A place is overcommitted, although the job's own disks fit at their full size. That colors no answer."""


class StopsScript(WarningProblem, frozen=True):
    """The lab carries the request out, but its script will stop on the real cluster. That makes the answer red."""


def warning(code: str, message: str, remedy: str = "", *, subject: str, margin: MarginKey | None = None) -> Problem:
    """Return a problem that doesn't refuse the request."""
    return WarningProblem(code, message, remedy, subject=subject or UNNAMED, margin=margin)


def as_warning(problem: Problem, subject: str) -> Problem:
    """Return a refusal as a warning about `subject`, for a request that it doesn't stop. A warning stays as it is."""
    if isinstance(problem, WarningProblem):
        return problem
    return warning(problem.code, problem.message, problem.remedy, subject=subject, margin=problem.margin)


def as_refusal(problem: Problem) -> Problem:
    """Return a warning as a refusal, for a request that mustn't take its risk."""
    return Problem(problem.code, problem.message, problem.remedy, problem.subject, problem.margin)


def space_warning(cluster: Cluster, place: StoragePlace, message: str, remedy: str, code: str = LITTLE_ROOM) -> Problem:
    """Return a warning on the space of a place."""
    margin = MarginKey(StandingQuestion.SPACE, place=place)
    return warning(code, message, remedy, subject=place.name_in(cluster), margin=margin)


def no_cluster_problem(cluster: Cluster, subject: str = "This") -> Problem:
    """Return the refusal of something that a standalone host doesn't have. `subject` begins the sentence."""
    return Problem(NEEDS_CLUSTER, f"{subject} needs a cluster, and {cluster.name} is a standalone host.")


def blockers(problems: tuple[Problem, ...]) -> tuple[Problem, ...]:
    """Return the problems that keep the lab from carrying out the request. Also see `is_refused`."""
    if not problems:
        return ()
    return tuple(
        problem for problem in problems if problem.severity is Severity.BLOCKER or problem.code == NOT_SIMULATED
    )


def is_refused(problems: Iterable[Problem]) -> bool:
    """Return whether the answer is no. To a request that is only `NOT_SIMULATED`, it's unknown."""
    return any(problem.severity is Severity.BLOCKER for problem in problems)


def why_not_simulated(problems: Iterable[Problem]) -> Problem | None:
    """Return the warning `NOT_SIMULATED`, if a request has it. It then has no other problem."""
    return next((problem for problem in problems if problem.code == NOT_SIMULATED), None)


def is_unknown(problem: Problem) -> bool:
    """Return whether a warning says that a deciding fact isn't known, and not that something is wrong."""
    return problem.code in UNKNOWN_CODES and problem.severity is Severity.WARNING


def are_temporary(problems: tuple[Problem, ...]) -> bool:
    """Return whether all these problems go away when the tasks in progress have ended."""
    return all(problem.code in TEMPORARY_CODES for problem in problems)


def capitalized(text: str) -> str:
    """Return the text with a capital first letter, to begin a sentence with it."""
    return text[:1].upper() + text[1:]


def held_by(cluster: Cluster, vm: VirtualMachine) -> TaskId | None:
    """Return the task that uses a VM, so that other requests have to wait. None: the VM is free.

    Merging the files of deleted snapshots yields to any request, and continues afterwards.
    """
    task = cluster.task_of(vm)
    if task is not None and task.kind is TaskKind.MERGE:
        return None
    return vm.task


_DOING = {
    TaskKind.LIVE_MIGRATION: "is migrating",
    TaskKind.QUICK_MIGRATION: "is migrating",
    TaskKind.MOVE: "is moving to another node",
    TaskKind.START: "is starting",
    TaskKind.SHUT_DOWN: "is shutting down",
    TaskKind.SAVE: "is being saved",
    TaskKind.ADD_DISKS: "is getting another disk",
    TaskKind.SNAPSHOT: "is taking a snapshot",
    TaskKind.MERGE: "is merging disk files",
    TaskKind.IMPORT: "is being imported",
    TaskKind.CLONE: "is being copied",
    TaskKind.CREATE: "is being created",
    TaskKind.FAILOVER: "is failing over",
    TaskKind.APPLY_SNAPSHOT: "is returning to a snapshot",
    TaskKind.STORAGE_MIGRATION: "is moving its storage",
    TaskKind.EXPAND_DISK: "is expanding a disk",
    TaskKind.GUEST_WRITE: "is trying a drive",
    TaskKind.RESTART: "is restarting",
    TaskKind.RESIZE: "is restarting with another size",
    TaskKind.MEMORY_RESTART: "is restarting with other memory settings",
}


def busy_problem(cluster: Cluster, vm: VirtualMachine, task_id: TaskId) -> Problem:
    """Return the problem that a task uses the VM. The remedy is to wait, or to cancel the task if that is possible."""
    task = cluster.tasks.get(task_id)
    doing = "is busy with another operation" if task is None else in_terms_of(cluster.profile, _DOING[task.kind])
    if task is not None and task.kind.is_migration and task.state is TaskState.QUEUED:
        doing = "is waiting to migrate"
    if task is not None and task.phase is Phase.WAITING_FOR_TURN:
        doing = "is waiting to restart"
    cancel = ", or cancel the operation" if task is not None and task.can_cancel else ""
    return Problem("busy", f"{vm.name} {doing}.", f"Wait until the operation has finished{cancel}.")


def san_name(cluster: Cluster, san: SanId) -> str:
    """Return the SAN's name, or other words if the SAN doesn't exist."""
    return name_or(cluster.sans.get(san), f"SAN {san}")


def lun_name(cluster: Cluster, lun: LunId) -> str:
    """Return the LUN's name, or other words if the LUN doesn't exist."""
    return name_or(cluster.luns.get(lun), f"LUN {lun}")


def volume_name(cluster: Cluster, volume: VolumeId) -> str:
    """Return the volume's name, or other words if the volume doesn't exist."""
    return name_or(cluster.volumes.get(volume), f"Volume {volume}")


def name_or(record: VirtualMachine | Node | San | Lun | Volume | None, otherwise: str) -> str:
    """Return the name of a record, or other words if it doesn't exist."""
    return otherwise if record is None else record.name


def vm_names(cluster: Cluster, vms: Sequence[VmId], most: int = 3) -> str:
    """Return names as `A`, `A and B`, or `A, B, C and 5 more`. If some are left out, the lowest priorities are."""
    return list_names(_names_to_list(cluster, vms, most), most)


def by_priority(cluster: Cluster, vms: Iterable[VmId]) -> list[VmId]:
    """Return VMs with the highest priority first, and else by name."""
    # With thousands of VMs, two plain sorts are several times as quick as one by pairs.
    records = sorted(map(cluster.vms.__getitem__, vms), key=attrgetter("name"))
    records.sort(key=attrgetter("priority"), reverse=True)
    return [vm.id for vm in records]


def _names_to_list(cluster: Cluster, vms: Sequence[VmId], most: int) -> list[str]:
    names = [cluster.vms[vm].name for vm in by_priority(cluster, vms)]
    return names if len(names) > most else sorted(names)


def member_names(cluster: Cluster, vms: Sequence[VmId], volumes: Sequence[VolumeId], most: int = 3) -> str:
    """Return the names of VMs and volumes as `A, B and the coordinator of Volume1`."""
    names = _names_to_list(cluster, vms, most)
    return list_names([*names, *(f"the coordinator of {volume_name(cluster, volume)}" for volume in volumes)], most)
