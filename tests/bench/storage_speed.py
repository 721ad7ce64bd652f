"""Times storage with 256 disks on one VM and 10,000 in a lab. Prints milliseconds; asserts nothing.

Usage: QT_QPA_PLATFORM=offscreen python tests/bench/storage_speed.py
"""

import sys
import time
from collections.abc import Callable

from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QApplication, QMainWindow, QScrollArea

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import Controller, DiskContents, DiskKind, Partition, PartitionStyle, VirtualDisk
from hvgui.cluster.records.vm_settings import Load, LoadCurve
from hvgui.cluster.rules.vms.guests import guest_disks
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.cluster.values.units import GIB, TIB
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.state.world import Recorder
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog, add_disk_dialog
from hvgui.gui.features.storage.disks.disk_management import DiskManagement
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import disk_ref
from hvgui.gui.shell.application import prepare
from hvgui.gui.tables.record_table import RecordTable
from hvgui.gui.tables.storage_columns import DISK_TABLE
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from tests.bench.measuring import say, sized
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.mock_session import MockSession

VMS, DISKS = sized((40, 250), (2, 20))


def record() -> ClusterRecord:
    """40 VMs of 250 disks each: 10,000."""
    vms = []
    for number in range(VMS):
        vm = small_vm(number, number % 8)
        disks = [_disk(number, place) for place in range(DISKS)]
        load = Load(disk_iops=LoadCurve(level=200.0, noise=0.2))
        vms.append(replace(vm, disks=tuple(disks), scsi_controllers=4, load=load))
    cluster = small_record(tuple(vms), nodes=8)
    return replace(cluster, volumes=tuple(replace(volume, size_bytes=900 * TIB) for volume in cluster.volumes))


def _disk(vm: int, place: int) -> VirtualDisk:
    part = Partition(9 * GIB, "NTFS", f"V{place}", mount_path=f"C:\\Data\\{place}" if place else "", boot=not place)
    return VirtualDisk(
        f"d{place}.vhd",
        10 * GIB,
        DiskKind.DYNAMIC,
        GIB,
        path=f"C:\\ClusterStorage\\Volume1\\VM{vm}\\d{place}.vhd",
        controller=Controller.SCSI,
        controller_number=place // 64,
        controller_location=place % 64,
        volume=VolumeId(0),
        contents=DiskContents(PartitionStyle.MBR, (part,)),
    )


def timed(label: str, run: Callable[[], object], times: int = 20) -> None:
    """Median and worst of several runs."""
    spans = []
    for _ in range(sized(times, 1)):
        began = time.perf_counter()
        run()
        spans.append(1000 * (time.perf_counter() - began))
    spans.sort()
    say(f"{label:58} median {spans[len(spans) // 2]:7.2f} ms, worst {spans[-1]:7.2f} ms")


def engine(cluster: ClusterRecord) -> None:
    """Time the engine and the checks."""
    world = new_world(cluster, 1)
    sink = Recorder()
    vm = VmId(0)
    add_disks = AddDisks(vm, tuple(NewDisk(DiskKind.DYNAMIC, f"n{n}", GIB, volume=VolumeId(0)) for n in range(6)))
    timed("check of 6 new disks (250 on the VM, 10,000 in the lab)", lambda: add_disks.check(world.cluster))
    slot = (Controller.SCSI, 0, 9)
    timed("check of a removal", lambda: RemoveDisk(vm, slot).check(world.cluster))
    timed("the guest's view of 250 disks", lambda: guest_disks(world.cluster.vms[vm]))
    began = time.perf_counter()
    assert apply(world, add_disks, sink).accepted
    say(f"{'6 disks attached':58}        {1000 * (time.perf_counter() - began):7.2f} ms")
    timed("figures of all disks at per second", lambda: metrics_sample(world))
    began = time.perf_counter()
    advance_to(world, 600 * 10**9, sink)
    say(f"{'engine alone':58} {600 / (time.perf_counter() - began):,.0f} simulated seconds per second")


class MockWindow(QMainWindow):
    """Has what the measured dialogs connect to."""

    def open_menu_of(self, *_arguments: object) -> None:
        """No menu is opened while measuring."""


def window(cluster: ClusterRecord) -> None:
    """Time the dialogs and tables."""
    application = QApplication.instance() or QApplication(sys.argv)
    assert isinstance(application, QApplication)
    prepare(application)
    bridge = Bridge(MockSession(cluster))  # type: ignore[arg-type]  # same interface
    cluster_view = ClusterView(bridge)
    parent = MockWindow()
    context = CommandContext(parent, parent)  # type: ignore[arg-type]  # has what these dialogs use
    context.bridge = bridge
    context.cluster_view = cluster_view
    table = RecordTable(DISK_TABLE, cluster_view)
    table.show_scope(lambda cluster_view: (disk_ref(0, disk.slot) for disk in cluster_view.cluster.vms[VmId(0)].disks))
    table.set_shown(True)
    timed("table of 250 disks sorted", lambda: table.sort(3, Qt.SortOrder.DescendingOrder))
    dialogs: list[AddDiskDialog] = []

    def opened() -> None:
        dialog = add_disk_dialog((VmId(0),), context)
        dialog.show()
        application.processEvents()
        dialogs.append(dialog)

    timed("disk dialog opened", opened, 5)
    timed("disk dialog checked after a key", dialogs[-1].form.recheck)
    managements: list[DiskManagement] = []

    def managed() -> None:
        dialog = DiskManagement(VmId(0), context)
        dialog.show()
        application.processEvents()
        managements.append(dialog)

    timed("Disk Management of 250 disks opened", managed, 5)
    (area,) = (area for area in managements[-1].findChildren(QScrollArea) if area.widget() is managements[-1].bars)
    scroll_bar = area.verticalScrollBar()

    def scrolled() -> None:
        scroll_bar.setValue((scroll_bar.value() + 777) % scroll_bar.maximum())
        area.viewport().repaint()

    timed("Disk Management scrolled", scrolled)
    for dialog in (*dialogs, *managements):
        dialog.close()
    bridge.stop()


if __name__ == "__main__":
    lab = record()
    engine(lab)
    window(lab)
