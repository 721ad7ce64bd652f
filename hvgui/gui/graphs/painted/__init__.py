"""The graphs and pictures that paint themselves, without pyqtgraph. The graphs derive from `painted_graph`."""
