"""The list "Also in this plan": choices that have no field, and are only made by the buttons beside findings."""

from collections.abc import Callable
from functools import partial
from typing import Any

from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices
from hvgui.cluster.values.names import list_names
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, discard, hbox, vbox
from hvgui.gui.widgets.icon_widgets import tool_button

_DEFAULTS = MaintenanceChoices()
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
"""Returns the text for each such field of `MaintenanceChoices`, from the cluster and its value."""


class OtherChoiceList:
    """A heading, and a row with a Remove button for each of these choices that isn't at its default."""

    def __init__(self, form: QWidget, on_remove: Callable[[str], None]) -> None:
        """`on_remove` gets the name of a choice."""
        self._form = form
        self._on_remove = on_remove
        self.heading = Label(tr("Also in this plan"), form, role="section")
        self.heading.setContentsMargins(0, 6, 0, 0)
        self.layout = vbox(spacing=0)
        self._texts: dict[str, str] = {}
        self._rows: list[QWidget] = []

    def show_choices(self, cluster: Cluster, choices: MaintenanceChoices) -> None:
        """List the choices. The rows are only built anew if a text has changed."""
        texts = {}
        for name, describe in OTHER_CHOICES.items():
            value = getattr(choices, name)
            if value != getattr(_DEFAULTS, name):
                texts[name] = describe(cluster, value)
        self.heading.setVisible(bool(texts))
        if texts == self._texts:
            return
        self._texts = texts
        discard(*self._rows)
        self._rows = [self._add_row(name, text) for name, text in texts.items()]

    def _add_row(self, name: str, text: str) -> QWidget:
        row = QWidget(self._form)
        remove = tool_button("x", tr("Remove: {what}", what=text), f"remove {name}", partial(self._on_remove, name))
        row.setLayout(hbox((WrappedLabel(text, name=name), 1), remove, margins=0))
        self.layout.addWidget(row)
        return row
