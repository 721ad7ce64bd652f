"""Less knowledge never gives a yes, and neither does a second fault.

`tests/bench/searches/wrong_yes.py` has all cases.
"""

import random

import pytest

from hvgui.cluster.records.gaps import Question
from tests.harness.inventories.dormant_faults import NO_ADAPTER
from tests.harness.inventories.fault_product import (
    BAD_VALUES,
    OBSTACLES,
    Case,
    all_cases,
    answers_of,
    answers_with,
    spoiled,
    wrong_yes,
)


def test_sound_cluster_gets_every_yes() -> None:
    assert answers_with().yes == {Question.FAILOVER, Question.DRAIN}
    assert answers_with(has_pool=True).yes == {Question.FAILOVER, Question.DRAIN, Question.STORAGE}


@pytest.mark.parametrize("name", OBSTACLES)
def test_obstacle_gets_no_yes(name: str) -> None:
    assert not answers_with(name).yes


@pytest.mark.slow(but=["one node with the volume-Get-ClusterSharedVolumeState"])
@pytest.mark.parametrize(
    ("bad_value", "query"),
    [
        ("one node with the volume", "Get-ClusterSharedVolumeState"),
        ("iSCSI stopped", ": iSCSI sessions"),
        ("a path on two disks", "disk: partitions"),
        ("Hyper-V stopped", ": services"),
        ("a switch without links", ": state of adapters"),
        ("a switch without links", ": names of adapters"),
        ("a missing ISO", ": ISO files"),
        ("a local parent", "Get-VHD"),
        ("a local checkpoint", "Get-VMSnapshot"),
        ("a failed checkpoint", ": checkpoint events"),
        ("narrow NUMA nodes", ": Get-VMHostNumaNode"),
        ("narrow NUMA nodes", ": Get-VMHost"),
    ],
)
def test_failed_query_does_not_hide_what_it_would_show(bad_value: str, query: str) -> None:
    assert not wrong_yes(Case(bad_value, query=query))


@pytest.mark.parametrize(
    "case",
    [
        Case("virtualDisks.HealthStatus Unknown", "physicalDisks.OperationalStatus IO Error"),
        Case("virtualDisks.OperationalStatus No Redundancy", "sharedVolumes.State Offline"),
    ],
)
def test_second_fault_does_not_explain_a_lost_virtual_disk(case: Case) -> None:
    assert not wrong_yes(case)


@pytest.mark.slow
def test_fault_of_a_node_only_matters_while_vms_can_restart_there() -> None:
    stalled = next(name for name in BAD_VALUES if name.startswith("storage-errors"))
    cut_off = "networkInterfaces.State Unavailable"
    alone = answers_with(stalled)
    assert (alone.yes, alone.faulty_targets) == (set(), {0})
    assert answers_with(cut_off, stalled).restart_targets == {1, 2}
    assert not wrong_yes(Case(cut_off, stalled))


def test_lost_link_of_another_network_does_not_hide_a_dead_switch() -> None:
    inventory = spoiled()
    inventory["networks"].append({"Name": "Spare", "Role": 1})
    inventory["networkInterfaces"].append({"Node": "HV2", "Network": "Spare", "State": "Failed"})
    assert Question.FAILOVER in answers_of(inventory).yes
    NO_ADAPTER(inventory)
    assert not answers_of(inventory).yes


@pytest.mark.slow
@pytest.mark.parametrize("count", [40, pytest.param(800, marks=pytest.mark.slow)])
def test_sample_of_the_product_has_no_wrong_yes(count: int) -> None:
    assert list(filter(wrong_yes, random.Random(count).sample(all_cases(), count))) == []
