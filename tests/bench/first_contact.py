"""How long connecting takes on mocks: `python tests/bench/first_contact.py [--against COMMIT]`.

Each remote operation sleeps. "Waiting" is that sleep in the collector's busiest session, which doesn't depend on this
computer. The exit code is 1 if the tree takes more than 10 s, a step more than 40 operations, or a full reading more
than half the time of that commit's collector.
"""

import argparse
import queue
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

from hvgui.exchange.inventory.collector import USUAL_OPTIONS
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.powershell.full_reading_plan import collected_inventory
from tests.bench.measuring import IS_TINY, say, sized
from tests.harness.inventories.collector_runs import COLLECTOR
from tests.harness.powershell.program import POWERSHELL
from tests.harness.real_cluster.counted_cluster import FIRST_VM, CountedCluster

NODES, VMS, OPERATION_MS = sized((16, 500, 50), (1, 2, 0))
MAX_TREE_SECONDS = 10
MAX_STEP_OPERATIONS = 40
MAX_SHARE = 0.5


def _report(what: str, seconds: float, cluster: CountedCluster) -> int:
    counts = list(map(len, cluster.take_operations()))
    say(f"{what}: {seconds:.1f} s, {sum(counts):,} operations, {max(counts) * OPERATION_MS / 1000:.1f} s of waiting")
    return sum(counts)


def _follow(cluster: CountedCluster, recording: Path) -> tuple[float, float, int]:
    """Return the seconds until the tree and until the end of the first full reading, and a step's operations."""
    updates: queue.SimpleQueue[Update] = queue.SimpleQueue()
    session = FollowedSession(cluster.source(), recording, listener=updates.put)
    began = time.monotonic()

    def seconds_until(is_reached: Callable[[Update], object]) -> float:
        while not is_reached(updates.get(timeout=120)):
            assert not session.following.why_settings_unread, session.following.why_settings_unread
        return time.monotonic() - began

    with cluster.as_windows(), closing(session):
        session.start()
        session.connected.result(120)
        tree_seconds = seconds_until(lambda update: len(update.record.vms) == VMS)
        say(f"all {VMS} VMs with their states: {tree_seconds:.1f} s")
        full_seconds = seconds_until(lambda _: session.follower.read_fully_ms and not session.following.progress_text)
        _report("a full reading", full_seconds, cluster)
        session.thread.post(lambda: session.live.read_vm("HV1", FIRST_VM))
        follower = session.follower
        step_seconds = seconds_until(lambda _: follower.read_vm_ms("HV1", FIRST_VM) > follower.read_fully_ms)
        return tree_seconds, full_seconds, _report("a step's VM", step_seconds - full_seconds, cluster)


def _seconds_at(commit: str, cluster: CountedCluster) -> float:
    command = ["git", "show", f"{commit}:resources/collector/{COLLECTOR.name}"]
    text = subprocess.run(command, cwd=Path(__file__).parent, capture_output=True, text=True, check=True).stdout
    began = time.monotonic()
    with cluster.as_windows(text):
        collected_inventory("LARGE", USUAL_OPTIONS, lambda _: None)
    seconds = time.monotonic() - began
    _report(f"a full reading at {commit}", seconds, cluster)
    return seconds


def main() -> int:
    """Measure, and return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--against", metavar="COMMIT")
    commit = parser.parse_args().against
    if not POWERSHELL:
        say("No operations were counted, because there is no PowerShell here.")
        return 0
    with tempfile.TemporaryDirectory() as folder:
        cluster = CountedCluster(Path(folder), NODES, VMS, operation_ms=OPERATION_MS)
        tree_seconds, full_seconds, step_operations = _follow(cluster, Path(folder) / "large.hvrec")
        share = 0.0
        if commit:
            share = full_seconds / _seconds_at(commit, cluster)
            say(f"a full reading takes {share:.2f} times as long")
    is_slow = not IS_TINY and (tree_seconds > MAX_TREE_SECONDS or share > MAX_SHARE)
    return int(is_slow or step_operations > MAX_STEP_OPERATIONS)


if __name__ == "__main__":
    sys.exit(main())
