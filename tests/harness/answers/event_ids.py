"""Names for the IDs of Windows' events. They're written apart from hvgui's own table, so that tests can check it."""

import enum


class EventId(enum.IntEnum):
    """A comment lists the fields that tests write. Those of Hyper-V begin with the VM's name and ID."""

    # Windows
    CLOCK_SET = 1
    WINDOWS_STARTED = 12
    WINDOWS_STOPPED = 13
    UNCLEAN_END = 41
    STOP_ERROR = 1001
    STOP_REQUESTED = 1074
    UNEXPECTED_SHUTDOWN = 6008  # time, date, and that moment as bytes

    # The cluster's nodes
    NODE_JOINED = 1062  # cluster
    SERVICE_STOPPED = 1063
    NODE_REMOVED = 1135  # node
    QUORUM_LOST = 1177
    NODE_QUARANTINED = 1672
    NODE_ISOLATED = 1673  # node
    NODE_NO_LONGER_ISOLATED = 1680  # node
    VMS_UNMONITORED = 1681  # node, list of VMs
    VMS_MONITORED = 1682  # node, list of VMs

    # What the nodes share
    NETWORK_UP = 1128
    NETWORK_PARTITIONED = 1129
    WITNESS_FAILED = 1564
    VOLUME_PAUSED = 5120  # volume, disk, status
    VOLUME_LOST = 5142

    # The cluster's roles
    RESOURCE_FAILED = 1069  # resource, role, type of resource
    ROLE_GIVEN_UP = 1254  # role
    ROLE_MOVED = 1641  # role, source (not in old releases), target
    ROLE_STATE_CHANGED = 1674  # role, state before, state after

    # Hyper-V
    VM_STARTED = 18500
    VM_TURNED_OFF = 18502
    VM_SHUT_DOWN = 18504
    GUEST_SHUT_DOWN = 18508
    VM_SAVED = 18510
    VM_RESET = 18512
    GUEST_RESTARTED = 18514
    VM_PAUSED_CRITICAL = 18524
    VM_RESUMED = 18526
    VM_TIMED_OUT = 18528
    GUEST_TRIPLE_FAULT = 18560
    GUEST_CRASHED = 18590  # stop code
    VM_RESTORED = 18596
    GUEST_CRASHED_WITH_DUMP = 18602  # stop code
    MIGRATION_FAILED = 21024
