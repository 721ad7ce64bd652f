"""Replaces names in an inventory. A name is always replaced by the same other one.

The key, which maps replacements to original names, is a file that the user keeps. With it, a later inventory gets the
same names.
"""

from __future__ import annotations

import re
import uuid
from collections import Counter
from collections.abc import Callable, Iterable
from pathlib import Path

import msgspec

from hvgui.exchange.inventory_file import InventoryError

KEY_FORMAT = "hvgui-names"
_WORD = re.compile(r"[^\W_]+")


class NameKey(msgspec.Struct, omit_defaults=True):
    """The contents of a key file: original names by their replacements."""

    format: str = KEY_FORMAT
    originals: dict[str, str] = {}


def read_key(path: Path) -> NameKey:
    """Read a key. Raises InventoryError if the file isn't a key."""
    try:
        key = msgspec.json.decode(path.read_bytes(), type=NameKey)
    except OSError as error:
        raise InventoryError(f"Can't read the key {path}: {(error.strerror or str(error)).lower()}.") from None
    except (msgspec.MsgspecError, UnicodeDecodeError):
        key = NameKey("")
    if key.format != KEY_FORMAT:
        raise InventoryError(f"{path.name} isn't a key to replaced names. Select another file for the key.")
    return key


def key_bytes(key: NameKey) -> bytes:
    """Return the key as the bytes of its file."""
    return msgspec.json.format(msgspec.json.encode(key), indent=1)


class ReplacedNames:
    """Replaces texts by kind. `originals` has all original texts, so that none of their words is used as a new name."""

    def __init__(self, originals: Iterable[str], key: NameKey | None = None) -> None:
        self.key = NameKey() if key is None else key
        self._by_original = {original.casefold(): new for new, original in self.key.originals.items()}
        self._words = {word.casefold() for text in originals for word in _WORD.findall(text) if not word.isdigit()}
        self._addresses = {text.casefold() for text in originals}
        self._counts: Counter[str] = Counter()
        self._networks: dict[str, str] = {}

    def name(self, text: str, kind: str) -> str:
        """Return the new name: `SQL01` of the kind `vm` becomes `vm001`, or the next free one."""
        return self._kept(text, lambda: self._fresh_name(kind))

    def guid(self, text: str) -> str:
        """Return the new ID."""
        return self._kept(text.strip("{}"), lambda: str(uuid.uuid4()))

    def mac(self, text: str) -> str:
        """Return a replacement MAC address that no manufacturer assigns."""
        digits = re.sub(r"[^0-9A-Fa-f]", "", text)
        return self._kept(digits, self._fresh_mac) if digits.strip("0") else ""

    def address(self, text: str) -> str:
        """Return a replacement address from a test range. Addresses in one network stay together."""
        return self._kept(text, lambda: self._fresh_address(text))

    def subnet(self, text: str) -> str:
        """Return a replacement subnet that contains the replacements of its addresses."""
        address, _, bits = text.partition("/")
        return f"{self.address(address)}/{bits}" if bits.isdigit() else self.address(address)

    def _kept(self, text: str, make: Callable[[], str]) -> str:
        original = text.strip()
        if not original:
            return ""
        new = self._by_original.get(original.casefold())
        if new is None:
            new = self._by_original[original.casefold()] = make()
            self.key.originals[new] = original
        return new

    def _fresh_name(self, kind: str) -> str:
        while True:
            self._counts[kind] += 1
            new = f"{kind}{self._counts[kind]:03d}"
            if new not in self.key.originals and new not in self._words:
                return new

    def _fresh_mac(self) -> str:
        while True:
            self._counts["mac"] += 1
            new = f"02{self._counts['mac']:010X}"
            if new not in self.key.originals and new.casefold() not in self._words:
                return new

    def _fresh_address(self, text: str) -> str:
        is_old = ":" not in text
        beginning, _, end = text.rpartition("." if is_old else ":")
        while True:
            network = self._networks.get(beginning)
            if network is None:
                self._counts["network"] += 1
                number = self._counts["network"]
                network = f"198.{18 + number // 256}.{number % 256}." if is_old else f"2001:db8:{number:x}::"
                self._networks[beginning] = network
            new = f"{network}{end if is_old and end.isdigit() else len(self._by_original) % 65_536:}"
            if new not in self.key.originals and new.casefold() not in self._addresses:
                return new
            del self._networks[beginning]
