"""Import, export, clones, templates and new virtual machines."""
