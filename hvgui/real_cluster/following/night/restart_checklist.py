"""What has to hold before hvgui asks for the restart of a node. The guards of a runbook's restart judge that."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.results.watched_night import Turn
from hvgui.cluster.rules.quorum import model_of
from hvgui.cluster.values.names import list_names, plural
from hvgui.exchange.runbook.core.guard import Guard, obstacles_in
from hvgui.exchange.runbook.guards.restart_guards import RestartGuards, restart_guards
from hvgui.real_cluster.following.night.checklist import (
    NOT_READ,
    RUN_COMMAND,
    ChecklistItem,
    ItemState,
    ItemTitles,
    is_no_member,
    others_are_up,
)
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.requests.storage.pool import EnableStorageMaintenance

_IS_PAUSED = ItemTitles("It's paused", "It isn't paused", "Whether it's paused")
_RUNS_NO_VM = ItemTitles("No VM runs on it", "VMs still run on it", "Whether a VM runs on it")
_IN_MAINTENANCE = ItemTitles(
    "Its drives are in maintenance mode",
    "Its drives aren't all in maintenance mode",
    "Whether its drives are in maintenance mode",
)
_ROLES = ItemTitles("The roles are still online", "A role has gone offline", "Whether the roles are still online")
_WITNESS = ItemTitles("The witness is online", "The witness isn't online", "Whether the witness is online")
_VOLUMES = ItemTitles(
    "The nodes reach all volumes", "A volume isn't reached directly", "Whether the nodes reach all volumes"
)
_POOL = ItemTitles(
    "The pool can do without it", "The pool has a fault, or is busy", "Whether the pool can do without it"
)


class _Subject(NamedTuple):
    """An item that only its guards judge, if the `topics` of the other nodes were read."""

    titles: ItemTitles
    guards: Sequence[Guard]
    topics: tuple[Topic, ...]


def restart_conditions(look: NightLook, turn: Turn) -> list[ChecklistItem]:
    """Return the checklist of a node's restart."""
    node = look.node(turn.node)
    if node is None:
        return [is_no_member(turn.node, ItemState.AWAITED)]
    planned = look.night.plan.stopped_vms
    were_online = [vm for vm, _ in look.stopped_in_night()]
    stopped = [vm.id for vm in were_online if vm.guid.lower() in planned]
    guards = restart_guards(look.cluster, (node.id,), stopped, [vm.id for vm in were_online])
    items = [_runs_no_vm(look, node, guards)]
    if not_paused := obstacles_in(guards.node_states):
        items.append(_IS_PAUSED.judged_by(not_paused))
    if node.id in look.record.pool.nodes:
        items.append(_drives_are_in_maintenance(look, turn, node))
    items.append(others_are_up(look, turn.node))
    return [*items, *(_judged(look, node, subject) for subject in _subjects(look, guards))]


def _subjects(look: NightLook, guards: RestartGuards) -> Iterator[_Subject]:
    if model_of(look.cluster).has_witness:
        yield _Subject(_WITNESS, guards.witness, (Topic.WITNESS_STATE,))
    if guards.volumes:
        yield _Subject(_VOLUMES, guards.volumes, (Topic.VOLUME_ACCESS,))
    if look.record.pool.exists:
        yield _Subject(_POOL, (*guards.drives, *guards.storage_jobs), (Topic.POOL,))
    yield _Subject(_ROLES, guards.roles, ())


def _judged(look: NightLook, node: Node, subject: _Subject) -> ChecklistItem:
    item = subject.titles.judged_by(obstacles_in(subject.guards))
    others = (other for other in look.record.nodes if other.id != node.id and other.is_member)
    if item.is_met and not all(look.has_read(topic, other) for other in others for topic in subject.topics):
        return subject.titles.unread(f"{subject.titles.if_open} couldn't be read.")
    return item


def _runs_no_vm(look: NightLook, node: Node, guards: RestartGuards) -> ChecklistItem:
    if names := [obstacle.subject for obstacle in obstacles_in((*guards.clustered_vms, *guards.unclustered_vms))]:
        why_not = f"{list_names(names)} still {plural(len(names), 'runs', 'run')} on {node.name}."
        return _RUNS_NO_VM.unmet(ItemState.AWAITED, why_not, names[0] if len(names) == 1 else f"{len(names):,} VMs")
    if not look.answers(node.name):
        why_not = f"Hyper-V on {node.name} doesn't answer, so it isn't known whether a VM runs there."
        return _RUNS_NO_VM.awaits_answer(why_not, "No answer")
    return _RUNS_NO_VM.met()


def _drives_are_in_maintenance(look: NightLook, turn: Turn, node: Node) -> ChecklistItem:
    """A runbook's drain ends with this check, so its restart has no guard for it."""
    pool = look.record.pool
    if turn.drained_ms is None:
        return _IN_MAINTENANCE.later(f"{node.name} isn't drained yet.")
    if look.read_fully_ms < turn.drained_ms:
        return _IN_MAINTENANCE.awaits_answer(f"The drives of {node.name} are being read.")
    if not look.has_read(Topic.POOL, node):
        return _IN_MAINTENANCE.awaits_answer(f"The drives of {node.name} couldn't be read.", NOT_READ)
    if node.id not in pool.in_maintenance:
        why_not = f"The drives of {node.name} aren't in maintenance mode. {RUN_COMMAND}"
    elif node.id in pool.partly_in_maintenance:
        why_not = f"Only some drives of {node.name} are in maintenance mode. If that lasts: {RUN_COMMAND}"
    else:
        return _IN_MAINTENANCE.met()
    return _IN_MAINTENANCE.unmet(ItemState.AWAITED, why_not)._replace(command=EnableStorageMaintenance(node.id))
