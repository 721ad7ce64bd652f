"""The rows of `waits.py` that use Python's API, in the process that is measured."""

# ruff: noqa: PLC0415

import inspect
import os
import resource
import sys
import time
from contextlib import suppress
from pathlib import Path

from .inputs import GIB, IMPORTED
from .rows import digest, peak_mb, plain, report


def actors(lab):
    """Return a VM with static memory, a node that has room for it, and a third node to drain."""
    source, target, *_, drained = lab.nodes
    vm = min((vm for vm in lab.vms_on(source) if vm.memory_bytes >= 2 * GIB), key=lambda vm: (vm.memory_bytes, vm.id))
    return vm.name, target.name, drained.name


def _save_anew(lab, name: str) -> None:
    """Earlier releases, which are measured too, don't know `force`."""
    Path(name).unlink(missing_ok=True)
    lab.save(name)


def add_history(name: str) -> None:
    from hvgui import Lab, RefusedError

    lab = Lab.open(f"{name}.hvlab")
    nodes = list(lab.nodes)
    for vm in sorted(lab.vms, key=lambda vm: (vm.memory_bytes, vm.id))[:11]:
        with suppress(RefusedError):
            lab.live_migrate(vm.name, to=next(node for node in nodes if node.id != vm.owner).name)
        lab.run(hours=2)
    lab.crash(nodes[-1].name)
    lab.run(hours=2)
    _save_anew(lab, f"{name}-used.hvlab")


def first_night(lab) -> None:
    """Stop at a plan's first answer. An installation that has none gives the whole plan."""
    if "on_first_night" not in inspect.signature(lab.plan_maintenance).parameters:
        lab.plan_maintenance()
        return
    nights = []
    lab.plan_maintenance(on_first_night=nights.append, watch=lambda *_: not nights)


def first_length(lab) -> None:
    """Stop as soon as the night's length is told, by an estimate or else by the first night."""
    if "on_estimate" not in inspect.signature(lab.plan_maintenance).parameters:
        first_night(lab)
        return

    def stop(_night) -> None:
        raise _AnsweredError

    with suppress(_AnsweredError):
        lab.plan_maintenance(on_estimate=stop, on_first_night=stop)


class _AnsweredError(Exception):
    pass


def python_features(name: str) -> dict:
    """Return what prepares each feature, untimed, and the feature."""
    from hvgui import Lab

    def opened(suffix: str = ""):
        return Lab.open(f"{name}{suffix}.hvlab")

    def draining():
        lab = opened()
        lab.drain(actors(lab)[2])
        lab.run(seconds=3)
        return lab

    def crashed():
        lab = opened()
        lab.crash(actors(lab)[2])
        return lab

    def after_a_day():
        lab = opened()
        lab.run(hours=24)
        return lab

    def forecast_once():
        lab = opened()
        jobs["memory"](lab, *actors(lab))
        return lab

    jobs = {
        "migrate": lambda lab, vm, to, _: lab.forecast("live-migrate", vm=vm, to=to),
        "add-disk": lambda lab, vm, *_: lab.forecast(
            "add-disks",
            vm=vm,
            disks=[{"kind": "fixed", "name": "more", "size": "20 GB", "volume": lab.volumes[0].name}],
        ),
        "import-vm": lambda lab, vm, to, _: lab.forecast("clone-vm", vm=vm, name="COPY", to=to),
        "memory": lambda lab, vm, *_: lab.forecast("set-memory", vm=vm, memory={"weight": 8000}),
    }
    features = {"open": (lambda: None, lambda _: len(opened().vms))}
    features["save"] = (opened, lambda lab: _save_anew(lab, "out.hvlab"))
    for job, ask in jobs.items():
        features[job] = (opened, lambda lab, ask=ask: ask(lab, *actors(lab)))
        features[f"{job}-busy"] = (draining, features[job][1])
    features["migrate-again"] = (forecast_once, features["migrate"][1])
    return features | {
        "health": (opened, lambda lab: lab.health()),
        "capacity": (opened, lambda lab: lab.capacity(growth=15)),
        "what-if": (opened, lambda lab: lab.what_if()),
        "maintenance": (opened, lambda lab: lab.plan_maintenance()),
        "first-night": (opened, first_night),
        "first-length": (opened, first_length),
        "three-reports": (opened, lambda lab: (lab.health(), lab.what_if(), lab.validate())),
        "balance": (opened, lambda lab: lab.balance_plan()),
        "validate": (opened, lambda lab: lab.validate()),
        "what-happened": (lambda: opened("" if name in IMPORTED else "-used"), lambda lab: lab.what_happened()),
        "day": (opened, lambda lab: (lab.run(hours=24), list(lab.events))),
        "6h-after-crash": (crashed, lambda lab: (lab.run(hours=6), list(lab.events), list(lab.vms))),
        "day-figures": (after_a_day, lambda lab: bool(lab.figures)),
    }


PYTHON = "open save migrate migrate-again migrate-busy add-disk add-disk-busy import-vm import-vm-busy memory "
PYTHON += "memory-busy health capacity what-if three-reports maintenance first-length first-night balance validate "
PYTHON += "what-happened day 6h-after-crash day-figures"


def storm_feature() -> dict:
    """Return the engine's benchmark of 1,000 migrations on 100 nodes, which needs no lab."""
    # At the end, so that the other installation keeps its own hvgui.
    sys.path.append(str(Path(__file__).parents[3]))
    from workloads import storm

    return {"storm": (lambda: storm(100, 1000, "tcp_ip"), lambda work: work())}


def measure_python(name: str, wanted: list[str], limit: int) -> None:
    # These rows time the work. What a program waits for its modules is in `example`, and in each command's row.
    sys.set_lazy_imports_filter(lambda importer, _name, _members: not importer.startswith("hvgui"))
    features = storm_feature() if name == "none" else python_features(name)
    for feature in wanted:
        if child := os.fork():  # No feature finds what another has cached.
            if os.waitpid(child, 0)[1]:
                report(feature, limit, 0, note="over the limit")
            continue
        try:
            prepare, work = features[feature]
            prepared = prepare()
            began = time.process_time()
            resource.setrlimit(resource.RLIMIT_CPU, (limit + round(began),) * 2)
            answer = work(prepared)
            seconds = time.process_time() - began
            report(feature, seconds, peak_mb(os.getpid()), digest(repr(plain(answer))), getattr(answer, "result", ""))
        except Exception as error:  # noqa: BLE001
            report(feature, None, 0, note=f"{type(error).__name__}: {error}"[:160])
        os._exit(0)
