"""Copies and saves graphs. Every graph has the `graph_menu`, which calls `export`."""
