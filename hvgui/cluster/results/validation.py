"""Results of cluster validation."""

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
    NOT_CHECKED = "Not checked"
    """The cluster was imported without the data that the test needs, and what is known shows no trouble."""
    NOT_APPLICABLE = "Not applicable"
    CANCELLED = "Cancelled"


COUNTED_VERDICTS = {
    Verdict.SUCCESS: ("{count} succeeded", "{count} succeeded"),
    Verdict.WARNING: ("{count} has warnings", "{count} have warnings"),
    Verdict.FAILED: ("{count} failed", "{count} failed"),
    Verdict.NOT_CHECKED: ("{count} wasn't checked", "{count} weren't checked"),
    Verdict.NOT_APPLICABLE: ("{count} isn't applicable", "{count} aren't applicable"),
    Verdict.CANCELLED: ("{count} was canceled", "{count} were canceled"),
}
"""The words for a count of tests with each result, singular and plural."""
GRAVEST_FIRST = (
    Verdict.FAILED,
    Verdict.WARNING,
    Verdict.CANCELLED,
    Verdict.NOT_CHECKED,
    Verdict.NOT_APPLICABLE,
    Verdict.SUCCESS,
)
NOT_READ = "not-read"
"""The code of a fact that should have been read: its query failed, or it's essential."""
NOT_COLLECTED = "not-collected"
"""The code of a fact that the import doesn't have, although nothing went wrong."""


ValidatedKind = Literal["node", "vm", "volume", "lun", "san", "network"]


class ValidatedObject(msgspec.Struct, frozen=True, gc=False):
    """Something that a finding is about."""

    kind: ValidatedKind
    name: str
    id: int


class ValidationFinding(msgspec.Struct, frozen=True, omit_defaults=True):
    """A problem that a test found, with the object, the cause and the remedy."""

    verdict: Verdict
    """The result that the finding gives its test. SUCCESS: it is only for information."""
    about: str
    sentence: str
    remedy: str = ""
    code: str = ""
    """The cause, for programs: `firewall-closed`. Tests that find the same cause give the same code."""
    objects: tuple[ValidatedObject, ...] = ()
    """Empty: the whole cluster, or something without an ID."""
    title: str = ""
    """How `sentence` begins, without a full stop. Health shows it above the consequence."""
    consequence: str = ""
    fails_test: bool = False
    """Whether the test fails although the finding is only a warning: nothing stops yet, but a requirement isn't met."""
    severity: str = ""
    """How serious the finding is, as in Health: `critical`, `warning` or `info`. Empty: nothing is wrong."""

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
    """How long the test took, in wall-clock time."""

    @property
    def is_in_doubt(self) -> bool:
        """Return whether the test lacks a fact that should have been read."""
        return any(finding.code == NOT_READ for finding in self.findings)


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
        """Return the worst result of all tests.

        A fact that should have been read may hide a failure, so it counts for more than a warning. What the collector
        never asked for doesn't keep a sound cluster from succeeding.
        """
        counts = self.counts
        if self.is_in_doubt and not (counts[Verdict.FAILED] or counts[Verdict.CANCELLED]):
            return Verdict.NOT_CHECKED
        order = (Verdict.FAILED, Verdict.CANCELLED, Verdict.WARNING, Verdict.SUCCESS, Verdict.NOT_CHECKED)
        return next((verdict for verdict in order if counts[verdict]), Verdict.NOT_APPLICABLE)

    @property
    def is_in_doubt(self) -> bool:
        """Return whether a test lacks a fact that should have been read."""
        return any(result.is_in_doubt for result in self.results)

    @property
    def counts(self) -> Counter[Verdict]:
        """Return how many tests had each result."""
        return Counter(result.verdict for result in self.results)

    @property
    def totals(self) -> str:
        """Return how many tests had each result, in words: `37 succeeded, 2 have warnings`."""
        counts = self.counts
        parts = (
            COUNTED_VERDICTS[verdict][counts[verdict] != 1].format(count=counts[verdict])
            for verdict in Verdict
            if counts[verdict]
        )
        return ", ".join(parts)

    @property
    def conclusion(self) -> str:
        """Return the overall result as a sentence."""
        sentences = {
            Verdict.FAILED: "Some tests failed. Fix the problems before you use this configuration as a cluster.",
            Verdict.WARNING: "The configuration is suitable for a cluster, but review the warnings.",
            Verdict.SUCCESS: "The configuration is suitable for a cluster.",
            Verdict.CANCELLED: "The validation was canceled before all tests were run.",
            Verdict.NOT_CHECKED: "The import has no data for these tests.",
            Verdict.NOT_APPLICABLE: "None of these tests applies to this configuration.",
        }
        if self.counts[Verdict.NOT_CHECKED]:
            sentences[Verdict.WARNING] = "The tests that could be checked found no failures, but review the warnings."
            sentences[Verdict.SUCCESS] = "The tests that could be checked found no problems."
        if self.is_in_doubt:
            sentences[Verdict.NOT_CHECKED] = (
                "It isn't known whether the configuration is suitable, because parts of the cluster weren't read."
            )
        sentence = sentences[self.verdict]
        if self.is_complete:
            return sentence
        return f"{sentence} Only some of the tests were selected. Run all tests for a complete validation."
