"""The readings of a followed cluster, and the bounded file that records them."""
