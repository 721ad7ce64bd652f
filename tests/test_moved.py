"""Programs that were written for 0.1 to 0.3 find everything at its old path. Newer internal names aren't promised."""

from __future__ import annotations

import importlib
import inspect
import pickle
import re
import subprocess
import sys
from operator import attrgetter
from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.records.balancing import LoadWatch, WatchMode
from hvgui.cluster.records.storage import PartitionStyle
from hvgui.compatibility.moved import old_modules, old_names
from hvgui.compatibility.old_calls import CALLS, SAME_NAMES, VALUES
from hvgui.compatibility.renamed import OLD_FIELDS, OLD_KEYWORDS, OLD_MEMBERS, REMOVED_METHODS, OldMember
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import create_disk
from hvgui.lab.health.check import validate
from hvgui.lab.scenarios.toml_tables import ScenarioText, Table
from hvgui.lab.validation.running import ValidationPlan
from hvgui.requests.nodes.pause_and_drain import PauseNode

CHANGED = (*OLD_MEMBERS, *OLD_FIELDS, *OLD_KEYWORDS, *REMOVED_METHODS)

pytestmark = pytest.mark.filterwarnings("ignore:.* is internal to hvgui:DeprecationWarning")


@pytest.mark.quick_cases("hvgui.cluster.affinity")
@pytest.mark.parametrize("path", old_modules())
def test_old_path_leads_to_its_names(path: str) -> None:
    before = importlib.import_module(path)
    adapted = {key.partition(":")[2] for key in (*CALLS, *VALUES, *SAME_NAMES) if f"hvgui.{key}".startswith(f"{path}:")}
    for name, (module, present) in old_names(path).items():
        assert name in adapted or getattr(before, name) is getattr(importlib.import_module(module), present)
    assert all(hasattr(before, name) for name in before.__all__)


@pytest.mark.thorough
def test_every_name_of_0_1_to_0_3_still_exists() -> None:
    """The list is closed: names that 0.4 or a later version adds don't go into it."""
    lines = (Path(__file__).parent / "data" / "released_names.txt").read_text(encoding="utf-8").splitlines()
    modules = [(importlib.import_module(path), names) for path, *names in map(str.split, lines)]
    gone = [f"{module.__name__}.{name}" for module, names in modules for name in names if not hasattr(module, name)]
    assert gone == []


def run_program(code: str, *options: str) -> subprocess.CompletedProcess[str]:
    """In a process of its own, because this one has used old names."""
    done = subprocess.run([sys.executable, *options, "-c", code], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done


NEW_PROGRAM = """
import pickle, sys, hvgui
lab = hvgui.Lab.new(nodes=2, vms=2)
lab.what_if(), lab.balance_plan(), lab.validate(), lab.nodes[0].state_words
pickle.dumps(lab)
from hvgui.engine.state.world import World
assert World in type(lab.world).__mro__
print(*sorted(name.rpartition(".")[2] for name in sys.modules if name.startswith("hvgui.compatibility.")))
"""


@pytest.mark.thorough
def test_program_that_uses_nothing_old_meets_no_adapter_and_no_warning() -> None:
    loaded = run_program(NEW_PROGRAM, "-W", "error").stdout
    assert loaded.split() == ["hook", "old_fields", "renamed"]


@pytest.mark.parametrize("path", sorted({key.partition(":")[0] for key in CHANGED}))
def test_program_gets_the_same_classes_and_functions_as_hvgui_itself(path: str) -> None:
    """Neither the words in this file nor the old names that it has used make a difference."""
    old("engine.world:World")
    module = importlib.import_module(f"hvgui.{path}")
    assert [name for name, own in vars(module).items() if getattr(module, name) is not own] == []


@pytest.mark.parametrize("key", OLD_KEYWORDS)
def test_function_with_old_keywords_keeps_its_source(key: str) -> None:
    module, _, path = key.partition(":")
    owner, _, method = path.partition(".")
    function = old(f"{module}:{owner}")
    if method:
        function = getattr(function, method)
    assert f"def {method or owner}(" in inspect.getsource(function)
    assert OLD_KEYWORDS[key].keys() <= inspect.signature(function).parameters.keys()


TOOLS_OF_PYTHON = """
import copy, importlib.resources, importlib.util, inspect, pkgutil, pyclbr, runpy, sys, hvgui
name = "hvgui.cluster.values.names"
assert "def list_names" in copy.copy(importlib.util.find_spec(name).loader).get_source(name)
assert "list_names" in pyclbr.readmodule_ex(name)
assert "list_names" in runpy.run_module(name)
assert name not in sys.modules
assert pkgutil.get_data("hvgui.cluster.records", "vms.py")
assert importlib.resources.files("hvgui.cluster.releases").joinpath("profiles.py").is_file()
assert "names" in [module.name for module in pkgutil.iter_modules(hvgui.cluster.values.__path__)]
assert "def list_names" in inspect.getsource(importlib.import_module(name))
assert type(sys.modules[name].__loader__) is type(hvgui.__loader__)
"""


def test_pythons_tools_read_modules_that_are_not_imported_yet() -> None:
    assert run_program(TOOLS_OF_PYTHON, "-W", "error").stderr == ""


OLD_PROGRAM = """\
import pathlib, pickle, tempfile, hvgui
from hvgui.engine.state.world import World
from hvgui.exchange.files.atomic_write import write_text_atomically as write
from hvgui.lab.validation.running import ValidationProgress
world, folder = hvgui.Lab.new(nodes=2, vms=2).world, tempfile.TemporaryDirectory()
write(["text"], pathlib.Path(folder.name, "a"), yield_control=print)
write(["text"], pathlib.Path(folder.name, "a"), breathe=print)  # warns
assert pickle.loads(pickle.dumps(World(lost={3: None}))).failed_vms == {3: None}  # warns
assert isinstance(world, World) and pickle.loads(pickle.dumps(write)) is write
world.tell("note", "A note")  # warns
world.guests.assignment()  # warns
type("Counting", (ValidationProgress,), {"breathe": print})  # warns
from hvgui.lab.what_if.trial import MOST_SECONDS  # warns
from hvgui.engine.checkpoint import restore, snapshot  # warns
from hvgui.lab import session  # warns
session.Session  # warns
folder.cleanup()
"""


@pytest.mark.thorough
def test_old_program_is_warned_once_at_each_line_that_uses_something_old() -> None:
    """Up to its last lines, it only has today's module paths and names, with old arguments and members."""
    warned = re.findall(r"^(.+):(\d+): DeprecationWarning: (.+)", run_program(OLD_PROGRAM).stderr, re.MULTILINE)
    lines = [str(number) for number, line in enumerate(OLD_PROGRAM.splitlines(), 1) if line.endswith("# warns")]
    assert [(file, line) for file, line, _ in warned] == [("<string>", line) for line in lines]
    assert all("hvgui.Lab and hvgui.simulation" in text for _, _, text in warned)


def test_hook_knows_the_adapters_of_modules_that_still_exist() -> None:
    modules = {key: importlib.import_module(f"hvgui.{key.partition(':')[0]}") for key in SAME_NAMES}
    assert {key for key, module in modules.items() if "__file__" in vars(module)} == set(REMOVED_METHODS)


@pytest.mark.thorough
def test_names_can_be_imported_from_old_paths() -> None:
    code = (
        "from hvgui.engine.world import World\n"
        "from hvgui.lab import session\n"
        "import hvgui.engine.checkpoint as checkpoint\n"
        "print(World.__module__, session.Session.__module__, checkpoint.restore.__module__)"
    )
    told = run_program(code).stdout
    assert told.split() == ["hvgui.engine.state.world", "hvgui.lab.running.session", "hvgui.engine.saving.saved_world"]


def test_unknown_path_is_not_found() -> None:
    with pytest.raises(ModuleNotFoundError):
        importlib.import_module("hvgui.engine.nonsense")


def old(key: str) -> Any:
    module, _, name = key.partition(":")
    return getattr(importlib.import_module(f"hvgui.{module}"), name)


def test_every_old_name_resolves() -> None:
    assert all(old(key) for key in (*CALLS, *VALUES))
    assert old("lab.frames:Comparison") is old("lab.messages.frames:BranchComparison")
    with pytest.raises(AttributeError, match="nonsense"):
        old("engine.physics.storage:nonsense")


def test_engine_steps_accept_their_old_arguments() -> None:
    lab = Lab.new(nodes=4, vms=4)
    world, cluster = lab.world, lab.world.cluster
    old("engine.chaos:mend")(world, PauseNode(0))
    assert lab.nodes[0].state.value == "paused"
    old("engine.load_watch:set_watch")(world, LoadWatch(WatchMode.AUTOMATIC))
    assert cluster.load_watch.mode is WatchMode.AUTOMATIC
    old("engine.maintenance:begin")(world, (1,), restarts=False, offline_seconds=5.0)
    old("engine.drains:go_on")(world)
    old("engine.maintenance:cancel")(world)
    assert cluster.maintenance.state.value == "cancelled"
    old("engine.procedures.network_faults:hang_service")(world, 2)
    assert [old("engine.due:counts")(world, old("engine.agenda:HangDue")(2, since)) for since in (0, 9)] == [
        True,
        False,
    ]
    old("engine.procedures.network_faults:hung_long_enough")(world, node=2)
    old("engine.membership:silence_due")(world, since_ns=0)
    assert not lab.nodes[2].is_up
    assert 2 in world.booting_nodes
    old("engine.membership:node_due")(world, 2)
    assert 2 not in world.booting_nodes
    old("engine.failback:due")(world)
    assert old("engine.recovery:due")(world, 99) is False
    world.guests.rebuild(0, cluster.nodes[0].processor)  # type: ignore[call-arg, arg-type, index]
    with pytest.raises(ValueError, match="99"):
        old("engine.checkpoint_checks:check_entries")((), cluster.record(), [99], [])
    with pytest.raises(ValueError, match="99"):
        waits = old("engine.checkpoint_checks:Waits")({99: 0}, {}, {}, (), ())
        old("engine.checkpoint_checks:check_storage")(cluster.record(), waits, (), {})


def test_unmoved_function_accepts_old_and_new_arguments() -> None:
    lab = Lab.new(nodes=2, vms=2)
    vm = lab.vms[0]
    old("engine.procedures.inside_guests:initialise")(lab.world, vm.id, vm.disks[0].slot, PartitionStyle.GPT)
    contents = lab.vms[0].disks[0].contents
    assert contents is not None and contents.style is PartitionStyle.GPT
    findings = Findings()
    root, profile = PsObject({}, "", findings), lab.world.cluster.profile
    quorum_of, with_votes = old("exchange.inventory_quorum:quorum_of"), old("exchange.inventory_quorum:with_votes")
    assert quorum_of(root, [], findings) == quorum_of(root, [], profile, findings)
    assert with_votes([lab.nodes[0]], root, profile, findings) == with_votes([lab.nodes[0]], root, profile)


def test_records_accept_old_and_new_argument_order(tmp_path: Path) -> None:
    table = old("exchange.sample_definition:VmTable")
    first = ("A", "web", "HV01", "4 GB", 2, "")
    assert table(*first, "80 GB") == table(*first, False, "80 GB")
    assert isinstance(table(*first), table)
    create_disk(tmp_path / "a.vhd", VhdType.DYNAMIC, 2**24)
    with (tmp_path / "a.vhd").open("rb") as file:
        image = old("exchange.vhd.image:Image")(tmp_path / "a.vhd", file, old("exchange.vhd.image:read_footer")(file))
        assert type(image) is old("exchange.vhd.image:VhdImage")
        assert (image.size_bytes, image.own_sectors(0)) == (2**24, None)
        assert list(old("exchange.vhd.parents:candidates")(tmp_path / "a.vhd", file, image.header)) == []


def test_old_readers_of_scenarios_read_the_same_keys() -> None:
    lab = Lab.new(nodes=2, vms=2)
    record = lab.world.cluster.record()
    values = {"preferred_owners": ["NODE2"], "start_delay": "5 s", "tip": 3, "system_drive": "d:", "memory_dump": False}
    table, vm = Table(values, "", ScenarioText(Path("a"), "")), record.vms[0]
    read = old("lab.scenario_failover_policy:read_failover")(table, vm, record.nodes)
    assert (read["preferred_owners"], read["start_delay_seconds"]) == ((1,), 5.0)
    readers = old("lab.scenario_failover_policy:POLICY_READERS")
    found = {name: reader(table, record, vm) for name, reader in readers.items()}
    assert (found["preferred"], found["start_delay_seconds"], found["priority"]) == ((1,), 5.0, vm.priority)
    assert old("lab.scenario_balance:BALANCE_READERS")["tip"](table, record, None) == 3
    node = old("lab.scenario_installation:read_setting_up")(table, record.nodes[0])
    assert (node.system_drive, node.installation.memory_dump) == ("D:", False)


@pytest.mark.parametrize("key", OLD_MEMBERS)
def test_renamed_member_has_its_old_name(key: str) -> None:
    for before, today in OLD_MEMBERS[key].items():
        alias = getattr(old(key), before)
        assert alias is getattr(old(key), today, None) or isinstance(alias, OldMember)


def test_world_has_its_old_fields_and_takes_them() -> None:
    world = old("engine.world:World")(lost={3: None}, regroup=True, homeless={4: None}, layout=None)
    assert (world.failed_vms, world.pending.check_membership, world.without_host) == ({3: None}, True, {4: None})
    assert isinstance(world, old("engine.state.world:PlainState"))
    world = Lab.new(nodes=2, vms=2).world
    assert [getattr(world, name) for name in OLD_FIELDS["engine.state.world:World"]]
    world.suspects[1] = None
    world.tell("note", "A note")
    assert (world.pending.changed_vms, world.news[0].code) == ({1: None}, "note")
    assert isinstance(world, old("engine.world:World"))
    assert pickle.loads(pickle.dumps(world)).suspects == {1: None}  # noqa: S301


@pytest.mark.parametrize("key", OLD_FIELDS)
def test_record_takes_each_old_keyword_with_a_warning(key: str) -> None:
    """The class is taken past the hook, as a program does with `type(lab.world)`."""
    module, _, name = key.partition(":")
    kind = vars(importlib.import_module(f"hvgui.{module}"))[name]
    assert OLD_FIELDS[key].keys() <= inspect.signature(kind).parameters.keys()
    for before, today in OLD_FIELDS[key].items():
        value = object()
        with pytest.warns(DeprecationWarning, match=f"{name}.{before} ") as warned:
            record = kind(**{before: value})
        assert [warning.filename for warning in warned] == [__file__]
        assert type(record) is kind
        assert isinstance(today, property) or attrgetter(today)(record) is value
    with pytest.raises(TypeError, match="nonsense"):
        kind(nonsense=1)


def test_tables_of_guests_have_their_old_methods() -> None:
    world = Lab.sample("article-lab").world
    guests, memory, cluster = world.guests, world.memory, world.cluster
    assert guests.assignment()[0].tolist() == [vm.owner for vm in cluster.vms.values()]
    guests.reach(1, cluster, world.random_key)
    memory.follow(cluster, cluster.vms[0], has_same_settings=True)
    demand = (
        guests.memory_wanted_from(1, memory.dynamic_vms, cluster, world.random_key)[0] * memory.startup[memory.parts]
    )
    assert demand.tolist() == old("engine.dynamic_memory:demand_of")(world)[memory.parts].tolist() != []
    assert old("engine.state.columns:MemoryColumns")(cluster).low.tolist() == memory.minimum.tolist()
    assert old("engine.storage.growth:pass_over")(world, 600) == 600


def test_renamed_keyword_is_accepted(tmp_path: Path) -> None:
    calls: list[int] = []
    old("exchange.whole_file:write_whole")(["text"], tmp_path / "a.txt", breathe=lambda: calls.append(1))
    assert ((tmp_path / "a.txt").read_text(encoding="utf-8"), calls) == ("text", [1])


@pytest.mark.thorough
def test_cluster_report_returns_the_health_report_with_what_the_caller_adds() -> None:
    lab = Lab.new(nodes=2, vms=2)
    lab.crash("NODE1")
    cluster, tasks = lab.world.cluster, [("<i>x</i>", "Start", "Failed")]
    page = "".join(old("exchange.cluster_report:cluster_html")(cluster, 0, lab.events, tasks))
    assert old("exchange.cluster_report:needs_attention")(cluster)[0] in page
    assert all(text in page for text in (f"Health of {cluster.name}", "&lt;i&gt;x", lab.vms[1].name))


def test_function_with_a_renamed_keyword_shows_its_parameters() -> None:
    shown = list(inspect.signature(old("exchange.whole_file:write_whole")).parameters)
    assert shown[-2:] == ["breathe", "yield_control"]


def test_method_can_be_overridden_by_its_old_name() -> None:
    calls: list[int] = []

    class Counting(old("lab.validation.running:Watcher")):  # type: ignore[misc]
        def breathe(self) -> None:
            calls.append(1)
            super().breathe()

    validate(Lab.new(nodes=2, vms=2).world.cluster, ValidationPlan(), Counting())
    assert calls
