"""The limits, thresholds and samples that the guide describes in words are those of the program."""

import re

import pytest
from write_reference import GUIDE

from hvgui.cluster.records.balancing import EVERY_SECONDS, LIMITS, BalancerLevel, LoadWatch
from hvgui.cluster.records.past_migrations import WITHIN_QUANTILE
from hvgui.cluster.records.storage_pool import MAX_POOL_NODES, RETIRED_AFTER_SECONDS
from hvgui.cluster.records.windows_events import MAX_MESSAGE_CHARACTERS
from hvgui.cluster.results.maintenance_plan import RUNS
from hvgui.cluster.results.margin_limits import FULL, NEARLY_FULL
from hvgui.cluster.rules.storage.node_drives import SYSTEM_DRIVE_RESERVE_BYTES
from hvgui.cluster.rules.storage.volume_space import CRITICAL_DAYS, WARNING_DAYS
from hvgui.cluster.rules.vms.dynamic_memory import BALLOON_BYTES_PER_SECOND, HOT_ADD_BYTES_PER_SECOND
from hvgui.cluster.values.units import GIB, MIB
from hvgui.engine.procedures.nodes.shutdown import WINDOWS_SECONDS
from hvgui.exchange.building import lab_plan
from hvgui.exchange.building.sample_editions import newest_edition
from hvgui.exchange.building.samples import sample_names, sample_title
from hvgui.exchange.recording import rows
from hvgui.exchange.tables import table
from hvgui.lab.file import schema
from hvgui.lab.importing.samples import load_sample
from hvgui.lab.maintenance.patch_night import MAX_VMS_OF_NIGHT
from hvgui.lab.workers.pacing import SLICE_SECONDS
from hvgui.real_cluster.steps.confirmation.allowed import MAX_STEPS_AT_ONCE
from hvgui.requests.nodes.maintenance import USUAL_SPREAD

PAGES = {
    path.stem.lstrip("0123456789-"): " ".join(path.read_text(encoding="utf-8").split()) for path in GUIDE.glob("*/*.md")
}
STATEMENTS = {
    "nodes": (f"an estimated {WINDOWS_SECONDS:g} seconds for Windows",),
    "storage": (
        f"a warning from {100 * NEARLY_FULL:g} % used, and is critical from {100 * FULL:g} %",
        f"less than {WARNING_DAYS} days, the volume has a warning too, and below {CRITICAL_DAYS} days",
    ),
    "load-balancing": (
        f"every {EVERY_SECONDS // 60} minutes",
        f"above {100 * LoadWatch().memory_limit:g} % of its memory or {100 * LoadWatch().processors_limit:g} % CPU",
        f"threshold of {100 * LIMITS[BalancerLevel.LOW]:g} %",
    ),
    "what-health-checks": (f"up to {MAX_VMS_OF_NIGHT} VMs",),
    "storage-spaces-direct": (
        f"2 to {MAX_POOL_NODES} nodes",
        f"{RETIRED_AFTER_SECONDS / 60:g} minutes after a drive has failed",
    ),
    "size-a-cluster": (f"up to {lab_plan.MAX_VMS:,} of {table.MAX_VMS:,}",),
    "real-clusters": (f"{SYSTEM_DRIVE_RESERVE_BYTES // GIB} GB more on a system drive",),
    "carry-out-a-step": (f"up to {MAX_STEPS_AT_ONCE} VMs",),
    "simulation": (
        f"at an estimated {HOT_ADD_BYTES_PER_SECOND / MIB:g} MB a second",
        f"takes it back at {BALLOON_BYTES_PER_SECOND / MIB:g} MB a second",
    ),
    "plan-maintenance": (f"give or take {100 * USUAL_SPREAD:g} %", f"simulates the night {RUNS} times"),
    "measured-and-assumed": (f"{10 * WITHIN_QUANTILE:g} out of 10 past migrations",),
    "contributing": (f"slices of up to {1000 * SLICE_SECONDS:g} ms",),
    "evidence": (f"up to {MAX_MESSAGE_CHARACTERS:,} characters",),
    "file-formats": (
        f"A lab is an SQLite database of version {schema.VERSION}.",
        f"A recording is an SQLite database of version {rows.VERSION}.",
    ),
}
"""By page: its words, with the program's values."""
SAMPLES = re.findall(r"\| \*\*([^*]+)\*\* \| `([\w-]+)` \| (\d+) \| ([\d,]+) \|", PAGES["create-a-lab"])
_IMPORTED_SAMPLE = "inherited-cluster"


@pytest.mark.parametrize("page", STATEMENTS)
def test_page_states_the_values_of_the_program(page: str) -> None:
    assert [words for words in STATEMENTS[page] if words not in PAGES[page]] == []


def test_table_of_samples_has_the_editions_that_the_window_opens() -> None:
    names = {name for _, name, _, _ in SAMPLES}
    assert names == {_IMPORTED_SAMPLE, *map(newest_edition, sample_names())}


@pytest.mark.slow
@pytest.mark.parametrize(("title", "name", "nodes", "vms"), SAMPLES, ids=[row[1] for row in SAMPLES])
def test_table_of_samples_has_their_titles_and_sizes(title: str, name: str, nodes: str, vms: str) -> None:
    record = load_sample(name).record
    assert (f"{len(record.nodes)}", f"{len(record.vms):,}") == (nodes, vms)
    if name != _IMPORTED_SAMPLE:
        assert sample_title(name) == title
