"""Decides what is news for a reader: of reports, of alerts, of the window's notifications, or of Health's mark New.

Health says what is wrong now, and What happened has the events. Nothing here adds a judgment of the cluster.

- `told`: what a reader knows, and how the kinds of readers differ.
- `news`: the one function, `news_for`, which compares that with the present.
- `by_object`: splits Health's findings into one entry for each object, and says which objects were checked.
- `absent_nodes`: which nodes are in maintenance, and which findings only follow from a node's absence.
"""
