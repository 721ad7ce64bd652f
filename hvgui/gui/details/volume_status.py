"""The answer on a volume or LUN in the status line, with the way to fix it."""

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import SpaceLedger, StoragePlace, rating_of_share
from hvgui.cluster.values.ids import LunId
from hvgui.gui.details.status import FIX, SHOW_FINDING, Status, StatusAction, calm
from hvgui.gui.features.storage.volume.answer import volume_answer
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.space.space_parts import SpacePicture
from hvgui.gui.space.storage_paths import StorageReach, lun_reach, volume_reach
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.stored_files import storage_place_at
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.migration.storage_migration import MoveStorage


class VolumeStatus:
    """Finds the status of a volume or LUN. A LUN that has a volume on it has the status of that volume."""

    def __init__(self, view: ClusterView) -> None:
        self._view = view
        self._ledger = SpaceLedger(StoragePlace())
        self._health_basis: tuple[object, ...] | None = None

    def of(self, ref: Ref) -> Status:
        """Return the status of a volume or LUN."""
        cluster = self._view.cluster
        health = self._view.health
        place = storage_place_at(cluster, ref)
        if place.volume is None:
            volume = None
            lun = cluster.luns[LunId(ref.number)]
            reach = lun_reach(cluster, lun, {})
        else:
            volume = cluster.volumes[place.volume]
            lun = cluster.luns[volume.lun]
            reach = volume_reach(cluster, volume, {})
        space = self._space_of(place)
        self._recheck_health_on_change(space, reach)
        answer = volume_answer(cluster, health.report, volume, lun, space, reach)
        if health.error and not answer.rating.is_trouble:
            return calm(health.error, tone=Rating.UNKNOWN)
        if answer.finding is None:
            return calm(answer.sentence, tone=answer.rating)
        details = " ".join(answer.finding.details)
        return calm(answer.sentence, details, answer.rating, (self._remedy(answer.finding, ref),))

    def _space_of(self, place: StoragePlace) -> SpacePicture:
        if place != self._ledger.place:
            self._ledger = SpaceLedger(place)
            self._health_basis = None
        use = self._ledger.use_in(self._view.cluster)
        return SpacePicture(size=use.size, growth_bytes=sum(space.growth_bytes for space in use.vms))

    def _recheck_health_on_change(self, space: SpacePicture, reach: StorageReach) -> None:
        """Have Health check at once if the pictures change color. It's slow to do so when only the clock has run."""
        before = self._health_basis
        self._health_basis = (space.size and rating_of_share(space.size.used_share), reach.rating, reach.copies)
        if before not in (None, self._health_basis):
            self._view.health.check_again()

    def _remedy(self, finding: HealthFinding, ref: Ref) -> StatusAction:
        fix = finding.fix
        bridge = self._view.bridge
        if not fix.requests or self._view.health.is_outdated or bridge.is_in_past:
            return StatusAction(tr("Show in Health"), SHOW_FINDING, (), finding_key=finding.key)
        only_moves = all(isinstance(request, MoveStorage) for request in fix.requests)
        if only_moves and finding.kind == "volume-full" and ref.kind is Kind.VOLUME and bridge.following is None:
            return StatusAction(tr("Move VMs off..."), "volume.move-off", (ref,), is_main=True)
        label = fix.label
        if fix.question:
            label = f"{label.removesuffix('...')}..."
        return StatusAction(label, FIX, (), is_main=True, fix=fix)
