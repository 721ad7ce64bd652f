"""VM settings in a lab file are saved, replayed and undone like everything else."""

from pathlib import Path

from hvgui.cluster.records.vm_settings import DvdImage, IntegrationService
from hvgui.lab.running.session import Session
from hvgui.requests.vms.settings import SetDvdDrive, SetIntegrationServices, SetNotes
from tests.harness.engine.engine_world import VM, guest, lab_record


def test_settings_survive_reopening(tmp_path: Path) -> None:
    path = tmp_path / "lab.hvlab"
    session = Session.new(lab_record(guest()), path=path)
    session.start()
    asked = (
        SetNotes(VM, "Payroll"),
        SetDvdDrive(VM, "\\\\files\\iso\\setup.iso"),
        SetIntegrationServices(VM, (IntegrationService.TIME,)),
    )
    assert all(session.submit(request).result(20).accepted for request in asked)
    session.close()
    again = Session.open(path)
    (vm,) = again.opening().record.vms
    again.close()
    assert (vm.notes, vm.services_off) == ("Payroll", (IntegrationService.TIME,))
    assert vm.dvd == DvdImage("\\\\files\\iso\\setup.iso")
