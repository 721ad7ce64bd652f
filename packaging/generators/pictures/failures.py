"""The pictures of the pages on failures, nodes and networks."""

from hvgui.cluster.rules.fault_domains import FaultDomain
from hvgui.gui.features.failures.dialog import FailureDialog
from hvgui.gui.features.nodes.drain.dialog import DrainDialog
from hvgui.gui.model.objects import Kind, Ref, node_ref, place_ref, san_ref
from hvgui.gui.shell.panes.lab_panes import LabPanes
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.pool import FailDrive
from pictures.scene import Scene


class FailureScene(Scene):
    """Looks at what failures would do to Medium business, and then lets a node fail."""

    PICTURES = ("networks", "drain", "failure-forecast", "site-forecast", "what-if", "outage", "quorum")

    def play(self) -> None:
        """Take the pictures."""
        panes, bridge = self.open_sample("medium-business-6")
        cluster = Ref(Kind.CLUSTER)
        node = next(node for node in bridge.cluster.nodes.values() if node.name == "HOST2")
        self._skip_to(180)  # so that the graphs have some history
        panes.show_tab(Ref(Kind.NETWORKS), "map")
        self._settle(1000)
        self._take("networks", panes.page)

        panes.reveal(node_ref(node.id))
        self._take_drain()
        self._take_failure("failure-forecast")
        panes.reveal(place_ref(FaultDomain("North")))
        self._take_failure("site-forecast")
        panes.reveal(cluster)
        self._take_what_if(panes)

        panes.show_tab(cluster, panes.details.overview.objectName())
        bridge.session.submit(CrashNode(node=node.id)).result()
        self._skip_to(260)
        self._settle(5000)  # for the outlines, which come from a forecast
        self._take("outage", panes.page)
        self._app.window.services.run_command("cluster.health", "votes")
        self._settle(1500)
        self._take("quorum", panes.page)
        self._app.window.services.run_command("cluster.health")
        panes.show_tab(cluster, panes.details.overview.objectName())

    def _take_drain(self) -> None:
        dialog = self._open("node.drain", DrainDialog)
        dialog.resize(1130, 668)  # The offscreen screen is smaller than a typical one.
        self._wait(lambda: dialog.job.forecast.is_current)
        self._settle(600)
        self._take("drain", dialog)
        dialog.reject()

    def _take_failure(self, name: str) -> None:
        dialog = self._open("failure.simulate", FailureDialog)
        dialog.resize(dialog.opening_size)  # The offscreen screen is smaller than a typical one.
        self._wait(lambda: dialog.job.trial_query.is_current)
        self._settle(600)
        self._take(name, dialog)
        dialog.reject()

    def _take_what_if(self, panes: LabPanes) -> None:
        self._app.window.registry.actions["cluster.what-if"].trigger()
        what_if = panes.details.health.page.what_if
        assert what_if is not None  # noqa: S101  just opened
        self._wait(lambda: not what_if.run.is_busy and not panes.cluster_view.health.is_checking)
        self._settle(1000)
        self._take("what-if", panes.page)
        self._app.window.registry.actions["cluster.health"].trigger()


class PoolScene(Scene):
    """A drive of the hyperconverged sample has failed, and the pool rebuilds its data."""

    PICTURES = ("pool",)

    def play(self) -> None:
        """Take the picture."""
        panes, bridge = self.open_sample("hyperconverged-2")
        bridge.session.submit(FailDrive(node=min(bridge.cluster.nodes), drive=3)).result()
        self._skip_to(1200)
        panes.reveal(san_ref(bridge.cluster, min(bridge.cluster.sans)))
        self._settle(1500)
        self._take("pool", panes.page)


class IncidentScene(Scene):
    """A node of Medium business is drained, and later another one fails."""

    PICTURES = ("what-happened",)

    def play(self) -> None:
        """Take the picture."""
        panes, bridge = self.open_sample("medium-business-6")
        nodes = {node.name: node.id for node in bridge.cluster.nodes.values()}
        for seconds, request in (
            (60, DrainNode(nodes["HOST1"])),
            (1_500, ResumeNode(nodes["HOST1"])),
            (1_920, CrashNode(nodes["HOST3"])),
        ):
            self._skip_to(seconds)
            bridge.session.submit(request).result()
        self._skip_to(2_520)
        window = self._app.window
        usual_size = window.size()
        window.resize(1280, 830)
        panes.reveal(Ref(Kind.EVENTS))
        replay = panes.details.happened.contents.detail.replay
        self._wait(lambda: replay.work.advice is not None)
        self._settle(600)
        self._take("what-happened", panes.page)
        window.resize(usual_size)
