"""An ISO 9660 image without files, for the test's DVD drive. Hyper-V refuses a file that isn't an image."""

import struct

_SECTOR_BYTES = 2048
_SECTORS = 1024
_PRIMARY_DESCRIPTOR, _TERMINATOR, _LITTLE_ENDIAN_PATHS, _BIG_ENDIAN_PATHS, _ROOT = range(16, 21)
_PATH_TABLE_BYTES = 10
_OWN_FOLDER = b"\x00"
_PARENT_FOLDER = b"\x01"


def empty_disc() -> bytes:
    """Return the image, as ECMA-119 lays it out."""
    sectors = {
        _PRIMARY_DESCRIPTOR: _primary_descriptor(),
        _TERMINATOR: b"\xffCD001\x01",
        _LITTLE_ENDIAN_PATHS: struct.pack("<BBIH", 1, 0, _ROOT, 1),
        _BIG_ENDIAN_PATHS: struct.pack(">BBIH", 1, 0, _ROOT, 1),
        _ROOT: _root_record(_OWN_FOLDER) + _root_record(_PARENT_FOLDER),
    }
    return b"".join(sectors.get(number, b"").ljust(_SECTOR_BYTES, b"\0") for number in range(_SECTORS))


def _in_both_orders(code: str, number: int) -> bytes:
    return struct.pack(f"<{code}", number) + struct.pack(f">{code}", number)


def _root_record(name: bytes) -> bytes:
    fields = (
        bytes((34, 0)),  # The lengths of the record and of its extended attributes
        _in_both_orders("I", _ROOT),
        _in_both_orders("I", _SECTOR_BYTES),
        bytes((100, 1, 1, 0, 0, 0, 0)),  # January 1, 2000
        bytes((2, 0, 0)),  # A folder, not interleaved
        _in_both_orders("H", 1),
        bytes((len(name),)),
        name,
    )
    return b"".join(fields)


def _primary_descriptor() -> bytes:
    no_date = b"0" * 16 + b"\0"
    fields = (
        b"\x01CD001\x01\x00",
        b" " * 32,  # The system
        b"HVGUI".ljust(32),
        bytes(8),
        _in_both_orders("I", _SECTORS),
        bytes(32),
        _in_both_orders("H", 1) * 2,  # The first of one volume
        _in_both_orders("H", _SECTOR_BYTES),
        _in_both_orders("I", _PATH_TABLE_BYTES),
        struct.pack("<II", _LITTLE_ENDIAN_PATHS, 0),
        struct.pack(">II", _BIG_ENDIAN_PATHS, 0),
        _root_record(_OWN_FOLDER),
        b" " * (4 * 128 + 3 * 37),  # The publisher, and other texts
        no_date * 4,
        b"\x01",
    )
    return b"".join(fields)
