"""Taking out a node answers for all of its harm. Only the lost redundancy is its purpose, and that is a note."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.results.brief import RedundancyNote
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.health.catalogue import is_lost_redundancy
from hvgui.lab.forecasts.judge import reasons_of
from tests.harness.answers.left_behind import dynamic_vm, lab_of, nodes_of, static_vm
from tests.harness.inventories.barely_read import barely_read, barely_read_record

EMPTYING = ("drain-node", "stop-cluster-service", "shut-down-node")


def codes_of(forecast) -> list[str]:
    return [reason.code for reason in reasons_of(forecast.brief)]


@pytest.mark.parametrize("do", EMPTYING)
@pytest.mark.parametrize(("peak_gb", "codes"), [(24, ["short-at-peak"]), (12, [])])
def test_guests_that_lack_memory_at_their_peak_are_its_harm(do: str, peak_gb: int, codes: list[str]) -> None:
    # B has 64 GB for all four guests.
    vms = (dynamic_vm(f"RDS{number}", node, 4, peak_gb) for number, node in enumerate("AABB"))
    lab = lab_of(nodes_of("AB", 64, "2022") + "".join(vms))

    assert codes_of(lab.forecast(do, node="A")) == codes


@pytest.mark.parametrize("do", [*EMPTYING, "pause-node"])
def test_verdict_that_was_a_no_counts_the_added_vms(do: str) -> None:
    # No node can fail as it is, because each has a VM that can't leave. B and C have room for just one more VM.
    pinned = (static_vm(f"PIN{node}", node, 1, f'possible_owners = ["{node}"]') for node in "BC")
    others = (static_vm(f"{node}{number}", node, 24) for node in "BC" for number in range(2))
    lab = lab_of(nodes_of("ABC", 64, "2022") + "".join((*pinned, *others)))

    brief = lab.forecast(do, node="A").brief

    assert brief.rating is Rating.GOOD
    (note,) = (remark for remark in brief.remarks if isinstance(remark, RedundancyNote))
    assert "instead of 1" in note.text


@pytest.mark.parametrize("do", [*EMPTYING, "pause-node"])
def test_lost_redundancy_and_a_vm_that_is_off_there_leave_it_green(do: str) -> None:
    apart = 'anti_affinity = ["web"]'
    vms = static_vm("WEB1", "A", 2, apart) + static_vm("WEB2", "B", 2, apart)
    lab = lab_of(nodes_of("AB", 64, "2022") + vms + static_vm("OLD", "A", 2, 'state = "off"\nclustered = false'))

    brief = lab.forecast(do, node="A").brief

    assert brief.rating is Rating.GOOD
    assert any(isinstance(remark, RedundancyNote) for remark in brief.remarks)


def test_only_degraded_volumes_of_a_pool_are_lost_redundancy() -> None:
    assert is_lost_redundancy("pool:degraded")
    assert is_lost_redundancy("node:HV01")
    assert not is_lost_redundancy("pool:offline")
    assert not is_lost_redundancy("quorum")


def test_vm_that_stays_is_why_a_drain_fails() -> None:
    lab = lab_of(nodes_of("AB", 64, "2022") + static_vm("PIN", "A", 1, 'possible_owners = ["A"]'))

    forecast = lab.forecast("drain-node", node="A")

    (failure,) = forecast.harm.failures
    assert failure.text.startswith("PIN can't leave A")
    assert forecast.brief.lead == failure


def test_vm_that_finds_no_room_to_move_back_is_a_warning() -> None:
    vms = static_vm("SQL", "A", 30) + static_vm("BIG", "A", 40, 'state = "off"\nclustered = false')
    lab = lab_of(nodes_of("AB", 64, "2022") + vms)
    lab.ask("drain-node", node="A")
    lab.run_until_idle()
    assert codes_of(lab.forecast("resume-node", node="A", failback=True)) == []
    lab.ask("start", vm="BIG")
    lab.run_until_idle()

    assert "cannot-return" in codes_of(lab.forecast("resume-node", node="A", failback=True))


@pytest.mark.parametrize("do", EMPTYING)
def test_unread_node_leaves_the_moves_in_doubt(do: str, tmp_path: Path) -> None:
    inventory = barely_read()
    del inventory["hosts"][2], inventory["vms"][-1]
    lab = Lab(barely_read_record(tmp_path, inventory))

    assert Rating.UNKNOWN in {caveat.rating for caveat in lab.forecast(do, node="HV2").harm.caveats}


def test_failback_after_a_drain_that_was_only_read_is_in_doubt(tmp_path: Path) -> None:
    record = barely_read_record(tmp_path, barely_read())
    first, *others = record.nodes
    drained = replace(first, state=NodeState.PAUSED, drain=DrainState.COMPLETED)
    lab = Lab(replace(record, nodes=(drained, *others)))

    assert "drain-not-seen" in codes_of(lab.forecast("resume-node", node=first.name, failback=True))


@pytest.mark.slow
def test_start_of_a_partner_is_green_although_a_failure_could_then_join_them() -> None:
    lab = Lab.sample("small-business-2")
    lab.ask("shut-down", vm="DC02")
    lab.run_until_idle()

    assert lab.forecast("start", vm="DC02").brief.rating is Rating.GOOD
