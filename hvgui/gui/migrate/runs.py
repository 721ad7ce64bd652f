"""Migrations that the dialog has asked for: from the request to the receipt, the task, and its end."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject

from hvgui.cluster.ids import VmId
from hvgui.gui.graphs.history import history_of
from hvgui.gui.model.followed import Followed, FollowedRuns
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.migration import CancelMigration

if TYPE_CHECKING:
    from hvgui.gui.kit.migration_draft import Migration
    from hvgui.gui.model.bridge import Bridge


@dataclass(kw_only=True)
class MigrationRun(Followed):
    """One VM's migration."""

    vm: VmId
    request: Migration | None
    forecast: Forecast | None = None


class Runs(FollowedRuns):
    """Submits the requests and follows each to its end."""

    def __init__(self, bridge: Bridge, runs: list[MigrationRun], parent: QObject) -> None:
        super().__init__(bridge, runs, parent)
        self._history = history_of(bridge)
        self.runs = runs

    def cancel(self, run: MigrationRun) -> None:
        """Request that a run be canceled. A refusal is shown as a notice in the window."""
        if run.task is not None:
            self._bridge.submit(CancelMigration(task=run.task))

    def _begun(self, run: Followed) -> None:
        """Store the forecast that was on screen with the task."""
        if isinstance(run, MigrationRun) and run.task is not None and run.forecast is not None:
            self._history.migrations.remember_forecast(run.task, run.forecast)
