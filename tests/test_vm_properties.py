"""Some code goes through a VM's properties one by one. These tests name the place where a new property is missing."""

from __future__ import annotations

import ast
import inspect
import textwrap
from collections.abc import Callable
from types import ModuleType
from typing import NamedTuple

import pytest

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.engine.saving import loading
from hvgui.exchange.export.configuration import without_cluster_references
from hvgui.exchange.imports import found_vms
from hvgui.exchange.inventory.comparing import carried_over, facts
from hvgui.requests.vms.import_and_clone import cloned


class Place(NamedTuple):
    code: ModuleType | Callable[..., VirtualMachine]
    question: str
    """If the answer is yes, the code has to handle the property."""

    def __str__(self) -> str:
        if isinstance(self.code, ModuleType):
            return self.code.__name__
        return f"{self.code.__module__}:{self.code.__qualname__}"

    def properties(self) -> set[str]:
        """Return what the code reads from a VM, and what a function sets in the VM that it returns."""
        nodes = list(ast.walk(ast.parse(textwrap.dedent(inspect.getsource(self.code)))))
        read = {node.attr for node in nodes if isinstance(node, ast.Attribute) and ast.unparse(node.value) == "vm"}
        written = {node.arg for node in nodes if isinstance(node, ast.keyword) and node.arg}
        if self.code is carried_over:
            return {*written, *carried_over.ROLE_FIELDS, *carried_over.VM_FIELDS}
        return read if isinstance(self.code, ModuleType) else written


PLACES = {
    "compare": Place(facts, "Is a change between two readings of a cluster worth telling?"),
    "keep": Place(carried_over, "Does the lab's value stay when a new reading doesn't have one?"),
    "import": Place(found_vms, "Can an imported file give it an invalid value?"),
    "load": Place(loading, "Does it refer to another object, or can a damaged value break the simulation?"),
    "export": Place(without_cluster_references, "Does it only make sense in the VM's own cluster?"),
    "clone": Place(cloned, "Does a clone get it?"),
}

HANDLED_IN = {
    "id": "load export clone",
    "name": "compare import load clone",
    "guid": "compare clone",
    "owner": "compare load export clone",
    "state": "compare import clone",
    "vcpus": "compare import clone",
    "memory": "compare import clone",
    "assigned_bytes": "import",
    "load": "keep import export clone",
    "disks": "compare import load export clone",
    "adapters": "compare import export clone",
    "guest": "compare keep clone",
    "clients": "keep import clone",
    "processor_compatibility": "compare clone",
    "seen_features": "",
    "booted_vendor": "",
    "preferred_owners": "compare keep export clone",
    "possible_owners": "compare keep export clone",
    "priority": "compare keep clone",
    "migration_networks": "keep export clone",
    "highly_available": "compare clone",
    "task": "load export",
    "generation": "import clone",
    "notes": "keep clone",
    "tags": "keep clone",
    "scsi_controllers": "import clone",
    "saved_bytes": "import",
    "scheduling": "import clone",
    "snapshots": "compare import load export",
    "current_snapshot": "import load",
    "last_snapshot": "import load",
    "is_template": "keep",
    "failover": "keep import load clone",
    "anti_affinity": "compare keep import clone",
    "start_delay_seconds": "keep import load clone",
    "pending": "export",
    "failed_over_ns": "export",
    "is_failed": "export",
    "failed_ns": "export",
    "starts_again": "export",
    "fails_back_to": "load export",
    "without_adapters": "clone",
    "dvd": "compare",
    "services_off": "clone",
    "automatic": "clone",
    "start_order": "keep clone",
    "resiliency_seconds": "keep clone",
    "storage_pause_seconds": "keep clone",
    "preferred_site": "keep clone",
    "follows_storage_ns": "",
    "version": "compare clone",
    "devices": "compare",
    "checkpoints": "clone",
    "role": "",
    "lacks_room": "",
    "minimum_features": "clone",
    "move_type": "keep clone",
    "is_replica": "",
    "protection": "export",
    "reported": "export",
    "more_dvds": "",
    "local_files": "export",
    "tpm_guardians": "clone",
    "virtual_sans": "",
    "dvd_slots": "compare clone",
    "are_controllers_read": "compare clone",
    "allows_nesting": "compare clone",
    "unread_memory": "compare clone",
    "memory_status": "",
    "is_id_assumed": "",
    "cloned_from": "",
    "surplus": "export",
    "usual_demand": "import export",
    "left_file_bytes": "export",
    "started_ns": "export",
    "read_fault": "export",
    "automatic_checkpoints": "compare clone",
}
"""For each property, the places that handle it. Only a person can decide that, so it isn't derived from the record."""


def test_every_property_has_been_considered_in_every_place() -> None:
    new = [name for name in VirtualMachine.__struct_fields__ if name not in HANDLED_IN]
    questions = "\n".join(f"  {key}: {place.question} See {place}." for key, place in PLACES.items())
    assert not new, f"Enter {', '.join(new)} in HANDLED_IN, with each place whose answer is yes:\n{questions}"
    assert HANDLED_IN.keys() == set(VirtualMachine.__struct_fields__)
    assert {key for keys in HANDLED_IN.values() for key in keys.split()} == PLACES.keys()


@pytest.mark.parametrize("key", PLACES)
def test_place_handles_its_properties(key: str) -> None:
    forgotten = {name for name, keys in HANDLED_IN.items() if key in keys.split()} - PLACES[key].properties()
    assert not forgotten, f"{PLACES[key]} doesn't handle {', '.join(sorted(forgotten))}."
