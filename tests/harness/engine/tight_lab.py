"""A lab with little room: three nodes of 40 GB, 27 VMs, and two volumes on a slow SAN."""

import tempfile
from functools import cache
from pathlib import Path

from hvgui import Lab
from hvgui.cli import main

_VMS = (
    *("file server=2", "web server=5", "application server=5", "database server=2", "terminal server=2"),
    *("batch server=1", "desktop=7", "test server=3"),
)


@cache
def tight_record(
    volume_size: str = "1035GiB", san_speed: str = "400MB/s", vms: tuple[str, ...] = _VMS, volumes: int = 2
):
    """Return the cluster, as the command `new` builds it."""
    options = "--platform 2025 --domain corp.example --nodes 3 --memory 40GiB"
    options += f" --volumes {volumes} --volume-size {volume_size}"
    options += f" --san-speed {san_speed} --san-iops 50000 --san-latency 0.5ms --no-domain-controller --no-video"
    with tempfile.TemporaryDirectory() as folder:
        file = str(Path(folder, "tight.hvlab"))
        assert main(["new", file, *options.split(), "--vm", *vms]) == 0
        return Lab.open(file).world.cluster.record()
