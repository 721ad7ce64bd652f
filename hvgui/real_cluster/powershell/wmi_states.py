"""Derives the states of nodes, VMs and volumes from WMI's numbers.

A clustered VM has two states that can disagree: that of its cluster role, and that in Hyper-V's summary of the VM.
"""

from collections.abc import Mapping
from typing import NamedTuple

from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import MIB
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.exchange.recording.live_readings import NoAnswerCause, NodeReading, VolumeReading
from hvgui.real_cluster.powershell.known_names import KnownNames
from hvgui.real_cluster.powershell.protocol import NodeRow, RoleRow, Rows, SummaryRow, VolumeRow

ROLE_ONLINE, ROLE_OFFLINE, ROLE_FAILED, ROLE_PARTLY_ONLINE, ROLE_PENDING = range(5)
ROLE_IS_QUEUED, _ROLE_IS_UNMONITORED = 4, 256
"""Flags of a role's StatusInformation."""
_ISOLATED, _QUARANTINED = 1, 2
_NODE_STATES = {0: NodeState.UP, 1: NodeState.DOWN, 2: NodeState.PAUSED, 3: NodeState.JOINING}
_DRAIN_STATES = {1: DrainState.IN_PROGRESS, 2: DrainState.COMPLETED, 3: DrainState.FAILED}
_VOLUME_STATES = {
    0: VolumeState.DIRECT,
    1: VolumeState.REDIRECTED,
    2: VolumeState.OFFLINE,
    4: VolumeState.MAINTENANCE,
    8: VolumeState.OFFLINE,
}
_RESOURCE_IS_ONLINE = {2: True, 3: False, 4: False}
"""By the State of a resource. The other states are transient, such as while it moves."""
_VM_STATES = {
    **dict.fromkeys((2, 11, 32776, 32777), VmState.RUNNING),
    3: VmState.OFF,
    **dict.fromkeys((4, 32774), VmState.STOPPING),
    **dict.fromkeys((6, 32769, 32779, 32783), VmState.SAVED),
    **dict.fromkeys((9, 32768), VmState.PAUSED),
    **dict.fromkeys((10, 32770), VmState.STARTING),
    **dict.fromkeys((32773, 32780), VmState.SAVING),
}
"""By EnabledState. Resetting, pausing and resuming count as running."""
_OTHER_STATE = 1
_OTHER_VM_STATES = {
    **dict.fromkeys(("quiescing", "resuming", "componentservicing"), VmState.RUNNING),
    **dict.fromkeys(("saving", "fastsaving"), VmState.SAVING),
}
"""By OtherEnabledState, which Windows doesn't translate."""
_HEALTH_UNREPORTED, _HEALTH_OK = 0, 5
_CRITICAL_STATES = {VmState.PAUSED: VmState.PAUSED_CRITICAL, VmState.RUNNING: VmState.CRITICAL}


class VmEvidence(NamedTuple):
    """What is known about a VM in one reading."""

    role: RoleRow | None
    summary: SummaryRow | None
    owner_state: NodeState | None
    before: VmState | None
    """The VM's last known state."""
    has_lost_node: bool
    """Whether the node that it had in the reading before is down."""
    is_migrating: bool
    """Whether a live migration is in progress, or has just succeeded."""
    role_before: int | None
    """The state of the VM's role in the answer before."""


def node_reading(row: NodeRow, silence: NoAnswerCause | None) -> NodeReading:
    """Return a node as the cluster describes it."""
    is_quarantined = bool(row.status_information & _QUARANTINED)
    is_isolated = bool(row.status_information & _ISOLATED) and not is_quarantined
    state = None if row.state is None else _NODE_STATES.get(row.state)
    if is_isolated:
        state = NodeState.ISOLATED
    drain = _DRAIN_STATES.get(row.node_drain_status, DrainState.NONE)
    has_vote = None if row.dynamic_weight is None else row.dynamic_weight > 0
    return NodeReading(row.name, state, drain, is_quarantined, has_vote, silence)


def summary_state(summary: SummaryRow) -> VmState | None:
    """Return what Hyper-V says about a VM."""
    state = _VM_STATES.get(summary.enabled_state)
    if summary.enabled_state == _OTHER_STATE:
        state = _OTHER_VM_STATES.get(summary.other_enabled_state.casefold())
    if state is None or summary.health_state in (_HEALTH_UNREPORTED, _HEALTH_OK):
        return state
    return _CRITICAL_STATES.get(state, state)


def vm_state(vm: VmEvidence) -> VmState | None:
    """Return the one state of a VM, or None if it's unknown."""
    role = vm.role
    state = None if vm.summary is None else summary_state(vm.summary)
    is_wanted = role is None or (role.persistent_state and role.state != ROLE_FAILED)
    if role is not None and vm.owner_state is NodeState.DOWN:
        # The node's last answer can be from before it failed.
        if role.persistent_state or role.state == ROLE_FAILED:
            return VmState.CRITICAL
        return _off_or_saved(vm.before)
    if vm.is_migrating and is_wanted and vm.before is VmState.RUNNING and state is not VmState.PAUSED_CRITICAL:
        return VmState.RUNNING
    if role is None or (state is not None and state.holds_memory):
        return state
    waits_for_failover = is_wanted and role.state != ROLE_ONLINE and (vm.has_lost_node or vm.before is VmState.CRITICAL)
    if role.state == ROLE_FAILED or waits_for_failover:
        return VmState.CRITICAL
    return state or _role_state(vm, role)


def is_role_at_rest(role: RoleRow, role_before: int | None, state: VmState | None) -> bool:
    """Return whether a role stays offline or failed, so that neither a move nor a failover explains a missing VM."""
    is_down = role.state in (ROLE_OFFLINE, ROLE_FAILED) and role.state == role_before
    return is_down and (state in (VmState.OFF, VmState.SAVED) or role.state == ROLE_FAILED)


def _role_state(vm: VmEvidence, role: RoleRow) -> VmState | None:
    """Return a VM's state from its role alone, which is online for a paused VM too, and offline for a saved one."""
    is_unmonitored = vm.owner_state is NodeState.ISOLATED or role.status_information & _ROLE_IS_UNMONITORED
    if is_unmonitored or role.state not in range(ROLE_PENDING + 1):
        return None
    if role.state == ROLE_ONLINE:
        if vm.before in (VmState.PAUSED, VmState.PAUSED_CRITICAL):
            return None
        return VmState.RUNNING
    if role.state == ROLE_PENDING:
        return _pending_state(vm, role)
    if role.persistent_state and vm.before is VmState.RUNNING and vm.role_before != role.state:
        return VmState.RUNNING  # A live migration takes the role offline for a quarter of a second.
    return None if role.state == ROLE_PARTLY_ONLINE else _off_or_saved(vm.before)


def _pending_state(vm: VmEvidence, role: RoleRow) -> VmState:
    if not role.persistent_state:
        return VmState.STOPPING
    if vm.before is VmState.RUNNING:
        return VmState.RUNNING
    return VmState.STARTING


def _off_or_saved(before: VmState | None) -> VmState:
    if before in (VmState.SAVED, VmState.SAVING):
        return VmState.SAVED
    return VmState.OFF


def volume_readings(rows: Rows, names: KnownNames, nodes: Mapping[str, str]) -> tuple[VolumeReading, ...]:
    """Return the last full reading's shared volumes, or a host's drives. `nodes` is keyed by case-folded names."""
    if rows.drives is not None:
        # A volume without a letter or a folder only has a name that begins with two backslashes.
        drives = (row for row in rows.drives if row.root[1:2] == ":")
        return tuple(VolumeReading(row.root.rstrip("\\"), free_bytes=row.free_bytes) for row in drives)
    resources = {row.name.casefold(): row for row in rows.resources or ()}
    volumes = {file_name_of(row.name).casefold(): row for row in rows.volumes or ()}
    free_megabytes = {row.path.rstrip("\\").casefold(): row.free_megabytes for row in rows.partitions or () if row.path}
    readings = []
    for folder, resource_name in names.resource_of_volume.items():
        resource = resources.get(resource_name)
        volume = volumes.get(folder.casefold()) or volumes.get(resource_name)
        owner = "" if resource is None else nodes.get(resource.owner_node.casefold(), "")
        is_online = None if resource is None else _RESOURCE_IS_ONLINE.get(resource.state or 0)
        if is_online is False:
            readings.append(VolumeReading(folder, VolumeState.OFFLINE, owner, None))
            continue
        partition = None if volume is None else volume.volume_name.rstrip("\\").casefold()
        megabytes = None if partition is None else free_megabytes.get(partition)
        free_bytes = None if megabytes is None else megabytes * MIB
        readings.append(VolumeReading(folder, _volume_state(volume), owner, free_bytes))
    return tuple(readings)


def _volume_state(volume: VolumeRow | None) -> VolumeState | None:
    """Return a volume's state. FaultState doesn't show that one node has lost its path: only a full reading does."""
    if volume is None or volume.fault_state is None:
        return None
    state = _VOLUME_STATES.get(volume.fault_state)
    if state is VolumeState.REDIRECTED and volume.backup_state:
        return None  # A backup gives the same number.
    return state


def witness_is_online(rows: Rows, names: KnownNames) -> bool | None:
    """Return whether the witness of the latest full reading is online."""
    states = (row.state for row in rows.resources or () if row.name.casefold() == names.witness)
    return _RESOURCE_IS_ONLINE.get(next(states, None) or 0)
