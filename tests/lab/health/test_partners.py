"""Health and jobs on domain controllers that are down, and on partners that share a node."""

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.results.rating import Rating
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm

_KNOWN = "domain_controller = true"


def _warnings(lab) -> list[str]:
    return [finding.key for finding in lab.health().findings if finding.severity != "info"]


def _lab(*controllers: str, more: str = _KNOWN):
    vms = [static_vm(name, node, 4, more) for name, node in zip(controllers, "AB", strict=False)]
    return lab_of(nodes_of("ABC") + "".join(vms) + static_vm("WEB", "C", 4))


@pytest.mark.slow
@pytest.mark.parametrize(("names", "more"), [(("ONE", "TWO"), _KNOWN), (("DC01", "DC02"), "")])
def test_health_warns_once_the_last_controller_is_off(names, more) -> None:
    lab = _lab(*names, more=more)
    lab.ask("turn-off", vm=names[0])
    assert "no-controller" not in _warnings(lab)

    lab.ask("turn-off", vm=names[1])
    assert "no-controller" in _warnings(lab)

    lab.ask("turn-off", vm="WEB")
    assert "no-controller" not in _warnings(lab), "nobody needs one"


def test_lab_without_any_controller_gets_no_finding() -> None:
    assert "no-controller" not in _warnings(_lab())


@pytest.mark.parametrize(
    ("more", "sentence"),
    [(_KNOWN, "DC01 is the only domain controller that hvgui knows."), ("", "DC01 may be the only domain controller.")],
)
def test_stopping_the_only_controller_warns_once(more: str, sentence: str) -> None:
    brief = _lab("DC01", more=more).forecast("shut-down", vm="DC01").brief

    assert brief.rating is Rating.WARNING
    assert brief.sentence.startswith(sentence)
    assert not [remark for remark in brief.remarks if "controller" in remark.text]


@pytest.mark.slow
def test_controller_beside_the_cluster_covers_for_those_in_it() -> None:
    lab = Lab.sample("article-lab")
    lab.ask("rename-vm", vm="FS01", name="DC02")
    lab.ask("turn-off", vm="DC02")

    assert all("controller" not in str(warning) for warning in lab.warnings)
    assert "no-controller" not in _warnings(lab)


def test_migration_that_puts_the_vms_of_a_shared_disk_on_one_node_warns() -> None:
    lab = lab_of(nodes_of("ABC", profile="2022") + static_vm("LEFT", "A", 4) + static_vm("RIGHT", "B", 4))
    cluster = lab.world.cluster
    shared = replace(cluster.vms[0].disks[0], name="quorum.vhdx", path=r"C:\ClusterStorage\Volume1\quorum.vhdx")
    shared = replace(shared, shared=True, controller=Controller.SCSI, controller_location=5)
    for vm in list(cluster.vms.values()):
        cluster.put(replace(vm, disks=(*vm.disks, shared)))

    assert lab.forecast("live-migrate", vm="LEFT", to="C").brief.rating is Rating.GOOD
    brief = lab.forecast("live-migrate", vm="LEFT", to="B").brief
    assert brief.rating is Rating.WARNING
    assert "share a disk" in brief.text
