"""The result of `Lab.health`, with names instead of IDs. `hvgui health` prints the same."""

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.verdict import StatedVerdict
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.reports.health_report import health_html
from hvgui.lab.batch.earlier_reading import add_earlier
from hvgui.lab.health.check import check_health, first_look_at
from hvgui.lab.messages.errors import LabError
from hvgui.lab.scenarios.toml_tables import suggestion_text
from hvgui.requests.health.report import HealthFinding, HealthReport, HealthSince
from hvgui.simulation.arguments import as_path, as_string
from hvgui.simulation.errors import NotInLabError, WrongRequestError
from hvgui.simulation.records import MAX_ROWS, as_html, as_text
from hvgui.simulation.saving import OwnFiles

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

HealthWatcher = Callable[[float], object]
"""Gets the share that is done, and returns False to cancel."""
FindingsReader = Callable[[tuple["LabHealthFinding", ...]], object]
"""Gets the first findings. It gets no rating, because the absence of findings means nothing yet."""
_HEADS = ("Severity", "Finding", "Consequence")

_REPORTS = OwnFiles()


class LabHealthFinding(msgspec.Struct, frozen=True):
    """One cause of trouble. These are also the keys in the JSON of `hvgui health`."""

    severity: str
    """`critical`, `warning` or `info`."""
    title: str
    consequence: str
    objects: tuple[str, ...]
    """The names of what it is about."""
    fix: str
    """What to do, in one sentence."""
    key: str
    """Identifies the cause in later readings too."""
    can_fix: bool
    """Whether the lab can carry out the fix."""
    accepted: bool
    note: str
    """The note with which the risk was accepted."""
    is_new: bool
    """Whether the reading before didn't have it."""
    vms_affected: int
    days_left: float | None
    """Until the consequence comes by itself, if that is known."""
    details: tuple[str, ...]
    questions: tuple[str, ...] = ()
    """The questions that the finding affects: `failover`, `drain`, `quorum`, `storage`, `site` or `space`."""


class LabRealFinding(msgspec.Struct, frozen=True):
    """A finding of the real cluster that the lab doesn't have. These are also keys in the JSON of `hvgui health`."""

    severity: str
    """In the real cluster."""
    title: str
    consequence: str
    """Empty if only the title was kept with the reading."""
    key: str
    is_milder: bool
    """Whether the lab still has it, with a lower severity."""
    is_later: bool
    """Whether the finding only came with a reading after the lab's own."""


class LabCard(msgspec.Struct, frozen=True):
    """The answer to a standing question, such as what happens if a node fails."""

    key: str
    question: str
    rating: str
    """`good`, `unknown`, `warning` or `bad`."""
    answer: str
    detail: str


class LabHealth:
    """Whether a cluster is all right, and what to fix first."""

    def __init__(self, record: HealthReport, cluster: Cluster) -> None:
        self._record = record
        self._cluster = cluster
        self.verdict: str = record.verdict
        """The answer in one sentence, and another one on findings that are gone only in the lab."""
        self.rating: str = record.rating.name.lower()
        """`good`, `warning` or `bad`. Accepted risks don't count, but findings that are gone only in the lab do."""
        self.rating_in_lab: str = record.rating_in_lab.name.lower()
        """The rating of the lab's own findings: what the real cluster would get with the lab's fixes."""
        self.only_in_lab: tuple[LabRealFinding, ...] = tuple(
            LabRealFinding(real.severity.value, real.title, real.consequence, real.key, real.is_milder, real.is_later)
            for real in record.only_in_lab
        )
        """The real cluster's findings that are gone only in the lab, the worst first, without accepted ones."""
        self.findings: tuple[LabHealthFinding, ...] = tuple(map(for_programs, record.findings))
        """The worst first, and the accepted ones last."""
        self.cards: tuple[LabCard, ...] = tuple(
            LabCard(card.key, card.question, card.rating.name.lower(), card.answer, card.detail)
            for card in record.cards
        )
        self.node_failure: StatedVerdict | None = record.node_failure
        """Whether any one node can fail, which the first card shows."""
        self.since: HealthSince | None = record.since
        """The titles of the findings that are `new` and `gone`, and all `changes`. None: there's no earlier reading."""
        self.checked: tuple[str, ...] = record.checked
        self.not_checked: tuple[str, ...] = record.not_checked
        self.assumed: tuple[str, ...] = record.assumed

    @property
    def is_critical(self) -> bool:
        """Whether a critical finding isn't accepted, also one that is gone only in the lab."""
        return self._record.is_critical

    @property
    def may_be_critical(self) -> bool:
        """Whether the cluster `is_critical`, or an unaccepted gap or unopened disk may hide a critical finding."""
        return self._record.may_be_critical

    def report(self, *, is_as_read: bool = False) -> str:
        """Return the report as HTML. It warns that a lab may differ from the real cluster, unless `is_as_read`."""
        return "".join(health_html(self._record, self._cluster, is_as_read=is_as_read))

    def save_report(self, path: str | Path, *, force: bool = False) -> None:
        """Write the report as one HTML file. Raises OSError.

        Without `force`, it only replaces such a report that this program has saved.
        """
        files = {as_path("path", path): self.report().encode()}
        _REPORTS.save_files(files, privacy_of_cluster(self._cluster), force=force)

    def _rows(self) -> list[tuple[str, ...]]:
        rows: list[tuple[str, ...]] = []
        for finding in self.findings:
            severity = "accepted" if finding.accepted else finding.severity
            rows.append((severity, finding.title, finding.consequence))
        rows += [(f"{real.severity} in the real cluster", real.title, real.consequence) for real in self.only_in_lab]
        return rows

    def __repr__(self) -> str:
        rows = self._rows()
        if rows:
            return f"{as_text(_HEADS, rows[:MAX_ROWS], len(rows))}\n{self.verdict}"
        return self.verdict

    def _repr_html_(self) -> str:
        rows = self._rows()
        return as_html(_HEADS if rows else (), rows[:MAX_ROWS], len(rows), self.verdict)


def health_of(
    world: World, since: Path | None, watch: HealthWatcher | None, on_first_findings: FindingsReader | None
) -> LabHealth:
    """Check a copy of the simulation. Raises LabError or InventoryError."""

    def on_progress(share: float) -> None:
        if watch is not None and watch(share) is False:
            raise LabError("The health check was canceled.")

    copy = world.fork()
    earlier = None if since is None else add_earlier(copy.cluster, since)
    if on_first_findings is not None:
        first = first_look_at(copy, earlier, partial(on_progress, 0.0))
        on_first_findings(tuple(map(for_programs, first.findings)))
    return LabHealth(check_health(copy, on_progress, earlier), copy.cluster)


def finding_in(world: World, finding: LabHealthFinding | str) -> HealthFinding:
    """Return a finding as it is now: the cluster may have changed since it was found, and its fix with it."""
    key = finding.key if isinstance(finding, LabHealthFinding) else as_string("finding", finding, "a finding or a key")
    report = check_health(world)
    current = report.finding(key) or report.finding(key.casefold())
    if current is None:
        keys = [other.key for other in report.findings]
        raise NotInLabError(f"The finding '{key}' wasn't found in this cluster; {suggestion_text(key, keys)}")
    return current


def with_fix(finding: HealthFinding) -> HealthFinding:
    """Return the finding. Raises WrongRequestError if the lab has no requests that fix it."""
    if not finding.fix.requests:
        raise WrongRequestError(f"Can't fix '{finding.title}' in the lab. {finding.fix.advice}")
    return finding


def for_programs(finding: HealthFinding) -> LabHealthFinding:
    """Return a finding with names instead of IDs."""
    return LabHealthFinding(
        severity=finding.severity.value,
        title=finding.title,
        consequence=finding.consequence,
        objects=tuple(subject.name for subject in finding.objects),
        fix=finding.fix.advice,
        key=finding.key,
        can_fix=bool(finding.fix.requests),
        accepted=finding.is_accepted,
        note=finding.accepted or "",
        is_new=finding.is_new,
        vms_affected=finding.vms_affected,
        days_left=finding.days_left,
        details=finding.details,
        questions=tuple(question.value for question in finding.questions),
    )
