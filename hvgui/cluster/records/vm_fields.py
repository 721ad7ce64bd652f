"""The kind of each field of `VirtualMachine`, which decides whether checkpoints, exports and copies have it.

A *copy* has a new ID: a clone, or an export that is imported as a copy. `rules/vms/carried_fields.py` follows this
table, and so does a new reading of a cluster (`exchange/inventory/comparing/kept_vm_settings.py`). It's a table, and
not annotations of the record, because programs inspect the types of that.
"""

import enum

from hvgui.cluster.records.gaps import OptionalSetting


class FieldKind(enum.Enum):
    """What a field of a VM is about."""

    IDENTITY = enum.auto()
    """Which VM it is. An export has it, and a copy gets its own."""
    CONFIGURATION = enum.auto()
    """A setting in Hyper-V, or what is on the VM's disks. Checkpoints, exports and copies have it."""
    EXCLUSIVE = enum.auto()
    """Hardware in Hyper-V that two VMs can't share. Checkpoints and exports have it, but no copy."""
    FORMAT = enum.auto()
    """The format of the VM and of all its checkpoints, which never goes back. Exports and copies have it."""
    ROLE = enum.auto()
    """A setting of the cluster's role. Exports and copies have it, but no checkpoint."""
    DESCRIPTION = enum.auto()
    """What the lab knows about the VM. Exports and copies have it, but no checkpoint."""
    STATE = enum.auto()
    """The power state, saved memory and checkpoints. An export has it, and a clone begins without."""
    HISTORY = enum.auto()
    """What has happened to the VM in this cluster, or was seen when that was read. It stays with the VM."""


class Kept:
    """A value of the lab that stays in a new reading which lacks it.

    `fact` (see `setting_facts.py`) or else `setting` tells whether the reading has it. With neither, it only has a
    value that isn't the default. `part` is the path to the value within its field. Empty: the whole field.
    """

    def __init__(self, fact: str = "", setting: OptionalSetting | None = None, *, part: str = "") -> None:
        self.fact = fact
        self.setting = setting
        self.part = part


class VmField:
    """The kind of a field, and what of it is kept. For all else, a new reading decides."""

    def __init__(self, kind: FieldKind, *kept: Kept) -> None:
        self.kind = kind
        self.kept = kept


_IDENTITY = FieldKind.IDENTITY
_CONFIGURATION = FieldKind.CONFIGURATION
_EXCLUSIVE = FieldKind.EXCLUSIVE
_FORMAT = FieldKind.FORMAT
_ROLE = FieldKind.ROLE
_DESCRIPTION = FieldKind.DESCRIPTION
_STATE = FieldKind.STATE
_HISTORY = FieldKind.HISTORY

VM_FIELDS: dict[str, VmField] = {
    "id": VmField(_IDENTITY),
    "name": VmField(_IDENTITY),
    "guid": VmField(_IDENTITY),
    "is_id_assumed": VmField(_IDENTITY),
    "owner": VmField(_IDENTITY),
    "role": VmField(_IDENTITY),
    "is_replica": VmField(_IDENTITY),
    "is_template": VmField(_IDENTITY, Kept()),
    # Processors and memory. Entered sizes reach a new reading with their sources: see `entered_values.py`.
    "vcpus": VmField(_CONFIGURATION),
    "scheduling": VmField(
        _CONFIGURATION,
        Kept("processor weight", OptionalSetting.RESOURCE_CONTROL, part="weight"),
        Kept("processor reserve", OptionalSetting.RESOURCE_CONTROL, part="reserve_percent"),
        Kept("processor limit", OptionalSetting.RESOURCE_CONTROL, part="limit_percent"),
    ),
    "processor_compatibility": VmField(_CONFIGURATION, Kept(setting=OptionalSetting.COMPATIBILITY)),
    "minimum_features": VmField(_CONFIGURATION, Kept(setting=OptionalSetting.COMPATIBILITY)),
    "allows_nesting": VmField(_CONFIGURATION),
    "memory": VmField(
        _CONFIGURATION,
        Kept(part="settings.minimum_bytes"),
        Kept(setting=OptionalSetting.MEMORY_LIMITS, part="settings.maximum_bytes"),
        Kept("memory buffer", OptionalSetting.MEMORY_BUFFER, part="settings.buffer_percent"),
        Kept("memory weight", part="settings.weight"),
    ),
    # Other hardware
    "disks": VmField(_CONFIGURATION),
    "guest": VmField(_CONFIGURATION),
    "scsi_controllers": VmField(_CONFIGURATION),
    "adapters": VmField(_CONFIGURATION),
    "without_adapters": VmField(_CONFIGURATION),
    "dvd": VmField(_CONFIGURATION, Kept(setting=OptionalSetting.DVD_DRIVES)),
    "more_dvds": VmField(_CONFIGURATION),
    "dvd_slots": VmField(_CONFIGURATION),
    "start_order": VmField(_CONFIGURATION, Kept()),
    "tpm_guardians": VmField(_CONFIGURATION),
    "devices": VmField(_EXCLUSIVE, Kept(setting=OptionalSetting.DEVICES)),
    "virtual_sans": VmField(_EXCLUSIVE),
    "generation": VmField(_FORMAT),
    "version": VmField(_FORMAT),
    # Management
    "notes": VmField(_CONFIGURATION),
    "services_off": VmField(_CONFIGURATION, Kept("services off", OptionalSetting.INTEGRATION_SERVICES)),
    "checkpoints": VmField(_CONFIGURATION, Kept("checkpoint type", OptionalSetting.CHECKPOINT_TYPE)),
    "automatic_checkpoints": VmField(_CONFIGURATION),
    "storage_pause_seconds": VmField(_CONFIGURATION, Kept("storage pause", OptionalSetting.STORAGE_WAIT)),
    "automatic": VmField(
        _CONFIGURATION,
        Kept("start action", OptionalSetting.START_ACTION, part="start"),
        Kept("start delay", part="delay_seconds"),
        # A clustered VM's stop action is read, but isn't among the facts.
        Kept(setting=OptionalSetting.AUTOMATIC_ACTIONS, part="stop"),
    ),
    # The role
    "highly_available": VmField(_ROLE),
    "priority": VmField(_ROLE, Kept("priority", OptionalSetting.PRIORITY)),
    "preferred_owners": VmField(_ROLE, Kept("preferred owners", OptionalSetting.PREFERRED_OWNERS)),
    "possible_owners": VmField(_ROLE, Kept("possible owners")),
    "anti_affinity": VmField(_ROLE, Kept("anti-affinity", OptionalSetting.ANTI_AFFINITY_CLASSES)),
    "failover": VmField(
        _ROLE,
        Kept("failover threshold", OptionalSetting.MAXIMUM_FAILURES, part="most_failures"),
        Kept("failover period", OptionalSetting.FAILOVER_PERIOD, part="period_hours"),
        Kept("failback", OptionalSetting.FAILBACK, part="failback"),
        Kept("failback", OptionalSetting.FAILBACK, part="from_hour"),
        Kept("failback", OptionalSetting.FAILBACK, part="to_hour"),
    ),
    "move_type": VmField(_ROLE, Kept("move type")),
    "resiliency_seconds": VmField(_ROLE, Kept("vm resiliency period", OptionalSetting.ISOLATION_WAIT)),
    "migration_networks": VmField(_ROLE, Kept("migration networks")),
    "preferred_site": VmField(_ROLE, Kept()),
    "start_delay_seconds": VmField(_ROLE, Kept()),
    # What only the lab knows
    "load": VmField(_DESCRIPTION),
    "clients": VmField(_DESCRIPTION),
    "tags": VmField(_DESCRIPTION, Kept()),
    "are_controllers_read": VmField(_DESCRIPTION),
    "unread_memory": VmField(_DESCRIPTION),
    # Power and checkpoints
    "state": VmField(_STATE),
    "assigned_bytes": VmField(_STATE),
    "saved_bytes": VmField(_STATE),
    "seen_features": VmField(_STATE),
    "booted_vendor": VmField(_STATE),
    "snapshots": VmField(_STATE),
    "current_snapshot": VmField(_STATE),
    "last_snapshot": VmField(_STATE),
    # What has happened in the lab
    "task": VmField(_HISTORY),
    "started_ns": VmField(_HISTORY),
    "boot_ends_ns": VmField(_HISTORY),
    "pending": VmField(_HISTORY),
    "failed_over_ns": VmField(_HISTORY),
    "is_failed": VmField(_HISTORY),
    "failed_ns": VmField(_HISTORY),
    "left_file_bytes": VmField(_HISTORY),
    "starts_again": VmField(_HISTORY),
    "fails_back_to": VmField(_HISTORY),
    "follows_storage_ns": VmField(_HISTORY),
    "lacks_room": VmField(_HISTORY),
    "surplus": VmField(_HISTORY),
    "usual_demand": VmField(_HISTORY),
    "cloned_from": VmField(_HISTORY),
    "folders": VmField(_HISTORY),
    # What was seen in a real cluster
    "protection": VmField(_HISTORY),
    "reported": VmField(_HISTORY),
    "memory_status": VmField(_HISTORY),
    "read_fault": VmField(_HISTORY),
    "local_files": VmField(_HISTORY),
}


def fields_of_kind(*kinds: FieldKind) -> tuple[str, ...]:
    """Return the names of the fields that have one of these kinds."""
    return tuple(name for name, field in VM_FIELDS.items() if field.kind in kinds)
