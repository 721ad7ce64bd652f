"""A request leaves alone the settings that it doesn't name, and an empty value clears one."""

from pathlib import Path
from typing import Any

import msgspec
import pytest

from hvgui import Lab, WrongRequestError, cli
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.simulation.named_requests import requests_named

Keys = dict[str, Any]
SHARE = {"model": "node and file share majority", "share": "\\\\files\\witness"}
SETTINGS: dict[str, tuple[Keys, Keys]] = {
    "set-gpus": ({"node": "NODE1"}, {"count": 2, "name": "A2", "partitions": 4}),
    "set-load-watch": ({}, {"mode": "manual", "aggressiveness": 5, "memory_limit": 0.7, "node_watts": 300}),
    "set-group-set": (
        {"name": "Web", "vms": ["WEB0001"]},
        {"startup": "online", "startup_delay": "5s", "global": True},
    ),
    "set-owners": ({"vm": "WEB0001"}, {"preferred_owners": ["NODE2"], "possible_owners": ["NODE1", "NODE2", "NODE3"]}),
    "set-fault-domain": ({"node": "NODE1"}, {"site": "East", "rack": "R1", "chassis": "C1"}),
    "set-san-fault-domain": ({"san": "SAN1"}, {"site": "East", "rack": "R1"}),
    "set-failover-policy": ({"vm": "WEB0001"}, {"priority": "low", "start_delay": "9s", "anti_affinity": ["Web"]}),
    "set-processors": ({"vm": "WEB0001"}, {"processor_weight": 300, "processor_limit": 50}),
    "set-heartbeat": ({}, {"threshold": 17, "cross_threshold": 33}),
}
"""For each request: the keys that name its object, and settings that aren't the default."""


def new_lab() -> Lab:
    return Lab.new(nodes=4, vms=4, platform="2025")


def record_after(do: str, *settings: Keys, subject: Keys) -> ClusterRecord:
    lab = new_lab()
    for keys in settings:
        lab.ask(do, **subject, **keys)
    return lab.world.cluster.record()


@pytest.mark.slow(but=["set-owners", "set-fault-domain"])
@pytest.mark.parametrize("do", SETTINGS)
def test_settings_one_at_a_time_give_the_same_as_all_together(do: str) -> None:
    subject, settings = SETTINGS[do]
    together = record_after(do, settings, subject=subject)
    assert together != new_lab().world.cluster.record()
    for order in (list(settings), list(reversed(settings))):
        assert record_after(do, *({key: settings[key]} for key in order), subject=subject) == together


@pytest.mark.slow(but=["set-owners"])
@pytest.mark.parametrize("do", SETTINGS)
def test_scenario_keeps_what_its_earlier_requests_have_set(do: str, tmp_path: Path) -> None:
    subject, settings = SETTINGS[do]
    lab_path, scenario = tmp_path / "first.hvlab", tmp_path / "night.toml"
    tables = [{"do": do, "at": f"{second}s", **subject, key: settings[key]} for second, key in enumerate(settings)]
    lines = ['profile = "2025"', '[[san]]\nname = "SAN1"', '[[vm]]\nname = "WEB0001"\nnode = "NODE1"\nmemory = "2 GB"']
    lines += (f'[[node]]\nname = "NODE{number}"' for number in range(1, 5))
    for table in tables:
        lines += ["[[request]]", *(f"{key} = {msgspec.json.encode(value).decode()}" for key, value in table.items())]
    scenario.write_text("\n".join(lines), encoding="utf-8")
    assert cli.main(["rehearse", str(scenario), "--lab", str(lab_path)]) == 0
    lab = Lab.open(lab_path)
    (again,) = requests_named(lab.world.cluster, do, subject | settings)
    before = lab.world.cluster.record()
    lab.ask(again)
    assert lab.world.cluster.record() == before


@pytest.mark.parametrize("empty", ["", []])
def test_empty_list_clears_only_those_owners(empty: object) -> None:
    subject, settings = SETTINGS["set-owners"]
    lab = new_lab()
    lab.ask("set-owners", **subject, **settings)
    lab.ask("set-owners", **subject, possible_owners=empty)
    assert (lab.vms["WEB0001"].possible_owners, lab.vms["WEB0001"].preferred_owners) == (None, (1,))
    lab.ask("set-owners", **subject, preferred_owners=empty)
    assert lab.vms["WEB0001"].preferred_owners == ()
    with pytest.raises(WrongRequestError, match="An empty list clears"):
        lab.ask("set-owners", **subject)
    with pytest.raises(WrongRequestError, match="did you mean 'possible_owners'"):
        lab.ask("set-owners", **subject, posible_owners=[])


def test_empty_value_clears_on_the_command_line(tmp_path: Path) -> None:
    path, lab = tmp_path / "lab.hvlab", new_lab()
    lab.ask("set-owners", **SETTINGS["set-owners"][0], **SETTINGS["set-owners"][1])
    lab.save(path)
    assert cli.main(["ask", str(path), "set-owners", "vm=WEB0001", "preferred_owners="]) == 0
    vm = Lab.open(path).vms["WEB0001"]
    assert (vm.preferred_owners, vm.possible_owners) == ((), (0, 1, 2))


def test_empty_value_clears_a_rack_and_the_quiet_hours() -> None:
    lab = new_lab()
    lab.ask("set-fault-domain", node="NODE1", site="East", rack="R1")
    lab.ask("set-fault-domain", node="NODE1", rack="")
    assert (lab.nodes["NODE1"].site, lab.nodes["NODE1"].rack) == ("East", "")
    lab.ask("set-load-watch", mode="manual", quiet_from=1, quiet_until=5)
    lab.ask("set-load-watch", quiet_from="", quiet_until="")
    watch = lab.world.cluster.load_watch
    assert (watch.mode.value, watch.quiet_from_hour, watch.quiet_until_hour) == ("manual", None, None)


def test_quorum_keeps_its_witness_unless_the_new_model_has_no_use_for_it() -> None:
    lab = new_lab()
    cluster, network = lab.world.cluster, next(iter(lab.networks))
    lab.ask("set-quorum", **SHARE, site="Third", share_network=network.name)
    with_share = cluster.quorum
    lab.ask("set-quorum", model=SHARE["model"])
    assert cluster.quorum == with_share
    lab.ask("set-quorum", model=SHARE["model"], share_network="")
    assert cluster.quorum == msgspec.structs.replace(with_share, share_network=None)
    lab.ask("set-quorum", model="node majority")
    assert (cluster.quorum.witness_share, cluster.quorum.witness_site) == ("", "")


@pytest.mark.parametrize(
    ("do", "named", "written", "left_alone"),
    [
        ("set-owners", {"preferred_owners": ["NODE3"]}, "Set-ClusterOwnerNode", "Get-ClusterResource"),
        ("set-group-set", {"startup_delay": "7s"}, "-StartupDelay 7", "IsGlobal"),
        ("set-fault-domain", {"chassis": "C2"}, "-FaultDomain 'R1'", "-FaultDomain ''"),
        ("set-load-watch", {"processors_limit": 0.6}, "(CPU)", "(memory)"),
    ],
)
def test_powershell_leaves_alone_what_is_not_named(do: str, named: Keys, written: str, left_alone: str) -> None:
    subject, settings = SETTINGS[do]
    lab = new_lab()
    lab.ask(do, **subject, **settings)
    (request,) = requests_named(lab.world.cluster, do, subject | named)
    statements = request.statements(lab.world.cluster)
    assert written in statements
    assert left_alone not in statements


def test_stored_command_has_the_kept_values_itself() -> None:
    """So a replay doesn't depend on what an omitted key means."""
    subject, settings = SETTINGS["set-owners"]
    lab = new_lab()
    lab.ask("set-owners", **subject, **settings)
    (request,) = requests_named(lab.world.cluster, "set-owners", subject | {"preferred_owners": []})
    stored = msgspec.msgpack.decode(msgspec.msgpack.encode(request))
    assert (stored["preferred"], stored["possible"]) == ([], [0, 1, 2])
