"""Has those obstacles to steps read again that pass by themselves, and whose end no poll shows."""

from hvgui.cluster.records.gaps import UpdateRun
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session import FollowedSession

READ_EVERY_MS = 120_000


class PassingStates:
    """Without it, a dialog would refuse for up to an hour what a repair, a backup or an update no longer blocks."""

    def __init__(self, session: FollowedSession) -> None:
        self._session = session
        self._asked_ms = 0

    def on_update(self, update: Update) -> None:
        """Ask for the settings that have shown such a state, if they are due."""
        reading = update.reading
        last_ms = max(self._asked_ms, self._session.follower.read_fully_ms)
        if not reading.cluster_answers or reading.time_ms - last_ms < READ_EVERY_MS:
            return
        self._asked_ms = reading.time_ms
        record = update.record
        if record.gaps.update_run is UpdateRun.RUNNING or any(volume.repairs for volume in record.pool.volumes):
            self._session.live.source.read_fully()
            return
        backed_up = {vm.guid.lower() for vm in record.vms if vm.protection.is_backing_up}
        for vm in reading.vms:
            if vm.id in backed_up and not vm.is_last_known:
                self._session.live.read_vm(vm.node, vm.id)
