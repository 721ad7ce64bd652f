"""A sequence of storage migrations. It takes hours and stops no VM, so it waits out what would end other sequences."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.step_records import RealStepKind
from hvgui.exchange.runbook.guards.file_obstacles import SILENT_NODE, search_obstacles
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.journal import StepJournal
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.real_cluster.steps.readings.evidence import GoalInReading
from hvgui.real_cluster.steps.readings.foreign_changes import name_change_of_files
from hvgui.real_cluster.steps.series.sequence import MAX_PAUSE_MS, TOO_LATE, StepSequence, find_in
from hvgui.requests.migration.storage_migration import busy_nodes

MAX_SILENCE_MS = 3_600_000
_MAX_WAIT_MS = 86_400_000
"""A backup that never ends must not leave a move to be sent when everybody has forgotten it."""


def sequence_for(journal: StepJournal, confirmed: StepProposal, last: Update) -> StepSequence:
    """Return the sequence that carries out a proposal. Moves never share a confirmation with other steps."""
    is_of_moves = confirmed.goal.kind is RealStepKind.MOVE_STORAGE
    return (MoveSequence if is_of_moves else StepSequence)(journal, confirmed, last)


class MoveSequence(StepSequence):
    """Each turn is one move, on whichever node its VM is by then."""

    max_silence_ms = MAX_SILENCE_MS

    @property
    def waits_out_hiccups(self) -> bool:
        # The user is still there when the first move refuses.
        return bool(self.turns.sent)

    def _note_hiccup(self, sentence: str) -> None:
        """A missed poll or a VM on another node is no reason to leave files on a full volume."""

    def _describe_change_of_waiting_vm(self, cluster: Cluster) -> str:
        step = self.turns.next_step
        if subject := name_change_of_files(step.goal.vm, self.confirmed_cluster, cluster):
            return f"somebody else has changed its {subject}"
        vm = step.request.vm_in(cluster)
        if vm is not None and vm.state in (VmState.SAVED, VmState.PAUSED):
            return f"it's {label(vm.state)} now"
        return ""

    def _describe_obstacle(self, seen: GoalInReading, update: Update) -> str:
        if coming_move := self._describe_coming_move(seen):
            return coming_move
        name = self._name_of(seen.goal)
        # The task of a migration outlasts its job, until its blackout has been read.
        has_task = any(vm.task is not None for vm in update.record.vms if vm.guid.lower() == seen.goal.vm)
        if has_task or kind_of(seen.goal).is_in_progress(seen):
            return f"hvgui waits until the other work on {name} has ended."
        if seen.configured_vm is not None and seen.configured_vm.protection.is_backing_up:
            return f"hvgui waits until the backup of {name} has ended."
        cluster = Cluster(update.record)
        nodes = (node.id for node in cluster.nodes.values() if seen.is_own_node(node.name))
        if any(busy_nodes(cluster, node, node) for node in nodes):
            return f"hvgui waits until another storage migration on {seen.goal.node} has ended."
        return self._describe_silence(cluster, seen.goal.vm)

    def _describe_silence(self, cluster: Cluster, guid: str) -> str:
        """A node that misses a few polls would refuse a move whose files its VMs may need."""
        vm = next((vm for vm in cluster.vms.values() if vm.guid.lower() == guid), None)
        if vm is None:
            return ""
        accepted_keys = self.confirmed.accepted_keys
        up_names = {node.name for node in cluster.member_nodes if node.is_up}
        for obstacle in search_obstacles(cluster, vm, vm.disks, "move"):
            if obstacle.code == SILENT_NODE and obstacle.object_id in up_names and obstacle.key not in accepted_keys:
                return f"hvgui waits for an answer from {obstacle.object_id}."
        return ""

    def _note_wait(self, update: Update) -> None:
        super()._note_wait(update)
        seen = find_in(update, self.turns.next_step.goal)
        # No poll shows the end of a backup.
        if seen.is_answered and seen.configured_vm is not None and seen.configured_vm.protection.is_backing_up:
            self._ask_for_settings(seen, 0)

    def _may_explain_refusal_later(self, last: ExecutedStep, refused_ms: int, update: Update) -> bool:
        # Only its settings show that a backup of the VM has just begun.
        if self._journal.settings_read_ms(last.sent.goal) > refused_ms:
            return super()._may_explain_refusal_later(last, refused_ms, update)
        self._ask_for_settings(find_in(update, last.sent.goal), refused_ms + 1)
        return update.reading.time_ms - refused_ms <= MAX_PAUSE_MS

    def _why_given_up(self, done_ms: int, update: Update) -> str:
        now_ms = update.reading.time_ms
        if now_ms - done_ms > _MAX_WAIT_MS:
            return f"{self._name_of(self.turns.next_step.goal)} stayed busy for a day."
        free_since_ms = max(done_ms, self._waited_ms, self._unwatched_ms)
        return TOO_LATE if now_ms - free_since_ms > MAX_PAUSE_MS else ""
