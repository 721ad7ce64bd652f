"""The findings of a health check that somebody has decided to live with."""

from collections.abc import Collection

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.watched_past import VM_OFF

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
    objects: tuple[str, ...] = ()
    """The keys of the objects that the finding had then. It's open again if another one joins. Empty: any objects."""

    def is_about(self, key: str) -> bool:
        """Return whether the risk can cover objects of a finding.

        Health groups many findings of a kind into one whose key is only that kind, and parts them again.
        """
        kind = key.partition(":")[0]
        if key == self.key or not self.objects or kind != self.key.partition(":")[0]:
            return key == self.key
        return kind in (key, self.key, VM_OFF)

    def reaches(self, severity: str) -> bool:
        """Return whether a finding of this severity is no worse than what was accepted."""
        # A damaged file may have any word here, and that must not hide a finding.
        return _SEVERITY_RANKS[severity] <= _SEVERITY_RANKS.get(self.severity, 0)


class AcceptedRisks(msgspec.Struct, frozen=True, omit_defaults=True):
    """All accepted findings of a lab, including those that it doesn't have at present."""

    risks: tuple[AcceptedRisk, ...] = ()

    def of(self, key: str) -> AcceptedRisk | None:
        """Return the accepted risk with this key, if there is one."""
        return self._stored(key) or self._accepted_under_former_key(key)

    def covers(self, key: str, severity: str) -> bool:
        """Return whether a finding was accepted, and hasn't become more serious since."""
        return self.note_for(key, severity) is not None

    def note_for(self, key: str, severity: str, objects: Collection[str] = ()) -> str | None:
        """Return the note with which a finding was accepted. None: it wasn't, or it's worse or has spread since."""
        own = [risk for risk in self.risks if risk.key == key] or filter(None, [self.of(key)])
        for risk in own:
            if risk.reaches(severity) and not (objects and risk.objects):
                return risk.note
        covering = [risk for risk in self.sharing(key, objects) if risk.reaches(severity)]
        if not covering or not {thing for risk in covering for thing in risk.objects}.issuperset(objects):
            return None
        return " ".join(dict.fromkeys(risk.note for risk in covering if risk.note))

    def sharing(self, key: str, objects: Collection[str]) -> list[AcceptedRisk]:
        """Return the risks that were accepted for some of a finding's objects."""
        wanted = set(objects)
        return [risk for risk in self.risks if risk.is_about(key) and not wanted.isdisjoint(risk.objects)]

    def without(self, key: str, objects: Collection[str]) -> AcceptedRisks:
        """Return the risks without what covers a finding. Those on other objects of its kind stay."""
        own = self.of(key)
        kept = []
        for risk in self.risks:
            if objects and risk.objects and risk.is_about(key):
                if others := tuple(thing for thing in risk.objects if thing not in objects):
                    kept.append(replace(risk, objects=others))
            elif risk != own and risk.key != key:
                kept.append(risk)
        return AcceptedRisks(tuple(kept))

    def plus(self, others: AcceptedRisks) -> AcceptedRisks:
        """Return these risks together with those of another place, such as a lab."""
        return AcceptedRisks((*self.risks, *others.risks))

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
