"""Every command, report and request either answers for a standalone host in its terms, or says that it needs a cluster.

The commands and the requests come from their catalogues, so a new one is tried, or asks for an entry here.
"""

import json
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import msgspec
import pytest

from hvgui import Lab
from hvgui.cli import main
from hvgui.cli.arguments import COMMANDS
from hvgui.lab.messages.errors import NoClusterError
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.problems import blockers
from hvgui.simulation.errors import WrongRequestError
from hvgui.simulation.named_requests import requests_named
from tests.harness.answers.checklists import what_was_checked
from tests.harness.inventories.one_host import desktop, half_read, host_file, server

Json = dict[str, Any]
CLUSTER_WORDS = re.compile(r"quorum|witness|\bN-1\b|drain|fails? over|failover|other nodes?\b", re.IGNORECASE)
HOSTS: dict[str, Callable[[], Json]] = {"server": server, "half read": lambda: half_read(server()), "desktop": desktop}

NEED_A_CLUSTER = ("validate", "whatif", "balance", "maintenance")
READ_NO_LAB = ("compare-measured", "new", "vhd", "collect", "follow", "report")
"""The last two have tests of their own, with mocks for Windows."""
# Each command finds what the earlier ones have left.
SESSION = (
    "inventory host.json -o host.hvlab",
    "readings host.hvlab",
    "health host.hvlab --html health.html",
    "capacity host.hvlab --growth 20 --html capacity.html",
    "export host.hvlab TEST1 --into . --configuration-only",
    "import TEST1 host.hvlab",
    "ask host.hvlab start vm=TEST1",
    "runbook host.hvlab -o runbook.ps1",
    "ask host.hvlab crash-node node={host}",
    "health host.hvlab --html down.html",
    "incidents host.hvlab --html incidents.html",
    "verify host.hvlab",
    "rehearse scenario.toml",
)
SCENARIO = """
inventory = "host.json"
[[request]]
do = "start"
vm = "TEST1"
"""
VALUES: dict[str, Json] = {
    "add-disks": {"disks": [{"kind": "dynamic", "name": "more", "size": "50 GB", "node": "{host}"}]},
    "add-node-memory": {"memory": "256 GB"},
    "add-switch": {"name": "Inner", "kind": "private"},
    "clone-vm": {"name": "TWIN"},
    "expand-disk": {"slot": "SCSI 0:0", "size": "200 GB"},
    "install-updates": {"updates": ["KB5046615"]},
    "move-storage": {"to": "{host}", "folder": r"D:\Other"},
    "new-vm": {"name": "NEW", "size": 0},
    "record-export": {"folder": "exports"},
    "remove-disk": {"slot": "SCSI 0:0"},
    "remove-switch": {"switch": "{switch}"},
    "rename-vm": {"name": "STORE"},
    "resize-vm": {"memory": "7 GB"},
    "restart-with-memory": {"memory": {"startup": "4 GB"}},
    "set-dvd-drive": {"path": r"D:\setup.iso"},
    "set-memory": {"memory": {"startup": "6 GB"}},
    "set-node-memory": {"memory": "256 GB"},
    "set-processors": {"vcpus": 3},
    "set-switch": {"switch": "{switch}", "kind": "private"},
}


def cluster_words_in(text: str) -> list[str]:
    return [line.strip() for line in text.splitlines() if CLUSTER_WORDS.search(line)]


def test_every_command_is_tried() -> None:
    assert {*(line.split()[0] for line in SESSION), *NEED_A_CLUSTER, *READ_NO_LAB} == set(COMMANDS)


@pytest.mark.parametrize("command", [*NEED_A_CLUSTER, "maintenance --last-night", "capacity --spare site"])
def test_command_of_a_cluster_says_that_it_needs_one(
    command: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main([*command.split(), str(host_file(tmp_path))]) == 2
    printed = capsys.readouterr()
    assert not printed.out
    assert printed.err.endswith(" needs a cluster, and MILL-HV1 is a standalone host.\n")


def test_python_refuses_the_questions_of_a_cluster(tmp_path: Path) -> None:
    lab = Lab.inventory(host_file(tmp_path))
    for question in (lab.validate, lab.what_if, lab.balance, lab.plan_maintenance, lab.compare_last_night):
        with pytest.raises(NoClusterError):
            question()
    with pytest.raises(WrongRequestError, match="needs a cluster"):
        lab.ask("live-migrate", vm="SQL1")  # No target would help.


@pytest.mark.slow
@pytest.mark.parametrize("host", HOSTS)
def test_commands_and_their_reports_have_no_word_of_clusters(
    host: str, tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    inventory = HOSTS[host]()
    host_file(tmp_path, inventory)
    (tmp_path / "scenario.toml").write_text(SCENARIO, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    for line in SESSION:
        code = main(line.format(host=inventory["hosts"][0]["ComputerName"]).split())
        printed = capsys.readouterr()
        assert code in (0, 1), f"{line}: {printed.err}"
        assert cluster_words_in(printed.out + printed.err) == [], line
    reports = sorted(tmp_path.glob("*.html"))
    assert len(reports) == 5
    for report in reports:
        assert cluster_words_in(report.read_text(encoding="utf-8")) == [], report.name


def texts_of_requests(lab: Lab, kind: str) -> Iterator[str]:
    """Yield all that is said about a request for a running VM and for one that is off: before, and after it's made."""
    cluster = lab.world.cluster
    (host,) = lab.nodes
    required = {field.name for field in msgspec.structs.fields(REQUEST_TYPES[kind]) if field.required}
    given = json.dumps(VALUES.get(kind, {})).replace("{host}", host.name).replace("{switch}", lab.switches[0].name)
    for vm in (lab.vms[0].name, "TEST1") if "vm" in required else ("",):
        values = {key: name for key, name in (("vm", vm), ("node", host.name)) if key in required} | json.loads(given)
        try:
            (request,) = requests_named(cluster, kind, values)
        except WrongRequestError:
            continue
        problems = request.check(cluster)
        yield from map(str, problems)
        yield from what_was_checked(cluster, request, problems).lines
        if blockers(problems):
            continue
        yield repr(lab.forecast(request))
        yield request.powershell(cluster)
        after = lab.fork()
        after.ask(request)
        after.run(minutes=2)
        yield from (event.message for event in after.events)
        yield repr(after.assess())
        assert not any(vm.highly_available for vm in after.vms), kind


@pytest.mark.slow
@pytest.mark.parametrize("host", ["server", "half read"])
def test_requests_have_no_word_of_clusters(host: str, tmp_path: Path) -> None:
    lab = Lab.inventory(host_file(tmp_path, HOSTS[host]()))
    kinds = [name for name, kind in REQUEST_TYPES.items() if not kind.needs_cluster and "cancel" not in name]
    texts = {kind: "\n".join(texts_of_requests(lab, kind)) for kind in kinds}
    assert [kind for kind in (*VALUES, "start", "shut-down-node", "crash-node") if not texts[kind]] == []
    assert {kind: found for kind, text in texts.items() if (found := cluster_words_in(text))} == {}


@pytest.mark.slow
def test_vm_that_was_clustered_is_imported_without_a_role(tmp_path: Path) -> None:
    source, host = tmp_path / "source.hvlab", tmp_path / "host.hvlab"
    cluster = Lab.new(nodes=2, vms=1)
    (vm,) = cluster.vms
    cluster.save(source)
    Lab.inventory(host_file(tmp_path)).save(host)
    assert main(["export", str(source), vm.name, "--into", str(tmp_path), "--configuration-only"]) == 0
    assert main(["import", str(tmp_path / vm.name), str(host)]) == 0
    assert vm.highly_available
    assert not Lab.open(host).vms[vm.name].highly_available
