"""The script of a lab's outage: its own state of that time, and its own requests."""

import math
import sqlite3
from collections.abc import Sequence
from pathlib import Path

import msgspec
from msgspec.structs import replace

from hvgui.cluster.results.incident import EvidenceSource, IncidentAccount
from hvgui.engine import run
from hvgui.engine.procedures.nodes.planned_requests import RequestDue
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.lab.failures.trial import outages_in
from hvgui.lab.file import branches
from hvgui.lab.file.branches import PathMoment
from hvgui.lab.file.reading import LoggedRequest, RestorePoint, commands_of, restore_point_at
from hvgui.lab.file.recalculation import world_at
from hvgui.lab.replay.advice import LEAD_NS, ReplayQuestion, unknown_cluster
from hvgui.lab.replay.script import LATE_REPAIR_NS, Pause, ReplayScript, ReplaySource, UnknownMoment
from hvgui.requests.failover.fault_domains import RestorePlace
from hvgui.requests.failover.quorum import RestoreWitnessShare
from hvgui.requests.network.cluster_networks import HealNetwork, RestoreLink
from hvgui.requests.nodes.failures import PowerOnNode
from hvgui.requests.storage.sans import RestoreLun, RestorePath, RestoreSan

_REPAIRS = (
    PowerOnNode,
    RestorePlace,
    RestoreWitnessShare,
    RestoreLink,
    HealNetwork,
    RestoreSan,
    RestoreLun,
    RestorePath,
)
_BEFORE_THE_LAB = "it was only read after the failure"


class LabBeforeOutage(msgspec.Struct, frozen=True):
    """The ReplaySource of a lab. Random failures are part of the state, and so come again by themselves."""

    restore_point: RestorePoint
    path: Path
    commands: tuple[LoggedRequest, ...]

    def scripts(self, question: ReplayQuestion, pause: Pause) -> list[ReplayScript]:
        """Return the one script of this outage, whose cause is known. Raises NoReplayError."""
        account = question.account
        world, _ = world_at(self.restore_point, self.path, max_seconds=math.inf, on_progress=lambda _: pause())
        if _has_begun(account, world):
            raise unknown_cluster(_BEFORE_THE_LAB)
        # What the user set up just before belongs to the cluster. As a step, it would take back a precaution.
        setup_count = _count_before_failure(world, self.commands, account.began_ns, pause)
        for command in self.commands[:setup_count]:
            _apply_command(world, command, Silent())
        script = ReplayScript(
            world=world,
            steps=tuple((command.time_ns, RequestDue(command.request)) for command in self.commands[setup_count:]),
            began_ns=account.began_ns,
            until_ns=question.until_ns,
            cluster_ns=world.now_ns,
        )
        return [script]


def read_before_outage(
    connection: sqlite3.Connection, path: Path, shown_moment: PathMoment, question: ReplayQuestion
) -> ReplaySource:
    """Read what a replay needs from the history that leads to the moment that is shown. Nothing is simulated."""
    account = question.account
    line = branches.clip_path(
        branches.branch_path(connection, shown_moment.branch), last_command=shown_moment.last_command
    )
    first_ns = line[-1].start_ns
    is_own = any(evidence.source is EvidenceSource.SIMULATION for evidence in account.evidence)
    if not is_own or account.began_ns < first_ns:
        return UnknownMoment(_BEFORE_THE_LAB)
    start_ns = max(first_ns, account.began_ns - LEAD_NS)
    last_command = branches.last_command_at(connection, line, start_ns - 1)
    point = restore_point_at(connection, PathMoment(shown_moment.branch, last_command, start_ns))
    until_ns = question.until_ns
    commands = []
    for command in commands_of(connection, line, last_command, start_ns):
        if command.time_ns > until_ns + LATE_REPAIR_NS:
            break
        if command.time_ns <= until_ns or isinstance(command.request, _REPAIRS):
            commands.append(command)
    return LabBeforeOutage(replace(point, events=()), path, tuple(commands))


def _has_begun(account: IncidentAccount, world: World) -> bool:
    """Return whether the lab was made in the middle of the outage."""
    if world.now_ns < account.began_ns or not account.parts:
        return False
    first = account.parts[0].node
    return first is not None and first in world.cluster.nodes and not world.cluster.nodes[first].is_up


def _count_before_failure(world: World, commands: Sequence[LoggedRequest], began_ns: int, pause: Pause) -> int:
    """Return how many commands come before the failure. They are tried, because a paused clock gives all one time."""
    trial = world.fork()
    for count, command in enumerate(commands):
        pause()
        if command.time_ns > began_ns:
            return count
        recorder = Recorder()
        _apply_command(trial, command, recorder)
        if command.time_ns == began_ns and any(outage.began_ns == began_ns for outage in outages_in(trial, recorder)):
            return count
    return len(commands)


def _apply_command(world: World, command: LoggedRequest, sink: Silent) -> None:
    run.advance_to(world, command.time_ns, sink)
    run.apply(world, command.request, sink)
    run.advance_to(world, world.now_ns, sink)
