"""The view that takes the place of a job's form, answer and buttons while the user tries other conditions."""

from collections.abc import Sequence
from typing import Any, ClassVar

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QFrame, QLayout, QWidget

from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.gui.jobs.copying.copy_result import CopyResultButton, ResultCaption, caption_result
from hvgui.gui.jobs.experiment.control import ConditionControl
from hvgui.gui.jobs.experiment.experiment import Experiment
from hvgui.gui.jobs.experiment.tracks import ConditionScale, Track
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.refusals.veil import Veil
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.screen_fit import STAYS_IN_VIEW
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import WrappedLabel, enable_unless, hbox, link_button, push_button, vbox
from hvgui.gui.widgets.forms.form_page import scrolled
from hvgui.lab.forecasts.experiments.conditions import Route, TriedForecast

_BUTTON_WIDTH, _BUTTON_HEIGHT = 80, 32
_HINT_INDENT = 8


class ExperimentView[R: Route, F: TriedForecast](QWidget):
    """Sliders at the left, and the answer with its graphs at the right. It changes nothing by itself.

    A subclass adds its sliders, and then calls `lay_out`.
    """

    about_use: ClassVar[str]
    """The tooltip of Use in this lab."""
    back_wanted = Signal()
    use_wanted = Signal()

    def __init__(self, job: Job[Any], route: R, scales: Sequence[ConditionScale], parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("other conditions")
        self._job = job
        self._drawn: F | None = None
        self.experiment: Experiment[R, F] = Experiment(job.bridge, route, scales, self)
        self.controls: list[ConditionControl] = []
        self._draw_soon = DeferredCall("draw experiment", self, self._draw)
        self._form = QWidget(self)
        self.subject = WrappedLabel(parent=self._form, role="strong", name="experiment subject")
        promise = WrappedLabel(tr("These conditions only change the forecast."), self._form, tone=Ink.MUTED)
        self._column = vbox(self.subject, promise, margins=(24, 16, 24, 16), spacing=6)
        self._form.setLayout(self._column)
        self.reset = link_button(tr("&Reset"), "reset conditions", self._reset)

    # What each kind of job writes

    def describe_job(self) -> str:
        """Return the line above the sliders."""
        raise NotImplementedError

    def describe_real_value(self, scale: ConditionScale) -> str:
        """Return the sentence on a slider's upright mark."""
        raise NotImplementedError

    def describe_track(self, track: Track) -> str:
        """Return where others would notice on a track whose stops have all been tried."""
        raise NotImplementedError

    def describe_invented(self, conditions: Any) -> list[str]:
        """Return a sentence for each of these conditions that isn't the real one."""
        raise NotImplementedError

    def answer_for(self, forecast: F, real: F) -> Brief:
        """Return the answer, beside the figures of the `real` conditions."""
        raise NotImplementedError

    def draw_forecasts(self, forecast: F, real: F) -> None:
        """Draw a forecast. That of the `real` conditions stands behind it, unless they are one."""
        raise NotImplementedError

    def show_around_graphs(self, forecast: F | None) -> None:
        """Update whatever else follows the forecast. None: there is none yet."""

    def caption_track(self, track: Track) -> str:
        """Return `describe_track` for a reader who doesn't see the slider."""
        return self.describe_track(track)

    @property
    def can_change_lab(self) -> bool:
        """Whether Use in this lab is offered. In a real cluster's lab, an invented value would count as entered."""
        return self._job.backend.is_simulated and not is_imported(self._job.cluster)

    @property
    def has_its_objects(self) -> bool:
        """False for the moment between the removal of an object and the return to the form."""
        raise NotImplementedError

    # Building it

    def add_slider(self, scale: ConditionScale, heading: str, name: str) -> ConditionControl:
        """Add a slider below the others."""
        control = ConditionControl(heading, name, self.experiment.track(scale), self._form)
        control.value_chosen.connect(self._on_value)
        control.error_changed.connect(self.refresh)
        self.controls.append(control)
        self._column.addSpacing(8)
        self._column.addWidget(control)
        return control

    def lay_out(self, graphs: QWidget, below_sliders: QLayout) -> None:
        """Put the answer and these graphs beside the sliders, and show the experiment."""
        self._graphs = graphs
        self._column.addWidget(self.reset, 0, Qt.AlignmentFlag.AlignLeft)
        add_layout(self._column, below_sliders, 1)
        self.form_area = scrolled(self._form, self)
        sides = hbox(self.form_area, (self._build_answer(), 1), margins=0, spacing=0)
        self.setLayout(vbox((sides, 1), self._build_buttons(), margins=0, spacing=0))
        self.veil = Veil(graphs)
        self.experiment.changed.connect(self.refresh)
        self.refresh()
        self._draw()

    def _build_answer(self) -> QWidget:
        side = QFrame(self)
        side.setProperty("role", "aside")
        self.answer = AnswerView(side, "experiment verdict", self._graphs)
        self.answer.keep_steady()
        self.answer.details.reserve_row()
        side.setLayout(vbox(self.answer, margins=(20, 12, 20, 6)))
        return side

    def _build_buttons(self) -> QWidget:
        row = QFrame(self)
        row.setProperty("role", "bottom row")
        row.setProperty(STAYS_IN_VIEW, True)
        self.hint = WrappedLabel(parent=row, tone=Ink.MUTED, name="experiment hint")
        self.hint.setIndent(_HINT_INDENT)
        self.back = push_button(tr("&Back"), "back to form", self.back_wanted.emit, row)
        self.back.setToolTip(tr("Returns to the form as it was."))
        # It looks like a default button, but Enter in a field must not change the lab.
        self.use = push_button(tr("&Use in this lab"), "use conditions", self.use_wanted.emit, row)
        self.use.setProperty("role", "main")
        self.use.setVisible(self.can_change_lab)
        self.copy_result = CopyResultButton(self.answer, self._caption_result, row)
        for button in (self.copy_result, self.back, self.use):
            button.setMinimumSize(_BUTTON_WIDTH, _BUTTON_HEIGHT)
        row.setLayout(hbox(self.copy_result, (self.hint, 1), self.back, self.use, margins=(16, 12, 16, 12), spacing=8))
        return row

    @property
    def _input_error(self) -> str:
        """Why a field is refused. The forecast is then that of a value that the user has only passed while typing."""
        return next((control.error for control in self.controls if control.error), "")

    # From the user to the experiment

    def set_value(self, scale: ConditionScale, bytes_per_second: float) -> None:
        """Move one slider."""
        self.experiment.set_conditions(scale.change(self.experiment.wanted, bytes_per_second))

    def _on_value(self, bytes_per_second: float) -> None:
        control = self.sender()
        if isinstance(control, ConditionControl):
            self.set_value(control.scale, bytes_per_second)

    def _reset(self) -> None:
        real = self.experiment.route.real
        self.controls[0].slider.setFocus()  # The link is about to be disabled.
        self.experiment.set_conditions(real)
        for control in self.controls:
            control.show_value(control.scale.read(real))

    def stop_work(self) -> None:
        """Stop all trials, because the view closes."""
        self.experiment.stop()
        self.experiment.changed.disconnect(self.refresh)
        for control in self.controls:
            control.error_changed.disconnect(self.refresh)
        self._draw_soon.stop()

    # From the experiment to the user

    def refresh(self) -> None:
        """Update the sliders and the buttons at once, and the graphs when the window has time."""
        if not self.has_its_objects:
            return
        self.subject.setText(self.describe_job())
        for control in self.controls:
            self._show_track(control)
        self._show_buttons()
        if not self._draw_soon.isActive():
            self._draw_soon.start()

    def _show_track(self, control: ConditionControl) -> None:
        track = self.experiment.track(control.scale)
        sentence = self.describe_real_value(control.scale)
        # The trials along one slider rest on the values of the others.
        has_other_error = any(other.error for other in self.controls if other is not control)
        if self.experiment.route.has_tracks and not has_other_error:
            sentence = f"{self._describe_trials(track)} {sentence}"
        control.show_track(track, sentence, self.experiment.why_fixed(control.scale))

    def _describe_trials(self, track: Track) -> str:
        if track.is_complete:
            return self.describe_track(track)
        if self.experiment.has_stopped_trying:
            return tr("The other values couldn't be tried.")
        return tr("Calculating the other values...")

    def _show_buttons(self) -> None:
        experiment = self.experiment
        error = self._input_error
        self.copy_result.disable_for(error)
        why_unchanged = tr("These are the real conditions.") if experiment.wanted == experiment.route.real else ""
        enable_unless(self.reset, "" if error else why_unchanged, tr("Returns to the real conditions."))
        enable_unless(self.use, error or why_unchanged, tr(self.about_use))
        if why_unchanged:
            words = (
                "Drag the slider. The upright mark is where it started.",
                "Drag a slider. The upright mark is where it started.",
            )
            self.hint.setText(counted(len(self.controls), *words))
        elif self._job.backend.is_simulated and not is_imported(self._job.cluster):
            self.hint.setText("")
        else:
            self.hint.setText(tr("Invented values can't be kept for a real cluster."))

    def _draw(self) -> None:
        if not self.has_its_objects:
            return
        experiment = self.experiment
        forecast = experiment.shown
        real = experiment.reference
        if forecast is not self._drawn and experiment.is_current:
            self.answer.banner.announcer.expect_new_answer()  # Its figures are news, even below the same headline.
        brief = self._current_brief()
        if brief is None:
            self.answer.show_waiting(tr("Calculating the forecast..."))
        elif brief != self.answer.brief:
            self.answer.show_brief(brief)
        if forecast is not None and real is not None and forecast is not self._drawn:
            self.draw_forecasts(forecast, real)
        self.show_around_graphs(forecast)
        self._drawn = forecast
        self._graphs.setEnabled(not self._input_error)  # Their menus would copy them.
        self.veil.setVisible(bool(self._input_error) or (forecast is not None and experiment.is_overdue))

    def _current_brief(self) -> Brief | None:
        """Return the answer, or None while it's being calculated."""
        experiment = self.experiment
        if self._input_error:
            return Brief(tr("No forecast for this value"), NEUTRAL, outcome=self._input_error)
        if experiment.failure:
            return Brief(experiment.failure, Rating.UNKNOWN)
        if experiment.shown is None or experiment.reference is None or experiment.is_overdue:
            return None
        return self.answer_for(experiment.shown, experiment.reference)

    def _caption_result(self) -> ResultCaption:
        """Whoever reads the copy doesn't see the sliders, so it names the conditions that its graphs have."""
        experiment = self.experiment
        tried = experiment.route.real if self._drawn is None else self._drawn.trial.conditions
        caption = caption_result(self._job, self.window().windowTitle())
        sentences = [caption.origin]
        if tried != experiment.route.real:
            sentences += [tr("Its conditions are invented."), *self.describe_invented(tried)]
        if tried == experiment.wanted:
            tracks = (experiment.track(control.scale) for control in self.controls)
            sentences += [self.caption_track(track) for track in tracks if track.is_complete]
        return caption._replace(origin=" ".join(sentences))
