"""The result of a health check: findings with their fixes, the cards, what was checked, and what is new.

The Health tab, `hvgui health`, its report and `Lab.health` show these records, and have no sentences of their own.
"""

from collections.abc import Sequence
from typing import Literal

import msgspec

from hvgui.cluster.records.gaps import Question, Topic
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity, Urgency
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.results.verdict import (
    StatedVerdict,
)
from hvgui.cluster.results.what_if import WhatIfCase
from hvgui.cluster.rules.effects import RequestAction
from hvgui.cluster.rules.health.catalogue import check_of, kind_in_table
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.requests.core.request import Request

ObjectKind = Literal["cluster", "node", "vm", "checkpoint", "volume", "lun", "san", "pool", "drive", "network"]


class HealthObject(msgspec.Struct, frozen=True, gc=False):
    """Something that a finding is about."""

    kind: ObjectKind
    name: str
    id: int = 0
    """The object's ID in the lab. For a checkpoint that of its VM, and for a drive that of its node."""
    part: int = 0
    """The ID of the checkpoint, or the number of the drive."""


class HealthFix(msgspec.Struct, frozen=True):
    """What to do about a finding."""

    advice: str
    """One sentence, verb first. If there are requests, it says what they do."""
    label: str = ""
    """For the button that makes the requests. Empty if there are none."""
    requests: tuple[Request, ...] = ()
    """The fix's requests, made in this order at the same moment, as one step of undo. None: the lab can't do it."""
    question: str = ""
    """What to confirm first, because the fix rests on a guess or gives something up. Empty: nothing."""


class HealthFinding(msgspec.Struct, frozen=True):
    """One cause, however many checks it trips."""

    key: str
    """Identifies the cause in later readings too: its kind, and the name of its object: `volume-full:csv3`."""
    severity: HealthSeverity
    title: str
    """The cause, without a full stop."""
    consequence: str
    objects: tuple[HealthObject, ...]
    """The one to show comes first."""
    fix: HealthFix
    urgency: Urgency = Urgency.SOMEDAY
    vms_affected: int = 0
    days_left: float | None = None
    """Until the consequence comes by itself, if readings or history tell."""
    details: tuple[str, ...] = ()
    """Further sentences, for when the finding is selected."""
    accepted: str | None = None
    """The note with which the risk was accepted, which can be empty. None: it wasn't accepted."""
    is_new: bool = False
    """Whether the reading before didn't have it."""
    explains: tuple[str, ...] = ()
    """Codes of Validate's findings that can have this cause. They then get no finding of their own."""
    is_gap: bool = False
    """Whether the finding is about a fact that wasn't read."""
    questions: tuple[Question, ...] = ()
    """The questions whose answers the finding can change. They come from its entry in the catalogue."""
    endangers_instead: tuple[RequestAction, ...] | None = None
    """For a case that differs from the others of its row, such as a team that has a link left."""
    object_keys: tuple[str, ...] = ()
    """What accepting it would cover, as later readings know those objects. Only findings in a report have them."""

    @property
    def endangers(self) -> tuple[RequestAction, ...]:
        """Return the actions on its objects that get a warning."""
        if self.endangers_instead is not None:
            return self.endangers_instead
        check = check_of(self.key)
        return check.endangered_by(kind_in_table(self.key)) if check else ()

    @property
    def subject(self) -> str:
        """Return the name of the object that a warning of it is about."""
        return self.objects[0].name if self.objects else THE_CLUSTER

    @property
    def vms(self) -> set[VmId]:
        """Return the VMs among its objects."""
        return {VmId(thing.id) for thing in self.objects if thing.kind == "vm"}

    @property
    def sentence(self) -> str:
        """Return the finding's title and consequence as running text."""
        return f"{self.title}. {self.consequence}"

    @property
    def bearing(self) -> str:
        """Return the sentence that names its questions."""
        if not self.questions:
            return "It changes none of Health's answers."
        clauses = [question.clause for question in self.questions]
        return f"It can affect {list_names(clauses, len(clauses))}."

    @property
    def kind(self) -> str:
        """Return the first part of its key."""
        return self.key.partition(":")[0]

    @property
    def is_accepted(self) -> bool:
        """Return whether the risk was accepted."""
        return self.accepted is not None


class RealFinding(msgspec.Struct, frozen=True, gc=False):
    """A finding of the real cluster that its lab doesn't have, because it was only fixed in the lab or came later."""

    key: str
    severity: HealthSeverity
    """In the real cluster."""
    title: str
    consequence: str = ""
    """Empty: only the title was kept with the reading."""
    is_milder: bool = False
    """Whether the lab still has it, with a lower severity."""
    is_later: bool = False
    """Whether the finding only came with a reading after the lab's own."""

    @property
    def kind(self) -> str:
        """Return the first part of its key."""
        return self.key.partition(":")[0]

    @property
    def remark(self) -> str:
        """Return a sentence for a finding that isn't simply gone in the lab."""
        if self.is_later:
            return "It's new in a later reading."
        return "It's less serious in the lab." if self.is_milder else ""


class HealthCard(msgspec.Struct, frozen=True):
    """A card of the Health tab: the answer to one of its fixed questions."""

    key: Literal["node", "drive", "storage", "site", "patch-night", "growth", "memory", "drives", "restart", "backups"]
    question: str
    """`If a node fails`."""
    rating: Rating
    """IN_PROGRESS: only the complete check can tell."""
    answer: str
    """A few words."""
    detail: str = ""
    case: WhatIfCase | None = None
    """The worst case, to show in What if."""
    to_enter: Topic | None = None
    """The fact that the user can enter to get an answer."""
    sentence: str = ""
    """On the card of a node's failure: the whole answer, for a reader who doesn't see the question."""


class SinceLine(msgspec.Struct, frozen=True, gc=False):
    """A few words on changes of one kind."""

    topic: Literal["findings", "outages", "vms", "memory", "storage", "updates", "moves", "other"]
    text: str
    rating: Rating = Rating.UNKNOWN


class HealthSince(msgspec.Struct, frozen=True):
    """What changed in the real cluster between two readings. What was done in the lab doesn't count."""

    collected: str
    """When the earlier one was read, in ISO 8601."""
    title: str
    """`Since 25 November`."""
    lines: tuple[SinceLine, ...]
    """The summary, with findings first."""
    new: tuple[str, ...] = ()
    """The titles of the findings that came."""
    gone: tuple[str, ...] = ()
    changes: tuple[str, ...] = ()
    """A sentence for every change."""


PATCH_NIGHT = "a patch night"
"""How `HealthReport.checked` and `not_checked` name the simulated patch night."""


class HealthReport(msgspec.Struct, frozen=True):
    """Whether a cluster is all right, and what to fix first."""

    cluster: str
    time_ns: int
    findings: tuple[HealthFinding, ...]
    """The worst first, and the accepted ones last."""
    cards: tuple[HealthCard, ...]
    is_complete: bool
    """False: a first look, without the simulated failures and Validate. Findings can still be added."""
    checked: tuple[str, ...] = ()
    """Phrases that follow `Checked:`."""
    not_checked: tuple[str, ...] = ()
    assumed: tuple[str, ...] = ()
    since: HealthSince | None = None
    collected: str = ""
    """When the real cluster was read. Empty: it isn't a real one."""
    only_in_lab: tuple[RealFinding, ...] = ()
    """The real cluster's findings that the lab doesn't have, the worst first. Accepted ones are left out."""
    node_failure: StatedVerdict | None = None
    """Whether any one node can fail, which the first card shows."""
    has_open_question: bool = False
    """Whether a fact that wasn't read could change an answer."""
    is_standalone: bool = False

    @property
    def open_findings(self) -> tuple[HealthFinding, ...]:
        """Return the findings that weren't accepted."""
        return tuple(finding for finding in self.findings if not finding.is_accepted)

    def count(self, severity: HealthSeverity) -> int:
        """Return how many findings of a severity are open."""
        return sum(finding.severity is severity for finding in self.open_findings)

    def finding(self, key: str) -> HealthFinding | None:
        """Return the finding with this key, if there is one."""
        return next((finding for finding in self.findings if finding.key == key), None)

    @property
    def is_critical(self) -> bool:
        """Return whether the lab or the real cluster has a critical finding that isn't accepted."""
        severities = [finding.severity for finding in self.only_in_lab]
        return bool(self.count(HealthSeverity.CRITICAL)) or HealthSeverity.CRITICAL in severities

    @property
    def may_be_critical(self) -> bool:
        """Return whether the cluster is critical, or could be if everything were known.

        A disk file that can't be opened may be lost, whatever reason Windows gives. Accepted findings don't count.
        """
        if any(kind_in_table(finding.key) == "chain-broken" for finding in self.open_findings):
            return True
        unread = (finding for finding in self.open_findings if finding.is_gap and finding.severity.rating.is_trouble)
        return self.is_critical or (self.has_open_question and any(unread))

    @property
    def rating(self) -> Rating:
        """Return the color of `verdict`. A fix that was only tried in the lab doesn't improve it."""
        real = (finding.severity.rating for finding in self.only_in_lab if finding.severity.rating.is_trouble)
        return max((self.rating_in_lab, *real), key=lambda rating: rating.rank)

    @property
    def rating_in_lab(self) -> Rating:
        """Return the color of `verdict_in_lab`. It is only good once everything has been checked."""
        for severity in (HealthSeverity.CRITICAL, HealthSeverity.WARNING):
            if self.count(severity):
                return severity.rating
        return Rating.GOOD if self.is_complete else Rating.IN_PROGRESS

    @property
    def verdict(self) -> str:
        """Return the answer in one sentence, followed by `about_real_cluster`."""
        return f"{self.verdict_in_lab} {self.about_real_cluster}".strip()

    @property
    def verdict_in_lab(self) -> str:
        """Return what the lab's own findings add up to."""
        if self.only_in_lab:
            return f"In the lab, {self._summary()}"
        return self._summary()

    @property
    def about_real_cluster(self) -> str:
        """Return how many findings the real cluster has that the lab doesn't. Empty: none."""
        gone = [finding for finding in self.only_in_lab if not finding.is_later]
        later = [finding for finding in self.only_in_lab if finding.is_later]
        sentences = []
        if gone:
            state = "gone or milder" if any(finding.is_milder for finding in gone) else "gone"
            verb = plural(len(gone), "is", "are")
            noun = "host" if self.is_standalone else "cluster"
            sentences.append(f"{_findings_text(gone)} {verb} {state} only in the lab, not in the real {noun}.")
        if later:
            sentences.append(f"A later reading has {_findings_text(later)} that the lab doesn't have.")
        return " ".join(sentences)

    @property
    def caveat(self) -> str:
        """Return the warning for other answers about this lab, if it differs from the real cluster in its findings."""
        if not self.only_in_lab:
            return ""
        caveat = f"This is the lab's answer. {self.about_real_cluster}"
        if len(self.only_in_lab) == 1:
            return f"{caveat.removesuffix('.')}: {self.only_in_lab[0].title}."
        return caveat

    def _summary(self) -> str:
        parts = _nonzero_counts(
            (self.count(HealthSeverity.CRITICAL), "critical finding"), (self.count(HealthSeverity.WARNING), "warning")
        )
        if parts:
            so_far = "" if self.is_complete else " so far"
            return f"{self.cluster} has {' and '.join(parts)}{so_far}."
        if not self.is_complete:
            return f"{self.cluster} is being checked."
        accepted_count = len(self.findings) - len(self.open_findings)
        parts = _nonzero_counts((self.count(HealthSeverity.INFO), "smaller finding"), (accepted_count, "accepted risk"))
        summary = f"{self.cluster} has no findings"
        if parts:
            summary = f"{self.cluster} has only {' and '.join(parts)}"
        if PATCH_NIGHT in self.not_checked:
            return f"{summary}, but a patch night wasn't checked."
        if self.is_standalone and any(card.rating is Rating.UNKNOWN for card in self.cards):
            return f"{summary}, but not everything could be checked."
        if parts or self.only_in_lab:
            return f"{summary}."
        return f"{self.cluster} has no findings in what was checked."


def _nonzero_counts(*counts: tuple[int, str]) -> list[str]:
    """Return texts such as `2 warnings` for pairs of a count and a singular noun, leaving out counts of 0."""
    return [f"{count:,} {plural(count, noun, noun + 's')}" for count, noun in counts if count]


def _findings_text(findings: Sequence[RealFinding]) -> str:
    critical = sum(finding.severity is HealthSeverity.CRITICAL for finding in findings)
    noun = plural(len(findings), "finding", "findings")
    if critical == len(findings):
        return f"{critical:,} critical {noun}"
    if critical:
        return f"{len(findings):,} {noun} ({critical:,} critical)"
    return f"{len(findings):,} {noun}"


class FixFigure(msgspec.Struct, frozen=True, gc=False):
    """A value before or after a fix, as one line of a `FixTrial`."""

    label: str
    """`Now`, `After the fix`."""
    text: str
    rating: Rating
    share: float | None = None
    """How much of a bar to fill, 0 to 1. None: there is no bar."""


class FixTrial(msgspec.Struct, frozen=True):
    """The result of trying a fix on a copy of the lab."""

    key: str
    before: FixFigure
    after: FixFigure
    is_fixed: bool
    """Whether the finding is gone afterwards."""
    seconds: float = 0.0
    """How long the fix takes in the lab."""
    also_fixed: tuple[str, ...] = ()
    """The titles of other findings that go with it."""
    caused: tuple[str, ...] = ()
    """The titles of findings that are new afterwards."""
    refused: str = ""
    """Why the fix can't be done now."""
    time_range: TimeRange | None = None
    """The range of `seconds` in the real cluster, if they depend on a speed that is a guess."""
