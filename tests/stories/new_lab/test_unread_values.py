"""The pages and Settings of an imported cluster say which of their values weren't read."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting
from hvgui.cluster.records.vm_settings import Scheduling
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.rules.knowledge.facts import unread_names
from hvgui.exchange.inventory.format.properties import properties as inventory_properties
from hvgui.exchange.inventory.gaps_and_faults.gap_search import OPTIONAL_PROPERTIES
from hvgui.gui.details.properties import properties
from hvgui.gui.details.unread_rows import FACTS_OF_ROWS
from hvgui.gui.features.vms.import_export.new_vm_form import NewVmForm
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.space.volume_chooser import VolumeChooser
from hvgui.lab.running.session import Session
from hvgui.requests.core.entered_values import (
    ENTERABLE,
    is_assumed,
)
from hvgui.requests.core.powershell import NOTHING
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.failover.resiliency import SetResiliency
from hvgui.simulation import Lab
from tests.harness.inventories.barely_read import barely_read, barely_read_record
from tests.harness.inventories.read_in_full import imported
from tests.harness.inventories.two_worlds import unread_node
from tests.harness.window.user_actions import (
    answer_text,
    is_accepted,
    label_text,
    open_settings,
    run_command,
    select_object,
    visible_widget,
)

pytestmark = pytest.mark.slow


def _rows(app, ref):
    sections = properties(app.window.context.cluster_view, ref)
    return {caption: value for _, rows in sections for caption, value in rows}


@pytest.mark.checklist
def test_every_optional_setting_has_properties_of_the_format():
    assert OPTIONAL_PROPERTIES.keys() == set(OptionalSetting), (
        "Say in OPTIONAL_PROPERTIES which properties of an inventory the setting is read from."
    )
    assert {path for paths in OPTIONAL_PROPERTIES.values() for path in paths} <= inventory_properties().keys()


def test_setting_that_was_changed_is_no_longer_called_unread(tmp_path):
    cluster = Cluster(barely_read_record(tmp_path))
    vm = next(iter(cluster.vms.values()))
    facts = (OptionalSetting.RESOURCE_CONTROL, OptionalSetting.PRIORITY)
    assert unread_names(cluster, facts, vm) == ["the resource control", "the priority"]
    assert unread_names(cluster, facts, replace(vm, scheduling=Scheduling(limit_percent=10))) == ["the priority"]
    assert unread_names(cluster, (OptionalSetting.RESILIENCY,), cluster)
    cluster.put(replace(cluster.resiliency, quarantine_threshold=5))
    assert not unread_names(cluster, (OptionalSetting.RESILIENCY,), cluster)


def test_setting_that_was_set_back_to_its_default_stays_entered(tmp_path):
    Session.new(barely_read_record(tmp_path), path=tmp_path / "barely.hvlab").close()
    lab = Lab.open(tmp_path / "barely.hvlab")
    cluster = lab.world.cluster
    vm, other = list(cluster.vms.values())[:2]
    usual = cluster.resiliency
    for priority in (Priority.HIGH, Priority.MEDIUM):
        lab.ask(SetFailoverPolicy(vm=vm.id, policy=vm.failover, priority=priority))
    for resiliency in (replace(usual, quarantine_threshold=5), usual):
        lab.ask(SetResiliency(resiliency))
    facts = (OptionalSetting.PRIORITY, OptionalSetting.FAILBACK)
    assert unread_names(cluster, facts, cluster.vms[vm.id]) == ["the failback"]
    assert unread_names(cluster, facts, other) == ["the priority", "the failback"]
    facts = (OptionalSetting.RESILIENCY, OptionalSetting.BALANCER)
    assert unread_names(cluster, facts, cluster) == ["the automatic balancing"]


def test_properties_that_were_not_read_say_so(furnished, tmp_path):
    inventory = barely_read()
    inventory["groups"][0]["Priority"] = 3000
    inventory["vms"][0]["DvdDrives"] = []
    app = furnished(barely_read_record(tmp_path, inventory))
    vms = {vm.name: vm_ref(vm.id) for vm in app.bridge.cluster.vms.values()}
    for kind, facts in FACTS_OF_ROWS.items():
        rows = _rows(app, vms["SQL01"] if kind is Kind.VM else Ref(kind))
        assert [caption for caption in facts if "(assumed)" not in rows[caption]] == []
    assert _rows(app, vms["DC01"])["Priority"] == "High"
    assert _rows(app, Ref(Kind.NODE))["SAN"] == "4.8 Gbit/s (assumed)"
    assert not open_settings(app, "dvd", vms["DC01"]).unread_facts()
    assert label_text(open_settings(app, "dvd", vms["SQL01"]), "not read").startswith("Not read: the DVD drives.")


@pytest.mark.parametrize(
    ("kind", "page", "name"),
    [
        (Kind.NODE, "paths", "the speed of the paths"),
        (Kind.VOLUME, "access", "whether each node has direct access"),
        (Kind.VM, "failover", "the failback"),
        (Kind.CLUSTER, "balancing", "the automatic balancing"),
    ],
)
def test_settings_name_what_was_not_read(furnished, tmp_path, kind, page, name):
    app = furnished(barely_read_record(tmp_path))
    opened = open_settings(app, page, Ref(kind))
    assert name in label_text(opened, "not read")
    if page in ("paths", "balancing"):
        assert opened.window().rows.line(page) == "Not read"


@pytest.mark.parametrize("command", ["vm.move-storage", "vm.export", "file.import-vm"])
def test_copy_of_an_unread_file_has_a_range_of_size_and_time(qtbot, furnished, tmp_path, command):
    app = furnished(barely_read_record(tmp_path))
    select_object(app, next(vm_ref(vm.id) for vm in app.bridge.cluster.vms.values() if vm.name == "WEB02"))
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    longest = "3 h" if command == "file.import-vm" else "90 min"  # A copy is exported, and then imported.
    qtbot.waitUntil(lambda: f" to {longest}" in dialog.guess.explanation.text())
    qtbot.waitUntil(lambda: "up to 120 GB" in answer_text(dialog))
    for chooser in dialog.findChildren(VolumeChooser):
        assert all(option.may_need_more for option in chooser.options)


def test_selecting_the_assumed_priority_is_a_change(furnished, tmp_path):
    inventory = barely_read()
    inventory["groups"][0]["Priority"] = 2000
    app = furnished(barely_read_record(tmp_path, inventory))
    cluster = app.window.context.cluster
    vms = {vm.name: vm_ref(vm.id) for vm in cluster.vms.values()}
    for name, expected in (("DC01", []), ("SQL01", [["$role.Priority = 2000"]])):
        page = open_settings(app, "failover", vms[name])
        box = page.priority.field.control
        box.activated.emit(box.currentIndex())
        assert [request.statements(cluster).splitlines()[1:] for request in page.requests()] == expected
        page.saved()


@pytest.mark.parametrize("kind", [Kind.CLUSTER, Kind.VM])
def test_every_page_writes_an_assumed_value_that_is_entered(furnished, tmp_path, kind):
    app = furnished(barely_read_record(tmp_path))
    cluster = app.window.context.cluster
    window = open_settings(app, "failover" if kind is Kind.VM else "balancing", Ref(kind)).window()
    # These are lists of things, and not values.
    lists = {OptionalSetting.DVD_DRIVES, OptionalSetting.DEVICES, OptionalSetting.VERSION}
    for page_id in window.listed:
        page = open_settings(app, page_id, Ref(kind))
        assert not page.changes()
        covered = set()
        for setting in page.settings:
            if setting.field.control.isEnabled() and is_assumed(cluster, setting.key, page.first):
                setting.field.changed.emit()
                (request,) = page.requests()
                assert request.statements(cluster) != NOTHING, setting.key
                page.saved()
            if setting.key:
                covered.update(ENTERABLE[setting.key].facts)
        assert set(page.facts) & set(OptionalSetting) <= covered | lists, page_id


def test_new_vm_of_a_real_cluster_gets_a_blank_disk(furnished, tmp_path):
    app = furnished(barely_read_record(tmp_path))
    run_command(app, "new-vm.create")
    assert visible_widget(app, NewVmForm).request().installed_bytes == 0


def test_dynamic_memory_sends_an_assumed_buffer_that_is_entered(qtbot, furnished, tmp_path):
    inventory = barely_read()
    inventory["vms"][0].update(DynamicMemoryEnabled=True, MemoryMinimum=2**30, MemoryMaximum=2**33)
    app = furnished(barely_read_record(tmp_path, inventory))
    select_object(app, Ref(Kind.VM))
    run_command(app, "vm.memory")
    dialog = visible_widget(app, JobDialog)
    for percent in (25, 20):
        dialog.form.buffer.value = percent
    qtbot.waitUntil(lambda: is_accepted(dialog))
    (request,) = dialog.job.draft.wanted
    assert request.statements(app.window.context.cluster).endswith("Set-VMMemory -Buffer 20")


def test_settings_of_the_nodes_that_were_read_stay_known(furnished, tmp_path):
    app = furnished(imported(unread_node(), tmp_path).world.cluster.record())
    page = open_settings(app, "migration", Ref(Kind.CLUSTER))
    assert not page.is_wholly_unread(page.cluster, page.cluster)
    assert page.unread_facts() == ["the live migration settings of ELM"]
