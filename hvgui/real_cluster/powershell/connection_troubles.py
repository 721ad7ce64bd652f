"""Names the cause and the remedy when a cluster can't be read."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.exchange.inventory.collector import ReadingObstacle, ScriptError
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.source import ConnectionTrouble, TroubleKind
from hvgui.real_cluster.powershell.lines import BadLine, QueryFailure
from hvgui.real_cluster.powershell.query_failures import REMEDIES, FailureCause, cause_of, windows_reason

_KINDS = {
    ReadingObstacle.NO_POWERSHELL: TroubleKind.NO_POWERSHELL,
    ReadingObstacle.SCRIPTS_BLOCKED: TroubleKind.SCRIPTS_BLOCKED,
    ReadingObstacle.CONSTRAINED: TroubleKind.CONSTRAINED,
    ReadingObstacle.NO_TOOLS: TroubleKind.NO_TOOLS,
    ReadingObstacle.DENIED: TroubleKind.DENIED,
    ReadingObstacle.NOT_FOUND: TroubleKind.NOT_FOUND,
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
}
_CONNECTING_REMEDIES = REMEDIES | {
    FailureCause.NO_CLASS: "Enter the name of the cluster or of one of its nodes.",
    FailureCause.TIMEOUT: REMEDIES[FailureCause.NO_CONNECTION],
    FailureCause.OTHER: "Check that the Cluster service is running, or enter the name of another node.",
}
RPC_REMEDY = "Allow TCP port 135 and the dynamic RPC ports through the firewall of each node, or run hvgui on a node."


def trouble_of(error: InventoryError, otherwise: TroubleKind) -> ConnectionTrouble:
    """Return the trouble that an error of PowerShell or of the collector means."""
    obstacle = error.obstacle if isinstance(error, ScriptError) else None
    if isinstance(error, ScriptError) and obstacle is ReadingObstacle.NOT_FOUND:
        # The collector only runs after the name has answered over WinRM.
        cause = "Can't read the cluster's configuration because it answers on port 5985, but not over RPC."
        return ConnectionTrouble(TroubleKind.NO_REMOTING, f"{cause} {RPC_REMEDY} {error.windows_words}".rstrip())
    return ConnectionTrouble(otherwise if obstacle is None else _KINDS[obstacle], str(error))


def connecting_trouble(cluster: str, failure: QueryFailure) -> ConnectionTrouble:
    """Return why the first question about a cluster has failed."""
    cause = cause_of(failure)
    if cause is FailureCause.NO_COLUMN:
        return _with_reason(too_old(cluster), failure)
    kind, why = _CONNECTING[cause]
    sentence = f"Can't read {cluster} because {why}. {_CONNECTING_REMEDIES[cause]}"
    return _with_reason(ConnectionTrouble(kind, sentence), failure)


def too_old(cluster: str) -> ConnectionTrouble:
    """Return the trouble with nodes whose Hyper-V can't list its VMs in one query."""
    return ConnectionTrouble(
        TroubleKind.TOO_OLD,
        f"Can't follow {cluster} because that requires Windows Server 2016 or later on all nodes. Import the cluster "
        "into a lab instead.",
    )


def lost(cluster: str, failure: QueryFailure | None) -> ConnectionTrouble:
    """Return the trouble with a cluster that has answered before."""
    if failure is not None and failure.is_denied:
        return connecting_trouble(cluster, failure)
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


def bad_line(line: BadLine) -> ConnectionTrouble:
    """Return the trouble with a line that is skipped."""
    return ConnectionTrouble(TroubleKind.BAD_LINE, f"An answer from PowerShell was skipped because it {line.fault}.")


def _with_reason(trouble: ConnectionTrouble, failure: QueryFailure) -> ConnectionTrouble:
    return replace(trouble, sentence=f"{trouble.sentence} {windows_reason(failure)}".rstrip())
