"""The fields of requests that don't reach a script, each with the reason. A field includes those nested in it."""


def _because(reason: str, fields: str, within: str = "") -> dict[str, str]:
    return {f"{within}{field}": reason for field in fields.split()}


_NEW_ID = "Hyper-V gives a new VM its ID."
_EXPORTED = "It's read from the export, which Import-VM takes as it is. No choice of an import changes it."
_SIMULATED = "It's the state of the simulation, not a setting."
_OBSERVED = "It describes the guest, or what was read of the VM. Nothing sets it."

_MAINTENANCE = {
    **_because("It only forecasts a time. The script waits for the real node.", "offline_seconds spread"),
    **_because("It simulates a failure.", "stays_down also_fails"),
    "protected": "It makes the plan stop in the lab, and a plan that stops has no runbook.",
}

_IMPORTED_VM = {
    "id": "It's the lab's own number.",
    "guid": f"{_NEW_ID} A restored VM has that of its export.",
    "vcpus": "It's that of the export, unless `processors` is given.",
    "role": "A new role is named after its VM.",
    "start_delay_seconds": "A role has no such setting.",
    **_because("Hyper-V doesn't have it.", "tags is_template migration_networks"),
    **_because(
        _EXPORTED,
        "memory processor_compatibility minimum_features generation notes scsi_controllers saved_bytes scheduling "
        "snapshots current_snapshot last_snapshot services_off automatic start_order storage_pause_seconds version "
        "devices checkpoints automatic_checkpoints tpm_guardians virtual_sans dvd_slots allows_nesting dvd more_dvds",
    ),
    **_because(_EXPORTED, "name size_bytes kind file_bytes controller contents parent shared", "disks."),
    **_because(_EXPORTED, "name legacy vlan protected", "adapters."),
    **_because("It follows from the path, which is sent.", "volume lun local_node", "disks."),
    **_because(_SIMULATED, "origin rewritten_bytes away", "disks."),
    **_because(
        _SIMULATED,
        "assigned_bytes load clients seen_features booted_vendor task pending failed_over_ns is_failed failed_ns "
        "starts_again fails_back_to without_adapters follows_storage_ns lacks_room left_file_bytes started_ns surplus"
        " boot_ends_ns"
        " usual_demand",
    ),
    **_because(_OBSERVED, "unread_memory is_id_assumed cloned_from read_fault"),
    **_because(_OBSERVED, "is_size_assumed has_changed_parent", "disks."),
    **_because(_OBSERVED, "real_id", "adapters."),
    **_because(_OBSERVED, "is_replica protection reported local_files folders are_controllers_read memory_status"),
    **_because(
        _OBSERVED,
        "system integration_components components_at_restart computer_name is_domain_controller is_no_controller "
        "is_system_assumed",
        "guest.",
    ),
}

_WITH_ENTERED = (
    "SetOwners SetFailoverPolicy SetHeartbeat SetResiliency SetMemory RestartWithMemory SetProcessors "
    "SetAutomaticActions SetIntegrationServices"
)

ONLY_IN_A_LAB: dict[str, dict[str, str]] = {
    **{
        kind: {"entered": "It only matters where a value wasn't read, which test_entered_values.py tries."}
        for kind in _WITH_ENTERED.split()
    },
    "CloneVm": {"guid": _NEW_ID},
    "ResizeVm": {"skips_restart": "Only a lab can do that. The script always restarts the VM."},
    "ImportVm": {
        **{f"machine.{field}": reason for field, reason in _IMPORTED_VM.items()},
        "to_folder": "The paths of the disks, which are sent, begin with it.",
        **_because("It only words a warning on the files.", "code subject message remedy", "export.warnings."),
        "export.missing_switches": "It only words a warning. The adapters say what is connected.",
        **_because(
            "The script removes all devices of their kinds from the copy.", "kind name is_gpu", "export.devices."
        ),
    },
    "LiveMigrate": {"queue": "A script runs one step after the other, and Windows decides what it queues."},
    "NewVm": {
        "guid": _NEW_ID,
        "installed_bytes": "The lab assumes an installed guest. The real VM has a blank disk.",
        "workload": "What a guest does is only simulated.",
    },
    "PatchNodes": _MAINTENANCE,
    "RecordExport": {"folder": "It's on this computer. The script asks for a folder that the node reaches."},
    "SetLoadWatch": _because(
        "It tunes the lab's own model of load balancing.",
        "window_seconds quiet_from_hour quiet_until_hour hysteresis placement "
        "power.least_nodes power.rest_seconds power.node_watts",
        "load_watch.",
    ),
    "SetQuorum": _because("It says with which simulated failures the witness is lost.", "share_network witness_site"),
    "UpgradeNodes": {
        **_MAINTENANCE,
        "restarts": "An installation always restarts the node.",
        "failback": "It's refused, because an evicted node has no roles to fail back.",
    },
}
