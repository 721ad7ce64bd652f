"""The options that `hvgui report` and `hvgui follow` share: where to send, and which risks to keep quiet about."""

import argparse
from pathlib import Path
from typing import TYPE_CHECKING

from hvgui.cli.terminal import BadInputError

if TYPE_CHECKING:
    from hvgui.exchange.delivery.recipients import Recipient
    from hvgui.lab.daily.risks import LabRisks


def add_sending_arguments(parser: argparse.ArgumentParser, sent: str) -> None:
    """Declare `--notify` and `--risks`. `sent` names what the command sends."""
    parser.add_argument("--notify", type=Path, metavar="FILE", help=f"send {sent} to the addresses in this file")
    parser.add_argument("--risks", type=Path, metavar="LAB", help="keep quiet about the risks accepted in this lab")


def read_recipients(path: Path | None) -> list[Recipient]:
    """Return the recipients of `--notify`. Without it, Apprise isn't even imported. Raises BadInputError."""
    if path is None:
        return []
    from hvgui.exchange.delivery.addresses import AddressError
    from hvgui.exchange.delivery.recipients import recipients_of

    try:
        return recipients_of(path)
    except AddressError as error:
        raise BadInputError(str(error)) from None


def read_risks(path: Path | None) -> LabRisks | None:
    """Return the risks of `--risks`. Raises BadInputError."""
    if path is None:
        return None
    from hvgui.lab.daily.risks import LabRisks
    from hvgui.lab.messages.errors import LabError

    try:
        return LabRisks.read(path)
    except LabError as error:
        raise BadInputError(str(error)) from None
