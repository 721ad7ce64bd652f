"""A series is a queue of turns: what it skips, what it waits out, and what ends it."""

import random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepState, ScriptEnd, StepCause
from hvgui.gui.model.labels.real_steps import step_in_progress
from hvgui.real_cluster.steps.confirmation.allowed import why_not_together
from hvgui.real_cluster.steps.outcome.step_list import steps_of_recording, unended_steps
from hvgui.real_cluster.steps.series.sequence_end import CANCELED_ALL
from hvgui.real_cluster.steps.step_process import ScriptResult
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.storage_migration import CancelStorageMigration
from hvgui.requests.storage.disks import AddDisks, NewDisk
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.settings import SetNotes
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.series_cluster import SeriesCluster

RECORD = small_record()
FIRST, SECOND, THIRD = VMS = [0, 3, 6]
"""They run on HV01, HV02 and HV03."""


@pytest.fixture
def series(tmp_path):
    cluster = SeriesCluster(tmp_path / "steps.hvrec", RECORD)
    yield cluster
    cluster.carried.session.close()


def move(series, *vms):
    return series.confirm(*map(series.move_of, vms or VMS))


def new_disk(vm):
    return AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, f"Data {len(vm.disks)}", GIB, vm.disks[0].volume),))


def assert_skipped(series, vm, why):
    last = series.finish()
    assert series.touched_vms == [other for other in VMS if other != vm], last.result
    assert (last.has_open_failure, last.has_only_skipped, last.offers_start) == (True, True, False)
    assert f"{RECORD.vms[vm].name} was skipped, because {why}" in last.why_failed
    assert "wasn't sent" not in last.result
    assert steps_of_recording(series.carried.session.past.steps())[-1].skipped == last.skipped


# Skipping


@pytest.mark.slow
@pytest.mark.parametrize("vm", [SECOND, THIRD])
@pytest.mark.parametrize("subject", ["notes", "checkpoints", "disks"])
def test_restart_skips_a_waiting_vm_that_a_colleague_has_changed(series, vm, subject):
    changes = {"notes": SetNotes(vm, "Mine"), "checkpoints": TakeSnapshot(vm), "disks": new_disk(RECORD.vms[vm])}
    series.confirm(*map(RestartVm, VMS))
    series.colleague(changes[subject])
    assert_skipped(series, vm, f"somebody else has changed its {subject}")


@pytest.mark.slow
def test_change_during_the_boot_of_the_vm_before_is_seen(series):
    series.confirm(*map(RestartVm, VMS))
    while not series.gate.sequences[0].awaited:
        series.poll(seconds=5)
    series.carried.source.read_fully()
    series.poll(seconds=1)
    series.colleague(SetNotes(SECOND, "Mine"))
    assert_skipped(series, SECOND, "somebody else has changed its notes")


@pytest.mark.slow
@pytest.mark.parametrize("vm", [SECOND, THIRD])
@pytest.mark.parametrize("work", ["moved", "new disk", "saved", "deleted"])
def test_moves_skip_a_vm_whose_files_a_colleague_has_worked_on(series, vm, work):
    requests, why = {
        "moved": ([series.move_of(vm)], "somebody else has changed its disks"),
        "new disk": ([new_disk(RECORD.vms[vm])], "somebody else has changed its disks"),
        "saved": ([SaveVm(vm)], "it's saved now"),
        "deleted": ([TurnOffVm(vm), DeleteVm(vm)], "somebody else has deleted it"),
    }[work]
    move(series)
    series.colleague(*requests)
    assert_skipped(series, vm, why)


@pytest.mark.slow
def test_band_names_the_step_after_a_skipped_one(series):
    proposal = move(series)
    series.colleague(new_disk(RECORD.vms[SECOND]))
    while not series.gate.sequences[0].skipped:
        series.poll(seconds=10)
    title, text = step_in_progress(series.gate.steps[-1], series.gate.sequences[0])
    assert title == f"Step 2 of 2: {proposal.followers[-1].step.title}"
    assert "was skipped" in text


# Waiting


@pytest.mark.slow
@pytest.mark.parametrize("work", ["migration", "notes", "checkpoint", "shutdown", "missed poll", "silent third node"])
def test_moves_go_on_after_what_leaves_the_files_alone(series, work):
    move(series, FIRST, SECOND)
    if work == "missed poll":
        series.simulated.is_connected = False
        series.poll()
        series.simulated.reconnect()
    elif work == "silent third node":
        series.simulated.silence("HV03")
    else:
        requests = (LiveMigrate(SECOND, 2), SetNotes(SECOND, "Mine"), TakeSnapshot(SECOND), ShutDownVm(SECOND))
        series.colleague(requests[("migration", "notes", "checkpoint", "shutdown").index(work)])
    last = series.finish()
    assert (series.touched_vms, last.has_open_failure) == ([FIRST, SECOND], False), last.result


@pytest.mark.slow
@pytest.mark.parametrize("begins", ["before its turn", "while its script loads"])
def test_moves_wait_for_a_backup_of_two_hours(series, begins):
    def begin_backup(_proposal):
        series.simulated.backed_up_vms.add(SECOND)
        series.before_script = lambda _: None

    move(series, FIRST, SECOND)
    if begins == "before its turn":
        begin_backup(None)
    else:
        series.before_script = begin_backup
    series.poll(20)
    series.poll(24, seconds=300)
    assert (series.touched_vms, "backup" in series.gate.sequences[0].awaited) == ([FIRST], True)
    series.simulated.backed_up_vms.clear()
    assert not series.finish().has_open_failure
    assert [step.state for step in series.gate.steps] == [RealStepState.DONE] * 2


@pytest.mark.slow
@pytest.mark.parametrize("node", ["HV01", "HV02"])
@pytest.mark.parametrize(("minutes", "moved"), [(55, [FIRST, SECOND]), (70, [FIRST])])
def test_moves_wait_out_a_silence_of_up_to_an_hour(series, node, minutes, moved):
    move(series, FIRST, SECOND)
    series.simulated.silence(node)
    series.poll(minutes, seconds=60)
    series.simulated.answer_again(node)
    last = series.finish()
    assert (series.touched_vms, last.has_open_failure) == (moved, moved == [FIRST]), last.result


# Ending


@pytest.mark.slow
def test_move_that_refuses_for_no_passing_reason_ends_the_series(series):
    move(series)
    series.before_script = lambda _: ScriptResult(ScriptEnd.REFUSED, "No room.")
    last = series.finish()
    assert (series.touched_vms, last.end.cause, last.has_open_failure) == ([FIRST], StepCause.NOT_SENT, True)


@pytest.mark.slow
def test_cancellation_that_comes_too_late_still_ends_the_series(series):
    move(series)
    series.poll(seconds=5)
    proposal = series.carried.prepare(CancelStorageMigration(series.carried.cluster.vms[FIRST].task))
    assert "The moves that were to follow won't be sent." in proposal.step.remarks
    assert not any("stays off" in remark for remark in proposal.step.remarks)
    series.before_script = lambda _: ScriptResult(ScriptEnd.FINISHED)
    series.carried.send(proposal)
    series.poll(20)
    assert [step.end.cause for step in series.gate.steps] == [StepCause.CONFIRMED, StepCause.LOST_RACE]
    assert series.gate.sequences == ()


def test_series_has_no_limit_on_its_steps(series):
    running = [vm.id for vm in RECORD.vms if vm.is_running]
    steps = [step for vm in running for step in (ShutDownVm(vm), SetNotes(vm, "New"), StartVm(vm))]
    assert len(steps) > 20
    assert why_not_together(steps, series.carried.cluster) == ""


# Any series, whatever happens


class Play:
    """Confirms random series of restarts or moves, and checks each script against the simulation."""

    def __init__(self, recording, seed):
        self.chance = random.Random(seed)
        vms = tuple(replace(vm, anti_affinity=("pair",)) if vm.id in (FIRST, SECOND) else vm for vm in RECORD.vms)
        self.series = SeriesCluster(recording, replace(RECORD, vms=vms))
        self.series.before_script = self.check_script

    def begin_round(self):
        self.confirmed = None
        self.written_off = set()
        """The steps that hvgui has shown as skipped or as not sent."""
        self.changed_vms = set()
        self.is_ended = False
        self.fails_next = False
        self.series.carried_out.clear()
        self.is_of_moves = self.chance.random() < 0.5
        self.vms = self.chance.sample(VMS, 3)
        requests = tuple(map(self.series.move_of if self.is_of_moves else RestartVm, self.vms))
        self.confirmed = self.series.carried.prepare(requests)
        self.series.carried.send(self.confirmed)

    def check_script(self, proposal):
        series = self.series
        vm = proposal.request.vm
        assert proposal.id in {step.id for step in self.confirmed.every_step} - self.written_off
        assert proposal.id not in {step.id for step in series.carried_out}
        if vm not in series.touched_vms:
            assert not self.is_ended and vm not in self.changed_vms, proposal.step.title
        if isinstance(proposal.request, ShutDownVm) and vm in (FIRST, SECOND):
            partner = series.real.vms[FIRST + SECOND - vm]
            assert partner.is_running and not partner.is_booting
        if not self.fails_next:
            return None
        self.is_ended = True
        return ScriptResult(ScriptEnd.ERROR, "Access is denied.")

    def poll(self, times, seconds=20):
        ids = [step.id for step in self.confirmed.every_step]
        for _ in range(times):
            self.series.poll(seconds=seconds)
            for sequence in self.series.gate.sequences:
                self.written_off.update(step_id for turn in sequence.skipped for step_id in turn.step_ids)
            steps = [step for step in self.series.gate.steps if step.sent.id in ids]
            if not unended_steps(steps):
                self.written_off.update(ids)
            self.written_off.update(step.sent.id for step in steps if step.state is RealStepState.FAILED)

    def change_waiting_vm(self):
        for vm in [vm for vm in self.vms if vm not in self.series.touched_vms][-1:]:
            real = self.series.real.vms[vm]
            request = new_disk(real) if self.is_of_moves else SetNotes(vm, f"{real.notes} Mine.")
            if self.series.simulated.apply(request).accepted:
                self.changed_vms.add(vm)

    def migrate(self):
        self.series.simulated.apply(LiveMigrate(self.chance.choice(VMS), self.chance.randrange(3)))

    def shut_down_partner(self):
        if self.vms[-1] not in self.series.touched_vms:
            self.series.simulated.apply(TurnOffVm(self.vms[-1]))

    def silence(self):
        node = self.chance.choice(RECORD.nodes).name
        self.series.simulated.silence(node)
        self.poll(4, self.chance.choice((10, 300)))
        self.series.simulated.answer_again(node)

    def lose_connection(self):
        self.series.simulated.is_connected = False
        self.poll(2, self.chance.choice((10, 600)))
        self.series.simulated.reconnect()

    def back_up(self):
        self.series.simulated.backed_up_vms.add(self.chance.choice(VMS))
        self.poll(8, 60)
        self.series.simulated.backed_up_vms.clear()

    def cancel_all(self):
        self.series.gate.stop_after_vm(self.confirmed.id, CANCELED_ALL)
        self.is_ended = True

    def fail(self):
        self.fails_next = True

    def play_round(self):
        series = self.series
        self.begin_round()
        passing = (self.change_waiting_vm, self.migrate, self.silence, self.lose_connection, self.back_up)
        events = self.chance.choices((*passing, *passing, self.shut_down_partner, self.cancel_all, self.fail), k=3)
        for event in events:
            self.poll(self.chance.randrange(5))
            event()
        for _ in range(60):
            if unended_steps(series.gate.steps):
                self.poll(1, 30)
        self.check_end(events)
        for vm in VMS:
            series.simulated.apply(StartVm(vm))
        series.carried.source.read_fully()
        self.poll(4, 120)

    def check_end(self, events):
        series = self.series
        last = series.gate.steps[-1]
        assert not unended_steps(series.gate.steps), last.result
        offered = {step.sent.goal.vm for step in series.gate.steps if step.offers_start and step.has_open_failure}
        for vm in map(series.real.vms.get, series.touched_vms):
            assert self.is_of_moves or vm.state is not VmState.OFF or vm.guid.lower() in offered
        if len(series.carried_out) < len(self.confirmed.every_step):
            assert last.has_open_failure or self.cancel_all in events, last.result
        if self.is_of_moves and not self.is_ended:
            assert set(series.touched_vms) | self.changed_vms == set(VMS), last.result


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(12))
def test_no_step_of_a_series_is_sent_twice_unasked_or_after_it_was_written_off(tmp_path, seed):
    play = Play(tmp_path / "steps.hvrec", seed)
    try:
        for _ in range(3):
            play.play_round()
    finally:
        play.series.carried.session.close()
