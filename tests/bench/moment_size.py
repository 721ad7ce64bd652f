"""What the stored moments of commands cost: `python tests/bench/moment_size.py [SAMPLE ...] [--commands 20]`.

A VM is paused or resumed every `--apart` seconds of the lab's clock, and every fourth command is a live migration.
Printed: the size of the first moment, which is a whole state, what each further command adds, their share of the file,
and the processor time for storing a command's moments and for reading the last one.
"""

import argparse
import tempfile
import time
from pathlib import Path

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.building.samples import sample
from hvgui.lab.file.moments import MomentChain
from hvgui.lab.file.reading import open_for_reading
from hvgui.lab.running.session import Session
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm
from tests.bench.measuring import say


def _rest(session: Session) -> None:
    while session.work():
        session.drain()


def measure(name: str, path: Path, commands: int, apart_seconds: int) -> str:
    record = sample(name)
    running = [vm for vm in record.vms if vm.state is VmState.RUNNING]
    session = Session.new(record, path=path)
    spent_seconds = 0.0
    for number in range(commands):
        session.skip_to((number + 1) * apart_seconds * NANOSECONDS)
        _rest(session)
        vm = running[number // 4 % len(running)]
        to = next(node.id for node in record.nodes if node.id != vm.owner)
        began = time.process_time()
        session.submit((PauseVm(vm.id), ResumeVm(vm.id), LiveMigrate(vm.id, to), PauseVm(vm.id))[number % 4])
        _rest(session)
        spent_seconds += time.process_time() - began
    session.close()
    with open_for_reading(path) as connection:
        first, *others = (size for (size,) in connection.execute("SELECT length(patch) FROM moment"))
        accepted = connection.execute("SELECT count(*) FROM command").fetchone()[0]
        began = time.process_time()
        MomentChain(connection).state_of(1 + len(others))
        read_seconds = time.process_time() - began
    file_bytes = path.stat().st_size
    return (
        f"{name}, {len(record.vms):,} VMs, {accepted} commands: first moment {first / 1e3:,.0f} kB, then "
        f"{sum(others) / accepted / 1e3:,.1f} kB a command; {(first + sum(others)) / file_bytes:.0%} of a file of "
        f"{file_bytes / 1e6:.1f} MB; {spent_seconds / accepted * 1e3:.0f} ms a command, "
        f"{read_seconds * 1e3:.0f} ms to read"
    )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("samples", nargs="*", default=["todays-business", "r2-maximum", "todays-maximum"])
    parser.add_argument("--commands", type=int, default=20)
    parser.add_argument("--apart", type=int, default=60)
    options = parser.parse_args()
    for name in options.samples:
        with tempfile.TemporaryDirectory() as folder:
            say(measure(name, Path(folder, "lab.hvlab"), options.commands, options.apart))


if __name__ == "__main__":
    main()
