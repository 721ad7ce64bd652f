"""The base of the classes that put one simulated night into findings. See `findings.py`."""

from collections.abc import Collection

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.maintenance_plan import (
    MaintenanceChoices,
    NightFinding,
    SimulatedNight,
    format_minutes,
)
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.lab.maintenance.candidates import Candidates
from hvgui.lab.maintenance.watching import (
    SimulationWatch,
    Spell,
)


class FindingMaker(Candidates):
    """Holds what is known about one night. Each public method of a subclass yields the findings of one kind."""

    def __init__(
        self, choices: MaintenanceChoices, night: SimulatedNight, watch: SimulationWatch, after: Cluster
    ) -> None:
        super().__init__(watch.before, choices)
        self._night = night
        self._watch = watch
        self._after = after
        """The cluster when maintenance ended. `_cluster` is the one at its start."""

    def _clock(self, time_ns: int) -> str:
        return self._after.calendar.night_time(time_ns, self._night.start_ns)

    def _periods_text(self, spells: Collection[Spell]) -> str:
        """Return when something is wrong: `from 22:03 to 22:31`."""
        first = self._clock(min(spell.first_ns for spell in spells))
        if any(spell.since_ns is not None for spell in spells):
            return f"from {first}, and still when maintenance ends"
        last = self._clock(max(spell.last_ns for spell in spells))
        longest = max(spells, key=lambda spell: spell.total_ns)
        if len(spells) == 1 and longest.total_ns == longest.last_ns - longest.first_ns and first != last:
            return f"from {first} to {last}"
        length = format_minutes(in_seconds(longest.total_ns))
        if len(spells) > 1:
            length = f"up to {length}"
        if first == last:
            return f"for {length} at {first}"
        return f"for {length} in total between {first} and {last}"

    @staticmethod
    def _with_period(finding: NightFinding, spells: Collection[Spell]) -> NightFinding:
        """Return a finding that lasts from the first of these periods to the last."""
        has_ended = all(spell.since_ns is None for spell in spells)
        end_ns = max(spell.last_ns for spell in spells) if has_ended else None
        return replace(finding, start_ns=min(spell.first_ns for spell in spells), end_ns=end_ns)


def it_or_them(vms: Collection[VmId]) -> str:
    """Return the pronoun for some VMs."""
    return "it" if len(vms) == 1 else "them"
