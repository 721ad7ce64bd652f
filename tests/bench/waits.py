"""Where users wait for hvgui: `python tests/bench/waits.py [--against OTHER_PYTHON] [--only PATTERN ...]`.

It builds its inputs from a seed, and times each feature from the command line, from Python and in the window (off
screen). Times are processor seconds of the program and its worker processes together. A busy computer can add 40 %, so
compare with `--against`: two installations take turns, and the ratio is this one's time divided by the other's.

    small    20 VMs on 3 nodes, from `hvgui new`
    medium   80 VMs, the sample Medium business. `inherited` is the sample Inherited cluster.
    tight    500 VMs on 12 nodes, from an inventory: nearly full, with VMs that can't move, and a week of events
    large    3,000 VMs on 32 nodes, from `hvgui new`
    crowded  like tight, with 3,000 VMs on 32 nodes

A row's name is FEATURE/INTERFACE/LAB, and `--only` takes patterns such as `health/*` or `*/window/tight`. Without
`--only` or `--all`, it measures USUAL less SLOW, which takes about five minutes with `--against`.
`same` says whether both installations gave the same answer.
The window's rows and `storm` use internal names; all others use only commands and the documented API.
Linux only.
"""

# ruff: noqa: T201

import argparse
import json
import os
import re
import resource
import shutil
import subprocess
import sys
import tempfile
from contextlib import suppress
from fnmatch import fnmatch
from pathlib import Path

import psutil

# Not as `tests.bench`, so that the other installation keeps its own hvgui.
sys.path.insert(0, str(Path(__file__).parent))
from waiting.guide_page import row_names, write_times
from waiting.in_python import PYTHON, add_history, measure_python
from waiting.in_window import SAMPLE, START, WINDOW, measure_window
from waiting.inputs import FIRST_WORDS, IMPORTED, LABS, SAMPLES, commands, creation, inventory, table
from waiting.rows import digest

USUAL = ("*/none", "*/sample", "*/medium", "*/tight", "health*/cli/inherited", "*/python/large", "first-screen/*")
USUAL += ("new/*", "import-*/cli/*")
USUAL += ("migrate*/python/crowded", "add-disk/python/crowded", "what-happened/cli/crowded", "verify/cli/large")
SLOW = ("maintenance/cli/tight", "maintenance/window/*", "maintenance/*/large", "capacity/*/large", "what-if/*/large")
SLOW += ("capacity/cli/tight", "what-if/cli/tight", "capacity/window/*", "what-if/window/*", "*-busy-rest/*")
SLOW += ("migrate-left-open/*", "maintenance/*/medium", "health-first/cli/medium")  # That sample has no findings.
ALL_LABS = (*LABS, *SAMPLES)
PROGRAMS = {
    "import": "from hvgui import Lab",
    "example": """from hvgui import Lab
lab = Lab.sample("medium-business-6", seed=7)
move = lab.live_migrate("FILE01", to="HOST4")
lab.run_until_idle()
print(move.state, move.passes, move.blackout_seconds)""",
}

if __name__ == "__mp_main__":  # A worker of the window. With a low priority, it would starve on a busy computer.
    os.nice = lambda _increment: 0


class Installation:
    def __init__(self, python: str, folder: Path, options: argparse.Namespace) -> None:
        self.python, self.folder, self.seed, self.limit = python, folder, options.seed, options.limit
        folder.mkdir(parents=True, exist_ok=True)
        self.variables = os.environ | {
            f"XDG_{part}_HOME": str(folder / "home") for part in ("CONFIG", "DATA", "STATE", "CACHE")
        }
        self.variables |= {"QT_QPA_PLATFORM": "offscreen", "OPENBLAS_NUM_THREADS": "1"}
        self.variables.pop("PYTHONDONTWRITEBYTECODE", None)  # An installation has its bytecode.

    def run(self, *arguments: str, limit: int = 3600) -> tuple[int, str, float, float]:
        with tempfile.TemporaryFile("w+") as output, tempfile.TemporaryFile("w+") as errors:
            command = [self.python, *arguments]
            child = subprocess.Popen(command, cwd=self.folder, env=self.variables, stdout=output, stderr=errors)
            resource.prlimit(child.pid, resource.RLIMIT_CPU, (limit, limit))
            _, status, usage = os.wait4(child.pid, 0)
            child.returncode = os.waitstatus_to_exitcode(status)
            output.seek(0)
            errors.seek(0)
            text = output.read() or errors.read()
            return child.returncode, text, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024

    def seconds_until_shown(self, words: bytes, *arguments: str) -> float | None:
        """Run a command on a terminal until it shows these words. None: it ends without them."""
        screen, terminal = os.openpty()
        command = [self.python, *arguments]
        with subprocess.Popen(command, cwd=self.folder, env=self.variables, stdout=terminal, stderr=terminal) as child:
            os.close(terminal)
            shown = b""
            with suppress(OSError):  # The command has ended.
                while not re.search(words, shown):
                    shown += os.read(screen, 65_536)
            process = psutil.Process(child.pid)
            processes = [process, *process.children(recursive=True)]
            seconds = sum(sum(one.cpu_times()[:4]) for one in processes)
            for one in processes:
                with suppress(psutil.NoSuchProcess):
                    one.kill()
        os.close(screen)
        return seconds if re.search(words, shown) else None

    def prepare(self, lab: str, features: list[str]) -> None:
        if lab not in ALL_LABS:
            return
        if lab in SAMPLES and not (self.folder / f"{lab}.hvlab").exists():
            self.run("-c", f"from hvgui import Lab; Lab.sample('{SAMPLES[lab]}').save('{lab}.hvlab')")
        elif not (self.folder / f"{lab}.hvlab").exists():
            (self.folder / f"{lab}.csv").write_text(table(LABS[lab][1], self.seed))
            if lab in IMPORTED:
                (self.folder / f"{lab}.json").write_text(json.dumps(inventory(*LABS[lab], self.seed)))
            code, text, *_ = self.run("-m", "hvgui", *creation(lab, self.seed, f"{lab}.hvlab"))
            if code:
                sys.exit(f"Can't build {lab}: {text}")
        needs = {"runbook", "verify"} | (set() if lab in IMPORTED else {"what-happened"})
        if needs & set(features) and not (self.folder / f"{lab}-used.hvlab").exists():
            code, text, *_ = self.run(__file__, "--inside", "history", lab)
            if code:
                sys.exit(f"Can't give {lab} a history: {text}")

    def measure(self, interface: str, lab: str, features: list[str]) -> list[list]:
        self.prepare(lab, features)
        first = features[0]
        if interface == "cli" and first in FIRST_WORDS:
            seconds = self.seconds_until_shown(FIRST_WORDS[first], "-m", "hvgui", *commands(lab, self.seed)[first])
            return [[first, seconds, 0, "", ""]]
        if interface == "cli" or first in PROGRAMS:
            arguments = ["--help"] if first == "help" else commands(lab, self.seed)[first] if lab in ALL_LABS else []
            arguments = ["-m", "hvgui", *arguments] if arguments else ["-c", PROGRAMS[first]]
            code, text, seconds, mb = self.run(*arguments, limit=self.limit)
            if code not in (0, 1):
                return [
                    [first, seconds if code < 0 else None, round(mb), "", "over the limit" if code < 0 else text[:160]]
                ]
            return [[first, seconds, round(mb), digest(text), ""]]
        if first in ("start-page", "first-screen"):
            opened = [] if first == "start-page" else ["Medium business" if lab == "sample" else "window.hvlab"]
            if lab in ALL_LABS:
                (self.folder / "window.hvlab").write_bytes((self.folder / f"{lab}.hvlab").read_bytes())
            text = self.run("-c", START, first, *opened)[1]
        else:
            # Otherwise the window would offer to continue the sample of the last round.
            shutil.rmtree(self.folder / "home", ignore_errors=True)
            text = self.run(__file__, "--limit", str(self.limit), "--inside", interface, lab, *features)[1]
        rows = [json.loads(line[4:]) for line in text.splitlines() if line.startswith("ROW ")]
        return rows + [[feature, None, 0, "", " ".join(text.split())[-160:]] for feature in features[len(rows) :]]


def turns() -> list[tuple[str, str, list[str]]]:
    """Return the interface, the lab and the features of each process."""
    found = [("cli", "none", ["help"]), ("python", "none", ["import"]), ("window", "none", ["start-page"])]
    found += [("python", "none", ["storm"]), ("window", "sample", ["first-screen"])]
    found += [("python", "sample", ["example"]), *(("window", "sample", [feature]) for feature in SAMPLE)]
    for lab in ALL_LABS:
        found += [("cli", lab, [feature]) for feature in commands(lab, 0)]
        found += [("python", lab, PYTHON.split()), ("window", lab, ["first-screen"]), ("window", lab, WINDOW)]
    return found


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--against", metavar="PYTHON", help="the Python of another installation")
    parser.add_argument("--only", nargs="+", metavar="PATTERN", help="such as health/* or */window/tight")
    parser.add_argument("--skip", nargs="+", metavar="PATTERN", default=[])
    parser.add_argument("--all", action="store_true", help="include the slow rows")
    parser.add_argument("--rounds", type=int, default=1, help="take the lowest of so many times")
    parser.add_argument("--seed", type=int, default=15)
    parser.add_argument("--limit", type=int, default=120, help="processor seconds after which a feature is given up")
    parser.add_argument("--folder", type=Path, help="keep the inputs here for the next run")
    parser.add_argument("--tsv", type=Path, help="append the rows to this file")
    parser.add_argument("--write", action="store_true", help="measure and update the table in the guide")
    parser.add_argument("--inside", nargs="+", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.inside:
        interface, lab, *features = options.inside
        if interface == "history":
            return add_history(lab)
        return {"python": measure_python, "window": measure_window}[interface](lab, features, options.limit)
    if options.write:
        options.only = row_names()
    measured = {}

    def is_wanted(name: str) -> bool:
        def among(patterns) -> bool:
            return any(fnmatch(name, pattern) for pattern in patterns)

        is_usual = options.all or (among(USUAL) and not among(SLOW))
        return not among(options.skip) and (among(options.only) if options.only else is_usual)

    def say(*cells: object) -> None:
        print("{:<21}{:<8}{:<9}{:>9}{:>7}{:>9}{:>7}  {:<5}{}".format(*cells), flush=True)
        if options.tsv:
            with options.tsv.open("a") as file:
                file.write("\t".join(map(str, cells)) + "\n")

    with tempfile.TemporaryDirectory() as temporary:
        folder = (options.folder or Path(temporary)).absolute()
        pythons = [sys.executable, *([str(Path(options.against).absolute())] if options.against else [])]
        sides = [Installation(one, folder / f"{digest(one)}-{options.seed}", options) for one in pythons]
        say("feature", "through", "lab", "seconds", "MB", "other", "ratio", "same", "note")
        for interface, lab, features in turns():
            if not (features := [one for one in features if is_wanted(f"{one}/{interface}/{lab}")]):
                continue
            runs = {side: [] for side in sides}
            for _ in range(options.rounds):
                for side in sides:
                    runs[side].append(side.measure(interface, lab, features))
                sides.reverse()
            order = sorted(sides, key=lambda side: side.python != sys.executable)
            for number, feature in enumerate(features):
                own, *others = (
                    min((run[number] for run in runs[side]), key=lambda row: row[1] or 1e9) for side in order
                )
                other = others[0] if others else [feature, None, 0, "", ""]
                times = ["-" if row[1] is None else f"{row[1]:.3f}" for row in (own, other)]
                ratio = f"{own[1] / other[1]:.2f}" if own[1] and other[1] else "-"
                same = "-" if not (own[3] and other[3]) else "yes" if own[3] == other[3] else "no"
                note = own[4] + (f" (other: {other[4]})" if other[4] and other[4] != own[4] else "")
                say(feature, interface, lab, times[0], own[2], times[1], ratio, same, note.strip())
                if own[1] is not None and own[4] != "over the limit":
                    measured[f"{feature}/{interface}/{lab}"] = own[1]
    if options.write:
        write_times(measured)
    return None


if __name__ == "__main__":
    main()
