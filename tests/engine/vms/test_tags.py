"""Tags can be changed in any state of the VM, one or several at a time."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vms import VmState
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.settings import MAX_TAGS, ChangeTags
from tests.harness.engine.engine_world import VM, Lab, guest, lab_record


@pytest.fixture
def lab() -> Lab:
    return Lab(lab_record(replace(guest(0), tags=("web", "old")), guest(1)))


def test_tags_change_while_the_vm_migrates(lab: Lab) -> None:
    owner = lab.world.cluster.vms[VM].owner
    lab.ask(LiveMigrate(VM, next(node for node in lab.world.cluster.nodes if node != owner)))
    lab.ask(ChangeTags(VM, add=("SQL", "Web"), remove=("OLD",)))
    vm = lab.world.cluster.vms[VM]
    assert vm.tags == ("web", "SQL")
    assert vm.state is VmState.RUNNING
    assert vm.task is not None


@pytest.mark.parametrize(
    ("add", "said"),
    [
        (("a,b",), "Enter 1 to 64 characters without a comma."),
        ((" ",), "Can't use"),
        (("one\ntwo",), "Can't use"),
        (tuple(map(str, range(MAX_TAGS))), "the maximum is 32"),
        (("WEB",), "already has these tags"),
    ],
)
def test_invalid_tags_are_refused_with_a_reason(lab: Lab, add: tuple[str, ...], said: str) -> None:
    assert said in " ".join(str(one) for one in blockers(ChangeTags(VM, add).check(lab.world.cluster)))


def test_powershell_sets_all_tags_in_virtual_machine_manager(lab: Lab) -> None:
    name = lab.world.cluster.vms[VM].name
    said = ChangeTags(VM, ("sql",)).statements(lab.world.cluster)
    assert said == f"# In Virtual Machine Manager, set the tag of {name} to: web, old, sql"
