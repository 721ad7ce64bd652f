"""Turning off single integration services, and which features that disables."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import IntegrationService
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.requests.core.problems import blockers
from hvgui.requests.vms.lifecycle import ShutDownVm
from hvgui.requests.vms.settings import SetIntegrationServices
from tests.harness.engine.engine_world import VM, Lab, guest, lab_record


def test_vm_cant_be_shut_down_without_the_service_for_it() -> None:
    lab = Lab(lab_record(guest()))
    lab.ask(SetIntegrationServices(VM, (IntegrationService.SHUTDOWN, IntegrationService.BACKUP)))
    (problem,) = blockers(ShutDownVm(VM).check(lab.world.cluster))
    assert problem.code == "shutdown-service-off"
    lab.ask(SetIntegrationServices(VM, (IntegrationService.BACKUP,)))
    lab.ask(ShutDownVm(VM))


def test_powershell_changes_services_by_their_ids() -> None:
    vm = replace(guest(), services_off=(IntegrationService.BACKUP,))
    cluster = Cluster(lab_record(vm, profile=PROFILES["2012 R2"]))
    _, enable, disable = SetIntegrationServices(VM, (IntegrationService.TIME,)).statements(cluster).splitlines()
    assert enable.endswith("'*5CED1297-4598-4915-A5FC-AD21BB4D02A4' } | Enable-VMIntegrationService  # VSS")
    assert "'*2497F4DE-E9FA-4204-80E4-4B75C46419C0' } | Disable-VMIntegrationService" in disable
