"""Checks addresses, and delivers messages to them. This is the only module that imports Apprise."""

import hashlib
import logging
import re
from collections.abc import Sequence
from pathlib import Path

from apprise import Apprise, AppriseAsset, AppriseResult, NotifyBase, NotifyFormat, NotifyType
from apprise.attachment.memory import AttachMemory
from apprise.conversion import convert_between

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import one_line
from hvgui.exchange.delivery.addresses import EXAMPLE, AddressError, numbered_addresses, read_addresses
from hvgui.exchange.delivery.message import Message

_PATIENCE_SECONDS = 20.0
"""Apprise waits 4 seconds for an answer. A slower service would get the same news again and again."""
_TYPES = {Rating.GOOD: NotifyType.SUCCESS, Rating.WARNING: NotifyType.WARNING, Rating.BAD: NotifyType.FAILURE}
_SECRET_HEADERS = re.compile(r"auth|key|token|secret", re.IGNORECASE)
_CALL_TO_ALL = re.compile(r"@(?=everyone|here|channel|all)", re.IGNORECASE)
_HTTP_STATUS = re.compile(r"\berror=(\d{3})\b")
_CUT_NOTE = "The rest doesn't fit into this message."

# These libraries log addresses and the answers of servers, which must reach neither a terminal nor hvgui's log.
for _name in ("apprise", "urllib3", "requests_oauthlib", "oauthlib"):
    logging.getLogger(_name).addHandler(logging.NullHandler())
    logging.getLogger(_name).propagate = False


class Recipient:
    """One address. Nothing but `deliver` contacts it."""

    def __init__(self, address: str, line_number: int) -> None:
        """Raises AddressError if the address isn't valid, or would send a secret unencrypted."""
        self._asset = _asset()
        service = Apprise.instantiate(address, asset=self._asset)
        if service is None:
            raise AddressError(f"Line {line_number} isn't an address that hvgui can send to. Use one like {EXAMPLE}.")
        if _exposes_secret(service):
            raise AddressError(
                f"The address in line {line_number} would send its password or token unencrypted. "
                "Use the encrypted form, such as mailtos:// instead of mailto://."
            )
        if service.socket_read_timeout == NotifyBase.socket_read_timeout:
            service.socket_read_timeout = _PATIENCE_SECONDS
        self._service = service
        self.label = f"the address in line {line_number} ({service.service_name})"
        self.key = _digest(service)
        """Identifies the address in a file, without telling it."""

    def deliver(self, message: Message) -> str:
        """Send a message, and return why that has failed. Empty: the service has taken it."""
        service = self._service
        formats = _as_tuple(service.notify_format)
        is_mail = formats[0] == NotifyFormat.HTML and service.attachment_support
        subject = one_line(message.subject)
        lines = [one_line(line) for line in message.lines]
        if not is_mail:
            # An invisible joiner keeps a VM's name from calling a whole channel.
            subject, *lines = (_CALL_TO_ALL.sub("@\u2060", line) for line in (subject, *lines))
        text_format = service.resolve_format(NotifyFormat.TEXT)
        if text_format == NotifyFormat.MARKDOWN or service.title_maxlen <= 0:
            # Apprise only escapes the body.
            subject, lines = "", [subject, *lines]
        page = None
        if is_mail and message.page:
            page = AttachMemory(content=message.page.encode(), name="report.html", mimetype="text/html")
        with Apprise(service, asset=self._asset).notify(
            _fitted(lines, text_format, service.body_maxlen),
            subject,
            _TYPES.get(message.rating, NotifyType.INFO),
            body_format=NotifyFormat.TEXT,
            attach=page,
        ) as result:
            return "" if result else f"Can't deliver to {self.label} because {_failure_reason(result)}."


def recipients_in(text: str) -> list[Recipient]:
    """Return a recipient for each address in a text. Raises AddressError, also if there is none."""
    by_address = {address: Recipient(address, number) for number, address in numbered_addresses(text)}
    if not by_address:
        raise AddressError(f"There is no address. Enter one on each line, such as {EXAMPLE}.")
    return list(by_address.values())


def recipients_of(path: Path) -> list[Recipient]:
    """Return the recipients in a file. Raises AddressError."""
    text = read_addresses(path)
    try:
        return recipients_in(text)
    except AddressError as error:
        raise AddressError(f"{path.name}: {error}") from None


def _asset() -> AppriseAsset:
    return AppriseAsset(
        app_id="hvgui",
        app_desc="hvgui",
        app_url="",
        # A card would load Apprise's logo from the internet.
        image_url_mask="",
        image_url_logo="",
        # A redirection would drop the message, and yet succeed.
        http_redirects=False,
        # These would start threads that outlive a delivery. Each socket has its own time limit.
        async_mode=False,
        service_timeout=0,
    )


def _as_tuple(value: object) -> tuple[object, ...]:
    """Apprise declares formats and schemes as one value or as several."""
    return tuple(value) if isinstance(value, tuple | list) else (value,)


def _digest(service: NotifyBase) -> str:
    """A password is left out, because a short one could be guessed from its digest. A token can't."""
    address = service.url(privacy=bool(service.password))
    return hashlib.sha256(address.encode(errors="replace")).hexdigest()[:16]


def _exposes_secret(service: NotifyBase) -> bool:
    scheme = service.url().partition(":")[0]
    is_plain = not service.secure and scheme in _as_tuple(service.protocol)
    if not is_plain and getattr(service, "secure_mode", "") != "insecure":
        return False
    if service.password:
        return True
    if not any(_as_tuple(service.secure_protocol)):
        return False  # Such a service has one form, and chooses its own encryption.
    headers = getattr(service, "headers", None) or ()
    has_token = any(getattr(service, name, None) for name in ("token", "apikey", "accesstoken", "access_token"))
    return has_token or any(map(_SECRET_HEADERS.search, headers))


def _fitted(lines: Sequence[str], text_format: NotifyFormat, max_length: int) -> str:
    """Return as many whole lines as a service takes in its format."""
    separator = "\n"
    if text_format == NotifyFormat.MARKDOWN:
        separator = "\n\n"
        lines = [line.strip() for line in lines if line]

    def fits(text: str) -> bool:
        return len(convert_between(NotifyFormat.TEXT, text_format, text)) <= max_length

    if fits(whole := separator.join(lines)):
        return whole
    kept = lines[0]
    for line in lines[1:]:
        if not fits(separator.join((kept, line, _CUT_NOTE))):
            break
        kept += separator + line
    return separator.join((kept, _CUT_NOTE))


def _failure_reason(result: AppriseResult) -> str:
    """Apprise's own words may quote the address, so only the number of an error is taken from them."""
    for entry in result.logs():
        if status := _HTTP_STATUS.search(entry.message):
            return f"its server has answered with error {status[1]}. Check the address and its token"
    return (
        "its server can't be reached, is too slow, or has refused the message. "
        "Check the server's name, port and certificate, the account, and the sender"
    )
