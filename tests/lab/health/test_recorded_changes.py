"""The changes of a followed cluster, with who made them."""

import re

import pytest
from msgspec.structs import replace

from hvgui.cluster.rules.vms.boot_order import boot_order_of
from hvgui.exchange.recording.events import Change, SeenChange
from hvgui.exchange.recording.step_records import RealStepKind, SentStep, StepCause, StepEnd, StepGoal
from hvgui.lab.health.recorded_changes import described_changes, shortened
from hvgui.lab.importing.recorded import import_full_reading
from hvgui.real_cluster.following.configuration_changes import ConfigurationWatch
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.real_cluster.mornings import few_vms

MINUTE_MS = 60_000


def setting(minute: int, fact: str = "memory", vm: str = "WEB03") -> SeenChange:
    return SeenChange(minute * MINUTE_MS, Change.CONFIGURATION, vm.lower(), vm, sentence="It changed.", fact=fact)


@pytest.mark.parametrize(
    ("change", "cause", "user"),
    [
        (setting(11), StepCause.CONFIRMED, "admin"),
        (setting(9), StepCause.CONFIRMED, ""),
        (setting(70), StepCause.CONFIRMED, ""),
        (setting(11), StepCause.ERROR, ""),
        (setting(11, fact="processors"), StepCause.CONFIRMED, ""),
        (setting(11, vm="WEB04"), StepCause.CONFIRMED, ""),
    ],
)
def test_step_only_explains_its_own_change(change: SeenChange, cause: StepCause, user: str) -> None:
    sent = SentStep(10 * MINUTE_MS, "1", "Set memory", "admin", StepGoal(RealStepKind.MEMORY, "HV01", "web03"), "")
    (described,) = described_changes([change], [sent, StepEnd(11 * MINUTE_MS, "1", cause)])
    assert described.user == user


def test_shortened_list_leaves_out_a_vm_that_came_back_and_keeps_one_that_was_restored() -> None:
    seen = [
        SeenChange(1, Change.VM_REMOVED, "1", "APP01", "HV01"),
        SeenChange(2, Change.VM_ADDED, "1", "APP01", "HV02"),
        SeenChange(3, Change.VM_REMOVED, "2", "FILE01", "HV01"),
        SeenChange(4, Change.VM_ADDED, "3", "FILE01", "HV01"),
        *(SeenChange(5, Change.CONFIGURATION, node=f"HV0{number}", fact="updates") for number in range(1, 5)),
        setting(6),
    ]
    assert [sentence for _, sentence in shortened(described_changes(seen, ()))] == [
        "FILE01 was replaced by a VM of the same name, as by a restore.",
        "HV01, HV02, HV03 and HV04 were patched.",
        "It changed.",
    ]


def test_boot_order_is_a_change_and_the_checkpoint_of_a_backup_is_none() -> None:
    simulated = SimulatedCluster(few_vms(1))
    cluster = simulated.world.cluster
    (vm,) = cluster.vms.values()
    watch = ConfigurationWatch()
    watch.changes(import_full_reading(simulated.full_reading()).record, 0)
    cluster.put(replace(vm, start_order=boot_order_of(vm)[::-1]))
    simulated.backed_up_vms.add(vm.id)
    assert simulated.apply(TakeSnapshot(vm.id, "Backup")).accepted
    simulated.advance(60)
    (change,) = described_changes(watch.changes(import_full_reading(simulated.full_reading()).record, 1), ())
    assert re.fullmatch(f"VM {vm.name} has the boot order '.+' instead of the boot order '.+'.", change.sentence)
