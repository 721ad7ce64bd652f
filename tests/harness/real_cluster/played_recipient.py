"""A recipient without a server, for the rules on who gets what."""

from dataclasses import dataclass, field

from hvgui.exchange.delivery.failures import FailureKind, Undelivered
from hvgui.exchange.delivery.fitting import parts_of
from hvgui.exchange.delivery.message import Message


@dataclass
class PlayedRecipient:
    key: str
    takes: int = 10_000
    """How many further messages it takes before it fails."""
    max_lines: int = 10_000
    fails_as: FailureKind = FailureKind.LASTING
    rejects: str = ""
    """A part of the subjects that its filter rejects."""
    got: list[Message] = field(default_factory=list)

    @property
    def server(self) -> str:
        return self.key.rpartition("-")[2]

    @property
    def subjects(self) -> list[str]:
        return [message.subject for message in self.got]

    @property
    def lines(self) -> list[str]:
        return [line for message in self.got for line in message.lines]

    def parts_of(self, message: Message) -> list[Message]:
        return parts_of(message, lambda part: len(part.lines) <= self.max_lines)

    def deliver(self, message: Message) -> Undelivered | None:
        if not self.takes:
            return Undelivered(f"{self.key} fails.", self.fails_as)
        if self.rejects and self.rejects in message.subject:
            return Undelivered(f"{self.key} rejects it.", FailureKind.REJECTED)
        self.takes -= 1
        self.got.append(message)
        return None
