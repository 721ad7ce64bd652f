"""Requests that leave a choice open, or give an odd size, are carried out with a warning."""

import json
from pathlib import Path
from typing import Any

import msgspec
import pytest

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.values.units import MIB
from hvgui.lab.running import inbox, present
from hvgui.requests.catalogue import AnyRequest
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.simulation.named_requests import requests_named

ORIGINAL = "WEB0001"
ROUNDED_BYTES = 1332 * MIB
"""1.3 GB are 1,331.2 MB."""


@pytest.fixture
def lab() -> Lab:
    return Lab.new(nodes=3, vms=6)


def is_connected(lab: Lab, name: str) -> bool:
    return all(adapter.network is not None for adapter in lab.vms[name].adapters)


def test_copy_without_a_choice_is_connected_with_a_warning(lab: Lab) -> None:
    (request,) = requests_named(lab.world.cluster, "clone-vm", {"vm": ORIGINAL, "name": "COPY"})
    assert "not-generalised" in [problem.code for problem in request.check(lab.world.cluster)]
    assert "Connect-VMNetworkAdapter" not in request.statements(lab.world.cluster)
    lab.clone(ORIGINAL, "COPY")
    lab.run_until_idle()
    assert is_connected(lab, "COPY")


@pytest.mark.parametrize(
    ("stored", "expected"),
    [({}, True), ({"connect_anyway": False}, False), ({"connect_anyway": True}, True)],
    ids=["0.5", "0.6 by default", "0.6 on request"],
)
def test_stored_copy_keeps_the_meaning_of_its_release(lab: Lab, stored: dict[str, bool], expected: bool) -> None:
    request = CloneVm(lab.vms[ORIGINAL].id, "COPY", "00000000-0000-0000-0000-00000000000c")
    fields = msgspec.to_builtins(request)
    del fields["connect_anyway"]
    lab.ask(msgspec.msgpack.decode(msgspec.msgpack.encode(fields | stored), type=AnyRequest))
    lab.run_until_idle()
    assert is_connected(lab, "COPY") is expected


@pytest.mark.slow
@pytest.mark.parametrize(
    ("flags", "in_lab", "in_runbook"),
    [((), True, False), (("--disconnected",), False, False), (("--connect-anyway",), True, True)],
)
def test_import_command_connects_the_copy(
    lab: Lab, flags: tuple[str, ...], in_lab: bool, in_runbook: bool, tmp_path: Path
) -> None:
    path = tmp_path / "lab.hvlab"
    lab.save(path)
    assert main(["export", str(path), ORIGINAL, "--into", str(tmp_path), "--dynamic-disks"]) == 0
    assert main(["import", str(tmp_path / ORIGINAL), str(path), "--name", "COPY", *flags]) == 0
    assert is_connected(Lab.open(path), "COPY") is in_lab
    assert main(["runbook", str(path), "-o", str(tmp_path / "runbook.ps1")]) == 0
    script = (tmp_path / "runbook.ps1").read_text(encoding="utf-8-sig")
    assert ("Connect-VMNetworkAdapter -SwitchName" in script) is in_runbook


@pytest.mark.parametrize(
    ("name", "values", "is_off"),
    [
        ("set-memory", {"vm": ORIGINAL, "memory": {"startup": "1.3 GB", "dynamic": False}}, True),
        ("set-memory", {"vm": ORIGINAL, "memory": {"startup": "1.3 GB", "minimum": "1.3 GB", "dynamic": True}}, True),
        ("restart-with-memory", {"vm": ORIGINAL, "memory": {"startup": "1.3 GB", "dynamic": False}}, False),
        ("resize-vm", {"vm": ORIGINAL, "memory": "1.3 GB"}, False),
        ("new-vm", {"name": "NEW", "node": "NODE1", "memory": "1.3 GB", "volume": "Volume1"}, False),
    ],
)
def test_odd_size_of_memory_is_rounded_up_with_a_warning(
    lab: Lab, name: str, values: dict[str, Any], is_off: bool
) -> None:
    if is_off:
        lab.ask("turn-off", vm=ORIGINAL)
    cluster = lab.world.cluster
    (request,) = requests_named(cluster, name, values)
    assert any("rounded up to 1,332 MB" in problem.message for problem in request.check(cluster))
    script = request.statements(cluster)
    assert "1332MB" in script or str(ROUNDED_BYTES) in script
    assert "1331MB" not in script
    lab.ask(request)
    lab.run_until_idle()
    assert lab.vms[values.get("name", ORIGINAL)].memory.settings.startup_bytes == ROUNDED_BYTES


def test_rounding_hides_no_refusal(lab: Lab) -> None:
    values = {"name": ORIGINAL, "node": "NODE1", "memory": "1.3 GB", "volume": "Volume1"}
    (request,) = requests_named(lab.world.cluster, "new-vm", values)
    assert [problem.code for problem in request.refusals(lab.world.cluster)] == ["name-taken"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "words",
    [
        ("live-migrate", f"vm={ORIGINAL}", "to=NODE3"),
        ("drain-node", "node=NODE1"),
        ("shut-down", "vm=*"),
        ("clone-vm", f"vm={ORIGINAL}", "name=COPY", "then_start=true"),
    ],
    ids=lambda words: words[0],
)
def test_ask_ends_at_the_same_moment_however_fast_the_computer_is(
    lab: Lab,
    words: tuple[str, ...],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    ends = set()
    for slice_seconds in (0.0, 60.0):
        for module in (inbox, present):
            monkeypatch.setattr(module, "SLICE_SECONDS", slice_seconds + 1e-4)
        path = tmp_path / f"{slice_seconds:.0f}.hvlab"
        lab.save(path)
        assert main(["ask", str(path), *words, "--json"]) == 0
        ends.add(json.loads(capsys.readouterr().out)["at_seconds"])
        assert not Lab.open(path).world.cluster.tasks
    assert len(ends) == 1
    assert ends != {0.0}
