"""A simulation behind Watch-HvguiCluster.ps1 and a PowerShellSource, stepped by hand.

    with contextlib.closing(RealScript(tmp_path)) as script:
        cluster = ScriptedCluster(SimulatedCluster(small_record()), script)
        cluster.start()                       # or give `cluster.source` to a FollowedSession, and start that
        cluster.simulated.apply(LiveMigrate(vm, node))   # DrainNode, CrashNode; `cluster.simulated.silence("HV02")`
        reading = cluster.read()              # lets time pass until the next light reading

`RealScript` runs the script in PowerShell on the mocks in mock_modules. `ImitatedScript` writes the same
lines without a process, for tests that take hundreds of readings. Neither contacts another computer.
"""

import json
import queue
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple, Protocol

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.building.samples import (
    NetworkTable,
    NodeTable,
    SampleDefinition,
    SanTable,
    VmTable,
    VolumeTable,
    build_sample,
)
from hvgui.exchange.inventory.collector import CollectorOptions, CollectorStep, OnCollectorStep
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.source import ConnectionTrouble, SourceMessage
from hvgui.real_cluster.powershell.protocol import ScriptQuestion
from hvgui.real_cluster.powershell.script_process import SCRIPT_NAME, OnOutput, ScriptProcess
from hvgui.real_cluster.powershell.source import PowerShellSource
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.shipped import shipped_file
from tests.harness.inventories.collector_runs import QUIET
from tests.harness.powershell.program import command_with
from tests.harness.real_cluster.simulated_wmi import SimulatedWmi, Table

SCRIPT = shipped_file(f"collector/{SCRIPT_NAME}")
Tables = Callable[[str, str], Table]
"""Returns what a computer answers about a class."""


def small_record() -> ClusterRecord:
    """Return three nodes with three VMs each, whose names are in several scripts."""
    nodes = ("HV01", "HV02", "HV03")
    vms = (
        VmTable("Büro (alt) ", "web server", "HV01", "8 GB", 2, "Volume1", dynamic_maximum="12 GB", count=3),
        VmTable("東京", "database server", "HV02", "16 GB", 4, "Volume2", data_disk="100 GB", count=3),
        VmTable("Сервер", "file server", "HV03", "4 GB", 2, "Volume1", count=2),
        VmTable("TEST", "test server", "HV03", "4 GB", 2, "Volume2", state=VmState.OFF),
    )
    definition = SampleDefinition(
        title="Scripted cluster",
        description="",
        order=0,
        cluster="PRACTICE",
        domain="practice.example",
        profile="2022",
        node=tuple(
            NodeTable(name, f"10.0.0.{21 + row}", "256 GB", "2 x xeon-gold-6326", "8 GB")
            for row, name in enumerate(nodes)
        ),
        network=(NetworkTable("Client", "10.0.0.0/24", gateway=True, speed="10 Gbit/s"),),
        san=SanTable("SAN1", "1.6 GB/s", 120_000, "0.4 ms"),
        volume=(VolumeTable("Volume1", "4 TB", "HV01"), VolumeTable("Volume2", "4 TB", "HV02")),
        witness=True,
        vm=vms,
    )
    return build_sample(definition, 1)


class Query(NamedTuple):
    """An entry of the script's table of queries."""

    name: str
    namespace: str
    wmi_class: str
    columns: list[str]
    where: str
    is_needed: bool
    only_for: str


def _queries(text: str) -> Iterator[Query]:
    for entry in re.findall(r"@\{(.*?)\}", text, re.DOTALL):
        fields = dict(re.findall(r"(\w+) = '([^']*)'", entry))
        wmi_class = fields.get("Class") or {"Blackouts": "Log", "Logs": "Events"}[fields["Name"]]
        place = fields["Name"], fields.get("Namespace", ""), wmi_class
        columns = fields["Columns"].split(", ")
        yield Query(*place, columns, fields.get("Filter", ""), "IsNeeded = $true" in entry, fields.get("For", ""))


EVERY_QUERY = {
    part: list(_queries(text))
    for part, text in re.findall(r"(?ms)^    (\w+) = @\($(.*?)^    \)", SCRIPT.read_text(encoding="ascii"))
}
QUERIES = {part: [query for query in queries if query.only_for != "host"] for part, queries in EVERY_QUERY.items()}
"""Those that a cluster is asked."""


def queries_for(question: ScriptQuestion) -> list[Query]:
    """Return the queries that the script sends for a question."""
    if question.standalone:
        return [query for query in EVERY_QUERY[question.part.value] if query.only_for != "cluster"]
    return QUERIES[question.part.value]


class Script(Protocol):
    """Answers questions from tables."""

    def answers(self, questions: list[ScriptQuestion], tables: Tables) -> list[bytes]:
        """Return a line for each question, in their order."""


class ImitatedScript:
    """Writes the lines that the script would. A test compares the two."""

    def answers(self, questions: list[ScriptQuestion], tables: Tables) -> list[bytes]:
        """See Script.answers."""
        return [json.dumps(_imitated(one, tables), separators=(",", ":")).encode() + b"\n" for one in questions]


def _imitated(question: ScriptQuestion, tables: Tables) -> dict[str, Any]:
    rows, failures = {}, {}
    for query in queries_for(question):
        table = tables(question.computer, query.wmi_class)
        if isinstance(table, list) and query.name == "Logs":
            rows[query.name] = [_log_after(question.after, log) for log in table]
            continue
        if isinstance(table, list):
            rows[query.name] = [
                {name: _plain(row[name]) for name in query.columns if row.get(name) is not None} for row in table
            ]
            continue
        failures[query.name] = table
        if query.is_needed or table.get("category") == "ConnectionError":
            break
    return {"ask": question.ask, "rows": rows, "failures": failures, "took": dict.fromkeys((*rows, *failures), 20)}


def _log_after(marks: str, log: dict[str, Any]) -> dict[str, Any]:
    mark = re.search(rf"{log['LogName']},(\d+),(\d+)", marks)
    if mark is None:
        return log
    events = [event for event in log["Events"] if event["RecordId"] > int(mark[1])]
    return log | {"CompleteFrom": f"/Date({mark[2]})/", "Events": events}


def _plain(value: Any) -> Any:
    if isinstance(value, list):
        return " ".join(value)
    return value


def mock_powershell(folder: Path) -> list[str]:
    """Return the command of a PowerShell whose CIM cmdlets answer from the files in a folder."""
    modules = Path(__file__).with_name("mock_modules")
    variables = QUIET | {"PSModulePath": str(modules), "HVGUI_MOCKS": str(folder), "TZ": "Asia/Kolkata"}
    return command_with(variables)


class RealScript:
    """The real script in PowerShell. Several tests can share one."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._output: queue.SimpleQueue[bytes | int] = queue.SimpleQueue()
        self.process = ScriptProcess(mock_powershell(folder), self._output.put)

    def close(self) -> None:
        """End the PowerShell."""
        self.process.close()

    def write_tables(self, question: ScriptQuestion, tables: Tables) -> None:
        """Write the files from which the mocks answer a question."""
        for query in queries_for(question):
            text = json.dumps(tables(question.computer, query.wmi_class))
            (self.folder / f"{question.computer} {query.wmi_class}.json").write_text(text, encoding="ascii")

    def next_line(self) -> bytes:
        """Wait for the script's next line."""
        line = self._output.get(timeout=120)
        assert isinstance(line, bytes), f"PowerShell has exited with code {line}."
        assert line.startswith(b'{"ask":'), line
        return line

    def answers(self, questions: list[ScriptQuestion], tables: Tables) -> list[bytes]:
        """See Script.answers. One at a time, they need few of PowerShell's threads, which are slow to start."""
        lines = []
        for question in questions:
            self.write_tables(question, tables)
            self.process.send(question)
            lines.append(self.next_line())
        return lines


class ScriptedCluster:
    """Stands between a source and its script, so a test decides when answers arrive."""

    def __init__(self, simulated: SimulatedCluster, script: Script | None = None, name: str = "") -> None:
        self.simulated, self.wmi = simulated, SimulatedWmi(simulated)
        self.source = _WatchedSource(self, name or simulated.world.cluster.record().name.lower())
        self.messages: list[SourceMessage] = []
        self.asked: list[tuple[int, ScriptQuestion]] = []
        """Every question with its moment."""
        self.collected: list[tuple[int, str, CollectorOptions]] = []
        self.started_ms: list[int] = []
        """When each script was started."""
        self.delay_ms: Callable[[ScriptQuestion], float] = lambda _: 0
        """How long an answer takes. With infinity, it's lost."""
        self.garble: Callable[[ScriptQuestion, bytes], bytes] = lambda _, line: line
        self.output: OnOutput = lambda _: None
        """Passes a line or an exit code to the source, as its present script would."""
        self._script = script or ImitatedScript()
        self._unanswered: list[ScriptQuestion] = []
        self._under_way: list[tuple[float, bytes]] = []

    @property
    def readings(self) -> list[LightReading]:
        """Return the light readings so far."""
        return [message for message in self.messages if isinstance(message, LightReading)]

    @property
    def troubles(self) -> list[ConnectionTrouble]:
        """Return the troubles so far."""
        return [message for message in self.messages if isinstance(message, ConnectionTrouble)]

    def start(self) -> LightReading:
        """Start the source without a session, and return its first light reading."""
        self.source.start(lambda _: None)
        return self.read()

    def read(self) -> LightReading:
        """Let time pass until the next light reading."""
        count = len(self.readings)
        for _ in range(300):
            self.pass_seconds(1)
            if len(self.readings) > count:
                return self.readings[-1]
        raise AssertionError(f"No reading has come: {self.troubles}")

    def pass_seconds(self, seconds: int) -> None:
        """Let the simulation run, and the source work once a second."""
        for _ in range(seconds):
            self.simulated.advance(1)
            self._work()

    def jump_clock(self, jump_ms: int) -> None:
        """Move the clock without the source working, as when this computer sleeps."""
        self.simulated.set_clock(self.simulated.now_ms + jump_ms)
        self._under_way = [(due_ms + jump_ms, line) for due_ms, line in self._under_way]

    def _work(self) -> None:
        now_ms, is_refreshed = self.simulated.now_ms, False
        while True:
            count = len(self.messages)
            arrived = [line for due_ms, line in self._under_way if due_ms <= now_ms]
            self._under_way = [entry for entry in self._under_way if entry[0] > now_ms]
            for line in arrived:
                self.output(line)
            self.source.work()
            questions, self._unanswered = self._unanswered, []
            if not questions and count == len(self.messages):
                return
            if questions and not is_refreshed:
                self.wmi.refresh()
                is_refreshed = True
            for question, line in zip(questions, self._script.answers(questions, self.wmi.table), strict=True):
                self._under_way.append((now_ms + self.delay_ms(question), self.garble(question, line)))

    # What the source calls

    def start_script(self, output: OnOutput) -> ScriptedCluster:
        """Mock a new process."""
        self.output = output
        self.started_ms.append(self.simulated.now_ms)
        return self

    def send(self, question: ScriptQuestion) -> None:
        """See RunningScript.send."""
        self.asked.append((self.simulated.now_ms, question))
        self._unanswered.append(question)

    def close(self) -> None:
        """See RunningScript.close."""
        self._unanswered, self._under_way = [], []

    def collect(self, host: str, options: CollectorOptions, told: OnCollectorStep) -> bytes:
        """Mock the collector."""
        self.collected.append((self.simulated.now_ms, host, options))
        told(CollectorStep(1, 4, "HV01 (1 of 4): 12 VMs"))
        inventory = self.simulated.full_reading().inventory
        if options.only_vms:
            return _only_vms(inventory, options.only_node, options.only_vms)
        return inventory


def _only_vms(inventory: bytes, node: str, ids: tuple[str, ...]) -> bytes:
    """Return what the collector writes with -OnlyVms."""
    whole = json.loads(inventory)
    part = {name: whole[name] for name in ("format", "version", "collected")}
    part["vms"] = [vm for vm in whole["vms"] if vm["Id"].lower() in ids and vm["ComputerName"] == node]
    part["resources"] = [resource for resource in whole["resources"] if resource.get("VmId", "").lower() in ids]
    roles = {resource["OwnerGroup"] for resource in part["resources"]}
    part["groups"] = [group for group in whole["groups"] if group["Name"] in roles]
    return json.dumps(part).encode()


class _WatchedSource(PowerShellSource):
    """Also keeps its messages in the cluster's list, whoever starts it."""

    def __init__(self, cluster: ScriptedCluster, name: str) -> None:
        super().__init__(
            name,
            start_script=lambda output: cluster.start_script(output),
            collector=lambda *arguments: cluster.collect(*arguments),
            clock=lambda: cluster.simulated.now_ms,
            is_stepped=True,
        )
        self._cluster = cluster

    def start(self, deliver: Callable[[SourceMessage], None]) -> None:
        def keep_and_deliver(message: SourceMessage) -> None:
            self._cluster.messages.append(message)
            deliver(message)

        super().start(keep_and_deliver)


class AsSteppedSource:
    """The PowerShellSource, which makes its next reading when the story asks for one."""

    def __init__(self, scripted: ScriptedCluster) -> None:
        self._scripted, self.simulated = scripted, scripted.simulated
        # A protocol's `isinstance` doesn't ask `__getattr__`.
        for name, member in vars(PowerShellSource).items():
            if callable(member) and not hasattr(AsSteppedSource, name):
                setattr(self, name, getattr(scripted.source, name))

    def __getattr__(self, name: str) -> object:
        return getattr(self._scripted.source, name)

    def start(self, deliver: Callable[[SourceMessage], None]) -> None:
        self._scripted.source.start(deliver)
        try:
            self._scripted.read()
        except AssertionError:
            # A source that gives up says why, and makes no reading.
            if not any(trouble.is_final for trouble in self._scripted.troubles):
                raise

    def read(self, seconds: float) -> None:
        self.simulated.advance(seconds)
        self._scripted.read()
