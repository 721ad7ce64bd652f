"""The mode of the Migrate dialog in which other conditions are tried. The folder `experiment` has its view."""

from hvgui.cluster.records.tasks import TaskKind
from hvgui.gui.features.migration.migrate.experiment.view import MigrationExperimentView
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.experiment.mode import ExperimentMode
from hvgui.lab.forecasts.experiments.migration_experiment import (
    MigrationConditions,
    MigrationRoute,
    changes_chosen_network,
    find_route,
    requests_to_set,
)
from hvgui.requests.migration.live_migration import LiveMigrate


class MigrationExperimentMode(ExperimentMode[MigrationRoute, MigrationExperimentView]):
    """Offers other conditions for the draft of one live migration."""

    tip = "Shows the forecast for another speed of the network, or for a busier guest."

    def __init__(self, dialog: JobDialog[MigrateJob]) -> None:
        super().__init__(dialog)
        self._job = dialog.job

    def is_offered(self) -> bool:
        return not self._job.is_for_several and self._job.kind is TaskKind.LIVE_MIGRATION

    def find_route(self) -> MigrationRoute | None:
        job = self._job
        request = None if job.is_for_several else job.draft.request_for(job.shown_vm)
        return find_route(job.cluster, request) if isinstance(request, LiveMigrate) else None

    def build_view(self, route: MigrationRoute) -> MigrationExperimentView:
        return MigrationExperimentView(self._job, route, self._dialog)

    def use_conditions(self, route: MigrationRoute, conditions: MigrationConditions) -> None:
        request = self._job.draft.request_for(self._job.shown_vm)
        if not isinstance(request, LiveMigrate):
            return
        cluster = self._job.cluster
        # The target stays, even if the form had only proposed it.
        if changes_chosen_network(cluster, request, route, conditions):
            request = route.migration
        self._dialog.bridge.submit_all(requests_to_set(cluster, route, conditions))
        self._dialog.fill_form(request)
