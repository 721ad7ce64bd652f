"""The panel with the page's one row of controls, and below it the chart or the details."""

import math

from PySide6.QtCore import Signal
from PySide6.QtGui import QIcon, QResizeEvent
from PySide6.QtWidgets import QButtonGroup, QComboBox, QPushButton, QWidget

from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.capacity import CapacityCard, CapacityReport, CapacityResource
from hvgui.cluster.results.rating import Rating, worst_rating
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.cards.panels import Panel
from hvgui.gui.features.capacity.chart import MIN_HEIGHT, SAME_LOOK, CapacityChart, has_same_use
from hvgui.gui.features.capacity.details_view import DetailsView
from hvgui.gui.features.capacity.use_bars import UseBar, UseBars
from hvgui.gui.graphs.chart_parts.legend import Legend
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.icons import TONE_ICONS, icon
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, link_button, switch_button, vbox, with_name
from hvgui.requests.capacity_options import CapacityOption

_TITLES = {"memory": "Memory", "cpu": "CPU", "storage": "Storage", "details": "Details"}
_KINDS = {"memory": ("memory",), "cpu": ("cpu", "virtual processors"), "storage": ("pool", "storage", "volume")}


class _LegendPlace(QWidget):
    """Takes what the controls leave of their row. A legend that would need a second line is left out."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.legend = Legend("", (), self)
        self.legend.show_title(False)
        self._is_wanted = False

    def show_legend(self, *, is_wanted: bool) -> None:
        self._is_wanted = is_wanted
        legend = self.legend
        legend.resize(self.width(), legend.height())
        legend.show_title(False)  # A hidden widget gets no resize event, and this measures it again.
        legend.move(0, (self.height() - legend.height()) // 2)
        legend.setVisible(is_wanted and legend.height() <= self.height())

    def resizeEvent(self, _event: QResizeEvent) -> None:
        self.show_legend(is_wanted=self._is_wanted)


class ChartPanel(Panel):
    """Shows memory, CPU, storage or the details. It remembers which resource of each the user has selected."""

    chosen = Signal()
    readings_wanted = Signal()

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._key = "memory"
        self._is_key_chosen = False
        """Otherwise the chart shows what runs out first."""
        self._offered: list[CapacityResource] = []
        self._chosen: dict[str, tuple[str, str]] = {}
        self._group = QButtonGroup(self)
        self.buttons = {key: self._add_button(key) for key in _TITLES}
        self.buttons[self._key].setChecked(True)
        self._group.idClicked.connect(self._choose_key)
        self.resources = with_name(QComboBox(self), "resource", tr("Show in the chart"))
        self.resources.setSizeAdjustPolicy(QComboBox.SizeAdjustPolicy.AdjustToMinimumContentsLengthWithIcon)
        self.resources.setMinimumContentsLength(8)
        self.resources.setMaximumWidth(self.fontMetrics().horizontalAdvance("n" * 32))
        self.resources.activated.connect(self._choose_resource)
        self.resources.hide()
        self.add_readings = link_button(tr("Add earlier readings..."), "add readings", self.readings_wanted.emit)
        keep_space(self.add_readings)
        self._legend_place = _LegendPlace(self)
        self.chart = CapacityChart(self._legend_place.legend, self)
        self.chart.surroundings = self
        self.bars = UseBars(self)
        self.bars.hide()
        self.details = DetailsView(self)
        self.details.setMinimumHeight(MIN_HEIGHT)
        self.details.hide()
        row = hbox(*self.buttons.values(), (self.resources, 20), (self._legend_place, 1), self.add_readings, spacing=6)
        # The list comes and goes, and must not move the chart.
        row.addStrut(self.resources.sizeHint().height())
        self._pictures = (self.chart, self.bars, self.details)
        self.setLayout(vbox(row, *((picture, 1) for picture in self._pictures), margins=(12, 6, 12, 0), spacing=2))
        self.add_readings.hide()

    def _add_button(self, key: str) -> QPushButton:
        button = switch_button(tr(_TITLES[key]), f"show {key}", parent=self)
        keep_space(button)
        self._group.addButton(button, list(_TITLES).index(key))
        return button

    @property
    def chosen_button(self) -> QPushButton:
        """The button of what is shown."""
        return self.buttons[self._key]

    def show_report(self, report: CapacityReport, answer: Brief, option: CapacityOption | None) -> None:
        """Show the dates on the buttons, and what the selected one stands for, with an option drawn in."""
        offered = {"details", *(card.key for card in report.cards)}
        for key, button in self.buttons.items():
            button.setVisible(key in offered)
        for card in report.cards:
            _label(self.buttons[card.key], f"{card.title}: {_short_answer(card)}", card.rating, card.detail)
        self._label_details(answer)
        if not self._is_key_chosen:
            self._key = min(report.cards, key=_urgency).key
            self.chosen_button.setChecked(True)
        shown = next((card for card in report.cards if card.key == self._key), None)
        picture: QWidget = self.details
        if shown is None:
            self.resources.hide()
            self.details.show_brief(answer)
        else:
            picture = self._show_card(report, shown, option)
        for other in self._pictures:
            if other is not picture:
                other.hide()
        picture.show()
        self._legend_place.show_legend(is_wanted=picture is self.chart and self.chart.resource is not None)

    def _label_details(self, answer: Brief) -> None:
        troubles = [remark.rating for remark in answer.remarks if remark.rating.is_trouble]
        text = tr("Details ({count})", count=f"{len(troubles):,}") if troubles else tr("Details")
        tip = tr("Shows all findings, why no more VMs fit, the assumptions, and oversized and idle VMs.")
        _label(self.buttons["details"], text, worst_rating(Rating.GOOD, *troubles), tip)

    def _show_card(self, report: CapacityReport, card: CapacityCard, option: CapacityOption | None) -> QWidget:
        """Return the picture that shows it."""
        self._offered = [resource for resource in report.resources if resource.kind in _KINDS[card.key]]
        self._offered.sort(key=lambda resource: (resource.kind == "volume", resource.runway.days, -resource.share))
        selected = next(
            (resource for resource in self._offered if _id(resource) == self._chosen.get(card.key)), card.resource
        )
        titles = [_title(resource) for resource in self._offered]
        if titles != [self.resources.itemText(row) for row in range(self.resources.count())]:
            self.resources.clear()
            self.resources.addItems(titles)
        self.resources.setCurrentIndex(-1 if selected is None else self._offered.index(selected))
        self.resources.setVisible(len(titles) > 1)
        months = report.question.months
        if selected is None:
            self.chart.show_resource(None, None, months, f"{card.detail}.")
        elif not selected.is_use_known:
            self.chart.show_resource(None, None, months, tr("There is no chart, because some values couldn't be read."))
        elif not selected.has_course:
            self.bars.show_bars(_bars(report, selected, option), report.question.spare_for)
            return self.bars
        else:
            caption = card.detail if selected == card.resource else ""
            self.chart.show_resource(selected, _after_option(selected, option), months, caption)
        return self.chart

    def _choose_key(self, number: int) -> None:
        self._key = list(_TITLES)[number]
        self._is_key_chosen = True
        self.chosen.emit()

    def _choose_resource(self, index: int) -> None:
        self._chosen[self._key] = _id(self._offered[index])
        self.chosen.emit()


def _label(button: QPushButton, text: str, rating: Rating, explanation: str) -> None:
    button.setText(text)
    button.setIcon(icon(TONE_ICONS[rating], rating) if rating.is_trouble else QIcon())
    button.setToolTip(explanation)
    button.setAccessibleDescription(explanation)


def _short_answer(card: CapacityCard) -> str:
    """Return the date. Without one, say how much is used, if that is known."""
    resource = card.resource
    if resource is None or not (resource.is_use_known and resource.is_limit_known):
        return card.answer
    if resource.runway.is_over:
        return marked(tr("full") if resource.is_stored else tr("none to spare"), resource.is_assumed)
    if resource.runway.is_known:
        return card.answer
    template = "{share} used" if resource.is_stored or resource.kind == "cpu" else "{share} of limit"
    if resource.kind == "pool":
        template = "{share} of the pool"
    return marked(tr(template, share=f"{100 * resource.share:.0f} %"), resource.is_assumed)


def _bars(report: CapacityReport, selected: CapacityResource, option: CapacityOption | None) -> list[UseBar]:
    """Return what the whole cluster uses, and the selected volume or else the fullest."""
    known = [resource for resource in report.resources if resource.is_use_known]
    shown = [resource for resource in known if resource.kind != "volume"]
    volumes = [resource for resource in known if resource.kind == "volume" and resource.is_limit_known]
    if selected.kind == "volume":
        shown.append(selected)
    elif volumes:
        shown.append(max(volumes, key=lambda volume: volume.share))
    return [UseBar(resource, _after_option(resource, option), _id(resource) == _id(selected)) for resource in shown]


def _urgency(card: CapacityCard) -> tuple[bool, float]:
    """Sort by what runs out first. A resource without a chart comes last."""
    if card.resource is None or not card.resource.is_use_known:
        return True, math.inf
    return False, card.resource.runway.days


def _id(resource: CapacityResource) -> tuple[str, str]:
    return resource.kind, resource.name


def _after_option(before: CapacityResource, option: CapacityOption | None) -> CapacityResource | None:
    """Return a resource as an option leaves it, or None if that makes no visible difference."""
    if option is None or option.wish is None:
        return None
    after = next((resource for resource in option.resources if _id(resource) == _id(before)), None)
    if after is None or _looks_same(before, after):
        return None
    return after


def _looks_same(before: CapacityResource, after: CapacityResource) -> bool:
    """Return whether an option changes neither the use nor the limit."""
    return has_same_use(before, after) and math.isclose(before.limit, after.limit, rel_tol=SAME_LOOK)


def _title(resource: CapacityResource) -> str:
    """Return a resource's line in the list, with its date if that is known."""
    title = resource.name if resource.kind == "volume" else resource.title
    title = marked(title, resource.is_assumed)
    if resource.runway.is_known:
        return f"{title}: {resource.runway.text}"
    return title
