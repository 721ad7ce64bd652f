"""What a reading says about a step: whether its goal is reached, is being worked on, or isn't."""

import enum
from collections.abc import Collection
from functools import cached_property

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed
from hvgui.exchange.recording.live_readings import JobReading, LightReading
from hvgui.exchange.recording.step_records import StepGoal

ON_THE_WAY = (VmState.STARTING, VmState.RESTORING, VmState.STOPPING, VmState.SAVING)


class StepEvidence(enum.Enum):
    """What a reading shows."""

    NO_ANSWER = enum.auto()
    IN_PROGRESS = enum.auto()
    REACHED = enum.auto()
    NOT_REACHED = enum.auto()
    PARTLY_REACHED = enum.auto()
    """An imported VM is there, but differs in what the later commands set."""
    SOURCE_IS_DOWN = enum.auto()
    """The VM is on the target of its migration, where a failover may have put it."""
    MOVED_ANYWAY = enum.auto()
    """The VM of a cancellation is on the target."""


def reached_if(is_reached: bool) -> StepEvidence:
    """Return the evidence for a plain yes or no."""
    if is_reached:
        return StepEvidence.REACHED
    return StepEvidence.NOT_REACHED


class GoalInReading:
    """A step's goal, with its VM and node looked up in a completed light reading, and the known configuration."""

    def __init__(self, goal: StepGoal, reading: LightReading, configuration: ClusterRecord) -> None:
        self.goal = goal
        self.reading = reading
        self.configuration = configuration
        self.vm = next((vm for vm in reading.vms if vm.id == goal.vm), None)
        self.node = next((node for node in reading.nodes if self.is_own_node(node.name)), None)
        self.running_jobs = [job for job in reading.jobs if not job.state.has_ended]

    @cached_property
    def configured_vm(self) -> VirtualMachine | None:
        """The goal's VM with the settings that were read last."""
        return next((vm for vm in self.configuration.vms if vm.guid.lower() == self.goal.vm), None)

    @cached_property
    def configured_cluster(self) -> Cluster:
        """The cluster of the known configuration."""
        return Cluster(self.configuration)

    def is_own_node(self, name: str) -> bool:
        """Return whether this is the goal's node."""
        return name.casefold() == self.goal.node.casefold()

    def jobs_on_node(self, kind: TaskKind) -> list[JobReading]:
        """Return the jobs of a kind that are running on the goal's node."""
        return [job for job in self.running_jobs if job.kind is kind and self.is_own_node(job.node)]

    def runs_on(self, node: str) -> bool:
        """Return whether the goal's VM is running on a node."""
        if self.vm is None or self.vm.state is not VmState.RUNNING:
            return False
        return self.vm.node.casefold() == node.casefold()

    @property
    def is_answered(self) -> bool:
        """Whether the cluster and all nodes that know about the goal have answered."""
        if self.vm is not None and (self.vm.is_last_known or self.vm.state is None):
            return False
        return self.reading.cluster_answers and not self.silent_nodes

    @property
    def silent_nodes(self) -> tuple[str, ...]:
        """The nodes that know about the goal and don't answer, although the cluster does."""
        if not self.reading.cluster_answers:
            return ()
        involved_names = {name.casefold() for name in self.goal.nodes}
        if self.vm is not None:
            involved_names.add(self.vm.node.casefold())
        involved = (node for node in self.reading.nodes if node.name.casefold() in involved_names)
        # The cluster answers for a node that is down: nothing runs there.
        return tuple(node.name for node in involved if node.silence and node.state is not NodeState.DOWN)

    def lacks(self, topics: Collection[Topic], vm: VirtualMachine | None) -> bool:
        """Return whether these topics weren't read for a VM, or for the goal's node if the VM wasn't found."""
        if vm is not None:
            return has_reading_missed(self.configuration, topics, vm.owner, vm.id)
        node = next((node.id for node in self.configuration.nodes if self.is_own_node(node.name)), None)
        return has_reading_missed(self.configuration, topics, node, None)
