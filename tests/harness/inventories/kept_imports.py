"""Imports an inventory once for all tests that begin with an equal one."""

from dataclasses import dataclass, field
from pathlib import Path

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.lab.importing.inventory import import_inventory
from hvgui.simulation.lab import Lab
from tests.harness.kept_results import keep_results


@dataclass(frozen=True)
class _File:
    """An import depends on a file's name and content, but not on its folder."""

    name: str
    content: bytes
    path: Path = field(compare=False)


def read_once(path: Path, *, content: bytes | None = None) -> ImportedInventory:
    """Return what `read_inventory` does."""
    if content is None:
        return _read_file(_File(path.name, path.read_bytes(), path))
    return _read_content(_File(path.name, content, path))


def import_once(path: Path) -> ImportedInventory:
    """Return what `import_inventory` does for an inventory."""
    return _import_file(_File(path.name, path.read_bytes(), path))


def load_lab(path: Path) -> Lab:
    """Return a new lab, as `Lab.load` does for an inventory."""
    return Lab._built(Cluster(import_once(path).record).record())


@keep_results
def _read_file(file: _File) -> ImportedInventory:
    return read_inventory(file.path)


@keep_results
def _read_content(file: _File) -> ImportedInventory:
    return read_inventory(file.path, content=file.content)


@keep_results
def _import_file(file: _File) -> ImportedInventory:
    return import_inventory(file.path)
