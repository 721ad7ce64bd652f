"""Repeats published measurements of Hyper-V in a lab, and compares the results.

What a source states is entered, and everything else keeps hvgui's defaults. Where there is no default: nodes have
256 GB, a VM has 1 GB, "idle" is 1 % processor load, and 2012 runs as 2012 R2.
"""

from collections.abc import Callable, Sequence
from pathlib import Path

import msgspec

from hvgui.cluster.records.tasks import MemoryPass
from hvgui.cluster.values.units import GIB, in_seconds
from hvgui.lab.batch.published_rows import PublishedRow
from hvgui.lab.messages.errors import LabError
from hvgui.lab.scenarios.cluster import read_cluster
from hvgui.lab.scenarios.toml_tables import ScenarioText, Table
from hvgui.simulation.lab import Lab

FACTOR = 1.5
"""A forecast counts as near within this factor. Most rows are rounded single runs, and support no closer claim."""
_RELEASES = {"2012": "2012 R2", "Windows 11": "2025", "Azure Local 24H2": "2025"}
_MAX_VMS = 1_000
_MAX_LINKS = 8
_VM = "VM1"
_GROWTH_BYTES_PER_SECOND = 100e6
_LONGEST_WAIT_SECONDS = 900


class ComparedPublication(msgspec.Struct, frozen=True):
    """One row beside its forecast. The fields are the keys of the JSON."""

    id: str
    job: str
    quantity: str
    unit: str
    measured: float
    forecast: float | None
    ratio: float | None
    counted: bool
    """False if the trial wasn't run, or depends on a speed of the storage that its source doesn't state."""
    fitted: bool
    not_run: str
    """Why there is no forecast."""
    source: str

    @property
    def is_near(self) -> bool:
        """Return whether the forecast is within `FACTOR` of the measurement."""
        return self.ratio is not None and 1 / FACTOR <= self.ratio <= FACTOR


class PublishedSummary(msgspec.Struct, frozen=True):
    """How many counted rows are near their forecast. The fields are the keys of the JSON."""

    counted: int
    within: int
    not_fitted: int
    not_fitted_within: int
    holds: bool


class _NotRunError(LabError):
    """The row doesn't state enough, or hvgui has no such job."""


def compare_publication(row: PublishedRow) -> ComparedPublication:
    """Return a row with its forecast, or with the reason why it has none."""
    forecast = None
    not_run = ""
    try:
        forecast = _forecast(row)
    except LabError as error:
        not_run = str(error)
    return ComparedPublication(
        row.id,
        row.job,
        row.quantity,
        row.unit,
        row.measured,
        forecast,
        ratio=None if forecast is None else forecast / row.measured,
        counted=forecast is not None and row.storage_decides != "yes",
        fitted=row.tuned_on == "yes",
        not_run=not_run,
        source=row.source,
    )


def summarize_publications(rows: Sequence[ComparedPublication]) -> PublishedSummary:
    """Count the rows that are near their forecast."""
    counted = [row for row in rows if row.counted]
    not_fitted = [row for row in counted if not row.fitted]
    within = sum(row.is_near for row in counted)
    not_fitted_within = sum(row.is_near for row in not_fitted)
    return PublishedSummary(len(counted), within, len(not_fitted), not_fitted_within, holds=0 < within == len(counted))


def _forecast(row: PublishedRow) -> float:
    if "skip" in row.facts:
        raise _NotRunError(f"Its note says skip={row.facts['skip']}.")
    if row.job not in _TRIALS:
        raise _NotRunError("hvgui has no trial for this job.")
    if row.vm_count > _MAX_VMS or row.links > _MAX_LINKS:
        raise _NotRunError(f"A trial has up to {_MAX_VMS:,} VMs and {_MAX_LINKS} links.")
    return _TRIALS[row.job](row)


# The lab of a row


def _require_columns(row: PublishedRow, *columns: str) -> None:
    missing = [column for column in columns if not getattr(row, column)]
    if missing:
        raise _NotRunError(f"It lacks {' and '.join(missing)}.")


def _number_in_note(row: PublishedRow, key: str, default: float = 0.0) -> float:
    """Return a number that the row's note gives as `key=value`."""
    try:
        number = float(row.facts.get(key, default))
    except ValueError:
        raise _NotRunError(f"'{key}' in its note isn't a number.") from None
    if not 0 <= number < 1e6:
        raise _NotRunError(f"'{key}' in its note is out of range.")
    return number


def _size(gigabytes: float) -> str:
    return f"{round(gigabytes * 1024)} MB"


def _vm_table(row: PublishedRow) -> dict[str, object]:
    memory_gb = row.memory_gb or 1.0
    if row.facts.get("memory") == "total":
        memory_gb /= row.vm_count or 1
    table: dict[str, object] = {"node": "A", "memory": _size(memory_gb)}
    load = {"cpu": 0.01} if row.activity == "idle" else {}
    used_share = row.used_memory_gb / memory_gb or _number_in_note(row, "used_share")
    if used_share:
        load["memory"] = used_share
        table["zero_share"] = max(0.0, 1.0 - used_share)
    if load:
        table["load"] = load
    if vcpus := round(_number_in_note(row, "vcpus")):
        table["vcpus"] = vcpus
    return table


def _lab(row: PublishedRow, **vm_keys: object) -> Lab:
    """Return two nodes, with the row's VMs on the first."""
    vm = _vm_table(row) | vm_keys
    scenario: dict[str, object] = {
        "node": [{"name": name, "memory": "256 GB"} for name in "AB"],
        "vm": [vm | {"name": f"VM{number + 1}"} for number in range(round(row.vm_count) or 1)],
    }
    if release := _RELEASES.get(row.release, row.release) or row.facts.get("profile"):
        scenario["profile"] = release
    if row.links > 1:
        scenario["network"] = [{"name": f"Network {number + 1}"} for number in range(round(row.links))]
    if row.link_gbit:
        scenario["link"] = [{"speed": f"{row.link_gbit} Gbit/s"}]
    if row.storage == "Storage Spaces Direct":
        scenario["storage"] = "direct"
    lab = Lab(read_cluster(Table(scenario, "", ScenarioText(Path(row.id), "")), None, seed=1))
    _apply_settings(lab, row)
    return lab


def _apply_settings(lab: Lab, row: PublishedRow) -> None:
    settings: dict[str, object] = {}
    if row.transport:
        settings["transport"] = row.transport.split()[0]
    if simultaneous := round(_number_in_note(row, "simultaneous")):
        settings["simultaneous"] = simultaneous
    if settings:
        lab.ask("set-migration", **settings)
    if row.file_system:
        lab.ask("set-file-system", volume=lab.volumes[0].name, file_system=row.file_system)
    if "with ODX" in row.storage:
        lab.ask("set-odx", san=lab.sans[0].name, supported=True)


def _timed_request(lab: Lab, request: str, **values: object) -> float:
    """Return the time from a request until its last task has ended."""
    began_ns = lab.world.now_ns
    earlier = len(lab.tasks)
    lab.ask_each(request, **values)
    lab.run_until_idle()
    tasks = list(lab.tasks)[earlier:]
    for task in tasks:
        if not task.has_succeeded:
            raise _NotRunError(f"{task.message}.")
    return in_seconds(max((task.record.ended_ns or began_ns for task in tasks), default=began_ns) - began_ns)


# The trials


def _live_migration(row: PublishedRow) -> float:
    _require_columns(row, "memory_gb", "link_gbit")
    lab = _lab(row)
    seconds = _timed_request(lab, "live-migrate", vm="VM*", to="B", queue=True)
    if row.quantity == "duration":
        return seconds
    if row.quantity == "duration at 10 / at 1 Gbit/s":
        return seconds / _live_migration(msgspec.structs.replace(row, link_gbit=1.0, quantity="duration"))
    first = _first_pass(lab)
    if row.quantity == "time before copying":
        return in_seconds(first.started_ns - lab.tasks[0].record.asked_ns)
    if row.quantity == "peak rate":
        return first.sent_bytes / in_seconds(first.ended_ns - first.started_ns) / 1e6
    if row.quantity in ("blackout", "downtime"):
        return lab.tasks[0].blackout_seconds
    raise _NotRunError("hvgui has no such quantity.")


def _first_pass(lab: Lab) -> MemoryPass:
    result = lab.tasks[0].result
    if result is None or not result.memory_passes:
        raise _NotRunError("Its migration has no pass.")
    return result.memory_passes[0]


def _drain(row: PublishedRow) -> float:
    _require_columns(row, "vm_count", "memory_gb", "link_gbit")
    return _timed_request(_lab(row), "drain-node", node="A")


def _quick_migration(row: PublishedRow) -> float:
    _require_columns(row, "memory_gb")
    return _timed_request(_lab(row), "quick-migrate", vm=_VM, to="B")


def _save(row: PublishedRow) -> float:
    _require_columns(row, "memory_gb")
    return _timed_request(_lab(row), "save", vm=_VM)


def _restore(row: PublishedRow) -> float:
    _require_columns(row, "memory_gb")
    return _timed_request(_lab(row, state="saved"), "start", vm=_VM)


def _boot(row: PublishedRow) -> float:
    return _timed_request(_lab(row, state="off"), "start", vm=_VM)


def _fixed_disk(row: PublishedRow) -> float:
    _require_columns(row, "disk_gb")
    lab = _lab(row)
    disk = {"kind": "fixed", "name": "measured", "size": _size(row.disk_gb), "volume": lab.volumes[0].name}
    return _timed_request(lab, "add-disks", vm=_VM, disks=[disk])


def _merge(row: PublishedRow) -> float:
    # The guest writes the stated amount after a checkpoint, which is then deleted.
    _require_columns(row, "disk_gb")
    lab = _lab(row, disk=_size(40 + 4 * row.disk_gb))
    _timed_request(lab, "take-snapshot", vm=_VM, name="Before")
    lab.ask("set-load", vm=_VM, load={"disk_growth": _GROWTH_BYTES_PER_SECOND})
    lab.run(seconds=row.disk_gb * GIB / _GROWTH_BYTES_PER_SECOND)
    lab.ask("set-load", vm=_VM, load={"disk_growth": 0})
    return _timed_request(lab, "delete-snapshot", vm=_VM, snapshot="Before")


def _with_second_volume(row: PublishedRow, **vm_keys: object) -> Lab:
    _require_columns(row, "disk_gb")
    lab = _lab(row, disk=_size(row.disk_gb), **vm_keys)
    lab.ask("create-lun", san=lab.sans[0].name, name="Second", size=_size(1024 + row.disk_gb))
    lab.ask("add-csv", lun="Second")
    return lab


def _storage_migration(row: PublishedRow) -> float:
    lab = _with_second_volume(row)
    return _timed_request(lab, "move-storage", vm=_VM, volume=lab.volumes[-1].name)


def _copy(row: PublishedRow) -> float:
    lab = _with_second_volume(row, state="off")
    return _timed_request(lab, "clone-vm", vm=_VM, name="Copy", volume=lab.volumes[-1].name)


def _dynamic_memory(row: PublishedRow) -> float:
    """Return the time from the start until the VM first gains memory, or first loses some."""
    _require_columns(row, "memory_gb")
    limits: dict[str, str] = {
        key: _size(_number_in_note(row, key)) for key in ("minimum", "maximum") if key in row.facts
    }
    memory: dict[str, object] = {"startup": _size(row.memory_gb), "dynamic": True}
    memory.update(limits)
    lab = _lab(row, state="off", memory=memory)
    lab.ask("start", vm=_VM)
    startup_bytes = lab.vms[0].memory.settings.startup_bytes
    gains = row.quantity == "start to first add"
    for second in range(1, _LONGEST_WAIT_SECONDS):
        lab.run(seconds=1)
        change_bytes = lab.vms[0].assigned_bytes - startup_bytes
        if change_bytes and (change_bytes > 0) == gains:
            return float(second)
    raise _NotRunError("Its memory doesn't change in the lab.")


def _failover(row: PublishedRow) -> float:
    _require_columns(row, "vm_count", "release")
    release = _RELEASES.get(row.release, row.release)
    lab = Lab.new(nodes=round(_number_in_note(row, "nodes", 2)), vms=round(row.vm_count), platform=release)
    lab.ask("crash-node", node=lab.nodes[-1].name)
    lab.run(minutes=20)
    downtimes = [vm.down_seconds for incident in lab.incidents() for vm in incident.vms if vm.down_seconds]
    if not downtimes:
        raise _NotRunError("None of its VMs fails over in the lab.")
    return max(downtimes)


_TRIALS: dict[str, Callable[[PublishedRow], float]] = {
    "live migration": _live_migration,
    "drain": _drain,
    "quick migration": _quick_migration,
    "save": _save,
    "restore": _restore,
    "boot": _boot,
    "create fixed disk": _fixed_disk,
    "merge checkpoint": _merge,
    "storage migration": _storage_migration,
    "copy": _copy,
    "dynamic memory": _dynamic_memory,
    "failover": _failover,
}
