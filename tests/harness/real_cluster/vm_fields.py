"""The fields of a VM that have no row in a confirmation, each with its reason."""

NEVER_CHANGED_BY_A_STEP = frozenset(
    {
        *("id", "guid", "generation", "version", "is_template", "is_replica", "tags", "cloned_from"),
        *("preferred_owners", "possible_owners", "priority", "failover", "anti_affinity", "preferred_site"),
        *("migration_networks", "move_type", "start_delay_seconds", "resiliency_seconds", "storage_pause_seconds"),
        *("services_off", "devices", "automatic_checkpoints", "allows_nesting"),
        *("local_files", "folders", "tpm_guardians", "virtual_sans"),
    }
)
"""The property of random orders checks that. A real checkpoint can bring some back, which a row calls not read."""
_FOLLOW_FROM_THE_STATE = {
    *("started_ns", "boot_ends_ns"),
    *("assigned_bytes", "saved_bytes", "left_file_bytes", "seen_features", "booted_vendor", "task", "pending"),
    *("failed_over_ns", "failed_ns", "starts_again", "fails_back_to", "follows_storage_ns", "lacks_room"),
    *("read_fault", "surplus", "disks.away", "disks.has_changed_parent"),
}
_OF_THE_GUEST = {
    *("guest", "load", "clients", "reported", "memory_status", "memory.regions", "memory.cold_zero_share"),
    *("disks.contents", "disks.origin", "usual_demand"),
}
_OF_THE_READING = {"protection", "are_controllers_read", "unread_memory", "is_id_assumed", "without_adapters"}
_FOLLOW_FROM_A_PATH = {
    *("disks.name", "disks.volume", "disks.lun", "disks.local_node", "disks.shared"),
    *("dvd.node", "dvd.is_missing", "more_dvds.node", "more_dvds.is_missing"),
}
_FOLLOW_FROM_CHECKPOINTS = {
    *("current_snapshot", "last_snapshot", "disks.kind", "disks.parent", "disks.file_bytes", "disks.rewritten_bytes"),
}
_INSIDE_A_CHECKPOINT = {
    *("taken_ns", "created", "guid", "purpose", "parent", "taken_of", "is_put_off", "is_short", "disks", "vcpus"),
    *("memory", "memory_bytes", "seen_features", "processor_compatibility", "held"),
    *("is_memory_read", "are_vcpus_assumed"),
}
FIELDS_WITHOUT_ROW = frozenset().union(
    NEVER_CHANGED_BY_A_STEP,
    _FOLLOW_FROM_THE_STATE,
    _OF_THE_GUEST,
    _OF_THE_READING,
    _FOLLOW_FROM_A_PATH,
    _FOLLOW_FROM_CHECKPOINTS,
    (f"snapshots.{name}" for name in _INSIDE_A_CHECKPOINT),
)
