"""Translates every text that a person reads in the window."""

from collections.abc import Callable, Mapping
from functools import partial
from types import MappingProxyType
from typing import TYPE_CHECKING

from PySide6.QtCore import QCoreApplication

lazy from hvgui.cluster.releases.profiles import in_terms_of

if TYPE_CHECKING:
    from hvgui.cluster.releases.profiles import Profile


class _Platform:
    """The platform of the open lab, whose terms the window uses."""

    in_its_terms: Callable[[str], str] = str
    """Without a lab, texts stay as they are written."""
    replaced: Mapping[str, str] = MappingProxyType({})
    """Whole texts that differ on a followed cluster."""


def use_terms_of(profile: Profile) -> None:
    """Use the terms of a platform from now on: snapshots or checkpoints, for example."""
    _Platform.in_its_terms = partial(in_terms_of, profile)


def use_texts(replaced: Mapping[str, str]) -> None:
    """Replace these texts from now on, before they are translated."""
    _Platform.replaced = replaced


def tr(text: str, **values: object) -> str:
    """Return the text in the window's language and the platform's terms, with its `{name}` placeholders filled in.

    The text is translated first and filled in afterwards: a translator sees `{count} VMs`, not `25 VMs`.
    """
    translated = _Platform.in_its_terms(QCoreApplication.translate("hvgui", _Platform.replaced.get(text, text)))
    return translated.format(**values) if values else translated


def vm_count_text(number: int) -> str:
    """Return `1 virtual machine` or `25 virtual machines`."""
    return counted(number, "{count} virtual machine", "{count} virtual machines")


def translated[K](texts: Mapping[K, str]) -> dict[K, str]:
    """Return a table of texts, such as the titles of a list, with each text translated."""
    return {key: tr(text) for key, text in texts.items()}


def counted(number: int, singular: str, plural: str, **values: object) -> str:
    """Return `1 VM` or `25 VMs`. Both forms contain `{count}` and are translated as a whole."""
    return tr(singular if number == 1 else plural, count=f"{number:,}", **values)
