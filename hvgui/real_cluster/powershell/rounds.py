"""The pace of light readings: a round asks every computer for what is due, waits a little, and ends with a reading."""

from collections.abc import Callable

from msgspec.structs import replace

from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.real_cluster.powershell.assembler import Assembler
from hvgui.real_cluster.powershell.event_watch import EventWatch
from hvgui.real_cluster.powershell.node_addresses import NodeAddresses
from hvgui.real_cluster.powershell.protocol import Answer, Part, QueryFailure, ScriptQuestion
from hvgui.real_cluster.powershell.script_questions import FAST_ROUND_MS, ROUND_MS, ScriptQuestions, TimedAnswer

_WAIT_SHARE = 0.8
"""The share of its interval for which a round waits for answers. A later answer counts in the next reading."""
FIRST_WAIT_MS = 20_000
"""A new PowerShell has to load its modules and to connect, and no node is to seem silent because of that."""
STRAGGLER_MS = 6_000
"""The first reading opens the window, so it waits at most this long after the last node that has listed its VMs."""
_HOSTS_PER_ROUND = 3


class Rounds:
    """Sends the questions, and makes the readings. It has no clock and no thread of its own."""

    def __init__(self, cluster_name: str, send: Callable[[ScriptQuestion], None]) -> None:
        self.questions = ScriptQuestions()
        self.assembler = Assembler(self.questions)
        self.events = EventWatch()
        self.host = cluster_name
        """The computer that is asked about the cluster as a whole. Every active node can answer."""
        self.cluster_failure: QueryFailure | None = None
        """Why the last question about the cluster has failed."""
        self.addresses = NodeAddresses(cluster_name, send)
        self._cluster_name = cluster_name
        self._awaited: set[int] = set()
        self._tried: list[str] = []
        """The computers that this round has asked about the cluster."""
        self._moving: set[str] = set()
        """The nodes that VMs are leaving or going to."""
        self._paused: set[str] = set()
        self._began_ms = 0
        self._read_ms = 0
        self._ends_ms: int | None = None
        """The deadline of the round in progress. None between rounds."""
        self._is_first = True
        self._has_news = False

    @property
    def next_ms(self) -> int:
        """Return when `work` has something to do, even without an answer."""
        if self._ends_ms is not None:
            return self._ends_ms
        return 0 if self._is_first else self._began_ms + self._interval_ms

    @property
    def _interval_ms(self) -> int:
        return FAST_ROUND_MS if self._moving else ROUND_MS

    def probe(self, now_ms: int) -> None:
        """Ask only about the cluster, to find out whether it can be reached."""
        self._ask(self.host, Part.CLUSTER, now_ms, at_once=True)

    def begin_again(self) -> None:
        """Drop the present round, after the script has ended or the clock has jumped."""
        self._is_first = True
        self._ends_ms = None
        self._awaited.clear()

    def on_answer(self, raw: Answer, now_ms: int) -> TimedAnswer | None:
        """Pass an answer on, and ask what follows from it. Returns it with its times, or None if it doesn't count."""
        received = self.addresses.received(raw)
        if received is None:
            return None
        self._awaited.discard(raw.ask)
        answer = self.questions.match_answer(received, now_ms)
        if answer is None:
            return None
        self._has_news = True
        nodes_before = self.assembler.cluster_nodes
        self.assembler.on_answer(answer)
        self.events.on_answer(answer)
        if answer.part is Part.STATES and answer.failure is None and self._read_ms == 0 and self._ends_ms is not None:
            self._ends_ms = min(now_ms + STRAGGLER_MS, self._began_ms + FIRST_WAIT_MS)
        if answer.part is Part.CLUSTER:
            self.cluster_failure = answer.failure
            if answer.failure is None and self._ends_ms is not None and nodes_before != self.assembler.cluster_nodes:
                # Volumes move when a node fails or is drained, and a new node hasn't been asked yet.
                self._ask(answer.computer, Part.STORAGE, now_ms, at_once=True)
                self._ask_nodes(now_ms)
            elif answer.failure is not None and answer.computer == self.host:
                self._ask_next_host(now_ms)
        if own_name := self.addresses.standalone.name:
            # Under two names, a host that has refused a sign-in would get another one.
            self.host = self._cluster_name = own_name
            self.assembler.host_target = self.addresses.standalone.target
        return answer

    def work(self, now_ms: int) -> LightReading | None:
        """Begin a round if one is due, and return its reading when it's over."""
        if self._ends_ms is None and now_ms >= self.next_ms:
            self._begin(now_ms)
        if self._ends_ms is None or (self._awaited and now_ms < self._ends_ms):
            return None
        self._ends_ms = None
        self._is_first = False
        if not self._has_news and now_ms - self._read_ms < ROUND_MS:
            return None
        reading = self.assembler.reading(now_ms)
        self._read_ms = now_ms
        self._has_news = False
        self._moving = _moving_nodes(reading)
        self._paused = {node.name for node in reading.nodes if node.state is NodeState.PAUSED}
        self.events.detect_changes(reading)
        return reading

    def _begin(self, now_ms: int) -> None:
        self._began_ms = now_ms
        self._tried = [self.host]
        wait_ms = FIRST_WAIT_MS if self._is_first else round(_WAIT_SHARE * self._interval_ms)
        self._ends_ms = now_ms + wait_ms
        self._awaited.clear()
        last = self.questions.last(self.host, Part.CLUSTER)
        has_failed = last is not None and last.failure is not None
        is_refused = self.questions.is_refused(self.host, Part.CLUSTER)
        if has_failed or is_refused or self.questions.is_late(self.host, Part.CLUSTER, now_ms):
            self._ask_next_host(now_ms)
        self._ask(self.host, Part.CLUSTER, now_ms, is_fast=bool(self._moving), at_once=self._is_first)
        self._ask(self.host, Part.STORAGE, now_ms)
        if self.addresses.needs_domain or self._read_ms == 0:
            self._ask(self.host, Part.DOMAIN, now_ms)
        self._ask_nodes(now_ms)

    def _ask_nodes(self, now_ms: int) -> None:
        nodes = self.assembler.nodes
        jobs_of = self.assembler.jobs_of
        # Which of a move's two nodes logs its blackout isn't documented.
        unlogged: set[str] = set()
        for node in nodes:
            for job in jobs_of(node).awaiting_blackout(now_ms).values():
                unlogged.update((node, job.target))
        for node in nodes:
            self._ask(node, Part.STATES, now_ms, is_fast=node in self._moving)
        for node in nodes:
            last = self.questions.last(node, Part.STATES)
            if last is not None and last.failure is not None and not last.failure.is_denied:
                continue  # One question is enough to find out when it's back.
            # The clock comes with the last boot. A drained node is about to restart.
            is_drained = node in self._paused and not self._moving
            may_have_booted = self._is_first or is_drained or node in self.assembler.boots.outdated
            self._ask(node, Part.CLOCK, now_ms, at_once=may_have_booted)
            self._ask(node, Part.LOADS, now_ms)
            self._ask(node, Part.GUESTS, now_ms)
            self._ask(node, Part.TRAFFIC, now_ms, is_fast=node in self._moving)
            if jobs_of(node).lacks_owners:
                self._ask(node, Part.JOB_OWNERS, now_ms)
            if node in self.assembler.writing_nodes:
                self._ask(node, Part.FILE_JOBS, now_ms)
            if node in unlogged:
                self._ask(node, Part.LOG, now_ms)
            if self.events.has_begun:
                self._ask_events(node, now_ms)

    def _ask_events(self, node: str, now_ms: int) -> None:
        # No round waits for this answer. The node's clock is read with it, because a restart may have changed that.
        if self.questions.is_late(node, Part.STATES, now_ms):
            return
        is_urgent = self.events.is_urgent(self.questions.last(node, Part.EVENTS), now_ms)
        if question := self.questions.ask(node, Part.EVENTS, now_ms, at_once=is_urgent):
            self._ask(node, Part.CLOCK, now_ms, at_once=is_urgent)
            self.addresses.send(replace(question, after=self.events.bookmarks_of(node)))

    def _ask_next_host(self, now_ms: int) -> None:
        """Turn to another computer, first to nodes that answer. The cluster's name moves when its node fails."""
        if self._ends_ms is None or len(self._tried) >= _HOSTS_PER_ROUND:
            return
        hosts = [
            host
            for host in (*self.assembler.nodes, self._cluster_name)
            if host not in self._tried
            and self.questions.open_since_ms(host, Part.CLUSTER) is None
            and not self.questions.is_refused(host, Part.CLUSTER)
        ]
        if hosts:
            self.host = min(hosts, key=lambda host: self._rank(host, now_ms))
            self._tried.append(self.host)
            self._ask(self.host, Part.CLUSTER, now_ms)
            self._ask(self.host, Part.STORAGE, now_ms)

    def _rank(self, host: str, now_ms: int) -> tuple[int, bool]:
        # The longer ago a computer has failed to answer for the cluster, the better. So each gets its turn.
        last = self.questions.last(host, Part.CLUSTER)
        failed_ms = last.answered_ms if last is not None and last.failure is not None else 0
        is_late = self.questions.is_late(host, Part.STATES, now_ms)
        is_quiet = is_late or not self.questions.recent(host, Part.STATES, now_ms)
        return failed_ms, is_quiet

    def _ask(self, computer: str, part: Part, now_ms: int, *, is_fast: bool = False, at_once: bool = False) -> None:
        last = self.questions.last(computer, part)
        question = self.questions.ask(computer, part, now_ms, is_fast=is_fast, at_once=at_once)
        if question is None:
            return
        # A node that is known to be silent doesn't hold up the readings of the others.
        if last is None or last.failure is None or part is Part.CLUSTER:
            self._awaited.add(question.ask)
        self.addresses.send(question)


def _moving_nodes(reading: LightReading) -> set[str]:
    moves = [job for job in reading.jobs if job.kind.is_migration and not job.state.has_ended]
    draining = {node.name for node in reading.nodes if node.drain is DrainState.IN_PROGRESS and node.silence is None}
    return draining | {node for job in moves for node in (job.node, job.target)}
