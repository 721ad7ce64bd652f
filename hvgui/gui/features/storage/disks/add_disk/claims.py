"""What the new disks take of their volumes."""

from collections.abc import Iterator, Mapping

from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.space.room import Claim, ClaimState
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.equal_disks import SeveralDisksDraft
from hvgui.requests.checks.storage.storage_checks import GROWING
from hvgui.requests.core.lack_of_room import LackOfSpace


def list_claims(job: AddDiskJob, draft: SeveralDisksDraft, names: Mapping[VmId, str]) -> Iterator[Claim]:
    """Yield the disk of each row."""
    parts = {part.vm: part for part in job.parts}
    for vm, disk in draft.disks.items():
        refusal = draft.left_out.get(vm)
        if refusal is None:
            claim = _claim_of(job, vm, disk, parts.get(vm))
        elif isinstance(refusal, LackOfSpace):
            claim = Claim(vm, "", refusal.place, disk.file_bytes, ClaimState.LEFT_OUT, growth_bytes=_growth_bytes(disk))
        else:
            continue
        if claim is not None:
            yield claim._replace(name=names[vm])


def claim_of_one(job: AddDiskJob) -> Claim | None:
    """Return the new files of the only VM in the place that is shown, as one. None: it gets none there."""
    part = next(iter(job.parts), None)
    disks = (disk for disk in job.added.created if job.place.holds(job.cluster, disk))
    claims = [claim for disk in disks if (claim := _claim_of(job, job.vms[0], disk, part))]
    if not claims:
        return None
    first = claims[0]
    return first._replace(
        name=first.name if len(claims) == 1 else tr("{count} new disks", count=len(claims)),
        size_bytes=sum(claim.size_bytes for claim in claims),
        booked_bytes=sum(claim.booked_bytes for claim in claims),
        growth_bytes=sum(claim.growth_bytes for claim in claims),
    )


def _growth_bytes(disk: VirtualDisk) -> int:
    return max(0, disk.size_bytes - disk.file_bytes) if disk.kind in GROWING else 0


def _claim_of(job: AddDiskJob, vm: VmId, disk: VirtualDisk, part: JobPart | None) -> Claim | None:
    """None: its work has ended without the disk."""
    cluster = job.cluster
    place = StoragePlace.of(cluster, disk)
    claim = Claim(vm, disk.name, place, disk.file_bytes, ClaimState.COMING, growth_bytes=_growth_bytes(disk), vm=vm)
    if part is None:
        return claim
    disks = cluster.vms[vm].disks if vm in cluster.vms else ()
    if attached := next((other for other in disks if other.slot == disk.slot), None):
        claim = claim._replace(state=ClaimState.STAYS, growth_bytes=_growth_bytes(attached))
        return claim._replace(size_bytes=attached.file_bytes, booked_bytes=attached.file_bytes)
    if not part.phase.is_active:
        return None
    done_share = part.done_share if job.written is None or job.is_for_several else job.done_share
    if not job.backend.is_simulated:
        # No reading tells how much of a real file is in the used space already.
        return claim._replace(booked_bytes=round(done_share * disk.file_bytes), done_share=done_share)
    has_task = vm in cluster.vms and cluster.vms[vm].task is not None
    is_booked = has_task and place.is_booked and disk.kind is DiskKind.FIXED
    return claim._replace(booked_bytes=disk.file_bytes if is_booked else 0, done_share=done_share)
