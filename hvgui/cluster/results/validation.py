"""Results of cluster validation."""

from __future__ import annotations

import enum
from collections import Counter
from typing import Literal

import msgspec


class Category(enum.Enum):
    """The groups of tests, with the names and in the order of Failover Cluster Manager."""

    INVENTORY = "Inventory"
    NETWORK = "Network"
    STORAGE = "Storage"
    SYSTEM = "System Configuration"
    CLUSTER = "Cluster Configuration"


class Verdict(enum.Enum):
    """The result of a test."""

    SUCCESS = "Success"
    WARNING = "Warning"
    FAILED = "Failed"
    NOT_APPLICABLE = "Not applicable"
    CANCELLED = "Cancelled"


COUNTED_VERDICTS = {
    Verdict.SUCCESS: ("{count} succeeded", "{count} succeeded"),
    Verdict.WARNING: ("{count} has warnings", "{count} have warnings"),
    Verdict.FAILED: ("{count} failed", "{count} failed"),
    Verdict.NOT_APPLICABLE: ("{count} isn't applicable", "{count} aren't applicable"),
    Verdict.CANCELLED: ("{count} was canceled", "{count} were canceled"),
}
"""The words for a count of tests with each result, singular and plural."""
GRAVEST_FIRST = (Verdict.FAILED, Verdict.WARNING, Verdict.CANCELLED, Verdict.NOT_APPLICABLE, Verdict.SUCCESS)


ValidatedKind = Literal["node", "vm", "volume", "lun", "san", "network"]


class ValidatedObject(msgspec.Struct, frozen=True, gc=False):
    """Something that a finding is about."""

    kind: ValidatedKind
    name: str
    id: int


class ValidationFinding(msgspec.Struct, frozen=True, omit_defaults=True):
    """A problem that a test found, with the object, the cause and the remedy."""

    verdict: Verdict
    """SUCCESS: good to know, nothing is wrong."""
    about: str
    sentence: str
    remedy: str = ""
    code: str = ""
    """The cause, for programs: `firewall-closed`. Tests that find the same cause give the same code."""
    objects: tuple[ValidatedObject, ...] = ()
    """Empty: the whole cluster, or something without an ID."""

    def __str__(self) -> str:
        return f"{self.sentence} {self.remedy}".rstrip()


class Listing(msgspec.Struct, frozen=True):
    """A table that a test produced."""

    heads: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...] = ()


class ValidationResult(msgspec.Struct, frozen=True, omit_defaults=True):
    """One test with its result."""

    id: str
    category: Category
    title: str
    about: str
    """A sentence on what the test checks."""
    verdict: Verdict
    findings: tuple[ValidationFinding, ...] = ()
    listing: Listing | None = None
    seconds: float = 0.0
    """How long it took, in wall-clock time."""


class ValidationReport(msgspec.Struct, frozen=True):
    """The results of a whole validation."""

    cluster: str
    platform: str
    nodes: tuple[str, ...]
    started: str
    """The wall-clock time, in ISO 8601."""
    seconds: float
    lab_time_ns: int
    """The lab time at which the cluster was validated."""
    results: tuple[ValidationResult, ...]
    is_complete: bool = True
    """Whether all tests were selected."""

    @property
    def verdict(self) -> Verdict:
        """Return the worst result of all tests."""
        found = {result.verdict for result in self.results}
        if not found - {Verdict.NOT_APPLICABLE}:
            return Verdict.NOT_APPLICABLE
        order = (Verdict.FAILED, Verdict.CANCELLED, Verdict.WARNING, Verdict.SUCCESS)
        return next(verdict for verdict in order if verdict in found)

    @property
    def counts(self) -> Counter[Verdict]:
        """Return how many tests had each result."""
        return Counter(result.verdict for result in self.results)

    @property
    def totals(self) -> str:
        """Return how many tests had each result, in words: `37 succeeded, 2 have warnings`."""
        counts = self.counts
        found = (COUNTED_VERDICTS[one][counts[one] != 1].format(count=counts[one]) for one in Verdict if counts[one])
        return ", ".join(found)

    @property
    def conclusion(self) -> str:
        """Return the overall result as a sentence."""
        sentences = {
            Verdict.FAILED: "Some tests failed. Fix the problems before you use this configuration as a cluster.",
            Verdict.WARNING: "The configuration is suitable for a cluster, but review the warnings.",
            Verdict.SUCCESS: "The configuration is suitable for a cluster.",
            Verdict.CANCELLED: "The validation was canceled before all tests were run.",
            Verdict.NOT_APPLICABLE: "None of these tests applies to this configuration.",
        }
        partial = (
            ""
            if self.is_complete
            else " Only some of the tests were selected. Run all tests for a complete validation."
        )
        return sentences[self.verdict] + partial
