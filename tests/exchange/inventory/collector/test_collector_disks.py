"""The collector adds up the free space of a cluster disk, unless a partition doesn't tell it."""

import re

import pytest

from hvgui.cluster.values.units import MIB
from tests.harness.inventories.collector_runs import COLLECTOR, needs_powershell, run_with

pytestmark = pytest.mark.slow

_TRIAL = """
$Megabyte = 1MB
$Abandoned = @()
function Get-Fields { @{} }
function Get-NameOf { '' }
function Invoke-Question { @{ TotalSize = 50; FreeSpace = 20 }, @{ TotalSize = 9; FreeSpace = $second } }
foreach ($second in 3, 0, $null) {
    '[{0}]' -f (Get-DiskTables @(@{ Name = 'Disk' }) '' @()).FreeSpace
}
"""


@needs_powershell
def test_free_space_of_a_cluster_disk_is_that_of_its_partitions(tmp_path):
    function = re.search(r"(?ms)^function Get-DiskTables .*?^}", COLLECTOR.read_text(encoding="utf-8"))[0]
    script = tmp_path / "disks.ps1"
    script.write_text(function + _TRIAL, encoding="utf-8")
    assert run_with(["-File", str(script)]).stdout.split() == [f"[{23 * MIB}]", f"[{20 * MIB}]", "[]"]
