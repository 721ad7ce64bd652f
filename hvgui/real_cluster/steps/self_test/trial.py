"""Tries the planned steps one by one: rehearses each, carries it out, and asks Hyper-V what has become of it."""

from collections.abc import Callable, Iterable
from dataclasses import replace
from typing import NamedTuple

from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.exchange.recording.step_records import RealStepKind, StepCause
from hvgui.exchange.runbook.core.plan import code_of
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.steps.confirmation.allowed import objections
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.real_cluster.steps.readings.vm_facts import SAME_START_MS
from hvgui.real_cluster.steps.self_test.comparison import (
    Difference,
    Values,
    changed_keys,
    compare,
    disk_files,
    values_of_hvgui,
    values_of_hyper_v,
)
from hvgui.real_cluster.steps.self_test.followed_host import FollowedHost
from hvgui.real_cluster.steps.self_test.own_vms import OwnVms, SelfTestError, VmFacts, nameless_error_id
from hvgui.real_cluster.steps.self_test.planned_steps import SelfTestStep, Trace
from hvgui.real_cluster.steps.self_test.report import LEFT_OUT, StepOutcome, StepResult
from hvgui.real_cluster.steps.self_test.wording import THE_SAME, describe_differences, describe_values

_FAILURES = {
    StepCause.ERROR: "Windows reported an error",
    StepCause.WRONG_RESULT: "A check after its commands has failed",
    StepCause.NO_EFFECT: "hvgui's polls don't show its result",
}
"""The ends that speak against a step. After any other but Done, the test has learned nothing about it."""
_MARGIN_MS = 5_000
_REPORTED_LINES = 4


class _SeenVm(NamedTuple):
    """A VM at one moment, as Hyper-V says and as hvgui reads it."""

    real: VmFacts
    started_ms: int
    shown: VirtualMachine


class _Comparison(NamedTuple):
    expected: Values
    """The facts that the rehearsal has changed."""
    hyper_v: Values
    differences: list[Difference]


class StepRunner:
    """Takes the test's VM through the planned steps.

    Each step begins from what Hyper-V has, however the last one went.
    """

    def __init__(self, own: OwnVms, host: FollowedHost) -> None:
        self._own = own
        self._host = host
        self._seen = self._look()

    def try_step(self, step: SelfTestStep) -> StepResult:
        """Return the result of a step. Raises SelfTestError if no further one can be tried."""
        if step.kind is None:
            return self._compare_reading(step)
        if step.request is None:
            return StepResult(step, StepOutcome.NOT_TRIED, did=step.plan, cause=LEFT_OUT)
        if step.needs_automatic and not self._seen.real.has_automatic_setting:
            why = "This version of Windows has no automatic checkpoints"
            return StepResult(step, StepOutcome.NOT_TRIED, did=why, cause=LEFT_OUT)
        request = None
        try:
            self._make_ready(step)
            vm = self._read_imported_vm() if step.trace is Trace.GONE else self._seen.shown
            request = step.request(vm, self._own)
            proposal = self._host.rehearse(request)
            carried = self._host.carry_out(proposal)
        except LabError as refusal:
            codes = [] if request is None else [problem.code for problem in objections(request, self._host.cluster)]
            return StepResult(step, StepOutcome.NOT_TRIED, did=str(refusal), cause=" ".join(("refused", *codes)))
        return self._judge(step, proposal, carried)

    def _look(self) -> _SeenVm:
        self._host.on_wait("Hyper-V to describe the test's VM")
        real = self._own.read()
        started_ms = self._host.now_ms() - real.uptime_ms
        return _SeenVm(real, started_ms, self._host.read_vm(self._own.vm_id, real.state.lower()))

    def _read_imported_vm(self) -> VirtualMachine:
        imported = self._own.read_copy(self._own.import_name)
        if imported is None:
            raise LabError("The step before it hasn't imported a VM.")
        self._own.imported_id = imported.id.lower()
        return self._host.read_vm(self._own.imported_id, imported.state.lower())

    def _make_ready(self, step: SelfTestStep) -> None:
        if step.needs_running and self._seen.real.state.lower() != VmState.RUNNING.value:
            self._prepare(self._own.start, "the test's VM to start", "The test's VM doesn't start.")
        if step.needs_checkpoint and not self._seen.shown.base_snapshot:
            self._prepare(self._own.take_checkpoint, "a checkpoint to return to", "The test can't take a checkpoint.")
        if step.trace is Trace.RESTART:
            # The gate refuses a reset that the uptime couldn't show.
            uptime_ms = SAME_START_MS + _MARGIN_MS
            awaited = f"an uptime of {uptime_ms // 1000} seconds, after which a reset shows"
            self._host.wait_until(self._seen.started_ms + uptime_ms, awaited)

    def _prepare(self, action: Callable[[], None], awaited: str, failure: str) -> None:
        self._host.on_wait(awaited)
        try:
            action()
        except SelfTestError as error:
            raise LabError(f"{failure} {error}") from error
        self._seen = self._look()

    def _compare_reading(self, step: SelfTestStep) -> StepResult:
        real, _, shown = self._seen
        hyper_v = values_of_hyper_v(real, self._own)
        hvgui = values_of_hvgui(shown, self._own)
        differences = compare(hyper_v, hyper_v, hvgui, is_reading=True)
        if disk_files(real) != disk_files(shown):
            differences.append(Difference("has_same_files", hyper_v=False, hvgui=True))
        expected = {key: hvgui[key] for key in ("state", "processors", "startup_bytes")}
        return _result_of(step, _Comparison(expected, hyper_v, differences))

    def _judge(self, step: SelfTestStep, proposal: StepProposal, carried: ExecutedStep) -> StepResult:
        before = self._seen
        self._seen = self._look()
        rehearsed = proposal.rehearsed_vm or before.shown
        if step.trace is Trace.NEW_ID:
            comparison = self._compare_copy(rehearsed)
        elif step.trace is Trace.GONE:
            comparison = self._compare_deletion()
        else:
            comparison = self._compare_change(step, before, rehearsed)
        result = self._with_script(_result_of(step, comparison), proposal, carried)
        cause = StepCause.NO_ANSWER if carried.end is None else carried.end.cause
        result = replace(result, cause=cause.value)
        if cause is StepCause.CONFIRMED:
            return result
        if cause not in _FAILURES:
            return replace(result, outcome=StepOutcome.NOT_TRIED, did=carried.result, message="", differences=())
        did = _FAILURES[cause]
        if comparison.differences:
            did = f"{did}. {result.did}" if cause is StepCause.ERROR else result.did
        return replace(result, outcome=StepOutcome.DIFFERENT, did=did)

    def _compare_change(self, step: SelfTestStep, before: _SeenVm, rehearsed: VirtualMachine) -> _Comparison:
        """Compare what the rehearsal or Hyper-V has changed. What was misread before isn't this step's fault."""
        own = self._own
        after = self._seen
        expected = values_of_hvgui(rehearsed, own)
        hyper_v = values_of_hyper_v(after.real, own)
        expected_keys = changed_keys(values_of_hvgui(before.shown, own), expected)
        keys = [*expected_keys, *changed_keys(values_of_hyper_v(before.real, own), hyper_v)]
        if step.kind is not RealStepKind.BOOT_ORDER:
            keys = _without_boot_order(keys)
            expected_keys = _without_boot_order(expected_keys)
        misread = compare(keys, hyper_v, values_of_hvgui(after.shown, own), is_reading=True)
        if step.trace is not None:
            expected[step.trace.value] = True
            hyper_v[step.trace.value] = _has_trace(step.trace, before, after)
            expected_keys.append(step.trace.value)
        differences = compare((*keys, *expected_keys), hyper_v, expected)
        return _Comparison({key: expected[key] for key in expected_keys}, hyper_v, differences or misread)

    def _compare_deletion(self) -> _Comparison:
        expected: Values = {Trace.GONE.value: True}
        hyper_v: Values = {Trace.GONE.value: self._own.read_copy(self._own.import_name) is None}
        return _Comparison(expected, hyper_v, compare(expected, hyper_v, expected))

    def _compare_copy(self, rehearsed: VirtualMachine) -> _Comparison:
        own = self._own
        key = Trace.NEW_ID.value
        copy = own.read_copy(rehearsed.name)
        if copy is None or copy.id.lower() == own.vm_id:
            return _Comparison({key: True}, {key: False}, [Difference(key, hyper_v=False, hvgui=True)])
        hyper_v = values_of_hyper_v(copy, own)
        return _Comparison(
            {key: True}, hyper_v, compare(_without_boot_order(hyper_v), hyper_v, values_of_hvgui(rehearsed, own))
        )

    def _with_script(self, result: StepResult, proposal: StepProposal, carried: ExecutedStep) -> StepResult:
        """Add how long the step's script has run, and where it has failed."""
        script = self._host.sender.last_result
        if script is None or carried.answer is None:
            return result
        lines = dict(enumerate(proposal.script.splitlines(), start=1))
        failed_lines = (lines.get(number, "") for number in script.failed_lines[:_REPORTED_LINES])
        return replace(
            result,
            seconds=(carried.answer.time_ms - carried.sent.time_ms) / 1000,
            message=" ".join(script.error.split()),
            error_id=nameless_error_id(script.error_id),
            failed_lines=tuple(code_of(line).strip() for line in failed_lines),
        )


def _without_boot_order(keys: Iterable[str]) -> list[str]:
    """No step promises where Hyper-V puts the entry of a new device, so that must not turn one off."""
    return [key for key in keys if key != "boot_order"]


def _has_trace(trace: Trace, before: _SeenVm, after: _SeenVm) -> bool:
    if trace is Trace.RESTART:
        return after.started_ms - before.started_ms > SAME_START_MS // 2
    return disk_files(before.real).isdisjoint(disk_files(after.real))


def _result_of(step: SelfTestStep, comparison: _Comparison) -> StepResult:
    differences = tuple(comparison.differences)
    # A fact that the step should have left alone needs its counterpart too.
    missed = {difference.fact: difference.hvgui for difference in differences if not difference.is_misread}
    return StepResult(
        step,
        StepOutcome.DIFFERENT if differences else StepOutcome.AS_REHEARSED,
        expected=describe_values(comparison.expected | missed),
        did=describe_differences(differences) or THE_SAME,
        hyper_v=comparison.hyper_v,
        differences=differences,
    )
