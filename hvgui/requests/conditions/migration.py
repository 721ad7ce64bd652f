"""The conditions of Migrate."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.requests.checks.memory.surplus_warnings import WAITING_SURPLUS
from hvgui.requests.checks.migration.route_warnings import BAD_ROUTE
from hvgui.requests.conditions import migration_fixes as fixes
from hvgui.requests.conditions.condition import Condition, Handling, JobConditions
from hvgui.requests.conditions.migration_fixes import Migration
from hvgui.requests.findings.blind_spots import LOGGED_ERROR
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate


def _is_live(_cluster: Cluster, request: Migration) -> bool:
    return isinstance(request, LiveMigrate)


def _keeps_memory(_cluster: Cluster, request: Migration) -> bool:
    return not isinstance(request, MoveVm)


def _runs_on_target(cluster: Cluster, request: Migration) -> bool:
    if isinstance(request, MoveVm) and request.then_start:
        return True
    return cluster.vms[request.vm].state not in (VmState.OFF, VmState.SAVED)


def _is_real(cluster: Cluster, _request: Migration) -> bool:
    """Return whether the cluster was imported. Conditions that the lab doesn't simulate only apply then."""
    return is_imported(cluster)


def _is_real_and_live(cluster: Cluster, request: Migration) -> bool:
    return is_imported(cluster) and isinstance(request, LiveMigrate)


def _is_live_beside_known_domains(cluster: Cluster, request: Migration) -> bool:
    is_stated = any(node.is_in_workgroup is not None for node in cluster.nodes.values())
    return isinstance(request, LiveMigrate) and (is_imported(cluster) or is_stated)


def _is_live_on_azure_local(cluster: Cluster, request: Migration) -> bool:
    return isinstance(request, LiveMigrate) and cluster.nodes[request.to].installation.system.startswith("Azure")


_CONDITIONS: tuple[Condition[Migration], ...] = (
    Condition(
        "M1",
        "The target has enough memory",
        Handling.REFUSES,
        "Free memory there, or select another node.",
        codes=("memory", "group-memory", WAITING_SURPLUS),
        applies=_runs_on_target,
    ),
    Condition(
        "M2",
        "The target's processor has the features that the guest uses",
        Handling.REFUSES,
        "Turn on processor compatibility, or use Move.",
        codes=("processor-features", "processor-vendor", "processor-unknown", "processors"),
        applies=_keeps_memory,
    ),
    Condition(
        "M3",
        "Both nodes have the same firmware, microcode and updates",
        Handling.WARNS,
        "Update the nodes alike, or use Move.",
        codes=("firmware", "missing-updates"),
        applies=_is_real_and_live,
    ),
    Condition(
        "M4",
        "The target runs the VM's configuration version",
        Handling.REFUSES,
        "Select a node with a newer release.",
        codes=("vm-version", "may-not-resume"),
    ),
    Condition(
        "M5",
        "The target has the VM's virtual switches",
        Handling.REFUSES,
        "Add a switch of the same name.",
        codes=("no-switch", "switch-not-read", "switch-unknown"),
        fix=fixes.add_switch,
    ),
    Condition(
        "M6",
        "An external switch is external on the target too",
        Handling.WARNS,
        "Bind it to its adapters again.",
        codes=("switch-not-external",),
        applies=_is_real,
    ),
    Condition(
        "M7",
        "Protected networks are connected on the target",
        Handling.REFUSES,
        "Restore the link, or turn off Protected network.",
        codes=("protected-inner-switch", "network-down", "adapter-down"),
        fix=fixes.unprotect,
    ),
    Condition(
        "M8",
        "The target can access the VM's files",
        Handling.REFUSES,
        "Move them to shared storage, or eject the disc.",
        codes=(
            "local-disk",
            "local-file",
            "local-dvd",
            "no-path",
            "volume-away",
            "chain-broken",
            "pass-through",
            "san-lun-missing",
            "volume-not-connected",
            "volume-paused",
            "validate:system.system-drive",
        ),
        fix=fixes.eject,
    ),
    Condition(
        "M9",
        "The target can open the VM's ISO files",
        Handling.WARNS,
        "Eject the disc.",
        codes=("missing-iso",),
        applies=_is_real,
        fix=fixes.eject,
    ),
    Condition(
        "M10",
        "The target has the certificates of a virtual TPM",
        Handling.REFUSES,
        "Import both with their private keys.",
        codes=("no-tpm-certificates", "not-read:unmatched tpms"),
        applies=_is_real,
    ),
    Condition(
        "M11",
        "No device or virtual SAN ties the VM to its node",
        Handling.REFUSES,
        "Equip the nodes alike, or move it while it's off.",
        codes=("assigned-device", "bound-device", "no-virtual-san", "no-gpu"),
    ),
    Condition(
        "M12",
        "The target is up, is a possible owner, and breaks no affinity rule",
        Handling.REFUSES,
        "Resume it, change the owners, or select another node.",
        codes=(
            "not-possible-owner",
            "paused",
            "node-down",
            "service-hangs",
            "affinity",
            "anti-affinity",
            "anti-affinity-conflict",
            "one-owner",
            "role-locked",
        ),
        fix=fixes.allow_target,
    ),
    Condition(
        "M13",
        "The VM isn't being backed up, or stuck between two states",
        Handling.WARNS,
        "Wait. The script checks again before it moves the VM.",
        codes=("vm-busy", "vm-in-transition"),
        applies=_is_real,
    ),
    Condition(
        "M14",
        "Neither node is at its maximum of live migrations",
        Handling.REFUSES,
        "Wait, or queue it.",
        codes=("will-wait", "node-busy"),
        applies=_is_live,
    ),
    Condition(
        "M15",
        "Live migration is turned on for both nodes",
        Handling.WARNS,
        "Run Enable-VMMigration there.",
        codes=("not-read:live migration",),
        applies=_is_real_and_live,
    ),
    Condition(
        "M16",
        "A network for live migration connects the nodes",
        Handling.REFUSES,
        "Allow a network, or restore its link.",
        codes=("no-network", "networks-excluded", "no-migration-network"),
        applies=_is_live,
        fix=fixes.allow_networks,
    ),
    Condition(
        "M17",
        "The target accepts connections on TCP port 6600",
        Handling.WARNS,
        "Check its firewall and local policy.",
        codes=("no-migration-listener",),
        applies=_is_real_and_live,
    ),
    Condition(
        "M18",
        "Clocks, the cluster's names and recent events show no fault",
        Handling.WARNS,
        "Follow the advice in Health.",
        codes=(
            "clock",
            "name-sign-in",
            "migration-failed",
            BAD_ROUTE,
            "vm-rights",
            "node-removed",
            "storage-errors",
            "core-group",
            "failure-not-over",
            "vm-errors",
            LOGGED_ERROR,
        ),
        applies=_is_real_and_live,
    ),
    Condition(
        "M19",
        "The nodes are in a domain, or run Windows Server 2025",
        Handling.WARNS,
        "Use quick migration.",
        codes=("workgroup",),
        applies=_is_live_beside_known_domains,
    ),
    Condition(
        "M20",
        "The VM fits into one NUMA node, or may span several",
        Handling.REFUSES,
        "Allow NUMA spanning, or make the VM smaller.",
        codes=("numa",),
        applies=_runs_on_target,
    ),
    Condition(
        "M21",
        "The network is fast enough for this guest",
        Handling.FORECASTS,
        "Use a faster network, or a quiet hour.",
        codes=("slow-network", "faster-network", "hosts-refuse", "slow-migration-network"),
        applies=_is_live,
        fix=fixes.use_faster_network,
    ),
    Condition(
        "M22",
        "The target's uplink carries the VM's subnet and VLAN",
        Handling.CANNOT_KNOW,
        "Move the VM back, and check the physical switch.",
        codes=("uplink",),
        applies=_is_real,
    ),
    Condition(
        "M23",
        "The guest keeps its network settings and time at its next start",
        Handling.WARNS,
        "Give Linux a static MAC address. Turn on time synchronization.",
        codes=("dynamic-mac", "no-time-sync"),
        applies=_is_real,
        fix=fixes.prepare_guest,
    ),
    Condition(
        "M24",
        "Azure Local has the fixes for its known migration faults",
        Handling.CANNOT_KNOW,
        "Update it, or use quick migration.",
        codes=("azure-local-faults",),
        applies=_is_live_on_azure_local,
    ),
    Condition(
        "M25",
        "No planned VM, group policy or driver makes the target refuse",
        Handling.CANNOT_KNOW,
        "Read its Hyper-V logs.",
        codes=("target-refuses",),
        applies=_is_real_and_live,
    ),
)

MIGRATE: JobConditions[Migration] = JobConditions("Migrate", (LiveMigrate, QuickMigrate, MoveVm), _CONDITIONS)
