"""Viewing, changing and ignoring affinity rules and the start order in the window."""

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, GroupSet, StartupSetting
from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.gui.details.properties import properties
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.settings.cluster_pages.rule_pages import AffinityRulesPage
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.shell.application import Application
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.clusters.small_cluster import small_record
from tests.harness.window.lockstep import finish_deferred_work
from tests.harness.window.user_actions import (
    cluster_of,
    is_accepted,
    main_button,
    open_settings,
    press,
    visible_widget,
)

pytestmark = pytest.mark.slow

SAMPLE = "todays-business"


def _rule(app: Application, page_id: str, title: str, *vms: VmId) -> SettingsPage:
    """Open the rules in the Settings of VMs or of the cluster, and select one."""
    page = open_settings(app, page_id, *(tuple(map(vm_ref, vms)) or (Ref(Kind.CLUSTER),)))
    page.picker.control.setCurrentText(title)
    finish_deferred_work()
    assert page.picker.control.currentText() == title
    return page


def test_rules_and_start_order_are_seen_changed_and_ignored(qtbot: QtBot, app: Application) -> None:
    first, second = VmId(0), VmId(1)
    page = _rule(app, "affinity", "New rule", first, second)
    page["rule name"].value, page["rule type"].value = "Apart", AffinityKind.DIFFERENT_NODE
    page["rule volumes"].value = (VolumeId(1),)
    qtbot.waitUntil(lambda: main_button(page).isEnabled())
    press(qtbot, page)
    qtbot.waitUntil(lambda: bool(cluster_of(app).affinity.rules))
    rule = AffinityRule("Apart", AffinityKind.DIFFERENT_NODE, (first, second), (VolumeId(1),))
    assert cluster_of(app).affinity.rules == (rule,)
    view = app.window.context.cluster_view
    assert view is not None
    general = dict(properties(view, Ref(Kind.VOLUME, 1))[0][1])
    assert general["Affinity rule"] == "Apart. On different nodes: DC01, DC02 and the coordinator of Volume2"

    page = open_settings(app, "affinity", vm_ref(second))
    assert page.picker.value == "Apart", "it begins with the VM's rule"
    assert page.window().rows.line("affinity") == "Apart"
    assert not main_button(page).isEnabled()
    page["rule volumes"].value = ()
    qtbot.waitUntil(lambda: main_button(page).isEnabled())
    press(qtbot, page)
    qtbot.waitUntil(lambda: not cluster_of(app).affinity.rules[0].volumes)

    for name, vm in (("Base", first), ("Web", second)):
        page = _rule(app, "start-order", "New set")
        page["set name"].value, page["set vms"].value = name, (vm,)
        if name == "Web":
            page["sets before"].value, page["set startup"].value = ("Base",), StartupSetting.ONLINE
            page["set delay"].value = 60.0
        qtbot.waitUntil(main_button(page).isEnabled)
        press(qtbot, page)
        qtbot.waitUntil(lambda name=name: cluster_of(app).group_sets.named(name) is not None)
    assert cluster_of(app).group_sets.sets[1] == GroupSet("Web", (second,), ("Base",), StartupSetting.ONLINE, 0, 60.0)
    told = dict(properties(view, Ref(Kind.CLUSTER, 0)))
    assert told["Affinity rules"][0][0] == "Apart"
    assert told["Start order"][1][1].endswith("The next sets start 1 min after all its VMs are running.")
    page = _rule(app, "start-order", "Base")
    page["delete"].value = True
    assert not page.picker.isEnabled(), "another set would discard the change"
    press(qtbot, page)
    qtbot.waitUntil(lambda: len(cluster_of(app).group_sets.sets) == 1)

    page = _rule(app, "affinity", "New rule", second)
    page["rule volumes"].value = (cluster_of(app).vms[second].disks[0].volume,)
    press(qtbot, page)
    qtbot.waitUntil(lambda: len(cluster_of(app).affinity.rules) == 2)
    assert cluster_of(app).affinity.rules[1].volumes == (cluster_of(app).vms[second].disks[0].volume,)

    target = cluster_of(app).vms[second].owner
    app.window.context.window.ask_migration((first,), TaskKind.LIVE_MIGRATION, target)
    dialog = visible_widget(app, MigrateDialog)
    qtbot.waitUntil(lambda: bool(dialog.job.draft.plans))
    assert not dialog.buttons.main.isEnabled()
    assert "ignore affinity rules for this move" in str(dialog.job.draft.plans[dialog.job.shown_vm].problems[0])
    dialog.page.form["ignore rules"].value = True
    qtbot.waitUntil(lambda: is_accepted(dialog))
    request = dialog.job.draft.plans[dialog.job.shown_vm].request
    assert isinstance(request, LiveMigrate)
    assert (request.to, request.ignore_affinity_rules) == (target, True)
    dialog.close()


def test_rules_that_were_not_read_are_not_called_none() -> None:
    cluster = Cluster(small_record())
    assert AffinityRulesPage.summary(cluster, cluster) == "None"
    cluster.put(FactGaps((FactGap(Topic.AFFINITY_RULES, GapCause.NOT_ASKED),)))
    assert AffinityRulesPage.summary(cluster, cluster) == "Not read"
