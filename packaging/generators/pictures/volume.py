"""The picture of a volume's page."""

from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.objects import Kind, Ref
from pictures.scene import Scene


class VolumeScene(Scene):
    """An old checkpoint fills a volume of the inherited cluster."""

    PICTURES = ("volume",)

    def play(self) -> None:
        """Take the picture."""
        panes, bridge = self.open_sample("inherited-cluster")
        fullest = max(bridge.cluster.volumes.values(), key=lambda volume: volume.used_bytes / volume.size_bytes)
        panes.reveal(Ref(Kind.VOLUME, fullest.id))
        for seconds in range(10, 120, 5):
            self._skip_to(seconds)
        self._settle(1500)
        self._wait(lambda: not any(query.is_busy for query in self._app.window.findChildren(LiveQuery)))
        self._settle(500)
        self._take("volume", panes.page)
