"""Every device and service of an inventory, against every kind of request.

The first two tests fail until a new property of VMs, or a new request, has its place in this file.
"""

from functools import cache

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGaps
from hvgui.cluster.records.vm_settings import DeviceKind, IntegrationService
from hvgui.exchange.inventory.format.properties import properties
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.maintenance.real_night import real_night_findings
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.conditions.migration_fixes import prepare_guest
from hvgui.requests.core.problems import Severity
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import SaveVm
from tests.harness.inventories.withheld_facts import cluster_of, sound_inventory
from tests.harness.powershell.checker import check_powershell
from tests.harness.request_cases.endangered_requests import ACTIONS
from tests.harness.request_cases.equipped_vms import EQUIPMENT, OTHER, VM, Job, equipped, jobs_in

DRAINS = "drain-live drain-saving drain-stopping"
FAILBACKS = "fail-back-live fail-back-saving fail-back-stopping"
MOVES = f"live quick move {DRAINS} {FAILBACKS} bound-saving bound-stopping"
CHECKPOINTS = "production production-only standard"
STOPPING = "move resize drain-stopping fail-back-stopping stay-stopping bound-stopping"
SAVING = "quick save standard set-saving drain-saving fail-back-saving stay-saving bound-saving"
TIED = {"cannot-leave": DRAINS, "cannot-return": FAILBACKS}
WITHOUT_BACKUP = {
    "standard-instead": "production",
    "REFUSED no-production": "production-only",
    "no-production": "set-production-only",
}

TABLE: dict[str, dict[str, str]] = {
    "SHUTDOWN off": {
        "REFUSED shutdown-service-off": "shut-down restart plain-restart",
        "may-not-shut-down": STOPPING,
        "no-shutdown-service": "set-stopping",
    },
    "SHUTDOWN silent": {
        "silent-service": "shut-down restart plain-restart",
        "may-not-shut-down": f"{STOPPING} set-stopping",
    },
    "TIME off": {"no-time-sync": MOVES},
    "TIME silent": {"no-time-sync": MOVES},
    "BACKUP off": WITHOUT_BACKUP,
    "BACKUP silent": WITHOUT_BACKUP,
    # These two only serve monitoring. Whether the guest itself answers is the next row.
    **{f"{service} {state}": {} for service in ("KEY_EXCHANGE", "HEARTBEAT") for state in ("off", "silent")},
    "guest hangs": {
        "no-heartbeat": "shut-down restart plain-restart add-memory add-disk production production-only",
        # Health's finding. The checkpoint works, but the memory that it keeps is that of a guest that hangs.
        "guest-silent": "standard",
        "may-not-shut-down": f"{STOPPING} set-stopping",
    },
    "old version": {
        "may-not-resume": f"{SAVING} restore apply revert import-saved",
        "REFUSED vm-not-off": "add-memory",
        "REFUSED vm-version": "set-production-only",
        "old-vm-version": "upgrade",
    },
    "fibre channel": {"fibre-channel": f"{CHECKPOINTS} apply revert export copy"},
    "TPM": {"copied-tpm": "copy"},
    "assigned device": {
        "REFUSED assigned-device": "live quick save standard set-saving",
        "REFUSED bound-device": "move",
        "assigned-device": "export",
        "without-device": "copy",
        **TIED,
    },
    "GPU partition": {"REFUSED bound-device": "live quick move", "without-device": "copy", **TIED},
    # The plan of an export refuses it, before there is a request.
    "pass-through disk": {
        "pass-through": MOVES,
        "REFUSED pass-through": f"{CHECKPOINTS} move-storage copy import-saved",
    },
    "shared disk": {"REFUSED shared-disk": f"{CHECKPOINTS} move-storage", "shared-disk": "export copy"},
    "local disc": {"REFUSED local-dvd": "live quick move", "disc-ejected": "copy", **TIED},
}
"""For each device or service, the problems that it brings, and the jobs that get each. All other jobs get none."""

NO_EQUIPMENT = """
ComputerName Name Id State EnabledState Uptime CreationTime Generation Notes IsClustered OperationalStatus LastRead
IsLastKnown IsUnlisted HasNoHardDrives ProcessorCount Processor CPUUsage CpuPercent CompatibilityForMigrationEnabled
Memory MemoryStartup MemoryAssigned MemoryDemand MemoryStatus MemoryMinimum MemoryMaximum DynamicMemoryEnabled
AutomaticStartAction AutomaticStartDelay AutomaticStopAction AutomaticCriticalErrorAction
AutomaticCriticalErrorActionTimeout CheckpointType Checkpoints ParentSnapshotId LastSuccessfulBackupTime
Replication ReplicationMode ReplicationState ReplicationHealth ConfigurationLocation SnapshotFileLocation
SmartPagingFilePath ScsiControllers NetworkAdapters IPAddresses GuestSystem GuestIsDomainController
IntegrationServicesVersion AutomaticCheckpointsEnabled BootOrder
"""
"""The properties of a VM that are states, sizes, settings, or parts that every VM has."""

UNCONCERNED = """
add-adapter add-controller assign-device change-drive-letter change-tags correct-memory-writes correct-vm-size
create-partition delete-partition delete-saved-state delete-vm enter-migration-time format-partition generalise
initialise-disk install-integration-services make-highly-available pause refresh-role release-devices remove-adapter
remove-controller remove-disk rename-snapshot rename-vm resume set-adapter set-clients set-disk-online
set-domain-controller set-dvd-drive set-failover-policy set-integration-services set-load set-move-type set-notes
set-owners set-preferred-site set-processors set-start-order set-template set-vm-resiliency update-vm-version
crash-cluster-service crash-node cut-link fail-lun fail-path fail-san hang-cluster-service partition-network
enable-storage-maintenance evict-node new-vm take-volume-offline turn-on-maintenance write-in-guest
"""
"""The requests on VMs that neither move, save, shut down nor copy one: settings, work inside a guest, and failures."""


@pytest.mark.checklist
def test_every_property_of_a_vm_is_in_the_table_or_is_no_equipment() -> None:
    of_vms = {path.removeprefix("vms.") for path in properties() if path.startswith("vms.") and path.count(".") == 1}
    in_table = {name for values in EQUIPMENT.values() for name in values}
    assert of_vms - in_table == set(NO_EQUIPMENT.split()), (
        "Decide whether the property can spoil a job: add it to TABLE and equipped_vms.py, or to NO_EQUIPMENT."
    )
    assert set(TABLE) == set(EQUIPMENT)
    vms = [equipped(EQUIPMENT[name]).vms[VM] for name in ("assigned device", "GPU partition")]
    assert {device.kind for vm in vms for device in vm.devices} == set(DeviceKind)


@pytest.mark.checklist
def test_every_request_that_reaches_a_vm_is_a_job_of_the_table_or_unconcerned() -> None:
    reaching = {name for name, kind in REQUEST_TYPES.items() if kind in ACTIONS or "vm" in kind.__struct_fields__}
    tried = {job.request.__struct_config__.tag for job in jobs_in(equipped({}))}
    assert reaching - tried == set(UNCONCERNED.split()), (
        "Decide whether a VM's equipment can spoil the request: add it to equipped_vms.py, or to UNCONCERNED here."
    )


def problems_of(job: Job) -> set[str]:
    problems = job.request.check(job.cluster)
    return {f"REFUSED {one.code}" if one.severity is Severity.BLOCKER else one.code for one in problems}


@cache
def problems_without_equipment() -> list[set[str]]:
    return [problems_of(job) for job in jobs_in(equipped({}))]


def test_no_job_is_refused_without_equipment() -> None:
    assert not any(code.startswith("REFUSED") for codes in problems_without_equipment() for code in codes)


@pytest.mark.slow(but=["old version"])
@pytest.mark.parametrize("name", EQUIPMENT)
def test_equipment_concerns_the_jobs_of_its_row_and_no_others(name: str) -> None:
    wrong = []
    for job, usual in zip(jobs_in(equipped(EQUIPMENT[name])), problems_without_equipment(), strict=True):
        names = {job.name, "upgrade"} if job.request.__struct_config__.tag == "upgrade-nodes" else {job.name}
        expected = {code for code, jobs in TABLE[name].items() if not names.isdisjoint(jobs.split())}
        found = problems_of(job) - usual
        if found != expected:
            wrong.append(f"{job.name} ({type(job.request).__name__}) has {sorted(found)}, not {sorted(expected)}")
    assert wrong == []


def job_named(name: str, equipment: str) -> Job:
    return next(job for job in jobs_in(equipped(EQUIPMENT[equipment])) if job.name == name)


def test_copy_loses_the_fibre_channel_adapters_that_would_reach_the_originals_luns() -> None:
    job = job_named("copy", "fibre channel")
    script = job.request.statements(job.cluster)
    assert script.index("Remove-VMFibreChannelHba") < script.index("Import-VM -CompatibilityReport")
    check_powershell(script, "2019")
    plain = job_named("copy", "TPM")
    assert "FibreChannel" not in plain.request.statements(plain.cluster)


def test_refusal_tells_a_silent_backup_service_from_one_that_is_off() -> None:
    silent = job_named("production-only", "BACKUP silent")
    off = job_named("production-only", "BACKUP off")
    assert "didn't answer" in silent.request.check(silent.cluster)[0].remedy
    assert off.request.check(off.cluster)[0].remedy.startswith("Turn on")


@pytest.mark.parametrize(
    ("values", "status", "is_silent"),
    [
        ({}, "NoContact", True),
        ({}, "LostCommunication", True),
        ({}, "Ok", False),
        ({}, "Degraded", False),
        ({}, None, False),
        ({"Uptime": 40}, "NoContact", False),
        ({"State": "Off", "MemoryAssigned": 0}, "NoContact", False),
    ],
)
def test_service_is_only_silent_in_a_guest_that_had_time_to_answer(
    values: dict[str, object], status: str | None, is_silent: bool
) -> None:
    service = {"Name": "VSS", "Enabled": True, "PrimaryOperationalStatus": status}
    cluster = equipped(values | {"IntegrationServices": [service]})
    written = cluster_of(inventory_of(cluster.record()))
    expected = (IntegrationService.BACKUP,) if is_silent else ()
    assert cluster.vms[VM].reported.silent_services == written.vms[VM].reported.silent_services == expected


def test_silent_time_service_is_not_turned_on_again() -> None:
    cluster = equipped(EQUIPMENT["TIME silent"])
    move = LiveMigrate(VM, OTHER)
    (problem,) = move.check(cluster)
    assert prepare_guest(cluster, move, problem) is None


def test_old_version_only_warns_where_a_real_node_is_newer() -> None:
    inventory = sound_inventory()
    inventory["vms"][0]["Version"] = "5.0"
    real = cluster_of(inventory)
    made_up = Cluster(replace(real.record(), gaps=FactGaps()))
    inventory["cluster"]["ClusterFunctionalLevel"] = 8
    for host in inventory["hosts"]:
        host["OperatingSystem"] |= {"Version": "6.3.9600", "Caption": "Microsoft Windows Server 2012 R2 Datacenter"}
    for cluster, warns in ((real, True), (made_up, False), (cluster_of(inventory), False)):
        assert ("may-not-resume" in {problem.code for problem in SaveVm(VM).check(cluster)}) is warns


@pytest.mark.parametrize(("name", "equipment"), [("drain-saving", "old version"), ("drain-stopping", "SHUTDOWN off")])
def test_maintenance_plan_has_the_warning_of_a_drain(name: str, equipment: str) -> None:
    job = job_named(name, equipment)
    (warning,) = (problem for problem in job.request.check(job.cluster) if problem.code.startswith("may-not-"))
    assert str(warning) in [finding.text for finding in real_night_findings(job.cluster, list(job.cluster.nodes))]
