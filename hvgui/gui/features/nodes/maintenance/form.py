"""The choices of a maintenance plan as a form."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial
from itertools import pairwise
from typing import Any

from msgspec.structs import replace
from PySide6.QtCore import QSignalBlocker, QSize, Qt, Signal
from PySide6.QtGui import QValidator
from PySide6.QtWidgets import QLineEdit, QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.releases.profiles import Transport, capabilities
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices
from hvgui.cluster.rules.versions import next_release
from hvgui.cluster.values.calendar import DAY_NS, WEEK_NS
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.features.nodes.maintenance.protection import Protection, ProtectionList
from hvgui.gui.features.nodes.maintenance.remembered import no_upgrade
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Gap, Label, WrappedLabel, discard, hbox, heading_for, link_button, spring, vbox
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import ExactNumber, Field, check_box, choice, number
from hvgui.gui.widgets.forms.form_page import add_row, rows_layout
from hvgui.gui.widgets.forms.lists import OwnerList
from hvgui.gui.widgets.icon_widgets import tool_button
from hvgui.lab.maintenance.basis import usual_times
from hvgui.lab.maintenance.choices import filled_in, mistake_in_start, tags_of, usual_order

_USUAL = MaintenanceChoices()
_MINUTE = 60.0
_MAX_MINUTES = 24 * 60.0
_MAX_WINDOW_NS = 6 * DAY_NS
"""Weekdays repeat, so a longer window is one whose end was entered before its start."""
_FIELD_WIDTH = 104
_NODE_LIST_HEIGHT = 96
_MAX_TAGS = 30
"""Further tags are only in the list of VMs."""
_TRANSPORTS = {Transport.TCP_IP: "TCP/IP", Transport.COMPRESSION: "compression", Transport.SMB: "SMB"}

OTHER_CHOICES: dict[str, Callable[[Cluster, Any], str]] = {
    "simultaneous_migrations": lambda _, count: tr("Simultaneous live migrations: {count}", count=count),
    "transport": lambda _, transport: tr("Live migration uses {transport}", transport=tr(_TRANSPORTS[transport])),
    "smb_limit_share": lambda _, share: (
        tr("SMB limit for live migration: {percent} %", percent=round(100 * share))
        if share
        else tr("No SMB limit for live migration")
    ),
    "repair_speed": lambda _, speed: tr(
        "Storage repair speed: {speed}", speed=tr(speed.name.replace("_", " ").lower())
    ),
    "live_migrates_all": lambda _, __: tr("VMs of every priority are live migrated"),
    "turns_off_balancing": lambda _, __: tr("VM load balancing is turned off"),
    "ejects_isos": lambda _, __: tr("ISO files on local disks are ejected"),
    "also_fails": lambda cluster, nodes: tr(
        "Simulated failure: {second} fails while {first} restarts",
        first=node_name(cluster, nodes[0]),
        second=node_name(cluster, nodes[-1]),
    ),
    "stays_down": lambda cluster, nodes: tr(
        "Simulated failure: {names} won't come back", names=list_names([node_name(cluster, node) for node in nodes], 3)
    ),
}
"""Describes the choices that have no field, because only a way out changes them."""


class MaintenanceForm(QWidget):
    """The fields for the window, the times per node, the VMs and the nodes. It's empty until `build` has run."""

    changed = Signal()
    """Emitted when the user changes something. `read` tells whether it's valid."""
    last_night_asked = Signal()
    transcript_asked = Signal()

    def __init__(self, cluster: Cluster, now_ns: Callable[[], int]) -> None:
        super().__init__()
        self._cluster = cluster
        self._now_ns = now_ns
        self._choices = _USUAL
        """The choices that were last shown or read. It has the exact window, and the choices without a field."""
        self._protection: Protection = ((), ())
        self._texts = ("", "")
        """The texts for the start and the end of `_choices`."""
        self._tags: list[str] = []
        self._usual_seconds: tuple[float | None, ...] = (None, None)
        """The default times to install and to restart, when they were last shown."""
        self._is_filling = False
        self._other_rows: list[QWidget] = []
        self.protection_list: ProtectionList | None = None
        self._other_choices: list[tuple[str, str]] = []

    def build(self) -> Iterator[None]:
        """Create the fields in steps."""
        self.title = WrappedLabel(role="section", name="plan title")
        self.mode = choice("mode", "", False, {False: ""}, spoken=tr("Kind of maintenance"))
        self._make_times()
        yield
        self._make_vm_fields()
        yield
        self._owners = OwnerList(self._cluster, (), "maintained nodes list", None, ordered=True)
        self._owners.list.setAccessibleName(tr("Nodes, in this order"))
        self._owners.list.setIconSize(QSize(16, 16))
        self._owners.list.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Ignored)
        self._owners.list.setMinimumHeight(_NODE_LIST_HEIGHT)
        self._owners.list.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        access = (self._owners.nodes, lambda nodes: self._owners.show_nodes(self._cluster, nodes))
        self.nodes = Field("maintained nodes", "", self._owners, access, (self._owners.changed,))
        self._fields: tuple[Field[Any], ...] = (
            *(self.mode, self.start, self.end, self.install, self.restart, self.at_once),
            *(self.moves_back, self.waits, self.protected, self.unmovable, self.nodes),
        )
        self._lay_out()
        self.mode.changed.connect(self._on_mode_changed)
        self.protected.changed.connect(self._on_protection_chosen)
        for field in self._fields:
            field.changed.connect(self._on_change)
        yield

    def _make_times(self) -> None:
        tip = tr("A day and a time on the lab's clock, such as Sat 22:00. The lab's first day is a Saturday.")
        calendar = self._cluster.calendar
        widest = "Wed 00:00"
        if calendar.first_day is not None:
            tip = tr("A day or a date, and a time in the cluster's time zone, such as Sat 22:00 or 28 Nov 22:00.")
            widest = "Wed 28 May, 00:00"
        self.start = self._moment_field("window starts", tr("Window &starts"), widest, tip)
        self.end = self._moment_field("window ends", tr("Window &ends"), widest, tip)
        tip = tr("How long the installation takes per node.")
        self.install = _minutes("install", tr("&Install"), 0.0, tip)
        tip = tr("From the shutdown of a node until it has joined the cluster again.")
        self.restart = _minutes("restart", tr("Res&tart"), 1.0, tip)
        tip = tr("How many nodes are out of service at the same time.")
        self.at_once = number("nodes at once", tr("Nodes at &once"), 1, (1, 64), tip=tip)
        for control in (self.install.control, self.restart.control, self.at_once.control):
            _narrow(control)
        self._length = Label(role="muted", name="window length")
        self.end.put_after(self._length)
        self.times_source = WrappedLabel(role="muted", name="times source")
        self.last_night = link_button(
            tr("Compare with the &last patch night"), "last night", self.last_night_asked.emit
        )
        self.transcript = link_button(tr("&Compare with transcript..."), "compare", self.transcript_asked.emit)
        self.transcript.setToolTip(tr("Sets the real night against its forecast, from a runbook's transcript."))

    def _moment_field(self, name: str, caption: str, widest: str, tip: str) -> Field[str]:
        line = QLineEdit(maxLength=24)
        line.editingFinished.connect(self._complete_window)
        return Field(name, caption, _narrow(line, widest), (line.text, line.setText), (line.textChanged,), tip=tip)

    def _make_vm_fields(self) -> None:
        self.moves_back = check_box(
            "moves back",
            tr("&Move VMs back afterwards"),
            True,
            tip=tr("Each node gets its VMs back before the next one is drained."),
            disabled_reason=self._why_not_move_back,
        )
        self.waits = check_box(
            "waits for repair",
            tr("&Wait for storage repair first"),
            True,
            tip=tr("VMs move back after the repair instead of during it. The next drain always waits for the repair."),
            disabled_reason=self._why_not_wait,
        )
        tip = tr("A plan can't work if it stops one of these VMs, or if their clients notice a migration.")
        nothing: Protection | None = ((), ())
        self.protected = choice("protected", "", nothing, {nothing: ""}, spoken=tr("Must not be interrupted"), tip=tip)
        stops = {
            Unmovable.SHUT_DOWN: tr("Shut them down"),
            Unmovable.SAVE: tr("Save them"),
            Unmovable.STOP_PLAN: tr("Stop maintenance"),
        }
        self.unmovable = choice("unmovable", "", Unmovable.SHUT_DOWN, stops, spoken=tr("VMs that can't move"))

    def _lay_out(self) -> None:
        times = rows_layout()
        times.setVerticalSpacing(6)
        for field in (self.start, self.end, self.install, self.restart):
            add_row(times, field)
        times.addRow(
            vbox(self.times_source, hbox(self.last_night, spring()), hbox(self.transcript, spring()), spacing=0)
        )
        add_row(times, self.at_once)
        self._others_heading = Label(tr("Also in this plan"), self, role="section")
        self._others_heading.setContentsMargins(0, 6, 0, 0)
        self._others = vbox(spacing=0)
        self._lists = vbox(spacing=0)
        every = link_button(tr("All"), "all nodes", self._select_all)
        none = link_button(tr("None"), "no nodes", partial(self._owners.show_ticks, ()))
        every.setAccessibleName(tr("Select all nodes"))
        none.setAccessibleName(tr("Clear all nodes"))
        self.setLayout(
            vbox(
                *(self.title, Gap(2), self.mode, times, Gap(4), self.moves_back, self.waits, Gap(6)),
                *(heading_for(self.protected, tr("Must not be interru&pted")), self.protected, self._lists, Gap(4)),
                *(heading_for(self.unmovable, tr("&VMs that can't move")), self.unmovable),
                *(self._others_heading, self._others, Gap(2)),
                hbox(heading_for(self._owners.list, tr("&Nodes, in this order")), spring(), every, none, spacing=10),
                (self.nodes, 1),
                margins=0,
                spacing=6,
            )
        )
        stops: list[QWidget] = list(self._fields[:-1])
        place = stops.index(self.at_once)
        stops[place:place] = [self.last_night, self.transcript]
        stops += [every, none, self._owners.list, self._owners.up, self._owners.down]
        for before, after in pairwise(stops):
            QWidget.setTabOrder(before, after)

    # Showing

    def show_cluster(self, cluster: Cluster) -> None:
        """Offer the nodes, tags and release that the cluster has now."""
        before = self._usual_seconds
        self._cluster = cluster
        self._tags = tags_of(cluster)[:_MAX_TAGS]
        release = next_release(capabilities(cluster.profile))
        upgrade = tr("Upgrade to Windows Server {name}", name=release.name) if release else tr("Rolling upgrade")
        self.mode.offer((Choice(False, tr("Install updates")), Choice(True, upgrade, reason=no_upgrade(cluster))))
        self.redraw()
        tags, vms = self._protection
        self._show_protection((tags, tuple(vm for vm in vms if vm in cluster.vms)))
        # A default stays one when a new reading or release changes it.
        after = usual_times(cluster, is_upgrade=self.mode.value)
        self._is_filling = True
        for field, old, new in zip((self.install, self.restart), before, after, strict=True):
            if field.value == old:
                field.value = new.seconds
        self._is_filling = False
        self._show_sources()

    def redraw(self) -> None:
        """Draw the nodes again, with their present status and in the present colors."""
        self._owners.show_nodes(self._cluster, self._owners.nodes())

    def show_choices(self, choices: MaintenanceChoices) -> None:
        """Fill the fields without a signal. Defaults are filled in. A window that has begun moves to the next day."""
        usual = self._usual(choices.is_upgrade)
        optional = ("nodes", "start_ns", "end_ns", "install_seconds", "restart_seconds")
        defaults = {name: getattr(usual, name) for name in optional if getattr(choices, name) in (None, ())}
        choices = replace(choices, **defaults)
        self._is_filling = True
        self.mode.value = choices.is_upgrade
        self.nodes.value = choices.nodes
        self.install.value = choices.install_seconds or 0.0
        self.restart.value = choices.restart_seconds or 0.0
        self.at_once.value = choices.nodes_at_once
        self.unmovable.value = choices.unmovable
        self.moves_back.value = choices.moves_back and not choices.is_upgrade
        self.waits.value = choices.waits_for_repair
        self._is_filling = False
        self._close_protection_list()
        self._show_protection((choices.protected_tags, choices.protected_vms))
        self._choices = choices
        self._show_window(*self._ahead(choices.start_ns or 0, choices.end_ns or 0))
        self._refresh()

    def _usual(self, is_upgrade: bool) -> MaintenanceChoices:
        """Return the defaults. If no node is up, all are proposed, and planning says why that fails."""
        nodes = usual_order(self._cluster, is_upgrade=is_upgrade) or tuple(self._cluster.nodes)
        return filled_in(self._cluster, self._now_ns(), MaintenanceChoices(is_upgrade=is_upgrade, nodes=nodes))

    def _ahead(self, start_ns: int, end_ns: int) -> tuple[int, int]:
        """Return the window, or the next one at the same time of day if it isn't in the coming week."""
        present_ns = self._present_ns()
        is_ahead = self._now_ns() <= start_ns <= present_ns + WEEK_NS
        shift_ns = 0 if is_ahead else present_ns + (start_ns - present_ns) % DAY_NS - start_ns
        return start_ns + shift_ns, end_ns + shift_ns

    def _present_ns(self) -> int:
        return self._cluster.calendar.present_ns(self._now_ns())

    def _show_window(self, start_ns: int, end_ns: int, *, while_typing: bool = False) -> None:
        self._choices = replace(self._choices, start_ns=start_ns, end_ns=end_ns)
        self._is_filling = True
        for field, time_ns in ((self.start, start_ns), (self.end, end_ns)):
            text = self._cluster.calendar.date_and_time(time_ns)
            if field.value != text and not (while_typing and field.control.hasFocus()):
                field.value = text
        self._is_filling = False
        self._texts = (self.start.value, self.end.value)
        self._length.setText(tr("{hours} h", hours=f"{round(in_seconds(end_ns - start_ns) / 3600, 1):g}"))

    def _show_protection(self, protection: Protection) -> None:
        self._protection = tags, vms = protection
        offered: dict[Protection | None, str] = {((), ()): tr("No VMs")}
        offered |= {((tag,), ()): tr("Tag: {tag}", tag=tag) for tag in self._tags}
        if protection not in offered:
            names = [tr("Tag: {tag}", tag=tag) for tag in tags]
            if len(vms) > 2:
                names.append(counted(len(vms), "{count} VM", "{count} VMs"))
            else:
                names += [self._cluster.vms[vm].name for vm in vms if vm in self._cluster.vms]
            offered[protection] = list_names(names, 3)
        offered[None] = tr("Select VMs and tags...")
        with QSignalBlocker(self.protected.control):
            self.protected.offer(offered)
            self.protected.value = protection

    def _refresh(self) -> None:
        for field in self._fields:
            field.refresh()
        self._show_sources()
        listed = []
        for name, describe in OTHER_CHOICES.items():
            value = getattr(self._choices, name)
            if value != getattr(_USUAL, name):
                listed.append((name, describe(self._cluster, value)))
        self._others_heading.setVisible(bool(listed))
        if listed == self._other_choices:
            return
        self._other_choices = listed
        discard(*self._other_rows)
        self._other_rows = [self._other_row(name, text) for name, text in listed]

    def _show_sources(self) -> None:
        """Say whether the two times are measured, estimated or the user's own."""
        times = list(
            zip((self.install, self.restart), usual_times(self._cluster, is_upgrade=self.mode.value), strict=True)
        )
        self._usual_seconds = tuple(usual.seconds for _, usual in times)
        install, restart = (_source_text(field.value, usual.seconds, usual.night) for field, usual in times)
        if install == restart:
            self.times_source.setText(tr("Both {source}.", source=install))
        else:
            self.times_source.setText(tr("Install {install}, restart {restart}.", install=install, restart=restart))
        tips = (
            tr("{step}: {time}, {source}.", step=step, time=format_seconds(usual.seconds), source=usual.source)
            for step, (_, usual) in zip((tr("Install"), tr("Restart")), times, strict=True)
        )
        self.times_source.setToolTip("\n".join(tips))

    def _other_row(self, name: str, text: str) -> QWidget:
        row = QWidget(self)
        remove = tool_button("x", tr("Remove: {what}", what=text), f"remove {name}", partial(self._remove, name))
        row.setLayout(hbox((WrappedLabel(text, name=name), 1), remove, margins=0))
        self._others.addWidget(row)
        QWidget.setTabOrder(self.unmovable, remove)
        return row

    def _why_not_move_back(self) -> str:
        if self.mode.value:
            return tr("VMs can't move back after an upgrade, because each node is evicted.")
        return ""

    def _why_not_wait(self) -> str:
        if not self._cluster.pool.exists:
            return tr("Only Storage Spaces Direct repairs its volumes after a restart.")
        moves_back = self.moves_back.value and not self.mode.value
        if moves_back:
            return ""
        return tr("No VMs move back. The next drain always waits for the repair.")

    # Changes by the user

    def _on_change(self) -> None:
        if not self._is_filling:
            self._refresh()
            self.changed.emit()

    def _on_mode_changed(self) -> None:
        """Use the usual time of the other kind of maintenance, and leave out the nodes that don't need it."""
        if self._is_filling:
            return
        usual = self._usual(self.mode.value)
        self.install.value = usual.install_seconds or 0.0
        self.moves_back.value = not self.mode.value
        if self.mode.value:
            self.nodes.value = tuple(node for node in self.nodes.value if node in usual.nodes) or usual.nodes

    def _on_protection_chosen(self) -> None:
        self._close_protection_list()
        if self.protected.value is not None:
            self._protection = self.protected.value
            return
        self._show_protection(self._protection)
        self.protection_list = ProtectionList(self._cluster, self._protection, self)
        self.protection_list.chosen.connect(self._protect)
        self._lists.addWidget(self.protection_list)
        QWidget.setTabOrder(self.protected, self.protection_list.filter)
        QWidget.setTabOrder(self.protection_list.filter, self.protection_list.list)

    def _close_protection_list(self) -> None:
        if self.protection_list is not None:
            discard(self.protection_list)
            self.protection_list = None

    def _protect(self, protection: Protection) -> None:
        self._show_protection(protection)
        self.changed.emit()

    def _select_all(self) -> None:
        self._owners.show_ticks(tuple(node.id for node in self._cluster.nodes.values() if node.is_member))

    def _remove(self, name: str) -> None:
        self._choices = replace(self._choices, **{name: getattr(_USUAL, name)})
        self.unmovable.control.setFocus()
        self._on_change()

    def _complete_window(self) -> None:
        """Write out what was typed: `22` becomes `Sat 22:00`."""
        if not self._read_window():
            self._show_window(self._choices.start_ns or 0, self._choices.end_ns or 0)

    # Reading

    def read(self) -> MaintenanceChoices:
        """Return the choices. Raises ValueError with the first problem; each is also shown at its field."""
        nodes = self.nodes.value
        no_nodes = "" if nodes else tr("Select at least one node.")
        too_many = counted(len(nodes), "Only {count} node is selected.", "Only {count} nodes are selected.")
        too_many = too_many if nodes and self.at_once.value > len(nodes) else ""
        self.nodes.show_message(no_nodes)
        self.at_once.show_message(too_many)
        if wrong := self._read_window() or no_nodes or too_many:
            raise ValueError(wrong)
        self._choices = replace(
            self._choices,
            is_upgrade=self.mode.value,
            nodes=nodes,
            install_seconds=self.install.value,
            restart_seconds=self.restart.value,
            nodes_at_once=self.at_once.value,
            moves_back=self.moves_back.value and not self.mode.value,
            waits_for_repair=self.waits.value,
            protected_tags=self._protection[0],
            protected_vms=self._protection[1],
            unmovable=self.unmovable.value,
        )
        return self._choices

    def _read_window(self) -> str:
        """Take the start and the end from their fields. Return what is wrong with them."""
        start_ns, end_ns = self._ahead(self._choices.start_ns or 0, self._choices.end_ns or 0)
        field = self.start
        calendar = self._cluster.calendar
        self.start.show_message("")
        self.end.show_message("")
        try:
            if self.start.value != self._texts[0]:
                # The end keeps its time of day, and stays as many days after the start as it was.
                days_ns = (end_ns - start_ns - 1) // DAY_NS * DAY_NS
                start_ns = calendar.parse(self.start.value, self._present_ns())
                if mistake := mistake_in_start(calendar, self._now_ns(), start_ns):
                    raise ValueError(mistake)
                end_ns = start_ns + days_ns + (end_ns - start_ns - 1) % DAY_NS + 1
            field = self.end
            if self.end.value != self._texts[1]:
                end_ns = calendar.parse(self.end.value, start_ns + 1)
                if end_ns - start_ns > WEEK_NS:
                    raise ValueError(tr("The window can't be longer than six days. Enter an earlier end."))
                if not 0 < end_ns - start_ns <= _MAX_WINDOW_NS:
                    raise ValueError(tr("The window ends before it starts. Enter a later time."))
        except ValueError as error:
            field.show_message(str(error))
            self._length.setText("")
            return str(error)
        self._show_window(start_ns, end_ns, while_typing=True)
        return ""

    def for_next_time(self, selected: tuple[NodeId, ...]) -> MaintenanceChoices:
        """Return the last valid choices, without nodes that are only the default or were `selected` in the tree."""
        is_usual = self._choices.nodes in (selected, self._usual(self._choices.is_upgrade).nodes)
        return replace(self._choices, nodes=()) if is_usual else self._choices


class _Minutes(ExactNumber):
    """A field for minutes. It only shows a decimal if there is one, and takes a point or a comma before it."""

    def validate(self, text: str, position: int) -> tuple[QValidator.State, str, int]:
        point = self.locale().decimalPoint()
        return super().validate(text.replace(",", point).replace(".", point), position)

    def textFromValue(self, value: float) -> str:
        return super().textFromValue(value).removesuffix(f"{self.locale().decimalPoint()}0")


def _source_text(seconds: float, usual_seconds: float, night: str) -> str:
    if seconds != usual_seconds:
        return tr("entered")
    if night:
        return tr("measured on {night}", night=night)
    return tr("estimated")


def _minutes(name: str, caption: str, least: float, tip: str) -> Field[float]:
    spin = _Minutes(_MINUTE, span=(least, _MAX_MINUTES), factor=_MINUTE)
    spin.setGroupSeparatorShown(False)
    access = (lambda: spin.number, spin.show_number)
    return Field(name, caption, spin, access, (spin.valueChanged,), unit=tr("min"), tip=tip)


def _narrow(control: QWidget, widest: str = "Wed 00:00") -> QWidget:
    """Give the fields for times and numbers the same width."""
    control.setFixedWidth(max(_FIELD_WIDTH, control.fontMetrics().horizontalAdvance(widest) + 28))
    control.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
    return control
