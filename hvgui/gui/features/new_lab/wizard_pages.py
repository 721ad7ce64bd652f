"""The pages of the new lab wizard: type of lab, domain, nodes, networks, storage and VMs."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import zip_longest

from msgspec.structs import replace
from PySide6.QtCore import Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.network import GIGABIT, NetworkRole
from hvgui.cluster.records.storage_pool import Media, Resiliency, StoragePool
from hvgui.cluster.releases.processors import PROCESSOR_MODELS
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.pool_capacity import capacity, usable_bytes, usual_resiliency, why_no_pool, why_not_on
from hvgui.cluster.rules.workloads import WORKLOADS
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.exchange.building.lab_plan import (
    ARTICLE,
    LARGER,
    MAX_DRIVES,
    MAX_NETWORKS,
    MAX_NODES,
    MAX_SITES,
    MAX_VMS,
    MAX_VOLUMES,
    LabPlan,
    NetworkPlan,
    PlanPart,
    PlanProblem,
    VmGroup,
    typical_vm_mix,
)
from hvgui.exchange.building.new_lab import drives_of, layout_of
from hvgui.gui.model.labels.pool_states import MEDIA_TITLES
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation, hbox, push_button, spring, tool_button, vbox
from hvgui.gui.widgets.forms.choices import Choice, ChoiceBox
from hvgui.gui.widgets.forms.fields import Field, check_box, choice, decimal, number, options, quantity, text
from hvgui.gui.widgets.forms.form_page import FieldRow, FormPage, in_columns
from hvgui.gui.widgets.forms.quantity_field import LATENCY, RATE, SIZE
from hvgui.gui.widgets.server_hardware import processor_titles, server_text, speed_titles, virtualization_field
from hvgui.requests.nodes.servers import MAX_SOCKETS

_ORDER = tuple(PlanPart)

FIRST_PLAN = replace(LARGER, machines=typical_vm_mix(40))
"""The wizard's initial plan: the newest release, with a typical mix of VMs."""

_NO_CHOICES = LabPlan()
_SPEED_LETTERS = 9
_ROLES = {
    NetworkRole.CLUSTER_AND_CLIENT: "Cluster and client",
    NetworkRole.CLUSTER_ONLY: "Cluster only",
    NetworkRole.NONE: "None",
}

_SERVER = "file server"


class PlanPage(FormPage):
    """A form whose fields declare which part of the plan they set."""

    def __init__(self, title: str, about: str, name: str, part: PlanPart, rows: Sequence[QWidget] = ()) -> None:
        super().__init__(title, about, name, rows)
        self.column.addStretch()
        self.part = part
        self.problems: Callable[[], tuple[PlanProblem, ...]] = tuple
        """Returns the problems of the plan that all pages produce together."""

    def follow(self, plan: LabPlan) -> None:
        """Called with a new, valid plan. For pages that show its effects."""

    def why_not(self) -> str:
        """Return the first problem of this page or an earlier one."""
        reach = _ORDER.index(self.part)
        return next((one.sentence for one in self.problems() if _ORDER.index(one.part) <= reach), "")


class LabKindPage(PlanPage):
    """Selects a lab of any size or the two-node test lab, and its platform and name."""

    preset_wanted = Signal(object)
    """Emitted with a LabPlan that all pages should show."""

    def __init__(self) -> None:
        article = tr("Two-node &test lab with an iSCSI SAN and a file server that streams video")
        kinds = (Choice("larger", tr("Cl&uster of any size")), Choice("article", article))
        self.kind = options("lab", "", "larger", kinds)
        super().__init__(
            tr("Test lab"),
            tr("Create a simulated cluster. Every page has suitable default values, so you can finish at any time."),
            "kind of lab",
            PlanPart.CLUSTER,
            (
                self.kind,
                text("cluster name", tr("&Cluster name"), "", sets="cluster"),
                choice(
                    "platform",
                    tr("&Platform"),
                    ARTICLE.profile,
                    {name: _platform(name) for name in reversed(PROFILES)},
                    sets="profile",
                ),
            ),
        )
        self.kind.changed.connect(self._preset)

    def _preset(self) -> None:
        self.preset_wanted.emit(ARTICLE if self.kind.value == "article" else FIRST_PLAN)


def _platform(name: str) -> str:
    limits = PROFILES[name].limits
    title = PROFILES[name].title
    return tr("{name}: up to {nodes} nodes, {vms} VMs", name=title, nodes=limits.nodes, vms=f"{limits.vms:,}")


class DomainPage(PlanPage):
    """A failover cluster needs a domain, and a domain needs a controller that does not need the cluster."""

    def __init__(self) -> None:
        self.joins = check_box("joins a domain", tr("&Join the nodes to a domain"), True)
        controller = tr("Include a domain &controller")
        as_vm = tr("&Run the domain controller as a VM on the first node")
        self.controller = check_box(
            "domain controller", controller, True, sets="domain_controller", disabled_reason=self._why_none
        )
        super().__init__(
            tr("Domain"),
            tr(
                "A failover cluster requires a domain. The domain controller must be running before the cluster starts."
                " It is therefore a separate computer, or a VM that isn't clustered."
            ),
            "domain",
            PlanPart.DOMAIN,
            (
                self.joins,
                text("domain name", tr("&Domain"), "", sets="domain", disabled_reason=self._why_none),
                self.controller,
                check_box("controller is vm", as_vm, False, sets="controller_is_vm", disabled_reason=self._why_no_vm),
            ),
        )

    def _why_none(self) -> str:
        return "" if self.joins.value else tr("The nodes aren't joined to a domain.")

    def _why_no_vm(self) -> str:
        return self._why_none() or ("" if self.controller.value else tr("There is no domain controller in the lab."))

    def show_record(self, record: LabPlan) -> None:
        with self.filling():
            self.joins.value = bool(record.domain)
        super().show_record(record)

    def applied_to(self, record: LabPlan) -> LabPlan:
        return super().applied_to(record) if self.joins.value else replace(record, domain="", domain_controller=False)


class NodesPage(PlanPage):
    """Sets the number of servers and their hardware."""

    def __init__(self) -> None:
        self._profile = ARTICLE.profile
        self.processor = choice("processor", tr("&Processor"), ARTICLE.processor, processor_titles(), sets="processor")
        self.sockets = number("sockets", tr("&Sockets"), 1, (1, MAX_SOCKETS), sets="sockets")
        self.memory = quantity("node memory", tr("&Memory per node"), 0, SIZE, sets="memory_bytes")
        super().__init__(
            tr("Nodes"),
            tr("All nodes have the same hardware, as recommended for failover clusters."),
            "nodes",
            PlanPart.NODES,
            (
                number("node count", tr("Number of no&des"), 1, (1, MAX_NODES), sets="nodes"),
                text("node prefix", tr("Name prefi&x"), "", sets="node_prefix"),
                number("site count", tr("S&ites"), 1, (1, MAX_SITES), sets="sites", disabled_reason=self._why_one_site),
                *(self.processor, self.sockets, self.memory),
                virtualization_field(self.processor),
                Explanation(self._meaning, name="nodes in words"),
            ),
        )

    def follow(self, plan: LabPlan) -> None:
        if self._profile != plan.profile:
            self._profile = plan.profile
            self.processor.offer(processor_titles(PROFILES[plan.profile], plan.processor))
            self.refresh()

    def show_record(self, record: LabPlan) -> None:
        """Offer the processors of a plan's release before its own is selected."""
        self.processor.offer(processor_titles(PROFILES[record.profile], record.processor))
        super().show_record(record)

    def _why_one_site(self) -> str:
        profile = PROFILES[self._profile]
        if profile.failures.preferred_site:
            return ""
        return tr("Windows Server {release} doesn't support sites.", release=profile.title)

    def _meaning(self) -> str:
        """Describe the result of the choices."""
        model = PROCESSOR_MODELS[self.processor.value]
        logical = model.processor(self.sockets.value).logical
        return server_text(logical, int(self.memory.value), slat=model.slat, virtualises=model.virtualises)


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
        self.setLayout(hbox((self.name, 1), (self.speed, 0), (self.role, 0), (self.away, 0), margins=0))
        for field in (self.name, self.speed, self.role):
            field.changed.connect(page.emit_changed)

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
            PlanPart.NETWORKS,
        )
        self.rows: list[NetworkRow] = []
        self._place = vbox(spacing=6)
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
        self.emit_changed()

    def remove(self, row: NetworkRow) -> None:
        """Remove a network."""
        self.rows.remove(row)
        self._place.removeWidget(row)
        row.hide()
        row.deleteLater()
        self.emit_changed()

    def refresh(self) -> None:
        super().refresh()
        if hasattr(self, "add"):
            most = len(self.rows) >= MAX_NETWORKS
            self.add.setEnabled(not most)
            self.add.setToolTip(tr("The maximum is {most} networks.", most=MAX_NETWORKS) if most else "")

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
    """A SAN with its LUNs, or the nodes' own drives with Storage Spaces Direct, and the Cluster Shared Volumes."""

    def __init__(self) -> None:
        self._plan = FIRST_PLAN
        self.kind = choice("storage kind", tr("&Type"), "san", self._kinds(), sets="storage")
        self.resiliency = choice(
            "resiliency", tr("&Resiliency"), None, self._resiliencies(), sets="resiliency", shown=self._is_direct
        )
        self.per_site = check_box(
            "storage per site",
            tr("A storage system in eac&h site"),
            False,
            sets="storage_per_site",
            tip=tr("It fails together with its site. Otherwise, one storage system is mirrored between the sites."),
            disabled_reason=self._why_not_per_site,
            shown=self._is_san,
        )
        self.shared = check_box(
            "shared volumes", tr("&Enable Cluster Shared Volumes"), True, sets="shared_volumes", shown=self._is_san
        )
        on_san = self._is_san
        super().__init__(
            tr("Storage"),
            tr("All nodes have access to the storage and share its performance."),
            "storage",
            PlanPart.STORAGE,
            (
                self.kind,
                text("san name", tr("&Storage system"), "", sets="san", shown=on_san),
                quantity("san speed", tr("S&peed"), 0.0, RATE, sets="san_bytes_per_second", shown=on_san),
                decimal("san iops", tr("&IOPS"), 0.0, (0.0, 1e9), decimals=0, sets="san_iops", shown=on_san),
                quantity("san latency", tr("&Latency"), 0.0, LATENCY, sets="san_latency_seconds", shown=on_san),
                self.per_site,
                self.shared,
                *self._drive_fields(),
                self.resiliency,
                number(
                    "volume count", tr("&Volumes"), 1, (1, MAX_VOLUMES), sets="volumes", disabled_reason=self._why_none
                ),
                quantity(
                    "volume size",
                    tr("Si&ze per volume"),
                    0,
                    SIZE,
                    empty=tr("sized to fit the disks"),
                    sets="volume_bytes",
                    disabled_reason=self._why_none,
                ),
                check_box("witness", tr("Create a &witness for the quorum"), True, sets="witness"),
                Explanation(self._meaning, name="storage in words"),
            ),
        )

    def _drive_fields(self) -> tuple[QWidget, ...]:
        shown, media = self._is_direct, {one: MEDIA_TITLES[one] for one in Media}
        cache = number(
            "cache drives",
            tr("&Cache drives"),
            0,
            (0, MAX_DRIVES),
            step=2,
            least=tr("None"),
            hint=tr("NVMe drives per node"),
            sets="cache_drives",
            shown=shown,
        )

        def size(name: str, caption: str, sets: str, shown: Callable[[], bool]) -> Field[float]:
            hint = tr("TB as sold")
            return decimal(
                name, caption, 1e12, (0.1, 200.0), decimals=2, factor=1e12, hint=hint, sets=sets, shown=shown
            )

        return (
            number("drives", tr("&Drives"), 2, (2, MAX_DRIVES), hint=tr("per node"), sets="drives", shown=shown),
            choice("drive media", tr("&Media"), Media.SSD, media, sets="drive_media", shown=shown),
            size("drive size", tr("Size &of a drive"), "drive_bytes", shown),
            cache,
            size("cache size", tr("C&ache drive size"), "cache_bytes", lambda: shown() and cache.value > 0),
        )

    def _is_direct(self) -> bool:
        return self.kind.value == "direct"

    def _is_san(self) -> bool:
        return not self._is_direct()

    def _why_no_pool(self) -> str:
        return why_no_pool(PROFILES[self._plan.profile], self._plan.nodes)

    def _kinds(self) -> tuple[Choice[str], ...]:
        return (Choice("san", tr("SAN")), Choice("direct", tr("Storage Spaces Direct"), reason=self._why_no_pool()))

    def _resiliencies(self) -> list[Choice[Resiliency | None]]:
        plan = self._plan
        racks = [(str(plan.site_of(row)), "") for row in range(plan.nodes)]
        usual = tr("Default ({resiliency})", resiliency=tr(usual_resiliency(plan.nodes).title).lower())
        others: list[Choice[Resiliency | None]] = [
            Choice(one, tr(one.title), reason=why_not_on(PROFILES[plan.profile], racks, one)) for one in Resiliency
        ]
        return [Choice(None, usual), *others]

    def applied_to(self, record: LabPlan) -> LabPlan:
        """Apply the fields of the selected type of storage. Those of the other type get their defaults."""
        values = {}
        for field in self.fields:
            name, is_shown = field.details["sets"], "shown" not in field.details or field.details["shown"]()
            values[name] = field.value if is_shown else getattr(_NO_CHOICES, name)
        return replace(record, **values | {size: round(values[size]) for size in ("drive_bytes", "cache_bytes")})

    def _why_none(self) -> str:
        if self.shared.value or self._is_direct():
            return ""
        return tr("Cluster Shared Volumes are turned off, so each VM has a dedicated LUN.")

    def follow(self, plan: LabPlan) -> None:
        if self._plan != plan:
            self._plan = plan
            self.kind.offer(self._kinds())
            self.resiliency.offer(self._resiliencies())
            self.refresh()

    def _why_not_per_site(self) -> str:
        return "" if self._plan.sites > 1 else tr("The nodes are in one site. Add more sites on the Nodes page.")

    def _meaning(self) -> str:
        return self._pool_meaning() if self._is_direct() else f"{self._san_meaning()} {self._why_no_pool()}".rstrip()

    def _pool_meaning(self) -> str:
        if self._why_no_pool():
            return ""
        plan = self._plan
        pool, resiliency = StoragePool(drives=drives_of(plan)), plan.resiliency or usual_resiliency(plan.nodes)
        room = capacity(pool)
        return tr(
            "{usable} is usable as {resiliency}, out of {raw} as Windows counts it. {reserve} stays free for repairs. "
            "The copies use the cluster's networks, so these should be fast.",
            usable=format_bytes(usable_bytes(pool, resiliency)),
            resiliency=tr(resiliency.title).lower(),
            raw=format_bytes(room.raw_bytes),
            reserve=format_bytes(room.reserve_bytes),
        )

    def _san_meaning(self) -> str:
        if self._plan.sites > 1 and self.per_site.value:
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


class MachinesPage(PlanPage):
    """Has a count for each kind of VM, a total that fills in a typical mix, and the resulting memory use."""

    def __init__(self) -> None:
        self.counts = {kind: _count(kind) for kind in WORKLOADS}
        self.mixture = number("mixture", tr("&Total"), 0, (0, MAX_VMS), unit=tr("VMs"))
        self._total = 0
        self.none = push_button(tr("N&one"), "no vms", lambda: self._mix(0))
        self.video = check_box(
            "video",
            tr("Stream &video from the first file server to a client"),
            True,
            disabled_reason=lambda: "" if self.counts[_SERVER].value else tr("Streaming video requires a file server."),
        )
        self._said, fields = "", tuple(self.counts.values())
        half = -(-len(fields) // 2)
        super().__init__(
            tr("Virtual machines"),
            tr("Enter a total for a typical mix, or a number for each type. Each has its own memory and workload."),
            "virtual machines",
            PlanPart.MACHINES,
            (
                FieldRow(self.mixture, self.none),
                in_columns(zip_longest(fields[:half], fields[half:], fillvalue=QWidget())),
                self.video,
                Explanation(lambda: self._said, name="vms in words"),
            ),
        )

    def recheck(self) -> None:
        """Keep the total and the counts in agreement, so that the lab gets the VMs that are shown."""
        if self.mixture.value != self._total:
            self._put(typical_vm_mix(self.mixture.value))
        self._add_up()
        super().recheck()

    def _add_up(self) -> None:
        with self.filling():
            total = sum(field.value for field in self.counts.values())
            if total != self.mixture.value:
                self.mixture.value = total
        self._total = self.mixture.value

    def _mix(self, vms: int) -> None:
        """Split this number of VMs into the mix of a typical company."""
        self._put(typical_vm_mix(vms))
        self.emit_changed()

    def _put(self, groups: tuple[VmGroup, ...]) -> None:
        wanted = {group.kind: group.count for group in groups}
        with self.filling():
            for kind, field in self.counts.items():
                field.value = wanted.get(kind, 0)
        self._add_up()

    def show_record(self, record: LabPlan) -> None:
        self._put(record.machines)
        with self.filling():
            self.video.value = record.video
        self.refresh()

    def applied_to(self, record: LabPlan) -> LabPlan:
        groups = tuple(VmGroup(kind, field.value) for kind, field in self.counts.items() if field.value)
        return replace(record, machines=groups, video=self.counts[_SERVER].value > 0 and self.video.value)

    def follow(self, plan: LabPlan) -> None:
        """Show the resulting load on the nodes."""
        layout = layout_of(plan)
        least, most = format_bytes(min(layout.free_bytes)), format_bytes(max(layout.free_bytes))
        sentence = "{vms} on {nodes}. Each node has {least} to {most} of available memory."
        if least == most:
            sentence = "{vms} on {nodes}. Each node has {least} of available memory."
        words = tr(
            sentence,
            vms=counted(len(layout.placed), "{count} VM", "{count} VMs"),
            nodes=counted(plan.nodes, "{count} node", "{count} nodes"),
            least=least,
            most=most,
        )
        if plan.nodes > 1 and not layout.homeless and layout_of(replace(plan, nodes=plan.nodes - 1)).homeless:
            words += " " + tr("If a node fails, the remaining nodes can't host all of its VMs.")
        self._said = words
        self.refresh()


def _count(kind: str) -> Field[int]:
    """Create the count field for one kind of VM."""
    workload = WORKLOADS[kind]
    memory = format_bytes(workload.memory_gib[0] * GIB)
    tip = tr("{memory} of memory, {vcpus} virtual processors", memory=memory, vcpus=workload.vcpus[0])
    return number(f"count {kind}", tr(kind).capitalize(), 0, (0, MAX_VMS), tip=tip)
