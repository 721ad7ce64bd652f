"""The practice cluster on one morning after another, with `hvgui report` run on it."""

import json
import math
from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cli import main, terminal
from hvgui.cli.commands import report
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.recording.samples import DAY_MS
from hvgui.exchange.recording.source import ConnectionTrouble, SourceMessage, TroubleKind
from hvgui.real_cluster.practice.practice import SimulatedCluster, practice_record
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from tests.harness.real_cluster.stepped_source import SteppedSource

NO_ANSWER = "PRACTICE doesn't answer. Check the network."


def few_vms(count: int = 8) -> ClusterRecord:
    """Return the practice cluster with fewer VMs, so that Health is quick."""
    record = practice_record()
    return replace(record, vms=record.vms[:count])


class LoggedSource(SteppedSource):
    """Also delivers the logs, and gives up like a real source if nothing answers."""

    has_logs = True

    def start(self, deliver: Callable[[SourceMessage], None]) -> None:
        if self.simulated.cluster_answers:
            super().start(deliver)
        else:
            deliver(ConnectionTrouble(TroubleKind.NOT_FOUND, NO_ANSWER, is_final=True))

    def deliver(self, message: SourceMessage) -> None:
        super().deliver(message)
        if self.has_logs:
            super().deliver(self.simulated.log_reading())


class Mornings:
    def __init__(
        self, folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], record: ClusterRecord
    ) -> None:
        self.simulated = SimulatedCluster(record)
        self.recording = folder / "office.hvrec"
        self.addresses = folder / "addresses.txt"
        self.sources: list[SteppedSource] = []
        self.make_source: Callable[[], SteppedSource] = lambda: LoggedSource(self.simulated)
        self.errors = ""
        self._morning_ms = self.simulated.now_ms
        self._capsys = capsys
        monkeypatch.setattr(terminal, "_PROGRESS_INTERVAL_SECONDS", math.inf)
        monkeypatch.setattr(report, "RETRY_SECONDS", ())
        monkeypatch.setattr(report, "source_of", self._new_source)

    def _new_source(self, _name: str | None) -> SteppedSource:
        self.sources.append(self.make_source())
        return self.sources[-1]

    def next_morning(self) -> None:
        self._morning_ms += DAY_MS
        self.simulated.set_clock(self._morning_ms)

    def crash(self, node: int, *, comes_back: bool = True) -> int:
        """Let a node fail in the coming night, and return how many VMs it had."""
        simulated = self.simulated
        simulated.set_clock(self._morning_ms + DAY_MS * 3 // 4)
        vm_count = sum(vm.owner == node and vm.is_running for vm in simulated.world.cluster.vms.values())
        simulated.apply(CrashNode(node))
        simulated.advance(600)
        if comes_back:
            simulated.apply(PowerOnNode(node))
            simulated.advance(600)
        return vm_count

    def run(self, *options: object) -> tuple[int, str]:
        code = main(["report", "PRACTICE", "--record", str(self.recording), *map(str, options)])
        output, self.errors = self._capsys.readouterr()
        return code, output

    def report(self, *options: object, code: int = 0) -> dict:
        real_code, output = self.run("--json", *options)
        assert real_code == code, self.errors
        return json.loads(output)
