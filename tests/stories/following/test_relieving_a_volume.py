"""A new user relieves a full volume of a followed cluster: from Health, and from the volume's menu."""

from concurrent.futures import Future

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QProgressBar

from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepKind, RealStepState, ScriptEnd
from hvgui.gui.commands.step_failures import list_step_failures
from hvgui.gui.features.health.page import HealthPage
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.lanes.stretches import LaneStage
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.shell.following.confirm_step import ConfirmStep
from hvgui.real_cluster.practice.definition import practice_record
from hvgui.real_cluster.steps.senders import PracticeSender
from hvgui.real_cluster.steps.step_process import ScriptResult
from hvgui.requests.migration.moved_bytes import moved_bytes
from hvgui.requests.vms.lifecycle import SaveVm
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.window.table_rows import tick_only
from tests.harness.window.user_actions import run_command, visible_widget
from tests.stories.following.test_carrying_out import Administrator

pytestmark = pytest.mark.slow


@pytest.fixture
def admin_of(qtbot, follow):
    def allowed(record):
        admin = Administrator(qtbot, follow, record, None, is_practice=True)
        admin.allow()
        return admin

    return allowed


def _fix_button(admin, key):
    run_command(admin.app, "cluster.health")
    page = visible_widget(admin.app, HealthPage)
    admin.qtbot.waitUntil(lambda: any(row.startswith(key) for row in page.list.rows))
    return next(row.button for name, row in page.list.rows.items() if name.startswith(key))


def _follow_to_end(admin, dialog):
    """Return the headlines on the way."""
    headlines = []
    for _ in range(300):
        if not dialog.job.phase.is_active:
            break
        admin.followed.read(5)
        dialog.redraw()
        headlines.append(dialog.brief().sentence)
    return list(dict.fromkeys(headlines))


def _sent_rows(dialog):
    dialog.redraw()
    rows = {row.name: row for row in dialog.table.rows()}
    return [rows[part.vm_name] for part in dialog.job.parts]


def _with_free_space(record, free_bytes):
    """Return a cluster whose first volume has so much left."""
    first, *others = record.volumes
    size_bytes = first.used_bytes + free_bytes
    luns = tuple(replace(lun, size_bytes=size_bytes) if lun.id == first.lun else lun for lun in record.luns)
    return replace(record, volumes=(replace(first, size_bytes=size_bytes), *others), luns=luns)


def test_fix_of_health_opens_the_stage_and_relieves_the_practice_cluster(admin_of):
    admin = admin_of(practice_record())
    button = _fix_button(admin, "volume")
    admin.qtbot.waitUntil(lambda: button.text() == "Move VMs on PRACTICE...")
    button.click()
    assert admin.confirmation().answer.brief.sentence.startswith("Frees about")
    admin.send()
    dialog = visible_widget(admin.app, JobDialog)
    admin.followed.read(40)
    dialog.redraw()
    assert [figure.label for figure in dialog.brief().figures] == ["done", "left"]
    assert [curve.name for curve in dialog.graph.chart.curves] == ["Measured", "Forecast"]
    assert dialog.graph.lower_chart.isVisible()
    _follow_to_end(admin, dialog)
    assert (dialog.brief().rating, dialog.answer.text.count("were freed")) == (Rating.GOOD, 1)
    assert "Volume4 is now 81 % full" in dialog.answer.text
    page = visible_widget(admin.app, HealthPage)
    admin.qtbot.waitUntil(lambda: not any(row.startswith("volume") for row in page.list.rows))


def _begin_fix_of_health(admin, seconds=25):
    button = _fix_button(admin, "volume")
    admin.qtbot.waitUntil(lambda: button.text() == "Move VMs on PRACTICE...")
    button.click()
    admin.send()
    dialog = visible_widget(admin.app, JobDialog)
    admin.followed.read(seconds)
    dialog.redraw()
    return button, dialog


def test_canceled_move_never_looks_as_if_it_switched_over(admin_of):
    admin = admin_of(practice_record())
    _, dialog = _begin_fix_of_health(admin)
    dialog.cancel_job()
    admin.send()
    admin.followed.read(10)
    dialog.redraw()
    assert dialog.brief().sentence == "The move of BUILD02 has stopped"
    assert "Switching over" not in _follow_to_end(admin, dialog)
    assert dialog.job.phase is JobPhase.CANCELED
    assert dialog.brief().sentence.startswith("Canceled: Move")
    assert [stretch.stage for stretch in dialog.job.list_measured_phases()] == [LaneStage.COPY]


def test_bars_of_a_move_add_up_to_their_volumes(admin_of):
    _, dialog = _begin_fix_of_health(admin_of(practice_record()))
    for bar in dialog.picture.bars:
        assert sum(part.size_bytes for part in bar.picture.parts) == bar.picture.size.size_bytes


def test_health_offers_no_second_fix_while_the_volume_is_relieved(admin_of):
    admin = admin_of(practice_record())
    button, _ = _begin_fix_of_health(admin, seconds=0)
    page = visible_widget(admin.app, HealthPage)
    page.refresh()
    assert button.isHidden()
    assert page.list.rows["volume-full:volume4"].finding.fix.advice.endswith("on Volume4 have been moved.")


@pytest.mark.parametrize("is_canceled", [False, True])
def test_move_vms_off_is_one_series_with_one_line(admin_of, is_canceled):
    admin = admin_of(small_record())
    dialog = admin.open_dialog(Ref(Kind.VOLUME, 0), "volume.move-off")
    tick_only(dialog, *(move.vm for move in dialog.job.draft.requests[:3]))
    admin.qtbot.waitUntil(lambda: len(dialog.job.draft.requests) == 3)
    admin.press_real(dialog)
    confirmation = admin.confirmation()
    assert confirmation.sentence.text().startswith("Move the files of 3 VMs")
    assert "The 3 moves free about" in confirmation.answer.text
    admin.send()
    followed = admin.followed
    while len(followed.bridge.steps) < 2 or not followed.cluster.tasks:
        assert dialog.job.phase.is_active, dialog.answer.text
        followed.read(5)
    followed.read(5)
    dialog.redraw()
    assert dialog.brief().sentence.endswith("2 of 3")
    assert [row.rating for row in _sent_rows(dialog)] == [Rating.GOOD, Rating.IN_PROGRESS, Rating.UNKNOWN]
    measured, forecast = dialog.graph.chart.curves
    assert 0 < forecast.forecast[1][0] < measured.measured[1][-1] < forecast.forecast[1][1]
    if is_canceled:
        dialog.cancel_job()
        admin.send()
    _follow_to_end(admin, dialog)
    followed.read(10)
    dialog.redraw()
    truth = followed.simulated.world.cluster
    moved = [truth.vms[move.vm].disks[0].volume == 1 for move in admin.applied if move.named_vm is not None]
    assert moved == ([True, False] if is_canceled else [True] * 3)
    assert dialog.job.phase is (JobPhase.CANCELED if is_canceled else JobPhase.DONE)
    assert (_sent_rows(dialog)[-1].reason == "Not sent") is is_canceled
    assert "on Volume1 were freed" in dialog.answer.text


def test_confirmation_says_what_it_knows_while_the_moves_are_rehearsed(admin_of, monkeypatch):
    admin = admin_of(small_record())
    followed = admin.followed
    dialog = admin.open_dialog(Ref(Kind.VOLUME, 0), "volume.move-off")
    tick_only(dialog, *(move.vm for move in dialog.job.draft.requests[:3]))
    admin.qtbot.waitUntil(lambda: len(dialog.job.draft.requests) == 3)
    calculation = Future()
    monkeypatch.setattr(followed.session, "calculate_on_present", lambda _: calculation)
    monkeypatch.setattr(followed.session, "fraction_of", lambda _: 1 / 3)
    admin.press_real(dialog)
    confirmation = visible_widget(admin.app, ConfirmStep)
    followed.session.work()
    followed.source.read(1)  # `followed.read` would wait for the rehearsal.
    admin.qtbot.waitUntil(lambda: "Rehearsing step 2 of 3..." in confirmation.answer.text)
    assert confirmation.answer.brief.sentence.startswith("If all 3 moves succeed, they free about ")
    bar = confirmation.findChild(QProgressBar, "progress")
    assert (bar.isVisible(), bar.value(), bar.maximum()) == (True, 1, 3)
    assert confirmation.answer.brief.rating is Rating.UNKNOWN
    assert not confirmation.buttons.main.isEnabled()
    confirmation.buttons.cancel.click()
    assert calculation.cancelled()
    assert not admin.applied


def _begin_three_moves(admin):
    dialog = admin.open_dialog(Ref(Kind.VOLUME, 0), "volume.move-off")
    tick_only(dialog, *(move.vm for move in dialog.job.draft.requests[:3]))
    admin.qtbot.waitUntil(lambda: len(dialog.job.draft.requests) == 3)
    admin.press_real(dialog)
    admin.send()
    admin.followed.read(5)
    return dialog, [admin.followed.simulated.world.cluster.vms[part.vm] for part in dialog.job.parts]


def test_waiting_moves_stay_pending_during_a_silence_and_cancel_all_ends_them(admin_of):
    admin = admin_of(small_record())
    followed = admin.followed
    dialog, (first, *_) = _begin_three_moves(admin)
    node = followed.cluster.nodes[first.owner].name
    followed.simulated.silence(node)
    followed.read(90, every=15)
    dialog.redraw()
    assert followed.bridge.steps[0].state is RealStepState.UNKNOWN
    assert [(row.rating, row.reason) for row in _sent_rows(dialog)[1:]] == [(Rating.UNKNOWN, "Waits for its turn")] * 2
    dialog.buttons.stop.click()
    followed.simulated.answer_again(node)
    _follow_to_end(admin, dialog)
    followed.read(30)
    assert (len(admin.applied), _sent_rows(dialog)[-1].reason) == (1, "Not sent")


def test_skipped_move_says_why_in_the_dialog_and_in_the_band(admin_of):
    admin = admin_of(small_record())
    before = admin.followed.cluster.fork()
    dialog, (_, second, _) = _begin_three_moves(admin)
    assert admin.followed.simulated.apply(SaveVm(second.id)).accepted
    headlines = _follow_to_end(admin, dialog)
    admin.followed.read(10)
    dialog.redraw()
    assert [(row.rating is Rating.GOOD, bool(row.reason)) for row in _sent_rows(dialog)] == [
        (True, False),
        (False, True),
        (True, False),
    ]
    assert any(headline.endswith("3 of 3") for headline in headlines)
    assert f"{second.name} was skipped" in dialog.answer.text
    (failure,) = list_step_failures(admin.followed.bridge)
    assert dialog.brief().sentence == failure.headline == "The steps are done, except for one VM."
    moved = moved_bytes(before, [move for move in dialog.job.moves if move.vm != second.id])
    assert dialog.job.written.written_bytes[-1] == pytest.approx(moved.copied_bytes, rel=0.01)


def test_vms_that_the_volume_has_paused_stay_and_are_resumed_afterward(admin_of):
    record = _with_free_space(small_record(), GIB)
    writers = [vm.id for vm in record.vms if vm.disks[0].volume == 0][:2]

    def writing(vm):
        load = replace(vm.load, disk_growth_bytes_per_second=LoadCurve(level=20e6))
        return replace(vm, load=load) if vm.id in writers else vm

    admin = admin_of(replace(record, vms=tuple(map(writing, record.vms))))
    followed = admin.followed
    followed.read(200, every=20)
    followed.source.read_fully()
    followed.read(5)
    paused = {vm.id for vm in followed.cluster.vms.values() if vm.state is VmState.PAUSED_CRITICAL}
    assert len(paused) == 3, "the file server writes too"
    # When Health looks again by itself depends on how long its last look took.
    health = followed.panes.cluster_view.health
    health.check_again()
    admin.qtbot.waitUntil(lambda: not health.is_outdated)
    _fix_button(admin, "volume").click()
    admin.send()
    dialog = visible_widget(admin.app, JobDialog)
    assert paused.isdisjoint(dialog.job.vms)
    _follow_to_end(admin, dialog)
    admin.qtbot.waitUntil(lambda: dialog.buttons.main.text() == "&Resume 3 VMs")
    dialog.buttons.main.click()
    admin.send()
    for _ in range(20):
        followed.read(5)
    assert all(followed.cluster.vms[vm].is_running for vm in paused), followed.bridge.steps[-1].result


def test_lost_script_ends_with_the_offer_to_refresh_the_role(admin_of, monkeypatch):
    admin = admin_of(small_record())
    followed = admin.followed
    send = PracticeSender.send

    def send_and_lose(sender, proposal, record, on_result):
        send(sender, proposal, record, lambda _: on_result(ScriptResult(ScriptEnd.LOST)))

    dialog = admin.open_dialog(vm_ref(followed.vm("TEST")), "vm.move-storage")
    admin.press_real(dialog)
    with monkeypatch.context() as patch:
        patch.setattr(PracticeSender, "send", send_and_lose)
        admin.send()
    assert admin.settle().state is RealStepState.UNKNOWN
    dialog.close()
    (failure,) = list_step_failures(followed.bridge)
    failure.offer.ask(followed.bridge)
    admin.finish(RealStepKind.REFRESH_ROLE)
    followed.read(5)
    assert list_step_failures(followed.bridge) == []
