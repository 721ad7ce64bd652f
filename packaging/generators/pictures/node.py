"""The picture of a node's page."""

from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.objects import node_ref
from pictures.scene import Scene


class NodeScene(Scene):
    """A healthy node of the first sample."""

    PICTURES = ("node",)

    def play(self) -> None:
        """Take the picture."""
        panes, bridge = self.open_sample("medium-business-6")
        panes.reveal(node_ref(min(bridge.cluster.nodes)))
        for seconds in range(10, 120, 5):
            self._skip_to(seconds)
        self._settle(1000)
        self._wait(lambda: not any(query.is_busy for query in self._app.window.findChildren(LiveQuery)))
        self._settle(500)
        self._take("node", panes.page)
