"""Every argument of `Lab` is converted or refused where it enters, and what was accepted can be saved."""

import datetime
import inspect
from decimal import Decimal
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui import Lab, RefusedError, WrongArgumentError, WrongRequestError
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.engine.saving.saved_world import record_of, snapshot
from hvgui.lab.file.autosave import create_lab_file
from hvgui.lab.messages.errors import LabError
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.simulation.maintenance import MaintenanceOptions, choices_of

METHODS = [name for name in dir(Lab) if not name.startswith("_") and callable(getattr(Lab, name))]
NEVER_VALID = (object(), 1j, [[object()]], Decimal("sNaN"))


@pytest.fixture(scope="module")
def base() -> Lab:
    return Lab.new(nodes=2, vms=2)


@pytest.fixture
def lab(base: Lab) -> Lab:
    return base.fork()


def state(lab: Lab) -> object:
    return record_of(snapshot(lab.world))


def reopened(lab: Lab, folder: Path) -> Lab:
    lab.save(folder / "saved.hvlab", force=True)
    return Lab.open(folder / "saved.hvlab")


@pytest.mark.parametrize("name", METHODS)
def test_every_argument_refuses_a_value_of_no_use(lab: Lab, name: str, tmp_path: Path) -> None:
    method, before = getattr(lab, name), state(lab)
    parameters = [one for one in inspect.signature(method).parameters.values() if one.kind is not one.VAR_KEYWORD]
    valid = {"vm": "WEB0001", "to": "NODE2", "node": "NODE1", "name": "article-lab", "network": "Client", "drive": 1}
    valid |= {"snapshot": "a", "speed": "1 Gbit/s", "size": "1 GB", "path": tmp_path / "a.hvlab"}
    needed = {one.name: valid.get(one.name) for one in parameters if one.default is one.empty}
    keys = [one.name for one in parameters]
    keys += MaintenanceOptions.__annotations__ if name == "plan_maintenance" else ()
    for key in keys:
        for value in NEVER_VALID:
            with pytest.raises(WrongRequestError, match=r"'\w+'"):
                method(value) if key == "tests" else method(**needed | {key: value})
    assert (state(lab), list(tmp_path.iterdir())) == (before, [])


@pytest.mark.parametrize(
    ("call", "said"),
    [
        (lambda lab: lab.plan_maintenance(move_back="no"), "Can't use 'no' for 'move_back'. Use True or False."),
        (lambda lab: lab.plan_maintenance(start=22), "Can't use 22 for 'start'. Use a time of day as text"),
        (lambda lab: lab.plan_maintenance(at_once=1.5), "Can't use 1.5 for 'at_once'. Use a whole number."),
        (lambda lab: lab.plan_maintenance(install_minutes="12"), "Use a number."),
        (lambda lab: lab.plan_maintenance(moveback=False), "A plan has no option 'moveback'."),
        (lambda lab: lab.what_if(crashes_only="no"), "Use True or False."),
        (lambda lab: lab.what_if(nodes=0), "Use 1 or more."),
        (lambda lab: lab.what_if(processes=-1), "Use 0 or more."),
        (lambda lab: lab.run(hours=-1), "Can't let -3600 seconds pass."),
        (lambda lab: lab.run_until(datetime.datetime.fromisoformat("2026-11-28 22:00")), "this lab has no dates"),
        (lambda lab: lab.run_until_idle(float("nan")), "Use 0 or more."),
        (lambda lab: lab.fork(seed="7"), "Use a whole number."),
        (lambda lab: lab.take_snapshot("WEB0001", "\ud800"), "without surrogate characters"),
        (lambda lab: lab.save(""), "Use the path of a file."),
        (lambda lab: lab.save("a\0.hvlab"), "Use the path of a file."),
        (lambda lab: lab.ask(SetMigrationSettings(simultaneous=2.5)), "simultaneous"),  # type: ignore[arg-type]
        (lambda lab: Lab.new(vms=-1), "Use 0 or more."),
        (lambda lab: Lab.new(nodes=True), "Use a whole number."),
        (lambda lab: Lab.new(memory="much"), "Use a size such as"),
        (lambda lab: Lab.new(storage="nas"), "nas"),
        (lambda lab: Lab("small-business"), "Use Lab.sample"),  # type: ignore[arg-type]
    ],
)
def test_wrong_argument_is_named_with_what_to_use(lab: Lab, call: Any, said: str) -> None:
    with pytest.raises(WrongArgumentError) as caught:
        call(lab)
    assert said in str(caught.value)


def test_wrong_argument_is_caught_by_programs_for_earlier_releases() -> None:
    assert all(issubclass(WrongArgumentError, kind) for kind in (ValueError, TypeError, LabError))


@pytest.mark.slow(but=["int64"])
@pytest.mark.parametrize("kind", [np.int64, np.uint8, np.float32, float, Decimal, np.array])
def test_other_kinds_of_numbers_give_the_same_lab(kind: Any, tmp_path: Path) -> None:
    def lived(number: Any) -> Lab:
        lab = Lab.new(number(2), number(3), seed=number(3)).fork(number(4))
        lab.ask("set-clients", vm=lab.vms[0], connections=number(5))
        disk = {"kind": "dynamic", "name": "d", "size": 2**30 * np.int64(2), "volume": lab.volumes[0]}
        lab.ask("add-disks", vm=lab.vms[1], disks=(disk,))
        lab.ask(SetMigrationSettings(simultaneous=number(4)))
        lab.ask(LiveMigrate(number(0), lab.nodes[1 - lab.vms[0].owner]))
        lab.run(seconds=number(2))
        return lab

    assert state(reopened(lived(kind), tmp_path)) == state(lived(int))


@pytest.mark.slow
def test_plan_with_options_from_a_table_leaves_a_lab_that_opens(lab: Lab, tmp_path: Path) -> None:
    options: Any = {"simultaneous_migrations": 4.0, "install_minutes": np.int64(1), "move_back": np.False_}
    options |= {"seeds": np.float64(1), "start": datetime.time(0, 1), "nodes": np.array(["NODE2"])}
    plan = lab.plan_maintenance(**options)
    assert types_of(plan.options) == {
        "nodes": tuple,
        "start": str,
        "end": str,
        "install_minutes": float,
        "move_back": bool,
        "simultaneous_migrations": int,
    }
    lab.rehearse(plan)
    assert reopened(lab, tmp_path).world.cluster.migration.simultaneous == 4


def types_of(options: MaintenanceOptions) -> dict[str, type]:
    return {key: type(value) for key, value in options.items()}


def test_one_record_stands_for_a_list_of_one_name(lab: Lab) -> None:
    by_record: Any = {"nodes": lab.volumes[1].coordinator, "protect": lab.vms[0]}
    by_name: Any = {"nodes": ["NODE2"], "protect": [lab.vms[0].name]}
    assert choices_of(lab.world.cluster, 0, by_record) == choices_of(lab.world.cluster, 0, by_name)


def test_values_that_a_lab_returned_are_accepted_in_requests() -> None:
    lab: Any = Lab.new(nodes=3, vms=1, platform=2022, storage="direct")  # type: ignore[arg-type]
    lab.create_volume("Archive", "100 GB", Resiliency.TWO_WAY)
    lab.fail_drive(lab.drives[7].node, lab.drives[7])
    lab.ask("start-chaos", faults_per_hour=1, kinds={"link"}, mended_after=datetime.timedelta(minutes=2))
    assert lab.volumes["Archive"].resiliency is Resiliency.TWO_WAY
    assert [drive.name for drive in lab.drives if drive.state != "ok"] == ["NODE2 drive 2"]
    assert lab.world.cluster.chaos.mended_after_seconds == 120.0


@pytest.mark.parametrize("seed", [-3, 2**70])
def test_lab_with_any_seed_can_be_saved(lab: Lab, seed: int, tmp_path: Path) -> None:
    for seeded in (lab.fork(seed), Lab.new(2, 1, seed=seed)):
        assert reopened(seeded, tmp_path).world.seed == seed % 2**64


def test_cluster_can_be_built_from_the_records_of_a_lab(lab: Lab, tmp_path: Path) -> None:
    vms: Any = [replace(vm, vcpus=np.int64(3)) for vm in lab.vms]
    built = Lab(replace(lab.world.cluster.record(), vms=vms, nodes=tuple(lab.nodes), volumes=tuple(lab.volumes)))
    assert [vm.vcpus for vm in reopened(built, tmp_path).vms] == [3, 3]


@pytest.mark.parametrize("value", [4.0, np.int64(4), 2**70])
def test_state_that_would_not_open_is_not_saved(lab: Lab, value: Any, tmp_path: Path) -> None:
    before = state(reopened(lab, tmp_path))
    lab.world.cluster.put(replace(lab.world.cluster.migration, simultaneous=value))
    with pytest.raises(LabError, match=r"^Can't save .*saved\.hvlab because it couldn't be opened again\. "):
        lab.save(tmp_path / "saved.hvlab")
    assert [path.name for path in tmp_path.iterdir()] == ["saved.hvlab"]
    assert state(Lab.open(tmp_path / "saved.hvlab")) == before


def test_state_that_cannot_be_encoded_leaves_no_open_file(lab: Lab, tmp_path: Path) -> None:
    lab.world.cluster.put(replace(lab.world.cluster.migration, simultaneous=2**70))
    with pytest.raises(OverflowError):
        create_lab_file(tmp_path / "new.hvlab", lab.world, name="New", seed=1)
    assert list(tmp_path.iterdir()) == []


def test_names_and_numbers_that_are_missing_are_explained(lab: Lab) -> None:
    with pytest.raises(KeyError, match="did you mean 'NODE"):
        lab.figures.node("NODE7")
    with pytest.raises(KeyError, match="Task 7 wasn't found"):
        lab.task_record(7)  # type: ignore[arg-type]
    with pytest.raises(IndexError, match="no VM at this position"):
        lab.vms[2]
    with pytest.raises(RefusedError):
        lab.ask(LiveMigrate(7, 1))  # type: ignore[arg-type]
