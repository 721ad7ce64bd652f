"""Finds what Apprise would read otherwise than it was meant. Each answer names the rule, and quotes no secret."""

import re
from collections import Counter
from collections.abc import Collection
from urllib.parse import unquote

LOGIN_RULE = "In an account or a password, write @ as %40, : as %3A, / as %2F, ? as %3F, # as %23 and % as %25."
_SERVER = re.compile(r"(\[[^\]]+\]|[^:#]*)(:\d+)?")
_QUOTED_NAME = re.compile(r'"[^"]*"')
_MAILBOX_OPTIONS = ("to", "cc", "bcc")
_PASSWORD_OPTIONS = ("pass", "password")
_COMMON_OPTIONS = ("user", "name", "port", *_PASSWORD_OPTIONS)


def scheme_of(address: str) -> str:
    """Return what comes before `://`."""
    return address.partition("://")[0].lower()


def options_of(address: str) -> list[tuple[str, str]]:
    """Return the names and the values after the `?`, in their order."""
    pairs = (option.partition("=") for option in address.partition("?")[2].split("&") if option)
    return [(unquote(name).lower().strip(), unquote(value)) for name, _, value in pairs]


def misread_login(address: str) -> str:
    """Return why `account:password@server` would be split in the wrong place. Empty: it wouldn't."""
    authority, rest = _authority_and_rest(address)
    login, _, server = authority.rpartition("@")
    is_cut_short = not _SERVER.fullmatch(server) and "@" in rest
    # What is left of the password may pass for a port. The real port then follows the real server.
    has_later_server = not login and re.match(r"[^=]*@[^/?=]*:\d", rest)
    has_later_at = bool(login) and re.match(r"\?[^=]*@", rest)
    has_bare_sign = "@" in login or "#" in login or login.count(":") > 1
    ends_too_early = is_cut_short or has_later_server or has_later_at
    if has_bare_sign or ends_too_early:
        return f"has a sign in its login that would be misread. {LOGIN_RULE}"
    return ""


def misread_options(address: str, known: Collection[str] | None) -> str:
    """Return why an option would be dropped. `known`: the names that the service has. None: it takes any."""
    names = [name for name, _ in options_of(address)]
    for name, count in Counter(names).items():
        if count > 1 and name in _MAILBOX_OPTIONS:
            return f"has a second {name}=, and only the last one counts. Write one, with commas between the recipients."
        if count > 1:
            return "has an option twice, and only the last one counts. Remove the other."
    if known is not None and any(name not in (*known, *_COMMON_OPTIONS) and name[:1] != "+" for name in names):
        return "has an unknown option, which would be ignored. Check the names before each =, and write & as %26."
    return ""


def typed_mailbox_count(address: str) -> int:
    """Return how many recipients a mail's options seem to name, valid or not."""
    lists = (_QUOTED_NAME.sub("", value) for name, value in options_of(address) if name in _MAILBOX_OPTIONS)
    entries = {entry.strip().casefold() for listed in lists for entry in re.split("[,;]", listed)}
    mailboxes = {re.sub(r".*<|>", "", entry) for entry in entries if entry}
    return len(mailboxes)


def without_password(address: str) -> str:
    """Return an address without its login, and with its options in one order."""
    authority, rest = _authority_and_rest(address)
    options = sorted(option for option in options_of(address) if option[0] not in _PASSWORD_OPTIONS)
    return f"{scheme_of(address)}://{authority.rpartition('@')[2]}{rest.partition('?')[0]} {options}"


def _authority_and_rest(address: str) -> tuple[str, str]:
    after_scheme = address.partition("://")[2]
    authority = re.split(r"[/?]", after_scheme, maxsplit=1)[0]
    return authority, after_scheme.removeprefix(authority)
