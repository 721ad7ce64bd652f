"""Windows paths are taken apart in the same way with and without the prefix for long paths."""

import re
from collections.abc import Iterator
from pathlib import Path

import msgspec
import pytest

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values import windows_paths
from hvgui.lab.importing.inventory import import_inventory
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.shared_volumes import RemoveSharedVolume
from hvgui.requests.vms.create_and_delete import DeleteVm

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


def written_with_long_paths(plain: Path, folder: Path) -> Path:
    inventory = msgspec.json.decode(plain.read_text("utf-8-sig"))
    inventory["vms"] = with_long_paths(inventory["vms"])
    prefixed = folder / plain.name
    prefixed.write_bytes(msgspec.json.encode(inventory))
    return prefixed


def requests_on_files(cluster: Cluster) -> Iterator[Request]:
    yield from map(RemoveSharedVolume, cluster.volumes)
    for vm in list(cluster.vms)[:3]:
        yield from (MoveStorage(vm, volume) for volume in cluster.volumes)
        yield DeleteVm(vm, delete_files=True)


def checked(path: Path) -> list[object]:
    record = import_inventory(path).record
    cluster = Cluster(record)
    problems = [problem for request in requests_on_files(cluster) for problem in request.check(cluster)]
    return [*without_prefixes(record.vms), *((problem.code, problem.severity) for problem in problems)]


def forecast_ratings(path: Path) -> list[Rating]:
    lab = Lab.load(path)
    return [lab.forecast(request).brief.rating for request in requests_on_files(lab.world.cluster)]


@pytest.mark.slow
@pytest.mark.parametrize("plain", INVENTORIES, ids=lambda path: path.stem)
def test_vms_and_checks_are_the_same_with_long_paths(plain: Path, tmp_path: Path) -> None:
    assert checked(written_with_long_paths(plain, tmp_path)) == checked(plain)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["unsound", "neglected-pool", "one-host"])
def test_forecasts_are_the_same_with_long_paths(name: str, tmp_path: Path) -> None:
    (plain,) = (path for path in INVENTORIES if path.stem == name)
    assert forecast_ratings(written_with_long_paths(plain, tmp_path)) == forecast_ratings(plain)
