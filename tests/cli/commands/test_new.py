"""`hvgui new` creates labs of any size, and the command that Create lab copies creates the same lab."""

import shlex
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui import Lab, cli
from hvgui.cli.arguments import parse
from hvgui.cli.commands.new import plan_of
from hvgui.cli.terminal import BAD_INPUT
from hvgui.cluster.records.network import GIGABIT, NetworkRole
from hvgui.cluster.records.storage_pool import Media, Resiliency
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.vms.workloads import WORKLOADS
from hvgui.cluster.values.units import GIB, TIB
from hvgui.exchange.building.lab_plan import (
    ARTICLE,
    HYPERCONVERGED,
    LARGER,
    LabPlan,
    NetworkPlan,
    VmGroup,
    new_lab_command,
    typical_vm_mix,
)
from hvgui.lab.file.reading import read_lab, restore_world
from tests.harness.long_form import short_or_long

_GROUPS = st.lists(st.builds(VmGroup, st.sampled_from(list(WORKLOADS)), st.integers(1, 99)), max_size=4)
_PLANS = st.builds(
    LabPlan,
    cluster=st.sampled_from(["LAB", "CLUSTER1"]),
    profile=st.sampled_from(list(PROFILES)),
    domain=st.sampled_from(["lab.example", "a.b", ""]),
    domain_controller=st.booleans(),
    controller_is_vm=st.booleans(),
    nodes=st.integers(1, 64),
    processor=st.sampled_from(list(PROCESSOR_MODELS)),
    sockets=st.integers(1, 8),
    memory_bytes=st.integers(2 * GIB, TIB),
    hardware_virtualisation=st.booleans(),
    networks=st.lists(
        st.builds(
            NetworkPlan,
            st.sampled_from(["Client", "Live Migration", "it's", "a:b"]),
            st.sampled_from([12.5e6, GIGABIT, 333333.25]),
            st.sampled_from(list(NetworkRole)),
        ),
        min_size=1,
        max_size=3,
    ).map(tuple),
    san=st.sampled_from(["SAN1", "iSCSI SAN", "a 'name'"]),
    san_bytes_per_second=st.floats(1e6, 1e9),
    shared_volumes=st.booleans(),
    volumes=st.integers(1, 20),
    volume_bytes=st.sampled_from([0, 500 * GIB]),
    witness=st.booleans(),
    machines=_GROUPS.map(tuple),
    video=st.booleans(),
    seed=st.integers(0, 99),
)


@pytest.mark.slow
@settings(max_examples=short_or_long(40, 100))
@given(_PLANS)
def test_generated_command_reproduces_its_plan(plan: LabPlan) -> None:
    words = shlex.split(new_lab_command(plan))
    assert words[:3] == ["hvgui", "new", "lab.hvlab"]
    assert plan_of(parse(words[1:])) == plan


@pytest.mark.parametrize("changes", [{}, {"drive_media": Media.HDD, "cache_drives": 2, "drive_bytes": 8 * 10**12 + 1}])
def test_generated_command_reproduces_a_plan_with_a_pool(changes: dict[str, Any]) -> None:
    plan = replace(HYPERCONVERGED, resiliency=Resiliency.DUAL_PARITY, cache_bytes=960 * 10**9, **changes)
    assert plan_of(parse(shlex.split(new_lab_command(plan))[1:])) == plan


def test_storage_direct_creates_a_pool(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    lab = tmp_path / "hci.hvlab"
    for wrong, says in (
        (["--drives", "4"], "--drives needs --storage direct"),
        (["--storage", "direct", "--san-iops", "5"], "--san-iops can't be used with"),
        (["--storage", "direct", "--resiliency", "raid"], "Available: two-way mirror"),
    ):
        assert cli.main(["new", str(lab), *wrong]) == 2
        assert says in capsys.readouterr().err
    assert cli.main(["new", str(lab), "--storage", "direct", "--nodes", "2", "--drive-size", "1.92TB"]) == 0
    pool = restore_world(read_lab(lab), lab).cluster.pool
    assert [one.size_bytes for one in pool.drives] == [1_920 * 10**9] * 12
    assert {one.resiliency for one in pool.volumes} == {Resiliency.TWO_WAY}


def test_a_lab_is_written_and_opens(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    lab = tmp_path / "mine.hvlab"
    sizes = ["--nodes", "4", "--memory", "64GB", "--processor", "2 x xeon-x5650", "--vms", "40", "--volume-size", "0"]
    networks = ["--network", "A=1 Gbit/s:cluster and client", "B=1Gbps"]
    assert cli.main(["new", str(lab), "--name", "MINE", *sizes, *networks]) == 0
    said = capsys.readouterr().out
    assert "MINE (R2 (article)): 4 nodes with 64 GB each, 40 virtual machines" in said
    record = restore_world(read_lab(lab), lab).cluster.record()
    assert (len(record.nodes), len(record.vms)) == (4, 40)
    assert record.nodes[0].processor.logical == 24
    assert [(network.name, network.role) for network in record.networks] == [
        ("A", NetworkRole.CLUSTER_AND_CLIENT),
        ("B", NetworkRole.CLUSTER_ONLY),
    ]
    assert cli.main(["new", str(lab)]) == BAD_INPUT
    assert "Use --force to replace it" in capsys.readouterr().err
    assert cli.main(["validate", str(lab), "--strict"]) == 0


def test_defaults_are_those_of_the_test_lab(tmp_path: Path) -> None:
    assert plan_of(parse(["new", "x.hvlab"])) == ARTICLE
    assert plan_of(parse(["new", "x.hvlab", "--larger", "--vms", "9"])) == replace(LARGER, machines=typical_vm_mix(9))
    assert plan_of(parse(["new", "x.hvlab", "--larger", "--domain-controller-vm"])).has_controller_vm


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        (["--nodes", "many"], "--nodes: 'many' isn't a whole number."),
        (["--nodes", "90"], "has 1 to 16 nodes, not 90."),
        (["--memory", "lots"], "--memory: 'lots' isn't a size"),
        (["--processor", "z80"], "'z80' isn't in the catalog"),
        (["--processor", "2 x z80"], "--processor: '2 x z80' isn't valid"),
        (["--network", "Cluster"], "--network: 'Cluster' isn't valid"),
        (["--network", "Cluster=1 Gbit/s:heavy"], "with one of the roles"),
        (["--vm", "web server"], "--vm: 'web server' isn't valid"),
        (["--vm", "abacus=2"], "no virtual machine type 'abacus'"),
        (["--vms", "500", "--memory", "8GB"], "don't fit"),
        (["--domain", ""], "Failover clusters require a domain"),
        (["--no-hardware-virtualisation"], "no hardware virtualization"),
        (["--platform", "NT 4"], "no platform 'NT 4'"),
        (["--platform", "2022", "--storage-per-site"], "--storage-per-site needs at least two sites"),
    ],
)
def test_bad_input_gives_a_clear_error_and_nothing_is_written(
    arguments: list[str], says: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main(["new", str(tmp_path / "x.hvlab"), *arguments]) == BAD_INPUT
    output = capsys.readouterr()
    assert says in output.err
    assert (output.out, output.err.count("\n")) == ("", 1)
    assert list(tmp_path.iterdir()) == []


def test_new_lab_gets_its_file_system_and_odx_if_its_release_has_them(tmp_path: Path) -> None:
    path = tmp_path / "lab.hvlab"
    arguments = ["new", str(path), "--file-system", "refs", "--odx"]
    assert cli.main(arguments) == 2
    assert cli.main([*arguments, "--platform", "2022"]) == 0
    lab = Lab.open(path)
    assert (lab.volumes[0].file_system.value, lab.sans[0].odx) == ("ReFS", True)
