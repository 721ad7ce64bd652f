"""This computer as the window has it: hvgui's own watcher, collector and gate. Only the test's VMs get steps."""

import json
import re
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import GapCause
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.gaps import open_gaps
from hvgui.exchange.recording.source import ReadingSource
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.powershell.source import PowerShellSource
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.outcome.settling import ANSWER_AGE_MS
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.real_cluster.steps.self_test.own_vms import THIS_COMPUTER, OwnVms, SelfTestError
from hvgui.real_cluster.steps.senders import PowerShellSender, StepSender
from hvgui.real_cluster.steps.step_process import OnResult, ScriptResult
from hvgui.requests.core.request import Request

_LONGEST_WAIT_SECONDS = 900
_POLL_SECONDS = 0.1
_ERROR_NUMBER = re.compile(r"0x[0-9A-F]{8}|[A-Za-z]+(NotFound|Exception|Denied|Argument|Parameter|State)|Unspecified")
"""The collector's error IDs that are known not to be a message."""
_CMDLET = re.compile(r"Get-V[A-Za-z]+")


class WatchedSender:
    """A `StepSender` that knows whether a script still runs. A script outlives hvgui, and could undo the cleanup."""

    def __init__(self, sender: StepSender) -> None:
        self._sender = sender
        self.find = sender.find
        self.close = sender.close
        self.last_result: ScriptResult | None = None
        self.is_idle = threading.Event()
        self.is_idle.set()

    def send(self, proposal: StepProposal, record: ClusterRecord, on_result: OnResult) -> None:
        """Start the step's script."""

        def on_ended(result: ScriptResult) -> None:
            self.last_result = result
            self.is_idle.set()
            on_result(result)

        self.last_result = None
        self.is_idle.clear()
        self._sender.send(proposal, record, on_ended)


class FollowedHost:
    """Follows this computer. Every wait raises what `raise_if_stopped` raises, or SelfTestError after 15 minutes."""

    def __init__(
        self,
        own: OwnVms,
        recording: Path,
        raise_if_stopped: Callable[[], None],
        source: ReadingSource | None = None,
        sender: StepSender | None = None,
    ) -> None:
        self.failed_queries: set[str] = set()
        """What the watcher and the collector couldn't read, without names."""
        self.on_wait: Callable[[str], object] = lambda _awaited: None
        """Is told what the test begins to wait for, as the words after `for`."""
        self.sender = WatchedSender(sender or PowerShellSender(THIS_COMPUTER))
        self._own = own
        self._raise_if_stopped = raise_if_stopped
        self._last: Update | None = None
        self._read_ms: dict[str, int] = {}
        """When the newest reading of each VM's settings began."""
        self._source = source or PowerShellSource(THIS_COMPUTER)
        self.session = FollowedSession(self._source, recording, listener=self._on_update)
        self.gate = ChangeGate(self.session, self.sender)

    @property
    def name(self) -> str:
        """Return the computer's name, as the window has it when it follows it."""
        return self.session.following.cluster

    @property
    def cluster(self) -> Cluster:
        """Return the host as of the last poll."""
        return Cluster(self._wait_for(lambda: self._last, "the first poll").record)

    def now_ms(self) -> int:
        """Return the present moment by the clock of the readings."""
        return self._source.now_ms()

    def connect(self) -> None:
        """Wait until the host has been read, and allow changes to the test's VMs if it has no cluster."""
        self.start_session()
        self._result_of(self.session.connected, "the first poll")
        if not self.cluster.is_standalone:
            raise SelfTestError("not-standalone", "hvgui takes this computer for a node of a cluster.")
        self._wait_for(self._whole_reading, "the settings of this computer")
        self.gate.allow(self.name, may_lose=True, covers=self._own.covers)

    def start_session(self) -> None:
        """Start the threads that read."""
        self.session.start()

    def pause(self) -> None:
        """Let those threads work for a moment."""
        time.sleep(_POLL_SECONDS)

    def wait_until(self, time_ms: int, awaited: str) -> None:
        """Wait for a poll that is newer than a moment."""
        self._wait_for(lambda: self._poll_after(time_ms), awaited)

    def read_vm(self, vm_id: str, real_state: str) -> VirtualMachine:
        """Return a VM as hvgui has it, from a reading of its settings and a poll that both begin after now."""
        asked_ms = self.now_ms()
        self.session.thread.post(lambda: self.session.live.read_vm(self.name, vm_id))

        def found() -> VirtualMachine | None:
            # In this order, because `_on_update` sets the poll before the times.
            is_read = self._read_ms.get(vm_id, 0) >= asked_ms
            last = self._poll_after(asked_ms)
            if not is_read or last is None:
                return None
            vm = next((vm for vm in last.record.vms if vm.guid.lower() == vm_id), None)
            may_be_old_answer = last.reading.time_ms <= asked_ms + ANSWER_AGE_MS
            if vm is not None and vm.state.value != real_state and may_be_old_answer:
                return None
            return vm

        return self._wait_for(found, "the settings of the test's VM")

    def rehearse(self, request: Request) -> StepProposal:
        """Return the gate's proposal. Raises LabError if the gate refuses."""
        return self._result_of(self.gate.prepare(request, {"ExportFolder": self._own.export_folder}), "the forecast")

    def carry_out(self, proposal: StepProposal) -> ExecutedStep:
        """Send a step, and wait until it's settled. Raises LabError if the gate refuses."""
        self._raise_if_stopped()
        sending = self.gate.send(proposal)
        # Not interruptible: `close` has to know whether a script was started.
        self._wait_for(lambda: sending if sending.done() else None, "the step to be sent", is_interruptible=False)
        step_id = sending.result()

        def settled() -> ExecutedStep | None:
            return next((step for step in self.gate.steps if step.sent.id == step_id and not step.is_open), None)

        self._wait_for(lambda: self.sender.last_result or settled(), "the step's commands to end")
        return self._wait_for(settled, "a poll that shows the step's result")

    def close(self) -> bool:
        """Stop following. Returns whether the script of the last step has ended."""
        self.gate.forbid()
        has_ended = self.sender.is_idle.wait(_LONGEST_WAIT_SECONDS)
        self.session.close()
        return has_ended

    def _whole_reading(self) -> Update | None:
        last = self._last
        return None if last is None or last.record.gaps.is_partial else last

    def _poll_after(self, time_ms: int) -> Update | None:
        last = self._last
        return last if last is not None and last.reading.time_ms > time_ms else None

    def _on_update(self, update: Update) -> None:
        follower = self.session.follower
        has_new_settings = self._last is None or update.configuration is not self._last.configuration
        self._last = update
        self._read_ms = {vm.id: follower.read_vm_ms(vm.node, vm.id) for vm in update.reading.vms}
        self.failed_queries |= {f"{query.wmi_class} 0x{query.error_number:08X}" for query in update.reading.unanswered}
        if has_new_settings and follower.known.configuration is not None:
            gaps = open_gaps(Cluster(update.configuration))
            self.failed_queries |= {f"collector: {gap.topic.value}" for gap in gaps if gap.cause is GapCause.FAILED}
            self.failed_queries |= collector_errors(follower.known.configuration.inventory)

    def _result_of[T](self, answer: Future[T], awaited: str) -> T:
        self._wait_for(lambda: answer if answer.done() else None, awaited)
        return answer.result()

    def _wait_for[T](self, look: Callable[[], T | None], awaited: str, *, is_interruptible: bool = True) -> T:
        deadline_ms = self.now_ms() + 1000 * _LONGEST_WAIT_SECONDS
        is_announced = False
        while self.now_ms() < deadline_ms:
            if is_interruptible:
                self._raise_if_stopped()
            if (found := look()) is not None:
                return found
            if not is_announced:
                self.on_wait(awaited)
                is_announced = True
            self.pause()
        trouble = self.session.following.trouble
        raise SelfTestError("timeout", f"hvgui has waited 15 minutes for {awaited}. {trouble}".rstrip())


def collector_errors(inventory: bytes) -> set[str]:
    """Return the error ID of each query that has failed in an inventory, with its cmdlet if the inventory has that."""
    errors = set()
    for problem in json.loads(inventory).get("problems") or ():
        error_id = str(problem.get("errorId", ""))
        query = str(problem.get("where", "")).rpartition(": ")[2]
        if _ERROR_NUMBER.fullmatch(error_id):
            errors.add(f"{query if _CMDLET.fullmatch(query) else 'collector:'} {error_id}")
    return errors
