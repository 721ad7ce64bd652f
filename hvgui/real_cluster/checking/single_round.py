"""Runs each query of Watch-HvguiCluster.ps1 once, for the connection check."""

import queue
from collections.abc import Callable, Iterable, Mapping

from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget
from hvgui.exchange.inventory.collector import console_text, script_error
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.real_cluster.checking.report import OnProgress
from hvgui.real_cluster.powershell.assembler import Assembler
from hvgui.real_cluster.powershell.known_names import KnownNames
from hvgui.real_cluster.powershell.node_addresses import NodeAddresses
from hvgui.real_cluster.powershell.protocol import Answer, BadLine, Part, QueryFailure, decoded
from hvgui.real_cluster.powershell.script_process import OnOutput, RunningScript
from hvgui.real_cluster.powershell.script_questions import ScriptQuestions
from hvgui.real_cluster.powershell.source import HANG_MS
from hvgui.real_cluster.powershell.watch_queries import HOST_QUERIES, WATCH_QUERIES, WatchQuery

StartScript = Callable[[OnOutput], RunningScript]
_POLL_SECONDS = 0.1
_KEPT_OUTPUT_BYTES = 8_000
_MOMENT_MS = 0
"""All answers count as simultaneous, so that a slow node doesn't outdate the others."""


class SingleRound:
    """A running script and its answers so far. Raises ScriptError if the script can't start, or ends early."""

    def __init__(self, cluster: str, start_script: StartScript, clock_seconds: Callable[[], float]) -> None:
        self.answers: dict[tuple[str, Part], Answer] = {}
        self._cluster = cluster
        self._clock_seconds = clock_seconds
        self._output: queue.SimpleQueue[bytes | int] = queue.SimpleQueue()
        self._other_output = b""
        self._pending: dict[int, tuple[str, Part]] = {}
        self._questions = ScriptQuestions()
        self._assembler = Assembler(self._questions)
        self._script = start_script(self._output.put)
        self._addresses = NodeAddresses(cluster, self._script.send)

    @property
    def nodes(self) -> tuple[str, ...]:
        """Return the nodes that the cluster has named."""
        return tuple(row.name for row in self.answers[self._cluster, Part.CLUSTER].rows.nodes or ())

    @property
    def is_standalone(self) -> bool:
        """Return whether a host without a cluster has answered."""
        return bool(self._addresses.standalone.name)

    @property
    def host(self) -> ReadTarget | None:
        """Return whether a host without a cluster is this computer or another one. None: it may be a cluster."""
        standalone = self._addresses.standalone
        return standalone.target if standalone.has_no_cluster else None

    @property
    def queries(self) -> Mapping[str, WatchQuery]:
        """Return the queries that are sent, by their names."""
        return HOST_QUERIES if self.is_standalone else WATCH_QUERIES

    def close(self) -> None:
        """End the script."""
        self._script.close()

    def reading(self, names: KnownNames) -> LightReading:
        """Return the light reading that following would assemble from these answers."""
        self._assembler.names = names
        return self._assembler.reading(_MOMENT_MS)

    def ask(self, questions: Iterable[tuple[str, Part]], on_progress: OnProgress) -> None:
        """Ask computers for parts, side by side, and wait for the answers."""
        for computer, part in questions:
            if question := self._questions.ask(computer, part, _MOMENT_MS, at_once=True):
                self._pending[question.ask] = (computer, part)
                self._addresses.send(question)
        last_output_seconds = self._clock_seconds()
        while self._pending:
            computer, _ = next(iter(self._pending.values()))
            on_progress(f"Waiting for {computer}", len(self.answers) / (len(self.answers) + len(self._pending)))
            try:
                self._on_output(self._output.get(timeout=_POLL_SECONDS))
                last_output_seconds = self._clock_seconds()
            except queue.Empty:
                if self._clock_seconds() - last_output_seconds > HANG_MS / 1000:
                    break
        for ask in list(self._pending):
            self._fail(ask, QueryFailure(category="OperationTimeout"))

    def _on_output(self, output: bytes | int) -> None:
        if isinstance(output, int):
            raise script_error(self._cluster, output, console_text(self._other_output), "without an answer.")
        line = decoded(output)
        if not isinstance(line, BadLine):
            self._on_answer(line)
        elif line.ask is not None and line.ask in self._pending:
            self._fail(line.ask, QueryFailure(message=f"PowerShell's answer {line.fault}"))
        else:
            self._other_output = (self._other_output + output)[:_KEPT_OUTPUT_BYTES]

    def _fail(self, ask: int, failure: QueryFailure) -> None:
        _, part = self._pending[ask]
        names = (name for name, query in self.queries.items() if query.part is part)
        self._on_answer(Answer(ask, failures=dict.fromkeys(names, failure)))

    def _on_answer(self, raw: Answer) -> None:
        answer = self._addresses.received(raw) if raw.ask in self._pending else None
        if answer is None:
            return
        self.answers[self._pending.pop(answer.ask)] = answer
        if timed_answer := self._questions.match_answer(answer, _MOMENT_MS):
            self._assembler.on_answer(timed_answer)
