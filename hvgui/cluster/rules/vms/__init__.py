"""Rules for a single VM: its hardware, guest, memory, load and protection."""
