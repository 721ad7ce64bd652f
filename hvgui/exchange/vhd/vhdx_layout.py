"""The structures of a VHDX file, by Microsoft's [MS-VHDX]: headers, region table, metadata, block table. All
little-endian."""

from __future__ import annotations

import struct
import uuid
from collections.abc import Mapping

import msgspec

from hvgui.cluster.units import KIB, MIB, TIB
from hvgui.exchange.vhd.crc32c import crc32c
from hvgui.exchange.vhd.errors import VhdError

SIGNATURE = b"vhdxfile"
HEADERS_AT, HEADER_BYTES = (64 * KIB, 128 * KIB), 4 * KIB
REGIONS_AT, REGIONS_BYTES = (192 * KIB, 256 * KIB), 64 * KIB
FIRST_BYTES = MIB
"""The size of the header section, which no other structure may use."""
MOST_BYTES = 64 * TIB
LEAST_BLOCK, MOST_BLOCK = MIB, 256 * MIB
SECTORS_IN_A_BITMAP = 2**23
BITMAP_BYTES = MIB
METADATA_TABLE_BYTES = 64 * KIB
MOST_METADATA_BYTES = 16 * MIB
"""Maximum size of the metadata region that is read. Hyper-V creates one of 1 MB."""
NOBODY = uuid.UUID(int=0)

BLOCK_TABLE = uuid.UUID("2dc27766-f623-4200-9d64-115e9bfd4a08")
METADATA = uuid.UUID("8b7ca206-4790-4b9a-b8fe-575f050f886e")
FILE_PARAMETERS = uuid.UUID("caa16737-fa36-4d43-b3b6-33f0aa44e76b")
DISK_SIZE = uuid.UUID("2fa54224-cd1b-4876-b211-5dbed83bf4b8")
DISK_ID = uuid.UUID("beca12ab-b2e6-4523-93ef-c309e000c746")
LOGICAL_SECTOR = uuid.UUID("8141bf1d-a96f-4709-ba47-f233a8faab5f")
PHYSICAL_SECTOR = uuid.UUID("cda348c7-445d-4471-9cc9-e9885251c556")
PARENT_LOCATOR = uuid.UUID("a8d35f2d-b30b-454d-abf7-d3d84834ab0c")
VHDX_PARENT = uuid.UUID("b04aefb7-d19e-4a81-b789-25b8e9445913")
_FLAGS = {FILE_PARAMETERS: 4, PARENT_LOCATOR: 4}
"""Items belong to the virtual disk (2) unless they are here; all are required (4)."""

# States of a block in the block table.
ABSENT, UNDEFINED, ZERO, UNMAPPED, PRESENT, PARTIAL = 0, 1, 2, 3, 6, 7
STATES = frozenset((ABSENT, UNDEFINED, ZERO, UNMAPPED, PRESENT, PARTIAL))

_HEADER = struct.Struct("<4sIQ16s16s16sHHIQ")
_REGIONS = struct.Struct("<4sII4x")
_REGION = struct.Struct("<16sQII")
_METADATA = struct.Struct("<8s2xH20x")
_ITEM = struct.Struct("<16sIII4x")
_LOCATOR = struct.Struct("<16s2xH")
_PAIR = struct.Struct("<IIHH")
_MOST_REGIONS, _MOST_ITEMS = 2_047, 2_047


class VhdxHeader(msgspec.Struct, frozen=True):
    """One of the two headers; the one with the higher sequence number counts."""

    sequence: int
    file_id: uuid.UUID
    """Changes whenever the file is written to."""
    content_id: uuid.UUID
    """Changes whenever the guest-visible content changes. Differencing disks identify their parent by it."""
    log_id: uuid.UUID = NOBODY
    """The null ID means that the log is empty."""
    log_bytes: int = MIB
    log_offset: int = FIRST_BYTES

    def encoded(self) -> bytes:
        """The 4,096 bytes."""
        ids = (self.file_id.bytes_le, self.content_id.bytes_le, self.log_id.bytes_le)
        raw = _HEADER.pack(b"head", 0, self.sequence, *ids, 0, 1, self.log_bytes, self.log_offset)
        return sealed(raw.ljust(HEADER_BYTES, b"\0"))


class Region(msgspec.Struct, frozen=True):
    """The location of a part of the file."""

    offset: int
    length: int
    is_required: bool = True


class Parameters(msgspec.Struct, frozen=True):
    """The disk's parameters from its metadata."""

    size_bytes: int
    block_bytes: int
    disk_id: uuid.UUID
    keeps_blocks: bool = False
    """True for a fixed disk."""
    has_parent: bool = False
    sector_bytes: int = 512
    physical_sector_bytes: int = 4096
    locator: Mapping[str, str] = {}
    """The parent locator entries, with the format's key names."""

    @property
    def blocks(self) -> int:
        """How many blocks the disk has."""
        return -(-self.size_bytes // self.block_bytes)

    @property
    def blocks_a_bitmap(self) -> int:
        """Return how many blocks share a sector bitmap. Its entry follows theirs in the block table."""
        return SECTORS_IN_A_BITMAP * self.sector_bytes // self.block_bytes

    @property
    def entries(self) -> int:
        """How many entries the block table needs."""
        bitmaps = -(-self.blocks // self.blocks_a_bitmap)
        return (
            bitmaps * (self.blocks_a_bitmap + 1)
            if self.has_parent
            else self.blocks + (self.blocks - 1) // (self.blocks_a_bitmap)
        )


def sealed(raw: bytes) -> bytes:
    """A structure with its checksum in place."""
    blank = raw[:4] + bytes(4) + raw[8:]
    return blank[:4] + struct.pack("<I", crc32c(blank)) + blank[8:]


def is_intact(raw: bytes) -> bool:
    """Return whether a structure's checksum matches."""
    return sealed(raw) == raw


def decode_vhdx_header(raw: bytes) -> VhdxHeader:
    """Decode a header. Raises VhdError with a sentence fragment."""
    if len(raw) != HEADER_BYTES or raw[:4] != b"head":
        raise VhdError("it has no header ('head')")
    if not is_intact(raw):
        raise VhdError("the checksum of its header doesn't match")
    _, _, sequence, file_id, content_id, log_id, log_version, version, log_bytes, log_offset = _HEADER.unpack_from(raw)
    if version != 1 or (log_version and log_id != bytes(16)):
        raise VhdError(f"its format version is {version}.{log_version}, but only 1.0 is supported")
    return VhdxHeader(
        sequence=sequence,
        file_id=uuid.UUID(bytes_le=file_id),
        content_id=uuid.UUID(bytes_le=content_id),
        log_id=uuid.UUID(bytes_le=log_id),
        log_bytes=log_bytes,
        log_offset=log_offset,
    )


def region_table(regions: Mapping[uuid.UUID, Region]) -> bytes:
    """Encode the 64 KB region table, which locates the block table and the metadata."""
    raw = _REGIONS.pack(b"regi", 0, len(regions))
    for identity, one in regions.items():
        raw += _REGION.pack(identity.bytes_le, one.offset, one.length, one.is_required)
    return sealed(raw.ljust(REGIONS_BYTES, b"\0"))


def decode_regions(raw: bytes) -> dict[uuid.UUID, Region]:
    """Decode a region table. Raises VhdError with a sentence fragment."""
    if len(raw) != REGIONS_BYTES or raw[:4] != b"regi":
        raise VhdError("it has no region table ('regi')")
    if not is_intact(raw):
        raise VhdError("the checksum of its region table doesn't match")
    count = _REGIONS.unpack_from(raw)[2]
    if count > _MOST_REGIONS:
        raise VhdError(f"its region table has an invalid number of regions ({count:,})")
    found = {}
    for number in range(count):
        identity, offset, length, required = _REGION.unpack_from(raw, _REGIONS.size + number * _REGION.size)
        found[uuid.UUID(bytes_le=identity)] = Region(offset, length, bool(required & 1))
    for known in (BLOCK_TABLE, METADATA):
        if known not in found:
            raise VhdError(
                f"its region table has no entry for the {'block table' if known == BLOCK_TABLE else 'metadata'}"
            )
    unknown = next((one for one, region in found.items() if region.is_required and one not in _REGIONS_KNOWN), None)
    if unknown is not None:
        raise VhdError(f"it requires support for the unknown region {unknown}")
    return found


_REGIONS_KNOWN = (BLOCK_TABLE, METADATA)


def metadata(parameters: Parameters) -> bytes:
    """Encode the metadata table, followed by its items."""
    items = {
        FILE_PARAMETERS: struct.pack(
            "<II", parameters.block_bytes, parameters.keeps_blocks | parameters.has_parent << 1
        ),
        DISK_SIZE: struct.pack("<Q", parameters.size_bytes),
        DISK_ID: parameters.disk_id.bytes_le,
        LOGICAL_SECTOR: struct.pack("<I", parameters.sector_bytes),
        PHYSICAL_SECTOR: struct.pack("<I", parameters.physical_sector_bytes),
    }
    if parameters.has_parent:
        items[PARENT_LOCATOR] = _locator(parameters.locator)
    table, behind = _METADATA.pack(b"metadata", len(items)), b""
    for identity, item in items.items():
        place = METADATA_TABLE_BYTES + len(behind)
        table += _ITEM.pack(identity.bytes_le, place, len(item), _FLAGS.get(identity, 6))
        behind += item
    return table.ljust(METADATA_TABLE_BYTES, b"\0") + behind


def _locator(pairs: Mapping[str, str]) -> bytes:
    place = _LOCATOR.size + len(pairs) * _PAIR.size
    table, behind = _LOCATOR.pack(VHDX_PARENT.bytes_le, len(pairs)), b""
    for key, value in pairs.items():
        key_raw, value_raw = key.encode("utf-16-le"), value.encode("utf-16-le", errors="replace")
        start = place + len(behind)
        table += _PAIR.pack(start, start + len(key_raw), len(key_raw), len(value_raw))
        behind += key_raw + value_raw
    return table + behind


def decode_metadata(raw: bytes) -> Parameters:
    """Decode the disk's parameters from the metadata region. Raises VhdError with a sentence fragment."""
    if len(raw) < METADATA_TABLE_BYTES or raw[:8] != b"metadata":
        raise VhdError("it has no metadata table ('metadata')")
    count = _METADATA.unpack_from(raw)[1]
    if count > _MOST_ITEMS:
        raise VhdError(f"its metadata table has an invalid number of entries ({count:,})")
    items: dict[uuid.UUID, bytes] = {}
    for number in range(count):
        identity, offset, length, flags = _ITEM.unpack_from(raw, _METADATA.size + number * _ITEM.size)
        known = uuid.UUID(bytes_le=identity)
        if offset + length > len(raw):
            raise VhdError("a metadata entry is beyond the end of the metadata")
        if known in _ITEMS_KNOWN and not flags & 1:
            items[known] = raw[offset : offset + length]
        elif flags & 4:
            raise VhdError(f"it requires support for the unknown metadata {known}")
    return _parameters(items)


_ITEMS_KNOWN = (FILE_PARAMETERS, DISK_SIZE, DISK_ID, LOGICAL_SECTOR, PHYSICAL_SECTOR, PARENT_LOCATOR)


def _parameters(items: dict[uuid.UUID, bytes]) -> Parameters:
    lengths = {FILE_PARAMETERS: 8, DISK_SIZE: 8, DISK_ID: 16, LOGICAL_SECTOR: 4, PHYSICAL_SECTOR: 4}
    if any(len(items.get(one, b"")) < length for one, length in lengths.items()):
        raise VhdError("its metadata is incomplete")
    block_bytes, flags = struct.unpack_from("<II", items[FILE_PARAMETERS])
    found = Parameters(
        size_bytes=struct.unpack_from("<Q", items[DISK_SIZE])[0],
        block_bytes=block_bytes,
        disk_id=uuid.UUID(bytes_le=items[DISK_ID][:16]),
        keeps_blocks=bool(flags & 1),
        has_parent=bool(flags & 2),
        sector_bytes=struct.unpack_from("<I", items[LOGICAL_SECTOR])[0],
        physical_sector_bytes=struct.unpack_from("<I", items[PHYSICAL_SECTOR])[0],
        locator=decode_locator(items.get(PARENT_LOCATOR, b"")) if flags & 2 else {},
    )
    if found.sector_bytes not in (512, 4096):
        raise VhdError(f"its sector size is {found.sector_bytes:,} bytes, which isn't 512 or 4,096")
    if not LEAST_BLOCK <= block_bytes <= MOST_BLOCK or block_bytes & (block_bytes - 1):
        raise VhdError(f"its block size is {block_bytes:,} bytes, which isn't a power of two between 1 MB and 256 MB")
    check_vhdx_size(found.size_bytes, found.sector_bytes)
    return found


def decode_locator(raw: bytes) -> dict[str, str]:
    """Decode the parent locator. Raises VhdError with a sentence fragment."""
    if len(raw) < _LOCATOR.size or raw[:16] != VHDX_PARENT.bytes_le:
        raise VhdError("it has a parent, but doesn't say which one")
    count, found = _LOCATOR.unpack_from(raw)[1], {}
    if _LOCATOR.size + count * _PAIR.size > len(raw):
        raise VhdError("the information about its parent is truncated")
    for number in range(count):
        key_at, value_at, key_length, value_length = _PAIR.unpack_from(raw, _LOCATOR.size + number * _PAIR.size)
        key, value = (
            raw[at : at + length].decode("utf-16-le", errors="replace").rstrip("\0")
            for at, length in ((key_at, key_length), (value_at, value_length))
        )
        found[key] = value
    return found


def identity(text: str) -> uuid.UUID | None:
    """Parse an ID in the format's notation, with braces. Returns None if it is invalid."""
    try:
        return uuid.UUID(text.strip().strip("{}"))
    except ValueError:
        return None


def check_vhdx_size(size_bytes: int, sector_bytes: int = 512) -> None:
    """Raise VhdError if the size isn't valid for a VHDX."""
    if size_bytes < sector_bytes or size_bytes % sector_bytes:
        raise VhdError(f"the size of a disk must be a multiple of {sector_bytes:,} bytes, not {size_bytes:,} bytes")
    if size_bytes > MOST_BYTES:
        raise VhdError(f"the maximum for a VHDX is 64 TB, not {size_bytes / TIB:,.1f} TB")
