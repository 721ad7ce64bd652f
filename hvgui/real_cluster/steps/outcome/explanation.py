"""Explains a step's failure in one order.

First comes what happened to its nodes or storage, then what its repeated checks find, and then what Windows' codes make
likely. An outage or a refusal is enough to explain it, so the guess is then dropped.
"""

import re
from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.values.error_causes import (
    UNKNOWN_CAUSE,
    ErrorClues,
    choose_cause,
    describe_cause,
    find_confirmed_cause,
)
from hvgui.cluster.values.error_rows import ErrorRow, FailedOperation, FileTrouble, PathKind
from hvgui.cluster.values.windows_errors import code_text, codes_in_text, error_sentence, path_kind_in, rank_codes
from hvgui.exchange.recording.step_records import (
    FailureChecked,
    FoundProblem,
    RealStepKind,
    RecheckState,
    SentStep,
    StepAnswer,
    StepCause,
    StepEnd,
)
from hvgui.requests.core.problems import Problem

UNEXPLAINED_CAUSES = (StepCause.ERROR, StepCause.WRONG_RESULT, StepCause.NO_EFFECT, StepCause.VM_FAILED)
"""The ends whose reason has to be looked for. A step that wasn't sent has just been checked, by its own guards."""
_MAX_PROBLEMS = 3
ENDANGERS_DATA = frozenset({"checkpoint-failed", "chain-broken"})
"""With these findings, a move, a restart or a merge can lose data. Their advice replaces every other."""
_DOUBTS_ABOUT_PATHS = frozenset({"no-such-drive", "disks-elsewhere"})
"""The warnings that the host may not find a file. Those of findings come back when the checks are repeated."""
_CMDLET_ERROR_ID = re.compile(r"(?:HRESULT )?[\w.-]+,[\w.-]+", re.ASCII)
_MESSAGE_IDS = re.compile(r"\(MessageId ([\d ]+)\)", re.ASCII)
"""The import's script adds this to the findings of Compare-VM."""
_OPERATION_OF_KIND = {
    RealStepKind.MIGRATE: FailedOperation.MIGRATE,
    RealStepKind.MOVE_STORAGE: FailedOperation.MOVE_STORAGE,
    RealStepKind.DRAIN: FailedOperation.DRAIN,
    RealStepKind.RESUME: FailedOperation.MIGRATE,
    RealStepKind.START: FailedOperation.START,
    RealStepKind.RESET: FailedOperation.START,
    RealStepKind.RESUME_VM: FailedOperation.START,
    RealStepKind.SHUT_DOWN: FailedOperation.SHUT_DOWN,
    RealStepKind.FORCE_SHUT_DOWN: FailedOperation.SHUT_DOWN,
    RealStepKind.SAVE: FailedOperation.SAVE,
    RealStepKind.MEMORY: FailedOperation.SET_MEMORY,
    RealStepKind.ADD_DISK: FailedOperation.ADD_DISK,
    RealStepKind.EXPAND_DISK: FailedOperation.EXPAND_DISK,
    RealStepKind.INSERT_ISO: FailedOperation.INSERT_ISO,
    RealStepKind.IMPORT: FailedOperation.IMPORT,
    RealStepKind.COPY: FailedOperation.IMPORT,
    RealStepKind.CHECKPOINT: FailedOperation.CHECKPOINT,
    RealStepKind.DELETE_CHECKPOINT: FailedOperation.MERGE,
    RealStepKind.REVERT: FailedOperation.APPLY_CHECKPOINT,
    RealStepKind.APPLY_CHECKPOINT: FailedOperation.APPLY_CHECKPOINT,
}
_OPERATION_OF_CMDLET = {
    "StartVM": FailedOperation.START,
    "StartClusterGroup": FailedOperation.START,
    "ExportVM": FailedOperation.EXPORT,
    "CheckpointVM": FailedOperation.CHECKPOINT,
    "SetVMMemory": FailedOperation.SET_MEMORY,
    "NewVhd": FailedOperation.ADD_DISK,
    "AddVMDvdDrive": FailedOperation.INSERT_ISO,
    "SetVMDvdDrive": FailedOperation.INSERT_ISO,
}
"""The commands that steps of another kind send too, as an import starts its VM."""
_WITHOUT_PROBLEMS = {
    RecheckState.READING: "hvgui is reading again, to repeat the step's checks.",
    RecheckState.COMPLETE: "The step's checks were repeated, and found nothing new.",
    RecheckState.UNREAD: "Not all of the step's checks could be repeated, because some facts couldn't be read.",
    RecheckState.SKIPPED: "",
}


class FailureExplanation:
    """What is known of the reason for one failure. It only words advice, and does nothing."""

    def __init__(self, sent: SentStep, end: StepEnd, answer: StepAnswer | None, check: FailureChecked | None) -> None:
        self._end = end
        self._path_warnings = sent.path_warnings
        self._check = check or FailureChecked(end.time_ms, end.id, RecheckState.SKIPPED)
        # The ID of an error that the script has thrown by itself is only its message.
        self._error_id = answer.error_id if answer and _CMDLET_ERROR_ID.fullmatch(answer.error_id) else ""
        self.error = end.error
        self._clues = self._collect_clues(sent, answer.codes if answer else ())
        self._problem_codes = {code for problem in self._check.problems for code in problem.codes}
        operation = self._find_operation(sent.goal.kind)
        self.code, row = choose_cause(self._clues, operation)
        if operation is None and row is not None and row.file is FileTrouble.DENIED:
            row = None  # A query runs with the user's rights, and not with those of the VM.
        self.row = row or find_confirmed_cause(self._error_id.partition(",")[0], operation, self._problem_codes)
        self.problems = _choose_problems(self._check.problems, self.row)
        self._is_explained = any(problem.is_decisive for problem in self._check.problems)
        if self._is_explained and self.row is not None and not self.row.is_confirmed_by(self._problem_codes):
            self.row = None

    def _collect_clues(self, sent: SentStep, inner_codes: Sequence[int]) -> ErrorClues:
        error = self.error
        logged = self._check.logged
        codes = rank_codes((*codes_in_text(error), *inner_codes, *codes_in_text(self._error_id), *logged.codes))
        message_ids = map(int, " ".join(_MESSAGE_IDS.findall(error)).split())
        path = path_kind_in(f"{error} {logged.words}")
        if path is PathKind.NONE and logged.path is not None:
            path = logged.path
        if path is PathKind.NONE and sent.goal.kind in (RealStepKind.ADD_DISK, RealStepKind.NEW_VM):
            path = path_kind_in(" ".join(sent.goal.paths))
        return replace(logged, codes=tuple(codes), events=(*message_ids, *logged.events), path=path)

    def _find_operation(self, kind: RealStepKind) -> FailedOperation | None:
        """Return what the failed command was doing. None: it only read something."""
        class_name = self._error_id.partition(",")[2].rpartition(".")[2]
        cmdlet = class_name.removesuffix("Command").replace("-", "")
        if self._end.cause is StepCause.NOT_SENT or cmdlet.startswith("Get"):
            return None
        return _OPERATION_OF_CMDLET.get(cmdlet) or _OPERATION_OF_KIND.get(kind, FailedOperation.OTHER)

    def describe_cause(self) -> Iterator[str]:
        """Yield the facts and then the cause that Windows' code suggests, as far as they are known."""
        row = self.row
        introduction = "A check afterward found: "
        for problem in self.problems:
            if problem.is_outage:
                yield problem.message
                continue
            yield introduction + problem.message
            introduction = "Also: "
            if row is not None and row.is_confirmed_by(problem.codes):
                yield describe_cause(row, is_confirmed=True)
                row = None
        yield from (f"The confirmation had warned: {warning}" for warning in self._path_warnings)
        if row is not None:
            yield describe_cause(row)

    def describe_cure(self) -> Iterator[str]:
        """Yield what to do first, in the order of the causes. A danger to data leaves only its own advice."""
        if dangers := list(filter(_endangers_data, self.problems)):
            yield from (danger.remedy for danger in dangers)
            return
        row = self.row
        for problem in self.problems:
            yield problem.remedy
            if row is not None and problem.remedy and row.is_confirmed_by(problem.codes):
                row = None
        if row is not None:
            yield row.cure

    def describe_evidence(self) -> Iterator[str]:
        """Yield what follows the script's error: the log's words, all codes, and what isn't known."""
        if self._clues.words not in " ".join(self._end.error.split()):
            yield f'Windows logged: "{self._clues.words}"'
        if self.code:
            yield error_sentence(self.code)
        if other_codes := [code_text(code) for code in self._clues.codes if code != self.code]:
            yield f"Other codes: {', '.join(other_codes)}."
        if self._error_id:
            yield f"Error ID: {self._error_id.replace(',', ', ')}."  # The space lets a long line wrap.
        if not self.problems:
            yield _WITHOUT_PROBLEMS[self._check.state]
        if self.row is None and not self._is_explained and self._end.cause in UNEXPLAINED_CAUSES:
            yield "Whether that was the cause is unknown." if self.problems or self._path_warnings else UNKNOWN_CAUSE


def list_path_warnings(problems: Iterable[Problem]) -> tuple[str, ...]:
    """Return the warnings of a confirmation that its step's failure repeats."""
    return tuple(str(problem) for problem in problems if problem.code in _DOUBTS_ABOUT_PATHS)


def _endangers_data(problem: FoundProblem) -> bool:
    return not ENDANGERS_DATA.isdisjoint(problem.codes)


def _choose_problems(problems: Sequence[FoundProblem], row: ErrorRow | None) -> list[FoundProblem]:
    """Return the few problems that matter most: outages, a danger to data, what confirms the code, and refusals."""

    def weigh(problem: FoundProblem) -> tuple[bool, ...]:
        confirms = row is not None and row.is_confirmed_by(problem.codes)
        return _endangers_data(problem), confirms, problem.is_decisive

    ranked = sorted(problems, key=weigh, reverse=True)
    outages = [problem for problem in ranked if problem.is_outage]
    checked = [problem for problem in ranked if not problem.is_outage]
    return [*outages[:_MAX_PROBLEMS], *checked[:_MAX_PROBLEMS]]
