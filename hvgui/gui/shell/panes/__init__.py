"""The panes of an open lab: the tree, the selected object, and tasks and events."""
