"""The VHDX format: headers, region table, metadata, block table and log. All numbers are little-endian."""

import struct
import uuid
from collections.abc import Callable, Mapping
from functools import cache

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.values.units import KIB, MIB, TIB
from hvgui.exchange.vhd.errors import VhdError

SIGNATURE = b"vhdxfile"
HEADERS_AT = (64 * KIB, 128 * KIB)
HEADER_BYTES = 4 * KIB
REGIONS_AT = (192 * KIB, 256 * KIB)
REGIONS_BYTES = 64 * KIB
FIRST_BYTES = MIB
"""The size of the header section, which no other structure may use."""
MAX_BYTES = 64 * TIB
MIN_BLOCK = MIB
MAX_BLOCK = 256 * MIB
SECTORS_IN_A_BITMAP = 2**23
BITMAP_BYTES = MIB
METADATA_TABLE_BYTES = 64 * KIB
MAX_METADATA_BYTES = 16 * MIB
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
ABSENT = 0
UNDEFINED = 1
ZERO = 2
UNMAPPED = 3
PRESENT = 6
PARTIAL = 7
STATES = frozenset((ABSENT, UNDEFINED, ZERO, UNMAPPED, PRESENT, PARTIAL))

_HEADER = struct.Struct("<4sIQ16s16s16sHHIQ")
_REGIONS = struct.Struct("<4sII4x")
_REGION = struct.Struct("<16sQII")
_METADATA = struct.Struct("<8s2xH20x")
_ITEM = struct.Struct("<16sIII4x")
_LOCATOR = struct.Struct("<16s2xH")
_PAIR = struct.Struct("<IIHH")
_MAX_REGIONS = 2_047
_MAX_ITEMS = 2_047

_REGIONS_KNOWN = (BLOCK_TABLE, METADATA)

_ITEMS_KNOWN = (FILE_PARAMETERS, DISK_SIZE, DISK_ID, LOGICAL_SECTOR, PHYSICAL_SECTOR, PARENT_LOCATOR)

_POLYNOMIAL = 0x82F6_3B78
_LANE_BYTES = 64
"""Chunks of this size are computed in parallel and then combined."""
_Words = NDArray[np.uint32]

Read = Callable[[int, int], bytes]
"""Reads bytes by offset and length. Raises VhdError beyond the end of the file."""

SECTOR = 4 * KIB
MAX_LOG_BYTES = 16 * MIB
"""Longer logs aren't replayed. Hyper-V's logs have 1 MB."""
_ENTRY = struct.Struct("<4sIIIQI4x16sQQ")
_DESCRIPTOR = struct.Struct("<4sIQQQ")
_MAX_READ = 16
"""Maximum bytes checked, as a multiple of the log's length. Remains of older entries overlap the newer ones."""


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
        """Return the header's 4,096 bytes."""
        ids = (self.file_id.bytes_le, self.content_id.bytes_le, self.log_id.bytes_le)
        raw = _HEADER.pack(b"head", 0, self.sequence, *ids, 0, 1, self.log_bytes, self.log_offset)
        return with_crc32c(raw.ljust(HEADER_BYTES, b"\0"))


class Region(msgspec.Struct, frozen=True):
    """The location of a part of the file."""

    offset: int
    length: int
    is_required: bool = True


class MetadataItem(msgspec.Struct, frozen=True):
    """An item of metadata that another program has added."""

    identity: uuid.UUID
    flags: int
    content: bytes

    @property
    def is_of_virtual_disk(self) -> bool:
        """Return whether the item describes the disk that the guest sees, and not the file (MS-VHDX 2.6.1.2)."""
        return bool(self.flags & 2)


class VhdxParameters(msgspec.Struct, frozen=True):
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
    other_items: tuple[MetadataItem, ...] = ()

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
        if self.has_parent:
            return bitmaps * (self.blocks_a_bitmap + 1)
        return self.blocks + (self.blocks - 1) // (self.blocks_a_bitmap)


def with_crc32c(raw: bytes) -> bytes:
    """Return a structure with its checksum in place."""
    blank = raw[:4] + bytes(4) + raw[8:]
    return blank[:4] + struct.pack("<I", crc32c(blank)) + blank[8:]


def is_intact(raw: bytes) -> bool:
    """Return whether a structure's checksum matches."""
    return with_crc32c(raw) == raw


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


def encode_region_table(regions: Mapping[uuid.UUID, Region]) -> bytes:
    """Encode the 64 KB region table, which locates the block table and the metadata."""
    raw = _REGIONS.pack(b"regi", 0, len(regions))
    for identity, region in regions.items():
        raw += _REGION.pack(identity.bytes_le, region.offset, region.length, region.is_required)
    return with_crc32c(raw.ljust(REGIONS_BYTES, b"\0"))


def decode_regions(raw: bytes) -> dict[uuid.UUID, Region]:
    """Decode a region table. Raises VhdError with a sentence fragment."""
    if len(raw) != REGIONS_BYTES or raw[:4] != b"regi":
        raise VhdError("it has no region table ('regi')")
    if not is_intact(raw):
        raise VhdError("the checksum of its region table doesn't match")
    count = _REGIONS.unpack_from(raw)[2]
    if count > _MAX_REGIONS:
        raise VhdError(f"its region table has an invalid number of regions ({count:,})")
    regions = {}
    for number in range(count):
        identity, offset, length, required = _REGION.unpack_from(raw, _REGIONS.size + number * _REGION.size)
        regions[uuid.UUID(bytes_le=identity)] = Region(offset, length, bool(required & 1))
    for required_id, name in ((BLOCK_TABLE, "block table"), (METADATA, "metadata")):
        if required_id not in regions:
            raise VhdError(f"its region table has no entry for the {name}")
    unknown = next((key for key, region in regions.items() if region.is_required and key not in _REGIONS_KNOWN), None)
    if unknown is not None:
        raise VhdError(f"it requires support for the unknown region {unknown}")
    return regions


def encode_metadata(parameters: VhdxParameters) -> bytes:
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
    entries = [MetadataItem(identity, _FLAGS.get(identity, 6), content) for identity, content in items.items()]
    entries += parameters.other_items
    table = _METADATA.pack(b"metadata", len(entries))
    contents = b""
    for entry in entries:
        place = METADATA_TABLE_BYTES + len(contents) if entry.content else 0
        table += _ITEM.pack(entry.identity.bytes_le, place, len(entry.content), entry.flags)
        contents += entry.content
    return table.ljust(METADATA_TABLE_BYTES, b"\0") + contents


def _locator(pairs: Mapping[str, str]) -> bytes:
    place = _LOCATOR.size + len(pairs) * _PAIR.size
    table = _LOCATOR.pack(VHDX_PARENT.bytes_le, len(pairs))
    contents = b""
    for key, value in pairs.items():
        key_raw = key.encode("utf-16-le")
        value_raw = value.encode("utf-16-le", errors="replace")
        start = place + len(contents)
        table += _PAIR.pack(start, start + len(key_raw), len(key_raw), len(value_raw))
        contents += key_raw + value_raw
    return table + contents


def decode_metadata(raw: bytes) -> VhdxParameters:
    """Decode the disk's parameters from the metadata region. Raises VhdError with a sentence fragment."""
    if len(raw) < METADATA_TABLE_BYTES or raw[:8] != b"metadata":
        raise VhdError("it has no metadata table ('metadata')")
    count = _METADATA.unpack_from(raw)[1]
    if count > _MAX_ITEMS:
        raise VhdError(f"its metadata table has an invalid number of entries ({count:,})")
    items: dict[uuid.UUID, bytes] = {}
    other_items = []
    other_bytes = 0
    for number in range(count):
        identity, offset, length, flags = _ITEM.unpack_from(raw, _METADATA.size + number * _ITEM.size)
        known = uuid.UUID(bytes_le=identity)
        if offset + length > len(raw):
            raise VhdError("a metadata entry is beyond the end of the metadata")
        if known in _ITEMS_KNOWN and not flags & 1:
            items[known] = raw[offset : offset + length]
        elif flags & 4:
            raise VhdError(f"it requires support for the unknown metadata {known}")
        else:
            other_bytes += length
            if other_bytes > len(raw):
                raise VhdError("the entries of its metadata overlap each other")
            other_items.append(MetadataItem(known, flags, raw[offset : offset + length]))
    return msgspec.structs.replace(_parameters(items), other_items=tuple(other_items))


def _parameters(items: dict[uuid.UUID, bytes]) -> VhdxParameters:
    lengths = {FILE_PARAMETERS: 8, DISK_SIZE: 8, DISK_ID: 16, LOGICAL_SECTOR: 4, PHYSICAL_SECTOR: 4}
    if any(len(items.get(key, b"")) < length for key, length in lengths.items()):
        raise VhdError("its metadata is incomplete")
    block_bytes, flags = struct.unpack_from("<II", items[FILE_PARAMETERS])
    parameters = VhdxParameters(
        size_bytes=struct.unpack_from("<Q", items[DISK_SIZE])[0],
        block_bytes=block_bytes,
        disk_id=uuid.UUID(bytes_le=items[DISK_ID][:16]),
        keeps_blocks=bool(flags & 1),
        has_parent=bool(flags & 2),
        sector_bytes=struct.unpack_from("<I", items[LOGICAL_SECTOR])[0],
        physical_sector_bytes=struct.unpack_from("<I", items[PHYSICAL_SECTOR])[0],
        locator=decode_locator(items.get(PARENT_LOCATOR, b"")) if flags & 2 else {},
    )
    if parameters.sector_bytes not in (512, 4096):
        raise VhdError(f"its sector size is {parameters.sector_bytes:,} bytes, which isn't 512 or 4,096")
    if not MIN_BLOCK <= block_bytes <= MAX_BLOCK or block_bytes & (block_bytes - 1):
        raise VhdError(f"its block size is {block_bytes:,} bytes, which isn't a power of two between 1 MB and 256 MB")
    check_vhdx_size(parameters.size_bytes, parameters.sector_bytes)
    return parameters


def decode_locator(raw: bytes) -> dict[str, str]:
    """Decode the parent locator. Raises VhdError with a sentence fragment."""
    if len(raw) < _LOCATOR.size or raw[:16] != VHDX_PARENT.bytes_le:
        raise VhdError("it has a parent, but doesn't say which one")
    count = _LOCATOR.unpack_from(raw)[1]
    if _LOCATOR.size + count * _PAIR.size > len(raw):
        raise VhdError("the information about its parent is truncated")

    def text_at(offset: int, length: int) -> str:
        return raw[offset : offset + length].decode("utf-16-le", errors="replace").rstrip("\0")

    pairs = {}
    for number in range(count):
        key_at, value_at, key_length, value_length = _PAIR.unpack_from(raw, _LOCATOR.size + number * _PAIR.size)
        pairs[text_at(key_at, key_length)] = text_at(value_at, value_length)
    return pairs


def parse_guid(text: str) -> uuid.UUID | None:
    """Parse an ID in the format's notation, with braces. Returns None if it is invalid."""
    try:
        return uuid.UUID(text.strip().strip("{}"))
    except ValueError:
        return None


def check_vhdx_size(size_bytes: int, sector_bytes: int = 512) -> None:
    """Raise VhdError if the size isn't valid for a VHDX."""
    if size_bytes < sector_bytes or size_bytes % sector_bytes:
        raise VhdError(f"the size of a disk must be a multiple of {sector_bytes:,} bytes, not {size_bytes:,} bytes")
    if size_bytes > MAX_BYTES:
        raise VhdError(f"the maximum for a VHDX is 64 TB, not {size_bytes / TIB:,.1f} TB")


# The checksum


def crc32c(data: bytes) -> int:
    """Return the checksum of a structure. Its length must be a multiple of 64 bytes."""
    lanes = np.frombuffer(data, dtype=np.uint8).reshape(-1, _LANE_BYTES)
    table = _crc_table()
    states = np.zeros(len(lanes), dtype=np.uint32)
    for column in np.ascontiguousarray(lanes.T):
        states = table[(states ^ column) & 0xFF] ^ (states >> np.uint32(8))
    low, second, third, high = _lane_shift_tables()
    crc = 0xFFFF_FFFF
    for state in states.tolist():
        moved = low[crc & 0xFF] ^ second[crc >> 8 & 0xFF] ^ third[crc >> 16 & 0xFF] ^ high[crc >> 24]
        crc = moved ^ state
    return crc ^ 0xFFFF_FFFF


@cache
def _crc_table() -> _Words:
    table = np.arange(256, dtype=np.uint32)
    for _ in range(8):
        table = (table >> np.uint32(1)) ^ np.where(table & 1, np.uint32(_POLYNOMIAL), np.uint32(0)).astype(np.uint32)
    return table


@cache
def _lane_shift_tables() -> tuple[list[int], ...]:
    """Return four lookup tables, one per byte of the CRC state, that advance the state over a lane of zeros."""
    table = _crc_table()
    tables = []
    for shift in (0, 8, 16, 24):
        states = np.arange(256, dtype=np.uint32) << np.uint32(shift)
        for _ in range(_LANE_BYTES):
            states = table[states & 0xFF] ^ (states >> np.uint32(8))
        tables.append(states.tolist())
    return tuple(tables)


# Reading a file


def newest_header(read: Read) -> VhdxHeader:
    """Return the intact header with the higher sequence number. Raises VhdError if neither is intact."""
    headers: list[VhdxHeader] = []
    first_error: VhdError | None = None
    for place in HEADERS_AT:
        try:
            headers.append(decode_vhdx_header(read(place, HEADER_BYTES)))
        except VhdError as error:
            first_error = first_error or error
    if not headers:
        raise first_error or VhdError("it has no header")
    return max(headers, key=lambda header: header.sequence)


def first_regions(read: Read) -> dict[uuid.UUID, Region]:
    """Return the file's regions from the first intact region table."""
    first_error: VhdError | None = None
    for place in REGIONS_AT:
        try:
            return decode_regions(read(place, REGIONS_BYTES))
        except VhdError as error:
            first_error = first_error or error
    raise first_error or VhdError("it has no region table")


def read_parameters(read: Read, regions: dict[uuid.UUID, Region]) -> VhdxParameters:
    """Read the disk's parameters from its metadata."""
    region = regions[METADATA]
    return decode_metadata(read(region.offset, min(region.length, MAX_METADATA_BYTES)))


# The log


class LoggedBytes(msgspec.Struct, frozen=True):
    """One write that is recorded in the log."""

    offset: int
    length: int
    data: bytes | None
    """None: zeros."""


class _LogEntry(msgspec.Struct, frozen=True):
    sequence: int
    at: int
    length: int
    tail: int
    flushed_bytes: int
    last_bytes: int
    changes: tuple[LoggedBytes, ...]


class ReplayedLog:
    """The file's bytes with its log applied."""

    def __init__(self, changes: tuple[LoggedBytes, ...] = (), file_bytes: int = 0) -> None:
        self.changes = changes
        self.file_bytes = max((change.offset + change.length for change in changes), default=0)
        self.file_bytes = max(self.file_bytes, file_bytes)
        self._starts = np.array([change.offset for change in changes], dtype=np.uint64)
        self._ends = np.array([change.offset + change.length for change in changes], dtype=np.uint64)

    def over(self, out: memoryview, place: int) -> None:
        """Overlay the logged changes on bytes that were read at an offset."""
        if not self.changes:
            return
        touched = (self._starts < place + len(out)) & (self._ends > place)
        for number in np.flatnonzero(touched).tolist():
            change = self.changes[number]
            start = max(place, change.offset)
            end = min(place + len(out), change.offset + change.length)
            if change.data is None:
                out[start - place : end - place] = bytes(end - start)
            else:
                out[start - place : end - place] = change.data[start - change.offset : end - change.offset]


def replay_log(header: VhdxHeader, file_bytes: int, read: Callable[[int, int], bytes]) -> ReplayedLog:
    """Replay a file's log in memory. Raises VhdError if there is a log but no complete sequence in it."""
    if header.log_id.int == 0:
        return ReplayedLog()
    if header.log_bytes > MAX_LOG_BYTES or header.log_bytes % MIB or not header.log_bytes:
        raise VhdError(f"it wasn't closed, and its log of {header.log_bytes:,} bytes can't be replayed")
    sequence = _Log(read(header.log_offset, header.log_bytes), header.log_id).active()
    if not sequence:
        raise VhdError("it wasn't closed, and its log has no complete entry. Open the disk in Hyper-V once")
    head = sequence[-1]
    if file_bytes < head.flushed_bytes:
        raise VhdError(f"it is truncated: it has {file_bytes:,} bytes, but had {head.flushed_bytes:,}")
    return ReplayedLog(tuple(change for entry in sequence for change in entry.changes), head.last_bytes)


class _Log:
    """The log's bytes, and the entries that were found in them."""

    def __init__(self, raw: bytes, identity: uuid.UUID) -> None:
        self._raw = raw
        self._identity = identity
        self._read_budget_bytes = _MAX_READ * len(raw)
        self._entries: dict[int, _LogEntry | None] = {}

    def active(self) -> list[_LogEntry]:
        """Return the newest complete sequence of entries, starting at its tail. Empty if there is none."""
        best: list[_LogEntry] = []
        start = 0
        while start < len(self._raw):
            entries = self._sequence(start)
            tail = next((number for number, entry in enumerate(entries) if entry.at == entries[-1].tail), None)
            if tail is None:
                start += SECTOR
                continue
            if not best or entries[-1].sequence > best[-1].sequence:
                best = entries[tail:]
            start += sum(entry.length for entry in entries)
        return best

    def _sequence(self, start: int) -> list[_LogEntry]:
        entries: list[_LogEntry] = []
        offset = start
        length = 0
        while length < len(self._raw):
            entry = self._entry(offset)
            if entry is None or (entries and entry.sequence != entries[-1].sequence + 1):
                break
            entries.append(entry)
            length += entry.length
            offset = (offset + entry.length) % len(self._raw)
        return entries

    def _entry(self, offset: int) -> _LogEntry | None:
        """Return the intact entry at an offset, or None."""
        if offset not in self._entries:
            self._entries[offset] = self._read(offset)
        return self._entries[offset]

    def _read(self, offset: int) -> _LogEntry | None:
        size = len(self._raw)
        signature, _, length, tail, sequence, count, log_id, flushed, last = _ENTRY.unpack_from(self._raw, offset)
        fits = SECTOR <= length <= size and length % SECTOR == 0 and tail % SECTOR == 0 and tail < size
        if signature != b"loge" or log_id != self._identity.bytes_le or not fits or not sequence:
            return None
        self._read_budget_bytes -= length
        if self._read_budget_bytes < 0:
            raise VhdError("it wasn't closed, and the entries of its log overlap each other")
        raw = self._raw[offset : offset + length] + self._raw[: max(0, offset + length - size)]
        if _ENTRY.size + count * _DESCRIPTOR.size > length or not is_intact(raw):
            return None
        changes = _changes(raw, count, sequence)
        if changes is None:
            return None
        return _LogEntry(sequence, offset, length, tail, flushed, last, changes)


def _changes(raw: bytes, count: int, sequence: int) -> tuple[LoggedBytes, ...] | None:
    """Decode the writes of a log entry. None: a descriptor or data sector doesn't belong to the entry."""
    data_at = -(-(_ENTRY.size + count * _DESCRIPTOR.size) // SECTOR) * SECTOR
    changes = []
    for number in range(count):
        place = _ENTRY.size + number * _DESCRIPTOR.size
        kind, trailing, leading, offset, descriptor_sequence = _DESCRIPTOR.unpack_from(raw, place)
        if descriptor_sequence != sequence or offset % SECTOR or offset >= 2**62:
            return None
        if kind == b"zero":
            changes.append(LoggedBytes(offset, min(leading, 2**62), None))
            continue
        sector = raw[data_at : data_at + SECTOR]
        halves = sequence >> 32, sequence & 0xFFFF_FFFF
        if kind != b"desc" or len(sector) != SECTOR or sector[:4] != b"data":
            return None
        if struct.unpack("<I", sector[4:8])[0] != halves[0] or struct.unpack("<I", sector[-4:])[0] != halves[1]:
            return None
        data = struct.pack("<Q", leading) + sector[8:-4] + struct.pack("<I", trailing)
        changes.append(LoggedBytes(offset, SECTOR, data))
        data_at += SECTOR
    return tuple(changes)
