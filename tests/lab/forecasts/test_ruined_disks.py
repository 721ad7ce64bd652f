"""A request that starts a VM from off is red if other VMs build on its disk, whichever request that is."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating

CLUSTER = """profile = "2022"
node = [{ name = "A" }, { name = "B" }, { name = "C" }]
vm = [
    { name = "GOLD", node = "A", memory = "1 GB", state = "off", clustered = %s },
    { name = "KID", node = "B", memory = "1 GB", state = "off", image = "GOLD" },
    { name = "APP", node = "B", memory = "1 GB", state = "off" },
]
"""


def lab_with_gold(folder: Path, *, is_clustered: bool = True) -> Lab:
    path = folder / "gold.toml"
    path.write_text(CLUSTER % str(is_clustered).lower(), encoding="utf-8")
    return Lab.load(path)


def assert_is_loss(lab: Lab, do: str, **keys: object) -> None:
    brief = lab.forecast(do, **keys).brief
    assert (brief.rating, brief.code) == (Rating.BAD, "writes-to-parent"), brief.text
    assert "KID" in brief.sentence


@pytest.mark.parametrize(("do", "keys"), [("start", {}), ("move", {"to": "B", "then_start": True})])
def test_start_from_off_is_a_loss(tmp_path: Path, do: str, keys: dict[str, object]) -> None:
    assert_is_loss(lab_with_gold(tmp_path), do, vm="GOLD", **keys)


def test_start_that_the_start_order_adds_is_a_loss(tmp_path: Path) -> None:
    lab = lab_with_gold(tmp_path)
    lab.ask("set-group-set", name="First", vms=["GOLD"])
    lab.ask("set-group-set", name="Then", vms=["APP"], after=["First"])
    assert_is_loss(lab, "start", vm="APP")


def test_automatic_start_with_a_node_is_a_loss(tmp_path: Path) -> None:
    lab = lab_with_gold(tmp_path, is_clustered=False)
    lab.ask("set-automatic-actions", vm="GOLD", start="start")
    lab.ask("shut-down-node", node="A")
    lab.run_until_idle()
    assert_is_loss(lab, "power-on-node", node="A")


def test_resume_only_warns(tmp_path: Path) -> None:
    lab = lab_with_gold(tmp_path)
    cluster = lab.world.cluster
    cluster.put(replace(cluster.vms[lab.vms["GOLD"].id], state=VmState.SAVED))
    assert lab.forecast("start", vm="GOLD").brief.rating is Rating.WARNING


def test_disk_that_is_already_ruined_is_not_lost_again(tmp_path: Path) -> None:
    lab = lab_with_gold(tmp_path)
    for do in ("start", "shut-down"):
        lab.ask(do, vm="GOLD")
        lab.run_until_idle()
    assert lab.forecast("start", vm="GOLD").brief.rating is not Rating.BAD


def test_job_does_not_answer_for_a_parent_that_stays_off_or_starts_anyway(tmp_path: Path) -> None:
    lab = lab_with_gold(tmp_path, is_clustered=False)
    assert not lab.forecast("set-notes", vm="APP", notes="Ours").harm.loses_data
    lab.ask("set-automatic-actions", vm="GOLD", start="start")
    lab.ask("shut-down-node", node="A")
    lab.run_until_idle()
    lab.ask("power-on-node", node="A")
    assert not lab.forecast("set-notes", vm="APP", notes="Ours").harm.loses_data
