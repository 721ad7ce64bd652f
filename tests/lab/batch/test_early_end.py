"""The runbook of an older lab never keeps a step that destroys what a later one needed."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.batch.runbook import NoStepsError, _replay_parts
from hvgui.lab.batch.runbook_making.history import HistoryPart
from hvgui.lab.file.reading import LoggedRequest
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.settings import SetNotes
from hvgui.requests.vms.snapshots import ApplySnapshot, RevertVm
from tests.harness.runbooks.runbook_labs import ALONE, OFF, RUNS, lab_after, record_of

HARMLESS = SetNotes(RUNS, "First")
NEVER_POSSIBLE = ResumeVm(ALONE)


def mark_checkpoints(cluster, *, is_automatic):
    vm = cluster.vms[OFF]
    cluster.put(replace(vm, snapshots=tuple(replace(one, is_automatic=is_automatic) for one in vm.snapshots)))


def runbook_after(old, new=None):
    """Return the runbook of requests, by their seconds, from hvgui 0.9, whose stops kept an automatic checkpoint."""
    record = record_of(vms=tuple(replace(vm, automatic_checkpoints=True) for vm in record_of().vms))
    lab = lab_after(record, (StartVm(OFF),))
    # That version didn't read the setting, so no later start takes a checkpoint that a revert could mean instead.
    lab.world.cluster.put(replace(lab.world.cluster.vms[OFF], automatic_checkpoints=None))
    start_ns = lab.world.now_ns

    def logged(requests):
        return [LoggedRequest(second, start_ns + second * NANOSECONDS, requests[second]) for second in requests]

    parts = [HistoryPart(lab.world.fork(), logged(old), is_older=True)]
    if new:
        mark_checkpoints(lab.world.cluster, is_automatic=False)  # So the stops keep them, as they did then.
        for request in old.values():
            if request is not NEVER_POSSIBLE:
                lab.ask(request)
            lab.until_quiet()
        mark_checkpoints(lab.world.cluster, is_automatic=True)
        parts.append(HistoryPart(lab.world, logged(new), is_older=False))
    return _replay_parts(parts, start_ns + 200 * NANOSECONDS, None)


LOSSES = {
    "revert": ({1: ShutDownVm(OFF), 90: RevertVm(OFF), 91: StartVm(OFF)}, None),
    "revert after a restart": ({1: ShutDownVm(OFF), 90: StartVm(OFF), 190: RevertVm(OFF)}, None),
    "apply": ({1: TurnOffVm(OFF), 2: ApplySnapshot(OFF, 1)}, {100: PauseVm(RUNS)}),
    "another step meanwhile": ({1: ShutDownVm(OFF), 2: PauseVm(RUNS), 90: RevertVm(OFF)}, None),
    "another refusal first": ({1: ShutDownVm(OFF), 80: NEVER_POSSIBLE, 90: RevertVm(OFF)}, None),
    "reverted with this version": ({1: ShutDownVm(OFF)}, {100: RevertVm(OFF)}),
}


@pytest.mark.slow(but=["another step meanwhile"])
@pytest.mark.parametrize("case", LOSSES)
def test_runbook_ends_before_the_stop_that_merges_the_checkpoint(case):
    old, new = LOSSES[case]
    runbook = runbook_after({0: HARMLESS} | old, new)
    assert len(runbook.steps) == 1
    assert "ends before" in runbook.left_out[0]
    assert runbook.early_end == runbook.left_out[0]


def test_lab_that_begins_with_that_stop_says_why_it_has_no_runbook():
    with pytest.raises(NoStepsError, match=r'ends before "Shut down DB01".*"Revert DB01"'):
        runbook_after(*LOSSES["revert"])


@pytest.mark.slow
def test_stop_stays_if_no_later_step_needs_its_checkpoint():
    assert len(runbook_after({1: ShutDownVm(OFF), 90: NEVER_POSSIBLE}, {100: StartVm(OFF)}).steps) == 2
