"""A simulated cluster whose VMs are read as on Hyper-V: running as soon as they have power."""

from msgspec.structs import replace

from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VmState
from hvgui.real_cluster.practice.practice import SimulatedCluster


class PoweredCluster(SimulatedCluster):
    """Its sets and its dictionary have Hyper-V's IDs of VMs."""

    def __init__(self, record):
        super().__init__(record)
        self.without_heartbeat = set()
        self.early_answerers = set()
        """The guests that answer the heartbeat throughout their boot, as the kernel of Linux does."""
        self.heartbeats = {}
        """What these guests answer while they run, instead of the usual."""
        self.is_uptime_read = True

    def light_reading(self):
        reading = super().light_reading()
        jobs = tuple(job for job in reading.jobs if job.kind is not TaskKind.START)
        return replace(reading, vms=tuple(map(self._as_read, reading.vms)), jobs=jobs)

    def _as_read(self, vm):
        if vm.state is VmState.STARTING:
            heartbeat = GuestHeartbeat.OK if vm.id in self.early_answerers else GuestHeartbeat.NO_CONTACT
            vm = replace(vm, state=VmState.RUNNING, heartbeat=heartbeat)
        if vm.state is VmState.RUNNING:
            vm = replace(vm, heartbeat=self.heartbeats.get(vm.id, vm.heartbeat))
        if not self.is_uptime_read:
            vm = replace(vm, started_ms=None)
        return replace(vm, heartbeat=None) if vm.id in self.without_heartbeat else vm
