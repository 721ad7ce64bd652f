"""Draws lines, bands and their labels with pyqtgraph. Begin with `plot`."""
