"""Joins excerpts that may overlap, repeat and come in any order into one list of entries on one clock."""

from collections import defaultdict
from collections.abc import Sequence
from itertools import chain

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.lab.incidents.from_logs.clocks import estimate_clocks, undo_clock_jumps
from hvgui.lab.incidents.from_logs.coverage import LogCoverage, ReadSpan
from hvgui.lab.incidents.from_logs.entries import BY_TIME, MINUTE_MS, SECOND_MS, LogEntry, node_key
from hvgui.lab.incidents.from_logs.event_schemas import REPORTS_OF_LOSS, EventMeaning, form_of

KNOWN_CLOCK_SLACK_MS = 10 * SECOND_MS
UNKNOWN_CLOCK_SLACK_MS = 6 * MINUTE_MS


class JoinedLogs:
    """The entries of all nodes' logs on one clock. Every list of entries has the oldest first."""

    def __init__(self, excerpts: Sequence[LogExcerpt], cluster: Cluster | None) -> None:
        self.by_node: dict[str, list[LogEntry]] = {}
        self.node_names = {node_key(excerpt.node): excerpt.node for excerpt in excerpts}
        """The name of each node by its key, including the nodes whose logs weren't read."""
        excerpts_by_node = defaultdict(list)
        for excerpt in sorted(excerpts, key=read_ms):
            excerpts_by_node[node_key(excerpt.node)].append(excerpt)
        spans: list[ReadSpan] = []
        for node in sorted(excerpts_by_node):
            spans += self._add_node(node, excerpts_by_node[node])
        measured = {node_key(excerpt.node) for excerpt in excerpts if excerpt.clock_ahead_ms is not None}
        self._estimated_ms = estimate_clocks(self.by_node, measured)
        for node, ahead_ms in self._estimated_ms.items():
            if ahead_ms:
                for entry in self.by_node[node]:
                    entry.time_ms -= ahead_ms
        is_standalone = cluster is not None and cluster.is_standalone
        self.coverage = LogCoverage([self._corrected(span) for span in spans], is_standalone=is_standalone)
        self.entries = sorted(chain.from_iterable(self.by_node.values()), key=BY_TIME)
        self._by_sign: dict[EventMeaning, list[LogEntry]] = defaultdict(list)
        for entry in self.entries:
            self._by_sign[entry.sign].append(entry)
        self._name_other_nodes(cluster)

    def of(self, *signs: EventMeaning) -> list[LogEntry]:
        """Return the entries with any of these meanings."""
        return sorted(chain.from_iterable(self._by_sign[sign] for sign in signs), key=BY_TIME)

    def slack_ms(self, *nodes: str) -> int:
        """Return how far apart these nodes may have logged the same moment."""
        if len(set(nodes)) == 1 or all(node in self._estimated_ms for node in nodes):
            return KNOWN_CLOCK_SLACK_MS
        return UNKNOWN_CLOCK_SLACK_MS

    def _add_node(self, node: str, excerpts: list[LogExcerpt]) -> list[ReadSpan]:
        """Add a node's entries without repeats, corrected by its measured clock. Returns the times that they cover."""
        entries: dict[tuple[object, ...], LogEntry] = {}
        spans = []
        measurements_ms = (excerpt.clock_ahead_ms for excerpt in excerpts if excerpt.clock_ahead_ms is not None)
        ahead_ms = next(measurements_ms, 0)
        for excerpt in excerpts:
            if excerpt.clock_ahead_ms is not None:
                ahead_ms = excerpt.clock_ahead_ms
            from_ms = excerpt.from_ms - ahead_ms
            until_ms = excerpt.until_ms - ahead_ms
            spans.append(ReadSpan(from_ms, until_ms, node, excerpt.log, excerpt.is_cut))
            for event in excerpt.events:
                entry = LogEntry(event.time_ms - ahead_ms, node, form_of(event).sign, event, excerpt)
                entries.setdefault(event.identity, entry)
        self.by_node[node] = list(entries.values())
        undo_clock_jumps(self.by_node[node])
        self.by_node[node].sort(key=BY_TIME)
        return spans

    def _corrected(self, span: ReadSpan) -> ReadSpan:
        ahead_ms = self._estimated_ms.get(span.node, 0)
        return span._replace(from_ms=span.from_ms - ahead_ms, until_ms=span.until_ms - ahead_ms)

    def _name_other_nodes(self, cluster: Cluster | None) -> None:
        for report in self.of(*REPORTS_OF_LOSS):
            self.node_names.setdefault(report.named_node, report.event.fields[0])
        if cluster is not None:
            self.node_names.update({node_key(node.name): node.name for node in cluster.member_nodes})
        self.node_names = dict(sorted(self.node_names.items()))


def read_ms(excerpt: LogExcerpt) -> int:
    """Return when an excerpt was read."""
    return excerpt.until_ms - (excerpt.clock_ahead_ms or 0)
