"""Names the cause and the remedy when a cluster can't be read."""

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.records.gaps import AccessBarrier
from hvgui.cluster.rules.knowledge.access_barriers import WORKGROUP_CURE, ReadTarget, cure_of
from hvgui.cluster.values.error_rows import FailureCause
from hvgui.exchange.inventory.access_errors import account_sentence, barrier_sentences, target_named
from hvgui.exchange.inventory.collector import ReadingObstacle, ScriptError
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.powershell_setup import RIGHTS_CURE
from hvgui.exchange.recording.source import AccessRefusal, ConnectionTrouble, TroubleKind
from hvgui.real_cluster.powershell.protocol import BadLine, QueryFailure
from hvgui.real_cluster.powershell.query_failures import (
    cause_of,
    failure_for,
    oldest_windows,
    remedy_for,
    remedy_for_cause,
    windows_reason,
)
from hvgui.real_cluster.powershell.watch_queries import WATCH_QUERIES

_KINDS = {
    ReadingObstacle.NO_POWERSHELL: TroubleKind.NO_POWERSHELL,
    ReadingObstacle.SCRIPTS_BLOCKED: TroubleKind.SCRIPTS_BLOCKED,
    ReadingObstacle.CONSTRAINED: TroubleKind.CONSTRAINED,
    ReadingObstacle.NO_TOOLS: TroubleKind.NO_TOOLS,
    ReadingObstacle.DENIED: TroubleKind.DENIED,
    ReadingObstacle.NOT_FOUND: TroubleKind.NOT_FOUND,
    ReadingObstacle.NO_HYPER_V: TroubleKind.NO_TOOLS,
    ReadingObstacle.NO_HYPER_V_RIGHTS: TroubleKind.DENIED,
}
_CONNECTING = {
    FailureCause.DENIED: (TroubleKind.DENIED, "access was denied"),
    FailureCause.UNKNOWN_NAME: (TroubleKind.NOT_FOUND, "no computer with that name was found"),
    FailureCause.NO_CLASS: (TroubleKind.NOT_FOUND, "that computer isn't part of a failover cluster"),
    FailureCause.NOT_TRUSTED: (
        TroubleKind.NO_REMOTING,
        "Windows Remote Management can't sign in there with your account",
    ),
    FailureCause.NO_CONNECTION: (TroubleKind.NO_REMOTING, "Windows Remote Management isn't responding there"),
    FailureCause.TIMEOUT: (TroubleKind.NO_REMOTING, "it didn't answer in time"),
    FailureCause.TOO_LARGE: (TroubleKind.OTHER, "its answer is over the size limit"),
    FailureCause.OTHER: (TroubleKind.OTHER, "the query of its nodes failed"),
    FailureCause.NO_HYPER_V: (TroubleKind.NO_TOOLS, "Hyper-V isn't installed there"),
    FailureCause.HYPER_V_STOPPED: (TroubleKind.OTHER, "Hyper-V isn't running there"),
    FailureCause.NO_HYPER_V_RIGHTS: (TroubleKind.DENIED, "your account has no rights to Hyper-V there"),
    FailureCause.JOINED_CLUSTER: (TroubleKind.OTHER, "it has become a node of a cluster"),
}
_CONNECTING_REMEDIES = {
    FailureCause.NO_CLASS: "Enter the name of the cluster or of one of its nodes.",
    FailureCause.OTHER: "Check that the Cluster service is running, or enter the name of another node.",
}
_ON_THE_HOST = "For a host without a cluster, you can also run hvgui there as a member of Hyper-V Administrators."
_NO_RETRY = "hvgui doesn't try again until you ask, because failed sign-ins can lock the account."
_NO_RETRY_HERE = "hvgui doesn't try again until you ask."


def trouble_of(
    error: InventoryError, otherwise: TroubleKind, target: ReadTarget = ReadTarget.CLUSTER
) -> ConnectionTrouble:
    """Return the trouble that an error of PowerShell or of the collector means."""
    obstacle = error.obstacle if isinstance(error, ScriptError) else None
    is_remote = target is not ReadTarget.THIS_COMPUTER
    if isinstance(error, ScriptError) and obstacle is ReadingObstacle.NOT_FOUND and is_remote:
        # The collector only runs after the name has answered over WinRM.
        noun = "cluster" if target is ReadTarget.CLUSTER else "host"
        cause = f"Can't read the {noun}'s configuration because it answers on port 5985, but not over RPC."
        cure = cure_of(AccessBarrier.NO_RPC, target)
        return ConnectionTrouble(TroubleKind.NO_REMOTING, f"{cause} {cure} {error.windows_words}".rstrip())
    if isinstance(error, ScriptError) and obstacle is ReadingObstacle.DENIED and target is ReadTarget.HOST:
        # The collector's own message is for a name that may be a cluster's.
        cure = cure_of(AccessBarrier.DENIED, target)
        sentences = ("Can't read the host because access was denied.", account_sentence(), cure, error.windows_words)
        return ConnectionTrouble(TroubleKind.DENIED, " ".join(filter(None, sentences)))
    return ConnectionTrouble(otherwise if obstacle is None else _KINDS[obstacle], str(error))


def connecting_trouble(cluster: str, failure: QueryFailure, target: ReadTarget) -> ConnectionTrouble:
    """Return why the first question about a cluster or a host has failed."""
    cause = cause_of(failure)
    if cause is FailureCause.NO_COLUMN:
        return _with_reason(too_old(cluster, target), failure)
    kind, why, remedy = _explain(cause, target)
    if target is ReadTarget.THIS_COMPUTER and cause is FailureCause.NO_HYPER_V_RIGHTS:
        # Most first clicks on This computer end here, and their user has entered no name.
        cluster = "this computer"
        why = "your account has no rights to Hyper-V"
        remedy = RIGHTS_CURE
    sentences = [f"Can't read {cluster} because {why}."]
    if kind is TroubleKind.DENIED:
        sentences.append(account_sentence())
    sentences.append(remedy)
    if target is ReadTarget.CLUSTER and cause is FailureCause.DENIED:
        sentences += (_ON_THE_HOST, WORKGROUP_CURE)
    if target is ReadTarget.CLUSTER and cause in (FailureCause.NOT_TRUSTED, FailureCause.NO_CONNECTION):
        sentences.append("Importing the cluster also works without it, but reads less.")
    return _with_reason(ConnectionTrouble(kind, " ".join(filter(None, sentences))), failure)


def _explain(cause: FailureCause, target: ReadTarget) -> tuple[TroubleKind, str, str]:
    """Return the kind of trouble, the clause after `because`, and the remedy."""
    kind, why = _CONNECTING[cause]
    remedy = remedy_for_cause(cause, target)
    if target is ReadTarget.CLUSTER:
        if cause is FailureCause.TIMEOUT:
            remedy = remedy_for_cause(FailureCause.NO_CONNECTION, target)  # A firewall drops packets silently.
        return kind, why, remedy or _CONNECTING_REMEDIES[cause]
    if not remedy:
        why = "its WMI has failed a query"
        return TroubleKind.OTHER, why, "Check its WMI with winmgmt /verifyrepository."
    if target is ReadTarget.THIS_COMPUTER and cause.is_unreached:
        return TroubleKind.OTHER, "its WMI doesn't answer", remedy
    if cause is FailureCause.TIMEOUT:
        return TroubleKind.OTHER, why, remedy  # It has answered before, or needs no network.
    return kind, why, remedy


def unlisted_vms_trouble(host: str, failure: QueryFailure, target: ReadTarget) -> ConnectionTrouble:
    """Return why a host that has answered doesn't list its VMs."""
    cause = cause_of(failure)
    if cause is FailureCause.DENIED:
        return _with_reason(connecting_trouble(host, failure_for(FailureCause.NO_HYPER_V_RIGHTS), target), failure)
    if cause is FailureCause.NO_CLASS:
        return _with_reason(too_old(host, target), failure)
    if cause is FailureCause.OTHER:
        remedy = remedy_for(WATCH_QUERIES["Summaries"], failure, target)
        sentence = f"Can't read {host} because the query of its VMs failed. {remedy}"
        return _with_reason(ConnectionTrouble(TroubleKind.OTHER, sentence), failure)
    return connecting_trouble(host, failure, target)


def lost_host(host: str, failure: QueryFailure | None) -> ConnectionTrouble:
    """Return the trouble with a host that has answered before."""
    cause = FailureCause.OTHER if failure is None else cause_of(failure)
    if cause in (FailureCause.NO_HYPER_V, FailureCause.HYPER_V_STOPPED, FailureCause.JOINED_CLUSTER):
        return replace(connecting_trouble(host, failure_for(cause), ReadTarget.HOST), kind=TroubleKind.LOST)
    trouble = ConnectionTrouble(TroubleKind.LOST, f"{host} doesn't answer. hvgui keeps trying.")
    if failure is None or cause.is_unreached:
        return trouble
    return _with_reason(trouble, failure)


def refusal_of(computers: Sequence[str], target: ReadTarget = ReadTarget.CLUSTER) -> AccessRefusal:
    """Return the one message for the computers that have denied access. Without any, the refusal is over."""
    if not computers:
        return AccessRefusal("")
    cause, remedy = barrier_sentences(AccessBarrier.DENIED, computers, target)
    no_retry = _NO_RETRY_HERE if target is ReadTarget.THIS_COMPUTER else _NO_RETRY
    sentences = (f"{cause}.", account_sentence(), no_retry, remedy)
    return AccessRefusal(" ".join(filter(None, sentences)))


def too_old(cluster: str, target: ReadTarget) -> ConnectionTrouble:
    """Return the trouble with computers whose Hyper-V can't list its VMs in one query."""
    if target is not ReadTarget.CLUSTER:
        cause = f"Can't follow {cluster} because that requires {oldest_windows(target)} or later."
        return ConnectionTrouble(TroubleKind.TOO_OLD, f"{cause} Import it into a lab instead.")
    return ConnectionTrouble(
        TroubleKind.TOO_OLD,
        f"Can't follow {cluster} because that requires Windows Server 2016 or later on all nodes. Import the cluster "
        "into a lab instead.",
    )


def lost(cluster: str, failure: QueryFailure | None) -> ConnectionTrouble:
    """Return the trouble with a cluster that has answered before."""
    trouble = ConnectionTrouble(
        TroubleKind.LOST,
        f"No node is answering for {cluster}. Check this computer's network and the Cluster service. "
        "hvgui keeps trying.",
    )
    if failure is None or cause_of(failure).is_unreached:
        return trouble  # Windows' message names the computer that was tried, so each round would report a new trouble.
    return _with_reason(trouble, failure)


def restarting(cluster: str, predicate: str) -> ConnectionTrouble:
    """Return the trouble with a PowerShell that has ended or hangs. `predicate` is like "has stopped responding"."""
    return ConnectionTrouble(
        TroubleKind.POWERSHELL_ENDED, f"The PowerShell that reads {cluster} {predicate}. hvgui is restarting it."
    )


def remedy_without_powershell(name: str) -> str:
    """Return where else a cluster or host can be followed, if this computer has no Windows PowerShell."""
    if target_named(name) is ReadTarget.THIS_COMPUTER:
        return "Run hvgui on a Windows computer with Hyper-V, or try the practice cluster."
    return "Run hvgui on a Windows computer in the cluster's domain, or try the practice cluster."


def bad_line(line: BadLine) -> ConnectionTrouble:
    """Return the trouble with a line that is skipped."""
    return ConnectionTrouble(TroubleKind.BAD_LINE, f"An answer from PowerShell was skipped because it {line.fault}.")


def _with_reason(trouble: ConnectionTrouble, failure: QueryFailure) -> ConnectionTrouble:
    return replace(trouble, sentence=f"{trouble.sentence} {windows_reason(failure)}".rstrip())
