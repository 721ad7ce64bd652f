"""The lab's history: undo and redo, the timeline, branches, tasks and events."""
