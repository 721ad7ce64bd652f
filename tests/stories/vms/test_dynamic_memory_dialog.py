"""The Dynamic Memory dialog in detail. Its main story is in `test_four_dialogs.py`."""

from itertools import takewhile

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QPushButton

from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.vms.automatic_checkpoints import with_automatic_checkpoint
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, MIB, format_bytes, parse_bytes
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.clusters.small_cluster import small_vm
from tests.harness.engine.memory_labs import dynamic_guest, memory_record
from tests.harness.inventories import collected_inventories
from tests.harness.inventories.realistic_inventory import realistic_inventory
from tests.harness.request_cases.memory_cases import CASES
from tests.harness.runbooks.round_trip import assert_runbook_matches_lab
from tests.harness.window.live_dialogs import (
    assert_in_view,
    assert_working,
    last_value,
    pause,
    right_click,
)
from tests.harness.window.user_actions import (
    cluster_of,
    label_text,
    main_button,
    press,
    run_command,
    select_object,
    visible_widget,
)

VM = VmId(0)


def named(app, name):
    return next(vm for vm in cluster_of(app).vms.values() if vm.name == name)


def opened(qtbot, app, name, speed=30):
    right_click(qtbot, app, vm_ref(named(app, name).id), "Dynamic Memory...")
    app.bridge.session.set_speed(speed)
    return visible_widget(app, DynamicMemoryDialog)


def enter(qtbot, line, text):
    line.setFocus()
    line.selectAll()
    qtbot.keyClicks(line, text)


def demand(qtbot, dialog, text):
    enter(qtbot, dialog.form.trial.amount, text)
    qtbot.keyClick(dialog.form.trial.amount, Qt.Key.Key_Return)


def until(qtbot, condition):
    qtbot.waitUntil(lambda: bool(condition()))


def says(qtbot, dialog, text):
    until(qtbot, lambda: text in dialog.answer.brief.summary.replace("\N{NO-BREAK SPACE}", " "))


def warns(qtbot, dialog, text):
    """A restart is worse than a warning, which is then the first finding."""
    until(qtbot, lambda: text in dialog.answer.text)
    if dialog.job.draft.restarted_vms:
        assert " will restart" in dialog.answer.brief.sentence
        until(qtbot, lambda: text in dialog.answer.brief.remarks[0].text)
    else:
        says(qtbot, dialog, text)


def marked_fields(dialog):
    return [field.control.objectName() for field in dialog.form.fields if field.control.property("tone") == "bad"]


def click(qtbot, dialog, name):
    until(qtbot, dialog.findChild(QPushButton, name).isEnabled)
    press(qtbot, dialog, name)


def click_remedy(qtbot, dialog, label):
    def buttons():
        return [button for button in dialog.banner.findChildren(QPushButton) if button.isVisible()]

    until(qtbot, lambda: buttons() and buttons()[0].text().startswith(label))
    buttons()[0].click()


def opened_for_all(app):
    select_object(app, vm_ref(0))
    app.window.context.refs = tuple(vm_ref(vm) for vm in cluster_of(app).vms)
    run_command(app, "vm.memory")
    app.bridge.session.set_speed(60)
    return visible_widget(app, DynamicMemoryDialog)


def assert_ends_at_the_engines_values(qtbot, dialog):
    pause(qtbot, dialog)
    sample_, graphs, vm = dialog.bridge.latest, dialog.graphs, dialog.bridge.cluster.vms[dialog.job.vms[0]]
    assigned = sample_.vm_memory_bytes[vm.id]
    assert last_value(graphs.chart, "Assigned") == pytest.approx(assigned)
    assert last_value(graphs.chart, "Demand") == pytest.approx(sample_.vm_memory_demand_bytes[vm.id])
    assert last_value(graphs.chart, "Balloon") == pytest.approx(sample_.vm_memory_balloon_bytes[vm.id])
    assert graphs.gauge.shares.balloon_bytes == sample_.vm_memory_balloon_bytes[vm.id]
    assert [bar.place for bar in graphs.node_bar.bars] == [vm.owner]


def test_one_click_squeezes_a_vm_that_is_at_its_minimum(qtbot, furnished):
    app = furnished(sample("article-lab"))
    dialog = opened(qtbot, app, "APP01")
    until(qtbot, lambda: dialog.form.trial.squeeze.text() == "S&queeze NODE1")
    click(qtbot, dialog, "squeeze")
    until(qtbot, lambda: dialog.graphs.gauge.shares.balloon_bytes > GIB)
    assert named(app, "APP02").assigned_bytes > 1.5 * GIB
    assert not dialog.form.trial.squeeze.isEnabled()


@pytest.mark.slow
def test_static_vm_is_offered_limits_and_a_restart_and_then_a_balloon(qtbot, furnished):
    app = furnished(sample("todays-business"))
    dialog = opened(qtbot, app, "WEB01")
    says(qtbot, dialog, "WEB01 has static memory")
    assert dialog.answer.brief.figures_text.startswith("8 GB assigned, ")
    assert "Enable Dynamic Memory" in dialog.form.maximum.toolTip()
    dialog.form.dynamic.control.click()
    assert (dialog.form.minimum.value, dialog.form.maximum.value) == (2 * GIB, 16 * GIB)
    enter(qtbot, dialog.form.maximum.control, "24 GB")
    enter(qtbot, dialog.form.minimum.control, "3 GB")
    says(qtbot, dialog, "WEB01 will restart. 150 clients will be disconnected for about 1 min (assumed).")
    assert_in_view(qtbot, dialog, dialog.graphs.chart)
    assert main_button(dialog).text() == "&Restart and apply"
    script = dialog.buttons.powershell.commands
    assert script.index("Stop-VM") < script.index("24576MB") < script.rindex("Start-")
    press(qtbot, dialog)
    says(qtbot, dialog, "The new settings were applied. WEB01 was down for 1 min 05 s.")
    assert dialog.answer.brief.rating is Rating.GOOD
    restart, change = dialog.graphs.chart.drawing.bands
    assert (restart.label, change.label) == ("Restart, down for 1 min 05 s", "Memory changed")
    assert restart.end_seconds - restart.start_seconds == pytest.approx(65)
    until(qtbot, lambda: dialog.graphs.gauge.shares.balloon_bytes > GIB)
    assert_ends_at_the_engines_values(qtbot, dialog)
    assert label_text(dialog, "trial note") == "Lowering the demand inflates the balloon."
    assert dialog.form.trial.squeeze.text() == "&Inflate balloon"
    click(qtbot, dialog, "squeeze")
    until(qtbot, lambda: dialog.graphs.gauge.shares.balloon_bytes > 3.5 * GIB)


@pytest.mark.slow
def test_higher_maximum_is_applied_while_the_vm_runs(qtbot, furnished):
    app = furnished(memory_record([dynamic_guest(0, 1000)], gigabytes=64))
    dialog = opened(qtbot, app, "VM00")
    most = named(app, "VM00").memory.settings.most_bytes
    demand(qtbot, dialog, f"{most // GIB + 1} GB")
    says(qtbot, dialog, "VM00 is short of memory")
    click_remedy(qtbot, dialog, "Raise the maximum")
    says(qtbot, dialog, "VM00 will get what it needs")
    assert dialog.form.maximum.value > most + GIB
    dialog.form.maximum.value = 2 * most
    says(qtbot, dialog, "VM00 will get what it needs")
    demand(qtbot, dialog, f"{most // GIB + 2} GB")
    assert named(app, "VM00").memory.settings.most_bytes == most, "Enter in the demand applies nothing else"
    assert main_button(dialog).text() == "&Apply"
    press(qtbot, dialog)
    says(qtbot, dialog, "VM00 has what it needs")
    assert named(app, "VM00").assigned_bytes > most + 2 * GIB
    assert dialog.isVisible()


@pytest.mark.slow(but=["running"])
@pytest.mark.parametrize("state", [VmState.RUNNING, VmState.OFF], ids=["running", "off"])
def test_day_is_shown_while_its_peak_decides_the_answer(qtbot, furnished, state):
    vm = dynamic_guest(0, state=state)
    vm = replace(vm, load=replace(vm.load, memory=LoadCurve(CurveKind.DAILY, 5.5, 5.0)))
    dialog = opened(qtbot, furnished(memory_record([vm])), "VM00")
    says(qtbot, dialog, "VM00 will be short each afternoon")
    assert dialog.answer.brief.figures_text == "10.5 GB at its peak, 8 GB maximum"
    assert not dialog.answer.brief.remarks
    day = dialog.graphs.demand_chart
    (band,) = day.drawing.bands
    assert (band.start_seconds / 3600, band.end_seconds / 3600) == pytest.approx((10, 18), abs=0.02)

    click_remedy(qtbot, dialog, "Raise the maximum to 13 GB")
    until(qtbot, day.isHidden)
    click(qtbot, dialog, "view demand")
    assert day.isVisible()
    assert not day.drawing.bands
    click(qtbot, dialog, "view demand")
    dialog.form.maximum.value = 8 * GIB
    until(qtbot, day.isVisible)

    slider = dialog.form.trial.slider
    slider.setSliderDown(True)
    slider.setValue(slider.singleStep())
    says(qtbot, dialog, "VM00 will be short at its usual load")
    slider.setSliderDown(False)
    until(qtbot, lambda: dialog.job.outlook.shown_vm.usual_demand)
    dialog.redraw()
    assert dialog.answer.brief.figures_text == "10.5 GB usual peak, 8 GB maximum"
    assert (day.isVisible(), day.style_of_chart.title) == (True, "Usual load")


@pytest.mark.slow
def test_wrong_sizes_are_explained_and_nothing_is_shut_down(qtbot, furnished):
    app = furnished(memory_record([dynamic_guest(0)], gigabytes=2))
    dialog = opened(qtbot, app, "VM00")
    form, before = dialog.form, named(app, "VM00").memory.settings
    for field, text, reason in (
        (form.maximum, "lots", "Maximum: 'lots' isn't a size"),
        (form.maximum, "24 MB", "can't be 24 MB"),
        (form.maximum, "0", "The maximum memory of VM00 can't be"),
        (form.minimum, "3 GB", "The minimum memory of VM00 can't be 3 GB because its startup memory is 1 GB"),
        (form.startup, "4 GB", "NODE1"),
    ):
        was = field.value
        enter(qtbot, field.control, text)
        says(qtbot, dialog, reason)
        assert not main_button(dialog).isEnabled()
        assert marked_fields(dialog) == [field.control.objectName()]
        field.value = was
        assert marked_fields(dialog) == []
        assert (form.draft.obstacle, form.draft.requests) == ("", ())
    demand(qtbot, dialog, "3 apples")
    assert "isn't a size" in label_text(dialog, "trial note")
    assert (named(app, "VM00").memory.settings, named(app, "VM00").state) == (before, VmState.RUNNING)


@pytest.mark.slow
def test_minimum_of_the_test_lab_is_set_and_the_restart_outlasts_the_dialog(qtbot, furnished):
    app = furnished(sample("article-lab"))
    dialog = opened(qtbot, app, "WEB01", speed=60)
    enter(qtbot, dialog.form.startup.control, "1.5 GB")
    assert dialog.form.minimum.value == 1536 * MIB, "it follows the startup memory"
    enter(qtbot, dialog.form.minimum.control, "512 MB")
    warns(qtbot, dialog, "only through WMI")
    assert "WEB01 will restart" in dialog.answer.text
    job = dialog.job
    press(qtbot, dialog)
    dialog.close()
    until(qtbot, lambda: named(app, "WEB01").assigned_bytes == 738 * MIB)
    assert named(app, "WEB01").memory.settings.least_bytes == 512 * MIB
    assert job.phase is JobPhase.DONE


@pytest.mark.slow
def test_undo_ends_a_restart(qtbot, furnished):
    app = furnished(memory_record([small_vm(0)]))
    dialog = opened(qtbot, app, "VM00", speed=1)
    dialog.form.dynamic.control.click()
    press(qtbot, dialog)
    says(qtbot, dialog, "VM00 is shutting down")
    assert_working(qtbot, dialog)
    until(qtbot, app.window.registry.actions["edit.undo"].isEnabled)
    run_command(app, "edit.undo")
    says(qtbot, dialog, "VM00 will restart")
    assert dialog.job.phase is JobPhase.DRAFTING
    assert named(app, "VM00").state is VmState.RUNNING


@pytest.mark.slow
def test_vm_that_is_off_is_changed_started_and_given_a_pattern(qtbot, furnished):
    off = dynamic_guest(0, 500, state=VmState.OFF)
    off = replace(off, memory=replace(off.memory, settings=replace(off.memory.settings, weight=1234)))
    app = furnished(memory_record([off]))
    dialog = opened(qtbot, app, "VM00", speed=100)
    says(qtbot, dialog, "VM00 is off. It will start with 1 GB.")
    dialog.form.buffer.value = 50
    press(qtbot, dialog)
    click(qtbot, dialog, "start vm")
    dialog.form.trial.pattern.value = "database"
    until(qtbot, lambda: named(app, "VM00").assigned_bytes > 4 * GIB)
    assert named(app, "VM00").memory.settings == replace(off.memory.settings, buffer_percent=50)
    assert dialog.form.trial.pattern.value == "database"


@pytest.mark.slow
def test_restart_is_reopened_and_canceled_and_the_vm_runs_as_before(qtbot, furnished):
    app = furnished(memory_record([small_vm(0)]))
    dialog = opened(qtbot, app, "VM00", speed=1)
    assert opened(qtbot, app, "VM00", speed=1) is dialog
    dialog.form.dynamic.control.click()
    press(qtbot, dialog)
    assert_working(qtbot, dialog)
    dialog.close()
    dialog = opened(qtbot, app, "VM00", speed=60)
    says(qtbot, dialog, "VM00 is shutting down")
    assert dialog.form.dynamic.value
    click(qtbot, dialog, "cancel job")
    app.bridge.session.play()
    says(qtbot, dialog, "VM00 keeps its settings")
    until(qtbot, lambda: dialog.job.phase is JobPhase.CANCELED)
    assert named(app, "VM00").is_running
    assert not named(app, "VM00").memory.settings.dynamic


@pytest.mark.slow
def test_next_change_is_typed_right_after_the_last(qtbot, furnished):
    app = furnished(memory_record([dynamic_guest(0)]))
    dialog = opened(qtbot, app, "VM00")
    for gigabytes in (24, 48):
        enter(qtbot, dialog.form.maximum.control, f"{gigabytes} GB")
        assert dialog.focusWidget() is dialog.form.maximum.control
        qtbot.keyClick(dialog.form.maximum.control, Qt.Key.Key_Return)
        until(qtbot, lambda size=gigabytes * GIB: named(app, "VM00").memory.settings.most_bytes == size)
        until(qtbot, lambda: dialog.job.phase is JobPhase.DONE)


@pytest.mark.slow
def test_paused_clock_shows_one_demand(qtbot, furnished):
    vm = dynamic_guest(0, 2000)
    vm = replace(vm, load=replace(vm.load, memory=replace(vm.load.memory, noise=0.02)))
    app = furnished(memory_record([vm]))
    dialog = opened(qtbot, app, "VM00")
    app.bridge.session.play()
    until(
        qtbot, lambda: dialog.job.times.now_seconds > 30 and app.bridge.latest.vm_memory_demand_bytes[VM] > 2015 * MIB
    )
    pause(qtbot, dialog)
    shown = format_bytes(last_value(dialog.graphs.chart, "Demand"))
    assert shown != format_bytes(2000 * MIB)
    assert dialog.form.trial.amount.text() == shown
    until(qtbot, lambda: f", {shown} demand, " in dialog.answer.text)


def select_row(dialog, vm):
    table = dialog.rows.table
    table.view.setCurrentIndex(table.model.index(table.model.keys.index(vm), 0))


@pytest.mark.slow
def test_several_vms_have_graphs_and_get_only_what_was_changed(qtbot, furnished):
    app = furnished(memory_record([small_vm(0), dynamic_guest(1), dynamic_guest(2, 9000)]))
    before = [vm.memory.settings for vm in cluster_of(app).vms.values()]
    dialog = opened_for_all(app)
    chart = dialog.graphs.chart
    assert_in_view(qtbot, dialog, chart)
    assert chart.style_of_chart.title.startswith("Memory of VM02")
    select_row(dialog, 1)
    says(qtbot, dialog, "VM02 is short of memory")
    cure = dialog.rows.table.rows()[0].cure
    assert cure.label == "Raise the maximum to 11 GB"
    assert dialog.remedy_for(dialog.brief()) is None
    cure.apply()
    until(qtbot, lambda: chart.style_of_chart.title.startswith("Memory of VM02"))
    dialog.form.weight.value = 7500
    assert dialog.job.draft.requests == (
        SetMemory(VmId(1), replace(before[1], weight=7500)),
        SetMemory(VmId(2), replace(before[2], weight=7500, maximum_bytes=11 * GIB)),
    )
    assert dialog.form.dynamic.control.checkState() is Qt.CheckState.PartiallyChecked
    dialog.form.dynamic.control.click()
    says(qtbot, dialog, "VM00 will restart")
    select_row(dialog, 0)
    press(qtbot, dialog)
    until(qtbot, lambda: dialog.job.phase is JobPhase.DONE)
    assert chart.style_of_chart.title.startswith("Memory of VM00")
    after = {(vm.state, vm.memory.settings.dynamic, vm.memory.settings.weight) for vm in cluster_of(app).vms.values()}
    assert after == {(VmState.RUNNING, True, 7500)}


@pytest.mark.slow
def test_no_vm_is_shut_down_unless_it_can_start_again(qtbot, furnished):
    app = furnished(memory_record([small_vm(0), small_vm(1)], gigabytes=12))
    dialog = opened_for_all(app)
    dialog.form.startup.value = 7 * GIB
    says(qtbot, dialog, "VM00 will restart")
    assert "VM01 is left out" in dialog.answer.brief.text
    assert dialog.answer.brief.rating is Rating.WARNING
    assert [request.vm for request in dialog.job.draft.requests] == [0]


@pytest.mark.slow
def test_field_keeps_a_minimum_that_only_the_vms_out_of_view_have(qtbot, furnished):
    app = furnished(memory_record([small_vm(0), dynamic_guest(1)]))
    minimum_bytes = cluster_of(app).vms[VmId(1)].memory.settings.least_bytes
    dialog = opened_for_all(app)
    form = dialog.form
    select_row(dialog, 0)
    assert form.minimum.value == minimum_bytes
    form.dynamic.control.click()
    assert form.minimum.control.text() == ""
    form.minimum.value = minimum_bytes
    assert form.minimum.value == minimum_bytes
    assert form.minimum.control.text()


@pytest.mark.slow
def test_only_the_refused_one_of_several_edits_is_marked(qtbot, furnished):
    dialog = opened(qtbot, furnished(memory_record([dynamic_guest(0, 500)])), "VM00")
    dialog.form.buffer.value = 30
    dialog.form.maximum.value = 768 * MIB
    says(qtbot, dialog, "can't be 768 MB")
    assert marked_fields(dialog) == ["maximum"]
    assert not dialog.answer.brief.outcome


@pytest.mark.slow
@pytest.mark.parametrize(("is_dynamic", "gigabytes"), [(True, 12), (False, 1)])
def test_restart_leads_and_the_figures_are_those_after_it(qtbot, furnished, is_dynamic, gigabytes):
    app = furnished(memory_record([small_vm(0, gigabytes=8)], gigabytes=14))
    dialog = opened(qtbot, app, "VM00")
    free_bytes = cluster_of(app).free_bytes_on(named(app, "VM00").owner)
    if is_dynamic:
        dialog.form.dynamic.control.click()
    dialog.form.startup.value = gigabytes * GIB
    until(qtbot, lambda: dialog.job.draft.restarted_vms and dialog.job.forecast.is_current)
    dialog.redraw()
    brief = dialog.answer.brief
    headline = "VM00 will restart" if is_dynamic else "VM00 will restart with too little memory"
    assert (brief.sentence, brief.rating) == (headline, Rating.WARNING)
    assert brief.remarks[0].rating is Rating.WARNING
    if not is_dynamic:
        assert [figure.value for figure in brief.figures] == ["4.8 GB", "1 GB"]
        return
    assigned, demand, free = (parse_bytes(figure.value) for figure in brief.figures)
    assert assigned == pytest.approx(gigabytes * GIB, rel=0.02)
    assert free == pytest.approx(free_bytes + 8 * GIB - assigned, abs=0.1 * GIB)
    assert demand < assigned


@pytest.mark.slow
def test_maximum_above_the_node_is_the_quiet_line_of_a_green_answer(qtbot, furnished):
    dialog = opened(qtbot, furnished(memory_record([dynamic_guest(0, 1000)], gigabytes=64)), "VM00")
    dialog.form.maximum.value = 70 * GIB
    says(qtbot, dialog, "Its maximum exceeds NODE1's memory.")
    until(qtbot, lambda: dialog.answer.brief.rating is Rating.GOOD)
    assert "all free memory" not in dialog.answer.text


@pytest.fixture
def realistic(tmp_path):
    return collected_inventories.cluster_of(realistic_inventory(), tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize(
    "case",
    [CASES[1], *(pytest.param(case, marks=pytest.mark.slow) for case in CASES if case is not CASES[1])],
    ids=str,
)
def test_answer_leads_with_the_broken_condition(qtbot, furnished, realistic, case):
    request = case.request_in(realistic)
    dialog = opened(qtbot, furnished(realistic.record()), case.vm)
    dialog.fill_form(request)
    warns(qtbot, dialog, case.words)
    assert main_button(dialog).isEnabled() is not case.is_refused
    checked = dialog.answer.brief.details[0]
    assert checked.lines[0] == "Not met"
    assert case.words in " ".join(takewhile(lambda line: line not in checked.headings, checked.lines[1:]))
    if case.fix:
        click_remedy(qtbot, dialog, case.fix)
        until(qtbot, lambda: case.words not in dialog.answer.text)


@pytest.mark.slow
def test_forecast_warns_when_the_new_size_uses_up_the_reserve(qtbot, furnished):
    app = furnished(memory_record([small_vm(number) for number in range(3)] + [small_vm(3, owner=1)], gigabytes=16))
    dialog = opened(qtbot, app, "VM00")
    dialog.form.startup.value = 6 * GIB
    assert not dialog.job.draft.problems
    until(qtbot, lambda: "fail" in dialog.answer.text)
    assert dialog.answer.brief.rating is Rating.WARNING


@pytest.mark.slow
def test_linux_vm_of_a_real_cluster_is_narrowed_and_its_runbook_does_the_same(qtbot, furnished, realistic, real):
    app = furnished(realistic.record())
    dialog = opened(qtbot, app, "WIKI", speed=60)
    until(qtbot, lambda: dialog.job.forecast.is_current)
    dialog.redraw()
    assert not dialog.answer.brief.rating.is_trouble
    dialog.answer.details.links[0].click()
    listed = dialog.answer.details.links[0].accessibleDescription().partition("What was checked\n")[2]
    assert listed.startswith("Unknown:\n•  Whether the guest's applications")
    assert listed.count("Passed") == 1
    enter(qtbot, dialog.form.startup.control, "6001 MB")
    for words in ("multiples of 2 MB", "multiple of 128 MB"):
        warns(qtbot, dialog, words)
        click_remedy(qtbot, dialog, "Round up")
    dialog.form.buffer.value = 30
    dialog.form.weight.value = 7500
    says(qtbot, dialog, "WIKI will restart")
    press(qtbot, dialog)
    until(qtbot, lambda: dialog.job.phase is JobPhase.DONE)
    pause(qtbot, dialog)
    assert named(app, "WIKI").memory.settings.startup_bytes == 6016 * MIB
    assert_runbook_matches_lab(real, app)


@pytest.mark.slow
def test_restart_waits_for_the_merge_of_an_automatic_checkpoint(qtbot, furnished):
    vm = with_automatic_checkpoint(small_vm(0), 0)
    vm = replace(vm, disks=tuple(replace(disk, file_bytes=GIB) for disk in vm.disks))
    app = furnished(memory_record([vm]))
    dialog = opened(qtbot, app, "VM00", speed=10)
    dialog.form.dynamic.control.click()
    press(qtbot, dialog)
    says(qtbot, dialog, "It will start again when its automatic checkpoint is merged.")
    says(qtbot, dialog, "The new settings were applied.")
    assert named(app, "VM00").snapshots == ()
