"""Finds out whether a computer that doesn't answer for a cluster is a host without one, and then answers in its place.

The rounds and the assembler see such a host as a cluster of one node that has no roles.
"""

from collections.abc import Callable

from msgspec.structs import replace

from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget
from hvgui.cluster.values.error_rows import FailureCause
from hvgui.exchange.inventory.access_errors import target_named
from hvgui.exchange.inventory.format.powershell_json import clean_text
from hvgui.real_cluster.powershell.protocol import Answer, NodeRow, Part, QueryFailure, Rows, ScriptQuestion, ServiceRow
from hvgui.real_cluster.powershell.query_failures import cause_of, failure_for

_NODE_IS_UP = 0
"""The value of MSCluster_Node.State."""


class StandaloneHost:
    """Stands between the questions and the script. For a cluster, it only checks that Hyper-V has answered."""

    def __init__(self, entered_name: str, send: Callable[[ScriptQuestion], None]) -> None:
        self.name = ""
        """The host's own name. Empty: it's a cluster, or that isn't known yet."""
        self.domain = ""
        self.has_cluster_service = False
        """Whether the computer has a disabled Cluster service.

        It's then only a host if the collector finds no clustered VM.
        """
        self.cluster_failure = QueryFailure()
        """Why the computer hasn't answered for a cluster."""
        self.has_no_cluster = False
        """Whether the computer is known to be no node, although its name may not be known."""
        self._entered_name = entered_name
        self._send = send
        self._is_decided = False
        self._open: dict[int, ScriptQuestion] = {}
        self._cluster_answer: Answer | None = None
        """The failed answer to the first question, while that is asked again of a host."""

    @property
    def target(self) -> ReadTarget:
        """What the name that the user has entered stands for, as far as that is known."""
        return target_named(self._entered_name, is_standalone=self.has_no_cluster)

    def send(self, question: ScriptQuestion) -> None:
        """Pass a question on to the script."""
        if self.name:
            question = replace(question, standalone=True)
        if question.part is Part.STATES or (question.part is Part.CLUSTER and (self.name or not self._is_decided)):
            self._open[question.ask] = question
        self._send(question)

    def translated(self, answer: Answer) -> Answer | None:
        """Return an answer as a cluster would give it, or None if its question was sent again."""
        question = self._open.pop(answer.ask, None)
        if question is None:
            return answer
        if question.part is Part.STATES:
            return _checked_states(answer, is_standalone=bool(self.name))
        if self.name:
            return self._as_cluster(answer)
        if self._cluster_answer is not None:
            return self._decide(answer, self._cluster_answer)
        failure = answer.failures.get("Nodes")
        if failure is None or not _has_signed_in(failure):
            self._is_decided = True
            return answer
        self._cluster_answer = answer
        self.cluster_failure = failure
        self.send(replace(question, standalone=True))
        return None

    def _decide(self, answer: Answer, cluster_answer: Answer) -> Answer:
        self._is_decided = True
        self._cluster_answer = None
        rows = answer.rows
        has_own_failure = any(failure.hresult != self.cluster_failure.hresult for failure in answer.failures.values())
        if has_own_failure and not rows.computers and cause_of(self.cluster_failure) is FailureCause.NO_CLASS:
            # It lacks a cluster's classes, so what keeps hvgui from following it is this failure.
            self.has_no_cluster = True
            return replace(answer, rows=Rows())
        # Every Windows has one of the services that are asked for. So without any, the list was withheld.
        if not rows.services or not rows.computers or _may_be_node(rows):
            return cluster_answer
        self.name = clean_text(rows.computers[0].name)
        self.has_no_cluster = True
        self.domain = rows.computers[0].domain
        self.has_cluster_service = _service(rows, "ClusSvc") is not None
        return self._as_cluster(answer)

    def _as_cluster(self, answer: Answer) -> Answer:
        rows = answer.rows
        if not rows.services:
            return answer
        if cause := _obstacle(rows):
            return replace(answer, rows=Rows(), failures={"Services": failure_for(cause)})
        return replace(answer, rows=replace(rows, nodes=(NodeRow(self.name, _NODE_IS_UP),), roles=()))


def _has_signed_in(failure: QueryFailure) -> bool:
    """Return whether the computer itself has answered. Another question after a refused sign-in can lock an account."""
    if failure.is_denied:
        return not failure.may_be_failed_sign_in
    cause = cause_of(failure)
    return not cause.is_unreached and cause is not FailureCause.TIMEOUT


def _service(rows: Rows, name: str) -> ServiceRow | None:
    return next((row for row in rows.services or () if row.name.casefold() == name.casefold()), None)


def _may_be_node(rows: Rows) -> bool:
    service = _service(rows, "ClusSvc")
    return service is not None and (service.started or service.start_mode != "Disabled")


def _obstacle(rows: Rows) -> FailureCause | None:
    """Return why a computer with these services can't be followed as a host."""
    management = _service(rows, "vmms")
    if _may_be_node(rows):
        return FailureCause.JOINED_CLUSTER
    if management is None:
        return FailureCause.NO_HYPER_V
    if not management.started:
        return FailureCause.HYPER_V_STOPPED
    return None


def _checked_states(answer: Answer, *, is_standalone: bool) -> Answer:
    """Without rights, or with its service stopped, Hyper-V gives no rows and no error.

    A computer that merely has no VMs still lists its management service. A host's service is known to run.
    """
    if answer.rows.summaries != () or answer.rows.managers:
        return answer
    cause = FailureCause.NO_HYPER_V_RIGHTS if is_standalone else FailureCause.HYPER_V_STOPPED
    failure = answer.failures.get("Managers") or failure_for(cause)
    return replace(answer, rows=Rows(), failures={"Summaries": failure})
