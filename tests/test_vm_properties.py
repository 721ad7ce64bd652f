"""A new field of a VM needs a kind, and some code goes through the fields by hand. These tests say where."""

import ast
import inspect
from types import ModuleType
from typing import NamedTuple

import pytest

from hvgui.cluster.records.snapshots import HeldSettings, Snapshot
from hvgui.cluster.records.vm_fields import VM_FIELDS, FieldKind, fields_of_kind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.engine.saving import loading
from hvgui.exchange.imports import found_vms
from hvgui.exchange.inventory.comparing import facts


class Place(NamedTuple):
    code: ModuleType
    question: str
    """If the answer is yes, the code has to handle the field."""
    handled: str
    """The fields for which it is. Only a person can decide that."""

    def fields_in_code(self) -> set[str]:
        nodes = ast.walk(ast.parse(inspect.getsource(self.code)))
        return {node.attr for node in nodes if isinstance(node, ast.Attribute) and ast.unparse(node.value) == "vm"}


PLACES = (
    Place(
        facts,
        "Is a change between two readings of a cluster worth telling?",
        "name guid owner state vcpus memory disks adapters guest processor_compatibility preferred_owners "
        "possible_owners priority highly_available snapshots anti_affinity dvd version devices dvd_slots "
        "are_controllers_read allows_nesting unread_memory automatic_checkpoints",
    ),
    Place(
        found_vms,
        "Can an imported file give it an invalid value?",
        "name state vcpus memory assigned_bytes load disks adapters clients generation scsi_controllers saved_bytes "
        "scheduling snapshots current_snapshot last_snapshot failover anti_affinity start_delay_seconds usual_demand",
    ),
    Place(
        loading,
        "Does it refer to another object, or can a damaged value break the simulation?",
        "id name owner disks task snapshots current_snapshot last_snapshot failover start_delay_seconds fails_back_to",
    ),
)


@pytest.mark.checklist
def test_every_field_has_a_kind() -> None:
    new = [name for name in VirtualMachine.__struct_fields__ if name not in VM_FIELDS]
    questions = "\n".join(f"  {place.question} See {place.code.__name__}." for place in PLACES)
    assert not new, f"Give {', '.join(new)} a kind in cluster/records/vm_fields.py, and decide:\n{questions}"
    assert VM_FIELDS.keys() == set(VirtualMachine.__struct_fields__)


@pytest.mark.checklist
def test_checkpoints_can_store_every_setting_of_hyper_v() -> None:
    stored = {*Snapshot.__struct_fields__, *HeldSettings.__struct_fields__}
    new = [name for name in fields_of_kind(FieldKind.CONFIGURATION, FieldKind.EXCLUSIVE) if name not in stored]
    assert not new, f"Add {', '.join(new)} to HeldSettings in cluster/records/snapshots.py, with the default UNSET."


@pytest.mark.parametrize("place", PLACES, ids=lambda place: place.code.__name__)
def test_place_handles_its_fields(place: Place) -> None:
    forgotten = set(place.handled.split()) - place.fields_in_code()
    assert not forgotten, f"{place.code.__name__} doesn't handle {', '.join(sorted(forgotten))}."
