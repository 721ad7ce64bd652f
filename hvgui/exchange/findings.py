"""Findings: what an import couldn't match, didn't find or had to assume, and where its values come from."""

from __future__ import annotations

import msgspec

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.sources import Input, Origin

MAX_FINDINGS = 5_000
"""Findings beyond this number are only counted."""

_NAMED = 5
"""How many objects a finding lists by name."""


class Finding(msgspec.Struct, frozen=True):
    """One finding of an import. `where` names the place in the file or the object, `sentence` describes the problem."""

    severity: Level
    where: str
    sentence: str

    def __str__(self) -> str:
        return f"{self.where}: {self.sentence}" if self.where else self.sentence


class Findings:
    """Collects findings. The same assumption about many objects becomes one finding that counts and names them."""

    def __init__(self) -> None:
        self._found: list[Finding] = []
        self._assumed: dict[str, tuple[Level, list[str]]] = {}
        self._beyond = 0
        self._origins: dict[tuple[Input, int], Origin] = {}
        self._accounted_for: set[str] = set()
        self.unreadable: dict[tuple[str, str], None] = {}
        """The place and the name of each property whose value was ignored."""

    def note(self, where: str, sentence: str) -> None:
        """Add a note about something that isn't a problem."""
        self._add(Level.INFORMATION, where, sentence)

    def doubt(self, where: str, sentence: str) -> None:
        """Add a warning: something is missing or contradictory, and another value was assumed."""
        self._add(Level.WARNING, where, sentence)

    def warn(self, where: str, sentence: str) -> None:
        """Add a warning that isn't among the `other_gaps`: it changes no answer, or Health tells of its subject."""
        self.doubt(where, sentence)
        self.account_for(sentence)

    def account_for(self, sentence: str) -> None:
        """Keep the findings with this sentence out of the `other_gaps`."""
        self._accounted_for.add(sentence)

    def ignored(self, where: str, name: str, sentence: str) -> None:
        """Add a warning about a property whose value can't be used."""
        self.doubt(where, sentence)
        self.unreadable[where, name] = None

    def loss(self, where: str, sentence: str) -> None:
        """Add an error: something was left out."""
        self._add(Level.ERROR, where, sentence)

    def assumed(self, sentence: str, of: str, severity: Level = Level.INFORMATION) -> None:
        """Add an assumption that can apply to many objects. `of` is the object that it applies to this time."""
        if sentence in self._assumed or len(self._assumed) < MAX_FINDINGS:
            self._assumed.setdefault(sentence, (severity, []))[1].append(of)
        else:
            self._beyond += 1

    def came_from(self, what: Input, subject: int, origin: Origin) -> None:
        """Note the origin of an input that wasn't simply read. `subject`: see `rules.sources.subject_of`."""
        self._origins[what, subject] = origin

    def origin(self, what: Input, subject: int) -> Origin | None:
        """Return the origin that was noted last for an input, if any."""
        return self._origins.get((what, subject))

    def gathered(self) -> tuple[Finding, ...]:
        """Return all findings, the most serious first."""
        found = [*self._found, *(_many(sentence, *about) for sentence, about in self._assumed.items())]
        if self._beyond:
            found.append(Finding(Level.WARNING, "", f"There are {self._beyond:,} more findings like this."))
        return tuple(sorted(found, key=lambda finding: -finding.severity))

    def other_gaps(self) -> list[Finding]:
        """Return the warnings and errors that nothing else accounts for."""
        serious = (finding for finding in self.gathered() if finding.severity >= Level.WARNING)
        return [finding for finding in serious if finding.sentence not in self._accounted_for]

    def _add(self, severity: Level, where: str, sentence: str) -> None:
        if len(self._found) < MAX_FINDINGS:
            self._found.append(Finding(severity, where, sentence))
        else:
            self._beyond += 1


def _many(sentence: str, severity: Level, objects: list[str]) -> Finding:
    names = ", ".join(dict.fromkeys(objects[:_NAMED]))
    more = f" and {len(objects) - _NAMED:,} more" if len(objects) > _NAMED else ""
    return Finding(severity, names + more, sentence)
