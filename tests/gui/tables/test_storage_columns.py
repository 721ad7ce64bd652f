"""The table of a VM's disks shows whether a disk is shared, and whether it was detached."""

from msgspec.structs import replace
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.gui.model.labels.storage import disk_text
from hvgui.gui.tables.cells import TextPainter
from tests.harness.engine.storage_labs import busy_guest, storage_record


def test_a_lost_shared_disk_is_called_detached() -> None:
    vm = busy_guest(0)
    cluster = Cluster(storage_record(vm))
    assert disk_text(cluster, vm.owner, vm.disks[0]) == ("Direct", Rating.GOOD)
    assert disk_text(cluster, vm.owner, replace(vm.disks[0], shared=True, away=True)) == ("Detached", Rating.BAD)


def test_a_path_that_is_too_long_keeps_its_last_folder(qtbot: QtBot) -> None:
    lettering = TextPainter()
    shown = lettering.shortened("C:\\ClusterStorage\\Databases", lettering.width("…ge\\Databases"), is_name=True)
    assert shown.endswith("\\Databases")
