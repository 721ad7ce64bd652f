"""Finds the name under which each node answers.

The cluster gives short names. From another DNS domain only the full name works, and elsewhere only the short one.
"""

import re
from collections.abc import Callable

from msgspec.structs import replace

from hvgui.real_cluster.powershell.protocol import Answer, Rows, ScriptQuestion
from hvgui.real_cluster.powershell.query_failures import cause_of
from hvgui.real_cluster.powershell.standalone_host import StandaloneHost

_IP_ADDRESS = re.compile(r"[\d.]+")


class NodeAddresses:
    """Sends each question to a computer's address. Until that has answered, it tries both forms of the name."""

    def __init__(self, entered_name: str, send: Callable[[ScriptQuestion], None]) -> None:
        self.standalone = StandaloneHost(entered_name, send)
        self._send = self.standalone.send
        self._entered_name = entered_name
        self._answering = {entered_name: entered_name}
        self._domain = ""
        if not _IP_ADDRESS.fullmatch(entered_name):
            self._domain = entered_name.partition(".")[2]
        self._prefers_full_names = bool(self._domain)
        self._trials: dict[int, tuple[ScriptQuestion, list[str]]] = {}
        """The open questions to computers that have never answered, with the present name and the untried one."""
        self._has_read_domain = False
        self._has_missed_node = False

    @property
    def needs_domain(self) -> bool:
        """Return whether the domain of the nodes may help to reach one."""
        return self._has_missed_node and not self._has_read_domain

    def address_of(self, computer: str) -> str:
        """Return the name that has answered, or else the more likely one."""
        if self.standalone.name:
            return self._entered_name
        return self._answering.get(computer) or self._names_of(computer)[0]

    def send(self, question: ScriptQuestion) -> None:
        """Pass a question on to the script."""
        if question.computer not in self._answering and not self.standalone.name:
            self._trials[question.ask] = (question, self._names_of(question.computer))
        self._send(replace(question, computer=self.address_of(question.computer)))

    def received(self, answer: Answer) -> Answer | None:
        """Return an answer of the script as a cluster would give it, or None if its question was sent again."""
        if self._asks_again(answer):
            return None
        return self.standalone.translated(answer)

    def _asks_again(self, answer: Answer) -> bool:
        """Learn from an answer which name works. Returns True if its question was sent again, to the other name."""
        for row in answer.rows.domains or ():
            self._domain = row.domain or self._domain
            self._has_read_domain = True
        if answer.ask not in self._trials:
            return False
        question, (tried, *untried) = self._trials.pop(answer.ask)
        if answer.rows != Rows():
            self._answering[question.computer] = tried
            return False
        if not any(cause_of(failure).is_unreached for failure in answer.failures.values()):
            return False
        if not untried:
            self._has_missed_node = True
            return False
        self._trials[answer.ask] = (question, untried)
        self._send(replace(question, computer=untried[0]))
        return True

    def _names_of(self, node: str) -> list[str]:
        if not self._domain:
            return [node]
        if self._prefers_full_names:
            return [f"{node}.{self._domain}", node]
        return [node, f"{node}.{self._domain}"]
