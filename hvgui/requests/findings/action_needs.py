"""The facts that each action of a request rests on: those of Health's checks, and those of the checks of requests."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.rules.effects import Effect, RequestAction, leaving_vms
from hvgui.cluster.rules.health.catalogue import HEALTH_CHECKS
from hvgui.cluster.rules.knowledge.gap_topics import DOUBTS_ABOUT_FAULTS
from hvgui.cluster.rules.quorum import members
from hvgui.requests.core.needs import NODE_STATE, ROOM_FOR_VMS, STATES, Facts, Needs

_FILES: Facts = {
    Topic.VM_DISKS: ("no-path",),
    Topic.VOLUMES: ("volume-away",),
    Topic.VOLUME_STATES: ("volume-away",),
    Topic.CLUSTER_DISKS: ("no-path",),
}
_HOSTING: Facts = {
    Topic.NODE_STATES: ("node-down",),
    Topic.NODE_PROCESSORS: ("too-few-processors",),
    Topic.VM_PROCESSORS: ("too-few-processors", "processor-features"),
    Topic.NODE_WINDOWS: ("vm-version",),
    Topic.SWITCHES: ("no-switch", "network-down"),
    Topic.VM_ADAPTERS: ("no-switch", "switch-not-external", "network-down", "dynamic-mac"),
    Topic.NODE_DEVICES: ("no-gpu",),
    Topic.AFFINITY_RULES: ("affinity",),
}
_ATTACHED: Facts = {
    Topic.VM_DEVICES: ("no-gpu",),
    Topic.VIRTUAL_TPMS: ("no-tpm-certificates",),
    Topic.TPM_CERTIFICATES: ("no-tpm-certificates",),
    Topic.FIBRE_CHANNEL: ("no-virtual-san",),
    Topic.VIRTUAL_SANS: ("no-virtual-san",),
}
_CLUSTER_STORAGE_PATH: Facts = {Topic.SYSTEM_DRIVES: ("validate:system.system-drive",)}
_OF_OWN_CHECKS: dict[RequestAction, tuple[Facts, ...]] = {
    RequestAction.START: (STATES, _FILES, _HOSTING, _ATTACHED),
    RequestAction.SAVE: (_FILES, {Topic.VM_MEMORY: ("no-room",), Topic.VM_DEVICES: ("assigned-device",)}),
    RequestAction.MOVE_AWAY: (
        STATES,
        _CLUSTER_STORAGE_PATH,
        {Topic.ROLES: ("not-possible-owner",), Topic.INTEGRATION_SERVICES: ("no-time-sync",)},
    ),
    RequestAction.MOVE_TO: (_FILES, _HOSTING, _CLUSTER_STORAGE_PATH),
    RequestAction.LIVE_MIGRATE: (
        {
            Topic.NETWORKS: ("no-network", "slow-network"),
            Topic.NETWORK_STATES: ("no-network", "slow-network"),
            Topic.MIGRATION_SETTINGS: ("will-wait",),
            Topic.WORKGROUPS: ("workgroup",),
        },
    ),
    RequestAction.CHECKPOINT: (
        STATES,
        _FILES,
        {
            Topic.CHECKPOINT_TYPES: ("checkpoints-disabled",),
            Topic.DISK_TYPES: ("shared-disk",),
            Topic.INTEGRATION_SERVICES: ("no-production",),
            Topic.GUEST_HEARTBEATS: ("no-heartbeat",),
            Topic.FIBRE_CHANNEL: ("fibre-channel",),
        },
    ),
    RequestAction.REWRITE: (
        STATES,
        _FILES,
        {Topic.CHECKPOINTS: ("has-snapshots",), Topic.DISK_TYPES: ("shared-disk",)},
    ),
    RequestAction.COPY: (
        STATES,
        _FILES,
        {Topic.CHECKPOINTS: ("no-room",), Topic.DISK_SIZES: ("no-room",), Topic.DISK_TYPES: ("shared-disk",)},
        {Topic.FIBRE_CHANNEL: ("fibre-channel",), Topic.VM_DEVICES: ("assigned-device", "without-device")},
    ),
    RequestAction.WRITE: (STATES,),
    RequestAction.CONFIGURE: (NODE_STATE,),
    RequestAction.DRAIN: ({Topic.VMS: ("not-clustered",)},),
}
"""What the checks in `requests/checks` need for each action. A request adds what only it needs: `Request.needs`."""

_VOTES: Facts = {Topic.VOTES: ("quorum",), Topic.NODE_STATES: ("quorum",)}


def _facts_of(action: RequestAction) -> Facts:
    codes: dict[Topic, tuple[str, ...]] = {}
    for check in HEALTH_CHECKS:
        kinds = [kind for kind in check.kinds if action in check.endangered_by(kind)]
        if not kinds or (check.facts_decide is not None and action not in check.facts_decide):
            continue
        for topic in check.needs:
            # A VM that is missing from a node's list is no object of the request, unless that empties the node.
            if topic is not Topic.VMS and topic not in DOUBTS_ABOUT_FAULTS:
                codes[topic] = (*codes.get(topic, ()), *kinds)
    for facts in _OF_OWN_CHECKS.get(action, ()):
        for topic, own_codes in facts.items():
            codes[topic] = (*codes.get(topic, ()), *own_codes)
    return codes


FACTS_BY_ACTION = {action: _facts_of(action) for action in RequestAction}


def needs_of(cluster: Cluster, effect: Effect) -> Iterator[Needs]:
    """Yield what the checks of an effect need of its objects."""
    vms = effect.vms
    if effect.action is RequestAction.DRAIN:
        vms = leaving_vms(cluster, effect.nodes)
    elif effect.action is RequestAction.RESTART_NODE:
        # Any VM may have a file on a share of these nodes.
        vms = tuple(cluster.vms.values())
    yield Needs(FACTS_BY_ACTION[effect.action], vms, effect.nodes, effect.volumes)
    if effect.action is RequestAction.TAKE_OUT:
        yield Needs(_VOTES, nodes=members(cluster))
    if effect.action is RequestAction.MOVE_TO:
        running = [vm for vm in vms if vm.state.holds_memory]
        if running and effect.nodes:
            yield Needs(ROOM_FOR_VMS, running, effect.nodes)
