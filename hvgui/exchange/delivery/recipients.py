"""Checks addresses, and delivers messages to them. This is the only module that sends with Apprise."""

import hashlib
import json
import logging
import re
import sys
from collections.abc import Iterator
from contextvars import ContextVar
from pathlib import Path
from typing import Any

from apprise import Apprise, AppriseAsset, NotifyBase, NotifyFormat, NotifyType
from apprise.attachment.memory import AttachMemory
from apprise.conversion import convert_between
from apprise.plugins import N_MGR

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import one_line
from hvgui.exchange.delivery import misreadings
from hvgui.exchange.delivery.addresses import EXAMPLE, AddressError, numbered_addresses, read_addresses
from hvgui.exchange.delivery.backlog import Addressee, BadLine
from hvgui.exchange.delivery.connections import prepare_connections
from hvgui.exchange.delivery.failures import FailureKind, Undelivered, failure_of
from hvgui.exchange.delivery.fitting import for_teams, parts_of
from hvgui.exchange.delivery.message import Message
from hvgui.exchange.delivery.refused_logins import RefusedLogins

_PATIENCE_SECONDS = 20.0
"""Apprise waits 4 seconds for an answer. A slower service would get the same news again and again."""
_MAIL_PATIENCE_SECONDS = 60.0
"""A mail server may scan a mail before it answers. Apprise uses the limit for connecting throughout."""
_TEAMS_BYTES = 12_000
"""Teams takes about 28 KB for a whole card, but webhooks have been seen to refuse half of that."""
_TYPES = {Rating.GOOD: NotifyType.SUCCESS, Rating.WARNING: NotifyType.WARNING, Rating.BAD: NotifyType.FAILURE}
_TARGET_LISTS = ("targets", "topics", "channels")
_SECRET_HEADERS = re.compile(r"auth|key|token|secret", re.IGNORECASE)
_CALL_TO_ALL = re.compile(r"@(?=everyone|here|channel|all)", re.IGNORECASE)
_HTTP_STATUS = re.compile(r"\berror=(\d{3})\b")
_errors: ContextVar[list[BaseException]] = ContextVar("errors of a delivery")


def _note_error(record: logging.LogRecord) -> bool:
    """Apprise swallows each error, but logs a line while it handles it. Its debugging lines go no further."""
    if (error := sys.exception()) is not None:
        _errors.get([]).append(error)
    return record.levelno >= logging.WARNING


# These libraries log addresses and the answers of servers, which must reach neither a terminal nor hvgui's log.
for _name in ("apprise", "urllib3", "requests_oauthlib", "oauthlib"):
    logging.getLogger(_name).addHandler(logging.NullHandler())
    logging.getLogger(_name).propagate = False
logging.getLogger("apprise").setLevel(logging.DEBUG)
logging.getLogger("apprise").addFilter(_note_error)


class Recipient:
    """One mailbox, channel or webhook. Nothing but `deliver` contacts it, and only one thread may at a time."""

    def __init__(
        self, address: str, line_number: int, row: int | None = None, logins: RefusedLogins | None = None
    ) -> None:
        """`row` chooses one of the address's targets. Raises AddressError."""
        service = service_of(address, line_number)
        if "cto" not in dict(misreadings.options_of(address)):
            service.socket_connect_timeout = _MAIL_PATIENCE_SECONDS if _is_smtp(service) else _PATIENCE_SECONDS
        self.label = f"the address in line {line_number} ({service.service_name})"
        list_name, targets = _targets_of(service)
        if row is not None:
            setattr(service, list_name, [targets[row]])
            if _is_mail(service):
                service.cc = set()
                service.bcc = set()
                self.label = f"{targets[row][1]} in line {line_number}"
            else:  # A topic's name is its secret.
                self.label = f"recipient {row + 1} of {self.label}"
        self.address = address
        self.key = _key_of(service, address, None if row is None else targets[row])
        self.server = _server_of(service)
        self._login = f"{self.server} {service.user}".casefold() if service.password else f"line {line_number}"
        self._logins = logins or RefusedLogins()
        self._service = service
        self._is_teams = "workflows" in _as_tuple(service.secure_protocol)
        if self._is_teams:
            service.body_maxlen = _TEAMS_BYTES

    def parts_of(self, message: Message) -> list[Message]:
        """Return the messages in which this service can take the news of one."""
        return parts_of(message, self._fits)

    def deliver(self, message: Message) -> Undelivered | None:
        """Send a message, and return why that has failed. None: the service has taken all of it."""
        prepare_connections()
        for part in self.parts_of(message):
            if failed := self._send(part):
                return failed._replace(why=f"Can't deliver to {self.label} because {failed.why}.")
        return None

    def _send(self, message: Message) -> Undelivered | None:
        if reason := self._logins.reason_of(self._login):
            return Undelivered(reason, FailureKind.LOGIN)
        subject, body, text_format = self._written(message)
        page = None
        if _is_mail(self._service) and message.page:
            page = AttachMemory(content=message.page.encode(), name="report.html", mimetype="text/html")
        errors: list[BaseException] = []
        with (
            _errors.set(errors),
            Apprise(self._service, asset=_asset()).notify(
                body, subject, _TYPES.get(message.rating, NotifyType.INFO), body_format=text_format, attach=page
            ) as result,
        ):
            if result:
                return None
            statuses = [int(found[1]) for line in result.logs() if (found := _HTTP_STATUS.search(line.message))]
        # The caller may be handling an error of its own.
        error = next((error for error in errors if error is not sys.exception()), None)
        failed = failure_of(error, next(iter(statuses), None))
        if failed.kind is FailureKind.LOGIN:
            failed = failed._replace(why=f"{failed.why}. Then save the addresses, or wait for an hour")
            self._logins.note(self._login, failed.why)
        return failed

    def _written(self, message: Message) -> tuple[str, str, NotifyFormat]:
        """Return the subject and the body for Apprise, and the body's format."""
        service = self._service
        subject = one_line(message.subject)
        lines = [one_line(line) for line in message.lines]
        if _is_mail(service):
            return subject, "\n".join(lines) or subject, NotifyFormat.TEXT
        # An invisible joiner keeps a VM's name from calling a whole channel.
        subject, *lines = (_CALL_TO_ALL.sub("@\u2060", line) for line in (subject, *lines))
        is_markdown = service.resolve_format(NotifyFormat.TEXT) == NotifyFormat.MARKDOWN
        # Apprise only escapes the body.
        if is_markdown or len(subject) > service.title_maxlen or not any(lines):
            subject, lines = "", [subject, *lines]
        if not is_markdown:
            return subject, "\n".join(lines), NotifyFormat.TEXT
        paragraphs = [line.strip() for line in lines if line]
        if self._is_teams:
            return subject, "\n\n".join(map(for_teams, paragraphs)), NotifyFormat.MARKDOWN
        return subject, "\n\n".join(paragraphs), NotifyFormat.TEXT

    def _fits(self, message: Message) -> bool:
        service = self._service
        if _is_mail(service) or service.body_maxlen <= 0:
            return True
        subject, body, text_format = self._written(message)
        if self._is_teams:
            return len(json.dumps(body)) <= _TEAMS_BYTES
        body = convert_between(text_format, service.resolve_format(text_format), body)
        if 0 < service.body_max_line_count <= body.count("\n"):
            return False
        # Some services count bytes, and some count the title too.
        size = len(f"{subject}\r\n{body}".encode())
        return bool(size + service.body_reserved + service.overflow_buffer <= service.body_maxlen)


def addressees_in(text: str, path: Path | None = None) -> list[Addressee]:
    """Return each recipient in a text once, and a `BadLine` for each mistake. Raises AddressError if it's empty.

    `path` is the text's file. Without one, a login is tried even if another program has just had it refused.
    """
    logins = RefusedLogins(path)
    addressees: dict[str, Addressee] = {}
    bad_count = 0
    for number, address in numbered_addresses(text):
        try:
            for recipient in _recipients_of_line(address, number, logins):
                addressees.setdefault(recipient.key, recipient)
        except AddressError as error:
            bad_count += 1
            bad_line = BadLine(bad_count, str(error))
            addressees[bad_line.key] = bad_line
    if not addressees:
        raise AddressError(f"There is no address. Enter one on each line, such as {EXAMPLE}.")
    return list(addressees.values())


def recipients_in(text: str) -> list[Addressee]:
    """Return the recipients in a text that has no mistake. Raises AddressError."""
    addressees = addressees_in(text)
    for addressee in addressees:
        if isinstance(addressee, BadLine):
            raise AddressError(addressee.why)
    return addressees


def recipients_of(path: Path) -> list[Addressee]:
    """Return the recipients and the bad lines of a file. Raises AddressError if it has no recipient."""
    text = read_addresses(path)
    try:
        addressees = addressees_in(text, path)
        if all(isinstance(addressee, BadLine) for addressee in addressees):
            return recipients_in(text)
    except AddressError as error:
        raise AddressError(f"{path.name}: {error}") from None
    return addressees


def _recipients_of_line(address: str, line_number: int, logins: RefusedLogins) -> Iterator[Recipient]:
    """Raises AddressError. If only a part of the line would be dropped, its other recipients come first."""
    service = service_of(address, line_number)
    _, targets = _targets_of(service)
    if not targets:
        yield Recipient(address, line_number, None, logins)
    for row in range(len(targets)):
        yield Recipient(address, line_number, row, logins)
    mistake = misreadings.misread_options(address, service.template_args if _is_smtp(service) else None)
    if not mistake and _is_smtp(service) and _drops_a_mailbox(service, address, len(targets)):
        mistake = "has a recipient that isn't a mailbox. Write each like ann@example.com, with commas between them."
    if mistake:
        raise AddressError(f"The address in line {line_number} {mistake}")


def _drops_a_mailbox(service: Any, address: str, mailbox_count: int) -> bool:
    """Apprise only lists the invalid ones of `to=`."""
    return bool(service.invalid_targets) or misreadings.typed_mailbox_count(address) > mailbox_count


def service_of(address: str, line_number: int) -> Any:
    """Return Apprise's plug-in, each of which has attributes of its own. Raises AddressError."""
    scheme = misreadings.scheme_of(address)
    has_login = scheme in N_MGR and any("{password}@{host}" in form for form in N_MGR[scheme].templates)
    if has_login and (mistake := misreadings.misread_login(address)):
        raise AddressError(f"The address in line {line_number} {mistake}")
    service: Any = Apprise.instantiate(address, asset=_asset())
    if service is None or (_is_smtp(service) and not service.smtp_host):
        rule = f" {misreadings.LOGIN_RULE}" if has_login else ""
        raise AddressError(f"Line {line_number} isn't an address that hvgui can send to. Use one like {EXAMPLE}.{rule}")
    if _exposes_secret(service):
        raise AddressError(
            f"The address in line {line_number} would send its password or token unencrypted. "
            "Use the encrypted form, such as mailtos:// instead of mailto://."
        )
    if service.socket_read_timeout == NotifyBase.socket_read_timeout:
        service.socket_read_timeout = _PATIENCE_SECONDS
    return service


def _targets_of(service: Any) -> tuple[str, list[Any]]:
    """Return the name of the service's list of targets, and those that can be sent to one by one."""
    if _is_mail(service):
        # A copy is a mail of its own too, since a server that refuses it fails the whole delivery.
        copies = [(False, mailbox) for mailbox in sorted({*service.cc, *service.bcc})]
        by_mailbox = {target[1].casefold(): target for target in (*copies, *service.targets)}
        return "targets", [by_mailbox[mailbox] for mailbox in sorted(by_mailbox)]
    for name in _TARGET_LISTS:
        targets = getattr(service, name, None)
        # With a second kind of targets, those would get each message several times.
        if isinstance(targets, list) and len(targets) == len(service) > 1:
            return name, sorted(targets, key=str)
    return "", []


def _server_of(service: Any) -> str:
    """Some services have a token where the others have their server's name, and so one server for all."""
    if _is_smtp(service):
        return f"{service.smtp_host}:{service.port}".casefold()
    has_own_server = not _is_mail(service) and any("{host}" in form for form in service.templates)
    return (f"{service.host}:{service.port}" if has_own_server else str(service.service_name)).casefold()


def _key_of(service: Any, address: str, target: Any) -> str:
    """A password is left out, because a short one could be guessed from its digest. A token can't."""
    if _is_mail(service):
        return f"{digest(target[1].casefold() if target else '')}-{digest(_server_of(service))}"
    if service.password:
        return digest(f"{misreadings.without_password(address)} {service.user} {target}")
    return digest(f"{address} {target}")


def digest(text: str) -> str:
    """Return what stands for a text in a file, without telling it."""
    return hashlib.sha256(text.encode(errors="replace")).hexdigest()[:16]


def _is_smtp(service: Any) -> bool:
    return "mailtos" in _as_tuple(service.secure_protocol)


def _is_mail(service: Any) -> bool:
    """Return whether a service sends to mailboxes, by SMTP or as Microsoft 365 does."""
    return _is_smtp(service) or "azure" in _as_tuple(service.secure_protocol)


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
