"""Rates the outcome of a scenario, and defines the columns of the tables of scenarios and affected VMs."""

from __future__ import annotations

import enum
from collections.abc import Callable
from dataclasses import dataclass
from math import inf

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.verdict import (
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.results.what_if import VmFate, WhatIfCase, WhatIfKind, WhatIfOutcome
from hvgui.cluster.rules.pool_health import drive_name
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_percent, format_seconds
from hvgui.exchange.reports.what_if_report import pool_sentences
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.table_model import Column, Number, TableKind
from hvgui.requests.checks.pool_checks import rounded
from hvgui.requests.core.problems import capitalized
from hvgui.requests.core.request import node_name, vm_name
from hvgui.requests.failover_rules.reason_text import reason_clause

_PLACES = {
    WhatIfKind.SITE: "The site {name} fails",
    WhatIfKind.RACK: "The rack {name} fails",
    WhatIfKind.CHASSIS: "The chassis {name} fails",
}

_MAX_TROUBLES = 4


class Grade(enum.IntEnum):
    """Outcomes from the best to the worst."""

    ALL_UP = 0
    BACK = 1
    NOTICED = 2
    FALLS_SHORT = 3
    UNKNOWN = 4
    DOWN = 5
    NO_QUORUM = 6
    REFUSED = 7


@dataclass(frozen=True)
class GradeStyle:
    """The look of an outcome, which never depends on color alone."""

    title: str
    explanation: str
    icon: str
    tint: str


LOOKS = {
    Grade.ALL_UP: GradeStyle(
        "No effect", "All virtual machines keep running without interruption.", "circle-check", "good"
    ),
    Grade.BACK: GradeStyle(
        "Restarted", "Virtual machines restart after a downtime, and their clients reconnect.", "rotate", "good"
    ),
    Grade.NOTICED: GradeStyle(
        "Clients affected",
        "All virtual machines are running again, but connections are lost or video streams stall.",
        "alert-triangle",
        "warning",
    ),
    Grade.FALLS_SHORT: GradeStyle(
        "Needs attention",
        "Virtual machines can't be moved or have no network, a node is overloaded, a placement rule is broken, or the "
        "pool has no room for a repair.",
        "hand-stop",
        "warning",
    ),
    Grade.UNKNOWN: GradeStyle(
        "Unknown", "It ends well in the lab, but depends on facts that weren't read.", "help", "muted"
    ),
    Grade.DOWN: GradeStyle(
        "Not sustained",
        "Clustered virtual machines don't run again, volumes go offline, or the other nodes can't carry the load.",
        "circle-x",
        "bad",
    ),
    Grade.NO_QUORUM: GradeStyle(
        "Quorum lost", "The cluster stops, together with all clustered virtual machines.", "plug-off", "bad"
    ),
    Grade.REFUSED: GradeStyle("Not possible", "The lab doesn't allow this scenario.", "circle", "muted"),
}
_GRADES = {VerdictValue.AT_A_PRICE: Grade.FALLS_SHORT, VerdictValue.UNKNOWN: Grade.UNKNOWN, VerdictValue.NO: Grade.DOWN}


def grade_of(outcome: WhatIfOutcome) -> Grade:
    """Return the most serious outcome."""
    if outcome.refused:
        return Grade.REFUSED
    if not outcome.has_quorum and (outcome.verdict is None or outcome.verdict.value is VerdictValue.NO):
        return Grade.NO_QUORUM
    if outcome.verdict is not None:
        return _GRADES.get(outcome.verdict.value) or (Grade.BACK if outcome.fates else Grade.ALL_UP)
    return _grade_without_verdict(outcome)


def _grade_without_verdict(outcome: WhatIfOutcome) -> Grade:
    """Return the grade of a drain, of a higher load, or of the failure of a drive."""
    if outcome.stays_down or outcome.offline_volumes:
        return Grade.DOWN
    if outcome.left_behind or outcome.troubles or outcome.cut_off or not outcome.has_room_for_repair:
        return Grade.FALLS_SHORT
    return _GRADES[VerdictValue.UNKNOWN] if outcome.doubt else _grade_of_vms(outcome)


def _grade_of_vms(outcome: WhatIfOutcome) -> Grade:
    """Return the grade of a scenario after which all VMs run where they should."""
    if outcome.clients:
        return Grade.NOTICED
    return Grade.BACK if outcome.fates and outcome.case.kind.is_loss else Grade.ALL_UP


def case_text(case: WhatIfCase, cluster: Cluster) -> str:
    """Describe a scenario: `NODE1 and NODE2 fail`."""
    names = [node_name(cluster, node) for node in case.nodes]
    if case.kind is WhatIfKind.LOAD:
        return tr("{share} higher load", share=f"{case.load_factor - 1.0:.0%}")
    if case.kind is WhatIfKind.DRAIN:
        return tr("{node} is drained", node=names[0])
    if case.kind.is_place:
        return tr(_PLACES[case.kind], name=case.place)
    if case.kind is WhatIfKind.DRIVE and case.drive is not None:
        return tr("{drive} fails", drive=capitalized(drive_name(cluster, case.drive)))
    if case.drive is not None:
        names.append(drive_name(cluster, case.drive))
    if len(names) == 1:
        return tr("{node} fails", node=names[0])
    return tr("{nodes} and {last} fail", nodes=", ".join(names[:-1]), last=names[-1])


def outcome_text(outcome: WhatIfOutcome, cluster: Cluster) -> str:
    """Describe the result in one or two sentences."""
    grade = grade_of(outcome)
    said = [_first_text(outcome, grade), *pool_sentences(outcome, cluster)]
    back = sum(fate.down_seconds is not None and not fate.why for fate in outcome.fates)
    if outcome.stays_down and back:
        said.append(counted(back, "{count} other has restarted.", "{count} others have restarted."))
    stored = sum(fate.is_storage_lost for fate in outcome.fates)
    if stored:
        said.append(
            counted(
                stored,
                "{count} virtual machine is stored there and nowhere else.",
                "{count} virtual machines are stored there and nowhere else.",
            )
        )
    if outcome.verdict and (unread := outcome.verdict.reason(ReasonCode.NOT_READ)):
        said.append(tr("That isn't certain, because {why}.", why=reason_clause(cluster, unread)))
    if outcome.doubt:
        said.append(tr("That isn't certain, because {why}.", why=outcome.doubt))
    # Beside VMs that stay offline, the names of overloaded nodes are enough.
    troubles = () if outcome.stays_down else outcome.troubles[:_MAX_TROUBLES]
    said += [one.forecast for one in troubles]
    if set(outcome.overloaded) - {one.node for one in troubles}:
        nodes = list_names([node_name(cluster, node) for node in outcome.overloaded], 4, commas_only=True)
        said.append(tr("Overloaded nodes: {nodes}.", nodes=nodes))
    return " ".join(said)


def _first_text(outcome: WhatIfOutcome, grade: Grade) -> str:
    if grade is Grade.REFUSED:
        return outcome.refused
    if grade is Grade.NO_QUORUM:
        return f"{tr('The cluster loses quorum.')} {_stay_down(outcome)}"
    if outcome.stays_down:
        return _stay_down(outcome)
    if outcome.offline_volumes:
        return tr("All virtual machines run.")
    return _short_text(outcome) if outcome.left_behind else _good_text(outcome, _grade_of_vms(outcome))


def _good_text(outcome: WhatIfOutcome, grade: Grade) -> str:
    longest, vms = format_seconds(outcome.longest_down_seconds), len(outcome.fates)
    if grade is Grade.NOTICED:
        clients = counted(
            outcome.clients,
            "Clients of {count} virtual machine are affected.",
            "Clients of {count} virtual machines are affected.",
        )
        back = tr("All virtual machines are running again after a downtime of up to {time}.", time=longest)
        return f"{back} {clients}"
    if grade is Grade.BACK:
        words = "{count} virtual machine restarts within {time}."
        return tr(
            words if vms == 1 else "{count} virtual machines restart within {time}.", count=f"{vms:,}", time=longest
        )
    if outcome.case.kind is WhatIfKind.DRIVE:
        return tr("All virtual machines keep running.")
    if outcome.case.kind is WhatIfKind.DRAIN and vms:
        words = "{count} virtual machine is moved, with an interruption of up to {time}."
        if vms != 1:
            words = "{count} virtual machines are moved, with interruptions of up to {time}."
        return tr(words, count=f"{vms:,}", time=longest)
    return (
        tr("All virtual machines have enough resources.")
        if outcome.case.kind is WhatIfKind.LOAD
        else tr("No virtual machines are running there.")
    )


def _stay_down(outcome: WhatIfOutcome) -> str:
    return counted(
        len(outcome.stays_down), "{count} virtual machine stays offline.", "{count} virtual machines stay offline."
    )


def _short_text(outcome: WhatIfOutcome) -> str:
    count = len(outcome.left_behind)
    if outcome.case.kind is WhatIfKind.LOAD:
        return counted(
            count,
            "{count} virtual machine doesn't get enough processor time.",
            "{count} virtual machines don't get enough processor time.",
        )
    return counted(count, "{count} virtual machine stays on the node.", "{count} virtual machines stay on the node.")


def short_text(outcome: WhatIfOutcome) -> str:
    """Return a value for a cell of the picture: affected VMs, the longest downtime, or the time of a repair."""
    if outcome.stays_down or outcome.offline_volumes or not outcome.has_quorum:
        return f"{len(outcome.stays_down):,}" if outcome.stays_down or not outcome.has_quorum else tr("Volumes")
    if outcome.verdict and (load := outcome.verdict.reason(ReasonCode.PROCESSORS_SHORT, ReasonCode.OVERLOADED)):
        return format_percent(load.share)
    if not outcome.has_room_for_repair:
        return tr("No room")
    if outcome.repair_seconds is not None:
        return format_seconds(rounded(outcome.repair_seconds))
    if outcome.left_behind:
        return f"{len(outcome.left_behind):,}"
    is_interrupted = outcome.fates and _grade_of_vms(outcome) is not Grade.ALL_UP
    return format_seconds(outcome.longest_down_seconds) if is_interrupted else ""


@dataclass(frozen=True)
class CaseRow:
    """A scenario with its values, computed once."""

    number: int
    case: WhatIfCase
    title: str
    outcome: WhatIfOutcome | None = None
    grade: Grade | None = None
    """The result, or None if not simulated yet."""
    words: str = ""
    down: int = 0
    left: int = 0
    clients: int = 0
    longest_seconds: float = 0.0

    @property
    def is_tried(self) -> bool:
        """Whether there is a result."""
        return self.outcome is not None and self.grade is not Grade.REFUSED


def case_row(number: int, case: WhatIfCase, cluster: Cluster) -> CaseRow:
    """Return the row of a pending scenario."""
    return CaseRow(number, case, case_text(case, cluster))


def tried_row(row: CaseRow, outcome: WhatIfOutcome, cluster: Cluster) -> CaseRow:
    """Return the row of a simulated scenario."""
    return CaseRow(
        row.number,
        row.case,
        row.title,
        outcome,
        grade_of(outcome),
        outcome_text(outcome, cluster),
        len(outcome.stays_down),
        len(outcome.left_behind),
        outcome.clients,
        outcome.longest_down_seconds,
    )


def outcome_title(row: CaseRow) -> str:
    """Return the outcome in a few words."""
    return tr(LOOKS[row.grade].title) if row.grade is not None else tr("Not simulated yet")


def _outcome_icon(_world: object, row: CaseRow) -> tuple[str, str]:
    return ("hourglass", "muted") if row.grade is None else (LOOKS[row.grade].icon, LOOKS[row.grade].tint)


def _outcome_order(row: CaseRow) -> tuple[int, int, float]:
    return -1 if row.grade is None else int(row.grade), row.down, row.longest_seconds


def _count(name: str, title: str, count: Callable[[CaseRow], int], explanation: str) -> Column:
    """Return a number column that is empty until the scenario was simulated."""

    def value(_world: object, row: CaseRow) -> int | None:
        return count(row) if row.is_tried else None

    return Number(name, title, value, 8, "{:,}".format, explanation=explanation)


CASE_TABLE = TableKind(
    id="trials",
    rows="All scenarios",
    columns=(
        Column("case", "Scenario", lambda _, row: row, 22, lambda row: row.title, lambda row: row.number),
        Column("outcome", "Outcome", lambda _, row: row, 24, outcome_title, _outcome_order, icon=_outcome_icon),
        _count("down", "Stay offline", lambda row: row.down, "Virtual machines that don't restart automatically."),
        Number(
            "longest",
            "Longest downtime",
            lambda _, row: row.longest_seconds if row.is_tried else None,
            10,
            lambda seconds: format_seconds(seconds) if seconds > 0.0 else "",
            explanation="For virtual machines that restart. For live migrations, this is the blackout.",
        ),
        _count(
            "left",
            "Not moved",
            lambda row: row.left,
            "Virtual machines that can't be drained, or that get too little processor time under higher load.",
        ),
        _count(
            "clients",
            "Clients affected",
            lambda row: row.clients,
            "Virtual machines whose connections are lost or whose video streams stall.",
        ),
        _count(
            "overloaded",
            "Overloaded",
            lambda row: len(row.outcome.overloaded) if row.outcome is not None else 0,
            "Nodes that don't have enough processor time for their virtual machines.",
        ),
    ),
    sorted_by=None,
    empty="No scenarios have been simulated yet.",
    key=lambda row: row.number,
    one_at_a_time=True,
    is_filled=True,
)


# Affected VMs


@dataclass(frozen=True)
class FateRow:
    """A VM in one scenario."""

    fate: VmFate
    vm: str
    words: str
    icon: tuple[str, str]
    rank: int
    clients: str


def fate_rows(outcome: WhatIfOutcome, cluster: Cluster) -> list[FateRow]:
    """Return the rows, the most serious first."""
    rows = [_fate_row(fate, outcome.case.kind, cluster) for fate in outcome.fates]
    rows.sort(key=lambda row: (row.rank, -(row.fate.down_seconds or 0.0), row.vm))
    return rows


def _fate_row(fate: VmFate, kind: WhatIfKind, cluster: Cluster) -> FateRow:
    name, clients = vm_name(cluster, fate.vm), _clients(fate)
    if fate.down_seconds is None:
        return FateRow(fate, name, fate.why or tr("Stays offline"), ("circle-x", "bad"), 0, clients)
    if fate.why:
        return FateRow(fate, name, fate.why, ("hand-stop", "warning"), 1, clients)
    node = node_name(cluster, fate.node) if fate.node is not None else "–"
    if fate.is_cut_off:
        return FateRow(fate, name, tr("Runs on {node} without its network", node=node), ("plug-off", "bad"), 1, clients)
    words = tr("Restarts on {node}", node=node) if kind.is_loss else tr("Moves to {node}", node=node)
    drawn = ("alert-triangle", "warning") if fate.clients_notice else ("circle-check", "good")
    return FateRow(fate, name, words, drawn, 2 if fate.clients_notice else 3, clients)


def _clients(fate: VmFate) -> str:
    parts = []
    if fate.connections_lost:
        parts.append(counted(fate.connections_lost, "{count} connection lost", "{count} connections lost"))
    if fate.streams_stalled:
        parts.append(tr("video stream stalls"))
    return ", ".join(parts)


def _down_text(seconds: float) -> str:
    if seconds == inf:
        return tr("Permanent")
    return format_seconds(seconds) if seconds else ""


FATE_TABLE = TableKind(
    id="fates",
    rows="Affected virtual machines",
    columns=(
        Column("vm", "Virtual machine", lambda _, row: row.vm, 18, icon=lambda _, row: row.icon),
        Number(
            "down",
            "Downtime",
            lambda _, row: inf if row.fate.down_seconds is None else row.fate.down_seconds,
            8,
            _down_text,
        ),
        Column(
            "words",
            "Result",
            lambda _, row: row,
            44,
            lambda row: row.words,
            lambda row: (row.rank, row.words),
            takes_rest=True,
        ),
        Column("clients", "Clients", lambda _, row: row.clients, 22),
    ),
    sorted_by=None,
    empty="",
    key=lambda row: row.fate.vm,
    one_at_a_time=True,
)
