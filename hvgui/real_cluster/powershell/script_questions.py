"""Keeps track of the script's questions: which are open, which may be repeated, and which answers still count."""

from dataclasses import dataclass

import msgspec

from hvgui.real_cluster.powershell.protocol import Answer, Part, QueryFailure, Rows, ScriptQuestion

ROUND_MS = 5_000
FAST_ROUND_MS = 1_000
"""The interval for the nodes of a running migration."""
PATIENCE_MS = 8_000
"""The last answer goes stale when the next has been due for longer than this, and than twice its usual time."""
_INTERVALS_MS = {
    Part.CLUSTER: ROUND_MS,
    Part.STATES: ROUND_MS,
    Part.JOB_OWNERS: ROUND_MS,
    Part.FILE_JOBS: ROUND_MS,
    Part.LOG: ROUND_MS,
    Part.STORAGE: 2 * ROUND_MS,
    Part.LOADS: 2 * ROUND_MS,
    Part.TRAFFIC: 2 * ROUND_MS,
    Part.CLOCK: 600_000,
    Part.GUESTS: 60_000,
    Part.DOMAIN: 600_000,
    Part.EVENTS: 300_000,
}
_EVENTS_GRACE_MS = 900_000
"""The extra time before a question for events counts as hanging. Reading a week of them can take long."""
_PAUSE_FACTOR = 5
"""A computer spends at most a fifth of its time on a question, unless that would exceed the longest pause."""
_LONGEST_PAUSE_MS = 60_000
_FIRST_PARTS = (Part.CLUSTER, Part.STATES)
"""Each computer is asked for one of these in every round, so they are the first to meet a password that has changed."""


class TimedAnswer(msgspec.Struct, frozen=True, eq=False):
    """An answer of the script, with what was asked and the times of question and answer."""

    computer: str
    part: Part
    asked_ms: int
    answered_ms: int
    rows: Rows
    failure: QueryFailure | None
    """The reason if nothing in the answer is usable."""
    failures: dict[str, QueryFailure] = {}
    """All failed queries by name, also if other queries have succeeded."""

    @property
    def is_refused(self) -> bool:
        """Whether access was denied to all of it."""
        return self.failure is not None and self.failure.is_denied


@dataclass
class _QuestionSlot:
    """The questions for one part to one computer. Only one of them is open at a time."""

    open_since_ms: int | None = None
    is_outdated: bool = False
    """Whether the open question is from before this computer slept."""
    last: TimedAnswer | None = None
    took_ms: tuple[int, int] = (0, 0)
    """How long the last two answers took. The shorter one counts, so that a single stall doesn't change the pace."""
    rests_until_ms: int = 0
    """No question is asked before this moment, however urgent it is."""

    def rest_after(self, asked_ms: int, now_ms: int) -> None:
        """Spare a node whose logs were read in vain. Without a new bookmark, the next try would take just as long."""
        self.rests_until_ms = asked_ms + _PAUSE_FACTOR * (now_ms - asked_ms)

    def pause_ms(self, interval_ms: int) -> int:
        if self.last is not None and self.last.failure is not None:
            return min(max(interval_ms, ROUND_MS), _LONGEST_PAUSE_MS)
        return max(interval_ms, min(_PAUSE_FACTOR * min(self.took_ms), _LONGEST_PAUSE_MS))

    def patience_ms(self) -> int:
        return max(PATIENCE_MS, 2 * self.took_ms[1])


class ScriptQuestions:
    """The open questions and the newest answers, by computer and part.

    A question that was refused isn't asked again before `allow_refused`, because failed sign-ins can lock an account.
    """

    def __init__(self) -> None:
        self._slots: dict[tuple[str, Part], _QuestionSlot] = {}
        self._open: dict[int, ScriptQuestion] = {}
        self._count = 0
        self._refused: set[tuple[str, Part]] = set()
        self._signed_out: set[str] = set()
        """The computers at which signing in may have failed. They are asked nothing at all."""

    @property
    def refusing_computers(self) -> list[str]:
        """Return the computers that have refused a question."""
        return sorted({computer for computer, _ in self._refused})

    @property
    def has_failed_sign_in(self) -> bool:
        """Return whether the password may be wrong."""
        return bool(self._signed_out)

    def is_refused(self, computer: str, part: Part) -> bool:
        """Return whether a question is held back."""
        return computer in self._signed_out or (computer, part) in self._refused

    def allow_refused(self) -> None:
        """Ask what was refused once more, because the user wants that."""
        for key in self._refused:
            self._slots[key].last = None
        self._refused.clear()
        self._signed_out.clear()

    def ask(
        self, computer: str, part: Part, now_ms: int, *, is_fast: bool = False, at_once: bool = False
    ) -> ScriptQuestion | None:
        """Return a new question, or None if the last one is still open or, without `at_once`, too recent."""
        slot = self._slots.setdefault((computer, part), _QuestionSlot())
        if slot.open_since_ms is not None or now_ms < slot.rests_until_ms or self.is_refused(computer, part):
            return None
        if slot.last is not None and not at_once:
            pause_ms = slot.pause_ms(FAST_ROUND_MS if is_fast else _INTERVALS_MS[part])
            # Rounds don't begin on the millisecond.
            if now_ms - slot.last.asked_ms < pause_ms - FAST_ROUND_MS // 2:
                return None
        self._count += 1
        slot.open_since_ms = now_ms
        slot.is_outdated = False
        self._open[self._count] = ScriptQuestion(self._count, computer, part)
        return self._open[self._count]

    def match_answer(self, answer: Answer, now_ms: int) -> TimedAnswer | None:
        """Close the question of an answer, and return the two joined. None: it wasn't open, or is outdated."""
        question = self._open.pop(answer.ask, None)
        if question is None:
            return None
        slot = self._slots[question.computer, question.part]
        asked_ms = slot.open_since_ms
        slot.open_since_ms = None
        if asked_ms is None:
            return None
        failure = None
        if not _is_usable(question.part, answer.rows):
            failure = next(iter(answer.failures.values()), _EMPTY)
        if failure is not None and failure.is_denied:
            self._note_refusal(question, failure)
        elif slot.is_outdated:
            return None
        if question.part is Part.EVENTS and answer.failures:
            slot.rest_after(asked_ms, now_ms)
        slot.last = TimedAnswer(
            question.computer, question.part, asked_ms, now_ms, answer.rows, failure, answer.failures
        )
        if failure is None:
            slot.took_ms = (slot.took_ms[1], now_ms - asked_ms)
        return slot.last

    def _note_refusal(self, question: ScriptQuestion, failure: QueryFailure) -> None:
        self._refused.add((question.computer, question.part))
        if failure.may_be_failed_sign_in and question.part in _FIRST_PARTS:
            self._signed_out.add(question.computer)

    def last(self, computer: str, part: Part) -> TimedAnswer | None:
        """Return the newest answer, whatever its age."""
        slot = self._slots.get((computer, part))
        return None if slot is None else slot.last

    def recent(self, computer: str, part: Part, now_ms: int) -> TimedAnswer | None:
        """Return the newest answer, if it's usable and the next one isn't overdue."""
        slot = self._slots.get((computer, part))
        if slot is None or slot.last is None or slot.last.failure is not None:
            return None
        due_ms = slot.open_since_ms
        if due_ms is None:
            due_ms = max(slot.last.answered_ms, slot.last.asked_ms + slot.pause_ms(_INTERVALS_MS[part]))
        return slot.last if now_ms - due_ms <= slot.patience_ms() else None

    def open_since_ms(self, computer: str, part: Part) -> int | None:
        """Return when the open question was asked, if there is one."""
        slot = self._slots.get((computer, part))
        return None if slot is None else slot.open_since_ms

    def is_late(self, computer: str, part: Part, now_ms: int) -> bool:
        """Return whether the open question has taken a whole round longer than usual."""
        slot = self._slots.get((computer, part))
        if slot is None or slot.open_since_ms is None:
            return False
        return now_ms - slot.open_since_ms >= ROUND_MS + 2 * slot.took_ms[1] - FAST_ROUND_MS // 2

    def longest_wait_ms(self, now_ms: int) -> int:
        """Return the age of the oldest open question. One for events only begins to age after a while."""
        longest_ms = 0
        for question in self._open.values():
            since_ms = self.open_since_ms(question.computer, question.part)
            if since_ms is None:
                continue
            if question.part is not Part.EVENTS:
                return max(longest_ms, now_ms - since_ms)
            longest_ms = max(longest_ms, now_ms - since_ms - _EVENTS_GRACE_MS)
        return longest_ms

    def outdate(self, now_ms: int) -> None:
        """Forget every answer, also those that are still to come, because the clock has jumped."""
        for key, slot in self._slots.items():
            if key not in self._refused:
                slot.last = None
            slot.rests_until_ms = 0
            if slot.open_since_ms is not None:
                slot.open_since_ms = now_ms
                slot.is_outdated = True

    def abandon(self, now_ms: int) -> None:
        """Close all questions, because the script has ended."""
        self._open.clear()
        for (_, part), slot in self._slots.items():
            if part is Part.EVENTS and slot.open_since_ms is not None:
                slot.rest_after(slot.open_since_ms, now_ms)
            slot.open_since_ms = None


_EMPTY = QueryFailure(message="The answer is empty")


def _is_usable(part: Part, rows: Rows) -> bool:
    if part is Part.CLUSTER:
        return bool(rows.nodes) and rows.roles is not None
    if part is Part.STATES:
        return rows.summaries is not None
    return rows != Rows()
