"""The pages of a half-read cluster claim only what is known, and a reading that fills its gaps says so."""

import json

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.engine.new_world import new_world
from hvgui.gui.details.failure_forecast import node_forecast_of
from hvgui.gui.details.properties import properties
from hvgui.gui.details.state_line import state_line
from hvgui.gui.details.status import calm
from hvgui.gui.details.tiles import tiles
from hvgui.gui.features.new_lab.import_cluster import ChangesPage, ClusterReading
from hvgui.gui.model.labels.failover import heartbeat_sentence
from hvgui.gui.model.labels.sources import mark_of
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.widgets.form_dialog import FormDialog
from hvgui.lab.what_if.trial import run_trial
from hvgui.requests.vms.import_and_clone import CloneVm, cloned
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.inventories.barely_read import barely_read, barely_read_record
from tests.harness.window.user_actions import label_text

pytestmark = pytest.mark.slow


def _without_third_node(folder):
    inventory = barely_read()
    del inventory["hosts"][2], inventory["vms"][-1]
    inventory["problems"] = [{"where": "HV3", "message": "Access is denied."}]
    return barely_read_record(folder, inventory)


def test_unread_node_has_no_settings_or_traffic_as_facts(qtbot, furnished, tmp_path):
    app = furnished(_without_third_node(tmp_path))
    view = app.window.context.cluster_view
    nodes = {node.name: node_ref(node.id) for node in view.cluster.nodes.values()}
    for name, is_unread in (("HV1", False), ("HV3", True)):
        rows = {caption: value for _, section in properties(view, nodes[name]) for caption, value in section}
        for caption in ("Hardware virtualization", "Misconfiguration", "Simultaneous live migrations"):
            assert rows[caption].endswith("(assumed)") is is_unread
    qtbot.waitUntil(lambda: tiles(view, nodes["HV1"])[-1].figure != "–")
    assert [tile.figure for tile in tiles(view, nodes["HV3"])[-2:]] == ["–", "–"]


def test_unread_heartbeat_settings_are_marked(tmp_path):
    assert heartbeat_sentence(Cluster(barely_read_record(tmp_path))).endswith("(assumed).")
    assert "assumed" not in heartbeat_sentence(Cluster(small_record((small_vm(0, 0),), 2)))


def test_nothing_of_a_copy_counts_as_entered_until_it_is_changed(tmp_path):
    cluster = Cluster(barely_read_record(tmp_path))
    original = next(iter(cluster.vms.values()))
    copy = cloned(cluster, CloneVm(original.id, "COPY", "00000000-0000-0000-0000-00000000000c"))
    copy = replace(copy, id=cluster.last_vm_id + 1)
    for what in (Input.MEMORY_DEMAND, Input.DISK_LOAD):
        assert source_of(cluster, what, copy).is_guess
        assert mark_of(cluster, what, copy).source is source_of(cluster, what, original)
    assert mark_of(cluster, Input.VM_PROCESSORS, copy) is None
    assert mark_of(cluster, Input.VM_PROCESSORS, replace(copy, vcpus=1)).source is Source.ENTERED


def test_reading_that_only_fills_a_gap_gives_a_reason_for_a_new_lab(qtbot, tmp_path):
    inventory = barely_read()
    del inventory["vms"][0]["HardDrives"][0]["Size"]
    lab = barely_read_record(tmp_path, inventory)
    path = tmp_path / "newer.json"
    for newer, verdict, names in (
        (inventory, "Nothing has changed", []),
        (barely_read(), "Facts that this lab lacks are now known", ["DC01"]),
    ):
        path.write_text(json.dumps(newer | {"collected": "2026-03-03T10:00:00Z"}), encoding="utf-8")
        reading = ClusterReading(path, collected=path, lab=lab)
        reading.work(lambda *_: None)
        page = ChangesPage(lab.name, reading.compared.comparison, reading.compared.now_known)
        dialog = FormDialog(page, None)
        qtbot.addWidget(dialog)
        assert label_text(dialog, "verdict").startswith(verdict)
        assert [page.list.topLevelItem(row).text(1) for row in range(page.list.topLevelItemCount())] == names


def test_share_is_on_no_san(furnished, tmp_path):
    record = barely_read_record(tmp_path)
    share = replace(record.volumes[0], share=r"\\fs1\vms")
    app = furnished(replace(record, volumes=(share, *record.volumes[1:])))
    line = state_line(app.window.context.cluster_view, Ref(Kind.VOLUME, share.id))
    assert r"\\fs1\vms, an SMB share of 1.17 TB." in line


def test_status_keeps_the_spelling_of_a_name():
    assert calm("fs1-vms has room").words == "fs1-vms has room."


def test_unknown_failure_is_said_once(tmp_path):
    world = new_world(_without_third_node(tmp_path), 3)
    node = next(node for node in world.cluster.nodes.values() if node.name == "HV3")
    card = node_forecast_of(world.cluster, run_trial(world, WhatIfCase(WhatIfKind.CRASH, (node.id,))))
    assert card.verdict == "If HV3 fails: unknown"
    assert card.why.startswith("Reason: HV3 couldn't be read")
