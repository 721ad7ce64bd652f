"""The graphs of the window. They draw what `hvgui.gui.measurements` stores.

`plotting` wraps pyqtgraph, and a `chart` adds the `chart_parts` to a plot. Dialogs use `live_chart`, and the panels in
`pages` show several charts. The graphs in `painted` need no pyqtgraph. Both kinds are a `graph`, which `exporting`
copies and saves.

pyqtgraph is imported only after a lab has opened, because it would double the start time.
"""
