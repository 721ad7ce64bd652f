"""Live graphs: stores recent measurements with numpy and draws them with pyqtgraph.

`history` and `recordings` keep the data in `ring_buffers`. `plot` wraps pyqtgraph, `chart` adds the title and legend,
and a `graph_panel` stacks charts. Dialogs use `live_chart`, and charts that paint themselves use `painted_chart`,
as `bar_chart` does.

Call `history.history_of(bridge)` once as soon as the bridge exists, so that graphs include what happened before they
are opened. pyqtgraph is imported only after a lab has opened, because it would double the start time.
"""
