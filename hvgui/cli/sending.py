"""What `hvgui report` and `hvgui follow` share: where to send, which risks to keep quiet about, and why they stop."""

import argparse
import re
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from hvgui.cli.terminal import BadInputError, OutputError
lazy from hvgui.cluster.values.names import as_file_name
lazy from hvgui.exchange.delivery.addresses import AddressError
lazy from hvgui.exchange.delivery.backlog import BadLine
lazy from hvgui.exchange.delivery.recipients import recipients_of
lazy from hvgui.exchange.files.sqlite_files import RECORDING_SUFFIX
lazy from hvgui.lab.daily.risks import LabRisks
lazy from hvgui.lab.messages.errors import LabError

if TYPE_CHECKING:
    from hvgui.exchange.delivery.backlog import Addressee

_QUOTE_PATHS = "Check the flags, and put a path with spaces in quotes."


def add_sending_arguments(parser: argparse.ArgumentParser, sent: str) -> None:
    """Declare `--notify` and `--risks`. `sent` names what the command sends."""
    parser.add_argument("--notify", type=Path, metavar="FILE", help=f"send {sent} to the addresses in this file")
    parser.add_argument("--risks", type=Path, metavar="LAB", help="keep quiet about the risks accepted in this lab")


def send_wrong_arguments(
    arguments: Sequence[str], mistake: str, send: Callable[[argparse.Namespace, BadInputError], None]
) -> None:
    """Send why a command line is refused, if it names addresses. A task's path without quotes is such a mistake."""
    lenient = argparse.ArgumentParser(add_help=False, allow_abbrev=False, exit_on_error=False)
    lenient.add_argument("--notify", type=Path, nargs="?")
    lenient.add_argument("--record", type=Path, nargs="?")
    lenient.add_argument("--practice", action="store_true")
    lenient.add_argument("--check", action="store_true")
    with suppress(argparse.ArgumentError, BadInputError):
        options, _ = lenient.parse_known_args(arguments)
        if options.notify is None:
            return
        # Any later word may be the value of a flag.
        options.cluster = None if arguments[0].startswith("-") or "://" in arguments[0] else arguments[0]
        without_addresses = re.sub(r"\S*://.*", "(an address)", mistake)
        send(options, BadInputError(f"The command line has a mistake: {without_addresses}. {_QUOTE_PATHS}"))


def read_recipients(path: Path | None) -> list[Addressee]:
    """Return the recipients of `--notify`. Without it, Apprise isn't even imported. Raises BadInputError."""
    if path is None:
        return []
    try:
        return recipients_of(path)
    except AddressError as error:
        raise BadInputError(str(error)) from None


def mistakes_among(recipients: Sequence[Addressee]) -> list[str]:
    """Return what is wrong with the bad lines, which stop no other address."""
    return [recipient.why for recipient in recipients if isinstance(recipient, BadLine)]


def kept_path(options: argparse.Namespace, suffix: str) -> Path:
    """Return a file that keeps what was sent: beside the recording, or else beside the addresses."""
    if options.record is not None and options.record.suffix.lower() == RECORDING_SUFFIX:
        return Path(f"{options.record}-{suffix}")
    return Path(f"{options.notify}-{as_file_name(entered_name(options)).casefold()}-{suffix}")


def entered_name(options: argparse.Namespace) -> str:
    """Return what a message calls the cluster before it has been read."""
    return Path(options.cluster or "").name or ("Practice cluster" if options.practice else "hvgui")


def cause_of_stop(error: Exception) -> str:
    """Return the sentence for whatever ends a command. Empty: its end was ordered, by closing its pipe."""
    match error:
        case BrokenPipeError():
            return ""
        case BadInputError():
            sentence = str(error)
            # The terminal has `hvgui:` before it. The first word may be a file's name, though.
            return sentence[0].upper() + sentence[1:] if sentence.partition(" ")[0].isalpha() else sentence
        case MemoryError():
            return "There isn't enough free memory."
        case OutputError():
            return f"Can't write the output: {error}."
        case OSError(strerror=str(reason)):
            return f"Can't use {error.filename or 'a file'}: {reason.lower()}."
    return f"There was an internal error ({type(error).__name__}: {error})."


def read_risks(path: Path | None) -> LabRisks | None:
    """Return the risks of `--risks`. Raises BadInputError."""
    if path is None:
        return None
    try:
        return LabRisks.read(path)
    except LabError as error:
        raise BadInputError(str(error)) from None
