"""Windows paths are taken apart in the same way with and without the prefix for long paths."""

import re
from pathlib import Path

import msgspec
import pytest

from hvgui import Lab
from hvgui.cluster.values import windows_paths
from hvgui.lab.importing.inventory import import_inventory

INVENTORIES = sorted((Path(__file__).parents[2] / "data" / "inventories").glob("*.json"))
INVENTORIES += sorted((Path(__file__).parents[3] / "resources" / "samples").glob("*.json"))


def long(path: str) -> str:
    return f"\\\\?\\UNC{path[1:]}" if path.startswith("\\\\") else f"\\\\?\\{path}"


@pytest.mark.parametrize(
    ("path", "parts", "server", "volume"),
    [
        (r"C:\VMs\a.vhdx", ("C:", "VMs", "a.vhdx"), "", ""),
        (r"C:\ClusterStorage\Gold\a.vhdx", ("C:", "ClusterStorage", "Gold", "a.vhdx"), "", "Gold"),
        (r"\\FS1\ClusterStorage\x\a.vhdx", (r"\\FS1\ClusterStorage", "x", "a.vhdx"), "fs1", ""),
        (r"\\HV1\c$\ClusterStorage\Gold\a.vhdx", (r"\\HV1\c$", "ClusterStorage", "Gold", "a.vhdx"), "hv1", "Gold"),
    ],
)
def test_path_has_the_same_parts_in_every_spelling(path: str, parts: tuple[str, ...], server: str, volume: str) -> None:
    for spelling in (path, long(path), path.replace("\\", "/")):
        assert windows_paths.path_parts(spelling) == parts
        assert windows_paths.file_name_of(spelling) == "a.vhdx"
        assert windows_paths.server_of(spelling) == server
        assert windows_paths.is_on_share(spelling) is bool(server)
        assert windows_paths.shared_volume_folder(spelling) == volume
        assert windows_paths.is_below(spelling, windows_paths.parent_folder(path).upper())
        assert not windows_paths.is_below(spelling, path.removesuffix(".vhdx"))


def test_volume_id_is_no_share() -> None:
    path = r"\\?\Volume{AB}\VMs\a.vhdx"
    assert windows_paths.volume_id_of(path) == windows_paths.volume_id_of(r"\\?\Volume{AB}") == r"\\?\volume{ab}"
    assert not windows_paths.is_on_share(path)
    assert not windows_paths.server_of(path)


@pytest.mark.parametrize(("path", "folder"), [(r"C:\a", "C:"), (r"\\?\C:\x\a", r"\\?\C:\x"), ("a", ""), ("", "")])
def test_parent_folder_keeps_the_prefix(path: str, folder: str) -> None:
    assert windows_paths.parent_folder(path) == folder


def with_long_paths(value: object) -> object:
    if isinstance(value, dict):
        return {key: with_long_paths(inner) for key, inner in value.items()}
    if isinstance(value, list):
        return [with_long_paths(inner) for inner in value]
    is_path = isinstance(value, str) and re.match(r"[A-Za-z]:\\|\\\\\w", value)
    return long(value) if is_path else value


def without_prefixes(value: object) -> list[str]:
    text = msgspec.json.format(msgspec.json.encode(value)).decode()
    text = re.sub(r"\\\\\\\\\?\\\\UNC", r"\\\\", text, flags=re.IGNORECASE)
    return text.replace("\\\\\\\\?\\\\", "").splitlines()


def answers(path: Path) -> list[object]:
    lab = Lab.load(path)
    found: list[object] = [without_prefixes(import_inventory(path).record.vms)]
    found += [lab.forecast("remove-csv", volume=volume.name).brief.rating for volume in lab.volumes]
    for vm in list(lab.vms)[:3]:
        found += [lab.forecast("move-storage", vm=vm.name, volume=volume.name).brief.rating for volume in lab.volumes]
        found.append(lab.forecast("delete-vm", vm=vm.name, delete_files=True).brief.rating)
    return found


@pytest.mark.slow
@pytest.mark.parametrize("plain", INVENTORIES, ids=lambda path: path.stem)
def test_cluster_is_the_same_when_its_vms_have_long_paths(plain: Path, tmp_path: Path) -> None:
    inventory = msgspec.json.decode(plain.read_text("utf-8-sig"))
    inventory["vms"] = with_long_paths(inventory["vms"])
    prefixed = tmp_path / plain.name
    prefixed.write_bytes(msgspec.json.encode(inventory))
    for found, expected in zip(answers(prefixed), answers(plain), strict=True):
        assert found == expected
