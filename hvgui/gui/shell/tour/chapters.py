"""The script of the tour. The guide's page on the article has the same chapters."""

from dataclasses import replace
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.units import GIB
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.tour import notes, prerequisites
from hvgui.gui.shell.tour.prerequisites import Need
from hvgui.gui.shell.tour.steps import Chapter, Exhibit, Subject, TourStep, TourWindow


def _vm(name: str) -> Subject:
    return lambda cluster: vm_ref(prerequisites.vm_named(cluster, name).id)


def _node(name: str) -> Subject:
    return lambda cluster: node_ref(prerequisites.node_named(cluster, name).id)


def _group(kind: Kind) -> Subject:
    return lambda _: Ref(kind)


def _owner_of_file_server(cluster: Cluster) -> Ref:
    return node_ref(prerequisites.vm_named(cluster, "FS01").owner)


def _storage_of_file_server(cluster: Cluster) -> Ref:
    for disk in prerequisites.vm_named(cluster, "FS01").disks:
        if disk.volume is not None:
            return Ref(Kind.VOLUME, disk.volume)
        if disk.lun is not None:
            return Ref(Kind.LUN, disk.lun)
    return Ref(Kind.STORAGE)


def _newest_volume(cluster: Cluster) -> Ref:
    if not cluster.volumes:
        return Ref(Kind.STORAGE)
    return Ref(Kind.VOLUME, max(cluster.volumes))


def _running(name: str) -> tuple[Need, ...]:
    return (prerequisites.nodes_up, prerequisites.running(name))


def _movable(name: str) -> tuple[Need, ...]:
    return (
        prerequisites.nodes_up,
        _XEON,
        prerequisites.running(name),
        prerequisites.room_for(name),
        prerequisites.can_migrate(name),
    )


_FS01 = _vm("FS01")
_WEB01 = _vm("WEB01")
_CLUSTER = _group(Kind.CLUSTER)
_NETWORKS = _group(Kind.NETWORKS)
_XEON = prerequisites.processor_in("NODE2", "xeon-x5650")
_OPTERON = prerequisites.processor_in("NODE2", "opteron-2435")
_GIGABIT = prerequisites.link_speed(GIGABIT)
_FS01_READY = (_GIGABIT, *_movable("FS01"))
_FS01_AT_HOME = (prerequisites.nodes_up, _GIGABIT, prerequisites.running_on("FS01", "NODE1"))
_LIVE = TaskKind.LIVE_MIGRATION
_WITH_VIDEO = (prerequisites.has_video, *_FS01_READY)
_MIGRATE_FS01 = partial(prerequisites.to_other_node, name="FS01")
_VMS_OF_NODE1 = tuple(prerequisites.running_on(name, "NODE1") for name in ("FS01", "APP01", "APP02"))
_VMS_OF_NODE2 = tuple(prerequisites.running(name) for name in ("WEB01", "LINUX01", "BUILD01"))

OVERVIEW = Exhibit(_CLUSTER, tab="overview")
"""Is shown between chapters."""

_ADD_DISK = Exhibit(_FS01, "vm.add-disk#watch", needs=_running("FS01"))
_DISK_MANAGEMENT = Exhibit(_FS01, "vm.disk-management", needs=_running("FS01"))
_HOT_ADD = Chapter(
    "Add a disk while the VM runs",
    "A running VM gets another disk without a restart.",
    (
        TourStep(
            "Choose a disk",
            "The disk can be a VHD file or a whole physical disk. Adding it live works on SCSI, not on IDE.",
            _ADD_DISK,
        ),
        TourStep(
            "Add the disk",
            "A VM has one SCSI controller, and can have four, with 16 disks each. Only adding a controller takes a "
            "shutdown.",
            _ADD_DISK,
            sends_job=True,
            speed=3.0,
            note=notes.disks,
            is_telling=True,
        ),
        TourStep(
            "Look inside the guest",
            "The new disk appears in Disk Management, where it's initialized and formatted.",
            _DISK_MANAGEMENT,
        ),
        TourStep(
            "Remove the data disk",
            "Disks can leave a running VM too.",
            _DISK_MANAGEMENT,
            does=(prerequisites.data_disk_removed,),
            note=notes.disks,
        ),
        TourStep(
            "Add it again",
            "The guest recognizes the disk, and doesn't treat it as foreign.",
            _DISK_MANAGEMENT,
            does=(prerequisites.data_disk_attached,),
            note=notes.disks,
        ),
    ),
)

_SLAT = Chapter(
    "Second level address translation",
    "With SLAT, the processor does work that cost the hypervisor time and memory.",
    (
        TourStep(
            "Compare both ways",
            "A guest's address is translated twice: to the guest's memory, and then to the host's. Intel's EPT and "
            "AMD's NPT do the second step in hardware. Hyper-V uses them by itself.",
            Exhibit(_owner_of_file_server, "cluster.compare#slat", needs=_running("FS01")),
            is_telling=True,
        ),
    ),
)

_LOGICAL_PROCESSORS = Chapter(
    "Logical processors",
    "Sockets × cores × threads are logical processors, and Hyper-V 2.0 uses up to 32.",
    (
        TourStep(
            "Look at NODE2",
            "Each thread of each core counts as one logical processor.",
            Exhibit(_node("NODE2"), tab="overview", is_wide=True, needs=(prerequisites.nodes_up, _XEON)),
        ),
        TourStep(
            "Restart it with four sockets",
            "Hyper-V leaves the 16 hatched logical processors unused. Windows itself could use 256. Both limits are "
            "twice those of the release before.",
            Exhibit(_node("NODE2"), tab="overview", is_wide=True, needs=(prerequisites.nodes_up,), past_seconds=300),
            does=(prerequisites.processor_in("NODE2", "xeon-x5650", sockets=4), *_VMS_OF_NODE2),
            is_telling=True,
        ),
    ),
)

_ONE_BUILD = (
    prerequisites.at_minimum_memory("BUILD01", is_there=False),
    prerequisites.at_minimum_memory("BUILD01", is_there=True),
)
_NODE_MEMORY = Exhibit(
    _node("NODE1"), tab="memory graphs", is_wide=True, needs=(prerequisites.nodes_up, *_VMS_OF_NODE1), span_seconds=600
)
_LARGE_MAXIMUMS = prerequisites.together(
    prerequisites.maximum_memory("APP01", 6 * GIB), prerequisites.maximum_memory("APP02", 6 * GIB)
)
_DYNAMIC_MEMORY = Chapter(
    "Dynamic Memory",
    "A VM gets memory when it needs it, and gives it back afterward.",
    (
        TourStep(
            "Watch BUILD01",
            "The memory of BUILD01 follows its builds, between a minimum and a maximum. A balloon driver in the "
            "guest takes back what isn't needed.",
            Exhibit(_vm("BUILD01"), "vm.memory", needs=_running("BUILD01"), past_seconds=10),
            does=(*_ONE_BUILD, *_ONE_BUILD),
            speed=10.0,
        ),
        TourStep(
            "Raise two maximums",
            "Together, the maximums may exceed the host's memory. That's how more VMs fit on it.",
            replace(_NODE_MEMORY, past_seconds=600),
            does=(_LARGE_MAXIMUMS,),
        ),
        TourStep(
            "Let two VMs take turns",
            "APP01 and APP02 are busy at different times. What one gives back, the other gets.",
            replace(_NODE_MEMORY, past_seconds=700),
            does=(
                _LARGE_MAXIMUMS,
                prerequisites.demand_in_waves("APP01", 0.0),
                prerequisites.demand_in_waves("APP02", 0.5),
            ),
            speed=10.0,
            is_telling=True,
        ),
    ),
)

_IMPORT = Exhibit(_vm("TEST01"), TourWindow.IMPORT, needs=(prerequisites.nodes_up,))
_READY_TO_IMPORT = (prerequisites.free_lun, prerequisites.running("TEST01"))
_FILES = Chapter(
    "Import with a new ID",
    "A VM is a set of files. A copy of them with a new ID is another VM.",
    (
        TourStep(
            "Export TEST01",
            "The VM's files go to a temporary folder. The lab's disks are empty there, so this is over at once. A real "
            "export copies all their data, as the import will.",
            Exhibit(_vm("TEST01"), TourWindow.EXPORT, needs=(prerequisites.nodes_up, prerequisites.off("TEST01"))),
            sends_job=True,
        ),
        TourStep(
            "Plan a copy",
            "The files still have the identity of TEST01, and two VMs can't share an ID. Compare the cards: the copy "
            "gets a new ID, a new MAC address and a new Windows SID.",
            _IMPORT,
            does=_READY_TO_IMPORT,
        ),
        TourStep(
            "Import the copy",
            "The copy gets its own identity, so you needn't generalize the original. Both can run side by side.",
            _IMPORT,
            does=_READY_TO_IMPORT,
            sends_job=True,
            speed=8.0,
            is_telling=True,
        ),
    ),
)

_LINUX_DISKS = Exhibit(
    _vm("LINUX01"), tab="graphs", is_wide=True, needs=_running("LINUX01"), large_graph="Disks", span_seconds=600
)
_LINUX = Chapter(
    "Enlightened Linux",
    "With drivers for VMBus, a guest avoids the slow detour through emulated devices.",
    (
        TourStep(
            "Give LINUX01 more load",
            "The lab gets a faster SAN, and LINUX01 asks for 4,500 IOPS. Its emulated disk carries only a third.",
            replace(_LINUX_DISKS, past_seconds=600),
            does=(prerequisites.fast_san,),
            request=prerequisites.more_disk_load,
            lasts_seconds=150,
            speed=30.0,
            note=notes.linux_devices,
        ),
        TourStep(
            "Compare both ways",
            "Without drivers, the host has to imitate a disk controller and a network adapter. With them, LINUX01 "
            "would get three times as many IOPS.",
            Exhibit(_vm("LINUX01"), "cluster.compare#enlightenment", needs=_running("LINUX01"), has_present_load=True),
            note=notes.linux_devices,
        ),
        TourStep(
            "Install the drivers",
            "Microsoft released them in July 2009, under GPLv2. After a restart, the kernel is enlightened, and gets "
            "all that it asks for.",
            _LINUX_DISKS,
            does=(prerequisites.linux_drivers, prerequisites.off("LINUX01")),
            request=prerequisites.linux_start,
            lasts_seconds=150,
            speed=30.0,
            note=notes.linux_devices,
            is_telling=True,
        ),
    ),
)

_LIVE_MIGRATION = Exhibit(_FS01, _LIVE, needs=_WITH_VIDEO, past_seconds=120)
_MIGRATION = Chapter(
    "Quick and live migration",
    "Both move a running VM to another node. Only live migration goes unnoticed.",
    (
        TourStep(
            "Right-click FS01",
            "As in Failover Cluster Manager, you move a VM from its menu. Its disks stay on shared storage.",
            Exhibit(_FS01, TourWindow.CONTEXT_MENU, needs=_FS01_READY),
        ),
        TourStep(
            "Quick migrate it",
            "The VM is saved, handed over, and restored. It's unavailable all that time: connections break, and the "
            "video freezes.",
            Exhibit(_FS01, TaskKind.QUICK_MIGRATION, needs=_WITH_VIDEO),
            sends_job=True,
            speed=3.0,
        ),
        TourStep("Plan a live migration", "Memory is copied while the VM runs, and keeps changing.", _LIVE_MIGRATION),
        TourStep(
            "Live migrate it",
            "Each pass copies only the pages that have changed meanwhile. Below "
            "a threshold, the VM pauses briefly for the rest.",
            _LIVE_MIGRATION,
            sends_job=True,
            speed=2.0,
            is_telling=True,
        ),
        TourStep(
            "Compare the two",
            "Live migration keeps the TCP connections, and the video keeps playing.",
            Exhibit(_FS01, "cluster.compare#migration", needs=_FS01_READY),
        ),
    ),
)

_FAILOVER = Chapter(
    "Planned and unplanned failover",
    "Clients follow a planned move at once. After a crash, they wait for a restart.",
    (
        TourStep(
            "Migrate, and watch the switch",
            "The switch knows FS01 at its old port. After the move, an ARP packet corrects its table before any "
            "connection times out.",
            Exhibit(_NETWORKS, tab="switch", is_wide=True, needs=_FS01_READY),
            request=_MIGRATE_FS01,
            ends_with=_LIVE,
            speed=3.0,
            is_telling=True,
        ),
        TourStep(
            "Cut the power of its node",
            "There is no time to copy memory. The cluster notices the failure, and restarts the VMs on the other node.",
            Exhibit(
                _owner_of_file_server,
                "failure.simulate",
                needs=(*_running("FS01"), prerequisites.room_for("FS01"), prerequisites.may_fail_over("FS01")),
            ),
            sends_job=True,
            speed=5.0,
            note=notes.file_server,
        ),
    ),
)

_BALANCING = Exhibit(
    _group(Kind.NODES), tab="balancing", is_wide=True, needs=(prerequisites.nodes_up, _XEON, _GIGABIT, *_VMS_OF_NODE1)
)
_SYSTEM_CENTER = Chapter(
    "System Center moves VMs",
    "When a node is overloaded, a VM moves away by itself.",
    (
        TourStep(
            "Turn on load balancing",
            "Operations Manager watches the load of each node.",
            _BALANCING,
            does=(prerequisites.balancing_on,),
        ),
        TourStep(
            "Overload NODE1",
            "Operations Manager tells Virtual Machine Manager, which live migrates a VM to the idle node.",
            _BALANCING,
            does=(prerequisites.balancing_on, prerequisites.hard_at_work("APP01")),
            ends_with=_LIVE,
            speed=10.0,
        ),
        TourStep(
            "Look again a minute later",
            "The load is even. You no longer need to know where a VM runs.",
            replace(_BALANCING, needs=(), past_seconds=60),
            is_telling=True,
        ),
    ),
)

_PROCESSORS = Chapter(
    "Different processors",
    "A running VM can only move to a processor that has every instruction it may be using.",
    (
        TourStep(
            "Try to migrate WEB01",
            "WEB01 was started on NODE2, and the older NODE1 lacks some of that node's instructions.",
            Exhibit(_WEB01, _LIVE, needs=(prerequisites.nodes_up, _XEON)),
            does=(prerequisites.uses_newer_instructions,),
            is_telling=True,
        ),
        TourStep(
            "Turn on compatibility",
            "Processor compatibility hides the newer instructions from the guest. Turning it on takes one restart.",
            Exhibit(_WEB01, "vm.live-migrate-ask#compatibility", needs=(prerequisites.nodes_up, _XEON)),
            does=(prerequisites.uses_newer_instructions,),
            sends_job=True,
            speed=10.0,
        ),
        TourStep(
            "Migrate WEB01",
            "Now both nodes have every instruction that WEB01 may use.",
            Exhibit(_WEB01, _LIVE, needs=(prerequisites.nodes_up, _XEON, _GIGABIT, prerequisites.room_for("WEB01"))),
            does=(prerequisites.compatibility("WEB01", is_on=True), prerequisites.running("WEB01")),
            sends_job=True,
            speed=2.0,
        ),
        TourStep(
            "Try from Intel to AMD",
            "NODE2 has an AMD processor now. Compatibility only bridges versions of one manufacturer.",
            Exhibit(_FS01, _LIVE, needs=_FS01_AT_HOME),
            does=(_OPTERON,),
        ),
        TourStep(
            "Move with a restart",
            "Only a restart moves a VM between manufacturers, so don't mix Intel and AMD in a cluster.",
            Exhibit(_FS01, TaskKind.MOVE, needs=(*_running("FS01"), prerequisites.room_for("FS01"))),
            sends_job=True,
            speed=5.0,
        ),
    ),
)

_VOLUME = Exhibit(_newest_volume, tab="volume", is_wide=True, needs=(prerequisites.nodes_up, _GIGABIT))
_TWO_SMALL_VMS = (
    prerequisites.on_shared_volume("MAIL01", "NODE1", "mail server"),
    prerequisites.on_shared_volume("SHOP01", "NODE1", "database server"),
)
_SHARED_VOLUMES = Chapter(
    "Cluster Shared Volumes",
    "All nodes use one LUN at the same time, so the LUN needn't move with a VM.",
    (
        TourStep(
            "Migrate, and watch the LUN",
            "Without a shared volume, only one node can access a LUN. The LUN moves with its VM, so each VM needs "
            "its own.",
            Exhibit(_storage_of_file_server, tab="volume", is_wide=True, needs=_FS01_READY),
            request=_MIGRATE_FS01,
            ends_with=_LIVE,
            speed=3.0,
        ),
        TourStep(
            "Compare with and without",
            "Handing over the LUN lengthens the pause at the end of a live migration.",
            Exhibit(_FS01, "cluster.compare#csv", needs=(*_FS01_READY, prerequisites.no_physical_disk)),
        ),
        TourStep(
            "Add a shared volume",
            "Cluster Shared Volumes get their own container in the tree. Each is a folder of the system drive, so the "
            "26 drive letters are no limit. The coordinator manages the folders, but all nodes write directly.",
            replace(_VOLUME, is_wide=False, past_seconds=60),
            does=(prerequisites.has_shared_volume,),
        ),
        TourStep(
            "Create two VMs on it",
            "One volume holds many VHDs. On a dedicated LUN, these two VMs could only move together.",
            replace(_VOLUME, past_seconds=300),
            does=_TWO_SMALL_VMS,
        ),
        TourStep(
            "Migrate only SHOP01",
            "The two VMs then run on different nodes from one LUN. MAIL01 doesn't notice the move.",
            replace(_VOLUME, needs=(*_VOLUME.needs, *_TWO_SMALL_VMS, prerequisites.room_for("SHOP01"))),
            request=partial(prerequisites.to_other_node, name="SHOP01"),
            ends_with=_LIVE,
            speed=2.0,
            is_telling=True,
        ),
    ),
)

_TEST_LAB = Chapter(
    "Your own test lab",
    "A few computers and one gigabit switch are enough to try live migration.",
    (
        TourStep(
            "Look at the lab",
            "You need two nodes with hardware virtualization, a domain controller for them, and iSCSI target "
            "software. The last two can share a computer.",
            Exhibit(_NETWORKS, tab="map", is_wide=True),
            is_telling=True,
        ),
        TourStep(
            "Validate the cluster",
            "Separate networks for storage, heartbeats and clients are better, but validation only warns.",
            Exhibit(_CLUSTER, "cluster.validate", needs=(prerequisites.nodes_up,)),
        ),
        TourStep(
            "Try 100 Mbit/s",
            "FS01 changes its memory faster than such a network can copy it, so the passes never get small enough. "
            "Drag the slider to find the speed that is enough.",
            Exhibit(_FS01, _LIVE, needs=_FS01_READY),
            tried_link_bytes_per_second=GIGABIT / 10,
        ),
        TourStep(
            "Prove it at 1 Gbit/s",
            "Play a video from the VM's file share, and migrate it. If the video keeps playing, your lab works.",
            Exhibit(_FS01, _LIVE, needs=(prerequisites.has_video, *_movable("FS01"))),
            does=(_GIGABIT,),
            sends_job=True,
            speed=3.0,
        ),
    ),
)

CHAPTERS = (
    _HOT_ADD,
    _SLAT,
    _LOGICAL_PROCESSORS,
    _DYNAMIC_MEMORY,
    _FILES,
    _LINUX,
    _MIGRATION,
    _FAILOVER,
    _SYSTEM_CENTER,
    _PROCESSORS,
    _SHARED_VOLUMES,
    _TEST_LAB,
)
