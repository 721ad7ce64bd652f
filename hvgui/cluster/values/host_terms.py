"""Words a text that holds for clusters and hosts alike in the terms of a standalone host."""

from __future__ import annotations

_HOST_TERMS = {
    "ead the cluster": "ead the host",
    "the cluster was read": "the host was read",
    "The cluster was read": "The host was read",
    "the cluster doesn't answer": "the host doesn't answer",
    "the real cluster": "the real host",
    "The real cluster": "The real host",
    "a part of the cluster": "a part of the host",
    "an administrator of all nodes": "an administrator",
    " of the nodes": " of the host",
    "The node ": "The host ",
    "The nodes can": "The host can",
    " on every node": "",
    ", or select another node": "",
    "Select another node, or start": "Start",
    "Cluster Events": "Events",
}


def in_host_terms(text: str, *, is_standalone: bool) -> str:
    """Return a text with "host" for "cluster" if it's about a standalone host. What it says must hold for both."""
    if not is_standalone:
        return text
    for of_cluster, of_host in _HOST_TERMS.items():
        text = text.replace(of_cluster, of_host)
    return text
