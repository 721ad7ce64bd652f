"""Keeps text from users and guests from becoming markup in a tooltip, where Qt guesses the format."""

from __future__ import annotations

import html


def plain_tip(text: str) -> str:
    """Return a tooltip that shows exactly this text."""
    if "<" not in text and "&lt;" not in text:
        return text
    return f'<p style="white-space: pre-wrap">{html.escape(text)}</p>'
