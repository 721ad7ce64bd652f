"""Draws a cluster as cards of nodes with their VMs as tiles.

This package doesn't depend on the lab. Any feature can describe a cluster as a `picture.ClusterPicture` and show it in
a `view.CardsView`, or paint it with `layout.lay_out` and `painting.paint_cards`.
"""
