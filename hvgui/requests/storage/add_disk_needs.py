"""What the checks of Add disk rest on."""

from hvgui.cluster.records.gaps import Topic
from hvgui.requests.core.needs import STATES, Facts

ADD_DISK_FACTS: Facts = {
    **STATES,
    Topic.VM_OPERATIONS: ("backing-up",),
    Topic.GUEST_HEARTBEATS: ("no-heartbeat",),
    Topic.VM_DISKS: ("place-taken",),
    Topic.DVD_DRIVES: ("place-taken",),
    Topic.CHECKPOINTS: ("older-checkpoints",),
    Topic.REPLICATION: ("unreplicated-disk",),
    Topic.DISK_SIZES: ("overcommitted",),
}
