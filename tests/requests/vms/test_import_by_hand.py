"""What a person is told of a VM that Hyper-V can't import."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import Guest
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.requests.checks.vms.incoming_vm import ExportFacts
from hvgui.requests.vms.import_and_clone import ImportVm
from tests.harness.engine.storage_labs import busy_guest, storage_record

LINUX = "Ubuntu Linux (64-bit)"


@pytest.mark.parametrize(
    ("release", "generation", "system", "sentence"),
    [
        ("2022", 2, LINUX, "generation 2, and for Secure Boot the template Microsoft UEFI Certificate Authority."),
        ("2012 R2", 2, LINUX, "generation 2, and turn Secure Boot off"),
        ("2022", 2, "Windows Server 2022", "generation 2. Its Secure Boot only starts Windows"),
        ("2022", 1, LINUX, "generation 1, which has no Secure Boot."),
    ],
)
@pytest.mark.parametrize("facts", [{"is_foreign": True}, {"unsupported_version": 4.0}])
def test_new_vm_by_hand_gets_its_generation_and_secure_boot(release, generation, system, sentence, facts):
    cluster = Cluster(replace(storage_record(), profile=PROFILES[release]))
    machine = replace(busy_guest(), generation=generation, guest=Guest(system))
    request = ImportVm(machine, export=ExportFacts(guid=machine.guid, name=machine.name, **facts))
    assert sentence in " ".join(request.statements(cluster).replace("#", " ").split())
