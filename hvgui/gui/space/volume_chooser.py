"""A list of volumes to store files on, best first, each with its space before and after."""

from collections.abc import Sequence
from typing import Unpack

from msgspec.structs import replace
from PySide6.QtCore import (
    QEvent,
    QModelIndex,
    QObject,
    QPersistentModelIndex,
    QRectF,
    QSize,
    QStringListModel,
    Qt,
    Signal,
)
from PySide6.QtGui import QColor, QHelpEvent, QPainter, QResizeEvent
from PySide6.QtWidgets import (
    QAbstractItemView,
    QListView,
    QScrollArea,
    QSizePolicy,
    QStyledItemDelegate,
    QStyleOptionViewItem,
    QToolTip,
    QWidget,
)

from hvgui.cluster.results.afterward import AfterwardAnswer, days_by_place_name
from hvgui.cluster.rules.storage.new_files import tidy_folder
from hvgui.cluster.rules.storage.space_runway import runway_text
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes, format_percent
from hvgui.gui.cards.card_style import LEFT, RIGHT, CardStyle, box, current_style, faded, text_width, write
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label
from hvgui.gui.widgets.forms.fields import Field, FieldOptions
from hvgui.requests.checks.storage.volume_choice import VolumeOption

_Index = QModelIndex | QPersistentModelIndex
_GAP = 4
_PADDING = 11
_BAR_HEIGHT = 6
_MIN_ROWS = 3


class VolumeChooser(QListView):
    """Selects the best volume until another one is chosen. A poor one can be chosen too, to see why it's poor."""

    chosen_changed = Signal()

    def __init__(self, parent: QWidget | None = None, *, max_rows: int = 5) -> None:
        super().__init__(parent)
        self.options: tuple[VolumeOption, ...] = ()
        self.home: StoragePlace | None = None
        """The place that is selected instead of the best one, until another is chosen."""
        self._offered: tuple[VolumeOption, ...] = ()
        self._forecast_days: dict[StoragePlace, float] = {}
        """How long the selected place lasts after the job's trial. The offered days are an estimate before that."""
        self._max_rows = max_rows
        self._area: QScrollArea | None = None
        self._room = 0
        """The height that the form around it leaves. 0: that isn't known."""
        self._is_measuring = False
        self._folder = ""
        self._wanted: StoragePlace | None = None
        self._pinned: StoragePlace | None = None
        self._is_offering = False
        self._texts = QStringListModel(self)
        self.setModel(self._texts)
        self.setItemDelegate(_VolumeCard(self))
        self.setAccessibleName(tr("Volumes, best first"))
        self.setProperty("role", "cards")
        self.setEditTriggers(QAbstractItemView.EditTrigger.NoEditTriggers)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setVerticalScrollMode(QAbstractItemView.ScrollMode.ScrollPerPixel)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.clicked.connect(self.keep_choice)

    @property
    def chosen_option(self) -> VolumeOption:
        """The selected option. Raises ValueError if the list is empty."""
        if not self.options:
            raise ValueError(tr("the cluster has no storage for the files. Add storage first"))
        return self.options[max(0, self.currentIndex().row())]

    @property
    def chosen(self) -> StoragePlace:
        """The selected place. Raises ValueError if the list is empty."""
        return self.chosen_option.place

    def choose(self, place: StoragePlace | None) -> None:
        """Select a place, and keep it when the order changes. None selects the best one from now on."""
        row_before = self.currentIndex().row()
        self._wanted = place
        self._select_wanted()
        if self.currentIndex().row() != row_before:
            self.chosen_changed.emit()

    def pin(self, place: StoragePlace | None) -> None:
        """Show the place that the files get while the list is disabled, without a signal. None: the user's choice."""
        if place != self._pinned:
            self._pinned = place
            self._select_wanted()

    def follow_folder(self, folder: str) -> None:
        """Select the drive of an entered folder, whenever one of a node's drives is selected."""
        self._folder = folder
        self.choose(self._wanted)

    @property
    def has_left_folder(self) -> bool:
        """Whether the user has selected another drive than that of the entered folder."""
        row = self._row_of_folder()
        return row is not None and row != self.currentIndex().row() and self.chosen.is_local

    def _row_of_folder(self) -> int | None:
        path = f"{tidy_folder(self._folder).lower()}\\"
        rows = (row for row, option in enumerate(self.options) if option.drive and path.startswith(option.drive))
        # A drive can be mounted in a folder of another one.
        return max(rows, key=lambda row: len(self.options[row].drive), default=None)

    def offer(
        self, options: Sequence[VolumeOption], *, may_need_more: bool = False, is_need_assumed: bool = False
    ) -> None:
        """Show these options, without a signal. The keywords set the fields of that name in each of them."""
        if may_need_more or is_need_assumed:
            doubts = {"may_need_more": may_need_more, "is_need_assumed": is_need_assumed}
            options = [replace(option, **doubts) for option in options]
        self._offered = tuple(options)
        self._show_options()

    def follow_forecast(self, answers: Sequence[AfterwardAnswer]) -> None:
        """Give the selected place the days that the row Afterward has for it."""
        if not self.options:
            return
        chosen = self.chosen_option
        days = days_by_place_name(answers).get(chosen.name)
        forecast_days = {} if days is None else {chosen.place: days}
        if forecast_days != self._forecast_days:
            self._forecast_days = forecast_days
            self._show_options()

    def _show_options(self) -> None:
        days = self._forecast_days
        options = tuple(
            replace(option, days_left=days[option.place]) if option.place in days else option
            for option in self._offered
        )
        if options == self.options:
            return
        rows_before = _rows_of(self.options)
        self.options = options
        texts = [_spoken_text(option) for option in options]
        if _rows_of(options) != rows_before:
            self._texts.setStringList(texts)
            self._select_wanted()
            self.updateGeometry()
            return
        # Only figures have changed, so the list stays where it was scrolled to.
        for row, text in enumerate(texts):
            self._texts.setData(self._texts.index(row), text)
        self.viewport().update()

    def _select_wanted(self) -> None:
        row = self._wanted_row()
        folder_row = self._row_of_folder()
        if folder_row is not None and self.options[row].place.is_local:
            row = folder_row
        self._is_offering = True
        self.setCurrentIndex(self._texts.index(row))
        self._is_offering = False

    def _wanted_row(self) -> int:
        wanted = self._pinned or self._wanted or self.home
        if wanted is None:
            return 0
        rows = {option.place: row for row, option in enumerate(self.options)}
        # Another node may lack the drive. The files then stay on that node's own storage.
        return rows.get(wanted, rows.get(wanted._replace(drive=""), 0))

    def keep_choice(self) -> None:
        """Keep the selected place from now on, even if another one becomes the best."""
        if self.options:
            self._wanted = self.chosen

    def currentChanged(self, current: _Index, previous: _Index) -> None:
        super().currentChanged(current, previous)
        if current.isValid() and not self._is_offering:
            self.keep_choice()
            self.chosen_changed.emit()

    def row_height(self, option: VolumeOption) -> int:
        """Return the height of an option's card, with the gap below it."""
        lines = 1 + bool(_remark(option))
        return lines * max(16, self.fontMetrics().height() + 1) + _BAR_HEIGHT + 22 + _GAP

    def sizeHint(self) -> QSize:
        heights = [self.row_height(option) for option in self.options]
        if not self._room:
            return QSize(200, sum(heights[: self._max_rows]))
        return QSize(200, min(sum(heights), max(self._room, sum(heights[:_MIN_ROWS]))))

    def fill_room_in(self, area: QScrollArea) -> None:
        """Take the height that the form in this area leaves, before either of them scrolls."""
        self._area = area
        for widget in (area.viewport(), area.widget()):
            if widget is not None:
                widget.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Measure again when the form has another size or other rows."""
        if event.type() in (QEvent.Type.Resize, QEvent.Type.LayoutRequest) and not self._is_measuring:
            self._is_measuring = True
            try:
                self._measure_room()
            finally:
                self._is_measuring = False
        return super().eventFilter(watched, event)

    def _measure_room(self) -> None:
        form = None if self._area is None else self._area.widget()
        if self._area is None or form is None or not self.isVisibleTo(form):
            return
        self._renew_layouts_up_to(form)
        viewport = self._area.viewport()
        needed = form.heightForWidth(viewport.width()) if form.hasHeightForWidth() else form.sizeHint().height()
        before = self.sizeHint()
        self._room = max(1, before.height() + viewport.height() - needed)
        if self.sizeHint() != before:
            self.updateGeometry()

    def _renew_layouts_up_to(self, form: QWidget) -> None:
        """Qt passes a new height up one widget at a time. A form that still counts the old one would never settle."""
        holder = self.parentWidget()
        while holder is not None:
            if (layout := holder.layout()) is not None:
                layout.activate()
            holder = None if holder is form else holder.parentWidget()

    def minimumSizeHint(self) -> QSize:
        return self.sizeHint()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Keep the selected card in view."""
        super().resizeEvent(event)
        self.scrollTo(self.currentIndex())


def volume_field(
    name: str, caption: str, chooser: VolumeChooser, **details: Unpack[FieldOptions]
) -> Field[StoragePlace]:
    """Create a field that takes the form's whole width, with its caption above the list."""
    details.setdefault("spoken", without_mnemonic(caption))
    access = (lambda: chooser.chosen, chooser.choose)
    field = Field[StoragePlace](name, "", chooser, access, (chooser.chosen_changed,), **details)
    heading = Label(caption, role="section")
    heading.setContentsMargins(0, 4, 0, 4)
    heading.setBuddy(chooser)
    field.put_above(heading)
    return field


def _rows_of(options: Sequence[VolumeOption]) -> list[tuple[StoragePlace, str, str]]:
    return [(option.place, option.drive, _remark(option)) for option in options]


def _figure(option: VolumeOption) -> str:
    if option.no_access:
        return tr("Unavailable")
    if not option.is_known:
        return tr("Space unknown")
    return marked(_what_is_left(option), option.is_need_assumed)


def _what_is_left(option: VolumeOption) -> str:
    if option.missing_bytes:
        return tr("Lacks {size}", size=format_bytes(option.missing_bytes))
    if option.may_need_more:
        return tr("Leaves under {size}", size=format_bytes(option.left_bytes))
    return tr("Leaves {size}", size=format_bytes(option.left_bytes))


def _how_long(days: float) -> str:
    if not days:
        return tr("Would be critically full")
    return tr("Would last about {time}", time=runway_text(days))


def _remark(option: VolumeOption) -> str:
    if option.no_access:
        return option.no_access.removesuffix(".")
    if option.fat_name:
        return tr("{file_system} isn't suited to virtual disks", file_system=option.fat_name)
    if option.days_left is not None and option.runs_out_soon and not option.obstacle:
        return _how_long(option.days_left)
    if option.overloaded_storage:
        return tr("Would overload {storage} at its peak", storage=option.overloaded_storage)
    if option.home_of:
        return tr("Used by {vm}", vm=option.home_of)
    return _remark_on_access(option)


def _remark_on_access(option: VolumeOption) -> str:
    if option.is_redirected:
        return tr("In redirected access, which is slower")
    if option.place.is_local:
        return tr("Other nodes can't access it")
    if option.place.lun is not None:
        return tr("A dedicated LUN, for one node at a time")
    return ""


def _spoken_text(option: VolumeOption) -> str:
    return ". ".join(filter(None, (option.name, _figure(option), _remark(option))))


def _tooltip(option: VolumeOption) -> str:
    if option.overloaded_storage and not (option.obstacle or option.concern):
        return _spoken_text(option)
    if option.rating.is_trouble or option.runs_out_soon:
        return option.obstacle or option.concern or option.outlook
    if option.size is None or option.may_need_more:
        return _spoken_text(option)
    return tr(
        "{volume} is {before} full, and would be {after} full.",
        volume=option.name,
        before=format_percent(option.size.used_share),
        after=format_percent(option.share_after),
    )


class _VolumeCard(QStyledItemDelegate):
    def _chooser(self) -> VolumeChooser:
        chooser = self.parent()
        if not isinstance(chooser, VolumeChooser):
            raise TypeError("a card belongs to a chooser")
        return chooser

    def sizeHint(self, _style: QStyleOptionViewItem, index: _Index) -> QSize:
        chooser = self._chooser()
        return QSize(100, chooser.row_height(chooser.options[index.row()]))

    def helpEvent(
        self, event: QHelpEvent, view: QAbstractItemView, _style: QStyleOptionViewItem, index: _Index
    ) -> bool:
        if index.isValid():
            QToolTip.showText(event.globalPos(), _tooltip(self._chooser().options[index.row()]), view)
        return index.isValid()

    def paint(self, painter: QPainter, _style: QStyleOptionViewItem, index: _Index) -> None:
        chooser = self._chooser()
        option = chooser.options[index.row()]
        inks = current_style(chooser.font())
        card = QRectF(chooser.visualRect(index)).adjusted(0, 0, 0, -_GAP)
        painter.save()
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        if not chooser.isEnabled():
            painter.setOpacity(0.6)
        if index.row() == chooser.currentIndex().row():
            box(painter, card, 6, QColor(inks.scheme.selected), inks.accent, 1 + chooser.hasFocus())
        else:
            box(painter, card, 6, QColor(inks.scheme.base), inks.border)

        line = QRectF(card.left() + _PADDING, card.top() + 6, card.width() - 2 * _PADDING, inks.line)
        figure_color = inks.muted
        if option.rating.is_trouble:
            figure_color = inks.tone(option.rating)
        write(painter, line, _figure(option), inks.small, figure_color, RIGHT)
        name_area = line.adjusted(0, 0, -text_width(inks.small, _figure(option)) - 8, 0)
        write(painter, name_area, option.name, inks.bold, inks.text, LEFT)

        bar = QRectF(line.left(), line.bottom() + 6, line.width(), _BAR_HEIGHT)
        _paint_shares(painter, bar, option, inks)
        line.moveTop(bar.bottom() + 5)
        write(painter, line, _remark(option), inks.small, inks.muted, LEFT)
        painter.restore()


def _paint_shares(painter: QPainter, bar: QRectF, option: VolumeOption, inks: CardStyle) -> None:
    if option.size is None:
        box(painter, bar, _BAR_HEIGHT / 2, None, faded(inks.muted, 0.4))
        return
    added_color = inks.accent
    if option.rating.is_trouble:
        added_color = inks.tone(option.rating)
    layers = (
        (1.0, faded(inks.muted, 0.25)),
        (option.share_after, faded(added_color, 0.45)),
        (option.size.used_share, inks.accent),
    )
    for share, color in layers:
        filled = QRectF(bar)
        filled.setWidth(bar.width() * min(1.0, share))
        box(painter, filled, _BAR_HEIGHT / 2, color)
