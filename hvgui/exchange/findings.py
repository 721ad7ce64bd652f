"""Findings: what an import couldn't match, didn't find or had to assume, and where its values come from.

Whenever the import of an inventory works around something, it reports that with the method of `Findings` that has the
right effect on Health:

- `note` and `assumed`: harmless. There is no warning, and nothing in Health.
- `fault`: a fault of the cluster, for which Health has a finding of its own.
- `unsure`: Health's answers on a topic become unknown.
- `missing`: the file lacks something. The table of properties says which topic that affects.
- `ignored`: the same for a value that can't be used.

`doubt` and `loss` have no effect on Health. They are for tables of VMs, which ask the user instead.
"""

import msgspec

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.gaps import GapCause, Topic
from hvgui.cluster.records.sources import Input, Origin

MAX_FINDINGS = 5_000
"""Findings beyond this number are only counted."""

_NAMED = 5
"""How many objects a finding lists by name."""
MEMORY_ASSUMED = "memory-assumed"
PROCESSORS_ASSUMED = "processors-assumed"
"""The codes of the findings about VMs in a table whose memory or processors aren't given."""


class Finding(msgspec.Struct, frozen=True):
    """One finding of an import. `where` names the place in the file or the object, `sentence` describes the problem."""

    severity: Level
    where: str
    sentence: str
    code: str = ""
    """Identifies the kind of finding, if other code needs to recognize it."""

    def __str__(self) -> str:
        return f"{self.where}: {self.sentence}" if self.where else self.sentence


class Uncertainty(msgspec.Struct, frozen=True):
    """A fact that the import had to choose or assume."""

    topic: Topic
    cause: GapCause
    finding: Finding


class Findings:
    """Collects findings. The same assumption about many objects becomes one finding that counts and names them."""

    def __init__(self) -> None:
        self._findings: list[Finding] = []
        self._assumed: dict[str, tuple[Level, str, list[str]]] = {}
        self._dropped_count = 0
        self._origins: dict[tuple[Input, int], Origin] = {}
        self.uncertainties: list[Uncertainty] = []
        self.unreadable: dict[tuple[str, str], None] = {}
        """The place and the name of each property whose value was ignored."""

    def note(self, where: str, sentence: str) -> None:
        """Add a note about something that isn't a problem."""
        self._add(Level.INFORMATION, where, sentence)

    def doubt(self, where: str, sentence: str) -> None:
        """Add a warning: something is missing or contradictory, and another value was assumed."""
        self._add(Level.WARNING, where, sentence)

    def fault(self, where: str, sentence: str) -> None:
        """Add a warning about a fault of the cluster. The lab or its reported faults must have it too."""
        self._add(Level.WARNING, where, sentence)

    def unsure(self, topic: Topic, where: str, sentence: str, severity: Level = Level.WARNING) -> None:
        """Add a warning that makes a topic unknown: for the node or VM that `where` names, or else for all."""
        self._add(severity, where, sentence)
        self.uncertainties.append(Uncertainty(topic, GapCause.UNCLEAR, Finding(severity, where, sentence)))

    def missing(self, where: str, sentence: str, not_checked: Topic | None = None) -> None:
        """Add a warning about something absent. `not_checked`: its topic, if the table of properties finds no gap."""
        self._add(Level.WARNING, where, sentence)
        if not_checked is not None:
            finding = Finding(Level.WARNING, where, sentence)
            self.uncertainties.append(Uncertainty(not_checked, GapCause.NOT_ASKED, finding))

    def ignored(self, where: str, name: str, sentence: str) -> None:
        """Add a warning about a property whose value can't be used."""
        self.doubt(where, sentence)
        self.unreadable[where, name] = None

    def ignored_entry(self, list_place: str, row: int, sentence: str) -> None:
        """Add an error about an entry of a list that can't be used."""
        self._add(Level.ERROR, f"{list_place}[{row}]", sentence)
        where, _, name = list_place.rpartition(".")
        self.unreadable[where, name] = None

    def loss(self, where: str, sentence: str) -> None:
        """Add an error: something was left out."""
        self._add(Level.ERROR, where, sentence)

    def assumed(self, sentence: str, of: str, severity: Level = Level.INFORMATION, code: str = "") -> None:
        """Add an assumption that can apply to many objects. `of` is the object that it applies to this time."""
        if sentence in self._assumed or len(self._assumed) < MAX_FINDINGS:
            self._assumed.setdefault(sentence, (severity, code, []))[2].append(of)
        else:
            self._dropped_count += 1

    def came_from(self, model_input: Input, subject: int, origin: Origin) -> None:
        """Note the origin of an input that wasn't simply read. `subject`: see `rules.knowledge.sources.subject_of`."""
        self._origins[model_input, subject] = origin

    def origin(self, model_input: Input, subject: int) -> Origin | None:
        """Return the origin that was noted last for an input, if any."""
        return self._origins.get((model_input, subject))

    def gathered(self) -> tuple[Finding, ...]:
        """Return all findings, the most serious first."""
        findings = [
            *self._findings,
            *(_combined_finding(sentence, *about) for sentence, about in self._assumed.items()),
        ]
        if self._dropped_count:
            findings.append(Finding(Level.WARNING, "", f"There are {self._dropped_count:,} more findings like this."))
        return tuple(sorted(findings, key=lambda finding: -finding.severity))

    def _add(self, severity: Level, where: str, sentence: str) -> None:
        if len(self._findings) < MAX_FINDINGS:
            self._findings.append(Finding(severity, where, sentence))
        else:
            self._dropped_count += 1


def _combined_finding(sentence: str, severity: Level, code: str, objects: list[str]) -> Finding:
    names = ", ".join(dict.fromkeys(objects[:_NAMED]))
    more = f" and {len(objects) - _NAMED:,} more" if len(objects) > _NAMED else ""
    return Finding(severity, names + more, sentence, code)
