"""The color and the time at the top of a confirmation."""

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import NO_SUBJECT, Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import format_time_range
from hvgui.engine.saving.saved_world import snapshot
from hvgui.gui.shell.following.step_answer import describe_proposal, verdict_afterward
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.real_cluster.steps.confirmation.difference.duration import add_durations
from hvgui.real_cluster.steps.confirmation.proposal import proposal_from_state
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.settings import RenameVm
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm
from tests.harness.inventories import measured_inventories as measured
from tests.harness.inventories.one_host import host_record
from tests.harness.real_cluster.host_with_checkpoints import make_host, propose


def _describe(proposal, job_verdict=None):
    return describe_proposal(proposal, Cluster(host_record(make_host())), job_verdict)


@pytest.mark.parametrize(
    ("steps", "rating"),
    [
        ([RenameVm(0, "New")], Rating.GOOD),
        ([RenameVm(0, "New"), SetAdapter(0, vlan=9)], Rating.WARNING),
        ([ShutDownVm(0), ShutDownVm(1)], Rating.WARNING),
        ([ApplySnapshot(0, 1, takes_first=True, name="Kept")], Rating.WARNING),
        ([RevertVm(0)], Rating.BAD),
        ([DeleteSnapshot(0, 1, subtree=True)], Rating.BAD),
    ],
)
def test_color_is_that_of_the_worst_step(steps, rating):
    assert _describe(propose(make_host(), *steps)).rating is rating


@pytest.mark.slow
@pytest.mark.parametrize(("count", "rating"), [(2, Rating.GOOD), (3, Rating.BAD)])
def test_verdict_afterward_is_that_after_the_last_step(count, rating, tmp_path):
    """A node has room for two of these VMs."""
    vms = [measured.vm(number, f"N{number % 2 + 1}", gib=200, State="Off") for number in range(count)]
    record = measured.imported(measured.inventory(*vms), tmp_path).record
    starts = tuple(map(StartVm, range(count)))
    proposal = proposal_from_state(snapshot(world_of_moment(record, 0)), lambda _: None, starts, {})
    assert verdict_afterward(proposal).rating is rating


def test_color_is_never_better_than_that_of_the_job():
    proposal = propose(make_host(), RenameVm(0, "New"))
    assert _describe(proposal, Remark(Rating.BAD, "It will page.", "", NO_SUBJECT)).rating is Rating.BAD
    assert _describe(proposal, Remark(Rating.UNKNOWN, "It wasn't read.", "", NO_SUBJECT)).rating is Rating.WARNING


@pytest.mark.parametrize("count", [1, 2])
def test_time_of_merges_is_the_sum_of_their_own_ranges(count):
    proposal = propose(make_host(), *(DeleteSnapshot(vm, 1) for vm in range(count)))
    ranges = [part.forecast.snapshots.merge_range for part in proposal.every_step]
    low_seconds = sum(merge.low_seconds for merge in ranges)
    high_seconds = sum(merge.high_seconds for merge in ranges)
    _, time_range = add_durations([part.duration for part in proposal.every_step])
    assert time_range.ends_seconds == pytest.approx((low_seconds, high_seconds))
    assert format_time_range(0.0, high_seconds) in _describe(proposal).spoken


@pytest.mark.slow
@pytest.mark.parametrize("stop", [ShutDownVm(1), TurnOffVm(1)])
def test_time_of_a_stop_includes_the_merge_of_the_automatic_checkpoint(stop):
    merge = propose(make_host(), DeleteSnapshot(1, 1)).duration.time_range
    assert propose(make_host(), stop).duration.time_range.high_seconds >= 0.9 * merge.high_seconds
