"""The findings of a health check that somebody has decided to live with."""

import msgspec

POOL_AT_RISK = "pool-at-risk"
NODE_NEEDED = "node-needed"
"""The kind of the finding that no other node may fail while one is away."""
_SEVERITY_RANKS = {"info": 1, "warning": 2, "critical": 3}
"""A rank for each value of `HealthSeverity`, which records can't import. The more serious one is greater."""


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
        return self._stored(key) or self._accepted_under_former_key(key)

    def covers(self, key: str, severity: str) -> bool:
        """Return whether a finding was accepted, and hasn't become more serious since."""
        return self.note_for(key, severity) is not None

    def note_for(self, key: str, severity: str) -> str | None:
        """Return the note with which a finding was accepted. None: it wasn't, or it has become more serious since."""
        risk = self.of(key)
        if risk is None:
            return None
        # A damaged file may have any word here, and that must not hide a finding.
        accepted_rank = _SEVERITY_RANKS.get(risk.severity, 0)
        if _SEVERITY_RANKS[severity] > accepted_rank:
            return None
        return risk.note

    def _stored(self, key: str) -> AcceptedRisk | None:
        return next((risk for risk in self.risks if risk.key == key), None)

    def _accepted_under_former_key(self, key: str) -> AcceptedRisk | None:
        """Migrate a key: return the stored risk that includes a finding which had no key of its own then.

        Until 0.6, two findings were part of that on the state of their node or pool, and made it critical.
        """
        kind, _, name = key.partition(":")
        if kind == NODE_NEEDED:
            former = self._stored(f"node:{name}")
        elif kind == POOL_AT_RISK:
            former = self._stored("pool:degraded")
        else:
            return None
        if former is None or former.severity != "critical":
            return None
        return former
