"""Reading, writing, converting and checking VHDX files, cross-checked with qemu-img and libvhdi."""

import random
import shutil
import struct
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.values.units import GIB, KIB, MIB, TIB
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.vhd import vhdx_format
from hvgui.exchange.vhd.checking import check_disk
from hvgui.exchange.vhd.edits import compact, convert, expand, merge, reconnect
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import describe_disk, open_image
from hvgui.exchange.vhd.vhd_format import VhdType
from hvgui.exchange.vhd.vhdx_format import crc32c, first_regions, newest_header
from hvgui.exchange.vhd.writing import create_disk, new_disk_writer, new_file

QEMU, QEMU_IO = shutil.which("qemu-img"), shutil.which("qemu-io")
needs_qemu = pytest.mark.skipif(QEMU is None or QEMU_IO is None, reason="qemu-img isn't installed")
SIZE = 5 * MIB + 4 * KIB
Writes = list[tuple[int, bytes]]


def qemu(*arguments: str | Path) -> str:
    """Run qemu-img and return its output. Asserts that it succeeds."""
    told = subprocess.run([str(QEMU), *arguments], capture_output=True, text=True, check=False, timeout=60)
    assert told.returncode == 0, told.stdout + told.stderr
    return told.stdout


def writes(seed: int, count: int = 8) -> Writes:
    """Pieces of whole sectors."""
    chance = random.Random(seed)
    made = []
    for _ in range(count):
        length = 512 * chance.randint(1, 300)
        made.append((512 * chance.randint(0, (SIZE - length) // 512), chance.randbytes(length)))
    return made


def expected_content(*layers: Writes) -> bytes:
    """The expected contents after these writes."""
    whole = bytearray(SIZE)
    for layer in layers:
        for offset, data in layer:
            whole[offset : offset + len(data)] = data
    return bytes(whole)


def written(path: Path, kind: VhdType, layer: Writes, parent: Path | None = None) -> Path:
    """A disk with some content."""
    with new_file(path, Privacy.USUAL) as file:
        if parent is None:
            writer = new_disk_writer(file, path, kind, SIZE)
        else:
            with open_image(parent) as image:
                writer = new_disk_writer(file, path, kind, SIZE, image)
        for offset, data in layer:
            writer.write(offset, data)
        writer.finish()
    return path


def content(path: Path) -> bytes:
    """The disk's contents as the guest sees them."""
    with open_image(path) as image:
        return image.read(0, image.size_bytes)


def test_checksum_is_crc32c() -> None:
    """Uses the test vector for 32 zeros in RFC 3720, section B.4."""

    def bit_by_bit(data: bytes) -> int:
        state = 0xFFFF_FFFF
        for byte in data:
            state ^= byte
            for _ in range(8):
                state = state >> 1 ^ (0x82F6_3B78 if state & 1 else 0)
        return state ^ 0xFFFF_FFFF

    assert bit_by_bit(bytes(32)) == 0x8A91_36AA
    data = random.Random(1).randbytes(1024)
    assert crc32c(data) == bit_by_bit(data)


@needs_qemu
@pytest.mark.parametrize("kind", [VhdType.FIXED, VhdType.DYNAMIC])
def test_qemu_accepts_written_disks(tmp_path: Path, kind: VhdType) -> None:
    layer = writes(1)
    path, raw = written(tmp_path / "one.vhdx", kind, layer), tmp_path / "one.raw"
    raw.write_bytes(expected_content(layer))
    qemu("check", "-f", "vhdx", path)
    assert "identical" in qemu("compare", "-f", "vhdx", "-F", "raw", path, raw)
    assert content(path) == expected_content(layer)
    assert not check_disk(path)


@needs_qemu
@pytest.mark.parametrize("kind", ["dynamic", "fixed"])
def test_disk_written_by_qemu_is_read_and_converted_both_ways(tmp_path: Path, kind: str) -> None:
    raw, theirs, vhd, again = (tmp_path / name for name in ("one.raw", "theirs.vhdx", "one.vhd", "again.vhdx"))
    raw.write_bytes(expected_content(writes(2)))
    qemu("convert", "-f", "raw", "-O", "vhdx", "-o", f"subformat={kind},block_size=1M", raw, theirs)
    assert content(theirs) == raw.read_bytes()
    assert not check_disk(theirs)
    told = describe_disk(theirs)
    assert (told.format, told.kind, told.size_bytes) == ("VHDX", kind, SIZE)
    convert(theirs, vhd, VhdType.DYNAMIC)
    assert describe_disk(vhd).format == "VHD"
    convert(vhd, again, VhdType.FIXED)
    qemu("check", "-f", "vhdx", again)
    assert "identical" in qemu("compare", "-f", "vhdx", "-F", "vhdx", again, theirs)


@pytest.mark.slow(but=["3145728"])
@needs_qemu
@pytest.mark.parametrize("size", [3 * MIB, 127 * GIB, 64 * TIB])
def test_new_disks_of_any_size_are_valid_and_small(tmp_path: Path, size: int) -> None:
    path = tmp_path / "new.vhdx"
    create_disk(path, VhdType.DYNAMIC, size)
    assert f"({size} bytes)" in qemu("info", "-f", "vhdx", path)
    qemu("check", "-f", "vhdx", path)
    assert not check_disk(path)
    assert path.stat().st_size <= 20 * MIB


@pytest.mark.slow
def test_chain_returns_the_latest_write(tmp_path: Path) -> None:
    """Zeros in a child hide the parent's data, both in part of a block and in a whole block."""
    layers = [writes(3), [*writes(4), (2 * MIB, bytes(2 * MIB))], [*writes(5), (64 * KIB, bytes(8 * KIB))]]
    paths = [written(tmp_path / "0.vhdx", VhdType.DYNAMIC, layers[0])]
    for number in (1, 2):
        paths.append(written(tmp_path / f"{number}.avhdx", VhdType.DIFFERENCING, layers[number], paths[-1]))
    whole = expected_content(*layers)
    assert content(paths[-1]) == whole
    assert not check_disk(paths[-1])
    pyvhdi = pytest.importorskip("pyvhdi", reason="libvhdi-python isn't installed")
    files = []
    for path in paths:
        file = pyvhdi.file()
        file.open(str(path))
        if files:
            file.set_parent(files[-1])
        files.append(file)
    assert files[-1].read_buffer(SIZE) == whole


@pytest.mark.slow
def test_edits_keep_the_content_and_update_children(tmp_path: Path) -> None:
    layers = [writes(6), writes(7), writes(8)]
    base = written(tmp_path / "base.vhdx", VhdType.DYNAMIC, layers[0])
    middle = written(tmp_path / "middle.avhdx", VhdType.DIFFERENCING, layers[1], base)
    top = written(tmp_path / "top.avhdx", VhdType.DIFFERENCING, layers[2], middle)
    for path in (base, middle, top):
        compact(path)
    assert content(top) == expected_content(*layers), "a compacted disk is the one that its children know"
    assert merge(middle).path == base
    with pytest.raises(VhdError, match="is a different disk or has been modified"):
        content(middle)
    reconnect(top, base)
    assert content(top) == expected_content(*layers), "the parent shows what its merged child showed"
    assert content(merge(top, tmp_path / "new.vhd").path) == expected_content(*layers)
    expand(base, 8 * MIB)
    assert content(base) == expected_content(*layers[:2]) + bytes(8 * MIB - SIZE)
    assert not check_disk(base)
    with pytest.raises(VhdError, match="the parent of a VHD must be a VHD, but"):
        create_disk(tmp_path / "child.vhd", VhdType.DIFFERENCING, parent=base)
    with pytest.raises(VhdError, match="the parent of a VHDX must be a VHDX, but"):
        create_disk(tmp_path / "child.vhdx", VhdType.DIFFERENCING, parent=tmp_path / "new.vhd")
    with pytest.raises(VhdError, match="the maximum for a VHDX is 64 TB, not"):
        create_disk(tmp_path / "huge.vhdx", VhdType.DYNAMIC, 65 * TIB)


def reader(path: Path) -> Callable[[int, int], bytes]:
    """Read bytes from a file by offset and length."""
    raw = path.read_bytes()
    return lambda place, length: raw[place : place + length]


def patch(path: Path, place: int, data: bytes) -> None:
    """Overwrite bytes in a file."""
    with path.open("r+b") as file:
        file.seek(place)
        file.write(data)


@needs_qemu
def test_the_log_of_a_crashed_host_is_replayed_in_memory_only(tmp_path: Path) -> None:
    """qemu's last log entry with the old block table, as after a power failure."""
    path = tmp_path / "crashed.vhdx"
    qemu("create", "-f", "vhdx", "-o", "block_size=1M", path, "4M")
    subprocess.run([str(QEMU_IO), "-f", "vhdx", "-c", "write -P 7 1M 64k", path], check=True, capture_output=True)
    read = reader(path)
    header = newest_header(read)
    table = first_regions(read)[vhdx_format.BLOCK_TABLE]
    log_id = vhdx_format.decode_vhdx_header(header.encoded()).log_id
    assert log_id == vhdx_format.NOBODY
    entry = read(header.log_offset, 64)
    crashed = replace(header, log_id=type(header.log_id)(bytes_le=entry[32:48]))
    for place in vhdx_format.HEADERS_AT:
        patch(path, place, crashed.encoded())
    patch(path, table.offset, bytes(4 * KIB))
    before = path.read_bytes()
    with open_image(path) as image:
        assert image.read(MIB, 64 * KIB) == b"\7" * 64 * KIB
        assert image.read(0, MIB) == bytes(MIB)
    assert describe_disk(path).is_open
    assert not check_disk(path)
    with pytest.raises(VhdError, match="wasn't closed because a VM is using it or its host lost power"):
        compact(path)
    convert(path, tmp_path / "copy.vhdx", VhdType.DYNAMIC)
    assert content(tmp_path / "copy.vhdx") == content(path)
    assert path.read_bytes() == before, "somebody's file stays as it is"
    qemu("check", "-r", "all", "-f", "vhdx", path)
    assert content(path)[MIB : MIB + 4] == b"\7" * 4, "qemu replays the same"
    path.write_bytes(before)
    patch(path, header.log_offset + 4_200, b"\1")
    assert "it wasn't closed, and its log has no complete entry" in str(check_disk(path)[0])


HEAD_1, HEAD_2 = vhdx_format.HEADERS_AT
REGIONS_1, REGIONS_2 = vhdx_format.REGIONS_AT


def damage_both_copies(first: int, second: int, data: bytes) -> Callable[[Path], None]:
    """Damage both copies."""

    def harm(path: Path) -> None:
        patch(path, first, data)
        patch(path, second, data)

    return harm


@pytest.mark.slow(but=["harm-header-it has no header"])
@pytest.mark.parametrize(
    ("harm", "where", "sentence"),
    [
        (damage_both_copies(HEAD_1, HEAD_2, b"x"), "header", "it has no header"),
        (damage_both_copies(HEAD_1 + 80, HEAD_2 + 80, b"x"), "header", "checksum of its header"),
        (damage_both_copies(REGIONS_1, REGIONS_2, b"x"), "region table", "it has no region table ('regi')"),
        (lambda path: patch(path, REGIONS_1 + 99, b"x"), "region table", "doesn't match. Its copy is valid"),
        (lambda path: patch(path, 2 * MIB, b"x"), "metadata", "it has no metadata table ('metadata')"),
        (lambda path: patch(path, 2 * MIB + 64 * KIB, b"\0\0\1\0"), "metadata", "isn't a power of two"),
        (lambda path: patch(path, 3 * MIB, struct.pack("<Q", 900 << 20 | 6)), "block table", "the truncated file"),
        (
            lambda path: patch(path, 3 * MIB, struct.pack("<Q", 2 << 20 | 6)),
            "block table",
            "an entry points into the file's other structures: block",
        ),
        (
            lambda path: patch(path, 3 * MIB, struct.pack("<Q", 4 << 20 | 5)),
            "block table",
            "an entry has an invalid state: block",
        ),
        (lambda path: patch(path, 3 * MIB, struct.pack("<Q", 4 << 20 | 7)), "block table", "the disk has no parent"),
        (lambda path: path.write_bytes(path.read_bytes()[: 3 * MIB]), "region table", "which is truncated"),
        (
            lambda path: path.write_bytes(path.read_bytes()[: 4 * KIB]),
            "header",
            "it is truncated: it has 4,096 bytes, but refers to byte",
        ),
    ],
)
def test_damage_gives_a_clear_error(tmp_path: Path, harm: Callable[[Path], None], where: str, sentence: str) -> None:
    path = written(tmp_path / "one.vhdx", VhdType.DYNAMIC, [(0, b"\1" * 512)])
    harm(path)
    (damage,) = check_disk(path)
    assert damage.where == where
    assert sentence in damage.what


@pytest.mark.slow
def test_damaged_file_is_readable_or_gives_a_clear_error(tmp_path: Path) -> None:
    """Bits are flipped in the structures and the checksums are fixed up. Wrong values must not cost time or memory."""
    base = written(tmp_path / "base.vhdx", VhdType.DYNAMIC, [(0, b"\1" * 512)])
    child = written(tmp_path / "child.avhdx", VhdType.DIFFERENCING, [(0, b"\2" * 512)], base)
    dice, results = random.Random(9), set()
    places = ((HEAD_1, 80), (REGIONS_1, 80), (2 * MIB, 232), (2 * MIB + 64 * KIB, 200), (3 * MIB, 32))
    whole = {place: reader(child)(place, vhdx_format.REGIONS_BYTES) for place, _ in places}
    for _ in range(40):
        start, length = dice.choice(places)
        raw = bytearray(whole[start])
        for _ in range(dice.choice((1, 4))):
            raw[dice.randrange(length)] = dice.choice((0, 1, 255, dice.randrange(256)))
        for place in (HEAD_1, HEAD_2) if start == HEAD_1 else (REGIONS_1, REGIONS_2) if start == REGIONS_1 else ():
            size = vhdx_format.HEADER_BYTES if start == HEAD_1 else vhdx_format.REGIONS_BYTES
            patch(child, place, vhdx_format.with_crc32c(bytes(raw[:size])))
        if start >= 2 * MIB:
            patch(child, start, bytes(raw))
        try:
            with open_image(child, within=tmp_path) as image:
                image.read(0, min(image.size_bytes, MIB))
            results.add("read")
        except VhdError as error:
            assert "\n" not in str(error)
            results.add("refused")
        check_disk(child)
        for place, _ in places:
            patch(child, place, whole[place])
        patch(child, HEAD_2, whole[HEAD_1][: vhdx_format.HEADER_BYTES])
        patch(child, REGIONS_2, whole[REGIONS_1])
    assert results == {"read", "refused"}
