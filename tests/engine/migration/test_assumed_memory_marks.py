"""A migration's messages only ask about the VMs whose memory may be assumed, and have the same marks."""

from pathlib import Path

import pytest

from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.procedures.migration import live_migration
from hvgui.engine.state.world import Recorder
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.inventories.collected_inventories import cluster_of
from tests.harness.inventories.two_worlds import unread_vm_sizes


def test_messages_are_the_same_if_every_vm_is_asked_about(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    start = new_world(cluster_of(unread_vm_sizes(), tmp_path).record(), 1)
    web = next(vm for vm in start.cluster.vms.values() if vm.name == "WEB")

    def messages_with(candidates_for) -> list[str]:
        monkeypatch.setattr(live_migration, "candidates_for", candidates_for)
        world, recorder = start.fork(), Recorder()
        run.apply(world, DrainNode(web.owner), recorder)
        run.advance_to(world, 30 * MINUTE_NS, recorder)
        return [event.message for event in recorder.events]

    messages = messages_with(live_migration.candidates_for)

    assert messages == messages_with(lambda cluster, _: cluster.vms)
    assert messages != messages_with(lambda *_: ()), "WEB's have a mark"
