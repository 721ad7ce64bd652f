"""The cards of a settings page: values with explanations, and why some of them can't be changed now."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QCheckBox, QFrame, QGridLayout, QLabel, QWidget

from hvgui.gui.kit.boxes import hbox, spring, vbox
from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.choices import ChoiceButtons
from hvgui.gui.kit.vm_watch import why_fixed
from hvgui.gui.kit.wrapped_label import Label, WrappedLabel
from hvgui.gui.look.icons import icon, pixmap
from hvgui.gui.look.plain_text import escape_mnemonic
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.wording import vm_status
from hvgui.gui.vm_settings.chosen_vms import ChosenVms
from hvgui.gui.vm_settings.setting import Setting
from hvgui.requests.lifecycle import ShutDownVm
from hvgui.requests.problems import blockers

_CAPTION, _ASIDE, _GAP, _ROW = 136, 232, 12, 30

Row = Setting[Any] | QWidget


class Card(QFrame):
    """Rows with a caption, a field and an explanation.

    `aside` is shown at the right, after a divider. It leaves no room beside the fields, so explanations then go below
    them.
    """

    def __init__(self, rows: Sequence[Row], aside: QWidget | None = None) -> None:
        super().__init__()
        self.setProperty("role", "card")
        self.settings = tuple(row for row in rows if isinstance(row, Setting))
        grid = QGridLayout()
        grid.setHorizontalSpacing(_GAP)
        grid.setVerticalSpacing(8)
        grid.setColumnStretch(2, 1)
        for number, row in enumerate(rows):
            if isinstance(row, Setting):
                self._place(grid, number, row, is_narrow=aside is not None)
            else:
                grid.addWidget(row, number, 0, 1, 3)
        grid.setRowStretch(len(rows), 1)
        if aside is None:
            self.setLayout(hbox((grid, 1), margins=_GAP))
        else:
            self.setLayout(hbox((grid, 1), aside, margins=_GAP, spacing=_GAP))

    @staticmethod
    def _place(grid: QGridLayout, number: int, setting: Setting[Any], *, is_narrow: bool) -> None:
        field = setting.field
        caption = escape_mnemonic(setting.heading) or (
            "" if isinstance(field.control, QCheckBox | ChoiceButtons) else field.caption
        )
        if caption:
            label = QLabel(caption)
            label.setWordWrap(bool(setting.heading))
            label.setBuddy(field.control)
            label.setFixedWidth(_CAPTION)
            label.setMinimumHeight(min(_ROW, field.control.minimumHeight() or field.control.sizeHint().height()))
            grid.addWidget(label, number, 0, Qt.AlignmentFlag.AlignTop)
        first = int(bool(caption))
        if is_narrow:
            grid.addLayout(vbox(field, setting.note, margins=0, spacing=2), number, first, 1, 3 - first)
            return
        if caption:
            grid.addWidget(field, number, 1, Qt.AlignmentFlag.AlignTop)
        else:
            grid.addWidget(field, number, 0, 1, 2, Qt.AlignmentFlag.AlignTop)
        grid.addWidget(setting.note, number, 2, Qt.AlignmentFlag.AlignVCenter)


class Locked(QFrame):
    """Explains why values can't be changed now, and offers to shut down the VM."""

    def __init__(self, subject: ChosenVms) -> None:
        super().__init__()
        self._subject = subject
        self.setProperty("role", "aside")
        self.setFixedWidth(_ASIDE)
        self.reason = WrappedLabel(name="fixed because")
        self.price = WrappedLabel(role="muted", name="price of shutting down")
        self.button = push_button(tr("Shut down and change"), "shut down and change", self._shut_down)
        self.button.setIcon(icon("power"))
        sign = Label()
        sign.setPixmap(pixmap("lock", "muted", 16))
        sign.setAlignment(Qt.AlignmentFlag.AlignTop)
        words = vbox(self.reason, self.button, self.price, spring(), margins=0, spacing=8)
        self.setLayout(hbox(sign, (words, 1), margins=(_GAP, 0, 0, 0), spacing=8))

    def refresh(self) -> None:
        """Update the reason, and hide the card once all VMs are off."""
        is_fixed = bool(self._subject.fixed())
        self.setVisible(is_fixed)
        if not is_fixed:
            return
        vm = next(one for one in self._subject.records if why_fixed(self._subject.context, one.id))
        name = tr("the virtual machine") if self._subject.is_one else vm.name
        state = vm_status(self._subject.cluster, vm).lower()
        self.reason.setText(tr("These settings can't be changed while {vm} is {state}.", vm=name, state=state))
        requests = self._requests()
        going = [one for one in requests if not blockers(one.check(self._subject.cluster))]
        self.button.setEnabled(bool(going))
        if going or not requests:
            self.price.setText(self._price(going))
        else:
            self.price.setText(str(blockers(requests[0].check(self._subject.cluster))[0]))

    def _requests(self) -> list[ShutDownVm]:
        return [ShutDownVm(vm.id) for vm in self._subject.records if vm.state.holds_memory]

    def _price(self, going: Sequence[ShutDownVm]) -> str:
        if not going:
            return ""
        cluster = self._subject.cluster
        clients = sum(cluster.vms[one.vm].clients.connections for one in going)
        minutes = max(1, round(cluster.profile.timings.shutdown_seconds / 60))
        lost = counted(
            clients, "{count} client will lose its connection.", "{count} clients will lose their connections."
        )
        return f"{tr('This will take about {minutes} min.', minutes=minutes)} {lost if clients else ''}".strip()

    def _shut_down(self) -> None:
        requests = self._requests()
        self._subject.shut_down.update(one.vm for one in requests)
        self._subject.context.submit(tuple(requests), starts_clock=True)
