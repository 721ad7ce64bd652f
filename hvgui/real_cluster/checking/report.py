"""The result of checking a connection, for people and for programs."""

import re
from collections.abc import Callable

import msgspec
from msgspec.structs import replace

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.names import list_names
from hvgui.version import __version__

OnProgress = Callable[[str, float], object]
"""Called several times a second with a text and the share that is done. It may raise an error to cancel the check."""
_PLAIN_ID = re.compile(r"0x[0-9A-F]{8}|(System\.)?([A-Z][a-z]+){2,}")
"""Matches error IDs that are safe to publish. For some errors, PowerShell uses the message, with names, as the ID."""


class ConnectionCheck(msgspec.Struct, frozen=True):
    """One query or comparison. Only `node`, `details` and `error_id` may contain names."""

    node: str
    """The node's name, or the cluster's as the user has entered it."""
    name: str
    is_ok: bool
    result: str
    seconds: float | None = None
    query: str = ""
    details: str = ""
    """Windows' error message, or the names of the affected objects."""
    error_id: str = ""
    missing: str = ""
    """What is lost if the check fails. It completes the sentence "hvgui can't show ..."."""
    remedy: str = ""
    stops_following: bool = False
    """Whether the check's failure keeps hvgui from following the cluster at all."""

    @property
    def sentences(self) -> list[str]:
        """Return what has happened, what follows from it, and what to do."""
        sentences = [self.result, self.details]
        if self.error_id not in self.details:
            sentences.append(f"The error is {self.error_id}.")
        if self.missing:
            sentences.append(f"hvgui can't show {self.missing}.")
        return [sentence for sentence in (*sentences, self.remedy) if sentence]

    @property
    def message(self) -> str:
        """Return all sentences in one line."""
        return " ".join(self.sentences)

    @property
    def time_text(self) -> str:
        """Return how long the query took, or nothing for a comparison."""
        if self.seconds is None:
            return ""
        return f"{self.seconds:.2f} s"


class ConnectionReport(msgspec.Struct, frozen=True):
    """All checks of one connection."""

    cluster: str
    checks: tuple[ConnectionCheck, ...]
    is_simulated: bool = False

    @property
    def failed(self) -> list[ConnectionCheck]:
        """Return the checks that have failed."""
        return [check for check in self.checks if not check.is_ok]

    @property
    def can_follow(self) -> bool:
        """Return whether hvgui can follow the cluster, perhaps without some details."""
        return not any(check.stops_following for check in self.failed)

    @property
    def rating(self) -> Rating:
        """Return the color of the sentence."""
        if not self.can_follow:
            return Rating.BAD
        if self.failed:
            return Rating.WARNING
        return Rating.GOOD

    @property
    def sentence(self) -> str:
        """Return the result as a sentence."""
        cluster = self.cluster
        if self.is_simulated:
            cluster += " (simulated)"
        if not self.failed:
            return f"All {len(self.checks):,} checks of {cluster} passed."
        count = f"{len(self.failed):,} of {len(self.checks):,} checks failed."
        if not self.can_follow:
            return f"hvgui can't follow {cluster}. {count}"
        missing = list(dict.fromkeys(check.missing for check in self.failed if check.missing))
        if len(missing) != 1:
            return f"hvgui can follow {cluster}, but some details will be missing. {count}"
        nodes = dict.fromkeys(check.node for check in self.failed)
        if self.cluster in nodes:
            return f"hvgui can follow {cluster}, but can't show {missing[0]}. {count}"
        return f"hvgui can follow {cluster}, but on {list_names(list(nodes))} it can't show {missing[0]}. {count}"

    def by_node(self) -> dict[str, list[ConnectionCheck]]:
        """Return the checks of the cluster, and then those of each node."""
        grouped: dict[str, list[ConnectionCheck]] = {}
        for check in self.checks:
            grouped.setdefault(check.node, []).append(check)
        return grouped

    def anonymized(self) -> ConnectionReport:
        """Return the report without names. Windows' messages can contain any name, so only error IDs are kept."""
        nodes = [node for node in self.by_node() if node != self.cluster]
        new_names = {node: f"node{number:03}" for number, node in enumerate(nodes, 1)}
        checks = []
        for check in self.checks:
            error_id = check.error_id
            if not _PLAIN_ID.fullmatch(error_id):
                error_id = ""
            checks.append(replace(check, node=new_names.get(check.node, "cluster"), details="", error_id=error_id))
        return replace(self, cluster="cluster", checks=tuple(checks))

    def for_programs(self) -> dict[str, object]:
        """Return the keys that `hvgui follow --help` lists."""
        return {
            "version": __version__,
            "cluster": self.cluster,
            "simulated": self.is_simulated,
            "ok": not self.failed,
            "can_follow": self.can_follow,
            "checks": [_for_programs(check) for checks in self.by_node().values() for check in checks],
        }


def _for_programs(check: ConnectionCheck) -> dict[str, object]:
    return {
        "node": check.node,
        "name": check.name,
        "ok": check.is_ok,
        "message": check.message,
        "seconds": check.seconds,
        "query": check.query or None,
        "error": check.error_id or None,
        "missing": check.missing or None,
        "remedy": check.remedy or None,
    }
