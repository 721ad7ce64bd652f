"""Tells text formats apart whose commas make them look like CSV: JSON with comments, settings and scripts."""

import re

_LEADING_COMMENTS = re.compile(r"(?:\s+|(?://|#)[^\n]*|/\*.*?\*/)*", re.DOTALL)
_JSON_OPENING = re.compile(r'(?:\[\s*)*+(?:\{\s*["}]|(?:\{\s*)?(?://|/\*|(?<=\s)#\s))')
_JSON_STRING = re.compile(r'"(?:[^"\\\n]++|\\.)*+"?')
_JSON_COMMENT = re.compile(r"(?<![^\s,{}\[\]])(?://|/\*|#\s)")
_SETTING = re.compile(r"\s*(?:(?:- )?[\w./-]+:(?:\s|$)|- \S+$|- \{|---|\[[\w:-]+\]\s*$)")
_PROXMOX_KEY = re.compile(r"^(?:ostype|scsihw|smbios1|vmgenid|rootfs|(?:net|scsi|virtio|sata|ide)\d+): ", re.MULTILINE)
_SCRIPT_START = re.compile(
    r"@echo off|\[CmdletBinding\(|param\s*\(|function [\w-]+\s*[({]|\$[\w:]+\s*=|(?:Import-Module|Set-StrictMode) ",
    re.IGNORECASE,
)
_MIN_SHARE_OF_SETTINGS = 0.8
"""A short table may have several lines such as `Customer: Contoso` above it."""


def is_json_with_comment(text: str) -> bool:
    """Return whether a text is JSON with a comment before it, or inside it but outside of its strings."""
    body = _skip_leading_comments(text)
    if not body.startswith(("{", "[")) or not _JSON_OPENING.match(body):
        return False
    if body != text.lstrip():
        return True
    if not any(opening in body for opening in ("//", "/*", "#")):
        return False  # Removing the strings takes much longer.
    return _JSON_COMMENT.search(_JSON_STRING.sub('""', body)) is not None


def is_settings(text: str) -> bool:
    """Return whether nearly all lines of a text have the form `key: value`, as in YAML."""
    lines = [line for line in text.splitlines() if line.strip() and not line.lstrip().startswith("#")]
    count = sum(_SETTING.match(line) is not None for line in lines)
    return count > 1 and count > _MIN_SHARE_OF_SETTINGS * len(lines)


def is_proxmox_configuration(text: str) -> bool:
    """Return whether a text is the .conf file of a VM or a container of Proxmox VE."""
    return _PROXMOX_KEY.search(text) is not None and is_settings(text)


def is_script(text: str) -> bool:
    """Return whether a text begins like a script. Later lines prove nothing, because a VM's notes may quote one."""
    return text.startswith(("#!/", "<#")) or _SCRIPT_START.match(_skip_leading_comments(text)) is not None


def _skip_leading_comments(text: str) -> str:
    return _LEADING_COMMENTS.sub("", text, count=1)
