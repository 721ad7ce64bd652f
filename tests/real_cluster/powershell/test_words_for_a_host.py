"""Whichever query fails, and however, a host isn't advised as a cluster, and this computer needs no network.

`tests/requests/checks/test_words_on_a_host.py` does the same for requests.
"""

import contextlib
import re
from math import inf

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.releases.profiles import in_terms_of
from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget
from hvgui.cluster.rules.versions import platform_product
from hvgui.cluster.values.error_rows import FailureCause
from hvgui.exchange.inventory.collector import ReadingObstacle, obstacle_error
from hvgui.exchange.recording.source import AccessRefusal, ConnectionTrouble
from hvgui.real_cluster.checking.query_checks import query_check
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.powershell.protocol import Answer
from hvgui.real_cluster.powershell.query_failures import failure_for
from hvgui.real_cluster.powershell.source import HANG_MS
from hvgui.real_cluster.powershell.watch_queries import HOST_QUERIES
from tests.harness.real_cluster.scripted_cluster import EVERY_QUERY, ScriptedCluster
from tests.harness.real_cluster.scripted_host import scripted_host
from tests.harness.runbooks.host_cases import HOST_CASES

OF_A_CLUSTER = r"\bnodes?\b|\bcluster|shared volume|netonly"
OF_THE_NETWORK = r"5985|\b135\b|PSRemoting|WinRM|Remote Management|firewall|TrustedHosts|sign-ins|another computer"
NAMES = {"localhost": f"{OF_A_CLUSTER}|{OF_THE_NETWORK}", "desk1": OF_A_CLUSTER}
"""The words that don't apply, by the name that the user has entered."""
ERRORS = ("80041003", "80070005", "803381B9", "803380E4", "80338012", "80338029", "80338047", "80041010", "80041017")
CLASSES = sorted({query.wmi_class for part in EVERY_QUERY.values() for query in part if query.only_for != "cluster"})


@pytest.fixture(autouse=True)
def _on_another_computer(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COMPUTERNAME", "ADMIN1")


def wrong_sentences(host: ScriptedCluster, name: str) -> list[str]:
    """Return what the source has said so far in words that don't apply."""
    said = [message.sentence for message in host.messages if isinstance(message, ConnectionTrouble | AccessRefusal)]
    said += [query.sentence for reading in host.readings for query in reading.unanswered]
    return sorted({sentence for sentence in said if re.search(NAMES[name], sentence, re.IGNORECASE)})


def started(host: ScriptedCluster, seconds: int = 8) -> ScriptedCluster:
    host.source.start(lambda _: None)
    host.source.read_logs_after(())
    host.pass_seconds(seconds)
    return host


@pytest.mark.slow(but=["localhost-80041003"])
@pytest.mark.parametrize("error", [*ERRORS, "80041001"])
@pytest.mark.parametrize("name", NAMES)
def test_failed_query_is_told_in_the_words_of_a_host(name: str, error: str) -> None:
    failure = {"id": f"HRESULT 0x{error}"}
    for wmi_class in ("Win32_Service", "Msvm_SummaryInformation", "Events"):
        assert wrong_sentences(started(scripted_host(name, **{wmi_class: failure})), name) == [], wmi_class


@pytest.mark.slow
@pytest.mark.parametrize("error", [*ERRORS, "80041001"])
@pytest.mark.parametrize("name", NAMES)
def test_queries_that_begin_to_fail_are_told_in_the_words_of_a_host(name: str, error: str) -> None:
    host = started(scripted_host(name))
    needed = ["Msvm_SummaryInformation", "Win32_Service"]
    for classes in ([one for one in CLASSES if one not in needed], needed[:1], needed):
        host.tables |= {wmi_class: {"id": f"HRESULT 0x{error}"} for wmi_class in classes}
        host.pass_seconds(20)
    assert host.troubles or any(isinstance(message, AccessRefusal) for message in host.messages)
    assert wrong_sentences(host, name) == []


@pytest.mark.parametrize("error", ERRORS[:-2])
def test_this_computer_that_fails_the_first_question_needs_no_network(error: str) -> None:
    failure = {"id": f"HRESULT 0x{error}"}
    host = started(scripted_host("localhost", MSCluster_Node=failure, Win32_Service=failure), 2)
    assert len(host.troubles) == 1
    assert wrong_sentences(host, "localhost") == []


@pytest.mark.parametrize("name", ["localhost", "127.0.0.1", "desk1", "Desk1.site.invalid"])
def test_this_computer_that_hangs_needs_no_network(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COMPUTERNAME", "DESK1")
    host = scripted_host(name)
    host.delay_ms = lambda _: inf
    assert len(started(host, HANG_MS // 1000 + 5).troubles) == 1
    assert wrong_sentences(host, "localhost") == []


@pytest.mark.parametrize("obstacle", [ReadingObstacle.DENIED, ReadingObstacle.NOT_FOUND])
@pytest.mark.parametrize("name", NAMES)
def test_failed_collector_is_told_in_the_words_of_a_host(name: str, obstacle: ReadingObstacle) -> None:
    def collect(*_: object) -> bytes:
        raise obstacle_error(name, obstacle)

    host = scripted_host(name)
    host.collect = collect
    assert started(host).troubles
    assert wrong_sentences(host, name) == []


@pytest.mark.parametrize(("name", "target"), [("localhost", ReadTarget.THIS_COMPUTER), ("desk1", ReadTarget.HOST)])
def test_connection_check_speaks_of_a_host(name: str, target: ReadTarget) -> None:
    for query in HOST_QUERIES:
        for cause in set(FailureCause) - {FailureCause.JOINED_CLUSTER}:
            check = query_check("DESK1", query, Answer(0, failures={query: failure_for(cause)}), target)
            assert not re.search(NAMES[name], f"{check.result} {check.missing} {check.remedy}", re.IGNORECASE)


@pytest.mark.parametrize(
    ("tables", "product"),
    [({}, "Windows 11"), ({"Win32_OperatingSystem": {"id": "HRESULT 0x80041001"}}, "Windows, release not read")],
)
def test_first_poll_is_neither_an_old_server_nor_a_cluster(tmp_path, tables, product: str) -> None:
    host = scripted_host(**tables)
    host.source._configuration.begin_what_is_due = lambda _: None
    with contextlib.closing(FollowedSession(host.source, tmp_path / "host.hvrec")) as session:
        session.work()
        host.read()
        session.work()
        cluster = Cluster(session.follower.last.record)
    assert cluster.gaps.is_partial
    assert platform_product(cluster) == product
    assert in_terms_of(cluster.profile, "snapshot") == "checkpoint"
    assert [vm.highly_available for vm in cluster.vms.values()] == [False] * 3
    problems = [problem for case in HOST_CASES for problem in case.request.check(cluster)]
    # The cases have a fourth VM, which this host lacks.
    sentences = {str(problem) for problem in problems if problem.code != "no-such-vm"}
    assert [sentence for sentence in sentences if re.search(f"{OF_A_CLUSTER}|snapshot|2008", sentence, re.I)] == []
