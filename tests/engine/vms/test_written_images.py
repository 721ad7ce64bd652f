"""A VM that has a base image attached can't run beside the image's children, and ruins them."""

import pytest

from hvgui import Lab
from tests.harness.clusters.spread_files import CHILD_ON_IMAGE, do, lab_of


@pytest.fixture
def lab() -> Lab:
    return lab_of(CHILD_ON_IMAGE)


def _failure_of_start(lab: Lab, name: str) -> str:
    """Return the message of a start that is accepted, forecast to fail, and fails."""
    forecast = lab.forecast("start", vm=name)
    assert (forecast.result, forecast.brief.rating.name) == ("failed", "BAD")
    task = lab.ask("start", vm=name)
    lab.run_until_idle()
    assert not lab.vms[name].is_running
    return task.message


def _critical_titles(lab: Lab) -> list[str]:
    return [finding.title for finding in lab.health().findings if finding.key.startswith("chain-broken")]


@pytest.mark.parametrize("stop", ["shut-down", "turn-off", "save"])
def test_child_fails_to_start_once_its_image_was_written_to(lab: Lab, stop: str) -> None:
    do(lab, "start", vm="GOLD")
    assert "GOLD is running on its base image" in _failure_of_start(lab, "CHILD")
    do(lab, stop, vm="GOLD")
    assert "was changed after its disk was created" in _failure_of_start(lab, "CHILD")
    assert _critical_titles(lab) == ["CHILD can't start, because its base image was changed"]


def test_template_fails_to_start_beside_its_child_and_harms_nothing(lab: Lab) -> None:
    do(lab, "start", vm="CHILD")
    assert "CHILD is using its disk" in _failure_of_start(lab, "GOLD")
    do(lab, "shut-down", vm="CHILD")
    do(lab, "start", vm="CHILD")
    assert lab.vms["CHILD"].is_running


def test_template_on_a_checkpoint_leaves_the_image_alone(lab: Lab) -> None:
    do(lab, "take-snapshot", vm="GOLD")
    for name in ("GOLD", "CHILD"):
        do(lab, "start", vm=name)
        assert lab.vms[name].is_running


@pytest.mark.parametrize(
    "requests",
    [
        [("take-snapshot", {"name": "a"}), ("delete-snapshot", {"snapshot": "a"})],
        [("take-snapshot", {"name": "a"}), ("revert", {})],
        [("move", {"to": "N2", "then_start": True})],
    ],
)
def test_no_other_job_mends_a_child(lab: Lab, requests: list[tuple[str, dict[str, object]]]) -> None:
    do(lab, "start", vm="GOLD")
    do(lab, "turn-off", vm="GOLD")
    for request, keys in requests:
        do(lab, request, vm="CHILD", **keys)
    assert "was changed" in _failure_of_start(lab, "CHILD")


def test_boots_are_slowed_by_the_storage_of_their_image() -> None:
    slow = '[[san]]\nname = "SLOW"\niops = 200\n[[san]]\nname = "FAST"\niops = 200000\n'
    image = '[[image]]\nname = "Gold"\nsan = "SLOW"'
    lab = lab_of(f'profile = "2022"\n[[node]]\nname = "N1"\nmemory = "64 GB"\n{slow}{image}')
    lab.ask("create-lun", san="FAST", name="Children", size="1 TB")
    lab.ask("add-csv", lun="Children")
    seconds = {}
    for kind, keys in (("OWN", {}), ("CHILD", {"image": "Gold"})):
        for number in range(3):
            do(lab, "new-vm", name=f"{kind}{number}", node="N1", memory="2 GB", volume="Volume2", **keys)
        starts = lab.ask_each("start", vm=f"{kind}*")
        lab.run_until_idle()
        seconds[kind] = max(start.duration_seconds for start in starts)
    assert seconds["CHILD"] > 2 * seconds["OWN"]
