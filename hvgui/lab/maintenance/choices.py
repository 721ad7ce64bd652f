"""Validates what a user has chosen for a maintenance plan, fills in defaults, and turns it into requests.

The *window* is the time allowed for maintenance. `node_nights` reads back the steps that the requests have led to.
"""

from collections import Counter
from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import BalancerMode
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.settings import NodeOutcome, NodeTurn, PlanStep, RepairWait
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices, NodeNight, NodeResult, StepSpan
from hvgui.cluster.rules.live_migration import move_type_threshold
from hvgui.cluster.rules.measurements.patch_times import MAX_STEP_SECONDS, MIN_RESTART_SECONDS
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, Calendar
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.lab.maintenance.data_sources import usual_times
from hvgui.lab.messages.errors import LabError
from hvgui.requests.balancing.load_balancing import SetAutoBalancer
from hvgui.requests.checks.nodes.maintenance_checks import held_by_isos
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.failover.failover_policy import SetMoveType
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.nodes.maintenance import USUAL_SPREAD, PatchNodes, UpgradeNodes
from hvgui.requests.storage.pool import SetRepairSpeed
from hvgui.requests.vms.settings import SetDvdDrive

USUAL_START = "22:00"
USUAL_WINDOW_NS = 5 * 60 * MINUTE_NS
MAX_DAYS = 7
"""The longest window, and how far ahead it can start. Beyond that, a weekday wouldn't identify a moment."""
_USUAL = MaintenanceChoices()


class PlanError(LabError):
    """The choices of a plan aren't valid."""


def filled_in(cluster: Cluster, now_ns: int, choices: MaintenanceChoices = _USUAL) -> MaintenanceChoices:
    """Return the choices with defaults for the nodes, the window and the times. Raises PlanError if they're invalid."""
    calendar = cluster.calendar
    usual_start_ns = calendar.parse(USUAL_START, calendar.present_ns(now_ns))
    start_ns = usual_start_ns if choices.start_ns is None else choices.start_ns
    end_ns = start_ns + USUAL_WINDOW_NS if choices.end_ns is None else choices.end_ns
    usual_install, usual_restart = usual_times(cluster, is_upgrade=choices.is_upgrade)
    install = usual_install.seconds if choices.install_seconds is None else choices.install_seconds
    restart = usual_restart.seconds if choices.restart_seconds is None else choices.restart_seconds
    filled = replace(
        choices,
        nodes=choices.nodes or usual_order(cluster, is_upgrade=choices.is_upgrade),
        start_ns=start_ns,
        end_ns=end_ns,
        install_seconds=install,
        restart_seconds=restart,
        moves_back=choices.moves_back and not choices.is_upgrade,
    )
    for mistakes in (
        _window_mistakes(calendar, now_ns, start_ns, end_ns),
        _time_mistakes(install, restart),
        _node_mistakes(cluster, filled),
        _vm_mistakes(cluster, filled),
        _setting_mistakes(cluster, filled),
    ):
        if mistake := next(mistakes, ""):
            raise PlanError(mistake)
    return filled


def usual_order(cluster: Cluster, *, is_upgrade: bool = False) -> tuple[NodeId, ...]:
    """Return the nodes that are up, those with the fewest roles first, as Cluster-Aware Updating orders them."""
    roles = Counter(vm.owner for vm in cluster.vms.values() if vm.highly_available)
    nodes = (UpgradeNodes() if is_upgrade else PatchNodes()).meant(cluster)
    return tuple(sorted(nodes, key=lambda node: (roles[node], node)))


def window_of(choices: MaintenanceChoices) -> tuple[int, int]:
    """Return the start and the end of the window of choices that are filled in."""
    if choices.start_ns is None or choices.end_ns is None:
        raise ValueError("the choices haven't been filled in")
    return choices.start_ns, choices.end_ns


def mistake_in_start(calendar: Calendar, now_ns: int, start_ns: int) -> str:
    """Return why a window can't start at that moment. Empty: it can."""
    if start_ns < now_ns:
        return f"The window can't start in the past. Enter a time after {calendar.date_and_time(now_ns)}."
    last_ns = calendar.present_ns(now_ns) + MAX_DAYS * DAY_NS
    if start_ns > last_ns:
        earlier = "an earlier start"
        if calendar.first_day is not None:
            earlier = f"a time before {calendar.date_and_time(last_ns)}"
        return f"The window must start within a week. Enter {earlier}."
    return ""


def _window_mistakes(calendar: Calendar, now_ns: int, start_ns: int, end_ns: int) -> Iterator[str]:
    if mistake := mistake_in_start(calendar, now_ns, start_ns):
        yield mistake
    if end_ns <= start_ns:
        yield f"The window must end after it starts. Enter an end after {calendar.date_and_time(start_ns)}."
    if end_ns - start_ns > MAX_DAYS * DAY_NS:
        yield "The window can't be longer than a week. Enter an earlier end."


def _time_mistakes(install_seconds: float, restart_seconds: float) -> Iterator[str]:
    if not 0.0 <= install_seconds <= MAX_STEP_SECONDS:
        yield f"Installing can't take {install_seconds / 60:,g} minutes. Enter 0 to 1,440."
    if not MIN_RESTART_SECONDS <= restart_seconds <= MAX_STEP_SECONDS:
        yield f"A restart can't take {restart_seconds / 60:,g} minutes. Enter 1 to 1,440."


def _node_mistakes(cluster: Cluster, choices: MaintenanceChoices) -> Iterator[str]:
    if not choices.nodes:
        request = UpgradeNodes() if choices.is_upgrade else PatchNodes()
        yield str(blockers(request.check(cluster))[0])
    for node, count in Counter(choices.nodes).items():
        if node not in cluster.nodes:
            yield f"{node_name(cluster, node)} wasn't found in this cluster."
        if count > 1:
            yield f"{node_name(cluster, node)} is listed twice. List each node once."
    if not 1 <= choices.nodes_at_once <= len(choices.nodes):
        allowed = "1" if len(choices.nodes) == 1 else f"1 to {len(choices.nodes):,}"
        yield f"Can't maintain {choices.nodes_at_once:,} nodes at once. Enter {allowed}."
    for node in choices.stays_down:
        if node not in choices.nodes:
            yield f"{node_name(cluster, node)} can't stay down after its restart because it isn't part of the plan."
    if pair := choices.also_fails:
        if len(pair) != 2 or pair[0] == pair[1] or pair[1] not in cluster.nodes:
            yield "A failure during maintenance needs two different nodes: one that restarts, and one that fails."
        if pair[0] not in choices.nodes:
            yield f"No node can fail while {node_name(cluster, pair[0])} restarts because it isn't part of the plan."


def _vm_mistakes(cluster: Cluster, choices: MaintenanceChoices) -> Iterator[str]:
    # An unknown name must not silently protect nothing.
    for vm in choices.protected_vms:
        if vm not in cluster.vms:
            yield f"Virtual machine {vm} wasn't found in this cluster."
    tags = tags_of(cluster) if choices.protected_tags else []
    for tag in choices.protected_tags:
        if tag.casefold() not in map(str.casefold, tags):
            known = f"Use {list_names(tags, 5, word='or')}." if tags else "Select the VMs by name."
            yield f"No virtual machine has the tag '{tag}'. {known}"


def _setting_mistakes(cluster: Cluster, choices: MaintenanceChoices) -> Iterator[str]:
    for request in _changes_of_settings(cluster, choices):
        yield from map(str, blockers(request.check(cluster)))


def tags_of(cluster: Cluster) -> list[str]:
    """Return the tags that VMs have, in alphabetical order."""
    return sorted({tag for vm in cluster.vms.values() for tag in vm.tags}, key=lambda tag: (tag.casefold(), tag))


def protected_vms(cluster: Cluster, choices: MaintenanceChoices) -> set[VmId]:
    """Return the VMs that must not be interrupted."""
    protected = set(choices.protected_vms)
    if tags := {tag.casefold() for tag in choices.protected_tags}:
        protected.update(vm.id for vm in cluster.vms.values() if not tags.isdisjoint(map(str.casefold, vm.tags)))
    return protected


def plan_title(cluster: Cluster, choices: MaintenanceChoices) -> str:
    """Return the title of a plan, such as `Patch 4 nodes of HCI01`."""
    nodes = choices.nodes or usual_order(cluster, is_upgrade=choices.is_upgrade)
    which = node_name(cluster, nodes[0]) if len(nodes) == 1 else f"{len(nodes):,} nodes"
    return f"{'Upgrade' if choices.is_upgrade else 'Patch'} {which} of {cluster.name}"


def requests_of(cluster: Cluster, choices: MaintenanceChoices, spread: float = USUAL_SPREAD) -> tuple[Request, ...]:
    """Return what to request when the window starts: changes of settings, and then the maintenance itself."""
    if choices.install_seconds is None or choices.restart_seconds is None:
        raise ValueError("the choices haven't been filled in")
    request_type = UpgradeNodes if choices.is_upgrade else PatchNodes
    maintenance = request_type(
        choices.nodes,
        failback=choices.moves_back,
        install_seconds=choices.install_seconds,
        restart_seconds=choices.restart_seconds,
        spread=spread,
        at_once=choices.nodes_at_once,
        repair_wait=RepairWait.BEFORE_FAILBACK if choices.waits_for_repair else RepairWait.AFTER_FAILBACK,
        unmovable=choices.unmovable,
        protected=tuple(sorted(protected_vms(cluster, choices))),
        stays_down=choices.stays_down,
        also_fails=choices.also_fails,
    )
    return (*_changes_of_settings(cluster, choices), maintenance)


def _changes_of_settings(cluster: Cluster, choices: MaintenanceChoices) -> Iterator[Request]:
    migration = SetMigrationSettings(
        transport=choices.transport,
        simultaneous=choices.simultaneous_migrations,
        smb_limit_share=choices.smb_limit_share,
        move_type_threshold=0 if choices.live_migrates_all and move_type_threshold(cluster) else None,
    )
    if migration != SetMigrationSettings():
        yield migration
    if choices.live_migrates_all:
        not_live = (vm for vm in cluster.vms.values() if vm.move_type is not MoveType.LIVE and vm.highly_available)
        yield from (SetMoveType(vm.id, MoveType.LIVE) for vm in not_live if vm.owner in choices.nodes)
    if choices.turns_off_balancing and cluster.profile.features.auto_balancing:
        yield SetAutoBalancer(BalancerMode.OFF)
    if choices.repair_speed is not None and choices.repair_speed is not cluster.pool.repair_speed:
        yield SetRepairSpeed(choices.repair_speed)
    if choices.ejects_isos:
        yield from map(SetDvdDrive, held_by_isos(cluster, choices))


# What the requests have done

_STEPS = {
    PlanStep.WAITING: NightStep.REPAIR,
    PlanStep.DRAINING: NightStep.DRAIN,
    PlanStep.INSTALLING: NightStep.INSTALL,
    PlanStep.RESTARTING: NightStep.RESTART,
    PlanStep.REPAIRING: NightStep.REPAIR,
    PlanStep.RETURNING: NightStep.MOVE_BACK,
}
_RESULTS = {
    NodeOutcome.PENDING: NodeResult.NOT_REACHED,
    NodeOutcome.RUNNING: NodeResult.IN_PROGRESS,
    NodeOutcome.DONE: NodeResult.DONE,
    NodeOutcome.FAILED: NodeResult.FAILED,
    NodeOutcome.NOT_BACK: NodeResult.FAILED,
    NodeOutcome.CANCELLED: NodeResult.CANCELED,
}


def node_nights(cluster: Cluster, now_ns: int) -> tuple[NodeNight, ...]:
    """Return the steps of each node in the cluster's present or last maintenance. A step in progress ends now."""
    return tuple(_node_night(cluster, turn, now_ns) for turn in cluster.maintenance.turns)


def _node_night(cluster: Cluster, turn: NodeTurn, now_ns: int) -> NodeNight:
    spans = []
    for step in turn.steps:
        end_ns = now_ns if step.ended_ns is None else step.ended_ns
        if end_ns > step.began_ns:
            spans.append(StepSpan(_STEPS[step.step], step.began_ns, end_ns))
    return NodeNight(turn.node, node_name(cluster, turn.node), _RESULTS[turn.outcome], tuple(spans), len(turn.moved))
