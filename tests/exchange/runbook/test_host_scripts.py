"""Whatever can be asked of a host without a cluster is copied without a cluster's cmdlets, and without WinRM."""

import re

import pytest

from hvgui.cluster.cluster import Cluster
from tests.harness.inventories.one_host import host_record
from tests.harness.request_cases.every_request import ONE_OF_EACH
from tests.harness.runbooks.pasted_text import copied, step_lines

_NEEDS_WINRM = re.compile(r"(Get-CimInstance|Invoke-Command) (?!@query|-ComputerName \$ComputerName )")
"""Only the two functions of host.ps1 may call these, and do so for another computer."""


@pytest.mark.thorough
def test_no_request_of_a_host_needs_a_cluster_or_winrm():
    host = Cluster(host_record())
    texts = {type(request).__name__: copied(host, request) for request in ONE_OF_EACH if not request.refusals(host)}
    assert len(texts) > 20
    assert [name for name, text in texts.items() if "FailoverClusters" in text or _NEEDS_WINRM.search(text)] == []
    assert [name for name, text in texts.items() if "drain" in "".join(step_lines(text)).lower()] == []
