"""What an entry of the catalogue consists of, and the rules that several kinds of fault share."""

import enum
from collections.abc import Callable, Sequence
from functools import partial
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, EndangeredJob, Question, ReportedFault, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.results.severity import HealthSeverity, Urgency
from hvgui.cluster.rules.effects import Effect, RequestAction

MOVES = (Question.FAILOVER, Question.DRAIN)
DRAINS = (Question.DRAIN,)
START_OR_LEAVE = (RequestAction.START, RequestAction.MOVE_AWAY)
START_OR_ARRIVE = (RequestAction.START, RequestAction.MOVE_TO)
USE_OF_FILES = (*START_OR_LEAVE, RequestAction.CHECKPOINT, RequestAction.REWRITE, RequestAction.COPY)
USE_OF_STORAGE = (RequestAction.MOVE_TO, RequestAction.WRITE, RequestAction.REWRITE, RequestAction.COPY)
"""The actions that make a node begin to use a volume, or move much data there."""
WORK_ON_VMS = (*USE_OF_FILES, RequestAction.CONFIGURE)
"""Every job on a VM does one of these."""
JOB_OF_ACTION = {
    RequestAction.START: EndangeredJob.START,
    RequestAction.MOVE_AWAY: EndangeredJob.MIGRATE,
    RequestAction.CHECKPOINT: EndangeredJob.CHECKPOINT,
    RequestAction.REWRITE: EndangeredJob.CHANGE_DISKS,
    RequestAction.ATTACH: EndangeredJob.ADD_DISK,
    RequestAction.COPY: EndangeredJob.EXPORT,
}
"""The actions that a logged error about the files of a VM can endanger."""


def node_of(cluster: Cluster, fault: ReportedFault) -> Node | None:
    """Return the node that a fault names, while it's in the cluster."""
    return next((node for node in cluster.member_nodes if node.name == fault.name), None)


def volume_of(cluster: Cluster, fault: ReportedFault) -> Volume | None:
    """Return the volume that is a fault's part, while it's in the cluster."""
    return next((volume for volume in cluster.volumes.values() if volume.name == fault.part), None)


def has_its_node(cluster: Cluster, fault: ReportedFault) -> bool:
    """Return whether the cluster still has the node of a fault, if that names one."""
    return not fault.name or node_of(cluster, fault) is not None


def always(*_: object) -> bool:
    """Return True, for a fault whose name isn't that of a node."""
    return True


def is_vm_running(cluster: Cluster, fault: ReportedFault) -> bool:
    """Return whether the VM of a fault still runs."""
    return fault.vm is None or cluster.vms[fault.vm].is_running


def has_its_role(cluster: Cluster, fault: ReportedFault) -> bool:
    """Return whether the VM of a fault is still clustered. The lab can't remove other roles."""
    return fault.vm is None or cluster.vms[fault.vm].highly_available


def has_an_adapter(cluster: Cluster, fault: ReportedFault) -> bool:
    """Return whether the VM of a fault still has a network adapter. The fault doesn't say which one it's about."""
    return fault.vm is None or bool(cluster.vms[fault.vm].adapters)


def is_on_its_node(cluster: Cluster, fault: ReportedFault, effect: Effect) -> bool:
    """Return whether an effect involves the node of a fault. A fault of the whole cluster concerns every effect."""
    return not fault.name or any(cluster.nodes[node].name == fault.name for node in effect.nodes)


def logged_lines(_: Cluster, fault: ReportedFault) -> list[str]:
    """Return what the logs have. It can quote Windows, so it's only for details: warnings reach problem reports."""
    return fault.state.splitlines()


class FindingScope(enum.Enum):
    """What gets a finding of its own: each fault, each node, each part such as a service, or the whole cluster."""

    FAULT = enum.auto()
    NODE = enum.auto()
    PART = enum.auto()
    CLUSTER = enum.auto()
    ERROR = enum.auto()
    """Each logged error, with all VMs that have it: see `error_keys.py`."""


class HostTexts(NamedTuple):
    """What a finding says on a standalone host, where its usual text only holds for a cluster. Empty: the usual one."""

    title: str = ""
    consequence: str = ""
    advice: str = ""


class FaultRule(NamedTuple):
    """How faults of one kind, read from a real cluster and not simulated, become findings.

    The three texts can have `{who}` (the nodes and VMs), `{is}` and `{has}` to agree with that, `{parts}`, `{value}`,
    `{count}`, and the fields of the first fault, such as `{fault.state}`. On a standalone host, `{cluster}` is "host",
    and `{events}` is "Events" instead of "Cluster Events". `{cure}` is the first cure for the faults' `cause_key`,
    and `{error}` names a logged error.
    """

    state: BadState
    title: str
    consequence: str
    advice: str
    urgency: Urgency = Urgency.NOW
    each: FindingScope = FindingScope.CLUSTER
    severity: HealthSeverity | Callable[[Cluster, ReportedFault], HealthSeverity] = HealthSeverity.WARNING
    """A finding has the worst of its faults."""
    value: Callable[[Sequence[ReportedFault]], str] | None = None
    """Returns `{value}` for the faults of one finding."""
    unit: str = ""
    """What `amount` counts. `{count}` has it, as in `2 paths`, and the fault with the least comes first."""
    details: Callable[[Cluster, ReportedFault], list[str]] | None = None
    applies: Callable[[Cluster, ReportedFault], bool] = has_its_node
    """Whether the lab still has the fault's object, and hasn't removed its cause. A fault goes with its VM anyway."""
    concerns: Callable[[Cluster, ReportedFault, Effect], bool] = is_on_its_node
    """Whether a fault endangers an effect. That of a VM is only asked about other VMs, if it names a node."""
    is_harmless: Callable[[ReportedFault], bool] = lambda _: False
    """Whether a fault is too slight to endanger anything yet."""
    is_of_volume: bool = False
    """Whether the fault's part is a volume. It then goes with the volume, and only concerns what uses that."""
    network_name: Callable[[ReportedFault], str] = lambda _: ""
    """Returns the cluster network that a fault is about, if any. It then only concerns what is sent over that."""
    can_be_dismissed: bool = False
    """Whether accepting its finding also ends the warnings of jobs. Its part, which is a time, is then in its key, so
    that a later fault is a new finding."""
    in_warning: str = ""
    """The consequence in a job's warning, if Health's own quotes Windows."""
    is_between_vms: bool = False
    """Whether the fault needs two VMs with the same part. A warning on one then names the others too."""
    exposes_vms: bool = False
    """Whether the fault puts all VMs of its nodes at risk."""
    fails_test: bool = False
    """Whether the test in Validate fails although the finding is only a warning."""
    explains: tuple[str, ...] = ()
    """Codes of Validate's findings that can have this cause."""
    on_host: HostTexts = HostTexts()


class HealthCheck(NamedTuple):
    """One thing that Health looks for. Each time that it's there, it becomes a finding."""

    title: str
    finds: tuple[str | FaultRule, ...]
    """The kinds of the check's findings: a rule for a reported fault, or else how the keys begin."""
    needs: tuple[Topic, ...]
    """If the query for one of these fails, a finding may go unseen, and its questions are unknown."""
    validate: str | None
    """The test of Validate that shows its reported faults, and its other findings if they're critical. None: it's
    never critical."""
    changes: tuple[Question, ...] = ()
    """The questions whose answers its findings change."""
    endangers: tuple[RequestAction, ...] = ()
    """A request that does one of these to the objects of a finding warns of it. If the lab simulates the cause,
    the request's own check does that, and may refuse."""
    why_silent: str = ""
    """Why no job warns, in whole sentences. An entry needs this or `endangers`. With both, it's about `silent_kinds`,
    or about the milder cases of its findings."""
    silent_kinds: tuple[str, ...] = ()
    """The check's kinds of findings that endanger nothing, although others do."""
    facts_decide: tuple[RequestAction, ...] | None = None
    """The actions that are unknown if its facts weren't read. None: all that it endangers. The others would be unknown
    in most clusters, for a finding that could only concern them in a few."""
    is_unsimulated: bool = False
    """Whether the lab runs as if the fault weren't there, so that a forecast only holds if it doesn't interfere."""
    told_as: tuple[str, ...] = ()
    """The codes of a request's own problems that say the same, and so replace the warning."""
    foretold_as: tuple[str, ...] = ()
    """The codes with which a check or the assessment announces its findings. A job that causes one says it once."""
    redundancy_kinds: tuple[str, ...] = ()
    """The kinds or whole keys of its findings that only say that less can fail. Taking out a node is meant to cost
    that, so such a job doesn't warn of them."""
    symptom_of: tuple[str, ...] = ()
    """Kinds of findings that can be its cause. A job that warns of one of those doesn't warn of this one too."""
    doubt: str = ""
    """Why those questions are unknown while it has a finding, as a clause with `{names}`. Empty: the simulation
    has the cause, or the plan warns of it."""
    listed_as: str = ""
    """The check's phrase under Checked or Not checked.

    Empty: that of another check, or of a missing fact, stands for it.
    """
    is_of_nodes: bool = False
    """Whether `of the nodes` follows that phrase."""
    reads: Topic | None = None
    """The one of `needs` that only a real cluster has, and that an inventory can lack."""
    remark: str = ""
    """The check's thresholds and limits, for the guide."""
    needs_cluster: bool = False
    """Whether only a failover cluster can have its findings. A standalone host isn't checked for it."""

    @property
    def kinds(self) -> list[str]:
        """Return how the keys of its findings begin."""
        return [kind if isinstance(kind, str) else kind.state.finding_kind for kind in self.finds]

    def endangered_by(self, kind: str) -> tuple[RequestAction, ...]:
        """Return the actions that one kind of its findings endangers."""
        return () if kind in self.silent_kinds else self.endangers


cluster_check = partial(HealthCheck, needs_cluster=True)
"""Returns a check for something that only a failover cluster can have."""
