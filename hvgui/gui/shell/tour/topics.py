"""The topics of the tour, in the order of the guide's page on the article."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.tasks import TaskKind
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.tour import needs, notes
from hvgui.gui.shell.tour.needs import Need
from hvgui.requests.core.request import Request
from hvgui.requests.storage.shared_volumes import AddSharedVolume, EnableSharedVolumes
from hvgui.requests.vms.import_and_clone import RecordExport
from hvgui.requests.vms.snapshots import ApplySnapshot, RevertVm

Subject = Callable[[Cluster], Ref]
CONTEXT_MENU = "context menu"
"""In place of a command: open the menu of a right-click."""


@dataclass(frozen=True)
class TourStep:
    """One button. It asks about `needs`, brings about `does` without asking, shows its subject, and opens something."""

    title: str
    subject: Subject
    needs: tuple[Need, ...] = ()
    does: tuple[Need, ...] = ()
    """What the title promises."""
    page: Subject | None = None
    """What is shown in place of the subject."""
    tab: str = ""
    command: str = ""
    is_done: Callable[[Cluster], bool] | None = None
    """Returns whether the command, which works only once, has been given."""
    migration: TaskKind | None = None
    """Opens the Migrate dialog, also if it can only say why the VM can't move."""
    request: Callable[[Cluster], Request] | None = None
    """Is made while the audience watches."""
    done_by: TaskKind | type[Request] | tuple[type[Request], ...] | None = None
    """The task that has to succeed, or the request that has to be made. None: the step only shows something."""
    speed: float = 0.0
    """The clock runs at this speed until the next step. 0: it stays as the user has set it."""

    def is_done_by(self, happened: set[object]) -> bool:
        """Return whether the step has waited for one of these kinds of tasks and requests."""
        awaited = self.done_by if isinstance(self.done_by, tuple) else (self.done_by,)
        return not happened.isdisjoint(awaited)


@dataclass(frozen=True)
class TourTopic:
    """One row of the guide's table."""

    title: str
    sentence: str
    steps: tuple[TourStep, ...]
    note: Callable[[Cluster], str] | None = None


def _vm(name: str) -> Subject:
    return lambda cluster: vm_ref(needs.vm_named(cluster, name).id)


def _node(name: str) -> Subject:
    return lambda cluster: node_ref(needs.node_named(cluster, name).id)


def _group(kind: Kind) -> Subject:
    return lambda _: Ref(kind)


def _owner_of_file_server(cluster: Cluster) -> Ref:
    return node_ref(needs.vm_named(cluster, "FS01").owner)


def _shared_volumes(cluster: Cluster) -> Ref:
    return Ref(Kind.VOLUMES if cluster.has_shared_volumes else Kind.STORAGE)


def _storage_of_file_server(cluster: Cluster) -> Ref:
    for disk in needs.vm_named(cluster, "FS01").disks:
        if disk.volume is not None:
            return Ref(Kind.VOLUME, disk.volume)
        if disk.lun is not None:
            return Ref(Kind.LUN, disk.lun)
    return Ref(Kind.STORAGE)


def _newest_volume(cluster: Cluster) -> Ref:
    if not cluster.volumes:
        return _shared_volumes(cluster)
    return Ref(Kind.VOLUME, max(cluster.volumes))


def _running(name: str) -> tuple[Need, ...]:
    return (needs.nodes_up, needs.running(name))


def _movable(name: str) -> tuple[Need, ...]:
    return (needs.nodes_up, _XEON, needs.running(name), needs.room_for(name), needs.can_migrate(name))


_FS01 = _vm("FS01")
_WEB01 = _vm("WEB01")
_CLUSTER = _group(Kind.CLUSTER)
_NETWORKS = _group(Kind.NETWORKS)
_XEON = needs.processor_in("NODE2", "xeon-x5650")
_OPTERON = needs.processor_in("NODE2", "opteron-2435")
_GIGABIT = needs.link_speed(GIGABIT)
_HUNDRED_MEGABIT = needs.link_speed(GIGABIT / 10)
_FS01_READY = (_GIGABIT, *_movable("FS01"))
_FS01_AT_HOME = (needs.nodes_up, _GIGABIT, needs.running_on("FS01", "NODE1"))
_LIVE = TaskKind.LIVE_MIGRATION
_QUICK = TaskKind.QUICK_MIGRATION
_AT_HOME = tuple(needs.running_on(name, "NODE1") for name in ("FS01", "APP01", "APP02"))

BETWEEN_TOPICS = TourStep("", _CLUSTER, tab="overview")
"""Has no button. The lab is put back as the previous topic found it, while the overview shows that."""

TOPICS = (
    TourTopic(
        "Add a disk while the VM runs",
        "Virtual disks and whole LUNs can be added to a running VM, without a restart. This works on SCSI "
        "controllers, not on IDE.",
        (
            TourStep(
                "Add a disk to FS01...", _FS01, _running("FS01"), command="vm.add-disk", done_by=TaskKind.ADD_DISKS
            ),
        ),
        notes.disks,
    ),
    TourTopic(
        "The guest sees the disk",
        "A new disk appears in the guest's Disk Management. A disk that is removed and added again is recognized, not "
        "foreign.",
        (
            TourStep("Open Disk Management...", _FS01, _running("FS01"), command="vm.disk-management"),
            TourStep(
                "Remove the data disk",
                _FS01,
                _running("FS01"),
                (needs.data_disk_removed,),
                command="vm.disk-management",
            ),
            TourStep(
                "Add it again", _FS01, _running("FS01"), (needs.data_disk_attached,), command="vm.disk-management"
            ),
        ),
        notes.data_disk_state,
    ),
    TourTopic(
        "Second level address translation",
        "A guest's memory addresses are translated twice. With SLAT the processor does the second translation, which "
        "saves the hypervisor time and memory.",
        (
            TourStep(
                "Compare with and without SLAT...",
                _owner_of_file_server,
                _running("FS01"),
                command="cluster.compare#slat",
            ),
        ),
    ),
    TourTopic(
        "Logical processors",
        "Logical processors are sockets × cores × threads. In this lab, Hyper-V 2.0 uses 32 of them and Windows "
        "256, twice as many as before.",
        (
            TourStep("Show NODE1", _node("NODE1"), tab="summary"),
            TourStep(
                "Shut down NODE2's VMs, and show other processors...",
                _node("NODE2"),
                (needs.nodes_up,),
                (needs.empty("NODE2"),),
                command="node.settings#processors",
            ),
        ),
        notes.logical_processors,
    ),
    TourTopic(
        "Dynamic Memory",
        "A VM gets memory when it needs it, and a balloon driver in the guest takes back the rest. Together, the "
        "maximums may exceed the host's memory.",
        (TourStep("Watch BUILD01 at 10×...", _vm("BUILD01"), _running("BUILD01"), command="vm.memory", speed=10.0),),
        notes.build_memory,
    ),
    TourTopic(
        "Import with a new ID",
        "An export can be imported with a new ID, so that the copy runs beside its original.",
        (
            TourStep(
                "Export TEST01...",
                _vm("TEST01"),
                (needs.nodes_up, needs.off("TEST01")),
                command="vm.export",
                done_by=RecordExport,
            ),
            TourStep(
                "Import with new ID...",
                _CLUSTER,
                (needs.nodes_up, needs.free_lun),
                command="file.import-vm",
                done_by=TaskKind.IMPORT,
            ),
        ),
    ),
    TourTopic(
        "Linux",
        "A guest without drivers uses emulated devices. With Microsoft's drivers, Linux is enlightened: it uses "
        "VMBus, which is much faster.",
        (
            TourStep(
                "Compare both ways...", _vm("LINUX01"), _running("LINUX01"), command="cluster.compare#enlightenment"
            ),
            TourStep(
                "Install the drivers and restart...",
                _vm("LINUX01"),
                _running("LINUX01"),
                (needs.linux_drivers,),
                command="cluster.compare#enlightenment",
            ),
        ),
        notes.linux_devices,
    ),
    TourTopic(
        "Live and quick migration",
        "Both move a running VM while its disks stay on shared storage. Quick migration breaks connections, and live "
        "migration keeps them.",
        (TourStep("Compare them for FS01...", _FS01, _FS01_READY, command="cluster.compare#migration"),),
    ),
    TourTopic(
        "Unplanned failover",
        "A migration is a planned failover. When a node fails, there is no time to plan: the cluster restarts its VMs "
        "on the other node, as many as fit.",
        (
            TourStep(
                "Fail the node of FS01...",
                _owner_of_file_server,
                (*_running("FS01"), needs.room_for("FS01"), needs.may_fail_over("FS01")),
                page=_CLUSTER,
                tab="overview",
                command="failure.simulate",
                done_by=TaskKind.FAILOVER,
            ),
            TourStep(
                "Power it on, and move the VMs back to NODE1",
                _CLUSTER,
                does=(needs.nodes_up, *_AT_HOME),
                tab="overview",
            ),
        ),
        notes.file_server,
    ),
    TourTopic(
        "Quick migration in three steps",
        "The VM is saved, handed over, and restored on the other node. It is unavailable from the first step to the "
        "last.",
        (TourStep("Quick migrate FS01...", _FS01, _FS01_READY, migration=_QUICK, done_by=_QUICK),),
        notes.file_server,
    ),
    TourTopic(
        "Live migration in passes",
        "Memory is copied while the VM runs. Each pass copies the pages that have changed meanwhile, until so few are "
        "left that the VM can pause for them.",
        (TourStep("Live migrate FS01...", _FS01, _FS01_READY, migration=_LIVE, done_by=_LIVE),),
        notes.file_server,
    ),
    TourTopic(
        "The switch learns the new port",
        "After a migration, the switch still has the VM at its old port. An ARP packet corrects its table before any "
        "connection times out.",
        (
            TourStep("Show the switch's table", _NETWORKS, tab="map"),
            TourStep(
                "Migrate FS01 at 10× and watch",
                _NETWORKS,
                _FS01_READY,
                tab="map",
                request=lambda cluster: needs.to_other_node(cluster, "FS01"),
                done_by=_LIVE,
                speed=10.0,
            ),
        ),
        notes.switch_port,
    ),
    TourTopic(
        "Migrate by hand",
        "As in Failover Cluster Manager, you right-click a VM to move it. The dialog offers live and quick migration.",
        (TourStep("Open the menu of FS01", _FS01, _FS01_READY, command=CONTEXT_MENU),),
    ),
    TourTopic(
        "System Center moves VMs",
        "Operations Manager notices an overloaded node, and Virtual Machine Manager live migrates a VM away. Nobody "
        "has to decide where VMs run.",
        (
            TourStep("Turn on load balancing", _CLUSTER, does=(needs.balancing_on,), command="cluster.balance"),
            TourStep(
                "Overload NODE1 and watch at 10×",
                _CLUSTER,
                (needs.nodes_up, _XEON, _GIGABIT),
                (*_AT_HOME, needs.balancing_on, needs.hard_at_work("APP01")),
                tab="overview",
                done_by=_LIVE,
                speed=10.0,
            ),
        ),
        notes.application_servers,
    ),
    TourTopic(
        "Different processors",
        "WEB01 was started on NODE2 and may use instructions that the older NODE1 lacks. Processor compatibility "
        "hides them from the guest.",
        (
            TourStep(
                "Try to migrate WEB01...",
                _WEB01,
                (needs.nodes_up, _XEON, needs.uses_newer_instructions),
                migration=_LIVE,
            ),
            TourStep(
                "Restart it with compatibility, and try again...",
                _WEB01,
                (needs.nodes_up, _XEON, _GIGABIT, needs.room_for("WEB01")),
                (needs.compatibility("WEB01", is_on=True), needs.running("WEB01")),
                migration=_LIVE,
                done_by=_LIVE,
            ),
        ),
        notes.web_server,
    ),
    TourTopic(
        "Cluster Shared Volumes",
        "Without them, one node at a time owns a LUN, and handing it over lengthens the blackout. With them, all "
        "nodes use it at once.",
        (
            TourStep(
                "Compare with and without CSV...",
                _FS01,
                (*_FS01_READY, needs.no_physical_disk),
                command="cluster.compare#csv",
            ),
            TourStep(
                "Migrate FS01 at 10×, and watch its LUN",
                _storage_of_file_server,
                _FS01_READY,
                tab="volume",
                request=lambda cluster: needs.to_other_node(cluster, "FS01"),
                done_by=_LIVE,
                speed=10.0,
            ),
        ),
    ),
    TourTopic(
        "Enable Cluster Shared Volumes",
        "They get their own container in the tree. Each volume is a folder of the system drive, so drive letters are "
        "no limit.",
        (
            TourStep(
                "Enable them...",
                _shared_volumes,
                (needs.nodes_up,),
                command="csv.enable",
                is_done=lambda cluster: cluster.has_shared_volumes,
                done_by=EnableSharedVolumes,
            ),
            TourStep(
                "Add storage...",
                _shared_volumes,
                (needs.nodes_up, needs.shared_volumes_enabled, needs.free_lun),
                command="csv.add",
                done_by=AddSharedVolume,
            ),
            TourStep("Show how both nodes reach it", _newest_volume, tab="volume"),
        ),
        notes.shared_volumes,
    ),
    TourTopic(
        "Try it yourself",
        "You need two nodes, a domain controller and an iSCSI target. Separate networks are better but not required, "
        "as validation tells you.",
        (
            TourStep("Show the lab's map", _NETWORKS, tab="map"),
            TourStep("Validate the cluster...", _CLUSTER, (needs.nodes_up,), command="cluster.validate"),
        ),
    ),
    TourTopic(
        "Gigabit",
        "At 100 Mbit/s, FS01 changes its memory faster than the network can copy it, so the passes never get small "
        "enough.",
        (
            TourStep("Forecast at 100 Mbit/s...", _FS01, _movable("FS01"), (_HUNDRED_MEGABIT,), migration=_LIVE),
            TourStep("Back to 1 Gbit/s...", _FS01, _movable("FS01"), (_GIGABIT,), migration=_LIVE),
        ),
    ),
    TourTopic(
        "The proof",
        "A client plays a video from FS01. It keeps playing during a live migration, and freezes during a quick one.",
        (
            TourStep(
                "Live migrate with the video...", _FS01, (needs.has_video, *_FS01_READY), migration=_LIVE, done_by=_LIVE
            ),
            TourStep(
                "Quick migrate with the video...",
                _FS01,
                (needs.has_video, *_FS01_READY),
                migration=_QUICK,
                done_by=_QUICK,
            ),
        ),
        notes.file_server,
    ),
    TourTopic(
        "Snapshots",
        "A snapshot freezes a VM's disks, and later changes go to a differencing disk. Reverting discards them.",
        (
            TourStep(
                "Take a snapshot of WEB01...",
                _WEB01,
                _running("WEB01"),
                tab="snapshots",
                command="vm.snapshot",
                done_by=TaskKind.SNAPSHOT,
            ),
            TourStep(
                "Revert to it...",
                _WEB01,
                (needs.nodes_up, needs.has_snapshot),
                tab="snapshots",
                command="vm.revert",
                done_by=(RevertVm, ApplySnapshot),
            ),
        ),
    ),
    TourTopic(
        "Intel and AMD never mix",
        "Processor compatibility only bridges versions of one manufacturer. Between Intel and AMD, a VM can only move "
        "with a restart.",
        (
            TourStep(
                "Shut down NODE2's VMs, install AMD, and try...", _FS01, _FS01_AT_HOME, (_OPTERON,), migration=_LIVE
            ),
            TourStep(
                "Move FS01 with a restart...",
                _FS01,
                (*_running("FS01"), needs.room_for("FS01")),
                migration=TaskKind.MOVE,
                done_by=TaskKind.MOVE,
            ),
        ),
        notes.vendors,
    ),
)
