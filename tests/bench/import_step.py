"""How many remote operations the real step that imports a VM takes: `python tests/bench/import_step.py`.

The cluster has 16 nodes and 500 VMs. The exit code is 1 if the step takes more than 100, or doesn't finish.
"""

import sys
import tempfile
from contextlib import closing
from pathlib import Path

from tests.bench.measuring import say, sized
from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.real_cluster.counted_import import run_import

NODES, VMS = sized((16, 500), (2, 4))
MAX_OPERATIONS = 100


def main() -> int:
    """Count, and return the exit code."""
    if not PWSH:
        say("No operations were counted, because there is no PowerShell here.")
        return 0
    with tempfile.TemporaryDirectory() as folder, closing(MockCluster(Path(folder))) as mocks:
        output, operations = run_import(mocks, NODES, VMS)
    if "hvgui-step finished" not in output:
        say(output)
        return 1
    say(f"an import with {NODES} nodes and {VMS} VMs: {operations} operations")
    return int(operations > MAX_OPERATIONS)


if __name__ == "__main__":
    sys.exit(main())
