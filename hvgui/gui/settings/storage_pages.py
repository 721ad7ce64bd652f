"""The pages of volumes, LUNs, storage systems and the pool, and of the nodes' paths to storage systems."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import FileSystem, Lun, LunUse, San, Volume, VolumeState
from hvgui.cluster.records.storage_pool import RepairSpeed
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.unread_sites import sans_without_site
from hvgui.cluster.rules.storage.offloading import file_system_of
from hvgui.cluster.rules.storage.storage_access import path_bytes_per_second
from hvgui.cluster.values.ids import NetworkId, NodeId, SanId
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_link_speed
from hvgui.gui.commands.request_commands import always_refused
from hvgui.gui.features.storage.offload_fields import file_system_field, file_system_text, odx_field, odx_text
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.choices import Choice, described_choices
from hvgui.gui.widgets.forms.fields import check_box, choice, options, quantity, text
from hvgui.gui.widgets.forms.lists import node_check_list
from hvgui.gui.widgets.forms.quantity_field import LATENCY, LINK_SPEED
from hvgui.requests.core.request import Request
from hvgui.requests.failover.fault_domains import SetSanFaultDomain
from hvgui.requests.storage.correct_speed_and_space import SetFileSystem, SetOdx
from hvgui.requests.storage.pool import SetRepairSpeed
from hvgui.requests.storage.sans import PresentLun, SetPathSpeed, SetReservations, SetSanLatency, SetSanNetwork
from hvgui.requests.storage.shared_volumes import (
    BringVolumeOnline,
    MoveCoordinator,
    MoveLun,
    TakeVolumeOffline,
    TurnOffMaintenance,
    TurnOffRedirectedAccess,
    TurnOnMaintenance,
    TurnOnRedirectedAccess,
    VolumeRequest,
)

_STATES = {
    VolumeState.DIRECT: ("&Direct access", "Each node uses its own storage path."),
    VolumeState.REDIRECTED: ("&Redirected access", "Nodes access the volume through the coordinator."),
    VolumeState.MAINTENANCE: ("&Maintenance mode", "For tools such as chkdsk, without VMs."),
    VolumeState.OFFLINE: ("&Offline", "No node can access the volume."),
}
_BEGINS: dict[VolumeState, type[VolumeRequest]] = {
    VolumeState.REDIRECTED: TurnOnRedirectedAccess,
    VolumeState.MAINTENANCE: TurnOnMaintenance,
    VolumeState.OFFLINE: TakeVolumeOffline,
}
_ENDS: dict[VolumeState, type[VolumeRequest]] = {
    VolumeState.REDIRECTED: TurnOffRedirectedAccess,
    VolumeState.MAINTENANCE: TurnOffMaintenance,
    VolumeState.OFFLINE: BringVolumeOnline,
}
_SPEEDS = {
    RepairSpeed.VERY_LOW: ("&Very low", "Virtual machines get the most."),
    RepairSpeed.LOW: ("&Low", ""),
    RepairSpeed.MEDIUM: ("&Medium", "The default."),
    RepairSpeed.HIGH: ("&High", ""),
    RepairSpeed.VERY_HIGH: ("V&ery high", "Repairs get the most."),
}

_Path = tuple[NodeId, SanId]


class VolumeAccessPage(SettingsPage[Volume]):
    """How the nodes access a volume, and which of them coordinates that."""

    object_name = "volume settings"
    topics = (Topic.VOLUME_STATES,)

    @staticmethod
    def summary(cluster: Cluster, volume: Volume) -> str:
        """Name the coordinator."""
        return tr("Coordinator: {node}", node=cluster.nodes[volume.coordinator].name)

    def build(self) -> None:
        states = described_choices(_STATES)
        self.state = self.setting(
            options("volume state", tr("Access"), VolumeState.DIRECT, states), tr("access"), lambda volume: volume.state
        )
        nodes = {node.id: node.name for node in self.cluster.nodes.values()}
        self.coordinator = self.setting(
            choice("coordinator", tr("&Coordinator"), self.first.coordinator, nodes),
            tr("coordinator"),
            lambda volume: volume.coordinator,
            note=tr("The node that changes the volume's metadata."),
            write=lambda node: nodes.get(node, ""),
        )
        self.card("", self.coordinator)
        self.card(tr("Access"), self.state)

    def unread_facts(self) -> list[str]:
        names = super().unread_facts()
        if not all(source_of(self.cluster, RecordFact.DIRECT_ACCESS, volume).is_known for volume in self.records):
            names.append(tr("whether each node has direct access"))
        return names

    def requests_for(self, volume: Volume) -> Iterator[Request]:
        if self.coordinator.is_changed and self.state.is_changed:
            # Each is checked against the volume as it is now, and the first would take a while.
            raise ValueError(tr("change either the access or the coordinator, and then open Settings again"))
        if self.coordinator.changes(volume):
            yield MoveCoordinator(volume.id, self.coordinator.of(volume))
        if not self.state.changes(volume):
            return
        kind = _BEGINS.get(self.state.of(volume)) or _ENDS.get(volume.state)
        if kind is not None:
            yield kind(volume=volume.id)


class FileSystemPage(SettingsPage[Volume]):
    """The file system of volumes, which decides how long work on files takes."""

    object_name = "volume file system"

    @staticmethod
    def summary(cluster: Cluster, volume: Volume) -> str:
        """Name the file system."""
        return file_system_text(cluster, volume)

    def build(self) -> None:
        field = file_system_field(self.cluster, self.first)
        self.file_system = self.setting(field, tr("file system"), self._known_file_system, note=field.details["tip"])
        self.card("", self.file_system)

    def _known_file_system(self, volume: Volume) -> FileSystem | None:
        if source_of(self.cluster, RecordFact.FILE_SYSTEM, volume).is_known:
            return file_system_of(self.cluster, volume)
        return None

    def requests_for(self, volume: Volume) -> Iterator[SetFileSystem]:
        file_system = self.file_system.of(volume)
        if file_system is not None and self.file_system.changes(volume):
            yield SetFileSystem(volume.id, file_system)


class LunPage(SettingsPage[Lun]):
    """The owner of a LUN, and the nodes that can see it."""

    object_name = "lun settings"
    topics = (Topic.CLUSTER_DISKS,)

    @staticmethod
    def summary(_cluster: Cluster, lun: Lun) -> str:
        """Say which nodes see the LUN."""
        if lun.paths is None:
            return tr("Presented to all nodes")
        return counted(len(lun.paths), "Presented to {count} node", "Presented to {count} nodes")

    def build(self) -> None:
        cluster = self.cluster
        owners: dict[NodeId | None, str] = {node.id: node.name for node in cluster.nodes.values()}
        if self.first.owner is None:
            owners[None] = tr("None")
        owner = choice("lun owner", tr("&Owner node"), self.first.owner, owners, disabled_reason=self._why_no_owner)
        self.owner = self.setting(owner, tr("owner node"), lambda lun: lun.owner, note=self._why_no_owner)
        self.nodes = self.setting(
            node_check_list("lun nodes", tr("Present to"), cluster, ()),
            tr("LUN masking"),
            self._nodes_seeing,
            topic=Topic.SAN_PATHS,
        )
        self.card("", self.owner)
        if not cluster.pool.is_san(self.first.san):
            self.card(tr("Present to (LUN masking)"), self.nodes)

    def _why_no_owner(self) -> str:
        if self.first.use is LunUse.SHARED_VOLUME:
            return tr("A Cluster Shared Volume has a coordinator instead.")
        return ""

    def _nodes_seeing(self, lun: Lun) -> tuple[NodeId, ...]:
        """Return the nodes that see a LUN, in the order of the list."""
        nodes = sorted(self.cluster.nodes.values(), key=lambda node: name_key(node.name))
        return tuple(node.id for node in nodes if lun.paths is None or node.id in lun.paths)

    def requests_for(self, lun: Lun) -> Iterator[Request]:
        if self.nodes.changes(lun):
            nodes = self.nodes.of(lun)
            # Without a list, nodes that are added later see the LUN too.
            is_for_all = set(nodes) >= self.cluster.nodes.keys()
            yield PresentLun(lun.id, None if is_for_all else tuple(sorted(nodes)))
        owner = self.owner.of(lun)
        if owner is not None and self.owner.changes(lun):
            yield MoveLun(lun.id, owner)


class SanPage(SettingsPage[San]):
    """What a storage system can do, how it's connected, and where it stands."""

    object_name = "san settings"
    facts = ("the latency", "the network", "the persistent reservations")

    @staticmethod
    def summary(cluster: Cluster, san: San) -> str:
        """Say whether it has ODX."""
        return tr("ODX: {support}", support=odx_text(cluster, san))

    @classmethod
    def is_wholly_unread(cls, cluster: Cluster, record: object) -> bool:
        """The page's summary is what was entered, or says itself that it isn't known."""
        return False

    def build(self) -> None:
        cluster = self.cluster
        self.latency = self.setting(
            quantity("san latency", tr("&Latency when idle"), None, LATENCY),
            tr("latency"),
            lambda san: san.latency_seconds,
            is_collected=False,
        )
        networks: dict[NetworkId | None, str] = {None: tr("A dedicated network")}
        networks |= {network.id: network.name for network in cluster.networks.values()}
        self.network = self.setting(
            choice("san network", tr("&Connect over"), None, networks),
            tr("network"),
            lambda san: san.network,
            note=tr("The network that iSCSI uses. On a shared one, migrations and disks slow each other down."),
            is_collected=False,
        )
        self.reserves = self.setting(
            check_box("reservations", tr("Supports &persistent reservations"), True),
            tr("persistent reservations"),
            lambda san: san.persistent_reservations,
            note=tr("Failover clusters require SCSI-3 persistent reservations. Validation tests for them."),
            is_collected=False,
        )
        odx = odx_field(cluster, self.first)
        self.odx = self.setting(odx, tr("ODX"), self._known_odx, note=odx.details["tip"])
        none = tr("none")
        self.site = self.setting(text("site", tr("&Site"), "", example=none), tr("site"), lambda san: san.site)
        self.rack = self.setting(text("rack", tr("&Rack"), "", example=none), tr("rack"), lambda san: san.rack)
        self.mirrored = self.setting(
            check_box("mirrored", tr("&Mirrored between the sites, or outside of them"), False),
            tr("mirroring"),
            self._is_mirrored,
            is_collected=False,
        )
        # Health's card leads here for the site, which would otherwise be below the fold.
        is_site_asked_for = self.first in sans_without_site(cluster)
        if is_site_asked_for:
            self._add_site_card()
        self.card("", self.latency, self.network, self.reserves, self.odx)
        if cluster.profile.failures.preferred_site and not is_site_asked_for:
            self._add_site_card()

    def _add_site_card(self) -> None:
        about = tr("Storage fails together with its site, and virtual machines on it start there first.")
        self.card(tr("Site and rack"), self.site, self.rack, self.mirrored, Explanation(about))

    def _is_mirrored(self, san: San) -> bool:
        return not san.site and san not in sans_without_site(self.cluster)

    def _known_odx(self, san: San) -> bool | None:
        if source_of(self.cluster, RecordFact.ODX, san).is_known:
            return bool(san.odx)
        return None

    def requests_for(self, san: San) -> Iterator[Request]:
        if self.latency.changes(san):
            yield SetSanLatency(san.id, self.latency.of(san))
        if self.network.changes(san):
            yield SetSanNetwork(san.id, self.network.of(san))
        if self.reserves.changes(san):
            yield SetReservations(san=san.id, supported=self.reserves.of(san))
        has_odx = self.odx.of(san)
        if has_odx is not None and self.odx.changes(san):
            yield SetOdx(san.id, has_odx)
        if self.mirrored.changes(san) and self.mirrored.of(san):
            yield SetSanFaultDomain(san.id, "", "")
        elif self.site.changes(san) or self.rack.changes(san):
            yield SetSanFaultDomain(san.id, self.site.of(san), self.rack.of(san))


def _paths_of(cluster: Cluster, record: Node | San) -> list[_Path]:
    if isinstance(record, Node):
        return [(record.id, san) for san in cluster.sans if not cluster.pool.is_san(san)]
    return [(node, record.id) for node in cluster.nodes]


def _speed_text(cluster: Cluster, path: _Path) -> str:
    bytes_per_second = path_bytes_per_second(cluster, *path)
    if not bytes_per_second:
        return tr("Disconnected")
    return format_link_speed(bytes_per_second)


class StoragePathsPage(SettingsPage[_Path]):
    """The paths of nodes to every SAN, or those of every node to SANs."""

    object_name = "storage paths"
    facts = ("the speed of the paths",)

    @staticmethod
    def summary(cluster: Cluster, record: Node | San) -> str:
        """List the speeds."""
        speeds = dict.fromkeys(_speed_text(cluster, path) for path in _paths_of(cluster, record))
        return ", ".join(speeds) or tr("None")

    def build(self) -> None:
        self.speed = quantity("path speed", tr("&Speed of each path"), None, LINK_SPEED, empty=tr("unchanged"))
        if self.records:
            self.card("", self.speed)
            self.card(tr("Paths"), Explanation(self._list, name="paths", role=""))

    @property
    def records(self) -> list[_Path]:
        return [path for record in self.subject.records for path in _paths_of(self.cluster, record)]

    def why_locked(self) -> str:
        return "" if self.records else tr("This cluster has no SAN.")

    def _list(self) -> str:
        cluster = self.cluster
        lines = []
        for node, san in self.records:
            ends = tr("{node} to {san}", node=cluster.nodes[node].name, san=cluster.sans[san].name)
            lines.append(f"{ends}: {_speed_text(cluster, (node, san))}")
        return "\n".join(lines)

    def requests_for(self, path: _Path) -> Iterator[SetPathSpeed]:
        yield SetPathSpeed(*path, self.speed.value)


class RepairSpeedPage(SettingsPage[San]):
    """The storage repair speed of the pool."""

    object_name = "pool settings"
    topics = (Topic.POOL,)

    @staticmethod
    def summary(cluster: Cluster, _san: San) -> str:
        """Name the speed."""
        return without_mnemonic(tr(_SPEEDS[cluster.pool.repair_speed][0]))

    def build(self) -> None:
        choices = []
        for speed, (title, about) in _SPEEDS.items():
            explanation = tr("Queue depth {depth}. {about}", depth=speed.queue_depth, about=tr(about))
            choices.append(Choice(speed, tr(title), explanation.rstrip()))
        self.speed = self.setting(
            options("repair speed", tr("Storage repair speed"), RepairSpeed.MEDIUM, choices, beside=True),
            tr("repair speed"),
            lambda _: self.cluster.pool.repair_speed,
        )
        self.explain(tr("Repairs share the drives with virtual machines. A new speed also applies to running repairs."))
        self.card("", self.speed)

    def why_locked(self) -> str:
        return always_refused(self.subject.context, SetRepairSpeed(RepairSpeed.MEDIUM), "not-in-release")

    def requests_for(self, san: San) -> Iterator[SetRepairSpeed]:
        yield SetRepairSpeed(self.speed.of(san))
