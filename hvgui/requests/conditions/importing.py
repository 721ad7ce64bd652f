"""The conditions of Import."""

from __future__ import annotations

from hvgui.requests.conditions.condition import JobConditions
from hvgui.requests.vms.import_and_clone import ImportVm

IMPORT: JobConditions[ImportVm] = JobConditions("Import", (ImportVm,), ())
