"""How long `hvgui inventory` takes to refuse an RVTools export that is too large, and how much memory. Run by hand on
Linux: `python tests/bench/table_limits.py FOLDER [ROWS ...]`. The exports are written once and stay in the folder.
Aims: less than 2 s of processor time, and less than 500 MB.
"""

import os
import re
import subprocess
import sys
import zipfile
from pathlib import Path

from tests.bench.measuring import sized
from tests.harness.files.workbook_writing import column_name, write_workbook

_FIRST = ("VM", "Powerstate", "Template", "CPUs", "Memory", "Provisioned MiB", "In Use MiB", "Cluster", "VM UUID")
_HEADINGS = (*_FIRST, *(f"Column {number}" for number in range(81)))
_OWN_TEXTS = 8
"""Texts that differ from VM to VM, such as paths and addresses."""


def write_export(path: Path, rows: int, *, has_dimension: bool) -> None:
    """Write a vInfo of 90 columns with 1,000 VMs per cluster, a tenth of them off."""
    texts = [*_HEADINGS, "poweredOn", "poweredOff", "False", *(f"Cluster{number}" for number in range(1_000))]
    # A string is the index of a shared text, or a placeholder for one. An int is a number.
    own_texts = [f"{{own[{index}]}}" for index in range(_OWN_TEXTS)]
    values = [own_texts[0], "{state}", "92", 2, 4096, 153_600, 61_440, "{cluster}", *own_texts[1:]]
    values += [str(column) if column % 3 else column for column in range(len(values), len(_HEADINGS))]

    def row_of(cells: list[object]) -> str:
        parts = []
        for column, value in enumerate(cells):
            kind = ' t="s"' if isinstance(value, str) else ""
            parts.append(f'<c r="{column_name(column)}@" s="0"{kind}><v>{value}</v></c>')
        return f'<row r="@">{"".join(parts)}</row>'

    row = row_of(values)
    sheet = "xl/worksheets/sheet1.xml"
    strings = "xl/sharedStrings.xml"
    with zipfile.ZipFile(write_workbook(path, {"vInfo": []})) as file:
        members = {name: file.read(name).decode() for name in file.namelist()}
    dimension = f'<dimension ref="A1:CL{rows + 1}"/>' if has_dimension else ""
    start, end = re.sub("<dimension[^>]*>", dimension, members.pop(sheet)).split("</sheetData>")
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as file:
        with file.open(sheet, "w", force_zip64=True) as part:
            headings = row_of([str(column) for column in range(len(_HEADINGS))])
            part.write((start + headings.replace("@", "1")).encode())
            for vm in range(rows):
                first = len(texts) + vm * _OWN_TEXTS
                cells = row.format(own=range(first, first + 8), state=90 + (vm % 10 == 7), cluster=93 + vm // 1_000)
                part.write(cells.replace("@", str(vm + 2)).encode())
            part.write(f"</sheetData>{end}".encode())
        with file.open(strings, "w") as part:
            part.write(members.pop(strings).removesuffix("</sst>").encode())
            part.write("".join(f"<si><t>{text}</t></si>" for text in texts).encode())
            items = "".join(f"<si><t>vm@ and its value number {index}</t></si>" for index in range(_OWN_TEXTS))
            for vm in range(rows):
                part.write(items.replace("@", str(vm)).encode())
            part.write(b"</sst>")
        for name, text in members.items():
            file.writestr(name, text)


def measure(path: Path, *options: str) -> None:
    """Print the processor time and peak memory of the whole command, and the start of what it says."""
    command = [sys.executable, "-m", "hvgui", "inventory", str(path), "-o", f"{path}.hvlab", "--force", *options]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as child:
        assert child.stderr is not None
        errors = child.stderr.read()
        used = os.wait4(child.pid, 0)[2]
    label = " ".join((path.name, *options))
    seconds = used.ru_utime + used.ru_stime
    sys.stdout.write(f"{label:<48} {seconds:5.2f} s {used.ru_maxrss // 1024:5,} MB  {errors.strip()[:90]}\n")


def main() -> None:
    """Measure each export as a whole, and with one of its clusters."""
    for rows in map(int, sys.argv[2:] or (9_000, 150_000, 1_000_000)):
        for has_dimension in sized((True, False), (False,)):
            path = Path(sys.argv[1]) / f"{rows}{'' if has_dimension else '-no-dimension'}.xlsx"
            if not path.exists():
                write_export(path, rows, has_dimension=has_dimension)
            measure(path)
            measure(path, "--cluster", "Cluster0")


if __name__ == "__main__":
    main()
