"""The conditions of Migrate."""

from __future__ import annotations

from hvgui.requests.conditions.condition import JobConditions
from hvgui.requests.migration.live_migration import LiveMigrate

MIGRATE: JobConditions[LiveMigrate] = JobConditions("Migrate", (LiveMigrate,), ())
