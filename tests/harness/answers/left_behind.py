"""Small labs that are short of memory or space, in which a job can leave harm behind."""

import tempfile
from pathlib import Path

from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.units import GIB


def lab_of(scenario: str) -> Lab:
    """Return the lab that the text of a scenario describes."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "case.toml")
        file.write_text(scenario, encoding="utf-8")
        return Lab.load(file)


def nodes_of(names: str, gigabytes: int = 64, profile: str = "2012 R2") -> str:
    """Return the beginning of a scenario, with a node for each letter."""
    nodes = "".join(f'[[node]]\nname = "{name}"\nmemory = "{gigabytes} GB"\n' for name in names)
    return f'profile = "{profile}"\n{nodes}[[link]]\nspeed = "10 Gbit/s"\n'


def static_vm(name: str, node: str, gigabytes: int, more: str = "") -> str:
    return f'[[vm]]\nname = "{name}"\nnode = "{node}"\nmemory = "{gigabytes} GB"\n{more}\n'


def dynamic_vm(name: str, node: str, night_gb: float, peak_gb: float, peak_hour: int = 14, day_hours: int = 24) -> str:
    """Return a VM of 2 to 48 GB that starts with 4, and whose demand swings once a day."""
    level = (peak_gb + night_gb) / 2 / 4
    swing = (peak_gb - night_gb) / 2 / 4
    times = f'period = "{day_hours} h", peak = "{peak_hour * day_hours * 150} s"'
    return (
        f'[[vm]]\nname = "{name}"\nnode = "{node}"\n'
        'memory = { dynamic = true, startup = "4 GB", minimum = "2 GB", maximum = "48 GB" }\n'
        f'load = {{ memory = {{ kind = "daily", level = {level}, swing = {swing}, {times} }} }}\n'
    )


def writing_vm(name: str, node: str, megabytes_per_second: float, more: str = "") -> str:
    """Return a VM that writes new data once it has a disk that can grow: see `with_growing_disks`."""
    return static_vm(name, node, 2, f'disk = "10 GB"\nload = {{ disk_growth = "{megabytes_per_second} MB/s" }}\n{more}')


def with_growing_disks(lab: Lab, sizes_gb: dict[str, int], free_gb: float) -> Lab:
    """Turn the disks of some VMs into dynamic ones of these sizes, and leave so much free on a half-empty volume."""
    record = lab.world.cluster.record()
    vms = []
    for vm in record.vms:
        if vm.name in sizes_gb:
            disk = replace(vm.disks[0], kind=DiskKind.DYNAMIC, size_bytes=sizes_gb[vm.name] * GIB)
            vms.append(replace(vm, disks=(disk,)))
        else:
            vms.append(vm)
    (volume,) = record.volumes
    volume = replace(volume, size_bytes=volume.used_bytes + round(free_gb * GIB))
    luns = tuple(replace(lun, size_bytes=volume.size_bytes) if lun.id == volume.lun else lun for lun in record.luns)
    return Lab(replace(record, vms=tuple(vms), volumes=(volume,), luns=luns))


def shared_peak() -> Lab:
    """Return three guests that need 26 GB each at 14:00, on nodes of 64 GB. Two are on A, and one is on B."""
    vms = (dynamic_vm(f"RDS{number}", node, 6, 26) for number, node in enumerate("AAB"))
    lab = lab_of(nodes_of("ABC") + "".join(vms))
    lab.run(hours=2)
    return lab


def two_full_nodes() -> Lab:
    """Return two nodes that have 30 GB for VMs, of which 20 are used. Two more VMs of 4 GB fit after a failure."""
    vms = static_vm("WEB", "A", 4) + static_vm("SQL", "B", 16) + static_vm("BIG", "A", 12, 'state = "off"')
    return lab_of(nodes_of("AB", 32, "2025") + vms)


def filling_volume(free_gb: float = 200) -> Lab:
    """Return a volume on which one guest writes 1 MB/s, which is 80.5 GB a day."""
    lab = lab_of(nodes_of("AB", 64, "2022") + writing_vm("LOG", "A", 1) + writing_vm("APP", "B", 0))
    return with_growing_disks(lab, {"LOG": 2000}, free_gb)
