"""What a lasting job leaves behind, as Python gets it. `test_afterward_holds.py` compares random jobs with the lab."""

import math
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.results.afterward import MARGIN_QUESTIONS, AfterwardAnswer, StandingQuestion
from hvgui.cluster.results.brief import RedundancyNote
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.values.units import GIB
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.checks.memory.shared_memory import would_be_short
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.verdicts.afterward import judge_again
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.answers.left_behind import (
    dynamic_vm,
    filling_volume,
    lab_of,
    nodes_of,
    shared_peak,
    static_vm,
    two_full_nodes,
)
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.inventories import measured_inventories
from tests.harness.inventories.places_with_space import inventory_with, lab_from

FAILOVER, MEMORY, SPACE, SITE, PROCESSORS, STORAGE, START = MARGIN_QUESTIONS
GB_A_DAY = 86_400 * 1e6 / GIB
"""What 1 MB/s comes to."""
_WITHOUT_DRIVER = """
[[vm]]
name = "NEW"
node = "B"
memory = { dynamic = true, startup = "40 GB", minimum = "2 GB", maximum = "48 GB" }
load = { memory = 0.1 }
integration_components = false
"""


def row_of(forecast) -> dict[StandingQuestion, AfterwardAnswer]:
    return {answer.question: answer for answer in forecast.brief.afterward}


def fixed_disk(gigabytes: int) -> dict:
    return {"vm": "APP", "disks": [{"kind": "fixed", "name": "more", "size": f"{gigabytes} GB", "volume": "Volume1"}]}


# Failover


def test_start_that_ends_failover_is_amber_and_says_so_once() -> None:
    forecast = two_full_nodes().forecast("start", vm="BIG")

    assert (forecast.brief.rating, forecast.brief.code) == (Rating.WARNING, FAILOVER.value)
    assert (row_of(forecast)[FAILOVER].before, row_of(forecast)[FAILOVER].after) == (0, 1)
    assert forecast.brief.text.count("sustain a node failure") == 1
    assert str(forecast).count("sustain a node failure") == 1


@pytest.mark.slow
def test_copy_that_fits_after_a_failure_is_green_with_three_check_marks() -> None:
    forecast = two_full_nodes().forecast("clone-vm", vm="WEB", name="WEB2", then_start=True, generalised=True)

    assert [answer.rating for answer in forecast.brief.afterward] == [Rating.GOOD] * 3
    assert forecast.harm.rating is Rating.GOOD


def test_lack_of_failover_from_before_is_shown_and_does_not_color_the_job() -> None:
    lab = two_full_nodes()
    lab.ask("start", vm="BIG")
    lab.run_until_idle()

    forecast = lab.forecast("live-migrate", vm="WEB", to="B")

    assert forecast.brief.rating is Rating.GOOD
    assert row_of(forecast)[FAILOVER].rating is NEUTRAL
    assert row_of(forecast)[FAILOVER].short_text.endswith("as before")


def test_more_static_memory_can_end_failover() -> None:
    forecast = two_full_nodes().forecast("set-memory", vm="WEB", memory={"startup": "16 GB"})

    assert row_of(forecast)[FAILOVER].warns


def test_drain_tells_the_failover_that_it_ends_in_a_note() -> None:
    forecast = two_full_nodes().forecast("drain-node", node="A")

    assert FAILOVER not in row_of(forecast)
    assert any(isinstance(remark, RedundancyNote) for remark in forecast.brief.remarks)


def test_warning_on_failover_ends_with_its_cure() -> None:
    lab = two_full_nodes()
    answers = lab.forecast("start", vm="BIG").harm.afterward
    lab.ask("start", vm="BIG")
    lab.run_until_idle()
    assert judge_again(answers, lab.world.cluster)[0].warns

    lab.ask("turn-off", vm="WEB")

    assert judge_again(answers, lab.world.cluster)[0].rating is Rating.GOOD


def test_failover_at_a_price_gets_no_check_mark() -> None:
    """A guest that needs 20 GB would get 18."""
    vms = dynamic_vm("WEB", "A", 20, 20) + dynamic_vm("SQL", "B", 4, 4) + static_vm("BIG", "B", 8, 'state = "off"')
    lab = lab_of(nodes_of("AB", 32, "2025") + vms)
    lab.run(minutes=3)

    answer = row_of(lab.forecast("start", vm="BIG"))[FAILOVER]

    assert (answer.rating, answer.short_text) == (NEUTRAL, "Low on memory if a node fails")


def test_clustering_a_vm_that_fits_nowhere_else_ends_failover() -> None:
    vms = static_vm("WEB", "A", 20, "clustered = false") + static_vm("SQL", "B", 20, "clustered = false")

    forecast = lab_of(nodes_of("AB", 32, "2025") + vms).forecast("make-highly-available", vm="WEB")

    assert row_of(forecast)[FAILOVER].warns


def test_disk_on_a_nodes_own_drive_ends_failover() -> None:
    disk = {"kind": "fixed", "name": "more", "size": "1 GB", "node": "A"}

    assert row_of(two_full_nodes().forecast("add-disks", vm="WEB", disks=[disk]))[FAILOVER].warns


# Memory


def test_migration_onto_a_shared_peak_names_what_the_guests_then_get() -> None:
    forecast = shared_peak().forecast("live-migrate", vm="RDS2", to="A")

    assert (forecast.brief.rating, forecast.brief.code) == (Rating.WARNING, MEMORY.value)
    answer = row_of(forecast)[MEMORY]
    # Three guests need 78 GB, and share 62.
    assert answer.after == pytest.approx(1 - 62 / 78, abs=0.005)
    assert answer.short_text.startswith("A lacks 16")
    assert "around 14:00" in answer.forecast
    assert SPACE not in row_of(forecast), "a migration doesn't touch the space"


@pytest.mark.parametrize(
    ("maximum_gb", "rating", "words"),
    [(16, Rating.GOOD, "N2 has enough memory for any peak"), (1_024, Rating.UNKNOWN, "The peak on N2 isn't known")],
)
def test_peak_that_was_not_measured_only_gets_a_check_mark_if_the_maximum_fits(
    maximum_gb: int, rating: Rating, words: str, tmp_path: Path
) -> None:
    limits = {"DynamicMemoryEnabled": True, "MemoryMinimum": GIB, "MemoryMaximum": maximum_gb * GIB}
    lab = lab_from(measured_inventories.inventory(measured_inventories.vm(1, MemoryDemand=6 * GIB, **limits)), tmp_path)

    answer = row_of(lab.forecast("live-migrate", vm="VM1", to="N2"))[MEMORY]

    assert (answer.rating, answer.short_text) == (rating, words)


def test_guests_that_take_turns_do_not_warn() -> None:
    vms = dynamic_vm("DAY", "A", 6, 40, 14) + dynamic_vm("NIGHT", "B", 6, 40, 2)
    lab = lab_of(nodes_of("ABC") + vms)

    assert row_of(lab.forecast("live-migrate", vm="NIGHT", to="A"))[MEMORY].rating is Rating.GOOD


@pytest.mark.slow
def test_larger_buffer_that_starves_neighbors_warns_in_the_check_and_in_the_row() -> None:
    demands_gb = {"APP": 16, "SQL": 20, "WEB": 16}
    lab = lab_of(nodes_of("AB") + "".join(dynamic_vm(name, "A", need, need) for name, need in demands_gb.items()))
    lab.run(minutes=3)

    forecast = lab.forecast("set-memory", vm="APP", memory={"buffer_percent": 200})

    assert "unmet-demand" in [problem.code for problem in forecast.problems], "programs keep that code"
    assert forecast.brief.code == MEMORY.value
    assert "unmet-demand" not in [remark.code for remark in forecast.brief.remarks], "it would say the same"
    lab.ask("set-memory", vm="APP", memory={"buffer_percent": 200})
    lab.run(minutes=4)
    assert row_of(forecast)[MEMORY].after == pytest.approx(1 - lab.vms["SQL"].assigned_bytes / (20 * GIB), abs=0.002)


def test_guest_that_was_as_short_on_its_old_node_does_not_color_its_move() -> None:
    lab = lab_of(nodes_of("ABC", 32) + dynamic_vm("BIG", "A", 6, 40))

    forecast = lab.forecast("live-migrate", vm="BIG", to="B")

    assert row_of(forecast)[MEMORY].rating is NEUTRAL
    assert forecast.brief.rating is Rating.GOOD


@pytest.mark.parametrize(("has_measured_demands", "share"), [(True, 1 - 62 / 78), (False, 0.0)])
def test_peak_is_that_of_the_true_demands_if_a_trial_holds_them_steady(
    has_measured_demands: bool, share: float
) -> None:
    lab = shared_peak()
    cluster = lab.world.cluster
    steady = [SetLoad(vm.id, replace(vm.load, memory=LoadCurve(level=1.0))) for vm in cluster.vms.values()]
    move = LiveMigrate(lab.vms["RDS2"].id, lab.nodes["A"].id)
    question = PreviewQuestion((*steady, move), (), has_measured_demands=has_measured_demands)

    answers = preview(lab.world.fork(), question).harm.afterward

    on_target = next(answer for answer in answers if answer.question is MEMORY and answer.node == move.to)
    assert on_target.after == pytest.approx(share, abs=0.005)


@pytest.mark.parametrize(
    ("arriving", "is_short"),
    [
        pytest.param(static_vm("NEW", "B", 34), False, id="static, fits"),
        pytest.param(static_vm("NEW", "B", 40), True, id="static"),
        pytest.param(dynamic_vm("NEW", "B", 3, 30), False, id="dynamic, fits"),
        pytest.param(dynamic_vm("NEW", "B", 3, 44), True, id="dynamic"),
        pytest.param(dynamic_vm("NEW", "B", 3, 44) + 'state = "off"\n', True, id="dynamic, not started yet"),
        pytest.param(_WITHOUT_DRIVER, True, id="keeps its startup memory"),
    ],
)
def test_arriving_vm_counts_with_its_own_peak(arriving: str, is_short: bool) -> None:
    """The node has 62 GB, and its guest needs 26 at the peak."""
    lab = lab_of(nodes_of("AB") + dynamic_vm("RDS", "A", 3, 26) + arriving)
    cluster = lab.world.cluster

    assert would_be_short(cluster, lab.nodes["A"].id, [cluster.vms[lab.vms["NEW"].id]]) is is_short


def test_best_first_avoids_the_node_that_is_emptiest_at_night_and_short_at_the_peak() -> None:
    vms = dynamic_vm("RDS0", "A", 3, 26) + dynamic_vm("RDS1", "A", 3, 26) + dynamic_vm("RDS2", "B", 3, 26)
    lab = lab_of(nodes_of("ABC") + vms + static_vm("SQL", "C", 30))
    cluster = lab.world.cluster
    vm = cluster.vms[lab.vms["RDS2"].id]
    a, _, c = cluster.nodes
    assert cluster.free_bytes_on(a) > cluster.free_bytes_on(c)

    assert [target.node for target in rate_targets(cluster, vm.id)] == [c, a]
    assert HostRatings(cluster).ranked(vm) == [c, a]
    copy = replace(vm, id=99, name="COPY")
    assert HostRatings(cluster).for_new(copy)[-1].node == a
    assert a not in HostRatings(cluster).spread(copy, 2)


# Space


def _days_for(lab, free_gb: float) -> float:
    """Return how long 1 MB/s takes until only the last 3 % of the volume are free."""
    return (free_gb - 0.03 * lab.volumes["Volume1"].size_bytes / GIB) / GB_A_DAY


@pytest.mark.slow
@pytest.mark.parametrize(("gigabytes", "rating"), [(40, Rating.GOOD), (60, Rating.WARNING), (150, Rating.WARNING)])
def test_fixed_disk_warns_once_it_takes_a_quarter_of_the_time(gigabytes: int, rating: Rating) -> None:
    lab = filling_volume(free_gb=200)
    forecast = lab.forecast("add-disks", **fixed_disk(gigabytes))

    assert forecast.brief.rating is rating
    (answer,) = forecast.brief.afterward
    assert answer.after == pytest.approx(_days_for(lab, 200 - gigabytes), rel=0.01)
    assert answer.before == pytest.approx(_days_for(lab, 200), rel=0.01)


@pytest.mark.slow
def test_warning_on_space_names_the_vm_that_pauses_and_promises_nothing_to_others() -> None:
    forecast = filling_volume(free_gb=200).forecast("add-disks", **fixed_disk(150))

    sentence = forecast.brief.sentence
    assert sentence == "Volume1 would be critically full in about 13 hours. LOG would pause if it fills up."
    assert "shouldn't notice" not in forecast.brief.text


@pytest.mark.slow
def test_expanded_disk_shortens_the_time_that_is_left() -> None:
    lab = filling_volume(free_gb=200)
    lab.ask("turn-off", vm="APP")

    answer = row_of(lab.forecast("expand-disk", vm="APP", slot="IDE 0:0", size="160 GB"))[SPACE]

    # The disk takes 150 GB more, and the file for 2 GB of memory is gone.
    assert (answer.warns, answer.after) == (True, pytest.approx(_days_for(lab, 52), rel=0.01))


def test_more_memory_takes_space_for_its_file() -> None:
    lab = filling_volume(free_gb=20)
    forecast = lab.forecast("set-memory", vm="APP", memory={"startup": "12 GB"})

    answer = row_of(forecast)[SPACE]
    assert (answer.warns, answer.after) == (True, pytest.approx(_days_for(lab, 10), rel=0.01))


@pytest.mark.slow
def test_volume_that_still_lasts_two_months_gets_a_check_mark() -> None:
    lab = filling_volume(free_gb=3000)

    (answer,) = lab.forecast("add-disks", **fixed_disk(500)).brief.afterward

    assert (answer.rating, answer.after) == (Rating.GOOD, math.inf), "the disk that grows has only 2,000 GB"


# What isn't known


def test_node_whose_memory_was_not_read_gets_no_check_mark(tmp_path: Path) -> None:
    content = measured_inventories.inventory(measured_inventories.vm(1))
    del content["hosts"][1]["VMHost"]["MemoryCapacity"]

    row = row_of(lab_from(content, tmp_path).forecast("live-migrate", vm="VM1", to="N2"))

    assert [(answer.rating, answer.after) for answer in (row[FAILOVER], row[MEMORY])] == [(Rating.UNKNOWN, None)] * 2


def test_failover_that_only_holds_at_the_present_load_gets_no_check_mark(tmp_path: Path) -> None:
    limits = {"DynamicMemoryEnabled": True, "MemoryMinimum": GIB, "MemoryMaximum": 1_024 * GIB}
    lab = lab_from(measured_inventories.inventory(measured_inventories.vm(1, MemoryDemand=6 * GIB, **limits)), tmp_path)

    answer = row_of(lab.forecast("live-migrate", vm="VM1", to="N2"))[FAILOVER]

    assert (answer.rating, answer.short_text) == (Rating.UNKNOWN, "Any one node can fail at this load")


def test_known_no_warns_after_a_doubt_and_a_doubt_does_not_cure_it(tmp_path: Path) -> None:
    off = measured_inventories.vm(2, "N2", gib=300, State="Off", MemoryAssigned=0)
    content = measured_inventories.inventory(measured_inventories.vm(1, gib=300), off)
    del content["quorum"]
    lab = lab_from(content, tmp_path)

    answer = row_of(lab.forecast("start", vm="VM2"))[FAILOVER]

    assert (answer.warns, answer.before) == (True, None)
    assert answer.forecast.startswith("The cluster could not sustain")
    assert judge_again([answer], lab.world.cluster) == (answer,)


@pytest.mark.slow
def test_growth_that_was_not_read_gets_no_check_mark_and_no_color() -> None:
    lab = Lab.inventory("resources/samples/one-host.json")
    vm = next(vm for vm in lab.vms if vm.is_running and vm.generation == 2)

    forecast = lab.forecast("take-snapshot", vm=vm.name)

    (answer,) = forecast.brief.afterward
    assert (answer.question, answer.rating, answer.after) == (SPACE, Rating.UNKNOWN, None)
    assert forecast.brief.code != SPACE.value


@pytest.mark.slow
@pytest.mark.parametrize(("then_start", "left"), [(False, "30 GB"), (True, "22 GB")])
def test_space_that_a_copy_leaves_counts_its_memory_file(then_start: bool, left: str, tmp_path: Path) -> None:
    # APP has 120 GB of disk files and 8 GB of memory.
    lab = lab_from(inventory_with("volume", 150 * GIB, AutomaticStopAction="Save"), tmp_path)

    forecast = lab.forecast("clone-vm", vm="APP", name="APP2", generalised=True, then_start=then_start)

    (problem,) = (problem for problem in forecast.problems if problem.code == "fills-volume")
    assert f"with {left} left" in problem.message
