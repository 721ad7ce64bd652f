"""File handling for commands: checks output paths, creates labs and reads the cluster of a lab."""

import errno
import os
from collections.abc import Iterable, Sequence
from pathlib import Path

from msgspec.structs import replace

from hvgui.cli.terminal import BadInputError, print_error
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.permissions import Privacy, is_public
from hvgui.exchange.files.replacing import KeptFileError, check_replaceable, if_forced
from hvgui.exchange.files.sqlite_files import is_recording
from hvgui.lab.file.opening import last_saved_world, write_new_lab
from hvgui.lab.messages.errors import LabError
lazy from hvgui.exchange.files.atomic_write import write_files_atomically, write_text_atomically
lazy from hvgui.exchange.inventory.comparing.summary import findings_of
lazy from hvgui.lab.file.first_state import readings_of_lab
lazy from hvgui.lab.importing.post_import import ABOUT_RECORDING
lazy from hvgui.lab.scenarios.scenario import Scenario


def check_output(path: Path, *, overwrite: bool) -> None:
    """Check that the file can be written and wouldn't replace another one by mistake. Raises BadInputError."""
    try:
        _check(path, overwrite=overwrite)
    except OSError as error:  # a parent folder that can't be accessed, or a name that is too long
        raise BadInputError(f"Can't write {path}: {(error.strerror or str(error)).lower()}.") from None


def check_outputs(outputs: Sequence[Path], inputs: Iterable[Path | None], *, overwrite: bool) -> None:
    """Check several output files, none of which may be an input or another of them. Raises BadInputError."""
    existing = [path for path in inputs if path is not None and os.path.exists(path)]  # noqa: PTH110  it never raises
    for number, path in enumerate(outputs):
        check_output(path, overwrite=True)
        if path.exists() and any(path.samefile(source) for source in existing):
            raise BadInputError(f"Can't write {path} because this command reads it. Enter another name.")
        if any(path.resolve() == earlier.resolve() for earlier in outputs[:number]):
            raise BadInputError(f"Can't write two different files as {path}. Enter another name for one of them.")
        check_output(path, overwrite=overwrite)


def write_outputs(files: dict[Path, bytes], privacy: Privacy, *, overwrite: bool) -> None:
    """Write all of these files, or none. Raises BadInputError."""
    try:
        write_files_atomically(files, privacy, if_forced(overwrite))
    except OSError as error:
        path = error.filename2 or error.filename
        raise BadInputError(f"Can't write {path}: {(error.strerror or str(error)).lower()}.") from None
    for path in files:
        warn_if_public(path, privacy)


def write_report(path: Path, pieces: Iterable[str], privacy: Privacy, *, overwrite: bool) -> None:
    """Write a text piece by piece. If that fails, nothing is left. Raises BadInputError."""
    try:
        write_text_atomically(pieces, path, privacy, if_forced(overwrite))
    except OSError as error:
        raise BadInputError(f"Can't write {path}: {(error.strerror or str(error)).lower()}.") from None
    warn_if_public(path, privacy)


def warn_if_public(path: Path, privacy: Privacy) -> None:
    """Say so if a real cluster's data has gone into a file that everybody can read. A replaced file keeps its mode."""
    if privacy is not Privacy.USUAL and is_public(path):
        print_error(f"{path} has a real cluster's data, and everybody can read it. To end that, use chmod 600.")


def _check(path: Path, *, overwrite: bool) -> None:
    if path.is_dir():
        raise BadInputError(f"{path} is a folder. Enter the name of a file.")
    try:
        check_replaceable(path, if_forced(overwrite))
    except KeptFileError as error:
        if error.errno == errno.EEXIST:
            raise BadInputError(f"{path} already exists. Use --force to replace it.") from None
        raise BadInputError(f"Can't write {path} because {error.strerror}. Enter another name.") from None
    if not path.parent.is_dir():
        raise BadInputError(f"Can't write {path} because the folder {path.parent} doesn't exist.")
    if not os.access(path.parent, os.W_OK):
        raise BadInputError(f"Can't write {path} because no files can be created in {path.parent}.")


def write_lab(record: ClusterRecord, path: Path, *, seed: int, name: str, overwrite: bool) -> None:
    """Write a new lab with this cluster. If that fails, nothing is left. Raises BadInputError."""
    try:
        write_new_lab(record, path, if_forced(overwrite), seed=seed, name=name)
    except LabError as error:
        raise BadInputError(str(error)) from None
    if overwrite:
        warn_if_public(path, privacy_of_cluster(Cluster(record)))


def print_scenario_notes(scenario: Scenario) -> None:
    """Print on standard error where the cluster differs from what its scenario says."""
    for note in scenario.notes:
        print_error(note)


def print_recording_notes(path: Path, cluster: Cluster) -> None:
    """Print on standard error which moment of a recording is used, and any damage."""
    reading = cluster.readings.own
    if reading is None or not is_recording(path):
        return
    for finding in findings_of(reading):
        if finding.where == ABOUT_RECORDING:
            print_error(finding.sentence)


def record_of(path: Path) -> ClusterRecord:
    """Return the cluster at the end of a lab, without changing the lab. Raises BadInputError."""
    try:
        return last_saved_world(path).cluster.record()
    except LabError as error:
        raise BadInputError(str(error)) from None


def record_with_readings(path: Path) -> ClusterRecord:
    """Return the cluster at the end of a lab, with its readings. Raises BadInputError.

    A lab without readings gets one that is made from its first state.
    """
    record = record_of(path)
    try:
        return replace(record, readings=readings_of_lab(record.readings, path))
    except LabError as error:
        raise BadInputError(str(error)) from None
