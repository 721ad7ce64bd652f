"""Scenarios declare base images, and build VMs on them."""

from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.storage.base_images import vms_on_image
from hvgui.cluster.values.units import GIB, MIB
from hvgui.lab.scenarios.scenario import Scenario, read_scenario
from hvgui.lab.scenarios.toml_tables import ScenarioError
from hvgui.requests.vms.lifecycle import StartVm

CLASSROOM = """profile = "2022"
node = [{ name = "A" }, { name = "B" }]

[[image]]
name = "Gold"
size = "50 GB"
installed = "12 GB"

[[vm]]
name = "MASTER"
node = "A"
memory = "1 GB"
state = "off"

[[vm]]
name = "PC1"
node = "B"
memory = "1 GB"
image = "Gold"
state = "paused"

[[request]]
do = "new-vm"
name = "PC2"
node = "A"
volume = "Volume1"
image = "gold.vhdx"
"""


def read(folder: Path, text: str = CLASSROOM) -> Scenario:
    path = folder / "classroom.toml"
    path.write_text(text, encoding="utf-8")
    return read_scenario(path)


def test_vms_of_tables_and_requests_share_an_image_that_counts_once(tmp_path: Path) -> None:
    scenario = read(tmp_path)
    lab = Lab(scenario.record)
    lab.ask(scenario.requests[0].request)
    cluster = lab.world.cluster
    (image,) = (detached.disk for detached in cluster.detached_disks.values())
    assert image.path == "C:\\ClusterStorage\\Volume1\\Images\\Gold.vhdx"
    children = [cluster.vms[vm] for vm in vms_on_image(cluster, image)]
    assert [(vm.name, vm.disks[0].size_bytes) for vm in children] == [("PC1", 50 * GIB), ("PC2", 50 * GIB)]
    # The image has 12 GB, the fixed disk of MASTER 40 GB, and the memory file of PC1 1 GB.
    assert cluster.volumes[image.volume].used_bytes == pytest.approx(53 * GIB, abs=MIB)


@pytest.mark.parametrize(("image", "warns"), [("MASTER", True), ("Gold", False)])
def test_starting_a_vm_whose_disk_is_an_image_is_a_warning(tmp_path: Path, image: str, warns: bool) -> None:
    cluster = Cluster(read(tmp_path, CLASSROOM.replace('image = "Gold"', f'image = "{image}"')).record)
    start = StartVm(next(vm.id for vm in cluster.vms.values() if vm.name == "MASTER"))
    assert start.refusals(cluster) == ()
    assert [problem.code for problem in start.check(cluster)] == ["image-in-use", "writes-to-parent"] * warns


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ('name = "Gold"', 'name = "a\\\\b"', "isn't a valid file name"),
        ('"50 GB"', '"1 MB"', "must be between 3 MB and"),
        ('"12 GB"', '"51 GB"', "doesn't fit on an image of 50 GB"),
        ('"12 GB"', '"12 GB"\n[[image]]\nname = "GOLD.vhdx"', "already exists"),
        ('"12 GB"', '"12 GB"\nstorage = "local"', "'node' is missing"),
        ('"12 GB"', '"12 GB"\nstorage = "local"\nnode = "A"', "nor on a local disk of B"),
        ('"12 GB"', '"12 GB"\n[[image]]\nname = "Gold"\nstorage = "share"', "2 images are named 'Gold'"),
        ('image = "Gold"', 'image = "Silver"', "there is no image 'Silver'"),
        ('image = "Gold"', 'image = "Gold"\ndisk = "9 GB"', "Remove 'disk'"),
        ("[[request]]", '[[vm]]\nname = "X"\nnode = "A"\nmemory = "1 GB"\nimage = "PC1"\n[[request]]', "must be off"),
    ],
)
def test_mistake_is_explained(tmp_path: Path, old: str, new: str, words: str) -> None:
    with pytest.raises(ScenarioError) as caught:
        read(tmp_path, CLASSROOM.replace(old, new))
    assert words in str(caught.value)
