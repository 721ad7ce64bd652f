"""How long an RVTools export of 64 hosts and 8,000 VMs takes, and how much memory. Run by hand:
`python tests/bench/table_speed.py`. Aims: less than 5 s of processor time, and less than 500 MB.
"""

import resource
import sys
import tempfile
import time
from pathlib import Path

from hvgui.exchange.tables.opening import open_table
from hvgui.exchange.tables.sized_lab import build_sized_lab
from hvgui.exchange.tables.sizing import calculate_sizing
from hvgui.exchange.tables.sizing_plan import SizingPlan
from tests.bench.measuring import sized
from tests.harness.files.rvtools_export import rvtools_sheets
from tests.harness.files.workbook_writing import write_workbook


def say(what: str, began: float) -> None:
    """A line with the processor time since then, and the most memory so far."""
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss // 1024
    sys.stdout.write(f"{what:<28} {time.process_time() - began:5.2f} s, {peak:,} MB at most\n")


def main() -> None:
    """Writes the export, reads it, works the plan out, makes the cluster."""
    with tempfile.TemporaryDirectory() as folder:
        path = write_workbook(Path(folder) / "export.xlsx", rvtools_sheets(*sized((8_000, 64), (20, 2)), wide=True))
        began = time.process_time()
        listed = open_table(path).machines
        assert listed is not None
        say("read", began)
        plan = SizingPlan(vcpus_per_core=0)
        sizing = calculate_sizing(listed, plan)
        say("with the answer", began)
        record = build_sized_lab(listed, plan, sizing).record
        say(f"with the lab of {len(record.vms):,} VMs", began)


if __name__ == "__main__":
    main()
