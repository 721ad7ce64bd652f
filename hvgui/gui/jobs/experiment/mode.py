"""The mode of a job's dialog in which other conditions are tried."""

from typing import TYPE_CHECKING, Any, ClassVar

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QToolTip

from hvgui.gui.jobs.experiment.view import ExperimentView
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import discard, enable_unless, push_button
from hvgui.lab.forecasts.experiments.conditions import Route

if TYPE_CHECKING:
    from hvgui.gui.jobs.dialogs.dialog import JobDialog


class ExperimentMode[R: Route, V: ExperimentView[Any, Any]](QObject):
    """Puts the experiment in the place of the form, keeps it in step with the draft, and leads back."""

    tip: ClassVar[str]
    """The tooltip of its button."""

    def __init__(self, dialog: JobDialog[Any]) -> None:
        super().__init__(dialog)
        self._dialog = dialog
        self.view: V | None = None
        self.is_wanted = False
        """Whether other conditions are tried as soon as the first draft allows it."""
        self.try_button = push_button(tr("Try other con&ditions"), "try other conditions", self.open)
        self.try_button.setProperty("role", "beside links")
        dialog.answer.details.row.addWidget(self.try_button)

    # What each kind of job writes

    def is_offered(self) -> bool:
        """Return whether the draft is of a kind that has other conditions."""
        raise NotImplementedError

    def find_route(self) -> R | None:
        """Return what can be tried under other conditions now, if there is anything."""
        raise NotImplementedError

    def build_view(self, route: R) -> V:
        """Return the view, as a child of the dialog."""
        raise NotImplementedError

    def use_conditions(self, route: R, conditions: Any) -> None:
        """Give the lab these conditions."""
        raise NotImplementedError

    def why_not(self) -> str:
        """Return why the button is disabled, or an empty string."""
        return str(self._dialog.job.why_not_send())

    # The same for all

    @property
    def is_open(self) -> bool:
        """Whether the experiment has the place of the form."""
        return self.view is not None

    def show_button(self) -> None:
        """Offer the experiment for a draft that has other conditions."""
        is_offered = self._dialog.job.phase is JobPhase.DRAFTING and self.is_offered()
        self.try_button.setVisible(is_offered)
        if is_offered:
            enable_unless(self.try_button, self.why_not(), tr(self.tip))

    def open(self) -> None:
        """Put the experiment in the place of the form, if the draft can start."""
        route = self._find_route_of_draft()
        if route is None or self.view is not None:
            return
        view = self.build_view(route)
        view.form_area.setFixedWidth(self._dialog.form_area.width())
        view.back_wanted.connect(self.close)
        view.use_wanted.connect(self._use_conditions)
        self.view = view
        self._dialog.show_instead(view)
        view.controls[0].slider.setFocus()
        self._dialog.bridge.experiment_opened.emit()

    def open_if_wanted(self) -> None:
        """Open the experiment that a command has asked for, once the draft is checked."""
        if self.is_wanted and self._dialog.isVisible() and not self._dialog.job.draft.is_checking:
            self.is_wanted = False
            self.open()

    def follow_draft(self) -> None:
        """Try the draft's route, or make way for the form if that has something else to say."""
        route = self._find_route_of_draft()
        if self.view is not None and route is not None:
            self.view.experiment.set_route(route)
        elif not self._dialog.job.draft.is_checking:
            self.close()

    def set_form_width(self, width: int) -> None:
        """Keep the sliders as wide as the form."""
        if self.view is not None:
            self.view.form_area.setFixedWidth(width)

    def close(self) -> None:
        """Stop all trials, and return to the form as it was."""
        view = self.view
        if view is not None:
            self.stop_work()
            discard(view)
            self._dialog.show_instead(None)
            self._dialog.redraw()
            self.try_button.setFocus()

    def stop_work(self) -> None:
        """Stop all trials, and let go of the view."""
        view = self.view
        self.view = None
        if view is not None:
            view.stop_work()

    def _find_route_of_draft(self) -> R | None:
        job = self._dialog.job
        return self.find_route() if job.phase is JobPhase.DRAFTING and not job.why_frozen() else None

    def _use_conditions(self) -> None:
        if self.view is None:
            return
        route = self.view.experiment.route
        conditions = self.view.experiment.wanted
        self.close()
        self.use_conditions(route, conditions)
        # A notice in the main window would lie behind this dialog.
        confirmation = tr("The lab now has these conditions. Undo takes them back.")
        buttons = self._dialog.buttons
        QToolTip.showText(buttons.mapToGlobal(buttons.rect().center()), confirmation, self._dialog)
