"""The answer before a failure names everything that doesn't run afterward."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import Priority, UnreadMemory
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Statement
from hvgui.cluster.results.brief import NO_SUBJECT, Brief, Remark, brief_of, varied
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.new_world import new_world
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.importing.inventory import import_inventory
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.engine_world import guest, lab_record

_NOVEMBER = Path(__file__).parents[3] / "data" / "inventories" / "november.json"


def _brief(record: ClusterRecord, node: int = 0) -> Brief:
    brief = forecast(new_world(record, 1), CrashNode(NodeId(node))).brief
    assert brief is not None
    return brief


@pytest.mark.slow(but=["HV05-EXCH02-but EXCH02 will be stopped to make room."])
@pytest.mark.parametrize(
    ("node", "offline", "words"),
    [
        ("HV04", "APP07", "APP07 will stay offline. 27 other VMs will run again after"),
        ("HV05", "EXCH02", "but EXCH02 will be stopped to make room."),
    ],
)
def test_sentence_names_the_vm_that_does_not_run_again(node: str, offline: str, words: str) -> None:
    world = new_world(import_inventory(_NOVEMBER).record, 1)
    failing = next(found.id for found in world.cluster.nodes.values() if found.name == node)
    found = forecast(world, CrashNode(failing))
    assert found.brief is not None and found.aftermath is not None
    assert words in found.brief.sentence
    assert found.brief.rating is Rating.BAD
    assert [world.cluster.vms[vm].name for vm in found.aftermath.offline] == [offline]
    ran = {vm for vm in world.cluster.vms_on(failing) if world.cluster.vms[vm].is_running}
    assert ran <= {*found.aftermath.targets, *found.aftermath.offline}
    assert failing not in found.aftermath.targets.values()


def test_vm_that_is_not_clustered_counts_as_offline() -> None:
    alone = replace(small_vm(1, 0), highly_available=False)
    brief = _brief(small_record((small_vm(0, 0), alone), 3))
    assert brief.sentence.startswith(f"{alone.name} will stay offline. 1 other VM will run again")
    assert "isn't clustered" in brief.remarks[0].text


def test_assumed_memory_makes_the_sentence_conditional() -> None:
    vm = small_vm(0, 0)
    assert _brief(small_record((vm,), 3)).sentence.endswith("None stays offline.")
    brief = _brief(small_record((replace(vm, unread_memory=UnreadMemory.INVENTORY),), 3))
    assert brief.sentence.startswith("If the assumed values are right")
    assert brief.rating is Rating.UNKNOWN


def test_sentence_has_the_rating_of_its_worst_remark_but_not_of_a_note() -> None:
    note, bad = Remark.note("A note."), Remark(Rating.BAD, "Bad.", "", NO_SUBJECT)
    assert brief_of("Fine.", Rating.GOOD, (note,)).rating is Rating.GOOD
    assert brief_of("Fine.", Rating.GOOD, (note, bad)) == Brief(bad.text, Rating.BAD, (note,), outcome="Fine.")


def test_many_overloads_do_not_hide_a_broken_rule() -> None:
    overloads = [
        Statement(Aspect.MEMORY, Rating.WARNING, "", "", forecast="", subject=WHOLE_CLUSTER, amount=share)
        for share in (1, 3, 2)
    ]
    rule = Statement(Aspect.RULES, Rating.WARNING, "", "", forecast="", subject=WHOLE_CLUSTER)
    assert varied((*overloads, rule)) == [overloads[1], rule, overloads[2], overloads[0]]


def test_sentence_also_counts_the_vms_that_are_stopped_to_make_room() -> None:
    vms = (
        replace(guest(0, 0, 16), priority=Priority.HIGH),
        replace(guest(1, 0, 2), highly_available=False),
        replace(guest(2, 1, 20), priority=Priority.LOW),
    )
    sentence = _brief(lab_record(*vms, profile=PROFILES["2012 R2"])).sentence
    assert sentence.startswith(f"{vms[1].name} will stay offline, and so will 1 VM stopped to make room. 1 other VM")
