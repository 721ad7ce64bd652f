"""The questions that a table raises, and the answers that the user has given.

A guess never leads to a silent "yes". Wherever another reading could make the VMs larger or more, the reader goes on
with its guess and asks a question that names the verdicts that it `decides`. These stay unknown until it's answered.
"""

from collections.abc import Iterable, Mapping, Sequence

from msgspec.structs import replace

from hvgui.cluster.values.names import list_names, unique_name
from hvgui.cluster.values.units import parse_bytes
from hvgui.exchange.tables.table import ListedVm, TableError, TableQuestion, VerdictName

Answers = Mapping[str, str]
"""The answer to each question, by its subject."""
N_MINUS_1: tuple[VerdictName, ...] = ("n_minus_1",)
STORAGE: tuple[VerdictName, ...] = ("enough_storage",)
BOTH = (*N_MINUS_1, *STORAGE)
MISSING_MEMORY = "missing memory"
"""The subject of the question about VMs whose memory no column gives."""
_MEMORY_SIZES = tuple(f"{2**power} GB" for power in range(10))
_VCPU_COUNTS = tuple(str(2**power) for power in range(7))


class OpenQuestionError(TableError):
    """The table can't be read before a question is answered."""

    def __init__(self, sentence: str, question: TableQuestion) -> None:
        super().__init__(sentence)
        self.question = question


class InvalidAnswerError(TableError):
    """An answer isn't among the options of its question."""

    def __init__(self, subject: str, given: str, options: Sequence[str]) -> None:
        super().__init__(f"'{given[:40]}' isn't a valid answer for '{subject}'. Use one of: {', '.join(options)}.")
        self.subject = subject


class TableQuestions:
    """Collects the questions of one reading. Several sheets that raise the same question share it."""

    def __init__(self, answers: Answers | None = None) -> None:
        self._answers = {subject.casefold(): answer for subject, answer in (answers or {}).items()}
        self._asked: dict[str, TableQuestion] = {}
        self._kinds: dict[str, tuple[tuple[str, ...], str]] = {}
        """The options and the assumption under each subject."""

    @property
    def asked(self) -> tuple[TableQuestion, ...]:
        """Return the questions, beginning with those that decide the N-1 capacity."""
        return tuple(sorted(self._asked.values(), key=_priority))

    def given(self, subject: str) -> str:
        """Return the answer for a subject in lowercase, or an empty text."""
        return self._answers.get(subject.casefold(), "").casefold()

    def ask(
        self,
        subject: str,
        sentence: str,
        options: Sequence[str],
        assumed: str,
        decides: tuple[VerdictName, ...] = (),
        *,
        vms: Iterable[str] = (),
    ) -> TableQuestion:
        """Return the question with the given answer, or else the assumed one. Raises InvalidAnswerError."""
        kind = (tuple(options), assumed)
        wanted = subject
        # Another kind of question needs a subject of its own, or one answer would go to both.
        subject = unique_name(
            lambda number: f"{wanted} #{number}",
            lambda candidate: self._kinds.get(candidate.casefold(), kind) != kind,
            first=wanted,
        )
        given = self._answers.get(subject.casefold())
        answer: str | None = assumed
        if given is not None:
            answer = next((option for option in options if _normalized(option) == _normalized(given)), None)
        if answer is None:
            raise InvalidAnswerError(subject, given or "", options)
        question = TableQuestion(subject, sentence, kind[0], answer, given is not None, decides, tuple(vms))
        if (before := self._asked.get(subject.casefold())) is not None:
            names = (*before.vms, *question.vms) if before.vms and question.vms else ()
            question = replace(before, decides=tuple(dict.fromkeys((*before.decides, *decides))), vms=names)
        self._asked[subject.casefold()] = question
        self._kinds[subject.casefold()] = kind
        return question

    def extend_to(self, names: Mapping[str, Sequence[str]]) -> None:
        """Let the questions about a row also be about the VMs that it was split into, by the row's name."""
        for subject, question in self._asked.items():
            more = (name for row in question.vms for name in names.get(row, ()))
            self._asked[subject] = replace(question, vms=(*question.vms, *more))


def _priority(question: TableQuestion) -> tuple[bool, bool]:
    return "n_minus_1" not in question.decides, not question.decides


def _normalized(answer: str) -> str:
    return answer.casefold().replace(" ", "")


def some_of(names: Iterable[str]) -> str:
    """Return the first few names for a question."""
    return list_names(list(dict.fromkeys(names)))


def with_missing_values(vms: Sequence[ListedVm], questions: TableQuestions) -> tuple[ListedVm, ...]:
    """Ask for the memory and the processors that no column gives, and return the VMs with the answers."""
    if names := _unsettled((vm for vm in vms if not vm.is_memory_known), questions, {"memory", "GB"}):
        sentence = f"The table doesn't give the memory of {some_of(names)}. How much does each need at most?"
        question = questions.ask(MISSING_MEMORY, sentence, _MEMORY_SIZES, "2 GB", N_MINUS_1, vms=names)
        if question.is_answered:
            size = parse_bytes(question.answer)
            vms = [_with_memory(vm, size) for vm in vms]
    if names := _unsettled((vm for vm in vms if not vm.are_vcpus_known), questions, {"processors"}):
        sentence = f"The table doesn't give the processors of {some_of(names)}. How many does each have at most?"
        question = questions.ask("missing processors", sentence, _VCPU_COUNTS, "1", N_MINUS_1, vms=names)
        if question.is_answered:
            count = int(question.answer)
            vms = [vm if vm.are_vcpus_known else replace(vm, vcpus=count, are_vcpus_known=True) for vm in vms]
    return tuple(vms)


def _with_memory(vm: ListedVm, size_bytes: int) -> ListedVm:
    if vm.is_memory_known:
        return vm
    return replace(vm, memory_bytes=max(size_bytes, vm.memory_bytes), is_memory_known=True)


def _unsettled(vms: Iterable[ListedVm], questions: TableQuestions, options: set[str]) -> list[str]:
    """Return the names of the VMs, except those whose value may still come from an open question with such options."""
    waiting = [
        question
        for question in questions.asked
        if not question.is_answered and "n_minus_1" in question.decides and options.intersection(question.options)
    ]
    if any(not question.vms for question in waiting):
        return []
    covered = {name for question in waiting for name in question.vms}
    return [vm.name for vm in vms if not vm.is_template and vm.name not in covered]
