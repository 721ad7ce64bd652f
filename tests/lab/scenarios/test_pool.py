"""Scenarios describe a pool of Storage Spaces Direct, and the shipped ones end as their comments say."""

import json
from pathlib import Path

import pytest

from hvgui.cluster.records.storage_pool import Media, RepairSpeed, Resiliency
from hvgui.cluster.values.units import TIB
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.batch.rehearsal import rehearse
from hvgui.lab.scenarios.scenario import Scenario, read_scenario
from hvgui.lab.scenarios.toml_tables import ScenarioError
from hvgui.shipped import shipped_folder

NODES = "".join(f'[[node]]\nname = "{name}"\n' for name in ("ELM", "OAK", "ASH"))
MAIL = '[[vm]]\nname = "MAIL"\nnode = "ASH"\nmemory = "4 GB"\n'
THREE = f'profile = "2022"\n{NODES}'
SAMPLE = 'sample = "hyperconverged"\n'


def _read(folder: Path, text: str) -> Scenario:
    path = folder / "pool.toml"
    path.write_text(text, encoding="utf-8")
    return read_scenario(path)


@pytest.mark.parametrize(
    ("storage", "still_down"), [("", ()), ('storage = "san"', ()), ('storage = "direct"', ("MAIL",))]
)
def test_last_of_three_nodes_keeps_its_vms_only_with_a_san(
    storage: str, still_down: tuple[str], tmp_path: Path
) -> None:
    witness = "[[request]]\ndo = 'set-quorum'\nmodel = 'node and file share majority'\nshare = '\\\\FILER\\witness'\n"
    crashes = "".join(
        f'[[request]]\nat = {at}\ndo = "crash-node"\nnode = "{n}"\n' for at, n in ((60, "ELM"), (600, "OAK"))
    )
    ended = rehearse(_read(tmp_path, f'{storage}\nend = "25 min"\n{THREE}{MAIL}{witness}{crashes}'))
    assert ended.interruptions.still_down == still_down


@pytest.mark.slow(but=["three-nodes-two-failures-pool-quorum-lost"])
@pytest.mark.parametrize(
    ("name", "code"),
    [("node-lost-during-repair", "pool-volume-offline"), ("three-nodes-two-failures", "pool-quorum-lost")],
)
def test_shipped_scenario_takes_the_volumes_offline_and_back(name: str, code: str) -> None:
    scenario = read_scenario(shipped_folder() / "scenarios" / f"{name}.toml")
    ended = rehearse(scenario)
    assert {one.result for one in ended.requests} == {"succeeded"}
    assert code in {one.code for one in ended.incidents}
    assert (ended.interruptions.count, ended.interruptions.still_down) == (len(scenario.record.vms), ())


def test_pool_has_the_drives_and_volumes_that_are_described(tmp_path: Path) -> None:
    pool = """
[pool]
drives = 4
drive_size = "8 TB"
media = "HDD"
cache_drives = 2
repair_speed = "high"
[[pool.node]]
name = "ASH"
drives = 5
[[pool.volume]]
name = "Safe"
size = "3 TB"
[[pool.volume]]
name = "Test"
size = "1 TB"
resiliency = "two-way mirror"
coordinator = "ASH"
[[san]]
name = "OLD"
"""
    record = _read(tmp_path, f'{THREE}{MAIL}volume = "Test"\n{pool}').record
    assert [len(record.pool.drives_of(node.id)) for node in record.nodes] == [6, 6, 7]
    assert {(one.media, one.size_bytes) for one in record.pool.drives if not one.is_cache} == {(Media.HDD, 8 * 10**12)}
    volumes = [(one.resiliency, one.footprint_bytes) for one in record.pool.volumes]
    assert volumes == [(Resiliency.THREE_WAY, 9 * TIB), (Resiliency.TWO_WAY, 2 * TIB)]
    assert (record.vms[0].disks[0].volume, record.volumes[1].coordinator) == (1, 2)
    assert ([san.is_pool for san in record.sans], record.pool.repair_speed) == ([True, False], RepairSpeed.HIGH)


def test_sample_keeps_its_pool_except_for_what_is_changed(tmp_path: Path) -> None:
    before = sample("hyperconverged")
    unchanged = _read(tmp_path, SAMPLE).record
    assert (unchanged.pool, unchanged.sans, unchanged.luns) == (before.pool, before.sans, before.luns)
    changes = '[[node]]\nname = "HCI05"\nnew = true\n[[pool.volume]]\nname = "Volume4"\nresiliency = "dual parity"\n'
    pool = _read(tmp_path, SAMPLE + changes).record.pool
    assert (len(pool.drives), pool.volumes[:3]) == (40, before.pool.volumes[:3])
    assert pool.volumes[3].footprint_bytes == 8 * TIB


@pytest.mark.slow
@pytest.mark.parametrize("name", ["hyperconverged", "todays-business"])
def test_inventory_keeps_its_pool_and_what_was_assumed_about_it(name: str, tmp_path: Path) -> None:
    inventory = json.loads(json.dumps(inventory_of(sample(name))))
    inventory["cluster"]["S2DEnabled"] = 1
    (tmp_path / "ours.json").write_text(json.dumps(inventory), encoding="utf-8")
    pool = _read(tmp_path, 'inventory = "ours.json"').record.pool
    assert pool == read_inventory(tmp_path / "ours.json").record.pool
    assert bool(pool.doubt) is (name == "todays-business")


@pytest.mark.parametrize(
    ("text", "says"),
    [
        (f'storage = "direct"\nprofile = "2012 R2"\n{NODES}', "requires Windows Server 2016"),
        ('storage = "direct"\nprofile = "2022"\n[[node]]\nname = "ELM"\n', "requires 2 to 16 nodes, not 1"),
        (f'storage = "san"\n{SAMPLE}', "the cluster has a pool"),
        (f"{THREE}[pool]\ndrives = 1", "2 to 100 capacity drives"),
        (f"{THREE}[pool]\ndrive = 4", "did you mean 'drives'"),
        (f'{THREE}[pool]\ndrive_size = "big"', "a size such as '3.84 TB'"),
        (f"{THREE}[pool]\ndrive_size = 0", "a drive size between"),
        (f'{THREE}[pool]\nresiliency = "dual parity"', "at least 4 nodes"),
        (f'{THREE}[[pool.volume]]\nname = "V"\nresiliency = "dual parity"', "V: Dual parity requires at least 4"),
        (f'{THREE}[[pool.volume]]\nname = "V"\nsize = "30 TB"', "don't fit on its drives"),
        (f'{THREE}[[pool.volume]]\nname = "a/b"', "isn't a valid name"),
        (f'{SAMPLE}[[pool.volume]]\nname = "Volume1"\nsize = "5 GB"', "Volume1 already holds"),
        (f'{SAMPLE}[[san]]\nname = "*"\niops = 5', "is a pool"),
        (f'storage = "direct"\n{THREE}{MAIL}storage = "lun"', "on Cluster Shared Volumes"),
    ],
)
def test_impossible_pool_is_refused(text: str, says: str, tmp_path: Path) -> None:
    with pytest.raises(ScenarioError, match=says):
        _read(tmp_path, text)
