"""The table of Windows' errors, and how codes are found in texts of any language."""

import re

import pytest

from hvgui.cluster.values.error_rows import CausePlace, FailedOperation, FailureCause, FileTrouble, PathKind
from hvgui.cluster.values.error_table import CSV_AUTO_PAUSE, ERROR_TABLE, NO_LOGON_RIGHT, RPC_UNAVAILABLE
from hvgui.cluster.values.windows_errors import (
    cause_place,
    codes_in_text,
    codes_with_cause,
    error_meaning,
    file_trouble,
    find_cause,
    is_file_error,
    path_kind_in,
)
from hvgui.shipped import shipped_file

_DANGEROUS = (
    r"\bdelete|avhdx|vmgs|IgnoreIdMismatch|Merge-VHD|key protector|vmwp|chkdsk|ForceDrain|Update-VMVersion|GroupPolicy"
    r"|Everyone|disable|turn (it )?off|unconstrained|\bexpand|\battach|retry"
)


@pytest.mark.parametrize(
    ("text", "codes"),
    [
        ("Datei fehlt (0x80070002). Die Kette ist unterbrochen (0xC03A000D).", [0xC03A000D, 0x80070002]),
        ("(0x80004005) (0x80072746) (0x8009030e)", [0x8009030E, 0x80072746, 0x80004005]),
        ("Błąd 0x000013AB, 0x800713AB", [0x13AB]),
        ("错误0x80070020。", [0x80070020]),
        ("%%2147942405", [0x80070005]),
        ("0x00000000, 0x8007000200, disk0x80070002", []),
    ],
)
def test_all_codes_of_a_text_are_found_with_the_most_telling_first(text: str, codes: list[int]) -> None:
    assert codes_in_text(text) == codes


def test_each_spelling_of_a_code_has_the_same_row() -> None:
    for code in (32, 0x80070020, -2147024864):
        assert file_trouble(code) is FileTrouble.IN_USE
    assert all(error_meaning(code) == meaning for row in ERROR_TABLE for code, meaning in row.meanings.items())


@pytest.mark.parametrize(
    ("text", "operation", "path"),
    [
        (r"„C:\VMs\a.vhdx“", FailedOperation.MIGRATE, PathKind.LOCAL),
        (r"\\?\C:\VMs\a.vhdx", FailedOperation.START, PathKind.LOCAL),
        (r"de «C:\a.vhdx» vers «\\fs.example\x»", FailedOperation.EXPORT, PathKind.SHARE),
        (r"LAB\Admin", FailedOperation.MIGRATE, PathKind.NONE),
        ("", FailedOperation.START, None),
    ],
)
def test_cause_of_a_denial_depends_on_its_path(text: str, operation: FailedOperation, path: PathKind | None) -> None:
    row = find_cause(0x80070005, operation, path_kind_in(text))
    assert (row and row.path) is path


def test_only_errors_of_files_have_a_cause_in_an_unknown_operation() -> None:
    assert [is_file_error(code) for code in (5, 0xC03A000E, 0x8007274D, 0x80070050)] == [True, True, False, False]
    assert cause_place(0x80070070) is CausePlace.VOLUME
    assert cause_place(0x8007274D) is CausePlace.UNKNOWN
    assert cause_place(0x8007274D, FailedOperation.MIGRATE) is CausePlace.NODE


def test_each_cause_has_a_cure_and_none_is_dangerous() -> None:
    for row in ERROR_TABLE:
        assert bool(row.key) == bool(row.cause) == bool(row.cure) == bool(row.operations)
        assert not re.search(_DANGEROUS, row.cure, re.IGNORECASE)


def codes_in_script(text: str) -> set[int]:
    return {int(code, 16) for code in re.findall(r"['|x]([8c]0[0-9a-f]{6})\b", text, re.IGNORECASE)}


def codes_of_trouble(trouble: FileTrouble) -> set[int]:
    return {code for row in ERROR_TABLE if row.file is trouble for code in row.meanings}


def test_scripts_which_run_without_hvgui_agree_with_the_table() -> None:
    script = shipped_file("collector/Collect-HvguiInventory.ps1").read_text(encoding="utf-8")
    codes_by_place = {
        r".*\n +return 'denied'": set(codes_with_cause(FailureCause.DENIED)),
        r".*\n +return 'untrusted'": set(codes_with_cause(FailureCause.NOT_TRUSTED)),
        r".*\n +return 'unreachable'": {RPC_UNAVAILABLE},
        # Of the codes for an unknown name, only this one is WinRM's.
        r".*\n +return 'remoting'": {*codes_with_cause(FailureCause.NO_CONNECTION), 0x803381B9},
        r".*'ObjectInUse'.*": codes_of_trouble(FileTrouble.IN_USE),
        r".*'ObjectNotFound'.*": codes_of_trouble(FileTrouble.ABSENT),
        r".*\n +\$entry\['Code'\]": {CSV_AUTO_PAUSE, NO_LOGON_RIGHT},
        # These only select the events of a half-failed checkpoint, and hvgui never gets them.
        r".*-eq 3216.*": {0x80048102, 0x800703EE},
    }
    for place, codes in codes_by_place.items():
        lines = re.compile(f"^{place}", re.MULTILINE)
        assert codes_in_script("".join(lines.findall(script))) == codes, place
        script = lines.sub("", script)
    assert not codes_in_script(script)
    watcher = shipped_file("collector/Watch-HvguiCluster.ps1").read_text(encoding="utf-8")
    assert codes_in_script(watcher) == set(codes_with_cause(FailureCause.NO_COLUMN))
