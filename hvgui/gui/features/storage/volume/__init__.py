"""The page of a volume or LUN: its verdict, its space, how the nodes reach it, and who keeps it busy."""
