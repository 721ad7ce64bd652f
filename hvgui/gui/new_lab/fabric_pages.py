"""The pages on networks and on storage."""

from __future__ import annotations

from msgspec.structs import replace
from PySide6.QtWidgets import QHBoxLayout, QVBoxLayout, QWidget

from hvgui.cluster.networks import GIGABIT, NetworkRole
from hvgui.exchange.lab_plan import MOST_NETWORKS, MOST_VOLUMES, LabPlan, NetworkPlan, Part
from hvgui.gui.kit.boxes import hbox, spring
from hvgui.gui.kit.buttons import push_button, tool_button
from hvgui.gui.kit.choices import ChoiceBox
from hvgui.gui.kit.fields import choice, decimal, number, quantity, text, tick
from hvgui.gui.kit.quantity_field import LATENCY, RATE, SIZE
from hvgui.gui.kit.speeds import speed_titles
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr
from hvgui.gui.new_lab.plan_page import PlanPage

_SPEED_LETTERS = 9
_ROLES = {
    NetworkRole.CLUSTER_AND_CLIENT: "Cluster and client",
    NetworkRole.CLUSTER_ONLY: "Cluster only",
    NetworkRole.NONE: "None",
}


class NetworkRow(QWidget):
    """One network: name, speed, role, and a button that removes it."""

    def __init__(self, plan: NetworkPlan, number_of_row: int, page: LabNetworksPage) -> None:
        super().__init__(page)
        name = f"network {number_of_row}"
        self.setObjectName(name)
        self.name = text(f"{name} name", "", plan.name, spoken=tr("Network name"))
        speeds = speed_titles(plan.bytes_per_second)
        self.speed = choice(f"{name} speed", "", plan.bytes_per_second, speeds, spoken=tr("Speed"))
        roles = {role: tr(title) for role, title in _ROLES.items()}
        self.role = choice(f"{name} role", "", plan.role, roles, spoken=tr("Role"))
        self.away = tool_button("trash", tr("Remove this network"), f"{name} away", lambda: page.remove(self))
        # Speeds are short. That leaves room for a name such as Live Migration.
        if isinstance(self.speed.control, ChoiceBox):
            self.speed.control.setMinimumContentsLength(_SPEED_LETTERS)
        row = QHBoxLayout(self)
        row.setContentsMargins(0, 0, 0, 0)
        for widget, stretch in ((self.name, 1), (self.speed, 0), (self.role, 0), (self.away, 0)):
            row.addWidget(widget, stretch)
        for field in (self.name, self.speed, self.role):
            field.changed.connect(page.tell)

    @property
    def plan(self) -> NetworkPlan:
        """Return the network as entered in the row."""
        return NetworkPlan(self.name.value, self.speed.value, self.role.value)


class LabNetworksPage(PlanPage):
    """Has one row per network. Rows can be added and removed."""

    def __init__(self) -> None:
        super().__init__(
            tr("Networks"),
            tr(
                "Every node is connected to every network through a separate switch. Use at least two "
                "networks, so that the cluster keeps running if one of them fails, and at least 1 Gbit/s for "
                "live migration."
            ),
            "networks",
            Part.NETWORKS,
        )
        self.rows: list[NetworkRow] = []
        self._place = QVBoxLayout()
        self._place.setSpacing(6)
        self.add = push_button(tr("&Add network"), "add network", self._add_another, self)
        row = hbox(self.add, spring(0))
        self.form.addRow(self._place)
        self.form.addRow(row)

    def _append(self, plan: NetworkPlan) -> NetworkRow:
        row = NetworkRow(plan, len(self.rows), self)
        self.rows.append(row)
        self._place.addWidget(row)
        return row

    def _add_another(self) -> None:
        names = {row.plan.name for row in self.rows}
        name = next(one for number in range(1, 100) if (one := f"Network {number}") not in names)
        has_clients = any(row.plan.role is NetworkRole.CLUSTER_AND_CLIENT for row in self.rows)
        role = NetworkRole.CLUSTER_ONLY if has_clients else NetworkRole.CLUSTER_AND_CLIENT
        self._append(NetworkPlan(name, GIGABIT, role)).name.take_keyboard()
        self.tell()

    def remove(self, row: NetworkRow) -> None:
        """Remove a network."""
        self.rows.remove(row)
        self._place.removeWidget(row)
        row.hide()
        row.deleteLater()
        self.tell()

    def refresh(self) -> None:
        super().refresh()
        if hasattr(self, "add"):
            most = len(self.rows) >= MOST_NETWORKS
            self.add.setEnabled(not most)
            self.add.setToolTip(tr("The maximum is {most} networks.", most=MOST_NETWORKS) if most else "")

    def show_record(self, record: LabPlan) -> None:
        with self.filling():
            while self.rows:
                self.remove(self.rows[0])
            for network in record.networks:
                self._append(network)
        self.refresh()

    def applied_to(self, record: LabPlan) -> LabPlan:
        return replace(record, networks=tuple(row.plan for row in self.rows))


class StoragePage(PlanPage):
    """The SAN, its LUNs, and whether they become Cluster Shared Volumes."""

    def __init__(self) -> None:
        self._sites = 1
        self.per_site = tick(
            "storage per site",
            tr("A storage system in eac&h site"),
            False,
            sets="storage_per_site",
            tip=tr("It fails together with its site. Otherwise, one storage system is mirrored between the sites."),
            gray=self._why_not_per_site,
        )
        self.shared = tick("shared volumes", tr("&Enable Cluster Shared Volumes"), True, sets="shared_volumes")
        super().__init__(
            tr("Storage"),
            tr("All nodes have access to the storage and share its performance."),
            "storage",
            Part.STORAGE,
            (
                text("san name", tr("&Storage system"), "", sets="san"),
                quantity("san speed", tr("S&peed"), 0.0, RATE, sets="san_bytes_per_second"),
                decimal("san iops", tr("&IOPS"), 0.0, (0.0, 1e9), decimals=0, sets="san_iops"),
                quantity("san latency", tr("&Latency"), 0.0, LATENCY, sets="san_latency_seconds"),
                self.per_site,
                self.shared,
                number("volume count", tr("&Volumes"), 1, (1, MOST_VOLUMES), sets="volumes", gray=self._why_none),
                quantity(
                    "volume size",
                    tr("Si&ze per volume"),
                    0,
                    SIZE,
                    empty=tr("as large as the disks need"),
                    sets="volume_bytes",
                    gray=self._why_none,
                ),
                tick("witness", tr("Create a &witness for the quorum"), True, sets="witness"),
                Words(self._meaning),
            ),
        )

    def _why_none(self) -> str:
        return "" if self.shared.value else tr("Cluster Shared Volumes are turned off, so each VM has a dedicated LUN.")

    def follow(self, plan: LabPlan) -> None:
        if self._sites != plan.sites:
            self._sites = plan.sites
            self.refresh()

    def _why_not_per_site(self) -> str:
        return "" if self._sites > 1 else tr("The nodes are in one site. Enter more sites on the page Nodes.")

    def _meaning(self) -> str:
        if self._sites > 1 and self.per_site.value:
            return tr(
                "If a site fails, virtual machines on its storage system can't start in another one. The witness is a "
                "file share outside of the sites."
            )
        if self.shared.value:
            return tr("All nodes can access the volumes at the same time, in C:\\ClusterStorage.")
        return tr(
            "Each VM has a dedicated LUN. Its ownership has to move during a live migration, which makes the "
            "interruption a few seconds longer."
        )
