"""How quick the page of a volume with 2,000 of 8,000 VMs on 64 nodes is: `python tests/bench/volume_speed.py`.

Aim: bringing the page up to date and painting what has changed takes less than 16 ms of the main thread's processor
time, in the median. The exit code is 1 if it is missed.
"""

import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

from msgspec.structs import replace
from PySide6.QtCore import QCoreApplication, QEvent

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.storage.move_storage.dialog import move_vms_off
from hvgui.gui.model.objects import Kind, Ref
from hvgui.lab.running.session import Session
from hvgui.requests.checks.storage.volume_choice import volume_options
from tests.bench.measuring import IS_TINY, say, sized
from tests.bench.window_speed import Opened

_FRAME_MS = 16.0
_SECONDS = sized(120, 2)


def _with_crowded_volume(record: ClusterRecord) -> ClusterRecord:
    """A quarter of the VMs is stored on the first volume, which is nearly full."""
    volume = record.volumes[0]
    count = len(record.vms) // 4
    moved = [
        replace(vm, disks=tuple(replace(disk, volume=volume.id) for disk in vm.disks)) for vm in record.vms[:count]
    ]
    used_bytes = volume.used_bytes + sum(disk.file_bytes for vm in moved for disk in vm.disks)
    volume = replace(volume, used_bytes=used_bytes, size_bytes=round(used_bytes / 0.9))
    luns = {lun.id: lun for lun in record.luns}
    luns[volume.lun] = replace(luns[volume.lun], size_bytes=volume.size_bytes)
    volumes = (volume, *record.volumes[1:])
    return replace(record, vms=(*moved, *record.vms[count:]), volumes=volumes, luns=tuple(luns.values()))


def _milliseconds(act: Callable[[], object]) -> float:
    """Return how long something takes, with the painting that it causes."""
    QCoreApplication.sendPostedEvents(None, QEvent.Type.UpdateRequest)
    began = time.thread_time()
    act()
    QCoreApplication.sendPostedEvents(None, QEvent.Type.UpdateRequest)
    return 1000 * (time.thread_time() - began)


def _measure(app: Opened) -> float:
    app.window.resize(1280, 800)
    panes = app.window.panes
    cluster = app.bridge.cluster
    volume = next(iter(cluster.volumes))
    panes.reveal(Ref(Kind.VOLUME, volume))
    while panes.details.volume is None:
        app.wait(0.05)
    tab = panes.details.volume
    # Otherwise the page would have done its work before it is timed.
    panes.cluster_view.refreshed.disconnect(tab.refresh)
    frames = []
    for _ in range(_SECONDS):
        next_ns = app.bridge.time_ns + NANOSECONDS
        app.bridge.session.skip_to(next_ns)
        while app.bridge.time_ns < next_ns:
            app.wait(0.01)
        panes.cluster_view.flush()
        frames.append(_milliseconds(tab.refresh))
    frames = frames[len(frames) // 2 :]  # By then, the graphs have most of their points.
    median = statistics.median(frames)
    say(f"{len(cluster.vms_on_volume(volume)):,} of {len(cluster.vms):,} VMs on the volume, {len(cluster.nodes)} nodes")
    say(f"a frame: median {median:.1f}, max {max(frames):.1f} ms, {median / _FRAME_MS:.2f} of the aim")
    others = {
        "painting all of the page": tab.widget().update,
        "moving the dots": tab.reach_picture.move_dots,
        f"rating {len(cluster.volumes)} volumes": lambda: volume_options(cluster, GIB, next(iter(cluster.nodes))),
        "opening Files": lambda: panes.details.open_tab("table files"),
        "building Move VMs off, all steps": lambda: move_vms_off(volume, app.window.context).close_at_once(),
    }
    for words, act in others.items():
        say(f"{words}: {_milliseconds(act):.1f} ms")
    return median


def main() -> int:
    """See the top of the file."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "crowded.hvlab"
        Session.new(_with_crowded_volume(sample(sized("todays-maximum", "todays-business"))), path=path).close()
        with Opened(str(path)) as app:
            median = _measure(app)
    return int(median >= _FRAME_MS and not IS_TINY)


if __name__ == "__main__":
    sys.exit(main())
