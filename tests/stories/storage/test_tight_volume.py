"""The answers on a volume that is running full agree with their figures, and lead to the cure."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import Controller
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS, TIB, format_bytes
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.requests.storage.extend_volume import ExtendVolume
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2, disk
from tests.harness.inventories.barely_read import barely_read, barely_read_record
from tests.harness.window.live_dialogs import blue_buttons
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import press_main, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow


def _opened(app, subject, command):
    select_object(app, subject)
    run_command(app, command)
    return visible_widget(app, JobDialog)


def _until_answer(qtbot, dialog, rating, words):
    def is_shown():
        dialog.redraw()
        return dialog.answer.brief.rating is rating and words in dialog.answer.brief.text

    qtbot.waitUntil(is_shown)


def test_extension_says_whether_the_paused_vm_would_pause_again(qtbot, furnished):
    user = Newcomer(qtbot, furnished(cluster_with(guest_of(0, 1023, growth=20.0 * MIB)).record()))
    user.holds_clock()
    user.skips_to(130 * NANOSECONDS)
    dialog = _opened(user.app, Ref(Kind.VOLUME, VOLUME1), "volume.extend")
    _until_answer(qtbot, dialog, Rating.GOOD, "VM00 is paused, and can resume then.")
    dialog.form["new size"].value = TIB + 20 * GIB
    _until_answer(qtbot, dialog, Rating.WARNING, "Volume1 would still be 98 % full.")
    dialog.form["new size"].value = TIB + GIB
    too_little = "VM00 would pause again\nIt was paused for lack of space, and 1 GB is too little."
    _until_answer(qtbot, dialog, Rating.BAD, too_little)

    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    _until_answer(qtbot, dialog, Rating.BAD, too_little)
    qtbot.waitUntil(lambda: blue_buttons(dialog) == ["Extend Volume1..."])

    user.bridge.submit(ExtendVolume(VOLUME1, 2 * TIB))
    _until_answer(qtbot, dialog, Rating.GOOD, "VM00 is paused, and can resume now.")
    qtbot.waitUntil(lambda: blue_buttons(dialog) == ["Resume VM00"])


@pytest.mark.parametrize(("growth", "next_step"), [(MIB, "Resume VM00"), (40 * MIB, "Extend Volume1...")])
def test_move_only_offers_to_resume_a_vm_for_which_it_frees_enough(qtbot, furnished, growth, next_step):
    cluster = cluster_with(guest_of(0, 1018, growth=float(growth)), guest_of(1, 6))
    user = Newcomer(qtbot, furnished(cluster.record()))
    user.holds_clock()
    user.skips_to(130 * NANOSECONDS)
    dialog = _opened(user.app, vm_ref(1), "vm.move-storage")
    if next_step.startswith("Resume"):
        _until_answer(qtbot, dialog, Rating.GOOD, "Volume2")
    else:
        _until_answer(qtbot, dialog, Rating.BAD, "VM00 would pause again")
    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.RUNNING)
    user.skips_until(lambda: dialog.job.phase is JobPhase.DONE, 60)
    qtbot.waitUntil(lambda: blue_buttons(dialog) == [next_step])


def test_extension_neither_counts_nor_resumes_a_paused_vm_of_another_volume(qtbot, furnished):
    user = Newcomer(qtbot, furnished(cluster_with(guest_of(0, 1023, growth=20.0 * MIB)).record()))
    user.holds_clock()
    user.skips_to(130 * NANOSECONDS)
    user.bridge.submit(ExtendVolume(VOLUME1, TIB + GIB))
    user.until(lambda: user.cluster.volumes[VOLUME1].size_bytes > TIB)
    user.holds_clock()
    dialog = _opened(user.app, Ref(Kind.VOLUME, VOLUME2), "volume.extend")
    _until_answer(qtbot, dialog, Rating.GOOD, "Volume2")
    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    _until_answer(qtbot, dialog, Rating.GOOD, "Volume2")
    assert user.vm("VM00").lacks_room
    assert "Resume VM00" not in blue_buttons(dialog)


def test_space_of_a_san_is_only_counted_and_an_unread_size_is_gray(qtbot, furnished, tmp_path):
    inventory = barely_read()
    del inventory["sharedVolumes"][1]["SharedVolumeInfo"][0]["Partition"]
    app = furnished(barely_read_record(tmp_path, inventory))
    dialog = _opened(app, Ref(Kind.VOLUME, 0), "volume.extend")
    _until_answer(qtbot, dialog, Rating.GOOD, "grows")
    assert not dialog.answer.brief.remarks
    (not_checked,) = (detail for detail in dialog.answer.brief.details if detail.link.endswith("not checked"))
    assert not_checked.lines[0].startswith("The free space of ")
    dialog.close()

    dialog = _opened(app, Ref(Kind.VOLUME, 1), "volume.extend")
    _until_answer(qtbot, dialog, Rating.UNKNOWN, "wasn't read")
    qtbot.wait_for_answers()
    press_main(dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    _until_answer(qtbot, dialog, Rating.UNKNOWN, "was extended")


def test_expand_disk_links_to_the_extension_that_it_advises(qtbot, furnished):
    vm = guest_of(0, 1021)
    vm = replace(vm, disks=(replace(vm.disks[0], controller=Controller.SCSI, path=f"{vm.disks[0].path}x"),))
    dialog = _opened(furnished(cluster_with(vm).record()), vm_ref(0), "vm.expand-disk")
    _until_answer(qtbot, dialog, Rating.WARNING, "Extend Volume1 first.")
    assert dialog.banner.remedy_button.text() == "Extend Volume1..."


def test_new_vm_names_one_figure_for_the_space_that_is_left(qtbot, furnished):
    dialog = _opened(furnished(cluster_with(guest_of(0, 991)).record()), vm_ref(0), "new-vm.create")
    dialog.form.volumes.choose(StoragePlace(VOLUME1))
    _until_answer(qtbot, dialog, Rating.BAD, "Volume1 would be 100 % full")
    left = dialog.answer.brief.figures[-1].value
    assert f"with {left} left" in dialog.answer.brief.text
    assert f"only {left} will be free" in dialog.answer.brief.text


def test_move_storage_says_why_it_copies_less_than_it_moves(qtbot, furnished):
    dialog = _opened(furnished(cluster_with(guest_of(0, 100)).record()), vm_ref(0), "vm.move-storage")
    _until_answer(qtbot, dialog, Rating.GOOD, "Volume2")
    memory = format_bytes(dialog.job.cluster.vms[0].memory_bytes)
    assert dialog.picture.bars[0].caption == f"Memory files add {memory}, and aren't copied"


def test_number_stays_on_one_line_with_its_unit(qtbot):
    banner = MessageBanner(None, "verdict")
    qtbot.addWidget(banner)
    banner.show_message("99 % full, with 1 GB left for 2 servers")
    assert banner.words.drawn_text.split(" ") == ["99\xa0%", "full,", "with", "1\xa0GB", "left", "for", "2", "servers"]


def test_move_storage_counts_a_disk_that_is_already_there_once(qtbot, furnished):
    vm = guest_of(0, 100)
    data = replace(disk(9), volume=VOLUME2, file_bytes=120 * GIB, size_bytes=120 * GIB)
    cluster = cluster_with(replace(vm, disks=(*vm.disks, data)))
    dialog = _opened(furnished(cluster.record()), vm_ref(0), "vm.move-storage")
    _until_answer(qtbot, dialog, Rating.GOOD, "already there")
    free = next(part for part in dialog.picture.bars[1].picture.parts if part.label == "Free")
    assert free.size_text == dialog.answer.brief.figures[-1].value
