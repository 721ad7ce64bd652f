"""Requests that move a VM or its files: live, quick and storage migration, and their settings."""
