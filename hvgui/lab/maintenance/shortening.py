"""The last stage of a plan: tries other choices for the night, and offers those that save time as *shortcuts*.

An *idea* is a changed set of choices, and a *lever* is the setting that it changes. A *price* is a sentence on what
gets worse with it. Begin with `with_shortcuts`.

Each idea is simulated exactly as a plan with its choices would be, so a user then sees the minutes that were promised.
"""

import enum
from collections.abc import Iterator, Mapping, Sequence
from functools import partial

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.storage_pool import RepairSpeed
from hvgui.cluster.releases.profiles import Transport, capabilities
from hvgui.cluster.results.maintenance_plan import (
    Alternative,
    FindingKind,
    MaintenanceChoices,
    MaintenanceForecast,
    NightFinding,
    Shortcut,
    SimulatedNight,
    format_minutes,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.rules.live_migration import transport_of
from hvgui.cluster.rules.storage.pool_capacity import REPAIR_SPEED_FROM
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import nanoseconds
from hvgui.lab.maintenance.choices import usual_order
from hvgui.lab.maintenance.fault_tolerance import least_to_lose, rank_of
from hvgui.lab.maintenance.findings import new_troubles
from hvgui.lab.maintenance.night import Rounds, Tried, try_choices, try_seed
from hvgui.requests.checks.migration.migration_checks import live_migration_limit
from hvgui.requests.checks.nodes.maintenance_checks import FEWER_AT_ONCE, ONE_AT_A_TIME

NOTICEABLE_SECONDS = 120.0
NOTICEABLE_SHARE = 0.01
"""A shortcut saves at least this time, and this share of the night."""
MAX_SIMULTANEOUS = 8
MAX_SIMULTANEOUS_WITH_POOL = 2
"""Migrations share their links with a pool's own traffic, and a simulation doesn't show when they starve it."""
_SMB_BYTES_PER_SECOND = 10e9 / 8
"""Slower adapters are taken to lack RDMA, on which the simulated speed of SMB rests."""
_CERTAIN_SHARE = 0.08
"""A saving of less than this share of the night, without its repairs, has to show with other seeds too."""
_CHECKED_SEEDS = 2
_NOTABLE_MEMORY_SHARE = 0.05
"""A fullest node that uses this much more of its memory is named as a price."""
_NOTABLE_BLACKOUT_FACTOR = 1.5
"""A blackout that is this many times as long is named as a price."""
_MAX_WAYS_OUT = 2
_INTERRUPTS = (FindingKind.DOWNTIME, FindingKind.CLIENTS)


class _Lever(enum.Enum):
    """What a shortcut changes. The mildest comes first."""

    ORDER = enum.auto()
    SIMULTANEOUS = enum.auto()
    TRANSPORT = enum.auto()
    REPAIR_SPEED = enum.auto()
    REPAIR_MEANWHILE = enum.auto()
    STAY = enum.auto()
    AT_ONCE = enum.auto()


_SETTINGS = frozenset((_Lever.SIMULTANEOUS, _Lever.TRANSPORT, _Lever.REPAIR_SPEED))
"""Settings of the cluster. They stay changed after the night, and don't affect which nodes are out or where VMs are."""
_REPAIR_LEVERS = frozenset((_Lever.REPAIR_SPEED, _Lever.REPAIR_MEANWHILE))
_DRASTIC = frozenset((_Lever.STAY, _Lever.AT_ONCE))
"""The levers that change how many nodes the cluster can lose."""


class _Idea(msgspec.Struct, frozen=True):
    """Other choices to try."""

    levers: frozenset[_Lever]
    label: str
    phrase: str
    """The subject of a sentence, in lower case: `migrating with SMB`."""
    choices: MaintenanceChoices
    prices: tuple[str, ...] = ()
    """Sentences on what it costs that a simulation doesn't show."""

    @property
    def subject(self) -> str:
        """Return the phrase as the start of a sentence."""
        return f"{self.phrase[:1].upper()}{self.phrase[1:]}"


def with_shortcuts(cluster: Cluster, forecast: MaintenanceForecast) -> Rounds[MaintenanceForecast]:
    """Add the shortcuts of a night that completes, and sentences on the ideas that didn't help."""
    if forecast.choices.has_failure:
        return forecast
    judge = _Judge(forecast, is_real=is_imported(cluster))
    ideas = list(_ideas(cluster, forecast))
    in_vain = list(_not_worth_trying(forecast.night))
    # First the best idea for each lever.
    yield from judge.simulate(ideas)
    helpful: list[_Idea] = []
    for lever in _Lever:
        lever_ideas = [idea for idea in ideas if lever in idea.levers]
        if not lever_ideas:
            continue
        best = judge.best_of(lever_ideas)
        if best is not None:
            helpful.append(best)
        else:
            in_vain.append(judge.why_not(max(lever_ideas, key=judge.saved)))
    # Small savings must also show with other seeds.
    lucky = yield from judge.lucky(helpful)
    for idea in lucky:
        helpful.remove(idea)
        in_vain.append(f"{idea.subject} saves {judge.saving(idea)} in this run, but not in others.")
    # Then the helpful ideas together.
    combinations = _combinations(forecast.choices, sorted(helpful, key=judge.saved, reverse=True))
    yield from judge.simulate(combinations)
    for combination in combinations:
        best_part = max((part for part in helpful if part.levers < combination.levers), key=judge.saved)
        if judge.objection(combination):
            in_vain.append(judge.why_not(combination))
        elif judge.saved(combination) < judge.saved(best_part) + judge.noticeable_seconds:
            in_vain.append(f"{combination.subject} isn't noticeably quicker than {best_part.phrase} alone.")
        else:
            helpful.append(combination)
    # Finally their prices, for which the nodes that can be lost have to be calculated.
    risky = [idea for idea in helpful if not idea.levers <= _SETTINGS and judge.enough_to_lose(idea)]
    ranks = yield [partial(least_to_lose, choices=idea.choices, enough=judge.enough_to_lose(idea)) for idea in risky]
    least_of = {idea.choices: rank for idea, rank in zip(risky, ranks, strict=True)}
    shortcuts = [judge.shortcut(idea, least_of.get(idea.choices)) for idea in helpful]
    return replace(
        forecast,
        shortcuts=tuple(sorted(shortcuts, key=lambda shortcut: -shortcut.saved_seconds)),
        tried_in_vain=tuple(in_vain),
        findings=tuple(judge.with_ways_to_fit(finding, shortcuts) for finding in forecast.findings),
    )


# What to try


def _ideas(cluster: Cluster, forecast: MaintenanceForecast) -> Iterator[_Idea]:
    """Yield what the cluster's release and hardware allow. Of the values for one lever, the milder comes first."""
    choices, night = forecast.choices, forecast.night
    if _matters(night, NightStep.DRAIN, NightStep.MOVE_BACK):
        yield from _order_ideas(cluster, choices)
        yield from _migration_ideas(cluster, choices)
    if _matters(night, NightStep.REPAIR):
        yield from _repair_ideas(cluster, choices)
    if _matters(night, NightStep.DRAIN, NightStep.MOVE_BACK) and choices.moves_back:
        price = "VMs stay where the drains have put them, so balance the load afterward."
        yield _idea(
            _Lever.STAY, "Don't move VMs back", "not moving VMs back", replace(choices, moves_back=False), price
        )
    if choices.nodes_at_once == 1 and len(choices.nodes) > 1:
        yield _idea(_Lever.AT_ONCE, "Take 2 at once", "taking two nodes at once", replace(choices, nodes_at_once=2))


def _idea(lever: _Lever, label: str, phrase: str, choices: MaintenanceChoices, *prices: str) -> _Idea:
    return _Idea(frozenset((lever,)), label, phrase, choices, prices)


def _seconds_of(night: SimulatedNight, *steps: NightStep) -> float:
    return sum(node.seconds_of(step) for node in night.nodes for step in steps)


def _noticeable_seconds(night: SimulatedNight) -> float:
    return max(NOTICEABLE_SECONDS, NOTICEABLE_SHARE * night.seconds)


def _matters(night: SimulatedNight, *steps: NightStep) -> bool:
    return _seconds_of(night, *steps) >= _noticeable_seconds(night)


def _not_worth_trying(night: SimulatedNight) -> Iterator[str]:
    """Yield sentences on the steps that are too short for any setting to matter."""
    steps_by_title = {"Moving VMs": (NightStep.DRAIN, NightStep.MOVE_BACK), "Storage repair": (NightStep.REPAIR,)}
    for subject, steps in steps_by_title.items():
        if (seconds := _seconds_of(night, *steps)) and not _matters(night, *steps):
            yield f"{subject} takes only {format_minutes(seconds)} in all, so there is little to save."


def _order_ideas(cluster: Cluster, choices: MaintenanceChoices) -> Iterator[_Idea]:
    usual = usual_order(cluster, is_upgrade=choices.is_upgrade)
    in_usual_order = [node for node in usual if node in choices.nodes]
    fewest = (*in_usual_order, *(node for node in choices.nodes if node not in usual))
    is_even = len({len(cluster.vms_on(node)) for node in choices.nodes}) == 1
    for nodes, word in ((fewest, "fewest"), (fewest[::-1], "most")):
        if nodes != choices.nodes:
            phrase = "taking the nodes in another order" if is_even else f"taking the nodes with the {word} VMs first"
            order = f"The order is {list_names([cluster.nodes[node].name for node in nodes], 4)}."
            yield _idea(_Lever.ORDER, "Change the order", phrase, replace(choices, nodes=nodes), order)


def _migration_ideas(cluster: Cluster, choices: MaintenanceChoices) -> Iterator[_Idea]:
    if not capabilities(cluster.profile).functional_level:
        return
    present_count = choices.simultaneous_migrations or min(
        live_migration_limit(cluster, node) for node in choices.nodes
    )
    max_count = MAX_SIMULTANEOUS_WITH_POOL if cluster.has_pool else MAX_SIMULTANEOUS
    risks = []
    if cluster.has_pool:
        risks.append("More migrations leave less of the network to the pool, which can slow down storage.")
    for count in (2 * present_count, 4 * present_count):
        if count <= max_count:
            other = replace(choices, simultaneous_migrations=count)
            phrase = f"migrating {count} VMs at once instead of {present_count}"
            yield _idea(_Lever.SIMULTANEOUS, f"Migrate {count} at once", phrase, other, *risks)
    transport = choices.transport or transport_of(cluster)
    if transport is not Transport.COMPRESSION:
        other = replace(choices, transport=Transport.COMPRESSION)
        yield _idea(_Lever.TRANSPORT, "Use compression", "migrating with compression", other)
    fast = {node for (node, _), link in cluster.links.items() if link.bytes_per_second >= _SMB_BYTES_PER_SECOND}
    if transport is not Transport.SMB and fast.issuperset(choices.nodes):
        price = "SMB is only this fast with RDMA adapters, and the lab doesn't know whether the nodes have them."
        yield _idea(_Lever.TRANSPORT, "Use SMB", "migrating with SMB", replace(choices, transport=Transport.SMB), price)


def _repair_ideas(cluster: Cluster, choices: MaintenanceChoices) -> Iterator[_Idea]:
    present_speed = choices.repair_speed or cluster.pool.repair_speed
    for speed in (RepairSpeed.HIGH, RepairSpeed.VERY_HIGH):
        if cluster.profile.functional_level >= REPAIR_SPEED_FROM and speed.queue_depth > present_speed.queue_depth:
            other = replace(choices, repair_speed=speed)
            price = "VMs have slower storage during repairs."
            yield _idea(_Lever.REPAIR_SPEED, f"Use {speed.value} speed", f"{speed.value} repair speed", other, price)
    if choices.waits_for_repair and choices.moves_back:
        other = replace(choices, waits_for_repair=False)
        phrase = "moving VMs back during the repair"
        yield _idea(_Lever.REPAIR_MEANWHILE, "Move back sooner", phrase, other)


def _combinations(choices: MaintenanceChoices, helpful: Sequence[_Idea]) -> list[_Idea]:
    """Return the helpful ideas together: those that work with any hardware and cost no safety, and all.

    `helpful`: the one that saves most first.
    """
    # Several migrations at once fill the network, and then another transport may only limit them.
    migration_ideas = [idea for idea in helpful if idea.levers & {_Lever.SIMULTANEOUS, _Lever.TRANSPORT}]
    helpful = [idea for idea in helpful if _Lever.TRANSPORT not in idea.levers or idea is migration_ideas[0]]
    staying = any(_Lever.STAY in idea.levers for idea in helpful)
    mild = [idea for idea in helpful if not idea.levers & _DRASTIC and idea.choices.transport is choices.transport]
    every = [idea for idea in helpful if not (staying and _Lever.REPAIR_MEANWHILE in idea.levers)]
    selections = [mild] if mild == every else [mild, every]
    combinations = [_combined(choices, parts) for parts in selections if len(parts) > 1]
    if len(combinations) == 2:
        combinations[0] = replace(combinations[0], label=f"Use these {len(mild)}")
    return combinations


def _combined(choices: MaintenanceChoices, parts: Sequence[_Idea]) -> _Idea:
    changed = {
        name: value
        for part in parts
        for name, value in msgspec.structs.asdict(part.choices).items()
        if value != getattr(choices, name)
    }
    return _Idea(
        frozenset(lever for part in parts for lever in part.levers),
        "Use both" if len(parts) == 2 else f"Use all {len(parts)}",
        f"the combination of {list_names([part.phrase for part in parts], len(parts))}",
        replace(choices, **changed),
        tuple(price for part in parts for price in part.prices),
    )


# What it's worth


class _Yardstick(msgspec.Struct, frozen=True):
    """What of a forecast decides whether another night is worth offering. It's small enough to go with each job."""

    end_ns: int
    findings: tuple[NightFinding, ...]
    noticeable_seconds: float

    def saved(self, tried: Tried) -> float:
        """Return how many seconds shorter a night is, in whole minutes as a clock shows the two ends."""
        return 60.0 * (self.end_ns // MINUTE_NS - tried.night.end_ns // MINUTE_NS)

    def new_troubles(self, tried: Tried) -> list[NightFinding]:
        """Return the warnings that only the other night has, except for that on its length."""
        troubles = new_troubles(self.findings, tried.findings)
        return [trouble for trouble in troubles if trouble.kind is not FindingKind.TOO_LONG]

    def objection(self, tried: Tried) -> str:
        """Return why no saving would justify a night, in whole sentences. Empty: there is no such reason."""
        if stopped := tried.night.stopped:
            return stopped
        for trouble in self.new_troubles(tried):
            if trouble.rating is Rating.BAD or trouble.kind in _INTERRUPTS:
                return trouble.text
        return ""

    def rejects(self, tried: Tried) -> bool:
        """Return whether a night saves too little, or has an objection against it."""
        return self.saved(tried) < self.noticeable_seconds or bool(self.objection(tried))


class _Judge:
    """Compares the nights of other choices with that of a forecast."""

    def __init__(self, forecast: MaintenanceForecast, *, is_real: bool) -> None:
        self._forecast = forecast
        self._is_real = is_real
        self._night = forecast.night
        self._tried: dict[MaintenanceChoices, Tried] = {}
        self.noticeable_seconds = _noticeable_seconds(forecast.night)
        self._yardstick = _Yardstick(forecast.night.end_ns, forecast.findings, self.noticeable_seconds)

    def simulate(self, ideas: Sequence[_Idea]) -> Rounds[None]:
        """Calculate the nights of some ideas."""
        results = yield [
            partial(try_choices, choices=idea.choices, is_rejected=self._yardstick.rejects) for idea in ideas
        ]
        self._tried.update(zip((idea.choices for idea in ideas), results, strict=True))

    def lucky(self, ideas: Sequence[_Idea]) -> Rounds[list[_Idea]]:
        """Return the ideas whose small saving is chance: any change makes migrations meet other peaks of load."""
        runs = [run for run in self._forecast.other_runs if not run.stopped][:_CHECKED_SEEDS]
        certain_seconds = _CERTAIN_SHARE * (self._night.seconds - _seconds_of(self._night, NightStep.REPAIR))
        small = [idea for idea in ideas if self.saved(idea) < certain_seconds and not self._waits_less(idea)]
        pairs = [(idea, run) for idea in small for run in runs]
        results = yield [partial(try_seed, choices=idea.choices, seed=run.seed) for idea, run in pairs]
        enough_ns = nanoseconds(self.noticeable_seconds / 2)
        tried = zip(pairs, results, strict=True)
        failed = [
            idea for (idea, run), other_run in tried if other_run.stopped or run.end_ns - other_run.end_ns < enough_ns
        ]
        return [idea for idea in small if idea in failed]

    def _waits_less(self, idea: _Idea) -> bool:
        """Return whether an idea is about repairs, and shorter waits for them explain at least half of its saving."""
        before = _seconds_of(self._night, NightStep.REPAIR)
        after = _seconds_of(self._tried[idea.choices].night, NightStep.REPAIR)
        return idea.levers <= _REPAIR_LEVERS and 2.0 * (before - after) >= self.saved(idea)

    def saving(self, idea: _Idea) -> str:
        """Return the time that it saves or costs, as text."""
        return format_minutes(abs(self.saved(idea)))

    def saved(self, idea: _Idea) -> float:
        """Return how many seconds shorter its night is."""
        return self._yardstick.saved(self._tried[idea.choices])

    def objection(self, idea: _Idea) -> str:
        """Return why no saving would justify it, in whole sentences. Empty: there is no such reason."""
        return self._yardstick.objection(self._tried[idea.choices])

    def best_of(self, ideas: Sequence[_Idea]) -> _Idea | None:
        """Return the mildest idea that isn't noticeably slower than another one. None: none helps."""
        good = [idea for idea in ideas if not self._yardstick.rejects(self._tried[idea.choices])]
        most = max(map(self.saved, good), default=0.0)
        return next((idea for idea in good if self.saved(idea) > most - self.noticeable_seconds), None)

    def why_not(self, idea: _Idea) -> str:
        """Return the sentences on an idea that isn't offered."""
        night = self._tried[idea.choices].night
        saved = self.saved(idea)
        if night.stopped:
            why = night.stopped.removesuffix(FEWER_AT_ONCE).removesuffix(ONE_AT_A_TIME)  # The plan already does.
            return f"{idea.subject} doesn't work. {why.rstrip()}"
        if saved == 0:
            return f"{idea.subject} saves no time."
        if saved < 0:
            return f"{idea.subject} takes {self.saving(idea)} longer."
        if objection := self.objection(idea):
            return f"{idea.subject} saves {self.saving(idea)}, but causes a new problem. {objection}"
        return f"{idea.subject} saves only {self.saving(idea)}."

    def enough_to_lose(self, idea: _Idea) -> float:
        """Return the rank (see `rank_of`) below which the nodes that can be lost are named as an idea's price."""
        least = min((rank_of(part.nodes) for part in self._forecast.can_lose), default=2)
        # With two nodes at once, it's always worth saying that none can be lost.
        if _Lever.AT_ONCE in idea.levers:
            return max(least, rank_of(None))
        return least

    def shortcut(self, idea: _Idea, least: float | None) -> Shortcut:
        """Return an idea as it's offered. `least`: the result of `least_to_lose`, if that may differ."""
        night = self._tried[idea.choices].night
        saves = self.saving(idea)
        text = f"{idea.subject} saves {saves}."
        if idea.levers == {_Lever.REPAIR_SPEED}:
            before = format_minutes(_seconds_of(self._night, NightStep.REPAIR))
            after = format_minutes(_seconds_of(night, NightStep.REPAIR))
            text += f" Storage repair takes {after} instead of {before}."
        price = " ".join((*self._prices(idea, least), *idea.prices))
        effect = f"Done at {self._forecast.clock(night.end_ns)}, {saves} earlier."
        if price:
            effect += f" {price}"
        if idea.levers & _SETTINGS:
            effect += " The runbook sets the settings back afterward, and the lab keeps them."
        way = Alternative(idea.label, idea.choices, effect)
        return Shortcut(f"{text} {price}".rstrip(), way, self.saved(idea))

    def with_ways_to_fit(self, finding: NightFinding, shortcuts: Sequence[Shortcut]) -> NightFinding:
        """Return a finding.

        If it says that the night is too long, the first shortcuts that fit become its alternatives.
        """
        if finding.kind is not FindingKind.TOO_LONG:
            return finding
        forecast = self._forecast
        ends: Mapping[Alternative, int] = {
            shortcut.way: self._tried[shortcut.way.choices].night.end_ns for shortcut in shortcuts
        }
        # With other seeds and at the slow end of guessed speeds, their nights will be longer by about as much as this.
        spread_ns = 0 if forecast.outer_range_ns is None else forecast.outer_range_ns[1] - self._night.end_ns
        ways = [way for way, end_ns in ends.items() if end_ns + spread_ns <= forecast.end_ns]
        if not ways and self._night.end_ns > forecast.end_ns:
            tight = (way for way, end_ns in ends.items() if end_ns <= forecast.end_ns)
            ways = [replace(way, effect=f"{way.effect} Some runs may still end after the window.") for way in tight]
        return replace(finding, ways_out=(*ways[:_MAX_WAYS_OUT], *finding.ways_out))

    def _prices(self, idea: _Idea, least: float | None) -> Iterator[str]:
        """Yield the sentences on what is worse in its night."""
        night = self._tried[idea.choices].night
        if least is not None and least < self.enough_to_lose(idea):
            if least == 0:
                yield "At times, the cluster can sustain no further node failure."
            elif least < 1:
                yield "At times, it isn't known whether the cluster can sustain a node failure."
            else:
                yield "At times, the cluster can sustain only one further node failure."
        troubles = self._yardstick.new_troubles(self._tried[idea.choices])
        if troubles:
            yield troubles[0].text
        if len(troubles) > 1:
            more = len(troubles) - 1
            yield plural(more, "There is one more warning.", f"There are {more} more warnings.")
        if night.fullest_share > self._night.fullest_share + _NOTABLE_MEMORY_SHARE:
            yield f"The fullest node uses {100 * night.fullest_share:.0f} % of its memory."
        before = _longest_blackout(self._night)
        after = _longest_blackout(night)
        if after > max(1.0, _NOTABLE_BLACKOUT_FACTOR * before):
            yield f"The longest blackout is {blackout_text(after, is_real=self._is_real)}."


def _longest_blackout(night: SimulatedNight) -> float:
    return max((vm.longest_blackout_seconds for vm in night.vms), default=0.0)
