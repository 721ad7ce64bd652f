"""The findings of a health check that somebody has decided to live with."""

from __future__ import annotations

import msgspec

POOL_AT_RISK = "pool-at-risk"
NODE_NEEDED = "node-needed"
"""The kind of the finding that no other node may fail while one is away."""
_WORST_FIRST = ("critical", "warning", "info")


class AcceptedRisk(msgspec.Struct, frozen=True, gc=False):
    """One accepted finding."""

    key: str
    """The finding's key, which is the same in later readings."""
    note: str = ""
    severity: str = "critical"
    """The finding's severity when it was accepted. It is open again if it becomes more serious."""


class AcceptedRisks(msgspec.Struct, frozen=True, omit_defaults=True):
    """All accepted findings of a lab, including those that it doesn't have at present."""

    risks: tuple[AcceptedRisk, ...] = ()

    def of(self, key: str) -> AcceptedRisk | None:
        """Return the accepted risk with this key, if there is one."""
        accepted = next((risk for risk in self.risks if risk.key == key), None)
        if accepted is not None:
            return accepted
        # Until 0.6, these were part of the finding on the state of their node or pool, and made that critical.
        kind, _, name = key.partition(":")
        former_key = {NODE_NEEDED: f"node:{name}", POOL_AT_RISK: "pool:degraded"}.get(kind)
        former = self.of(former_key) if former_key else None
        if former is not None and former.severity == _WORST_FIRST[0]:
            return former
        return None

    def covers(self, key: str, severity: str) -> bool:
        """Return whether a finding was accepted, and hasn't become more serious since."""
        risk = self.of(key)
        return risk is not None and risk.severity in _WORST_FIRST[: _WORST_FIRST.index(severity) + 1]
