"""The first steps into a VHDX: the header that counts, the regions, the metadata."""

from __future__ import annotations

import uuid
from collections.abc import Callable

from hvgui.exchange.vhd import vhdx_layout as layout
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.vhdx_layout import Parameters, Region, VhdxHeader

Read = Callable[[int, int], bytes]
"""Reads bytes by offset and length. Raises VhdError beyond the end of the file."""


def newest_header(read: Read) -> VhdxHeader:
    """Return the intact header with the higher sequence number. Raises VhdError if neither is intact."""
    found: list[VhdxHeader] = []
    wrong: VhdError | None = None
    for place in layout.HEADERS_AT:
        try:
            found.append(layout.decode_vhdx_header(read(place, layout.HEADER_BYTES)))
        except VhdError as error:
            wrong = wrong or error
    if not found:
        raise wrong or VhdError("it has no header")
    return max(found, key=lambda one: one.sequence)


def first_regions(read: Read) -> dict[uuid.UUID, Region]:
    """Return the file's regions from the first intact region table."""
    wrong: VhdError | None = None
    for place in layout.REGIONS_AT:
        try:
            return layout.decode_regions(read(place, layout.REGIONS_BYTES))
        except VhdError as error:
            wrong = wrong or error
    raise wrong or VhdError("it has no region table")


def read_parameters(read: Read, regions: dict[uuid.UUID, Region]) -> Parameters:
    """Read the disk's parameters from its metadata."""
    region = regions[layout.METADATA]
    return layout.decode_metadata(read(region.offset, min(region.length, layout.MOST_METADATA_BYTES)))
