"""Why this computer doesn't get into a cluster. Collecting, following and checking all use these sentences."""

import contextlib
import getpass
import os
from collections.abc import Sequence

from hvgui.cluster.records.gaps import AccessBarrier
from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget, cure_of, remote_target
from hvgui.cluster.values.names import list_names

_MAX_NAMED = 4
_NAMES_OF_THIS_COMPUTER = (".", "localhost", "127.0.0.1", "::1")
_CAUSES = {
    AccessBarrier.DENIED: "Access was denied on {computers}",
    AccessBarrier.NO_RPC: "WMI can't be reached over RPC on {computers}",
    AccessBarrier.NO_REMOTING: "Windows Remote Management (WinRM) isn't responding on {computers}",
    AccessBarrier.UNTRUSTED: "Windows Remote Management (WinRM) can't sign in on {computers}",
}


def is_surely_this_computer(name: str) -> bool:
    """Return whether a name can only mean this computer. One with a domain may be that of a namesake elsewhere."""
    return name.strip().casefold() in _NAMES_OF_THIS_COMPUTER or _is_own_name(name)


def _is_own_name(name: str) -> bool:
    own_name = os.environ.get("COMPUTERNAME", "")
    return bool(own_name) and name.strip().casefold() == own_name.casefold()


def target_named(name: str, *, is_standalone: bool = False) -> ReadTarget:
    """Return what is read under a name. `is_standalone`: it's known to have no cluster."""
    if is_surely_this_computer(name) or _is_own_name(name.partition(".")[0]):
        return ReadTarget.THIS_COMPUTER
    return remote_target(is_standalone=is_standalone)


def barrier_sentences(
    barrier: AccessBarrier, nodes: Sequence[str], target: ReadTarget = ReadTarget.CLUSTER
) -> tuple[str, str]:
    """Return the cause as a clause, and its remedy. Without nodes, it concerns the cluster's own name."""
    computers = list_names(list(nodes), _MAX_NAMED) or ("the cluster" if target is ReadTarget.CLUSTER else "the host")
    return _CAUSES[barrier].format(computers=computers), cure_of(barrier, target)


def account_sentence() -> str:
    """Return which account hvgui runs under, or nothing if the system doesn't tell."""
    with contextlib.suppress(KeyError, ImportError, OSError):
        parts = (os.environ.get("USERDOMAIN"), getpass.getuser())
        account = "\\".join(filter(None, parts))
        return f"hvgui runs as {account}."
    return ""
