"""Times finding the incidents in Windows' events of 500 VMs: `python tests/bench/incident_speed.py`.

The goals are 2 s for a week with 100,000 events, and twelve times as long for ten times as many.
"""

import gc
import sys
import time
from random import Random
from statistics import mean

from tests.bench.measuring import IS_TINY, say, sized
from tests.harness.answers.written_logs import WrittenLogs

WEEK_SECONDS = 7 * 86_400
NODES = [f"HOST{number}" for number in range(16)]
EVENTS_PER_CRASH = 2_000


def busy_week(event_count: int) -> WrittenLogs:
    """Return moves, stops, pauses and crashes. More events have more of each."""
    chance = Random(1)
    logs = WrittenLogs(" ".join(NODES), WEEK_SECONDS)
    owners = {f"VM{number}": NODES[number % len(NODES)] for number in range(500)}
    names = list(owners)
    turns = event_count // EVENTS_PER_CRASH
    turn_seconds = WEEK_SECONDS / turns
    for turn in range(turns):
        _crash(logs, turn * turn_seconds + 30, owners, chance)
        pairs = ((turn + 1) * EVENTS_PER_CRASH - logs.count) // 2
        for pair in range(pairs):
            seconds = turn * turn_seconds + 600 + (turn_seconds - 700) * pair / pairs
            vm = chance.choice(names)
            target = chance.choice(NODES)
            if pair % 2:
                logs.add(seconds, f"{owners[vm]} {target}", 1641, vm, owners[vm], target)
                owners[vm] = target
                continue
            stop, start = chance.choices(((18504, 18500), (18524, 18526), (18590, 18514)), (98, 1, 1))[0]
            logs.vm(seconds, owners[vm], stop, vm)
            logs.vm(seconds + 0.1, owners[vm], start, vm)
    return logs


def _crash(logs: WrittenLogs, seconds: float, owners: dict[str, str], chance: Random) -> None:
    lost, *survivors = chance.sample(NODES, len(NODES))
    vms = [vm for vm, owner in owners.items() if owner == lost]
    logs.add(seconds, " ".join(survivors), 1135, lost)
    logs.add(seconds, " ".join(survivors), 1673, lost)
    logs.add(seconds, " ".join(survivors), 1681, lost, ", ".join(vms))
    for vm in vms:
        owners[vm] = chance.choice(survivors)
        logs.add(seconds + 240, owners[vm], 1674, vm, "Online", "Orphaned")
        logs.vm(seconds + 250, owners[vm], 18500, vm)
    logs.unclean_start(seconds + 400, lost, "307")


def processor_seconds(logs: WrittenLogs) -> float:
    """Return the time of one run, which must find every crash."""
    began = time.process_time()
    incidents = logs.told().incidents
    seconds = time.process_time() - began
    assert sum(len(incident.nodes) for incident in incidents) == round(logs.count / EVENTS_PER_CRASH)
    return seconds


def main() -> int:
    """Return 1 if a goal is missed."""
    event_count = sized(100_000, EVENTS_PER_CRASH)
    small = busy_week(event_count)
    large = busy_week(10 * event_count)
    gc.collect()
    gc.freeze()
    # Both sizes get the same amount of work around the same time, so that other programs disturb them alike.
    small_seconds = [processor_seconds(small) for _ in range(5)]
    large_seconds = processor_seconds(large)
    small_seconds += [processor_seconds(small) for _ in range(5)]
    seconds = mean(small_seconds)
    ratio = large_seconds / seconds
    say(f"{small.count:,} events: {seconds:.2f} s; {large.count:,} events: {large_seconds:.2f} s")
    say(f"ten times the events take {ratio:.1f} times as long")
    return int(not IS_TINY and (seconds > 2 or ratio > 12))


if __name__ == "__main__":
    sys.exit(main())
