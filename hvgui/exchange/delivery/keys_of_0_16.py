"""For the conversion of hvgui 0.16's files, which have one key for a whole line of addresses."""

from collections.abc import Collection, Iterable

from hvgui.exchange.delivery.backlog import Addressee
from hvgui.exchange.delivery.recipients import Recipient, digest, service_of


def heirs_of_0_16(addressees: Iterable[Addressee], known: Collection[str]) -> dict[str, str]:
    """Return the key among `known` that the line of each new recipient had."""
    heirs = {}
    for addressee in addressees:
        if isinstance(addressee, Recipient) and addressee.key not in known:
            service = service_of(addressee.address, 0)
            if (key := digest(service.url(privacy=bool(service.password)))) in known:
                heirs[addressee.key] = key
    return heirs
