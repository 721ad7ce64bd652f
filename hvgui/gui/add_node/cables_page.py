"""The page with a new server's connections to networks and SANs."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NetworkId, SanId
from hvgui.cluster.networks import GIGABIT
from hvgui.cluster.units import format_rate
from hvgui.gui.add_node.draft import role_words
from hvgui.gui.add_node.server_pages import WhatToTell
from hvgui.gui.kit.fields import Field, choice, tick
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.form_rows import in_columns, scrolled
from hvgui.gui.kit.speeds import speed_titles
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.plain_text import escape_mnemonic
from hvgui.gui.look.translate import tr
from hvgui.requests.new_server import NewServer, ServerLink, ServerPath

Cable = tuple[Field[bool], Field[float]]
"""Whether a connection exists, and its speed."""


class CablesPage(FormPage):
    """Selects connections and their speeds."""

    def __init__(self, cluster: Cluster, told: WhatToTell) -> None:
        self._told, server = told, told.draft.server
        links = {one.network: one.bytes_per_second for one in server.links or ()}
        paths = {one.san: one.bytes_per_second for one in server.paths or ()}
        self.networks: dict[NetworkId, Cable] = {
            one.id: _cable(f"link {one.id}", one.name, links.get(one.id), role_words(one.role))
            for one in cluster.networks.values()
        }
        self.sans: dict[SanId, Cable] = {
            one.id: _cable(
                f"path {one.id}",
                one.name,
                paths.get(one.id),
                tr("{rate} per path", rate=format_rate(one.bytes_per_second)),
                own_speed=tr("Same as the SAN"),
            )
            for one in cluster.sans.values()
        }
        rows = (
            (Words(tr("Networks"), role="section"),),
            *self.networks.values(),
            (Words(tr("Storage") if cluster.sans else "", role="section"),),
            *self.sans.values(),
        )
        super().__init__(
            tr("Links and paths"),
            tr(
                "Select the networks and storage systems to connect. The node needs at least one network that "
                "allows cluster communication. Without a storage path, it accesses shared volumes through their "
                "coordinator."
            ),
            "cables",
            (scrolled(in_columns(rows)),),
        )

    def is_wanted(self) -> bool:
        """Shown only for a new server."""
        return self._told.draft.known is None

    def why_not(self) -> str:
        return self._told.blocked()

    def applied_to(self, record: NewServer) -> NewServer:
        links = [ServerLink(one, speed.value) for one, (is_there, speed) in self.networks.items() if is_there.value]
        paths = [ServerPath(one, speed.value) for one, (is_there, speed) in self.sans.items() if is_there.value]
        return replace(record, links=tuple(links), paths=tuple(paths))


def _cable(name: str, title: str, speed: float | None, about: str, *, own_speed: str = "") -> Cable:
    """Return the fields for one connection. `speed` is None if there is none yet; `own_speed` is the text for the
    device's own speed."""
    wanted = speed if speed is not None else 0.0 if own_speed else GIGABIT
    speeds = ({0.0: own_speed} if own_speed else {}) | speed_titles(*({wanted} - {0.0}))
    is_there = tick(name, escape_mnemonic(title), speed is not None)
    fast = choice(
        f"{name} speed",
        "",
        wanted,
        speeds,
        spoken=tr("Speed of {cable}", cable=title),
        hint=about,
        gray=lambda: "" if is_there.value else tr("This connection isn't selected."),
    )
    return is_there, fast
