"""Labs in which the disks, folders and base images of VMs are on different volumes."""

import tempfile
from functools import cache
from pathlib import Path
from random import Random

from hvgui import Lab, RefusedError

VOLUMES = ("Volume1", "Volume2", "Volume3", "Volume4")
PARTS = ("configuration", "checkpoint folder", "Smart Paging folder", "SCSI 0:0", "SCSI 0:1")
CHILD_ON_IMAGE = """profile = "2022"
[[node]]
name = "N1"
memory = "64 GB"
[[node]]
name = "N2"
memory = "64 GB"
[[vm]]
name = "GOLD"
node = "N1"
memory = "4 GB"
state = "off"
[[vm]]
name = "CHILD"
node = "N1"
image = "GOLD"
memory = "4 GB"
state = "off"
"""


def lab_of(scenario: str) -> Lab:
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "case.toml")
        file.write_text(scenario, encoding="utf-8")
        return Lab.load(file)


def do(lab: Lab, request: str, **keys: object) -> None:
    lab.ask(request, **keys)
    lab.run_until_idle()


@cache
def _four_volumes() -> Lab:
    nodes = "".join(f'[[node]]\nname = "{name}"\nmemory = "128 GB"\n' for name in ("N1", "N2"))
    san = '[[san]]\nname = "SAN"\nspeed = "1 GB/s"\n[[image]]\nname = "Gold"\ninstalled = "8 GB"\n'
    lab = lab_of(f'profile = "2022"\n{nodes}{san}')
    for volume in VOLUMES[1:]:
        lab.ask("create-lun", san="SAN", name=f"LUN of {volume}", size="1 TB")
        lab.ask("add-csv", lun=f"LUN of {volume}")
    return lab


def four_volumes() -> Lab:
    """Return a lab without VMs. Volume1 has the base image Gold."""
    return _four_volumes().fork()


def add_vm(lab: Lab, name: str, volume: str = "Volume2", **keys: object) -> None:
    """Add a running VM with 4 GB of memory, a system disk of 10 GB or on an image, and a data disk of 20 GB."""
    system = {} if "image" in keys else {"size": "10 GB", "fixed": True}
    lab.ask("new-vm", name=name, node="N1", memory="4 GB", generation=2, volume=volume, **system | keys)
    lab.run_until_idle()
    data = {"kind": "fixed", "name": f"{name}-data", "size": "20 GB", "volume": volume, "slot": "SCSI 0:1"}
    do(lab, "add-disks", vm=name, disks=[data], format=False)
    do(lab, "set-checkpoint-type", vm=name, checkpoints="standard")
    do(lab, "start", vm=name)


def randomly_spread(seed: int) -> Lab:
    """Return a lab whose VMs have had some of their parts moved. Some have a checkpoint or a base image."""
    random = Random(seed)
    lab = four_volumes()
    for number in range(5):
        name = f"VM{number}"
        add_vm(lab, name, random.choice(VOLUMES[1:]), **random.choice(({}, {}, {"image": "Gold"})))
        if random.random() < 0.4:
            do(lab, "take-snapshot", vm=name)
        for _ in range(random.randrange(3)):
            try:
                do(lab, "move-storage", vm=name, volume=random.choice(VOLUMES[1:]), only=[random.choice(PARTS)])
            except RefusedError as error:
                assert [problem.code for problem in error.problems] == ["same-place"]
    return lab
