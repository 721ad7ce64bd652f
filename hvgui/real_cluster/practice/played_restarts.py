"""Plays the administrator's part of a patch night on the practice cluster: installs updates, and restarts a node."""

from collections.abc import Iterator

from hvgui.cluster.values.ids import NodeId
from hvgui.engine.procedures.nodes.failures import power_on_node
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.requests.nodes.servicing import InstallUpdates
from hvgui.requests.nodes.shutdown import ShutDownNode

UPDATES = ("KB9000001", "KB9000002")
"""These values are made up."""
_INSTALL_MS = 10_000
_BOOT_SECONDS = 30.0
"""Much shorter than on a real server, so that nobody has to wait long for practice."""
_RESTARTS_TWICE = 2
"""The second node that is played has another restart pending afterward."""


class PlayedRestarts:
    """The restarts in progress. Call `go_on` whenever time has passed."""

    def __init__(self, simulated: SimulatedCluster) -> None:
        self.simulated = simulated
        self._running: dict[NodeId, Iterator[None]] = {}
        self._played: set[NodeId] = set()

    def begin(self, node_name: str, off_seconds: float = 0.0) -> None:
        """Update and restart a node, unless that is in progress. `off_seconds`: how long it stays off."""
        for node in self.simulated.world.cluster.nodes.values():
            if node.name == node_name and node.has_power and node.id not in self._running:
                self._running[node.id] = self._restart(node.id, off_seconds)
        self.go_on()

    def go_on(self) -> None:
        """Take the steps that are due."""
        for node, steps in list(self._running.items()):
            try:
                next(steps)
            except StopIteration:
                del self._running[node]

    def _restart(self, node: NodeId, off_seconds: float) -> Iterator[None]:
        simulated = self.simulated
        nodes = simulated.world.cluster.nodes
        is_first = node not in self._played
        self._played.add(node)
        restarts_again = is_first and len(self._played) == _RESTARTS_TWICE
        simulated.apply(InstallUpdates(node, UPDATES))
        simulated.pending_restarts.add(node)
        yield from self._wait(_INSTALL_MS)
        if not simulated.apply(ShutDownNode(node)).accepted:
            return
        while nodes[node].has_power:
            yield
        yield from self._wait(round(1000 * off_seconds))
        power_on_node(simulated.world, node, _BOOT_SECONDS)
        while not nodes[node].has_power:
            yield
        if restarts_again:
            simulated.pending_restarts.add(node)

    def _wait(self, duration_ms: int) -> Iterator[None]:
        until_ms = self.simulated.now_ms + duration_ms
        while self.simulated.now_ms < until_ms:
            yield
