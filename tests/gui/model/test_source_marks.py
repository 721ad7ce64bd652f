"""The tag beside a figure says what `source_of` says."""

from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.vms import UnreadMemory
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.sources import inputs_of
from hvgui.exchange.building.samples import sample
from hvgui.gui.model.labels.sources import mark_of
from tests.harness.inventories.read_in_full import full_inventory, imported


def test_every_guess_of_a_vm_and_of_its_clone_has_a_tag(tmp_path: Path) -> None:
    lab = imported(full_inventory(), tmp_path)
    lab.ask("clone-vm", vm="IDLE", name="IDLE2", volume="Volume1")
    lab.run_until_idle()
    cluster = lab.world.cluster
    clone = cluster.vms[lab.vms["IDLE2"].id]
    for vm in (cluster.vms[lab.vms["IDLE"].id], clone):
        guessed = [what for what in inputs_of(vm) if source_of(cluster, what, vm).is_guess]
        assert Input.CLIENTS in guessed
        for what in guessed:
            assert mark_of(cluster, what, vm).source is source_of(cluster, what, vm), what
    assert mark_of(cluster, Input.VM_MEMORY, clone) is None


def test_without_an_inventory_only_assumed_figures_have_a_tag() -> None:
    cluster = Cluster(sample("article-lab"))
    vm = next(iter(cluster.vms.values()))
    assert mark_of(cluster, Input.VM_MEMORY, vm) is None
    mark = mark_of(cluster, Input.VM_MEMORY, replace(vm, unread_memory=UnreadMemory.TABLE))
    assert (mark.source, mark.opens) == (Source.ASSUMED, True)
