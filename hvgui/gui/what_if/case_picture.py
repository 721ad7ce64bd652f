"""Describes the outcome of a scenario for the drawing of nodes before and after."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.what_if import WhatIfKind, WhatIfOutcome
from hvgui.gui.cards.before_after import ClusterChange
from hvgui.gui.cards.picture import NodeCard
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.what_if.columns import FateRow


def change_of(cluster: Cluster, outcome: WhatIfOutcome, rows: Sequence[FateRow]) -> ClusterChange:
    """Return where the VMs end up. One that stays offline is drawn on its former node."""
    targets = {
        fate.vm: fate.node
        for fate in outcome.fates
        if fate.down_seconds is not None and fate.node is not None and fate.node != cluster.vms[fate.vm].owner
    }
    hindered = tr("Short of CPU") if outcome.case.kind is WhatIfKind.LOAD else tr("Not moved")
    troubles = {fate.vm: (hindered, "warning") for fate in outcome.left_behind if fate.vm not in targets}
    troubles |= {fate.vm: (tr("Offline"), "bad") for fate in outcome.stays_down}
    words = {vm_ref(row.fate.vm): f"{row.words}\n{row.clients}" for row in rows}
    return ClusterChange(cluster.nodes, cluster.vms, targets, partial(_dress, outcome, targets), troubles, words)


def _dress(outcome: WhatIfOutcome, targets: dict[VmId, NodeId], card: NodeCard, is_after: bool) -> NodeCard:
    """An outcome has no node metrics, so a card shows what happens to its VMs instead of its CPU usage."""
    tiles = [tile for tile in card.tiles if not tile.is_outline]
    moving, offline = sum(tile.vm in targets for tile in tiles), sum(tile.tone == "bad" for tile in tiles)
    if not is_after:
        return replace(card, remark=counted(moving, "{count} VM leaves", "{count} VMs leave") if moving else "")
    parts = (
        counted(moving, "{count} VM arrives", "{count} VMs arrive") if moving else "",
        counted(offline, "{count} stays offline", "{count} stay offline") if offline else "",
    )
    card = replace(card, remark=", ".join(filter(None, parts)))
    if card.node in outcome.case.nodes and outcome.case.kind.is_loss:
        return replace(card, icon=("server-off", "bad"), state=tr("Down"), tone="bad")
    if card.node in outcome.case.nodes:
        return replace(card, icon=("stairs-down", "accent"), state=tr("Paused"), tone="accent")
    if not outcome.has_quorum:
        return replace(card, icon=("alert-triangle", "bad"), state=tr("No quorum"), tone="bad")
    if card.node in outcome.overloaded:
        return replace(card, icon=("alert-triangle", "warning"), state=tr("Overloaded"), tone="warning")
    return card
