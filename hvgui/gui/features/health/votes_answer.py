"""The answer above Votes: how many votes the cluster can lose."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import Brief, Figure, sentences_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.quorum import has_lost_witness
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.model.votes import VoteCount
from hvgui.gui.style.translate import counted, tr

_RULE = "It keeps running while more than half of the votes are present."


def votes_brief(cluster: Cluster, count: VoteCount) -> Brief:
    """Return the answer, in the color that the count has everywhere."""
    tally = count.status.tally
    present = tr("{present} of {votes}", present=tally.present, votes=tally.votes)
    if count.tone is Rating.UNKNOWN:
        figure = Figure(marked(present), tr("votes present"))
        reason = " ".join(sentences_of(count.explanation)[:1])
        return Brief(tr("The votes aren't known"), count.tone, outcome=reason, figures=(figure,))
    awaits_witness = any(ballot.awaits_takeover for ballot in count.ballots)
    label = tr("votes after takeover") if awaits_witness else tr("votes present")
    figures = (
        Figure(present, label, count.tone if tally.present < tally.votes else None),
        Figure(f"{tally.needed}", tr("needed")),
    )
    headline, quiet_line = _of_running(cluster, count) if count.status.active else _of_stopped(cluster, count)
    if awaits_witness and count.status.active:
        quiet_line = f"{tr('The witness is offline until another node takes it over.')} {quiet_line}"
    return Brief(headline, count.tone, outcome=quiet_line, figures=figures)


def votes_remedy(count: VoteCount) -> str:
    """Return what to do about votes that aren't known. It's too long for the answer, which only has the reason."""
    return " ".join(sentences_of(count.explanation)[1:])


def _of_stopped(cluster: Cluster, count: VoteCount) -> tuple[str, str]:
    if count.status.tally.has_quorum:
        return tr("{cluster} isn't running yet", cluster=cluster.name), count.sentence
    cure = tr("It starts again once more than half of the votes are present.")
    return tr("{cluster} has stopped", cluster=cluster.name), cure


def _of_running(cluster: Cluster, count: VoteCount) -> tuple[str, str]:
    spare = count.status.tally.spare
    if count.status.forced:
        return tr("Running without quorum"), tr("The cluster was forced to start. Bring the missing votes back.")
    witness = tr("The witness is unavailable.") if has_lost_witness(cluster) else ""
    if spare <= 0:
        return tr("No vote to spare"), f"{tr('The cluster stops if one more vote is lost.')} {witness}".rstrip()
    if count.witness_host:
        reason = tr("The witness depends on that node, so one failure costs two votes.")
        return tr("The cluster stops if {node} fails", node=count.witness_host), reason
    if count.tone is Rating.BAD:
        return tr("The failure of one node can stop the cluster"), witness or count.sentence
    if count.tone is Rating.WARNING:
        room = counted(spare, "The cluster can lose {count} more vote.", "The cluster can lose {count} more votes.")
        return witness.removesuffix(".") or tr("Not all votes are present"), room
    return counted(spare, "The cluster can lose {count} vote", "The cluster can lose {count} votes"), tr(_RULE)
