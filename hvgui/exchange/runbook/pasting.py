"""Rewrites a request's PowerShell so that it can be pasted into a console on any computer with the management tools."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.runbook.plan import RunbookStep, with_cluster_named, without_own_functions
from hvgui.exchange.runbook.step_parts import role_ids
from hvgui.requests.core.cmdlet_modules import qualified
from hvgui.requests.core.powershell import commands_of, indented, quoted, steps


def address_of(cluster: Cluster) -> str:
    """Return the cluster's name with its domain, so that it can't lead to another cluster that has the same one."""
    if cluster.domain:
        return f"{cluster.name}.{cluster.domain}"
    return cluster.name


class PastedCommands:
    """Rewrites commands for a cluster that was read, whose VMs therefore have their real IDs."""

    def __init__(self, cluster: Cluster) -> None:
        self._address = quoted(address_of(cluster))
        self._vm_ids = role_ids(cluster, cluster.vms)

    def of(self, text: str) -> str:
        """Return the commands of one request."""
        return self._block(commands_of(text))

    def of_step(self, step: RunbookStep, answers: Sequence[str]) -> str:
        """Return the commands that a step shows and sends. `answers` are the assignments of its parameters."""
        return self._block((*answers, *map(without_own_functions, step.run)))

    def _block(self, lines: Iterable[str]) -> str:
        commands = [qualified(with_cluster_named(line, self._address, self._vm_ids)) for line in lines]
        if len(commands) == 1:
            return commands[0]
        # A console runs pasted lines one by one: it would go on after an error, and answer a question with the next.
        return steps("& {", *indented("$ErrorActionPreference = 'Stop'", *commands), "}")
