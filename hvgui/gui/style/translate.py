"""Translates every text that a person reads in the window."""

from __future__ import annotations

from PySide6.QtCore import QCoreApplication

from hvgui.cluster.releases.profiles import DEFAULT_PROFILE, Profile, in_terms_of


class _Platform:
    """The platform of the open lab, whose terms the window uses."""

    profile: Profile = DEFAULT_PROFILE


def use_terms_of(profile: Profile) -> None:
    """Use the terms of a platform from now on: snapshots or checkpoints, for example."""
    _Platform.profile = profile


def tr(text: str, **values: object) -> str:
    """Return the text in the window's language and the platform's terms, with its `{name}` placeholders filled in.

    The text is translated first and filled in afterwards: a translator sees `{count} VMs`, not `25 VMs`.
    """
    translated = in_terms_of(_Platform.profile, QCoreApplication.translate("hvgui", text))
    return translated.format(**values) if values else translated


def counted(number: int, one: str, many: str, **values: object) -> str:
    """Return `1 VM` or `25 VMs`. Both forms contain `{count}` and are translated as a whole."""
    return tr(one if number == 1 else many, count=f"{number:,}", **values)
