"""What each default of the import decides: it never refuses a request, and never lets a check pass."""

import enum
import re
from collections.abc import Callable, Iterator
from copy import deepcopy
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question, Topic
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.knowledge.gaps import doubts, open_gaps
from hvgui.cluster.rules.knowledge.sources import ENTERED, origin_of
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.engine import run
from hvgui.engine.state.world import Recorder
from hvgui.exchange.building.hardware import assumed_features, is_recognized
from hvgui.lab.forecasts.nodes.balancing import Wish, plan_balance_for_cluster
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.checks.vms.import_checks import unread_copy_warnings
from hvgui.requests.conditions.checked import ConditionState, check_conditions
from hvgui.requests.core.guesses import obstacles
from hvgui.requests.core.problems import NOT_KNOWN, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from tests.harness.inventories.read_in_full import Json, full_inventory, imported, vm_in

OAK, ELM, YEW = map(NodeId, range(3))
BIG, WEB, DYN, IDLE = map(VmId, range(4))
Change = Callable[[Json], None]
Probe = Callable[[Cluster], Request]


def without(*paths: str) -> Change:
    """Return the change that removes properties, such as `hosts.VMHost`, from all objects that have them."""

    def remove(value: Any, names: list[str]) -> None:
        if isinstance(value, list):
            for entry in value:
                remove(entry, names)
        elif len(names) == 1:
            value.pop(names[0], None)
        elif names[0] in value:
            remove(value[names[0]], names[1:])

    def change(inventory: Json) -> None:
        for path in paths:
            remove(inventory, path.split("."))

    return change


def silent_guests(inventory: Json) -> None:
    for vm in inventory["vms"]:
        vm.update(Heartbeat="NoContact", GuestSystem=None)
        vm.pop("MemoryStatus", None)


def nearly_full(inventory: Json) -> None:
    vm_in(inventory, "WEB").update(MemoryStartup=58 * GIB, MemoryAssigned=58 * GIB)


def too_full_by_reserve(inventory: Json) -> None:
    vm_in(inventory, "WEB").update(MemoryStartup=60 * GIB, MemoryAssigned=60 * GIB)


def crowded_by_unread_vm(inventory: Json) -> None:
    too_full_by_reserve(inventory)
    neighbor = vm_in(inventory, "DYN")
    for name in [name for name in neighbor if "Memory" in name]:
        del neighbor[name]


def no_release_or_versions(inventory: Json) -> None:
    without("cluster.ClusterFunctionalLevel", "hosts.OperatingSystem", "vms.Version")(inventory)


def processors(*models: str) -> Change:
    def change(inventory: Json) -> None:
        for host, model in zip(inventory["hosts"], models, strict=True):
            host["Processors"][0]["Name"] = f"Intel(R) Xeon(R) {model}"

    return change


def unread_processor(inventory: Json) -> None:
    del inventory["hosts"][YEW]["Processors"]
    inventory["hosts"][YEW]["VMHost"]["LogicalProcessorCount"] = 64


def unread_switches(inventory: Json) -> None:
    del inventory["hosts"][YEW]["Switches"]


def uncommon_switch(inventory: Json) -> None:
    """WEB needs a switch that its own node has, that OAK lacks, and that YEW may have."""
    unread_switches(inventory)
    inventory["hosts"][ELM]["Switches"].append({"Name": "DMZ", "SwitchType": "External", "NetAdapterNames": ["NIC2"]})
    vm_in(inventory, "WEB")["NetworkAdapters"][0]["SwitchName"] = "DMZ"


def second_volume(inventory: Json) -> None:
    volume = deepcopy(inventory["sharedVolumes"][0]) | {"Name": "Cluster Disk 2"}
    volume["SharedVolumeInfo"][0]["FriendlyVolumeName"] = r"C:\ClusterStorage\Volume2"
    inventory["sharedVolumes"].append(volume)


def drain(node: NodeId) -> Probe:
    return lambda _: DrainNode(node)


def migrate(vm: VmId, to: NodeId) -> Probe:
    return lambda _: LiveMigrate(vm, to)


def memory(vm: VmId, **sizes_gib: int) -> Probe:
    sizes = {f"{name}_bytes": size * GIB for name, size in sizes_gib.items()}
    return lambda cluster: SetMemory(vm, replace(cluster.vms[vm].memory.settings, **sizes))


def add_disk(size_gib: int, slot: tuple[Controller, int, int] | None = None) -> Probe:
    disk = NewDisk(DiskKind.FIXED, "data", size_gib * GIB, volume=VolumeId(0), slot=slot)
    return lambda _: AddDisks(WEB, (disk,))


def expand(size_gib: int) -> Probe:
    return lambda _: ExpandDisk(WEB, (Controller.SCSI, 0, 0), size_gib * GIB)


def copy(vm: VmId) -> Probe:
    return lambda _: CloneVm(vm, "COPY", "5a5a5a5a-0000-4000-8000-0000000000ff", generalised=True)


def restart(cluster: Cluster) -> Request:
    return RestartWithMemory(WEB, replace(cluster.vms[WEB].memory.settings, startup_bytes=6 * GIB))


def large_restart(cluster: Cluster) -> Request:
    return RestartWithMemory(WEB, replace(cluster.vms[WEB].memory.settings, startup_bytes=100 * GIB))


class Effect(enum.Enum):
    """What a default does to a request."""

    NOTHING = enum.auto()
    """The answer is the same as with the real value."""
    WARNS = enum.auto()
    UNKNOWN = enum.auto()
    """It is accepted, and one of its conditions is listed as unknown."""
    OTHER_VALUE = enum.auto()
    """The default would refuse it. It is accepted as not known, and the lab assumes another value."""


class Default(NamedTuple):
    """One row of the table."""

    what: Input | str
    change: Change
    probe: Probe
    effect: Effect
    code: str = ""
    """Of the warning, or the key of the condition."""


NO_MEMORY = without("vms.MemoryStartup", "vms.MemoryAssigned")
NO_NODE_MEMORY = without("hosts.VMHost.MemoryCapacity")
NO_VOLUME_SIZE = without("sharedVolumes.SharedVolumeInfo.Partition")
NO_RELEASE = without("cluster.ClusterFunctionalLevel", "hosts.OperatingSystem")
NO_STATE = without("vms.State", "vms.MemoryAssigned", "groups.State")
NEWER_UNKNOWN = processors("E-2236", "E-2388G", "E-2236")
ONE_UNKNOWN = processors("Gold 6330", "Gold 6330", "W-3375")
WARNS, UNKNOWN, OTHER_VALUE = Effect.WARNS, Effect.UNKNOWN, Effect.OTHER_VALUE

DEFAULTS = (
    Default(Input.VM_MEMORY, NO_MEMORY, migrate(WEB, OAK), UNKNOWN, "M1"),
    Default(Input.VM_PROCESSORS, without("vms.ProcessorCount", "vms.Processor"), migrate(WEB, OAK), UNKNOWN, "M2"),
    Default(Input.DISK_SIZES, without("vms.HardDrives.Size"), expand(40), OTHER_VALUE),
    Default(Input.MEMORY_DEMAND, without("vms.MemoryDemand"), memory(WEB, startup=4), WARNS, "memory-use-not-read"),
    Default(Input.NODE_MEMORY, NO_NODE_MEMORY, migrate(BIG, YEW), OTHER_VALUE),
    Default(Input.NODE_MEMORY, NO_NODE_MEMORY, memory(WEB, startup=100), OTHER_VALUE),
    Default(Input.NODE_MEMORY, NO_NODE_MEMORY, migrate(DYN, YEW), UNKNOWN, "M1"),
    Default(Input.VM_MEMORY, crowded_by_unread_vm, migrate(WEB, OAK), OTHER_VALUE),
    Default(Input.HOST_RESERVE, too_full_by_reserve, migrate(WEB, OAK), OTHER_VALUE),
    Default(Input.RELEASE, no_release_or_versions, memory(WEB, startup=12), OTHER_VALUE),
    Default("state", NO_STATE, lambda _: ShutDownVm(WEB), OTHER_VALUE),
    Default("state", NO_STATE, lambda _: QuickMigrate(WEB, YEW), OTHER_VALUE),
    Default("state", NO_STATE, restart, OTHER_VALUE),
    Default("state", NO_STATE, lambda _: ResizeVm(WEB, 6 * GIB), OTHER_VALUE),
    Default("state", NO_STATE, lambda _: SetProcessors(IDLE, 4), WARNS, "not-read"),
    Default(Input.NODE_MEMORY, NO_NODE_MEMORY, large_restart, OTHER_VALUE),
    Default(Input.DISK_SIZES, without("vms.HardDrives.Size"), expand(100), WARNS, "not-read"),
    Default(Input.HOST_RESERVE, nearly_full, migrate(WEB, OAK), UNKNOWN, "M1"),
    Default(Input.NODE_PROCESSORS, without("hosts.Processors"), migrate(BIG, YEW), WARNS, "too-few-processors"),
    Default(Input.NODE_PROCESSORS, without("hosts.Processors"), copy(BIG), WARNS, "too-few-processors"),
    Default(Input.PROCESSOR_FEATURES, NEWER_UNKNOWN, migrate(WEB, YEW), WARNS, "processor-unknown"),
    Default(Input.PROCESSOR_FEATURES, ONE_UNKNOWN, migrate(WEB, YEW), WARNS, "processor-unknown"),
    Default(Input.PROCESSOR_FEATURES, ONE_UNKNOWN, migrate(WEB, OAK), Effect.NOTHING),
    Default(Input.PROCESSOR_FEATURES, processors(*["E-2236"] * 3), migrate(WEB, YEW), Effect.NOTHING),
    Default(Input.PROCESSOR_FEATURES, ONE_UNKNOWN, drain(ELM), WARNS, "processor-unknown"),
    Default(Input.PROCESSOR_FEATURES, processors(*["E-2236"] * 3), drain(ELM), Effect.NOTHING),
    Default(Input.PROCESSOR_FEATURES, unread_processor, migrate(WEB, YEW), WARNS, "processor-unknown"),
    Default(Input.PROCESSOR_FEATURES, unread_processor, drain(ELM), WARNS, "processor-unknown"),
    Default(Input.PROCESSOR_FEATURES, unread_processor, migrate(WEB, OAK), Effect.NOTHING),
    Default(Input.VOLUME_SIZE, NO_VOLUME_SIZE, add_disk(3000), WARNS, "not-read"),
    Default(Input.VOLUME_SIZE, NO_VOLUME_SIZE, add_disk(3), WARNS, "not-read"),
    Default(Input.RELEASE, NO_RELEASE, migrate(WEB, YEW), UNKNOWN, "M4"),
    Default(Input.LINK_SPEED, without("hosts.Adapters.Speed"), migrate(WEB, YEW), Effect.NOTHING),
    Default("heartbeat", silent_guests, add_disk(3), WARNS, "no-heartbeat"),
    Default("heartbeat", silent_guests, memory(WEB, startup=12), WARNS, "no-heartbeat"),
    Default("heartbeat", silent_guests, memory(DYN, maximum=16), WARNS, "no-heartbeat"),
    Default("heartbeat", silent_guests, lambda _: ShutDownVm(WEB), WARNS, "no-heartbeat"),
    Default("heartbeat", silent_guests, restart, WARNS, "no-heartbeat"),
    Default("guest system", without("vms.GuestSystem"), memory(WEB, startup=12), UNKNOWN, "Y12"),
    Default("memory status", without("vms.MemoryStatus"), memory(DYN, maximum=16), UNKNOWN, "Y5"),
    Default("nesting", without("vms.Processor"), memory(DYN, maximum=16), UNKNOWN, "Y4"),
    Default("generation", without("vms.Generation"), memory(IDLE, startup=2000), Effect.NOTHING),
    Default("version", without("vms.Version"), memory(WEB, startup=12), Effect.NOTHING),
    Default("state", NO_STATE, migrate(WEB, YEW), OTHER_VALUE),
    Default("state", NO_STATE, memory(WEB, startup=12), UNKNOWN, "Y1"),
    Default("disk path", without("vms.HardDrives.Path"), migrate(WEB, YEW), OTHER_VALUE),
    Default("controllers", without("vms.ScsiControllers"), add_disk(3, (Controller.SCSI, 1, 0)), OTHER_VALUE),
    Default("DVD drives", without("vms.DvdDrives"), add_disk(3), UNKNOWN, "D1"),
    Default("NUMA spanning", without("hosts.VMHost.NumaSpanningEnabled"), migrate(BIG, YEW), UNKNOWN, "M20"),
    Default("switches", without("hosts.Switches"), migrate(WEB, YEW), UNKNOWN, "M5"),
    Default("switches", unread_switches, migrate(WEB, YEW), UNKNOWN, "M5"),
    Default("switches", uncommon_switch, migrate(WEB, YEW), WARNS, "switch-not-read"),
    Default("switches", uncommon_switch, lambda _: QuickMigrate(WEB, YEW), WARNS, "switch-not-read"),
    Default("switches", uncommon_switch, drain(ELM), WARNS, "switch-not-read"),
    Default("switches", uncommon_switch, migrate(BIG, YEW), Effect.NOTHING),
    Default("possible owners", without("resources.PossibleOwners"), migrate(WEB, YEW), UNKNOWN, "M12"),
)
ONLY_IN_FORECASTS = (
    Input.CPU_LOAD,
    Input.DISK_LOAD,
    Input.NETWORK_LOAD,
    Input.MEMORY_WRITES,
    Input.CLIENTS,
    Input.STORAGE_SPEED,
    Input.MIGRATION_SPEED,
)
"""No check reads these. They make durations and loads, which name their sources."""


def cluster_of(folder: Path, *changes: Change) -> Cluster:
    inventory = full_inventory()
    for change in changes:
        change(inventory)
    return imported(inventory, folder).world.cluster


def test_table_has_every_input() -> None:
    assert {row.what for row in DEFAULTS if isinstance(row.what, Input)} == set(Input) - set(ONLY_IN_FORECASTS)


@pytest.mark.slow(but=["Input.NODE_MEMORY-*"])
@pytest.mark.parametrize("row", DEFAULTS, ids=lambda row: f"{row.what}-{row.effect.name}-{row.code}")
def test_default_decides_what_the_table_says(row: Default, tmp_path: Path) -> None:
    read = cluster_of(tmp_path)
    with_real_value = row.probe(read).check(read)
    assert not blockers(with_real_value)
    cluster = cluster_of(tmp_path, row.change)
    request = row.probe(cluster)
    problems = request.check(cluster)
    if row.effect is Effect.OTHER_VALUE:
        assert NOT_KNOWN in {problem.code for problem in problems}
        assert not blockers(problems)
        return
    assert not blockers(problems)
    if row.effect is Effect.WARNS:
        assert row.code in {problem.code for problem in problems} - {problem.code for problem in with_real_value}
    elif row.effect is Effect.UNKNOWN:
        states = {checked.condition.key: checked.state for checked in check_conditions(cluster, request, problems)}
        assert states[row.code] is ConditionState.UNKNOWN
    else:
        assert problems == with_real_value


# Any property can be missing

ACCEPTED = (
    migrate(BIG, YEW),
    migrate(WEB, OAK),
    memory(WEB, startup=4),
    memory(WEB, startup=100),
    memory(DYN, maximum=16),
    memory(IDLE, startup=2000),
    add_disk(3000),
    add_disk(3, (Controller.SCSI, 1, 0)),
    expand(40),
    copy(BIG),
    lambda _: StartVm(IDLE),
    lambda _: ShutDownVm(WEB),
)
REFUSED = (migrate(BIG, OAK), memory(WEB, startup=1), memory(WEB, startup=400), add_disk(19_000))
IDENTITIES = (
    *("vms", "vms.Name", "vms.Id", "vms.HardDrives", "hosts.Switches.Name"),
    *("networks.Name", "networkInterfaces.Node", "networkInterfaces.Network"),
)
"""No default stands in for these. Their object is left out, or is another one than the probes mean."""


def _paths(value: Any, above: str = "") -> Iterator[str]:
    if isinstance(value, list):
        for entry in value:
            yield from _paths(entry, above)
    elif isinstance(value, dict):
        for name, inner in value.items():
            yield above + name
            yield from _paths(inner, f"{above}{name}.")


@pytest.mark.slow(but=["hosts.VMHost", "vms.MemoryDemand"])
@pytest.mark.parametrize("path", sorted(set(_paths(full_inventory())) - {"format", "version", *IDENTITIES}))
def test_missing_property_neither_refuses_nor_passes(path: str, tmp_path: Path) -> None:
    cluster = cluster_of(tmp_path, without(path))
    for probe in ACCEPTED:
        assert blockers(probe(cluster).check(cluster)) == ()
    for probe in REFUSED:
        request = probe(cluster)
        assert request.check(cluster), request


def test_probes_are_accepted_and_refused_with_the_real_values(tmp_path: Path) -> None:
    cluster = cluster_of(tmp_path)
    assert not any(blockers(probe(cluster).check(cluster)) for probe in ACCEPTED)
    for probe in REFUSED:
        assert blockers(probe(cluster).check(cluster))


# What the lab does with a default


@pytest.mark.parametrize("row", [row for row in DEFAULTS if row.effect is OTHER_VALUE], ids=lambda row: str(row.what))
def test_lab_carries_out_what_a_default_stood_against(row: Default, tmp_path: Path) -> None:
    inventory = full_inventory()
    row.change(inventory)
    lab = imported(inventory, tmp_path)
    cluster = lab.world.cluster
    request = row.probe(cluster)
    assert obstacles(request.check(cluster)), "what the cluster does by itself keeps to the present values"
    assert request.obstacles(cluster) == obstacles(request.check(cluster))
    recorder = Recorder()
    assert run.apply(lab.world, request, recorder).accepted
    run.advance_to(lab.world, lab.world.now_ns + 30 * MINUTE_NS, recorder)
    assert {task.state for task in recorder.tasks} <= {TaskState.SUCCEEDED}
    assert inconsistencies(cluster.record()) == ()
    for node in cluster.nodes.values():
        assert cluster.free_bytes_on(node.id) >= 0
        assert origin_of(cluster, Input.NODE_MEMORY, node) != ENTERED
        assert origin_of(cluster, Input.HOST_RESERVE, node) != ENTERED
    assert origin_of(cluster, Input.RELEASE, cluster.profile) != ENTERED


@pytest.mark.slow
def test_runbook_checks_on_the_cluster_what_the_lab_had_to_assume(tmp_path: Path) -> None:
    inventory = full_inventory()
    NO_NODE_MEMORY(inventory)
    lab = imported(inventory, tmp_path)
    lab.ask(large_restart(lab.world.cluster))
    lab.run_until_idle()
    script, _ = lab.save_runbook(tmp_path / "restart.ps1")
    assert re.search(r"Assert-Memory .*102400", script.read_text(encoding="utf-8-sig"))


@pytest.mark.parametrize(
    ("change", "probe"), [(NO_NODE_MEMORY, migrate(BIG, YEW)), (without("vms.HardDrives.Size"), expand(40))]
)
def test_unread_value_is_told_once(change: Change, probe: Probe, tmp_path: Path) -> None:
    cluster = cluster_of(tmp_path, change)
    assert [problem.code for problem in probe(cluster).check(cluster)] == [NOT_KNOWN]


def test_copy_cannot_have_the_name_of_a_core_group(tmp_path: Path) -> None:
    request = CloneVm(WEB, "cluster group", "5a5a5a5a-0000-4000-8000-0000000000ff", generalised=True)
    assert "role named" in blockers(request.check(cluster_of(tmp_path)))[0].message


def test_move_of_two_files_with_one_name_warns(tmp_path: Path) -> None:
    def add_namesake(inventory: Json) -> None:
        drives = vm_in(inventory, "WEB")["HardDrives"]
        drives.append(drives[0] | {"ControllerLocation": 5, "Path": r"C:\ClusterStorage\Volume1\Other\WEB.vhdx"})

    problems = MoveStorage(WEB, volume=VolumeId(1)).check(cluster_of(tmp_path, second_volume, add_namesake))
    assert [problem.code for problem in problems] == ["same-file-name"]


def test_move_of_a_file_of_unread_size_names_no_size(tmp_path: Path) -> None:
    inventory = full_inventory()
    second_volume(inventory)
    without("vms.HardDrives.FileSize")(inventory)
    world, recorder = imported(inventory, tmp_path).world, Recorder()
    run.apply(world, MoveStorage(WEB, volume=VolumeId(1)), recorder)
    run.advance_to(world, world.now_ns + 30 * MINUTE_NS, recorder)
    (task,) = recorder.tasks
    assert task.state is TaskState.SUCCEEDED
    assert "wasn't read" in task.message
    assert "0 B" not in task.message


def test_refusal_stays_if_no_assumed_value_could_lift_it(tmp_path: Path) -> None:
    cluster = cluster_of(tmp_path, NO_RELEASE, NO_STATE)
    assert [problem.code for problem in blockers(LiveMigrate(WEB, ELM).check(cluster))] == ["same-node"]
    cluster = cluster_of(tmp_path, crowded_by_unread_vm)
    assert "memory" in [problem.code for problem in blockers(LiveMigrate(BIG, OAK).check(cluster))]


def test_vm_that_the_lab_has_shut_down_is_known_to_be_off(tmp_path: Path) -> None:
    inventory = full_inventory()
    NO_STATE(inventory)
    lab = imported(inventory, tmp_path)
    lab.ask("start", vm="WEB")
    lab.run_until_idle()
    lab.ask("shut-down", vm="WEB")
    lab.run_until_idle()
    assert [problem.code for problem in blockers(LiveMigrate(WEB, YEW).check(lab.world.cluster))] == ["not-running"]


@pytest.mark.slow
def test_volume_of_unknown_size_takes_a_large_disk_and_stays_unknown(tmp_path: Path) -> None:
    inventory = full_inventory()
    NO_VOLUME_SIZE(inventory)
    lab = imported(inventory, tmp_path)
    lab.ask("add-disks", vm="WEB", disks=[{"kind": "fixed", "name": "data", "size": "1500 GB", "volume": "Volume1"}])
    lab.run_until_idle()
    cluster = lab.world.cluster
    volume = cluster.volumes[VolumeId(0)]
    assert len(cluster.vms[WEB].disks) == 2
    assert cluster.vms[WEB].is_running
    assert volume.used_bytes < volume.size_bytes
    origin = origin_of(cluster, Input.VOLUME_SIZE, volume)
    assert origin is not None
    assert origin.source is Source.ASSUMED


@pytest.mark.parametrize("sign", [{"GuestSystem": "Debian 12"}, {"IPAddresses": ["10.0.0.50"]}])
def test_guest_without_heartbeat_is_not_doubted_if_another_service_answers(sign: Json, tmp_path: Path) -> None:
    def change(inventory: Json) -> None:
        silent_guests(inventory)
        vm_in(inventory, "WEB").update(sign)

    assert ShutDownVm(WEB).check(cluster_of(tmp_path, change)) == ()


def test_drain_is_in_doubt_only_if_an_unknown_processor_has_other_ones_beside_it(tmp_path: Path) -> None:
    assert doubts(cluster_of(tmp_path, NEWER_UNKNOWN), Question.DRAIN)
    assert not doubts(cluster_of(tmp_path, processors(*["E-2236"] * 3)), Question.DRAIN)


def test_unread_switches_leave_verdicts_open_only_if_a_vm_needs_one_that_a_node_lacks(tmp_path: Path) -> None:
    for question in (Question.FAILOVER, Question.DRAIN):
        (gap,) = doubts(cluster_of(tmp_path, uncommon_switch), question)
        assert (gap.topic, gap.nodes) == (Topic.SWITCHES, (YEW,))
        assert not doubts(cluster_of(tmp_path, unread_switches), question)


def test_unread_processor_leaves_drains_open_and_never_counts_as_checked(tmp_path: Path) -> None:
    (gap,) = doubts(cluster_of(tmp_path, unread_processor), Question.DRAIN)
    assert (gap.topic, gap.nodes) == (Topic.PROCESSOR_MODELS, (YEW,))
    none_read = cluster_of(tmp_path, without("hosts.Processors"))
    assert Topic.PROCESSOR_MODELS in {gap.topic for gap in open_gaps(none_read)}


@pytest.mark.parametrize(
    ("changes", "codes"),
    [((), set()), ((ONE_UNKNOWN,), {"processor-unknown"}), ((uncommon_switch,), {"switch-not-read"})],
)
def test_balancing_plan_warns_as_its_moves_do(changes: tuple[Change, ...], codes: set[str], tmp_path: Path) -> None:
    plan = plan_balance_for_cluster(cluster_of(tmp_path, *changes), Wish(emptied=frozenset({ELM})))
    subjects = {statement.subject for statement in plan.assessment.troubles}
    assert subjects & {"processor-unknown", "switch-not-read"} == codes


@pytest.mark.parametrize(
    ("change", "codes"),
    [(without(), []), (NO_VOLUME_SIZE, ["not-read"]), (without("vms.HardDrives.FileSize"), ["files-not-read"])],
)
def test_storage_migration_warns_of_sizes_that_were_not_read(change: Change, codes: list[str], tmp_path: Path) -> None:
    problems = MoveStorage(WEB, volume=VolumeId(1)).check(cluster_of(tmp_path, second_volume, change))
    assert [problem.code for problem in problems] == codes
    assert not blockers(problems)


@pytest.mark.parametrize(("change", "is_unread"), [(without(), False), (without("vms.HardDrives.FileSize"), True)])
def test_copy_warns_of_a_file_size_that_was_not_read(change: Change, is_unread: bool, tmp_path: Path) -> None:
    cluster = cluster_of(tmp_path, change)
    codes = [problem.code for problem in unread_copy_warnings(cluster, cluster.vms[WEB])]
    assert ("files-not-read" in codes) == is_unread


def test_known_processors_still_refuse(tmp_path: Path) -> None:
    cluster = cluster_of(tmp_path, processors("W-3375", "Gold 6330", "Gold 6230"))
    assert [problem.code for problem in blockers(LiveMigrate(WEB, YEW).check(cluster))] == ["processor-features"]


def test_processor_is_not_taken_for_one_with_a_similar_name() -> None:
    assert "avx2" in assumed_features("Intel", "Intel Xeon CPU E5-2687W v4")
    assert not any(is_recognized("Intel", f"Intel Xeon {model}") for model in ("6780E", "6369P", "Gold 6328H"))
    assert not is_recognized("AMD", "AMD EPYC 4564P")


@pytest.mark.parametrize(
    ("entry", "node_gib", "is_stuck"),
    [({}, 64, True), ({"MemoryStatus": "Warnung"}, 64, True), ({"Uptime": 20}, 64, False), ({}, 4, False)],
    ids=["stuck", "other language", "starting", "node is full"],
)
def test_starving_guest_only_grows_if_something_explains_it(
    entry: Json, node_gib: int, is_stuck: bool, tmp_path: Path
) -> None:
    inventory = full_inventory()
    vm_in(inventory, "DYN").update({"MemoryStatus": "Warning", "MemoryDemand": 5000 * MIB} | entry)
    inventory["hosts"][0]["VMHost"]["MemoryCapacity"] = node_gib * GIB
    lab = imported(inventory, tmp_path)
    cluster = lab.world.cluster
    assert ("stuck-memory" in [problem.code for problem in memory(DYN, maximum=16)(cluster).check(cluster)]) is is_stuck
    lab.run(minutes=1)
    assert (cluster.vms[DYN].assigned_bytes == 2 * GIB) is is_stuck
