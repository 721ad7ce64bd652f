"""One queue for each server: its recipients take turns, and a slow server holds up no other.

Exchange Online only takes three connections at once, and logins side by side would all be refused before one is noted.
"""

import time
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor

from hvgui.exchange.delivery.backlog import Addressee
from hvgui.exchange.delivery.failures import FailureKind, Undelivered

Deliver = Callable[[Addressee], Undelivered | None]


def queues_of(addressees: Iterable[Addressee]) -> list[list[Addressee]]:
    """Return the recipients of each server."""
    by_server: dict[str, list[Addressee]] = {}
    for addressee in addressees:
        by_server.setdefault(addressee.server, []).append(addressee)
    return list(by_server.values())


def deliver_to_all(addressees: Sequence[Addressee], deliver: Deliver, retry_seconds: Sequence[float] = ()) -> list[str]:
    """Call `deliver` for each recipient, and return why some have failed in the end.

    After a passing failure, it's called again at each of `retry_seconds`, which count from now.
    """
    began_seconds = time.monotonic()

    def work_off(queue: list[Addressee]) -> list[str]:
        outcomes = [deliver(addressee) for addressee in queue]
        for seconds in retry_seconds:
            rows = [row for row, failed in enumerate(outcomes) if failed and failed.kind is FailureKind.PASSING]
            pause_seconds = began_seconds + seconds - time.monotonic()
            if rows and pause_seconds > 0:  # Slow tries use up the time too.
                time.sleep(pause_seconds)
                for row in rows:
                    outcomes[row] = deliver(queue[row])
        return [failed.why for failed in outcomes if failed]

    queues = queues_of(addressees)
    with ThreadPoolExecutor(max(1, len(queues)), thread_name_prefix="hvgui-delivery") as pool:
        return [why for failures in pool.map(work_off, queues) for why in failures]
