"""Times an inventory with 50,000 events and their messages: `python tests/bench/event_messages.py [--against TREE]`.

A process of its own imports it, and asks for Health and for What happened. The goals are 1.3 times the processor time
and twice the memory of release 0.7, whose source is in TREE. That gets the same events without messages.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from datetime import datetime, timedelta
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

from tests.bench.measuring import IS_TINY, say, sized

ROOT = Path(__file__).resolve().parents[2]
MAX_TIME_FACTOR = 1.3
MAX_MEMORY_FACTOR = 2.0
WEEK_SECONDS = 7 * 86_400
WORK = """
import resource, sys, time
from hvgui import Lab
from hvgui.lab.health.check import first_look

lab = Lab.inventory(sys.argv[1])
first_look(lab.world.cluster)
event_count = len(lab.what_happened().events)
print(event_count, time.process_time(), resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1024)
"""


class Cost(NamedTuple):
    """What one process has taken."""

    processor_seconds: float
    memory_megabytes: float


def inventory_with(event_count: int, *, has_messages: bool) -> dict[str, Any]:
    """Return the sample of a bad night with a week of errors, known and unknown. No two messages are the same."""
    chance = Random(1)
    inventory: dict[str, Any] = json.loads((ROOT / "resources/samples/inherited-bad-night.json").read_bytes())
    read = datetime.fromisoformat(inventory["collected"])
    logs = [log for log in inventory["incidentLogs"] if log["LogName"].endswith("VMMS-Admin")]
    for number in range(event_count):
        vm = chance.choice(inventory["vms"])
        event = {
            "RecordId": 10**6 + number,
            "TimeCreated": (read - timedelta(seconds=WEEK_SECONDS * (1 - number / event_count))).isoformat(),
            "ProviderName": "Microsoft-Windows-Hyper-V-VMMS",
            "Id": chance.choices((19100, 21024, 14070, 15010, 16300, 32022), (1, 1, 12, 12, 12, 12))[0],
            "Version": 0,
            "Level": chance.choice((2, 2, 3)),
            "Properties": [vm["Name"], vm["Id"], f"C:\\ClusterStorage\\Volume1\\{vm['Name']}\\{number}.vhdx"],
        }
        if has_messages:
            about = f"'{vm['Name']}' failed to work with {event['Properties'][2]}. (Virtual machine ID {vm['Id']})"
            event["Message"] = f"{about}\r\n\r\n{about}"
        chance.choice(logs)["Events"].append(event)
    return inventory


def cost_in(tree: Path, event_count: int, *, has_messages: bool) -> Cost:
    """Return the lowest cost of a few runs with the source in a tree."""
    costs = []
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "inventory.json")
        path.write_text(json.dumps(inventory_with(event_count, has_messages=has_messages)), encoding="utf-8")
        for _ in range(sized(2, 1)):
            environment = os.environ | {"PYTHONPATH": str(tree)}
            output = subprocess.check_output([sys.executable, "-c", WORK, path], cwd=tree, env=environment, text=True)
            found_count, seconds, megabytes = output.split()
            assert int(found_count) >= event_count
            costs.append(Cost(float(seconds), float(megabytes)))
    return min(costs)


def main() -> int:
    """Return 1 if a goal is missed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--against", type=Path, metavar="TREE", help="the source of an earlier release")
    options = parser.parse_args()
    event_count = sized(50_000, 100)
    own = cost_in(ROOT, event_count, has_messages=True)
    say(f"{event_count:,} events with messages: {own.processor_seconds:.2f} s, {own.memory_megabytes:.0f} MB")
    if options.against is None:
        return 0
    earlier = cost_in(options.against, event_count, has_messages=False)
    time_factor = own.processor_seconds / earlier.processor_seconds
    memory_factor = own.memory_megabytes / earlier.memory_megabytes
    say(f"the earlier release: {earlier.processor_seconds:.2f} s, {earlier.memory_megabytes:.0f} MB")
    say(f"{time_factor:.2f} times the time, {memory_factor:.2f} times the memory")
    return int(not IS_TINY and (time_factor > MAX_TIME_FACTOR or memory_factor > MAX_MEMORY_FACTOR))


if __name__ == "__main__":
    sys.exit(main())
