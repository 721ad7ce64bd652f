"""Sums up the sources of a cluster's inputs in the few lines of "Data sources"."""

from collections import Counter
from collections.abc import Iterator, Sequence

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.past_readings import Reading
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.inventory.comparing.summary import findings_of
from hvgui.gui.features.health.side_panels import BasisLine
from hvgui.gui.model.labels.sources import SourceMark
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.core.problems import capitalized
from hvgui.requests.health.report import HealthReport

_CONFIGURATION = (
    *(Input.VM_MEMORY, Input.VM_PROCESSORS, Input.DISK_SIZES, Input.NODE_MEMORY, Input.NODE_PROCESSORS),
    *(Input.VOLUME_SIZE, Input.LINK_SPEED, Input.RELEASE),
)
_TOPICS = {
    "Configuration": _CONFIGURATION,
    "VM loads": (Input.CPU_LOAD, Input.MEMORY_DEMAND),
    "Host reserve": (Input.HOST_RESERVE,),
    "Migration speed": (Input.MIGRATION_SPEED,),
    "Storage speed": (Input.STORAGE_SPEED,),
    "Clients": (Input.CLIENTS,),
}
_IMPORT_NOTES = {
    Level.ERROR: ("{count} item skipped", "{count} items skipped", Rating.BAD),
    Level.WARNING: ("{count} warning", "{count} warnings", Rating.WARNING),
    Level.INFORMATION: ("{count} assumption", "{count} assumptions", Rating.UNKNOWN),
}
_BY_DOUBT = (Source.READ, Source.MEASURED, Source.ENTERED, Source.ESTIMATED, Source.ASSUMED)


def import_lines(reading: Reading | None) -> Iterator[BasisLine]:
    """Yield the line that leads to the findings of the import, if it had any. It counts the most serious ones."""
    try:
        findings = () if reading is None else findings_of(reading)
    except ValueError:
        yield BasisLine(tr("Import"), tr("Damaged"), Rating.BAD, "", "import notes")
        return
    if levels := Counter(finding.severity for finding in findings):
        singular, plural, tone = _IMPORT_NOTES[max(levels)]
        explanation = tr("Lists what the import couldn't read, had to assume or has noticed.")
        yield BasisLine(tr("Import"), counted(levels[max(levels)], singular, plural), tone, explanation, "import notes")


def input_lines(
    marks: Sequence[SourceMark], gaps: Sequence[str] = (), last_known: Sequence[str] = ()
) -> Iterator[BasisLine]:
    """Yield a line for each topic. It names the most doubtful source, and leads to where that is corrected.

    `gaps`: a clause for each part of the configuration that wasn't read. `last_known`: a sentence for each old one.
    """
    for title, inputs in _TOPICS.items():
        is_configuration = inputs is _CONFIGURATION
        topic_marks = [mark for mark in marks if mark.what in inputs]
        if not topic_marks:
            continue
        worst = max(topic_marks, key=lambda mark: _BY_DOUBT.index(mark.source))
        is_mixed = worst.source.is_guess and not all(mark.source.is_guess for mark in topic_marks)
        source = tr(f"Partly {worst.source.value}" if is_mixed else worst.source.value.capitalize())
        counts = {kind: ", ".join(mark.text for mark in topic_marks if mark.what is kind) for kind in inputs}
        explanation = "\n".join(f"{tr(kind.title)}: {text}" for kind, text in counts.items() if text)
        opens = worst.opens and (len(topic_marks) == 1 or worst.source.is_guess) and not is_configuration
        tone = Rating.WARNING if worst.source.is_guess else Rating.GOOD
        if is_configuration and last_known:
            explanation = "\n".join((*last_known, explanation))
            if tone is Rating.GOOD:
                source = tr("Partly old")
                tone = Rating.WARNING
        if is_configuration and gaps:
            source = tr("Partly assumed") if tone is Rating.GOOD else source
            tone = Rating.WARNING
            explanation = "\n".join((*(f"{capitalized(clause)}." for clause in gaps), explanation))
        yield BasisLine(tr(title), source, tone, explanation, "correct" if opens else "inputs", worst)


def check_lines(report: HealthReport) -> Iterator[BasisLine]:
    """Yield how much the check covers, assumes and leaves out."""
    for title, phrases, tone in (
        ("Checked", report.checked, Rating.GOOD),
        ("Assumed", report.assumed, Rating.WARNING),
        ("Not checked", report.not_checked, Rating.UNKNOWN),
    ):
        if phrases:
            count = counted(len(phrases), "{count} item", "{count} items")
            yield BasisLine(tr(title), count, tone, "\n".join(map(capitalized, phrases)), "basis")
