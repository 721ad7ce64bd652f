"""Run every benchmark once at a tiny size, on Linux: `python tests/bench/run_tiny.py [SCRIPT ...]`.

The exit code is 1 if one of them fails. Importing hvgui and Qt costs more than most of these runs, so it's done once,
and each benchmark runs in a fork of this process.
"""

import faulthandler
import gc
import importlib
import multiprocessing
import os
import pkgutil
import sys
import tempfile
from multiprocessing import forkserver
from pathlib import Path
from types import ModuleType

BENCH = Path(__file__).resolve().parent
RUNS = {
    "balance_speed.py": "uneven",
    "searches/chaos_runs.py --runs 1 --hours 0.05 --processes 1": "0 went wrong",
    "drain_speed.py": "a frame",
    "first_answers.py article-lab cluster.balance": "first answer after",
    "first_contact.py": "operations",
    "following.py": "objects per reading",
    "searches/following_failures.py --runs 1 --readings 10": "0 went wrong",
    "graph_speed.py --seconds 0.01 --vms 8 --nodes 2": "once full",
    "growth.py drain --vms 8 16": "x)",
    "capacity_speed.py --vms 8 --clusters 1": "broken promises",
    "searches/afterward.py --jobs 1 --first-seed 12": "1 jobs of 1 cases",
    "searches/capacity_range.py --histories 3": "sudden rise",
    "searches/health_after_green.py --seed 1 --cases 3": "3 requests, 0 went wrong",
    "event_floods.py": "holds the window",
    "event_messages.py": "with messages",
    "health_speed.py --vms 8": "troubled",
    "searches/imperfect_clusters.py --clusters 1 --first 11 --shares 100": "0 went wrong",
    "idle_speed.py migrate --seconds 0.1": "of a core",
    "import_step.py": "operations",
    "searches/incident_nights.py --nights 3": ", 0 went wrong",
    "incident_speed.py": "times as long",
    "inventory_speed.py": "to open 8 VMs",
    "lab_size.py --days 0.042 --sample article-lab --an-hour 1": "undo",
    "maintenance_pool_speed.py": "times as long",
    "memory_speed.py": "real time",
    "moment_size.py article-lab --commands 3": "ms to read",
    "searches/mutated_imports.py --files 2": "0 faults",
    "searches/one_answer.py --clusters 2": "0 disagree",
    "searches/every_place_agrees.py --clusters 2 --less 0": "0 disagree",
    "overview_speed.py": "unavailable",
    "searches/wrong_yes.py --sample 5": ", 0 went wrong",
    "volume_speed.py": "a frame",
    "searches/random_runbooks.py --sequences 1": "sequences ended wrong",
    "searches/random_walk.py --actions 20": "0 went wrong",
    "recording.py --days 0.05 --nodes 2 --vms 8": "any moment",
    "searches/runbook_nights.py --first 1 --every 999": "runs ended wrong",
    "selection_speed.py article-lab pages choose menus dialogs forms jobs later_steps migrate": "migrations begun",
    "selection_speed.py article-lab commands": "vm.turn-off, all VMs",
    "session_speed.py": "file: open",
    "speed.py --alone maintenance": "migrations)",
    "searches/step_faults.py --drawn 2 --kinds": "2 cases, 0 went wrong",
    "storage_speed.py": "scrolled",
    "table_limits.py . 8": "Cluster0",
    "table_speed.py": "with the lab of",
    "timeline_speed.py article-lab": "handles moved",
    "create_lab_speed.py": "longest pause",
    "validation_speed.py article-lab": "timer late",
    "waits.py --only migrate/python/small migrate-verdict/window/small": "processes",
    "window_speed.py gaps article-lab": "all VMs",
    "window_speed.py tree article-lab": "every VM changed",
    "workloads.py {source} start 1": '"bare"',
    "workloads.py {source} first_forecasts todays-business": '"value"',
    "workloads.py {source} job_frames todays-business 2": '"Drain"',
    "workloads.py {source} clicks article-lab give": '"note"',
}
"""Each command, and words that it prints late in its run."""
_PATIENCE_SECONDS = 120


def _run(command: str, output: Path) -> None:
    os.chdir(output.parent)
    with output.open("w") as file:
        os.dup2(file.fileno(), sys.stdout.fileno())
        os.dup2(file.fileno(), sys.stderr.fileno())
    faulthandler.enable()  # A crash says where it happened.
    script, *arguments = (word.format(source=BENCH.parents[1]) for word in command.split())
    sys.argv[:] = [str(BENCH / script), *arguments]
    # Results from worker processes name their classes by the second name, so runpy wouldn't do.
    module = sys.modules["__main__"] = sys.modules["__mp_main__"] = ModuleType("__main__")
    module.__file__ = sys.argv[0]
    exec(compile((BENCH / script).read_bytes(), module.__file__, "exec"), vars(module))


def failure(command: str, folder: Path) -> str:
    """Run a command. If it fails, return its exit code and what it printed."""
    output = folder / "output.txt"
    process = multiprocessing.get_context("fork").Process(target=_run, args=(command, output))
    process.start()
    process.join(_PATIENCE_SECONDS)
    process.kill()
    process.join()
    printed = output.read_text(encoding="utf-8")
    # Qt prints an exception in a slot and continues.
    is_fine = process.exitcode == 0 and "Traceback" not in printed and RUNS[command] in printed
    return "" if is_fine else f"exit code {process.exitcode}\n{printed}"


def _import_everything() -> None:
    for module in pkgutil.walk_packages(importlib.import_module("hvgui").__path__, "hvgui."):
        if module.name != "hvgui.__main__":
            importlib.import_module(module.name)
    gc.freeze()  # Otherwise each fork copies these objects in its first collection.


def _share_a_fork_server() -> None:
    """Start the workers of all benchmarks from one server, so that they don't each import the engine."""
    original = multiprocessing.get_context
    forking = multiprocessing.get_context("forkserver")
    forking.set_forkserver_preload(["hvgui.lab.running.session"])
    forkserver.ensure_running()
    # Only its parent can ask whether the server still runs, and the benchmarks are its siblings.
    forkserver.ForkServer.ensure_running = lambda _: None
    multiprocessing.get_context = lambda method=None: forking if method == "spawn" else original(method)


def main(scripts: list[str]) -> int:
    """Run the scripts that are named as in `RUNS`, or all."""
    failed = 0
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        os.environ.update({f"XDG_{name}_HOME": folder for name in ("CONFIG", "DATA", "STATE")})
        os.environ.update(BENCH_TINY="1", SAMPLE="article-lab", PYTHONPATH=str(BENCH.parents[1]))
        os.environ["QT_QPA_PLATFORM"] = "offscreen"
        _share_a_fork_server()
        _import_everything()
        for command in RUNS:
            if not scripts or command.split()[0] in scripts:
                problem = failure(command, Path(folder))
                failed += bool(problem)
                print(f"{command}: {problem or 'ran'}", flush=True)  # noqa: T201
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
