"""This computer as the window has it: hvgui's own watcher, collector and gate. Only the check's VMs get steps."""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from pathlib import Path
from typing import TypeVar

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.recording.step_records import RealStepKind, StepCause, StepGoal
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.powershell.source import PowerShellSource
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.proposal import StepProposal
from hvgui.real_cluster.steps.senders import PowerShellSender
from hvgui.real_cluster.steps.step_process import OnResult, ScriptResult
from hvgui.requests.core.request import Request
from hyper_v_check.own_vms import THIS_COMPUTER, CheckError, OwnVms

_LONGEST_WAIT_SECONDS = 900
_POLL_SECONDS = 0.1
_T = TypeVar("_T")


def is_own_goal(goal: StepGoal, own: OwnVms, vm_id: str) -> bool:
    """Return whether a step only changes the check's VM with this ID, or creates its copy, and stays in its folder."""
    if not all(map(own.contains, goal.paths)):
        return False
    if goal.kind is RealStepKind.IMPORT:
        return goal.name == own.copy_name and bool(goal.paths)
    return bool(vm_id) and goal.vm == vm_id.lower()


class _WatchedSender(PowerShellSender):
    """Knows whether a script is still running. A step's script outlives hvgui, and could undo the cleanup."""

    def __init__(self) -> None:
        super().__init__(THIS_COMPUTER)
        self.is_idle = threading.Event()
        self.is_idle.set()

    def send(self, proposal: StepProposal, record: ClusterRecord, on_result: OnResult) -> None:
        def on_ended(result: ScriptResult) -> None:
            self.is_idle.set()
            on_result(result)

        self.is_idle.clear()
        super().send(proposal, record, on_ended)


class FollowedHost:
    """Follows this computer. Every wait raises CheckError once `raise_if_stopped` does, or after 15 minutes."""

    def __init__(self, own: OwnVms, recording: Path, raise_if_stopped: Callable[[], None]) -> None:
        self.failed_queries: set[str] = set()
        """The WMI classes that the watcher couldn't read, each with Windows' error number."""
        self._own = own
        self._raise_if_stopped = raise_if_stopped
        self._last: Update | None = None
        self._sender = _WatchedSender()
        self._session = FollowedSession(PowerShellSource(THIS_COMPUTER), recording, listener=self._on_update)
        self._session.board.on_trouble = print
        self._gate = ChangeGate(self._session, self._sender)

    def connect(self) -> None:
        """Wait for the first poll, and allow changes if it shows a host without a cluster."""
        self._session.start()
        self._result_of(self._session.connected, "the first poll")
        last = self._wait_for(lambda: self._last, "the first poll")
        if not last.record.is_standalone:
            raise CheckError("not-standalone", "hvgui takes this computer for a node of a cluster.")
        self._gate.allow(self._session.following.cluster)

    def read_vm(self, name: str) -> VirtualMachine:
        """Return a VM as hvgui has it, after the collector has read its settings and a new poll has come."""
        before = self._last

        def found() -> VirtualMachine | None:
            last = self._last
            if last is None or last is before or last.record.gaps.is_partial:
                return None
            if not any(vm.name == name for vm in last.configuration.vms):
                return None
            return next((vm for vm in last.record.vms if vm.name == name), None)

        return self._wait_for(found, f"the settings of {name}")

    def carry_out(self, request: Request, vm_id: str, values: Mapping[str, str] | None = None) -> None:
        """Send a step through the gate, and wait until a poll has confirmed it. `vm_id` is from Hyper-V itself."""
        proposal = self._result_of(self._gate.prepare(request, values), "the forecast")
        if not all(is_own_goal(step.goal, self._own, vm_id) for step in proposal.all_steps):
            raise CheckError("foreign-step", f"This wasn't sent, because it isn't the check's own: {proposal.commands}")
        self._raise_if_stopped()
        # Not interruptible: `close` has to know whether a script was started.
        step_id = self._gate.send(proposal).result(_LONGEST_WAIT_SECONDS)
        step = self._wait_for(
            lambda: next((step for step in self._gate.steps if step.sent.id == step_id and not step.is_open), None),
            "the end of the step",
        )
        if step.end is not None and step.end.cause is not StepCause.CONFIRMED:
            raise CheckError(f"step-{step.end.cause.name.lower()}", step.result)

    def close(self) -> bool:
        """Stop following. Returns whether the script of the last step has ended."""
        self._gate.forbid()
        has_ended = self._sender.is_idle.wait(_LONGEST_WAIT_SECONDS)
        self._session.close()
        return has_ended

    def _on_update(self, update: Update) -> None:
        self._last = update
        self.failed_queries |= {f"{query.wmi_class} 0x{query.error_number:08X}" for query in update.reading.unanswered}

    def _result_of(self, answer: Future[_T], awaited: str) -> _T:
        self._wait_for(lambda: answer if answer.done() else None, awaited)
        return answer.result()

    def _wait_for(self, look: Callable[[], _T | None], awaited: str) -> _T:
        deadline = time.monotonic() + _LONGEST_WAIT_SECONDS
        while time.monotonic() < deadline:
            self._raise_if_stopped()
            if (found := look()) is not None:
                return found
            time.sleep(_POLL_SECONDS)
        raise CheckError("timeout", f"Waited 15 minutes for {awaited}.")
