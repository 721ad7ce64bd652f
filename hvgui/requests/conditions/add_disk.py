"""The conditions of Add disk."""

from __future__ import annotations

from hvgui.requests.conditions.condition import JobConditions
from hvgui.requests.storage.disks import AddDisks

ADD_DISK: JobConditions[AddDisks] = JobConditions("Add disk", (AddDisks,), ())
