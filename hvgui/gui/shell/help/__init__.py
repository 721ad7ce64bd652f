"""Help: the user guide, F1, the About window and the problem report."""
