"""What a drain does with a node's drives, and nights that the pool doesn't allow."""

import pytest

from hvgui import Lab, RefusedError
from hvgui.cluster.records.storage_pool import Health
from hvgui.cluster.rules.storage.pool_health import health, repair_progress


def lab_of(platform: str = "2025", nodes: int = 3) -> Lab:
    return Lab.new(nodes=nodes, vms=4, platform=platform, storage="direct")


def states(lab: Lab) -> set[Health]:
    return set(health(lab.world.cluster).values())


def drained(platform: str = "2025") -> Lab:
    lab = lab_of(platform)
    lab.drain("NODE1")
    lab.run(minutes=30)
    return lab


@pytest.mark.parametrize("platform", ["2019", "2022", "2025"])
def test_drives_are_out_from_the_drain_to_the_resume(platform: str) -> None:
    assert "out of the pool until you resume it" in str(lab_of(platform).forecast("drain-node", node="NODE1"))
    lab = drained(platform)
    assert states(lab) == {Health.DEGRADED}
    assert any("assumed" in event.message for event in lab.events) == (platform == "2019")
    with pytest.raises(RefusedError, match=r"NODE1 is paused.*Resume NODE1"):
        lab.drain("NODE2")
    lab.drain("NODE1")
    lab.resume_node("NODE1")
    assert states(lab) == {Health.REPAIRING}
    lab.run_until_idle()
    assert states(lab) == {Health.HEALTHY}


def test_drives_stay_on_2016_and_in_a_pause_without_a_drain() -> None:
    old, paused = drained("2016"), lab_of()
    old.drain("NODE2")
    paused.ask("pause-node", node="NODE1")
    assert states(old) == states(paused) == {Health.HEALTHY}


def test_only_the_resume_ends_the_mode_of_a_drain() -> None:
    lab = drained()
    for request in ("enable-storage-maintenance", "disable-storage-maintenance"):
        lab.ask(request, node="NODE1")
        assert "no effect" in str(lab.warnings[0])
    lab.run(minutes=30)
    assert states(lab) == {Health.DEGRADED}
    lab.resume_node("NODE1")
    lab.run_until_idle()
    assert states(lab) == {Health.HEALTHY}


def test_drives_return_with_a_node_whose_night_was_canceled_while_it_restarted() -> None:
    lab = lab_of()
    lab.ask("patch-nodes")
    while lab.nodes["NODE1"].is_up:
        lab.run(seconds=30)
    lab.ask("cancel-maintenance")
    lab.run(hours=1)
    assert (states(lab), lab.pool.in_maintenance) == ({Health.HEALTHY}, ())


@pytest.mark.slow
@pytest.mark.parametrize(("platform", "grows"), [("2016", False), ("2022", True)])
def test_time_to_install_counts_for_the_resync(platform: str, *, grows: bool) -> None:
    copied = []
    for minutes in (1, 60):
        lab = lab_of(platform)
        night = lab.ask("patch-nodes", nodes=["NODE1"], install=60 * minutes)
        while not lab.pool.is_repairing:
            lab.step()
        copied.append(repair_progress(lab.pool).total_bytes)
        lab.run_until_idle()
        assert night.has_succeeded
    assert (copied[1] > 2 * copied[0]) == grows


@pytest.mark.slow
@pytest.mark.parametrize("platform", ["2016", "2019"])
def test_night_is_refused_with_the_name_of_the_dead_drive_that_prevents_it(platform: str) -> None:
    lab = lab_of(platform, 2)
    lab.fail_drive("NODE1", 4)
    with pytest.raises(RefusedError, match="Replace drive 4 of NODE1"):
        lab.ask("patch-nodes")
    lab.run(hours=12)
    assert any("fails, because the pool's quorum lacks drive 4" in one.sentence for one in lab.assess().statements)
    assert any("drive 4 of NODE1" in one.text for one in lab.plan_maintenance(seeds=1).findings)
    lab.replace_drive("NODE1", 4)
    night = lab.ask("patch-nodes")
    lab.run_until_idle()
    assert night.has_succeeded


def test_two_nodes_are_told_to_get_a_witness() -> None:
    lab = lab_of(nodes=2)
    lab.ask("set-quorum", model="node majority")
    for request, values in (("drain-node", {"node": "NODE1"}), ("patch-nodes", {})):
        with pytest.raises(RefusedError, match="Configure a file share or cloud witness"):
            lab.ask(request, **values)
    assert "witness" in lab.plan_maintenance(seeds=1).findings[0].text


def test_night_fails_if_volumes_were_offline_for_a_while() -> None:
    lab = lab_of(nodes=2)
    night = lab.ask("patch-nodes")
    while lab.nodes["NODE1"].is_up:
        lab.run(seconds=30)
    lab.fail_drive("NODE2", 1)
    lab.run(seconds=30)
    lab.restore_drive("NODE2", 1)
    lab.run_until_idle()
    assert not night.has_succeeded
    assert "went offline" in night.message
    assert states(lab) == {Health.HEALTHY}
