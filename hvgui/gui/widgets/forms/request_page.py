"""A form that sends requests to the cluster: it checks them after every change and shows a forecast."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence

from PySide6.QtCore import Qt
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.scheduling import Slices
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation, WrappedLabel
from hvgui.gui.widgets.dialogs import PageDialog
from hvgui.gui.widgets.forecast_panel import ForecastPanel
from hvgui.gui.widgets.forms.fields import sentence
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.powershell_box import PowerShellBox
from hvgui.gui.widgets.vm_watch import VmWatch
from hvgui.requests.core.problems import Problem, Severity, blockers
from hvgui.requests.core.request import Request

_MAX_WARNINGS, _MAX_COMMANDS = 4, 20
Requests = Callable[[], tuple[Request, ...]]


class UnchangedError(ValueError):
    """Raised if nothing has been changed yet. The main button is then disabled without a reason."""


def changes(requests: Iterable[Request]) -> tuple[Request, ...]:
    """Return the requests of a form. Raises UnchangedError if there are none."""
    if not (wanted := tuple(requests)):
        raise UnchangedError
    return wanted


class RequestPage(FormPage):
    """Defined by its rows and by `requests`, which returns the requests for the current values and may raise
    ValueError with the reason. `open` shows it in its own dialog."""

    def __init__(
        self,
        context: CommandContext,
        title: str,
        rows: Sequence[QWidget],
        requests: Requests,
        *,
        name: str,
        verb: str,
        about: str = "",
        vms: tuple[VmId, ...] = (),
        shows_forecast: bool = False,
        advises: bool = True,
        shows_commands: bool = False,
        rest_ms: int = 0,
    ) -> None:
        """`verb`: text of the main button; `vms`: the page closes if these VMs are deleted; `shows_forecast`:
        whether to forecast the requests; `shows_commands`: whether to show PowerShell commands; `rest_ms`:
        delay after typing before a slow check.
        """
        self.context, self.requests, self._vms = context, requests, vms
        self._reason, self._rest_ms, self._is_outdated = "", rest_ms, False
        self._advises = advises
        """False: a forecast on the page shows the warnings."""
        self.ready: tuple[Request, ...] = ()
        """The requests of the last check, or none if something blocks them."""
        super().__init__(title, "", name, (*((Explanation(about),) if about else ()), *rows))
        self.next_text = verb
        self._checking = Slices("check a draft", self, rest_ms=rest_ms)
        self.advice = WrappedLabel(name="advice")
        self.advice.setProperty("tone", "warning")
        self.column.addWidget(self.advice)
        self.commands = PowerShellBox(self) if shows_commands else None
        if self.commands is not None:
            self.column.addWidget(self.commands)
        # A list or a scroll area takes the remaining height. Otherwise the rows stay together at the top.
        has_growing = bool(self.form.expandingDirections() & Qt.Orientation.Vertical)
        self.column.setStretchFactor(self.form, int(has_growing))
        self.column.addStretch(int(not has_growing))
        self.forecast: ForecastPanel | None = ForecastPanel(context, self) if shows_forecast else None
        if self.forecast is not None:
            self.put_aside(self.forecast, 40)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._follow)
        self.recheck()

    def in_dialog(self, parent: QWidget | None = None) -> PageDialog:
        """Return a dialog that sends the requests and closes with its lab."""
        dialog = PageDialog(self, parent or self.context.parent)
        if self.context.bridge is not None:
            self.context.bridge.destroyed.connect(dialog.reject)
        if self._vms:
            VmWatch(dialog, self.context, self._vms)
        return dialog

    def open(self, parent: QWidget | None = None) -> PageDialog:
        """Open the page in a dialog over the window."""
        dialog = self.in_dialog(parent)
        dialog.open()
        return dialog

    def pressed(self) -> bool:
        """Send the requests."""
        self.context.submit(self.requests(), starts_clock=True)
        return True

    # Errors

    def recheck(self) -> None:
        """Check the requests, and show errors at the fields or below."""
        self.refresh()
        unread = {field: field.why_unread() for field in self.fields}
        for field, why in unread.items():
            field.show_message(why)
        wrong = [without_mnemonic(field.caption) for field, why in unread.items() if why]
        if wrong:
            self._end(tr("Correct these fields first: {fields}.", fields=", ".join(wrong)))
            return
        if self._rest_ms:
            self._reason = " "
            self.changed.emit()
        self._checking.begin(self._check(), at_once=not self._rest_ms)

    def _check(self) -> Iterator[None]:
        """Check one request per step."""
        try:
            requests = self.requests()
        except UnchangedError:
            self._end(" ")
            return
        except ValueError as error:
            self._end(sentence(error))
            return
        problems: list[Problem] = []
        for request in requests:
            problems += request.check(self.context.cluster)
            yield
        found = blockers(tuple(dict.fromkeys(problems)))
        for field in self.fields:
            field.show_message(" ".join(str(one) for one in found if one.code in field.details.get("codes", ())))
        more = tr(" ({more} more)", more=len(found) - 1) if len(found) > 1 else ""
        self._end(f"{found[0]}{more}" if found else "", problems, requests)

    def _end(self, reason: str, problems: Sequence[Problem] = (), requests: tuple[Request, ...] = ()) -> None:
        self._reason = reason or self.context.past_reason
        self.ready = () if reason else requests
        if not requests:
            self._checking.stop()
        self.advise([str(one) for one in problems if one.severity is Severity.WARNING])
        if self.commands is not None:
            ready = self.ready[:_MAX_COMMANDS]
            self.commands.show_commands(tuple(one.powershell(self.context.cluster) for one in ready))
        if self.forecast is not None:
            if reason or not requests:
                self.forecast.drop()
            else:
                self.forecast.ask(requests if len(requests) > 1 else requests[0])
        self.changed.emit()

    def advise(self, warnings: Sequence[str]) -> None:
        """Show warnings."""
        lines = list(dict.fromkeys(warnings))
        more = len(lines) - _MAX_WARNINGS
        if more > 0:
            lines = [*lines[:_MAX_WARNINGS], counted(more, "and {count} more", "and {count} more")]
        self.advice.setText("\n".join(lines))
        self.advice.setVisible(bool(lines) and self._advises)

    def _follow(self, refresh: Refresh) -> None:
        if refresh.vms or refresh.nodes or refresh.things or refresh.replaced:
            self._is_outdated = not self.isVisible()
            if not self._is_outdated:
                self.recheck()

    def showEvent(self, event: QShowEvent) -> None:
        """Check again if the cluster has changed while the page was hidden."""
        super().showEvent(event)
        if self._is_outdated:
            self._is_outdated = False
            self.recheck()

    # Page overrides

    def why_not(self) -> str:
        return self._reason

    def rest(self) -> None:
        self._checking.stop()
        if self.forecast is not None:
            self.forecast.drop()
