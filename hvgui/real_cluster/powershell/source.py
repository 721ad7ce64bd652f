"""Readings of a real cluster: light ones from one long-lived PowerShell, and full ones from the collector.

The script only runs queries. All decisions are made here, on one thread, which takes lines and results from an inbox.
"""

import contextlib
import logging
import queue
import threading
from collections.abc import Callable, Sequence
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget
from hvgui.cluster.values.error_rows import FailureCause
from hvgui.exchange.inventory.collector import (
    ScriptError,
    checked_name,
    console_text,
    powershell_command,
    script_error,
    with_all_obstacles,
)
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.live_readings import LightReading, LogReading
from hvgui.exchange.recording.source import (
    AccessRefusal,
    Connecting,
    ConnectionTrouble,
    ReadingOrigin,
    SourceMessage,
    TroubleKind,
)
from hvgui.exchange.recording.steady_clock import SteadyClock, computer_offset_minutes, jump_of
from hvgui.real_cluster.powershell import connection_troubles as troubles
from hvgui.real_cluster.powershell.configuration_reader import ConfigurationReader, SourceServices
from hvgui.real_cluster.powershell.full_reading_plan import Collector, collected_inventory
from hvgui.real_cluster.powershell.minimal_inventory import name_of_cluster, outline_of, outline_of_host
from hvgui.real_cluster.powershell.protocol import Answer, BadLine, Part, QueryFailure, ScriptQuestion, decoded
from hvgui.real_cluster.powershell.query_failures import cause_of
from hvgui.real_cluster.powershell.rounds import Rounds
from hvgui.real_cluster.powershell.script_process import OnOutput, RunningScript, ScriptProcess
from hvgui.real_cluster.powershell.script_questions import TimedAnswer

HANG_MS = 120_000
"""The script's own timeouts end every question before this. Only a new process ends one that is stuck."""
SLEEP_MS = 60_000
"""The source works every second. After a longer gap, this computer has slept or its clock was set."""
_FIRST_RESTART_MS = 1_000
_LONGEST_RESTART_MS = 60_000
_STABLE_MS = 300_000
"""After a PowerShell has run this long, the growing delay between restarts is reset."""
_OLDEST_MAJOR_VERSION = 10
_KEPT_OUTPUT_BYTES = 8_000
_SETTINGS_REFUSED = "The settings weren't read because access was denied."
_log = logging.getLogger(__name__)


def _start_in_windows_powershell(cluster: str, on_output: OnOutput) -> ScriptProcess:
    try:
        command = powershell_command(cluster)
    except ScriptError as error:
        # Its own remedy is to run the collector by hand, which follows nothing.
        cause = f"Can't follow {cluster} because Windows PowerShell isn't available on this computer."
        raise ScriptError(f"{cause} {troubles.remedy_without_powershell(cluster)}", error.obstacle) from None
    return ScriptProcess(command, on_output)


class PowerShellSource:
    """The `ReadingSource` for a real cluster or host, given its name or a node's. Failures are a `ConnectionTrouble`.

    Tests replace what starts the script, the collector and the clock. With `is_stepped`, the source has no threads, and
    the test calls `work`.
    """

    def __init__(
        self,
        cluster_name: str,
        *,
        start_script: Callable[[OnOutput], RunningScript] | None = None,
        collector: Collector = collected_inventory,
        clock: Callable[[], int] | None = None,
        is_stepped: bool = False,
    ) -> None:
        self._name = cluster_name.strip()
        self._origin = ReadingOrigin(self._name)
        self._start_script = start_script or partial(_start_in_windows_powershell, self._name)
        self._clock = clock or SteadyClock()
        self._is_stepped = is_stepped
        self._deliver: Callable[[SourceMessage], None] = lambda _: None
        self._inbox: queue.SimpleQueue[Callable[[], None]] = queue.SimpleQueue()
        self._closed = threading.Event()
        self._thread: threading.Thread | None = None
        self._rounds = Rounds(self._name, self._send)
        self._standalone = self._rounds.addresses.standalone
        services = SourceServices(
            collector, self._clock, self._inbox.put, self._on_collector_error, self._closed, is_stepped
        )
        self._configuration = ConfigurationReader(self._rounds.assembler, services)
        self._delivered_progress = Connecting(f"Connecting to {self._name}")
        self._script: RunningScript | None = None
        self._script_number = 0
        """Tells the lines of the present script from those of an earlier one."""
        self._script_output: bytes | None = b""
        """What PowerShell has said before its first answer, which tells why it didn't start. None after that."""
        self._started_ms = 0
        self._restart_at_ms = 0
        self._worked_ms = 0
        self._restart_delay_ms = _FIRST_RESTART_MS
        self._is_reached = False
        """Whether the cluster has answered its newest question."""
        self._has_full_reading = False
        """Whether one has been delivered, if only an outline. The window is open from then on."""
        self._is_collector_refused = False
        self._delivered_refusal = AccessRefusal("")
        self._is_probed = False
        """Whether the first question about the cluster has succeeded. Rounds only begin after that."""

    @property
    def origin(self) -> ReadingOrigin:
        """Return which cluster this is. Until the first reading, its name is the one that the user has entered."""
        return self._origin

    def now_ms(self) -> int:
        """Return the present moment by the clock of the readings."""
        return self._clock()

    def start(self, deliver: Callable[[SourceMessage], None]) -> None:
        """Begin to read."""
        self._deliver = deliver
        self._worked_ms = self._clock()
        self._inbox.put(self._begin)
        if not self._is_stepped:
            self._thread = threading.Thread(target=self._run, name="hvgui-powershell", daemon=True)
            self._thread.start()

    def read_fully(self, *, is_urgent: bool = False) -> None:
        """Ask for a full reading. `is_urgent`: a step waits for it."""
        self._inbox.put(partial(self._configuration.full_plan.request, is_urgent=is_urgent))

    def try_again(self) -> None:
        """Ask once more where access was denied. Only the user may cause this."""
        self._inbox.put(self._allow_refused)

    def read_vm(self, node: str, vm: str) -> None:
        """Ask for the settings of one VM, for which a step waits."""
        self._inbox.put(partial(self._configuration.vm_plan.request, node, vm, is_urgent=True))

    def read_logs_after(self, known: Sequence[LogExcerpt]) -> None:
        """Begin to read the event logs, after the excerpts that are known."""
        self._inbox.put(partial(self._rounds.events.begin_after, known))

    def watch_file_jobs(self, nodes: frozenset[str]) -> None:
        """Poll the jobs that write files on these nodes, and on no others."""
        self._inbox.put(partial(self._rounds.assembler.watch_file_jobs, nodes))

    def address_of(self, node: str) -> str:
        """Return the name under which this computer reaches a node."""
        return self._rounds.addresses.address_of(node)

    def close(self) -> None:
        """Stop reading, and end every thread and process of the source."""
        self._closed.set()
        self._inbox.put(lambda: None)
        if self._thread is None:
            self._end()
        elif self._thread is not threading.current_thread():
            self._thread.join(timeout=5)

    def work(self, wait_seconds: float = 0.0) -> None:
        """Process the inbox, after waiting up to `wait_seconds` for its first message, and do what is due."""
        steps = []
        with contextlib.suppress(queue.Empty):
            steps.append(self._inbox.get(timeout=wait_seconds))
            while True:
                steps.append(self._inbox.get_nowait())
        for step in (self._detect_sleep, *steps, self._keep_script_running, self._read):
            if self._closed.is_set():
                return
            try:
                step()
            except Exception as error:  # noqa: BLE001 - one odd answer must not end the following
                _log.exception("a step of following has failed")
                sentence = f"A poll was left out after an internal error ({type(error).__name__}: {error})."
                self._report(ConnectionTrouble(TroubleKind.OTHER, sentence))

    # The source's thread

    def _run(self) -> None:
        try:
            while not self._closed.is_set():
                is_reading = self._is_probed and self._script is not None
                wait_ms = self._rounds.next_ms - self._clock() if is_reading else 1_000
                self.work(min(max(wait_ms, 10), 1_000) / 1_000)
        finally:
            self._end()

    def _end(self) -> None:
        self._end_script()
        self._configuration.join()

    def _begin(self) -> None:
        try:
            checked_name(self._name)
        except InventoryError as error:
            self._report(ConnectionTrouble(TroubleKind.NOT_FOUND, str(error)))
        else:
            self._deliver(self._delivered_progress)

    def _report(self, trouble: ConnectionTrouble) -> None:
        """Deliver a trouble. Before the first reading, the user is waiting for an answer, so the source gives up."""
        self._deliver(replace(trouble, is_final=not self._has_full_reading))
        if not self._has_full_reading:
            self._closed.set()
            self._end_script()

    def _detect_sleep(self) -> None:
        now_ms = self._clock()
        worked_ms = self._worked_ms
        self._worked_ms = now_ms
        if (jump := jump_of(self._clock)) is not None:
            self._deliver(jump)
        # In a VM that was paused, only the jump of the clock tells that time has passed.
        if jump is not None or not -1_000 <= now_ms - worked_ms <= SLEEP_MS:
            self._restart_at_ms = 0
            self._rounds.questions.outdate(now_ms)
            self._rounds.begin_again()

    def _read(self) -> None:
        now_ms = self._clock()
        if self._is_reached and not self._is_collector_refused:
            # A full reading signs in at every node, also at one that has refused.
            self._configuration.full_plan.only_for_steps = self._rounds.questions.has_failed_sign_in
            self._configuration.begin_what_is_due(self._rounds.addresses.address_of(self._rounds.host))
        if excerpts := self._rounds.events.pop_excerpts():
            self._deliver(LogReading(now_ms, excerpts))
        if self._script is None:
            return
        if not self._is_probed:
            self._rounds.probe(now_ms)
        elif (reading := self._rounds.work(now_ms)) is not None:
            self._on_light_reading(reading)

    def _on_light_reading(self, reading: LightReading) -> None:
        self._is_reached = reading.cluster_answers
        self._deliver_configuration(reading)
        if self._has_full_reading:
            self._deliver(reading)
            self._deliver_refusal()
        if not reading.cluster_answers:
            self._report_lost_cluster()
        elif self._standalone.name and not self._has_full_reading:
            self._report_unlisted_vms()

    def _connecting_trouble(self, failure: QueryFailure) -> ConnectionTrouble:
        target = self._standalone.target
        if not self._standalone.has_no_cluster and cause_of(failure) in (FailureCause.NO_CLASS, FailureCause.OTHER):
            target = ReadTarget.CLUSTER  # It may be a node whose Cluster service is stopped, also on this computer.
        return troubles.connecting_trouble(self._name, failure, target)

    def _report_unlisted_vms(self) -> None:
        answer = self._rounds.questions.last(self._standalone.name, Part.STATES)
        if answer is not None and answer.failure is not None:
            self._report(troubles.unlisted_vms_trouble(self._name, answer.failure, self._standalone.target))

    def _report_lost_cluster(self) -> None:
        failure = self._rounds.cluster_failure
        if failure is not None and failure.is_denied and not self._has_full_reading:
            self._report(self._connecting_trouble(failure))
        elif failure is None or not failure.is_denied:
            lost = troubles.lost_host if self._standalone.name else troubles.lost
            self._report(lost(self._origin.cluster, failure))

    def _deliver_refusal(self) -> None:
        computers = self._rounds.questions.refusing_computers
        if self._is_collector_refused and not computers:
            computers = [self._origin.cluster]
        # On a node, the other nodes refuse too.
        target = self._standalone.target if self._standalone.name else ReadTarget.CLUSTER
        refusal = troubles.refusal_of(computers, target)
        if refusal != self._delivered_refusal:
            self._delivered_refusal = refusal
            self._deliver(refusal)

    def _allow_refused(self) -> None:
        if self._is_collector_refused or self._rounds.questions.has_failed_sign_in:
            self._configuration.full_plan.end_pause()
        self._is_collector_refused = False
        self._rounds.questions.allow_refused()
        self._deliver_refusal()

    # The script

    def _keep_script_running(self) -> None:
        now_ms = self._clock()
        if self._script is not None and self._rounds.questions.longest_wait_ms(now_ms) > HANG_MS:
            no_answer = self._connecting_trouble(QueryFailure(category="OperationTimeout"))
            hangs = troubles.restarting(self._origin.cluster, "has stopped responding")
            self._lose_script(hangs if self._has_full_reading else no_answer)
        elif self._script is None and now_ms >= self._restart_at_ms:
            self._started_ms = now_ms
            self._script_output = b""
            on_output = partial(self._post_output, self._script_number)
            try:
                self._script = self._start_script(on_output)
            except InventoryError as error:
                self._lose_script(troubles.trouble_of(error, TroubleKind.NO_POWERSHELL))

    def _send(self, question: ScriptQuestion) -> None:
        if self._script is not None:
            self._script.send(question)

    def _post_output(self, script_number: int, output: bytes | int) -> None:
        self._inbox.put(partial(self._on_output, script_number, output))

    def _on_output(self, script_number: int, output: bytes | int) -> None:
        if script_number != self._script_number:
            return
        if isinstance(output, int):
            self._lose_script(self._exit_trouble(output))
        elif self._script_output is not None and not output.startswith(b"{"):
            self._script_output = (self._script_output + output)[:_KEPT_OUTPUT_BYTES]
        else:
            self._script_output = None
            self._on_line(decoded(output))

    def _exit_trouble(self, code: int) -> ConnectionTrouble:
        if self._script_output is None and self._has_full_reading:
            return troubles.restarting(self._origin.cluster, f"has exited with code {code}")
        output = console_text(self._script_output or b"")
        unexplained = "without an answer. Check whether security software on this computer ends PowerShell."
        error = script_error(self._origin.cluster, code, output, unexplained)
        if self._script_output is not None and not self._has_full_reading:
            error = with_all_obstacles(self._origin.cluster, error)
        return troubles.trouble_of(error, TroubleKind.POWERSHELL_ENDED, self._standalone.target)

    def _on_line(self, line: Answer | BadLine) -> None:
        if isinstance(line, BadLine):
            self._deliver(troubles.bad_line(line))
            if line.ask is None:
                return
            line = Answer(line.ask, failures={"": QueryFailure(message=f"PowerShell's answer {line.fault}")})
        answer = self._rounds.on_answer(line, self._clock())
        if answer is not None and answer.part is Part.CLUSTER and not self._is_probed:
            self._on_probe_answer(answer)

    def _on_probe_answer(self, answer: TimedAnswer) -> None:
        if answer.failure is not None:
            self._report(self._connecting_trouble(answer.failure))
        elif any(0 < node.major_version < _OLDEST_MAJOR_VERSION for node in answer.rows.nodes or ()):
            self._report(troubles.too_old(self._name, ReadTarget.CLUSTER))
        else:
            self._is_reached = True
            self._is_probed = True

    def _lose_script(self, trouble: ConnectionTrouble) -> None:
        now_ms = self._clock()
        self._end_script()
        self._rounds.questions.abandon(now_ms)
        self._rounds.begin_again()
        if now_ms - self._started_ms >= _STABLE_MS:
            self._restart_delay_ms = _FIRST_RESTART_MS
        self._restart_at_ms = now_ms + self._restart_delay_ms
        self._restart_delay_ms = min(2 * self._restart_delay_ms, _LONGEST_RESTART_MS)
        self._report(trouble)

    def _end_script(self) -> None:
        script, self._script = self._script, None
        self._script_number += 1
        if script is not None:
            script.close()

    # The collector

    def _deliver_configuration(self, reading: LightReading) -> None:
        if not self._has_full_reading:
            self._open_with(reading)
        if self._has_full_reading:
            for full in self._configuration.readings_before(reading):
                self._deliver(full)
        if self._configuration.progress != self._delivered_progress:
            self._delivered_progress = self._configuration.progress
            self._deliver(self._delivered_progress)

    def _open_with(self, reading: LightReading) -> None:
        """Deliver an outline as soon as the cluster's name is known, because the name selects its recording."""
        assembler = self._rounds.assembler
        name = assembler.names.cluster or name_of_cluster(self._name, assembler.identity, assembler.nodes)
        if self._standalone.name:
            name = self._standalone.name
            if not self._can_open_host(reading):
                return
        if not (name or self._configuration.has_read_all) or not reading.cluster_answers:
            return
        has_read_roles = assembler.names.cluster or self._configuration.has_read_all
        if assembler.unknown_roles and not reading.vms and not has_read_roles:
            return  # No node lists its VMs, so the cluster would seem empty until its roles are read.
        offset_minutes = assembler.utc_offset_minutes
        if self._configuration.has_read_all:
            offset_minutes = assembler.names.utc_offset_minutes
        elif offset_minutes is None:
            offset_minutes = computer_offset_minutes(reading.time_ms)
        self._origin = ReadingOrigin(name or self._name, utc_offset_minutes=offset_minutes)
        self._has_full_reading = True
        if self._configuration.has_read_all:
            return
        if self._standalone.name:
            self._deliver(outline_of_host(reading, self._origin, assembler.identity, self._standalone.domain))
        else:
            self._deliver(outline_of(reading, self._origin, assembler.identity, assembler.role_names))

    def _can_open_host(self, reading: LightReading) -> bool:
        """No role tells of a host's VMs, so without their list it would look empty."""
        return self._is_host_confirmed and all(node.silence is None for node in reading.nodes)

    @property
    def _is_host_confirmed(self) -> bool:
        return not self._standalone.has_cluster_service or self._rounds.assembler.names.is_standalone

    def _on_collector_error(self, error: InventoryError) -> None:
        trouble = troubles.trouble_of(error, TroubleKind.FULL_READING, self._standalone.target)
        if not self._is_host_confirmed and trouble.kind is not TroubleKind.DENIED:
            # This may be a node whose Cluster service was disabled by hand.
            trouble = troubles.connecting_trouble(self._name, self._standalone.cluster_failure, ReadTarget.CLUSTER)
        if trouble.kind is TroubleKind.DENIED and self._has_full_reading:
            self._is_collector_refused = True
            self._deliver_refusal()
            trouble = replace(trouble, sentence=_SETTINGS_REFUSED)
        if self._has_full_reading:
            trouble = replace(trouble, kind=TroubleKind.FULL_READING)
        self._report(trouble)
