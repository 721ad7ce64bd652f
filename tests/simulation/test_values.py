"""What a lab returns can be used as programs do: in JSON and CSV, sorted, pickled and copied."""

import copy
import csv
import io
import json
import pickle
from collections.abc import Callable
from typing import Any

import msgspec
import numpy as np
import pytest

from hvgui import Lab, RefusedError, WrongRequestError
from hvgui.cluster.records.nodes import Node
from hvgui.engine.saving.saved_world import record_of, snapshot

LISTS = ("vms", "nodes", "volumes", "networks", "switches", "sans", "drives", "events")


def pickled(value: Any) -> Any:
    return pickle.loads(pickle.dumps(value))  # noqa: S301  our own bytes


COPIES = pytest.mark.parametrize("copied", [pickled, copy.copy, copy.deepcopy])


@pytest.fixture(scope="module")
def lab() -> Lab:
    """A lab with a pool in the middle of a drain, with samples that haven't been taken yet."""
    lab = Lab.new(nodes=3, vms=6, storage="direct", seed=7)
    lab.ask("start-chaos", faults_per_hour=30, kinds=["link"])
    lab.run(minutes=2)
    lab.drain("NODE3")
    lab.run(seconds=1)
    return lab


@pytest.mark.parametrize("copied", [pickled, copy.deepcopy])
def test_copy_of_a_lab_has_its_past_and_its_future(lab: Lab, copied: Callable[[Lab], Lab]) -> None:
    first, second = lab.fork(), copied(lab)
    for each in (first, second):
        each.crash("NODE1")
        each.run(minutes=2)
    assert list(first.events) == list(second.events)
    assert [task.record for task in first.tasks] == [task.record for task in second.tasks] != []
    assert record_of(snapshot(first.world)) == record_of(snapshot(second.world))
    assert np.array_equal(first.figures.node("NODE2")["cpu_share"], second.figures.node("NODE2")["cpu_share"])
    assert lab.nodes["NODE1"].is_up


@COPIES
@pytest.mark.parametrize("name", LISTS)
def test_copy_of_a_record_is_equal_and_has_all_attributes(lab: Lab, name: str, copied: Callable[[Any], Any]) -> None:
    records = getattr(lab, name)
    record, twin = records[-1], copied(records[-1])
    assert (twin, hash(twin), repr(twin)) == (record, hash(record), repr(record))
    public = [key for key in dir(record) if not key.startswith("_") and not callable(getattr(record, key))]
    assert [repr(getattr(twin, key)) for key in public] == [repr(getattr(record, key)) for key in public]
    assert list(copied(records)) == list(records)
    assert repr(copied(records)[1:]) == repr(records[1:])


@COPIES
def test_copies_keep_their_links(lab: Lab, copied: Callable[[Any], Any]) -> None:
    assert copied(lab.volumes[1]).coordinator.name == copied(lab.volumes[1].coordinator).name == "NODE2"
    assert copied(lab.vms)[lab.vms[0].name].node == lab.vms[0].node
    assert copied(lab.pool).repair == lab.pool.repair
    assert repr(copied(lab.tasks)) == repr(lab.tasks)


@pytest.mark.slow
def test_answers_and_plans_can_be_pickled() -> None:
    lab = Lab.new(nodes=2, vms=1)
    plan = lab.plan_maintenance(start="00:01", seeds=1, watch=lambda *_: True)
    answers = (lab.assess(), lab.forecast("save", vm=lab.vms[0]), lab.what_if(), lab.balance_plan(), lab.validate())
    for answer in (*answers, plan, plan.findings, lab.figures):
        assert repr(pickled(answer)) == repr(answer)
    assert [node.result for node in lab.rehearse(pickled(plan))] == ["done", "done"]


@pytest.mark.parametrize("to", ["NODE9", "NODE1", 5])
def test_error_of_a_worker_process_arrives_whole(lab: Lab, to: Any) -> None:
    with pytest.raises((RefusedError, WrongRequestError)) as caught:
        lab.fork().live_migrate(lab.vms_on("NODE1")[0], to)
    arrived = pickled(caught.value)
    assert (type(arrived), str(arrived), vars(arrived)) == (caught.type, str(caught.value), vars(caught.value))


@pytest.mark.parametrize(("name", "field"), [("volumes", "coordinator"), ("drives", "node")])
def test_node_of_a_record_is_a_number(lab: Lab, name: str, field: str) -> None:
    records = getattr(lab, name)
    nodes = [getattr(record, field) for record in records]
    numbers = [int(node.name.removeprefix("NODE")) - 1 for node in nodes]
    text = io.StringIO()
    csv.writer(text).writerow(nodes)
    assert text.getvalue().strip() == ",".join(map(str, numbers))
    assert json.dumps([nodes, dict.fromkeys(nodes)]) == json.dumps([numbers, dict.fromkeys(numbers)])
    assert [record[field] for record in json.loads(msgspec.json.encode(list(records)))] == numbers
    assert (sorted(nodes, reverse=True), set(nodes)) == (sorted(numbers, reverse=True), set(numbers))
    assert all(nodes) and 0 in numbers
    assert (f"{nodes[0]:03d}", nodes[0] + 1, np.array(nodes).dtype.kind) == ("000", 1, "i")
    assert getattr(msgspec.structs.replace(records[0], **{field: 2}), field) == 2


def test_coordinator_is_the_node_too(lab: Lab) -> None:
    coordinator, node = lab.volumes[1].coordinator, lab.nodes["NODE2"]
    assert isinstance(coordinator, Node) and isinstance(coordinator, int)
    assert coordinator == node == coordinator == "NODE2"
    assert coordinator == lab.world.cluster.nodes[coordinator] == coordinator
    assert coordinator not in ("NODE1", 0, lab.nodes[0], lab.volumes[0].coordinator)
    assert (coordinator.state, coordinator.memory_bytes) == (node.state, node.memory_bytes)
    assert list(lab.vms_on(coordinator)) == list(lab.vms_on("NODE2"))
    trial = lab.fork()
    trial.crash(coordinator)
    assert not trial.nodes[coordinator].has_power


def test_coordinator_finds_its_node_when_an_earlier_one_is_gone() -> None:
    lab = Lab.new(nodes=3, vms=0)
    lab.drain("NODE1")
    lab.run(minutes=1)
    lab.ask("evict-node", node="NODE1")
    lab.run(minutes=1)
    lab.ask("remove-server", node="NODE1")
    lab.run_until_idle()
    assert len(lab.nodes) == 2
    assert [lab.nodes[volume.coordinator].name for volume in lab.volumes] == [
        volume.coordinator.name for volume in lab.volumes
    ]


def test_records_are_equal_to_those_of_the_engine(lab: Lab) -> None:
    record = lab.world.cluster.record()
    for ours, engines in ((lab.vms, record.vms), (lab.volumes, record.volumes), (lab.drives, record.pool.drives)):
        assert tuple(ours) == engines == tuple(ours)
        assert ours[0] != engines[1]
        assert msgspec.to_builtins(list(ours)) == msgspec.to_builtins(list(engines))
    assert set(lab.volumes) == set(record.volumes)


def test_vms_can_be_sorted_and_listed_by_their_node(lab: Lab) -> None:
    nodes = [str(vm.node) for vm in sorted(lab.vms, key=lambda vm: vm.node)]
    assert nodes == sorted(vm.node.name for vm in lab.vms)


def test_records_print_in_one_short_line(lab: Lab) -> None:
    assert repr(lab.drives[0]) == "<NODE1 drive 1: ok, 3.49 TB SSD, capacity>"
    assert repr(lab.nodes[0]) == "<Node NODE1: up, 256 GB>"
    for record in (lab.vms[0], lab.vms[0].node, lab.volumes[0], lab.volumes[0].coordinator, lab.pool):
        assert len(repr(record)) < 100
