"""An OVF envelope of any version as one structure: 0.9 (`<Section xsi:type=...>`, as oVirt writes it to this day), 1.x
and 2.0, with the deployment option that counts and the values of its properties in place."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cached_property
from xml.etree.ElementTree import Element

from hvgui.exchange.imports.documents import attribute, child, children, local, text_of

MOST_SYSTEMS = 100
_MOST_ITEMS = 1_000
_ITEMS = ("item", "storageitem", "ethernetportitem")
_PROPERTY = re.compile(r"\$\{([^{}]{1,200})\}")
_INTEGER = re.compile(r"\s*([+-]?[0-9]{1,18})(?:\.0*)?\s*")


def is_envelope(root: Element) -> bool:
    """Whether a document is an OVF file."""
    return local(root) == "envelope"


class Envelope:
    """One OVF file."""

    def __init__(self, root: Element) -> None:
        self._root = root
        self.option = self._chosen_option()
        self._values = dict(self._properties(root))
        references = [one for part in sections(root, "References") for one in children(part, "File")]
        self.files = {attribute(one, "id"): one for one in references}
        found = [one for part in sections(root, "DiskSection") for one in children(part, "Disk")]
        self.disks = {attribute(one, "diskId"): one for one in found}

    @cached_property
    def named(self) -> frozenset[str]:
        """Return the disks that the file refers to anywhere, in any deployment option."""
        texts = [(one.text or "").strip() for one in self._root.iter() if local(one) in ("hostresource", "instanceid")]
        return frozenset(part for text in texts for part in (text, text.rsplit("/", 1)[-1]) if part in self.disks)

    @cached_property
    def copies(self) -> dict[str, int]:
        """Return the requested number of copies of each virtual system, by ID (OVF 2.0)."""
        told = [one for one in self._root.iter() if local(one) == "scaleoutsection"]
        counts = {attribute(one, "id"): child(one, "InstanceCount") for one in told}
        return {key: self.integer(attribute(one, "default")) or 1 for key, one in counts.items() if one is not None}

    def systems(self) -> list[Element]:
        """Return every virtual system, including those in collections."""
        found: list[Element] = []
        waiting = [self._root]
        while waiting and len(found) < MOST_SYSTEMS:
            for one in waiting.pop(0):
                if _is(one, "VirtualSystem"):
                    found.append(one)
                elif _is(one, "VirtualSystemCollection"):
                    waiting.append(one)
        return found[:MOST_SYSTEMS]

    def items(self, hardware: Element | None) -> list[Element]:
        """Return the hardware items of the selected deployment option.

        An item specific to the option replaces the general item with the same ID.
        """
        every = [one for one in hardware if local(one) in _ITEMS][:_MOST_ITEMS] if hardware is not None else []
        counting = [one for one in every if attribute(one, "bound").lower() not in ("min", "max") and self.counts(one)]
        own = {text_of(one, "InstanceID") for one in counting if attribute(one, "configuration")} - {None, ""}
        return [one for one in counting if attribute(one, "configuration") or text_of(one, "InstanceID") not in own]

    def counts(self, element: Element) -> bool:
        """Return whether an element applies to the selected deployment option."""
        wanted = attribute(element, "configuration").split()
        return not wanted or not self.option or self.option in wanted

    def text(self, told: str) -> str:
        """Return a text with the values of the properties in it. Properties without a value stay as they are."""
        return _PROPERTY.sub(lambda match: self._values.get(match[1].strip(), match[0]), told) if "$" in told else told

    def integer(self, told: str | None) -> int | None:
        """Parse a whole number, resolving a reference to a property if there is one."""
        match = _INTEGER.fullmatch(self.text(told or ""))
        return int(match[1]) if match else None

    def _chosen_option(self) -> str:
        options = [one for part in sections(self._root, "DeploymentOptionSection") for one in part]
        options = [one for one in options if local(one) == "configuration"]
        chosen = next((one for one in options if attribute(one, "default").lower() in ("true", "1")), None)
        chosen = chosen if chosen is not None else next(iter(options), None)
        return "" if chosen is None else attribute(chosen, "id")

    def _properties(self, root: Element) -> Iterator[tuple[str, str]]:
        """Return property defaults by key, both the plain key and the one qualified by class and instance."""
        for product in (one for one in root.iter() if _is(one, "ProductSection")):
            kind, instance = attribute(product, "class"), attribute(product, "instance")
            for one in children(product, "Property"):
                key, value = attribute(one, "key"), attribute(one, "value")
                for other in children(one, "Value"):
                    if attribute(other, "configuration") and self.counts(other):
                        value = attribute(other, "value")
                yield key, value
                if kind:
                    yield f"{kind}.{key}{f'.{instance}' if instance else ''}", value


def sections(parent: Element, name: str) -> list[Element]:
    """Return the sections with a name, in the notation of any OVF version."""
    return [one for one in parent if _is(one, name)]


def section(parent: Element, name: str) -> Element | None:
    """Return the first section with a name."""
    return next(iter(sections(parent, name)), None)


def _is(element: Element, name: str) -> bool:
    if local(element) in ("section", "content"):
        kind = attribute(element, "type").rpartition(":")[2].lower()
        return kind in (f"{name}_type".lower(), name.lower())
    return local(element) == name.lower()
