"""Names the cause and the remedy when a cluster can't be read."""

from __future__ import annotations

from hvgui.exchange.inventory.collector import ReadingObstacle, ScriptError, obstacle_error
from hvgui.exchange.inventory.format.powershell_json import InventoryError, clean_text
from hvgui.exchange.recording.source import ConnectionTrouble, TroubleKind
from hvgui.real_cluster.powershell.powershell_lines import BadLine, QueryFailure

_KINDS = {
    ReadingObstacle.NO_POWERSHELL: TroubleKind.NO_POWERSHELL,
    ReadingObstacle.SCRIPTS_BLOCKED: TroubleKind.SCRIPTS_BLOCKED,
    ReadingObstacle.CONSTRAINED: TroubleKind.CONSTRAINED,
    ReadingObstacle.NO_TOOLS: TroubleKind.NO_TOOLS,
    ReadingObstacle.DENIED: TroubleKind.DENIED,
    ReadingObstacle.NOT_FOUND: TroubleKind.NOT_FOUND,
}
_NAME_NOT_RESOLVED = (0x803381B9, 0x80070035)
_NOT_TRUSTED = (0x803380E4, 0x8033810C, 0x803381BB)
_WINRM_FACILITY = 0x8033
_INVALID_NAMESPACE, _INVALID_CLASS, _INVALID_QUERY = 0x8004100E, 0x80041010, 0x80041017


def trouble_of(error: InventoryError, otherwise: TroubleKind) -> ConnectionTrouble:
    """Return the trouble that an error of PowerShell or of the collector means."""
    obstacle = error.obstacle if isinstance(error, ScriptError) else None
    return ConnectionTrouble(otherwise if obstacle is None else _KINDS[obstacle], str(error))


def connecting_trouble(cluster: str, failure: QueryFailure) -> ConnectionTrouble:
    """Return why the first question about a cluster has failed."""
    number = failure.hresult
    if failure.is_denied or number in _NAME_NOT_RESOLVED:
        obstacle = ReadingObstacle.DENIED if failure.is_denied else ReadingObstacle.NOT_FOUND
        return trouble_of(obstacle_error(cluster, obstacle), TroubleKind.OTHER)
    if number in (_INVALID_NAMESPACE, _INVALID_CLASS):
        return ConnectionTrouble(
            TroubleKind.NOT_FOUND,
            f"Can't read {cluster} because that computer isn't part of a failover cluster. Enter the name of the "
            "cluster or of one of its nodes.",
        )
    if number == _INVALID_QUERY:
        return too_old(cluster)
    if number in _NOT_TRUSTED or failure.category == "AuthenticationError":
        return ConnectionTrouble(
            TroubleKind.NO_REMOTING,
            f"Can't read {cluster} because Windows Remote Management can't sign in there with your account. Enter a "
            "name instead of an IP address, and start hvgui on a computer in the cluster's domain.",
        )
    if number >> 16 == _WINRM_FACILITY or failure.category in ("ConnectionError", "OperationTimeout"):
        return ConnectionTrouble(
            TroubleKind.NO_REMOTING,
            f"Can't read {cluster} because Windows Remote Management isn't responding there. Check the name, allow "
            "port 5985 through the firewall, and run Enable-PSRemoting on each node.",
        )
    return ConnectionTrouble(
        TroubleKind.OTHER,
        f"Can't read {cluster}: {_message(failure)}. Check that the Cluster service is running, or enter the name of "
        "another node.",
    )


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
        return trouble_of(obstacle_error(cluster, ReadingObstacle.DENIED), TroubleKind.DENIED)
    return ConnectionTrouble(
        TroubleKind.LOST,
        f"No node is answering for {cluster}. Check this computer's network and the Cluster service. "
        "hvgui keeps trying.",
    )


def restarting(cluster: str, what: str) -> ConnectionTrouble:
    """Return the trouble with a PowerShell that has ended or hangs."""
    return ConnectionTrouble(
        TroubleKind.POWERSHELL_ENDED, f"The PowerShell that reads {cluster} {what}. hvgui is restarting it."
    )


def bad_line(line: BadLine) -> ConnectionTrouble:
    """Return the trouble with a line that is skipped."""
    return ConnectionTrouble(TroubleKind.BAD_LINE, f"An answer from PowerShell was skipped because it {line.fault}.")


def _message(failure: QueryFailure) -> str:
    return clean_text(failure.message, 300).rstrip(". ") or "Windows gave no reason"
