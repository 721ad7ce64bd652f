"""Corrupts an import folder, as an accident or an attacker might: its disks, configurations, OVF files and links."""

import json
import os
import random
import re
import shutil
from collections.abc import Callable, Sequence
from pathlib import Path

from hvgui.cluster.values.units import GIB
from hvgui.exchange.files.sparse_files import has_data, make_sparse, set_length
from hvgui.exchange.vhd import vhd_format, vhdx_format
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.writing import create_disk
from tests.harness.files.import_folders import (
    exp_export,
    exported,
    hyper_v_export,
    ovf_text,
    tar_of,
    world_with_snapshots,
)
from tests.harness.files.large_files import resize

OUTSIDE = "do not tell 7c1d"
"""Content outside the folder, which must never appear in a result."""
_VHDX_PARTS = (65_536, 131_072, 196_608, 262_144, 2_097_152, 2_162_688, 3_145_728)
"""The offsets of the headers, the region tables, the metadata with their items, and the block table."""
_NUMBERS = ("-1", "0", "999999999999999999", "1e308", "NaN", "9" * 400, "", "0x7f", "4294967296", "2048")
_PATHS = (
    "..\\..\\outside\\secret.vhd",
    "/etc/passwd",
    "C:\\..\\..\\outside\\secret.vhd",
    "\\\\server\\share\\x.vhd",
    "..",
    ".",
    "a" * 5_000,
    "link\\secret.vhd",
    "nul\u0000.vhd",
    "file:///etc/passwd",
    "Virtual Hard Disks\\..\\..\\..\\outside\\secret.vhd",
    "con",
    "&#10;new\u202eline.vhd",
)
_DOCTYPES = (
    '<!DOCTYPE x [<!ENTITY e SYSTEM "file://{secret}">]>',
    '<!DOCTYPE x SYSTEM "{secret}">',
    '<!DOCTYPE x [<!ENTITY a "ha"><!ENTITY b "&a;&a;&a;&a;&a;&a;&a;&a;"><!ENTITY e "&b;&b;&b;&b;&b;&b;&b;&b;">]>',
    '<!DOCTYPE x [<!ENTITY % p SYSTEM "file://{secret}"> %p;]>',
)


def intact_folders(root: Path) -> list[Path]:
    """Create one intact folder of each kind, and the files outside them."""
    outside = root / "outside"
    outside.mkdir(parents=True)
    (outside / "secret.txt").write_text(OUTSIDE, encoding="utf-8")
    own = exported(world_with_snapshots().world.cluster, root / "own")
    theirs = hyper_v_export(root / "theirs" / "SQL01")
    shutil.copy(theirs / "Virtual Hard Disks" / "System.vhd", outside / "secret.vhd")
    ovf = root / "ovf" / "vm"
    ovf.mkdir(parents=True)
    (ovf / "vm.ovf").write_text(ovf_text().replace("disk1.vmdk", "disk1.vhd"), encoding="utf-8")
    shutil.copy(theirs / "Virtual Hard Disks" / "System.vhd", ovf / "disk1.vhd")
    return [
        own,
        theirs,
        ovf,
        exp_export(root / "exp" / "OLD01"),
        _of_vhdx(root / "new" / "NEW1"),
        _of_others(root / "others"),
    ]


def _of_vhdx(folder: Path) -> Path:
    """An export of a VM of generation 2, whose disk is a chain of two VHDX files."""
    disks, machines = folder / "Virtual Hard Disks", folder / "Virtual Machines"
    disks.mkdir(parents=True)
    machines.mkdir()
    create_disk(disks / "base.vhdx", VhdType.DYNAMIC, GIB)
    create_disk(disks / "child.avhdx", VhdType.DIFFERENCING, parent=disks / "base.vhdx")
    drives = [{"Path": "D:\\VM\\child.avhdx", "ControllerType": 1, "ControllerNumber": 0, "ControllerLocation": 0}]
    told = {"Name": "NEW1", "Generation": 2, "ProcessorCount": 4, "MemoryStartup": GIB, "HardDrives": drives}
    (machines / "x.vmcx").write_bytes(b"\x14\x20\x28\x01")
    (machines / "x.json").write_text(json.dumps(told), encoding="utf-8")
    return folder


def _of_others(folder: Path) -> Path:
    """Create a folder with a libvirt domain and an archive."""
    folder.mkdir()
    disk = "<disk><source file='/vm/x.vhd'/><target dev='sda'/></disk>"
    text = f"<domain><name>VM00</name><memory>1048576</memory><vcpu>2</vcpu><devices>{disk}</devices></domain>"
    (folder / "x.xml").write_text(text, encoding="utf-8")
    (folder / "x.ova").write_bytes(tar_of("x.ovf", ovf_text().encode()))
    return folder


def copy_folder(folder: Path, to: Path) -> Path:
    """Copy the folder, keeping sparse files sparse."""
    for path in sorted(folder.rglob("*")):
        place = to / path.relative_to(folder)
        if path.is_dir():
            place.mkdir(parents=True, exist_ok=True)
        else:
            place.parent.mkdir(parents=True, exist_ok=True)
            _copy_with_holes(path, place)
    return to


_COPY_BYTES = 64 * 1024


def _copy_with_holes(path: Path, place: Path) -> None:
    size = path.stat().st_size
    with path.open("rb") as source, place.open("wb") as target:
        make_sparse(target)
        for offset in range(0, size, _COPY_BYTES):
            data = source.read(_COPY_BYTES) if has_data(source.fileno(), source.seek(offset), _COPY_BYTES) else b""
            if data != bytes(len(data)):
                target.seek(offset)
                target.write(data)
        set_length(target, size)


def corrupt_folder(folder: Path, outside: Path, dice: random.Random) -> str:
    """Corrupt a folder in one to three ways, and return the name of the first."""
    kinds = []
    for _ in range(dice.choice((1, 1, 2, 3))):
        harm = dice.choice(HARMS)
        kinds.append(harm.__name__.lstrip("_"))
        harm(folder, outside, dice)
    return kinds[0]


def _disks(folder: Path) -> list[Path]:
    return [
        path
        for path in [*sorted(folder.rglob("*vhd")), *sorted(folder.rglob("*vhdx"))]
        if path.is_file() and not path.is_symlink()
    ]


def _documents(folder: Path) -> list[Path]:
    found = [path for ending in ("xml", "ovf", "exp", "json", "ova") for path in sorted(folder.rglob(f"*.{ending}"))]
    return [path for path in found if path.is_file() and not path.is_symlink()]


def _disk_bytes(folder: Path, outside: Path, dice: random.Random) -> None:
    """Flip bits in the structures of a disk."""
    del outside
    for path in dice.sample(_disks(folder), min(1, len(_disks(folder)))):
        size = path.stat().st_size
        ends = _VHDX_PARTS if path.suffix.endswith("x") else (0, 512, 1536, max(0, size - 512))
        with path.open("r+b") as file:
            for _ in range(dice.choice((1, 2, 8, 60))):
                place = min(max(0, size - 1), dice.choice(ends) + dice.randrange(1024))
                file.seek(place)
                file.write(dice.randbytes(dice.choice((1, 4, 8))))


def _sealed_disk(folder: Path, outside: Path, dice: random.Random) -> None:
    """Write impossible values into a header, with a valid checksum."""
    del outside
    for path in dice.sample(_disks(folder), min(1, len(_disks(folder)))):
        if path.stat().st_size < 3 * 1024:
            continue
        if path.suffix.endswith("x"):
            _seal_vhdx(path, dice)
            continue
        with path.open("r+b") as file:
            if dice.random() < 0.5:
                file.seek(512)
                raw = bytearray(file.read(1024))
                place = dice.choice((8, 16, 24, 28, 32, 40, 576, 580, 584, 592))
                raw[place : place + 4] = dice.choice((b"\xff" * 4, b"\0" * 4, b"\x7f\xff\xff\xff", dice.randbytes(4)))
                file.seek(512)
                file.write(vhd_format.with_checksum(bytes(raw), slice(36, 40)))
                continue
            end = path.stat().st_size - 512
            file.seek(end)
            raw = bytearray(file.read(512))
            place = dice.choice((8, 16, 40, 48, 56, 60))
            raw[place : place + 8] = dice.choice((b"\xff" * 8, bytes(8), b"\0\0\1" + bytes(5), dice.randbytes(8)))
            sealed = vhd_format.with_checksum(bytes(raw), slice(64, 68))
            for at in (0, end):
                file.seek(at)
                file.write(sealed)


def _seal_vhdx(path: Path, dice: random.Random) -> None:
    """Do the same in a VHDX: in both headers, both region tables, or the parts without a checksum."""
    twins, length = dice.choice(((vhdx_format.HEADERS_AT, 4_096), (vhdx_format.REGIONS_AT, 65_536), ((), 0)))
    with path.open("r+b") as file:
        for place in twins or dice.sample(_VHDX_PARTS[4:], 1):
            file.seek(place)
            raw = bytearray(file.read(length or 256))
            at = dice.randrange(8, 80) & ~3
            raw[at : at + 4] = dice.choice((b"\xff" * 4, b"\0" * 4, b"\xff\xff\xff\x7f", dice.randbytes(4)))
            file.seek(place)
            file.write(vhdx_format.with_crc32c(bytes(raw)) if twins and len(raw) == length else raw)


def _disk_size(folder: Path, outside: Path, dice: random.Random) -> None:
    """Truncate a disk, or make it impossibly long."""
    del outside
    for path in dice.sample(_disks(folder), min(1, len(_disks(folder)))):
        size = path.stat().st_size
        resize(path, dice.choice((0, 1, 511, 512, size // 2, size + 512, size - 1 if size else 0, 2**42)))


def _disk_cycle(folder: Path, outside: Path, dice: random.Random) -> None:
    """Replace a disk with another one, so that a disk can become its own ancestor."""
    del outside
    disks = _disks(folder)
    if len(disks) > 1:
        one, other = dice.sample(disks, 2)
        other.unlink()
        shutil.copy(one, other) if one.stat().st_size < 2**24 else os.link(one, other)


def _text(folder: Path, dice: random.Random, change: Callable[[str], str]) -> None:
    documents = _documents(folder)
    if not documents:
        return
    path = dice.choice(documents)
    raw = path.read_bytes()
    encoding = "utf-16" if raw[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8"
    text = change(raw.decode(encoding, errors="replace"))
    path.write_bytes(text.encode(encoding, errors="surrogatepass"))


def _numbers(folder: Path, outside: Path, dice: random.Random) -> None:
    """Change numbers in a configuration, including hvgui's own part."""
    del outside

    def change(text: str) -> str:
        found = list(re.finditer(r"(?<=[>:\"\[,])-?[0-9.]+(?=[<,}\"\]])", text))
        for match in sorted(dice.sample(found, min(len(found), 3)), key=lambda one: one.start(), reverse=True):
            text = text[: match.start()] + dice.choice(_NUMBERS) + text[match.end() :]
        return text

    _text(folder, dice, change)


def _paths(folder: Path, outside: Path, dice: random.Random) -> None:
    """Make file names point elsewhere."""
    del outside

    def change(text: str) -> str:
        # Only from the beginning of a value: trying every position takes hours in a text that an earlier harm inflated.
        found = list(re.finditer(r"(?<![^>\"])[^>\"]*\.a?vhd(?=[<\"])|(?<=href=\")[^\"]*", text))
        for match in reversed(found):
            if dice.random() < 0.4:
                path = dice.choice(_PATHS).replace("\0", "&#0;" if dice.random() < 0.5 else "")
                text = text[: match.start()] + path + text[match.end() :]
        return text

    _text(folder, dice, change)


def _structure(folder: Path, outside: Path, dice: random.Random) -> None:
    """Remove, duplicate or deeply nest elements and keys, or change their type."""
    del outside

    def change(text: str) -> str:
        start, end = sorted(dice.randrange(len(text) + 1) for _ in range(2))
        piece = text[start : min(end, start + 3_000)]
        return (
            text[:start]
            + dice.choice(("", piece * 3, "<a>" * 5_000, "{" * 5_000, "\ud800", "null", "\x07"))
            + text[end:]
        )

    _text(folder, dice, change)


def _values(folder: Path, outside: Path, dice: random.Random) -> None:
    """Replace values: true for a number, null for a list, an unknown name for a known one."""
    del outside

    def change(text: str) -> str:
        found = list(re.finditer(r"(?<=[:\[,])(true|false|null|\[\]|\{)|(?<=\")[a-z_]{2,20}(?=\\?\":)", text))
        for match in dice.sample(found, min(len(found), 2)):
            word = dice.choice(("null", "true", "[]", "{}", '"x"', "7", "machine", "\u00e9"))
            text = text[: match.start()] + word + text[match.end() :]
        return text

    _text(folder, dice, change)


def _entities(folder: Path, outside: Path, dice: random.Random) -> None:
    """Add a document type with external or expanding entities."""

    def change(text: str) -> str:
        doctype = dice.choice(_DOCTYPES).format(secret=outside / "secret.txt")
        head, end, rest = text.partition("?>")
        body = re.sub(r"(?<=>)VM00(?=<)|(?<=>)SQL01(?=<)|(?<=>)(?:Win_2008-R2|OLD01)(?=<)", "&e;", rest)
        return head + end + doctype + body if end else doctype + text

    _text(folder, dice, change)


def _bytes(folder: Path, outside: Path, dice: random.Random) -> None:
    """Flip bits in a configuration, or truncate it."""
    del outside
    documents = _documents(folder)
    if not documents:
        return
    path = dice.choice(documents)
    raw = bytearray(path.read_bytes())
    for _ in range(dice.choice((1, 3, 30))):
        if raw:
            raw[dice.randrange(len(raw))] = dice.randrange(256)
    path.write_bytes(raw if dice.random() < 0.7 else raw[: dice.randrange(len(raw) + 1)])


def _links(folder: Path, outside: Path, dice: random.Random) -> None:
    """Replace a file or folder with a special file, or with a link that is external, circular or dangling."""
    paths = [path for path in sorted(folder.rglob("*")) if not path.is_symlink()]
    if not paths:
        return
    path = dice.choice(paths)
    shutil.rmtree(path) if path.is_dir() else path.unlink()
    kind = dice.randrange(6)
    if kind == 0:
        path.symlink_to(outside / dice.choice(("secret.txt", "secret.vhd")))
    elif kind == 1:
        path.symlink_to(outside)
    elif kind == 2:
        path.symlink_to(path)
    elif kind == 3:
        os.mkfifo(path)
    elif kind == 4:
        path.symlink_to("/dev/zero")
    else:
        path.mkdir()


def _missing(folder: Path, outside: Path, dice: random.Random) -> None:
    """Delete files, or swap their names."""
    del outside
    files = [path for path in sorted(folder.rglob("*")) if path.is_file() and not path.is_symlink()]
    for path in dice.sample(files, min(len(files), 2)):
        if dice.random() < 0.5:
            path.unlink()
        else:
            path.rename(path.with_name(dice.choice(("x.xml", "x.vhd", "config.xml", "x.ovf", ".x.0123abcd.part"))))


HARMS: Sequence[Callable[[Path, Path, random.Random], None]] = (
    _disk_bytes,
    _sealed_disk,
    _disk_size,
    _disk_cycle,
    _numbers,
    _paths,
    _structure,
    _values,
    _entities,
    _bytes,
    _links,
    _missing,
)
