"""An anonymized inventory shows how a cluster is built, but not who owns it."""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import DeviceKind, HostDevice
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.anonymizing import anonymize_inventory, read_key
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of

DATA = Path(__file__).parents[1] / "data"
OURS: Any = json.loads((DATA / "orchard.json").read_text(encoding="utf-8"))
"""Every name in it is a fruit or is made from fruit."""
SECRETS = """
apfel kirsche obstgarten streuobst zwetschge birne mirabelle quitte pflaume steinobst keller regal marmelade rhabarber
gem holunder kompott kernobst beeren 4711 10.77 77:3 aabbcc123456 aa:bb 00155d0a0b0c 0f0f0f0f aaaaaaaa a1b2c3d4
""".split()  # noqa: SIM905  as long as it is, it is easier to read so


def written(value: Any, folder: Path) -> Path:
    path = folder / "ours.json"
    path.write_text(json.dumps(value, ensure_ascii=False), encoding="utf-8")
    return path


def shape(record: ClusterRecord) -> tuple[object, ...]:
    """The structure of a cluster, which is all that a recipient should see."""
    return (
        (record.profile.name, record.quorum.model, record.heartbeat),
        [(node.state, node.processor, node.memory_bytes, node.has_vote) for node in record.nodes],
        [(vm.owner, vm.state, vm.vcpus, vm.memory.settings) for vm in record.vms],
        [(vm.preferred_owners, vm.possible_owners, len(vm.anti_affinity), bool(vm.notes)) for vm in record.vms],
        [[(disk.volume, disk.lun, disk.kind, disk.size_bytes) for disk in vm.disks] for vm in record.vms],
        [[(adapter.network, bool(adapter.mac), adapter.vlan) for adapter in vm.adapters] for vm in record.vms],
        [(volume.size_bytes, volume.used_bytes, volume.coordinator) for volume in record.volumes],
        [(network.role, network.has_gateway) for network in record.networks],
        [(rule.kind, rule.vms, rule.volumes, rule.enabled) for rule in record.affinity.rules],
        [(one.vms, len(one.after), one.startup, one.startup_delay_seconds) for one in record.group_sets.sets],
        [(link.node, link.network, link.bytes_per_second, link.up) for link in record.links],
    )


def test_nothing_of_the_original_survives_anywhere(tmp_path: Path) -> None:
    content, _ = anonymize_inventory(written(OURS, tmp_path))
    text = content.decode().casefold()
    assert [secret for secret in SECRETS if secret in text] == []


@pytest.mark.slow
def test_a_name_survives_in_no_place_of_the_file(tmp_path: Path) -> None:
    value: Any = json.loads(json.dumps(OURS))
    for container, key in texts_in(value):
        if key == "format":
            continue
        before, container[key] = container[key], "Zebra 77"
        content = anonymize_inventory(written(value, tmp_path))[0].decode()
        assert "zebra" not in content.casefold(), f"{key} came out"
        container[key] = before


def texts_in(value: Any) -> Iterator[tuple[Any, Any]]:
    """The location of every string, as its container and key."""
    for key, one in list(value.items() if isinstance(value, dict) else enumerate(value)):
        if isinstance(one, str):
            yield value, key
        elif isinstance(one, dict | list):
            yield from texts_in(one)


def test_cluster_structure_is_preserved(tmp_path: Path) -> None:
    before = read_inventory(written(OURS, tmp_path)).record
    (tmp_path / "shared.json").write_bytes(anonymize_inventory(tmp_path / "ours.json")[0])
    after = read_inventory(tmp_path / "shared.json").record
    assert shape(after) == shape(before)
    assert (len(after.affinity.rules[0].volumes), len(after.group_sets.sets[1].after)) == (1, 1)
    (vm,) = after.vms
    assert (vm.name, after.nodes[0].name, vm.role_name, vm.notes) == ("vm001", "node001", "role001", "note001")
    assert re.fullmatch(r"C:\\ClusterStorage\\folder\d+\\vm001\\file001\.vhdx", vm.disks[0].path)


def test_files_and_default_folders_stay_on_their_drives_and_shares(tmp_path: Path) -> None:
    inventory: Any = json.loads(json.dumps(OURS))
    space = {"Size": 900, "FreeSpace": 500, "FileSystem": "ReFS"}
    inventory["hosts"] = {
        "Drives": [{"Path": "C:\\Birne\\Quitte\\", **space}],
        "VMHost": {"VirtualHardDiskPath": "C:\\BIRNE\\quitte\\Keller", "VirtualMachinePath": "\\\\kompott\\Regal\\VMs"},
    }
    inventory["vms"] = {"Name": "Apfel", "HardDrives": {"Path": "\\\\?\\UNC\\Kompott\\regal\\apfel.vhdx"}}
    inventory["shares"] = [{"Path": "\\\\KOMPOTT\\Regal", **space}]
    inventory["problems"] = [{"where": "share \\\\KOMPOTT\\Regal", "message": "Kompott refuses."}]
    content = anonymize_inventory(written(inventory, tmp_path))[0]
    assert [secret for secret in SECRETS if secret in content.decode().casefold()] == []
    shared = json.loads(content)
    (host,), (vm,), (share,) = shared["hosts"], shared["vms"], shared["shares"]
    (drive,) = host["Drives"]
    assert (drive, share) == ({"Path": drive["Path"], **space}, {"Path": share["Path"], **space})
    assert host["VMHost"]["VirtualHardDiskPath"].rpartition("\\")[0] + "\\" == drive["Path"]
    assert host["VMHost"]["VirtualMachinePath"].rpartition("\\")[0] == share["Path"]
    assert vm["HardDrives"]["Path"].rpartition("\\")[0] == share["Path"]
    assert shared["problems"][0]["where"] == f"share {share['Path']}"


@pytest.mark.parametrize("name", ["synthetic-2012r2.json", "synthetic-2019.json", "synthetic-single-vm.json"])
def test_other_inventories_keep_their_structure_but_lose_all_names(name: str, tmp_path: Path) -> None:
    content, key = anonymize_inventory(DATA / name)
    (tmp_path / "shared.json").write_bytes(content)
    before, after = (read_inventory(path).record for path in (DATA / name, tmp_path / "shared.json"))
    assert shape(after)[1:3] == shape(before)[1:3]
    given = {*key.originals, *(f"{new}.example" for new in key.originals)}
    assert {part for one in names_of(after) if one not in ASSUMED for part in one.split("-")} <= given
    assert set(names_of(before)) - ASSUMED & given == set()


ASSUMED = {"", "Cluster Network 1"}
"""The default names for objects that an inventory doesn't name."""


def names_of(record: ClusterRecord) -> Iterator[str]:
    yield record.domain
    for records in (record.nodes, record.vms, record.networks, record.volumes):
        yield from (one.name for one in records)


@pytest.mark.slow
def test_existing_name_is_never_used_as_a_replacement(tmp_path: Path) -> None:
    value: Any = inventory_of(sample("small-business"))
    value["vms"][2]["Name"] = "VM002"
    value["nodes"][0]["Name"] = "the node003 (old)"
    content, key = anonymize_inventory(written(value, tmp_path))
    assert key.originals["vm003"] == value["vms"][1]["Name"]
    assert {"vm002", "node003"} & set(re.findall(r"\w+", content.decode())) == set()


def test_same_key_gives_a_later_inventory_the_same_names(tmp_path: Path) -> None:
    first, key = anonymize_inventory(written(OURS, tmp_path))
    later: Any = json.loads(json.dumps(OURS))
    later["vms"].insert(0, {**later["vms"][0], "Name": "Neu", "Id": "a1b2c3d4-0001-4000-8000-000000000009"})
    second, key = anonymize_inventory(written(later, tmp_path), key)
    assert json.loads(second)["vms"][1]["Name"] == json.loads(first)["vms"][0]["Name"]
    assert key.originals["vm001"] == "Pflaume"
    assert key.originals["vm002"] == "Neu"


def test_invalid_key_file_is_refused(tmp_path: Path) -> None:
    with pytest.raises(InventoryError, match=r"ours\.json isn't an anonymization key\."):
        read_key(written(OURS, tmp_path))


@pytest.mark.slow
def test_gpus_and_domain_controllers_are_kept_but_gpu_names_are_not(tmp_path: Path) -> None:
    record = sample("todays-business")
    nodes = [replace(node, gpu_count=2, gpu_name="Apfel A2", gpu_partitions=4) for node in record.nodes]
    first = replace(record.vms[0], devices=(HostDevice(DeviceKind.PARTITION, "GPU"),))
    first = replace(first, guest=replace(first.guest, is_domain_controller=True))
    record = replace(record, nodes=tuple(nodes), vms=(first, *record.vms[1:]))
    content, _ = anonymize_inventory(written(msgspec.to_builtins(inventory_of(record)), tmp_path))
    (tmp_path / "shared.json").write_bytes(content)
    shared = read_inventory(tmp_path / "shared.json").record
    assert {(node.gpu_count, node.gpu_name, node.gpu_partitions) for node in shared.nodes} == {(2, "gpu001", 4)}
    assert (len(shared.vms[0].devices), shared.vms[0].guest.is_domain_controller) == (1, True)


def test_windows_keywords_in_settings_are_kept(tmp_path: Path) -> None:
    """Enums are written by name, as the collector does."""
    told = {
        "cluster": {"ResiliencyLevel": "IsolateOnSpecialHeartbeat", "ClusterFunctionalLevel": 10},
        "hosts": [{"ComputerName": "Birne", "SmbBandwidthLimits": [{"Category": "LiveMigration"}]}],
        "faultDomains": [{"Name": "Apfel", "Type": "StorageNode"}],
        "vms": [
            {"Name": "Quitte", "AutomaticCriticalErrorAction": "None", "CheckpointType": "Disabled"},
            {"Name": "Feige", "Processor": {"CompatibilityForMigrationMode": "MinimumFeatureSet"}},
        ],
    }
    content, _ = anonymize_inventory(written({"format": "hvgui-inventory", "version": 1, **told}, tmp_path))
    for word in ("IsolateOnSpecialHeartbeat", "LiveMigration", "StorageNode", "None", "Disabled", "MinimumFeatureSet"):
        assert f'"{word}"' in content.decode()


MEASURED: Any = {
    **OURS,
    "samples": [
        {"ComputerName": "Birne", "Start": "2026-03-14T09:00:00Z", "VMs": [{"Id": "a1b2c3d4", "Name": "Feige"}]}
    ],
    "history": [
        {"Series": "Volume.Size.Total", "Name": "Keller", "Start": "2026-03-14T00:00:00Z", "Values": "1,,2.5e12,1E-05"},
        {"Series": "VM.Cpu.Usage", "Id": "a1b2c3d4", "Name": "Pflaume", "Values": ["1", None, 2.5]},
    ],
    "migrationEvents": [
        {
            "Id": 20417,
            "TimeCreated": "2026-03-14T09:00:00.5Z",
            "MachineName": "Birne",
            "Properties": ["4711", "x", "7,5"],
        }
    ],
}


@pytest.mark.slow
def test_a_name_survives_in_no_place_of_the_measurements(tmp_path: Path) -> None:
    value: Any = json.loads(json.dumps(MEASURED))
    for container, key in texts_in([value["samples"], value["history"], value["migrationEvents"]]):
        for name in ("Zebra", "VM.Zebra", "10.77.0.1"):
            before, container[key] = container[key], name
            content = anonymize_inventory(written(value, tmp_path))[0].decode()
            assert name.removeprefix("VM.") not in content, f"{key} came out"
            container[key] = before


def test_measured_numbers_are_kept_but_not_a_deleted_vm_whose_name_is_a_number(tmp_path: Path) -> None:
    shared = json.loads(anonymize_inventory(written(MEASURED, tmp_path))[0])
    assert [entry["Values"] for entry in shared["history"]] == ["1,,2.5e12,1E-05", ["1", None, 2.5]]
    (event,) = shared["migrationEvents"]
    assert (event["Id"], event["Properties"]) == (20417, ["name001", "name002", "7,5"])


@pytest.mark.parametrize(
    "text", ["written by hvgui from a simulated cluster", inventory_of(sample("small-business"))["collector"]]
)
def test_file_that_hvgui_wrote_still_says_so(text: str, tmp_path: Path) -> None:
    assert json.loads(anonymize_inventory(written({**OURS, "collector": text}, tmp_path))[0])["collector"] == text


def test_host_reserves_loads_and_dates_of_checkpoints_are_kept(tmp_path: Path) -> None:
    value: Any = msgspec.to_builtins(inventory_of(sample("small-business")))
    value["hosts"][0]["HostReserve"] = 5 << 30
    value["vms"][0] |= {"CpuPercent": 37.5, "Checkpoints": [{"Name": "Apfel", "CreationTime": "2025-09-01T10:00:00Z"}]}
    shared = json.loads(anonymize_inventory(written(value, tmp_path))[0])
    assert (shared["hosts"][0]["HostReserve"], shared["vms"][0]["CpuPercent"]) == (5 << 30, 37.5)
    assert shared["vms"][0]["Checkpoints"] == [{"Name": "checkpoint001", "CreationTime": "2025-09-01T10:00:00Z"}]
