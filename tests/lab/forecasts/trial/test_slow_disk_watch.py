"""A job that writes disk files answers for how long other VMs wait behind it."""

import pytest

from hvgui import Lab
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.slow_disks import SLOW_DISKS, DiskEffect, SlowDisks
from hvgui.cluster.values.units import GIB, MIB
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.simulation.named_requests import requests_named
from tests.harness.engine.transfer_labs import Guest, Hardware, fill_newest_files, lab_of
from tests.harness.inventories.one_host import host_file


def lab_with(first_speed, second_speed=4e9):
    """ONE and WRITER are on the first SAN, and TWO is on the second."""
    speeds = ((("san", "FIRST"), first_speed), (("san", "SECOND"), second_speed))
    links = tuple((("link", node), 1180e6) for node in "ABC")
    return lab_of(Hardware("2022", (Guest("WRITER", "A", "first"),), (*speeds, *links), guest_iops=10))


def answer(lab, name, /, **keys):
    (request,) = requests_named(lab.world.cluster, name, keys)
    return forecast(lab.world, request, runs=1)


def new_disk(lab, size_bytes, **keys):
    disk = {"kind": "fixed", "name": "new", "size": round(size_bytes / MIB) * MIB, "volume": "Volume1"}
    return answer(lab, "add-disks", vm="WRITER", disks=[disk | keys], format=False)


@pytest.mark.parametrize(
    ("speed", "seconds", "effect"),
    [
        # A job has 8 MB in the queue, of which the estimate counts a quarter to four times.
        (100e6, 65, DiskEffect.SLOW),
        (100e6, 55, DiskEffect.LONGER_WAIT),
        # The mean passes 20 ms at about 430 MB/s.
        (400e6, 65, DiskEffect.SLOW),
        (460e6, 65, DiskEffect.LONGER_WAIT),
        (1.6e9, 10, DiskEffect.LONGER_WAIT),
        (1.8e9, 65, DiskEffect.UNNOTICED),
    ],
)
def test_only_a_long_time_with_a_slow_mean_is_amber(speed, seconds, effect):
    result = new_disk(lab_with(speed), speed * seconds)
    slow_disks = result.harm.slow_disks
    assert slow_disks.effect is effect
    assert result.brief.rating is (Rating.WARNING if effect is DiskEffect.SLOW else Rating.GOOD)
    assert slow_disks.remarks()[0].text in result.brief.text
    if effect is DiskEffect.SLOW:
        assert (result.brief.code, slow_disks.seconds) == (SLOW_DISKS, pytest.approx(seconds, abs=2))
        assert result.brief.sentence.startswith("ONE may be slow for 1 min.")
        usual = slow_disks.usual_seconds
        assert slow_disks.range_seconds == pytest.approx((usual + 2 * MIB / speed, usual + 32 * MIB / speed), rel=0.05)


def test_storage_that_is_only_paced_by_an_earlier_copy_promises_nothing():
    lab = lab_with(100e6)
    lab.ask("enter-copy-time", san="FIRST", size="6 GB", took="1m")
    assert new_disk(lab, 6 * GIB).harm.slow_disks.effect is DiskEffect.UNKNOWN


def test_storage_that_is_slow_anyway_has_to_get_twice_as_slow():
    lab = lab_with(210e6)
    effects = []
    for latency in ("30 ms", "45 ms"):  # The job adds about 40 ms.
        lab.ask("set-san-latency", san="FIRST", latency=latency)
        effects.append(new_disk(lab, 14 * GIB).harm.slow_disks.effect)
    assert effects == [DiskEffect.SLOW, DiskEffect.LONGER_WAIT]


def test_copy_slows_the_vms_on_its_source_but_not_its_original():
    lab = lab_with(30e6)
    lab.ask("turn-off", vm="WRITER")
    slow_disks = answer(lab, "clone-vm", vm="WRITER", name="COPY", volume="Volume2").harm.slow_disks
    assert (slow_disks.effect, slow_disks.vm_count, slow_disks.vm_name) == (DiskEffect.SLOW, 1, "ONE")


def test_merge_counts_and_saving_memory_does_not():
    lab = lab_with(12e6)
    assert answer(lab, "save", vm="WRITER").harm.slow_disks is None
    lab.ask("turn-off", vm="WRITER")
    lab.ask("take-snapshot", vm="WRITER", name="before")
    fill_newest_files(lab, "WRITER", GIB)
    assert answer(lab, "delete-snapshot", vm="WRITER", snapshot="before").harm.slow_disks.effect is DiskEffect.SLOW


def test_job_that_moves_no_data_or_has_no_neighbors_says_nothing():
    lab = lab_with(30e6)
    assert new_disk(lab, 4 * GIB, kind="dynamic").harm.slow_disks is None
    lab.ask("turn-off", vm="ONE")
    assert new_disk(lab, GIB).harm.slow_disks.remarks() == []
    lab.ask("set-file-system", volume="Volume1", file_system="ReFS")
    assert new_disk(lab, 400 * GIB).harm.slow_disks is None


def test_dialog_and_python_find_the_same():
    lab = lab_with(30e6)
    (request,) = requests_named(lab.world.cluster, "move-storage", {"vm": "WRITER", "volume": "Volume2"})
    in_dialog = preview(lab.world.fork(), PreviewQuestion((request,), (), max_points=10)).harm.slow_disks
    assert in_dialog == forecast(lab.world, request, runs=1).harm.slow_disks
    assert in_dialog.effect is DiskEffect.SLOW


def test_assumed_hardware_neither_warns_nor_clears_other_vms(tmp_path):
    disk = {"kind": "fixed", "name": "new", "size": "20 GB", "node": "MILL-HV1", "folder": "D:\\VMs"}
    result = answer(Lab.inventory(host_file(tmp_path)), "add-disks", vm="DC1", disks=[disk])
    assert result.harm.slow_disks.effect is DiskEffect.UNKNOWN
    assert "It may slow down other VMs." in result.brief.text
    assert result.brief.code != SLOW_DISKS


def test_sentence_fits_a_job_that_is_over_or_was_canceled():
    slow = SlowDisks(DiskEffect.SLOW, (), 5, "A", 190.0, (0.024, 0.32), 0.004, next_names=("B", "C"))
    told = [one.remarks(is_over=True)[0] for one in (slow, slow.ended_after(70), slow.ended_after(20))]
    assert not any(remark.rating.is_trouble for remark in told)
    assert [remark.text for remark in told] == [
        "A, B and 3 more VMs may have been slow for 3 min.",
        "A, B and 3 more VMs may have been slow for 1 min.",
        "A, B and 3 more VMs waited an estimated 24 to 320 ms per I/O, not 4 ms.",
    ]


def test_wait_that_is_rounded_to_the_usual_one_has_no_figures():
    barely = SlowDisks(DiskEffect.LONGER_WAIT, (), 2, "A", 0.0, (0.0301, 0.0304), 0.03, next_names=("B",))
    assert barely.remarks()[0].text == "A and B wait slightly longer per I/O."


@pytest.mark.parametrize("busiest", ["LEFT", "RIGHT"])
def test_slow_vms_are_named_with_the_worst_first(busiest):
    guests = (Guest("WRITER", "A", "first"), Guest("LEFT", "B", "first"), Guest("RIGHT", "C", "first"))
    speeds = ((("san", "FIRST"), 30e6), (("san", "SECOND"), 4e9), *((("link", node), 1180e6) for node in "ABC"))
    lab = lab_of(Hardware("2022", guests, speeds, guest_iops=10))
    lab.ask("set-load", vm=busiest, load={"disk_iops": 40})
    sentence = new_disk(lab, 4 * GIB).brief.sentence
    assert sentence.startswith(f"{busiest}, ")
    assert all(name in sentence for name in ("ONE", "LEFT", "RIGHT"))
