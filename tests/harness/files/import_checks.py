"""Checks that a corrupted import gives either an error message or valid VMs, and that it writes nothing."""

import hashlib
import os
import stat
from pathlib import Path

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.state.world import Recorder
from hvgui.exchange.imports.found_vms import FoundVm, ImportRefusedError, ScanResult
from hvgui.exchange.imports.plan import ImportChoices, plan_import
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.requests.core.problems import blockers
from tests.harness.engine.storage_labs import storage_record
from tests.harness.files.import_fuzzing import OUTSIDE

GUID = "00000000-0000-4000-8000-00000000c0de"


def check_import(path: Path) -> str:
    """Scan a folder, import its VMs and return the result. Raises AssertionError if the result isn't allowed."""
    try:
        found = scan_for_vms(path)
    except ImportRefusedError as error:
        _is_sentence(str(error))
        return "refused"
    assert OUTSIDE not in repr(found)
    for problem in found.all_problems:
        _is_sentence(str(problem))
    return _imported(found)


def _is_sentence(text: str) -> None:
    assert text, "an empty sentence"
    assert text.isprintable(), ascii(text)
    assert text[-1] in ".)'}", text
    assert len(text) < 3_000, text
    assert OUTSIDE not in text


def _imported(found: ScanResult) -> str:
    results = [_one_imported(one, storage_record()) for one in found.machines]
    return next((one for one in ("imported", "refused by the cluster") if one in results), "blocked")


def _one_imported(one: FoundVm, record: ClusterRecord) -> str:
    choices = ImportChoices(node=NodeId(0), guid=GUID)
    try:
        plan = plan_import(one, choices, Cluster(record))
    except ImportRefusedError as error:
        _is_sentence(str(error))
        assert not one.is_importable
        return "blocked"
    for sentence in plan.changed:
        _is_sentence(sentence)
    world, sink = new_world(record, 1), Recorder()
    wrong = blockers(plan.request.check(world.cluster))
    for problem in wrong:
        assert str(problem).strip()
    if wrong:
        return "refused by the cluster"
    assert apply(world, plan.request, sink).accepted
    advance_to(world, nanoseconds(30), sink)
    assert not inconsistencies(world.cluster.record())
    return "imported"


def state_of(folder: Path) -> str:
    """Return the names, types, sizes and modification times below a folder. Contents aren't read, as some are
    endless."""
    found = hashlib.sha256()
    for top, folders, files in os.walk(folder):
        for name in sorted([*folders, *files]):
            told = os.lstat(Path(top) / name)
            kind = stat.S_IFMT(told.st_mode)
            found.update(f"{top}/{name} {kind} {told.st_size} {told.st_mtime_ns}".encode(errors="surrogateescape"))
    return found.hexdigest()
