"""The conditions of Dynamic Memory."""

from __future__ import annotations

from hvgui.requests.conditions.condition import JobConditions
from hvgui.requests.vms.memory_and_processors import SetMemory

DYNAMIC_MEMORY: JobConditions[SetMemory] = JobConditions("Dynamic Memory", (SetMemory,), ())
