"""Files are recognized by content, not by name. Unsupported types are identified, with advice on what to do."""

import zipfile
from pathlib import Path

import pytest

from hvgui.exchange.imports.found_vms import ImportRefusedError
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.exchange.recognition import INSTEAD, FileKind, UnknownFileError, recognize_file, unsupported_file_message

FILES = Path(__file__).parents[1] / "data" / "files"


@pytest.mark.parametrize(
    ("content", "kind"),
    [
        (b"SQLite format 3\0" + b"\0" * 100, FileKind.LAB),
        (b"vhdxfile" + b"\0" * 600, FileKind.DISK),
        (b"\0" * 1024 + b"conectix" + b"\0" * 504, FileKind.DISK),
        (b'{"nodes": []}', FileKind.INVENTORY),
        (b'[{"type": "qemu", "vmid": 100, "name": "db"}]', FileKind.MACHINES),
        (b"\0" * 257 + b"ustar\0" + b"\1" * 600, FileKind.MACHINES),
        ('[\r\n  {"Name": "WEB01"}]'.encode("utf-16"), FileKind.INVENTORY),
        (b'# a night\ntitle = "x"\n[[request]]\nat = "1s"\n', FileKind.SCENARIO),
        ("<?xml version='1.0' encoding='utf-16'?><Envelope/>".encode("utf-16"), FileKind.MACHINES),
        (b"Name;State\nWEB01;Off\nWEB02;Off\n", FileKind.TABLE),
        ("Name\tState\r\nB\u00dcRO\tOff\r\n".encode("utf-16"), FileKind.TABLE),
        ("sep=;\r\nName;Ort\r\nWEB;K\u00f6ln\r\n".encode("cp1252"), FileKind.TABLE),
        (b"run_id,downtime_limit_ms\nr1,300\n", FileKind.MEASURED),
    ],
)
def test_format_is_detected_by_content_not_name(tmp_path: Path, content: bytes, kind: FileKind) -> None:
    path = tmp_path / "export.dat"
    path.write_bytes(content)
    assert recognize_file(path) is kind
    assert INSTEAD[kind].endswith(".")


@pytest.mark.parametrize(
    ("content", "words"),
    [
        (b"", "is empty"),
        (b"KDMV" + b"\1" * 600, "a VMware disk"),
        (b"%PDF-1.7\n", "a PDF document"),
        (b"\x1f\x8b\x08" + b"\1" * 40, "a compressed file"),
        (b'<Objs Version="1.1.0.1"/>', "ConvertTo-Json"),
        (b"<!DOCTYPE html><html></html>", "a web page"),
        (b"Name  State   CPUUsage(%)\r\n----  -----   -----------\r\nWEB01 Running 0\r\n", "Get-VM | Export-Csv"),
        (b"Dear colleagues\n", "a text file that contains no table"),
        (b"\x01\x02\0\0\x03" * 30, "has an unknown format"),
    ],
)
def test_unsupported_formats_are_named_with_a_remedy(tmp_path: Path, content: bytes, words: str) -> None:
    path = tmp_path / "inventory.json"
    path.write_bytes(content)
    with pytest.raises(UnknownFileError) as refused:
        recognize_file(path)
    assert words in str(refused.value)
    assert "\n" not in str(refused.value)


@pytest.mark.parametrize(
    ("member", "words"),
    [("word/document.xml", "text document"), ("disk.vhd", "ZIP archive"), ("xl/workbook.xml", "")],
)
def test_archives_are_told_apart(tmp_path: Path, member: str, words: str) -> None:
    path = tmp_path / "export.xlsx"
    with zipfile.ZipFile(path, "w") as file:
        file.writestr(member, "x")
    if not words:
        assert recognize_file(path) is FileKind.TABLE
        return
    with pytest.raises(UnknownFileError, match=words):
        recognize_file(path)


def test_folders_and_missing_files(tmp_path: Path) -> None:
    assert recognize_file(tmp_path) is FileKind.MACHINES
    (tmp_path / "RVTools_tabvInfo.csv").write_text("VM,Host\n")
    assert recognize_file(tmp_path) is FileKind.RVTOOLS_FOLDER
    with pytest.raises(UnknownFileError, match=r"doesn't exist\. Check the name\.$"):
        recognize_file(tmp_path / "missing.xlsx")


def test_wrong_command_suggests_the_right_one(tmp_path: Path) -> None:
    table, garbage = tmp_path / "vms.csv", tmp_path / "a.vhd"
    table.write_text("VM;CPU\nA;1\nB;2\n")
    garbage.write_bytes(b"\x01\x02\0\0\x03" * 300)
    assert "is a table. Plan a cluster from it with 'hvgui inventory'" in unsupported_file_message(
        table, FileKind.MACHINES
    )
    assert unsupported_file_message(table, FileKind.TABLE) == ""
    assert unsupported_file_message(garbage, FileKind.MACHINES) == ""


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
@pytest.mark.parametrize(
    "printed",
    [
        "\r\n\r\nName           : SQL01\r\nState          : Running\r\nProcessorCount : 4\r\nNotes          :\r\n",
        "Name       : A\nHardDrives : {a, b,\n             c}\n\nName       : B\nHardDrives : {d, e}\n",
        "Name  State\n----  -----\nSQL01 Running\n",
    ],
    ids=["list", "list with commas", "narrow table"],
)
def test_all_console_output_gets_the_advice_to_export(tmp_path, printed, encoding):
    path = tmp_path / "vms.txt"
    path.write_bytes(printed.encode(encoding))
    with pytest.raises(UnknownFileError, match="Export-Csv"):
        recognize_file(path)


PROXMOX = "#web\ncores: 2\nnet0: virtio=BC:24:11:00:00:01,bridge=vmbr0\nscsi0: lvm:vm-100-disk-0,size=32G\n[before]\n"
ROWS = '{"name": "a", "memory": 4},\n{"name": "b", "memory": 4},\n{"name": "c", "memory": 4}\n'
NO_TABLES = {
    "Proxmox": (PROXMOX, "Proxmox VE"),
    "comment before": (f"// mine\n[\n{ROWS}]", "has a comment"),
    "block before": (f"/* mine\n too */ [\n{ROWS}]", "has a comment"),
    "hash before": (f"# mine\n[\n{ROWS}]", "has a comment"),
    "comment inside": (f"[ // mine\n{ROWS}]", "has a comment"),
    "comment after": (f"[\n{ROWS}] // mine", "has a comment"),
    "YAML": ("---\nvms:\n  - name: a\n    tags: [x, y]\n  - name: b\n    tags: [x, z]\n", "YAML"),
    "PowerShell": ("# mine\n$a = 1, 2\n$b = 3, 4\n", "a script"),
    "shell": ("#!/bin/sh\nqm list | sort\npct list | sort\n", "a script"),
}


@pytest.mark.parametrize("case", NO_TABLES)
def test_other_text_with_commas_is_no_table(tmp_path: Path, case: str) -> None:
    text, words = NO_TABLES[case]
    path = tmp_path / "export.txt"
    for encoding in ("utf-8", "utf-16"):
        path.write_text(text, encoding=encoding)
        with pytest.raises(UnknownFileError, match=words):
            recognize_file(path)
        with pytest.raises(ImportRefusedError, match=words):
            scan_for_vms(path)


@pytest.mark.parametrize(
    "text",
    [
        "#TYPE VirtualMachine\nName,Memory\na,4\n",
        "#,Name,Memory\n1,a,4\n",
        "[#],[Name]\n1,a // b\n",
        "Customer: Contoso\nDate: today\nAuthor: me\nName,Memory\na,4\n",
        'Name,Notes\na,"\n$a = 1\nnet0: x"\n',
        '[{"name": "a \\" // b", "notes": "see /* and # this", "memory": 4}]',
    ],
)
def test_table_stays_a_table_when_parts_look_like_other_text(tmp_path: Path, text: str) -> None:
    path = tmp_path / "export.txt"
    path.write_text(text, encoding="utf-8")
    assert recognize_file(path) is FileKind.TABLE
